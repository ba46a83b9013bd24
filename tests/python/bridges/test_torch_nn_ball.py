"""The layers for images in the ball, against their papers' formulas and the native layer."""

import copy
import datetime
import itertools
import math
import runpy
from concurrent.futures import ThreadPoolExecutor

import pytest

import spiraltorch as st

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

import torch_ball_formulas as formulas  # noqa: E402
from torch_ball_formulas import assert_equal_with_gradients, random_points  # noqa: E402
from torch_nn_cases import Formulas, relative_error  # noqa: E402

from spiraltorch.torch import (  # noqa: E402
    Lorentz,
    PoincareBall,
    geoopt,
    nn,
    state_from_torch,
    state_to_torch,
)
from spiraltorch.torch._fused import ball_convolution  # noqa: E402

assert_close = torch.testing.assert_close
MEANS = pytest.mark.parametrize("use_midpoint", [False, True])


@pytest.fixture(autouse=True)
def seeded():
    torch.manual_seed(0)


@pytest.fixture(params=["kernels", "unfolding"])
def route(request, monkeypatch):
    """Makes convolutions of any shape take one of their two routes."""
    monkeypatch.setattr(ball_convolution, "prefers_kernels", lambda *_: request.param == "kernels")


@pytest.fixture
def ball():
    return PoincareBall(-0.6, learnable=True).double()


def disturbed(layer):
    for value in (*layer.parameters(recurse=False), *layer.buffers(recurse=False)):
        value.detach().add_(torch.rand_like(value) / 5)
    return layer


# Convolution


def beta(n):
    return math.gamma(n / 2) * math.gamma(1 / 2) / math.gamma((n + 1) / 2)


def convolved(layer, x, k):
    """Equations 6 and 7 of Shimizu et al. (2021), after their β-concatenation."""
    z, origin = layer.weight.flatten(1), x.new_zeros(1)
    vectors = formulas.logmap(origin, x, k).movedim(-1, 1) * beta(z.shape[1]) / beta(x.shape[-1])
    options = layer.kernel_size, layer.dilation, layer.padding, layer.stride
    joined = formulas.expmap(origin, torch.nn.functional.unfold(vectors, *options).mT, k)

    a = origin if layer.offset is None else 2 * k**0.5 * layer.offset
    factor, lengths = formulas.factor(joined, k), z.norm(dim=1)
    u = factor * k**0.5 * (joined @ z.T) / lengths * a.cosh() - (factor - 1) * a.sinh()
    w = (2 * lengths * u.asinh()).sinh() / k**0.5
    return w / (1 + (1 + k * formulas.dot(w, w)).sqrt())


@pytest.mark.parametrize("bias", [False, True])
@pytest.mark.parametrize("options", [(3, 1, 1, 1), ((2, 3), (2, 1), (0, 2), (1, 2)), (1, 2, 1, 1)])
def test_a_convolution_is_a_fully_connected_layer_of_concatenated_windows(ball, options, bias):
    layer = disturbed(nn.PoincareConv2d(3, 4, *options, bias=bias, manifold=ball).double())
    x = random_points(2, 5, 6, 3)
    found, expected = layer(x), convolved(layer, x, -ball.curvature)
    assert found.shape[1:3] == torch.nn.Conv2d(3, 4, *options)(torch.ones(3, 5, 6)).shape[1:]
    assert_equal_with_gradients(found.flatten(1, 2), expected, [x, *layer.parameters()])


@pytest.mark.parametrize("outputs", [3, 5])
def test_with_one_pixel_it_is_poincare_fc_and_starts_like_it(outputs):
    x, results = random_points(2, 4, 4, 3).float(), []
    for make in lambda: nn.PoincareConv2d(3, outputs, 1), lambda: nn.PoincareFC(3, outputs):
        torch.manual_seed(1)
        results.append(disturbed(make())(x))
    assert torch.equal(*results)


def test_with_equal_channels_it_starts_near_the_identity():
    x = random_points(2, 6, 6, 16, size=0.05).float()
    assert (nn.PoincareConv2d(16, 16, 3, padding=1)(x) - x).norm() < 0.15 * x.norm()


