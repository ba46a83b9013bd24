"""Reads the edges, labels and features of graph_network.py, and prints what it has read."""

# mypy: disable-error-code="import-untyped,import-not-found"

import argparse
import collections
import contextlib
import csv
import gzip
import itertools
import pathlib
import pickle
import statistics
import sys
import warnings
from collections.abc import Iterator
from typing import Any, NamedTuple

import spiraltorch as st

Pair = tuple[int, int]
Features = st.Tensor | st.SparseMatrix


class Graph(NamedTuple):
    names: list[str]
    edges: list[Pair]  # each once, with the smaller node first
    features: Features | None
    labels: dict[int, str]
    sources: int = 0  # in a bipartite graph, the nodes of the first kind, which come first


def text_lines(path: pathlib.Path) -> list[str]:
    """Without comments and empty lines."""
    content = path.read_bytes()
    content = gzip.decompress(content) if content.startswith(b"\x1f\x8b") else content
    encoding = "utf-16" if content.startswith((b"\xff\xfe", b"\xfe\xff")) else "utf-8-sig"
    lines = [line.strip() for line in content.decode(encoding, "replace").splitlines()]
    return [line for line in lines if line and line[0] not in "#%"]


def splittings(lines: list[str], delimiter: str | None = None) -> Iterator[list[list[str]]]:
    """The cells of the lines, once for each usual delimiter unless one is given."""
    for between in delimiter or "\t;,| ":
        rows = csv.reader(lines, delimiter=between, skipinitialspace=True)
        yield [[cell.strip() for cell in row] for row in rows]


def pairs_of_one_name(
    path: pathlib.Path, table: st.Hierarchy, delimiter: str | None
) -> list[tuple[str, str]]:
    """Pairs such as user 7 and item 7, which the reader of hierarchies drops. They are looked up in
    the two columns that have all other pairs, which needs a text file."""
    edges, names = {edge[:2] for edge in table.edges_by_name()}, set(table.nodes)
    with contextlib.suppress(csv.Error):
        for rows in splittings(text_lines(path), delimiter):
            width = statistics.mode(map(len, rows))
            for i, j in itertools.permutations(range(width), 2):
                pairs = {(row[i], row[j]) for row in rows if len(row) > max(i, j)}
                if edges <= pairs:
                    return sorted((a, b) for a, b in pairs if a == b and a in names)
    print("Pairs with the same name twice are left out. A CSV file or prefixes would keep them.")
    return []


def read_edges(
    path: pathlib.Path,
    columns: str | None,
    header: bool | None,
    bipartite: bool = False,
    **given: Any,
) -> list[tuple[str, str]]:
    """The library's reader detects separators, titles, headers, encodings and compression."""
    first, _, second = (columns or "0,1").partition(",")
    chosen = [int(name) if name.isdigit() else name for name in (first, second)]
    with warnings.catch_warnings():
        warnings.filterwarnings("ignore", ".*(nodes are roots|cycle)")  # usual in a graph
        table = st.Hierarchy.read(path, columns=chosen, header=header, **given)
    edges = [(str(a), str(b)) for a, b in table.edges_by_name()]
    loops = table.report()["self_edges"]
    kept = pairs_of_one_name(path, table, given.get("delimiter")) if bipartite and loops else []
    print(f"{path.name}: {len(edges) + len(kept)} pairs, such as {edges[0]}")
    if loops and not bipartite:
        print(f"{loops} self-loops are left out. For two kinds of node, pass --bipartite.")

    # Refuse what may be a header, or columns that are no edges.
    others = {name for edge in edges[1:] for name in edge}
    is_alone = others.isdisjoint(edges[0])
    is_size = edges[0][1] == str(len(edges) - 1) and edges[0][1] not in others
    if header is None and (is_alone or is_size) and not table.report()["options"].get("header"):
        sys.exit(f"{path}: is {edges[0]} an edge? Pass --header or --no-header")
    sources, targets = ({edge[end] for edge in edges} for end in (0, 1))
    if not columns and not bipartite and sources.isdisjoint(targets):
        sys.exit(
            f"{path}: its first two columns share no node. Choose two, as in --columns 0,2, "
            "or pass --bipartite if they are two kinds of node"
        )
    if not columns and table.report()["unused_columns"] and len(sources) == len(edges):
        sys.exit(f"{path}: its first column may number the rows. Choose two, as in --columns 1,2")
    return edges + kept


