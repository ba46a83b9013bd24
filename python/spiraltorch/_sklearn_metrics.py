"""Hierarchical metrics of any model's predictions (Kiritchenko et al. 2005)."""

# mypy: disable-error-code="import-untyped"

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import numpy as np
from sklearn.metrics import make_scorer

from ._core import Hierarchy, _cell_name  # type: ignore[attr-defined]

Path = tuple[str, ...]
cell_name: Callable[[Any], tuple[str | None, bool]] = _cell_name


def level_name(value: Any) -> str:
    """Returns a level's name, or "" if it is missing. Columns with NaN store 3 as 3.0."""
    name = cell_name(value)[0]
    is_float = isinstance(value, float | np.floating)
    return "" if name is None else (name if is_float else str(value)).strip()


def labels_of(y: Any) -> Any:
    """Converts a column or a frame to an array or list, with one label or row of levels per
    sample."""
    if hasattr(y, "itercolumns"):  # a table of pyarrow
        return list(zip(*(column.to_pylist() for column in y.itercolumns()), strict=True))
    if hasattr(y, "to_pylist"):
        return y.to_pylist()
    if not hasattr(y, "to_numpy"):
        return y
    array = y.to_numpy()
    # A missing value or a float column converts integers to floats, which would round long ids.
    if array.dtype.kind != "f" or not (abs(array) >= 2**53).any():
        return array
    if array.ndim == 1:
        return y.to_list()
    return list(y.itertuples(index=False, name=None) if hasattr(y, "itertuples") else y.iter_rows())


def paths_of(y: Any, separator: str, hierarchy: Hierarchy | None = None) -> list[Path]:
    """Converts labels to paths. A label is a string with separators, a row of levels or a node."""
    out, labels = [], labels_of(y)
    if getattr(y, "shape", ())[1:] == (1,):  # one column holds whole labels, not a top level
        labels = [row[0] for row in labels]
    for label in labels:
        is_row = hasattr(label, "__len__") and not isinstance(label, str)
        levels = label if is_row else level_name(label).split(separator)
        path = tuple(name for name in map(level_name, levels) if name)
        if hierarchy is not None and path:
            whole = " > ".join(path)
            path = tuple(hierarchy.path(whole if whole in hierarchy else path[-1]))
        out.append(path)
    return out


def _pairs(y_true: Any, y_pred: Any, separator: str, hierarchy: Any) -> list[tuple[Path, Path]]:
    true, predicted = (paths_of(y, separator, hierarchy) for y in (y_true, y_pred))
    if len(true) != len(predicted) or not true:
        raise ValueError(
            f"y_true and y_pred need the same length above 0, not {len(true)} and {len(predicted)}"
        )
    return list(zip(true, predicted, strict=True))


def _overlap(
    y_true: Any,
    y_pred: Any,
    weights: tuple[float, float],
    average: str = "micro",
    namesakes: str = "same",
    separator: str = " > ",
    hierarchy: Hierarchy | None = None,
) -> float:
    """Returns the shared node count divided by a weighted mean of true and predicted counts."""
    if average not in ("micro", "macro") or namesakes not in ("same", "different"):
        raise ValueError("average is 'micro' or 'macro', and namesakes 'same' or 'different'")
    counts = []
    for pair in _pairs(y_true, y_pred, separator, hierarchy):
        true, predicted = (
            {path[: i + 1] if namesakes == "different" else name for i, name in enumerate(path)}
            for path in pair
        )
        counts.append((len(true & predicted), weights[0] * len(true) + weights[1] * len(predicted)))
    if average == "micro":
        counts = [(sum(shared for shared, _ in counts), sum(size for _, size in counts))]
    return sum(shared / size for shared, size in counts if size) / len(counts)


def hierarchical_precision(y_true: Any, y_pred: Any, **options: Any) -> float:
    """The fraction of the nodes on the predicted paths that are on the true ones.

    Parameters
    ----------
    y_true, y_pred : array or data frame
        The true and the predicted labels: strings with `separator`, rows of levels, or nodes
        of `hierarchy`.
    **options
        `separator` is " > " by default. `average` is "micro", or "macro" for the mean over
        samples. As in HiClass, equal names count as one node; with `namesakes="different"`,
        only if their whole paths are equal.
    """
    return _overlap(y_true, y_pred, (0, 1), **options)


def hierarchical_recall(y_true: Any, y_pred: Any, **options: Any) -> float:
    """The fraction of the nodes on the true paths that are on the predicted ones.

    `y_true`, `y_pred` and the `options` are as in `hierarchical_precision`.
    """
    return _overlap(y_true, y_pred, (1, 0), **options)


def hierarchical_f1(y_true: Any, y_pred: Any, **options: Any) -> float:
    """The harmonic mean of `hierarchical_precision` and `hierarchical_recall`.

    `y_true`, `y_pred` and the `options` are as in these.
    """
    return _overlap(y_true, y_pred, (0.5, 0.5), **options)


def tree_distance(
    y_true: Any, y_pred: Any, *, separator: str = " > ", hierarchy: Hierarchy | None = None
) -> float:
    """The mean number of edges between prediction and label. All top levels share one root.

    `y_true`, `y_pred`, `separator` and `hierarchy` are as in `hierarchical_precision`.
    """
    pairs = _pairs(y_true, y_pred, separator, hierarchy)
    shared = sum(a[: i + 1] == b[: i + 1] for a, b in pairs for i in range(min(len(a), len(b))))
    return (sum(len(a) + len(b) for a, b in pairs) - 2 * shared) / len(pairs)


hierarchical_precision_scorer = make_scorer(hierarchical_precision)
hierarchical_recall_scorer = make_scorer(hierarchical_recall)
hierarchical_f1_scorer = make_scorer(hierarchical_f1)
tree_distance_scorer = make_scorer(tree_distance, greater_is_better=False)
