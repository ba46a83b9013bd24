"""`HyperbolicConvNorm2d` against its children, applied in turn."""

import copy
import pickle

import pytest

import spiraltorch as st

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

import torch_conv_norm_checks as checks  # noqa: E402
from torch.nn.utils import parametrizations, prune  # noqa: E402
from torch.testing import assert_close  # noqa: E402
from torch.utils.checkpoint import checkpoint  # noqa: E402
from torch_conv_norm_checks import Case, errors_of, fused_calls, in_turn, outcome  # noqa: E402

from spiraltorch.torch import Lorentz, PoincareBall, geoopt, nn  # noqa: E402

SPACES = pytest.mark.parametrize("kind", [Lorentz, PoincareBall])
MODES = pytest.mark.parametrize("training", [False, True])


def block_case(kind, **options):
    """The second half of a residual block."""
    sizes = {"inputs": 5, "outputs": 5, "size": 3, "stride": 1, "padding": 1, "dilation": 1}
    flags = dict.fromkeys(("learnable", "bias", "relu", "residual", "training"), True)
    return checks.random_case(0, kind, **sizes | flags | {"batch": 2} | options)


def assert_equals_its_children(case, call=None):
    errors = errors_of(outcome(case, call), outcome(case, in_turn))
    assert max(errors.values()) < 2e-5, errors


@pytest.mark.parametrize("name", checks.REGIONS)
def test_it_equals_the_separate_layers_in_float64(name):
    checks.check_region(name, range(30))


@SPACES
@MODES
def test_it_sums_over_many_blocks_of_pixels(kind, training):
    checks.check_case(block_case(kind, batch=90, outputs=19, training=training), 2e-5)


@SPACES
@pytest.mark.parametrize("padding", [0, 1])
def test_a_strided_shortcut_may_have_few_channels(kind, padding):
    """oneDNN's gradient of such a weight corrupts the heap, from images of this size on."""
    sizes = {"inputs": 3, "size": 1, "stride": 2, "padding": padding, "residual": False}
    layer = block_case(kind, **sizes).layer
    for _ in range(10):
        x = checks.points_of((2, 32, 32, 3), layer.manifold, 2)
        checks.check_case(Case(layer, (x,)), 2e-5)


def test_the_variance_is_accurate_beside_a_large_mean():
    layer, (x, _) = block_case(Lorentz, batch=90)
    layer.conv.bias.detach().fill_(1e4)
    layer.norm.norm.momentum = 1.0
    expected = copy.deepcopy(layer.conv).double()(x.double())[..., 1:].flatten(0, -2).var(0)
    layer(x)
    assert_close(layer.norm.norm.running_var.double(), expected, rtol=1e-4, atol=0)


@SPACES
@MODES
def test_zeros_in_windows_normals_and_results_have_their_gradients(kind, training):
    case = block_case(kind, training=training)
    origin = checks.points_of((1, 5), case.layer.manifold, 0)
    case.inputs[0][:, :4], case.inputs[1][:, 2:6] = origin, origin
    case.layer.conv.weight.detach()[1], case.layer.conv.bias.detach()[1] = 0, 5
    checks.check_case(case, 2e-5)
    for parameter in case.layer.norm.norm.parameters():  # as in a branch that starts at zero
        parameter.detach().zero_()
    checks.check_case(case, 2e-5)


def test_points_that_were_clipped_count_as_inside_the_ball():
    """Rounding leaves them on either side of the rim, where the gradient has a jump."""
    layer, inputs = block_case(PoincareBall, rim=0.6)
    clipped = [layer.manifold.expmap0(x * 100).detach() for x in inputs]
    assert_equals_its_children(Case(layer, clipped))


@SPACES
@MODES
def test_threads_give_the_result_of_one(kind, training):
    case, threads = block_case(kind, batch=400, training=training), torch.get_num_threads()
    try:
        torch.set_num_threads(3)
        checks.check_case(case, 2e-5)
    finally:
        torch.set_num_threads(threads)


def test_a_residual_may_undo_the_branch():
    layer, (x, _) = block_case(PoincareBall, relu=False, training=False)
    assert layer(x, -layer(x).detach()).abs().max() < 1e-6


def test_far_points_beside_far_hyperplanes_take_the_convolution_in_float64():
    checks.check_far_hyperplanes()


def test_the_curvature_has_its_gradient_if_the_input_needs_none():
    layer, inputs = block_case(PoincareBall)
    results = layer(*inputs), in_turn(layer, *inputs)
    found = [torch.autograd.grad(y.sin().sum(), layer.manifold.log_curvature) for y in results]
    assert_close(*found, rtol=1e-4, atol=1e-5)


@SPACES
@MODES
def test_second_derivatives_are_those_of_the_children_and_count_one_batch(kind, training):
    def slopes(function):
        def call(layer, *inputs):
            loss = function(layer, *inputs).sin().sum()
            return sum(torch.autograd.grad(loss, inputs, create_graph=True))

        return call

    case = block_case(kind, training=training)
    found = outcome(case, slopes(lambda layer, *inputs: layer(*inputs)))
    assert max(errors_of(found, outcome(case, slopes(in_turn), torch.float64)).values()) < 1e-4


@SPACES
def test_a_later_training_call_leaves_the_gradient_of_an_evaluation(kind):
    layer, (x, _) = block_case(kind, training=False)
    x = x.detach().requires_grad_()
    (expected,) = torch.autograd.grad(in_turn(layer, x).sin().sum(), x)

    loss = layer(x).sin().sum()
    layer.train()(x)
    assert_close(torch.autograd.grad(loss, x, create_graph=True)[0], expected, rtol=1e-3, atol=1e-4)


