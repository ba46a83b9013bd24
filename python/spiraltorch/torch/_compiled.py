"""The core's geometry as custom operations, which `torch.compile` keeps in one graph. Eager calls
bypass them, because their dispatch costs more than a small operation."""

# mypy: disable-error-code="untyped-decorator"

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import torch

from .. import _bridge
from ._functions import evaluate, gradients, laid_out
from ._operands import layout_of

if TYPE_CHECKING:
    from collections.abc import Sequence


def _call(name: str, rim: float | None, curvature: float, operands: Sequence[torch.Tensor]) -> Any:
    operation = name, rim, curvature, layout_of(name, rim is None, *(x.shape for x in operands))
    return operation, laid_out(operation, operands)


# PyTorch before 2.7 cannot infer a schema from these annotations.
_ARGUMENTS = "str name, float? rim, float curvature, Tensor[] operands"


@torch.library.custom_op(
    "spiraltorch::geometry", mutates_args=(), schema=f"({_ARGUMENTS}) -> Tensor"
)
def geometry(
    name: str, rim: float | None, curvature: float, operands: list[torch.Tensor]
) -> torch.Tensor:
    """Applies an operation of the ball with this rim, or of the hyperboloid if `rim` is None."""
    if operands[0].ndim == 3:  # a batch for `dist_matrix`; the batch size is dynamic
        batch = zip(*operands, strict=True)
        return torch.stack([evaluate(*_call(name, rim, curvature, own)) for own in batch])
    return evaluate(*_call(name, rim, curvature, operands))


@torch.library.custom_op(
    "spiraltorch::geometry_backward",
    mutates_args=(),
    schema=f"({_ARGUMENTS}, bool[] wanted, Tensor grad_output) -> Tensor[]",
)
def _geometry_backward(
    name: str,
    rim: float | None,
    curvature: float,
    operands: list[torch.Tensor],
    wanted: list[bool],
    grad_output: torch.Tensor,
) -> list[torch.Tensor]:
    """Returns the requested gradients with respect to the operands."""

    def of_matrices(own_grad_output: torch.Tensor, *own: torch.Tensor) -> list[torch.Tensor]:
        operation, given = _call(name, rim, curvature, own)
        found = gradients(operation, given, wanted, own_grad_output)
        return [gradient for gradient in found if gradient is not None]

    if grad_output.ndim < 3:
        return of_matrices(grad_output, *operands)
    batch = [of_matrices(*own) for own in zip(grad_output, *operands, strict=True)]
    return [torch.stack(parts) for parts in zip(*batch, strict=True)]


@geometry.register_fake
def _empty_result(name: str, rim: Any, curvature: Any, operands: Any) -> Any:
    if operands[0].ndim == 3:
        return operands[0].new_empty((*operands[0].shape[:2], operands[1].shape[1]))
    return operands[0].new_empty(_bridge.result_shape(name, operands))


@_geometry_backward.register_fake
def _empty_gradients(
    name: str, rim: Any, curvature: Any, operands: Any, wanted: Any, grad_output: Any
) -> Any:
    return [
        x.new_empty(x.shape) for x, is_wanted in zip(operands, wanted, strict=True) if is_wanted
    ]


def _save(ctx: Any, inputs: Any, output: Any) -> None:
    *ctx.call, operands = inputs
    ctx.wanted = [x.requires_grad for x in operands]
    ctx.save_for_backward(*operands)


def _backward(ctx: Any, grad_output: torch.Tensor) -> Any:
    found = iter(_geometry_backward(*ctx.call, list(ctx.saved_tensors), ctx.wanted, grad_output))
    return None, None, None, [next(found) if is_wanted else None for is_wanted in ctx.wanted]


geometry.register_autograd(_backward, setup_context=_save)
