"""For scikit-learn: hierarchical categories as features, a text classifier, and metrics."""

# mypy: disable-error-code="import-untyped"

from __future__ import annotations

import copy
import os
from typing import TYPE_CHECKING, Any

from . import _core
from ._flags import check_flags
from ._warnings import UsageWarning, warn

try:
    import numpy as np
    from scipy import sparse
    from sklearn.base import BaseEstimator, TransformerMixin
    from sklearn.model_selection import KFold
    from sklearn.preprocessing import label_binarize
    from sklearn.utils import assert_all_finite, check_random_state
    from sklearn.utils.multiclass import type_of_target
    from sklearn.utils.validation import (
        _check_feature_names_in,
        _check_y,
        check_consistent_length,
        check_is_fitted,
        validate_data,
    )

    from . import _tree_features
    from ._sklearn_classifier import HierarchicalClassifier
    from ._sklearn_metrics import (
        cell_name,
        hierarchical_f1,
        hierarchical_f1_scorer,
        hierarchical_precision,
        hierarchical_precision_scorer,
        hierarchical_recall,
        hierarchical_recall_scorer,
        tree_distance,
        tree_distance_scorer,
    )
except ImportError as _error:
    raise ImportError(
        "[spiraltorch.sklearn] scikit-learn 1.6 or later: not found, install it: "
        "pip install -U scikit-learn"
    ) from _error

if TYPE_CHECKING:
    from collections.abc import Mapping

    from .typing import Edges, FloatArray

    GivenHierarchy = _core.Hierarchy | str | os.PathLike[str] | Mapping[Any, Any] | Edges

__all__ = [
    "HierarchicalClassifier",
    "HierarchyEncoder",
    "hierarchical_f1",
    "hierarchical_f1_scorer",
    "hierarchical_precision",
    "hierarchical_precision_scorer",
    "hierarchical_recall",
    "hierarchical_recall_scorer",
    "tree_distance",
    "tree_distance_scorer",
]

_UNKNOWN = ("error", "origin", "parent")
_EXACT = ("ancestors", "target")  # methods without an embedding
_TARGETS = ("auto", "continuous", "binary", "multiclass")
_LARGEST_SEED = 2**31 - 1
_DIM, _SEED, _METHOD = 10, 0, "train"


def _hierarchy_of(given: GivenHierarchy) -> _core.Hierarchy:
    if isinstance(given, _core.Hierarchy):
        return given
    if isinstance(given, str | bytes | os.PathLike):
        return _core.Hierarchy.read(given)
    if not hasattr(given, "columns") and not hasattr(given, "is_directed"):
        parents = np.asarray(given)
        if parents.ndim == 1 and parents.dtype.kind in "iu":
            numbers: Any = given if hasattr(given, "iloc") else parents.astype(np.int64)
            return _core.Hierarchy.from_parents(numbers)
    return _core.Hierarchy.from_edges(given)


def _name(value: Any) -> str | None:
    """A category as a node's name, or None if it is missing."""
    name, is_rounded = cell_name(value)
    if is_rounded:
        raise ValueError(
            f"[HierarchyEncoder] category: got the float {value}, too large to be exact, "
            "expected a string or an integer (in pandas, use dtype=str or 'Int64')"
        )
    return name


def _flat_hierarchy(rows: Any) -> _core.Hierarchy:
    names = {name for name in map(_name, rows.ravel().tolist()) if name is not None}
    root = "all"
    while root in names:
        root += "_"
    return _core.Hierarchy.from_edges([(name, root) for name in sorted(names)])


def _as_given(given: Any, validated: Any) -> Any:
    """Preserves each value's own type. A common dtype would round long ids next to a column of
    floats, and make a category's name depend on the other rows."""
    if isinstance(given, list | tuple):
        return np.array(given, dtype=object)
    if hasattr(type(given), "iloc"):
        columns = [given.iloc[:, i].tolist() for i in range(validated.shape[1])]
    elif hasattr(type(given), "get_columns"):
        columns = [column.to_list() for column in given.get_columns()]
    elif hasattr(type(given), "itercolumns"):
        columns = [column.to_pylist() for column in given.itercolumns()]
    else:
        return validated
    return np.array(columns, dtype=object).T


