"""Which options and models select the default step, and how it continues."""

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


def with_extra_gain(w, g):
    return default_factor(w, g, 0, 10 * np.clip(0.12 / relative_gradient(w, g), 1, 100))


@pytest.mark.parametrize(
    "make", [network, without_biases, hyperbolic, with_frozen_body, one_layer, Parabola]
)
@pytest.mark.parametrize("scale", [1, 1e-3, 1e-5])
def test_every_model_takes_the_default_step_and_lengthens_it_for_small_gradients(make, scale):
    check_step(*start(make), with_extra_gain, scale)
    check_step(make(), st.ModuleTrainer(), with_extra_gain, scale)
    check_step(*start(make, default_step=False), plain, scale)


class Table(nn.Module):
    def __init__(self):
        super().__init__()
        self.rows = nn.Parameter(st.Tensor.randn(8, 3, seed=2))

    def forward(self, x):
        return self.rows


def test_a_single_matrix_that_is_no_embedding_takes_the_bounded_step():
    check_step(*start(Table), with_extra_gain)
    check_step(Table(), st.ModuleTrainer(), with_extra_gain)
    check_step(*start(lambda: nn.Linear(3, 3, bias=False)), with_extra_gain)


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
        lambda: (start(default_step=False)[0], st.ModuleTrainer()),
        by_builder,
        by_tapes_of_ones_own,
        by_one_tapes_rate,
    ],
)
def test_a_given_rate_keeps_the_default_step(choose):
    check_step(*choose(), default)


@pytest.mark.parametrize(
    ("options", "factor"),
    [
        ({"clip_norm": 1e30}, 0.2),
        ({"default_step": False}, 0.2),
        ({"fallback_learning_rate": 0.05}, 1),
    ],
)
def test_these_options_give_parameters_without_tapes_plain_steps(options, factor):
    """That does not depend on the trainer that they had before."""
    model = network()
    check_step(model, st.ModuleTrainer(), default)
    check_step(model, st.ModuleTrainer(**options), lambda w, g: factor)


def test_clip_norm_gives_tapes_plain_steps():
    check_step(start()[0], st.ModuleTrainer(clip_norm=1e30), plain)


@pytest.mark.parametrize(("rate", "factor"), [(None, default), (0.01, lambda w, g: 0.2)])
def test_a_pickled_builder_knows_whether_it_has_a_fallback_rate(rate, factor):
    builder = st.SpiralSession("cpu", seed=0, fallback_learning_rate=rate).builder()
    session = pickle.loads(pickle.dumps(builder)).build()
    check_step(network(), session.trainer(), factor)
    assert session.fallback_learning_rate == 0.01 and session.default_step is True


@pytest.mark.parametrize(
    ("options", "end"),
    [
        ({}, "fallback_lr=0.01)"),
        ({"default_step": False}, "fallback_lr=0.01, default_step=False)"),
    ],
)
def test_reprs_show_what_selects_the_step(options, end):
    session = st.SpiralSession("cpu", **options)
    for shown in (session, session.trainer(), st.ModuleTrainer(**options)):
        assert repr(shown).endswith(end)


def with_floor(count, recent):
    """A loop of one's own counts as having 8 of the 32 rows that the full floor needs."""

    def factor(w, g):
        return max(default_factor(w, g, count), min(1, default_factor(w, g, recent)) / 4)

    return factor


@pytest.mark.parametrize("new", ["tapes", "trainer", "fit", "nothing"])
@pytest.mark.parametrize("make", [network, hyperbolic, one_layer])
def test_trained_weights_begin_a_new_job_with_a_floor_of_their_step(make, new):
    model, trainer = start(make)
    for _ in range(300):
        MSE(model(X), X * 9).backward()
        trainer.apply_step(model)
    if new == "tapes":
        st.SpiralSession("cpu").prepare_module(model)
    elif new == "trainer":
        trainer = st.ModuleTrainer()
    elif new == "fit":
        trainer.fit(model, MSE, BATCHES, 0, progress=False)
    check_step(model, trainer, with_floor(300, 300 if new == "nothing" else 0))
    check_step(model, trainer, with_floor(301, 301 if new == "nothing" else 1))


def loaded_chain(count):
    """Three times `count` parameters that count as trained, and have no statistics."""
    model = nn.Sequential([Parabola() for _ in range(count)])
    model.load_state_dict({name: np.float32([[0.3]]) for name in model.state_dict()})
    return model


