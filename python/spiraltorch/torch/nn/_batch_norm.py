"""The computation of `LorentzBatchNorm`, with few passes over the batch.

At curvature −1 let (t, s) be a point, (m₀, m) the centroid and (b₀, b) the target. The centred
point is c = s − αm with α = t − s·m/(1 + m₀), at the distance r with cosh r = tm₀ − s·m. Scaling r
to ρ multiplies c by f = sinh ρ/sinh r, and the translation to the target adds βb with
β = cosh ρ + f c·b/(1 + b₀). So a result is fs − fαm + βb, and needs only three products of its row.
They cancel far from the origin, and are therefore float64.
"""

# mypy: disable-error-code="import-not-found, misc, no-untyped-call"

from __future__ import annotations

from typing import TYPE_CHECKING, Any, NamedTuple

import torch
from torch import Tensor
from torch.nn import functional

from .._formulas import LEAST_NORM
from ._fused import Fused, core, gradient_like, matrix, number, run
from ._points import dot, norm, normalize, times
from ._precision import refuse_second_derivative, widest_type, without_autocast

if TYPE_CHECKING:
    from collections.abc import Callable

_FARTHEST = 30.0  # of a normalised point from the bias, so that its squared norm stays finite
_LEAST_EXCESS = 1e-30  # of cosh r − 1


class Statistics(NamedTuple):
    """What a batch norm does about them."""

    eps: float
    given: tuple[Tensor, Tensor] | None  # the mean's spatial coordinates and the variance
    over_processes: Callable[[Tensor], Tensor]
    found: list[Tensor]  # receives those of the batch, with the mean at curvature −1


# The batch passes through the next three functions in turn, so that their backward passes add to
# one gradient. It has a time of 0 in between.


class _Moments(torch.autograd.Function):
    """The batch, the squared norms of its rows, and their sum."""

    @staticmethod
    def forward(ctx: Any, points: Tensor) -> tuple[Tensor, Tensor, Tensor]:
        x = points.to(widest_type(points), copy=True)
        x[:, 0].zero_()
        ctx.save_for_backward(points)
        return x, norm(x).square(), x.sum(0)

    @staticmethod
    def backward(ctx: Any, by_x: Tensor, by_squares: Tensor, by_total: Tensor) -> Any:
        refuse_second_derivative()
        (points,) = ctx.saved_tensors
        found = torch.addcmul(by_x, points, 2 * by_squares).add_(by_total).to(points.dtype)
        found[:, 0].zero_()
        return found


class _Products(torch.autograd.Function):
    """The batch, and the products of its rows with some vectors."""

    @staticmethod
    def forward(ctx: Any, x: Tensor, vectors: Tensor) -> tuple[Tensor, Tensor]:
        ctx.save_for_backward(x, vectors)
        return x.view_as(x), x @ vectors.T

    @staticmethod
    def backward(ctx: Any, by_x: Tensor, by_products: Tensor) -> Any:
        x, vectors = ctx.saved_tensors
        with without_autocast(x):
            return torch.addmm(by_x, by_products, vectors), by_products.T @ x


class _Combination(torch.autograd.Function):
    """A multiple of each row plus multiples of some vectors."""

    @staticmethod
    def forward(ctx: Any, x: Tensor, factors: Tensor, weights: Tensor, vectors: Tensor) -> Tensor:
        ctx.save_for_backward(x, factors, weights, vectors)
        return (weights @ vectors).addcmul_(x, factors)

    @staticmethod
    def backward(ctx: Any, arriving: Tensor) -> Any:
        x, factors, weights, vectors = ctx.saved_tensors
        with without_autocast(x):
            by_factors = (arriving[:, None] @ x[..., None])[:, 0]
            return arriving * factors, by_factors, arriving @ vectors.T, weights.T @ arriving


def _moments(points: Tensor) -> Any:
    if not torch.compiler.is_compiling():
        return _Moments.apply(points)
    x = points[:, 1:].to(widest_type(points))  # a compiler fuses such operations on rows
    return x, dot(x, x), functional.pad(x.sum(0), (1, 0))


def _products(x: Tensor, vectors: Tensor) -> Any:
    if not torch.compiler.is_compiling():
        x, products = _Products.apply(x, vectors)
        return x, *products.split(1, -1)
    return x, dot(x, vectors[0, 1:]), dot(x, vectors[1, 1:])


