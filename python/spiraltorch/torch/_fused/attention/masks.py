"""The masks of attention, as numbers that are added to the scores."""

from __future__ import annotations

import math
from typing import Any

import torch
from torch import Tensor

from ...._core import DTypeError, InvalidArgument
from ..._mix_ups import refuse_native
from ..._operands import last_sizes


def future(queries: int, keys: int, like: Tensor, offset: int = 0) -> Tensor:
    """The additive causal mask, in which query i sees the keys up to i + offset."""
    return like.new_full((queries, keys), -math.inf).triu(1 + offset)


def additive(name: str, argument: str, mask: Any, like: Tensor, hides: bool = True) -> Tensor:
    """A mask as numbers to add to the scores; `hides` is the boolean value that excludes a key."""
    if type(mask).__name__ == "CausalBias":  # importing its module takes seconds
        queries, keys = mask.seq_len_q, mask.seq_len_kv
        return future(queries, keys, like, (keys - queries) * (mask.variant.name == "LOWER_RIGHT"))
    if not isinstance(mask, Tensor) or not (mask.dtype is torch.bool or mask.is_floating_point()):
        refuse_native(name, mask)
        found = mask.dtype if isinstance(mask, Tensor) else type(mask).__name__
        raise DTypeError(f"[{name}] {argument}: got {found}, expected booleans or floats")
    if mask.dtype is not torch.bool:
        return mask
    return like.new_zeros(mask.shape).masked_fill(mask if hides else ~mask, -math.inf)


def per_head(name: str, mask: Tensor, shape: tuple[int, ...]) -> Tensor:
    """A mask for scores (…, heads, queries, keys), with one batch axis."""
    sizes = last_sizes(mask.shape, shape)
    if mask.ndim > len(shape) or not all(size == full or size == 1 for size, full in sizes):
        raise InvalidArgument(
            f"[{name}] attn_mask: got shape {tuple(mask.shape)}, expected one that can be "
            f"broadcast to {tuple(shape)}"
        )
    mask = mask[(None,) * (max(4, len(shape)) - mask.ndim)]
    return mask if mask.ndim == 4 else mask.expand(*shape[:-3], -1, -1, -1).flatten(0, -4)


def merged(
    name: str, heads: int, query: Tensor, key: Tensor, padding: Any, attn_mask: Any
) -> Tensor | None:
    """Both masks of a multi-head layer as one, to add to scores (batch, heads, queries, keys)."""
    batch, mask = query.shape[:-2], None
    if attn_mask is not None:
        mask = additive(name, "attn_mask", attn_mask, query)
        if mask.ndim == 3:
            if mask.shape[0] != math.prod(batch) * heads:
                raise InvalidArgument(
                    f"[{name}] attn_mask: got shape {tuple(mask.shape)}, expected batch "
                    f"size × num_heads = {math.prod(batch) * heads} matrices"
                )
            mask = mask.unflatten(0, (*batch, heads))
        mask = per_head(name, mask, (*batch, heads, query.shape[-2], key.shape[-2]))
    if padding is None:
        return mask

    padding = additive(name, "key_padding_mask", padding, query)
    if padding.shape != key.shape[:-1]:
        raise InvalidArgument(
            f"[{name}] key_padding_mask: got shape {tuple(padding.shape)}, expected "
            f"{tuple(key.shape[:-1])}"
        )
    hidden: Tensor = padding.reshape(math.prod(batch), 1, 1, key.shape[-2])
    return hidden if mask is None else mask + hidden


def softmax(scores: Tensor) -> Tensor:
    """Returns the weights for masked scores. A query whose keys are all masked gets zeros."""
    is_blind = scores.isneginf().all(-1, keepdim=True)
    return scores.masked_fill(is_blind, 0).softmax(-1).masked_fill(is_blind, 0)
