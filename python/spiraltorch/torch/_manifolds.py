"""The ball and the hyperboloid for tensors of PyTorch."""

# mypy: disable-error-code="untyped-decorator"

from __future__ import annotations

import inspect
from typing import Any, ClassVar

import torch

from .. import _bridge, _core
from .._core import InvalidArgument
from .._flags import check_flags
from . import _internals
from ._formulas import LEAST_NORM
from ._means import means_of_sets
from ._mix_ups import is_native_manifold, refuse_native
from ._operands import can_wait_for, checked
from ._operations import Rim, all_distances, matvec, operate
from ._stored_curvature import StoredCurvature
from ._wrappers import wrap_for_manifolds


class Manifold(StoredCurvature):
    """Points along the last axis of tensors; the other axes are broadcast. Results are float64
    if an operand is, and else float32, also for operands in half precision.

    `curvature` is a negative number, or a tensor of one, through which gradients go too. With
    `learnable=True` the manifold has a parameter of its own, whose curvature stays negative.
    Optimisers of geoopt take a manifold as they take their own: their names for its methods are
    here as well, and so are geoopt's attributes `name`, `ndim` and `reversible`.
    """

    name: ClassVar[str] = ""
    ndim: ClassVar[int] = 1
    reversible: ClassVar[bool] = False
    _rim: Rim = None

    def __init__(self, curvature: float | torch.Tensor = -1.0, *, learnable: bool = False) -> None:
        check_flags(type(self), learnable=learnable)
        wrap_for_manifolds()
        self._set_up_manifold(curvature, learnable)

    def _set_up_manifold(self, curvature: float | torch.Tensor, learnable: bool) -> None:
        super().__init__()
        value = _number_of(type(self).__name__, curvature)
        _bridge.space_of(self._rim, value)  # type: ignore[arg-type]  # checks both
        self._keep_curvature(curvature, value, learnable)

    def _step_rim(self) -> Rim:
        """Returns the rim to which an optimiser's step is clipped."""
        return self._rim

    def _rows(self, name: str, *operands: torch.Tensor) -> torch.Tensor:
        return operate(name, self._rim, self._curvature(), *operands)

    def _numbers(self, name: str, keepdim: bool, *operands: torch.Tensor) -> torch.Tensor:
        """Applies an operation that returns one number per row."""
        result = self._rows(name, *operands)
        return result if keepdim else result.squeeze(-1)

    def dist(
        self, x: torch.Tensor, y: torch.Tensor, squared: bool = False, *, keepdim: bool = False
    ) -> torch.Tensor:
        """The geodesic distances of corresponding points.

        Parameters
        ----------
        x, y : Tensor of shape (…, n)
            Points. The leading axes are broadcast.
        squared : bool, default False
            Whether to return the squares.
        keepdim : bool, default False
            Whether the result keeps the last axis, with length 1.
        """
        check_flags(Manifold.dist, squared=squared, keepdim=keepdim)
        return self._numbers("squared_dist" if squared else "dist", keepdim, x, y)

    def dist_matrix(self, x: torch.Tensor, y: torch.Tensor | None = None) -> torch.Tensor:
        """The distances of all rows of x to all rows of y, or to each other.

        As in `torch.cdist`, the shapes (…, p, n) and (…, r, n) give (…, p, r), and the leading axes
        are broadcast.
        """
        return all_distances(self._rim, self._curvature(), x, x if y is None else y)

    def expmap(self, x: torch.Tensor, v: torch.Tensor) -> torch.Tensor:
        """The exponential map: follows the tangent vectors v from the points x."""
        return self._rows("expmap", x, v)

    def logmap(self, x: torch.Tensor, y: torch.Tensor) -> torch.Tensor:
        """The tangent vector at x that leads to y."""
        return self._rows("logmap", x, y)

    def expmap0(self, v: torch.Tensor) -> torch.Tensor:
        """The exponential map of the tangent vectors v at the origin."""
        return self._rows("expmap0", v)

    def logmap0(self, y: torch.Tensor) -> torch.Tensor:
        """The tangent vectors at the origin that lead to the points y."""
        return self._rows("logmap0", y)

    def project(self, x: torch.Tensor) -> torch.Tensor:
        """Each point of x, or the nearest one of the manifold."""
        return self._rows("project", x)

    def parallel_transport(self, x: torch.Tensor, y: torch.Tensor, v: torch.Tensor) -> torch.Tensor:
        """Tangent vectors v at x, carried along the geodesic to y."""
        return self._rows("parallel_transport", x, y, v)

    def egrad2rgrad(self, x: torch.Tensor, g: torch.Tensor) -> torch.Tensor:
        """Converts the Euclidean gradient g at x to the Riemannian gradient."""
        return self._rows("egrad2rgrad", x, g)

    def geodesic(self, x: torch.Tensor, y: torch.Tensor, t: float | torch.Tensor) -> torch.Tensor:
        """The point on the geodesic from x (at t = 0) to y (at t = 1)."""
        try:
            return self._rows("geodesic", x, y, column("geodesic", t, x))
        except (TypeError, _core.InvalidArgument) as error:  # geoopt has t first
            error.args = (f"{error}. The order is geodesic(x, y, t)",)
            raise

    def conformal_factor(self, x: torch.Tensor, *, keepdim: bool = False) -> torch.Tensor:
        """The ratio of a tangent vector's length at x to its Euclidean length in the ball.

        `keepdim` keeps the last axis.
        """
        check_flags(Manifold.conformal_factor, keepdim=keepdim)
        return self._numbers("conformal_factor", keepdim, x)

    def mobius_add(self, x: torch.Tensor, y: torch.Tensor) -> torch.Tensor:
        """x ⊕ y."""
        return self._rows("mobius_add", x, y)

    def mobius_scalar(self, t: float | torch.Tensor, x: torch.Tensor) -> torch.Tensor:
        """t ⊗ x."""
        return self._rows("mobius_scalar", column("mobius_scalar", t, x), x)

    def mobius_matvec(self, m: torch.Tensor, x: torch.Tensor) -> torch.Tensor:
        """m ⊗ x for a matrix m of shape (outputs, inputs), like the weight of torch.nn.Linear."""
        if self._rim is not None:
            return matvec(self._rim, self._curvature(), m, x)
        m, x = checked("mobius_matvec", m), checked("mobius_matvec", x)
        result = self._rows("mobius_matvec", m.mT, x.reshape(-1, x.shape[-1]))
        return result.reshape(*x.shape[:-1], result.shape[-1])

    def gyromidpoint(self, x: torch.Tensor, weights: torch.Tensor | None = None) -> torch.Tensor:
        """The centroid of a set of points, in closed form.

        Parameters
        ----------
        x : Tensor of shape (…, points, n)
            One set, or a batch of sets.
        weights : Tensor of shape (points,) or (…, points), default None
            Finite, not negative, and not all 0 in any set.

        Returns
        -------
        Tensor of shape (…, n)
        """
        x = checked("gyromidpoint", x)
        if x.ndim > 2:
            return means_of_sets("gyromidpoint", self._rim, self._curvature(), x, weights)
        if weights is None:
            weights = x.new_ones(x.shape[0])
        return self._rows("gyromidpoint", x, checked("gyromidpoint", weights).reshape(-1, 1))[0]

    def frechet_mean(self, x: torch.Tensor, weights: torch.Tensor | None = None) -> torch.Tensor:
        """The point that minimises the weighted sum of squared distances to a set of points.

        Newton's method finds it in float64, with an n × n matrix for each set, or in an eager call
        a smaller one if there are fewer points. An eager call waits for a GPU to see that it has
        converged, and other calls take a fixed number of steps. Derivatives are exact up to the
        third order.

        Parameters
        ----------
        x : Tensor of shape (…, points, n)
            One set, or a batch of sets.
        weights : Tensor of shape (points,) or (…, points), default None
            Finite, not negative, and not all 0 in any set. Only eager calls check their values.

        Returns
        -------
        Tensor of shape (…, n)
        """
        return means_of_sets("frechet_mean", self._rim, self._curvature(), x, weights)

    # The methods that optimisers call, under geoopt's names

    def assert_check_point(self, x: torch.Tensor) -> None:
        """Accepts every finite x, because points outside are projected to the boundary."""

    def projx(self, x: torch.Tensor) -> torch.Tensor:
        """geoopt's name for `project(x)`."""
        return self.project(x)

    def inner(
        self,
        x: torch.Tensor,
        u: torch.Tensor,
        v: torch.Tensor | None = None,
        *,
        keepdim: bool = False,
    ) -> torch.Tensor:
        """The inner product of the tangent vectors u and v at x, or of u with itself.

        `keepdim` keeps the last axis.
        """
        raise NotImplementedError

    def component_inner(
        self, x: torch.Tensor, u: torch.Tensor, v: torch.Tensor | None = None
    ) -> torch.Tensor:
        """`inner(x, u, v)` with the last axis kept."""
        return self.inner(x, u, v, keepdim=True)

    def norm(self, x: torch.Tensor, u: torch.Tensor, *, keepdim: bool = False) -> torch.Tensor:
        """The length of the tangent vectors u at x. `keepdim` keeps the last axis."""
        check_flags(Manifold.norm, keepdim=keepdim)
        length = self.component_inner(x, u).clamp_min(LEAST_NORM**2).sqrt()
        return length if keepdim else length.squeeze(-1)

    def transp(self, x: torch.Tensor, y: torch.Tensor, v: torch.Tensor) -> torch.Tensor:
        """geoopt's name for `parallel_transport(x, y, v)`."""
        return self.parallel_transport(x, y, v)

    def retr(self, x: torch.Tensor, u: torch.Tensor) -> torch.Tensor:
        """The retraction `expmap(x, u)`, which is exact."""
        return self._rows("expmap", x, u)

    def expmap_transp(
        self, x: torch.Tensor, u: torch.Tensor, v: torch.Tensor
    ) -> tuple[torch.Tensor, torch.Tensor]:
        """Returns `expmap(x, u)`, and v transported to that point."""
        y = self.retr(x, u)
        return y, self.parallel_transport(x, y, v)

    def retr_transp(
        self, x: torch.Tensor, u: torch.Tensor, v: torch.Tensor
    ) -> tuple[torch.Tensor, torch.Tensor]:
        """An alias of `expmap_transp(x, u, v)`."""
        return self.expmap_transp(x, u, v)

    def extra_repr(self) -> str:
        curvature = self._curvature()
        if isinstance(curvature, torch.Tensor):
            return "..." if curvature.is_meta else f"{curvature.item():g}"
        return f"{curvature:g}"


