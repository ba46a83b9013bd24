"""Attention of a few queries without gradients, as in generation with cached keys.

The other implementations write new rows for all keys and values. This one multiplies the given
tensors where they lie, and takes the heads that share a key as the rows of one product.
"""

from __future__ import annotations

import itertools

import torch
from torch import Tensor

from ..._elementary import norm
from ..._modes import without_autocast
from ..centroids import normalize
from ..lift import time_of
from .masks import future
from .options import Options, Sizes

MOST_QUERIES = 8


def suits(query: Tensor, key: Tensor, value: Tensor, options: Options) -> bool:
    """Whether this call has no gradient and no dropout, and may compute in float32."""
    inputs = query, key, value, options.gain, options.mask, options.route.curvature.source
    if torch.is_grad_enabled() and any(x is not None and x.requires_grad for x in inputs):
        return False
    if options.dropout > 0 or not query.dtype is key.dtype is value.dtype is torch.float32:
        return False
    if not (query.numel() and key.numel() and value.numel()) or (query.is_cuda and _uses_tf32()):
        return False
    if options.compute_dtype is None:
        return options.route.may_wait
    return options.compute_dtype is torch.float32


def _uses_tf32() -> bool:
    """Whether PyTorch rounds the operands of matrix products, which fused attention does not."""
    settings = torch.backends.cuda.matmul
    precision = getattr(settings, "fp32_precision", None)  # from PyTorch 2.9 on
    return bool(settings.allow_tf32 if precision is None else precision == "tf32")


def _is_one_batch(x: Tensor) -> bool:
    """Whether the leading axes of x can be flattened without a copy."""
    axes = [axis for axis in range(x.ndim - 2) if x.shape[axis] > 1]
    return all(x.stride(i) == x.stride(j) * x.shape[j] for i, j in itertools.pairwise(axes))


def _batched_product(a: Tensor, b: Tensor) -> Tensor:
    """Returns a @ b for equal leading axes, without a copy of b."""
    if _is_one_batch(b):
        return a @ b
    axis = min((i for i in range(b.ndim - 2) if b.shape[i] > 1), key=b.size)
    pairs = zip(a.unbind(axis), b.unbind(axis), strict=True)
    return torch.stack([_batched_product(*pair) for pair in pairs], axis)


def _product(a: Tensor, b: Tensor) -> Tensor:
    """Returns a @ b for a (…, heads, rows, inner). b may be broadcast, and have fewer heads."""
    b = b[(None,) * (a.ndim - b.ndim)]
    groups = a.reshape(*a.shape[:-3], b.shape[-3], -1, a.shape[-1])
    return _batched_product(groups, b.expand(*groups.shape[:-2], -1, -1)).view(*a.shape[:-1], -1)


def attend(query: Tensor, key: Tensor, value: Tensor, options: Options) -> Tensor | None:
    """Returns a point for each query, or None if float32 would lose digits. Only the query has all
    leading axes."""
    q, k, v = query[None, ..., 1:], key[..., 1:], value[..., 1:]
    lengths, curvature = [norm(x) for x in (q, k, v)], options.route.curvature.like(q)
    if options.compute_dtype is None:
        sizes = Sizes.of_tensors([x.amax() for x in lengths], options)
        if not sizes.amplification() <= options.limits.float32:
            return None

    # As elsewhere, the times follow from the spatial coordinates.
    of_q, of_k, of_v = (time_of(length, curvature.radius) for length in lengths)
    with without_autocast(q):
        scores = _product(q, k.mT).sub_(_product(of_q, of_k.mT)).mul_(options.gain)
        mask = future(q.shape[-2], k.shape[-2], q) if options.is_causal else options.mask
        if mask is None:
            weights = scores.softmax(-1)
        else:
            per_head = scores.view(-1, *scores.shape[-3:]).add_(mask)
            is_blind = mask.isneginf().all(-1, keepdim=True)
            weights = per_head.softmax(-1).masked_fill_(is_blind, 0).view(scores.shape)
        sums = torch.cat((_product(weights, of_v), _product(weights, v)), -1)
    return normalize(sums[0], options.route)
