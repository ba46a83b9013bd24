"""Convolution and pooling on the hyperboloid (Bdeir et al. 2024), with channels last."""

# mypy: disable-error-code="import-not-found, misc, no-untyped-call"

from __future__ import annotations

from typing import Any, NamedTuple

import torch
from torch import Tensor
from torch.nn import functional

from ..._core import InvalidArgument
from ..._flags import check_flags
from .._elementary import dot, hypot, norm
from .._manifolds import Lorentz
from .._modes import is_eager, is_exporting, is_portable
from ._fused import Fused, apply, matrix, run
from ._layer import Layer, checked_size, kappa_of
from ._linear import for_weight
from ._points import LIFT, centroids, lorentz_centroid
from ._precision import refuse_second_derivative

Sizes = int | tuple[int, ...]


class _Windows(Layer):
    """A layer of the windows of a grid of points."""

    _axes: int  # of the grid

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

    def _grids(self, x: Tensor, channels: int | None = None) -> Tensor:
        """The checked points, with one batch axis."""
        x = self._points("x", x, channels, self._axes + 1)
        grid = x.shape[-1 - self._axes : -1]
        options = zip(self.kernel_size, self.dilation, self.padding, strict=True)
        least = tuple(max(1, d * (k - 1) + 1 - 2 * p) for k, d, p in options)
        if any(size < needed for size, needed in zip(grid, least, strict=True)):
            raise InvalidArgument(
                f"[{self._name}] x: got a grid of {tuple(grid)} points, expected at least {least}"
            )
        return x[None].flatten(0, -2 - self._axes)

    def _batched_like(self, x: Tensor, grids: Tensor) -> Tensor:
        return grids.reshape(*x.shape[: -1 - self._axes], *grids.shape[1:])

    def extra_repr(self) -> str:
        return f"kernel_size={self.kernel_size}, stride={self.stride}, padding={self.padding}"


def _padded(grids: Tensor, padding: tuple[int, ...]) -> Tensor:
    return functional.pad(grids, (0, 0, *(p for p in reversed(padding) for _ in "lr")))


def _shifted(grids: Tensor, axis: int, size: int, stride: int, dilation: int) -> list[Tensor]:
    """For each position in a window along this axis, the rows that all windows have there."""
    span, before = dilation * (size - 1), (slice(None),) * axis
    starts = range(0, span + 1, dilation)
    return [grids[(*before, slice(i, i - span or None, stride))] for i in starts]


def _window_sets(grids: Tensor, *windows: tuple[int, ...]) -> Tensor:
    """Copies (…, window size, columns) of the rows of each window, for the windows' size, stride,
    padding and dilation."""
    sets = _padded(grids, windows[2]).unsqueeze(-2)
    for axis, (size, stride, _, dilation) in enumerate(zip(*windows, strict=True), 1):
        sets = torch.cat(_shifted(sets, axis, size, stride, dilation), -2)
    return sets


def _window_sums(grids: Tensor, *windows: tuple[int, ...]) -> Tensor:
    """For the windows' size, stride, padding and dilation. A convolution would take much longer."""
    sums = _padded(grids, windows[2])
    for axis, (size, stride, _, dilation) in enumerate(zip(*windows, strict=True), 1):
        if is_portable():  # vmap would loop over the batch
            parts = _shifted(sums, axis, size, stride, dilation)
            sums = sum(parts[1:], parts[0])
        else:
            sums = sums.unfold(axis, dilation * (size - 1) + 1, stride)[..., ::dilation].sum(-1)
    return sums


def _split_formula(points: Tensor) -> Any:
    """The spatial coordinates and their squared norms."""
    if is_eager():
        return _Split.apply(points)
    space = points[..., 1:]
    return space, dot(space, space)


