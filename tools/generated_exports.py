"""Generates exports in several files, each with its true hierarchy, for compare_readings.py.

An export is one tree in pages, in a file for each branch, level or year, or beside a file of
names. Some are independent trees, and some contradict each other.
"""

import csv
import dataclasses
import io
import itertools
import json
import random
from collections.abc import Callable, Iterable, Sequence
from typing import Any, NamedTuple

Node = tuple[str, ...]  # the labels from its root down
Rows = list[list[str]]  # the titles, and then the records


class Case(NamedTuple):
    kind: str
    files: dict[str, str]  # the texts by name
    options: dict[str, Any]
    truth: list[Node] | None = None  # all nodes in preorder, if the files have one right reading


ADJECTIVES = "Garden Office Travel Winter Marine Urban Wooden Steel Glass Paper Frozen Solar Silk"
NOUNS = "Tools Lamps Chairs Shoes Hats Bags Pans Ropes Tents Maps Books Toys Seeds Rugs Saws Cups"
NAMES = [f"{first} {last}" for first in ADJECTIVES.split() for last in NOUNS.split()]
SHARED_NAMES = ("Other", "Accessories", "Sale", "2023")
ID_TITLES = (
    ("id", "name", "parent_id"),
    ("id", "name", "parent"),
    ("employee_id", "name", "manager_id"),
    ("code", "label", "parent_code"),
)
NAME_TITLES = (("child", "parent"), ("name", "parent"), ("Account", "Parent Account"))
BY_NAME = ("names", "ids and names")  # layouts that cannot have namesakes
IN_ROW_ORDER = ("pivot", "depth", "depth with ids", "indented")
LEAVES_ONLY = ("levels", "pivot", "levels with ids")
PATHS = ("paths", "paths with ids", "paths alone", "parent_paths")
LAYOUTS = (*["ids"] * 4, *BY_NAME * 2, *IN_ROW_ORDER, "levels", "levels with ids", *PATHS, "codes")


@dataclasses.dataclass(frozen=True)
class Spelling:
    """How one file writes what its layout leaves open."""

    no_parent: str
    no_level: str
    separator: str
    first_depth: int
    indent: int

    @staticmethod
    def drawn(rng: random.Random) -> "Spelling":
        no_parent = rng.choice(["", "", "", "", "NULL", "0", "-1", "NA"])
        no_level, separator = rng.choice(["", "", "NA"]), rng.choice([" > ", " > ", "/"])
        return Spelling(no_parent, no_level, separator, rng.choice([0, 1]), rng.choice([2, 4]))


@dataclasses.dataclass(frozen=True)
class Source:
    """A tree with the ids of its nodes, and the way in which its tables are written."""

    tree: list[Node]
    ids: dict[Node, str]
    layout: str
    spelling: Spelling
    id_titles: tuple[str, str, str]
    name_titles: tuple[str, str]
    further: str | None  # the title of an unused column


def random_tree(rng: random.Random, names: list[str], roots: int, namesakes: bool) -> list[Node]:
    """Returns three or four levels in preorder, and removes their labels from `names`."""
    levels: list[list[Node]] = [[(names.pop(),) for _ in range(roots)]]
    for depth in range(1, rng.choice([3, 3, 4])):
        parents = [p for i, p in enumerate(levels[-1]) if i == 0 or rng.random() < 1.4 / depth]
        levels.append([])
        for parent in parents:
            own = [names.pop() for _ in range(rng.choice([2, 2, 3]))]
            shared = rng.choice(SHARED_NAMES)
            if namesakes and shared != parent[-1] and rng.random() < 0.35:
                own[-1] = shared
            levels[-1] += [(*parent, name) for name in own]
    return sorted(itertools.chain(*levels))


def numbered(rng: random.Random, nodes: list[Node], prefix: str = "") -> dict[Node, str]:
    order = rng.choice([nodes, sorted(nodes, key=len), rng.sample(nodes, len(nodes))])
    return {node: f"{prefix}{i + 1}" for i, node in enumerate(order)}


def random_source(rng: random.Random, layouts: Sequence[str] = LAYOUTS) -> Source:
    layout = rng.choice(layouts)
    namesakes = layout not in BY_NAME and rng.random() < 0.4
    tree = random_tree(rng, rng.sample(NAMES, len(NAMES)), rng.choice([1, 1, 2, 3]), namesakes)
    ids = numbered(rng, tree, rng.choice(["", "", "", "C"]))
    titles = rng.choice(ID_TITLES), rng.choice(NAME_TITLES)
    further = rng.choice([None, None, "updated", "status"])
    return Source(tree, ids, layout, Spelling.drawn(rng), *titles, further)


def prefixes(node: Node) -> list[Node]:
    return [node[: i + 1] for i in range(len(node))]


