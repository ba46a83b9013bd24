"""A thesaurus keeps its labels, tags and statements from reader to writer. rdflib is the judge."""

from __future__ import annotations

import itertools
import pickle
import re
from pathlib import Path
from typing import Any

import openpyxl
import pytest
import rdflib
from cli_runner import command
from rdflib import DCTERMS, RDF, SKOS, Literal, URIRef
from rdflib.compare import isomorphic
from serve_client import get
from thesaurus_cases import TOOLS, V, random_thesaurus, read_graph, saved, skos_of

import spiraltorch as st
from spiraltorch.classify import PathClassifier
from spiraltorch.embed import HierarchyEmbedding
from spiraltorch.hierarchy import Concept, Hierarchy
from spiraltorch.serve import Server


def embedded(hierarchy: Hierarchy) -> HierarchyEmbedding:
    embedding = HierarchyEmbedding(dim=2, epochs=12, burn_in=1)
    embedding.fit(hierarchy)
    return embedding


@pytest.fixture
def tools(tmp_path: Path) -> Hierarchy:
    return Hierarchy.read(saved(tmp_path, "tools.ttl", TOOLS))


def with_inverses(graph: rdflib.Graph) -> rdflib.Graph:
    for one, other in ((SKOS.broader, SKOS.narrower), (SKOS.narrower, SKOS.broader)):
        for a, b in list(graph.subject_objects(one)):
            graph.add((b, other, a))
    return graph


@pytest.mark.parametrize("syntax", ["turtle", "xml", "nt", "json-ld"])
def test_write_skos_adds_and_loses_no_triple(tmp_path: Path, syntax: str) -> None:
    for seed in range(8):
        source = random_thesaurus(seed)
        written = skos_of(read_graph(source, tmp_path, syntax), tmp_path)
        assert isomorphic(written, with_inverses(source)), seed


@pytest.mark.filterwarnings("ignore::RuntimeWarning")
@pytest.mark.parametrize("suffix", ["csv", "tsv", "parquet"])
def test_write_table_reads_back_with_all_texts(tmp_path: Path, suffix: str) -> None:
    for seed in range(12):
        source = random_thesaurus(seed)
        thesaurus = read_graph(source, tmp_path)
        thesaurus.write(tmp_path / f"table.{suffix}")
        back = Hierarchy.read(tmp_path / f"table.{suffix}")
        assert len(thesaurus.diff(back)) == 0, seed

        # A table has no column for dates, blank nodes and statements about other resources.
        lost = (DCTERMS.created, DCTERMS.title, SKOS.changeNote, SKOS.memberList)
        expected = {
            (s, p, o)
            for s, p, o in with_inverses(source)
            if isinstance(s, URIRef) and p not in lost
        }
        # SKOS allows a text one role (S13).
        roles = [SKOS.prefLabel, SKOS.altLabel, SKOS.hiddenLabel]
        for first, second in itertools.combinations(roles, 2):
            expected -= {(s, second, o) for s, o in source.subject_objects(first)}
        written = set(skos_of(back, tmp_path))
        assert written <= expected, seed
        assert expected - written <= {(V.scheme, RDF.type, SKOS.ConceptScheme)}, seed


def test_concept_of_has_all_that_the_source_says(tools: Hierarchy) -> None:
    assert tools.concept_of("Scies") == Concept(
        name=str(V.saws),
        preferred_labels={"de": "Sägen", "en": "Saws", "fr": "Scies"},
        alternative_labels=[("Blades", "en")],
        hidden_labels=[("Sawz", "en")],
        definitions=[("They cut", "en"), ("Elles coupent", "fr")],
        notations=["10.1"],
        schemes=[str(V.scheme)],
        statements=[
            (str(SKOS.scopeNote), "Not machines", "en"),
            (str(SKOS.exactMatch), "http://other.example/7", ""),
        ],
    )
    assert [one.preferred_labels for one in tools.schemes()] == [{"en": "Workshop terms"}]
    assert Hierarchy.from_edges([("dog", "mammal")]).concept_of("dog").preferred_labels == {
        "": "dog"
    }


