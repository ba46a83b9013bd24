"""Products of points and weights in half precision on a GPU.

A point has one more coordinate than its dimension, and tensor cores are slow unless a row has a
multiple of 8 columns. So the kernel that rounds points and weights also pads them. The result is an
*operand*. Its columns are the spatial coordinates of all points of the row, their times, a 1 whose
weight is the bias, and zeros. Checked points never have half precision, so their type tells them
apart from operands.
"""

from __future__ import annotations

import weakref
from typing import Any, NamedTuple

import torch
from torch import Tensor
from torch._C import _is_any_autocast_enabled
from torch.compiler import is_compiling
from torch.nn import Parameter, functional

from .._launch.gpu import MOST_ELEMENTS, grid_of, has_gpu_kernel, launch
from .._launch.gpu_calls import rows_in
from .._modes import is_eager, without_autocast
from .._operands import can_wait_for
from .precision import HALF_TYPES

# The weight and the bias of a linear layer. Callers read them once, since a parametrisation may
# compute them again for each access.
Linear = tuple[Tensor, Tensor | None]

SPLIT_COLUMNS = 3  # for a factor that needs more digits; see `split_factor` in rows.cuh
_COLUMNS_AT_ONCE = 256  # a team copies a wider row in parts


def aligned(count: int) -> int:
    """Rounds up to a multiple of 8."""
    return (count + 7) // 8 * 8


def operand_width(coordinates: int) -> int:
    """The number of columns of an operand whose points have this many coordinates together."""
    return aligned(coordinates + 1)


def padded_row(*columns: Tensor) -> Tensor:
    """Concatenates columns, and zeros up to a multiple of 8."""
    count = sum(x.shape[-1] for x in columns)
    zeros = columns[0].new_zeros((*columns[0].shape[:-1], aligned(count) - count))
    return torch.cat((*columns, zeros), -1)


def split_factor(x: Tensor, dtype: torch.dtype, *, is_left: bool) -> tuple[Tensor, ...]:
    """Splits a float32 column as `split_factor` in rows.cuh does. The gradient reaches x through
    the columns that hold its high part.

    A compiler would skip a cast to `dtype` and back. Adding and subtracting a large multiple rounds
    to the same digits (Veltkamp's splitting).
    """
    value = x.detach()
    multiple = value * (torch.finfo(dtype).eps / torch.finfo(torch.float32).eps)
    low = value - ((value + multiple) - multiple)
    high = x - low
    return (high, high, low) if is_left else (high, low, high)


def autocast_type(x: Tensor) -> torch.dtype | None:
    """Returns the half-precision type of autocast on the device of x, or None if that is off."""
    if not (is_compiling() or _is_any_autocast_enabled()) or x.is_meta:
        return None
    kind = x.device.type
    dtype = torch.get_autocast_dtype(kind) if torch.is_autocast_enabled(kind) else None
    return dtype if dtype in HALF_TYPES else None


def half_type(x: Tensor, weight: Tensor) -> torch.dtype | None:
    """Returns the type of a product with this weight if that has half precision, or else None."""
    return autocast_type(x) or (weight.dtype if weight.dtype in HALF_TYPES else None)


def operand_type(x: Tensor, coordinates: int, *layers: Linear) -> torch.dtype | None:
    """Returns the type in which `project` computes these linear layers for inputs like x, or None
    if it does not apply."""
    dtype = half_type(x, layers[0][0]) if is_eager() else None
    if dtype is None or not has_gpu_kernel(x, *sum(layers, ())):
        return None
    for weight, bias in layers:
        if weight.shape[1:] != (coordinates,) or not (
            bias is None or bias.shape == weight.shape[:1]
        ):
            return None
    return dtype if x.numel() <= MOST_ELEMENTS else None


def product_type(x: Tensor, *layers: Linear) -> torch.dtype | None:
    """Like `operand_type`, for checked points x or an operand that was made for these layers."""
    return x.dtype if x.dtype in HALF_TYPES else operand_type(x, x.shape[-1], *layers)


def as_operand(points: Tensor, dtype: torch.dtype, count: int = 1) -> Tensor:
    """Makes an operand of rows of `count` points by PyTorch's operations."""
    each, width = points.unflatten(-1, (count, -1)), points.shape[-1]
    columns = each[..., 1:].flatten(-2), each[..., 0], torch.ones_like(points[..., :1])
    return functional.pad(torch.cat(columns, -1), (0, operand_width(width) - width - 1)).to(dtype)