def test_a_convolution_takes_any_leading_axes():
    layer, x = nn.PoincareConv2d(3, 2, 2), random_points(2, 3, 4, 5, 3).float()
    assert_close(layer(x)[1, 2], layer(x[1, 2]))
    assert layer(x[0, :0]).shape == (0, 3, 4, 2)


def outcome(layer, x, dtype=torch.float32):
    """The result, and the gradients with respect to the input and all parameters."""
    layer, x = copy.deepcopy(layer).to(dtype), x.detach().to(dtype).requires_grad_()
    result = layer(x)
    grad_output = torch.arange(result.numel()).sin().view_as(result).to(dtype)
    leaves = [x, *(p for p in layer.parameters() if p.requires_grad)]
    return [result.detach(), *torch.autograd.grad(result, leaves, grad_output)]


def largest_error(layer, x):
    x = x.float()
    pairs = zip(outcome(layer, x), outcome(layer, x, torch.float64), strict=True)
    return max(relative_error([found], [expected]) for found, expected in pairs)


@pytest.mark.parametrize("offset", [0.0, 0.9, 2.0, 4.5])
def test_a_convolution_is_accurate_for_far_points_beside_far_hyperplanes(offset, route):
    """Each window lies in the direction of a normal, where the two terms of a distance cancel."""
    layer = nn.PoincareConv2d(4, 3, 2, gain=0.2)
    layer.weight.detach().sign_().mul_(0.03)  # all pixels then have one radius, inside the rim
    layer.offset.detach().fill_(offset)
    normals = torch.nn.functional.normalize(layer.weight.detach().flatten(1)).view_as(layer.weight)
    vectors = normals.movedim(1, -1).repeat(9, 1, 1, 1) + 0.01 * torch.randn(27, 2, 2, 4)
    assert largest_error(layer, layer.manifold.expmap0(vectors * 4.5 / layer._beta_ratio)) < 1e-3


def test_windows_of_zeros_and_normals_of_zeros_have_their_gradients(route):
    layer, x = disturbed(nn.PoincareConv2d(3, 4, 3, padding=1)), random_points(2, 6, 6, 3).detach()
    x[:, :4] = 0
    assert largest_error(layer, x) < 1e-5
    layer.weight.detach()[1] = 0
    assert largest_error(layer, x) < 1e-5


@pytest.mark.parametrize(
    ("shape", "options", "has_kernels"),
    [
        ((2, 6, 6, 8), (8, 3, 1, 1), True),
        ((2, 8, 8, 8), (8, 3, 2, 1), True),
        ((2, 6, 6, 64), (8, 1), False),
        ((2, 16, 16, 8), (8, 4, 4), False),
        ((8, 4, 4, 512), (512, 3, 1, 1), False),
    ],
)
def test_a_convolution_unfolds_only_where_that_is_faster(shape, options, has_kernels):
    layer, sizes = nn.PoincareConv2d(shape[-1], *options), []
    with torch.autograd.graph.saved_tensors_hooks(
        lambda x: sizes.append(x.shape) or x, lambda x: x
    ):
        result = layer(random_points(*shape, size=0.01).float())
    windows = *result.shape[:-1], layer.weight[0].numel()
    assert (windows not in sizes) == has_kernels


def test_a_convolution_is_accurate_for_each_pixel_without_onednn(monkeypatch):
    """PyTorch then convolves 16 images by NNPACK, which spreads its errors over a tile."""
    monkeypatch.setattr(torch.backends.mkldnn, "enabled", False)
    layer, x = nn.PoincareConv2d(16, 16, 3, padding=1), random_points(16, 12, 12, 16, size=0.1)
    x = x.detach().float()
    x[:, :5] *= 1e-3
    found, exact = outcome(layer, x)[0], outcome(layer, x, torch.float64)[0]
    assert ((found - exact).norm(dim=-1) / exact.norm(dim=-1)).max() < 1e-5


def test_the_repr_of_a_convolution_has_its_dilation():
    assert "padding=(0, 0), dilation=(1, 2)" in repr(nn.PoincareConv2d(3, 4, 3, dilation=(1, 2)))
    assert "dilation=(2,)" in repr(nn.LorentzConv1d(3, 4, 3, dilation=2))
    assert "dilation" not in repr(nn.PoincareConv2d(3, 4, 3))


