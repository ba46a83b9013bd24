"""Training that would end without a word and without a trained model, and what happens instead."""

import gc
import os
import signal
import subprocess
import sys
import textwrap
import warnings

import pytest

import spiraltorch as st
from spiraltorch import nn, optim

np = pytest.importorskip("numpy")
T = st.Tensor.from_array


@pytest.fixture(scope="module")
def table():
    """Three classes of 100 rows, which a small network learns in some epochs."""
    r = np.random.default_rng(0)
    c = r.integers(0, 3, 100)
    x = r.normal(size=(100, 4)) + 2 * c[:, None]
    return x.astype("f4"), c[:, None].astype("f4")


def net_and_trainer(*more, **options):
    st.manual_seed(0)
    net = nn.Sequential([nn.Linear(4, 16), nn.Relu(), nn.Linear(16, 3, name="head")])
    adam = optim.Adam([*net.parameters(), *more], lr=0.02)
    return net, st.ModuleTrainer(optimizer=adam, **options)


def loader(table, batch=20):
    x, y = table
    return st.dataset.from_tensors(T(x), T(y)).batched(batch)


def fit(net, trainer, batches, epochs=5, validation=None, **more):
    loss = nn.CrossEntropy()
    return trainer.fit(net, loss, batches, epochs, validation, progress=False, **more)


def values(net):
    return [p.data() for p in net.parameters()]


def small(*more, **options):
    st.manual_seed(0)
    net = nn.Linear(2, 2)
    optimizer = optim.SGD([*net.parameters(), *more], lr=0.1)
    return net, st.ModuleTrainer(optimizer=optimizer, **options)


def few(batch=4):
    x = st.Tensor.randn(12, 2, seed=1)
    return st.dataset.from_tensors(x, x).shuffle(1).batched(batch)


class Hook:
    """A callback of one function."""

    def __init__(self, hook, at="on_epoch_end"):
        setattr(self, at, hook)


MSE = nn.MeanSquaredError()


def test_the_optimizer_of_a_former_network_is_refused(table):
    net, trainer = net_and_trainer()
    fit(net, trainer, loader(table))
    again, _ = net_and_trainer()
    before = values(again)
    with pytest.raises(ValueError, match=r"'linear::weight'.*created again"):
        fit(again, trainer, loader(table))
    with pytest.raises(ValueError, match=r"\[train_epoch\] the optimizer lacks"):
        trainer.train_epoch(again, nn.CrossEntropy(), loader(table))
    assert values(again) == before


def test_a_layer_that_was_added_later_is_named_once(table):
    net, trainer = net_and_trainer()
    longer = nn.Sequential([*net, nn.Linear(3, 3, name="late")])
    with pytest.warns(RuntimeWarning, match="'late::weight', 'late::bias', which stay") as seen:
        fit(longer, trainer, loader(table))
    assert len({str(one.message) for one in seen}) == 1
    for parameter in longer[3].parameters():
        parameter.requires_grad = False
    fit(longer, trainer, loader(table))  # frozen: meant so, and silent
    for parameter in longer.parameters():
        parameter.requires_grad = False
    with pytest.warns(RuntimeWarning, match="frozen"):
        fit(longer, trainer, loader(table), 1)


def test_an_epoch_without_batches_is_an_error(table):
    net, trainer = net_and_trainer()
    x, y = table
    with pytest.raises(ValueError, match=r"\[fit\] there are no batches"):
        fit(net, trainer, iter([(T(x), T(y))]), 2)
    assert len(trainer.last_history) == 1
    with pytest.raises(ValueError, match="drop_last"):
        fit(net, trainer, st.dataset.from_tensors(T(x), T(y)).batched(128, drop_last=True))
    with pytest.raises(ValueError, match="there are no batches"):
        fit(net, trainer, loader(table), 2, iter([(T(x), T(y))]))
    with pytest.raises(ValueError, match=r"\[evaluate\] there are no batches"):
        trainer.evaluate(net, nn.CrossEntropy(), [])
    with pytest.raises(ValueError, match=r"\[train_epoch\] there are no batches"):
        trainer.train_epoch(net, nn.CrossEntropy(), [])


