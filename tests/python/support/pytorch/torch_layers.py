"""The table of the layers, losses and functions of spiraltorch.torch.nn, with inputs of any size.

All tests that cover every layer read `LAYERS`. A new layer needs one row there, such as

    "LorentzDropout": layer("LorentzDropout", "point:bl", calls=Calls((8, 10), (14, 21))),

The arguments of `layer` are the class's name, its inputs (see `KINDS`), and the arguments of its
constructor without `manifold`. Further rows, named like "LorentzResidual sum", cover other options.
"""

import inspect
from collections.abc import Callable
from typing import NamedTuple

import torch

import spiraltorch as st
from spiraltorch.torch import Lorentz, PoincareBall, WrappedNormal, nn, topk

WIDTH = 4

# Inputs have a letter for each leading axis: b is the batch, l the length, and a digit a constant.
# The word before it is their kind. Points and vectors are made in the model, for its curvature.
KINDS = {
    "point": lambda axes: torch.randn(*axes, WIDTH) * 0.4,
    "vector": lambda axes: torch.randn(*axes, WIDTH) * 0.2,  # tangent at the first point
    "ball": lambda axes: torch.randn(*axes, WIDTH) * 0.2,  # in the ball, whatever the row's space
    "features": lambda axes: torch.randn(*axes, WIDTH),
    "numbers": lambda axes: torch.rand(*axes) + 0.1,
    "indices": lambda axes: torch.randint(2, axes),
    "flags": lambda axes: torch.rand(*axes) < 0.5,
}


TABLE = "LAYERS in tests/python/support/pytorch/torch_layers.py"  # for messages of failing tests


class Calls(NamedTuple):
    """The most calls of PyTorch's operations that a layer may make in both passes.

    Each pair has the bound for a fixed and for a learnable curvature.
    """

    kernels: tuple[int, int]  # in float32 on the CPU
    formulas: tuple[int, int]  # without kernels, as in float64
    is_fused: bool = False  # whether autograd records the whole layer as one function
    counted_on: "Row | None" = None  # a simpler use of the layer, on which the calls are counted


class Row(NamedTuple):
    """`make` gives a module or a function, for a manifold of the class `space`."""

    make: Callable
    inputs: str
    space: type = Lorentz
    is_training: bool = False
    calls: Calls | None = None  # required in the row that has just the name of a class

    def roles(self):
        return [role.split(":") for role in self.inputs.split()]

    def inputs_of(self, batch, length):
        sizes = {"b": batch, "l": length}
        return tuple(
            KINDS[kind]([sizes.get(axis) or int(axis) for axis in axes])
            for kind, axes in self.roles()
        )


class Calling(torch.nn.Module):
    """Calls a layer with other than its first positional arguments."""

    def __init__(self, layer, call):
        super().__init__()
        self.layer, self.call = layer, call

    def forward(self, *operands):
        return self.call(self.layer, *operands)


def layer(name, inputs, *sizes, space=Lorentz, call=None, is_training=False, calls=None, **options):
    """Returns a row for a class. `call` gets the layer and the operands, and calls the layer."""

    def make(manifold):
        made = getattr(nn, name)(*sizes, manifold=manifold, **options)
        return made if call is None else Calling(made, call)

    return Row(make, inputs, space, is_training, calls)


def function(call, inputs, space=Lorentz):
    """`call` gets the manifold and the operands."""
    return Row(lambda manifold: lambda *operands: call(manifold, *operands), inputs, space)


def inference_head(inputs, space=Lorentz, **options):
    def make(manifold):
        return nn.HyperbolicHead(WIDTH, 3, manifold=manifold, **options).for_inference()

    return Row(make, inputs, space)


def attending(inputs, *sizes, call=None, calls=None, is_training=False, **options):
    """Returns a row for `HyperbolicMultiheadAttention`, which has curvatures of its own. They are
    learnable if the manifold's is. By default it is called for self-attention."""

    def make(manifold):
        own = {"curvature": -0.7, "learnable": any(True for _ in manifold.parameters())}
        made = nn.HyperbolicMultiheadAttention(WIDTH, 2, *sizes, batch_first=True, **own, **options)
        return Calling(made, call or (lambda part, x: part(x, x, x, need_weights=False)))

    return Row(make, inputs, is_training=is_training, calls=calls)


def converted_block(_):
    block = torch.nn.TransformerEncoderLayer(WIDTH, 2, 6, 0.0, "gelu", batch_first=True)
    return nn.to_hyperbolic_attention(block, -0.7)


