"""Chooses between the formula of an operation and its kernels.

Kernels handle eager calls in float32, and on a GPU also half precision. They are fused with
PyTorch's matrix product or convolution into one autograd function. Every other call uses the
formula, and so does a backward pass that has to be differentiable.
"""

from __future__ import annotations

import functools
import operator
import weakref
from typing import TYPE_CHECKING, Any, NamedTuple

import torch
from torch import Tensor, is_grad_enabled
from torch.nn.functional import pad

from .. import _internals
from .._launch.calls import are_readable, has_kernel
from .._launch.gpu import fits_a_launch
from .._modes import is_eager
from .._recomputation import gradients_by_formula, needs_formula
from .curvature import Curvature
from .route import Route

if TYPE_CHECKING:
    from collections.abc import Callable


Wanted = tuple[bool, ...]  # whether each operand needed a gradient in the forward pass

_type_of = operator.attrgetter("dtype")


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


def apply(operation: Fused, route: Route, *operands: Any) -> Any:
    """Applies the operation with the route's kernels if they take the operands, or else with the
    formula."""
    curvature, x, is_recorded = route.curvature, operands[0], is_grad_enabled()
    if is_recorded and (route.has_kernels or is_eager()) and x.is_inference():
        operands = x.clone(), *operands[1:]  # autograd cannot save inference tensors
    if not (route.has_kernels and are_readable(operands[:-1], route.gpu, operation.takes_float64)):
        return operation.formula(curvature, *operands)
    fits = operation.fits is None or operation.fits(*operands)
    if not (fits and (route.gpu is None or fits_a_launch(x))):
        return operation.formula(curvature, *operands)

    # The CPU's kernels have no half precision, and a GPU's read a learnable curvature there.
    if route.gpu is None and route.autocast is not None:
        with torch.autocast("cpu", enabled=False):
            return _call(operation, curvature, operands, is_recorded)
    if route.gpu is not None and curvature.source is not None:
        curvature = curvature.on_gpu()
    return _call(operation, curvature, operands, is_recorded)


def _call(operation: Fused, curvature: Curvature, operands: Any, is_recorded: bool) -> Any:
    if not is_recorded:
        return operation.forward(curvature.value, *operands)[0]
    found = _record(operation, curvature, curvature.source, *operands)
    return found[0] if operation.saves_space else found


def empty_like(x: Tensor | None) -> Any:
    """Returns an uninitialised contiguous tensor for the gradient of x, or None if x is None."""
    if x is None:
        return None
    return torch.empty_like(x) if x.is_contiguous() else x.new_empty(x.shape)


def memory_like(intermediate: Tensor) -> Tensor:
    """Returns memory for the gradient of a saved tensor that only the backward pass reads. Unless
    the graph is retained, the tensor itself is reused, because allocating costs as much as a pass
    over the data."""
    is_free = not _internals.is_graph_retained() and intermediate.is_contiguous()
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
    is_made_by_it = _internals.is_node_of(node, _Apply) and node.call[0] is operation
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
    is_readable = has_kernel(*gradients, *tensors, takes_float64=operation.takes_float64)
    is_readable = is_readable and [*map(_type_of, results)] == types
    if needs_formula(gradients[0]) or not is_readable:
        if operation.saves_space:
            zeros, space = tensors[0], results[0]
            with torch.enable_grad():  # `torch.vmap` would refuse to make the sum a leaf
                x = zeros + pad(space, (zeros.shape[-1] - space.shape[-1], 0))
            tensors = x, *tensors[1:]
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
        if _internals.is_any_autocast_enabled():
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


_record = _internals.recorder_of(_Apply)
