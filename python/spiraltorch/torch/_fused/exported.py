"""The forms of the layers in exported graphs, which are fast in ONNX Runtime and safe in float16.

A runtime fuses few of these operations, so each is a pass over its operands. Four rules keep them
few and cheap:

- A result remembers its spatial coordinates, and the next layer reads those. The exporter then
  drops the time, the concatenation and the slice.
- Grids keep their channels first, as convolutions need them. That also drops the transpositions.
- Sums over the channels are matrix products, which runtimes accumulate in at least float32.
- Centroids are merged in Klein coordinates, as variances are (Chan et al. 1979). Nothing cancels.
"""

from __future__ import annotations

import math
from typing import TYPE_CHECKING, Any, NamedTuple

import torch
from torch import Tensor
from torch.nn import functional

from .._cancellation import centroid
from .._elementary import (
    SQUARE_UNIT,
    asinh_of,
    cosh,
    divisor,
    dot,
    hypot,
    mixed,
    norm,
    scaled_squares,
    sinh,
)
from .._internals import version_of
from .._modes import without_autocast
from .curvature import Curvature, times
from .precision import HALF_TYPES, cast, widened
from .windows import Windows

if TYPE_CHECKING:
    from collections.abc import Iterator

    pass

_FARTHEST = 30.0  # the largest distance of a normalised point from the bias
_LEAST_SINE = 2.0**-17  # scaled by `SQUARE_UNIT`; representable in float16

# Points and their spatial coordinates, whose axis is −1, or 1 after one batch axis


def _can_remember() -> bool:
    """Returns whether attributes can be set on tensors, which a strict export does not allow."""
    return not torch.compiler.is_dynamo_compiling()


def space_of(points: Tensor, axis: int | None = None) -> tuple[Tensor, int]:
    """Returns the spatial coordinates and their axis. Unless `axis` is given, the cheapest one is
    chosen."""
    known = getattr(points, "_spatial_coordinates", None) if _can_remember() else None
    is_current = known is not None and known[2:] == (version_of(points), version_of(known[0]))
    space, found = known[:2] if known is not None and is_current else (points[..., 1:], -1)
    return (space, found) if axis in (None, found) else (space.movedim(found, axis), axis)


def points_of(space: Tensor, axis: int, curvature: Curvature, time: Tensor | None = None) -> Tensor:
    """Returns the points with these spatial coordinates. Passing `time` avoids recomputing it."""
    space = space.float() if space.dtype in HALF_TYPES else space
    last = space.movedim(axis, -1)
    time = hypot(last, curvature.like(space).radius) if time is None else time.movedim(axis, -1)
    points = torch.cat((time, last), -1)
    if _can_remember() and not (points.is_inference() or space.is_inference()):
        points._spatial_coordinates = space, axis, version_of(points), version_of(space)
    return points


def _scaled_times(space: Tensor, axis: int, curvature: Curvature) -> Tensor:
    """Returns the time coordinates at curvature −1, multiplied by `SQUARE_UNIT`."""
    return (scaled_squares(space, curvature.root * SQUARE_UNIT, axis) + SQUARE_UNIT**2).sqrt()


def shifted(x: Tensor, axis: int, size: int, stride: int, dilation: int = 1) -> Iterator[Tensor]:
    """Yields, for each offset within a window along `axis`, that element of every window."""
    span, before = dilation * (size - 1), (slice(None),) * axis
    return (x[(*before, slice(i, i - span or None, stride))] for i in range(0, span + 1, dilation))


def weighted_times(
    space: Tensor, weights: Tensor, windows: Windows, curvature: Curvature
) -> Tensor:
    """Returns the product of each weight with the time coordinate of each window's concatenated
    points. The result has its channels first."""
    curvature, count = curvature.like(space), math.prod(windows.size)

    # The mean of the squares stays finite wherever each of them does.
    convolve = functional.conv1d if len(windows.size) == 1 else functional.conv2d
    mean = space.new_full((1, 1, *windows.size), 1 / count)
    with without_autocast(space):
        squares = scaled_squares(space, curvature.root * SQUARE_UNIT, 1)
        means = convolve(squares, mean, space.new_full((1,), SQUARE_UNIT**2 / count), *windows[1:])
    factors = weights * (curvature.radius * (count**0.5 / SQUARE_UNIT))
    found: Tensor = means.sqrt() * factors.view(-1, *[1] * len(windows.size))
    return found


# Centroids


class _Group(NamedTuple):
    """Weighted points. The squared Minkowski norm of their sum is proportional to mass · spread."""

    klein: Tensor  # the mean of space/time, weighted by the times; at most 1/`SQUARE_UNIT`
    mass: Tensor  # the sum of the times
    spread: Tensor  # the sum of 1/time + time·‖space/time − klein‖²


def _group_of(space: Tensor, axis: int, curvature: Curvature) -> _Group:
    time = _scaled_times(space, axis, curvature)
    return _Group(space / times(time, curvature.radius), time, SQUARE_UNIT**2 / time)


def _merged(a: _Group, b: _Group, axis: int, is_padded: bool = False) -> _Group:
    """Merges two groups of points. With `is_padded`, both may be empty."""
    mass, step = a.mass + b.mass, b.klein - a.klein
    share = b.mass / (mass.clamp_min(SQUARE_UNIT / 2) if is_padded else mass)
    distances = mixed(step * step, step.new_full((1, step.shape[axis]), SQUARE_UNIT**2), axis)
    between = distances * (a.mass * share)
    return _Group(a.klein + step * share, mass, a.spread + b.spread + between)


