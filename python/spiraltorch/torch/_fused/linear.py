"""A linear layer of the hyperboloid in float32: a matrix product, and one kernel for the rest."""

from __future__ import annotations

from typing import Any

import torch
from torch import Tensor
from torch.nn import functional

from .. import _internals
from .._launch.calls import run
from .._launch.gpu import WIDEST_ROW
from .curvature import Curvature
from .lift import lift_arguments, lift_formula, lift_gradient
from .operation import Fused, Wanted, matrix, memory_like
from .precision import HALF_TYPES


def for_weight(x: Tensor, weight: Tensor) -> Tensor:
    """Casts x to the dtype of a half-precision weight. Between layers, points are at least
    float32."""
    return x.to(weight.dtype) if weight.dtype in HALF_TYPES else x


def _formula(
    curvature: Curvature, x: Tensor, weight: Tensor, bias: Tensor | None, options: tuple[bool, bool]
) -> Tensor:
    rectifies, is_private = options
    space = functional.linear(for_weight(x, weight), weight, bias)
    return lift_formula(curvature, space.relu() if rectifies else space, is_private)


def _forward(
    kappa: float, x: Tensor, weight: Tensor, bias: Tensor | None, options: tuple[bool, bool]
) -> Any:
    products = torch.mm(matrix(x), weight.t())
    *leading, _ = x.shape  # faster than a slice
    points = x.new_empty((*leading, weight.shape[0] + 1))
    run("lift", x, **lift_arguments(products, kappa, options[0], bias), points=points, copy=None)
    # With `is_private`, save the points instead of the products, as the next operation does anyway.
    return points, (matrix(points.detach()) if options[1] else products,)


def _backward(
    grad_output: Tensor, wanted: Wanted, kappa: float, x: Tensor, weight: Tensor, *others: Any
) -> Any:
    bias, (rectifies, is_private), saved = others
    grad_products = memory_like(saved)
    if is_private and bias is not None:  # the saved points include the bias
        bias = torch.zeros_like(bias)
    arguments = lift_arguments(saved, kappa, rectifies, bias)
    grad_log_kappa, grad_bias, _, _ = lift_gradient(arguments, grad_output, grad_products)
    if is_private:  # the next operation's recorded backward pass may have saved the points
        torch.autograd.graph.increment_version(grad_products)
        grad_products = grad_products[:, 1:]

    grad_x = grad_weight = None
    if wanted[0]:
        grad_x = torch.mm(grad_products, weight)
        grad_x = grad_x if x.ndim == 2 else grad_x.view(x.shape)
    if wanted[1]:
        grad_weight = torch.mm(grad_products.t(), matrix(x))
    return grad_log_kappa, grad_x, grad_weight, grad_bias


def _fits(x: Tensor, weight: Tensor, bias: Tensor | None, _: Any) -> bool:
    has_bias = bias is None or bias.shape == weight.shape[:1]
    is_frozen = x.requires_grad and not weight.requires_grad  # then the formula does not save x
    if x.is_cuda and (weight.dtype in HALF_TYPES or len(weight) > WIDEST_ROW):
        return False
    return (
        weight.ndim == 2 and has_bias and not is_frozen and not _internals.is_any_autocast_enabled()
    )


LINEAR = Fused(_formula, _forward, _backward, _fits)
"""The linear layer. Its operands are points, weight, bias or None, and (rectifies, is_private)."""
