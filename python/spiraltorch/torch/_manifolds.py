"""The ball and the hyperboloid for tensors of PyTorch."""

# mypy: disable-error-code="import-not-found, misc"

from __future__ import annotations

import math
from typing import TYPE_CHECKING, ClassVar

import torch

from .. import _bridge, _core
from . import _formulas
from ._functions import HAS_CUSTOM_OPS, apply, checked, is_compiling, rows_of

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

if HAS_CUSTOM_OPS:
    from ._compiled import geometry


class Manifold(torch.nn.Module):
    """Points along the last axis of tensors; the other axes are broadcast. Results are float64
    if an operand is, and else float32, also for operands in half precision.

    `curvature` is a negative number, or a tensor of one, through which gradients go too. With
    `learnable=True` the manifold has a parameter of its own, whose curvature stays negative.
    Optimisers of geoopt take a manifold as they take their own: their names for its methods are
    here as well.
    """

    name: ClassVar[str] = ""
    ndim: ClassVar[int] = 1
    reversible: ClassVar[bool] = False
    _rim: float | None = None  # of a ball

    def __init__(self, curvature: float | torch.Tensor = -1.0, *, learnable: bool = False) -> None:
        super().__init__()
        if isinstance(curvature, torch.Tensor) and curvature.numel() != 1:
            raise _core.InvalidArgument(
                f"[{type(self).__name__}] curvature: got a tensor of shape "
                f"{tuple(curvature.shape)}, expected one number"
            )
        value = curvature.item() if isinstance(curvature, torch.Tensor) else float(curvature)
        _bridge.space_of(self._rim, value)  # checks both
        self._value = value
        self.given_curvature: torch.Tensor | None = None
        if learnable:
            self.log_curvature = torch.nn.Parameter(torch.tensor(math.log(-value)))
        elif isinstance(curvature, torch.Tensor):
            self.given_curvature = curvature

    @property
    def curvature(self) -> float | torch.Tensor:
        """A negative number; a tensor where it has a gradient."""
        if "log_curvature" in self._parameters:
            return -self.log_curvature.exp()
        return self._value if self.given_curvature is None else self.given_curvature

    def _rim_for(self, name: str, dtype: torch.dtype) -> float | None:
        return self._rim

    def _run(self, name: str, *operands: torch.Tensor) -> torch.Tensor:
        """An operation on matrices."""
        first, curvature = operands[0], self.curvature
        is_double = False
        for x in operands:
            is_double = is_double or x.dtype is torch.float64
            if x.device != first.device:
                raise _core.DeviceError(
                    f"[{name}] operands: got tensors on {first.device} and {x.device}, expected "
                    "one device"
                )
        dtype = torch.float64 if is_double else torch.float32
        rim = self._rim_for(name, dtype)
        if is_double or (first.is_cuda and name == "gyromidpoint"):  # the core reads its weights
            _formulas.check(name, operands, time=rim is None)
            formula = getattr(_formulas.space(rim), name)
            return _rescaled(formula, name, curvature, [x.double() for x in operands]).to(dtype)

        def run(at: float | torch.Tensor, *matrices: torch.Tensor) -> torch.Tensor:
            if is_compiling():
                return geometry(name, rim, at, list(matrices))
            return apply(rim, name, at, matrices)

        # Reading a tensor's value would break a compiled graph, or wait for the GPU.
        if isinstance(curvature, torch.Tensor) and (first.is_cuda or is_compiling()):
            return _rescaled(lambda *scaled: run(-1.0, *scaled), name, curvature, operands)
        return run(curvature, *operands)

    def _rows(self, name: str, *operands: torch.Tensor) -> torch.Tensor:
        """An operation that gives a row for each row."""
        rows, leading = rows_of(name, tuple(checked(name, x) for x in operands))
        result = self._run(name, *rows)
        return result if len(leading) == 1 else result.reshape(*leading, result.shape[-1])

    def _numbers(self, name: str, keepdim: bool, *operands: torch.Tensor) -> torch.Tensor:
        """An operation that gives a number for each row."""
        result = self._rows(name, *operands)
        return result if keepdim else result.squeeze(-1)

    def dist(
        self, x: torch.Tensor, y: torch.Tensor, squared: bool = False, *, keepdim: bool = False
    ) -> torch.Tensor:
        """The distance of each point of x to that of y."""
        return self._numbers("squared_dist" if squared else "dist", keepdim, x, y)

    def dist_matrix(self, x: torch.Tensor, y: torch.Tensor | None = None) -> torch.Tensor:
        """Distances of all rows of a matrix x to all of y, or to each other."""
        other = x if y is None else y
        return self._run("dist_matrix", checked("dist_matrix", x), checked("dist_matrix", other))

    def expmap(self, x: torch.Tensor, v: torch.Tensor) -> torch.Tensor:
        """Where the geodesic from x in the direction v is after the length of v."""
        return self._rows("expmap", x, v)

    def logmap(self, x: torch.Tensor, y: torch.Tensor) -> torch.Tensor:
        """The tangent vector at x that leads to y."""
        return self._rows("logmap", x, y)

    def expmap0(self, v: torch.Tensor) -> torch.Tensor:
        """The same from the origin."""
        return self._rows("expmap0", v)

    def logmap0(self, y: torch.Tensor) -> torch.Tensor:
        """Its inverse."""
        return self._rows("logmap0", y)

    def project(self, x: torch.Tensor) -> torch.Tensor:
        """Each point, or the nearest one of the manifold."""
        return self._rows("project", x)

    def parallel_transport(self, x: torch.Tensor, y: torch.Tensor, v: torch.Tensor) -> torch.Tensor:
        """Tangent vectors v at x, carried along the geodesic to y."""
        return self._rows("parallel_transport", x, y, v)

    def egrad2rgrad(self, x: torch.Tensor, g: torch.Tensor) -> torch.Tensor:
        """The Riemannian gradient at x of what PyTorch gives as a gradient."""
        return self._rows("egrad2rgrad", x, g)

    def geodesic(self, x: torch.Tensor, y: torch.Tensor, t: float | torch.Tensor) -> torch.Tensor:
        """The point at t of the geodesic from x (0) to y (1)."""
        return self._rows("geodesic", x, y, _column("geodesic", t, x))

    def conformal_factor(self, x: torch.Tensor, *, keepdim: bool = False) -> torch.Tensor:
        """The length of a vector at x, divided by that of its coordinates in the ball."""
        return self._numbers("conformal_factor", keepdim, x)

    def mobius_add(self, x: torch.Tensor, y: torch.Tensor) -> torch.Tensor:
        """x ⊕ y."""
        return self._rows("mobius_add", x, y)

    def mobius_scalar(self, t: float | torch.Tensor, x: torch.Tensor) -> torch.Tensor:
        """t ⊗ x."""
        return self._rows("mobius_scalar", _column("mobius_scalar", t, x), x)

    def mobius_matvec(self, m: torch.Tensor, x: torch.Tensor) -> torch.Tensor:
        """m ⊗ x for a matrix m (outputs, inputs), as torch.nn.Linear has it."""
        rows, leading = rows_of("mobius_matvec", (checked("mobius_matvec", x),))
        result = self._run("mobius_matvec", checked("mobius_matvec", m).mT, rows[0])
        return result.reshape(*leading, result.shape[-1])

    def gyromidpoint(self, x: torch.Tensor, weights: torch.Tensor | None = None) -> torch.Tensor:
        """The centroid of the rows of x, weighted by a number each."""
        x = checked("gyromidpoint", x)
        if weights is None:
            weights = x.new_ones(x.shape[0])
        return self._run("gyromidpoint", x, checked("gyromidpoint", weights).reshape(-1, 1))[0]

    # What optimisers ask, by geoopt's names.

    def assert_check_point(self, x: torch.Tensor) -> None:
        """Points outside come to the edge: every finite tensor will do."""

    def projx(self, x: torch.Tensor) -> torch.Tensor:
        """`project`."""
        return self.project(x)

    def inner(
        self,
        x: torch.Tensor,
        u: torch.Tensor,
        v: torch.Tensor | None = None,
        *,
        keepdim: bool = False,
    ) -> torch.Tensor:
        """The inner product of tangent vectors at x."""
        raise NotImplementedError

    def component_inner(
        self, x: torch.Tensor, u: torch.Tensor, v: torch.Tensor | None = None
    ) -> torch.Tensor:
        """`inner` with an axis kept."""
        return self.inner(x, u, v, keepdim=True)

    def norm(self, x: torch.Tensor, u: torch.Tensor, *, keepdim: bool = False) -> torch.Tensor:
        """The length of tangent vectors at x."""
        return self.inner(x, u, keepdim=keepdim).clamp_min(_formulas.LEAST_NORM**2).sqrt()

    def transp(self, x: torch.Tensor, y: torch.Tensor, v: torch.Tensor) -> torch.Tensor:
        """`parallel_transport`."""
        return self.parallel_transport(x, y, v)

    def retr(self, x: torch.Tensor, u: torch.Tensor) -> torch.Tensor:
        """`expmap`, which is exact."""
        return self._rows("expmap", x, u)

    def expmap_transp(
        self, x: torch.Tensor, u: torch.Tensor, v: torch.Tensor
    ) -> tuple[torch.Tensor, torch.Tensor]:
        """The point that u leads to, and v carried there."""
        y = self.retr(x, u)
        return y, self.parallel_transport(x, y, v)

    def retr_transp(
        self, x: torch.Tensor, u: torch.Tensor, v: torch.Tensor
    ) -> tuple[torch.Tensor, torch.Tensor]:
        """`expmap_transp`."""
        return self.expmap_transp(x, u, v)

    def extra_repr(self) -> str:
        curvature = self.curvature
        return f"{curvature.item() if isinstance(curvature, torch.Tensor) else curvature:g}"


