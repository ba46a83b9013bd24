"""The names that SpiralTorch shares with PyTorch and geoopt, as expressions that both evaluate.

`spellings` finds the names, and writes each call by position and by keyword.
`outcome` compares one such call.
"""

import inspect
import itertools
import re
import types
import warnings

import geoopt
import numpy as np
import torch

import spiraltorch as st
import spiraltorch.torch as bridge

# A value for each parameter of the other library, by its name, or by "owner.name" where that does
# not fit. No value is the default, so that an argument that lands in another place shows.
VALUES = {
    # Tensors
    "other": "y", "dim": "1", "keepdim": "True", "dtype": "None", "alpha": "2.0",
    "index": "columns", "rtol": "10.0", "atol": "10.0", "equal_nan": "True",
    "min": "0.23", "max": "0.63",  # no element is at a bound, where versions of PyTorch differ
    "p": "1", "unbiased": "True", "correction": "1", "gradient": "y",
    "retain_graph": "True", "create_graph": "False", "inputs": "[w]",
    "disallow_implicit_grad_accumulation": "False",
    "requires_grad": "False", "value": "0.5",
    "non_blocking": "True", "device": "'cpu'", "dim0": "0", "dim1": "1", "shape": "(4, 3)",
    "num_samples": "2", "replacement": "True", "force": "True", "source": "y", "input": "x",
    "k": "2", "largest": "False", "sorted": "True", "condition": "x > y",
    "exponent": "2", "tensors": "[x, y]", "ndarray": "array",
    "dot.other": "vector", "outer.other": "vector",
    "index_select.dim": "0", "index_select.index": "rows", "index_add.dim": "0",
    "index_add.index": "rows", "multinomial.input": "weights", "matmul.other": "y.T",
    "split_size": "2", "chunks": "2", "dims": "(1, 0)", "sizes": "(2, 3, 4)", "diagonal": "1",
    "mask": "x > y", "normal_.mean": "0.5", "normal_.std": "0.0", "low": "0.5", "high": "0.5",
    # Modules
    "in_features": "4", "out_features": "2", "bias": "False", "inplace": "True",
    "approximate": "'tanh'", "normalized_shape": "4", "eps": "0.1", "elementwise_affine": "False",
    "num_embeddings": "5", "embedding_dim": "3", "padding_idx": "1", "max_norm": "0.5",
    "norm_type": "1.0", "scale_grad_by_freq": "True", "sparse": "True", "embed_dim": "4",
    "num_heads": "2", "dropout": "0.0", "add_bias_kv": "True", "add_zero_attn": "True",
    "kdim": "4", "vdim": "4", "batch_first": "True", "data": "x", "modules": "[nn.Tanh()]",
    "module": "nn.Tanh()", "args": "nn.Tanh()", "mode": "False", "recurse": "False",
    "prefix": "'a'", "remove_duplicate": "False", "set_to_none": "False", "keep_vars": "True",
    "destination": "{}", "strict": "False", "assign": "True", "name": "'b'", "tensor": "x",
    "persistent": "False", "query": "x", "key": "y", "key_padding_mask": "None",
    "need_weights": "False", "attn_mask": "None", "average_attn_weights": "False",
    "is_causal": "False", "Dropout.p": "0.75", "Softmax.dim": "0", "LogSoftmax.dim": "0",
    "Embedding.input": "rows", "target": "y.softmax(1)",
    "size_average": "False", "reduce": "False",
    "reduction": "'sum'", "weight": "y[0]", "pos_weight": "y[0]", "ignore_index": "1",
    "label_smoothing": "0.25",
    "MultiheadAttention.value": "texts", "Module.state_dict": "layer.state_dict()",
    "RMSNorm.x": "x",
    "in_channels": "4", "out_channels": "2", "kernel_size": "(3, 2)", "stride": "2", "padding": "1",
    "dilation": "2", "groups": "2", "padding_mode": "'reflect'", "return_indices": "True",
    "ceil_mode": "True", "count_include_pad": "False", "divisor_override": "2", "start_dim": "0",
    "end_dim": "2", "Tensor.end_dim": "1", "Module.fn": "id", "num_features": "4",
    "affine": "False", "track_running_stats": "False", "Conv1d.kernel_size": "3",
    "output_padding": "1", "Upsample.size": "(9, 12)", "scale_factor": "2",
    "Upsample.mode": "'bilinear'", "align_corners": "True", "recompute_scale_factor": "True",
    "input_size": "4", "hidden_size": "2", "num_layers": "2", "bidirectional": "True",
    "proj_size": "1", "GRU.input": "texts", "LSTM.input": "texts", "hx": "None",
    "MultiheadAttention.query": "texts", "MultiheadAttention.key": "texts",
    # Optimisers
    "params": "[w]", "parameters": "[w]", "lr": "0.1", "momentum": "0.5", "dampening": "0.25",
    "weight_decay": "0.125", "nesterov": "True", "maximize": "True", "foreach": "False",
    "differentiable": "False", "fused": "False", "betas": "(0.5, 0.75)", "amsgrad": "True",
    "capturable": "False", "decoupled_weight_decay": "True", "stabilize": "2", "closure": "None",
    "optimizer": "sgd", "step_size": "2", "gamma": "0.5", "last_epoch": "-1", "factor": "0.5",
    "total_iters": "2", "epoch": "4", "error_if_nonfinite": "True", "manifold": "ball",
    "Optimizer.state_dict": "sgd.state_dict()", "state_dict": "schedule.state_dict()",
    "defaults": "{}",
    # Manifolds
    "x": "a", "y": "b", "u": "u", "v": "v", "a": "a", "b": "b", "t": "t", "m": "m", "r": "t",
    "w": "v", "z": "v", "c": "0.5", "learnable": "True", "project": "False", "norm_tan": "True",
    "ndim": "1", "Lorentz.k": "2.0", "manifold.dim": "-1", "ok_point": "True", "explain": "True",
    "signed": "True", "scaled": "True", "fn": "abs", "fns": "abs", "size": "3", "seed": "1",
    "mean": "0.0", "std": "0.5", "xs": "a", "weights": "t[:, 0]", "reducedim": "[0]",
    "lincomb": "True", "posweight": "True", "dist2plane.p": "b", "dist2plane.a": "v",
    "wrapped_normal.mean": "a[0]", "expmap0.u": "u0", "transp0.u": "u0",
    "geodesic_unit.u": "unit",
}  # fmt: skip

