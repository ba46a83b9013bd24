"""What the ball and the hyperboloid share.

Their operations need only `_curvature`, and call no public method. So they serve the functions of
`math` too, and a subclass that overrides one of them changes no other.
"""

from __future__ import annotations

import functools
import inspect
from typing import TYPE_CHECKING, Any

import torch
from torch import Tensor

from ...._core import InvalidArgument, Unsupported
from ...._flags import check_flags
from ... import _manifolds
from ..._curvature import CurvatureParameter, constant
from ..._formulas import is_readable
from ..._loading import real_device
from ..._operations import Rim, operate
from ..._wrappers import wrap_for_manifolds
from .._borrowed import THEIRS, borrowed, without_geoopt
from .base import Manifold

if TYPE_CHECKING:
    from collections.abc import Callable


def along(dim: int, function: Callable[..., Tensor], *operands: Tensor) -> Tensor:
    """Applies a function that expects coordinates on the last axis to points along `dim`."""
    axes = max(x.ndim for x in operands)
    if dim in (-1, axes - 1):
        return function(*operands)
    moved = (x[(None,) * (axes - x.ndim)].movedim(dim, -1) for x in operands)
    return function(*moved).movedim(-1, dim)


class Operations:
    """geoopt's methods that are one kernel in both models."""

    _rim: Rim = None
    _projected_rim: Rim = None
    _curvature: Callable[[], float | Tensor]

    def _run(self, name: str, dim: int, *operands: Tensor, project: bool = False) -> Tensor:
        rim, curvature = self._projected_rim if project else self._rim, self._curvature()
        if dim == -1:
            return operate(name, rim, curvature, *operands)
        return along(dim, lambda *moved: operate(name, rim, curvature, *moved), *operands)

    def _number(self, name: str, dim: int, keepdim: bool, *operands: Tensor) -> Tensor:
        result = self._run(name, dim, *operands)
        return result if keepdim else result.squeeze(dim)

    def _origin(self, x: Tensor, dim: int) -> Tensor:
        shape = [1] * x.ndim
        shape[dim] = x.shape[dim]
        return x.new_zeros(shape)  # the time coordinate is recomputed later

    def _step_rim(self) -> Rim:
        return self._projected_rim

    def dist(
        self, x: Tensor, y: Tensor, squared: bool = False, *, keepdim: bool = False, dim: int = -1
    ) -> Tensor:
        """The distance."""
        check_flags(Operations.dist, squared=squared)
        return self._number("squared_dist" if squared else "dist", dim, keepdim, x, y)

    def dist0(self, x: Tensor, *, dim: int = -1, keepdim: bool = False) -> Tensor:
        """The distance from the origin."""
        return self._number("dist", dim, keepdim, x, self._origin(x, dim))

    def logmap(self, x: Tensor, y: Tensor, *, dim: int = -1) -> Tensor:
        """The tangent vector at x that leads to y."""
        return self._run("logmap", dim, x, y)

    def logmap0(self, x: Any = None, *, y: Any = None, dim: int = -1) -> Tensor:
        """The tangent vector at the origin that leads to a point, which geoopt calls x or y."""
        return self._run("logmap0", dim, y if x is None else x)

    def projx(self, x: Tensor, *, dim: int = -1) -> Tensor:
        """Each point, or the nearest one of the manifold."""
        return self._run("project", dim, x, project=True)

    def egrad2rgrad(self, x: Tensor, u: Tensor, *, dim: int = -1) -> Tensor:
        """The Riemannian gradient."""
        return self._run("egrad2rgrad", dim, x, u)

    def transp(self, x: Tensor, y: Tensor, v: Tensor, *, dim: int = -1) -> Tensor:
        """Parallel transport of v along the geodesic from x to y."""
        return self._run("parallel_transport", dim, x, y, v)

    def transp0(self, y: Tensor, u: Tensor, *, dim: int = -1) -> Tensor:
        """Parallel transport of u from the origin to y."""
        return self._run("parallel_transport", dim, self._origin(y, dim), y, u)

    def transp0back(self, y: Any = None, u: Any = None, *, x: Any = None, dim: int = -1) -> Tensor:
        """Parallel transport of u to the origin from a point, which geoopt calls x or y."""
        y = x if y is None else y
        return self._run("parallel_transport", dim, y, self._origin(y, dim), u)

    project = projx


class _Curvature:
    """A negative number, or a tensor. Unlike a property, it lets a subclass assign the name."""

    def __get__(self, manifold: Any, kind: Any = None) -> Any:
        return self if manifold is None else manifold._curvature()


