"""The ball and the hyperboloid inside PyTorch, beside geoopt."""

import copy
import io
import os
import re
import subprocess
import sys

import numpy as np
import pytest
from conftest import ROOT

import spiraltorch as st
from spiraltorch import nn, optim

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

from torch_versions import needs_torchscript, real_geoopt  # noqa: E402

import spiraltorch.torch as hyperbolic  # noqa: E402
from spiraltorch.torch import ManifoldParameter, PoincareBall  # noqa: E402

KAPPA = 0.7


def points(rows=40, cols=3, seed=0):
    """Within 0.8 of the origin."""
    x = torch.randn(rows, cols, generator=torch.Generator().manual_seed(seed)) * 0.3
    return 0.8 * x / (0.8 + x.norm(dim=1, keepdim=True))


def exact_dist(x, y, kappa):
    """The distance by its formula, in double."""
    x, y = x.double(), y.double()
    gaps = (1 - kappa * (x * x).sum(-1)) * (1 - kappa * (y * y).sum(-1))
    return 2 / kappa**0.5 * torch.asinh((kappa * ((x - y) ** 2).sum(-1) / gaps).sqrt())


def tracked(*tensors):
    return [t.clone().requires_grad_() for t in tensors]


def test_gradients_of_a_distance_follow_the_formula():
    """By both points, and by the curvature."""
    for squared in (False, True):
        x, y, c = tracked(points(), points(seed=1), torch.tensor(-KAPPA))
        a, b, k = tracked(points().double(), points(seed=1).double(), torch.tensor(KAPPA).double())
        weights = torch.linspace(-1, 2, 40)
        (PoincareBall(c).dist(x, y, squared) * weights).sum().backward()
        (exact_dist(a, b, k) ** (2 if squared else 1) * weights.double()).sum().backward()
        for own, exact in ((x.grad, a.grad), (y.grad, b.grad), (c.grad, -k.grad)):
            assert torch.allclose(own.double(), exact, rtol=1e-5, atol=1e-5)


def test_gradients_of_points_at_one_place_and_beyond_the_rim():
    ball = PoincareBall(-1.0)
    x, y = tracked(torch.tensor([[0.1, 0.2], [3.0, 0.0]]), torch.tensor([[0.1, 0.2], [0.0, 0.5]]))
    ball.dist(x, y).sum().backward()
    assert not x.grad[0].any() and not y.grad[0].any()
    assert x.grad[1, 0] == pytest.approx(0, abs=1e-6) and x.grad[1, 1] < 0  # along the rim alone


def test_axes_are_broadcast():
    ball = PoincareBall(-1.0)
    x, y = tracked(points(6).reshape(2, 3, 3), points(3, seed=1))
    found = ball.dist(x, y)
    assert found.shape == (2, 3) and ball.dist(x, y, keepdim=True).shape == (2, 3, 1)
    assert torch.allclose(found.double(), exact_dist(x, y, 1.0), atol=1e-6)
    found.sum().backward()
    by_y = y.grad.clone()
    a, b = tracked(x.detach(), y.detach())
    exact_dist(a, b, 1.0).sum().backward()
    assert torch.allclose(by_y, b.grad, atol=1e-5)
    assert ball.dist(x[0, 0], y[0]).shape == () and ball.expmap0(x).shape == (2, 3, 3)
    origin = torch.zeros(3, requires_grad=True)
    ball.dist(origin, y.detach()).sum().backward()
    assert origin.grad.shape == (3,)
    with pytest.raises(ValueError, match=r"\[dist\] operands: got shapes \(2, 3, 3\), \(4, 3\)"):
        ball.dist(x, points(4))


def test_a_learnable_curvature():
    ball = PoincareBall(-0.5, learnable=True)
    x, y = points(), points(seed=1)
    goal = exact_dist(x, y, 1.5).float()
    optimizer = torch.optim.Adam(ball.parameters(), lr=0.05)
    for _ in range(200):
        optimizer.zero_grad()
        ((ball.dist(x, y) - goal) ** 2).mean().backward()
        optimizer.step()
    assert ball.curvature.item() == pytest.approx(-1.5, abs=1e-3)


