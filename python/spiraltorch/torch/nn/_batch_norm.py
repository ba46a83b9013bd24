"""The computation of `LorentzBatchNorm`, with few passes over the batch.

At curvature −1 let (t, s) be a point, (m₀, m) the centroid and (b₀, b) the target. The centred
point is c = s − αm with α = t − s·m/(1 + m₀), at the distance r with cosh r = tm₀ − s·m. Scaling r
to ρ multiplies c by f = sinh ρ/sinh r, and the translation to the target adds βb with
β = cosh ρ + f c·b/(1 + b₀). So a result is fs − fαm + βb, and needs only three products of its row.
They cancel far from the origin, and are therefore float64. The portable path has another form for
given statistics, which takes one more pass, but does not cancel and is smooth at the centroid.
"""

# mypy: disable-error-code="import-not-found, misc, no-untyped-call"

from __future__ import annotations

from typing import TYPE_CHECKING, Any, NamedTuple

import torch
from torch import Tensor
from torch.nn import functional

from .._cancellation import time_and_lag
from .._elementary import asinh, cosh, divisor, dot, hypot, norm, sinh
from .._formulas import LEAST_NORM
from .._modes import is_eager, is_exporting, is_portable
from ._fused import Fused, core, gradient_like, matrix, number, run
from ._points import normalize, time_and_space, times
from ._precision import refuse_second_derivative, widened, widest_type, without_autocast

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


class _Batch:
    """The passes over the rows, as operations that a compiler fuses."""

    def __init__(self, points: Tensor) -> None:
        self.dtype, self.wide = points.dtype, points[:, 1:].to(widest_type(points))

    def moments(self) -> Any:
        """The squared norms of the spatial coordinates, and their sum."""
        return dot(self.wide, self.wide), self.wide.sum(0)

    def products(self, vectors: Tensor, squares: Tensor) -> Any:
        return dot(self.wide, vectors[0]), dot(self.wide, vectors[1])

    def combination(self, time: Tensor, factors: Tensor, *terms: Tensor) -> Any:
        """Points from a multiple of each row, two columns of weights and their two vectors."""
        first, second, vectors = terms
        space = self.wide * factors + first * vectors[0] + second * vectors[1]
        return torch.cat((time, space), -1).to(self.dtype)


class _PortableBatch(_Batch):
    """The same by matrix products, because nothing may fuse the operations on elements."""

    def products(self, vectors: Tensor, squares: Tensor) -> Any:
        return (self.wide @ vectors.T).split(1, -1)

    def combination(self, time: Tensor, factors: Tensor, *terms: Tensor) -> Any:
        space = torch.addmm(self.wide * factors, torch.cat(terms[:2], -1), terms[2])
        return torch.cat((time, space), -1).to(self.dtype)


class _EagerBatch(_Batch):
    """The same in few passes. The backward passes of the products and of the combination leave
    their parts of the batch's gradient in `parts`. That of the moments runs last and adds them."""

    def __init__(self, points: Tensor) -> None:
        super().__init__(points.detach())
        self.points, self.space = points, points.detach()[:, 1:]
        self.parts: dict[str, tuple[Tensor, Tensor]] = {}

    def moments(self) -> Any:
        return _Moments.apply(self.points, self.wide, self.parts)

    def products(self, vectors: Tensor, squares: Tensor) -> Any:
        return _Products.apply(self.wide, vectors, squares, self.parts).split(1, -1)

    def combination(self, time: Tensor, factors: Tensor, *terms: Tensor) -> Any:
        weights = torch.cat(terms[:2], -1)
        parts = self.parts if self.points.requires_grad else None  # nothing else would empty it
        return _Combination.apply(self.space, time, factors, weights, terms[2], parts)


class _Moments(torch.autograd.Function):
    @staticmethod
    def forward(ctx: Any, points: Tensor, wide: Tensor, parts: Any) -> tuple[Tensor, Tensor]:
        ctx.parts = parts
        ctx.save_for_backward(points)
        return norm(wide).square(), wide.sum(0)

    @staticmethod
    def backward(ctx: Any, by_squares: Tensor, by_total: Tensor) -> Any:
        refuse_second_derivative()
        (points,) = ctx.saved_tensors
        dtype = points.dtype
        arriving, factors = ctx.parts.pop("combination")
        by_products, vectors = ctx.parts.pop("products")

        # These terms are as large as the coordinates, and round as these do.
        by_products, factors, by_squares = (x.to(dtype) for x in (by_products, factors, by_squares))
        vectors, by_total = (functional.pad(x, (1, 0)).to(dtype) for x in (vectors, by_total))
        found = torch.addcmul(by_total, by_products[:, :1], vectors[0])
        found.addcmul_(by_products[:, 1:], vectors[1]).addcmul_(points, by_squares, value=2)
        found.addcmul_(arriving, factors)[:, 0].zero_()
        return found, None, None


