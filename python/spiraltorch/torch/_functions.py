"""Operations of the core as functions of PyTorch, with the core's gradients."""

from __future__ import annotations

import functools
import operator
from typing import TYPE_CHECKING, Any

import torch
from torch.autograd import forward_ad

from .. import _bridge
from .._core import (  # type: ignore[attr-defined]
    Tensor,
    Unsupported,
    _torch_backward,
    _torch_forward,
)
from . import _internals
from ._curvature_gradient import curvature_gradient, radial_parts
from ._formulas import by_formula
from ._internals import version_of
from ._native import call, dense, gpu_of
from ._operands import layout_of
from ._recomputation import gradients_by_formula, needs_formula

if TYPE_CHECKING:
    from collections.abc import Sequence

    from ._operands import Layout

    # The name, the ball's rim, the curvature, and the layout if one kernel computes the operation.
    Call = tuple[str, float | None, float, Layout | None]

_RADIAL = ("expmap0", "logmap0", "project")  # in the ball they only change norms
HAS_CUSTOM_OPS = hasattr(torch.library, "custom_op")  # from PyTorch 2.4 on


def is_compiling() -> bool:
    """Whether `torch.compile` traces this call, and can use the custom operations."""
    return bool(HAS_CUSTOM_OPS and torch.compiler.is_compiling())


def _refuse_tangents(name: str, what: str, *tensors: Any) -> None:
    """Raises an error for forward-mode dual tensors, whose tangents the core would ignore. They
    need not have `requires_grad` set."""
    for x in tensors:
        if isinstance(x, torch.Tensor) and forward_ad.unpack_dual(x).tangent is not None:
            raise Unsupported(
                f"[{name}] {what}: got a dual tensor of forward mode, expected one without a "
                "tangent: use backward() for gradients, or detach() it"
            )


def laid_out(operation: Call, operands: Sequence[torch.Tensor]) -> Sequence[torch.Tensor]:
    """Returns the operands in the layout that `evaluate` and `gradients` expect."""
    layout = operation[3]
    if layout is None:
        return operands
    return [
        dense(x.expand(shape) if is_expanded else x)
        for x, shape, is_expanded in zip(operands, *layout[1:], strict=True)
    ]


def evaluate(operation: Call, operands: Sequence[torch.Tensor]) -> torch.Tensor:
    name, rim, curvature, layout = operation
    if layout is None:
        space = _bridge.space_of(rim, curvature)
        result: torch.Tensor = call(lambda own: (_bridge.run(space, name, own),), operands)[0]
        return result
    result = operands[0].new_empty(layout.result)
    _torch_forward(gpu_of(result), name, rim, curvature, operands, result)
    return result


def _is_faster_with_result(name: str, x: torch.Tensor) -> bool:
    """Whether the backward pass saves a large matrix product by reading the result."""
    return name == "dist_matrix" and x.is_cpu and x.shape[1] >= 128


def gradients(
    operation: Call,
    operands: Sequence[torch.Tensor],
    wanted: Sequence[bool],
    grad_output: torch.Tensor,
    result: torch.Tensor | None = None,
) -> list[torch.Tensor | None]:
    """Returns the gradients with respect to the operands, or None for those not wanted. They are
    not summed over broadcast axes."""
    name, rim, curvature, layout = operation
    if layout is None or (name == "dist_matrix" and rim is None and grad_output.is_cuda):
        space = _bridge.space_of(rim, curvature)

        def run(own: list[Tensor]) -> list[Tensor | None]:
            return _bridge.gradients(space, name, own[:-1], own[-1], wanted)

        return call(run, (*operands, grad_output))
    found = [
        grad_output.new_empty(shape) if is_wanted else None
        for shape, is_wanted in zip(layout.gradients, wanted, strict=True)
    ]
    if result is not None and _is_faster_with_result(name, operands[0]):
        operands = (*operands, result)
    _torch_backward(gpu_of(grad_output), name, rim, curvature, operands, dense(grad_output), found)
    return found


