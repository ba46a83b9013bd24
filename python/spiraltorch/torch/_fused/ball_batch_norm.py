"""The computation of `PoincareBatchNorm`. ball_batch_norm.cpp explains its kernels."""

from __future__ import annotations

from typing import Any, NamedTuple

import torch
from torch import Tensor

from .._elementary import dot, unrounded_product
from .._launch.calls import are_readable, core, run, scalar_of
from .._manifolds import Manifold
from .._means import means
from .._modes import is_eager
from .ball import BallAt, Rims, rims_of
from .batch_norm import Statistics
from .curvature import Curvature, scalar_like
from .operation import Fused, Wanted, apply, empty_like, matrix, private
from .precision import at_least_float32
from .route import Route

_GPU_SAVED = _GPU_PRODUCTS = 3  # `Saved` and `Product` in ball_batch_norm.cuh
_WIDEST_FOR_MATRIX = 256  # features; above this, transporting each vector is faster
_NARROWEST_IN_EVALUATION = 5  # features; below this, the CPU's kernel needs the most memory


class _Settings(NamedTuple):
    statistics: Statistics
    use_midpoint: bool
    rims: Rims | None  # None if the ball overrides an operation


def _mean(ball: Any, rows: Tensor, settings: _Settings) -> Tensor:
    summed = settings.statistics.over_processes
    if settings.use_midpoint and summed is None:
        midpoint: Tensor = ball.gyromidpoint(rows)
        return midpoint
    weights = rows.new_ones(rows.shape[0])
    return means(ball._rim, ball._curvature(), rows, weights, summed, settings.use_midpoint)


def _prefers_matrix(vectors: Tensor, settings: _Settings) -> bool:
    """Whether to transport the vectors by one matrix. That pays in float64, which has no vectorised
    kernel, if there are more vectors than the matrix has rows."""
    if settings.rims is None or vectors.dtype is not torch.float64:
        return False
    return bool(2 * vectors.shape[1] <= min(vectors.shape[0], 2 * _WIDEST_FOR_MATRIX))


def _normalized(ball: Any, x: Tensor, weight: Tensor, bias: Tensor, settings: _Settings) -> Tensor:
    """Computes the layer by the operations of the ball."""
    statistics, rows = settings.statistics, matrix(x)
    momentum = statistics.momentum
    stored, variance = ball.expmap0(statistics.mean), at_least_float32(statistics.variance)
    mean = stored if momentum is None else _mean(ball, rows, settings)
    vectors = ball.logmap(mean, rows)

    # In training, measure the batch, and move the running statistics towards it.
    if momentum is not None:
        squares = dot(vectors, vectors) * ball.conformal_factor(mean).square()
        sums = torch.stack((squares.sum(), torch.ones_like(squares).sum()))
        total, count = (statistics.over_processes or torch.clone)(sums).unbind()
        before, variance = variance, total / count
        with torch.no_grad():
            share = mean.new_full((), momentum)  # a compiler may make the number symbolic
            running = Manifold.geodesic(ball, stored, mean, share)  # geoopt's ball has t first
            statistics.mean.copy_(ball.logmap0(running))
            statistics.variance.copy_(before + momentum * (variance - before))

    # Scale the vectors, and move them to the target.
    target = ball.expmap0(bias)
    factor = at_least_float32(weight) * (variance + statistics.eps).rsqrt()
    if _prefers_matrix(vectors, settings):
        identity = torch.eye(vectors.shape[1], dtype=vectors.dtype, device=vectors.device)
        moved = unrounded_product(vectors, ball.parallel_transport(mean, target, identity * factor))
    else:
        moved = ball.parallel_transport(mean, target, vectors * factor)
    result: Tensor = ball.expmap(target, moved).reshape(x.shape)
    return result


def _formula(curvature: Curvature, x: Tensor, weight: Tensor, bias: Tensor, settings: Any) -> Any:
    return _normalized(BallAt(settings.rims, curvature), x, weight, bias, settings)


