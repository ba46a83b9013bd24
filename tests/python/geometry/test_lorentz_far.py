"""The hyperboloid's operations far from the origin, against their definitions in 120 digits."""

import math
import random

import exact_lorentz as exact
import pytest
from lorentz_calls import call, error

import spiraltorch as st


def worst_values(name, operands, device="cpu"):
    result, _ = call(name, zip(*operands, strict=True), device)
    return max(
        error(got, [float(a) for a in exact.value(name, rows)])
        for got, rows in zip(result.tolist(), operands, strict=True)
    )


def issue_cases(rng, radius):
    """Ends of geodesics, steps towards the origin in one column, long vectors along the ray."""
    x = exact.random_point(rng, radius, 3)
    length = 0.9 * radius * rng.random()
    line = [0.0, exact.float32(math.sinh(radius))]
    step = [0.0, exact.float32(-length * math.hypot(1, line[1]))]
    y = exact.random_point(rng, radius * rng.random(), 3)
    return {
        "geodesic": [x, exact.random_point(rng, radius, 3), [1.0]],
        "expmap": [line, step],
        "parallel_transport": [x, y, exact.random_vector(rng, x, length)],
    }


@pytest.mark.parametrize("radius", [3.9, 8, 10, 12, 13.8, 15, 17, 18, 20, 30, 38])
def test_far_points_lose_nothing(radius):
    rng = random.Random(radius)
    cases = [issue_cases(rng, radius) for _ in range(200)]
    for name in cases[0]:
        assert worst_values(name, [case[name] for case in cases]) < 2e-7, name


@pytest.mark.parametrize("name", exact.OPERANDS)
def test_values_and_gradients_agree_with_the_definitions(name):
    rng = random.Random(name)
    for radius in (1, 3.9, 9.9, 12, 20, 30):
        for space in (1, 3):
            cases = [exact.random_operands(rng, name, radius, space) for _ in range(10)]
            result, operands = call(name, zip(*cases, strict=True))
            weights = [[exact.float32(rng.gauss(0, 1)) for _ in row] for row in result.tolist()]
            result.backward(st.Tensor.from_rows(weights))
            for i, (rows, got) in enumerate(zip(cases, result.tolist(), strict=True)):
                right = [float(a) for a in exact.value(name, rows)]
                assert error(got, right) < 2e-7, (radius, rows)
                for x, by in zip(operands, exact.gradients(name, rows, weights[i]), strict=True):
                    assert error(x.grad.tolist()[i], by) < 3e-7, (radius, rows, by)


def test_values_on_a_device(wgpu):
    rng = random.Random(3)
    for name in exact.OPERANDS:
        cases = [exact.random_operands(rng, name, r, 3) for r in (1, 12, 20, 30, 38) for _ in "abc"]
        assert worst_values(name, cases, wgpu) < 1e-6, name


def test_multiples_of_a_point():
    h = st.Lorentz()
    for radius in (8, 16, 32):
        row = exact.random_point(random.Random(radius), radius, 3)
        x = h.project(st.Tensor.from_rows([row]))
        half = h.project(x * 0.5)
        r = math.hypot(*row)
        assert h.dist(x, half).item() == pytest.approx(math.asinh(r) - math.asinh(r / 2), rel=1e-6)
        assert h.geodesic(x, half, 1.0).tolist() == half.tolist()
        assert h.geodesic(x, half, 0.0).tolist() == x.tolist()
        assert h.expmap(x, x * 0.0).tolist() == x.tolist()
        origin = pytest.approx([1, 0, 0, 0], abs=1e-3)
        assert h.expmap(x, x * -radius).tolist()[0] == origin
        assert h.geodesic(x, x * -1.0, 0.5).tolist()[0] == origin


def test_results_lie_on_the_hyperboloid():
    h, rng = st.Lorentz(), random.Random(1)
    for radius in (1, 12, 30):
        x, y, t = (
            list(c)
            for c in zip(
                *[exact.random_operands(rng, "geodesic", radius, 2) for _ in range(50)], strict=True
            )
        )
        for row in h.geodesic(*map(st.Tensor.from_rows, (x, y, t))).tolist():
            assert row[0] == pytest.approx(math.hypot(1, *row[1:]), rel=1e-6)


@pytest.mark.parametrize("name", exact.OPERANDS)
def test_non_finite_values_propagate(name, request):
    for device in ("cpu", request.getfixturevalue("wgpu")):
        operands = [list(row) for row in exact.random_operands(random.Random(1), name, 1, 2)]
        operands[-1][-1] = math.nan
        result, rows = call(name, [[row] for row in operands], device)
        assert all(math.isnan(a) for a in result.tolist()[0])
        result.sum().backward()
        assert all(math.isnan(a) for a in rows[0].grad.tolist()[0][1:])
