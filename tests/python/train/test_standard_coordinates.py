"""The default step standardises the inputs and targets of `Linear` layers internally."""

import copy
import itertools
import json
import pickle
import struct

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn, optim

pytestmark = pytest.mark.filterwarnings("error")
MSE = nn.MeanSquaredError()


def houses(rows, seed=0):
    """Raw columns with a rare category, and prices. The best R² is 0.9."""
    random = np.random.default_rng(seed)
    z = random.normal(size=(rows, 4))
    x = np.c_[z * [3, 800, 0.01, 1] + [50, 3000, 0.5, 0], random.random(rows) < 0.03]
    y = 2e5 + 2e4 * (z.sum(1, keepdims=True) + 2 / 3 * random.normal(size=(rows, 1)))
    return np.float32(x), np.float32(y)


X, Y = houses(600)
TEST = houses(400, seed=1)


def line(**options):
    return nn.Linear(5, 1, **options)


def network():
    return nn.Sequential(nn.Linear(5, 16), nn.Tanh(), nn.Linear(16, 1))


def start(make, device="cpu", is_prepared=True, **options):
    session = st.SpiralSession(device, seed=0, **options)
    return session.prepare_module(make()) if is_prepared else make(), session.trainer()


def batches_of(x=X, y=Y, rows=32, **options):
    return st.dataset.from_tensors(x, y, **options).batched(rows)


def fitted(make, loader=None, epochs=15, loss=MSE, **options):
    model, trainer = start(make, **options)
    trainer.fit(model, loss, loader or batches_of(), epochs, progress=False)
    return model


def outputs(model, x=TEST[0]):
    return np.array(model(st.Tensor(x)).tolist())


def r2(model, x=TEST[0], y=TEST[1]):
    return 1 - np.mean((outputs(model, x) - y) ** 2) / y.var()


def values_of(model):
    return [parameter.data() for parameter in model.parameters()]


def frame_of(x):
    """The centres and scales of inputs."""
    mean, variance = x.mean(0), x.var(0)
    nearer = np.minimum(x.max(0) - mean, mean - x.min(0))
    scale = np.maximum(variance**0.5, variance / (3 * np.where(nearer > 0, nearer, np.inf)))
    return mean, np.where(variance > 0, scale, np.maximum(abs(mean), 1))


class Reference:
    """The manual's formulas in float64, for a perceptron with tanh and the mean squared error."""

    def __init__(self, model, rate=0.05):
        self.values = [np.array(p.tolist()) for p in model.parameters()]  # in standard coordinates
        self.is_line = len(self.values) == 2
        self.values[-2:] = self.values[-2] * (1 if self.is_line else 0.25), 0 * self.values[-1]
        self.rate, self.largest = rate, [0.0] * len(self.values)
        self.seen = [np.empty((0, len(weight))) for weight in self.values[::2]]
        self.count, self.y = 0, np.empty((0, 1))

    def forward(self, x, is_training):
        """Returns each layer's raw and standardised inputs, and the last one's outputs."""
        inputs = []
        for layer, seen in enumerate(self.seen):
            x = np.tanh(x) if layer else x
            if is_training:
                self.seen[layer] = seen = np.r_[seen, x]
            centre, scale = frame_of(seen)
            inputs.append((x, (x - centre) / scale))
            x = inputs[-1][1] @ self.values[2 * layer] + self.values[2 * layer + 1]
        return inputs, x

    def predict(self, x):
        return self.forward(x, False)[1] * self.y.std() + self.y.mean()

    def rate_of(self, i, g, loss):
        norm, length = np.linalg.norm(self.values[i]), np.linalg.norm(g)
        least = 1.5 * g.shape[1] ** 0.5 if i < 2 else 0
        relative = length / max(norm, 0.05 * g.size**0.5, least)
        self.largest[i] = max(self.largest[i], relative)
        is_last = i + 1 == len(self.values)
        gain = 10 if is_last else 10 * np.clip(0.12 / self.largest[i], 1, 100)
        q = gain * self.rate * relative / max(0.02 / (1 + self.count / 30), 0.001)
        rate = self.rate * gain * ((1 + np.log(q)) / q if q > 1 else 1)
        if not self.is_line or is_last:
            return rate
        return max(rate, min(self.rate, 0.3 * np.clip(norm**2 - 1, 0, 1) * loss / length**2))

    def step(self, x, y):
        self.y, self.count = np.r_[self.y, y], self.count + 1
        inputs, prediction = self.forward(x, True)
        errors = prediction - (y - self.y.mean()) / self.y.std()
        delta = 2 * errors / len(x)
        for layer, (raw, standard) in reversed(list(enumerate(inputs))):
            gradients = standard.T @ delta, delta.sum(0, keepdims=True)
            delta = delta @ self.values[2 * layer].T / frame_of(self.seen[layer])[1] * (1 - raw**2)
            for i, g in enumerate(gradients, 2 * layer):
                self.values[i] -= self.rate_of(i, g, np.mean(errors**2)) * g