def test_a_missing_value_in_validation_data_is_named(table):
    net, trainer = net_and_trainer()
    x, y = table
    holes = x.copy()
    holes[47, 2] = np.nan
    validation = st.dataset.from_tensors(T(holes), T(y)).batched(20)
    with pytest.raises(ValueError, match=r"validation batch 2.*row 7 of the input"):
        fit(net, trainer, loader(table), 9, validation, early_stopping=st.EarlyStopping(3))
    with pytest.warns(RuntimeWarning, match="batch 2"):
        stats = trainer.evaluate(net, nn.CrossEntropy(), validation)
    assert np.isnan(stats.average_loss)
    with pytest.raises(ValueError, match=r"batch 2, loss.*row 7 of the input"):
        trainer.train_epoch(net, nn.CrossEntropy(), validation)


def test_validation_data_without_a_class_warns(table):
    x, y = table
    order = np.argsort(y[:, 0], kind="stable")
    rows = st.dataset.from_tensors(T(x[order]), T(y[order]))
    train, check = rows.split(0.7)
    net, trainer = net_and_trainer()
    with pytest.warns(RuntimeWarning, match="no row of class '0'") as seen:
        fit(net, trainer, train.batched(10), 3, check.batched(10))
    assert len(seen) == 1
    train, check = rows.split(0.7, seed=1)
    fit(net, trainer, train.batched(10), 3, check.batched(10))


def test_a_schedule_that_counts_rows_warns(table):
    batches = loader(table)
    schedule = optim.CosineLR(10 * batches.num_samples(), interval="step")
    net, trainer = net_and_trainer(scheduler=schedule)
    with pytest.warns(RuntimeWarning, match="1000 steps, for a fit that ends after 50") as seen:
        fit(net, trainer, batches, 10)
    assert len(seen) == 1
    for right in (
        optim.CosineLR(10 * 5, interval="step"),
        optim.CosineLR(10),
        optim.StepLR(30, interval="step"),
        optim.WarmupLR(5, interval="step"),
        optim.PlateauLR(),
    ):
        net, trainer = net_and_trainer(scheduler=right)
        fit(net, trainer, batches, 10)


def test_a_schedule_that_has_ended_warns(table):
    net, trainer = net_and_trainer(scheduler=optim.CosineLR(5))
    fit(net, trainer, loader(table))
    before = values(net)
    with pytest.warns(RuntimeWarning, match="learning rate: got 0 from CosineLR") as seen:
        fit(net, trainer, loader(table))
    assert len({str(one.message) for one in seen}) == 1
    assert values(net) == before


def test_the_best_epochs_weights_come_back_whatever_counts_as_better(table):
    net, trainer = net_and_trainer()
    stop = st.EarlyStopping(patience=3, min_delta=0.05)
    history = fit(net, trainer, loader(table), 60, loader(table), early_stopping=stop)
    best = min(history, key=lambda entry: entry[1].mean_loss)
    assert history[history.best_epoch][1].mean_loss == best[1].mean_loss
    after = trainer.evaluate(net, nn.CrossEntropy(), loader(table))
    assert after.mean_loss == best[1].mean_loss


def test_early_stopping_compares_means_over_rows():
    """A last batch of one row counts as one row: 31 rows improve while it gets worse."""
    rows = iter([(1.0, 1.0), (0.9, 9.0), (0.8, 17.0)])
    now = []

    def loss(p, t):
        if p.requires_grad:  # training
            return (p * p).mean() * 0.0
        if not now:
            now.extend(next(rows))
        return st.Tensor(1, 1, [now.pop(0)])

    x = st.Tensor(32, 2)
    batches = st.dataset.from_tensors(x, x).batched(31)
    net, trainer = small()
    history = trainer.fit(
        net, loss, batches, 3, batches, progress=False, early_stopping=st.EarlyStopping(1)
    )
    # (31·.9 + 9)/32 > (31 + 1)/32, by hand; over batches it would be 4.95 beside 1
    assert [round(v.mean_loss, 6) for _, v in history] == [1.0, round((31 * 0.9 + 9) / 32, 6)]
    assert history.stopped == "early"


