"""Distances of all pairs, means, traces and barycenters do their work on a GPU.

Values are compared with formulas in float64 or with the CPU. Their GPU is WebGPU's adapter, unless
SPIRALTORCH_TEST_CARD names another back end. Launches, waits and bytes are counted on the emulator.
"""

import os
from typing import Any

import numpy as np
import pytest
from emulated_gpu import run

import spiraltorch as st
from spiraltorch import nn

emulated = pytest.mark.parametrize("gpu", ["cuda"], indirect=True)


@pytest.fixture
def adapter(request: pytest.FixtureRequest) -> str:
    name = os.environ.get("SPIRALTORCH_TEST_CARD", "wgpu")
    return str(request.getfixturevalue("wgpu")) if name == "wgpu" else name


def normal(seed: int, *shape: int) -> Any:
    return np.random.default_rng(seed).standard_normal(shape).astype(np.float32)


def with_norms(rows: Any, norms: Any) -> Any:
    sizes = np.resize(norms, (len(rows), 1))
    return (rows / np.linalg.norm(rows, axis=1, keepdims=True) * sizes).astype(np.float32)


def assert_rows_close(found: Any, expected: Any, tolerance: float) -> None:
    errors = np.linalg.norm(found - expected, axis=1)
    assert (errors <= tolerance * np.linalg.norm(expected, axis=1)).all(), errors.max()


def both_passes(call: Any, device: str, *arrays: Any) -> list[Any]:
    """Returns the result, and the gradients of a weighted sum of it."""
    leaves = [st.Tensor(array, device=device, requires_grad=True) for array in arrays]
    result = call(*leaves)
    result.backward(st.Tensor(normal(9, *result.shape), device=device))
    return [result.detach().numpy(), *(np.array(leaf.grad.tolist()) for leaf in leaves)]


# Distances of all pairs.


def close_sets(dim: int, norms: list[float]) -> tuple[Any, Any]:
    """Two sets with equal rows, neighbours in float32, close pairs and a tight cluster."""
    count = 2**21 // (64 * dim) + 1  # enough for matrix products
    x, y = with_norms(normal(0, 64, dim), norms), with_norms(normal(1, count, dim), norms)
    y[:12] = x[:12]
    y[4:8, 1] = np.nextafter(x[4:8, 1], np.float32(0))
    y[8:12] *= 1 - 1e-4 * np.abs(normal(2, 4, dim))
    x[40:], y[-20:] = x[0] * (1 + 1e-3 * normal(3, 24, dim)), x[0] * (1 + 1e-3 * normal(4, 20, dim))
    return x, y


def ball_formula(x: Any, y: Any, kappa: float) -> list[Any]:
    x, y = x.astype(np.float64), y.astype(np.float64)
    apart = x[:, None] - y[None]
    square = (apart**2).sum(2)
    gap_x, gap_y = (1 - kappa * (z**2).sum(1, keepdims=True) for z in (x, y))
    z = kappa * square / (gap_x * gap_y.T)
    slope = normal(9, *z.shape) * np.sqrt(z / (1 + z) / kappa)
    pulls = (2 * slope / np.where(square > 0, square, 1))[..., None] * apart
    return [
        2 * np.arcsinh(np.sqrt(z)) / np.sqrt(kappa),
        pulls.sum(1) + 2 * kappa * slope.sum(1, keepdims=True) * x / gap_x,
        -pulls.sum(0) + 2 * kappa * slope.sum(0)[:, None] * y / gap_y,
    ]


@pytest.mark.parametrize(("dim", "kappa"), [(130, 0.7), (16, 300.0), (6, 1.0)])
def test_distances_in_the_ball_follow_the_formula(adapter: str, dim: int, kappa: float) -> None:
    x, y = close_sets(dim, [size / kappa**0.5 for size in (0.5, 0.999, 1e-3, 0.9, 0.1)])
    found = both_passes(st.PoincareBall(-kappa).dist_matrix, adapter, x, y)
    expected = ball_formula(x, y, kappa)
    np.testing.assert_allclose(found[0], expected[0], rtol=1e-6)
    for ours, exact in zip(found[1:], expected[1:], strict=True):
        assert_rows_close(ours, exact, 1e-5)


def timed(space: Any) -> Any:
    return np.c_[np.sqrt(1 + (space.astype(np.float64) ** 2).sum(1)), space].astype(np.float32)


