"""Convolution and pooling on the hyperboloid (Bdeir et al. 2024), with channels last."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import torch
from torch import Tensor
from torch.nn import functional

from ..._core import InvalidArgument
from ..._flags import check_flags
from .._elementary import dot, norm
from .._gpu import WIDEST_ROW
from .._manifolds import Lorentz
from .._modes import is_eager, is_exporting, is_portable, without_autocast
from .._recomputation import needs_formula
from . import _exported
from ._centroids import centroids
from ._fused import (
    Fused,
    Wanted,
    apply,
    empty_like,
    is_autocast_off,
    is_by_hand,
    memory_like,
    run,
    saved_space,
)
from ._layer import Layer, checked_size
from ._lift import RECTIFY, lift_formula, time_and_space
from ._linear import for_weight
from ._precision import cast
from ._products import half_type
from ._windows import Windows

if TYPE_CHECKING:
    from ._powers import Curvature

Sizes = int | tuple[int, ...]


class _Windows(Layer):
    """A layer that operates on sliding windows over a grid of points."""

    _axes: int  # the number of grid axes

    def __init__(self, manifold: Any, size: Any, stride: Any, padding: Any, dilation: Any) -> None:
        super().__init__(manifold, Lorentz)
        self.kernel_size = self._sizes("kernel_size", size)
        self.stride = self._sizes("stride", stride)
        self.padding = self._sizes("padding", padding, least=0)
        self.dilation = self._sizes("dilation", dilation)

    def _sizes(self, argument: str, given: Any, least: int = 1) -> tuple[int, ...]:
        name, axes = self._name, self._axes
        sizes = given if isinstance(given, tuple | list) else [given] * axes
        if len(sizes) != axes:
            raise InvalidArgument(f"[{name}] {argument}: got {given}, expected 1 size per axis")
        return tuple(checked_size(name, argument, size, least) for size in sizes)

    def _grids(self, x: Tensor, channels: int | None = None) -> tuple[Tensor, Curvature]:
        """The checked points, with one batch axis, and the curvature."""
        x, curvature = self._points_and_curvature("x", x, channels, self._axes + 1)
        grid = x.shape[-1 - self._axes : -1]
        options = zip(self.kernel_size, self.dilation, self.padding, strict=True)
        least = tuple(max(1, d * (k - 1) + 1 - 2 * p) for k, d, p in options)
        if any(size < needed for size, needed in zip(grid, least, strict=True)):
            raise InvalidArgument(
                f"[{self._name}] x: got a grid of {tuple(grid)} points, expected at least {least}"
            )
        return x if x.ndim == self._axes + 2 else x[None].flatten(0, -2 - self._axes), curvature

    def _windows(self) -> Windows:
        return Windows(self.kernel_size, self.stride, self.padding, self.dilation)

    def _batched_like(self, x: Tensor, grids: Tensor) -> Tensor:
        if x.ndim == grids.ndim:
            return grids
        return grids.reshape(*x.shape[: -1 - self._axes], *grids.shape[1:])

    def extra_repr(self) -> str:
        return f"kernel_size={self.kernel_size}, stride={self.stride}, padding={self.padding}"


def _window_sums(grids: Tensor, windows: Windows) -> Tensor:
    """Sums one number per point over each window. A convolution would take much longer."""
    sums = grids
    if any(windows.padding):
        sums = functional.pad(grids, (0, 0, *(p for p in reversed(windows.padding) for _ in "lr")))
    for axis, (size, stride, _, dilation) in enumerate(zip(*windows, strict=True), 1):
        if is_portable():  # vmap would loop over the batch
            parts = list(_exported.shifted(sums, axis, size, stride, dilation))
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


def _convolved(space: Tensor, weight: Tensor, bias: Tensor | None, windows: Windows) -> Tensor:
    """Convolves spatial coordinates that have their channels first."""
    convolve = functional.conv1d if len(windows.size) == 1 else functional.conv2d
    result: Tensor = convolve(for_weight(space, weight), weight, bias, *windows[1:])
    return result


def _formula(curvature: Curvature, points: Tensor, weight: Tensor, *others: Any) -> Tensor:
    """Computes the convolution. The time coordinate of a window's concatenated points depends only
    on their norms."""
    bias, time_weight, windows = others
    if is_exporting():
        space = _exported.space_of(points, 1)[0]
        with_times = _exported.weighted_times(space, time_weight, windows, curvature)
        return _exported.points_of(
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


def _forward(kappa: float, points: Tensor, weight: Tensor, *others: Any) -> Any:
    bias, time_weight, windows = others
    shape, counts = points.shape, windows.counts(points)
    grids, time = (points, kappa, *windows.axes(points)), points.new_empty((shape[0], *counts))

    # A preceding ReLU layer may already have saved the spatial coordinates needed here. On a GPU,
    # the host would have to wait for their comparison with the points.
    space, size, dtype = None, (*shape[:-1], shape[-1] - 1), torch.float32
    if points.is_cuda:
        dtype = half_type(points, weight) or dtype
    else:
        space = saved_space(points, RECTIFY)
    if space is None or space.shape != size or not run("is_split", grids, space, time):
        space = points.new_empty(size, dtype=dtype)
        run("split", grids, space, time, on=points)

    weight = cast(weight, dtype)
    products = _convolved(space.movedim(-1, 1), weight, None, windows).movedim(1, -1).contiguous()
    result = points.new_empty((shape[0], *counts, weight.shape[0] + 1))
    run("lift", (products, kappa, False, bias, time, time_weight), result, on=points)
    return result, (space, time, products)


def _convolution_gradients(
    grad_output: Tensor, space: Tensor, weight: Tensor, windows: Windows, wanted: Wanted
) -> tuple[Tensor | None, Tensor | None]:
    """Returns the gradients with respect to the spatial coordinates (channels last, as in
    `grad_output`) and the weight."""
    # With a learnable curvature, even the input image needs a gradient. For fewer than four
    # channels, PyTorch's CPU kernel takes up to five times as long as a matrix product.
    is_space_wanted, is_weight_wanted = wanted[:2]
    is_image = is_space_wanted and weight.ndim == 4 and weight.shape[1] < 4 and not space.is_cuda
    mask = [is_space_wanted and not is_image, is_weight_wanted, False]
    options = *windows[1:], False, [0] * len(windows.size), 1, mask
    grad_space, grad_weight, _ = torch.ops.aten.convolution_backward.default(
        grad_output.movedim(-1, 1), space, weight, None, *options
    )
    if is_image:
        size, stride, padding, dilation = windows
        patches = weight.flatten(1).t() @ grad_output.flatten(1, 2).mT
        grad_space = functional.fold(patches, space.shape[2:], size, dilation, padding, stride)
    return grad_space.movedim(1, -1) if is_space_wanted else None, grad_weight if mask[1] else None


def _backward(
    grad_output: Tensor, wanted: Wanted, kappa: float, points: Tensor, weight: Tensor, *others: Any
) -> Any:
    bias, time_weight, windows, space, time, products = others
    out = memory_like(products), empty_like(bias), empty_like(time), empty_like(time_weight)
    call = products, kappa, False, bias, time, time_weight
    grad_log_kappa = run("lift_gradient", call, grad_output, out, on=points)
    grad_products, grad_bias, grad_time, grad_time_weight = out

    grad_space, grad_weight = _convolution_gradients(
        grad_products, space.movedim(-1, 1), cast(weight, space.dtype), windows, wanted
    )
    grad_points = None if grad_space is None else empty_like(points)
    grids = space, kappa, *windows.axes(points)
    grad_log_kappa += run(
        "split_gradient", grids, (time, grad_time, grad_space, grad_points), on=points
    )
    return grad_log_kappa, grad_points, grad_weight, grad_bias, grad_time_weight


def _fits(points: Tensor, weight: Tensor, bias: Any, time_weight: Tensor, windows: Windows) -> bool:
    shape = weight.shape
    has_vectors = time_weight.shape == shape[:1] and (bias is None or bias.shape == shape[:1])
    is_supported = shape[0] <= WIDEST_ROW if points.is_cuda else is_autocast_off()
    return shape[2:] == windows.size and has_vectors and is_supported


_CONVOLUTION = Fused(_formula, _forward, _backward, _fits, saves_space=True)


class _Convolution(_Windows):
    def __init__(
        self,
        in_channels: int,
        out_channels: int,
        kernel_size: Sizes,
        stride: Sizes = 1,
        padding: Sizes = 0,
        dilation: Sizes = 1,
        *,
        bias: bool = True,
        manifold: Lorentz | None = None,
        device: Any = None,
        dtype: Any = None,
    ) -> None:
        super().__init__(manifold, kernel_size, stride, padding, dilation)
        check_flags(type(self), bias=bias)
        self.in_channels = checked_size(self._name, "in_channels", in_channels)
        self.out_channels = checked_size(self._name, "out_channels", out_channels)
        shape = out_channels, in_channels, *self.kernel_size
        weight = torch.empty(shape, device=device, dtype=dtype)
        self.weight = torch.nn.Parameter(weight)
        self.time_weight = torch.nn.Parameter(weight.new_empty(out_channels))
        self.bias = torch.nn.Parameter(weight.new_empty(out_channels)) if bias else None
        self.reset_parameters()

    def reset_parameters(self) -> None:
        """Draws the weight as PyTorch's convolutions do, and sets the other parameters to 0."""
        torch.nn.init.kaiming_uniform_(self.weight, 5**0.5)
        torch.nn.init.zeros_(self.time_weight)
        if self.bias is not None:
            torch.nn.init.zeros_(self.bias)

    def forward(self, x: Tensor) -> Tensor:
        points, curvature = self._grids(x, self.in_channels)
        parameters = self.weight, self.bias, self.time_weight
        result = apply(_CONVOLUTION, curvature, points, *parameters, self._windows())
        return self._batched_like(x, result)

    def extra_repr(self) -> str:
        return f"{self.in_channels}, {self.out_channels}, {super().extra_repr()}"


