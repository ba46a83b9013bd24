"""Convolution and pooling of points, with channels last."""

from __future__ import annotations

import math
from typing import Any

import torch
from torch import Tensor

from ..._core import InvalidArgument
from ..._flags import check_flags
from .._fused import ball_convolution, conv_norm, exported
from .._fused.ball import rims_of
from .._fused.ball_convolution import BallWindows, unfolded
from .._fused.centroids import centroids
from .._fused.convolution import CONVOLUTION
from .._fused.curvature import times
from .._fused.lift import time_and_space
from .._fused.operation import apply
from .._fused.precision import checked_compute_dtype
from .._fused.route import Route
from .._fused.windows import Windows
from .._internals import is_exporting
from .._manifolds import Lorentz, Manifold, PoincareBall
from .._modes import is_eager
from ._hyperplanes import fully_connected, through_hyperplanes
from ._layer import Layer, checked_positive, checked_size
from ._units import coordinate_unit

Sizes = int | tuple[int, ...]


class _Windows(Layer):
    """A layer that operates on sliding windows over a grid of points."""

    _axes: int  # the number of grid axes
    _kinds: tuple[type[Manifold], ...] = (Lorentz,)

    def __init__(self, manifold: Any, size: Any, stride: Any, padding: Any, dilation: Any) -> None:
        super().__init__(manifold, *self._kinds)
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

    def _grids(self, x: Tensor, channels: int | None = None) -> tuple[Tensor, Route]:
        """The checked points, with one batch axis, and the route."""
        x, route = self._points_and_route("x", x, channels, self._axes + 1)
        grid = x.shape[-1 - self._axes : -1]
        options = zip(self.kernel_size, self.dilation, self.padding, strict=True)
        least = tuple(max(1, d * (k - 1) + 1 - 2 * p) for k, d, p in options)
        if any(size < needed for size, needed in zip(grid, least, strict=True)):
            raise InvalidArgument(
                f"[{self._name}] x: got a grid of {tuple(grid)} points, expected at least {least}"
            )
        return x if x.ndim == self._axes + 2 else x[None].flatten(0, -2 - self._axes), route

    def _windows(self) -> Windows:
        return Windows(self.kernel_size, self.stride, self.padding, self.dilation)

    def _batched_like(self, x: Tensor, grids: Tensor) -> Tensor:
        if x.ndim == grids.ndim:
            return grids
        return grids.reshape(*x.shape[: -1 - self._axes], *grids.shape[1:])

    def extra_repr(self) -> str:
        text = f"kernel_size={self.kernel_size}, stride={self.stride}, padding={self.padding}"
        return text if set(self.dilation) == {1} else f"{text}, dilation={self.dilation}"


def _set_to_zero(*parameters: Tensor | None) -> None:
    for parameter in parameters:
        if parameter is not None:
            torch.nn.init.zeros_(parameter)


def _draw_on_hyperboloid(weight: Tensor) -> None:
    torch.nn.init.kaiming_uniform_(weight, 5**0.5)


def for_gradient(weight: Tensor) -> Tensor:
    """Returns a view whose gradient gets the weight's strides. Autograd ignores those of axes of
    size 1, but `DistributedDataParallel` compares them."""
    if 1 in weight.shape and weight.requires_grad and is_eager():
        return weight.as_strided(weight.shape, weight.stride())
    return weight


class _WeightedWindows(_Windows):
    """The channels and the weight, which the convolutions of both manifolds have."""

    def _add_weight(self, in_channels: int, out_channels: int, device: Any, dtype: Any) -> None:
        self.in_channels = checked_size(self._name, "in_channels", in_channels)
        self.out_channels = checked_size(self._name, "out_channels", out_channels)
        shape = out_channels, in_channels, *self.kernel_size
        self.weight = torch.nn.Parameter(torch.empty(shape, device=device, dtype=dtype))

    def extra_repr(self) -> str:
        return f"{self.in_channels}, {self.out_channels}, {super().extra_repr()}"


class _Convolution(_WeightedWindows):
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
        self._add_weight(in_channels, out_channels, device, dtype)
        self.time_weight = torch.nn.Parameter(self.weight.new_empty(out_channels))
        self.bias = torch.nn.Parameter(self.weight.new_empty(out_channels)) if bias else None
        self.reset_parameters()

    def reset_parameters(self) -> None:
        """Draws the weight as PyTorch's convolutions do, and sets the other parameters to 0."""
        _draw_on_hyperboloid(self.weight)
        _set_to_zero(self.time_weight, self.bias)

    def forward(self, x: Tensor) -> Tensor:
        points, route = self._grids(x, self.in_channels)
        parameters = for_gradient(self.weight), self.bias, self.time_weight
        result = apply(CONVOLUTION, route, points, *parameters, self._windows())
        return self._batched_like(x, result)


