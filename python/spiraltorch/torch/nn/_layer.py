"""What all layers share: their manifold, and the checks of arguments and points."""

from __future__ import annotations

import numbers
from typing import TYPE_CHECKING, Any

import torch
from torch import Tensor
from torch.nn import functional

from ..._core import DTypeError, InvalidArgument
from .._curvature import CurvatureParameter
from .._fused.curvature import curvature_of
from .._fused.precision import HALF_TYPES, at_least_float32
from .._fused.route import Route, route_of
from .._launch.calls import are_readable, run
from .._loading import Loadable
from .._manifolds import Lorentz, Manifold, PoincareBall
from .._mix_ups import is_native_manifold, native_manifold_message, not_a_tensor
from .._modes import is_eager
from .._operands import last_sizes

if TYPE_CHECKING:
    from collections.abc import Callable

_TOLERANCE = 0.02  # the allowed distance from the manifold: a few bfloat16 rounding errors

# The default manifold for compiled functions, which cannot construct one. The constructor is
# skipped because it wraps PyTorch methods, which importing this module must not do.
_DEFAULT = Lorentz.__new__(Lorentz)
_DEFAULT._set_up_manifold(-1.0, learnable=False)


def checked_size(name: str, argument: str, size: Any, least: int = 1) -> int:
    """Returns `size`, after checking that it is an integer of at least `least`."""
    if isinstance(size, bool) or not isinstance(size, numbers.Integral) or int(size) < least:
        expected = "a positive integer" if least == 1 else f"an integer of at least {least}"
        raise InvalidArgument(f"[{name}] {argument}: got {size!r}, expected {expected}")
    return int(size)


def checked_positive(name: str, argument: str, value: Any) -> float:
    """Returns `value`, after checking that it is positive and finite."""
    if not isinstance(value, numbers.Real) or not 0 < float(value) < float("inf"):
        raise InvalidArgument(f"[{name}] {argument}: got {value!r}, expected a positive number")
    return float(value)


def checked_fraction(name: str, argument: str, value: Any) -> float:
    """Returns `value`, after checking that it is in [0, 1]."""
    if not isinstance(value, numbers.Real) or not 0 <= float(value) <= 1:
        raise InvalidArgument(f"[{name}] {argument}: got {value!r}, expected a number in [0, 1]")
    return float(value)


def checked_activation(name: str, activation: Any) -> Callable[[Tensor], Tensor]:
    """Returns a function, which may be given by its name."""
    is_name = activation in ("relu", "gelu")
    function: Callable[[Tensor], Tensor] = (
        getattr(functional, activation) if is_name else activation
    )
    if isinstance(function, Manifold):
        raise InvalidArgument(
            f"[{name}] activation: got a manifold, expected a function: pass it as manifold="
        )
    if not callable(function) or isinstance(function, type):
        raise InvalidArgument(
            f"[{name}] activation: got {activation!r}, expected 'relu', 'gelu' or a function"
        )
    return function


def checked_manifold(name: str, manifold: Any, *kinds: type[Manifold]) -> Manifold:
    """Checks that `manifold` is one of `kinds`. For None, returns the first kind at curvature
    −1."""
    if manifold is None:
        return _DEFAULT if kinds[0] is Lorentz and not is_eager() else kinds[0]()
    if not isinstance(manifold, kinds):
        found = f"{type(manifold).__module__}.{type(manifold).__name__}"
        expected = " or ".join(f"spiraltorch.torch.{kind.__name__}" for kind in kinds)
        if is_native_manifold(manifold):
            raise TypeError(native_manifold_message(name, manifold, expected))
        raise TypeError(f"[{name}] manifold: got {found}, expected {expected}")
    return manifold


