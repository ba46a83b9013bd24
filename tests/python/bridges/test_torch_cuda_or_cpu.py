"""Tests that need a GPU only as their device. Without one they run on the CPU."""

import shutil

import numpy as np
import pytest

import spiraltorch as st

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

import torch_gpu_checks as checks  # noqa: E402
from torch_gpu_models import gradients_of, model_and_loss, network_of_layers  # noqa: E402
from torch_versions import needs_compiler  # noqa: E402

import spiraltorch.torch as hyperbolic  # noqa: E402

HAS_GPU = torch.cuda.is_available()
DEVICE, OTHER_DEVICE = ("cuda", "cpu") if HAS_GPU else ("cpu", "meta")
GPU = checks.Gpu(DEVICE)

# PyTorch warns of this if a product is its first kernel on the thread of backward passes.
pytestmark = pytest.mark.filterwarnings("ignore:Attempting to run cuBLAS")


def test_pytorch_shares_memory_both_ways():
    x = torch.randn(5, 8, device=DEVICE)
    ours = st.Tensor.from_dlpack(x)
    assert ours.device == DEVICE and torch.from_dlpack(ours).data_ptr() == x.data_ptr()
    x.add_(1)
    assert ours.tolist() == x.tolist()
    own = st.Tensor.ones(2, 3, device=DEVICE)
    torch.from_dlpack(own).mul_(3)
    assert own.sum().item() == 18
    assert np.array_equal(np.from_dlpack(own, device="cpu"), np.full((2, 3), 3))


@pytest.mark.parametrize(
    "dtype", ["float16", "bfloat16", "float32", "float64", "int8", "int64", "uint8", "bool"]
)
def test_other_types_and_layouts_are_converted_on_their_device(dtype):
    x = (torch.randn(33, 70, device=DEVICE) * 40).to(getattr(torch, dtype))
    for view in (x, x.mT, x[1:, 3::2], x[3], x[:1].expand(4, -1), x[:0]):
        ours = st.Tensor(view)
        assert ours.device == DEVICE
        assert torch.equal(torch.from_dlpack(ours), view.float())


def test_the_geometry_takes_pytorchs_arrays():
    x = torch.rand(100, 5, device=DEVICE) / 3
    found = torch.from_dlpack(st.PoincareBall().dist(x, torch.zeros_like(x)))
    torch.testing.assert_close(found, 2 * x.norm(dim=1).atanh())


@pytest.mark.filterwarnings("ignore")  # of PyTorch about its own
@pytest.mark.skipif(shutil.which("cc") is None, reason="torch.compile needs a C compiler")
@needs_compiler
@pytest.mark.parametrize("learnable", [False, True])
def test_a_compiled_model_is_one_graph(learnable):
    parameters, loss = model_and_loss(hyperbolic.PoincareBall, DEVICE, learnable)
    torch.compiler.reset()
    backend = "inductor" if HAS_GPU else "aot_eager"  # Inductor is slow to compile for a CPU
    results = [f() for f in (loss, torch.compile(loss, backend=backend, fullgraph=True))]
    eager, compiled = (torch.autograd.grad(result, parameters) for result in results)
    torch.testing.assert_close((results[1], compiled), (results[0], eager), rtol=1e-3, atol=1e-4)


def test_autocast_and_results_that_are_changed_in_place():
    ball, layer = hyperbolic.PoincareBall(), torch.nn.Linear(3, 3).to(DEVICE)
    with torch.autocast(DEVICE, dtype=torch.float16):
        v = layer(torch.randn(9, 3, device=DEVICE))
        y = ball.expmap0(v)
    assert v.dtype is torch.float16 and y.dtype is torch.float32
    torch.testing.assert_close(y.norm(dim=1), v.float().norm(dim=1).tanh())
    y.mul_(2).sum().backward()
    assert layer.weight.grad.any()
    with pytest.raises(st.DeviceError, match=f"got tensors on {y.device} and {OTHER_DEVICE}"):
        ball.dist(y, y.to(OTHER_DEVICE))


