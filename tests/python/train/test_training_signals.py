"""Signals that arrive amid a step: a checkpoint from their handler, and Ctrl-C during a wait."""

import signal
import threading

import pytest

import spiraltorch as st
from spiraltorch import nn, optim

pytestmark = pytest.mark.skipif(not hasattr(signal, "setitimer"), reason="needs POSIX signals")
X, Y = st.randn(12, 4, seed=1), st.randn(12, 1, seed=2)


def fitted(visit, depth=0, uses_adam=False, resumed=None):
    """Returns the state after a fit that calls `visit(trainer)` wherever it runs Python code."""

    def passed(x):
        visit(trainer)
        return x

    def noisy(x, y):
        return (x if depth else passed(x)) + st.randn(*x.shape), y

    def loss(prediction, target):
        return nn.MSELoss()(passed(prediction), target)

    st.manual_seed(0)
    layers = nn.Linear(4, 8), nn.BatchNorm(8), nn.Dropout(0.3), passed, nn.Dropout(0.3)
    model = nn.Sequential(*layers, nn.Linear(8, 1))
    trainer = st.ModuleTrainer(optimizer=optim.Adam(model.parameters()) if uses_adam else None)
    rows = st.dataset.from_tensors(X, Y)
    train, valid = (one.batched(4).map_batches(noisy) for one in (rows.shuffle(0), rows.take(4)))
    if resumed:
        trainer.resume(resumed, model)
    history = trainer.fit(model, loss, train.prefetch(depth), 2, valid, progress=False)
    losses = [(own.mean_loss, held_out.mean_loss) for own, held_out in history]
    return {name: x.tolist() for name, x in model.state_dict().items()}, losses


@pytest.mark.parametrize("uses_adam", [False, True])
@pytest.mark.parametrize("depth", [0, 2])
def test_a_checkpoint_of_a_signal_handler_resumes_identically(depth, uses_adam, tmp_path):
    paths = []

    def send_signal(trainer):
        paths.append(path := tmp_path / str(len(paths)))
        former = signal.signal(signal.SIGUSR1, lambda *_: trainer.checkpoint(path))
        signal.raise_signal(signal.SIGUSR1)
        signal.signal(signal.SIGUSR1, former)

    whole = fitted(id, depth, uses_adam)
    assert fitted(send_signal, depth, uses_adam) == whole
    assert len(paths) >= 16
    for path in paths:
        assert fitted(id, depth, uses_adam, path) == whole, path.name


@pytest.mark.parametrize("failing_call", range(0, 24, 2))
def test_a_checkpoint_after_an_error_resumes_identically(failing_call, tmp_path):
    calls = []

    def fail(trainer):
        calls.append(trainer)
        if len(calls) > failing_call:
            raise MemoryError

    with pytest.raises(MemoryError):
        fitted(fail)
    calls[0].checkpoint(tmp_path / "run")
    assert fitted(id, resumed=tmp_path / "run") == fitted(id)


TRAININGS = {
    "fit": lambda model: st.ModuleTrainer().fit(model, nn.MSELoss(), [(X, Y)], 1, progress=False),
    "apply_step": lambda model: (
        model[-1](X).sum().backward(),
        st.ModuleTrainer().apply_step(model),
    ),
}


@pytest.mark.parametrize("first", [nn.Tanh, lambda: nn.BatchNorm(4)])
@pytest.mark.parametrize("training", TRAININGS)
def test_ctrl_c_ends_a_training_that_waits_for_a_prediction(training, first, interruptible):
    model = nn.Sequential(first(), nn.Linear(4, 1))
    before = {name: x.tolist() for name, x in model.state_dict().items()}
    inside, gate = threading.Event(), threading.Event()

    def rows():
        yield X, Y
        inside.set()
        gate.wait(20)

    predicting = threading.Thread(target=lambda: st.predict(model, rows()))
    predicting.start()
    inside.wait(60)
    threading.Timer(0.3, signal.raise_signal, [signal.SIGINT]).start()
    try:
        with pytest.raises(KeyboardInterrupt):
            TRAININGS[training](model)
        assert predicting.is_alive()
    finally:
        gate.set()
        predicting.join()
    assert {name: x.tolist() for name, x in model.state_dict().items()} == before
