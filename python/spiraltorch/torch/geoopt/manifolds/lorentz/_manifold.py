"""The hyperboloid with geoopt's methods."""

# mypy: disable-error-code="override"

from __future__ import annotations

from typing import Any

import torch
from torch import Tensor

from ....._flags import check_flags
from .... import _manifolds
from ...._curvature import constant
from ...._formulas import is_readable
from ...._operands import checked
from .._hyperbolic import Hyperbolic, Operations, check_method_flags
from .._scaling import ScalingRules


def norm(u: Tensor, *, keepdim: bool = False, dim: int = -1) -> Tensor:
    """The length of tangent vectors; at least 10⁻⁴, as in geoopt."""
    check_flags(norm, keepdim=keepdim)
    return _manifolds.minkowski(u, None, keepdim, dim).clamp_min(1e-8).sqrt()


class HyperboloidOperations(Operations):
    """The hyperboloid's methods. `project` has no effect, because the time coordinate of every
    result is computed from its spatial coordinates."""

    k: Any

    def _curvature(self) -> float | Tensor:
        k = self.k
        return -1 / (constant(k) or k)

    def inner(
        self, x: Any, u: Tensor, v: Any = None, *, keepdim: bool = False, dim: int = -1
    ) -> Tensor:
        """The Minkowski product of u and v, which may be points."""
        return _manifolds.minkowski(u, v, keepdim, dim)

    def inner0(self, v: Tensor, *, keepdim: bool = False, dim: int = -1) -> Any:
        """The Minkowski product with the origin."""
        time = v.narrow(dim, 0, 1) if keepdim else v.select(dim, 0)
        return time * -((-self._curvature()) ** -0.5)

    def norm(self, u: Tensor, *, keepdim: bool = False, dim: int = -1) -> Tensor:
        """The length of tangent vectors."""
        return norm(u, keepdim=keepdim, dim=dim)

    def proju(self, x: Tensor, v: Tensor, *, dim: int = -1) -> Tensor:
        """The part of v that is tangent at x."""
        return _manifolds.tangent_part(x, v, self._curvature(), dim)

    def expmap(
        self, x: Tensor, u: Tensor, *, norm_tan: bool = True, project: bool = True, dim: int = -1
    ) -> Tensor:
        """The exponential map. `norm_tan` first projects u onto the tangent space at x."""
        u = _manifolds.tangent_part(x, u, self._curvature(), dim) if norm_tan else u
        return self._run("expmap", dim, x, u)

    def expmap0(self, u: Tensor, *, project: bool = True, dim: int = -1) -> Tensor:
        """The exponential map at the origin. As in geoopt, a nonzero time coordinate of u reduces
        its length."""
        u = checked("expmap0", u)
        if is_readable(u) and not u.detach().select(dim, 0).any():
            return self._run("expmap0", dim, u)
        angle = (norm(u, keepdim=True, dim=dim) * (-self._curvature()) ** 0.5).clamp_max(80)
        return self._run("project", dim, angle.sinh() / angle * u)

    def logmap0back(self, x: Tensor, *, dim: int = -1) -> Tensor:
        """The tangent vector at x that leads to the origin."""
        return self._run("logmap", dim, x, self._origin(x, dim))

    def geodesic_unit(
        self, t: Any, x: Tensor, u: Tensor, *, dim: int = -1, project: bool = True
    ) -> Tensor:
        """The point at the distance t from x in the direction of the unit vector u."""
        return self._run("expmap", dim, x, t * u)

    retr = expmap


class Lorentz(HyperboloidOperations, Hyperbolic, _manifolds.Lorentz):
    """The hyperboloid ⟨x, x⟩ = −k, of curvature −1/k. The parameter `k` shares the memory of a
    tensor that is given."""

    _stored = "k"
    name = "Lorentz"
    __scaling__ = ScalingRules("Lorentz")
    component_inner = _manifolds.Lorentz.component_inner

    def __init__(self, k: float | Tensor = 1.0, learnable: bool = False) -> None:
        super().__init__()
        self._store(self._given("k", k), learnable, is_shared=isinstance(k, Tensor))

    def _set_curvature(self, curvature: float, learnable: bool) -> None:
        self._store(torch.tensor(-1 / curvature), learnable)

    def dist2(self, x: Tensor, y: Tensor, **options: Any) -> Any:
        """The squared distance."""
        if type(self).dist is not Lorentz.dist:
            return self.dist(x, y, **options) ** 2
        return self.dist(x, y, True, **options)  # this form has a second derivative at x = y

    def random_normal(
        self, *size: Any, mean: Any = 0, std: Any = 1, dtype: Any = None, device: Any = None
    ) -> Tensor:
        """Random points: `expmap0` of normal vectors scaled to Euclidean length 1, as in geoopt."""
        noise = torch.randn(self._shape(size), **self._placed(dtype, device)) * std + mean
        return self._points(self.expmap0(torch.nn.functional.normalize(noise, dim=-1)))


check_method_flags(Lorentz)
