"""Multi-head attention in float16 on a GPU, where PyTorch's fastest kernels compute it.

One kernel writes the rows for PyTorch's attention, and another scales its sums onto the
hyperboloid. attention.cuh describes the rows. In the backward pass the second kernel multiplies the
gradients of each sequence and head by a power of two, which keeps them in float16's range, and the
first kernel divides by it again.
"""

# mypy: disable-error-code="import-not-found, misc, no-untyped-call"

from __future__ import annotations

import dataclasses
from typing import TYPE_CHECKING, Any

import torch
from torch import Tensor
from torch.nn import functional

from ..._core import Unsupported
from .._gpu import Grid, Kappa, add_up, grid_of, has_gpu_kernel, launch, partial_sums
from .._modes import without_autocast
from .._recomputation import gradients_by_formula, needs_formula
from ._centroids import normalize
from ._lift import lift_formula
from ._products import SPLIT_COLUMNS, aligned, as_operand, operand_width

if TYPE_CHECKING:
    from collections.abc import Callable

    from ._powers import Curvature


def measured(
    kappa: Kappa, heads: int, q: Tensor, k: Tensor, v: Tensor, gain: Tensor, *rows: Any
) -> Tensor:
    """Returns the largest squared norms of the heads in q, k and v (batch, tokens, heads · n), the
    gain and κ. `rows` may have memory for the rows in float16 and for the values' centres."""
    queries, keys, values, centres = rows or (None,) * 4
    found = q.new_zeros((5,), dtype=torch.float32)
    count = q.shape[0] * max(q.shape[1], k.shape[1]) * heads
    launch(
        "attention.half_rows", q, grid_of(count, max(q.shape[2], v.shape[2]) // heads, True),
        q=q, k=k, v=v, gain=gain, kappa=kappa, found=found,
        queries=queries, keys=keys, values=values, centres=centres,
        sequences=q.shape[0], query_tokens=q.shape[1], key_tokens=k.shape[1], heads=heads,
    )  # fmt: skip
    return found


@dataclasses.dataclass
class HalfAttention:
    """One call, whose two steps share this state.

    Attributes
    ----------
    curvature : Curvature
        The result of `Curvature.on_gpu`.
    dtype : torch.dtype
        The type of the result: float32 for points, or half precision for an operand.
    formula : callable
        Maps q, k, v, the gain and the curvature's source to the result, without dropout.
    """

    curvature: Curvature
    heads: int
    dropout: float
    dtype: torch.dtype
    formula: Callable[..., Tensor]
    centres: Tensor | None = None
    is_blind: Tensor | None = None  # 1 for each query and head that sees no key
    largest_gradients: Tensor | None = None  # set from one backward step until the next

    def rows(self, *operands: Tensor) -> tuple[Tensor, ...]:
        """Maps q, k, v and the gain to the result of `measured`, and the three kinds of rows."""
        found: tuple[Tensor, ...] = _record_rows(self, *operands, self.curvature.source)
        return found

    def masked(self, mask: Tensor, q: Tensor) -> Tensor:
        """Returns an additive mask in float16, and notes which queries see no key. Those see all
        keys in the returned mask, because some of PyTorch's kernels would give them NaN.

        Each query's largest entry is subtracted, which the softmax ignores. The entries of the keys
        that get any weight are then small, and keep their digits.
        """
        largest = mask.amax(-1, keepdim=True).float()
        is_blind = largest.isneginf()
        self.is_blind = q.new_empty((*q.shape[:2], self.heads, 1), dtype=torch.float32)
        self.is_blind.copy_(is_blind.transpose(1, 2))
        return (mask - largest).half().masked_fill_(is_blind, 0)

    def points(self, rows: list[Tensor], mask: Any, is_causal: bool, *operands: Tensor) -> Tensor:
        """Returns the heads' points (batch, queries, columns). The mask is from `masked`."""
        with without_autocast(rows[0]):
            sums = functional.scaled_dot_product_attention(
                *rows, mask, self.dropout, is_causal=is_causal, scale=1.0
            )
        found: Tensor = _record_points(self, sums, *operands, self.curvature.source)
        return found

    def grid(self, q: Tensor, tokens: int, is_packed: bool = True) -> Grid:
        return grid_of(q.shape[0] * tokens * self.heads, q.shape[2] // self.heads, is_packed)

    def gradient(self, by_log_kappa: Any) -> Tensor | None:
        return None if self.curvature.source is None else self.curvature.gradient(by_log_kappa)


class _Rows(torch.autograd.Function):
    @staticmethod
    def forward(ctx: Any, call: HalfAttention, *operands: Any) -> Any:
        q, k, v, gain, _ = operands
        heads, width = call.heads, q.shape[2] // call.heads
        columns = aligned(width + SPLIT_COLUMNS)
        rows = [x.new_empty((*x.shape[:2], heads, columns), dtype=torch.float16) for x in (q, k, v)]
        if call.dropout == 0:
            call.centres = q.new_empty((q.shape[0], heads, width + 1), dtype=torch.float32)
        found = measured(call.curvature.value, heads, q, k, v, gain, *rows, call.centres)

        ctx.call = call
        ctx.save_for_backward(q, k, v, gain)
        ctx.mark_non_differentiable(found)
        ctx.set_materialize_grads(False)
        return found, *(x.transpose(1, 2) for x in rows)

    @staticmethod
    def backward(ctx: Any, _: None, *arriving: Tensor) -> Any:
        call = ctx.call
        largest, call.largest_gradients = call.largest_gradients, None
        if largest is None:  # the formula has given all gradients
            return (None,) * 6
        if needs_formula(arriving[0]):
            return None, *_by_operands(ctx, largest, arriving)

        q, k, v, gain = ctx.saved_tensors
        queries, keys, values = (x.transpose(1, 2) for x in arriving)
        by_q, by_k, by_v = (x.new_empty(x.shape) for x in (q, k, v))
        kappa, by_gain = call.curvature.value, gain.new_empty(())
        grid = call.grid(q, max(q.shape[1], k.shape[1]))
        sums = partial_sums(q, grid, kappa, has_weight=True)
        launch(
            "attention.half_rows_gradient", q, grid,
            q=q, k=k, v=v, gain=gain, kappa=kappa, queries=queries, keys=keys, values=values,
            largest=largest, by_q=by_q, by_k=by_k, by_v=by_v, sums=sums,
            sequences=q.shape[0], query_tokens=q.shape[1], key_tokens=k.shape[1], heads=call.heads,
        )  # fmt: skip
        return (
            None,
            by_q,
            by_k,
            by_v,
            by_gain,
            call.gradient(add_up(sums, kappa, by_weight=by_gain)),
        )


class _Points(torch.autograd.Function):
    """The operands after the sums are those of the formula, which gives second derivatives."""

    @staticmethod
    def forward(ctx: Any, call: HalfAttention, sums: Tensor, *operands: Any) -> Tensor:
        q, is_operand = operands[0], call.dtype is not torch.float32
        width = q.shape[2] + call.heads
        shape = *q.shape[:2], operand_width(width) if is_operand else width
        points: Tensor = q.new_empty(shape, dtype=call.dtype)
        launch(
            "attention.half_heads", q, call.grid(q, q.shape[1], is_operand),
            weighted=sums.transpose(1, 2), centres=call.centres, is_blind=call.is_blind,
            kappa=call.curvature.value, points=points, heads=call.heads, tokens=q.shape[1],
        )  # fmt: skip
        ctx.call = call
        ctx.save_for_backward(sums, *operands[:-1])
        return points

    @staticmethod
    def backward(ctx: Any, arriving: Tensor) -> Any:
        call, (sums, *operands) = ctx.call, ctx.saved_tensors
        if needs_formula(arriving):
            if call.dropout > 0:
                by_sums, by_source = _by_sums(ctx, sums, operands[0], arriving)
                return None, by_sums, None, None, None, None, by_source
            inputs, wanted = (*operands, call.curvature.source), ctx.needs_input_grad[2:]
            found = gradients_by_formula(call.formula, inputs, wanted, arriving)
            return None, torch.zeros_like(sums), *found  # cuDNN's backward pass fails with None

        # The first launch finds each head's largest gradient, and the second one writes them.
        q, kappa, weighted = operands[0], call.curvature.value, sums.transpose(1, 2)
        grid, largest = call.grid(q, q.shape[1]), q.new_zeros(sums.shape[:2], dtype=torch.float32)
        by_weighted = q.new_empty(weighted.shape, dtype=torch.float16)
        partial = partial_sums(q, grid, kappa)
        if not has_gpu_kernel(arriving):  # a copy materialises lazy zeros and signs
            arriving = arriving.clone()
        for result in (None, by_weighted):
            launch(
                "attention.half_heads_gradient", q, grid,
                weighted=weighted, centres=call.centres, is_blind=call.is_blind, kappa=kappa,
                arriving=arriving, largest=largest, by_weighted=result, sums=partial,
                heads=call.heads, tokens=q.shape[1],
            )  # fmt: skip
        call.largest_gradients = largest
        by_source = call.gradient(add_up(partial, kappa))
        return None, by_weighted.transpose(1, 2), None, None, None, None, by_source


# The formula of a whole call would draw another dropout mask. So with dropout, a recorded or
# batched backward pass uses a formula for each step, and PyTorch's backward pass between them.


def _scales(largest: Tensor) -> Tensor:
    """Returns factors (batch, heads, 1, 1) that bring each head's largest gradient to 8."""
    return 8 / largest.clamp_min(1e-30)[:, :, None, None]


def _by_sums(ctx: Any, sums: Tensor, q: Tensor, arriving: Tensor) -> list[Tensor | None]:
    """Returns the scaled gradient with respect to the sums, and that of the curvature's source."""
    call = ctx.call
    width = q.shape[2] // call.heads

    def formula(sums: Tensor, source: Tensor | None) -> Tensor:
        total = sums[..., : width + 1].roll(1, -1).transpose(1, 2)
        total = total if call.is_blind is None else total * (1 - call.is_blind)
        points = normalize(total, call.curvature.with_source(source)).flatten(2)
        return points if call.dtype is torch.float32 else as_operand(points, call.dtype, call.heads)

    with torch.no_grad():
        inputs, wanted = (sums.float(), call.curvature.source), (True, ctx.needs_input_grad[-1])
        found: Any = gradients_by_formula(formula, inputs, wanted, arriving)
        call.largest_gradients = found[0].abs().amax((2, 3))
        by_sums = (found[0] * _scales(call.largest_gradients)).half()
    return _undifferentiable((by_sums, found[1]), arriving, sums)


def _by_operands(ctx: Any, largest: Tensor, arriving: tuple[Tensor, ...]) -> list[Tensor | None]:
    """Returns the gradients with respect to q, k, v, the gain and the curvature's source."""
    call, columns = ctx.call, arriving[0].shape[-1]

    def rows(x: Tensor, curvature: Curvature, *factors_of_time: float) -> Tensor:
        space = x.float().unflatten(2, (call.heads, -1)).transpose(1, 2)
        times = lift_formula(curvature, space)[..., :1] * space.new_tensor(factors_of_time)
        found = torch.cat((space, times), -1)
        return functional.pad(found, (0, columns - found.shape[-1]))

    # The gradient reaches a time through the columns that hold its high part.
    def formula(q: Tensor, k: Tensor, v: Tensor, gain: Tensor, source: Any) -> tuple[Tensor, ...]:
        own = call.curvature.with_source(source)
        return rows(q, own, -1, -1) * gain, rows(k, own, 1, 0, 1), rows(v, own, 1)

    inputs = *ctx.saved_tensors, call.curvature.source
    with torch.no_grad():
        unscaled = [x / _scales(largest) for x in arriving]
        found = gradients_by_formula(formula, inputs, ctx.needs_input_grad[1:], unscaled)
    return _undifferentiable(found, *arriving, *inputs)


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


def _undifferentiable(gradients: tuple[Tensor | None, ...], *sources: Any) -> list[Tensor | None]:
    """Makes it an error to differentiate gradients that depend on the sources, as it is with
    PyTorch's fused attention."""
    if not torch.is_grad_enabled():
        return list(gradients)
    return [None if x is None else _Undifferentiable.apply(x, *sources) for x in gradients]


# These skip the `torch.func` wrapper of `apply`, as `_fused` does.
_record_rows = super(torch.autograd.Function, _Rows).apply  # type: ignore[attr-defined,unused-ignore]
_record_points = super(torch.autograd.Function, _Points).apply  # type: ignore[attr-defined,unused-ignore]
