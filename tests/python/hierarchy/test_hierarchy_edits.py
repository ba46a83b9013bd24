"""A thesaurus survives the edits of its table. A plain model and rdflib are the judges."""

import copy
import csv
import pickle
import random
import warnings

import pytest
import rdflib
from rdflib import RDF, SKOS, Literal, URIRef
from serve_client import get
from thesaurus_cases import TOOLS, WORDS, V, random_thesaurus, read_graph, saved, skos_of

import spiraltorch as st
from spiraltorch.hierarchy import Hierarchy
from spiraltorch.serve import Server

WORKSHOP = """
:scheme a skos:ConceptScheme .
:tools skos:topConceptOf :scheme ; skos:prefLabel "Werkzeuge"@de, "Tools"@en .
:garden skos:topConceptOf :scheme ; skos:prefLabel "Garten"@de, "Garden"@en .
:saws skos:broader :tools ; skos:inScheme :scheme ; skos:prefLabel "Sägen"@de, "Saws"@en ;
  skos:definition "Toothed blades"@en, "Gezahnte Blätter"@de ; skos:notation "10" .
:jigsaws skos:broader :saws ; skos:inScheme :scheme ; skos:prefLabel "Jigsaws"@en ;
  skos:related :lasers ; skos:scopeNote "Powered"@en ; skos:changeNote [ rdf:value "New" ] .
:lasers skos:broader :tools ; skos:inScheme :scheme ; skos:prefLabel "Laser"@de, "Laser"@en ;
  skos:exactMatch <http://other.example/1> .
:shears skos:broader :saws, :garden ; skos:inScheme :scheme ; skos:prefLabel "Shears"@en .
"""


def rows_of(path):
    with path.open(newline="", encoding="utf-8") as file:
        return list(csv.DictReader(file))


def read_rows(rows, path):
    with path.open("w", newline="", encoding="utf-8") as file:
        writer = csv.DictWriter(file, dict.fromkeys(title for row in rows for title in row))
        writer.writeheader()
        writer.writerows(rows)
    return Hierarchy.read(path)


def table_of(hierarchy, path, layout):
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")  # of the scheme's own statements
        hierarchy.write(path, layout=layout)
    return rows_of(path)


@pytest.fixture
def workshop(tmp_path):
    return Hierarchy.read(saved(tmp_path, "workshop.ttl", WORKSHOP))


def model_graph(model):
    """The SKOS of {IRI: {"parents": [IRI], title: text}}, with top concepts by the edges."""
    graph = rdflib.Graph()
    graph.add((V.scheme, RDF.type, SKOS.ConceptScheme))
    for iri, cells in model.items():
        node = URIRef(iri)
        graph += [(node, RDF.type, SKOS.Concept), (node, SKOS.inScheme, V.scheme)]
        if not cells["parents"]:
            graph += [(node, SKOS.topConceptOf, V.scheme), (V.scheme, SKOS.hasTopConcept, node)]
        for parent in map(URIRef, cells["parents"]):
            graph += [(node, SKOS.broader, parent), (parent, SKOS.narrower, node)]
        for title, text in cells.items():
            if "@" in title:
                name, language = title.split("@")
                graph.add((node, SKOS[name], Literal(text, language)))
    return graph


