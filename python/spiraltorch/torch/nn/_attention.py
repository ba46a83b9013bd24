"""Attention on the hyperboloid (Chen et al. 2022).

The weights are a softmax of −‖q − k‖²/temperature in the Minkowski norm, which is 2⟨q, k⟩ up to a
constant. The result is the values' centroid (Law et al. 2019). So PyTorch's fused attention does
the work, on queries whose time is negated, and its sums are scaled back onto the hyperboloid.
"""

# mypy: disable-error-code="import-not-found, misc"

from __future__ import annotations

import contextlib
import functools
import math
from typing import TYPE_CHECKING, Any, NamedTuple

import torch
from torch import Tensor
from torch.nn import functional
from torch.nn.attention import SDPBackend, sdpa_kernel

from ..._core import DTypeError, InvalidArgument
from ..._flags import check_flags
from ..._warnings import ModelWarning, UsageWarning, warn
from .._elementary import norm
from .._gpu import fits_a_launch, has_gpu_kernel
from .._manifolds import Lorentz
from .._mix_ups import refuse_native
from .._modes import (
    is_eager,
    is_exporting,
    is_exporting_to_onnx,
    is_portable,
    is_transforming,
    specialized,
    without_autocast,
)
from .._operands import can_wait_for
from .._recomputation import with_second_derivative
from ._centroids import normalize
from ._fused import Fused, Wanted, apply, empty_like, has_any_kernel, has_kernel, run, scalar_of
from ._half_attention import HalfAttention, measured
from ._layer import (
    Layer,
    checked_fraction,
    checked_manifold,
    checked_points,
    checked_positive,
    checked_size,
    has_global_hooks,
    is_plain,
    last_sizes,
)
from ._lift import lift, lift_formula
from ._linear import Projection, for_weight
from ._powers import curvature_of, scalar_like
from ._precision import (
    HALF_TYPES,
    can_branch,
    cast,
    checked_compute_dtype,
    in_branch,
    largest,
    widest_type,
)
from ._products import (
    Linear,
    as_operand,
    autocast_type,
    half_type,
    operand_type,
    product_type,
    project,
)

if TYPE_CHECKING:
    from ._powers import Curvature

# Bounds on `_amplification`, up to which gradients have an error of less than about 0.1%.
_FLOAT32_LIMIT = 2e3
_PROJECTED_LIMIT = 3e8  # for float64, if a projection has rounded the operands to float32
_FLOAT64_LIMIT = 2e13

# Up to this amplification, float16 adds little to the error of projections in bfloat16. With
# dropout the values cannot be centred, and half of it applies.
_FLOAT16_LIMIT = 400.0
_FLOAT16_NORMS = 2.0**-7, 2.0**13  # rows whose largest norm is in this range keep their digits
_MOST_FLOAT16_SEQUENCES = 65_535  # flash attention puts them on an axis of its grid with this limit

_HAS_SAFE_SOFTMAX = torch.__version__ >= "2.5"
_INPUT_PROJECTIONS = "q_proj", "k_proj", "v_proj"


class _Options(NamedTuple):
    gain: Tensor  # 2/temperature
    curvature: Curvature
    mask: Tensor | None  # added to the scores
    dropout: float
    is_causal: bool
    compute_dtype: torch.dtype | None
    limit: float = _FLOAT64_LIMIT  # a larger amplification causes a warning


def _amplification(q: Tensor, k: Tensor, v: Tensor, options: _Options) -> Any:
    """Returns the factor by which the gradients can magnify rounding errors. A score is a
    difference of terms as large as a product of two time coordinates. In the gradient with respect
    to a weight, the terms are products of three.

    The result is a number if the host may wait for it, and NaN if an operand has one.
    """
    curvature = options.curvature
    values: Any
    if curvature.value is not None and has_kernel(q, k, v):
        values = [
            *(run("largest_norm", x) for x in (q, k, v)),
            options.gain.item(),
            curvature.value,
        ]
    elif has_gpu_kernel(q, k, v, options.gain) and can_wait_for(q) and (own := curvature.on_gpu(q)):
        found = measured(own.value, q.shape[2], *(x.flatten(2) for x in (q, k, v)), options.gain)
        values = _with_norms(found.tolist())
    else:
        kappa = curvature.kappa
        with torch.no_grad():
            values = [*(largest(norm(x)) for x in (q, k, v)), options.gain, kappa]
            if can_wait_for(q):  # one transfer from a GPU, and no further operations
                tensors = [
                    x if x.device == q.device else x.to(q.device)
                    for x in values
                    if isinstance(x, Tensor)
                ]
                values = [*torch.stack(tensors).tolist(), kappa]
            else:
                values = [x.detach() if isinstance(x, Tensor) else x for x in values]
    return _amplification_of(values)


