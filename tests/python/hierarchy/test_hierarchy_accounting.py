"""Each record gives an edge or a node, or the report counts it exactly once."""

import json
import random

import pyarrow as pa
import pytest
from cli_walk import run

import spiraltorch as st
from spiraltorch import Hierarchy

pytestmark = pytest.mark.filterwarnings("ignore::RuntimeWarning")


class Tree:
    """A random tree in depth-first order. A node is its path of numbers from the root."""

    def __init__(self, seed):
        self.random = random.Random(seed)
        self.nodes = list(self.below((1,)))

    def below(self, node):
        yield node
        for i in range(self.random.randint(2, 3) if len(node) < 3 else 0):
            yield from self.below((*node, i + 1))

    def children(self, node):
        return [other for other in self.nodes if other[:-1] == node]

    def row_number(self, node):
        return self.nodes.index(node) if node else -1


def name(node):
    return "".join("_abc"[i] for i in node).title() + "s" if node else ""


def code(node):
    return "".join(map(str, node))


def path(node):
    return [name(node[: i + 1]) for i in range(len(node))]


def padded(cells, width):
    return [*cells, *[""] * (width - len(cells))]


# For each layout: the titles, the columns to read, and the row of a node.
LAYOUTS = {
    "edges": ("child,parent", [0, 1], lambda t, n: [name(n), name(n[:-1])]),
    "levels": ("level1,level2,level3", [0, 1, 2], lambda t, n: padded(path(n), 3)),
    "paths": ("path", [0], lambda t, n: [" > ".join(path(n))]),
    "parent_paths": ("path,name", [0, 1], lambda t, n: [" > ".join(path(n[:-1])), name(n)]),
    "codes": ("code,title", [0, 1], lambda t, n: [code(n), name(n)]),
    "depth": ("level,part,title", [0, 1, 2], lambda t, n: [len(n), code(n), name(n)]),
    "indented": ("account", [0], lambda t, n: ["  " * (len(n) - 1) + name(n)]),
    "stairs": (
        "section,division,group,title",
        [0, 1, 2, 3],
        lambda t, n: [*padded([""] * (len(n) - 1) + [code(n)], 3), name(n)],
    ),
    "children": ("", [0], lambda t, n: padded([name(n), *map(name, t.children(n))], 4)),
    "triples": ("child,relation,parent", [0, 1, 2], lambda t, n: [name(n), "is_a", name(n[:-1])]),
    "parent_rows": ("name,row", [0, 1], lambda t, n: [name(n), t.row_number(n[:-1])]),
    "closure": ("descendant,ancestor", [0, 1], lambda t, n: [name(n), name(n[:-1] or n)]),
    "prefixed_paths": ("top,path", [0, 1], lambda t, n: [path(n)[0], " > ".join(path(n)[1:])]),
}


def counted(hierarchy):
    report = hierarchy.report()
    # The entry of a root marker counts cells of records that give a node.
    rows = (count for reason, count in report["skipped"].items() if "(marks roots)" not in reason)
    return report["records_without_node"] + sum(rows)


def labelled_edges(hierarchy):
    return {(hierarchy.label(c), hierarchy.label(p)) for c, p in hierarchy.edges_by_name()}


def saved(folder, lines, name="table.csv"):
    (folder / name).write_text("".join(f"{line}\n" for line in lines), encoding="utf-8")
    return folder / name


def test_the_table_has_every_layout(tmp_path):
    with pytest.raises(ValueError, match="choose one of") as refusal:
        Hierarchy.read(saved(tmp_path, ["a,b"]), layout="unknown")
    listed = str(refusal.value).partition("choose one of ")[2].partition(".")[0]
    assert listed.split(", ") == list(LAYOUTS)


