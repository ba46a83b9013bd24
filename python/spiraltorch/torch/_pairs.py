"""Pairwise distances by a float64 matrix product, for cases that have no CPU kernel."""

from __future__ import annotations

from typing import TYPE_CHECKING

import torch
from torch import Tensor

from ._curvature import rescaled
from ._formulas import Ball, Hyperboloid
from ._fused.pairs import distances_on_gpu
from ._operands import can_wait_for

if TYPE_CHECKING:
    from collections.abc import Sequence

_LEAST_WORK = 2**22  # pairs × coordinates; for less work, the direct computation is faster
_LEAST_WIDTH = 16
_RESOLUTION = 1e-12  # the smallest resolved squared chord, given float64 coordinates in the ball


class _TooManyClosePairs(Exception):  # noqa: N818
    """The coordinates of the close pairs would take more memory than a few distance matrices."""


def _at_unit_curvature(space: Ball | Hyperboloid, loss: float, x: Tensor, y: Tensor) -> Tensor:
    """Returns the distances at curvature −1. Pairs whose squared chord in the ball is below `loss`
    times the sum of their squared norms are recomputed from their coordinates."""
    (p, of_p), (q, of_q) = space._in_ball(x), space._in_ball(y)
    centre = (p.detach().nanmean(0) + q.detach().nanmean(0)) / 2
    p, q = p - centre, q - centre
    terms = p.square().sum(-1, keepdim=True) + q.square().sum(-1)
    square = torch.addmm(terms, p, q.T, alpha=-2)

    is_close = square < terms * loss + _RESOLUTION
    rows, columns = is_close.nonzero(as_tuple=True)
    if len(rows) * x.shape[1] > 4 * (square.numel() + x.numel() + y.numel()):
        raise _TooManyClosePairs
    distances = 2 * (square.masked_fill(is_close, 1) / (of_p * of_q.T)).sqrt().asinh()
    return distances.index_put((rows, columns), space.dist(x[rows], y[columns])[:, 0])


def distances_by_product(
    rim: float | None, curvature: float | Tensor, operands: Sequence[Tensor], dtype: torch.dtype
) -> Tensor | None:
    """Returns the result of `dist_matrix`, or None where the direct computation is better. Without
    the GPU's kernels, it waits for a GPU once."""
    x, y = operands
    if x.shape[1] < _LEAST_WIDTH or x.numel() * len(y) < _LEAST_WORK:
        return None
    if not isinstance(curvature, Tensor) and not curvature < 0:
        return None  # the direct computation raises the error
    distances = distances_on_gpu(rim, curvature, x, y)
    if distances is not None or not can_wait_for(x):
        return distances

    space = Hyperboloid() if rim is None else Ball(rim)
    loss = 1e-2 if dtype is torch.float64 else 1e-7
    try:
        return rescaled(
            lambda a, b: _at_unit_curvature(space, loss, a, b),
            "dist_matrix",
            curvature,
            [x.double(), y.double()],
        ).to(dtype)
    except _TooManyClosePairs:
        return None
