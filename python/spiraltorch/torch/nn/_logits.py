"""Logits that are signed distances from hyperplanes, and the points of the ball that have them.

At curvature −1 the point (t, s) of the hyperboloid has the distance asinh(⟨s, ẑ⟩ cosh a − t sinh a)
from the hyperplane with the normal z that is a from the origin. Its logit is that distance times
‖z‖, a common `gain`, and the point's own factor in `gains`.
"""

# mypy: disable-error-code="import-not-found, misc, no-untyped-call"

from __future__ import annotations

import math
from typing import TYPE_CHECKING, Any, NamedTuple

import torch
from torch import Tensor
from torch.nn import functional

from .._elementary import asinh, at_least, at_most, cosh, divisor, dot, hypot, norm, sinh
from .._modes import is_eager, is_exporting, is_portable, without_autocast
from .._operands import can_wait_for
from .._recomputation import gradients_by_formula, needs_formula
from ._fused import Fused, Wanted, core, empty_like, is_by_hand, matrix, memory_like, run
from ._lift import squared_norm, time_and_space, time_of
from ._powers import times
from ._precision import (
    can_branch,
    cast,
    largest,
    widened,
    widest_type,
)

if TYPE_CHECKING:
    from ._powers import Curvature

# Both terms under the asinh are as large as t·cosh a. Up to here float32 leaves their difference
# an error of 3e-5.
FLOAT32_LIMIT = 500.0
FARTHEST = 35.0  # a distance beyond any rim, whose sinh still has a square in float32

# How a row stands for a point at curvature −1; `RowMap` in layer_detail.hpp describes each.
LINEAR, BALL, CLIPPED = range(3)


class Settings(NamedTuple):
    """The first six are the members of the kernels' `HyperplaneCall`."""

    map: int
    unit: float
    limit: float
    offset_unit: float
    gain: float
    gain_power: float
    compute_dtype: torch.dtype | None
    has_time: bool = False  # whether the input has, before the coordinates that are read
    rim: float | None = None  # if set, the result is the point of the ball that has the logits


# The formula: rows, hyperplanes, and the logits of both


def _radii(lengths: Tensor, root: Any, settings: Settings) -> Tensor:
    """Of the points of clipped features with these norms."""
    if isinstance(root, Tensor):
        return (at_most(lengths, settings.limit) * (root * settings.unit)).clamp_max(FARTHEST)
    unit = root * settings.unit
    return times(at_most(lengths, min(settings.limit, FARTHEST / unit)), unit)


def _row_factors(x: Tensor, curvature: Curvature, settings: Settings) -> tuple[Any, Any]:
    """What turns each row into the spatial coordinates of its point at curvature −1, and the factor
    of each row's logits or None."""
    curvature = curvature.like(x)
    if settings.map == LINEAR:
        return _product(curvature.root, settings.unit), None
    if settings.map == BALL:
        return ball_factors(x, curvature, settings.limit), None

    # In float16 squares could overflow. Under the root, the constant gives 0 a derivative.
    lengths = norm(x).clamp_min(2.0**-12) if is_exporting() else divisor(squared_norm(x))
    gains = at_least(lengths * x.shape[-1] ** -0.5, 1)
    return sinh(_radii(lengths, curvature.root, settings)) / lengths, gains


def ball_factors(x: Tensor, curvature: Curvature, rim: float) -> Tensor:
    """What turns points of the ball into spatial coordinates at curvature −1."""
    square, most = times(squared_norm(x), curvature.kappa), rim**2
    clipping = square.clamp_min(most).rsqrt() * _product(curvature.root, 2 * rim)
    factors: Tensor = clipping / (1 - square.clamp_max(most))
    return factors


def _product(x: float | Tensor, factor: float) -> Any:
    return times(x, factor) if isinstance(x, Tensor) else x * factor


def largest_radius(like: Tensor, curvature: Curvature, settings: Settings) -> Any:
    """That of a clipped point. Only an eager call can compute it as a number."""
    root = curvature.like(like).root
    if isinstance(root, Tensor) or not is_eager():
        return _radii(like.new_full((), settings.limit), root, settings)
    return min(settings.limit * settings.unit * root, FARTHEST)


