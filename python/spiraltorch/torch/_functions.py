"""Operations of the core as functions of PyTorch, with the core's gradients."""

# mypy: disable-error-code="import-not-found, misc"

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import torch
from torch.autograd import forward_ad

from .. import _bridge
from .._core import DeviceError, DTypeError, InvalidArgument, Tensor, Unsupported
from ._native import call

if TYPE_CHECKING:
    from collections.abc import Sequence

    Space = _bridge.Space

HAS_CUSTOM_OPS = hasattr(torch.library, "custom_op")  # from PyTorch 2.4 on


def is_compiling() -> bool:
    """Whether `torch.compile` traces this call, and can use the custom operations."""
    return bool(HAS_CUSTOM_OPS and torch.compiler.is_compiling())


def checked(name: str, x: Any) -> torch.Tensor:
    """x in float32 or float64, or one clear sentence for what the core cannot take."""
    if not isinstance(x, torch.Tensor):
        raise TypeError(f"[{name}] operand: got {type(x).__name__}, expected a torch.Tensor")
    if not is_compiling() and torch._C._functorch.peek_interpreter_stack() is not None:
        raise Unsupported(
            f"[{name}] torch.func transformations are not supported: call this "
            "with whole batches, and use backward() for gradients"
        )
    if x.layout is not torch.strided:
        raise InvalidArgument(
            f"[{name}] the layout {x.layout} is not supported: pass a dense tensor (x.to_dense())"
        )
    if x.dtype in (torch.float16, torch.bfloat16):
        x = x.float()
    if x.dtype is not torch.float32 and x.dtype is not torch.float64:
        raise DTypeError(
            f"[{name}] operand: got {x.dtype}, expected a floating-point tensor (x.float())"
        )
    if not (x.is_cpu or x.is_cuda):
        raise DeviceError(
            f"[{name}] the tensor is on {x.device}: move it to the CPU (x.cpu()) or to CUDA"
        )
    return x


def is_transformed(x: torch.Tensor) -> bool:
    """Whether `torch.func`, forward mode or tracing follows x, which the core would escape."""
    return (
        torch._C._functorch.peek_interpreter_stack() is not None
        or forward_ad.unpack_dual(x).tangent is not None
        or torch._C._is_tracing()
    )


def _refuse_tangents(name: str, what: str, *tensors: torch.Tensor) -> None:
    """Forward mode needs no `requires_grad`, and the core sees values alone."""
    for x in tensors:
        if forward_ad.unpack_dual(x).tangent is not None:
            raise Unsupported(
                f"[{name}] {what}: got a dual tensor of forward mode, expected one without a "
                "tangent: use backward() for gradients, or detach() it"
            )


def _space_at(rim: float | None, curvature: float | torch.Tensor) -> Space:
    value = curvature.item() if isinstance(curvature, torch.Tensor) else curvature
    return _bridge.space_of(rim, value)


class _Gradients(torch.autograd.Function):
    """The backward pass, where PyTorch records it for a second derivative."""

    @staticmethod
    def forward(ctx: Any, make: Any, *inputs: Any) -> Any:
        return make()

    @staticmethod
    def backward(ctx: Any, *arriving: Any) -> Any:
        raise Unsupported(
            "[spiraltorch.torch] second derivative: got a gradient of a gradient, expected first "
            "derivatives: leave out create_graph, or write this operation in PyTorch's own"
        )


class _Apply(torch.autograd.Function):
    @staticmethod
    def forward(
        ctx: Any,
        rim: float | None,
        name: str,
        curvature: float | torch.Tensor,
        *operands: torch.Tensor,
    ) -> torch.Tensor:
        space = _space_at(rim, curvature)  # here, since a traced function calls nothing else again
        ctx.call = space, name, curvature  # not saved: `space` has its value, should it change
        ctx.save_for_backward(*operands)
        result = evaluate(space, name, operands)
        return result.clone() if torch.jit.is_tracing() else result

    @staticmethod
    def backward(ctx: Any, arriving: torch.Tensor) -> Any:
        space, name, curvature = ctx.call
        operands = ctx.saved_tensors
        wanted = ctx.needs_input_grad[2:]
        _refuse_tangents(name, "gradient", arriving)

        def make() -> tuple[torch.Tensor | None, ...]:
            return gradients(space, name, (curvature, *operands), wanted, arriving)

        if torch.is_grad_enabled():
            return None, None, *_Gradients.apply(make, arriving, curvature, *operands)
        return None, None, *make()


def evaluate(space: Space, name: str, operands: Sequence[torch.Tensor]) -> torch.Tensor:
    result: torch.Tensor = call(lambda own: (_bridge.run(space, name, own),), operands)[0]
    return result


def gradients(
    space: Space, name: str, inputs: Sequence[Any], wanted: Sequence[bool], arriving: torch.Tensor
) -> tuple[torch.Tensor | None, ...]:
    """By the inputs, which are the curvature and the operands; None where not wanted."""
    slope = 0.0

    def run(own: list[Tensor]) -> list[Tensor | None]:
        nonlocal slope
        found, slope = _bridge.gradients(space, name, own[:-1], own[-1], wanted[1:], wanted[0])
        return found

    by_operands = call(run, (*inputs[1:], arriving))
    return torch.full_like(inputs[0], slope) if wanted[0] else None, *by_operands


def apply(
    rim: float | None,
    name: str,
    curvature: float | torch.Tensor,
    operands: tuple[torch.Tensor, ...],
) -> torch.Tensor:
    """An operation on matrices, which PyTorch is told of where it records anything."""
    _refuse_tangents(name, "operand", *operands)
    tracked = any(x.requires_grad for x in operands)
    if isinstance(curvature, torch.Tensor):
        _refuse_tangents(name, "curvature", curvature)
        tracked = tracked or curvature.requires_grad
    if not (tracked and torch.is_grad_enabled()) and not torch.jit.is_tracing():
        return evaluate(_space_at(rim, curvature), name, operands)
    result: torch.Tensor = _Apply.apply(rim, name, curvature, *operands)
    return result


def rows_of(name: str, operands: tuple[torch.Tensor, ...]) -> tuple[list[torch.Tensor], torch.Size]:
    """The operands as matrices of equally many rows, and the axes that these rows stand for. Points
    are along the last axis, the others are broadcast."""
    first = operands[0]
    if all(x.ndim == 2 and x.shape[0] == first.shape[0] for x in operands):
        return list(operands), first.shape[:-1]
    try:
        leading = torch.broadcast_shapes(*(x.shape[:-1] for x in operands))
    except RuntimeError as error:
        shapes = ", ".join(str(tuple(x.shape)) for x in operands)
        raise InvalidArgument(
            f"[{name}] operands: got shapes {shapes}, which do not fit"
        ) from error
    count = leading.numel()
    out = []
    for x in operands:
        width = x.shape[-1] if x.ndim else 1
        if count and x.numel() == width:
            out.append(x.reshape(1, width))  # repeated by the core
        else:
            out.append(x.expand(*leading, width).reshape(count, width))
    if count != 1 and all(x.shape[0] == 1 for x in out):
        out[0] = out[0].expand(count, -1)
    return out, leading
