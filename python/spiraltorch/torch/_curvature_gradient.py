"""The gradient with respect to the curvature, derived from the operands' gradients.

A change of the curvature is a change of the unit of length. So by Euler's theorem on homogeneous
functions the gradient is a sum of inner products of each length with its own gradient.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

import torch

from .. import _bridge
from .._core import _torch_dot  # type: ignore[attr-defined]
from ._native import dense

if TYPE_CHECKING:
    from collections.abc import Sequence


def curvature_gradient(
    name: str,
    curvature: float,
    tensors: Sequence[torch.Tensor],
    gradients: Sequence[torch.Tensor | None],
) -> float:
    """Returns the gradient with respect to the curvature. `tensors` holds the operands and then the
    result, on the CPU. `gradients` must have an entry for each tensor that is a length."""
    operation = _bridge.OPERATIONS[name]
    terms = zip((*operation.operands, -operation.result), gradients, tensors, strict=True)
    total = sum(
        n * _torch_dot(dense(by), dense(x))
        for n, by, x in terms
        if n and by is not None and by.numel()
    )
    return float(total) / (2 * curvature)


def radial_parts(
    x: torch.Tensor, grad_output: torch.Tensor, are_points: bool
) -> tuple[torch.Tensor, torch.Tensor]:
    """The norms of the rows of x, and the gradient's components along them, in float64. Only points
    need exact norms, because they can be near the boundary."""
    norms, products = (x.new_empty((*x.shape[:-1], 1), dtype=torch.float64) for _ in range(2))
    if are_points:
        _torch_dot(x, x, norms)
        norms.sqrt_()
    else:
        norms.copy_(torch.linalg.vector_norm(x, dim=-1, keepdim=True))
    _torch_dot(dense(grad_output), x, products)
    return norms, products.div_(norms).masked_fill_(norms == 0, 0)
