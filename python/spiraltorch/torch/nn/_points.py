"""Points of the hyperboloid from their spatial coordinates, concatenation and centroids."""

# mypy: disable-error-code="import-not-found, misc, no-untyped-call"

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Protocol

import torch
from torch import Tensor
from torch.autograd import forward_ad

from ..._core import InvalidArgument
from .._cancellation import centroid
from .._elementary import dot, hypot, norm
from .._manifolds import Lorentz
from .._mix_ups import refuse_native
from .._modes import is_eager, is_exporting, is_portable
from .._operands import can_wait_for
from ._fused import Fused, apply, by_kernel, gradient_like, has_kernel, matrix, number, private, run
from ._layer import HALF_TYPES, checked_manifold, checked_points, checked_tensor, kappa_of
from ._precision import refuse_second_derivative, widened, widest_type, without_autocast

if TYPE_CHECKING:
    from collections.abc import Sequence


def time_and_space(x: Tensor) -> tuple[Tensor, Tensor]:
    """Views of the first coordinate, whose axis is kept, and of the others."""
    time, space = x.split_with_sizes((1, x.shape[-1] - 1), -1)
    return time, space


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
    if is_portable():
        return dot(x, x).to(widest_type(x))
    result: Tensor = _SquaredNorm.apply(x)
    return result


def time_of(length: Tensor, kappa: float | Tensor = 1.0) -> Tensor:
    """The times of points whose spatial coordinates have these norms."""
    radius = kappa**-0.5
    return length.hypot(radius if isinstance(radius, Tensor) else length.new_full((), radius))


class _Lift(torch.autograd.Function):
    """The backward pass reads a private result, which its reader keeps too, or else the input."""

    @staticmethod
    def forward(ctx: Any, space: Tensor, kappa: float | Tensor, is_private: bool) -> Tensor:
        if has_kernel(space, kappa):
            point = _lift_forward(space, kappa, None, None, False)[0]
            time = point[..., :1].clone()
        else:
            time = time_of(norm(space), kappa)
            point = torch.cat((time, space), -1)
        learnable = kappa if ctx.needs_input_grad[1] else None
        ctx.save_for_backward(time, point if is_private else space, learnable)
        ctx.start = int(is_private)
        return point

    @staticmethod
    def backward(ctx: Any, arriving: Tensor) -> Any:
        refuse_second_derivative()
        time, kept, kappa = ctx.saved_tensors
        by_time, by_space = time_and_space(arriving)
        rate = by_time / time
        by_kappa = None if kappa is None else rate.sum() / (-2 * kappa.square())
        return torch.addcmul(by_space, kept[..., ctx.start :], rate), by_kappa, None


def _lift(space: Tensor, kappa: float | Tensor, is_private: bool = False) -> Tensor:
    if is_portable():
        return torch.cat((hypot(space, kappa**-0.5), space), -1)
    if not (torch.is_grad_enabled() and (space.requires_grad or isinstance(kappa, Tensor))):
        return torch.cat((time_of(norm(space), kappa), space), -1)
    point: Tensor = _Lift.apply(space, kappa, is_private)
    return point


def _lift_formula(x: Tensor, kappa: Any, column: Any, row: Any, is_relu: bool) -> Tensor:
    """With `is_relu`, x are points whose spatial coordinates are rectified. Otherwise x are spatial
    coordinates, to which the products of a `column` (…, 1) and a `row` may be added."""
    if is_relu and is_eager() and forward_ad._current_level < 0:
        rectified: Tensor = _Rectify.apply(x, kappa)
        return rectified
    space = x[..., 1:].relu() if is_relu else x
    if column is not None:
        space = (torch.addcmul if is_portable() else _AddOuter.apply)(space, column, row)
    return _lift(space.float() if space.dtype in HALF_TYPES else space, kappa)


