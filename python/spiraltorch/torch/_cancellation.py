"""Forms of chords and centroids that do not cancel, at curvature −1.

An exported graph may run in less precision than it was written in: converters make float32 into
float16, and some runtimes compute float64 as float32.
"""

# mypy: disable-error-code="import-not-found, misc"

from __future__ import annotations

import torch
from torch import Tensor
from torch.nn import functional

from ._elementary import dot, hypot, norm, norm_of_square
from ._modes import is_exporting

# The inverse spacings of grids. Inner products of slices on these grids are exact in the type,
# in float32 for up to 256 coordinates, and beyond that unless the roundings all have one sign.
_FLOAT64_GRIDS = (2.0**24,)
_FLOAT32_GRIDS = (2.0**11, 2.0**19, 2.0**27)
_LEAST_SQUARED_CHORD = 1e-21  # above the rounding errors that remain in float64

# Of the largest weight. In float16, sums then stay finite while the times add up to 8 million.
_WEIGHT_UNIT = 2.0**-8


def _factors(x: Tensor, grids: tuple[float, ...]) -> list[tuple[Tensor, Tensor]]:
    """Pairs (left, right), so that ⟨x, y⟩ is the sum of ⟨left of x, right of y⟩ over the pairs.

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


def chords(p: Tensor, q: Tensor) -> Tensor:
    """The Euclidean distances of all rows of p from all rows of q, in the unit ball.

    ONNX lacks `cdist`, and differences would take memory for each pair and coordinate.
    """
    grids = _FLOAT32_GRIDS if is_exporting() else _FLOAT64_GRIDS
    pairs = zip(_factors(p, grids), _factors(q, grids), strict=True)
    terms = [dot(a, b) + dot(c, d).mT - (2 * a) @ d.mT for (a, b), (c, d) in pairs]
    squares = sum(terms[1:], terms[0])
    return norm_of_square(squares.masked_fill(squares < _LEAST_SQUARED_CHORD, 0))


def axis_of(space: Tensor) -> Tensor:
    """The direction of spatial coordinates as a constant, or 0 near the origin."""
    space = space.detach()
    length = norm(space)
    return torch.where(length > 1, space / length.clamp_min(1), 0.0)


def time_and_lag(along: Tensor, across: Tensor) -> tuple[Tensor, Tensor]:
    """The times t of points with these parts along and across an axis, and t − `along`."""
    least_time = hypot(across, 1.0)
    time = hypot(along, least_time)
    small_lag = least_time * (least_time / (time + along.abs()))
    return time, torch.where(along > 0, small_lag, time - along)


def centroid(space: Tensor, weights: Tensor) -> Tensor:
    """The spatial coordinates (…, n) of centroids, from those of sets (…, points, n) and from
    weights (…, points) that are not negative. Without any weight it is the origin.

    The mean (T, m) is divided by the root of T² − ‖m‖². Along the axis of m, that has the factor
    T − ⟨m, axis⟩, which is a mean of positive numbers. Sums are matrix products, which runtimes
    accumulate in at least float32.
    """
    padded = functional.pad(weights.detach(), (0, 1))  # a set without points has no maximum
    largest = padded.amax(-1, keepdim=True)[..., None]
    is_empty = largest == 0
    row = weights[..., None, :] / largest.masked_fill(is_empty, 1) * _WEIGHT_UNIT
    total = row.sum(-1, keepdim=True).masked_fill(is_empty, 1)
    mean = row @ space / total

    # The root for the part of m along the axis, as a product of two roots.
    axis = axis_of(mean)
    along = space @ axis.mT
    time, lag = time_and_lag(along, space - along * axis)
    factors = (row @ torch.cat((time + along, lag), -1) / total).masked_fill(is_empty, 1).sqrt()
    root = factors[..., :1] * factors[..., 1:]

    # The rest of m is 0, or else m is so short that this term is at least ½.
    rest = (mean - dot(mean, axis) * axis) / root
    return (mean / root / (1 - dot(rest, rest)).clamp_min(0.25).sqrt()).squeeze(-2)
