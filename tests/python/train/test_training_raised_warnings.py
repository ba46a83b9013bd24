"""A fit that a warning has ended can be resumed, like one that Ctrl-C has ended."""

import warnings

import pytest

import spiraltorch as st
from spiraltorch import nn, optim

EPOCHS = 3


def with_incomplete_optimizer():
    model = nn.Sequential(nn.Linear(3, 3), nn.Linear(3, 1))
    return model, {"optimizer": optim.Adam(model[0].parameters(), lr=0.05)}


def with_captured_layer():
    captured = nn.Linear(3, 1)
    return nn.Sequential(nn.Linear(3, 3), lambda x: captured(x)), {}


def with_clipped_rows():
    ball = st.PoincareBall()
    model = nn.Sequential(lambda x: ball.expmap0(100 * x), nn.PoincareMLR(3, 1))
    return model, {"optimizer": optim.Adam(model.parameters(), lr=0.05)}


def diverging():
    return nn.Linear(3, 1), {"fallback_learning_rate": 2.0}


def set_up(build, interval):
    st.manual_seed(0)
    x = st.Tensor.randn(64, 3)
    batches = st.dataset.from_tensors(x, x[:, :1] + 1).shuffle(0).batched(8)
    model, options = build()
    scheduler = optim.StepLR(1, 0.97, interval=interval)
    trainer = st.ModuleTrainer(scheduler=scheduler, device="cpu", **options)

    def fit():
        return trainer.fit(model, nn.MeanSquaredError(), batches, EPOCHS, progress=False)

    return model, trainer, fit


@pytest.mark.parametrize("interval", ["step", "epoch"])
@pytest.mark.parametrize(
    "build",
    [with_incomplete_optimizer, with_captured_layer, with_clipped_rows, diverging],
)
def test_resumed_fit_equals_uninterrupted_fit(build, interval, tmp_path):
    model, trainer, fit = set_up(build, interval)
    with warnings.catch_warnings():
        warnings.simplefilter("error", st.ModelWarning)
        with pytest.raises(st.ModelWarning):
            fit()
    trainer.checkpoint(tmp_path / "half.safetensors")

    with warnings.catch_warnings():
        warnings.simplefilter("ignore", st.ModelWarning)
        trainer.resume(tmp_path / "half.safetensors", model)
        fit()
        expected, other_trainer, other_fit = set_up(build, interval)
        other_fit()

    assert (trainer.epoch, trainer.step) == (other_trainer.epoch, other_trainer.step)
    assert [p.tolist() for p in model.parameters()] == [p.tolist() for p in expected.parameters()]
