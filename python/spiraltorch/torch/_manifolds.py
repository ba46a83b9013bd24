"""The ball and the hyperboloid for tensors of PyTorch."""

# mypy: disable-error-code="import-not-found, misc, untyped-decorator"

from __future__ import annotations

import math
import weakref
from typing import Any, ClassVar

import torch

from .. import _bridge, _core
from ._curvature import FIXED_CURVATURE, unrounded, unrounded_tensor
from ._formulas import LEAST_NORM
from ._loading import Loadable, is_stored, real_device
from ._operands import can_wait_for, checked
from ._operations import Rim, matvec, operate

# For each manifold: the list of missing keys of its latest load, which identifies that load, and
# the keys that the load lacked under each of the manifold's names.
_loads: Any = weakref.WeakKeyDictionary()


class Manifold(Loadable):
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
    _rim: Rim = None
    _own_buffer: torch.Tensor | None = None  # the one that stands for `_value`

    def __init__(self, curvature: float | torch.Tensor = -1.0, *, learnable: bool = False) -> None:
        super().__init__()
        if isinstance(curvature, torch.Tensor) and curvature.numel() != 1:
            raise _core.InvalidArgument(
                f"[{type(self).__name__}] curvature: got a tensor of shape "
                f"{tuple(curvature.shape)}, expected one number"
            )
        if isinstance(curvature, torch.Tensor) and curvature.is_meta:
            raise _core.InvalidArgument(
                f"[{type(self).__name__}] curvature: got a tensor on the meta device, which has no "
                "value, expected a number: pass learnable=True to train it"
            )
        value = curvature.item() if isinstance(curvature, torch.Tensor) else float(curvature)
        _bridge.space_of(self._rim, value)  # type: ignore[arg-type]  # checks both
        self._value = value
        self.given_curvature: torch.Tensor | None = None
        if learnable:
            self.log_curvature = torch.nn.Parameter(torch.tensor(math.log(-value)))
        elif isinstance(curvature, torch.Tensor):
            self.given_curvature = curvature
        self._was_meta = torch.empty(0).is_meta
        self._add_buffer()

    def _add_buffer(self) -> None:
        """Loaders that place one tensor at a time need a buffer for each key. The curvature is read
        from it only once it has been replaced, because `half()` rounds it and a GPU would have to
        be waited for."""
        if self._is_fixed() and FIXED_CURVATURE not in self._buffers:
            self._buffers[FIXED_CURVATURE] = torch.full((), self._value, device=real_device())
        if self._own_buffer is None:
            self._own_buffer = self._buffers.get(FIXED_CURVATURE)

    def __setstate__(self, state: dict[str, Any]) -> None:
        super().__setstate__(state)
        self._add_buffer()  # of pickles that have none

    def __setattr__(self, name: str, value: Any) -> None:
        if name != FIXED_CURVATURE or name not in self._buffers:
            super().__setattr__(name, value)
        elif is_stored(value) or (value.is_cpu and not self._was_meta):  # not uninitialised memory
            self._set_fixed(value)

    def _set_fixed(self, stored: torch.Tensor) -> None:
        value = unrounded(stored, self._value)
        _bridge.space_of(None, value)  # checks it
        self._value = value
        if self.given_curvature is not None:
            self.given_curvature.detach().fill_(value)
        buffer = self._buffers.get(FIXED_CURVATURE)
        if buffer is not None:
            self._renew_buffer(buffer, stored.device if buffer.is_meta else buffer.device)

    def _renew_buffer(self, like: torch.Tensor, device: torch.device) -> None:
        self._own_buffer = torch.full_like(like, self._value, device=device)
        self._buffers[FIXED_CURVATURE] = self._own_buffer

    def _apply(self, *arguments: Any, **options: Any) -> Any:
        """`to`, `half` and `to_empty` replace the buffer, but do not change the curvature."""
        before = self._buffers.get(FIXED_CURVATURE)
        if before is not None and before is not self._own_buffer and not before.is_meta:
            self._set_fixed(before)
        super()._apply(*arguments, **options)
        after = self._buffers.get(FIXED_CURVATURE)
        if after is not None and after is not self._own_buffer:
            self._renew_buffer(after, after.device)
        return self

    def _replaced_curvature(self, buffer: torch.Tensor) -> float | torch.Tensor | None:
        """That of a buffer which `functional_call`, an exporter or a loader has put in place; None
        if it is the manifold's own."""
        if buffer.is_meta:
            return None
        if buffer.requires_grad or not can_wait_for(buffer):
            return unrounded_tensor(buffer, self._value, self._own_buffer)
        value = unrounded(buffer, self._value)
        if value != self._value:
            _bridge.space_of(None, value)  # checks it
            return value
        if not buffer.is_cpu:  # wait for a GPU only once
            self._own_buffer = buffer
        return None

    @property
    def curvature(self) -> float | torch.Tensor:
        """A negative number; a tensor where it has a gradient."""
        if "log_curvature" in self._parameters:
            return -self.log_curvature.exp()
        buffer = self._buffers.get(FIXED_CURVATURE)
        if buffer is not None and buffer is not self._own_buffer:
            replaced = self._replaced_curvature(buffer)
            if replaced is not None:
                return replaced
        return self._value if self.given_curvature is None else self.given_curvature

    @property
    def fixed_curvature(self) -> torch.Tensor | None:
        """A curvature that is not trained, as the `state_dict` has it; else None."""
        if not self._is_fixed():
            return None
        return torch.tensor(float(self.curvature), dtype=torch.float64, device="cpu")

    def reset_parameters(self) -> None:
        """Sets a learnable curvature to its initial value."""
        if "log_curvature" in self._parameters:
            torch.nn.init.constant_(self.log_curvature, math.log(-self._value))

    def _curvature(self) -> float | torch.Tensor:
        return self.curvature

    def _step_rim(self) -> Rim:
        """Where an optimiser's step is clipped."""
        return self._rim

    def _is_fixed(self) -> bool:
        given = self.given_curvature
        return not self._parameters and (given is None or not given.requires_grad)

    def _save_to_state_dict(self, destination: Any, prefix: str, keep_vars: bool) -> None:
        super()._save_to_state_dict(destination, prefix, keep_vars)
        destination.pop(prefix + FIXED_CURVATURE, None)
        if self._is_fixed():
            destination[prefix + FIXED_CURVATURE] = self.fixed_curvature
        for name in () if keep_vars else self._parameters:
            _unshare(destination, prefix, name)

    # A traced copy of a module keeps the ignored methods if the module exports a method. Then
    # TorchScript also compiles the properties, so subclasses, which may have any, export none.
    __jit_unused_properties__ = ("curvature", "fixed_curvature", "_is_hf_initialized")

    @torch.jit.export
    def _exported(self) -> None:
        pass

    def __init_subclass__(cls, **options: Any) -> None:
        super().__init_subclass__(**options)
        if cls.__module__ != __name__:
            cls._exported = None  # type: ignore[assignment, unused-ignore]

    @torch.jit.ignore
    def _load_from_state_dict(self, state: Any, prefix: str, *rest: Any) -> None:
        if isinstance(self, torch.jit.ScriptModule):
            _load_into_trace(self, state, prefix, *rest)
            return
        key = prefix + FIXED_CURVATURE
        if self._is_fixed() and key in state:
            self._set_fixed(state.pop(key))
        missing, start = rest[2], len(rest[2])
        super()._load_from_state_dict(state, prefix, *rest)
        if key in missing[start:]:  # it was read above, or 0.2.0 did not store it
            missing.remove(key)

        # One key suffices for a shared manifold: `safetensors.torch.save_model` dropped the others.
        if _loads.get(self, [None])[0] is not missing:
            _loads[self] = missing, []
        lacking = _loads[self][1]
        lacking.append(missing[start:])
        if not all(lacking):
            excused = {key for keys in lacking for key in keys}
            missing[:] = [key for key in missing if key not in excused]

    def _rows(self, name: str, *operands: torch.Tensor) -> torch.Tensor:
        return operate(name, self._rim, self._curvature(), *operands)

    def _numbers(self, name: str, keepdim: bool, *operands: torch.Tensor) -> torch.Tensor:
        """An operation that gives a number for each row."""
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
        return self._numbers("squared_dist" if squared else "dist", keepdim, x, y)

    def dist_matrix(self, x: torch.Tensor, y: torch.Tensor | None = None) -> torch.Tensor:
        """Distances of all rows of a matrix x to all of y, or to each other."""
        return self._rows("dist_matrix", x, x if y is None else y)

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
        """The Riemannian gradient at x, from the gradient g by its coordinates."""
        return self._rows("egrad2rgrad", x, g)

    def geodesic(self, x: torch.Tensor, y: torch.Tensor, t: float | torch.Tensor) -> torch.Tensor:
        """The point at t of the geodesic from x (0) to y (1)."""
        try:
            return self._rows("geodesic", x, y, column("geodesic", t, x))
        except (TypeError, _core.InvalidArgument) as error:  # geoopt has t first
            error.args = (f"{error}. The order is geodesic(x, y, t)",)
            raise

    def conformal_factor(self, x: torch.Tensor, *, keepdim: bool = False) -> torch.Tensor:
        """The length of a vector at x, divided by that of its coordinates in the ball.

        `keepdim` keeps the last axis.
        """
        return self._numbers("conformal_factor", keepdim, x)

    def mobius_add(self, x: torch.Tensor, y: torch.Tensor) -> torch.Tensor:
        """x ⊕ y."""
        return self._rows("mobius_add", x, y)

    def mobius_scalar(self, t: float | torch.Tensor, x: torch.Tensor) -> torch.Tensor:
        """t ⊗ x."""
        return self._rows("mobius_scalar", column("mobius_scalar", t, x), x)

    def mobius_matvec(self, m: torch.Tensor, x: torch.Tensor) -> torch.Tensor:
        """m ⊗ x for a matrix m (outputs, inputs), as torch.nn.Linear has it."""
        if self._rim is not None:
            return matvec(self._rim, self._curvature(), m, x)
        m, x = checked("mobius_matvec", m), checked("mobius_matvec", x)
        result = self._rows("mobius_matvec", m.mT, x.reshape(-1, x.shape[-1]))
        return result.reshape(*x.shape[:-1], result.shape[-1])

    def gyromidpoint(self, x: torch.Tensor, weights: torch.Tensor | None = None) -> torch.Tensor:
        """The centroid of the rows of x. `weights` has a non-negative number for each."""
        x = checked("gyromidpoint", x)
        if weights is None:
            weights = x.new_ones(x.shape[0])
        return self._rows("gyromidpoint", x, checked("gyromidpoint", weights).reshape(-1, 1))[0]

    # What optimisers ask, by geoopt's names.

    def assert_check_point(self, x: torch.Tensor) -> None:
        """Accepts every finite x, because points outside are projected to the boundary."""

    def projx(self, x: torch.Tensor) -> torch.Tensor:
        """The name of geoopt for `project(x)`."""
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
        length = self.component_inner(x, u).clamp_min(LEAST_NORM**2).sqrt()
        return length if keepdim else length.squeeze(-1)

    def transp(self, x: torch.Tensor, y: torch.Tensor, v: torch.Tensor) -> torch.Tensor:
        """The name of geoopt for `parallel_transport(x, y, v)`."""
        return self.parallel_transport(x, y, v)

    def retr(self, x: torch.Tensor, u: torch.Tensor) -> torch.Tensor:
        """The retraction `expmap(x, u)`, which is exact."""
        return self._rows("expmap", x, u)

    def expmap_transp(
        self, x: torch.Tensor, u: torch.Tensor, v: torch.Tensor
    ) -> tuple[torch.Tensor, torch.Tensor]:
        """The point that u leads to from x, and v carried there."""
        y = self.retr(x, u)
        return y, self.parallel_transport(x, y, v)

    def retr_transp(
        self, x: torch.Tensor, u: torch.Tensor, v: torch.Tensor
    ) -> tuple[torch.Tensor, torch.Tensor]:
        """The same as `expmap_transp(x, u, v)`."""
        return self.expmap_transp(x, u, v)

    def extra_repr(self) -> str:
        curvature = self._curvature()
        if isinstance(curvature, torch.Tensor):
            return "..." if curvature.is_meta else f"{curvature.item():g}"
        return f"{curvature:g}"


