"""Metrics and weights in fits, beside scikit-learn."""

import pytest

import spiraltorch as st
from spiraltorch import nn, optim

np = pytest.importorskip("numpy")
sklearn_metrics = pytest.importorskip("sklearn.metrics")
T = st.Tensor.from_array


@pytest.fixture(scope="module")
def rows():
    r = np.random.default_rng(3)
    c = r.integers(0, 3, 150)
    x = r.normal(size=(150, 4)) + 1.2 * c[:, None]
    w = r.random(150) + 0.1
    return x.astype("f4"), c[:, None].astype("f4"), w[:, None].astype("f4")


def build():
    st.manual_seed(0)
    net = nn.Sequential([nn.Linear(4, 16), nn.Relu(), nn.Linear(16, 3)])
    return net, st.ModuleTrainer(optimizer=optim.Adam(net.parameters(), lr=0.02))


def test_fit_reports_accuracy_and_f1(rows):
    x, y, _ = rows
    net, trainer = build()
    data = st.dataset.from_tensors(T(x), T(y))
    history = trainer.fit(
        net,
        nn.CrossEntropy(),
        data.batched(32),
        3,
        data.batched(64),
        progress=False,
        metrics=["accuracy", "f1"],
    )
    chosen = np.argmax(np.asarray(net.eval()(T(x)).tolist()), axis=1)
    got = history[-1][1].metrics
    assert list(got) == ["accuracy", "f1"]
    assert got["accuracy"] == pytest.approx(sklearn_metrics.accuracy_score(y, chosen))
    assert got["f1"] == pytest.approx(sklearn_metrics.f1_score(y, chosen, average="macro"))
    assert 0 < history[0][0].metrics["accuracy"] <= 1
    again = trainer.evaluate(net, nn.CrossEntropy(), data.batched(50), metrics="accuracy")
    assert again.metrics == {"accuracy": got["accuracy"]}


def test_early_stopping_on_accuracy_brings_its_best_weights_back(rows):
    x, y, _ = rows
    net, trainer = build()
    batches = st.dataset.from_tensors(T(x), T(y)).batched(32)
    history = trainer.fit(
        net,
        nn.CrossEntropy(),
        batches,
        60,
        batches,
        progress=False,
        metrics=["accuracy"],
        early_stopping=st.EarlyStopping(4, monitor="accuracy"),
    )
    seen = [v.metrics["accuracy"] for _, v in history]
    assert history.stopped == "early"
    assert history.best_epoch == seen.index(max(seen)) == len(seen) - 5
    after = trainer.evaluate(net, nn.CrossEntropy(), batches, metrics=["accuracy"])
    assert after.metrics["accuracy"] == max(seen)
    with pytest.raises(ValueError, match=r"monitor: got 'f1', expected .*'accuracy'"):
        trainer.fit(
            net,
            nn.CrossEntropy(),
            batches,
            1,
            metrics=["accuracy"],
            early_stopping=st.EarlyStopping(monitor="f1"),
        )


def test_weights_are_the_third_member_of_a_batch(rows):
    x, y, w = rows
    net, trainer = build()
    logits = np.asarray(net(T(x)).tolist(), dtype=float)
    per_row = np.log(np.exp(logits).sum(1)) - logits[np.arange(len(y)), y[:, 0].astype(int)]
    want = (per_row * w[:, 0]).sum() / w.sum()
    batches = [tuple(T(part[i : i + 40]) for part in (x, y, w)) for i in range(0, 150, 40)]
    assert trainer.evaluate(net, nn.CrossEntropy(), batches).mean_loss == pytest.approx(want)
    seen = []

    def loss(p, t, weight):
        seen.append(weight.shape)
        return (((p - t) ** 2).sum(1) * weight).sum() / weight.sum().item()

    targets = [(a, a @ st.Tensor.ones(4, 3), c) for a, _, c in batches]
    trainer.train_epoch(net, loss, targets)
    assert seen == [(40,)] * 3 + [(30,)]
    with pytest.raises(TypeError, match=r"expected one of \(prediction, target, weight\)"):
        trainer.train_epoch(net, lambda p, t: (p - t).mean(), targets)
    trainer.train_epoch(net, lambda p, t: ((p - t) ** 2).mean(), [(a, b) for a, b, _ in targets])
    with pytest.raises(ValueError, match="weight"):
        trainer.train_epoch(net, nn.MeanSquaredError(), [(T(x), T(x[:, :3]), T(w[:5]))])
    with pytest.raises(TypeError, match="weight"):
        trainer.train_epoch(net, nn.MeanSquaredError(), [(T(x), T(y), 3)])
