"""Logits that are signed distances from hyperplanes, and the map from such distances to points of
the ball.

At curvature −1 the point (t, s) of the hyperboloid has the distance asinh(⟨s, ẑ⟩ cosh a − t sinh a)
from the hyperplane with the normal z that is a from the origin. Its logit is that distance times
‖z‖, a common `gain`, and the point's own factor in `gains`.

This module chooses the implementation:

- `precision` chooses the type of the product.
- `operands` has the settings, and computes the points and the hyperplanes.
- `formula` defines the logits in PyTorch's own operations.
- `eager` computes them faster in eager calls, with a backward pass written by hand.
- `kernels` computes them fastest, for float32 operands on the CPU or a GPU.
"""

from __future__ import annotations

import math
from typing import Any

import torch
from torch import Tensor

from ..._elementary import norm
from ..._modes import is_by_hand, is_eager, is_portable
from ..curvature import Curvature, times
from ..lift import time_of
from ..operation import Fused
from ..precision import HALF_TYPES, cast, in_branch, largest, widened, widest_type
from . import kernels
from .eager import EagerLogits
from .formula import Operands, ball_point, half_logits, logits_of, plain_logits, sinh_of_distances
from .operands import BALL, FARTHEST, Settings, offsets_and_gain, row_factors, rows_of
from .precision import FLOAT32_LIMIT, portable_type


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

    The backward pass of a branch repeats it, and does so under the caller's autocast. So float32
    runs outside, and gives zeros for far points. The branch captures only tensors, because the
    compiler may make any number symbolic. The rows' factors can stay outside it: rounding one only
    moves a point along its ray. In the ball, computing the factor suffers from cancellation, so
    there it is always computed in float64.
    """
    exact = widened(rows) if settings.map == BALL else rows
    factors, gains = row_factors(exact, curvature, settings)
    a, gain = offsets_and_gain(z, offset, curvature, settings)
    if not isinstance(factors, Tensor):
        factors = None if factors == 1 else rows.new_full((), factors)
    rows, z = rows.contiguous(), z.contiguous()

    def space(x: Tensor, dtype: torch.dtype) -> Tensor:
        return cast(x, dtype) if factors is None else cast(x, dtype) * cast(factors, dtype)

    def in_float64() -> Tensor:
        wide = widest_type(rows)
        s, normals = space(in_branch(rows), wide), cast(in_branch(z), wide)
        return sinh_of_distances(s, normals, cast(a, wide)).float()

    def zeros() -> Tensor:
        return rows.new_zeros((rows.shape[0], z.shape[0]), dtype=torch.float32)

    s = space(rows, torch.float32)
    is_far = _is_ill_conditioned(s, a)
    near = sinh_of_distances(s.masked_fill(is_far, 0), z, a.masked_fill(is_far, 0))
    return logits_of(near + torch.cond(is_far, in_float64, zeros, ()), z, gain, gains)


def _formula(
    curvature: Curvature, x: Tensor, weight: Tensor, offset: Tensor | None, settings: Settings
) -> Tensor:
    """Computes the layer by PyTorch's operations, in the narrowest type that is accurate."""
    result_type = torch.promote_types(x.dtype, weight.dtype) if x.dtype != weight.dtype else x.dtype
    rows = rows_of(x, settings)

    def operands(dtype: torch.dtype) -> Operands:
        own, z = cast(rows, dtype), cast(weight, dtype)
        factors, gains = row_factors(own, curvature, settings)
        s = times(own, factors)
        return Operands(s, z, *offsets_and_gain(z, offset, curvature, settings), gains)

    def compute(given: Operands) -> Tensor:
        logits = EagerLogits.apply if is_eager() and is_by_hand() else plain_logits
        found: Tensor = logits(*given, result_type if settings.rim is None else given.s.dtype)
        return found

    # Choose the type by the operands, unless it is known without them.
    dtype = settings.compute_dtype or (result_type if result_type is torch.float64 else None)
    if is_portable():  # a backward pass may be transformed although its forward pass was eager
        dtype = portable_type(x, dtype)
    if dtype in HALF_TYPES:
        result = half_logits(operands(torch.float32), dtype)
    elif dtype is not None:
        result = compute(operands(dtype))
    elif not is_eager():
        result = _compiled_logits(curvature, rows, weight, offset, settings)
    else:
        narrow = operands(torch.float32)
        is_far = _is_ill_conditioned(narrow.s, narrow.a)
        result = compute(operands(widest_type(x)) if is_far else narrow)

    if settings.rim is not None:
        result = times(ball_point(result, settings.rim), curvature.like(result).radius)
    result = cast(result, result_type)
    return result if x.ndim == 2 else result.reshape(*x.shape[:-1], result.shape[-1])


HYPERPLANES = Fused(_formula, kernels.forward, kernels.backward, kernels.fits)
"""Its operands are the input, the normals (outputs, inputs), offsets or None, and `Settings`."""
