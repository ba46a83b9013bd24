"""Early stopping finds the best epoch, whichever way its metric points."""

import math
import pickle

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn, optim

X = st.Tensor.randn(60, 2, seed=1)
SIDES = st.where(X[:, :1] > X[:, 1:], 1, 0)
JOBS = {
    "numbers": (nn.MeanSquaredError(), X[:, :1] + 10, 1),
    "classes": (nn.CrossEntropy(), SIDES, 2),
    "labels": (nn.BinaryCrossEntropy(), SIDES, 1),
    "own loss": (lambda p, t: ((p - t) ** 4).mean(), X[:, :1] + 10, 1),
    "distances": (lambda p, t: ((p - (1 - t)) ** 2).mean(), SIDES, 1),
}


def fit(metric, name, job="numbers", validates=True, mode="auto", before=None, callbacks=()):
    """Returns the metric's value in each epoch, and the best epoch."""
    loss, targets, outputs = JOBS[job]
    st.manual_seed(0)
    model, batches = nn.Linear(2, outputs), st.dataset.from_tensors(X, targets).batched(20)
    trainer = st.ModuleTrainer(optimizer=optim.Adam(model.parameters(), lr=0.1))
    if before is not None:
        trainer.resume(before, model)
    history = trainer.fit(
        *(model, loss, batches, 8, batches if validates else None),
        metrics=[metric],
        early_stopping=st.EarlyStopping(8, monitor=name, mode=mode),
        callbacks=list(callbacks),
        progress=False,
    )
    values = [entry[validates].metrics[name] for entry in history]
    assert min(values) < max(values)
    return values, history.best_epoch


def mape(prediction, target):
    return ((prediction - target).abs() / target).mean().item()


def rmse(prediction, target):
    return math.sqrt(((prediction - target) ** 2).mean().item() + 1e-8)


def negated(prediction, target):
    return -mape(prediction, target)


def closeness(prediction, target):
    return 1 / (1 + mape(prediction, target))


def signal_to_noise(prediction, target):
    return -math.log10(mape(prediction, target))


def error_rate(prediction, target):
    return np.mean(prediction.numpy().argmax(1) != target.numpy()[:, 0])


def hits(prediction, target):
    return 1 - error_rate(prediction, target)


def correlation(prediction, target):
    return np.mean(
        np.where(prediction.numpy() >= 0, 1, -1) * (target.numpy() - target.mean().item())
    )


def log_loss(prediction, target):
    return nn.BinaryCrossEntropy()(prediction, target).item()


@pytest.mark.parametrize("validates", [True, False])
@pytest.mark.parametrize(
    ("metric", "job", "best"),
    [
        (mape, "numbers", np.argmin),
        (rmse, "numbers", np.argmin),
        (mape, "own loss", np.argmin),
        (negated, "numbers", np.argmax),
        (closeness, "numbers", np.argmax),
        (signal_to_noise, "numbers", np.argmax),
        (error_rate, "classes", np.argmin),
        (hits, "classes", np.argmax),
        (correlation, "labels", np.argmax),
        (log_loss, "labels", np.argmin),
    ],
)
def test_a_function_is_minimised_if_it_is_an_error(metric, job, best, validates):
    values, epoch = fit(metric, metric.__name__, job, validates)
    assert epoch == best(values)


class Gap(st.Metric):
    total = 0.0

    def update(self, prediction, target):
        self.total += mape(prediction, target)

    def value(self):
        return self.total


class WideGap(Gap):
    higher_is_better = True


@pytest.mark.parametrize(("kind", "best"), [(Gap, np.argmin), (WideGap, np.argmax)])
def test_a_subclass_is_examined_unless_it_states_its_direction(kind, best):
    values, epoch = fit(kind(), kind.__name__)
    assert epoch == best(values)


@pytest.mark.parametrize(
    ("mode", "stated", "best", "calls"),
    [
        ("auto", None, np.argmin, 17),
        ("auto", True, np.argmax, 16),
        ("auto", False, np.argmin, 16),
        ("max", None, np.argmax, 16),
        ("min", True, np.argmin, 16),
    ],
)
def test_the_mode_wins_over_the_attribute_and_that_over_one_more_call(mode, stated, best, calls):
    seen = []

    def counted(prediction, target):
        seen.append(1)
        return mape(prediction, target)

    if stated is not None:
        counted.higher_is_better = stated
    values, epoch = fit(counted, "counted", mode=mode)
    assert epoch == best(values) and len(seen) == calls


class Epochs:
    done = 0

    def on_epoch_end(self, state):
        self.done += 1


def test_a_score_that_ignores_its_arguments_and_begins_at_zero_is_maximised():
    scores, epochs = [0, 0, 0.2, 0.5, 0.9, 0.7, 0.6, 0.6], Epochs()
    assert fit(lambda p, t: scores[epochs.done], "<lambda>", callbacks=[epochs]) == (scores, 4)


def test_an_error_that_begins_at_zero_keeps_that_epoch():
    epochs = Epochs()
    values, epoch = fit(lambda p, t: epochs.done * mape(p, t), "<lambda>", callbacks=[epochs])
    assert epoch == 0 and min(values[1:]) > 0


def test_a_doubtful_direction_is_kept_with_a_warning():
    with pytest.warns(st.ModelWarning, match="Give EarlyStopping the mode"):
        values, epoch = fit(lambda p, t: 1 + mape(p, t), "<lambda>")
    assert epoch == np.argmax(values)


def test_a_score_is_maximised_if_the_targets_are_not_the_perfect_prediction():
    def near(distance, is_near):
        return np.mean((distance.numpy() < 0.5) == is_near.numpy())

    with pytest.warns(st.ModelWarning, match="perfect prediction for this loss is unknown"):
        values, epoch = fit(near, "near", "distances")
    assert epoch == np.argmax(values)


def test_a_resumed_fit_keeps_its_best_epoch(tmp_path):
    def distance(prediction, target):  # is least early on, since the model passes through it
        return mape(prediction, target) * abs(mape(prediction, target) - 0.93)

    class Store:
        def on_epoch_end(self, state):
            if state.epoch == 4:
                state.trainer.checkpoint(tmp_path / "run")

    whole = fit(distance, "distance", callbacks=[Store()])
    assert whole[1] < 4
    assert fit(distance, "distance", before=tmp_path / "run") == whole


def test_the_mode_is_checked_and_pickled():
    assert pickle.loads(pickle.dumps(st.EarlyStopping(mode="max"))).mode == "max"
    with pytest.raises(ValueError, match="'auto', 'min' or 'max'"):
        st.EarlyStopping(mode="least")


def test_no_monitor_means_the_loss():
    assert st.EarlyStopping(monitor=None).monitor == st.EarlyStopping().monitor == ""
