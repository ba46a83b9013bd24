"""Compares `HyperbolicConvNorm2d` in float32 with the separate layers in float64.

test_torch_conv_norm.py runs these checks on the CPU, and the GPU's tests run them too.
"""

import contextlib
import copy
import math
import pathlib
import random
import sys
from typing import NamedTuple
from unittest import mock

import torch

from spiraltorch.torch import Lorentz, PoincareBall, nn
from spiraltorch.torch._fused import ball_convolution
from spiraltorch.torch.nn import _conv_norm


class Case(NamedTuple):
    layer: nn.HyperbolicConvNorm2d
    inputs: tuple  # x, and the residual if there is one


def in_turn(layer, x, residual=None):
    """The layer's definition, from the public layers and operations."""
    space, y = layer.manifold, layer.norm(layer.conv(x))
    if isinstance(space, Lorentz):
        if residual is not None:
            y = nn.add_time(residual[..., 1:] + y[..., 1:], space)
        return nn.LorentzActivation(manifold=space)(y) if layer.relu else y
    y = y if residual is None else space.mobius_add(residual, y)
    return nn.PoincareActivation(manifold=space)(y) if layer.relu else y


def points_of(shape, space, radius, share_at_rim=0.0):
    """Points whose distances from the origin are uniform up to `radius`, at curvature −1. In the
    ball, a share of them lies halfway between the rim and the boundary, and is clipped."""
    root, distances = (
        (-torch.as_tensor(space.curvature).item()) ** 0.5,
        radius * torch.rand(*shape[:-1], 1),
    )
    directions = torch.nn.functional.normalize(torch.randn(shape), dim=-1)
    if isinstance(space, Lorentz):
        return nn.add_time(directions * distances.sinh() / root, space).detach()
    norms = (distances / 2).tanh()
    norms[torch.rand_like(norms) < share_at_rim] = (1 + space._rim) / 2
    return directions * norms / root


def random_case(seed, kind, radius=2.0, gain=3.0, rim=0.99999, share_at_rim=0.0, **fixed):
    """A layer with random options. `gain` scales its batch norm, and so its results' radius."""
    draw = random.Random(seed)
    torch.manual_seed(seed)
    choices = {
        "inputs": (1, 3, 4, 7, 16), "outputs": (1, 2, 5, 8, 24, 33), "batch": (1, 2, 5),
        "size": (1, 3, (2, 3)), "stride": (1, 2, (1, 3)), "padding": (0, 1, (2, 0)),
        "dilation": (1, 1, 2), "curvature": (-1.0, -0.1, -2.5),
        **dict.fromkeys(("learnable", "bias", "relu", "residual", "training"), (True, False)),
    }  # fmt: skip
    own = {name: draw.choice(values) for name, values in choices.items()} | fixed
    options = {"rim": rim} if kind is PoincareBall else {}
    space = kind(own["curvature"], learnable=own["learnable"], **options)

    sizes = (own[name] for name in ("inputs", "outputs", "size", "stride", "padding", "dilation"))
    layer = nn.HyperbolicConvNorm2d(*sizes, bias=own["bias"], relu=own["relu"], manifold=space)
    for name, value in layer.named_parameters():
        if value.ndim == 1:
            value.detach().add_(torch.randn_like(value) / 3).mul_(gain if "norm" in name else 1)

    # The running statistics are those of another batch.
    shape = own["batch"], draw.randint(7, 10), draw.randint(8, 11), own["inputs"]
    with torch.no_grad():
        layer.norm.norm.momentum = 0.9
        result = in_turn(layer, points_of(shape, space, radius, share_at_rim))
        layer.norm.norm.momentum = 0.2
    inputs = [points_of(shape, space, radius, share_at_rim)]
    if own["residual"]:
        inputs.append(points_of((*result.shape[:-1], own["outputs"]), space, radius, share_at_rim))
    return Case(layer.train(own["training"]), tuple(inputs))


def outcome(case, call=None, dtype=torch.float32, device="cpu"):
    """Returns the result, all gradients and the running statistics, by their names."""
    layer = copy.deepcopy(case.layer).to(device, dtype)
    inputs = [x.detach().to(device, dtype).requires_grad_() for x in case.inputs]
    result = layer(*inputs) if call is None else call(layer, *inputs)
    grad_output = torch.arange(result.numel(), dtype=torch.float64).square().sin().to(result)
    leaves = dict(zip(("x", "residual"), inputs, strict=False))
    leaves |= {name: p for name, p in layer.named_parameters() if p.requires_grad}
    gradients = torch.autograd.grad(result, [*leaves.values()], grad_output.view_as(result))
    found = {"result": result, **dict(zip(leaves, gradients, strict=True))}
    found |= dict(layer.norm.norm.named_buffers())
    return {name: x.detach().cpu().double() for name, x in found.items()}


def errors_of(found, expected):
    """Returns the relative errors. A batch norm cancels most of some parameters' gradients, so
    those of all parameters but the weight count together."""
    groups = {name: [name] for name in expected if "." not in name or name == "conv.weight"}
    groups["other parameters"] = [name for name in expected if name not in groups]

    def joined(tensors, names):
        return torch.cat([tensors[name].flatten() for name in names])

    pairs = {key: (joined(found, each), joined(expected, each)) for key, each in groups.items()}
    return {key: float((a - b).norm() / b.norm().clamp_min(1e-9)) for key, (a, b) in pairs.items()}