def read_rows(path: pathlib.Path, number: dict[str, int], what: str) -> dict[int, list[str]]:
    """The cells after a node's name. Titles and headers name no node, and are left out."""
    lines = text_lines(path)
    named = (
        [row for row in rows if row[0] in number and any(row[1:])] for rows in splittings(lines)
    )
    rows = max(named, key=len)
    seconds = {row[1] for row in rows if len(row) > 2}
    if len(seconds) == len(rows) > 1 and seconds <= number.keys():
        sys.exit(f"{path}: its first two columns both name nodes. Remove the numbers of the rows")
    found = {number[row[0]]: row[1:] for row in rows}
    print(f"{path.name}: {what} for {len(found)} of {len(number)} nodes, in {len(lines)} lines")
    if any(found[number[row[0]]] != row[1:] for row in rows):
        sys.exit(f"{path}: a node has several rows with different {what}")
    return found


def array_rows(path: pathlib.Path, number: dict[str, int], rows: int) -> list[int]:
    """Row i of an array belongs to the node named i."""
    if not all(name.isdigit() and int(name) < rows for name in number):
        sys.exit(f"{path}: an array needs nodes that are numbered from 0 to {rows - 1}")
    return [int(name) for name in number]


def read_labels(path: pathlib.Path, number: dict[str, int]) -> dict[int, str]:
    """A table of names and classes, or an array. The class ends a line of a .content file."""
    if path.suffix != ".npy":
        column = -1 if ".content" in path.suffixes else 0
        return {i: cells[column] for i, cells in read_rows(path, number, "labels").items()}

    import numpy as np

    array = np.load(path).squeeze()
    if array.ndim != 1:
        sys.exit(f"{path}: expected one class for each node, but its shape is {array.shape}")
    rows = array_rows(path, number, len(array))
    labels = {i: str(label) for i, label in enumerate(array[rows]) if str(label) != "nan"}
    print(f"{path.name}: labels for {len(labels)} of {len(number)} nodes")
    if {"-1", "-1.0"} & set(labels.values()):
        print("-1 counts as a class. If it marks nodes without a label, replace it by NaN.")
    return labels


def read_features(path: pathlib.Path, number: dict[str, int]) -> Features:
    """A table of names and numbers, or an array."""
    if path.suffix not in (".npy", ".npz"):
        rows = read_rows(path, number, "features")
        if len(rows) < len(number):
            missing = next(name for name, i in number.items() if i not in rows)
            sys.exit(f"{path}: expected a row for each node, but {missing!r} has none")
        end = -1 if ".content" in path.suffixes else None
        return st.Tensor([[float(cell) for cell in rows[i][:end]] for i in range(len(number))])

    array: Features
    if path.suffix == ".npy":
        import numpy as np

        array = st.Tensor(np.load(path))
    else:
        import scipy.sparse

        array = st.SparseMatrix.from_scipy(scipy.sparse.load_npz(path))
    print(f"{path.name}: {array.cols} features for {array.rows} nodes")
    return array.index_select(array_rows(path, number, array.rows))


def are_words(features: Features) -> bool:
    """Mostly 0 and never negative, with several entries in a row and no column that all rows have,
    as a measurement beside one-hot columns would be."""
    values = features.values() if isinstance(features, st.SparseMatrix) else features
    is_used = (values > 0).to_tensor()
    used = is_used.sum().item()
    if not features.rows < used <= features.rows * features.cols / 10 or values.min().item() < 0:
        return False
    if isinstance(features, st.SparseMatrix):
        by_column = features.with_values(is_used).transpose() @ st.Tensor.ones(features.rows, 1)
    else:
        by_column = is_used.sum(axis=0)
    return by_column.max().item() < features.rows


