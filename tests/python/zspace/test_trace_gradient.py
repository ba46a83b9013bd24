"""The gradient of a trace's objective, against finite differences of what `resonate` reports."""

import re
import subprocess
import sys

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn

SESSION = st.SpiralSession(device="cpu")
RANDOM = np.random.default_rng(0)
SEED, GENERATOR, DIRECTION, *LEVELS = RANDOM.uniform(-0.4, 0.4, (5, 2, 3)).astype("f4")
BARYCENTER = SESSION.barycenter(list(RANDOM.random((2, 2, 3)).astype("f4")))


def network():
    st.manual_seed(0)
    return nn.Sequential(nn.Linear(3, 8, gain=3), nn.Tanh(), nn.Linear(8, 3, gain=3))


def whole_trace(seed, model, deformations=0, session=SESSION):
    trace = session.trace(seed.astype("f4")).via(model, output=1)
    for k in range(deformations):
        trace.deform(GENERATOR, DIRECTION + k)
    return trace.with_barycenter(BARYCENTER).with_infinity(LEVELS)


@pytest.mark.parametrize("weights", [(1, 0, 0), (0, 1, 0), (0, 0, 1), (-2, 0.5, 0.25)])
@pytest.mark.parametrize(("deformations", "scale"), [(0, 1), (2, 1), (0, 2.5)])
def test_the_gradient_agrees_with_finite_differences(weights, deformations, scale):
    model, seed, step = network(), SEED * scale, 2e-3

    def objective(x):
        why = whole_trace(x, model, deformations).resonate()
        parts = why.path_answers(), why.path_barycenter_distances(), why.path_tower_distances()
        return np.dot(weights, [sum(part.tolist()[-1]) for part in parts])

    moves = step * np.eye(6).reshape(6, 2, 3)
    want = [(objective(seed + move) - objective(seed - move)) / (2 * step) for move in moves]
    named = dict(zip(("output", "barycenter", "tower"), weights, strict=True))
    got = whole_trace(seed, model, deformations).objective_gradient(**named)
    assert got.data() == pytest.approx(want, rel=2e-3, abs=2e-3)
    assert all(parameter.grad is None for parameter in model.parameters())


@pytest.mark.parametrize("deforms", [False, True])
def test_a_distance_of_zero_has_no_gradient(deforms):
    trace = SESSION.trace(SEED).with_infinity([SEED])
    if deforms:
        trace.deform(GENERATOR, 0 * DIRECTION)
    assert trace.objective_gradient().data() == [0] * 6


def test_each_part_counts_once_by_default():
    kernel = np.arange(6, dtype="f4").reshape(3, 2)
    trace = SESSION.trace(SEED).via(st.Tensor.from_array(kernel), output=1)
    with st.no_grad():
        got = trace.with_infinity(LEVELS).objective_gradient()
    want = kernel[:, 1] + sum((SEED - level) / np.linalg.norm(SEED - level) for level in LEVELS)
    assert np.asarray(got) == pytest.approx(want, abs=1e-5)


def test_a_guard_stops_the_gradient_of_clipped_entries():
    trace = SESSION.trace(st.Tensor(1, 2, [0.5, 3])).via(lambda x: (x * x).sum(1))
    guard = st.OpenTopos(-1.0, saturation=2.0)
    assert trace.across(guard).objective_gradient().tolist() == [[1, 0]]


def test_a_tape_descends_the_objective():
    x, tape = st.Tensor.from_array(SEED), SESSION.hypergrad(2, 3)
    for _ in range(200):
        tape.accumulate_wave(SESSION.trace(x).with_barycenter(BARYCENTER).objective_gradient())
        tape.apply(x)
    assert (x - BARYCENTER.density).norm().item() < 0.02


def test_buffers_stay_as_they_were():
    layer = nn.PoincareBatchNorm(3)
    SESSION.trace(SEED).via(layer).objective_gradient()
    assert dict(layer.named_buffers())["running_mean"].tolist() == [[0, 0, 0]]


def test_bad_objectives_are_refused():
    with pytest.raises(st.InvalidArgument, match="no objective: call via"):
        SESSION.trace(SEED).objective_gradient()
    with pytest.raises(st.InvalidArgument, match=r"tower: got the weight 2, .* call with_infinity"):
        SESSION.trace(SEED).via(network()).objective_gradient(tower=2)
    with pytest.raises(ValueError, match="output: got nan"):
        SESSION.trace(SEED).via(network()).objective_gradient(output=np.nan)
    with pytest.raises(ValueError, match=r"\[objective_gradient\] barycenter: got \(2, 3\)"):
        SESSION.trace(SEED[:1]).with_barycenter(BARYCENTER).objective_gradient()
    with pytest.raises(IndexError, match=r"\[objective_gradient\] output: got 3"):
        SESSION.trace(SEED).via(network(), output=3).objective_gradient()
    with pytest.raises(st.InvalidArgument, match="no gradient by its input"):
        SESSION.trace(SEED).via(st.Tensor.detach).objective_gradient()


def test_a_host_seed_reaches_a_model_on_the_session_s_device(wgpu):
    session = st.SpiralSession(device=wgpu)
    there = whole_trace(SEED, session.prepare_module(network()), 1, session)
    here = whole_trace(SEED, network(), 1)
    for result in (lambda t: t.objective_gradient(), lambda t: t.resonate().contributions()):
        assert result(there).device == "cpu"
        assert result(there).data() == pytest.approx(result(here).data(), abs=1e-3)


def test_the_example_changes_the_class_of_digits(root, tmp_path):
    pytest.importorskip("sklearn", reason="scikit-learn is not installed")
    command = [sys.executable, root / "examples" / "counterfactual.py", tmp_path / "path.svg"]
    out = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    changed, count, smaller, change, replacing = map(float, re.findall(r"\d+\.?\d*", out)[:5])
    assert count == 100 and changed >= 95 and smaller >= 95 and change < replacing
    assert "barycenter" in (tmp_path / "path.svg").read_text(encoding="utf-8")