def _with_norms(found: list[float]) -> list[float]:
    """Replaces the squared norms in the result of `measured` by the norms."""
    return [*map(math.sqrt, found[:3]), *found[3:]]


def _amplification_of(values: list[Any]) -> Any:
    """`values` are the largest norms of the queries, the keys and the values, the gain and κ."""
    kappa = values[4]
    of_q, of_k, of_v = ((x * x * kappa + 1) ** 0.5 for x in values[:3])
    gain = abs(values[3]) / kappa
    scores, weights = gain * of_q * of_k, of_v * of_v * (1 + gain * of_v)
    return (scores + weights + abs(scores - weights)) / 2  # their maximum


def _query_and_key_rows(
    curvature: Curvature, q: Tensor, k: Tensor, gain: Tensor
) -> tuple[Tensor, Tensor]:
    """Rows whose Euclidean products are the scores, up to a constant for each query.

    The first key is subtracted from all. The softmax ignores that, and what the keys have in common
    no longer magnifies its rounding errors.
    """
    signs = functional.pad(q.new_ones(q.shape[-1]), (1, 0), value=-1.0)
    queries, keys = (lift_formula(curvature, x, is_private=True) for x in (q, k))
    return queries * (signs * cast(gain, q.dtype)), keys - keys[:, :1]


def _rows_formula(
    curvature: Curvature, q: Tensor, k: Tensor, v: Tensor, gain: Tensor, _: None
) -> tuple[Tensor, Tensor, Tensor]:
    return *_query_and_key_rows(curvature, q, k, gain), lift_formula(curvature, v, is_private=True)


def _rows_calls(kappa: float, q: Tensor, k: Tensor, v: Tensor, gain: Tensor) -> list[Any]:
    factor, heads = scalar_of(gain), q.shape[2]
    return [
        (q, kappa, None if q.is_cuda else -factor, factor, heads, q.shape[1], False),
        (k, kappa, 1.0, 1.0, heads, k.shape[1], True),
        (v, kappa, 1.0, 1.0, heads, v.shape[1], False),
    ]


def _rows_forward(kappa: float, q: Tensor, k: Tensor, v: Tensor, gain: Tensor, _: None) -> Any:
    results = tuple(x.new_empty((*x.shape[:-1], x.shape[-1] + 1)) for x in (q, k, v))
    for call, result in zip(_rows_calls(kappa, q, k, v, gain), results, strict=True):
        run("attention_rows", call, result, on=result)
    return results, ()


def _rows_backward(
    arriving: tuple[Tensor, ...], wanted: Wanted, kappa: float, *operands: Any
) -> Any:
    calls, found = _rows_calls(kappa, *operands[:4]), [empty_like(x) for x in operands[:3]]
    parts = [
        run("attention_rows_gradient", *each, on=found[0])
        for each in zip(calls, arriving, found, strict=True)
    ]
    by_gain = scalar_like(operands[3], parts[0][1])
    return sum(part[0] for part in parts), *found, by_gain


_ROWS = Fused(_rows_formula, _rows_forward, _rows_backward)
"""The queries, keys and values for PyTorch's attention, from spatial coordinates and the gain."""


def _weighted_sums(q: Tensor, k: Tensor, v: Tensor, options: _Options) -> Tensor:
    """Returns the attention-weighted sums of the points v (batch, tokens, heads, coordinates)."""
    width = v.shape[-1]
    if q.is_cuda:  # CUDA's fused kernels need rows that are a multiple of 16 bytes
        q, k, v = (functional.pad(x, (0, -x.shape[-1] % 4)) for x in (q, k, v))

    # ONNX and older versions of PyTorch give NaN to a query that sees no key.
    mask, is_blind = options.mask, None
    if mask is not None and (is_exporting() or not _HAS_SAFE_SOFTMAX):
        is_blind = mask.isneginf().all(-1, keepdim=True)
        mask = mask.masked_fill(is_blind, 0)

    def attend(q: Tensor, k: Tensor, v: Tensor, mask: Any, is_fused: bool = False) -> Tensor:
        kernels = contextlib.nullcontext() if is_fused else sdpa_kernel(SDPBackend.MATH)
        with kernels, without_autocast(q):
            return functional.scaled_dot_product_attention(
                q, k, v, mask, dropout, is_causal=is_causal, scale=1.0
            )

    # The fused kernels support neither vmap, jvp nor second derivatives. With dropout, a
    # recomputation would draw a different mask.
    dropout, is_causal = options.dropout, options.is_causal
    q, k, v = (x.transpose(1, 2) for x in (q, k, v))
    mask = None if mask is None else cast(mask, q.dtype)
    sums = attend(q, k, v, mask, is_fused=not is_transforming())
    if dropout == 0:
        sums = with_second_derivative(sums, attend, q, k, v, mask)
    sums = sums if is_blind is None else sums.masked_fill(is_blind, 0)
    return (sums if sums.shape[-1] == width else sums[..., :width]).transpose(1, 2)


