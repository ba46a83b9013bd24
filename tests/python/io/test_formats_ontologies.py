"""Thesauri and ontologies as their libraries and databases write them."""

import pathlib
import sqlite3

import pytest

from spiraltorch.embed import Hierarchy

GENE_ONTOLOGY = pathlib.Path("/usr/lib/R/site-library/GO.db/extdata/GO.sqlite")

THESAURUS = """
@prefix : <http://ex.org/thesaurus/> .
@prefix skos: <http://www.w3.org/2004/02/skos/core#> .
@prefix dct: <http://purl.org/dc/terms/> .

:scheme a skos:ConceptScheme ; dct:title "Animals"@en ; skos:hasTopConcept :animal, :pet .
:animal a skos:Concept ; skos:prefLabel "animal"@en, "Tier"@de ; skos:narrower :mammal, :fish .
:mammal a skos:Concept ; skos:prefLabel "mammal"@en ; skos:broader :animal ; skos:related :pet .
:fish a skos:Concept ; skos:prefLabel "fish \\"bony\\""@en, "Ä-Fisch"@de ; skos:inScheme :scheme .
:dog a skos:Concept ; skos:prefLabel "Hund"@de, "dog"@en ; skos:altLabel "hound"@en ;
    skos:broader :mammal, :pet ; skos:definition "a\\nwolf" .
:pet a skos:Concept ; skos:prefLabel "pet" ; skos:topConceptOf :scheme .
:rare a skos:Collection ; skos:member :dog .
"""

ONTOLOGY = """
@prefix : <http://ex.org/anatomy#> .
@prefix owl: <http://www.w3.org/2002/07/owl#> .
@prefix rdfs: <http://www.w3.org/2000/01/rdf-schema#> .

<http://ex.org/anatomy> a owl:Ontology ; rdfs:comment "parts of animals" .
:RO_0000050 a owl:ObjectProperty ; rdfs:label "part of" .
:Organ a owl:Class ; rdfs:label "organ" ; rdfs:subClassOf owl:Thing .
:Heart a owl:Class ; rdfs:label "heart"@en ; rdfs:subClassOf :Organ ,
    [ a owl:Restriction ; owl:onProperty :RO_0000050 ; owl:someValuesFrom :Body ] .
:Valve a owl:Class ; rdfs:subClassOf
    [ a owl:Restriction ; owl:onProperty :RO_0000050 ; owl:someValuesFrom :Heart ] .
:Body a owl:Class .
:PairedOrgan a owl:Class ; owl:equivalentClass [ a owl:Class ; owl:intersectionOf ( :Organ
    [ a owl:Restriction ; owl:onProperty :count ; owl:hasValue 2 ] ) ] .
:Kidney a owl:Class ; rdfs:subClassOf :PairedOrgan .
:Gone a owl:Class ; owl:deprecated true .
"""


def local_edges(hierarchy):
    """The edges by the last parts of their addresses."""
    return {tuple(name.rsplit("#")[1] for name in edge) for edge in hierarchy.edges_by_name()}


def labels(hierarchy):
    return dict(zip(hierarchy.nodes, hierarchy.labels, strict=True))


def read_forms(tmp_path, turtle, forms=("turtle", "longturtle", "nt", "xml")):
    """The graph of rdflib, and the hierarchies of each form in which rdflib writes it."""
    rdflib = pytest.importorskip("rdflib")
    graph = rdflib.Graph()
    graph.parse(data=turtle, format="turtle")
    hierarchies = {}
    for form in forms:
        path = tmp_path / f"graph.{form}"  # a name that tells nothing
        graph.serialize(path, format=form, encoding="utf-8")
        hierarchies[form] = Hierarchy.read(path)
    return graph, hierarchies


def test_skos_is_the_same_in_all_forms(tmp_path):
    graph, hierarchies = read_forms(
        tmp_path, THESAURUS, ("turtle", "longturtle", "nt", "xml", "pretty-xml")
    )
    skos = "http://www.w3.org/2004/02/skos/core#"
    edges = {
        (str(child), str(parent))
        for child, relation, parent in graph
        if str(relation) == f"{skos}broader"
    } | {
        (str(child), str(parent))
        for parent, relation, child in graph
        if str(relation) == f"{skos}narrower"
    }
    assert len(edges) == 4
    for form, hierarchy in hierarchies.items():
        assert set(hierarchy.edges_by_name()) == edges, form
        assert [weight for *_, weight in hierarchy.edges] == [1.0] * 4, form
        assert len(hierarchy) == 5, form
        assert {name.rsplit("/", 1)[1]: text for name, text in labels(hierarchy).items()} == {
            "animal": "animal",
            "mammal": "mammal",
            "fish": 'fish "bony"',
            "dog": "dog",
            "pet": "pet",
        }, form
        assert hierarchy.nodes[hierarchy.index("Ä-Fisch")] == "http://ex.org/thesaurus/fish"


def test_owl_is_the_same_in_all_forms(tmp_path):
    _, hierarchies = read_forms(tmp_path, ONTOLOGY)
    for form, hierarchy in hierarchies.items():
        assert local_edges(hierarchy) == {
            ("Heart", "Organ"),
            ("PairedOrgan", "Organ"),
            ("Kidney", "PairedOrgan"),
        }, form
        assert len(hierarchy) == 6, form
        assert "obsolete terms: 1" in hierarchy.summary(), form
        parts = Hierarchy.read(tmp_path / f"graph.{form}", relation="part_of")
        assert local_edges(parts) == {("Heart", "Body"), ("Valve", "Heart")}, form


def test_gene_ontology_as_obo(tmp_path):
    if not GENE_ONTOLOGY.exists():
        pytest.skip("needs the Debian package r-bioc-go.db")
    database = sqlite3.connect(f"{GENE_ONTOLOGY.as_uri()}?mode=ro", uri=True)
    terms = database.execute("SELECT go_id, term FROM go_term WHERE ontology = 'CC'").fetchall()
    parents = {}
    for child, parent, relation in database.execute(
        "SELECT child.go_id, parent.go_id, relationship_type FROM go_cc_parents"
        " JOIN go_term AS child ON child._id = go_cc_parents._id"
        " JOIN go_term AS parent ON parent._id = go_cc_parents._parent_id"
        " WHERE parent.ontology = 'CC'"
    ):
        parents.setdefault(child, []).append((relation, parent))
    database.close()
    names = dict(terms)
    path = tmp_path / "go.obo"
    with path.open("w", encoding="utf-8") as out:
        out.write("format-version: 1.2\nontology: go\n")
        for term, name in terms:
            out.write(f"\n[Term]\nid: {term}\nname: {name}\nnamespace: cellular_component\n")
            for relation, parent in parents.get(term, []):
                tag = (
                    "is_a:" if relation == "isa" else f"relationship: {relation.replace(' ', '_')}"
                )
                out.write(f"{tag} {parent} ! {names[parent]}\n")
    hierarchy = Hierarchy.read(path)
    expected = {
        (c, p) for c, above in parents.items() for relation, p in above if relation == "isa"
    }
    assert set(hierarchy.edges_by_name()) == expected
    assert labels(hierarchy) == names
