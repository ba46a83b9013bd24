"""Hierarchies out of what people have in memory, and back."""

import collections
import copy
import gzip
import io
import os
import pickle
import types

import pytest

import spiraltorch as st
from spiraltorch.embed import Hierarchy

CHAIN = [("dog", "mammal"), ("mammal", "animal")]


def names(h):
    return h.edges_by_name()


def test_any_iterable_of_pairs():
    for source in (
        CHAIN,
        tuple(CHAIN),
        iter(CHAIN),
        (pair for pair in CHAIN),
        zip(["dog", "mammal"], ["mammal", "animal"], strict=True),
        dict(CHAIN).items(),
        [list(pair) for pair in CHAIN],
        Hierarchy.from_edges(CHAIN),
    ):
        assert names(Hierarchy.from_edges(source)) == CHAIN
    assert sorted(names(Hierarchy.from_edges(set(CHAIN)))) == CHAIN
    assert names(Hierarchy.from_edges([(p, c) for c, p in CHAIN], reverse=True)) == CHAIN


def test_numbers_are_names_and_none_is_no_parent():
    assert names(Hierarchy.from_edges([(1, 0), (2, 1.0)])) == [("1", "0"), ("2", "1")]
    for nothing in (None, float("nan"), ""):
        h = Hierarchy.from_edges([("a", nothing), ("b", "a"), ("c", nothing)])
        assert h.nodes == ["a", "b", "c"] and h.roots() == ["a", "c"]
    assert Hierarchy.from_edges([("a", None)]).nodes == ["a"]


WRONG = [
    (["US", "CA"], "edge 0: got 'US' .str., expected a pair"),
    (["USA", "CAN"], "edge 0: got 'USA'"),
    ("US", "edges: got str"),
    ([("a", "b"), (b"c", "a")], r"edge 1: got b'c' \(bytes\)"),
    ([("a", 1.5)], "edge 0: got 1.5"),
    ([("a", ("b", "c"))], "edge 0: got .* .tuple."),
    ([("a", True)], "edge 0: got True"),
    ([("a", "b"), ("a", "b", "heavy")], "edge 1: weight: got 'heavy' .str., expected a number"),
    ([bytearray(b"ab")], "edge 0: got bytearray"),
    ([memoryview(b"ab")], "edge 0: got <memory"),
    (bytearray(b"ab"), "edges: got bytearray"),
    (7, "edges: got int"),
]


@pytest.mark.parametrize(("source", "message"), WRONG, ids=[m for _, m in WRONG])
def test_what_is_no_edge_is_a_type_error(source, message):
    with pytest.raises(TypeError, match=message) as caught:
        Hierarchy.from_edges(source)
    assert isinstance(caught.value, st.Error)


def test_networkx():
    nx = pytest.importorskip("networkx", reason="pip install networkx")
    graph = nx.DiGraph([("US", "NA"), ("CA", "NA")])
    graph.add_node("FR")
    h = Hierarchy.from_edges(graph)
    assert names(h) == [("US", "NA"), ("CA", "NA")] and "FR" in h
    assert names(Hierarchy.from_edges(graph.edges)) == names(h)
    assert names(Hierarchy.from_edges(graph.edges(data=True))) == names(h)
    assert names(Hierarchy.from_edges(nx.MultiDiGraph(graph.edges).edges)) == names(h)
    tree = nx.balanced_tree(2, 3, create_using=nx.DiGraph)  # drawn from the root down
    assert Hierarchy.from_edges(tree, reverse=True).roots() == ["0"]
    with pytest.warns(RuntimeWarning, match="upside down"):
        Hierarchy.from_edges(tree.edges)
    back = h.to_networkx()
    assert list(back.edges) == names(h) and list(back.nodes) == h.nodes
    assert names(Hierarchy.from_edges(back)) == names(h)


def test_edges_of_a_graph_that_no_longer_exists():
    """From NetworkX 3.7 on, a view refers to its graph weakly."""
    nx = pytest.importorskip("networkx", reason="pip install networkx")

    def edges(kind):
        view = kind(CHAIN).edges
        view._graph = None  # for earlier versions
        return view

    for kind in (nx.DiGraph, nx.MultiDiGraph):
        for source in (edges(kind), edges(kind)(data=True), kind(CHAIN).edges):
            assert names(Hierarchy.from_edges(source)) == CHAIN
    for kind in (nx.Graph, nx.MultiGraph):
        with pytest.raises(st.DTypeError, match="undirected"):
            Hierarchy.from_edges(edges(kind))