def _attend(
    q: Tensor, k: Tensor, v: Tensor, options: _Options, amplification: Any = None
) -> Tensor:
    """Points (batch, queries, heads, 1 + n) from spatial coordinates (batch, tokens, heads, n). The
    caller may know their amplification."""
    result_type = torch.float64 if torch.float64 in (q.dtype, k.dtype, v.dtype) else torch.float32

    fixed_type = options.compute_dtype
    if fixed_type is None and is_portable():
        fixed_type = torch.promote_types(result_type, widest_type(q))
    if fixed_type is None and amplification is None:
        amplification = _amplification(q, k, v, options)
    is_finite = isinstance(amplification, float) and math.isfinite(amplification)

    def compute(
        dtype: torch.dtype, q: Tensor = q, k: Tensor = k, v: Tensor = v, mask: Any = options.mask
    ) -> Tensor:
        operands = cast(q, dtype), cast(k, dtype), cast(v, dtype), options.gain, None
        queries, keys, values = apply(_ROWS, options.curvature, *operands)
        sums = _weighted_sums(queries, keys, values, options._replace(mask=mask))
        # PyTorch's kernel treats a row of NaN scores as masked, so add the NaN back. ONNX's softmax
        # keeps NaN, and OpenVINO crashes if this addition directly follows fixed-size attention.
        if not is_finite and not (mask is None and is_exporting_to_onnx()):
            of_query, of_first_key = queries[..., :1], keys[:, :1, :, :1].sum(1, keepdim=True)
            sums = sums + 0 * (of_query + of_first_key).detach()
        return cast(normalize(sums, options.curvature), result_type).contiguous()

    if fixed_type is not None:
        return compute(fixed_type)
    if isinstance(amplification, float) and amplification > options.limit:
        warn(
            "[lorentz_attention] points are so far from the origin that gradients may be wrong: "
            "normalise the inputs, for example with LorentzLayerNorm",
            ModelWarning,
        )
    if result_type is torch.float64 or q.is_mps:
        return compute(result_type)
    if isinstance(amplification, Tensor):
        if options.dropout > 0 or not can_branch():
            return compute(widest_type(q))  # `torch.cond` would redraw dropout in backward

        # The backward pass of `torch.cond` reruns its branch, so the usual float32 case runs
        # outside, with far points zeroed. The operands of `torch.cond` must not share memory.
        is_far = amplification > _FLOAT32_LIMIT
        near = compute(torch.float32, *(x.masked_fill(is_far, 0) for x in (q, k, v)))
        trained = [] if options.mask is None or not options.mask.requires_grad else [options.mask]
        own = [x.clone(memory_format=torch.contiguous_format) for x in (q, k, v, *trained)]

        # Both branches return flat tensors, since strides must agree even on axes of size 1.
        def in_float64() -> Tensor:
            return compute(torch.float64, *map(in_branch, own)).flatten()

        def zeros() -> Tensor:
            # A branch cannot capture symbolic sizes, so it reads them from its tensors.
            shape = *own[0].shape[:-1], own[2].shape[-1] + 1
            return own[0].new_zeros(shape, dtype=result_type).flatten()

        return torch.where(is_far, torch.cond(is_far, in_float64, zeros, ()).view_as(near), near)
    return compute(torch.float64 if amplification > _FLOAT32_LIMIT else torch.float32)


def _by_heads(x: Tensor, heads: int) -> Tensor:
    """Spatial coordinates (batch, tokens, heads, n) in at least float32."""
    return (x.float() if x.dtype in HALF_TYPES else x).unflatten(2, (heads, -1))


def _half_formula(options: _Options, heads: int, dtype: torch.dtype, *operands: Any) -> Tensor:
    """The result of `_attend_in_half` in at least float32, for its second derivatives."""
    *sequences, gain, source = operands
    options = options._replace(gain=gain, curvature=options.curvature.with_source(source))
    q, k, v = (_by_heads(x, heads) for x in sequences)
    points = _attend(q, k, v, options).flatten(2)
    return points if dtype is torch.float32 else as_operand(points, dtype, heads)


