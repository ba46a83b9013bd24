"""A reading is right, or it is refused with the cause and with options that work."""

import functools
import io
import itertools
import json
import shlex
import struct

import openpyxl
import pytest
from cli_walk import run
from reading_advice import SPELLINGS, readings

import spiraltorch as st
from spiraltorch import Hierarchy


def leaves(h):
    def below(node):
        rest = [path for child in h.children(node) for path in below(child)]
        return [f"{h.label(node)}>{path}" for path in rest] or [h.label(node)]

    return " ".join(sorted(path for root in h.roots() for path in below(root)))


def reader(folder, files):
    """`files` is a table, or maps names to texts. "|" ends a line."""
    files = {"table.csv": files} if isinstance(files, str) else files
    for name, text in files.items():
        (folder / name).write_text(text.replace("|", "\n") + "\n", encoding="utf-8")
    return functools.partial(Hierarchy.read, folder if len(files) > 1 else folder / name)


LANDS = [("AT", "abcdefg"), ("BE", "ghijklm")]
RIGHT = {
    "the names of codes, of which two are equal": (
        "code,name,country_code|"
        + "|".join(f"{land}-{name},{name},{land}" for land, names in LANDS for name in names),
        " ".join(f"{land}>{name}" for land, names in LANDS for name in names),
    ),
    "a path that begins like a comment": (
        'path,n|Pets > Dogs,1|Pets > Cats,1|"# of pets",3',
        "# of pets Pets>Cats Pets>Dogs",
    ),
    "absolute paths with ids": ("id,path|1,/|2,/usr|3,/usr/lib|4,/etc", "/>etc />usr>lib"),
    "absolute paths with their root last": ("path|/usr/lib|/usr|/etc|/", "/>etc />usr>lib"),
    "absolute paths around their root": (
        "path|/usr/bin|/|/usr/lib|/bin",
        "/>bin />usr>bin />usr>lib",
    ),
    "paths of parents under a category": (
        "name,Category|Tools,|Saws,Tools|Drills,Tools|Jig,Tools > Saws",
        "Tools>Drills Tools>Saws>Jig",
    ),
    "paths in a column of parents": (
        "name,parent|Tools,|Saws,Tools|Drills,Tools|Jig,Tools > Saws",
        "Tools>Drills Tools>Saws>Jig",
    ),
    "paths of parents without a header": (
        "Shop,|Men,Shop|Ties,Shop > Men|Hats,Shop",
        "Shop>Hats Shop>Men>Ties",
    ),
    "dates beside a pivot table": (
        "Tools,Saws,Jig,2024-03-10|,,Bow,2024-03-11|,Drills,Bit,2024-03-11|,,Awl,2024-03-12",
        "Tools>Drills>Awl Tools>Drills>Bit Tools>Saws>Bow Tools>Saws>Jig",
    ),
    "a label beside any nodes": (
        "slug,parent,name|t,,Tools|s,t,Saws|d,t,Drills",
        "Tools>Drills Tools>Saws",
    ),
    "a job's title": ("person,boss,title|Ann,,Chief|Bo,Ann,Cook|Cy,Ann,Clerk", "Ann>Bo Ann>Cy"),
    "a category beside a price": (
        "skill,category,price|Saws,Tools,3|Drills,Tools,4|Tea,Food,2|Jam,Food,3",
        "Food>Jam Food>Tea Tools>Drills Tools>Saws",
    ),
    "codes with fillers": (
        "naics,description|11////,Farming|113///,Forestry|1131//,Timber|114///,Fishing",
        "Farming>Fishing Farming>Forestry>Timber",
    ),
    "paths of images": (
        "category,subcategory,image_path|Tools,Saws,img/1.png|Tools,Drills,img/2.png",
        "Tools>Drills Tools>Saws",
    ),
    "paths that begin with the levels": (
        "category,subcategory,full_path|Tools,Saws,Tools/Saws/Jig|Tools,Drills,Tools/Drills/Bit",
        "Tools>Drills>Bit Tools>Saws>Jig",
    ),
    "a name among ids": (
        "id,name,parent|1,Shop,|2,Men,1|3,Women,1|4,Shoes,Men|5,Hats,3",
        "Shop>Men>Shoes Shop>Women>Hats",
    ),
    "an id among names": (
        "id,name,parent|1,Shop,|2,Men,Shop|3,Ties,Men|4,Silk,Ties|5,Hats,2",
        "Shop>Men>Hats Shop>Men>Ties>Silk",
    ),
    "a named parent without a row": (
        "name,parent|Shop,|Men,Shop|Saws,Tools",
        "Shop>Men Tools>Saws",
    ),
    "a column beside titled parents": (
        "name,parent,area|Saws,Tools,Home|Bits,Tools,Home|Gloss,Paint,Home|Rakes,Yard,Garden"
        "|Hoses,Yard,Garden|Seeds,Beds,Garden",
        "Beds>Seeds Paint>Gloss Tools>Bits Tools>Saws Yard>Hoses Yard>Rakes",
    ),
    "numbered titles": (
        "Taso1,Taso2,Taso3,Sivu|A,B,C,x.org/c|A,B,D,x.org/d|A,E,,x.org/e|F,G,H,x.org/h",
        "A>B>C A>B>D A>E F>G>H",
    ),
    "a title in capitals": (
        "WBS,Task|1,Plan|1.1,Scope|1.2,Cost|2,Build|2.1,Roof",
        "Build>Roof Plan>Cost Plan>Scope",
    ),
    "two digits for each level": (
        "code,title|10000000,A|10100000,B|10101500,C|10101501,D|10101510,E|10101511,F|10110000,G"
        "|11000000,H|11100000,I|11101500,J",
        "A>B>C>D A>B>C>E A>B>C>F A>G H>I>J",
    ),
    "sections with gaps": (
        "code,title|1,House|1.1,Ground|1.2,Walls|1.10,Roof|1.11,Doors|2,Garden|2.1,Lawn",
        "Garden>Lawn House>Doors House>Ground House>Roof House>Walls",
    ),
    "a page without a header": (
        {"a.csv": "id,name,parent|1,Shop,|2,Men,Shop", "b.csv": "3,Ties,Men|4,Hats,Men"},
        "Shop>Men>Hats Shop>Men>Ties",
    ),
    "a page of codes after one with namesakes": (
        {"a.csv": "code,title|1,A|1.1,B|1.1.1,A|1.1.2,C", "b.csv": "1.2,D|2,E|2.1,F"},
        "A>B>A A>B>C A>D E>F",
    ),
    "a page that begins with a longer code": (
        {"a.csv": "code,title|1,A|1.1,B|1.1.1,C", "b.csv": "1.1.2,D|1.2,E|1.3,F|2,G|2.1,H"},
        "A>B>C A>B>D A>E A>F G>H",
    ),
    "a page of depths that all differ": (
        {"a.csv": "level,name|1,A|2,B|3,C|3,D|2,E", "b.csv": "1,F|2,G|3,H"},
        "A>B>C A>B>D A>E F>G>H",
    ),
    "a first page of one row": (
        {"a.csv": "taso1,taso2,taso3|A,B,", "b.csv": "A,C,D|A,C,E|F,G,H|F,G,I|F,J,"},
        "A>B A>C>D A>C>E F>G>H F>G>I F>J",
    ),
    "pages by their numbers": (
        {
            "1.csv": "level,name|0,US|1,Ohio",
            "2.csv": "level,name|2,Lake|1,Iowa",
            "10.csv": "2,Cass",
        },
        "US>Iowa>Cass US>Ohio>Lake",
    ),
    "a city named like its state": (
        {
            "ny.csv": "country,state,city|US,NY,Albany|US,NY,NY|US,NY,Buffalo",
            "tx.csv": "country,state,city|US,TX,Austin|US,TX,Dallas",
        },
        "US>NY>Albany US>NY>Buffalo US>NY>NY US>TX>Austin US>TX>Dallas",
    ),
    "a named node without edges": (
        {"edges.csv": "child,parent|2,1|3,1", "names.csv": "id,name|1,Shop|2,Men|3,Hats|4,Yard"},
        "Shop>Hats Shop>Men Yard",
    ),
    "further parents in a list of edges": (
        {"a.csv": "child,parent|2,1|3,1|4,2", "b.csv": "child,parent|4,3|5,3"},
        "1>2>4 1>3>4 1>3>5",
    ),
    "one record with a list": (
        {
            "a.csv": "id,name,parent_id|1,Shop,|2,Men,1",
            "b.json": '{"id": 3, "name": "Hats", "parent_id": 2, "sizes": [{"n": 1}, {"n": 2}]}',
        },
        "Shop>Men>Hats",
    ),
    "a map of parents": (
        {"a.csv": "child,parent|dog,pet|cat,pet", "b.json": '{"pug": "dog", "collie": "dog"}'},
        "pet>cat pet>dog>collie pet>dog>pug",
    ),
    "an item without a name": ({"t.md": "- A|  - B|  -|    - C|  - D"}, "A>B A>C A>D"),
    "an item without a name among tabs": ({"t.txt": "A|\t*|\t\tB|\tC|\t*|\t\tD"}, "A>B A>C A>D"),
    "owners beside children": (
        {
            "t.json": '{"name": "Shop", "owners": [{"name": "Ann"}], '
            '"children": [{"name": "Saws", "owners": [{"name": "Bo"}]}]}'
        },
        "Shop>Saws",
    ),
}


