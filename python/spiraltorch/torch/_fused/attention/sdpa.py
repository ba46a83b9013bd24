"""Attention in float32 or float64 by PyTorch's fused kernels, on queries with a negated time."""

from __future__ import annotations

import contextlib
from typing import Any

import torch
from torch import Tensor
from torch.nn import functional
from torch.nn.attention import SDPBackend, sdpa_kernel

from ..._elementary import unrounded_product
from ..._internals import is_exporting
from ..._launch.calls import run, scalar_of
from ..._modes import is_exporting_to_onnx, is_transforming, without_autocast
from ..._recomputation import with_second_derivative
from ..centroids import normalize
from ..curvature import Curvature, scalar_like
from ..lift import lift_formula
from ..operation import Fused, Wanted, apply, empty_like
from ..precision import HALF_TYPES, can_branch, cast, widest_type
from .blocks import dropout_seeds, weighted_sums
from .masks import future, softmax
from .options import Options

_HAS_SAFE_SOFTMAX = torch.__version__ >= "2.5"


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


def _rows_arguments(kappa: Any, q: Tensor, k: Tensor, v: Tensor, gain: Tensor) -> list[Any]:
    """Returns the arguments of the calls for the queries, the keys and the values."""
    common = {"kappa": kappa, "heads": q.shape[2], "gain": None, "subtracts_first": False}
    return [
        common | {"space": q, "tokens": q.shape[1], "gain": scalar_of(gain)},
        common | {"space": k, "tokens": k.shape[1], "subtracts_first": True},
        common | {"space": v, "tokens": v.shape[1]},
    ]


def _rows_forward(kappa: Any, q: Tensor, k: Tensor, v: Tensor, gain: Tensor, _: None) -> Any:
    results = tuple(x.new_empty((*x.shape[:-1], x.shape[-1] + 1)) for x in (q, k, v))
    for call, result in zip(_rows_arguments(kappa, q, k, v, gain), results, strict=True):
        run("attention_rows", result, **call, result=result)
    return results, ()


def _rows_backward(grad_outputs: Any, wanted: Wanted, kappa: Any, *operands: Any) -> Any:
    calls, found = _rows_arguments(kappa, *operands[:4]), [empty_like(x) for x in operands[:3]]
    parts = [
        run("attention_rows_gradient", grad_x, **call, grad_output=grad_output, grad_space=grad_x)
        for call, grad_output, grad_x in zip(calls, grad_outputs, found, strict=True)
    ]
    return sum(part[0] for part in parts), *found, scalar_like(operands[3], parts[0][1])


_ROWS = Fused(_rows_formula, _rows_forward, _rows_backward)
"""The queries, keys and values for PyTorch's attention, from spatial coordinates and the gain."""


def _unfused_sums(q: Tensor, k: Tensor, v: Tensor, options: Options) -> Tensor:
    """Like `_weighted_sums`, where PyTorch would use plain products, which autocast would round."""
    seeds = dropout_seeds(q, k) if options.dropout > 0 else None
    mask = future(q.shape[1], k.shape[1], q) if options.is_causal else options.mask
    mask = None if mask is None else cast(mask, q.dtype)
    scores = unrounded_product(q.transpose(1, 2), k.permute(0, 2, 3, 1))
    return weighted_sums(scores, v.transpose(1, 2), mask, options.dropout, seeds).transpose(1, 2)


