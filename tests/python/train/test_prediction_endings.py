"""A model says whether its outputs are logits or probabilities, whatever operations came last."""

import pickle

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn

ENDINGS = {  # the layer, the function, the columns, and what they return
    "sigmoid": (nn.Sigmoid, st.Tensor.sigmoid, 1, "probabilities"),
    "softmax": (nn.Softmax, st.Tensor.softmax, 2, "probabilities"),
    "log_softmax": (nn.LogSoftmax, st.Tensor.log_softmax, 2, "log_probabilities"),
}


class Own(nn.Module):
    def __init__(self, function):
        super().__init__()
        self.function = function

    def forward(self, x):
        return self.function(x)


def stating(model, scores):
    model.set_metadata("scores", scores)
    return model


WAYS = {
    "layer": lambda layer, function, scores: nn.Sequential(layer()),
    "padded": lambda layer, function, scores: nn.Packed(layer(), seq_len=1, padding=99),
    "function": lambda layer, function, scores: stating(nn.Sequential(function), scores),
    "forward": lambda layer, function, scores: stating(Own(lambda x: 1 * function(x)), scores),
    "last part": lambda layer, function, scores: nn.Sequential(stating(Own(function), scores)),
}


def model_of(ending, way):
    layer, function, _, scores = ENDINGS[ending]
    return WAYS[way](layer, function, scores)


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
    *_, columns, scores = ENDINGS[ending]
    (rows, yes), model = rows_of(count, columns), with_names(model_of(ending, way))
    for prediction in (
        st.predict(model, rows),
        pickle.loads(pickle.dumps(st.predict(model, rows))),
        st.Prediction(model.eval()(st.Tensor(rows)), ["no", "yes"], scores),
    ):
        check_prediction(prediction, yes)


@pytest.mark.parametrize("way", WAYS)
@pytest.mark.parametrize("ending", ENDINGS)
def test_every_way_gives_the_same_metrics_and_explanation(ending, way):
    _, function, columns, _ = ENDINGS[ending]
    (rows, yes), model = rows_of(20, columns), model_of(ending, way).eval()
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
    change = (function(row) - function(0 * row))[0, columns - 1]
    assert contributions.sum().item() == pytest.approx(change, abs=1e-3)


USES = {
    "labels": lambda model, x: st.predict(model, x).probabilities,
    "top": lambda model, x: st.predict(model, x).top(1),
    "by hand": lambda model, x: st.Prediction(model(x), ["no", "yes"]).probabilities,
    "metric": lambda model, x: st.ModuleTrainer().evaluate(
        model, lambda p, t: p.mean(), [(x, st.where(x > 0, 1, 0))], metrics="log_loss"
    ),
}


@pytest.mark.parametrize("use", USES)
@pytest.mark.parametrize("count", [1, 200])
@pytest.mark.parametrize(
    "ending",
    [
        st.Tensor.sigmoid,
        lambda x: x.sigmoid().clamp(1e-6, 1 - 1e-6),
        lambda x: st.Tensor.cat_cols([-x, x]).softmax(),
        lambda x: st.Tensor.cat_cols([-x, x]).softmax() * 1,
    ],
)
def test_unstated_outputs_that_may_be_probabilities_are_refused(ending, count, use):
    with pytest.raises(st.InvalidArgument, match="may be probabilities or logits"):
        USES[use](with_names(Own(ending)), st.Tensor(rows_of(count, 1)[0]))


def test_other_unstated_outputs_are_logits():
    rows, yes = rows_of(20, 1)
    check_prediction(st.predict(with_names(Own(lambda x: 1 * x)), rows), yes)


def test_the_largest_output_needs_no_statement():
    prediction = st.predict(Own(st.Tensor.softmax), st.Tensor([[0.0, 1.0], [2.0, 1.0]]))
    assert prediction.classes == [1, 0]
    assert "outputs" in repr(prediction)


def test_stated_scores_decide():
    for scores, yes in ("logits", 0.62246), ("probabilities", 0.5), ("log_probabilities", 1.64872):
        found = st.Prediction([[0.5]], ["no", "yes"], scores).probabilities[0, 1]
        assert found == pytest.approx(yes, abs=1e-5)
    metric = st.metric_named("log_loss", scores="probabilities")
    metric.update([[0.25]], [[1]])
    assert metric.value() == pytest.approx(np.log(4))
    with pytest.raises(st.InvalidArgument, match="scores: got 'odds'"):
        st.predict(stating(Own(abs), "odds"), X)


class Scaled(nn.Module):
    def __init__(self):
        super().__init__()
        self.linear = nn.Linear(2, 2)

    def forward(self, x):
        return 2 * self.linear(x)


X, CLASSES = st.Tensor.randn(4, 2, seed=0), st.Tensor(4, 1, [0, 1, 1, 0])
LABELS = st.Tensor.cat_cols([CLASSES, CLASSES])


