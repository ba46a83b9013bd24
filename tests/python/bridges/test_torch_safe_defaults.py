"""Uses of the bridge that give the right result or an error, and never a silent wrong one."""

import copy
import datetime
import math
from concurrent.futures import ThreadPoolExecutor

import pytest

import spiraltorch as st

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

from torch import distributed  # noqa: E402
from torch.nn import functional  # noqa: E402
from torch.testing import assert_close  # noqa: E402

from spiraltorch.torch import (  # noqa: E402
    Lorentz,
    ManifoldParameter,
    PoincareBall,
    RiemannianAdam,
    RiemannianSGD,
    WrappedNormal,
    nn,
)

BATCH_NORMS = pytest.mark.parametrize(
    ("make", "lift"),
    [(nn.LorentzBatchNorm, nn.add_time), (nn.PoincareBatchNorm, PoincareBall().expmap0)],
    ids=["hyperboloid", "ball"],
)


@pytest.fixture(autouse=True)
def seeded():
    torch.manual_seed(0)


@pytest.fixture
def one_process():
    distributed.init_process_group("gloo", store=distributed.HashStore(), rank=0, world_size=1)
    yield
    distributed.destroy_process_group()


def holding(points):
    model = torch.nn.Module()
    model.points = points
    return model


# Layers


@BATCH_NORMS
def test_a_batch_that_overflows_leaves_the_running_statistics(make, lift):
    layer, x = make(3), torch.randn(8, 3) / 3
    layer(lift(x))
    before = layer.running_mean.clone(), layer.running_var.clone()
    layer(lift(x.index_fill(0, torch.tensor([2]), math.nan)))
    assert_close((layer.running_mean, layer.running_var), before)


@BATCH_NORMS
@pytest.mark.parametrize("sizes", [(4, 1), (5, 0)], ids=str)
def test_a_process_may_have_few_points(one_process, make, lift, sizes):
    x, store = lift(torch.randn(5, 3) / 3), distributed.HashStore()

    def of_rank(rank):
        group = distributed.ProcessGroupGloo(store, rank, 2, datetime.timedelta(seconds=60))
        return torch.nn.SyncBatchNorm.convert_sync_batchnorm(make(3), group)(x.split(sizes)[rank])

    with ThreadPoolExecutor(2) as ranks:
        assert_close(torch.cat(list(ranks.map(of_rank, range(2)))), make(3)(x))


def test_the_gradient_of_a_running_statistic_is_refused():
    layer, state = nn.LorentzBatchNorm(3).eval(), {"running_var": torch.ones(1, requires_grad=True)}
    with pytest.raises(st.Unsupported, match="running statistics have no gradient"):
        torch.func.functional_call(layer, state, (nn.add_time(torch.randn(4, 3)),))


@pytest.mark.parametrize("function", [torch.relu_, torch.nn.Sequential(torch.nn.ReLU(True))])
def test_an_activation_in_place_keeps_its_input(function):
    features = torch.randn(4, 3)
    x = nn.add_time(features)
    assert_close(nn.LorentzActivation(function)(x), nn.add_time(features.relu()))
    assert_close(x, nn.add_time(features))


def third_by_autograd(function, t):
    y = function(t.requires_grad_())
    for _ in range(3):
        (y,) = torch.autograd.grad(y, t, create_graph=True)
    return y


def third_by_transformations(function, t):
    return torch.func.grad(torch.func.grad(torch.func.grad(function)))(t)


@pytest.mark.parametrize("third", [third_by_autograd, third_by_transformations])
def test_the_third_derivative_of_the_layer_norm(third):
    layer, (x, u, c) = nn.LorentzLayerNorm(4).double(), torch.randn(3, 4, dtype=torch.float64)

    def formula(t):
        moved = x + t * u
        return (moved - moved.mean()) / (moved.var(correction=0) + layer.eps).sqrt() @ c

    found = third(lambda t: layer(nn.add_time(x + t * u))[1:] @ c, x.new_zeros(()))
    assert_close(found, third(formula, x.new_zeros(())))


@pytest.mark.parametrize("shape", [None, (5,), (2, 5)], ids=str)
def test_padding_has_no_weight_in_a_centroid(shape):
    x = nn.add_time(torch.randn(3, 4) + 1)
    weights = None if shape is None else torch.rand(shape)
    total = x.sum(0) if weights is None else weights[..., :3] @ x
    expected = total / (total[..., :1] ** 2 - total[..., 1:].square().sum(-1, keepdim=True)).sqrt()
    assert_close(nn.lorentz_centroid(functional.pad(x, (0, 0, 0, 2)), weights), expected)


# Manifolds and their points