def _centroid_of(
    group: _Group, axis: int, dtype: torch.dtype, curvature: Curvature, scale: float = 1.0
) -> Tensor:
    time = times(group.mass.sqrt() / group.spread.sqrt(), curvature.like(group.mass).radius)
    space = cast(group.klein * (time * (SQUARE_UNIT * scale)), dtype)
    return points_of(space, axis, curvature, cast(time, dtype) if scale == 1 else None)


def midpoints(x: Tensor, y: Tensor, weight: Tensor, scale: float, curvature: Curvature) -> Tensor:
    """The centroids of points x and y with the weights 1 and `weight`."""
    first, axis = space_of(x)
    first, second = widened(first), widened(space_of(y, axis)[0])
    own, weight = curvature.like(first), cast(weight, first.dtype)
    a, b = _group_of(first, axis, own), _group_of(second, axis, own)
    group = _merged(a, _Group(b.klein, b.mass * weight, b.spread * weight), axis)
    return _centroid_of(group, axis, x.dtype, curvature, scale)


def window_centroids(x: Tensor, windows: Windows, curvature: Curvature) -> Tensor:
    """Returns the window centroids of grids with one batch axis, merging one axis at a time."""
    space, channels = space_of(x)
    space = widened(space)
    own = curvature.like(space)
    group = _group_of(space, channels, own)
    is_padded = any(windows.padding)
    if is_padded:
        sides = [0, 0] * (channels == -1) + [p for p in windows.padding[::-1] for _ in "lr"]
        group = _Group(*[functional.pad(part, sides) for part in group])
    for i, (size, stride, _, _) in enumerate(zip(*windows, strict=True)):
        axis = i + (2 if channels == 1 else 1)
        columns = [list(shifted(part, axis, size, stride)) for part in group]
        group = _Group(*[parts[0] for parts in columns])
        for k in range(1, size):
            other = _Group(*[parts[k] for parts in columns])
            group = _merged(group, other, channels, is_padded)
    return _centroid_of(group, channels, x.dtype, curvature)


def centroids(x: Tensor, weights: Tensor | None, curvature: Curvature, axes: int = 1) -> Tensor:
    """Returns the centroids of the sets along the last `axes` axes before the coordinates."""
    space, axis = space_of(x, None if x.ndim == axes + 2 else -1)
    sets = widened(space.flatten(2) if axis == 1 else space.flatten(-1 - axes, -2))
    own = curvature.like(sets)
    weights = None if weights is None else weights.to(sets.dtype)
    with without_autocast(x):
        found = times(centroid(times(sets, own.root), weights, axis), own.radius)
    return points_of(cast(found, x.dtype), -1, curvature)


# Batch normalisation


def batch_norm(
    points: Tensor, mean: Tensor, stretch: Tensor, bias: Tensor, curvature: Curvature
) -> Tensor:
    """Normalises with given statistics. `stretch` multiplies the distances from the mean."""
    space, channels = space_of(points)
    x = widened(space.flatten(2) if channels == 1 else space)
    own = curvature.like(x)
    root: Any = own.root

    # The exporter folds these constants. The stretch decides how much small distances matter.
    mean, shift, stretch = (cast(y, x.dtype) for y in (mean, bias, stretch))
    mean, shift = times(mean, root), times(shift, root)
    unit = (SQUARE_UNIT * stretch.abs()).clamp(SQUARE_UNIT, 1.0).detach()
    length = norm(mean)
    axis, falloff = mean / length.masked_fill(length == 0, 1), 1 / (hypot(mean, 1.0) + length)
    distance = divisor(dot(shift, shift))
    target = shift * (sinh(distance) / distance)
    bend = target / (1 + cosh(distance))
    columns = torch.stack(((axis + bend * dot(axis, target)) / unit, bend, target / 2), -1) / root

    # Split each point into its components along and across the mean's direction. Centring changes
    # only the first, and the difference t − along is computed without cancellation.
    along = mixed(x, (axis * (SQUARE_UNIT * root))[None], channels)
    across = x - mixed(along, (axis / (SQUARE_UNIT * root))[:, None], channels)
    sideways, size = scaled_squares(across, unit * root, channels), along.abs()
    least = (sideways + unit * unit) * (SQUARE_UNIT / unit) ** 2
    lag = least / ((least + along * along).sqrt() + size) + (size - along)
    along = along * (falloff * unit / SQUARE_UNIT) - lag * (length * unit / SQUARE_UNIT)

    # Scale the distances from the mean.
    square = along * along + sideways
    sine = square.clamp_min(_LEAST_SINE**2).sqrt().clamp_min(_LEAST_SINE)
    radius = asinh_of(sine, (square + unit * unit).sqrt(), unit)
    radius = (radius * stretch).clamp(-_FARTHEST, _FARTHEST)
    growth = radius.exp()
    twice_cosh = growth + growth.reciprocal()
    factor = radius.tanh() * (twice_cosh * (unit / 2)) / sine

    # Translate the points to the target.
    with_target = mixed(across, times(target, root)[None], channels)
    rows = torch.cat((along * factor, with_target * factor, twice_cosh), channels)
    result = (across * factor + mixed(rows, columns, channels)).view_as(space)
    return points_of(cast(result, points.dtype), channels, curvature)
