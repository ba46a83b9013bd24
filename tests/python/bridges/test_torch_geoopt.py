"""Programs written for geoopt, with either library's import."""

import copy
import io
import pickle
import subprocess
import sys

import pytest

import spiraltorch as st

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

from torch_versions import real_geoopt  # noqa: E402

peer = real_geoopt()

import spiraltorch.torch as hyperbolic  # noqa: E402
from spiraltorch.torch import geoopt  # noqa: E402

MODULES = {"PoincareBall": "stereographic", "Lorentz": "lorentz"}
BOTH = [
    "m.dist(x, y, keepdim=True, dim=-1)",
    "m.dist0(x)",
    "m.dist2(x, y)",
    "m.expmap(x, v, project=True)",
    "m.logmap(x, y, dim=1)",
    "m.logmap0(x)",
    "m.transp(x, y, v)",
    "m.transp0(y, m.logmap0(x))",
    "m.transp0back(x, v)",
    "m.inner(x, v, keepdim=True)",
    "m.proju(x, w)",
    "m.origin(2, 3, dtype=x.dtype)",
    "m.dist(x.T, y.T, dim=0) + m.dist0(x.T, dim=-2, keepdim=True)",
    "m.projx(9 * w.T, dim=0)",
    "m.expmap0(w)",
    "m.egrad2rgrad(x, w.clone())",
    "m.transp_follow_expmap(x, v, m.proju(x, w))",
    "m.geodesic_unit(torch.tensor(0.7), x, v / m.inner(x, v, keepdim=True).sqrt())",
    "m.component_inner(x, v)",
    "[m.check_vector_on_tangent(x.float(), u.float(), atol=1e-4) for u in (v, w)]",
    "m.random_normal(5, 3, std=0.5)",
    "f.dist(x, y, k=m.k, keepdim=True) + f.dist0(x, k=m.k)",
    "f.expmap(x, v, k=m.k) + f.logmap(x, y, k=m.k) + f.logmap0(y=y, k=m.k)",
    "f.parallel_transport(x, y, v, k=m.k) + f.parallel_transport0back(x, v=v, k=m.k)",
    "f.parallel_transport0(y, v=m.logmap0(x), k=m.k)",
    "f.project(9 * w, k=m.k) + f.egrad2rgrad(x, grad=w.clone(), k=m.k)",
]
BALL = [
    "m.c * m.k * m.radius",
    "m.dist0(0.999 * m.radius * w / w.norm(dim=1, keepdim=True)) / 10",
    "m.expmap0(u=w) + m.expmap(x, u=v) + m.logmap0(x=x)",
    "m.mobius_scalar_mul(w[:2, :1], x[:4].reshape(2, 2, 4))",
    "m.geodesic(w[:3, :1], x[:, None], y[:, None])",
    "m.weighted_midpoint(x, 0 * w[:, 0])",
    "[m.check_point_on_manifold(p) for p in (x, 9 * w)]",
    "m.lambda_x(x, keepdim=True)",
    "m.norm(x, v)",
    "m.expmap0(50 * w)",
    "m.geodesic(torch.tensor(0.3), x, y)",
    "m.mobius_scalar_mul(w[:, :1], x)",
    "m.mobius_sub(x, y)",
    "m.mobius_matvec(w[:2], x)",
    "m.mobius_pointwise_mul(w, x)",
    "m.mobius_fn_apply(torch.relu, x)",
    "m.weighted_midpoint(x)",
    "m.weighted_midpoint(x.reshape(2, 3, 4), w[:2, :3].abs(), reducedim=[1], keepdim=True)",
    "m.dist2plane(x[:, None], y, w, signed=True)",
    "m.dist2plane(x, y, w, scaled=True, keepdim=True)",
    "m.dist2plane(x.T, y.T, w.T, dim=0)",
    "m.wrapped_normal(6, 4, mean=x.float(), std=0.5)",
    "m.mobius_matvec(w.reshape(6, 1, 4).cumsum(0), x)",
    "m.mobius_fn_apply_chain(x, torch.relu, torch.sin)",
    "m.mobius_coadd(x, y) + m.mobius_cosub(x, y)",
    "m.expmap0(4 * w, project=False)",
    "m.weighted_midpoint(x, w[:, 0], posweight=True, lincomb=True)",
    "m.weighted_midpoint(x.T, w[:, 0].abs(), dim=0, lincomb=True)",
    "f.mobius_add(x, y, k=m.k) + f.mobius_sub(x, y, k=m.k) + f.mobius_pointwise_mul(w, x, k=m.k)",
    "f.mobius_fn_apply(torch.mul, f.mobius_matvec(w, x, k=m.k), 0.5, k=m.k)",
    "f.mobius_scalar_mul(torch.tensor(2), f.geodesic(torch.tensor(0.3), x, y, k=m.k), k=m.k)",
    "f.gyration(a=x, b=y, u=w, k=m.k) + f.weighted_midpoint(x, k=m.k)",
    "f.lambda_x(x, k=m.k) + f.norm(x, v, k=m.k) + f.inner(x, v, w, k=m.k, keepdim=True)",
    "f.dist2plane(x, y, w, k=m.k, signed=True)",
    "f.project(9 * w, k=m.k, eps=0.1)",
    "f.tan_k(w, m.k) + f.artan_k(x, k=m.k) + f.sin_k(w, m.k) + f.arsin_k(w, m.k)",
    "f.arsinh(w) + f.artanh(x) + f.tanh(w)",
    "f.dist(x, y, k=m.c) + f.tan_k(w, m.c)[:, 0]",  # a sphere
    "f.expmap0(w, k=-w[:, :1].abs())",  # a curvature for each point
]
HYPERBOLOID = [
    "m.k",
    "m.norm(v)",
    "m.expmap(x, w)",
    "m.inner(None, x, y) + m.inner0(x)",
    "m.logmap0back(x)",
    "f.inner(x.T, y.T, dim=0) + f.norm(v) + f.arcosh(1 + w[:, 0].abs())",
    "f.project_u(x, w, k=m.k) + f.expmap0(m.logmap0(x), k=m.k)",
    "f.lorentz_to_poincare(x, m.k)",
    "f.poincare_to_lorentz(w / 3, m.k)",
]
EUCLIDEAN = [
    "m.dist(x, y) + m.dist2(x, y) + m.norm(x, w) + m.inner(x, w, y)",
    "m.expmap(x, w) + m.logmap(x, y) + m.transp(x, y, w[0]) + m.component_inner(x, w)",
    "m.random(2, 3, std=0.5) + m.origin(2, 3)",
]


