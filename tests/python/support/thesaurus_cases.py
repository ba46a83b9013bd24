"""Thesauri in SKOS, and an independent reader for them."""

from __future__ import annotations

import random
import warnings
from pathlib import Path
from typing import Any

import rdflib
from rdflib import DCTERMS, RDF, SKOS, XSD, BNode, Literal, URIRef
from rdflib.collection import Collection

from spiraltorch.hierarchy import Hierarchy

V = rdflib.Namespace("http://vocab.example/")
PREFIXES = f"@prefix skos: <{SKOS}> .\n@prefix rdf: <{RDF}> .\n@prefix : <{V}> .\n"
TOOLS = """
:scheme a skos:ConceptScheme ; skos:prefLabel "Workshop terms"@en .
:tools a skos:Concept ; skos:topConceptOf :scheme ; skos:prefLabel "Tools"@en, "Outils"@fr .
:saws a skos:Concept ; skos:broader :tools ; skos:inScheme :scheme ;
  skos:prefLabel "Saws"@en, "Scies"@fr, "Sägen"@de ; skos:altLabel "Blades"@en ;
  skos:hiddenLabel "Sawz"@en ; skos:notation "10.1" ; skos:scopeNote "Not machines"@en ;
  skos:definition "They cut"@en, "Elles coupent"@fr ; skos:exactMatch <http://other.example/7> .
"""
WORDS = ['say "hi"', "a|b", "a, b; c", "back\\slash", "end\\", "日本語", "NA", "1.0", "=1", "x > y"]


def saved(folder: Path, name: str, text: str) -> Path:
    path = folder / name
    path.write_text((PREFIXES if name.endswith(".ttl") else "") + text, encoding="utf-8")
    return path


def skos_of(hierarchy: Hierarchy, folder: Path, **options: Any) -> rdflib.Graph:
    hierarchy.write(folder / "out.ttl", **options)
    return rdflib.Graph().parse(folder / "out.ttl")


def random_thesaurus(seed: int) -> rdflib.Graph:
    """A DAG with awkward texts in up to four languages, mappings, notes and blank nodes."""
    rng, graph = random.Random(seed), rdflib.Graph()
    languages = rng.sample(["en", "fr", "de-AT", "ja", None], rng.randint(1, 4))
    concepts = [V[f"c{i}"] for i in range(rng.randint(3, 12))]
    graph.add((V.scheme, RDF.type, SKOS.ConceptScheme))
    graph.add((V.scheme, DCTERMS.title, Literal("Scheme", "en")))

    def text(language: str | None) -> Literal:
        return Literal(f"{rng.choice(WORDS)} {rng.choice(WORDS)}", language)

    for i, concept in enumerate(concepts):
        graph.add((concept, RDF.type, SKOS.Concept))
        for parent in rng.sample(concepts[:i], min(i, rng.choice([1, 1, 2]))):
            edges = [(concept, SKOS.broader, parent), (parent, SKOS.narrower, concept)]
            graph.add(rng.choice(edges))
        for language in rng.sample(languages, rng.randint(0, len(languages))):
            graph.add((concept, SKOS.prefLabel, text(language)))
        for kind in (SKOS.altLabel, SKOS.hiddenLabel, SKOS.definition, SKOS.scopeNote):
            for _ in range(rng.randint(0, 2)):
                graph.add((concept, kind, text(rng.choice(languages))))
        others = [
            (SKOS.notation, Literal(f"0{i}.10", datatype=rng.choice([None, V.code]))),
            (SKOS.inScheme, V.scheme),
            (SKOS.related, rng.choice(concepts)),
            (SKOS.exactMatch, URIRef(f"http://other.example/{i}")),
            (DCTERMS.created, Literal("2020-01-31", datatype=XSD.date)),
            (SKOS.changeNote, BNode()),
        ]
        for predicate, value in rng.sample(others, rng.randint(0, len(others))):
            graph.add((concept, predicate, value))
            if isinstance(value, BNode):
                graph.add((value, RDF.value, Literal(f"line\nbreak {i}")))
    members = BNode()
    Collection(graph, members, rng.sample(concepts, 2))
    graph.add((V.group, SKOS.memberList, members))
    return graph


def read_graph(graph: rdflib.Graph, folder: Path, syntax: str = "turtle") -> Hierarchy:
    suffix = {"turtle": "ttl", "xml": "rdf", "nt": "nt", "json-ld": "jsonld"}[syntax]
    graph.serialize(folder / f"in.{suffix}", format=syntax, encoding="utf-8")
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")  # of the shapes of random graphs
        return Hierarchy.read(folder / f"in.{suffix}")
