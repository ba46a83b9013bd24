"""The frequent names of PyTorch that do not exist here, each with what to write instead.

A name is missing if its meaning would differ in silence, or if it is rare.
`tests/python/tensor/test_advice.py` runs all the code that stands in backticks.
"""

from __future__ import annotations

from ._core import History, IndexTensor, Mask, Module, Tensor

TYPE_CHECKING = False  # importing typing is slow
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any, NoReturn

_TYPES = "every Tensor is float32, and `st.IndexTensor([1, 2])` or `x.long()` holds integers"
_DEVICES = 'devices are names, as in `x.to("cpu")`, and `st.devices()` lists them'
_BY_NUMPY = "compute it with NumPy on `x.numpy()`, and convert the result by `st.tensor(array)`"
_SORT = "write `values, indices = st.bottomk(x, x.shape[-1])`, which sorts a vector or each row"
_IN_PYTORCH = "it exists only in PyTorch, for which spiraltorch.torch has the hyperbolic layers"
LOADERS = "write `st.dataset.from_tensors(x, y).shuffle(0).batched(32)`"

# The owners are classes and the names of modules. Names that share their advice stand together.
ADVICE: dict[type | str, dict[str, str]] = {
    Tensor: {
        "view_as reshape_as": "write `x.reshape(x.shape)`, with the shape of the other tensor",
        "t": "write `x.T`",
        "expand_as": "write `x.expand(x.shape)`, with the shape of the other tensor",
        "repeat_interleave": "index with repeated positions, as in `x[[0, 0, 1, 1]]`",
        "mT swapaxes": "write `x.transpose(-2, -1)`",
        "movedim moveaxis": "write `x.permute(1, 0)`, which names all axes",
        "narrow select": "take a slice, as in `x[:, 1:3]`",
        "unflatten": "write `x.reshape(len(x), 1, -1)`",
        "double half int type type_as astype": _TYPES,
        "bool": "write `x != 0`",
        "cuda is_cuda": _DEVICES,
        "nelement": "write `x.numel()`",
        "mm": "write the operator, as in `x @ layer.weight`",
        "mul div neg square": "write the operator, as in `x * x`, `x / 2` or `-x`",
        "gt ge lt le": "write the operator, as in `x > 0`",
        "any all": "compare first, as in `(x != 0).any()`",
        "masked_fill_": "write `x = x.masked_fill(mask, 0.0)`",
        "values indices": "write `values, indices = x.max(dim=1)`",
        "sort argsort": _SORT,
        "relu_ exp_ sqrt_": "copy the result in, as in `x.copy_(x.relu())`",
        "new_zeros new_ones": "write `st.zeros(2, 3, device=x.device)`",
        "retain_grad register_hook": (
            "only leaves get a gradient, so cut the graph by `h = x.detach().requires_grad_()`"
        ),
        "sign": "write `(x > 0).float() - (x < 0).float()`",
        "isnan": "write `x != x`",
        "median": (
            "write `st.midk(x.flatten(), 1).values`, or `st.midk(x, 1).values` for each row"
        ),
        "nonzero": "for a vector, write `st.arange(len(x[0]))[x[0] != 0]`",
        "scatter scatter_": "assign to pairs of indices, as in `x[[0, 1], [2, 0]] = 1`",
        "prod mode unique": _BY_NUMPY,
        "diag diagonal": "write `layer.weight[st.arange(3), st.arange(3)]`",
        "logsumexp": "write `x.amax(1) - x.log_softmax(1).amax(1)` for each row",
        "__rpow__": "for a positive base, write `(x * math.log(2)).exp()`",
        "__mod__ __floordiv__": "write `(x / 2).floor()`, or `x - 2 * (x / 2).floor()`",
        "__invert__": "a Tensor holds numbers, so write `x == 0` for a mask, or `1 - x`",
    },
    IndexTensor: {
        "view_as t": "write `indices.reshape(-1, 1)` for a column",
        "ne": "write `indices != 0`",
        "detach clone": "indices have no gradient and cannot change, so write `indices` itself",
        "int type": _TYPES,
        "cuda": _DEVICES,
        "max min sum mean": "convert it first, as in `indices.float().max()`",
        "bincount": "count three classes by `st.eye(3)[indices].sum(0)`",
        "unique": "write `sorted(set(indices.data()))`",
        "__floordiv__": "write `(indices / 2).floor().long()`",
        "__mod__": "write `(indices - 2 * (indices / 2).floor()).long()`",
    },
    Mask: {
        "int double type to astype": "write `mask.float()` or `mask.long()`",
        "cpu": "a mask is always on the CPU, so write `mask` itself",
        "t": "write `mask.T`",
        "nonzero": "select with the mask itself, as in `x[mask]`, or from `st.arange(3)`",
    },
    Module: {
        "to cuda cpu": (
            'move it by `st.SpiralSession("cpu").prepare_module(model)`, or make it inside the '
            "`with` block of a session"
        ),
        "float double half": "every parameter is float32, so use `model` as it is",
        "named_modules named_children": "loop over `model.modules()` or `model.children()`",
        "buffers": "write `model.named_buffers()`",
        "add_module register_parameter": "assign an attribute, or use `nn.ModuleList([layer])`",
    },
    History: {
        "history": 'write `history.to_columns()["loss"]`',
        "plot": "write `print(history.curve())`, or plot the frame `history.to_pandas()`",
    },
    "spiraltorch": {
        "as_tensor": "write `st.tensor([[1.0, 2.0]])`",
        "int int32 bool float double float16 float64": _TYPES,
        "device cuda": _DEVICES,
        "empty": "write `st.zeros(2, 3)`",
        "full_like": "write `st.full(x.shape, 0.5)`",
        "rand_like": "write `st.rand(x.shape)`",
        "normal": "write `0.5 + 2 * st.randn(2, 3)`",
        "vstack hstack concat": "write `st.cat([x, x])`, or `st.cat([x, x], dim=1)`",
        "logsumexp": "write `x.amax(1) - x.log_softmax(1).amax(1)` for each row",
        "std var pow maximum minimum": "call the method, as in `x.std(1)`",
        "sort argsort": _SORT,
        "mm": "write the operator, as in `x @ layer.weight`",
        "add sub mul div eq": "write the operator, as in `x * x` or `x == 0`",
        "equal all any": "write `(x == x).all()`",
        "sign": "write `(x > 0).float() - (x < 0).float()`",
        "isnan": "write `x != x`",
        "nonzero": "for a vector, write `st.arange(len(x[0]))[x[0] != 0]`",
        "diag": "write `st.eye(3) * x[0]`, or `layer.weight[st.arange(3), st.arange(3)]`",
        "bincount": "count three classes by `st.eye(3)[indices].sum(0)`",
        "einsum": "write products and sums, as in `x @ x.T` or `(x * x).sum(1)`",
        "unique mode": _BY_NUMPY,
        "cdist": "write `nn.Euclidean.dist_matrix(x, x)`",
        "is_tensor": "write `isinstance(x, st.Tensor)`",
        "inference_mode": "write `st.no_grad()`",
        "Generator": "write `st.manual_seed(0)`",
        "save load": "write `model.save(path)` and `model.load(path)`, or `x.save(path)`",
    },
    "spiraltorch.nn": {
        "BCELoss": "leave the sigmoid out, and give the logits to `nn.BCEWithLogitsLoss()`",
        "NLLLoss": "write `nn.CrossEntropyLoss()`, which also takes log-probabilities",
        "SmoothL1Loss HuberLoss": "write `nn.Huber(1.0)`",
        "LeakyReLU": "write `nn.Lambda(lambda x: x.leaky_relu(0.01))`",
        "Softplus": "write `nn.Lambda(lambda x: x.softplus())`",
        "ModuleDict ParameterList": "assign each to an attribute, or use `nn.ModuleList([layer])`",
        "AdaptiveAvgPool2d": "for one pixel, write `nn.GlobalAvgPool2d()`",
        "TransformerEncoder TransformerEncoderLayer": "write `nn.TransformerBlock(8, 2)`",
        "Dropout2d ELU Transformer": _IN_PYTORCH,
        "AdaptiveMaxPool1d AdaptiveAvgPool1d": "pool over time by `x.amax(1)` or `x.mean(1)`",
        "RNN RNNCell LSTMCell GRUCell": "write `nn.GRU(3, 8, batch_first=True)`, or use nn.LSTM",
    },
    "spiraltorch.nn.functional": {
        "softplus": "write `x.softplus()`",
        "linear": (
            "write `x @ weight.T + bias`. A Linear layer's own weight is already transposed, so "
            "it needs `x @ layer.weight + layer.bias`"
        ),
        "nll_loss": "write `nn.functional.cross_entropy(x.log_softmax(1), y)`",
        "smooth_l1_loss huber_loss": "write `nn.Huber(1.0)(x, x)`",
        "l1_loss": "write `nn.L1Loss()(x, x)`",
        "binary_cross_entropy": "give the logits to `nn.BCEWithLogitsLoss()`",
        "conv1d conv2d": "make a layer such as `nn.Conv2d(1, 4, 3)` in __init__, and call it",
    },
    "spiraltorch.nn.utils": {
        "rnn": "join the rows by `st.cat([x, x])`, and give the layer their lengths",
        "clip_grad_value_": "clamp each gradient, as in `x.clamp_(-1, 1)`",
        "weight_norm spectral_norm": _IN_PYTORCH,
    },
    "spiraltorch.autograd": {
        "grad": "write `loss.backward()`, and read `w.grad`. Second derivatives need PyTorch",
        "Variable": "write `x.requires_grad_()`",
    },
    "spiraltorch.optim": {
        "lr_scheduler": "write `st.optim.StepLR(10, optimizer=optimizer)`, or use CosineLR",
        "RMSprop Adadelta Adagrad Adamax LBFGS": "use `st.optim.Adam(model.parameters())`",
    },
}