class _Layout(NamedTuple):
    dtype: torch.dtype
    points: int  # in a row
    dim: int  # of each point

    def coordinates_in(self, operand: Tensor) -> Tensor:
        """Returns the columns of an operand in the order of the points' coordinates."""
        leading, end = operand.shape[:-1], self.points * self.dim
        space = operand[..., :end].reshape(*leading, self.points, self.dim)
        times = operand[..., end : end + self.points].reshape(*leading, self.points, 1)
        return torch.cat((times, space), -1).reshape(*leading, end + self.points)


def _copy(name: str, layout: _Layout, x: Any, operand: Any, matrix: Any, parameters: Any) -> None:
    """Launches `pad` or its transpose. `parameters` has up to three weights, each with its bias and
    its number of rows."""
    inputs, arguments = 0 if x is None else rows_in(x), {}
    rows = inputs
    for number, (weight, bias, outputs) in enumerate((*parameters, *[(None, None, 0)] * 2)[:3]):
        arguments[f"weight{number}"], arguments[f"bias{number}"] = weight, bias
        arguments[f"outputs{number}"], rows = outputs, max(rows, outputs)
    like = operand if matrix is None else matrix
    launch(
        name, like, grid_of(rows, min(like.shape[-1], _COLUMNS_AT_ONCE), name == "operands.pad"),
        x=x, operand=operand, inputs=inputs, matrix=matrix, points=layout.points, dim=layout.dim,
        **arguments,
    )  # fmt: skip


# The rounded copies of weights that some graph has saved, by what they were made from.
_copies: weakref.WeakValueDictionary[Any, torch.UntypedStorage] = weakref.WeakValueDictionary()


def shared_copy(shape: tuple[int, int], dtype: torch.dtype, *parameters: Any) -> Tensor:
    """Returns memory for a rounded copy of the parameters, which the caller must write.

    If a graph has saved such a copy and the parameters have not changed since, this is the same
    memory. A recurrent layer thus keeps one copy, as `Linear` does under autocast.
    """
    first = parameters[0]
    given = [p for p in parameters if p is not None]
    if any(type(p) is not Parameter or p.is_inference() for p in given) or not can_wait_for(first):
        return first.new_empty(shape, dtype=dtype)  # a capture has memory of its own

    # The key holds each parameter, so that no other one can get its id.
    stream = torch._C._cuda_getCurrentRawStream(first.get_device())
    key = shape, dtype, stream, *[(id(p), p._version, p.data_ptr(), p) for p in given]
    storage = _copies.get(key)
    if storage is not None:
        return first.new_empty((0,), dtype=dtype).set_(storage, 0, shape)
    copy: Tensor = first.new_empty(shape, dtype=dtype)
    _copies[key] = copy.untyped_storage()
    return copy


def _padded(layout: _Layout, x: Tensor | None, *parameters: Any) -> tuple[Any, Tensor]:
    """Returns the operand of the points x, and that of the weights and biases, which alternate."""
    layers = [(w, b, w.shape[0]) for w, b in zip(parameters[::2], parameters[1::2], strict=True)]
    columns, outputs = operand_width(parameters[0].shape[1]), sum(layer[2] for layer in layers)
    operand = None if x is None else x.new_empty((*x.shape[:-1], columns), dtype=layout.dtype)
    matrix = shared_copy((outputs, columns), layout.dtype, *parameters)
    _copy("operands.pad", layout, x, operand, matrix, layers)
    return operand, matrix


