"""The convolution of points of the ball (Shimizu et al. 2021), with channels last.

The formula concatenates the tangent vectors of each window. The kernels of the logits read only the
norms of such rows and their products with the normals. So the fused operation takes the products
from PyTorch's convolution, and gives those kernels columns of norms. It runs only on the CPU: cuDNN
uses TF32 by default, and its backward pass reads that choice only from a global setting.
"""

from __future__ import annotations

import math
from typing import Any, NamedTuple

import torch
from torch import Tensor
from torch.nn import functional

from .._launch.calls import run
from .ball import BallAt, Rims
from .convolution import convolution_gradients
from .curvature import Curvature
from .logits import kernels
from .logits.operands import FARTHEST, TANGENT, Call, Saved, Settings
from .logits.operation import HYPERPLANES
from .logits.precision import FLOAT32_LIMIT
from .operation import Fused, Wanted, apply
from .route import Route
from .windows import Windows

# The kernels for the times of windows add 1/κ to the squared norms. This κ makes them norms that
# are never 0.
_FLAT = 1e30


class Convolution(NamedTuple):
    """The settings of a call."""

    windows: Windows
    beta_ratio: float  # scales the tangent vectors of a concatenation
    rims: Rims
    planes: Settings  # those of the fully connected layer

    def of_norms(self) -> Settings:
        """Returns the settings with which the kernels of the logits take norms of windows."""
        radius = 2 * math.atanh(self.planes.limit)
        unit, rim = 2 * self.beta_ratio, self.planes.rim
        return Settings(TANGENT, unit, radius, 2.0, 2.0, 0.0, torch.float32, rim=rim)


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


def _formula(
    curvature: Curvature, vectors: Tensor, weight: Tensor, offset: Any, settings: Convolution
) -> Any:
    joined = unfolded(vectors * settings.beta_ratio, settings.windows)
    points, normals = BallAt(settings.rims, curvature).expmap0(joined), weight.movedim(1, -1)
    return HYPERPLANES.formula(curvature, points, normals.flatten(1), offset, settings.planes)


# The kernels


def _window_norms(vectors: Tensor, windows: Windows) -> Tensor:
    norms = vectors.new_empty((vectors.shape[0], *windows.counts(vectors), 1))
    sizes = windows.arguments(vectors)
    run("split", vectors, points=vectors, space=None, kappa=_FLAT, times=norms, **sizes)
    return norms


def _forward(
    kappa: Any, vectors: Tensor, weight: Tensor, offset: Any, settings: Convolution
) -> Any:
    windows = settings.windows
    products = functional.conv2d(vectors.movedim(-1, 1), weight, None, *windows[1:])
    lengths = torch.linalg.vector_norm(weight, dim=(1, 2, 3))[:, None]
    call = Call(_window_norms(vectors, windows), lengths, offset, settings.of_norms())
    products = products.movedim(1, -1).contiguous()
    logits, terms = kernels.logits_of_products(kappa, call, products)
    points = kernels.ball_points(kappa, logits, call.settings)
    return points, (call.x, lengths, logits, terms, products)


def _backward(
    grad_output: Tensor, wanted: Wanted, kappa: Any, vectors: Tensor, weight: Tensor, offset: Any,
    settings: Convolution, norms: Tensor, lengths: Tensor, logits: Tensor, *saved: Tensor,
) -> Any:  # fmt: skip
    windows, call = settings.windows, Call(norms, lengths, offset, settings.of_norms())
    of_points, grad_logits = kernels.ball_points_gradient(grad_output, kappa, logits, call.settings)
    of_logits, grad_products, grad_norms, grad_lengths, grad_offset = kernels.products_gradient(
        grad_logits, kappa, call, Saved(*saved)
    )

    # The convolution gives one term of each gradient, and the norms give the other.
    grad_vectors, grad_weight = convolution_gradients(
        grad_products, vectors.movedim(-1, 1), weight, windows, wanted
    )
    if grad_vectors is not None:
        grad_vectors = grad_vectors.contiguous()
        run(
            "split_gradient", vectors, space=vectors, kappa=_FLAT, times=norms,
            grad_times=grad_norms, grad_space=grad_vectors, grad_points=grad_vectors,
            **windows.arguments(vectors),
        )  # fmt: skip
    if grad_weight is not None:
        radial = grad_lengths.div_(lengths.clamp_min(torch.finfo(lengths.dtype).tiny))
        grad_weight.addcmul_(weight, radial.view(-1, 1, 1, 1))
    return of_points + of_logits, grad_vectors, grad_weight, grad_offset


_CONVOLUTION = Fused(_formula, _forward, _backward)


def convolved(
    vectors: Tensor, weight: Tensor, offset: Tensor | None, route: Route, settings: Convolution
) -> Tensor:
    """Returns the layer's result by the kernels, given the tangent vectors at the origin."""
    # The convolution needs this layout anyway. The copy allows a step before the backward pass.
    weight = weight.clone(memory_format=torch.channels_last)
    result: Tensor = apply(_CONVOLUTION, route, vectors, weight, offset, settings)
    return result


# The choice between the kernels and unfolding


def suits_kernels(x: Tensor, weight: Tensor, offset: Any, route: Route, windows: Windows) -> bool:
    """Whether the kernels take these operands, and are faster than unfolding."""
    if route.gpu is not None or not route.reads(x, weight, offset):
        return False
    if not (torch.backends.mkldnn.is_available() and torch.backends.mkldnn.enabled):
        return False  # NNPACK's transforms would lose the digits of pixels near the origin
    has_offsets = offset is None or offset.shape == weight.shape[:1]
    fits = has_offsets and weight.shape[1:] == (x.shape[-1], *windows.size)
    return fits and _is_faster(len(x), math.prod(windows.counts(x)), weight, windows)


def _is_faster(images: int, pixels: int, weight: Tensor, windows: Windows) -> bool:
    """Whether the convolution beats unfolding, for results with so many pixels per image.

    PyTorch's matrix product is more efficient than its convolution, above all for tiny images and
    many output channels. That outweighs the cost of unfolding, unless the windows have many numbers
    and overlap. `bench_torch_ball.py layers` has shapes on both sides of these limits.
    """
    outputs, columns = weight.shape[0], weight.shape[1:].numel()
    is_overlapping = math.prod(windows.size) > math.prod(windows.stride)
    has_many_pixels = pixels >= 16 and images * pixels >= 2 * outputs
    return is_overlapping and has_many_pixels and columns >= 64 and outputs <= 256


def needs_float64(
    vectors: Tensor, offset: Tensor | None, route: Route, settings: Convolution
) -> bool:
    """Whether float32 would lose too many digits, which takes far points and a far hyperplane."""
    dtype = settings.planes.compute_dtype
    if dtype is not None or offset is None:
        return dtype is torch.float64

    root = math.sqrt(route.curvature.value)
    distance = 2 * root * float(torch.linalg.vector_norm(offset.detach(), math.inf))
    if not distance > 2:
        return False
    norm = root * float(_window_norms(vectors, settings.windows).max())
    radius = min(2 * settings.beta_ratio * norm, settings.of_norms().limit)
    return math.cosh(radius) * math.cosh(min(distance, FARTHEST)) > FLOAT32_LIMIT
