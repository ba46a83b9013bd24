"""An option for each role of a column, the report of a reading, the veto and the suggestions."""

import ast
import json
import pickle
import random
import re
import shlex

import pytest
from cli_walk import run
from reading_advice import advised

import spiraltorch as st
from spiraltorch.hierarchy import Hierarchy

TOYS = "id,level1,level2,level3 / 4,Toys,, / 7,Toys,Puzzles, / 9,Toys,Puzzles,Mazes / 5,Sport,,"
STAFF = (
    "id,boss,title,firstName,lastName,bio / 1,0,CEO,Ann,Lee,Founder / 2,1,CTO,Bob,,Joined / "
    "3,1,CFO,Cid,Roe,"
)
CODES = "c1,n1,c2,n2 / A,Farm,01,Crops / A,Farm,02,Cattle / B,Mine,05,Coal"


@pytest.fixture
def write(tmp_path):
    def write(table, name="t.csv"):
        (tmp_path / name).write_text(table.replace(" / ", "\n") + "\n", encoding="utf-8")
        return tmp_path / name

    return write


def edges(h):
    """Child<parent, by label."""
    names = h.labels or h.nodes
    return " ".join(sorted(f"{names[child]}<{names[parent]}" for child, parent, _ in h.edges))


def definitions(h):
    return {name: h.definition(name) for name in h.nodes if h.definition(name)}


def refusal(path, **options):
    with pytest.raises(st.Error) as caught:
        Hierarchy.read(path, **options)
    return str(caught.value).replace(str(path), "")


def first_suggestion(path):
    return advised(refusal(path))[0]


def test_ids_beside_levels_become_names(write):
    h = Hierarchy.read(write(TOYS), id="id")
    assert sorted(h.edges_by_name()) == [("7", "4"), ("9", "7")]
    assert edges(h) == "Mazes<Puzzles Puzzles<Toys"


def test_an_id_with_several_paths_is_one_node(write):
    table = "id,path / 1,A / 2,B / 3,A > C / 3,B > C / 4,A > C > D / 4,B > C > D"
    h = Hierarchy.read(write(table), id="id")
    assert sorted(h.edges_by_name()) == [("3", "1"), ("3", "2"), ("4", "3")]
    assert {weight for _, _, weight in h.edges} == {1}


def test_two_ids_for_one_path_are_refused(write):
    assert "line 6" in refusal(write(TOYS + " / 6,Sport,,"), id="id")


def test_ids_beside_edges_between_names(write):
    table = "key,name,parent / k1,Food, / k2,Fruit,Food / k3,Other,Food / k4,Other,Fruit"
    h = Hierarchy.read(write(table), columns=["name", "parent"], id="key")
    assert sorted(h.edges_by_name()) == [("k2", "k1"), ("k3", "k1"), ("k4", "k2")]


def test_diff_matches_by_the_ids_beside_levels(write):
    old = Hierarchy.read(write(TOYS + " / 6,Sport,Soccer,"))
    changes = old.diff(write(TOYS + " / 6,Sport,Football,", "new.csv"))
    assert len(changes) == len(changes.renamed) == 1


def test_diff_ignores_row_numbers(write):
    def numbered(names, name):
        rows = [f"{i},Top,{one}" for i, one in enumerate(names, 1)]
        return write(" / ".join(["id,level1,level2", *rows]), name)

    changes = Hierarchy.read(numbered("bcdef", "a.csv")).diff(numbered("abcdef", "b.csv"))
    assert changes.added == ["a"] and not changes.renamed


def test_labels_and_definitions(write):
    path = write(STAFF)
    assert edges(Hierarchy.read(path)) == "CFO<CEO CTO<CEO"
    h = Hierarchy.read(path, label=["firstName", "lastName"], definition="bio")
    assert edges(h) == "Bob<Ann Lee Cid Roe<Ann Lee"
    assert definitions(h) == {"1": "Founder", "2": "Joined"}
    assert edges(Hierarchy.read(path, label=[])) == "2<1 3<1"
    assert "label: got column 'surname'" in refusal(path, label="surname")


