"""Attention in float16 by PyTorch's own operations, which a compiler can trace.

attention.cuh describes the rows, and has the same steps as kernels. In the backward pass, the
gradients of each sequence and head are multiplied by a factor that keeps them in float16's range.
That factor travels from one end of PyTorch's attention to the other as the gradient of a
*carrier*, a tensor whose values are never read.
"""

from __future__ import annotations

from typing import Any, NamedTuple

import torch
from torch import Tensor
from torch.nn import functional

from ...._core import Unsupported
from ..._elementary import dot, hypot, norm
from ..._modes import is_eager, without_autocast
from ..curvature import Curvature, times
from ..precision import largest
from ..products import padded_row, split_factor
from .options import LONGEST_FLOAT16_ROW, Options

_HIDDEN = -1000.0  # some libraries hide a key by a finite number such as −10,000
_LEAST_WEIGHT = 2.0**-14  # `kLeastWeight` in attention.cuh
_LONGEST_TIME = 2.0**15  # `kLongestTime` there
_IS_BEFORE_2_9 = torch.__version__ < "2.9"


class Mask(NamedTuple):
    """An additive mask, prepared for float16."""

    scores: Tensor  # in float16
    is_blind: Tensor  # (batch, queries, heads, 1), for the queries that see no key
    reference: Tensor  # (batch, heads), the first key that some query sees


def prepared(mask: Tensor | None) -> Mask | None:
    """Subtracts each query's largest entry, which the softmax ignores. The entries of the keys that
    get any weight are then small, and keep their digits.

    A query that sees no key gets all keys, because some of PyTorch's kernels would give it NaN.
    """
    if mask is None:
        return None
    most = mask.amax(-1, keepdim=True).float()
    is_blind = most.isneginf()
    is_seen = (mask if mask.shape[2] == 1 else mask.amax(2, keepdim=True)) > _HIDDEN
    scores = (mask - most).half().masked_fill(is_blind, 0)
    return Mask(scores, is_blind.transpose(1, 2), is_seen.byte().argmax(-1)[..., 0])


def _lifted(x: Tensor, radius: Any, factor: float | Tensor = 1.0) -> tuple[Tensor, Tensor]:
    """Returns the spatial coordinates and the times of points, multiplied by `factor`. A point
    whose row would be too long is first moved towards the origin."""
    x = x.float()
    length = times(norm(x.detach()), abs(factor)).detach()
    x = x * (LONGEST_FLOAT16_ROW / length.clamp_min(LONGEST_FLOAT16_ROW))
    return times(x, factor), times(hypot(x, radius), factor)


def _reference_of(x: Tensor, mask: Mask | None) -> Tensor:
    """Returns the rows (batch, 1, heads, columns) to which those of x are relative."""
    if mask is None:
        return x.detach()[:, :1]
    index = mask.reference[:, None, :, None].expand(x.shape[0], 1, x.shape[2], x.shape[3])
    return x.detach().gather(1, index)


def rows_of(
    q: Tensor, k: Tensor, v: Tensor, gain: Tensor, curvature: Curvature, mask: Mask | None
) -> tuple[Tensor, ...]:
    """Returns the rows (batch, tokens, heads, columns) of the queries, the keys and the values in
    float32, and the values' centres."""
    gain = gain.float()
    radius = curvature.like(gain).radius
    queries, time = _lifted(q, radius, gain)
    time = -time.clamp(-_LONGEST_TIME, _LONGEST_TIME)
    keys, values = (torch.cat(_lifted(x, radius), -1) for x in (k, v))
    keys, centres = keys - _reference_of(keys, mask), _reference_of(values, mask)

    of_queries = [queries, *split_factor(time, torch.float16, is_left=True)]
    of_keys = [keys[..., :-1], *split_factor(keys[..., -1:], torch.float16, is_left=False)]

    # Only cuDNN needs the column for masks. It makes the scores too large for the back ends that
    # round them to float16, such as Apple's.
    if mask is not None and q.is_cuda:
        of_queries.append(time.detach().abs())
        of_keys.append(torch.full_like(keys[..., :1], 3 * LONGEST_FLOAT16_ROW))
    queries, keys = padded_row(*of_queries), padded_row(*of_keys)

    # Flash attention needs values that are as wide as the keys.
    values = padded_row(values - centres, torch.ones_like(values[..., :1]))
    if v.shape[-1] == k.shape[-1]:
        values = functional.pad(values, (0, keys.shape[-1] - values.shape[-1]))
    return queries, keys, values, centres


def points_of(
    sums: Tensor, centres: Tensor, is_blind: Tensor | None, curvature: Curvature, dropout: float
) -> Tensor:
    """Returns the points (batch, queries, heads, 1 + n) for sums of the values' rows in float32."""
    width, own = centres.shape[-1], curvature.like(sums)
    weight = sums[..., width : width + 1] if dropout > 0 else torch.ones_like(sums[..., :1])
    total = sums[..., :width] + weight * centres
    space, time = total[..., :-1], total[..., -1:]

    # Only rounding can make a sum shorter than its weight times a point.
    square = time * time - dot(space, space)
    least = torch.maximum(times(weight, own.radius).square(), time * time * 2.0**-11)
    square = square + (least - square).relu().detach()

    is_empty = weight < _LEAST_WEIGHT
    is_empty = is_empty if is_blind is None else is_empty | is_blind
    space = times(space * square.masked_fill(is_empty, 1).rsqrt(), own.radius)
    space = space.masked_fill(is_empty, 0)
    return torch.cat((hypot(space, own.radius), space), -1)


