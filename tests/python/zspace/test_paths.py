"""Tapes arrive where they are sent, on every device."""

import pickle

import numpy as np
import pytest

import spiraltorch as st


def test_a_tape_arrives_at_the_barycenter_from_anywhere(device):
    session = st.SpiralSession(device="cpu")
    densities = [
        st.Tensor(1, 2, [0.7, 0.3], device=device),
        st.Tensor(1, 2, [0.2, 0.8], device=device),
    ]
    barycenter = session.barycenter(densities)
    tape = session.hypergrad(1, 2)
    starts = np.random.default_rng(0).uniform(-0.7, 0.7, (10, 2))
    for start in starts if device == "cpu" else starts[:2]:
        weights = st.Tensor(1, 2, start.tolist(), device=device)
        gaps = []
        for _ in range(400):
            session.align_hypergrad(tape, barycenter)
            tape.apply(weights)
            gaps.append(weights.sub(barycenter.density).norm().item())
        assert gaps[299] < 1e-3
        assert all(b <= max(a, 1e-6) for a, b in zip(gaps[299:], gaps[300:], strict=False))


def test_weights_approach_a_text_however_long():
    encoder = st.LanguageWaveEncoder(-1.0, 0.5)
    text = "a text that is longer than the tape of eight numbers once allowed"
    goal = encoder.encode_z_space(text, 8)
    tape, weights = st.Hypergrad(-1.0, 0.05, 2, 4), st.Tensor(2, 4, [0.1] * 8)
    for _ in range(200):
        tape.approach_text(encoder, text)
        tape.apply(weights)
    np.testing.assert_allclose(np.asarray(weights), np.asarray(goal).reshape(2, 4), atol=1e-4)
    with pytest.raises(TypeError, match=r"approach_text"):
        tape.approach_text(encoder, 5)


def test_a_text_follows_the_weights_to_their_device(device):
    tape, weights = st.Hypergrad(-1.0, 0.1, 1, 8), st.Tensor(1, 8, [0.1] * 8, device=device)
    before = weights.clone()
    for call in (tape.approach_text, tape.absorb_text):
        call(st.NgramEncoder(8), "hello")
        tape.apply(weights)
        assert weights.device == device
    assert weights.sub(before).norm().item() > 0


def test_clipping_keeps_a_tapes_path_to_its_barycenter():
    session = st.SpiralSession(device="cpu")
    barycenter = session.barycenter([st.Tensor(1, 2, [0.7, 0.3]), st.Tensor(1, 2, [0.2, 0.8])])
    parameter = st.nn.Parameter(st.Tensor(1, 2), st.PoincareBall())
    parameter.attach_tape(session.hypergrad(1, 2))
    for _ in range(300):
        session.align_hypergrad(parameter.tape, barycenter)
        st.optim.clip_grad_norm_([parameter], 0.001)
        parameter.tape.apply(parameter)
    assert parameter.sub(barycenter.density).norm().item() < 1e-4


def test_numbers_divide_complex_tensors_in_double():
    z = st.ComplexTensor(1, 2, [1, 1e38])
    assert np.asarray(z / 1.1)[0, 0] == np.complex64(1 / 1.1)
    assert np.asarray(z / 1e40)[0, 1] == pytest.approx(0.01)
    assert np.asarray(1e40 / z)[0, 1] == pytest.approx(100)
    assert np.asarray(z.div(2j))[0, 0] == np.complex64(-0.5j)


def shifted_peaks(mode, shift):
    cells = np.arange(16)
    peaks = [np.exp(-((cells - at - shift) ** 2) / 8).astype("f4")[None] for at in (3, 9)]
    return st.SpiralSession("cpu").barycenter(peaks, mode=mode)


