"""Exports with a file for each level, and files of names beside them."""

import json
from pathlib import Path
from typing import Any

import openpyxl
import pytest
from reading_advice import readings

from spiraltorch.hierarchy import Hierarchy

CATEGORIES = "id,name\n1,Tools\n2,Paint\n"
ROWS = "11,Saws,1\n12,Drills,1\n21,Primer,2\n22,Gloss,2\n"
SHOP = {("Saws", "Tools"), ("Drills", "Tools"), ("Primer", "Paint"), ("Gloss", "Paint")}


def read(folder: Path, texts: list[str], **options: Any) -> Hierarchy:
    for number, text in enumerate(texts):
        (folder / f"{number}.{'json' if text.startswith('{') else 'csv'}").write_text(text)
    return Hierarchy.read(folder, **options)


def edges(h: Hierarchy) -> set[tuple[str, str]]:
    return {(h.label(child), h.label(parent)) for child, parent in h.edges_by_name()}


@pytest.mark.parametrize("order", [1, -1])
@pytest.mark.parametrize(
    "options",
    [
        {"columns": ("id", "category_id")},
        {"columns": ("id", "category_id"), "label": "name"},
        {"parents": ["category_id"]},
    ],
)
def test_given_columns_beside_a_file_of_names(tmp_path: Path, options: dict, order: int) -> None:
    texts = ["id,name,category_id\n" + ROWS, CATEGORIES][::order]
    assert edges(read(tmp_path, texts, **options)) == SHOP


def test_the_file_of_the_parents_may_have_their_title(tmp_path: Path) -> None:
    texts = ["item_id,name,category_id\n" + ROWS, "name,category_id\nTools,1\nPaint,2\n"]
    assert edges(read(tmp_path, texts, parents=["category_id"])) == SHOP


@pytest.mark.parametrize("columns", [("id", "up"), (0, 2)])
def test_given_columns_in_two_parts(tmp_path: Path, columns: tuple) -> None:
    rows = ["1,Tools,\n2,Paint,\n3,Saws,1\n", "4,Drills,1\n5,Primer,2\n6,Gloss,2\n"]
    texts = ["id,name,up\n" + part for part in rows]
    assert edges(read(tmp_path, texts, columns=columns, label="name")) == SHOP


@pytest.mark.parametrize("options", [{}, {"columns": (0, 1)}])
def test_the_refusal_asks_for_the_titles(tmp_path: Path, options: dict) -> None:
    with pytest.raises(ValueError, match=r"files without parents.*columns=.*with their titles"):
        read(tmp_path, ["id,name,category_id\n" + ROWS, CATEGORIES], **options)


def test_tables_that_each_count_from_one_are_refused(tmp_path: Path) -> None:
    items = "id,name,category_id\n1,Saws,1\n2,Drills,1\n3,Primer,2\n4,Gloss,2\n"
    with pytest.raises(ValueError, match=r"'Tools' as number 1.*layout= and columns="):
        read(tmp_path, [items, CATEGORIES], columns=("id", "category_id"))


def test_a_level_without_the_given_titles_gives_no_labels(tmp_path: Path) -> None:
    items = "item_id,name,category_id\nS1,Saws,C1\nS2,Drills,C1\n"
    models = "model_id,name,item_id\nM1,Jigsaw,S1\nM2,Hacksaw,S1\nM3,Auger,S2\n"
    with pytest.raises(ValueError, match=r"1\.csv: got several rows for one node"):
        read(tmp_path, [items, models], columns=("item_id", "category_id"))


def wrapped(table: str) -> str:
    titles, *rows = (line.split(",") for line in table.split())
    return json.dumps({"page": 1, "data": [dict(zip(titles, row, strict=True)) for row in rows]})


@pytest.mark.parametrize("names", [CATEGORIES, wrapped(CATEGORIES)])
def test_wrapped_records_beside_a_file_of_names(tmp_path: Path, names: str) -> None:
    assert edges(read(tmp_path, [wrapped("id,name,parent_id\n" + ROWS), names])) == SHOP


