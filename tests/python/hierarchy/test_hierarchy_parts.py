"""The parts of one export, which are read as one table."""

import itertools
import json
from pathlib import Path
from typing import Any

import pytest

from spiraltorch.hierarchy import Hierarchy

SHOES = ["Men,Shoes,Brogues\nMen,Shirts,Polo\n", "Women,Shoes,Pumps\nWomen,Dresses,Maxi\n"]
SHOE_PATHS = {row.replace(",", ">") for part in SHOES for row in part.split()}
LEVELS = "category,subcategory,product\n"


def read(folder: Path, parts: list[str], suffix: str = ".csv", **options: Any) -> Hierarchy:
    for number, part in enumerate(parts):
        (folder / f"part-{number}{suffix}").write_text(part)
    return Hierarchy.read(folder, **options)


def leaf_paths(h: Hierarchy) -> set[str]:
    def below(node: str) -> list[str]:
        paths = [path for child in h.children(node) for path in below(child)]
        return [f"{h.label(node)}>{path}" for path in paths] or [h.label(node)]

    return {path for root in h.roots() for path in below(root)}


@pytest.mark.parametrize("header", [LEVELS, "An export\n\n" + LEVELS, ""])
def test_namesakes_in_two_parts_stay_apart(tmp_path: Path, header: str) -> None:
    options = {} if header else {"layout": "levels", "header": False}
    assert leaf_paths(read(tmp_path, [header + part for part in SHOES], **options)) == SHOE_PATHS


def test_a_shared_first_line_of_unknown_words_is_read_once(tmp_path: Path) -> None:
    parts = ["foo,bar\nDog,Mammal\nCat,Mammal\n", "foo,bar\n", "foo,bar\nMammal,Animal\n"]
    assert leaf_paths(read(tmp_path, parts)) == {"Animal>Mammal>Dog", "Animal>Mammal>Cat"}


@pytest.mark.parametrize("as_one_object", [False, True])
def test_parts_in_json(tmp_path: Path, as_one_object: bool) -> None:
    def as_json(part: str) -> str:
        titles, rows = LEVELS.strip().split(","), [row.split(",") for row in part.split()]
        records = [dict(zip(titles, row, strict=True)) for row in rows]
        return json.dumps({"data": records} if as_one_object else records)

    assert leaf_paths(read(tmp_path, [as_json(part) for part in SHOES], ".json")) == SHOE_PATHS


def test_the_relation_is_chosen_for_all_parts(tmp_path: Path) -> None:
    rows = ["dog,is_a,mammal\ncat,is_a,mammal\n", "paw,part_of,cat\n", "mammal,is_a,animal\n"]
    parts = ["subject,predicate,object\n" + part for part in rows]
    assert leaf_paths(read(tmp_path, parts)) == {"animal>mammal>dog", "animal>mammal>cat"}
    assert leaf_paths(read(tmp_path, parts, relation="part_of")) == {"cat>paw"}


def test_a_part_may_have_only_roots_or_only_its_header(tmp_path: Path) -> None:
    rows = ["1,,Shop\n", "", "2,1,Tools\n3,2,Saws\n", "# the rest\n4,1,Food\n"]
    h = read(tmp_path, ["id,parent_id,name\n" + part for part in rows])
    assert leaf_paths(h) == {"Shop>Tools>Saws", "Shop>Food"}
    assert h.report()["skipped"] == {"comments": 1, "empty tables": 1}


def test_parts_of_parent_paths(tmp_path: Path) -> None:
    parts = ["name,path\nBoots,Shop > Men\n", "name,path\nPumps,Shop > Women\n"]
    h = read(tmp_path, parts, layout="parent_paths")
    assert leaf_paths(h) == {"Shop>Men>Boots", "Shop>Women>Pumps"}


def test_parts_of_a_list_of_codes(tmp_path: Path) -> None:
    rows = ["1,Farming\n11,Crops\n111,Rice\n", "112,Oats\n12,Animals\n121,Sheep\n"]
    h = read(tmp_path, ["code,title\n" + part for part in rows])
    assert leaf_paths(h) == {"Farming>Crops>Rice", "Farming>Crops>Oats", "Farming>Animals>Sheep"}


