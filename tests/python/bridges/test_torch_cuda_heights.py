"""`hyperbolic_attention` on a real NVIDIA GPU, with each of PyTorch's fused kernels."""

import pytest

torch = pytest.importorskip("torch", reason="PyTorch is not installed")
if not torch.cuda.is_available():
    pytest.skip("PyTorch has no CUDA device", allow_module_level=True)

from torch.nn.attention import SDPBackend, sdpa_kernel  # noqa: E402
from torch_gpu_checks import Gpu  # noqa: E402
from torch_heights_checks import by_definition, check_kernels, with_gradients  # noqa: E402
from torch_nn_cases import relative_error  # noqa: E402

from spiraltorch.torch import nn  # noqa: E402

FUSED = [SDPBackend.CUDNN_ATTENTION, SDPBackend.FLASH_ATTENTION, SDPBackend.EFFICIENT_ATTENTION]


@pytest.mark.parametrize(("width", "tokens"), [(6, 9), (64, 301), (128, 70)])
def test_the_kernels_equal_the_definition(width, tokens):
    with sdpa_kernel(FUSED):
        check_kernels(Gpu("cuda"), width, tokens, (torch.float32, torch.bfloat16, torch.float16))


@pytest.mark.parametrize("is_padded", [False, True])
def test_large_features_have_finite_gradients(is_padded):
    """Their products of heights exceed 89, and cuDNN fails if all scores are below −89."""
    torch.manual_seed(0)
    operands = 8 * torch.randn(3, 2, 4, 77, 64, device="cuda", dtype=torch.bfloat16)
    mask = (torch.arange(77, device="cuda") >= 5) if is_padded else None
    found = with_gradients(
        lambda *x: nn.hyperbolic_attention(*x, mask, is_causal=True, curvature=-4.0), *operands
    )
    assert all(x.isfinite().all() for x in found)
    assert not is_padded or not found[0][:, :, :5].any()


def test_a_converted_llama_has_the_logits_of_the_cpu():
    transformers = pytest.importorskip("transformers")
    sizes = {"hidden_size": 256, "intermediate_size": 64, "num_hidden_layers": 2, "vocab_size": 50}
    config = transformers.LlamaConfig(num_attention_heads=4, num_key_value_heads=2, **sizes)
    torch.manual_seed(0)
    model = nn.to_hyperbolic_attention(transformers.LlamaForCausalLM(config), -16.0)
    tokens = torch.randint(50, (2, 33))
    expected = model(tokens).logits
    assert relative_error([model.cuda()(tokens.cuda()).logits.cpu()], [expected]) < 1e-4


def test_a_step_of_generation_equals_the_definition():
    torch.manual_seed(0)
    q, (k, v) = torch.randn(2, 4, 1, 64), torch.randn(2, 2, 4, 500, 64)
    found = nn.hyperbolic_attention(q.cuda(), k.cuda(), v.cuda()).cpu().double()
    assert relative_error([found], [by_definition(q.double(), k.double(), v.double(), -1.0)]) < 1e-4
