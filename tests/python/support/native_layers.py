"""The table of the layers of spiraltorch.nn.

All tests that cover every layer read `LAYERS`. A new layer needs one row there, such as

    "Softsign": Row(formula=lambda x: x / (1 + abs(x))),
    "LorentzLinear": Row(takes="hyperboloid", gives="hyperboloid"),

The constructor's required arguments are filled in by their names (see `required_arguments`).
"""

import inspect
from collections.abc import Callable
from typing import NamedTuple

import numpy as np

import spiraltorch as st
from spiraltorch import nn

TABLE = "LAYERS in tests/python/support/native_layers.py"  # for the messages of failing tests


class Row(NamedTuple):
    """What the tests cannot read from a layer's signature."""

    # One of "features", "ball" and "hyperboloid". A lookup table takes "indices".
    takes: str = "features"
    gives: str = "features"
    # The output in training mode, from NumPy arrays of the input and of each parameter.
    formula: Callable | None = None
    # Maps the input and output widths to arguments that `required_arguments` lacks or gets wrong.
    arguments: Callable = lambda inputs, outputs: {}
    # Non-default values of each argument that `CHANGED` in nn/test_nn_open.py does not cover.
    other_values: dict = {}
    # For each argument that fixes the curvature, maps a curvature to the constructor's arguments.
    curvatures: dict = {"curvature": lambda c: {"curvature": c}}
    # Arguments that leave the layer without parameters on a manifold, if it has some by default.
    without_points: dict = {}
    learns_curvature: bool = False
    mixes_rows: bool = False  # whether it uses statistics of the batch
    on_sequences: bool = False  # whether it takes (B, T, D), and no matrix without lengths
    on_graph: bool = False  # whether its second input is an adjacency matrix
    is_container: bool = False  # whether it only runs the layers that it is given


def projector_arguments(curvature):
    return {"topos": st.OpenTopos(curvature), "encoder": st.LanguageWaveEncoder(curvature, 0.5)}


def lookup_arguments(inputs, outputs):
    return {"dim": outputs}


def rms_norm(x, weight):
    return x / np.sqrt((x**2).mean(axis=1, keepdims=True) + 2**-23) * weight


def batch_norm(x, weight, bias):
    return (x - x.mean(0)) / np.sqrt(x.var(0) + 1e-5) * weight + bias


def hyperbolic_head(x, normals, offset):
    """The signed distances from hyperplanes (Bdeir et al. 2024), in units of 1/√features."""
    unit, lengths = x.shape[1] ** -0.5, np.linalg.norm(normals, axis=0)
    time = np.sqrt(1 + ((x * unit) ** 2).sum(1, keepdims=True))
    sines = x * unit @ normals / lengths * np.cosh(offset * unit) - time * np.sinh(offset * unit)
    return np.arcsinh(sines) * lengths / unit


def sigmoid(x):
    return 1 / (1 + np.exp(-x))


def convolution(x, weight, bias):
    """Windows of three tokens, with a zero at each end of a sequence."""
    padded = np.pad(x, [(0, 0), (1, 1), (0, 0)])
    return np.concatenate([padded[:, :-2], x, padded[:, 2:]], -1) @ weight + bias


def gru(x, w, b, u, c):
    """The gates are in PyTorch's order: reset, update and new."""
    states = [np.zeros((len(x), len(u)))]
    for token in x.swapaxes(0, 1):
        given, kept = np.split(token @ w + b, 3, 1), np.split(states[-1] @ u + c, 3, 1)
        reset, update = sigmoid(given[0] + kept[0]), sigmoid(given[1] + kept[1])
        states.append((1 - update) * np.tanh(given[2] + reset * kept[2]) + update * states[-1])
    return np.stack(states[1:], 1)


def lstm(x, w, b, u, c):
    """The gates are in PyTorch's order: input, forget, cell and output."""
    states, cell = [np.zeros((len(x), len(u)))], 0
    for token in x.swapaxes(0, 1):
        i, f, g, o = np.split(token @ w + b + states[-1] @ u + c, 4, 1)
        cell = sigmoid(f) * cell + sigmoid(i) * np.tanh(g)
        states.append(sigmoid(o) * np.tanh(cell))
    return np.stack(states[1:], 1)


def recurrent_row(formula):
    return Row(
        formula=formula,
        arguments=lambda n, m: {"input_size": n, "hidden_size": m, "batch_first": True},
        other_values={"input_size": [4], "hidden_size": [4], "num_layers": [2]},
        on_sequences=True,
    )


def window_arguments(inputs, outputs):
    return {"kernel_size": (1, 3), "stride": 1, "padding": (0, 1), "input_shape": (1, inputs)}


