"""Logits that are signed distances from hyperplanes, and the map from such distances to points of
the ball.

At curvature −1 the point (t, s) of the hyperboloid has the distance asinh(⟨s, ẑ⟩ cosh a − t sinh a)
from the hyperplane with the normal z that is a from the origin. Its logit is that distance times
‖z‖, a common `gain`, and the point's own factor in `gains`.

This module chooses the precision and the implementation:

- `_logit_operands` has the settings, and computes the points and the hyperplanes.
- `_logit_formula` defines the logits in PyTorch's own operations.
- `_logit_eager` computes them faster in eager calls, with a backward pass written by hand.
- `_logit_kernels` computes them fastest, for float32 operands on the CPU or a GPU.
"""

# mypy: disable-error-code="import-not-found, misc, no-untyped-call"

from __future__ import annotations

import math
from typing import TYPE_CHECKING, Any

import torch
from torch import Tensor

from .._elementary import norm
from .._modes import is_eager
from .._operands import can_wait_for
from . import _logit_kernels as kernels
from ._fused import Fused, is_by_hand
from ._lift import time_of
from ._logit_eager import EagerLogits
from ._logit_formula import ball_point, logits_of, plain_logits, sinh_of_distances
from ._logit_operands import (
    BALL,
    FARTHEST,
    FLOAT32_LIMIT,
    Settings,
    offsets_and_gain,
    row_factors,
    rows_of,
)
from ._powers import times
from ._precision import can_branch, cast, largest, widened, widest_type

if TYPE_CHECKING:
    from ._powers import Curvature


def _is_ill_conditioned(space: Tensor, offsets: Tensor) -> Any:
    """Returns whether float32 would lose too many digits.

    An eager call gets a Boolean, for which it waits for a GPU once. Other calls get a tensor.
    """
    with torch.no_grad():
        length, offset = largest(norm(space)), largest(offsets.abs())
        if not is_eager():
            return time_of(length) * offset.cosh() > FLOAT32_LIMIT
        length, offset = torch.stack((length, offset)).tolist()
    return math.hypot(length, 1) * math.cosh(min(offset, FARTHEST)) > FLOAT32_LIMIT


def _compiled_logits(
    curvature: Curvature, rows: Tensor, z: Tensor, offset: Tensor | None, settings: Settings
) -> Tensor:
    """Returns the logits in float32, with a branch that computes the distances in float64.

    The branch captures only tensors, because the compiler may make any number symbolic. It is also
    small, because its backward pass repeats it. The rows' factors can stay outside the branch:
    rounding one only moves a point along its ray. In the ball, computing the factor suffers from
    cancellation, so there it is always computed in float64.
    """
    exact = widened(rows) if settings.map == BALL else rows
    factors, gains = row_factors(exact, curvature, settings)
    a, gain = offsets_and_gain(z, offset, curvature, settings)
    if not isinstance(factors, Tensor):
        factors = None if factors == 1 else rows.new_full((), factors)

    def space(dtype: torch.dtype) -> Tensor:
        return cast(rows, dtype) if factors is None else cast(rows, dtype) * cast(factors, dtype)

    def sines(dtype: torch.dtype) -> Tensor:
        return sinh_of_distances(space(dtype), cast(z, dtype), cast(a, dtype)).float()

    is_far, wide = _is_ill_conditioned(space(torch.float32), a), widest_type(rows)
    u = torch.cond(is_far, lambda: sines(wide), lambda: sines(torch.float32), ())
    return logits_of(u, z, gain, gains)


def _formula(
    curvature: Curvature, x: Tensor, weight: Tensor, offset: Tensor | None, settings: Settings
) -> Tensor:
    """Computes the layer by PyTorch's operations, in the narrowest type that is accurate."""
    result_type = torch.promote_types(x.dtype, weight.dtype) if x.dtype != weight.dtype else x.dtype
    rows = rows_of(x, settings)

    def operands(dtype: torch.dtype) -> tuple[Any, ...]:
        own, z = cast(rows, dtype), cast(weight, dtype)
        factors, gains = row_factors(own, curvature, settings)
        return times(own, factors), z, *offsets_and_gain(z, offset, curvature, settings), gains

    def compute(given: tuple[Any, ...]) -> Tensor:
        logits = EagerLogits.apply if is_eager() and is_by_hand() else plain_logits
        found: Tensor = logits(*given, result_type if settings.rim is None else given[0].dtype)
        return found

    # Use the requested dtype. Else choose by the operands, or the widest if they are unreadable.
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
        result = times(ball_point(result, settings.rim), curvature.like(result).radius)
    result = cast(result, result_type)
    return result if x.ndim == 2 else result.reshape(*x.shape[:-1], result.shape[-1])


HYPERPLANES = Fused(_formula, kernels.forward, kernels.backward, kernels.fits)
"""Its operands are the input, the normals (outputs, inputs), offsets or None, and `Settings`."""
