"""PathClassifier as a scikit-learn estimator."""

# mypy: disable-error-code="import-untyped"

from __future__ import annotations

import re
import unicodedata
from numbers import Real
from typing import Any

import numpy as np
from scipy.sparse import issparse
from sklearn.base import BaseEstimator, ClassifierMixin
from sklearn.utils import check_random_state
from sklearn.utils.validation import check_is_fitted

from ._columns import check_label_names, frame_names
from ._core import Hierarchy, PathClassifier
from ._sklearn_metrics import Path, labels_of, level_name, paths_of

_ID = r"0|[1-9][0-9]{0,17}"  # a node id that is also an integer


def _key(path: Path) -> str:
    """Returns a key that is equal for all spellings of the same class label."""
    return re.sub(r"\s*>\s*", ">", unicodedata.normalize("NFC", ">".join(path)))


def _texts(X: Any) -> Any:  # noqa: N803
    if issparse(X) or getattr(getattr(X, "dtype", None), "kind", "O") == "f":
        raise TypeError("HierarchicalClassifier takes raw texts: leave out the vectorizer")
    return X


class HierarchicalClassifier(ClassifierMixin, BaseEstimator):  # type: ignore[misc]
    """A hierarchical text classifier.

    Parameters
    ----------
    hierarchy : Hierarchy, optional
        The taxonomy. Labels then name its nodes, and leaves without samples are classes too.
    hold : float or None, default 0.0
        The fraction of the samples that is held out to calibrate `predict_proba`.
    encoder, dim, epochs, lr, dropout, soft, head, ngrams, column_weights, separator
        As in `PathClassifier`.
    random_state : int, RandomState or None, default 0
        The random seed.
    """

    def __init__(
        self,
        *,
        encoder: Any = None,
        hierarchy: Any = None,
        dim: int = 64,
        epochs: int | None = None,
        lr: float = 0.2,
        dropout: float = 0.5,
        soft: float = 0.1,
        head: str = "auto",
        hold: float | None = 0.0,
        ngrams: int = 1_000_000,
        column_weights: list[float] | None = None,
        separator: str = " > ",
        random_state: Any = 0,
    ) -> None:
        self.encoder = encoder
        self.hierarchy = hierarchy
        self.dim = dim
        self.epochs = epochs
        self.lr = lr
        self.dropout = dropout
        self.soft = soft
        self.head = head
        self.hold = hold
        self.ngrams = ngrams
        self.column_weights = column_weights
        self.separator = separator
        self.random_state = random_state

    def __sklearn_tags__(self) -> Any:
        tags = super().__sklearn_tags__()
        tags.input_tags.string = tags.input_tags.one_d_array = True
        tags.target_tags.multi_output = True
        return tags

    def fit(self, X: Any, y: Any, sample_weight: Any = None) -> HierarchicalClassifier:  # noqa: N803
        """Trains on texts and their labels.

        Afterwards `classes_` has a label for each column of `predict_proba`, and
        `classifier_` is the trained `PathClassifier`.

        Parameters
        ----------
        X : array or data frame
            A text, or a row of texts, for each sample.
        y : array or data frame
            Paths such as "Tools > Saws", or a column for each level as in HiClass, with empty
            strings after a short path.
        sample_weight : array of shape (samples,), optional
            Equal by default.
        """
        options = self.get_params(deep=False)
        hierarchy, seed = options.pop("hierarchy"), options.pop("random_state")
        if hierarchy is not None and not isinstance(hierarchy, Hierarchy):
            hierarchy = Hierarchy.read(hierarchy)
        if not isinstance(seed, int):
            seed = int(check_random_state(seed).randint(2**31))
        check_label_names("fit", y, frame_names(X))
        labels = labels_of(y)
        paths = paths_of(y, self.separator, hierarchy)
        classifier = PathClassifier(**options, seed=seed)
        given = paths if hierarchy is None else [path[-1:] for path in paths]
        classifier.fit(_texts(X), given, weights=sample_weight, hierarchy=hierarchy)
        self.classifier_, self.hierarchy_ = classifier, hierarchy
        self._set_classes({_key(path): label for path, label in zip(paths, labels, strict=True)})
        return self

    def _set_classes(self, labels: dict[str, Any]) -> None:
        """Sets `classes_`. Labels are kept as given, and other classes are formatted like them."""
        labels.pop("", None)  # drop missing labels
        paths, first = self.classifier_.classes, next(iter(labels.values()), "")
        has_levels = hasattr(first, "__len__") and not isinstance(first, str)
        if self.hierarchy_ is not None:
            labels = self._written_like(labels, first, has_levels) | labels
        if has_levels:
            given = (labels.get(_key(path), path) for path in paths)
            rows = [[cell if level_name(cell) else "" for cell in row] for row in given]
            width = max(map(len, rows))
            outputs = np.array([row + [""] * (width - len(row)) for row in rows], dtype=object)
            names = np.array([self.separator.join(path) for path in paths])
        else:
            outputs = names = np.array([labels.get(_key(path), path[-1]) for path in paths])
            if isinstance(first, int | np.integer) and all(
                re.fullmatch(_ID, path[-1]) for path in paths
            ):
                outputs = names = np.array([int(path[-1]) for path in paths])
        self._order = np.argsort(names)
        self.classes_, self._outputs = names[self._order], outputs[self._order]
        self._rows = {paths[column]: row for row, column in enumerate(self._order)}

    def _written_like(self, labels: dict[str, Any], first: Any, has_levels: bool) -> dict[str, Any]:
        """Formats the hierarchy's classes like `labels`: as ids or labels, and as nodes or
        paths."""
        tree: Any = self.hierarchy_
        paths = {_key(path): path for path in self.classifier_.classes}
        rows = paths_of(np.array(list(labels.values()), dtype=object), self.separator)
        seen = [(paths[key], row) for key, row in zip(labels, rows, strict=True) if key in paths]
        starts = (0, 1, -1) if has_levels else (-1, 0, 1)  # index of the first level kept
        name, start = max(
            ((name, start) for name in (str, tree.label) for start in starts),
            key=lambda form: sum(tuple(map(form[0], a[form[1] :])) == b for a, b in seen),
        )

        is_number = isinstance(next(iter(first)) if has_levels else first, Real)
        is_column = has_levels and all(len(label) == 1 for label in labels.values())
        out = {}
        for key, path in paths.items():
            cells: list[Any] = list(map(name, path[start:] or path))
            if " > ".join(cells) in tree or cells[-1] in tree:  # otherwise the name is ambiguous
                cells = [int(c) if is_number and re.fullmatch(_ID, c) else c for c in cells]
                whole = cells[0] if len(cells) == 1 else self.separator.join(map(str, cells))
                out[key] = [whole] if is_column else cells if has_levels else whole
        return out

    def predict(self, X: Any) -> Any:  # noqa: N803
        """The most likely label of each text of `X`, in the form of the training's `y`."""
        check_is_fitted(self)
        paths = self.classifier_.predict_many(_texts(X)).paths
        return self._outputs[[self._rows[path] for path in paths]]

    def predict_proba(self, X: Any) -> Any:  # noqa: N803
        """A row for each text of `X`, with the probability of each of `classes_`."""
        check_is_fitted(self)
        shares = self.classifier_.predict_proba(_texts(X)).numpy()[:, self._order].astype(float)
        return shares / shares.sum(axis=1, keepdims=True)

    def score(self, X: Any, y: Any, sample_weight: Any = None) -> float:  # noqa: N803
        """The fraction of `X`, by `sample_weight`, whose whole path in `y` is predicted."""
        check_is_fitted(self)
        true = paths_of(y, self.separator, self.hierarchy_)
        if self.hierarchy_ is None:  # older releases named the float32 label 3 "3.0"
            predicted = paths_of(self.predict(X), self.separator)
        else:
            predicted = self.classifier_.predict_many(_texts(X)).paths
        is_right = [_key(a) == _key(b) for a, b in zip(true, predicted, strict=True)]
        return float(np.average(is_right, weights=sample_weight))
