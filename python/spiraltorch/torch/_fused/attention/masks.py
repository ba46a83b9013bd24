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
