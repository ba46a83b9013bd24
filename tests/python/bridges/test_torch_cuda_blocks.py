"""Attention in float64 on a real NVIDIA GPU, with its own blocks of queries and dropout masks."""

import shutil
from functools import partial

import pytest

torch = pytest.importorskip("torch", reason="PyTorch is not installed")
if not torch.cuda.is_available():
    pytest.skip("PyTorch has no CUDA device", allow_module_level=True)

import torch_stress_checks as checks  # noqa: E402
from torch.utils.checkpoint import checkpoint  # noqa: E402
from torch_stress_checks import GPU, features  # noqa: E402
from torch_versions import needs_compiler  # noqa: E402

from spiraltorch.torch import nn  # noqa: E402
from spiraltorch.torch._fused.attention import blocks  # noqa: E402

pytestmark = pytest.mark.filterwarnings("ignore")  # of PyTorch about its own

TOKENS = 1500  # four sequences with four heads give blocks of 1,398 queries
MASKS = {
    "causal": {"is_causal": True},
    "padding": {
        "attn_mask": torch.arange(TOKENS) >= torch.tensor([0, 1, 5, TOKENS]).view(4, 1, 1, 1)
    },
}


@pytest.mark.parametrize("mask", MASKS)
def test_a_mask_spans_several_blocks(mask):
    net = checks.attention(scale=0.01, compute_dtype=torch.float64, **MASKS[mask])
    checks.check_once(net, [features(3, 4, 4, TOKENS, 4, norm=30)], 1e-3)


@pytest.mark.parametrize("is_reentrant", [False, True])
def test_a_checkpoint_draws_the_same_dropout_mask_again(is_reentrant):
    net = checks.attention(dropout_p=0.3, is_causal=True).double()
    net, inputs = checks.on_gpu(net, [features(3, 4, 4, TOKENS, 4).double()])
    expected, other = (checks.seeded_outcome(seed, net, inputs) for seed in (1, 2))
    assert not torch.equal(expected["result"], other["result"])

    checkpointed = partial(checkpoint, net, use_reentrant=is_reentrant)
    checks.assert_agree(checks.seeded_outcome(1, net, inputs, call=checkpointed), expected, 1e-9)


@pytest.mark.parametrize("rate", [0.1, 0.5])
def test_dropout_keeps_a_binomial_share_of_each_query_and_each_key(rate, tokens=256):
    """Equal scores and one-hot values reveal the mask."""
    torch.manual_seed(0)
    same = nn.add_time(torch.zeros(2, 4, tokens, 3, device=GPU.device))
    values = nn.add_time(torch.eye(tokens, device=GPU.device)).expand(2, 4, -1, -1)
    result = nn.lorentz_attention(same, same, values, dropout_p=rate, compute_dtype=torch.float64)
    kept = (result[..., 1:] > 1e-5).double()

    assert kept.mean().item() == pytest.approx(1 - rate, abs=0.005)
    deviation = (rate * (1 - rate) / tokens) ** 0.5
    for axis in -1, -2:
        assert kept.mean(axis).std().item() == pytest.approx(deviation, rel=0.15)


@needs_compiler
@pytest.mark.skipif(shutil.which("cc") is None, reason="torch.compile needs a C compiler")
def test_inductor_wraps_the_integers_of_the_dropout_mask_as_eager_mode_does():
    scores = torch.zeros(2, 4, 256, 256, device=GPU.device, dtype=torch.float64)
    values = torch.eye(256, device=GPU.device, dtype=torch.float64)

    def mask_and_seeds(x):
        seeds = blocks.dropout_seeds(x, x)
        return blocks.weighted_sums(scores, values, None, 0.3, seeds) > 0, seeds

    torch.manual_seed(0)
    torch.compiler.reset()
    compiled = torch.compile(mask_and_seeds, fullgraph=True)
    kept, seeds = compiled(torch.zeros(2, 256, 4, 3, device=GPU.device))

    assert torch.equal(kept, blocks.weighted_sums(scores, values, None, 0.3, seeds) > 0)
    assert kept.double().mean().item() == pytest.approx(0.7, abs=0.005)
    assert seeds.keys.min() < -(2**30) and seeds.keys.max() > 2**30  # they have all 32 bits