class LorentzConv2d(_Convolution):
    """A convolution of images on the hyperboloid (Bdeir et al. 2024).

    Maps points (…, height, width, in_channels + 1) to (…, height', width', out_channels + 1).
    Channels are last: make an input with `add_time(images.movedim(1, -1))`. Each result is a
    `LorentzLinear` of the `lorentz_cat` of a window, and has that layer's accuracy.

    Parameters
    ----------
    in_channels, out_channels : int
        The numbers of spatial coordinates.
    kernel_size : int or pair of int
        The size of a window.
    stride, dilation : int or pair of int, default=1
        As in `torch.nn.Conv2d`.
    padding : int or pair of int, default=0
        The number of copies of the origin on each side.
    bias : bool, default=True
        Whether to add a trained bias.
    manifold : Lorentz, default=None
        None means curvature −1.
    device, dtype : default=None
        Those of the parameters.

    Attributes
    ----------
    weight : Parameter of shape (out_channels, in_channels, *kernel_size)
        Multiplies the spatial coordinates, as in `torch.nn.Conv2d`.
    time_weight : Parameter of shape (out_channels,)
        Multiplies the time of the window's concatenation. It starts at 0.

    Raises
    ------
    InvalidArgument
        For a wrong size or shape, an image smaller than a window, or a point off the manifold.
    """

    _axes = 2


