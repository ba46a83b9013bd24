"""Decides in which type attention is computed, and by which module. The README has the table.

- `sdpa` computes in float32 or float64, by PyTorch's fused attention.
- `blocks` computes in float64 on a GPU, for which PyTorch has no fused attention.
- `half_kernels` computes in float16 with the GPU's kernels, and `half_formula` without them.

These functions read no tensor and no state of PyTorch. `choice` collects their facts.
"""

from __future__ import annotations

from typing import Literal, NamedTuple

import torch

from .options import Limits, Sizes

# Only an eager call may wait for values, and only a compiled one may branch on them. A portable
# call is exported, traced or transformed. Compilers before PyTorch 2.9 have no branches.
Mode = Literal["eager", "captured", "compiled", "old compiler", "portable"]
Module = Literal["sdpa", "blocks", "half_kernels", "half_formula"]


class Facts(NamedTuple):
    """What is known about a call without the values of its operands."""

    mode: Mode
    device: Literal["cuda", "mps", "other"]
    dtype: torch.dtype  # of the result: float64 if an operand has it, and else float32
    compute_dtype: torch.dtype | None
    limits: Limits
    # None if float16 is not asked for, or is ruled out: by a portable call, forward mode, a trained
    # mask, more than 65,535 sequences, or uncompiled dropout with memory-efficient attention off.
    half_module: Module | None
    has_dropout: bool
    is_forward_mode: bool


class Plan(NamedTuple):
    """How a call is computed, and why."""

    dtype: torch.dtype
    module: Module
    reason: str
    wider: torch.dtype | None = None  # the type of a compiled graph's branch for far points
    has_new_kernels: bool = False  # the warm-up of a capture may have used float16 instead


_NEAR_IN_FLOAT16 = Plan(torch.float16, "half_kernels", "the sizes suit float16")


def plan_of(facts: Facts) -> Plan | None:
    """Returns the plan, or None if the call waits for the sizes and asks `plan_by_sizes`."""
    # The type is given, with float32 for a float16 that is ruled out. Or the sizes can be read.
    if facts.compute_dtype is torch.float16 and facts.half_module is not None:
        return Plan(torch.float16, facts.half_module, "it is given")
    if facts.compute_dtype is not None:
        return _plain(torch.promote_types(facts.compute_dtype, torch.float32), facts, "it is given")
    if facts.mode == "eager":
        return None

    # There is nothing to choose from, or no way to choose.
    if facts.dtype is torch.float64 or facts.device == "mps":
        return _plain(facts.dtype, facts, "there is no wider type")
    needs_float64 = not facts.limits.has_bfloat16_error
    if facts.mode == "portable" or (needs_float64 and facts.mode != "compiled"):
        return _plain(torch.float64, facts, "the sizes are unknown")

    # A compiled graph branches between two types.
    if needs_float64:
        return Plan(torch.float32, "sdpa", "the graph branches", wider=torch.float64)
    if facts.mode == "compiled" and facts.half_module is not None and not facts.has_dropout:
        return Plan(torch.float16, "half_formula", "the graph branches", wider=torch.float32)
    return Plan(torch.float32, "sdpa", "bfloat16 hides its error", has_new_kernels=True)


def plan_by_sizes(facts: Facts, sizes: Sizes) -> Plan:
    """Returns the plan of an eager call, with the narrowest type that is accurate."""
    if facts.half_module == "half_kernels" and sizes.suit_float16(facts.limits.float16):
        return _NEAR_IN_FLOAT16
    if sizes.amplification() > facts.limits.float32 and facts.device != "mps":
        return _plain(torch.float64, facts, "the sizes exceed float32")
    return _plain(facts.dtype, facts, "no wider type is needed or available")


def _plain(dtype: torch.dtype, facts: Facts, reason: str) -> Plan:
    """Plans float32 or float64. The backward pass of `blocks` is written by hand."""
    is_by_hand = facts.mode in ("eager", "captured") and not facts.is_forward_mode
    has_blocks = dtype is torch.float64 and facts.device == "cuda" and is_by_hand
    return Plan(dtype, "blocks" if has_blocks else "sdpa", reason)
