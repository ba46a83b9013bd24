"""Which models without a hyperbolic layer take the default step, and how it continues."""

import contextlib
import pickle

import numpy as np
import pytest
from checkpoint_facts import change_facts

import spiraltorch as st
from spiraltorch import nn, optim

X = st.Tensor.randn(8, 3, seed=1)
BATCHES = [(X, X * X * 4)]
MSE = nn.MeanSquaredError()


def network():
    return nn.Sequential(nn.Linear(3, 11), nn.Tanh(), nn.Linear(11, 3))


def without_biases():
    return nn.Sequential(nn.Linear(3, 5, bias=False), nn.Tanh(), nn.Linear(5, 3, bias=False))


def with_frozen_body():
    model = network()
    model[0].requires_grad_(False)
    return model


def one_layer():
    return nn.Linear(3, 3)


class Parabola(nn.Module):
    def __init__(self):
        super().__init__()
        self.a, self.b, self.c = (nn.Parameter(st.Tensor.ones(1, 1)) for _ in range(3))

    def forward(self, x):
        return self.a + self.b * x + self.c * x * x


def hyperbolic():
    return nn.Sequential(nn.Linear(3, 3), st.PoincareBall().expmap0, nn.PoincareMLR(3, 3))


def start(make=network, **options):
    session = st.SpiralSession("cpu", seed=0, **options)
    return session.prepare_module(make()), session.trainer()


def relative_gradient(w, g):
    return np.linalg.norm(g) / max(np.linalg.norm(w), 0.05 * w.size**0.5)


def default_factor(w, g, count, gain=10):
    """The manual's formula, as a multiple of the plain step."""
    bound = max(0.02 / (1 + (count + 1) / 30), 0.001)
    q = gain * 0.05 * relative_gradient(w, g) / bound
    return gain if q <= 1 else gain * (1 + np.log(q)) / q


def check_step(model, trainer, factor, scale=1.0):
    """Takes a step, and compares it with `factor(w, g)` plain steps of 0.05."""
    (MSE(model(X), BATCHES[0][1]) * scale).backward()
    trained = [p for p in model.parameters() if p.requires_grad]
    before = [(np.array(p.tolist()), np.array(p.grad.tolist())) for p in trained]
    trainer.apply_step(model)
    for parameter, (w, g) in zip(trained, before, strict=True):
        np.testing.assert_allclose(w - parameter.tolist(), 0.05 * factor(w, g) * g, 1e-3, 1e-6)


def default(w, g):
    return default_factor(w, g, 0)


def plain(w, g):
    return 1


def values_of(model):
    return [parameter.data() for parameter in model.parameters()]


@pytest.mark.parametrize(
    ("make", "usual"),
    [
        (network, default),
        (without_biases, default),
        (hyperbolic, default),
        (with_frozen_body, plain),
        (one_layer, plain),
        (Parabola, plain),
    ],
)
@pytest.mark.parametrize("option", [None, True, False])
def test_the_option_or_else_the_model_decides(make, usual, option, device):
    expected = {None: usual, True: default, False: plain}[option]
    session = st.SpiralSession(device, seed=0, default_step=option)
    with session:
        model = session.prepare_module(make())
    assert session.default_step is option and session.trainer().default_step is option
    if device == "cpu":
        check_step(model, session.trainer(), expected)
        check_step(start(make)[0], st.ModuleTrainer(default_step=option), expected)
    else:
        twin, trainer = start(make, default_step=option)
        model.load_state_dict(twin.state_dict())
        trainer.train_epoch(twin, MSE, BATCHES)
        session.trainer().train_epoch(model, MSE, BATCHES)
        np.testing.assert_allclose(sum(values_of(model), []), sum(values_of(twin), []), 1e-3, 1e-5)


def by_builder():
    builder = st.SpiralSessionBuilder("cpu").hyper_learning_rate(0.05)
    session = pickle.loads(pickle.dumps(builder)).build().builder().build()
    return session.prepare_module(network()), session.trainer()


def by_tapes_of_ones_own():
    model = network()
    for parameter in model.parameters():
        parameter.attach_tape(st.Hypergrad.euclidean(0.05, *parameter.shape()))
    return model, st.ModuleTrainer()


def by_one_tapes_rate():
    model, trainer = start()
    model[0].bias.tape.set_learning_rate(0.05)
    return model, trainer


