"""Tables without a column of parents: codes, rows in order, and levels with their records."""

import csv
import io
import os
import random
import re
import warnings

import pytest
from reading_advice import readings

import spiraltorch as st
from spiraltorch.hierarchy import Hierarchy

pytestmark = pytest.mark.filterwarnings("error", "ignore:no column name says")
SEEDS = range(12)


@pytest.fixture
def read(tmp_path):
    def read(table, **options):
        if not isinstance(table, str):
            out = io.StringIO()
            csv.writer(out, lineterminator="\n").writerows(table)
            table = out.getvalue()
        (tmp_path / "t.csv").write_text(table, encoding="utf-8")
        return Hierarchy.read(tmp_path / "t.csv", **options)

    return read


def labelled(h):
    labels = h.labels
    return sorted((labels[child], labels[parent]) for child, parent, _ in h.edges)


def parents(h):
    return dict(h.edges_by_name())


def random_paths(seed, widest=4, depth=4):
    """A forest in preorder. A node is its path of child numbers, counted from 1."""
    rng = random.Random(seed)

    def below(path):
        yield path
        if len(path) < 2 or (len(path) < depth and rng.random() < 0.6):
            for number in range(1, rng.randint(2, widest) + 1):
                yield from below((*path, number))

    return [path for root in (1, 2, 3) for path in below((root,))]


def title(path):
    return (
        "Other" if len(path) > 2 and path[-1] == 2 else "Kind " + "".join(chr(96 + n) for n in path)
    )


def expected(paths):
    return sorted((title(path), title(path[:-1])) for path in paths if len(path) > 1)


def digits(path):
    return "".join(map(str, path))


CODES = {  # the code of a path, and the most children that it can tell apart
    "digits": (digits, 9),
    "nace": (lambda p: f"0{p[0]}" + "." * (len(p) > 1) + digits(p[1:]), 9),
    "atc": (lambda p: "".join(f"{n:02}" if i % 2 else chr(64 + n) for i, n in enumerate(p)), 12),
    "outline": (lambda p: ".".join(map(str, p)), 12),
    "final point": (lambda p: "".join(f"{n}." for n in p), 12),
    "iab": (lambda p: "IAB" + "-".join(map(str, p)), 12),
    "mesh": (lambda p: "B" + ".".join(f"{7 * n:03}" for n in p), 12),
    "zeros": (lambda p: digits(p).ljust(6, "0"), 8),
    "cpv": (lambda p: ("4" + digits(p)).ljust(8, "0") + f"-{sum(p) % 10}", 8),
    "pairs of digits": (lambda p: "".join(f"{n:02}" for n in p).ljust(8, "0"), 12),
    "soc": (lambda p: f"1{p[0]}-" + digits(p[1:]).ljust(4, "0"), 8),
    "packages": (lambda p: ".".join("a" * n for n in p), 5),
}


@pytest.mark.parametrize("kind", CODES)
def test_random_codes_are_read_back(read, kind):
    code, widest = CODES[kind]
    for seed in SEEDS:
        paths = random_paths(seed, widest, 4 if widest < 9 else 3)
        rows = [(code(path), title(path)) for path in paths]
        if seed % 2:
            random.Random(seed).shuffle(rows)
        h = read([("code", "title"), *rows])
        assert parents(h) == {code(p): code(p[:-1]) for p in paths if len(p) > 1}, seed
        assert labelled(h) == expected(paths)


def stairs(path):
    return [digits(path) if i == len(path) else "" for i in (1, 2, 3, 4)]


ORDERED = {  # the header, the row of a node, and the options that state the layout
    "depth": (
        ["Level", "Part Number", "Description", "Qty"],
        lambda p: [len(p) - 1, f"P{hash(p) % 10**9}", title(p), 2],
        {"layout": "depth", "columns": [0, 1, 2]},
    ),
    "dotted depth": (
        ["Name", "Level"],
        lambda p: [title(p), "." * len(p) + str(len(p))],
        {"layout": "depth", "columns": ["Level", "Name"]},
    ),
    "stairs": (
        ["Section", "Division", "Group", "Class", "Activity"],
        lambda p: [*stairs(p), title(p)],
        {"layout": "stairs", "columns": [0, 1, 2, 3, 4]},
    ),
    "indented": (
        ["Account", "Balance"],
        lambda p: ["  " * (len(p) - 1) + title(p), sum(p)],
        {"layout": "indented", "columns": ["Account"]},
    ),
    "paths": (
        ["Shop value", "Channel code"],
        lambda p: [" > ".join(title(p[: i + 1]) for i in range(len(p))), "web"],
        {"layout": "paths", "columns": ["Shop value"]},
    ),
}