@contextlib.contextmanager
def on_device(gpu):
    """`gpu` is a `Gpu` of torch_gpu_checks.py, or None for the CPU."""
    without_tf32 = torch.backends.cudnn.flags(enabled=True, allow_tf32=False)
    with without_tf32, gpu.kernels() if gpu else contextlib.nullcontext():
        yield


def fused_calls():
    """A context that gives a mock, which counts the calls that the kernels take."""
    return mock.patch.object(_conv_norm, "convolved", wraps=_conv_norm.convolved)


def check_case(case, tolerance, gpu=None):
    """The layer is fused, and about as accurate as the separate layers are in float32."""
    expected = outcome(case, in_turn, torch.float64)
    with mock.patch.object(ball_convolution, "prefers_kernels", return_value=False):
        separate = errors_of(outcome(case, in_turn), expected)  # by none of the layer's kernels
    device = gpu.device if gpu else "cpu"

    def with_and_without_gradients(layer, *inputs):
        with torch.no_grad():
            unrecorded = copy.deepcopy(layer)(*inputs)
        result = layer(*inputs)
        assert torch.equal(result, unrecorded)
        return result

    with on_device(gpu), fused_calls() as calls:
        errors = errors_of(outcome(case, with_and_without_gradients, device=device), expected)
    assert calls.call_count == 2
    for name, error in errors.items():
        assert error < max(tolerance, 4 * separate[name]), (name, error, separate[name], case.layer)


# The options of `random_case`, and a bound on the error. At the rim, 1 − ‖x‖² is only 2e-5, so a
# rounding of a point to float32 changes it by 0.3%.
REGIONS = {
    "hyperboloid": ({"kind": Lorentz}, 2e-5),
    "far on the hyperboloid": ({"kind": Lorentz, "radius": 12, "gain": 1e4}, 2e-5),
    "ball": ({"kind": PoincareBall}, 2e-5),
    "at the origin of the ball": ({"kind": PoincareBall, "radius": 1e-3, "bias": False}, 2e-5),
    "at a low rim": ({"kind": PoincareBall, "rim": 0.6, "gain": 5, "share_at_rim": 0.2}, 2e-5),
    "at the rim": ({"kind": PoincareBall, "radius": 11, "gain": 40, "share_at_rim": 0.2}, 3e-3),
}


def check_region(name, seeds, gpu=None, **fixed):
    options, tolerance = REGIONS[name]
    for seed in seeds:
        check_case(random_case(seed, **options, **fixed), tolerance, gpu)


def check_far_hyperplanes(gpu=None):
    """The windows lie at radius 9, along the normals of hyperplanes at distance 4. A convolution in
    float32 would give errors of 4e-3."""
    torch.manual_seed(0)
    layer = nn.HyperbolicConvNorm2d(4, 3, 2, bias=True, manifold=PoincareBall())
    conv = layer.conv
    conv.bias.detach().fill_(-2 / conv._unit)
    normals = conv.weight.detach().sign_().mul_(0.03).movedim(1, -1)
    directions = (normals / normals[0].norm()).repeat(9, 1, 1, 1) + torch.randn(27, 2, 2, 4) / 100
    case = Case(layer, (layer.manifold.expmap0(directions * 4.5 / conv._beta_ratio),))

    with on_device(gpu):
        found = outcome(case, device=gpu.device if gpu else "cpu")
    errors = errors_of(found, outcome(case, in_turn, torch.float64))
    assert max(errors.values()) < 3e-4, errors


def saved_bytes(model, *inputs):
    """The memory that the backward pass keeps."""
    sizes = {}

    def note(x):
        sizes[x.untyped_storage().data_ptr()] = x.untyped_storage().nbytes()
        return x

    with torch.autograd.graph.saved_tensors_hooks(note, lambda x: x):
        result = model(*inputs)
    assert result.requires_grad
    return sum(sizes.values())


def check_memory(gpu=None):
    """For each convolution the twin keeps its input and its products. The hyperboloid adds the
    residuals, and the ball the tangent vectors and the coordinates."""
    sys.path.append(str(pathlib.Path(__file__).parents[4] / "bench" / "pytorch"))
    from resnet20 import Ball, Hyperboloid, ResNet20, Twin

    device = gpu.device if gpu else "cpu"
    models = [ResNet20(parts(), 3, layers=14).to(device) for parts in (Twin, Hyperboloid, Ball)]
    plain = nn.HyperbolicConv2d(16, 16, 3, padding=1, manifold=PoincareBall()).to(device)
    images, points = torch.rand(8, 3, 32, 32).to(device), torch.rand(4, 8, 8, 16).to(device) / 9
    with on_device(gpu):
        twin, on_hyperboloid, in_ball = (saved_bytes(model, images) for model in models)
        assert saved_bytes(plain, points) < 5 * 4 * math.prod(points.shape)
    assert on_hyperboloid < 1.5 * twin
    assert in_ball < 2.3 * twin
