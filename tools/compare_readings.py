#!/usr/bin/env python3
"""Reads generated tables with the last release and with this build, and lists the differences.

    tools/compare_readings.py OLD NEW [--tables N] [--seed N] [--report FILE]

OLD and NEW are wheels, or folders that contain the package. The tables hold small random trees in
many layouts, with varied titles, orders of columns, further columns and options. Some are split
into parts. The report is for a person to judge, so a difference does not fail the run.
"""

import argparse
import collections
import csv
import io
import json
import os
import pathlib
import random
import subprocess
import sys
import tempfile
import warnings
import zipfile
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

NAMES = "Shop Men Women Shoes Hats Tools Saws Food Tea Toys Cars Garden Lamps Books Maps Pets Oak"
NODE_TITLES = ("name", "child", "Product", "word", "Account", "title", "thing")
PARENT_TITLES = ("parent", "Parent Account", "hypernym", "manager", "Category", "other")
PATH_TITLES = ("path", "parent_path", "Category", "breadcrumb", "image_path", "where")
LEVEL_TITLES = (("category", "subcategory", "product"), ("level1", "level2", "level3"), "abc")
FURTHER_CELLS: dict[str, Callable[[random.Random], str]] = {
    "price": lambda rng: f"{rng.uniform(1, 99):.2f}",
    "origin": lambda rng: rng.choice(["book", "web"]),
    "image_path": lambda rng: f"img/{rng.randrange(99)}.png",
    "note": lambda rng: rng.choice(["", "", "old > new"]),
}
EXAMPLES = 3  # shown for each kind of difference

Node = tuple[str, ...]  # its path
Column = tuple[str, Callable[[Node], object]]  # its title, and a node's cell
Reading = dict[str, Any]  # the edges and labels, or the error


class Case(NamedTuple):
    layout: str
    parts: list[str]
    options: dict[str, Any]


def random_tree(rng: random.Random) -> list[Node]:
    """Returns the nodes of up to three levels in preorder. Some trees have namesakes."""
    count = rng.choice([1, 2, 4, 8, 16])
    draw = rng.choices if rng.random() < 0.3 else rng.sample
    nodes: set[Node] = set()
    for name in draw(NAMES.split(), k=count + 1):
        parents = sorted(node for node in nodes if len(node) < 3)
        nodes.add((*(rng.choice(parents) if parents and rng.random() < 0.9 else ()), name))
    return sorted(nodes)


def layouts_of(nodes: list[Node], rng: random.Random) -> dict[str, list[Column]]:
    """The columns of the tree in each layout. A key begins with the value of `layout=`."""
    number = {node: i + 1 for i, node in enumerate(nodes)}
    separator = rng.choice([" > ", " > ", "/"])
    name: Column = rng.choice(NODE_TITLES), lambda node: node[-1]
    parent: Column = rng.choice(PARENT_TITLES), lambda node: "".join(node[-2:-1])
    relations = {node: rng.choice(["is_a", "is_a", "part_of"]) for node in nodes}

    def level(depth: int) -> Callable[[Node], str]:
        return lambda node: "".join(node[depth : depth + 1])

    def code(node: Node) -> str:
        return ".".join(str(number[node[: i + 1]]) for i in range(len(node)))

    return {
        "edges": [name, parent],
        "edges by id": [("id", number.get), ("parent_id", lambda n: number.get(n[:-1], "")), name],
        "triples": [name, (rng.choice(["relation", "predicate"]), relations.get), parent],
        "levels": [(title, level(i)) for i, title in enumerate(rng.choice(LEVEL_TITLES))],
        "paths": [("id", number.get), (rng.choice(PATH_TITLES), separator.join)],
        "parent_paths": [name, (rng.choice(PATH_TITLES), lambda n: separator.join(n[:-1]))],
        "codes": [("code", code), name],
        "depth": [(rng.choice(["level", "depth"]), len), name],
        "parent_rows": [name, ("row", lambda node: number.get(node[:-1], 0) - 1)],
    }


def as_csv(rows: Sequence[Sequence[object]]) -> str:
    out = io.StringIO()
    csv.writer(out, lineterminator="\n").writerows(rows)
    return out.getvalue()