def _advice_on(owner: type | str, name: str) -> str | None:
    return next((text for names, text in ADVICE[owner].items() if name in names.split()), None)


def advise_in(namespace: dict[str, Any]) -> None:
    """Gives a module the `__getattr__` that raises its advice.

    If type checkers saw that function in the module, they would accept every name.
    """
    module = namespace["__name__"]

    def refuse(name: str) -> NoReturn:
        advice = _advice_on(module, name)
        message = f"module '{module}' has no attribute '{name}'"
        raise AttributeError(f"{message}: {advice}" if advice else message)

    namespace["__getattr__"] = refuse


class Missing:
    """A member that only raises an AttributeError with advice, so that `hasattr` stays false.

    A `__getattr__` of the class would slow down every call of a method.
    """

    __slots__ = ("name", "owner")

    def __init__(self, owner: type, name: str) -> None:
        self.owner, self.name = owner, name

    def __get__(self, instance: object, kind: type) -> Any:
        # A user's class may get the name from a later base class.
        try:
            return getattr(super(self.owner, kind if instance is None else instance), self.name)
        except AttributeError:
            advice = _advice_on(self.owner, self.name)
        raise AttributeError(f"'{kind.__name__}' has no attribute '{self.name}': {advice}")


def existing_names(thing: Any) -> list[str]:
    """Returns `dir` of a class or an instance, without the names that only give advice."""
    is_class = isinstance(thing, type)
    scopes = [vars(kind) for kind in (thing if is_class else type(thing)).__mro__]
    if not is_class:
        scopes.append(getattr(thing, "__dict__", {}))
    return list({k for scope in scopes for k, v in scope.items() if not isinstance(v, Missing)})


def _missing_operator(owner: type, advice: str) -> Callable[[Any, Any], Any]:
    def operator(self: Any, other: Any = 0) -> Any:  # a unary one has no other operand
        if type(other) not in (int, float, bool) and not isinstance(other, owner):
            return NotImplemented  # an array or a Tensor computes the result itself
        raise TypeError(f"'{owner.__name__}' does not have this operator: {advice}")

    return operator


def install() -> None:
    """Adds the advice to the core's classes."""
    for owner, table in ADVICE.items():
        if isinstance(owner, str):
            continue
        owner.__dir__ = existing_names  # type: ignore[method-assign, assignment]
        for names, advice in table.items():
            for name in names.split():
                is_operator = name.startswith("__")
                member = _missing_operator(owner, advice) if is_operator else Missing(owner, name)
                setattr(owner, name, member)
