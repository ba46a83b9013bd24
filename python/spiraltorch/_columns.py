"""Matches the columns of data frames and named rows to those a classifier was trained on."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from itertools import chain, compress, pairwise
from typing import Any, NoReturn

from ._core import DTypeError, InvalidArgument
from ._warnings import DataWarning, warn


def _is_frame(given: Any) -> bool:
    """Whether it is a data frame of pandas, Polars or Arrow."""
    return any(hasattr(type(given), name) for name in ("itertuples", "iter_rows", "itercolumns"))


def _names(labels: Iterable[Any]) -> tuple[str, ...]:
    """Returns the column names if all are strings, as in scikit-learn. They must be distinct."""
    names = tuple(labels)
    if all(isinstance(name, str) for name in names) and len(set(names)) == len(names):
        return names
    return ()


def frame_names(given: Any) -> tuple[str, ...]:
    """The column names of a data frame; empty for anything else."""
    if not _is_frame(given):
        return ()
    return _names(given.column_names if hasattr(type(given), "itercolumns") else given.columns)


def _row_names(row: Any) -> tuple[str, ...]:
    """The field names of a named tuple, a mapping, a pandas Series or a NumPy record."""
    if hasattr(row, "_fields"):
        return _names(row._fields)
    if hasattr(row, "keys"):
        return _names(row.keys())
    is_scalar = getattr(row, "shape", None) == () and hasattr(row, "dtype")
    return _names(getattr(row.dtype, "names", None) or ()) if is_scalar else ()


class ColumnMatcher:
    """Reads the texts, labels or features of one call, with named columns in the trained order.

    Without trained names, the first row with names defines the order. Unless the trained columns
    are `required`, input that lacks one is read whole.
    """

    def __init__(self, op: str, what: str, trained: list[str], required: bool = True) -> None:
        self._op, self._what, self._required = op, what, required
        self._trained = trained
        self._orders: dict[tuple[str, ...], list[str]] = {}
        self.names: list[str] = []

    def rows(self, given: Any) -> Any:
        """Converts a frame to an iterator of tuples, and returns anything else unchanged."""
        if not _is_frame(given):
            return given
        frame = self._frame(given)
        if hasattr(type(frame), "itertuples"):
            return frame.itertuples(index=False, name=None)
        if hasattr(type(frame), "iter_rows"):
            return frame.iter_rows()
        return zip(*(column.to_pylist() for column in frame.itercolumns()), strict=True)

    def row(self, given: Any) -> Any:
        """Returns the values of a named row or a one-row frame, and anything else unchanged."""
        if _is_frame(given):
            if len(given) != 1:
                raise InvalidArgument(
                    f"[{self._op}] {self._what}: got a data frame of {len(given)} rows, expected "
                    "one row (predict_many takes several)"
                )
            return next(iter(self.rows(given)))
        names = _row_names(given)
        if not names:
            return given
        if hasattr(given, "_fields"):
            return [given[names.index(name)] for name in self._order(names)]
        return [given[name] for name in self._order(names)]

    def numbers(self, given: Any) -> Any:
        """Converts a frame, a named row or a list of named rows to a matrix, and returns anything
        else unchanged."""
        if _is_frame(given):
            return self._frame(given)
        if type(given) in (list, tuple):
            return [self.row(row) for row in given] if given and _row_names(given[0]) else given
        row = self.row(given)
        if row is not given and any(hasattr(value, "__len__") for value in row):
            raise DTypeError(
                f"[{self._op}] {self._what}: got a mapping of sequences, expected a number for "
                "each name, or a data frame"
            )
        return row

    def _frame(self, frame: Any) -> Any:
        is_arrow = hasattr(type(frame), "itercolumns")
        names = frame_names(frame)
        order = self._order(names) if names else []
        if tuple(order) == names:
            return frame
        return frame.select(order) if is_arrow else frame[order]

    def _order(self, names: tuple[str, ...]) -> list[str]:
        if names not in self._orders:
            match = self._levels if self._what == "labels" else self._inputs
            self._orders[names] = match(names) if self._trained else list(names)
            self.names = self.names or self._orders[names]
            self._trained = self._trained or self.names
        return self._orders[names]

    def _levels(self, names: tuple[str, ...]) -> list[str]:
        """Orders the label columns, of which there may be more or fewer than in training."""
        known = (name for name in self._trained if name in names)
        return [next(known) if name in self._trained else name for name in names]

    def _inputs(self, names: tuple[str, ...]) -> list[str]:
        given, trained = set(names), set(self._trained)
        missing = [name for name in self._trained if name not in given]
        if not missing:
            return self._trained
        if not self._required:
            return list(names)
        others = [name for name in names if name not in trained]
        # In a file, one column may hold a list of features.
        if self._what != "features" or len(missing) > 1 or len(others) < 2:
            raise InvalidArgument(
                f"[{self._op}] {self._what}: got columns without {_shown(missing)}, expected those "
                f"of the training: {_shown(self._trained)}. Rename the columns"
            )
        warn(
            f"{self._op}: {self._what} lack the trained columns {_shown(missing)}; "
            f"{_shown(others)} are read in their place, by position",
            DataWarning,
        )
        return list(names)


def check_label_names(op: str, labels: Any, *inputs: Iterable[str]) -> None:
    """Refuses a series or frame of labels that has the name of one of the input columns."""
    names = frame_names(labels) if _is_frame(labels) else _names([getattr(labels, "name", None)])
    for name in chain(*inputs):
        if name in names:
            raise InvalidArgument(
                f"[{op}] the column {name!r} is both an input and a label: leave it out of the "
                "inputs, or rename the labels if they are another column"
            )


def _plain(value: Any) -> Any:
    return value.tolist() if hasattr(value, "tolist") else value


def _is_matrix(rows: list[Any], is_cell: Callable[[Any], bool]) -> bool:
    """Whether all rows have the same length, at least 2, and all cells satisfy `is_cell`."""
    return bool(rows) and all(
        isinstance(_plain(row), list | tuple)
        and len(row) == len(rows[0]) > 1
        and all(map(is_cell, map(_plain, row)))
        for row in rows
    )


def _is_indicator(value: Any) -> bool:
    return isinstance(value, int | float) and value in (0, 1)


def _repeats_indicators(row: Any) -> bool:
    values = list(row)
    return values.count(0) > 1 or values.count(1) > 1


def _refuse_numbers(op: str) -> NoReturn:
    raise DTypeError(
        f"[{op}] labels: got a matrix of numbers, expected an indicator matrix of 0 and 1 with "
        "at least two columns, or a list of labels for each text"
    )


def _with_text_names(op: str, frame: Any, trained: list[str]) -> Any:
    """Returns a frame of labels with its column names, which may be ids, as strings.

    pandas' default names 0, 1, … are positions, unless the trained columns are these ids.
    """
    if not hasattr(type(frame), "itertuples"):
        return frame
    names = [
        str(int(name) if isinstance(name, float) and name.is_integer() else name)
        for name in frame.columns
    ]
    if list(frame.columns) == list(range(len(names))) and set(names) != set(trained):
        return frame
    if len(set(names) - {""}) < len(names):
        if _is_matrix(frame.to_numpy().tolist(), _is_indicator):
            raise InvalidArgument(f"[{op}] labels: the indicator columns must have different names")
        return frame
    return frame.set_axis(names, axis=1)


def _json_cell(row: Any) -> Any:
    """Converts a collection of labels to a JSON list, and returns anything else unchanged."""
    import json

    def as_list(value: Any) -> Any:
        return value.tolist() if hasattr(value, "tolist") else sorted(value)

    is_collection = hasattr(row, "__len__") and not isinstance(row, str | bytes | dict)
    return json.dumps(row, default=as_list) if is_collection else row


def label_lists(op: str, labels: Any, trained: list[str]) -> Any:
    """Returns multi-label targets, with the labels of each text as a JSON list.

    What may be an indicator matrix keeps a cell for each column.
    """
    if isinstance(labels, str):
        return labels
    if _is_frame(labels):
        frame = _with_text_names(op, labels, trained)
        if op == "fit":  # only `fit` passes on the column names
            return frame
        matcher = ColumnMatcher(op, "labels", [])
        rows = list(matcher.rows(frame))
        if not (matcher.names and _is_matrix(rows, _is_indicator)):
            return frame
        return [_json_cell(list(compress(matcher.names, row))) for row in rows]

    is_numeric = getattr(labels, "ndim", 1) == 2 and labels.dtype.kind in "biuf"
    rows = labels.tolist() if is_numeric else list(labels)
    if _is_matrix(rows, _is_indicator):
        return (["1" if value else "0" for value in row] for row in rows)
    if is_numeric:
        _refuse_numbers(op)
    if _is_matrix(rows, lambda value: isinstance(value, int)) and any(
        map(_repeats_indicators, rows)
    ):
        warn(
            f"{op}: the lists resemble an indicator matrix, but are read as labels, since they "
            "have other values than 0 and 1",
            DataWarning,
        )
    return map(_json_cell, rows)


def sparse_columns(
    op: str, matrix: Any, trained: list[str], classes: list[list[str]], has_hierarchy: bool
) -> list[str]:
    """Returns the labels of a sparse matrix's columns: the trained ones, or else the indices."""
    if len(matrix.shape) != 2 or matrix.shape[1] < 2:
        _refuse_numbers(op)
    count = matrix.shape[1]
    numbers = [str(i) for i in range(count)]
    are_numbered = not has_hierarchy and {path[-1] for path in classes} <= set(numbers)
    names = trained or (numbers if are_numbered else [])
    if len(names) != count:
        raise InvalidArgument(
            f"[{op}] labels: the {count} columns of the indicator matrix need names: pass a data "
            "frame, or a list of labels for each text"
        )
    return names


def sparse_lists(op: str, matrix: Any, names: list[str]) -> Iterable[str]:
    """Returns a JSON list of the nonzero columns' names for each row of an indicator matrix."""
    ones = matrix.tocsr(copy=True)
    ones.sum_duplicates()
    ones.eliminate_zeros()
    if (ones.data != 1).any():
        _refuse_numbers(op)
    columns = ones.indices.tolist()
    return (
        _json_cell([names[column] for column in columns[begin:end]])
        for begin, end in pairwise(ones.indptr.tolist())
    )


def _shown(names: list[str], most: int = 8) -> str:
    return ", ".join(map(repr, names[:most])) + (" …" if len(names) > most else "")
