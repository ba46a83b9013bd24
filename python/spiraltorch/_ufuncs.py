"""NumPy's functions and operators on tensors."""

from __future__ import annotations

import operator
from typing import Any, NoReturn

from ._core import (  # type: ignore[attr-defined]
    IndexTensor,
    Mask,
    Tensor,
    Unsupported,
    _column_beside_losses,
    is_grad_enabled,
)
from ._warnings import UsageWarning, warn

_MATRICES = (Tensor, IndexTensor, Mask)

_RECORDED: dict[str, Any] = {
    "add": operator.add,
    "subtract": operator.sub,
    "multiply": operator.mul,
    "divide": operator.truediv,
    "matmul": operator.matmul,
    "negative": operator.neg,
    "positive": lambda x: x,
    "exp": Tensor.exp,
    "log": Tensor.log,
    "sin": Tensor.sin,
    "cos": Tensor.cos,
    "tanh": Tensor.tanh,
    "sqrt": Tensor.sqrt,
    "sinh": Tensor.sinh,
    "cosh": Tensor.cosh,
    "arcsinh": Tensor.asinh,
    "arccosh": Tensor.acosh,
    "arctanh": Tensor.atanh,
    "arcsin": Tensor.asin,
    "arccos": Tensor.acos,
    "arctan2": Tensor.atan2,
    "log1p": Tensor.log1p,
    "expm1": Tensor.expm1,
    "maximum": Tensor.maximum,
    "minimum": Tensor.minimum,
    "absolute": Tensor.abs,
    "fabs": Tensor.abs,
    "square": lambda x: x * x,
    "reciprocal": lambda x: 1.0 / x,
}
# Piecewise constant functions, which have no gradient to lose.
STEPS = {"floor", "ceil", "rint", "trunc", "sign", "signbit", "floor_divide", "spacing"}
STEPS |= {"isfinite", "isnan", "isinf", "equal", "not_equal", "less", "less_equal", "greater"}
STEPS |= {"greater_equal", "logical_and", "logical_or", "logical_xor", "logical_not"}


def _refuse(name: str, what: str) -> NoReturn:
    raise Unsupported(
        f"[numpy.{name}] {what}: got a tracked tensor, expected a constant: its gradient would be "
        "lost (detach() it)"
    )


def reduce(name: str, x: Tensor, axis: Any, **options: Any) -> Any:
    """A NumPy reduction such as numpy.sum of a tracked tensor, with its gradient."""
    options.pop("keepdims", None)  # a Tensor keeps both axes anyway
    given = {option: value for option, value in options.items() if value is not None}
    divisor = {"ddof": given.pop("ddof")} if "ddof" in given else {}
    for option in given:
        _refuse(name, option)
    return getattr(x, name)(axis, **divisor)


def _warn_of_all_pairs(column: Any, vector: Any) -> None:
    """Warns if NumPy is about to compare each of n predictions with each of n labels."""
    is_column = isinstance(column, _MATRICES) and column.cols == 1 and column.rows > 1
    if is_column and getattr(vector, "shape", None) == (column.rows,):
        warn(
            "[==] NumPy compares a column with a vector for all pairs of their elements. To "
            "compare them one by one, write `x.numpy().ravel() == y`",
            UsageWarning,
        )


def _paired_with_losses(a: Any, b: Any, is_product: bool) -> tuple[Tensor, Tensor] | None:
    """Returns two columns if one operand has losses of samples, and the other is a vector."""
    if isinstance(a, Tensor) and (column := _column_beside_losses(a, b, is_product)) is not None:
        return a, column
    if isinstance(b, Tensor) and (column := _column_beside_losses(b, a, is_product)) is not None:
        return column, b
    return None


def apply(ufunc: Any, method: str, inputs: tuple[Any, ...], options: dict[str, Any]) -> Any:
    """Applies a ufunc: the result is an array, or a Tensor with a gradient for tracked operands."""
    import numpy as np

    name = ufunc.__name__
    is_elementwise = method == "__call__" and len(inputs) == 2 and ufunc.signature is None
    if is_elementwise and (
        columns := _paired_with_losses(inputs[0], inputs[1], name == "multiply")
    ):
        if name in _RECORDED and not options:
            return _RECORDED[name](*columns)
        inputs = columns
    if name in ("equal", "not_equal") and method == "__call__":
        _warn_of_all_pairs(inputs[0], inputs[1])
        _warn_of_all_pairs(inputs[1], inputs[0])
    if is_grad_enabled() and any(isinstance(x, Tensor) and x.requires_grad for x in inputs):
        if name in _RECORDED and method == "__call__" and not options:
            operands = [x if isinstance(x, Tensor) else Tensor.from_array(x) for x in inputs]
            if name == "matmul" and np.ndim(inputs[1]) == 1:  # a 1-D right operand is a column
                operands[1] = operands[1].T
            return _RECORDED[name](*operands)
        if name not in STEPS:
            _refuse(name, "operand")

    if method == "at" and isinstance(inputs[0], Tensor) and inputs[0].device != "cpu":
        # NumPy would write to the copy, although that is read-only.
        raise Unsupported(
            f"[numpy.{name}.at] NumPy cannot change a tensor on {inputs[0].device} in place: use "
            "`index_add`, or assign to its elements"
        )

    def plain(x: Any) -> Any:
        return np.asarray(x) if isinstance(x, _MATRICES) else x

    if "out" in options:
        options["out"] = tuple(plain(x) for x in options["out"])
    if "where" in options:
        options["where"] = plain(options["where"])
    return getattr(ufunc, method)(*(plain(x) for x in inputs), **options)
