"""Conversions keep what a table says, and `diff` finds each edit. rdflib reads the results."""

import pytest
from rdflib import SKOS, Literal, URIRef
from thesaurus_cases import V, saved, skos_of

from spiraltorch.hierarchy import Hierarchy

FORMS = [("csv", {}), ("csv", {"layout": "concepts"}), ("json", {}), ("graphml", {})]


@pytest.mark.parametrize(("suffix", "options"), FORMS)
def test_a_name_stays_a_label_beside_its_translation(tmp_path, suffix, options):
    text = "term,broader,prefLabel@fr\nTools,,Outils\nSaws,Tools,Scies\nAwls,Tools,\n"
    Hierarchy.read(saved(tmp_path, "a.csv", text)).write(tmp_path / f"b.{suffix}", **options)
    back = Hierarchy.read(tmp_path / f"b.{suffix}")
    assert sorted(back.labels) == ["Awls", "Saws", "Tools"]
    graph = skos_of(back, tmp_path, base_iri=str(V))
    assert set(graph.objects(V.Saws, SKOS.prefLabel)) == {Literal("Saws"), Literal("Scies", "fr")}
