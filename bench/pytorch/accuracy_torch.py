"""Accuracy of spiraltorch.torch and of geoopt against mpmath, in values and gradients.

Usage: python bench/pytorch/accuracy_torch.py. Needs PyTorch, geoopt and mpmath.

A case is wrong if its gradient, distance or tangent vector is off by more than 1%, or if its point
is more than 0.01 from the exact one, beyond twice the error of rounding that to float32. All
operands are float32 numbers. geoopt's results are not projected. Cases whose exact result lies
beyond the largest radius of their model are left out.
"""

# mypy: disable-error-code="import-not-found, import-untyped"

from __future__ import annotations

import collections
import itertools
import math
from typing import TYPE_CHECKING, Any

import geoopt
import mpmath as mp
import torch

import spiraltorch.torch as hyperbolic

if TYPE_CHECKING:
    from collections.abc import Iterator

mp.mp.dps = 90
RADII = {"ball": (0.5, 3, 6, 9, 11.5), "hyperboloid": (0.5, 3, 6, 9, 12, 16)}
STEPS = (0.01, 0.5, 3, 10)
OPERATIONS = {"dist": "xy", "expmap": "xv", "logmap": "xy", "geodesic": "xy", "transport": "xyv"}
SHARE = 0.375  # of the geodesic
DIMENSION = 3


# The reference computes on the hyperboloid. Its operands are the ball's coordinates, or the
# hyperboloid's without time.


def dot(a: Any, b: Any) -> Any:
    return (a.T * b)[0]


def minkowski(a: Any, b: Any) -> Any:
    return dot(a, b) - 2 * a[0] * b[0]


def lift(model: str, x: Any) -> Any:
    space = x if model == "hyperboloid" else 2 * x / (1 - dot(x, x))
    return mp.matrix([mp.sqrt(1 + dot(space, space)), *space])


def lift_tangent(model: str, x: Any, v: Any) -> Any:
    if model == "ball":
        gap = 1 - dot(x, x)
        v = 2 * v / gap + 4 * dot(x, v) * x / gap**2
    point = lift(model, x)
    return mp.matrix([dot(point[1:, 0], v) / point[0], *v])


def lower(model: str, x: Any, v: Any = None) -> Any:
    """The coordinates of the point x, or of a tangent vector there."""
    if model == "hyperboloid":
        return (x if v is None else v)[1:, 0]
    if v is None:
        return x[1:, 0] / (1 + x[0])
    return v[1:, 0] / (1 + x[0]) - x[1:, 0] * v[0] / (1 + x[0]) ** 2


def exact(model: str, name: str, operands: list[Any]) -> Any:
    x = lift(model, operands[0])
    if name == "expmap":
        v = lift_tangent(model, *operands)
        length = mp.sqrt(minkowski(v, v))
        return lower(model, mp.cosh(length) * x + mp.sinh(length) / length * v)
    y = lift(model, operands[1])
    cosh = max(-minkowski(x, y), 1)
    d = mp.acosh(cosh)
    if name == "dist":
        return mp.matrix([d])
    if name == "logmap":
        return lower(model, x, d / mp.sinh(d) * (y - cosh * x))
    if name == "geodesic":
        return lower(model, (mp.sinh((1 - SHARE) * d) * x + mp.sinh(SHARE * d) * y) / mp.sinh(d))
    v = lift_tangent(model, operands[0], operands[2])
    return lower(model, y, v + minkowski(y, v) / (1 + cosh) * (x + y))


def exact_gradient(model: str, name: str, operands: list[Any], weights: Any) -> Any:
    """Of the weighted sum of the result, by finite differences far below float64's precision."""
    step, base, found = mp.mpf(10) ** -35, dot(exact(model, name, operands), weights), []
    for k, j in itertools.product(range(len(operands)), range(DIMENSION)):
        moved = [x.copy() for x in operands]
        moved[k][j] += step
        found.append((dot(exact(model, name, moved), weights) - base) / step)
    return mp.matrix(found)


def to_mp(x: torch.Tensor) -> Any:
    return mp.matrix(x.flatten().tolist())


def to_float32(x: Any) -> torch.Tensor:
    return torch.tensor([float(number) for number in x], dtype=torch.float32)


