"""Trees in Newick's form and graphs in DOT, as the libraries that others use write them."""

import io
import random

import pytest

from spiraltorch.embed import Hierarchy


def edges(path):
    return sorted(Hierarchy.read(path).edges_by_name())


def random_tree(count, seed):
    """(child, parent) names, the root "n 0" first."""
    rng = random.Random(seed)
    return [(f"n {i}", f"n {rng.randrange(i)}") for i in range(1, count)]


def clade_edges(tree):
    """Names of Biopython's tree, and for a node without one the first leaves of its ends."""

    def name(clade):
        if clade.name:
            return clade.name
        ends = (clade.clades[0], clade.clades[-1])
        return f"mrca({','.join(end.get_terminals()[0].name for end in ends)})"

    pairs = ((child, clade) for clade in tree.find_clades() for child in clade.clades)
    return sorted((name(child), name(clade)) for child, clade in pairs)


def clades_of(pairs):
    base = pytest.importorskip("Bio.Phylo.BaseTree")
    clades = {name: base.Clade(name=name, branch_length=0.5) for pair in pairs for name in pair}
    for child, parent in pairs:
        clades[parent].clades.append(clades[child])
    return base.Tree(clades[pairs[0][1]])


@pytest.mark.parametrize("form", ["newick", "nexus"])
def test_what_biopython_writes(tmp_path, form):
    phylo = pytest.importorskip("Bio.Phylo")
    pairs = random_tree(300, 1)
    if form == "newick":
        pairs += [("it's", "n 0"), ("a (b), [c]: d_e; f", "n 1"), ("日本", "n 2")]
    path = tmp_path / f"tree.{form}"
    phylo.write(clades_of(pairs), path, form)
    assert edges(path) == sorted(pairs)


TREES = [
    "((dog,cat)mammal,bird)animal;",
    "(Homo_sapiens:0.1,(Pan_paniscus:0.2,'Pan troglodytes':0.3):0.4):0.0;",
    "((a:1,b:1)95:1,(c:1,d:1)0.98:2)100;",
    "(a[&&NHX:S=x],(b,c)d[&rate=0.1]:1e-3)e[comment];",
    "((a,b),\n (c,\n  (d,e)),\n f)\n;",
]


@pytest.mark.parametrize("text", TREES)
def test_what_biopython_reads(tmp_path, text):
    phylo = pytest.importorskip("Bio.Phylo")
    path = tmp_path / "tree.txt"
    path.write_text(text)
    assert edges(path) == clade_edges(phylo.read(io.StringIO(text), "newick"))


def test_samples_of_one_tree_are_refused(tmp_path):
    path = tmp_path / "samples.nwk"
    path.write_text("((a,b),c,d);\n((a,c),b,d);\n")
    with pytest.raises(ValueError, match="line 2: .*same leaves"):
        Hierarchy.read(path)


@pytest.mark.parametrize("up", [True, False])
def test_what_networkx_writes(tmp_path, up):
    nx = pytest.importorskip("networkx")
    pytest.importorskip("pydot")
    pairs = random_tree(60, 2)
    graph = nx.DiGraph(pairs if up else [pair[::-1] for pair in pairs])
    nx.set_node_attributes(graph, {node: f"Label of {node}" for node in graph}, "label")
    path = tmp_path / "graph.dot"
    nx.nx_pydot.write_dot(graph, path)
    h = Hierarchy.read(path)
    assert sorted(h.edges_by_name()) == sorted(pairs)
    assert h.labels == [f"Label of {node}" for node in h.nodes]
    if not up:  # the first node of an undirected tree is its root
        nx.nx_pydot.write_dot(graph.to_undirected(), path)
        assert edges(path) == sorted(pairs)


def test_relations_of_a_multigraph(tmp_path):
    nx = pytest.importorskip("networkx")
    pytest.importorskip("pydot")
    graph = nx.MultiDiGraph()
    graph.add_edge("GO:0000002", "GO:0000001", key="is_a")
    graph.add_edge("GO:0000003", "GO:0000001", key="is_a")
    graph.add_edge("GO:0000003", "GO:0000002", key="part_of")
    path = tmp_path / "ontology.dot"
    nx.nx_pydot.write_dot(graph, path)
    assert edges(path) == [("GO:0000002", "GO:0000001"), ("GO:0000003", "GO:0000001")]
    assert Hierarchy.read(path, relation="part_of").edges_by_name() == [
        ("GO:0000003", "GO:0000002")
    ]


@pytest.mark.filterwarnings("ignore::DeprecationWarning")  # of pyparsing, in pydot
def test_what_pydot_reads(tmp_path):
    pydot = pytest.importorskip("pydot")
    text = """digraph "G" { // animals
      node [shape=box, label="\\N"]; rankdir=LR
      animal -> mammal -> dog [color=red]; mammal -> "big cat":n
      subgraph cluster_0 { label="Birds"; owl; eagle }
      animal -> owl; animal -> eagle
    }"""
    (graph,) = pydot.graph_from_dot_data(text)
    expected = sorted(
        (edge.get_destination().split(":")[0].strip('"'), edge.get_source())
        for edge in graph.get_edges()
    )
    path = tmp_path / "graph.gv"
    path.write_text(text)
    assert edges(path) == expected
