"""Every operation of spiraltorch.torch with operands, for comparing types and devices."""

import torch

import spiraltorch.torch as hyperbolic

COMMON = {
    "dist": "xy",
    "dist_matrix": "xy",
    "expmap": "xv",
    "logmap": "xy",
    "expmap0": "u",
    "logmap0": "x",
    "project": "x",
    "parallel_transport": "xyv",
    "egrad2rgrad": "xv",
    "geodesic": "xyt",
    "conformal_factor": "x",
    "mobius_add": "xy",
    "mobius_scalar": "tx",
    "mobius_matvec": "mx",
    "gyromidpoint": "xt",
}
OWN = {
    "PoincareBall": {"gyration": "xyv", "to_lorentz": "x"},
    "Lorentz": {"from_poincare": "p", "to_poincare": "x"},
}
CASES = [(kind, name) for kind in OWN for name in COMMON | OWN[kind]]


def operands_of(kind, name, rows=7):
    """In float32 on the CPU, at curvature −0.7."""
    generator = torch.Generator().manual_seed(0)
    space = getattr(hyperbolic, kind)(-0.7)
    cols = 3 if kind == "PoincareBall" else 4
    u, w, p = (torch.randn(rows, n, generator=generator) * 0.4 for n in (cols, cols, 3))
    if kind == "Lorentz":
        u[:, 0] = w[:, 0] = 0
    x, y = space.expmap0(u), space.expmap0(w)
    named = {
        "x": x,
        "y": y,
        "u": u,
        "p": p / 2,
        "v": space.logmap(x, y.flip(1) if cols == 3 else y.flip(0)),
    }
    named |= {
        "t": torch.rand(rows, generator=generator),
        "m": torch.randn(2, 3, generator=generator),
    }
    return [named[role] for role in (COMMON | OWN[kind])[name]]


def outcome(kind, name, dtype=torch.float32, device="cpu", learnable=False):
    """The result and all gradients, as float64 on the CPU."""
    space = getattr(hyperbolic, kind)(-0.7, learnable=learnable).to(device)
    operands = [x.to(device, dtype).requires_grad_() for x in operands_of(kind, name)]
    result = getattr(space, name)(*operands)
    assert result.dtype is dtype and result.device.type == device
    weights = torch.linspace(-1, 2, result.numel()).reshape(result.shape).to(result)
    gradients = torch.autograd.grad(result, [*operands, *space.parameters()], weights)
    return [x.detach().cpu().double() for x in (result, *gradients)]


TRAININGS = [(kind, rule) for kind in OWN for rule in ("RiemannianSGD", "RiemannianAdam")]


def trained(kind, rule, device="cpu"):
    """The parameters of a model of geoopt's after some steps, on the CPU."""
    torch.manual_seed(0)
    geoopt = hyperbolic.geoopt
    space = getattr(geoopt, kind)(0.7).to(device)
    start, inputs = (torch.randn(n, 5).to(device) / 4 for n in (3, 7))
    points = geoopt.ManifoldParameter(space.expmap0(start), space)
    optimizer = getattr(geoopt.optim, rule)([points], lr=0.05, weight_decay=0.01)
    for _ in range(3):
        optimizer.zero_grad()
        space.dist(space.expmap0(inputs)[1:, None], points).square().mean().backward()
        optimizer.step()
    return points.detach().cpu()
