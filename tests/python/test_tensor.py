import copy
import gc
import math
import pickle
import threading
import time

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import ComplexTensor, Tensor


def test_construction_and_members():
    t = Tensor(2, 2, [1, 2, 3, 4])
    assert (t.rows, t.cols, t.device, t.shape()) == (2, 2, "cpu", (2, 2))
    assert t.data() == [1, 2, 3, 4]
    assert t.tolist() == [[1, 2], [3, 4]]
    assert Tensor(1, 2).data() == [0, 0]
    assert Tensor(1, 3, (1.0, True, 2)).data() == [1, 1, 2]
    assert Tensor.eye(2, 3).tolist() == [[1, 0, 0], [0, 1, 0]]
    assert Tensor.from_rows([[1, 2], [3, 4]]).tolist() == t.tolist()
    assert Tensor.full(1, 2, 0.5, requires_grad=True).requires_grad
    assert Tensor.cat_rows([t, t]).shape() == (4, 2)
    assert Tensor.cat_cols([t, t]).shape() == (2, 4)
    assert Tensor(1, 1, [10**400]).item() == math.inf
    assert t.T.tolist() == t.transpose().tolist() == [[1, 3], [2, 4]]


def test_operators_with_tensors_and_numbers():
    t = Tensor(1, 2, [1, 2])
    assert (t + 1).data() == [2, 3]
    assert (1 - t).data() == [0, -1]
    assert (2 / t).data() == [2, 1]
    assert (t**2).data() == [1, 4]
    assert (-t).data() == [-1, -2]
    assert (t @ t.T).item() == 5
    assert (t * t).data() == t.hadamard(t).data() == [1, 4]
    assert t.add(t).data() == t.scale(2).data() == [2, 4]
    assert (
        t.add(1).data() == [2, 3] and t.sub(1).data() == [0, 1] and t.hadamard(3).data() == [3, 6]
    )
    with pytest.raises(TypeError):
        t.add("1")
    with pytest.raises(TypeError):
        t + "1"
    with pytest.raises(TypeError):
        t + 1j


def test_reductions_take_none_or_an_axis():
    t = Tensor(2, 2, [1, 2, 3, 4])
    assert t.sum().item() == 10
    assert t.sum(axis=0).tolist() == [4, 6]
    assert t.mean(1).tolist() == [1.5, 3.5]
    assert t.max().item() == 4 and t.min(axis=0).data() == [1, 2]
    assert t.norm(dim=1).shape() == (2,)
    assert t.sum_axis0() == [4, 6]
    assert t.squared_l2_norm() == 30
    with pytest.raises(IndexError):
        t.sum(2)
    with pytest.raises(TypeError):
        t.sum("rows")


def test_indexing_copies():
    t = Tensor(3, 3, range(9))
    assert t[1].tolist() == [3, 4, 5]
    assert t[-1, -1] == 8
    assert t[::2, 1:].tolist() == [[1, 2], [7, 8]]
    assert t[1, :2].tolist() == [3, 4]
    assert t[:, 0].shape() == (3,)
    t[0] = 7
    t[1:, :1] = Tensor(2, 1, [8, 9])
    t[2, 2] = [[5]]
    assert t.tolist() == [[7, 7, 7], [8, 4, 5], [9, 7, 5]]
    assert len(t) == 3
    assert [row.data() for row in t] == t.tolist()
    for bad in (3, (0, 3), (-4, 0)):
        with pytest.raises(IndexError):
            t[bad]
    assert t[1:1].shape() == (0, 3)
    with pytest.raises(TypeError):
        t["a"]
    with pytest.raises(IndexError):
        t[0, 0, 0]


def test_truth_identity_and_repr():
    t = Tensor(1, 1, [0.1])
    assert float(t) == pytest.approx(0.1)
    assert bool(t) and not Tensor(1, 1)
    with pytest.raises(ValueError):
        bool(Tensor(1, 2))
    assert t == t and t == Tensor(1, 1, [0.1]) and t != Tensor(1, 1, [0.2])
    assert len({t, t.clone()}) == 2
    assert repr(Tensor(2, 2, [0.1, 0.2, 0.3, 0.4])) == "Tensor([[0.1, 0.2], [0.3, 0.4]])"


