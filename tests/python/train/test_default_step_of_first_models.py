"""The default step treats a model like an equivalent one that is written in another way."""

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn

pytestmark = pytest.mark.filterwarnings("error")
MSE = nn.MeanSquaredError()


def fit(model, x, y, epochs, rows=32, loss=MSE, weights=None, **options):
    batches = st.dataset.from_tensors(np.float32(x), np.float32(y), weights=weights).batched(rows)
    trainer = st.SpiralSession(**{"device": "cpu"} | options).trainer()
    trainer.fit(model, loss, batches, epochs, progress=False)
    return model


def outputs(model, x):
    return np.array(model(st.tensor(np.float32(x))).tolist())


def r2(model, x, y):
    return 1 - np.mean((outputs(model, x) - y) ** 2) / y.var()


@pytest.mark.parametrize(
    "make",
    [
        lambda: nn.Linear(3, 1),
        lambda: nn.Sequential(nn.Linear(3, 8), nn.Tanh(), nn.Linear(8, 1)),
        lambda: nn.HyperbolicHead(3, 1),
    ],
)
def test_a_further_fit_at_a_tiny_rate_keeps_a_model_that_saw_few_rows(make):
    st.manual_seed(0)
    x = np.random.default_rng(0).normal(50, 10, (50, 3))
    y = x @ [[1], [2], [-1]]
    model = fit(make(), x, y, 10, 8)
    before = outputs(model, x)
    fit(model, x + np.array([60, 0, 0]), y + 60, 1, 8, hyper_learning_rate=1e-9)
    np.testing.assert_allclose(outputs(model, x), before, atol=1e-4 * y.std())


def zero_table():
    table = nn.Embedding(20, 8)
    nn.init.zeros_(table.weight)
    return table


def table_of_points():
    return nn.Sequential(nn.PoincareEmbedding(20, 8), st.PoincareBall().logmap0)


@pytest.mark.parametrize("table", [zero_table, table_of_points])
@pytest.mark.parametrize("rows", [200, 1200])
@pytest.mark.parametrize("seed", range(3))
def test_full_batches_train_a_network_on_a_table_that_begins_near_zero(table, rows, seed):
    """Each category has one target, so the best R² is 1."""
    st.manual_seed(seed)
    x = np.arange(rows).reshape(-1, 1) % 20
    y = np.random.default_rng(seed).normal(size=20)[x]
    model = nn.Sequential(table(), nn.Flatten(), nn.Linear(8, 16), nn.Tanh(), nn.Linear(16, 1))
    assert r2(fit(model, x, y, 100, rows), x, y) > 0.97


def series(outputs):
    """Returns sequences of raw columns, and raw targets of very different sizes for each token."""
    z = np.random.default_rng(0).normal(size=(130, 4, 3))
    y = z[..., :outputs] * [300, 0.1][:outputs] + [5500, -2][:outputs]
    return z * [2, 50, 1] + [10, 300, 0], y


def network(last, ending=lambda y: y):
    st.manual_seed(0)
    return nn.Sequential(nn.Linear(3, 8), nn.Tanh(), last(), ending)


def assert_same_fit(found, expected, y):
    np.testing.assert_allclose(*((one - y) / y.std((0, 1)) for one in (found, expected)), atol=0.01)


RESHAPES = {
    "squeeze": (1, lambda y: y.squeeze(-1)),
    "flatten": (2, lambda y: y.reshape(y.shape[0], -1)),
    "split": (2, lambda y: y.reshape(-1, 4, 2, 1)),
}


@pytest.mark.parametrize("name", RESHAPES)
@pytest.mark.parametrize(
    ("last", "loss"),
    [
        (nn.Linear, MSE),
        (nn.Linear, nn.MeanAbsoluteError()),
        (lambda *sizes: nn.Linear(*sizes, bias=False), MSE),
        (nn.HyperbolicHead, MSE),
    ],
    ids=["squared", "absolute", "unbiased", "head"],
)
def test_a_reshaped_prediction_is_fitted_like_the_plain_one(name, loss, last):
    width, ending = RESHAPES[name]
    x, y = series(width)
    if last is nn.HyperbolicHead:
        y = series(1)[1].repeat(width, -1)  # its loss has one unit for all targets
    options = {"epochs": 2, "loss": loss}
    plain = fit(network(lambda: last(8, width)), x, y, **options)
    other = fit(network(lambda: last(8, width), ending), x, ending(y), **options)
    assert_same_fit(outputs(other, x).reshape(y.shape), outputs(plain, x), y)


@pytest.mark.parametrize("name", RESHAPES)
def test_targets_without_weight_do_not_scale_a_reshaped_prediction(name):
    width, ending = RESHAPES[name]
    x, y = series(width)
    weights = np.float32(np.arange(len(x)) % 3)

    def run(y):
        model = network(lambda: nn.Linear(8, width), ending)
        return outputs(fit(model, x, ending(y), 2, weights=weights), x).reshape(y.shape)

    assert_same_fit(run(np.where(weights[:, None, None] > 0, y, 1e6)), run(y), y)


SELECTIONS = {
    "token": (2, lambda y: y[:, -1]),
    "token and squeeze": (1, lambda y: y[:, -1].squeeze(-1)),
    "column": (2, lambda y: y[..., 0]),
}


@pytest.mark.parametrize("name", SELECTIONS)
def test_a_selected_prediction_reaches_raw_targets(name):
    """The targets are linear in the inputs, so the best R² is 1."""
    width, ending = SELECTIONS[name]
    x, y = series(width)
    model = fit(network(lambda: nn.Linear(8, width), ending), x, ending(y), 30)
    errors = outputs(model, x) - ending(y)
    assert np.all(np.mean(errors**2, 0) < 0.1 * ending(y).var(0))


