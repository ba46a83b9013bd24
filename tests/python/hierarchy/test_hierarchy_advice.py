"""Org charts, recurring ids and `reverse`, and that the advice of the reader's messages works."""

import ast
import itertools
import json
import re
import warnings

import pytest
import yaml
from cli_walk import run

import spiraltorch as st
from spiraltorch import Hierarchy


@pytest.fixture
def read_text(tmp_path):
    """The hierarchy in a text, and its warnings."""

    def read(text, name="table.csv", **options):
        (tmp_path / name).write_text(text, encoding="utf-8")
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            found = Hierarchy.read(tmp_path / name, **options)
        return found, found.report()["warnings"]

    return read


def edges(hierarchy):
    return set(hierarchy.edges_by_name())


def csv(*rows):
    return "".join(",".join(map(str, row)) + "\n" for row in rows)


def above(i):
    return (i - 1) // 3


TITLES = [
    ("Post Unique Reference", "Parent Department", "Reports to Senior Post"),
    ("Employee ID", "Parent Company", "Line Manager"),
    ("Position", "Parent Organisation", "Supervisor"),
    ("Unit No", "Parent Department", "Manager"),
    ("Badge", "Department", "Approver"),
    ("Badge", "Parent Department", "Approver"),
]


@pytest.mark.parametrize("titles", TITLES, ids=" ".join)
def test_the_column_that_names_other_records_is_the_parent(read_text, titles):
    key, group, superior = titles
    for form, mark, repeats in itertools.product(["P%d", "10%03d"], ["XX", ""], [[], [5], [5, 9]]):
        rows = [
            (form % i, f"Holder {i}", ["Works", "Parks"][n % 2], form % above(i) if i else mark)
            for n, i in enumerate([*range(30), *repeats])
        ]
        found, _ = read_text(csv((key, "Name", group, superior), *rows))
        expected = {(form % i, form % above(i)) for i in range(1, 30)}
        assert edges(found) - {(form % 0, mark)} == expected, (form, mark, repeats)


@pytest.mark.parametrize(("posts", "copies"), [(2, 1), (3, 1), (5, 2), (30, 1), (30, 3)])
@pytest.mark.parametrize("beside", ["FTE", "URI", ""])
def test_small_numbers_name_the_posts_and_no_other_column(read_text, beside, posts, copies):
    other = {"FTE": lambda n: [1, 0.5][n % 2], "URI": "http://example.org/{}".format, "": str}
    rows = [
        (other[beside](n), i + 1, "Works", above(i) + 1 if i else "XX")
        for n, i in enumerate([*range(posts)] * copies)
    ]
    found, _ = read_text(csv((beside, *TITLES[0]), *rows))
    assert edges(found) - {("1", "XX")} == {
        (str(i + 1), str(above(i) + 1)) for i in range(1, posts)
    }


def test_numbered_managers_of_things_are_no_parents(read_text):
    rows = [(i, f"Shop {i}", "NS"[i % 2], i % 12 + 1) for i in range(1, 13)]
    found, _ = read_text(csv(("store_id", "name", "parent_company", "manager_id"), *rows))
    assert set(found.roots()) == {"N", "S"}


@pytest.mark.parametrize("word", ["varies", "TBD"])
@pytest.mark.parametrize("first", [[4, 2], [1, 1]], ids=["any order", "never above the id"])
@pytest.mark.parametrize(
    ("key", "group"), [("id", "Parent Category"), ("Item No", "Category"), ("#", "Category")]
)
def test_a_word_among_amounts_does_not_make_them_parents(read_text, key, group, first, word):
    def table(missing):
        servings = [*first, missing, 2, 4, 6, 1, missing, 2, 6, 4, 1]
        kinds = itertools.cycle(["Soups", "Cakes", "Salads"])
        rows = zip(range(1, 13), "ABCDEFGHIJKL", kinds, servings, strict=False)
        return csv((key, "Name", group, "Servings"), *rows)

    found, said = read_text(table(word))
    assert set(found.roots()) == {"Soups", "Cakes", "Salads"}
    assert edges(found) == edges(read_text(table(2))[0])
    assert not said


