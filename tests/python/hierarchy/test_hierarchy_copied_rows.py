"""An id with two labels is refused in every format, unless the labels are said to be synonyms."""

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
    copied = table_of(form, [*rows, ["b", "a", "Caps", "book"]], tmp_path)
    plain, h = readings(lambda **options: Hierarchy.read(copied, **options), "another label")
    assert len(plain) == len(rows)
    assert (h.label("b"), h.index("Caps")) == ("Hats", h.index("b"))


def read(rows: str, **options: Any) -> Hierarchy:
    return Hierarchy.read(io.StringIO(rows.replace(" / ", "\n")), **options)


def test_a_parent_with_two_labels_is_refused() -> None:
    rows = "id,name,parent_id,parent_name / 2,Hats,1,Shop / 3,Caps,1,Store / 4,Toys,2,Hats"
    plain, _ = readings(lambda **options: read(rows, **options), "'1' has another label")
    assert sorted(plain.edges_by_name()) == [("2", "1"), ("3", "1"), ("4", "2")]
    assert read(rows.replace("Store", "Shop")).path_text("3") == "Shop > Caps"


def test_a_row_of_synonyms_may_rename_its_parent() -> None:
    h = read(
        "id,name,parent_id,parent_name,market / 2,Hats,1,Shop,UK / 2,Mützen,1,Laden,DE"
        " / 3,Toys,1,Shop,UK / 3,Spiele,1,Laden,DE / 4,Caps,2,Hats,UK",
        synonyms=True,
    )
    assert h.path_text("4") == "Shop > Hats > Caps"


@pytest.mark.parametrize("labels", [("Screw 14057", "Hinge 1680"), ("Item 139599", "Item 322382")])
def test_labels_with_one_fnv_hash_differ(labels: tuple[str, str]) -> None:
    rows = "id,name,parent / 1,Parts,NULL / 2,{},1 / 2,{},1 / 3,Nut,1".format(*labels)
    _, h = readings(lambda **options: read(rows, **options), "another label")
    assert h.index(labels[1]) == h.index("2")


def test_rows_with_languages_need_no_option() -> None:
    h = read("id,name,parent,language / 1,Shop,,en / 2,Hats,1,en / 2,Mützen,1,de")
    assert h.index("Mützen") == h.index("Hats")


def test_only_given_weights_of_a_repeated_edge_add_up(tmp_path: Path) -> None:
    def weights(h: Hierarchy) -> list[float]:
        return [weight for _, _, weight in h.edges]

    pairs = [("Saws", "Tools"), ("Saws", "Tools")]
    assert weights(read("child,parent / Saws,Tools / Saws,Tools")) == [1]
    assert weights(read("child,parent / Caf\u00e9,Shop / Cafe\u0301,Shop")) == [1]
    assert weights(Hierarchy.read(io.StringIO("digraph { a -> b; a -> b; a -> c }"))) == [1, 1]
    assert weights(Hierarchy.from_edges(pairs)) == [1]
    assert weights(read("child,parent,weight / Saws,Tools,1 / Saws,Tools,2")) == [3]
    assert weights(Hierarchy.from_edges([(*pair, 1) for pair in pairs])) == [2]

    (tmp_path / "a.csv").write_text("child,parent\nSaws,Tools\n")
    (tmp_path / "b.csv").write_text("hyponym,hypernym\nSaws,Tools\n")
    assert weights(Hierarchy.read(tmp_path)) == [1]