@pytest.mark.parametrize(
    "make", [lambda: nn.Linear(2, 2), lambda: nn.Sequential(nn.Linear(2, 2)), Scaled]
)
def test_the_loss_decides_between_sigmoid_and_softmax(make, tmp_path):
    model, path = make(), tmp_path / "model.safetensors"
    for loss, target in (nn.BinaryCrossEntropy(), LABELS), (nn.CrossEntropy(), CLASSES):
        st.ModuleTrainer().train_epoch(model, loss, [(X, target)])
        odds = np.exp(np.array(model(X).tolist()))
        expected = odds / (1 + odds if target is LABELS else odds.sum(1, keepdims=True))
        model.save(path, example=X if make is Scaled else None)
        for same in model, nn.open(path), nn.Sequential(model):
            np.testing.assert_allclose(st.predict(same, X).probabilities, expected, rtol=1e-5)


def test_a_sigmoid_after_training_is_applied_once():
    model = nn.Sequential(nn.Linear(2, 2))
    st.ModuleTrainer().train_epoch(model, nn.BinaryCrossEntropy(), [(X, LABELS)])
    expected = st.predict(model, X).probabilities
    model.append(nn.Sigmoid())
    np.testing.assert_allclose(st.predict(model, X).probabilities, expected, rtol=1e-5)


@pytest.mark.parametrize("way", ["layer", "forward"])
@pytest.mark.parametrize("ending", ENDINGS)
@pytest.mark.parametrize("name", [name for name in nn.__all__ if name.endswith("CrossEntropy")])
def test_a_trainer_refuses_probabilities_for_a_loss_that_takes_logits(name, ending, way):
    model, loss = nn.Sequential(nn.Linear(2, 2), model_of(ending, way)), getattr(nn, name)()
    batches = [(X, CLASSES if name == "CrossEntropy" else LABELS)]
    for use in st.ModuleTrainer().train_epoch, st.ModuleTrainer().evaluate:
        if ending == "log_softmax" and name == "CrossEntropy":  # a softmax leaves them as they are
            assert use(model, loss, batches).batches == 1
            continue
        with pytest.raises(st.InvalidArgument, match="leave out its last sigmoid or softmax"):
            use(model, loss, batches)


@pytest.mark.parametrize(
    ("ending", "loss", "target"),
    [
        (lambda x: x.softmax(1), nn.CrossEntropy, CLASSES),
        (lambda x: x.softmax(0), nn.CrossEntropy, CLASSES),
        (lambda x: x.softmax(1)[:, 1], nn.BinaryCrossEntropy, CLASSES),
        (lambda x: x.sigmoid(), nn.BinaryCrossEntropy, LABELS),
        (lambda x: x.sigmoid().clamp(1e-6, 1 - 1e-6), nn.BinaryCrossEntropy, LABELS),
        (lambda x: x[:, :1].sigmoid().squeeze(), nn.BinaryCrossEntropy, CLASSES),
        (lambda x: x.log_softmax(1), nn.BinaryCrossEntropy, LABELS),
    ],
)
def test_a_trainer_sees_the_ending_of_a_forward(ending, loss, target):
    model = nn.Sequential(nn.Linear(2, 2), Own(ending))
    before = model(X).tolist()
    with pytest.raises(st.InvalidArgument, match="leave out its last sigmoid or softmax"):
        st.ModuleTrainer().fit(model, loss(), [(X, target)], 1, progress=False)
    assert model(X).tolist() == before and "scores" not in model[1].metadata()


@pytest.mark.parametrize(
    ("ending", "loss"),
    [
        (lambda x: x.log_softmax(1), nn.CrossEntropy),
        (lambda x: x * x.sigmoid(), nn.CrossEntropy),
        (lambda x: x[:, :1].sigmoid(), nn.MSELoss),
    ],
)
def test_other_endings_are_trained(ending, loss):
    model = nn.Sequential(nn.Linear(2, 2), Own(ending))
    assert st.ModuleTrainer().train_epoch(model, loss(), [(X, CLASSES)]).batches == 1


def test_a_last_squeeze_changes_nothing_for_a_batch_of_one():
    def results(ending):
        st.manual_seed(0)
        model, trainer = nn.Sequential(nn.Linear(2, 2), Own(ending)), st.ModuleTrainer()
        batches = st.dataset.from_tensors(X, CLASSES).batched(3)
        trainer.fit(model, nn.CrossEntropy(), batches, 2, progress=False)
        stats = trainer.evaluate(model, nn.CrossEntropy(), batches, metrics="accuracy")
        outputs = [st.predict(model, rows).outputs.tolist() for rows in (batches, X[:1])]
        return stats.mean_loss, stats.metrics, outputs

    assert results(st.Tensor.squeeze) == results(lambda x: x)