def _rescaled(
    at_unit: Callable[..., torch.Tensor],
    name: str,
    curvature: float | torch.Tensor,
    operands: Sequence[torch.Tensor],
) -> torch.Tensor:
    """An operation at any curvature from the one at −1, by a change of the unit of length."""
    if isinstance(curvature, torch.Tensor):
        curvature = curvature.reshape(()).to(operands[0].dtype)
    elif curvature == -1.0:
        return at_unit(*operands)
    unit, operation = (-curvature) ** 0.5, _bridge.OPERATIONS[name]
    powers = zip(operands, operation.operands, strict=True)
    result = at_unit(*(x * unit if power else x for x, power in powers))
    for _ in range(operation.result):
        result = result / unit
    return result


def _product(u: torch.Tensor, v: torch.Tensor | None) -> torch.Tensor:
    """u·v, or u², of each coordinate, in at least float32."""
    return u.to(torch.promote_types(u.dtype, torch.float32)) * (u if v is None else v)


def _column(name: str, t: float | torch.Tensor, x: torch.Tensor) -> torch.Tensor:
    """A number for all rows, or one for each, as an operand beside x."""
    x = checked(name, x)
    if not isinstance(t, torch.Tensor):
        return x.new_full((1,), float(t))
    if t.ndim == 0 and t.is_cpu:  # PyTorch takes it beside tensors of any device
        t = t.to(x.device, non_blocking=True)
    return t.unsqueeze(-1) if t.ndim == x.ndim - 1 or t.ndim == 0 else t