@pytest.mark.parametrize(
    "choose",
    [
        lambda: start(hyper_learning_rate=0.05),
        lambda: start(fallback_learning_rate=0.01),
        lambda: (start(hyper_learning_rate=0.05)[0], st.ModuleTrainer()),
        lambda: (start()[0], st.ModuleTrainer(hyper_learning_rate=0.05)),
        lambda: (start()[0], st.SpiralSession("cpu").trainer(clip_norm=1e30)),
        lambda: (start(default_step=False)[0], st.ModuleTrainer()),
        by_builder,
        by_tapes_of_ones_own,
        by_one_tapes_rate,
    ],
)
def test_a_chosen_rate_or_clip_norm_keeps_plain_steps_even_if_it_equals_the_default(choose):
    check_step(*choose(), plain)


@pytest.mark.parametrize(
    ("options", "end"),
    [
        ({}, "fallback_lr=0.01)"),
        ({"hyper_learning_rate": 0.05}, "fallback_lr=0.01, rate_given=True)"),
        ({"fallback_learning_rate": 0.5}, "fallback_lr=0.5, rate_given=True)"),
        ({"default_step": False}, "fallback_lr=0.01, default_step=False)"),
    ],
)
def test_reprs_show_what_selects_the_step(options, end):
    session = st.SpiralSession("cpu", **options)
    for shown in (session, session.trainer(), st.ModuleTrainer(**options)):
        assert repr(shown).endswith(end)


def test_a_rate_that_is_set_amid_a_run_keeps_its_step():
    model, trainer = start()
    check_step(model, trainer, default)
    for parameter in model.parameters():
        parameter.tape.scale_learning_rate(1.0)
    check_step(model, trainer, lambda w, g: default_factor(w, g, 1))


def test_the_option_wins_over_a_chosen_rate():
    check_step(*start(hyper_learning_rate=0.05, default_step=True), default)
    builder = pickle.loads(pickle.dumps(st.SpiralSessionBuilder("cpu").default_step(False)))
    assert builder.build().default_step is False


def test_the_option_needs_tapes():
    model = network()
    with pytest.raises(ValueError, match="cannot be combined with an optimizer"):
        st.ModuleTrainer(optimizer=optim.Adam(model.parameters()), default_step=True)
    session = st.SpiralSession("cpu", default_step=True)
    assert session.trainer(optim.Adam(model.parameters())).default_step is None
    with pytest.warns(st.ModelWarning, match="default_step is set, but the model has no tape"):
        session.trainer().train_epoch(model, MSE, BATCHES)


def at_least_plain(count, recent):
    def factor(w, g):
        return max(default_factor(w, g, count), min(1, default_factor(w, g, recent)))

    return factor


@pytest.mark.parametrize("new", ["tapes", "trainer", "fit", "nothing"])
def test_trained_weights_begin_a_new_job_with_at_least_the_plain_step(new):
    model, trainer = start()
    trainer.train_epoch(model, MSE, [(X, X)] * 300)
    if new == "tapes":
        st.SpiralSession("cpu").prepare_module(model)
    elif new == "trainer":
        trainer = st.ModuleTrainer()
    elif new == "fit":
        trainer.fit(model, MSE, BATCHES, 0, progress=False)
    check_step(model, trainer, at_least_plain(300, 300 if new == "nothing" else 0))
    check_step(model, trainer, at_least_plain(301, 301 if new == "nothing" else 1))


def test_a_hyperbolic_model_keeps_its_least_bound_with_new_tapes():
    model, trainer = start(hyperbolic)
    for parameter in model.parameters():
        parameter.tape.set_step_count(600)
    check_step(model, trainer, lambda w, g: default_factor(w, g, 600))


@pytest.mark.parametrize("began", [{}, {"default_step": False}, {"hyper_learning_rate": 0.05}])
@pytest.mark.parametrize("resumed", [{}, {"hyper_learning_rate": 0.2}])
def test_a_checkpoint_continues_by_its_own_rule(began, resumed, tmp_path):
    model, trainer = start(**began)
    for parameter in model.parameters():
        parameter.tape.set_step_count(600)
    trainer.train_epoch(model, MSE, BATCHES * 20)
    trainer.checkpoint(tmp_path / "run")
    trainer.train_epoch(model, MSE, BATCHES * 5)

    other, second = start(**resumed)
    second.resume(tmp_path / "run", other)
    with pytest.warns(match="which is in force") if resumed else contextlib.nullcontext():
        second.train_epoch(other, MSE, BATCHES * 5)
    assert values_of(other) == values_of(model)


def remove_fact(path, name):
    """Rewrites a checkpoint as a release wrote it that did not know this entry."""
    change_facts(path, lambda facts: facts.pop(name))


def test_a_checkpoint_of_an_earlier_release_continues_with_plain_steps(tmp_path):
    model, trainer = start()
    trainer.checkpoint(tmp_path / "run", model)
    remove_fact(tmp_path / "run", "default_rates")

    model, trainer = start(default_step=True)
    with pytest.warns(st.UsageWarning, match="default_step has no effect"):
        trainer.resume(tmp_path / "run", model)
    check_step(model, trainer, plain)