def test_an_undirected_graph_has_no_parents():
    nx = pytest.importorskip("networkx", reason="pip install networkx")
    graph = nx.Graph([("dog", "mammal"), ("cat", "mammal"), ("mammal", "animal")])
    for source in (graph, graph.edges, graph.edges(data=True), nx.MultiGraph(graph).edges):
        with pytest.raises(
            TypeError, match=r"undirected.*nx.bfs_tree\(graph, root\), reverse=True"
        ):
            Hierarchy.from_edges(source)
    h = Hierarchy.from_edges(nx.bfs_tree(graph, "animal"), reverse=True)
    assert sorted(names(h)) == [("cat", "mammal"), ("dog", "mammal"), ("mammal", "animal")]


def test_a_graph_of_ones_own_class():
    nx = pytest.importorskip("networkx", reason="pip install networkx")

    class Taxonomy(nx.DiGraph):
        def is_directed(self):
            return 1

    graph = Taxonomy([("US", "NA"), ("CA", "NA")])
    graph.add_node("FR")
    assert names(Hierarchy.from_edges(graph)) == [("US", "NA"), ("CA", "NA")]
    assert Hierarchy.from_edges(graph).roots() == ["NA", "FR"]


def test_rows_of_a_frame_with_its_index():
    """What pandas' itertuples gives: the index comes first, unless index=False."""
    numbered = collections.namedtuple("Pandas", ["Index", "child", "parent"])
    named = collections.namedtuple("Pandas", ["Index", "parent", "weight"])
    wider = collections.namedtuple("Pandas", ["Index", "child", "parent", "weight"])
    for row in (numbered(0, 2, 1), numbered(0, "b", "a"), numbered("x", "b", "a"),
                wider(0, 2, 1, 0.5)):  # fmt: skip
        with pytest.raises(TypeError, match="edge 0: .*index=False"):
            Hierarchy.from_edges([row])
    assert Hierarchy.from_edges([named("dog", "mammal", 2.0)]).edges == [(0, 1, 2.0)]
    assert names(Hierarchy.from_edges([numbered(0, 2, 1)[1:]])) == [("2", "1")]


def test_from_csv_warns_as_read_does(tmp_path):
    table = tmp_path / "upside_down.csv"
    table.write_text("child,parent\n" + "".join(f"top,{leaf}\n" for leaf in "abcdefgh"))
    for reader in (Hierarchy.read, Hierarchy.from_csv):
        with pytest.warns(RuntimeWarning, match="upside down"):
            reader(table)


def test_names_in_a_hierarchy():
    h = Hierarchy.from_edges([(2, 1), (3, 1)])
    assert 3 in h and "3" in h and 3.0 in h and Whole(3) in h and h.index(Whole(3)) == 2
    assert h.subtree(1).nodes == h.nodes
    for absent in (4, None, True, 2.5, "\ud800", b"3", ("3",)):
        assert absent not in h


class Whole:
    """A whole number of another package's, such as numpy.int64."""

    def __init__(self, value):
        self.value = value

    def __index__(self):
        return self.value


TABLE = {"id": [1, 2, 3], "name": ["Animals", "Mammals", "Dogs"], "parent_id": [None, 1, 2]}


@pytest.mark.parametrize("package", ["pandas", "polars"])
def test_data_frames(package):
    frames = pytest.importorskip(package, reason=f"pip install {package}")
    h = Hierarchy.from_edges(frames.DataFrame(TABLE))
    assert names(h) == [("2", "1"), ("3", "2")]
    assert h.labels == TABLE["name"]
    pairs = frames.DataFrame({"child": ["US", "CA"], "parent": ["NA", "NA"]})
    assert names(Hierarchy.from_edges(pairs)) == [("US", "NA"), ("CA", "NA")]


def test_pandas_without_arrow(monkeypatch):
    pd = pytest.importorskip("pandas", reason="pip install pandas")

    def absent(*_, **__):
        raise ImportError("pyarrow")

    monkeypatch.setattr(pd.DataFrame, "__arrow_c_stream__", absent, raising=False)
    h = Hierarchy.from_edges(pd.DataFrame(TABLE))
    assert names(h) == [("2", "1"), ("3", "2")] and h.labels == TABLE["name"]


def test_numpy():
    np = pytest.importorskip("numpy")
    assert names(Hierarchy.from_edges(np.array([[1, 0], [2, 1]]))) == [("1", "0"), ("2", "1")]
    assert names(Hierarchy.from_edges([(np.int64(1), np.float32(0))])) == [("1", "0")]


