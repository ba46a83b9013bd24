"""Times the reading of hierarchies.

    python bench/taxonomy/bench_read.py [formats] [growth] [--nodes N ...]

The trees are random recursive ones, in which node i is below a uniform one of 0 … i-1. `formats`
reads one in every format, and needs openpyxl. `growth` also computes the closure and a split, whose
pairs grow faster than the nodes. Each run has a process of its own. Times are medians in CPU
seconds, and memory is the process's peak. With --other, an interpreter that has another version
reads the same files.
"""

import argparse
import gzip
import importlib
import json
import pathlib
import random
import statistics
import subprocess
import sys
import tempfile
import zipfile
from collections.abc import Callable, Iterable, Iterator

from spiraltorch.embed import Hierarchy

RUN = """
import json, re, sys, time
from spiraltorch.embed import Hierarchy
out = {}
def timed(name, call):
    start = time.process_time()
    result = call()
    out[name] = time.process_time() - start
    return result
h = timed("read", lambda: Hierarchy.read(sys.argv[1]))
out["MB"] = int(re.search(r"VmHWM:\\s*(\\d+)", open("/proc/self/status").read())[1]) / 1024
if sys.argv[2] == "growth":
    closed = timed("closure", h.closure)
    timed("split", lambda: h.split(0.1, seed=0))
print(json.dumps(out))
"""
WRITTEN = ("csv", "json", "jsongraph", "dot", "graphml", "newick")  # by Hierarchy.write
BROADER = "<http://www.w3.org/2004/02/skos/core#broader>"


def random_parents(nodes: int) -> list[int]:
    draw = random.Random(0).random
    return [-1, *(int(draw() * i) for i in range(1, nodes))]


def edges(pattern: str) -> Callable[[list[int]], Iterable[str]]:
    return lambda parents: (pattern.format(i, p) for i, p in enumerate(parents) if p >= 0)


def paths(parents: list[int]) -> list[str]:
    lines = ["n0"]
    for i, parent in enumerate(parents[1:], 1):
        lines.append(f"{lines[parent]} > n{i}")
    return lines


def outline(parents: list[int]) -> Iterator[str]:
    for path in sorted(line.split(" > ") for line in paths(parents)):
        yield "\t" * (len(path) - 1) + path[-1]


def obo(parents: list[int]) -> Iterator[str]:
    yield "format-version: 1.2\n\n[Term]\nid: X:0\nname: n0\n"
    yield from edges("[Term]\nid: X:{0}\nname: n{0}\nis_a: X:{1}\n")(parents)


LINES: dict[str, Callable[[list[int]], Iterable[str]]] = {
    "edges.tsv": edges("{}\t{}"),
    "edges.tsv.gz": edges("{}\t{}"),
    "edges.zip": edges("{}\t{}"),
    "cyrillic.csv": edges("узел {},узел {}"),
    "utf16.csv": edges("node {},node {}"),
    "quoted.csv": edges('"node {}","node {}"'),
    "edges.jsonl": edges('{{"child": "node {}", "parent": "node {}"}}'),
    "arrows.txt": edges("n{} -> n{}"),
    "triples.txt": edges(f"<x:{{}}> {BROADER} <x:{{}}> ."),
    "obo.txt": obo,
    "outline.txt": outline,
    "paths.txt": paths,
}


def write_workbook(path: pathlib.Path, parents: list[int]) -> None:
    book = importlib.import_module("openpyxl").Workbook(write_only=True)
    sheet = book.create_sheet()
    for line in edges("node {},node {}")(parents):
        sheet.append(line.split(","))
    book.save(path)


def write_tree(path: pathlib.Path, parents: list[int]) -> None:
    if path.suffix == ".xlsx":
        write_workbook(path, parents)
        return
    if path.name not in LINES:
        Hierarchy.from_parents(parents).write(path, format=path.suffix[1:])
        return
    text = "".join(line + "\n" for line in LINES[path.name](parents))
    content = text.encode("utf-16" if path.stem == "utf16" else "utf-8")
    if path.suffix == ".zip":
        with zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED) as archive:
            archive.writestr("edges.tsv", content)
        return
    path.write_bytes(gzip.compress(content, 6) if path.suffix == ".gz" else content)


def medians(python: str, path: pathlib.Path, part: str, runs: int) -> str:
    command = [python, "-c", RUN, str(path), part]
    found = [json.loads(subprocess.check_output(command)) for _ in range(runs)]
    return ", ".join(
        f"{key} {statistics.median(run[key] for run in found):.3g}" for key in found[0]
    )


def main(folder: pathlib.Path) -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("parts", nargs="*", default=["formats", "growth"])
    parser.add_argument("--nodes", type=int, nargs="+")
    parser.add_argument("--runs", type=int, default=3)
    parser.add_argument("--other", help="a Python interpreter with another version installed")
    options = parser.parse_args()

    cases = {
        "formats": ([10**5, 10**6], [*LINES, "edges.xlsx", *(f"tree.{form}" for form in WRITTEN)]),
        "growth": ([10**5, 10**6, 10**7], ["edges.tsv"]),
    }
    for part in options.parts:
        sizes, names = cases[part]
        for nodes in options.nodes or sizes:
            parents = random_parents(nodes)
            for name in names:
                write_tree(folder / name, parents)
                pythons = filter(None, [sys.executable, options.other])
                cells = (medians(python, folder / name, part, options.runs) for python in pythons)
                print(f"| {name} | {nodes:,} |", " | ".join(cells), "|", flush=True)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as scratch:
        main(pathlib.Path(scratch))
