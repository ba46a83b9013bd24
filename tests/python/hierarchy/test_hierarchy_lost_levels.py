"""No level is lost in silence, and the options that a warning gives read it."""

import json
import random

import pytest
import yaml
from cli_walk import run
from reading_advice import advised, readings

import spiraltorch as st
from spiraltorch import Hierarchy

pytestmark = pytest.mark.filterwarnings("ignore::RuntimeWarning")


@pytest.fixture
def saved(tmp_path):
    def saved(content, name="table.csv"):
        """`content` is a text, or the rows of a table."""
        if not isinstance(content, str):
            content = "".join(",".join(map(str, row)) + "\n" for row in content)
        (tmp_path / name).write_text(content, encoding="utf-8")
        return tmp_path / name

    return saved


def edges(hierarchy):
    return {(hierarchy.label(c), hierarchy.label(p)) for c, p in hierarchy.edges_by_name()}


def warnings_of(path, word="pass "):
    return [text for text in Hierarchy.read(path).report()["warnings"] if word in text]


def readings_of(path, cause):
    return readings(lambda **options: Hierarchy.read(path, **options), cause)


ACCOUNTS = {
    "Asset": {"Current": ["Cash", "Debtors", "Stock"], "Fixed": ["Vans", "Desks"]},
    "Liability": {"Due": ["Creditors", "Tax owed"], "Loans": ["Bank loan", "Bonds"]},
    "Income": {"Trade": ["Sales", "Fees"], "Finance": ["Interest earned", "Dividends"]},
}


def accounts():
    """The number, name, group and subgroup of each account."""
    for i, (group, subgroups) in enumerate(ACCOUNTS.items(), 1):
        named = [(name, subgroup) for subgroup, names in subgroups.items() for name in names]
        for j, (name, subgroup) in enumerate(named):
            yield 1000 * i + 100 * j, name, group, subgroup


@pytest.mark.parametrize("title", ["category", "Account Type", "class", "account_group"])
def test_account_numbers_beside_titled_groups_name_both_readings(saved, title):
    rows = [row[:3] for row in accounts()]
    path = saved([("account_code", "account_name", title), *rows])
    other, own = readings_of(path, "another hierarchy")
    assert own.parents("1100") == ["1000"]
    assert edges(other) == {(name, group) for _, name, group in rows}
    assert other.parents("1100") == ["Asset"]  # the numbers stay the ids
    assert "another hierarchy" in run("info", str(path)).out


def test_several_columns_of_groups_become_levels(saved):
    rows = [(code, name, subgroup, group) for code, name, group, subgroup in accounts()]
    path = saved([("code", "name", "detail type", "type"), *rows])
    expected = {edge for row in rows for edge in (row[1:3], row[2:4])}
    assert edges(readings_of(path, "another hierarchy")[0]) == expected


def test_codes_without_padding_or_without_groups_have_no_rival(saved):
    padded = [(code, name, "EUR" if code % 200 else "USD") for code, name, _, _ in accounts()]
    assert not warnings_of(saved([("code", "name", "currency"), *padded]), "another hierarchy")
    plain = [(str(code).rstrip("0"), name, group) for code, name, group, _ in accounts()]
    assert not warnings_of(saved([("code", "name", "type"), *plain]), "another hierarchy")


def products(count=24):
    return [[f"S-{100 + i}", f"Item {chr(65 + i)}", f"Group {i // 12}", f"Kind {i // 4}"]
            for i in range(count)]  # fmt: skip


@pytest.mark.parametrize("position", [6, 24])
def test_a_repeated_row_keeps_the_leaves(saved, position):
    rows = products()
    rows.insert(position, rows[5])
    hierarchy = Hierarchy.read(saved([("sku", "name", "category", "subcategory"), *rows]))
    assert edges(hierarchy) == {edge for r in rows for edge in ((r[1], r[3]), (r[3], r[2]))}
    assert (hierarchy.report()["records_without_node"], hierarchy.report()["warnings"]) == (1, [])