class LorentzConv2d(_Convolution):
    """A convolution of images on the hyperboloid (Bdeir et al. 2024).

    Maps points (…, height, width, in_channels + 1) to (…, height', width', out_channels + 1).
    Channels are last: make an input with `add_time(images.movedim(1, -1))`. Each result is a
    `LorentzLinear` of the `lorentz_cat` of a window, and has that layer's accuracy.

    For a deep network, use `HyperbolicConv2d`, or follow the advice of `PoincareConv2d`.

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


def _log_beta(dim: int) -> float:
    """Returns log B(dim/2, 1/2), without its constant term."""
    return math.lgamma(dim / 2) - math.lgamma((dim + 1) / 2)


def _beta_ratio_of(in_channels: int, kernel_size: tuple[int, ...]) -> float:
    """Returns the factor of the tangent vectors that a window concatenates."""
    return math.exp(_log_beta(in_channels * math.prod(kernel_size)) - _log_beta(in_channels))


def _draw_in_ball(weight: Tensor, beta_ratio: float, gain: float = 1.0) -> None:
    """Draws the normals as `PoincareFC` does, and undoes the concatenation's scale in them."""
    unit, (outputs, inputs, rows, columns) = gain / (2 * beta_ratio), weight.shape
    bound = unit * (inputs * rows * columns) ** -0.5
    torch.nn.init.uniform_(weight, -bound, bound)
    if inputs == outputs:
        weight.detach().mul_(0.1)[..., rows // 2, columns // 2].diagonal().add_(unit)


def ball_windows(layer: Any, points: Tensor, weight: Tensor, route: Route) -> BallWindows | None:
    """Returns the kernels' settings for a convolution in the ball, or None if there are none."""
    ball = layer._manifold()
    rims = rims_of(ball) if route.has_kernels else None
    if rims is None:
        return None
    planes = fully_connected(ball, points.dtype, weight, layer.compute_dtype)
    return BallWindows(layer._windows(), layer._beta_ratio, rims, planes)


def _convolved_in_ball(layer: Any, points: Tensor, offset: Tensor | None, route: Route) -> Tensor:
    ball, windows, weight = layer._manifold(), layer._windows(), for_gradient(layer.weight)
    settings = ball_windows(layer, points, weight, route)
    if (
        settings is not None
        and route.reads(points, weight, offset)
        and ball_convolution.fits(points, weight, offset, route, settings)
        and ball_convolution.prefers_kernels(points, weight, windows)
        and not ball_convolution.needs_float64(points, offset, 1.0, route, settings)
    ):
        given = conv_norm.Operands(points, weight, offset)  # an offset lowers its coordinate
        return conv_norm.convolved(given, route, conv_norm.Settings(windows, -1.0, settings))

    if layer.kernel_size == (1, 1):
        joined = unfolded(points, windows)
    else:
        joined = ball.expmap0(unfolded(ball.logmap0(points) * layer._beta_ratio, windows))
    planes = fully_connected(ball, points.dtype, weight, layer.compute_dtype)
    return through_hyperplanes(joined, weight.movedim(1, -1).flatten(1), offset, route, planes)


class PoincareConv2d(_WeightedWindows):
    """A convolution of images in the Poincaré ball (Shimizu et al. 2021).

    Maps points x (…, height, width, in_channels) to (…, height', width', out_channels), channels
    last. Make an input with `ball.expmap0(images.movedim(1, -1))`. Each result is a `PoincareFC` of
    the β-concatenation of a window, which joins the tangent vectors at the origin, and scales them
    so that their expected length stays the same. With equal numbers of channels, the layer starts
    near the identity (van Spengler et al. 2023).

    A deep network of these layers can diverge with SGD. Give its ball a curvature of −0.1, and clip
    the gradient's norm to 1, or use `HyperbolicConv2d`, which needs neither.

    Parameters
    ----------
    in_channels, out_channels : int
        The numbers of coordinates.
    kernel_size : int or pair of int
        The size of a window.
    stride, dilation : int or pair of int, default=1
        As in `torch.nn.Conv2d`.
    padding : int or pair of int, default=0
        The number of copies of the origin on each side.
    bias : bool, default=True
        Whether to train the hyperplanes' `offset`. Without it, they pass through the origin.
    manifold : PoincareBall, default=None
        None means curvature −1. Concatenations and results are clipped at its `rim`.
    gain, compute_dtype, device, dtype
        As in `PoincareFC`.

    Attributes
    ----------
    weight : Parameter of shape (out_channels, in_channels, *kernel_size)
        The normals of the hyperplanes.
    offset : Parameter of shape (out_channels,) or None
        Half their distances from the origin.

    Raises
    ------
    InvalidArgument
        For a wrong size or shape, an image smaller than a window, or a point outside the ball.
    """

    _axes = 2
    _kinds = (PoincareBall,)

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
        manifold: PoincareBall | None = None,
        gain: float = 1.0,
        compute_dtype: torch.dtype | None = None,
        device: Any = None,
        dtype: Any = None,
    ) -> None:
        super().__init__(manifold, kernel_size, stride, padding, dilation)
        check_flags(type(self), bias=bias)
        self._add_weight(in_channels, out_channels, device, dtype)
        self.gain = checked_positive(self._name, "gain", gain)
        self.compute_dtype = checked_compute_dtype(self._name, compute_dtype)
        self._beta_ratio = _beta_ratio_of(self.in_channels, self.kernel_size)
        self.offset = torch.nn.Parameter(self.weight.new_empty(out_channels)) if bias else None
        self.reset_parameters()

    def reset_parameters(self) -> None:
        """Draws the normals as `PoincareFC` does, and undoes the concatenation's scale in them."""
        _draw_in_ball(self.weight, self._beta_ratio, self.gain)
        _set_to_zero(self.offset)

    def forward(self, x: Tensor) -> Tensor:
        points, route = self._grids(x, self.in_channels)
        return self._batched_like(x, _convolved_in_ball(self, points, self.offset, route))