class EditedThesaurus:
    """Applies each edit to the rows of a table and to a model."""

    def __init__(self, seed):
        self.rng, self.model, self.rows, self.count = random.Random(seed), {}, [], 0
        for i in range(self.rng.randint(5, 20)):
            parents = self.rng.sample(sorted(self.model), min(i, self.rng.choice([0, 1, 1, 1, 2])))
            self.model[f"{V}c{i}"] = cells = {"parents": parents, "prefLabel@en": self.text()}
            for title in ("prefLabel@de", "prefLabel@fr", "altLabel@en", "scopeNote@de"):
                if self.rng.random() < 0.5:
                    cells[title] = self.text()
        self.model[f"{V}c1"]["parents"] = self.model[f"{V}c2"]["parents"] = [f"{V}c0"]

    def text(self):
        self.count += 1
        return f"{self.rng.choice([w for w in WORDS if '|' not in w])} no{self.count}"

    def pick(self):
        row = self.rng.choice([row for row in self.rows if row["id"] != f"{V}c0"])
        return row, self.model[row["id"]]

    def set_parents(self, row, cells):
        """Parents precede their children in the model, so that no cycle arises."""
        earlier = list(self.model)[: list(self.model).index(row["id"])]
        cells["parents"] = self.rng.sample(earlier, min(len(earlier), self.rng.randint(0, 2)))
        typed = []
        for parent in cells["parents"]:
            labels = [text for title, text in self.model[parent].items() if "prefLabel" in title]
            typed.append(self.rng.choice([parent, *labels]))
        row["parent"] = "|".join(typed)

    def rename(self, title="prefLabel@en"):
        row, cells = self.pick()
        row[title] = cells[title] = self.text()

    def translate(self):
        self.rename(self.rng.choice(["prefLabel@de", "prefLabel@it", "scopeNote@de"]))

    def move(self):
        self.set_parents(*self.pick())

    def add(self):
        row = {"id": f"{V}new{self.count}", "prefLabel@en": self.text()}
        self.model[row["id"]] = {"prefLabel@en": row["prefLabel@en"]}
        self.set_parents(row, self.model[row["id"]])
        self.rows.append(row)

    def delete(self):
        row, _ = self.pick()
        if row["id"] not in (f"{V}c1", f"{V}c2"):
            self.rows.remove(row)
            del self.model[row["id"]]

    def sort(self):
        self.rng.shuffle(self.rows)


def changes_between(old, new):
    def rest(cells):
        return {k: v for k, v in cells.items() if k not in ("parents", "prefLabel@en")}

    both = old.keys() & new.keys()
    return {
        "added": new.keys() - old.keys(),
        "removed": old.keys() - new.keys(),
        "moved": {c for c in both if set(old[c]["parents"]) != set(new[c]["parents"])},
        "renamed": {c for c in both if old[c]["prefLabel@en"] != new[c]["prefLabel@en"]},
        "edited": {c for c in both if rest(old[c]) != rest(new[c])},
    }


@pytest.mark.filterwarnings("ignore::RuntimeWarning")
def test_random_edits_of_a_table_reach_the_skos_and_the_diff(tmp_path):
    refused = 0
    for seed in range(120):
        thesaurus = EditedThesaurus(seed)
        before = copy.deepcopy(thesaurus.model)
        original = read_graph(model_graph(before), tmp_path)
        thesaurus.rows = table_of(original, tmp_path / "table.csv", "concepts")
        assert sorted(row["id"] for row in thesaurus.rows) == sorted(before)

        # Labels change first, since a later edit may type one for a parent.
        for edits in (["rename", "translate"], ["move", "add", "sort"], ["delete", "sort"]):
            for edit in thesaurus.rng.choices(edits, k=thesaurus.rng.randint(0, 3)):
                getattr(thesaurus, edit)()
        model = thesaurus.model
        if {p for c in model for p in model[c]["parents"]} - model.keys():
            with pytest.raises(st.FormatError, match="some parents have no record"):
                read_rows(thesaurus.rows, tmp_path / "table.csv")
            refused += 1
            continue
        edited = read_rows(thesaurus.rows, tmp_path / "table.csv")
        assert set(skos_of(edited, tmp_path)) == set(model_graph(model)), seed
        for newer in (edited, read_graph(skos_of(edited, tmp_path), tmp_path)):
            diff, expected = original.diff(newer), changes_between(before, model)
            assert {kind: set(getattr(diff, kind)) for kind in expected} == expected, seed
    assert 10 < refused < 80