@pytest.mark.filterwarnings("error", "ignore:a column is not read, although 'area'")
@pytest.mark.parametrize(("files", "expected"), RIGHT.values(), ids=RIGHT)
def test_an_ordinary_file_is_read_without_options(tmp_path, files, expected):
    assert leaves(reader(tmp_path, files)()) == expected


# The files, the cause, and the result of each reading that the error names.
REFUSED = {
    "an omitted level": (
        "department,aisle,category|F,,|F,Cold,|F,Cold,Milk|F,Cold,Ham|F,Dry,|F,Dry,Rice|H,,|H,Wet,"
        "|H,Wet,Soap",
        "'aisle' nests",
        ["F>Cold>Ham F>Cold>Milk F>Dry>Rice H>Wet>Soap", "F>Ham F>Milk F>Rice H>Soap"],
    ),
    "a first line": (
        "Rose,Plant|Dog,Animal|Cat,Animal|Pug,Dog",
        "first line",
        ["Animal>Cat Animal>Dog>Pug", "Animal>Cat Animal>Dog>Pug Plant>Rose"],
    ),
    "parents or depths": (
        "1,Shop,0|2,Men,1|4,Ties,2|3,Women,1|6,Bags,2",
        "parents or depths",
        ["Shop>Men>Bags Shop>Men>Ties Shop>Women", "Shop>Men>Ties Shop>Women>Bags"],
    ),
    "capitals": (
        "name,manager|Ann,|Bob,Ann|Cem,ANN",
        "'ANN'.*matches 'Ann'",
        ["ANN>Cem Ann>Bob"],
    ),
    "leading zeros": (
        "code,parent_code|01,|02,1|03,01",
        "'1'.*matches '01'",
        ["01>03 1>02"],
    ),
    "a numeric label": (
        "id,name,parent|1,Shop,|2,2023,1|3,May,2023|4,Hats,1|5,Caps,4",
        "'2023', the label of '2'",
        ["2023>May Shop>2023 Shop>Hats>Caps", "Shop>2023>May Shop>Hats>Caps"],
    ),
    "a missing row": (
        "id,name,parent_id|1,Shop,|2,Men,1|5,Hats,33",
        "no record: '33'",
        ["33>Hats Shop>Men"],
    ),
    "a missing row beside a root that is its own parent": (
        "id,name,parent_id|1,Shop,1|2,Men,1|5,Hats,33",
        "no record: '33'",
        ["33>Hats Shop>Men"],
    ),
    "a missing row beside a file of names": (
        {"a.csv": "id,parent_id|1,|2,1|5,33", "b.csv": "id,name|1,Shop|2,Men|5,Hats"},
        "no record: '33'",
        ["33>Hats Shop>Men"],
    ),
    "capitals in a list without roots": (
        "name,manager|Bob,Ann|Cem,Bob|Dee,BOB",
        "'BOB'.*matches 'Bob'",
        ["Ann>Bob>Cem BOB>Dee"],
    ),
    "depths before names": (
        "1,Wear|2,Men|3,Ties|3,Hats|2,Kids",
        "more roots than leaves",
        [
            "Wear>Kids Wear>Men>Hats Wear>Men>Ties",
            "1>Wear 2>Kids 2>Men 3>Hats 3>Ties",
            "Hats>3 Kids>2 Men>2 Ties>3 Wear>1",
        ],
    ),
    "the direction, below unknown titles": (
        "Ylin,Alin|Shop,Men|Shop,Kids|Men,Ties",
        "more roots than leaves",
        [
            "Shop>Kids Shop>Men>Ties",
            "Kids>Shop Ties>Men>Shop",
            "Shop>Kids Shop>Men>Ties Ylin>Alin",
            "Alin>Ylin Kids>Shop Ties>Men>Shop",
        ],
    ),
    "lists with commas": (
        {"t.yaml": "pet: dog, cat|dog: pug, collie"},
        "cells with commas",
        ["dog, cat>pet pug, collie>dog", "pet>cat pet>dog>collie pet>dog>pug"],
    ),
    "a copied record": (
        {
            "t.json": '[{"id": 1, "name": "Shop", "parent_id": null, "sold": true},'
            '{"id": 2, "name": "Men", "parent_id": 1, "sold": true},'
            '{"id": 2, "name": "Hats", "parent_id": 1, "sold": true}]'
        },
        "id '2'",
        ["1>2", "Shop>Men"],
    ),
    "the direction": (
        "source,target|Shop,Men|Shop,Women|Men,Ties|Women,Ties|Women,Hats",
        "more roots than leaves",
        [
            "Shop>Men>Ties Shop>Women>Hats Shop>Women>Ties",
            "Hats>Women>Shop Ties>Men>Shop Ties>Women>Shop",
        ],
    ),
    "an id with two labels": (
        "id,name,parent_id|1,Shop,|2,Men,1|2,Hats,1",
        "id '2'",
        ["1>2", "Shop>Men"],
    ),
    "a code with two titles": (
        "code,title|1,A|11,B|12,C|12,D|2,E|21,F",
        "id '12'",
        ["1>11 1>12 2>21", "A>B A>C E>F"],
    ),
    "a moved node": (
        {
            "a.csv": "id,name,parent_id|C1,Shop,|C2,Men,C1|C3,Hats,C2",
            "b.csv": "id,name,parent_id|C1,Shop,|C2,Men,C1|C3,Hats,C1",
        },
        r"b\.csv: 'C3' has another parent",
        ["Shop>Hats Shop>Men Shop>Men>Hats"],  # as two trees
    ),
    "the first depths": (
        {"a.csv": "level,name|0,US|1,Ohio|2,Lake", "b.csv": "level,name|1,Iowa|2,Cass"},
        r"b\.csv: it begins at the depth 1",
        ["US>Iowa>Cass US>Ohio>Lake"],
    ),
    "two columns of ids": (
        {"a.csv": "child,parent|11,1|21,2", "b.csv": "group_id,item_id,name|1,11,Saws|2,21,Gloss"},
        "'group_id' or to 'item_id'",
        [],
    ),
    "a key among the items": (
        {"t.yaml": "A: [B, x]|B: [y]|C: [z]|D: [w, v]"},
        "'B' is a key and an item",
        ["A>B A>x B>y C>z D>v D>w", "A>B>y A>x C>z D>v D>w"],
    ),
    "leaves under another key": (
        {"t.json": '{"name": "Shop", "children": [{"name": "Tools", "goods": [{"name": "Saw"}]}]}'},
        "'goods'",
        ["Shop>Tools>Saw", "Shop>Tools"],
    ),
    "leaves of another element": (
        {"t.xml": '<a><g id="x"><g id="y"><account code="10" description="Till"/></g></g></a>'},
        "'account'",
        ["x>y>Till", "x>y"],
    ),
}


