"""The computation of `LorentzBatchNorm`, with few passes over the batch.

At curvature −1 let (t, s) be a point, (m₀, m) the centroid and (b₀, b) the target. The centred
point is c = s − αm with α = t − s·m/(1 + m₀), at the distance r with cosh r = tm₀ − s·m. Scaling r
to ρ multiplies c by f = sinh ρ/sinh r, and the translation to the target adds βb with
β = cosh ρ + f c·b/(1 + b₀). So a result is fs − fαm + βb, and needs only three products of its row.
They cancel far from the origin, and are therefore float64. An export with given statistics has
another form, which does not cancel.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, NamedTuple

import torch
from torch import Tensor
from torch.nn import functional

from .._elementary import cosh, divisor, dot, norm, sinh
from .._internals import is_exporting
from .._launch.calls import are_readable, core, run, scalar_of
from .._modes import is_by_hand, is_eager, is_portable, without_autocast
from .._recomputation import gradients_by_formula, needs_formula
from . import exported
from .curvature import Curvature, scalar_like, times
from .operation import Fused, Wanted, empty_like, matrix
from .precision import cast, widened, widest_type

if TYPE_CHECKING:
    from collections.abc import Callable


_FARTHEST = 30.0  # a normalised point's largest distance from the bias; keeps squares finite
_LEAST_EXCESS = 1e-30  # the lower bound of cosh r − 1
_GPU_PRODUCTS = 3  # `Product` in batch_norm.cuh


class Statistics(NamedTuple):
    """The running statistics of a batch norm, and the settings for using and updating them."""

    eps: float
    mean: Tensor  # copies of the running statistics, which a call in training updates
    variance: Tensor
    momentum: float | None  # None in evaluation
    over_processes: Callable[[Tensor], Tensor] | None  # sums over processes, if synchronised


class _Terms(NamedTuple):
    """The intermediate results of the forward pass, at curvature −1."""

    # Values for the whole batch
    vectors: Tensor  # m and b
    vector_times: Tensor  # m₀ and b₀
    to_ball: Tensor  # 1/(1 + m₀) and 1/(1 + b₀)
    overlap: Tensor  # m·b
    inverse_total: Any  # the factor that scales the sum of the points to the centroid
    count: Any
    variance: Tensor
    inverse_deviation: Tensor
    stretch: Tensor  # ρ/r
    # Values for each point
    space: Tensor
    squares: Tensor
    time: Tensor
    with_mean: Tensor  # s·m
    with_target: Tensor  # s·b
    centred_with_target: Tensor  # c·b
    excess: Tensor  # cosh r − 1
    sine: Tensor  # sinh r
    radius: Tensor
    cosine: Tensor  # cosh ρ
    factor: Tensor
    alpha: Tensor
    along: Tensor  # f c·b
    weights: Tensor  # −fα and β


def _summed(x: Tensor, statistics: Statistics) -> Tensor:
    return x if statistics.over_processes is None else statistics.over_processes(x)


def _products(rows: Tensor, vectors: Tensor) -> Any:
    """Returns the inner products of the rows with each of two vectors. Compiled calls use sums,
    because the compiler fuses sums but not matrix products."""
    if is_eager() or is_portable():
        return functional.linear(vectors, rows).unbind()
    return (rows * vectors[0]).sum(-1), (rows * vectors[1]).sum(-1)


def _inverse_length(time: Tensor, space: Tensor, least: float) -> Tensor:
    """Returns the factor that scales a sum of points onto the hyperboloid. The squared Minkowski
    norm is clamped to `least`, which it can fall below only by rounding."""
    if is_exporting():  # in float16 squares could overflow
        length = norm(space)[0]
        return (
            (time - length).clamp_min(least / time).sqrt() * (time + length).sqrt()
        ).reciprocal()
    return (time * time - space @ space).clamp_min(least).rsqrt()


def _terms(
    space: Tensor, kappa: Any, weight: Tensor, target: Tensor, mean: Any, statistics: Statistics
) -> _Terms:
    """Computes the forward pass's terms from rows of spatial coordinates. In training, `mean` is
    None."""
    is_recorded = torch.is_grad_enabled() or not is_eager()
    squares = (space * space).sum(-1) if is_recorded else norm(space)[:, 0].square_()
    time = (squares + 1).sqrt()

    # The centroid.
    is_training, inverse_total, count = mean is None, None, None
    if is_training:
        total_time, total = _summed(time.sum(), statistics), _summed(space.sum(0), statistics)
        inverse_total = _inverse_length(total_time, total, 1.0)
        mean = total * inverse_total
    vectors = torch.stack((mean, target))
    vector_squares = (vectors * vectors).sum(-1)
    vector_times = (vector_squares + 1).sqrt()
    to_ball = (vector_times + 1).reciprocal()
    (mean_to_ball, target_to_ball), overlap = to_ball.unbind(), mean @ target

    # Distances from the centroid. Using t − 1 and m₀ − 1 keeps small distances accurate.
    with_mean, with_target = _products(space, vectors)
    mean_excess = torch.addcmul(with_mean, vector_squares[0], mean_to_ball, value=-1)
    excess = squares / (time + 1) * vector_times[0] - mean_excess
    least_excess = excess.clamp_min(_LEAST_EXCESS)
    sine = (least_excess * (least_excess + 2)).sqrt()
    radius = (least_excess + sine).log1p()
    if is_training:
        is_known = is_eager() and statistics.over_processes is None
        count = len(radius) if is_known else _summed(torch.ones_like(radius).sum(), statistics)
        variance = _summed(radius @ radius, statistics) / (count * kappa)
    else:
        variance = cast(statistics.variance, space.dtype).reshape(())

    # Scale the distances, and translate the points. At the centroid `factor` is a constant, so the
    # second derivative of `cosine` is supplied through `excess`.
    inverse_deviation = (variance + statistics.eps).rsqrt()
    stretch = weight * inverse_deviation
    scaled = (radius * stretch).clamp(-_FARTHEST, _FARTHEST)
    factor, cosine = sinh(scaled) / sine, cosh(scaled)
    if is_recorded:
        cosine = cosine + factor.detach().square() * (excess - excess.detach()) * (
            excess < _LEAST_EXCESS
        )
    alpha = torch.addcmul(time, with_mean, mean_to_ball, value=-1)
    centred_with_target = torch.addcmul(with_target, alpha, overlap, value=-1)
    along = factor * centred_with_target
    weights = torch.stack((-factor * alpha, torch.addcmul(cosine, along, target_to_ball)), -1)
    return _Terms(
        *(vectors, vector_times, to_ball, overlap),
        *(inverse_total, count, variance, inverse_deviation),
        *(stretch, space, squares, time, with_mean, with_target, centred_with_target, least_excess),
        *(sine, radius, cosine, factor, alpha, along, weights),
    )


def _new_times(terms: _Terms) -> Tensor:
    return torch.addcmul(terms.along, terms.cosine, terms.vector_times[1])


def _normalized(points: Tensor, root: Any, *others: Any) -> tuple[Tensor, Tensor, Tensor]:
    """The results, and the batch's mean at curvature −1 and its variance."""
    with without_autocast(points):
        terms = _terms(times(widened(points[:, 1:]), root), root * root, *others)
        space, weights, vectors = terms.space * terms.factor[:, None], terms.weights, terms.vectors
        if is_eager() or is_portable():
            space = torch.addmm(space, weights, vectors)
        else:
            space = space + weights[:, :1] * vectors[0] + weights[:, 1:] * vectors[1]
    results = times(torch.cat((_new_times(terms)[:, None], space), -1), 1 / root)
    return cast(results, points.dtype), vectors[0].detach(), terms.variance.detach()