def test_distances_on_the_hyperboloid_equal_those_of_single_pairs(adapter: str) -> None:
    space = st.Lorentz(-0.7)
    x, y = (timed(rows) for rows in close_sets(130, [2.0, 1e4, 1e-3, 30.0, 1e12]))
    x[20, 1:] = 0
    i, j = np.divmod(np.arange(len(x) * len(y)), len(y))
    found = both_passes(space.dist_matrix, adapter, x, y)
    expected = both_passes(lambda a, b: space.dist(a[i], b[j]).reshape(len(x), -1), "cpu", x, y)
    np.testing.assert_allclose(found[0], expected[0], rtol=2e-6)
    for ours, exact in zip(found[1:], expected[1:], strict=True):
        assert_rows_close(ours, exact, 1e-5)


def test_distances_along_a_ray_are_differences_of_radii(adapter: str) -> None:
    """Beyond the radius 35, such points have the same image in the ball, even in float64."""
    sizes = np.float32(np.sinh(np.linspace(0, 39, 190)))
    x = st.Tensor(timed(sizes[:, None] * np.resize([1, -2, 0, 4], 64) / 32), device=adapter)
    radii = np.arcsinh(sizes.astype(np.float64) * np.sqrt(16 * 21) / 32)
    found = st.Lorentz().dist_matrix(x).numpy()
    np.testing.assert_allclose(found, np.abs(radii[:, None] - radii), rtol=2e-6)
    assert (found == found.T).all()


@pytest.mark.parametrize("space", [st.PoincareBall(-2.0), st.Lorentz(-2.0)], ids=str)
def test_distances_of_rows_outside_and_not_finite(adapter: str, space: Any) -> None:
    x = with_norms(normal(0, 70, 130), [0.3, 0.71, 1e30, 0.0, 40.0])
    y = with_norms(normal(1, 240, 130), [0.3, 0.6, 3.0])
    x[1, 5], x[6, 1] = np.nan, np.inf
    found, expected = (both_passes(space.dist_matrix, on, x, y) for on in (adapter, "cpu"))
    np.testing.assert_allclose(found[0], expected[0], rtol=2e-6)
    assert np.isnan(found[0][[1, 6]]).all()
    assert np.isnan(found[1][[1, 6], 1:]).all()
    assert np.isnan(found[2][:, 1:]).all()
    assert_rows_close(np.delete(found[1], [1, 6], 0), np.delete(expected[1], [1, 6], 0), 1e-5)


# Means.


def logarithms(mean: Any, x: Any) -> Any:
    """log_mean(x) in the unit ball, from Möbius addition."""
    mm, xx, mx = mean @ mean, (x * x).sum(1, keepdims=True), (x @ mean)[:, None]
    moved = ((1 - mm) * x - (1 - 2 * mx + xx) * mean) / (1 - 2 * mx + mm * xx)
    size = np.linalg.norm(moved, axis=1, keepdims=True)
    return (1 - mm) * np.arctanh(size) * moved / size


def exact_mean(x: Any, weights: Any) -> Any:
    """The zero of the weighted logarithms, by a damped fixed-point iteration."""
    mean = np.zeros(x.shape[1])
    for _ in range(400):
        mean = mean + 0.2 * (weights * logarithms(mean, x)).sum(0) / weights.sum()
    return mean


@pytest.mark.parametrize("shape", [(40, 3), (30, 300), (2500, 2)])
@pytest.mark.parametrize("on_gpu", [False, True])
def test_frechet_mean_and_its_gradient_follow_the_definition(
    request: pytest.FixtureRequest, on_gpu: bool, shape: tuple[int, int]
) -> None:
    device = request.getfixturevalue("adapter") if on_gpu else "cpu"
    x = with_norms(normal(0, *shape) + 0.5, [0.3, 0.95, 0.7])
    weights = np.abs(normal(1, shape[0], 1))
    mean, by_x, by_weights = both_passes(st.PoincareBall().frechet_mean, device, x, weights)
    x, weights = x.astype(np.float64), weights.astype(np.float64)
    assert_rows_close(mean, exact_mean(x, weights)[None], 2e-7)

    # Compare each gradient's squared norm with the central difference along it.
    for along_x, along_weights in ((by_x, 0 * weights), (0 * x, by_weights)):
        square = (along_x**2).sum() + (along_weights**2).sum()
        step = 1e-5 / np.sqrt(square)
        ends = [exact_mean(x + s * along_x, weights + s * along_weights) for s in (step, -step)]
        slope = (ends[0] - ends[1]) @ normal(9, shape[1]) / (2 * step)
        assert slope == pytest.approx(square, rel=1e-6)