def checked_features(name: str, argument: str, x: Any, axes: int = 1) -> Tensor:
    """Returns x, after checking that it is dense, and has floats and at least `axes` axes."""
    if not isinstance(x, Tensor):
        raise not_a_tensor(name, argument, x)
    if x.dtype not in (torch.float32, torch.float64, *HALF_TYPES):
        raise DTypeError(
            f"[{name}] {argument}: got {x.dtype}, expected a floating-point tensor (x.float())"
        )
    if x.layout is not torch.strided or x.is_nested:
        raise InvalidArgument(
            f"[{name}] {argument}: got a sparse or nested tensor, expected a dense one"
        )
    if x.ndim < axes:
        raise InvalidArgument(
            f"[{name}] {argument}: got shape {tuple(x.shape)}, expected at least {axes} axes"
        )
    return x


def checked_tensor(name: str, argument: str, x: Any, axes: int = 1) -> Tensor:
    """Like `checked_features`, but returns x in float32 or float64."""
    return at_least_float32(checked_features(name, argument, x, axes))


def check_broadcast(name: str, x: Tensor, y: Tensor) -> None:
    """Raises an error unless the shapes can be broadcast."""
    sizes = last_sizes(x.shape, y.shape)
    if not all(m == n or m == 1 or n == 1 for m, n in sizes):  # keeps dynamic sizes dynamic
        raise InvalidArgument(
            f"[{name}] points: got shapes {tuple(x.shape)} and {tuple(y.shape)}, expected shapes "
            "that can be broadcast"
        )


def _is_learnable(manifold: Manifold) -> bool:
    """Whether the curvature is trained, or was before it was frozen."""
    if any(p.requires_grad or type(p) is not CurvatureParameter for p in manifold.parameters()):
        return True
    if manifold._is_substituted():
        return True
    return getattr(manifold._curvature(), "requires_grad", False)


def check_curvature_is_loaded(name: str, x: Tensor, manifold: Manifold) -> None:
    """Raises an error if the curvature is still offloaded. Offloading restores a parameter only for
    its module's `forward`, which is never called on a manifold."""
    own = manifold._parameters
    if own and not x.is_meta and any(p is not None and p.is_meta for p in own.values()):
        raise InvalidArgument(
            f"[{name}] manifold: got a learnable curvature on the meta device, expected a value: "
            "load it, and when offloading a model, keep its manifolds on a real device"
        )


def _passes_kernel(x: Tensor, has_time: bool, kappa: float) -> bool:
    """Whether a kernel finds that these are points of the manifold, as it does for most inputs."""
    if has_time:
        return bool(
            x.shape[-1] > 1 and run("check", x, points=x, kappa=kappa, tolerance=_TOLERANCE)
        )
    return bool(run("largest_norm", x, rows=x) ** 2 * kappa <= (1 + _TOLERANCE) ** 2)


def on_manifold(name: str, argument: str, points: Tensor, manifold: Manifold) -> Tensor:
    """Returns the points, or raises an error if one is off the manifold. NaN and rows of zeros
    (padding) are accepted. A learnable curvature may have changed since points were stored, so they
    then need only lie within the light cone, or within twice the ball's radius."""
    check_curvature_is_loaded(name, points, manifold)
    with torch.no_grad():  # a checkpoint may recompute a call without this check
        curvature, x = manifold._curvature(), points.detach()
    radius = (-(curvature.item() if isinstance(curvature, Tensor) else curvature)) ** -0.5

    if isinstance(manifold, PoincareBall):
        norm = torch.linalg.vector_norm(x, dim=-1)
        if (norm > radius * (2 if _is_learnable(manifold) else 1 + _TOLERANCE)).any():
            raise InvalidArgument(
                f"[{name}] {argument}: got a point of norm {norm.nan_to_num().max():.4g}, expected "
                f"less than {radius:.4g}: map features into the ball with manifold.expmap0, and "
                "give all layers the same manifold"
            )
        return points

    # Most inputs pass this test, which has the fewest operations.
    time, norm = x[..., 0], torch.linalg.vector_norm(x[..., 1:], dim=-1)
    expected = torch.hypot(norm, norm.new_full((), radius))
    if not x.numel() or all(abs(r.item() - 1) <= _TOLERANCE for r in (time / expected).aminmax()):
        return points

    if _is_learnable(manifold):
        is_off = time < norm * (1 - _TOLERANCE)
    else:
        is_off = ((time - expected).abs() > expected * _TOLERANCE) & ((time != 0) | (norm != 0))
    if is_off.any():
        raise InvalidArgument(
            f"[{name}] {argument}: got a point with time {time[is_off][0]:.4g}, expected "
            f"{expected[is_off][0]:.4g} on the hyperboloid: make points with add_time or "
            "ClippedExpmap0, repair averaged points with manifold.project, and give all layers "
            "the same manifold"
        )
    # Layers that read only spatial coordinates would lose a NaN in the time.
    return points + 0 * x[..., :1] if time.isnan().any() else points


