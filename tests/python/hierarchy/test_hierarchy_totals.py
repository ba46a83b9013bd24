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
