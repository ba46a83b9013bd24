"""The energy of entailment cones (Ganea et al. 2018; Desai et al. 2023)."""

# mypy: disable-error-code="import-not-found, misc"

from __future__ import annotations

import math
from typing import TYPE_CHECKING, Any, NamedTuple

import torch
from torch import Tensor

from .._cancellation import time_and_lag
from .._elementary import dot, norm
from .._formulas import LEAST_NORM
from .._modes import is_exporting
from ._fused import Fused, Wanted, apply, empty_like, has_any_kernel, private, run
from ._logit_operands import ball_factors
from ._powers import times
from ._precision import widened

if TYPE_CHECKING:
    from ._powers import Curvature


class Cones(NamedTuple):
    aperture: float
    rims: tuple[float, float] | None  # for the parents and the children, if they lie in the ball
    factor: float = 1.0  # of the half-aperture; the kernels have only 1


def _atan(x: Tensor) -> Tensor:
    """Returns atan. ONNX Runtime has it only in float32, which suffices for float32 points."""
    return x.float().atan().to(x.dtype) if is_exporting() else x.atan()


def _angle(y: Tensor, x: Tensor) -> Tensor:
    """Returns atan2 for y ≥ 0. The ONNX exporter's own atan2 gives −π for y = 0, and 0 for NaN."""
    if is_exporting():
        return math.pi / 2 - _atan(x / y.clamp_min(LEAST_NORM))
    return torch.atan2(y, x)


def _at_unit_curvature(
    points: Tensor, curvature: Curvature, rim: float | None
) -> tuple[Tensor, Tensor]:
    """The spatial coordinates and the times on the hyperboloid, in the widest type."""
    x = widened(points[..., 1:] if rim is None else points)
    own = curvature.like(x)
    x = times(x, own.root if rim is None else ball_factors(x, own, rim))
    return x, (dot(x, x) + 1).sqrt()


def _formula(curvature: Curvature, parent: Tensor, child: Tensor, cones: Cones) -> Tensor:
    rims = cones.rims or (None, None)
    x, x_time = _at_unit_curvature(parent, curvature, rims[0])
    y, y_time = _at_unit_curvature(child, curvature, rims[1])

    # The direction from x to y in the tangent space at x: outward, and across the ray.
    length, step = norm(x).clamp_min(LEAST_NORM), y - x
    rise = dot(step, x) / length
    across = norm(torch.addcmul(step, x, -rise / length))
    if is_exporting():  # the formula below suffers cancellation in float32
        x_lag, y_lag = 1 / (x_time + length), time_and_lag(length + rise, across)[1]
        gain = (rise * (x_lag + y_lag) - across * across) / (x_time + y_time)
        outward = x_lag * rise + length * gain
    else:
        later = (rise * (2 * length + rise) + across * across) / (x_time + y_time)
        outward = x_time * rise - length * later
    angle = _angle(across, outward.masked_fill((across == 0) & (outward == 0), 1))

    sine = 2 * cones.aperture  # the half-aperture's sine, multiplied by `length`
    cosine = (length * length - sine**2).clamp_min(LEAST_NORM**2).sqrt()
    energy = (angle - times(_atan(sine / cosine), cones.factor)).relu()
    energy = energy.masked_fill(length <= LEAST_NORM, 0).squeeze(-1)  # the origin entails all
    if is_exporting() and cones.rims:
        # An exporter maps a stored table to the hyperboloid in advance, and may round differently
        # from the runtime. Equal points then differ by a tiny step with an arbitrary angle.
        energy = energy.masked_fill((parent == child).all(-1), 0)
    return energy.to(torch.promote_types(parent.dtype, child.dtype))


def _call(kappa: float, parent: Tensor, child: Tensor, cones: Cones) -> tuple[Any, ...]:
    return parent, child, kappa, cones.aperture, cones.rims[0] if cones.rims else 0.0


def _forward(kappa: float, parent: Tensor, child: Tensor, cones: Cones) -> Any:
    found = parent.new_empty(parent.shape[:-1])
    run("cone", _call(kappa, parent, child, cones), found, on=found)
    return found, ()


def _backward(
    arriving: Tensor, wanted: Wanted, kappa: float, parent: Tensor, child: Tensor, cones: Cones
) -> Any:
    found = empty_like(parent), empty_like(child)
    call = _call(kappa, parent, child, cones)
    return run("cone_gradient", call, arriving, *found, on=parent), *found


def _fits(parent: Tensor, child: Tensor, cones: Cones) -> bool:
    return parent.shape == child.shape and cones.factor == 1


_ENERGIES = Fused(_formula, _forward, _backward, _fits)


def energies(parent: Tensor, child: Tensor, curvature: Curvature, cones: Cones) -> Tensor:
    """The angles by which checked children lie outside their parents' cones."""
    if has_any_kernel(parent, child):  # like the formula, allow in-place changes and broadcasting
        parent, child = private(parent), private(child)
        if parent.shape != child.shape:
            parent, child = torch.broadcast_tensors(parent, child)
    found: Tensor = apply(_ENERGIES, curvature, parent, child, cones)
    return found