class HyperbolicConv2d(_WeightedWindows):
    """A convolution of images of points, in the place of `torch.nn.Conv2d`.

    Maps points x (…, height, width, in_channels) of the ball, or such points of the hyperboloid
    with their time coordinate, to points with `out_channels`. Channels are last. It computes
    `PoincareConv2d` or `LorentzConv2d`, but stores the bias in the units of `HyperbolicBatchNorm`.
    So a deep network learns with the optimiser and the learning rate of its Euclidean twin.

    Parameters
    ----------
    in_channels, out_channels : int
        The numbers of spatial coordinates.
    kernel_size, stride, padding, dilation : int or pair of int
        As in `torch.nn.Conv2d`. The padding consists of copies of the origin. It may also be
        "valid", or "same" for a stride of 1 and a window of odd extent.
    groups : int, default=1
        It must be 1.
    bias : bool, default=True
        Whether to add a trained bias.
    manifold : Lorentz or PoincareBall, default=None
        None means the hyperboloid of curvature −1.
    device, dtype : default=None
        Those of the parameters.

    Attributes
    ----------
    weight : Parameter of shape (out_channels, in_channels, *kernel_size)
        As in the convolution of its manifold.
    bias : Parameter of shape (out_channels,) or None
        Near the origin, a bias of 1 moves a result by one unit.
    time_weight : Parameter of shape (out_channels,) or None
        On the hyperboloid, that of `LorentzConv2d` in units.

    Raises
    ------
    InvalidArgument
        For a wrong size or shape, an image smaller than a window, or a point off the manifold.
    """

    _axes = 2
    _kinds = Lorentz, PoincareBall
    compute_dtype = None

    def __init__(
        self,
        in_channels: int,
        out_channels: int,
        kernel_size: Sizes,
        stride: Sizes = 1,
        padding: Sizes | str = 0,
        dilation: Sizes = 1,
        groups: int = 1,
        bias: bool = True,
        *,
        manifold: Manifold | None = None,
        device: Any = None,
        dtype: Any = None,
    ) -> None:
        is_named = isinstance(padding, str) and padding in ("same", "valid")
        super().__init__(manifold, kernel_size, stride, 0 if is_named else padding, dilation)
        if is_named and padding == "same":
            self.padding = self._same_padding()
        check_flags(type(self), bias=bias)
        if checked_size(self._name, "groups", groups) != 1:
            raise InvalidArgument(f"[{self._name}] groups: got {groups}, expected 1")
        self._add_weight(in_channels, out_channels, device, dtype)
        self._beta_ratio = _beta_ratio_of(self.in_channels, self.kernel_size)
        self._unit = coordinate_unit(self.out_channels, self.manifold)

        has_time = isinstance(self.manifold, Lorentz)
        self.time_weight = (
            torch.nn.Parameter(self.weight.new_empty(out_channels)) if has_time else None
        )
        self.bias = torch.nn.Parameter(self.weight.new_empty(out_channels)) if bias else None
        self.reset_parameters()

    def _same_padding(self) -> tuple[int, ...]:
        totals = [d * (k - 1) for k, d in zip(self.kernel_size, self.dilation, strict=True)]
        if set(self.stride) != {1} or any(total % 2 for total in totals):
            raise InvalidArgument(
                f"[{self._name}] padding: got 'same', which needs a stride of 1 and a window of "
                "odd extent: pass a number"
            )
        return tuple(total // 2 for total in totals)

    def reset_parameters(self) -> None:
        """Draws the weight as the convolution of its manifold does, and sets the others to 0."""
        if self.time_weight is None:
            _draw_in_ball(self.weight, self._beta_ratio)
        else:
            _draw_on_hyperboloid(self.weight)
        _set_to_zero(self.time_weight, self.bias)

    def forward(self, x: Tensor) -> Tensor:
        points, route = self._grids(x, self.in_channels)
        bias, time_weight, unit = self.bias, self.time_weight, self._unit
        if time_weight is None:  # a hyperplane's offset lowers its coordinate
            result = _convolved_in_ball(self, points, None if bias is None else bias * -unit, route)
        else:
            scaled = None if bias is None else bias * unit, time_weight * unit
            weight = for_gradient(self.weight)
            result = apply(CONVOLUTION, route, points, weight, *scaled, self._windows())
        return self._batched_like(x, result)

    def extra_repr(self) -> str:
        return super().extra_repr() + (", bias=False" if self.bias is None else "")


class _AveragePool(_Windows):
    def __init__(
        self,
        kernel_size: Sizes,
        stride: Sizes | None = None,
        padding: Sizes = 0,
        *,
        manifold: Manifold | None = None,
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
        return _image_centroids(*self._points_and_route("x", x, axes=3))


def _image_centroids(points: Tensor, route: Route) -> Tensor:
    if is_exporting():
        return exported.centroids(points, None, route.curvature, axes=2)
    return centroids(points.flatten(-3, -2), route)


def _in_ball(means: Tensor, route: Route) -> Tensor:
    """Maps centroids from the hyperboloid to the ball, where they are the gyromidpoints. They need
    no clipping, since they lie among the clipped points."""
    time, space = time_and_space(means)
    return space / (times(time, route.curvature.like(means).root) + 1)


class PoincareAvgPool2d(_AveragePool):
    """Replace each window of an image by its gyromidpoint (Ungar 2008).

    Maps points x (…, height, width, n) of the ball to points (…, height', width', n).

    Parameters
    ----------
    kernel_size, stride, padding
        As in `LorentzAvgPool2d`. Padding has no weight.
    manifold : PoincareBall, default=None
        None means curvature −1.

    Raises
    ------
    InvalidArgument
        For a wrong size, an image smaller than a window, or a point outside the ball.
    """

    _axes = 2
    _kinds = (PoincareBall,)

    def forward(self, x: Tensor) -> Tensor:
        points, route = self._grids(x)
        means = centroids(self._manifold().to_lorentz(points), route, self._windows())
        return self._batched_like(x, _in_ball(means, route))


class PoincareGlobalAvgPool2d(Layer):
    """Replace an image by the gyromidpoint of its points (Ungar 2008).

    Maps points x (…, height, width, n) of the ball to points (…, n).

    Parameters
    ----------
    manifold : PoincareBall, default=None
        None means curvature −1.

    Raises
    ------
    InvalidArgument
        For fewer than three axes, or a point outside the ball.
    """

    def __init__(self, *, manifold: PoincareBall | None = None) -> None:
        super().__init__(manifold, PoincareBall)

    def forward(self, x: Tensor) -> Tensor:
        points, route = self._points_and_route("x", x, axes=3)
        return _in_ball(_image_centroids(self._manifold().to_lorentz(points), route), route)
