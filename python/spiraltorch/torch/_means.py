"""Fréchet means by Newton's method, in PyTorch's own operations and in float64.

The points are in the ball of curvature −1. A tangent vector at the mean has the coordinates that it
gets at the origin by parallel transport, scaled so that its norm is its hyperbolic length. With the
vectors v to the points and their lengths d, half the mean squared distance has the gradient −Σ wv
and the Hessian Σ w(d coth d · I − (d coth d − 1) vvᵀ/d²) (Karcher 1977).
"""

from __future__ import annotations

import functools
import math
from typing import TYPE_CHECKING, Any, NamedTuple

import torch
from torch import Tensor

from .._core import Error, InvalidArgument
from ._curvature import rescaled
from ._elementary import asinh, divisor, dot, norm, unrounded_product
from ._formulas import Ball, Hyperboloid, _add
from ._modes import is_by_hand
from ._operands import can_wait_for, check_devices, checked, misfit
from ._operations import Rim, rim_for
from ._recomputation import with_second_derivative

if TYPE_CHECKING:
    from collections.abc import Callable

    Sum = Callable[[Tensor], Tensor]

_TOLERANCE = 1e-9  # for the norm of the gradient, as in the native manifolds
_ROUNDING = 1e-14  # divided by 1 − ‖mean‖², it bounds the rounding error of that norm
_MOST_STEPS = 100
_FIXED_STEPS = 10  # for the hardest sets: two unequal points at opposite sides of the rim
_UNCHECKED_STEPS = 3  # enough for most sets, so that a call waits for a GPU only once
_SQUARINGS = 8  # they sum 256 terms of a geometric series whose ratio is at most 1 − 1/15
_ORDERS = 3  # each recorded step makes one more order of derivatives exact


def _in_one_process(total: Tensor) -> Tensor:
    return total


class _Inverse(NamedTuple):
    """The inverse of a Hessian: `matrix`, or with the other two `matrix`·I + rowsᵀ·`mixed`."""

    matrix: Tensor
    rows: Tensor | None = None
    mixed: Tensor | None = None

    def times(self, row: Tensor) -> Tensor:
        if self.rows is None or self.mixed is None:
            return unrounded_product(row, self.matrix)
        return row * self.matrix + row @ self.rows.mT @ self.mixed


class _Sets(NamedTuple):
    """Sets of weighted points, which may be spread over processes."""

    points: Tensor  # (…, points, n)
    gaps: Tensor  # 1 − ‖point‖², as a column
    weights: Tensor  # a column whose sum is 1
    over_processes: Sum

    def average(self, factors: Tensor, rows: Tensor | None = None) -> Tensor:
        """Returns Σ w·factor·row as a row, or Σ w·factor. The factors are a column."""
        weighted = self.weights * factors
        if rows is None:
            return self.over_processes(weighted.sum(-2, keepdim=True))
        return self.over_processes(unrounded_product(weighted.mT, rows))


def _midpoint(sets: _Sets) -> Tensor:
    """Returns the gyromidpoint (Ungar 2008), which is the centroid on the hyperboloid. There, the
    Minkowski norm of the mean point would cancel, so it comes from a variance in the ball."""
    factors = 2 / sets.gaps
    mass, space = sets.average(factors), sets.average(factors, sets.points)
    deviations = sets.points - space / mass
    length = (1 + mass * sets.average(factors * dot(deviations, deviations))).sqrt()
    return space / (mass - 1 + length)


def _toward_points(sets: _Sets, mean: Tensor) -> tuple[Tensor, Tensor, Tensor, Tensor]:
    """Returns rows and factors whose products are the vectors v, then d and d coth d."""
    gap, chords = 1 - dot(mean, mean), sets.points - mean
    shares = dot(chords, chords) / gap
    square = shares / sets.gaps  # sinh²(d/2)
    sine = divisor(square)
    distances = 2 * asinh(sine)
    ratios = distances / (sine * (1 + square).sqrt())  # 2d/sinh d
    rows = torch.addcmul(chords, shares, mean, value=-1)
    return rows, ratios / sets.gaps, distances, ratios * (square + 0.5)


def _descent_and_inverse_hessian(sets: _Sets, mean: Tensor) -> tuple[Tensor, _Inverse]:
    """Returns the negated gradient as a row, and the inverse of the Hessian."""
    rows, factors, distances, coths = _toward_points(sets, mean)
    scales = sets.weights * (coths - 1) * (factors / distances).square()
    bound = sets.average(coths)  # no eigenvalue of the Hessian exceeds it, and none is below 1
    descent, may_wait = sets.average(factors, rows), can_wait_for(mean)

    # With fewer points than coordinates, Woodbury's identity inverts a smaller matrix.
    if may_wait and sets.over_processes is _in_one_process and rows.shape[-2] < rows.shape[-1]:
        scaled = scales / bound * rows
        identity = torch.eye(rows.shape[-2], dtype=rows.dtype, device=rows.device)
        mixed = torch.linalg.inv_ex(identity - scaled @ rows.mT).inverse @ scaled
        return descent, _Inverse(1 / bound, rows, mixed / bound)

    rest = sets.over_processes(unrounded_product((scales * rows).mT, rows)) / bound
    identity = torch.eye(rest.shape[-1], dtype=rest.dtype, device=rest.device)
    if may_wait:
        return descent, _Inverse(torch.linalg.inv_ex(identity - rest).inverse / bound)

    # ONNX has no inverse, and a CUDA graph may fail to capture one. Sum the Neumann series instead.
    inverse = identity + rest
    for _ in range(_SQUARINGS - 1):
        rest = rest @ rest
        inverse = inverse + inverse @ rest
    return descent, _Inverse(inverse / bound)