@pytest.mark.filterwarnings("ignore::RuntimeWarning")
@pytest.mark.parametrize(("files", "cause", "expected"), REFUSED.values(), ids=REFUSED)
def test_a_refusal_gives_each_reading_in_python_and_as_flags(tmp_path, files, cause, expected):
    (folder := tmp_path / "in").mkdir()
    read = reader(folder, files)
    assert [leaves(h) for h in readings(read, cause)] == expected

    out = tmp_path / "out.graphml"
    printed = SPELLINGS.findall(run("convert", read.args[0], str(out)).err)
    for (_, flags, _), wanted in zip(printed, expected, strict=True):
        run("convert", read.args[0], str(out), *shlex.split(flags))
        assert leaves(Hierarchy.read(out)) == wanted
        out.unlink()


def test_a_refusal_spells_the_members_of_read_options_in_their_order(tmp_path):
    rows = [f"{top}{i}00,Item {top}{i},Kind {top}" for top in (1, 2, 3) for i in range(3)]
    with pytest.raises(st.FormatError) as refusal:
        reader(tmp_path, "|".join(["code,name,type", *rows]))()
    assert [cpp for _, _, cpp in SPELLINGS.findall(str(refusal.value))] == [
        '{.columns = {"type", "code"}, .header = true, .layout = "levels", '
        '.level_labels = {std::nullopt, "name"}}',
        '{.columns = {"code"}, .header = true, .layout = "codes", .label = {"name"}}',
    ]