# The kernels


def _arguments(
    kappa: Any, points: Tensor, weight: Tensor, bias: Tensor, settings: Any, *saved: Tensor
) -> dict[str, Any]:
    statistics = settings.statistics
    names = ("saved", "products")[: len(saved)]
    return {
        "points": points, "kappa": kappa, "weight": scalar_of(weight), "bias": bias,
        "eps": float(statistics.eps), "is_training": statistics.momentum is not None,
        "running_mean": statistics.mean, "running_variance": statistics.variance,
        "momentum": float(statistics.momentum or 0), "use_midpoint": bool(settings.use_midpoint),
        **settings.rims.arguments(), **dict(zip(names, saved, strict=True)),
    }  # fmt: skip


def _new_saved(points: Tensor) -> tuple[Tensor, ...]:
    """Returns memory for what the backward pass reads about the batch and each point."""
    width = points.shape[-1]
    rows = points.numel() // width
    if points.is_cuda:
        shapes = (_GPU_SAVED, width + 1), (_GPU_PRODUCTS, rows)
        return tuple(points.new_empty(shape, dtype=torch.float64) for shape in shapes)
    count = rows * core._layer_batch_norm_saved + 2 * width + 4  # see `BallBatchNormCall`
    return (points.new_empty((count,), dtype=torch.float64),)


def _forward(kappa: Any, points: Tensor, *others: Any) -> Any:
    result, saved = empty_like(points), _new_saved(points)
    run("ball_batch_norm", points, **_arguments(kappa, points, *others, *saved), result=result)
    return result, saved


def _backward(
    grad_output: Tensor, wanted: Wanted, kappa: Any, points: Tensor, weight: Tensor, bias: Tensor,
    *others: Any,
) -> Any:  # fmt: skip
    grad_points, grad_bias = empty_like(points), empty_like(bias)
    grad_log_kappa, grad_weight = run(
        "ball_batch_norm_gradient", points, **_arguments(kappa, points, weight, bias, *others),
        grad_output=grad_output, grad_points=grad_points, grad_bias=grad_bias,
    )  # fmt: skip
    return grad_log_kappa, grad_points, scalar_like(weight, grad_weight), grad_bias


_BALL_BATCH_NORM = Fused(_formula, _forward, _backward)


def _has_kernels(
    x: Tensor, weight: Tensor, bias: Tensor, route: Route, settings: _Settings
) -> bool:
    statistics = settings.statistics
    if settings.rims is None or statistics.over_processes is not None:
        return False
    if route.gpu is not None and statistics.momentum is not None and not settings.use_midpoint:
        return False
    if route.gpu is None and statistics.momentum is None and x.shape[-1] < _NARROWEST_IN_EVALUATION:
        return False
    running = statistics.mean, statistics.variance
    if any(value.requires_grad for value in running):
        return False
    has_scalars = weight.numel() == statistics.variance.numel() == 1
    has_shapes = has_scalars and bias.shape == statistics.mean.shape == x.shape[-1:]
    return bool(has_shapes and route.reads(x, weight, bias) and are_readable(running, route.gpu))


def ball_batch_norm(layer: Any, x: Tensor, route: Route, statistics: Statistics) -> Tensor:
    """Returns the result of a `PoincareBatchNorm` for checked points."""
    ball, weight, bias = layer._manifold(), layer.weight, layer.bias
    settings = _Settings(statistics, layer.use_midpoint, rims_of(ball) if is_eager() else None)
    if not _has_kernels(x, weight, bias, route, settings):
        return _normalized(ball, x, weight, bias, settings)

    # Where the formula would not save a tensor, the caller may change it before the backward pass.
    operands = x.contiguous() if x.requires_grad else private(x), private(weight), private(bias)
    result: Tensor = apply(_BALL_BATCH_NORM, route, *operands, settings)
    return result