def prepared(features: Features, normalize: bool = True) -> Features:
    """Bags of words become sparse, and each row is divided by its sum. Others become dense."""
    if not (normalize and are_words(features)):
        return features.to_dense() if isinstance(features, st.SparseMatrix) else features

    print("The features look like words, so each row is divided by its sum (see --no-normalize).")
    if isinstance(features, st.Tensor):
        entries = [
            (i, j, x)
            for i in range(len(features))
            for j, x in enumerate(features[i : i + 1].data())
            if x
        ]
        rows, cols, numbers = zip(*entries, strict=True)
        features = st.SparseMatrix.from_coo(rows, cols, numbers, (features.rows, features.cols))
    return features.normalize("row")


class StoredMatrix:
    """Stands for SciPy's CSR matrix in a pickle."""


class DataUnpickler(pickle.Unpickler):
    """Loads arrays and containers, and runs no other code."""

    def find_class(self, module: str, name: str) -> Any:
        import numpy as np

        known: dict[str, Any] = {
            kind.__name__: kind for kind in (np.dtype, np.ndarray, collections.defaultdict, list)
        }
        known |= {"csr_matrix": StoredMatrix, "_reconstruct": np.empty(0).__reduce__()[0]}
        if name not in known:
            raise ValueError(f"a file of Planetoid holds only arrays, and no {module}.{name}")
        return known[name]


def read_planetoid(path: pathlib.Path) -> Graph:
    """The files beside ind.NAME.graph (Yang et al. 2016). Some nodes lack features and a class."""
    import numpy as np

    def part(suffix: str) -> Any:
        with path.with_suffix(suffix).open("rb") as file:
            return DataUnpickler(file, encoding="latin1").load()

    # The rows of the test nodes follow the others, in the order of their index.
    graph, classes = part(".graph"), np.vstack([part(".ally"), part(".ty")])
    tested = np.loadtxt(path.with_suffix(".test.index"), dtype=int)
    nodes = np.concatenate([np.arange(len(classes) - len(tested)), tested])
    labels = {int(i): str(row.argmax()) for i, row in zip(nodes, classes, strict=True) if row.any()}

    matrices = [vars(part(suffix)) for suffix in (".allx", ".tx")]
    rows = np.repeat(nodes, np.concatenate([np.diff(x["indptr"]) for x in matrices]))
    cols, values = (np.concatenate([x[key] for x in matrices]) for key in ("indices", "data"))
    features = st.SparseMatrix.from_coo(rows, cols, values, (len(graph), matrices[0]["_shape"][1]))
    print(f"{path.name}: {features.cols} features, and labels for {len(labels)} nodes")
    edges = {(min(a, b), max(a, b)) for a in graph for b in graph[a] if a != b}
    return Graph([str(i) for i in range(len(graph))], sorted(edges), features, labels)


def numbered(pairs: list[tuple[str, str]], bipartite: bool | None = False) -> Graph:
    """With `bipartite=None`, a graph is bipartite if its columns share no node."""
    first, second = ({pair[end] for pair in pairs} for end in (0, 1))
    if bipartite is None:
        bipartite = first.isdisjoint(second) and min(len(first), len(second)) > 1
    if bipartite and not first.isdisjoint(second):
        if {(b, a) for a, b in pairs} == set(pairs):
            sys.exit("--bipartite: each edge is listed in both directions. Keep one kind first")
        print("Both columns use the same names, so those of the second get the prefix 'item:'.")
        return numbered([(a, f"item:{b}") for a, b in pairs], True)

    names = sorted(first) + sorted(second) if bipartite else sorted(first | second)
    number = {name: i for i, name in enumerate(names)}
    ends = ((number[a], number[b]) for a, b in pairs if a != b)
    edges = sorted({(min(pair), max(pair)) for pair in ends})
    return Graph(names, edges, None, {}, len(first) if bipartite else 0)


def with_files(graph: Graph, options: argparse.Namespace) -> Graph:
    """Adds the features and labels of the options."""
    print(f"{len(graph.names)} nodes, {len(graph.edges)} edges")
    if graph.sources:
        print("The graph is bipartite: each negative joins the two kinds of node.")

    number = {name: i for i, name in enumerate(graph.names)}
    features = read_features(options.features, number) if options.features else graph.features
    labels = read_labels(options.labels, number) if options.labels else graph.labels
    features = None if features is None else prepared(features, not options.no_normalize)
    return graph._replace(features=features, labels=labels)