def test_a_curvature_of_a_model():
    """A parameter of one's own, which the ball registers, or what a network computes."""
    ball = PoincareBall(torch.nn.Parameter(torch.tensor(-2.0)))
    assert [name for name, _ in ball.named_parameters()] == ["given_curvature"]
    copied = copy.deepcopy(ball)
    computed = PoincareBall(-torch.nn.functional.softplus(torch.ones((), requires_grad=True)))
    for each in (ball, copied, computed):
        found = each.dist(points(), points(seed=1))
        exact = exact_dist(points(), points(seed=1), -each.curvature.item())
        assert found.requires_grad and torch.allclose(found.double(), exact, atol=1e-5)
    with pytest.raises(ValueError, match="curvature: got 1, expected a number in"):
        PoincareBall(1.0)


def test_bad_arguments_are_refused():
    ball = PoincareBall(-1.0)
    x = points().requires_grad_()
    with pytest.raises(st.DTypeError, match=r"\[dist\] operand: got torch.int64, expected a float"):
        ball.dist(x.long(), x)
    with pytest.raises(TypeError, match=r"\[dist\] operand: got ndarray, expected a torch.Tensor"):
        ball.dist(np.zeros((1, 2)), x)
    found = ball.dist(x, points(seed=1)).sum()
    with torch.no_grad():
        x.mul_(0.5)
    with pytest.raises(RuntimeError, match="modified by an inplace operation"):
        found.backward()


def test_a_graph_may_live_until_the_end():
    program = (
        "import torch; from spiraltorch.torch import PoincareBall; x = torch.zeros(1, 2)\n"
        "loss = PoincareBall(-1.0).dist(x.requires_grad_(), x + 0.1).sum(); print('done')"
    )
    done = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True)
    assert (done.stdout, done.stderr) == ("done\n", "")


def test_the_hyperboloid_is_the_same_space():
    ball, sheet = PoincareBall(-KAPPA), hyperbolic.Lorentz(-KAPPA)
    x, y = tracked(points(), points(seed=1))
    a, b = ball.to_lorentz(x), ball.to_lorentz(y)
    assert torch.allclose(sheet.inner(a, a), torch.full((40,), -1 / KAPPA), atol=1e-4)
    sheet.dist(a, b).sum().backward()
    p, q = tracked(x.detach(), y.detach())
    ball.dist(p, q).sum().backward()
    assert torch.allclose(x.grad, p.grad, atol=1e-4) and torch.allclose(y.grad, q.grad, atol=1e-4)
    u = sheet.proju(a, points(40, 4, seed=2)).detach()
    assert sheet.inner(a, a, u).abs().max() < 1e-5
    assert torch.allclose(sheet.dist(a, sheet.expmap(a, u)), sheet.norm(a, u), atol=1e-3)


RULES = [
    ("RiemannianSGD", {"lr": 0.1}),
    ("RiemannianSGD", {"lr": 0.1, "momentum": 0.9, "weight_decay": 0.01}),
    ("RiemannianSGD", {"lr": 0.1, "momentum": 0.9, "nesterov": True}),
    ("RiemannianAdam", {"lr": 0.1}),
    ("RiemannianAdam", {"lr": 0.1, "weight_decay": 0.01, "amsgrad": True}),
]


@pytest.mark.parametrize(("name", "options"), RULES, ids=str)
def test_optimisers_step_as_those_of_the_core(name, options):
    start, goal = points(5), points(5, seed=1)
    theirs = ManifoldParameter(start, PoincareBall(-KAPPA))
    flat = torch.nn.Parameter(start.clone())
    ours = nn.Parameter(st.Tensor.from_array(start), st.PoincareBall(-KAPPA))
    here = getattr(hyperbolic, name)([theirs, flat], **options)
    there = getattr(optim, name)([ours], **options)
    for _ in range(5):
        here.zero_grad()
        there.zero_grad()
        (theirs.manifold.dist(theirs, goal, squared=True).sum() + (flat**2).sum()).backward()
        st.PoincareBall(-KAPPA).dist(
            ours, st.Tensor.from_array(goal), squared=True
        ).sum().backward()
        here.step()
        there.step()
    assert np.allclose(theirs.detach(), ours, atol=1e-5)
    plain = torch.nn.Parameter(start.clone())
    peer = getattr(torch.optim, name.removeprefix("Riemannian"))([plain], **options)
    for _ in range(5):
        peer.zero_grad()
        (plain**2).sum().backward()
        peer.step()
    assert torch.equal(flat, plain)


