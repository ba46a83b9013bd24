"""Hierarchies of plain lines: outlines, paths and arrows, as other programs write them."""

import pytest
from conftest import ROOT

import spiraltorch as st
from spiraltorch.embed import Hierarchy

FILES = ROOT / "tests" / "files" / "formats"
PETS = [("bird", "animal"), ("cat", "mammal"), ("dog", "mammal"), ("mammal", "animal")]


def read(path, text):
    path.write_text(text, encoding="utf-8")
    return sorted(Hierarchy.read(path).edges_by_name())


def tree(edges):
    nx = pytest.importorskip("networkx")
    return nx.DiGraph([(parent, child) for child, parent in edges])


def test_trees_that_networkx_draws(tmp_path):
    nx = pytest.importorskip("networkx")
    right = [(f"node {i}", f"node {(i - 1) // 3}") for i in range(1, 200)]
    for ascii_only in (False, True):
        drawn = "\n".join(nx.generate_network_text(tree(right), ascii_only=ascii_only))
        assert read(tmp_path / "tree.txt", drawn) == sorted(right)


def test_a_column_of_paths_that_pandas_writes(tmp_path):
    pd = pytest.importorskip("pandas")
    paths = ["animal > mammal, all > dog", 'animal > "bird"', "animal > mammal, all"]
    pd.DataFrame({"category": paths}).to_csv(tmp_path / "a.csv", index=False)
    assert sorted(Hierarchy.read(tmp_path / "a.csv").edges_by_name()) == [
        ('"bird"', "animal"),
        ("dog", "mammal, all"),
        ("mammal, all", "animal"),
    ]


def test_folders_as_python_lists_them(tmp_path):
    root = tmp_path / "animal"
    for name in ("mammal/dog", "mammal/cat", "bird"):
        (root / name).mkdir(parents=True)
    for top, lines in (
        ("animal", sorted(str(p.relative_to(tmp_path)) for p in root.rglob("*"))),
        (".", [".", *(f"./{p.relative_to(root)}" for p in sorted(root.rglob("*")))]),
    ):
        right = sorted((child, top if parent == "animal" else parent) for child, parent in PETS)
        assert read(tmp_path / "list.txt", "\n".join(lines) + "\n") == right


EXAMPLES = ["outline.txt", "outline.md", "outline_tree.txt", "paths.txt", "arrows.txt"]


@pytest.mark.parametrize("name", [*EXAMPLES, "arrows.mmd"])
def test_examples(name):
    h = Hierarchy.read(FILES / name)
    names = [label or node for node, label in zip(h.nodes, h.labels or h.nodes, strict=True)]
    assert sorted((names[child], names[parent]) for child, parent, _ in h.edges) == PETS


def test_a_product_taxonomy_with_ids():
    h = Hierarchy.read(FILES / "paths_ids.txt")
    assert sorted(h.edges_by_name()) == [("3", "1"), ("3237", "1"), ("4", "3237")]
    assert h.labels[h.index("3237")] == "Live Animals"
    assert h.index("Live Animals") == h.index("3237")


def test_the_format_can_be_named(tmp_path):
    text = "a b\n  c d\n    e f\n"
    assert read(tmp_path / "a.txt", text) == [("c d", "a b"), ("e f", "c d")]
    assert len(Hierarchy.read(tmp_path / "a.txt", format="outline")) == 3
    with pytest.raises(st.FormatError, match="expected paths from a root down"):
        Hierarchy.read(tmp_path / "a.txt", format="paths")


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
@pytest.mark.parametrize(
    "text",
    [
        "# animal\n- mammal\n  - dog\n  - cat\n- bird\n",
        "# animal\n\nSome text.\n\n## mammal\n- dog\n- cat\n## bird\n",
        "1. animal\n   1. mammal\n      1. dog\n      2. cat\n   2. bird\n",
        "1 animal\n1.1 mammal\n1.1.1 dog\n1.1.2 cat\n1.2 bird\n",
        "mindmap\n  root((animal))\n    mammal\n      dog\n      cat\n    bird\n",
        "graph TD\n  animal --> mammal\n  animal --> bird\n  mammal --> dog\n  mammal --> cat\n",
        "# Version: 1\n1 - animal\n2 - animal > mammal\n3 - animal > mammal > dog\n"
        "4 - animal > mammal > cat\n5 - animal > bird\n",
    ],
)
def test_a_byte_order_mark_does_not_change_the_dialect(tmp_path, text, encoding):
    for used in ("utf-8", encoding):
        (tmp_path / "pets.txt").write_text(text, encoding=used)
        h = Hierarchy.read(tmp_path / "pets.txt")
        label = dict(zip(h.nodes, h.labels or h.nodes, strict=True))
        assert sorted((label[child], label[parent]) for child, parent in h.edges_by_name()) == PETS


@pytest.mark.parametrize(
    ("encoding", "name"),
    [("shift_jis", "ねじ M3~M6\\2"), ("euc_kr", "도구"), ("iso8859_7", "Ωμέγα")],
)
def test_an_encoding_means_what_it_does_in_python(tmp_path, encoding, name):
    (tmp_path / "a.csv").write_bytes(f"child,parent\n{name},top\n".encode(encoding))
    assert Hierarchy.read(tmp_path / "a.csv", encoding=encoding).nodes == [name, "top"]
