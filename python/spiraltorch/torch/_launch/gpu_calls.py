"""The GPU's kernels, with the names and the arguments of the CPU's (torch_layers.cpp).

A scalar that lies on the GPU stays there. So a learnable κ, a scalar weight and their gradients are
tensors here. Operands may have half precision, and a result in half precision is the operand of a
matrix product (see `products`).
"""

from __future__ import annotations

import functools
from typing import Any

import torch
from torch import Tensor

from ..._core import InvalidArgument
from .gpu import Grid, Kappa, add_up, grid_of, launch, partial_sums, tiles_of

Call = tuple[Any, ...]
Axis = tuple[int, ...]  # length, size, stride, padding and dilation

_BATCH_NORM_SUMS = 6  # `kSums` in batch_norm.cuh
_BATCH_NORM_SLOPES = 5  # `Slope` in batch_norm.cuh
_BATCH_NORM_ROWS = 4  # the least rows per team, over which a workgroup's own work is spread
_BATCH_NORM_ITEMS = 8  # columns per thread; a smaller team takes fewer additions to sum a row
_POINTS_PER_TEAM = 16  # a larger set of points is summed in parts


def rows_in(x: Tensor) -> int:
    """The product of all sizes but the last."""
    return int(x.numel() // x.shape[-1])


def _over_points(points: Tensor) -> Grid:
    return grid_of(rows_in(points), points.shape[-1] - 1)


def _scalar(like: Tensor) -> Tensor:
    return like.new_empty((), dtype=torch.float32)


# Layers that process each point independently


def _width_of(space: Tensor, points: Tensor) -> int:
    """The number of spatial coordinates. `space` may have a time if `points` are float32."""
    return int(points.shape[-1] - 1 if points.dtype is torch.float32 else space.shape[-1])


def lift(call: Call, points: Tensor, copy: Tensor | None = None) -> None:
    space, kappa, relu, bias, column, row = call
    grid = grid_of(rows_in(points), _width_of(space, points), points.dtype is not torch.float32)
    launch(
        "lifts.lift", points, grid,
        space=space, kappa=kappa, relu=relu, bias=bias, column=column, row=row,
        points=points, copy=copy,
    )  # fmt: skip


def lift_gradient(call: Call, grad_output: Tensor, out: Call) -> float | Tensor:
    space, kappa, relu, bias, column, row = call
    grad_space, grad_bias, grad_column, grad_row = out
    has_vectors = bias is not None or row is not None
    is_packed = grad_space.shape[-1] % 4 == 0
    grid = grid_of(rows_in(grad_output), _width_of(space, grad_output), is_packed, has_vectors)
    sums = partial_sums(grad_output, grid, kappa, 2 * has_vectors)
    launch(
        "lifts.lift_gradient", grad_output, grid,
        space=space, kappa=kappa, relu=relu, bias=bias, column=column, row=row,
        grad_output=grad_output, grad_space=grad_space, grad_column=grad_column, sums=sums,
    )  # fmt: skip
    return add_up(sums, kappa, grad_bias, grad_row)


def layer_norm(call: Call, points: Tensor) -> None:
    """An operand in half precision is made only of points that have their time."""
    space, kappa, eps, weight, bias = call
    is_operand = points.dtype is not torch.float32
    grid = grid_of(rows_in(points), (space if is_operand else points).shape[-1] - 1, is_operand)
    launch(
        "lifts.layer_norm", points, grid,
        space=space, kappa=kappa, eps=float(eps), weight=weight, bias=bias, points=points,
    )  # fmt: skip


def layer_norm_gradient(call: Call, grad_output: Tensor, out: Call) -> float | Tensor:
    space, kappa, eps, weight, bias = call
    grad_space, grad_weight, grad_bias = out
    has_vectors = weight is not None or bias is not None
    width = (grad_output if grad_output.dtype is torch.float32 else space).shape[-1] - 1
    grid = grid_of(rows_in(grad_output), width, False, has_vectors)
    sums = partial_sums(grad_output, grid, kappa, 2 * has_vectors)
    launch(
        "lifts.layer_norm_gradient", grad_output, grid,
        space=space, kappa=kappa, eps=float(eps), weight=weight, bias=bias,
        grad_output=grad_output, grad_space=grad_space, sums=sums,
    )  # fmt: skip
    return add_up(sums, kappa, grad_weight, grad_bias)


def expmap(call: Call, points: Tensor) -> None:
    features, kappa, max_norm, rim = call
    launch(
        "lifts.expmap", points, grid_of(rows_in(features), features.shape[-1]),
        features=features, kappa=kappa, max_norm=float(max_norm), rim=float(rim), points=points,
    )  # fmt: skip


def expmap_gradient(call: Call, grad_output: Tensor, grad_features: Tensor) -> float | Tensor:
    features, kappa, max_norm, rim = call
    grid = grid_of(rows_in(features), features.shape[-1])
    sums = partial_sums(grad_output, grid, kappa)
    launch(
        "lifts.expmap_gradient", grad_output, grid,
        features=features, kappa=kappa, max_norm=float(max_norm), rim=float(rim),
        grad_output=grad_output, grad_features=grad_features, sums=sums,
    )  # fmt: skip
    return add_up(sums, kappa)


def attention_rows(call: Call, result: Tensor) -> None:
    """For queries, the factor of the spatial coordinates is the gain, and implies the time's."""
    space, kappa, _, factor, heads, tokens, subtracts_first = call
    launch(
        "attention.attention_rows", result, _over_points(result),
        space=space, kappa=kappa, gain=None if type(factor) is float else factor,
        heads=heads, tokens=tokens, subtracts_first=subtracts_first, result=result,
    )  # fmt: skip


def attention_rows_gradient(call: Call, grad_output: Tensor, grad_space: Tensor) -> Call:
    space, kappa, _, factor, heads, tokens, subtracts_first = call
    gain, grad_gain = (None, None) if type(factor) is float else (factor, _scalar(grad_output))
    grid = _over_points(grad_output)
    sums = partial_sums(grad_output, grid, kappa, has_weight=gain is not None)
    launch(
        "attention.attention_rows_gradient", grad_output, grid,
        space=space, kappa=kappa, gain=gain, heads=heads, tokens=tokens, grad_output=grad_output,
        totals=grad_output[:, 1:].sum(1) if subtracts_first else None, grad_space=grad_space, sums=sums,
    )  # fmt: skip
    return add_up(sums, kappa, grad_weight=grad_gain), grad_gain


# Layers of hyperplanes. `gpu` has the logits.


def ball_point(call: Call, points: Tensor) -> None:
    distances, kappa, rim = call
    grid = grid_of(rows_in(points), points.shape[-1])
    launch(
        "hyperplanes.ball_point", points, grid,
        distances=distances, kappa=kappa, rim=rim, points=points,
    )  # fmt: skip


def ball_point_gradient(call: Call, grad_output: Tensor, grad_distances: Tensor) -> float | Tensor:
    distances, kappa, rim = call
    grid = grid_of(rows_in(grad_output), grad_output.shape[-1])
    sums = partial_sums(grad_output, grid, kappa)
    launch(
        "hyperplanes.ball_point_gradient", grad_output, grid,
        distances=distances, kappa=kappa, rim=rim,
        grad_output=grad_output, grad_distances=grad_distances, sums=sums,
    )  # fmt: skip
    return add_up(sums, kappa)


def head(call: Call, products: Tensor) -> None:
    features, shift, scale, unit, is_clipped, largest_radius = call
    grid = tiles_of(rows_in(products), products.shape[-1], False)
    launch(
        "hyperplanes.head", products, grid,
        features=features, shift=shift, scale=scale, unit=unit,
        largest_radius=largest_radius if is_clipped else None, products=products, bands=grid.bands,
    )  # fmt: skip


# Windows


@functools.lru_cache(maxsize=1024)
def _windows(down: Axis, across: Axis) -> dict[str, int]:
    """Returns the members of `Grids` in windows.cuh. It checks the sizes again, because a user may
    have assigned them after construction."""
    found: dict[str, int] = {}
    for name, (length, size, stride, padding, dilation) in (("y", down), ("x", across)):
        if min(size, stride, dilation) < 1 or padding < 0:
            raise InvalidArgument(
                "[spiraltorch.torch] windows need a positive kernel_size, stride and dilation, and "
                "a padding of at least 0"
            )
        count = (length + 2 * padding - dilation * (size - 1) - 1) // stride + 1
        sizes = length, size, stride, padding, dilation, count
        keys = "length", "size", "stride", "padding", "dilation", "count"
        found |= {f"{name}_{key}": int(n) for key, n in zip(keys, sizes, strict=True)}
    return found


def _window_sums(call: Call, weights: Tensor | None, count: int) -> Tensor:
    """Returns the weighted sums of `count` windows in float64."""
    points, kappa, down, across = call
    windows, parts = _windows(down, across), 1

    # Several teams share a window that is a whole set of points.
    length = across[0]
    if down == (1, 1, 1, 0, 1) and across[1:4] == (length, 1, 0) and length > _POINTS_PER_TEAM:
        parts = -(-length // _POINTS_PER_TEAM)
        sizes = {"x_size": _POINTS_PER_TEAM, "x_stride": _POINTS_PER_TEAM, "x_count": parts}
        windows = windows | sizes

    totals = points.new_empty((count, parts, points.shape[-1]), dtype=torch.float64)
    launch(
        "windows.window_sums", points, _over_points(totals),
        points=points, kappa=kappa, weights=weights, totals=totals, **windows,
    )  # fmt: skip
    return totals if parts == 1 else totals.sum(1)


def centroids(call: Call, result: Tensor, weights: Tensor | None) -> None:
    weights = None if weights is None else weights.contiguous()
    normalize(_window_sums(call, weights, rows_in(result)), call[1], result)


def centroids_gradient(call: Call, grad_output: Tensor, others: Call) -> float | Tensor:
    weights, grad_points, grad_weights = others
    weights = None if weights is None else weights.contiguous()
    totals = _window_sums(call, weights, rows_in(grad_output))
    grad_totals = torch.empty_like(totals)
    grad_log_kappa = normalize_gradient(totals, call[1], grad_output, grad_totals)
    return grad_log_kappa + _window_sums_gradient(
        call, grad_totals, weights, grad_points, grad_weights
    )


def _window_sums_gradient(
    call: Call,
    grad_totals: Tensor,
    weights: Tensor | None,
    grad_points: Tensor,
    grad_weights: Tensor | None,
) -> float | Tensor:
    points, kappa, down, across = call
    grid = _over_points(points)
    sums = partial_sums(points, grid, kappa)
    launch(
        "windows.window_sums_gradient", points, grid,
        points=points, kappa=kappa, weights=weights, grad_totals=grad_totals,
        grad_points=grad_points, grad_weights=grad_weights, sums=sums, **_windows(down, across),
    )  # fmt: skip
    return add_up(sums, kappa)


def _alone(points: Tensor, kappa: Kappa) -> Call:
    """Returns the call in which each point is a window of its own."""
    return points, kappa, (1, 1, 1, 0, 1), (rows_in(points), 1, 1, 0, 1)


def widen(points: Tensor, kappa: Kappa) -> Tensor:
    """Returns the points in float64, with their times recomputed."""
    return _window_sums(_alone(points, kappa), None, rows_in(points)).view(points.shape)


def widen_gradient(
    points: Tensor, kappa: Kappa, grad_output: Tensor, grad_points: Tensor
) -> float | Tensor:
    return _window_sums_gradient(_alone(points, kappa), grad_output, None, grad_points, None)


def split(call: Call, space: Tensor, times: Tensor) -> None:
    points, kappa, down, across = call
    windows, grid = _windows(down, across), grid_of(rows_in(space), space.shape[-1], True)
    squares = times.new_empty((grid.rows,))
    launch("windows.split", points, grid, points=points, space=space, squares=squares)
    launch(
        "windows.window_times", points, grid_of(times.numel(), 1),
        squares=squares, kappa=kappa, times=times, **windows,
    )  # fmt: skip


def split_gradient(call: Call, others: Call) -> float | Tensor:
    space, kappa, down, across = call
    times, grad_times, grad_space, grad_points = others
    grid = grid_of(rows_in(space), space.shape[-1])
    sums = partial_sums(space, grid, kappa)
    if grad_points is not None or sums is not None:
        launch(
            "windows.split_gradient", space, grid,
            space=space, kappa=kappa, times=times.contiguous(), grad_times=grad_times,
            grad_space=grad_space, grad_points=grad_points, sums=sums, windows=times.numel(),
            **_windows(down, across),
        )  # fmt: skip
    return add_up(sums, kappa)


# Batch normalisation


def _batch_of(call: Call) -> tuple[Grid, dict[str, Any]]:
    """Returns the launch and the arguments that the kernels of a batch norm share."""
    points, kappa, weight, bias, eps, is_training, saved, products = call
    rows, width = rows_in(points), points.shape[-1] - 1
    grid = grid_of(-(-rows // _BATCH_NORM_ROWS), width, False, True, _BATCH_NORM_ITEMS)
    arguments = {"points": points, "kappa": kappa, "weight": weight, "bias": bias, "saved": saved}
    arguments |= {"products": products, "eps": float(eps), "is_training": is_training}
    return Grid(rows, *grid[1:]), arguments


def batch_norm(call: Call, running: Call, result: Tensor) -> None:
    (grid, batch), squares = _batch_of(call), None
    saved, name = batch["saved"], "in_training" if batch["is_training"] else "in_evaluation"
    if batch["is_training"]:
        sums, squares = saved.new_empty((grid.groups, len(saved))), saved.new_empty((grid.groups,))
        launch("batch_norm.batch_sums", result, grid, points=call[0], kappa=call[1], sums=sums)
        add_up(sums, 1.0, whole=saved)
        launch("batch_norm.batch_squares", result, grid, squares=squares, **batch)
    launch(
        f"batch_norm.{name}", result, grid,
        running_mean=running[0], running_variance=running[1], momentum=float(running[2]),
        squares=squares, result=result, **batch,
    )  # fmt: skip


def batch_norm_gradient(
    call: Call, grad_output: Tensor, grad_points: Tensor, grad_bias: Tensor
) -> Call:
    (grid, batch), grad_weight = _batch_of(call), _scalar(grad_output)
    saved, kappa, columns = batch["saved"], batch["kappa"], _BATCH_NORM_SUMS + 3 * grid.width
    parts, totals = saved.new_empty((grid.groups, columns)), saved.new_empty((columns,))
    batch["slopes"] = saved.new_empty((_BATCH_NORM_SLOPES, grid.rows))
    launch(
        "batch_norm.batch_slopes", grad_output, grid, grad_output=grad_output, sums=parts, **batch
    )
    add_up(parts, 1.0, whole=totals)

    sums = partial_sums(grad_output, grid, kappa)
    launch(
        "batch_norm.batch_norm_gradient", grad_output, grid,
        grad_output=grad_output, totals=totals, grad_points=grad_points, grad_bias=grad_bias,
        grad_weight=grad_weight, sums=sums, **batch,
    )  # fmt: skip
    return add_up(sums, kappa), grad_weight


# Sums of points


def residual(call: Call, points: Tensor) -> None:
    """A centroid takes the weight's magnitude, and its gradient has the weight's sign."""
    x, y, kappa, weight, scale, is_centroid = call
    name = "sums.residual_centroid" if is_centroid else "sums.residual_sum"
    launch(
        name, points, _over_points(points),
        x=x, y=y, kappa=kappa, weight=weight, scale=float(scale), points=points,
    )  # fmt: skip


def residual_gradient(call: Call, grad_output: Tensor, grad_x: Tensor, grad_y: Tensor) -> Call:
    x, y, kappa, weight, scale, is_centroid = call
    name = "sums.residual_centroid_gradient" if is_centroid else "sums.residual_sum_gradient"
    grid, grad_weight = _over_points(grad_output), _scalar(grad_output)
    sums = partial_sums(grad_output, grid, kappa, has_weight=True)
    launch(
        name, grad_output, grid,
        x=x, y=y, kappa=kappa, weight=weight, scale=float(scale),
        grad_output=grad_output, grad_x=grad_x, grad_y=grad_y, sums=sums,
    )  # fmt: skip
    return add_up(sums, kappa, grad_weight=grad_weight), grad_weight


def normalize(totals: Tensor, kappa: Kappa, points: Tensor) -> None:
    launch(
        "sums.normalize", points, _over_points(points), totals=totals, kappa=kappa, points=points
    )


def normalize_gradient(
    totals: Tensor, kappa: Kappa, grad_output: Tensor, grad_totals: Tensor
) -> float | Tensor:
    grid = _over_points(grad_output)
    sums = partial_sums(grad_output, grid, kappa)
    launch(
        "sums.normalize_gradient", grad_output, grid,
        totals=totals, kappa=kappa, grad_output=grad_output, grad_totals=grad_totals, sums=sums,
    )  # fmt: skip
    return add_up(sums, kappa)


# Training tables of points


def _cones_of(call: Call) -> tuple[Grid, dict[str, Any]]:
    parents, children, kappa, aperture, rim = call
    grid = grid_of(rows_in(parents), parents.shape[-1] - (rim == 0))
    arguments = {"parents": parents, "children": children, "kappa": kappa}
    return grid, arguments | {"aperture": float(aperture), "rim": rim}


def cone(call: Call, energies: Tensor) -> None:
    grid, cones = _cones_of(call)
    launch("embeddings.cone", energies, grid, energies=energies, **cones)


def cone_gradient(
    call: Call, grad_output: Tensor, grad_parents: Tensor, grad_children: Tensor
) -> float | Tensor:
    grid, cones = _cones_of(call)
    sums = partial_sums(grad_output, grid, cones["kappa"])
    launch(
        "embeddings.cone_gradient", grad_output, grid,
        grad_output=grad_output.contiguous(), grad_parents=grad_parents, grad_children=grad_children, sums=sums,
        **cones,
    )  # fmt: skip
    return add_up(sums, cones["kappa"])


def adam_step(call: Call) -> None:
    points, gradient, mean, squares, largest, kappa, *numbers = call
    rate, eps, beta1, beta2, weight_decay = map(float, numbers)
    launch(
        "embeddings.adam_step", points, _over_points(points),
        points=points, gradient=gradient, mean=mean, squares=squares, largest=largest, kappa=kappa,
        rate=rate, eps=eps, beta1=beta1, beta2=beta2, weight_decay=weight_decay,
    )  # fmt: skip
