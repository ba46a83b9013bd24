"""Attention in float64 on a GPU, for which PyTorch would store all scores.

It takes the queries in blocks, and computes each block again in the backward pass. A dropout mask
is a function of a few random numbers for each query and key, so both passes have the same one.
"""

from __future__ import annotations

import functools
from typing import Any, NamedTuple

import torch
from torch import Tensor

from ..._elementary import unrounded_product
from ..._recomputation import recomputed
from ..centroids import normalize_formula
from ..curvature import Curvature
from ..lift import lift_formula
from ..precision import cast
from .masks import future
from .options import Options

_SCORES_AT_ONCE = 2**25  # 256 MiB
_FEWEST_QUERIES = 16  # with fewer, reading the keys would take longer than the products


class Seeds(NamedTuple):
    """Random int32 numbers. A weight is dropped if factor · key + shift, modulo 2³², is small.

    The factors are odd, so the decisions for one query are independent, as are those for one key.
    """

    factors: Tensor  # (batch, heads, queries, 1)
    shifts: Tensor  # (batch, heads, queries, 1)
    keys: Tensor  # (batch, heads, 1, keys)


def dropout_seeds(q: Tensor, k: Tensor) -> Seeds:
    """Draws the numbers for operands (batch, tokens, heads, n)."""
    batch, queries, heads, _ = q.shape

    def drawn(*shape: int) -> Tensor:
        numbers = torch.randint(-(2**31), 2**31, (batch, heads, *shape), device=q.device)
        return numbers.int()

    return Seeds(drawn(queries, 1) | 1, drawn(queries, 1), drawn(1, k.shape[1]))


def weighted_sums(
    scores: Tensor, values: Tensor, mask: Tensor | None, dropout: float, seeds: Seeds | None
) -> Tensor:
    """Returns the sums (batch, heads, queries, coordinates). They lack the factor by which dropout
    scales the remaining weights, because a centroid ignores it."""
    is_blind = None
    if mask is not None:
        is_blind = mask.isneginf().all(-1, keepdim=True)
        scores = scores + mask.masked_fill(is_blind, 0)
    weights = scores.softmax(-1)
    if seeds is not None:
        last_dropped = max(round(dropout * 2**32), 1) - 2**31 - 1
        weights = weights * (seeds.factors * seeds.keys + seeds.shifts > last_dropped)
    sums = unrounded_product(weights, values)
    return sums if is_blind is None else sums.masked_fill(is_blind, 0)


def _curvature_with(kappa: float | Tensor) -> Curvature:
    return Curvature(None, kappa) if isinstance(kappa, Tensor) else Curvature(kappa)


def _points(x: Tensor, kappa: float | Tensor) -> Tensor:
    return lift_formula(_curvature_with(kappa), cast(x, torch.float64), is_private=True)


def _key_rows(k: Tensor, kappa: float | Tensor) -> Tensor:
    """Returns the keys with negated times, relative to the first key (see `sdpa`)."""
    points = _points(k, kappa)
    rows = torch.cat((-points[..., :1], points[..., 1:]), -1)
    return rows - rows[:, :, :1]


def _block(first_query: int | None, dropout: float, *inputs: Any) -> Tensor:
    """Returns the points of a block. `first_query` is its position if attention is causal."""
    q, keys, values, gain, kappa, mask, *seeds = inputs
    scores = (_points(q, kappa) * cast(gain, torch.float64)) @ keys.mT
    if first_query is not None:
        mask = future(scores.shape[-2], scores.shape[-1], scores, first_query)
    sums = weighted_sums(scores, values, mask, dropout, Seeds(*seeds) if seeds else None)
    return normalize_formula(_curvature_with(kappa), sums)


def _operands(q: Tensor, k: Tensor, v: Tensor, options: Options) -> tuple[Any, ...]:
    """Returns copies (batch, heads, tokens, n) of the operands, the mask in float64, and κ."""
    copies = [x.transpose(1, 2).clone(memory_format=torch.contiguous_format) for x in (q, k, v)]
    mask = None if options.mask is None else cast(options.mask, torch.float64)
    return *copies, mask, options.route.curvature.like(q.new_empty((), dtype=torch.float64)).kappa


def attend_at_once(q: Tensor, k: Tensor, v: Tensor, options: Options, seeds: Seeds) -> Tensor:
    """Like `attend` with a single block, for the branch of a compiled graph."""
    q, k, v, mask, kappa = _operands(q, k, v, options)
    inputs = q, _key_rows(k, kappa), _points(v, kappa), options.gain, kappa, mask, *seeds
    return _block(0 if options.is_causal else None, options.dropout, *inputs).transpose(1, 2)


def attend(q: Tensor, k: Tensor, v: Tensor, options: Options) -> Tensor:
    """Maps spatial coordinates (batch, tokens, heads, n) to points (batch, queries, heads, 1 + n)
    in float64."""
    seeds = dropout_seeds(q, k) if options.dropout > 0 else None
    q, k, v, mask, kappa = _operands(q, k, v, options)
    keys, values = recomputed(_key_rows, k, kappa), _points(v, kappa)
    size = max(_SCORES_AT_ONCE // max(k.shape[:3].numel(), 1), _FEWEST_QUERIES)

    blocks = []
    for first in range(0, max(q.shape[2], 1), size):
        # A causal block does not read the keys after its last query.
        rows, seen = slice(first, first + size), slice(first + size if options.is_causal else None)
        inputs = [q[:, :, rows], keys[:, :, seen], values[:, :, seen], options.gain, kappa]
        inputs.append(mask if mask is None or mask.shape[2] == 1 else mask[:, :, rows])
        if seeds is not None:
            inputs += seeds.factors[:, :, rows], seeds.shifts[:, :, rows], seeds.keys[..., seen]
        formula = functools.partial(_block, first if options.is_causal else None, options.dropout)
        blocks.append(recomputed(formula, *inputs).transpose(1, 2))
    return torch.cat(blocks, 1)
