"""Reads the edges, labels and features of graph_network.py, and prints what it has read."""

# mypy: disable-error-code="import-untyped,import-not-found"

import csv
import gzip
import pathlib
import sys
import warnings

import spiraltorch as st


def read_edges(
    path: pathlib.Path, columns: str | None, header: bool | None
) -> list[tuple[str, str]]:
    """The library's reader detects separators, titles, headers, encodings and compression."""
    first, _, second = (columns or "0,1").partition(",")
    chosen = [int(name) if name.isdigit() else name for name in (first, second)]
    with warnings.catch_warnings():
        warnings.filterwarnings("ignore", ".*(nodes are roots|cycle)")  # usual in a graph
        table = st.Hierarchy.read(path, columns=chosen, header=header)
    edges = [(str(a), str(b)) for a, b in table.edges_by_name()]
    print(f"{path.name}: {len(edges)} pairs, such as {edges[0]}")

    # Refuse what may be a header, or columns that are no edges.
    others = {name for edge in edges[1:] for name in edge}
    is_alone = others.isdisjoint(edges[0])
    is_size = edges[0][1] == str(len(edges) - 1) and edges[0][1] not in others
    if header is None and (is_alone or is_size) and not table.report()["options"].get("header"):
        sys.exit(f"{path}: is {edges[0]} an edge? Pass --header or --no-header")
    sources, targets = ({edge[end] for edge in edges} for end in (0, 1))
    if not columns and sources.isdisjoint(targets):
        sys.exit(f"{path}: its first two columns share no node. Choose two, as in --columns 0,2")
    if not columns and table.report()["unused_columns"] and len(sources) == len(edges):
        sys.exit(f"{path}: its first column may number the rows. Choose two, as in --columns 1,2")
    return edges


def read_rows(path: pathlib.Path, number: dict[str, int], what: str) -> dict[int, list[str]]:
    """The cells after a node's name. Titles and headers name no node, and are left out."""
    content = path.read_bytes()
    content = gzip.decompress(content) if content.startswith(b"\x1f\x8b") else content
    encoding = "utf-16" if content.startswith((b"\xff\xfe", b"\xfe\xff")) else "utf-8-sig"
    lines = [line.strip() for line in content.decode(encoding, "replace").splitlines()]
    lines = [line for line in lines if line and line[0] not in "#%"]

    def matches(delimiter: str) -> list[list[str]]:
        rows = csv.reader(lines, delimiter=delimiter, skipinitialspace=True)
        stripped = ([cell.strip() for cell in row] for row in rows)
        return [row for row in stripped if row[0] in number and any(row[1:])]

    rows = max(map(matches, "\t;,| "), key=len)
    seconds = {row[1] for row in rows if len(row) > 2}
    if len(seconds) == len(rows) > 1 and seconds <= number.keys():
        sys.exit(f"{path}: its first two columns both name nodes. Remove the numbers of the rows")
    found = {number[row[0]]: row[1:] for row in rows}
    print(f"{path.name}: {what} for {len(found)} of {len(number)} nodes, in {len(lines)} lines")
    if any(found[number[row[0]]] != row[1:] for row in rows):
        sys.exit(f"{path}: a node has several rows with different {what}")
    return found


def read_features(path: pathlib.Path, number: dict[str, int]) -> st.Tensor:
    """A table of names and numbers, or an array whose row i belongs to the node named i."""
    if path.suffix not in (".npy", ".npz"):
        rows = read_rows(path, number, "features")
        if len(rows) < len(number):
            missing = next(name for name, i in number.items() if i not in rows)
            sys.exit(f"{path}: expected a row for each node, but {missing!r} has none")
        return st.Tensor([[float(cell) for cell in rows[i]] for i in range(len(number))])

    import numpy as np

    if path.suffix == ".npy":
        array = st.Tensor(np.load(path))
    else:
        import scipy.sparse

        array = st.Tensor(scipy.sparse.load_npz(path).toarray())
    if not all(name.isdigit() and int(name) < array.rows for name in number):
        sys.exit(f"{path}: an array needs nodes that are numbered from 0 to {array.rows - 1}")
    print(f"{path.name}: {array.cols} features for {array.rows} nodes")
    return array.index_select([int(name) for name in number])
