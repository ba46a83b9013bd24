"""Hierarchies that are written are read by the programs that others use."""

import csv
import json

import pytest
from cli_runner import command
from hierarchy_equality import links, same

from spiraltorch.embed import Hierarchy

TREE = [("dog", "mammal"), ("cat", "mammal"), ("mammal", "animal"), ("bird", "animal")]
GRAPH = [("puppy", "dog", 2.0), ("puppy", "young", 0.5), ("dog", "animal", 1.0)]
ODD = 'a "b", <c> & d\'s\te\nf; [g] (h) 日本'  # signs of every format


def labelled(tmp_path):
    """Two parents, a node without edges and labels, as a table has them."""
    rows = [
        ("id", "name", "parent"),
        ("GO:1", "root, of all", ""),
        ("GO:2", 'a "part"', "GO:1"),
        ("GO:3", "<cell> & co", "GO:1"),
        ("GO:4", "nucleus", "GO:2"),
        ("GO:4", "nucleus", "GO:3"),
        ("GO:5", "alone", ""),
    ]
    with open(tmp_path / "go.csv", "w", newline="", encoding="utf-8") as file:
        csv.writer(file).writerows(rows)
    h = Hierarchy.read(tmp_path / "go.csv")
    assert dict(zip(h.nodes, h.labels, strict=True)) == {row[0]: row[1] for row in rows[1:]}
    return h


@pytest.mark.parametrize("suffix, delimiter", [("csv", ","), ("tsv", "\t")])
def test_tables_are_those_of_csv(tmp_path, suffix, delimiter):
    path = tmp_path / f"h.{suffix}"

    def rows(h):
        h.write(path)
        with open(path, newline="", encoding="utf-8") as file:
            return list(csv.DictReader(file, delimiter=delimiter))

    h = labelled(tmp_path)
    found = rows(h)
    assert {(row["id"], row["parent"]) for row in found if row["parent"]} == set(h.edges_by_name())
    assert {row["id"] for row in found if not row["parent"]} == set(h.roots())
    assert {row["id"]: row["label"] for row in found} == dict(zip(h.nodes, h.labels, strict=True))
    weighted = rows(Hierarchy.from_edges(GRAPH))
    assert {(r["id"], r["parent"], float(r["weight"])) for r in weighted if r["parent"]} == set(
        GRAPH
    )
    name = ODD.replace("\t", " ")
    assert rows(Hierarchy.from_edges([(name, "x")]))[0] == {"id": name, "parent": "x"}


def test_one_tree_is_nested_json(tmp_path):
    path = tmp_path / "h.json"
    Hierarchy.from_edges([*TREE, (ODD, "bird")]).write(path)

    def pairs(node):
        assert node["id"] == node["name"]
        for child in node.get("children", []):
            yield child["name"], node["name"]
            yield from pairs(child)

    tree = json.loads(path.read_text(encoding="utf-8"))
    assert tree["name"] == "animal"
    assert set(pairs(tree)) == {*TREE, (ODD, "bird")}
    nx = pytest.importorskip("networkx")
    assert set(nx.tree_graph(tree).edges) == {(up, down) for down, up in pairs(tree)}


def check_graph(graph, h):
    """As `to_networkx` makes it, so that `from_edges` takes it."""
    assert graph.is_directed() and not graph.is_multigraph()
    assert set(graph.nodes) == set(h.nodes)
    assert {(a, b, d.get("weight", 1)) for a, b, d in graph.edges(data=True)} == links(h)
    names = {node: data.get("label", node) for node, data in graph.nodes(data=True)}
    assert names == dict(zip(h.nodes, h.labels, strict=True))


def test_networkx_reads_json_and_graphml(tmp_path):
    nx = pytest.importorskip("networkx")
    path = tmp_path / "h"
    for h in (
        labelled(tmp_path),
        Hierarchy.from_edges(GRAPH),
        Hierarchy.from_edges([(ODD, "x"), (ODD, "y")]),
    ):
        h.write(path, format="graphml")
        check_graph(nx.read_graphml(path), h)
        h.write(path, format="json")
        data = json.loads(path.read_text(encoding="utf-8"))
        check_graph(nx.node_link_graph(data, edges="edges"), h)


