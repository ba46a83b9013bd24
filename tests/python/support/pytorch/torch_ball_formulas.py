"""The Poincaré ball as Ganea et al. (2018) and Ungar (2008) state it. k is −curvature."""

import torch


def dot(x, y):
    return (x * y).sum(-1, keepdim=True)


def length(x):
    return (dot(x, x) + 1e-40).sqrt()


def factor(x, k):
    return 2 / (1 - k * dot(x, x))


def add(x, y, k):
    xy, xx, yy = k * dot(x, y), k * dot(x, x), k * dot(y, y)
    return ((1 + 2 * xy + yy) * x + (1 - xx) * y) / (1 + 2 * xy + xx * yy)


def dist(x, y, k):
    return 2 / k**0.5 * (k**0.5 * length(add(-x, y, k))).atanh()


def expmap(x, v, k):
    size = k**0.5 * length(v)
    return add(x, (factor(x, k) * size / 2).tanh() * v / size, k)


def logmap(x, y, k):
    chord = add(-x, y, k)
    return dist(x, y, k) / factor(x, k) * chord / length(chord)


def transported(x, y, v, k):
    """The gyration gyr[y, −x] is linear, so its definition is applied to a shortened vector."""
    scale = 0.1 / (1 + length(v).detach())
    rotated = add(-add(y, -x, k), add(y, add(-x, v * scale, k), k), k) / scale
    return factor(x, k) / factor(y, k) * rotated


def midpoint(x, k):
    twice = (factor(x, k) * x).sum(0) / (factor(x, k) - 1).sum(0)
    return twice / (1 + (1 - k * dot(twice, twice)).sqrt())


def karcher_mean(x, k, weights=None):
    """Short steps along the mean of the tangent vectors, through all of which autograd goes."""
    weights = torch.ones_like(x[..., 0]) if weights is None else weights
    column, mean = (weights / weights.sum(-1, keepdim=True))[..., None], 0 * x[..., :1, :]
    for _ in range(45):
        mean = expmap(mean, 0.6 * (column * logmap(mean, x, k)).sum(-2, keepdim=True), k)
    return mean.squeeze(-2)


def on_hyperboloid(x, k):
    return torch.cat(((factor(x, k) - 1) / k**0.5, factor(x, k) * x), -1)


def random_points(*shape, size=0.25):
    """Returns a leaf in float64, whose points lie in the ball for every k up to 1."""
    vectors = size * torch.randn(shape, dtype=torch.float64)
    return (vectors * length(vectors).tanh() / length(vectors)).requires_grad_()


def assert_equal_with_gradients(found, expected, leaves):
    arriving = torch.randn_like(expected)
    gradients = [
        torch.autograd.grad(y, leaves, arriving, retain_graph=True) for y in (found, expected)
    ]
    torch.testing.assert_close(found, expected)
    torch.testing.assert_close(*gradients)
