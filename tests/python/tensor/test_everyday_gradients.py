"""Gradients through the forms of everyday programs: none is lost without a word."""

import copy
import math
import pickle
import sys
import warnings

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import Tensor


@pytest.fixture
def w():
    return Tensor(1, 2, [1, 2], requires_grad=True)


def gradient_of(loss, w):
    loss.backward()
    return w.grad.tolist()[0]


def test_results_built_row_by_row(w):
    out = Tensor(2, 2)
    for i in range(2):
        out[i] = w * (i + 1)
    # Σ w²(1 + 4) + Σ w²
    assert gradient_of((out * out).sum() + (w * w).sum(), w) == [12, 24]
    out = Tensor(1, 2)
    out[0, 0], out[0, 1] = w[0, 1], 5.0
    w.zero_grad()
    assert gradient_of((out * out).sum(), w) == [0, 4]


def test_a_tracked_element_is_a_tensor_and_any_other_a_float(w):
    assert gradient_of((w * w).sum() + 3 * w[0, 0], w) == [5, 4]
    x, y = w[0, 0], w[0, 1]
    assert (f"{y:.2f}", y == 2.0, math.sqrt(y * 2), round(y), max(x, y)) == ("2.00", True, 2, 2, 2)
    assert (type(x), x.shape, str(y), f"{y}") == (Tensor, (), "2.0", "2.0")
    with st.no_grad():
        for element in (w[0, 0], Tensor([1.0])[0]):
            assert isinstance(element, float) and type(element.item()) is float
            assert type(pickle.loads(pickle.dumps(element))) is type(copy.copy(element)) is float


@pytest.mark.parametrize(
    "f, slope",  # by y at (1, 2)
    [
        (lambda x, y: x + y, 1),
        (lambda x, y: 1 - y, -1),
        (lambda x, y: x * y, 1),
        (lambda x, y: x / y, -1 / 4),
        (lambda x, y: 3 / y, -3 / 4),
        (lambda x, y: y**3, 12),
        (lambda x, y: y**y, 4 * (math.log(2) + 1)),
        (lambda x, y: -y, -1),
        (lambda x, y: abs(-y), 1),
        (lambda x, y: sum([x, y, y]), 2),
        (lambda x, y: y * np.float32(3), 3),
        (lambda x, y: (Tensor(1, 2, [3, 4]) * y).sum(), 7),
        (lambda x, y: Tensor(1, 1, [3]) ** y, 9 * math.log(3)),
        (lambda x, y: Tensor(1, 1, [3]).scale(y), 3),
        (lambda x, y: Tensor.from_array(y), 1),
    ],
)
def test_arithmetic_with_elements(w, f, slope):
    value, result = f(1.0, 2.0), f(w[0, 0], w[0, 1])
    if isinstance(value, float):
        assert float(result) == pytest.approx(value)
    assert gradient_of(result, w)[1] == pytest.approx(slope, rel=1e-6)


def test_an_element_is_an_exponent():
    x = Tensor(1, 2, [-2, 3], requires_grad=True)
    assert (Tensor(1, 1, [-2]) ** x[0, 1]).item() == -8
    assert gradient_of(Tensor(1, 1, [3]) ** x[0, 1], x)[1] == pytest.approx(27 * math.log(3))


def test_powers_and_factors_that_are_tensors():
    a = Tensor(1, 1, [2], requires_grad=True)
    assert gradient_of(a**a, a) == [pytest.approx(4 * (math.log(2) + 1))]
    a.zero_grad()
    assert gradient_of(a.scale(a), a) == [4]


def test_elements_have_a_tensors_methods(w):
    assert gradient_of(w[0, 1].exp(), w) == pytest.approx([0, math.exp(2)])


def test_converting_an_element_to_a_number_is_refused(w):
    with pytest.raises(st.Unsupported, match="lose its gradient"):
        Tensor(1, 2, [w[0, 0], w[0, 1]])
    with pytest.raises(st.DTypeError, match="no gradient to lose"):
        Tensor(1, 1).fill_(w[0, 1])
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        Tensor(1, 1).fill_(float(w[0, 1]))


@pytest.mark.parametrize("two", [np.float32(2), np.float64(2), np.int64(2), np.full((1, 2), 2.0)])
def test_numpy_on_either_side(w, two):
    for loss, slope in (
        (two * w, 2),
        (w * two, 2),
        (two + w, 1),
        (w - two, 1),
        (two - w, -1),
        (w / two, 0.5),
        (two / w, -2),
    ):
        assert isinstance(loss, Tensor)
        w.zero_grad()
        assert gradient_of(loss.sum(), w)[0] == slope


def test_numpy_functions(w):
    assert gradient_of(np.exp(w).sum(), w) == pytest.approx([math.exp(1), math.exp(2)])
    w.zero_grad()
    assert gradient_of((np.ones((3, 1)) @ w).sum(), w) == [3, 3]
    with pytest.raises(st.Unsupported, match="numpy.tan.*gradient would be lost"):
        np.tan(w)
    assert np.isfinite(w).all() and np.sin(w.detach()).shape == (1, 2)
    # Of constants arrays, as of any object with a buffer.
    assert isinstance(np.float64(2) * w.detach(), np.ndarray)
    total = np.zeros((1, 2))
    total += w.detach()
    assert total.tolist() == [[1, 2]]


