"""Transport barycenters against closed forms and linear programs; their limits and progress."""

import copy
import pickle

import numpy as np
import pytest
from transport_reference import least_energy, transport_cost

import spiraltorch as st


def solve(densities, weights=None, **options):
    densities = [np.atleast_2d(d).astype("f4") for d in densities]
    return st.z_space_barycenter(densities, weights, mode="transport", **options)


def shares(masses):
    masses = np.asarray(masses, "f4").astype("f8").ravel()
    return masses / masses.sum()


def error(result, exact):
    return np.abs(shares(result["density"]) - shares(exact)).sum()


def grid(*sides):
    return np.indices(sides).reshape(len(sides), -1).T.astype("f4")


def points(*masses):
    """An image of (row, column, mass); a point between cells is shared among them."""
    tent = [lambda x, i=i: np.maximum(0, 1 - abs(i - x)) for i in np.indices((32, 32))]
    return sum(mass * tent[0](row) * tent[1](col) for row, col, mass in masses)


def objective(result, densities, places, weights=None):
    found = shares(result["density"])
    found[found < 1e-9] = 0
    weights = weights or [1] * len(densities)
    return np.dot(
        weights, [transport_cost(shares(d), found / found.sum(), places) for d in densities]
    )


@pytest.mark.parametrize("seed", range(3))
def test_details_of_images_survive(seed):
    random = np.random.default_rng(seed)
    image = random.random((13, 18)) ** 3
    nearly = image * (1 + 1e-3 * random.random(image.shape))
    assert error(solve([image, 0.3 * nearly, 7 * image]), image) < 0.005

    def moved(down, across, part=image):
        return np.pad(part, ((down, 30 - down), (across, 30 - across)))

    assert error(solve([moved(0, 12), moved(8, 0)], [1, 3]), moved(6, 3)) < 0.005
    apart = [moved(k, 0) + moved(30, 30 - 2 * k, image[::-1]) for k in (0, 2, 1)]
    assert error(solve(apart[:2]), apart[2]) < 0.01


@pytest.mark.parametrize(
    "others",
    [[(20, 4, 0.5), (4, 24, 0.5)], [(20, 5, 0.3), (5, 24, 0.7)], [(20, 20, 0.4), (20, 22, 0.6)]],
)
@pytest.mark.parametrize("weight", [0.5, 0.1, 1 / 3])
def test_a_single_cell_splits(others, weight):
    exact = [(4 + weight * (i - 4), 4 + weight * (j - 4), mass) for i, j, mass in others]
    result = solve([points((4, 4, 1)), points(*others)], [1 - weight, weight])
    assert error(result, points(*exact)) < 0.005


def test_single_cells_pair_up_by_the_optimal_plan():
    ends = [points((3, 3, 0.5), (3, 7, 0.5)), points((9, 4, 0.2), (9, 6, 0.8)), points((20, 20, 1))]
    exact = [
        (0.5 * a + 0.25 * b + 5, mass) for a, b, mass in [(3, 4, 0.2), (3, 6, 0.3), (7, 6, 0.5)]
    ]
    assert error(solve(ends, [2, 1, 1]), points(*((8.75, *atom) for atom in exact))) < 0.005


def test_a_thin_line_between_rows_is_shared_among_them():
    *lines, exact = (points(*((i, j, 1) for j in range(3, 25))) for i in (3, 4, 15, 22 / 3))
    assert error(solve(lines), exact) < 0.005


@pytest.mark.parametrize(
    ("first", "second"), [((2, 8), (8, 2)), ((1.5, 1.5), (7, 7)), ((3, 9), (10, 4))]
)
def test_stretched_gaussians_meet_in_their_mean_deviations(first, second):
    """Agueh and Carlier (2011), section 6.3, for Gaussians with common axes."""

    def gaussian(deviations):
        return np.outer(*(np.exp(-(((np.arange(64) - 31.5) / s) ** 2) / 2) for s in deviations))

    result = solve([gaussian(first), gaussian(second)])
    assert error(result, gaussian(np.add(first, second) / 2)) < 0.03


