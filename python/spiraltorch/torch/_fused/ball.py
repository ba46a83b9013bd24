"""What the kernels of the ball's layers need to know about the ball."""

from __future__ import annotations

from typing import Any, NamedTuple

from torch import Tensor

from .._operations import Rim, operate, rim_for
from .curvature import Curvature

# The methods that the layers' formulas call, and that their kernels replace.
_OPERATIONS = frozenset((
    "_rows", "_run", "conformal_factor", "expmap", "expmap0", "gyromidpoint", "logmap", "logmap0",
    "mobius_add", "parallel_transport",
))  # fmt: skip


class Rims(NamedTuple):
    """The norms at curvature −1 to which a ball clips. They differ for geoopt's ball."""

    of_operands: Rim
    of_results: Rim  # the exponential maps clip both their operands and their results to it

    def arguments(self) -> dict[str, Any]:
        """Returns the rims for float32, as kernels read them."""
        limits: Any = [rim_for(rim, is_double=False) for rim in self]
        return {"rim": float(limits[0]), "result_rim": float(limits[1])}


def rims_of(ball: Any) -> Rims | None:
    """Returns the rims of a ball, or None if it overrides an operation that kernels replace."""
    kind, built_in = type(ball), ball._built_in_methods
    is_overridden = any(getattr(kind, name, None) is not built_in.get(name) for name in _OPERATIONS)
    if is_overridden or not _OPERATIONS.isdisjoint(ball.__dict__):
        return None
    return Rims(ball._rim, ball._step_rim())


class BallAt:
    """The operations of a built-in ball at the curvature of one call. A backward pass that is
    recorded evaluates a layer's formula with them, since the ball's curvature may have changed."""

    def __init__(self, rims: Rims, curvature: Curvature) -> None:
        self._rim, self._result_rim, self._value = *rims, -curvature.kappa

    def _curvature(self) -> Any:
        return self._value

    def _rows(self, name: str, *operands: Tensor) -> Tensor:
        return operate(name, self._rim, self._value, *operands)

    def conformal_factor(self, x: Tensor) -> Tensor:
        return self._rows("conformal_factor", x).squeeze(-1)

    def expmap(self, x: Tensor, v: Tensor) -> Tensor:
        return operate("expmap", self._result_rim, self._value, x, v)

    def expmap0(self, v: Tensor) -> Tensor:
        return operate("expmap0", self._result_rim, self._value, v)

    def gyromidpoint(self, x: Tensor) -> Tensor:
        return self._rows("gyromidpoint", x, x.new_ones(len(x), 1))[0]

    def logmap(self, x: Tensor, y: Tensor) -> Tensor:
        return self._rows("logmap", x, y)

    def logmap0(self, y: Tensor) -> Tensor:
        return self._rows("logmap0", y)

    def mobius_add(self, x: Tensor, y: Tensor) -> Tensor:
        return self._rows("mobius_add", x, y)

    def parallel_transport(self, x: Tensor, y: Tensor, v: Tensor) -> Tensor:
        return self._rows("parallel_transport", x, y, v)
