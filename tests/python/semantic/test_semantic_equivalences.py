"""Equivalences, related synonyms, and definitions of new categories."""

import json
import pickle

import pandas as pd
import pytest
from cli_walk import run
from conftest import skip_without
from serve_client import get, post

import spiraltorch as st
from spiraltorch.hierarchy import Hierarchy
from spiraltorch.semantic import SemanticIndex
from spiraltorch.serve import Server

OURS = [("Chairs", "Furniture"), ("Tables", "Furniture"), ("Kayaks", "Sport")]
THEIRS = [("chair", "furniture"), ("table", "furniture"), ("violin", "music")]


def pairs(ours, theirs, **options):
    mapping = SemanticIndex(ours).match(theirs, equivalent=True, **options)
    return {node: found[0][0] for node, found in mapping.items() if found}


def test_nodes_without_an_equivalent_get_none():
    mapping = SemanticIndex(OURS).match(THEIRS, equivalent=True)
    assert mapping["Kayaks"] == mapping["Sport"] == []
    assert pairs(OURS, THEIRS) == {"Chairs": "chair", "Tables": "table", "Furniture": "furniture"}
    scores = {node: found[0][1] for node, found in mapping.items() if found}
    for least in scores.values():
        assert set(pairs(OURS, THEIRS, threshold=least)) == {
            n for n in scores if scores[n] >= least
        }
    assert list(pairs([*OURS, ("Chair", "Furniture")], THEIRS).values()).count("chair") == 1


@pytest.mark.parametrize(
    ("ours", "theirs", "is_equivalent"),
    [
        ("Paper author", "Authors of papers", True),
        ("Batteries", "battery", True),
        ("Web site", "Website", True),
        ("PC member", "Member of the program committee", True),
        ("Magnetic resonance imaging", "MRI", True),
        ("Computer aided tomography", "cat", False),
        ("Diabetes mellitus type 1", "Diabetes mellitus type 2", False),
        ("Conference", "Conference fee", False),
    ],
)
def test_spellings(ours, theirs, is_equivalent):
    found = pairs([*OURS, (ours, "Sport")], [*THEIRS, (theirs, "music")])
    assert (found.get(ours) == theirs) == is_equivalent


def test_parents_decide_between_namesakes(root, tmp_path):
    rows = ["id,parent_id,name", "c,,Cameras", "p,,Phones", "ca,c,Accessories", "pa,p,Accessories"]
    (tmp_path / "other.csv").write_text("\n".join(rows))
    found = pairs(root / "examples" / "shop.csv", tmp_path / "other.csv")
    assert found == {"21": "p", "22": "pa", "23": "c", "24": "ca"}


def test_pairs_that_invert_the_hierarchy_are_not_both_kept():
    ours, theirs = (
        [("paper", "document"), ("document", "x")],
        [("document", "paper"), ("paper", "y")],
    )
    assert len(pairs(ours, theirs)) == 1
    assert pairs(ours, theirs, confirmed={"paper": "paper"}) == {"paper": "paper"}


def test_confirmed_pairs_and_bad_arguments():
    found = pairs(OURS, THEIRS, confirmed={"Kayaks": "chair"})
    assert found["Kayaks"] == "chair" and "Chairs" not in found
    with pytest.raises(ValueError, match="'chair' has two confirmed"):
        pairs(OURS, THEIRS, confirmed={"Kayaks": "chair", "Chairs": "chair"})
    for options in ({"k": 2}, {"threshold": 1.5}, {"threshold": float("nan")}):
        with pytest.raises(ValueError, match=next(iter(options))):
            pairs(OURS, THEIRS, **options)
    with pytest.raises(ValueError, match="equivalent=True"):
        SemanticIndex(OURS).match(THEIRS, threshold=0.5)


