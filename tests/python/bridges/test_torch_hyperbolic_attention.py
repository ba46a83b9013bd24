"""`hyperbolic_attention` and its layer, beside their definition in float64 and beside PyTorch's."""

import copy
import inspect
import pickle

import pytest

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

from torch.nn import functional  # noqa: E402
from torch.testing import assert_close  # noqa: E402
from torch_heights_checks import (  # noqa: E402
    by_definition,
    causal_bias,
    centroid_by_definition,
    largest_error,
    weights_by_definition,
)

import spiraltorch as st  # noqa: E402
from spiraltorch.torch.nn import HyperbolicMultiheadAttention, hyperbolic_attention  # noqa: E402

pytestmark = pytest.mark.filterwarnings("ignore:.*nested tensors is in prototype")

FLAT = -1e-9


@pytest.fixture(autouse=True)
def seeded():
    torch.manual_seed(0)


# The function


@pytest.mark.parametrize("curvature", [-0.01, -1.0, -4.0, torch.tensor([-0.1, -1.0, -3.0])])
@pytest.mark.parametrize(
    ("dtype", "tolerance"),
    [(torch.float64, 1e-6), (torch.float32, 2e-5), (torch.float16, 4e-3), (torch.bfloat16, 0.03)],
)
def test_results_and_gradients_follow_the_definition(curvature, dtype, tolerance):
    assert largest_error(torch.randn(3, 2, 3, 9, 16).to(dtype), curvature) < tolerance


def test_values_have_a_hyperboloid_of_their_own_width():
    operands = torch.randn(3, 5, 7), torch.randn(3, 8, 7), torch.randn(3, 8, 2)
    assert largest_error(operands, -1.0) < 2e-5


def test_float32_is_accurate_for_features_of_deviation_ten():
    assert largest_error(10 * torch.randn(3, 2, 3, 9, 64), -1.0) < 0.01


@pytest.mark.parametrize(
    ("shapes", "options"),
    [
        ([(5, 8), (9, 8), (9, 3)], {}),
        ([(2, 3, 4, 5, 8), (2, 1, 4, 9, 8), (2, 1, 4, 9, 8)], {"is_causal": True}),
        ([(2, 4, 5, 8)] * 3, {"attn_mask": torch.eye(5) == 0, "scale": -0.2}),
        ([(2, 4, 5, 8)] * 3, {"attn_mask": torch.arange(10.0).view(2, 1, 1, 5)}),
        ([(0, 4, 5, 8)] * 3, {}),
    ],
)
def test_the_flat_limit_is_pytorchs_attention(shapes, options):
    operands = [torch.randn(shape) for shape in shapes]
    expected = functional.scaled_dot_product_attention(*operands, **options)
    assert_close(hyperbolic_attention(*operands, **options, curvature=FLAT), expected)


def test_grouped_queries_may_differ_in_curvature():
    q, k, v = (torch.randn(2, heads, 5, 8).double() for heads in (4, 2, 2))
    curvature, heads = -torch.arange(1.0, 5).double(), [0, 0, 1, 1]
    found = hyperbolic_attention(q, k, v, enable_gqa=True, curvature=curvature)
    assert_close(found, by_definition(q, k[:, heads], v[:, heads], curvature))


def test_a_query_that_sees_no_key_gives_zeros():
    x = torch.randn(2, 3, 4, requires_grad=True)
    result = hyperbolic_attention(x, x, x, torch.tensor([[False], [True], [True]]))
    assert not result[:, 0].any() and torch.autograd.grad(result.sum(), x)[0].isfinite().all()


def test_dropout_moves_weight_to_the_origin():
    """With values along the axes, the result shows which weights were kept."""
    (q, k), v = torch.randn(2, 40, 6).double(), 3 * torch.eye(40).double()
    found = hyperbolic_attention(q, k, v, dropout_p=0.4)
    weights = weights_by_definition(q, k, -1.0) * (found != 0) / 0.6
    assert 0.5 < (found != 0).double().mean() < 0.7
    assert_close(found, centroid_by_definition(weights, v, -1.0))


def test_autocast_gives_its_type():
    x = torch.randn(2, 3, 4)
    with torch.autocast("cpu", torch.bfloat16):
        assert hyperbolic_attention(x, x.bfloat16(), x).dtype is torch.bfloat16
        assert hyperbolic_attention(*[x.double()] * 3).dtype is torch.float64


X = torch.ones(2, 3, 4)


@pytest.mark.parametrize(
    ("call", "message"),
    [
        (lambda: hyperbolic_attention(X, X, X, curvature=0.0), "expected a negative number"),
        (lambda: hyperbolic_attention(X, X, X, curvature=-torch.ones(3)), "each of the 2 heads"),
        (lambda: hyperbolic_attention(X, X[..., :2], X), "as wide as the queries"),
        (lambda: hyperbolic_attention(X, X[:, :2], X), "as many keys as values"),
        (lambda: hyperbolic_attention(X, X.half(), X), "expected one type"),
        (lambda: hyperbolic_attention(X, X, X, dropout_p=2), "dropout_p"),
        (lambda: HyperbolicMultiheadAttention(4, 3), "multiple of num_heads"),
        (lambda: HyperbolicMultiheadAttention(4, 2, curvature=1.0), "expected a negative number"),
        (lambda: HyperbolicMultiheadAttention(4, 2, kdim=3)(X, X, X), r"widths \(4, 3, 4\)"),
        (lambda: HyperbolicMultiheadAttention(4, 2)(X, X, X, X[0] > 0, True, X), "attn_mask"),
    ],
)
def test_bad_input_raises_a_clear_error(call, message):
    with pytest.raises((st.InvalidArgument, st.DTypeError), match=message):
        call()