def test_a_long_sequence_with_an_attention_sink(tokens=16_384 if HAS_GPU else 512):
    """Most of each query's weight lies on the first key, and all queries get the same gradient."""
    torch.manual_seed(0)
    layer = hyperbolic.nn.LorentzMultiheadAttention(16, 1)
    x = hyperbolic.nn.add_time(0.4 * torch.randn(1, tokens, 16, device=DEVICE))
    bias = torch.zeros(1, tokens, device=DEVICE)
    bias[0, 0] = 12
    grad_output = torch.randn(17, device=DEVICE).expand_as(x)
    found = checks.attention_gradients(layer, x, grad_output, GPU.autocast, key_padding_mask=bias)
    expected = checks.attention_gradients(layer, x, grad_output.double(), key_padding_mask=bias)
    assert checks.relative_error(found, expected) < 0.05


def test_an_embedding_takes_the_indices_of_its_rows():
    hierarchy = st.Hierarchy.from_edges([("dog", "mammal"), ("cat", "mammal")])
    layer = hierarchy.embed(dim=2).to_torch()
    expected = layer(layer.rows(["cat", "dog"]))
    assert torch.equal(layer.to(DEVICE)(layer.rows(["cat", "dog"])).cpu(), expected)


@pytest.mark.parametrize("name", ["LorentzAvgPool1d", "LorentzAvgPool2d"])
def test_the_formula_of_pooling_with_padding(name):
    """Float64 has no kernel. PyTorch's own pooling has a wrong gradient for such an input."""
    row = checks.layer(name, "point:bll", 3, 2, 1)
    model, inputs = checks.Model(row, learnable=True), [torch.randn(4, 16, 16, 8)]
    found, expected = (
        checks.results_of(model, inputs, on, torch.float64) for on in (DEVICE, "cpu")
    )
    torch.testing.assert_close(found, expected)


@pytest.mark.filterwarnings("ignore")  # of PyTorch about its own
@pytest.mark.parametrize("is_half", [False, True])
def test_compiled_layers_are_one_graph(is_half):
    model, x = network_of_layers(DEVICE)
    torch.compiler.reset()
    compiled = torch.compile(model, backend="aot_eager", fullgraph=True)
    found, expected = (gradients_of(model, x, is_half, call) for call in (compiled, model))
    assert checks.relative_error(found, expected) < (0.05 if is_half else 5e-3)


@pytest.mark.parametrize("shape", [(1, 7), (3, 50_001), (64, 4096), (5, 3, 999)], ids=str)
@pytest.mark.parametrize("dtype", [torch.float32, torch.float16, torch.bfloat16])
def test_topk_equals_pytorchs(shape, dtype):
    x = torch.randn(shape, device=DEVICE).to(dtype)
    x[..., 2] = torch.nan
    for view, largest in ((x, True), (x, False), (x[..., 1:], True)):
        found, expected = (f(view, 5, largest=largest) for f in (hyperbolic.topk, torch.topk))
        torch.testing.assert_close(found.values, expected.values, rtol=0, atol=0, equal_nan=True)
        torch.testing.assert_close(view.gather(-1, found.indices), found.values, equal_nan=True)


@pytest.mark.parametrize("cols, k", [(50_257, 5_000), (1_000_000, 2_048), (4_096, 300)])
@pytest.mark.parametrize("dtype", [torch.float16, torch.bfloat16])
def test_topk_orders_the_ties_of_half_precision_by_index(cols, k, dtype):
    x = torch.randn(4, cols, device=DEVICE).to(dtype)
    x[1], x[2, ::7], x[3] = x[1].round(), torch.nan, 1
    for largest in (True, False):
        expected = x.cpu().float().sort(descending=largest, stable=True).indices[:, :k]
        assert torch.equal(hyperbolic.topk(x, k, largest=largest).indices.cpu(), expected)


@pytest.mark.parametrize("kind", checks.MANIFOLDS)
@pytest.mark.parametrize("learnable", [False, True])
def test_training_lowers_the_loss(kind, learnable):
    parameters, loss = model_and_loss(kind, DEVICE, learnable)
    optimizer, first = hyperbolic.RiemannianAdam(parameters, lr=0.01), loss().item()
    for _ in range(3):
        optimizer.zero_grad()
        loss().backward()
        optimizer.step()
    assert loss().item() < first
