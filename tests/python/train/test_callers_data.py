"""A model or a loss may overwrite the tensors that the library gives it."""

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn


def by_operator(x):
    x /= 255


def by_array(x):
    np.asarray(x)[:] /= 255


class Scaled(nn.Module):
    def __init__(self, divide):
        super().__init__()
        self.divide, self.head = divide, nn.Linear(4, 1)

    def forward(self, x):
        self.divide(x)
        return self.head(x)


def shifted_error(prediction, target):
    target -= 1
    return nn.MSELoss()(prediction, target)


@pytest.mark.parametrize("rows", [3, 5000])
@pytest.mark.parametrize("holder", [np.asarray, st.Tensor])
@pytest.mark.parametrize("divide", [by_operator, by_array])
def test_the_data_stay_as_they_were(divide, holder, rows):
    x, y = holder(np.full((rows, 4), 255, "f4")), holder(np.ones((rows, 1), "f4"))
    model, trainer = Scaled(divide), st.ModuleTrainer()
    trainer.fit(model, shifted_error, [(x, y)], 2, [(x, y)], progress=False)
    output = model.head(st.ones(1, 4)).item()
    for given in x, [(st.from_numpy(x) if holder is np.asarray else x, y)]:
        np.testing.assert_allclose(st.predict(model, given).outputs, output, atol=1e-6)
    stats = trainer.evaluate(model, shifted_error, [(x, y)])
    assert stats.mean_loss == pytest.approx(output**2, rel=1e-3, abs=1e-9)
    assert (np.asarray(x) == 255).all() and (np.asarray(y) == 1).all()


def test_a_model_that_only_reads_gets_no_copy():
    """A write to the caller's array amid the call shows in the model's input."""
    x = np.zeros((3, 4), "f4")

    def read(given):
        x[:] = 7
        return 1 * given

    assert st.predict(nn.Lambda(read), x).outputs.tolist() == [[7] * 4] * 3
