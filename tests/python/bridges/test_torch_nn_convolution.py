"""Convolution, pooling and the pointwise layers of spiraltorch.torch.nn against their formulas."""

import copy
import itertools
import math
import runpy

import pytest

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

from torch_nn_cases import DEVICE  # noqa: E402

from spiraltorch.torch import Lorentz, PoincareBall, nn  # noqa: E402

assert_close = torch.testing.assert_close
KAPPA = 0.5


@pytest.fixture(autouse=True)
def seeded():
    torch.manual_seed(0)


@pytest.fixture
def space():
    return Lorentz(-KAPPA, learnable=True).double()


def lifted(x, space):
    return torch.cat(((x.square().sum(-1, keepdim=True) - 1 / space.curvature).sqrt(), x), -1)


def features(*shape):
    return torch.randn(shape, dtype=torch.float64, requires_grad=True)


def windows(padded, layer):
    """(batch, rows, columns, points of a window, coordinates) of a padded image, by slices."""
    (kh, kw), (sh, sw), (dh, dw) = layer.kernel_size, layer.stride, layer.dilation
    height, width = padded.shape[1] - dh * (kh - 1), padded.shape[2] - dw * (kw - 1)
    corners = itertools.product(range(0, kh * dh, dh), range(0, kw * dw, dw))
    return torch.stack([padded[:, i : i + height : sh, j : j + width : sw] for i, j in corners], 3)


def assert_equal_with_gradients(found, expected, leaves):
    grad_output = torch.randn_like(expected)
    assert_close(found, expected)
    assert_close(*(torch.autograd.grad(y, leaves, grad_output) for y in (found, expected)))


@pytest.mark.parametrize("options", [(3, 1, 1, 1), ((2, 3), (2, 1), (0, 2), (1, 2)), (1, 2, 0, 1)])
def test_a_convolution_is_a_linear_layer_of_concatenated_windows(space, options):
    layer, x = nn.LorentzConv2d(3, 4, *options, manifold=space).double(), features(2, 5, 6, 3)
    for parameter in (layer.time_weight, layer.bias):
        torch.nn.init.normal_(parameter)

    # Bdeir et al. 2024: a window's time is √(Σ t² + (N − 1)/K), and the padding is the origin.
    rows, columns = layer.padding
    padded = torch.nn.functional.pad(x, (0, 0, columns, columns, rows, rows))
    points = windows(lifted(padded, space), layer)
    time = (points[..., 0].square().sum(-1) + (points.shape[3] - 1) / space.curvature).sqrt()
    products = torch.einsum("bijpc,ocp->bijo", points[..., 1:], layer.weight.flatten(2))
    expected = lifted(products + time[..., None] * layer.time_weight + layer.bias, space)
    assert_equal_with_gradients(layer(lifted(x, space)), expected, [x, *layer.parameters()])


@pytest.mark.parametrize("options", [(2,), ((3, 2), (2, 1), 1)])
def test_average_pooling_gives_centroids_without_the_padding(space, options):
    layer, x = nn.LorentzAvgPool2d(*options, manifold=space), features(2, 5, 6, 3)
    rows, columns = layer.padding
    padded = torch.nn.functional.pad(lifted(x, space), (0, 0, columns, columns, rows, rows))
    total = windows(padded, layer).sum(3)
    square = total[..., 1:].square().sum(-1, keepdim=True) - total[..., :1].square()
    expected = total / (square * space.curvature).sqrt()
    assert_equal_with_gradients(layer(lifted(x, space)), expected, [x, space.log_curvature])


def test_global_pooling_is_pooling_with_one_window(space):
    x = lifted(features(2, 3, 4, 5), space)
    expected = nn.LorentzAvgPool2d((3, 4), manifold=space)(x)[:, 0, 0]
    assert_close(nn.LorentzGlobalAvgPool2d(manifold=space)(x), expected)


