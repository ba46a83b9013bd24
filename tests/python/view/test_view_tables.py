"""Which node a table's record tells of, and how its cells are read."""

import json
import re
import subprocess
import sys

import pytest

from spiraltorch.embed import Hierarchy, HierarchyEmbedding


def rows(page, column):
    """Each node's name and what the page has of a column."""
    data = json.loads(re.search(r'<script id="data"[^>]*>(.*?)</script>', page, re.DOTALL)[1])
    return list(zip(data["names"], data["cells"][column], strict=True))


def cells(page, column):
    return dict(rows(page, column))


@pytest.mark.parametrize("trained", [False, True])
def test_a_record_tells_of_the_child_whatever_stands_first(tmp_path, trained):
    """In a chain there are as many parents as children, and in a net there can be more."""
    chain = [("Ann", "Bob"), ("Bob", "Cid"), ("Cid", "Dan")]
    net = [("mammal", "cat"), ("pet", "cat"), ("hunter", "cat"), ("animal", "mammal")]
    for pairs in (chain, net):
        table = tmp_path / "t.csv"
        lines = [f"{parent},{child},about {child}\n" for parent, child in pairs]
        table.write_text("".join(["parent,child,note\n", *lines]))
        hierarchy = Hierarchy.read(table)
        if trained:
            embedding = HierarchyEmbedding(dim=2, epochs=1, burn_in=0)
            embedding.fit(hierarchy)
            page = embedding.view_html(hierarchy, table=table, text="note")
        else:
            page = hierarchy.view_html(table=table, text="note")
        told = {name: note for name, note in cells(page, "text").items() if note}
        assert told == {child: f"about {child}" for _, child in pairs}


def test_a_column_of_some_children_names_no_records(tmp_path):
    table = tmp_path / "t.csv"
    table.write_text("team,largest part,note\nall,a,1\na,c,2\nb,,3\nc,,4\n")
    teams = Hierarchy.from_edges([("a", "all"), ("b", "all"), ("c", "a")])
    assert cells(teams.view_html(table=table, text="note"), "text") == dict(
        zip(["all", "a", "b", "c"], "1234", strict=True)
    )


def test_equal_names_under_different_parents(tmp_path):
    table = tmp_path / "t.csv"
    table.write_text(
        "region,country,city,people\nEurope,France,Paris,7\nEurope,France,Other,5\n"
        "Asia,Japan,Tokyo,9\nAsia,Japan,Other,3\n"
    )
    places = Hierarchy.read(table)
    sizes = rows(places.view_html(table=table, size="people"), "size")
    assert [row for row in sorted(sizes) if row[1]] == [
        ("Other", 3), ("Other", 5), ("Paris", 7), ("Tokyo", 9)]  # fmt: skip


@pytest.mark.parametrize(
    "text",
    [
        'name,parent,pay\na,,900\nb,a,"52,000"\nc,a,"$3,000.50"\n',
        "name;parent;pay\na;;900\nb;a;52.000,00\nc;a;3000,5\n",
    ],
)
def test_numbers_as_people_write_them(tmp_path, text):
    table = tmp_path / "t.csv"
    table.write_text(text)
    staff = Hierarchy.read(table)
    assert cells(staff.view_html(table=table, size="pay"), "size") == {
        "a": 900, "b": 52000, "c": 3000.5}  # fmt: skip


def test_colours_read_the_same_numbers(tmp_path):
    names = "abcdefghij"
    table = tmp_path / "t.csv"
    table.write_text("name;pay\n" + "".join(f"{n};{k},5\n" for k, n in enumerate(names)))
    staff = Hierarchy.from_edges([(name, "a") for name in names[1:]])
    found = cells(staff.view_html(table=table, colour="pay"), "colour")
    assert {name: float(cell) for name, cell in found.items()} == {
        name: k + 0.5 for k, name in enumerate(names)
    }


def test_a_table_without_names_of_columns(tmp_path):
    table = tmp_path / "t.csv"
    table.write_text("b,a,1\nc,a,2\n")
    tree = Hierarchy.from_edges([("b", "a"), ("c", "a")])
    with pytest.raises(IndexError, match="got column 'pay' of a table that names none, expected 0"):
        tree.view_html(table=table, size="pay")
    assert cells(tree.view_html(table=table, size="2"), "size") == {"a": 0, "b": 1, "c": 2}


def test_a_hierarchy_of_other_nodes_is_named(tmp_path):
    one, other = (HierarchyEmbedding(dim=2, epochs=1, burn_in=0) for _ in range(2))
    tree = Hierarchy.from_edges([("b", "a"), ("c", "a")])
    one.fit(tree)
    other.fit(Hierarchy.from_edges([("b", "a")]))
    with pytest.raises(IndexError, match="hierarchy: got the node 'c', .* of 2 nodes"):
        one.view(tmp_path / "view.html", tree, beside=other)


def test_the_commands_table_is_read_as_its_hierarchy(tmp_path):
    table = tmp_path / "staff.csv"
    table.write_bytes("name,boss,team\nZoë,,Köln\nAnn,Zoë,Köln\n".encode("cp1252"))
    command = [sys.executable, "-m", "spiraltorch", "view", table, "--encoding", "windows-1252"]
    page = tmp_path / "staff.html"
    done = subprocess.run(
        [*command, "--colour", "team", "--out", page], capture_output=True, text=True
    )
    assert done.returncode == 0, done.stderr
    assert cells(page.read_text(encoding="utf-8"), "colour") == {"Zoë": "Köln", "Ann": "Köln"}


def test_a_notebook_shows_what_has_no_picture_as_text():
    assert Hierarchy.from_edges([("a", "b"), ("b", "a")])._repr_html_() is None
