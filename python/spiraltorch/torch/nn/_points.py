"""Functions of points of the hyperboloid: making them, concatenation and centroids."""

from __future__ import annotations

from typing import TYPE_CHECKING

import torch
from torch import Tensor

from ..._core import InvalidArgument
from .. import _internals
from .._fused.centroids import centroids, matrix_centroids
from .._fused.curvature import UNIT_CURVATURE, curvature_of
from .._fused.lift import lift
from .._fused.route import route_of
from .._manifolds import Lorentz
from .._mix_ups import refuse_native
from .._modes import is_portable
from .._operands import can_wait_for, last_sizes
from ._layer import checked_manifold, checked_points, checked_tensor

if TYPE_CHECKING:
    from collections.abc import Sequence


def add_time(space: Tensor, manifold: Lorentz | None = None) -> Tensor:
    """Makes points of the hyperboloid from Euclidean features.

    Their radius grows with the logarithm of the features' norm, whereas under `expmap0` it is
    the norm itself.

    Parameters
    ----------
    space : Tensor of shape (…, n)
        The spatial coordinates.
    manifold : Lorentz, default=None
        None means curvature −1.

    Returns
    -------
    Tensor of shape (…, n + 1)
        The points, time first.
    """
    curvature = UNIT_CURVATURE
    if manifold is not None:
        curvature = curvature_of(checked_manifold("add_time", manifold, Lorentz))
    space = checked_tensor("add_time", "space", space)
    is_recorded = space.requires_grad or curvature.source is not None

    # The caller may change `space` after it is saved. A trace may run with or without gradients.
    is_saved = (is_recorded and torch.is_grad_enabled()) or is_portable()
    return lift(space.clone() if is_saved else space, route_of(space, curvature))


def lorentz_cat(points: Sequence[Tensor], manifold: Lorentz | None = None) -> Tensor:
    """Concatenate the spatial coordinates of points (Qu and Zou 2022). The time coordinate is
    recomputed from them.

    Parameters
    ----------
    points : sequence of Tensor of shapes (…, n₁ + 1), (…, n₂ + 1), …
        Points with equal leading axes. To join along another axis, use `torch.cat`.
    manifold : Lorentz, default=None
        The hyperboloid of all points and of the result; None means curvature −1.

    Returns
    -------
    Tensor of shape (…, n₁ + n₂ + … + 1)

    Raises
    ------
    InvalidArgument
        If there are no tensors, their leading axes differ, or a point is off the manifold.
    """
    space = checked_manifold("lorentz_cat", manifold, Lorentz)
    if isinstance(points, Tensor):
        raise TypeError("[lorentz_cat] points: got a tensor, expected a list of tensors")
    parts = [checked_tensor("lorentz_cat", "points", x) for x in points]
    route = route_of(parts[0] if parts else None, curvature_of(space))
    parts = [checked_points("lorentz_cat", "points", x, space, route) for x in parts]
    if not parts or any(x.shape[:-1] != parts[0].shape[:-1] for x in parts):
        raise InvalidArgument(
            f"[lorentz_cat] points: got shapes {[tuple(x.shape) for x in parts]}, expected one or "
            "more that differ in the last axis only"
        )
    return lift(torch.cat([x[..., 1:] for x in parts], -1), route)


def lorentz_centroid(
    x: Tensor, weights: Tensor | None = None, manifold: Lorentz | None = None
) -> Tensor:
    """The centroids of sets of points (Law et al. 2019).

    They are accurate up to radius 12. With a matrix of weights, this is the aggregation of a
    graph network.

    Parameters
    ----------
    x : Tensor of shape (…, points, n + 1)
        The sets. A row of zeros is padding, and has no weight.
    weights : Tensor of shape (…, points) or (…, rows, points), default=None
        Not negative; a boolean mask counts as 0 and 1. Where all are 0 the result is the
        origin. Weights with as many axes as x are matrices, which give a centroid for each row,
        and whose leading axes broadcast. For one set, the matrix may be sparse (COO or CSR),
        which PyTorch neither compiles nor exports. The matrix product is in float64, except on
        the CPU if all points are within radius 4.
    manifold : Lorentz, default=None
        None means curvature −1.

    Returns
    -------
    Tensor of shape (…, n + 1) or (…, rows, n + 1)
        One point for each set, or for each row of a matrix.
    """
    name = "lorentz_centroid"
    space = checked_manifold(name, manifold, Lorentz)
    route = route_of(x, curvature_of(space))
    x = checked_points(name, "x", checked_tensor(name, "x", x, 2), space, route)
    if weights is not None:
        refuse_native(name, weights)
        _check_weights(name, weights, x)

    # Only the CPU can see at no cost that there is no padding.
    time = x.detach()[..., 0]
    is_point = None if x.is_cpu and route.may_wait and time.all() else time != 0
    if weights is not None and weights.ndim == x.ndim:
        return matrix_centroids(x, weights, route, is_point)
    if is_point is not None:
        weights = is_point if weights is None else weights * is_point
    return centroids(x, route, weights=weights)


def _check_weights(name: str, weights: Tensor, x: Tensor) -> None:
    if weights.ndim == x.ndim:
        batches = last_sizes(weights.shape[:-2], x.shape[:-2])
        fits = weights.shape[-1] == x.shape[-2] and all(a == b or 1 in (a, b) for a, b in batches)
    else:
        fits = weights.shape == (x.shape[-2:-1] if weights.ndim == 1 else x.shape[:-1])
    if not fits:
        raise InvalidArgument(
            f"[{name}] weights: got shape {tuple(weights.shape)}, expected {tuple(x.shape[:-1])}, "
            f"or a matrix with {x.ndim} axes and {x.shape[-2]} columns"
        )

    is_dense = weights.layout is torch.strided
    if not is_dense and (weights.ndim, x.ndim) != (2, 2):
        raise InvalidArgument(
            f"[{name}] weights: got a sparse tensor for points of shape {tuple(x.shape)}, expected "
            "a sparse matrix only for one set. Join several graphs into a block-diagonal matrix"
        )
    if weights.is_cpu and can_wait_for(weights):
        plain = weights.detach()
        values = plain if is_dense else _internals.stored_values(plain)
        if values.numel() and values.min() < 0:
            raise InvalidArgument(f"[{name}] weights: got {values.min()}, expected at least 0")