def test_the_root_of_a_part_stays_apart_from_a_namesake_in_another(tmp_path: Path) -> None:
    h = read(tmp_path, [LEVELS + part for part in (*SHOES, "Shop,Men,Hats\n")])
    assert leaf_paths(h) == {*SHOE_PATHS, "Shop>Men>Hats"}


def test_a_root_stays_apart_from_a_namesake_in_its_own_part(tmp_path: Path) -> None:
    parts = ["Toys,Cars,Vans\nPets,Toys,Balls\n", "Toys,Dolls,Rag\nPets,Food,Seeds\n"]
    expected = {row.replace(",", ">") for part in parts for row in part.split()}
    assert leaf_paths(read(tmp_path, [LEVELS + part for part in parts])) == expected


HOME = {"Home>Kitchen>Pans", "Home>Kitchen>Pots", "Home>Bath"}
GARDEN = {"Garden>Tools>Rakes", "Garden>Plants"}


@pytest.mark.parametrize("order", [1, -1])
@pytest.mark.parametrize(
    ("header", "home", "garden"),
    [
        (LEVELS, "Home,Kitchen,Pans|,,Pots|,Bath,", "Garden,Tools,Rakes|Garden,Plants,"),
        (
            "level,name\n",
            "0,Home|1,Kitchen|2,Pans|2,Pots|1,Bath",
            "0,Garden|1,Tools|2,Rakes|1,Plants",
        ),
        (
            "path,count\n",
            "Home > Kitchen > Pans,1|Home > Kitchen > Pots,2|Home > Bath,2",
            "Garden/Tools,1|Garden/Tools/Rakes,2|Garden/Plants,2",
        ),
        (
            "level,name\n",
            "L0,Home|L1,Kitchen|L2,Pans|L2,Pots|L1,Bath",
            "L0,Garden|L1,Tools|L2,Rakes|L1,Plants",
        ),
        (
            "account,balance\n",
            "Home,1|  Kitchen,2|    Pans,3|    Pots,4|  Bath,5",
            "Garden,1|    Tools,2|        Rakes,3|    Plants,4",
        ),
        (
            LEVELS,
            "Home,Kitchen,Pans|Home,Kitchen,Pots|Home,Bath,",
            "Garden,Tools,Rakes|Garden,Plants,Plants",
        ),
        (
            "id,parent_id,name\n",
            "1,,Home|2,1.0,Kitchen|3,,Garden|4,3.0,Tools",
            "5,2,Pans|6,2,Pots|7,1,Bath|8,4,Rakes|9,3,Plants",
        ),
    ],
    ids=[
        "blank levels",
        "depths",
        "separator",
        "named depths",
        "indents",
        "padding",
        "floats",
    ],
)
def test_each_file_keeps_its_convention(
    tmp_path: Path, header: str, home: str, garden: str, order: int
) -> None:
    parts = [header + rows.replace("|", "\n") for rows in (home, garden)][::order]
    assert leaf_paths(read(tmp_path, parts)) == HOME | GARDEN


@pytest.mark.parametrize(
    ("header", "first", "second"),
    [
        (LEVELS, "Home,Bath,|,Kitchen,Pans", ",,Pots|Garden,Tools,Rakes|,Plants,"),
        (
            "level,name\n",
            "0,Home|1,Bath|1,Kitchen|2,Pans",
            "2,Pots|0,Garden|1,Tools|2,Rakes|1,Plants",
        ),
        (
            "level,name\n",
            "0,Garden|1,Plants|1,Tools|2,Rakes|0,Home|1,Bath|1,Kitchen",
            "2,Pans|2,Pots",
        ),
    ],
    ids=["blank levels", "depths", "only one depth"],
)
def test_a_part_may_continue_the_branch_of_the_one_before(
    tmp_path: Path, header: str, first: str, second: str
) -> None:
    parts = [header + rows.replace("|", "\n") for rows in (first, second)]
    assert leaf_paths(read(tmp_path, parts)) == HOME | GARDEN