def random_case(rng: random.Random) -> Case:
    # Choose the columns.
    nodes = random_tree(rng)
    layout, columns = rng.choice(list(layouts_of(nodes, rng).items()))
    if rng.random() < 0.3:
        rng.shuffle(columns)
    if rng.random() < 0.4:
        title = rng.choice(list(FURTHER_CELLS))
        further: Column = title, lambda _: FURTHER_CELLS[title](rng)
        columns.insert(rng.choice([0, len(columns), len(columns)]), further)

    # Choose the rows. Exports may lack the roots, or have no record at all.
    least_depth = rng.choices([1, 2, 4], [60, 38, 2])[0]
    rows = [[cell(node) for _, cell in columns] for node in nodes if len(node) >= least_depth]
    header = [[title for title, _ in columns]] if rng.random() < 0.85 else []

    # Split some tables into two parts, and state the layout of some.
    cut = rng.randint(0, len(rows))
    parts = [rows[:cut], rows[cut:]] if rng.random() < 0.2 else [rows]
    options = {"layout": layout.split()[0]} if rng.random() < 0.4 else {}
    return Case(layout, [as_csv([*header, *part]) for part in parts], options)


def read_cases(cases: list[Case], folder: pathlib.Path) -> list[Reading]:
    """Reads with the package that this process imports."""
    import spiraltorch as st

    warnings.simplefilter("ignore")
    out: list[Reading] = []
    for _, parts, options in cases:
        paths = [folder / f"part-{i}.csv" for i in range(len(parts))]
        for path, part in zip(paths, parts, strict=True):
            path.write_text(part, encoding="utf-8")
        try:
            h = st.Hierarchy.read(paths, **options)
        except st.Error as error:
            out.append({"error": str(error).replace(f"{folder}{os.sep}", "")})
        else:
            labels = {n: label for n, label in zip(h.nodes, h.labels, strict=True) if n != label}
            out.append({"edges": sorted(h.edges_by_name()), "labels": labels})
    return out


def readings_of(package: pathlib.Path, given: argparse.Namespace) -> list[Reading]:
    """Runs `read_cases` in a process that imports this wheel or folder."""
    with tempfile.TemporaryDirectory() as folder:
        if package.is_file():
            with zipfile.ZipFile(package) as wheel:
                wheel.extractall(folder)
            package = pathlib.Path(folder)
        cases = ["--tables", str(given.tables), "--seed", str(given.seed)]
        output = subprocess.check_output(
            [sys.executable, __file__, "--read-in", folder, *cases],
            env={**os.environ, "PYTHONPATH": str(package.resolve())},
        )
    readings: list[Reading] = json.loads(output)
    return readings


def change_of(old: Reading, new: Reading) -> str | None:
    """Names the difference. Two refusals count as equal, whatever their messages."""
    if "error" in old:
        return None if "error" in new else "No longer refused"
    if "error" in new:
        return "Now refused"
    return None if old == new else "Read differently"


def describe(reading: Reading) -> str:
    if "error" in reading:
        return str(reading["error"])
    edges = ", ".join(f"{child} -> {parent}" for child, parent in reading["edges"])
    return f"{edges}; labels {reading['labels']}" if reading["labels"] else edges


def report(cases: list[Case], old: list[Reading], new: list[Reading]) -> str:
    """Groups the differences, and shows the smallest tables of each group."""
    groups = collections.defaultdict(list)
    for case, before, now in zip(cases, old, new, strict=True):
        if change := change_of(before, now):
            details = ", in parts" * (len(case.parts) > 1) + ", with layout=" * bool(case.options)
            groups[f"{change}: {case.layout}{details}"].append((case, before, now))

    count = sum(map(len, groups.values()))
    lines = [f"# {count} of {len(cases)} generated tables are not read as by the last release"]
    for title, group in sorted(groups.items()):
        lines.append(f"## {title} ({len(group)})")
        group.sort(key=lambda one: sum(map(len, one[0].parts)))
        for case, before, now in group[:EXAMPLES]:
            lines += [f"```text\n{part}```" for part in case.parts]
            lines.append(f"- before: {describe(before)}\n- now: {describe(now)}")
    return "\n\n".join(lines) + "\n"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("packages", nargs="*", type=pathlib.Path, metavar="OLD NEW")
    parser.add_argument("--tables", type=int, default=5000)
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument("--report", type=pathlib.Path, help="by default the report is printed")
    parser.add_argument("--read-in", type=pathlib.Path, help=argparse.SUPPRESS)
    given = parser.parse_args()
    rng = random.Random(given.seed)
    cases = [random_case(rng) for _ in range(given.tables)]
    if given.read_in:
        print(json.dumps(read_cases(cases, given.read_in)))
        return

    if len(given.packages) != 2:
        parser.error("give the last release's package and this build's")
    text = report(cases, *(readings_of(package, given) for package in given.packages))
    if given.report:
        given.report.write_text(text, encoding="utf-8")
        text = "\n".join(line for line in text.splitlines() if line.startswith("#"))
    print(text)


if __name__ == "__main__":
    main()