@pytest.mark.parametrize("make", [line, network])
@pytest.mark.parametrize("rate", [0.005, 0.05])
@pytest.mark.parametrize("is_prepared", [True, False])
def test_steps_follow_the_formulas(make, rate, is_prepared):
    model, trainer = start(make, is_prepared=is_prepared, hyper_learning_rate=rate)
    reference = Reference(model, rate)
    trainer.train_epoch(model, MSE, batches_of(X[:200], Y[:200], 20))
    for i in range(0, 200, 20):
        reference.step(X[i : i + 20], Y[i : i + 20])
    np.testing.assert_allclose(outputs(model), reference.predict(TEST[0]), atol=1e-3 * Y.std())
    assert all((p.tape is not None) == is_prepared for p in model.parameters())


def with_a_close_pair(cols, gap):
    """The target is the difference of two columns, so least squares has an R² of 1."""
    x = np.random.default_rng(1).normal(size=(512, cols))
    y, x[:, 1] = x[:, 1:2].copy(), x[:, 0] + gap * x[:, 1]
    return np.float32(x), np.float32(y)


def test_a_line_finds_the_difference_of_two_correlated_columns():
    x, y = with_a_close_pair(40, 0.2)
    assert r2(fitted(lambda: nn.Linear(40, 1), batches_of(x, y), 70), x, y) > 0.94


def test_the_steps_of_columns_that_cancel_follow_the_formulas():
    x, y = with_a_close_pair(5, 0.3)
    model, trainer = start(line)
    reference = Reference(model)
    trainer.train_epoch(model, MSE, batches_of(*(np.tile(part, (6, 1)) for part in (x, y)), 16))
    for i in range(0, 6 * 512, 16):
        reference.step(x[i % 512 :][:16], y[i % 512 :][:16])
    np.testing.assert_allclose(outputs(model, x), reference.predict(x), atol=0.02)
    assert np.linalg.norm(reference.values[0]) > 2


@pytest.mark.parametrize("make", [line, network])
@pytest.mark.parametrize("loss", [MSE, nn.MeanAbsoluteError()], ids=repr)
@pytest.mark.parametrize("is_on_device", [False, True])
def test_a_gpu_takes_the_steps_of_the_cpu(wgpu, make, loss, is_on_device):
    weights = np.float32(np.arange(120) % 3).reshape(-1, 1)

    def run(device):
        model, trainer = start(make, device)
        home = device if is_on_device else "cpu"
        x, y = st.Tensor(X[:120]).to(home), st.Tensor(Y[:120]).to(home)
        trainer.train_epoch(model, loss, batches_of(x, y, 24, weights=weights))
        loss(model(x), y.to(device)).backward()
        trainer.apply_step(model)
        return outputs(model)

    np.testing.assert_allclose(run(wgpu), run("cpu"), atol=2e-3 * Y.std())


