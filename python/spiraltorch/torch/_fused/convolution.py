"""The convolution of points of the hyperboloid (Bdeir et al. 2024), with channels last."""

from __future__ import annotations

from typing import Any

import torch
from torch import Tensor
from torch.nn import functional

from .. import _internals
from .._elementary import dot, norm
from .._internals import is_exporting
from .._launch.calls import run
from .._launch.gpu import WIDEST_ROW
from .._modes import autocast_type, is_by_hand, is_eager, is_portable, without_autocast
from .._recomputation import needs_formula
from . import exported
from .curvature import Curvature
from .lift import RECTIFY, lift_arguments, lift_formula, lift_gradient, time_and_space
from .linear import for_weight
from .operation import Fused, Wanted, empty_like, matrix, memory_like, saved_space
from .precision import cast
from .products import half_type
from .windows import Windows

_CHANNEL_BLOCK = 16  # the most channels that oneDNN processes at once


def _window_sums(grids: Tensor, windows: Windows) -> Tensor:
    """Sums one number per point over each window. A convolution would take much longer."""
    sums = grids
    if any(windows.padding):
        sums = functional.pad(grids, (0, 0, *(p for p in reversed(windows.padding) for _ in "lr")))
    for axis, (size, stride, _, dilation) in enumerate(zip(*windows, strict=True), 1):
        if is_portable():  # vmap would loop over the batch
            parts = list(exported.shifted(sums, axis, size, stride, dilation))
            sums = sum(parts[1:], parts[0])
        elif size > 1 or stride > 1:
            parts = sums.unfold(axis, dilation * (size - 1) + 1, stride)
            sums = (parts if dilation == 1 else parts[..., ::dilation]).sum(-1)
    return sums


class _Split(torch.autograd.Function):
    """The spatial coordinates and their squared norms."""

    @staticmethod
    def forward(ctx: Any, points: Tensor) -> tuple[Tensor, Tensor]:
        ctx.save_for_backward(points)
        space = points[..., 1:]
        return space, norm(space).square()

    @staticmethod
    def backward(ctx: Any, grad_space: Tensor, grad_squares: Tensor) -> Tensor:
        (points,) = ctx.saved_tensors
        space = points[..., 1:]
        if needs_formula(grad_space) or needs_formula(grad_squares):  # `out=` is not allowed then
            return functional.pad(torch.addcmul(grad_space, space, grad_squares, value=2), (1, 0))
        found = grad_space.new_empty(points.shape)
        grad_time, rest = time_and_space(found)
        torch.addcmul(grad_space, space, grad_squares, value=2, out=rest)
        grad_time.zero_()
        return found


class _AddOuter(torch.autograd.Function):
    """Replaces `addcmul`, whose backward pass would write two tensors of the size of x."""

    @staticmethod
    def forward(ctx: Any, x: Tensor, column: Tensor, row: Tensor) -> Tensor:
        ctx.save_for_backward(column, row)
        return torch.addcmul(x, column, row)

    @staticmethod
    def backward(ctx: Any, grad_output: Tensor) -> Any:
        column, row = (cast(x, grad_output.dtype) for x in ctx.saved_tensors)
        if torch.compiler.is_compiling():  # the compiler fuses these operations
            return grad_output, dot(grad_output, row), (grad_output * column).sum_to_size(row.shape)
        with without_autocast(grad_output):
            grad_row = column.reshape(-1) @ grad_output.reshape(-1, len(row))
            return grad_output, grad_output @ row[:, None], grad_row


def _needs_sampling(weight: Tensor, windows: Windows) -> bool:
    """Whether the windows are single points with a stride, and have few channels. oneDNN then
    writes beyond its memory in the weight's gradient (uxlfoundation/oneDNN#6035)."""
    return weight.shape[1] < _CHANNEL_BLOCK and max(windows.size) == 1 < max(windows.stride)


def _sampled(space: Tensor, windows: Windows) -> Tensor:
    """Returns the points that such windows have, with channels first as in `space`."""
    padded = functional.pad(space, [p for p in reversed(windows.padding) for _ in "lr"])
    return padded[(..., *(slice(None, None, stride) for stride in windows.stride))]


def _convolved(space: Tensor, weight: Tensor, bias: Tensor | None, windows: Windows) -> Tensor:
    """Convolves spatial coordinates that have their channels first."""
    convolve = functional.conv1d if len(windows.size) == 1 else functional.conv2d
    is_sampled = _needs_sampling(weight, windows)
    space = for_weight(_sampled(space, windows) if is_sampled else space, weight)
    result: Tensor = convolve(space, weight, bias, *(() if is_sampled else windows[1:]))
    return result


def _formula(curvature: Curvature, points: Tensor, weight: Tensor, *others: Any) -> Tensor:
    """Computes the convolution. The time coordinate of a window's concatenated points depends only
    on their norms."""
    bias, time_weight, windows = others
    if is_exporting():
        space = exported.space_of(points, 1)[0]
        with_times = exported.weighted_times(space, time_weight, windows, curvature)
        return exported.points_of(
            _convolved(space, weight, bias, windows) + with_times, 1, curvature
        )

    if is_eager() and is_by_hand():
        space, squares = _Split.apply(points)
    else:
        space, squares = points[..., 1:], dot(points[..., 1:], points[..., 1:])
    time = (_window_sums(squares, windows) + curvature.like(points).power(-1)).sqrt()
    space = _convolved(space.movedim(-1, 1), weight, bias, windows).movedim(1, -1)
    add_outer = _AddOuter.apply if is_by_hand() else torch.addcmul
    return lift_formula(curvature, add_outer(space, time, time_weight))


