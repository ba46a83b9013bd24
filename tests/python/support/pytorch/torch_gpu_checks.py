"""Checks of the layers' GPU kernels against their formulas in float64 on the CPU.

test_torch_cuda.py runs them on a real GPU, and test_torch_emulated.py on an emulated one.
"""

import contextlib
import copy
import math
from collections.abc import Callable
from functools import partial
from typing import NamedTuple
from unittest import TestCase, mock

import torch
from torch.nn import functional
from torch.nn.attention import SDPBackend, sdpa_kernel
from torch.testing import assert_close
from torch.utils.checkpoint import checkpoint
from torch_deployment_rows import Model, loss_of
from torch_layers import ATTENTION, BLOCK, WIDTH, Calling, Row, layer
from torch_layers import LAYERS as ALL_LAYERS
from torch_nn_cases import KINDS, Case, case_of, gradient_error, outcome, point_sets, relative_error

from spiraltorch.torch import Lorentz, ManifoldParameter, PoincareBall, RiemannianAdam, nn
from spiraltorch.torch._fused import cones as fused_cones
from spiraltorch.torch._fused.attention import choice, half_formula
from spiraltorch.torch._launch.calls import has_kernel
from spiraltorch.torch._launch.gpu import launchers

PRE_NORM = f"{BLOCK} with the norms first"
LAYERS = {
    name: row for name, row in ALL_LAYERS.items() if name not in ("topk", "HyperbolicEmbedding")
}
LAYERS[PRE_NORM] = layer(BLOCK, "point:bl", WIDTH, 2, 6, 0.0, "gelu", norm_first=True)

# The radii up to which the README promises gradients within 1%, in float32 and under autocast.
RADII = dict.fromkeys(("linear", "layer_norm", "lorentz_mlr", "poincare_mlr"), (12, 12))
RADII |= dict.fromkeys(("poincare_fc", "contrastive", "cones"), (12, 12))
RADII |= {"attention": (9, 9), "residual": (10, 10), "batch_norm": (10, 10)}
RADII |= {"multihead": (7, 2), "encoder": (7, 0)}


class Gpu(NamedTuple):
    """A device for PyTorch, and the context in which its tensors count as a GPU's."""

    device: str
    context: Callable = contextlib.nullcontext

    @contextlib.contextmanager
    def kernels(self):
        """Enters the context, and gives a list that receives the names of the launched kernels."""
        names = []

        def recording(launcher):
            return lambda name, *others: (names.append(name), launcher(name, *others))

        with self.context():
            assert has_kernel(torch.ones(1, device=self.device))
            with mock.patch.dict(launchers, {i: recording(f) for i, f in launchers.items()}):
                yield names

    def autocast(self, function, dtype=torch.bfloat16):
        def call(*inputs):
            with torch.autocast(self.device, dtype):
                return function(*inputs)

        return call

    def moved(self, case):
        layer = copy.deepcopy(case.layer).to(self.device)
        return Case(case.name, layer, [x.to(self.device) for x in case.inputs])


def on_cpu(tensors):
    return [x.detach().cpu().double() for x in tensors]


def results_of(model, inputs, device="cpu", dtype=torch.float32, wrap=lambda model: model):
    """Returns the results, all gradients, and the running statistics."""
    model = copy.deepcopy(model).to(device, dtype)
    inputs = [x.to(device) for x in inputs]
    inputs = [x.to(dtype).detach().requires_grad_() if x.is_floating_point() else x for x in inputs]
    results = wrap(model)(inputs)
    leaves = [x for x in (*inputs, *model.parameters()) if x.requires_grad]
    gradients = torch.autograd.grad(loss_of(results), leaves, materialize_grads=True)
    statistics = [x for name, x in model.named_buffers() if "running" in name]
    return on_cpu([*results, *gradients, *statistics])


def assert_each_is_close(found, expected, tolerance):
    for ours, theirs in zip(found, expected, strict=True):
        size = 1 + theirs.abs().max().item()
        assert_close(ours, theirs, rtol=10 * tolerance, atol=tolerance * size)


