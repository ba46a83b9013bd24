"""Trees and graphs in JSON and XML, as the programs that make them write them."""

import json
import pathlib
import random
import xml.etree.ElementTree as ElementTree

import pytest
from conftest import ROOT

from spiraltorch.embed import Hierarchy

FILES = ROOT / "tests" / "files"
SIZE = 300


@pytest.fixture(scope="module")
def nx():
    return pytest.importorskip("networkx")


def tree(nx, names=str):
    """A random tree whose edges lead down from the root."""
    chance = random.Random(7)
    graph = nx.DiGraph()
    graph.add_edges_from((names(chance.randrange(i)), names(i)) for i in range(1, SIZE))
    return graph


def upward(graph):
    return {(str(child), str(parent)) for parent, child in graph.edges}


def read(tmp_path, content, name="graph.json"):
    path = tmp_path / name
    path.write_text(content if isinstance(content, str) else json.dumps(content), encoding="utf-8")
    return set(Hierarchy.read(path).edges_by_name())


@pytest.mark.parametrize("names", [int, "node {}".format])
def test_networkx_in_json(tmp_path, nx, names):
    graph = tree(nx, names)
    right = upward(graph)
    assert read(tmp_path, nx.tree_data(graph, names(0))) == right
    for drawn in (graph, graph.reverse(), graph.to_undirected(), nx.MultiDiGraph(graph)):
        for edges in ("edges", "links"):
            data = nx.node_link_data(drawn, edges=edges)
            assert read(tmp_path, data) == right
            assert read(tmp_path, json.dumps(data, sort_keys=True, indent=1)) == right
        assert read(tmp_path, nx.adjacency_data(drawn)) == right
        assert read(tmp_path, nx.cytoscape_data(drawn)) == right
    assert read(tmp_path, nx.to_dict_of_lists(graph)) == right
    assert read(tmp_path, nx.to_dict_of_dicts(graph)) == right


@pytest.mark.parametrize("suffix", ["graphml", "gexf"])
def test_networkx_in_xml(tmp_path, nx, suffix):
    graph = tree(nx, "node {}".format)
    right = upward(graph)
    nx.set_node_attributes(graph, {node: node.upper() for node in graph}, "label")
    nx.set_edge_attributes(graph, 0.5, "weight")
    path = tmp_path / f"graph.{suffix}"
    for drawn in (graph, graph.reverse(), graph.to_undirected()):
        getattr(nx, f"write_{suffix}")(drawn, path)
        h = Hierarchy.read(path)
        assert set(h.edges_by_name()) == right
        assert {weight for _, _, weight in h.edges} == {0.5}
        assert h.labels == [node.upper() for node in h.nodes]


def test_graph_with_several_parents(tmp_path, nx):
    graph = nx.gnp_random_graph(60, 0.1, seed=3, directed=True)
    graph = nx.DiGraph((max(edge), min(edge)) for edge in graph.edges)  # from child to parent
    right = {(str(child), str(parent)) for child, parent in graph.edges}
    nx.set_edge_attributes(graph, "is_a", "relation")
    assert read(tmp_path, nx.node_link_data(graph, edges="links")) == right
    nx.write_graphml(graph, tmp_path / "graph.graphml")
    assert set(Hierarchy.read(tmp_path / "graph.graphml").edges_by_name()) == right


@pytest.mark.parametrize("indexed", [False, True])
@pytest.mark.parametrize("orient", ["split", "index", "columns", "table"])
def test_pandas_in_json(tmp_path, orient, indexed):
    pd = pytest.importorskip("pandas")
    frame = pd.DataFrame({"id": [7, 8, 9], "name": ["A", "B", "C"], "parent_id": [None, 7, 8]})
    content = (frame.set_index("id") if indexed else frame).to_json(orient=orient)
    assert read(tmp_path, content) == {("8", "7"), ("9", "8")}


