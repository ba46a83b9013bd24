"""Multi-head attention in float16 on a GPU, where PyTorch's fastest kernels compute it.

One kernel writes the rows for PyTorch's attention, and another scales its sums onto the
hyperboloid. `half_formula` has the same steps in PyTorch's operations, and explains the carrier.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, NamedTuple

import torch
from torch import Tensor

from ... import _internals
from ..._launch.gpu import Grid, Kappa, add_up, grid_of, launch, partial_sums
from ..._recomputation import gradients_by_formula, needs_formula
from ..products import SPLIT_COLUMNS, Padded, aligned, padded_formula, padded_width
from . import half_formula
from .half_formula import Mask
from .options import LONGEST_FLOAT16_ROW, Options

if TYPE_CHECKING:
    from collections.abc import Callable


def _grid(q: Tensor, tokens: int, is_packed: bool = True) -> Grid:
    return grid_of(q.shape[0] * tokens * q.shape[2], q.shape[3], is_packed)


def measured(kappa: Kappa, q: Tensor, k: Tensor, v: Tensor, gain: Tensor, **memory: Any) -> Tensor:
    """Returns the largest squared norms in q, k and v (batch, tokens, heads, n), the gain and κ.

    With `memory`, the kernel also writes the `queries`, `keys` and `values` in float16 and the
    values' `centres`, given the index of each head's `reference` key.
    """
    memory = memory or dict.fromkeys(("queries", "keys", "values", "centres", "reference"))
    found = q.new_zeros((5,), dtype=torch.float32)
    grid = _grid(q if q.shape[3] >= v.shape[3] else v, max(q.shape[1], k.shape[1]))
    launch(
        "attention.half_rows", q, grid,
        q=q.flatten(2), k=k.flatten(2), v=v.flatten(2), gain=gain, kappa=kappa, found=found,
        **memory,
        sequences=q.shape[0], query_tokens=q.shape[1], key_tokens=k.shape[1], heads=q.shape[2],
    )  # fmt: skip
    return found


class Rows(NamedTuple):
    """The result of the first kernel. The rows are (batch, heads, tokens, columns)."""

    mask: Mask | None
    measured: Tensor
    centres: Tensor  # (batch, heads, 1 + n)
    carrier: Tensor
    queries: Tensor
    keys: Tensor
    values: Tensor


class Call(NamedTuple):
    """One call of attention, whose operands are spatial coordinates (batch, tokens, heads, n).

    Attributes
    ----------
    options : Options
        Their route's curvature is a result of `Curvature.on_gpu`.
    padded_type : torch.dtype or None
        The type of a result that is `Padded`, or None for points in float32.
    formula : callable
        Maps q, k, v, the gain and the curvature's source to the result, without dropout.
    """

    options: Options
    padded_type: torch.dtype | None
    formula: Callable[..., Tensor]

    def rows(self, q: Tensor, k: Tensor, v: Tensor) -> Rows:
        options, mask = self.options, half_formula.prepared(self.options.mask)
        return Rows(
            mask, *_record_rows(self, mask, q, k, v, options.gain, options.route.curvature.source)
        )

    def points(self, rows: Rows, q: Tensor, k: Tensor, v: Tensor) -> Tensor | Padded:
        """Returns the heads' points (batch, queries, columns)."""
        options = self.options
        sums = half_formula.fused_sums((rows.queries, rows.keys, rows.values), rows.mask, options)
        inputs = sums, rows.carrier, q, k, v, options.gain, options.route.curvature.source
        points: Tensor = _record_points(self, rows, *inputs)
        return points if self.padded_type is None else Padded(points)

    def grad_source(self, grad_log_kappa: Any) -> Tensor | None:
        curvature = self.options.route.curvature
        return None if curvature.source is None else curvature.gradient(grad_log_kappa)


