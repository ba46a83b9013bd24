"""Gradients by recomputing a formula, for backward passes that have to be differentiable.

Autograd takes the result of a kernel, or of a backward pass that is written by hand, for a
constant. With `create_graph=True` such a pass therefore evaluates the formula again, and lets
autograd differentiate that.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import torch
from torch import Tensor

from . import _internals
from ._modes import is_eager

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence


def needs_formula(grad_output: Tensor) -> bool:
    """Returns whether this backward pass is recorded or has batched gradients, as in a vectorised
    Jacobian. Batched gradients have no storage for a kernel and allow no in-place operations."""
    if torch.compiler.is_compiling():
        return False
    return bool(torch.is_grad_enabled() or not _internals.has_storage(grad_output))


def _alias(x: Tensor) -> Tensor:
    """Returns a view of x whose gradient excludes the paths through other inputs that depend on
    x."""
    return x.view_as(x) if x.requires_grad else x.detach().requires_grad_()


def gradients_by_formula(
    formula: Callable[..., Any], inputs: Sequence[Any], is_wanted: Sequence[bool], grad_output: Any
) -> tuple[Tensor | None, ...]:
    """The gradients of `formula(*inputs)` with respect to the wanted inputs, and None for others.

    `is_wanted` comes from `ctx.needs_input_grad`. The `requires_grad` of a saved input would be
    wrong if the caller has changed it since the forward pass, as `detach_()` does.
    """
    is_recorded = torch.is_grad_enabled()
    with torch.enable_grad():
        views = [_alias(x) if wanted else x for x, wanted in zip(inputs, is_wanted, strict=True)]
        results = formula(*views)

    # If there are several results, some may be constants.
    if not isinstance(results, Tensor):
        pairs = [(y, g) for y, g in zip(results, grad_output, strict=True) if y.requires_grad]
        results, grad_output = zip(*pairs, strict=True)
    leaves = [x for x, wanted in zip(views, is_wanted, strict=True) if wanted]
    options = {"create_graph": is_recorded, "allow_unused": True}
    found = iter(torch.autograd.grad(results, leaves, grad_output, **options))
    return tuple(next(found) if wanted else None for wanted in is_wanted)


class _Recomputed(torch.autograd.Function):
    @staticmethod
    def forward(ctx: Any, formula: Any, *inputs: Any) -> Any:
        ctx.formula = formula
        ctx.others = [None if isinstance(x, Tensor) else x for x in inputs]
        ctx.save_for_backward(*(x if isinstance(x, Tensor) else None for x in inputs))
        return formula(*inputs)

    @staticmethod
    def backward(ctx: Any, grad_output: Tensor) -> Any:
        pairs = zip(ctx.saved_tensors, ctx.others, strict=True)
        inputs = [other if saved is None else saved for saved, other in pairs]
        return None, *gradients_by_formula(
            ctx.formula, inputs, ctx.needs_input_grad[1:], grad_output
        )


def recomputed(formula: Callable[..., Tensor], *inputs: Any) -> Tensor:
    """Returns `formula(*inputs)` in an eager call, and saves only the inputs for the backward
    pass."""
    result: Tensor = _Recomputed.apply(formula, *inputs)
    return result


class _SecondDerivative(torch.autograd.Function):
    @staticmethod
    def forward(ctx: Any, result: Tensor, formula: Any, *inputs: Tensor | None) -> Tensor:
        ctx.formula = formula
        ctx.save_for_backward(*inputs)
        return result.detach()

    @staticmethod
    def backward(ctx: Any, grad_output: Tensor) -> Any:
        if torch.is_grad_enabled():  # PyTorch's own backward pass takes batched gradients
            inputs, wanted = ctx.saved_tensors, ctx.needs_input_grad[2:]
            return None, None, *gradients_by_formula(ctx.formula, inputs, wanted, grad_output)
        return grad_output, *(None for _ in ctx.needs_input_grad[1:])


def with_second_derivative(
    result: Tensor, formula: Callable[..., Tensor], *inputs: Tensor | None
) -> Tensor:
    """Adds a second derivative to `result`, which comes from a PyTorch operation that has only a
    first derivative. The value of `result` must be `formula(*inputs)`."""
    if not (result.requires_grad and is_eager()) or _internals.is_forward_mode():
        return result
    wrapped: Tensor = _SecondDerivative.apply(result, formula, *inputs)
    return wrapped
