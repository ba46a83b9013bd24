"""Chooses the type of the matrix product in a layer of hyperplanes."""

from __future__ import annotations

import math
from typing import Any

import torch
from torch import Tensor

from ..._modes import is_portable
from ..._operands import can_wait_for
from ..precision import HALF_TYPES, can_branch, widest_type
from ..products import autocast_type
from .operands import CLIPPED, FARTHEST, Settings

# Both terms of the asinh's argument can be as large as t·cosh a, where t is a point's time
# coordinate and a a hyperplane's offset. While that product is below this limit, their difference
# has an error of at most 3e-5 in float32.
FLOAT32_LIMIT = 500.0


def _is_within_float32(kappa: Any, settings: Settings) -> bool:
    """Whether clipping alone keeps a head accurate in float32.

    The terms cancel only for a hyperplane within the points' radius r. For any offset, they
    magnify the error of a distance by at most cosh r · exp r.
    """
    if settings.map != CLIPPED or type(kappa) is not float:
        return False
    radius = min(settings.limit * settings.unit * math.sqrt(kappa), FARTHEST)
    return math.cosh(radius) * math.exp(radius) <= FLOAT32_LIMIT


def offered_half_type(x: Tensor, settings: Settings) -> torch.dtype | None:
    """Returns the half-precision type that the GPU's kernels use if the operands allow it. The
    results of a fully connected layer grow exponentially with the distances, so it has none."""
    return autocast_type(x) if settings.rim is None else None


def type_without_choice(x: Tensor, kappa: Any, settings: Settings) -> torch.dtype | None:
    """Returns the type for float32 operands, or None if it is chosen from their values."""
    dtype = settings.compute_dtype
    if dtype is not None:
        return torch.float32 if dtype in HALF_TYPES and is_portable() else dtype
    if is_portable():
        return widest_type(x)
    may_wait = can_wait_for(x)
    if may_wait and not (x.is_cuda and offered_half_type(x, settings) is None):
        return None  # the choice is free on the CPU, and on a GPU may give half precision
    if _is_within_float32(kappa, settings):
        return torch.float32
    return None if may_wait or can_branch() else widest_type(x)


def suits_half_precision(time: float, cosh: float, width: int) -> bool:
    """Whether products in bfloat16 keep gradients within 1%, given the largest t and cosh a.

    The rounding errors of the coordinates average out, so the limit is radius 3.8 for 32 of them
    and 5.4 for 768, and much lower for fewer than 16. The gradients near a hyperplane also cancel,
    by about its cosh a.
    """
    return bool(time * cosh <= min(4 * width**0.5, width) and cosh <= 3)