@pytest.mark.filterwarnings("ignore::RuntimeWarning")
def test_row_numbers_beside_prices_get_options_for_both_readings(tmp_path):
    read = reader(tmp_path, "Tools,-1,9.5|Pets,0,4.5|Hats,1,6.5|Lamps,1,3.5|Cars,0,2.5|Maps,4,1.5")
    by_rows, as_detected = readings(read, "parents would be numbers")
    assert leaves(by_rows) == "Tools>Cars>Maps Tools>Pets>Hats Tools>Pets>Lamps"
    assert as_detected.children("1") == ["Hats", "Lamps"]


@pytest.mark.filterwarnings("ignore::RuntimeWarning")
def test_a_name_labels_ids_that_the_values_link(tmp_path):
    h = reader(
        tmp_path, "id,name,unit_id|C1,Shop,NA|C2,Tools,C1|C3,Saws,C2|C4,Pets,NA|C5,Cats,C4"
    )()
    assert leaves(h) == "Pets>Cats Shop>Tools>Saws"


def test_sizes_that_all_differ_are_no_ids(tmp_path):
    h = reader(tmp_path, "path,size|usr,9|usr/lib,5|usr/bin,3")()
    assert h.nodes == ["usr", "lib", "bin"]


def test_codes_without_points_are_no_row_numbers(tmp_path):
    """ICD-10-CM is published so. A010 follows A009, but lies below A01."""
    codes = [f"A0{group}{last}" for group in range(4) for last in ("", "0", "1", "9")]
    h = reader(tmp_path, "|".join(["code,title", *(f"{code},Ill {code}" for code in codes)]))()
    assert set(h.edges_by_name()) == {(code, code[:3]) for code in codes if len(code) == 4}