@pytest.mark.parametrize("name", ["frechet_mean", "gyromidpoint"])
@pytest.mark.parametrize("shape", [(1, 5), (50, 7), (300, 260)])
def test_means_of_rows_outside_equal_the_cpus(adapter: str, name: str, shape: Any) -> None:
    x = with_norms(normal(0, *shape) + 0.3, [0.2, 0.5, 0.0, 0.57, 4.0, 1e30])
    weights = np.abs(normal(1, shape[0], 1))
    call = getattr(st.PoincareBall(-3.0, rim=0.999), name)
    found, expected = (both_passes(call, on, x, weights) for on in (adapter, "cpu"))
    for ours, theirs in zip(found, expected, strict=True):
        np.testing.assert_allclose(ours, theirs, rtol=1e-5, atol=1e-7 * max(1, abs(theirs).max()))


# Distant points near one geodesic need many iterations.
NEARLY_COLLINEAR = np.array([[0.9999, 0.0], [-0.999, 0.01], [0.9, 0.0]], np.float32)


def test_a_slow_mean_converges_or_raises_as_on_the_cpu(adapter: str) -> None:
    x, ball = NEARLY_COLLINEAR, st.PoincareBall()
    found, expected = (ball.frechet_mean(st.Tensor(x, device=on)) for on in (adapter, "cpu"))
    np.testing.assert_allclose(found.numpy(), expected.numpy(), rtol=1e-6)
    with pytest.raises(st.Error, match="scaled gradient norm after 20 iterations: got"):
        ball.frechet_mean(st.Tensor(x, device=adapter), max_iter=20)


def mean_in_a_step(device: str, x: Any, weights: Any, **options: Any) -> Any:
    """Returns the mean of a training step's forward pass, in which checks are deferred."""
    means = []

    class Centre(nn.Module):
        def __init__(self) -> None:
            super().__init__()
            self.shift = nn.Parameter(st.zeros(1, 2))

        def forward(self, rows: st.Tensor) -> st.Tensor:
            given = st.Tensor(weights, device=device)
            means.append(st.PoincareBall().frechet_mean(rows + self.shift, given, **options))
            return rows - means[-1]

    session, batch = st.SpiralSession(device=device), (st.Tensor(x), st.Tensor(0 * x))
    model = session.prepare_module(Centre())
    session.trainer().fit(model, nn.MeanSquaredError(), [batch], 1, progress=False)
    return means[0].detach().numpy()


@pytest.mark.parametrize("copies", [1, 700])
def test_a_slow_mean_in_a_step_converges_or_raises(adapter: str, copies: int) -> None:
    x, weights = np.tile(NEARLY_COLLINEAR, (copies, 1)), np.tile([[2.0], [2], [1]], (copies, 1))
    found, expected = (mean_in_a_step(on, x, weights) for on in (adapter, "cpu"))
    np.testing.assert_allclose(found, expected, rtol=1e-6)
    with pytest.raises(st.Error, match="scaled gradient norm after 20 iterations: got"):
        mean_in_a_step(adapter, x, weights, max_iter=20)
    with pytest.raises(ValueError, match="weight 0: got -2, expected >= 0"):
        mean_in_a_step(adapter, x, -weights)
    with pytest.raises(ValueError, match="weights: got all 0"):
        mean_in_a_step(adapter, x, 0 * weights)


def test_group_means_equal_the_cpus(adapter: str) -> None:
    x, weights = with_norms(normal(0, 60, 5), [0.3, 0.9]), np.abs(normal(1, 60, 1))
    groups = [*np.random.default_rng(2).integers(6, size=59).tolist(), 6]

    def call(points: st.Tensor, given: st.Tensor) -> st.Tensor:
        return st.PoincareBall().group_means(points, groups, weights=given)

    found, expected = (both_passes(call, on, x, weights) for on in (adapter, "cpu"))
    for ours, theirs in zip(found, expected, strict=True):
        np.testing.assert_allclose(ours, theirs, rtol=1e-5, atol=1e-6)


# Traces and barycenters.