@pytest.mark.parametrize("seed", range(12))
def test_the_units_of_a_column_or_of_the_targets_do_not_matter(seed):
    random = np.random.default_rng(seed)
    rows, cols = random.integers(40, 500), random.integers(1, 9)
    deviations = 10 ** random.uniform(0, 2, cols) if seed % 2 else np.ones(cols)
    z = random.normal(size=(rows, cols))
    x, y = z * deviations, z @ random.normal(size=(cols, 1)) + random.normal(size=(rows, 1))
    batch, column = random.choice([8, 32, rows]), np.eye(cols)[random.integers(cols)]

    def predictions(x, y):
        x, y = np.float32(x), np.float32(y)
        return outputs(fitted(lambda: nn.Linear(cols, 1), batches_of(x, y, batch), 10), x)

    expected = predictions(x, y)
    for found in (
        predictions(x * 1000**column, y),
        predictions(x + 1000 * column, y),
        predictions(x, y * 1000) / 1000,
        predictions(x, y + 1000) - 1000,
    ):
        np.testing.assert_allclose(found, expected, rtol=0, atol=1e-3 * y.std())


def own_squares(prediction, target):
    return ((prediction - target) ** 2).sum()


@pytest.mark.parametrize("make", [line, network])
@pytest.mark.parametrize("loss", [MSE, nn.Huber(), nn.MeanAbsoluteError(), own_squares])
@pytest.mark.parametrize("unit", [1e-14, 1, 1e6])
def test_any_regression_loss_fits_raw_columns(make, loss, unit):
    y, truth = np.float32(Y * unit), TEST[1].astype(float) * unit
    assert r2(fitted(make, batches_of(y=y), loss=loss), y=truth) > 0.85


@pytest.mark.parametrize("rate", [0.005, 0.5])
@pytest.mark.parametrize("make", [line, network])
def test_a_given_rate_stays_within_the_bound(make, rate):
    assert r2(fitted(make, hyper_learning_rate=rate)) > 0.85


@pytest.mark.parametrize(
    "loss",
    [nn.BinaryCrossEntropy(), lambda p, t: nn.BinaryCrossEntropy()(p, t)],
    ids=["built in", "function"],
)
def test_a_classifier_keeps_the_scale_of_its_logits(loss):
    labels, truth = np.float32(Y > 2e5), TEST[1] > 2e5
    model = fitted(line, batches_of(y=labels), loss=loss)
    assert values_of(model) == values_of(
        fitted(line, batches_of(y=labels), loss=nn.BinaryCrossEntropy())
    )
    assert np.mean((outputs(model) > 0) == truth) > 0.85


def test_a_fit_in_one_batch_has_no_spikes():
    model, trainer = start(line)
    history = trainer.fit(model, MSE, [(X, Y)], 400, progress=False)
    losses = np.array([stats.mean_loss for stats, _ in history])
    assert np.max((losses - np.minimum.accumulate(losses))[100:]) < 0.01 * Y.var()


def test_a_layer_without_a_bias_is_scaled_but_not_centred():
    x, y = X - X.mean(0), Y - Y.mean()
    assert r2(fitted(lambda: line(bias=False), batches_of(x, y)), x, y) > 0.85


def test_constant_columns_get_the_weight_0_as_in_least_squares():
    x = np.c_[X, np.zeros(600), np.full(600, 1e6)].astype("f4")
    model = fitted(lambda: nn.Linear(7, 1), batches_of(x))
    assert r2(model, x, Y) > 0.85 and model.weight.data()[5:] == [0, 0]


class Joined(nn.Module):
    """The first `Linear` layer's input needs a gradient."""

    def __init__(self):
        super().__init__()
        self.kinds = nn.Embedding(2, 1)
        self.body = network()

    def forward(self, x):
        return self.body(st.cat([x[:, :4], self.kinds(x[:, 4])], 1))


def test_raw_columns_may_join_an_embedding():
    assert r2(fitted(Joined)) > 0.85


class WideAndDeep(nn.Module):
    """It has no exit, so its weights must grow to the size of the targets."""

    def __init__(self):
        super().__init__()
        self.wide = line()
        self.deep = nn.Sequential(nn.Linear(5, 16), nn.ReLU(), nn.Linear(16, 1))

    def forward(self, x):
        return self.wide(x) + self.deep(x)


def test_a_sum_of_two_layers_reaches_large_targets():
    assert r2(fitted(WideAndDeep, epochs=40)) > 0.7