def offsets_and_gain(
    weight: Tensor, offset: Tensor | None, curvature: Curvature, settings: Settings
) -> tuple[Tensor, Any]:
    """The hyperplanes' distances from the origin at curvature −1, and the factor of all logits, in
    the type of the weight."""
    curvature, count = curvature.like(weight), weight.shape[0]
    offset = weight.new_zeros(count) if offset is None else cast(offset, weight.dtype)
    if offset.shape != weight.shape[:1]:
        offset = offset.expand(count)  # one for all classes, or an error
    gain = _product(curvature.power(settings.gain_power), settings.gain)

    # A random direction has about the cosine 1/√in_features with a clipped point.
    if settings.map == CLIPPED:
        radius, cosine = largest_radius(weight, curvature, settings), weight.shape[1] ** -0.5
        is_tensor = isinstance(radius, Tensor)
        gain /= (
            asinh(sinh(radius) * cosine) if is_tensor else math.asinh(math.sinh(radius) * cosine)
        )
    return times(offset, _product(curvature.root, settings.offset_unit)), gain


def _lengths_or_1(z: Tensor) -> Tensor:
    """With the length 1, a normal of 0 has a gradient."""
    squares = dot(z, z)[:, 0]
    return squares.masked_fill(squares == 0, 1).sqrt()


def _sines(s: Tensor, z: Tensor, a: Tensor) -> Tensor:
    """The sinh of the distances. Only this part can lose digits."""
    shifts = (-sinh(a)).masked_fill(dot(z, z)[:, 0] == 0, 0)
    planes = torch.cat((z * (cosh(a) / _lengths_or_1(z))[:, None], shifts[:, None]), -1)
    with without_autocast(s):
        return torch.cat((s, hypot(s, 1.0)), -1) @ planes.T


def _asinh(u: Tensor) -> Tensor:
    """Without a gradient."""
    if not u.is_cpu:
        return u.asinh()
    # Several times as fast as torch.asinh on a CPU.
    size = u.abs()
    root = (u * u).add_(1).sqrt_()
    return root.add_(size).mul_(size).mul_(2).log1p_().mul_(0.5).copysign_(u)


class _Asinh(torch.autograd.Function):
    """For a compiler, which fuses the operations on elements."""

    @staticmethod
    def forward(ctx: Any, u: Tensor) -> Tensor:
        ctx.save_for_backward(u)
        return _asinh(u)

    @staticmethod
    def backward(ctx: Any, arriving: Tensor) -> Any:
        (u,) = ctx.saved_tensors
        return arriving * (u * u + 1).rsqrt()


def _logits_of(u: Tensor, z: Tensor, gain: Any, gains: Tensor | None) -> Tensor:
    """From the result of `_sines`."""
    if is_eager() or is_portable():
        distances = asinh(u)
    else:
        most = torch.finfo(u.dtype).max ** 0.5 / 4  # its square stays finite
        distances = _Asinh.apply(u.clamp(-most, most))
    logits: Tensor = distances * times(_lengths_or_1(z), gain)
    return logits if gains is None else logits * gains


def _logits(*operands: Any) -> Tensor:
    s, z, a, gain, gains, dtype = operands
    return cast(_logits_of(_sines(s, z, a), z, gain, gains), dtype)


class _Logits(torch.autograd.Function):
    """`_logits`. Whatever concerns only a point or only a hyperplane is applied to the factors of
    the matrix products, which are much smaller than the logits."""

    @staticmethod
    def forward(ctx: Any, *operands: Any) -> Tensor:
        s, z, a, gain, gains, dtype = operands
        length, column = norm(z), a[:, None]
        cosine, sine = column.cosh(), column.sinh()
        inverse = length.reciprocal().nan_to_num_(nan=math.nan, posinf=0)
        time = time_of(norm(s))
        with without_autocast(s):
            planes = torch.cat((-sine, z * (cosine * inverse)), -1)
            distances = _asinh(functional.linear(torch.cat((time, s), -1), planes))

        scale = times(length, gain)
        ctx.gain = None if isinstance(gain, Tensor) else gain
        inputs = s, z, a, gain if ctx.gain is None else None, gains
        ctx.save_for_backward(*inputs, time, distances, length, inverse, cosine, sine, scale)
        out = None if dtype is s.dtype else distances.new_empty(distances.shape, dtype=dtype)
        logits = torch.mul(distances, scale.T, out=out)
        return logits if gains is None else logits.mul_(gains)

    @staticmethod
    def backward(ctx: Any, arriving: Tensor) -> Any:
        s, z, a, gain, gains, time, distances, *of_planes = ctx.saved_tensors
        length, inverse, cosine, sine, scale = of_planes
        gain = ctx.gain or gain
        if needs_formula(arriving):
            inputs = s, z, a, gain, gains, arriving.dtype
            return gradients_by_formula(_logits, inputs, ctx.needs_input_grad, arriving)

        # Sums over the hyperplanes for each point, and over the points for each hyperplane.
        by_s = by_gains = None
        slope, points = times(cosine, gain), torch.cat((time, s), -1)
        arriving = cast(arriving, s.dtype) if arriving.dtype is torch.float64 else arriving
        with without_autocast(s):
            with_distances, by_u = arriving * distances, arriving / distances.cosh()
            if ctx.needs_input_grad[4]:
                by_gains = with_distances @ scale
            if ctx.needs_input_grad[0]:
                by_points = by_u @ torch.cat((sine * scale, z * slope), -1)
                against_time, by_space = time_and_space(_scaled(by_points, gains))
                by_s = torch.addcmul(by_space, s, against_time / time, value=-1)
            by_scale = with_distances.sum(0)[:, None] if gains is None else with_distances.T @ gains
            with_time, with_space = time_and_space(by_u.T @ _scaled(points, gains))

        # The normal's direction and length, the offset and the gain.
        along = dot(with_space, z)
        radial = torch.addcmul(times(by_scale, gain), along * inverse, slope, value=-1) * inverse
        by_z = (with_space * slope).addcmul_(z, radial)
        by_a = torch.addcmul(times(along, gain) * sine, with_time * cosine, scale, value=-1)
        by_gain = (by_scale * length).sum() if ctx.needs_input_grad[3] else None
        return by_s, by_z, by_a[:, 0], by_gain, by_gains, None