def test_a_pickled_tape_keeps_its_rule():
    model, trainer = start()
    for parameter in model.parameters():
        parameter.attach_tape(pickle.loads(pickle.dumps(parameter.tape)))
    check_step(model, trainer, default)


def with_extra_gain(w, g):
    return default_factor(w, g, 0, 10 * np.clip(0.12 / relative_gradient(w, g), 1, 100))


@pytest.mark.parametrize("scale", [1e-2, 1e-3, 1e-5])
@pytest.mark.parametrize(
    ("make", "options", "factor"),
    [
        (network, {}, with_extra_gain),
        (without_biases, {}, with_extra_gain),
        (network, {"default_step": True}, default),
        (hyperbolic, {}, default),
        (one_layer, {}, plain),
    ],
)
def test_only_networks_with_defaults_lengthen_the_steps_of_small_gradients(
    make, options, factor, scale
):
    check_step(*start(make, **options), factor, scale)


@pytest.mark.parametrize("then", ["nothing", "trainer", "pickle", "count"])
def test_one_large_gradient_ends_the_longer_steps_until_the_count_is_reset(then):
    model, trainer = start()
    check_step(model, trainer, default)
    for parameter in model.parameters():
        if then == "pickle":
            parameter.attach_tape(pickle.loads(pickle.dumps(parameter.tape)))
        elif then == "count":
            parameter.tape.set_step_count(0)
    factor = with_extra_gain if then == "count" else lambda w, g: default_factor(w, g, 1)
    check_step(model, st.ModuleTrainer() if then == "trainer" else trainer, factor, 1e-3)


def test_trained_weights_on_new_tapes_take_no_longer_steps():
    model, trainer = start()
    check_step(model, trainer, with_extra_gain, 1e-3)
    st.SpiralSession("cpu").prepare_module(model)
    check_step(model, trainer, lambda w, g: default_factor(w, g, 1), 1e-3)


def test_a_run_with_small_gradients_resumes_exactly(tmp_path):
    def small(output, target):
        return MSE(output, target) * 1e-3

    model, trainer = start()
    trainer.train_epoch(model, small, BATCHES * 20)
    trainer.checkpoint(tmp_path / "run")
    trainer.train_epoch(model, small, BATCHES * 5)
    other, second = start()
    second.resume(tmp_path / "run", other)
    second.train_epoch(other, small, BATCHES * 5)
    assert values_of(other) == values_of(model)


@pytest.mark.parametrize(("make", "factor"), [(network, default), (with_frozen_body, plain)])
def test_a_checkpoint_without_largest_gradients_keeps_the_steps_of_its_release(
    make, factor, tmp_path
):
    model, trainer = start(make)
    trainer.checkpoint(tmp_path / "run", model)
    remove_fact(tmp_path / "run", "largest_gradients")
    for _ in range(2):  # a new checkpoint of that run keeps them too
        trainer.resume(tmp_path / "run", model)
        trainer.checkpoint(tmp_path / "run", model)
    check_step(model, trainer, factor, 1e-3)


def test_a_network_of_sigmoids_learns_from_a_squared_error():
    """A constant has an accuracy of 0.1, and steps without the extra gain reach 0.22."""
    x, y = pytest.importorskip("sklearn.datasets").load_digits(return_X_y=True)
    layers = [(64, 30), (30, 10)]
    model, trainer = start(
        lambda: nn.Sequential([m for n in layers for m in (nn.Linear(*n), nn.Sigmoid())])
    )
    batches = st.dataset.from_tensors(x[:1400] / 16, np.eye(10)[y[:1400]]).shuffle(0).batched(32)
    trainer.fit(model, MSE, batches, 20, progress=False)
    assert np.mean(model(x[1400:] / 16).numpy().argmax(1) == y[1400:]) > 0.35


@pytest.mark.parametrize("between", ["nothing", "trainer", "checkpoint", "file"])
def test_a_run_keeps_its_step_when_all_but_its_last_layer_is_frozen(between, tmp_path):
    model, trainer = start()
    trainer.train_epoch(model, MSE, [(X, X)] * 300)
    count = 300
    if between == "trainer":
        trainer = st.ModuleTrainer()
    elif between == "checkpoint":
        trainer.checkpoint(tmp_path / "run")
        model, trainer = start()
        trainer.resume(tmp_path / "run", model)
    elif between == "file":
        model.save(tmp_path / "model")
        model, trainer = start(lambda: nn.open(tmp_path / "model"))
        count = 600
    model[0].requires_grad_(False)
    check_step(model, trainer, at_least_plain(count, 0))
    check_step(model, trainer, at_least_plain(count + 1, 0))


