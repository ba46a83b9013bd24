"""A random tree in any layout, format and number of files is read as that tree, or else refused
with options that give it."""

import csv
import itertools
import json
import random

import openpyxl
import pytest
import yaml
from reading_advice import advised

import spiraltorch as st
from spiraltorch import Hierarchy

pytestmark = pytest.mark.filterwarnings("ignore::RuntimeWarning")

WORDS = [
    a + b + "n"
    for a in ("Ka", "Lo", "Mi", "Ru", "Ve", "Zo")
    for b in ["ba", "do", "fi", "gu", "ja"]
]
SEEDS = range(12)
DEPTH = 3


def random_tree(rng, has_namesakes):
    """The path of each node, in preorder. Every node has siblings, so none can be padding."""
    names, level = rng.sample(WORDS, len(WORDS)), [()]
    tree, used = [], []
    for depth in range(DEPTH):
        below = []
        for parent in level if depth < 2 else level[:1] + rng.sample(level[1:], 2):
            own = [names.pop() for _ in range(rng.randint(2, 3))]
            if has_namesakes and used and rng.random() < 0.5:
                own[0] = rng.choice(used)
            below += [(*parent, name) for name in own]
        used += [node[-1] for node in below]
        tree, level = tree + below, below
    return sorted(tree)


def rows_of(layout, tree):
    """The titles, and then the records."""
    ids = {node: str(i + 1) for i, node in enumerate(tree)}
    inner = {node[:-1] for node in tree}
    leaves = [node for node in tree if node not in inner]

    def number(node):  # among its siblings
        return str([other for other in tree if other[:-1] == node[:-1]].index(node) + 1)

    def steps(node):
        return [node[: i + 1] for i in range(len(node))]

    def code(node):
        return ".".join(map(number, steps(node)))

    def padded(cells, width=DEPTH):
        return [*cells, *[""] * (width - len(cells))]

    def shown(before, node):  # a pivot table writes each group once
        return ["" if step == before[: len(step)] else step[-1] for step in steps(node)]

    tables = {
        "edges": ("name parent", [[n[-1], "".join(n[-2:-1])] for n in tree]),
        "ids": ("id name parent_id", [[ids[n], n[-1], ids.get(n[:-1], "")] for n in tree]),
        "source and target": ("source target", [n[-2:] for n in tree if n[:-1]]),
        "triples": ("child relation parent", [[n[-1], "is a", n[-2]] for n in tree if n[:-1]]),
        "closure": (
            "ancestor descendant depth",
            [[a[-1], n[-1], str(len(n) - len(a))] for n in tree for a in steps(n)],
        ),
        "children": (
            "id name children",
            [[ids[n], n[-1], "|".join(ids[c] for c in tree if c[:-1] == n)] for n in tree],
        ),
        "levels": ("category subcategory product", [padded(n) for n in leaves]),
        "an unknown level": ("department aisle product", [padded(n) for n in leaves]),
        "numbered levels": ("taso1 taso2 taso3", [padded(n) for n in leaves]),
        "pivot": (
            "level1 level2 level3",
            [padded(shown(*pair)) for pair in itertools.pairwise([(), *leaves])],
        ),
        "restarting numbers": (
            "level1_no level1 level2_no level2 level3_no level3",
            [padded([c for s in steps(n) for c in (number(s), s[-1])], 6) for n in leaves],
        ),
        "paths": ("id path", [[ids[n], " > ".join(n)] for n in tree]),
        "parent_paths": ("name path", [[n[-1], " > ".join(n[:-1])] for n in tree]),
        "codes": ("code title", [[code(n), n[-1]] for n in tree]),
        "depth": ("level name", [[str(len(n)), n[-1]] for n in tree]),
        "indented": ("account balance", [["  " * len(n[1:]) + n[-1], "1.5"] for n in tree]),
        "stairs": (
            "section group class title",
            [[*padded([*[""] * len(n[1:]), "K" + code(n)]), n[-1]] for n in tree],
        ),
    }
    titles, records = tables[layout]
    return titles.split(), records


