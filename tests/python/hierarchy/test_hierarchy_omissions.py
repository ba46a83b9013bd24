"""A reading names what it left out, and the options that it suggests include that."""

from __future__ import annotations

import ast
import random
import re
from pathlib import Path
from typing import Any

import networkx as nx
import pytest
from reading_advice import SPELLINGS, advised, readings

import spiraltorch as st
from spiraltorch.hierarchy import Hierarchy

Edges = list[tuple[str, str]]
pytestmark = pytest.mark.filterwarnings("ignore::RuntimeWarning")


def saved(folder: Path, rows: str, name: str = "table.csv") -> Path:
    """`rows` are separated by " / "."""
    (folder / name).write_text(rows.replace(" / ", "\n") + "\n", encoding="utf-8")
    return folder / name


def labelled(hierarchy: Hierarchy) -> Edges:
    return sorted((hierarchy.label(p), hierarchy.label(c)) for c, p in hierarchy.edges_by_name())


def edges(groups: str) -> Edges:
    """ "a>b,c b>d" has the edges (a, b), (a, c) and (b, d)."""
    pairs = [group.split(">") for group in groups.split()]
    return sorted((parent, child) for parent, some in pairs for child in some.split(","))


def advice(message: str) -> dict[str, Any]:
    """The first options that a message spells out."""
    if SPELLINGS.search(message):
        return advised(message)[0]
    found = re.search(r"(?:layout|columns)=.*", message)
    assert found, message
    call = ast.parse(f"read({found[0]})", mode="eval").body
    assert isinstance(call, ast.Call)
    return {str(keyword.arg): ast.literal_eval(keyword.value) for keyword in call.keywords}


OMITTED = {
    "between, with namesakes below": (
        "department,aisle,category,product / Food,Cold,Dairy,Milk / Food,Cold,Other,Ham / "
        "Food,Dry,Other,Penne / Food,Dry,Other,Rice / Home,Wet,Other,Soap / Home,Paper,Other,Roll",
        "'aisle'",
        "Food>Cold,Dry Cold>Dairy,Other Dry>Other Home>Wet,Paper Wet>Other Paper>Other Dairy>Milk "
        "Other>Ham,Penne,Rice,Soap,Roll",
    ),
    "between, with rows for inner nodes": (
        "department,aisle,category / Food,, / Food,Cold, / Food,Cold,Milk / Food,Cold,Ham / "
        "Food,Dry, / Food,Dry,Rice / Home,, / Home,Paper, / Home,Paper,Rolls",
        "'aisle'",
        "Food>Cold,Dry Cold>Milk,Ham Dry>Rice Home>Paper Paper>Rolls",
    ),
    "above paths": (
        "Department,Team,Duty category / Office,Finance,Bills > Send / Office,Finance,Bills > Check"
        " / Office,People,Jobs > Hire / Works,Upkeep,Pumps > Clean / Works,Upkeep,Pumps > Mend",
        "'Department'.*'Team'",
        "Office>Finance,People Finance>Bills Bills>Send,Check People>Jobs Jobs>Hire Works>Upkeep "
        "Upkeep>Pumps Pumps>Clean,Mend",
    ),
    "a closure without titles for it": (
        "child,parent / Seats,Shop / Stools,Seats / Stools,Shop",
        "transitive closure",
        "Shop>Seats Seats>Stools",
    ),
}


@pytest.mark.parametrize(("rows", "named", "expected"), OMITTED.values(), ids=OMITTED)
def test_the_advice_includes_the_omission(
    tmp_path: Path, rows: str, named: str, expected: str
) -> None:
    path = saved(tmp_path, rows)
    try:
        (message,) = Hierarchy.read(path).report()["warnings"]
        assert "closure" in message
    except st.FormatError as refusal:
        message = str(refusal)
    assert re.search(named, message)
    whole = Hierarchy.read(path, **advice(message))
    assert labelled(whole) == edges(expected)
    assert not whole.report()["warnings"]
    assert labelled(Hierarchy.read(path, **whole.report()["options"])) == edges(expected)