@pytest.mark.parametrize("order", [1, -1])
@pytest.mark.parametrize(
    ("first", "second", "expected"),
    [
        ("1,A,|2,B,1|3,C,1", "4,D,|5,E,D|6,F,E", "A>B A>C D>E>F"),
        ("1,A,|2,B,1|3,C,1|7,G,1|8,H,7|9,I,3", "4,D,|5,E,D|6,F,E", "A>B A>C>I A>G>H D>E>F"),
        ("1,A,NA|2,B,1|3,C,NA|4,D,3", "5,E,-1|6,F,5|7,G,-1|8,H,7", "A>B C>D E>F G>H"),
        ("1,A,|2,B,1|3,C,1", "5,D,2|6,E,2", "A>B>D A>B>E A>C"),
        ("1,A,|2,B,A|3,C,A", "5,D,B|6,E,B", "A>B>D A>B>E A>C"),
    ],
    ids=["ids and names", "mostly ids", "markers", "ids of others", "names of others"],
)
def test_each_file_keeps_its_way_to_write_parents(
    tmp_path: Path, first: str, second: str, expected: str, order: int
) -> None:
    parts = ["id,name,parent\n" + rows.replace("|", "\n") for rows in (first, second)][::order]
    assert leaf_paths(read(tmp_path, parts)) == set(expected.split())


@pytest.mark.parametrize("order", list(itertools.permutations(range(3))), ids=str)
@pytest.mark.parametrize(
    ("rows", "expected"),
    [
        ("1,A,|2,B,A|3,C,B 4,D,3|5,E,2 6,F,D|7,G,A", "A>B>C>D>F A>B>E A>G"),
        ("1,A,|2,B,1|3,C,2 4,D,C|5,E,D|6,F,E 7,G,6|8,H,1", "A>B>C>D>E>F>G A>H"),
        ("1,A,|2,B, 3,C,A|4,D,B 5,E,1|6,F,2", "A>C A>E B>D B>F"),
        ("1,A,|2,B,1|3,C,2 4,D,|5,E,D 6,F,3|7,G,1", "A>B>C>F A>G D>E"),
        ("1,A,0|2,B,0 0,C,A|4,D,B 5,E,C|6,F,D", "A>C>E B>D>F"),
        ("1,A,|2,B,A|3,C,2|4,D,B 5,E,D|6,F,A 7,G,E", "A>B>C A>B>D>E>G A>F"),
    ],
    ids=[
        "mostly names",
        "mostly ids",
        "shared roots",
        "a tree between",
        "an id like a marker",
        "both in one part",
    ],
)
def test_parts_refer_to_each_other_by_id_and_by_name(
    tmp_path: Path, rows: str, expected: str, order: tuple
) -> None:
    parts = ["id,name,parent\n" + rows.split()[i].replace("|", "\n") for i in order]
    assert leaf_paths(read(tmp_path, parts)) == set(expected.split())


@pytest.mark.parametrize("marker", ["-1", "NA", "ROOT"])
def test_parts_with_mixed_parents_keep_their_marker_of_roots(tmp_path: Path, marker: str) -> None:
    rows = [f"1,A,{marker}\n2,B,A\n3,C,B\n", f"4,D,3\n5,E,2\n6,X,{marker}\n"]
    h = read(tmp_path, ["id,name,parent\n" + part for part in rows])
    assert leaf_paths(h) == {"A>B>C>D", "A>B>E", "X"}


def test_a_part_that_restates_the_root_may_restart_its_depths(tmp_path: Path) -> None:
    rows = ["1,Shop\n2,Men\n3,Ties\n", "0,Shop\n1,Toys\n", "1,Shop\n2,Food\n"]
    h = read(tmp_path, ["level,name\n" + part for part in rows])
    assert leaf_paths(h) == {"Shop>Men>Ties", "Shop>Toys", "Shop>Food"}


def test_a_group_that_would_close_a_cycle_is_no_id(tmp_path: Path) -> None:
    rows = ["1,A,3\n", "2,B,A\n3,C,B\n4,D,B\n"]  # the group "3" has no row
    h = read(tmp_path, ["id,name,parent\n" + part for part in rows])
    assert leaf_paths(h) == {"3>A>B>C", "3>A>B>D"}