class _Padded(torch.autograd.Function):
    """`_padded` is linear apart from the column of ones, so its backward pass saves no tensor."""

    @staticmethod
    def forward(ctx: Any, layout: _Layout, x: Tensor | None, *parameters: Any) -> Any:
        operand, matrix = _padded(layout, x, *parameters)
        ctx.layout, ctx.outputs = layout, [weight.shape[0] for weight in parameters[::2]]
        ctx.set_materialize_grads(False)
        if not any(ctx.needs_input_grad[2:]):
            ctx.mark_non_differentiable(matrix)
        elif operand is not None and not ctx.needs_input_grad[1]:
            ctx.mark_non_differentiable(operand)
        return operand, matrix

    @staticmethod
    def backward(ctx: Any, grad_operand: Tensor | None, grad_matrix: Tensor | None) -> Any:
        layout, given = ctx.layout, [g for g in (grad_operand, grad_matrix) if g is not None]
        wanted = [is_wanted and grad_matrix is not None for is_wanted in ctx.needs_input_grad[2:]]
        if torch.is_grad_enabled() or not (given and has_gpu_kernel(*given)):
            return None, *_gradients_by_slices(
                layout, ctx.outputs, wanted, grad_operand, grad_matrix
            )

        def memory(is_wanted: bool, *shape: int) -> Tensor | None:
            return given[0].new_empty(shape, dtype=torch.float32) if is_wanted else None

        width = layout.points * (layout.dim + 1)
        grad_x = None if grad_operand is None else memory(True, *grad_operand.shape[:-1], width)
        layers = [
            (memory(wanted[2 * i], rows, width), memory(wanted[2 * i + 1], rows), rows)
            for i, rows in enumerate(ctx.outputs)
        ]
        _copy("operands.unpad", layout, grad_x, grad_operand, grad_matrix, layers)
        return None, grad_x, *(gradient for layer in layers for gradient in layer[:2])


def _gradients_by_slices(
    layout: _Layout, outputs: list[int], wanted: list[bool], grad_operand: Any, grad_matrix: Any
) -> list[Tensor | None]:
    """The backward pass of `_Padded` in PyTorch's operations, which can be differentiated."""
    found = [None if grad_operand is None else layout.coordinates_in(grad_operand)]
    for i, rows in enumerate(outputs):
        first = sum(outputs[:i])
        part: Any = None if grad_matrix is None else grad_matrix[first : first + rows]
        found.append(layout.coordinates_in(part) if wanted[2 * i] else None)
        found.append(part[:, layout.points * (layout.dim + 1)] if wanted[2 * i + 1] else None)
    return found


# Skips the `torch.func` wrapper of `apply`, as `_fused` does.
_record = super(torch.autograd.Function, _Padded).apply  # type: ignore[attr-defined,unused-ignore]


class _Product(torch.autograd.Function):
    """The product for weights in half precision. It saves them instead of their padded copy, so
    that a model does not hold its weights twice, and FSDP can free them."""

    @staticmethod
    def forward(
        ctx: Any, layout: _Layout, operand: Tensor, matrix: Tensor, *parameters: Any
    ) -> Any:
        ctx.layout = layout
        ctx.save_for_backward(operand if ctx.needs_input_grad[2] else None, *parameters)
        return functional.linear(operand, matrix)

    @staticmethod
    def backward(ctx: Any, grad_output: Tensor) -> Any:
        operand, *parameters = ctx.saved_tensors
        grad_operand = grad_matrix = None
        with without_autocast(grad_output):
            if ctx.needs_input_grad[1]:
                pad = _record if torch.is_grad_enabled() else _padded
                grad_operand = grad_output @ pad(ctx.layout, None, *parameters)[1]
            if ctx.needs_input_grad[2]:
                rows, grad_rows = (x.reshape(-1, x.shape[-1]) for x in (operand, grad_output))
                grad_matrix = grad_rows.T @ rows
        return None, grad_operand, grad_matrix, *(None for _ in parameters)


def project(x: Tensor, dtype: torch.dtype, *layers: Linear, points: int = 1) -> Tensor:
    """Applies up to three linear layers in one product, and returns their results side by side.

    x is an operand, or has `points` points in a row. `dtype` comes from `product_type`.
    """
    parameters = [p for layer in layers for p in layer]
    layout = _Layout(dtype, points, layers[0][0].shape[1] // points - 1)
    is_operand = x.dtype in HALF_TYPES
    pad = _record if torch.is_grad_enabled() else _padded
    operand, matrix = pad(layout, None if is_operand else x, *parameters)
    operand = x if is_operand else operand
    if layers[0][0].dtype is dtype and torch.is_grad_enabled():
        product: Tensor = _Product.apply(layout, operand, matrix, *parameters)
        return product
    return functional.linear(operand, matrix)