def test_ten_layers_need_no_gain():
    def make():
        hidden = [part for _ in range(8) for part in (nn.Linear(16, 16), nn.ReLU())]
        return nn.Sequential(nn.Linear(5, 16), nn.ReLU(), *hidden, nn.Linear(16, 2))

    model = fitted(make, batches_of(y=np.float32(Y > 2e5)), 5, nn.CrossEntropy())
    assert np.mean(outputs(model).argmax(1) == (TEST[1][:, 0] > 2e5)) > 0.8


def test_a_head_on_a_frozen_body_is_an_entry():
    def make():
        return nn.Sequential(nn.Linear(5, 5).requires_grad_(False), line())

    x = (X - X.mean(0)) / X.std(0)
    model = fitted(make, batches_of(x * 1e3 + 1e4), 60)
    assert r2(model, x * 1e3 + 1e4, Y) > 0.8
    assert values_of(model[0]) == values_of(start(make)[0][0])


def test_a_body_that_is_unfrozen_or_frozen_within_a_fit_causes_no_jump():
    model, trainer = start(network)
    trainer.train_epoch(model, MSE, batches_of())
    for is_trained in False, True:
        before = r2(model)
        model[0].requires_grad_(is_trained)
        trainer.train_epoch(model, MSE, [(X[:32], Y[:32])] * 2)
        assert r2(model) > before - 0.05


@pytest.mark.parametrize("loss", [MSE, nn.Huber()], ids=["squared", "Huber"])
@pytest.mark.parametrize("is_from_arrays", [False, True])
def test_the_targets_give_the_unit_of_the_loss_behind_a_frozen_exit(loss, is_from_arrays):
    model = fitted(network, loss=loss)
    if is_from_arrays:
        arrays = {name: np.float32(value.tolist()) for name, value in model.state_dict().items()}
        (model := network()).load_state_dict(arrays)
    before = r2(model)
    model[2].requires_grad_(False)
    st.SpiralSession("cpu").trainer().fit(
        model, loss, batches_of(*houses(600, 2)), 1, progress=False
    )
    assert r2(model) > before - 0.03


class Twins(nn.Module):
    """Calls one layer on two sets of columns."""

    def __init__(self):
        super().__init__()
        self.shared, self.head = nn.Linear(5, 8), nn.Linear(8, 1)

    def forward(self, x):
        return self.head(self.shared(x[:, :5]).tanh() - self.shared(x[:, 5:]).tanh())


class Recurrent(nn.Module):
    """Its cell first reads a constant state, and then its own results."""

    def __init__(self):
        super().__init__()
        self.cell, self.head = nn.Linear(9, 8), nn.Linear(8, 1)

    def forward(self, x):
        state = st.Tensor(x.rows, 8)
        for i in range(x.cols):
            state = self.cell(st.Tensor.cat_cols([x[:, i : i + 1], state])).tanh()
        return self.head(state)


def test_a_layer_that_reads_data_twice_is_an_entry():
    x, y = np.c_[X, X[::-1]], Y - Y[::-1]
    assert r2(fitted(Twins, batches_of(x, y)), x, y) > 0.85


def test_a_layer_that_also_reads_its_own_results_is_no_entry():
    x = np.random.default_rng(0).normal(size=(600, 3)).astype("f4")
    assert r2(fitted(Recurrent, batches_of(x, x[:, :1] * 100)), x, x[:, :1] * 100) > 0.9


def test_forward_is_called_once_for_each_batch():
    calls = []
    fitted(lambda: nn.Sequential(lambda x: calls.append(x.rows) or x, network()), epochs=2)
    assert sum(calls) == 2 * len(X)


def test_a_probe_leaves_no_gradient_in_weights_that_the_loss_penalises():
    model, trainer = start(line)

    def penalised(prediction, target):
        return MSE(prediction, target) + model.bias.sum() * 1e9

    stats = trainer.train_epoch(model, penalised, [(X, Y / 1e5)])
    assert stats.grad_norm == pytest.approx(1e9, rel=1e-3)


def test_a_sample_weight_counts_like_a_repeated_row():
    counts = np.arange(90) % 3
    x, y = X[:90].copy(), Y[:90].copy()
    x[counts == 0] *= 1e6
    y[counts == 0] = np.nan
    weighted = batches_of(x, y, 30, weights=np.float32(counts).reshape(-1, 1))
    repeated = batches_of(X[:90].repeat(counts, 0), Y[:90].repeat(counts, 0), 30)
    found, expected = (outputs(fitted(line, loader, 3)) for loader in (weighted, repeated))
    np.testing.assert_allclose(found, expected, atol=1e-3 * Y.std())


