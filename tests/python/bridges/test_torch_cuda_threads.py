"""Native training in several threads, while PyTorch uses the same real NVIDIA GPU."""

import threading
from concurrent.futures import ThreadPoolExecutor

import numpy as np
import pytest
from dense_training import Training, batches_of

torch = pytest.importorskip("torch", reason="PyTorch is not installed")
if not torch.cuda.is_available():
    pytest.skip("PyTorch has no CUDA device", allow_module_level=True)

SIZES = 20, 1


def multiply_until(is_over):
    with torch.cuda.stream(torch.cuda.Stream()):
        x = torch.randn(4096, 4096, device="cuda")
        while not is_over.wait(0.02):
            (x @ x).sum().item()


@pytest.mark.filterwarnings("ignore:.*the inputs are large", "ignore:Attempting to run cuBLAS")
def test_fused_steps_in_two_threads_while_products_fill_other_streams(nvidia):
    """All workgroups of fused steps must be resident at once, since they wait for each other."""
    batches, seed_lock, is_over = batches_of(SIZES, 4096), threading.Lock(), threading.Event()

    def trained_weights():
        with seed_lock:
            training = Training(nvidia, SIZES)
        training.run_epoch(batches)
        return training.weights()

    expected = trained_weights()
    with ThreadPoolExecutor(4) as pool:
        products = [pool.submit(multiply_until, is_over) for _ in range(2)]
        try:
            trainings = [pool.submit(trained_weights) for _ in range(12)]
            found = [job.result() for job in trainings]
        finally:
            is_over.set()
        for job in products:
            job.result()

    assert all(np.array_equal(weights, expected) for weights in found)