@pytest.mark.parametrize("mark", ["", "0", "XX"])
@pytest.mark.parametrize(
    "ids",
    [range(1, 10), range(9, 0, -1), [f"{10400 + 7 * i:,}" for i in range(30)]],
    ids=["small", "falling", "thousands"],
)
def test_superiors_that_may_be_amounts_are_named_in_a_warning(read_text, ids, mark):
    rows = [
        (f'"{own}"', f"Holder {i}", ["Works", "Parks"][i % 2], f'"{ids[above(i)] if i else mark}"')
        for i, own in enumerate(ids)
    ]
    text = csv(("Badge", "Name", "Parent Department", "Approver"), *rows)
    found, [message] = read_text(text)
    if "gives the parents" not in message:
        found, _ = read_text(text, **advised(message))
    expected = {(str(ids[i]), str(ids[above(i)])) for i in range(1, len(ids))}
    assert edges(found) - {(str(ids[0]), mark)} == expected


def test_a_turned_tree_is_not_taken_for_two_levels(read_text):
    rows = [("land", "", ""), *((f"state{i}", "", "land") for i in range(3))]
    rows += [(f"town{i}", f"Zone {i % 6}", f"state{i % 3}") for i in range(60)]
    _, said = read_text(csv(("id", "zone", "parent_id"), *rows), reverse=True)
    assert len(said) == 1 and "upside down" in said[0]


def test_no_edges_names_the_columns_and_info_describes_the_table(read_text, tmp_path):
    with pytest.raises(ValueError, match="no edges.*child 'id', parent 'parent'.*columns="):
        read_text(csv(("id", "parent", "team"), ("a", "", "x"), ("b", "", "x")))
    done = run("info", str(tmp_path / "table.csv"), "--json")
    assert json.loads(done.out)["header"] == ["id", "parent", "team"]


NAMES = ["Shop", "Tools", "Garden", "Saws", "Hoses", "Gloves"]
BELOW = {0: [1, 2], 1: [3, 5], 2: [4, 5]}
SHARED = {(f"c{child}", f"c{parent}") for parent in BELOW for child in BELOW[parent]}


def nested(i=0, key="id"):
    return {key: f"c{i}", "name": NAMES[i], "children": [nested(j, key) for j in BELOW.get(i, [])]}


def xml(form, i=0):
    return form.format(f"c{i}", NAMES[i], "".join(xml(form, j) for j in BELOW.get(i, [])))


def listed_children():
    def record(i):
        return {"id": f"c{i}", "name": NAMES[i]}

    return [{**record(i), "subCategories": list(map(record, BELOW.get(i, [])))} for i in range(6)]


RECURRING = {
    "nested.json": json.dumps(nested()),
    "codes.json": json.dumps(nested(key="Code")),
    "records.json": json.dumps(listed_children()),
    "nested.yaml": yaml.safe_dump(nested()),
    "attributes.xml": xml('<category id="{}" name="{}">{}</category>'),
    "elements.xml": xml("<category><code>{}</code><name>{}</name>{}</category>"),
}


def test_any_key_can_hold_the_ids(read_text):
    text = xml('<outline sku="{}" text="{}">{}</outline>')
    assert edges(read_text(text, "tree.opml", id="sku")[0]) == SHARED
    tree = nested(key="sku")
    del tree["sku"]
    found, _ = read_text(json.dumps(tree), "tree.json", id="sku")
    assert edges(found) == {(child, parent.replace("c0", "Shop")) for child, parent in SHARED}
    with pytest.raises(st.FormatError, match="a node without an id"):
        read_text(text, "tree.opml", id="other")


def test_ids_that_number_siblings_warn_only_if_they_are_merged(read_text):
    def numbered(i, number):
        below = enumerate(BELOW.get(i, [])[:1] if i else [1, 2], 1)
        return {"id": number, "name": NAMES[i], "children": [numbered(j, n + 1) for n, j in below]}

    text = json.dumps(numbered(0, 0)).replace('"id": 2, "name": "Saws"', '"id": 3, "name": "Saws"')
    found, said = read_text(text, "tree.json")
    assert len(found) == 5 and not said
    assert "several names" in read_text(text, "tree.json", id="id")[1][0]


