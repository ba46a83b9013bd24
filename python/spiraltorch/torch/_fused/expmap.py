"""The exponential map at the origin, of features whose norm is clipped first."""

from __future__ import annotations

from typing import Any

from torch import Tensor
from torch.nn import functional

from .._elementary import at_least, dot, norm
from .._internals import is_exporting
from .._launch.calls import run
from .._manifolds import Lorentz, Manifold, PoincareBall
from .._operations import operate
from .curvature import Curvature, times
from .operation import Fused, Wanted, empty_like


def _formula(curvature: Curvature, x: Tensor, settings: tuple[Any, ...]) -> Tensor:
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


def _arguments(kappa: Any, x: Tensor, settings: tuple[Any, ...]) -> dict[str, Any]:
    manifold, max_norm = settings
    rim = float(manifold._rim or 0)  # 0 stands for the hyperboloid
    return {"features": x, "kappa": kappa, "max_norm": float(max_norm), "rim": rim}


def _forward(kappa: Any, x: Tensor, settings: tuple[Any, ...]) -> Any:
    points = x.new_empty((*x.shape[:-1], x.shape[-1] + isinstance(settings[0], Lorentz)))
    run("expmap", x, **_arguments(kappa, x, settings), points=points)
    return points, ()


def _backward(grad_output: Tensor, wanted: Wanted, kappa: Any, x: Tensor, settings: Any) -> Any:
    grad_x, arguments = empty_like(x), _arguments(kappa, x, settings)
    grad_log_kappa = run(
        "expmap_gradient", x, **arguments, grad_output=grad_output, grad_features=grad_x
    )
    return grad_log_kappa, grad_x


def _fits(_: Tensor, settings: tuple[Any, ...]) -> bool:
    return not _has_own_expmap(settings[0])


CLIPPED_EXPMAP = Fused(_formula, _forward, _backward, _fits)
"""Its operands are features, and the manifold with `max_norm`."""