def test_rectangles_meet_in_their_mean_corners():
    images = np.zeros((4, 64, 70))
    corners = [(4, 16, 6, 42), (30, 60, 48, 60), (41, 59, 3, 21), (25, 45, 19, 41)]
    for image, (top, bottom, left, right) in zip(images, corners, strict=True):
        image[top:bottom, left:right] = 1
    assert error(solve(images[:3]), images[3]) < 0.03


@pytest.mark.parametrize("seed", range(2))
@pytest.mark.parametrize("kind", ["image", "grid", "scattered"])
def test_the_energy_is_the_density_s_objective(kind, seed):
    random = np.random.default_rng(seed)
    places = random.random((56, 2)).astype("f4") if kind == "scattered" else grid(7, 8)
    densities, weights = random.random((3, 7, 8)) ** (1 + 5 * seed), [1, 0.2, 3]
    result = solve(densities, weights, positions=None if kind == "image" else places)
    exact = objective(result, densities, places, weights)
    assert result["kl_energy"] == pytest.approx(exact, rel=0.01)


@pytest.mark.parametrize("sides", [(40,), (5, 9), (4, 3, 5), (3, 2, 1, 3, 3)])
def test_grids_of_any_axes_in_any_order_reach_the_linear_program(sides):
    random = np.random.default_rng(len(sides))
    places = random.permutation(grid(*sides) * (0.1 + random.random(len(sides))) - 3).astype("f4")
    a, b = random.random((2, len(places))) ** 4 * (random.random((2, len(places))) < 0.7)
    result = solve([a, b], positions=places)
    least = least_energy(shares(a), shares(b), places)
    assert objective(result, [a, b], places) == pytest.approx(least, rel=0.005)
    assert result["kl_energy"] == pytest.approx(least, rel=0.01)


def test_a_fine_colour_histogram():
    ends = np.zeros((3, 32, 32, 32))
    cloud = np.random.default_rng(0).random((6, 6, 6))
    for end, (r, g, b) in zip(ends, [(26, 0, 0), (0, 4, 26), (13, 2, 13)], strict=True):
        end[r : r + 6, g : g + 6, b : b + 6] = cloud
    result = solve(ends[:2].reshape(2, -1), positions=(grid(32, 32, 32) + 0.5) / 32)
    assert result["kl_energy"] == pytest.approx(2 * (13**2 + 2**2 + 13**2) / 32**2, rel=0.01)
    mean = shares(result["density"]) @ grid(32, 32, 32)
    assert mean == pytest.approx(shares(ends[2]) @ grid(32, 32, 32), abs=0.05)


def test_empty_cells_do_not_count_towards_the_limit():
    places = np.random.default_rng(0).random((20_000, 3)).astype("f4")
    ends = np.eye(2, len(places))
    best = ((places[:, None] - places[:2]) ** 2).sum((1, 2))
    assert solve(ends, positions=places)["kl_energy"] == pytest.approx(best.min(), rel=0.01)
    with pytest.raises(st.InvalidArgument, match="20000 have mass, expected a product of at most"):
        solve(ends + 1, positions=places)
    for shape in ((1025, 1024), (2, 8193)):
        with pytest.raises(st.InvalidArgument, match="Use a coarser grid"):
            solve([np.ones(shape)] * 2)


def test_positions_on_a_line():
    cells = np.eye(8)
    for places in (np.arange(8.0), np.arange(8.0)[:, None]):
        assert error(solve(cells[[0, 6]], positions=places), cells[3]) < 0.02
    with pytest.raises(ValueError, match=r"got \(1, 7\), expected \(8, 1\)"):
        solve(cells[[0, 6]], positions=np.arange(7.0))


@pytest.mark.parametrize("rows", [1, 2])
def test_reweight_finds_a_distant_outlier(rows):
    at = np.array([10, 11, 12, 13, 60])
    peaks = [np.tile(np.arange(64) == i, (rows, 1)) for i in at]
    result = solve(peaks, beta_j=1e-3, coupling=np.ones((5, 5)), reweight=True)
    apart = ((at[:, None] - at) ** 2).sum(1)
    assert result["weights"] == pytest.approx(5 * shares(np.exp(-1e-3 * apart)), rel=0.01)
    assert result["weights"][4] < 0.01
    assert result["coupling_energy"] == pytest.approx(1e-3 / 2 * apart.sum(), rel=0.01)


