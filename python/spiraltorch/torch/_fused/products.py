"""Products of points and weights in half precision on a GPU.

A point has one more coordinate than its dimension, and tensor cores are slow unless a row has a
multiple of 8 columns. So the kernel that rounds points and weights also pads them (see `Padded`).
"""

from __future__ import annotations

import functools
import weakref
from typing import Any, NamedTuple

import torch
from torch import Tensor
from torch.nn import Parameter, functional

from .. import _internals
from .._internals import version_of
from .._launch.calls import are_readable, has_kernel
from .._launch.gpu import MOST_ELEMENTS, grid_of, launch
from .._modes import without_autocast
from .precision import HALF_TYPES
from .route import Route

# The weight and the bias of a linear layer. Callers read them once, since a parametrisation may
# compute them again for each access.
Linear = tuple[Tensor, Tensor | None]

SPLIT_COLUMNS = 3  # for a factor that needs more digits; see `split_factor` in types.cuh
_COLUMNS_AT_ONCE = 256  # a team copies a wider row in parts


class Padded(NamedTuple):
    """Points in half precision, in the layout of a product's factor. Only `project` reads them.

    The columns are the spatial coordinates of all points of the row, their times, a 1 whose weight
    is the bias, and zeros. A kernel writes this layout if its result has half precision.
    """

    rows: Tensor


def aligned(count: int) -> int:
    """Rounds up to a multiple of 8."""
    return (count + 7) // 8 * 8


def padded_width(coordinates: int) -> int:
    """The number of columns of `Padded` points that have this many coordinates together."""
    return (coordinates + 8) // 8 * 8


def padded_row(*columns: Tensor) -> Tensor:
    """Concatenates columns, and zeros up to a multiple of 8."""
    count = sum(x.shape[-1] for x in columns)
    zeros = columns[0].new_zeros((*columns[0].shape[:-1], aligned(count) - count))
    return torch.cat((*columns, zeros), -1)


def split_factor(x: Tensor, dtype: torch.dtype, *, is_left: bool) -> tuple[Tensor, ...]:
    """Splits a float32 column as `split_factor` in types.cuh does. The gradient reaches x through
    the columns that hold its high part.

    A compiler would skip a cast to `dtype` and back. Adding and subtracting a large multiple rounds
    to the same digits (Veltkamp's splitting).
    """
    value = x.detach()
    multiple = value * (torch.finfo(dtype).eps / torch.finfo(torch.float32).eps)
    low = value - ((value + multiple) - multiple)
    high = x - low
    return (high, high, low) if is_left else (high, low, high)


def half_type(autocast: torch.dtype | None, weight: Tensor) -> torch.dtype | None:
    """Returns the type of a product with this weight if that has half precision, or else None."""
    return autocast or (weight.dtype if weight.dtype in HALF_TYPES else None)


def padded_type_of(
    route: Route, x: Tensor, coordinates: int, *layers: Linear
) -> torch.dtype | None:
    """Returns the type in which `project` computes these linear layers for inputs like x, or None
    if it does not apply."""
    dtype = None if route.gpu is None else half_type(route.autocast, layers[0][0])
    if dtype is None or not are_readable(sum(layers, (x,)), route.gpu):
        return None
    for weight, bias in layers:
        has_bias = bias is None or bias.shape == weight.shape[:1]
        if weight.shape[1:] != (coordinates,) or not has_bias:
            return None
    return dtype if x.numel() <= MOST_ELEMENTS else None


def padded_formula(points: Tensor, dtype: torch.dtype, count: int = 1) -> Tensor:
    """Returns the rows of `Padded` for rows of `count` points, by PyTorch's operations."""
    each, width = points.unflatten(-1, (count, -1)), points.shape[-1]
    columns = each[..., 1:].flatten(-2), each[..., 0], torch.ones_like(points[..., :1])
    return functional.pad(torch.cat(columns, -1), (0, padded_width(width) - width - 1)).to(dtype)