@pytest.mark.parametrize(
    ("layout", "columns", "rows"),
    [
        ("levels", ["a", "b"], ["x,", "x,y"]),
        ("paths", ["a"], ["x,", "x > y,"]),
        ("parent_paths", ["a", "b"], [",x", "x,y"]),
        ("codes", ["a"], ["1,", "11,"]),
        ("depth", ["a", "b"], ["0,x", "1,y"]),
        ("indented", ["a"], ["x,", "  y,"]),
        ("parent_rows", ["a", "b"], ["x,-1", "y,0"]),
    ],
)
def test_roles_in_every_layout(write, layout, columns, rows):
    path = write(f"a,b,c,d / {rows[0]},Top,First / {rows[1]},Low,Second")
    h = Hierarchy.read(path, layout=layout, columns=columns, label="c", definition="d")
    assert edges(h) == "Low<Top" and list(definitions(h).values()) == ["First", "Second"]


def test_a_label_beside_lists_of_children(write):
    path = write("Top,1,2,3 / Left,2,, / Right,3,,")
    assert (
        edges(Hierarchy.read(path, layout="children", columns=[1], label=0)) == "Left<Top Right<Top"
    )


def test_a_level_is_a_pair_of_code_and_name(write):
    h = Hierarchy.read(write(CODES), columns=[("c1", "n1"), ("c2", "n2")])
    assert sorted(h.edges_by_name()) == [("01", "A"), ("02", "A"), ("05", "B")]
    assert edges(h) == "Cattle<Farm Coal<Mine Crops<Farm"
    assert "only a level" in refusal(write(CODES), layout="edges", columns=[("c1", "n1"), "c2"])


def test_paths_of_parents(write):
    table = "name,path / Garden, / Tools,Garden / Rakes,Garden/Tools / Home, / Tools,Home"
    assert edges(Hierarchy.read(write(table))) == "Rakes<Tools Tools<Garden Tools<Home"


@pytest.mark.parametrize(
    "table",
    [
        "id,path,name / 4,/4/,Top / 7,/4/7/,Mid / 9,/4/7/9/,Low",  # ids, with the record's own
        "id,path,name / 4,,Top / 7,4,Mid / 9,4/7,Low",  # the ancestors' ids
        "id,path,name / 4,/1/,Top / 7,/1/1/,Mid / 9,/1/1/1/,Low",  # positions among siblings
    ],
)
def test_materialised_paths(write, table):
    h = Hierarchy.read(write(table))
    assert sorted(h.edges_by_name()) == [("7", "4"), ("9", "7")] and edges(h) == "Low<Mid Mid<Top"


@pytest.mark.parametrize("name", ["t.json", "t.yaml"])
def test_keys_of_nested_documents(write, name):
    ward = {"no": 3, "ward_name": "Mill", "tags": [{"name": "old"}]}
    document = [{"no": 1, "name": "Up", "districts": [{"no": 2, "name": "Crag", "wards": [ward]}]}]
    path = write(json.dumps(document), name)
    h = Hierarchy.read(path, children=["districts", "wards"], id="no")
    assert edges(h) == "Crag<Up Mill<Crag" and h.nodes == ["1", "2", "3"]
    assert "no node has the key 'towns'" in refusal(path, children=["districts", "towns"])


def test_label_keys_are_joined_in_the_given_order():
    tree = {"a": "Ann", "b": "Lee", "staff": [{"a": "Bob", "b": "Roe"}, {"a": "Cid"}]}
    h = Hierarchy.read(tree, children="staff", label=["b", "a"])
    assert edges(h) == "Cid<Lee Ann Roe Bob<Lee Ann"


