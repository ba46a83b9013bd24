"""Recommends items to users in both geometries, beside popularity and a truncated SVD.

    pip install numpy scipy
    python examples/recommender.py RATINGS [--dim 16] [--hops 2] [--lr 0.1]

RATINGS is a table with a user and an item in each row. As in HGCF (Sun et al. 2021), a point is the
mean of its neighbours' rows over some hops, and the nearest items are recommended. The score is the
fraction of a user's held-out items among the ten best unseen ones, averaged over the users.
"""

# mypy: disable-error-code="import-untyped,import-not-found"

import argparse
import pathlib
import sys
import warnings
from collections.abc import Callable
from typing import Any, NamedTuple

import numpy as np
import scipy.sparse.linalg
from graph_files import numbered, read_edges
from numpy.typing import NDArray
from training_runs import add_reading_flags, file_options

import spiraltorch as st
from spiraltorch import nn, optim

BATCHES, NEGATIVES, VALIDATIONS = 6, 8, 4
Pairs = NDArray[np.int64]  # rows (user, item), each kind numbered from 0
Score = Callable[[st.IndexTensor], Any]  # from a column of users to the scores of all items


class Ratings(NamedTuple):
    users: int
    items: int
    train: Pairs
    validation: Pairs
    test: Pairs


def recall(score: Score, held_out: Pairs, known: Pairs) -> float:
    """The known items do not compete, but a user's other held-out items do."""
    ranks, users = st.filtered_ranks(score, held_out, np.r_[known, held_out]), held_out[:, 0]
    order = np.lexsort((ranks.numpy(), users))
    users, ranks_in_order = users[order], ranks.numpy()[order]
    places = ranks_in_order + np.arange(len(users)) - users.searchsorted(users)
    tested = np.unique(users)
    return float(np.mean(np.bincount(users, places <= 10)[tested] / np.bincount(users)[tested]))


def final_recall(score: Score, ratings: Ratings) -> float:
    return recall(score, ratings.test, np.r_[ratings.train, ratings.validation])


def baselines(ratings: Ratings, dim: int) -> dict[str, Score]:
    shape, ones = (ratings.users, ratings.items), np.ones(len(ratings.train), np.float32)
    matrix = scipy.sparse.csr_array((ones, tuple(ratings.train.T)), shape)
    left, values, right = scipy.sparse.linalg.svds(matrix, min(dim, min(shape) - 1), random_state=0)
    return {
        "popularity": lambda users: np.tile(matrix.sum(axis=0), (len(users), 1)),
        "truncated SVD": lambda users: left[users.numpy()] * values @ right,
    }


def nearest_items(points: st.Tensor, users: int, space: st.PoincareBall | nn.Euclidean) -> Score:
    items = points[users:]
    if isinstance(space, st.PoincareBall):
        return lambda some: -space.dist_matrix(points[some], items)
    return lambda some: 2 * points[some] @ items.T - (items**2).sum(axis=1)


def fit(
    ratings: Ratings, space: st.PoincareBall | nn.Euclidean, options: argparse.Namespace
) -> Score:
    """Returns the scores of the state with the best validation recall."""
    users, nodes = ratings.users, ratings.users + ratings.items
    edges, draw = ratings.train + np.array([0, users]), np.random.default_rng(options.seed)
    graph = st.SparseMatrix.from_edges(edges, nodes, normalize="row")
    start = st.Tensor.randn(nodes, options.dim, seed=options.seed)
    table = nn.Parameter(0.1 * start / options.dim**0.5)
    optimizer = optim.Adam([table], lr=options.lr)

    def points() -> st.Tensor:
        hops: list[st.Tensor] = [table]
        for _ in range(options.hops):
            hops.append(graph @ hops[-1])
        mean = sum(hops[2:], hops[1]) / options.hops if options.hops else table
        return space.expmap0(mean) if isinstance(space, st.PoincareBall) else mean

    # The first candidate of each row is the true item, and the others are random.
    states = []
    for epoch in range(1, options.epochs + 1):
        for batch in np.array_split(draw.permutation(edges), BATCHES):
            rows = np.c_[batch[:, 1], draw.integers(users, nodes, (len(batch), NEGATIVES))]
            optimizer.zero_grad()
            x = points()
            distances = st.geometry.sampled_dist(x[batch[:, 0]], x, rows, space, squared=True)
            nn.CrossEntropy()(-distances, st.zeros(len(batch))).backward()
            optimizer.step()
        if (options.epochs - epoch) % max(1, options.epochs // VALIDATIONS) == 0:
            states.append(nearest_items(points().detach().clone(), users, space))
    return max(states, key=lambda score: recall(score, ratings.validation, ratings.train))


def read_ratings(options: argparse.Namespace) -> Ratings:
    pairs = read_edges(options.ratings, options.columns, bipartite=True, **file_options(options))
    graph = numbered(pairs, bipartite=True)
    users, items = graph.sources, len(graph.names) - graph.sources
    with warnings.catch_warnings():
        warnings.filterwarnings("ignore", ".*isolated node")  # usual for rare items
        edges = [(user, item - users) for user, item in graph.edges]
        split = st.split_edges(edges, (users, items), seed=options.seed)
    return Ratings(users, items, split.train.numpy(), split.validation.numpy(), split.test.numpy())


def main(options: argparse.Namespace) -> None:
    ratings = read_ratings(options)
    for name, score in baselines(ratings, options.dim).items():
        print(f"{name}: recall@10 {final_recall(score, ratings):.3f}", flush=True)
    spaces: dict[str, st.PoincareBall | nn.Euclidean]
    spaces = {"hyperbolic": st.PoincareBall(), "Euclidean": nn.Euclidean()}
    for name, space in spaces.items():
        score = fit(ratings, space, options)
        validation = recall(score, ratings.validation, ratings.train)
        print(f"{name}: recall@10 {final_recall(score, ratings):.3f} (validation {validation:.3f})")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("ratings", type=pathlib.Path)
    add_reading_flags(parser)
    parser.add_argument("--dim", type=int, default=16)
    parser.add_argument("--hops", type=int, default=2, help="0 trains the points themselves")
    parser.add_argument("--lr", type=float, default=0.1)
    parser.add_argument("--epochs", type=int, default=24)
    parser.add_argument("--seed", type=int, default=0)
    given = parser.parse_args()
    if min(given.dim, given.epochs) < 1 or given.hops < 0:
        parser.error("expected --dim and --epochs of at least 1, and --hops of at least 0")
    try:
        main(given)
    except (st.Error, OSError, ValueError) as error:
        sys.exit(str(error))
