"""The energy of entailment cones (Ganea et al. 2018; Desai et al. 2023)."""

from __future__ import annotations

import itertools
import math
from typing import Any, NamedTuple

import torch
from torch import Tensor
from torch.nn import functional

from .. import _internals
from .._cancellation import time_and_lag
from .._elementary import dot, norm
from .._formulas import LEAST_NORM
from .._internals import is_exporting
from .._launch.calls import run
from .curvature import Curvature, times
from .logits.operands import ball_factors
from .operation import Fused, Wanted, apply, empty_like, matrix, private
from .precision import widened
from .route import Route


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


def _energy(
    length: Tensor, rise: Tensor, across: Tensor, x_time: Tensor, y_time: Tensor, cones: Cones
) -> Tensor:
    """Returns the energy of a child y for a parent x of spatial norm `length`. The spatial step
    from x to y has the component `rise` along the ray through x, and `across` orthogonal to it."""
    # The direction from x to y in the tangent space at x: outward, and across the ray.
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
    return energy.masked_fill(length <= LEAST_NORM, 0).squeeze(-1)  # the origin entails all


def _formula(curvature: Curvature, parent: Tensor, child: Tensor, cones: Cones) -> Tensor:
    rims = cones.rims or (None, None)
    x, x_time = _at_unit_curvature(parent, curvature, rims[0])
    y, y_time = _at_unit_curvature(child, curvature, rims[1])

    length, step = norm(x).clamp_min(LEAST_NORM), y - x
    rise = dot(step, x) / length
    across = norm(torch.addcmul(step, x, -rise / length))
    energy = _energy(length, rise, across, x_time, y_time, cones)
    if is_exporting() and cones.rims:
        # An exporter maps a stored table to the hyperboloid in advance, and may round differently
        # from the runtime. Equal points then differ by a tiny step with an arbitrary angle.
        energy = energy.masked_fill((parent == child).all(-1), 0)
    return energy.to(torch.promote_types(parent.dtype, child.dtype))


# The kernels


def _arguments(kappa: Any, parent: Tensor, child: Tensor, cones: Cones) -> dict[str, Any]:
    numbers = {"aperture": float(cones.aperture), "rim": cones.rims[0] if cones.rims else 0.0}
    return {"parents": parent, "children": child, "kappa": kappa, **numbers}


def _forward(kappa: Any, parent: Tensor, child: Tensor, cones: Cones) -> Any:
    found = parent.new_empty(parent.shape[:-1])
    run("cone", parent, **_arguments(kappa, parent, child, cones), energies=found)
    return found, ()


def _backward(grad_output: Tensor, wanted: Wanted, kappa: Any, parent: Tensor, *others: Any) -> Any:
    found = {"grad_parents": empty_like(parent), "grad_children": empty_like(others[0])}
    arguments = _arguments(kappa, parent, *others) | found
    return run("cone_gradient", parent, **arguments, grad_output=grad_output), *found.values()


def _fits(parent: Tensor, child: Tensor, cones: Cones) -> bool:
    return parent.shape == child.shape and cones.factor == 1


_ENERGIES = Fused(_formula, _forward, _backward, _fits)


def _pair_by_pair(parent: Tensor, child: Tensor, route: Route, cones: Cones) -> Tensor:
    if route.reads(parent, child):  # like the formula, allow in-place changes and broadcasting
        parent, child = private(parent), private(child)
        if parent.shape != child.shape:
            parent, child = torch.broadcast_tensors(parent, child)
    found: Tensor = apply(_ENERGIES, route, parent, child, cones)
    return found


# All pairs of two sets, by a matrix product in float64

# A product pays from this many pairs × coordinates, coordinates, and partners of each point. A GPU
# needs more work, because the product takes many launches and one wait.
_LEAST_WORK, _LEAST_WORK_ON_GPU = 2**21, 2**25
_LEAST_WIDTH = 32
_LEAST_PARTNERS = 16
_NEAR_THE_ORIGIN = 1e-6  # below this spatial norm, derivatives through a point's direction cancel