def test_language(write):
    path = write(
        "@prefix s: <http://www.w3.org/2004/02/skos/core#> . / "
        '<urn:a> s:prefLabel "animal"@en, "Tier"@de, "Viech"@de-AT . / '
        '<urn:d> s:prefLabel "dog"@en, "Hund"@de ; s:broader <urn:a> . / '
        '<urn:c> s:prefLabel "cat"@en ; s:broader <urn:a> .',
        "t.ttl",
    )
    assert edges(Hierarchy.read(path)) == "cat<animal dog<animal"
    assert edges(Hierarchy.read(path, language="de")) == "Hund<Tier cat<Tier"
    assert edges(Hierarchy.read(path, language="de-at")) == "Hund<Viech cat<Viech"
    assert "'de', 'de-at', 'en'" in refusal(path, language="fr")


def test_quote_characters(write):
    table = 'child,parent / |a, "b"|,top / |c||d|,top'
    assert Hierarchy.read(write(table), quotechar="|").nodes == ['a, "b"', "top", "c|d"]
    assert edges(Hierarchy.read(write("child;parent / 'a;b';'top' / 'c';'top'"))) == "a;b<top c<top"


@pytest.mark.parametrize(
    ("name", "options"),
    [
        ("t.csv", {"children": "a"}),
        ("t.csv", {"language": "de"}),
        ("t.dot", {"label": "a"}),
        ("t.dot", {"definition": "a"}),
        ("t.json", {"quotechar": "'"}),
    ],
)
def test_an_option_of_another_format_is_refused(write, name, options):
    text = {"csv": STAFF, "dot": "digraph { a -> b }", "json": '[{"child": "a", "parent": "b"}]'}
    assert f"{next(iter(options))} has no meaning" in refusal(
        write(text[name[2:]], name), **options
    )


def test_the_report_shows_the_reading(write):
    h = Hierarchy.read(write("region,country,price / EU,DE,1 / EU,DE,2 / EU,FR,3 / AS,JP,4"))
    report = h.report()
    assert report["options"] == {
        "layout": "levels",
        "columns": ["region", "country"],
        "header": True,
    }
    assert report["sample_paths"] == ["EU > DE", "EU > FR", "AS > JP"]
    assert (report["unused_columns"], report["records_without_node"]) == (["'price'"], 1)
    assert h.summary().endswith(
        "columns not used: 'price'; 1 record without a node of its own; paths: EU > DE | EU > FR | "
        "AS > JP; options: layout='levels', columns=['region', 'country'], header=True"
    )
    assert pickle.loads(pickle.dumps(h)).report() == report


@pytest.mark.parametrize(
    "table",
    [
        STAFF,
        TOYS,
        "country code,country name,city / DE,Germany,Bonn / DE,Germany,Ulm / FR,France,Nice",
        'it\'s "id",parent id,-name,$(x) / 1,,a,1 / 2,1,b,2',
        "dog\tmammal / cat\tmammal",
    ],
)
def test_printed_options_can_be_pasted(write, table):
    path = write(table)
    h = Hierarchy.read(path)
    call = ast.parse("f(" + h.summary().split("; options: ")[1] + ")").body[0].value
    assert {one.arg: ast.literal_eval(one.value) for one in call.keywords} == h.report()["options"]
    flags = re.search("^options +(--layout.*)", run("info", path).out, re.MULTILINE)[1]
    assert f"options: {flags}\n" in run("convert", path, path.with_name("o.tsv")).err
    again = run("info", path, "--json", *shlex.split(flags))
    assert json.loads(again.out) == json.loads(run("info", path, "--json").out)


def column_table(header, make):
    rng = random.Random(1)
    return " / ".join([header] + [f"Town {chr(65 + i)}x,{make(i, rng)}" for i in range(24)])


