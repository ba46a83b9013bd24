"""`HyperbolicHead.for_inference`, against the head, which other tests compare with formulas."""

import copy
import math
import pickle

import pytest

import spiraltorch as st

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

from torch.nn.utils import parametrizations, prune  # noqa: E402
from torch.testing import assert_close  # noqa: E402

from spiraltorch.torch import Lorentz, PoincareBall, geoopt, nn  # noqa: E402
from spiraltorch.torch.nn import _inference  # noqa: E402

SPACES = {
    "hyperboloid": lambda: Lorentz(-0.7),
    "learnable ball": lambda: PoincareBall(-0.3, learnable=True),
    "geoopt's ball": lambda: geoopt.PoincareBall(2.0),
}


def trained(width=9, classes=21, **options):
    torch.manual_seed(0)
    head = nn.HyperbolicHead(width, classes, **options)
    for parameter in head.parameters(recurse=False):
        parameter.detach().add_(torch.randn_like(parameter) / 4)
    return head


def features(width=9):
    """From 0 over the clipping's threshold to large ones."""
    return torch.randn(2, 6, width) * torch.tensor([0, 1e-6, 0.1, 0.4, 2, 30])[:, None]


def assert_same_logits(found, expected):
    """Within 10⁻⁵ of each row's largest logit, or of 1."""
    size = expected.abs().amax(-1, keepdim=True).clamp_min(1)
    assert_close(found / size, expected / size, rtol=0, atol=1e-5)


@pytest.mark.parametrize("space", SPACES)
@pytest.mark.parametrize("max_norm", [1.0, 2.5, 12.0, None])
@pytest.mark.parametrize("bias", [False, True])
@pytest.mark.parametrize("dtype", [torch.float32, torch.float64, torch.bfloat16])
def test_it_has_the_logits_and_gradients_of_the_head(space, max_norm, bias, dtype):
    head = trained(bias=bias, manifold=SPACES[space](), max_norm=max_norm, dtype=dtype)
    head.weight.detach()[0] = 0
    fast, x = head.for_inference(), features().to(dtype)
    assert_same_logits(fast(x), head(x))

    x = x.to(torch.promote_types(dtype, torch.float32)).requires_grad_()
    assert_same_logits(fast(x), head(x))
    gradients = (torch.autograd.grad(layer(x)[..., 1:].sum(), x)[0] for layer in (fast, head))
    assert_close(*gradients, rtol=1e-3, atol=1e-3)


@pytest.mark.parametrize("rows", [1, 64])
@pytest.mark.parametrize("max_norm", [1.0, None])
def test_a_large_head_takes_one_kernel(rows, max_norm, monkeypatch):
    torch.manual_seed(0)
    head, x = nn.HyperbolicHead(384, 1000, max_norm=max_norm), torch.randn(rows, 384)
    head.bias.detach().normal_()
    fast, expected = head.for_inference(), head(x)
    monkeypatch.delattr(_inference.InferenceHead, "_by_formula")
    assert_close(fast(x), expected, rtol=0, atol=1e-5)


def test_it_takes_what_the_head_takes():
    head = trained()
    fast, x = head.for_inference(), features()
    for given in x[0, 3], x[:0], x.mT.contiguous().mT, x[:, ::2], x[:1].expand(3, -1, -1), x.half():
        assert_close(fast(given), head(given), rtol=1e-5, atol=1e-4)
    with torch.autocast("cpu", torch.bfloat16), torch.inference_mode():
        assert_same_logits(fast(x), head(x))
    assert_same_logits(fast(x.double()), head(x.double()))
    with pytest.raises(st.InvalidArgument, match="expected 9 Euclidean features"):
        fast(torch.ones(5))

    x[1, 2, 3] = math.nan
    assert torch.equal(fast(x).isnan(), x.isnan().any(-1, keepdim=True).expand(2, 6, 21))
    assert head.to("meta").for_inference()(x.to("meta")).shape == (2, 6, 21)


def test_it_shares_nothing_with_the_head_and_has_nothing_to_train():
    head, x = trained(manifold=Lorentz(learnable=True)), features()
    fast, before = head.for_inference(), head(x)
    for parameter in head.parameters():
        parameter.data.add_(1)
    assert_same_logits(fast(x), before)
    assert_same_logits(head.for_inference()(x), head(x))
    assert not list(fast.parameters()) and not fast(x).requires_grad


@pytest.mark.parametrize("max_norms", [(1.0, 3.0), (None, None)])
def test_its_state_is_all_that_it_computes_from(max_norms):
    head, x = trained(manifold=PoincareBall(-0.3), max_norm=max_norms[0]), features()
    fast, other = head.for_inference(), nn.HyperbolicHead(9, 21, max_norm=max_norms[1])
    loaded = other.for_inference()
    loaded(x)
    loaded.load_state_dict(fast.state_dict())
    for copied in loaded, copy.deepcopy(fast), pickle.loads(pickle.dumps(fast)):
        assert torch.equal(copied(x), fast(x))
    assert_close(fast.half()(x), head(x), rtol=0.01, atol=0.1)


def test_it_refuses_the_state_of_a_head():
    head = trained()
    with pytest.raises(RuntimeError, match="Missing key"):
        head.for_inference().load_state_dict(head.state_dict())


@pytest.mark.parametrize("strict", [False, True])
@pytest.mark.parametrize("max_norms", [(1.0, None), (None, 1.0)])
def test_it_copies_nothing_from_the_state_of_the_other_kind(max_norms, strict):
    fast, other = (trained(max_norm=max_norm).for_inference() for max_norm in max_norms)
    x = features()
    before = fast(x)
    with pytest.raises(RuntimeError, match="of the other kind"):
        fast.load_state_dict(other.state_dict(), strict=strict)
    assert torch.equal(fast(x), before)


def test_a_buffer_of_a_wrong_shape_is_refused():
    fast = trained().for_inference()
    fast.shifts = fast.shifts[:2]
    with pytest.raises(RuntimeError, match="size"):
        fast(features())


def test_it_follows_a_parametrisation_and_refuses_what_it_would_leave_out():
    class Sharper(nn.HyperbolicHead):
        def forward(self, x):
            return 2 * super().forward(x)

    head, x = parametrizations.weight_norm(trained(max_norm=1)), features()
    head.parametrizations.weight.original0.detach().mul_(2)
    assert_same_logits(head.for_inference()(x), head(x))

    pruned = prune.l1_unstructured(trained(), "unclipped_weight", 0.5)
    for head in pruned, Sharper(9, 21):
        with pytest.raises(st.Unsupported, match="hooks or its own forward"):
            head.for_inference()
    assert_same_logits(prune.remove(pruned, "unclipped_weight").for_inference()(x), pruned(x))