@pytest.mark.filterwarnings("ignore::RuntimeWarning")
@pytest.mark.parametrize(
    ("suffix", "layout"),
    [("csv", "concepts"), ("parquet", "concepts"), ("json", "edges"), ("graphml", "edges")],
)
def test_every_writer_is_read_back_with_its_texts(tmp_path, suffix, layout):
    tree = Hierarchy.read(saved(tmp_path, "tools.ttl", TOOLS))
    for thesaurus in (tree, *(read_graph(random_thesaurus(s), tmp_path) for s in range(8))):
        thesaurus.write(tmp_path / f"out.{suffix}", layout=layout)
        back = Hierarchy.read(tmp_path / f"out.{suffix}")
        assert len(thesaurus.diff(back)) == 0
        for node in thesaurus.nodes:
            ours, theirs = thesaurus.concept_of(node), back.concept_of(node)
            assert ours.preferred_labels == theirs.preferred_labels
            assert set(ours.alternative_labels) == set(theirs.alternative_labels)
            assert set(ours.definitions) == set(theirs.definitions)


@pytest.mark.parametrize(
    ("node", "cells", "message"),
    [
        ("garden", {"parent": "Tools"}, "no top concepts: '.*/garden'"),
        ("jigsaws", {"label_language": ""}, "/jigsaws' have no language"),
        ("jigsaws", {"inScheme": ""}, "in no scheme.*/jigsaws'"),
    ],
)
def test_doubtful_edits_of_a_table_of_edges_warn(workshop, tmp_path, node, cells, message):
    rows = table_of(workshop, tmp_path / "table.csv", "edges")
    assert {row["label_language"] for row in rows} == {"en"}
    read_rows(rows, tmp_path / "table.csv")
    [row for row in rows if row["id"] == f"{V}{node}"][-1].update(cells)
    with pytest.warns(RuntimeWarning, match=message):
        edited = read_rows(rows, tmp_path / "table.csv")
    if node == "garden":
        assert list(skos_of(edited, tmp_path).subjects(SKOS.topConceptOf)) == [V.tools]


@pytest.mark.parametrize(
    ("node", "cells", "message"),
    [
        ("shears", {"label": "Clippers"}, "/shears' has another label"),
        ("shears", {"scopeNote@en": "Sharp"}, "rows of the id .*/shears' disagree"),
        ("lasers", {"id": f"{V}saws"}, "/saws' has another label"),
        ("jigsaws", {"parent": "Gardn"}, "no record: 'Gardn'"),
    ],
)
def test_edits_that_would_lose_or_invent_a_concept_are_refused(
    workshop, tmp_path, node, cells, message
):
    rows = table_of(workshop, tmp_path / "table.csv", "edges")
    [row for row in rows if row["id"] == f"{V}{node}"][-1].update(cells)
    with pytest.raises(st.FormatError, match=message):
        read_rows(rows, tmp_path / "table.csv")


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize(
    ("titles", "rows"),
    [
        ("prefLabel,altLabel", ["a,,Tools,", "b,a,Saws,", "b,,,Sierras"]),
        ("prefLabel,altLabel", ["a,,Tools,", "b,a,Saws,Handsaws", "b,a,Saws,Sierras"]),
        ("label,language", ["a,,Tools,en", "b,a,Saws,en", "b,a,Scies,fr"]),
        ("Label,Language", ["a,,Tools,en", "b,a,Saws,en", "b,a,Scies,fr"]),
        ("label,language_code", ["a,,Tools,en", "b,a,Saws,en", "b,a,Scies,fr"]),
    ],
)
def test_rows_of_one_id_may_complement_each_other(tmp_path, titles, rows):
    table = "\n".join([f"id,parent,{titles}", *rows, "c,a,Drills,"])
    tree = Hierarchy.read(saved(tmp_path, "table.csv", table))
    assert [tree.label(node) for node in tree.children("a")] == ["Saws", "Drills"]