# PyTorch's compiled functions have no signature, so these are their parameters. Other methods of
# tensors have none.
REDUCTION, DEVIATION = "dim keepdim", "dim unbiased keepdim|dim correction|unbiased"
PARAMETERS = {
    "add": "other alpha", "sub": "other alpha", "allclose": "other rtol atol equal_nan",
    "sum": REDUCTION, "mean": REDUCTION, "amax": REDUCTION, "amin": REDUCTION,
    "argmax": REDUCTION, "argmin": REDUCTION, "max": f"{REDUCTION}|other",
    "min": f"{REDUCTION}|other", "std": DEVIATION, "var": DEVIATION, "clamp": "min max",
    "atan2": "other", "maximum": "other", "minimum": "other", "matmul": "other", "eq": "other",
    "ne": "other", "copy_": "other non_blocking", "fill_": "value", "cumsum": "dim dtype",
    "softmax": "dim dtype", "log_softmax": "dim dtype", "gather": "dim index",
    "index_select": "dim index", "index_add": "dim index source alpha", "numpy": "force",
    "multinomial": "num_samples replacement", "requires_grad_": "requires_grad",
    "reshape": "shape|k dim0", "to": "device", "transpose": "dim0 dim1",
    "topk": "k dim largest sorted", "where": "condition input other", "size": "dim",
    "add_": "other alpha", "sub_": "other alpha", "mul_": "other", "div_": "other",
    "clamp_": "min max", "squeeze": "dim", "unsqueeze": "dim", "view": "shape",
    "dot": "other", "outer": "other", "stack": "tensors dim", "arange": "dim k|k",
    "pow": "exponent", "cat": "tensors dim", "tensor": "data", "from_numpy": "ndarray",
    "chunk": "chunks dim", "permute": "dims", "flip": "dims", "expand": "sizes", "repeat": "sizes",
    "tril": "diagonal", "triu": "diagonal", "masked_fill": "mask value", "unbind": "dim",
    "normal_": "mean std", "uniform_": "low high", "flatten": "start_dim end_dim",
    "zeros": "shape requires_grad|k dim", "ones": "shape requires_grad|k dim", "eye": "k dim",
}  # fmt: skip
FUNCTIONS = ["cumsum", "gather", "multinomial", "topk", "ones_like", "zeros_like"]  # of an `input`
FUNCTIONS += ["abs", "allclose", "argmax", "clamp", "cos", "exp", "log", "log_softmax", "matmul"]
FUNCTIONS += ["mean", "relu", "sigmoid", "sin", "softmax", "sqrt", "sum", "tanh"]
OTHER_FUNCTIONS = ["cat", "eye", "from_numpy", "ones", "tensor", "where", "zeros"]
OTHER_FUNCTIONS += ["arange", "stack"]
OPERATORS = [f"x {sign} y" for sign in ("+", "-", "*", "/", "<", "<=", ">", ">=", "==", "!=")]
OPERATORS += ["x @ y.T", "x ** 2", "-x", "abs(x)", "len(x)", "list(x)", "x[1]", "x[:, 1]", "x[1:]"]
OPERATORS += ["x[1, 2]", "x[rows]", "x[x > y]", "m - m.sum(1)", "m * m[:, 1]"]
IMAGE_LAYERS = {"Conv2d", "MaxPool2d", "AvgPool2d", "Flatten", "Conv1d", "ConvTranspose2d"}
IMAGE_LAYERS |= {"Upsample", "BatchNorm2d"}