PARTS = {f"p{i}": [f"p{3 * i + k}" for k in (1, 2, 3)] for i in range(13)}
PAIRS = [(part, whole) for whole, parts in PARTS.items() for part in parts]
TREE = [(i, f"Node {i}", above(i)) for i in range(1, 14)]
PATHS = [("Tools", "Saws", "Jigsaws"), ("Tools", "Saws", "Bow saws"), ("Tools", "Axes", "Hatchets")]
PATHS += [("Garden", "Pots", "Urns"), ("Garden", "Pots", "Tubs")]
CODES = [
    (code, f"Goods {code[::-1]}x") for code in map(str, (1, 11, 111, 112, 12, 121, 2, 21, 211, 212))
]
PLACES = [(f"Town {i}", f"Area {i // 3}", f"Land {i // 9}") for i in range(36)]
CLOSURE = [("a", "b", 1), ("a", "c", 2), ("b", "c", 1), ("a", "d", 1)]
BARS = csv(("package", "depends_on"), *((whole, "|".join(parts)) for whole, parts in PARTS.items()))
CHILDREN = csv(
    ("id", "name", "children"),
    *((f"p{i}", f"Part {i}", "|".join(PARTS.get(f"p{i}", []))) for i in range(40)),
)
LISTS = json.dumps([{"ref": whole, "dependsOn": parts} for whole, parts in PARTS.items()])

LAYOUTS = {
    "edges": (csv(("child", "parent"), *PAIRS), {}),
    "edges without titles": (csv(*PAIRS), {}),
    "given edges": (csv(("a", "b"), *PAIRS), {"columns": ("a", "b")}),
    "given edges, parent first": (csv(("a", "b"), *PAIRS), {"columns": ("b", "a")}),
    "root marks": (csv(("id", "name", "parent_id"), (0, "Top", "NULL"), *TREE), {}),
    "given columns with a root": (csv(("a", "b"), ("p0", ""), *PAIRS), {"columns": ("a", "b")}),
    "two parents": (csv(("name", "mother", "father"), "cab", "dab", "ecf"), {}),
    "bars": (BARS, {}),
    "given bars": (BARS, {"columns": ("package", "depends_on")}),
    "commas": (
        csv(("package", "depends_on"), *((k, f'"{", ".join(v)}"') for k, v in PARTS.items())),
        {},
    ),
    "lists.json": (LISTS, {}),
    "children": (CHILDREN, {"columns": ("children", "id")}),
    "adjacency lists": (csv(*((k, *v) for k, v in PARTS.items())), {"layout": "children"}),
    "triples": (csv(*((a, "is_a", b) for a, b in PAIRS)), {}),
    "closure": (csv(("descendant", "ancestor", "depth"), *((b, a, d) for a, b, d in CLOSURE)), {}),
    "given closure": (csv(("ancestor", "descendant", "depth"), *CLOSURE), {"layout": "closure"}),
    "codes": (csv(("code", "title"), *CODES), {}),
    "depth": (csv(("level", "name"), *((len(code), name) for code, name in CODES)), {}),
    "paths in a column": (
        csv(("id", "path"), *((i, " > ".join(p)) for i, p in enumerate(PATHS))),
        {},
    ),
    "given levels": (
        csv(("a", "b", "c"), *PATHS),
        {"layout": "levels", "columns": ("a", "b", "c")},
    ),
    "levels from the right": (csv(("city", "region", "country"), *PLACES), {}),
    "paths.txt": ("".join(" > ".join(path) + "\n" for path in PATHS), {}),
    "outline.txt": ("".join("  " * (len(code) - 1) + name + "\n" for code, name in CODES), {}),
    "tree.json": (RECURRING["nested.json"], {}),
    "tree.xml": (RECURRING["attributes.xml"], {"id": "id"}),
    "tree.nwk": ("((a,b)c,(d,e)f)g;", {}),
    "terms.obo": ("".join(f"[Term]\nid: X:{a}\nis_a: X:{b}\n\n" for a, b in PAIRS), {}),
}


@pytest.mark.parametrize("layout", LAYOUTS)
def test_reverse_gives_the_same_edges_turned_round(read_text, layout):
    text, options = LAYOUTS[layout]
    name = layout if "." in layout else "table.csv"
    plain, turned = (read_text(text, name, reverse=r, **options)[0] for r in (False, True))
    assert len(edges(plain)) > 2
    assert edges(turned) == {(parent, child) for child, parent in edges(plain)}