def test_copies_and_pickles():
    t = Tensor(1, 2, [1, 2], requires_grad=True)
    shared, deep = copy.copy(t), copy.deepcopy(t)
    back = pickle.loads(pickle.dumps(t))
    with st.no_grad():
        t.fill_(5)
    assert shared.data() == [5, 5]
    assert deep.data() == back.data() == [1, 2]
    assert deep.requires_grad and back.requires_grad
    z = ComplexTensor(1, 2, [1 + 2j, 3])
    assert pickle.loads(pickle.dumps(z)).data() == z.data()
    ball = st.PoincareBall(-2.0)
    assert pickle.loads(pickle.dumps(ball)) == ball and hash(ball) == hash(st.PoincareBall(-2.0))


def test_gradients_and_no_grad():
    x = Tensor(1, 2, [2, 3], requires_grad=True)
    y = (x * x).sum()
    assert not y.is_leaf and x.is_leaf
    y.backward()
    assert x.grad.data() == [4, 6]
    x.zero_grad()
    assert x.grad is None
    x.grad = Tensor(1, 2, [1, 1])
    with pytest.raises(ValueError):
        x.grad = Tensor(2, 2)
    assert x.grad.data() == [1, 1]
    x.grad = None
    with st.no_grad():
        assert not (x * x).requires_grad

    @st.no_grad()
    def double(v):
        return v * 2

    assert not double(x).requires_grad
    assert (x * 2).requires_grad
    with pytest.raises(ValueError) as caught:
        y.backward()
    assert caught.value.code == "graph"
    with pytest.raises(NotImplementedError):
        (x * 2).backward(Tensor(1, 2, requires_grad=True))


def test_no_grad_may_be_nested():
    x = Tensor(1, 1, [2], requires_grad=True)
    with st.no_grad():
        with st.no_grad():
            assert not st.is_grad_enabled()
        assert not st.is_grad_enabled() and not (x * x).requires_grad
    assert st.is_grad_enabled() and (x * x).requires_grad


def test_a_retained_graph_is_walked_again():
    x = Tensor(1, 2, [2, 3], requires_grad=True)
    y = (x * x).sum()
    y.backward(retain_graph=True)
    assert x.grad.data() == [4, 6]
    y.backward()
    assert x.grad.data() == [8, 12]
    with pytest.raises(ValueError) as caught:
        y.backward()
    assert caught.value.code == "graph"


def test_clamp_and_rows_added_in_place():
    t = Tensor(1, 4, [-2, 0.5, 3, math.inf])
    assert t.clamp(-1, 1).data() == [-1, 0.5, 1, 1]
    assert t.clamp(min=1).data() == [1, 1, 3, math.inf] and t.clamp(max=0).data() == [-2, 0, 0, 0]
    with pytest.raises(ValueError, match="clamp"):
        t.clamp(1, -1)
    m = Tensor(2, 2, [1, 2, 3, 4])
    m.add_row_inplace([10, 20])
    m.add_row_inplace(Tensor(1, 2, [0.5, 0]))
    assert m.tolist() == [[11.5, 22], [13.5, 24]]
    with pytest.raises(ValueError, match="add_row_inplace"):
        m.add_row_inplace([1])


def test_the_random_generator():
    st.manual_seed(3)
    a = Tensor.rand(2, 2)
    assert Tensor.rand(2, 2).data() != a.data()
    assert Tensor.rand(2, 2, seed=3).data() == a.data()
    st.manual_seed(3)
    assert Tensor.rand(2, 2).data() == a.data()
    for bad in (-1, 2**64):
        with pytest.raises(ValueError) as caught:
            st.manual_seed(bad)
        assert caught.value.code == "invalid_value"
    with pytest.raises(TypeError):
        st.manual_seed("1")