def test_a_fully_connected_layer_without_bias_has_hyperplanes_through_the_origin(ball):
    layer, x = nn.PoincareFC(3, 4, bias=False, manifold=ball).double(), random_points(5, 3)
    assert layer.extra_repr() == "3, 4, bias=False"
    one_pixel = nn.PoincareConv2d(3, 4, 1, bias=False, manifold=ball)
    del one_pixel.weight
    one_pixel.weight = layer.weight[..., None, None]
    expected = convolved(one_pixel, x[:, None, None], -ball.curvature)[:, 0]
    assert "offset" not in layer.state_dict()
    assert_equal_with_gradients(layer(x), expected, [x, *layer.parameters()])


# Activations and pooling


@pytest.mark.parametrize("activation", ["relu", "gelu", torch.tanh, torch.nn.SiLU(inplace=True)])
def test_an_activation_acts_on_the_tangent_vectors_at_the_origin(ball, activation):
    x, k = random_points(2, 5, 3), -ball.curvature
    function = (
        getattr(torch.nn.functional, activation) if isinstance(activation, str) else activation
    )
    expected = formulas.expmap(0 * x, function(formulas.logmap(0 * x, x, k)), k)
    found = nn.PoincareActivation(activation, manifold=ball)(x)
    assert_equal_with_gradients(found, expected, [x, ball.log_curvature])


@pytest.mark.parametrize("options", [(2, 2, 0), (3, 2, 1), (2, 1, 1)])
def test_average_pooling_takes_the_midpoint_of_the_pixels_in_each_window(ball, options):
    (size, stride, padding), x, k = options, random_points(5, 4, 3, size=0.8), -ball.curvature
    starts = [range(-padding, n + padding - size + 1, stride) for n in x.shape[:2]]
    windows = [x[max(i, 0) : i + size, max(j, 0) : j + size] for i, j in itertools.product(*starts)]
    expected = torch.stack([formulas.midpoint(window.flatten(0, 1), k) for window in windows])
    found = nn.PoincareAvgPool2d(*options, manifold=ball)(x)
    assert found.shape[:2] == tuple(map(len, starts))
    assert_equal_with_gradients(found.flatten(0, 1), expected, [x, ball.log_curvature])


def test_global_pooling_takes_the_midpoint_of_each_image(ball):
    x, k = random_points(2, 3, 4, 5, size=0.8), -ball.curvature
    expected = torch.stack([formulas.midpoint(image.flatten(0, 1), k) for image in x])
    found = nn.PoincareGlobalAvgPool2d(manifold=ball)(x)
    assert_equal_with_gradients(found, expected, [x, ball.log_curvature])


@pytest.mark.parametrize("rim", [0.5, 0.999999])
def test_pooling_clips_at_the_rim_of_its_ball(rim):
    ball, x = PoincareBall(rim=rim), torch.eye(3)[0].expand(1, 2, 2, 3)
    for layer in nn.PoincareAvgPool2d(2, manifold=ball), nn.PoincareGlobalAvgPool2d(manifold=ball):
        assert abs(layer(x).norm().item() - rim) < 3e-7


# Batch norm


def normalized(layer, x, mean, variance, k):
    """Algorithm 2 of Lou et al. (2020)."""
    target = formulas.expmap(0 * layer.bias, layer.bias, k)
    vectors = formulas.transported(mean, target, formulas.logmap(mean, x, k), k)
    return formulas.expmap(target, layer.weight / (variance + layer.eps).sqrt() * vectors, k)


