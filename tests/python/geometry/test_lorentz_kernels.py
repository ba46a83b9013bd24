"""The hyperboloid's CPU kernel in both of its layouts: short rows are transposed, long ones not."""

import math
import os
import random
import subprocess
import sys

import exact_lorentz as exact
import pytest
from lorentz_calls import call, error

import spiraltorch as st


def results(name, cases, weights):
    """For each case, the result's row and the gradient by each operand."""
    result, operands = call(name, zip(*cases, strict=True))
    width = result.shape()[1]
    result.backward(st.Tensor.from_rows([row[:width] for row in weights]))
    return list(zip(result.tolist(), *(x.grad.tolist() for x in operands), strict=True))


def random_rows(rng, rows, cols):
    return [[exact.float32(rng.gauss(0, 1)) for _ in range(cols)] for _ in range(rows)]


@pytest.mark.parametrize("name", exact.OPERANDS)
def test_rows_agree_with_the_definitions(name):
    rng = random.Random(name)
    for space in (5, 27):
        cases = [exact.random_operands(rng, name, radius, space) for radius in (1, 12, 25)]
        weights = random_rows(rng, len(cases), space + 1)
        for rows, g, got in zip(cases, weights, results(name, cases, weights), strict=True):
            value = [float(a) for a in exact.value(name, rows)]
            right = [value, *exact.gradients(name, rows, g[: len(value)])]
            assert max(map(error, got, right)) < 3e-7


@pytest.mark.parametrize("space", [3, 23, 24, 33])
@pytest.mark.parametrize(
    ("name", "length", "slope"),
    [
        ("project", lambda s: s, lambda s: 1),
        ("expmap0", math.sinh, math.cosh),
        ("logmap0", math.asinh, lambda s: 1 / math.hypot(1, s)),
        (
            "to_poincare",
            lambda s: s / (1 + math.hypot(1, s)),
            lambda s: 1 / (1 + s * s + math.hypot(1, s)),
        ),
        (
            "from_poincare",
            lambda s: 2 * s / (1 - s * s),
            lambda s: 2 * (1 + s * s) / (1 - s * s) ** 2,
        ),
    ],
)
def test_maps_of_one_row_scale_it(name, length, slope, space):
    """Along the row the derivative is that of its length; across, the ratio of the lengths."""
    rng = random.Random(space)
    for size in (1e-12, 0.5, 0.999 if name == "from_poincare" else 30):
        x = exact.random_point(rng, math.asinh(size), space)[1:]
        (g,) = random_rows(rng, 1, space)
        time = [] if name == "from_poincare" else [0.0]
        weights = g if name == "to_poincare" else [0.0, *g]
        ((value, by),) = results(name, [[time + x]], [weights])
        s = math.hypot(*x)
        ratio = length(s) / s
        right = exact.combine(ratio, g, (slope(s) - ratio) * exact.dot(g, x) / s**2, x)
        assert error(value[-space:], [ratio * a for a in x]) < 2e-7
        assert error(by, time + right) < 2e-7


def test_transport_keeps_small_gradients_at_the_origin():
    rng = random.Random(0)
    rows = exact.random_operands(rng, "parallel_transport", 1e-12, 3)
    weights = [0.0, *random_rows(rng, 1, 3)[0]]
    ((_, *got),) = results("parallel_transport", [rows], [weights])
    assert max(map(error, got, exact.gradients("parallel_transport", rows, weights))) < 3e-7


@pytest.mark.parametrize("space", [3, 27])
@pytest.mark.parametrize("name", exact.OPERANDS)
def test_a_row_does_not_depend_on_its_neighbours(name, space):
    """So results do not depend on how threads divide the rows."""
    rng = random.Random(space)
    cases = [exact.random_operands(rng, name, rng.choice([0.1, 5, 30]), space) for _ in range(70)]
    cases[9][0][1] = 1e30  # beyond the margin
    cases[66][0][1:] = [0.0] * space
    weights = random_rows(rng, len(cases), space + 1)
    alone = [results(name, [rows], [g])[0] for rows, g in zip(cases, weights, strict=True)]
    assert results(name, cases, weights) == alone


def test_distances_of_points_beyond_the_margin():
    h = st.Lorentz()
    x = st.Tensor.from_rows([[0, 3e20, 4e20]])
    y = st.Tensor.from_rows([[0, 3e20, 4e20], [0, 6e20, 8e20], [0, 0, 0], [0, -8e30, 6e30]])
    right = [0, 0, 40, 80 - math.log(2)]
    for d in (h.dist(x, y), h.dist(y, x)):
        assert d.tolist() == pytest.approx(right, rel=1e-6)
    many = st.Tensor.randn(100, 4, 1) * 1e20
    assert h.dist(many, many).tolist() == [0.0] * 100


@pytest.mark.parametrize(("rows", "columns"), [(3, 70), (300, 3), (70, 65)])
def test_distance_matrices_of_every_shape(rows, columns):
    rng = random.Random(rows)
    x, y = random_rows(rng, rows, 4), random_rows(rng, columns, 4)
    weights = random_rows(rng, rows, columns)
    matrix, (a, b) = call("dist_matrix", [x, y])
    matrix.backward(st.Tensor.from_rows(weights))
    pairs = results("dist", [[p, q] for p in x for q in y], [[w] for row in weights for w in row])
    assert [d for row in matrix.tolist() for d in row] == [pair[0][0] for pair in pairs]
    by_x = [[pair[1] for pair in pairs[i * columns : (i + 1) * columns]] for i in range(rows)]
    by_y = [[pair[2] for pair in pairs[j::columns]] for j in range(columns)]
    for got, terms in zip(a.grad.tolist() + b.grad.tolist(), by_x + by_y, strict=True):
        assert got == pytest.approx([sum(c) for c in zip(*terms, strict=True)], abs=1e-4)


@pytest.mark.parametrize("radius", [1e-6, 1, 12, 25])
@pytest.mark.parametrize("space", [5, 27])
def test_gradients_of_distances_between_close_and_collinear_points(radius, space):
    rng = random.Random(space)
    x = exact.random_point(rng, radius, space)
    close = [exact.float32(a * (1 + 1e-6 * rng.gauss(0, 1))) for a in x]
    others = [close, [2 * a for a in x], [-a for a in x], [0.0] * len(x)]
    for y in others:
        right = [[float(exact.value("dist", [x, y])[0])], *exact.gradients("dist", [x, y], [1.0])]
        for name in ("dist", "dist_matrix"):
            assert max(map(error, results(name, [[x, y]], [[1.0]])[0], right)) < 3e-7


def test_gradients_of_distances_beyond_the_margin():
    """Two points at the largest radius are 80 + 2 log sin(angle / 2) apart."""
    x, y = [0, 5e20, 0], [0, 0, 1e19]
    for name in ("dist", "dist_matrix"):
        ((_, by_x, by_y),) = results(name, [[x, y]], [[1.0]])
        assert by_x == pytest.approx([0, 0, -1 / 5e20], rel=1e-6, abs=1e-30)
        assert by_y == pytest.approx([0, -1 / 1e19, 0], rel=1e-6, abs=1e-30)


@pytest.mark.parametrize("level", ["avx2", "sse4", "baseline"])
def test_narrower_instruction_sets(level):
    program = (
        "import test_lorentz_kernels as t\n"
        "for name in t.exact.OPERANDS: t.test_rows_agree_with_the_definitions(name)"
    )
    path = os.pathsep.join(sys.path)
    environment = {**os.environ, "SPIRALTORCH_SIMD": level, "PYTHONPATH": path}
    subprocess.run([sys.executable, "-c", program], env=environment, check=True)
