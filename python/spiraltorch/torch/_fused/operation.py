"""Chooses between the formula of an operation and its kernels.

Kernels handle eager calls in float32, and on a GPU also half precision. They are fused with
PyTorch's matrix product or convolution into one autograd function. Every other call uses the
formula, and so does a backward pass that has to be differentiable.
"""

from __future__ import annotations

import ctypes
import functools
import operator
import os
import weakref
from typing import TYPE_CHECKING, Any, NamedTuple

import torch
from torch import Tensor, float32, is_grad_enabled
from torch._C import _is_any_autocast_enabled, _len_torch_dispatch_stack
from torch.autograd import forward_ad
from torch.nn import Parameter
from torch.nn.functional import pad

from ... import _core
from .._launch import gpu_calls
from .._launch.gpu import fits_a_launch, has_gpu_kernel
from .._modes import is_eager, is_portable
from .._recomputation import gradients_by_formula, needs_formula
from .curvature import Curvature

if TYPE_CHECKING:
    from collections.abc import Callable


Wanted = tuple[bool, ...]  # whether each operand needed a gradient in the forward pass

core: Any = _core  # the stubs omit its private functions
_is_graph_retained = getattr(torch._C._autograd, "_get_current_graph_task_keep_graph", lambda: True)
_type_of = operator.attrgetter("dtype")


def _openmp_of_pytorch() -> int:
    """The address of `GOMP_parallel` in the OpenMP runtime that PyTorch is linked to, or 0."""
    try:
        parallel = ctypes.CDLL(torch._C.__file__).GOMP_parallel
    except (AttributeError, OSError):
        return 0
    return ctypes.cast(parallel, ctypes.c_void_p).value or 0


core._layer_use_openmp(_openmp_of_pytorch())
if hasattr(os, "register_at_fork"):
    # GNU's runtime would wait forever for the threads of the parent process.
    os.register_at_fork(after_in_child=lambda: core._layer_use_openmp(0))


class Fused(NamedTuple):
    """An operation with a formula and kernels. Its last operand holds its settings, and the others
    are tensors or None.

    Attributes
    ----------
    formula : callable
        Maps the `Curvature` and the operands to the result.
    forward : callable
        Maps κ and the operands to the result, and tensors to save. On a GPU, autocast stays on.
    backward : callable
        Maps the gradient with respect to the result, which operands need one, κ, the operands and
        the saved tensors to the gradients with respect to log κ and the operands that are tensors.
    fits : callable or None
        Whether the kernels take these operands, whose shapes they do not check.
    saves_space : bool
        Whether the first tensor to save has spatial coordinates that serve in place of those of the
        first operand. That operand is then not saved, and `backward` gets zeros of its shape.
    takes_float64 : bool
        Whether a GPU's kernels also take operands and gradients in float64.
    """

    formula: Callable[..., Any]
    forward: Callable[..., tuple[Any, tuple[Tensor, ...]]]
    backward: Callable[..., tuple[Any, ...]]
    fits: Callable[..., bool] | None = None
    saves_space: bool = False
    takes_float64: bool = False


def apply(operation: Fused, curvature: Curvature, *operands: Any) -> Any:
    """Applies the operation with the kernels if they support the call, or else with the formula."""
    formula, forward, _, fits, saves_space, _ = operation
    is_readable = curvature.value is not None and has_kernel(*operands[:-1])
    if is_grad_enabled() and (is_readable or is_eager()) and operands[0].is_inference():
        operands = operands[0].clone(), *operands[1:]  # autograd cannot save inference tensors
    if not is_readable:
        return _apply_on_gpu(operation, curvature, operands)
    if not (fits is None or fits(*operands)):
        return formula(curvature, *operands)
    if _is_any_autocast_enabled():
        with torch.autocast("cpu", enabled=False):
            if not is_grad_enabled():
                return forward(curvature.value, *operands)[0]
            found = _record(operation, curvature, curvature.source, *operands)
    elif is_grad_enabled():
        found = _record(operation, curvature, curvature.source, *operands)
    else:
        return forward(curvature.value, *operands)[0]
    return found[0] if saves_space else found


def _apply_on_gpu(operation: Fused, curvature: Curvature, operands: tuple[Any, ...]) -> Any:
    """Like `apply`, for a call that the CPU's kernels do not support."""
    formula, forward, _, fits, saves_space, takes_float64 = operation
    is_readable = has_gpu_kernel(*operands[:-1], takes_float64=takes_float64)
    is_supported = is_readable and fits_a_launch(operands[0])
    own = (
        curvature.on_gpu(operands[0])
        if is_supported and (fits is None or fits(*operands))
        else None
    )
    if own is None:
        return formula(curvature, *operands)
    if not is_grad_enabled():
        return forward(own.value, *operands)[0]
    found = _record(operation, own, own.source, *operands)
    return found[0] if saves_space else found


def has_any_kernel(*tensors: Any) -> bool:
    """Whether the kernels of the CPU or those of a GPU can read the tensors."""
    return has_kernel(*tensors) or has_gpu_kernel(*tensors)


def has_kernel(*tensors: Any) -> bool:
    """Whether the tensors are plain float32 memory of the CPU, and nothing records what PyTorch
    computes."""
    if not is_eager() or forward_ad._current_level >= 0 or _len_torch_dispatch_stack():
        return False
    try:
        for x in tensors:
            is_plain = type(x) is Tensor or type(x) is Parameter
            if is_plain and x.dtype is float32 and x.is_cpu and x.data_ptr() and not x.is_neg():
                continue  # the address is 0 for empty tensors and lazy zero tensors
            if x is not None:
                return False
    except RuntimeError:  # sparse and batched tensors have no address
        return False
    return True