@pytest.mark.filterwarnings("ignore::RuntimeWarning")
def test_a_first_code_without_children_is_not_dropped(tmp_path):
    read = reader(tmp_path, "Maps,x|Shop,y|Shop.Books,z|Shop.Pets,w|Shop.Saws,v|Shop.Saws.Jig,u")
    assert ["Maps" in h.nodes for h in readings(read, "'Maps'.* may be a header")] == [False, True]


def test_the_advice_pairs_ids_that_restart_with_their_names(tmp_path):
    rows = [f"{v},Maker {v},{d},Chip {v}{d}" for v in "123" for d in "123"]
    read = reader(tmp_path, "|".join(["vendor_id,vendor_name,device_id,device_name", *rows]))
    h = readings(read, "no hierarchy was found")[0]
    assert leaves(h) == " ".join(f"Maker {v}>Chip {v}{d}" for v in "123" for d in "123")


@pytest.mark.parametrize(
    "table",
    [
        "animal cat dog",
        "path of pet|Pets > Dogs|Pets > Cats",
        "child,parent|Saws,Tools|,Paint",
        "id,name,parent_id|1,Shop,|2,Saws,1|2,Hats,1",
        "id,name|1,Saws",
        {"a.csv": "id,name|1,Tools", "b.csv": "id,title|1,Paint"},
    ],
)
def test_a_refusal_of_a_form_names_layout_and_columns(tmp_path, table):
    with pytest.raises(st.FormatError, match="pass layout= and columns="):
        reader(tmp_path, table)()


