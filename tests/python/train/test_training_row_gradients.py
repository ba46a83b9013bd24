"""Tapes of tables hold the rows that were read, and take the steps of the whole matrix."""

import copy
import functools
import pickle

import numpy as np
import pytest
from native_layers import LAYERS, TABLE, make_layer

import spiraltorch as st
from spiraltorch import nn

COUNT, DIM, RATE = 64, 3, 0.05
BATCHES = [[5, 9, 5, 63], [9, 0]]


def start(scale=0.3):
    return st.Tensor.randn(COUNT, DIM, seed=1) * scale


class Table(nn.Module):
    def __init__(self, weight, read):
        super().__init__()
        self.weight, self.read = weight, read

    def forward(self, rows):
        return self.read(self.weight, st.IndexTensor(rows))


def selected(table, rows):
    return table.index_select(rows)


def sampled(table, rows):
    queries = st.Tensor.full(rows.rows, DIM, 0.1)
    return st.geometry.sampled_dist(queries, table, rows, st.PoincareBall())


def embedding():
    layer = nn.Embedding(COUNT, DIM)
    layer.load_state_dict({"embedding::weight": start()})
    return layer


def on_hyperboloid():
    space = st.Lorentz()
    return Table(nn.Parameter(space.expmap0(space.lift(start())), space), selected)


def seeded_table(name):
    st.manual_seed(0)
    count, dim = start().shape
    return make_layer(name, 1, dim, {"count": count})


TABLES = {
    "Embedding": embedding,
    "PoincareEmbedding": lambda: nn.PoincareEmbedding.from_pretrained(start(), -1.0),
    "a parameter": lambda: Table(nn.Parameter(start()), selected),
    "points of the hyperboloid": on_hyperboloid,
    "sampled distances": lambda: Table(nn.Parameter(start(), st.PoincareBall()), sampled),
}
for name, row in LAYERS.items():
    if row.takes == "indices" and name not in TABLES:
        TABLES[name] = functools.partial(seeded_table, name)


def test_every_embedding_layer_has_a_row():
    missing = sorted({name for name in nn.__all__ if name.endswith("Embedding")} - set(TABLES))
    assert not missing, f"add rows for {missing} to {TABLE}"


def prepared(name):
    return st.SpiralSession(device="cpu").prepare_module(TABLES[name]())


def accumulate(model):
    for rows in BATCHES:
        ((model(st.Tensor(len(rows), 1, rows)) - 0.2) ** 2).sum().backward()


def dense_reference(name):
    """The gradient without a tape, and the table after the step of a tape that holds all of it."""
    model = TABLES[name]()
    accumulate(model)
    gradient = model.weight.grad.clone()
    st.SpiralSession(device="cpu").prepare_module(model)
    model.weight.tape.accumulate_wave(gradient)
    model.weight.tape.apply(model.weight)
    return gradient.numpy(), model.weight.detach().numpy()


def resumed(model, name, folder):
    again, trainer = prepared(name), st.ModuleTrainer()
    trainer.checkpoint(folder / "checkpoint", model)
    trainer.resume(folder / "checkpoint", again)
    return again


def with_copied_tape(copier):
    def use(model, name, _):
        again = TABLES[name]()
        again.weight.attach_tape(copier(model.weight.tape))
        model.zero_grad()
        return again

    return use


def after(action):
    return lambda model, name, _: (action(model), model)[1]


BEFORE_THE_STEP = {
    "nothing": after(lambda model: None),
    "reading grad": after(lambda model: model.weight.grad),
    "a clipping that does not act": after(lambda m: st.optim.clip_grad_norm_(m.parameters(), 1e9)),
    "a checkpoint": resumed,
    "a copy": with_copied_tape(copy.copy),
    "a pickle": with_copied_tape(lambda tape: pickle.loads(pickle.dumps(tape))),
}
STEPS = {
    "apply": lambda model: model.weight.tape.apply(model.weight),
    "apply_step": lambda model: st.ModuleTrainer(default_step=False).apply_step(model),
    "SGD": lambda m: st.ModuleTrainer(optimizer=st.optim.SGD(m.parameters(), RATE)).apply_step(m),
}


