"""Metrics against scikit-learn: ties, rare classes, weights, batches, merged parts."""

import math
import warnings

import numpy as np
import pytest
from sklearn import metrics as sk
from sklearn.utils.class_weight import compute_class_weight

import spiraltorch as st
from spiraltorch import nn, optim

OF_CLASSES = ["accuracy", "balanced_accuracy", "f1", "precision", "recall", "auc", "log_loss"]
OF_NUMBERS = ["mean_absolute_error", "root_mean_squared_error", "r2"]


def softmax(scores):
    e = np.exp(scores - scores.max(axis=1, keepdims=True))
    return e / e.sum(axis=1, keepdims=True)


def theirs(name, scores, truth, weight):
    """scikit-learn's number for logits, one column of them for two classes."""
    if scores.shape[1] == 1:
        scores = np.hstack([np.zeros_like(scores), scores])
    shares = softmax(scores.astype(np.float64)).round(13)  # ties that sums rounded apart
    said = scores.argmax(axis=1)
    if scores.shape[1] == 2:
        said = (scores[:, 1] > scores[:, 0]).astype(int)
    two = scores.shape[1] == 2
    how = {"average": "binary" if two else "macro", "zero_division": 0, "sample_weight": weight}
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        if name == "accuracy":
            return sk.accuracy_score(truth, said, sample_weight=weight)
        if name == "balanced_accuracy":
            return sk.balanced_accuracy_score(truth, said, sample_weight=weight)
        if name == "log_loss":
            labels = list(range(scores.shape[1]))
            return sk.log_loss(truth, shares, labels=labels, sample_weight=weight)
        if name == "auc":
            return (
                sk.roc_auc_score(truth, scores[:, 1] - scores[:, 0], sample_weight=weight)
                if two
                else np.mean(
                    [
                        sk.roc_auc_score(truth == c, shares[:, c], sample_weight=weight)
                        for c in np.unique(truth)
                    ]
                )
            )
        return {"f1": sk.f1_score, "precision": sk.precision_score, "recall": sk.recall_score}[
            name
        ](truth, said, **how)


def ours(name, scores, truth, weight, parts=1):
    """In batches; of several parts, merged."""
    merged = st.metric_named(name)
    for rows in np.array_split(np.arange(len(truth)), parts):
        part = merged.fresh()
        for batch in np.array_split(rows, 3):
            if len(batch) == 0:
                continue
            w = None if weight is None else weight[batch]
            part.update(scores[batch], truth[batch], w)
        merged.merge(part)
    return merged.value()


@pytest.mark.parametrize("name", OF_CLASSES)
def test_metrics_of_classes_agree_with_scikit_learn(name):
    rng = np.random.default_rng(7)
    for trial in range(40):
        classes = int(rng.integers(1, 7))  # 1: a column of logits
        rows = int(rng.integers(8, 60))
        # Few different scores, so that rows tie; the last class is rare or absent.
        scores = (rng.integers(-3, 4, (rows, classes)) / 2).astype(np.float32)
        if classes in (1, 2):
            scores[:, -1] += 0.25  # a tie of the two classes is settled in other ways there
        odds = np.ones(max(classes, 2))
        odds[-1] = 0.1
        truth = rng.choice(len(odds), rows, p=odds / odds.sum())
        truth[:2] = [0, 1]
        weight = None if trial % 2 else rng.random(rows).astype(np.float32) * 3
        want = theirs(name, scores, truth, weight)
        got = ours(name, scores, truth, weight, parts=1 + trial % 4)
        assert got == pytest.approx(want, rel=1e-6, abs=1e-9), (trial, classes)


@pytest.mark.parametrize("name", OF_NUMBERS)
def test_metrics_of_numbers_agree_with_scikit_learn(name):
    rng = np.random.default_rng(8)
    function = {
        "mean_absolute_error": sk.mean_absolute_error,
        "root_mean_squared_error": lambda t, p, sample_weight: np.mean(
            np.sqrt(
                sk.mean_squared_error(t, p, sample_weight=sample_weight, multioutput="raw_values")
            )
        ),
        "r2": sk.r2_score,
    }[name]
    for trial in range(40):
        rows, cols = int(rng.integers(6, 40)), int(rng.integers(1, 4))
        truth = rng.normal(1000, 2, (rows, cols)).astype(np.float32)
        said = (truth + rng.normal(0, 1, truth.shape)).astype(np.float32)
        weight = None if trial % 2 else rng.random(rows).astype(np.float32)
        want = function(truth.astype(float), said.astype(float), sample_weight=weight)
        assert ours(name, said, truth, weight, 1 + trial % 3) == pytest.approx(want, rel=1e-9)


