"""Baselines that learn nothing or nearly nothing, for several benchmarks. Needs SciPy."""

# mypy: disable-error-code="import-untyped,import-not-found"

import pathlib
import sys
from typing import Any

import numpy as np
import scipy.sparse
from numpy.typing import NDArray

import spiraltorch as st

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "examples"))
import graph_baselines

Rows = NDArray[np.integer[Any]]
SAMPLE = 2000  # nodes whose ancestors are ranked


def closure_scores(train: st.Hierarchy, test: st.Hierarchy) -> str:
    return link_scores(*graph_baselines.closure_baseline(train, test))


def link_scores(whole: Any, not_implied: Any) -> str:
    """Of a baseline, or of `evaluate_links` and its part `not_implied`."""
    parts = {"held out": whole, "not implied": not_implied}
    return "; ".join(
        f"{x.pairs} {name}: MAP {x.map:.3f}, mean rank {x.mean_rank:.2f}"
        for name, x in parts.items()
        if x is not None
    )


def svd_reconstruction(hierarchy: st.Hierarchy, dim: int) -> graph_baselines.Ranking:
    """Ranks ancestors by a truncated SVD of the closure, which has two vectors for each node."""
    pairs, nodes = np.array(hierarchy.closure().edges)[:, :2].astype(np.int64), len(hierarchy)
    closure = scipy.sparse.csr_array((np.ones(len(pairs)), tuple(pairs.T)), (nodes, nodes))
    left, values, right = scipy.sparse.linalg.svds(closure, min(dim, nodes - 1), random_state=0)
    left, right = (left * values).astype(np.float32), right.astype(np.float32)

    sample = np.random.default_rng(0).permutation(np.unique(pairs[:, 0]))[:SAMPLE]
    asked = pairs[np.isin(pairs[:, 0], sample)]
    known = np.r_[asked, np.c_[sample, sample]]
    ranks = st.filtered_ranks(lambda some: left[some.numpy()] @ right, asked, known).data()
    return graph_baselines.ranking_of(list(zip(asked[:, 0].tolist(), ranks, strict=True)))


def link_baselines(features: Any, split: st.EdgeSplit) -> dict[str, float]:
    """The ROC AUC of the baselines of graph_network.py, for features of NumPy or SciPy."""
    test = split.test, split.test_negatives
    found: dict[str, float] = graph_baselines.link_baselines(
        *(part.tolist() for part in (split.train, *test))
    )
    x = (st.SparseMatrix.from_scipy if scipy.sparse.issparse(features) else st.Tensor)(features)
    mean = st.SparseMatrix.from_edges(split.train, x.rows, self_loops=True, normalize="row")
    return found | {"averaged features": graph_baselines.feature_baseline(mean, x, *test)}


def node_baselines(adjacency: st.SparseMatrix, train: Any, test: Any) -> dict[str, float]:
    found: dict[str, float] = graph_baselines.node_baselines(adjacency, train, test)
    return found


def counted_rules(train: Rows, test: Rows, known: Rows) -> float:
    """The filtered MRR of counting in a knowledge graph. A tail scores by the relations that
    already link it to the head, each with the fraction of its pairs that also have the asked
    relation. The tail's frequency in that relation decides between equal scores."""
    entities, relations = known[:, ::2].max() + 1, known[:, 1].max() + 1
    heads, kinds, tails = train.T
    pairs = np.unique(heads * entities + tails, return_inverse=True)[1]
    has = scipy.sparse.csr_array((np.ones(len(train)), (pairs, kinds)), (len(train), relations))
    together = (has.T @ has).toarray()
    confidence = together / together.diagonal().clip(min=1)[:, None]

    frequency = np.zeros((relations, entities), np.float32)
    np.add.at(frequency, (kinds, tails), 1)
    frequency /= 100 * frequency.max(axis=1, keepdims=True).clip(min=1)
    by_head = np.split(train[heads.argsort()], np.bincount(heads, minlength=entities).cumsum())

    def score(queries: st.IndexTensor) -> NDArray[np.float32]:
        out = np.zeros((queries.rows, entities), np.float32)
        for row, (head, kind) in zip(out, queries.numpy(), strict=True):
            np.maximum.at(row, by_head[head][:, 2], confidence[by_head[head][:, 1], kind])
            row[:] += frequency[kind]
        return out

    return float(np.mean(1 / st.filtered_ranks(score, test, known).numpy()))


def mean_scores(runs: list[dict[str, float]]) -> str:
    return ", ".join(f"{name} {np.mean([run[name] for run in runs]):.3f}" for name in runs[0])