@pytest.mark.parametrize("step", STEPS)
@pytest.mark.parametrize("before", BEFORE_THE_STEP)
@pytest.mark.parametrize("name", TABLES)
def test_a_step_of_rows_is_that_of_the_whole_matrix(name, before, step, tmp_path):
    (gradient, expected), model = dense_reference(name), prepared(name)
    accumulate(model)
    np.testing.assert_allclose(model.weight.tape.gradient(), gradient.ravel(), atol=1e-6)
    model = BEFORE_THE_STEP[before](model, name, tmp_path)
    STEPS[step](model)
    np.testing.assert_allclose(model.weight.detach().numpy(), expected, atol=1e-6)
    assert model.weight.tape.gradient() == [0] * gradient.size
    assert model.weight.grad.tolist() == (0 * gradient).tolist()


@pytest.mark.parametrize("name", TABLES)
def test_a_step_reads_no_other_row(name):
    """The step of the whole matrix would refuse the row that is not finite."""
    model = prepared(name)
    with st.no_grad():
        model.weight[20, 1] = float("inf")
    for _ in range(2):
        accumulate(model)
        st.ModuleTrainer().apply_step(model)
        with pytest.warns(RuntimeWarning, match="no parameter of the module has a gradient"):
            st.ModuleTrainer().apply_step(model)
    assert model.weight[5].tolist() != TABLES[name]().weight[5].tolist()


@pytest.mark.parametrize("is_dense_first", [False, True])
def test_rows_and_a_dense_gradient_add_up(is_dense_first):
    model = prepared("Embedding")
    parts = [accumulate, lambda m: m.weight.sum().backward()]
    for part in parts[:: -1 if is_dense_first else 1]:
        part(model)
    np.testing.assert_allclose(model.weight.grad, dense_reference("Embedding")[0] + 1, atol=1e-6)


def test_clipping_scales_the_rows():
    model, (gradient, _) = prepared("Embedding"), dense_reference("Embedding")
    accumulate(model)
    st.ModuleTrainer(clip_norm=0.1).apply_step(model)
    expected = start().numpy() - RATE * 0.1 * gradient / np.linalg.norm(gradient)
    np.testing.assert_allclose(model.weight.detach(), expected, atol=1e-6)


def test_the_guard_saturates_rows_and_names_the_one_that_is_not_finite():
    model = st.SpiralSession("cpu", default_step=False).prepare_module(prepared("Embedding"))
    (model([[7]]) * 1e9).sum().backward()
    with pytest.raises(st.InvalidArgument, match=r"at \(40, 0\)"):
        (model([[40]]) * float("inf")).sum().backward()
    assert model.weight.grad.sum(axis=1).data() == [3e6 * (row == 7) for row in range(COUNT)]


@pytest.mark.parametrize("name", ["Embedding", "PoincareEmbedding"])
def test_the_default_step_does_not_depend_on_the_rows_that_were_not_read(name):
    """The small table has a dense gradient, and the large one rows. Both count as having the
    least typical entry."""
    found = []
    for count in 4, COUNT:
        st.manual_seed(0)
        head = nn.PoincareMLR(DIM, 2, gain=30)
        table = getattr(nn, name)(count, DIM)
        table.load_state_dict({table.named_parameters()[0][0]: start(0.01)[:count]})
        model = st.SpiralSession(device="cpu").prepare_module(nn.Sequential(table, head))
        table.parameters()[0].tape.set_step_count(0)  # the loaded weights are initial ones
        st.ModuleTrainer().train_epoch(model, nn.CrossEntropy(), [([[1], [2]], [[1], [0]])] * 2)
        found.append(table.weight.detach().numpy()[:4])
    assert 1e-3 < np.abs(found[0] - start(0.01).numpy()[:4]).max() < 1
    np.testing.assert_allclose(*found, atol=1e-6)