def test_with_language_changes_labels_and_definitions(tools: Hierarchy) -> None:
    assert tools.languages() == ["de", "en", "fr"]
    french = tools.with_language("fr")
    assert french.path_text("Saws") == "Outils > Scies"
    assert french.definition("Saws") == "Elles coupent"
    assert tools.with_language("de-CH").path_text("Saws") == "Tools > Sägen"
    assert tools.path_text("Scies") == "Tools > Saws"
    assert french.concept_of("Saws") == tools.concept_of("Saws")
    with pytest.raises(st.InvalidArgument, match="'it'.*'de', 'en', 'fr'"):
        tools.with_language("it")


def test_read_prefers_english_to_an_untagged_label(tmp_path: Path) -> None:
    text = ':b skos:broader :a ; skos:prefLabel "のこぎり", "Saws"@en ;'
    text += ' skos:definition [ rdf:value "Toothed blades"@en ] .'
    thesaurus = Hierarchy.read(saved(tmp_path, "in.ttl", text))
    assert thesaurus.label(str(V.b)) == "Saws"
    assert thesaurus.definition("Saws") == "Toothed blades"


def test_view_html_shows_the_chosen_language(tools: Hierarchy) -> None:
    assert "Outils" not in tools.view_html()
    assert "Outils" in tools.view_html(language="fr")
    assert "Outils" in embedded(tools).view_html(language="fr")


def test_commands_choose_a_language_of_a_stored_hierarchy(tools: Hierarchy, tmp_path: Path) -> None:
    file, page = tmp_path / "e.safetensors", tmp_path / "page.html"
    embedded(tools).save(file)
    assert command("path", file, "Saws", "--language", "fr").stdout == "Outils > Scies\n"
    assert "Outils" in command("nearest", file, "Saws", "--language", "fr").stdout
    assert command("view", file, "-o", page, "--language", "fr").returncode == 0
    assert "Outils" in page.read_text(encoding="utf-8")
    assert "--language" in command("parents", file, "Saws", "--infer", "--language", "fr").stderr


def test_server_answers_in_the_language_of_a_request(tmp_path: Path) -> None:
    with Server(saved(tmp_path, "tools.ttl", TOOLS), port=0) as server:
        node = get(server, "/node", node="Saws", language="fr-CA").json
        assert (node["path"], node["definition"]) == ("Outils > Scies", "Elles coupent")
        assert get(server, "/node", node="Scies").json["label"] == "Saws"
        for route, arguments in (("/children", {"node": "Tools"}), ("/search", {"text": "Saws"})):
            assert (
                get(server, route, language="de", **arguments).json["nodes"][0]["label"] == "Sägen"
            )
        found = get(server, "/reconcile/suggest", prefix="Saw", language="fr").json
        assert found["result"][0]["name"] == "Scies"
        unknown = get(server, "/roots", language="it")
        assert unknown.status == 404
        assert "'de', 'en', 'fr'" in unknown.json["error"]


@pytest.mark.filterwarnings("ignore::RuntimeWarning")
@pytest.mark.parametrize("suffix", ["json", "graphml"])
def test_write_graph_formats_read_back_with_their_labels(tmp_path: Path, suffix: str) -> None:
    for seed in range(12):
        thesaurus = read_graph(random_thesaurus(seed), tmp_path)
        thesaurus.write(tmp_path / f"graph.{suffix}")
        back = Hierarchy.read(tmp_path / f"graph.{suffix}")
        assert [back.label(node) for node in thesaurus.nodes] == thesaurus.labels, seed


def test_stored_statements_open(root: Path) -> None:
    folder = root / "tests" / "compat" / "concepts"
    pickled = pickle.loads((folder / "hierarchy.pickle").read_bytes())
    stored = HierarchyEmbedding.load(folder / "embedding.safetensors").hierarchy
    assert stored is not None
    for hierarchy in (pickled, stored):
        assert hierarchy.with_language("fr").path_text("10.1") == "Outils > Scies"
    assert pickled.concept_of("Saws").schemes == [str(V.scheme)]


