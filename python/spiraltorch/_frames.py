"""Interprets the index, the labels and the column types of data frames."""

from __future__ import annotations

import importlib
import re
from numbers import Integral
from typing import Any

from ._core import InvalidArgument
from ._warnings import DataWarning, warn

_NUMBER = re.compile(r"[-+]?[\d.,]+")
_UNNAMED_INDEX = "__index_level_"  # pandas' prefix for an unnamed index in Arrow


def _is_pandas_frame(given: Any) -> bool:
    return hasattr(type(given), "iloc") and hasattr(type(given), "columns")


def label_order(op: str, what: str, series: Any, may_ascend: bool) -> list[int]:
    """Returns the positions of a Series sorted by its labels, if these are class or node indices.

    A Series with other labels is read by position.
    """
    index = series.index
    positions = {label: i for i, label in enumerate(index.tolist())}
    if all(number in positions for number in range(len(index))):
        order = [positions[number] for number in range(len(index))]
        if not may_ascend and index.name is None and order != sorted(order):
            warn(
                f"[{op}] {what}: the Series is read by its labels, which are not in the order of "
                "its rows. Call sort_index() for the same result, or tolist() to read it by "
                "position",
                DataWarning,
            )
        return order

    # The positions are in doubt if a parent is a label, or if the weights' labels are unsorted.
    labels = ", ".join(map(repr, index[:3].tolist())) + (" …" if len(index) > 3 else "")
    cause = f"its labels {labels} are not the numbers 0 to {len(index) - 1}"
    if not may_ascend and not positions.keys().isdisjoint(series.tolist()):
        raise InvalidArgument(
            f"[{op}] {what}: the Series may hold ids or positions, because {cause}. Pass "
            "to_dict() to from_edges if the labels are ids, or tolist() to read it by position"
        )
    if may_ascend and not (index.is_unique and index.tolist() == _sorted(index.tolist())):
        warn(
            f"[{op}] {what}: the Series is read by position, because {cause}. Call sort_index() if "
            "the classes are numbered in the order of their labels, or call tolist() for the same "
            "result",
            DataWarning,
        )
    return list(range(len(index)))


def _sorted(labels: list[Any]) -> list[Any] | None:
    """Sorts the labels. Returns None if they cannot be compared, or if their text order and numeric
    order differ, as for "2" and "10"."""
    try:
        ordered = sorted(labels)
    except TypeError:
        return None
    try:
        return ordered if ordered == sorted(ordered, key=float) else None
    except (TypeError, ValueError):
        return ordered


def other_column_named(table: Any, positions: list[int]) -> tuple[int, str] | None:
    """Finds the first integer in `positions` that is also the name of a different column. Returns
    that integer and the name of the column at that position."""
    if isinstance(table, list | tuple) and table:
        table = table[0]
    if not isinstance(table, dict) and not _is_pandas_frame(table):
        return None
    names = list(table)
    integers = {name for name in names if isinstance(name, Integral)}
    for position in positions:
        is_column = -len(names) <= position < len(names)
        if is_column and position in integers and names[position] != position:
            name = names[position]
            return position, repr(name) if isinstance(name, str) else str(name)
    return None


def position_from_start(table: Any, position: int) -> int:
    """Makes a negative column position non-negative, since Arrow appends the index as columns."""
    if _is_pandas_frame(table) and -len(table.columns) <= position < 0:
        return position + len(table.columns)
    return position


def has_only_numbers(frame: Any) -> bool:
    """Returns whether all columns of a pandas frame are float64 or int64, and its index is none."""
    is_plain = all(type(kind).__name__ in ("Float64DType", "Int64DType") for kind in frame.dtypes)
    return is_plain and frame.columns.nlevels == 1 and set(frame.index.names) == {None}


def with_intervals_as_texts(frame: Any) -> Any:
    """Converts the intervals of `pandas.cut` to their printed form. Arrow would export pairs."""
    out = frame
    for name, dtype in frame.dtypes.items():
        if getattr(dtype, "categories", dtype).__class__.__name__.startswith("Interval"):
            out = frame.copy(deep=False) if out is frame else out
            out[name] = frame[name].astype("category").cat.rename_categories(str)
    return out


def category_values(column: Any) -> list[Any]:
    """Returns the values of a categorical column from its codes, because pandas turns interval
    bounds into floats if a value is missing."""
    categories = column.dtype.categories.tolist()
    codes = getattr(column, "array", column).codes.tolist()
    return [categories[code] if code >= 0 else None for code in codes]


def with_named_index(frame: Any) -> Any:
    """Appends the named levels of a pandas index as columns, as its export to Arrow does."""
    if not _is_pandas_frame(frame) or type(frame.index).__name__ == "RangeIndex":
        return frame
    out = frame.copy(deep=False)
    for level, name in enumerate(frame.index.names):
        if name is not None and name not in frame.columns:
            out[name] = frame.index.get_level_values(level)
    return out