@pytest.mark.parametrize("dtype", [torch.float32, torch.float64])
@pytest.mark.parametrize(
    ("kind", "call"),
    [("PoincareBall", call) for call in BOTH + BALL]
    + [("Lorentz", call) for call in BOTH + HYPERBOLOID],
)
def test_calls_have_geoopts_results(kind, call, dtype):
    found = []
    for library in (peer, geoopt):
        torch.manual_seed(0)
        m = getattr(library, kind)(0.75)
        a, b, w = (torch.randn(6, 4, dtype=dtype) * 0.4 for _ in range(3))
        a[:, 0] = b[:, 0] = 0
        x, y = m.expmap0(a), m.expmap0(b)
        names = {"torch": torch, "m": m, "x": x, "y": y, "w": w, "v": m.logmap(x, y) / 3}
        names["f"] = getattr(library.manifolds, MODULES[kind]).math
        found.append(torch.as_tensor(eval(call, names)).detach().as_subclass(torch.Tensor))
    torch.testing.assert_close(*found, rtol=1e-4, atol=1e-4)


@pytest.mark.parametrize("ndim", [0, 1])
@pytest.mark.parametrize("call", EUCLIDEAN)
def test_euclidean_space_has_geoopts_results(call, ndim):
    found = []
    for library in (peer, geoopt):
        torch.manual_seed(0)
        names = dict(zip("xyw", torch.randn(3, 6, 4), strict=True))
        found.append(eval(call, names | {"m": library.Euclidean(ndim)}).as_subclass(torch.Tensor))
    torch.testing.assert_close(*found)


