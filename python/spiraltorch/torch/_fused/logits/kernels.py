"""The logits by kernels and PyTorch's matrix products. `gpu` has the part for a GPU."""

from __future__ import annotations

import math
from typing import Any

import torch
from torch import Tensor

from ..._launch.calls import core, run
from ..._launch.gpu import WIDEST_ROW
from ..operation import Wanted, empty_like, memory_like
from ..precision import HALF_TYPES
from . import gpu
from .operands import Call, Saved, Settings, rows_of
from .precision import FLOAT32_LIMIT


def _new_terms(x: Tensor, rows: int, planes: int) -> Tensor:
    return x.new_empty(((rows + planes) * core._layer_hyperplane_saved,), dtype=torch.float64)


def _logits(
    kappa: float, x: Tensor, weight: Tensor, offset: Tensor | None, settings: Settings
) -> tuple[Tensor, tuple[Tensor, ...]]:
    """Returns the logits on the CPU, and the tensors of `Saved`."""
    rows, count = rows_of(x, settings), weight.shape[0]
    saved = _new_terms(x, rows.shape[0], count)
    logits = x.new_empty((*x.shape[:-1], count))
    call = settings.arguments(kappa, offset, saved) | {"logits": logits}

    # Try float32 first. The kernel returns False where that would lose too many digits.
    distances = None
    if settings.compute_dtype is not torch.float64:
        limit = FLOAT32_LIMIT if settings.compute_dtype is None else math.inf
        distances = torch.mm(rows, weight.t())
        if not run("logits", x, **call, x=rows, normals=weight, products=distances, most=limit):
            distances = None
    if distances is None:
        rows, weight = rows.double(), weight.double()
        distances = torch.mm(rows, weight.t())
        run("wide_logits", x, **call, x=rows, normals=weight, products=distances, most=math.inf)
    return logits, (saved, distances)


def _logits_gradient(
    grad_output: Tensor, wanted: Wanted, kappa: float, call: Call, saved: Saved
) -> tuple[Any, ...]:
    """The kernel writes one term of each gradient, and a matrix product adds the other."""
    x, weight, offset, settings = call
    rows, normals, kernel = rows_of(x, settings), weight, "logits_gradient"
    if saved.products.dtype is torch.float64:
        rows, normals, kernel = rows.double(), weight.double(), "wide_logits_gradient"
    grad_x = rows.new_empty(x.shape) if wanted[0] else None
    grad_weight = empty_like(normals) if wanted[1] else None
    weighted, grad_offset = memory_like(saved.products), empty_like(offset)
    grad_log_kappa = run(
        kernel, x, **settings.arguments(kappa, offset, saved.terms), x=rows, normals=normals,
        products=saved.products, grad_output=grad_output, weighted=weighted, grad_x=grad_x,
        grad_normals=grad_weight, grad_offset=grad_offset,
    )  # fmt: skip
    if grad_x is not None:
        rows_of(grad_x, settings).addmm_(weighted, normals)
    if grad_weight is not None:
        grad_weight.addmm_(weighted.t(), rows)
    return grad_log_kappa, grad_x, grad_weight, grad_offset


def forward(
    kappa: Any, x: Tensor, weight: Tensor, offset: Tensor | None, settings: Settings
) -> Any:
    """Returns the layer's result, and the tensors that `backward` needs."""
    logits, saved = (gpu.logits if x.is_cuda else _logits)(kappa, x, weight, offset, settings)
    if settings.rim is None:
        return logits, saved

    return _ball_points(kappa, logits, settings), (logits, *saved)


def backward(
    grad_output: Tensor, wanted: Wanted, kappa: Any, x: Tensor, weight: Tensor,
    offset: Tensor | None, settings: Settings, *tensors: Tensor,
) -> Any:  # fmt: skip
    """Returns the gradients with respect to log κ, the input, the normals and the offsets."""
    gradients = gpu.logits_gradient if x.is_cuda else _logits_gradient
    call = Call(x, weight, offset, settings)
    if settings.rim is None:
        return gradients(grad_output, wanted, kappa, call, Saved(*tensors))

    logits, *saved = tensors
    of_points, grad_logits = _ball_points_gradient(grad_output, kappa, logits, settings)
    of_logits, *found = gradients(grad_logits, wanted, kappa, call, Saved(*saved))
    return of_points + of_logits, *found


def _ball_points(kappa: Any, logits: Tensor, settings: Settings) -> Tensor:
    """Turns the logits into points, as a fully connected layer of the ball does."""
    points: Tensor = empty_like(logits)
    run("ball_point", logits, distances=logits, kappa=kappa, rim=settings.rim, points=points)
    return points


def _ball_points_gradient(
    grad_output: Tensor, kappa: Any, logits: Tensor, settings: Settings
) -> tuple[Any, Tensor]:
    """Returns the gradients of `_ball_points` with respect to log κ and the logits."""
    grad_logits = empty_like(grad_output)
    grad_log_kappa = run(
        "ball_point_gradient", logits, distances=logits, kappa=kappa, rim=settings.rim,
        grad_output=grad_output, grad_distances=grad_logits,
    )  # fmt: skip
    return grad_log_kappa, grad_logits


def fits(x: Tensor, weight: Tensor, offset: Tensor | None, settings: Settings) -> bool:
    """Returns whether the kernels take this call. They do not check that the shapes agree."""
    shape = weight.shape
    if x.is_cuda and settings.rim is not None and len(weight) > WIDEST_ROW:
        return False
    if not x.is_cuda and settings.compute_dtype in HALF_TYPES:
        return False
    has_offsets = offset is None or offset.shape == shape[:1]
    return len(shape) == 2 and shape[1] + settings.has_time == x.shape[-1] and has_offsets