def _number_of(name: str, curvature: float | torch.Tensor) -> float:
    """The value of a manifold's argument `curvature`."""
    if is_native_manifold(curvature):
        raise TypeError(
            f"[{name}] curvature: got the native {type(curvature).__name__}, expected a number: a "
            "manifold of spiraltorch.torch takes its curvature()"
        )
    if not isinstance(curvature, torch.Tensor):
        return float(curvature)
    if curvature.numel() != 1:
        raise _core.InvalidArgument(
            f"[{name}] curvature: got a tensor of shape {tuple(curvature.shape)}, expected one "
            "number"
        )
    if curvature.is_meta:
        raise _core.InvalidArgument(
            f"[{name}] curvature: got a tensor on the meta device, which has no value, expected a "
            "number: pass learnable=True to train it"
        )
    return float(curvature.item())


def products(u: torch.Tensor, v: torch.Tensor | None) -> torch.Tensor:
    """Returns the elementwise product u·v, or u² if v is None, in at least float32."""
    refuse_native("inner", u, v)
    return u.to(torch.promote_types(u.dtype, torch.float32)) * (u if v is None else v)


def column(name: str, t: float | torch.Tensor, x: torch.Tensor) -> torch.Tensor:
    """Converts t, a scalar or one number per row, to a column that broadcasts against x."""
    x = checked(name, x)
    if not isinstance(t, torch.Tensor):
        # A 1×1 native tensor counts as a scalar. A compiler cannot ask a number for its shape.
        if not isinstance(t, (int, float)) and getattr(t, "shape", None) != (1, 1):
            refuse_native(name, t)
        return x.new_full((1,), float(t))
    if t.ndim == 0 and t.is_cpu:  # PyTorch allows CPU scalars with tensors on any device
        t = t.to(x.device, non_blocking=True)
    return t.unsqueeze(-1) if t.ndim == x.ndim - 1 or t.ndim == 0 else t


