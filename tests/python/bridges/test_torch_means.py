"""The means of both manifolds, against Karcher's iteration, a formula and the native mean."""

import itertools

import pytest

import spiraltorch as st

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

import torch_ball_formulas as formulas  # noqa: E402
from torch_ball_formulas import assert_equal_with_gradients, random_points  # noqa: E402

from spiraltorch.torch import Lorentz, PoincareBall, _means  # noqa: E402

assert_close = torch.testing.assert_close
BALL = PoincareBall()
BOTH = pytest.mark.parametrize("kind", [PoincareBall, Lorentz])


@pytest.fixture(autouse=True)
def seeded():
    torch.manual_seed(0)


def with_fixed_steps(x, weights):
    """Like a compiled or exported call, one under `vmap` cannot look at values."""
    return torch.func.vmap(BALL.frechet_mean)(x, weights)


WAYS = pytest.mark.parametrize("mean_of", [BALL.frechet_mean, with_fixed_steps])


@BOTH
@pytest.mark.parametrize(("shape", "of_weights"), [((7, 3), (7,)), ((2, 3, 5, 9), (2, 3, 5))])
def test_the_mean_and_its_gradients_are_those_of_karchers_iteration(kind, shape, of_weights):
    space, x = kind(-0.6, learnable=True).double(), random_points(*shape)
    weights, k = torch.rand(of_weights, dtype=torch.float64, requires_grad=True), -space.curvature
    points, expected = x, formulas.karcher_mean(x, k, weights)
    if kind is Lorentz:
        points, expected = (formulas.on_hyperboloid(y, k) for y in (x, expected))
    leaves = x, weights, space.log_curvature
    assert_equal_with_gradients(space.frechet_mean(points, weights), expected, leaves)


@BOTH
@pytest.mark.parametrize("of_weights", [None, (5,), (2, 3, 5)])
def test_the_gyromidpoint_takes_batches(kind, of_weights):
    space, x = kind(-0.6, learnable=True).double(), random_points(2, 3, 5, 4)
    weights = torch.rand(of_weights or 5, dtype=torch.float64, requires_grad=True)
    k, column = -space.curvature, weights[..., None] if of_weights else 1
    factors = formulas.factor(x, k)
    twice = (column * factors * x).sum(-2) / (column * (factors - 1)).sum(-2)
    points, expected = x, twice / (1 + (1 - k * formulas.dot(twice, twice)).sqrt())
    if kind is Lorentz:
        points, expected = (formulas.on_hyperboloid(y, k) for y in (x, expected))
    found = space.gyromidpoint(points, weights if of_weights else None)
    leaves = [x, space.log_curvature, weights][: 3 if of_weights else 2]
    assert_equal_with_gradients(found, expected, leaves)
    with pytest.raises(st.InvalidArgument, match=r"\[gyromidpoint\] weights must be finite"):
        space.gyromidpoint(points, -weights)


@pytest.mark.parametrize("name", ["gyromidpoint", "parallel_transport"])
@pytest.mark.parametrize("rim", [0.99999, 0.6])
@pytest.mark.parametrize("shape", [(1, 1), (131, 2), (70, 19), (21, 300)])
def test_the_vectorised_kernels_agree_with_float64(name, rim, shape):
    """A rim of 0.6 clips about half of the points. Rows and columns fill no whole vector."""
    ball, size = PoincareBall(-0.6, rim=rim), shape[1] ** -0.5
    operands = [random_points(*shape, size=size).detach().float() for _ in range(3)]
    operands = [operands[0], torch.rand(shape[0]) + 0.1] if name == "gyromidpoint" else operands
    found = []
    for dtype in torch.float32, torch.float64:
        leaves = [x.to(dtype).requires_grad_() for x in operands]
        result = getattr(ball, name)(*leaves)
        grad_output = torch.arange(result.numel()).cos().view_as(result).to(dtype)
        found.append([result, *torch.autograd.grad(result, leaves, grad_output)])
    assert_close(*found, rtol=1e-5, atol=1e-6, check_dtype=False)


@BOTH
def test_it_equals_the_native_mean(kind):
    space, x = kind(-0.6), random_points(40, 5, size=1.0).detach().float()
    x = formulas.on_hyperboloid(x, 0.6) if kind is Lorentz else x
    native = getattr(st, kind.__name__)(-0.6).frechet_mean(st.Tensor.from_array(x))
    assert_close(space.frechet_mean(x), torch.from_dlpack(native)[0])


