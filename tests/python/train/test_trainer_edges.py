"""Trainers in less usual programs: other parameters, other modules, waiting, stopping, going on."""

import gc
import os
import queue
import signal
import sys
import threading
import time
import warnings

import pytest

import spiraltorch as st
from spiraltorch import nn, optim

CE = nn.CrossEntropy()
X = st.Tensor.randn(30, 3, seed=1)
Y = st.Tensor(30, 1, [float(i % 3) for i in range(30)])


def batches(size=10):
    return st.dataset.from_tensors(X, Y).batched(size)


def fit(trainer, net, epochs=2, source=None, validation=None, **more):
    return trainer.fit(net, CE, source or batches(), epochs, validation, progress=False, **more)


class At:
    """A callback of one function."""

    def __init__(self, hook, function):
        setattr(self, hook, function)


class Layered(nn.Module):
    """Its layers stand in a plain list, which an optimizer may hold all the same."""

    def __init__(self, *more):
        super().__init__()
        self.layers = [nn.Linear(3, 4), *more, nn.Linear(4, 3)]
        self.first = nn.Linear(3, 3)

    def forward(self, x):
        x = self.first(x)
        for layer in self.layers:
            x = layer(x)
        return x


def test_a_losss_parameter_alone_is_trained():
    net, scale = nn.Linear(3, 3), nn.Parameter(st.Tensor(1, 1, [1.0]))
    before = net.weight.data()
    trainer = st.ModuleTrainer(optimizer=optim.SGD([scale], lr=0.1))
    with pytest.warns(RuntimeWarning, match="'linear::weight', 'linear::bias', which stay"):
        trainer.fit(net, lambda p, t: CE(p * scale, t), batches(), 2, progress=False)
    assert scale.item() != 1.0 and net.weight.data() == before


@pytest.mark.filterwarnings("ignore:.*(neither trained nor saved|the optimizer lacks)")
def test_an_optimizer_trains_layers_of_a_plain_list(tmp_path):
    net = Layered(nn.Dropout(0.1))
    own = [p for layer in net.layers for p in layer.parameters()]
    trainer = st.ModuleTrainer(optimizer=optim.SGD(own, lr=0.1))
    before = own[0].data()
    with pytest.warns(RuntimeWarning, match="'first"):
        fit(trainer, net)
    assert own[0].data() != before
    trained = own[0].data()
    assert trainer.evaluate(net, CE, batches()).batches == 3
    assert len(trainer.predict(net, X)) == 30
    trainer.checkpoint(tmp_path / "run")
    fit(trainer, net)
    trainer.resume(tmp_path / "run")
    assert own[0].data() == trained
    with pytest.raises(ValueError, match="neither trained nor saved"):
        fit(st.ModuleTrainer(), net)  # nothing holds them here


@pytest.mark.parametrize("how", ["stop", "raise"])
def test_a_new_fit_begins_at_its_own_first_batch(tmp_path, how):
    path = tmp_path / "run"
    net, trainer = nn.Linear(3, 3), st.ModuleTrainer()

    def end(state):
        if state.batch == 2 and how == "raise":
            raise ZeroDivisionError
        state.stop = state.batch == 2

    try:
        fit(trainer, net, callbacks=[At("on_batch_end", end)])
    except ZeroDivisionError:
        assert how == "raise"

    def save(state):
        if state.epoch == 0:
            state.trainer.checkpoint(path)

    fit(trainer, net, callbacks=[At("on_epoch_start", save)])
    other, again = nn.Linear(3, 3), st.ModuleTrainer()
    again.resume(path, other)
    assert fit(again, other)[0][0].batches == 3
    assert other.weight.data() == net.weight.data()


def test_a_metric_lost_on_resume_does_not_stop_early(tmp_path):
    path = tmp_path / "run"
    options = {"metrics": "accuracy", "early_stopping": st.EarlyStopping(1, monitor="accuracy")}

    def save(state):
        if (state.epoch, state.batch) == (1, 3):
            state.trainer.checkpoint(path)
            raise ZeroDivisionError

    net, trainer = nn.Linear(3, 3), st.ModuleTrainer()
    with pytest.raises(ZeroDivisionError):
        fit(trainer, net, 2, callbacks=[At("on_batch_end", save)], **options)
    trainer.resume(path)
    history = fit(trainer, net, 2, **options)
    assert history[1][0].metrics == {}
    assert (history.stopped, history.best_epoch) == ("completed", 0)