def test_a_first_batch_without_weight_leaves_the_initial_values_initial():
    weights = np.float32(np.arange(600) >= 32).reshape(-1, 1)
    assert r2(fitted(network, batches_of(weights=weights))) > 0.85


def test_a_roundtable_trims_raw_targets():
    y = Y + np.float32(1e6 * (np.arange(600) % 30 == 0)).reshape(-1, 1)
    x = X[:, :4]  # a rare category's rows can be trimmed for good, as the manual says
    model, trainer = start(lambda: nn.Linear(4, 1))
    schedule = st.SpiralSession("cpu").roundtable(60, 1, top_k=6, weights=(0, 1, 1), by="row")
    trainer.fit(model, MSE, batches_of(x, y, 60), 40, schedule=schedule, progress=False)
    assert r2(model, x, Y) > 0.85


@pytest.mark.parametrize("is_prepared", [True, False])
def test_a_scheduler_shortens_the_steps_in_proportion(is_prepared):
    def change(factor):
        model, _ = start(line, is_prepared=is_prepared)
        trainer = st.ModuleTrainer(scheduler=optim.StepLR(1, factor))
        trainer.fit(model, MSE, [(X, Y)], 1, progress=False)
        before = outputs(model)
        assert trainer.train_epoch(model, MSE, [(X, Y)]).learning_rate == 0.05 * factor
        return outputs(model) - before

    np.testing.assert_allclose(change(0.25), change(0.5) / 2, atol=1e-5 * Y.std())


@pytest.mark.parametrize("steps", [0, 3, 50])
@pytest.mark.parametrize("fault", ["input", "target"])
def test_a_failed_batch_leaves_statistics_and_weights(steps, fault):
    def run(fails):
        model, trainer = start(network)
        for _ in range(steps):
            trainer.train_epoch(model, MSE, [(X[:32], Y[:32])])
        if fails:
            x, y, before = X[:8] * 1e3, Y[:8] * 1e3, values_of(model)
            (x if fault == "input" else y)[5, 0] = np.nan
            with pytest.raises(st.Error, match=f"row 5 of the {fault}"):
                trainer.train_epoch(model, MSE, [(x, y)])
            assert values_of(model) == before
        trainer.train_epoch(model, MSE, batches_of())
        return values_of(model)

    assert run(True) == run(False)


@pytest.mark.parametrize("is_prepared", [True, False])
@pytest.mark.parametrize("loss", [MSE, nn.Huber()], ids=repr)
@pytest.mark.parametrize("step", [1, 7, 19, 38, 45])
def test_resuming_gives_the_same_bits(step, loss, is_prepared, tmp_path):
    class Stores:
        def on_batch_end(self, state):
            if state.trainer.step == step:
                state.trainer.checkpoint(tmp_path / "run")

    model, trainer = start(network, is_prepared=is_prepared)
    trainer.fit(model, loss, batches_of(), 4, callbacks=[Stores()], progress=False)
    other, second = start(network, is_prepared=is_prepared)
    second.resume(tmp_path / "run", other)
    second.fit(other, loss, batches_of(), 4, progress=False)
    assert values_of(other) == values_of(model)


def through_file(model, path):
    model.save(path)
    return nn.open(path)


def through_state(model, path):
    other = line() if isinstance(model, nn.Linear) else network()
    other.load_state_dict(model.state_dict())
    return other


COPIES = {
    "file": through_file,
    "state": through_state,
    "copy": lambda model, path: copy.deepcopy(model),
    "pickle": lambda model, path: pickle.loads(pickle.dumps(model)),
}


@pytest.mark.parametrize("way", COPIES)
def test_a_copy_of_initial_values_is_initial(way, tmp_path):
    found = fitted(lambda: COPIES[way](network(), tmp_path / "model"), epochs=1)
    assert values_of(found) == values_of(fitted(network, epochs=1))


