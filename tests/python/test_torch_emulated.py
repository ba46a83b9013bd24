"""The CUDA paths of spiraltorch.torch, with PyTorch's CPU tensors as an emulated GPU's."""

import pathlib

import pytest
from test_gpu_emulated import gpu, run  # noqa: F401

pytest.importorskip("torch", reason="PyTorch is not installed")

PROGRAM = """
import torch
from emulated_arrays import DEVICE, Stream, fields
from torch_cases import CASES, TRAININGS, hyperbolic, outcome, trained

expected = [outcome(*case, torch.float64, learnable=True) for case in CASES]
steps = [trained(*case) for case in TRAININGS]
stream, on_host = Stream(), torch.to_dlpack

def on_gpu(x):
    capsule = on_host(x)
    fields(capsule)[2] = DEVICE[0]
    return capsule

torch.to_dlpack, torch.Tensor.is_cuda = on_gpu, True
torch.Tensor.__dlpack_device__ = lambda x: DEVICE
torch._C._cuda_getCurrentRawStream = lambda index: stream.handle.value
found = [outcome(*case, learnable=True) for case in CASES]
torch.testing.assert_close(found, expected, rtol=1e-4, atol=1e-4)
torch.testing.assert_close([trained(*case) for case in TRAININGS], steps, rtol=1e-4, atol=1e-4)

# A fixed curvature is read once for each change, and a learnable one never.
reads, item = [], torch.Tensor.item
torch.Tensor.item = lambda x: reads.append(1) or item(x)
for learnable in (False, True):
    torch.Tensor.is_cuda = False
    space, x = hyperbolic.geoopt.Lorentz(learnable=learnable), torch.tensor([0.0, 3.0])
    torch.Tensor.is_cuda = True
    for k in (7, 16):
        space.k.data.fill_(k)
        reads.clear()
        times = [space.projx(x)[0].tolist() for _ in range(3)]
        assert len(reads) == (not learnable) and abs(times[2] ** 2 - k - 9) < 1e-4
x = torch.randn(3, 2001, generator=torch.Generator().manual_seed(0))
x[1, 2] = torch.nan
for view, largest in ((x, True), (x, False), (x[1:, 1:], True), (x[:, :9].double().half(), True)):
    ours, theirs = (tuple(f(view, 3, largest=largest)) for f in (hyperbolic.topk, torch.topk))
    torch.testing.assert_close(ours, theirs, rtol=0, atol=0, equal_nan=True)
hyperbolic.PoincareBall().expmap0(x.requires_grad_()).mul_(2).sum().backward()
print(len(found))
"""


def test_operations_gradients_and_topk(gpu):  # noqa: F811
    path = str(pathlib.Path(__file__).parent)
    program = f"import sys; sys.path.append({path!r}){PROGRAM}"
    assert run(gpu, program, FAKE_GPU_UNIFIED="1") > 30
