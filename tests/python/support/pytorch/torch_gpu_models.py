"""Small models for the tests of streams, CUDA graphs and compilation."""

import torch

import spiraltorch.torch as hyperbolic


def model_and_loss(kind, device, learnable=False):
    """Returns the parameters of a model with points, and a function that computes its loss."""
    torch.manual_seed(0)
    space = kind(learnable=learnable).to(device)
    has_time = kind is hyperbolic.Lorentz
    layer = torch.nn.Linear(16, 8 - has_time).to(device)
    points = hyperbolic.ManifoldParameter(torch.randn(10, 8, device=device) / 9, space)
    x = torch.randn(32, 16, device=device)

    def loss():
        vectors = torch.nn.functional.pad(layer(x), (int(has_time), 0))
        places = space.geodesic(space.expmap0(vectors), space.gyromidpoint(points), 0.25)
        distances = space.dist(places[:, None], points) + space.dist_matrix(places, points)
        return hyperbolic.topk(distances, 3, largest=False).values.mean()

    return [points, *layer.parameters(), *space.parameters()], loss


def network_of_layers(device):
    """Returns a model with most of the kernels, and its input."""
    torch.manual_seed(0)
    nn, space = hyperbolic.nn, hyperbolic.Lorentz(learnable=True)
    model = torch.nn.Sequential(
        nn.LorentzConv1d(8, 64, 3, manifold=space),
        nn.LorentzBatchNorm(64, manifold=space),
        nn.LorentzAvgPool1d(2, manifold=space),
        nn.LorentzTransformerEncoderLayer(64, 2, 96, 0.0, "gelu", norm_first=True, manifold=space),
        nn.LorentzMLR(64, 30, manifold=space),
    )
    return model.to(device), nn.add_time(torch.randn(4, 34, 8, device=device))


def gradients_of(model, x, is_half, call=None):
    with torch.autocast(x.device.type, torch.bfloat16, enabled=is_half, cache_enabled=False):
        loss = (call or model)(x).sin().sum()
    return torch.autograd.grad(loss, list(model.parameters()))