@pytest.mark.parametrize("has_inner_rows", [False, True])
@pytest.mark.parametrize("unknown", range(4))
def test_read_loses_no_level_in_silence(tmp_path: Path, unknown: int, has_inner_rows: bool) -> None:
    titles = ["department", "category", "subcategory", "product"]
    titles[unknown] = "ryhmä"
    for seed in range(5):
        rng = random.Random(seed)
        paths: list[list[str]] = [[]]
        rows = []
        for letter in "ABCD":
            paths = [
                [*path, f"{path[-1] if path else ''}{letter}{'xyz'[i]}"[::-1]]
                for path in paths
                for i in range(rng.randint(2, 3))
            ]
            rows += paths if has_inner_rows or letter == "D" else []
        lines = [",".join(row + [""] * (4 - len(row))) for row in [titles, *sorted(rows)]]
        try:
            report = Hierarchy.read(saved(tmp_path, " / ".join(lines))).report()
        except st.FormatError:
            continue
        assert report["depth"] == 3 or "'ryhmä'" in "".join(report["warnings"]), seed


def test_read_does_not_warn_of_attributes(tmp_path: Path) -> None:
    rng = random.Random(0)
    rows = ["category,subcategory,product,colour,price,added,in stock"]
    for i in range(200):
        attributes = f"{rng.choice(['red', 'blue', 'green'])},{i}.5,{i % 12 + 1}/2/21,yes"
        rows.append(f"group {i // 50},kind {i // 10},item {i},{attributes}")
    assert Hierarchy.read(saved(tmp_path, " / ".join(rows))).report()["warnings"] == []


def test_read_refuses_to_skip_rows_for_a_relation_by_chance(tmp_path: Path) -> None:
    rows = " / ".join(f"shelf{i},p{29 + i // 3},room{i // 6},east" for i in range(12))
    path = saved(tmp_path, rows)
    both = readings(lambda **options: Hierarchy.read(path, **options), "9 rows would be skipped")
    assert [len(h.edges) for h in both] == [12, 3]


@pytest.mark.parametrize(
    "columns", [["ancestor", "descendant"], ["ancestor", "descendant", "depth"]]
)
def test_read_closure_table_gives_the_direct_edges(tmp_path: Path, columns: list[str]) -> None:
    for seed in range(5):
        rng = random.Random(seed)
        pairs = [(f"n{p}", f"n{c}") for c in range(1, 20) for p in rng.choices(range(c), k=2)]
        graph = nx.transitive_reduction(nx.DiGraph(pairs))
        rows = [
            ",".join([above, below, str(depth)][: len(columns)])
            for above, depths in nx.all_pairs_shortest_path_length(graph)
            for below, depth in depths.items()
        ]
        closure = Hierarchy.read(saved(tmp_path, " / ".join([",".join(columns), *rows])))
        assert labelled(closure) == sorted(graph.edges), seed


READ = {
    "codes with labels": (
        "code_level_1,label_level_1,code_level_2,label_level_2 / A,Boats,A.1,Canoes / "
        "A,Boats,A.2,Yachts / B,Carts,B.1,Barrows / B,Carts,B.2,Wagons",
        {},
        "Boats>Canoes,Yachts Carts>Barrows,Wagons",
    ),
    "a title that begins like a code": (
        "Beroepen 2024, / Cijfer,Omschrijving / A,Farming / 01,Crops / 01.1,Grain / 01.2,Fruit / "
        "B,Mining / 05,Coal / 05.1,Lignite / C,Making / 10,Food / 10.1,Meat",
        {},
        "Farming>Crops Crops>Grain,Fruit Mining>Coal Coal>Lignite Making>Food Food>Meat",
    ),
    "an alternative label after the preferred one": (
        "uri,broader,prefLabel@en,altLabel / v:1,,Tools,Implements / v:2,v:1,Saws,Blades",
        {},
        "Tools>Saws",
    ),
    "paths with colons": (
        "id,full_name / 1,Assets / 2,Assets : Cash / 3,Assets : Cash : Till / 4,Debts",
        {"layout": "paths"},
        "Assets>Cash Cash>Till",
    ),
    "a name with the separator of its path": (
        "name,path / Music, / AC/DC,Music / Live,Music/AC/DC / Jazz,Music",
        {"layout": "parent_paths", "columns": ["path", "name"]},
        "Music>AC/DC,Jazz AC/DC>Live",
    ),
}