def _load_into_trace(traced: Any, state: Any, prefix: str, *rest: Any) -> None:
    """A fixed curvature is a constant of the trace, so a state may omit it, but not change it."""
    key, buffer = prefix + FIXED_CURVATURE, getattr(traced, FIXED_CURVATURE, None)
    if buffer is not None:
        if key in state and unrounded(state[key], traced._value) != traced._value:
            rest[4].append(
                f"[load_state_dict] {key}: got {float(state[key]):g}, expected {traced._value:g}, "
                "which is a constant of the trace: load the state first, and trace again"
            )
        state = {**state, key: buffer}
    torch.nn.Module._load_from_state_dict(traced, state, prefix, *rest)


def _unshare(state: Any, prefix: str, name: str) -> None:
    """Replaces the previous entry of a shared parameter by a copy, because safetensors refuses keys
    that share memory. The last entry, which prevails in loading, is the parameter's own memory."""
    entry = state.get(prefix + name)
    if type(entry) is not torch.Tensor or entry.is_meta:
        return
    for key in reversed(state):
        other: Any = state[key] if key.endswith(name) and key != prefix + name else None
        if type(other) is torch.Tensor and other.device == entry.device and other.is_set_to(entry):
            state[key] = other.clone()
            return


def products(u: torch.Tensor, v: torch.Tensor | None) -> torch.Tensor:
    """u·v, or u², of each coordinate, in at least float32."""
    return u.to(torch.promote_types(u.dtype, torch.float32)) * (u if v is None else v)


