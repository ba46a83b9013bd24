"""A convolution of points with a batch norm, a residual and a ReLU, each of which is optional.

PyTorch convolves the coordinates: the spatial ones on the hyperboloid, and the tangent vectors at
the origin in the ball. The kernels of conv_norm_formulas.cuh do the rest, with one pass over the
input and two over the result in each direction.
"""

from __future__ import annotations

import math
from typing import Any, NamedTuple

import torch
from torch import Tensor
from torch.nn import functional

from .._launch.calls import core, run
from . import ball_convolution, convolution
from .ball import BallAt
from .ball_convolution import BallWindows
from .curvature import Curvature
from .lift import lift_formula
from .operation import Fused, Wanted, apply, empty_like
from .precision import cast
from .route import Route
from .windows import Windows


class Norm(NamedTuple):
    """The state and the settings of a batch norm."""

    running_mean: Any
    running_variance: Any
    unit: float  # that of its weight and its bias
    eps: float
    momentum: float
    is_training: bool


class Settings(NamedTuple):
    """The settings of a call."""

    windows: Windows
    bias_unit: float  # that of the convolution's bias and time weight
    ball: BallWindows | None  # None on the hyperboloid
    norm: Norm | None = None
    relu: bool = False
    # `convolved` sets these.
    is_recorded: bool = True  # whether a backward pass may follow
    follows_curvature: bool = False  # whether the curvature then gets a gradient


class Operands(NamedTuple):
    """The tensors of a call, or their gradients."""

    points: Any
    weight: Any
    bias: Any
    time_weight: Any = None
    norm_weight: Any = None
    norm_bias: Any = None
    residual: Any = None


def convolved(given: Operands, route: Route, settings: Settings) -> Tensor:
    """Returns the result by the kernels, which must take these operands."""
    # The convolution needs this layout anyway. The copy allows a step before the backward pass.
    is_recorded = torch.is_grad_enabled()
    laid_out = given.weight.clone if is_recorded else given.weight.contiguous
    weight = laid_out(memory_format=torch.channels_last)
    settings = Settings(*settings[:-2], is_recorded, route.curvature.source is not None)

    # A training call may change the running statistics before the formulas read them.
    norm = settings.norm
    if is_recorded and norm is not None and not norm.is_training:
        kept = Norm(norm.running_mean.clone(), norm.running_variance.clone(), *norm[2:])
        settings = settings._replace(norm=kept)

    operation = _ON_HYPERBOLOID if settings.ball is None else _IN_BALL
    result: Tensor = apply(operation, route, given.points, weight, *given[2:], settings)
    return result


# The formulas, for backward passes that are differentiated again


def _normalized(coordinates: Tensor, given: Operands, norm: Norm) -> Tensor:
    """Leaves the running statistics unchanged, since the kernels have updated them."""
    rows = coordinates.reshape(-1, coordinates.shape[-1])
    running = (None if norm.is_training else cast(x, rows.dtype) for x in norm[:2])
    scaled = (cast(x, rows.dtype) * norm.unit for x in (given.norm_weight, given.norm_bias))
    found: Tensor = functional.batch_norm(rows, *running, *scaled, norm.is_training, 0.0, norm.eps)
    return found.view(coordinates.shape)


def _formula_on_hyperboloid(curvature: Curvature, *operands: Any) -> Tensor:
    given, settings = Operands(*operands[:-1]), operands[-1]
    scaled = (x if x is None else x * settings.bias_unit for x in (given.bias, given.time_weight))
    points = convolution.CONVOLUTION.formula(curvature, *given[:2], *scaled, settings.windows)
    space = _normalized(points[..., 1:], given, settings.norm)
    if given.residual is not None:
        space = space + given.residual[..., 1:]
    return lift_formula(curvature, space.relu() if settings.relu else space)


def _formula_in_ball(curvature: Curvature, *operands: Any) -> Tensor:
    given, settings = Operands(*operands[:-1]), operands[-1]
    ball = BallAt(settings.ball.rims, curvature)
    offset = None if given.bias is None else given.bias * -settings.bias_unit
    points = ball_convolution.formula(curvature, *given[:2], offset, settings.ball)
    if settings.norm is not None:
        points = ball.expmap0(_normalized(ball.logmap0(points), given, settings.norm))
    if given.residual is not None:
        points = ball.mobius_add(given.residual, points)
    return ball.expmap0(ball.logmap0(points).relu()) if settings.relu else points


# The kernels


class _Saved(NamedTuple):
    """What the backward pass reads. `ConvNormCall` in layer_detail.hpp describes most of it."""

    space: Any  # the coordinates that are convolved
    times: Any
    terms: Any
    coordinates: Any
    # Only the ball has these.
    products: Any = None
    norms: Any = None
    lengths: Any = None


_NO_NORM = Norm(None, None, 1.0, 0.0, 0.0, False)