@pytest.mark.parametrize("seed", range(12))
@pytest.mark.parametrize("layout", LAYOUTS)
def test_the_counts_add_up_to_the_records(tmp_path, layout, seed):
    titles, columns, row_of = LAYOUTS[layout]
    tree = Tree(seed)
    nodes = [n for n in tree.nodes if layout != "children" or tree.children(n)]
    unread = "" if layout == "children" else ",7"
    header = f"{titles},price"
    needed = [",".join(map(str, row_of(tree, node))) + unread for node in nodes]

    # Lines that say nothing new. Row numbers would count repeated rows, so those come last.
    idle = ["", "# a comment"]
    if titles:
        idle.append("," * titles.count(",") + unread)
    if titles and layout != "paths":
        idle.append(header)
    if layout == "triples":
        idle.append("Abs,see_also,Aas,7")
    if layout == "closure":
        idle += ["Aaas,As,7", "Aas,Aas,7"]
    lines = needed[:3]
    for line in needed[3:]:
        lines.append(line)
        if tree.random.random() < 0.4:
            lines.append(tree.random.choice(idle if layout == "parent_rows" else [*idle, line]))
    lines += [needed[-1]] * tree.random.randint(0, 2)

    file = saved(tmp_path, [header, *lines] if titles else lines)
    hierarchy = Hierarchy.read(file, layout=layout, columns=columns, header=bool(titles))
    assert labelled_edges(hierarchy) == {(name(n), name(n[:-1])) for n in tree.nodes[1:]}
    assert len(needed) + counted(hierarchy) == len(lines)


# Tables whose layout is detected. A row that gives nothing ends in "!".
DETECTED = {
    "roots twice": "child,parent / a, / b,a / a,! / c,a / b,!",
    "own parent": "child,parent / a,a / b,a / b,b! / a,a! / c,b",
    "null markers": "id,parent_id,name / 1,NULL,A / 2,1,B / 2,NULL,B! / 3,1,C / 1,,A!",
    "history": "id,parent_id,name / 1,,A / 2,1,B / 3,1,C / 3,2,C / 3,2,C! / 4,1,D",
    "floats": "id,parent_id / 1, / 2,1.0 / 3,2.0 / 4,2.0 / 4,2.0!",
    "lists": "id,parent / a, / b,a / c,a / d,b|c / d,b! / d,c|b! / e,d|a",
    "two parents": "id,father,mother / 1,0,0 / 2,0,0 / 3,1,2 / 4,3,0 / 3,1,2! / 5,3,2",
    "parents alone": "parent,child / Toys, / Food,Fruit / Food,! / Toys,! / Fruit,! / Food,Nuts",
    "lists of children": "id,name,children / a,A,b|c / b,B,d / c,C, / d,D, / d,D,!",
    "totals": "region,country,sales / EU,DE,1 / EU,FR,2 / EU,Total,3! / AS,JP,4 / AS,Total,4!",
    "padding": "level1,level2,level3 / A,B,C / A,B,D / A,E, / A,E,E! / F,G,H",
    "shared part": "level,part no,name / 0,P1,Bike / 1,P2,Wheel / 2,P3,Spoke / 1,P4,Trailer / "
    "2,P2,Wheel / 3,P3,Spoke!",
    "two forms of a letter": "child,parent / \u00e9,a / b,a / e\u0301,a! / c,b",
    "above the header": "Our shop,! / child,parent / a, / b,a / c,a",
}


@pytest.mark.parametrize("case", DETECTED)
def test_each_idle_row_is_counted_once(tmp_path, case):
    rows = DETECTED[case]
    hierarchy = Hierarchy.read(saved(tmp_path, rows.replace("!", "").split(" / ")))
    assert counted(hierarchy) == rows.count("!")


def test_an_outline_counts_its_repeated_lines(tmp_path):
    outline = saved(tmp_path, ["animal", "  dog", "  cat", "", "  dog", "animal", "  owl"], "o.txt")
    assert counted(Hierarchy.read(outline)) == 3


def test_the_counts_of_several_files_are_added(tmp_path):
    first = saved(tmp_path, ["child,parent", "b,a", "", "c,a", "c,a"], "first.csv")
    second = saved(tmp_path, ["child,parent", "d,b", "", "", "e,b", "e,b"], "second.csv")
    report = Hierarchy.read([first, second]).report()
    assert (report["skipped"], report["records_without_node"]) == ({"blank": 3}, 2)


