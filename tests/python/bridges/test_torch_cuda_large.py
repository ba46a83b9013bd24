"""Layers on almost 2³¹ numbers, which is the most that their kernels take, on a real NVIDIA GPU.

The points repeat a small batch, so the statistics and the results of each copy are known.
"""

import gc

import pytest

torch = pytest.importorskip("torch", reason="PyTorch is not installed")
if not torch.cuda.is_available():
    pytest.skip("PyTorch has no CUDA device", allow_module_level=True)

from torch_stress_checks import GPU, assert_agree, features  # noqa: E402

from spiraltorch.torch import Lorentz, nn  # noqa: E402

pytestmark = pytest.mark.filterwarnings("ignore")  # of PyTorch about its own

POINTS, WIDTH = 64, 64  # of the small batch, with the time coordinate
COPIES = 2**31 // (POINTS * WIDTH) - 1
NEEDED_GIB = 75


def release_memory():
    gc.collect()
    torch.cuda.empty_cache()


@pytest.fixture(autouse=True)
def free_memory():
    release_memory()
    if torch.cuda.mem_get_info()[0] < NEEDED_GIB * 2**30:
        pytest.skip(f"the GPU has less than {NEEDED_GIB} GiB of free memory")
    yield
    release_memory()


def result_and_gradient(layer, x):
    """The loss is the sum of the squares of the result's spatial coordinates."""
    y = layer(x.requires_grad_())
    grad_output = 2 * y.detach()
    grad_output[..., 0] = 0
    y.backward(grad_output)
    return y.detach(), x.grad


def check_copies(make_layer, is_one_result=False):
    """Compares the first, the middle and the last copy. If all copies give one result together,
    they share its gradient. Returns the names of the launched kernels."""
    small = nn.add_time(features(POINTS, WIDTH - 1) + 0.1)
    result, gradient = result_and_gradient(make_layer("cpu", torch.float64), small.double())
    expected = {"result": result, "input": gradient[:, 1:]}

    x = small.to(GPU.device).repeat(COPIES, 1)
    with GPU.kernels() as kernels:
        results, gradients = result_and_gradient(make_layer(GPU.device, torch.float32), x)
    results, gradients = results.view(-1, *result.shape), gradients.view(COPIES, POINTS, WIDTH)
    for i in 0, COPIES // 2, COPIES - 1:
        if is_one_result:
            found = {"result": results[0], "input": COPIES * gradients[i, :, 1:]}
        else:
            found = {"result": results[i], "input": gradients[i, :, 1:]}
        assert_agree(found, expected, 1e-3)
    return kernels


def test_a_batch_norm():
    def make_layer(device, dtype):
        layer = nn.LorentzBatchNorm(WIDTH - 1, device=device, dtype=dtype)
        layer.bias.detach().fill_(0.05)
        return layer

    assert "batch_norm.batch_slopes" in check_copies(make_layer)


def test_pooling():
    def pool(x):
        return nn.LorentzAvgPool2d(4)(x.view(-1, 8, 8, WIDTH)).view(-1, WIDTH)

    assert "windows.window_sums_gradient" in check_copies(lambda device, dtype: pool)


def test_a_gyromidpoint():
    kernels = check_copies(lambda device, dtype: Lorentz().gyromidpoint, is_one_result=True)
    assert "midpoints.midpoint_sums_gradient" in kernels
