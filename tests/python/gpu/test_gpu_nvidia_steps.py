"""Fused training steps on a real NVIDIA GPU, against the CPU's steps.

The workgroups of one launch wait for each other between steps, and stop before a non-finite one.
The emulator of test_gpu_emulated.py cannot show a race among them.
"""

import numpy as np
import pytest
from dense_training import Training, batches_of
from kernel_cache import has_kernel, run_with_cache

import spiraltorch as st


def assert_weights_are_close(training, exact):
    error = np.linalg.norm(training.weights() - exact.weights())
    assert error < 1e-4 * np.linalg.norm(exact.weights())


def check_steps(device, sizes, batches, repeats=3):
    """The result is the CPU's. It repeats exactly, whichever number of batches a launch takes."""
    exact, first = Training("cpu", sizes), Training(device, sizes)
    expected, found = exact.run_epoch(batches), first.run_epoch(batches)
    assert_weights_are_close(first, exact)
    assert found.average_loss == pytest.approx(expected.average_loss, rel=0.02)
    assert found.learning_rate == expected.learning_rate

    for batches_at_once in [1024] * repeats + [7, 1]:
        again = Training(device, sizes, batches_at_once)
        again.run_epoch(batches)
        assert np.array_equal(again.weights(), first.weights()), batches_at_once


def test_the_steps_of_these_tests_are_fused(nvidia, tmp_path):
    program = f"""
from dense_training import Training, batches_of
Training({nvidia!r}, (20, 1)).run_epoch(batches_of((20, 1), 4096))
"""
    run_with_cache(tmp_path, program)
    assert has_kernel(tmp_path, "dense_steps")


@pytest.mark.parametrize(
    ("sizes", "rows"),
    [((3, 2), 1), ((20, 1), 4096), ((1000, 30), 513), ((300, 256, 64, 2), 700)],
    ids=str,
)
def test_fused_steps_equal_the_cpus(nvidia, sizes, rows):
    """The smallest batch needs one multiprocessor, and the largest all of them."""
    check_steps(nvidia, sizes, batches_of(sizes, rows))


def test_a_long_launch_repeats_exactly(nvidia):
    """In tools/check_gpu.sh, other processes use the GPU at the same time."""
    check_steps(nvidia, (20, 1), batches_of((20, 1), 1056, 1000), repeats=20)


@pytest.mark.parametrize(
    "shifts",
    [{0: np.nan}, {7: np.nan}, {11: np.inf}],
    ids=str,
)
def test_a_batch_that_is_not_finite_keeps_the_steps_before_it(nvidia, shifts):
    def failed(device, batches_at_once=1024):
        training = Training(device, (20, 1), batches_at_once)
        with pytest.raises(st.Error) as error:
            training.run_epoch(batches)
        return training, error.type

    batches = batches_of((20, 1), 4096, 12, shifts)
    (exact, expected_error), (first, error) = failed("cpu"), failed(nvidia)
    assert error is expected_error
    assert_weights_are_close(first, exact)

    for batches_at_once in 1024, 7, 1:
        again, _ = failed(nvidia, batches_at_once)
        assert np.array_equal(again.weights(), first.weights()), batches_at_once
