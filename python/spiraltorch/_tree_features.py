"""Features of categories that follow from a hierarchy's edges alone, for `HierarchyEncoder`.

A category is the index of its node. The index after the last node stands for an unknown one.
"""

# mypy: disable-error-code="import-untyped"

from __future__ import annotations

from typing import Any

import numpy as np
from scipy import sparse
from sklearn.linear_model import Ridge

from ._core import Hierarchy

_SMOOTHINGS = (0.1, 0.3, 1.0, 3.0, 10.0, 30.0, 100.0, 1000.0)


def ancestor_matrix(hierarchy: Hierarchy) -> Any:
    """Row i has ones for node i and its ancestors."""
    size = len(hierarchy)
    pairs = [(node, above) for node, above, _ in hierarchy.closure().edges]
    rows, columns = np.array(pairs + [(node, node) for node in range(size)]).T
    return sparse.csr_matrix((np.ones(len(rows)), (rows, columns)), shape=(size + 1, size))


def shrunk_means(above: Any, nodes: Any, y: Any, smooth: float) -> Any:
    """Encodes each category as the mean of y, plus effects of its node and of each ancestor.

    The effects are those of a ridge regression. In a flat hierarchy this is the usual target
    encoding, (sum + smooth * mean) / (count + smooth).
    """
    prior = y.mean(axis=0)
    seen, group, counts = np.unique(nodes, return_inverse=True, return_counts=True)
    sums = np.zeros((len(seen), y.shape[1]))
    np.add.at(sums, group, y - prior)
    model = Ridge(smooth, fit_intercept=False, solver="sparse_cg", tol=1e-6)
    model.fit(above[seen], sums / counts[:, None], sample_weight=counts)
    return prior + above @ model.coef_.reshape(y.shape[1], -1).T


def cross_fit(above: Any, nodes: Any, y: Any, folds: Any, smooth: float | str) -> tuple[Any, Any]:
    """Returns the encodings of all categories, and each row's out-of-fold encoding."""
    tried = []
    for value in _SMOOTHINGS if isinstance(smooth, str) else (smooth,):
        rows = np.empty_like(y)
        for train, test in folds:
            rows[test] = shrunk_means(above, nodes[train], y[train], value)[nodes[test]]
        tried.append((np.mean((rows - y) ** 2), value, rows))
        tried = [min(tried, key=lambda one: one[0])]
    _, value, rows = tried[0]
    return shrunk_means(above, nodes, y, value), rows