def checked_points(
    name: str, argument: str, points: Tensor, manifold: Manifold, route: Route
) -> Tensor:
    """Checks that a result of `checked_tensor` has points. Values are checked only if that does not
    wait for a GPU."""
    has_time, kappa = isinstance(manifold, Lorentz), route.curvature.value
    if route.gpu is None and route.reads(points) and _passes_kernel(points, has_time, kappa):
        return points
    if points.shape[-1] < 1 + has_time:
        raise InvalidArgument(
            f"[{name}] {argument}: got shape {tuple(points.shape)}, expected at least one spatial "
            "coordinate"
        )
    if points.is_cpu and route.may_wait:
        return on_manifold(name, argument, points, manifold)
    return points


class Layer(Loadable):
    """A module whose inputs are points of `manifold`."""

    def __init__(self, manifold: Any, *kinds: type[Manifold]) -> None:
        super().__init__()
        self._name = type(self).__name__
        self.manifold = checked_manifold(self._name, manifold, *kinds)
        self._checked_arguments: set[str] = set()

    def _manifold(self) -> Manifold:
        """Returns `manifold` without `Module.__getattr__`, whose overhead matters in small
        calls."""
        found: Any = self._modules.get("manifold")
        return self.manifold if found is None else found

    def _points_and_route(
        self, argument: str, x: Any, dim: int | None = None, axes: int = 1
    ) -> tuple[Tensor, Route]:
        """Begins a call: returns its first input as `_points` does, and its route."""
        manifold = self._manifold()
        route = route_of(x, curvature_of(manifold))

        # Most inputs on the CPU need only one kernel.
        if route.has_kernels and route.gpu is None and are_readable((x,), None) and not x.is_nested:
            has_time = isinstance(manifold, Lorentz)
            has_shape = x.ndim >= axes and (dim is None or x.shape[-1] == dim + has_time)
            if has_shape and _passes_kernel(x, has_time, route.curvature.value):
                return x, route
        return self._points(argument, x, route, dim, axes), route

    def _points(
        self, argument: str, x: Any, route: Route, dim: int | None = None, axes: int = 1
    ) -> Tensor:
        """Checks an input with `dim` spatial coordinates, and returns it in float32 or float64. On
        a GPU its values are checked in the first call only, because the host has to wait for
        them."""
        manifold = self._manifold()
        has_time = isinstance(manifold, Lorentz)
        x = checked_tensor(self._name, argument, x, axes)
        if dim is not None and x.shape[-1] != dim + has_time:
            parts = f" (time and {dim} of space)" if has_time else ""
            raise InvalidArgument(
                f"[{self._name}] {argument}: got shape {tuple(x.shape)}, expected "
                f"{dim + has_time} coordinates{parts} along the last axis"
            )
        if route.gpu is not None and argument in self._checked_arguments and x.shape[-1] > 1:
            return x
        points = checked_points(self._name, argument, x, manifold, route)
        is_on_gpu = not (points.is_cpu or points.is_meta)
        if is_on_gpu and route.may_wait and argument not in self._checked_arguments:
            points = on_manifold(self._name, argument, points, manifold)
            self._checked_arguments.add(argument)
        return points
