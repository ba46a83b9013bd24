"""Zeros in barycenters, several targets on a tape, points outside the ball, and long rows."""

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn


def row(*values):
    return st.Tensor(1, len(values), values)


@pytest.fixture
def session():
    return st.SpiralSession(device="cpu", seed=0, entropy_weight=0)


def test_the_geometric_barycenter_keeps_zeros(session):
    assert session.barycenter([row(1, 1, 1e-30, 0), row(0, 0, 1, 1)]).density.tolist() == [
        [0, 0, 1, 0]
    ]
    bells = [np.exp(-((np.arange(100) - at) ** 2) / 18).astype("f4") for at in (20, 80)]
    exact = np.sqrt(bells[0].astype("f8") * bells[1])
    result = session.barycenter(bells)
    assert np.asarray(result.density)[0] == pytest.approx(exact / exact.sum(), abs=1e-6)
    assert all(np.isfinite(stage.objective) for stage in result.intermediates())
    unweighted = session.barycenter([row(1, 3), row(0, 1)], [1, 0])
    assert unweighted.density.tolist() == [[0.25, 0.75]]


def test_densities_without_a_common_cell_are_refused(session):
    with pytest.raises(st.InvalidArgument, match="use the mode 'transport'"):
        session.barycenter([row(1, 0), row(0, 1)])


def test_targets_on_a_tape_count_alike_in_any_order():
    encoder, ball, texts = st.NgramEncoder(64), st.PoincareBall(), ["green tea", "football"] * 5
    mean = ball.logmap0(encoder.encode_rows(texts)).mean(0)
    exact = np.asarray(ball.expmap0(mean * (1 - 0.95**10)))
    for order in (sorted(texts), sorted(texts)[::-1]):
        tape, point = st.Hypergrad(-1.0, 0.05, 1, 64), st.Tensor(1, 64)
        for text in order:
            tape.approach_text(encoder, text)
        tape.apply(point)
        assert np.asarray(point[0]) == pytest.approx(exact, abs=1e-5)


def test_barycenter_paths_in_any_order_and_as_dicts(session):
    targets = [st.z_space_barycenter([row(p, 1, 1), row(1, 2, p)]) for p in (0.1, 5)]
    ends = []
    for order in (targets, targets[::-1]):
        tape, point = session.hypergrad(1, 3), st.Tensor(1, 3)
        for target in order:
            session.align_hypergrad(tape, target)
        tape.apply(point)
        ends.append(np.asarray(point))
    assert ends[0].min() > 0
    assert ends[0] == pytest.approx(ends[1], abs=1e-6)


@pytest.mark.parametrize("what", ["input", "baseline"])
def test_a_deformed_trace_refuses_a_point_outside_the_ball(session, what):
    x, baseline = (row(3, 4), row(0.1, 0.1))[:: 1 if what == "input" else -1]
    trace = session.trace(x).compared_with(baseline).deform(row(1, 1), row(1e-6, 0))
    with pytest.raises(st.InvalidArgument, match=f"the {what} lies outside the ball"):
        trace.via(st.Tensor.ones(2, 1)).resonate()


def test_a_trace_without_a_path_refuses_such_an_input_too(session):
    trace = session.trace(row(3, 4)).deform(row(1, 1), row(1e-6, 0)).via(st.Tensor.eye(2))
    with pytest.raises(st.InvalidArgument, match="the input lies outside the ball"):
        trace.with_barycenter_from([1.0], [row(0.6, 0.4)]).resonate()


@pytest.mark.parametrize("norm", [1.00005, 1.001, 1.5, 1e30])
def test_a_tape_projects_a_row_outside_the_ball(norm):
    point, tape = row(0.6 * norm, 0.8 * norm), st.Hypergrad(-1.0, 0.05, 1, 2)
    tape.accumulate_wave(row(0.1, 0))
    tape.apply(point)
    assert point.data() == pytest.approx([0.6 * (1 - 1e-5), 0.8 * (1 - 1e-5)], abs=1e-6)


