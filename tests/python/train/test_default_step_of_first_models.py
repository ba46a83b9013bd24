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