def _scaled(x: Tensor, gains: Tensor | None) -> Tensor:
    return x if gains is None else x * gains


def _ball_point(distances: Tensor, rim: float) -> Tensor:
    """The point of the unit ball with these signed distances from the coordinate hyperplanes. Their
    sinh are its spatial coordinates on the hyperboloid."""
    # Of a point beyond the rim only the direction counts, which a common shift keeps.
    values = distances.detach()
    excess = (values.abs().amax(-1, keepdim=True) - FARTHEST).relu()
    space = sinh(distances - values.clamp(-excess, excess))

    # The norm in the ball is √((t − 1)/(t + 1)), so `clipping` is 1 up to the rim's time.
    time = hypot(space, 1.0) if is_exporting() else (squared_norm(space) + 1).sqrt()
    beyond = (time - 1).clamp_min(2 * rim**2 / (1 - rim**2))
    clipping = (2 * rim**2 / beyond + rim**2).sqrt()
    point: Tensor = space * (clipping / (time + 1))
    return point


def _rows(x: Tensor, settings: Settings) -> Tensor:
    rows = matrix(x)
    return rows.narrow(1, 1, rows.shape[1] - 1) if settings.has_time else rows


def _is_ill_conditioned(space: Tensor, offsets: Tensor) -> Any:
    """A Boolean in an eager call, which waits for a GPU once, and else a tensor."""
    with torch.no_grad():
        length, offset = largest(norm(space)), largest(offsets.abs())
        if not is_eager():
            return time_of(length) * offset.cosh() > FLOAT32_LIMIT
        length, offset = torch.stack((length, offset)).tolist()
    return math.hypot(length, 1) * math.cosh(min(offset, FARTHEST)) > FLOAT32_LIMIT


def _compiled_logits(
    curvature: Curvature, rows: Tensor, z: Tensor, offset: Tensor | None, settings: Settings
) -> Tensor:
    """In float32, with a branch that computes `_sines` in float64 where float32 would lose digits.

    The branch captures only tensors, because the compiler may make any number symbolic. It is also
    small, because its backward pass repeats it. Rounding a row's factor moves its point along its
    ray, where that is harmless. Only in the ball the factor itself cancels.
    """
    exact = widened(rows) if settings.map == BALL else rows
    factors, gains = _row_factors(exact, curvature, settings)
    a, gain = offsets_and_gain(z, offset, curvature, settings)
    if not isinstance(factors, Tensor):
        factors = None if factors == 1 else rows.new_full((), factors)

    def space(dtype: torch.dtype) -> Tensor:
        return cast(rows, dtype) if factors is None else cast(rows, dtype) * cast(factors, dtype)

    def sines(dtype: torch.dtype) -> Tensor:
        return _sines(space(dtype), cast(z, dtype), cast(a, dtype)).float()

    is_far, wide = _is_ill_conditioned(space(torch.float32), a), widest_type(rows)
    u = torch.cond(is_far, lambda: sines(wide), lambda: sines(torch.float32), ())
    return _logits_of(u, z, gain, gains)


