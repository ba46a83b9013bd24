"""Layer normalisation of spatial coordinates, together with the time of the result."""

from __future__ import annotations

import functools
from typing import Any, NamedTuple

import torch
from torch import Tensor

from .._internals import nested_derivatives
from .._launch.calls import run
from .._recomputation import with_second_derivative
from .curvature import Curvature
from .lift import lift_formula, new_points
from .operation import Fused, Wanted, empty_like
from .precision import cast
from .products import padded_formula


class NormSettings(NamedTuple):
    width: int  # the number of spatial coordinates; the input may also have a time coordinate
    eps: float
    is_private: bool = False
    padded_type: torch.dtype | None = None  # if set, points give the rows of `Padded` in this type


def _written_out(eps: float, space: Tensor, weight: Any, bias: Any) -> Tensor:
    """The third derivatives of PyTorch's own layer norm are wrong, but it is six times as fast."""
    centred = space - space.mean(-1, keepdim=True)
    result = centred * (centred.square().mean(-1, keepdim=True) + eps).rsqrt()
    result = result if weight is None else result * weight
    return result if bias is None else result + bias


def normalized_space(x: Tensor, weight: Any, bias: Any, settings: NormSettings) -> Tensor:
    """The spatial coordinates of the result."""
    space = x if x.shape[-1] == settings.width else x[..., 1:]
    weight, bias = (p if p is None else cast(p, space.dtype) for p in (weight, bias))
    written_out = functools.partial(_written_out, settings.eps)
    if nested_derivatives() > 1:
        return written_out(space, weight, bias)
    result = torch.nn.functional.layer_norm(space, (settings.width,), weight, bias, settings.eps)
    return with_second_derivative(result, written_out, space, weight, bias)


def _formula(
    curvature: Curvature, x: Tensor, weight: Any, bias: Any, settings: NormSettings
) -> Tensor:
    points = lift_formula(
        curvature, normalized_space(x, weight, bias, settings), settings.is_private
    )
    return points if settings.padded_type is None else padded_formula(points, settings.padded_type)


def _arguments(kappa: Any, x: Tensor, weight: Any, bias: Any, eps: float) -> dict[str, Any]:
    return {"space": x, "kappa": kappa, "eps": float(eps), "weight": weight, "bias": bias}


def _forward(kappa: Any, x: Tensor, weight: Any, bias: Any, settings: NormSettings) -> Any:
    points = new_points(x, settings.width, settings.padded_type)
    run("layer_norm", x, **_arguments(kappa, x, weight, bias, settings.eps), points=points)
    return points, ()


def _backward(grad_output: Tensor, wanted: Wanted, kappa: Any, x: Tensor, *others: Any) -> Any:
    weight, bias, settings = others
    found = {
        "grad_space": empty_like(x),
        "grad_weight": empty_like(weight),
        "grad_bias": empty_like(bias),
    }
    arguments = _arguments(kappa, x, weight, bias, settings.eps) | found
    return run("layer_norm_gradient", x, **arguments, grad_output=grad_output), *found.values()


def _fits(_: Tensor, weight: Any, bias: Any, settings: NormSettings) -> bool:
    shape = (settings.width,)
    return (weight is None or weight.shape == shape) and (bias is None or bias.shape == shape)


LAYER_NORM = Fused(_formula, _forward, _backward, _fits)
