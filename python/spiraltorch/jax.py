"""Hyperbolic geometry inside JAX: operations that work under `grad`, `jit` and `vmap`."""

# mypy: disable-error-code="import-not-found, misc, no-untyped-call"

from __future__ import annotations

import functools
from collections.abc import Callable
from typing import Any, ClassVar

from . import _bridge, _core
from ._flags import check_flags

try:
    import jax
    import jax.numpy as jnp
    import numpy as np
except ImportError as _error:
    raise ImportError("[spiraltorch.jax] JAX: not found, install it: pip install jax") from _error

_ACROSS_ROWS = ("dist_matrix", "gyromidpoint")  # all other operations treat each row by itself


def _tensor(array: Any) -> _core.Tensor:
    return _core.Tensor.from_array(np.ascontiguousarray(array, dtype=np.float32))


def _space(kind: str, curvature: Any) -> _bridge.Space:
    space: _bridge.Space = getattr(_core, kind)(float(curvature))
    return space


def _call(
    name: str, compute: Callable[..., list[Any]], shapes: list[Any], curvature: Any, *matrices: Any
) -> Any:
    """Calls `compute(curvature, tensors)` as a JAX callback whose results have the given shapes.

    Under `jax.vmap` the arguments arrive with a leading axis for each mapping, of length 1 where
    they are not mapped. With one curvature, a row-wise operation folds those axes into its rows.
    """

    def callback(curvature: Any, *matrices: Any) -> Any:
        curvature, *arrays = map(np.asarray, (curvature, *matrices))
        mapped = np.broadcast_shapes(curvature.shape, *(x.shape[:-2] for x in arrays))
        arrays = [np.broadcast_to(x, mapped + x.shape[-2:]) for x in arrays]
        if curvature.size == 1 and name not in _ACROSS_ROWS:
            rows = [_tensor(x.reshape(-1, x.shape[-1])) for x in arrays]
            found = zip(compute(curvature.item(), rows), shapes, strict=True)
            return [np.asarray(result).reshape(mapped + shape) for result, shape in found]

        results = [np.empty(mapped + shape, np.float32) for shape in shapes]
        for index, own in np.ndenumerate(np.broadcast_to(curvature, mapped)):
            parts = compute(own, [_tensor(x[index]) for x in arrays])
            for result, part in zip(results, parts, strict=True):
                result[index] = np.asarray(part)
        return results

    described = [jax.ShapeDtypeStruct(shape, np.float32) for shape in shapes]
    return jax.pure_callback(callback, described, curvature, *matrices, vmap_method="expand_dims")


@functools.partial(jax.custom_vjp, nondiff_argnums=(0, 1))
def _apply(kind: str, name: str, curvature: Any, *operands: Any) -> Any:
    def value(curvature: float, tensors: list[_core.Tensor]) -> list[Any]:
        return [_bridge.run(_space(kind, curvature), name, tensors)]

    return _call(name, value, [_bridge.result_shape(name, operands)], curvature, *operands)[0]


def _forward(kind: str, name: str, curvature: Any, *operands: Any) -> tuple[Any, Any]:
    result = _apply(kind, name, curvature, *operands)
    return result, (curvature, operands, result)


def _backward(kind: str, name: str, saved: Any, arriving: Any) -> Any:
    curvature, operands, result = saved
    gradients = _gradients(kind, name, arriving, curvature, *operands)

    # The gradient with respect to the curvature follows from how the operation scales with length.
    # It is summed in JAX, so that `vmap` gives one per example and `jit` can drop it if unused.
    operation = _bridge.OPERATIONS[name]
    terms = [-operation.result * (arriving * result).sum(-1)]
    for power, operand, gradient in zip(operation.operands, operands, gradients, strict=True):
        if power:
            terms.append(power * (gradient * operand).sum(-1))
    if name in _ACROSS_ROWS:
        terms = [term.sum() for term in terms]
    return jnp.sum(sum(terms)) / (2 * curvature), *gradients


@functools.partial(jax.custom_vjp, nondiff_argnums=(0, 1))
def _gradients(kind: str, name: str, arriving: Any, curvature: Any, *operands: Any) -> Any:
    def value(curvature: float, tensors: list[_core.Tensor]) -> list[Any]:
        *own, by_result = tensors
        space = _space(kind, curvature)
        return _bridge.gradients(space, name, own, by_result, [True] * len(own))

    return _call(name, value, [x.shape for x in operands], curvature, *operands, arriving)