@pytest.mark.parametrize(
    "titles", ["name category subcategory", "sku name category subcategory price"]
)
def test_namesakes_do_not_drop_the_leaves_in_silence(saved, titles):
    rows = [[*row, i + 0.5] for i, row in enumerate(products())]
    rows[20][:2] = rows[5][:2]
    columns = ["sku", "name", "category", "subcategory", "price"]
    table = [[row[columns.index(title)] for title in titles.split()] for row in rows]
    path = saved([titles.split(), *table])
    whole, _ = readings_of(path, "names the records")
    assert len(whole.leaves()) == len(rows)
    assert edges(whole) >= {(row[1], row[3]) for row in rows if row[1] != rows[5][1]}


def test_repeated_names_in_a_staircase_are_not_taken_for_repeated_rows(saved):
    text = "Men,,\n,Shoes,\n,,Boots\nWomen,,\n,Shoes,\n,,Heels\n,,Boots\n"
    hierarchy = Hierarchy.read(saved(text))
    assert hierarchy.path_text("Heels") == "Women > Shoes > Heels" and len(hierarchy) == 7


KINDS = {"Fruit": ["Apple", "Pear"], "Nuts": ["Almond"], "Saws": ["Hacksaw", "Jigsaw"]}


def shop(key, item, **more):
    kinds = [{"name": k, key: [item(name) for name in names], **more} for k, names in KINDS.items()]
    return [
        {"name": "Food", "subcategories": kinds[:2]},
        {"name": "Tools", "subcategories": kinds[2:]},
    ]


@pytest.mark.parametrize("more", [{}, {"subcategories": []}])
@pytest.mark.parametrize("name_key", ["name", "title", "productName"])
@pytest.mark.parametrize(("suffix", "dump"), [("json", json.dumps), ("yaml", yaml.safe_dump)])
def test_a_level_under_another_key_is_named(saved, suffix, dump, name_key, more):
    tree = shop("Products", lambda name: {"price": 1, name_key: name}, **more)
    path = saved(dump(tree), f"tree.{suffix}")
    with pytest.raises(st.FormatError, match="'Products'") as refusal:
        Hierarchy.read(path)
    options, _ = advised(refusal.value)
    assert options == {"children": ["subcategories", "Products"]}
    whole = Hierarchy.read(path, **options)
    assert edges(whole) >= {(name, kind) for kind in KINDS for name in KINDS[kind]}
    assert not Hierarchy.read(path, children="subcategories").report()["warnings"]


def test_lists_of_attributes_stay_quiet(saved):
    images = shop("images", lambda name: {"url": f"{name}.png", "size": {"name": "large"}})
    assert not warnings_of(saved(json.dumps(images), "tree.json"))
    for top in (owned := shop("tags", str)):
        top["owners"] = [{"name": "Ann"}]  # beside children
    assert not warnings_of(saved(json.dumps(owned), "tree.json"))


def test_long_numbers_under_a_key_keep_their_digits(saved):
    ids = [str(10**22 + i) for i in range(3)]
    records = ", ".join(f'{{"id": {one}, "parent": 1}}' for one in ids)
    assert Hierarchy.read(saved(f'{{"data": [{records}]}}', "tree.json")).children("1") == ids


def parents_of(saved, codes, **options):
    rows = [(code, f"Title {chr(65 + i % 26)}{chr(97 + i // 26)}") for i, code in enumerate(codes)]
    hierarchy = Hierarchy.read(saved([("code", "name"), *rows]), **options)
    return dict(hierarchy.edges_by_name())


@pytest.mark.parametrize("seed", range(20))
def test_a_padded_code_goes_below_the_nearest_code_that_exists(saved, seed):
    """Classes, and accounts in steps of ten, of which a few have a heading."""
    chance, codes = random.Random(seed), []
    for top in range(1000, 6000, 1000):
        codes += [top + 10 * i for i in range(chance.randint(4, 8))]
        for heading in chance.sample(range(top + 100, top + 1000, 100), chance.randint(0, 1)):
            codes += [heading + 10 * i for i in range(chance.randint(2, 4))]

    def nearest(code):
        return next(above for unit in (100, 1000) if (above := code - code % unit) != code)

    expected = {str(code): str(nearest(code)) for code in codes if code % 1000}
    assert parents_of(saved, codes, layout="codes") == expected