class _Normalized(torch.autograd.Function):
    """Computes `_normalized` in few passes over the batch, and with half as many PyTorch calls."""

    @staticmethod
    def forward(ctx: Any, points: Tensor, root: Any, *others: Any) -> tuple[Tensor, ...]:
        x = points[:, 1:]
        with without_autocast(points):
            terms = _terms(times(widened(x), root), root * root, *others)
            shifts = terms.weights @ times(terms.vectors, 1 / root)
        results = empty_like(points)
        torch.addcmul(shifts, x, terms.factor[:, None], out=results[:, 1:])
        results[:, 0] = times(_new_times(terms), 1 / root)

        values = points, root, *others, *terms
        ctx.constants = [None if isinstance(y, Tensor) else y for y in values]
        ctx.save_for_backward(*(y if isinstance(y, Tensor) else None for y in values))
        found = terms.vectors[0].clone(), terms.variance.detach()
        ctx.mark_non_differentiable(*found)
        ctx.set_materialize_grads(False)
        return results, *found

    @staticmethod
    def backward(ctx: Any, grad_output: Tensor | None, *_: None) -> Any:
        values = [
            y if x is None else x for x, y in zip(ctx.saved_tensors, ctx.constants, strict=True)
        ]
        inputs, terms = values[:6], _Terms(*values[6:])
        if grad_output is None:
            return (None,) * len(inputs)
        wanted = ctx.needs_input_grad
        if needs_formula(grad_output):
            return gradients_by_formula(
                lambda *own: _normalized(*own)[0], inputs, wanted, grad_output
            )
        with without_autocast(grad_output):
            return _gradients(grad_output, inputs, terms, wanted)


