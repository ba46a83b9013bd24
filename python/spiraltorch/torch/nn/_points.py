"""Points of the hyperboloid from their spatial coordinates, and centroids."""

# mypy: disable-error-code="import-not-found, misc, no-untyped-call"

from __future__ import annotations

from typing import Any

import torch
from torch import Tensor

from ..._core import InvalidArgument
from .._manifolds import Lorentz
from ._layer import checked_manifold, checked_points, checked_tensor, kappa_of
from ._precision import refuse_second_derivative, widest_type


def norm(x: Tensor) -> Tensor:
    """The Euclidean norms along the last axis, which is kept."""
    result: Tensor = torch.linalg.vector_norm(x, dim=-1, keepdim=True)
    return result


def dot(x: Tensor, y: Tensor) -> Tensor:
    """The Euclidean inner products along the last axis, which is kept."""
    return (x * y).sum(-1, keepdim=True)


def times(x: Tensor, factor: float | Tensor) -> Tensor:
    """x · factor, without a pass over x for the number 1."""
    return x * factor if isinstance(factor, Tensor) or factor != 1 else x


class _SquaredNorm(torch.autograd.Function):
    @staticmethod
    def forward(ctx: Any, x: Tensor) -> Tensor:
        ctx.save_for_backward(x)
        return norm(x).to(widest_type(x)).square()

    @staticmethod
    def backward(ctx: Any, arriving: Tensor) -> Any:
        refuse_second_derivative()
        (x,) = ctx.saved_tensors
        return x * (2 * arriving).to(x.dtype)


def squared_norm(x: Tensor) -> Tensor:
    """‖x‖² as float64, with the last axis kept. The backward pass is one product."""
    result: Tensor = _SquaredNorm.apply(x)
    return result


class _Lift(torch.autograd.Function):
    @staticmethod
    def forward(ctx: Any, space: Tensor, squared_radius: float | Tensor) -> Tensor:
        point = torch.cat(((norm(space).square() + squared_radius).sqrt(), space), -1)
        ctx.save_for_backward(point)
        return point

    @staticmethod
    def backward(ctx: Any, arriving: Tensor) -> Any:
        refuse_second_derivative()
        (point,) = ctx.saved_tensors
        rate = arriving[..., :1] / point[..., :1]
        by_space = torch.addcmul(arriving[..., 1:], point[..., 1:], rate)
        return by_space, rate.sum() / 2 if ctx.needs_input_grad[1] else None


def lift(space: Tensor, kappa: float | Tensor) -> Tensor:
    """The points with these spatial coordinates at curvature −κ, in at least float32."""
    space = space.to(torch.promote_types(space.dtype, torch.float32))
    point: Tensor = _Lift.apply(space, 1 / kappa)
    return point


class _Normalize(torch.autograd.Function):
    @staticmethod
    def forward(ctx: Any, total: Tensor) -> Tensor:
        limits = torch.finfo(total.dtype)
        time, length = total[..., :1], norm(total[..., 1:])
        is_empty = time < limits.tiny**0.4  # its square would lose digits
        square = torch.maximum((time - length) * (time + length), limits.eps * time * time)
        inverse = square.rsqrt().masked_fill(is_empty, 0)
        point = total * inverse
        point[..., :1] = ((length * inverse).square() + 1).sqrt()
        ctx.save_for_backward(point, inverse)
        return point

    @staticmethod
    def backward(ctx: Any, arriving: Tensor) -> Any:
        refuse_second_derivative()
        point, inverse = ctx.saved_tensors
        along = dot(arriving, point)
        by_total = torch.addcmul(arriving, point, along)
        by_total[..., :1] = arriving[..., :1] - point[..., :1] * along
        return by_total.mul_(inverse)


def normalize(total: Tensor, kappa: float | Tensor) -> Tensor:
    """Scales weighted sums of points onto the hyperboloid. An empty sum gives the origin."""
    return times(_Normalize.apply(total), kappa**-0.5)


def add_time(space: Tensor, manifold: Lorentz | None = None) -> Tensor:
    """The points (…, n + 1) of the hyperboloid that have the spatial coordinates (…, n).

    This takes Euclidean features to the hyperboloid. Their radius grows with the logarithm of
    their norm, whereas under `expmap0` it is the norm itself.
    """
    kappa = kappa_of(checked_manifold("add_time", manifold, Lorentz))
    return lift(checked_tensor("add_time", "space", space), kappa)


def lorentz_centroid(
    x: Tensor, weights: Tensor | None = None, manifold: Lorentz | None = None
) -> Tensor:
    """The centroids (…, n + 1) of sets of points (…, points, n + 1), as in Law et al. (2019).

    `weights` (…, points) are not negative; a boolean mask counts as 0 and 1. Where all are 0 the
    result is the origin. Computed in float64, and accurate up to radius 12.
    """
    name = "lorentz_centroid"
    space = checked_manifold(name, manifold, Lorentz)
    x, kappa = checked_points(name, "x", x, space, axes=2), kappa_of(space)
    points = lift(x[..., 1:].to(widest_type(x)), kappa)
    if weights is not None:
        if weights.shape not in (x.shape[:-1], x.shape[-2:-1]):
            raise InvalidArgument(
                f"[{name}] weights: got shape {tuple(weights.shape)}, expected "
                f"{tuple(x.shape[:-1])}"
            )
        if weights.is_cpu and not torch.compiler.is_compiling() and (weights < 0).any():
            raise InvalidArgument(f"[{name}] weights: got {weights.min()}, expected at least 0")
        points = points * weights[..., None]
    return normalize(points.sum(-2), kappa).to(x.dtype)