@pytest.mark.parametrize("count", [1, 4])
def test_loaded_parameters_share_a_cap_on_the_predicted_fall_of_the_loss(count):
    def loss(output, target):
        return (output * target).sum()

    model, x, y = loaded_chain(count), st.Tensor.ones(32, 1), st.Tensor.full(32, 1, 0.25)
    value = loss(model(x), y)
    value.backward()
    before = [(np.array(p.tolist()), np.array(p.grad.tolist())) for p in model.parameters()]
    model.zero_grad()
    st.ModuleTrainer().train_epoch(model, loss, [(x, y)])

    cap, falls = 0.4 * max(1, abs(value.item())) / (3 * count), []
    for parameter, (w, g) in zip(model.parameters(), before, strict=True):
        factor = max(default_factor(w, g, 600), min(1, default_factor(w, g, 0)))
        falls.append(0.05 * factor * g.item() ** 2)
        assert (g * (w - parameter.item())).item() == pytest.approx(min(falls[-1], cap), 1e-3)
    assert (max(falls) > cap) == (count > 1)


def test_without_a_loss_many_loaded_parameters_step_as_far_as_eight():
    check_step(loaded_chain(4), st.ModuleTrainer(), lambda w, g: with_floor(600, 0)(w, g) * 8 / 12)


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


def test_a_resumed_run_keeps_the_options_of_its_checkpoint(tmp_path):
    model = network()
    st.ModuleTrainer(fallback_learning_rate=0.05).checkpoint(tmp_path / "run", model)
    (trainer := st.ModuleTrainer()).resume(tmp_path / "run", model)
    check_step(model, trainer, plain)

    st.ModuleTrainer().checkpoint(tmp_path / "run", model := network())
    trainer = st.ModuleTrainer(hyper_learning_rate=0.5, default_step=False)
    with pytest.warns(st.UsageWarning, match="default_step has no effect"):
        trainer.resume(tmp_path / "run", model)
    check_step(model, trainer, with_extra_gain)


def test_a_pickled_tape_keeps_its_rule():
    model, trainer = start()
    for parameter in model.parameters():
        parameter.attach_tape(pickle.loads(pickle.dumps(parameter.tape)))
    check_step(model, trainer, default)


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


def test_a_checkpoint_without_largest_gradients_takes_no_longer_steps(tmp_path):
    model, trainer = start()
    check_step(model, trainer, with_extra_gain, 1e-3)
    trainer.checkpoint(tmp_path / "run", model)
    change_facts(tmp_path / "run", lambda facts: facts.pop("largest_gradients"))
    trainer.resume(tmp_path / "run", model)
    check_step(model, trainer, lambda w, g: default_factor(w, g, 1), 1e-3)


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


def test_a_schedule_belongs_to_its_trainer():
    model, other = start(one_layer, default_step=False)
    scheduled = st.ModuleTrainer(scheduler=optim.StepLR(1, 0.5), default_step=False)
    scheduled.fit(model, MSE, BATCHES, 3, progress=False)
    check_step(model, other, plain)
    check_step(model, scheduled, lambda w, g: 0.5**3)


def test_a_scheduler_shortens_the_default_step():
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


class Gated(nn.Module):
    """It calls no `Linear` layer."""

    def __init__(self):
        super().__init__()
        self.gate = nn.Parameter(st.Tensor.ones(1, 3))
        self.layers = nn.Sequential(nn.Linear(3, 16), nn.ReLU(), nn.Linear(16, 3))

    def forward(self, x):
        first, _, last = self.layers
        return ((x * self.gate) @ first.weight + first.bias).relu() @ last.weight + last.bias


@pytest.mark.parametrize(
    ("inputs", "targets", "message"),
    [
        (X * 100 + 500, X, "the inputs are large"),
        (X, X * 1000 + 10000, "above that of predicting the targets' mean"),
    ],
)
@pytest.mark.filterwarnings("error")
def test_large_data_are_reported_only_where_no_statistics_apply(inputs, targets, message):
    model, trainer = start(Gated)
    with pytest.warns(st.ModelWarning, match=message):
        trainer.fit(model, MSE, [(inputs, targets)], 3, progress=False)
    model, trainer = start(lambda: Gated().layers)
    trainer.fit(model, MSE, [(inputs, targets)], 3, progress=False)


HEIGHTS = st.Tensor(15, 1, [float(inches) for inches in range(58, 73)])


@pytest.mark.parametrize("holder", ["loader", "new loaders", "tensors", "arrays"])
def test_a_loss_that_grows_over_epochs_of_one_batch_is_reported(holder):
    """A plain step multiplies the error by about 1 - 2 * 0.05 * 65 ** 2."""
    model, trainer = start(lambda: nn.Linear(1, 1), default_step=False)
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
    model, trainer = start(one_layer, default_step=False)
    first = trainer.train_epoch(model, MSE, hold(X, X))
    assert trainer.train_epoch(model, MSE, hold(X, X * 1e3)).mean_loss > 1e3 * first.mean_loss