def _combination(x: Tensor, factors: Tensor, weights: tuple[Tensor, ...], vectors: Tensor) -> Any:
    """The last of the weights is the time."""
    if not torch.compiler.is_compiling():
        origin = torch.eye(1, x.shape[1], dtype=x.dtype, device=x.device)
        return _Combination.apply(x, factors, torch.cat(weights, -1), torch.cat((vectors, origin)))
    space = x * factors + weights[0] * vectors[0, 1:] + weights[1] * vectors[1, 1:]
    return torch.cat((weights[2], space), -1)


def _formula(
    points: Tensor, kappa: float | Tensor, weight: Tensor, bias: Tensor, statistics: Statistics
) -> Tensor:
    with without_autocast(points):
        x, squares, total = _moments(points.reshape(-1, points.shape[-1]))
        kappa = kappa.to(x.dtype) if isinstance(kappa, Tensor) else kappa
        root, squares = kappa**0.5, times(squares, kappa)
        time = (squares + 1).sqrt()

        # The centroid, and the target to which it moves.
        if statistics.given is None:
            total = statistics.over_processes(torch.cat((time.sum(0), times(total[1:], root))))
            mean = normalize(total, 1.0)[1:]
        else:
            mean = statistics.given[0].to(x.dtype) * root
        shift = times(bias.to(x.dtype), root)
        distance = norm(shift).clamp_min(LEAST_NORM)
        target, target_time = shift * (distance.sinh() / distance), distance.cosh()
        vectors = functional.pad(torch.stack((mean, target)), (1, 0))
        x, with_mean, with_target = _products(x, times(vectors, root))

        # Distances from the centroid. From t − 1 and m₀ − 1, small ones keep their digits.
        mean_square = dot(mean, mean)
        mean_time = (mean_square + 1).sqrt()
        excess = squares / (time + 1) * mean_time + mean_square / (mean_time + 1) - with_mean
        excess = excess.clamp_min(_LEAST_EXCESS)
        sinh = (excess * (excess + 2)).sqrt()
        radius = (excess + sinh).log1p()
        if statistics.given is None:
            own = torch.cat((radius.square().sum(0), x.new_full((1,), len(x))))
            sums = statistics.over_processes(own)
            variance = sums[:1] / (sums[1:] * kappa)
            statistics.found.extend((mean.detach(), variance.detach()))
        else:
            variance = statistics.given[1].to(x.dtype)

        # Scale them, and translate the points.
        stretch = weight.to(x.dtype) * (variance + statistics.eps).rsqrt()
        scaled = (radius * stretch).clamp(-_FARTHEST, _FARTHEST)
        cosh, factor = scaled.cosh(), scaled.sinh() / sinh
        alpha = time - with_mean / (mean_time + 1)
        along = factor * (with_target - alpha * dot(mean, target))
        weights = -factor * alpha, cosh + along / (target_time + 1), cosh * target_time + along
        result: Tensor = _combination(x, factor, tuple(times(w, 1 / root) for w in weights), vectors)
        return result.to(points.dtype).reshape(points.shape)


def _call(points: Tensor, kappa: Any, weight: Tensor, bias: Tensor, *rest: Any) -> tuple[Any, ...]:
    statistics, *memory = rest
    settings = statistics.eps, statistics.given is None
    return matrix(points), number(kappa), weight.item(), bias.contiguous(), *settings, *memory


def _forward(points: Tensor, kappa: Any, weight: Tensor, bias: Tensor, statistics: Statistics) -> Any:
    result, width = points.new_empty(points.shape), points.shape[-1]
    numbers = points.new_zeros(width + 1, dtype=torch.float64)
    notes = numbers.new_empty(points.numel() // width, core._layer_batch_norm_notes)
    mean, variance = numbers[:-2], numbers[-2:-1]
    if statistics.given is None:
        statistics.found.extend((mean, variance))
    else:
        mean.copy_(statistics.given[0]).mul_(number(kappa) ** 0.5)
        variance.copy_(statistics.given[1])
    run("batch_norm", _call(points, kappa, weight, bias, statistics, numbers, notes), matrix(result))
    return result, (numbers, notes)


def _backward(arriving: Tensor, points: Tensor, kappa: Any, weight: Tensor, bias: Tensor, *rest: Any) -> Any:
    by_points, by_bias = points.new_empty(points.shape), bias.new_empty(bias.shape)
    call = _call(points, kappa, weight, bias, *rest)
    by_kappa, by_weight = run("batch_norm_gradient", call, matrix(arriving), matrix(by_points), by_bias)
    return by_points, gradient_like(kappa, by_kappa), gradient_like(weight, by_weight), by_bias, None


BATCH_NORM = Fused(_formula, _forward, _backward)