class Hyperbolic(Manifold, _manifolds.Manifold):
    """A manifold whose curvature is one parameter, named `_stored`, as in geoopt's checkpoints."""

    ndim, reversible = 1, False
    curvature: Any = _Curvature()
    _stored: str
    _initial: float | None = None  # `_stored`'s initial value; None if from the meta device

    def __init__(self, **options: Any) -> None:
        wrap_for_manifolds()
        super().__init__(**options)

    def _store(self, value: Tensor, learnable: bool, is_shared: bool = False) -> None:
        check_flags(type(self), learnable=learnable)
        # Do not cache a value that shares memory with a GPU tensor, which may change unnoticed.
        kind = (
            torch.nn.Parameter if learnable or (is_shared and value.is_cuda) else CurvatureParameter
        )
        self.register_parameter(self._stored, kind(value.detach(), learnable))
        self._initial = None if value.is_meta else value.item()

    def reset_parameters(self) -> None:
        """Sets a learnable curvature, or one that a loader left out, to its initial value."""
        stored = getattr(self, self._stored)
        if self._initial is not None and (stored.requires_grad or self._was_meta):
            torch.nn.init.constant_(stored, self._initial)
        elif self._was_meta and not stored.is_meta:
            raise InvalidArgument(
                f"[{type(self).__name__}] the curvature was a tensor on the meta device, and has "
                "no initial value: pass a number"
            )

    def _given(self, name: str, value: float | Tensor) -> Tensor:
        number = (
            value if isinstance(value, Tensor) else torch.as_tensor(value, device=real_device())
        )
        if number.numel() != 1 or not (number.is_meta or 1e-12 <= number.item() <= 1e12):
            raise InvalidArgument(
                f"[{type(self).__name__}] {name}: got {value}, expected one number in [1e-12, 1e12]"
            )
        return number if number.is_floating_point() else number.to(torch.get_default_dtype())

    def _is_fixed(self) -> bool:
        return False  # the parameter is in the `state_dict` in any case

    def _load_from_state_dict(self, state: Any, prefix: str, *rest: Any) -> None:
        """Also loads states of 0.2.0, which lack a fixed curvature and store a hyperboloid's
        learnable curvature as a logarithm."""
        key, stored = prefix + self._stored, getattr(self, self._stored)
        if self._stored == "k" and prefix + "log_curvature" in state:
            state[key] = (-state.pop(prefix + "log_curvature")).exp()
        elif not stored.requires_grad:
            state.setdefault(key, stored)
        super()._load_from_state_dict(state, prefix, *rest)

    def __setstate__(self, state: dict[str, Any]) -> None:
        """Migrates the curvature in a pickle of 0.2.0."""
        curvature, _ = state.pop("_value", None), state.pop("_rim", None)
        super().__setstate__(state)
        if curvature is not None and self._stored not in self._parameters:
            logarithm = self._parameters.pop("log_curvature", None)
            curvature = curvature if logarithm is None else -logarithm.exp().item()
            self._set_curvature(curvature, logarithm is not None)
            if logarithm is not None:  # an optimiser in the same pickle holds this object
                logarithm.data = self.k.data.to(logarithm)
                self.k: Tensor = logarithm


def check_method_flags(kind: type) -> None:
    """Makes each public method of a manifold check its Boolean keywords."""
    for name, method in inspect.getmembers(kind, inspect.isfunction):
        if name[0] != "_" and not hasattr(torch.nn.Module, name) and _flags_of(method):
            setattr(kind, name, _with_checked_flags(method))


def _flags_of(method: Any) -> list[str]:
    """The names of a method's Boolean parameters that are given by keyword only."""
    return [name for name, value in (method.__kwdefaults__ or {}).items() if type(value) is bool]


def _check_options(method: Any, flags: list[str], options: dict[str, Any]) -> None:
    for flag in flags:
        if flag in options:
            check_flags(method, **{flag: options[flag]})


def _with_checked_flags(method: Any) -> Any:
    flags = _flags_of(method)

    @functools.wraps(method)
    def checked(*operands: Any, **options: Any) -> Any:
        _check_options(method, flags, options)
        return method(*operands, **options)

    return checked


def _has_sign(k: float | Tensor, sign: int) -> bool:
    """Whether the curvature has this sign; True if the value cannot be read."""
    if isinstance(k, Tensor):
        return not is_readable(k) or k.item() * sign > 0
    return k * sign > 0


def function_of(space: Any, module: str, name: str, method: Any, **renamed: str) -> Any:
    """Wraps a method as a function of a `math` module, whose argument `k` constructs `space`. Calls
    with a non-hyperbolic `k` or several values go to geoopt. `renamed` gives the method's
    keywords."""
    flags = _flags_of(method)

    def function(*operands: Any, k: Any, **options: Any) -> Any:
        is_one = not isinstance(k, Tensor) or k.numel() == 1
        value = constant(k) if is_one else None
        if not is_one or not _has_sign(k if value is None else value, space.sign):
            if not THEIRS:
                remedy = without_geoopt("install it")
                raise Unsupported(f"[{name}] k: got {k}, which needs geoopt itself: {remedy}")
            return borrowed(module, name)(*operands, k=k, **options)
        if renamed and options:
            options = {renamed.get(key, key): given for key, given in options.items()}
        _check_options(method, flags, options)
        return method(space(k if value is None else value), *operands, **options)

    function.__name__ = function.__qualname__ = name
    function.__module__, function.__doc__ = module, method.__doc__
    return function
