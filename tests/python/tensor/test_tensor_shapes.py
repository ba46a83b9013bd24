"""Reshaped tensors without a link are values, and a column broadcasts against a row."""

import copy
import operator
import pickle
import threading

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn, optim

ROWS, COLS = 200, 64  # enough for a tracked reshaped tensor to share its memory


def step(x):
    x.grad = st.Tensor.ones(*x.shape())
    optim.SGD([x], lr=0.5).step()


CHANGES = {
    "fill_": lambda x: x.fill_(7),
    "copy_": lambda x: x.copy_(x + 1),
    "add_row_inplace": lambda x: x.add_row_inplace([1] * x.cols),
    "add_scaled_inplace": lambda x: x.add_scaled_inplace(x, 2),
    "element": lambda x: operator.setitem(x, (3, 4), 7),
    "slice": lambda x: operator.setitem(x, slice(2, 9), 7),
    "rows": lambda x: operator.setitem(x, [1, 5], 7),
    "mask": lambda x: operator.setitem(x, x > 0.5, 7),
    "detached": lambda x: x.detach().fill_(7),
    "numpy": lambda x: x.numpy().fill(7),
    "asarray": lambda x: np.asarray(x).fill(7),
    "memoryview": lambda x: operator.setitem(memoryview(x), (0, 0), 7),
}


@pytest.mark.parametrize("changed", [0, 1, 2])
@pytest.mark.parametrize("change", CHANGES)
def test_a_change_reaches_no_other_shape(change, changed):
    x = st.Tensor.rand(ROWS, COLS).requires_grad_()
    before, y = x.data(), x.reshape(COLS, ROWS)
    tensors = [t.detach() for t in (x, y.contiguous(), y.reshape(-1, 8).contiguous())]
    del x, y
    CHANGES[change](tensors[changed])
    assert [t.data() == before for t in tensors] == [i != changed for i in range(3)]


def test_arrays_that_share_a_tensor_go_on_sharing_it():
    array = np.zeros((ROWS, COLS), np.float32)
    own = st.Tensor(ROWS, COLS)
    for x, view in ((st.Tensor.from_dlpack(array), array), (own, own.numpy())):
        y = x.detach().requires_grad_().reshape(-1, 2).detach()
        view += 1
        x.copy_(x + 1)
        assert (x.min().item(), view.min(), y.max().item()) == (2, 2, 0)


def test_a_step_and_a_copy_leave_a_reshaped_parameter_alone():
    weight = nn.Parameter(st.Tensor(ROWS, COLS))
    flat = weight.reshape(1, -1).detach()
    twins = [copy.deepcopy(flat), pickle.loads(pickle.dumps(flat))]
    step(weight)
    assert weight.max().item() == -0.5
    assert [x.abs().max().item() for x in (flat, *twins)] == [0, 0, 0]


def test_a_reader_survives_a_change_of_a_reshaped_tensor():
    ones, left, found = st.Tensor.ones(1024, 1024), st.Tensor.ones(128, 1024), []
    reader = threading.Thread(target=lambda: found.extend((left @ ones).min() for _ in range(8)))
    reader.start()
    while reader.is_alive():
        flat = ones.detach().requires_grad_().reshape(1, -1).detach()
        ones.fill_(1)
        del flat
        st.Tensor.full(1024, 1024, -7)  # takes any buffer that was freed
    assert [x.item() for x in found] == [1024] * 8


def test_gradients_share_nothing_with_each_other_or_the_caller():
    a, b = (st.Tensor(ROWS, COLS).requires_grad_() for _ in range(2))
    given = st.Tensor.ones(COLS, ROWS)
    (a + b).reshape(COLS, ROWS).backward(given)
    given.fill_(5)
    a.grad.numpy()[:] = 3
    assert [(x.shape(), x.mean().item()) for x in (given, a.grad, b.grad)] == [
        ((COLS, ROWS), 5),
        ((ROWS, COLS), 3),
        ((ROWS, COLS), 1),
    ]


def test_a_graph_keeps_the_values_that_were_reshaped():
    x, weight = st.Tensor.ones(ROWS, COLS), st.Tensor.ones(COLS, ROWS).requires_grad_()
    loss = (x.reshape(COLS, ROWS) * weight).sum()
    x.fill_(9)
    loss.backward()
    assert weight.grad.max().item() == 1


@pytest.mark.parametrize("cols", [2, 7, 16, 129])
def test_a_column_broadcasts_against_a_row(cols):
    draw = np.random.default_rng(0)
    a, b = (draw.uniform(1, 2, shape).astype(np.float32) for shape in ((300, 1), (1, cols)))
    column, row = (st.Tensor.from_array(v).requires_grad_() for v in (a, b))
    for f in (operator.add, operator.sub, operator.mul, operator.truediv, operator.lt):
        assert f(column, row).tolist() == f(a, b).tolist()
        assert f(row, column).tolist() == f(b, a).tolist()
    assert st.where(column > 1.5, row, 0).tolist() == np.where(a > 1.5, b, 0).tolist()

    a, b = a.astype(float), b.astype(float)
    (column / row + column.maximum(row) + row.atan2(column)).sum().backward()
    by_column = 1 / b + (a > b) - b / (a * a + b * b)
    by_row = -a / b**2 + (a < b) + a / (a * a + b * b)
    np.testing.assert_allclose(column.grad.numpy()[:, 0], by_column.sum(1), 1e-5)
    np.testing.assert_allclose(row.grad.numpy()[0], by_row.sum(0), 1e-5, 1e-4)


def test_changes_in_place_and_losses_do_not_broadcast_a_column_against_a_row():
    column, row = st.Tensor(3, 1), st.Tensor(1, 3)
    for refused in (
        lambda x, y: x.add_scaled_inplace(y, 1),
        st.Tensor.copy_,
        lambda x, y: operator.setitem(x, slice(None), y),
        lambda x, y: operator.setitem(x, y > 0, 1),
        nn.MeanSquaredError(),
        nn.MeanAbsoluteError(),
        nn.Huber(),
        nn.BinaryCrossEntropy(),
        st.PoincareBall().dist,
    ):
        with pytest.raises(st.InvalidArgument):
            refused(column, row)