@pytest.mark.parametrize(
    ("table", "reason"),
    [
        ("5.1,3.5 / 4.9,3.5 / 4.7,3.2 / 4.6,3.2", "measurements"),
        (column_table("village,rainfall", lambda i, _: f"{4 + i * 0.25:.2g}"), "measurements"),
        (column_table("Guest,Vegan", lambda _, rng: rng.choice(["yes", "no"])), "Booleans"),
        (column_table("Guest,Arrival", lambda i, _: f"2024-03-0{1 + i % 3}"), "dates"),
        (",Unnamed: 0,w / " + " / ".join(f"{i},{i + 1},P{i}" for i in range(20)), "chain"),
    ],
    ids=lambda value: value[:12],
)
def test_values_are_no_nodes(write, table, reason):
    path = write(table)
    assert re.search(f"no hierarchy was found.*{reason}", refusal(path))
    assert Hierarchy.read(path, columns=[0, 1], header=True).edges


def test_section_numbers_are_no_measurements(write):
    h = Hierarchy.read(write("Gliederung,Titel / 1,A / 1.1,B / 1.2,C / 2,D / 2.1,E"))
    assert edges(h) == "B<A C<A E<D"


def test_a_reading_by_values_alone_warns(write):
    path = write("1,animal, / 2,mammal,1 / 3,dog,2 / 4,cat,2")
    with pytest.warns(RuntimeWarning, match="by their values alone"):
        options = Hierarchy.read(path).report()["options"]
    assert edges(Hierarchy.read(path, **options)) == "cat<mammal dog<mammal mammal<animal"


def test_a_suggestion_keeps_the_header(write):
    rows = [
        f"S{i // 8},K{i // 4},L{i // 2},{'xy'[i % 2] if i % 3 else ''},Item {i}" for i in range(16)
    ]
    options = first_suggestion(write(" / ".join(["Side,Kind,Ledger,Auditor,Detail", *rows])))
    assert options == {"layout": "levels", "columns": ["Side", "Kind", "Ledger", "Detail"]}


def test_a_key_for_each_level_is_suggested(write):
    document = [
        {"name": n, "districts": [{"name": n * 2, "wards": [{"name": n * 3}]}]} for n in "ab"
    ]
    path = write(json.dumps(document), "t.json")
    assert first_suggestion(path) == {"children": ["districts", "wards"]}


def test_no_suggestion_makes_nodes_of_measurements(write):
    rng = random.Random(2)
    rows = [f"{rng.randint(1, 60) / 10},{rng.randint(1, 4)},Sun,{i}.5" for i in range(60)]
    assert "layout='" not in refusal(write(" / ".join(["tip,size,day,bill", *rows])))


@pytest.mark.filterwarnings("ignore:no column name says")
@pytest.mark.parametrize(
    ("table", "expected"),
    [
        ("2310\t231 / 231\t23 / 23\t2 / 4120\t412 / 412\t41 / 41\t4",
         "2310<231 231<23 23<2 4120<412 412<41 41<4"),
        ("kingdom,phylum,genus / F,A,x / F,A,NA / F,NA,NA", "A<F x<A"),
        ("continent,country / Africa,NA / Africa,ZA / Europe,DE", "DE<Europe NA<Africa ZA<Africa"),
        ("Código Secção,Secção,Divisão,Grupo,n / A,H,L,c,1 / A,H,L,d,2 / A,H,E,s,1 / B,P,C,l,3 / "
         "B,P,C,o,1",
         "C<P E<H L<H c<L d<L l<C o<C s<E"),
        ("account_code,account_name,level1,level2 / 70,Hay,Barn,Feed / 71,Straw,Barn,Bed",
         "Bed<Barn Feed<Barn Hay<Feed Straw<Bed"),
        ("concept_id,broader_id,preflabel / 001,,Pots / 002,001,Jugs", "Jugs<Pots"),
        ("codigo,cuenta / 1.0.00,A / 1.1.00,B / 1.1.01,C / 1.1.09,D / 1.1.10,E / 2.0.00,F / "
         "2.1.00,G / 1.1.02,H / 1.2.00,I / 1.2.01,J / 2.1.01,K",
         "B<A C<B D<B E<B G<F H<B I<A J<I K<G"),
        ("L1,L2,Retired,Name / t:1,,,Sky / ,t:2,2021-09-30,Rain / ,t:3,,Wind / t:4,,,Sea",
         "Rain<Sky Wind<Sky"),
    ],
    ids=lambda value: value[:12],
)  # fmt: skip
def test_detection(write, table, expected):
    assert edges(Hierarchy.read(write(table))) == expected


