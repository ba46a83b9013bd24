"""The GPU's side of the kernels that the CPU has too. Each function gets the named arguments of a
call, chooses the grid, and adds up the partial sums of a backward pass. The dictionary is made for
that one call, so a function may change it.

A scalar that lies on the GPU stays there. So a learnable κ, a scalar weight and their gradients are
tensors here. Operands may have half precision, and a result in half precision is the operand of a
matrix product (see `products`).
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import torch
from torch import Tensor

from .gpu import Grid, add_up, grid_of, grid_of_totals, launch, partial_sums, tiles_of

Call = dict[str, Any]

_BATCH_NORM_SUMS = 6  # `kSums` in batch_norm.cuh
_BATCH_NORM_SLOPES = 5  # `Slope` in batch_norm.cuh
_BATCH_NORM_ROWS = 4  # the least rows per team, over which a workgroup's own work is spread
_BATCH_NORM_ITEMS = 8  # columns per thread; a smaller team takes fewer additions to sum a row
_BALL_NORM_SUMS = 5  # `kSums` in ball_batch_norm.cuh
_BALL_NORM_SLOPES = 4  # `Slope` in ball_batch_norm.cuh
_CONV_NORM_SHARES = 3  # `Share` in conv_norm.cuh
_POINTS_PER_TEAM = 16  # a larger set of points is summed in parts


def _over_rows(x: Tensor) -> Grid:
    return grid_of(x.shape[:-1].numel(), x.shape[-1])


def _over_points(points: Tensor) -> Grid:
    return grid_of(points.shape[:-1].numel(), points.shape[-1] - 1)


def _gradient(name: str, like: Tensor, grid: Grid, call: Call, *vectors: Any) -> float | Tensor:
    """Launches a backward kernel, and returns the gradient with respect to log κ. Two `vectors`,
    unless both are None, receive its sums over the rows."""
    has_vectors = bool(vectors) and (vectors[0] is not None or vectors[1] is not None)
    sums = partial_sums(like, grid, call["kappa"], 2 * has_vectors)
    launch(name, like, grid, sums=sums, **call)
    return add_up(sums, call["kappa"], *vectors)


def _gradient_with_weight(name: str, like: Tensor, grid: Grid, call: Call) -> tuple[Any, Tensor]:
    """Like `_gradient`, but also returns the gradient with respect to a scalar weight."""
    sums = partial_sums(like, grid, call["kappa"], has_weight=True)
    launch(name, like, grid, sums=sums, **call)
    grad_weight = like.new_empty((), dtype=torch.float32)
    return add_up(sums, call["kappa"], grad_weight=grad_weight), grad_weight


# Layers that process each point independently


def lift(call: Call) -> None:
    """`space` may have a time if the points are float32."""
    points, is_operand = call["points"], call["points"].dtype is not torch.float32
    width = call["space"].shape[-1] if is_operand else points.shape[-1] - 1
    launch("lifts.lift", points, grid_of(points.shape[:-1].numel(), width, is_operand), **call)


def lift_gradient(call: Call) -> float | Tensor:
    like, vectors = call["grad_output"], (call.pop("grad_bias"), call.pop("grad_row"))
    width = like.shape[-1] - 1 if like.dtype is torch.float32 else call["space"].shape[-1]
    has_vectors = call["bias"] is not None or call["row"] is not None
    grid = grid_of(
        like.shape[:-1].numel(), width, call["grad_space"].shape[-1] % 4 == 0, has_vectors
    )
    return _gradient("lifts.lift_gradient", like, grid, call, *vectors)


def layer_norm(call: Call) -> None:
    """An operand in half precision is made only of points that have their time."""
    points, is_operand = call["points"], call["points"].dtype is not torch.float32
    width = (call["space"] if is_operand else points).shape[-1] - 1
    launch(
        "lifts.layer_norm", points, grid_of(points.shape[:-1].numel(), width, is_operand), **call
    )


def layer_norm_gradient(call: Call) -> float | Tensor:
    like, vectors = call["grad_output"], (call.pop("grad_weight"), call.pop("grad_bias"))
    width = (like if like.dtype is torch.float32 else call["space"]).shape[-1] - 1
    has_vectors = call["weight"] is not None or call["bias"] is not None
    grid = grid_of(like.shape[:-1].numel(), width, False, has_vectors)
    return _gradient("lifts.layer_norm_gradient", like, grid, call, *vectors)


def expmap(call: Call) -> None:
    launch("lifts.expmap", call["points"], _over_rows(call["features"]), **call)


def expmap_gradient(call: Call) -> float | Tensor:
    return _gradient("lifts.expmap_gradient", call["features"], _over_rows(call["features"]), call)


def attention_rows(call: Call) -> None:
    launch("attention.attention_rows", call["result"], _over_points(call["result"]), **call)


def attention_rows_gradient(call: Call) -> tuple[Any, Tensor | None]:
    name, like = "attention.attention_rows_gradient", call["grad_output"]
    call["totals"] = like[:, 1:].sum(1) if call["subtracts_first"] else None
    if call["gain"] is None:
        return _gradient(name, like, _over_points(like), call), None
    return _gradient_with_weight(name, like, _over_points(like), call)


# Layers of hyperplanes. `logits.gpu` has the logits.


def ball_point(call: Call) -> None:
    launch("hyperplanes.ball_point", call["points"], _over_rows(call["points"]), **call)


def ball_point_gradient(call: Call) -> float | Tensor:
    like = call["grad_output"]
    return _gradient("hyperplanes.ball_point_gradient", like, _over_rows(like), call)


def head(call: Call) -> None:
    products = call["products"]
    grid = tiles_of(products.shape[:-1].numel(), products.shape[-1], False)
    launch("hyperplanes.head", products, grid, bands=grid.bands, **call)


# Windows. A call has the sizes of `Windows.arguments`.


def _window_sums(call: Call, count: int) -> Tensor:
    """Returns the weighted sums of `count` windows in float64."""
    points, length, parts = call["points"], call["x_length"], 1

    # Several teams share a window that is a whole set of points.
    sizes = [call[key] for key in ("y_length", "y_size", "y_padding", "x_size", "x_stride")]
    if sizes == [1, 1, 0, length, 1] and call["x_padding"] == 0 and length > _POINTS_PER_TEAM:
        parts = -(-length // _POINTS_PER_TEAM)
        call = call | {"x_size": _POINTS_PER_TEAM, "x_stride": _POINTS_PER_TEAM, "x_count": parts}

    totals = points.new_empty((count, parts, points.shape[-1]), dtype=torch.float64)
    launch("windows.window_sums", points, _over_points(totals), totals=totals, **call)
    return totals if parts == 1 else totals.sum(1)


def centroids(call: Call) -> None:
    result = call.pop("result")
    totals = _window_sums(call, result.shape[:-1].numel())
    normalize({"totals": totals, "kappa": call["kappa"], "points": result})


def centroids_gradient(call: Call) -> float | Tensor:
    grad_output = call.pop("grad_output")
    results = {key: call.pop(key) for key in ("grad_points", "grad_weights")}
    totals = _window_sums(call, grad_output.shape[:-1].numel())
    results["grad_totals"] = torch.empty_like(totals)
    sums = {"totals": totals, "kappa": call["kappa"], "grad_totals": results["grad_totals"]}
    grad_log_kappa = normalize_gradient(sums | {"grad_output": grad_output})
    return grad_log_kappa + widen_gradient(call | results)


def widen(call: Call) -> Tensor:
    """Returns the points in float64 with their times recomputed, if each is a window of its own."""
    return _window_sums(call, call["points"].shape[:-1].numel()).view(call["points"].shape)


def widen_gradient(call: Call) -> float | Tensor:
    points = call["points"]
    return _gradient("windows.window_sums_gradient", points, _over_points(points), call)


def split(call: Call) -> None:
    points, space = call.pop("points"), call.pop("space")
    grid = grid_of(space.shape[:-1].numel(), space.shape[-1], True)
    squares = call["times"].new_empty((grid.rows,))
    launch("windows.split", points, grid, points=points, space=space, squares=squares)
    launch(
        "windows.window_times", points, grid_of(call["times"].numel(), 1), squares=squares, **call
    )


def split_gradient(call: Call) -> float | Tensor:
    if call["grad_points"] is None and type(call["kappa"]) is float:
        return 0.0
    call["times"], call["windows"] = call["times"].contiguous(), call["times"].numel()
    return _gradient("windows.split_gradient", call["space"], _over_rows(call["space"]), call)


# A convolution with its batch norm, residual and ReLU


def tangents(call: Call) -> None:
    points, times = call["points"], call["times"]
    grid = grid_of(points.shape[:-1].numel(), points.shape[-1], True)
    squares = times.new_empty((grid.rows,))
    own = {key: call.pop(key) for key in ("points", "space", "kappa", "rim")}
    launch("conv_norm.tangents", points, grid, squares=squares, **own)
    launch("conv_norm.window_norms", points, grid_of(times.numel(), 1), squares=squares, **call)


def tangents_gradient(call: Call) -> float | Tensor:
    points, call["times"] = call["points"], call["times"].contiguous()
    grid = grid_of(points.shape[:-1].numel(), points.shape[-1], True)
    return _gradient("conv_norm.tangents_gradient", points, grid, call)


def _kernel_of(function: str, names: str) -> Callable[[Grid, Call], None]:
    """Returns what launches a kernel of conv_norm.cuh with κ, the rim and the named arguments of a
    call. A launch has no room for all of them."""
    kernel, keys = f"conv_norm.{function}", ("kappa", "rim", *names.split())
    return lambda grid, call: launch(kernel, call["terms"], grid, **{k: call[k] for k in keys})


_planes = _kernel_of("planes", "terms bias time_weight lengths bias_unit")
_coordinates = _kernel_of("coordinates", "terms products times coordinates norms beta_ratio sums")
_statistics = _kernel_of(
    "statistics",
    "terms weight shift running_mean running_variance unit eps momentum is_training pixels sums",
)
_points = _kernel_of("points", "terms coordinates residual points floor")
_points_gradient = _kernel_of(
    "points_gradient",
    "terms coordinates residual grad_output grad_residual grad_normalized floor sums shares",
)
_statistics_gradient = _kernel_of(
    "statistics_gradient",
    "terms slopes grad_weight grad_shift unit eps is_training pixels sums shares",
)
_coordinates_gradient = _kernel_of(
    "coordinates_gradient",
    "terms slopes products times coordinates norms grad_normalized grad_products grad_times "
    "beta_ratio sums",
)
_planes_gradient = _kernel_of(
    "planes_gradient", "bias lengths grad_bias grad_planes bias_unit sums shares"
)


def _conv_norm_grids(call: Call) -> tuple[Grid, Grid]:
    """Returns the launches that sum over the pixels, and that add their partial sums."""
    call["pixels"], width = call["times"].numel(), call["terms"].shape[-1]
    grid = grid_of(call["pixels"], width, True, True)
    return grid, grid_of_totals(grid.groups, width)


def conv_norm(call: Call) -> None:
    (pixels, totals), call["sums"] = _conv_norm_grids(call), None
    if call["is_training"]:
        shape = pixels.groups, 2 * pixels.width
        call["sums"] = call["terms"].new_empty(shape, dtype=torch.float64)
    _planes(grid_of(pixels.width, 1), call)
    _coordinates(pixels, call)
    _statistics(totals, call)
    _points(grid_of(pixels.rows, pixels.width, True), call)


def conv_norm_gradient(call: Call) -> float | Tensor:
    (pixels, totals), terms, call["shares"] = _conv_norm_grids(call), call["terms"], None
    call["sums"] = terms.new_empty((pixels.groups, 3 * pixels.width), dtype=torch.float64)
    call["times"] = call["times"].contiguous()
    if call["norms"] is not None:
        call["norms"] = call["norms"].contiguous()
    if type(call["kappa"]) is not float:
        shape = max(pixels.groups, pixels.width), _CONV_NORM_SHARES
        call["shares"] = call["sums"].new_zeros(shape)

    _points_gradient(pixels, call)
    _statistics_gradient(totals, call)
    _coordinates_gradient(pixels, call)
    _planes_gradient(totals, call)
    return 0.0 if call["shares"] is None else call["shares"].sum(dtype=torch.float32)


# Batch normalisation


def _over_batch(points: Tensor, has_time: bool = True) -> Grid:
    rows, width = points.shape[:-1].numel(), points.shape[-1] - has_time
    grid = grid_of(-(-rows // _BATCH_NORM_ROWS), width, False, True, _BATCH_NORM_ITEMS)
    return Grid(rows, *grid[1:])


def batch_norm(call: Call) -> None:
    points, saved, squares = call["points"], call["saved"], None
    grid, name = _over_batch(points), "in_training" if call["is_training"] else "in_evaluation"
    if call["is_training"]:
        sums, squares = saved.new_empty((grid.groups, len(saved))), saved.new_empty((grid.groups,))
        launch("batch_norm.batch_sums", points, grid, points=points, kappa=call["kappa"], sums=sums)
        add_up(sums, 1.0, whole=saved)
        launch("batch_norm.batch_squares", points, grid, squares=squares, **call)
    launch(f"batch_norm.{name}", points, grid, squares=squares, **call)


def batch_norm_gradient(call: Call) -> tuple[Any, Tensor]:
    points, saved, grid = call["points"], call["saved"], _over_batch(call["points"])
    columns = _BATCH_NORM_SUMS + 3 * grid.width
    parts, totals = saved.new_empty((grid.groups, columns)), saved.new_empty((columns,))
    call["slopes"] = saved.new_empty((_BATCH_NORM_SLOPES, grid.rows))
    launch("batch_norm.batch_slopes", points, grid, sums=parts, **call)
    add_up(parts, 1.0, whole=totals)

    call |= {"totals": totals, "grad_weight": points.new_empty((), dtype=torch.float32)}
    return _gradient("batch_norm.batch_norm_gradient", points, grid, call), call["grad_weight"]


def ball_batch_norm(call: Call) -> None:
    points, grid = call["points"], _over_batch(call["points"], has_time=False)
    if call["is_training"]:
        sums = call["saved"].new_empty((grid.groups, grid.width + 1))
        for kernel, whole in ("batch_sums", call["saved"][0]), ("batch_spread", call["saved"][1]):
            launch(f"ball_batch_norm.{kernel}", points, grid, sums=sums, **call)
            add_up(sums, 1.0, whole=whole)
    launch("ball_batch_norm.move_points", points, grid, **call)


def ball_batch_norm_gradient(call: Call) -> tuple[Any, Tensor]:
    points, saved = call["points"], call["saved"]
    grid = _over_batch(points, has_time=False)
    for unused in "weight", "running_mean", "running_variance", "momentum", "use_midpoint":
        del call[unused]  # a launch has no room for them
    columns = _BALL_NORM_SUMS + 2 * grid.width
    parts, totals = saved.new_empty((grid.groups, columns)), saved.new_empty((columns,))
    call["slopes"] = saved.new_empty((_BALL_NORM_SLOPES, grid.rows))
    launch("ball_batch_norm.batch_slopes", points, grid, sums=parts, **call)
    add_up(parts, 1.0, whole=totals)

    call |= {"totals": totals, "grad_weight": points.new_empty((), dtype=torch.float32)}
    return _gradient("ball_batch_norm.batch_norm_gradient", points, grid, call), call["grad_weight"]


# Sums of points


def residual(call: Call) -> None:
    name = "sums.residual_centroid" if call["is_centroid"] else "sums.residual_sum"
    launch(name, call["points"], _over_points(call["points"]), **call)


def residual_gradient(call: Call) -> tuple[Any, Tensor]:
    name = "sums.residual_centroid" if call["is_centroid"] else "sums.residual_sum"
    like = call["grad_output"]
    return _gradient_with_weight(name + "_gradient", like, _over_points(like), call)


def normalize(call: Call) -> None:
    launch("sums.normalize", call["points"], _over_points(call["points"]), **call)


def normalize_gradient(call: Call) -> float | Tensor:
    like = call["grad_output"]
    return _gradient("sums.normalize_gradient", like, _over_points(like), call)


# Training tables of points


def _over_cones(call: Call) -> Grid:
    return (_over_rows if call["rim"] else _over_points)(call["parents"])


def cone(call: Call) -> None:
    launch("embeddings.cone", call["energies"], _over_cones(call), **call)


def cone_gradient(call: Call) -> float | Tensor:
    call["grad_output"] = call["grad_output"].contiguous()
    return _gradient("embeddings.cone_gradient", call["grad_output"], _over_cones(call), call)


def adam_step(call: Call) -> None:
    launch("embeddings.adam_step", call["points"], _over_points(call["points"]), **call)
