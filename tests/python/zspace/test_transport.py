"""Barycenters by transport, against NumPy."""

import math
import re

import numpy as np
import pytest
from transport_reference import least_energy, transport_cost

import spiraltorch as st
from spiraltorch import Tensor


def corners(low, high, n=32):
    grid = np.zeros((n, n), "f4")
    grid[4, 4], grid[n - 5, n - 5] = low, high
    return Tensor.from_array(grid)


@pytest.mark.parametrize("low", [0.2, 0.45, 0.499])
def test_mass_moves_between_shapes_that_lie_apart(low):
    ends = [corners(0.5, 0.5), corners(low, 1 - low)]
    got = np.asarray(st.z_space_barycenter(ends, mode="transport")["density"])
    assert got[4, 4] == pytest.approx(low, abs=1e-3)
    assert got[15:17, 15:17].sum() == pytest.approx(0.5 - low, abs=1e-3)
    assert got[27, 27] == pytest.approx(0.5, abs=1e-3)
    road = st.SpiralSession(device="cpu").barycenter(ends, [0, 1], mode="transport")
    left = 23 * (1 - np.arange(5) / 4)  # mass between two cells is shared, which adds variance
    want = (0.5 - low) * 2 * (left**2 + left % 1 * (1 - left % 1))
    energies = [stage.kl_energy for stage in road.intermediates()]
    assert energies == pytest.approx(list(want), rel=1e-3)


@pytest.mark.parametrize("power", [1, 8])
@pytest.mark.parametrize("seed", range(3))
def test_transport_cost_equals_that_of_a_linear_program(seed, power):
    random = np.random.default_rng(seed)
    a, b = (random.random((5, 6)).astype("f4") ** power for _ in "ab")
    places = np.array([(i, j) for i in range(5) for j in range(6)], "f4")
    want = transport_cost(a.ravel() / a.sum(dtype="f8"), b.ravel() / b.sum(dtype="f8"), places)
    session = st.SpiralSession(device="cpu")
    on_grid = session.barycenter([Tensor.from_array(x) for x in (a, b)], [0, 1], mode="transport")
    assert on_grid.intermediates()[0].kl_energy == pytest.approx(want, rel=0.02)
    rows = [Tensor.from_array(x.reshape(1, -1)) for x in (a, b)]
    placed = session.barycenter(rows, [0, 1], mode="transport", positions=Tensor.from_array(places))
    assert placed.intermediates()[0].kl_energy == pytest.approx(want, rel=0.02)


def test_transport_cost_between_two_pairs_of_positions():
    places = Tensor(4, 1, [0, 0.01, 1, 1.01])
    ends = [Tensor(1, 4, [0.25] * 4), Tensor(1, 4, [0.1, 0.1, 0.4, 0.4])]
    session = st.SpiralSession(device="cpu")
    road = session.barycenter(ends, [0, 1], mode="transport", positions=places)
    want = transport_cost(np.full(4, 0.25), np.array([0.1, 0.1, 0.4, 0.4]), places.tolist())
    assert road.intermediates()[0].kl_energy == pytest.approx(want, rel=1e-3)


@pytest.mark.parametrize("count", [2, 3])
def test_products_have_the_product_of_the_rows_barycenters(count):
    random = np.random.default_rng(count)
    i = np.arange(24)
    rows, cols = (
        [
            sum(
                np.exp(-((i - at) ** 2) / 8) * share
                for at, share in zip((5, 17), random.random(2), strict=True)
            )
            for _ in range(count)
        ]
        for _ in "rc"
    )

    def mean(densities):
        found = st.z_space_barycenter(
            [Tensor.from_array(d.astype("f4")[None]) for d in densities], mode="transport"
        )
        return np.asarray(found["density"])[0], found["kl_energy"]

    grids = [
        Tensor.from_array(np.outer(r, c).astype("f4")) for r, c in zip(rows, cols, strict=True)
    ]
    got = st.z_space_barycenter(grids, mode="transport")
    (down, first), (across, second) = mean(rows), mean(cols)
    assert np.abs(np.asarray(got["density"]) - np.outer(down, across)).sum() < 0.2
    assert got["kl_energy"] == pytest.approx(first + second, rel=0.05)


def test_heat_maps_of_large_grids(tmp_path):
    session = st.SpiralSession(device="cpu")
    even = Tensor.ones(65, 65)
    session.barycenter([even, even]).view(tmp_path / "even.svg")
    shades = re.findall(r'crispEdges" fill="(#\w+)"', (tmp_path / "even.svg").read_text("utf-8"))
    assert len(set(shades)) == 5  # one for each stage
    top, bottom = ([float(i == at) for i in range(400)] for at in (100, 300))
    ends = [Tensor(2, 200, top), Tensor(2, 200, bottom)]
    session.barycenter(ends, [0, 1], mode="transport").view(tmp_path / "long.svg")
    drawn = (tmp_path / "long.svg").read_text("utf-8")
    heights = re.findall(r'<rect[^>]* y="([\d.]+)"[^>]*crispEdges', drawn)
    assert float(heights[-1]) - float(heights[0]) == pytest.approx(8)


