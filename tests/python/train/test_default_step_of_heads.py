"""The default step sets the buffers by which a `HyperbolicHead` scales its inputs and outputs."""

import copy
import pickle

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn

pytestmark = pytest.mark.filterwarnings("error")
MSE = nn.MeanSquaredError()
Z = np.random.default_rng(0).uniform(-1, 1, size=(400, 3))
X = np.float32(Z * [0.01, 3, 500] + [1, 20, 2000])
Y = np.float32(5e4 + 1e3 * Z.sum(1, keepdims=True))


def alone():
    return nn.HyperbolicHead(3, 1)


def behind_layers():
    return nn.Sequential(nn.Linear(3, 8), nn.Tanh(), nn.HyperbolicHead(8, 1))


def batches_of(x=X, y=Y):
    return st.dataset.from_tensors(x, y).batched(40)


def fitted(make, epochs=10, loss=MSE, y=Y, **options):
    st.manual_seed(0)
    model = make()
    st.ModuleTrainer().fit(model, loss, batches_of(y=y), epochs, progress=False, **options)
    return model


def scaling(model):
    return [buffer.data() for _, buffer in model.named_buffers()]


def test_the_buffers_are_the_means_and_deviations_and_the_forward_pass_applies_them():
    head, twin = fitted(alone), alone()
    x, y = np.float64(X), np.float64(Y)
    for found, expected in zip(
        scaling(head), (x.mean(0), x.std(0), y.mean(), y.std()), strict=True
    ):
        np.testing.assert_allclose(found, expected, rtol=1e-3)

    twin.load_state_dict({name: np.float32(p.tolist()) for name, p in head.named_parameters()})
    expected = twin(np.float32((x - x.mean(0)) / x.std(0))).detach().numpy() * y.std() + y.mean()
    np.testing.assert_allclose(head(X).detach().numpy(), expected, atol=1e-3 * y.std())


@pytest.mark.parametrize("make", [alone, behind_layers])
@pytest.mark.parametrize("loss", [MSE, nn.Huber()], ids=repr)
def test_a_head_fits_raw_columns_and_targets(make, loss):
    assert np.mean((fitted(make, loss=loss)(X).detach().numpy() - Y) ** 2) < 0.1 * Y.var()


def test_a_classifier_behind_trained_layers_keeps_neutral_buffers():
    model = fitted(behind_layers, 1, nn.BinaryCrossEntropy(), np.float32(Y > 5e4))
    assert scaling(model) == scaling(behind_layers())


def test_a_later_fit_keeps_the_buffers():
    head = fitted(alone)
    before = scaling(head)
    st.ModuleTrainer().fit(head, MSE, batches_of(X[:80], Y[:80] + 100), 2, progress=False)
    assert scaling(head) == before


def into_new(load):
    def store(model, make, path):
        model.save(path)
        load(other := make(), model, path)
        return other

    return store


WAYS = {
    "open": lambda model, _, path: (model.save(path), nn.open(path))[1],
    "load": into_new(lambda other, _, path: other.load(path)),
    "state": into_new(lambda other, model, _: other.load_state_dict(model.state_dict())),
    "arrays": into_new(
        lambda other, model, _: other.load_state_dict(
            {name: np.float32(value.tolist()) for name, value in model.state_dict().items()}
        )
    ),
    "copy": lambda model, *_: copy.deepcopy(model),
    "pickle": lambda model, *_: pickle.loads(pickle.dumps(model)),
}


@pytest.mark.parametrize("make", [alone, behind_layers])
@pytest.mark.parametrize("way", WAYS)
def test_the_buffers_survive_every_way_of_storing(make, way, tmp_path):
    model = fitted(make, 1)
    assert WAYS[way](model, make, tmp_path / "model")(X).data() == model(X).data()


def test_a_head_loads_at_another_position_with_its_buffers():
    model = fitted(lambda: nn.Sequential(alone()), 1)
    other = nn.Sequential(nn.Dropout(0.0), alone())
    other.load_state_dict(model.state_dict(), strict=False)
    assert other(X).data() == model(X).data()


@pytest.mark.parametrize("is_trained_target", [False, True])
def test_parameters_without_their_scaling_are_refused(is_trained_target):
    trained, new = fitted(alone, 1), alone()
    source, target = (new, trained) if is_trained_target else (trained, new)
    before = target(X).data()
    with pytest.raises(st.InvalidArgument, match="input_mean' is missing"):
        target.load_state_dict(dict(source.named_parameters()))
    assert target(X).data() == before


@pytest.mark.parametrize("make", [alone, behind_layers])
@pytest.mark.parametrize("step", [3, 35])
def test_resuming_gives_the_same_bits(make, step, tmp_path):
    class Stores:
        def on_batch_end(self, state):
            if state.trainer.step == step:
                state.trainer.checkpoint(tmp_path / "run")

    model, other, trainer = fitted(make, 4, callbacks=[Stores()]), make(), st.ModuleTrainer()
    trainer.resume(tmp_path / "run", other)
    trainer.fit(other, MSE, batches_of(), 4, progress=False)
    assert other(X).data() == model(X).data()


def test_a_failed_batch_leaves_the_buffers():
    head, trainer = alone(), st.ModuleTrainer()
    trainer.train_epoch(head, MSE, [(X[:40], Y[:40])])
    before = scaling(head)
    with pytest.raises(st.Error, match="finite"):
        trainer.train_epoch(head, MSE, [(X * 9, Y * np.float32("nan"))])
    assert scaling(head) == before