def _prefers_product(parent: Tensor, child: Tensor, route: Route) -> bool:
    """Whether the points are broadcast to many pairs, and their values can be read."""
    if not route.may_wait or parent.shape == child.shape or parent.is_mps:
        return False
    is_plain = all(type(x).__torch_dispatch__ is Tensor.__torch_dispatch__ for x in (parent, child))
    if not is_plain or _internals.dispatch_modes() or parent.shape[-1] < _LEAST_WIDTH:
        return False
    sizes = itertools.zip_longest(parent.shape[::-1], child.shape[::-1], fillvalue=1)
    work = math.prod(b if a == 1 else a for a, b in sizes)
    least = _LEAST_WORK_ON_GPU if parent.is_cuda else _LEAST_WORK
    return bool(work >= max(least, _LEAST_PARTNERS * max(parent.numel(), child.numel())))


def _polar(points: Tensor, curvature: Curvature, rim: float | None) -> tuple[Tensor, Tensor]:
    """Returns the spatial norms at curvature −1, and the directions, in float64."""
    x = widened(points[..., 1:] if rim is None else points)
    own, length = curvature.like(x), norm(x)
    factor = own.root if rim is None else ball_factors(x, own, rim)
    return times(length, factor), x / length.masked_fill(length == 0, 1)


def _squared_chords(p: Tensor, q: Tensor, loss: float) -> tuple[Tensor, Tensor]:
    """Returns ‖p − q‖² for broadcast directions, and whether they are too close to parallel for a
    product to resolve their angle. Such a product may cancel to `loss` times its terms."""
    centre = (matrix(p.detach()).nanmean(0) + matrix(q.detach()).nanmean(0)) / 2
    p, q = p - centre, q - centre
    terms = dot(p, p) + dot(q, q)
    square = torch.add(terms, torch.einsum("...i,...i->...", p, q)[..., None], alpha=-2)
    least = terms.detach() * loss + (loss / 10) ** 2  # the directions are rounded too
    return square, (square < least) | (square > 4 * (1 - loss))


def _rows_of_pairs(points: Tensor, shape: torch.Size, pairs: tuple[Tensor, ...]) -> Tensor:
    """Gathers a point for each of some broadcast pairs. Unlike an index, an embedding adds up its
    gradient in a fixed order on every device."""
    rows = matrix(points)
    numbers = torch.arange(len(rows), device=rows.device).view(points.shape[:-1])
    found: Tensor = functional.embedding(numbers.expand(shape)[pairs], rows)
    return found


def _by_product(parent: Tensor, child: Tensor, route: Route, cones: Cones) -> Tensor:
    """Takes the angles between the points from a product. Only the pairs that it cannot resolve are
    computed from their coordinates, and a GPU is awaited once to find them."""
    rims, dtype = cones.rims or (None, None), torch.promote_types(parent.dtype, child.dtype)
    x_length, p = _polar(parent, route.curvature, rims[0])
    y_length, q = _polar(child, route.curvature, rims[1])
    square, is_close = _squared_chords(p, q, 1e-2 if dtype is torch.float64 else 1e-7)
    is_close |= (x_length < _NEAR_THE_ORIGIN) | (y_length < _NEAR_THE_ORIGIN)

    # A capture goes pair by pair, and may use only kernels that this call has loaded.
    if parent.is_cuda:
        is_close[(0,) * is_close.ndim].fill_(True)
    pairs = is_close.squeeze(-1).nonzero(as_tuple=True)
    if 2 * len(pairs[0]) > is_close.numel():
        return _pair_by_pair(parent, child, route, cones)

    # For the angle θ between two directions, half the squared chord is 1 − cos θ.
    versine = square.masked_fill(is_close, 1) / 2
    rise = torch.addcmul(y_length - x_length, y_length, versine, value=-1)
    across = y_length.clamp_min(LEAST_NORM) * (versine * (2 - versine)).sqrt()
    x_time, y_time = ((length * length + 1).sqrt() for length in (x_length, y_length))
    energy = _energy(x_length, rise, across, x_time, y_time, cones).to(dtype)
    if not len(pairs[0]):
        return energy

    parents, children = (_rows_of_pairs(x, energy.shape, pairs) for x in (parent, child))
    return energy.index_put(pairs, _pair_by_pair(parents, children, route, cones))


def energies(parent: Tensor, child: Tensor, route: Route, cones: Cones) -> Tensor:
    """The angles by which checked children lie outside their parents' cones."""
    compute = _by_product if _prefers_product(parent, child, route) else _pair_by_pair
    return compute(parent, child, route, cones)
