"""The weighted sum and the weighted centroid of two points of the hyperboloid."""

from __future__ import annotations

from typing import Any

import torch
from torch import Tensor

from .._elementary import dot, hypot, norm
from .._internals import is_exporting
from .._launch.calls import run, scalar_of
from .._modes import function_output, is_by_hand
from .._recomputation import gradients_by_formula, needs_formula
from . import exported
from .curvature import Curvature, scalar_like, times
from .lift import lift_formula, time_of
from .operation import Fused, Wanted
from .precision import cast, widened


def _midpoint(x: Tensor, y: Tensor, w: Tensor, radius: Any, scale: float) -> Tensor:
    """scale·(x + wy)/√(1 + w² + 2w cosh d) of spatial coordinates, with d at curvature −1.

    The Minkowski product would cancel for close points. But with the ratio ρ of the times,
    2 cosh d = ρ + (1 + κ‖y − ρx‖²)/ρ, whose terms are positive.
    """
    ratio = hypot(y, radius) / hypot(x, radius)
    apart = (y - ratio * x) / radius
    twice_cosh = ratio + (1 + dot(apart, apart)) / ratio
    return (x + w * y) * (scale * ((twice_cosh + w) * w + 1).rsqrt())


class _Midpoint(torch.autograd.Function):
    @staticmethod
    def forward(ctx: Any, x: Tensor, y: Tensor, w: Tensor, radius: Tensor, scale: float) -> Tensor:
        ratio = time_of(norm(y), radius) / time_of(norm(x), radius)
        angular = (norm(torch.addcmul(y, x, ratio, value=-1)) / radius).square()
        slope = torch.addcdiv(ratio, angular + 1, ratio) + w  # (the radicand's derivative in w) − w
        factor = times((slope * w + 1).rsqrt(), scale)
        ctx.scale = scale
        ctx.save_for_backward(x, y, w, radius, ratio, angular, slope, factor)
        return function_output(torch.addcmul(x, y, w).mul_(factor))

    @staticmethod
    def backward(ctx: Any, grad_output: Tensor) -> Any:
        x, y, w, radius, ratio, angular, slope, factor = ctx.saved_tensors
        if needs_formula(grad_output):
            inputs = x, y, w, radius, ctx.scale
            return gradients_by_formula(_midpoint, inputs, ctx.needs_input_grad, grad_output)

        # `against` is −2 times the gradient with respect to the radicand.
        direct = grad_output * factor
        with_y = dot(direct, y)
        against = torch.addcmul(dot(direct, x), with_y, w) * times(factor.square(), ctx.scale**-2)
        grad_w = torch.addcmul(with_y, against, slope + w, value=-0.5).sum()
        pull = against * (w / radius)
        grad_radius = (pull * angular / ratio).sum() if ctx.needs_input_grad[3] else None

        pull, apart = pull / radius, torch.addcmul(y, x, ratio, value=-1)
        grad_y = (direct * w).addcmul_(apart, pull / ratio, value=-1)
        return direct.addcmul_(apart, pull), grad_y, grad_w, grad_radius, None


def weighted_sum(x: Tensor, y: Tensor, weight: Tensor, scale: float) -> Tensor:
    """Returns scale·(x + weight·y) for spatial coordinates x and y."""
    return times(torch.addcmul(x, y, cast(weight, x.dtype)), scale)


def _formula(
    curvature: Curvature, x: Tensor, y: Tensor, weight: Tensor, settings: tuple[float, bool]
) -> Tensor:
    scale, is_centroid = settings
    if is_centroid:  # |weight|, with a gradient at 0
        weight = (cast(weight, x.dtype) + torch.finfo(x.dtype).tiny).abs()
    if is_exporting():
        if is_centroid:
            return exported.midpoints(x, y, weight, scale, curvature)
        first, axis = exported.space_of(x)
        space = weighted_sum(first, exported.space_of(y, axis)[0], weight, scale)
        return exported.points_of(space, axis, curvature)

    x, y = x[..., 1:], y[..., 1:] if y.shape[-1] == x.shape[-1] else y
    if not is_centroid:
        space = weighted_sum(x, y, weight, scale)
    elif is_by_hand():
        radius = curvature.like(x).radius
        radius = radius if isinstance(radius, Tensor) else x.new_full((), radius)
        space = _Midpoint.apply(x, y, weight, radius, scale)
    else:
        wide = widened(x), widened(y), widened(weight)
        space = cast(_midpoint(*wide, curvature.like(wide[0]).radius, scale), x.dtype)
    return lift_formula(curvature, space)


def _arguments(kappa: Any, x: Tensor, y: Tensor, weight: Tensor, settings: Any) -> dict[str, Any]:
    """A centroid takes the weight's magnitude, and its gradient has the weight's sign."""
    numbers = {"weight": scalar_of(weight), "scale": float(settings[0]), "is_centroid": settings[1]}
    return {"x": x, "y": y, "kappa": kappa, **numbers}


def _forward(kappa: Any, x: Tensor, *others: Any) -> Any:
    points = x.new_empty(x.shape)
    run("residual", x, **_arguments(kappa, x, *others), points=points)
    return points, ()


def _backward(grad_output: Tensor, wanted: Wanted, kappa: Any, x: Tensor, *others: Any) -> Any:
    y, weight, _ = others
    found = {"grad_x": x.new_empty(x.shape), "grad_y": y.new_empty(y.shape)}
    arguments = _arguments(kappa, x, *others) | found
    grad_log_kappa, grad_weight = run("residual_gradient", x, **arguments, grad_output=grad_output)
    return grad_log_kappa, *found.values(), scalar_like(weight, grad_weight)


RESIDUAL = Fused(_formula, _forward, _backward, lambda x, y, weight, _: weight.ndim == 0)
"""The operands are two tensors of points of one shape, the weight, and (scale, is_centroid). On a
GPU, the second tensor of a sum may lack its time."""
