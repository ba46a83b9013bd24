"""Formulas for chords and centroids at curvature −1 that avoid cancellation.

An exported graph may run in less precision than it was written in: converters make float32 into
float16, and some runtimes compute float64 as float32.
"""

from __future__ import annotations

import torch
from torch import Tensor
from torch.nn import functional

from ._elementary import SQUARE_UNIT, asinh_of, dot, norm, scaled_squares
from ._internals import is_exporting

# The inverse spacings of the grids to which slices of coordinates are rounded. Inner products of
# such slices are exact. In float32 they can be inexact only beyond 256 coordinates, and only if all
# roundings have the same sign.
_FLOAT64_GRIDS = (2.0**24,)
_FLOAT32_GRIDS = (2.0**11, 2.0**19, 2.0**27)
_LEAST_SQUARED_CHORD = 1e-21  # above the rounding errors that remain in float64

# The largest weight is scaled to this value, so that in float16 the sum of the weights stays finite
# for 16 million points.
_WEIGHT_UNIT = 2.0**-8


def _factors(x: Tensor, grids: tuple[float, ...]) -> list[tuple[Tensor, Tensor]]:
    """Returns pairs (left, right) such that ⟨x, y⟩ is the sum over the pairs of ⟨left(x),
    right(y)⟩.

    x is cut into slices on ever finer grids. Each pair but the last collects the products of slices
    that lie on one grid, and is exact. The last has the small rest (Ozaki et al. 2012).
    """
    rounded = [(x.detach() * grid).round() / grid for grid in grids]
    finer = zip(rounded, [*rounded[1:], x], strict=True)
    slices = [rounded[0], *(fine - coarse for coarse, fine in finer)]
    rests = [x, *(x - part for part in rounded)]
    exact = [(slices[:count], slices[:count]) for count in range(1, len(slices))]
    pairs = *exact, (slices, rests)
    return [(torch.cat(left, -1), torch.cat(right[::-1], -1)) for left, right in pairs]


def distances_in_ball(p: Tensor, of_p: Tensor, q: Tensor, of_q: Tensor) -> Tensor:
    """Returns the distances between all rows of p and q. `of_p` and `of_q` are 1 − ‖row‖².

    ONNX lacks `cdist`, and differences would take memory for each pair and coordinate. Two more
    columns add the squared norms inside the matrix products.
    """
    grids = _FLOAT32_GRIDS if is_exporting() else _FLOAT64_GRIDS
    terms = []
    for (a, b), (c, d) in zip(_factors(p, grids), _factors(q, grids), strict=True):
        left = torch.cat((-2 * a, dot(a, b), torch.ones_like(of_p)), -1)
        terms.append(left @ torch.cat((d, torch.ones_like(of_q), dot(c, d)), -1).mT)
    squared_chords = sum(terms[1:], terms[0])

    is_zero = squared_chords < _LEAST_SQUARED_CHORD
    square = squared_chords.clamp_min(_LEAST_SQUARED_CHORD) * (1 / of_p) * (1 / of_q).mT
    halves = (
        asinh_of(square.sqrt(), (square + 1).sqrt()) if is_exporting() else square.sqrt().asinh()
    )
    return (2 * halves).masked_fill(is_zero, 0)


def axis_of(space: Tensor) -> Tensor:
    """Returns the detached unit vector of the spatial coordinates, or 0 near the origin."""
    space = space.detach()
    length = norm(space)
    return torch.where(length > 1, space / length.clamp_min(1), 0.0)


def time_and_lag(along: Tensor, across: Tensor) -> tuple[Tensor, Tensor]:
    """Returns the time coordinate t and t − `along`, given a point's components along and across an
    axis."""
    least_time = norm(functional.pad(across, (0, 1), value=1.0))
    time = norm(torch.cat(torch.broadcast_tensors(along, least_time), -1))
    small_lag = least_time * (least_time / (time + along.abs()))
    return time, torch.where(along > 0, small_lag, time - along)


def centroid(space: Tensor, weights: Tensor | None, axis: int = -1) -> Tensor:
    """Returns the spatial coordinates (…, n) of the centroids of sets (…, points, n), or of sets
    (batch, n, points) if `axis=1`. The weights (…, points) are non-negative. If all are 0, the
    centroid is the origin.

    With the mean time T and the mean k of space/time, weighted by the times, the squared Minkowski
    norm of the mean point is T times the mean of (1 + ‖space − time·k‖²)/time. Means are matrix
    products, which runtimes accumulate in at least float32.
    """
    time = (scaled_squares(space, SQUARE_UNIT, axis) + SQUARE_UNIT**2).sqrt()
    weights = space.new_ones(space.shape[-2 if axis == -1 else -1]) if weights is None else weights
    padded = functional.pad(weights.detach(), (0, 1))  # keeps `amax` defined for empty sets
    largest = padded.amax(-1, keepdim=True)[..., None]
    is_empty = largest == 0
    row = weights[..., None, :] / largest.masked_fill(is_empty, 1) * _WEIGHT_UNIT
    row = row / row.sum(-1, keepdim=True).masked_fill(is_empty, 1)

    def mean(x: Tensor) -> Tensor:
        return row @ x if axis == -1 else x @ row.mT

    mass = mean(time).masked_fill(is_empty, 1)
    klein = mean(space) / mass
    deviations = scaled_squares(space - klein * time, SQUARE_UNIT, axis) + SQUARE_UNIT**2
    spread = mean(deviations / time).masked_fill(is_empty, 1)
    return (klein * (mass.sqrt() / spread.sqrt() * SQUARE_UNIT)).flatten(-2)
