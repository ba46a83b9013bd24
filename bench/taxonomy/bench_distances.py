"""Distortion of tree distances: python bench/taxonomy/bench_distances.py TREE [TREE ...] [--dim 10]

Each tree is embedded three ways at the same precision: by Sarkar's construction (2011) with random
directions for children, by the library's construction, whose directions are well separated, and by
the goal "distances", which refines the latter. Newick's branch lengths count.
"""

from __future__ import annotations

import argparse
import itertools
import time

import numpy as np
from numpy.typing import NDArray

from spiraltorch.embed import Hierarchy, HierarchyEmbedding

RADIUS = {"float32": 14.5, "float64": 29.0}  # where the precision ends
Points = NDArray[np.float64]


def moved(x: Points, way: Points, length: float) -> Points:
    """The point of the unit ball at this distance from x, in the direction of a unit vector."""
    y = np.tanh(length / 2) * way
    dot, xx, yy = x @ y, x @ x, y @ y
    point: Points = ((1 + 2 * dot + yy) * x + (1 - xx) * y) / (1 + 2 * dot + xx * yy)
    return point


def sarkar(tree: Hierarchy, dim: int, dtype: str, seed: int = 0) -> HierarchyEmbedding:
    """From the root on, each child at its length from its parent, in a random direction.

    Lengths are scaled so that the deepest node lies where the precision ends. Several roots hang
    from one point, by edges of the mean length.
    """
    parents = {child: (parent, weight) for child, parent, weight in tree.edges}
    children: dict[int, list[int]] = {}
    for child, (parent, _) in parents.items():
        children.setdefault(parent, []).append(child)
    roots = [i for i in range(len(tree)) if i not in parents]
    mean = float(np.mean([weight for _, weight in parents.values()]))
    depths = {root: mean if len(roots) > 1 else 0.0 for root in roots}
    order = list(roots)
    for node in order:
        for child in children.get(node, []):
            depths[child] = depths[node] + parents[child][1]
            order.append(child)
    scale = RADIUS[dtype] / max(depths.values())
    random = np.random.default_rng(seed)
    points = np.zeros((len(tree), dim))
    for node in order:
        start, length = np.zeros(dim), depths[node]
        if node in parents:
            parent, length = parents[node]
            start = points[parent]
        way = random.normal(size=dim)
        points[node] = moved(start, way / np.linalg.norm(way), scale * length)
    rim = np.tanh(RADIUS[dtype] / 2)
    points *= np.minimum(1, rim / np.maximum(np.linalg.norm(points, axis=1), 1e-300))[:, None]
    return HierarchyEmbedding.from_points(tree.nodes, points.astype(dtype))


def separated(tree: Hierarchy, dim: int, dtype: str) -> HierarchyEmbedding:
    """Where the goal "distances" starts."""
    embedding = HierarchyEmbedding(dim=dim, dtype=dtype, goal="distances", epochs=1, lr=1e-12)
    embedding.fit(tree)
    return embedding


def refined(tree: Hierarchy, dim: int, dtype: str) -> HierarchyEmbedding:
    embedding = HierarchyEmbedding(dim=dim, dtype=dtype, goal="distances")
    embedding.fit(tree)
    return embedding


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("trees", nargs="+", metavar="TREE")
    parser.add_argument("--dim", type=int, default=10)
    arguments = parser.parse_args()
    ways = {
        "Sarkar, random directions": sarkar,
        "well separated directions": separated,
        'goal "distances"': refined,
    }
    for path in arguments.trees:
        tree = Hierarchy.read(path, lengths=True)
        print(f"{path}: {len(tree)} nodes")
        for dtype, (name, embed) in itertools.product(RADIUS, ways.items()):
            start, cpu = time.perf_counter(), time.process_time()
            embedding = embed(tree, arguments.dim, dtype)
            seconds, cpu = time.perf_counter() - start, time.process_time() - cpu
            found = embedding.evaluate_distances(tree)
            print(
                f"  {dtype}, {name:25}: average {found.average_distortion:.4f}, "
                f"worst {found.worst_distortion:.3g}, scale {found.scale:.3g}, "
                f"{seconds:.1f} s, {cpu:.1f} CPU s",
                flush=True,
            )


if __name__ == "__main__":
    main()