def cells_of(source: Source, node: Node) -> dict[str, str]:
    """Returns a node's record, by the titles of its columns."""
    own, ids, spelling = node[-1], source.ids, source.spelling
    mark = spelling.no_parent if source.layout == "ids" or spelling.no_parent == "NULL" else ""
    parent, depth = node[-2] if node[:-1] else mark, str(len(node) - 1 + spelling.first_depth)
    levels = range(1, max(map(len, source.tree)) + 1)
    match source.layout:
        case "ids":
            cells = ids[node], own, ids.get(node[:-1], mark)
            return dict(zip(source.id_titles, cells, strict=True))
        case "ids and names":
            return {"id": ids[node], "name": own, "parent": parent}
        case "names":
            return dict(zip(source.name_titles, (own, parent), strict=True))
        case "levels" | "pivot":
            gap = spelling.no_level if source.layout == "levels" else ""
            return {f"level{i}": "".join(node[i - 1 : i]) or gap for i in levels}
        case "levels with ids":
            titles = [f"level{i}_{what}" for i in levels for what in ("id", "name")]
            filled = [cell for above in prefixes(node) for cell in (ids[above], above[-1])]
            return dict(itertools.zip_longest(titles, filled, fillvalue=""))
        case "paths":
            return {"path": spelling.separator.join(node), "count": str(len(own) % 7)}
        case "paths with ids":
            return {"id": ids[node], "path": spelling.separator.join(node)}
        case "paths alone":
            return {"path": spelling.separator.join(node)}
        case "parent_paths":
            return {"name": own, "path": spelling.separator.join(node[:-1])}
        case "codes":
            code = ".".join(ids[above].lstrip("C") for above in prefixes(node))
            return {"code": code, "title": own}
        case "depth":
            return {"level": depth, "name": own}
        case "depth with ids":
            return {"id": ids[node], "name": own, "depth": depth}
        case _:
            indented = " " * spelling.indent * (len(node) - 1) + own
            return {"account": indented, "balance": f"{len(own)}.50"}


def table_of(source: Source, nodes: Iterable[Node]) -> Rows:
    inner = {node[:-1] for node in source.tree} if source.layout in LEAVES_ONLY else set()
    further = [source.further] if source.further else []
    out = [[*cells_of(source, source.tree[0]), *further]]
    before: Node = ()
    for node in nodes:
        if node in inner:
            continue
        row = list(cells_of(source, node).values())
        for i, above in enumerate(prefixes(node[:-1]) if source.layout == "pivot" else []):
            row[i] = "" if above == before[: i + 1] else row[i]
        size = len(node[-1])
        cells = {"updated": f"2024-03-{size:02}", "status": "active" if size % 3 else "draft"}
        out.append(row + [cells[title] for title in further])
        before = node
    return out


def as_csv(rows: Iterable[Iterable[object]], delimiter: str = ",") -> str:
    out = io.StringIO()
    csv.writer(out, delimiter=delimiter, lineterminator="\n").writerows(rows)
    return out.getvalue()


def as_records(rows: Rows) -> list[dict[str, object]]:
    values = [[int(cell) if cell.isdigit() else cell or None for cell in row] for row in rows[1:]]
    return [dict(zip(rows[0], row, strict=True)) for row in values]


def as_pandas_would(rows: Rows) -> str:
    """pandas writes a column of integers as floats if it has a gap."""
    columns = [list(column) for column in zip(*rows, strict=True)]
    for column in columns:
        if "" in column and all(cell.isdigit() for cell in column[1:] if cell):
            column[1:] = [cell and f"{cell}.0" for cell in column[1:]]
    return as_csv(zip(*columns, strict=True))


WRITERS: dict[str, tuple[str, Callable[[Rows], str]]] = {  # with their suffixes
    "CSV": ("csv", as_csv),
    "TSV": ("tsv", lambda rows: as_csv(rows, "\t")),
    "pandas": ("csv", as_pandas_would),
    "JSON Lines": ("jsonl", lambda rows: "".join(json.dumps(r) + "\n" for r in as_records(rows))),
    "wrapped JSON": ("json", lambda rows: json.dumps({"data": as_records(rows)}) + "\n"),
    "no header": ("csv", lambda rows: as_csv(rows[1:])),
}