def test_a_new_head_on_a_trained_and_frozen_body_keeps_its_plain_steps():
    body, trainer = start()
    check_step(body, trainer, default)
    model, trainer = start(lambda: nn.Sequential(body.requires_grad_(False), one_layer()))
    for _ in range(3):
        check_step(model, trainer, plain)


def test_a_schedule_belongs_to_its_trainer():
    model, other = start(one_layer)
    scheduled = st.ModuleTrainer(scheduler=optim.StepLR(1, 0.5))
    scheduled.fit(model, MSE, BATCHES, 3, progress=False)
    check_step(model, other, plain)
    check_step(model, scheduled, lambda w, g: 0.5**3)


def test_a_scheduler_is_no_chosen_rate():
    model, _ = start()
    trainer = st.ModuleTrainer(scheduler=optim.StepLR(1, 0.5))
    trainer.fit(start()[0], MSE, BATCHES, 1, progress=False)
    check_step(model, trainer, lambda w, g: 0.5 * default(w, g))


def test_one_tape_on_two_parameters_is_refused():
    model = nn.Sequential(one_layer(), one_layer())
    trainer, before = st.ModuleTrainer(), values_of(model)
    model[0].weight.attach_tape(tape := st.Hypergrad.euclidean(0.1, 3, 3))
    model[1].weight.attach_tape(tape)
    with pytest.raises(ValueError, match="share one tape"):
        trainer.train_epoch(model, MSE, BATCHES)
    assert values_of(model) == before


def test_a_network_learns_targets_in_their_own_units():
    """Linear regression has an R² of 0.52 on these rows, and plain steps diverge."""
    x, y = pytest.importorskip("sklearn.datasets").load_diabetes(return_X_y=True, scaled=False)
    batches = st.dataset.from_tensors((x - x.mean(0)) / x.std(0), y).shuffle(0).batched(32)
    model, trainer = start(lambda: nn.Sequential(nn.Linear(10, 16), nn.ReLU(), nn.Linear(16, 1)))
    trainer.fit(model, MSE, batches, 30, progress=False)
    assert trainer.evaluate(model, MSE, batches, metrics="r2").metrics["r2"] > 0.45


@pytest.mark.parametrize(
    ("inputs", "targets", "epochs", "message"),
    [
        (X * 100 + 500, X, 1, "the inputs are large"),
        (X, X * 1000 + 10000, 3, "above that of predicting the targets' mean"),
        (X, X * 10 + 100, 300, None),
    ],
)
def test_data_that_make_plain_steps_diverge_are_learnt_or_reported(
    inputs, targets, epochs, message
):
    model, trainer = start(lambda: nn.Sequential(nn.Linear(3, 16), nn.ReLU(), nn.Linear(16, 3)))
    with pytest.warns(st.ModelWarning, match=message) if message else contextlib.nullcontext():
        history = trainer.fit(model, MSE, [(inputs, targets)], epochs, progress=False)
    assert message or history[-1][0].mean_loss < targets.var(0).mean().item()


HEIGHTS = st.Tensor(15, 1, [float(inches) for inches in range(58, 73)])


@pytest.mark.parametrize("holder", ["loader", "new loaders", "tensors", "arrays"])
def test_a_loss_that_grows_over_epochs_of_one_batch_is_reported(holder):
    """A plain step multiplies the error by about 1 - 2 * 0.05 * 65 ** 2."""
    model, trainer = start(lambda: nn.Linear(1, 1), hyper_learning_rate=0.05)
    samples = st.dataset.from_tensors(HEIGHTS, HEIGHTS * 2)
    loader = samples.batched(16)
    make = {
        "loader": lambda: loader,
        "new loaders": lambda: samples.batched(16),
        "tensors": lambda: [(HEIGHTS, HEIGHTS * 2)],
        "arrays": lambda: [(HEIGHTS.numpy(), HEIGHTS.numpy() * 2.0)],
    }[holder]
    trainer.train_epoch(model, nn.MeanSquaredError(), make())
    with pytest.warns(st.ModelWarning, match="training diverges"):
        trainer.train_epoch(model, nn.MeanSquaredError(), make())


@pytest.mark.parametrize("hold", [lambda x, y: [(x, y)], st.dataset.from_tensors])
@pytest.mark.filterwarnings("error")
def test_a_larger_loss_on_other_data_is_no_divergence(hold):
    model, trainer = start(one_layer)
    first = trainer.train_epoch(model, MSE, hold(X, X))
    assert trainer.train_epoch(model, MSE, hold(X, X * 1e3)).mean_loss > 1e3 * first.mean_loss