def products_of(
    kappa: Any, points: Tensor, weight: Tensor, windows: Windows
) -> tuple[Tensor, Tensor, Tensor]:
    """Returns the spatial coordinates, the times of the windows, and the convolution's products."""
    shape, counts = points.shape, windows.counts(points)
    time = points.new_empty((shape[0], *counts))
    grids = {"points": points, "kappa": kappa, "times": time, **windows.arguments(points)}

    # A preceding ReLU layer may already have saved the spatial coordinates needed here. On a GPU,
    # the host would have to wait for their comparison with the points.
    space, size, dtype = None, (*shape[:-1], shape[-1] - 1), torch.float32
    if points.is_cuda:
        dtype = half_type(autocast_type(points), weight) or dtype
    else:
        space = saved_space(points, RECTIFY)
    if space is None or space.shape != size or not run("is_split", points, **grids, space=space):
        space = points.new_empty(size, dtype=dtype)
        run("split", points, **grids, space=space)

    weight = cast(weight, dtype)
    products = _convolved(space.movedim(-1, 1), weight, None, windows).movedim(1, -1).contiguous()
    return space, time, products


def _forward(kappa: float, points: Tensor, weight: Tensor, *others: Any) -> Any:
    bias, time_weight, windows = others
    space, time, products = products_of(kappa, points, weight, windows)
    result = points.new_empty((*time.shape, weight.shape[0] + 1))
    arguments = lift_arguments(products, kappa, False, bias, time, time_weight)
    run("lift", points, **arguments, points=result, copy=None)
    return result, (space, time, products)


def convolution_gradients(
    grad_output: Tensor, space: Tensor, weight: Tensor, windows: Windows, wanted: Wanted
) -> tuple[Tensor | None, Tensor | None]:
    """Returns the gradients with respect to the spatial coordinates (channels last, as in
    `grad_output`) and the weight."""
    # With a learnable curvature, even the input image needs a gradient. For fewer than four
    # channels, PyTorch's CPU kernel takes up to five times as long as a matrix product.
    is_space_wanted, is_weight_wanted = wanted[:2]
    is_image = is_space_wanted and weight.ndim == 4 and weight.shape[1] < 4 and not space.is_cuda
    is_sampled = is_weight_wanted and _needs_sampling(weight, windows)
    mask = [is_space_wanted and not is_image, is_weight_wanted and not is_sampled, False]
    options = *windows[1:], False, [0] * len(windows.size), 1, mask
    grad_space, grad_weight, _ = torch.ops.aten.convolution_backward.default(
        grad_output.movedim(-1, 1), space, weight, None, *options
    )
    if is_image:
        size, stride, padding, dilation = windows
        patches = weight.flatten(1).t() @ grad_output.flatten(1, 2).mT
        grad_space = functional.fold(patches, space.shape[2:], size, dilation, padding, stride)
    if is_sampled:
        pixels = matrix(_sampled(space, windows).movedim(1, -1))
        grad_weight = (matrix(grad_output).t() @ pixels).view(weight.shape)
    grad_space = grad_space.movedim(1, -1) if is_space_wanted else None
    return grad_space, grad_weight if is_weight_wanted else None


def gradients(
    kappa: Any, points: Tensor, weight: Tensor, space: Tensor, time: Tensor, grad_products: Tensor,
    grad_time: Tensor, windows: Windows, wanted: Wanted,
) -> tuple[Any, Tensor | None, Tensor | None]:  # fmt: skip
    """The backward pass of `products_of`. Returns the gradients with respect to log κ, the points
    and the weight."""
    grad_space, grad_weight = convolution_gradients(
        grad_products, space.movedim(-1, 1), cast(weight, space.dtype), windows, wanted
    )
    grad_points = None if grad_space is None else empty_like(points)
    grad_log_kappa = run(
        "split_gradient", points, space=space, kappa=kappa, times=time, grad_times=grad_time,
        grad_space=grad_space, grad_points=grad_points, **windows.arguments(points),
    )  # fmt: skip
    return grad_log_kappa, grad_points, grad_weight


def _backward(
    grad_output: Tensor, wanted: Wanted, kappa: float, points: Tensor, weight: Tensor, *others: Any
) -> Any:
    bias, time_weight, windows, space, time, products = others
    arguments = lift_arguments(products, kappa, False, bias, time, time_weight)
    grad_products = memory_like(products)
    grad_log_kappa, grad_bias, grad_time, grad_time_weight = lift_gradient(
        arguments, grad_output, grad_products
    )

    share, grad_points, grad_weight = gradients(
        kappa, points, weight, space, time, grad_products, grad_time, windows, wanted
    )
    return grad_log_kappa + share, grad_points, grad_weight, grad_bias, grad_time_weight


def _fits(points: Tensor, weight: Tensor, bias: Any, time_weight: Tensor, windows: Windows) -> bool:
    shape = weight.shape
    has_vectors = time_weight.shape == shape[:1] and (bias is None or bias.shape == shape[:1])
    is_supported = (
        shape[0] <= WIDEST_ROW if points.is_cuda else not _internals.is_any_autocast_enabled()
    )
    return shape[2:] == windows.size and has_vectors and is_supported


CONVOLUTION = Fused(_formula, _forward, _backward, _fits, saves_space=True)