@pytest.mark.parametrize("kind", ["PoincareBall", "Lorentz"])
@pytest.mark.parametrize("rule", ["RiemannianAdam", "RiemannianSGD"])
def test_a_model_reaches_the_same_loss(kind, rule):
    losses = []
    for library in (peer, geoopt):
        torch.manual_seed(0)
        space = getattr(library.manifolds, kind)()
        layer, classes = torch.nn.Linear(6, 3), torch.arange(60) % 4
        inputs = (torch.randn(4, 6)[classes] + torch.randn(60, 6)) / 3
        prototypes = library.ManifoldParameter(space.origin(4, 4))
        parameters = [prototypes, *layer.parameters()]
        optimizer = getattr(library.optim, rule)(parameters, lr=0.05, stabilize=10)
        for _ in range(60):
            optimizer.zero_grad()
            places = space.expmap0(torch.nn.functional.pad(layer(inputs), (1, 0)))
            distances = space.dist(places[:, None], prototypes)
            loss = torch.nn.functional.cross_entropy(-distances, classes)
            loss.backward()
            optimizer.step()
        losses.append(loss.item())
    assert losses[0] < 1.3 and losses[1] == pytest.approx(losses[0], rel=0.02)


def test_a_learnable_curvature_follows_geoopts():
    found = []
    for library in (peer, geoopt):
        ball = library.PoincareBall(0.8, learnable=True)
        optimizer = library.optim.RiemannianAdam(ball.parameters(), lr=0.05)
        for _ in range(20):
            optimizer.zero_grad()
            ball.dist0(torch.tensor([0.5, 0.3])).backward()
            optimizer.step()
        found.append(ball.state_dict())
    torch.testing.assert_close(*found, rtol=1e-3, atol=1e-3)


def train(library, kind, rule, steps=12, state=None, **options):
    """A module with points of a manifold and a Euclidean parameter, and its optimiser."""
    torch.manual_seed(0)
    model, space = torch.nn.Module(), getattr(library, kind)()
    model.space, model.flat = space, library.ManifoldParameter(torch.randn(4))
    model.points = library.ManifoldParameter(space.projx(torch.randn(5, 4) / 4), manifold=space)
    goal = space.projx(torch.randn(5, 4) / 4)
    optimizer = getattr(library.optim, rule)(model.parameters(), lr=0.03, stabilize=5, **options)
    if state:
        model.load_state_dict(state[0])
        optimizer.load_state_dict(state[1])
    for _ in range(steps):
        optimizer.zero_grad()
        (space.dist(model.points, goal).square().sum() + model.flat.square().sum()).backward()
        optimizer.step()
    return model.state_dict(), optimizer.state_dict()


@pytest.mark.parametrize("kind", ["PoincareBallExact", "Sphere", "Euclidean"])
@pytest.mark.parametrize(
    ("rule", "options"),
    [
        ("RiemannianSGD", {"weight_decay": 0.5}),
        ("RiemannianSGD", {"momentum": 0.9, "nesterov": True}),
        ("RiemannianSGD", {"momentum": 0.9, "dampening": 0.5, "weight_decay": 0.5}),
        ("RiemannianAdam", {"weight_decay": 0.5}),
        ("RiemannianAdam", {"amsgrad": True}),
    ],
    ids=str,
)
def test_steps_are_geoopts_and_resume_from_its_checkpoints(kind, rule, options):
    expected = train(peer, kind, rule, **options)[0]
    for state in (None, train(peer, kind, rule, 6, **options)):
        found = train(geoopt, kind, rule, 6 if state else 12, state, **options)
        torch.testing.assert_close(found[0], expected, rtol=1e-4, atol=1e-4)
        assert found[1]["param_groups"][0]["stabilize"] == 5


