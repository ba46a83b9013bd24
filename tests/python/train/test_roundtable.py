"""The roundtable by whole samples, on the CPU and on WebGPU, against NumPy."""

import pytest

import spiraltorch as st
from spiraltorch import nn, optim

np = pytest.importorskip("numpy")


def bands(gradient, top, bottom, tolerance):
    """Each row's band by the definition: 0 Above, 1 Here, 2 Beneath."""
    sizes = np.abs(gradient).sum(1, dtype="f8").astype("f4")
    order = np.argsort(-sizes, kind="stable")
    labels = np.ones(len(sizes), int)
    above = min(top, len(order))
    labels[order[len(order) - min(bottom, len(order) - above) :]] = 2
    labels[order[:above]] = 0
    labels[sizes <= np.float32(tolerance)] = 1
    return labels


def test_rows_are_split_by_their_sums(device):
    random = np.random.default_rng(7)
    for _ in range(60 if device == "cpu" else 15):
        shape = random.integers(1, 40), random.integers(1, 7)
        top, bottom = (int(k) for k in random.integers(0, 25, 2))
        tolerance = random.choice([1e-5, 0.5])
        g = random.normal(size=shape).astype("f4")
        if random.random() < 0.5:  # quarters: many equal sums
            g = np.round(g * 4) / 4
        schedule = st.RoundtableSchedule(
            *shape, top_k=top, bottom_k=bottom, here_tolerance=tolerance, by="row"
        )
        gradient = st.Tensor.from_array(g).to(device)
        parts = schedule.split(gradient)
        assert all(part.device == device for part in parts)
        labels = bands(g, top, bottom, tolerance)
        arrays = [np.array(part.tolist(), "f4") for part in parts]
        for band, part in enumerate(arrays):
            assert np.array_equal(part, g * (labels == band)[:, None])
        assert np.array_equal(sum(arrays), g)
        sizes = np.abs(g.astype("f8")).sum(1)
        want = [sizes[labels == band].sum() for band in range(3)]
        assert list(schedule.band_energy(gradient)) == pytest.approx(want, rel=1e-6)


def test_by_entry_stays_the_default():
    session = st.SpiralSession(device="cpu")
    g = st.Tensor(
        2, 2, [1, -4, 3, 3]
    )  # the second row is the larger, the largest entry is not in it
    for make in (st.RoundtableSchedule, session.roundtable):
        assert make(2, 2).by == make(2, 2, by="entry").by == "entry"
        assert make(2, 2, top_k=1).split(g)[0].tolist() == [[0, -4], [0, 0]]
        by_row = make(2, 2, top_k=1, by="row")
        assert by_row.by == by_row.with_weights(0, 1, 1).by == "row"
        assert by_row.split(g)[0].tolist() == [[0, 0], [3, 3]]
        with pytest.raises(ValueError, match="by: got 'column', expected 'entry' or 'row'"):
            make(2, 2, by="column")


def test_non_finite_values_are_named(device):
    schedule = st.RoundtableSchedule(2, 2, by="row")
    with pytest.raises(ValueError, match=r"element \(1, 1\): got nan"):
        schedule.split(st.Tensor(2, 2, [1, 2, 3, float("nan")]).to(device))


def weights(device, samples, schedule=None):
    """Of a softmax classifier after some epochs on one batch an epoch."""
    st.manual_seed(4)
    net = nn.Linear(3, 4)
    session = st.SpiralSession(device=device, strict=True)
    session.prepare_module(net)
    trainer = session.trainer(optimizer=optim.SGD(net.parameters(), lr=0.5))
    for _ in range(5):
        trainer.train_epoch(net, nn.CrossEntropy(), samples, schedule)
    return [p.data() for p in net.parameters()]


def test_training_leaves_out_the_samples_that_fit_worst(device):
    x = st.Tensor.randn(12, 3, seed=2)
    x = st.Tensor.from_rows([*x.tolist()[:11], [50.0, 50.0, 50.0]])
    right = [float(i % 4) for i in range(12)]
    st.manual_seed(4)
    with st.no_grad():  # the class that the last sample is least likely to have
        right[11] = float(np.argmin(nn.Linear(3, 4)(x).tolist()[11]))
    targets = st.Tensor(12, 1, right)
    schedule = st.RoundtableSchedule(12, 4, top_k=1, weights=(0, 1, 1), by="row")
    got = weights(device, [(x, targets)], schedule)
    # Without the last row the mean is over 11 samples, not 12; a row of zeros changes a bias alone.
    soft = np.eye(4)[[int(c) for c in right[:11]]]
    st.manual_seed(4)
    layer = nn.Linear(3, 4)
    w, b = (np.array(p.tolist()) for p in layer.parameters())
    inputs = np.array(x.tolist()[:11])
    for _ in range(5):
        e = np.exp(inputs @ w + b)
        slope = (e / e.sum(1, keepdims=True) - soft) / 12
        w, b = w - 0.5 * inputs.T @ slope, b - 0.5 * slope.sum(0, keepdims=True)
    assert got[0] == pytest.approx(list(w.ravel()), rel=1e-4, abs=1e-5)
    assert got[1] == pytest.approx(list(b.ravel()), rel=1e-4, abs=1e-5)


def test_unit_weights_leave_results_identical(device):
    x, t = st.Tensor.randn(12, 3, seed=2), st.Tensor(12, 1, [float(i % 4) for i in range(12)])
    plain = weights(device, [(x, t)])
    for by in ("entry", "row"):
        assert weights(device, [(x, t)], st.RoundtableSchedule(12, 4, by=by)) == plain