def _gradients(grad_output: Tensor, inputs: list[Any], n: _Terms, wanted: Any) -> tuple[Any, ...]:
    """Returns the input gradients of `_Normalized`. Intermediate gradients carry a factor √κ."""
    points, root, _, _, given_mean, statistics = inputs
    (mean, target), (mean_time, target_time) = n.vectors.unbind(), n.vector_times.unbind()
    mean_to_ball, target_to_ball = n.to_ball.unbind()
    wide = widened(grad_output)
    g_time, g_space = wide[:, 0], wide[:, 1:]
    g_mean, g_target = _products(g_space, n.vectors)
    g_point = times(widened((grad_output[:, 1:] * points[:, 1:]).sum(-1)), root)

    # Backpropagate through the translation and the scaling, whose stretch depends on the distances.
    g_centred = torch.addcmul(g_point, n.alpha, g_mean, value=-1)
    grad_along = torch.addcmul(g_time, g_target, target_to_ball)
    grad_factor = torch.addcmul(g_centred, n.centred_with_target, grad_along)
    through_cosine = torch.addcmul(g_target, g_time, target_time) * n.factor * n.sine
    grad_scaled = through_cosine.addcdiv_(grad_factor * n.cosine, n.sine)
    grad_scaled.masked_fill_(n.radius > _FARTHEST / n.stretch.abs(), 0)
    grad_weight = grad_scaled @ n.radius * n.inverse_deviation
    grad_radius, grad_log_variance = grad_scaled * n.stretch, None
    if given_mean is None:
        grad_variance = grad_weight * n.stretch * n.inverse_deviation  # omits a factor of −½
        grad_log_variance = grad_variance * n.variance
        grad_radius.addcmul_(
            n.radius, _summed(grad_variance, statistics) / (-n.count * root * root)
        )

    # Backpropagate through the centring, to the three inner products of each row.
    grad_excess = (
        grad_radius.addcdiv_(grad_factor * n.factor * (n.excess + 1), n.sine, value=-1) / n.sine
    )
    grad_excess.masked_fill_(n.excess <= _LEAST_EXCESS, 0)
    against_alpha = torch.addcmul(g_mean, grad_along, n.overlap) * n.factor
    grad_time = grad_excess * mean_time - against_alpha
    grad_products = torch.stack((against_alpha * mean_to_ball - grad_excess, grad_along * n.factor))
    grad_with_mean, grad_with_target = grad_products.unbind()

    # The gradients with respect to the centroid and the target, via their times and inner product.
    grad_mean, grad_target = torch.addmm(n.weights.T @ g_space, grad_products, n.space).unbind()
    against_overlap = grad_with_target @ n.alpha
    grad_mean_time = grad_excess @ n.time - against_alpha @ n.with_mean * mean_to_ball.square()
    grad_target_time = g_time @ n.cosine - g_target @ n.along * target_to_ball.square()
    grad_mean.addcmul_(target, against_overlap, value=-1).addcmul_(mean, grad_mean_time / mean_time)
    grad_target.addcmul_(mean, against_overlap, value=-1).addcmul_(
        target, grad_target_time / target_time
    )
    grad_total = torch.zeros_like(grad_mean) if given_mean is not None else None
    if grad_total is None:
        grad_mean = _summed(grad_mean, statistics) * n.inverse_total
        along = grad_mean @ mean
        grad_total, grad_time = torch.addcmul(grad_mean, mean, along), grad_time - along * mean_time
    rate = grad_time / n.time

    # Lengths scale with √κ, so the gradient with respect to log √κ is Σ length · ∂loss/∂length.
    grad_root = None
    if wanted[1]:
        with_points = (
            rate @ n.squares + grad_with_mean @ n.with_mean + grad_with_target @ n.with_target
        )
        with_results = g_target @ n.weights[:, 1] + g_time @ _new_times(n)
        grad_root = with_points + n.factor @ (g_point - g_centred) - with_results
        if grad_log_variance is not None:
            grad_root = grad_root + grad_total @ n.space.sum(0) + grad_log_variance
        grad_root = grad_root / (root * root)

    # These terms are as large as the coordinates, so the points' dtype is precise enough.
    grad_points = None
    if wanted[0]:
        of_rows = torch.stack((grad_with_mean, grad_with_target, times(rate, root), n.factor))
        of_mean, of_target, of_point, of_grad_output = cast(of_rows, points.dtype)[
            ..., None
        ].unbind()
        rows = functional.pad(torch.stack((grad_total, mean, target)), (1, 0))
        constant, mean_row, target_row = cast(rows, points.dtype).unbind()
        grad_points = torch.addcmul(constant, of_mean, mean_row).addcmul_(of_target, target_row)
        grad_points.addcmul_(points, of_point).addcmul_(grad_output, of_grad_output)[:, 0].zero_()
    grad_given = times(grad_mean, 1 / root) if wanted[4] else None
    return (
        grad_points,
        grad_root,
        times(grad_weight, 1 / root),
        times(grad_target, 1 / root),
        grad_given,
        None,
    )