def joined(*modules):
    return types.SimpleNamespace(**{k: v for module in modules for k, v in vars(module).items()})


def public(thing):
    return {name for name in dir(thing) if not name.startswith("_")}


OPTIM = joined(torch.nn.utils, torch.optim.lr_scheduler, geoopt.optim, torch.optim)
SIDES = {
    "reference": {"lib": torch, "nn": torch.nn, "optim": OPTIM, "geo": geoopt},
    "native": {"lib": st, "nn": st.nn, "optim": st.optim, "geo": joined(st.geometry, st.nn)},
    "spiraltorch.torch": {"lib": bridge, "nn": torch.nn, "optim": bridge, "geo": bridge},
    "spiraltorch.torch.geoopt": {
        "nn": torch.nn,
        "optim": bridge.geoopt.optim,
        "geo": bridge.geoopt,
    },
}


def with_fixed_weights(layer):
    """Both libraries' layers then compute the same. Native matrices are the transpose."""
    for parameter in layer.parameters():
        values = np.sin(np.arange(np.prod(parameter.shape), dtype=np.float32))
        if isinstance(parameter, torch.Tensor) and parameter.ndim > 2:  # filters
            channels_last = torch.tensor(values).view(parameter.movedim(1, -1).shape)
            parameter.data = channels_last.movedim(-1, 1)
            continue
        if isinstance(parameter, torch.Tensor):
            parameter.data = torch.tensor(values.reshape(parameter.shape))
            continue
        rows, cols = parameter.shape
        is_table = isinstance(layer, st.nn.Embedding)
        with st.no_grad():
            parameter.copy_(
                values.reshape(rows, cols) if is_table else values.reshape(cols, rows).T
            )
    return layer.eval()


