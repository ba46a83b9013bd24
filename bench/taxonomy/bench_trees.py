"""MAP and mean rank of many kinds of hierarchies, by dimension and objective.

python bench/taxonomy/bench_trees.py [--dims 2,3,5,10,20] [--objectives papers,focused] [--mode M]
                            [--method auto] [FILE ...]

Without files: trees and graphs made by rule, and WordNet's mammals. A file is any hierarchy.
With a method other than "train", that method is compared with the default training, and each cell
has the CPU seconds of its fit. A star marks constructed points. The baseline is a truncated SVD of
the transitive closure, which needs SciPy.
"""

import argparse
import pathlib
import random
import sys
import time
import warnings
from collections.abc import Callable

from spiraltorch.embed import Hierarchy, HierarchyEmbedding

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
from plain_baselines import svd_reconstruction

Edges = list[tuple[str, str]]


def from_parents(parents: list[int]) -> Edges:
    return [(str(i), str(p)) for i, p in enumerate(parents) if p >= 0]


def forest() -> Edges:
    """50 random trees of 20 nodes."""
    chance = random.Random(1)
    return from_parents(
        [-1 if i % 20 == 0 else i - 1 - chance.randrange(i % 20) for i in range(1000)]
    )


def recursive() -> Edges:
    """Each node's parent is any node before it."""
    chance = random.Random(2)
    return from_parents([-1] + [chance.randrange(i) for i in range(1, 2000)])


def dag() -> Edges:
    """Ten layers; each node has one to four parents in the layer above."""
    chance, edges = random.Random(3), []
    above = range(3)
    for size in (10, 30, 60, 100, 140, 180, 220, 250, 250):
        layer = range(above.stop, above.stop + size)
        for i in layer:
            parents = chance.sample(above, chance.randint(1, min(4, len(above))))
            edges += [(str(i), str(p)) for p in parents]
        above = layer
    return edges


MADE: dict[str, Callable[[], Edges]] = {
    "chain": lambda: from_parents([i - 1 for i in range(300)]),
    "star": lambda: from_parents([-1] + [0] * 999),
    "caterpillar": lambda: from_parents(
        [i - 1 for i in range(100)] + [i for i in range(100) for _ in range(9)]
    ),
    "binary": lambda: from_parents([-1] + [(i - 1) // 2 for i in range(1, 1023)]),
    "forest": forest,
    "recursive": recursive,
    "dag": dag,
}
MAMMALS = pathlib.Path(__file__).parents[2] / "data" / "wordnet_mammals.tsv"


def compare_methods(name: str, hierarchy: Hierarchy, dims: list[int], method: str) -> None:
    for each in ("train", method):
        cells, spent = [], 0.0
        for dim in dims:
            began = time.process_time()
            embedding = hierarchy.embed(dim, method=each)
            seconds = time.process_time() - began
            spent += seconds
            star = "" if embedding.exact_nodes is None else " *"
            cells.append(f"{embedding.evaluate().map:.4f}, {seconds:.3f} s{star}")
        print(f"| {name} | {each} | " + " | ".join(cells) + f" | {spent:.1f} |", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0] if __doc__ else None)
    parser.add_argument("files", nargs="*")
    parser.add_argument("--dims", default="2,3,5,10,20")
    parser.add_argument("--objectives", default="papers,focused")
    parser.add_argument("--mode", default="auto")
    parser.add_argument("--method", default="train", choices=["train", "auto", "construct"])
    args = parser.parse_args()
    dims = [int(dim) for dim in args.dims.split(",")]
    hierarchies = {pathlib.Path(path).stem: Hierarchy.read(path) for path in args.files}
    if not hierarchies:
        hierarchies = {name: Hierarchy.from_edges(make()) for name, make in MADE.items()}
        hierarchies["mammals"] = Hierarchy.read(MAMMALS)
    varied = "objective" if args.method == "train" else "method"
    print(f"| hierarchy | {varied} | " + " | ".join(map(str, dims)) + " | CPU s |")
    print("|---" * (len(dims) + 3) + "|")
    for name, hierarchy in hierarchies.items():
        if args.method != "train":
            warnings.filterwarnings("ignore", ".*using training")
            compare_methods(name, hierarchy, dims, args.method)
            continue
        found = (svd_reconstruction(hierarchy, dim) for dim in dims)
        baseline = " | ".join(f"{score.map:.3f} / {score.mean_rank:.2f}" for score in found)
        print(f"| {name} | truncated SVD | {baseline} | |", flush=True)
        for objective in args.objectives.split(","):
            cells, began = [], time.process_time()
            for dim in dims:
                embedding = HierarchyEmbedding(dim=dim, objective=objective, mode=args.mode)
                embedding.fit(hierarchy)
                score = embedding.evaluate(hierarchy)
                cells.append(f"{score.map:.3f} / {score.mean_rank:.2f}")
            spent = time.process_time() - began
            print(
                f"| {name} | {objective} | " + " | ".join(cells) + f" | {spent:.0f} |", flush=True
            )


if __name__ == "__main__":
    main()