def fused_sums(
    q: Tensor,
    k: Tensor,
    v: Tensor,
    mask: Tensor | None,
    dropout: float,
    is_causal: bool,
    scale: float | None = None,
) -> Tensor:
    """PyTorch's attention of rows (batch, tokens, heads, columns) in their own type, with an
    additive mask and with derivatives of every kind. The default `scale` is 1."""
    # A default of 1.0 would be a symbol in a dynamic graph, which `torch.cond` refuses.
    scale = 1.0 if scale is None else scale
    mask, is_blind = None if mask is None else cast(mask, q.dtype), None

    # ONNX, cuDNN and older versions of PyTorch need not give zeros to a query that sees no key.
    may_use_cudnn = q.is_cuda and q.dtype in HALF_TYPES
    if mask is not None and (is_exporting() or may_use_cudnn or not _HAS_SAFE_SOFTMAX):
        is_blind = mask.isneginf().all(-1, keepdim=True)
        mask = mask.masked_fill(is_blind, 0)

    def attend(q: Tensor, k: Tensor, v: Tensor, mask: Any, is_fused: bool = False) -> Tensor:
        kernels = contextlib.nullcontext() if is_fused else sdpa_kernel(SDPBackend.MATH)
        with kernels, without_autocast(q):
            return functional.scaled_dot_product_attention(
                q, k, v, mask, dropout, is_causal=is_causal, scale=scale
            )

    # The fused kernels support neither vmap, jvp nor second derivatives. With dropout, a
    # recomputation would draw a different mask.
    q, k, v = (x.transpose(1, 2) for x in (q, k, v))
    if mask is not None and q.is_cuda and can_branch() and mask.stride(-1) != 1:
        mask = mask.contiguous()  # without it, plain products would replace the fused kernel
    sums = attend(q, k, v, mask, is_fused=not is_transforming())
    if dropout == 0:
        sums = with_second_derivative(sums, attend, q, k, v, mask)
    return (sums if is_blind is None else sums.masked_fill(is_blind, 0)).transpose(1, 2)


def _weighted_sums(q: Tensor, k: Tensor, v: Tensor, options: Options) -> Tensor:
    """Returns the attention-weighted sums of the points v (batch, tokens, heads, coordinates)."""
    is_unfused = options.dropout > 0 or (options.mask is not None and options.mask.requires_grad)
    if is_unfused and q.is_cpu and can_branch() and options.route.autocast is not None:
        return _unfused_sums(q, k, v, options)

    width = v.shape[-1]
    if q.is_cuda:  # CUDA's fused kernels need rows that are a multiple of 16 bytes
        q, k, v = (functional.pad(x, (0, -x.shape[-1] % 4)) for x in (q, k, v))
    sums = fused_sums(q, k, v, options.mask, options.dropout, options.is_causal)
    return sums if sums.shape[-1] == width else sums[..., :width]


def attend(q: Tensor, k: Tensor, v: Tensor, options: Options, is_finite: bool) -> Tensor:
    """Maps spatial coordinates (batch, tokens, heads, n) to points (batch, queries, heads, 1 + n)
    of the same type. `is_finite` says that the operands are known to have no NaN."""
    queries, keys, values = apply(_ROWS, options.route, q, k, v, options.gain, None)
    sums = _weighted_sums(queries, keys, values, options)

    # PyTorch's kernel treats a row of NaN scores as masked, so add the NaN back. ONNX's softmax
    # keeps NaN, and OpenVINO crashes if this addition directly follows fixed-size attention.
    if not is_finite and not (options.mask is None and is_exporting_to_onnx()):
        of_query, of_first_key = queries[..., :1], keys[:, :1, :, :1].sum(1, keepdim=True)
        sums = sums + 0 * (of_query + of_first_key).detach()
    return normalize(sums, options.route)


def weights_of(q: Tensor, k: Tensor, options: Options) -> Tensor:
    """Returns the attention weights (batch, heads, queries, keys) before dropout. A query whose
    keys are all masked gets zeros."""
    wide = widest_type(q)
    queries, keys = _query_and_key_rows(
        options.route.curvature, q.to(wide), k.to(wide), options.gain
    )
    scores = torch.einsum("bqhc,bkhc->bhqk", queries, keys)
    scores = scores + (future(q.shape[1], k.shape[1], q) if options.is_causal else 0)
    scores = scores if options.mask is None else scores + options.mask
    return softmax(scores).to(q.dtype)
