"""Layer normalisation of spatial coordinates, together with the time of the result."""

from __future__ import annotations

from typing import Any, NamedTuple

import torch
from torch import Tensor

from .curvature import Curvature
from .lift import lift_formula, new_points
from .operation import Fused, Wanted, empty_like, run
from .precision import cast
from .products import as_operand


class NormSettings(NamedTuple):
    width: int  # the number of spatial coordinates; the input may also have a time coordinate
    eps: float
    is_private: bool = False
    operand: torch.dtype | None = None  # if set, points give an operand of this type


def normalized_space(x: Tensor, weight: Any, bias: Any, settings: NormSettings) -> Tensor:
    """The spatial coordinates of the result."""
    space = x if x.shape[-1] == settings.width else x[..., 1:]
    weight, bias = (p if p is None else cast(p, space.dtype) for p in (weight, bias))
    return torch.nn.functional.layer_norm(space, (settings.width,), weight, bias, settings.eps)


def _formula(
    curvature: Curvature, x: Tensor, weight: Any, bias: Any, settings: NormSettings
) -> Tensor:
    points = lift_formula(
        curvature, normalized_space(x, weight, bias, settings), settings.is_private
    )
    return points if settings.operand is None else as_operand(points, settings.operand)


def _forward(kappa: float, x: Tensor, weight: Any, bias: Any, settings: NormSettings) -> Any:
    points = new_points(x, settings.width, settings.operand)
    run("layer_norm", (x, kappa, settings.eps, weight, bias), points, on=x)
    return points, ()


def _backward(
    grad_output: Tensor,
    wanted: Wanted,
    kappa: float,
    x: Tensor,
    weight: Any,
    bias: Any,
    settings: NormSettings,
) -> Any:
    call = x, kappa, settings.eps, weight, bias
    found = empty_like(x), empty_like(weight), empty_like(bias)
    return run("layer_norm_gradient", call, grad_output, found, on=x), *found


def _fits(_: Tensor, weight: Any, bias: Any, settings: NormSettings) -> bool:
    return all(p is None or p.shape == (settings.width,) for p in (weight, bias))


LAYER_NORM = Fused(_formula, _forward, _backward, _fits)