class _Products(torch.autograd.Function):
    @staticmethod
    def forward(ctx: Any, wide: Tensor, vectors: Tensor, squares: Tensor, parts: Any) -> Tensor:
        ctx.parts = parts  # `squares` only makes the moments wait for this backward pass
        ctx.save_for_backward(wide, vectors)
        return wide @ vectors.T

    @staticmethod
    def backward(ctx: Any, arriving: Tensor) -> Any:
        wide, vectors = ctx.saved_tensors
        if ctx.needs_input_grad[2]:
            ctx.parts["products"] = arriving, vectors.detach()
        with without_autocast(wide):
            return None, arriving.T @ wide, None, None


class _Combination(torch.autograd.Function):
    @staticmethod
    def forward(ctx: Any, space: Tensor, time: Tensor, *operands: Any) -> Tensor:
        factors, weights, vectors, ctx.parts = operands
        ctx.save_for_backward(space, factors, weights, vectors)
        points = space.new_empty(len(space), space.shape[1] + 1)
        torch.addcmul(weights @ vectors, space, factors, out=points[:, 1:])
        points[:, :1] = time
        return points

    @staticmethod
    def backward(ctx: Any, arriving: Tensor) -> Any:
        refuse_second_derivative()
        space, factors, weights, vectors = ctx.saved_tensors
        if ctx.parts is not None:
            ctx.parts["combination"] = arriving, factors.detach()
        by_time, by_space = time_and_space(arriving.to(vectors.dtype))
        by_factors = dot(arriving[:, 1:], space).to(vectors.dtype)
        with without_autocast(space):
            return None, by_time, by_factors, by_space @ vectors.T, weights.T @ by_space, None


def _with_given_statistics(
    x: Tensor, mean: Tensor, stretch: Tensor, shift: Tensor
) -> tuple[Tensor, Tensor]:
    """The times and spatial coordinates of the results, from rows x of spatial coordinates, at
    curvature −1. `stretch` multiplies the distances from the mean, and `shift` is the bias."""
    # Split the points at the mean's axis. Centring changes only the part along it.
    length = norm(mean)
    axis = mean / length.masked_fill(length == 0, 1)
    falloff = 1 / (hypot(mean, 1.0) + length)
    along = x @ axis[:, None]
    across = torch.addmm(x, along, -axis[None])
    time, lag = time_and_lag(along, across)
    along, cosine = along * falloff - lag * length, time * falloff + lag * length

    # Scale the distances r. tanh r stands for sinh r, whose square could overflow in float16.
    sideways = (norm(across) if is_exporting() else across) / cosine
    squared_tanh = (along / cosine).square() + dot(sideways, sideways)
    tanh = divisor(squared_tanh)
    rate = stretch * asinh(tanh * cosine) / tanh
    scaled = divisor(rate * squared_tanh * rate)
    reach = scaled.clamp_max(_FARTHEST)
    rate = rate * (sinh(reach) / scaled)  # sinh ρ/tanh r
    factor, cosine = rate / cosine, 1 + rate * squared_tanh * (rate / (1 + cosh(reach)))

    # Translate the points to the target.
    distance = divisor(dot(shift, shift))
    target = shift * (sinh(distance) / distance)
    target_time = hypot(target, 1.0)
    with_target = factor * (across @ target[:, None] + along * dot(axis, target))
    weights = torch.cat((factor * along, cosine + with_target / (target_time + 1)), -1)
    space = torch.addmm(across * factor, weights, torch.stack((axis, target)))
    return cosine * target_time + with_target, space


def _portable_evaluation(
    points: Tensor, kappa: float | Tensor, weight: Tensor, bias: Tensor, statistics: Any
) -> Tensor:
    x = points.reshape(-1, points.shape[-1])[:, 1:].to(widest_type(points))
    mean, variance, weight, bias = (y.to(x.dtype) for y in (*statistics.given, weight, bias))
    root, stretch = widened(kappa, x) ** 0.5, weight * (variance + statistics.eps).rsqrt()
    with without_autocast(points):
        parts = _with_given_statistics(times(x, root), mean * root, stretch, bias * root)
    return times(torch.cat(parts, -1), 1 / root).to(points.dtype).reshape(points.shape)


