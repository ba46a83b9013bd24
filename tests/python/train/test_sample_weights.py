"""Sample weights mean the same at every batch size."""

from collections.abc import Callable
from pathlib import Path
from typing import Any

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn, optim

ROWS = 200
TARGETS = 1.0 * (np.arange(ROWS)[:, None] % 50 == 7)
WEIGHTS = 1 + 48 * TARGETS
MEAN = float(np.average(TARGETS, weights=WEIGHTS))
SOURCES: dict[str, Callable[[Any], Any]] = {
    "loader": lambda batches: batches,
    "list": list,
    "map": lambda batches: batches.map_batches(lambda x, y: (x, y, 1000 + 48_000 * y)),
}


def rows(unit: float = 1.0) -> Any:
    return st.dataset.from_tensors(np.zeros((ROWS, 1)), TARGETS, weights=unit * WEIGHTS)


def constant_model(rate: float) -> tuple[nn.Linear, st.ModuleTrainer]:
    model = nn.Linear(1, 1, init="zeros")
    return model, st.ModuleTrainer(optimizer=optim.SGD(model.parameters(), lr=rate))


def bias(model: nn.Linear) -> float:
    return model.parameters()[1].item()


@pytest.mark.parametrize("unit", [1e-3, 1.0, 1e4])
@pytest.mark.parametrize("batch", [1, 32, ROWS])
def test_a_step_divides_by_the_mean_weight_of_the_loader(batch: int, unit: float) -> None:
    expected = 0.0
    for first in range(0, ROWS, batch):
        weights, targets = WEIGHTS[first : first + batch], TARGETS[first : first + batch]
        expected -= 0.01 * np.mean(2 * weights * (expected - targets)) / WEIGHTS.mean()
    model, trainer = constant_model(0.01)
    trainer.train_epoch(model, nn.MeanSquaredError(), rows(unit).batched(batch))
    assert bias(model) == pytest.approx(expected, rel=1e-5)


@pytest.mark.parametrize("source", SOURCES)
@pytest.mark.parametrize("batch", [1, 8, 40])
def test_a_constant_learns_the_weighted_mean(batch: int, source: str) -> None:
    model, trainer = constant_model(2e-4 * batch)
    batches = SOURCES[source](rows().batched(batch))
    trainer.fit(model, nn.MeanSquaredError(), batches, 80, progress=False)
    assert bias(model) == pytest.approx(MEAN, abs=0.015)


@pytest.mark.parametrize("batch", [1, 8, 40])
def test_the_default_step_keeps_the_weight_of_rare_rows(batch: int) -> None:
    """It shortens long steps, so it only nears the weighted mean. The plain mean is 0.02."""
    st.manual_seed(0)
    x, model, trainer = st.randn(ROWS, 1), nn.Linear(1, 1), st.ModuleTrainer()
    batches = st.dataset.from_tensors(x, TARGETS, weights=WEIGHTS).shuffle(0).batched(batch)
    means = []
    for _ in range(60):
        trainer.train_epoch(model, nn.MeanSquaredError(), batches)
        means.append(np.average(model(x).detach().numpy(), weights=WEIGHTS))
    assert np.mean(means[20:]) == pytest.approx(MEAN, abs=0.3)


@pytest.mark.parametrize("source", SOURCES)
def test_a_checkpoint_after_an_error_resumes_exactly(source: str, tmp_path: Path) -> None:
    """The failed batch has drawn masks, and earlier batches have given a mean weight."""
    data = st.dataset.from_tensors(st.randn(ROWS, 4, seed=1), TARGETS, weights=WEIGHTS)

    def run(error_at: int | None = None, resumes: bool = False) -> list[Any]:
        st.manual_seed(0)
        model = nn.Sequential(nn.Linear(4, 16), nn.Dropout(0.3), nn.Linear(16, 1))
        trainer = st.ModuleTrainer(optimizer=optim.SGD(model.parameters(), lr=0.01))

        def loss(outputs: st.Tensor, targets: st.Tensor, weights: st.Tensor) -> st.Tensor:
            calls.append(None)
            if len(calls) == error_at:
                raise MemoryError
            return ((outputs.flatten() - targets.flatten()) ** 2 * weights).sum() / weights.sum()

        calls: list[None] = []
        if resumes:
            trainer.resume(tmp_path / "run", model)
        try:
            trainer.fit(model, loss, SOURCES[source](data.batched(40)), 3, progress=False)
        except MemoryError:
            trainer.checkpoint(tmp_path / "run")
        return [parameter.tolist() for parameter in model.parameters()]

    assert run(error_at=8) != run()
    assert run(resumes=True) == run()