def _formula(
    curvature: Curvature, x: Tensor, weight: Tensor, offset: Tensor | None, settings: Settings
) -> Tensor:
    result_type = torch.promote_types(x.dtype, weight.dtype) if x.dtype != weight.dtype else x.dtype
    rows = _rows(x, settings)

    def operands(dtype: torch.dtype) -> tuple[Any, ...]:
        own, z = cast(rows, dtype), cast(weight, dtype)
        factors, gains = _row_factors(own, curvature, settings)
        return times(own, factors), z, *offsets_and_gain(z, offset, curvature, settings), gains

    def compute(given: tuple[Any, ...]) -> Tensor:
        logits = _Logits.apply if is_eager() and is_by_hand() else _logits
        found: Tensor = logits(*given, result_type if settings.rim is None else given[0].dtype)
        return found

    if settings.compute_dtype is not None or result_type is torch.float64:
        result = compute(operands(settings.compute_dtype or result_type))
    elif can_branch():
        result = _compiled_logits(curvature, rows, weight, offset, settings)
    elif can_wait_for(x):
        narrow = operands(torch.float32)
        is_far = _is_ill_conditioned(narrow[0], narrow[2])
        result = compute(operands(widest_type(x)) if is_far else narrow)
    else:
        result = compute(operands(widest_type(x)))

    if settings.rim is not None:
        result = times(_ball_point(result, settings.rim), curvature.like(result).radius)
    result = cast(result, result_type)
    return result if x.ndim == 2 else result.reshape(*x.shape[:-1], result.shape[-1])


# The kernels


def _forward(
    kappa: float, x: Tensor, weight: Tensor, offset: Tensor | None, settings: Settings
) -> Any:
    rows, count = _rows(x, settings), weight.shape[0]
    size = (rows.shape[0] + count) * core._layer_hyperplane_notes
    notes = x.new_empty((size,), dtype=torch.float64)
    call, logits = (kappa, *settings[:6], offset, notes), x.new_empty((*x.shape[:-1], count))

    # The kernel declines where float32 would lose digits.
    distances = None
    if settings.compute_dtype is not torch.float64:
        limit = FLOAT32_LIMIT if settings.compute_dtype is None else math.inf
        distances = torch.mm(rows, weight.t())
        if not run("logits", call, (rows, weight, distances), logits, limit):
            distances = None
    if distances is None:
        rows, weight = rows.double(), weight.double()
        distances = torch.mm(rows, weight.t())
        run("wide_logits", call, (rows, weight, distances), logits, math.inf)
    if settings.rim is None:
        return logits, (notes, distances)
    points = empty_like(logits)
    run("ball_point", (logits, kappa, settings.rim), points)
    return points, (notes, distances, logits)


def _backward(
    arriving: Tensor, wanted: Wanted, kappa: float, x: Tensor, weight: Tensor, *others: Any
) -> Any:
    offset, settings, notes, distances, *sines = others
    by_log_kappa = 0.0
    if sines:
        by_points, arriving = arriving, empty_like(arriving)
        by_log_kappa = run(
            "ball_point_gradient", (*sines, kappa, settings.rim), by_points, arriving
        )

    # The kernel writes what the matrix products are added to.
    rows, normals, kernel = _rows(x, settings), weight, "logits_gradient"
    if distances.dtype is torch.float64:
        rows, normals, kernel = rows.double(), weight.double(), "wide_logits_gradient"
    by_x = rows.new_empty(x.shape) if wanted[0] else None
    by_weight = empty_like(normals) if wanted[1] else None
    weighted, by_offset = memory_like(distances), empty_like(offset)
    call, out = (kappa, *settings[:6], offset, notes), (weighted, by_x, by_weight, by_offset)
    by_log_kappa += run(kernel, call, (rows, normals, distances), arriving, out)
    if by_x is not None:
        _rows(by_x, settings).addmm_(weighted, normals)
    if by_weight is not None:
        by_weight.addmm_(weighted.t(), rows)
    return by_log_kappa, by_x, by_weight, by_offset


def _fits(x: Tensor, weight: Tensor, offset: Tensor | None, settings: Settings) -> bool:
    shape = weight.shape
    has_offsets = offset is None or offset.shape == shape[:1]
    return len(shape) == 2 and shape[1] + settings.has_time == x.shape[-1] and has_offsets


HYPERPLANES = Fused(_formula, _forward, _backward, _fits)
"""Of the input, the normals (outputs, inputs), the offsets or None, and the `Settings`."""