def test_a_label_is_not_taken_for_a_third_level(write):
    message = refusal(write(STAFF), columns=["id", "boss", "firstName"])
    assert "columns=['id', 'boss'], label='firstName'" in message


def test_labels_of_yfiles_and_empty_nodes_of_mind_maps(write):
    graph = (
        '<graphml xmlns:y="urn:y"><graph><node id="a"><data><y:Label Text="Top"/></data></node>'
        '<node id="b"><data><y:Label><y:Label.Text>Low</y:Label.Text></y:Label></data></node>'
        '<edge source="b" target="a"/></graph></graphml>'
    )
    assert sorted(Hierarchy.read(write(graph, "t.graphml")).labels) == ["Low", "Top"]
    mind = '<map><node TEXT="A"><node TEXT="B"><node TEXT=""><node TEXT="C"/>'
    mind += "</node></node></node></map>"
    assert edges(Hierarchy.read(write(mind, "t.mm"))) == "B<A C<B"


@pytest.mark.parametrize("name", ["Crème brûlée", "Hà Nội", "Łódź", "Αθήνα"])
def test_find_folds_accents(name):
    plain = {"C": "creme brulee", "H": "Ha Noi", "Ł": "lodz", "Α": "αθηνα"}[name[0]]
    assert Hierarchy.from_edges([(name, "top"), ("other", "top")]).find(plain, 1) == [name]


def test_training_takes_a_column_in_any_case(write):
    rows = " / red apple,fruit / green pear,fruit / steel saw,tool / oak mallet,tool"
    classifier = st.PathClassifier(epochs=1, dim=32)
    classifier.fit_file(write("Title,Group" + rows), "title", "GROUP")
    assert sorted(path[-1] for path in classifier.classes) == ["fruit", "tool"]
    with pytest.raises(st.Error, match="'title'"):
        classifier.fit_file(write("Title,TITLE" + rows), "title", "TITLE")


def test_a_region_called_na_stays_where_another_marker_is_in_use(write):
    table = "level1,level2,level3 / S,NA,Boston / S,EU,Paris / S,EU,N/A / S,Asia,N/A"
    h = Hierarchy.read(write(table))
    assert edges(h) == "Asia<S Boston<NA EU<S NA<S Paris<EU"
    assert "levels marked as missing: 2" in h.summary()


@pytest.mark.parametrize(
    ("table", "name"),
    [
        ("id,path / 1,A / 2,A > B / 2,A > C", "t.csv"),
        ("id,path / 1,A / 1,A > B / 2,A > C", "t.csv"),
        ('{"name":"R","children":[{"name":"A","id":"1"},{"name":"B"}]}', "t.json"),
    ],
)
def test_ids_that_do_not_identify_the_nodes_are_refused(write, table, name):
    with pytest.raises(st.FormatError, match=r"\bid\b"):
        Hierarchy.read(write(table, name), id="id")


def test_an_empty_label_leaves_levels_without_labels(write):
    table = (
        "sku,category,subcategory,name / s1,F,Fr,Apple / s2,F,Fr,Pear / s3,F,V,Kale / s4,T,S,Jig"
    )
    assert "Apple<Fr" in edges(Hierarchy.read(write(table)))
    assert "s1<Fr" in edges(Hierarchy.read(write(table), label=[]))