def test_parameters_are_copied_and_stored():
    layer = torch.nn.Module()
    layer.places = ManifoldParameter(points() * 9, PoincareBall(-1.0))
    assert layer.places.norm(dim=1).max() < 1
    file = io.BytesIO()
    torch.save(layer, file)
    file.seek(0)
    for other in (copy.deepcopy(layer), torch.load(file, weights_only=False)):
        assert isinstance(other.places, ManifoldParameter)
        assert torch.equal(other.places, layer.places)
        assert other.places.manifold.curvature == -1.0
    assert [name for name, _ in layer.named_parameters()] == ["places"]


@pytest.mark.parametrize("manifold", ["poincare", "lorentz", "euclidean"])
def test_an_embedding_as_a_layer(manifold):
    embedding = st.HierarchyEmbedding(dim=2, epochs=5, manifold=manifold)
    embedding.fit(
        st.Hierarchy.from_edges([("dog", "mammal"), ("cat", "mammal"), ("mammal", "animal")])
    )
    layer = embedding.to_torch()
    dog, cat = layer(layer.rows(["dog", "cat"]))
    assert np.array_equal(dog.detach(), np.asarray(embedding["dog"])[0])
    if manifold != "euclidean":
        found = layer.manifold.dist(dog, cat)
        assert found.item() == pytest.approx(embedding.distance("dog", "cat"), rel=1e-5)
        found.backward()
        assert layer.weight.grad.abs().sum(1).count_nonzero() == 2
    assert not embedding.to_torch(freeze=True).weight.requires_grad
    with torch.no_grad():
        layer.weight.zero_()
    assert np.asarray(embedding["dog"]).any()


def test_weights_with_names_and_layouts_of_pytorch():
    class Ours(nn.Module):
        def __init__(self):
            super().__init__()
            self.table = nn.Embedding(5, 4)
            self.body = nn.Sequential([nn.LayerNorm(4), nn.Linear(4, 3), nn.Linear(3, 2)])

        def forward(self, x):
            return self.body(self.table(x))

    class Theirs(torch.nn.Module):
        def __init__(self):
            super().__init__()
            self.table = torch.nn.Embedding(5, 4)
            self.body = torch.nn.Sequential(
                torch.nn.LayerNorm(4), torch.nn.Linear(4, 3), torch.nn.Linear(3, 2)
            )

        def forward(self, x):
            return self.body(self.table(x))

    ours, theirs, rows = Ours(), Theirs(), [0, 3, 4]
    hyperbolic.state_from_torch(ours, theirs.state_dict())
    expected = theirs(torch.tensor(rows)).detach()
    assert np.allclose(ours(st.IndexTensor(rows)).numpy(), expected, atol=1e-6)
    other = Theirs()
    other.load_state_dict(hyperbolic.state_to_torch(ours))
    assert torch.equal(other(torch.tensor(rows)), expected)
    with pytest.raises(ValueError, match=r"names: got \['x'\] and none of \['table.weight'\]"):
        state = theirs.state_dict()
        hyperbolic.state_from_torch(ours, {"x": state.pop("table.weight"), **state})


def calls():
    """The page's table of calls, and those that are equal in both libraries."""
    page = (ROOT / "docs" / "pytorch-geoopt.md").read_text(encoding="utf-8")
    table = page.split("| geoopt | here |\n|---|---|\n")[1].split("\n\n")[0]
    equal = [
        "dist(x, y)",
        "expmap(x, v)",
        "expmap0(v)",
        "logmap(x, y)",
        "logmap0(x)",
        "mobius_add(x, y)",
        "mobius_matvec(m, x)",
        "gyration(x, y, v)",
        "inner(x, u, v, keepdim=True)",
        "norm(x, v)",
        "egrad2rgrad(x, v)",
    ]
    listed = [re.findall(r"`([^`]+)`", line) for line in table.splitlines()]
    return listed + [[f"ball.{call}"] * 2 for call in equal]