@pytest.mark.parametrize("mode", ["geometric", "transport"])
@pytest.mark.parametrize("curved", [False, True])
def test_two_barycenters_lead_to_their_midpoint(mode, curved):
    targets = [shifted_peaks(mode, shift) for shift in (0, 4)]
    tape = st.Hypergrad(-1.0, 0.1, 1, 16) if curved else st.Hypergrad.euclidean(0.1, 1, 16)
    point = st.Tensor(1, 16)
    for _ in range(100):
        for target in targets:
            tape.accumulate_barycenter_path(target.intermediates())
        tape.apply(point)

    first, second = (target.density for target in targets)
    middle = st.PoincareBall().geodesic(first, second, 0.5) if curved else (first + second) / 2
    np.testing.assert_allclose(np.asarray(point), np.asarray(middle), atol=1e-4)


@pytest.mark.parametrize("mode", ["geometric", "transport"])
def test_a_gradient_is_balanced_against_the_barycenter(mode):
    rate, target, anchor = 0.1, shifted_peaks(mode, 0), st.Tensor.eye(16)[15:]
    tape, point = st.Hypergrad.euclidean(rate, 1, 16), st.Tensor(1, 16)
    for _ in range(100):
        tape.accumulate_barycenter_path(target.intermediates())
        tape.accumulate_pair(point, anchor)
        tape.apply(point)

    # The fixed point of x -> (1 - rate) * (x - rate * (x - anchor)) + rate * density.
    expected = (target.density + anchor * (1 - rate)) / (2 - rate)
    np.testing.assert_allclose(np.asarray(point), np.asarray(expected), atol=1e-4)


@pytest.mark.parametrize(
    "add",
    [
        lambda tape: tape.approach_text(st.NgramEncoder(8), "green tea"),
        lambda tape: tape.absorb_text(st.NgramEncoder(8), "green tea"),
    ],
)
def test_a_tape_warns_that_one_row_is_not_repeated(add):
    for rows, cols in (1, 8), (2, 4):
        add(st.Hypergrad(-1.0, 0.1, rows, cols))
    with pytest.warns(st.UsageWarning, match="not repeated for the tape's 3 rows"):
        add(st.Hypergrad(-1.0, 0.1, 3, 8))


def peak(at, spread=8):
    return st.Tensor([np.exp(-((np.arange(32) - at) ** 2) / spread).tolist()])


def centre(density):
    return np.average(np.arange(32), weights=density.data())


def test_a_tape_follows_barycenters_that_change():
    # The barycenters lie at 15, 16 and 17, and their first stages at 5, 6 and 7.
    session = st.SpiralSession("cpu")
    targets = [session.barycenter([peak(5 + k), peak(25 + k)], mode="transport") for k in range(3)]
    weights, tape = st.Tensor.full(1, 32, 1 / 32), session.hypergrad(1, 32)
    for target in targets * 50:
        session.align_hypergrad(tape, target)
        tape.apply(weights)
    assert centre(weights) == pytest.approx(16, abs=0.3)


def test_a_tape_stays_between_two_similar_barycenters():
    session = st.SpiralSession("cpu")
    old, new = (session.barycenter([peak(5), peak(25, k)], mode="transport") for k in (8, 14))
    weights, tape = old.density.clone(), session.hypergrad(1, 32)
    for _ in range(30):
        session.align_hypergrad(tape, new)
        tape.apply(weights)
        assert centre(weights) == pytest.approx(15, abs=0.5)


def test_an_unpickled_tape_follows_its_weights_to_their_device(device):
    tape, weights = st.Hypergrad.euclidean(0.5, 1, 2), st.Tensor(1, 2, device=device)
    tape.accumulate_wave(st.Tensor(1, 2, [1, 2], device=device))
    pickle.loads(pickle.dumps(tape)).apply(weights)
    assert weights.data() == [-0.5, -1]


def test_one_target_row_applies_to_each_row_of_a_tape():
    tape, prediction = st.Hypergrad(-1.0, 0.1, 2, 2), st.Tensor([[0.5, 0.25], [0.0, 0.125]])
    tape.accumulate_pair(prediction, st.Tensor([[0.25, -0.5]]))
    assert st.Tensor(tape.gradient()).data() == [0.25, 0.75, -0.25, 0.625]
