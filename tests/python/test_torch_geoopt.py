"""Programs written for geoopt, with either library's import."""

import copy

import pytest

import spiraltorch as st

torch = pytest.importorskip("torch", reason="PyTorch is not installed")
peer = pytest.importorskip("geoopt", reason="geoopt is not installed")

from spiraltorch.torch import geoopt  # noqa: E402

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
    "m.random_normal(5, 3, std=0.5)",
]
HYPERBOLOID = ["m.k", "m.norm(v)", "m.expmap(x, w)"]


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
        found.append(torch.as_tensor(eval(call, names)).detach().as_subclass(torch.Tensor))
    torch.testing.assert_close(*found, rtol=1e-4, atol=1e-4)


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


def test_parameters_and_axes():
    ball = geoopt.PoincareBall()
    assert type(geoopt.ManifoldParameter(torch.ones(2))) is torch.nn.Parameter
    x = geoopt.ManifoldParameter(copy.deepcopy(geoopt.ManifoldTensor(2, 2, manifold=ball)))
    x.data.fill_(1.0)
    assert x.manifold.c == 1 and x.proj_().norm(dim=1).tolist() == pytest.approx([0.996] * 2)
    for dim in (0, -2):
        with pytest.raises(st.Unsupported, match="expected the last axis"):
            ball.dist(x=x, y=x, dim=dim)
