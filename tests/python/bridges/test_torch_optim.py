"""The optimisers of spiraltorch.torch: PyTorch's options, and points far from the origin."""

import copy
import math
import pickle
from multiprocessing.reduction import ForkingPickler

import pytest

import spiraltorch as st

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

import spiraltorch.torch as hyperbolic  # noqa: E402
from spiraltorch.torch import Lorentz, ManifoldParameter, PoincareBall, geoopt  # noqa: E402


def far_points(radius):
    """Points of the hyperboloid, and their outward unit tangent vectors."""
    torch.manual_seed(0)
    way = torch.nn.functional.normalize(torch.randn(100, 5, dtype=torch.float64), dim=-1)
    sinh, cosh, pad = math.sinh(radius), math.cosh(radius), torch.nn.functional.pad
    return pad(sinh * way, (1, 0), value=cosh).float(), pad(cosh * way, (1, 0), value=sinh).float()


def test_tangent_vectors_far_from_the_origin():
    x, v = far_points(10.0)
    torch.testing.assert_close(Lorentz().norm(x, v), torch.ones(100), rtol=1e-3, atol=0)
    torch.testing.assert_close(Lorentz().proju(x, v), v)
    space = geoopt.Lorentz()
    assert (space.dist(x, space.expmap(x, 0.1 * v)) - 0.1).abs().max() < 1e-3


@pytest.mark.parametrize("kind", [Lorentz, geoopt.Lorentz])
def test_adams_steps_keep_their_length_far_from_the_origin(kind):
    space = kind()
    x = ManifoldParameter(far_points(10.0)[0], space)
    optimizer = hyperbolic.RiemannianAdam([x], lr=0.2)
    for _ in range(10):
        optimizer.zero_grad()
        space.dist(x, torch.zeros(6)).sum().backward()
        optimizer.step()
    assert (space.dist(x, torch.zeros(6)) - 8).abs().max() < 0.01


@pytest.mark.parametrize("rule", ["RiemannianSGD", "RiemannianAdam"])
def test_a_grad_scaler_with_fused_steps(rule):
    def step(factor):
        x, flat = (
            ManifoldParameter(torch.zeros(1), PoincareBall()),
            torch.zeros(1, requires_grad=True),
        )
        optimizer = getattr(hyperbolic, rule)([x, flat], lr=0.1, fused=True)
        scaler = torch.amp.GradScaler("cpu", init_scale=1024.0)
        scaler.scale((x + flat) * factor).backward()
        scaler.step(optimizer)
        return [x.item(), flat.item()]

    assert step(1.0) == pytest.approx([-math.tanh(0.025 if "SGD" in rule else 0.05), -0.1])
    assert step(1e38) == [0, 0]


@pytest.mark.parametrize("kind", [PoincareBall, Lorentz])
@pytest.mark.parametrize("dtype", [torch.float32, torch.float64])
def test_decoupled_weight_decay_shrinks_the_radius(kind, dtype):
    space, origin = kind(), torch.zeros(2)
    x = ManifoldParameter(torch.tensor([0.0, 0.5], dtype=dtype), space)
    optimizer = hyperbolic.RiemannianAdam([x], lr=0.1, weight_decay=0.5)
    optimizer.param_groups[0]["decoupled_weight_decay"] = True
    before, x.grad = space.dist(x, origin).item(), torch.zeros_like(x)
    optimizer.step()
    assert space.dist(x, origin).item() == pytest.approx(0.95 * before)


@pytest.mark.parametrize("option", ["capturable", "differentiable"])
def test_options_that_points_cannot_follow_are_refused_where_they_matter(option, monkeypatch):
    x = ManifoldParameter(torch.zeros(1), PoincareBall())
    optimizer, x.grad = hyperbolic.RiemannianAdam([x], lr=0.1, **{option: True}), torch.ones(1)
    optimizer.step()
    x.grad.requires_grad_()
    for name in ("is_initialized", "is_current_stream_capturing"):
        monkeypatch.setattr(torch.cuda, name, lambda: option == "capturable")
    with pytest.raises(st.Unsupported, match=r"cannot capture|differentiable: got True"):
        optimizer.step()
    assert x.item() == pytest.approx(-math.tanh(0.05))