def test_numbered_attributes_are_no_levels(tmp_path):
    with pytest.raises(st.FormatError):
        reader(
            tmp_path, "id,name,image1,image2|7,Saw,a.png,b.png|9,Axe,c.png,d.png|4,Awl,a.png,e.png"
        )()


@pytest.mark.parametrize("widths", [(3, 3, 2), (2, 2, 1), (1, 2, 3)])
@pytest.mark.parametrize("given", ["nothing", "pairs", "numbers"])
def test_numbers_may_restart_under_each_parent(tmp_path, widths, given):
    """Each name begins with that of its parent, as padding would."""
    rows = ["division_no,division,group_no,group,class_no,class"]
    for numbers in itertools.product(*(range(1, width + 1) for width in widths)):
        names = itertools.accumulate("xyz"[number - 1] for number in numbers)
        rows.append(",".join(f"{n},{name}" for n, name in zip(numbers, names, strict=True)))
    pairs = [(f"{title}_no", title) for title in ("division", "group", "class")]
    options = {
        "nothing": {},
        "pairs": {"columns": pairs},
        "numbers": {"columns": [number for number, _ in pairs], "layout": "levels"},
    }[given]
    nodes = sum(itertools.accumulate(widths, lambda above, width: above * width))
    assert len(reader(tmp_path, "|".join(rows))(**options)) == nodes


@pytest.mark.parametrize("suffix", ["json", "jsonl"])
def test_a_page_of_one_record_is_no_map_of_parents(tmp_path, suffix):
    pages = [["ABC", "ABD", "AEF", "GHI", "GHJ", "GKL"], ["GKK"]]
    for number, page in enumerate(pages):
        records = [{f"taso{i + 1}": name for i, name in enumerate(row)} for row in page]
        lines = [{"data": records}] if suffix == "json" else records
        (tmp_path / f"{number}.{suffix}").write_text("\n".join(map(json.dumps, lines)))
    assert leaves(Hierarchy.read(tmp_path)) == "A>B>C A>B>D A>E>F G>H>I G>H>J G>K>K G>K>L"


def test_a_group_is_not_labelled_like_its_first_item(tmp_path):
    read = reader(tmp_path, "name,category_id|Saws,11|Drills,11|Gloss,12")
    assert leaves(read(columns=("name", "category_id"))) == "11>Drills 11>Saws 12>Gloss"


@pytest.mark.parametrize(
    ("tree", "expected"),
    [
        ({"A": {"B": ["C", "D"]}, "D": {"E": ["F"]}}, "A>B>C A>B>D D>E>F"),
        ({"A": {"A": ["B"], "C": ["D"]}, "E": {"F": ["G"]}}, "A>A>B A>C>D E>F>G"),
        ({"Wear": {"Men": ["Ties"], "Kids": ["Bibs"]}}, "Wear>Kids>Bibs Wear>Men>Ties"),
        ({"A": ["B", "C"], "Parenting": ["D", "E"]}, "A>B A>C Parenting>D Parenting>E"),
        ({"A": [{"name": "B"}, {"name": "C"}], "D": [{"name": "E"}]}, "A>B A>C D>E"),
        ({"A": {"B": {"weight": 2}}, "B": {"C": {"weight": 1}}}, "A>B>C"),
    ],
)
def test_trees_of_names_in_json(tmp_path, tree, expected):
    assert leaves(reader(tmp_path, {"t.json": json.dumps(tree)})()) == expected
    assert leaves(Hierarchy.read(tree)) == expected