def _refuse(kind: str, name: str, *inputs: Any) -> Any:
    raise _core.Unsupported(
        f"[spiraltorch.jax] second derivative of {name}: got a gradient of a gradient, expected "
        "first derivatives: write this operation in JAX's own"
    )


_apply.defvjp(_forward, _backward)
_gradients.defvjp(_refuse, _refuse)


class Manifold:
    """Points along the last axis of float32 arrays; the other axes are broadcast. The curvature may
    be a number that JAX traces: gradients go through it too."""

    _kind: ClassVar[str]
    _time_columns: ClassVar[int] = 0

    def __init__(self, curvature: Any = -1.0) -> None:
        if jnp.ndim(curvature) != 0:
            raise _core.InvalidArgument(
                f"[{self._kind}] curvature: got an array of shape {jnp.shape(curvature)}, expected "
                "one number"
            )
        if not isinstance(curvature, jax.core.Tracer):
            _space(self._kind, curvature)  # raises for an invalid curvature
        self.curvature = curvature

    def _run(self, name: str, *operands: Any) -> Any:
        curvature = jnp.asarray(self.curvature, dtype=np.float32)
        return _apply(self._kind, name, curvature, *operands)

    def _points(self, name: str, *given: Any, axes: int | None = None) -> list[Any]:
        """Validates the points early, because JAX would wrap the core's errors in its own."""
        operands = [self._checked(name, x) for x in given]
        shapes = [x.shape for x in operands]
        fits = all(shape and shape[-1] == shapes[0][-1] for shape in shapes)
        if not fits or (axes is not None and any(len(shape) != axes for shape in shapes)):
            what = "matrices" if axes == 2 else "points along the last axis"
            raise _core.InvalidArgument(
                f"[{name}] operands: got shapes {', '.join(map(str, shapes))}, expected {what} of "
                "equally many coordinates"
            )
        return operands

    def _rows(self, name: str, *given: Any) -> Any:
        return self._broadcast(name, *self._points(name, *given))

    def _column(self, name: str, t: Any, x: Any) -> Any:
        """Converts `t`, a scalar or one number per point, to an operand that matches x."""
        t = self._checked(name, np.float32(t) if isinstance(t, int | float) else t)
        column = t[..., None] if t.ndim in (0, x.ndim - 1) else t
        if column.shape[-1] != 1:
            raise _core.InvalidArgument(
                f"[{name}] t: got shape {t.shape}, expected a number, or one for each point"
            )
        return column

    def _broadcast(self, name: str, *operands: Any) -> Any:
        leading = jnp.broadcast_shapes(*(x.shape[:-1] for x in operands))
        rows = [
            jnp.broadcast_to(x, (*leading, x.shape[-1])).reshape(-1, x.shape[-1]) for x in operands
        ]
        result = self._run(name, *rows)
        return result.reshape(*leading, result.shape[-1])

    @staticmethod
    def _checked(name: str, x: Any) -> Any:
        array = jnp.asarray(x)
        if array.dtype != np.float32:
            raise _core.DTypeError(f"[{name}] operand: got {array.dtype}, expected float32")
        return array

    def dist(self, x: Any, y: Any, squared: bool = False) -> Any:
        """Returns the distances between corresponding points of x and y, or with `squared` their
        squares."""
        check_flags(self.dist, squared=squared)
        return self._rows("squared_dist" if squared else "dist", x, y)[..., 0]

    def dist_matrix(self, x: Any, y: Any = None) -> Any:
        """Returns the distances between all rows of x and all rows of y, which defaults to x."""
        operands = self._points("dist_matrix", x, x if y is None else y, axes=2)
        return self._run("dist_matrix", *operands)

    def expmap(self, x: Any, v: Any) -> Any:
        """The exponential map: follows the tangent vectors v from the points x."""
        return self._rows("expmap", x, v)

    def logmap(self, x: Any, y: Any) -> Any:
        """The tangent vector at x that leads to y."""
        return self._rows("logmap", x, y)

    def expmap0(self, v: Any) -> Any:
        """The exponential map of the tangent vectors v at the origin."""
        return self._rows("expmap0", v)

    def logmap0(self, y: Any) -> Any:
        """The tangent vectors at the origin that lead to the points y."""
        return self._rows("logmap0", y)

    def project(self, x: Any) -> Any:
        """Projects each point of x to the nearest point of the manifold."""
        return self._rows("project", x)

    def parallel_transport(self, x: Any, y: Any, v: Any) -> Any:
        """Tangent vectors v at x, carried along the geodesic to y."""
        return self._rows("parallel_transport", x, y, v)

    def egrad2rgrad(self, x: Any, g: Any) -> Any:
        """Converts the Euclidean gradient g at x to the Riemannian gradient."""
        return self._rows("egrad2rgrad", x, g)

    def conformal_factor(self, x: Any) -> Any:
        """Returns the ratio of a vector's Riemannian norm at x to its Euclidean norm in the
        ball."""
        return self._rows("conformal_factor", x)[..., 0]

    def mobius_add(self, x: Any, y: Any) -> Any:
        """Returns the Möbius sum x ⊕ y."""
        return self._rows("mobius_add", x, y)

    def geodesic(self, x: Any, y: Any, t: Any) -> Any:
        """The point at fraction t along the geodesic from x (t = 0) to y (t = 1)."""
        x, y = self._points("geodesic", x, y)
        return self._broadcast("geodesic", x, y, self._column("geodesic", t, x))

    def mobius_scalar(self, t: Any, x: Any) -> Any:
        """Returns the Möbius scalar product t ⊗ x."""
        (x,) = self._points("mobius_scalar", x)
        return self._broadcast("mobius_scalar", self._column("mobius_scalar", t, x), x)

    def mobius_matvec(self, m: Any, x: Any) -> Any:
        """Returns m ⊗ x for a matrix m of shape (outputs, inputs), the transpose of the native
        layout."""
        m, (x,) = self._checked("mobius_matvec", m), self._points("mobius_matvec", x)
        inputs = x.shape[-1] - self._time_columns
        if m.shape[1:] != (inputs,):
            raise _core.InvalidArgument(
                f"[mobius_matvec] m: got shape {m.shape}, expected (outputs, {inputs})"
            )

        # Compose the maps as the core does, but multiply in JAX, so that each callback is row-wise.
        ball, on_sheet = PoincareBall(self.curvature), self._time_columns > 0
        tangent = ball.logmap0(self._rows("to_poincare", x) if on_sheet else x)
        image = ball.expmap0(jnp.matmul(tangent, m.T, precision="highest"))
        return self._rows("from_poincare", image) if on_sheet else image

    def gyromidpoint(self, x: Any, weights: Any = None) -> Any:
        """The centroid of the rows of x. `weights` has one non-negative number per row."""
        (x,) = self._points("gyromidpoint", x, axes=2)
        given = jnp.ones(len(x), np.float32) if weights is None else weights
        column = self._checked("gyromidpoint", given).reshape(-1, 1)
        if len(column) != len(x):
            raise _core.InvalidArgument(
                f"[gyromidpoint] weights: got {len(column)}, expected {len(x)}, one for each row"
            )
        return self._run("gyromidpoint", x, column)[0]


class PoincareBall(Manifold):
    """The Poincaré ball, for arrays of JAX."""

    _kind = "PoincareBall"

    def gyration(self, a: Any, b: Any, v: Any) -> Any:
        """The rotation gyr[a, b]v."""
        return self._rows("gyration", a, b, v)

    def to_lorentz(self, x: Any) -> Any:
        """Converts the points x to (…, n + 1) points of the hyperboloid, time first."""
        return self._rows("to_lorentz", x)


class Lorentz(Manifold):
    """The hyperboloid, for arrays of JAX: (…, n + 1) arrays, time first."""

    _kind = "Lorentz"
    _time_columns = 1

    def from_poincare(self, p: Any) -> Any:
        """Converts the (…, n) points p of the ball to points of the hyperboloid."""
        return self._rows("from_poincare", p)

    def to_poincare(self, x: Any) -> Any:
        """Converts the points x of the hyperboloid to (…, n) points of the ball."""
        return self._rows("to_poincare", x)


__all__ = ["Lorentz", "Manifold", "PoincareBall"]