def test_records_by_their_codes_beside_a_file_of_names(tmp_path: Path) -> None:
    rows = (line.split(",") for line in ROWS.split())
    records = {code: {"code": code, "name": name, "parent_code": up} for code, name, up in rows}
    assert edges(read(tmp_path, [json.dumps(records), CATEGORIES])) == SHOP


def test_one_flat_record_of_names_is_no_map_of_parents(tmp_path: Path) -> None:
    name = json.dumps({"id": 1, "name": "Tools", "icon": None, "colour": None})
    h = read(tmp_path, ["id,name,parent_id\n11,Saws,1\n12,Drills,1\n", name])
    assert edges(h) == {("Saws", "Tools"), ("Drills", "Tools")}


EDGES = "child,parent\n11,1\n12,1\n21,2\n22,2\n"


def test_names_beside_two_columns_of_ids_label_those_with_a_name_each(tmp_path: Path) -> None:
    rows = "1,11,Saws\n1,12,Drills\n2,21,Primer\n2,22,Gloss\n"
    h = read(tmp_path, [EDGES, "category_id,subcategory_id,name\n" + rows])
    assert edges(h) == {("Saws", "1"), ("Drills", "1"), ("Primer", "2"), ("Gloss", "2")}


def test_names_may_belong_to_the_first_column_of_ids(tmp_path: Path) -> None:
    h = read(tmp_path, [EDGES, "category_id,example_id,name\n1,11,Tools\n1,12,Tools\n2,21,Paint\n"])
    assert edges(h) == {("11", "Tools"), ("12", "Tools"), ("21", "Paint"), ("22", "Paint")}


def test_the_report_lists_the_unused_columns_of_all_files(tmp_path: Path) -> None:
    texts = ["child,parent,price\nSaws,Tools,1.5\n", "child,parent,stock,price\nTools,Shop,3,2.5\n"]
    assert read(tmp_path, texts).report()["unused_columns"] == ["'price'", "'stock'"]


def test_only_parents_without_a_row_in_any_file_are_refused(tmp_path: Path) -> None:
    texts = [
        "id,parent,label\n1,,Shop\n2,1,Tools\n5,3,Gloss\n6,4,Tape\n7,8,Tea\n10,9,Mats\n",
        "code,parent_code,name\n3,4,Paint\n4,,Office\n",
        "id,name\n8,Food\n",
    ]
    with pytest.raises(ValueError, match=r"some parents have no record: '9'\."):
        read(tmp_path, texts)


@pytest.mark.parametrize("title", ["title", "description", "text", "nom", "name"])
@pytest.mark.parametrize("options", [{"columns": ("id", "region_id")}, {"parents": "region_id"}])
@pytest.mark.parametrize("first_town", ["Alby", "North"])
def test_no_title_hides_that_tables_count_from_one(
    tmp_path: Path, title: str, options: dict, first_town: str
) -> None:
    regions = f"id,{title}\n1,North\n2,South\n"
    towns = f"id,region_id,{title}\n1,1,{first_town}\n2,1,Brill\n3,2,Corby\n4,2,Derby\n"
    [h] = readings(lambda **more: read(tmp_path, [regions, towns], **options, **more), "layout=")
    in_south = {("Corby", "South"), ("Derby", "South")}
    assert edges(h) == {(first_town, "North"), ("Brill", "North"), *in_south}


def test_the_parents_get_their_own_names(tmp_path: Path) -> None:
    texts = [
        "id,name\nN,North\nS,South\n",
        "id,region_id,name\nN1,N,Alby\nN2,N,Brill\nS1,S,Corby\n",
    ]
    h = read(tmp_path, texts, columns=("name", "region_id"))
    assert edges(h) == {("Alby", "North"), ("Brill", "North"), ("Corby", "South")}


