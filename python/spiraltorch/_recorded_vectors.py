"""Writes a call with vectors as steps on matrices, which are all that a recorded program has.

A vector is stored as a row. Where an operation needs or gives a column, a `reshape` step turns it.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from typing import Any

from . import _core
from ._core import IndexTensor, Mask, Tensor
from ._recorded_calls import OPERATIONS

_native: Any = _core

_DENSE = Tensor | IndexTensor | Mask
_ALL = slice(None)

# The parameters that take a vector as a column.
_COLUMNS = {"matmul": "other", "sparse.matmul": "x", "sparse.with_values": "values"}
_COLUMNS |= dict.fromkeys(("manifold.geodesic", "manifold.mobius_scalar"), "t")
_COLUMNS |= {
    f"manifold.{name}": "weights" for name in ("frechet_mean", "gyromidpoint", "group_means")
}
# Beside reductions, the operations that give a column for a vector.
_GIVING_COLUMNS = {"matmul", "sparse.matmul", "index_select", "index_add", "call"}
_GIVING_COLUMNS |= {"manifold.dist", "manifold.conformal_factor", "entailment_energy"}


def _ndim(x: Any) -> int:
    """Returns the number of axes of a tensor, an array, a list or a number."""
    if isinstance(x, int | float):  # first, because a size becomes a constant if it is asked more
        return 0
    if isinstance(x, list | tuple | range):
        return 1 + (_ndim(x[0]) if len(x) > 0 else 0)
    return int(getattr(x, "ndim", 2))


def _as_dense(x: Any) -> Any:
    """Converts a constant number, array or list. The recorder refuses a list of tensors."""
    if isinstance(x, _DENSE) or (
        isinstance(x, list | tuple) and any(isinstance(i, _DENSE) for i in x)
    ):
        return x
    return Tensor(float(x) if isinstance(x, int) else x)


def _own(x: Any, operation: str) -> str:
    """Returns the name of an operation for the class of x."""
    prefix = "indices." if isinstance(x, IndexTensor) else "mask." if isinstance(x, Mask) else ""
    return prefix + operation


class MatrixSteps:
    """`add_step` adds one step, and `sides_of` returns a tensor's stored sides as sizes."""

    def __init__(
        self,
        add_step: Callable[[str, Any, dict[str, Any], Any], None],
        sides_of: Callable[[Any], Sequence[Any]],
    ) -> None:
        self._add_step, self._sides_of = add_step, sides_of

    def add(
        self, name: str, operation: str, args: Any, named: dict[str, Any], results: Any
    ) -> None:
        """Adds the steps of one call of the function `name`."""
        if operation.endswith("reshape"):
            self._add_reshape(
                name,
                args[0],
                [*args[1:], *(named[k] for k in sorted(named, reverse=True))],
                results[0],
            )
        elif operation in ("index", "indices.index"):
            self._add_index(args[0], args[1] if len(args) > 1 else named["key"], results[0])
        elif name in ("_cat", "_stack"):
            self._add_join(name, args[0], args[1], results[0])
        elif operation == "norm":
            self._add_norm(
                args[0], dict(zip(("p", "axis"), args[1:], strict=False)) | named, results
            )
        elif operation in ("max", "min") and len(results) == 2:
            self._add_operation(operation, args, named, results[:1])
            self._add_operation(f"arg{operation}", args, named, results[1:])
        else:
            self._add_operation(operation, args, named, results)

    def with_dimensions(self, x: Any) -> Any:
        """Returns a layer's input or an output, which knows if it is a vector or a number."""
        if _ndim(x) >= 2 or not isinstance(x := _as_dense(x), _DENSE):
            return x
        return self._step(_own(x, "with_ndim"), [x, x.ndim], x)

    def _step(
        self, operation: str, args: list[Any], like: Any, named: dict[str, Any] | None = None
    ) -> Any:
        """Adds a step, and returns a stand-in for its result, of the class of `like`."""
        result = _native._new_input(like)
        self._add_step(operation, args, named or {}, [result])
        return result

    def _column(self, x: Any) -> Any:
        return (
            self._step(_own(x, "reshape"), [x, -1, 1], x)
            if isinstance(x, _DENSE) and x.ndim == 1
            else x
        )

    def _add_operation(
        self, operation: str, args: Any, named: dict[str, Any], results: Any
    ) -> None:
        parameters = OPERATIONS[operation]
        given = dict(zip((p for p in parameters if p not in named), args, strict=False)) | named
        has_vector = "input" in given and _ndim(given["input"]) < 2
        if has_vector and (given.get("axis") is not None or operation == "cumsum"):
            given["axis"] = 1
        if has_vector and operation in ("index_select", "index_add"):
            given |= {
                p: self._column(_as_dense(given[p])) for p in ("input", "source") if p in given
            }
        if (column := _COLUMNS.get(operation)) in given:
            is_list = "matmul" in operation or operation == "sparse.with_values"
            given[column] = self._column(_as_dense(given[column]) if is_list else given[column])

        result = next(iter(results))
        is_by_axis = given.get("axis") is not None and not has_vector
        if _ndim(result) != 1 or not (is_by_axis or operation in _GIVING_COLUMNS):
            self._add_step(operation, [], given, results)
            return
        found = self._step(operation, [], result, given)
        self._add_step(_own(result, "reshape"), [found, 1, -1], {}, results)

    def _add_norm(self, x: Tensor, given: dict[str, Any], results: Any) -> None:
        operation = {1: "sum", 2: "norm", math.inf: "amax"}[given.pop("p", 2)]
        self._add_operation(
            operation, [x if operation == "norm" else self._step("abs", [x], x)], given, results
        )

    def _add_join(self, name: str, parts: Any, dim: int, result: Tensor) -> None:
        is_down = result.ndim == 2 and dim % 2 == 0
        if name == "_stack" and result.ndim == 2 and not is_down:
            self._add_step("transpose", [self._step("cat_rows", [parts], result)], {}, [result])
        else:
            self._add_step("cat_rows" if is_down else "cat_cols", [parts], {}, [result])

    def _add_reshape(self, name: str, x: Any, given: list[Any], result: Any) -> None:
        sides: Sequence[Any] = 1, -1
        if name in ("reshape", "view"):
            is_packed = len(given) == 1 and isinstance(given[0], list | tuple)
            sides = (1, 1, *(given[0] if is_packed else given))[-2:]
        elif x.ndim == result.ndim == 2:
            sides = self._sides_of(x)
        elif name == "unsqueeze" and given[0] in (1, -1):
            sides = -1, 1
        elif name == "squeeze" and result.ndim < x.ndim:  # other inputs must lose the same axes
            own = self._sides_of(x)[2 - x.ndim :]
            for axis in given if given and given[0] is not None else range(x.ndim):
                if x.shape[axis] == 1:
                    int(own[axis])
        self._add_step(_own(x, "reshape"), [x, *sides], {}, [result])

    def _add_index(self, x: Any, key: Any, result: Any) -> None:
        parts = list(key) if isinstance(key, tuple) else [key]
        named = [part for part in parts if part is not None and part is not ...]
        tables = [part for part in named if not isinstance(part, slice) and _ndim(part) == 2]
        if tables and result.ndim == 1:  # a mask of all elements
            self._add_selection(x, tables, (1, -1), result)
            return

        # The operation takes rows and columns. `None` only decides how the result lies.
        place = next((i for i, part in enumerate(parts) if part is ...), len(parts))
        parts[place : place + 1] = [_ALL] * (x.ndim - len(named))
        axes = [_ALL, _ALL, *(part for part in parts if part is not None)][-2:]
        if axes[1] is _ALL and isinstance(axes[0], int | slice | IndexTensor):
            axes.pop()
        kept = [
            part for part in parts if part is None or isinstance(part, slice) or _ndim(part) > 0
        ]
        sides: Sequence[Any] | None = None
        if tables:
            sides = self._sides_of(_as_dense(tables[0]))
        elif result.ndim < x.ndim or any(part is None for part in parts):
            sides = (-1, 1) if result.ndim == 2 and kept[0] is not None else (1, -1)
        self._add_selection(x, axes, sides, result)

    def _add_selection(
        self, x: Any, axes: list[Any], sides: Sequence[Any] | None, result: Any
    ) -> None:
        """Indices with other keys than their own operation takes, and masks, select as tensors."""
        is_plain = [isinstance(part, int | slice) for part in axes]
        has_own = all(is_plain) or (len(axes) == 1 and isinstance(axes[0], IndexTensor))
        steps: list[tuple[str, list[Any]]] = [("index", axes)]
        if isinstance(x, IndexTensor):
            steps = [("indices.index", axes)] if has_own else [*steps, ("indices.from", [])]
        elif isinstance(x, Mask):
            steps.append(("greater", [0.0]))
        if sides is not None:
            steps.append((_own(x, "reshape"), list(sides)))

        for operation, arguments in steps[:-1]:
            x = self._step(
                operation, [x, *arguments], Tensor(1, 1) if operation == "index" else result
            )
        self._add_step(steps[-1][0], [x, *steps[-1][1]], {}, [result])