@SPACES
@pytest.mark.parametrize("use_reentrant", [False, True])
def test_a_checkpoint_gives_the_results_and_statistics_of_the_children(kind, use_reentrant):
    def state(function):
        layer, inputs = block_case(kind)
        x, residual = (x.requires_grad_() for x in inputs)
        checkpoint(function, layer, x, residual, use_reentrant=use_reentrant).sin().sum().backward()
        return x.grad, residual.grad, layer.state_dict()

    assert_close(state(torch.nn.Module.__call__), state(in_turn), rtol=1e-4, atol=1e-4)


def mirrored(module, inputs, result):
    return result.flip(1)


CHANGES = {
    "hook on the convolution": lambda layer: layer.conv.register_forward_hook(mirrored),
    "hook on the norm": lambda layer: layer.norm.register_forward_hook(mirrored),
    "hook on PyTorch's norm": lambda layer: layer.norm.norm.register_forward_hook(mirrored),
    "weight norm": lambda layer: parametrizations.weight_norm(layer.conv),
    "pruning": lambda layer: prune.l1_unstructured(layer.conv.requires_grad_(False), "weight", 0.5),
    "synchronised": torch.nn.SyncBatchNorm.convert_sync_batchnorm,
    "plain average": lambda layer: setattr(layer.norm.norm, "momentum", None),
    "no running mean": lambda layer: layer.norm.norm._buffers.update(
        running_mean=None, running_var=None
    ),
    "no norm": lambda layer: setattr(layer, "norm", torch.nn.Identity()),
}


@SPACES
@pytest.mark.parametrize("change", CHANGES)
def test_changed_children_are_applied_in_turn(kind, change):
    layer, inputs = block_case(kind)
    CHANGES[change](layer)
    with fused_calls() as calls:
        assert_close(layer(*inputs), in_turn(layer, *inputs))
    assert not calls.called


def test_a_ball_that_overrides_its_addition_is_asked():
    class Swapped(PoincareBall):
        def mobius_add(self, x, y):
            return super().mobius_add(y, x)

    layer, inputs = block_case(PoincareBall)
    for space in Swapped(-0.1), geoopt.PoincareBall(0.1):
        other = nn.HyperbolicConvNorm2d(5, 5, 3, padding=1, manifold=space)
        assert_equals_its_children(Case(other, [x / 4 for x in inputs]))


@SPACES
def test_a_frozen_batch_norm_keeps_its_statistics(kind):
    case = block_case(kind)
    case.layer.norm.eval().requires_grad_(False)
    case.layer.manifold.requires_grad_()
    checks.check_case(case, 2e-5)
    assert torch.equal(outcome(case)["running_var"].float(), case.layer.norm.norm.running_var)


@SPACES
def test_any_leading_axes_and_layouts(kind):
    layer, inputs = block_case(kind, batch=6, training=False)
    expected = layer(*inputs)
    assert_close(layer(*(x[2] for x in inputs)), expected[2])
    assert_close(layer(*(x.unflatten(0, (2, 3)) for x in inputs)), expected.unflatten(0, (2, 3)))
    assert_close(layer(*(x.movedim(-1, 1).contiguous().movedim(1, -1) for x in inputs)), expected)
    assert layer(*(x[:0] for x in inputs)).shape == expected[:0].shape
    assert_close(layer.to(memory_format=torch.channels_last)(*inputs), expected)

    shared = inputs[1][:1, :1, :1].expand_as(inputs[1])
    assert_equals_its_children(Case(layer, (inputs[0], shared)))
    with torch.inference_mode():
        inferred = [x.clone() for x in inputs]
        assert_close(layer(*inferred), expected)
    layer(*inferred).sum().backward()


@SPACES
def test_copies_and_states_give_the_same_results(kind):
    layer, inputs = block_case(kind, training=False, learnable=False, curvature=-2.5)
    loaded = nn.HyperbolicConvNorm2d(5, 5, 3, padding=1, bias=True, manifold=kind()).eval()
    loaded.load_state_dict(layer.state_dict())
    for other in loaded, copy.deepcopy(layer), pickle.loads(pickle.dumps(layer)):
        with fused_calls() as calls:
            assert torch.equal(other(*inputs), layer(*inputs))
        assert calls.call_count == 2


@SPACES
@pytest.mark.parametrize("dtype", [torch.float32, torch.float64])
def test_a_refused_call_changes_no_statistics(kind, dtype):
    layer, inputs = block_case(kind, learnable=False)
    x, residual = (x.to(dtype) for x in inputs)
    before = copy.deepcopy(layer.to(dtype).state_dict())
    for given, message in (
        ((x, residual[:1]), r"HyperbolicConvNorm2d\] residual: got shape .* the result's shape"),
        ((x, residual * 30), r"HyperbolicConvNorm2d\] residual: got a point"),
        ((x * 30, residual), "x: got a point"),
        ((x[..., 1:], residual), "x: got shape"),
    ):
        with pytest.raises(st.InvalidArgument, match=message):
            layer(*given)
    assert_close(layer.state_dict(), before, rtol=0, atol=0)

    with pytest.raises(ValueError, match="more than 1 value per channel"):
        layer(x[:1, :1, :1])


def test_a_resnet_keeps_few_activations():
    checks.check_memory()