@MEANS
@pytest.mark.parametrize("shape", [(9, 3), (2, 3, 4, 3)])
def test_batch_norm_has_the_formula_in_both_modes(ball, shape, use_midpoint):
    layer = nn.PoincareBatchNorm(3, momentum=0.3, use_midpoint=use_midpoint, manifold=ball)
    layer, x, k = disturbed(layer.double()), random_points(*shape), -ball.curvature
    leaves, rows = [x, *layer.parameters()], x.flatten(0, -2)
    stored = formulas.expmap(x.new_zeros(3), layer.running_mean.clone(), k)
    before = layer.running_var.clone()
    assert_equal_with_gradients(layer.eval()(x), normalized(layer, x, stored, before, k), leaves)

    mean = (formulas.midpoint if use_midpoint else formulas.karcher_mean)(rows, k)
    variance = formulas.dist(mean, rows, k).square().mean()
    assert_equal_with_gradients(layer.train()(x), normalized(layer, x, mean, variance, k), leaves)
    moved = formulas.expmap(stored, 0.3 * formulas.logmap(stored, mean, k), k)
    assert_close(layer.running_mean, formulas.logmap(0 * moved, moved, k))
    assert_close(layer.running_var, 0.7 * before + 0.3 * variance)


@pytest.mark.parametrize("name", ["running_mean", "running_var"])
def test_running_statistics_that_require_a_gradient_get_it(name):
    layer, x = disturbed(nn.PoincareBatchNorm(8)).eval(), random_points(9, 8).detach()
    exact = copy.deepcopy(layer).double()
    leaves = [getattr(each, name).requires_grad_() for each in (layer, exact)]
    stored = formulas.expmap(x.new_zeros(8), exact.running_mean, 1.0)
    totals = layer(x.float()).sum(), normalized(exact, x, stored, exact.running_var, 1.0).sum()
    found, expected = torch.autograd.grad(totals, leaves)
    assert relative_error([found], [expected]) < 1e-4


@MEANS
def test_a_batch_of_equal_points_goes_to_the_bias(use_midpoint):
    layer = disturbed(nn.PoincareBatchNorm(3, use_midpoint=use_midpoint))
    x = torch.full((4, 3), 0.25, requires_grad=True)
    result = layer(x)
    assert_close(result, layer.manifold.expmap0(layer.bias).expand(4, 3))
    assert torch.autograd.grad(result[0].sum(), x)[0].isfinite().all()


@MEANS
@pytest.mark.parametrize("features", [1, 3])
def test_batch_norm_trains_in_the_ball_of_the_geoopt_interface(features, use_midpoint):
    x, found = random_points(9, features).float(), []
    for space in geoopt.PoincareBall(0.6), PoincareBall(-0.6):
        layer = nn.PoincareBatchNorm(features, use_midpoint=use_midpoint, manifold=space)
        found.append((layer(x), layer.running_mean, layer.running_var, layer.eval()(x)))
    assert_close(*found)


@pytest.mark.parametrize("features", [1, 2, 5, 40])
def test_the_kernel_finds_the_frechet_mean_of_far_unequal_clusters(features):
    """With a momentum of 1, the running mean is the batch's."""
    ball, layer = PoincareBall(), nn.PoincareBatchNorm(features, momentum=1.0)
    for radius, spread, count in itertools.product((1, 6, 12), (0, 1e-4, 1), (1, 7, 40)):
        centres = torch.nn.functional.normalize(torch.randn(2, features))[[0] + [1] * count]
        directions = torch.nn.functional.normalize(centres + spread * torch.randn_like(centres))
        x = math.tanh(radius / 2) * directions
        layer(x)
        mean = ball.expmap0(layer.running_mean.double())
        assert ball.dist(mean, ball.frechet_mean(x.double())) < 0.01, (radius, spread, count)
        assert_close(
            layer.running_var[0].double(),
            ball.dist(ball.frechet_mean(x.double()), x.double()).square().mean(),
            rtol=1e-5,
            atol=1e-6,
        )


def test_a_point_just_beyond_the_rim_keeps_its_radial_gradient():
    """Rounding can put a clipped point there, so the manifold's operations leave it alone."""
    layer, x = nn.PoincareBatchNorm(2).eval(), torch.tensor([[0.9999905, 0.0]])
    layer.weight.detach().fill_(0.1)
    layer.bias.detach()[1] = 0.3
    with Formulas():
        expected = outcome(layer, x)
    assert expected[1][0, 0].abs() > 100
    assert_close(outcome(layer, x), expected, rtol=1e-3, atol=1e-4)


