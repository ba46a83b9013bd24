"""Logits that are signed distances from hyperplanes.

At curvature −1 the point (t, s) of the hyperboloid has the distance asinh(⟨s, ẑ⟩ cosh a − t sinh a)
from the hyperplane with the normal z that is a from the origin. Its logit is that distance times
‖z‖, a common `gain`, and the point's own factor in `gains`.
"""

# mypy: disable-error-code="import-not-found, misc, no-untyped-call"

from __future__ import annotations

from typing import Any

import torch
from torch import Tensor

from .._elementary import asinh, cosh, dot, norm, sinh
from .._modes import is_eager, is_portable
from ._fused import Fused, matrix, run
from ._precision import refuse_second_derivative, without_autocast


def _lengths(z: Tensor) -> tuple[Tensor, Tensor]:
    """The norms of the normals, and their inverses or 0."""
    length = norm(z)[:, 0]
    return length, length.reciprocal().masked_fill(length == 0, 0)


def _by_hyperplanes(
    sums: tuple[Tensor, Tensor, Tensor], z: Tensor, a: Tensor, gain: Tensor, length: Tensor
) -> tuple[Tensor, Tensor, Tensor]:
    """The gradients by z, a and gain, from three sums over the points. With g the gradient by the
    asinh's argument times cosh a/‖z‖, they are Σ g·s, which also moves a normal of 0, Σ g·t, and
    the gradient by gain·‖z‖."""
    by_z, with_time, by_scale = sums
    along, by_log_scale = dot(by_z, z)[:, 0], by_scale * length * gain
    radial = ((by_log_scale - along) / length / length).masked_fill(length == 0, 0)
    by_a = along * a.tanh() - length * with_time
    return by_z.addcmul_(z, radial[:, None]), by_a, (by_scale * length).sum()


def _asinh(u: Tensor) -> Tensor:
    if not u.is_cpu:
        return u.asinh()
    # Several times as fast as torch.asinh on a CPU.
    size = u.abs()
    root = torch.addcmul(u.new_ones(()), u, u).sqrt_()
    return root.add_(size).mul_(size).mul_(2).log1p_().mul_(0.5).copysign_(u)


class _Logits(torch.autograd.Function):
    """Whatever concerns only a point or only a hyperplane is applied to the factors of the matrix
    products, which are much smaller than the logits."""

    @staticmethod
    def forward(ctx: Any, *operands: Any) -> Tensor:
        s, t, z, a, gain, gains, dtype = operands
        length, inverse = _lengths(z)
        points = torch.cat((s, t), -1)
        with without_autocast(s):
            u = points @ torch.cat((z * (a.cosh() * inverse)[:, None], -a.sinh()[:, None]), -1).T
        distances = _asinh(u)
        ctx.save_for_backward(points, z, a, gain, gains, length, distances)
        logits = torch.mul(distances, length * gain, out=u.new_empty(u.shape, dtype=dtype))
        return logits if gains is None else logits.mul_(gains)

    @staticmethod
    def backward(ctx: Any, arriving: Tensor) -> Any:
        refuse_second_derivative()
        points, z, a, gain, gains, length, distances = ctx.saved_tensors
        factor = (gain * a.cosh())[:, None]
        with without_autocast(points):
            with_distances = arriving * distances
            by_gains = None if gains is None else with_distances @ (length * gain)[:, None]
            gains = torch.ones_like(points[:, :1]) if gains is None else gains
            by_scale = (gains.T @ with_distances)[0]

            by_u = arriving / distances.cosh()
            by_s = by_t = None
            if ctx.needs_input_grad[0] or ctx.needs_input_grad[1]:
                planes = torch.cat((z * factor, (-gain * length * a.sinh())[:, None]), -1)
                by_s, by_t = (by_u @ planes).mul_(gains).split_with_sizes((z.shape[1], 1), -1)
            sums = by_u.T @ (points * gains)
        with_space, with_time = sums[:, :-1] * factor, (sums[:, -1:] * factor)[:, 0]
        by_planes = _by_hyperplanes((with_space, with_time, by_scale), z, a, gain, length)
        return by_s, by_t, *by_planes, by_gains, None


def _call(t: Tensor, a: Tensor, gain: Tensor, gains: Any, products: Tensor, length: Tensor) -> Any:
    gains = t.new_ones(len(t)) if gains is None else gains.contiguous()
    slope = (a.cosh() / length).masked_fill_(length == 0, 0)
    return products, t.contiguous(), gains, slope, -a.sinh(), length * gain


def _forward(s: Tensor, t: Tensor, z: Tensor, a: Tensor, gain: Tensor, gains: Any, _: Any) -> Any:
    with without_autocast(s):
        saved = matrix(s @ z.T), norm(z)[:, 0]
    logits = s.new_empty(len(s), len(z))
    run("logits", _call(t, a, gain, gains, *saved), logits)
    return logits, saved


def _backward(arriving: Tensor, *operands: Any) -> Any:
    s, t, z, a, gain, gains, _, products, length = operands
    weighted, by_t, by_gains = (x.new_empty(x.shape) for x in (products, t, t))
    by_scale, with_time = a.new_empty(2, len(a))
    out = weighted, gain * a.cosh(), by_t, by_gains, by_scale, with_time
    run("logits_gradient", _call(t, a, gain, gains, products, length), matrix(arriving), out)
    with without_autocast(s):
        by_s, with_space = weighted @ z if s.requires_grad else None, weighted.T @ s
    by_planes = _by_hyperplanes((with_space, with_time, by_scale), z, a, gain, length)
    return by_s, by_t, *by_planes, None if gains is None else by_gains, None


# For the portable path, and for a compiler, which fuses the operations on elements.


class _Asinh(torch.autograd.Function):
    @staticmethod
    def forward(ctx: Any, u: Tensor) -> Tensor:
        ctx.save_for_backward(u)
        return _asinh(u)

    @staticmethod
    def backward(ctx: Any, arriving: Tensor) -> Any:
        (u,) = ctx.saved_tensors
        return arriving * (u * u + 1).rsqrt()


def _lengths_or_1(z: Tensor) -> Tensor:
    """With the length 1, a normal of 0 has a gradient."""
    squares = dot(z, z)[:, 0]
    return squares.masked_fill(squares == 0, 1).sqrt()


def sines(s: Tensor, t: Tensor, z: Tensor, a: Tensor) -> Tensor:
    """The sinh of the distances. Only this part can lose digits."""
    shifts = (-sinh(a)).masked_fill(dot(z, z)[:, 0] == 0, 0)
    planes = torch.cat((z * (cosh(a) / _lengths_or_1(z))[:, None], shifts[:, None]), -1)
    with without_autocast(s):
        return torch.cat((s, t), -1) @ planes.T


def logits_of(u: Tensor, z: Tensor, gain: Tensor, gains: Tensor | None) -> Tensor:
    """From the result of `sines`."""
    most = torch.finfo(u.dtype).max ** 0.5 / 4  # its square stays finite
    distances = asinh(u) if is_portable() else _Asinh.apply(u.clamp(-most, most))
    logits: Tensor = distances * (_lengths_or_1(z) * gain)
    return logits if gains is None else logits * gains


def _formula(*operands: Any) -> Any:
    if is_eager():
        return _Logits.apply(*operands)
    s, t, z, a, gain, gains, dtype = operands
    return logits_of(sines(s, t, z, a), z, gain, gains).to(dtype)


LOGITS = Fused(_formula, _forward, _backward)
"""Of s (points, n), t (points, 1), z (classes, n), a (classes), gain, gains (points, 1) or None,
and the type of the logits."""
