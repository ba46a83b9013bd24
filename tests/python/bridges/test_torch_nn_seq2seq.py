"""The layers in an encoder-decoder: hooks, checkpointing, dropout and cached keys."""

import pytest

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

from torch.testing import assert_close  # noqa: E402
from torch.utils.checkpoint import checkpoint  # noqa: E402

from spiraltorch.torch import nn  # noqa: E402


@pytest.mark.parametrize("dtype", [torch.float32, torch.float64])
@pytest.mark.parametrize("norm_first", [False, True])
@pytest.mark.parametrize("batch_first", [False, True])
def test_a_temporary_hook_keeps_the_gradients_of_a_checkpointed_block(
    batch_first, norm_first, dtype
):
    torch.manual_seed(0)
    options = {"batch_first": batch_first, "norm_first": norm_first, "dtype": dtype}
    block = nn.LorentzTransformerEncoderLayer(8, 2, 12, 0.3, **options)
    x = nn.add_time(torch.randn(5, 3, 8, dtype=dtype)).requires_grad_()

    def result_and_gradients(forward):
        block.zero_grad()
        torch.manual_seed(1)
        with block.self_attn.register_forward_hook(lambda *_: None):
            result = forward(x)
        result.sin().sum().backward()
        return result, [p.grad for p in block.parameters()]

    found = result_and_gradients(lambda x: checkpoint(block, x, use_reentrant=True))
    assert_close(found, result_and_gradients(block), rtol=1e-4, atol=1e-4)


@pytest.mark.parametrize("name", ["self_attn", "linear1", "linear2", "norm1", "residual2"])
def test_a_global_hook_changes_a_part_of_a_block_as_its_own_hook_does(name):
    torch.manual_seed(0)
    block = nn.LorentzTransformerEncoderLayer(8, 2, 12).eval()
    x, part = nn.add_time(torch.randn(2, 5, 8)), getattr(block, name)

    def reverse(module, _, result):
        if module is not part:
            return None
        points = nn.add_time((result[0] if name == "self_attn" else result)[..., 1:].flip(-1))
        return (points, None) if name == "self_attn" else points

    with part.register_forward_hook(reverse):
        expected = block(x)
    with torch.nn.modules.module.register_module_forward_hook(reverse):
        assert_close(block(x), expected)


@pytest.mark.parametrize("p", [0.0, 0.2])
def test_dropout_follows_an_assigned_probability(p):
    layer, space = nn.LorentzDropout(0.5), torch.randn(20, 8)
    layer.p = p
    torch.manual_seed(0)
    found = layer(nn.add_time(space))
    torch.manual_seed(0)
    assert_close(found, nn.add_time(torch.nn.functional.dropout(space, p)))
    assert layer.p == p


@pytest.mark.parametrize("has_mask", [False, True])
def test_causal_attention_to_cached_keys_warns_and_its_advice_is_right(has_mask):
    torch.manual_seed(0)
    layer, x = nn.LorentzMultiheadAttention(8, 2), nn.add_time(torch.randn(2, 6, 8))
    mask = torch.ones(6, 6, dtype=torch.bool).triu(1)[4:]
    with pytest.warns(RuntimeWarning, match="hides every key after the first 2"):
        layer(x[:, 4:], x, attn_mask=mask if has_mask else None, is_causal=True)
    assert_close(layer(x[:, 4:], x, attn_mask=mask)[0], layer(x, is_causal=True)[0][:, 4:])
