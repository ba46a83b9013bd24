"""Rules that hold for every loss and mode: of weights, of means, and of resumed runs."""

import numpy as np
import pytest
from scipy.special import log_softmax
from sklearn.metrics import confusion_matrix
from sklearn.utils.class_weight import compute_class_weight

import spiraltorch as st
from spiraltorch import nn, optim

RNG = np.random.default_rng(0)
ROWS = 24


def tensor(values):
    return st.Tensor.from_array(np.atleast_2d(np.asarray(values, np.float32)))


X = RNG.normal(size=(ROWS, 4))
NUMBERS, SHARES = RNG.normal(size=(ROWS, 3)), RNG.dirichlet(np.ones(3), ROWS)
CLASSES = np.repeat([0, 1, 2], [14, 6, 4])[:, None]  # sorted, so that batches have one class
PADDED = np.where(np.arange(ROWS)[:, None] < 5, -100, CLASSES)
WEIGHTS = RNG.uniform(0.1, 3, (ROWS, 1))
LOSSES = {
    "squared": (nn.MeanSquaredError, NUMBERS),
    "absolute": (nn.MeanAbsoluteError, NUMBERS),
    "huber": (nn.Huber, NUMBERS),
    "binary": (nn.BinaryCrossEntropy, SHARES),
    "hyperbolic": (lambda: nn.HyperbolicCrossEntropy(-1.0), SHARES),
    "entropy": (nn.CrossEntropy, CLASSES),
    "class weights": (lambda: nn.CrossEntropy([0.5, 2, 9]), CLASSES),
    "a class of weight 0": (lambda: nn.CrossEntropy([0, 2, 9]), CLASSES),
    "smoothing": (lambda: nn.CrossEntropy([0.5, 2, 9], 0.1), CLASSES),
    "probabilities": (lambda: nn.CrossEntropy([0.5, 2, 9]), SHARES),
    "ignored": (lambda: nn.CrossEntropy([0.5, 2, 9], ignore_index=-100), PADDED),
}
EACH_LOSS = pytest.mark.parametrize("name", LOSSES)


def batches(size, *columns):
    return [
        tuple(tensor(c[i : i + size]) for c in columns) for i in range(0, len(columns[0]), size)
    ]


def linear():
    st.manual_seed(0)
    return nn.Linear(4, 3)


def parameters(module):
    return np.concatenate([p.numpy().ravel() for p in module.parameters()])


@EACH_LOSS
@pytest.mark.parametrize("weights", [(), (WEIGHTS,)], ids=["plain", "weighted"])
def test_a_mean_does_not_depend_on_the_batch_size(name, weights):
    make, y = LOSSES[name]
    net = linear()
    output = net(tensor(X)).detach()
    whole = make().weighted(output, tensor(y), tensor(*weights or [np.ones((ROWS, 1))]))[0].item()
    trainer = st.ModuleTrainer(optimizer=optim.SGD(net.parameters(), lr=1e-12))
    for size in (1, 5, ROWS):
        for run in (trainer.evaluate, trainer.train_epoch):
            assert run(net, make(), batches(size, X, y, *weights)).mean_loss == pytest.approx(
                whole, 1e-5
            )


def test_the_class_weighted_mean_is_that_of_the_formula():
    net, weights = linear(), np.array([0.5, 2, 9])
    losses = -np.take_along_axis(log_softmax(net(tensor(X)).detach().numpy(), 1), CLASSES, 1)
    stats = st.ModuleTrainer().evaluate(net, nn.CrossEntropy(list(weights)), batches(2, X, CLASSES))
    assert stats.mean_loss == pytest.approx(np.average(losses, weights=weights[CLASSES]), 1e-5)


@EACH_LOSS
def test_rows_of_weight_0_change_nothing(name):
    make, y = LOSSES[name]

    def run(x, y, weights):
        net = linear()
        trainer = st.ModuleTrainer(optimizer=optim.SGD(net.parameters(), lr=0.1))
        trained = trainer.train_epoch(net, make(), batches(len(x), x, y, weights))
        tested = trainer.evaluate(net, make(), batches(ROWS, x, y, weights))
        return [trained.mean_loss, tested.mean_loss, tested.average_loss, *parameters(net)]

    more = run(np.r_[X, 50 * X], np.r_[y, y[::-1]], np.r_[WEIGHTS, 0 * WEIGHTS])
    np.testing.assert_allclose(more, run(X, y, WEIGHTS), rtol=1e-5, atol=1e-7)