def test_a_trace_finds_the_integrated_gradients(adapter: str) -> None:
    """A ReLU unit contributes over the part of the path on which it is active."""
    x, base = normal(0, 5, 7), 0.3 * normal(1, 1, 7)
    first, second = nn.Linear(7, 12), nn.Linear(12, 3)
    w, b, v = (np.float64(p.tolist()) for p in (first.weight, first.bias, second.weight))
    session = st.SpiralSession(device=adapter)
    model = session.prepare_module(nn.Sequential(first, nn.ReLU(), second))
    seed, reference = st.Tensor(x, device=adapter), st.Tensor(base, device=adapter)
    found = session.trace(seed).compared_with(reference).via(model, output=1).resonate()

    start, end = base @ w + b, x @ w + b
    active = (np.maximum(end, 0) - np.maximum(start, 0)) / (end - start)
    expected = (active * v[:, 1]) @ w.T * (x - base)
    assert found.contributions().device == seed.device
    np.testing.assert_allclose(found.contributions().numpy(), expected, atol=1e-3)
    np.testing.assert_allclose(found.contributions().numpy().sum(1), expected.sum(1), atol=1e-3)


@pytest.mark.parametrize(("rows", "cols"), [(1, 1), (3, 1100)])
def test_a_trace_of_a_smooth_model_follows_its_formula(adapter: str, rows: int, cols: int) -> None:
    """The mean slope of tanh along a line is its change divided by that of its argument."""
    x = 30 * normal(0, rows, cols)
    layer = nn.Linear(cols, 1)
    w, b = (np.float64(p.tolist()) for p in (layer.weight, layer.bias))
    session = st.SpiralSession(device=adapter)
    model = session.prepare_module(nn.Sequential(layer, nn.Tanh()))
    found = session.trace(st.Tensor(x, device=adapter)).via(model).resonate().contributions()
    expected = (np.tanh(x @ w + b) - np.tanh(b)) / (x @ w) * w.T * x
    np.testing.assert_allclose(found.numpy(), expected, atol=1e-3 * max(1, abs(expected).max()))


def test_a_trace_refuses_numbers_beyond_float32(adapter: str) -> None:
    session = st.SpiralSession(device=adapter)
    model = session.prepare_module(nn.Sequential(*(nn.Linear(1, 1, bias=False) for _ in range(2))))
    model.load_state_dict({name: st.Tensor([[1e20]]) for name in model.state_dict()})
    with pytest.raises(ValueError, match="model's gradient: got inf"):
        session.trace(st.Tensor([[1e-30]], device=adapter)).via(model).resonate()

    far = st.Tensor([[0, 0], [0, 3e38]], device=adapter)
    with pytest.raises(ValueError, match=r"path'?: got -?nan at \(1, 1\)"):
        session.trace(far).compared_with(-far).resonate()


@pytest.mark.parametrize("entropy_weight", [0.0, 1.5, -2.0])
def test_a_barycenter_equals_the_cpus(adapter: str, entropy_weight: float) -> None:
    images = np.abs(normal(0, 4, 6, 7)) * np.float32([1, 1e3, 1e-4, 5])[:, None, None]
    images[0, 2], images[3, 4] = 0, 0
    found, expected = (
        st.SpiralSession(device=on).barycenter(
            [st.Tensor(image, device=on) for image in images],
            weights=[1.0, 2.0, 0.5, 0.0],
            entropy_weight=entropy_weight,
        )
        for on in (adapter, "cpu")
    )
    for ours, theirs in zip(found.intermediates(), expected.intermediates(), strict=True):
        np.testing.assert_allclose(ours.density.numpy(), theirs.density.numpy(), rtol=4e-6)
        for name in ("kl_energy", "entropy", "objective"):
            assert getattr(ours, name) == pytest.approx(getattr(theirs, name), abs=4e-6)


def test_a_barycenter_names_its_bad_density(adapter: str) -> None:
    def barycenter(*rows: list[float]) -> Any:
        return st.SpiralSession(device=adapter).barycenter(
            [st.Tensor([row], device=adapter) for row in rows]
        )

    with pytest.raises(ValueError, match="density 1, entry 0: got -1"):
        barycenter([1, 2], [-1, 2])
    with pytest.raises(ValueError, match="mass of density 0: got 0"):
        barycenter([0, 0], [1, 2])
    with pytest.raises(ValueError, match="no cell has mass in all densities"):
        barycenter([0, 1], [1, 0])


