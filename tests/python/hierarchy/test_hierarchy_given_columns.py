"""Given columns mean what they say, and options can spell every detected reading."""

import ast
import itertools
import json
import re
import shlex

import pytest
from cli_walk import run
from reading_advice import advised

import spiraltorch as st
from spiraltorch.hierarchy import Hierarchy

pytestmark = pytest.mark.filterwarnings("ignore::RuntimeWarning")


@pytest.fixture
def write(tmp_path):
    def write(rows):
        path = tmp_path / "t.csv"
        path.write_text("".join(",".join(map(str, row)) + "\n" for row in rows), encoding="utf-8")
        return path

    return write


def herd(titles, name="T{:02}".format, none=""):
    """Rows of eight founders and 24 descendants, and the edges. Odd animals are mothers."""
    parents = {i: (2 * (i // 4 - i % 2) + 1, 2 * (i // 5) + 2) for i in range(9, 33)}
    rows = [
        [name(i), *(map(name, parents[i]) if i in parents else (none, none)), 2001 + i // 4]
        for i in range(1, 33)
    ]
    edges = {(name(i), name(parent)) for i, both in parents.items() for parent in both}
    return ([[*titles, "born"]] if titles else []) + rows, edges


def refusal(path, **options):
    with pytest.raises(st.Error) as caught:
        Hierarchy.read(path, **options)
    return str(caught.value)


def advised_parents(message):
    found = re.search(r"columns=(\[[^]]*\]), parents=(\[[^]]*\])", message)
    return {"columns": ast.literal_eval(found[1]), "parents": ast.literal_eval(found[2])}


PEDIGREES = pytest.mark.parametrize(
    ("name", "none"), [("T{:02}".format, ""), ("T{:02}".format, "NA"), (str, "0"), (str, "NA")]
)


@PEDIGREES
@pytest.mark.parametrize(
    "options",
    [
        {"parents": ["mum", "dad"]},
        {"parents": ["mum", "dad"], "id": "tag"},
        {"parents": [1, 2], "columns": [0], "header": True},
    ],
)
def test_an_option_names_several_columns_of_parents(write, name, none, options):
    rows, edges = herd(["tag", "mum", "dad"], name, none)
    path = write(rows)
    h = Hierarchy.read(path, **options)
    assert set(h.edges_by_name()) == edges and len(h) == 32
    turned = Hierarchy.read(path, **options, reverse=True)
    assert set(turned.edges_by_name()) == {edge[::-1] for edge in edges}


def test_the_command_line_takes_and_prints_the_columns_of_parents(write):
    rows, edges = herd(["tag", "mum", "dad"])
    path = write(rows)
    report = json.loads(run("info", path, "--json", "--parent-columns", "mum,dad").out)
    assert report["edges"] == len(edges)
    shown = run("info", path, "--parent-columns", "mum,dad").out
    flags = re.search("^options +(--layout.*)", shown, re.MULTILINE)[1]
    assert json.loads(run("info", path, "--json", *shlex.split(flags)).out) == report


@PEDIGREES
@pytest.mark.parametrize("titles", [["tag", "mum", "dad"], ["ID", "Par1", "Par2"], None])
def test_the_advice_for_a_pedigree_reads_both_parents(write, titles, name, none):
    rows, edges = herd(titles, name, none)
    path = write(rows)
    try:
        message = " ".join(Hierarchy.read(path).report()["warnings"])
    except st.FormatError as error:
        message = str(error)
    assert set(Hierarchy.read(path, **advised_parents(message)).edges_by_name()) == edges


def test_a_third_column_of_parents_is_no_level(write):
    rows, edges = herd(["tag", "mum", "dad"])
    path = write(rows)
    options = advised_parents(refusal(path, columns=("tag", "mum", "dad")))
    assert set(Hierarchy.read(path, **options).edges_by_name()) == edges


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"parents": []}, "at least one column"),
        ({"parents": ["mum", "mum"]}, "different ones"),
        ({"parents": ["mum", "dad"], "columns": ["tag", "mum"]}, "left out of columns"),
        ({"parents": ["mum", "uncle"]}, "uncle"),
        ({"parents": "mum", "layout": "levels"}, "parents has no meaning"),
    ],
)
def test_wrong_columns_of_parents_are_refused(write, options, message):
    assert message in refusal(write(herd(["tag", "mum", "dad"])[0]), **options)