def outcome(thing, parameter):
    """What may be compared of anything that the table makes."""
    if isinstance(thing, torch.optim.Optimizer):
        (parameter**2).sum().backward()
        thing.step()
        return parameter.detach()
    if isinstance(thing, torch.nn.Module):
        u = torch.tensor([[0.0, 0.3, 0.1]])
        return thing.dist(thing.expmap0(u), thing.expmap0(2 * u))
    return thing.detach()


@pytest.mark.parametrize(("there", "here"), calls(), ids=lambda call: call)
def test_the_calls_of_geoopt(there, here):
    geoopt = real_geoopt()
    names = {"torch": torch, "geoopt": geoopt, "r": torch.tensor(0.3), "m": points(2, seed=5)}
    names |= {"x": points(), "y": points(seed=1), "u": points(seed=2), "v": points(seed=3)}
    found = []
    for call, ball, kind in (
        (there, geoopt.PoincareBallExact(c=1.0), geoopt.ManifoldParameter),
        (here, PoincareBall(-1.0), ManifoldParameter),
    ):
        p = kind(points(seed=4), manifold=ball)
        scope = {**vars(hyperbolic), **names, "ball": ball, "p": p}
        found.append(outcome(eval(call, scope), p))
    assert torch.allclose(found[0], found[1], rtol=1e-4, atol=2e-5)


def test_gradients_inside_a_model_are_those_of_geoopt():
    geoopt = real_geoopt()
    found = []
    for ball in (geoopt.PoincareBall(c=1.0), PoincareBall(-1.0)):
        torch.manual_seed(0)
        layer, prototypes = torch.nn.Linear(6, 3), points(4).requires_grad_()
        places = ball.expmap0(layer(points(20, 6)))
        distances = ball.dist(places[:, None], prototypes)
        torch.nn.functional.cross_entropy(-distances, torch.arange(20) % 4).backward()
        found.append((layer.weight.grad, layer.bias.grad, prototypes.grad))
    for theirs, ours in zip(*found, strict=True):
        assert torch.allclose(theirs, ours, atol=1e-5)


@pytest.mark.parametrize("rule", ["RiemannianSGD", "RiemannianAdam"])
def test_optimisers_of_geoopt_take_our_parameters(rule):
    geoopt = real_geoopt()
    ball = PoincareBall(-1.0)
    goal, x = points(5, seed=1), ManifoldParameter(points(5), ball)
    optimizer = getattr(geoopt.optim, rule)([x], lr=0.1)
    for _ in range(200):
        optimizer.zero_grad()
        ball.dist(x, goal, squared=True).sum().backward()
        optimizer.step()
    assert ball.dist(x, goal).max() < 0.05


@pytest.mark.filterwarnings("ignore")  # of PyTorch about its own
@pytest.mark.parametrize("backend", ["eager", "aot_eager"])
def test_compiled_functions_leave_the_ball_as_it_is(backend):
    for ball in (PoincareBall(-KAPPA), PoincareBall(-KAPPA, learnable=True)):
        a, b = tracked(points(), points())
        torch.compile(lambda x, ball=ball: ball.dist(2 * x / 2, points(seed=1)), backend=backend)(
            a
        ).sum().backward()
        exact_dist(b, points(seed=1), KAPPA).sum().backward()
        assert torch.allclose(a.grad, b.grad, atol=1e-4)


@pytest.mark.filterwarnings("ignore")  # of PyTorch about its own
@pytest.mark.parametrize("kind", [PoincareBall, hyperbolic.Lorentz])
@pytest.mark.parametrize("learnable", [False, True])
def test_a_compiled_model_is_one_graph(kind, learnable):
    space = kind(-KAPPA, learnable=learnable)
    matrix = points(4, 3 if kind is PoincareBall else 2, seed=2)

    def loss(v, w):
        if kind is not PoincareBall:
            v, w = (torch.nn.functional.pad(u[:, 1:], (1, 0)) for u in (v, w))
        x, y = space.expmap0(v), space.expmap0(w)
        moved = space.mobius_matvec(matrix, space.geodesic(x, y[0], 0.3))
        return space.dist_matrix(moved).sum() + space.dist(space.gyromidpoint(x), y).sum()

    torch.compiler.reset()
    compiled = torch.compile(loss, backend="aot_eager", fullgraph=True)
    for rows in (6, 9):  # the second size makes the shapes dynamic
        v, w = tracked(points(rows)), points(rows, seed=1)
        results = [f(*v, w) for f in (loss, compiled)]
        eager, own = (torch.autograd.grad(r, [*v, *space.parameters()]) for r in results)
        torch.testing.assert_close((results[1], own), (results[0], eager))