@WAYS
def test_the_mean_of_two_points_divides_their_geodesic(mean_of):
    """Far points with unequal weights are the hardest sets, because their midpoint is far off."""
    shares = 0.0, 1e-9, 1e-4, 0.003, 0.02, 0.1, 0.3, 0.5
    cases = itertools.product((0.1, 3, 8, 12.2), (0, 1e-3, 0.1, 1.5, torch.pi), shares)
    radii, angles, t = torch.tensor(list(cases), dtype=torch.float64).T
    x = torch.view_as_real(torch.polar((radii / 2).tanh(), torch.stack((0 * angles, angles))))
    mean, whole = mean_of(x.transpose(0, 1), torch.stack((1 - t, t), 1)), BALL.dist(*x)
    assert_close(BALL.dist(x, mean), torch.stack((t, 1 - t)) * whole, rtol=0, atol=1e-8)


@WAYS
@pytest.mark.parametrize("dim", [1, 2, 30])
def test_the_vectors_to_far_and_clustered_points_cancel(mean_of, dim):
    centres = random_points(200, 1, dim, size=2 / dim**0.5).detach()
    spreads = torch.logspace(-4, 1, 200).double()[:, None, None] / dim**0.5
    x = BALL.mobius_add(centres, BALL.expmap0(spreads * torch.randn(200, 5, dim)))
    weights = torch.rand(200, 5).double() ** 6
    mean = mean_of(x, weights)
    total = (BALL.logmap(mean[:, None], x) * weights[..., None]).sum(1) / weights.sum(1, True)
    assert BALL.norm(mean, total).max() < 1e-8


def test_third_derivatives_equal_differences():
    def gradient(x):
        return torch.autograd.grad(BALL.frechet_mean(x).sin().sum(), x, create_graph=True)[0]

    assert torch.autograd.gradgradcheck(gradient, random_points(3, 2, size=0.6), fast_mode=True)


def test_weights_serve_every_set_and_leave_out_padding():
    x = random_points(2, 4, 3)
    assert_close(BALL.frechet_mean(x, torch.tensor([2.0, 2, 2, 0])), BALL.frechet_mean(x[:, :3]))
    assert_close(BALL.frechet_mean(x[:, :1]), x[:, 0])
    assert BALL.frechet_mean(x[:0]).shape == (0, 3)
    assert BALL.frechet_mean(x.to("meta")).shape == (2, 3)


def test_nan_stays_in_its_set():
    x = random_points(2, 4, 3).detach()
    x[0, 1, 2] = torch.nan
    first, second = BALL.frechet_mean(x)
    assert first.isnan().all()
    assert_close(second, BALL.frechet_mean(x[1]))


def test_a_mean_that_is_not_found_raises_an_error(monkeypatch):
    monkeypatch.setattr(_means, "_MOST_STEPS", 1)
    with pytest.raises(st.Error, match="not found in 1 steps: use gyromidpoint"):
        BALL.frechet_mean(random_points(5, 2))


@pytest.mark.parametrize(
    ("x", "weights", "message"),
    [
        (torch.zeros(3), None, r"x: got shape \(3,\), expected \(…, points, coordinates\)"),
        (torch.zeros(0, 3), None, "at least one point"),
        (torch.zeros(2, 3).long(), None, "expected a floating-point tensor"),
        (torch.zeros(2, 3), [1, 1], "got list, expected a torch.Tensor"),
        (torch.zeros(2, 3), torch.ones(3), r"got shapes \(2, 3\), \(3,\), which do not fit"),
        (torch.zeros(2, 3), torch.ones(2, device="meta"), "expected one device"),
        (torch.zeros(2, 3), torch.tensor([2.0, -1]), "not negative"),
        (torch.zeros(2, 3), torch.tensor([1, torch.inf]), "must be finite"),
        (torch.zeros(2, 2, 3), torch.tensor([[1.0, 0], [0, 0]]), "not all 0"),
    ],
)
def test_bad_input_raises_a_clear_error(x, weights, message):
    with pytest.raises((st.Error, TypeError), match=rf"\[frechet_mean\] .*{message}"):
        BALL.frechet_mean(x, weights)
