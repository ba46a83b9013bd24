"""The trainer warns if most rows that a hyperbolic layer gets are clipped at the rim."""

import warnings

import pytest

import spiraltorch as st
from spiraltorch import nn

CURVATURE, DIM, ROWS = -0.25, 3, 10
BALL, HYPERBOLOID = st.PoincareBall(CURVATURE), st.Lorentz(CURVATURE)
FORMS = {
    "PoincareLinear": lambda: (BALL.expmap0, nn.PoincareLinear(DIM, 2, CURVATURE)),
    "PoincareFC": lambda: (BALL.expmap0, nn.PoincareFC(DIM, 2, CURVATURE)),
    "PoincareMLR": lambda: (BALL.expmap0, nn.PoincareMLR(DIM, 2, CURVATURE)),
    "PoincareBatchNorm": lambda: (BALL.expmap0, nn.PoincareBatchNorm(DIM, CURVATURE)),
    "LorentzMLR": lambda: (BALL.expmap0, BALL.to_lorentz, nn.LorentzMLR(DIM, 2, CURVATURE)),
    "LorentzLinear": lambda: (
        HYPERBOLOID.lift,
        HYPERBOLOID.expmap0,
        nn.LorentzLinear(DIM, 2, CURVATURE),
    ),
}


def warnings_of(model, far, loop="train_epoch"):
    """A tangent vector of length 100 is beyond both limits, and one of length 8 within them."""
    x = st.Tensor([[100.0 if row < far else 8.0, 0.1 * row, 0.0] for row in range(ROWS)])
    trainer = st.ModuleTrainer(optimizer=st.optim.SGD(model.parameters(), 1e-30))
    arguments = model, lambda output, _: output.tanh().mean(), [(x, st.Tensor(ROWS, 1))]
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        trainer.fit(*arguments, 1, progress=False) if loop == "fit" else trainer.train_epoch(
            *arguments
        )
    return [str(one.message) for one in caught if "clipped at the rim" in str(one.message)]


@pytest.mark.parametrize("loop", ["fit", "train_epoch"])
@pytest.mark.parametrize("name", FORMS)
def test_it_warns_if_more_than_half_of_the_rows_are_clipped(name, loop):
    assert not warnings_of(nn.Sequential(*FORMS[name]()), ROWS // 2, loop)
    (message,) = warnings_of(nn.Sequential(*FORMS[name]()), ROWS // 2 + 1, loop)
    assert f"most rows that {name} got" in message


def test_a_layer_in_a_forward_of_the_user_counts():
    class Own(nn.Module):
        def __init__(self):
            super().__init__()
            self.head = nn.PoincareMLR(DIM, 2, CURVATURE)

        def forward(self, x):
            return self.head(BALL.expmap0(x))

    assert len(warnings_of(Own(), ROWS)) == 1


def test_large_targets_alone_give_no_warning():
    session = st.SpiralSession(device="cpu", hyper_learning_rate=1e-4)
    model = session.prepare_module(nn.Sequential(st.PoincareBall().expmap0, nn.PoincareMLR(DIM, 1)))
    batches = [(st.Tensor.randn(ROWS, DIM, seed=0), st.Tensor.full(ROWS, 1, 200))]
    assert session.trainer().train_epoch(model, nn.Huber(), batches).batches == 1


@pytest.mark.parametrize("weights", [(), (st.Tensor.ones(ROWS, 1),)], ids=["plain", "weighted"])
def test_the_prediction_of_a_distance_loss_counts(weights):
    def train(far):
        x = st.Tensor([[100.0 if row < far else 8.0, 0.1 * row, 0.0] for row in range(ROWS)])
        model = nn.Sequential(nn.Linear(DIM, DIM), BALL.expmap0)
        model[0].load_state_dict(
            {"linear::weight": st.Tensor.eye(DIM), "linear::bias": st.Tensor(1, DIM)}
        )
        trainer = st.ModuleTrainer(optimizer=st.optim.Adam(model.parameters()))
        batches = [(x, st.Tensor(ROWS, DIM), *weights)]
        trainer.train_epoch(model, nn.PoincareDistanceLoss(CURVATURE), batches)

    train(ROWS // 2)
    with pytest.warns(st.ModelWarning, match="most rows that PoincareDistanceLoss got"):
        train(ROWS // 2 + 1)
