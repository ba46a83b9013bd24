"""Metrics, predictions and losses read a model's output in the same way."""

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn

sklearn_metrics = pytest.importorskip("sklearn.metrics")
RANDOM = np.random.default_rng(0)
Z = RANDOM.normal(size=(200, 3)).astype("f4")
CLASSES = (Z + RANDOM.normal(size=Z.shape)).argmax(axis=1)
LABELS = (Z[:, :1] + RANDOM.normal(size=(200, 1)) > 0).astype("f4")


def softmax(z):
    return np.exp(z) / np.exp(z).sum(axis=1, keepdims=True)


def sigmoid(z):
    return 1 / (1 + np.exp(-z))


def score(name, prediction, target, scores=None):
    metric = st.metric_named(name, scores=scores)
    metric.update(prediction, target)
    return metric.value()


def test_a_metric_takes_stated_probabilities():
    accuracy = score("accuracy", sigmoid(Z[:, :1]), LABELS, "probabilities")
    assert accuracy == pytest.approx(np.mean((Z[:, :1] > 0) == LABELS))
    expected = sklearn_metrics.log_loss(CLASSES, softmax(Z))
    assert score("log_loss", softmax(Z), CLASSES, "probabilities") == pytest.approx(expected, 1e-5)


@pytest.mark.parametrize(
    ("loss", "output"),
    [
        (nn.BinaryCrossEntropy(), Z[:, :1]),
        (nn.HyperbolicCrossEntropy(-4.0), Z[:, :1] / 2),
        (nn.FermiDiracLoss(3.0, 0.5), 3 - 0.5 * Z[:, :1]),
    ],
    ids=repr,
)
def test_the_trainers_metrics_read_the_logits_of_the_loss(loss, output):
    batches = [(st.Tensor(output), st.Tensor(LABELS))]
    names = ["accuracy", "auc", st.metric_named("log_loss"), "mean_absolute_error"]
    stats = st.ModuleTrainer().evaluate(nn.Sequential(lambda x: x), loss, batches, metrics=names)
    assert stats.metrics == pytest.approx(
        {
            "accuracy": np.mean((Z[:, :1] > 0) == LABELS),
            "auc": sklearn_metrics.roc_auc_score(LABELS, Z[:, 0]),
            "log_loss": stats.mean_loss,
            "mean_absolute_error": np.abs(output - LABELS).mean(),
        },
        abs=1e-5,
    )


@pytest.mark.parametrize(
    ("scores", "target"),
    [(sigmoid(Z[:, :1] - 4), LABELS), (sigmoid(Z[:, :1] + 4), LABELS), (softmax(Z / 9), CLASSES)],
    ids=["rare", "frequent", "classes"],
)
def test_unstated_probabilities_are_refused(scores, target):
    names = ["a", "b", "c"][: max(scores.shape[1], 2)]
    with pytest.raises(st.InvalidArgument, match="probabilities or logits"):
        score("log_loss", scores, target)
    with pytest.raises(st.InvalidArgument, match="probabilities or logits"):
        st.Prediction(scores, names).top(1)


def test_one_late_logit_shows_that_the_scores_are_no_probabilities():
    metric = st.metric_named("accuracy")
    metric.update(sigmoid(Z[:, :1] - 4), np.ones((200, 1)))
    metric.update([[-1.0]], [[0.0]])
    assert metric.value() == 1


def test_log_probabilities_with_priors_are_normalised():
    scores, priors = st.Tensor(Z).log_softmax(), np.log([1, 3, 5], dtype="f4")
    np.asarray(scores)[:] += priors
    np.testing.assert_allclose(st.Prediction(scores).probabilities, softmax(Z + priors), atol=1e-6)
    expected = sklearn_metrics.log_loss(CLASSES, softmax(Z + priors))
    assert score("log_loss", scores, CLASSES) == pytest.approx(expected, abs=1e-5)


def test_the_auc_of_one_column_is_the_same_for_probabilities():
    expected = sklearn_metrics.roc_auc_score(LABELS, Z[:, 0])
    assert score("auc", sigmoid(Z[:, :1] - 4), LABELS) == pytest.approx(expected)