def _is_category(column: Any) -> bool:
    """Returns whether a column's type declares it a category, so that its values need not decide.

    An ordered type, such as Polars' Enum, leaves that open. So does one that only compresses mostly
    distinct texts.
    """
    kind = column.dtype if hasattr(column, "dtype") else getattr(column, "type", None)
    if type(kind).__name__ not in ("CategoricalDtype", "Categorical", "DictionaryType"):
        return False
    if getattr(kind, "ordered", False):
        return False
    distinct = column.unique()
    values = distinct.to_pylist() if hasattr(distinct, "to_pylist") else list(distinct)
    words = [value for value in values if isinstance(value, str) and not _NUMBER.fullmatch(value)]
    return 2 * len(words) <= len(column)


def categorical_columns(table: Any) -> list[str]:
    """The names of the columns of a frame, or of a dict of columns, whose type is a category."""
    if isinstance(table, dict):
        return [str(name) for name, column in table.items() if _is_category(column)]
    if not hasattr(table, "columns"):
        return []
    table = with_named_index(table)
    names = list(table.columns)
    if _is_pandas_frame(table):  # taking a column costs more than reading a small one
        names = [name for name, kind in table.dtypes.items() if kind.kind == "O"]
    return [str(name) for name in names if _is_category(table[name])]


def python_times(values: Any) -> Any:
    """Converts NumPy's dates to Python's, and the durations of NumPy or Polars to seconds."""
    if hasattr(values, "to_physical"):
        per_second = {"ms": 10**3, "us": 10**6, "ns": 10**9}[values.dtype.time_unit]
        return [None if ticks is None else ticks / per_second for ticks in values.to_physical()]
    numpy = importlib.import_module("numpy")
    is_fine = numpy.datetime_data(values.dtype)[0] in ("ns", "ps", "fs", "as")
    if values.dtype.kind == "M":
        return (values.astype("datetime64[us]") if is_fine else values).tolist()
    durations = values if is_fine else values.astype("timedelta64[us]")
    return (durations / numpy.timedelta64(1, "s")).tolist()


def _index_columns(table: Any) -> list[str]:
    """The columns of an Arrow table that hold the index of a pandas frame."""
    facts = getattr(getattr(table, "schema", None), "pandas_metadata", None) or {}
    stored = [name for name in facts.get("index_columns", ()) if isinstance(name, str)]
    return [name for name in stored if name in table.schema.names]


def _without(table: Any, names: list[str]) -> Any:
    return table.select([i for i, name in enumerate(table.column_names) if name not in names])


def _integers(column: Any) -> list[int | None] | None:
    try:
        values: list[int | None] = column.cast("int64").to_pylist()
    except (ValueError, TypeError, NotImplementedError):
        return None
    return values


def _refers_to(parents: list[int | None], nodes: list[int | None]) -> bool:
    known = set(parents) - {None}
    return 2 * len(known.intersection(nodes)) >= len(known) > 0


def _has_cycle(parents: dict[int | None, int | None]) -> bool:
    checked: set[int | None] = set()
    for start in parents:
        node, path = start, set()
        while node in parents and node not in checked:
            if node in path:
                return True
            path.add(node)
            node = parents[node]
        checked |= path
    return False


def _holds_ids(index: list[int | None], columns: list[list[int | None]]) -> bool:
    """Whether a column of parents refers to the index rather than to another column.

    Small numbers are among row numbers by chance, but then lead in circles.
    """
    keys = [column for column in columns if len(set(column)) == len(column)]
    for parents in columns:
        if any(key is not parents and _refers_to(parents, key) for key in keys):
            return False
    for place, parents in enumerate(columns):
        # A root may be listed as its own parent, unless another column could hold the node ids: a
        # unique column that precedes the parents, or whose numbers also occur in the index.
        rivals = (key for key in keys if key in columns[:place] or _refers_to(key, index))
        has_rival = any(key is not parents for key in rivals)
        links = {a: b for a, b in zip(index, parents, strict=True) if a != b or has_rival}
        if _refers_to(parents, index) and not _has_cycle(links):
            return True
    return False


def without_row_numbers(frame: Any) -> Any:
    """Prepares a table for `Hierarchy.read`: drops the unnamed index of a sorted or filtered frame.

    An index with the ids of the nodes stays. A pandas frame with an index becomes an Arrow table.
    """
    table = frame
    if _is_pandas_frame(frame) and type(frame.index).__name__ != "RangeIndex":
        try:
            table = importlib.import_module("pyarrow").table(frame)
        except (ImportError, ValueError, TypeError, NotImplementedError, OverflowError):
            return frame
    if not hasattr(table, "itercolumns"):
        return table
    names = [name for name in _index_columns(table) if name.startswith(_UNNAMED_INDEX)]
    rest = _without(table, names)
    if len(names) != 1 or rest.num_columns < 2 or "int" not in str(table[names[0]].type):
        return table
    columns = [values for values in map(_integers, rest.itercolumns()) if values is not None]
    return table if columns and _holds_ids(table[names[0]].to_pylist(), columns) else rest


def without_unused_index(table: Any, unused: list[str]) -> Any:
    """Drops the index levels in `unused` from a result of `without_row_numbers`."""
    if not hasattr(table, "itercolumns"):
        return table
    names = [name for name in _index_columns(table) if repr(name) in unused]
    return _without(table, names) if names else table
