"""geoopt's names and signatures for the ball, the hyperboloid and the optimisers.

Replace `import geoopt` with `from spiraltorch.torch import geoopt`.
"""

# mypy: disable-error-code="import-not-found, misc, override"

from __future__ import annotations

import copy
import functools
import inspect
import math
from types import SimpleNamespace
from typing import TYPE_CHECKING, Any

import torch
from torch import Tensor

from .._core import Unsupported
from . import _manifolds, _optim, _parameters
from ._formulas import LEAST_NORM

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

__all__ = [
    "Lorentz",
    "Manifold",
    "ManifoldParameter",
    "ManifoldTensor",
    "PoincareBall",
    "PoincareBallExact",
    "manifolds",
    "optim",
]


Manifold = _manifolds.Manifold
# geoopt clips the results of these operations. The others take any point inside the ball.
_PROJECTED = ("expmap", "expmap0", "mobius_add", "mobius_matvec", "mobius_scalar", "project")
_KEYWORDS = {
    "egrad2rgrad": ("u", "g"),
    "expmap": ("u", "v"),
    "expmap0": ("u", "v"),
    "logmap0": ("x", "y"),
}


class _Points:
    manifold: Manifold

    def proj_(self: Any) -> Any:
        """Projects the points onto the manifold in place."""
        with torch.no_grad():
            return self.copy_(self.manifold.project(self))


class ManifoldTensor(_Points, Tensor):
    """A tensor, or the sizes of an uninitialised one, with its manifold."""

    __torch_function__ = torch._C._disabled_torch_function_impl

    def __new__(cls, *data: Any, manifold: Manifold, requires_grad: bool = False) -> Any:
        values = data[0].detach() if isinstance(data[0], Tensor) else Tensor(*data)
        points = Tensor._make_subclass(cls, values, requires_grad)
        points.manifold = manifold
        return points

    def __deepcopy__(self, memo: dict[int, Any]) -> Any:
        manifold = copy.deepcopy(self.manifold, memo)
        return type(self)(self.clone(), manifold=manifold, requires_grad=self.requires_grad)


class ManifoldParameter(_Points, _parameters.ManifoldParameter):
    """Without a manifold, of its own or of `data`, it is a plain `torch.nn.Parameter`. The data are
    not projected."""

    def __new__(cls, data: Tensor, manifold: Any = None, requires_grad: bool = True) -> Any:
        manifold = getattr(data, "manifold", None) if manifold is None else manifold
        if manifold is None:
            return torch.nn.Parameter(data, requires_grad)
        points = Tensor._make_subclass(cls, data.detach(), requires_grad)
        points.manifold = manifold
        return points


def _with_options(method: Callable[..., Any]) -> Callable[..., Any]:
    """Takes `dim`, which must be the last axis, and `project`: results are always projected."""

    theirs, ours = _KEYWORDS.get(method.__name__, ("", ""))
    is_renamed = ours in inspect.signature(method).parameters

    @functools.wraps(method)
    def adapted(self: Any, *operands: Any, dim: int = -1, project: bool = True, **rest: Any) -> Any:
        if is_renamed and theirs in rest:
            rest[ours] = rest.pop(theirs)
        given = (*operands, *rest.values())
        if dim != -1 and any(isinstance(x, Tensor) and x.ndim > dim + 1 for x in given):
            raise Unsupported(
                f"[{method.__name__}] dim: got {dim}, expected the last axis: move the "
                "coordinates there with movedim"
            )
        return method(self, *operands, **rest)

    return adapted


