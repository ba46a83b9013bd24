"""Gradients of slices, gathers and assignments, which a backward pass adds into one buffer."""

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn, optim


def random_slice(rng, length):
    start, stop = sorted(rng.choice(length + 1, 2, replace=False).tolist())
    step = int(rng.integers(1, 4))
    return slice(start, stop, step) if rng.random() < 0.7 else slice(start, None, -step)


def random_program(rng, x):
    """Returns a linear loss of x, and its gradient.

    An array of x's element numbers undergoes the same reads and writes, so it tells which element
    each weight multiplies. The weights are small integers, whose sums are exact.
    """
    numbers = np.arange(x.rows * x.cols).reshape(x.shape)
    y, loss, expected = x, 0.0, np.zeros(numbers.size)
    for _ in range(int(rng.integers(1, 10))):
        rows, cols = random_slice(rng, y.rows), random_slice(rng, y.cols)
        kind = rng.choice(["block", "row", "rows", "elements", "whole", "write", "reshape", "cat"])
        if kind == "write":
            y, source = x.clone() if y is x else y, int(rng.integers(y.rows))
            y[rows, cols] = y[source : source + 1, cols]
            numbers[rows, cols] = numbers[source, cols].copy()
            continue
        if kind == "reshape":
            y, numbers = y.reshape(y.cols, y.rows).clone(), numbers.reshape(y.cols, y.rows)
            continue

        listed = rng.integers(y.rows, size=int(rng.integers(1, 6)))
        if kind == "elements":
            index = rng.integers(y.cols, size=(y.rows, 2))
            part, read = y.gather(1, index), np.take_along_axis(numbers, index, 1)
        elif kind == "cat":
            part = st.Tensor.cat_rows([y[rows], y[listed]])
            read = np.concatenate([numbers[rows], numbers[listed]])
        else:
            key = {"block": (rows, cols), "row": slice(listed[0], listed[0] + 1), "rows": listed}
            part, read = (y[key[kind]], numbers[key[kind]]) if kind in key else (y, numbers)
        weights = rng.integers(-4, 5, read.shape).astype(np.float32)
        loss = loss + (part * st.Tensor(weights).to(x.device)).sum()
        np.add.at(expected, read, weights)
    return loss + y[:1, :1].sum() * 0.0, expected.reshape(x.shape)


@pytest.mark.parametrize("shape", [(40, 3), (9, 37)])
def test_random_reads_and_writes_have_exact_gradients(device, shape):
    rng = np.random.default_rng(0)
    for _ in range(150 if device == "cpu" else 25):
        x = st.Tensor.zeros(*shape, requires_grad=True, device=device)
        loss, expected = random_program(rng, x)
        loss.backward(retain_graph=True)
        loss.backward()
        np.testing.assert_array_equal(x.grad.tolist(), 2 * expected)


def test_a_custom_function_gets_the_whole_gradient_and_keeps_its_own_array():
    own, received = np.ones((8, 2), np.float32), []

    class Constant(st.autograd.Function):
        @staticmethod
        def forward(ctx, x):
            return x * 1.0

        @staticmethod
        def backward(ctx, gradient):
            received.append(gradient)
            return st.Tensor.from_array(own, copy=False)

    x = st.Tensor.zeros(8, 2, requires_grad=True)
    y = x * 1.0
    y[0] = 5.0
    (Constant.apply(y)[2:3].sum() + y[1:2].sum() + Constant.apply(y)[3:4].sum()).backward()
    assert x.grad.numpy()[:, 0].tolist() == [0, 3, 2, 2, 2, 2, 2, 2]
    assert own.min() == own.max() == 1
    assert sorted(np.flatnonzero(g.numpy()[:, 0]).tolist() for g in received) == [[2], [3]]


@pytest.mark.parametrize(
    "make",
    [
        lambda table: optim.SGD([table], lr=0.1),
        lambda table: optim.Adam([table], lr=0.1),
        lambda table: optim.Adam([table], lr=0.1, lazy=True),
    ],
)
def test_a_slice_of_a_table_trains_like_the_list_of_its_rows(device, make):
    def trained(key):
        table = nn.Parameter(st.Tensor.ones(1 << 16, 16 if device == "cpu" else 64, device=device))
        optimizer = make(table)
        for _ in range(2):
            optimizer.zero_grad()
            (table[key] ** 2).sum().backward()
            optimizer.step()
        return table.detach()[:16, :1].tolist()

    found = trained(slice(11, 2, -4))
    assert found == trained([11, 7, 3])
    assert [i for i, [value] in enumerate(found) if value != 1] == [3, 7, 11]
