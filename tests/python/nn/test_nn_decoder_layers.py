"""The parts of today's decoders against their formulas."""

import copy
import pickle

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn

DIM, HEADS, LENGTHS = 24, 6, [3, 70, 1]
ROWS = sum(LENGTHS)


def normal(rows, cols, seed):
    return np.random.default_rng(seed).normal(size=(rows, cols))


def silu(x):
    return x / (1 + np.exp(-x))


def rms_norm(x, weight, eps):
    return x / np.sqrt((x * x).mean(1, keepdims=True) + eps) * weight


def rotary(x, width, base):
    """As products of complex numbers."""
    heads = x.reshape(len(x), -1, 2, width // 2)
    places = np.concatenate([np.arange(n) for n in LENGTHS])
    angles = places[:, None, None] * base ** -(np.arange(0, width, 2) / width)
    turned = (heads[:, :, 0] + 1j * heads[:, :, 1]) * np.exp(1j * angles)
    return np.stack([turned.real, turned.imag], axis=2).reshape(x.shape)


def attention(q, k, v, causal=True, key_lengths=LENGTHS):
    width, out = DIM // HEADS, []
    cuts, key_cuts = np.cumsum(LENGTHS)[:-1], np.cumsum(key_lengths)[:-1]
    for parts in zip(np.split(q, cuts), np.split(k, key_cuts), np.split(v, key_cuts), strict=True):
        a, b, c = (x.reshape(len(x), -1, width).transpose(1, 0, 2) for x in parts)
        b, c = (np.repeat(x, HEADS // len(x), axis=0) for x in (b, c))
        weights = np.exp(a @ b.transpose(0, 2, 1) / np.sqrt(width))
        weights *= np.tri(weights.shape[1]) if causal else 1
        out.append(np.hstack(list(weights / weights.sum(2, keepdims=True) @ c)))
    return np.vstack(out)


def modern_block(x, qkv, out, gate, up, down, norm1, norm2):
    q, k, v = np.split(rms_norm(x, norm1, 1e-5) @ qkv, [DIM, DIM + 8], axis=1)
    x = x + attention(rotary(q, 4, 50.0), rotary(k, 4, 50.0), v) @ out
    y = rms_norm(x, norm2, 1e-5)
    return x + (silu(y @ gate) * (y @ up)) @ down


def block_without_biases(x, qkv, out, first, second, norm1, norm2):
    def layer_norm(y, weight):
        return rms_norm(y - y.mean(1, keepdims=True), weight, 1e-5)

    x = layer_norm(x + attention(*np.split(x @ qkv, 3, axis=1)) @ out, norm1)
    return layer_norm(x + silu(x @ first) @ second, norm2)


class Cross(nn.Module):
    def __init__(self, has_one_source):
        super().__init__()
        self.layer, self.has_one_source = (
            nn.MultiheadAttention(DIM, HEADS, kv_heads=3),
            has_one_source,
        )

    def forward(self, x):
        key = x[:9]
        return self.layer(x, key, key if self.has_one_source else x[9:18], key_lengths=[4, 2, 3])[0]


def cross(x, qkv, bias, out, out_bias, has_one_source):
    sources = x, x[:9], x[:9] if has_one_source else x[9:18]
    columns = np.split(np.arange(2 * DIM), [DIM, DIM + 12])
    q, k, v = (y @ qkv[:, c] + bias[:, c] for y, c in zip(sources, columns, strict=True))
    return attention(q, k, v, False, [4, 2, 3]) @ out + out_bias


MODERN = {"norm": "rms", "gated": True, "kv_heads": 2, "rotary_base": 50.0, "norm_first": True}
PLAIN = {"activation": "silu", "causal": True, "bias": False}
CASES = {
    "SiLU": (nn.SiLU, silu),
    "RMSNorm": (lambda: nn.RMSNorm(DIM, 0.5), lambda x, w: rms_norm(x, w, 0.5)),
    "RMSNorm, no weight": (lambda: nn.RMSNorm(DIM, affine=False), lambda x: rms_norm(x, 1, 2**-23)),
    "narrow rotations": (lambda: nn.RotaryPositions(2), lambda x: rotary(x, 2, 1e4)),
    "wide rotations": (lambda: nn.RotaryPositions(DIM, 7), lambda x: rotary(x, DIM, 7.0)),
    "GatedFeedForward": (
        lambda: nn.GatedFeedForward(DIM, 5),
        lambda x, g, a, u, b, d, c: (silu(x @ g + a) * (x @ u + b)) @ d + c,
    ),
    "a modern block": (lambda: nn.TransformerBlock(DIM, HEADS, 7, **PLAIN, **MODERN), modern_block),
    "no biases": (lambda: nn.TransformerBlock(DIM, HEADS, 7, **PLAIN), block_without_biases),
    "cross-attention": (lambda: Cross(True), lambda *all: cross(*all, True)),
    "other values than keys": (lambda: Cross(False), lambda *all: cross(*all, False)),
}


@pytest.mark.parametrize(
    "again", [copy.copy, copy.deepcopy, lambda m: pickle.loads(pickle.dumps(m))]
)
@pytest.mark.parametrize("name", CASES)
def test_values_and_gradients_are_the_formulas(name, again):
    make, formula = CASES[name]
    layer = make()
    state = {key: normal(*p.shape, i) / 3 for i, (key, p) in enumerate(layer.named_parameters())}
    layer.load_state_dict(state)
    layer, arrays = again(layer), [normal(ROWS, DIM, 20), *state.values()]
    x, weights = st.Tensor(arrays[0]).requires_grad_(), normal(ROWS, DIM, 21)
    found = nn.Sequential(layer)(x, LENGTHS)
    np.testing.assert_allclose(found.detach(), formula(*arrays), atol=1e-4)

    (found * st.Tensor(weights)).sum().backward()
    for i, tensor in enumerate([x, *layer.parameters()]):
        direction = normal(*tensor.shape, 22)
        up, down = (
            [a + h * direction if j == i else a for j, a in enumerate(arrays)]
            for h in (1e-6, -1e-6)
        )
        slope = ((formula(*up) - formula(*down)) * weights).sum() / 2e-6
        assert (tensor.grad.numpy() * direction).sum() == pytest.approx(slope, rel=1e-3, abs=1e-3)


def test_rms_norm_of_huge_rows_and_of_zeros():
    x = st.Tensor([[3e30, -4e30], [0.0, 0.0]]).requires_grad_()
    found = nn.RMSNorm(2, 0.25)(x)
    found.sum().backward()
    assert found.data() == pytest.approx([3 / 12.5**0.5, -4 / 12.5**0.5, 0, 0])
    assert x.grad[1].data() == [2, 2]


@pytest.mark.parametrize(
    ("make", "message"),
    [
        (lambda: nn.MultiheadAttention(DIM, HEADS, kv_heads=4), "a divisor of the 6 heads"),
        (lambda: nn.TransformerBlock(6, 2, rotary_base=10.0), "need an even number"),
        (lambda: nn.TransformerBlock(6, 2, norm="batch"), "'layer' or 'rms'"),
        (lambda: nn.GatedFeedForward(2, 2, activation="swish"), "or 'silu'"),
        (lambda: nn.RotaryPositions(4, 0), "base"),
        (lambda: nn.RotaryPositions(4)(st.Tensor(1, 6)), "into heads of 4"),
        (lambda: nn.Embedding(2, 2, std=0), "std"),
        (lambda: st.attention(*[st.Tensor(1, 4)] * 3, heads=2, kv_heads=1), "k"),
        (
            lambda: nn.MultiheadAttention(4, 2, rotary_base=10)(*(st.Tensor(1, 4) for _ in "qkv")),
            "without rotary_base",
        ),
    ],
)
def test_options_that_do_not_fit_are_refused(make, message):
    with pytest.raises(st.InvalidArgument, match=message):
        make()


@pytest.mark.parametrize("kind", [nn.Embedding, nn.LearnedPositions])
def test_the_deviation_scales_the_first_values(kind):
    layers = []
    for options in {}, {"std": 0.02}:
        st.manual_seed(0)
        layers.append(pickle.loads(pickle.dumps(kind(50, 4, **options))))
    assert layers[1].weight.detach().allclose(layers[0].weight.detach() * 0.02)
    assert repr(layers[1]).endswith("std=0.02)")


def test_a_tied_model_with_small_first_values_starts_near_chance():
    tokens, text = nn.Embedding(128, 128, std=0.02), st.Tensor(1, 65, range(65))
    block = nn.TransformerBlock(128, 4, causal=True, norm_first=True)
    model = nn.Sequential(tokens, block, nn.LayerNorm(128), nn.TiedLinear(tokens))
    assert nn.CrossEntropy()(model(text[:, :-1]), text[:, 1:]).item() == pytest.approx(
        np.log(128), abs=0.3
    )


def test_few_rows_sum_many_terms_as_accurately_as_more():
    count = 400_000
    x = st.Tensor.zeros(2, 3, requires_grad=True)
    (x @ st.Tensor.full(3, count, 0.1)).sum().backward()
    assert x.grad.data() == pytest.approx([count * 0.1] * 6, rel=1e-4)
