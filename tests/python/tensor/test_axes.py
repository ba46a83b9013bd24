"""Tensors of up to six axes have NumPy's shapes and values, and their gradients."""

import copy
import pickle

import numpy as np
import pytest
from axis_programs import check_beside_numpy

import spiraltorch as st

A = np.random.default_rng(0).normal(size=(2, 3, 4)).astype(np.float32)
KINDS = {
    "Tensor": (A, st.tensor),
    "int32": (np.arange(24).reshape(A.shape), st.IndexTensor),
    "int64": (np.arange(24).reshape(A.shape) * 2**33 + 1, st.IndexTensor),
    "Mask": (A > 0, lambda a: st.tensor(a) > 0),
}


@pytest.mark.parametrize("first_seed", range(0, 1000, 250))
def test_random_programs_give_numpys_shapes_values_and_slopes(first_seed):
    for seed in range(first_seed, first_seed + 250):
        check_beside_numpy(seed)


def test_random_programs_on_webgpu(wgpu):
    with st.SpiralSession(wgpu):
        for seed in range(1000, 1100):
            check_beside_numpy(seed)


@pytest.mark.parametrize("kind", KINDS)
def test_indices_and_masks_are_rearranged_like_tensors(kind, device):
    array, make = KINDS[kind]
    with st.SpiralSession(device):
        x = make(array)
        pairs = [
            (x.permute(2, 0, 1), array.transpose(2, 0, 1)),
            (x[:, ::-1, None, 1:], array[:, ::-1, None, 1:]),
            (x[[1, 0], :, [3, -1]], array[[1, 0], :, [3, -1]]),
            (x.repeat(2, 1, 1, 2).flip(1), np.flip(np.tile(array, (2, 1, 1, 2)), 1)),
            (st.cat(x.chunk(2, 1)[::-1], 1), np.concatenate([array[:, 2:], array[:, :2]], 1)),
            (st.stack(x.unbind(1), -1), np.moveaxis(array, 1, -1)),
            (x == x[:1, :, :1], array == array[:1, :, :1]),
        ]
    for found, expected in pairs:
        assert found.tolist() == expected.tolist()
    assert all(type(found) is type(x) for found, _ in pairs[:-1])


@pytest.mark.parametrize("shape", [(3, 70, 65), (2, 5, 17, 33), (40, 3, 2, 2, 3, 9)])
def test_large_permutations_and_reductions(shape, device):
    array = np.random.default_rng(1).normal(size=shape).astype(np.float32)
    x, rng = st.tensor(array, device=device), np.random.default_rng(2)
    for order in (rng.permutation(len(shape)).tolist() for _ in range(8)):
        assert np.array_equal(x.permute(order).numpy(), array.transpose(order))
    for axis in range(len(shape)):
        assert np.array_equal(x.amax(axis).numpy(), array.max(axis))
        assert np.array_equal(x.argmin(axis).numpy(), array.argmin(axis))
        np.testing.assert_allclose(x.std(axis).numpy(), array.std(axis), atol=1e-5)


@pytest.mark.parametrize("n, k, m", [(70, 33, 68), (3, 130, 2), (130, 20, 12), (1, 5, 1)])
@pytest.mark.parametrize("count", [2, 9])
def test_batched_products_of_transposes(count, n, k, m, device):
    rng = np.random.default_rng(3)
    a, b, g = (rng.normal(size=(count, *shape)) for shape in ((k, n), (m, k), (n, m)))
    x, y = (st.tensor(array, requires_grad=True, device=device) for array in (a, b))
    found = x.transpose(1, 2) @ y.transpose(1, 2)
    found.backward(st.tensor(g, device=device))
    np.testing.assert_allclose(found.numpy(), np.einsum("bkn,bmk->bnm", a, b), atol=1e-3)
    np.testing.assert_allclose(x.grad.numpy(), np.einsum("bnm,bmk->bkn", g, b), atol=1e-3)
    np.testing.assert_allclose(y.grad.numpy(), np.einsum("bnm,bkn->bmk", g, a), atol=1e-3)


def test_a_nan_is_the_extreme_of_its_column():
    array = A.copy()
    array[0, 0, 1] = array[1, 2, 3] = np.nan
    for name in ("max", "min"):
        found = getattr(st.tensor(array), name)(axis=1)
        np.testing.assert_array_equal(found.numpy(), getattr(array, name)(axis=1))


@pytest.mark.parametrize("kind", KINDS)
def test_copies_and_arrays_keep_the_axes(kind):
    array, make = KINDS[kind]
    for given in array, array.transpose(1, 2, 0), array[::-1, :, ::2], array[:, :0]:
        x = make(given)
        for found in np.asarray(x), x.numpy(), pickle.loads(pickle.dumps(x)), copy.deepcopy(x):
            assert found.shape == given.shape and found.tolist() == given.tolist()
    assert make(array.tolist()).tolist() == array.tolist()