class _Common(_manifolds.Manifold):
    def __init_subclass__(cls) -> None:
        ours = (kind for kind in cls.__mro__ if issubclass(kind, _manifolds.Manifold))
        for name in {name for kind in ours for name in vars(kind) if name[0] != "_"}:
            method = getattr(cls, name)
            if callable(method) and not hasattr(method, "__wrapped__") and name != "extra_repr":
                setattr(cls, name, _with_options(method))

    def origin(self, *size: Any, dtype: Any = None, device: Any = None, seed: int = 42) -> Tensor:
        """Copies of the origin."""
        zeros = torch.zeros(*size, dtype=dtype, device=device)
        return ManifoldTensor(self.project(zeros), manifold=self)

    def check_point_on_manifold(self, x: Tensor, *, atol: float = 1e-5, rtol: float = 1e-5) -> bool:
        """Whether the points equal their projections."""
        return bool(torch.allclose(x, self.project(x), atol=atol, rtol=rtol))

    def _origin_beside(self, x: Tensor) -> Tensor:
        return x.new_zeros(x.shape[-1])  # the hyperboloid recomputes the time

    def dist0(self, x: Tensor, *, keepdim: bool = False) -> Tensor:
        """The distance from the origin."""
        return self.dist(x, self._origin_beside(x), keepdim=keepdim)

    def dist2(self, x: Tensor, y: Tensor, *, keepdim: bool = False) -> Tensor:
        """The squared distance."""
        return self.dist(x, y, True, keepdim=keepdim)

    def transp0(self, y: Tensor, u: Tensor) -> Tensor:
        """u carried from the origin to y."""
        return self.parallel_transport(self._origin_beside(y), y, u)

    def transp0back(self, y: Tensor, u: Tensor) -> Tensor:
        """u carried from y to the origin."""
        return self.parallel_transport(y, self._origin_beside(y), u)


class PoincareBall(_Common, _manifolds.PoincareBall):
    """The ball of curvature −c. Points are clipped where geoopt clips them."""

    def __init__(self, c: float | Tensor = 1.0, learnable: bool = False) -> None:
        super().__init__(-float(c), rim=0.999999)
        if learnable:  # the inverse of softplus
            self.isp_c = torch.nn.Parameter(
                torch.tensor(float(c) + math.log(-math.expm1(-float(c))))
            )

    def _rim_for(self, name: str, dtype: torch.dtype) -> float:
        if name not in _PROJECTED:
            return self._rim
        return 1 - 1e-5 if dtype is torch.float64 else 1 - 4e-3

    @property
    def curvature(self) -> float | Tensor:
        """A negative number; a tensor where it is learnable."""
        if "isp_c" in self._parameters:
            return -torch.nn.functional.softplus(self.isp_c)
        return self._value

    @property
    def k(self) -> Tensor:
        """The curvature."""
        return torch.as_tensor(self.curvature)

    @property
    def radius(self) -> Tensor:
        """The Euclidean radius of the ball."""
        return self.c.rsqrt()

    @property
    def c(self) -> Tensor:
        """The negated curvature."""
        return -self.k

    def random_normal(self, *size: Any, mean: Any = 0, std: Any = 1, **placement: Any) -> Tensor:
        """The images of normal tangent vectors at the origin, whose expected length is `std`."""
        noise = torch.randn(*size, **placement)
        return ManifoldTensor(
            self.expmap0(noise * std / noise.shape[-1] ** 0.5 + mean), manifold=self
        )

    random = random_normal

    def lambda_x(self, x: Tensor, *, keepdim: bool = False) -> Tensor:
        """`conformal_factor`."""
        return self.conformal_factor(x, keepdim=keepdim)

    def geodesic(self, t: float | Tensor, x: Tensor, y: Tensor) -> Tensor:
        """The point at t of the geodesic from x (0) to y (1)."""
        return super().geodesic(x, y, _factor(t, x))

    def mobius_scalar_mul(self, r: float | Tensor, x: Tensor) -> Tensor:
        """r ⊗ x."""
        return self.mobius_scalar(_factor(r, x), x)

    def mobius_sub(self, x: Tensor, y: Tensor) -> Tensor:
        """x ⊕ −y."""
        return self.mobius_add(x, -y)

    def mobius_pointwise_mul(self, w: Tensor, x: Tensor) -> Tensor:
        """diag(w) ⊗ x."""
        return self.expmap0(w * self.logmap0(x))

    def mobius_fn_apply(self, fn: Callable[..., Tensor], x: Tensor, *args: Any, **rest: Any) -> Any:
        """A function of the tangent space at the origin."""
        return self.expmap0(fn(self.logmap0(x), *args, **rest))

    def weighted_midpoint(
        self,
        xs: Tensor,
        weights: Tensor | None = None,
        *,
        reducedim: Sequence[int] | None = None,
        keepdim: bool = False,
    ) -> Tensor:
        """The gyromidpoint along some axes, by default all but the last."""
        axes = list(range(xs.ndim - 1) if reducedim is None else reducedim)
        factor = self.conformal_factor(xs, keepdim=True)
        weight = 1.0 if weights is None else weights.unsqueeze(-1)
        total = (weight * (factor - 1)).sum(axes, keepdim=keepdim)
        total = torch.where(total.abs() < 1e-10, 1e-10, total)  # a padding mask gives the origin
        return self.mobius_scalar(0.5, (weight * factor * xs).sum(axes, keepdim=keepdim) / total)

    def dist2plane(
        self,
        x: Tensor,
        p: Tensor,
        a: Tensor,
        *,
        keepdim: bool = False,
        signed: bool = False,
        scaled: bool = False,
    ) -> Tensor:
        """The distance from x to the hyperplane through p with the normal a (Ganea et al. 2018)."""
        c, step, length = -self.curvature, x - p, a.norm(dim=-1).clamp_min(LEAST_NORM)
        along = (step * a).sum(-1)
        along = along - c / 2 * self.conformal_factor(p) * step.square().sum(-1) * (p * a).sum(-1)
        distance = (c**0.5 * self.conformal_factor(x) * along / length).asinh() / c**0.5
        distance = distance if signed else distance.abs()
        distance = distance * length if scaled else distance
        return distance.unsqueeze(-1) if keepdim else distance