def test_copies_and_parts_keep_the_statements(tools: Hierarchy, tmp_path: Path) -> None:
    expected = set(skos_of(tools, tmp_path))
    for copy in (pickle.loads(pickle.dumps(tools)), tools.subtree("Tools")):
        assert set(skos_of(copy, tmp_path)) == expected


def test_saved_embedding_keeps_languages_and_reports_the_rest(
    tools: Hierarchy, tmp_path: Path
) -> None:
    embedded(tools).save(tmp_path / "e.safetensors")
    stored = HierarchyEmbedding.load(tmp_path / "e.safetensors").hierarchy
    assert stored is not None
    assert stored.with_language("fr").label("Saws") == "Scies"
    with pytest.warns(RuntimeWarning, match=r"skos:exactMatch \(1\)"):
        assert set(skos_of(stored, tmp_path)) < set(
            with_inverses(rdflib.Graph().parse(tmp_path / "tools.ttl"))
        )


def test_write_counts_what_a_format_leaves_out(tools: Hierarchy, tmp_path: Path) -> None:
    with pytest.warns(RuntimeWarning) as caught:
        tools.write(tmp_path / "tools.dot")
    assert len(caught) == 1
    counts = dict(re.findall(r"(skos:\w+) \((\d+)\)", str(caught[0].message)))
    assert counts["skos:prefLabel"] == "3"
    assert counts["skos:definition"] == "2"
    assert counts["skos:exactMatch"] == "1"


def test_read_spreadsheet_gives_skos(tmp_path: Path) -> None:
    book = openpyxl.Workbook()
    for row in (
        ["id", "parent", "altLabel@en", "prefLabel@en", "prefLabel@fr", "notation", "definition"],
        ["tools", None, None, "Tools", "Outils", "10", None],
        ["saws", "tools", "Blades|Cutters", "Saws", "Scies", "10.1", "They cut"],
    ):
        book.worksheets[0].append(row)
    book.save(tmp_path / "tools.xlsx")
    graph = skos_of(Hierarchy.read(tmp_path / "tools.xlsx"), tmp_path, base_iri=str(V))
    assert {(p, o) for p, o in graph.predicate_objects(V.saws) if isinstance(o, Literal)} == {
        (SKOS.prefLabel, Literal("Saws", "en")),
        (SKOS.prefLabel, Literal("Scies", "fr")),
        (SKOS.altLabel, Literal("Blades", "en")),
        (SKOS.altLabel, Literal("Cutters", "en")),
        (SKOS.notation, Literal("10.1")),
        (SKOS.definition, Literal("They cut")),
    }
    assert Hierarchy.read(tmp_path / "tools.xlsx", language="fr").label("saws") == "Scies"


def test_write_skos_keeps_iris_when_a_namesake_is_added(tmp_path: Path) -> None:
    lines = "Hats > Women\nHats > Men\n"
    before = skos_of(Hierarchy.read(saved(tmp_path, "a.txt", lines)), tmp_path)
    after = skos_of(Hierarchy.read(saved(tmp_path, "b.txt", lines + "Shirts > Women\n")), tmp_path)
    assert set(before) < set(after)
    assert not list(after.subject_objects(SKOS.notation))
    assert {label.language for label in after.objects(None, SKOS.prefLabel)} == {None}


@pytest.mark.parametrize(
    ("name", "iri"),
    [
        ("http://example.org/100%", "http://example.org/100%25"),
        ("http://example.org/a[1]", "http://example.org/a%5b1%5d"),
        ("http://example.org/a#b#c", "http://example.org/a#b%23c"),
        ("http://example.org/é%20x", "http://example.org/é%20x"),
        ("PO:0009011", "http://purl.obolibrary.org/obo/PO_0009011"),
    ],
)
@pytest.mark.filterwarnings("ignore:.*the placeholder")
def test_write_skos_gives_valid_iris(tmp_path: Path, name: str, iri: str) -> None:
    graph = skos_of(Hierarchy.from_edges([(name, "Top")]), tmp_path)
    assert list(graph.subjects(SKOS.broader)) == [URIRef(iri)]