def test_divergence_on_unscaled_inputs_warns():
    r = np.random.default_rng(0)
    x = T((r.random((200, 4)) * 1040).astype("f4"))
    y = T(r.random((200, 1)).astype("f4"))
    batches = st.dataset.from_tensors(x, y).batched(200)
    st.manual_seed(0)
    with pytest.warns(RuntimeWarning, match="diverges. Scale inputs"):
        st.ModuleTrainer(default_step=False).fit(nn.Linear(4, 1), MSE, batches, 4, progress=False)


def test_a_callback_trains_between_epochs_but_not_amid_one():
    net, trainer = small()
    seen = []

    def refused(state):
        for call in (
            lambda: trainer.train_epoch(net, MSE, few()),
            lambda: trainer.fit(net, MSE, few(), 1, progress=False),
            lambda: trainer.resume("absent", net),
        ):
            with pytest.raises(ValueError, match="middle of an epoch"):
                call()
        seen.append(state.batch)

    trainer.fit(net, MSE, few(), 1, progress=False, callbacks=[Hook(refused, "on_batch_end")])
    assert seen == [1, 2, 3]
    hook = Hook(lambda state: trainer.train_epoch(net, MSE, few()))
    history = trainer.fit(net, MSE, few(), 3, progress=False, callbacks=[hook])
    assert len(history) == 3 and trainer.epoch == 7
    inner = Hook(lambda state: trainer.fit(net, MSE, few(), 1, progress=False))
    assert len(trainer.fit(net, MSE, few(), 3, progress=False, callbacks=[inner])) == 3


def test_a_callback_goes_back_to_a_checkpoint(tmp_path):
    net, trainer = small()
    trainer.train_epoch(net, MSE, few())
    trainer.checkpoint(tmp_path / "outside")
    want = values(net)

    def back(state):
        trainer.resume(tmp_path / "outside", net)
        assert values(net) == want

    history = trainer.fit(net, MSE, few(), 3, progress=False, callbacks=[Hook(back)])
    assert len(history) == 3
    assert values(net) == want


def test_a_losss_own_parameters_are_kept(tmp_path):
    scale = nn.Parameter(st.Tensor.ones(1, 1))

    def loss(p, t):
        return ((p * scale - t) ** 2).mean()

    net, trainer = small(scale)
    trainer.train_epoch(net, loss, few())
    trainer.checkpoint(tmp_path / "run")
    then = scale.item()
    trainer.train_epoch(net, loss, few())
    want = scale.item()
    assert want != then
    trainer.resume(tmp_path / "run")
    assert scale.item() == then
    batches = few()
    next(iter(batches))
    trainer.train_epoch(net, loss, batches)
    # the best epoch's come back as well
    seen = []
    values_at = Hook(lambda state: seen.append(scale.item()))
    history = trainer.fit(
        net,
        loss,
        few(),
        6,
        progress=False,
        callbacks=[values_at],
        early_stopping=st.EarlyStopping(6),
    )
    assert scale.item() == seen[history.best_epoch]


def test_ctrl_c_ends_a_fit_whose_callback_evaluates(interruptible):
    net, trainer = small()

    def look(state):
        if state.epoch == 1:
            os.kill(os.getpid(), signal.SIGINT)
        trainer.evaluate(net, MSE, few())
        assert state.epoch < 3

    with pytest.raises(KeyboardInterrupt):
        trainer.fit(net, MSE, few(), 10**9, progress=False, callbacks=[Hook(look)])
    assert signal.getsignal(signal.SIGINT) is signal.default_int_handler