def test_shifts_in_one_memory():
    x = Tensor(4, 1, [0, 1, 2, 3])
    x[1:] = np.asarray(x)[:-1]
    assert x.data() == [0, 0, 1, 2]


def test_external_writes_do_not_change_a_gradient():
    memory = np.ones((1, 2), np.float32)
    u, v = Tensor.from_array(memory), Tensor.from_array(memory)
    w = Tensor(1, 2, [1, 1], requires_grad=True)
    y = (w * u).sum()
    v.fill_(5)
    y.backward()
    assert w.grad.tolist() == [[1, 1]]
    view = np.asarray(own := Tensor(1, 2, [3, 3]))
    y = (w * own).sum()
    view[:] = 9  # exported before the graph was there
    w.zero_grad()
    assert gradient_of(y, w) == [3, 3]


def test_selected_columns_cannot_be_written():
    _, columns = st.topk(Tensor(2, 4, range(8), requires_grad=True), 2)
    for view in (np.asarray(columns), np.frombuffer(columns, np.int32)):
        with pytest.raises(ValueError):
            view[:] = 10**8
    assert columns.tolist() == [[3, 2], [3, 2]]
    copied = np.from_dlpack(columns)  # PyTorch writes what is marked as read-only
    assert copied.tolist() == [[3, 2], [3, 2]]


class Foreign:
    """Another library's array, which answers DLPack requests like PyTorch or JAX."""

    def __init__(self, array, versioned, requires_grad=False):
        self.array, self.versioned, self.requires_grad = array, versioned, requires_grad

    def __dlpack__(self, **options):
        return self.array.__dlpack__(**(options if self.versioned else {}))

    def __dlpack_device__(self):
        return (1, 0)


def test_from_array_shares_only_memory_marked_as_writable():
    memory = np.ones((2, 2), np.float32)
    shared, copied = (Tensor.from_array(Foreign(memory, versioned)) for versioned in (True, False))
    copied.fill_(5)  # may be immutable, as JAX's arrays are
    assert memory.sum() == 4
    shared.fill_(5)
    assert memory.sum() == 20


def test_another_librarys_gradients_are_refused():
    with pytest.raises(st.InvalidArgument, match=r"requires a gradient.*detach\(\)"):
        Tensor.from_array(Foreign(np.ones((1, 1), np.float32), True, requires_grad=True))


def test_our_own_gradients_go_through_from_array(w):
    assert gradient_of((Tensor.from_array(w) * 3).sum(), w) == [3, 3]
    leaf = Tensor.from_array(w * 2, requires_grad=True)
    assert leaf.is_leaf and leaf.requires_grad


def test_a_kept_tensor_leaves_by_dlpack_as_a_copy(w):
    z = (w * w).sum()
    # A consumer that ignores the read-only mark, as PyTorch does.
    array = np.from_dlpack(w)
    assert not np.shares_memory(array, w.numpy())
    with pytest.raises(ValueError):
        w.__dlpack__(max_version=(1, 0), copy=False)
    assert gradient_of(z, w) == [2, 4]


def test_numbers_from_tensors():
    assert (int(Tensor(1, 1, [2.7])), int(Tensor(1, 1)), float(Tensor(1, 1, [2.5]))) == (2, 0, 2.5)
    for other in (st.ComplexTensor(1, 1), st.embed.HierarchyEmbedding()):
        for convert in (int, float):
            with pytest.raises(TypeError):
                convert(other)
    assert Tensor(1, 2, [3e38, 3e38]).mean().item() == pytest.approx(3e38)


@pytest.mark.skipif(
    "torch" not in sys.modules and not __import__("importlib").util.find_spec("torch"),
    reason="PyTorch is not installed",
)
def test_pytorch():
    import torch

    x = torch.ones(1, 2, requires_grad=True)
    with pytest.raises(st.InvalidArgument):
        Tensor.from_array(x * 3)
    w = Tensor(1, 2, [1, 1], requires_grad=True)
    z = (w * w).sum()
    torch.from_dlpack(w).fill_(100)
    assert gradient_of(z, w) == [2, 2]


@pytest.mark.parametrize("export", [np.asarray, lambda x: np.array(x, copy=None, ndmin=2)])
def test_a_result_written_through_a_detached_array_is_refused(export):
    w = st.Tensor(1, 2, [1.0, 3.0], requires_grad=True)
    y = w * w
    seen = export(y.detach())
    (y * y).sum().backward(retain_graph=True)  # only looked at: all is well
    assert w.grad.tolist() == [[4.0, 108.0]]
    seen[:] = 2.0
    with pytest.raises(st.InvalidArgument, match="was overwritten"):
        y * y