def test_expmap0_takes_only_tangent_vectors():
    features = torch.tensor([3.0, 4.0])
    with pytest.raises(st.InvalidArgument, match="first coordinate 3, expected 0"):
        Lorentz().expmap0(features)
    assert_close(
        Lorentz().expmap0(functional.pad(features, (1, 0)))[0].item(),
        math.cosh(5),
        rtol=1e-6,
        atol=0,
    )


@pytest.mark.parametrize("dtype", [torch.float16, torch.bfloat16])
def test_half_precision_keeps_a_learnable_curvature(dtype):
    ball = PoincareBall(-0.7, learnable=True)
    x = ball.expmap0(torch.tensor([5.0, 0.0])).detach()
    assert_close(ball.to(dtype).dist(x, 0 * x).item(), 10.0, rtol=1e-3, atol=0)


def test_averaged_points_stay_on_the_hyperboloid():
    model = holding(ManifoldParameter(nn.add_time(torch.tensor([2.0, 0.0])), Lorentz()))
    average = torch.optim.swa_utils.AveragedModel(model)
    average.update_parameters(model)
    model.points.detach().copy_(nn.add_time(torch.tensor([0.0, 2.0])))
    average.update_parameters(model)
    assert_close(average.module.points.detach(), torch.tensor([3**0.5, 1.0, 1.0]))


@pytest.mark.parametrize(("norm", "is_refused"), [(0.3, False), (0.95, True)])
def test_a_curvature_may_grow_while_the_points_stay_in_the_ball(norm, is_refused):
    ball = PoincareBall(learnable=True)
    points = ManifoldParameter(torch.tensor([norm, 0.0]), ball)
    optimizer = RiemannianSGD([points, *ball.parameters()], lr=0.5)
    (ball.curvature + 0.01 * points.sum()).backward()
    before = ball.curvature.item(), points.tolist()

    if is_refused:
        with pytest.raises(st.InvalidArgument, match="outside the ball, so nothing has changed"):
            optimizer.step()
        assert (ball.curvature.item(), points.tolist()) == before
    else:
        optimizer.step()
        assert ball.curvature < -1.1


@pytest.mark.parametrize("has_gradient", [True, False])
@pytest.mark.parametrize("steps_before", [0, 1])
def test_a_refused_step_changes_nothing(has_gradient, steps_before):
    ball, weight = PoincareBall(learnable=True), torch.nn.Parameter(torch.ones(2))
    points = ManifoldParameter(torch.tensor([0.95, 0.0]), ball)
    parameters = [weight, points, *ball.parameters()]
    optimizer = RiemannianAdam(parameters, lr=0.001)
    (ball.curvature + weight.sum() + (points.sum() if has_gradient else 0)).backward()
    for _ in range(steps_before):
        optimizer.step()
    before = copy.deepcopy(([x.tolist() for x in parameters], optimizer.state_dict()["state"]))

    optimizer.param_groups[0]["lr"] = 0.5
    with pytest.raises(st.InvalidArgument, match="outside the ball"):
        optimizer.step()
    after = [x.tolist() for x in parameters], optimizer.state_dict()["state"]
    assert_close(after, before, rtol=0, atol=0)


def test_a_curvature_takes_pytorchs_step():
    ball, weight = PoincareBall(learnable=True), torch.nn.Parameter(torch.ones(2))
    plain = [weight, ball.log_curvature]
    twins = [torch.nn.Parameter(x.detach().clone()) for x in plain]
    points = ManifoldParameter(torch.zeros(2), ball)
    for optimizer in RiemannianAdam([points, *plain], lr=0.1), torch.optim.Adam(twins, lr=0.1):
        for gradient in 1.0, -3.0, 2.0:
            for x in optimizer.param_groups[0]["params"]:
                x.grad = torch.full_like(x, gradient)
            optimizer.step()
    assert_close(plain, twins)


def test_samples_beyond_the_rim_are_refused():
    narrow, wide = (WrappedNormal(torch.zeros(n), 1.2, PoincareBall()) for n in (16, 128))
    assert narrow.log_prob(narrow.rsample((9,))).isfinite().all()
    assert wide.log_prob(torch.zeros(128)).isfinite()
    with pytest.raises(st.InvalidArgument, match=r"passes the ball's rim at 12\.2"):
        wide.rsample()


@pytest.mark.skipif(torch.__version__ < "2.7", reason="fully_shard has no ignored_params")
def test_points_are_not_sharded(one_process):
    from torch.distributed.device_mesh import init_device_mesh
    from torch.distributed.fsdp import fully_shard

    model = holding(ManifoldParameter(torch.zeros(4, 2), PoincareBall()))
    mesh, points = init_device_mesh("cpu", (1,)), model.points
    with pytest.raises(st.Unsupported, match="exclude it with ignored_params"):
        fully_shard(model, mesh=mesh)

    model = holding(points)
    model.linear = torch.nn.Linear(2, 2)
    assert fully_shard(model, mesh=mesh, ignored_params={points}).points is points