@pytest.mark.parametrize("kind", ["PoincareBall", "Lorentz"])
@pytest.mark.parametrize("learnable", [False, True])
def test_checkpoints_load_strictly_both_ways(kind, learnable):
    for saving, loading in ((peer, geoopt), (geoopt, peer)):
        saved, loaded = getattr(saving, kind)(0.25, learnable), getattr(loading, kind)(2, learnable)
        loaded.load_state_dict(saved.state_dict())
        x = saved.expmap0(torch.tensor([0.0, 0.5]))
        assert loaded.dist0(x).item() == pytest.approx(saved.dist0(x).item(), rel=1e-5)


def test_checkpoints_of_0_2_load():
    geoopt.PoincareBall(0.5).load_state_dict({})
    space = geoopt.Lorentz(learnable=True)
    space.load_state_dict({"log_curvature": torch.tensor(0.25).log()})
    assert space.k.item() == pytest.approx(4)
    for kind, name, value in ((geoopt.PoincareBall, "c", 0.25), (geoopt.Lorentz, "k", 4)):
        unpickled = kind.__new__(kind)
        unpickled.__setstate__(vars(torch.nn.Module()) | {"_value": -0.25, "given_curvature": None})
        assert getattr(unpickled, name).item() == pytest.approx(value)


def test_a_pickled_optimiser_of_0_2_keeps_training_the_curvature():
    assert (
        pickle.loads(b"cspiraltorch.torch.geoopt\nRiemannianSGD\n.") is geoopt.optim.RiemannianSGD
    )
    old, space = hyperbolic.Lorentz(-0.25, learnable=True), geoopt.Lorentz.__new__(geoopt.Lorentz)
    trained = old.log_curvature
    space.__setstate__(vars(old))
    assert space.k is trained and trained.item() == pytest.approx(4)


@pytest.mark.parametrize("kind", ["Euclidean", "PoincareBallExact"])
@pytest.mark.parametrize("method", ["projx", "egrad2rgrad"])
def test_steps_call_what_a_subclass_overrides(kind, method):
    def steps(library):
        halved = {method: lambda self, *operands: operands[-1] / 2}
        space = type("Halved", (getattr(library, kind),), halved)()
        x = library.ManifoldParameter(torch.tensor([0.1, 0.2]), manifold=space)
        optimizer, x.grad = library.optim.RiemannianSGD([x], lr=0.1, stabilize=1), torch.ones(2)
        optimizer.step()
        optimizer.stabilize()
        return x.tolist()

    assert steps(geoopt) == pytest.approx(steps(peer), abs=1e-6)


def test_classes_are_related_as_in_geoopt():
    assert isinstance(geoopt.Sphere(), geoopt.Manifold)
    assert isinstance(hyperbolic.Lorentz(), geoopt.Manifold)
    assert isinstance(geoopt.PoincareBall(), geoopt.Stereographic)
    assert not isinstance(geoopt.Sphere(), geoopt.Euclidean | geoopt.PoincareBall)


def test_the_distance_of_a_tensor_is_euclidean_by_default():
    x = geoopt.ManifoldParameter(torch.zeros(2), geoopt.PoincareBall())
    y = torch.tensor([0.3, 0.4])
    assert [x.dist(y).item(), x.dist(y, "g").exp().item()] == pytest.approx([0.5, 3])


@pytest.mark.parametrize("library", [geoopt.optim, hyperbolic])
def test_an_optimisers_checkpoint_of_0_2_loads(library):
    ball = geoopt.PoincareBall()
    x = geoopt.ManifoldParameter(torch.zeros(2), ball)
    old, new = (library.RiemannianAdam([*first, x]) for first in ([], ball.parameters()))
    x.grad = torch.ones(2)
    old.step()
    new.load_state_dict(old.state_dict())
    assert list(new.state) == [x] and new.state[x]["step"] == 1