class HierarchyEncoder(TransformerMixin, BaseEstimator):  # type: ignore[misc,unused-ignore]
    """Turns each column of categories into features that follow their hierarchy.

    Related categories get similar features, so that a model generalises to rare and unseen ones.
    Prefer `method="ancestors"` for linear models and `method="target"` for trees.

    Parameters
    ----------
    hierarchy : Hierarchy, path, edges or dict of parents, default=None
        What relates the categories: a file, what `Hierarchy.from_edges` takes, a dict
        that gives each node its parent or a list of them, or the row of each node's parent.
        A pandas Series of these is read by label, as by `Hierarchy.from_parents`.
        Without one all categories of `fit` are siblings.
    embedding : HierarchyEmbedding or path, default=None
        A trained embedding, used as it is; or one that is not trained, whose settings `fit` takes.
    dim : int, default=10
        The dimension, unless `embedding` has one.
    handle_unknown : {"error", "origin", "parent"}, default="error"
        What an unknown or missing category becomes: a ValueError; the origin, which is all zeros
        (for "target", the mean); or its nearest embedded ancestor in `hierarchy`, else the origin.
    random_state : int, RandomState or None, default=0
        The seed of the training, or of the folds.
    method : {"train", "construct", "auto", "ancestors", "target"}, default="train"
        "ancestors": an indicator for each node, set for the category and its ancestors. "target":
        the category's mean target, shrunk towards those of its ancestors; `fit_transform`
        cross-fits it. The others embed the hierarchy (see `HierarchyEmbedding`), and give the
        coordinates in the tangent space at the origin.
    sparse_output : bool, default=True
        Whether "ancestors" gives a sparse matrix.
    target_type : {"auto", "continuous", "binary", "multiclass"}, default="auto"
        For "target", as in `TargetEncoder`. "multiclass" gives a feature for each class.
    smooth : float or "auto", default="auto"
        For "target": the number of rows at which a node's own mean counts as much as its parent's
        encoding. "auto" chooses it by cross-validation.
    cv : int, default=5
        For "target": the number of folds.

    Attributes
    ----------
    embedding_ : HierarchyEmbedding
        The embedding in use, a copy: later changes to `embedding` do not reach it.
    hierarchy_ : Hierarchy
        The hierarchy in use, for "ancestors" and "target".
    encodings_ : list of ndarray
        For "target", an array for each column: a row for each node, then one for unknown ones.
    n_features_in_ : int
        The number of columns that `fit` saw.
    feature_names_in_ : ndarray of shape (n_features_in_,)
        Their names, if all are text.
    """

    # Defaults for older pickles that lack these attributes.
    method, sparse_output, target_type, cv = _METHOD, True, "auto", 5
    smooth: float | str = "auto"

    def __init__(
        self,
        hierarchy: GivenHierarchy | None = None,
        *,
        embedding: _core.HierarchyEmbedding | str | os.PathLike[str] | None = None,
        dim: int = _DIM,
        handle_unknown: str = "error",
        random_state: Any = _SEED,
        method: str = _METHOD,
        sparse_output: bool = True,
        target_type: str = "auto",
        smooth: float | str = "auto",
        cv: int = 5,
    ) -> None:
        self.hierarchy = hierarchy
        self.embedding = embedding
        self.dim = dim
        self.handle_unknown = handle_unknown
        self.random_state = random_state
        self.method = method
        self.sparse_output = sparse_output
        self.target_type = target_type
        self.smooth = smooth
        self.cv = cv

    def fit(self, X: Any, y: Any = None) -> HierarchyEncoder:  # noqa: N803
        """Computes the features of all nodes, and looks all categories up.

        Parameters
        ----------
        X : array or data frame of shape (samples, columns)
            The categories, as ids or labels of nodes.
        y : array of shape (samples,), optional
            The target, which only the method "target" needs.
        """
        self._fit(X, y)
        return self

    def fit_transform(self, X: Any, y: Any = None) -> Any:  # noqa: N803
        """Like `fit(X, y).transform(X)`, but the method "target" encodes each row out of fold."""
        return self._fit(X, y)

    def transform(self, X: Any) -> Any:  # noqa: N803
        """The features of all columns of `X`, side by side."""
        check_is_fitted(self, "_places")
        return self._encode(self._numbers(self._checked(X, reset=False)))

    def get_feature_names_out(self, input_features: Any = None) -> Any:
        """Returns the output names: a column's name with a dimension, node or class, as in
        "animal_0".

        `input_features` names the columns if `fit` saw no names.
        """
        check_is_fitted(self, "_places")
        exact = self.method in _EXACT
        ends = self._ends if exact else [f"_{i}" for i in range(self._places.shape[1])]
        names = _check_feature_names_in(self, input_features)
        return np.asarray([f"{name}{end}" for name in names for end in ends], dtype=object)

    def _fit(self, given: Any, y: Any) -> Any:
        methods = ("train", "construct", "auto", *_EXACT)
        for name, known in (
            ("handle_unknown", _UNKNOWN),
            ("method", methods),
            ("target_type", _TARGETS),
        ):
            if getattr(self, name) not in known:
                raise ValueError(
                    f"[HierarchyEncoder] {name}: got {getattr(self, name)!r}, expected one of "
                    f"{', '.join(map(repr, known))}"
                )
        check_flags(HierarchyEncoder, sparse_output=self.sparse_output)
        before = dict(vars(self))
        try:
            rows = self._checked(given, reset=True)
            tree = None if self.hierarchy is None else _hierarchy_of(self.hierarchy)
            self._parents: dict[str, list[str]] = {}
            if self.method in _EXACT:
                self._warn_of_idle_parameters(None)
                self.hierarchy_ = _flat_hierarchy(rows) if tree is None else tree
                self._places = _tree_features.ancestor_matrix(self.hierarchy_)
                self._ends = [f"_{node}" for node in self.hierarchy_.nodes]
            else:
                self.embedding_ = self._embedded(rows, tree)
                for child, parent in () if tree is None else tree.edges_by_name():
                    self._parents.setdefault(child, []).append(parent)
                self._places = self._tangents()
            numbers = self._numbers(rows)  # detects unknown categories already in `fit`
            return (
                self._fit_target(numbers, y) if self.method == "target" else self._encode(numbers)
            )
        except BaseException:
            self.__dict__.clear()
            self.__dict__.update(before)
            raise

    def _fit_target(self, numbers: Any, y: Any) -> Any:
        if y is None:
            raise ValueError("method='target' requires y to be passed, but the target y is None")
        if self.smooth != "auto" and (isinstance(self.smooth, str) or not 0 < self.smooth < np.inf):
            raise ValueError(f"smooth must be 'auto' or a number above 0, not {self.smooth!r}")
        y = _check_y(y, y_numeric=self.target_type == "continuous", estimator=self)
        check_consistent_length(numbers, y)
        kind = self.target_type
        if kind == "auto":
            kind = type_of_target(y, "y", raise_unknown=True)
        self._ends = [""]
        if kind != "continuous":
            classes = np.unique(y)
            y = label_binarize(y, classes=classes)
            if y.shape[1] > 1:
                self._ends = [f"_{name}" for name in classes]
        y = y.astype(np.float64).reshape(len(numbers), -1)
        folds = list(KFold(self.cv, shuffle=True, random_state=self.random_state).split(y))
        fits = [_tree_features.cross_fit(self._places, c, y, folds, self.smooth) for c in numbers.T]
        self.encodings_ = [np.clip(encodings, y.min(), y.max()) for encodings, _ in fits]
        return np.clip(np.hstack([rows for _, rows in fits]), y.min(), y.max())

    def __sklearn_tags__(self) -> Any:
        tags = super().__sklearn_tags__()
        tags.input_tags.categorical = True
        tags.input_tags.string = True
        tags.input_tags.allow_nan = self.handle_unknown != "error"
        tags.target_tags.required = self.method == "target"
        return tags

    def _checked(self, given: Any, *, reset: bool) -> Any:
        rows = validate_data(self, given, dtype=None, ensure_all_finite=False, reset=reset)
        if self.handle_unknown == "error" and rows.dtype.kind == "f":
            assert_all_finite(rows)  # missing objects are caught by the category lookup
        return _as_given(given, rows)

    def _warn_of_idle_parameters(self, given: _core.HierarchyEmbedding | None) -> None:
        idle = []
        if given is not None:
            if self.dim not in (_DIM, given.options["dim"]):
                idle.append("dim has no effect with an embedding, which has its own")
            if self.random_state not in (_SEED, None, given.options["seed"]):
                idle.append("random_state has no effect with an embedding, which has its own seed")
            if self.method not in (_METHOD, given.options["method"]):
                idle.append("method has no effect with an embedding, which has its own")
            if given.is_fitted and self.hierarchy is not None and self.handle_unknown != "parent":
                idle.append(
                    "hierarchy has no effect with a trained embedding, unless "
                    "handle_unknown='parent'"
                )
        exact, target = self.method in _EXACT, self.method == "target"
        unused = {
            "embedding": exact and self.embedding is not None,
            "dim": exact and self.dim != _DIM,
            "sparse_output": self.method != "ancestors" and not self.sparse_output,
            "target_type": not target and self.target_type != "auto",
            "smooth": not target and self.smooth != "auto",
            "cv": not target and self.cv != HierarchyEncoder.cv,
        }
        idle += [f"{k} has no effect with method={self.method!r}" for k, v in unused.items() if v]
        if self.handle_unknown == "parent" and self.hierarchy is None:
            idle.append("handle_unknown='parent' has no effect without a hierarchy: it is 'origin'")
        for message in idle:
            warn(f"HierarchyEncoder: {message}", UsageWarning)

    def _embedded(self, rows: Any, tree: _core.Hierarchy | None) -> _core.HierarchyEmbedding:
        given = self.embedding
        if isinstance(given, str | bytes | os.PathLike):
            given = _core.HierarchyEmbedding.load(given)
        self._warn_of_idle_parameters(given)
        if given is not None and given.is_fitted:
            return copy.copy(given)  # the caller may retrain or extend the original
        if given is None:
            seed = int(check_random_state(self.random_state).randint(_LARGEST_SEED))
            given = _core.HierarchyEmbedding(dim=self.dim, seed=seed, method=self.method)
        out = copy.copy(given)
        out.fit(_flat_hierarchy(rows) if tree is None else tree)
        return out

    def _tangents(self) -> FloatArray:
        """The coordinates of each node in the tangent space at the origin."""
        embedding = self.embedding_
        points, kind = embedding.vectors, embedding.options["manifold"]
        if kind == "lorentz":
            space = _core.Lorentz(embedding.curvature)
            points = space.drop(space.logmap0(points))
        elif kind != "euclidean":
            points = _core.PoincareBall(embedding.curvature, 0.999999).logmap0(points)
        return np.asarray(points).astype(np.float64)

    def _row(self, value: Any) -> int:
        """Returns the row of a category's node. The last row (all zeros) is the origin."""
        names = [] if (own := _name(value)) is None else [own]
        nodes = self.hierarchy_ if self.method in _EXACT else self.embedding_
        for name in names:  # the category, then its ancestors from nearest to furthest
            if name in nodes:
                return nodes.index(name)
            if self.handle_unknown == "parent":
                parents = self._parents.get(name, [])
                if isinstance(parents, str):  # in pickles of earlier releases
                    parents = [parents]
                names += [parent for parent in parents if parent not in names]
        if self.handle_unknown == "error":
            try:
                # This raises an error that suggests a similar node, or lists nodes of that name.
                nodes.index(names[0])
            except IndexError as error:
                raise ValueError(
                    f"[HierarchyEncoder] category: got {value!r}, expected one of the hierarchy's "
                    "nodes (handle_unknown='origin' gives unknown ones the origin)"
                ) from (error if names else None)
        return len(nodes)

    def _numbers(self, rows: Any) -> Any:
        # Keyed by type too, because True and 1 compare equal but are different categories.
        found: dict[tuple[type, Any], int] = {}
        numbers = np.empty(rows.shape, dtype=np.int64)
        for column in range(rows.shape[1]):
            for row, value in enumerate(rows[:, column].tolist()):
                key = type(value), value
                number = found.get(key)
                if number is None:
                    number = found[key] = self._row(value)
                numbers[row, column] = number
        return numbers

    def _encode(self, numbers: Any) -> Any:
        if self.method == "target":
            return np.hstack([one[c] for one, c in zip(self.encodings_, numbers.T, strict=True)])
        if self.method == "ancestors":
            out = sparse.hstack([self._places[column] for column in numbers.T], format="csr")
            return out if self.sparse_output else out.toarray()
        places = np.vstack([self._places, np.zeros((1, self._places.shape[1]))])
        return places[numbers].reshape(len(numbers), -1)