class PoincareBall(Manifold):
    """The Poincaré ball: (…, n) tensors of points within 1/√κ of the origin.

    Points are clipped near the boundary, as in `spiraltorch.PoincareBall`.
    """

    name: ClassVar[str] = "Poincare ball"

    def __init__(
        self,
        curvature: float | torch.Tensor = -1.0,
        *,
        learnable: bool = False,
        rim: float = _core.PoincareBall().rim(),
    ) -> None:
        self._rim: float = rim
        super().__init__(curvature, learnable=learnable)

    def gyration(self, a: torch.Tensor, b: torch.Tensor, v: torch.Tensor) -> torch.Tensor:
        """The rotation gyr[a, b]v."""
        return self._rows("gyration", a, b, v)

    def to_lorentz(self, x: torch.Tensor) -> torch.Tensor:
        """(…, n + 1) points of the hyperboloid, time first."""
        return self._rows("to_lorentz", x)

    def inner(
        self,
        x: torch.Tensor,
        u: torch.Tensor,
        v: torch.Tensor | None = None,
        *,
        keepdim: bool = False,
    ) -> torch.Tensor:
        """λ²⟨u, v⟩."""
        product = _product(u, v).sum(-1, keepdim=keepdim)
        return self.conformal_factor(x, keepdim=keepdim) ** 2 * product

    def proju(self, x: torch.Tensor, u: torch.Tensor) -> torch.Tensor:
        """Every vector is a tangent vector."""
        return u


class Lorentz(Manifold):
    """The hyperboloid: (…, n + 1) tensors of points, time first.

    Gradients arrive in the columns of space: time follows from them.
    """

    name: ClassVar[str] = "Lorentz"

    def from_poincare(self, p: torch.Tensor) -> torch.Tensor:
        """Points of the ball, as points of the hyperboloid."""
        return self._rows("from_poincare", p)

    def to_poincare(self, x: torch.Tensor) -> torch.Tensor:
        """Its inverse."""
        return self._rows("to_poincare", x)

    def inner(
        self,
        x: torch.Tensor,
        u: torch.Tensor,
        v: torch.Tensor | None = None,
        *,
        keepdim: bool = False,
    ) -> torch.Tensor:
        """The space's ⟨u, v⟩ less the product of the times."""
        product = _product(u, v)
        return product[..., 1:].sum(-1, keepdim=keepdim) - (
            product[..., :1] if keepdim else product[..., 0]
        )

    def proju(self, x: torch.Tensor, u: torch.Tensor) -> torch.Tensor:
        """The part of u that is tangent at x: ⟨x, u⟩ = 0 afterwards."""
        return u - self.curvature * self.inner(x, x, u, keepdim=True) * x