@pytest.mark.parametrize("kind", ORDERED)
def test_random_rows_in_order_are_read_back(read, kind):
    header, row, options = ORDERED[kind]
    for seed in SEEDS:
        paths = random_paths(seed)
        table = [header, *map(row, paths)]
        assert labelled(read(table, **options)) == expected(paths), seed
        if kind != "paths":
            assert labelled(read(table)) == expected(paths), seed
            assert labelled(read(table, layout=options["layout"])) == expected(paths), seed


def test_random_families_are_read_back(read):
    for seed in SEEDS:
        paths = [(), *random_paths(seed, widest=7)]
        families = [[p, *(c for c in paths if c and c[:-1] == p)] for p in paths]
        rows = [["n" + digits(p) for p in family] for family in families if len(family) > 1]
        right = {"n" + digits(p): "n" + digits(p[:-1]) for p in paths[1:]}
        assert parents(read(rows)) == parents(read(rows, layout="children")) == right, seed


def test_random_levels_keep_their_records(read):
    for seed in SEEDS:
        rng = random.Random(seed)
        groups = [p for p in random_paths(seed, depth=2) if len(p) == 2]
        records = [(500 + 7 * i, f"Account {i}", rng.choice(groups)) for i in range(40)]
        rows = [(code, name, title(g[:1]), title(g), 9.5) for code, name, g in records]
        h = read([("account_code", "account_name", "level1", "level2", "balance"), *rows])
        for code, name, group in records:
            assert h.labels[h.index(code)] == name
            assert parents(h)[str(code)] == title(group)
        assert "columns not used: 'balance';" in h.summary()


def test_pairs_of_digits_may_count_past_nine(read):
    right = {f"{top}{n:02}": str(top) for top in range(11, 23) for n in range(1, 13)}
    codes = sorted({*right, *right.values()})
    assert parents(read([("code", "name"), *((c, f"Area {c}") for c in codes)])) == right


def test_ranges_contain_their_codes(read):
    h = read("code,title\n11,a\n111,b\n31-33,c\n311,d\n3111,e\n332,f\n42,g\n423,h\n")
    assert parents(h) == {"111": "11", "311": "31-33", "3111": "311", "332": "31-33", "423": "42"}
    h = read("code,title\nA00-B99,a\nA00-A09,b\nA00,c\nA00.1,d\nA09,e\nB20,f\n")
    assert parents(h) == {
        "A00-A09": "A00-B99",
        "A00": "A00-A09",
        "A00.1": "A00",
        "A09": "A00-A09",
        "B20": "A00-B99",
    }


def test_a_letter_is_the_section_of_the_numbers_below_it(read):
    h = read("code,title\nA,a\n01,b\n01.1,c\n02,d\nB,e\n05,f\n05.1,g\n")
    assert parents(h) == {"01": "A", "01.1": "01", "02": "A", "05": "B", "05.1": "05"}


def test_numbered_lines_without_a_delimiter(read):
    h = read("01 Home gardens\n01.1 Flowers\n01.11 Roses and thorns\n01.2 Lawns\n")
    assert parents(h) == {"01.1": "01", "01.11": "01.1", "01.2": "01"}
    h = read("1 All staff\n11 Heads of state and more\n111 Kings\n12 Other heads\n")
    assert labelled(h)[1] == ("Kings", "Heads of state and more")


@pytest.mark.parametrize("ids", [range(1, 400), range(1000, 1400), range(3, 900, 7)])
def test_row_numbers_beside_labels_are_no_hierarchy(read, ids):
    with pytest.raises(st.FormatError, match="no hierarchy was found"):
        read([("id", "name"), *((i, f"Person {i % 350}") for i in ids)])


def test_a_part_of_several_assemblies_is_one_node(read):
    h = read("level,part no,name\n0,B,Bike\n1,F,Frame\n2,S,Screw\n1,W,Wheel\n2,S,Screw\n")
    assert sorted(h.edges_by_name()) == [("F", "B"), ("S", "F"), ("S", "W"), ("W", "B")]


def test_levels_keep_labels_ids_and_optional_levels(read):
    h = read(
        "name,country-code,region,sub-region,intermediate-region\nAlba,104,North,Coast,\n"
        "Bria,108,North,Coast,\nCora,212,North,Hills,High\nCuma,213,North,Hills,High\n"
        "Cyra,216,North,Hills,Low\nDuna,316,South,Plain,\n"
    )
    assert h.path("Cyra") == ["North", "Hills", "Low", "216"]
    assert h.path("Alba") == ["North", "Coast", "104"]
    h = read("7,Toys,,\n31,Toys,Puzzles,\n450,Toys,Puzzles,Mazes\n32,Toys,Dolls,\n9,Music,,\n")
    assert h.nodes[h.index("450")] == "Mazes"