def test_stages_are_computed_when_they_are_read():
    ends = [st.Tensor.from_array(points((i, i, 1)).astype("f4")) for i in (4, 20)]
    result = st.z_space_barycenter(ends, [0, 1], mode="transport")
    assert "objective" not in repr(result["intermediates"][1])
    stored = pickle.loads(pickle.dumps(result))
    ends[0] *= 0
    for stages in (result["intermediates"], stored["intermediates"]):
        assert [np.asarray(s.density).argmax() // 32 for s in stages] == [4, 8, 12, 16, 20]
        assert stages[4].objective == result["objective"]


def solves_during(action):
    """Whether the action runs the solver."""
    heard = []
    with st.ProgressScope(heard.append, every=0):
        action()
    return bool(heard)


NEAR = np.random.default_rng(0).random((2, 6, 7)).astype("f4") ** 3


def test_the_energy_is_computed_when_it_is_first_read(tmp_path):
    session, ends = st.SpiralSession(device="cpu"), [st.Tensor.from_array(x.copy()) for x in NEAR]
    result = session.barycenter(ends, mode="transport")
    ends[0].fill_(1)
    assert not solves_during(lambda: (result.density, result.entropy, result.as_dict()["density"]))
    result.view(tmp_path / "stages.svg")
    session.align_hypergrad(session.hypergrad(6, 7), result)
    stored = pickle.loads(pickle.dumps(result))
    assert solves_during(lambda: result.kl_energy)
    assert not solves_during(lambda: (result.objective, result.intermediates()[4].objective))

    for found in (result, stored):
        stages = found.intermediates()
        exact = [objective({"density": s.density}, NEAR, grid(6, 7)) for s in stages]
        assert [s.kl_energy for s in stages] == pytest.approx(exact, rel=0.01)
        assert found.objective == stages[4].objective == result.kl_energy


@pytest.mark.parametrize("form", [lambda b: b, lambda b: b.as_dict()])
def test_only_resonate_computes_the_energies_of_a_trace(form):
    session, ends = st.SpiralSession(device="cpu"), [st.Tensor.from_array(x.copy()) for x in NEAR]
    result, trace = session.barycenter(ends, mode="transport"), session.trace(ends[0])
    assert not solves_during(lambda: trace.with_barycenter(form(result)).objective_gradient())
    assert not solves_during(lambda: repr(result)) and "objective" not in repr(result)

    apart = NEAR[0] - result.density.numpy()
    assert trace.objective_gradient().numpy() == pytest.approx(apart / np.linalg.norm(apart))
    objectives = trace.compared_with(ends[1]).resonate().recursive_objective().data()
    assert objectives == pytest.approx([stage.objective for stage in result.intermediates()])
    assert "objective" in repr(result)


@pytest.mark.parametrize(
    "read",
    [
        dict,
        copy.copy,
        copy.deepcopy,
        lambda d: d.copy(),
        lambda d: {**d},
        lambda d: {} | d,
        lambda d: d | {},
        lambda d: dict(d.items()),
        lambda d: dict(zip(d, d.values(), strict=True)),
        lambda d: pickle.loads(pickle.dumps(d)),
        lambda d: {key: d.get(key) for key in d},
        lambda d: {key: d.setdefault(key, 0) for key in d},
        lambda d: {key: d.pop(key) for key in list(d)},
        lambda d: dict(reversed([d.popitem() for _ in range(len(d))])),
    ],
)
def test_every_way_to_read_the_dict_gives_the_energy(read):
    result = solve(NEAR)
    assert isinstance(result, dict) and result.get("weights") is None
    plain = read(result)
    assert type(plain) is dict and list(plain) == list(solve(NEAR[:, :1]))
    assert plain["kl_energy"] == plain["objective"]
    assert plain["objective"] == pytest.approx(objective(plain, NEAR, grid(6, 7)), rel=0.01)


def test_the_dict_is_shown_and_compared_with_its_energy():
    results = solve(NEAR), solve(NEAR), solve(NEAR)
    assert f"'objective': {results[0]['objective']}" in repr(solve(NEAR))
    for result in results:
        del result["density"], result["intermediates"]
    assert results[1] == results[2] and dict(results[0]) == results[1]


@pytest.mark.parametrize("kind", ["far images", "grid", "scattered"])
def test_the_energies_of_stages_are_their_densities_objectives(kind):
    random = np.random.default_rng(1)
    densities, weights = random.random((3, 2, 40)) ** 3, [1, 0.5, 2]
    places = random.random((80, 2)).astype("f4") if kind == "scattered" else grid(2, 40)
    if kind == "far images":
        densities *= np.abs(np.arange(40) - np.array([3, 20, 36])[:, None, None]) < 4
    result = solve(densities, weights, positions=None if kind == "far images" else places)
    for stage in result["intermediates"]:
        exact = objective({"density": stage.density}, densities, places, weights)
        assert stage.kl_energy == pytest.approx(exact, rel=0.01)


@pytest.mark.parametrize("apart", [0, 10])
def test_pruned_pairs_do_not_change_the_optimum(apart):
    random = np.random.default_rng(apart)
    places = (random.random((90, 2)) + apart * random.integers(3, size=(90, 1))).astype("f4")
    a, b = random.random((2, 90)) ** 3
    least = least_energy(shares(a), shares(b), places)
    result = solve([a, b], positions=places)
    assert objective(result, [a, b], places) == pytest.approx(least, rel=0.005)


@pytest.mark.parametrize("seed", range(6))
def test_no_mass_strays_to_distant_cells(seed):
    """Mass meets at a distant cell only if a density brings some from there."""
    random = np.random.default_rng(seed)
    places, densities = random.random((60, 2)), random.random((4, 60)) ** 4
    places[:3] += [[3], [30], [100]]
    densities[:, :3] *= 1e-6
    found = shares(solve(densities, positions=places)["density"])
    assert found[1:3].sum() < sum(shares(d)[:3].sum() for d in densities) + 1e-7


def test_palettes_on_a_grid_reach_the_linear_program():
    random = np.random.default_rng(0)
    places = random.permutation(grid(7, 9, 11) * [1, 0.5, 2]).astype("f4")
    ends = np.zeros((2, len(places)))
    ends[0, :8], ends[1, 8:16] = random.random((2, 8)) + 0.1
    squares = ((places[:16, None] - places) ** 2).sum(-1)
    meeting = (squares[:8, None] + squares[8:]).min(2)
    least = transport_cost(shares(ends[0, :8]), shares(ends[1, 8:16]), None, meeting)
    assert solve(ends, positions=places)["kl_energy"] == pytest.approx(least, rel=1e-3)


def test_a_solve_reports_progress_and_can_be_cancelled():
    images, heard = np.random.default_rng(0).random((2, 20, 20)) ** 4, []
    with st.ProgressScope(lambda p: heard.append((p.call, p.done / p.total)), every=0):
        solve(images)
    calls, done = zip(*heard, strict=True)
    assert set(calls) == {"barycenter"}
    assert list(done) == sorted(done)
    assert done[0] < 0.2 < 0.8 < done[-1] <= 1

    def cancel(_):
        raise TimeoutError

    with pytest.raises(TimeoutError), st.ProgressScope(cancel, every=0):
        solve(images)


def test_the_result_does_not_depend_on_the_threads():
    images, before, found = np.random.default_rng(0).random((2, 60, 60)), st.num_threads(), []
    images = [np.pad(x, (k, 40 - k)) for x, k in zip(images, (0, 40), strict=True)]
    try:
        for threads in (1, 3):
            st.set_num_threads(threads)
            found.append(solve(images)["density"].tolist())
    finally:
        st.set_num_threads(before)
    assert found[0] == found[1]
