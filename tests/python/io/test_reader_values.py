"""Values that other programs write into workbooks, Arrow columns and OBO files."""

import datetime
import decimal
import zipfile

import pytest

import spiraltorch as st
from spiraltorch.embed import Hierarchy

# Excel 2013 and later write this second workbookPr.
EXTENSION = (
    b'<extLst><ext uri="{140A7094-0E35-4892-8432-C4D2E57EDEB5}" '
    b'xmlns:x15="http://schemas.microsoft.com/office/spreadsheetml/2010/11/main">'
    b'<x15:workbookPr chartTrackingRefBase="1"/></ext></extLst></workbook>'
)


def cell_text(folder, value, year=1900, number_format=None):
    openpyxl = pytest.importorskip("openpyxl")
    book = openpyxl.Workbook()
    if year == 1904:
        book.epoch = openpyxl.utils.datetime.CALENDAR_MAC_1904
    book.active.append(["child", "parent"])
    book.active.append([value, "all"])
    if number_format:
        book.active["A2"].number_format = number_format
    book.save(folder / "plain.xlsx")
    with zipfile.ZipFile(folder / "plain.xlsx") as a, zipfile.ZipFile(folder / "b.xlsx", "w") as b:
        for name in a.namelist():
            b.writestr(name, a.read(name).replace(b"</workbook>", EXTENSION))
    ((child, _),) = Hierarchy.read(folder / "b.xlsx").edges_by_name()
    return child


@pytest.mark.parametrize("year", [1900, 1904])
def test_dates_of_both_date_systems(tmp_path, year):
    assert cell_text(tmp_path, datetime.date(2024, 3, 15), year) == "2024-03-15"


@pytest.mark.parametrize(
    ("days", "number_format", "shown"),
    [
        (1.5, "[h]:mm:ss", "36:00:00"),
        (0.25, "[h]:mm:ss", "06:00:00"),
        (10 + 61 / 86400, "[Red][hh]:mm", "240:01:01"),
        (-0.5, "[mm]:ss", "-12:00:00"),
        (45366.5, "[Magenta]yyyy-mm-dd h:mm", "2024-03-15T12:00:00"),
    ],
)
def test_elapsed_times_are_no_dates(tmp_path, days, number_format, shown):
    assert cell_text(tmp_path, days, number_format=number_format) == shown


def test_a_polars_column_of_nulls():
    pl = pytest.importorskip("polars")
    frame = pl.DataFrame({"child": ["dog"], "parent": ["mammal"], "note": [None]})
    assert Hierarchy.from_edges(frame).edges_by_name() == [("dog", "mammal")]
    x = [None if i % 9 == 0 else i / 10 for i in range(60)]
    model = st.fit_table(pl.DataFrame({"x": x, "y": range(60), "note": None}), "y", epochs=1).model
    row = {"x": [None], "note": [None]}
    assert model.predict(pl.DataFrame(row)).values == model.predict(row).values


@pytest.mark.parametrize("scale", [0, 2, -3])
def test_decimal_ids_keep_all_digits(scale):
    pa = pytest.importorskip("pyarrow")
    ids = [10**17 + 1, 10**17 + 2, 10**5, 2**64, 10**32 - 1, -(2**100) - 1, 0]
    ids = [i * 10 ** max(-scale, 0) for i in ids]
    column = pa.array([decimal.Decimal(i) for i in ids], pa.decimal128(38, scale))
    tree = Hierarchy.from_edges(pa.table({"child": column, "parent": ["all"] * len(ids)}))
    assert tree.edges_by_name() == [(str(i), "all") for i in ids]


@pytest.mark.parametrize("text", ["0.05", "12.5", "-0.000001", "1234567890123456789.01"])
def test_decimal_fractions_keep_all_digits(text):
    pa = pytest.importorskip("pyarrow")
    column = pa.array([decimal.Decimal(text)], pa.decimal128(38, 6))
    with pytest.raises(st.FormatError, match=f"the number {text},"):
        Hierarchy.from_edges(pa.table({"child": column, "parent": ["all"]}))


def ontology(folder, tag, rest):
    terms = "".join(f"[Term]\nid: X:{i}! a term\n" for i in (1, 2, 3))
    (folder / "a.obo").write_text(f"format-version: 1.4\n{terms}{tag} X:1\n{tag} X:2{rest}\n")
    return Hierarchy.read(folder / "a.obo")


@pytest.mark.parametrize("tag", ["is_a:", "relationship: part_of"])
@pytest.mark.parametrize(
    "rest", ["! two", '{source="a"}', ' {comment="no gci_filler"}', " ! gci_filler"]
)
def test_an_obo_id_ends_at_a_comment_or_qualifier(tmp_path, tag, rest):
    tree = ontology(tmp_path, tag, rest)
    assert sorted(tree.edges_by_name()) == [("X:3", "X:1"), ("X:3", "X:2")]


@pytest.mark.parametrize("tag", ["is_a:", "relationship: part_of"])
def test_conditional_obo_edges_are_left_out_and_counted(tmp_path, tag):
    tree = ontology(tmp_path, tag, ' {a="}", gci_relation="part_of", gci_filler="X:9"}')
    assert tree.edges_by_name() == [("X:3", "X:1")]
    assert tree.report()["skipped"]["conditional edges"] == 1