def test_ctrl_c_in_the_last_callback_is_not_lost(interruptible):
    net, trainer = small()
    hook = Hook(lambda state: os.kill(os.getpid(), signal.SIGINT), "on_fit_end")
    with pytest.raises(KeyboardInterrupt):
        trainer.fit(net, MSE, few(), 1, progress=False, callbacks=[hook])
        sum(range(1000))


def test_a_fit_that_stopped_early_stays_stopped_after_a_resume(tmp_path):
    def run(net, trainer, **more):
        stop = st.EarlyStopping(1, min_delta=9.0)
        return trainer.fit(net, MSE, few(), 9, progress=False, early_stopping=stop, **more)

    net, trainer = small()
    hook = Hook(lambda state: trainer.checkpoint(tmp_path / "run"))
    history = run(net, trainer, callbacks=[hook])
    want = values(net)
    net, trainer = small()
    trainer.resume(tmp_path / "run", net)
    again = run(net, trainer)
    assert (len(again), again.stopped) == (len(history), "early") == (2, "early")
    assert values(net) == want
    net, trainer = small()
    trainer.resume(tmp_path / "run", net)  # with more patience there is more to do
    stop = st.EarlyStopping(3, min_delta=9.0)
    assert len(trainer.fit(net, MSE, few(), 9, progress=False, early_stopping=stop)) == 4


def test_a_resume_survives_batches_that_do_not_fit(tmp_path):
    net, trainer = small()
    hook = Hook(lambda s: s.batch == 2 and trainer.checkpoint(tmp_path / "run"), "on_batch_end")
    trainer.fit(net, MSE, few(2), 1, progress=False, callbacks=[hook])
    want = values(net)
    net, trainer = small()
    trainer.resume(tmp_path / "run", net)
    with pytest.raises(ValueError, match="expected the 2"):
        trainer.train_epoch(net, MSE, few(2).take(2))
    with pytest.raises(ValueError, match="got 12, expected one that divides the 4 samples"):
        trainer.train_epoch(net, MSE, few(12))
    trainer.train_epoch(net, MSE, few(2))
    assert trainer.step == 6
    assert values(net) == want


def test_a_resumed_fit_that_is_complete_says_so(tmp_path):
    net, trainer = small()
    hook = Hook(lambda state: trainer.checkpoint(tmp_path / "run"))
    trainer.fit(net, MSE, few(), 3, progress=False, callbacks=[hook])
    trainer.resume(tmp_path / "run")
    with pytest.warns(RuntimeWarning, match="epochs: got 3, as many as the resumed fit had"):
        assert len(trainer.fit(net, MSE, few(), 3, progress=False)) == 3
    assert len(trainer.fit(net, MSE, few(), 3, progress=False)) == 3  # a new one
    assert trainer.epoch == 6


def test_a_resume_that_fails_leaves_gradients_alone(tmp_path):
    net, trainer = small()
    trainer.train_epoch(net, MSE, few())
    trainer.checkpoint(tmp_path / "run")
    x = st.Tensor.randn(3, 2, seed=4)
    other, second = small(scheduler=optim.StepLR(3))
    MSE(other(x), x).backward()
    with pytest.raises(ValueError, match="scheduler"):
        second.resume(tmp_path / "run", other)
    assert all(p.grad is not None for p in other.parameters())


def test_a_fit_that_was_stopped_amid_an_epoch_can_be_finished(tmp_path):
    whole, trainer = small()
    trainer.fit(whole, MSE, few(), 3, progress=False)
    net, trainer = small()

    def stop(state):
        state.stop = state.epoch == 1 and state.batch == 2

    history = trainer.fit(
        net, MSE, few(), 3, progress=False, callbacks=[Hook(stop, "on_batch_end")]
    )
    assert (history.stopped, len(history)) == ("callback", 1)
    trainer.checkpoint(tmp_path / "run")
    net, trainer = small()
    trainer.resume(tmp_path / "run", net)
    assert len(trainer.fit(net, MSE, few(), 3, progress=False)) == 3
    assert values(net) == values(whole)