def _with_curvature_gradient(
    operation: Call,
    operands: Sequence[torch.Tensor],
    wanted: Sequence[bool],
    grad_output: torch.Tensor,
    result: torch.Tensor | None,
) -> list[Any]:
    """Returns the gradient with respect to the curvature, then those of the wanted operands.
    Passing `result` saves a forward pass."""
    name, rim, curvature, layout = operation
    if name in _RADIAL and rim and layout and not wanted[0] and operands[0].shape[-1] > 1:
        norms, along = radial_parts(operands[0], grad_output, name != "expmap0")
        on_ray = name, rim, curvature, layout_of(name, False, norms.shape)
        return [_with_curvature_gradient(on_ray, [norms], wanted, along, None)[0], None]

    powers = _bridge.OPERATIONS[name]
    needed = [bool(n) or is_wanted for n, is_wanted in zip(powers.operands, wanted, strict=True)]
    found = gradients(operation, operands, needed, grad_output, result)
    if result is None:
        result = evaluate(operation, operands) if powers.result else grad_output
    slope = curvature_gradient(name, curvature, (*operands, result), (*found, grad_output))
    return [
        slope,
        *(by if is_wanted else None for by, is_wanted in zip(found, wanted, strict=True)),
    ]


def _recomputed(
    operation: Call, dtype: torch.dtype, curvature: Any, *operands: torch.Tensor
) -> torch.Tensor:
    """Evaluates the formula at the forward pass's curvature, which an optimiser step may have
    changed since."""
    name, rim, value, _ = operation
    if isinstance(curvature, torch.Tensor):
        curvature = curvature - curvature.detach() + value
    return by_formula(name, rim, curvature, operands).to(dtype)


class _Apply(torch.autograd.Function):
    @staticmethod
    def forward(ctx: Any, operation: Call, curvature: Any, *operands: torch.Tensor) -> torch.Tensor:
        ctx.call = operation, curvature  # not a saved tensor: `operation` keeps the old value
        given = laid_out(operation, operands)
        is_copied = any(map(operator.is_not, given, operands))
        ctx.save_for_backward(*operands, *(given if is_copied else ()))
        result = evaluate(operation, given)
        # The result is not a saved tensor, so the caller may modify it. It is then recomputed.
        is_kept = ctx.needs_input_grad[1] or _is_faster_with_result(operation[0], given[0])
        ctx.result = (result.detach(), version_of(result)) if is_kept else None
        return result

    @staticmethod
    def backward(ctx: Any, grad_output: torch.Tensor) -> Any:
        operation, curvature = ctx.call
        saved, wanted = ctx.saved_tensors, ctx.needs_input_grad[2:]
        operands, given = saved[: len(wanted)], saved[-len(wanted) :]
        if _internals.is_forward_mode():
            _refuse_tangents(operation[0], "gradient", grad_output)

        (result, version), ctx.result = ctx.result or (None, 0), None
        if needs_formula(grad_output):
            formula = functools.partial(_recomputed, operation, grad_output.dtype)
            inputs = curvature, *operands
            return None, *gradients_by_formula(
                formula, inputs, ctx.needs_input_grad[1:], grad_output
            )

        if operation[3] is not None:  # hooks may have changed the operands' strides
            given = [x.contiguous() for x in given]
        result = result if result is not None and version_of(result) == version else None
        if not ctx.needs_input_grad[1]:
            return None, None, *gradients(operation, given, wanted, grad_output, result)
        slope, *found = _with_curvature_gradient(operation, given, wanted, grad_output, result)
        return None, torch.full_like(curvature, slope), *found


_record = _internals.recorder_of(_Apply)


def apply(
    name: str,
    rim: float | None,
    curvature: float | torch.Tensor,
    layout: Layout | None,
    operands: Sequence[torch.Tensor],
) -> torch.Tensor:
    """Applies an operation of the core, through autograd if PyTorch records it."""
    if _internals.is_forward_mode():
        _refuse_tangents(name, "operand", *operands)
        _refuse_tangents(name, "curvature", curvature)
    value = curvature.item() if isinstance(curvature, torch.Tensor) else curvature
    operation = name, rim, value, layout
    if not torch.is_grad_enabled():
        return evaluate(operation, laid_out(operation, operands))
    result: torch.Tensor = _record(operation, curvature, *operands)
    return result
