"""What training reports, against numbers made by hand."""

import pytest

import spiraltorch as st
from spiraltorch import nn, optim


def slope(weight):
    """y = weight·x."""
    net = nn.Linear(1, 1, bias=False)
    net.load_state_dict({"linear::weight": st.Tensor(1, 1, [weight])})
    return net


def points(x, y):
    return st.dataset.from_tensors(st.Tensor(len(x), 1, x), st.Tensor(len(y), 1, y))


def test_losses_are_means_over_batches_and_over_samples():
    net = slope(1.0)
    trainer = st.ModuleTrainer(optimizer=optim.SGD(net.parameters(), lr=1e-12))
    loader = points(range(1, 8), [0] * 7).batched(3)
    batches = [(1 + 4 + 9) / 3, (16 + 25 + 36) / 3, 49.0]
    loss = nn.MeanSquaredError()
    train, check = trainer.train_epoch(net, loss, loader), trainer.evaluate(net, loss, loader)
    for stats in (train, check):
        assert (stats.batches, stats.samples) == (3, 7)
        assert stats.average_loss == pytest.approx(sum(batches) / 3)
        assert stats.mean_loss == pytest.approx(140 / 7)
    assert train.samples_per_second == pytest.approx(7 / train.seconds)


def test_energies_of_bands():
    energy = st.BandEnergy(above=3.0, here=0.5, beneath=0.5)
    assert energy.l1() == 4.0 and list(energy.norm()) == [0.75, 0.125, 0.125]
    schedule = st.RoundtableSchedule(1, 4, top_k=1, bottom_k=1)
    assert schedule.band_energy(st.Tensor(1, 4, [1, -4, 0.5, 2])).l1() == 7.5


@pytest.mark.parametrize("restore", [True, False])
def test_early_stopping_restores_the_best_epoch_on_demand(restore):
    """Training leads from 0 to 2 by w ← w + (2 - w)/5, past the 1 that validation wants."""
    net = slope(0.0)
    trainer = st.ModuleTrainer(optimizer=optim.SGD(net.parameters(), lr=0.1))
    history = trainer.fit(
        net, nn.MeanSquaredError(), points([1], [2]), 20, points([1], [1]), progress=False,
        early_stopping=st.EarlyStopping(patience=2, restore_best=restore),
    )  # fmt: skip
    path = [2 * (1 - 0.8**n) for n in range(1, 6)]
    assert history.stopped == "early" and len(history) == 5 and history.best_epoch == 2
    assert net.weight.item() == pytest.approx(path[2] if restore else path[4])


def test_remaining_time_ends_at_zero():
    net = slope(0.0)
    seen = []
    loader = points(range(8), range(8)).batched(2)
    st.ModuleTrainer().fit(net, nn.MeanSquaredError(), loader, 3, progress=seen.append)
    left = [event.seconds_left for event in seen]
    assert left[0] > 0 and left[-1] == 0 and min(left) == 0
