"""A write to a slice, a transpose or a reshaped tensor reaches its origin, or is refused."""

import numpy as np
import pytest

import spiraltorch as st

WRITES = [
    "top = x[:2]; top *= 0",
    "x.T[0] = 7",
    "x.reshape(-1)[3] = 5",
    "x[1][2] = -1",
    "column = x[:, 0]; column **= 2",
    "block = x[:2, :2]; block @= block.T",
    "for row in x: row -= 1",
    "x[::-1].T[[0, 2]] = 3",
    "part = x[1:]; part[part > 6] = 0",
    "a, b = x[:2], x[1:]; a += 1; b *= 2",
    "x.T[1:] = x.T[:-1]",
]


@pytest.mark.parametrize("rows", [3, 2000])
@pytest.mark.parametrize("statement", WRITES)
def test_a_write_changes_what_it_changes_in_numpy(statement, rows, device):
    array = np.arange(4.0 * rows).reshape(rows, 4) % 11
    x = st.tensor(array, device=device)
    for written in array, x:
        exec(statement, {"x": written})
    assert x.tolist() == array.tolist()


def test_a_write_reads_the_origin_again():
    x = st.ones(2, 2)
    flat = x.reshape(-1)
    x += 1
    assert flat.tolist() == [1] * 4
    flat *= 3
    assert flat.tolist() == x.data() == [6] * 4
    x += 1
    assert flat.clamp_(0, 9).tolist() == x.data() == [7] * 4


def test_a_write_reaches_every_tensor_between():
    root = st.zeros(12)
    x = root.reshape(3, 4)
    x[1].fill_(2)
    assert x.data() == root.data() == [0] * 4 + [2] * 4 + [0] * 4


def test_a_write_reaches_an_array_and_a_parameter():
    array, w = np.ones((2, 2), np.float32), st.nn.Parameter(st.ones(2, 2))
    st.from_numpy(array)[0].zero_()
    w.data[0].zero_()
    w[1].detach().mul_(2)
    with st.no_grad():
        w.T[0] += 1
    assert array.tolist() == [[0, 0], [1, 1]] and w.tolist() == [[1, 0], [3, 2]]


def test_a_write_through_a_selection_has_its_gradient():
    w, out = st.tensor([1.0, 2.0], requires_grad=True), st.ones(2, 2)
    first, second = out.unbind()
    first *= w
    second += w * w
    (out * st.tensor([[1.0, 1.0], [10.0, 10.0]])).sum().backward()
    assert w.grad.tolist() == [21, 41]


@pytest.mark.parametrize(
    "select", [lambda x: x.flatten(), lambda x: x.expand(2, 2, 3), lambda x: x.T.reshape(-1)]
)
def test_a_write_without_a_place_in_the_origin_is_refused(select):
    x = st.ones(2, 3)
    with pytest.raises(st.InvalidArgument, match="would not reach"):
        select(x).fill_(0)
    assert x.data() == [1] * 6
    assert select(x).clone().fill_(0).sum() == 0


def test_a_refused_write_changes_nothing():
    w = st.ones(2, 2, requires_grad=True)
    row = w[0]
    with pytest.raises(st.InvalidArgument, match="leaf"):
        row += 1
    assert row.tolist() == [1, 1] and w.data() == [1] * 4


def test_clone_and_contiguous_end_the_link():
    x = st.ones(2, 2)
    x.T.contiguous().fill_(0), x[0].clone().fill_(0)
    assert x.data() == [1] * 4


def test_numpy_cannot_write_to_a_selection():
    x = st.ones(2, 2)
    with pytest.raises(ValueError, match="read-only"):
        np.clip(x[:, 1], 0, 0, out=x[:, 1])
    with pytest.raises(ValueError, match="read-only"):
        x[0].numpy()[1] = 7
    with pytest.raises(st.Unsupported, match="index_add"):
        np.add.at(x[0], [0], 1)


def test_a_large_transpose_keeps_its_values_when_the_origin_changes():
    array = np.random.default_rng(0).normal(size=(100, 70)).astype(np.float32)
    x = st.tensor(array)
    turned = x.T
    x.fill_(0)
    np.testing.assert_allclose((turned @ st.ones(100)).numpy(), array.sum(0), atol=1e-4)
    assert turned.tolist() == array.T.tolist()


@pytest.mark.parametrize(
    "use",
    [np.asarray, lambda w: np.concatenate([w, w]), lambda w: st.zeros(2).fill_(w[0]), memoryview]
    + [lambda w: st.ones(2).clamp(max=w[0]), lambda w: st.tensor([w[0], w[1]])],
)
def test_no_gradient_is_dropped_silently(use):
    w = st.ones(2, requires_grad=True)
    with pytest.raises((st.Unsupported, TypeError, BufferError)):
        use(w)
    with st.no_grad():
        use(w)
    assert w.numpy().tolist() == np.from_dlpack(w).tolist() == [1, 1]