def cases(model: str) -> Iterator[dict[str, torch.Tensor]]:
    """A point x, a tangent vector v, and a point y at the distance of v's length."""
    for radius, length, _ in itertools.product(RADII[model], STEPS, range(5)):
        way = torch.nn.functional.normalize(torch.randn(DIMENSION), dim=0)
        x = way * (math.tanh(radius / 2) if model == "ball" else math.sinh(radius))
        point, vectors = lift(model, to_mp(x)), []
        for _ in "vy":
            u = mp.matrix([0, *torch.randn(DIMENSION).tolist()])
            origin = mp.matrix([1] + [0] * DIMENSION)
            carried = u + minkowski(point, u) / (1 + point[0]) * (origin + point)
            vectors.append(lower(model, point, carried * length / mp.norm(u)))
        y = to_float32(exact(model, "expmap", [to_mp(x), vectors[1]]))
        if is_inside(model, to_mp(y)) and not torch.equal(x, y):
            yield {"x": x, "y": y, "v": to_float32(vectors[0])}


def is_inside(model: str, x: Any) -> bool:
    radius = max(RADII[model]) + 0.5
    return bool(mp.norm(x) < (math.tanh(radius / 2) if model == "ball" else math.sinh(radius)))


def functions(model: str, library: str, dtype: torch.dtype) -> dict[str, Any]:
    if library == "SpiralTorch":
        space = hyperbolic.PoincareBall() if model == "ball" else hyperbolic.Lorentz()
        own = {name: getattr(space, name) for name in ("dist", "expmap", "logmap")}
        return own | {
            "geodesic": lambda x, y: space.geodesic(x, y, SHARE),
            "transport": space.parallel_transport,
        }
    module = (geoopt.manifolds.stereographic if model == "ball" else geoopt.manifolds.lorentz).math
    k = torch.tensor(-1.0 if model == "ball" else 1.0, dtype=dtype)
    return {
        "dist": lambda x, y: module.dist(x, y, k=k),
        "expmap": lambda x, v: module.expmap(x, v, k=k),
        "logmap": lambda x, y: module.logmap(x, y, k=k),
        "geodesic": lambda x, y: module.expmap(x, SHARE * module.logmap(x, y, k=k), k=k),
        "transport": lambda x, y, v: module.parallel_transport(x, y, v, k=k),
    }


def computed(model: str, name: str, function: Any, given: list[Any], weights: Any) -> list[Any]:
    """The result and its gradient."""
    operands = leaves = [x.clone().requires_grad_() for x in given]
    if model == "hyperboloid":
        time = (1 + leaves[0].square().sum()).sqrt()
        times = (
            (leaves[0] * x).sum() / time if role == "v" else (1 + x.square().sum()).sqrt()
            for role, x in zip(OPERATIONS[name], leaves, strict=True)
        )
        operands = [torch.cat((t[None], x)) for t, x in zip(times, leaves, strict=True)]
    result = function(*operands).flatten()[-DIMENSION:]
    gradients = torch.autograd.grad(result, leaves, weights.to(result))
    return [to_mp(result), to_mp(torch.cat(gradients))]


def is_right(model: str, name: str, found: list[Any], expected: list[Any]) -> bool:
    close = [mp.norm(a - b) <= 0.01 * mp.norm(b) for a, b in zip(found, expected, strict=True)]
    if name in ("expmap", "geodesic") and all(close):
        if model == "ball" and mp.norm(found[0]) >= 1:
            return False
        rounded = to_mp(to_float32(expected[0]))
        error, floor = (exact(model, "dist", [expected[0], x])[0] for x in (found[0], rounded))
        return bool(error <= 0.01 + 2 * floor)
    return all(close)


def main() -> None:
    torch.manual_seed(0)
    rows = list(itertools.product((torch.float32, torch.float64), ("SpiralTorch", "geoopt")))
    for model in RADII:
        count, wrong = 0, {row: collections.Counter[str]() for row in rows}
        for case, (name, roles) in itertools.product(cases(model), OPERATIONS.items()):
            operands = [to_mp(case[role]) for role in roles]
            value = exact(model, name, operands)
            if name == "expmap" and not is_inside(model, value):
                continue
            count, weights = count + 1, torch.randn(len(value))
            expected = [value, exact_gradient(model, name, operands, to_mp(weights))]
            for dtype, library in rows:
                function = functions(model, library, dtype)[name]
                found = computed(model, name, function, [case[r].to(dtype) for r in roles], weights)
                wrong[dtype, library][name] += not is_right(model, name, found, expected)
        for (dtype, library), names in wrong.items():
            print(f"{model}, {dtype}, {library}: {names.total()} of {count} wrong {dict(+names)}")


if __name__ == "__main__":
    main()
