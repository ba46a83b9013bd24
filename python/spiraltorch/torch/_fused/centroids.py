"""Centroids (Law et al. 2019), which are weighted sums of points scaled onto the hyperboloid."""

from __future__ import annotations

from typing import Any

import torch
from torch import Tensor
from torch.nn import functional

from .._elementary import dot, hypot, norm
from .._internals import is_exporting
from .._launch.calls import run
from .._modes import is_by_hand, without_autocast
from .._recomputation import gradients_by_formula, needs_formula
from . import exported
from .curvature import Curvature, times
from .lift import lift, lift_formula, time_and_space
from .operation import Fused, Wanted, apply, empty_like, private
from .precision import cast, widened
from .route import Route
from .windows import Windows, runs_of

# Sums of points


def _factors(time: Tensor, length: Tensor) -> tuple[Tensor, Tensor, Tensor]:
    """The two factors of a sum's squared Minkowski norm, and whether the sum is empty."""
    limits = torch.finfo(time.dtype)
    is_empty = time <= limits.tiny**0.4  # time² would lose digits; ONNX rounds this bound to 0
    return (time - length).clamp_min(time * (limits.eps / 2)), time + length, is_empty


def _normalized(total: Tensor) -> Tensor:
    """Scales sums of points onto the hyperboloid of curvature −1."""
    time, space = time_and_space(total)
    if is_exporting():  # in float16 squares could overflow, and so could the product of the factors
        behind, ahead, is_empty = _factors(time, norm(space))
        first, second = (x.masked_fill(is_empty, 1).sqrt() for x in (behind, ahead))
        inverse = (first * second).reciprocal()
    else:  # keep the norm, which is not differentiable at 0, out of the derivatives
        behind, ahead, is_empty = _factors(time.detach(), norm(space.detach()))
        square = time * time - dot(space, space)
        inverse = (behind * ahead + (square - square.detach())).masked_fill(is_empty, 1).rsqrt()
    space = space * inverse.masked_fill(is_empty, 0)
    return torch.cat((hypot(space, 1.0), space), -1)


class _Normalize(torch.autograd.Function):
    @staticmethod
    def forward(ctx: Any, total: Tensor) -> Tensor:
        time, space = time_and_space(total)
        behind, ahead, is_empty = _factors(time, norm(space))
        inverse = (behind * ahead).rsqrt_().masked_fill_(is_empty, 0)
        point = total * inverse
        point[..., :1].clamp_min_(1)
        ctx.save_for_backward(total, inverse)
        return point

    @staticmethod
    def backward(ctx: Any, grad_output: Tensor) -> Any:
        total, inverse = ctx.saved_tensors
        if needs_formula(grad_output):
            return gradients_by_formula(_normalized, (total,), ctx.needs_input_grad, grad_output)
        point = total * inverse
        along = dot(grad_output, point)
        point[..., :1].neg_()
        return torch.addcmul(grad_output, point, along).mul_(inverse)


def normalize_formula(curvature: Curvature, total: Tensor, _: None = None) -> Tensor:
    point = _Normalize.apply(total) if is_by_hand() else _normalized(total)
    return times(point, curvature.like(total).radius)


def _normalize_forward(kappa: Any, total: Tensor, _: None) -> Any:
    points = total.new_empty(
        total.shape, dtype=torch.float32 if total.dtype is torch.float64 else None
    )
    run("normalize", total, totals=total, kappa=kappa, points=points)
    return points, ()


def _normalize_backward(
    grad_output: Tensor, wanted: Wanted, kappa: Any, total: Tensor, _: None
) -> Any:
    found = empty_like(total)
    arguments = {"totals": total, "kappa": kappa, "grad_output": grad_output, "grad_totals": found}
    return run("normalize_gradient", total, **arguments), found


_NORMALIZE = Fused(normalize_formula, _normalize_forward, _normalize_backward)


def normalize(total: Tensor, route: Route) -> Tensor:
    """Scales weighted sums of points onto the hyperboloid. An empty sum gives the origin."""
    points: Tensor = apply(_NORMALIZE, route, total, None)
    return points


# Matrices of weights. On a GPU their product is in float64, with one kernel on either side of it.


def _widen_formula(curvature: Curvature, x: Tensor, _: None) -> Tensor:
    return lift_formula(curvature, widened(x[..., 1:]), is_private=True)


def _widen_arguments(kappa: Any, x: Tensor) -> dict[str, Any]:
    return {"points": x, "kappa": kappa, "weights": None, **runs_of(x.shape[:-1].numel(), 1)}


def _widen_forward(kappa: Any, x: Tensor, _: None) -> Any:
    return run("widen", x, **_widen_arguments(kappa, x)), ()


def _widen_backward(grad_output: Tensor, wanted: Wanted, kappa: Any, x: Tensor, _: None) -> Any:
    grad_x, arguments = empty_like(x), _widen_arguments(kappa, x)
    arguments |= {"grad_totals": grad_output, "grad_points": grad_x, "grad_weights": None}
    return run("widen_gradient", x, **arguments), grad_x