@pytest.mark.parametrize("dtype", [torch.float16, torch.bfloat16])
def test_half_precision_is_computed_in_float32(dtype):
    ball = PoincareBall(-1.0)
    x, y = tracked(points().to(dtype), points(seed=1).to(dtype))
    found, exact = ball.dist(x, y), exact_dist(x, y, 1.0)
    assert found.dtype is torch.float32 and torch.allclose(found.double(), exact, atol=1e-6)
    torch.testing.assert_close(*(torch.autograd.grad(d.sum(), x) for d in (found, exact)))
    assert torch.equal(ball.inner(x, y), ball.inner(x.float(), y.float()))
    layer, centre = torch.nn.Linear(3, 3), ManifoldParameter(torch.zeros(3), ball)
    with torch.autocast("cpu", dtype=dtype):
        v = layer(points())
        distances = ball.dist(ball.expmap0(v), centre)
    assert v.dtype is dtype and torch.allclose(distances, 2 * v.float().norm(dim=1), atol=1e-5)
    distances.sum().backward()
    assert layer.weight.grad.any() and centre.grad.any()


def test_torch_gradients_ignore_the_librarys_no_grad():
    """Whether this library records is another question."""
    x, y = tracked(points(), points())
    with st.no_grad():
        PoincareBall(-1.0).dist(x, points(seed=1)).sum().backward()
        assert not st.is_grad_enabled()
    exact_dist(y, points(seed=1), 1.0).sum().backward()
    assert torch.allclose(x.grad, y.grad, atol=1e-4)


def test_no_points():
    ball, none = PoincareBall(-1.0), torch.zeros(0, 2)
    assert ball.dist(none, torch.zeros(2)).shape == (0,)
    assert ball.expmap(torch.zeros(1, 2), none[None]).shape == (1, 0, 2)


def test_what_else_is_refused():
    ball, x = PoincareBall(-1.0), points()
    with pytest.raises(ValueError, match=r"the layout torch.sparse_coo is not supported"):
        ball.dist(x.to_sparse(), x)
    with pytest.raises(ValueError, match=r"\[dist\] operands: got shapes .*, which do not fit"):
        torch.func.vmap(ball.dist)(x, x[:, :1])
    with pytest.raises(ValueError, match=r"\[PoincareBall\] curvature: got a tensor of shape \(2,"):
        PoincareBall(torch.tensor([-1.0, -2.0]))
    with pytest.raises(TypeError, match=r"\[ManifoldParameter\] operand: got list, expected a tor"):
        ManifoldParameter([[0.1, 0.2]], ball)


def test_rows_of_a_layer():
    embedding = st.HierarchyEmbedding(dim=2, epochs=2)
    embedding.fit(st.Hierarchy.from_edges([("dog", "mammal"), ("cat", "mammal")]))
    layer = embedding.to_torch()
    assert layer(layer.rows([])).shape == (0, 2)
    assert torch.equal(layer.rows("dog"), layer.rows(["dog"]))
    with pytest.raises(IndexError, match=r"\[rows\] name: got 'fox', expected one of the layer's"):
        layer.rows(["fox"])


def test_a_refused_step_keeps_all_gradients():
    flat, x = torch.nn.Parameter(torch.ones(2)), ManifoldParameter(points(), PoincareBall(-1.0))
    optimizer = hyperbolic.RiemannianAdam([flat, x], lr=0.1)
    before = x.detach().clone()
    x.grad = torch.ones_like(x)
    flat.grad = torch.ones(2).to_sparse()
    with pytest.raises(RuntimeError, match="sparse"):
        optimizer.step()
    assert torch.equal(x.grad, torch.ones_like(x)) and torch.equal(x, before)
    flat.grad, x.grad = torch.ones(2), torch.ones_like(x).to_sparse()
    with pytest.raises(ValueError, match=r"\[step\] the layout torch.spar"):
        optimizer.step()
    assert x.grad is not None and torch.equal(flat, torch.ones(2))


