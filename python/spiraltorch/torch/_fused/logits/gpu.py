"""The logits by the GPU's kernels and PyTorch's matrix products.

The type of a product must be chosen before it is computed. So one kernel first describes the points
and the hyperplanes, and the host waits for the largest t·cosh a (see `FLOAT32_LIMIT`).
"""

from __future__ import annotations

from typing import Any

import torch
from torch import Tensor

from ..._launch.gpu import Grid, Kappa, add_up, grid_of, launch, partial_sums, tiles_of
from ..operation import Wanted, empty_like, memory_like
from ..products import SPLIT_COLUMNS, aligned, shared_copy
from .operands import Call, Saved, Settings, rows_of
from .precision import FLOAT32_LIMIT, suits_half_precision

_SAVED = 5  # numbers for each point and each hyperplane, as in hyperplanes.cuh
_TERMS = 3


def _described(
    kappa: Kappa, x: Tensor, weight: Tensor, offset: Tensor | None, settings: Settings
) -> tuple[Tensor, torch.dtype, tuple[Tensor, ...]]:
    """Returns the saved terms, the type of the product, and its operands in half precision."""
    points, (planes, width) = x.shape[:-1].numel(), weight.shape
    dtype, half = settings.compute_dtype, settings.half_type
    largest: Any = x.new_zeros((4,)) if dtype is None else None
    saved = x.new_empty((_SAVED, planes + points + 1), dtype=torch.float64)

    # The kernel reads all operands anyway, so it also rounds them in case that will do.
    half_x = half_weight = None
    padded_planes = planes
    if half is not None:
        padded_planes, columns = aligned(planes), aligned(width + SPLIT_COLUMNS)
        half_x = x.new_empty((points, columns), dtype=half)
        half_weight = shared_copy((padded_planes, columns), half, (weight,), settings.may_wait)
    launch(
        "hyperplanes.describe", x, grid_of(max(points, padded_planes), width, half is not None),
        x=x, weight=weight, largest=largest, half_x=half_x, half_weight=half_weight, points=points,
        planes=planes, padded_planes=padded_planes, **settings.arguments(kappa, offset, saved),
    )  # fmt: skip

    if dtype is not None:
        return saved, dtype, () if half_x is None or half_weight is None else (half_x, half_weight)
    time, cosh, of_points, of_planes = largest.tolist()
    if half_x is not None and half_weight is not None:
        is_in_range = 4 * of_points * of_planes < torch.finfo(half_x.dtype).max
        if is_in_range and suits_half_precision(time, cosh, width):
            return saved, half_x.dtype, (half_x, half_weight)
    return saved, torch.float64 if time * cosh > FLOAT32_LIMIT else torch.float32, ()


def _operands(
    x: Tensor, weight: Tensor, settings: Settings, dtype: torch.dtype
) -> tuple[Tensor, Tensor]:
    rows = rows_of(x, settings)
    return (rows.double(), weight.double()) if dtype is torch.float64 else (rows, weight)


def logits(
    kappa: Kappa, x: Tensor, weight: Tensor, offset: Tensor | None, settings: Settings
) -> tuple[Tensor, tuple[Tensor, ...]]:
    """Returns the logits, and the tensors of `Saved`."""
    count = weight.shape[0]
    found = x.new_empty((*x.shape[:-1], count))
    grid = tiles_of(x.shape[:-1].numel(), count, count % 4 == 0)
    saved, dtype, halves = _described(kappa, x, weight, offset, settings)

    # Autocast leaves a product with `out` in its type.
    rows, normals = halves or _operands(x, weight, settings, dtype)
    products = torch.mm(rows, normals.t(), out=rows.new_empty((grid.rows, normals.shape[0])))
    launch(
        "hyperplanes.logits", x, grid,
        saved=saved, products=products, logits=found, bands=grid.bands,
    )  # fmt: skip
    return found, (saved, products, *halves)


def _weighted(
    grid: Grid, grad_output: Tensor, saved: Tensor, products: Tensor
) -> tuple[Tensor, ...]:
    """Returns the gradient with respect to the products, and the partial sums of the tiles for the
    points and for the hyperplanes."""
    dtype = torch.float64 if products.dtype is torch.float64 else torch.float32
    of_points = saved.new_empty((grid.rows, _TERMS * grid.strips), dtype=dtype)
    of_planes = saved.new_empty((grid.width, _TERMS * grid.bands), dtype=dtype)
    weighted = memory_like(products)
    launch(
        "hyperplanes.logits_gradient", grad_output, grid,
        saved=saved, products=products, grad_output=grad_output, weighted=weighted,
        of_points=of_points, of_planes=of_planes, bands=grid.bands,
    )  # fmt: skip
    return weighted, of_points, of_planes


def logits_gradient(
    grad_output: Tensor, wanted: Wanted, kappa: Kappa, call: Call, saved: Saved
) -> tuple[Any, ...]:
    """Returns the gradients with respect to log κ, the input, the normals and the offsets."""
    x, weight, offset, settings = call
    points, (planes, width) = x.shape[:-1].numel(), weight.shape
    tiles = tiles_of(points, planes, saved.products.shape[1] % 4 == 0)
    weighted, of_points, of_planes = _weighted(tiles, grad_output, saved.terms, saved.products)

    # A matrix product gives one term of each gradient, and a kernel adds the other.
    if saved.half_x is None or saved.half_weight is None:
        rows, normals = _operands(x, weight, settings, saved.products.dtype)
    else:
        rows, normals = saved.half_x[:, : aligned(width)], saved.half_weight[:, : aligned(width)]
    with_normals = torch.mm(weighted, normals) if wanted[0] else None
    with_points = torch.mm(weighted.t(), rows) if wanted[1] else None
    grad_x = x.new_empty(x.shape) if wanted[0] else None
    grad_weight, grad_offset = empty_like(weight) if wanted[1] else None, empty_like(offset)
    grid = grid_of(max(points, planes), width, width % 4 == 0)
    sums = partial_sums(x, grid, kappa)
    launch(
        "hyperplanes.finish_gradient", x, grid,
        x=x, weight=weight, saved=saved.terms, of_points=of_points, of_planes=of_planes,
        with_normals=with_normals, with_points=with_points, grad_x=grad_x, grad_weight=grad_weight,
        grad_offset=grad_offset, sums=sums, points=points, planes=planes, map=settings.map,
        limit=float(settings.limit), is_bias=settings.is_bias,
    )  # fmt: skip
    return add_up(sums, kappa), grad_x, grad_weight, grad_offset
