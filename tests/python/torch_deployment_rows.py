"""A row for each layer, loss and operation of spiraltorch.torch, with inputs of any size."""

import inspect
import re
from collections.abc import Callable
from typing import NamedTuple

import torch

import spiraltorch as st
from spiraltorch.torch import Lorentz, PoincareBall, geoopt, nn, topk

WIDTH = 4

# Inputs have a letter for each leading axis: b is the batch, l the length, and a digit a constant.
# The word before it is their kind. Points and vectors are made in the model, for its curvature.
KINDS = {
    "point": lambda axes: torch.randn(*axes, WIDTH) * 0.4,
    "vector": lambda axes: torch.randn(*axes, WIDTH) * 0.2,  # tangent at the first point
    "features": lambda axes: torch.randn(*axes, WIDTH),
    "numbers": lambda axes: torch.rand(*axes) + 0.1,
    "indices": lambda axes: torch.randint(2, axes),
    "flags": lambda axes: torch.rand(*axes) < 0.5,
}


class Row(NamedTuple):
    """`make` gives a module or a function, for a manifold of the class `space`."""

    make: Callable
    inputs: str
    space: type = Lorentz
    is_training: bool = False

    def roles(self):
        return [role.split(":") for role in self.inputs.split()]

    def inputs_of(self, batch, length):
        sizes = {"b": batch, "l": length}
        return tuple(
            KINDS[kind]([sizes.get(axis) or int(axis) for axis in axes])
            for kind, axes in self.roles()
        )


class Model(torch.nn.Module):
    """Maps the inputs of a row to a tuple of tensors."""

    def __init__(self, row, learnable, curvature=-0.7):
        super().__init__()
        is_geoopt = row.space in (geoopt.Lorentz, geoopt.PoincareBall)
        self.space = row.space(-curvature if is_geoopt else curvature, learnable=learnable)
        self.part, self.kinds = row.make(self.space), [kind for kind, _ in row.roles()]
        for name, value in (*self.named_parameters(), *self.named_buffers()):
            if not name.startswith("space."):  # initial zeros would hide terms
                value.detach().add_(torch.rand_like(value) / 5)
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


class Calling(torch.nn.Module):
    """Calls a layer with other than its first positional arguments."""

    def __init__(self, layer, call):
        super().__init__()
        self.layer, self.call = layer, call

    def forward(self, *operands):
        return self.call(self.layer, *operands)


def layer(name, inputs, *sizes, space=Lorentz, call=None, is_training=False, **options):
    def make(manifold):
        made = getattr(nn, name)(*sizes, manifold=manifold, **options)
        return made if call is None else Calling(made, call)

    return Row(make, inputs, space, is_training)


def function(call, inputs, space=Lorentz):
    """`call` gets the manifold and the operands."""
    return Row(lambda manifold: lambda *operands: call(manifold, *operands), inputs, space)


def inference_head(inputs, space=Lorentz, **options):
    def make(manifold):
        return nn.HyperbolicHead(WIDTH, 3, manifold=manifold, **options).for_inference()

    return Row(make, inputs, space)


def embedding_layer(_):
    embedding = st.HierarchyEmbedding(dim=WIDTH, epochs=2)
    embedding.fit(st.Hierarchy.from_edges([("dog", "mammal"), ("cat", "mammal")]))
    return Calling(embedding.to_torch(), lambda table, rows: table.manifold.logmap0(table(rows)))


BLOCK, ATTENTION = "LorentzTransformerEncoderLayer", "LorentzMultiheadAttention"
CONTRASTIVE, CONES = "HyperbolicContrastiveLoss", "EntailmentConeLoss"