def test_parameters_of_geoopt_are_not_taken_for_flat_ones():
    geoopt = real_geoopt()
    theirs = geoopt.ManifoldParameter(points(), manifold=geoopt.PoincareBall())
    with pytest.raises(TypeError, match=r"\[RiemannianSGD\] a parameter .* another library"):
        hyperbolic.RiemannianSGD([theirs], lr=0.1)
    hyperbolic.RiemannianSGD([geoopt.ManifoldParameter(points())], lr=0.1)


@pytest.mark.parametrize("rule", ["SGD", "Adam"])
def test_hooks_of_a_step_run_once(rule):
    """Also where PyTorch's own class has been in use."""
    getattr(torch.optim, rule)([torch.nn.Parameter(torch.ones(1))], lr=0.1)
    x, calls = ManifoldParameter(points(), PoincareBall(-1.0)), []
    optimizer = getattr(hyperbolic, f"Riemannian{rule}")([x], lr=0.1)
    optimizer.register_step_post_hook(lambda *given: calls.append(given))
    x.grad = torch.ones_like(x)
    optimizer.step()
    assert len(calls) == 1


@pytest.mark.filterwarnings("ignore:.*torch.jit")
@pytest.mark.parametrize("is_tracked", [False, True])
def test_forward_mode_loses_no_tangent(is_tracked):
    forward = torch.autograd.forward_ad
    ball, x, y = PoincareBall(-1.0), points().requires_grad_(is_tracked), points(seed=1)

    def dual(value):
        return forward.make_dual(value, torch.ones_like(value))

    with forward.dual_level():
        for what, call in (
            ("operand", lambda: ball.dist(y, dual(x))),
            ("operand", lambda: ball.dist_matrix(dual(x))),
            ("operand", lambda: ball.mobius_scalar(dual(torch.tensor(0.5)), x)),
            ("operand", lambda: hyperbolic.Lorentz(-1.0).from_poincare(dual(x))),
            ("curvature", lambda: PoincareBall(dual(torch.tensor(-1.0))).expmap0(x)),
            ("gradient", lambda: ball.expmap0(*tracked(y)).backward(dual(y))),
        ):
            with pytest.raises(st.Unsupported, match=f"{what}: got a dual tensor of forward mode"):
                call()
        for call in (st.Tensor, st.PoincareBall().expmap0, lambda v: st.Tensor(40, 3, v)):
            with pytest.raises(st.InvalidArgument, match="with a tangent of forward mode"):
                call(dual(y))
        constant = ball.dist(dual(x).detach(), y)
        assert torch.allclose(constant.double(), exact_dist(x, y, 1.0), atol=1e-6)


@needs_torchscript
@pytest.mark.filterwarnings("ignore:.*torch.jit", "ignore::torch.jit.TracerWarning")
def test_a_trace_takes_no_result_for_a_constant():
    ball, x, y = PoincareBall(-1.0), points(seed=2), points(seed=3)
    traced = torch.jit.trace(lambda a, b: ball.dist(a, b), (points(), points(seed=1)))
    assert torch.allclose(traced(x, y).double(), exact_dist(x, y, 1.0), atol=1e-6)


@needs_torchscript
@pytest.mark.filterwarnings("ignore:.*torch.jit", "error::torch.jit.TracerWarning")
@pytest.mark.parametrize("kind", [PoincareBall, hyperbolic.geoopt.PoincareBall])
def test_a_saved_trace_takes_another_batch_size(kind):
    class Prototypes(torch.nn.Module):
        def __init__(self):
            super().__init__()
            self.ball, self.points = kind(), torch.nn.Parameter(points(5))

        def forward(self, x):
            return self.ball.dist(x[:, None], self.points)

    file, x = io.BytesIO(), points(4, seed=2)
    torch.jit.save(torch.jit.trace(Prototypes(), points(6, seed=1)), file)
    file.seek(0)
    assert torch.allclose(torch.jit.load(file)(x).double(), exact_dist(x[:, None], points(5), 1.0))


