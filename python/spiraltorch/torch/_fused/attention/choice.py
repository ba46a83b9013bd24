"""Chooses the precision and the implementation of attention.

Operands are spatial coordinates (batch, tokens, heads, n), and results are the points of all heads
side by side (batch, queries, heads · (1 + n)). These modules compute them:

- `sdpa` in float32 or float64, by PyTorch's fused attention.
- `blocks` in float64 on a GPU, for which PyTorch has no fused attention.
- `half_kernels` in float16 with the GPU's kernels, and `half_formula` without them.
"""

from __future__ import annotations

import functools
import math
from typing import Any

import torch
from torch import Tensor

from ...._warnings import ModelWarning, warn
from ..._elementary import norm
from ..._functions import is_compiling
from ..._launch.calls import run
from ..._launch.gpu import fits_a_launch
from ..._modes import is_by_hand, is_eager, is_portable
from ..._recomputation import with_second_derivative
from ..precision import at_least_float32, can_branch, cast, in_branch, largest, widest_type
from ..products import Padded, padded_formula
from ..route import route_of
from . import blocks, half_formula, half_kernels, sdpa
from .options import Options, Sizes

_MOST_FLOAT16_SEQUENCES = 65_535  # flash attention puts them on an axis of its grid with this limit


def attend(
    q: Tensor, k: Tensor, v: Tensor, options: Options, padded_type: torch.dtype | None = None
) -> Tensor | Padded:
    """Attends in the narrowest type that is accurate, unless the options name one.

    With a `padded_type`, the result may be `Padded` in that type.
    """
    dtype, limits, route = options.compute_dtype, options.limits, options.route

    # After a graph break, `torch.compile` may fall back to eager mode, which can synchronise.
    if not route.may_wait and is_eager():
        route = route._replace(may_wait=route_of(q, route.curvature).may_wait)
        options = options._replace(route=route)
    wants_float16 = dtype is torch.float16 or (dtype is None and limits.float16 > 0)
    allows_float16 = wants_float16 and _allows_float16(q, options)

    # The type is given, or the operands cannot be read.
    if dtype is torch.float16 and allows_float16:
        return _in_float16(q, k, v, options, padded_type)
    if dtype is not None:
        return _in_type(torch.promote_types(dtype, torch.float32), q, k, v, options)
    if not route.may_wait and is_portable():
        return _in_type(
            torch.promote_types(_result_type(q, k, v), widest_type(q)), q, k, v, options
        )

    # The host waits for the operands' sizes, or a compiled graph branches on them.
    if route.may_wait:
        return _after_waiting(q, k, v, options, padded_type, allows_float16)
    if q.is_mps or _result_type(q, k, v) is torch.float64:
        return _in_type(_result_type(q, k, v), q, k, v, options)
    if not limits.has_bfloat16_error:
        if can_branch():
            return _by_branch(torch.float32, q, k, v, options)
        return _in_type(torch.float64, q, k, v, options)
    if can_branch() and allows_float16 and options.dropout == 0:
        return _by_branch(torch.float16, q, k, v, options)

    # The warm-up of a capture may have used float16, and so not loaded the kernels for float32.
    if route.gpu is not None:
        options = options._replace(route=route.for_new_kernels())
    return _in_type(torch.float32, q, k, v, options)


def _allows_float16(q: Tensor, options: Options) -> bool:
    """Whether this call could use float16 whatever its values are."""
    if not (options.route.has_kernels or is_by_hand()) or q.shape[0] > _MOST_FLOAT16_SEQUENCES:
        return False
    if options.mask is not None and options.mask.requires_grad:
        return False
    if options.dropout == 0 or is_compiling():
        return True
    # With dropout, users turn off the only fused kernel for float32 to get second derivatives.
    return bool(torch.backends.cuda.mem_efficient_sdp_enabled())


def _result_type(*operands: Tensor) -> torch.dtype:
    is_wide = any(x.dtype is torch.float64 for x in operands)
    return torch.float64 if is_wide else torch.float32


def _side_by_side(points: Tensor) -> Tensor:
    # `flatten` would fix the batch size of an export whose example has one sequence.
    batch, queries, heads, coordinates = points.shape
    return points.reshape(batch, queries, heads * coordinates)


def _in_type(
    dtype: torch.dtype, q: Tensor, k: Tensor, v: Tensor, options: Options, is_finite: bool = False
) -> Tensor:
    """Attends in float32 or float64. `is_finite` says that the operands have no NaN."""
    if dtype is torch.float64 and q.is_cuda and is_eager() and is_by_hand():
        points = blocks.attend(q, k, v, options)
    else:
        operands = cast(q, dtype), cast(k, dtype), cast(v, dtype)
        points = sdpa.attend(*operands, options, is_finite)
    return _side_by_side(cast(points, _result_type(q, k, v)).contiguous())


# Float16


def _half_call(
    q: Tensor, k: Tensor, v: Tensor, options: Options, padded_type: torch.dtype | None
) -> half_kernels.Call | None:
    """Returns the call of the kernels for float16, or None if they do not take these operands."""
    route = options.route
    if not (route.reads_on_gpu(q, k, v, options.gain) and fits_a_launch(q) and fits_a_launch(k)):
        return None
    if v.shape[-1] != q.shape[-1]:
        return None
    if route.curvature.source is not None:
        options = options._replace(route=route._replace(curvature=route.curvature.on_gpu()))
    formula = functools.partial(_recomputed, options, padded_type)
    return half_kernels.Call(options, padded_type, formula)