def _stepped(mean: Tensor, descent: Tensor, inverse: _Inverse) -> Tensor:
    """Takes Newton's step s, shortened to the length asinh(2‖s‖)/2. Beside the geodesic between two
    far points, the full step would overshoot, and this one ends on the geodesic."""
    step = inverse.times(descent)
    # With `dot` in place of this product, OpenVINO gives NaN for all sets but the first.
    cosine = (1 + 4 * unrounded_product(step, step.mT)).sqrt()
    half_cosine = ((1 + cosine) / 2).sqrt()
    shift = step / (half_cosine * (1 + half_cosine))
    return _add(mean, shift)


def _solution(sets: _Sets) -> tuple[Tensor, _Inverse]:
    """Returns the means, and the inverse Hessians at them."""
    mean, may_wait = _midpoint(sets), can_wait_for(sets.points)
    for count in range(_MOST_STEPS):
        descent, inverse = _descent_and_inverse_hessian(sets, mean)
        if not may_wait and count == _FIXED_STEPS:
            return mean, inverse
        if may_wait and (mean.is_cpu or count >= _UNCHECKED_STEPS):
            limits = _TOLERANCE + _ROUNDING / (1 - dot(mean, mean))
            if not (norm(descent) > limits).any():  # a set with NaN has the mean NaN
                return mean, inverse
        mean = _stepped(mean, descent, inverse)
    raise Error(
        f"[frechet_mean] the mean was not found in {_MOST_STEPS} steps: use gyromidpoint, which "
        "has a closed form"
    )


def _followed(count: int, summed: Sum, mean: Tensor, *tensors: Any) -> Tensor:
    """Takes steps from a constant solution with a constant Hessian. They hardly move it, but give
    it the derivatives of the implicit function theorem. `tensors` are those of `_Sets`, and then
    those of `_Inverse`."""
    points, gaps, weights, *of_inverse = tensors
    sets, inverse = _Sets(points, gaps, weights, summed), _Inverse(*of_inverse)
    for _ in range(count):
        rows, factors, _, _ = _toward_points(sets, mean)
        mean = _stepped(mean, sets.average(factors, rows), inverse)
    return mean


def means(
    rim: Rim,
    curvature: float | Tensor,
    x: Tensor,
    weights: Tensor,
    over_processes: Sum | None = None,
    is_midpoint: bool = False,
) -> Tensor:
    """Returns the Fréchet means or the gyromidpoints of checked sets (…, points, n) with weights
    (…, points). `over_processes` adds a tensor over the processes that share the sets."""
    dtype, summed = torch.promote_types(x.dtype, weights.dtype), over_processes or _in_one_process
    limit, hyperboloid = rim_for(rim, dtype is torch.float64), Hyperboloid()
    ball = hyperboloid.ball if limit is None else Ball(limit)

    def at_unit_curvature(x: Tensor, column: Tensor) -> Tensor:
        points, gaps = ball._in_ball(hyperboloid.to_poincare(x) if limit is None else x)
        given = points, gaps, column / summed(column.sum(-2, keepdim=True))
        if is_midpoint:
            mean = _midpoint(_Sets(*given, summed))
        else:
            start, inverse = _solution(
                _Sets(points.detach(), gaps.detach(), given[2].detach(), summed)
            )
            exact = functools.partial(_followed, _ORDERS, summed)
            mean = _followed(1 if is_by_hand() else _ORDERS, summed, start, *given, *inverse)
            mean = with_second_derivative(mean, exact, start, *given, *inverse)
        return (ball.to_lorentz(mean) if limit is None else ball.project(mean)).squeeze(-2)

    operands = x.double(), weights.double().expand(x.shape[:-1]).unsqueeze(-1)
    return rescaled(at_unit_curvature, "gyromidpoint", curvature, operands).to(dtype)


def means_of_sets(
    name: str, rim: Rim, curvature: float | Tensor, x: Tensor, weights: Tensor | None
) -> Tensor:
    """Checks the operands of `frechet_mean` or of `gyromidpoint` with batches, and computes it."""
    x, is_midpoint = checked(name, x), name == "gyromidpoint"
    if x.ndim < 2 or x.shape[-2] < 1 or x.shape[-1] < 1 + (rim is None):
        raise InvalidArgument(
            f"[{name}] x: got shape {tuple(x.shape)}, expected (…, points, coordinates) with at "
            "least one point and one spatial coordinate"
        )
    if weights is None:
        return means(rim, curvature, x, x.new_ones(x.shape[:-1]), is_midpoint=is_midpoint)

    weights = checked(name, weights)
    if weights.shape != (x.shape[-2:-1] if weights.ndim == 1 else x.shape[:-1]):
        raise misfit(name, (x.shape, weights.shape))
    check_devices(name, x, weights)
    if can_wait_for(weights):
        is_valid = (weights >= 0) & (weights < math.inf) & (weights > 0).any(-1, keepdim=True)
        if not is_valid.all():
            raise InvalidArgument(f"[{name}] weights must be finite, not negative and not all 0")
    return means(rim, curvature, x, weights, is_midpoint=is_midpoint)
