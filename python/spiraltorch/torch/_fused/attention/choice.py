"""Collects the facts of a call of attention, and carries out their `plan`.

Operands are spatial coordinates (batch, tokens, heads, n), and results are the points of all heads
side by side (batch, queries, heads · (1 + n)).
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
from ..._internals import is_forward_mode
from ..._launch.calls import run
from ..._launch.gpu import fits_a_launch
from ..._modes import is_by_hand, is_eager, is_portable
from ..._recomputation import with_second_derivative
from ..precision import at_least_float32, can_branch, cast, in_branch, largest
from ..products import Padded, padded_formula
from ..route import route_of
from . import blocks, half_formula, half_kernels, sdpa
from .options import Options, Sizes
from .plan import Facts, Mode, Module, Plan, plan_by_sizes, plan_of

_MOST_FLOAT16_SEQUENCES = 65_535  # flash attention puts them on an axis of its grid with this limit


def attend(
    q: Tensor, k: Tensor, v: Tensor, options: Options, padded_type: torch.dtype | None = None
) -> Tensor | Padded:
    """Attends in the narrowest type that is accurate, unless the options name one.

    With a `padded_type`, the result may be `Padded` in that type.
    """
    # After a graph break, `torch.compile` may fall back to eager mode, which can synchronise.
    route = options.route
    mode: Mode = "eager"
    if not route.may_wait and is_eager():
        route = route._replace(may_wait=route_of(q, route.curvature).may_wait)
        options, mode = options._replace(route=route), "eager" if route.may_wait else "captured"
    elif not route.may_wait:
        mode = _recorded_mode()
    facts = _facts(mode, q, k, v, options)

    plan = plan_of(facts)
    if plan is None:
        return _after_waiting(facts, q, k, v, options, padded_type)
    if plan.wider is not None:
        return _by_branch(facts, plan, q, k, v, options)
    if plan.module == "half_kernels":
        call = _half_call(options, padded_type)
        return call.points(call.rows(q, k, v), q, k, v)
    if plan.has_new_kernels and route.gpu is not None:
        options = options._replace(route=route.for_new_kernels())
    return _computed(facts, plan, q, k, v, options)


# The facts


def _recorded_mode() -> Mode:
    """Returns the mode of a call that a compiler, an export or a transformation records."""
    if is_portable():
        return "portable"
    return "compiled" if can_branch() else "old compiler"


def _facts(mode: Mode, q: Tensor, k: Tensor, v: Tensor, options: Options) -> Facts:
    """Reads shapes only if float16 is an option, so that an export's batch size stays open."""
    given, limits = options.compute_dtype, options.limits
    half_module: Module | None = None
    wants_float16 = given is torch.float16 or (given is None and limits.float16 > 0)
    if wants_float16 and _allows_float16(q, options):
        is_readable = options.route.reads_on_gpu(q, k, v, options.gain)
        fits = is_readable and fits_a_launch(q) and fits_a_launch(k) and v.shape[-1] == q.shape[-1]
        half_module = "half_kernels" if fits else "half_formula"

    return Facts(
        mode=mode, compute_dtype=given, limits=limits,
        device="cuda" if q.is_cuda else "mps" if q.is_mps else "other",
        dtype=torch.float64 if torch.float64 in (q.dtype, k.dtype, v.dtype) else torch.float32,
        has_dropout=options.dropout > 0, half_module=half_module,
        is_forward_mode=not options.route.has_kernels and is_forward_mode(),
    )  # fmt: skip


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


# Plans with one type


def _side_by_side(points: Tensor) -> Tensor:
    # `flatten` would fix the batch size of an export whose example has one sequence.
    batch, queries, heads, coordinates = points.shape
    return points.reshape(batch, queries, heads * coordinates)


def _computed(
    facts: Facts,
    plan: Plan,
    q: Tensor,
    k: Tensor,
    v: Tensor,
    options: Options,
    is_finite: bool = False,
) -> Tensor:
    """Attends by any module but `half_kernels`. `is_finite` says that the operands have no NaN."""
    if plan.module == "half_formula":
        return _by_half_formula(facts, q, k, v, options)
    if plan.module == "blocks":
        points = blocks.attend(q, k, v, options)
    else:
        operands = cast(q, plan.dtype), cast(k, plan.dtype), cast(v, plan.dtype)
        points = sdpa.attend(*operands, options, is_finite)
    return _side_by_side(cast(points, facts.dtype).contiguous())


def _half_call(options: Options, padded_type: torch.dtype | None) -> half_kernels.Call:
    route = options.route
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


def _by_half_formula(facts: Facts, q: Tensor, k: Tensor, v: Tensor, options: Options) -> Tensor:
    points = cast(_side_by_side(half_formula.attend(q, k, v, options)), facts.dtype)
    if options.dropout > 0 or not is_eager():
        return points
    formula = functools.partial(_recomputed, options, None)
    return with_second_derivative(
        points, formula, q, k, v, options.gain, options.route.curvature.source
    )


# Plans that depend on the operands' sizes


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
    facts: Facts, q: Tensor, k: Tensor, v: Tensor, options: Options, padded_type: torch.dtype | None
) -> Tensor | Padded:
    """The kernel that measures the operands also writes their rows in float16."""
    if facts.half_module == "half_kernels":
        call = _half_call(options, padded_type)
        rows = call.rows(q, k, v)
        sizes = Sizes.of_kernel(rows.measured)
        plan = plan_by_sizes(facts, sizes)
        if plan.module == "half_kernels":
            return call.points(rows, q, k, v)
        del rows
    else:
        sizes = _sizes(q, k, v, options)
        plan = plan_by_sizes(facts, sizes)

    amplification = sizes.amplification()
    if amplification > options.limits.float64:
        warn(
            "[lorentz_attention] points are so far from the origin that gradients may be wrong: "
            "normalise the inputs, for example with LorentzLayerNorm",
            ModelWarning,
        )
    return _computed(facts, plan, q, k, v, options, is_finite=math.isfinite(amplification))


def _by_branch(
    facts: Facts, plan: Plan, q: Tensor, k: Tensor, v: Tensor, options: Options
) -> Tensor:
    """Attends in float16 or float32, with a branch for the next wider type.

    The backward pass of `torch.cond` reruns its branch. So the usual case runs outside, with far
    points zeroed, and the branch derives its dropout from numbers that were drawn before it.
    """
    sizes = _sizes(q, k, v, options)
    if plan.dtype is torch.float16:
        is_far = ~sizes.suit_float16(options.limits.float16)
    else:
        is_far = sizes.amplification() > options.limits.float32
    near_q, near_k, near_v = (x.masked_fill(is_far, 0) for x in (q, k, v))
    near = _computed(facts, plan, near_q, near_k, near_v, options)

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
        return _computed(facts, Plan(plan.wider, "sdpa", plan.reason), q, k, v, given).flatten()

    def zeros() -> Tensor:
        # A branch cannot capture symbolic sizes, so it reads them from its tensors.
        shape = *own[0].shape[:-1], own[2].shape[-1] + 1
        return own[0].new_zeros(shape, dtype=torch.float32).flatten()

    return torch.where(is_far, torch.cond(is_far, in_wider_type, zeros, ()).view_as(near), near)
