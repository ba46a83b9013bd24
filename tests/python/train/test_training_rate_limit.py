"""Plain steps at the default rate shorten themselves if they are unstable for the squared error."""

import warnings

import numpy as np
import pytest
from checkpoint_facts import change_facts

import spiraltorch as st
from spiraltorch import nn, optim

MSE = nn.MeanSquaredError()
RANDOM = np.random.default_rng(0)
Y = RANDOM.normal(size=(48, 1)).astype("f4")
X = (3 * Y + RANDOM.normal(size=(48, 30))).astype("f4")  # the curvature is about 540
WEIGHTS = RANDOM.uniform(0, 3, (48, 1)).astype("f4")


def batches(*arrays):
    return list(zip(*(np.split(array, 6) for array in arrays), strict=True))


def start(*trainer_arguments, session=None, tapes=2, **options):
    session = st.SpiralSession("cpu", seed=0, **(session or {}))
    model = session.prepare_module(nn.Linear(X.shape[1], 1))
    for parameter in model.parameters()[tapes:]:
        parameter.detach_tape()
    return model, session.trainer(*trainer_arguments, **options)


def values(model):
    return np.vstack([p.detach().numpy() for p in model.parameters()]).astype(float)


def reference(w, data, rates=0.05, factors=None, row_weights=None, has_rule=True):
    """The rule in float64. `row_weights` gives the factor of each row's squared error."""
    limit, was_long = np.inf, False
    short_steps, patience, trial = 0, 16, 0
    for (x, y, *given), factor in zip(data, factors or [1] * len(data), strict=True):
        inputs = np.hstack([x, np.ones_like(y)]).astype(float)
        errors = inputs @ w - y
        weights = given[0] / given[0].sum() if given else np.full(y.shape, 1 / len(y))
        weights = weights * (row_weights(errors) if row_weights else 1)
        loss, gradient = (weights * errors**2).sum(), 2 * inputs.T @ (weights * errors)
        step = min(factor, limit) * rates * gradient
        ratio = (step * gradient).sum() / loss if has_rule else 0
        patience, trial = 16 if trial == 1 else patience, max(trial - 1, 0)
        if ratio > 4 and was_long:
            limit = min(factor, limit) / 2
            if trial and ratio <= 8:
                patience, trial = 4 * patience, 0
        was_long = ratio > 2
        short_steps = short_steps + 1 if limit < factor and ratio < 0.1 else 0
        if short_steps >= patience:
            limit, short_steps, trial = 2 * limit, 0, 4 * patience
        w = w - (step * 2 / ratio if ratio > 4 else step)
    return w


def check(model, expected):
    np.testing.assert_allclose(values(model), expected, rtol=1e-3, atol=1e-4 * abs(expected).max())


@pytest.mark.parametrize("tapes", [0, 1, 2])
@pytest.mark.parametrize("arrays", [(X, Y), (X, Y, WEIGHTS)], ids=["plain", "weighted"])
def test_steps_follow_the_rule_over_epochs(arrays, tapes):
    model, trainer = start(tapes=tapes)
    rates = np.array([[0.05 if tapes > 0 else 0.01]] * 30 + [[0.05 if tapes > 1 else 0.01]])
    expected = reference(values(model), batches(*arrays) * 3, rates)
    for _ in range(3):
        trainer.train_epoch(model, MSE, batches(*arrays))
    check(model, expected)


