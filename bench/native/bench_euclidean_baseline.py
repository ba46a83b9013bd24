"""Trains a Euclidean embedding of a hierarchy without the library's trainer, and prints its MAP.

The loss is that of Nickel and Kiela (2017) with all negatives, and the optimiser is Adam. It needs
NumPy, and memory for several matrices of all pairs of nodes.
"""

import argparse

import numpy as np
from numpy.typing import NDArray

import spiraltorch as st

Floats = NDArray[np.float32]
Relation = NDArray[np.bool_]


def ancestor_matrix(hierarchy: st.Hierarchy) -> Relation:
    """Element (i, j) says whether node j is an ancestor of node i."""
    row = {name: i for i, name in enumerate(hierarchy.nodes)}
    above = np.zeros((len(row), len(row)), dtype=bool)
    for name, i in row.items():
        above[i, [row[ancestor] for ancestor in hierarchy.ancestors(name)]] = True
    return above


def distances(points: Floats) -> Floats:
    squares = (points * points).sum(axis=1)
    result: Floats = np.sqrt(np.maximum(squares[:, None] + squares - 2 * points @ points.T, 1e-6))
    return result


def gradient(points: Floats, above: Relation) -> Floats:
    """Returns the gradient of the summed loss with respect to the points."""
    nodes, ancestors = np.nonzero(above)
    distance = distances(points)
    affinity = np.exp(-distance)
    negatives = affinity * ~(above | np.eye(len(points), dtype=bool))
    total = negatives.sum(axis=1)[nodes] + 1e-30

    # The derivatives of the loss with respect to each distance.
    inverse = 1 / (affinity[nodes, ancestors] + total)
    slopes = -negatives * np.bincount(nodes, inverse, len(points)).astype(np.float32)[:, None]
    slopes[nodes, ancestors] = total * inverse

    # The chain rule through the distances.
    pulls = (slopes + slopes.T) / distance
    result: Floats = pulls.sum(axis=1)[:, None] * points - pulls @ points
    return result


def train(above: Relation, dim: int, steps: int, lr: float, seed: int) -> Floats:
    """Runs Adam with a learning rate that falls linearly."""
    points = 0.1 * np.random.default_rng(seed).normal(size=(len(above), dim)).astype(np.float32)
    first, second = np.zeros_like(points), np.zeros_like(points)
    for t in range(1, steps + 1):
        slope = gradient(points, above)
        first += 0.1 * (slope - first)
        second += 0.001 * (slope * slope - second)
        direction = first / (1 - 0.9**t) / (np.sqrt(second / (1 - 0.999**t)) + 1e-8)
        points -= lr * (1.01 - t / steps) * direction
    return points


def mean_average_precision(points: Floats, above: Relation) -> float:
    """Ties count against the ancestors."""
    precisions = []
    for i in np.flatnonzero(above.any(axis=1)):
        distance = np.linalg.norm(points.astype(np.float64) - points[i], axis=1)
        distance[i] = np.inf
        positions = 1 + np.flatnonzero(above[i][np.lexsort((above[i], distance))])
        precisions.append(np.mean(np.arange(1, len(positions) + 1) / positions))
    return float(np.mean(precisions))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("hierarchy", nargs="?", default="data/wordnet_mammals.tsv")
    parser.add_argument("--dim", type=int, default=2)
    parser.add_argument("--steps", type=int, default=400)
    parser.add_argument("--lr", type=float, default=0.3)
    parser.add_argument("--seed", type=int, default=0)
    options = parser.parse_args()
    above = ancestor_matrix(st.Hierarchy.read(options.hierarchy))
    points = train(above, options.dim, options.steps, options.lr, options.seed)
    print(f"MAP {mean_average_precision(points, above):.3f}")


if __name__ == "__main__":
    main()