def test_a_transposed_prediction_does_not_get_the_scales_of_other_targets():
    x, y = series(2)
    y = (y - y.mean((0, 1))) / y.std((0, 1)) + [5000, 5005]
    model = network(lambda: nn.Linear(8, 2), lambda y: y.transpose(1, 2))
    assert r2(fit(model, x, y.swapaxes(1, 2), 30), x, y.swapaxes(1, 2)) > 0.97


class WithSecondHead(nn.Module):
    def __init__(self):
        super().__init__()
        self.first, self.second = nn.Linear(3, 1), nn.Linear(3, 1)

    def forward(self, x):
        prediction = self.first(x).squeeze(-1)
        self.kept = self.second(x)
        return prediction


def test_a_layer_that_is_called_later_is_not_taken_for_the_exit():
    x, y = series(1)
    assert r2(fit(WithSecondHead(), x, y[..., 0], 30), x, y[..., 0]) > 0.99


def with_selection(name):
    width, ending = SELECTIONS[name]
    x, y = series(width)
    return network(lambda: nn.Linear(8, width), ending), x, ending(y)


@pytest.mark.parametrize("name", SELECTIONS)
@pytest.mark.parametrize("step", [1, 5, 17])
def test_a_fit_of_a_selected_prediction_resumes_exactly(name, step, tmp_path):
    class Stores:
        def on_batch_end(self, state):
            if state.trainer.step == step:
                state.trainer.checkpoint(tmp_path / "run")

    (model, x, y), other = with_selection(name), with_selection(name)[0]
    batches, loss = st.dataset.from_tensors(x, y).batched(32), nn.Huber()
    st.ModuleTrainer().fit(model, loss, batches, 5, callbacks=[Stores()], progress=False)
    (trainer := st.ModuleTrainer()).resume(tmp_path / "run", other)
    trainer.fit(other, loss, batches, 5, progress=False)
    assert outputs(other, x).tolist() == outputs(model, x).tolist()


@pytest.mark.parametrize("name", SELECTIONS)
def test_a_gpu_fits_a_selected_prediction_like_the_cpu(wgpu, name):
    def run(device):
        model, x, y = with_selection(name)
        st.SpiralSession(device).prepare_module(model)
        return outputs(fit(model, x, y, 1, device=device), x) / y.std(0)

    np.testing.assert_allclose(run(wgpu), run("cpu"), atol=0.01)


@pytest.mark.parametrize("options", [{"kernel_size": 3}, {"kernel_size": 1, "padding": "same"}])
def test_the_offsets_of_channels_do_not_matter_to_a_convolution_without_padding(options):
    def run(x):
        st.manual_seed(0)
        first = nn.Conv1d(3, 8, **options)
        model = nn.Sequential(first, nn.Tanh(), nn.MeanPooling(), nn.Linear(8, 1))
        return outputs(fit(model, x, y, 5), x)

    x = np.random.default_rng(0).normal(size=(130, 6, 3))
    y = x[:, 2:4].sum((1, 2)).reshape(-1, 1)
    np.testing.assert_allclose(run(x + np.array([10, -200, 0])), run(x), atol=0.01 * y.std())


def test_a_padded_convolution_learns_from_channels_with_offsets():
    """The targets are linear in the inputs, so the best R² is 1. One channel is constant."""
    st.manual_seed(0)
    z = np.random.default_rng(0).normal(size=(600, 32, 2))
    x, y = z * [1, 0] + [20, 255], z[..., :1] - np.pad(z[:, :-1, :1], [(0, 0), (1, 0), (0, 0)])
    model = nn.Sequential(nn.Conv1d(2, 16, 3, padding=1), nn.ReLU(), nn.Linear(16, 1))
    assert r2(fit(model, x, y, 5), x, y) > 0.95


@pytest.mark.parametrize("epochs", [1, 2, 3])
def test_a_further_fit_keeps_a_loaded_regression_with_large_hidden_values(epochs):
    """The weights are the true ones, whose R² is 0.99."""
    random = np.random.default_rng(0)
    x = random.normal(300, 10, (320, 2))
    y = x[:, :1] + random.normal(0, 1, (320, 1))
    model = nn.Sequential(nn.Linear(2, 2), nn.ReLU(), nn.Linear(2, 1))
    values = np.eye(2), [[0, 0]], [[1], [0]], [[0]]
    model.load_state_dict(dict(zip(model.state_dict(), map(np.float32, values), strict=True)))
    assert r2(fit(model, x, y, epochs), x, y) > 0.95


@pytest.mark.parametrize("loss", [MSE, nn.MeanAbsoluteError()], ids=repr)
@pytest.mark.parametrize("size", [1, 3])
def test_the_units_of_a_last_convolutions_targets_do_not_matter(size, loss):
    def run(y):
        model = network(lambda: nn.Conv1d(8, 2, size, padding="same"))
        return outputs(fit(model, x, y, 3, loss=loss), x)

    x, y = series(2)
    mean, deviation = y.mean((0, 1)), y.std((0, 1))
    y = (y - mean) / deviation
    assert_same_fit((run(y * 300 + [5500, -900]) - [5500, -900]) / 300, run(y), y)


def test_a_gpu_fits_a_last_convolution_like_the_cpu(wgpu):
    def run(device):
        st.manual_seed(0)
        model = nn.Sequential(nn.Conv1d(3, 8, 1), nn.Tanh(), nn.Conv1d(8, 2, 3, padding=1))
        st.SpiralSession(device).prepare_module(model)
        return outputs(fit(model, x, y, 1, device=device), x)

    x, y = series(2)
    assert_same_fit(run(wgpu), run("cpu"), y)
