"""The tables of a hierarchy equal NetworkX's and read back, and its SKOS is what rdflib expects."""

import csv
import json
import logging
import random
import subprocess
import sys

import networkx as nx
import pandas as pd
import polars as pl
import pytest
import rdflib
from cli_runner import command
from hierarchy_equality import same
from rdflib import RDF, SKOS, Literal, URIRef

import spiraltorch as st
from spiraltorch import Hierarchy

LAYOUTS = ["edges", "levels", "paths", "closure"]
ODD = [
    'say "hi"', "two\nlines", "a, b; c|d", "a > b", "> 5", "<none>", ">", "a >",
    "日本語", "عربي", "😀",
    "=1+1", "#1", "(x)", "NA", "NULL", "None", "-", "0", "-1", "007", "1.0", "1e3", "true", "s__",
    "2024-01-01", "Total", "id", "path", "a/b", "a\\b", "..", "50%", "e\u0301x", "dog -> cat",
]  # fmt: skip
OBO = (
    '[Term]\nid: X:1\nname: organ\ndef: "A \\"part\\"." []\n\n'
    '[Term]\nid: X:2\nname: heart\nsynonym: "cor" EXACT []\nsynonym: "ticker" EXACT []\n'
    'synonym: "pump" RELATED []\nsynonym: "cor" RELATED []\nis_a: X:1\n'
)


def built(graph):
    """Of a graph with edges from parents to children, and labels."""
    nodes = [{"id": node, "label": label} for node, label in graph.nodes(data="label")]
    edges = [{"source": c, "target": p, "relation": "child of"} for p, c in graph.edges]
    return Hierarchy.read({"directed": True, "nodes": nodes, "edges": edges})


def random_graph(seed, ids, labels=None):
    """A forest or a DAG with isolated nodes."""
    rng, graph = random.Random(seed), nx.DiGraph()
    ids = rng.sample(ids, rng.randint(2, len(ids)))
    for i, node in enumerate(ids):
        graph.add_node(node, label=rng.choice(labels) if labels else f"label {i}")
        count = 1 if i == 1 else min(i, rng.choice([0, 1, 1, 1, 1, 1 + seed % 3]))
        graph.add_edges_from((parent, node) for parent in rng.sample(ids[:i], count))
    return graph


def rows(columns):
    return sorted(zip(*columns.values(), strict=True), key=repr)


@pytest.mark.parametrize("seed", range(12))
def test_tables_equal_those_of_networkx(seed):
    graph = random_graph(seed, [f"n{i}" for i in range(40)])
    h, label = built(graph), dict(graph.nodes(data="label"))
    roots = [node for node in graph if graph.in_degree(node) == 0]
    paths = [p for root in roots for n in graph for p in nx.all_simple_paths(graph, root, n)]
    width = max(map(len, paths))
    expected = {
        "edges": [(c, label[c], p) for p, c in [*graph.edges, *((None, r) for r in roots)]],
        "paths": [(p[-1], " > ".join(map(label.get, p))) for p in paths],
        "levels": [
            (p[-1], *map(label.get, p), *[None] * (width - len(p)), len(p) - 1, not graph[p[-1]])
            for p in paths
        ],
        "closure": [(a, d, n) for a, to in nx.shortest_path_length(graph) for d, n in to.items()],
    }
    titles = {
        "edges": ["id", "label", "parent"],
        "paths": ["id", "path"],
        "levels": ["id", *(f"level_{i + 1}" for i in range(width)), "depth", "is_leaf"],
        "closure": ["ancestor", "descendant", "distance"],
    }
    for layout in LAYOUTS:
        columns = h.to_columns(layout)
        assert list(columns) == titles[layout]
        assert rows(columns) == sorted(expected[layout], key=repr)
        pd.testing.assert_frame_equal(h.to_pandas(layout=layout), pd.DataFrame(columns))


@pytest.mark.parametrize("layout", LAYOUTS)
def test_files_have_the_rows_and_types_of_the_frame(layout, tmp_path):
    """With more rows than a batch of the frame, or a piece of a file."""
    h = Hierarchy.from_edges([(f"n{i}", f"n{i // 9}") for i in range(1, 33_000)])
    readers = {"csv": pd.read_csv, "parquet": pd.read_parquet, "feather": pd.read_feather}
    frame = h.to_pandas(layout)
    for suffix, read in readers.items():
        h.write(tmp_path / f"h.{suffix}", layout=layout)
        pd.testing.assert_frame_equal(read(tmp_path / f"h.{suffix}"), frame)
    assert pl.DataFrame(h.to_columns(layout)).equals(pl.read_parquet(tmp_path / "h.parquet"))


