"""The Poincaré ball with geoopt's methods."""

# mypy: disable-error-code="override"

from __future__ import annotations

import functools
import inspect
from typing import TYPE_CHECKING, Any

import torch
from torch import Tensor
from torch.nn.functional import softplus

from .... import _manifolds
from ...._curvature import constant, filled
from ...._elementary import norm_of_square
from ...._formulas import LEAST_NORM
from ...._modes import is_transforming
from ...._operands import checked
from ...._operations import matvec
from ..._borrowed import THEIRS, fallback
from .._hyperbolic import Hyperbolic, Operations, along, check_method_flags
from .._scaling import ScalingRules

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence


def _factor(t: float | Tensor, x: Tensor) -> Tensor:
    """Converts t, a scalar or one number per point, to a tensor that broadcasts against x."""
    if not isinstance(t, Tensor):
        return checked("t", x).new_full((1,), t)
    return t if t.ndim and t.is_floating_point() else t.to(checked("t", x), non_blocking=True)


def _length(u: Tensor, dim: int, keepdim: bool) -> Any:
    """Returns the Euclidean norm. Its second derivatives, where available, are finite at 0."""
    if u.dtype is torch.float64 or is_transforming():
        return norm_of_square((u * u).sum(dim, keepdim=keepdim))
    return u.norm(dim=dim, keepdim=keepdim)


def _dist2plane(c: float | Tensor, scaled: bool, x: Tensor, p: Tensor, a: Tensor) -> Any:
    """Computes the distances of all points from all planes by one matrix product. The terms cancel
    near the boundary, so the product runs in float64."""
    dtype = torch.promote_types(torch.promote_types(x.dtype, p.dtype), a.dtype)
    x, p, a, unit = x.double(), p.double(), a.double(), c**0.5
    length = _length(a, -1, True).clamp_min(LEAST_NORM)
    normal = a * (2 * unit / length)
    xx, pp, offset = ((u * v).sum(-1, keepdim=True) for u, v in ((x, x), (p, p), (p, normal)))
    bend = c * offset / (1 - c * pp).clamp_min(LEAST_NORM)
    # Write ⟨x − p, normal⟩ − bend·‖x − p‖² as an inner product of `of_x` and `of_plane`.
    of_x = torch.cat((x, xx, torch.ones_like(xx)), -1) / (1 - c * xx).clamp_min(LEAST_NORM)
    of_plane = torch.cat((normal + 2 * bend * p, -bend, -offset - bend * pp), -1)
    sinh = torch.einsum("...i,...i->...", of_x, of_plane).unsqueeze(-1).to(dtype)
    return sinh.asinh() * ((length.to(dtype) if scaled else 1) / unit)