@pytest.mark.filterwarnings("ignore")  # of what the compiler leaves as it is
def test_a_compiled_function_calls_the_core():
    ball, y = PoincareBall(-1.0), points(seed=1)
    compiled = torch.compile(lambda x: ball.dist(x / 2, y).sum(), backend="eager")
    for seed in (2, 3):
        (x,) = tracked(points(seed=seed))
        exact = exact_dist(x / 2, y, 1.0).sum()
        assert compiled(x.detach()).item() == pytest.approx(exact.item(), rel=1e-5)
        own, right = (torch.autograd.grad(loss, x)[0] for loss in (compiled(x), exact))
        assert torch.allclose(own, right, atol=1e-5)


def test_signs_that_pytorch_keeps_as_flags_arrive():
    z = torch.tensor([[0.25 + 0.5j]]).conj()
    assert st.ComplexTensor.from_array(z).data() == [0.25 - 0.5j]
    assert st.Tensor(z.imag).data() == st.Tensor(1, 1, z.imag).data() == [-0.5]
    assert PoincareBall().project(z.imag).item() == -0.5
    for kind, view in ((st.ComplexTensor, z), (st.Tensor, z.imag)):
        with pytest.raises(ValueError, match="conjugated or negated"):
            kind.from_array(view, copy=False)


def test_a_gradient_of_zeros_without_memory_arrives():
    x = torch.full((2, 2), 0.25, requires_grad=True)
    PoincareBall().expmap0(x).sgn().sum().backward()
    assert x.grad.tolist() == [[0, 0], [0, 0]]


def test_the_default_type_of_pytorch_does_not_matter():
    ball, x = PoincareBall(), torch.tensor([[0.5], [-0.5]])
    torch.set_default_dtype(torch.float64)
    try:
        assert ball.geodesic(x[0], x[1], 0.5).item() == pytest.approx(0, abs=1e-6)
        assert ball.gyromidpoint(x).item() == pytest.approx(0, abs=1e-6)
    finally:
        torch.set_default_dtype(torch.float32)


@needs_torchscript
@pytest.mark.filterwarnings("ignore:.*torch.jit", "ignore::torch.jit.TracerWarning")
@pytest.mark.parametrize("records", [False, True])
def test_a_traced_module_has_gradients_and_follows_its_curvature(records):
    class Net(torch.nn.Module):
        def __init__(self):
            super().__init__()
            self.ball, self.linear = PoincareBall(learnable=True), torch.nn.Linear(3, 2)

        def forward(self, x):
            return self.ball.expmap0(self.linear(x))

    net, x = Net(), points()
    with torch.set_grad_enabled(records):
        traced = torch.jit.trace(net, x)
    with torch.no_grad():
        net.ball.log_curvature += 1
    v = net.linear(x)
    length = v.norm(dim=1, keepdim=True) * (net.ball.log_curvature / 2).exp()
    exact, found = v * length.tanh() / length, traced(x)
    assert torch.allclose(found, exact, atol=1e-6)
    own, right = (torch.autograd.grad(y.sum(), list(net.parameters())) for y in (found, exact))
    assert all(torch.allclose(a, b, atol=1e-4) for a, b in zip(own, right, strict=True))


def test_the_state_of_a_table_model_has_every_layer():
    rows = {"x": [i / 7 for i in range(50)], "y": [i * i / 100 for i in range(50)]}
    model, other = (st.fit_table(rows, "y", epochs=n, hidden=[4]).model for n in (3, 1))
    state = hyperbolic.state_to_torch(model)
    assert len(state) == len(model.state_dict())

    def linear(name, x):
        return torch.nn.functional.linear(x, state[f"{name}.weight"], state[f"{name}.bias"])

    x = torch.tensor([[0.5], [-1.0]])
    y = linear("wide", x) + linear("deep.3", linear("deep.0", x).relu())
    hyperbolic.state_from_torch(other, state)
    for one in (model, other):
        found = torch.from_dlpack(one(st.Tensor(x)).detach())
        assert torch.allclose(found, y * state["deviation"] + state["mean"], atol=1e-5)


