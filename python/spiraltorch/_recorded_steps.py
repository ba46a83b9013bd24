"""Writes a call as steps, where its arguments are not those of its operation in the table."""

from __future__ import annotations

import math
from collections.abc import Callable
from typing import Any

from . import _core
from ._core import IndexTensor, Mask, Tensor

_native: Any = _core

# Their integers are given one by one, or as one sequence.
_PACKED = {"reshape", "permute", "expand", "repeat", "flip"}
# In C++ they return a row or a column, where Python has a vector or a number.
_WITH_MATRIX_RESULTS = "manifold.", "sparse.", "entailment_energy", "fermi_dirac", "project_to"


def _own(x: Any, operation: str) -> str:
    """Returns the name of an operation for the class of x."""
    prefix = "indices." if isinstance(x, IndexTensor) else "mask." if isinstance(x, Mask) else ""
    return prefix + operation


def _integers(given: list[Any]) -> list[Any]:
    is_one = len(given) == 1 and not isinstance(given[0], int)
    is_packed = is_one and getattr(given[0], "ndim", 1) > 0
    return [*given[0]] if is_packed else given


class Steps:
    """`add_step` adds one step."""

    def __init__(self, add_step: Callable[[str, Any, dict[str, Any], Any], None]) -> None:
        self._add_step = add_step

    def add(
        self, name: str, operation: str, args: Any, named: dict[str, Any], results: Any
    ) -> None:
        """Adds the steps of one call of the function `name`."""
        kind = operation.rpartition(".")[2]
        if kind == "transpose" and len(args) + len(named) == 2 and args[-1] is not None:
            operation = _own(args[0], kind := "permute")

        if kind in _PACKED:
            given = [*args[1:], *(named[key] for key in sorted(named, reverse=True))]
            self._add_step(operation, [args[0], _integers(given)], {}, results)
        elif kind == "index":
            self._add_index(name, args[0], [*args[1:], *named.values()][0], results)
        elif kind == "part":
            self._add_parts(name, args, named, results)
        elif operation == "norm":
            given_by_name = dict(zip(("p", "axis"), args[1:], strict=False)) | named
            self._add_norm(args[0], given_by_name, results)
        elif operation in ("max", "min") and len(results) == 2:
            self._add_step(operation, args, named, results[:1])
            self._add_step(f"arg{operation}", args, named, results[1:])
        elif operation.startswith(_WITH_MATRIX_RESULTS) and hasattr(results[0], "tolist"):
            named.pop("keepdim", None)
            found = self._step(operation, args, results[0], named)
            self._add_step(_own(found, "fewer_axes"), [found, found.ndim], {}, results)
        else:
            self._add_step(operation, args, named, results)

    def add_recurrent(self, layer: Any, args: Any, named: dict[str, Any], results: Any) -> None:
        """Adds a call of a GRU or an LSTM, whose results are its output and its last states."""
        given = dict(zip(("input", "hx"), args, strict=False)) | named
        states = given.get("hx")
        states = states if isinstance(states, list | tuple) else [states]
        operands = [layer, given["input"], given.get("lengths"), *states]
        self._add_step(type(layer).__name__.lower(), operands, {}, results)

    def _step(
        self, operation: str, args: list[Any], like: Any, named: dict[str, Any] | None = None
    ) -> Any:
        """Adds a step, and returns a stand-in for its result, of the class of `like`."""
        result = _native._new_input(like)
        self._add_step(operation, args, named or {}, [result])
        return result

    def _add_index(self, name: str, x: Any, key: Any, results: Any) -> None:
        if name == "index_select":  # it takes a row or a column of indices too
            rows = key if isinstance(key, IndexTensor) else IndexTensor(key)
            key = rows if rows.ndim == 1 else self._step("indices.flatten", [rows], rows.flatten())
        is_tuple = isinstance(key, tuple)
        self._add_step(_own(x, "index"), [x, [*key] if is_tuple else [key]], {}, results)

    def _add_parts(self, name: str, args: Any, named: dict[str, Any], results: Any) -> None:
        names = ("axis",) if name == "unbind" else ("size", "axis")
        given = dict(zip(names, args[1:], strict=False))
        given |= {"axis" if key == "axis" else "size": x for key, x in named.items()}
        for place, part in enumerate(results):
            own = given | {"kind": name, "place": place, "count": len(results)}
            self._add_step(_own(part, "part"), args[:1], own, [part])

    def _add_norm(self, x: Tensor, given: dict[str, Any], results: Any) -> None:
        operation = {1: "sum", 2: "norm", math.inf: "amax"}[given.pop("p", 2)]
        operand = x if operation == "norm" else self._step("abs", [x], x)
        self._add_step(operation, [operand], given, results)