class Scope(dict):
    """The variables of one side, each made when an expression first uses it."""

    def __init__(self, side, expression, is_tracked=False):
        super().__init__(SIDES[side])
        self.is_native, self.is_tracked = side == "native", is_tracked
        self.has_time = "lorentz" in expression.lower()

    def tensor(self, values):
        values = np.array(values, np.float32)
        return st.Tensor(values) if self.is_native else torch.tensor(values)

    def point(self, phase, tangent_at=None):
        """Three points of the ball or the hyperboloid, or tangent vectors at such points."""
        space = 0.3 * np.sin(np.arange(9.0).reshape(3, 3) ** 2 + phase)
        if not self.has_time:
            return self.tensor(space)
        time = np.sqrt(1 + (space**2).sum(1))
        if tangent_at is not None:
            base = np.asarray(self[tangent_at].detach())
            time = (base[:, 1:] * space).sum(1) / base[:, 0]
        return self.tensor(np.column_stack([time, space]))

    def unit_vector(self):
        manifold = self["lorentz" if self.has_time else "ball"]
        return self["u"] / manifold.inner(self["a"], self["u"], keepdim=True).sqrt()

    def parameter(self):
        parameter = self["nn"].Parameter(self.tensor([[0.5, -0.25]]))
        parameter.grad = self.tensor([[3.0, -4.0]])
        return parameter

    def loader(self):
        """Three samples in batches of two."""
        if self.is_native:
            return st.dataset.from_tensors(self["y"], self["y"]).batched(2)
        return torch.utils.data.DataLoader(torch.utils.data.TensorDataset(self["y"], self["y"]), 2)

    def __missing__(self, name):
        indices = np.array if self.is_native else torch.tensor
        ties = [[0.9, 0.2, 0.9, 0.5], [0.1, 0.8, 0.1, 0.3], [0.4, 0.6, 0.7, 0.25]]
        makers = {
            "x": lambda: self.tensor(ties).requires_grad_(self.is_tracked),
            "y": lambda: self.tensor(np.linspace(0.2, 0.8, 12).reshape(3, 4)),
            "weights": lambda: self.tensor([[1e-30, 0, 1], [0, 1, 1e-30]]),
            "texts": lambda: self["y"][None],
            "z": lambda: None,
            "one": lambda: self.tensor([[0.5]]),
            "square": lambda: (self["w"] * self["w"]).sum() * self["y"],
            "rows": lambda: indices([2, 0, 1]),
            "columns": lambda: indices([[1], [0], [3]]),
            "a": lambda: self.point(1),
            "b": lambda: self.point(2),
            "u": lambda: self.point(3, "a"),
            "v": lambda: self.point(4, "a"),
            "u0": lambda: self.point(3) * self.tensor([0, 1, 1, 1] if self.has_time else 1),
            "unit": self.unit_vector,
            "t": lambda: self.tensor([[0.25], [0.5], [0.75]]),
            "m": lambda: self.tensor(np.triu(np.ones((3, 3)))),
            "w": self.parameter,
            "loader": self.loader,
            "layer": lambda: with_fixed_weights(self["nn"].Linear(4, 2)),
            "attention": lambda: with_fixed_weights(
                self["nn"].MultiheadAttention(4, 2, batch_first=True)
            ),
            "sgd": lambda: (st.optim if self.is_native else torch.optim).SGD([self["w"]], 0.1),
            "schedule": lambda: self["optim"].StepLR(optimizer=self["sgd"], step_size=2),
            "ball": lambda: self["geo"].PoincareBall(),
            "lorentz": lambda: self["geo"].Lorentz(),
            "euclidean": lambda: self["geo"].Euclidean(),
            "array": lambda: np.array(ties, np.float32),
            "vector": lambda: self.tensor([1, 2, 4]),
            "table": lambda: with_fixed_weights(self["nn"].Embedding(5, 3)),
            "tensor": lambda: self["lib"].tensor,
            "fixed": lambda: with_fixed_weights,
        }
        self[name] = makers[name]()
        return self[name]


def calls(owner, name, parameters, required):
    """Each prefix of the parameters by position, and each of them by keyword."""
    values = []
    for parameter in parameters:
        keys = [
            key
            for key in (f"{name}.{parameter}", f"{owner}.{parameter}", parameter)
            if key in VALUES
        ]
        assert keys, f"add a value for the parameter {parameter!r} of {name} to VALUES"
        values.append(VALUES[keys[0]])
    named = [f"{parameter}={value}" for parameter, value in zip(parameters, values, strict=True)]
    for count in range(required, len(values) + 1):
        yield values[:count]
        yield named[:count]
    for count, last in itertools.combinations(range(len(values) + 1), 2):
        yield values[:count] + named[count:required] + named[max(count, required) : last][-1:]


def calls_of(function, owner, name):
    """The argument lists that the other library's function may have."""
    try:
        found = inspect.signature(function).parameters.values()
    except ValueError:
        for overload in PARAMETERS.get(name, "").split("|"):
            is_function = name in FUNCTIONS and owner == "lib"
            yield from calls(owner, name, ["input"] * is_function + overload.split(), 0)
        return
    if inspect.isclass(function) and {"args", "kwargs"} <= {p.name for p in found}:
        base = next(kind for kind in function.__mro__[1:] if not kind.__name__.endswith("Mixin"))
        yield from calls_of(base, owner, name)  # which gets the arguments
        return
    kept = [p for p in found if p.kind != p.VAR_KEYWORD and not re.match("_|self$", p.name)]
    if function is torch.nn.RNNBase:  # its subclasses give it the mode
        kept = kept[1:]
    required = sum(p.default is p.empty and p.kind != p.VAR_POSITIONAL for p in kept)
    yield from calls(owner, name, [p.name for p in kept], required)