class LorentzConv1d(_Convolution):
    """A convolution of sequences on the hyperboloid (Bdeir et al. 2024).

    Maps points (…, length, in_channels + 1) to points (…, length', out_channels + 1). Parameters,
    attributes and errors are those of `LorentzConv2d`, with one size in place of a pair.
    """

    _axes = 1


class _AveragePool(_Windows):
    def __init__(
        self,
        kernel_size: Sizes,
        stride: Sizes | None = None,
        padding: Sizes = 0,
        *,
        manifold: Lorentz | None = None,
    ) -> None:
        stride = kernel_size if stride is None else stride
        super().__init__(manifold, kernel_size, stride, padding, 1)
        if any(2 * p > k for p, k in zip(self.padding, self.kernel_size, strict=True)):
            raise InvalidArgument(
                f"[{self._name}] padding: got {padding}, expected at most half a window"
            )

    def forward(self, x: Tensor) -> Tensor:
        result = centroids(*self._grids(x), self._windows())
        return self._batched_like(x, result)


class LorentzAvgPool2d(_AveragePool):
    """Replace each window of an image by its centroid (Law et al. 2019).

    Maps points (…, height, width, n + 1) to points (…, height', width', n + 1), with the accuracy
    of `lorentz_centroid`.

    Parameters
    ----------
    kernel_size : int or pair of int
        The size of a window.
    stride : int or pair of int, default=None
        The step between windows; None means `kernel_size`.
    padding : int or pair of int, default=0
        By how much windows reach over the edge, at most half their size. Padding has no weight.
    manifold : Lorentz, default=None
        None means curvature −1.

    Raises
    ------
    InvalidArgument
        For a wrong size, an image smaller than a window, or a point off the manifold.
    """

    _axes = 2


class LorentzAvgPool1d(_AveragePool):
    """Replace each window of a sequence by its centroid (Law et al. 2019).

    Maps points (…, length, n + 1) to points (…, length', n + 1). Parameters and errors are those of
    `LorentzAvgPool2d`, with one size in place of a pair. `lorentz_centroid` pools whole sequences.
    """

    _axes = 1


class LorentzGlobalAvgPool2d(Layer):
    """Replace an image by the centroid of its points (Bdeir et al. 2024).

    Maps points x (…, height, width, n + 1) to points (…, n + 1).

    Parameters
    ----------
    manifold : Lorentz, default=None
        None means curvature −1.

    Raises
    ------
    InvalidArgument
        For fewer than three axes, or a point off the manifold.
    """

    def __init__(self, *, manifold: Lorentz | None = None) -> None:
        super().__init__(manifold, Lorentz)

    def forward(self, x: Tensor) -> Tensor:
        points, curvature = self._points_and_curvature("x", x, axes=3)
        if is_exporting():
            return _exported.centroids(points, None, curvature, axes=2)
        return centroids(points.flatten(-3, -2), curvature)