@pytest.mark.parametrize("way", COPIES)
@pytest.mark.parametrize("make", [line, network])
@pytest.mark.parametrize("is_prepared", [True, False])
def test_a_loop_of_ones_own_uses_the_statistics_of_a_copy(way, make, is_prepared, tmp_path):
    model = fitted(make)
    model, trainer = start(lambda: COPIES[way](model, tmp_path / "model"), is_prepared=is_prepared)
    x, y = houses(32 * 40, seed=2)
    for inputs, targets in batches_of(x, y + 2e4):
        MSE(model(inputs), targets).backward()
        trainer.apply_step(model)
        assert r2(model, y=TEST[1] + 1e4) > 0.75
    assert r2(model, y=TEST[1] + 2e4) > 0.8


@pytest.mark.parametrize("make", [line, network])
@pytest.mark.parametrize(("rows", "batch"), [(3, 1), (8, 8), (200, 1), (200, 32), (200, 200)])
def test_a_short_update_of_a_reopened_model_keeps_its_score(make, rows, batch, tmp_path):
    model = fitted(make)
    loader = batches_of(*houses(rows, seed=2), batch)
    assert r2(fitted(lambda: through_file(model, tmp_path / "model"), loader, 1)) > r2(model) - 0.05


def sliver(seed):
    """Rows whose second column covers a thousandth of its range, like one day of a date."""
    x, y = houses(300, seed)
    narrow = 4000 + (x[:, 1:2] - 3000) / 1000
    return np.c_[x[:, :1], narrow, x[:, 2:]], y + 25 * (narrow - x[:, 1:2])


@pytest.mark.parametrize("make", [line, network])
@pytest.mark.parametrize("epochs", [1, 5])
@pytest.mark.parametrize("way", COPIES)
def test_updates_with_a_sliver_of_a_column_keep_the_score(make, epochs, way, tmp_path):
    model = fitted(make)
    for day in range(2, 14):
        model, trainer = start(lambda model=model: COPIES[way](model, tmp_path / "model"))
        trainer.fit(model, MSE, batches_of(*sliver(day)), epochs, progress=False)
        assert r2(model) > 0.8


def test_a_gpu_takes_the_update_of_the_cpu(wgpu):
    def run(device):
        model = fitted(line)
        x, y = (st.Tensor(part).to(device) for part in sliver(2))
        return outputs(fitted(lambda: model, batches_of(x, y, 100), 2, device=device))

    np.testing.assert_allclose(run(wgpu), run("cpu"), atol=2e-3 * Y.std())


def test_a_reset_count_of_steps_forgets_the_former_scales():
    model, trainer = start(lambda: fitted(line))
    for parameter in model.parameters():
        parameter.tape.set_step_count(0)
    trainer.fit(model, MSE, batches_of(X / 1000), 15, progress=False)
    assert r2(model, TEST[0] / 1000) > 0.85


def test_other_statistics_do_not_change_a_reopened_model_that_saw_few_rows(tmp_path):
    model, shifted = fitted(network, epochs=1), batches_of(X * 2, Y)
    opened = fitted(
        lambda: through_file(model, tmp_path / "model"), shifted, 1, hyper_learning_rate=1e-12
    )
    np.testing.assert_allclose(outputs(opened), outputs(model), atol=1e-4 * Y.std())


def by_copy(parameter, values):
    with st.no_grad():
        parameter.copy_(st.Tensor(values))


def by_shared_memory(parameter, values):
    np.from_dlpack(parameter.detach())[:] = values


@pytest.mark.parametrize("write", [by_copy, by_shared_memory])
@pytest.mark.parametrize("way", [None, *COPIES])
def test_a_solution_that_is_set_by_hand_is_kept(write, way, tmp_path):
    def make():
        best = np.float32(np.linalg.lstsq(np.c_[X, np.ones(600)], Y.astype(float))[0])
        model = line()
        write(model.weight, best[:5])
        write(model.bias, best[5:])
        return COPIES[way](model, tmp_path / "model") if way else model

    model, trainer = start(make)
    for batch in itertools.islice(batches_of(), 12):
        trainer.train_epoch(model, MSE, [batch])
        assert r2(model) > 0.8


