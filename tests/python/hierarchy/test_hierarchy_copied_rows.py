"""An id with two labels is refused in every format, unless another column tells the rows apart."""

import csv
import io
from pathlib import Path
from typing import Any

import pytest
from reading_advice import readings

from spiraltorch import Hierarchy

TITLES = ["id", "parent_id", "name", "source"]
ROWS = [["a", None, "Shop", "web"], ["b", "a", "Hats", "web"], ["c", "a", "Toys", "web"]]


def table_of(form: str, rows: list[list[Any]], folder: Path) -> Any:
    columns = {title: [row[c] for row in rows] for c, title in enumerate(TITLES)}
    if form == "pyarrow":
        return pytest.importorskip("pyarrow").table(columns)
    if form in ("pandas", "polars"):
        return pytest.importorskip(form).DataFrame(columns)

    path = folder / f"table.{form}"
    if form == "xlsx":
        book = pytest.importorskip("openpyxl").Workbook()
        for row in [TITLES, *rows]:
            book.active.append(row)
        book.save(path)
    else:
        with path.open("w", newline="") as file:
            csv.writer(file).writerows([TITLES, *rows])
    return path


@pytest.mark.parametrize("before", [0, 1500])  # rows; detection sees the first 1,000
@pytest.mark.parametrize("form", ["csv", "xlsx", "pyarrow", "pandas", "polars"])
def test_a_copied_row_is_no_synonym(form: str, before: int, tmp_path: Path) -> None:
    rows = ROWS + [[f"x{i}", "c", f"Toy {i}", "web"] for i in range(before)]
    copied = table_of(form, [*rows, ["b", "a", "Caps", "web"]], tmp_path)
    (plain,) = readings(lambda **options: Hierarchy.read(copied, **options), "another label")
    assert len(plain) == len(rows)

    h = Hierarchy.read(table_of(form, [*rows, ["b", "a", "Caps", "book"]], tmp_path))
    assert (h.label("b"), h.index("Caps")) == ("Hats", h.index("b"))


def read(rows: str, **options: Any) -> Hierarchy:
    return Hierarchy.read(io.StringIO(rows.replace(" / ", "\n")), **options)


def test_a_parent_with_two_labels_is_refused() -> None:
    rows = "id,name,parent_id,parent_name / 2,Hats,1,Shop / 3,Caps,1,Store / 4,Toys,2,Hats"
    (plain,) = readings(lambda **options: read(rows, **options), "'1' has another label")
    assert sorted(plain.edges_by_name()) == [("2", "1"), ("3", "1"), ("4", "2")]
    assert read(rows.replace("Store", "Shop")).path_text("3") == "Shop > Caps"


def test_a_row_of_synonyms_may_rename_its_parent() -> None:
    h = read(
        "id,name,parent_id,parent_name,market / 2,Hats,1,Shop,UK / 2,Mützen,1,Laden,DE"
        " / 3,Toys,1,Shop,UK / 3,Spiele,1,Laden,DE / 4,Caps,2,Hats,UK"
    )
    assert h.path_text("4") == "Shop > Hats > Caps"
