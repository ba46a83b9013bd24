"""Norms that have second derivatives at 0 and do not overflow, and hyperbolic functions.

An export composes those of exp, log and tanh. ONNX Runtime has no others in float64, and in float32
it takes many times as long for them. `torch.compile` gets the same sinh and cosh, because Inductor
would compute PyTorch's again for each element that reads their result.
"""

# mypy: disable-error-code="import-not-found, misc, no-untyped-call"

from __future__ import annotations

import math
from typing import Any

import torch
from torch import Tensor
from torch.autograd import forward_ad
from torch.compiler import is_compiling

from ._modes import is_eager, is_exporting, is_transforming, without_autocast

# An export squares coordinates in this unit. A squared time then is a normal number in float16 from
# the origin to radius 9.7.
SQUARE_UNIT = 2.0**-5


def dot(x: Tensor, y: Tensor) -> Tensor:
    """The Euclidean inner products along the last axis, which is kept."""
    return (x * y).sum(-1, keepdim=True)


def at_most(x: Tensor, bound: float) -> Tensor:
    """`clamp_max` with the slope 1 at the bound, where that of a clamp depends on the version of
    PyTorch. It is for bounds that ordinary inputs reach, such as the norm 1."""
    return x.masked_fill(x > bound, bound)


def at_least(x: Tensor, bound: float) -> Tensor:
    """The same for `clamp_min`."""
    return x.masked_fill(x < bound, bound)


def norm_of_square(square: Tensor) -> Tensor:
    """The root, whose derivatives at 0 are 0 and not NaN."""
    is_zero = square == 0
    return square.masked_fill(is_zero, 1).sqrt().masked_fill(is_zero, 0)


class _Norm(torch.autograd.Function):
    @staticmethod
    def forward(ctx: Any, x: Tensor) -> Tensor:
        length: Tensor = torch.linalg.vector_norm(x, dim=-1, keepdim=True)
        ctx.save_for_backward(x, length)
        return length

    @staticmethod
    def backward(ctx: Any, arriving: Tensor) -> Any:
        x, length = ctx.saved_tensors
        return x * (arriving / length.masked_fill(length == 0, math.inf))


def norm(x: Tensor) -> Tensor:
    """The Euclidean norms along the last axis, which is kept. Unlike PyTorch's, their second
    derivatives at 0 are not NaN."""
    if is_transforming():
        return norm_of_square(dot(x, x))
    if x.requires_grad and torch.is_grad_enabled() and is_eager() and forward_ad._current_level < 0:
        recorded: Tensor = _Norm.apply(x)
        return recorded
    result: Tensor = torch.linalg.vector_norm(x, dim=-1, keepdim=True)
    return result


def mixed(x: Tensor, matrix: Tensor, axis: int = -1) -> Tensor:
    """The product of a matrix with the vectors of x along its last axis, or along axis 1."""
    with without_autocast(x):
        if axis == -1:
            return x @ matrix.T
        if x.ndim == 3:
            return matrix @ x
        product: Tensor = (matrix @ x.flatten(2)).unflatten(2, x.shape[2:])
        return product


def scaled_squares(x: Tensor, unit: float | Tensor, axis: int = -1) -> Tensor:
    """‖unit·x‖² for an export, as a matrix product. The axis is kept."""
    scaled = x * unit
    return mixed(scaled * scaled, x.new_ones(1, x.shape[axis]), axis)


def hypot(x: Tensor, y: float | Tensor) -> Tensor:
    """√(‖x‖² + y²) for one positive number y."""
    if not is_exporting():
        return (dot(x, x) + y * y).sqrt()
    unit = SQUARE_UNIT / y
    return (scaled_squares(x, unit) + SQUARE_UNIT**2).sqrt() / unit


def least_square(x: Tensor) -> float:
    """In the type of x, sinh(n)/n and its like round to 1 where n² is less. That of float32 is also
    the least positive float16, so a converted graph keeps it."""
    return float(torch.finfo(x.dtype).eps / 2)


def divisor(square: Tensor) -> Tensor:
    """The norm n for sinh(n)/n and its like, from n². Near 0 it is a constant. The product of such
    a ratio and the vector is then right to the second derivative, but the ratio alone is not."""
    return square.clamp_min(least_square(square)).sqrt()


def cosh(x: Tensor) -> Tensor:
    return (x.exp() + (-x).exp()) / 2 if is_compiling() else x.cosh()


def sinh(x: Tensor) -> Tensor:
    return x.tanh() * cosh(x) if is_compiling() else x.sinh()


def asinh_of(sine: Tensor, cosine: Tensor, unit: Tensor | None = None) -> Tensor:
    """For an export: r ≥ 0 from its sinh and cosh, which may both be multiplied by `unit`."""
    growth = sine + cosine
    return _refined((growth if unit is None else growth / unit).log(), sine / cosine)


def _refined(rough: Tensor, tanh: Tensor) -> Tensor:
    """The logarithm of a number near 1 has lost digits, which the exact tanh restores."""
    return rough + (tanh - rough.tanh())


def asinh(x: Tensor) -> Tensor:
    if not is_exporting():
        return x.asinh()
    size = x.abs()
    inverse = (size + 1).reciprocal()  # in this unit no square overflows
    scaled = x * inverse
    cosine = (scaled * scaled + inverse * inverse).sqrt() / inverse
    return _refined((size + cosine).log() * x.sign(), x / cosine)


def atanh(x: Tensor) -> Tensor:
    return asinh(x / ((1 - x) * (1 + x)).sqrt()) if is_exporting() else x.atanh()