def test_a_sequence_is_an_image_of_one_row_with_any_leading_axes():
    x = nn.add_time(torch.randn(2, 3, 7, 4))
    line, image = nn.LorentzConv1d(4, 2, 3, 2, 1), nn.LorentzConv2d(4, 2, (1, 3), 2, (0, 1))
    torch.nn.init.normal_(line.time_weight)
    image.load_state_dict(line.state_dict() | {"weight": line.weight[:, :, None]})
    for first, second in ((line, image), (nn.LorentzAvgPool1d(2), nn.LorentzAvgPool2d((1, 2)))):
        assert_close(first(x), second(x[:, :, None])[:, :, 0])
        assert_close(first(x[1, 2]), first(x)[1, 2])
        assert len(first(x[:0])) == 0


def test_an_activation_changes_the_spatial_coordinates_and_not_its_input(space):
    x = lifted(features(4, 3), space)
    before, expected = x.clone(), lifted(x[:, 1:].relu(), space)
    for activation in ("relu", torch.nn.ReLU(inplace=True)):
        assert_close(nn.LorentzActivation(activation, manifold=space)(x), expected)
    assert torch.equal(x, before)


def test_dropout_zeroes_or_scales_coordinates_in_training_only(space):
    layer, x = nn.LorentzDropout(0.75, manifold=space), lifted(features(50, 20), space)
    found = layer(x)
    is_kept = found[:, 1:] != 0
    assert_close(found, lifted(x[:, 1:] * is_kept * 4, space))
    assert is_kept.double().mean().item() == pytest.approx(0.25, abs=0.06)
    assert_close(layer.eval()(x), x)


def test_concatenation_has_the_time_of_the_paper(space):
    x, y = lifted(features(4, 2), space), lifted(features(4, 3), space)
    time = (x[:, :1] ** 2 + y[:, :1] ** 2 + 1 / space.curvature).sqrt()
    assert_close(nn.lorentz_cat([x, y], space), torch.cat((time, x[:, 1:], y[:, 1:]), -1))


def test_an_embedding_gives_points_and_does_not_train_its_padding(space):
    layer = nn.LorentzEmbedding(5, 3, padding_idx=0, manifold=space, dtype=torch.float64)
    found = layer(torch.tensor([[0, 2]]))
    assert_close(found[0], lifted(torch.stack((torch.zeros(3), layer.weight[2])), space))
    found.sum().backward()
    assert layer.weight.grad.any(-1).tolist() == [False, False, True, False, False]


@pytest.mark.parametrize(("kind", "factor"), [(Lorentz, 1), (PoincareBall, 2)])
def test_clipped_features_keep_their_direction_and_a_bounded_distance(kind, factor):
    manifold = kind(-KAPPA)
    x = torch.tensor([[0.0, 0], [0.3, 0.4], [-30, 40]], requires_grad=True)
    found = nn.ClippedExpmap0(1.5, manifold=manifold)(x)
    assert_close(manifold.dist(found, found[0]), torch.tensor([0, 0.5, 1.5]) * factor)
    assert_close(torch.cosine_similarity(found[1:, -2:], x[1:]), torch.ones(2))
    assert torch.autograd.grad(found.sum(), x)[0].isfinite().all()


@pytest.mark.parametrize("kind", [Lorentz, PoincareBall])
def test_a_change_of_curvature_scales_all_distances(kind):
    source, target = kind(-0.5), kind(-2.0, learnable=True)
    x = nn.ClippedExpmap0(manifold=source)(torch.randn(2, 4, 3))
    distances = target.dist(*nn.ChangeCurvature(source, target)(x))
    assert_close(distances, source.dist(*x) / 2)
    distances.sum().backward()  # they are proportional to κ^−½
    assert_close(target.log_curvature.grad, -distances.sum() / 2)