def test_a_third_level_is_not_dropped(tmp_path: Path) -> None:
    texts = [
        "id,title\n11,North\n12,South\n",
        "id,region_id,title\n1101,11,Alby\n1102,11,Brill\n1201,12,Corby\n",
        "id,town_id,title\n110101,1101,Docks\n110102,1101,Hill\n120101,1201,Park\n",
    ]
    assert len(edges(read(tmp_path, texts[:2], columns=("id", "region_id")))) == 3
    with pytest.raises(
        ValueError, match=r"2\.csv: got a table that would not be read.*file_levels"
    ):
        read(tmp_path, texts, columns=("id", "region_id"))


def test_wrapped_names_with_a_column_of_roots(tmp_path: Path) -> None:
    names = wrapped("root_id,id,name C1,C1,Shop C1,C2,Tools C1,C3,Saws")
    h = read(tmp_path, ["id,parent_id\nC1,\nC2,C1\nC3,C2\n", names])
    assert edges(h) == {("Tools", "Shop"), ("Saws", "Tools")}


def test_na_is_a_given_parent_only_with_a_label(tmp_path: Path) -> None:
    texts = [
        "id,name,unit_id,stock\n1,Shop,NA,5\n4,Saws,2,7\n6,Drills,2,7\n7,Gloss,3,9\n",
        "id,name,unit_id\n2,Tools,1\n5,Files,2\n3,Paint,1\n8,Primer,3\n",
    ]
    assert read(tmp_path, texts, columns=("name", "unit_id"), id="id").roots() == ["1"]

    texts = [
        "id,name,region_id\nCA,Canada,NA\nMX,Mexico,NA\nFR,France,EU\n",
        "id,name\nNA,North America\nEU,Europe\n",
    ]
    assert ("Canada", "North America") in edges(read(tmp_path, texts, columns=("id", "region_id")))


def test_three_levels_whose_ids_count_from_1_are_refused(tmp_path: Path) -> None:
    """Joined by their ids, the subcategory 1 would be lost in the category 1."""
    texts = [
        "category_id,category_name\n1,Tools\n",
        "subcategory_id,subcategory_name,category_id\n1,Saws,1\n2,Drills,1\n",
        "product_id,product_name,subcategory_id\n1,Jigsaw,1\n2,Hacksaw,1\n3,Auger,2\n",
    ]
    [h] = readings(lambda **options: read(tmp_path, texts, **options), r"1\.csv: .* same ids")
    assert h.path_text("Hacksaw") == "Tools > Saws > Hacksaw"
    assert h.path_text("Auger") == "Tools > Drills > Auger"
    assert len(h) == 6


def test_a_page_of_paths_is_not_split_at_its_spaces(tmp_path: Path) -> None:
    texts = [
        "path\nOur Shop/Hand Tools/Small Saws\nOur Shop/Wall Paint\nOur Shop\n",
        "Our Shop/Hand Tools/Big Saws\nOur Shop/Wall Paint/Red Oil\nOur Shop/Wall Paint/Tan Oil\n",
    ]
    with pytest.raises(ValueError, match="paths, one a line among several files"):
        read(tmp_path, texts)


ITEMS = "id,name,category_id\n1,Saws,1\n2,Drills,1\n3,Primer,2\n4,Gloss,2\n"


@pytest.mark.parametrize(
    "items",
    [
        ITEMS,
        ITEMS.replace(",1\n", ",1.0\n") + "4,Gloss,2\n",
        "category_id,id,name\n1,1,Saws\n1,2,Drills\n2,1,Primer\n2,2,Gloss\n",
        wrapped(ITEMS),
    ],
)
def test_the_advice_reads_each_file_as_a_level(tmp_path: Path, items: str) -> None:
    texts = [CATEGORIES + "3,Glue\n", items]
    [h] = readings(lambda **options: read(tmp_path, texts, **options), "layout=")
    assert edges(h) == SHOP
    assert [h.label(root) for root in h.roots()] == ["Tools", "Paint", "Glue"]
    assert len(h) == 7