class _Rectify(torch.autograd.Function):
    """It works on whole points, which saves the passes of slicing and of concatenation."""

    @staticmethod
    def forward(ctx: Any, x: Tensor, kappa: float | Tensor) -> Tensor:
        point = x.relu()
        point[..., :1] = time = time_of(norm(point[..., 1:]), kappa)
        ctx.save_for_backward(x, time, kappa if ctx.needs_input_grad[1] else None)
        return point

    @staticmethod
    def backward(ctx: Any, arriving: Tensor) -> Any:
        refuse_second_derivative()
        x, time, kappa = ctx.saved_tensors
        rate = arriving[..., :1] / time
        by_x = torch.ops.aten.threshold_backward(torch.addcmul(arriving, x, rate), x, 0)
        by_x[..., 0].zero_()
        return by_x, None if kappa is None else rate.sum() / (-2 * kappa.square())


class _AddOuter(torch.autograd.Function):
    """`addcmul`, whose backward pass would write two tensors of the size of x."""

    @staticmethod
    def forward(ctx: Any, x: Tensor, column: Tensor, row: Tensor) -> Tensor:
        ctx.save_for_backward(column, row)
        return torch.addcmul(x, column, row)

    @staticmethod
    def backward(ctx: Any, arriving: Tensor) -> Any:
        column, row = (x.to(arriving.dtype) for x in ctx.saved_tensors)
        if torch.compiler.is_compiling():  # it fuses these
            return arriving, dot(arriving, row), (arriving * column).sum_to_size(row.shape)
        with without_autocast(arriving):
            by_row = column.reshape(-1) @ arriving.reshape(-1, len(row))
            return arriving, arriving @ row[:, None], by_row


def _lift_call(x: Tensor, kappa: Any, column: Any, row: Any, is_relu: bool) -> tuple[Any, ...]:
    outer = (None, None) if column is None else (column.contiguous(), row.contiguous())
    return matrix(x)[:, 1:] if is_relu else matrix(x), number(kappa), is_relu, *outer


def _lift_forward(x: Tensor, *options: Any) -> Any:
    call = _lift_call(x, *options)
    points = x.new_empty(*x.shape[:-1], call[0].shape[1] + 1)
    run("lift", call, matrix(points))
    return points, ()


def _lift_backward(
    arriving: Tensor, x: Tensor, kappa: Any, column: Any, row: Any, is_relu: bool
) -> Any:
    by_x, by_column, by_row = (y if y is None else y.new_empty(y.shape) for y in (x, column, row))
    by_space = matrix(by_x)
    if is_relu:
        by_space[:, 0].zero_()
    out = by_space[:, 1:] if is_relu else by_space, by_column, by_row
    by_kappa = run(
        "lift_gradient", _lift_call(x, kappa, column, row, is_relu), matrix(arriving), out
    )
    return by_x, gradient_like(kappa, by_kappa), by_column, by_row, None


def _lift_fits(x: Tensor, _: Any, column: Any, row: Any, __: bool) -> bool:
    return column is None or (row.shape == x.shape[-1:] and column.shape[:-1] == x.shape[:-1])


LIFT = Fused(_lift_formula, _lift_forward, _lift_backward, _lift_fits)


def lift(space: Tensor, kappa: float | Tensor, *, is_private: bool = False) -> Tensor:
    """The points with these spatial coordinates at curvature −κ, in at least float32. Private ones
    take less memory, and must not be changed in place."""
    space = space.float() if space.dtype in HALF_TYPES else space
    if is_private and torch.is_grad_enabled() or not has_kernel(space, kappa):
        return _lift(space, kappa, is_private)
    point: Tensor = by_kernel(LIFT, space, kappa, None, None, False)
    return point


def _normalized(total: Tensor) -> tuple[Tensor, Tensor]:
    """The points at curvature −1, and the factors that make them of the sums."""
    limits = torch.finfo(total.dtype)
    time, space = time_and_space(total)
    length = norm(space)
    behind, ahead = (time - length).clamp_min(time * (limits.eps / 2)), time + length
    is_empty = time <= limits.tiny**0.4  # its square loses digits; ONNX rounds the bound to 0
    if is_portable():  # in float16 the product of both could overflow
        first, second = (x.masked_fill(is_empty, 1).sqrt() for x in (behind, ahead))
        inverse = (first * second).reciprocal().masked_fill(is_empty, 0)
        return _lift(space * inverse, 1.0), inverse
    inverse = (behind * ahead).rsqrt_().masked_fill_(is_empty, 0)
    point = total * inverse
    point[..., :1] = time_of(length * inverse)
    return point, inverse