def trained_native_model():
    model = st.nn.Sequential(st.nn.PoincareFC(3, 3, -4.0), st.nn.PoincareBatchNorm(3, -4.0))
    x = st.Tensor.from_array(0.4 * random_points(20, 3, size=1.0).detach().float() + 0.05)
    optimizer = st.optim.RiemannianAdam(model.parameters(), lr=0.05)
    for _ in range(4):
        optimizer.zero_grad()
        model(x).sum().backward()
        optimizer.step()
    return model, x


def test_batch_norm_loads_the_native_state_and_trains_like_that_layer():
    native, x = trained_native_model()
    ball = PoincareBall()  # it adopts the curvature
    layers = nn.PoincareFC(3, 3, manifold=ball), nn.PoincareBatchNorm(3, manifold=ball)
    twin = torch.nn.Sequential(*layers)
    twin.load_state_dict(state_to_torch(native))

    # Statistics without a count move at the momentum, as PyTorch's always do.
    native.load_state_dict({k: v for k, v in native.state_dict().items() if "tracked" not in k})
    for mode in "eval", "train", "eval":
        getattr(native, mode)(), getattr(twin, mode)()
        assert_close(twin(torch.from_dlpack(x)), torch.from_dlpack(native(x).detach()))


@pytest.mark.parametrize("curvature", [-1.0, -4.0])
def test_a_state_of_batch_norm_goes_to_the_native_layer_and_back(curvature):
    layer = disturbed(nn.PoincareBatchNorm(3, manifold=PoincareBall(curvature))).eval()
    native, x = st.nn.PoincareBatchNorm(3, curvature), 0.4 * random_points(5, 3).detach().float()
    state_from_torch(native, layer.state_dict())
    state_from_torch(native, state_to_torch(native))
    native.eval()
    assert_close(torch.from_dlpack(native(st.Tensor.from_array(x)).detach()), layer(x))

    # A learnable curvature adopts none, and its key is missing.
    for learnable in False, True:
        back = nn.PoincareBatchNorm(3, manifold=PoincareBall(curvature, learnable=learnable))
        back.load_state_dict(state_to_torch(native), strict=not learnable)
        assert_close(back.eval()(x), layer(x))
    alone = nn.PoincareBatchNorm(3)
    alone.load_state_dict(state_to_torch(native))
    assert_close(alone.eval()(x), layer(x))


def test_update_bn_averages_the_batches():
    layer = nn.PoincareBatchNorm(2)
    layer(random_points(8, 2).float())
    on_a_line = torch.tensor(
        [[0.0, 2], [3, 7]]
    )  # with the means 1 and 5, and the variances 1 and 4
    torch.optim.swa_utils.update_bn((on_a_line / 2).tanh()[..., None] * torch.eye(2)[0], layer)
    assert_close(2 * layer.running_mean, torch.tensor([3.0, 0]), rtol=1e-4, atol=1e-4)
    assert_close(layer.running_var, torch.tensor([2.5]), rtol=1e-4, atol=1e-4)


@MEANS
def test_a_synchronised_batch_norm_has_the_statistics_of_all_processes(use_midpoint):
    distributed, x = torch.distributed, random_points(12, 3, size=0.6).detach()
    whole = disturbed(nn.PoincareBatchNorm(3, use_midpoint=use_midpoint).double())
    store, layers = distributed.HashStore(), [copy.deepcopy(whole) for _ in range(2)]

    def outcome(layer, part):
        result = layer(part.requires_grad_())
        return result.detach(), torch.autograd.grad(result.sin().sum(), part)[0]

    def of_rank(rank):
        group = distributed.ProcessGroupGloo(store, rank, 2, datetime.timedelta(seconds=60))
        layer = torch.nn.SyncBatchNorm.convert_sync_batchnorm(layers[rank], group)
        return outcome(layer, x.split((4, 8))[rank].clone())

    distributed.init_process_group("gloo", store=distributed.HashStore(), rank=0, world_size=1)
    try:
        with ThreadPoolExecutor(2) as ranks:
            results, gradients = zip(*ranks.map(of_rank, range(2)), strict=True)
    finally:
        distributed.destroy_process_group()
    assert_close((torch.cat(results), torch.cat(gradients)), outcome(whole, x))
    assert_close(layers[1].state_dict(), whole.state_dict())


