"""Predictions of links, classes and ancestors that learn nothing, to compare a model with."""

import bisect
import collections
import statistics
from collections.abc import Iterable, Sequence
from typing import NamedTuple

import spiraltorch as st

Pairs = Iterable[Sequence[float]]  # rows of two node numbers, or of a node and its class
SPREADING_STEPS, SPREADING = 30, 0.8  # of label propagation
BLOCK = 256  # columns of features that are dense at a time


def area_under_curve(true: Sequence[float], false: Sequence[float]) -> float:
    """The probability that a true pair scores higher than a false one. Ties count half."""
    ordered = sorted(false)
    below = sum(bisect.bisect_left(ordered, x) + bisect.bisect_right(ordered, x) for x in true)
    return below / (2 * len(true) * len(false))


def link_baselines(train: Pairs, edges: Pairs, negatives: Pairs) -> dict[str, float]:
    """The ROC AUC of scoring a pair by the product of its degrees, and by its common neighbours.
    The product of the degrees also decides between pairs with equally many common neighbours."""
    neighbours = collections.defaultdict(set)
    for a, b in train:
        neighbours[a].add(b)
        neighbours[b].add(a)

    def scores(pairs: Pairs) -> tuple[list[float], list[float]]:
        ends = [(neighbours[a], neighbours[b]) for a, b in pairs]
        products = [float(len(a) * len(b)) for a, b in ends]
        return products, [len(a & b) - 1 / (2 + len(a) * len(b)) for a, b in ends]

    found = map(area_under_curve, scores(edges), scores(negatives))
    return dict(zip(("degrees", "common neighbours"), found, strict=True))


def feature_baseline(
    adjacency: st.SparseMatrix,
    features: st.Tensor | st.SparseMatrix,
    edges: st.IndexTensor,
    negatives: st.IndexTensor,
) -> float:
    """The ROC AUC of the cosine of two nodes' centred features, after two rounds of averaging over
    the neighbours in `adjacency`, which is normalised by rows."""
    pairs = st.IndexTensor(edges.tolist() + negatives.tolist())
    first, second = pairs[:, 0], pairs[:, 1]
    products, squares = st.zeros(pairs.rows), st.zeros(features.rows)
    for begin in range(0, features.cols, BLOCK):
        columns = range(begin, min(begin + BLOCK, features.cols))
        ones, shape = [1] * len(columns), (features.cols, len(columns))
        block = st.SparseMatrix.from_coo([*columns], [*range(len(columns))], ones, shape).to_dense()
        x = features @ block
        x = adjacency @ (adjacency @ (x - x.mean(axis=0)))
        products += (x[first] * x[second]).sum(axis=1)
        squares += (x * x).sum(axis=1)

    norms = squares.sqrt() + 1e-15
    cosines = (products / norms[first] / norms[second]).data()
    return area_under_curve(cosines[: edges.rows], cosines[edges.rows :])


def node_baselines(adjacency: st.SparseMatrix, train: Pairs, test: Pairs) -> dict[str, float]:
    """The accuracy of the most frequent class, and of label propagation (Zhou et al. 2004)."""
    known, asked = ({int(node): int(kind) for node, kind in rows} for rows in (train, test))
    majority = statistics.mode(known.values())
    shape = adjacency.rows, max(known.values()) + 1
    seeds = st.SparseMatrix.from_coo([*known], [*known.values()], [1] * len(known), shape)

    # A node that no label reaches gets the most frequent class.
    votes = start = seeds.to_dense()
    for _ in range(SPREADING_STEPS):
        votes = SPREADING * (adjacency @ votes) + start
    best, is_reached = votes.argmax(axis=1).data(), (votes.sum(axis=1) > 0).to_tensor().data()
    spread = {node: best[node] if is_reached[node] else majority for node in asked}
    return {
        "majority class": statistics.fmean(kind == majority for kind in asked.values()),
        "label propagation": statistics.fmean(spread[node] == asked[node] for node in asked),
    }


class Ranking(NamedTuple):
    """The scores of `evaluate_links`, and the mean reciprocal rank."""

    mean_rank: float
    map: float
    reciprocal_rank: float
    pairs: int


def ranking_of(ranks: Sequence[tuple[int, float]]) -> Ranking:
    """From rows of a node and the rank of one of its ancestors."""
    by_node = collections.defaultdict(list)
    for node, rank in sorted(ranks):
        by_node[node].append(rank)
    precisions = (
        statistics.fmean((i + 1) / (i + rank) for i, rank in enumerate(own))
        for own in by_node.values()
    )
    mean_rank = statistics.fmean(rank for _, rank in ranks)
    reciprocal = statistics.fmean(1 / rank for _, rank in ranks)
    return Ranking(mean_rank, statistics.fmean(precisions), reciprocal, len(ranks))


def closure_baseline(train: st.Hierarchy, test: st.Hierarchy) -> tuple[Ranking, Ranking | None]:
    """Ranks a node's ancestors in `train` first, and all other nodes by their common neighbours in
    the closure and then by their degree. Scores all test edges, and those that are not implied."""
    number = {name: i for i, name in enumerate(dict.fromkeys([*train.nodes, *test.nodes]))}
    closure, held_out = (
        [(number[edge[0]], number[edge[1]]) for edge in part.edges_by_name()]
        for part in (train.closure(), test)
    )
    implied = set(closure)
    first = [(pair[0], 1.0) for pair in held_out if pair in implied]
    new = [pair for pair in held_out if pair not in implied]
    if not new:
        return ranking_of(first), None

    nodes = len(number)
    adjacency = st.SparseMatrix.from_edges(closure, nodes)
    degrees = adjacency @ st.Tensor.ones(nodes, 1)

    def score(queries: st.IndexTensor) -> st.Tensor:
        return (adjacency @ adjacency.index_select(queries).to_dense().T + degrees / nodes).T

    excluded = closure + [(node, node) for node in range(nodes)] + new
    ranks = st.filtered_ranks(score, new, excluded).data()
    rest = [(node, rank) for (node, _), rank in zip(new, ranks, strict=True)]
    return ranking_of(first + rest), ranking_of(rest)