class _Split(torch.autograd.Function):
    @staticmethod
    def forward(ctx: Any, points: Tensor) -> tuple[Tensor, Tensor]:
        ctx.save_for_backward(points)
        return points[..., 1:], norm(points[..., 1:]).square()

    @staticmethod
    def backward(ctx: Any, by_space: Tensor, by_squares: Tensor) -> Tensor:
        refuse_second_derivative()
        (points,) = ctx.saved_tensors
        space = points[..., 1:]
        if not torch._C._has_storage(by_space):  # batched gradients take no `out`
            return functional.pad(torch.addcmul(by_space, space, by_squares, value=2), (1, 0))
        found = by_space.new_empty(points.shape)
        torch.addcmul(by_space, space, by_squares, value=2, out=found[..., 1:])
        found[..., 0].zero_()
        return found


def _split_forward(points: Tensor) -> Any:
    space, squares = (points.new_empty(*points.shape[:-1], n) for n in (points.shape[-1] - 1, 1))
    run("split", matrix(points), matrix(space), squares)
    return (space, squares), ()


def _split_backward(by_space: Tensor, by_squares: Tensor, points: Tensor) -> Any:
    by_points, space = points.new_empty(points.shape), matrix(points)[:, 1:]
    run("split_gradient", space, matrix(by_space), by_squares.contiguous(), matrix(by_points))
    return (by_points,)


_SPLIT = Fused(_split_formula, _split_forward, _split_backward)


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
        points, kappa = self._grids(x, self.in_channels), kappa_of(self.manifold)
        space, time = self._space_and_times(points, kappa)
        result = self._convolved(for_weight(space, self.weight), self.weight, self.bias)
        result, time = self._batched_like(x, result), self._batched_like(x, time)
        lifted: Tensor = apply(LIFT, result, kappa, time, self.time_weight, False)
        return lifted

    def _space_and_times(self, points: Tensor, kappa: float | Tensor) -> tuple[Tensor, Tensor]:
        """The points' spatial coordinates, and the time of each window's concatenation, which needs
        only the norms in the window."""
        windows = self.kernel_size, self.stride, self.padding, self.dilation
        if is_exporting():  # squares could overflow float16
            space = points[..., 1:]
            return space, hypot(_window_sets(norm(space), *windows).squeeze(-1), kappa**-0.5)
        space, squares = apply(_SPLIT, points)
        return space, (_window_sums(squares, *windows).clamp_min(0) + 1 / kappa).sqrt()

    def _convolved(self, grids: Tensor, weight: Tensor, bias: Tensor | None = None) -> Tensor:
        convolve = functional.conv1d if self._axes == 1 else functional.conv2d
        options = self.stride, self.padding, self.dilation
        return convolve(grids.movedim(-1, 1), weight, bias, *options).movedim(1, -1)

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


class _PoolWindows(NamedTuple):
    """The `Windows` of grids with one batch axis."""

    size: tuple[int, ...]
    stride: tuple[int, ...]
    padding: tuple[int, ...]

    def sums(self, points: Tensor) -> Tensor:
        pool = functional.avg_pool1d if len(self.size) == 1 else functional.avg_pool2d
        return pool(points.movedim(-1, 1), self.size, self.stride, self.padding).movedim(1, -1)

    def sets(self, rows: Tensor) -> Tensor:
        return _window_sets(rows, *self, (1,) * len(self.size))

    def members(self, shape: torch.Size) -> Tensor:
        grid = torch.arange(shape[1:-1].numel(), device="cpu").view(shape[1:-1])
        grid = functional.pad(grid, [p for p in reversed(self.padding) for _ in "lr"], value=-1)
        for axis, (size, stride) in enumerate(zip(self.size, self.stride, strict=True)):
            grid = grid.unfold(axis, size, stride)
        return grid.flatten(len(self.size)).contiguous()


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
        windows = _PoolWindows(self.kernel_size, self.stride, self.padding)
        return self._batched_like(x, centroids(self._grids(x), kappa_of(self.manifold), windows))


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
        points = self._points("x", x, axes=3).flatten(-3, -2)
        return lorentz_centroid(points, manifold=self.manifold)