def gradient_bound(queries: int, of_q: Tensor, of_k: Tensor, of_v: Tensor) -> Tensor:
    """Returns the size to which a head's largest gradient is scaled, given the largest norms of the
    rows. `gradient_bound` in attention.cuh explains it."""
    growth = (of_v * torch.maximum(of_q * (queries / 8), of_k.clamp_min(8))).clamp_min(queries)
    bound: Tensor = (2.0**14 / growth).clamp_max(8)
    return bound


def scaled(grad_sums: Tensor, bound: Tensor) -> tuple[Tensor, Tensor]:
    """Returns the gradient of the sums in float16, and its factors (batch, heads).

    cuDNN keeps the strides of the first gradient that it sees, so all must have the same.
    """
    scales = bound / grad_sums.abs().amax((1, 3)).clamp_min(1e-30)
    return (grad_sums * scales[:, None, :, None]).half().contiguous(), scales


def unscaled(grad_rows: Tensor, scales: Tensor) -> Tensor:
    """Undoes `scaled` for the gradient of rows (batch, tokens, heads, columns)."""
    most = torch.finfo(torch.float16).max
    return grad_rows.float().clamp(-most, most) / scales[:, None, :, None]


class _ToHalf(torch.autograd.Function):
    @staticmethod
    def forward(ctx: Any, queries: Tensor, keys: Tensor, values: Tensor) -> Any:
        carrier = queries.new_zeros((queries.shape[0], queries.shape[2]))
        return queries.half(), keys.half(), values.half(), carrier

    @staticmethod
    def backward(ctx: Any, *gradients: Tensor) -> Any:
        *grad_rows, scales = gradients
        return tuple(unscaled(x, scales.clamp_min(1e-38)) for x in grad_rows)


class _FromHalf(torch.autograd.Function):
    @staticmethod
    def forward(ctx: Any, sums: Tensor, carrier: Tensor, bound: Tensor) -> Tensor:
        ctx.save_for_backward(bound)
        return sums.float()

    @staticmethod
    def backward(ctx: Any, grad_output: Tensor) -> Any:
        (bound,) = ctx.saved_tensors
        grad_sums, scales = scaled(grad_output, bound)
        return grad_sums, scales, None


class _WithoutSecondDerivative(torch.autograd.Function):
    """The identity, whose gradient must not be differentiated."""

    @staticmethod
    def forward(ctx: Any, x: Tensor) -> Tensor:
        ctx.save_for_backward(x)
        return x.view_as(x)

    @staticmethod
    def backward(ctx: Any, grad_output: Tensor) -> Any:
        return undifferentiable((grad_output,), grad_output, *ctx.saved_tensors)[0]


class _Undifferentiable(torch.autograd.Function):
    @staticmethod
    def forward(ctx: Any, gradient: Tensor, *_: Tensor | None) -> Tensor:
        return gradient.clone()

    @staticmethod
    def backward(ctx: Any, _: Tensor) -> Any:
        raise Unsupported(
            "[LorentzMultiheadAttention] with dropout, second derivatives need "
            "sdpa_kernel(SDPBackend.MATH) around the forward pass"
        )


def undifferentiable(gradients: tuple[Tensor | None, ...], *sources: Any) -> list[Tensor | None]:
    """Makes it an error to differentiate gradients that depend on the sources, as it is with
    PyTorch's fused attention."""
    if not torch.is_grad_enabled():
        return list(gradients)
    return [None if x is None else _Undifferentiable.apply(x, *sources) for x in gradients]


def _may_round_scores(x: Tensor) -> bool:
    """Whether PyTorch may round the scores to float16, as older versions do outside their GPU
    kernels. The scores of the rows are too large for that, especially with a mask."""
    if not _IS_BEFORE_2_9:
        return False
    return x.device.type == "cpu" or not torch.backends.cuda.mem_efficient_sdp_enabled()


def fused_sums(rows: Any, mask: Mask | None, options: Options) -> Tensor:
    """Calls PyTorch's attention for rows (batch, heads, tokens, columns) in float16."""
    scores = None if mask is None else mask.scores
    if _may_round_scores(rows[0]):
        rows, scores = [x.float() for x in rows], None if scores is None else scores.float()
    with without_autocast(rows[0]):
        return functional.scaled_dot_product_attention(
            *rows, scores, options.dropout, is_causal=options.is_causal, scale=1.0
        ).half()


def attend(q: Tensor, k: Tensor, v: Tensor, options: Options) -> Tensor:
    """Maps spatial coordinates (batch, tokens, heads, n) to points (batch, queries, heads, 1 + n)
    in float32."""
    mask = prepared(options.mask)
    *rows, centres = rows_of(q, k, v, options.gain, options.route.curvature, mask)
    with torch.no_grad():
        of_k, of_v = (largest(norm(x.float())).clamp_max(LONGEST_FLOAT16_ROW) for x in (k, v))
        bound = gradient_bound(q.shape[1], largest(rows[0][..., q.shape[3]].abs()), of_k, of_v)

    # Some of PyTorch's kernels treat a row of NaN scores as masked, so add the NaN back.
    centres = centres + 0 * (rows[0][..., :1] + rows[1][:, :1, :, :1]).detach()
    if options.dropout > 0 and is_eager():
        rows = [_WithoutSecondDerivative.apply(x) for x in rows]
    *rows, carrier = _ToHalf.apply(*rows)
    sums = fused_sums([x.transpose(1, 2) for x in rows], mask, options).transpose(1, 2)
    sums = _FromHalf.apply(sums, carrier, bound)
    is_blind = None if mask is None else mask.is_blind
    return points_of(sums, centres, is_blind, options.route.curvature, options.dropout)