def test_files_of_equivalences(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for name, edges in (("ours.csv", OURS), ("theirs.csv", THEIRS)):
        Hierarchy.from_edges(edges).write(name)
    for out in ("m.csv", "m.sssom.tsv"):
        done = run("match", "ours.csv", "theirs.csv", "--equivalent", "-o", out)
        assert done.out.startswith("3 nodes matched")
    table, sssom = pd.read_csv("m.csv"), pd.read_csv("m.sssom.tsv", sep="\t", comment="#")
    assert set(table.source[table.target.isna()]) == {"Kayaks", "Sport"}
    assert set(table.target[table.source.isna()]) == {"violin", "music"}
    assert list(sssom.predicate_id) == ["skos:closeMatch", "skos:exactMatch", "skos:closeMatch"]
    for confirmed in ("m.csv", "m.sssom.tsv", table):
        assert pairs(OURS, THEIRS, confirmed=confirmed, threshold=1) == pairs(OURS, THEIRS)


IRI = "http://www.geneontology.org/formats/oboInOwl#hasRelatedSynonym"
BELOW = "http://www.w3.org/2000/01/rdf-schema#subClassOf"
RELATED = {
    "a.obo": '[Term]\nid: sofa\nis_a: seat\nsynonym: "couch" RELATED\nsynonym: "divan" NARROW\n',
    "old.obo": '[Term]\nid: sofa\nis_a: seat\nrelated_synonym: "couch" []\n',
    "a.ttl": f'<urn:sofa> <{BELOW}> <urn:seat> ; <{IRI}> "couch" .',
    "a.jsonld": json.dumps({"@id": "urn:sofa", BELOW: {"@id": "urn:seat"}, IRI: "couch"}),
}


@pytest.mark.parametrize("name", RELATED)
def test_related_synonyms_serve_search_and_matching_but_not_lookup(tmp_path, name):
    (tmp_path / name).write_text(RELATED[name])
    read = Hierarchy.read(tmp_path / name)
    (sofa,) = read.leaves()
    SemanticIndex(read).save(tmp_path / "index")
    stored = SemanticIndex.load(tmp_path / "index").hierarchy
    for tree in (read, pickle.loads(pickle.dumps(read)), stored, read.subtree(read.roots()[0])):
        assert "couch" not in tree
        assert SemanticIndex(tree).search("couch")[0] == (sofa, pytest.approx(1))
        assert SemanticIndex(tree).search("divan") == []
        assert pairs(tree, [("couch", "furniture")]) == {sofa: "couch"}


DRINKS = [(f"{kind} tea", "tea") for kind in ("green", "black", "mint")]
DRINKS += [(f"{kind} juice", "juice") for kind in ("apple", "grape", "orange")]
TEA, JUICE = "a kind of tea from dried tea leaves", "the juice of a pressed fruit, sold as juice"


def test_definitions_place_unknown_names():
    index = SemanticIndex(DRINKS)
    found = index.suggest_parents(["xyz", "pear juice", "xyz"], definitions=[TEA, None, JUICE])
    assert [ranking[0][0] for ranking in found] == ["tea", "juice", "juice"]
    assert found[1] == index.suggest_parents("pear juice")
    alone = index.suggest_parents("xyz", definitions=TEA)
    for joined in (f"xyz: {TEA}", f"xyz - {TEA}", f"xyz is {TEA}"):
        assert index.suggest_parents(joined) == alone
    with pytest.raises(ValueError, match="one for each name"):
        index.suggest_parents(["a", "b"], definitions=[TEA])
    with pytest.raises(st.InvalidArgument, match="no definitions"):
        index.evaluate_suggestions(definitions=True)


def test_definitions_in_the_command_and_the_server(tmp_path):
    Hierarchy.from_edges(DRINKS).write(tree := tmp_path / "drinks.csv")
    (tmp_path / "new.txt").write_text(f"xyz\t{JUICE}\n")
    done = run(
        "suggest",
        str(tree),
        "--definition",
        TEA,
        "xyz",
        "--from",
        str(tmp_path / "new.txt"),
        "--json",
    )
    results = [json.loads(line)["results"][0]["name"] for line in done.out.splitlines()]
    assert results == ["tea", "juice"]
    skip_without("server")
    with Server(tree, port=0) as server:
        assert get(server, "/suggest", text="xyz", definition=TEA).json["nodes"][0]["name"] == "tea"
        batch = {"texts": ["", "xyz"], "definitions": [TEA, JUICE]}
        results = post(server, "/suggest/batch", **batch).json["results"]
        assert results[0]["nodes"] == [] and results[1]["nodes"][0]["name"] == "juice"
        assert post(server, "/suggest/batch", texts=["a"], definitions=[]).status == 400


@pytest.mark.parametrize(
    ("ours", "theirs"),
    [
        ("Type 1 diabetes", "Type 2 diabetes"),
        ("Vitamin A", "Vitamin D"),
        ("C++", "C"),
        ("Non-alcoholic drinks", "Alcoholic drinks"),
    ],
)
def test_equal_surroundings_do_not_outweigh_contradicting_names(ours, theirs):
    around = [("Tables", "Goods"), ("Lamps", "Goods")]
    assert set(pairs([*around, (ours, "Goods")], [*around, (theirs, "Goods")])) == {
        "Tables",
        "Lamps",
        "Goods",
    }


def test_inflections_and_short_acronyms():
    ours = [(name, "a") for name in ("Cars", "Boxes", "Human Resources")]
    theirs = [(name, "b") for name in ("Care", "Box", "HR")]
    found = pairs(ours, theirs, threshold=0.8)
    assert (found["Boxes"], found["Human Resources"], found.get("Cars")) == ("Box", "HR", None)


def test_a_broad_match_confirms_no_equivalence(tmp_path):
    path = tmp_path / "m.sssom.tsv"
    path.write_text("subject_id\tpredicate_id\tobject_id\nKayaks\tskos:broadMatch\tmusic\n")
    with pytest.warns(RuntimeWarning, match="broadMatch"):
        assert "Kayaks" not in pairs(OURS, THEIRS, confirmed=path)


def grade(ours, theirs, node):
    mapping = SemanticIndex(ours).match(theirs, equivalent=True)
    return mapping.tier(node), mapping.reason(node)


@pytest.mark.parametrize(
    ("ours", "theirs", "expected"),
    [
        ("News", "New", ("close", "other ending")),
        ("AIDS", "Aid", ("close", "other ending")),
        ("WHO", "Who", ("close", "acronym")),
        ("DVD", "DVD", ("exact", "same label")),
        ("Tables", "tables", ("exact", "same label")),
        ("Hearing aids", "Hearing aid", ("close", "other ending")),
        ("Glass cases", "Glasses cases", ("close", "other ending")),
        ("Cup of tea", "Tea cup", ("close", "other word order")),
        ("Note books", "notebooks", ("exact", "same label")),
    ],
)
def test_only_names_that_mean_the_same_are_exact(ours, theirs, expected):
    both = [("Chairs", "Topics"), ("Kayaks", "Topics")]
    assert grade([*both, (ours, "Topics")], [*both, (theirs, "Topics")], ours) == expected


def test_capitals_throughout_are_no_acronyms():
    shouted = [(child.upper(), parent.upper()) for child, parent in OURS]
    assert grade(OURS, shouted, "Chairs") == ("exact", "same label")


def test_a_homonym_in_another_branch_is_close():
    both = [("Fruit", "All"), ("Pear", "Fruit"), ("Firms", "All"), ("Nokia", "Firms")]
    sides = [*both, ("Apple", "Fruit")], [*both, ("Apple", "Firms")]
    assert grade(*sides, "Apple") == ("close", "other branch")
    assert grade(*sides, "Pear") == ("exact", "same label")