def test_levels_with_longer_titles(read):
    h = read(
        "Town name,Upper body,Region name\nAlba,Asti,Piemonte\nAsti,Asti,Piemonte\n"
        "Bra,Cuneo,Piemonte\nCuneo,Cuneo,Piemonte\nLodi,Lodi,Lombardia\n"
    )
    assert h.path_text("Bra") == "Piemonte > Cuneo > Bra"


@pytest.mark.parametrize(
    ("table", "path"),
    [
        (
            "Symbol,Security,GICS Sector,GICS Sub-Industry\nAA,A Corp,Energy,Oil\n"
            "BB,B Corp,Energy,Oil\nCC,C Corp,Energy,Coal\nDD,D Corp,Health,Drugs\n"
            "EE,E Corp,Health,Drugs\n",
            ["Energy", "Coal", "CC"],
        ),
        (
            "Division,Major Group,Description\nA,01,Crops\nA,02,Cattle\nB,10,Ores\nB,12,Coal\n",
            ["B", "12"],
        ),
    ],
)
def test_levels_that_only_nest_are_advised(read, table, path):
    (h,) = readings(lambda **options: read(table, **options), "no hierarchy was found")
    assert h.path(path[-1]) == path


def test_labelled_texts_may_be_records(root):
    def read(**options):
        return Hierarchy.read(root / "examples" / "products.csv", **options)

    with pytest.warns(RuntimeWarning, match="'Low boys' and 'Lowboys'"):
        leaves, classes = readings(read, "'name' names the records, but is not read")
    assert (leaves.depth(), classes.depth()) == (3, 2)
    assert "columns not used: 'name';" in classes.summary()


def test_codes_beside_other_columns(read):
    right = {"1.1": "1", "1.2": "1", "2.1": "2"}
    rows = [("1", "Plan", "Ann"), ("1.1", "Scope", "Ann"), ("1.2", "Cost", "Bob")]
    rows += [("2", "Build", "Cem"), ("2.1", "Test", "Cem")]
    assert parents(read([("WBS", "Task", "Owner"), *rows])) == right
    assert parents(read([(task, code) for code, task, _ in rows])) == right
    sizes = read("id,value\nflare,\nflare.a,\nflare.a.b,3938\nflare.a.c,743\n")
    assert sizes.path("flare.a.c") == ["flare", "flare.a", "flare.a.c"]


@pytest.mark.parametrize("label", ["name_en", "prefLabel@de", "Short Name (1st, last tier)"])
def test_labels_with_a_qualifier(read, label):
    h = read([("id", "parent", label), (1, "", "Food"), (2, 1, "Fruit")])
    assert labelled(h) == [("Fruit", "Food")]


@pytest.mark.parametrize(
    ("table", "edge"),
    [
        (
            "x,y,z,w\nA,a 1,p,1\nA,a 1,q,1\nA,a 2,r,4\nB,b 1,s,3\nB,b 1,t,2\nC,c 1,u,1\n",
            ("q", "a 1"),
        ),
        ("level,name\n1,a\n1,b\n2,c\n2,d\n", ("c", "b")),
        ("code,name\n200,a\n201,b\n202,c\n400,d\n404,e\n", ("404", "400")),
    ],
)
def test_the_options_in_a_refusal_read_the_table(read, table, edge):
    try:
        h = read(table)
    except st.FormatError as error:
        layout, columns = re.search(r"layout='(\w+)', columns=\[(.*?)\]", str(error)).groups()
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            h = read(table, layout=layout, columns=re.findall(r"'(.*?)'", columns))
    assert edge in h.edges_by_name()


def test_every_layout_can_be_stated(read):
    right = {"dog": "mammal"}
    assert parents(read("mammal,dog\n", layout="levels")) == right
    assert parents(read("dog,mammal,x\n", layout="edges")) == right
    assert parents(read("mammal,dog,is a\n", layout="triples", columns=[1, 2, 0])) == right
    assert parents(read("-1,mammal\n0,dog\n", layout="parent_rows", columns=[1, 0])) == right
    with pytest.raises(st.Error, match=r"unknown layout 'tree': choose one of edges, .*codes"):
        read("a,b\n", layout="tree")
    with pytest.raises(st.FormatError, match="depth, node and optionally label"):
        read("a,b\n", layout="depth", columns=[0])
    with pytest.raises(st.FormatError, match=r"line 2.*'x'.*a depth"):
        read("0,a\nx,b\n", layout="depth", columns=[0, 1], header=False)


def test_parents_first_with_a_shared_child_are_refused(read):
    table = "top,left\ntop,right\nleft,both\nright,both\nleft,a\nleft,b\nright,c\nright,d\n"
    with pytest.raises(st.FormatError, match="reverse=True"):
        read(table)
    assert read(table, reverse=True).roots() == ["top"]


