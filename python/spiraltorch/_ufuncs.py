"""NumPy's functions and operators on tensors."""

from __future__ import annotations

import operator
from typing import Any, NoReturn

from ._core import IndexTensor, Mask, Tensor, Unsupported, is_grad_enabled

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
_STEPS = {"floor", "ceil", "rint", "trunc", "sign", "signbit", "floor_divide", "spacing"}
_STEPS |= {"isfinite", "isnan", "isinf", "equal", "not_equal", "less", "less_equal", "greater"}
_STEPS |= {"greater_equal", "logical_and", "logical_or", "logical_xor", "logical_not"}


def _refuse(name: str, what: str) -> NoReturn:
    raise Unsupported(
        f"[numpy.{name}] {what}: got a tracked tensor, expected a constant: its gradient would be "
        "lost (detach() it)"
    )


def reduce(name: str, x: Tensor, axis: Any, **options: Any) -> Any:
    """A NumPy reduction such as numpy.sum of a tracked tensor, with its gradient."""
    given = {option: value for option, value in options.items() if value is not None}
    known = {option: given.pop(option) for option in ("ddof", "keepdims") if option in given}
    for option in given:
        _refuse(name, option)
    return getattr(x, name)(axis=axis, **known)


def apply(ufunc: Any, method: str, inputs: tuple[Any, ...], options: dict[str, Any]) -> Any:
    """Applies a ufunc: the result is an array, or a Tensor with a gradient for tracked operands."""
    import numpy as np

    name = ufunc.__name__
    if is_grad_enabled() and any(isinstance(x, Tensor) and x.requires_grad for x in inputs):
        if name in _RECORDED and method == "__call__" and not options:
            operands = [x if isinstance(x, Tensor) else Tensor.from_array(x) for x in inputs]
            return _RECORDED[name](*operands)
        if name not in _STEPS:
            _refuse(name, "operand")

    def plain(x: Any) -> Any:
        if isinstance(x, Tensor) and x.requires_grad:  # what remains has no gradient to lose
            return x.numpy()
        return np.asarray(x) if isinstance(x, _MATRICES) else x

    if method == "at" and isinstance(inputs[0], _MATRICES) and not plain(inputs[0]).flags.writeable:
        # NumPy would write to the array, although that is read-only.
        raise Unsupported(
            f"[numpy.{name}.at] NumPy cannot change a tensor in place that is tracked, selected "
            "from another or on a GPU: use `index_add`, or assign to its elements"
        )

    if "out" in options:
        options["out"] = tuple(plain(x) for x in options["out"])
    if "where" in options:
        options["where"] = plain(options["where"])
    return getattr(ufunc, method)(*(plain(x) for x in inputs), **options)
