"""The layers that store their parameters in the units of a Euclidean network."""

import copy

import pytest

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

from torch.nn import functional  # noqa: E402
from torch.testing import assert_close  # noqa: E402

import spiraltorch as st  # noqa: E402
from spiraltorch.torch import Lorentz, PoincareBall, nn  # noqa: E402

SPACES = pytest.mark.parametrize("kind", [Lorentz, PoincareBall])
TYPES = pytest.mark.parametrize("dtype", [torch.float32, torch.float64])


@pytest.fixture(autouse=True)
def seeded():
    torch.manual_seed(0)


def points_of(coordinates, space):
    """The points with these coordinates: the spatial ones, or in the ball those of `logmap0`."""
    kappa, norm = -float(space.curvature), coordinates.norm(dim=-1, keepdim=True)
    if isinstance(space, Lorentz):
        return torch.cat([(norm**2 + 1 / kappa).sqrt(), coordinates], -1)
    return coordinates * (kappa**0.5 * norm).tanh() / (kappa**0.5 * norm)


def unit_of(channels, space):
    return 0.25 / channels**0.5 / (1 if isinstance(space, Lorentz) else 2)


def disturbed(layer):
    for parameter in layer.parameters():
        parameter.detach().add_(torch.randn_like(parameter) / 3)
    return layer


@SPACES
@TYPES
@pytest.mark.parametrize(
    "options", [{}, {"momentum": None}, {"affine": False}, {"track_running_stats": False}], ids=str
)
def test_the_batch_norm_is_pytorchs_on_the_coordinates_in_units(kind, dtype, options):
    space = kind(-0.7)
    layer = disturbed(nn.HyperbolicBatchNorm(5, manifold=space, dtype=dtype, **options))
    twin, unit = torch.nn.BatchNorm2d(5, dtype=dtype, **options), unit_of(5, space)
    twin.load_state_dict(dict(layer.norm.named_parameters()), strict=False)

    for is_training in True, True, False:
        v = (torch.randn(3, 4, 2, 5, dtype=dtype) / 3).requires_grad_()
        found = layer.train(is_training)(points_of(v, space))
        normalized = twin.train(is_training)(v.movedim(-1, 1) / unit).movedim(1, -1)
        expected = points_of(normalized * unit, space)
        assert_close(found, expected)
        gradients = (
            torch.autograd.grad(y.sin().sum(), [v, *module.parameters()])
            for y, module in ((found, layer), (expected, twin))
        )
        assert_close(*gradients)
    if twin.track_running_stats:
        assert_close(layer.norm.running_mean, twin.running_mean * unit)
        assert_close(layer.norm.running_var, twin.running_var * unit**2)
        layer.reset_parameters()
        assert_close(layer.norm.running_var, torch.full((5,), unit**2, dtype=dtype))


@SPACES
def test_pytorchs_tools_find_the_batch_norm(kind):
    space, v = kind(), torch.randn(2, 50, 3) / 3 + 0.2
    layer = nn.HyperbolicBatchNorm(3, manifold=space)
    torch.optim.swa_utils.update_bn(points_of(v, space), layer)
    assert_close(layer.norm.running_mean, v.mean((0, 1)))

    converted = torch.nn.SyncBatchNorm.convert_sync_batchnorm(copy.deepcopy(layer))
    assert isinstance(converted.norm, torch.nn.SyncBatchNorm)
    assert_close(converted.eval()(points_of(v, space)), layer.eval()(points_of(v, space)))


@SPACES
@TYPES
def test_the_convolution_is_the_papers_with_a_scaled_bias(kind, dtype):
    space, sizes = kind(-0.7), (3, 4, (3, 2), 2, 1)
    layer = disturbed(nn.HyperbolicConv2d(*sizes, manifold=space, dtype=dtype))
    state, unit = layer.state_dict(), unit_of(4, space)
    if kind is Lorentz:
        papers = nn.LorentzConv2d(*sizes, manifold=space, dtype=dtype)
        state |= {name: state[name] * unit for name in ("bias", "time_weight")}
    else:
        papers = nn.PoincareConv2d(*sizes, manifold=space, dtype=dtype)
        state["offset"] = state.pop("bias") * -unit
    papers.load_state_dict(state)

    x = points_of(torch.randn(2, 5, 6, 3, dtype=dtype) / 5, space)
    assert_close(layer(x), papers(x))


@SPACES
def test_near_the_origin_the_classifier_is_linear_in_units(kind):
    space, features = kind(-1e-8), torch.randn(7, 6, dtype=torch.float64)
    layer = disturbed(nn.HyperbolicMLR(6, 3, manifold=space, dtype=torch.float64))
    expected = functional.linear(features, layer.weight, layer.bias)
    assert_close(layer(points_of(features * unit_of(6, space), space)), expected)


def test_grouped_convolutions_are_refused():
    with pytest.raises(st.InvalidArgument, match="groups: got 2, expected 1"):
        nn.HyperbolicConv2d(4, 4, 3, 1, 1, 1, 2)


@pytest.mark.parametrize(
    ("make", "kind"),
    [
        (nn.LorentzConv2d, Lorentz),
        (nn.PoincareConv2d, PoincareBall),
        (nn.HyperbolicConv2d, Lorentz),
        (nn.HyperbolicConv2d, PoincareBall),
    ],
)
@pytest.mark.parametrize(("channels", "size"), [(1, 3), (4, 1)])
def test_gradients_have_the_strides_that_ddp_expects(make, kind, channels, size):
    space = kind()
    layer = make(channels, 6, size, manifold=space)
    layer(points_of(torch.randn(2, 5, 5, channels) / 5, space)).sum().backward()
    assert layer.weight.grad.stride() == layer.weight.stride()


@SPACES
@pytest.mark.parametrize("padding", ["same", "valid"])
def test_a_named_padding_gives_pytorchs_grid(kind, padding):
    options = {"kernel_size": (3, 2), "padding": padding, "dilation": (3, 2)}
    space, v = kind(), torch.randn(2, 9, 8, 3) / 3
    found = nn.HyperbolicConv2d(3, 4, **options, manifold=space)(points_of(v, space))
    assert found.shape[1:3] == torch.nn.Conv2d(3, 4, **options)(v.movedim(-1, 1)).shape[2:]


@pytest.mark.parametrize("options", [{"kernel_size": 2}, {"kernel_size": 3, "stride": 2}], ids=str)
def test_the_same_grid_needs_a_centred_window_and_no_stride(options):
    with pytest.raises(st.InvalidArgument, match="padding: got 'same'"):
        nn.HyperbolicConv2d(3, 4, padding="same", **options)
