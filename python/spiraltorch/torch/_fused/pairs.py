"""`dist_matrix` of float32 points by the GPU's kernels and a matrix product in float64.

Unlike `_pairs`, it never waits for the GPU, because a kernel recomputes the close pairs itself.
pairs.cuh has the formulas.
"""

from __future__ import annotations

import functools
from typing import Any

import torch
from torch import Tensor

from .._formulas import by_formula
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
    tiles_of,
)
from .._recomputation import gradients_by_formula, needs_formula

_SAVED = 4  # numbers for each point, as in pairs.cuh
_TERMS = 3


def _distances(
    rim: float, kappa: Kappa, x: Tensor, y: Tensor, is_recorded: bool
) -> tuple[Any, ...]:
    """Returns the distances, and what their gradients need. `rim` is 0 for the hyperboloid."""
    rows, columns, dim = x.shape[0], y.shape[0], x.shape[1] - (rim == 0)
    coordinates = x.new_empty((columns + rows, dim), dtype=torch.float64)
    saved = coordinates.new_empty((_SAVED, columns + rows))
    launch(
        "pairs.describe_points", x, grid_of(columns + rows, dim),
        x=x, y=y, kappa=kappa, rim=rim, coordinates=coordinates, saved=saved, columns=columns,
    )  # fmt: skip

    products = torch.mm(coordinates[columns:], coordinates[:columns].t())
    distances, tiles = x.new_empty((rows, columns)), tiles_of(rows, columns, False)
    sines = torch.empty_like(distances) if is_recorded else None
    launch(
        "pairs.distances", x, tiles,
        x=x, y=y, kappa=kappa, saved=saved, products=products, distances=distances, sines=sines,
        dim=dim, bands=tiles.bands,
    )  # fmt: skip
    return distances, coordinates, saved, sines


def _gradients(
    rim: float, kappa: Kappa, wanted: Any, grad_output: Tensor, *tensors: Tensor
) -> tuple[Any, ...]:
    """Returns the gradients with respect to log κ, x and y."""
    x, y, coordinates, saved, sines = tensors
    (rows, columns), is_learnable = sines.shape, wanted[0]
    tiles, weights = tiles_of(rows, columns, False), saved.new_empty(sines.shape)
    of_x = saved.new_empty((rows, _TERMS * tiles.strips))
    of_y = saved.new_empty((columns, _TERMS * tiles.bands))
    launch(
        "pairs.distances_gradient", x, tiles,
        kappa=kappa, saved=saved, sines=sines, grad_output=grad_output, weights=weights,
        of_x=of_x, of_y=of_y, is_learnable=is_learnable, bands=tiles.bands,
    )  # fmt: skip

    # The curvature's gradient is derived from those of both operands.
    with_y = torch.mm(weights, coordinates[:columns]) if is_learnable or wanted[1] else None
    with_x = torch.mm(weights.t(), coordinates[columns:]) if is_learnable or wanted[2] else None
    grad_x = x.new_empty(x.shape) if wanted[1] else None
    grad_y = y.new_empty(y.shape) if wanted[2] else None
    grid = grid_of(columns + rows, coordinates.shape[1])
    sums = partial_sums(x, grid, kappa)
    launch(
        "pairs.finish_gradient", x, grid,
        x=x, y=y, kappa=kappa, rim=rim, coordinates=coordinates, of_x=of_x, of_y=of_y,
        with_y=with_y, with_x=with_x, grad_x=grad_x, grad_y=grad_y, sums=sums, columns=columns,
    )  # fmt: skip
    return add_up(sums, kappa), grad_x, grad_y


def recomputed(name: str, rim: Any, kappa: Kappa, curvature: Any, *operands: Tensor) -> Tensor:
    """Evaluates the formula of a manifold's operation at the forward pass's curvature."""
    if isinstance(curvature, Tensor):
        curvature = curvature - curvature.detach() - kappa
    return by_formula(name, rim, curvature, operands).float()


class _Distances(torch.autograd.Function):
    @staticmethod
    def forward(ctx: Any, rim: float, kappa: Kappa, curvature: Any, x: Tensor, y: Tensor) -> Any:
        distances, *saved = _distances(rim, kappa, x, y, True)
        ctx.call = rim, kappa, curvature
        ctx.save_for_backward(x, y, *saved)
        return distances

    @staticmethod
    def backward(ctx: Any, grad_output: Tensor) -> Any:
        (rim, kappa, curvature), wanted = ctx.call, ctx.needs_input_grad[2:]
        x, y, *results = saved = ctx.saved_tensors

        # Saved-tensor hooks may return the tensors in another dtype.
        has_types = [each.dtype.itemsize for each in saved] == [4, 4, 8, 8, 4]
        if needs_formula(grad_output) or not (
            has_types and has_kernel(grad_output, x, y, results[2])
        ):
            formula = functools.partial(recomputed, "dist_matrix", rim or None, kappa)
            return (
                None,
                None,
                *gradients_by_formula(formula, (curvature, x, y), wanted, grad_output),
            )
        grad_log_kappa, grad_x, grad_y = _gradients(rim, kappa, wanted, grad_output, *saved)
        grad_curvature = (grad_log_kappa / -kappa).view(curvature.shape) if wanted[0] else None
        return None, None, grad_curvature, grad_x, grad_y


def distances_on_gpu(
    rim: float | None, curvature: float | Tensor, x: Tensor, y: Tensor
) -> Tensor | None:
    """Returns the result of `dist_matrix` for checked operands, or None if the kernels do not
    apply."""
    if not (x.is_cuda and has_kernel(x, y) and fits_a_launch(x) and fits_a_launch(y)):
        return None
    if isinstance(curvature, Tensor) and not (curvature.numel() == 1 and is_beside(curvature, x)):
        return None
    kappa = kappa_from(curvature, sign=-1.0) if isinstance(curvature, Tensor) else -float(curvature)
    is_recorded = any(getattr(each, "requires_grad", False) for each in (curvature, x, y))
    if is_recorded and torch.is_grad_enabled():  # the caller may change its points, such as a queue
        distances: Tensor = _Distances.apply(rim or 0.0, kappa, curvature, x.clone(), y.clone())
    else:
        distances = _distances(rim or 0.0, kappa, x, y, False)[0]
    return distances
