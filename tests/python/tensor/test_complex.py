"""Complex matrices have NumPy's values on every device."""

import numpy as np
import pytest

import spiraltorch as st


@pytest.fixture(params=["cpu", "wgpu"])
def device(request):
    return "cpu" if request.param == "cpu" else request.getfixturevalue("wgpu")


def numbers(shape, device, seed=0):
    parts = np.random.default_rng(seed).normal(size=(2, *shape))
    array = (parts[0] + 1j * parts[1]).astype(np.complex64)
    return array, st.ComplexTensor.from_array(array.copy()).to(device)


@pytest.mark.parametrize("shape", [(5, 7), (1, 7), (5, 1), (1, 1)])
def test_arithmetic_broadcasts(shape, device):
    (a, x), (b, y) = numbers((5, 7), device), numbers(shape, device, seed=1)
    pairs = [(x + y, a + b), (y - x, b - a), (x * y, a * b), (y * x, b * a), (abs(y), abs(b))]
    pairs += [(y.conj(), b.conj()), (y.T, b.T), (y.sum(0), b.sum(0, keepdims=True))]
    for found, expected in pairs:
        np.testing.assert_allclose(np.array(found.tolist()), expected, atol=1e-5)
        assert (found.rows, found.cols) == expected.shape


def test_moduli_neither_overflow_nor_vanish():
    values = np.complex64([[3e37 + 4e37j, 3e-30 + 4e-30j, complex(np.nan, np.inf), np.nan]])
    found = abs(st.ComplexTensor.from_array(values)).numpy()
    np.testing.assert_allclose(found, [[5e37, 5e-30, np.inf, np.nan]], rtol=2e-7)


@pytest.mark.parametrize("key", [np.s_[1:4, 2:], np.s_[::-2, ::3], np.s_[4:, ::-1], np.s_[:, :]])
def test_slices_are_read_and_assigned(key, device):
    a, x = numbers((5, 7), device)
    assert x[key].tolist() == a[key].tolist()
    rows, cols = a[key].shape
    for shape in (rows, cols), (1, cols), (rows, 1), (1, 1):
        a[key], x[key] = numbers(shape, device, seed=1)
        assert x.tolist() == a.tolist()
    a[::-1], x[::-1] = a.copy(), x
    assert x.tolist() == a.tolist()
    with pytest.raises(st.InvalidArgument, match=r"got shape \(9, 9\)"):
        x[key] = numbers((9, 9), device)[1]
