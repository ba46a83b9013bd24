"""Tapes beside other threads, in copies and checkpoints, and the clipping of gradients."""

import copy
import pickle
import threading

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn

MSE = nn.MeanSquaredError()
READS = {
    "grad": lambda table: table.grad,
    "gradient": lambda table: table.tape.gradient(),
    "a copy": lambda table: copy.deepcopy(table.tape),
}


def train_table(read=None):
    session = st.SpiralSession(device="cpu", seed=0)
    layers = nn.PoincareEmbedding(2000, 4), nn.PoincareMLR(4, 2)
    model = session.prepare_module(nn.Sequential(*layers))
    rows = st.Tensor(640, 1, [i * 3 for i in range(640)])
    batches = st.dataset.from_tensors(rows, st.Tensor.randn(640, 2)).batched(8)
    has_ended = threading.Event()

    def watch():
        while read and not has_ended.is_set():
            read(model[0].weight)

    thread = threading.Thread(target=watch)
    thread.start()
    try:
        session.trainer().fit(model, MSE, batches, 5, progress=False)
    finally:
        has_ended.set()
        thread.join()
    return model[0].weight.detach().numpy()


@pytest.mark.parametrize("read", READS)
def test_a_reader_on_another_thread_does_not_change_the_training(read):
    np.testing.assert_allclose(train_table(READS[read]), train_table(), atol=1e-6)


@pytest.mark.parametrize(
    "copier", [copy.copy, copy.deepcopy, lambda x: pickle.loads(pickle.dumps(x))]
)
def test_a_copy_of_a_tape_owns_its_gradient(copier):
    layer = st.SpiralSession(device="cpu").prepare_module(nn.Linear(2, 1))
    layer([[1.0, 2.0]]).sum().backward()
    gradient, copied = layer.weight.grad, copier(layer.weight.tape)
    gradient.fill_(7)
    assert (copied.gradient(), layer.weight.tape.gradient()) == ([1, 2], [7, 7])


def test_an_empty_tape_allocates_nothing():
    """Its buffer would have 4 TB."""
    tape = st.Hypergrad.euclidean(0.1, 2**20, 2**20)
    tape.reset()
    assert copy.deepcopy(tape).shape() == (2**20, 2**20)


def test_a_checkpoint_stores_only_the_tapes_that_have_a_gradient(tmp_path):
    def make():
        layers = nn.Linear(2, 2, name="frozen"), nn.Linear(2, 1, bias=False, name="head")
        for parameter in layers[0].parameters():
            parameter.requires_grad_(False)
        return st.SpiralSession(device="cpu").prepare_module(nn.Sequential(*layers))

    def stored_tapes():
        trainer.checkpoint(path)
        return [name for name in st.load_safetensors(path) if name.startswith("tape/")]

    model, trainer, path = make(), st.ModuleTrainer(clip_norm=1e-3), tmp_path / "checkpoint"
    trainer.train_epoch(model, MSE, [([[1.0, 2.0]], [[3.0]])])
    st.optim.clip_grad_norm_(model.parameters(), 1)
    assert stored_tapes() == []

    # An empty tape of the file empties the model's.
    again = make()
    again([[1.0, 2.0]]).sum().backward()
    st.ModuleTrainer().resume(path, again)
    assert again[1].weight.tape.gradient() == [0, 0]

    model([[1.0, 2.0]]).sum().backward()
    assert stored_tapes() == ["tape/head::weight"]


@pytest.mark.parametrize("has_tape", [False, True])
def test_clipping_is_in_place_unless_the_gradient_has_another_handle(has_tape):
    def address():
        return np.asarray(layer.weight.grad).ctypes.data

    layer = nn.Linear(2, 1, bias=False)
    if has_tape:
        st.SpiralSession(device="cpu").prepare_module(layer)
    layer([[6.0, 8.0]]).sum().backward()
    before = address()
    st.optim.clip_grad_norm_([layer.weight], 5)
    assert address() == before and layer.weight.grad.data() == [3, 4]

    for keep in lambda grad: grad, st.Tensor.detach, np.asarray:
        layer.weight.grad = st.Tensor([[3.0], [4.0]])
        handle = keep(layer.weight.grad)
        st.optim.clip_grad_norm_([layer.weight], 2.5)
        assert (layer.weight.grad.data(), handle.tolist()) == ([1.5, 2], [[3], [4]])


def test_clipping_leaves_an_assigned_array_as_it_is():
    weight, array = nn.Parameter(st.Tensor(1, 2)), np.array([[3, 4]], "f4")
    weight.grad = st.Tensor.from_array(array)
    st.optim.clip_grad_norm_([weight], 2.5)
    assert (weight.grad.data(), array.tolist()) == ([1.5, 2], [[3, 4]])


def test_a_parameter_that_is_listed_twice_is_scaled_once():
    weight = nn.Parameter(st.Tensor(1, 2))
    weight.grad = st.Tensor([[1.0, 1.0]])
    assert st.optim.clip_grad_norm_([weight, weight], 1) == 2
    assert weight.grad.data() == [0.5, 0.5]


@pytest.mark.parametrize("is_own_loop", [False, True])
def test_clip_norm_covers_the_optimisers_other_parameters(is_own_loop):
    """The gradients are 3 for the module's weight, and 4 for the other."""
    model, other = nn.Linear(1, 1, bias=False, init="zeros"), nn.Parameter(st.Tensor(1, 1))
    trainer = st.ModuleTrainer(optimizer=st.optim.SGD([model.weight, other], lr=1), clip_norm=1)

    def loss(output, _):
        return (3 * output + 4 * other).sum()

    if is_own_loop:
        loss(model([[1.0]]), None).backward()
        norm = trainer.apply_step(model)
    else:
        norm = trainer.train_epoch(model, loss, [([[1.0]], [[0.0]])]).grad_norm
    assert [norm, model.weight.item(), other.item()] == pytest.approx([5, -0.6, -0.8])
    assert other.grad is None


@pytest.mark.parametrize("by_fit", [False, True])
def test_a_resumed_run_warns_if_its_roundtable_is_gone(by_fit, tmp_path):
    def train(trainer, schedule):
        if by_fit:
            return trainer.fit(model, MSE, batches, 2, schedule=schedule, progress=False)
        return [trainer.train_epoch(model, MSE, batches, schedule) for _ in range(2)]

    def resumed():
        trainer = session.trainer()
        trainer.resume(tmp_path / "checkpoint", model)
        return trainer

    session, batches = st.SpiralSession(device="cpu"), [(st.Tensor.eye(4), st.Tensor.ones(4, 1))]
    model, schedule = nn.Linear(4, 1), session.roundtable(4, 1, top_k=1, weights=(0, 1, 1))
    first = session.trainer()
    first.train_epoch(model, MSE, batches, schedule)
    first.checkpoint(tmp_path / "checkpoint")
    resumed().checkpoint(tmp_path / "checkpoint")  # which passes the record on
    train(resumed(), schedule)
    with pytest.warns(RuntimeWarning, match="had a roundtable schedule") as caught:
        train(resumed(), None)
    assert len(caught) == 1

    # A run may drop its schedule by itself.
    first.train_epoch(model, MSE, batches)
    first.checkpoint(tmp_path / "checkpoint")
    train(resumed(), None)
