"""The same program gives the same values and gradients here and in PyTorch."""

import numpy as np
import pytest
from axis_programs import assert_near, random_program, run_numpy, value_and_gradient

import spiraltorch as st

torch = pytest.importorskip("torch")


@pytest.mark.parametrize("first_seed", range(2000, 2600, 200))
def test_random_programs_give_pytorchs_values_and_gradients(first_seed):
    compared = 0
    for seed in range(first_seed, first_seed + 200):
        start, program = random_program(seed, steps=(1, 1, 2))
        value = run_numpy(program, start)
        weights = np.asarray(np.random.default_rng(seed).normal(size=value.shape))
        try:
            expected = value_and_gradient(torch, program, start, weights)
        except (RuntimeError, IndexError):  # it refuses some writes that NumPy takes
            continue
        if expected[0].shape != value.shape:  # unlike NumPy, it applies a key's integers first
            continue

        # PyTorch 2.4 differs from NumPy in some assignments.
        if torch.__version__ >= "2.5" or np.allclose(expected[0], value, atol=1e-3):
            compared += 1
            for found, wanted in zip(
                value_and_gradient(st, program, start, weights), expected, strict=True
            ):
                assert_near(found, wanted, seed)
    assert compared > 150


@pytest.mark.skipif(torch.__version__ < "2.9", reason="from_dlpack takes no read-only arrays")
@pytest.mark.parametrize("shape", [(), (3,), (2, 1, 3)])
def test_a_tracked_result_keeps_its_axes_in_pytorch(shape):
    y = st.ones(shape, requires_grad=True).tanh()
    assert torch.from_dlpack(y).shape == torch.as_tensor(y.detach()).shape == shape
