"""How well an embedding follows a taxonomy that grows.

    python bench/taxonomy/bench_extend.py TAXONOMY

Holds back --held random nodes, inner ones among them. Children of such a node hang on its nearest
ancestor that is there. The rest is trained, and then each node is added by itself, in random order,
between that ancestor and those of its descendants that come next. Printed are the processor and the
real time of an `add`, the least of --runs equal ones, the MAP of all ancestors over the whole
taxonomy beside that of a training on all of it, and whether the old points are the same to the bit.
With --refine also what one `extend` by all nodes gives, with each refinement, and what refinement
makes of the training on all nodes. Each is measured for both objectives and for the construction.

Without TAXONOMY it times one `extend` that adds a quarter to generated trees of --sizes nodes.
"""

import argparse
import copy
import random
import time
import warnings
from typing import Any

import numpy as np

from spiraltorch.embed import Hierarchy, HierarchyEmbedding

Parents = dict[str, str]


def nearest_present(node: str, parents: Parents, present: set[str]) -> list[str]:
    above = parents.get(node)
    while above is not None and above not in present:
        above = parents.get(above)
    return [] if above is None else [above]


def next_present(node: str, children: dict[str, list[str]], present: set[str]) -> list[str]:
    found: list[str] = []
    waiting = list(children.get(node, ()))
    while waiting:
        child = waiting.pop()
        if child in present:
            found.append(child)
        else:
            waiting += children.get(child, ())
    return found


def grow(embedding: HierarchyEmbedding, parents: Parents, held: list[str]) -> np.ndarray:
    """Adds the nodes; processor and real milliseconds of each."""
    children: dict[str, list[str]] = {}
    for child, parent in parents.items():
        children.setdefault(parent, []).append(child)
    present = set(embedding.names)
    times = []
    for node in held:
        above = nearest_present(node, parents, present)
        below = next_present(node, children, present)
        used, began = time.thread_time(), time.perf_counter()
        embedding.add(node, parents=above, children=below)
        times.append((time.thread_time() - used, time.perf_counter() - began))
        present.add(node)
    milliseconds: np.ndarray = np.array(times) * 1000
    return milliseconds


def measure(whole: Hierarchy, held: list[str], runs: int, refine: bool, **options: Any) -> None:
    """Prints the figures of one model, whose `options` are those of `Hierarchy.embed`."""
    warnings.filterwarnings("ignore", ".*are not exact")
    parents = dict(whole.edges_by_name())
    rest = set(whole.nodes) - set(held)
    first = [(n, (nearest_present(n, parents, rest) or [""])[0]) for n in whole.nodes if n in rest]
    start = Hierarchy.from_edges(first).embed(**options)
    grown = [copy.copy(start) for _ in range(runs)]
    used, real = np.min([grow(e, parents, held) for e in grown], axis=0).T
    same = np.array_equal(grown[0].numpy()[: len(start)], start.numpy())
    fitted = whole.embed(**options)
    print(
        f"{' '.join(map(str, options.values()))}: MAP {grown[0].evaluate(whole).map:.4f}, "
        f"fitted to all {fitted.evaluate(whole).map:.4f}; processor ms: median "
        f"{np.median(used):.2f}, most {used.max():.2f}; real ms: median "
        f"{np.median(real):.2f}, most {real.max():.2f}; old points same: {same}",
        flush=True,
    )
    for how in (None, "near", "all", "trained") if refine else ():
        refined = copy.copy(fitted if how == "trained" else start)
        began = time.process_time()
        moved = refined.extend(whole, refine="all" if how == "trained" else how).moved
        seconds = time.process_time() - began
        result = refined.evaluate(whole)
        print(
            f"  one extend, {how}: MAP {result.map:.4f}, mean rank {result.mean_rank:.4f}, "
            f"{len(moved)} moved, {seconds:.2f} processor s",
            flush=True,
        )


def scale(sizes: list[int], runs: int) -> None:
    def tree(size: int) -> Hierarchy:
        return Hierarchy.from_edges([(f"n{i}", f"n{(i - 1) // 8}") for i in range(1, size)])

    for size in sizes:
        first, later, times = tree(size).embed(threads=1), tree(size + size // 4), []
        for _ in range(runs):
            embedding, start = copy.copy(first), time.process_time()
            embedding.extend(later)
            times.append(time.process_time() - start)
        score = embedding.evaluate(sample=1000).map
        print(f"{size} + {size // 4} nodes: {min(times):.3f} CPU s, MAP {score:.4f}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("taxonomy", nargs="?")
    parser.add_argument("--sizes", type=int, nargs="+", default=[10_000, 100_000, 1_000_000])
    parser.add_argument("--held", type=int, default=560)
    parser.add_argument("--dims", type=int, nargs="+", default=[5, 10])
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument("--runs", type=int, default=5)
    parser.add_argument("--refine", action="store_true")
    arguments = parser.parse_args()
    if arguments.taxonomy is None:
        scale(arguments.sizes, arguments.runs)
        return

    whole = Hierarchy.read(arguments.taxonomy)
    held = random.Random(arguments.seed).sample(whole.nodes, arguments.held)
    inner = set(held) - set(whole.leaves())
    print(f"{len(whole.nodes)} nodes, {len(held)} held back, {len(inner)} inner")
    for dim in arguments.dims:
        for model in ({"objective": "papers"}, {"objective": "focused"}, {"method": "construct"}):
            measure(whole, held, arguments.runs, arguments.refine, dim=dim, **model)


if __name__ == "__main__":
    main()