def _recomputed(options: Options, padded_type: torch.dtype | None, *inputs: Any) -> Tensor:
    """The result of float16 in at least float32, for its second derivatives."""
    q, k, v, gain, source = inputs
    options = options._replace(
        gain=gain,
        route=route_of(q, options.route.curvature.with_source(source)),
        compute_dtype=None if options.compute_dtype is None else torch.float32,
        limits=options.limits._replace(float16=0.0),
    )
    points = attend(q, k, v, options)
    return points if padded_type is None else padded_formula(points, padded_type, q.shape[2])


def _in_float16(
    q: Tensor, k: Tensor, v: Tensor, options: Options, padded_type: torch.dtype | None
) -> Tensor | Padded:
    """Attends in float16 without a look at the operands."""
    call = _half_call(q, k, v, options, padded_type)
    if call is not None:
        return call.points(call.rows(q, k, v), q, k, v)

    points = cast(_side_by_side(half_formula.attend(q, k, v, options)), _result_type(q, k, v))
    if options.dropout > 0 or not is_eager():
        return points
    formula = functools.partial(_recomputed, options, None)
    return with_second_derivative(
        points, formula, q, k, v, options.gain, options.route.curvature.source
    )


# Choices by the operands' sizes


def _sizes(q: Tensor, k: Tensor, v: Tensor, options: Options) -> Sizes:
    route, curvature, gain = options.route, options.route.curvature, options.gain
    if route.gpu is None and route.reads(q, k, v):
        query, key, value = (run("largest_norm", x, rows=x) for x in (q, k, v))
        return Sizes(query, key, value, gain.item(), curvature.value)
    if route.reads_on_gpu(q, k, v, gain):
        return Sizes.of_kernel(half_kernels.measured(curvature.on_gpu().value, q, k, v, gain))

    with torch.no_grad():
        norms = [largest(norm(at_least_float32(x))) for x in (q, k, v)]
    if route.may_wait:
        return Sizes.of_tensors(norms, options)
    values = *norms, gain, curvature.kappa
    return Sizes(*(x.detach() if isinstance(x, Tensor) else x for x in values))


def _after_waiting(
    q: Tensor, k: Tensor, v: Tensor, options: Options, padded_type: Any, allows_float16: bool
) -> Tensor | Padded:
    """The kernel that measures the operands also writes their rows in float16."""
    call = _half_call(q, k, v, options, padded_type) if allows_float16 else None
    if call is None:
        sizes = _sizes(q, k, v, options)
    else:
        rows = call.rows(q, k, v)
        sizes = Sizes.of_kernel(rows.measured)
        if sizes.suit_float16(options.limits.float16):
            return call.points(rows, q, k, v)
        del rows

    amplification = sizes.amplification()
    if amplification > options.limits.float64:
        warn(
            "[lorentz_attention] points are so far from the origin that gradients may be wrong: "
            "normalise the inputs, for example with LorentzLayerNorm",
            ModelWarning,
        )
    dtype = widest_type(q) if amplification > options.limits.float32 else _result_type(q, k, v)
    return _in_type(dtype, q, k, v, options, is_finite=math.isfinite(amplification))


def _by_branch(narrow: torch.dtype, q: Tensor, k: Tensor, v: Tensor, options: Options) -> Tensor:
    """Attends in float16 or float32, with a branch for the next wider type.

    The backward pass of `torch.cond` reruns its branch. So the usual case runs outside, with far
    points zeroed, and the branch derives its dropout from numbers that were drawn before it.
    """
    sizes = _sizes(q, k, v, options)
    if narrow is torch.float16:
        is_far = ~sizes.suit_float16(options.limits.float16)
    else:
        is_far = sizes.amplification() > options.limits.float32
    near_q, near_k, near_v = (x.masked_fill(is_far, 0) for x in (q, k, v))
    if narrow is torch.float16:
        near = _in_float16(near_q, near_k, near_v, options, None)
    else:
        near = _in_type(narrow, near_q, near_k, near_v, options)

    # The operands of `torch.cond` must not share memory.
    trained = [] if options.mask is None or not options.mask.requires_grad else [options.mask]
    own = [x.clone(memory_format=torch.contiguous_format) for x in (q, k, v, *trained)]
    seeds = blocks.dropout_seeds(q, k) if options.dropout > 0 else None

    # Both branches return flat tensors, since strides must agree even on axes of size 1.
    def in_wider_type() -> Tensor:
        q, k, v, *masks = map(in_branch, own)
        given = options._replace(mask=masks[0]) if masks else options
        if seeds is not None:
            return blocks.attend_at_once(q, k, v, given, seeds).float().flatten()
        wide = torch.float32 if narrow is torch.float16 else torch.float64
        return _in_type(wide, q, k, v, given).flatten()

    def zeros() -> Tensor:
        # A branch cannot capture symbolic sizes, so it reads them from its tensors.
        shape = *own[0].shape[:-1], own[2].shape[-1] + 1
        return own[0].new_zeros(shape, dtype=torch.float32).flatten()

    return torch.where(is_far, torch.cond(is_far, in_wider_type, zeros, ()).view_as(near), near)