# Counts.

PRELUDE = """
import numpy as np
from spiraltorch import nn
ball, random = st.PoincareBall(), np.random.default_rng(0)
def points(rows, cols):
    return st.Tensor(random.uniform(0, cols**-0.5, (rows, cols)), device=device, requires_grad=True)
def passes(call, *operands):
    return counted(lambda: call(*operands).sum().backward())
"""


def counts_of(gpu: Any, program: str, dry: bool = True) -> Any:
    """A dry run compiles and runs no kernel."""
    settings = {"FAKE_GPU_DRY": "1", "SPIRALTORCH_CACHE_DIR": ""} if dry else {}
    return run(gpu, PRELUDE + program, **settings)


@emulated
def test_distances_take_five_products_and_no_copy(gpu: Any) -> None:
    program = """
spaces = ball, st.Lorentz()
print(json.dumps([passes(s.dist_matrix, points(256, 128), points(300, 128)) for s in spaces]))"""
    for counts in counts_of(gpu, program):
        assert (counts["products"], counts["waits"], counts["uploads"]) == (5, 0, 0)
        assert counts["launches"] <= 24


@emulated
def test_means_read_only_their_status(gpu: Any) -> None:
    program = """
x, groups = points(4096, 64), np.arange(4096) % 256
calls = ball.gyromidpoint, ball.frechet_mean, lambda z: ball.group_means(z, groups)
print(json.dumps([passes(call, x) for call in calls]))"""
    midpoint, mean, groups = counts_of(gpu, program)
    assert (midpoint["waits"], midpoint["uploads"]) == (0, 0)
    assert (mean["waits"], mean["bytes_down"], mean["uploads"]) == (1, 8, 0)
    assert groups["bytes_down"] == 8 * 256
    assert groups["bytes_up"] <= 16 * 4096
    assert groups["launches"] <= 16


@emulated
def test_batch_normalisation_adds_no_wait_to_a_step(gpu: Any) -> None:
    program = """
def fit(*layers):
    session = st.SpiralSession(device=device)
    model, trainer = session.prepare_module(nn.Sequential(*layers)), session.trainer()
    batches = st.dataset.from_tensors(np.zeros((512, 32)), np.zeros((512, 32))).batched(128)
    return counted(lambda: trainer.fit(model, nn.MeanSquaredError(), batches, 1, progress=False))
print(json.dumps([fit(nn.PoincareLinear(32, 32)), fit(nn.PoincareBatchNorm(32))]))"""
    linear, norm = counts_of(gpu, program)
    assert (norm["waits"], norm["uploads"]) == (linear["waits"], linear["uploads"])


@emulated
def test_a_barycenter_waits_once(gpu: Any) -> None:
    program = """
session, densities = st.SpiralSession(device=device), [points(16, 16).detach() for _ in range(8)]
print(json.dumps(counted(lambda: session.barycenter(densities, progress=False))))"""
    counts = counts_of(gpu, program, dry=False)
    assert counts["waits"] == 1
    assert counts["bytes_down"] <= 128
    assert counts["bytes_up"] <= 256
    assert counts["launches"] <= 8


@emulated
def test_a_path_is_not_read_point_by_point(gpu: Any) -> None:
    program = """
seed, level = points(2, 8).detach(), points(2, 8).detach()
trace = st.SpiralSession(device=device).trace(seed).compared_with(-seed).with_infinity([level])
print(json.dumps(counted(trace.resonate)))"""
    assert counts_of(gpu, program, dry=False)["waits"] <= 10


@emulated
def test_a_trace_reads_once_in_each_round(gpu: Any) -> None:
    program = """
session = st.SpiralSession(device=device)
st.manual_seed(0)
model = session.prepare_module(nn.Sequential(nn.Linear(200, 64), nn.ReLU(), nn.Linear(64, 2)))
seed = 100 * points(2, 200).detach() - 3
print(json.dumps(counted(lambda: session.trace(seed).via(model).resonate())))"""
    counts = counts_of(gpu, program, dry=False)
    assert counts["waits"] <= 20
    assert counts["launches"] + counts["products"] + counts["uploads"] <= 450
    assert (
        counts["bytes_down"] <= 2 * 600 * 24 + 4 * 2 * 200
    )  # six numbers of a piece, and the result