class PoincareBall(Manifold):
    """The Poincaré ball: (…, n) tensors of points within 1/√κ of the origin.

    Parameters
    ----------
    curvature : float or Tensor, default -1.0
        The negative curvature -κ. Gradients go through a tensor too.
    learnable : bool, default False
        Whether it is a parameter, which stays negative.
    rim : float, default 0.99999
        Points are clipped to this √κ‖x‖, as in `spiraltorch.PoincareBall`.
    """

    name: ClassVar[str] = "Poincare ball"
    _built_in_methods: ClassVar[dict[str, Any]]  # before a user overrides or patches any

    def __init__(
        self,
        curvature: float | torch.Tensor = -1.0,
        *,
        learnable: bool = False,
        rim: float = _core.PoincareBall().rim(),
    ) -> None:
        self._rim = rim
        super().__init__(curvature, learnable=learnable)

    def gyration(self, a: torch.Tensor, b: torch.Tensor, v: torch.Tensor) -> torch.Tensor:
        """The rotation gyr[a, b]v."""
        return self._rows("gyration", a, b, v)

    def to_lorentz(self, x: torch.Tensor) -> torch.Tensor:
        """Converts the points x to (…, n + 1) points of the hyperboloid, time first."""
        return self._rows("to_lorentz", x)

    def inner(
        self,
        x: torch.Tensor,
        u: torch.Tensor,
        v: torch.Tensor | None = None,
        *,
        keepdim: bool = False,
    ) -> torch.Tensor:
        """λ²⟨u, v⟩, with the conformal factor λ at x. `keepdim` keeps the last axis."""
        product = products(u, v).sum(-1, keepdim=keepdim)
        return self.conformal_factor(x, keepdim=keepdim) ** 2 * product

    def proju(self, x: torch.Tensor, u: torch.Tensor) -> torch.Tensor:
        """Returns u: every vector is tangent at x."""
        return u