@pytest.mark.parametrize(
    ("rows", "options"),
    [
        ([("parent", "child"), *((b, a) for a, b in PAIRS)], {}),
        ([(b, a) for a, b in PAIRS], {}),
        ([("a", "b"), *((b, a) for a, b in PAIRS)], {"columns": ("a", "b"), "id": "b"}),
        ([("child", "parent"), ("NULL", "p0"), *((b, a) for a, b in PAIRS)], {}),
        ([("a", "b", "c"), *PLACES], {"columns": ("a", "b", "c")}),
    ],
)
def test_reverse_still_says_that_the_parents_come_first(read_text, rows, options):
    found, _ = read_text(csv(*rows), reverse=True, **options)
    assert edges(found) in (set(PAIRS), PLACED)


def advised(message):
    """The options that a message names, as keyword arguments."""
    message = re.sub(r" \(command: .*?\}\)", "", message)
    found = re.findall(r"\b(\w+)=(True|False|'[^']*'|\([^()]*\)|\[[^=]*\])", message)
    return {name: ast.literal_eval(value) for name, value in reversed(found)}  # the first choice


PLACED = {(place[i], place[i + 1]) for place in PLACES for i in range(2)}
ANCESTORS = [(f"n{i}", f"n{j}") for i in range(1, 13) for j in {above(i), 0}]
TURNED = [(whole, part) for part, whole in PAIRS]

# The text, the options, a part of the warning, and the edges that the table means.
ADVICE = {
    **{name: (text, {}, "ids recur", SHARED) for name, text in RECURRING.items()},
    "upside down": (csv(("child", "parent"), *TURNED), {}, "upside down", set(PAIRS)),
    "parents first": (csv(("parent", "child"), *PAIRS), {}, "upside down", set(PAIRS)),
    "bars": (BARS, {}, "upside down", set(PAIRS)),
    "lists.json": (LISTS, {}, "upside down", set(PAIRS)),
    "terms.obo": (
        "".join(f"[Term]\nid: {b}\nis_a: {a}\n\n" for a, b in PAIRS),
        {},
        "upside down",
        set(PAIRS),
    ),
    "no effect": (csv(("parent", "child"), *TURNED), {"reverse": True}, "no effect", set(TURNED)),
    "no effect on children": (CHILDREN, {"reverse": True}, "no effect", set(TURNED)),
    "no effect on levels": (
        csv(("country", "region", "city"), *(place[::-1] for place in PLACES)),
        {"reverse": True},
        "no effect",
        {(parent, child) for child, parent in PLACED},
    ),
    "closure": (
        csv(("child", "parent"), *ANCESTORS),
        {},
        "closure",
        {(f"n{i}", f"n{above(i)}") for i in range(1, 13)},
    ),
    "omitted level": (
        csv(("parent", "belt", "name"), *(place[::-1] for place in PLACES)),
        {},
        "nests",
        PLACED,
    ),
    "labels of codes": (
        csv(
            ("employee_id", "employee", "manager_id"),
            (4, "Di", 1),
            (3, "Cy", ""),
            (2, "Al", 1),
            (1, "Bo", ""),
        ),
        {},
        "names the codes",
        {("4", "1"), ("2", "1")},
    ),
    "chosen by values": (
        csv(("a", "b", "c"), ("n0", "u", ""), *((f"n{i}", "u" * i, f"n{j}") for i, _, j in TREE)),
        {},
        "values alone",
        {(f"n{i}", f"n{j}") for i, _, j in TREE},
    ),
    "arrows.txt": (
        "".join(f"{name} > Women\n" for name in "abcdefghij"),
        {},
        "to confirm that",
        {(name, "Women") for name in "abcdefghij"},
    ),
}


@pytest.mark.parametrize("case", ADVICE)
def test_the_advice_of_a_warning_gives_the_right_edges(read_text, case):
    text, options, part, expected = ADVICE[case]
    name = case if "." in case else "table.csv"
    [message] = [one for one in read_text(text, name, **options)[1] if part in one]
    found, said = read_text(text, name, **advised(message))
    assert edges(found) == expected
    assert message not in said


def test_padded_codes_with_two_digits_for_each_level(read_text):
    tails = [
        f + c + k for f in ("19", "20", "21", "22") for c in ("15", "16") for k in ("01", "02")
    ]
    paths = [[f"43{tail[:size]:0<6}" for size in (0, 2, 4, 6)] for tail in tails]
    codes = sorted({code for path in paths for code in path})
    found, said = read_text(csv(("code", "title"), *((c, f"Goods {c}") for c in codes)))
    assert edges(found) == {edge for path in paths for edge in itertools.pairwise(path[::-1])}
    assert not said