def quantiles(density, t):
    """The quantile function of cells that are evenly filled intervals."""
    share = density / density.sum()
    edges = np.arange(len(share) + 1) - 0.5
    cumulated = np.concatenate([[0], np.cumsum(share)])
    kept = np.concatenate([[True], np.diff(cumulated) > 0])
    return np.interp(t, cumulated[kept], edges[kept])


@pytest.mark.parametrize("seed", range(6))
def test_a_row_of_cells_is_solved_exactly(seed):
    random = np.random.default_rng(seed)
    n, m = int(random.integers(5, 90)), int(random.integers(2, 5))
    densities = random.random((m, n)).astype("f4") ** 5 + np.float32(1e-4)
    weights = random.random(m)
    got = st.z_space_barycenter(
        [Tensor.from_array(d[None]) for d in densities], list(weights), mode="transport"
    )
    t = (np.arange(400_000) + 0.5) / 400_000
    each = np.array([quantiles(d.astype("f8"), t) for d in densities])
    mean = weights @ each / weights.sum()
    want = np.histogram(mean, np.arange(n + 1) - 0.5)[0] / len(t)
    assert np.abs(np.asarray(got["density"])[0] - want).max() < 2e-5
    assert got["kl_energy"] == pytest.approx(weights @ ((each - mean) ** 2).mean(1), rel=1e-4)


def test_red_and_blue_meet_in_purple():
    levels = [i / 4 for i in range(5)]
    colors = [(r, g, b) for r in levels for g in levels for b in levels]
    rgb = Tensor(125, 3, [v for color in colors for v in color])

    def pure(color):
        return Tensor(1, 125, [float(c == color) for c in colors])

    session = st.SpiralSession(device="cpu")
    ends = [pure((1, 0, 0)), pure((0, 0, 1))]
    mixed = session.barycenter(ends, mode="transport", positions=rgb)
    assert mixed.density[0, colors.index((0.5, 0, 0.5))] > 0.9
    with pytest.raises(st.InvalidArgument, match="no cell has mass in all.*'transport'"):
        session.barycenter(ends)


def test_the_session_s_entropy_weight_is_for_the_geometric_mode():
    session = st.SpiralSession(device="cpu", entropy_weight=0.3)
    two = [Tensor(1, 3, [1, 0, 0]), Tensor(1, 3, [0, 0, 1])]
    assert session.barycenter(two, mode="transport").density.tolist() == [[0, 1, 0]]
    with pytest.raises(st.InvalidArgument, match=r"entropy_weight: got 0.3, expected 0"):
        session.barycenter(two, entropy_weight=0.3, mode="transport")
    with pytest.raises(st.InvalidArgument, match="mode: got 'mean', expected 'geometric' or"):
        session.barycenter(two, mode="mean")
    with pytest.raises(st.InvalidArgument, match="positions cannot be used"):
        session.barycenter(two, positions=Tensor(3, 1))


def test_pictures_of_the_stages(tmp_path):
    session = st.SpiralSession(device="cpu")
    row = [Tensor(1, 30, [math.exp(-((i - at) ** 2) / 8) for i in range(30)]) for at in (5, 24)]
    session.barycenter(row, mode="transport").view(tmp_path / "row.svg")
    drawn = (tmp_path / "row.svg").read_text("utf-8")
    assert drawn.count("fill-opacity") == 5 and "α = 0.25" in drawn
    grid = [Tensor(3, 10, row[0].data()), Tensor(3, 10, row[1].data())]
    session.barycenter(grid, mode="transport").view(str(tmp_path / "grid.svg"))
    assert (tmp_path / "grid.svg").read_text("utf-8").count('fill="none" stroke="#ccc"') == 5
    red, blue = Tensor(1, 2, [1, 0]), Tensor(1, 2, [0, 1])
    bary = session.barycenter([red, blue], [0, 1], mode="transport")
    bary.view(tmp_path / "bars.svg", colors=Tensor(2, 3, [1, 0, 0, 0, 0, 1]))
    assert "<title>cell 1: 100 %</title>" in (tmp_path / "bars.svg").read_text("utf-8")


@pytest.mark.parametrize("seed", range(2))
@pytest.mark.parametrize("far_mass", [0, 1e-6, 0.2])
def test_a_far_cell_does_not_blur_the_others(far_mass, seed):
    random = np.random.default_rng(seed)
    places = np.vstack([random.random((39, 2)), [30, 30]]).astype("f4")
    a, b = (np.append(x / x.sum() * (1 - far_mass), far_mass) for x in random.random((2, 39)) ** 4)
    ends = [Tensor.from_array(x.astype("f4")) for x in (a, b)]
    session = st.SpiralSession(device="cpu")
    road = session.barycenter(ends, [0, 1], mode="transport", positions=places)
    assert road.intermediates()[0].kl_energy == pytest.approx(
        transport_cost(a, b, places), rel=0.02
    )
    middle = session.barycenter(ends, mode="transport", positions=places)
    density = np.asarray(middle.density)[0].astype("f8")
    exact = sum(transport_cost(density / density.sum(), end, places) for end in (a, b))
    assert middle.kl_energy == pytest.approx(least_energy(a, b, places), rel=0.02)
    assert middle.kl_energy == pytest.approx(exact, rel=0.05)