class _Normalize(torch.autograd.Function):
    @staticmethod
    def forward(ctx: Any, total: Tensor) -> Tensor:
        point, inverse = _normalized(total)
        ctx.save_for_backward(total, inverse)
        return point

    @staticmethod
    def backward(ctx: Any, arriving: Tensor) -> Any:
        refuse_second_derivative()
        total, inverse = ctx.saved_tensors
        point = total * inverse
        along = dot(arriving, point)
        point[..., :1].neg_()
        return torch.addcmul(arriving, point, along).mul_(inverse)


def normalize(total: Tensor, kappa: float | Tensor) -> Tensor:
    """Scales weighted sums of points onto the hyperboloid. An empty sum gives the origin."""
    is_by_hand = total.requires_grad and not is_portable()
    point = _Normalize.apply(total) if is_by_hand else _normalized(total)[0]
    return times(point, kappa**-0.5)


class Windows(Protocol):
    """Sets of points, which are the same in each grid of a batch."""

    def sums(self, points: Tensor) -> Tensor:
        """Their sums, or multiples of these."""

    def sets(self, rows: Tensor) -> Tensor:
        """Copies (…, window size, columns) of the rows in each, and zeros in place of no point."""

    def members(self, shape: torch.Size) -> Tensor:
        """For points of this shape, the indices (*windows, window size) into a flattened grid; −1
        is no point. A grid has as many axes as the windows, but at least one."""


class _WholeSets:
    def sums(self, points: Tensor) -> Tensor:
        return points.sum(-2)

    def sets(self, rows: Tensor) -> Tensor:
        return rows

    def members(self, shape: torch.Size) -> Tensor:
        return torch.arange(shape[-2], device="cpu")


def _wide(x: Tensor, kappa: float | Tensor) -> Tensor:
    return lift(x[..., 1:].to(widest_type(x)), kappa, is_private=True)


def portable_centroids(sets: Tensor, weights: Tensor, kappa: float | Tensor) -> Tensor:
    """From spatial coordinates, in a form that holds in any precision and for sets of any size."""
    wide = sets.to(widest_type(sets))
    root = widened(kappa, wide) ** 0.5
    space = centroid(times(wide, root), weights.to(wide.dtype))
    return times(_lift(space, 1.0), 1 / root).to(sets.dtype)


def _centroids_formula(x: Tensor, kappa: float | Tensor, windows: Windows) -> Tensor:
    if is_exporting():
        weights = windows.sets(torch.ones_like(x[..., :1])).squeeze(-1)
        return portable_centroids(windows.sets(x[..., 1:]), weights, kappa)
    return normalize(windows.sums(_wide(x, kappa)), kappa).to(x.dtype)


def _centroids_call(x: Tensor, kappa: Any, members: Tensor) -> tuple[torch.Size, tuple[Any, ...]]:
    batch = x.shape[: -max(2, members.ndim)]
    return batch, (matrix(x), number(kappa), batch.numel(), members, members.shape[-1])


def _centroids_forward(x: Tensor, kappa: Any, windows: Windows) -> Any:
    members = windows.members(x.shape)
    batch, call = _centroids_call(x, kappa, members)
    result = x.new_empty(*batch, *members.shape[:-1], x.shape[-1])
    run("centroids", call, matrix(result))
    return result, (members,)


def _centroids_backward(arriving: Tensor, x: Tensor, kappa: Any, _: Any, members: Tensor) -> Any:
    by_x, call = x.new_empty(x.shape), _centroids_call(x, kappa, members.contiguous())[1]
    by_kappa = run("centroids_gradient", call, matrix(arriving), matrix(by_x))
    return by_x, gradient_like(kappa, by_kappa), None