def test_a_trace_s_spiral_has_at_most_64_steps_by_default(session):
    for size, steps in ((2048, 64), (5, 5)):
        trace = session.trace(st.Tensor(1, size), sot={"radial_growth": 0.08})
        assert trace.sot_plan.total_steps == steps


def test_the_trainer_warns_of_epochs_in_one_order(session):
    x = st.Tensor.rand(6, 1)
    shuffled = st.dataset.from_tensors(x, x).shuffle(1)
    model, trainer, loss = nn.Linear(1, 1), session.trainer(), nn.MeanSquaredError()
    once = shuffled.batched(4)
    for epoch in range(3):  # these get new orders
        trainer.train_epoch(model, loss, shuffled.shuffle(epoch).batched(4))
    for _ in range(3):
        trainer.train_epoch(model, loss, once)
    trainer.train_epoch(model, loss, shuffled.batched(4))
    with pytest.warns(RuntimeWarning, match="repeats the last one's shuffled order"):
        trainer.train_epoch(model, loss, shuffled.batched(4).prefetch(1))


def test_the_projector_keeps_the_direction_of_long_rows(session):
    projector = nn.ZSpaceProjector(session.topos(), session.encoder())
    x, y = projector(row(3e6, 1e6)).tolist()[0]
    assert x / y == pytest.approx(3, rel=1e-5)
    plan = st.sot.generate_plan(640, radial_growth=0.08)
    after, before = (
        np.asarray(p)[:, :2] @ [1, 1j] for p in (projector.project_spiral(plan), plan.as_tensor())
    )
    assert np.abs(np.angle(after / before)).max() < 1e-4


def test_topk_names_what_to_use_for_other_libraries_keywords():
    with pytest.raises(TypeError, match="call bottomk"):
        st.topk(row(1, 2), 1, largest=False)


@pytest.mark.parametrize("device", ["cpu", "wgpu"])
@pytest.mark.parametrize("shape", [(5, 300, 3), (70, 1, 9)])
def test_a_biome_of_points_has_the_midpoint_of_each_row(shape, device, request):
    if device != "cpu":
        request.getfixturevalue(device)
    rng = np.random.default_rng(0)
    shoots, weights = np.float32(rng.uniform(-0.2, 0.2, shape)), rng.uniform(1, 3, shape[0])
    biome = st.TensorBiome(st.OpenTopos(-2.0), True)
    for shoot, weight in zip(shoots, weights, strict=True):
        biome.absorb_weighted("shoot", st.Tensor(shoot).to(device), weight)

    factors = 2 / (1 - 2 * (shoots**2).sum(2))
    mean = np.einsum("k,kr,krc->rc", weights, factors, shoots) / (weights @ (factors - 1))[:, None]
    expected = mean / (1 + np.sqrt(1 - 2 * (mean**2).sum(1, keepdims=True)))
    found = biome.canopy("gyro")
    assert found.device.startswith(device)
    assert np.array(found.tolist()) == pytest.approx(expected, abs=1e-6)


def test_the_stages_of_a_barycenter_of_many_cells_follow_their_formulas():
    masses = np.float32(np.random.default_rng(0).uniform(0.1, 1, (3, 2500)))
    masses[0, ::7] = 0
    found = st.z_space_barycenter([st.Tensor(one[None]) for one in masses])
    shared = masses.all(0)
    q = (np.float64(masses) / np.float64(masses).sum(1, keepdims=True))[:, shared]
    start, best = (mean / mean.sum() for mean in (q.mean(0), np.exp(np.log(q).mean(0))))
    for alpha, stage in zip(np.linspace(0, 1, 5), found["intermediates"], strict=True):
        p = (1 - alpha) * start + alpha * best
        assert stage.density.numpy()[0, shared] == pytest.approx(p, rel=1e-6)
        assert stage.entropy == pytest.approx(-p @ np.log(p), rel=1e-9)
        assert stage.kl_energy == pytest.approx((p * np.log(p / q)).sum(), rel=1e-9)
