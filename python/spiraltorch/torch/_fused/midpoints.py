"""`gyromidpoint` of float32 points by the GPU's kernels, which never wait to read the weights.

midpoints.cuh has the formulas.
"""

from __future__ import annotations

import functools
from typing import Any

import torch
from torch import Tensor

from .._formulas import Hyperboloid
from .._launch.calls import has_kernel
from .._launch.gpu import (
    Kappa,
    add_up,
    fits_a_launch,
    grid_of,
    is_beside,
    kappa_from,
    launch,
    partial_sums,
)
from .._recomputation import gradients_by_formula, needs_formula
from .pairs import recomputed


def _points_of(rim: float | None, kappa: Kappa, x: Tensor, weights: Tensor) -> dict[str, Any]:
    """Returns the arguments that describe the weighted points to a kernel."""
    limit = Hyperboloid.ball.rim if rim is None else rim
    return {"points": x, "weights": weights, "kappa": kappa, "rim": float(limit)}


def _midpoint(rim: float | None, kappa: Kappa, x: Tensor, weights: Tensor) -> tuple[Tensor, Tensor]:
    """Returns the midpoint as a row, and the weighted sum of the points on the hyperboloid."""
    rows, dim = x.shape[0], x.shape[1] - (rim is None)
    grid = grid_of(rows, dim, has_vectors=True)
    sums = x.new_empty((grid.groups, dim + 1), dtype=torch.float64)
    launch("midpoints.midpoint_sums", x, grid, sums=sums, **_points_of(rim, kappa, x, weights))

    total, result = sums.new_empty((dim + 1,)), x.new_empty((1, x.shape[1]))
    add_up(sums, 1.0, whole=total)
    launch("midpoints.midpoint", x, grid_of(1, dim), total=total, kappa=kappa, result=result)
    return result, total


def _gradients(
    rim: float | None, kappa: Kappa, wanted: Any, grad_output: Tensor, *saved: Tensor
) -> tuple[Any, ...]:
    """Returns the gradients with respect to log κ, the points and the weights."""
    x, weights, total = saved
    dim, grad_total, of_result = len(total) - 1, torch.empty_like(total), total.new_empty(())
    launch(
        "midpoints.midpoint_gradient", x, grid_of(1, dim),
        total=total, kappa=kappa, grad_output=grad_output, grad_total=grad_total,
        of_result=of_result,
    )  # fmt: skip

    grad_x = x.new_empty(x.shape) if wanted[1] else None
    grad_weights = weights.new_empty(weights.shape) if wanted[2] else None
    grid = grid_of(len(x), dim)
    sums = partial_sums(x, grid, kappa)
    launch(
        "midpoints.midpoint_sums_gradient", x, grid,
        grad_total=grad_total, of_result=of_result, grad_points=grad_x, grad_weights=grad_weights,
        sums=sums, **_points_of(rim, kappa, x, weights),
    )  # fmt: skip
    return add_up(sums, kappa), grad_x, grad_weights


class _Midpoint(torch.autograd.Function):
    @staticmethod
    def forward(ctx: Any, rim: Any, kappa: Kappa, curvature: Any, *operands: Tensor) -> Tensor:
        result, total = _midpoint(rim, kappa, *operands)
        ctx.call = rim, kappa, curvature
        ctx.save_for_backward(*operands, total)
        return result

    @staticmethod
    def backward(ctx: Any, grad_output: Tensor) -> Any:
        (rim, kappa, curvature), wanted = ctx.call, ctx.needs_input_grad[2:]
        x, weights, total = saved = ctx.saved_tensors

        # Saved-tensor hooks may return the tensors in another dtype.
        is_readable = total.dtype is torch.float64 and has_kernel(grad_output, x, weights)
        if needs_formula(grad_output) or not is_readable:
            formula = functools.partial(recomputed, "gyromidpoint", rim, kappa)
            inputs = curvature, x, weights
            return None, None, *gradients_by_formula(formula, inputs, wanted, grad_output)
        grad_log_kappa, grad_x, grad_weights = _gradients(rim, kappa, wanted, grad_output, *saved)
        grad_curvature = (grad_log_kappa / -kappa).view(curvature.shape) if wanted[0] else None
        return None, None, grad_curvature, grad_x, grad_weights


def midpoint_on_gpu(
    rim: float | None, curvature: float | Tensor, x: Tensor, weights: Tensor
) -> Tensor | None:
    """Returns the result of `gyromidpoint` for checked operands, or None if the kernels do not
    apply."""
    if not (x.is_cuda and has_kernel(x, weights) and fits_a_launch(x)):
        return None
    if isinstance(curvature, Tensor):
        if not (curvature.numel() == 1 and is_beside(curvature, x)):
            return None
    elif not curvature < 0:
        return None  # the formula raises the error

    kappa = kappa_from(curvature, sign=-1.0) if isinstance(curvature, Tensor) else -float(curvature)
    is_recorded = any(getattr(each, "requires_grad", False) for each in (curvature, x, weights))
    if not (is_recorded and torch.is_grad_enabled()):
        return _midpoint(rim, kappa, x, weights)[0]

    # The caller may change its tensors before the backward pass.
    result: Tensor = _Midpoint.apply(rim, kappa, curvature, x.clone(), weights.clone())
    return result
