"""The graphs of bench_graph.py, split for link prediction as by Chami et al. (2019).

Cora and Airport are downloaded from the authors' repository unless the folder has them. They are
not shipped, because that repository states no licence.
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

Edges = NDArray[np.int64]


class Graph(NamedTuple):
    features: NDArray[np.float32]
    train: Edges
    validation: Edges
    test: Edges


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


def split(features: Any, pairs: Any) -> Graph:
    """85, 5 and 10% of the undirected edges, the same for every seed of a model."""
    edges = np.unique(np.sort(np.asarray(pairs), axis=1), axis=0)
    edges = np.random.default_rng(1234).permutation(edges[edges[:, 0] != edges[:, 1]])
    validation, test, train = np.split(edges, [len(edges) // 20, len(edges) * 3 // 20])
    return Graph(np.ascontiguousarray(features, np.float32), train, validation, test)


def unit_sums(x: Any) -> Any:
    sums = x.sum(1, keepdims=True)
    return x / np.where(sums == 0, 1, sums)


def cora(folder: pathlib.Path) -> Graph:
    known, tested, graph = (
        unpickled(folder, f"cora/ind.cora.{n}") for n in ("allx", "tx", "graph")
    )
    words = np.zeros((len(graph), known.shape[1]))
    words[: known.shape[0]] = known.toarray()
    words[np.loadtxt(fetched(folder, "cora/ind.cora.test.index"), dtype=int)] = tested.toarray()
    return split(unit_sums(words), [(u, v) for u, others in graph.items() for v in others])


def airport(folder: pathlib.Path) -> Graph:
    """As in the paper, the features include each node's degree in the training graph, up to 5."""
    stored = unpickled(folder, "airport/airport.p")
    number = {name: i for i, name in enumerate(stored._node)}
    pairs = [(number[u], number[v]) for u, others in stored._adj.items() for v in others]
    graph = split(unit_sums(np.array([node["feat"] for node in stored._node.values()])), pairs)

    degrees = np.bincount(graph.train.ravel(), minlength=len(number)).clip(max=5)
    features = np.hstack([graph.features, np.eye(6)[degrees], np.ones((len(number), 1))])
    return graph._replace(features=features.astype(np.float32))


def random_graph(entries: int) -> Graph:
    """A uniform graph whose adjacency matrix has about so many entries, 15 in each row."""
    rng, nodes = np.random.default_rng(0), entries // 15
    edges = rng.integers(0, nodes, (7 * nodes, 2))
    return Graph(0.1 * rng.standard_normal((nodes, 16), np.float32), edges, edges[:0], edges[:0])
