"""A model's last sigmoid or softmax is read as such, however it is written."""

import pickle
import subprocess
import sys
import warnings

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn

MSE = nn.MeanSquaredError()
ENDINGS = {  # the layer, the function, and the columns
    "sigmoid": (nn.Sigmoid, st.Tensor.sigmoid, 1),
    "softmax": (nn.Softmax, st.Tensor.softmax, 2),
    "log_softmax": (nn.LogSoftmax, st.Tensor.log_softmax, 2),
}


class Own(nn.Module):
    def __init__(self, function):
        super().__init__()
        self.function = function

    def forward(self, x):
        return self.function(x)


WAYS = {
    "layer": lambda layer, function: nn.Sequential(layer()),
    "function": lambda layer, function: nn.Sequential(function),
    "forward": lambda layer, function: Own(function),
    "layer in forward": lambda layer, function: Own(layer()),
    "before an idle dropout": lambda layer, function: nn.Sequential(Own(function), nn.Dropout(0.5)),
    "joined rows": lambda layer, function: Own(
        lambda x: st.Tensor.cat_rows([function(x)[:1], function(x)[1:]]).reshape(-1, x.cols)
    ),
    "padded": lambda layer, function: nn.Packed(Own(function), seq_len=1, padding=99),
}


def rows_of(count, columns):
    """Logits, and the probability of "yes" by the logistic function."""
    logits = np.float32(np.linspace(-12, 5, count))[:, None]
    rows = logits if columns == 1 else np.hstack([np.ones_like(logits), logits + 1])
    return rows, 1 / (1 + np.exp(-logits[:, 0].astype(float)))


def check_prediction(prediction, yes):
    assert prediction.labels == ["yes" if p > 0.5 else "no" for p in yes]
    np.testing.assert_allclose(prediction.probabilities, np.c_[1 - yes, yes], rtol=1e-4, atol=1e-7)
    assert prediction.top(1)[0] == [("no", pytest.approx(1 - yes[0]))]


def with_names(model):
    model.set_metadata("classes", '["no", "yes"]')
    return model


@pytest.mark.parametrize("count", [1, 5000])  # the second takes two batches
@pytest.mark.parametrize("way", WAYS)
@pytest.mark.parametrize("ending", ENDINGS)
def test_every_way_gives_the_same_prediction(ending, way, count):
    *parts, columns = ENDINGS[ending]
    (rows, yes), model = rows_of(count, columns), with_names(WAYS[way](*parts))
    for prediction in (
        st.predict(model, rows),
        pickle.loads(pickle.dumps(st.predict(model, rows))),
        st.Prediction(model.eval()(st.Tensor(rows)), ["no", "yes"]),
    ):
        check_prediction(prediction, yes)


@pytest.mark.parametrize("way", WAYS)
@pytest.mark.parametrize("ending", ENDINGS)
def test_every_way_gives_the_same_metrics_and_explanation(ending, way):
    *parts, columns = ENDINGS[ending]
    (rows, yes), model = rows_of(20, columns), WAYS[way](*parts).eval()
    truth = np.arange(20) >= 12
    expected = {
        "accuracy": np.mean((yes > 0.5) == truth),
        "log_loss": -np.mean(np.log(np.where(truth, yes, 1 - yes))),
    }
    batches = st.dataset.from_tensors(rows, truth.astype("f4")).batched(7)
    stats = st.ModuleTrainer().evaluate(
        model, lambda p, t: p.mean(), batches, metrics=list(expected)
    )
    assert stats.metrics == pytest.approx(expected, rel=1e-4)

    # A trace explains the output as it is, and its contributions add up to the change.
    session, row = st.SpiralSession(device="cpu"), st.Tensor(rows[-1:])
    contributions = session.trace(row).via(model, output=columns - 1).resonate().contributions()
    change = (parts[1](row) - parts[1](0 * row))[0, columns - 1]
    assert contributions.sum().item() == pytest.approx(change, abs=1e-3)


@pytest.mark.parametrize(
    ("function", "columns"),
    [
        (lambda x: x.sigmoid().log(), 1),
        (lambda x: x.softmax().log(), 2),
        (lambda x: x.log_softmax().exp(), 2),
    ],
)
def test_logarithm_and_exponential_convert_probabilities(function, columns):
    (rows, yes), model = rows_of(20, columns), with_names(Own(function))
    check_prediction(st.predict(model, rows), yes)
    batches = [(rows, np.float32(yes > 0.5)[:, None])]
    assert st.ModuleTrainer().evaluate(
        model, lambda p, t: p.mean(), batches, metrics="accuracy"
    ).metrics == {"accuracy": 1}


