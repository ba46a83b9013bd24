"""`WrappedNormal` on both manifolds, against its papers' formulas and the native distribution."""

import math
import runpy

import pytest

import spiraltorch as st

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

import torch_ball_formulas as formulas  # noqa: E402
from torch import distributions  # noqa: E402
from torch_ball_formulas import assert_equal_with_gradients, random_points  # noqa: E402
from torch_versions import needs_compiler  # noqa: E402

from spiraltorch.torch import Lorentz, PoincareBall, WrappedNormal, geoopt, nn  # noqa: E402

assert_close = torch.testing.assert_close
BALL = PoincareBall()
BOTH = pytest.mark.parametrize("kind", [PoincareBall, Lorentz])
SHAPES = pytest.mark.parametrize(
    ("of_loc", "of_scale"), [((3,), ()), ((4, 3), (4, 3)), ((2, 1, 3), (4, 1))]
)


@pytest.fixture(autouse=True)
def seeded():
    torch.manual_seed(0)


def point_of(space, x):
    return formulas.on_hyperboloid(x, -space.curvature) if isinstance(space, Lorentz) else x


def case_of(kind, of_loc, of_scale):
    """Returns a distribution and its leaves: the mean in the ball, the scale and log k."""
    space, loc = kind(-0.6, learnable=True).double(), random_points(*of_loc)
    scale = (torch.rand(of_scale, dtype=torch.float64) + 0.2).requires_grad_()
    return WrappedNormal(point_of(space, loc), scale, space), loc, scale, space.log_curvature


@BOTH
@SHAPES
def test_samples_have_the_formula_of_mathieu_et_al(kind, of_loc, of_scale):
    normal, loc, scale, logarithm = case_of(kind, of_loc, of_scale)
    torch.manual_seed(1)
    found, k = normal.rsample((5,)), logarithm.exp()
    torch.manual_seed(1)
    noise = torch.randn(5, *torch.broadcast_shapes(of_loc, of_scale), dtype=torch.float64)
    expected = formulas.expmap(loc, noise * scale / formulas.factor(loc, k), k)
    assert_equal_with_gradients(found, point_of(normal.manifold, expected), (loc, scale, logarithm))
    assert found.shape == (5, *normal.batch_shape, *normal.event_shape)
    assert not normal.sample().requires_grad


@BOTH
@SHAPES
@pytest.mark.parametrize("size", [0.03, 1.0])
def test_densities_have_the_formula_of_mathieu_et_al(kind, of_loc, of_scale, size):
    normal, loc, scale, logarithm = case_of(kind, of_loc, of_scale)
    shift, k = random_points(5, *normal.batch_shape, 3, size=size), logarithm.exp()
    x = formulas.add(loc, shift, k)
    vectors = formulas.factor(loc, k) * formulas.logmap(loc, x, k)
    r = k**0.5 * formulas.dist(loc, x, k)[..., 0]
    expected = distributions.Normal(0, scale).log_prob(vectors).sum(-1) + 2 * (r / r.sinh()).log()
    found = normal.log_prob(point_of(normal.manifold, x))
    assert_equal_with_gradients(found, expected, (loc, scale, logarithm, shift))


@BOTH
def test_the_density_integrates_to_1(kind):
    """In polar coordinates, the area element is sinh(√k r)/√k."""
    space, root = kind(-0.6), 0.6**0.5
    radii, angles = (torch.arange(400.0) + 0.5) / 50, torch.arange(120.0) * (math.pi / 60)
    x = torch.view_as_real(torch.polar((root * radii[:, None] / 2).tanh() / root, angles))
    loc = point_of(space, torch.tensor([0.4, -0.2]))
    density = WrappedNormal(loc, torch.tensor([0.5, 1.0]), space).log_prob(point_of(space, x)).exp()
    total = (density.mean(1) * 2 * math.pi * (root * radii).sinh() / root).sum() / 50
    assert total.item() == pytest.approx(1, abs=1e-3)


def test_samples_in_the_ball_of_the_geoopt_interface_give_the_right_divergence():
    """With equal means, two wrapped normals have the divergence of their Euclidean normals. These
    samples lie beyond radius 6.2, where that ball's own exponential map would clip them."""
    q, p = (WrappedNormal(torch.zeros(60), scale, geoopt.PoincareBall()) for scale in (1.2, 1.0))
    samples = q.rsample((4000,))
    found = (q.log_prob(samples) - p.log_prob(samples)).mean().item()
    assert found == pytest.approx(60 * (1.2**2 / 2 - 0.5 - math.log(1.2)), rel=0.1)


def test_the_density_in_the_ball_is_the_native_one():
    loc, x = random_points(2, 6, 4, size=0.5).detach().float()
    scale, native = torch.rand(6, 4) + 0.2, st.Tensor.from_array
    theirs = st.geometry.WrappedNormal(native(loc), native(scale), st.PoincareBall(-0.6))
    expected = torch.from_dlpack(theirs.log_prob(native(x)))
    assert_close(WrappedNormal(loc, scale, PoincareBall(-0.6)).log_prob(x), expected)


def test_far_samples_of_the_hyperboloid_have_finite_densities_and_gradients():
    scale = torch.tensor(1.0, requires_grad=True)
    normal = WrappedNormal(nn.add_time(torch.zeros(512)), scale, Lorentz())  # at radius 23
    densities = normal.log_prob(normal.rsample((4,)))
    assert densities.isfinite().all() and torch.autograd.grad(densities.sum(), scale)[0].isfinite()