class Centred(nn.Module):
    """Learns its inputs' mean while it is trained."""

    def __init__(self):
        super().__init__()
        self.register_buffer("mean", st.Tensor(1, 3))
        self.linear = nn.Linear(3, 3)

    def forward(self, x):
        if self.training:
            self.mean = self.mean * 0.5 + x.mean(axis=0) * 0.5
        return self.linear(x - self.mean)


def test_buffers_come_back_with_the_best_epoch(tmp_path):
    path = tmp_path / "run"
    source = st.dataset.from_tensors(X, Y).shuffle(1).batched(10)

    def run(*callbacks):
        st.manual_seed(0)
        net = Centred()
        return net, st.ModuleTrainer(optimizer=optim.SGD(net.parameters(), lr=3.0)), callbacks

    def go(net, trainer, callbacks):
        source_now = st.dataset.from_tensors(X, Y).shuffle(1).batched(10)
        early = st.EarlyStopping(3)
        history = fit(
            trainer, net, 12, source_now, batches(), early_stopping=early, callbacks=callbacks
        )
        assert 0 < history.best_epoch < len(history) - 1
        best = history[history.best_epoch][1].mean_loss
        assert trainer.evaluate(net, CE, batches()).mean_loss == best
        return net.mean.data()

    def save(state):
        if state.epoch == 5:
            state.trainer.checkpoint(path)

    want = go(*run(At("on_epoch_end", save)))
    net, trainer, _ = run()
    trainer.resume(path, net)
    assert go(net, trainer, ()) == want
    assert source.num_samples() == 30


def test_own_loops_over_a_table_know_its_columns():
    rows = {"a": [i / 60 for i in range(60)], "c": ["no", "yes"] * 30}
    loader = st.dataset.from_table(rows, "c").loader().batched(10)
    net, trainer = nn.Linear(1, 2), st.ModuleTrainer()
    trainer.train_epoch(net, CE, loader)
    assert trainer.predict(net, [{"a": 0.5}]).labels[0] in ("no", "yes")


def test_a_checkpoint_of_another_module_leaves_rates_alone(tmp_path):
    session = st.SpiralSession(device="cpu", hyper_learning_rate=0.05)
    net, average = nn.Linear(3, 3), nn.Linear(3, 3)
    session.prepare_module(net)
    session.prepare_module(average)
    trainer = st.ModuleTrainer(scheduler=optim.StepLR(1, 0.5))

    def save(state):
        state.trainer.checkpoint(tmp_path / "average", average)

    history = fit(trainer, net, 3, callbacks=[At("on_batch_end", save)])
    assert [e.learning_rate for e, _ in history] == [0.05, 0.025, 0.0125]


def test_a_schedule_taken_by_another_trainer_warns():
    schedule = optim.StepLR(1, 0.5)
    nets = [nn.Linear(3, 3), nn.Linear(3, 3)]
    first, second = (
        st.ModuleTrainer(optimizer=optim.SGD(net.parameters()), scheduler=schedule) for net in nets
    )
    with pytest.warns(RuntimeWarning, match="sets another optimizer's learning rates"):
        fit(first, nets[0])
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        fit(second, nets[1])


def test_a_growing_rate_of_a_range_test_does_not_warn():
    net = nn.Linear(3, 3)
    sgd = optim.SGD(net.parameters(), lr=1e-3)
    trainer = st.ModuleTrainer(optimizer=sgd, scheduler=optim.StepLR(1, 1.1, interval="step"))
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        fit(trainer, net)


@pytest.mark.parametrize("hook", ["on_fit_start", "on_epoch_start"])
def test_a_stop_before_an_epoch_trains_nothing(hook):
    trainer = st.ModuleTrainer()
    history = fit(trainer, nn.Linear(3, 3), callbacks=[At(hook, lambda s: setattr(s, "stop", 1))])
    assert (len(history), history.stopped, trainer.step) == (0, "callback", 0)