def _factor(t: float | Tensor, x: Tensor) -> Any:
    """geoopt aligns a factor's last axis with the coordinates, whatever the number of its axes."""
    return t[(None,) * (x.ndim - t.ndim)] if isinstance(t, Tensor) else t


class Lorentz(_Common, _manifolds.Lorentz):
    """The hyperboloid ⟨x, x⟩ = −k, of curvature −1/k."""

    def __init__(self, k: float | Tensor = 1.0, learnable: bool = False) -> None:
        super().__init__(-1 / float(k), learnable=learnable)

    @property
    def k(self) -> Tensor:
        """The squared radius."""
        return -1 / torch.as_tensor(self.curvature)

    def expmap(self, x: Tensor, u: Tensor, *, norm_tan: bool = True) -> Tensor:
        """The exponential map, with `norm_tan` of the part of u that is tangent at x."""
        return super().expmap(x, self.proju(x, u) if norm_tan else u)

    def norm(self, u: Tensor, *, keepdim: bool = False) -> Tensor:
        """The length of tangent vectors."""
        return super().norm(u, u, keepdim=keepdim)


class RiemannianSGD(_optim.RiemannianSGD):
    """`stabilize` has no effect: every step ends on the manifold."""

    def __init__(self, *args: Any, stabilize: int | None = None, **options: Any) -> None:
        super().__init__(*args, **options)


class RiemannianAdam(_optim.RiemannianAdam):
    """`stabilize` has no effect: every step ends on the manifold."""

    def __init__(self, *args: Any, stabilize: int | None = None, **options: Any) -> None:
        super().__init__(*args, **options)


PoincareBallExact = PoincareBall
manifolds = SimpleNamespace(
    Lorentz=Lorentz, PoincareBall=PoincareBall, PoincareBallExact=PoincareBall
)
optim = SimpleNamespace(RiemannianAdam=RiemannianAdam, RiemannianSGD=RiemannianSGD)
