"""Chooses the type of the matrix product in a layer of hyperplanes."""

from __future__ import annotations

import math

import torch
from torch import Tensor

from ..._modes import is_portable
from ..precision import HALF_TYPES, can_branch, widest_type
from ..route import Route
from .operands import CLIPPED, FARTHEST, Settings

# Both terms of the asinh's argument can be as large as t·cosh a, where t is a point's time
# coordinate and a a hyperplane's offset. While that product is below this limit, their difference
# has an error of at most 3e-5 in float32.
FLOAT32_LIMIT = 500.0


def _is_within_float32(kappa: float, settings: Settings) -> bool:
    """Whether clipping alone keeps a head accurate in float32.

    The terms cancel only for a hyperplane within the points' radius r. For any offset, they
    magnify the error of a distance by at most cosh r · exp r.
    """
    if settings.map != CLIPPED:
        return False
    radius = min(settings.limit * settings.unit * math.sqrt(kappa), FARTHEST)
    return math.cosh(radius) * math.exp(radius) <= FLOAT32_LIMIT


def portable_type(x: Tensor, dtype: torch.dtype | None) -> torch.dtype:
    """Returns the type of a call that reads no values, given its `compute_dtype`."""
    return torch.float32 if dtype in HALF_TYPES else dtype or widest_type(x)


def _type_without_choice(x: Tensor, route: Route, settings: Settings) -> torch.dtype | None:
    """Returns the type for float32 operands, or None if it is chosen from their values."""
    dtype, curvature = settings.compute_dtype, route.curvature
    if is_portable():
        return portable_type(x, dtype)
    if dtype is not None:
        return dtype
    if route.may_wait and (not x.is_cuda or route.autocast is not None):
        return None  # the choice is free on the CPU, and on a GPU may give half precision
    if curvature.source is None and _is_within_float32(curvature.value, settings):
        return torch.float32
    return None if route.may_wait or can_branch() else widest_type(x)


def with_precision(x: Tensor, weight: Tensor, route: Route, settings: Settings) -> Settings:
    """Returns the settings of one call. Their `compute_dtype` is None if the values decide."""
    dtype: torch.dtype | None = torch.float64
    if settings.compute_dtype is not None or torch.float64 not in (x.dtype, weight.dtype):
        dtype = _type_without_choice(x, route, settings)

    # The results of a fully connected layer grow exponentially with the distances.
    half = route.autocast if dtype is None and settings.rim is None else None
    half = dtype if dtype in HALF_TYPES else half

    # The compiler of PyTorch 2.4 cannot follow `_replace`.
    return Settings(
        settings.map, settings.unit, settings.limit, settings.offset_unit, settings.gain,
        settings.gain_power, dtype, settings.has_time, settings.rim, half, route.may_wait,
        settings.is_bias,
    )  # fmt: skip


def suits_half_precision(time: float, cosh: float, width: int) -> bool:
    """Whether products in bfloat16 keep gradients within 1%, given the largest t and cosh a.

    The rounding errors of the coordinates average out, so the limit is radius 3.8 for 32 of them
    and 5.4 for 768, and much lower for fewer than 16. The gradients near a hyperplane also cancel,
    by about its cosh a.
    """
    return bool(time * cosh <= min(4 * width**0.5, width) and cosh <= 3)