# The first word of a name is the public name that the row covers.
LAYERS = {
    "ChangeCurvature": Row(lambda space: nn.ChangeCurvature(space, Lorentz(-2.0)), "point:bl"),
    "ChangeCurvature ball": Row(
        lambda space: nn.ChangeCurvature(space, PoincareBall(-2.0)), "point:bl", PoincareBall
    ),
    "ClippedExpmap0": layer("ClippedExpmap0", "features:bl", 2.0),
    "ClippedExpmap0 ball": layer("ClippedExpmap0", "features:bl", 2.0, space=PoincareBall),
    CONES: layer(CONES, "point:bl point:bl flags:bl"),
    f"{CONES} ball": layer(CONES, "point:b1 point:bl", space=PoincareBall, reduction="none"),
    CONTRASTIVE: layer(CONTRASTIVE, "point:b point:b", 0.5, learn_temperature=True),
    f"{CONTRASTIVE} batches": layer(CONTRASTIVE, "point:bl point:bl", 0.5, space=PoincareBall),
    f"{CONTRASTIVE} targets": layer(CONTRASTIVE, "point:b point:l indices:b", 0.5),
    "HyperbolicEmbedding": Row(embedding_layer, "indices:bl"),
    "HyperbolicHead": layer("HyperbolicHead", "features:bl", WIDTH, 3),
    "HyperbolicHead ball": layer(
        "HyperbolicHead", "features:b", WIDTH, 3, False, space=PoincareBall
    ),
    "HyperbolicHead unclipped": layer("HyperbolicHead", "features:bl", WIDTH, 3, max_norm=None),
    "HyperbolicHead first token": layer(
        "HyperbolicHead", "features:bl", WIDTH, 3, call=lambda head, x: head(x[:, 0])
    ),
    "HyperbolicHead transposed": layer(
        "HyperbolicHead", "numbers:4b", WIDTH, 3, call=lambda head, x: head(x.T)
    ),
    "HyperbolicHead for inference": inference_head("features:bl"),
    "HyperbolicHead for inference unclipped": inference_head(
        "features:b", PoincareBall, max_norm=None
    ),
    "LorentzActivation": layer("LorentzActivation", "point:bl"),
    "LorentzActivation gelu": layer("LorentzActivation", "point:bl", "gelu"),
    "LorentzAvgPool1d": layer("LorentzAvgPool1d", "point:bl", 3, 1, 1),
    "LorentzAvgPool2d": layer("LorentzAvgPool2d", "point:bl5", 2),
    "LorentzBatchNorm": layer("LorentzBatchNorm", "point:bl", WIDTH),
    "LorentzBatchNorm in training": layer("LorentzBatchNorm", "point:bl", WIDTH, is_training=True),
    "LorentzConv1d": layer("LorentzConv1d", "point:bl", WIDTH, 3, 3, padding=2, dilation=2),
    "LorentzConv2d": layer("LorentzConv2d", "point:bl5", WIDTH, 3, (3, 2), 2, 1),
    "LorentzDropout": layer("LorentzDropout", "point:bl"),
    "LorentzEmbedding": layer("LorentzEmbedding", "indices:bl", 2, WIDTH),
    "LorentzGlobalAvgPool2d": layer("LorentzGlobalAvgPool2d", "point:bl3"),
    "LorentzLayerNorm": layer("LorentzLayerNorm", "point:bl", WIDTH),
    "LorentzLinear": layer("LorentzLinear", "point:bl", WIDTH, 3),
    "LorentzMLR": layer("LorentzMLR", "point:bl", WIDTH, 3, logit_scale=10),
    "LorentzMLR float64": layer("LorentzMLR", "point:b", WIDTH, 3, compute_dtype=torch.float64),
    ATTENTION: layer(ATTENTION, "point:b3 point:bl", WIDTH, 2),
    f"{ATTENTION} masks and weights": layer(
        ATTENTION,
        "point:bl flags:bl",
        *(WIDTH, 2),
        call=lambda part, x, padding: part(x, x, x, padding, need_weights=True, is_causal=True),
    ),
    "LorentzResidual": layer("LorentzResidual", "point:bl point:b1"),
    "LorentzResidual sum": layer("LorentzResidual", "point:bl point:bl", mode="sum"),
    BLOCK: layer(BLOCK, "point:bl", WIDTH, 2, 6, 0.0),
    f"{BLOCK} causal with centroids": layer(
        BLOCK,
        "point:lb",
        *(WIDTH, 2, 6, 0.0, "gelu"),
        batch_first=False,
        norm_first=True,
        residual_scale=2.0,
        call=lambda part, x: part(x, is_causal=True),
    ),
    "PoincareFC": layer("PoincareFC", "point:bl", WIDTH, 3, space=PoincareBall),
    "PoincareMLR": layer("PoincareMLR", "point:bl", WIDTH, 3, space=PoincareBall),
    "add_time": function(lambda space, x: nn.add_time(x, space), "features:bl"),
    "add_time default": function(lambda _, x: nn.add_time(x), "features:bl"),
    "lorentz_attention": function(
        lambda space, *operands: nn.lorentz_attention(*operands, manifold=space),
        "point:b23 point:b1l point:b1l flags:3l",
    ),
    "lorentz_attention trained mask": function(
        lambda space, x, mask: nn.lorentz_attention(x, x, x, mask.permute(2, 1, 0), manifold=space),
        "point:b2l numbers:l12",
    ),
    "lorentz_cat": function(lambda space, *x: nn.lorentz_cat(x, space), "point:bl point:bl"),
    "lorentz_centroid": function(lambda space, x: nn.lorentz_centroid(x, None, space), "point:bl"),
    "lorentz_centroid weights": function(
        lambda space, x, weights: nn.lorentz_centroid(x, weights, space), "point:bl numbers:l"
    ),
    "topk": function(lambda _, x: tuple(topk(x, 2, 1)), "features:bl"),
}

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
    "geodesic": "point:bl point:l numbers:bl",
    "gyromidpoint": "point:b numbers:b",
    "mobius_matvec": "features:3 point:bl",
    "mobius_scalar": "numbers:bl point:bl",
}
KINDS["ball"] = KINDS["vector"]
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