@pytest.mark.parametrize(
    "make, factor",
    [
        (lambda: optim.StepLR(4, 0.2, interval="step"), lambda t: 0.2 ** (t // 4)),
        (lambda: optim.WarmupLR(10, interval="step"), lambda t: min((t + 1) / 10, 1)),
        (lambda: optim.BurnInLR(3, 4.0, interval="step"), lambda t: 4 if t < 3 else 1),
    ],
)
def test_the_rate_is_the_smaller_of_the_schedule_and_the_limit(make, factor):
    model, trainer = start(scheduler=make())
    factors = [factor(t) for t in range(18)]
    expected = reference(values(model), batches(X, Y) * 3, factors=factors)
    trainer.fit(model, MSE, batches(X, Y), 3, progress=False)
    check(model, expected)


@pytest.mark.parametrize("weights", [(0, 1, 1), (0.1, 0.1, 0.1), (8, 2, 2)])
def test_a_roundtable_is_judged_by_the_loss_that_it_weights(weights):
    def row_weights(errors):
        return np.where(abs(errors) >= np.sort(abs(errors), 0)[-2], weights[0], weights[1])

    model, trainer = start()
    schedule = st.SpiralSession("cpu").roundtable(8, 1, top_k=2, weights=weights)
    expected = reference(values(model), batches(X, Y), row_weights=row_weights)
    trainer.train_epoch(model, MSE, batches(X, Y), schedule)
    check(model, expected)


def test_the_gradient_is_measured_before_it_saturates():
    areas = RANDOM.uniform(600, 3000, X.shape).astype("f4")
    data = batches(areas, 5 * areas.sum(1, keepdims=True)) * 8
    model, trainer = start()
    expected = reference(values(model), data)
    trainer.train_epoch(model, MSE, data)
    check(model, expected)


def stream(*scales):
    """Returns a batch for each scale of the inputs. The targets are noise."""
    random = np.random.default_rng(1)
    shapes = (64, X.shape[1]), (64, 1)
    pairs = [[random.normal(size=shape).astype("f4") for shape in shapes] for _ in scales]
    return [(scale * x, y) for scale, (x, y) in zip(scales, pairs, strict=True)]


BURST, CALM = [30] * 3, [0.3] * 16


@pytest.mark.parametrize("tapes", [0, 2])
def test_the_rate_returns_after_a_burst_of_large_inputs(tapes):
    model, trainer = start(tapes=tapes)
    rate = 0.05 if tapes else 0.01
    data = stream(*BURST, *CALM * 3)
    expected = reference(values(model), data, rate)
    assert trainer.train_epoch(model, MSE, data[:4]).learning_rate < rate
    assert trainer.train_epoch(model, MSE, data[4:]).learning_rate == rate
    check(model, expected)


def test_the_wait_grows_if_the_higher_rate_is_unstable():
    """The inputs have a large mean, along which only a low rate is stable."""
    model, trainer = start()
    data = [(0.1 * x + 1.5, y) for x, y in stream(1)] * 400
    expected = reference(values(model), data)
    rates = [trainer.train_epoch(model, MSE, [batch]).learning_rate for batch in data]
    doublings = np.flatnonzero(np.diff(rates) > 0)
    assert 0 < len(doublings) < 8 and np.diff(doublings).max() > 64
    x, y = data[0]
    errors = np.hstack([x, np.ones_like(y)]) @ expected - y
    assert MSE(model(x), y).item() == pytest.approx((errors**2).mean(), rel=0.01)


def test_recurring_bursts_do_not_lengthen_the_wait():
    model, trainer = start()
    for _ in range(4):
        assert trainer.train_epoch(model, MSE, stream(*BURST, *CALM * 3)).learning_rate == 0.05


def test_a_stable_step_still_saturates():
    model, trainer = start()
    before = values(model)
    trainer.train_epoch(model, MSE, [(X * 0, Y * 0 + 1e8)])
    assert (values(model) - before)[-1] == pytest.approx(0.05 * 1e6)


@pytest.mark.parametrize(
    "options",
    [
        {"session": {"hyper_learning_rate": 0.05}},
        {"session": {"default_step": False}},
        {"clip_norm": 1e30},
    ],
)
def test_a_chosen_step_is_not_touched(options):
    model, trainer = start(**options)
    data = batches(X, Y)[:2]
    expected = reference(values(model), data, has_rule=False)
    trainer.train_epoch(model, MSE, data)
    check(model, expected)


@pytest.mark.parametrize("rate", [0.025, 0.1])
def test_a_rate_that_is_set_during_a_run_is_limited_only_if_it_is_lower(rate):
    model, trainer = start()
    trainer.train_epoch(model, MSE, [(X * 0, Y)])
    for parameter in model.parameters():
        parameter.tape.set_learning_rate(rate)
    expected = reference(values(model), [(X, Y)], rate, has_rule=rate < 0.05)
    trainer.train_epoch(model, MSE, [(X, Y)])
    check(model, expected)


def test_a_stable_run_has_the_bits_of_plain_steps():
    def run(**session):
        model, trainer = start(session=session)
        trainer.fit(model, MSE, batches(X / 10, Y), 5, progress=False)
        return values(model).tolist()

    assert run() == run(default_step=False)


def test_other_parameters_start_at_the_default_rate():
    model, trainer = start()
    assert trainer.train_epoch(model, MSE, batches(X, Y)).learning_rate < 0.05
    model.parameters()[0].requires_grad_(False)
    assert trainer.train_epoch(model, MSE, batches(X, Y)).learning_rate == 0.05


@pytest.mark.parametrize("is_new", [False, True])
def test_a_head_on_a_frozen_body_is_as_good_as_least_squares(is_new):
    x = RANDOM.normal(size=(256, 2)).astype("f4")
    y = 100 + 10 * (abs(x[:, :1]) + x[:, 1:])
    rows = st.dataset.from_tensors(x, y).shuffle(0).batched(32)
    session = st.SpiralSession("cpu", seed=0)
    model = session.prepare_module(nn.Sequential(nn.Linear(2, 256), nn.ReLU(), nn.Linear(256, 1)))
    for is_frozen in (False, True):
        model[0].requires_grad_(not is_frozen)
        if is_frozen and is_new:
            model[2] = session.prepare_module(nn.Linear(256, 1))
        trainer = session.trainer()
        for _ in range(40):
            trainer.train_epoch(model, MSE, rows)
    assert MSE(model(x), y).item() < 0.1 * y.var()


@pytest.mark.parametrize("steps", [1, 2, 5])
def test_a_checkpoint_has_the_limit(steps, tmp_path):
    (model, trainer), (resumed, other) = start(), start()
    trainer.train_epoch(model, MSE, batches(X, Y)[:steps])
    trainer.checkpoint(tmp_path / "run")
    other.resume(tmp_path / "run", resumed)
    trainer.train_epoch(model, MSE, batches(X, Y))
    other.train_epoch(resumed, MSE, batches(X, Y))
    assert values(resumed).tolist() == values(model).tolist()


@pytest.mark.parametrize("steps", [10, 30, 70])
def test_a_checkpoint_has_the_wait_for_a_higher_rate(steps, tmp_path):
    (model, trainer), (resumed, other) = start(), start()
    data = [(0.1 * x + 1.5, y) for x, y in stream(1)] * 150
    trainer.train_epoch(model, MSE, data[:steps])
    trainer.checkpoint(tmp_path / "run")
    other.resume(tmp_path / "run", resumed)
    trainer.train_epoch(model, MSE, data[steps:])
    other.train_epoch(resumed, MSE, data[steps:])
    assert values(resumed).tolist() == values(model).tolist()


def test_a_checkpoint_of_an_earlier_release_continues_without_the_rule(tmp_path):
    model, trainer = start()
    trainer.checkpoint(tmp_path / "run", model)
    change_facts(tmp_path / "run", lambda facts: facts.pop("rate_limit"))
    for _ in range(2):  # the run's own checkpoints have no rule either
        model, trainer = start()
        trainer.resume(tmp_path / "run", model)
        trainer.checkpoint(tmp_path / "run")

    expected = reference(values(model), [(X, Y)], has_rule=False)
    trainer.train_epoch(model, MSE, [(X, Y)])
    check(model, expected)


@pytest.mark.parametrize("damage", [{"factor": 0}, {"patience": 0}, {"short_steps": -1}])
def test_a_damaged_limit_is_refused(damage, tmp_path):
    model, trainer = start()
    trainer.checkpoint(tmp_path / "run", model)
    change_facts(tmp_path / "run", lambda facts: facts["rate_limit"].update(damage))
    with pytest.raises(st.FormatError, match="limit of the learning rate"):
        trainer.resume(tmp_path / "run", model)


def raw_table(spread=0.0):
    """Returns a large column, a small one, and targets that follow the small one by default."""
    random = np.random.default_rng(0)
    x = np.c_[random.uniform(2000, 9000, 320), random.integers(1, 6, 320)].astype("f4")
    noise = 0.3 * random.normal(size=(320, 1))
    return x, (x[:, 1:] + spread * x[:, :1] + noise + 10).astype("f4")


def advised_epochs(*arrays, method="train_epoch", epochs=12, device="cpu"):
    """Returns the numbers of the epochs that advise scaling, and the last epoch's statistics."""
    session = st.SpiralSession(device, seed=0)
    model, trainer = session.prepare_module(nn.Linear(2, arrays[1].shape[1])), session.trainer()
    data = list(zip(*(np.split(array, 10) for array in arrays), strict=True))
    options = {"epochs": 1, "progress": False} if method == "fit" else {}
    advised = []
    for epoch in range(1, epochs + 1):
        with warnings.catch_warnings(record=True) as caught:
            warnings.simplefilter("always")
            getattr(trainer, method)(model, MSE, data, **options)
        for warning in caught:
            message = str(warning.message)
            assert warning.category is st.ModelWarning and message.startswith(f"[{method}]")
            assert "Scale each input column" in message and "diverge" not in message
            advised.append(epoch)
    return advised, trainer.last_stats


@pytest.mark.parametrize("method", ["train_epoch", "fit"])
def test_a_stalled_fit_of_raw_columns_warns_once_in_its_fifth_epoch(method, device):
    x, y = raw_table()
    advised, last = advised_epochs(x, y, method=method, device=device)
    assert last.learning_rate < 0.05 / 1000 and last.mean_loss > y.var()
    assert advised == [5]


def test_a_tiny_limit_with_a_good_fit_does_not_warn():
    x, y = raw_table(spread=0.01)
    advised, last = advised_epochs(x, y)
    assert last.learning_rate < 0.05 / 1000 and last.mean_loss < y.var()
    assert advised == []


def test_a_poor_fit_with_a_moderate_limit_does_not_warn():
    x, y = raw_table()
    advised, last = advised_epochs(x / np.float32([500, 100]), y + 100)
    assert 0.05 / 1000 < last.learning_rate < 0.05 and last.mean_loss > y.var()
    assert advised == []


def test_the_variance_is_that_within_each_column_of_the_rows_that_count():
    x, y = raw_table()
    y, weights = np.c_[y, -y], np.ones_like(y)
    y[::8], weights[::8] = 1e4, 0
    advised, last = advised_epochs(x, y, weights)
    counted = y[weights[:, 0] > 0]
    assert counted.var(0).mean() < last.mean_loss < min(counted.var(), y.var(0).mean())
    assert advised == [5]