# nn/test_nn_images.py stores the settings that change the input's columns, or nothing here.
OTHER_WINDOWS = {"stride": [[1, 3]], "padding": [[0, 0]], "dilation": [[1, 2]]}
OTHER_WINDOWS |= {"kernel_size": [[1, 2]], "ceil_mode": [], "input_shape": []}
OTHER_WINDOWS |= {"in_channels": [], "out_channels": [2], "groups": [], "output_padding": []}

CONVOLUTION = Row(
    arguments=lambda n, m: {"in_channels": 1, "out_channels": 1} | window_arguments(n, m),
    other_values=OTHER_WINDOWS,
)
OF_SEQUENCES = Row(on_sequences=True)
HYPERBOLIC_GRAPH = Row(
    takes="ball",
    gives="ball",
    on_graph=True,
    curvatures={
        "ball": lambda c: {"ball": st.PoincareBall(c)},
        "output_ball": lambda c: {"ball": nn.LearnableBall(), "output_ball": st.PoincareBall(c)},
    },
)

LAYERS = {
    # Activations.
    "Gelu": Row(),
    "Identity": Row(formula=lambda x: x),
    "LogSoftmax": Row(other_values={"dim": [0]}),
    "Relu": Row(formula=lambda x: np.maximum(x, 0)),
    "SiLU": Row(formula=lambda x: x / (1 + np.exp(-x))),
    "Sigmoid": Row(formula=sigmoid),
    "Softmax": Row(other_values={"dim": [0]}),
    "Tanh": Row(formula=np.tanh),
    # Other Euclidean layers.
    "Dropout": Row(),
    "Embedding": Row(takes="indices", arguments=lookup_arguments),
    "GatedFeedForward": Row(),
    "LayerNorm": Row(),
    "Linear": Row(formula=lambda x, weight, bias: x @ weight + bias),
    "RMSNorm": Row(formula=rms_norm),
    "TiedLinear": Row(arguments=lambda n, m: {"embedding": nn.Embedding(m, n)}),
    "BatchNorm": Row(
        arguments=lambda n, m: {"num_features": n},
        formula=batch_norm,
        other_values={"num_features": [], "input_shape": []},
        mixes_rows=True,
    ),
    "HyperbolicHead": Row(formula=hyperbolic_head, other_values={"max_norm": [0.5]}),
    # Layers for images, which here are one line of pixels. They keep their size.
    "AvgPool2d": Row(
        arguments=window_arguments, other_values=OTHER_WINDOWS | {"count_include_pad": [False]}
    ),
    "Conv2d": CONVOLUTION,
    "ConvTranspose2d": CONVOLUTION,
    "Flatten": Row(
        arguments=lambda n, m: {"input_shape": (1, n // 2, 2) if n % 2 == 0 else (1, n)},
        other_values={"input_shape": []},
    ),
    "GlobalAvgPool2d": Row(
        arguments=lambda n, m: {"input_shape": (1, 1, n)}, other_values={"input_shape": []}
    ),
    "MaxPool2d": Row(arguments=window_arguments, other_values=OTHER_WINDOWS),
    # Layers for sequences.
    "Conv1d": Row(
        formula=convolution,
        arguments=lambda n, m: {
            "in_channels": n,
            "out_channels": m,
            "kernel_size": 3,
            "padding": 1,
        },
        other_values={"in_channels": [], "out_channels": [4], "kernel_size": [2], "groups": [2]}
        | {"stride": [2], "padding": [0], "dilation": [2]},
        on_sequences=True,
    ),
    "FirstTokenPooling": Row(formula=lambda x: x[:, 0], on_sequences=True),
    "GRU": recurrent_row(gru),
    "LSTM": recurrent_row(lstm),
    "LastTokenPooling": Row(formula=lambda x: x[:, -1], on_sequences=True),
    "LearnedPositions": OF_SEQUENCES,
    "MeanPooling": Row(formula=lambda x: x.mean(1), on_sequences=True),
    "MultiheadAttention": Row(arguments=lambda n, m: {"batch_first": True}, on_sequences=True),
    "RotaryPositions": OF_SEQUENCES,
    "SinusoidalPositions": OF_SEQUENCES,
    "TransformerBlock": OF_SEQUENCES,
    # It also takes images, but no packed rows. nn/test_nn_images.py stores its other settings.
    "Upsample": Row(
        formula=lambda x: x.repeat(2, 1),
        arguments=lambda n, m: {"scale_factor": 2},
        other_values={"scale_factor": [[1.5]], "mode": ["linear"], "size": [], "align_corners": []},
        on_sequences=True,
    ),
    # Layers of the ball.
    "LearnableBall": Row(gives="ball", learns_curvature=True),
    "ManifoldMap": Row(
        gives="ball",
        arguments=lambda n, m: {"manifold": st.PoincareBall(), "method": "expmap0"},
        curvatures={},  # it stands for a method of a manifold that the user has chosen
    ),
    "PoincareBatchNorm": Row(takes="ball", gives="ball", mixes_rows=True),
    "PoincareEmbedding": Row(takes="indices", gives="ball", arguments=lookup_arguments),
    "PoincareFC": Row(takes="ball", gives="ball"),
    "PoincareLinear": Row(takes="ball", gives="ball", without_points={"bias": False}),
    "PoincareMLR": Row(takes="ball"),
    "ZSpaceProjector": Row(
        gives="ball",
        arguments=lambda n, m: projector_arguments(-1.0),
        curvatures={"topos": projector_arguments},
    ),
    # Layers of the hyperboloid.
    "LearnableLorentz": Row(gives="hyperboloid", learns_curvature=True),
    "LorentzLinear": Row(takes="hyperboloid", gives="hyperboloid"),
    "LorentzMLR": Row(takes="hyperboloid"),
    # Graph layers.
    "GraphAttention": Row(on_graph=True, other_values={"heads": [3]}),
    "GraphConv": Row(on_graph=True),
    "HyperbolicGraphAttention": HYPERBOLIC_GRAPH,
    "HyperbolicGraphConv": HYPERBOLIC_GRAPH,
    # Containers.
    "ModuleList": Row(is_container=True),
    "Packed": Row(is_container=True, arguments=lambda n, m: {"module": nn.MeanPooling()}),
    "Residual": Row(is_container=True, arguments=lambda n, m: {"module": nn.Tanh()}),
    "Sequential": Row(
        is_container=True, arguments=lambda n, m: {"layers": [nn.Linear(n, m), nn.Tanh()]}
    ),
}

# These run a user's code or a recording of it, so they have no row.
WITHOUT_ROW = {"Module", "Lambda", "RecordedModule"}
SPACES = {"ball", "hyperboloid"}
HYPERBOLIC = {name: row for name, row in LAYERS.items() if {row.takes, row.gives} & SPACES}
# Its hyperboloid lies between Euclidean features and logits, so no other layer sees it.
WITH_OWN_SPACE = {"HyperbolicHead"}


def public_layers():
    """The names of the layer classes in `nn`, without aliases such as `ReLU`."""
    kinds = (kind for kind in vars(nn).values() if inspect.isclass(kind))
    return {kind.__name__ for kind in kinds if issubclass(kind, nn.Module)}


def parameters_of(name):
    found = inspect.signature(getattr(nn, name)).parameters.values()
    return [p for p in found if p.kind != p.VAR_POSITIONAL]


def required_arguments(name, inputs, outputs, sizes):
    """Values for the constructor's arguments without a default. `sizes` replaces the usual ones."""
    usual = dict.fromkeys(["input_dim", "dim"], inputs)
    usual |= dict.fromkeys(["output_dim", "classes", "dim_feedforward", "max_len"], outputs)
    usual |= {"count": 3, "heads": 2, "head_dim": 2, **sizes}

    own = LAYERS[name].arguments(inputs, outputs)
    required = {p.name for p in parameters_of(name) if p.default is p.empty} - own.keys()
    missing = sorted(required - usual.keys())
    assert not missing, f"give {missing} in `arguments` of the row {name!r} of {TABLE}"
    return {key: usual[key] for key in required} | own


def make_layer(name, inputs, outputs, sizes=None, **options):
    """Creates a layer. On the hyperboloid, the widths count only the spatial coordinates."""
    return getattr(nn, name)(**required_arguments(name, inputs, outputs, sizes or {}) | options)


class OnLoops(nn.Module):
    """Runs a graph layer on nodes whose only edges are loops."""

    def __init__(self, layer):
        super().__init__()
        self.layer = layer

    def forward(self, x):
        return self.layer(x, st.SparseMatrix.from_edges([(i, i) for i in range(x.rows)], x.rows))


def make_unary(name, inputs, outputs, sizes=None, **options):
    """Like `make_layer`, but the result is called with one matrix, and returns one tensor.

    `sizes["seq_len"]` rows form a sequence, and by default each row does.
    """
    layer = make_layer(name, inputs, outputs, sizes, **options)
    if name == "Upsample":  # a row is a line of pixels, which gets its size back
        return nn.Sequential(nn.MaxPool2d(1, input_shape=(1, inputs)), layer, nn.AvgPool2d(2))
    if LAYERS[name].on_sequences:
        return nn.Packed(layer, seq_len=(sizes or {}).get("seq_len", 1))
    return OnLoops(layer) if LAYERS[name].on_graph else layer


def first_result(result):
    """A recurrent layer also returns its last state."""
    return result[0] if isinstance(result, tuple) else result


def input_of(name, x):
    """Converts a matrix of small features to the layer's kind of input."""
    if LAYERS[name].takes == "indices":
        return st.Tensor([2 * row % 3 for row in range(x.rows)])
    if LAYERS[name].on_sequences:
        return x[None]
    space = st.Lorentz()
    return space.project(space.lift(x)) if LAYERS[name].takes == "hyperboloid" else x