@pytest.mark.filterwarnings("ignore")  # of PyTorch about its own
@pytest.mark.parametrize("kind", ["PoincareBall", "Lorentz"])
def test_a_compiled_model_is_one_graph(kind):
    space, functions = getattr(geoopt, kind)(0.7), getattr(geoopt.manifolds, MODULES[kind]).math

    def distance(v):
        return functions.dist0(space.expmap0(v), k=space.k)

    v = torch.tensor([[0.0, 0.3, 0.4]])
    found = torch.compile(distance, backend="eager", fullgraph=True)(v)
    assert found.item() == pytest.approx(1 if kind == "PoincareBall" else 0.5)


def test_the_curvature_is_a_parameter():
    given = torch.nn.Parameter(torch.tensor(5.0))
    space, x = geoopt.Lorentz(given), torch.tensor([0.0, 3.0])
    for change, k in (
        (lambda: given.data.fill_(4), 4),
        (lambda: space.k.clamp_(max=3), 3),
        (lambda: space.k.data.fill_(2), 2),
    ):
        change()
        assert space.projx(x)[0].item() == pytest.approx((k + 9) ** 0.5)
    kept = space.k.requires_grad_()
    for _ in range(2):
        space.projx(x)[0].backward()
    assert kept.grad.item() == pytest.approx(2 * 0.5 / 11**0.5)
    space, ball = space.double(), geoopt.PoincareBall().double()
    assert {t.dtype for t in (space.k, space.origin(3), ball.c, ball.random(3))} == {torch.float64}


@pytest.mark.parametrize(("dtype", "radius"), [(torch.float32, 6.0), (torch.float64, 12.0)])
def test_the_midpoint_of_one_point_is_that_point(dtype, radius):
    ball, x = geoopt.PoincareBall(), torch.tensor([[radius / 2, 0]], dtype=dtype).tanh()
    distance = ball.dist0(ball.weighted_midpoint(x.requires_grad_()))
    assert distance.item() == pytest.approx(radius, rel=1e-4)
    (slope,) = torch.autograd.grad(distance, x)
    assert slope[0, 0].item() == pytest.approx(2 / (1 - x[0, 0].item() ** 2), rel=1e-3)


def test_a_subclass_changes_only_what_it_overrides():
    class Ball(geoopt.PoincareBall):
        def __init__(self):
            super().__init__()
            self.curvature = "mine"

        @staticmethod
        def project(x, dim=0):
            return dim

        def dist(self, x, y, *, dim=None):
            return dim

        def retr(self, x, u):
            return x + u

        @property
        def c(self):
            return torch.tensor(4.0)

    ball, x = Ball(), torch.tensor([0.25, 0.0])
    assert (ball.project(x, dim=1), ball.dist(x, x, dim=-1)) == (1, -1)
    assert ball.dist0(ball.projx(x)).item() == pytest.approx(torch.tensor(0.5).atanh().item())
    point = geoopt.ManifoldParameter(torch.zeros(2), ball)
    point.grad = torch.tensor([-1.0, 0.0])
    geoopt.optim.RiemannianSGD([point], lr=1.0).step()
    assert point.tolist() == [0.25, 0]


def test_geoopts_product_takes_our_manifolds():
    space = geoopt.ProductManifold((geoopt.PoincareBall(), 2), (geoopt.Euclidean(1), 1))
    x = geoopt.ManifoldParameter(torch.tensor([0.5, 0.0, 1.0]), space)
    optimizer = geoopt.optim.RiemannianAdam([x], lr=0.1)
    space.dist2(x, torch.zeros(3)).backward()
    optimizer.step()
    assert x.tolist() == pytest.approx([0.4625, 0, 0.9], abs=2e-3)


def test_parameters():
    ball = geoopt.PoincareBall()
    assert geoopt.ManifoldParameter(geoopt.ManifoldTensor(2, 2)).manifold.name == "Euclidean"
    x = geoopt.ManifoldParameter(copy.deepcopy(geoopt.ManifoldTensor(2, 2, manifold=ball)))
    x.data.fill_(1.0)
    file = io.BytesIO()
    torch.save(x, file)
    file.seek(0)
    assert torch.equal(torch.load(file, weights_only=False), x)
    assert x.manifold.c == 1 and x.proj_().norm(dim=1).tolist() == pytest.approx([0.996] * 2)
    with pytest.raises(st.InvalidArgument, match="x differs from its projection"):
        ball.assert_check_point_on_manifold(2 * x)