@pytest.mark.parametrize(("rows", "options", "expected"), READ.values(), ids=READ)
def test_read_gives_the_edges(
    tmp_path: Path, rows: str, options: dict[str, Any], expected: str
) -> None:
    assert labelled(Hierarchy.read(saved(tmp_path, rows), **options)) == edges(expected)


def test_read_parent_paths_warns_of_a_split_name(tmp_path: Path) -> None:
    path = saved(tmp_path, "name,path / Live,Music/AC/DC / AC/DC,Music / Jazz,Music")
    with pytest.warns(RuntimeWarning, match="'AC/DC' contains the separator"):
        Hierarchy.read(path, layout="parent_paths", columns=["path", "name"])


def test_read_refuses_paths_with_a_common_end(tmp_path: Path) -> None:
    path = saved(tmp_path, "Hats > Women / Shirts > Women", "paths.txt")
    with pytest.raises(st.FormatError, match="format='arrows'.*format='paths'"):
        Hierarchy.read(path)
    assert labelled(Hierarchy.read(path, format="paths")) == edges("Hats>Women Shirts>Women")
    assert labelled(Hierarchy.read(path, format="arrows")) == edges("Women>Hats,Shirts")


def test_read_many_lines_with_a_common_end_as_edges_with_a_warning(tmp_path: Path) -> None:
    path = saved(tmp_path, " / ".join(f"{name} > Women" for name in "abcdefghij"), "paths.txt")
    with pytest.warns(RuntimeWarning, match="format='paths'"):
        assert Hierarchy.read(path).roots() == ["Women"]
    assert Hierarchy.read(path, format="paths").roots() == list("abcdefghij")


def test_read_suggests_the_columns_of_a_parts_list(tmp_path: Path) -> None:
    parts = edges(
        "BIKE>WHEEL,FRAME,BOLT CART>WHEEL,TRAY,BOLT TRIKE>WHEEL,FRAME,BOLT BARROW>WHEEL,TRAY "
        "SCOOTER>WHEEL,BOLT WHEEL>SPOKE,BOLT FRAME>TUBE,BOLT"
    )
    path = saved(tmp_path, " / ".join(["Kit ID,Piece ID,Qty", *(f"{a},{b},2" for a, b in parts)]))
    upwards, downwards = readings(lambda **options: Hierarchy.read(path, **options), "parents")
    assert labelled(downwards) == parts
    assert upwards.is_ancestor("WHEEL", "BIKE")


@pytest.mark.parametrize(
    ("rows", "reason"),
    [
        ("country,capital / Peru,Lima / Chad,Ndjamena / Fiji,Suva", "both are unique"),
        ("town,warmth / Ulm,3.5 / Bonn,3.5 / Kiel,1.5", "an attribute of the first"),
        ("box,mouse,rank / 1,blue,a / 1,red,b / 2,red,a", "the table has other columns"),
    ],
)
def test_read_says_why_it_refuses_a_table(tmp_path: Path, rows: str, reason: str) -> None:
    with pytest.raises(st.FormatError, match=reason):
        Hierarchy.read(saved(tmp_path, rows))


def test_read_refuses_concepts_without_an_id(tmp_path: Path) -> None:
    rows = "id,parent,prefLabel@en,altLabel@en / 1,,Tools, / 2,1,Saws,Blades"
    with pytest.raises(st.FormatError, match="2 of the first 4 rows have texts.*'id'"):
        Hierarchy.read(saved(tmp_path, rows + " / ,,,Cutters / ,,Hammers,"))