@pytest.mark.parametrize(
    ("old", "new", "properties"),
    [
        ("other.example/1", "other.example/2", ["exactMatch"]),
        ("Powered", "Manual", ["scopeNote@en"]),
        ("related :lasers", "related :garden", ["related"]),
        ("Gezahnte", "Scharfe", ["definition@de"]),
        ('"Laser"@de', '"Laser"@fr', ["prefLabel@de", "prefLabel@fr"]),
        ('"10"', '"11"', ["notation"]),
        ('"New"', '"Revised"', ["changeNote"]),
        ('"Shears"@en', '"Shears"@en ; <http://purl.org/dc/terms/created> "2020"', ["dct:created"]),
    ],
)
def test_diff_names_the_edited_properties(workshop, tmp_path, old, new, properties):
    diff = workshop.diff(saved(tmp_path, "new.ttl", WORKSHOP.replace(old, new)))
    assert len(diff) == 1
    assert diff.to_dict()["edited"][0]["properties"] == properties
    assert str(diff).strip().endswith(": " + " and ".join(properties))
    assert diff.to_pandas()["properties"].tolist() == ["|".join(properties)]


def test_a_subtree_has_a_top_concept_and_counts_its_losses(workshop, tmp_path):
    with pytest.warns(RuntimeWarning) as caught:
        graph = skos_of(workshop.subtree("Saws"), tmp_path)
    assert list(graph.subject_objects(SKOS.topConceptOf)) == [(V.saws, V.scheme)]
    assert "skos:related to removed concepts (1)" in str(caught[0].message)
    assert "edges to parents outside the subtree (1)" in str(caught[0].message)


@pytest.mark.filterwarnings("ignore:.*cycle")
def test_a_collapsed_cycle_has_one_label_for_each_language(tmp_path):
    cyclic = Hierarchy.read(saved(tmp_path, "in.ttl", WORKSHOP + ":saws skos:broader :jigsaws ."))
    with pytest.warns(RuntimeWarning, match=r"merged into others \(1\)"):
        graph = skos_of(cyclic.without_cycles("collapse"), tmp_path)
    assert set(graph.objects(V.saws, SKOS.prefLabel)) == {
        Literal("Saws", "en"),
        Literal("Sägen", "de"),
    }
    assert list(graph.objects(V.saws, SKOS.altLabel)) == [Literal("Jigsaws", "en")]


def test_obo_keeps_its_idspace_and_counts_what_is_not_read(tmp_path):
    text = "format-version: 1.4\nidspace: XY http://xy.example/XY_\n\n"
    text += "[Term]\nid: XY:1\nname: organ\n\n"
    text += "[Term]\nid: XY:2\nname: heart\nis_a: XY:1\nxref: A:1\nxref: A:2\ncomment: It beats\n"
    organs = Hierarchy.read(saved(tmp_path, "organs.obo", text))
    for hierarchy in (organs, pickle.loads(pickle.dumps(organs))):
        with pytest.warns(RuntimeWarning, match=r"xref \(2\), comment \(1\)"):
            graph = skos_of(hierarchy, tmp_path)
        assert list(graph.subjects(SKOS.broader)) == [URIRef("http://xy.example/XY_2")]


