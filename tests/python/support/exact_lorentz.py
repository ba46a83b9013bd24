"""Operations of the hyperboloid of curvature -1, by their definitions in 120 digits.

    python tests/python/support/exact_lorentz.py     writes tests/golden/lorentz_far.json

Rows are lists of time and space; the time of points and tangent vectors is computed from space.
"""

import json
import math
import pathlib
import random
import struct
from decimal import Decimal, getcontext

getcontext().prec = 120
STEP = Decimal(10) ** -35
OPERANDS = {  # p: a point, v: a tangent vector at the first point, g: any row, t: a number
    "expmap": "pv",
    "logmap": "pp",
    "geodesic": "ppt",
    "parallel_transport": "ppv",
    "dist": "pp",
    "egrad2rgrad": "pg",
    "to_poincare_tangent": "pv",
}


def dot(x, y):
    return sum(a * b for a, b in zip(x, y, strict=True))


def combine(a, x, b, y):
    return [a * p + b * q for p, q in zip(x, y, strict=True)]


def point(row):
    return [(1 + dot(row[1:], row[1:])).sqrt(), *row[1:]]


def tangent(x, row):
    return [dot(x[1:], row[1:]) / x[0], *row[1:]]


def product(x, y):
    return dot(x, y) - 2 * x[0] * y[0]


def cosh(n):
    return (n.exp() + (-n).exp()) / 2


def sinh(n):
    return (n.exp() - (-n).exp()) / 2


def distance(x, y):
    c = -product(x, y)
    return (c + (c * c - 1).sqrt()).ln()


def expmap(x, v):
    x = point(x)
    v = tangent(x, v)
    n = product(v, v).sqrt()
    return combine(cosh(n), x, sinh(n) / n, v)


def logmap(x, y):
    x, y = point(x), point(y)
    d = distance(x, y)
    return combine(d / sinh(d), y, -d / sinh(d) * cosh(d), x)


def geodesic(x, y, t):
    x, y = point(x), point(y)
    d = distance(x, y)
    return combine(sinh((1 - t[0]) * d) / sinh(d), x, sinh(t[0] * d) / sinh(d), y)


def parallel_transport(x, y, v):
    x, y = point(x), point(y)
    v = tangent(x, v)
    k = product(y, v) / (1 - product(x, y))
    return [c + k * (a + b) for a, b, c in zip(x, y, v, strict=True)]


def dist(x, y):
    return [distance(point(x), point(y))]


def egrad2rgrad(x, g):
    x = point(x)
    h = [-g[0], *g[1:]]
    return combine(1, h, product(x, h), x)


def to_poincare_tangent(x, v):
    x = point(x)
    v = tangent(x, v)
    size = 1 + x[0]
    return [b / size - v[0] * a / size**2 for a, b in zip(x[1:], v[1:], strict=True)]


def value(name, operands):
    """The operation's result row for rows of floats."""
    return globals()[name](*[[Decimal(a) for a in row] for row in operands])


def gradients(name, operands, weights):
    """Of sum(weights * result), by central differences."""
    rows = [[Decimal(a) for a in row] for row in operands]
    weights = [Decimal(w) for w in weights]
    out = []
    for row in rows:
        by = []
        for j, at in enumerate(row):
            sides = []
            for row[j] in (at + STEP, at - STEP):
                sides.append(dot(globals()[name](*rows), weights))
            row[j] = at
            by.append(float((sides[0] - sides[1]) / (2 * STEP)))
        out.append(by)
    return out


def float32(x):
    return struct.unpack("f", struct.pack("f", x))[0]


def random_point(rng, radius, space):
    u = [rng.gauss(0, 1) for _ in range(space)]
    size = math.sinh(radius) / math.hypot(*u)
    return [0.0, *(float32(size * a) for a in u)]


def random_vector(rng, x, length):
    """`length` along the ray of x, towards or from the origin, and about 1 across."""
    r = math.hypot(*x[1:])
    unit = [a / r for a in x[1:]]
    across = [rng.gauss(0, 1) if len(unit) > 1 else 0.0 for _ in unit]
    left = dot(across, unit)
    along = rng.choice([-1, 1]) * length * math.hypot(1, r)
    return [0.0, *(float32(along * u + a - left * u) for a, u in zip(across, unit, strict=True))]


def random_operands(rng, name, radius, space):
    """Rows of an operation whose first point is `radius` from the origin."""
    ends = [radius, radius * rng.uniform(0.1, 1)]
    if OPERANDS[name].startswith("pp"):  # either may be the farther one
        rng.shuffle(ends)
    first = random_point(rng, ends[0], space)
    rows = []
    for kind in OPERANDS[name]:
        if kind == "p":
            rows.append(random_point(rng, ends[1], space) if rows else first)
        elif kind == "v":
            length = 0.9 * radius * rng.random()
            if name == "expmap":  # results stay within the margin
                length = min(length, 38.5 - radius)
            if space > 1:  # rounding turns longer ones away from the ray
                length = min(length, 2.0**22 / math.cosh(radius))
            rows.append(random_vector(rng, first, length))
        elif kind == "g":
            rows.append([float32(rng.gauss(0, 1)) for _ in first])
        else:
            rows.append([float32(rng.random())])
    return rows


def main():
    rng = random.Random(0)
    cases = []
    for name in OPERANDS:
        for radius in (1, 12, 20, 30, 38):
            for space in (1, 2, 5):
                rows = random_operands(rng, name, radius, space)
                result = [float(a) for a in value(name, rows)]
                weights = [float32(rng.gauss(0, 1)) for _ in result]
                cases.append(
                    {
                        "fn": name,
                        "radius": radius,
                        "operands": rows,
                        "expected": result,
                        "weights": weights,
                        "gradients": gradients(name, rows, weights),
                    }
                )
    path = pathlib.Path(__file__).resolve().parents[2] / "golden" / "lorentz_far.json"
    lines = ",\n".join(json.dumps(case) for case in cases)
    path.write_text('{"cases": [\n' + lines + "\n]}\n", encoding="utf-8")


if __name__ == "__main__":
    main()