def test_probabilities_as_targets():
    shares = np.array([[0.2, 0.8], [0.9, 0.1]], np.float32)
    scores = np.array([[1, 2], [3, 5]], np.float32)
    loss = st.metric_named("log_loss")
    loss.update(scores, shares)
    want = -(shares * np.log(softmax(scores.astype(float)))).sum(axis=1).mean()
    assert loss.value() == pytest.approx(want, rel=1e-6)
    accuracy = st.metric_named("accuracy")
    accuracy.update(scores, shares)
    assert accuracy.value() == 0.5


def test_an_auc_tells_rows_apart_whose_probabilities_round_to_one():
    scores = np.array([[0, 0, 50], [0, 0, 60], [0, 0, 70], [1, 0, 0]], np.float32)
    metric = st.metric_named("auc")
    metric.update(scores, [0, 2, 2, 0])
    # Class 0: its rows lie first and second (of e^-50, e^-60, e^-70); class 2: 70, 60 before 50.
    assert metric.value() == 1.0


def test_without_batches_there_is_no_value():
    assert all(math.isnan(st.metric_named(name).value()) for name in st.metric_names())
    assert sorted(st.metric_names()) == sorted(OF_CLASSES + OF_NUMBERS)


def test_errors_name_what_is_wrong():
    with pytest.raises(st.InvalidArgument, match="accuracy, balanced_accuracy.*mean 'accuracy'"):
        st.metric_named("accuracyy")
    with pytest.raises(st.InvalidArgument, match="mean 'mean_absolute_error'"):
        st.metric_named("mae")
    metric = st.metric_named("accuracy")
    metric.update([[1, 0], [0, 1]], [0, 1])
    for prediction, target, words in [
        ([[1, 0]], [2], r"batch 1, target, row 0: got 2.*below 2"),
        ([[1, 0]], [0.5], "expected a class number"),
        ([[1, 0, 0]], [0], "3 columns, expected 2 as before"),
        ([[1, 0]], [0, 1], "2 rows, expected 1"),
        ([[1, math.nan]], [0], r"prediction, row 0, column 1: got nan"),
    ]:
        with pytest.raises(st.InvalidArgument, match=words):
            metric.update(prediction, target)
    with pytest.raises(st.InvalidArgument, match=r"weight, row 1: got -1"):
        metric.update([[1, 0], [1, 0]], [0, 0], [1, -1])
    assert metric.value() == 1.0  # none of them counted
    one_class = st.metric_named("auc")
    one_class.update([1.0, 2.0], [1, 1])
    with pytest.raises(st.InvalidArgument, match="got class 1 alone.*holdout"):
        one_class.value()
    with pytest.raises(st.InvalidArgument, match="for classes there are accuracy"):
        st.metric_named("r2").update([[1, 0]], [0])
    with pytest.raises(st.InvalidArgument, match="got f1, expected another accuracy"):
        metric.merge(st.metric_named("f1"))
    with pytest.raises(st.InvalidArgument, match="itself"):
        metric.merge(metric)


def test_a_metric_that_is_written_in_python():
    class Largest(st.Metric):
        higher_is_better = False

        def __init__(self):
            super().__init__()
            self.most = 0.0

        def update(self, prediction, target):
            self.most = max(self.most, (prediction - target).abs().max().item())

        def value(self):
            return self.most

    metric = Largest()
    assert (metric.name, metric.higher_is_better) == ("Largest", False)
    metric.update(st.Tensor(2, 1, [1, 5]), st.Tensor(2, 1, [1, 2]))
    assert metric.value() == 3.0
    assert metric.fresh().value() == 0.0

    class Nothing(st.Metric):
        pass

    with pytest.raises(st.Unsupported, match="Nothing without value"):
        Nothing().value()


