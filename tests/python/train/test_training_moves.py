"""A model that `prepare_module` brings to the CPU and back trains like one that stayed."""

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn, optim

MSE = nn.MeanSquaredError()
BATCHES = [(st.Tensor(2, 2, [1, 2, -1, 0.5]), st.Tensor(2, 1, [3, -2]))] * 4
OPTIMIZERS = {
    "AdamW": lambda parameters: optim.AdamW(parameters, lr=0.05),
    "lazy Adam": lambda parameters: optim.Adam(parameters, lr=0.05, lazy=True),
    "momentum": lambda parameters: optim.SGD(parameters, lr=0.05, momentum=0.9),
    "decay": lambda parameters: optim.SGD(parameters, lr=0.05, weight_decay=0.1),
}


class TwoHeads(nn.Module):
    def __init__(self):
        super().__init__()
        self.heads = nn.ModuleList([nn.Linear(2, 1), nn.Linear(2, 1)])
        self.active = 0

    def forward(self, x):
        return self.heads[self.active](x)


def visit_the_cpu(model, session):
    st.SpiralSession(device="cpu").prepare_module(model)
    session.prepare_module(model)


def weights(model):
    return np.concatenate([parameter.data() for parameter in model.parameters()])


@pytest.mark.parametrize("name", OPTIMIZERS)
def test_an_optimizer_skips_a_parameter_whose_tape_is_empty(name, device):
    def train(moves):
        session = st.SpiralSession(device=device, seed=0)
        with session:
            model = TwoHeads()
        trainer = session.trainer(OPTIMIZERS[name](model.parameters()))
        trainer.train_epoch(model, MSE, BATCHES)
        if moves:
            visit_the_cpu(model, session)

        before, model.active = weights(model.heads[0]), 1
        trainer.train_epoch(model, MSE, BATCHES)
        np.testing.assert_array_equal(weights(model.heads[0]), before)

        model.active = 0
        trainer.train_epoch(model, MSE, BATCHES)
        return weights(model)

    np.testing.assert_allclose(train(moves=True), train(moves=False), atol=1e-5)


@pytest.mark.parametrize("interval", ["epoch", "step"])
def test_a_schedule_follows_tapes_that_a_callback_replaces(interval, device):
    def train(moves):
        session = st.SpiralSession(device=device, seed=0)
        model = session.prepare_module(nn.Linear(2, 1))

        class Visit:
            def on_batch_end(self, state):
                if moves:
                    visit_the_cpu(model, session)

        trainer = session.trainer(scheduler=optim.StepLR(1, 0.5, interval=interval))
        trainer.fit(model, MSE, BATCHES, 3, callbacks=[Visit()], progress=False)
        return [*weights(model), trainer.last_stats.learning_rate]

    np.testing.assert_allclose(train(moves=True), train(moves=False), atol=1e-6)