@pytest.mark.parametrize("mark", ["NA", "0", "-1", "NULL"])
@pytest.mark.parametrize(
    "options",
    [
        {"columns": ("id", "parent")},
        {"columns": (0, 1), "layout": "edges"},
        {"columns": ("id", "parent", "size")},
        {"columns": ("parent", "id"), "reverse": True},
        {"parents": "parent"},
    ],
)
def test_root_marks_count_in_given_columns(write, mark, options):
    rows = [["id", "parent", "size"], [1, mark, 5], [2, mark, 6], [3, 1, 5], [4, 2, 2], [5, 3, 8]]
    h = Hierarchy.read(write(rows), **options)
    assert sorted(h.nodes) == list("12345") and sorted(h.roots()) == ["1", "2"]


@pytest.mark.parametrize("header", [[], [["child", "parent", "weight"]], [["u", "v", "w"]]])
def test_zero_is_a_node_in_a_list_of_weighted_edges(write, header):
    rows = [*header, [1, 0, 0.5], [2, 0, 1.5], [3, 1, 2]]
    h = Hierarchy.read(write(rows), columns=(0, 1, 2), header=bool(header))
    assert list(h.roots()) == ["0"]


def test_further_columns_are_levels_only_with_the_layout(write):
    rows = [[top, f"{top} {kind}", f"{top} {kind} S", "9.50"] for top in "AB" for kind in "xy"]
    path = write(rows)
    given = Hierarchy.read(path, columns=(0, 1, 2))
    assert len(given) == 2 + 4 + 4 and given.report()["unused_columns"] == ["column 3"]
    assert "further columns" not in given.summary()
    levels = Hierarchy.read(path, columns=(0, 1, 2), layout="levels")
    assert len(levels) == 2 + 4 + 4 + 4 and "and any further columns" in levels.summary()


def test_lineages_of_unequal_length_continue_after_the_given_columns(write):
    path = write([list("abc"), list("abde"), list("afghi"), list("afj")])
    assert sorted(Hierarchy.read(path, columns=(0, 1, 2), header=False).nodes) == list("abcdefghij")


def test_small_integer_weights_stay_weights_under_a_title_like_a_parent(write):
    titles = ["node", "parent", "distance_to_parent"]
    path = write([titles, [1, "", ""], [2, 1, 1], [3, 1, 2], [4, 2, 1], [5, 2, 3], [6, 3, 2]])
    with pytest.warns(RuntimeWarning, match="is read as weights"):
        assert len(Hierarchy.read(path, columns=titles).edges) == 5
    assert len(Hierarchy.read(path, columns=titles, layout="edges").edges) == 5