def initialised(make, part=slice(None)):
    """Gives some `Linear` layers Glorot and Bengio's initial values."""
    model, random = make(), np.random.default_rng(0)
    for layer in [m for m in model.modules() if isinstance(m, nn.Linear)][part]:
        shape = tuple(layer.weight.shape)
        by_copy(layer.weight, np.float32(random.normal(size=shape) * (2 / sum(shape)) ** 0.5))
        by_copy(layer.bias, np.zeros((1, shape[1]), "f4"))
    return model


@pytest.mark.parametrize("make", [line, network])
@pytest.mark.parametrize("part", [slice(None), slice(1), slice(-1, None)], ids=str)
@pytest.mark.parametrize("unit", [1e-9, 1])
def test_an_initialisers_weights_train_on_raw_columns(make, part, unit, device):
    y, truth = np.float32(Y * unit), TEST[1].astype(float) * unit
    model = fitted(lambda: initialised(make, part), batches_of(y=y), 5, device=device)
    assert r2(model, y=truth) > 0.85


@pytest.mark.parametrize("rule", ["xavier_uniform_", "normal_", "trunc_normal_", "orthogonal_"])
@pytest.mark.parametrize("is_trained", [False, True])
def test_the_values_of_nn_init_are_initial_in_every_layer(rule, is_trained):
    def make():
        model = fitted(Joined, batches_of(X / [9, 9, 9, 9, 1], -Y)) if is_trained else Joined()
        for layer in model.body[0], model.body[2]:
            getattr(nn.init, rule)(layer.weight)
            nn.init.zeros_(layer.bias)
        return model

    assert r2(fitted(make)) > 0.8


def test_a_written_bias_leaves_the_weights_initial():
    def make():
        model = network()
        by_copy(model[0].bias, np.zeros((1, 16), "f4"))
        by_copy(model[2].bias, np.float32([[Y.mean()]]))
        return model

    assert r2(fitted(make)) > 0.85


def test_a_written_classifier_with_large_logits_is_kept():
    """The weights are those of the true densities."""
    random = np.random.default_rng(0)
    centres, y = 9 * random.normal(size=(3, 5)), np.arange(300) % 3
    x, model = np.float32(centres[y] + 2 * random.normal(size=(300, 5))), nn.Linear(5, 3)
    by_copy(model.weight, np.float32(centres.T / 4))
    by_copy(model.bias, np.float32([-(centres**2).sum(1) / 8]))
    before = outputs(model, x)
    fitted(lambda: model, batches_of(x[:32], np.float32(y[:32])), 1, nn.CrossEntropy())
    assert before.std() > 10
    np.testing.assert_allclose(outputs(model, x), before, atol=0.1)


def test_two_rows_with_similar_targets_do_not_make_a_written_solution_initial():
    model = nn.Linear(2, 1)
    by_copy(model.weight, np.float32([[0.6], [0.6]]))
    by_copy(model.bias, np.float32([[0]]))
    fitted(lambda: model, [(np.float32([[1, 0], [0, -1]]), np.float32([[0.01], [-0.01]]))], 1)
    np.testing.assert_allclose(model.weight.data(), [0.6, 0.6], atol=0.01)


@pytest.mark.parametrize(
    "damage",
    [
        lambda inputs: inputs.update(rows=-1),
        lambda inputs: inputs.update(mass=0),
        lambda inputs: inputs.update(values="AAAA"),
        lambda inputs: inputs.update(values="A" * 64),  # three columns
        lambda inputs: inputs.update(values="/" * 107 + "="),  # NaN
        lambda inputs: inputs.pop("values"),
    ],
)
def test_damaged_statistics_are_refused(damage, tmp_path):
    fitted(line, epochs=1).save(path := tmp_path / "model")
    data = path.read_bytes()
    end = 8 + struct.unpack("<Q", data[:8])[0]
    header = json.loads(data[8:end])
    coordinates = json.loads(header["__metadata__"]["coordinates"])
    damage(coordinates["linear::weight"]["inputs"])
    header["__metadata__"]["coordinates"] = json.dumps(coordinates)
    text = json.dumps(header).encode()
    path.write_bytes(struct.pack("<Q", len(text)) + text + data[end:])
    with pytest.raises(st.FormatError, match="metadata 'coordinates'"):
        nn.open(path)