def _update(statistics: Statistics, mean: Tensor, variance: Tensor, curvature: Curvature) -> None:
    """Replaces the running mean by the weighted centroid of itself and the batch's mean."""
    share: Any = statistics.momentum
    both = torch.stack((times(cast(statistics.mean, mean.dtype), curvature.root), mean))
    old_time, new_time = ((both * both).sum(-1) + 1).sqrt().unbind()
    total = torch.lerp(*both.unbind(), share)
    factor = _inverse_length(old_time.lerp(new_time, share), total, 0.5)
    statistics.mean.copy_(total * times(factor, curvature.radius))
    statistics.variance.lerp_(cast(variance, statistics.variance.dtype), share)


def _formula(
    curvature: Curvature, points: Tensor, weight: Tensor, bias: Tensor, statistics: Statistics
) -> Tensor:
    is_training = statistics.momentum is not None
    if is_exporting() and not is_training:
        stretch = widened(weight) * (widened(statistics.variance) + statistics.eps).rsqrt()
        return exported.batch_norm(points, statistics.mean, stretch, bias, curvature)

    # The target, and in evaluation the centroid, at curvature −1.
    dtype = widest_type(points)
    shift = cast(bias, dtype)
    curvature = curvature.like(shift)
    shift = times(shift, curvature.root)
    distance = divisor(dot(shift, shift))
    target = shift * (sinh(distance) / distance)
    mean = None if is_training else times(cast(statistics.mean, dtype), curvature.root)

    function = _Normalized.apply if is_eager() and is_by_hand() else _normalized
    inputs = (
        matrix(points),
        curvature.root,
        cast(weight, dtype).reshape(()),
        target,
        mean,
        statistics,
    )
    results, mean, variance = function(*inputs)
    if is_training:
        with torch.no_grad(), without_autocast(points):
            _update(statistics, mean, variance, curvature)
    return results if points.ndim == 2 else results.reshape(points.shape)


# The kernels


def _arguments(kappa: Any, points: Tensor, *others: Any) -> dict[str, Any]:
    weight, bias, statistics, saved, *products = others
    return {
        "points": points, "kappa": kappa, "weight": scalar_of(weight), "bias": bias,
        "eps": float(statistics.eps), "is_training": statistics.momentum is not None,
        "saved": saved, "products": products[0] if products else None,
    }  # fmt: skip


def _new_saved(points: Tensor) -> tuple[Tensor, ...]:
    """Returns memory for what the backward pass reads about the batch and each point."""
    width = points.shape[-1]
    rows = points.numel() // width
    if points.is_cuda:
        shapes = (width + 1,), (_GPU_PRODUCTS, rows)
        return tuple(points.new_empty(shape, dtype=torch.float64) for shape in shapes)
    count = rows * core._layer_batch_norm_saved + width + 1
    return (points.new_empty((count,), dtype=torch.float64),)


def _forward(
    kappa: float, points: Tensor, weight: Tensor, bias: Tensor, statistics: Statistics
) -> Any:
    result, saved = empty_like(points), _new_saved(points)
    run(
        "batch_norm", points, **_arguments(kappa, points, weight, bias, statistics, *saved),
        running_mean=statistics.mean, running_variance=statistics.variance,
        momentum=float(statistics.momentum or 0), result=result,
    )  # fmt: skip
    return result, saved


def _backward(grad_output: Tensor, wanted: Wanted, kappa: Any, points: Tensor, *others: Any) -> Any:
    grad_points, grad_bias = empty_like(points), empty_like(others[1])
    grad_log_kappa, grad_weight = run(
        "batch_norm_gradient", points, **_arguments(kappa, points, *others),
        grad_output=grad_output, grad_points=grad_points, grad_bias=grad_bias,
    )  # fmt: skip
    return grad_log_kappa, grad_points, scalar_like(others[0], grad_weight), grad_bias


def _fits(points: Tensor, weight: Tensor, bias: Tensor, statistics: Statistics) -> bool:
    running, index = (
        (statistics.mean, statistics.variance),
        points.get_device() if points.is_cuda else None,
    )
    if statistics.over_processes is not None or not are_readable(running, index):
        return False
    has_scalars = weight.numel() == statistics.variance.numel() == 1
    return bool(has_scalars and bias.shape == statistics.mean.shape == (points.shape[-1] - 1,))


BATCH_NORM = Fused(_formula, _forward, _backward, _fits)
