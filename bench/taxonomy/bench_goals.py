"""What each goal gives on many kinds of hierarchies, by dimension.

python bench/taxonomy/bench_goals.py [--dims 5,10] [--goals ancestors,parent,links] [--short]
        [FILE ...]

Each cell has four figures by a goal's defaults: MAP of the direct parents, MAP of all ancestors,
the ancestors' mean rank, and MAP of a tenth of the links, held out in another training. `--short`
leaves the last two out. The goal "distances" has one figure, the average distortion. Without
files: the trees of bench_trees.py and WordNet's mammals. A file is any hierarchy. Needs SciPy.
"""

from __future__ import annotations

import argparse
import contextlib
import pathlib
import sys
import time

from bench_trees import MADE, MAMMALS

import spiraltorch as st
from spiraltorch.embed import Hierarchy, HierarchyEmbedding

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
from plain_baselines import closure_scores


def figures(hierarchy: Hierarchy, dim: int, goal: str, short: bool) -> str:
    embedding = HierarchyEmbedding(dim=dim, goal=goal, seed=0)
    embedding.fit(hierarchy)
    if goal == "distances":
        return f"{embedding.evaluate_distances(hierarchy).average_distortion:.3f}"
    parents = embedding.evaluate(hierarchy, relation="parents")
    ancestors = embedding.evaluate(hierarchy)
    if short:
        return f"{parents.map:.3f} / {ancestors.map:.3f}"
    links = "–"
    with contextlib.suppress(st.Error):  # a flat hierarchy has no link to hold out
        shown, held_out = hierarchy.split(0.1, seed=0, pairs="inner")
        embedding.fit(shown)
        links = f"{embedding.evaluate_links(shown, held_out).map:.3f}"
    cells = [f"{parents.map:.3f}", f"{ancestors.map:.3f}", f"{ancestors.mean_rank:.2f}"]
    return " / ".join([*cells, links])


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("files", nargs="*")
    parser.add_argument("--dims", default="5,10")
    parser.add_argument("--goals", default="ancestors,parent,links")
    parser.add_argument("--short", action="store_true")
    arguments = parser.parse_args()
    dims = [int(dim) for dim in arguments.dims.split(",")]
    hierarchies = {pathlib.Path(path).stem: Hierarchy.read(path) for path in arguments.files}
    if not hierarchies:
        hierarchies = {name: Hierarchy.from_edges(make()) for name, make in MADE.items()}
        hierarchies["mammals"] = Hierarchy.read(MAMMALS)
    print("| hierarchy | goal | " + " | ".join(map(str, dims)) + " | CPU s |")
    print("|---" * (len(dims) + 3) + "|")
    for name, hierarchy in hierarchies.items():
        for goal in arguments.goals.split(","):
            began = time.process_time()
            cells = " | ".join(figures(hierarchy, dim, goal, arguments.short) for dim in dims)
            spent = time.process_time() - began
            print(f"| {name} | {goal} | {cells} | {spent:.0f} |", flush=True)
        if not arguments.short:
            with contextlib.suppress(st.Error):
                baseline = closure_scores(*hierarchy.split(0.1, seed=0, pairs="inner"))
                print(f"| {name} | without a model | {baseline} |", flush=True)


if __name__ == "__main__":
    main()
