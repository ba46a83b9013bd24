"""Turns the input and the parameters of a layer into points and hyperplanes at curvature −1."""

from __future__ import annotations

import math
from typing import Any, NamedTuple

import torch
from torch import Tensor

from ..._elementary import asinh, at_least, at_most, divisor, dot, norm, sinh
from ..._internals import is_exporting
from ..._modes import is_eager
from ..curvature import Curvature, times
from ..operation import matrix
from ..precision import cast

FARTHEST = 35.0  # a distance beyond any rim, at which sinh² is still finite in float32

# The maps from a row of the input to a point. `RowMap` in layer_detail.hpp describes each.
LINEAR, BALL, CLIPPED = range(3)


class Settings(NamedTuple):
    """How a layer maps its input to points, and how it scales offsets and logits.

    `HyperplaneCall` in layer_detail.hpp describes the fields that the kernels get.
    """

    map: int
    unit: float
    limit: float
    offset_unit: float
    gain: float
    gain_power: float
    compute_dtype: torch.dtype | None
    has_time: bool = False  # whether the input starts with a time coordinate, which is skipped
    rim: float | None = None  # if set, the logits are mapped to a point of the ball with this rim
    half_type: torch.dtype | None = None  # a GPU uses it if the operands allow it
    may_wait: bool = True
    is_bias: bool = False  # whether the operand `offset` has biases

    def arguments(self, kappa: Any, offset: Tensor | None, saved: Tensor) -> dict[str, Any]:
        return {
            "kappa": kappa, "offset": offset, "saved": saved, "map": self.map, "unit": self.unit,
            "limit": float(self.limit), "offset_unit": self.offset_unit, "gain": self.gain,
            "gain_power": self.gain_power, "is_bias": self.is_bias,
        }  # fmt: skip


class Call(NamedTuple):
    """The operands of a layer, as its kernels get them."""

    x: Tensor
    weight: Tensor
    offset: Tensor | None
    settings: Settings


class Saved(NamedTuple):
    """What the kernels' forward pass leaves for their backward pass."""

    terms: Tensor  # a few numbers for each point and each hyperplane
    products: Tensor  # of the points and the normals, which the CPU's kernel turns into distances
    half_x: Tensor | None = None  # the factors of a product in half precision
    half_weight: Tensor | None = None


def rows_of(x: Tensor, settings: Settings) -> Tensor:
    """Returns the input as a matrix, without its time coordinate."""
    rows = matrix(x)
    return rows.narrow(1, 1, rows.shape[1] - 1) if settings.has_time else rows


def _radii(lengths: Tensor, root: Any, settings: Settings) -> Tensor:
    """Maps the norms of features to the distances of their points from the origin."""
    if isinstance(root, Tensor):
        return (at_most(lengths, settings.limit) * (root * settings.unit)).clamp_max(FARTHEST)
    unit = root * settings.unit
    return times(at_most(lengths, min(settings.limit, FARTHEST / unit)), unit)


def row_factors(x: Tensor, curvature: Curvature, settings: Settings) -> tuple[Any, Any]:
    """Returns the factors that turn the rows into spatial coordinates at curvature −1, and a scale
    for each row's logits (or None)."""
    curvature = curvature.like(x)
    if settings.map == LINEAR:
        return _product(curvature.root, settings.unit), None
    if settings.map == BALL:
        return ball_factors(x, curvature, settings.limit), None

    # An exported graph may run in float16, where squares could overflow. In both cases the
    # length has a lower bound, so that a row of zeros has a finite derivative.
    lengths = norm(x).clamp_min(2.0**-12) if is_exporting() else divisor(dot(x, x))
    gains = at_least(lengths * x.shape[-1] ** -0.5, 1)
    return sinh(_radii(lengths, curvature.root, settings)) / lengths, gains


def ball_factors(x: Tensor, curvature: Curvature, rim: float) -> Tensor:
    """Returns the factors that turn points of the ball into spatial coordinates at curvature −1."""
    square, most = times(dot(x, x), curvature.kappa), rim**2
    clipping = square.clamp_min(most).rsqrt() * _product(curvature.root, 2 * rim)
    factors: Tensor = clipping / (1 - square.clamp_max(most))
    return factors


def _product(x: float | Tensor, factor: float) -> Any:
    return times(x, factor) if isinstance(x, Tensor) else x * factor


def largest_radius(like: Tensor, curvature: Curvature, settings: Settings) -> Any:
    """Returns the distance of a clipped point from the origin at curvature −1.

    It is a number in an eager call whose curvature is a number, and otherwise a tensor.
    """
    root = curvature.like(like).root
    if isinstance(root, Tensor) or not is_eager():
        return _radii(like.new_full((), settings.limit), root, settings)
    return min(settings.limit * settings.unit * root, FARTHEST)


def offsets_and_gain(
    weight: Tensor, offset: Tensor | None, curvature: Curvature, settings: Settings
) -> tuple[Tensor, Any]:
    """Returns the hyperplanes' distances from the origin at curvature −1, and the common factor of
    all logits. Tensors have the type of the weight."""
    curvature, count = curvature.like(weight), weight.shape[0]
    offset = weight.new_zeros(count) if offset is None else cast(offset, weight.dtype)
    if offset.shape != weight.shape[:1]:
        offset = offset.expand(count)  # a single offset serves all classes; other shapes raise
    gain = _product(curvature.power(settings.gain_power), settings.gain)

    # Divide by the typical distance of a clipped point from a random hyperplane. The cosine between
    # the point and a random normal is about 1/√in_features.
    if settings.map == CLIPPED:
        radius, cosine = largest_radius(weight, curvature, settings), weight.shape[1] ** -0.5
        is_tensor = isinstance(radius, Tensor)
        gain /= (
            asinh(sinh(radius) * cosine) if is_tensor else math.asinh(math.sinh(radius) * cosine)
        )
    positions = times(offset, _product(curvature.root, settings.offset_unit))
    return distances_of_biases(weight, positions) if settings.is_bias else positions, gain


def distances_of_biases(weight: Tensor, biases: Tensor) -> Tensor:
    """Returns the hyperplanes' distances from the origin, for biases at curvature −1. A zero normal
    gets 0, where it has the gradient of a linear layer's weight."""
    lengths = norm(weight)[:, 0]
    is_zero = lengths == 0
    return asinh(biases.masked_fill(is_zero, 0) / -lengths.masked_fill(is_zero, 1))