# All layers

MAKERS = {
    "convolution": lambda **options: nn.PoincareConv2d(8, 8, 3, **options),
    "batch norm": lambda **options: nn.PoincareBatchNorm(8, **options),
    "midpoint": lambda **options: nn.PoincareBatchNorm(8, use_midpoint=True, **options),
    "evaluation": lambda **options: nn.PoincareBatchNorm(8, **options).eval(),
}
POOLS = {"pooling": lambda: nn.PoincareAvgPool2d(2), "global pooling": nn.PoincareGlobalAvgPool2d}


@pytest.mark.parametrize("name", MAKERS)
def test_the_kernels_clip_where_the_ball_of_the_geoopt_interface_does(name, route):
    """That ball clips the results of exponential maps at radius 6.2, and other operands at 14.5."""
    layer = disturbed(MAKERS[name](manifold=geoopt.PoincareBall(0.6, learnable=True)))
    layer.weight.detach().mul_(0.7 if name == "evaluation" else 6)
    x = random_points(2, 4, 4, 8, size=1.3).float() / 0.6**0.5
    with Formulas():
        expected = outcome(layer, x)
    assert_close(expected[0].norm(dim=-1).max().item() * 0.6**0.5, 0.996, rtol=0, atol=1e-6)
    for found, exact in zip(outcome(layer, x), expected, strict=True):
        assert relative_error([found], [exact]) < 2e-3


@pytest.mark.parametrize("name", MAKERS)
@pytest.mark.parametrize("base", [PoincareBall, geoopt.PoincareBall])
def test_the_layers_call_the_operations_that_a_ball_overrides(name, base, route):
    class Halving(base):
        def expmap0(self, v):
            return super().expmap0(v / 2)

    layer, x = disturbed(MAKERS[name](manifold=Halving())), random_points(2, 4, 4, 8).float()
    plain = copy.deepcopy(layer)
    plain.manifold = base()
    assert largest_error(layer, x) < 1e-4
    assert relative_error([layer(x).detach()], [plain(x).detach()]) > 0.01


@pytest.mark.parametrize("name", MAKERS)
@pytest.mark.parametrize("kind", [PoincareBall, geoopt.PoincareBall])
def test_the_layers_call_an_operation_that_is_patched_on_the_class(name, kind, route, monkeypatch):
    layer, x = disturbed(MAKERS[name](manifold=kind())), random_points(2, 4, 4, 8).float()
    plain, original = layer(x).detach(), kind.expmap0
    monkeypatch.setattr(kind, "expmap0", lambda ball, v: original(ball, v / 2))
    assert largest_error(layer, x) < 1e-4
    assert relative_error([layer(x).detach()], [plain]) > 0.01


@pytest.mark.parametrize("name", MAKERS)
def test_the_weight_may_change_before_the_backward_pass(name, route):
    layer, x = disturbed(MAKERS[name]()), random_points(2, 4, 4, 8).float()
    expected, result = torch.autograd.grad(layer(x).sum(), x), layer(x)
    layer.weight.detach().add_(1)
    assert_close(torch.autograd.grad(result.sum(), x), expected)


@pytest.mark.parametrize("name", ["batch norm", "midpoint", "evaluation"])
def test_an_input_without_a_gradient_may_change_before_the_backward_pass(name):
    layer, x = disturbed(MAKERS[name]()), random_points(9, 8).detach().float()
    expected, result = torch.autograd.grad(layer(x)[:3].sum(), layer.weight), layer(x)
    x.mul_(0.5)
    assert_close(torch.autograd.grad(result[:3].sum(), layer.weight), expected)


