"""The convolution of points of the ball (Shimizu et al. 2021), with channels last.

The formula concatenates the tangent vectors of each window, which copies each pixel as often as a
window has pixels. The kernels of `conv_norm` read only the norms of such rows and their products
with the normals, which come from PyTorch's convolution.
"""

from __future__ import annotations

import math
from typing import Any, NamedTuple

import torch
from torch import Tensor
from torch.nn import functional

from .. import _internals
from .._launch.calls import run
from .._launch.gpu import WIDEST_ROW, fits_a_launch, loads_during_capture
from .._modes import is_capturing, without_autocast
from .._operations import rim_for
from .ball import BallAt, Rims
from .convolution import convolution_gradients
from .curvature import Curvature
from .logits.operands import FARTHEST, Settings
from .logits.operation import HYPERPLANES
from .logits.precision import FLOAT32_LIMIT
from .operation import Wanted, empty_like
from .route import Route
from .windows import Windows

_NEAR = 2.0  # a hyperplane within this distance from the origin hardly adds to rounding errors


class BallWindows(NamedTuple):
    """The settings of a convolution in the ball."""

    windows: Windows
    beta_ratio: float  # scales the tangent vectors of a concatenation
    rims: Rims
    planes: Settings  # those of the fully connected layer

    @property
    def rim(self) -> float:
        return self.planes.limit


def unfolded(grids: Tensor, windows: Windows) -> Tensor:
    """Joins the pixels of each window along the last axis, row by row."""
    rows, columns = windows.padding
    grids = functional.pad(grids, (0, 0, columns, columns, rows, rows))
    for axis in 2, 1:
        size, stride, _, dilation = (sizes[axis - 1] for sizes in windows)
        ends = ((i * dilation, (i + 1 - size) * dilation or None) for i in range(size))
        before = (slice(None),) * axis
        grids = torch.cat([grids[(*before, slice(*pair, stride))] for pair in ends], -1)
    return grids


def formula(
    curvature: Curvature, points: Tensor, weight: Tensor, offset: Any, settings: BallWindows
) -> Tensor:
    """Returns the layer's result, from PyTorch's operations and those of the ball."""
    ball, normals = BallAt(settings.rims, curvature), weight.movedim(1, -1).flatten(1)
    joined = ball.expmap0(unfolded(ball.logmap0(points) * settings.beta_ratio, settings.windows))
    planes = settings.planes
    if planes.compute_dtype is None and points.is_cuda and is_capturing():  # no values can decide
        planes = planes._replace(compute_dtype=torch.float64)
    result: Tensor = HYPERPLANES.formula(curvature, joined, normals, offset, planes)
    return result


# The kernels


def tangents(kappa: Any, points: Tensor, settings: BallWindows) -> tuple[Tensor, Tensor]:
    """Returns the tangent vectors at the origin and the norms of their windows, at curvature −1."""
    windows, space = settings.windows, empty_like(points)
    norms = points.new_empty((points.shape[0], *windows.counts(points)))
    run(
        "tangents", points, points=points, kappa=kappa, rim=settings.rim, space=space, times=norms,
        **windows.arguments(points),
    )  # fmt: skip
    return space, norms


def products_of(space: Tensor, weight: Tensor, windows: Windows) -> Tensor:
    """Convolves in full float32, since the errors of products grow exponentially with the radius.
    Those of the backward pass do not, so it follows PyTorch's setting of TF32."""
    with without_autocast(space):
        products = _internals.conv2d_without_tf32(space.movedim(-1, 1), weight, *windows[1:])
    return products.movedim(1, -1).contiguous()