def test_a_fit_measures_what_it_is_asked_for():
    st.manual_seed(1)
    net = nn.Sequential([nn.Linear(2, 2)])
    x = st.Tensor.randn(60, 2, seed=2)
    truth = [float(row[0] > 0) for row in x.tolist()]
    data = st.dataset.from_tensors(x, st.Tensor(60, 1, truth)).batched(16)
    trainer = st.ModuleTrainer(optimizer=optim.Adam(net.parameters(), 0.05))

    def hits(prediction, target):
        assert prediction.shape() == (60, 2)
        return np.mean(np.asarray(prediction).argmax(1) == np.asarray(target)[:, 0])

    history = trainer.fit(
        net, nn.CrossEntropy(), data, 3, data, metrics=["accuracy", hits, "auc"], progress=False
    )
    measured = history[-1][1].metrics
    said = trainer.predict(net, x)
    assert measured["accuracy"] == measured["hits"] == sk.accuracy_score(truth, said.classes)
    scores = np.asarray(said.outputs)
    assert measured["auc"] == pytest.approx(sk.roc_auc_score(truth, scores[:, 1] - scores[:, 0]))
    assert "auc: training" in str(history.curve())
    with pytest.raises(TypeError, match="not the class itself"):
        trainer.fit(net, nn.CrossEntropy(), data, 1, metrics=[st.Metric])


def test_class_weights_are_those_of_scikit_learn():
    truth = np.array([0, 0, 0, 0, 1, 2, 2, 2])
    want = compute_class_weight("balanced", classes=np.arange(3), y=truth)
    assert st.class_weights(truth) == pytest.approx(want)
    x = st.Tensor(8, 1)
    loader = st.dataset.from_tensors(x, st.Tensor(8, 1, truth.tolist())).shuffle(1).batched(3)
    assert st.class_weights(loader) == pytest.approx(want)
    assert st.class_weights(truth, classes=5)[3:] == [1.0, 1.0]
    with pytest.raises(st.InvalidArgument, match="row 1: got -1"):
        st.class_weights([0, -1])
    with pytest.raises(st.InvalidArgument, match="below 2"):
        st.class_weights([0, 2], classes=2)


@pytest.mark.parametrize("last", [nn.Sigmoid, nn.Softmax])
def test_a_trainer_measures_the_probabilities_of_a_module_that_ends_with_them(last):
    columns = 1 if last is nn.Sigmoid else 2
    st.manual_seed(0)
    logits = nn.Linear(3, columns)
    net = nn.Sequential([logits, last()])
    x = st.Tensor.randn(200, 3, seed=1)
    y = st.Tensor(200, 1, [float(row[0] > 0.3) for row in x.tolist()])
    data = st.dataset.from_tensors(x, y).batched(50)
    names = ["accuracy", "f1", "auc", "log_loss"]
    trainer = st.ModuleTrainer()
    loss = nn.MeanSquaredError() if columns == 1 else lambda p, t: (p * p).mean()
    want = trainer.evaluate(logits, loss, data, metrics=names).metrics
    got = trainer.evaluate(net, loss, data, metrics=names).metrics
    assert got == pytest.approx(want, abs=1e-6)


def test_probabilities_that_round_to_0_and_1_have_a_log_loss():
    net = nn.Sequential([nn.Linear(1, 1, bias=False), nn.Sigmoid()])
    with st.no_grad():
        net[0].weight.copy_(st.Tensor(1, 1, [1000.0]))
    data = st.dataset.from_tensors(st.Tensor(2, 1, [1.0, -1.0]), st.Tensor(2, 1, [1.0, 1.0]))
    stats = st.ModuleTrainer().evaluate(
        net, nn.MeanSquaredError(), data.batched(2), metrics=["accuracy", "log_loss"]
    )
    assert stats.metrics["accuracy"] == 0.5
    assert math.isfinite(stats.metrics["log_loss"]) and stats.metrics["log_loss"] > 10


def test_several_labels_a_row_are_no_class():
    for name in ("accuracy", "log_loss"):
        with pytest.raises(st.InvalidArgument, match="target, row 1: got sum 2, expected prob"):
            st.metric_named(name).update([[5, -5, -5], [5, -5, -5]], [[1, 0, 0], [1, 0, 1]])
    with pytest.raises(st.InvalidArgument, match="row 0: got sum 0"):
        st.class_weights([[0, 0], [1, 0]])


def test_invalid_metrics_are_refused():
    net = nn.Linear(1, 1)
    data = st.dataset.from_tensors(st.Tensor(2, 1), st.Tensor(2, 1)).batched(2)
    with pytest.raises(TypeError, match="metric: got a int, expected a name"):
        st.ModuleTrainer().evaluate(net, nn.MeanSquaredError(), data, metrics=5)