@pytest.mark.filterwarnings("ignore::RuntimeWarning")  # of the shapes and names
@pytest.mark.parametrize("suffix", ["csv", "tsv", "parquet"])
@pytest.mark.parametrize("layout", ["levels", "paths"])
def test_levels_and_paths_read_back(layout, suffix, tmp_path):
    path = tmp_path / f"h.{suffix}"
    for seed in range(60):
        rng = random.Random(seed)
        ids = [ODD, [str(i) for i in range(-1, 20)], [f"{i}.0" for i in range(9)]][seed % 4 % 3]
        graph = random_graph(seed, ids, rng.sample(ODD, rng.choice([1, 3, 30])))
        if seed % 5 == 0:
            nx.set_node_attributes(graph, {node: node for node in graph}, "label")
        h = built(graph)
        h.write(path, layout=layout)
        back = Hierarchy.read(path)
        assert same(back, h), seed
        assert same(Hierarchy.read(path, **back.report()["options"]), h), seed
        assert same(Hierarchy.read(path, layout=layout), h), seed


@pytest.mark.parametrize("layout", ["levels", "paths"])
def test_the_order_of_the_rows_does_not_matter(layout):
    h = built(random_graph(5, [f"n{i}" for i in range(40)], ["Other", "a > b"]))
    shuffled = h.to_pandas(layout).sample(frac=1, random_state=0).reset_index(drop=True)
    assert same(Hierarchy.read(shuffled), h)


@pytest.mark.filterwarnings("ignore::RuntimeWarning")
@pytest.mark.parametrize("layout", ["levels", "paths"])
def test_isolated_nodes_and_deep_chains_read_back(layout, tmp_path):
    alone = [(f"x{i}", None) for i in range(1500)]
    h = Hierarchy.from_edges(alone + [(f"n{i + 1}", f"n{i}") for i in range(300)])
    h.write(tmp_path / "h.csv", layout=layout)
    assert same(Hierarchy.read(tmp_path / "h.csv"), h)


def test_ambiguous_labels_are_distinguished():
    graph = nx.DiGraph([("1", "2"), ("1", "3"), ("1", "4")])
    nx.set_node_attributes(graph, {"1": "All", "2": "Other", "3": "Other", "4": "a > b"}, "label")
    assert built(graph).to_columns("paths") == {
        "id": ["1", "2", "3", "4"],
        "label": ["All", "Other", "Other", "a > b"],
        "path": ["All", "All > Other (2)", "All > Other (3)", "All > a › b"],  # noqa: RUF001
    }


def test_too_many_rows_and_cycles_are_refused_before_writing(tmp_path):
    (path := tmp_path / "h.csv").write_text("before")
    ladder = [(f"{a}{i + 1}", f"{b}{i}") for i in range(1100) for a in "ab" for b in "ab"]
    chain = Hierarchy.from_parents(list(range(-1, 100_000)))
    for h in (Hierarchy.from_edges(ladder), chain):
        for layout in ("levels", "paths"):
            with pytest.raises(st.OutOfMemory, match="more than 500000000 cells"):
                h.write(path, layout=layout)
    with pytest.raises(st.OutOfMemory, match="more than 500000000 rows"):
        chain.write(path, layout="closure")
    cycle = Hierarchy.from_edges([("a", "b"), ("b", "a")])
    for options in ({"layout": "levels"}, {"layout": "closure"}, {"format": "skos"}):
        with pytest.raises(st.InvalidArgument, match="cycle"):
            cycle.write(path, **options)
    assert path.read_text() == "before" and len(cycle.to_pandas()) == 2


@pytest.mark.parametrize(
    "name, options, message",
    [
        ("h.csv", {"layout": "level"}, "expected edges, levels, paths, closure or concepts"),
        ("h.json", {"layout": "levels"}, "layout applies only to csv"),
        ("h.csv", {"language": "de"}, "language applies only to skos"),
        ("h.csv", {"base_iri": "urn:x:"}, "base_iri applies only to skos"),
        ("h.ttl", {"base_iri": "my words"}, "expected an IRI"),
        ("h.ttl", {"base_iri": "https://x.org"}, "ends in / or #"),
        *(
            ("h.ttl", {"language": tag}, "expected a tag")
            for tag in ("", "en_US", "1", "de-", "a b")
        ),
    ],
)
def test_wrong_options(name, options, message, tmp_path):
    with pytest.raises(st.InvalidArgument, match=message):
        Hierarchy.from_edges([("a", "b")]).write(tmp_path / name, **options)
    assert not list(tmp_path.iterdir())