def is_autocast_off() -> bool:
    """Returns whether autocast is off. Under autocast, matrix products have half precision, which
    the CPU's kernels lack."""
    return not _is_any_autocast_enabled()


def is_by_hand() -> bool:
    """Whether a formula may use steps with hand-written backward passes. They save calls and passes
    over memory where no kernel applies, as in float64."""
    return not is_portable() and forward_ad._current_level < 0


def run(name: str, *arguments: Any, on: Tensor | None = None) -> Any:
    """Calls a kernel on the GPU of `on` if it has one, or else on as many threads as PyTorch
    uses."""
    if on is not None and on.is_cuda:
        return getattr(gpu_calls, name)(*arguments)
    return getattr(core, "_layer_" + name)(torch.get_num_threads(), *arguments)


def scalar_of(x: Tensor) -> Any:
    """Returns a scalar as a kernel reads it: a number, or on a GPU the tensor itself."""
    return x if x.is_cuda else x.item()


def empty_like(x: Tensor | None) -> Any:
    """Returns an uninitialised contiguous tensor for the gradient of x, or None if x is None."""
    if x is None:
        return None
    return torch.empty_like(x) if x.is_contiguous() else x.new_empty(x.shape)


def memory_like(intermediate: Tensor) -> Tensor:
    """Returns memory for the gradient of a saved tensor that only the backward pass reads. Unless
    the graph is retained, the tensor itself is reused, because allocating costs as much as a pass
    over the data."""
    is_free = not _is_graph_retained() and intermediate.is_contiguous()
    found: Tensor = intermediate if is_free else empty_like(intermediate)
    return found


def matrix(x: Tensor) -> Tensor:
    """Flattens all axes of x but the last."""
    return x if x.ndim == 2 else x.reshape(-1, x.shape[-1])


def private(x: Tensor) -> Tensor:
    """Returns a copy of x if it may be saved for the backward pass, so that the caller can still
    change x in place."""
    return x.clone() if torch.is_grad_enabled() and is_eager() else x


def saved_space(points: Tensor, operation: Fused) -> Tensor | None:
    """Returns the saved spatial coordinates if `operation` produced the points, or else None. The
    caller must compare them with the points, which may have changed without PyTorch noticing."""
    node: Any = points.grad_fn
    is_made_by_it = type(node) is _Apply._backward_cls and node.call[0] is operation
    space: Tensor | None = node.space() if is_made_by_it else None
    return space


def _recomputed(
    operation: Fused, curvature: Curvature, settings: Any, source: Any, *tensors: Any
) -> Any:
    return operation.formula(curvature.with_source(source), *tensors, settings)


def _gradients(ctx: Any, gradients: tuple[Tensor, ...]) -> tuple[Any, ...]:
    """Returns the gradients with respect to the curvature's source and the tensor operands."""
    operation, curvature, settings, count, types = ctx.call
    saved, grad_output = ctx.saved_tensors, gradients[0] if len(gradients) == 1 else gradients
    tensors, results, wanted = saved[:count], saved[count:], ctx.needs_input_grad

    # Saved-tensor hooks may return the tensors in another dtype.
    is_readable = has_kernel(*gradients, *tensors) or has_gpu_kernel(
        *gradients, *tensors, takes_float64=operation.takes_float64
    )
    is_readable = is_readable and [*map(_type_of, results)] == types
    if needs_formula(gradients[0]) or not is_readable:
        if operation.saves_space:
            zeros, space = tensors[0], results[0]
            tensors = zeros + pad(space, (zeros.shape[-1] - space.shape[-1], 0)), *tensors[1:]
        formula = functools.partial(_recomputed, operation, curvature, settings)
        return gradients_by_formula(
            formula, (curvature.source, *tensors), wanted[2:-1], grad_output
        )

    found = operation.backward(
        grad_output, wanted[3:], curvature.value, *tensors, settings, *results
    )
    return None if curvature.source is None else curvature.gradient(found[0]), *found[1:]


class _Apply(torch.autograd.Function):
    @staticmethod
    def forward(ctx: Any, operation: Fused, curvature: Curvature, _: Any, *operands: Any) -> Any:
        result, saved = operation.forward(curvature.value, *operands)
        ctx.call = operation, curvature, operands[-1], len(operands) - 1, [*map(_type_of, saved)]
        if not operation.saves_space:
            ctx.save_for_backward(*operands[:-1], *saved)
            return result

        # Second derivatives reach the operand through a second result, which takes no memory.
        zeros = operands[0].new_zeros(()).expand_as(operands[0])
        ctx.save_for_backward(zeros, *operands[1:-1], *saved)
        ctx.set_materialize_grads(False)
        ctx.space = weakref.ref(saved[0])
        return result, zeros

    @staticmethod
    def backward(ctx: Any, *gradients: Any) -> Any:
        if _is_any_autocast_enabled():
            for kind in filter(torch.is_autocast_enabled, ("cpu", "cuda")):
                with torch.autocast(kind, enabled=False):
                    return _Apply.backward(ctx, *gradients)
        if not ctx.call[0].saves_space:
            return None, None, *_gradients(ctx, gradients), None

        grad_output, grad_zeros = gradients
        found = (
            (None,) * (1 + ctx.call[3]) if grad_output is None else _gradients(ctx, (grad_output,))
        )
        grad_source, grad_x, *others = found
        if grad_zeros is not None:
            grad_x = grad_zeros if grad_x is None else grad_x + grad_zeros
        return None, None, grad_source, grad_x, *others, None


# Skips the `torch.func` wrapper of `apply`, which is never needed here and costs as much as a small
# kernel.
_record = super(torch.autograd.Function, _Apply).apply  # type: ignore[attr-defined,unused-ignore]