def _arguments(kappa: Any, given: Operands, settings: Settings, saved: _Saved) -> dict[str, Any]:
    ball, norm = settings.ball, settings.norm or _NO_NORM
    return {
        "kappa": kappa, "rim": 0.0 if ball is None else ball.rim, "times": saved.times,
        "bias": given.bias, "lengths": saved.lengths, "bias_unit": settings.bias_unit,
        "beta_ratio": 1.0 if ball is None else ball.beta_ratio, "unit": norm.unit, "eps": norm.eps,
        "is_training": norm.is_training, "residual": given.residual,
        "floor": 0.0 if settings.relu else -math.inf, "terms": saved.terms,
        "coordinates": saved.coordinates, "norms": saved.norms,
    }  # fmt: skip


def _products(kappa: Any, given: Operands, settings: Settings) -> tuple[Tensor, _Saved]:
    """Returns the convolution's products, and memory for all that the kernels write but points."""
    points, weight = given[:2]
    terms = points.new_empty((core._layer_conv_norm_terms, weight.shape[0]))
    if settings.ball is None:
        space, times, products = convolution.products_of(kappa, points, weight, settings.windows)
        is_half = products.dtype is not torch.float32
        coordinates = points.new_empty(products.shape) if is_half else products
        return products, _Saved(space, times, terms, coordinates)

    space, times = ball_convolution.tangents(kappa, points, settings.ball)
    products = ball_convolution.products_of(space, weight, settings.windows)
    is_recorded = settings.is_recorded
    coordinates = torch.empty_like(products) if is_recorded else products
    norms = torch.empty_like(times) if is_recorded else None
    lengths = torch.linalg.vector_norm(weight.movedim(1, -1), dim=(1, 2, 3))
    return products, _Saved(space, times, terms, coordinates, products, norms, lengths)


def _forward(kappa: Any, *operands: Any) -> Any:
    given, settings = Operands(*operands[:-1]), operands[-1]
    products, saved = _products(kappa, given, settings)
    has_time, norm = settings.ball is None, settings.norm or _NO_NORM
    if has_time or settings.is_recorded:
        points = given.points.new_empty((*products.shape[:-1], products.shape[-1] + has_time))
    else:  # allocating costs as much as a pass
        points = products.detach()
    run(
        "conv_norm", points, **_arguments(kappa, given, settings, saved), products=products,
        time_weight=given.time_weight, weight=given.norm_weight, shift=given.norm_bias,
        running_mean=norm.running_mean, running_variance=norm.running_variance,
        momentum=norm.momentum, points=points,
    )  # fmt: skip
    return points, saved[:4] if has_time else saved


def _backward(grad_output: Tensor, wanted: Wanted, kappa: Any, *others: Any) -> Any:
    count = len(Operands._fields)
    given, settings, saved = Operands(*others[:count]), others[count], _Saved(*others[count + 1 :])
    ball, space = settings.ball, saved.space

    # Back to the products. They have half precision if the coordinates were convolved in it.
    grad_normalized, grad_times = empty_like(saved.coordinates), empty_like(saved.times)
    is_half = space.dtype is not torch.float32
    grad_products = space.new_empty(grad_normalized.shape) if is_half else grad_normalized
    grad_bias, grad_residual = empty_like(given.bias), empty_like(given.residual)
    grad_weight, grad_shift = empty_like(given.norm_weight), empty_like(given.norm_bias)
    grad_planes = saved.terms.new_empty((given.weight.shape[0],))
    grad_log_kappa = run(
        "conv_norm_gradient", space, **_arguments(kappa, given, settings, saved),
        products=saved.coordinates if ball is None else saved.products, grad_output=grad_output,
        grad_residual=grad_residual, grad_normalized=grad_normalized,
        slopes=saved.terms.new_empty((2, given.weight.shape[0])), grad_weight=grad_weight,
        grad_shift=grad_shift, grad_products=grad_products, grad_times=grad_times,
        grad_bias=grad_bias, grad_planes=grad_planes,
    )  # fmt: skip

    # Back to the points and the weight.
    operands = kappa, given.points, given.weight, space, saved.times, grad_products, grad_times
    if ball is None:
        share, grad_points, grad_normals = convolution.gradients(
            *operands, settings.windows, wanted
        )
    else:
        # The gradient with respect to the curvature needs that with respect to the points.
        wanted = wanted[0] or settings.follows_curvature, wanted[1]
        share, grad_points, grad_normals = ball_convolution.gradients(*operands, ball, wanted)
        if grad_normals is not None:
            grad_normals.addcmul_(given.weight, grad_planes.view(-1, 1, 1, 1))
    grad_time_weight = grad_planes if ball is None else None
    found = grad_points, grad_normals, grad_bias, grad_time_weight, grad_weight, grad_shift
    return grad_log_kappa + share, *found, grad_residual


_ON_HYPERBOLOID = Fused(_formula_on_hyperboloid, _forward, _backward, saves_space=True)
_IN_BALL = Fused(_formula_in_ball, _forward, _backward)
