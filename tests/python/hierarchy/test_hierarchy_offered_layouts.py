"""A first row of data is no header, and refusals print the options that give the tree."""

import io
from typing import Any

import pytest
from reading_advice import readings

from spiraltorch import Hierarchy


def read(rows: str, **options: Any) -> Hierarchy:
    return Hierarchy.read(io.StringIO(rows.replace(" / ", "\n")), **options)


def paths(h: Hierarchy) -> set[str]:
    return {h.path_text(leaf) for leaf in h.leaves()}


def test_a_title_word_beside_a_number_is_a_name() -> None:
    h = read("1,Shop / 11,Hats / 111,Caps / 12,Toys / 2,Web / 21,Bags")
    assert paths(h) == {"Shop > Hats > Caps", "Shop > Toys", "Web > Bags"}


def test_a_title_beside_a_year_is_a_header() -> None:
    h = read("Category,2023 / Assets,5 /   Cash,2 /   Stock,3 / Debts,4 /   Loans,4")
    assert paths(h) == {"Assets > Cash", "Assets > Stock", "Debts > Loans"}


LEVELS = [
    f"{top},{top} {group},{top} {group} {item}" for top in "AB" for group in "xy" for item in "mn"
]
WITH_STATUS = [f"{row},{'draft' if i % 3 else 'active'}" for i, row in enumerate(LEVELS)]
TREE = {row.replace(",", " > ") for row in LEVELS}


@pytest.mark.parametrize(
    ("rows", "tree"),
    [
        (" / ".join(WITH_STATUS), TREE),
        (" / ".join(["osa,laji,nimi,tila", *WITH_STATUS]), TREE),
        ("ryhma / A / A/B / A/B/C / E / E/F", {"A > B > C", "E > F"}),
        (
            "osa,nimi,tila / 1,Hats,0 / 2,Caps,1 / 3,Wool,2 / 4,Felt,2 / 5,Bags,1",
            {"Hats > Caps > Wool", "Hats > Caps > Felt", "Hats > Bags"},
        ),
    ],
)
def test_a_refusal_offers_the_tree(rows: str, tree: set[str]) -> None:
    assert tree in map(paths, readings(lambda **options: read(rows, **options), None))