@pytest.mark.filterwarnings("ignore::DeprecationWarning")  # pydot's own
def test_pydot_reads_dot(tmp_path):
    pydot = pytest.importorskip("pydot")
    h = labelled(tmp_path)
    h.write(tmp_path / "h.dot")
    (graph,) = pydot.graph_from_dot_file(str(tmp_path / "h.dot"), encoding="utf-8")

    def plain(name):
        return name.removeprefix('"').removesuffix('"').replace('\\"', '"')

    ends = {(plain(e.get_destination()), plain(e.get_source())) for e in graph.get_edges()}
    assert ends == set(h.edges_by_name())
    nodes = {plain(n.get_name()): plain(n.get("label") or n.get_name()) for n in graph.get_nodes()}
    nodes.pop("edge", None)  # what all edges have
    assert nodes == dict(zip(h.nodes, h.labels, strict=True))


def test_biopython_reads_newick(tmp_path):
    phylo = pytest.importorskip("Bio.Phylo")
    path = tmp_path / "h.nwk"
    edges = [*TREE, ("a (b), [c]: d_e; f", "bird"), ("plum", "tree")]
    Hierarchy.from_edges(edges).write(path)
    found = {
        (child.name, node.name)
        for tree in phylo.parse(path, "newick")
        for node in tree.find_clades()
        for child in node.clades
    }
    assert found == set(edges)
    with pytest.raises(ValueError, match="'puppy' with the parents 'dog' and 'young'"):
        Hierarchy.from_edges(GRAPH).write(path)


@pytest.mark.parametrize("suffix", ["csv", "tsv", "json", "dot", "gv", "graphml"])
def test_what_is_written_is_read(tmp_path, suffix):
    path = tmp_path / f"h.{suffix}"
    for h in (
        labelled(tmp_path),
        Hierarchy.from_edges(TREE),
        Hierarchy.from_edges(GRAPH),
        Hierarchy.from_edges([("puppy", "dog"), ("puppy", "young")]),
        Hierarchy.from_edges([(ODD.replace("\t", " "), "x"), ("y", "x")]),
    ):
        h.write(path)
        assert same(Hierarchy.read(path), h), path.read_text(encoding="utf-8")


def test_names_of_files(tmp_path):
    h = Hierarchy.from_edges(TREE)
    for name in ("h", "h.xlsx"):
        with pytest.raises(ValueError, match=r"\.csv .*\.graphml"):
            h.write(tmp_path / name)
    with pytest.raises(ValueError, match="without .gz"):
        h.write(tmp_path / "h.csv.gz")
    with pytest.raises(ValueError, match="did you mean 'newick'"):
        h.write(tmp_path / "h", format="newik")
    with pytest.raises(OSError):
        h.write(tmp_path / "none" / "h.csv")
    assert not list(tmp_path.iterdir())


def test_convert(tmp_path):
    source, out = tmp_path / "staff.csv", tmp_path / "staff.json"
    source.write_text("name,manager,town\nAnn,,Ulm\nBob,Ann,Bonn\nCy,Ann,Ulm\n")
    done = command("convert", source, out, "--columns", "name,manager")
    assert done.returncode == 0 and done.stdout == f"3 nodes, 2 edges: {out}\n"
    assert [child["name"] for child in json.loads(out.read_text())["children"]] == ["Bob", "Cy"]
    told = json.loads(command("convert", source, out, "--json").stdout)
    assert told["out"] == str(out) and told["nodes"] == 3 and told["hierarchy"]["roots"] == 1
    assert command("convert", source, "-", "--to", "newick").stdout == "(Bob,Cy)Ann;\n"
    piped = command("convert", "-", "-", "--to", "tsv", input=source.read_text())
    assert piped.stdout == "id\tparent\nBob\tAnn\nCy\tAnn\nAnn\t\n"
    for arguments in (["-"], ["-", "--to", "tsv", "--json"], []):
        assert command("convert", source, *arguments).returncode == 2
    refused = command("convert", source, tmp_path / "staff.xml")
    assert refused.returncode == 1 and ".graphml" in refused.stderr


@pytest.mark.parametrize("space", ["\u00a0", "\u2009", "\u202f", "\u3000"])
def test_biopython_reads_a_name_with_a_unicode_space(tmp_path, space):
    phylo = pytest.importorskip("Bio.Phylo")
    names = [f"E.{space}coli", "Müller"]
    Hierarchy.from_edges([(name, "root") for name in names]).write(tmp_path / "a.nwk")
    with (tmp_path / "a.nwk").open(encoding="utf-8") as file:
        assert [leaf.name for leaf in phylo.read(file, "newick").get_terminals()] == names