def test_the_auc_of_several_classes_needs_to_know_of_probabilities():
    with pytest.raises(st.InvalidArgument, match="probabilities or logits"):
        score("auc", softmax(Z), CLASSES)
    expected = sklearn_metrics.roc_auc_score(CLASSES, softmax(Z), multi_class="ovr")
    assert score("auc", softmax(Z), CLASSES, "probabilities") == pytest.approx(expected, abs=1e-4)


def test_the_auc_of_two_classes_is_the_same_for_probabilities():
    expected = sklearn_metrics.roc_auc_score(LABELS, Z[:, 1] - Z[:, 0])
    assert score("auc", softmax(Z[:, :2]), LABELS) == pytest.approx(expected, abs=1e-4)


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize(
    "wrap", [lambda layer: layer, lambda layer: nn.Sequential(nn.Dropout(0.1), layer)]
)
def test_the_outputs_of_a_linear_layer_are_not_called_probabilities(wrap):
    layer, x = nn.Linear(1, 1, bias=False), np.linspace(0.01, 0.9, 200, dtype="f4")[:, None]
    layer.load_state_dict({"linear::weight": st.Tensor.ones(1, 1)})
    batches = st.dataset.from_tensors(x, np.ones_like(x)).batched(50)
    stats = st.ModuleTrainer().evaluate(
        wrap(layer), nn.BinaryCrossEntropy(), batches, metrics=["accuracy"]
    )
    assert stats.metrics["accuracy"] == 1
    model = wrap(layer)
    model.set_metadata("classes", '["no", "yes"]')
    assert st.predict(model, batches).classes == [1] * 200


SEVERAL = (Z + RANDOM.normal(size=Z.shape) > 0.5).astype("f4")
SEVERAL[:50] = np.eye(3)[CLASSES[:50]]  # the first batch looks like classes
MICRO_AVERAGES = {
    "accuracy": lambda t, z, w: sklearn_metrics.accuracy_score(t, z >= 0, sample_weight=w),
    "balanced_accuracy": lambda t, z, w: sklearn_metrics.balanced_accuracy_score(
        t, z >= 0, sample_weight=w
    ),
    "precision": lambda t, z, w: sklearn_metrics.precision_score(t, z >= 0, sample_weight=w),
    "recall": lambda t, z, w: sklearn_metrics.recall_score(t, z >= 0, sample_weight=w),
    "f1": lambda t, z, w: sklearn_metrics.f1_score(t, z >= 0, sample_weight=w),
    "auc": lambda t, z, w: sklearn_metrics.roc_auc_score(t, z, sample_weight=w),
    "log_loss": lambda t, z, w: sklearn_metrics.log_loss(t, sigmoid(z), sample_weight=w),
}


def metrics_of_labels(targets, weights=None):
    rows = st.dataset.from_tensors(Z, targets.astype("f4"), weights=weights).batched(50)
    model, loss = nn.Lambda(lambda x: x), nn.BinaryCrossEntropy()
    return st.ModuleTrainer().evaluate(model, loss, rows, metrics=list(MICRO_AVERAGES)).metrics


@pytest.mark.parametrize("weights", [None, RANDOM.uniform(0, 2, 200).astype("f4")])
def test_several_labels_have_micro_averages(weights):
    flat = SEVERAL.ravel(), Z.ravel(), None if weights is None else weights.repeat(3)
    expected = {name: function(*flat) for name, function in MICRO_AVERAGES.items()}
    assert metrics_of_labels(SEVERAL, weights) == pytest.approx(expected, abs=1e-5)


@pytest.mark.parametrize("smoothing", [0, 0.3])
def test_one_label_in_every_row_is_still_a_class(smoothing):
    found = metrics_of_labels(np.eye(3)[CLASSES] * (1 - smoothing) + smoothing / 3)
    assert found["accuracy"] == pytest.approx(np.mean(Z.argmax(1) == CLASSES))


def test_several_soft_labels_are_refused():
    with pytest.raises(ValueError, match="expected labels of 0 or 1"):
        metrics_of_labels(SEVERAL * 0.9)
