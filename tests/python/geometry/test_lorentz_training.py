"""Parameters, optimisers, files and layers on the hyperboloid, and learnable curvatures.

The ball is isometric to the hyperboloid, so its independent kernels give the expected values.
"""

import copy
import pickle

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn, optim

BALL, HYPERBOLOID = st.PoincareBall(-0.5), st.Lorentz(-0.5)


def points(rows, seed, space=BALL):
    inside = BALL.expmap0(0.5 * st.Tensor.randn(rows, 3, seed=seed))
    return inside if space is BALL else BALL.to_lorentz(inside)


def assert_close(found, expected, tolerance=2e-5):
    np.testing.assert_allclose(found.numpy(), expected.numpy(), rtol=tolerance, atol=tolerance)


class Table(nn.Module):
    def __init__(self, space, rows=4):
        super().__init__()
        self.space, self.points = space, nn.Parameter(points(rows, 1, space), space)

    def forward(self, rows):
        found = self.points.index_select(st.IndexTensor(rows))
        return self.space.dist(found, points(1, 2, self.space), squared=True)


RULES = {
    "sgd": lambda p: optim.SGD(p, 0.05),
    "nesterov": lambda p: optim.SGD(p, 0.05, momentum=0.9, nesterov=True, weight_decay=0.1),
    "adam": lambda p: optim.RiemannianAdam(p, 0.05, weight_decay=0.1),
    "amsgrad": lambda p: optim.Adam(p, 0.3, betas=(0.9, 0.5), amsgrad=True),
    "adamw": lambda p: optim.AdamW(p, 0.05, weight_decay=0.5),
    "lazy": lambda p: optim.Adam(p, 0.05, lazy=True),
}


@pytest.mark.parametrize("rows", [4, 200], ids=["dense", "row-gradients"])
@pytest.mark.parametrize("rule", RULES)
def test_optimisers_take_the_same_steps_as_on_the_ball(rule, rows):
    tables, norms = [Table(BALL, rows), Table(HYPERBOLOID, rows)], []
    for table in tables:
        optimizer = RULES[rule](table.parameters())
        for step in range(8):
            optimizer.zero_grad()
            table([step % 3, 1]).sum().backward()
            norms.append(optim.clip_grad_norm_(table.parameters(), 3.0))
            optimizer.step()
    assert norms[8:] == pytest.approx(norms[:8], rel=1e-4)
    assert_close(tables[1].points, BALL.to_lorentz(tables[0].points))
    assert tables[1].points[1].data() != points(rows, 1, HYPERBOLOID)[1].data()


def test_tapes_of_a_session_take_the_same_steps_as_on_the_ball():
    session = st.SpiralSession(device="cpu", curvature=-0.5)
    tables = [session.prepare_module(Table(space)) for space in (BALL, HYPERBOLOID)]
    for table in tables:
        batches = [(st.Tensor(2, 1, [0, 3]), st.Tensor(2, 1))] * 5
        session.train_epoch(session.trainer(), table, nn.MeanAbsoluteError(), batches)
    assert tables[1].points.tape.manifold == HYPERBOLOID
    assert_close(tables[1].points, BALL.to_lorentz(tables[0].points))
    with pytest.raises(st.Unsupported, match="points of the ball"):
        tables[1].points.tape.absorb_text(st.LanguageWaveEncoder(-0.5, 0.5), "text")


def test_a_step_that_overflows_changes_no_parameter():
    flat, far = nn.Parameter([1.0]), nn.Parameter([0.0, 1e15], st.Lorentz())
    flat.grad, far.grad = st.Tensor([1.0]), st.Tensor([0.0, 1e30])
    with pytest.raises(st.InvalidArgument, match="overflows"):
        optim.SGD([flat, far], 0.1).step()
    assert flat.item() == 1
    assert far.data() == pytest.approx([1e15, 1e15])


def test_a_parameter_is_projected_and_keeps_its_manifold_in_copies():
    parameter = nn.Parameter([[9.0, 3.0, 4.0]], HYPERBOLOID)
    assert parameter.data() == pytest.approx([27**0.5, 3, 4])
    for twin in (copy.deepcopy(parameter), pickle.loads(pickle.dumps(parameter))):
        assert (twin.manifold, twin.data()) == (HYPERBOLOID, parameter.data())


def test_a_checkpoint_resumes_exactly(tmp_path):
    batches = [(st.Tensor(2, 1, [0, 3]), st.Tensor(2, 1))] * 3
    tables = [Table(HYPERBOLOID), Table(HYPERBOLOID)]
    trainers = [st.ModuleTrainer(optimizer=optim.Adam(t.parameters(), 0.05)) for t in tables]
    trainers[0].train_epoch(tables[0], nn.MeanAbsoluteError(), batches)
    trainers[0].checkpoint(tmp_path / "run", tables[0])
    trainers[1].resume(tmp_path / "run", tables[1])
    for trainer, table in zip(trainers, tables, strict=True):
        trainer.train_epoch(table, nn.MeanAbsoluteError(), batches)
    assert tables[0].points.data() == tables[1].points.data()


def holder(manifold):
    module = nn.Sequential([type("Holder", (nn.Module,), {})()])
    module[0].points = nn.Parameter([[0.0, 0.1, 0.2]], manifold)
    return module


