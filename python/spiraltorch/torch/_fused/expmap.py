"""The exponential map at the origin, of features whose norm is clipped first."""

from __future__ import annotations

from typing import Any

from torch import Tensor
from torch.nn import functional

from .._elementary import at_least, dot, norm
from .._manifolds import Lorentz, Manifold, PoincareBall
from .._modes import is_exporting
from .._operations import operate
from .curvature import Curvature, times
from .operation import Fused, Wanted, empty_like, run


def _expmap_formula(curvature: Curvature, x: Tensor, settings: tuple[Any, ...]) -> Tensor:
    manifold, max_norm = settings
    if is_exporting():  # in float16 squares could overflow
        x = x * (max_norm / at_least(norm(x), max_norm))
    else:
        x = x * times(at_least(dot(x, x), max_norm**2).rsqrt(), max_norm)
    if isinstance(manifold, Lorentz):
        x = functional.pad(x, (1, 0))
    if not _has_own_expmap(manifold):
        return operate("expmap0", manifold._rim, -curvature.kappa, x)
    points: Tensor = manifold.expmap0(x)
    return points


def _has_own_expmap(manifold: Manifold) -> bool:
    """Returns whether the manifold's `expmap0` may differ from the kernel's, as in the geoopt
    API."""
    return type(manifold) not in (Lorentz, PoincareBall) or "expmap0" in manifold.__dict__


def _expmap_call(kappa: float, x: Tensor, settings: tuple[Any, ...]) -> tuple[Any, ...]:
    manifold, max_norm = settings
    return x, kappa, max_norm, manifold._rim or 0.0


def _expmap_forward(kappa: float, x: Tensor, settings: tuple[Any, ...]) -> Any:
    points = x.new_empty((*x.shape[:-1], x.shape[-1] + isinstance(settings[0], Lorentz)))
    run("expmap", _expmap_call(kappa, x, settings), points, on=x)
    return points, ()


def _expmap_backward(
    grad_output: Tensor, wanted: Wanted, kappa: float, x: Tensor, settings: tuple[Any, ...]
) -> Any:
    grad_x = empty_like(x)
    return run(
        "expmap_gradient", _expmap_call(kappa, x, settings), grad_output, grad_x, on=x
    ), grad_x


CLIPPED_EXPMAP = Fused(
    _expmap_formula,
    _expmap_forward,
    _expmap_backward,
    lambda _, settings: not _has_own_expmap(settings[0]),
)