def workbook(path, **sheets):
    book = openpyxl.Workbook()
    book.remove(book.active)
    for title, rows in sheets.items():
        sheet = book.create_sheet(title)
        for row in rows:
            sheet.append(row)
    book.save(path)
    return path


def test_a_workbook_stores_outline_numbers_as_numbers(tmp_path):
    rows = [
        ("Code", "Title"),
        (1, "A"),
        (1.1, "B"),
        ("1.1.1", "C"),
        (1.2, "D"),
        (2, "E"),
        (2.1, "F"),
    ]
    assert leaves(Hierarchy.read(workbook(tmp_path / "a.xlsx", Plan=rows))) == "A>B>C A>D E>F"


def test_sheets_with_equal_titles_are_pages(tmp_path):
    titles = ("name", "parent")
    path = workbook(
        tmp_path / "a.xlsx",
        One=[titles, ("Saws", "Tools")],
        Notes=[("date", "remark"), ("May", "draft")],
        Two=[titles, ("Gloss", "Paint")],
    )
    whole = Hierarchy.read(path)
    assert (leaves(whole), whole.report()["skipped"]) == (
        "Paint>Gloss Tools>Saws",
        {"other sheets": 1},
    )
    assert leaves(Hierarchy.read(path, part="Two")) == "Paint>Gloss"


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("Tools:\n- Saws\n- Drills\nSaws:\n- Jigsaws\n", "Tools>Drills Tools>Saws>Jigsaws"),
        ("- Tools\n  - Saws\n  - Drills\n", "Tools>Drills Tools>Saws"),
        ("Tools: [Saws, Drills]\nPaint: [Gloss]\n", "Paint>Gloss Tools>Drills Tools>Saws"),
    ],
    ids=["YAML", "an outline that YAML would fold", "lists in brackets"],
)
def test_a_file_without_a_name(text, expected):
    assert leaves(Hierarchy.read(io.StringIO(text))) == expected


@pytest.mark.parametrize(
    ("text", "as_yaml"),
    [
        ("name: Shop\nchildren:\n  - name: Tools\n", "Shop>Tools"),
        ("# Shop\nTools:\n  - Saws\nSaws:\n  - Jig\n", "Tools>Saws>Jig"),
    ],
    ids=["values", "comments"],
)
def test_a_file_without_a_name_may_be_yaml_or_an_outline(text, as_yaml):
    def read(**options):
        return Hierarchy.read(io.StringIO(text), **options)

    one, other = readings(read, "YAML or an outline")
    assert leaves(one) == as_yaml != leaves(other)


@pytest.mark.parametrize(
    ("declared", "name", "inner"),
    [("", "Caf&eacute;", ""), ("", "Bread", "&more;"), ('<!ENTITY a "&eacute;">', "Caf&a;", "")]
    + [('<!ENTITY more SYSTEM "more.xml">', "Bread", "&more;")],
)
def test_an_entity_that_cannot_be_resolved_is_an_error(tmp_path, declared, name, inner):
    def read(name, inner):
        head = f'<!DOCTYPE a SYSTEM "a.dtd" [<!ENTITY known "&#233;">{declared}]>'
        body = f'<a><n name="Food"><n name="{name}"/>{inner}</n></a>'
        return reader(tmp_path, {"t.xml": head + body})()

    assert leaves(read("Caf&known;&amp;", "")) == "Food>Café&"
    with pytest.raises(st.FormatError, match="the entity '(eacute|more)"):
        read(name, inner)


def test_zstd_may_begin_with_a_skippable_frame(tmp_path):
    """RFC 8878, sections 3.1.1 and 3.1.2."""
    table = b"child,parent\nSaws,Tools\n"
    block = (len(table) << 3 | 1).to_bytes(3, "little") + table
    frame = b"\x28\xb5\x2f\xfd\x20" + bytes([len(table)]) + block
    (tmp_path / "t.csv.zst").write_bytes(struct.pack("<III", 0x184D2A5F, 4, len(frame)) + frame)
    assert leaves(Hierarchy.read(tmp_path / "t.csv.zst")) == "Tools>Saws"