# These cannot have namesakes. A level of an unknown title is found only if few names recur.
BY_NAME = ["edges", "source and target", "triples", "closure", "an unknown level"]
LAYOUTS = [
    *BY_NAME,
    *["ids", "children", "levels", "numbered levels", "pivot"],
    *["restarting numbers", "paths", "parent_paths", "codes", "depth", "indented", "stairs"],
]


def write_table(folder, kind, titles, pages):
    if kind == "xlsx":
        book = openpyxl.Workbook()
        for number, page in enumerate(pages):
            sheet = book.create_sheet() if number else book.active
            for row in [titles, *page]:
                sheet.append([cell or None for cell in row])
        book.save(folder / "book.xlsx")
        return
    for number, page in enumerate(pages):
        records = [dict(zip(titles, row, strict=True)) for row in page]
        with open(folder / f"page-{5 * number}.{kind.split()[0]}", "w", newline="") as file:
            if kind == "jsonl":
                file.writelines(json.dumps(record) + "\n" for record in records)
            elif kind == "json":
                json.dump({"data": records}, file)
            else:
                header = [] if number and kind == "csv with one header" else [titles]
                csv.writer(file, delimiter="\t" if kind == "tsv" else ",").writerows(header + page)


def paths_of(h):
    def below(node, above):
        path = (*above, h.label(node))
        return [path, *(rest for child in h.children(node) for rest in below(child, path))]

    return sorted(path for root in h.roots() for path in below(root, ()))


def check(source, tree, seed):
    try:
        found = [Hierarchy.read(source)]
    except st.FormatError as refusal:
        found = [Hierarchy.read(source, **options) for options in advised(refusal)]
        assert found, (seed, str(refusal))
    assert tree in [paths_of(h) for h in found if len(h) == len(tree)], (seed, found[0].summary())


@pytest.mark.parametrize("kind", ["csv", "tsv", "csv with one header", "jsonl", "json", "xlsx"])
@pytest.mark.parametrize("layout", LAYOUTS)
def test_a_table_in_pages(tmp_path, layout, kind):
    for seed in SEEDS[: 3 if kind == "xlsx" else None]:
        rng = random.Random(f"{layout} {kind} {seed}")
        tree = random_tree(rng, layout not in BY_NAME)
        titles, records = rows_of(layout, tree)
        cuts = sorted(rng.sample(range(1, len(records)), rng.randint(0, 2)))
        pages = [records[a:b] for a, b in itertools.pairwise([0, *cuts, len(records)])]
        (folder := tmp_path / str(seed)).mkdir()
        write_table(folder, kind, titles, pages)
        check(folder, tree, seed)


def nested(tree, make, parent=()):
    return [make(node[-1], nested(tree, make, node)) for node in tree if node[:-1] == parent]


def as_keys(tree):
    def make(name, below):
        return name, [n for n, _ in below] if not any(more for _, more in below) else dict(below)

    return dict(nested(tree, make))


def as_objects(tree):
    return nested(tree, lambda name, below: {"name": name, "children": below})


DOCUMENTS = {
    "keys.json": lambda tree: json.dumps(as_keys(tree)),
    "keys.yaml": lambda tree: yaml.safe_dump(as_keys(tree)),
    "objects.json": lambda tree: json.dumps(as_objects(tree)),
    "objects.yaml": lambda tree: yaml.safe_dump(as_objects(tree)),
    "tree.xml": lambda tree: "<all>{}</all>".format(
        "".join(nested(tree, lambda name, below: f'<node name="{name}">{"".join(below)}</node>'))
    ),
    "tree.nwk": lambda tree: ";\n".join(
        [*nested(tree, lambda name, below: f"({','.join(below)}){name}" if below else name), ""]
    ),
    "outline.txt": lambda tree: "".join(f"{'  ' * len(n[1:])}{n[-1]}\n" for n in tree),
    "list.md": lambda tree: "".join(f"{'  ' * len(n[1:])}- {n[-1]}\n" for n in tree),
    "paths.txt": lambda tree: "".join(" > ".join(n) + "\n" for n in tree),
}


@pytest.mark.parametrize("name", DOCUMENTS)
def test_a_document(tmp_path, name):
    for seed in SEEDS:
        tree = random_tree(random.Random(f"{name} {seed}"), has_namesakes=True)
        (tmp_path / name).write_text(DOCUMENTS[name](tree))
        check(tmp_path / name, tree, seed)