def test_sheets_as_levels(tmp_path: Path) -> None:
    book = openpyxl.Workbook()
    for sheet, table in (book.active, CATEGORIES), (book.create_sheet(), ITEMS):
        for line in table.split():
            sheet.append([int(cell) if cell.isdigit() else cell for cell in line.split(",")])
    book.save(tmp_path / "shop.xlsx")
    assert edges(Hierarchy.read(tmp_path / "shop.xlsx", layout="file_levels")) == SHOP


@pytest.mark.parametrize(
    ("texts", "cause"),
    [
        ([ITEMS, CATEGORIES], "from the top level down"),
        ([CATEGORIES, ITEMS + "5,Tape,9\n"], "line 6.*the parent '9'"),
        ([CATEGORIES + "2,Glue\n", ITEMS], "the parent '2', expected the id of one record"),
    ],
)
def test_levels_that_do_not_link_are_refused(tmp_path: Path, texts: list[str], cause: str) -> None:
    with pytest.raises(ValueError, match=cause):
        read(tmp_path, texts, layout="file_levels")


def test_of_two_references_the_caller_names_one(tmp_path: Path) -> None:
    texts = [CATEGORIES, "id,name,maker_id,category_id\n1,Saws,1,1\n2,Gloss,1,2\n"]
    with pytest.raises(ValueError, match="parents="):
        read(tmp_path, texts, layout="file_levels")
    h = read(tmp_path, texts, layout="file_levels", parents="category_id")
    assert edges(h) == {("Saws", "Tools"), ("Gloss", "Paint")}


PLACES = [
    "id,name\n1,Europe\n2,Asia\n",
    "id,name,region_id\n1,Japan,2\n2,France,1\n3,Spain,1\n",
    "id,name,region_id,country_id\n1,Madrid,1,3\n2,Tokyo,2,1\n3,Paris,1,2\n4,Lyon,1,2\n",
]
COUNTRIES = {("Japan", "Asia"), ("France", "Europe"), ("Spain", "Europe")}
CITIES = {("Madrid", "Spain"), ("Tokyo", "Japan"), ("Paris", "France"), ("Lyon", "France")}


def test_a_table_that_refers_to_two_levels_whose_ids_overlap(tmp_path: Path) -> None:
    [h] = readings(lambda **options: read(tmp_path, PLACES, **options), "several nodes")
    assert edges(h) == COUNTRIES | CITIES
    assert "'id' below 'country_id' of 2.csv" in h.summary()

    named = read(tmp_path, PLACES, layout="file_levels", parents=["region_id", "country_id"])
    assert edges(named) == COUNTRIES | CITIES


def test_the_labels_of_levels(tmp_path: Path) -> None:
    countries = PLACES[1].removeprefix("id,name")
    for titles, options in (("region", "country"), {}), (("de", "en"), {"label": 1}):
        texts = [f"region_id,{titles[0]}\n1,Europe\n2,Asia\n", f"country_id,{titles[1]}{countries}"]
        assert edges(read(tmp_path, texts, layout="file_levels", **options)) == COUNTRIES

    for options in {"label": 99}, {"label": "title"}, {"parents": "area_id"}:
        with pytest.raises(ValueError, match="columns that some file has"):
            read(tmp_path, texts, layout="file_levels", **options)


def test_the_advice_reads_trees_that_each_count_from_one(tmp_path: Path) -> None:
    rows = ["1,Tools,\n2,Saws,1\n3,Drills,1\n", "1,Paint,\n2,Primer,1\n3,Gloss,1\n"]
    texts = ["id,name,parent_id\n" + part for part in rows]
    h = readings(lambda **options: read(tmp_path, texts, **options), "another label")[-1]
    assert edges(h) == SHOP
    assert h.label("1.csv/2") == "Primer"


def test_the_advice_joins_codes_whose_files_differ_in_attributes(tmp_path: Path) -> None:
    texts = [
        "code,title,updated\n1,Tools,May\n2,Paint,June\n",
        "code,title\n1.1,Saws\n1.2,Drills\n2.1,Primer\n2.2,Gloss\n",
    ]
    [h] = readings(lambda **options: read(tmp_path, texts, **options), "layout=")
    assert edges(h) == SHOP