class BallOperations(Operations):
    """The ball's methods. With `project`, operands and results are clipped to the norm to which
    geoopt clips its results."""

    _rim = (0.999999, 1 - 1e-7)  # the limits of float32 and of geoopt's artanh
    _projected_rim = (1 - 4e-3, 1 - 1e-5)

    def lambda_x(self, x: Tensor, *, dim: int = -1, keepdim: bool = False) -> Tensor:
        """The conformal factor."""
        return self._number("conformal_factor", dim, keepdim, x)

    def inner(
        self, x: Tensor, u: Tensor, v: Any = None, *, keepdim: bool = False, dim: int = -1
    ) -> Tensor:
        """The inner product of tangent vectors at x."""
        product = _manifolds.products(u, v).sum(dim, keepdim=keepdim)
        return self._number("conformal_factor", dim, keepdim, x) ** 2 * product

    def norm(self, x: Tensor, u: Tensor, *, keepdim: bool = False, dim: int = -1) -> Any:
        """The length of tangent vectors at x."""
        return self._number("conformal_factor", dim, keepdim, x) * _length(u, dim, keepdim)

    def dist2(self, x: Tensor, y: Tensor, *, keepdim: bool = False, dim: int = -1) -> Tensor:
        """The squared distance."""
        return self._number("squared_dist", dim, keepdim, x, y)

    def proju(self, x: Tensor, u: Tensor, *, dim: int = -1) -> Tensor:
        """Returns u, because every vector is tangent at x."""
        return torch.broadcast_tensors(x, u)[1]

    def expmap(self, x: Tensor, u: Tensor, *, project: bool = True, dim: int = -1) -> Tensor:
        """The exponential map at x."""
        return self._run("expmap", dim, x, u, project=project)

    def expmap0(self, u: Tensor, *, dim: int = -1, project: bool = True) -> Tensor:
        """The exponential map at the origin."""
        return self._run("expmap0", dim, u, project=project)

    def geodesic(self, t: float | Tensor, x: Tensor, y: Tensor, *, dim: int = -1) -> Tensor:
        """The point on the geodesic from x (at t = 0) to y (at t = 1)."""
        return self._run("geodesic", dim, x, y, _factor(t, x))

    def geodesic_unit(
        self, t: Any, x: Tensor, u: Tensor, *, dim: int = -1, project: bool = True
    ) -> Tensor:
        """The point at the distance t from x in the direction u."""
        length = BallOperations.norm(self, x, u, keepdim=True, dim=dim).clamp_min(LEAST_NORM)
        return self._run("expmap", dim, x, t / length * u, project=project)

    def gyration(self, x: Tensor, y: Tensor, z: Tensor, *, dim: int = -1) -> Tensor:
        """The rotation gyr[x, y]z."""
        return self._run("gyration", dim, x, y, z)

    def mobius_add(self, x: Tensor, y: Tensor, *, dim: int = -1, project: bool = True) -> Tensor:
        """x ⊕ y."""
        return self._run("mobius_add", dim, x, y, project=project)

    def mobius_sub(self, x: Tensor, y: Tensor, *, dim: int = -1, project: bool = True) -> Tensor:
        """x ⊕ −y."""
        return self._run("mobius_add", dim, x, -y, project=project)

    def mobius_coadd(self, x: Tensor, y: Tensor, *, dim: int = -1, project: bool = True) -> Tensor:
        """x ⊕ gyr[x, −y]y, which is commutative."""
        return self._run(
            "mobius_add", dim, x, self._run("gyration", dim, x, -y, y), project=project
        )

    def mobius_cosub(self, x: Tensor, y: Tensor, **options: Any) -> Tensor:
        """`mobius_coadd` of −y."""
        return BallOperations.mobius_coadd(self, x, -y, **options)

    def mobius_scalar_mul(self, r: Any, x: Tensor, *, dim: int = -1, project: bool = True) -> Any:
        """r ⊗ x."""
        return self._run("mobius_scalar", dim, _factor(r, x), x, project=project)

    def mobius_matvec(self, m: Tensor, x: Tensor, *, dim: int = -1, project: bool = True) -> Tensor:
        """m ⊗ x for a matrix (outputs, inputs), or a batch of them."""
        rim = self._projected_rim if project else self._rim
        return along(dim, functools.partial(matvec, rim, self._curvature(), m), x)

    def mobius_pointwise_mul(
        self, w: Tensor, x: Tensor, *, dim: int = -1, project: bool = True
    ) -> Tensor:
        """diag(w) ⊗ x."""
        return self._run("expmap0", dim, w * self._run("logmap0", dim, x), project=project)

    def mobius_fn_apply(
        self, fn: Callable[..., Tensor], x: Tensor, *args: Any, dim: int = -1, **options: Any
    ) -> Tensor:
        """Applies a function in the tangent space at the origin, passing it all options but
        `project`."""
        project, v = options.pop("project", True), self._run("logmap0", dim, x)
        return self._run("expmap0", dim, fn(v, *args, **options), project=project)

    def mobius_fn_apply_chain(self, x: Tensor, *fns: Any, **options: Any) -> Tensor:
        """Applies the functions `fns` in turn, in the tangent space at the origin."""
        chain = functools.partial(functools.reduce, lambda v, fn: fn(v), fns)
        return BallOperations.mobius_fn_apply(self, chain, x, **options)

    def weighted_midpoint(
        self,
        xs: Tensor,
        weights: Tensor | None = None,
        *,
        reducedim: Sequence[int] | None = None,
        dim: int = -1,
        keepdim: bool = False,
        lincomb: bool = False,
        posweight: bool = False,
        project: bool = True,
    ) -> Tensor:
        """The gyromidpoint along some axes, by default all but `dim`. It is computed in float64,
        because the weighted sum is a point twice as far from the origin as the result (Ungar
        2005)."""
        others = [axis for axis in range(xs.ndim) if axis != dim % xs.ndim]
        axes, xs = tuple(others if reducedim is None else reducedim), checked("xs", xs)
        c, x = -self._curvature(), xs.double()
        weight = x.new_ones(()) if weights is None else weights.unsqueeze(dim).double()
        factor = 2 / (1 - c * x.square().sum(dim, keepdim=True)).clamp_min(LEAST_NORM)
        size = weight.abs() if posweight else weight
        total = (size * (factor - 1)).sum(axes, keepdim=True)
        total = torch.where(total.abs() < 1e-10, 1e-10, total)  # a padding mask gives the origin
        twice = (weight * factor * x).sum(axes, keepdim=True) / total
        gap = (1 - c * twice.square().sum(dim, keepdim=True)).clamp_min(LEAST_NORM**2)
        point = (twice / (1 + gap.sqrt())).to(xs.dtype)
        if lincomb:
            scale = (size * torch.ones_like(factor)).sum(axes, keepdim=True)
            point = self._run("mobius_scalar", dim, scale.to(xs.dtype), point)
        point = self._run("project", dim, point, project=project)
        return point if keepdim else point.squeeze(axes)

    def dist2plane(
        self,
        x: Tensor,
        p: Tensor,
        a: Tensor,
        *,
        dim: int = -1,
        keepdim: bool = False,
        signed: bool = False,
        scaled: bool = False,
    ) -> Tensor:
        """The distance from x to the hyperplane through p with the normal a (Ganea et al. 2018)."""
        signed_distance = functools.partial(_dist2plane, -self._curvature(), scaled)
        distance = along(dim, signed_distance, *(checked("dist2plane", t) for t in (x, p, a)))
        distance = distance if signed else distance.abs()
        return distance if keepdim else distance.squeeze(dim)

    retr = expmap