def model_of(name, learnable=True):
    """Returns a row of the table of layers as a model, and inputs for it."""
    torch.manual_seed(0)
    model = Model(LAYERS[name], learnable)
    for module in model.modules():
        if isinstance(module, torch.nn.Dropout):  # the devices draw different masks
            module.eval()
    return model, LAYERS[name].inputs_of(3, 19)


def check_layer(gpu, name, learnable=True):
    """The results and all gradients, and the results without gradients."""
    model, inputs = model_of(name, learnable)
    expected = results_of(model, inputs, dtype=torch.float64)
    with gpu.kernels():
        assert_each_is_close(results_of(model, inputs, gpu.device), expected, 3e-5)
        with torch.no_grad():
            results = copy.deepcopy(model).to(gpu.device)([x.to(gpu.device) for x in inputs])
    assert_each_is_close(on_cpu(results), expected[: len(results)], 3e-5)


def with_penalty(model):
    """Wraps a model so that its result is the gradient with respect to its first input."""

    def call(inputs):
        return torch.autograd.grad(loss_of(model(inputs)), inputs[0], create_graph=True)

    return call


def checkpointed(model):
    return lambda inputs: checkpoint(model, inputs, use_reentrant=False)


def check_second_derivatives_and_checkpoints(gpu, name, is_half=False):
    model, inputs = model_of(name)
    for wrap in with_penalty, checkpointed:
        expected = results_of(model, inputs, dtype=torch.float64, wrap=wrap)
        own = (lambda model, wrap=wrap: wrap(gpu.autocast(model))) if is_half else wrap
        with gpu.kernels() as kernels:
            found = results_of(model, inputs, gpu.device, wrap=own)
        assert kernels
        assert relative_error(found, expected) < (0.05 if is_half else 1e-4), wrap


def check_autocast(gpu, name, kernel, dtype=torch.bfloat16):
    """Half precision has its own rounding error, and `kernel` is launched."""
    model, inputs = model_of(name)
    expected = results_of(model, inputs, dtype=torch.float64)
    with gpu.kernels() as kernels:
        found = results_of(model, inputs, gpu.device, wrap=lambda own: gpu.autocast(own, dtype))
    assert kernel in kernels
    assert 1e-5 < relative_error(found, expected) < 4 * torch.finfo(dtype).eps


def check_size(gpu, name, rows, dim):
    """Rows that need several warps, and more rows than a launch has teams."""
    case = case_of(name, "diffuse", 1.5, (rows, dim), device="cpu", learnable=True)
    expected = outcome(case.double())
    with gpu.kernels() as kernels:
        own = gpu.moved(case)
        found, again = outcome(own), outcome(gpu.moved(case))
    assert kernels
    assert_each_is_close(on_cpu(found), expected, 1e-4)
    if name not in ("attention", "multihead", "encoder"):  # PyTorch's attention adds in any order
        assert_close(found, again, rtol=0, atol=0)


def check_radii(gpu, name, size=(32, 32)):
    """The README's table of accuracy holds, and results are finite up to radius 15."""
    for seed, kind in enumerate(KINDS):
        for radius in sorted({1, 2, 3, 4, 7, 10, 12, 15, RADII[name][0]}):
            case = case_of(name, kind, radius, size, seed=seed, device="cpu", learnable=True)
            with sdpa_kernel(SDPBackend.MATH):
                expected = outcome(case.double())
            with gpu.kernels():
                single, half = gpu.moved(case), gpu.moved(case)
                results = outcome(single), outcome(half, gpu.autocast(half))
            for found, limit in zip(results, RADII[name], strict=True):
                assert all(x.isfinite().all() for x in found), (kind, radius)
                if radius <= limit:
                    assert gradient_error(case, found, expected) < 0.01, (kind, radius, limit)


