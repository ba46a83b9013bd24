"""How often each layer calls PyTorch in both passes, which does not depend on the machine.

On the CPU each call costs microseconds, and on a GPU most of them launch a kernel. The bounds are
about a tenth above the counts with PyTorch 2.13, whose own backward passes count too.
"""

import pytest

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

from spiraltorch.torch import Lorentz, PoincareBall, nn  # noqa: E402
from spiraltorch.torch.nn import _fused, _layer  # noqa: E402


def made(kind, *sizes, **options):
    return lambda manifold: kind(*sizes, manifold=manifold, **options)


# The most calls by the kernels and by the formulas, each with a fixed and a learnable curvature.
LAYERS = {
    "HyperbolicHead": (made(nn.HyperbolicHead, 9, 5), (16, 18), (121, 176)),
    "HyperbolicHead unclipped": (made(nn.HyperbolicHead, 9, 5, max_norm=None), (16, 18), (81, 106)),
    "LorentzMLR": (made(nn.LorentzMLR, 8, 5), (19, 21), (74, 103)),
    "PoincareMLR": (made(nn.PoincareMLR, 8, 5), (16, 18), (114, 148)),
    "PoincareFC": (made(nn.PoincareFC, 8, 5), (18, 20), (165, 200)),
    "ClippedExpmap0": (made(nn.ClippedExpmap0), (4, 6), (23, 32)),
    "LorentzLinear": (made(nn.LorentzLinear, 8, 5), (12, 15), (21, 29)),
    "LorentzActivation": (made(nn.LorentzActivation), (5, 7), (16, 23)),
    "LorentzLayerNorm": (made(nn.LorentzLayerNorm, 8), (6, 8), (14, 21)),
    "LorentzBatchNorm": (made(nn.LorentzBatchNorm, 8), (15, 17), (245, 309)),
    "LorentzConv1d": (made(nn.LorentzConv1d, 8, 8, 3, padding=1), (18, 20), (43, 58)),
    "LorentzConv2d": (made(nn.LorentzConv2d, 8, 8, 3, padding=1), (16, 18), (49, 63)),
    "LorentzAvgPool1d": (made(nn.LorentzAvgPool1d, 2), (5, 7), (48, 63)),
    "LorentzAvgPool2d": (made(nn.LorentzAvgPool2d, 2), (5, 7), (45, 61)),
    "LorentzGlobalAvgPool2d": (made(nn.LorentzGlobalAvgPool2d), (7, 9), (44, 60)),
    "LorentzResidual": (made(nn.LorentzResidual), (8, 11), (59, 71)),
    "LorentzResidual sum": (made(nn.LorentzResidual, mode="sum"), (8, 11), (20, 29)),
}
# These call other modules, such as their projections, which record functions of their own.
COMPOSED = {
    "ChangeCurvature": (
        lambda manifold: nn.ChangeCurvature(manifold, Lorentz(-2.0)),
        (8, 19),
        (14, 25),
    ),
    "LorentzDropout": (made(nn.LorentzDropout), (8, 10), (14, 21)),
    "LorentzEmbedding": (made(nn.LorentzEmbedding, 4, 8), (6, 8), (11, 18)),
    "LorentzMultiheadAttention": (made(nn.LorentzMultiheadAttention, 8, 2), (95, 103), (163, 184)),
    "LorentzTransformerEncoderLayer": (
        made(nn.LorentzTransformerEncoderLayer, 8, 2, 8, 0.0),
        (144, 155),
        (231, 257),
    ),
    "EntailmentConeLoss": (made(nn.EntailmentConeLoss), (10, 12), (177, 197)),
    "HyperbolicContrastiveLoss": (made(nn.HyperbolicContrastiveLoss), (23, 33), (23, 33)),
}


def layer_and_inputs(name, learnable):
    torch.manual_seed(0)
    is_ball = name.startswith("Poincare")
    layer = (LAYERS | COMPOSED)[name][0](
        (PoincareBall if is_ball else Lorentz)(learnable=learnable)
    )
    if name == "LorentzEmbedding":
        return layer, [torch.arange(4)]
    x = torch.randn(*[2, 4, 4][: 3 if name.endswith("2d") else 1 if "Loss" in name else 2], 8) / 8
    x = x if is_ball else nn.add_time(x)
    count = 2 if "Residual" in name or "Loss" in name else 1
    return layer, [x.roll(i, 0).requires_grad_() for i in range(count)]


def calls_of(layer, inputs):
    """The operations of PyTorch that no other one has called."""

    def result():
        found = layer(*inputs)
        return found[0] if isinstance(found, tuple) else found

    arriving = torch.ones_like(result())
    leaves = [x for x in (*inputs, *layer.parameters()) if x.requires_grad]
    with torch.autograd.profiler.profile() as profile:
        torch.autograd.grad(result(), leaves, arriving)
    ours = [event for event in profile.function_events if event.name.startswith("aten::")]
    return sum(not (e.cpu_parent and e.cpu_parent.name.startswith("aten::")) for e in ours)


def test_every_layer_has_bounds():
    classes = {name for name in nn.__all__ if isinstance(getattr(nn, name), type)}
    assert classes == {name.split()[0] for name in LAYERS | COMPOSED}


@pytest.mark.parametrize("name", LAYERS | COMPOSED)
@pytest.mark.parametrize("learnable", [False, True])
@pytest.mark.parametrize("path", ["kernels", "formulas"])
def test_the_calls_are_bounded(name, learnable, path, monkeypatch):
    if path == "formulas":  # as on a GPU, where only the first call checks its points
        monkeypatch.setattr(_fused, "_len_torch_dispatch_stack", lambda: 1)
        monkeypatch.setattr(_layer, "on_manifold", lambda name, argument, points, manifold: points)
    bounds = (LAYERS | COMPOSED)[name][1 + (path == "formulas")]
    assert 0 < calls_of(*layer_and_inputs(name, learnable)) <= bounds[learnable]


@pytest.mark.parametrize("name", LAYERS)
@pytest.mark.parametrize("learnable", [False, True])
def test_a_layer_is_one_recorded_function(name, learnable):
    """Before it there may be a copy of the input, and a view of that."""
    layer, inputs = layer_and_inputs(name, learnable)
    result = layer(*inputs)  # in PyTorch 2.4, a function's node lives only as long as its result
    names, nodes = [], [result.grad_fn]
    while nodes:
        node = nodes.pop()
        names.append(node.name())
        nodes += [following for following, _ in node.next_functions if following is not None]
    others = ("torch::autograd::AccumulateGrad", "CloneBackward", "ViewBackward")
    assert [one for one in names if not one.startswith(others)] == ["_ApplyBackward"]