def members(side, subject, owner, left_out=()):
    """The spellings of each name that `subject` has on both sides."""
    ours, theirs = (eval(subject, {}, Scope(one, subject)) for one in (side, "reference"))
    for name in sorted((public(ours) & public(theirs)) - set(left_out)):
        member = getattr(theirs, name)
        if inspect.ismodule(member) or getattr(member, "__module__", "") == "typing":
            continue
        if not callable(member) or isinstance(member, torch.Tensor | torch.nn.Module):
            yield f"{subject}.{name}", [f"{subject}.{name}"]
            continue
        lists = calls_of(member, owner, name)
        yield f"{subject}.{name}", sorted({f"{subject}.{name}({', '.join(one)})" for one in lists})


def instance_of(spelling):
    """The shortest call of a class that both libraries accept."""
    accepted = (one for one in sorted(spelling, key=len) if outcome("native", one)[0] == "same")
    found = next(accepted, None)
    assert found, {one: outcome("native", one) for one in sorted(spelling, key=len)[:3]}
    return found


def spellings(side):
    """Each shared name, with the expressions that use it."""
    of_modules = public(torch.nn.Module())
    found = dict(members(side, "optim", "optim"))
    found |= members(side, "geo", "geo", left_out=public(torch.nn) | {"Manifold"})
    for subject in ("ball", "lorentz", "euclidean"):
        if hasattr(SIDES[side]["geo"], {"ball": "PoincareBall"}.get(subject, subject.title())):
            found |= members(side, subject, "manifold", of_modules)
    if "lib" in SIDES[side]:
        found |= members(side, "lib", "lib", public(torch) - {*FUNCTIONS, *OTHER_FUNCTIONS})
    if side != "native":
        return found

    found |= members(side, "x", "Tensor")
    found |= {expression: [expression] for expression in OPERATORS}
    for name, subject in (
        ("item", "one"),
        ("backward", "square"),
        ("multinomial", "weights"),
        ("dot", "vector"),
        ("outer", "vector"),
    ):
        found[f"x.{name}"] = [one.replace("x", subject, 1) for one in found[f"x.{name}"]]
    found |= members(side, "layer", "Module")
    found |= members(side, "sgd", "Optimizer")
    found |= members(side, "schedule", "Scheduler")
    for name, written in members(side, "nn", "nn"):
        found[name] = written
        kind = getattr(torch.nn, name.removeprefix("nn."))
        if issubclass(kind, torch.nn.Module) and kind is not torch.nn.Module:
            layer = instance_of(written)
            layer = layer if name.endswith("Loss") else f"fixed({layer})"
            found |= members(side, layer, kind.__name__, of_modules)
            if kind.__name__ in IMAGE_LAYERS:  # PyTorch's take no rows
                continue
            lists = calls_of(kind.forward, kind.__name__, "forward")
            found[f"{layer}()"] = sorted({f"{layer}({', '.join(one)})" for one in lists})
    return found


def behaviour_on_pixels(layer, x):
    rows = x.reshape(-1, 4)[:14]
    is_for_images = type(layer).__name__ == "BatchNorm2d"
    return layer(rows[..., None, None] if is_for_images else rows).reshape(-1, 4)


def behaviour_on_images(layer, scope):
    """The result for two images, or for their first lines, with the channels last."""
    images = np.cos(np.arange(2 * 8 * 7 * 4)).reshape(2, 8, 7, 4)
    if type(layer).__name__.startswith("BatchNorm"):  # ours is one class for both
        return behaviour_on_pixels(layer, scope.tensor(images))
    x = scope.tensor(images[:, 0] if type(layer).__name__.endswith("1d") else images)
    if scope.is_native:
        return layer(x)
    return layer(x.movedim(-1, 1)).movedim(1, -1)