def test_copies():
    h = Hierarchy.from_edges([("a", "b", 2.5), ("c", "b"), ("d", None), ("c", "b")])
    loop = Hierarchy.from_edges([("x", "top"), ("y", "x"), ("x", "y"), ("z", "y")])
    merged = loop.without_cycles("collapse")
    for one in (h, merged):
        for other in (copy.copy(one), copy.deepcopy(one), pickle.loads(pickle.dumps(one))):
            assert (other.nodes, other.edges, other.report()) == (
                one.nodes,
                one.edges,
                one.report(),
            )
    assert pickle.loads(pickle.dumps(merged)).index("y") == merged.index("x")


def test_cycles():
    loop = Hierarchy.from_edges([("x", "top"), ("y", "x"), ("x", "y"), ("z", "y")])
    assert names(loop.without_cycles()) == [("x", "top"), ("y", "x"), ("z", "y")]
    merged = loop.without_cycles("collapse")
    assert names(merged) == [("x", "top"), ("z", "x")]
    assert merged.report()["warnings"] == ["2 nodes in cycles merged into 1: 'x', 'y'"]
    ring = Hierarchy.from_edges([(1, 2), (2, 3), (3, 4), (4, 1), (5, None)])
    for alone in (ring.without_cycles("collapse"), ring.closure("collapse")):
        assert (alone.nodes, alone.edges, alone.roots()) == (["1", "5"], [], ["1", "5"])
        assert alone.index("3") == 0
    assert loop.report()["depth"] is None and "with cycles" in loop.summary()
    with pytest.raises(ValueError, match="'raise', 'collapse' or 'drop'"):
        loop.without_cycles("ignore")


def test_a_dict_gives_each_node_its_parents():
    parents = {"dog": ["mammal", "pet"], "cat": "mammal", "mammal": None, 7: "pet", "stone": []}
    edges = [("dog", "mammal"), ("dog", "pet"), ("cat", "mammal"), ("7", "pet")]
    for made in (Hierarchy.from_edges(parents), Hierarchy.read(parents)):
        assert made.edges_by_name() == edges
        assert made.roots() == ["mammal", "pet", "stone"]
    children = Hierarchy.read({"mammal": ["dog", "cat"]}, reverse=True)
    assert children.edges_by_name() == [("dog", "mammal"), ("cat", "mammal")]


def test_read_takes_frames_and_nested_dicts():
    pandas = pytest.importorskip("pandas")
    edges = [("dog", "mammal"), ("cat", "mammal")]
    columns = {"parent": ["mammal", "mammal"], "child": ["dog", "cat"]}
    nested = {"name": "mammal", "children": [{"name": "dog"}, {"name": "cat"}]}
    for source in (pandas.DataFrame(columns), columns, nested, {"mammal": {"dog": {}, "cat": {}}}):
        assert Hierarchy.read(source).edges_by_name() == edges
    frame = pandas.DataFrame({"a": ["mammal", "mammal"], "b": [1, 2], "c": ["dog", "cat"]})
    assert Hierarchy.read(frame, columns=("c", "a")).edges_by_name() == edges


def test_read_takes_an_open_file(tmp_path):
    table, path = "child,parent\nSäge,Werkzeug\n", tmp_path / "t.csv"
    path.write_text(table, encoding="utf-8")
    with open(path, "rb") as binary, open(path, encoding="utf-8") as text:
        for file in binary, text, io.StringIO(table), io.BytesIO(gzip.compress(table.encode())):
            assert names(Hierarchy.read(file)) == [("Säge", "Werkzeug")]
    latin = io.BytesIO(table.encode("latin-1"))
    assert names(Hierarchy.read(latin, encoding="latin-1")) == [("Säge", "Werkzeug")]

    with pytest.raises(ValueError, match="binary mode"):
        Hierarchy.read(io.StringIO(table), encoding="latin-1")
    with pytest.raises(TypeError, match="expected bytes or a string"):
        Hierarchy.read(types.SimpleNamespace(read=lambda: 3))


def test_bytes_and_paths_with_a_method_read_stay_paths(tmp_path):
    class LocalPath:
        def __fspath__(self):
            return str(tmp_path / "t.csv")

        def read(self):
            return "wrong,content\n"

    (tmp_path / "t.csv").write_text("dog,mammal\nmammal,animal\n")
    for path in LocalPath(), os.fsencode(tmp_path / "t.csv"):
        assert names(Hierarchy.read(path)) == CHAIN