def _may_attend_in_half(q: Tensor, k: Tensor, v: Tensor, options: _Options) -> bool:
    """Whether attention of these projections may use float16 if their values allow it."""
    if not (has_gpu_kernel(q, k, v, options.gain) and fits_a_launch(q) and fits_a_launch(k)):
        return False
    if not (q.dtype is k.dtype is v.dtype is autocast_type(q) and can_wait_for(q)):
        return False
    if len(q) > _MOST_FLOAT16_SEQUENCES:
        return False
    if options.compute_dtype is not None or (
        options.mask is not None and options.mask.requires_grad
    ):
        return False
    # With dropout, users turn off the only fused kernel for float32 to get second derivatives.
    return options.dropout == 0 or bool(torch.backends.cuda.mem_efficient_sdp_enabled())


def _attend_in_half(
    sequences: list[Tensor], heads: int, options: _Options, dtype: torch.dtype
) -> tuple[Tensor | None, float | None]:
    """Attends to projections (batch, tokens, heads · n) in float16 if that is accurate.

    Returns the heads' points or None, and the amplification if it was measured. With a
    half-precision `dtype`, the points are an operand.
    """
    curvature = options.curvature.on_gpu(sequences[0])
    if curvature is None:
        return None, None
    formula = functools.partial(_half_formula, options._replace(curvature=curvature), heads, dtype)
    call = HalfAttention(curvature, heads, options.dropout, dtype, formula)
    found, *rows = call.rows(*sequences, options.gain)
    mask = None if options.mask is None else call.masked(options.mask, sequences[0])

    values = _with_norms(found.tolist())
    amplification, (least, most) = _amplification_of(values), _FLOAT16_NORMS
    is_in_range = all(least <= x <= most for x in (values[0] * abs(values[3]), *values[1:3]))
    if not (is_in_range and amplification <= _FLOAT16_LIMIT / (2 if options.dropout else 1)):
        return None, amplification
    return call.points(rows, mask, options.is_causal, *sequences, options.gain), amplification


def _weights(q: Tensor, k: Tensor, options: _Options) -> Tensor:
    """Returns the attention weights (batch, heads, queries, keys) before dropout. A query whose
    keys are all masked gets zeros."""
    wide = widest_type(q)
    queries, keys = _query_and_key_rows(options.curvature, q.to(wide), k.to(wide), options.gain)
    scores = torch.einsum("bqhc,bkhc->bhqk", queries, keys)
    scores = scores + (_future(q.shape[1], k.shape[1], q) if options.is_causal else 0)
    scores = scores if options.mask is None else scores + options.mask
    is_blind = scores.isneginf().all(-1, keepdim=True)
    return scores.masked_fill(is_blind, 0).softmax(-1).masked_fill(is_blind, 0).to(q.dtype)


def _future(queries: int, keys: int, like: Tensor, offset: int = 0) -> Tensor:
    """The additive causal mask, in which query i sees the keys up to i + offset."""
    return like.new_full((queries, keys), -math.inf).triu(1 + offset)


def _additive(name: str, argument: str, mask: Any, like: Tensor, hides: bool = True) -> Tensor:
    """A mask as numbers to add to the scores; `hides` is the boolean value that excludes a key."""
    if type(mask).__name__ == "CausalBias":  # importing its module takes seconds
        queries, keys = mask.seq_len_q, mask.seq_len_kv
        return _future(queries, keys, like, (keys - queries) * (mask.variant.name == "LOWER_RIGHT"))
    if not isinstance(mask, Tensor) or not (mask.dtype is torch.bool or mask.is_floating_point()):
        refuse_native(name, mask)
        found = mask.dtype if isinstance(mask, Tensor) else type(mask).__name__
        raise DTypeError(f"[{name}] {argument}: got {found}, expected booleans or floats")
    if mask.dtype is not torch.bool:
        return mask
    return like.new_zeros(mask.shape).masked_fill(mask if hides else ~mask, -math.inf)


def _unfitting_sequences(name: str, sequences: Any, expected: str) -> InvalidArgument:
    shapes = ", ".join(str(tuple(x.shape)) for x in sequences)
    found = f"[{name}] query, key and value: got shapes {shapes}"
    return InvalidArgument(f"{found}, expected as many keys as values, and {expected}")