@pytest.mark.filterwarnings("ignore:.*torch.jit")
def test_a_tangent_is_not_lost_in_a_number_a_list_or_a_complex_tensor():
    forward, ones = torch.autograd.forward_ad, st.Tensor.ones(1, 2)
    with forward.dual_level():
        number = forward.make_dual(torch.tensor(2.0), torch.tensor(1.0))
        z = forward.make_dual(*torch.ones(2, 1, 2, dtype=torch.complex64))
        for call in (
            lambda: ones.scale(number),
            lambda: ones * number,
            lambda: ones**number,
            lambda: st.Tensor([[number, number]]),
            lambda: st.Tensor(1, 2, [1.0, number]),
            lambda: st.ComplexTensor.from_array(z),
            lambda: st.ComplexTensor.from_array([z[0]]),
            lambda: st.ComplexTensor(1, 2, z),
            lambda: st.ComplexTensor(1, 2, [1j, z[0, 0]]),
        ):
            with pytest.raises(st.InvalidArgument, match="with a tangent of forward mode"):
                call()
        with pytest.raises(TypeError, match="must be float"):
            st.PoincareBall(-number)
        assert ones.scale(torch.tensor(2.0)).data() == [2, 2]


def assert_within(got, want):
    """1e-5 of the largest entry, or of 1 for what is 0 but for rounding."""
    got, want = torch.tensor(got.tolist()).reshape(want.shape), want.detach()
    assert (got - want).abs().max() <= 1e-5 * (want.abs().max() if want.abs().max() > 1e-9 else 1)


@pytest.fixture(params=["cpu", "gpu"])
def session(request):
    """SPIRALTORCH_TEST_CARD names another GPU than WebGPU's."""
    name = "cpu" if request.param == "cpu" else os.environ.get("SPIRALTORCH_TEST_CARD")
    return st.SpiralSession(device=name or request.getfixturevalue("wgpu"), strict=True)


@pytest.mark.parametrize("causal", [False, True])
@pytest.mark.parametrize("lengths", [[1] * 5, [3, 30, 1, 17], [130, 512]])
def test_attention_is_pytorchs(session, lengths, causal):
    torch.manual_seed(0)
    *qkv, g = (torch.randn(sum(lengths), 128).double() for _ in range(4))
    theirs = tracked(*qkv)
    with session:
        *ours, our_g = (st.Tensor.from_rows(x.tolist()) for x in (*qkv, g))
    out = st.attention(*(x.requires_grad_() for x in ours), heads=2, lengths=lengths, causal=causal)
    out.backward(our_g)
    by_heads = (x.unflatten(1, (2, 64)).transpose(0, 1).split(lengths, 1) for x in theirs)
    attend = torch.nn.functional.scaled_dot_product_attention
    parts = [attend(*one, is_causal=causal) for one in zip(*by_heads, strict=True)]
    want = torch.cat(parts, 1).transpose(0, 1).flatten(1)
    want.backward(g)
    assert_within(out, want)
    for a, b in zip(ours, theirs, strict=True):
        assert_within(a.grad, b.grad)


@pytest.mark.parametrize(
    ("norm_first", "activation", "causal"), [(False, "relu", False), (True, "gelu", True)]
)
@pytest.mark.parametrize("lengths", [[1] * 5, [3, 70, 1, 17]])
def test_a_block_is_pytorchs_encoder_layer(session, lengths, norm_first, activation, causal):
    torch.manual_seed(0)
    options = {"norm_first": norm_first, "activation": activation, "dropout": 0.0}
    theirs = torch.nn.TransformerEncoderLayer(64, 4, 96, **options)
    state = {name: x + 0.1 * torch.randn_like(x) for name, x in theirs.state_dict().items()}
    x, g = (torch.randn(sum(lengths), 64).double() for _ in range(2))
    with session:
        ours = nn.TransformerBlock(64, 4, 96, causal=causal, **options)
        our_x, our_g = st.Tensor.from_rows(x.tolist()), st.Tensor.from_rows(g.tolist())
    hyperbolic.state_from_torch(ours, state)
    theirs.double().load_state_dict(hyperbolic.state_to_torch(ours))
    assert all((theirs.state_dict()[name] == value).all() for name, value in state.items())
    out = ours(our_x.requires_grad_(), lengths)
    out.backward(our_g)
    masks = [torch.ones(n, n).triu(1).bool() if causal else None for n in lengths]
    want = torch.cat(list(map(theirs, x.requires_grad_().split(lengths), masks)))
    want.backward(g)
    assert_within(out, want)
    assert_within(our_x.grad, x.grad)
    for a, b in zip(ours.parameters(), theirs.parameters(), strict=True):
        assert_within(a.grad, b.grad.T if b.ndim == 2 else b.grad)
