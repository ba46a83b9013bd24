"""Losses with weights, and the newer ones, beside formulas in float64."""

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn, optim

rng = np.random.default_rng(5)
P = rng.normal(size=(7, 4)).astype("f4").astype("f8") * 3
T = rng.normal(size=(7, 4)).astype("f4").astype("f8")
LABELS = rng.random((7, 4)).astype("f4").astype("f8")
CLASSES = rng.integers(0, 4, 7)
W = rng.random(7).astype("f4").astype("f8")
W[2] = 0


def tensor(x):
    return st.Tensor.from_array(np.asarray(x, "f4"))


def log_softmax(p):
    p = p - p.max(1, keepdims=True)
    return p - np.log(np.exp(p).sum(1, keepdims=True))


def cross_entropy(p, classes, class_weights, smoothing, weight):
    """As torch.nn.CrossEntropyLoss is documented, each row times its weight."""
    c = np.ones(p.shape[1]) if class_weights is None else np.asarray(class_weights)
    own = np.eye(p.shape[1])[classes]
    target = (1 - smoothing) * own + smoothing / p.shape[1]
    rows = -(c * target * log_softmax(p)).sum(1)
    return (weight * rows).sum() / (weight * c[classes]).sum()


def softplus(z):
    return np.logaddexp(0, z)


def by_rows(entry):
    return lambda p, t, w: (w * entry(p, t).mean(1)).sum() / w.sum()


def huber(p, t, delta=0.7):
    d = np.abs(p - t)
    return np.where(d <= delta, d * d / 2, delta * (d - delta / 2))


CASES = [
    (nn.MeanSquaredError(), P, T, by_rows(lambda p, t: (p - t) ** 2)),
    (nn.MeanAbsoluteError(), P, T, by_rows(lambda p, t: np.abs(p - t))),
    (nn.Huber(0.7), P, T, by_rows(huber)),
    (nn.BinaryCrossEntropy(), P, LABELS, by_rows(lambda p, t: softplus(p) - t * p)),
    (
        nn.HyperbolicCrossEntropy(-0.5, 1e-5),
        P,
        LABELS,
        by_rows(lambda p, t: softplus(p * 0.5**0.5) - np.clip(t, 1e-5, 1 - 1e-5) * p * 0.5**0.5),
    ),
    (
        nn.FermiDiracLoss(2.0, 0.5),
        np.abs(P),
        LABELS,
        by_rows(lambda p, t: softplus((2 - p) / 0.5) - t * (2 - p) / 0.5),
    ),
    *(
        (
            nn.CrossEntropy(weights, smoothing),
            P,
            CLASSES[:, None],
            lambda p, t, w, c=weights, s=smoothing: cross_entropy(p, t[:, 0], c, s, w),
        )
        for weights in (None, [1.0, 0.0, 2.5, 0.3])
        for smoothing in (0.0, 0.1)
    ),
]


def slope(f, p, step=1e-6):
    """Central differences in float64."""
    out = np.zeros_like(p)
    for at in np.ndindex(*p.shape):
        moved = np.zeros_like(p)
        moved[at] = step
        out[at] = (f(p + moved) - f(p - moved)) / (2 * step)
    return out


@pytest.mark.parametrize(("loss", "p", "t", "formula"), CASES, ids=[repr(c[0]) for c in CASES])
def test_values_and_gradients(loss, p, t, formula):
    ones = np.ones(len(p))
    prediction = tensor(p).requires_grad_()
    value = loss(prediction, tensor(t))
    assert value.item() == pytest.approx(formula(p, t, ones), rel=1e-6)
    value.backward()
    want = slope(lambda q: formula(q, t, ones), p)
    np.testing.assert_allclose(prediction.grad.tolist(), want, rtol=1e-4, atol=1e-6)
    np.testing.assert_allclose(
        loss.backward(tensor(p), tensor(t)).tolist(), want, rtol=1e-4, atol=1e-6
    )
    value, gradient = loss.weighted(tensor(p), tensor(t), tensor(W[:, None]))
    assert value.item() == pytest.approx(formula(p, t, W), rel=1e-6)
    want = slope(lambda q: formula(q, t, W), p)
    np.testing.assert_allclose(gradient.tolist(), want, rtol=1e-4, atol=1e-6)