@BOTH
def test_it_works_in_pytorchs_own_distributions(kind):
    normal = case_of(kind, (4, 3), (4, 1))[0]
    weights = distributions.Categorical(torch.ones(4).double())
    mixture = distributions.MixtureSameFamily(weights, normal).expand((2,))
    x = mixture.sample((5,))
    expected = normal.log_prob(x[..., None, :]).logsumexp(-1) - math.log(4)
    assert_close(mixture.log_prob(x), expected)
    assert normal.support.check(x).all() and not normal.support.check(x * 0 + 20).any()
    assert_close(normal.mean, normal.loc)


class Sampler(torch.nn.Module):
    """Maps features to a sample around them, and its log-density."""

    def __init__(self, kind):
        super().__init__()
        self.points = nn.ClippedExpmap0(manifold=kind(-0.6, learnable=True))

    def forward(self, features):
        normal = WrappedNormal(self.points(features), 0.3, self.points.manifold)
        x = normal.rsample()
        return x, normal.log_prob(x)


@needs_compiler
@pytest.mark.parametrize(
    "kind", [PoincareBall, pytest.param(Lorentz, marks=pytest.mark.tier("deployment"))]
)
@pytest.mark.filterwarnings("ignore::DeprecationWarning", "ignore::FutureWarning")
def test_sampling_compiles_under_autocast(kind):
    torch.compiler.reset()
    model, found = Sampler(kind), []
    features = torch.randn(5, 3, requires_grad=True)
    for call in model, torch.compile(model, backend="aot_eager", fullgraph=True):
        torch.manual_seed(1)
        with torch.autocast("cpu", torch.bfloat16, call is not model):
            x, densities = call(features)
        gradients = torch.autograd.grad(x.sum() + densities.sum(), (features, *model.parameters()))
        found.append((x, densities, *gradients))
    assert_close(*found, rtol=1e-4, atol=1e-4)


@needs_compiler
@BOTH
@pytest.mark.tier("deployment")
@pytest.mark.filterwarnings("ignore::DeprecationWarning", "ignore::FutureWarning")
def test_sampling_exports_to_onnx(kind):
    """The runtime has its own random numbers, so the spread of many samples is compared."""
    pytest.importorskip("onnxscript")
    from torch_precisions import in_onnx_runtime

    model, features = Sampler(kind).eval(), torch.ones(4000, 3)
    options = {"dynamic_shapes": ({0: torch.export.Dim.DYNAMIC},), "verbose": False}
    graph = torch.onnx.export(model, (features[:2],), **options).model_proto
    x, densities = in_onnx_runtime(graph)([features])
    normal = WrappedNormal(model.points(features), 0.3, model.points.manifold)
    assert_close(densities, normal.log_prob(x), rtol=1e-4, atol=1e-4)
    squares = normal.manifold.dist(normal.loc, x, squared=True)
    assert squares.mean().item() == pytest.approx(3 * 0.3**2, rel=0.1)


@pytest.mark.parametrize(
    ("call", "message"),
    [
        (lambda x: WrappedNormal(x, 1.0, None), "manifold: got None"),
        (lambda x: WrappedNormal(x, 1.0, st.PoincareBall()), "got the native PoincareBall"),
        (lambda x: WrappedNormal(x.long(), 1.0, BALL), "expected a floating-point tensor"),
        (lambda x: WrappedNormal(x + 1, 1.0, BALL), "loc: got a point of norm"),
        (lambda x: WrappedNormal(x + 1, 1.0, Lorentz()), "loc: got a point with time"),
        (lambda x: WrappedNormal(x / 0, 1.0, BALL), "loc: got NaN"),
        (lambda x: WrappedNormal(x[:, :1], 1.0, Lorentz()), "at least one spatial coordinate"),
        (lambda x: WrappedNormal(x, 0, BALL), "scale: got 0, expected a positive number"),
        (lambda x: WrappedNormal(x, x - 1, BALL), "scale: got -1.0, expected a positive number"),
        (lambda x: WrappedNormal(x, [1.0], BALL), "scale: got list"),
        (lambda x: WrappedNormal(x, x + 1, Lorentz()), r"spatial coordinates of loc, \(2, 2\)"),
        (lambda x: WrappedNormal(x[:, :1], x + 1, BALL), r"spatial coordinates of loc, \(2, 1\)"),
        (lambda x: WrappedNormal(x, 1.0, BALL).log_prob(x[:, :1]), "expected 3 coordinates"),
        (lambda x: WrappedNormal(x, 1.0, BALL).log_prob(torch.zeros(3, 3)), "can be broadcast"),
        (lambda x: WrappedNormal(x, 1.0, BALL).log_prob(x + 1), "value: got a point of norm"),
    ],
)
def test_bad_input_raises_a_clear_error(call, message, monkeypatch):
    monkeypatch.setattr(distributions.Distribution, "_validate_args", True)  # compilers unset it
    with pytest.raises((ValueError, TypeError), match=rf"\[WrappedNormal\] .*{message}"):
        call(torch.zeros(2, 3))


def test_without_validation_a_point_outside_is_clipped():
    normal = WrappedNormal(torch.zeros(2), 1.0, BALL, validate_args=False).expand((3,))
    assert_close(normal.log_prob(torch.ones(2)), normal.log_prob(2 * torch.ones(2)))


def test_the_example_beats_its_baseline(root, capsys):
    pytest.importorskip("sklearn")
    runpy.run_path(root / "examples" / "poincare_vae.py")["main"](5)
    *models, baseline = (float(line.split()[-1]) for line in capsys.readouterr().out.splitlines())
    assert max(models) < baseline - 1