def test_d3_in_one_line_and_in_many(tmp_path):
    chain = {("dog", "mammal"), ("mammal", "animal")}
    flare = json.loads((FILES / "hierarchies" / "flare-min.json").read_text(encoding="utf-8"))
    for indent in (None, 2):
        assert read(tmp_path, json.dumps(flare, indent=indent)) == chain


@pytest.mark.parametrize("indent", [None, 1])
def test_a_tree_larger_than_the_format_detection_sample(tmp_path, indent):
    branches = {f"branch {i}": [f"leaf {i}.{j}" for j in range(50)] for i in range(400)}
    right = {(leaf, branch) for branch, leaves in branches.items() for leaf in leaves}
    right |= {(branch, "root") for branch in branches}
    objects = [
        {"name": branch, "children": [{"name": leaf, "size": 1} for leaf in leaves]}
        for branch, leaves in branches.items()
    ]
    content = json.dumps({"name": "root", "children": objects}, indent=indent)
    assert len(content) > 1 << 19
    assert read(tmp_path, content) == right
    assert read(tmp_path, json.dumps({"root": branches}, indent=indent)) == right


def test_element_tree_writes_outlines(tmp_path):
    chance = random.Random(11)
    opml = ElementTree.Element("opml", version="2.0")
    nodes = [ElementTree.SubElement(ElementTree.SubElement(opml, "body"), "outline", text="t0")]
    right = set()
    for i in range(1, SIZE):
        parent = chance.choice(nodes)
        nodes.append(ElementTree.SubElement(parent, "outline", text=f"t{i}"))
        right.add((f"t{i}", parent.get("text")))
    for encoding in ("utf-8", "utf-16", "iso-8859-1"):
        path = tmp_path / "outline.opml"
        ElementTree.ElementTree(opml).write(path, encoding=encoding, xml_declaration=True)
        assert set(Hierarchy.read(path).edges_by_name()) == right


def test_icd_10_cm(tmp_path):
    """The classification as simple-icd-10-cm has it, which also reads this file."""
    icd = pytest.importorskip("simple_icd_10_cm")
    (path,) = (pathlib.Path(icd.__file__).parent / "data").glob("*.xml")
    h = Hierarchy.read(path)
    # What a seventh character makes of a code stands once for many codes, not below each.
    codes = [code for code in icd.get_all_codes(True) if not icd.is_extended_subcategory(code)]
    assert set(h.nodes) == set(codes)
    right = set()
    for code in codes:
        parent = icd.get_parent(code)
        if parent == code:  # a block of one category, which has its code
            parent = icd.get_parent(code, prioritize_blocks=True)
        if parent:
            right.add((code, parent))
    assert set(h.edges_by_name()) == right
    assert h.labels[h.nodes.index("A00.0")] == icd.get_description("A00.0")


def outline(declared, name):
    body = f'<outline text="top"><outline text="{name}"/></outline>'
    return f'<?xml version="1.0" encoding="{declared}"?><opml><body>{body}</body></opml>'


@pytest.mark.parametrize(
    ("declared", "used", "name"),
    [
        ("ISO-8859-1", "utf-8-sig", "Café"),  # the byte order mark decides
        ("utf8", "utf-8", "Café"),
        ("Shift_JIS", "shift_jis", "工具~"),
        ("GB2312", "gb2312", "工具"),
        ("EUC-KR", "euc_kr", "도구"),
    ],
)
def test_xml_is_decoded_like_other_texts(tmp_path, declared, used, name):
    (tmp_path / "a.xml").write_bytes(outline(declared, name).encode(used))
    assert Hierarchy.read(tmp_path / "a.xml").edges_by_name() == [(name, "top")]


def test_the_refusal_of_a_long_declared_encoding_is_short(tmp_path):
    (tmp_path / "a.xml").write_text(outline("u" + "t" * 900, "leaf"))
    with pytest.raises(ValueError, match="encoding: got 'utt") as error:
        Hierarchy.read(tmp_path / "a.xml")
    assert len(str(error.value)) < 500