@pytest.mark.parametrize(
    "text",
    [
        f"URI,prefLabel@en,broader\n{V}t,Tools,\n{V}s,Saws,Tools\n{V}j,Jigsaws,Saws\n",
        f"uri,label_en,label_fi,broader\n<{V}t>,Tools,a,\n<{V}s>,Saws,b,<{V}t>\n<{V}j>,Jigsaws,c,<{V}s>\n",
        f"URI,skos:prefLabel@en,skos:narrower\n{V}t,Tools,{V}s\n{V}s,Saws,{V}j\n{V}j,Jigsaws,\n",
        f"URI,skos:prefLabel@en,narrower\n{V}t,Tools,Saws\n{V}s,Saws,Jigsaws\n{V}j,Jigsaws,\n",
        f"id,label@en,children\n{V}j,Jigsaws,\n{V}t,Tools,{V}s\n{V}s,Saws,{V}j\n",
        f"Scheme,{V},\nPREFIX,v,{V}\nAddress,Name of the term,Parent term\n"
        "URI,skos:prefLabel@en,skos:broader\nv:t,Tools,\nv:s,Saws,v:t\nv:j,Jigsaws,v:s\n",
    ],
)
def test_titles_decide_how_a_sheet_is_read(tmp_path, text):
    path = saved(tmp_path, "sheet.csv", text)
    detected = Hierarchy.read(path)
    for hierarchy in (detected, Hierarchy.read(path, **detected.report()["options"])):
        graph = skos_of(hierarchy, tmp_path)
        assert set(graph.subject_objects(SKOS.broader)) == {(V.j, V.s), (V.s, V.t)}
        assert (V.s, SKOS.prefLabel, Literal("Saws", "en")) in graph


@pytest.mark.parametrize("header", ["id,parent,name,children", "id,broader,name,narrower"])
def test_a_count_of_children_names_no_node(tmp_path, header):
    (tmp_path / "t.csv").write_text(f"{header}\n1,,Ann,2\n2,1,Bob,0\n3,1,Eve,1\n4,3,Tom,0\n")
    edges = Hierarchy.read(tmp_path / "t.csv").edges_by_name()
    assert sorted(edges) == [("2", "1"), ("3", "1"), ("4", "3")]


def test_lists_of_children(tmp_path):
    path = saved(
        tmp_path, "a.csv", "id,name,children\n1,Tools,2|3\n2,Saws,4\n3,Files,\n4,Jigsaws,\n"
    )
    for options in ({}, {"columns": ("children", "id")}):
        tools = Hierarchy.read(path, **options)
        assert tools.path_text("4") == "Tools > Saws > Jigsaws"
        assert tools.children("Tools") == ["2", "3"]
    counts = "".join(f"{i},Person {chr(64 + i)},{i % 3}\n" for i in range(1, 20))
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        try:
            Hierarchy.read(saved(tmp_path, "b.csv", "id,name,children\n" + counts))
        except st.FormatError:
            return
    assert caught, "a count of children was silently read as a link"


def test_skos_of_a_table_meets_the_integrity_conditions(tmp_path):
    text = "id,parent,label,prefLabel@en,synonyms,hiddenLabel\n1,,Animals,Animals,,\n"
    dogs = Hierarchy.read(saved(tmp_path, "a.csv", text + "2,1,Dogs,Dog,Dog|Hound,Hound\n"))
    with pytest.warns(RuntimeWarning, match=r"repeat another of their concept \(2\)"):
        graph = skos_of(dogs, tmp_path, base_iri=str(V), language="en")
    labels = {
        p: set(graph.objects(V["2"], SKOS[p])) for p in ("prefLabel", "altLabel", "hiddenLabel")
    }
    assert labels == {
        "prefLabel": {Literal("Dog", "en")},
        "altLabel": {Literal("Dogs", "en"), Literal("Hound", "en")},
        "hiddenLabel": set(),
    }
    related = "id,parent,prefLabel,skos:related\n1,,Animals,\n2,1,Dogs,\n3,2,Pugs,Animals\n"
    with pytest.warns(RuntimeWarning, match="skos:related to an ancestor.*'3'"):
        skos_of(Hierarchy.read(saved(tmp_path, "b.csv", related)), tmp_path)
    priced = "id,parent,label,price\n1,,Animals,\n2,1,Dogs,cheap\n3,1,Cats,dear\n"
    with pytest.warns(RuntimeWarning, match="columns not used: 'price'"):
        skos_of(Hierarchy.read(saved(tmp_path, "c.csv", priced)), tmp_path)


