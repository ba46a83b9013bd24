"""NumPy's functions and biomes refuse a tensor whose gradient they would lose."""

import numpy as np
import pytest

import spiraltorch as st

VALUES = np.array([[1.0, 2.0], [3.0, 5.0]], np.float32)
LOSING = {
    "norm": np.linalg.norm,
    "concatenate": lambda x: np.concatenate([VALUES, x]),
    "dot": lambda x: np.dot(VALUES, b=x),
    "where": lambda x: np.where(VALUES > 2, x, 0),
    "qr": lambda x: np.linalg.qr(x)[1],
}


@pytest.mark.parametrize("name", LOSING)
def test_a_function_that_would_lose_the_gradient_is_refused(name):
    x, function = st.Tensor(VALUES).requires_grad_(), LOSING[name]
    with pytest.raises(st.Unsupported, match="tracked tensor.*detach"):
        function(x)
    np.testing.assert_array_equal(function(x.detach()), function(VALUES))
    with st.no_grad():
        np.testing.assert_array_equal(function(x), function(VALUES))


def test_results_without_a_gradient_to_lose_are_returned():
    x = st.Tensor(VALUES).requires_grad_()
    assert np.allclose(x, VALUES) and np.shape(x) == (2, 2) and not np.zeros_like(x).any()
    assert np.array_equal(x, x) and np.array_equiv(VALUES, x)
    np.sum(x).backward()
    assert x.grad.tolist() == [[1, 1], [1, 1]]


def test_a_biome_refuses_a_tracked_tensor():
    biome = st.TensorBiome(st.SpiralSession(device="cpu").topos())
    x = st.Tensor(VALUES).requires_grad_()
    with pytest.raises(st.Unsupported, match="detach"):
        biome.absorb("x", x)
    biome.absorb("x", x.detach())
    assert biome.canopy().tolist() == VALUES.tolist()
