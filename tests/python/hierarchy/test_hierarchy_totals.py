"""Summary rows are skipped, and items that are only named like them are kept."""

import io

import pytest

from spiraltorch import Hierarchy


def labels(rows):
    table = "category,subcategory,sales\n" + rows.replace(" / ", "\n")
    return sorted(Hierarchy.read(io.StringIO(table)).labels)


@pytest.mark.parametrize(
    ("rows", "item"),
    [
        ("Care,Dento,3 / Care,Dento Total,5 / Care,Minty,4 / Home,Soap,2", "Dento Total"),
        ("Oil,Shell,3 / Oil,Total,9 / Gas,Total,2 / Gas,Eni,5", "Total"),
        ("Shell,Oil,3 / Total,,7 / Eni,Gas,5", "Total"),
    ],
)
def test_an_item_called_total_is_kept(rows, item):
    assert labels(rows).count(item) == rows.count(item)


@pytest.mark.parametrize(
    "rows",
    [
        "EU,DE,1 / EU,FR,2 / EU,Total,1.5 / AS,JP,4 / AS,Total,4",  # averages close every group
        "EU,DE,1 / EU,FR,2 / EU Total,,1.5 / AS,JP,4 / AS Total,,4 / Grand Total,,2.3",
        "EU,Total,3 / EU,DE,1 / EU,FR,2 / AS,Total,4 / AS,JP,4",  # sums may stand anywhere
        "Total,,7 / EU,DE,1 / EU,FR,2 / EU Total,,3 / AS,JP,4",
    ],
)
def test_summary_rows_are_skipped(rows):
    assert labels(rows) == ["AS", "DE", "EU", "FR", "JP"]


def read_edges(rows, titles="name,parent,sales"):
    return Hierarchy.read(io.StringIO(titles + "\n" + rows.replace(" / ", "\n")))


@pytest.mark.parametrize(
    "rows",
    [
        "Shell,,3 / Total,,5 / Eni,,4 / Oil,Shell,2 / Gas,Eni,1",
        "Eni,,4 / Gas,Eni,1 / Shell,,3 / Oil,Shell,2 / Total,,5",
        "Eni,,open / Gas,Eni,open / Shell,,open / Oil,Shell,open / Total,,open",
        "Shell,,1 / Oil,Shell,1 / Total,,1",
        "Shell,,3 / Oil,Shell,2 / Gas,Shell,1 / Shell Total,,9",
    ],
)
def test_a_root_called_total_is_kept(rows):
    assert sorted(read_edges(rows).nodes) == sorted(row.split(",")[0] for row in rows.split(" / "))


def test_a_root_called_total_is_kept_among_depths():
    h = read_edges("1,Eni,4 / 2,Gas,1 / 1,Total,5 / 1,Shell,3 / 2,Oil,2", "level,name,sales")
    assert h.roots() == ["Eni", "Total", "Shell"]


@pytest.mark.parametrize(
    "last", ["Total,,15,", "Total,,12,", "Total,,7,", "Total,,$15.00,all", "Shell Total,,3,"]
)
def test_a_root_that_sums_the_rows_the_roots_or_the_leaves_is_skipped(last):
    rows = "Shell,,8,a / Oil,Shell,2,b / Gas,Shell,1,c / Eni,,4,d / " + last
    assert read_edges(rows, "name,parent,sales,remark").nodes == ["Shell", "Oil", "Gas", "Eni"]