@EACH_LOSS
@pytest.mark.parametrize("tapes", [False, True], ids=["adam", "tapes"])
def test_a_resume_at_any_batch_equals_an_uninterrupted_run(tmp_path, name, tapes):
    make, y = LOSSES[name]
    saved = []

    class Save:
        def on_batch_end(self, state):
            saved.append(tmp_path / str(len(saved)))
            state.trainer.checkpoint(saved[-1])

    def noisy(row, target):
        return row + st.Tensor.randn(1, 4) * 0.1, target

    def fit(checkpoint=None, callbacks=()):
        st.manual_seed(0)
        net = nn.Sequential(nn.Linear(4, 8), nn.Dropout(0.2), nn.Linear(8, 3))
        if tapes:
            st.SpiralSession(device="cpu").prepare_module(net)
        trainer = st.ModuleTrainer(optimizer=None if tapes else optim.Adam(net.parameters()))
        loader = st.dataset.from_tensors(tensor(X), tensor(y)).map(noisy).shuffle(1).batched(7)
        if checkpoint:
            trainer.resume(checkpoint, net)
        trainer.fit(net, make(), loader, 2, progress=False, callbacks=callbacks)
        return [*parameters(net), trainer.last_stats.mean_loss, trainer.last_stats.average_loss]

    whole = fit(callbacks=[Save()])
    assert len(saved) == 8 and all(fit(checkpoint) == whole for checkpoint in saved)


CELLS = np.arange(22)
POSITIONS = np.r_[np.linspace(0, 1, 21), 100][:, None]  # the last cell is far away
PEAKS = [np.exp(-((CELLS - at) ** 2) / 2) * (CELLS < 21) for at in (8, 12)]
MODES = {
    "geometric": ((1, 22), {}),
    "line": ((1, 22), {"mode": "transport"}),
    "grid": ((2, 11), {"mode": "transport"}),
    "positions": ((1, 22), {"mode": "transport", "positions": tensor(POSITIONS)}),
}


def barycenter(mode, densities, weights=None, **more):
    shape, options = MODES[mode]
    given = [tensor(density.reshape(shape)) for density in densities]
    result = st.z_space_barycenter(given, weights, **options, **more)
    return result["density"].numpy().ravel(), result["kl_energy"]


@pytest.mark.parametrize("mode", MODES)
@pytest.mark.parametrize("place", range(3))
@pytest.mark.parametrize("weight", [0, 1e-8])
def test_a_density_of_weight_0_changes_nothing(mode, place, weight):
    densities, weights = list(PEAKS), [1.0, 2.0]
    density, energy = barycenter(mode, densities, weights)
    densities.insert(place, 1.0 * (CELLS == 21))
    weights.insert(place, weight)
    if mode == "geometric" and weight > 0:  # however light, it has no cell in common with them
        with pytest.raises(st.InvalidArgument, match="no cell has mass"):
            barycenter(mode, densities, weights)
        return
    got = barycenter(mode, densities, weights)
    tolerance = 0.02 if weight == 0 else 0.1
    assert np.abs(got[0] - density).sum() < tolerance
    assert got[1] == pytest.approx(energy, rel=tolerance)


def test_a_remote_outlier_favours_none_of_the_others():
    given = [tensor(x.reshape(1, -1)) for x in (*PEAKS, 1.0 * (CELLS == 21))]
    coupled = {"beta_j": 1.0, "coupling": st.Tensor.ones(3, 3), "reweight": True}
    result = st.z_space_barycenter(given, **MODES["positions"][1], **coupled)
    assert result["weights"] == pytest.approx([1.5, 1.5, 0], abs=1e-6)  # by symmetry