def test_codes_that_count_with_two_digits_stay_siblings(saved):
    """As in UNSPSC, 11 follows 10 among commodities, and families may begin with 10."""
    expected = {}
    for segment, first in ("14", 11), ("31", 10):
        for family in (f"{segment}{i}" for i in range(first, 15)):
            group = family + "15"
            expected |= {f"{family:0<8}": f"{segment:0<8}", f"{group:0<8}": f"{family:0<8}"}
            expected |= {f"{group}{i:02}": f"{group:0<8}" for i in range(1, 13)}
    codes = sorted({*expected, *expected.values()})
    assert parents_of(saved, codes) == expected


@pytest.mark.parametrize(("groups", "digits"), [(["101", "102", "201"], 3), (["6602", "6603"], 2)])
def test_the_layout_codes_reads_groups_that_count_past_nine(saved, groups, digits):
    expected = {f"{group}{i:0{digits}}": group for group in groups for i in range(1, 13)}
    assert parents_of(saved, [*groups, *expected], layout="codes") == expected


def test_row_numbers_are_still_no_codes(saved):
    with pytest.raises(st.Error, match="no edges"):
        parents_of(saved, range(1, 120), layout="codes")


def test_a_concept_whose_only_link_is_transitive_keeps_it(saved):
    text = """@prefix skos: <http://www.w3.org/2004/02/skos/core#> .
        @prefix : <http://example.org/> .
        :animal a skos:Concept ; skos:prefLabel "animal" ; skos:narrowerTransitive :owl .
        :mammal a skos:Concept ; skos:prefLabel "mammal" ; skos:broader :animal .
        :dog a skos:Concept ; skos:prefLabel "dog" ; skos:broader :mammal ;
            skos:broaderTransitive :mammal, :animal .
        :cat a skos:Concept ; skos:prefLabel "cat" ; skos:broaderTransitive :mammal .
        :owl a skos:Concept ; skos:prefLabel "owl" ."""
    hierarchy = Hierarchy.read(saved(text, "thesaurus.ttl"))
    expected = {("mammal", "animal"), ("dog", "mammal"), ("cat", "mammal"), ("owl", "animal")}
    assert edges(hierarchy) == expected
    assert list(hierarchy.report()["skipped"].values()) == [2]


NUMBERED = "category_id,category_name,subcategory_id,subcategory_name\n"


@pytest.mark.parametrize("options", [{}, {"layout": "levels"}])
def test_a_child_with_its_parents_number_keeps_its_node(saved, options):
    rows = "1,Tools,1,Saws\n1,Tools,2,Drills\n2,Paint,1,Primer\n2,Paint,2,Gloss\n"
    expected = {("Saws", "Tools"), ("Drills", "Tools"), ("Primer", "Paint"), ("Gloss", "Paint")}
    assert edges(Hierarchy.read(saved(NUMBERED + rows), **options)) == expected


@pytest.mark.parametrize("more", ["", "2,2,Gloss\n", "2,3,Gloss\n3,,Glue\n4,,Tape\n4,1,Foil\n"])
def test_a_child_with_its_parents_number_keeps_its_node_in_stairs(saved, more):
    rows = "1,,Tools\n1,1,Saws\n2,,Paint\n2,1,Primer\n" + more
    h = Hierarchy.read(saved("group,subgroup,title\n" + rows), layout="stairs")
    assert {("Saws", "Tools"), ("Primer", "Paint")} <= edges(h)
    assert sorted(h.labels) == sorted(row.split(",")[2] for row in rows.split())


@pytest.mark.parametrize("label", ["Drills", "DRILLS (total)", "Drill", "", "NA", "-"])
@pytest.mark.parametrize("sibling", ["", "2,Drills,21,Bits\n"])
def test_padding_with_a_related_or_missing_label_is_no_node(saved, label, sibling):
    rows = f"1,Saws,11,Jigsaws\n1,Saws,12,Hacksaws\n2,Drills,2,{label}\n{sibling}"
    h = Hierarchy.read(saved(NUMBERED + rows))
    assert sorted(set(h.labels) - {"Bits"}) == ["Drills", "Hacksaws", "Jigsaws", "Saws"]
    assert len(h) == 4 + bool(sibling)