def in_pages(rng: random.Random, stem: str, rows: Rows, count: int, writer: str) -> dict[str, str]:
    """Cuts a table into about `count` files. The last may be very short."""
    size = -(-(len(rows) - 1) // count)
    if count > 1 and rng.random() < 0.3:
        size = max(1, len(rows) - rng.randint(2, 3))
    out: dict[str, str] = {}
    for begin in range(1, len(rows), size):
        own = writer if writer != "one header" else "no header" if out else "CSV"
        suffix, write = WRITERS[own]
        out[f"{stem}-{len(out)}.{suffix}"] = write([rows[0], *rows[begin : begin + size]])
    return out


def in_groups(rng: random.Random, kind: str, source: Source, groups: Iterable[list[Node]]) -> Case:
    """Writes a file for each group. In some exports, each file has its own spelling."""
    are_alike = rng.random() < 0.6
    files = {}
    for i, nodes in enumerate(groups):
        own = source
        if not are_alike:
            own = dataclasses.replace(source, spelling=Spelling.drawn(rng))
            if source.layout in ("levels", "pivot"):
                own = dataclasses.replace(own, layout=rng.choice(["levels", "pivot"]))
            if source.layout == "ids and names":
                layout = rng.choice(["ids", "ids and names"])
                own = dataclasses.replace(own, layout=layout, id_titles=("id", "name", "parent"))
            if rng.random() < 0.15:
                own = dataclasses.replace(own, further=rng.choice([None, "updated", "status"]))
        files[f"part-{i}.csv"] = as_csv(table_of(own, nodes))
    return Case(f"{kind} of {source.layout}", files, {}, source.tree)


def pages(rng: random.Random) -> Case:
    source = random_source(rng)
    nodes = source.tree
    if source.layout not in IN_ROW_ORDER and rng.random() < 0.6:
        nodes = list(source.ids)
    writer = rng.choice([*WRITERS, "CSV", "CSV", "one header"])
    files = in_pages(rng, "page", table_of(source, nodes), rng.choice([2, 2, 3, 6]), writer)
    return Case(f"pages of {source.layout}", files, {}, source.tree)


def branches(rng: random.Random) -> Case:
    """A file for each root, or for each child of the only root, which it may restate."""
    source = random_source(rng)
    roots: list[Node] = [node for node in source.tree if len(node) == 1]
    top = 1 if len(roots) > 1 else 2
    tops = [node for node in source.tree if len(node) == top]
    groups = [[node for node in source.tree if node[:top] == first] for first in tops]
    if top == 2:
        is_restated = source.layout in IN_ROW_ORDER or rng.random() < 0.6
        groups = [roots + group for group in groups] if is_restated else [*groups, roots]
    return in_groups(rng, "branches", source, groups)


def levels(rng: random.Random) -> Case:
    source = random_source(rng, ["ids", *BY_NAME, "paths with ids", "parent_paths", "codes"])
    groups = itertools.groupby(sorted(source.tree, key=len), key=len)
    return in_groups(rng, "levels", source, [list(nodes) for _, nodes in groups])


def years(rng: random.Random) -> Case:
    """A file for each year, with its new rows or with all rows so far."""
    source = random_source(rng)
    born: dict[Node, int] = {(): 0}
    for node in source.tree:
        own = rng.randint(1, 2) if node[:-1] and rng.random() < 0.25 else 0
        born[node] = max(own, born[node[:-1]])
    if source.layout in IN_ROW_ORDER or rng.random() < 0.5:
        groups = [[node for node in source.tree if born[node] <= year] for year in range(3)]
        return in_groups(rng, "snapshots", source, groups)
    groups = [[node for node in source.tree if born[node] == year] for year in range(3)]
    return in_groups(rng, "new rows", source, groups)


def foreign_keys(rng: random.Random) -> Case:
    """The tables of a database, one for each level. Their ids may each count from 1."""
    source = random_source(rng, ["names"])
    tables, ids = rng.choice([2, 3]), dict(source.ids)
    tree = [node for node in source.tree if len(node) <= tables]
    restart, is_uniform = rng.random() < 0.3, rng.random() < 0.6
    words = ("category", "subcategory", "product")
    files = {}
    for depth, group in itertools.groupby(sorted(tree, key=len), key=len):
        nodes, word = list(group), words[depth - 1]
        ids.update(numbered(rng, nodes) if restart else {})
        titles = [f"{word}_id", f"{word}_name", f"{words[depth - 2]}_id"]
        rows = [["id", "name", "category_id"] if is_uniform else titles]
        rows += [[ids[node], node[-1], ids.get(node[:-1], "")] for node in nodes]
        files[f"{word}.csv"] = as_csv(row[: 2 if depth == 1 else 3] for row in rows)
    own, parent = ("id", "category_id") if is_uniform else ("subcategory_id", "category_id")
    options = rng.choice([{}, {"columns": [own, parent]}, {"parents": [parent]}])
    return Case("foreign keys" + " that restart" * restart, files, options, tree)


def names_apart(rng: random.Random) -> Case:
    """Edges between ids, and a table of their names. Either may be in pages."""
    source = random_source(rng, ["ids"])
    ids = source.ids
    titles = rng.choice([["id", "parent_id"], ["child_id", "parent_id"], ["source", "target"]])
    edges = [[ids[n], ids.get(n[:-1], "")] for n in source.tree if n[:-1] or titles[0] == "id"]
    names = [["id", rng.choice(["name", "label"])], *([ids[node], node[-1]] for node in ids)]
    if rng.random() < 0.2:  # the table of names also has each node's root
        roots = ["root_id", *(ids[node[:1]] for node in ids)]
        names = [[root, *row] for root, row in zip(roots, names, strict=True)]
    files: dict[str, str] = {}
    for stem, rows in ("edges", [titles, *edges]), ("names", names):
        writer = rng.choice(["CSV", "CSV", "CSV", *WRITERS])
        files |= in_pages(rng, stem, rows, rng.choice([1, 1, 2, 3]), writer)
    options = {"columns": titles} if rng.random() < 0.3 else {}
    return Case("a file of names", files, options, source.tree)


def given_columns(rng: random.Random) -> Case:
    """Pages of edges whose columns the caller names, also where the titles say nothing."""
    source = random_source(rng, ["ids", "ids and names"])
    if source.layout == "ids" and rng.random() < 0.6:
        source = dataclasses.replace(
            source, id_titles=("id", "name", rng.choice(["up", "unit_id"]))
        )
    case = in_groups(rng, "pages", source, [source.tree[0::2], source.tree[1::2]])
    own, name, parent = table_of(source, [])[0][:3]
    choices: list[dict[str, Any]] = [
        {"columns": [own, parent]},
        {"columns": [0, 2]},
        {"columns": [own, parent], "label": name},
        {"columns": [name, parent], "id": own},
        {"parents": [parent]},
        {"id": own},
        {"label": rng.choice([name, []])},
    ]
    return case._replace(options=rng.choice(choices))


def restarts(rng: random.Random) -> Case:
    """Independent trees, each numbered from 1. If the ids name the nodes, a refusal is right."""
    source = random_source(rng, ["ids", "ids and names", "levels with ids", "depth with ids"])
    names, prefix = rng.sample(NAMES, len(NAMES)), rng.choice(["", "", "C"])
    files, truth = {}, []
    for i in range(rng.choice([2, 2, 3])):
        tree = random_tree(rng, names, 1, False)
        own = dataclasses.replace(source, tree=tree, ids=numbered(rng, tree, prefix))
        files[f"shop-{i}.csv"] = as_csv(table_of(own, tree))
        truth += tree
    return Case(f"restarts of {source.layout}", files, {}, sorted(truth))


def revisions(rng: random.Random) -> Case:
    """Two snapshots, between which a leaf with an id was moved or renamed."""
    source = random_source(rng, ["ids", "depth with ids"])
    old = max(source.tree, key=len)
    new = rng.choice([(*old[:-1], "Renamed"), (*old[:-2], old[-1])])
    ids = {new if node == old else node: own for node, own in source.ids.items()}
    later = dataclasses.replace(source, tree=sorted(ids), ids=ids)
    files = {f"year-{i}.csv": as_csv(table_of(s, s.tree)) for i, s in enumerate([source, later])}
    return Case(f"revisions of {source.layout}", files, {})


def labelled_levels(rng: random.Random) -> Case:
    """Levels with ids and labels. Short paths are padded, and ids may count within their parent."""
    source = random_source(rng, ["levels with ids"])
    kind = rng.choice(["{}", "{}", "{} (total)", "NA", "", "All of it", "no padding"])
    if kind == "no padding" or rng.random() < 0.3:
        siblings = itertools.groupby(sorted(source.tree, key=lambda n: n[:-1]), lambda n: n[:-1])
        ids = {node: str(i + 1) for _, nodes in siblings for i, node in enumerate(nodes)}
        source = dataclasses.replace(source, ids=ids)
    rows = table_of(dataclasses.replace(source, further=None), source.tree)
    for row in rows[1:] if kind != "no padding" else []:
        end = len(list(filter(None, row)))
        row[end:] = [row[end - 2], kind.format(row[end - 1])] * ((len(row) - end) // 2)
    files = in_pages(rng, "page", rows, rng.choice([1, 1, 2]), "CSV")
    return Case(f"labelled levels, padded with '{kind}'", files, {}, source.tree)


KINDS = {  # with their weights
    pages: 8,
    branches: 5,
    levels: 2,
    years: 4,
    foreign_keys: 2,
    names_apart: 3,
    given_columns: 2,
    restarts: 1,
    revisions: 1,
    labelled_levels: 2,
}


def random_export(rng: random.Random) -> Case:
    return rng.choices(list(KINDS), list(KINDS.values()))[0](rng)
