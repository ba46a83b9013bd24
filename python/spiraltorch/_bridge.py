"""Operations of the ball and the hyperboloid with their gradients, for other libraries'
autograd."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, NamedTuple

from ._core import (  # type: ignore[attr-defined]
    Lorentz,
    PoincareBall,
    Tensor,
    _set_grad_enabled,
    is_grad_enabled,
)

if TYPE_CHECKING:
    from collections.abc import Sequence

    Space = PoincareBall | Lorentz


class Operation(NamedTuple):
    """Describes how an operation scales with the unit of length: each operand and the result is
    multiplied by the given power of the unit. The derivative with respect to the curvature follows
    from this scaling."""

    operands: tuple[int, ...]
    result: int = 1
    is_number: bool = False  # one number for each row


OPERATIONS = {
    "conformal_factor": Operation((1,), 0, True),
    "dist": Operation((1, 1), 1, True),
    "dist_matrix": Operation((1, 1)),
    "egrad2rgrad": Operation((1, 0), 0),
    "expmap": Operation((1, 1)),
    "expmap0": Operation((1,)),
    "from_poincare": Operation((1,)),
    "geodesic": Operation((1, 1, 0)),
    "gyration": Operation((1, 1, 1)),
    "gyromidpoint": Operation((1, 0)),
    "logmap": Operation((1, 1)),
    "logmap0": Operation((1,)),
    "mobius_add": Operation((1, 1)),
    "mobius_matvec": Operation((0, 1)),
    "mobius_scalar": Operation((0, 1)),
    "parallel_transport": Operation((1, 1, 1)),
    "project": Operation((1,)),
    "squared_dist": Operation((1, 1), 2, True),
    "to_lorentz": Operation((1,)),
    "to_poincare": Operation((1,)),
}


def space_of(rim: float | None, curvature: float) -> Space:
    """Returns the Poincaré ball with this `rim`, or the hyperboloid if `rim` is None."""
    return Lorentz(curvature) if rim is None else PoincareBall(curvature, rim)


def space_in_pytorch(points: Any) -> tuple[bool, float, float] | None:
    """Returns (is on the hyperboloid, current curvature, rim) for a ManifoldParameter."""
    manifold, usual_rim = points.manifold, PoincareBall().rim()
    kinds = {kind.__name__ for kind in type(manifold).__mro__}
    if not hasattr(points, "detach") or kinds.isdisjoint(("PoincareBall", "Lorentz")):
        return None
    is_lorentz = "Lorentz" in kinds
    if hasattr(manifold, "_curvature"):
        curvature, rim = manifold._curvature(), manifold._rim
    else:  # a manifold of geoopt
        curvature, rim = -1 / manifold.k if is_lorentz else -manifold.c, None
    number = curvature.item() if hasattr(curvature, "item") else curvature
    return is_lorentz, number, rim if isinstance(rim, float) else usual_rim


def result_shape(name: str, operands: Sequence[Any]) -> tuple[int, int]:
    rows, width = operands[0].shape
    for x in operands[1:]:
        rows = x.shape[0] if rows == 1 else rows  # one row is repeated
    if name == "gyromidpoint":
        return 1, width
    if name == "mobius_scalar":
        return rows, operands[1].shape[1]
    if name == "mobius_matvec":  # the matrix does not act on the time coordinate
        matrix, x = operands
        return x.shape[0], width + x.shape[1] - matrix.shape[0]
    if name == "dist_matrix":
        return operands[0].shape[0], operands[1].shape[0]
    if OPERATIONS[name].is_number:
        return rows, 1
    return rows, width + {"from_poincare": 1, "to_lorentz": 1, "to_poincare": -1}.get(name, 0)


def run(space: Space, name: str, operands: Sequence[Tensor]) -> Tensor:
    if name == "squared_dist":
        x, y = operands
        return space.dist(x, y, squared=True, keepdim=True)
    options = {"keepdim": True} if OPERATIONS[name].is_number else {}
    result: Tensor = getattr(space, name)(*operands, **options)
    return result


def gradients(
    space: Space,
    name: str,
    operands: Sequence[Tensor],
    gradient: Tensor,
    wanted: Sequence[bool],
) -> list[Tensor | None]:
    """Returns the gradients with respect to the wanted operands."""
    for operand, is_wanted in zip(operands, wanted, strict=True):
        if is_wanted:
            operand.requires_grad_()
    before = is_grad_enabled()
    try:
        _set_grad_enabled(True)  # Track gradients for the other library, even under our `no_grad`.
        run(space, name, operands).backward(gradient)
    finally:
        _set_grad_enabled(before)
    return [x.grad if is_wanted else None for x, is_wanted in zip(operands, wanted, strict=True)]
