"""The ball's operations as functions of the curvature `k`. Their results are not projected."""

from __future__ import annotations

from typing import Any

import torch
from torch import Tensor

from ..._borrowed import fallback
from .._hyperbolic import function_of
from .manifold import BallOperations


class _Ball(BallOperations):
    sign = -1
    _projected_rim = BallOperations._rim

    def __init__(self, k: float | Tensor) -> None:
        self.k = k

    def _curvature(self) -> float | Tensor:
        return self.k

    def clip(self, x: Tensor, *, dim: int = -1, eps: float = -1) -> Tensor:
        """Each point, or the nearest one that is `eps` from the boundary."""
        given = min(1 - eps, self._rim[0]), 1 - eps
        self._projected_rim = BallOperations._projected_rim if eps < 0 else given
        return self.projx(x, dim=dim)


def _function(name: str, method: str = "", **renamed: str) -> Any:
    return function_of(_Ball, __name__, name, getattr(_Ball, method or name), **renamed)


def _at_unit_curvature(name: str, function: Any) -> Any:
    def scaled(ball: _Ball, x: Tensor) -> Any:
        unit = (-ball.k) ** 0.5
        return function(x) if isinstance(unit, float) and unit == 1 else function(x * unit) / unit

    by_keyword = function_of(_Ball, __name__, name, scaled)

    def by_position(x: Tensor, k: Any) -> Any:
        return by_keyword(x, k=k)

    by_position.__doc__ = f"Returns {function.__name__}(x·√-k)/√-k for the negative curvature `k`."
    return by_position


def artanh(x: Tensor) -> Tensor:
    """The inverse of tanh, finite at ±1."""
    return x.clamp(-1 + 1e-7, 1 - 1e-7).atanh()


def tanh(x: Tensor) -> Tensor:
    """tanh, which stays below 1 in float64."""
    return x.clamp(-15, 15).tanh()


arsinh = torch.asinh
arsin_k = _at_unit_curvature("arsin_k", arsinh)
artan_k = _at_unit_curvature("artan_k", artanh)
sin_k = _at_unit_curvature("sin_k", torch.sinh)
tan_k = _at_unit_curvature("tan_k", tanh)

dist = _function("dist")
dist0 = _function("dist0")
dist2plane = _function("dist2plane")
egrad2rgrad = _function("egrad2rgrad", grad="u")
expmap = _function("expmap")
expmap0 = _function("expmap0")
geodesic = _function("geodesic")
geodesic_unit = _function("geodesic_unit")
gyration = _function("gyration", a="x", b="y", u="z")
inner = _function("inner")
lambda_x = _function("lambda_x")
logmap = _function("logmap")
logmap0 = _function("logmap0")
mobius_add = _function("mobius_add")
mobius_fn_apply = _function("mobius_fn_apply")
mobius_fn_apply_chain = _function("mobius_fn_apply_chain")
mobius_matvec = _function("mobius_matvec")
mobius_pointwise_mul = _function("mobius_pointwise_mul")
mobius_scalar_mul = _function("mobius_scalar_mul")
mobius_sub = _function("mobius_sub")
norm = _function("norm")
parallel_transport = _function("parallel_transport", "transp")
parallel_transport0 = _function("parallel_transport0", "transp0", v="u")
parallel_transport0back = _function("parallel_transport0back", "transp0back", v="u")
project = _function("project", "clip")
weighted_midpoint = _function("weighted_midpoint")

__getattr__ = fallback(__name__)