def test_an_error_names_the_cycle_and_no_other_layout(write):
    pairs = [(i, i // 2) for i in range(2, 38)] + [(38, 39), (39, 38), (20, 7)]
    rows = [[f"Course {a}", f"Course {b}"] for a, b in pairs]
    path = write([["Course ID", "Required Course"], *rows])
    message = refusal(path)
    assert "'Course 38' -> 'Course 39' -> 'Course 38'" in message
    assert re.findall(r"layout='(\w+)'", message) == ["edges"]
    [options] = advised(message)
    assert len(Hierarchy.read(path, **options).edges) == len(pairs)


def test_options_spell_gaps_beyond_the_first_records(write):
    rows = [["child", "parent", "weight"], *([f"n{i}", f"n{i // 2}", 2] for i in range(1, 1500))]
    path = write([*rows, ["last", "n1", ""]])
    h = Hierarchy.read(path)
    assert h.report()["options"]["parents"] == "parent"
    assert Hierarchy.read(path, **h.report()["options"]).edges == h.edges


def test_a_broader_text_is_counted(tmp_path):
    (tmp_path / "t.ttl").write_text(
        "@prefix s: <http://www.w3.org/2004/02/skos/core#> . @prefix : <http://v.example/> .\n"
        ':a a s:Concept . :b s:broader :a . :c a s:Concept ; s:broader "a" .\n'
    )
    skipped = Hierarchy.read(tmp_path / "t.ttl").report()["skipped"]
    assert skipped["relations whose value is a text"] == 1


@pytest.mark.parametrize("stored", ["'", "\u2019", "\u02bc"])
@pytest.mark.parametrize("typed", ["'", "\u2019"])
def test_find_takes_any_apostrophe(stored, typed):
    label = f"Police and Sheriff{stored}s Patrol Officers"
    h = Hierarchy.from_edges([(label, "Officers"), ("Detectives", "Officers")])
    assert h.find(f"sheriff{typed}s") == [label]


@pytest.mark.parametrize("index", [[], [""]])
def test_zero_is_a_node_beside_weights_that_are_not_read(write, index):
    edges = [("1", "0"), ("2", "0"), ("3", "1"), ("4", "1")]
    rows = [[*[i] * len(index), *edge, 1.5] for i, edge in enumerate(edges)]
    path = write([[*index, "child", "parent", "weight"], *rows])
    assert sorted(Hierarchy.read(path, columns=("child", "parent")).edges_by_name()) == edges


@pytest.mark.parametrize("titles", [("child", "parent"), ("source", "target"), ("dst", "src")])
@pytest.mark.parametrize("further", [["t"], ["weight", "t"]])
def test_zero_is_a_node_in_given_columns_of_edges_with_attributes(write, titles, further):
    edges = [("1", "0"), ("2", "0"), ("3", "1"), ("4", "1")]
    path = write([[*titles, *further], *[[*edge, *[1.5] * len(further)] for edge in edges]])
    assert sorted(Hierarchy.read(path, columns=titles).edges_by_name()) == edges


@pytest.mark.parametrize(
    ("mum", "dad", "none"),
    [
        ("T{}", "T{}", "NA"),
        ("{}", "{}", "NA"),
        ("{}.0", "{}.0", "0.0"),
        ("{}", "{}.0", ""),
    ],
)
def test_founders_need_no_record_and_parents_may_be_floats(write, mum, dad, none):
    name = mum.removesuffix(".0").format
    parents = {3: (1, 2), 4: (1, None), 5: (3, 4), 6: (3, None), 7: (5, 6)}
    rows = [[name(i), mum.format(a), dad.format(b) if b else none] for i, (a, b) in parents.items()]
    h = Hierarchy.read(write([["id", "mum", "dad"], *rows]), parents=["mum", "dad"])
    edges = {(name(i), name(p)) for i, both in parents.items() for p in both if p}
    assert set(h.edges_by_name()) == edges


def test_zero_marks_founders_in_repeated_records(write):
    rows, edges = herd(["tag", "mum", "dad"], str, "0")
    again = [[*row[:3], 2020] for row in rows[1:]]
    assert set(Hierarchy.read(write(rows + again), parents=["mum", "dad"]).edges_by_name()) == edges


@pytest.mark.parametrize(
    ("layout", "rows", "expected"),
    [
        (
            "parent_paths",
            [("name", "path"), ("Saws", "Shop > Tools"), ("Rakes", "Shop > Garden")],
            {("Saws", "Tools"), ("Rakes", "Garden"), ("Tools", "Shop"), ("Garden", "Shop")},
        ),
        (
            "triples",
            [("child", "parent", "relation"), ("Saws", "Tools", "is a"), ("Jig", "Saws", "is a")],
            {("Saws", "Tools"), ("Jig", "Saws")},
        ),
    ],
)
def test_a_layout_alone_takes_its_columns_by_their_titles(layout, rows, expected, write):
    for order in itertools.permutations(range(len(rows[0]))):
        h = Hierarchy.read(write([[row[c] for c in order] for row in rows]), layout=layout)
        assert {(h.labels[c], h.labels[p]) for c, p, _ in h.edges} == expected, order


@pytest.mark.parametrize(
    "titles",
    [
        ("category", "file_path"),
        ("folder", "path"),
        ("label", "image_path"),
        ("item_path", "file_path"),
        ("product_path", "path"),
    ],
    ids=str,
)
@pytest.mark.parametrize("parents", ["Docs > Manuals", "Docs/Manuals", "Docs|Manuals", "Manuals"])
@pytest.mark.parametrize("name", ["a.pdf", "files/a.pdf"])
def test_paths_are_in_the_first_column_unless_its_title_names_nodes(titles, parents, name, write):
    h = Hierarchy.read(write([titles, (parents, name)]), layout="parent_paths")
    above = set() if parents == "Manuals" else {("Manuals", "Docs")}
    assert set(h.edges_by_name()) == {(name, "Manuals"), *above}


@pytest.mark.parametrize("title", ["name", "Label", "id", "child", "product", "product_name"])
def test_a_title_of_nodes_moves_the_paths_to_another_column(title, write):
    h = Hierarchy.read(write([(title, "path"), ("AC/DC", "Rock")]), layout="parent_paths")
    assert h.edges_by_name() == [("AC/DC", "Rock")]


@pytest.mark.parametrize(
    "rows",
    [
        [("label", "path"), ("Shop > Tools", "Saw")],
        [("product_path", "name", "image_path"), ("Shop > Tools", "Saw", "img/saw.png")],
        [("name", "image_path", "category_path"), ("Saw", "img/saw.png", "Shop > Tools")],
    ],
    ids=lambda rows: ",".join(rows[0]),
)
def test_a_title_does_not_outweigh_the_paths_in_another_column(rows, write):
    h = Hierarchy.read(write(rows), layout="parent_paths")
    assert set(h.edges_by_name()) == {("Saw", "Tools"), ("Tools", "Shop")}


@pytest.mark.parametrize("order", [(0, 1, 2, 3), (1, 0, 2, 3)])
def test_a_missing_name_does_not_make_another_column_the_nodes(order, write):
    rows = [("path", "name", "price", "image_path"), ("Shop > Tools", "Saw", 9.5, "img/saw.png")]
    rows += [("Shop > Tools", "", 12, "img/tools.png")]
    h = Hierarchy.read(write([[row[c] for c in order] for row in rows]), layout="parent_paths")
    assert set(h.edges_by_name()) == {("Saw", "Tools"), ("Tools", "Shop")}


def test_reversed_triples_are_read_in_their_order(write):
    path = write([("parent", "relation", "child"), ("animal", "is_a", "dog")])
    h = Hierarchy.read(path, layout="triples", reverse=True)
    assert h.edges_by_name() == [("dog", "animal")]


@pytest.mark.parametrize(
    ("table", "expected"),
    [
        ("Product,Category\nBoots,Shop > Men\n", {("Boots", "Men"), ("Men", "Shop")}),
        ("Category,Product\nShop > Men,Boots\n", {("Boots", "Men"), ("Men", "Shop")}),
        ("path,name\nCables,USB > HDMI\n", {("USB > HDMI", "Cables")}),
        (
            "Category,Product\nShop/Men,Boots\nShop/TV,Size > 50\n",
            {("Boots", "Men"), ("Men", "Shop"), ("Size > 50", "TV"), ("TV", "Shop")},
        ),
        (
            "Category,Product\nTV,Small\nTV,Size > 50\n",
            {("Small", "TV"), ("Size > 50", "TV")},
        ),
        (
            "Ware,Gruppe\nBags,Shop\nHats,Shop\nBoots,Shop > Men\n",
            {("Bags", "Shop"), ("Hats", "Shop"), ("Boots", "Men"), ("Men", "Shop")},
        ),
        (
            "Product,Category\nBags,Shop\nBoots,Shop > Men\n",
            {("Bags", "Shop"), ("Boots", "Men"), ("Men", "Shop")},
        ),
        (
            "Category,Product,Note\nMen,Boots,a > b\nMen,Hats,\n",
            {("Boots", "Men"), ("Hats", "Men")},
        ),
    ],
)
def test_the_parents_paths_are_the_only_joined_column_unless_a_title_says_otherwise(
    tmp_path, table, expected
):
    (tmp_path / "t.csv").write_text(table)
    h = Hierarchy.read(tmp_path / "t.csv", layout="parent_paths")
    assert set(h.edges_by_name()) == expected


@pytest.mark.parametrize(("cells", "weights"), [(("book", "web"), [1, 1]), ((2, 0.5), [2, 0.5])])
def test_the_fourth_column_of_triples_has_weights_only_if_it_has_numbers(tmp_path, cells, weights):
    table = "subject,predicate,object,more\ndog,is_a,mammal,{}\nmammal,is_a,animal,{}\n"
    (tmp_path / "t.csv").write_text(table.format(*cells))
    h = Hierarchy.read(tmp_path / "t.csv", layout="triples")
    assert h.edges_by_name() == [("dog", "mammal"), ("mammal", "animal")]
    assert [weight for _, _, weight in h.edges] == weights