def test_distances_in_the_ball_are_weighted():
    p, t = (tensor(0.2 * rng.normal(size=(5, 2))) for _ in range(2))
    d = np.array(st.PoincareBall().dist(p, t).tolist()) ** 2
    w = np.array([1, 0, 2, 0.5, 3])
    value, gradient = nn.PoincareDistanceLoss().weighted(p, t, tensor(w[:, None]))
    assert value.item() == pytest.approx((w * d).sum() / w.sum(), rel=1e-5)
    assert gradient.tolist()[1] == [0, 0]


def test_probabilities_are_averaged_over_the_rows():
    """Class weights scale their terms, and the sum is over the number of rows (PyTorch)."""
    t = np.exp(log_softmax(T))
    c = np.array([1.0, 0.5, 2.0, 1.0])
    smooth = 0.8 * t + 0.2 / 4
    want = -(c * smooth * log_softmax(P)).sum() / len(P)
    got = nn.CrossEntropy(c.tolist(), label_smoothing=0.2)(tensor(P), tensor(t)).item()
    assert got == pytest.approx(want, rel=1e-5)


def test_rows_of_weight_zero_are_ignored():
    p = tensor([[1.0, 2.0], [np.nan, 0.0]])
    value, gradient = nn.CrossEntropy().weighted(p, st.Tensor(2, 1), tensor([[1.0], [0.0]]))
    assert value.item() == pytest.approx(np.log(1 + np.e), rel=1e-6)
    assert gradient.tolist()[1] == [0, 0]
    value, gradient = nn.CrossEntropy().weighted(p, st.Tensor(2, 1), st.Tensor(2, 1))
    assert value.item() == 0 and gradient.tolist() == [[0, 0], [0, 0]]


def test_bad_settings_are_refused():
    p, t = st.Tensor(2, 3), st.Tensor(2, 1)
    for make in (
        lambda: nn.CrossEntropy([1.0, -1.0]),
        lambda: nn.CrossEntropy([np.nan, 1.0]),
        lambda: nn.CrossEntropy(label_smoothing=1.0),
        lambda: nn.CrossEntropy([1.0, 1.0])(p, t),
        lambda: nn.Huber(0.0),
        lambda: nn.BinaryCrossEntropy()(t, tensor([[0.0], [2.0]])),
        lambda: nn.CrossEntropy().weighted(p, t, tensor([[1.0], [-1.0]])),
        lambda: nn.CrossEntropy().weighted(p, t, st.Tensor(1, 2)),
    ):
        with pytest.raises(ValueError, match="got .* expected"):
            make()
    with pytest.raises(ValueError, match="class_weights must not all be 0"):
        nn.CrossEntropy([0.0, 0.0])


def test_a_loss_of_the_weights_alone_trains_them():
    layer = nn.Linear(2, 2)
    data = st.dataset.from_tensors(st.Tensor(4, 2), st.Tensor(4, 2)).batched(2)
    trainer = st.ModuleTrainer(optimizer=optim.SGD(layer.parameters(), lr=0.1))
    expected = [w * (1 - 0.1 * 2) ** 2 for w in layer.weight.data()]  # two steps on Σw²
    trainer.train_epoch(layer, lambda p, y: (layer.weight * layer.weight).sum(), data)
    assert layer.weight.data() == pytest.approx(expected, rel=1e-6)


def test_softmax_before_cross_entropy_warns():
    def ending(layer):
        return nn.Sequential([nn.Linear(2, 2), nn.Sequential([layer])])

    assert "softmax itself" in nn.doubtful(ending(nn.Softmax()), nn.CrossEntropy())
    assert "sigmoid itself" in nn.doubtful(ending(nn.Sigmoid()), nn.BinaryCrossEntropy())
    assert nn.doubtful(ending(nn.Softmax()), nn.MeanSquaredError()) == ""
    assert nn.doubtful(ending(nn.Relu()), nn.CrossEntropy()) == ""
    assert nn.doubtful(nn.Sequential([]), nn.CrossEntropy()) == ""


def test_a_loss_class_is_not_a_loss():
    x = st.Tensor(2, 2)
    with pytest.raises(TypeError, match=r"got the class CrossEntropy, .* CrossEntropy\(\)"):
        st.ModuleTrainer().train_epoch(nn.Linear(2, 2), nn.CrossEntropy, [(x, x)])
