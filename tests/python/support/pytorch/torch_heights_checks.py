"""The definition of `hyperbolic_attention` by points of the hyperboloid, and checks against it."""

import itertools
from functools import partial

import torch
from torch.nn import functional
from torch_nn_cases import relative_error

from spiraltorch.torch import nn


def points_and_origin(x, curvature):
    """Returns the points with the time first, and the origin, at the curvature c/n of each head."""
    radius = (x.shape[-1] / -torch.as_tensor(curvature, dtype=x.dtype)).sqrt()
    radius = radius[:, None, None] if radius.ndim else radius[None]
    time = (radius.square() + x.square().sum(-1, keepdim=True)).sqrt()
    return torch.cat([time, x], -1), functional.pad(radius, (0, x.shape[-1]))


def minkowski(x, y):
    return x[..., 1:] @ y[..., 1:].mT - x[..., :1] @ y[..., :1].mT


def weights_by_definition(q, k, curvature, bias=0.0, scale=None):
    """A score is the Minkowski product of the chords from the origin."""
    chords = [torch.sub(*points_and_origin(x, curvature)) for x in (q, k)]
    return (minkowski(*chords) * (scale or q.shape[-1] ** -0.5) + bias).softmax(-1)


def centroid_by_definition(weights, v, curvature):
    """That of Law et al. 2019. The weight that is missing from 1 is the origin's."""
    points, origin = points_and_origin(v, curvature)
    mean = weights @ points + (1 - weights.sum(-1, keepdim=True)) * origin
    length = (mean[..., :1].square() - mean[..., 1:].square().sum(-1, keepdim=True)).sqrt()
    return mean[..., 1:] * (origin[..., :1] / length).clamp_max(1)


def by_definition(q, k, v, curvature, bias=0.0, scale=None):
    return centroid_by_definition(weights_by_definition(q, k, curvature, bias, scale), v, curvature)


def causal_bias(queries, keys):
    return torch.full((queries, keys), -torch.inf).triu(1)


def with_gradients(call, *operands):
    """Returns the result and the gradients for each tensor, in float64 on the CPU."""
    given = [x.detach().requires_grad_() if torch.is_tensor(x) else x for x in operands]
    result = call(*given)
    weights = torch.arange(result.numel(), device=result.device).sin().view(result.shape)
    gradients = torch.autograd.grad((result * weights).sum(), [*filter(torch.is_tensor, given)])
    return [x.detach().cpu().double() for x in (result, *gradients)]


def causal(q, k, v, curvature):
    return nn.hyperbolic_attention(q, k, v, is_causal=True, curvature=curvature)


def largest_error(operands, curvature, device="cpu"):
    """Returns the largest among the relative errors of the causal result and of each gradient."""

    def to(target):
        return [x.to(target) if torch.is_tensor(x) else x for x in (*operands, curvature)]

    bias = causal_bias(*(x.shape[-2] for x in operands[:2]))
    expected = with_gradients(partial(by_definition, bias=bias), *to(torch.float64))
    pairs = zip(with_gradients(causal, *to(device)), expected, strict=True)
    return torch.tensor([relative_error([x], [y]) for x, y in pairs]).max().item()


def check_kernels(gpu, width, tokens, dtypes=(torch.float32, torch.bfloat16)):
    """The operands are parts of one projection, and there are fewer queries than keys."""
    torch.manual_seed(0)
    for dtype, curvature in itertools.product(dtypes, (-1.0, torch.tensor([-0.1, -1.0, -3.0]))):
        q, k, v = torch.randn(2, tokens, 3, 3, width).to(dtype).permute(2, 0, 3, 1, 4)
        with gpu.kernels() as kernels:
            error = largest_error((q[:, :, 2:], k, v), curvature, gpu.device)
        assert kernels == ["attention.heights"] * 4 + ["attention.heights_gradient"] * 4
        assert error < max(1e-4, 4 * torch.finfo(dtype).eps), (dtype, curvature, error)
