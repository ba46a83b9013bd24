"""Norms that have second derivatives at 0 and do not overflow, and hyperbolic functions.

An export builds the hyperbolic functions from exp, log and tanh, because ONNX Runtime lacks the
others in float64 and is many times slower with them in float32. `torch.compile` gets the same sinh
and cosh, because Inductor would recompute PyTorch's for each element that reads their result.
"""

from __future__ import annotations

import math
from typing import Any

import torch
from torch import Tensor
from torch.compiler import is_compiling

from . import _internals
from ._internals import is_exporting
from ._modes import is_eager, is_portable, is_transforming, without_autocast

# Exported graphs multiply coordinates by this factor before squaring them. A squared time
# coordinate is then a normal float16 number from the origin to radius 9.7.
SQUARE_UNIT = 2.0**-5


def dot(x: Tensor, y: Tensor) -> Tensor:
    """The Euclidean inner products along the last axis, which is kept."""
    return (x * y).sum(-1, keepdim=True)


def at_most(x: Tensor, bound: float) -> Tensor:
    """Like `clamp_max`, but with derivative 1 at the bound, where the derivative of `clamp_max`
    depends on the PyTorch version. Use it for bounds that ordinary inputs reach, such as norm 1."""
    return x.masked_fill(x > bound, bound)


def at_least(x: Tensor, bound: float) -> Tensor:
    """Like `clamp_min`, but with derivative 1 at the bound."""
    return x.masked_fill(x < bound, bound)


def norm_of_square(square: Tensor) -> Tensor:
    """Returns the square root, with derivatives at 0 that are 0 instead of NaN."""
    is_zero = square == 0
    return square.masked_fill(is_zero, 1).sqrt().masked_fill(is_zero, 0)


class _Norm(torch.autograd.Function):
    @staticmethod
    def forward(ctx: Any, x: Tensor) -> Tensor:
        length: Tensor = torch.linalg.vector_norm(x, dim=-1, keepdim=True)
        ctx.save_for_backward(x, length)
        return length

    @staticmethod
    def backward(ctx: Any, grad_output: Tensor) -> Any:
        x, length = ctx.saved_tensors
        return x * (grad_output / length.masked_fill(length == 0, math.inf))


def norm(x: Tensor) -> Tensor:
    """The Euclidean norms along the last axis, which is kept. Unlike PyTorch's, their second
    derivatives at 0 are not NaN."""
    if is_transforming():
        return norm_of_square(dot(x, x))
    if (
        x.requires_grad
        and torch.is_grad_enabled()
        and is_eager()
        and not _internals.is_forward_mode()
    ):
        recorded: Tensor = _Norm.apply(x)
        return recorded
    result: Tensor = torch.linalg.vector_norm(x, dim=-1, keepdim=True)
    return result


class _UnroundedProduct(torch.autograd.Function):
    """`torch.compile` traces a backward pass under the autocast of its caller, also for a part of
    the forward pass that has turned autocast off."""

    @staticmethod
    def forward(ctx: Any, a: Tensor, b: Tensor) -> Tensor:
        ctx.save_for_backward(a, b)
        with without_autocast(a):
            return a @ b

    @staticmethod
    def backward(ctx: Any, grad_output: Tensor) -> Any:
        a, b = ctx.saved_tensors
        with without_autocast(a):
            return grad_output @ b.mT, a.mT @ grad_output


def unrounded_product(a: Tensor, b: Tensor) -> Tensor:
    """Returns a @ b for matrices or batches of them, whose leading axes may broadcast. Both passes
    keep the operands' type under autocast."""
    if is_compiling() and not is_portable():
        product: Tensor = _UnroundedProduct.apply(a, b)
        return product
    with without_autocast(a):
        return a @ b


def unrounded_linear(x: Tensor, weight: Tensor) -> Tensor:
    """Returns x @ weight.T for a caller that has turned autocast off. It stays off in a compiled
    backward pass."""
    if is_compiling() and not is_portable():
        rows = unrounded_product(x.reshape(-1, x.shape[-1]), weight.T)
        return rows.reshape(*x.shape[:-1], weight.shape[0])
    return torch.nn.functional.linear(x, weight)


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
    """Returns the n² below which ratios such as sinh(n)/n round to 1 in the dtype of x. The value
    for float32 is the smallest positive float16, so it survives conversion to float16."""
    return float(torch.finfo(x.dtype).eps / 2)


def divisor(square: Tensor) -> Tensor:
    """Returns n from n², clamped away from 0, for ratios such as sinh(n)/n. Near 0, the product of
    the ratio and the vector has correct second derivatives, but the ratio alone does not."""
    return square.clamp_min(least_square(square)).sqrt()


def cosh(x: Tensor) -> Tensor:
    return (x.exp() + (-x).exp()) / 2 if is_compiling() else x.cosh()


def sinh(x: Tensor) -> Tensor:
    return x.tanh() * cosh(x) if is_compiling() else x.sinh()


def asinh_of(sine: Tensor, cosine: Tensor, unit: Tensor | None = None) -> Tensor:
    """Returns r ≥ 0 from sinh r and cosh r, for exports. Both may be scaled by `unit`."""
    growth = sine + cosine
    return _refined((growth if unit is None else growth / unit).log(), sine / cosine)


def _refined(rough: Tensor, tanh: Tensor) -> Tensor:
    """Refines the estimate `rough` by using the exact `tanh` of the result. The estimate is the
    logarithm of a number near 1, which loses digits."""
    return rough + (tanh - rough.tanh())


def asinh(x: Tensor) -> Tensor:
    if not is_exporting():
        return x.asinh()
    size = x.abs()
    inverse = (size + 1).reciprocal()  # this scale keeps the squares from overflowing
    scaled = x * inverse
    cosine = (scaled * scaled + inverse * inverse).sqrt() / inverse
    return _refined((size + cosine).log() * x.sign(), x / cosine)


def atanh(x: Tensor) -> Tensor:
    return asinh(x / ((1 - x) * (1 + x)).sqrt()) if is_exporting() else x.atanh()