class _Rows(torch.autograd.Function):
    @staticmethod
    def forward(ctx: Any, call: Call, mask: Mask | None, *inputs: Any) -> Any:
        q, k, v, gain, _ = inputs
        batch, _, heads, width = q.shape
        columns = aligned(width + SPLIT_COLUMNS + (mask is not None))
        rows = [x.new_empty((*x.shape[:3], columns), dtype=torch.float16) for x in (q, k, v)]
        queries, keys, values = rows
        centres = q.new_empty((batch, heads, width + 1), dtype=torch.float32)
        reference = None
        if mask is not None:  # kernels take only floating-point tensors
            reference = q.new_empty((batch, heads), dtype=torch.float64).copy_(mask.reference)
        found = measured(
            call.options.route.curvature.value, q, k, v, gain,
            queries=queries, keys=keys, values=values, centres=centres, reference=reference,
        )  # fmt: skip

        ctx.call = call
        ctx.save_for_backward(q, k, v, gain)
        ctx.mark_non_differentiable(found, centres)
        ctx.set_materialize_grads(False)
        carrier = centres.new_empty((batch, heads))
        return found, centres, carrier, *[x.transpose(1, 2) for x in rows]

    @staticmethod
    def backward(ctx: Any, _: None, __: None, scales: Tensor | None, *grad_outputs: Tensor) -> Any:
        if scales is None:  # the formula has given all gradients
            return (None,) * 7
        grad_queries, grad_keys, grad_values = grad_rows = [x.transpose(1, 2) for x in grad_outputs]
        if needs_formula(grad_outputs[0]):
            return None, None, *_rows_backward_by_formula(ctx, scales, grad_rows)

        call, (q, k, v, gain) = ctx.call, ctx.saved_tensors
        grad_q, grad_k, grad_v = q.new_empty(q.shape), k.new_empty(k.shape), v.new_empty(v.shape)
        kappa, grad_gain = call.options.route.curvature.value, gain.new_empty(())
        grid = _grid(q, max(q.shape[1], k.shape[1]))
        sums = partial_sums(q, grid, kappa, has_weight=True)
        launch(
            "attention.half_rows_gradient", q, grid,
            q=q.flatten(2), k=k.flatten(2), v=v.flatten(2), gain=gain, kappa=kappa,
            grad_queries=grad_queries, grad_keys=grad_keys, grad_values=grad_values,
            scales=scales, grad_q=grad_q, grad_k=grad_k, grad_v=grad_v, sums=sums,
            sequences=q.shape[0], query_tokens=q.shape[1], key_tokens=k.shape[1], heads=q.shape[2],
        )  # fmt: skip
        grad_source = call.grad_source(add_up(sums, kappa, grad_weight=grad_gain))
        return None, None, grad_q, grad_k, grad_v, grad_gain, grad_source


class _Points(torch.autograd.Function):
    """The inputs after the carrier are those of the formula, which gives second derivatives."""

    @staticmethod
    def forward(ctx: Any, call: Call, rows: Rows, sums: Tensor, _: Tensor, *inputs: Any) -> Tensor:
        q, k, v, gain, _ = inputs
        options, is_padded = call.options, call.padded_type is not None
        batch, tokens, heads, width = q.shape
        coordinates = heads * (width + 1)
        shape = batch, tokens, padded_width(coordinates) if is_padded else coordinates
        points: Tensor = q.new_empty(shape, dtype=call.padded_type or torch.float32)
        is_blind = None
        if rows.mask is not None:
            is_blind = rows.centres.new_empty((batch, tokens, heads, 1)).copy_(rows.mask.is_blind)
        launch(
            "attention.half_heads", q, _grid(q, tokens, is_padded),
            weighted=sums.transpose(1, 2), centres=rows.centres, is_blind=is_blind,
            has_dropout=options.dropout > 0, kappa=options.route.curvature.value, points=points,
            queries=rows.queries.transpose(1, 2), keys=rows.keys.transpose(1, 2),
            heads=heads, tokens=tokens, key_tokens=rows.keys.shape[2],
        )  # fmt: skip
        ctx.call = call
        ctx.save_for_backward(sums, rows.measured, rows.centres, is_blind, q, k, v, gain)
        return points

    @staticmethod
    def backward(ctx: Any, grad_output: Tensor) -> Any:
        call, options = ctx.call, ctx.call.options
        sums, found, centres, is_blind, q, k, v, gain = ctx.saved_tensors
        if needs_formula(grad_output):
            if options.dropout > 0:
                grad_sums, scales, grad_source = _points_backward_by_formula(
                    ctx, grad_output, sums, found, centres, is_blind
                )
                return None, None, grad_sums, scales, None, None, None, None, grad_source
            inputs = q, k, v, gain, options.route.curvature.source
            wanted = ctx.needs_input_grad[4:]
            gradients = gradients_by_formula(call.formula, inputs, wanted, grad_output)
            return None, None, torch.zeros_like(sums), None, *gradients  # cuDNN fails with None

        # The first launch finds each head's largest gradient, and the second one writes them.
        kappa, weighted = options.route.curvature.value, sums.transpose(1, 2)
        grid, largest = _grid(q, q.shape[1]), centres.new_zeros(sums.shape[:2])
        grad_weighted, scales = weighted.new_empty(weighted.shape), torch.empty_like(largest)
        partial = partial_sums(q, grid, kappa)
        if not options.route.reads(grad_output):
            grad_output = grad_output.clone()  # materialises lazy zeros and signs
        for result in (None, grad_weighted):
            launch(
                "attention.half_heads_gradient", q, grid,
                weighted=weighted, centres=centres, is_blind=is_blind,
                has_dropout=options.dropout > 0, kappa=kappa, grad_output=grad_output, found=found,
                largest=largest, grad_weighted=result, scales=scales, sums=partial,
                heads=q.shape[2], tokens=q.shape[1],
            )  # fmt: skip
        grad_source = call.grad_source(add_up(partial, kappa))
        return None, None, grad_weighted.transpose(1, 2), scales, *(None,) * 4, grad_source