@pytest.mark.parametrize("layout", LAYOUTS)
def test_formulas_are_guarded(layout, tmp_path):
    h = Hierarchy.from_edges([("@a", "=1+1")])
    h.write(tmp_path / "h.csv", layout=layout, guard_formulas=True)
    cells = {
        cell for row in csv.reader((tmp_path / "h.csv").read_text().splitlines()) for cell in row
    }
    assert {"'=1+1", "'@a"} <= cells and not any(cell.startswith(("=", "@")) for cell in cells)


def test_the_command(tmp_path):
    (tmp_path / "h.csv").write_text("name,parent\ndog,mammal\ncat,mammal\n")
    done = command("convert", tmp_path / "h.csv", "-", "--to", "csv", "--to-layout", "paths")
    assert done.stdout == "id,path\nmammal,mammal\ndog,mammal > dog\ncat,mammal > cat\n"
    command(
        "convert",
        tmp_path / "h.csv",
        tmp_path / "h.ttl",
        "--base-iri",
        "urn:x:",
        "--to-language",
        "de",
    )
    assert (URIRef("urn:x:dog"), SKOS.prefLabel, Literal("dog", "de")) in rdflib.Graph().parse(
        tmp_path / "h.ttl"
    )


@pytest.mark.parametrize(
    "missing, check",
    [
        (["pandas", "numpy", "pyarrow"], "h.to_columns('closure')['distance'] == [0, 1, 0]"),
        (["pyarrow"], "h.to_pandas('levels')['is_leaf'].tolist() == [False, True]"),
    ],
)
def test_without_optional_libraries(missing, check):
    program = f"import sys; sys.modules.update(dict.fromkeys({missing})); import spiraltorch; "
    program += f"h = spiraltorch.Hierarchy.from_edges([('a', 'b')]); assert {check}"
    subprocess.run([sys.executable, "-c", program], check=True)


@pytest.fixture
def organs(tmp_path):
    (tmp_path / "x.obo").write_text(OBO)
    return Hierarchy.read(tmp_path / "x.obo")


@pytest.mark.filterwarnings("error")
def test_definitions_and_synonyms_are_kept_or_cause_a_warning(organs, tmp_path):
    for form in ("csv", "jsontree", "jsongraph", "graphml"):
        organs.write(tmp_path / form, form)
        assert same(Hierarchy.read(tmp_path / form), organs)
    tree = json.loads((tmp_path / "jsontree").read_text())
    for nodes in (
        pd.read_csv(tmp_path / "csv", index_col="id").T,
        {"X:1": tree, "X:2": tree["children"][0]},
        nx.node_link_graph(json.loads((tmp_path / "jsongraph").read_text()), edges="edges").nodes,
        nx.read_graphml(tmp_path / "graphml").nodes,
    ):
        assert nodes["X:1"]["definition"] == 'A "part".'
        assert (nodes["X:2"]["synonyms"], nodes["X:2"]["related_synonyms"]) == (
            "cor|ticker",
            "pump",
        )
    assert Hierarchy.read(tmp_path / "csv").definition("X:1") == 'A "part".'
    for options in ({"format": "dot"}, {"format": "newick"}, {"layout": "levels"}):
        with pytest.warns(RuntimeWarning, match=r"leaves out synonyms \(3\), definitions \(1\)"):
            organs.write(tmp_path / "h.csv", **options)
    for options in ({"format": "skos"}, {"layout": "paths"}):
        with pytest.warns(RuntimeWarning, match="weights"):
            Hierarchy.from_edges([("a", "b", 2.0)]).write(tmp_path / "h.csv", **options)


def test_skos_has_labels_synonyms_and_definitions(organs, tmp_path):
    organs.write(tmp_path / "h.ttl", base_iri="https://example.org/", language="en-GB")
    scheme, organ, heart = (URIRef(f"https://example.org/{x}") for x in ("", "X%3a1", "X%3a2"))
    texts = [
        (organ, SKOS.prefLabel, "organ"),
        (organ, SKOS.definition, 'A "part".'),
        (heart, SKOS.prefLabel, "heart"),
        (heart, SKOS.altLabel, "cor"),
        (heart, SKOS.altLabel, "ticker"),
        (heart, URIRef("http://www.geneontology.org/formats/oboInOwl#hasRelatedSynonym"), "pump"),
    ]
    assert set(rdflib.Graph().parse(tmp_path / "h.ttl")) == {
        *((s, p, Literal(text, "en-GB")) for s, p, text in texts),
        (scheme, RDF.type, SKOS.ConceptScheme),
        (scheme, SKOS.hasTopConcept, organ),
        (organ, SKOS.topConceptOf, scheme),
        (organ, SKOS.narrower, heart),
        (heart, SKOS.broader, organ),
        (organ, SKOS.notation, Literal("X:1")),
        (heart, SKOS.notation, Literal("X:2")),
        *(
            (c, p, o)
            for c in (organ, heart)
            for p, o in ((RDF.type, SKOS.Concept), (SKOS.inScheme, scheme))
        ),
    }
    back = Hierarchy.read(tmp_path / "h.ttl")
    assert back.label("ticker") == "heart" and back.definition("X:1") == 'A "part".'