def test_files_refuse_another_model_or_curvature(tmp_path):
    others = [BALL, HYPERBOLOID, st.Lorentz(-1.0), nn.Euclidean()]
    for saved in (BALL, HYPERBOLOID):
        holder(saved).save(tmp_path / "state")
        holder(saved).load(tmp_path / "state")
        for other in (manifold for manifold in others if manifold is not saved):
            with pytest.raises(st.InvalidArgument, match="points of|curvature"):
                holder(other).load(tmp_path / "state")


def test_stored_files_with_points_of_the_hyperboloid_open(root):
    folder = root / "tests" / "compat" / "hyperboloid"
    table = Table(HYPERBOLOID)
    trainer = st.ModuleTrainer(optimizer=optim.Adam(table.parameters(), 0.05))
    trainer.resume(folder / "checkpoint.safetensors", table)
    parameter, adjacency, layer = pickle.loads((folder / "objects.pickle").read_bytes())
    assert (parameter.manifold, parameter.data()) == (HYPERBOLOID, table.points.data())
    assert adjacency.to_dense().tolist() == [[0, 2], [2, 0]]
    assert layer.ball.rim() == 0.996


def test_lorentz_linear_equals_its_formula():
    layer, x = nn.LorentzLinear(3, 2, -0.5), points(5, 0, HYPERBOLOID)
    layer.load_state_dict({"lorentz_linear::bias": [[0.3, -2.0]]}, strict=False)
    space = x.numpy().astype(float) @ layer.weight.numpy() + [0.3, -2.0]
    time = np.sqrt(2 + (space**2).sum(1, keepdims=True))
    assert_close(layer(x), st.Tensor(np.hstack([time, space])))
    assert st.autograd.gradcheck(layer, x.requires_grad_())
    with pytest.raises(st.InvalidArgument, match="time and 3 spatial columns"):
        layer(st.Tensor(1, 3))


def test_lorentz_mlr_equals_the_balls_up_to_their_conventions():
    """The ball's logits are twice as large, and its offsets are half the distance."""
    ours, theirs = nn.LorentzMLR(3, 5, -0.5), nn.PoincareMLR(3, 5, -0.5)
    weight = st.Tensor.randn(3, 5, seed=0) * st.Tensor([1, 1, 1, 0, 1])
    offset = st.Tensor([0.0, -0.7, 2.0, 1.0, 500.0])
    ours.load_state_dict({"lorentz_mlr::weight": weight, "lorentz_mlr::offset": offset})
    theirs.load_state_dict({"poincare_mlr::weight": weight, "poincare_mlr::offset": offset / 2})

    x, g = points(7, 0).requires_grad_(), st.Tensor.randn(7, 5, seed=1)
    y = x.detach().clone().requires_grad_()
    found, expected = 2 * ours(BALL.to_lorentz(x)), theirs(y)
    found.backward(g)
    expected.backward(g)
    assert_close(found, expected)
    assert_close(x.grad, y.grad)
    assert_close(ours.weight.grad, theirs.weight.grad, 1e-4)
    assert_close(2 * ours.offset.grad, theirs.offset.grad)


def calls_of(space):
    x, y, z = (points(3, seed, space) for seed in range(3))
    v, m = space.logmap(x, z), st.Tensor.randn(3, 2, seed=3)
    calls = {name: (x,) for name in ("project", "logmap0", "conformal_factor", "gyromidpoint")}
    calls |= {name: (x, y) for name in ("logmap", "dist", "dist_matrix", "mobius_add")}
    calls |= {"expmap0": (space.logmap0(x),), "expmap": (x, v), "egrad2rgrad": (x, v)}
    calls |= {"geodesic": (x, y, 0.3), "mobius_scalar": (0.5, x), "mobius_matvec": (m, x)}
    calls |= {"gyration": (x, y, z), "parallel_transport": (x, y, v), "frechet_mean": (x,)}
    if space is BALL:
        return calls | {"to_lorentz": (x,), "group_means": (x, [0, 1, 0])}
    calls |= {"to_poincare": (x,), "to_poincare_tangent": (x, v), "from_poincare": (points(3, 0),)}
    return calls | {"from_poincare_tangent": (points(3, 0), points(3, 1))}


@pytest.mark.parametrize(
    ("fixed", "learnable"), [(BALL, nn.LearnableBall), (HYPERBOLOID, nn.LearnableLorentz)]
)
def test_a_learnable_manifold_has_every_operation_with_its_gradient(fixed, learnable):
    assert {name for name in dir(fixed) if name[0] != "_"} <= set(dir(learnable))
    for name, given in calls_of(fixed).items():
        space = learnable(-0.5)
        found = getattr(space, name)(*given)
        assert_close(found, getattr(fixed, name)(*given))

        g = st.randn(found.shape, seed=4)
        found.backward(g)
        ends = (getattr(type(fixed)(-0.5 * np.exp(step)), name)(*given) for step in (5e-3, -5e-3))
        slope = ((next(ends) - next(ends)) * g).sum().item() / 1e-2
        assert space.log_curvature.grad.item() == pytest.approx(slope, rel=5e-3, abs=1e-3), name


def test_a_learnable_ball_clips_at_its_rim():
    ball = pickle.loads(pickle.dumps(nn.LearnableBall(-4.0, rim=0.996)))
    assert ball.expmap0([[9.0, 0.0]]).data() == pytest.approx([0.498, 0])
    assert (ball.frozen().rim(), ball.radius().item()) == pytest.approx((0.996, 0.5))