# The formula of a whole call would draw another dropout mask. So with dropout, a recorded or
# batched backward pass uses a formula for each step, and PyTorch's backward pass between them.


def _points_backward_by_formula(
    ctx: Any, grad_output: Tensor, sums: Tensor, found: Tensor, centres: Tensor, is_blind: Any
) -> list[Tensor | None]:
    """Returns the scaled gradient of the sums, its factors, and that of the curvature's source."""
    call, (_, heads, tokens, _) = ctx.call, sums.shape
    curvature, centres = call.options.route.curvature, centres.roll(-1, -1)[:, None]
    is_blind = None if is_blind is None else is_blind != 0

    def formula(weighted: Tensor, source: Tensor | None) -> Tensor:
        own = curvature.with_source(source)
        points = half_formula.points_of(weighted, centres, is_blind, own, call.options.dropout)
        points = points.flatten(2)
        return padded_formula(points, call.padded_type, heads) if call.padded_type else points

    with torch.no_grad():
        inputs = sums.transpose(1, 2).float(), curvature.source
        wanted = True, ctx.needs_input_grad[-1]
        unscaled, grad_source = gradients_by_formula(formula, inputs, wanted, grad_output)
        q_square, k_square, v_square, gain, kappa = found
        norms = gain.abs() * (q_square + 1 / kappa).sqrt(), k_square.sqrt(), v_square.sqrt()
        lengths = (x.clamp_max(LONGEST_FLOAT16_ROW) for x in norms)
        bound = half_formula.gradient_bound(tokens, *lengths)
        grad_weighted, scales = half_formula.scaled(unscaled, bound)
    results = grad_weighted.transpose(1, 2), grad_source
    grad_sums, grad_source = half_formula.undifferentiable(results, grad_output, sums)
    return [grad_sums, scales, grad_source]


def _rows_backward_by_formula(ctx: Any, scales: Tensor, grad_rows: list[Tensor]) -> list[Any]:
    """Returns the gradients with respect to q, k, v, the gain and the curvature's source."""
    curvature = ctx.call.options.route.curvature

    # Neither the choice of the reference key nor the column for masks affects the gradients.
    def formula(q: Tensor, k: Tensor, v: Tensor, gain: Tensor, source: Any) -> tuple[Tensor, ...]:
        *rows, _ = half_formula.rows_of(q, k, v, gain, curvature.with_source(source), None)
        return tuple(rows)

    q, k, v, gain = ctx.saved_tensors
    inputs, columns = (q, k, v, gain, curvature.source), aligned(q.shape[3] + SPLIT_COLUMNS)
    with torch.no_grad():
        unscaled = [half_formula.unscaled(x.narrow(3, 0, columns), scales) for x in grad_rows]
        gradients = gradients_by_formula(formula, inputs, ctx.needs_input_grad[2:], unscaled)
    return half_formula.undifferentiable(gradients, *grad_rows, *inputs)


_record_rows = _internals.recorder_of(_Rows)
_record_points = _internals.recorder_of(_Points)
