#!/usr/bin/env python3
"""Reads generated tables with the last release and with this build, and lists the differences.

    tools/compare_readings.py OLD NEW [--tables N] [--seed N] [--report FILE]

OLD and NEW are wheels, or folders that contain the package. The tables hold small random trees in
many layouts, with varied titles, orders of columns, further columns and options. Half of them are
exports in several files (generated_exports.py). Edges, labels, reports, warnings and errors are
compared. The report is for a person to judge, so a difference does not fail the run.
"""

import argparse
import collections
import json
import os
import pathlib
import random
import subprocess
import sys
import tempfile
import warnings
import zipfile
from collections.abc import Callable
from typing import Any

from generated_exports import Case, Node, as_csv, random_export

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

Column = tuple[str, Callable[[Node], object]]  # its title, and a node's cell
Reading = dict[str, Any]  # the edges, labels, report and warnings, or the error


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


def random_table(rng: random.Random) -> Case:
    # Choose the columns.
    nodes = random_tree(rng)
    layout, columns = rng.choice(list(layouts_of(nodes, rng).items()))
    ends = [title for title, _ in columns[:2]]
    if rng.random() < 0.3:
        rng.shuffle(columns)
    if rng.random() < 0.4:
        title = rng.choice(list(FURTHER_CELLS))
        further: Column = title, lambda _: FURTHER_CELLS[title](rng)
        columns.insert(rng.choice([0, len(columns), len(columns)]), further)

    # Choose the rows. Exports may lack the roots, or have no record at all.
    least_depth = rng.choices([1, 2, 4], [60, 38, 2])[0]
    rows = [[cell(node) for _, cell in columns] for node in nodes if len(node) >= least_depth]
    header_row = [title for title, _ in columns]
    header = [header_row] if rng.random() < 0.85 else []

    # Split some tables into two parts, and state the layout or the columns of some.
    cut = rng.randint(0, len(rows))
    parts = [rows[:cut], rows[cut:]] if rng.random() < 0.2 else [rows]
    files = {f"part-{i}.csv": as_csv([*header, *part]) for i, part in enumerate(parts)}
    options: dict[str, Any] = {"layout": layout.split()[0]} if rng.random() < 0.4 else {}
    if layout.startswith("edges") and rng.random() < 0.3:
        options["columns"] = ends if header else [header_row.index(title) for title in ends]
    return Case(layout + ", in parts" * (len(parts) > 1), files, options)


def label_paths(edges: list[tuple[str, str]], labels: dict[str, str]) -> list[Node] | None:
    """Returns each node's path of labels, or None if the edges are not a forest."""
    parents = dict(edges)
    out = []
    for node in labels:
        path = [node]
        while path[-1] in parents and len(path) <= len(labels):
            path.append(parents[path[-1]])
        out.append(tuple(labels[name] for name in reversed(path)))
    return sorted(out) if len(parents) == len(edges) else None


def read_case(case: Case) -> Reading:
    """Reads with the package that this process imports, in the current folder."""
    import spiraltorch as st

    paths = [pathlib.Path(name) for name in case.files]
    for path in paths:
        path.write_text(case.files[path.name], encoding="utf-8")
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        try:
            h = st.Hierarchy.read(paths, **case.options)
        except st.Error as error:
            return {"error": f"{type(error).__name__}: {error}"}

    edges, labels = sorted(h.edges_by_name()), dict(zip(h.nodes, h.labels, strict=True))
    return {
        "edges": edges,
        "labels": {node: label for node, label in labels.items() if node != label},
        "is_right": case.truth is not None and label_paths(edges, labels) == case.truth,
        "order of nodes": h.nodes,
        "warnings": list(dict.fromkeys(str(warning.message) for warning in caught)),
        **{f"reported {key}": value for key, value in h.report().items()},
    }


def readings_of(package: pathlib.Path, given: argparse.Namespace) -> list[Reading]:
    """Runs `read_case` on all cases, in a process that imports this wheel or folder."""
    with tempfile.TemporaryDirectory() as folder:
        if package.is_file():
            with zipfile.ZipFile(package) as wheel:
                wheel.extractall(folder)
            package = pathlib.Path(folder)
        cases = ["--tables", str(given.tables), "--seed", str(given.seed)]
        output = subprocess.check_output(
            [sys.executable, pathlib.Path(__file__).resolve(), "--read", *cases],
            env={**os.environ, "PYTHONPATH": str(package.resolve())},
            cwd=folder,  # messages then have the same paths in both processes
        )
    readings: list[Reading] = json.loads(output)
    return readings


def verdict_of(case: Case, old: Reading, new: Reading) -> str:
    """Compares both readings with the true hierarchy, if that is known."""
    was_right, is_right = old.get("is_right", False), new.get("is_right", False)
    if was_right != is_right:
        return ", now right" if is_right else ", NO LONGER RIGHT"
    is_newly_wrong = case.truth is not None and "error" in old and "error" not in new
    return ", NOW WRONG" if is_newly_wrong else ""


def change_of(case: Case, old: Reading, new: Reading) -> str | None:
    """Names the gravest difference. Those of messages and reports are alike for all tables."""
    keys = [key for key in old | new if old.get(key) != new.get(key)]
    kind = case.kind + "".join(f", with {option}=" for option in case.options)
    if keys == ["error"]:
        return "Another message"
    if "error" in keys or "edges" in keys or "labels" in keys:
        change = "No longer refused" if "error" in old else "Read differently"
        return f"{'Now refused' if 'error' in new else change}: {kind}{verdict_of(case, old, new)}"
    if "warnings" in keys:
        return f"Other warnings: {kind}"
    return f"Other {', '.join(keys)}" if keys else None


def describe(reading: Reading, other: Reading) -> str:
    """Shows the hierarchy if it differs from the other reading's, and otherwise what differs."""
    if "error" in reading:
        return str(reading["error"])
    if any(reading[key] != other.get(key) for key in ("edges", "labels")):
        edges = ", ".join(f"{child} -> {parent}" for child, parent in reading["edges"])
        return f"{edges}; labels {reading['labels']}" if reading["labels"] else edges
    return "; ".join(f"{key} {value}" for key, value in reading.items() if value != other.get(key))


def report(cases: list[Case], old: list[Reading], new: list[Reading]) -> str:
    """Groups the differences, and shows the smallest tables of each group."""
    groups = collections.defaultdict(list)
    for case, before, now in zip(cases, old, new, strict=True):
        if change := change_of(case, before, now):
            groups[change].append((case, before, now))

    count = sum(map(len, groups.values()))
    lines = [f"# {count} of {len(cases)} generated tables are not read as by the last release"]
    for title, group in sorted(groups.items()):
        lines.append(f"## {title} ({len(group)})")
        group.sort(key=lambda one: sum(map(len, one[0].files.values())))
        for case, before, now in group[:EXAMPLES]:
            lines += [f"```text\n{text}```" for text in case.files.values()]
            lines.append(f"- options: {case.options}")
            lines[-1] += f"\n- before: {describe(before, now)}\n- now: {describe(now, before)}"
    return "\n\n".join(lines) + "\n"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("packages", nargs="*", type=pathlib.Path, metavar="OLD NEW")
    parser.add_argument("--tables", type=int, default=5000)
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument("--report", type=pathlib.Path, help="by default the report is printed")
    parser.add_argument("--read", action="store_true", help=argparse.SUPPRESS)
    given = parser.parse_args()
    rng = random.Random(given.seed)
    cases = [(random_export if i % 2 else random_table)(rng) for i in range(given.tables)]
    if given.read:
        print(json.dumps([read_case(case) for case in cases]))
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