def behaviour_of_layer(layer, scope):
    kind = type(layer).__name__
    if kind in ("Module", "ModuleList"):
        return len(list(layer.children()))
    if kind == "Dropout":
        return layer(scope.tensor(np.ones((20, 20)))).max()
    with_fixed_weights(layer)
    if kind in IMAGE_LAYERS or kind.startswith("BatchNorm"):
        return behaviour_on_images(layer, scope)
    if kind == "MultiheadAttention":
        return layer(scope["x"][None], scope["texts"], scope["texts"])[0]
    if kind in ("GRU", "LSTM"):
        return layer(scope["texts"])[0]
    return layer(scope["rows" if kind == "Embedding" else "x"])


def behaviour_of_optimiser(step, scope):
    """The parameter after some steps."""
    for _ in range(4):
        scope["w"].grad = scope["w"].detach() + 1
        step()
    scope["w"].grad = None  # geoopt's steps change it
    return scope["w"]


def facts(value, scope):
    """What a program can see of a value, in plain lists and arrays."""
    if isinstance(value, torch.Tensor | st.Tensor):
        value = value.detach()
    if hasattr(value, "__array__") or isinstance(value, int | float):
        return np.asarray(value, np.float64)
    if type(value).__name__ == "Extrema":
        return facts(list(value), scope)
    if isinstance(value, st.RankResult | list | tuple | types.GeneratorType) or hasattr(
        value, "__next__"
    ):
        return [facts(item, scope) for item in value]
    if hasattr(value, "keys"):
        return sorted(value.keys())
    if hasattr(value, "dist"):
        points = [value.expmap0(scope["u0"] * t) for t in (1, -2)] if scope.has_time else None
        return facts(value.dist(*(points or (scope["a"], scope["b"]))), scope)
    if isinstance(value, torch.nn.modules.loss._Loss | st.nn.Loss):
        return facts(value(scope["x"], scope["y"].softmax(1)), scope)
    if isinstance(value, torch.nn.Module | st.nn.Module):
        return facts(behaviour_of_layer(value, scope), scope)
    if hasattr(value, "param_groups"):
        return facts(behaviour_of_optimiser(value.step, scope), scope)
    if hasattr(value, "step"):
        both = behaviour_of_optimiser(lambda: (scope["sgd"].step(), value.step()), scope)
        return facts(both, scope)
    return "a method" if callable(value) else str(value).removeprefix("torch.")


def observed(side, expression, is_tracked=False):
    """The value, and afterwards the variables that it may have changed; or else its gradient."""
    scope = Scope(side, expression, is_tracked)
    torch.manual_seed(0)
    value = (exec if re.search(" [*+]*= ", expression) else eval)(expression, {}, scope)
    if is_tracked:
        (value * value).sum().backward()
        return facts(scope["x"].grad, scope)
    seen = [facts(value, scope)]
    return seen + [
        facts(one, scope) for one in (scope["x"], scope["z"], scope["w"], scope["w"].grad)
    ]


def is_same(a, b):
    if isinstance(a, list) and isinstance(b, list):
        return len(a) == len(b) and all(map(is_same, a, b))
    if isinstance(a, np.ndarray) and isinstance(b, np.ndarray):
        return a.shape == b.shape and np.allclose(a, b, 1e-4, 1e-5, equal_nan=True)
    return type(a) is type(b) and a == b


def of_reference(expression, is_tracked=False):
    """None where the other library refuses the expression."""
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        try:
            return observed("reference", expression, is_tracked)
        except (TypeError, ValueError, RuntimeError, AttributeError, AssertionError, IndexError):
            return None


def outcome(side, expression, instead=None):
    """One of invalid, raises, warns, same and differs, with the message or the two results.

    `instead` is what our side evaluates, if that is another expression.
    """
    if (expected := of_reference(expression)) is None:
        return "invalid", ""
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        try:
            found = observed(side, instead or expression)
        except (TypeError, ValueError, st.Error) as error:
            return "raises", str(error)
    if ours := [one for one in caught if issubclass(one.category, st.SpiralTorchWarning)]:
        return "warns", str(ours[0].message)

    if is_same(found, expected) and (gradient := of_reference(expression, True)) is not None:
        found, expected = observed(side, instead or expression, True), gradient
    return ("same", "") if is_same(found, expected) else ("differs", f"{found} for {expected}")