def test_a_network_on_the_device_agrees_with_float64_on_the_cpu():
    first, second = Lorentz(-0.5, learnable=True), Lorentz(-2.0, learnable=True)
    reference = torch.nn.Sequential(
        nn.LorentzEmbedding(20, 6, manifold=first),
        nn.LorentzConv2d(6, 8, 3, padding=1, manifold=first),
        nn.LorentzBatchNorm(8, manifold=first),
        nn.LorentzActivation(torch.tanh, manifold=first),
        nn.LorentzAvgPool2d(2, manifold=first),
        nn.LorentzConv1d(8, 8, 2, manifold=first),
        nn.ChangeCurvature(first, second),
        nn.LorentzGlobalAvgPool2d(manifold=second),
        nn.ClippedExpmap0(manifold=second),
        nn.LorentzMLR(9, 3, manifold=second),
    )
    indices = torch.randint(20, (4, 6, 6))

    def results(model, indices):
        logits = model(indices)
        gradients = torch.autograd.grad(logits.square().sum(), list(model.parameters()))
        return torch.cat([x.flatten() for x in (logits, *gradients)]).cpu().double()

    found = results(copy.deepcopy(reference).to(DEVICE), indices.to(DEVICE))
    expected = results(reference.double(), indices)
    assert (found - expected).norm() < 5e-3 * expected.norm()  # cuDNN multiplies in TF32


@pytest.mark.filterwarnings("ignore::DeprecationWarning:torch")
def test_a_network_takes_autocast_and_export_and_passes_a_nan_on():
    model = torch.nn.Sequential(
        nn.LorentzConv2d(2, 4, 2), nn.LorentzActivation(), nn.LorentzAvgPool2d(2)
    )
    x = nn.add_time(torch.randn(2, 3, 3, 2))
    expected = model(x)
    with torch.autocast("cpu", torch.bfloat16):
        assert_close(model(x), expected, atol=0.05, rtol=0.05)
    assert_close(torch.export.export(model, (x,)).module()(x), expected)
    x[0, 1, 1, 1] = math.nan
    assert model(x).isnan().flatten(1).all(1).tolist() == [True, False]


@pytest.mark.parametrize(
    ("call", "message"),
    [
        ("nn.LorentzConv2d(3, 2, 3)(torch.randn(2, 3, 8, 8))", "4 coordinates .* last axis"),
        ("nn.LorentzConv2d(3, 2, 3)(image[0])", "at least 3 axes"),
        ("nn.LorentzConv2d(3, 2, 3, dilation=2)(image)", r"\(4, 4\) points.*least \(5, 5\)"),
        ("nn.LorentzConv2d(3, 2, (3, 3, 3))", "kernel_size: got"),
        ("nn.LorentzConv1d(3, 2, 3, stride=0)", "stride: got 0"),
        ("nn.LorentzConv1d(3, 2, 3, padding='same')", "padding: got 'same'"),
        ("nn.LorentzAvgPool2d(2, padding=2)", "half a window"),
        ("nn.LorentzAvgPool2d(2)(image.movedim(-1, 0))", "on the hyperboloid"),
        ("nn.LorentzGlobalAvgPool2d()(image[0])", "at least 3 axes"),
        ("nn.LorentzActivation(torch.nn.ReLU)", "or a function"),
        ("nn.LorentzDropout(2)", "p: got 2"),
        ("nn.LorentzEmbedding(3, 0)", "embedding_dim: got 0"),
        ("nn.ClippedExpmap0(0)", "max_norm: got 0"),
        ("nn.ChangeCurvature(Lorentz(), PoincareBall())", "expected .*Lorentz"),
        ("nn.lorentz_cat([image, image[:2]])", "last axis only"),
        ("nn.lorentz_cat([])", "one or more"),
        ("nn.lorentz_cat(image)", "list of tensors"),
    ],
)
def test_bad_input_raises_a_clear_error(call, message):
    with pytest.raises((ValueError, TypeError), match=message):
        eval(call, globals() | {"image": nn.add_time(torch.randn(4, 4, 3))})


def test_the_example_learns(root, capsys):
    pytest.importorskip("sklearn")
    runpy.run_path(root / "examples" / "lorentz_convnet.py")["main"](3)
    assert min(float(line.split()[-1]) for line in capsys.readouterr().out.splitlines()) > 0.6