def check_logits_of_many_classes(gpu, rows, dim, classes):
    """A head follows autocast, unless `compute_dtype` is set. The classes span several tiles."""
    torch.manual_seed(0)
    row = LAYERS["HyperbolicHead"]._replace(
        make=lambda space: nn.HyperbolicHead(dim, classes, manifold=space, max_norm=1)
    )
    model, inputs = Model(row, learnable=True), [torch.randn(rows, dim)]
    model.part.reset_parameters()
    model.part.bias.detach().normal_(std=0.3)
    expected = results_of(model, inputs, dtype=torch.float64)
    with gpu.kernels():
        single = results_of(model, inputs, gpu.device)
        half = results_of(model, inputs, gpu.device, wrap=gpu.autocast)
        model.part.compute_dtype = torch.float32
        assert_close(results_of(model, inputs, gpu.device, wrap=gpu.autocast), single)
    assert_each_is_close(single, expected, 3e-5)
    for found, exact in zip(half[:2] + half[3:], expected[:2] + expected[3:], strict=True):
        assert 1e-5 < relative_error([found], [exact]) < 0.01


def check_heads_near_the_origin(gpu):
    """The gradient of each short row is accurate, although the offsets dominate its logits."""
    for name in "HyperbolicHead", "HyperbolicHead unclipped":
        model = model_of(name)[0]
        inputs = [torch.randn(7, WIDTH) * torch.logspace(-7, -1, 7)[:, None]]
        expected = results_of(model, inputs, dtype=torch.float64)[1]
        for wrap, bound in (lambda own: own, 1e-5), (gpu.autocast, 0.01):
            with gpu.kernels():
                found = results_of(model, inputs, gpu.device, wrap=wrap)[1]
            assert ((found - expected).norm(dim=1) < bound * expected.norm(dim=1)).all(), name


def check_a_head_with_zero_normals(gpu):
    """They get the gradient of a linear layer's weight, whatever their bias."""
    head, x = nn.HyperbolicHead(WIDTH, 3, device=gpu.device), torch.randn(7, WIDTH).to(gpu.device)
    head.weight.detach().zero_()
    head.bias.detach()[0] = 2
    with gpu.kernels():
        head(x).sum().backward()
    assert_close(head.weight.grad, x.sum(0).expand(3, -1))
    assert not head.bias.grad.any()


def check_a_head_of_features_beyond_float16(gpu):
    """The head clips its features, so their size does not make it choose float32 for accuracy."""
    model, inputs = model_of("HyperbolicHead")
    inputs = [1e6 * inputs[0]]
    expected = results_of(model, inputs, dtype=torch.float64)
    with gpu.kernels():
        in_float16 = partial(gpu.autocast, dtype=torch.float16)
        assert (
            relative_error(results_of(model, inputs, gpu.device, wrap=in_float16), expected) < 1e-4
        )


def attention_of(tokens, dim, **options):
    torch.manual_seed(0)
    layer = nn.LorentzMultiheadAttention(dim, 2, manifold=Lorentz(learnable=True), **options)
    return layer, nn.add_time(torch.randn(2, tokens, dim))


def attention_gradients(layer, x, grad_output, wrap=lambda call: call, **options):
    x = x.detach().to(grad_output).requires_grad_()
    layer = copy.deepcopy(layer).to(grad_output)
    result = wrap(lambda: layer(x, **options)[0])()
    return on_cpu(torch.autograd.grad(result, [x, *layer.parameters()], grad_output))


def check_attention_scales_its_gradients(gpu, tokens, dim):
    """Float16 alone would lose the small gradients, and overflow with the large ones."""
    layer, x = attention_of(tokens, dim)
    for sizes in (1.0, 1.0), (1e-20, 1e-8), (1e20, 1e-6):
        grad_output = torch.randn_like(x) * torch.tensor(sizes)[:, None, None]
        expected = attention_gradients(layer, x, grad_output.double(), is_causal=True)
        with gpu.kernels() as kernels:
            found = attention_gradients(
                layer, x, grad_output.to(gpu.device), gpu.autocast, is_causal=True
            )
        assert "attention.half_heads_gradient" in kernels
        for sequence in 0, 1:
            assert relative_error([found[0][sequence]], [expected[0][sequence]]) < 0.015
        assert relative_error(found[1:], expected[1:]) < 0.015


