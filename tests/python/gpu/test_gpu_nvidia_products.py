"""Large matrix products on a real NVIDIA GPU, whose tensor cores the emulator only imitates."""

import numpy as np
import pytest

import spiraltorch as st


def factors(kind, rows, inner, cols):
    random = np.random.default_rng(0)
    a, b = random.normal(size=(rows, inner)), random.normal(size=(inner, cols))
    units = 10 ** random.uniform(-3, 9, inner)
    pairs = {"normal": (a, b), "positive": (abs(a), abs(b)), "raw": (a * units, (b.T / units).T)}
    return (np.float32(x) for x in pairs[kind])


@pytest.mark.parametrize("kind", ["normal", "positive", "raw"])
@pytest.mark.parametrize("sizes", [(1300, 1660, 1404), (8300, 260, 1028)])
def test_a_product_and_its_gradients_have_the_accuracy_of_float32(nvidia, kind, sizes):
    a, b = factors(kind, *sizes)
    x, y = (st.Tensor(one, device=nvidia, requires_grad=True) for one in (a, b))
    product = x @ y
    product.backward(product.detach())
    g = np.float64(product.detach().numpy())

    for found, exact in (
        (g, np.float64(a) @ b),
        (x.grad.numpy(), g @ b.T),
        (y.grad.numpy(), a.T @ g),
    ):
        assert np.linalg.norm(found - exact) <= 2e-6 * np.linalg.norm(exact)
    assert np.array_equal((x @ y).detach().numpy(), g)


def test_a_product_propagates_nan_and_infinity(nvidia):
    a, b = factors("normal", 2048, 512, 2048)
    a[0, 0], a[1, 1], b[0, 0], b[5, 7] = np.inf, np.nan, 0, -np.inf
    found = (st.Tensor(a, device=nvidia) @ st.Tensor(b, device=nvidia)).numpy()
    with np.errstate(invalid="ignore"):
        np.testing.assert_allclose(found, np.float64(a) @ b, atol=1e-3)