def test_adam_reads_a_gradient_by_its_strides():
    signs = torch.tensor([1.0, -1.0])
    for gradient in (signs.repeat(3, 1).T, signs[:, None].expand(2, 3)):
        x = torch.zeros(2, 3, requires_grad=True)
        optimizer, x.grad = geoopt.optim.RiemannianAdam([x], lr=0.1), gradient
        optimizer.step()
        torch.testing.assert_close(x, -0.1 * gradient)


@pytest.mark.parametrize(
    ("rule", "options"),
    [
        ("RiemannianSGD", {"momentum": 0.9, "nesterov": True, "maximize": True}),
        ("RiemannianAdam", {"amsgrad": True, "weight_decay": 0.1, "maximize": True}),
    ],
)
def test_one_launch_takes_the_step_of_the_formulas(rule, options):
    found = []
    for dtype in (torch.float32, torch.float64):
        torch.manual_seed(0)
        x = ManifoldParameter(torch.rand(2, 3, 4).to(dtype) / 3, PoincareBall(-0.7))
        optimizer = getattr(hyperbolic, rule)([x], lr=torch.tensor(0.1), **options)
        for _ in range(5):
            x.grad = torch.randn(2, 3, 4).to(dtype)
            stale = x.square().sum()
            optimizer.step()
        with pytest.raises(RuntimeError, match="modified by an inplace operation"):
            stale.backward()
        found.append(x.detach().float())
    torch.testing.assert_close(*found)


@pytest.mark.parametrize("width", [1, 4, 37])
@pytest.mark.parametrize("scale", [0.0, 1.0, 100.0])
@pytest.mark.parametrize(
    "options", [{}, {"amsgrad": True, "weight_decay": 0.1, "maximize": True, "betas": (0.5, 0.6)}]
)
def test_adams_kernel_for_the_hyperboloid_takes_the_step_of_the_formulas(width, scale, options):
    found, space = [], Lorentz(-0.7)
    for dtype in (torch.float32, torch.float64):
        torch.manual_seed(0)
        x = ManifoldParameter((torch.randn(2, 35, 1 + width) * scale).to(dtype), space)
        optimizer = hyperbolic.RiemannianAdam([x], lr=0.3, **options)
        for step in range(5):
            x.grad = torch.randn(35, 2, 1 + width).transpose(0, 1).to(dtype) / (1 + scale + step)
            x.grad[:, 0] = 0
            stale = x.square().sum()
            optimizer.step()
        with pytest.raises(RuntimeError, match="modified by an inplace operation"):
            stale.backward()
        found.append([x.detach(), *optimizer.state[x].values()])
    for ours, expected in zip(*found, strict=True):
        errors = (ours.double() - expected).norm(dim=-1 if ours.ndim else None)
        assert (errors <= 1e-3 * expected.norm(dim=-1 if ours.ndim else None) + 1e-7).all()


def test_a_step_of_adam_ends_where_the_hyperboloid_ends():
    x = ManifoldParameter(torch.zeros(3), Lorentz())
    optimizer, x.grad = hyperbolic.RiemannianAdam([x], lr=500.0), torch.tensor([0.0, -1, 0])
    optimizer.step()
    assert x.tolist() == pytest.approx([math.cosh(40), math.sinh(40), 0])
    assert optimizer.state[x]["exp_avg"].isfinite().all()


def test_the_state_of_another_parameter_is_an_error():
    small, large = (ManifoldParameter(torch.zeros(n, 2), PoincareBall()) for n in (2, 500))
    first, second = hyperbolic.RiemannianAdam([small]), hyperbolic.RiemannianAdam([large])
    small.grad, large.grad = torch.ones(2, 2), torch.ones(500, 2)
    first.step()
    second.load_state_dict(first.state_dict())
    with pytest.raises(RuntimeError, match="size of tensor"):
        second.step()


def test_copies_keep_values_and_shared_memory():
    ball = PoincareBall(learnable=True)
    x = ManifoldParameter(torch.tensor([0.95, 0.0]), ball).share_memory_()
    ball.log_curvature.data += 0.5
    assert torch.equal(copy.deepcopy(x), x)
    pickle.loads(ForkingPickler.dumps(x)).data.zero_()
    assert not x.any()


@pytest.mark.parametrize("kind", [PoincareBall, Lorentz])
def test_a_checkpoint_has_the_fixed_curvature(kind):
    for loaded in (kind(-1.0), kind(torch.tensor(-1.0))):
        loaded.load_state_dict({})  # of 0.2.0
        loaded.load_state_dict(kind(-0.25).half().state_dict())
        assert loaded.curvature == -0.25