_CENTROIDS = Fused(_centroids_formula, _centroids_forward, _centroids_backward)


def centroids(x: Tensor, kappa: float | Tensor, windows: Windows) -> Tensor:
    """The centroids of the windows of checked points."""
    result: Tensor = apply(_CENTROIDS, private(x) if has_kernel(x) else x, kappa, windows)
    return result


def add_time(space: Tensor, manifold: Lorentz | None = None) -> Tensor:
    """Makes points of the hyperboloid from Euclidean features.

    Their radius grows with the logarithm of the features' norm, whereas under `expmap0` it is
    the norm itself.

    Parameters
    ----------
    space : Tensor of shape (…, n)
        The spatial coordinates.
    manifold : Lorentz, default=None
        None means curvature −1.

    Returns
    -------
    Tensor of shape (…, n + 1)
        The points, time first.
    """
    kappa = kappa_of(checked_manifold("add_time", manifold, Lorentz))
    space = checked_tensor("add_time", "space", space)
    is_saved = torch.is_grad_enabled() or is_portable()  # a trace serves both gradient modes
    return lift(space.clone() if is_saved else space, kappa)  # the user's may change


def lorentz_cat(points: Sequence[Tensor], manifold: Lorentz | None = None) -> Tensor:
    """Concatenate the spatial coordinates of points (Qu and Zou 2022); the time follows.

    Parameters
    ----------
    points : sequence of Tensor of shapes (…, n₁ + 1), (…, n₂ + 1), …
        Points with equal leading axes. To join along another axis, use `torch.cat`.
    manifold : Lorentz, default=None
        The hyperboloid of all points and of the result; None means curvature −1.

    Returns
    -------
    Tensor of shape (…, n₁ + n₂ + … + 1)

    Raises
    ------
    InvalidArgument
        If there are no tensors, their leading axes differ, or a point is off the manifold.
    """
    space = checked_manifold("lorentz_cat", manifold, Lorentz)
    if isinstance(points, Tensor):
        raise TypeError("[lorentz_cat] points: got a tensor, expected a list of tensors")
    parts = [checked_points("lorentz_cat", "points", x, space) for x in points]
    if not parts or any(x.shape[:-1] != parts[0].shape[:-1] for x in parts):
        raise InvalidArgument(
            f"[lorentz_cat] points: got shapes {[tuple(x.shape) for x in parts]}, expected one or "
            "more that differ in the last axis only"
        )
    return lift(torch.cat([x[..., 1:] for x in parts], -1), kappa_of(space))


def lorentz_centroid(
    x: Tensor, weights: Tensor | None = None, manifold: Lorentz | None = None
) -> Tensor:
    """The centroids of sets of points (Law et al. 2019).

    They are computed in float64, and are accurate up to radius 12.

    Parameters
    ----------
    x : Tensor of shape (…, points, n + 1)
        The sets.
    weights : Tensor of shape (…, points), default=None
        Not negative; a boolean mask counts as 0 and 1. Where all are 0 the result is the
        origin.
    manifold : Lorentz, default=None
        None means curvature −1.

    Returns
    -------
    Tensor of shape (…, n + 1)
        One point for each set.
    """
    name = "lorentz_centroid"
    space = checked_manifold(name, manifold, Lorentz)
    x, kappa = checked_points(name, "x", x, space, axes=2), kappa_of(space)
    if weights is None:
        return centroids(x, kappa, _WholeSets())
    refuse_native(name, weights)
    if weights.shape != (x.shape[-2:-1] if weights.ndim == 1 else x.shape[:-1]):
        raise InvalidArgument(
            f"[{name}] weights: got shape {tuple(weights.shape)}, expected {tuple(x.shape[:-1])}"
        )
    if weights.is_cpu and can_wait_for(weights) and (weights < 0).any():
        raise InvalidArgument(f"[{name}] weights: got {weights.min()}, expected at least 0")
    if is_exporting():
        return portable_centroids(x[..., 1:], weights, kappa)
    return normalize((_wide(x, kappa) * weights[..., None]).sum(-2), kappa).to(x.dtype)