@functools.lru_cache(maxsize=64)
def _softplus(x: float, dtype: torch.dtype) -> float:
    return float(softplus(torch.tensor(x, dtype=dtype, device="cpu")).item())


class PoincareBall(BallOperations, Hyperbolic, _manifolds.PoincareBall):
    """The ball of curvature −c. Its parameter `isp_c` is the inverse softplus of c."""

    isp_c: Tensor
    _stored = "isp_c"
    name = "PoincareBall"
    __scaling__ = ScalingRules("PoincareBall")

    def __init__(self, c: float | Tensor = 1.0, learnable: bool = False) -> None:
        super().__init__()
        given = self._given("c", c).detach()
        value = given.double()
        self._store((value + torch.log(-torch.expm1(-value))).to(given.dtype), learnable)

    def _set_curvature(self, curvature: float, learnable: bool) -> None:
        self.isp_c = PoincareBall(-curvature, learnable).isp_c

    def _c(self) -> float | Tensor:
        stored = self.isp_c
        value = constant(stored)
        return softplus(stored) if value is None else _softplus(value, stored.dtype)

    def _curvature(self) -> float | Tensor:
        kind = type(self)
        return -self._c() if kind.c is PoincareBall.c and kind.k is PoincareBall.k else self.k

    @property
    def c(self) -> Tensor:
        """The negated curvature."""
        c = self._c()
        return c if isinstance(c, Tensor) else filled(self.isp_c, c)

    @property
    def k(self) -> Tensor:
        """The curvature."""
        c = self._c() if type(self).c is PoincareBall.c else self.c
        return -c if isinstance(c, Tensor) else filled(self.isp_c, -c)

    @property
    def radius(self) -> Tensor:
        """The Euclidean radius of the ball."""
        return self.c.rsqrt()

    def random_normal(self, *size: Any, mean: Any = 0, std: Any = 1, **placement: Any) -> Tensor:
        """Random points: `expmap0` of normal tangent vectors whose expected length is `std`."""
        noise = torch.randn(self._shape(size), **self._placed(**placement))
        return self._points(self.expmap0(noise * std / noise.shape[-1] ** 0.5 + mean))

    def wrapped_normal(
        self, *size: Any, mean: Tensor, std: Any = 1, dtype: Any = None, device: Any = None
    ) -> Tensor:
        """Samples the wrapped normal distribution around `mean` (Mathieu et al. 2019)."""
        noise = torch.randn(self._shape(size), **self._placed(dtype, device)) * std
        return self._points(self.expmap(mean, noise / self.lambda_x(mean, keepdim=True)))

    random = random_normal


check_method_flags(PoincareBall)
PoincareBall._built_in_methods = dict(inspect.getmembers(PoincareBall, inspect.isfunction))
if "geoopt" in THEIRS:  # `StereographicProductManifold` checks for it
    THEIRS["geoopt"].Stereographic.register(PoincareBall)
PoincareBallExact = PoincareBall
__getattr__ = fallback(__name__)