@pytest.mark.parametrize(
    "text",
    [
        "path,prefLabel@fr\nShop,Magasin\nShop > Tools,Outils\nShop > Tools > Saws,Scies\n",
        "level1,level2,level3,prefLabel@fr\nShop,,,Magasin\nShop,Tools,,Outils\nShop,Tools,Saws,Scies\n",
        "child,parent,prefLabel@fr\nShop,,Magasin\nTools,Shop,Outils\nSaws,Tools,Scies\n",
    ],
)
def test_a_translation_changes_neither_names_nor_iris(tmp_path, text):
    shop = Hierarchy.read(saved(tmp_path, "shop.csv", text))
    assert shop.path_text("Scies") == "Shop > Tools > Saws"
    graph = skos_of(shop, tmp_path)
    saws = graph.value(None, SKOS.prefLabel, Literal("Saws"))
    for other in (shop, shop.with_language("fr"), shop.subtree("Tools")):
        assert skos_of(other, tmp_path).value(None, SKOS.prefLabel, Literal("Scies", "fr")) == saws


@pytest.mark.parametrize(
    ("wanted", "tags", "found"),
    [
        ("zh-Hant-TW", ["zh-Hans", "zh-Hant"], "zh-Hant"),
        ("zh-Hant-TW", ["zh-Hans-CN", "zh-Hant-HK"], "zh-Hant-HK"),
        ("de-DE", ["de-CH", "de"], "de"),
        ("de-CH-1996", ["de", "de-CH"], "de-CH"),
    ],
)
def test_language_lookup_follows_rfc_4647(tmp_path, wanted, tags, found):
    titles, labels = ",".join(f"prefLabel@{tag}" for tag in tags), ",".join(tags)
    path = saved(tmp_path, "a.csv", f"id,parent,{titles}\n1,,{labels}\n2,1,a,b\n")
    assert Hierarchy.read(path).with_language(wanted).label("1") == found
    with Server(path, port=0) as server:
        assert get(server, "/node", node="1", language=wanted).json["label"] == found


def test_turtle_has_only_valid_tags_and_iris(tmp_path):
    text = (
        "id,parent,label,label_language\n1,,Animais,Portuguese\n2,1,Cães,pt-x\n3,1,Gatos,pt-x-a\n"
    )
    with pytest.warns(RuntimeWarning, match=r"invalid language tags \(2\)"):
        graph = skos_of(Hierarchy.read(saved(tmp_path, "a.csv", text)), tmp_path)
    assert {label.language for label in graph.objects(None, SKOS.prefLabel)} == {None, "pt-x-a"}
    graph = skos_of(Hierarchy.from_edges([(f"{V}é\ufffd\ue000", "http://[x]/")]), tmp_path)
    child, parent = URIRef(f"{V}é%ef%bf%bd%ee%80%80"), URIRef("http://%5bx%5d/")
    assert list(graph.subject_objects(SKOS.broader)) == [(child, parent)]


@pytest.mark.parametrize("syntax", ["xml", "turtle"])
def test_several_rdf_files_are_refused_for_what_they_are(tmp_path, syntax):
    paths = [tmp_path / f"{i}.{'rdf' if syntax == 'xml' else 'ttl'}" for i in range(2)]
    for seed, path in enumerate(paths):
        random_thesaurus(seed).serialize(path, format=syntax)
    with pytest.raises(st.FormatError, match="among several files"):
        Hierarchy.read(paths)


def test_a_pickle_that_is_cut_at_a_whole_edge_is_refused():
    version, nodes, edges, *rest = Hierarchy.from_edges([("b", "a"), ("c", "a")]).__getstate__()
    for cut in (edges[:-16], edges[16:], b""):
        with pytest.raises(ValueError, match="incomplete"):
            Hierarchy.__new__(Hierarchy).__setstate__((version, nodes, cut, *rest))
