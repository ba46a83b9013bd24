"""The logits in PyTorch's own operations, which can be exported, compiled and differentiated twice.

`Operands` describes the names that the functions share.
"""

from __future__ import annotations

from typing import Any, NamedTuple

import torch
from torch import Tensor
from torch.nn import functional

from ..._elementary import asinh, cosh, dot, hypot, sinh, unrounded_product
from ..._internals import is_exporting
from ..._modes import function_output, is_eager, is_portable
from ..curvature import times
from ..precision import cast
from ..products import aligned, padded_row, split_factor
from .operands import FARTHEST


class Operands(NamedTuple):
    """The points and the hyperplanes at curvature −1."""

    s: Tensor  # the spatial coordinates of the points
    z: Tensor  # the normals of the hyperplanes
    a: Tensor  # the distances of the hyperplanes from the origin
    gain: Any  # scales all logits
    gains: Tensor | None  # scales the logits of each point


def _lengths_or_1(z: Tensor) -> Tensor:
    """Returns the lengths of the normals. A zero normal gets 1, so that it has a gradient."""
    squares = dot(z, z)[:, 0]
    return squares.masked_fill(squares == 0, 1).sqrt()


def sinh_of_distances(s: Tensor, z: Tensor, a: Tensor) -> Tensor:
    """Returns the sinh of the signed distances. Only this step suffers from cancellation."""
    shifts = (-sinh(a)).masked_fill(dot(z, z)[:, 0] == 0, 0)
    planes = torch.cat((z * (cosh(a) / _lengths_or_1(z))[:, None], shifts[:, None]), -1)
    return unrounded_product(torch.cat((s, hypot(s, 1.0)), -1), planes.T)


def _sinh_in_half(s: Tensor, z: Tensor, a: Tensor, dtype: torch.dtype) -> Tensor:
    """Like `sinh_of_distances` in float32, with the product in half precision.

    The operands are padded for tensor cores. Their last columns subtract the term t·sinh a within
    the product, since a rounded product would lose the digits of that difference.
    """
    most = min(torch.finfo(dtype).max, 1e18)  # products and their squares stay finite
    shifts = (-sinh(a)).masked_fill(dot(z, z)[:, 0] == 0, 0)[:, None]
    normals = z * (cosh(a) / _lengths_or_1(z))[:, None]

    def operand(space: Tensor, factor: Tensor, is_left: bool) -> Tensor:
        columns = split_factor(factor.clamp(-most / 2, most / 2), dtype, is_left=is_left)
        return padded_row(space.clamp(-most, most), *columns).to(dtype)

    count = z.shape[0]
    planes = functional.pad(operand(normals, shifts, False), (0, 0, 0, aligned(count) - count))
    products = unrounded_product(operand(s, hypot(s, 1.0), True), planes.T)
    return products[:, :count].float().clamp(-most, most)


def fast_asinh(u: Tensor) -> Tensor:
    """Computes asinh for a forward pass that autograd does not record."""
    if not u.is_cpu:
        return u.asinh()
    # On a CPU, this formula is several times as fast as torch.asinh.
    size = u.abs()
    root = (u * u).add_(1).sqrt_()
    return root.add_(size).mul_(size).mul_(2).log1p_().mul_(0.5).copysign_(u)


class _Asinh(torch.autograd.Function):
    """Computes asinh and its derivative by elementwise operations, which a compiler fuses."""

    @staticmethod
    def forward(ctx: Any, u: Tensor) -> Tensor:
        ctx.save_for_backward(u)
        return function_output(fast_asinh(u))

    @staticmethod
    def backward(ctx: Any, grad_output: Tensor) -> Any:
        (u,) = ctx.saved_tensors
        return grad_output * (u * u + 1).rsqrt()


def logits_of(u: Tensor, z: Tensor, gain: Any, gains: Tensor | None) -> Tensor:
    """Returns the logits, given the sinh `u` of the distances."""
    if is_eager() or is_portable():
        distances = asinh(u)
    else:
        most = torch.finfo(u.dtype).max ** 0.5 / 4  # the square of u must stay finite
        distances = _Asinh.apply(u.clamp(-most, most))
    logits: Tensor = distances * times(_lengths_or_1(z), gain)
    return logits if gains is None else logits * gains


def plain_logits(
    s: Tensor, z: Tensor, a: Tensor, gain: Any, gains: Tensor | None, dtype: torch.dtype
) -> Tensor:
    """Returns the logits in `dtype`, by operations that autograd differentiates."""
    return cast(logits_of(sinh_of_distances(s, z, a), z, gain, gains), dtype)


def half_logits(operands: Operands, dtype: torch.dtype) -> Tensor:
    """Returns the logits in float32, from a product in the half-precision `dtype`."""
    s, z, a, gain, gains = operands
    return logits_of(_sinh_in_half(s, z, a, dtype), z, gain, gains)


def ball_point(distances: Tensor, rim: float) -> Tensor:
    """Returns the point of the unit ball with these signed distances from the coordinate planes.

    The sinh of the distances are the point's spatial coordinates on the hyperboloid.
    """
    # Beyond the rim only the direction matters. Shortening all distances equally keeps it, and
    # prevents overflow.
    values = distances.detach()
    excess = (values.abs().amax(-1, keepdim=True) - FARTHEST).relu()
    space = sinh(distances - values.clamp(-excess, excess))

    # At time t the norm in the ball is √((t − 1)/(t + 1)). `clipping` is 1 inside the rim.
    time = hypot(space, 1.0) if is_exporting() else (dot(space, space) + 1).sqrt()
    beyond = (time - 1).clamp_min(2 * rim**2 / (1 - rim**2))
    clipping = (2 * rim**2 / beyond + rim**2).sqrt()
    point: Tensor = space * (clipping / (time + 1))
    return point
