"""A convolution with its batch norm, residual connection and ReLU, for either manifold."""

from __future__ import annotations

from typing import Any

import torch
from torch import Tensor

from ..._core import InvalidArgument
from ..._flags import check_flags
from .._fused import ball_convolution
from .._fused.conv_norm import Norm, Operands, Settings, convolved
from .._fused.convolution import CONVOLUTION
from .._fused.curvature import curvature_of
from .._fused.lift import lift
from .._fused.route import Route, route_of
from .._internals import is_plain
from .._launch.gpu import MOST_ELEMENTS, fits_a_launch
from .._manifolds import Lorentz, Manifold, PoincareBall
from .._modes import is_eager
from ._batch_norm import HyperbolicBatchNorm, has_usual_call
from ._convolution import HyperbolicConv2d, Sizes, ball_windows, for_gradient
from ._layer import Layer


class HyperbolicConvNorm2d(Layer):
    """A convolution of images of points with its batch norm, a residual connection and a ReLU.

    `forward(x, residual=None)` applies `HyperbolicConv2d` and `HyperbolicBatchNorm` to points x
    (…, height, width, channels), adds the points `residual` if they are given, and applies the
    ReLU of `LorentzActivation` or `PoincareActivation`. The residual has the result's shape. On
    the hyperboloid the spatial coordinates are added, and in the ball the sum is
    `mobius_add(residual, y)`.

    Eager calls in float32 fuse these steps, which takes much less time and memory. A call applies
    them in turn if the children have hooks or parametrisations, or if the batch norm is
    synchronised or has no momentum. On the hyperboloid, it also does so under the CPU's autocast.

    Parameters
    ----------
    in_channels, out_channels, kernel_size, stride, padding, dilation, groups
        As in `HyperbolicConv2d`.
    bias : bool, default=False
        Whether the convolution has a bias, beside that of the batch norm. In the ball, a large one
        can need float64. A call with a bias therefore waits for a GPU once, and in a CUDA graph it
        applies the children in turn.
    relu : bool, default=True
        Whether to apply the ReLU.
    eps, momentum
        As in `HyperbolicBatchNorm`.
    manifold : Lorentz or PoincareBall, default=None
        None means the hyperboloid of curvature −1.
    device, dtype : default=None
        Those of the parameters.

    Attributes
    ----------
    conv : HyperbolicConv2d
        Holds the convolution's parameters.
    norm : HyperbolicBatchNorm
        Holds the batch norm's parameters and statistics.

    Raises
    ------
    InvalidArgument
        For a wrong size or shape, an image smaller than a window, or a point off the manifold.
    """

    def __init__(
        self,
        in_channels: int,
        out_channels: int,
        kernel_size: Sizes,
        stride: Sizes = 1,
        padding: Sizes | str = 0,
        dilation: Sizes = 1,
        groups: int = 1,
        bias: bool = False,
        *,
        relu: bool = True,
        eps: float = 1e-5,
        momentum: float | None = 0.1,
        manifold: Manifold | None = None,
        device: Any = None,
        dtype: Any = None,
    ) -> None:
        super().__init__(manifold, Lorentz, PoincareBall)
        check_flags(type(self), bias=bias, relu=relu)
        sizes = in_channels, out_channels, kernel_size, stride, padding, dilation, groups
        options = {"manifold": self.manifold, "device": device, "dtype": dtype}
        self.conv = HyperbolicConv2d(*sizes, bias, **options)
        self.norm = HyperbolicBatchNorm(out_channels, eps, momentum, **options)
        self.relu = relu

    def forward(self, x: Tensor, residual: Tensor | None = None) -> Tensor:
        conv, norm = self._modules["conv"], self._modules["norm"]
        if is_eager() and self._are_plain(conv, norm):
            result = self._fused(conv, norm, x, residual)
            if result is not None:
                return result

        # The batch norm comes after the check, so that a refused call changes no statistics.
        y = self.conv(x)
        if residual is not None:
            residual = self._checked_residual(residual, y.shape)
        return self._joined(self.norm(y), residual)

    def _checked_residual(self, residual: Tensor, shape: tuple[int, ...]) -> Tensor:
        points = self._points_and_route("residual", residual)[0]
        if points.shape != shape:
            raise InvalidArgument(
                f"[{self._name}] residual: got shape {tuple(points.shape)}, expected the result's "
                f"shape {tuple(shape)}"
            )
        return points

    def _joined(self, y: Tensor, residual: Tensor | None) -> Tensor:
        """Adds the residual to the batch norm's result, and applies the ReLU."""
        manifold = self._manifold()
        if not isinstance(manifold, Lorentz):
            y = y if residual is None else manifold.mobius_add(residual, y)
            return manifold.expmap0(manifold.logmap0(y).relu()) if self.relu else y
        if residual is None and not self.relu:
            return y
        space = y[..., 1:] if residual is None else y[..., 1:] + residual[..., 1:]
        return lift(space.relu() if self.relu else space, route_of(y, curvature_of(manifold)))

    # The fused call

    def _are_plain(self, conv: Any, norm: Any) -> bool:
        """Whether the children compute just their formulas, on this layer's manifold."""
        if not (is_plain(conv, HyperbolicConv2d) and is_plain(norm, HyperbolicBatchNorm)):
            return False
        has_one_manifold = conv._manifold() is norm._manifold() is self._manifold()
        return has_one_manifold and has_usual_call(norm._modules["norm"])

    def _fused(self, conv: Any, norm: Any, x: Tensor, residual: Tensor | None) -> Tensor | None:
        """Returns the result by the kernels, or None if they do not take this call."""
        points, route = conv._grids(x, conv.in_channels)
        if not route.has_kernels or points.dtype is not torch.float32:
            return None
        windows, inner, weight = conv._windows(), norm._modules["norm"], for_gradient(conv.weight)
        grid = *windows.counts(points), weight.shape[0] + isinstance(self._manifold(), Lorentz)
        if residual is not None:
            residual = self._checked_residual(residual, (*x.shape[:-3], *grid))
            residual = residual if residual.ndim == 4 else residual.reshape(-1, *grid)
            residual = residual.clone() if residual.is_inference() else residual

        own = conv.bias, conv.time_weight, inner.weight, inner.bias
        given = Operands(points, weight, *own, residual)
        running = inner.running_mean, inner.running_var
        state = Norm(*running, norm._unit, float(inner.eps), float(inner.momentum), inner.training)
        ball = ball_windows(conv, points, weight, route) if given.time_weight is None else None
        settings = Settings(windows, conv._unit, ball, state, self.relu)
        pixels = points.shape[0] * grid[0] * grid[1]
        if norm.num_features != weight.shape[0] or not _has_kernels(given, pixels, route, settings):
            return None

        if inner.training:  # first, since a checkpoint's recomputation may end in `convolved`
            inner.num_batches_tracked.add_(1)
        batched: Tensor = conv._batched_like(x, convolved(given, route, settings))
        return batched

    def extra_repr(self) -> str:
        return "" if self.relu else "relu=False"


def _has_kernels(given: Operands, pixels: int, route: Route, settings: Settings) -> bool:
    """Whether the kernels take the operands, whose shapes they do not check."""
    state, ball = settings.norm, settings.ball
    if state is None or pixels <= state.is_training:  # one pixel has no variance
        return False

    # The kernels write the running statistics in place, and give them no gradient.
    vectors = given.norm_weight, given.norm_bias, state.running_mean, state.running_variance
    shape = given.weight.shape[:1]
    if not all(x is not None and x.shape == shape and x.is_contiguous() for x in vectors):
        return False
    tensors = *given, *state[:2]
    if not route.reads(*tensors) or any(x.requires_grad for x in state[:2]):
        return False
    if route.gpu is not None:
        is_float32 = all(x is None or x.dtype is torch.float32 for x in tensors)
        if not (is_float32 and fits_a_launch(given.points) and pixels <= MOST_ELEMENTS):
            return False

    if given.time_weight is not None:
        fits: Any = CONVOLUTION.fits
        return bool(fits(*given[:4], settings.windows))
    if ball is None or not ball_convolution.fits(*given[:3], route, ball):
        return False
    return not ball_convolution.needs_float64(
        given.points, given.bias, settings.bias_unit, route, ball
    )