def check_attention_chooses_its_type(gpu, tokens, dim):
    def is_half(layer, x):
        with gpu.kernels() as kernels, torch.no_grad():
            result = gpu.autocast(layer.to(gpu.device))(x.to(gpu.device))[0]
        assert result.isnan().any() == x.isnan().any()
        return "attention.half_heads" in kernels

    layer, x = attention_of(tokens, dim)
    assert is_half(layer, x)
    assert not is_half(layer, nn.add_time(10 * x[..., 1:]))
    assert not is_half(layer, nn.add_time(1e-6 * x[..., 1:]))
    assert not is_half(layer, x.index_fill(1, torch.tensor([1]), math.nan))
    assert not is_half(*attention_of(tokens, dim, compute_dtype=torch.float32))
    with mock.patch.object(choice, "_MOST_FLOAT16_SEQUENCES", len(x) - 1):
        assert not is_half(layer, x)


def check_attention_with_masks_and_hooks(gpu, tokens, dim):
    """The second sequence has no key at all. A hook makes the layer call its projections."""
    layer, x = attention_of(tokens, dim)
    padding = torch.arange(tokens) >= torch.tensor([[tokens // 2], [0]])
    masks, grad_output = (
        {"key_padding_mask": padding, "attn_mask": torch.randn(tokens, tokens)},
        torch.randn_like(x),
    )
    expected = attention_gradients(layer, x, grad_output.double(), **masks)
    masks, seen = {key: mask.to(gpu.device) for key, mask in masks.items()}, []
    for has_hooks in False, True:
        for projection in (layer.k_proj, layer.out_proj) if has_hooks else ():
            projection.register_forward_hook(lambda _, given, __: seen.append(given[0].shape[-1]))
        with gpu.kernels() as kernels:
            found = attention_gradients(layer, x, grad_output.to(gpu.device), gpu.autocast, **masks)
        assert "attention.half_heads" in kernels
        assert relative_error(found, expected) < 0.015
    assert seen == [dim + 1, dim + 2]


def check_attention_with_a_large_bias(gpu, tokens, dim):
    """ALiBi's bias grows with the key's position, here beyond the resolution of float16."""
    layer, x = attention_of(tokens, dim)
    bias, grad_output = (
        (0.7 * torch.arange(6000, 6000 + tokens)).expand(tokens, -1),
        torch.randn_like(x),
    )
    expected = attention_gradients(layer, x, grad_output.double(), attn_mask=bias, is_causal=True)
    masks = {"attn_mask": bias.to(gpu.device), "is_causal": True}
    with gpu.kernels() as kernels:
        found = attention_gradients(layer, x, grad_output.to(gpu.device), gpu.autocast, **masks)
    assert "attention.half_heads" in kernels
    assert relative_error(found, expected) < 0.015


def check_attention_with_dropout(gpu, tokens, dim):
    """A centroid ignores the weights' scale, so equal values give the same result with any mask."""
    layer, x = attention_of(tokens, dim, dropout=0.1)
    values = x[:, :1].expand_as(x)
    expected = copy.deepcopy(layer).eval().double()(x.double(), x.double(), values.double())[0]
    with gpu.kernels() as kernels:
        x, values = x.to(gpu.device).requires_grad_(), values.to(gpu.device)
        found = gpu.autocast(layer.to(gpu.device))(x, x, values)[0]
        found.sum().backward()
    assert "attention.half_rows_gradient" in kernels
    assert relative_error([found.detach()], [expected.detach()]) < 0.015
    assert all(p.grad.isfinite().all() for p in layer.parameters())


def check_recorded_and_batched_gradients_with_dropout(gpu, tokens, dim):
    """They equal the ordinary gradients of the same call. The second sequence has no key."""
    layer, x = attention_of(tokens, dim, dropout=0.3)
    layer, x = layer.to(gpu.device), x.to(gpu.device).requires_grad_()
    padding = (torch.arange(tokens) >= torch.tensor([[tokens - 1], [0]])).to(gpu.device)
    grad_output = torch.stack((torch.randn_like(x), 1e-12 * torch.randn_like(x)))
    with gpu.kernels() as kernels:
        result = gpu.autocast(layer)(x, x, x, padding)[0]
        gradients = partial(torch.autograd.grad, result, [x, *layer.parameters()])
        batched = gradients(grad_output, retain_graph=True, is_grads_batched=True)
        for i, each in enumerate(grad_output):
            expected = on_cpu(gradients(each, retain_graph=True))
            recorded = gradients(each, create_graph=True)
            for found in recorded, [gradient[i] for gradient in batched]:
                assert relative_error(on_cpu(found[:1]), expected[:1]) < 0.015
                assert relative_error(on_cpu(found[1:]), expected[1:]) < 0.015

        # Like PyTorch's fused kernels, it refuses second derivatives instead of omitting terms.
        for leaf in layer.q_proj.weight, layer.out_proj.weight:
            with TestCase().assertRaisesRegex(RuntimeError, "sdpa_kernel"):
                torch.autograd.grad(recorded[0].sum(), leaf, retain_graph=True)
    assert "attention.half_heads" in kernels

    with gpu.kernels(), sdpa_kernel([SDPBackend.FLASH_ATTENTION, SDPBackend.MATH]):
        result = gpu.autocast(layer)(x)[0]
        slope = torch.autograd.grad(result, x, grad_output[0], create_graph=True)[0]
        assert torch.autograd.grad(slope.square().sum(), layer.q_proj.weight)[0].any()


def check_attention_gets_a_gradient_in_a_recorded_pass(gpu, tokens, dim):
    """Unlike PyTorch's other kernels, cuDNN's attention cannot take an undefined gradient."""
    (layer, x), attend, seen = (
        attention_of(tokens, dim),
        functional.scaled_dot_product_attention,
        [],
    )

    def observed(*operands, **options):
        sums = attend(*operands, **options)
        sums.grad_fn.register_prehook(lambda gradients: seen.append(gradients[0]))
        return sums

    x = x.to(gpu.device).requires_grad_()
    with gpu.kernels():
        with (
            mock.patch.object(functional, "scaled_dot_product_attention", observed),
            mock.patch.object(half_formula, "_IS_BEFORE_2_9", False),  # it would hide float16
        ):
            result = gpu.autocast(layer.to(gpu.device))(x)[0]
        torch.autograd.grad(result.sum(), x, create_graph=True)
    assert [gradient.dtype for gradient in seen] == [torch.float16]


def check_dist_matrix(gpu, kind, learnable, rows=260, dim=64):
    """Two tight clusters far apart, with equal points and with neighbours a rounding apart."""
    torch.manual_seed(0)
    space = kind(-0.7, learnable=learnable)
    x = torch.cat([point_sets("clustered", radius, rows // 2, dim)[0] for radius in (2, 10)])
    x = (
        x / 0.7**0.5
        if kind is Lorentz
        else x / (1 + (1 + x.square().sum(1, True)).sqrt()) / 0.7**0.5
    )
    x = nn.add_time(x.float(), space).detach() if kind is Lorentz else x.float()
    y = torch.cat((x[::2], x[1::2] * (1 - 1e-6 * torch.rand(rows // 2, x.shape[1]))))
    grad_output = torch.randn(rows, rows)

    def results(distances, device, dtype):
        own, points = (
            copy.deepcopy(space).to(device, dtype),
            [p.to(device, dtype).requires_grad_() for p in (x.clone(), y.clone())],
        )
        operands = [p.clone() for p in points]
        found = distances(own, *operands)
        if dtype is torch.float32:  # the operands may change before the backward pass
            operands[1].detach().zero_()
        return on_cpu(
            [
                found,
                *torch.autograd.grad(found, [*points, *own.parameters()], grad_output.to(found)),
            ]
        )

    expected = results(lambda own, a, b: own.dist(a[:, None], b), "cpu", torch.float64)
    with gpu.kernels() as kernels:
        found = results(kind.dist_matrix, gpu.device, torch.float32)
    assert "pairs.finish_gradient" in kernels
    assert_close(found[0], expected[0], rtol=2e-3 if learnable else 1e-5, atol=1e-7)
    for ours, theirs in zip(found[1:], expected[1:], strict=True):
        assert relative_error([ours], [theirs]) < (2e-3 if learnable else 1e-5)


def check_gyromidpoint(gpu, kind, rows=70, dim=20):
    """Scattered points, tight clusters, and points that are clipped, against Ungar's formula."""
    for name, radius in ("diffuse", 2), ("clustered", 8), ("diffuse", 14):
        torch.manual_seed(0)
        space, x = kind(-0.7, learnable=True), point_sets(name, radius, rows, dim)[0]
        time = (1 + x.square().sum(1, True)).sqrt()
        x = (torch.cat((time, x), 1) if kind is Lorentz else x / (1 + time)).float() / 0.7**0.5
        operands, grad_output = (x, torch.rand(rows)), torch.randn(x.shape[1])

        def results(device, dtype, is_recorded, space=space, operands=operands, seed=grad_output):
            own = copy.deepcopy(space).to(device)
            leaves = [each.to(device, dtype).clone().requires_grad_() for each in operands]
            given = [each.clone() for each in leaves]
            found = own.gyromidpoint(*given)
            if dtype is torch.float32:  # the operands may change before the backward pass
                given[0].detach().zero_()
            leaves += own.parameters()
            gradients = torch.autograd.grad(found, leaves, seed.to(found), create_graph=is_recorded)
            return on_cpu([found, *gradients])

        expected = results("cpu", torch.float64, False)
        for is_recorded in False, True:
            with gpu.kernels() as kernels:
                found = results(gpu.device, torch.float32, is_recorded)
            assert "midpoints.midpoint" in kernels
            assert ("midpoints.midpoint_sums_gradient" in kernels) != is_recorded
            for ours, theirs in zip(found, expected, strict=True):
                assert relative_error([ours], [theirs]) < 1e-5, (name, radius)


def check_centroids_by_a_matrix(gpu, rows=9, dim=WIDTH):
    """A tight cluster at radius 10 needs float64. Dense and sparse weights are trained too."""
    torch.manual_seed(0)
    space, x = Lorentz(-0.7, learnable=True), point_sets("clustered", 10, rows, dim)[0].float()
    weights, grad_output = torch.rand(5, rows) + 0.1, torch.randn(5, dim + 1)

    def results(centroids, device, dtype):
        own = copy.deepcopy(space).to(device)
        leaves = [each.to(device, dtype).clone().requires_grad_() for each in (x, weights)]
        found = centroids(nn.add_time(leaves[0], own), leaves[1], own)
        return on_cpu([found, *torch.autograd.grad(found, leaves, grad_output.to(found))])

    def formula(points, matrix, own):
        time = (points[:, 1:].square().sum(1, True) + 1 / kappa).sqrt()
        total = matrix @ torch.cat((time, points[:, 1:]), 1)
        square = total[:, :1].square() - total[:, 1:].square().sum(1, True)
        return total / (square * kappa).sqrt()

    kappa = space.log_curvature.detach().double().exp()
    expected = results(formula, "cpu", torch.float64)
    for layout in torch.Tensor.clone, torch.Tensor.to_sparse:

        def centroids(points, matrix, own, layout=layout):
            return nn.lorentz_centroid(points, layout(matrix), own)

        with gpu.kernels() as kernels:
            found = results(gpu.autocast(centroids), gpu.device, torch.float32)
        assert {"windows.window_sums_gradient", "sums.normalize_gradient"} <= set(kernels)
        for ours, theirs in zip(found, expected, strict=True):
            assert relative_error([ours], [theirs]) < 1e-5


def check_cones_of_all_pairs(gpu, rows=40, dim=32):
    """Some children equal a parent. A kernel takes these pairs, and a product the others."""
    row = Row(
        lambda space: Calling(
            nn.EntailmentConeLoss(manifold=space),
            lambda loss, x, y: loss.energy(x[:, None], torch.cat((x[:3], y))),
        ),
        "point:b point:b",
    )
    torch.manual_seed(0)
    model, inputs = Model(row, learnable=True), list(torch.randn(2, rows, dim))
    with mock.patch.object(fused_cones, "_LEAST_WORK", math.inf):
        expected = results_of(model, inputs, dtype=torch.float64)
    with (
        gpu.kernels() as kernels,
        mock.patch.object(fused_cones, "_LEAST_WORK_ON_GPU", 0),
        mock.patch.object(torch, "einsum", wraps=torch.einsum) as product,
    ):
        assert_each_is_close(results_of(model, inputs, gpu.device), expected, 3e-5)
    assert product.called and "embeddings.cone_gradient" in kernels


def check_adam(gpu, learnable, rows=70, dim=9):
    def trained(device, dtype):
        torch.manual_seed(0)
        space = Lorentz(-0.7, learnable=learnable)
        points = nn.add_time(torch.randn(rows, dim), space).detach().to(device, dtype)
        table = ManifoldParameter(points, space.to(device))
        optimizer = RiemannianAdam([table], 0.1, weight_decay=0.01, amsgrad=True)
        for _ in range(3):
            table.grad = torch.randn(table.shape).to(table)
            optimizer.step()
        return on_cpu([table, *optimizer.state[table].values()])

    expected = trained("cpu", torch.float64)
    with gpu.kernels() as kernels:
        assert_each_is_close(trained(gpu.device, torch.float32), expected, 1e-5)
    assert kernels.count("embeddings.adam_step") == 3


def check_convolutions(gpu, side, channels, is_half=False):
    """A network of all layers for images, whose last pooling has more points than a team sums."""
    torch.manual_seed(0)

    def network(space):
        return torch.nn.Sequential(
            nn.LorentzConv2d(WIDTH, channels, 3, padding=1, manifold=space),
            nn.LorentzBatchNorm(channels, manifold=space),
            nn.LorentzActivation(torch.tanh, manifold=space),
            nn.LorentzAvgPool2d(3, 2, 1, manifold=space),
            nn.LorentzConv2d(channels, channels + 1, 2, dilation=2, padding=1, manifold=space),
            nn.LorentzGlobalAvgPool2d(manifold=space),
        )

    model = Model(Row(network, "point:bll", is_training=True), learnable=True)
    inputs = [torch.randn(3, side, side, WIDTH)]
    expected = results_of(model, inputs, dtype=torch.float64)
    with gpu.kernels(), torch.backends.cudnn.flags(enabled=True, allow_tf32=False):
        wrap = gpu.autocast if is_half else lambda own: own
        found = results_of(model, inputs, gpu.device, wrap=wrap)
    assert relative_error(found, expected) < (0.05 if is_half else 1e-4)


def check_networks_in_the_ball(gpu, side, channels, rim=0.99999, is_half=False):
    """They keep float32 under autocast. A low rim clips inputs, windows, biases and results."""
    torch.manual_seed(0)
    ball = PoincareBall(-0.7, learnable=True, rim=rim)
    network = torch.nn.Sequential(
        nn.PoincareBatchNorm(WIDTH, use_midpoint=True, manifold=ball),
        nn.PoincareConv2d(WIDTH, channels, 3, padding=1, manifold=ball),
        nn.PoincareBatchNorm(channels, use_midpoint=True, manifold=ball),
        nn.PoincareActivation(torch.tanh, manifold=ball),
        nn.PoincareAvgPool2d(3, 2, 1, manifold=ball),
        nn.PoincareConv2d(channels, channels + 1, 2, dilation=2, padding=1, manifold=ball),
        nn.PoincareBatchNorm(channels + 1, manifold=ball).eval(),
    )
    for name, value in (*network.named_parameters(), *network.named_buffers()):
        if name.endswith(("bias", "offset", "running_mean")):
            value.detach().normal_(std=len(value) ** -0.5 / 2)
    model = Calling(network, lambda own, inputs: [own(*inputs)])
    inputs = [PoincareBall(-0.7).expmap0(torch.randn(3, side, side, WIDTH) / 3 + 0.1)]

    expected = results_of(model, inputs, dtype=torch.float64)
    with gpu.kernels() as kernels, torch.backends.cudnn.flags(enabled=True, allow_tf32=False):
        wrap = gpu.autocast if is_half else lambda own: own
        found = results_of(model, inputs, gpu.device, wrap=wrap)
    assert kernels.count("ball_batch_norm.batch_norm_gradient") == 3
    assert_each_is_close(found, expected, 1e-4)


def check_weights_in_half_precision(gpu, name):
    def in_bfloat16(own):
        own.part.bfloat16()
        return own

    model, inputs = model_of(name, learnable=False)
    expected = results_of(in_bfloat16(model), inputs, dtype=torch.float64)
    with gpu.kernels() as kernels:
        found = results_of(model, inputs, gpu.device, wrap=in_bfloat16)
    assert kernels
    assert relative_error(found, expected) < 0.03


def check_a_step_may_change_the_curvature_before_the_backward_pass(gpu):
    model, inputs = model_of("LorentzMLR")

    def stepped(own):
        def call(inputs):
            results = own(inputs)
            own.space.log_curvature.detach().add_(1)
            return results

        return call

    expected = results_of(model, inputs, dtype=torch.float64)
    with gpu.kernels():
        assert_each_is_close(results_of(model, inputs, gpu.device, wrap=stepped), expected, 3e-5)


def check_tensors_may_change_before_the_backward_pass(gpu):
    """The formulas do not save these tensors, so the kernels must not depend on them either."""

    def gradients(name, chosen, is_changed):
        model, inputs = model_of(name)
        model.to(gpu.device).part.requires_grad_(name != "LorentzResidual sum")
        inputs = [x.to(gpu.device).requires_grad_() for x in inputs]
        operands = [x.clone() for x in model.operands_of(inputs)]
        loss = loss_of([gpu.autocast(model.part)(*operands)])
        for x in chosen(model.part, operands) if is_changed else ():
            x.detach().add_(1)
        return on_cpu(torch.autograd.grad(loss, inputs))

    for name, chosen in {
        BLOCK: lambda part, operands: operands,
        "LorentzMLR": lambda part, operands: operands,
        "LorentzMLR float64": lambda part, operands: (*operands, part.weight, part.offset),
        "LorentzBatchNorm in training": lambda part, operands: (part.weight, part.bias),
        "PoincareBatchNorm": lambda part, operands: (part.weight, part.running_mean),
        "PoincareConv2d": lambda part, operands: (part.weight,),
        "LorentzResidual": lambda part, operands: (part.weight,),
        "LorentzResidual sum": lambda part, operands: operands,
    }.items():
        with gpu.kernels():
            found, expected = (gradients(name, chosen, each) for each in (True, False))
        assert relative_error(found, expected) < 1e-3, name


AUTOCAST = {  # a layer, and a kernel that it launches under autocast
    "LorentzLinear": "operands.unpad",
    "LorentzConv2d": "windows.split",
    "HyperbolicConvNorm2d": "conv_norm.points_gradient",
    "HyperbolicHead": "hyperplanes.logits",
    "PoincareMLR": "hyperplanes.logits",
    ATTENTION: "attention.half_heads",
    BLOCK: "attention.half_heads",
    PRE_NORM: "attention.half_heads",
}
RECOMPUTED = ["LorentzActivation", "LorentzBatchNorm", "LorentzConv2d", "LorentzMLR", BLOCK]
RECOMPUTED += ["PoincareBatchNorm in training by midpoints", "PoincareConv2d"]
RECOMPUTED += ["HyperbolicConvNorm2d in training", "HyperbolicConvNorm2d in training in the ball"]
RECOMPUTED_IN_HALF = ["HyperbolicConvNorm2d", "LorentzConv2d", "HyperbolicHead", BLOCK, PRE_NORM]
IN_HALF = ["LorentzBatchNorm in training", "LorentzConv2d", "LorentzLinear", "LorentzMLR", PRE_NORM]
IN_HALF += ["PoincareBatchNorm in training by midpoints", "PoincareConv2d"]
ATTENTION_CHECKS = [
    check_attention_scales_its_gradients,
    check_attention_chooses_its_type,
    check_attention_with_masks_and_hooks,
    check_attention_with_a_large_bias,
    check_attention_with_dropout,
    check_attention_gets_a_gradient_in_a_recorded_pass,
    check_recorded_and_batched_gradients_with_dropout,
]
MANIFOLDS = Lorentz, PoincareBall