@pytest.mark.parametrize("names", [["mouse", "  dog", "  eel"], ["mouse", " dog", " eel"]])
def test_blanks_before_children_are_no_indentation(read, names):
    h = read(zip(names, ["mammal", "mammal", "fish"], strict=True))
    assert parents(h) == {"mouse": "mammal", "dog": "mammal", "eel": "fish"}


def test_a_level_beside_parents_or_groups_is_no_depth(read):
    with pytest.warns(RuntimeWarning, match="To read that one, pass layout='depth'"):
        h = read("supplier,tier,customer\nAcme,1,Ford\nBolt,2,Acme\nZip,1,Ford\nNut,2,Acme\n")
    assert parents(h) == {"Acme": "Ford", "Bolt": "Acme", "Zip": "Ford", "Nut": "Acme"}
    staff = [(f"{d} person {i}", n, d) for d in ("Sales", "IT") for i, n in enumerate("1222333")]
    h = read([("name", "level", "department"), *staff])
    assert parents(h) == {name: department for name, _, department in staff}


def test_top_codes_may_end_in_a_zero(read):
    h = read("wbs,task\n1.0,Plan\n1.1,Scope\n1.1.1,Draft\n2.0,Build\n2.1,Test\n")
    assert parents(h) == {"1.1": "1.0", "1.1.1": "1.1", "2.1": "2.0"}
    with pytest.raises(st.FormatError, match="no hierarchy was found"):
        read("film,stars\nUp,4.0\nJaws,4.25\nBig,4.5\nHer,3.0\nAli,3.5\n")


@pytest.mark.parametrize(
    ("table", "warning"),
    [
        ("level1,level2\nÉpices,a\nÉPICES,b\n", "'Épices' and 'ÉPICES'"),
        ("child,parent\nIce cream,Food\nIcecream,Food\n", "'Ice cream' and 'Icecream'"),
        ("code,title\n1,a\n11,b\n12,c\n13,d\n14,e\n7,f\n", "such as '7'"),
        (
            "section,group,title\nA,,a\nD1,,b\n,11,c\n,12,d\nB,,e\nD2,,f\n,21,g\n",
            "2 of 4 roots have no children",
        ),
    ],
)
def test_suspicious_results_warn(read, table, warning):
    with pytest.warns(RuntimeWarning, match=warning):
        read(table)


@pytest.mark.parametrize(
    ("table", "cause", "nodes"),
    [
        ("".join(f"p{i},q{min(i, 8)}\n" for i in range(10)), "flat forest", 19),
        ("".join(f"{i},{100 + min(i, 7)}\n" for i in range(10)), "measurements", 18),
        ("Things\n\nAnimal\n  dog\n  cat\nPlant\n  oak\n", "'Things'.*header", 6),
    ],
)
def test_results_that_are_rarely_right_are_refused(read, table, cause, nodes):
    [confirmed] = readings(lambda **options: read(table, **options), cause)
    assert len(confirmed) == nodes


def test_a_header_of_paths_and_a_fence_are_no_nodes(read):
    assert read("Shop value,Channel code\nAll > Food,P1\nAll > Tools,P2\n").roots() == ["All"]
    assert read("```csv\nid,name,parent_id\n1,Animal,\n2,Dog,1\n```\n").nodes == ["1", "2"]


@pytest.mark.parametrize("layout", ["codes", "depth"])
def test_large_tables(tmp_path, layout):
    rows = 10**7 if os.environ.get("SPIRALTORCH_LONG_TESTS") == "1" else 10**4
    with open(tmp_path / "t.csv", "w") as file:
        file.write("code,title\n" if layout == "codes" else "level,name\n")
        for i in range(rows):
            code = f"{i // 100}" + (f".{i % 100}" if i % 100 else "")
            file.write(f"{code},t{i}\n" if layout == "codes" else f"{min(i % 100, 1)},n{code}\n")
    report = Hierarchy.read(tmp_path / "t.csv").report()
    assert (report["nodes"], report["roots"], report["depth"]) == (rows, rows // 100, 1)


@pytest.mark.parametrize("titles", ["level1,level2,level3", "category,subcategory,subsubcategory"])
def test_names_that_recur_at_other_levels_are_no_references(read, titles):
    rows = [
        "Accessories,Belts,",
        "Accessories,Hats,Kids",
        "Electronics,Phones,Accessories",
        "Kids,Toys,Accessories",
        "Sale,Kids,",
        "Women,Accessories,Hats",
    ]
    h = read("\n".join([titles, *rows]))
    paths = [row.strip(",").split(",") for row in rows]
    expected = {" > ".join(path[: i + 1]) for path in paths for i in range(len(path))}
    assert sorted(map(h.path_text, h.nodes)) == sorted(expected)
