"""Seconds to read a random tree in every form, and how they grow with its size.

python bench/bench_formats.py [NODES]    NODES (100,000) and ten times fewer; ten is linear
"""

import json
import pathlib
import random
import sys
import tempfile
import time
from collections.abc import Callable, Sequence

from spiraltorch.embed import Hierarchy

WRITTEN = ("csv", "tsv", "json", "jsongraph", "dot", "graphml", "newick")


def parents_of(nodes: int) -> list[int]:
    chance = random.Random(1)
    return [-1, *(chance.randrange(max(0, i - 1000), i) for i in range(1, nodes))]


def paths_of(parents: Sequence[int]) -> list[list[str]]:
    paths: list[list[str]] = []
    for i, parent in enumerate(parents):
        paths.append([*(paths[parent][-20:] if parent >= 0 else []), f"n{i}"])
    return paths


def outline(parents: Sequence[int]) -> str:
    children: list[list[int]] = [[] for _ in parents]
    for i, parent in enumerate(parents[1:], 1):
        children[parent].append(i)
    lines, way = [], [(0, 0)]
    while way:
        node, depth = way.pop()
        lines.append("\t" * depth + f"n{node}\n")
        way += [(child, depth + 1) for child in reversed(children[node])]
    return "".join(lines)


def obo(parents: Sequence[int]) -> str:
    terms = (
        f"[Term]\nid: X:{i}\nname: n{i}\n" + (f"is_a: X:{p}\n" if p >= 0 else "")
        for i, p in enumerate(parents)
    )
    return "format-version: 1.2\n\n" + "\n".join(terms)


def triples(parents: Sequence[int]) -> str:
    broader = "<http://www.w3.org/2004/02/skos/core#broader>"
    return "".join(f"<x:{i}> {broader} <x:{p}> .\n" for i, p in enumerate(parents) if p >= 0)


TEXTS: dict[str, Callable[[Sequence[int]], str]] = {
    "outline": outline,
    "obo": obo,
    "ntriples": triples,
    "arrows": lambda parents: "".join(f"n{i} -> n{p}\n" for i, p in enumerate(parents) if p >= 0),
    "paths": lambda parents: "".join(" > ".join(path) + "\n" for path in paths_of(parents)),
}


def seconds(path: pathlib.Path) -> float:
    best = float("inf")
    for _ in range(3):
        start = time.perf_counter()
        Hierarchy.read(path)
        best = min(best, time.perf_counter() - start)
    return best


def main() -> None:
    nodes = int(sys.argv[1]) if len(sys.argv) > 1 else 100_000
    spent: dict[str, list[float]] = {}
    with tempfile.TemporaryDirectory() as folder:
        for count in (nodes // 10, nodes):
            parents = parents_of(count)
            tree = Hierarchy.from_parents(parents)
            for form in WRITTEN:
                file = pathlib.Path(folder, f"tree.{form}")
                tree.write(file, format=form)
                spent.setdefault(form, []).append(seconds(file))
            for form, text in TEXTS.items():
                file = pathlib.Path(folder, f"{form}.txt")
                file.write_text(text(parents), encoding="utf-8")
                spent.setdefault(form, []).append(seconds(file))
    print(
        json.dumps({form: [round(s, 4) for s in (a, b, b / a)] for form, (a, b) in spent.items()})
    )


if __name__ == "__main__":
    main()