UNMARKED = """
import spiraltorch as st
from spiraltorch import nn
x = st.Tensor(200, 1, [i / 10 - 10 for i in range(200)])
model, y = nn.Sequential(lambda x: {ending}), st.where(x > 0, 1, 0)
model.set_metadata("classes", '["no", "yes"]')
batches = st.dataset.from_tensors(x, y).batched(10)
for _ in range(2): {use}
"""


@pytest.mark.parametrize(
    "use",
    [
        "st.predict(model, x).labels",
        "st.predict(model, x).probabilities",
        "st.ModuleTrainer().evaluate(model, nn.Huber(), batches, metrics='accuracy')",
    ],
)
@pytest.mark.parametrize(
    ("ending", "count"),
    [
        ("x.sigmoid().clamp(1e-6, 1 - 1e-6)", 1),
        ("st.Tensor.cat_cols([-x, x]).softmax()[:, 1:]", 1),
        ("(x.sigmoid() + (2 * x).sigmoid()) / 2", 1),
        ("x.sigmoid()", 0),
        ("x", 0),
    ],
)
def test_probabilities_without_a_mark_are_pointed_out(ending, count, use):
    """As logits they would all mean "yes". Each of the two uses warns."""
    command = [sys.executable, "-W", "always", "-c", UNMARKED.format(ending=ending, use=use)]
    done = subprocess.run(command, capture_output=True, text=True, check=True)
    assert done.stderr.count("took them for logits") == 2 * count


def test_stated_scores_count_more_than_the_mark():
    half = st.Tensor([[0.0]]).sigmoid()
    for scores, yes in ("logits", 0.62246), ("probabilities", 0.5), ("log_probabilities", 1.64872):
        found = st.Prediction(half, ["no", "yes"], scores).probabilities[0, 1]
        assert found == pytest.approx(yes, abs=1e-5)
    assert st.Prediction(half, ["no", "yes"]).probabilities[0, 1] == 0.5


X, CLASSES = st.Tensor.randn(4, 2, seed=0), st.Tensor(4, 1, [0, 1, 1, 0])
LABELS = st.Tensor.cat_cols([CLASSES, 1 - CLASSES])
LOSSES = {
    "CrossEntropy": nn.CrossEntropy,
    "CrossEntropy with options": lambda: nn.CrossEntropy([1, 2], 0.1),
    "BinaryCrossEntropy": nn.BinaryCrossEntropy,
    "HyperbolicCrossEntropy": nn.HyperbolicCrossEntropy,
}
USES = {
    "call": lambda trainer, model, loss: loss(model(X), LABELS),
    "backward": lambda trainer, model, loss: loss.backward(model(X), LABELS),
    "weighted": lambda trainer, model, loss: loss.weighted(model(X), LABELS, st.Tensor.ones(4, 1)),
    "trainer": lambda trainer, model, loss: trainer.train_epoch(model, loss, [(X, LABELS)]),
    "in a function": lambda trainer, model, loss: trainer.evaluate(
        model, lambda p, t: loss(p, t), [(X, LABELS)]
    ),
}


@pytest.mark.parametrize("use", USES)
@pytest.mark.parametrize("way", ["layer", "function", "forward"])
@pytest.mark.parametrize("ending", ENDINGS)
@pytest.mark.parametrize("name", LOSSES)
def test_a_loss_that_takes_logits_warns_once_of_probabilities(name, ending, way, use):
    model, loss = nn.Sequential(nn.Linear(2, 2), WAYS[way](*ENDINGS[ending][:2])), LOSSES[name]()
    trainer = st.ModuleTrainer()
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("default")
        for _ in range(2):
            USES[use](trainer, model, loss)
    is_harmless = ending == "log_softmax" and name.startswith("CrossEntropy")
    assert [" itself" in str(warning.message) for warning in caught] == [True] * (not is_harmless)


def test_every_cross_entropy_has_a_row():
    assert {name for name in nn.__all__ if name.endswith("CrossEntropy")} <= set(LOSSES)


def test_probabilities_may_be_targets_and_may_go_to_other_losses():
    nn.CrossEntropy()(X, X.softmax())
    nn.BinaryCrossEntropy()(X, X.sigmoid())
    MSE(X.sigmoid(), LABELS)