def test_a_given_id_names_the_nodes_beside_another_column_of_ids(tmp_path: Path) -> None:
    rows = ["1,A,\n2,B,A\n3,C,B\n4,D,C\n5,E,A\n", "6,F,2\n"]
    h = read(tmp_path, ["id,name,parent\n" + part for part in rows], id="name")
    assert set("ABCDEF") <= set(h.nodes)


@pytest.mark.parametrize("is_one_file", [False, True])
def test_given_ids_resolve_parents_by_id_and_by_name(tmp_path: Path, is_one_file: bool) -> None:
    rows = ["1,A,\n2,B,A\n3,C,B\n", "4,D,3\n5,E,2\n", "6,F,D\n7,G,A\n"]
    parts = ["id,name,parent\n" + part for part in (["".join(rows)] if is_one_file else rows)]
    h = read(tmp_path, parts, columns=("name", "parent"), id="id")
    assert leaf_paths(h) == {"A>B>C>D>F", "A>B>E", "A>G"}


@pytest.mark.parametrize("order", list(itertools.permutations(range(3))), ids=str)
def test_a_part_of_roots_leaves_the_others_their_ways(tmp_path: Path, order: tuple) -> None:
    rows = ["1,A,\n2,B,\n", "3,C,1.0\n4,D,2.0\n5,E,3.0\n", "6,F,1\n7,G,6\n8,H,2\n"]
    h = read(tmp_path, ["id,name,parent\n" + rows[i] for i in order])
    assert leaf_paths(h) == {"A>C>E", "A>F>G", "B>D", "B>H"}


@pytest.mark.parametrize("order", [1, -1])
@pytest.mark.parametrize("last", ["Toys", "Garden>Hoses"])
def test_a_part_of_one_json_record_is_a_row(tmp_path: Path, last: str, order: int) -> None:
    def lines(paths: list[str]) -> str:
        levels = ["level1", "level2", "level3", "level4"]
        records = [dict(itertools.zip_longest(levels, path.split(">"))) for path in paths]
        return "".join(json.dumps(record) + "\n" for record in records)

    paths = ["Home>Pans>Woks>Large", "Home>Pots", "Garden>Rakes"]
    h = read(tmp_path, [lines(paths), lines([last])][::order], ".jsonl")
    assert leaf_paths(h) == {*paths, last}


def test_maps_from_children_to_parents_join_a_list_of_edges(tmp_path: Path) -> None:
    edges = [{"child": "Woks", "parent": "Pans"}, {"child": "Lids", "parent": "Pots"}]
    parts = [{"Pans": "Home", "Pots": "Home"}, {"Mats": "Home", "Rugs": "Mats"}, edges]
    h = read(tmp_path, [json.dumps(part) for part in parts], ".json")
    assert leaf_paths(h) == {"Home>Pans>Woks", "Home>Pots>Lids", "Home>Mats>Rugs"}


def test_namesakes_with_other_parents_are_refused_as_parents(tmp_path: Path) -> None:
    rows = ["1,Men,\n2,Shoes,Men\n3,Brogues,Shoes\n", "4,Women,\n5,Shoes,Women\n6,Pumps,Shoes\n"]
    with pytest.raises(ValueError, match="ambiguous, with 'Shoes'"):
        read(tmp_path, ["id,name,parent\n" + part for part in rows])


def test_a_part_with_ids_may_continue_the_branch_of_the_one_before(tmp_path: Path) -> None:
    header = "level1_id,level1_name,level2_id,level2_name,level3_id,level3_name\n"
    parts = ["1,A,2,B,3,C\n,,,,4,D\n,,5,E,6,F\n", ",,,,7,G\n8,H,9,I,10,J\n,,,,11,K\n,,12,L,13,M\n"]
    h = read(tmp_path, [header + part for part in parts])
    assert leaf_paths(h) == {"A>B>C", "A>B>D", "A>E>F", "A>E>G", "H>I>J", "H>I>K", "H>L>M"}


def test_parts_whose_ids_count_within_each_parent(tmp_path: Path) -> None:
    header = "level1_id,level1_name,level2_id,level2_name,level3_id,level3_name\n"
    parts = [
        "1,A,1,B,1,C\n1,A,1,B,2,D\n1,A,2,E,1,F\n1,A,2,E,2,G\n",
        "2,H,1,I,1,J\n2,H,1,I,2,K\n2,H,2,L,1,M\n2,H,2,L,2,N\n",
    ]
    expected = {">".join(row.split(",")[1::2]) for part in parts for row in part.split()}
    assert leaf_paths(read(tmp_path, [header + part for part in parts])) == expected


