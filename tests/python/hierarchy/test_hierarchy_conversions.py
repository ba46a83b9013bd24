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


def mapped(folder, space):
    text = f"PREFIX,AAT,{space},\nURI,skos:prefLabel@en,skos:broader,skos:exactMatch\n"
    text += f"{V}t,Tools,,\n{V}s,Saws,{V}t,AAT:300024668\n{V}k,Knives,{V}t,\n"
    return Hierarchy.read(saved(folder, "a.csv", text))


@pytest.mark.parametrize(("suffix", "options"), FORMS)
def test_a_link_keeps_the_iri_of_its_prefix(tmp_path, suffix, options):
    tools = mapped(tmp_path, "http://aat.example/")
    tools.write(tmp_path / f"b.{suffix}", **options)
    back = Hierarchy.read(tmp_path / f"b.{suffix}")
    links = list(skos_of(back, tmp_path).objects(V.s, SKOS.exactMatch))
    assert links == [URIRef("http://aat.example/300024668")]
    assert len(tools.diff(back)) == 0


def test_another_iri_for_a_prefix_edits_the_links(tmp_path):
    old, new = mapped(tmp_path, "http://aat.example/"), mapped(tmp_path, "http://new.example/")
    assert old.diff(new).edited == [str(V.s)]


@pytest.mark.parametrize(("suffix", "options"), FORMS)
def test_a_warning_counts_the_ids_that_lose_their_prefix(tmp_path, suffix, options):
    text = "format-version: 1.4\nidspace: XY http://xy.example/XY_\n\n"
    text += "[Term]\nid: XY:1\nname: organ\n\n[Term]\nid: XY:2\nname: heart\nis_a: XY:1\n"
    organs = Hierarchy.read(saved(tmp_path, "organs.obo", text))
    with pytest.warns(RuntimeWarning, match=r"IRIs of ids with a declared prefix \(2\)"):
        organs.write(tmp_path / f"b.{suffix}", **options)


@pytest.mark.parametrize(
    ("cells", "edit"),
    [
        (("Pizza,pizza,", "Pizza,,"), "prefLabel@fr"),
        (("Pizza,Tarte,pizza", "Pizza,Tarte,"), "altLabel@fr"),
        (("Pizza,Pizza,", "Pie,,"), "prefLabel@fr"),
    ],
)
def test_a_translation_that_equals_an_id_or_a_label_is_compared(tmp_path, cells, edit):
    head = "id,parent,prefLabel@en,prefLabel@fr,altLabel@fr\n"
    head += "food,,Food,Aliments,Vivres\nbread,food,Bread,Pain,\n"
    one, two = (Hierarchy.read(saved(tmp_path, "a.csv", f"{head}pizza,food,{c}\n")) for c in cells)
    for diff in (one.diff(two), two.diff(one)):
        assert diff.edited == ["pizza"]
        assert f"(pizza): {edit}\n" in str(diff)


@pytest.mark.parametrize(
    ("values", "is_edited"),
    [
        (('("a" "b")', '("a" "c")'), True),
        (('("a" "b" "c")', '("a" "c" "b")'), True),
        (('[ :by [ :name "Ann" ] ]', '[ :by [ :name "Bob" ] ]'), True),
        (("_:x . _:x :to [ :to _:x ]", "_:y . _:z :to _:y . _:y :to _:z"), False),
    ],
)
def test_nested_blank_nodes_are_compared(tmp_path, values, is_edited):
    head = ':t skos:prefLabel "Tools"@en . :s skos:prefLabel "Saws"@en ; skos:broader :t ; :has '
    old, new = (Hierarchy.read(saved(tmp_path, "a.ttl", f"{head}{one} .")) for one in values)
    assert old.diff(new).edited == ([str(V.s)] if is_edited else [])


@pytest.mark.parametrize("label", ["None", "Null", "NA"])
def test_a_parent_may_have_the_label_of_a_null_marker(tmp_path, label):
    text = "id,parent,prefLabel@en,prefLabel@de\nc1,,Numbers,Zahlen\n"
    text += f"c2,c1,Zero,{label}\nc3,c2,Naught,Nichts\nc4,{label},Nix,Nix\n"
    edges = Hierarchy.read(saved(tmp_path, "a.csv", text)).edges_by_name()
    assert sorted(edges) == [("c2", "c1"), ("c3", "c2"), ("c4", "c2")]


def test_a_null_marker_above_its_namesake_marks_a_root(tmp_path):
    text = "id,parent,prefLabel@en\nc1,None,Risks\nc2,c1,Low\nc3,Low,None\n"
    assert Hierarchy.read(saved(tmp_path, "a.csv", text)).roots() == ["c1"]


@pytest.mark.parametrize("delimiter", ",;")
def test_a_row_with_a_prefix_needs_no_padding(tmp_path, delimiter):
    v = "http://v/"
    text = "PREFIX,AAT,http://aat.example/aat/\n"
    text += "URI,skos:prefLabel@en,skos:prefLabel@fr,skos:broader,skos:exactMatch\n"
    text += f"{v}t,Tools,Outils,,\n{v}s,Saws,Scies,{v}t,AAT:300024668\n{v}k,Knives,Couteaux,{v}t,\n"
    tools = Hierarchy.read(saved(tmp_path, "a.csv", text.replace(",", delimiter)))
    assert sorted(tools.edges_by_name()) == [(f"{v}k", f"{v}t"), (f"{v}s", f"{v}t")]


@pytest.mark.parametrize("layout", ["edges", "concepts"])
def test_iris_from_paths_survive_a_conversion(tmp_path, layout):
    paths = ["Tools", "Tools/Saws", "Tools/Other", "Food", "Food/Other"]
    text = "path\n" + "".join(path.replace("/", " > ") + "\n" for path in paths)
    shop = Hierarchy.read(saved(tmp_path, "shop.csv", text))
    shop.write(tmp_path / "table.csv", layout=layout)
    for one in (shop, Hierarchy.read(tmp_path / "table.csv")):
        graph = skos_of(one, tmp_path, base_iri=str(V), iris="paths")
        assert set(graph.subjects(SKOS.inScheme)) == {V[path] for path in paths}


@pytest.mark.parametrize("title", ["exactMatch", "closeMatch", "broadMatch"])
def test_a_mapping_does_not_link_a_concept_to_itself(tmp_path, title):
    text = f"id,parent,prefLabel@en,{title}\nGO:1,,Animals,GO:1\nGO:2,GO:1,Cats,Cats\n"
    animals = Hierarchy.read(saved(tmp_path, "animals.csv", text))
    with pytest.warns(RuntimeWarning, match=rf"{title} without an IRI \(1\)"):
        graph = skos_of(animals, tmp_path, base_iri=str(V))
    links = [str(link) for link in graph.objects(None, SKOS[title])]
    assert links == ["http://purl.obolibrary.org/obo/GO_1"]
