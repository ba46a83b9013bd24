"""The hyperboloid's operations as functions of `k`, its squared radius."""

from __future__ import annotations

import functools
from typing import TYPE_CHECKING, Any

from ....._flags import check_flags
from ...._manifolds import minkowski
from ...._operations import operate
from ..._borrowed import fallback
from .._hyperbolic import along, function_of
from ..stereographic.manifold import BallOperations
from ._manifold import HyperboloidOperations
from ._manifold import norm as norm  # noqa: PLC0414

if TYPE_CHECKING:
    from torch import Tensor


class _Hyperboloid(HyperboloidOperations):
    sign = 1

    def __init__(self, k: float | Tensor) -> None:
        self.k = k


def _function(name: str, method: str = "", **renamed: str) -> Any:
    function = getattr(_Hyperboloid, method or name)
    return function_of(_Hyperboloid, __name__, name, function, **renamed)


def arcosh(x: Tensor) -> Tensor:
    """The inverse of cosh, with a finite gradient at 1 and below."""
    return x.double().clamp_min(1 + 1e-15).acosh().to(x.dtype)


def inner(u: Tensor, v: Tensor, *, keepdim: bool = False, dim: int = -1) -> Tensor:
    """The Minkowski product."""
    check_flags(inner, keepdim=keepdim)
    return minkowski(u, v, keepdim, dim)


def lorentz_to_poincare(x: Tensor, k: Any, dim: int = -1) -> Any:
    """Converts x to points of the unit ball, for any k."""
    return _Hyperboloid(k)._run("to_poincare", dim, x) / k**0.5


def poincare_to_lorentz(x: Tensor, k: Any, dim: int = -1, eps: float = 1e-6) -> Any:
    """The inverse of `lorentz_to_poincare`. Points are clipped near the boundary, so `eps` is not
    needed."""
    return (
        along(dim, functools.partial(operate, "to_lorentz", BallOperations._rim, -1.0), x) * k**0.5
    )


dist = _function("dist")
dist0 = _function("dist0")
egrad2rgrad = _function("egrad2rgrad", grad="u")
expmap = functools.partial(_function("expmap"), norm_tan=False)
expmap0 = _function("expmap0")
geodesic_unit = _function("geodesic_unit")
inner0 = _function("inner0")
logmap = _function("logmap")
logmap0 = _function("logmap0")
logmap0back = _function("logmap0back")
parallel_transport = _function("parallel_transport", "transp")
parallel_transport0 = _function("parallel_transport0", "transp0", v="u")
parallel_transport0back = _function("parallel_transport0back", "transp0back", v="u")
project = _function("project", "projx")
project_u = _function("project_u", "proju")

__getattr__ = fallback(__name__)