def _broadcast(name: str, sequences: list[Tensor], has_groups: bool) -> list[Tensor]:
    """Broadcasts query, key and value to equal leading axes. A group of query heads shares a key
    head."""
    query, key, value = given = sequences
    if has_groups and min(x.ndim for x in given) > 2:
        key, value = (_for_each_head(x, query.shape[-3]) for x in (key, value))
    try:
        corners = torch.broadcast_tensors(*(x[..., :0, :0] for x in (query, key, value)))
    except RuntimeError:
        corners = ()
    if corners and key.shape[-2] == value.shape[-2]:
        return [x.expand(*corners[0].shape[:-2], -1, -1) for x in (query, key, value)]
    raise _unfitting_sequences(name, given, "batch axes that can be broadcast, or enable_gqa=True")


def _for_each_head(x: Tensor, heads: int) -> Tensor:
    return x.repeat_interleave(heads // x.shape[-3], -3) if 1 < x.shape[-3] < heads else x


def _gain(name: str, temperature: Any, scale: float | None, query: Tensor) -> Tensor:
    """Returns 2/temperature, from `temperature` or `scale`."""
    if scale is not None and temperature is not None:
        raise InvalidArgument(f"[{name}] got scale and temperature, expected only one of them")
    if temperature is None:
        scale = int(query.shape[-1] - 1) ** -0.5 if scale is None else scale
        return query.new_full((), checked_positive(name, "scale", scale))
    if not isinstance(temperature, Tensor):
        return query.new_full((), 2 / checked_positive(name, "temperature", temperature))
    if temperature.numel() != 1:
        raise InvalidArgument(
            f"[{name}] temperature: got shape {tuple(temperature.shape)}, expected one number"
        )
    return 2 / temperature.reshape(())


def _per_head(name: str, mask: Tensor, shape: tuple[int, ...]) -> Tensor:
    """A mask for scores (…, heads, queries, keys), with one batch axis."""
    sizes = last_sizes(mask.shape, shape)
    if mask.ndim > len(shape) or not all(size == full or size == 1 for size, full in sizes):
        raise InvalidArgument(
            f"[{name}] attn_mask: got shape {tuple(mask.shape)}, expected one that can be "
            f"broadcast to {tuple(shape)}"
        )
    mask = mask[(None,) * (max(4, len(shape)) - mask.ndim)]
    return mask if mask.ndim == 4 else mask.expand(*shape[:-3], -1, -1, -1).flatten(0, -4)


def lorentz_attention(
    query: Tensor,
    key: Tensor,
    value: Tensor,
    attn_mask: Tensor | None = None,
    dropout_p: float = 0.0,
    is_causal: bool = False,
    *,
    scale: float | None = None,
    enable_gqa: bool = False,
    temperature: float | Tensor | None = None,
    manifold: Lorentz | None = None,
    compute_dtype: torch.dtype | None = None,
) -> Tensor:
    """Attention between points, without projections.

    It is accurate up to radius 10, also under autocast, and warns beyond 11.

    Parameters
    ----------
    query, key, value : Tensor of shape (…, tokens, n + 1)
        Points. Leading axes are broadcast, so heads can share keys.
    attn_mask : Tensor, default=None
        A boolean mask is True where a query may attend, and may be a `causal_lower_right`. A
        float mask is added to the scores.
    dropout_p, is_causal, scale, enable_gqa
        As in `torch.nn.functional.scaled_dot_product_attention`.
    temperature : float or Tensor, default=None
        2/`scale`, by default 2√n.
    manifold : Lorentz, default=None
        None means curvature −1.
    compute_dtype : torch.dtype, default=None
        As in `LorentzMultiheadAttention`.

    Returns
    -------
    Tensor
        A point for each query.
    """
    name = "lorentz_attention"
    check_flags(lorentz_attention, is_causal=is_causal, enable_gqa=enable_gqa)
    space = checked_manifold(name, manifold, Lorentz)
    named = (("query", query), ("key", key), ("value", value))
    sequences = [checked_points(name, argument, x, space, 2) for argument, x in named]
    query, key, value = _broadcast(name, sequences, enable_gqa)
    if query.shape[-1] != key.shape[-1]:
        raise InvalidArgument(
            f"[{name}] key: got {key.shape[-1]} coordinates, expected the query's {query.shape[-1]}"
        )

    if attn_mask is not None:
        mask = _additive(name, "attn_mask", attn_mask, query, hides=False)
        attn_mask = _per_head(name, mask, (*query.shape[:-1], key.shape[-2]))
        if is_causal:
            attn_mask = attn_mask + _future(query.shape[-2], key.shape[-2], query)
    options = _Options(
        gain=_gain(name, temperature, scale, query),
        curvature=curvature_of(space),
        mask=attn_mask,
        dropout=specialized(checked_fraction(name, "dropout_p", dropout_p)),
        is_causal=is_causal and attn_mask is None,
        compute_dtype=checked_compute_dtype(name, compute_dtype),
    )
    q, k, v = (x[None, None, ..., 1:].flatten(0, -4).transpose(1, 2) for x in (query, key, value))
    if torch.is_grad_enabled() and has_any_kernel(q, k, v):  # the caller may change its tensors
        q, k, v = (x.clone(memory_format=torch.contiguous_format) for x in (q, k, v))
    result = _attend(q, k, v, options)
    return result.transpose(1, 2).reshape(*query.shape[:-1], value.shape[-1])


class LorentzMultiheadAttention(Layer):
    """Multi-head attention on the hyperboloid (Chen et al. 2022).

    Maps sequences of points (…, tokens, embed_dim + 1) to such sequences. `q_proj`, `k_proj`
    and `v_proj` give the heads' spatial coordinates, and `out_proj` reads all coordinates of
    their results. `temperature` is trained. A query without any key gives the origin in each
    head.

    Under autocast the projections have half precision; in bfloat16 gradients then have an
    error of 1% at radius 2 and of 10% at radius 4. On a GPU, attention itself then uses
    float16 where that adds little to this error, up to about radius 3 of the heads' points.

    Parameters
    ----------
    embed_dim : int
        The number of spatial coordinates.
    num_heads : int
        The number of heads, each with a hyperboloid of its own.
    dropout, bias, kdim, vdim
        As in `torch.nn.MultiheadAttention`.
    head_dim : int, default=None
        The dimension of a head; None means embed_dim / num_heads.
    batch_first : bool, default=True
        Whether the tokens' axis follows the batch's. PyTorch's default is False.
    manifold : Lorentz, default=None
        None means curvature −1.
    compute_dtype : torch.dtype, default=None
        None attends in float64 where float32 would lose digits, from about radius 3.5 of the
        heads' points. That is accurate up to radius 7, and warns from about 7.5.
        `torch.float32` is accurate up to radius 3.5, and never attends in float16.
    device, dtype : default=None
        Those of the parameters.
    """

    def __init__(
        self,
        embed_dim: int,
        num_heads: int,
        dropout: float = 0.0,
        bias: bool = True,
        *,
        kdim: int | None = None,
        vdim: int | None = None,
        head_dim: int | None = None,
        batch_first: bool = True,
        manifold: Lorentz | None = None,
        compute_dtype: torch.dtype | None = None,
        device: Any = None,
        dtype: Any = None,
    ) -> None:
        super().__init__(manifold, Lorentz)
        check_flags(type(self), bias=bias, batch_first=batch_first)
        name = self._name
        self.embed_dim = checked_size(name, "embed_dim", embed_dim)
        self.num_heads = checked_size(name, "num_heads", num_heads)
        self.kdim = embed_dim if kdim is None else checked_size(name, "kdim", kdim)
        self.vdim = embed_dim if vdim is None else checked_size(name, "vdim", vdim)
        if head_dim is None and embed_dim % num_heads:
            raise InvalidArgument(
                f"[{name}] embed_dim: got {embed_dim}, expected a multiple of num_heads "
                f"({num_heads}), or pass head_dim"
            )
        head_dim = embed_dim // num_heads if head_dim is None else head_dim
        self.head_dim = checked_size(name, "head_dim", head_dim)
        self.dropout = checked_fraction(name, "dropout", dropout)
        self.batch_first = batch_first
        self.compute_dtype = checked_compute_dtype(name, compute_dtype)

        inner, placement = num_heads * head_dim, {"device": device, "dtype": dtype}
        self.q_proj = Projection(1, embed_dim, inner, bias, **placement)
        self.k_proj = Projection(1, self.kdim, inner, bias, **placement)
        self.v_proj = Projection(1, self.vdim, inner, bias, **placement)
        self.out_proj = Projection(num_heads, head_dim, embed_dim, bias, **placement)
        self.temperature = torch.nn.Parameter(torch.empty((), **placement))
        self.reset_parameters()

    def reset_parameters(self) -> None:
        """Resets the temperature so that, near the origin, the scores equal those of Euclidean
        attention."""
        torch.nn.init.constant_(self.temperature, 2 * self.head_dim**0.5)

    def forward(
        self,
        query: Tensor,
        key: Tensor | None = None,
        value: Tensor | None = None,
        key_padding_mask: Tensor | None = None,
        need_weights: bool = False,
        attn_mask: Tensor | None = None,
        average_attn_weights: bool = True,
        is_causal: bool = False,
    ) -> tuple[Tensor, Tensor | None]:
        """Returns the points and, with `need_weights`, the weights before dropout, or else None.

        `key` is by default the `query`, and `value` the key. `key_padding_mask`, `attn_mask` and
        `average_attn_weights` are as in `torch.nn.MultiheadAttention`: boolean masks are True
        where a key is hidden. `is_causal` also hides the keys after key i from query i, so with
        cached keys pass only `attn_mask`.
        """
        check_flags(
            LorentzMultiheadAttention.forward,
            need_weights=need_weights,
            average_attn_weights=average_attn_weights,
            is_causal=is_causal,
        )
        sequences, curvature = self._sequences(query, key, value), curvature_of(self._manifold())
        space, weights = self._space(
            sequences, curvature, key_padding_mask, attn_mask, is_causal, need_weights=need_weights
        )
        if weights is not None and average_attn_weights:
            weights = weights.mean(-3)
        return lift(space, curvature), weights

    def _space(
        self,
        sequences: tuple[Tensor, ...],
        curvature: Curvature,
        key_padding_mask: Tensor | None,
        attn_mask: Tensor | None,
        is_causal: bool,
        *,
        need_weights: bool = False,
    ) -> tuple[Tensor, Tensor | None]:
        """The spatial coordinates of the result and each head's weights, for checked points or
        for an operand of the type `_operand_type`."""
        query, key, value = sequences if self.batch_first else (x.movedim(0, -2) for x in sequences)
        if query.shape[:-2] != key.shape[:-2] or key.shape[:-1] != value.shape[:-1]:
            raise _unfitting_sequences(self._name, sequences, "equal batch axes")
        mask = self._mask(query, key, key_padding_mask, attn_mask)
        if is_causal and is_eager() and query.shape[-2] < key.shape[-2]:
            warn(
                f"[{self._name}] is_causal=True with {query.shape[-2]} queries and "
                f"{key.shape[-2]} keys hides every key after the first {query.shape[-2]}, whatever "
                "attn_mask allows: with cached keys, pass only attn_mask",
                UsageWarning,
            )
        if is_causal and mask is not None:
            mask = mask + _future(query.shape[-2], key.shape[-2], query)
        is_operand = query.dtype in HALF_TYPES
        options = _Options(
            gain=2 / cast(self.temperature, torch.float32 if is_operand else query.dtype),
            curvature=curvature,
            mask=mask,
            dropout=specialized(self.dropout) if self.training else 0.0,
            is_causal=is_causal and mask is None,
            compute_dtype=self.compute_dtype,
            limit=_FLOAT64_LIMIT if query.dtype is torch.float64 else _PROJECTED_LIMIT,
        )

        if is_operand or (has_gpu_kernel(query, key, value) and half_type(query, self.temperature)):
            is_shared = sequences[0] is sequences[1] is sequences[2]
            projected = self._projected((query,) if is_shared else (query, key, value))
            space = self._attended_on_gpu(projected, options)
            q, k = (_by_heads(x, self.num_heads) if need_weights else x for x in projected[:2])
        else:
            q, k = self._heads(self.q_proj, query), self._heads(self.k_proj, key)
            heads = _attend(q, k, self._heads(self.v_proj, value), options)
            # `flatten` would fix the batch size of an export whose example has one sequence.
            heads = heads.reshape(q.shape[0], q.shape[1], self.num_heads * (self.head_dim + 1))
            space = self.out_proj(for_weight(heads, self.out_proj.weight))
        space = space if query.ndim == 3 else space.reshape(*query.shape[:-1], self.embed_dim)
        space = space if self.batch_first else space.movedim(-2, 0)
        if not need_weights:
            return space, None
        weights = _weights(q, k, options)
        return space, weights.reshape(*query.shape[:-2], *weights.shape[1:])

    def _plain_projections(self, *names: str) -> list[Linear]:
        """Returns the parameters of these projections if their calls may be skipped, or else an
        empty list."""
        found: list[Any] = [self._modules[name] for name in names]
        if has_global_hooks() or not all(is_plain(x, Projection) for x in found):
            return []
        return [(x.weight, x.bias) for x in found]

    def _operand_type(self, x: Tensor) -> torch.dtype | None:
        """The type of the operand that can stand for the points x in self-attention, if any."""
        layers = self._plain_projections(*_INPUT_PROJECTIONS)
        return operand_type(x, x.shape[-1], *layers) if layers else None

    def _projected(self, inputs: tuple[Tensor, ...]) -> list[Tensor]:
        """Returns the projections (batch, tokens, heads · head_dim) on a GPU, of three inputs or of
        one that serves as all three."""
        x, layers = inputs[0], self._plain_projections(*_INPUT_PROJECTIONS)
        if len(inputs) == 1 and layers and (dtype := product_type(x, *layers)):
            sizes = [weight.shape[0] for weight, _ in layers]
            found = list(project(x, dtype, *layers).split_with_sizes(sizes, -1))
        else:
            pairs = zip(_INPUT_PROJECTIONS, inputs * (3 // len(inputs)), strict=True)
            found = [self._projection(name, x) for name, x in pairs]

        inner = self.num_heads * self.head_dim
        return [
            y if y.shape[2:] == (inner,) else y.reshape(math.prod(y.shape[:-2]), y.shape[-2], inner)
            for y in found
        ]

    def _projection(self, name: str, x: Tensor, points: int = 1) -> Tensor:
        """Applies a projection on a GPU, to rows of `points` points or to an operand."""
        layers = self._plain_projections(name)
        if layers and (dtype := product_type(x, *layers)):
            return project(x, dtype, *layers, points=points)
        layer = getattr(self, name)
        space: Tensor = layer(for_weight(x, layer.weight))
        return space

    def _attended_on_gpu(self, projected: list[Tensor], options: _Options) -> Tensor:
        """Returns the result's spatial coordinates (batch, queries, embed_dim)."""
        (q, k, v), count = projected, self.num_heads
        heads = amplification = None
        if _may_attend_in_half(q, k, v, options):
            readers = self._plain_projections("out_proj")
            operand = operand_type(q, q.shape[2] + count, *readers) if readers else None
            heads, amplification = _attend_in_half(
                projected, count, options, operand or torch.float32
            )
        if heads is None:
            q, k, v = (_by_heads(x, count) for x in projected)
            heads = _attend(q, k, v, options, amplification).flatten(2)
            if options.compute_dtype is None and not can_wait_for(q):
                # A capture's warm-up may have used float16, and so not loaded the padding kernel.
                space: Tensor = self.out_proj(for_weight(heads, self.out_proj.weight))
                return space
        return self._projection("out_proj", heads, count)

    def _sequences(self, query: Any, key: Any, value: Any) -> tuple[Tensor, Tensor, Tensor]:
        """The checked inputs."""
        key = query if key is None else key
        value = key if value is None else value
        q = self._points("query", query, self.embed_dim, 2)
        is_known = key is query and self.kdim == self.embed_dim
        k = q if is_known else self._points("key", key, self.kdim, 2)
        is_known = value is key and self.vdim == self.kdim
        v = k if is_known else self._points("value", value, self.vdim, 2)
        return q, k, v

    def _heads(self, projection: torch.nn.Linear, x: Tensor) -> Tensor:
        """Spatial coordinates (batch, tokens, heads, head_dim)."""
        space = cast(projection(for_weight(x, projection.weight)), x.dtype)
        return space.reshape(math.prod(x.shape[:-2]), x.shape[-2], self.num_heads, self.head_dim)

    def _mask(self, query: Tensor, key: Tensor, padding: Any, attn_mask: Any) -> Tensor | None:
        """Both masks as one, to add to scores (batch, heads, queries, keys)."""
        batch, mask = query.shape[:-2], None
        if attn_mask is not None:
            mask = _additive(self._name, "attn_mask", attn_mask, query)
            if mask.ndim == 3:
                if mask.shape[0] != math.prod(batch) * self.num_heads:
                    raise InvalidArgument(
                        f"[{self._name}] attn_mask: got shape {tuple(mask.shape)}, expected batch "
                        f"size × num_heads = {math.prod(batch) * self.num_heads} matrices"
                    )
                mask = mask.unflatten(0, (*batch, self.num_heads))
            shape = (*batch, self.num_heads, query.shape[-2], key.shape[-2])
            mask = _per_head(self._name, mask, shape)
        if padding is None:
            return mask

        padding = _additive(self._name, "key_padding_mask", padding, query)
        if padding.shape != key.shape[:-1]:
            raise InvalidArgument(
                f"[{self._name}] key_padding_mask: got shape {tuple(padding.shape)}, expected "
                f"{tuple(key.shape[:-1])}"
            )
        hidden: Tensor = padding.reshape(math.prod(batch), 1, 1, key.shape[-2])
        return hidden if mask is None else mask + hidden

    def extra_repr(self) -> str:
        return f"{self.embed_dim}, {self.num_heads}, dropout={self.dropout:g}"
