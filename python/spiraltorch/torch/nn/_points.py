"""Functions of points of the hyperboloid: making them, concatenation and centroids."""

# mypy: disable-error-code="import-not-found, misc"

from __future__ import annotations

from typing import TYPE_CHECKING

import torch
from torch import Tensor

from ..._core import InvalidArgument
from .._manifolds import Lorentz
from .._mix_ups import refuse_native
from .._modes import is_portable
from .._operands import can_wait_for
from ._centroids import centroids
from ._layer import checked_manifold, checked_points, checked_tensor
from ._lift import lift
from ._powers import UNIT_CURVATURE, curvature_of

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
    is_saved = (
        is_recorded and torch.is_grad_enabled()
    ) or is_portable()  # a trace may run with or without gradients
    return lift(space.clone() if is_saved else space, curvature)  # the caller may change `space`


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
    parts = [checked_points("lorentz_cat", "points", x, space) for x in points]
    if not parts or any(x.shape[:-1] != parts[0].shape[:-1] for x in parts):
        raise InvalidArgument(
            f"[lorentz_cat] points: got shapes {[tuple(x.shape) for x in parts]}, expected one or "
            "more that differ in the last axis only"
        )
    return lift(torch.cat([x[..., 1:] for x in parts], -1), curvature_of(space))


def lorentz_centroid(
    x: Tensor, weights: Tensor | None = None, manifold: Lorentz | None = None
) -> Tensor:
    """The centroids of sets of points (Law et al. 2019).

    They are computed in float64, and are accurate up to radius 12.

    Parameters
    ----------
    x : Tensor of shape (…, points, n + 1)
        The sets.
    weights : Tensor of shape (…, points), default=None
        Not negative; a boolean mask counts as 0 and 1. Where all are 0 the result is the
        origin.
    manifold : Lorentz, default=None
        None means curvature −1.

    Returns
    -------
    Tensor of shape (…, n + 1)
        One point for each set.
    """
    name = "lorentz_centroid"
    space = checked_manifold(name, manifold, Lorentz)
    x, curvature = checked_points(name, "x", x, space, axes=2), curvature_of(space)
    if weights is None:
        return centroids(x, curvature)
    refuse_native(name, weights)
    if weights.shape != (x.shape[-2:-1] if weights.ndim == 1 else x.shape[:-1]):
        raise InvalidArgument(
            f"[{name}] weights: got shape {tuple(weights.shape)}, expected {tuple(x.shape[:-1])}"
        )
    if weights.is_cpu and can_wait_for(weights) and (weights < 0).any():
        raise InvalidArgument(f"[{name}] weights: got {weights.min()}, expected at least 0")
    return centroids(x, curvature, weights=weights)
