"""Checkpoints of a loop of one's own: an interrupted run equals one that was not."""

import math

import pytest

import spiraltorch as st
from spiraltorch import nn, optim

X = st.Tensor.randn(24, 4, seed=1)
IDS = st.Tensor(24, 1, [(7 * i) % 64 for i in range(24)])
MSE = nn.MeanSquaredError()
MODELS = {
    "dense": lambda: nn.Sequential(nn.Linear(4, 3), nn.Tanh(), nn.Dropout(0.2), nn.Linear(3, 1)),
    "table": lambda: nn.Sequential(nn.Embedding(64, 3), nn.Linear(3, 1)),
    "hyperbolic": lambda: nn.Sequential(nn.PoincareEmbedding(64, 3), nn.PoincareMLR(3, 1)),
}
UPDATES = ["plain", "tapes", "some tapes", "adam", "lazy adam", "lazy adam with tapes"]


class Run:
    """What a new process would build. With an optimiser, the loss has a parameter too."""

    def __init__(self, update, model="dense"):
        session = st.SpiralSession(device="cpu", seed=0)
        self.net, self.offset = MODELS[model](), nn.Linear(1, 1)
        inputs = X if model == "dense" else IDS
        self.loader = st.dataset.from_tensors(inputs, X[:, :1]).shuffle(0).batched(4)
        if "tapes" in update:
            session.prepare_module(self.net[0] if update == "some tapes" else self.net)
            session.prepare_module(self.offset)
        self.optimizer = None
        if "adam" in update:
            self.optimizer = optim.Adam(self.parameters(), lr=0.05, lazy="lazy" in update)
        else:
            self.offset.requires_grad_(False)
        self.trainer = session.trainer(self.optimizer)

    def parameters(self):
        return [*self.net.parameters(), *self.offset.parameters()]

    def weights(self):
        return [parameter.tolist() for parameter in self.parameters()]

    def loss(self, outputs, targets):
        return MSE(self.offset(outputs), targets)

    def backward(self, batch):
        self.loss(self.net(batch[0]), batch[1]).backward()

    def epoch(self, loop):
        if loop == "train_epoch":
            self.trainer.train_epoch(self.net, self.loss, self.loader)
            return
        for batch in self.loader:
            self.backward(batch)
            if loop == "apply_step":
                self.trainer.apply_step(self.net)
            else:
                self.optimizer.step()
                self.optimizer.zero_grad()

    def stop_amid_an_epoch(self):
        class Stop:
            def on_batch_end(self, state):
                state.stop = (state.epoch, state.batch) == (1, 2)

        self.trainer.fit(self.net, self.loss, self.loader, 3, callbacks=[Stop()], progress=False)


@pytest.fixture
def path(tmp_path):
    return tmp_path / "checkpoint.safetensors"


@pytest.mark.parametrize("names_loader", [True, False])
@pytest.mark.parametrize(
    ("update", "loops"),
    [
        ("tapes", ["apply_step", "apply_step"]),
        ("adam", ["apply_step", "apply_step"]),
        ("adam", ["optimizer", "optimizer"]),
        ("tapes", ["apply_step", "train_epoch"]),
        ("adam", ["optimizer", "train_epoch"]),
        ("adam", ["train_epoch", "apply_step"]),
    ],
)
def test_three_runs_of_two_epochs_equal_one_of_six(update, loops, names_loader, path):
    whole = Run(update)
    for loop in loops * 3:
        whole.epoch(loop)

    for part in range(3):
        run = Run(update)
        if part > 0:
            run.trainer.resume(path, run.net, run.loader)
        assert run.loader.epoch == 2 * part
        for loop in loops:
            run.epoch(loop)
        run.trainer.checkpoint(path, *((run.net, run.loader) if names_loader or part == 0 else ()))
    assert run.weights() == whole.weights()


@pytest.mark.parametrize("resumes", [True, False])
def test_an_own_loop_leaves_an_interrupted_epoch_behind(resumes, path):
    run = Run("adam")
    run.stop_amid_an_epoch()
    if resumes:
        run.trainer.checkpoint(path)
        run = Run("adam")
        run.trainer.resume(path, run.net, run.loader)
    for _ in range(2):
        run.epoch("apply_step")
    run.trainer.checkpoint(path)

    again = Run("adam")
    again.trainer.resume(path, again.net, again.loader)
    assert again.loader.epoch == run.loader.epoch == (3 if resumes else 4)
    before = again.trainer.step
    again.epoch("train_epoch")
    assert again.trainer.step == before + 6


@pytest.mark.parametrize("names_loader", [True, False])
@pytest.mark.parametrize("between", ["a step", "a look at a batch"])
def test_a_step_or_a_batch_alone_leaves_the_resumed_epoch_to_be_finished(
    between, names_loader, path
):
    run = Run("adam")
    run.stop_amid_an_epoch()
    run.trainer.checkpoint(path)

    run = Run("adam")
    run.trainer.resume(path, run.net, run.loader if names_loader else None)
    if between == "a step":
        run.backward((X, X[:, :1]))
        run.trainer.apply_step(run.net)
    else:
        next(iter(run.loader))
    before = run.trainer.step
    run.epoch("train_epoch")
    assert (run.trainer.step - before, run.loader.epoch) == (4, 2)


@pytest.mark.filterwarnings("ignore:.*but no tape for")
@pytest.mark.parametrize("model", MODELS)
@pytest.mark.parametrize("update", UPDATES)
@pytest.mark.parametrize("passes_after", [0, 1])
def test_a_checkpoint_between_backward_and_the_step(passes_after, update, model, path):
    def finish(run):
        for batch in batches[1 : 1 + passes_after]:
            run.backward(batch)
        return run.trainer.apply_step(run.net), run.weights()

    def begin():
        run = Run(update, model)
        run.epoch("apply_step")  # Adam's moments then move rows that a lazy step leaves alone
        run.backward(batches[0])
        return run

    batches = list(Run(update, model).loader)
    expected = finish(begin())
    stored = begin()
    stored.trainer.checkpoint(path)
    assert finish(stored) == expected

    resumed = Run(update, model)
    resumed.backward(batches[2])  # resume replaces this gradient
    resumed.trainer.resume(path, resumed.net)
    assert finish(resumed) == expected


def test_a_gradient_that_the_optimizer_refused_does_not_spoil_the_checkpoint(path):
    run = Run("adam")
    run.backward((X, X[:, :1] * math.inf))
    with pytest.raises(st.Error, match="finite"):
        run.optimizer.step()
    run.trainer.checkpoint(path, run.net)

    again = Run("adam")
    again.trainer.resume(path, again.net)
    again.epoch("train_epoch")
    assert again.trainer.step == 6


def test_a_module_loads_from_a_checkpoint_with_gradients(path):
    run, again = Run("adam"), Run("adam")
    run.epoch("apply_step")
    run.backward((X, X[:, :1]))
    run.trainer.checkpoint(path)
    again.net.load(path)
    assert again.weights()[:-2] == run.weights()[:-2]
    assert [parameter.grad for parameter in again.parameters()] == [None] * 6