class _Layout(NamedTuple):
    dtype: torch.dtype
    points: int  # in a row
    dim: int  # of each point
    outputs: list[int]  # of each layer
    may_share: bool  # see `shared_copy`

    def coordinates_in(self, padded: Tensor) -> Tensor:
        """Returns the columns of padded rows in the order of the points' coordinates."""
        leading, end = padded.shape[:-1], self.points * self.dim
        space = padded[..., :end].reshape(*leading, self.points, self.dim)
        times = padded[..., end : end + self.points].reshape(*leading, self.points, 1)
        return torch.cat((times, space), -1).reshape(*leading, end + self.points)


_PARAMETERS = "weight0", "bias0", "weight1", "bias1", "weight2", "bias2"
_OUTPUTS = "outputs0", "outputs1", "outputs2"


def _copy(name: str, layout: _Layout, x: Any, padded: Any, matrix: Any, parameters: Any) -> None:
    """Launches `pad` or its transpose. `parameters` has up to three weights, each with its bias."""
    inputs, like = 0 if x is None else x.shape[:-1].numel(), padded if matrix is None else matrix
    rows, columns = max(inputs, *layout.outputs), min(like.shape[-1], _COLUMNS_AT_ONCE)
    launch(
        name, like, grid_of(rows, columns, name == "operands.pad"),
        x=x, operand=padded, inputs=inputs, matrix=matrix, points=layout.points, dim=layout.dim,
        **dict(zip(_PARAMETERS, (*parameters, *[None] * 6), strict=False)),
        **dict(zip(_OUTPUTS, (*layout.outputs, 0, 0), strict=False)),
    )  # fmt: skip


# The rounded copies of weights that some graph has saved, by what they were made from.
_copies: weakref.WeakValueDictionary[Any, torch.UntypedStorage] = weakref.WeakValueDictionary()


def shared_copy(shape: tuple[int, int], dtype: Any, parameters: Any, may_share: bool) -> Tensor:
    """Returns memory for a rounded copy of the parameters, which the caller must write.

    If a graph has saved such a copy and the parameters have not changed since, this is the same
    memory. A recurrent layer thus keeps one copy, as `Linear` does under autocast. A capture has
    memory of its own, and must not share it.
    """
    first = parameters[0]
    key: tuple[Any, ...] = shape, dtype, _internals.current_stream(first.get_device())
    for p in parameters:
        if p is not None:
            if not may_share or type(p) is not Parameter or p.is_inference():
                return first.new_empty(shape, dtype=dtype)
            key += id(p), version_of(p), p.data_ptr(), p  # held, so that no other one gets its id

    storage = _copies.get(key)
    if storage is not None:
        return first.new_empty((0,), dtype=dtype).set_(storage, 0, shape)
    copy: Tensor = first.new_empty(shape, dtype=dtype)
    _copies[key] = copy.untyped_storage()
    return copy


def _pad(layout: _Layout, x: Tensor | None, *parameters: Any) -> tuple[Any, Tensor]:
    """Returns the padded rows of the points x, and of the weights and biases, which alternate."""
    columns = padded_width(parameters[0].shape[1])
    padded = None if x is None else x.new_empty((*x.shape[:-1], columns), dtype=layout.dtype)
    matrix = shared_copy((sum(layout.outputs), columns), layout.dtype, parameters, layout.may_share)
    _copy("operands.pad", layout, x, padded, matrix, parameters)
    return padded, matrix


