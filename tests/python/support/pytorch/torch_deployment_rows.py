"""Adds the operations of manifolds to the table of `torch_layers`, and runs any row as a model."""

import inspect
import re

import torch
from torch_layers import LAYERS, Row, function

from spiraltorch.torch import Lorentz, PoincareBall, geoopt, nn


class Model(torch.nn.Module):
    """Maps the inputs of a row to a tuple of tensors."""

    def __init__(self, row, learnable, curvature=-0.7):
        super().__init__()
        is_geoopt = row.space in (geoopt.Lorentz, geoopt.PoincareBall)
        self.space = row.space(-curvature if is_geoopt else curvature, learnable=learnable)
        self.part, self.kinds = row.make(self.space), [kind for kind, _ in row.roles()]
        for name, value in (*self.named_parameters(), *self.named_buffers()):
            # Initial zeros would hide terms.
            if not name.startswith("space.") and value.is_floating_point():
                value.detach().add_(torch.rand_like(value) / 5 * ("fixed_curvature" not in name))
        self.train(row.is_training)

    def operands_of(self, inputs):
        operands = []
        for kind, x in zip(self.kinds, inputs, strict=True):
            if kind == "point":
                x = nn.add_time(x, self.space) if isinstance(self.space, Lorentz) else x / 2
            elif kind == "vector" and isinstance(self.space, Lorentz):
                first = operands[0]
                x = torch.cat(((first[..., 1:] * x).sum(-1, keepdim=True) / first[..., :1], x), -1)
            operands.append(x)
        return operands

    def forward(self, inputs):
        result = self.part(*self.operands_of(inputs))
        results = result if isinstance(result, tuple) else (result,)
        return tuple(y for y in results if y is not None)


class Function(torch.nn.Module):
    def __init__(self, function):
        super().__init__()
        self.function = function

    def forward(self, inputs):
        return (self.function(*inputs),)


def as_in_onnx(model):
    """PyTorch exports its own batch norm with the running statistics, also in training mode."""
    has_one = isinstance(model.part, nn.HyperbolicBatchNorm | nn.HyperbolicConvNorm2d)
    return model.eval() if has_one else model


def open_sizes(row, is_named=True):
    """Named sizes make the export fail if it would hold for only some of their values. PyTorch's
    own convolutions have conditions on the length, so that is left to the exporter."""
    any_size = torch.export.Dim.DYNAMIC
    sizes = {"b": torch.export.Dim("batch") if is_named else any_size, "l": any_size}
    shapes = (
        {i: sizes[axis] for i, axis in enumerate(axes) if axis in sizes} for _, axes in row.roles()
    )
    return (tuple(shapes),)


def loss_of(results):
    """A fixed combination of all results."""
    parts = [y.flatten() for y in results if y.is_floating_point()]
    return sum((y * torch.arange(1, len(y) + 1).square().sin().to(y)).sum() for y in parts)


def as_function(model, inputs):
    """The loss as a function of the trained parameters and the floating-point inputs; and these."""
    trained = {name: p.detach() for name, p in model.named_parameters() if p.requires_grad}
    floats = {i: x for i, x in enumerate(inputs) if x.is_floating_point()}

    def loss(leaves, inputs):
        parameters = dict(zip(trained, leaves, strict=False))
        given = dict(zip(floats, leaves[len(trained) :], strict=True))
        inputs = tuple(given.get(i, x) for i, x in enumerate(inputs))
        return loss_of(torch.func.functional_call(model, parameters, (inputs,)))

    return loss, [*trained.values(), *floats.values()]


# The operands of the manifolds' methods.
ONE, TWO, TANGENT = "point:bl", "point:b1 point:l", "point:bl vector:bl"
METHODS = {
    **dict.fromkeys(("conformal_factor", "logmap0", "project", "projx"), ONE),
    **dict.fromkeys(("to_lorentz", "to_poincare"), ONE),
    **dict.fromkeys(("dist", "logmap", "mobius_add"), TWO),
    **dict.fromkeys(("egrad2rgrad", "expmap", "norm", "proju", "retr"), TANGENT),
    **dict.fromkeys(("component_inner", "inner"), f"{TANGENT} vector:bl"),
    **dict.fromkeys(("expmap_transp", "retr_transp"), f"{TANGENT} vector:bl"),
    **dict.fromkeys(("gyration", "parallel_transport", "transp"), "point:bl point:l vector:bl"),
    "dist_matrix": "point:b point:l",
    "expmap0": ONE,
    "from_poincare": "ball:bl",
    "frechet_mean": "point:bl numbers:bl",
    "geodesic": "point:bl point:l numbers:bl",
    "gyromidpoint": "point:b numbers:b",
    "mobius_matvec": "features:3 point:bl",
    "mobius_scalar": "numbers:bl point:bl",
}
NO_OPERATIONS = {"assert_check_point", "reset_parameters"}


def operations_of(kind):
    """The names of the public methods that a manifold adds to a module's."""
    methods = {name for name, _ in inspect.getmembers(kind, inspect.isfunction) if name[0] != "_"}
    return sorted(methods - set(dir(torch.nn.Module)) - NO_OPERATIONS)


OPERATIONS = {
    f"{kind.__name__}.{name}": Row(
        lambda space, name=name: lambda *x: getattr(space, name)(*x), METHODS[name], kind
    )
    for kind in (Lorentz, PoincareBall)
    for name in operations_of(kind)
    if name in METHODS
}
OPERATIONS["Lorentz.expmap0"] = Row(
    lambda space: lambda x: space.expmap0(torch.nn.functional.pad(x[..., 1:], (1, 0))), ONE
)
for kind in Lorentz, PoincareBall:
    of_matrices = OPERATIONS[f"{kind.__name__}.dist_matrix"]
    OPERATIONS[f"{kind.__name__}.dist_matrix batches"] = of_matrices._replace(
        inputs="point:b1l point:23"
    )
    of_sets = OPERATIONS[f"{kind.__name__}.gyromidpoint"]
    OPERATIONS[f"{kind.__name__}.gyromidpoint batches"] = of_sets._replace(
        inputs="point:bl numbers:l"
    )


def own_formulas_of_the_ball(ball, x, y):
    """Most methods of geoopt's interface call one of the operations above. These do more."""
    return (
        ball.dist2plane(x, y, y.flip(-1), signed=True),
        ball.weighted_midpoint(x, y[..., 0].abs(), reducedim=[1], lincomb=True),
        ball.geodesic_unit(0.3, x, y),
        ball.dist0(x.mT, dim=1),
        geoopt.manifolds.stereographic.math.mobius_add(x, y, k=ball.k),
    )


def own_formulas_of_the_hyperboloid(space, x, v):
    return space.expmap0(space.logmap0(x)), space.expmap(x, v), space.norm(v), space.dist0(x)


ROWS = LAYERS | OPERATIONS
ROWS["geoopt ball"] = function(own_formulas_of_the_ball, "point:bl point:bl", geoopt.PoincareBall)
ROWS["geoopt hyperboloid"] = function(own_formulas_of_the_hyperboloid, TANGENT, geoopt.Lorentz)


def table_of_guide(root):
    """The cells of the table in the guide to deployment, row by row."""
    guide = (root / "docs" / "pytorch-deployment.md").read_text(encoding="utf-8")
    lines = re.search(r"^\| \| `torch.compile`.*?\n\n", guide, re.MULTILINE | re.DOTALL)[0]
    rows = [[cell.strip() for cell in line.split("|")[1:-1]] for line in lines.strip().splitlines()]
    return [rows[0], *rows[2:]]