LEAK = """
import gc
import spiraltorch as st
from spiraltorch import nn

class Own(nn.Module):
    def __init__(self):
        super().__init__()
        self.layer = nn.Linear(2, 2)
        self.trainer = st.ModuleTrainer()

    def forward(self, x):
        return self.layer(x)

    def __del__(self):
        print("freed")

x = st.Tensor.randn(4, 2, seed=0)
net = Own()
net.trainer.train_epoch(net, nn.MeanSquaredError(), [(x, x)])
del net
gc.collect()
print("collected")
net = Own()
trainer = net.trainer
trainer.train_epoch(net, nn.MeanSquaredError(), [(x, x)])
schedule = st.RoundtableSchedule(4, 2, weights=lambda energy: (1, 1, 1 if schedule else 0))
"""


def test_a_module_and_its_trainer_are_freed():
    done = subprocess.run(
        [sys.executable, "-c", textwrap.dedent(LEAK)], capture_output=True, text=True, check=True
    )
    assert done.stdout.split()[:2] == ["freed", "collected"]
    assert "leaked" not in done.stderr


def test_a_trainer_in_use_keeps_its_module():
    st.manual_seed(0)
    trainer = st.ModuleTrainer()
    x = st.Tensor.randn(4, 2, seed=0)
    trainer.train_epoch(nn.Linear(2, 2), MSE, [(x, x)])
    gc.collect()
    hook = Hook(lambda state: gc.collect(), "on_batch_end")
    trainer.fit(nn.Linear(2, 2), MSE, [(x, x)], 2, progress=False, callbacks=[hook])
    gc.collect()
    assert trainer.last_history.best_epoch == 1


def test_a_step_of_tapes_is_taken_whole_or_not_at_all():
    st.manual_seed(0)
    first, second = nn.Linear(2, 2, name="a"), nn.Linear(2, 2, name="b")
    session = st.SpiralSession(device="cpu")
    net = session.prepare_module(nn.Sequential([first, second])) or nn.Sequential([first, second])
    x = st.Tensor.randn(4, 2, seed=0)
    MSE(net(x), x).backward()
    second.weight.data[0, 0] = float("nan")  # so only the second layer's step fails
    before = first.weight.tolist(), first.bias.tolist()
    with pytest.raises(ValueError, match="finite"):
        session.trainer().apply_step(net)
    assert (first.weight.tolist(), first.bias.tolist()) == before


def test_statistics_that_were_kept_stay_as_they_were():
    net, trainer = small()
    trainer.train_epoch(net, MSE, few())
    kept = trainer.last_stats
    total = kept.total_loss
    trainer.train_epoch(net, MSE, few())
    assert kept.total_loss == total != trainer.last_stats.total_loss


def test_a_kept_prediction_does_not_lose_the_history():
    net, trainer = small()
    x = st.Tensor.randn(12, 2, seed=1)
    kept, weights = [], []

    def look(state):
        weights.append(values(net))
        kept[:] = [net(x.detach().requires_grad_())] if state.epoch == 2 else []

    history = trainer.fit(
        net,
        lambda p, t: ((p - t) ** 2).mean(),
        few(12),
        3,
        progress=False,
        callbacks=[Hook(look)],
        early_stopping=st.EarlyStopping(),
    )
    assert values(net) == weights[history.best_epoch]
    kept[0].sum().backward()  # with the numbers that it was made of
    assert net.parameters()[1].grad.tolist() == [[12.0, 12.0]]