def test_files_and_dlpack_keep_the_axes(tmp_path):
    x = st.from_numpy(A)
    x.save(tmp_path / "one")
    st.save_safetensors({"x": x}, tmp_path / "all")
    for found in st.Tensor.load(tmp_path / "one"), st.load_safetensors(tmp_path / "all")["x"]:
        assert found.tolist() == A.tolist()
    assert np.shares_memory(np.from_dlpack(x), A) and np.from_dlpack(x).shape == A.shape
    assert np.moveaxis(x, 0, -1).tolist() == np.moveaxis(A, 0, -1).tolist()


@pytest.mark.parametrize("shape", [(), (3,), (1, 3), (2, 1, 3)])
def test_dlpack_keeps_the_axes_of_a_live_graph(shape):
    y = st.ones(shape, requires_grad=True).tanh()
    assert np.from_dlpack(y).shape == np.from_dlpack(y.detach()).shape == shape


def test_one_index_with_an_axis_is_no_number():
    names = np.array(["cat", "dog"])
    assert names[st.tensor([[0.0, 1.0]]).argmax(1)].tolist() == ["dog"]
    assert ["cat", "dog"][st.tensor([0.0, 1.0]).argmax()] == "dog"
    assert st.arange(2).dtype.kind == "i"


@pytest.mark.parametrize(
    "call, advice",
    [
        (lambda x: x + x.reshape(3, 2, 4), "last axes"),
        (lambda x: x[:, :1] - x[:, 0], r"x\[None\]"),
        (lambda x: x / x.sum(-1), "keepdim"),
        (lambda x: x.clone().copy_(x.reshape(6, 4)), "expected"),
        (lambda x: x.T, r"transpose\(-2, -1\)"),
        (lambda x: x.rows, "x.shape"),
        (lambda x: st.Tensor.cat_cols([x, x]), "at most two axes"),
        (lambda x: x[None, None, None, None], "flatten"),
        (lambda x: x.permute(0, 1, 1), "twice"),
        (lambda x: x.sum(3), "-3 to 2"),
        (lambda x: x.argmax((0, 1)), "flatten"),
        (lambda x: x.expand(2, 6, 4), "length 1"),
        (lambda x: x.split([1, 1], 1), "add up to 3"),
        (lambda x: x @ st.ones(3, 4, 2), "equal, or 1"),
        (lambda x: x[:, :, 4], "-4 to 3"),
        (lambda x: x[x[0] > 0], "mask of shape"),
    ],
)
def test_a_refusal_says_what_to_write(call, advice):
    with pytest.raises(st.Error, match=advice):
        call(st.tensor(A))


@pytest.mark.parametrize(
    "key",
    [
        np.s_[..., [3, -1, 3]],
        np.s_[2:, 5::2, [0, 2]],
        np.s_[:, ::-1, [[0, 1], [2, 0]]],
        np.s_[1:, :, [True, False, True, True]],
    ],
)
def test_columns_of_many_rows_are_selected(key):
    array = np.arange(3 * 70 * 4).reshape(3, 70, 4)
    x = st.tensor(array, requires_grad=True)
    assert x[key].tolist() == st.IndexTensor(array)[key].tolist() == array[key].tolist()
    x[key].sum().backward()
    assert x.grad.data() == np.bincount(array[key].ravel(), minlength=array.size).tolist()


@pytest.mark.parametrize("bad", [0.5, 2.0**24 + 2, -(2.0**31), np.inf, np.nan])
def test_many_floats_become_indices_only_if_all_are_exact_integers(bad):
    whole = np.r_[np.arange(-5000, 5000), 2**24, -(2**24)]
    assert st.IndexTensor(st.tensor(whole)).tolist() == whole.tolist()
    with pytest.raises(st.InvalidArgument, match="position 7000"):
        st.IndexTensor(st.tensor(np.insert(np.float64(whole), 7000, bad)))


@pytest.mark.parametrize("name", ["argmax", "argmin"])
@pytest.mark.parametrize("places", [[0], [1023, 1024], [3000, 2500], [4999]])
@pytest.mark.parametrize("value", [9.0, -9.0, np.nan])
def test_the_first_extremum_of_a_long_row_is_found(name, places, value):
    array = np.random.default_rng(0).integers(-8, 9, (2, 5000)).astype(np.float32)
    array[1, places] = value
    for axis in None, 1:
        found = getattr(st.tensor(array), name)(axis)
        assert found.tolist() == getattr(array, name)(axis).tolist()


@pytest.mark.parametrize("cols", [16, 23, 48, 127])
def test_a_long_vector_multiplies_a_narrow_matrix(cols):
    rng = np.random.default_rng(0)
    matrix, vector = rng.integers(-3, 4, (17_001, cols)), rng.integers(-3, 4, 17_001)
    x, v = st.tensor(matrix), st.tensor(vector)
    assert (v @ x).tolist() == (x.T @ v).tolist() == (vector @ matrix).tolist()