def test_an_added_path_is_not_its_namesake():
    embedding = Hierarchy.read(io.StringIO("Men > Shoes\nMen > Hats\nWomen > Bags\n")).embed()
    embedding.extend(Hierarchy.read(io.StringIO("path\nWomen > Shoes\n")), add=True)
    assert leaves(embedding.hierarchy) == "Men>Hats Men>Shoes Women>Bags Women>Shoes"


def test_advice_does_not_repeat_a_very_long_name(tmp_path):
    mammal = {"id": "mammal", "child" + "r" * 100_000: [{"id": "dog"}, {"id": "cat"}]}
    path = tmp_path / "tree.json"
    path.write_text(json.dumps({"id": "animal", "children": [mammal]}), encoding="utf-8")
    with pytest.raises(st.Error, match="children= with names that are too long to show") as error:
        Hierarchy.read(path)
    assert len(str(error.value)) < 1000


ADVISED = {  # the table, the cause of its refusal, and its leaves
    "paths beside a status": (
        "Tools,on|Tools/Saws,on|Tools/Drills,off|Tools/Saws/Jig,on|Paint,off",
        "may hold paths",
        "Paint Tools>Drills Tools>Saws>Jig",
    ),
    "descriptions are no level": (
        "skill_group,skill_name,skill_description|Cook,Bake,In an oven|Cook,Fry,In a pan"
        "|Build,Saw,Cut wood|Build,Glue,Join wood",
        "no hierarchy",
        "Build>Glue Build>Saw Cook>Bake Cook>Fry",
    ),
    "numbers of sections": (
        "code,title|1.10,Tea|1,Shop|1.1,Saws|2,Home|1.2,Jam|2.1,Beds",
        "'1.10' may be below '1.1'",
        "Home>Beds Shop>Jam Shop>Saws Shop>Tea",
    ),
    "paths of parents below unknown titles": (
        "Account,where|Tools,|Saws,Tools|Jig,Tools > Saws",
        "first line",
        "Tools>Saws>Jig",
    ),
    "lines that lead upwards": (
        {"pets.txt": "dog > mammal|cat > mammal|cod > fish"},
        "may lead upwards",
        "fish>cod mammal>cat mammal>dog",
    ),
}


@pytest.mark.parametrize("case", ADVISED)
def test_the_first_advice_gives_the_tree(tmp_path, case):
    files, cause, expected = ADVISED[case]
    assert leaves(readings(reader(tmp_path, files), cause)[0]) == expected


@pytest.mark.parametrize("table", ["name|Ann|Bo", "id,name|1,Ann|2,Bo|3,Cy", "1,a|2,b|2,c|2,d|3,e"])
def test_a_refusal_names_the_options_of_any_layout(tmp_path, table):
    with pytest.raises(st.FormatError, match="layout= and columns="):
        reader(tmp_path, table)()


LOSSES = {
    "ids that count from 1 in each file": (
        {
            "a.csv": "category_id,category_name|1,Tools",
            "b.csv": "subcategory_id,subcategory_name,category_id|1,Saws,1|2,Drills,1",
        },
        "the same ids on two levels",
    ),
    "columns of unequal length": (
        {"a.json": '{"child": ["dog", "cat", "mammal"], "parent": ["mammal", "animal"]}'},
        "a list",
    ),
    "a parent with namesakes": (
        "uri,prefLabel,broader|x:1,Shop,|x:2,Other,Shop|x:3,Other,Shop|x:4,Nails,Other",
        "'Other'",
    ),
}


@pytest.mark.parametrize("case", LOSSES)
def test_a_reading_that_would_lose_or_invent_nodes_is_refused(tmp_path, case):
    files, cause = LOSSES[case]
    with pytest.raises(st.FormatError, match=cause):
        reader(tmp_path, files)()


def test_a_cut_inside_a_number_needs_a_leading_zero_or_warns(tmp_path):
    table = "code,title|{0},Shop|{0}.1,Saws|{0}.10,Jig|{0}.2,Food|{0}.21,Tea"
    assert reader(tmp_path, table.format("01"))().report()["warnings"] == []
    with pytest.warns(RuntimeWarning, match="'12.10' is read below '12.1'"):
        reader(tmp_path, table.format("12"))()
