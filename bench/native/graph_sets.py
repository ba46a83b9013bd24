"""The graphs of bench_graph.py, as Chami et al. (2019) have them.

Cora, Airport and Disease are downloaded from the authors' repository unless the folder has them.
They are not shipped, because that repository states no licence.
"""

# mypy: disable-error-code="import-untyped,import-not-found"

import collections
import pathlib
import pickle
import urllib.request
from typing import Any, NamedTuple

import numpy as np
import scipy.sparse
from numpy.typing import NDArray

SOURCE = "https://raw.githubusercontent.com/HazyResearch/hgcn/a526385/data"

Edges = NDArray[np.integer[Any]]


class Graph(NamedTuple):
    features: NDArray[np.float32]
    edges: Edges
    labels: NDArray[np.int64] | None = None


class StoredGraph:
    """Stands for the classes of an old NetworkX."""

    _node: dict[Any, dict[str, Any]]
    _adj: dict[Any, dict[Any, Any]]

    def __setstate__(self, state: dict[str, Any]) -> None:
        vars(self).update(state)


class DataUnpickler(pickle.Unpickler):
    """Loads arrays and containers, and runs no other code."""

    def find_class(self, module: str, name: str) -> Any:
        if module.startswith("networkx"):
            return StoredGraph
        kinds = (np.dtype, np.ndarray, scipy.sparse.csr_matrix, collections.defaultdict, list, dict)
        known = {kind.__name__: kind for kind in kinds}
        return np.empty(0).__reduce__()[0] if name == "_reconstruct" else known[name]


def fetched(folder: pathlib.Path, name: str) -> pathlib.Path:
    path = folder / name
    if not path.exists():
        path.parent.mkdir(parents=True, exist_ok=True)
        with urllib.request.urlopen(f"{SOURCE}/{name}") as response:
            path.write_bytes(response.read())
    return path


def unpickled(folder: pathlib.Path, name: str) -> Any:
    with open(fetched(folder, name), "rb") as file:
        return DataUnpickler(file, encoding="latin1").load()


def unit_sums(x: Any) -> Any:
    sums = x.sum(1, keepdims=True)
    return np.ascontiguousarray(x / np.where(sums == 0, 1, sums), np.float32)


def cora(folder: pathlib.Path) -> Graph:
    graph = unpickled(folder, "cora/ind.cora.graph")
    tested = np.loadtxt(fetched(folder, "cora/ind.cora.test.index"), dtype=int)

    def rows(kind: str) -> Any:
        parts = [unpickled(folder, f"cora/ind.cora.{part}{kind}") for part in ("all", "t")]
        known, rest = (scipy.sparse.csr_array(part).toarray() for part in parts)
        out = np.zeros((len(graph), known.shape[1]))
        out[: len(known)], out[tested] = known, rest
        return out

    edges = np.array([(u, v) for u, others in graph.items() for v in others])
    return Graph(unit_sums(rows("x")), edges, rows("y").argmax(1))


def airport(folder: pathlib.Path) -> Graph:
    stored = unpickled(folder, "airport/airport.p")
    number = {name: i for i, name in enumerate(stored._node)}
    edges = [(number[u], number[v]) for u, others in stored._adj.items() for v in others]
    features = np.array([node["feat"] for node in stored._node.values()])
    return Graph(unit_sums(features), np.array(edges))


def with_degrees(features: Any, edges: Edges) -> Any:
    """Adds the authors' columns: a constant, and each node's degree up to 5 as indicators.

    The degree 0 marks the nodes whose edges were all held out, and a model learns to avoid them.
    """
    degrees = np.bincount(edges.ravel(), minlength=len(features)).clip(max=5)
    return np.hstack([features, np.eye(6)[degrees], np.ones((len(features), 1))], dtype=np.float32)


def disease(folder: pathlib.Path) -> Graph:
    """A tree of infections, whose features are not normalised."""
    path = "disease_lp/disease_lp"
    edges = np.loadtxt(fetched(folder, f"{path}.edges.csv"), dtype=np.int64, delimiter=",")
    features = scipy.sparse.load_npz(fetched(folder, f"{path}.feats.npz")).toarray()
    labels = np.load(fetched(folder, f"{path}.labels.npy")).astype(np.int64)
    return Graph(features.astype(np.float32), edges, labels)


def random_graph(entries: int) -> Graph:
    """A uniform graph whose adjacency matrix has about so many entries, 15 in each row."""
    rng, nodes = np.random.default_rng(0), entries // 15
    edges = rng.integers(0, nodes, (7 * nodes, 2), np.int32)
    return Graph(0.1 * rng.standard_normal((nodes, 16), np.float32), edges)