PoincareBall._built_in_methods = dict(inspect.getmembers(PoincareBall, inspect.isfunction))


def _check_tangent_at_origin(v: torch.Tensor) -> None:
    """Refuses a first coordinate beyond the rounding errors of half precision."""
    first = v[..., 0]
    if not first.any():
        return
    is_off = first.abs() > 0.02 * torch.linalg.vector_norm(v, dim=-1) + 1e-4
    if is_off.any():
        raise InvalidArgument(
            f"[expmap0] v: got the first coordinate {first[is_off][0]:.4g}, expected 0 for a "
            "tangent vector at the origin: map features with "
            "torch.nn.functional.pad(features, (1, 0)), or with nn.ClippedExpmap0"
        )


class Lorentz(Manifold):
    """The hyperboloid: (…, n + 1) tensors of points, time first.

    Only the spatial coordinates get gradients, because the time is computed from them. The Möbius
    operations and both means go through the ball, and clip points at radius 12.2/√κ.
    """

    name: ClassVar[str] = "Lorentz"
    _has_checked = False  # whether `expmap0` has waited for a GPU

    def expmap0(self, v: torch.Tensor) -> torch.Tensor:
        """The exponential map of the tangent vectors v (…, n + 1) at the origin.

        The first coordinate of such a vector is 0, and others are refused; on a GPU that is checked
        in the first call. To map n Euclidean features, pass
        `torch.nn.functional.pad(features, (1, 0))`, or use `nn.ClippedExpmap0`.
        """
        points = self._rows("expmap0", v)
        if can_wait_for(v) and not _internals.is_observed() and (v.is_cpu or not self._has_checked):
            _check_tangent_at_origin(v.detach())
            self._has_checked = self._has_checked or not v.is_cpu
        return points

    def from_poincare(self, p: torch.Tensor) -> torch.Tensor:
        """Converts the (…, n) points p of the ball to points of the hyperboloid."""
        return self._rows("from_poincare", p)

    def to_poincare(self, x: torch.Tensor) -> torch.Tensor:
        """Converts the points x of the hyperboloid to (…, n) points of the ball."""
        return self._rows("to_poincare", x)

    def inner(
        self,
        x: torch.Tensor,
        u: torch.Tensor,
        v: torch.Tensor | None = None,
        *,
        keepdim: bool = False,
    ) -> torch.Tensor:
        """The Minkowski product of u and v, which does not depend on x.

        In float32 it suffers from cancellation for tangent vectors beyond radius 7; `norm` and
        `component_inner` do not. `keepdim` keeps the last axis.
        """
        check_flags(Lorentz.inner, keepdim=keepdim)
        return minkowski(u, v, keepdim)

    def component_inner(
        self, x: torch.Tensor, u: torch.Tensor, v: torch.Tensor | None = None
    ) -> torch.Tensor:
        """`inner(x, u, v)` of tangent vectors, with the last axis kept.

        The vectors are first transported to the origin, which avoids cancellation.
        """
        refuse_native("component_inner", x)
        origin = x.new_zeros(x.shape[-1])
        u, w = (w if w is None else self._rows("parallel_transport", x, origin, w) for w in (u, v))
        return products(u, w).sum(-1, keepdim=True)

    def proju(self, x: torch.Tensor, u: torch.Tensor) -> torch.Tensor:
        """The part of u that is tangent at x: ⟨x, u⟩ = 0 afterwards."""
        return tangent_part(x, u, self._curvature())


def minkowski(
    u: torch.Tensor, v: torch.Tensor | None, keepdim: bool, dim: int = -1
) -> torch.Tensor:
    """Returns the Minkowski product along an axis whose first entry is the time coordinate."""
    product = products(u, v)
    time, space = product.split((1, product.shape[dim] - 1), dim)
    result = space.sum(dim, keepdim=True) - time
    return result if keepdim else result.squeeze(dim)


def tangent_part(
    x: torch.Tensor, u: torch.Tensor, curvature: float | torch.Tensor, dim: int = -1
) -> torch.Tensor:
    """Returns the part of u that is tangent at x. Far from the origin, rounding alone can make ⟨x,
    u⟩ large, and such a value is treated as 0."""
    refuse_native("proju", x, u)
    normal = minkowski(x, u, True, dim)
    rounding = products(x.detach(), u.detach()).abs().sum(dim, keepdim=True)
    is_noise = normal.detach().abs() <= rounding * (4 * torch.finfo(normal.dtype).eps)
    return u - curvature * (normal - normal.detach() * is_noise) * x