@pytest.mark.parametrize("order", [1, -1])
def test_a_little_distant_mass_does_not_blur_the_rest(order):
    cell = np.eye(22)
    density, _ = barycenter("positions", [cell[2], 0.999 * cell[18] + 0.001 * cell[21]][::order])
    assert density[10] > 0.95  # halfway from cell 2 to cell 18


@pytest.mark.filterwarnings("error")
def test_a_checkpoint_has_the_targets_of_tapes_and_training_warns_of_them(tmp_path):
    session = st.SpiralSession(device="cpu")
    net, other = (session.prepare_module(nn.Linear(2, 2)) for _ in range(2))
    for first in (0.7, 0.4):
        path = session.barycenter([tensor([first, 1 - first]), tensor([0.2, 0.8])])
        session.align_hypergrad(net.bias.tape, path)
    session.trainer().checkpoint(tmp_path / "run", net)
    session.trainer().resume(tmp_path / "run", other)
    assert other.bias.tape.gradient() == net.bias.tape.gradient() != [0, 0]
    with pytest.warns(RuntimeWarning, match="target to approach is dropped"):
        session.trainer().train_epoch(other, nn.MeanSquaredError(), batches(4, X[:, :2], X[:, 2:]))


def test_a_tape_refuses_a_target_outside_its_ball():
    path = st.z_space_barycenter([tensor([0.5, 0.5])])  # norm² = 1/2
    st.Hypergrad(-1.9, 0.1, 1, 2).accumulate_barycenter_path(path)
    tape = st.Hypergrad(-2.1, 0.1, 1, 2)
    with pytest.raises(st.InvalidArgument, match="the target lies outside the ball"):
        tape.accumulate_barycenter_path(path)
    assert tape.gradient() == [0, 0]


@pytest.mark.parametrize("ids", [[[1, 2, 0], [3, 0, 0]], [[1, 0, 0], [3, 0, 0]]])
@pytest.mark.parametrize("registered", [False, True])
@pytest.mark.parametrize("pools", [False, True])
def test_packed_follows_the_pooling_that_ran(ids, registered, pools):
    class Net(nn.Module):
        def __init__(self):
            super().__init__()
            self.embedding = nn.Embedding(7, 4)
            self.pooling = nn.MeanPooling() if registered else None

        def forward(self, ids):
            pooling = self.pooling if registered else nn.MeanPooling()
            return pooling(self.embedding(ids)) if pools else self.embedding(ids)

    assert nn.Packed(Net(), padding=0)(tensor(ids)).shape() == (2 if pools else 6, 4)


@pytest.mark.parametrize("ignored", [-100, 0])
def test_class_weights_and_confusions_of_tokens(ignored):
    ids, targets = RNG.integers(0, 3, (2, 8, 3))
    targets[:, 2] = ignored
    loader = st.dataset.from_tensors(tensor(ids), tensor(targets)).batched(3)
    prediction = st.predict(nn.Packed(nn.Embedding(3, 3)), tensor(ids))
    counted = targets.ravel() != ignored
    truth, said = targets.ravel()[counted], prediction.outputs.numpy().argmax(1)[counted]
    weights = compute_class_weight("balanced", classes=np.unique(truth), y=truth)
    options = {} if ignored == -100 else {"ignore_index": ignored}
    for given in (tensor(targets), tensor(targets.reshape(-1, 1)), loader):
        assert st.class_weights(given, **options)[-len(weights) :] == pytest.approx(weights)
        counts = st.confusion_matrix(prediction, given, **options).counts
        assert np.array_equal(counts, confusion_matrix(truth, said, labels=range(3)))


@pytest.mark.parametrize("size", [1, 2, 3])
def test_class_weights_of_tokens_whose_first_rows_look_one_hot(size):
    targets = np.array([[0, 1, 0, 0], [1, 0, 0, 0], [2, 1, 1, 0]])
    loader = st.dataset.from_tensors(tensor(targets), tensor(targets)).batched(size)
    weights = compute_class_weight("balanced", classes=np.arange(3), y=targets.ravel())
    assert st.class_weights(loader) == pytest.approx(weights)