def odd_thesaurus(seed, path):
    names = [*ODD, "a\tb\rc", "http://example.com/é#x", "http://not an/<iri>", "urn:x:1", "."]
    graph = nx.transitive_reduction(random_graph(seed, names))
    h = Hierarchy.from_edges([(c, p) for p, c in graph.edges] + [(n, None) for n in graph])
    h.write(path)
    return h


@pytest.mark.filterwarnings("ignore::RuntimeWarning")
@pytest.mark.parametrize("seed", range(6))
def test_rdflib_reads_skos_of_any_names(seed, tmp_path):
    h = odd_thesaurus(seed, tmp_path / "h.ttl")
    rdf = rdflib.Graph().parse(tmp_path / "h.ttl")
    concepts = rdf.subjects(RDF.type, SKOS.Concept)
    label = {c: str(rdf.value(c, SKOS.prefLabel, default=c)) for c in concepts}  # an IRI has none
    assert sorted(label.values()) == sorted(h.nodes)
    assert {(label[c], label[p]) for c, p in rdf.subject_objects(SKOS.broader)} == set(
        h.edges_by_name()
    )
    assert all(str(c) == name for c, name in label.items() if name.endswith(("#x", "x:1")))
    assert set(Hierarchy.read(tmp_path / "h.ttl").nodes) == set(map(str, label))


UNTITLED_SCHEME = (
    "Concept scheme has no label(s). Use --label option to set the concept scheme label."
)
UNKNOWN_PROPERTY = (
    "Don't know what to do with literal "
    "http://www.geneontology.org/formats/oboInOwl#hasRelatedSynonym"
)


@pytest.mark.tier("clusters")
@pytest.mark.filterwarnings("ignore::RuntimeWarning", "ignore::ResourceWarning")
def test_skosify_finds_nothing_to_repair(organs, tmp_path, caplog):
    skosify = pytest.importorskip("skosify")
    organs.write(tmp_path / "organs.ttl", base_iri="https://example.org/")
    for seed in range(6):
        odd_thesaurus(seed, tmp_path / f"{seed}.ttl")
    for path in tmp_path.glob("*.ttl"):
        caplog.clear()
        with caplog.at_level(logging.INFO):
            repaired = skosify.skosify(str(path), break_cycles=True, eliminate_redundancy=True)
        # No title is invented for the scheme, and SKOS has no property for related synonyms.
        remarks = [record.message for record in caplog.records]
        expected = [UNTITLED_SCHEME] + [UNKNOWN_PROPERTY] * (path.stem == "organs")
        assert sorted(remarks) == expected
        assert set(repaired) == set(rdflib.Graph().parse(path))


@pytest.mark.parametrize("layout", ["levels", "paths"])
def test_a_label_like_a_distinguished_step_keeps_its_node(tmp_path, layout):
    (tmp_path / "in.csv").write_text("id,label,parent\n1,All,\n2,O,1\n3,O,1\n4,O (2),1\n")
    Hierarchy.read(tmp_path / "in.csv").write(tmp_path / "out.csv", layout=layout)
    back = Hierarchy.read(tmp_path / "out.csv")
    assert [back.label(name) for name in "1234"] == ["All", "O", "O", "O (2)"]


def test_a_tab_in_a_definition_becomes_a_space(tmp_path):
    (tmp_path / "in.csv").write_text('id,parent,definition\na,,top\nb,a,"x\ty"\n')
    Hierarchy.read(tmp_path / "in.csv").write(tmp_path / "out.tsv")
    assert Hierarchy.read(tmp_path / "out.tsv").definition("b") == "x y"


@pytest.mark.parametrize("other", ["https://x.org/b", "https://x.org/"])
def test_skos_refuses_two_things_with_one_iri(tmp_path, other):
    with pytest.raises(ValueError, match="IRI of its own"):
        Hierarchy.from_edges([("b", other)]).write(tmp_path / "h.ttl", base_iri="https://x.org/")
