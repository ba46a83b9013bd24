"""Masked attention in float16 on a real NVIDIA GPU, with each back end of PyTorch's attention."""

import contextlib
from functools import partial

import pytest

torch = pytest.importorskip("torch", reason="PyTorch is not installed")
if not torch.cuda.is_available():
    pytest.skip("PyTorch has no CUDA device", allow_module_level=True)

import torch_stress_checks as checks  # noqa: E402
from torch.nn.attention import SDPBackend, sdpa_kernel  # noqa: E402
from torch_stress_checks import HALF, Net, features  # noqa: E402

from spiraltorch.torch import nn  # noqa: E402

pytestmark = pytest.mark.filterwarnings("ignore")  # of PyTorch about its own

needs_priority = pytest.mark.skipif(
    torch.__version__ < "2.6", reason="preferring a back end of attention needs PyTorch 2.6"
)
CUDNN = pytest.param("CUDNN_ATTENTION", marks=needs_priority)
EFFICIENT = pytest.param("EFFICIENT_ATTENTION", marks=needs_priority)


@contextlib.contextmanager
def autocast_with(backend):
    """Prefers a back end. PyTorch's plain attention takes the calls that it does not support."""
    choice = contextlib.nullcontext()
    if backend != "default":
        choice = sdpa_kernel([getattr(SDPBackend, backend), SDPBackend.MATH], set_priority=True)
    with choice, checks.in_bfloat16():
        yield


def left_padding(tokens):
    """Hides no key, the first key, and half of the keys of the three sequences."""
    return torch.arange(tokens) < torch.tensor([0, 1, tokens // 2])[:, None]


def gaps(tokens):
    return (torch.arange(tokens)[:, None] - torch.arange(tokens)).abs()


MASKS = {
    "left padding, causal": lambda n: {"key_padding_mask": left_padding(n), "is_causal": True},
    "a transposed window": lambda n: {"attn_mask": (gaps(n) > 3).T},
    "finfo.min": lambda n: {"key_padding_mask": left_padding(n) * torch.finfo(torch.float32).min},
    "ALiBi": lambda n: {"attn_mask": gaps(n) * -0.5},
    "an empty sequence": lambda n: {
        "key_padding_mask": left_padding(n) | torch.tensor([[False], [True], [False]])
    },
}


def layer_of(space, head_dim=16, dropout=0.0):
    return nn.LorentzMultiheadAttention(32, 2, dropout, head_dim=head_dim, manifold=space)


def self_attention(masks, curvature=-0.7, **options):
    def call(net, x):
        return net.part(x, **checks.moved(masks, x.device))[0]

    return Net(partial(layer_of, **options), call, curvature=curvature)


def check_mask(mask, tokens, backend="default", **options):
    """Returns the names of the launched kernels."""
    net, inputs = self_attention(MASKS[mask](tokens), **options), [features(3, tokens, 32)]
    return checks.check_once(net, inputs, HALF, partial(autocast_with, backend))


@needs_priority
@pytest.mark.parametrize("mask", MASKS)
@pytest.mark.parametrize("tokens", [64, 192, 77])
def test_cudnn_at_lengths_of_64_modulo_128_and_another(mask, tokens):
    assert "attention.half_heads_gradient" in check_mask(mask, tokens, "CUDNN_ATTENTION")


@pytest.mark.parametrize("mask", MASKS)
@pytest.mark.parametrize("backend", ["default", EFFICIENT])
def test_the_other_back_ends(mask, backend):
    assert "attention.half_heads_gradient" in check_mask(mask, 77, backend)


@pytest.mark.parametrize("mask", ["left padding, causal", "ALiBi"])
@pytest.mark.parametrize("curvature", [-1e-2, -2e-4])
def test_a_nearly_flat_space(mask, curvature):
    """The column that a mask adds to the queries and keys is largest there."""
    check_mask(mask, 64, head_dim=64, curvature=curvature)


@pytest.mark.parametrize("head_dim", [5, 64, 125, 128, 256])
def test_narrow_and_wide_heads(head_dim):
    check_mask("left padding, causal", 64, head_dim=head_dim)


@pytest.mark.parametrize("mask", ["finfo.min", "ALiBi"])
def test_two_tokens(mask):
    check_mask(mask, 2)


@pytest.mark.parametrize("backend", ["default", CUDNN])
@pytest.mark.parametrize("tokens", [64, 128])
def test_one_query_on_keys_whose_first_is_hidden(backend, tokens):
    def pool(net, x):
        return net.part(x[:, -1:], x, key_padding_mask=left_padding(tokens).to(x.device))[0]

    inputs = [features(3, tokens, 32)]
    checks.check_once(Net(layer_of, pool), inputs, HALF, partial(autocast_with, backend))


@pytest.mark.parametrize("backend", ["default", CUDNN, EFFICIENT])
def test_dropout_keeps_the_mean_and_a_recorded_pass_the_gradient(backend, tokens=192):
    net, inputs = (
        self_attention(MASKS["finfo.min"](tokens), dropout=0.125),
        [features(3, tokens, 32)],
    )
    own, (x,) = checks.on_gpu(net, inputs)
    found = checks.seeded_outcome(1, own, [x], partial(autocast_with, backend))
    checks.assert_agree(found, {"result": checks.reference(net.eval(), inputs)["result"]}, 0.1)

    torch.manual_seed(1)
    with autocast_with(backend):
        y = own(x.requires_grad_())
    (recorded,) = torch.autograd.grad(checks.loss_of(y), x, create_graph=True)
    checks.assert_agree({"input": recorded.detach()}, {"input": found["input 0"]}, 0.03)