def embedding_layer(_):
    embedding = st.HierarchyEmbedding(dim=WIDTH, epochs=2)
    embedding.fit(st.Hierarchy.from_edges([("dog", "mammal"), ("cat", "mammal")]))
    return Calling(embedding.to_torch(), lambda table, rows: table.manifold.logmap0(table(rows)))


def log_density(manifold, loc, scale, x):
    return WrappedNormal(loc, scale, manifold).log_prob(x)


def layer_classes():
    """Returns the names of the public classes of spiraltorch.torch.nn."""
    return [name for name in nn.__all__ if inspect.isclass(getattr(nn, name))]


BLOCK, ATTENTION = "LorentzTransformerEncoderLayer", "LorentzMultiheadAttention"
OF_FEATURES, CONV_NORM = "HyperbolicMultiheadAttention", "HyperbolicConvNorm2d"
CONTRASTIVE, CONES = "HyperbolicContrastiveLoss", "EntailmentConeLoss"

# The first word of a name is the public name that the row covers.
LAYERS = {
    "ChangeCurvature": Row(
        lambda space: nn.ChangeCurvature(space, Lorentz(-2.0)),
        "point:bl",
        calls=Calls((8, 19), (14, 25)),
    ),
    f"{CONES} factor": layer(CONES, "point:bl point:bl", aperture_factor=0.7),
    "ChangeCurvature ball": Row(
        lambda space: nn.ChangeCurvature(space, PoincareBall(-2.0)), "point:bl", PoincareBall
    ),
    "ClippedExpmap0": layer(
        "ClippedExpmap0",
        "features:bl",
        2.0,
        calls=Calls(
            (4, 6), (23, 32), is_fused=True, counted_on=layer("ClippedExpmap0", "features:bl")
        ),
    ),
    "ClippedExpmap0 ball": layer("ClippedExpmap0", "features:bl", 2.0, space=PoincareBall),
    CONES: layer(
        CONES,
        "point:bl point:bl flags:bl",
        calls=Calls((10, 14), (177, 197), counted_on=layer(CONES, "point:b point:b")),
    ),
    f"{CONES} ball": layer(CONES, "point:b1 point:bl", space=PoincareBall, reduction="none"),
    CONTRASTIVE: layer(
        CONTRASTIVE,
        "point:b point:b",
        0.5,
        learn_temperature=True,
        calls=Calls((23, 33), (23, 33), counted_on=layer(CONTRASTIVE, "point:b point:b")),
    ),
    f"{CONTRASTIVE} batches": layer(CONTRASTIVE, "point:bl point:bl", 0.5, space=PoincareBall),
    f"{CONTRASTIVE} targets": layer(CONTRASTIVE, "point:b point:l indices:b", 0.5),
    "HyperbolicBatchNorm": layer(
        "HyperbolicBatchNorm", "point:bl", WIDTH, calls=Calls((22, 27), (21, 28))
    ),
    "HyperbolicBatchNorm in training": layer(
        "HyperbolicBatchNorm", "point:bl", WIDTH, is_training=True
    ),
    "HyperbolicBatchNorm in training in the ball": layer(
        "HyperbolicBatchNorm", "point:bl", WIDTH, space=PoincareBall, is_training=True
    ),
    "HyperbolicConv2d": layer(
        "HyperbolicConv2d", "point:bl5", WIDTH, 3, (3, 2), 2, 1, calls=Calls((22, 25), (52, 65))
    ),
    "HyperbolicConv2d ball": layer(
        "HyperbolicConv2d", "point:bl5", WIDTH, 3, (3, 2), 2, 1, space=PoincareBall
    ),
    CONV_NORM: layer(
        CONV_NORM,
        "point:bl5",
        WIDTH,
        3,
        (3, 2),
        2,
        1,
        bias=True,
        calls=Calls((26, 28), (85, 115), True),
    ),
    f"{CONV_NORM} in the ball": layer(
        CONV_NORM, "point:bl5", WIDTH, 3, (3, 2), 2, 1, space=PoincareBall, bias=True, relu=False
    ),
    f"{CONV_NORM} in training": layer(
        CONV_NORM, "point:bl5 point:bl5", WIDTH, WIDTH, 3, 1, 1, is_training=True
    ),
    f"{CONV_NORM} in training in the ball": layer(
        CONV_NORM,
        "point:bl5 point:bl5",
        *(WIDTH, WIDTH, 3, 1, 1),
        space=PoincareBall,
        is_training=True,
    ),
    "HyperbolicMLR": layer(
        "HyperbolicMLR", "point:bl", WIDTH, 3, calls=Calls((18, 20), (109, 135), True)
    ),
    "HyperbolicMLR ball": layer("HyperbolicMLR", "point:b", WIDTH, 3, False, space=PoincareBall),
    "HyperbolicEmbedding": Row(embedding_layer, "indices:bl"),
    "HyperbolicHead": layer(
        "HyperbolicHead",
        "features:bl",
        WIDTH,
        3,
        max_norm=1,
        calls=Calls((16, 18), (152, 207), is_fused=True),
    ),
    "HyperbolicHead ball": layer(
        "HyperbolicHead", "features:b", WIDTH, 3, False, space=PoincareBall, max_norm=1
    ),
    "HyperbolicHead unclipped": layer(
        "HyperbolicHead",
        "features:bl",
        WIDTH,
        3,
        max_norm=None,
        calls=Calls((16, 18), (109, 135), is_fused=True),
    ),
    "HyperbolicHead first token": layer(
        "HyperbolicHead", "features:bl", WIDTH, 3, call=lambda head, x: head(x[:, 0])
    ),
    "HyperbolicHead transposed": layer(
        "HyperbolicHead", "numbers:4b", WIDTH, 3, call=lambda head, x: head(x.T)
    ),
    "HyperbolicHead for inference": inference_head("features:bl", max_norm=1),
    "HyperbolicHead for inference unclipped": inference_head(
        "features:b", PoincareBall, max_norm=None
    ),
    OF_FEATURES: attending("features:bl", calls=Calls((200, 262), (200, 262))),
    f"{OF_FEATURES} added keys and weights": attending(
        "features:b3 features:bl flags:bl",
        add_bias_kv=True,
        add_zero_attn=True,
        call=lambda part, x, y, padding: part(x, y, y, padding),
    ),
    "LorentzActivation": layer(
        "LorentzActivation", "point:bl", calls=Calls((5, 7), (16, 23), is_fused=True)
    ),
    "LorentzActivation gelu": layer("LorentzActivation", "point:bl", "gelu"),
    "LorentzAvgPool1d": layer(
        "LorentzAvgPool1d", "point:bl", 3, 1, 1, calls=Calls((5, 7), (48, 63), is_fused=True)
    ),
    "LorentzAvgPool2d": layer(
        "LorentzAvgPool2d", "point:bl5", 2, calls=Calls((5, 7), (45, 61), is_fused=True)
    ),
    "LorentzBatchNorm": layer(
        "LorentzBatchNorm", "point:bl", WIDTH, calls=Calls((15, 17), (245, 309), is_fused=True)
    ),
    "LorentzBatchNorm in training": layer("LorentzBatchNorm", "point:bl", WIDTH, is_training=True),
    "LorentzConv1d": layer(
        "LorentzConv1d",
        "point:bl",
        WIDTH,
        3,
        3,
        padding=2,
        dilation=2,
        calls=Calls(
            (20, 22),
            (43, 58),
            is_fused=True,
            counted_on=layer("LorentzConv1d", "point:bl", WIDTH, 3, 3, padding=1),
        ),
    ),
    "LorentzConv2d": layer(
        "LorentzConv2d",
        "point:bl5",
        WIDTH,
        3,
        (3, 2),
        2,
        1,
        calls=Calls((18, 20), (49, 63), is_fused=True),
    ),
    "LorentzDropout": layer("LorentzDropout", "point:bl", calls=Calls((8, 10), (14, 21))),
    "LorentzEmbedding": layer(
        "LorentzEmbedding", "indices:bl", 2, WIDTH, calls=Calls((6, 8), (11, 18))
    ),
    "LorentzGlobalAvgPool2d": layer(
        "LorentzGlobalAvgPool2d", "point:bl3", calls=Calls((7, 9), (44, 60), is_fused=True)
    ),
    "LorentzLayerNorm": layer(
        "LorentzLayerNorm", "point:bl", WIDTH, calls=Calls((6, 8), (14, 21), is_fused=True)
    ),
    "LorentzLinear": layer(
        "LorentzLinear", "point:bl", WIDTH, 3, calls=Calls((12, 15), (21, 29), is_fused=True)
    ),
    "LorentzMLR": layer(
        "LorentzMLR",
        "point:bl",
        WIDTH,
        3,
        logit_scale=10,
        calls=Calls(
            (19, 21), (74, 103), is_fused=True, counted_on=layer("LorentzMLR", "point:bl", WIDTH, 3)
        ),
    ),
    "LorentzMLR float64": layer("LorentzMLR", "point:b", WIDTH, 3, compute_dtype=torch.float64),
    ATTENTION: layer(
        ATTENTION,
        "point:b3 point:bl",
        WIDTH,
        2,
        calls=Calls((95, 103), (163, 184), counted_on=layer(ATTENTION, "point:bl", WIDTH, 2)),
    ),
    f"{ATTENTION} masks and weights": layer(
        ATTENTION,
        "point:bl flags:bl",
        *(WIDTH, 2),
        call=lambda part, x, padding: part(x, x, x, padding, need_weights=True, is_causal=True),
    ),
    "LorentzResidual": layer(
        "LorentzResidual",
        "point:bl point:b1",
        calls=Calls(
            (8, 11),
            (59, 71),
            is_fused=True,
            counted_on=layer("LorentzResidual", "point:bl point:bl"),
        ),
    ),
    "LorentzResidual sum": layer(
        "LorentzResidual",
        "point:bl point:bl",
        mode="sum",
        calls=Calls((8, 11), (20, 29), is_fused=True),
    ),
    BLOCK: layer(BLOCK, "point:bl", WIDTH, 2, 6, 0.0, calls=Calls((144, 155), (231, 257))),
    f"{BLOCK} causal with centroids": layer(
        BLOCK,
        "point:lb",
        *(WIDTH, 2, 6, 0.0, "gelu"),
        batch_first=False,
        norm_first=True,
        residual_scale=2.0,
        call=lambda part, x: part(x, is_causal=True),
    ),
    "PoincareActivation": layer(
        "PoincareActivation", "point:bl", space=PoincareBall, calls=Calls((7, 25), (7, 25))
    ),
    "PoincareAvgPool2d": layer(
        "PoincareAvgPool2d",
        "point:bl5",
        3,
        2,
        1,
        space=PoincareBall,
        calls=Calls((17, 38), (60, 93)),
    ),
    "PoincareBatchNorm": layer(
        "PoincareBatchNorm",
        "point:bl",
        WIDTH,
        space=PoincareBall,
        calls=Calls((18, 20), (536, 621), is_fused=True),
    ),
    "PoincareBatchNorm in training": layer(
        "PoincareBatchNorm", "point:bl", WIDTH, space=PoincareBall, is_training=True
    ),
    "PoincareBatchNorm in training by midpoints": layer(
        "PoincareBatchNorm",
        "point:bl",
        WIDTH,
        space=PoincareBall,
        is_training=True,
        use_midpoint=True,
    ),
    "PoincareConv2d": layer(
        "PoincareConv2d",
        "point:bl5",
        *(WIDTH, 3, (4, 5), 1, 3),
        space=PoincareBall,
        calls=Calls((30, 41), (233, 279)),
    ),
    "PoincareConv2d unfolded": layer(
        "PoincareConv2d", "point:bl5", WIDTH, 3, (3, 2), (3, 2), 1, space=PoincareBall
    ),
    "PoincareConv2d without bias": layer(
        "PoincareConv2d", "point:bl5", WIDTH, WIDTH, 4, (1, 2), 5, 2, space=PoincareBall, bias=False
    ),
    "PoincareFC without bias": layer(
        "PoincareFC", "point:bl", WIDTH, 3, space=PoincareBall, bias=False
    ),
    "PoincareFC": layer(
        "PoincareFC",
        "point:bl",
        WIDTH,
        3,
        space=PoincareBall,
        calls=Calls((18, 20), (165, 200), is_fused=True),
    ),
    "PoincareGlobalAvgPool2d": layer(
        "PoincareGlobalAvgPool2d", "point:bl3", space=PoincareBall, calls=Calls((19, 40), (57, 90))
    ),
    "PoincareMLR": layer(
        "PoincareMLR",
        "point:bl",
        WIDTH,
        3,
        space=PoincareBall,
        calls=Calls((16, 18), (114, 148), is_fused=True),
    ),
    "WrappedNormal": function(log_density, "point:l numbers:l4 point:bl"),
    "WrappedNormal ball": function(log_density, "point:b1 numbers:4 point:bl", PoincareBall),
    "add_time": function(lambda space, x: nn.add_time(x, space), "features:bl"),
    "add_time default": function(lambda _, x: nn.add_time(x), "features:bl"),
    "hyperbolic_attention": function(
        lambda space, *operands: nn.hyperbolic_attention(*operands, curvature=space._curvature()),
        "features:b23 features:b1l features:b1l flags:3l",
    ),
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
    "lorentz_centroid matrix": function(
        lambda space, x, weights: nn.lorentz_centroid(x, weights, space), "point:bl numbers:b3l"
    ),
    "to_hyperbolic_attention": Row(converted_block, "features:bl"),
    "topk": function(lambda _, x: tuple(topk(x, 2, 1)), "features:bl"),
}