def gradients(
    kappa: Any, points: Tensor, weight: Tensor, space: Tensor, norms: Tensor, grad_products: Tensor,
    grad_norms: Tensor, settings: BallWindows, wanted: Wanted,
) -> tuple[Any, Tensor | None, Tensor | None]:  # fmt: skip
    """The backward pass of `tangents` and `products_of`. Returns the gradients with respect to
    log κ, the points and the weight."""
    windows = settings.windows
    grad_space, grad_weight = convolution_gradients(
        grad_products, space.movedim(-1, 1), weight, windows, wanted
    )
    if grad_space is None:
        return 0.0, None, grad_weight
    grad_points = grad_space if grad_space.is_contiguous() else empty_like(points)
    grad_log_kappa = run(
        "tangents_gradient", points, points=points, kappa=kappa, rim=settings.rim, times=norms,
        grad_times=grad_norms, grad_space=grad_space, grad_points=grad_points,
        **windows.arguments(points),
    )  # fmt: skip
    return grad_log_kappa, grad_points, grad_weight


# The choice between the kernels and unfolding


def fits(x: Tensor, weight: Tensor, offset: Any, route: Route, settings: BallWindows) -> bool:
    """Whether the kernels take these operands, which they can read."""
    if rim_for(settings.rims.of_operands, is_double=False) != settings.rim:  # geoopt's ball has two
        return False
    if route.gpu is None:  # NNPACK's transforms would lose the digits of pixels near the origin
        is_supported = torch.backends.mkldnn.is_available() and torch.backends.mkldnn.enabled
    else:
        is_supported = weight.dtype is torch.float32 and weight.shape[0] <= WIDEST_ROW
        is_supported = is_supported and fits_a_launch(x) and _internals.CAN_AVOID_TF32
    has_offsets = offset is None or offset.shape == weight.shape[:1]
    has_windows = weight.shape[1:] == (x.shape[-1], *settings.windows.size)
    return bool(is_supported and has_offsets and has_windows)


def prefers_kernels(x: Tensor, weight: Tensor, windows: Windows) -> bool:
    """Whether the kernels are better than unfolding, which copies no pixel twice unless windows
    overlap. On a GPU, memory decides."""
    is_overlapping = math.prod(windows.size) > math.prod(windows.stride)
    return is_overlapping and (
        x.is_cuda or _is_faster(x.shape[0], math.prod(windows.counts(x)), weight)
    )


def _is_faster(images: int, pixels: int, weight: Tensor) -> bool:
    """Whether the convolution beats unfolding, for results with so many pixels per image.

    PyTorch's matrix product is more efficient than its convolution, above all for tiny images and
    many output channels. That outweighs the cost of unfolding, unless the windows have many
    numbers. `bench_torch_ball.py layers` has shapes on both sides of these limits.
    """
    outputs, columns = weight.shape[0], weight.shape[1:].numel()
    has_many_pixels = pixels >= 16 and images * pixels >= 2 * outputs
    return has_many_pixels and columns >= 64 and outputs <= 256


def needs_float64(
    x: Tensor, offset: Tensor | None, offset_unit: float, route: Route, settings: BallWindows
) -> bool:
    """Whether float32 would lose too many digits, which takes far points and a far hyperplane. It
    waits for a GPU, and says yes if it may not."""
    dtype = settings.planes.compute_dtype
    if dtype is not None or offset is None:
        return dtype is torch.float64
    if route.gpu is not None and not (route.may_wait and loads_during_capture()):
        return True  # with an old driver, a call must load the kernels that a capture would need

    curvature = route.curvature if route.gpu is None else route.curvature.on_gpu()
    largest = torch.linalg.vector_norm(offset.detach(), math.inf)
    if isinstance(curvature.value, Tensor) or curvature.value != 1:
        largest = largest * curvature.value**0.5
    distance = 2 * offset_unit * float(largest)
    if not distance > _NEAR:
        return False
    norm = float(tangents(curvature.value, x, settings)[1].max())
    radius = 2 * min(settings.beta_ratio * norm, math.atanh(settings.rim))
    return math.cosh(radius) * math.cosh(min(distance, FARTHEST)) > FLOAT32_LIMIT