def test_parts_with_blank_levels_may_restate_their_group(tmp_path: Path) -> None:
    parts = ["Home,Kitchen,Pans\n,,Pots\n,Bath,Taps\n", "Home,Hall,Mats\n,,Taps\n"]
    expected = {"Kitchen>Pans", "Kitchen>Pots", "Bath>Taps", "Hall>Mats", "Hall>Taps"}
    h = read(tmp_path, [LEVELS + part for part in parts])
    assert leaf_paths(h) == {f"Home>{path}" for path in expected}
    assert h.report()["edges"] == len(h) - 1 == 8


@pytest.mark.parametrize("last", ["Hats", "Shoes"])
def test_snapshots_with_depths(tmp_path: Path, last: str) -> None:
    year = "level,name\n0,Shop\n1,Men\n2,Shoes\n1,Women\n"
    h = read(tmp_path, [year, year, f"{year}2,{last}\n"])
    assert leaf_paths(h) == {"Shop>Men>Shoes", f"Shop>Women>{last}"}
    assert len(h) == 5


def test_a_snapshot_with_other_titles_is_not_taken_for_labels(tmp_path: Path) -> None:
    year = "id,name,depth\n1,Shop,0\n2,Men,1\n3,Shoes,2\n4,Women,1\n"
    last = year.replace("depth", "level") + "5,Hats,2\n"
    assert leaf_paths(read(tmp_path, [year, year, last])) == {"Shop>Men>Shoes", "Shop>Women>Hats"}


def test_row_numbers_count_in_their_own_file(tmp_path: Path) -> None:
    parts = ["name,row\nanimal,-1\ndog,0\n", "name,row\nplant,-1\noak,0\n"]
    h = read(tmp_path, parts, layout="parent_rows")
    assert leaf_paths(h) == {"animal>dog", "plant>oak"}


def test_a_number_with_other_parents_in_two_parts_is_refused(tmp_path: Path) -> None:
    parts = ["id,parent_id\n1,\n2,1\n3,1\n", "id,parent_id\n1,\n2,1\n3,2\n"]
    with pytest.raises(ValueError, match=r"part-1\.csv: '3' has another parent"):
        read(tmp_path, parts)


@pytest.mark.parametrize(
    ("header", "first", "second"),
    [
        ("level1_id,level1_name,level2_id,level2_name", "1,A,2,B\n1,A,3,C", "1,X,2,Y\n1,X,4,Z"),
        ("id,path,name", "1,1,A\n2,1/2,B\n3,1/3,C", "1,1,X\n2,1/2,Y\n4,1/4,Z"),
    ],
)
def test_a_number_with_other_labels_in_two_parts_is_refused(
    tmp_path: Path, header: str, first: str, second: str
) -> None:
    with pytest.raises(ValueError, match=r"part-1\.csv, line 2.*'1' has another label"):
        read(tmp_path, [f"{header}\n{rows}\n" for rows in (first, second)])
    second = second.replace("X", "A").replace("Y", "B")
    h = read(tmp_path, [f"{header}\n{rows}\n" for rows in (first, second)])
    assert leaf_paths(h) == {"A>B", "A>C", "A>Z"}


def test_an_error_names_its_part_and_line(tmp_path: Path) -> None:
    parts = ["child,parent,weight\ndog,mammal,1\n", "child,parent,weight\ncat,mammal,1\na,b,c\n"]
    with pytest.raises(ValueError, match=r"part-1\.csv, line 3"):
        read(tmp_path, parts, layout="edges", columns=[0, 1, 2])


def test_general_warnings_describe_only_the_joined_hierarchy(tmp_path: Path) -> None:
    parts = ["child,parent\nCheese,Shop\nCHEESE,Shop\n", "child,parent\nBread,Shop\n"]
    with pytest.warns(RuntimeWarning, match="CHEESE"):
        assert len(read(tmp_path, parts).report()["warnings"]) == 1