def _narrow_formula(curvature: Curvature, total: Tensor, _: None) -> Tensor:
    return normalize_formula(curvature, total).float()


_WIDEN = Fused(_widen_formula, _widen_forward, _widen_backward, takes_float64=True)
_NORMALIZE_TO_FLOAT32 = Fused(
    _narrow_formula, _normalize_forward, _normalize_backward, takes_float64=True
)

# The largest time at curvature −1 for which sums in float32 suffice. The squared norm of a sum
# cancels by up to the square of this, which leaves a relative error of about 1e-4.
_LARGEST_FLOAT32_TIME = 32.0


def _weighted_sums(weights: Tensor, points: Tensor, is_point: Tensor | None) -> Tensor:
    points = points if is_point is None else points * is_point[..., None]
    weights = cast(weights, points.dtype)
    with without_autocast(points):
        is_dense = weights.layout is torch.strided
        sums: Tensor = weights @ points if is_dense else torch.sparse.mm(weights, points)
    return sums


def matrix_centroids(x: Tensor, weights: Tensor, route: Route, is_point: Tensor | None) -> Tensor:
    """Returns a centroid of checked points (…, points, n + 1) for each row of dense or sparse
    weights (…, rows, points). Rows of x where `is_point` is False are left out."""
    if route.reads_on_gpu(x):
        sums = _weighted_sums(weights, apply(_WIDEN, route, private(x), None), is_point)
        result: Tensor = apply(_NORMALIZE_TO_FLOAT32, route, sums, None)
        return result

    kappa = route.curvature.value if route.reads(x) else None
    is_near = kappa is not None and x.detach()[..., 0].max() * kappa**0.5 <= _LARGEST_FLOAT32_TIME
    points = lift(x[..., 1:] if is_near else widened(x[..., 1:]), route, is_private=True)
    return cast(normalize(_weighted_sums(weights, points, is_point), route), x.dtype)


# Windows of grids, and whole sets


def _window_means(points: Tensor, windows: Windows) -> Tensor:
    """Averages each window, with zeros for its padding. The padding is explicit, because on CUDA
    PyTorch's pooling has a wrong gradient for padded images whose channels are last."""
    if any(windows.padding):
        sides = [side for padding in windows.padding[::-1] for side in (padding, padding)]
        points = functional.pad(points, (0, 0, *sides))
    pool = functional.avg_pool1d if len(windows.size) == 1 else functional.avg_pool2d
    means: Tensor = pool(points.movedim(-1, 1), windows.size, windows.stride).movedim(1, -1)
    return means


def _formula(
    curvature: Curvature, x: Tensor, weights: Tensor | None, windows: Windows | None
) -> Tensor:
    if is_exporting():
        if windows is None:
            return exported.centroids(x, weights, curvature)
        return exported.window_centroids(x, windows, curvature)

    points = lift_formula(curvature, widened(x[..., 1:]), is_private=True)
    if windows is None:
        sums = (points if weights is None else points * weights[..., None]).sum(-2)
    else:
        sums = _window_means(points, windows)
    return cast(normalize_formula(curvature, sums), x.dtype)


def _arguments(kappa: Any, x: Tensor, weights: Any, windows: Windows | None) -> dict[str, Any]:
    sizes = runs_of(x.shape[-2], x.shape[-2]) if windows is None else windows.arguments(x)
    weights = None if weights is None else weights.contiguous()
    return {"points": x, "kappa": kappa, "weights": weights, **sizes}


def _forward(kappa: Any, x: Tensor, weights: Tensor | None, windows: Windows | None) -> Any:
    leading = x.shape[:-2] if windows is None else (len(x), *windows.counts(x))
    result = x.new_empty((*leading, x.shape[-1]))
    run("centroids", x, **_arguments(kappa, x, weights, windows), result=result)
    return result, ()


def _backward(grad_output: Tensor, wanted: Wanted, kappa: Any, x: Tensor, *others: Any) -> Any:
    found = {"grad_points": empty_like(x), "grad_weights": empty_like(others[0])}
    arguments = _arguments(kappa, x, *others) | found
    return run("centroids_gradient", x, **arguments, grad_output=grad_output), *found.values()


_CENTROIDS = Fused(_formula, _forward, _backward)


def centroids(
    x: Tensor, route: Route, windows: Windows | None = None, weights: Tensor | None = None
) -> Tensor:
    """Returns the centroid of each window of checked points. Without windows, returns the centroid
    of each set (…, points, n + 1), with optional weights (…, points) or (points)."""
    if route.reads(x):
        x = private(x)
        if weights is not None:
            weights = (weights.float() if weights.dtype is torch.bool else weights).expand(
                x.shape[:-1]
            )
    result: Tensor = apply(_CENTROIDS, route, x, weights, windows)
    return result
