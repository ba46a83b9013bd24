"""The goal "distances" beside Euclidean space: bench_networks.py [--dims 2 10] PART [FILE ...]

    distances  the average distortion of path lengths, for connected edge lists or for trees.
               Without files: all distances of 100 points of the disk
    pictures   the recall of ten neighbours in a plane, for three data sets of scikit-learn

The Euclidean twin starts from classical scaling and minimises the same relative error. The baseline
gives all pairs one distance. Needs scikit-learn, and memory for all pairs.
"""

# mypy: disable-error-code="import-untyped,import-not-found"

import argparse
import itertools
import time
import warnings
from typing import Any

import numpy as np
import scipy.sparse
from scipy.sparse.csgraph import shortest_path
from sklearn import datasets, decomposition, manifold, neighbors, preprocessing

import spiraltorch as st
from spiraltorch import nn, optim

STEPS, SOURCES, NEIGHBOURS = 600, 64, 10


def points_of_the_disk() -> st.Hierarchy:
    """Uniform within radius 6."""
    draw = np.random.default_rng(0)
    norms = np.tanh(np.arccosh(1 + (np.cosh(6) - 1) * draw.random(100)) / 2)
    angles = 2 * np.pi * draw.random(100)
    points = st.Tensor(norms[:, None] * np.c_[np.cos(angles), np.sin(angles)])
    lengths = st.PoincareBall().dist_matrix(points).tolist()
    pairs = itertools.combinations(range(100), 2)
    return st.Hierarchy.from_edges([(str(i), str(j), lengths[i][j]) for i, j in pairs])


def path_lengths(graph: st.Hierarchy) -> Any:
    """Several trees hang from one further vertex, as in the library."""
    edges, nodes = list(graph.edges), len(graph)
    if len(edges) < nodes - 1:
        mean = float(np.mean([weight for _, _, weight in edges]))
        edges += [(graph.index(root), nodes, mean) for root in graph.roots()]
    children, parents, weights = zip(*edges, strict=True)
    matrix = scipy.sparse.csr_array((weights, (children, parents)), (nodes + 1, nodes + 1))
    return shortest_path(matrix, directed=False)[:nodes, :nodes].astype(np.float32)


def constant_distortion(lengths: Any) -> float:
    """That of the best constant, which is a weighted median."""
    values, counts = np.unique(lengths[lengths > 1e-6 * lengths.mean()], return_counts=True)
    weights = (counts / values).cumsum()
    best = values[weights.searchsorted(weights[-1] / 2)]
    return float(np.average(np.abs(best / values - 1), weights=counts))


def euclidean_twin(graph: st.Hierarchy, lengths: Any, dim: int) -> st.HierarchyEmbedding:
    draw, nodes = np.random.default_rng(0), len(lengths)
    lengths = lengths / lengths.mean()
    products = lengths**2 - (lengths**2).mean(axis=0)
    products = (products.mean(axis=1, keepdims=True) - products) / 2
    values, vectors = scipy.sparse.linalg.eigsh(products, dim, which="LA", v0=draw.random(nodes))
    start = vectors * np.sqrt(values.clip(min=0)) + 1e-3 * draw.standard_normal((nodes, dim))

    points = nn.Parameter(st.Tensor(start))
    optimizer = optim.Adam([points], lr=0.03)
    schedule = optim.CosineLR(STEPS, optimizer=optimizer)
    for _ in range(STEPS):
        rows = draw.integers(nodes, size=(nodes, SOURCES))
        targets = np.take_along_axis(lengths, rows, axis=1)
        inverse = st.Tensor((targets > 1e-6) / targets.clip(min=1e-6))
        optimizer.zero_grad()
        errors = st.geometry.sampled_dist(points, points, rows, nn.Euclidean()) * inverse - 1
        (errors * errors + 1e-4).sqrt().mean().backward()
        optimizer.step()
        schedule.step()
    return st.HierarchyEmbedding.from_points(graph.nodes, points, manifold="euclidean")


def distances(options: argparse.Namespace) -> None:
    warnings.filterwarnings("ignore", ".*(nodes are roots|cycle)")  # usual in a network
    graphs = {path: st.Hierarchy.read(path, lengths=True) for path in options.files}
    print("| graph | nodes | dimensions | hyperbolic | CPU s | Euclidean | constant |")
    print("|---" + "|--:" * 6 + "|")
    for name, graph in (graphs or {"disk": points_of_the_disk()}).items():
        lengths = path_lengths(graph)
        for dim in options.dims:
            began = time.process_time()
            ours = graph.embed(dim, goal="distances")
            seconds = time.process_time() - began
            own, twin = (
                embedding.evaluate_distances(graph).average_distortion
                for embedding in (ours, euclidean_twin(graph, lengths, dim))
            )
            cells = f"{own:.3f} | {seconds:.1f} | {twin:.3f} | {constant_distortion(lengths):.3f}"
            print(f"| {name} | {len(graph)} | {dim} | {cells} |", flush=True)


def nearest(points: Any, space: st.PoincareBall | None = None) -> Any:
    """A matrix that marks each point's nearest neighbours."""
    if space is None:
        return neighbors.kneighbors_graph(points, NEIGHBOURS)
    return neighbors.kneighbors_graph(
        space.dist_matrix(points).numpy(), NEIGHBOURS, metric="precomputed"
    )


def pictures(_: argparse.Namespace) -> None:
    """The library embeds the graph of nearest neighbours, with their distances as lengths."""
    print("| data | hyperbolic | t-SNE | PCA |\n|---|--:|--:|--:|")
    for name in ("wine", "breast_cancer", "digits"):
        x = preprocessing.scale(getattr(datasets, f"load_{name}")().data)
        graph = neighbors.kneighbors_graph(x, NEIGHBOURS, mode="distance")
        graph = scipy.sparse.triu(graph.maximum(graph.T)).tocoo()
        edges = zip(map(str, graph.row), map(str, graph.col), graph.data.tolist(), strict=True)
        embedding = st.Hierarchy.from_edges(list(edges)).embed(2, goal="distances")
        ours = embedding.vectors[[embedding.index(str(i)) for i in range(len(x))]]
        found = (
            nearest(ours, st.PoincareBall(rim=0.999999)),
            nearest(manifold.TSNE(random_state=0).fit_transform(x)),
            nearest(decomposition.PCA(2).fit_transform(x)),
        )
        recalls = (nearest(x).multiply(own).sum() / own.sum() for own in found)
        print(f"| {name} | {' | '.join(f'{recall:.2f}' for recall in recalls)} |", flush=True)


def main() -> None:
    parts = {part.__name__: part for part in (distances, pictures)}
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("part", choices=parts)
    parser.add_argument("files", nargs="*")
    parser.add_argument("--dims", type=int, nargs="+", default=[2, 10])
    options = parser.parse_args()
    st.set_num_threads(1)
    parts[options.part](options)


if __name__ == "__main__":
    main()