def test_an_exception_in_an_overridden_train_does_not_crash():
    class Fragile(nn.Module):
        calls = 0

        def forward(self, x):
            return x

        def train(self, mode=True):
            self.calls += 1
            if self.calls > 1:
                raise ZeroDivisionError
            super().train(mode)

    with pytest.raises(ZeroDivisionError):
        st.ModuleTrainer().evaluate(Fragile(), CE, batches())


def test_batches_and_losses_of_the_wrong_type():
    net, trainer = nn.Linear(3, 3), st.ModuleTrainer()
    two = st.Tensor.randn(2, 3)
    for loss, source, message in (
        (nn.MeanSquaredError(), (two, two), r"batch: got \S*Tensor, expected"),
        (nn.CrossEntropy, batches(), r"got the class CrossEntropy, expected .* CrossEntropy\(\)"),
        (lambda p, t: 1.0, batches(), r"result: got float, expected a Tensor of one element"),
        (lambda p, t: p, batches(), r"result: got \(10, 3\), expected a Tensor of one element"),
    ):
        with pytest.raises(TypeError, match=message):
            trainer.train_epoch(net, loss, source)
    weightless = [(X, Y, st.Tensor(30, 1))]
    for call in (trainer.train_epoch, trainer.evaluate):
        with pytest.raises(ValueError, match="weights must not all be 0"):
            call(net, CE, weightless)


def test_ctrl_c_ends_the_wait_for_a_batch(interruptible):
    waiting = queue.Queue()

    def feed():
        yield X, Y
        while True:
            yield waiting.get()

    net, trainer = nn.Linear(3, 3), st.ModuleTrainer()
    for call in (trainer.train_epoch, trainer.evaluate):
        interrupt = threading.Timer(0.2, os.kill, (os.getpid(), signal.SIGINT))
        rescue = threading.Timer(60, waiting.put, (None,))
        interrupt.start()
        rescue.start()
        with pytest.raises(KeyboardInterrupt):
            call(net, CE, feed())
        assert not rescue.finished.is_set() and waiting.empty()
        rescue.cancel()
    assert trainer.step == 1
    assert signal.getsignal(signal.SIGINT) is signal.default_int_handler


def test_metrics_see_one_device(wgpu):
    seen = set()

    class Devices(st.Metric):
        def update(self, prediction, target):
            seen.add((prediction.device, target.device))

        def value(self):
            return 0.0

    with st.SpiralSession(device=wgpu):
        net = nn.Linear(3, 3)
    fit(st.ModuleTrainer(), net, 1, validation=batches(), metrics=Devices())
    assert seen == {("wgpu", "wgpu")}


def test_a_garbage_collection_elsewhere_disturbs_no_prediction():
    net, trainer = nn.Linear(3, 3), st.ModuleTrainer()
    trainer.train_epoch(net, CE, batches())
    rows = st.Tensor(1, 3)
    before, end = sys.getswitchinterval(), time.monotonic() + 1.0

    def collect():
        while time.monotonic() < end:
            gc.collect(0)

    threads = [threading.Thread(target=collect) for _ in range(2)]
    sys.setswitchinterval(1e-6)
    try:
        for thread in threads:
            thread.start()
        while time.monotonic() < end:
            trainer.predict(net, rows)
    finally:
        sys.setswitchinterval(before)
        for thread in threads:
            thread.join()


def test_another_thread_may_watch_a_fit():
    net, trainer = nn.Linear(1, 1), st.ModuleTrainer()
    one = st.Tensor(1, 1)
    source = st.dataset.from_tensors(one, one)
    run = threading.Thread(
        target=lambda: trainer.fit(net, nn.MeanSquaredError(), source, 20000, progress=False)
    )
    run.start()
    seen = 0
    while run.is_alive():
        history = trainer.last_history
        assert len(history) >= seen
        seen = len(history)
        assert trainer.last_stats is None or trainer.last_stats.batches == 1
    assert len(trainer.last_history) == 20000