class _Pad(torch.autograd.Function):
    """`_pad` is linear apart from the column of ones, so its backward pass saves no tensor."""

    @staticmethod
    def forward(ctx: Any, layout: _Layout, x: Tensor | None, *parameters: Any) -> Any:
        padded, matrix = _pad(layout, x, *parameters)
        ctx.layout = layout
        ctx.set_materialize_grads(False)
        if not any(ctx.needs_input_grad[2:]):
            ctx.mark_non_differentiable(matrix)
        elif padded is not None and not ctx.needs_input_grad[1]:
            ctx.mark_non_differentiable(padded)
        return padded, matrix

    @staticmethod
    def backward(ctx: Any, grad_padded: Tensor | None, grad_matrix: Tensor | None) -> Any:
        layout, like = ctx.layout, grad_matrix if grad_padded is None else grad_padded
        wanted = ctx.needs_input_grad[2:]
        wanted = (False,) * len(wanted) if grad_matrix is None else wanted
        if torch.is_grad_enabled() or like is None or not has_kernel(like, grad_matrix):
            return None, *_gradients_by_slices(layout, wanted, grad_padded, grad_matrix)

        width, found = layout.points * (layout.dim + 1), []
        empty = functools.partial(like.new_empty, dtype=torch.float32)
        grad_x = None if grad_padded is None else empty((*grad_padded.shape[:-1], width))
        for i, rows in enumerate(layout.outputs):
            found.append(empty((rows, width)) if wanted[2 * i] else None)
            found.append(empty((rows,)) if wanted[2 * i + 1] else None)
        _copy("operands.unpad", layout, grad_x, grad_padded, grad_matrix, found)
        return None, grad_x, *found


def _gradients_by_slices(
    layout: _Layout, wanted: Any, grad_padded: Any, grad_matrix: Any
) -> list[Tensor | None]:
    """The backward pass of `_Pad` in PyTorch's operations, which can be differentiated."""
    found = [None if grad_padded is None else layout.coordinates_in(grad_padded)]
    for i, rows in enumerate(layout.outputs):
        first = sum(layout.outputs[:i])
        part: Any = None if grad_matrix is None else grad_matrix[first : first + rows]
        found.append(layout.coordinates_in(part) if wanted[2 * i] else None)
        found.append(part[:, layout.points * (layout.dim + 1)] if wanted[2 * i + 1] else None)
    return found


_record = _internals.recorder_of(_Pad)


class _Product(torch.autograd.Function):
    """The product for weights in half precision. It saves them instead of their padded copy, so
    that a model does not hold its weights twice, and FSDP can free them."""

    @staticmethod
    def forward(ctx: Any, layout: _Layout, padded: Tensor, matrix: Tensor, *parameters: Any) -> Any:
        ctx.layout = layout
        ctx.save_for_backward(padded if ctx.needs_input_grad[2] else None, *parameters)
        return functional.linear(padded, matrix)

    @staticmethod
    def backward(ctx: Any, grad_output: Tensor) -> Any:
        padded, *parameters = ctx.saved_tensors
        grad_padded = grad_matrix = None
        with without_autocast(grad_output):
            if ctx.needs_input_grad[1]:
                pad = _record if torch.is_grad_enabled() else _pad
                grad_padded = grad_output @ pad(ctx.layout, None, *parameters)[1]
            if ctx.needs_input_grad[2]:
                rows, grad_rows = (x.reshape(-1, x.shape[-1]) for x in (padded, grad_output))
                grad_matrix = grad_rows.T @ rows
        return None, grad_padded, grad_matrix, *(None for _ in parameters)


def project(route: Route, x: Tensor | Padded, *layers: Linear, points: int = 1) -> Tensor | None:
    """Applies up to three linear layers in one product, and returns their results side by side.
    Returns None unless they compute in half precision on a GPU.

    x has `points` checked points in a row, or was padded for these layers.
    """
    is_padded = isinstance(x, Padded)
    rows: Tensor = x.rows if is_padded else x
    dtype = rows.dtype if is_padded else padded_type_of(route, rows, rows.shape[-1], *layers)
    if dtype is None:
        return None

    parameters: tuple[Any, ...] = sum(layers, ())
    dim, outputs = parameters[0].shape[1] // points - 1, [w.shape[0] for w, _ in layers]
    layout = _Layout(dtype, points, dim, outputs, route.may_wait)
    pad = _record if torch.is_grad_enabled() else _pad
    padded, matrix = pad(layout, None if is_padded else rows, *parameters)
    padded = rows if is_padded else padded
    if layers[0][0].dtype is dtype and torch.is_grad_enabled():
        product: Tensor = _Product.apply(layout, padded, matrix, *parameters)
        return product
    return functional.linear(padded, matrix)