# The layer


def test_the_layer_has_the_signatures_of_its_twin():
    for method in "__init__", "forward":
        own, twin = (
            [(p.name, p.default) for p in inspect.signature(getattr(x, method)).parameters.values()]
            for x in (HyperbolicMultiheadAttention, torch.nn.MultiheadAttention)
        )
        assert own[: len(twin)] == twin


PADDING = torch.arange(5) >= torch.tensor([[5], [2], [4]])


@pytest.mark.parametrize("need_weights", [False, True])
@pytest.mark.parametrize(
    ("options", "batch", "call"),
    [
        ({}, (3,), {}),
        ({"batch_first": True, "bias": False}, (3,), {"key_padding_mask": PADDING}),
        ({"kdim": 3, "vdim": 6}, (3,), {"attn_mask": torch.arange(150.0).sin().view(6, 5, 5)}),
        ({"add_bias_kv": True, "add_zero_attn": True}, (3,), {"key_padding_mask": PADDING}),
        ({"add_zero_attn": True}, (), {"attn_mask": causal_bias(5, 5)}),
        ({}, (), {"key_padding_mask": PADDING[1], "average_attn_weights": False}),
        ({}, (3,), {"attn_mask": causal_bias(5, 5), "is_causal": True}),
        (
            {},
            (3,),
            {"attn_mask": causal_bias(5, 5) < 0, "is_causal": True, "key_padding_mask": PADDING},
        ),
    ],
)
def test_the_flat_limit_of_the_layer_is_its_twin(options, batch, call, need_weights):
    twin = torch.nn.MultiheadAttention(8, 2, **options)
    for parameter in twin.parameters():
        torch.nn.init.normal_(parameter, std=0.3)
    layer = HyperbolicMultiheadAttention(8, 2, **options, curvature=FLAT)
    missing, unexpected = layer.load_state_dict(twin.state_dict(), strict=False)
    assert (sorted(missing), unexpected) == (["initial_curvature", "log_curvature_ratio"], [])

    axes = (*batch, 5) if twin.batch_first else (5, *batch)
    inputs = [torch.randn(*axes, width) for width in (8, twin.kdim, twin.vdim)]
    for x in [inputs, *[inputs[:1] * 3] * (twin.kdim == 8)]:
        found, expected = (part(*x, need_weights=need_weights, **call) for part in (layer, twin))
        assert_close(found, expected)
        assert found[0].is_contiguous()


@pytest.mark.parametrize("need_weights", [False, True])
def test_the_layer_follows_the_definition_with_a_curvature_for_each_head(need_weights):
    layer = HyperbolicMultiheadAttention(8, 2, batch_first=True, curvature=-2.0).double()
    layer.log_curvature_ratio.detach().copy_(torch.tensor([0.25, 2.0]).double().log())
    x, curvature = torch.randn(3, 5, 8).double(), torch.tensor([-0.5, -4.0]).double()
    assert_close(layer.curvature, curvature)

    q, k, v = (x @ layer.in_proj_weight.T).view(3, 5, 3, 2, 4).permute(2, 0, 3, 1, 4)
    weights = weights_by_definition(q, k, curvature, causal_bias(5, 5))
    heads = centroid_by_definition(weights, v, curvature).transpose(1, 2).flatten(2)
    expected = layer.out_proj(heads), weights.mean(1) if need_weights else None
    assert_close(layer(x, x, x, need_weights=need_weights, is_causal=True), expected)


def test_weight_decay_pulls_the_curvature_to_its_start():
    layer = HyperbolicMultiheadAttention(4, 2, curvature=-3.0)
    layer.log_curvature_ratio.detach().copy_(torch.tensor([-2.0, 2.0]))
    optimizer = torch.optim.AdamW(layer.parameters(), lr=0.5, weight_decay=1.0)
    layer.log_curvature_ratio.grad = torch.zeros(2)
    for _ in range(30):
        optimizer.step()
    assert_close(layer.curvature, torch.full((2,), -3.0))


@pytest.mark.parametrize("learnable", [False, True])
def test_a_state_has_the_curvature_whether_it_is_learnable_or_not(learnable):
    saved = HyperbolicMultiheadAttention(4, 2, curvature=-3.0)
    saved.log_curvature_ratio.detach().add_(0.5)
    layer, x = HyperbolicMultiheadAttention(4, 2, learnable=learnable), torch.randn(3, 4)
    layer.load_state_dict(dict(saved.state_dict()))
    assert_close(layer(x, x, x), saved(x, x, x))
    assert layer.curvature.requires_grad == learnable


@pytest.mark.parametrize("copied", [copy.deepcopy, lambda x: pickle.loads(pickle.dumps(x))])
@pytest.mark.parametrize("padding", [None, PADDING])
def test_no_fast_path_bypasses_an_assigned_layer(copied, padding):
    """With padding, the encoder passes nested tensors."""
    block = torch.nn.TransformerEncoderLayer(8, 2, 16, 0.0, batch_first=True)
    encoder, x = torch.nn.TransformerEncoder(block, 2), torch.randn(3, 5, 8)
    for block in encoder.layers:
        block.self_attn = HyperbolicMultiheadAttention(8, 2, batch_first=True, curvature=-4.0)
    expected = encoder(x, src_key_padding_mask=padding)
    with torch.no_grad():
        found = copied(encoder).eval()(x, src_key_padding_mask=padding)
    assert_close(found[~PADDING], expected[~PADDING])