def column(name: str, t: float | torch.Tensor, x: torch.Tensor) -> torch.Tensor:
    """A number for all rows, or one for each, as an operand beside x."""
    x = checked(name, x)
    if not isinstance(t, torch.Tensor):
        return x.new_full((1,), float(t))
    if t.ndim == 0 and t.is_cpu:  # PyTorch takes it beside tensors of any device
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


class Lorentz(Manifold):
    """The hyperboloid: (…, n + 1) tensors of points, time first.

    Gradients arrive in the columns of space: time follows from them. The Möbius operations and
    `gyromidpoint` go through the ball, and clip points at radius 12.2/√κ.
    """

    name: ClassVar[str] = "Lorentz"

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

        It cancels for tangent vectors beyond radius 7 in float32; `norm` and
        `component_inner` do not. `keepdim` keeps the last axis.
        """
        return minkowski(u, v, keepdim)

    def component_inner(
        self, x: torch.Tensor, u: torch.Tensor, v: torch.Tensor | None = None
    ) -> torch.Tensor:
        """`inner(x, u, v)` of tangent vectors, with the last axis kept.

        They are carried to the origin first, where space and time do not cancel.
        """
        origin = x.new_zeros(x.shape[-1])
        u, w = (w if w is None else self._rows("parallel_transport", x, origin, w) for w in (u, v))
        return products(u, w).sum(-1, keepdim=True)

    def proju(self, x: torch.Tensor, u: torch.Tensor) -> torch.Tensor:
        """The part of u that is tangent at x: ⟨x, u⟩ = 0 afterwards."""
        return tangent_part(x, u, self._curvature())


def minkowski(
    u: torch.Tensor, v: torch.Tensor | None, keepdim: bool, dim: int = -1
) -> torch.Tensor:
    """The Minkowski product along an axis that begins with time."""
    product = products(u, v)
    time, space = product.split((1, product.shape[dim] - 1), dim)
    result = space.sum(dim, keepdim=True) - time
    return result if keepdim else result.squeeze(dim)


def tangent_part(
    x: torch.Tensor, u: torch.Tensor, curvature: float | torch.Tensor, dim: int = -1
) -> torch.Tensor:
    """Far from the origin, rounding gives a tangent vector a large ⟨x, u⟩, which counts as 0."""
    normal = minkowski(x, u, True, dim)
    rounding = products(x.detach(), u.detach()).abs().sum(dim, keepdim=True)
    is_noise = normal.detach().abs() <= rounding * (4 * torch.finfo(normal.dtype).eps)
    return u - curvature * (normal - normal.detach() * is_noise) * x