def _formula(
    points: Tensor, kappa: float | Tensor, weight: Tensor, bias: Tensor, statistics: Statistics
) -> Tensor:
    if statistics.given is not None and is_portable():
        return _portable_evaluation(points, kappa, weight, bias, statistics)
    with without_autocast(points):
        kind = _EagerBatch if is_eager() else _PortableBatch if is_portable() else _Batch
        batch = kind(points.reshape(-1, points.shape[-1]))
        x, (own_squares, total) = batch.wide, batch.moments()
        kappa = widened(kappa, x)
        root, squares = kappa**0.5, times(own_squares, kappa)
        time = (squares + 1).sqrt()

        # The centroid, and the target to which it moves.
        if statistics.given is None:
            total = statistics.over_processes(torch.cat((time.sum(0), times(total, root))))
            mean = normalize(total, 1.0)[1:]
        else:
            mean = statistics.given[0].to(x.dtype) * root
        shift = times(bias.to(x.dtype), root)
        distance = norm(shift).clamp_min(LEAST_NORM)
        target, target_time = shift * (sinh(distance) / distance), cosh(distance)
        vectors = torch.stack((mean, target))
        with_mean, with_target = batch.products(times(vectors, root), own_squares)

        # Distances from the centroid. From t − 1 and m₀ − 1, small ones keep their digits.
        mean_square = dot(mean, mean)
        mean_time = (mean_square + 1).sqrt()
        excess = squares / (time + 1) * mean_time + mean_square / (mean_time + 1) - with_mean
        excess = excess.clamp_min(_LEAST_EXCESS)
        sine = (excess * (excess + 2)).sqrt()
        radius = (excess + sine).log1p()
        if statistics.given is None:
            own = torch.cat((radius.square().sum(0), torch.ones_like(radius).sum(0)))
            sums = statistics.over_processes(own)
            variance = sums[:1] / (sums[1:] * kappa)
            statistics.found.extend((mean.detach(), variance.detach()))
        else:
            variance = statistics.given[1].to(x.dtype)

        # Scale them, and translate the points.
        stretch = weight.to(x.dtype) * (variance + statistics.eps).rsqrt()
        scaled = (radius * stretch).clamp(-_FARTHEST, _FARTHEST)
        cosine, factor = cosh(scaled), sinh(scaled) / sine
        alpha = torch.addcmul(time, with_mean, -1 / (mean_time + 1))
        along = factor * torch.addcmul(with_target, alpha, -dot(mean, target))
        new_time = times(torch.addcmul(along, cosine, target_time), 1 / root)
        beta = torch.addcmul(cosine, along, 1 / (target_time + 1))
        vectors = times(torch.stack((-mean, target)), 1 / root)
        result: Tensor = batch.combination(new_time, factor, factor * alpha, beta, vectors)
        return result.reshape(points.shape)


def _call(points: Tensor, kappa: Any, weight: Tensor, bias: Tensor, *rest: Any) -> tuple[Any, ...]:
    statistics, *memory = rest
    settings = statistics.eps, statistics.given is None
    return matrix(points), number(kappa), weight.item(), bias.contiguous(), *settings, *memory


def _forward(
    points: Tensor, kappa: Any, weight: Tensor, bias: Tensor, statistics: Statistics
) -> Any:
    result, width = points.new_empty(points.shape), points.shape[-1]
    numbers = points.new_zeros(width + 1, dtype=torch.float64)
    notes = numbers.new_empty(points.numel() // width, core._layer_batch_norm_notes)
    mean, variance = numbers[:-2], numbers[-2:-1]
    if statistics.given is None:
        statistics.found.extend((mean, variance))
    else:
        mean.copy_(statistics.given[0]).mul_(number(kappa) ** 0.5)
        variance.copy_(statistics.given[1])
    run(
        "batch_norm", _call(points, kappa, weight, bias, statistics, numbers, notes), matrix(result)
    )
    return result, (numbers, notes)


def _backward(
    arriving: Tensor, points: Tensor, kappa: Any, weight: Tensor, bias: Tensor, *rest: Any
) -> Any:
    by_points, by_bias = points.new_empty(points.shape), bias.new_empty(bias.shape)
    call = _call(points, kappa, weight, bias, *rest)
    by_kappa, by_weight = run(
        "batch_norm_gradient", call, matrix(arriving), matrix(by_points), by_bias
    )
    return (
        by_points,
        gradient_like(kappa, by_kappa),
        gradient_like(weight, by_weight),
        by_bias,
        None,
    )


def _fits(points: Tensor, _: Any, weight: Tensor, bias: Tensor, __: Statistics) -> bool:
    return bool(weight.numel() == 1 and bias.shape == (points.shape[-1] - 1,))


BATCH_NORM = Fused(_formula, _forward, _backward, _fits)