def test_progress_counts_no_file_beforehand(tmp_path):
    path = tmp_path / "rows.csv"
    path.write_text("1,2\n" * 40)
    seen = []
    net = nn.Linear(1, 1)
    rows = st.dataset.from_csv(path, 0, 1).batched(8)
    st.ModuleTrainer().fit(net, MSE, rows, 2, progress=lambda e: seen.append(e.batches))
    assert seen == [None] * 5 + [5] * 7
    seen.clear()
    net, trainer = small()
    trainer.fit(net, MSE, few(), 1, progress=lambda e: seen.append(e.batches))
    assert seen == [3] * 4


def test_an_epochs_learning_rate_is_its_own():
    net, trainer = small(scheduler=optim.StepLR(3, interval="step"))
    history = trainer.fit(net, MSE, few(), 2, progress=False)
    assert [e.learning_rate for e, _ in history] == pytest.approx([0.1, 0.01])


def test_a_module_that_detaches_its_output_warns():
    class Detached(nn.Module):
        def __init__(self):
            super().__init__()
            self.layer = nn.Linear(2, 2)

        def forward(self, x):
            return self.layer(x).detach()

    with pytest.warns(RuntimeWarning, match="gradient: got 0 in all 3 batches"):
        st.ModuleTrainer().fit(Detached(), MSE, few(), 2, progress=False)


def test_a_schedule_that_is_never_stepped_warns():
    schedule = optim.CosineLR(5)
    net, trainer = small(scheduler=schedule)
    trainer.train_epoch(net, MSE, few())
    with pytest.warns(RuntimeWarning, match=r"has not stepped.*call its step\(\)"):
        trainer.train_epoch(net, MSE, few())
    schedule.step()
    trainer.train_epoch(net, MSE, few())
    net, trainer = small(scheduler=optim.ConstantLR())
    for _ in range(3):
        trainer.train_epoch(net, MSE, few())


def test_a_rate_that_tapes_do_not_follow_warns():
    net = nn.Linear(2, 2)
    session = st.SpiralSession(device="cpu", hyper_learning_rate=0.02)
    session.prepare_module(net)
    session.trainer().train_epoch(net, MSE, few())
    trainer = st.ModuleTrainer(hyper_learning_rate=0.3)
    with pytest.warns(RuntimeWarning, match="got 0.3 for a module whose tapes have 0.02"):
        trainer.train_epoch(net, MSE, few())


def test_a_misnamed_hook_warns():
    class Keras:
        def on_epoch_begin(self, state):
            raise AssertionError

        def on_epoch_end(self, state):
            seen.append(state.validation.samples)

    seen = []
    net, trainer = small()
    with pytest.warns(RuntimeWarning, match="Keras with on_epoch_begin, which fit does not"):
        trainer.fit(net, MSE, few(), 2, few(), progress=False, callbacks=[Keras()])
    assert seen == [12, 12]


def test_correct_training_does_not_warn(table):
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        net, trainer = net_and_trainer(scheduler=optim.CosineLR(20))
        train, check = loader(table).split(0.8, seed=0)
        history = fit(net, trainer, train.batched(16), 20, check.batched(16))
    assert history[-1][1].mean_loss < 0.5


def test_an_epoch_releases_the_arrays_of_its_batches():
    model, trainer = nn.Linear(4, 4), st.ModuleTrainer("cpu")
    rows = np.ones((100, 4), "f4")
    trainer.train_epoch(model, nn.MeanSquaredError(), [(rows[:8], rows[:8])])
    rows.resize(10, 4)  # NumPy refuses this while another object refers to the array
    assert rows.shape == (10, 4)


@pytest.mark.filterwarnings("error")
def test_a_refilled_array_is_other_data_and_no_divergence():
    model, trainer = nn.Linear(4, 1), st.ModuleTrainer("cpu")
    x, y = np.ones((8, 4), "f4"), np.zeros((8, 1), "f4")
    losses = []
    for value in (0, 1000):
        y[:] = value
        losses.append(trainer.train_epoch(model, nn.MeanSquaredError(), [(x, y)]).mean_loss)
    assert losses[1] > 1000 * max(losses[0], 1)  # on the same data, this growth would warn