@pytest.mark.parametrize("name", MAKERS | POOLS)
@pytest.mark.parametrize("spread", [1.0, 1e-3, None], ids=["diffuse", "narrow", "clustered"])
@pytest.mark.parametrize("radius", [1, 4, 7, 10, 15])
def test_float32_has_the_accuracy_of_the_readme(name, spread, radius, route):
    """Clustered points are about 1 from each other."""
    spread = math.exp(-radius) if spread is None else spread
    directions = torch.nn.functional.normalize(
        torch.eye(8)[0] + spread * torch.randn(2, 5, 5, 8), dim=-1
    )
    layer, found = disturbed((MAKERS | POOLS)[name]()), []
    for dtype in torch.float32, torch.float64:
        own, x = copy.deepcopy(layer).to(dtype), (math.tanh(radius / 2) * directions).to(dtype)
        result = own(x.requires_grad_())
        arriving = torch.arange(result.numel()).sin().view_as(result).to(dtype)
        found.append(torch.autograd.grad(result, (x, *own.parameters())[:2], arriving))
    assert all(gradient.isfinite().all() for gradient in found[0])
    if radius <= 10:
        assert max(relative_error([a], [b]) for a, b in zip(*found, strict=True)) < 0.01


@pytest.mark.parametrize("name", MAKERS)
def test_weights_in_half_precision_give_float32(name, route):
    layer, x = disturbed(MAKERS[name](dtype=torch.bfloat16)), random_points(2, 4, 4, 8).bfloat16()
    assert_close(copy.deepcopy(layer)(x), layer.float()(x.float()))


@pytest.mark.parametrize(
    ("call", "message"),
    [
        (lambda x: nn.PoincareConv2d(0, 2, 1), "in_channels: got 0"),
        (lambda x: nn.PoincareConv2d(3, 2, (1, 2, 3)), "kernel_size: got"),
        (lambda x: nn.PoincareConv2d(3, 2, 1, gain=0), "gain: got 0"),
        (lambda x: nn.PoincareConv2d(3, 2, 1, compute_dtype=torch.half), "compute_dtype: got"),
        (lambda x: nn.PoincareConv2d(3, 2, 1, manifold=Lorentz()), "expected .*PoincareBall"),
        (lambda x: nn.PoincareConv2d(3, 2, 5)(x), r"got a grid of \(4, 4\) points"),
        (lambda x: nn.PoincareConv2d(4, 2, 1)(x), "expected 4 coordinates"),
        (lambda x: nn.PoincareConv2d(3, 2, 1)(x[0]), "expected at least 3 axes"),
        (lambda x: nn.PoincareConv2d(3, 2, 1)(x + 1), "map features into the ball"),
        (lambda x: nn.PoincareConv2d(3, 2, 1)(x.long()), "expected a floating-point tensor"),
        (lambda x: nn.PoincareActivation("tanh"), "activation: got 'tanh'"),
        (lambda x: nn.PoincareActivation(PoincareBall()), "pass it as manifold="),
        (lambda x: nn.PoincareActivation()(x + 1), "map features into the ball"),
        (lambda x: nn.PoincareAvgPool2d(2, manifold=Lorentz()), "expected .*PoincareBall"),
        (lambda x: nn.PoincareAvgPool2d(2, padding=2), "half a window"),
        (lambda x: nn.PoincareAvgPool2d(5)(x), r"got a grid of \(4, 4\) points"),
        (lambda x: nn.PoincareGlobalAvgPool2d()(x[0]), "expected at least 3 axes"),
        (lambda x: nn.PoincareGlobalAvgPool2d()(x + 1), "map features into the ball"),
        (lambda x: nn.PoincareBatchNorm(3, manifold=Lorentz()), "expected .*PoincareBall"),
        (lambda x: nn.PoincareBatchNorm(3, momentum=2), "momentum: got 2"),
        (lambda x: nn.PoincareBatchNorm(4)(x), "expected 4 coordinates"),
        (lambda x: nn.PoincareBatchNorm(3)(x[0, :1]), "at least 2 points"),
        (lambda x: nn.PoincareBatchNorm(3)(x + 1), "map features into the ball"),
    ],
)
def test_bad_input_raises_a_clear_error(call, message):
    with pytest.raises((ValueError, TypeError), match=rf"\[Poincare\w+\] .*{message}"):
        call(torch.zeros(4, 4, 3))


def test_the_example_learns(root, capsys):
    pytest.importorskip("sklearn")
    runpy.run_path(root / "examples" / "poincare_resnet.py")["main"](epochs=3, width=8)
    assert min(float(line.split()[-1]) for line in capsys.readouterr().out.splitlines()) > 0.6
