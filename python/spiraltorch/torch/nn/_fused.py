"""Runs the core's fused kernels, which serve float32 on the CPU, in place of PyTorch's formulas."""

# mypy: disable-error-code="import-not-found, misc, no-untyped-call"

from __future__ import annotations

from typing import TYPE_CHECKING, Any, NamedTuple

import torch
from torch import Tensor
from torch.autograd import forward_ad

from ... import _core
from .._modes import is_eager
from ._precision import refuse_second_derivative

if TYPE_CHECKING:
    from collections.abc import Callable

core: Any = _core  # the stubs omit its private functions


class Fused(NamedTuple):
    """An operation with a formula and kernels, which take the same operands."""

    formula: Callable[..., Any]
    forward: Callable[..., tuple[Any, tuple[Tensor, ...]]]  # the result, and tensors to save
    backward: Callable[..., tuple[Any, ...]]  # of the result's gradients, operands and saved ones
    fits: Callable[..., bool] | None = None  # whether parameters have the shapes that kernels read


def has_kernel(*operands: Any) -> bool:
    """Whether the tensors are plain float32 memory, and nothing records what PyTorch computes."""
    if not is_eager() or forward_ad._current_level >= 0:
        return False
    return not torch._C._len_torch_dispatch_stack() and all(map(_is_readable, operands))


def _is_readable(x: Any) -> bool:
    if not isinstance(x, Tensor):
        return True
    is_plain = type(x) in (Tensor, torch.nn.Parameter) and x.is_cpu and torch._C._has_storage(x)
    is_float32 = x.dtype is torch.float32 or x.ndim == 0  # a scalar is read as a number
    return is_plain and is_float32 and x.numel() > 0 and not (x.is_neg() or x._is_zerotensor())


def run(name: str, *arguments: Any) -> Any:
    """Calls a kernel, on as many threads as PyTorch uses."""
    return getattr(core, f"_layer_{name}")(min(torch.get_num_threads(), 1024), *arguments)


def matrix(x: Tensor) -> Tensor:
    """The rows along the last axis, each of them contiguous."""
    rows = x.reshape(-1, x.shape[-1])
    return rows if rows.stride(1) == 1 else rows.contiguous()


def number(x: float | Tensor) -> float:
    return x.item() if isinstance(x, Tensor) else x


def private(x: Tensor) -> Tensor:
    """An input to save for the backward pass. The caller may change its own in place."""
    return x.clone() if torch.is_grad_enabled() and is_eager() else x


def gradient_like(x: Any, value: float) -> Tensor | None:
    """The gradient of an operand that may be a number."""
    return torch.full_like(x, value) if isinstance(x, Tensor) else None


class _Apply(torch.autograd.Function):
    @staticmethod
    def forward(ctx: Any, operation: Fused, *operands: Any) -> Any:
        result, saved = operation.forward(*operands)
        ctx.operation, ctx.others = (
            operation,
            [None if isinstance(x, Tensor) else x for x in operands],
        )
        ctx.save_for_backward(*(x if isinstance(x, Tensor) else None for x in operands), *saved)
        return result

    @staticmethod
    def backward(ctx: Any, *arriving: Tensor) -> Any:
        refuse_second_derivative()
        tensors, count = ctx.saved_tensors, len(ctx.others)
        operands = [y if x is None else x for x, y in zip(tensors, ctx.others, strict=False)]
        if has_kernel(*arriving, *tensors[:count]):
            saved = (x.contiguous() for x in tensors[count:])  # hooks may change their strides
            return None, *ctx.operation.backward(*arriving, *operands, *saved)

        # Batched gradients, as of a vectorised Jacobian, have no memory that a kernel could read.
        wanted = ctx.needs_input_grad[1:]
        leaves = [
            x.detach().requires_grad_() if w else x for x, w in zip(operands, wanted, strict=True)
        ]
        with torch.enable_grad():
            result = ctx.operation.formula(*leaves)
        inputs = [x for x, is_wanted in zip(leaves, wanted, strict=True) if is_wanted]
        found = iter(torch.autograd.grad(result, inputs, arriving, allow_unused=True))
        return None, *(next(found) if is_wanted else None for is_wanted in wanted)


# Without the wrapper for `torch.func`, which never gets here. It costs as much as a small kernel.
_record = super(torch.autograd.Function, _Apply).apply  # type: ignore[attr-defined,unused-ignore]


def by_kernel(operation: Fused, *operands: Any) -> Any:
    """For operands that `has_kernel` accepts."""
    if torch.is_grad_enabled():
        return _record(operation, *operands)
    return operation.forward(*operands)[0]


def apply(operation: Fused, *operands: Any) -> Any:
    """By the kernel where it applies, and otherwise by the formula."""
    if has_kernel(*operands) and (operation.fits is None or operation.fits(*operands)):
        return by_kernel(operation, *operands)
    return operation.formula(*operands)