def test_complex_tensors():
    z = ComplexTensor(1, 2, [1 + 2j, (3, -1)])
    assert z.data() == [1 + 2j, 3 - 1j]
    assert z.conj().data() == [1 - 2j, 3 + 1j]
    assert (z + 1).data() == [2 + 2j, 4 - 1j]
    assert (2j * z).data() == [-4 + 2j, 2 + 6j]
    assert (z * Tensor(1, 2, [2, 3])).data() == [2 + 4j, 9 - 3j]
    assert z.to_tensor().data() == [1, 2, 3, -1]
    assert ComplexTensor.from_tensor(z.to_tensor()).data() == z.data()
    assert z[0, 1] == 3 - 1j and z[:, :1].data() == [1 + 2j]
    z[0, 0] = 5j
    assert z.data() == [5j, 3 - 1j]
    assert z.abs().data()[0] == 5 and z.real().data() == [0, 3]
    with pytest.raises(TypeError):
        ComplexTensor(1, 1, ["a"])
    with pytest.raises(ValueError):
        ComplexTensor(1, 2, [1j])


def test_complex_products_and_angles():
    a = np.array([[1 + 2j, -3j, 2], [0, 1 - 1j, -4]])
    b = np.array([[2, 1j], [-1, 3 + 1j], [1 - 2j, 5]])
    x, y = ComplexTensor.from_array(a), ComplexTensor.from_array(b)
    assert x.matmul(y).tolist() == (x @ y).tolist() == (a @ b).tolist()  # small integers: exact
    assert np.asarray(x.angle()) == pytest.approx(np.angle(a), rel=1e-6)
    with pytest.raises(ValueError, match="matmul"):
        x.matmul(x)


def test_complex_quotients():
    a = np.array([[1 + 2j, -3j, 2], [0, 1 - 1j, -4]])
    b = np.array([[2, 1j, 1 - 2j]])
    x, y = ComplexTensor.from_array(a), ComplexTensor.from_array(b)
    assert np.allclose(x / y, a / b, rtol=1e-6)
    assert np.allclose(x.div(y), a / b, rtol=1e-6)
    assert np.allclose(x / 2j, a / 2j, rtol=1e-6)
    assert np.allclose((1 + 1j) / y, (1 + 1j) / b, rtol=1e-6)
    assert np.allclose(x / Tensor(1, 3, [1, 2, 4]), a / [1, 2, 4], rtol=1e-6)
    assert (x / y).shape() == (2, 3)
    for wrong in ("a", None):
        with pytest.raises(TypeError):
            x / wrong
        with pytest.raises(TypeError):
            x.div(wrong)
    with pytest.raises(ValueError, match="div"):
        x / ComplexTensor(1, 2)


def test_a_mobius_map_moves_the_disc():
    random = np.random.default_rng(3)
    z = np.sqrt(random.random((50, 1))) * 0.97 * np.exp(2j * np.pi * random.random((50, 1)))
    a = 0.5 - 0.3j
    z = ComplexTensor.from_array(z.astype(np.complex64))
    moved = (z - a) / (1 - z * a.conjugate())
    by_gyrovectors = st.PoincareBall().mobius_add(Tensor(1, 2, [-a.real, -a.imag]), z.to_tensor())
    assert np.allclose(moved.to_tensor(), by_gyrovectors, atol=2e-6)


def test_long_operations_release_the_interpreter_lock():
    a = Tensor.rand(1200, 1200, seed=1)
    ticks = []
    done = threading.Event()

    def count():
        while not done.is_set():
            ticks.append(time.perf_counter())
            time.sleep(0.001)

    thread = threading.Thread(target=count)
    thread.start()
    start = time.perf_counter()
    for _ in range(6):
        a @ a
    end = time.perf_counter()
    done.set()
    thread.join()
    # A held lock would let the other thread in between the products only.
    assert sum(start < t < end for t in ticks) > 12


def test_tensors_are_freed():
    def alive():
        gc.collect()
        return sum(isinstance(o, Tensor) for o in gc.get_objects())

    before = alive()
    x = Tensor(4, 4, requires_grad=True)
    y = (x @ x).sum()
    y.backward()
    del x, y
    assert alive() == before