INSTALLED = """
from spiraltorch.torch import geoopt as ours
ours.install()
import geoopt.manifolds.stereographic.math as pmath
from geoopt.manifolds.base import Manifold
from geoopt.manifolds.lorentz.math import inner
from geoopt.optim.radam import RiemannianAdam
from geoopt.utils import size2shape
import geoopt
assert geoopt is ours and pmath is ours.manifolds.stereographic.math
assert RiemannianAdam is ours.optim.RiemannianAdam
try:
    print(geoopt.manifolds.Sphere.__module__)
    from geoopt.layers.stereographic import Distance2StereographicHyperplanes
    from geoopt.optim.mixin import OptimMixin
except AttributeError as error:
    print(error)
"""


@pytest.mark.parametrize(
    ("before", "printed"),
    [
        ("", "geoopt.manifolds.sphere"),
        ("import sys; sys.modules['geoopt'] = None", "manifolds.Sphere is not provided: install"),
    ],
)
def test_install_with_and_without_geoopt(before, printed):
    command = [sys.executable, "-c", before + INSTALLED]
    assert printed in subprocess.run(command, capture_output=True, text=True, check=True).stdout


def test_geoopt_knows_a_manifold_that_was_made_before_its_import():
    """That is why `spiraltorch.torch` imports an installed geoopt at once."""
    program = "import spiraltorch.torch\nball = spiraltorch.torch.PoincareBall()\nimport geoopt\n"
    program += "assert geoopt.ismanifold(ball, geoopt.Manifold)"
    assert subprocess.run([sys.executable, "-c", program], check=False).returncode == 0


@pytest.mark.parametrize("kind", ["Lorentz", "PoincareBall", "Euclidean"])
def test_scaled_manifolds_have_geoopts_results(kind):
    v = torch.tensor([[0.0, 0.3, 0.1], [0.0, -0.2, 0.4]])
    x, y = v if kind == "Euclidean" else getattr(peer, kind)().expmap0(v)
    spaces = [library.Scaled(getattr(library, kind)(), 2.0) for library in (geoopt, peer)]
    found, expected = (
        [m.dist(x, y), m.dist2(x, y), m.logmap(x, y), m.expmap(x, m.logmap(x, y) / 2)]
        for m in spaces
    )
    torch.testing.assert_close(found, expected)


@pytest.mark.parametrize("rule", ["RiemannianSGD", "RiemannianAdam"])
def test_stabilize_projects_points_without_a_gradient(rule):
    point = geoopt.ManifoldParameter(torch.tensor([9.0, 0.75]), manifold=geoopt.Lorentz())
    optimizer = getattr(geoopt.optim, rule)([point], lr=1, stabilize=2)
    for time in (9.0, 1.25):
        optimizer.step()
        assert point.tolist() == [time, 0.75]


@pytest.mark.parametrize("kind", MODULES)
@pytest.mark.parametrize("method", ["origin", "random_normal"])
def test_a_point_needs_an_axis(kind, method):
    with pytest.raises(ValueError, match="at least 1 axes"):
        getattr(getattr(geoopt, kind)(), method)(())


@pytest.mark.parametrize("kind", ["PoincareBall", "PoincareBallExact"])
def test_a_growing_curvature_leaves_no_point_outside_either_librarys_ball(kind):
    for library in geoopt, peer:
        ball = getattr(library, kind)(1.0, learnable=True)
        points = library.ManifoldParameter(torch.tensor([0.99, 0.0]), manifold=ball)
        optimizer = geoopt.optim.RiemannianSGD([points, *ball.parameters()], lr=0.5)
        (0.01 * points.sum() - ball.c).backward()
        with pytest.raises(st.InvalidArgument, match="outside the ball"):
            optimizer.step()
