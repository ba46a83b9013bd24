"""The base class of manifolds, with the methods that derive from a subclass's own."""

from __future__ import annotations

import abc
import itertools
from typing import Any

import torch
from torch import Tensor

from ...._core import InvalidArgument
from ...._flags import check_flags
from ... import _manifolds
from .._borrowed import THEIRS, fallback
from ..tensor import ManifoldTensor
from ..utils import size2shape
from ._scaling import ScalingRules

Verdict = tuple[bool, str | None]  # the result of a check, and the reason if it failed


class Manifold(torch.nn.Module, abc.ABC):
    """A subclass provides `ndim`, `inner`, `egrad2rgrad`, `projx`, `proju`, `retr` and `expmap`.

    `ndim` is the number of axes of one point, `name` is the manifold's name for display, and
    `reversible` says whether a retraction can be undone by the opposite step.
    """

    name: Any = None
    ndim: Any = None
    reversible: Any = None
    __scaling__ = ScalingRules("Manifold")

    def __init__(self, **options: Any) -> None:
        torch.nn.Module.__init__(self)

    @classmethod
    def __subclasshook__(cls, kind: type) -> Any:
        """The manifolds of geoopt itself and of `spiraltorch.torch` count as subclasses."""
        bases = {_manifolds.Manifold, getattr(THEIRS.get("geoopt"), "Manifold", None)}
        return (cls is Manifold and not bases.isdisjoint(kind.__mro__[1:])) or NotImplemented

    def _first_tensor(self) -> Tensor | None:
        return next(itertools.chain(self.buffers(), self.parameters()), None)

    @property
    def device(self) -> torch.device | None:
        """The device of the manifold's tensors, if it has any."""
        return getattr(self._first_tensor(), "device", None)

    @property
    def dtype(self) -> torch.dtype | None:
        """The dtype of the manifold's tensors, if it has any."""
        return getattr(self._first_tensor(), "dtype", None)

    def _placed(self, dtype: Any = None, device: Any = None, **others: Any) -> dict[str, Any]:
        """The options of a new tensor, which follow the manifold's unless they are given."""
        default = torch.get_default_dtype()
        dtype = dtype or torch.promote_types(self.dtype or default, default)
        return {"dtype": dtype, "device": self.device if device is None else device} | others

    def _shape(self, size: tuple[Any, ...]) -> tuple[int, ...]:
        """Returns the shape of new points, given as separate sizes or as one sequence."""
        shape = size2shape(*size)
        self._assert_check_shape(shape, "size")
        return shape

    def _points(self, x: Tensor) -> Tensor:
        return ManifoldTensor(x, manifold=self)

    def origin(self: Any, *size: Any, dtype: Any = None, device: Any = None, seed: int = 42) -> Any:
        """Copies of the origin."""
        zeros = torch.zeros(self._shape(size), **self._placed(dtype, device))
        return self._points(self.projx(zeros))

    def dist2(self: Any, x: Tensor, y: Tensor, **options: Any) -> Any:
        """The squared distance."""
        return self.dist(x, y, **options) ** 2

    def norm(self: Any, x: Tensor, u: Tensor, **options: Any) -> Any:
        """The length of tangent vectors at x."""
        return self.inner(x, u, **options) ** 0.5

    def component_inner(self: Any, x: Tensor, u: Tensor, v: Tensor | None = None) -> Any:
        """`inner` with its axes kept."""
        return self.inner(x, u, v, keepdim=True)

    def transp(self: Any, x: Tensor, y: Tensor, v: Tensor) -> Any:
        """Transports v from x to y."""
        return self.proju(y, v)

    def expmap_transp(self: Any, x: Tensor, u: Tensor, v: Tensor, **options: Any) -> Any:
        """Returns `expmap(x, u)`, and v transported to that point."""
        y = self.expmap(x, u, **options)
        options.pop("project", None)
        return y, self.transp(x, y, v, **options)

    def retr_transp(self: Any, x: Tensor, u: Tensor, v: Tensor, **options: Any) -> Any:
        """Returns `retr(x, u)`, and v transported to that point."""
        y = self.retr(x, u, **options)
        return y, self.transp(x, y, v, **options)

    def transp_follow_expmap(self, x: Tensor, u: Tensor, v: Tensor, **options: Any) -> Any:
        """Returns only the transported vector of `expmap_transp`."""
        return self.expmap_transp(x, u, v, **options)[1]

    def transp_follow_retr(self, x: Tensor, u: Tensor, v: Tensor, **options: Any) -> Any:
        """Returns only the transported vector of `retr_transp`."""
        return self.retr_transp(x, u, v, **options)[1]

    def _check_shape(self, shape: tuple[int, ...], name: str) -> Verdict:
        fits = len(shape) >= (self.ndim or 0)
        return fits, None if fits else f"{name} needs at least {self.ndim} axes"

    def _check_point_on_manifold(self: Any, x: Tensor, **tolerances: float) -> Verdict:
        fits = torch.allclose(x, self.projx(x).to(x.dtype), **tolerances)
        return fits, None if fits else "x differs from its projection"

    def _check_vector_on_tangent(self: Any, x: Tensor, u: Tensor, **tolerances: float) -> Verdict:
        fits = torch.allclose(u, self.proju(x, u).to(u.dtype), **tolerances)
        return fits, None if fits else "u differs from its projection"

    def check_point(self, x: Tensor, *, explain: bool = False) -> Any:
        """Whether x has a valid shape for points. With `explain`, also returns the reason if
        not."""
        check_flags(Manifold.check_point, explain=explain)
        verdict = self._check_shape(x.shape, "x")
        return verdict if explain else verdict[0]

    def check_point_on_manifold(
        self, x: Tensor, *, explain: bool = False, atol: float = 1e-5, rtol: float = 1e-5
    ) -> Any:
        """Whether the points lie on the manifold."""
        check_flags(Manifold.check_point_on_manifold, explain=explain)
        verdict = self._check_shape(x.shape, "x")
        if verdict[0]:
            verdict = self._check_point_on_manifold(x, atol=atol, rtol=rtol)
        return verdict if explain else verdict[0]

    def check_vector_on_tangent(
        self, x: Tensor, u: Tensor, *, ok_point: bool = False, explain: bool = False, **given: float
    ) -> Any:
        """Whether u is tangent at x, within the tolerances `atol` and `rtol`."""
        check_flags(Manifold.check_vector_on_tangent, ok_point=ok_point, explain=explain)
        tolerances: dict[str, Any] = {"atol": 1e-5, "rtol": 1e-5} | given
        verdict: Verdict = True, None
        if not ok_point:
            verdict = self.check_point_on_manifold(x, explain=True, **tolerances)
        if verdict[0]:
            verdict = self._check_vector_on_tangent(x, u, **tolerances)
        return verdict if explain else verdict[0]

    def _require(self, verdict: Verdict) -> None:
        if not verdict[0]:
            raise InvalidArgument(f"[{type(self).__name__}] not on the manifold: {verdict[1]}")

    def _assert_check_shape(self, shape: tuple[int, ...], name: str) -> None:
        self._require(self._check_shape(shape, name))

    def assert_check_point(self, x: Tensor) -> None:
        """Raises `ValueError` unless `check_point` holds."""
        self._require(self.check_point(x, explain=True))

    def assert_check_point_on_manifold(self, x: Tensor, **tolerances: float) -> None:
        """Raises `ValueError` unless `check_point_on_manifold` holds."""
        self._require(self.check_point_on_manifold(x, explain=True, **tolerances))

    def assert_check_vector_on_tangent(self, x: Tensor, u: Tensor, **options: Any) -> None:
        """Raises `ValueError` unless `check_vector_on_tangent` holds."""
        self._require(self.check_vector_on_tangent(x, u, explain=True, **options))

    check_vector, assert_check_vector = check_point, assert_check_point


if "geoopt" in THEIRS:  # `ProductManifold` and `ismanifold` check for it
    THEIRS["geoopt"].Manifold.register(Manifold)
__getattr__ = fallback(__name__)
