"""Chooses between the formula of an operation and its kernels.

Kernels serve float32 on the CPU in eager calls. With PyTorch's matrix product or convolution they
make one recorded function. Every other call uses the formula, and so does a backward pass that has
to be differentiable.
"""

# mypy: disable-error-code="import-not-found, misc, no-untyped-call"

from __future__ import annotations

from typing import TYPE_CHECKING, Any, NamedTuple

import torch
from torch import Tensor
from torch._C import _has_storage, _is_any_autocast_enabled, _len_torch_dispatch_stack
from torch.autograd import forward_ad

from ... import _core
from .._modes import is_eager, is_portable
from .._recomputation import gradients_by_formula

if TYPE_CHECKING:
    from collections.abc import Callable

    from ._powers import Curvature

core: Any = _core  # the stubs omit its private functions
_PLAIN_CLASSES = Tensor, torch.nn.Parameter


class Fused(NamedTuple):
    """An operation. Its operands are tensors or None, and last a value with its other settings.

    Attributes
    ----------
    formula : callable
        Maps the `Curvature` and the operands to the result.
    forward : callable
        Maps κ and the operands to the result, and tensors to save.
    backward : callable
        Maps the gradient by the result, κ, the operands and the saved tensors to the gradients by
        log κ and by the operands that are tensors.
    fits : callable or None
        Whether the kernels take these operands, whose shapes they do not check.
    """

    formula: Callable[..., Any]
    forward: Callable[..., tuple[Any, tuple[Tensor, ...]]]
    backward: Callable[..., tuple[Any, ...]]
    fits: Callable[..., bool] | None = None


def apply(operation: Fused, curvature: Curvature, *operands: Any) -> Any:
    """By the kernels where they apply, and otherwise by the formula."""
    is_readable = curvature.value is not None and has_kernel(*operands[:-1])
    if not is_readable or not (operation.fits is None or operation.fits(*operands)):
        return operation.formula(curvature, *operands)
    if torch.is_grad_enabled():
        return _record(operation, curvature, curvature.source, *operands)
    return _in_float32(operation.forward, curvature.value, *operands)[0]


def has_kernel(*tensors: Tensor | None) -> bool:
    """Whether the tensors are plain float32 memory, and nothing records what PyTorch computes."""
    if not is_eager() or forward_ad._current_level >= 0 or _len_torch_dispatch_stack():
        return False
    for x in tensors:
        if x is None:
            continue
        if type(x) not in _PLAIN_CLASSES or not (x.is_cpu and _has_storage(x)):
            return False
        if x.dtype is not torch.float32 or not x.numel() or x.is_neg() or x._is_zerotensor():
            return False
    return True


def is_autocast_off() -> bool:
    """For operations whose product has half precision under autocast, which kernels lack."""
    return not _is_any_autocast_enabled()


def is_by_hand() -> bool:
    """Whether a formula may use steps whose backward passes are written by hand. They save calls
    and passes over memory where no kernel serves, as on a GPU."""
    return not is_portable() and forward_ad._current_level < 0


def run(name: str, *arguments: Any) -> Any:
    """Calls a kernel, on as many threads as PyTorch uses."""
    return getattr(core, "_layer_" + name)(min(torch.get_num_threads(), 1024), *arguments)


def empty_like(x: Tensor | None) -> Any:
    """Contiguous memory for the gradient by x, or None for None."""
    return None if x is None else x.new_empty(x.shape)


def matrix(x: Tensor) -> Tensor:
    """The rows along the last axis."""
    return x if x.ndim == 2 else x.reshape(-1, x.shape[-1])


def private(x: Tensor) -> Tensor:
    """An input to save for the backward pass. The caller may change its own in place."""
    return x.clone() if torch.is_grad_enabled() and is_eager() else x


def _in_float32(function: Callable[..., Any], *arguments: Any) -> Any:
    if not _is_any_autocast_enabled():
        return function(*arguments)
    with torch.autocast("cpu", enabled=False):
        return function(*arguments)


class _Apply(torch.autograd.Function):
    @staticmethod
    def forward(ctx: Any, operation: Fused, curvature: Curvature, _: Any, *operands: Any) -> Any:
        result, saved = _in_float32(operation.forward, curvature.value, *operands)
        ctx.call = operation, curvature, operands[-1], len(operands) - 1
        ctx.save_for_backward(*operands[:-1], *saved)
        return result

    @staticmethod
    def backward(ctx: Any, *gradients: Tensor) -> Any:
        operation, curvature, settings, count = ctx.call
        tensors, arriving = ctx.saved_tensors, gradients[0] if len(gradients) == 1 else gradients
        operands = *tensors[:count], settings

        # Batched gradients, as of a vectorised Jacobian, have no memory that a kernel could read.
        if torch.is_grad_enabled() or not has_kernel(*gradients, *tensors[:count]):

            def formula(source: Tensor | None, *own: Any) -> Any:
                with torch.autocast("cpu", enabled=False):
                    return operation.formula(curvature.with_source(source), *own)

            inputs = curvature.source, *operands
            return None, None, *gradients_by_formula(formula, inputs, arriving)

        by_log_kappa, *found = _in_float32(
            operation.backward, arriving, curvature.value, *operands, *tensors[count:]
        )
        by_source = curvature.gradient(by_log_kappa) if ctx.needs_input_grad[2] else None
        return None, None, by_source, *found, None


# Without the wrapper for `torch.func`, which never gets here. It costs as much as a small kernel.
_record = super(torch.autograd.Function, _Apply).apply  # type: ignore[attr-defined,unused-ignore]