def bill(titles, rows=24, nothing="", is_other=lambda i: i % 4 == 3):
    """A bill of materials whose rows have their child in one of two columns, and its edges."""
    edges = [(f"X{i}", f"P{i % 6}") for i in range(rows)]
    cells = [
        (p, *((nothing, c) if is_other(i) else (c, nothing))) for i, (c, p) in enumerate(edges)
    ]
    return [dict(zip(titles.split(), row, strict=True)) for row in cells], set(edges)


def as_csv(folder, records):
    return saved(folder, [",".join(records[0]), *(",".join(r.values()) for r in records)])


def merged(records, nothing=""):
    """Follows the advice."""
    parent, one, other = records[0]
    return [{parent: r[parent], one: r[one] if r[one] != nothing else r[other]} for r in records]


@pytest.mark.parametrize(
    ("titles", "nothing"),
    [
        ("parent_product_id child_material_id child_component_id", ""),
        ("parent_product_id child_material_id child_component_id", "NULL"),
        ("Parent Child Component", ""),
        ("parent_id material_id component_id", ""),
        ("parent child_a child_b", "-"),
    ],
)
def test_children_in_a_second_column_are_refused(tmp_path, titles, nothing):
    records, edges = bill(titles, nothing=nothing)
    with pytest.raises(st.FormatError, match="(6|18) children.*merge these columns") as refusal:
        Hierarchy.read(as_csv(tmp_path, records))
    assert all(f"'{title}'" in str(refusal.value) for title in titles.split()[1:])

    whole = Hierarchy.read(as_csv(tmp_path, merged(records, nothing)))
    assert (set(whole.edges_by_name()), whole.report()["warnings"]) == (edges, [])


@pytest.mark.parametrize("form", ["csv", "json", "arrow"])
def test_such_rows_are_found_beyond_the_first_thousand(tmp_path, form):
    records, _ = bill("parent child_a child_b", 1500, is_other=lambda i: i >= 1400)
    source = as_csv(tmp_path, records)
    if form == "json":
        source = saved(tmp_path, map(json.dumps, records), "table.jsonl")
    with pytest.raises(st.FormatError, match="100 children"):
        Hierarchy.read(pa.Table.from_pylist(records) if form == "arrow" else source)


def test_the_summary_and_info_show_the_count(tmp_path):
    file = as_csv(tmp_path, bill("parent child_a child_b", is_other=lambda i: i >= 18)[0])
    given = {"columns": ["child_a"], "parents": ["parent"]}
    assert "6 records without a node of their own" in Hierarchy.read(file, **given).summary()
    facts = run("info", str(file), "--columns", "child_a", "--parent-columns", "parent").out
    lines = [" ".join(line.split()) for line in facts.splitlines()]
    assert "records_without_node 6" in lines
    assert any("merge these columns" in line for line in lines)


def test_a_refusal_of_such_rows_gives_the_same_advice(tmp_path):
    file = as_csv(tmp_path, bill("parent child_a child_b")[0])
    with pytest.raises(st.FormatError, match=r"'child_b' instead of 'child_a'.*merge"):
        Hierarchy.read(file, columns=("child_a", "parent"))


@pytest.mark.parametrize(
    "rows",
    [
        "parent,child / Food,Fruit / Toys, / Food,Nuts",
        "parent,child,notes / Food,Fruit, / Toys,,none yet / Games,,sold out / Food,Nuts,",
        "parent,child,comment / Food,Fruit, / Toys,,none yet / Games,,sold out / Food,Nuts,",
    ],
)
def test_a_parent_without_children_is_a_quiet_root(tmp_path, rows):
    hierarchy = Hierarchy.read(saved(tmp_path, rows.split(" / ")))
    assert "Toys" in hierarchy.roots()
    assert (counted(hierarchy), hierarchy.report()["warnings"]) == (0, [])