def test_resolve_finds_written_paths(tmp_path: Path) -> None:
    rows = "1,,Shop\n2,1,Other\n3,1,Other\n4,1,Cables (USB)\n5,1,Weight > 5 kg\n6,2,Other (2)\n"
    shop = Hierarchy.read(saved(tmp_path, "shop.csv", "id,parent,label\n" + rows))
    table = shop.to_columns("paths")
    assert "Shop > Cables (USB)" in table["path"]
    for node, path in zip(table["id"], table["path"], strict=True):
        assert [name for name, _ in shop.resolve(path)] == [node], path


@pytest.mark.parametrize(
    ("options", "iri"),
    [
        ({"base_iri": str(V)}, f"{V}Saws"),
        ({"base_iri": str(V), "iris": "paths"}, f"{V}Shop/Tools/Saws"),
        ({"iris": "names"}, "https://example.org/thesaurus/Saws"),
        ({}, "https://example.org/thesaurus/Shop/Tools/Saws"),
    ],
)
def test_write_skos_names_nodes_by_name_or_path(tmp_path: Path, options: Any, iri: str) -> None:
    source = saved(tmp_path, "shop.txt", "Shop > Tools > Saws\nShop > Toys > Dolls\n")
    graph = skos_of(Hierarchy.read(source), tmp_path, **options)
    assert graph.value(None, SKOS.prefLabel, Literal("Saws")) == URIRef(iri)
    flags = [f"--{key.replace('_', '-')}={value}" for key, value in options.items()]
    assert command("convert", source, tmp_path / "cli.ttl", *flags).returncode == 0
    assert set(rdflib.Graph().parse(tmp_path / "cli.ttl")) == set(graph)
    with pytest.raises(ValueError, match="iris: got 'ids'"):
        skos_of(Hierarchy.read(source), tmp_path, iris="ids")


@pytest.mark.parametrize("title", ["synonyms", "prefLabel@de", "hiddenLabel", "notation"])
def test_a_label_wins_over_the_other_names_of_other_nodes(tmp_path: Path, title: str) -> None:
    rows = "1,,Animals,\n2,1,Dog,Hound\n3,2,Hound,\n4,1,Cat,Pet\n5,1,Fish,Pet\n"
    path = saved(tmp_path, "animals.csv", f"id,parent,label,{title}\n{rows}")
    animals = Hierarchy.read(path)
    assert animals.parents("Hound") == ["2"]
    assert "Hound" in animals
    assert "Pet" not in animals
    assert [name for name, _ in animals.resolve("Hound")] == ["3", "2"]
    assert len(embedded(animals).nearest("Hound", 1)) == 1

    classifier = PathClassifier(epochs=1)
    classifier.fit(["beagle", "tabby"] * 4, ["Hound", "Cat"] * 4, hierarchy=animals)
    assert {len(path) for path in classifier.classes} == {2, 3}  # Cat, and Hound below Dog
    with Server(path, port=0) as server:
        assert get(server, "/node", node="Hound").json["path"] == "Animals > Dog > Hound"


def test_read_closure_drops_only_edges_that_others_imply(tmp_path: Path) -> None:
    rows = "animal,mammal,1\nanimal,pet,1\nmammal,dog,2\nanimal,bird,1\npet,bird,2\n"
    animals = Hierarchy.read(saved(tmp_path, "levels.csv", "ancestor,descendant,level\n" + rows))
    assert sorted(animals.ancestors("bird")) == ["animal", "pet"]
    assert sorted(animals.ancestors("dog")) == ["animal", "mammal"]
