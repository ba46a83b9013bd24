"""PyTorch's names for what means the same here. `_advice.py` has those whose meaning would differ.

Each is a thin layer over the core, so a model that uses it can be recorded like any other.
"""

from __future__ import annotations

import operator

from ._core import (
    BinaryCrossEntropy,
    CrossEntropy,
    DTypeError,
    IndexTensor,
    InvalidArgument,
    Linear,
    Mask,
    MeanAbsoluteError,
    MeanSquaredError,
    OutOfRange,
    Tensor,
)

TYPE_CHECKING = False  # importing typing is slow
if TYPE_CHECKING:
    from collections.abc import Callable, Sequence
    from typing import Any, TypedDict

    from typing_extensions import Unpack

    from .typing import TensorLike

    class Options(TypedDict, total=False):
        """The keywords of the functions that make a tensor."""

        dtype: Any
        device: str | None
        requires_grad: bool


float32 = "float32"  # equal to the `dtype` of every Tensor, with or without NumPy

BCEWithLogitsLoss = BinaryCrossEntropy
CrossEntropyLoss = CrossEntropy
L1Loss = MeanAbsoluteError
MSELoss = MeanSquaredError


# Functions that make a tensor.


def _checked(function: str, options: Options) -> Any:
    """Returns the options of a constructor, which has no `dtype`."""
    dtype = options.pop("dtype", None)
    if dtype is not None and getattr(dtype, "__name__", dtype) != float32:
        raise DTypeError(
            f"[{function}] dtype: got {dtype}, expected float32, which every Tensor has. "
            "`st.IndexTensor(data)` holds integers"
        )
    return options


def _made(function: str, size: Sequence[Any], options: Options) -> Tensor:
    shape = size[0] if len(size) == 1 and isinstance(size[0], tuple | list) else size
    if len(shape) != 2:  # a vector would be a row, so that `v[0] = 1` would fill it
        raise InvalidArgument(
            f"[{function}] size: got {tuple(shape)}, expected two dimensions, as in the column "
            f"`st.{function}(n, 1)` or the row `st.{function}(1, n)`"
        )
    made: Tensor = getattr(Tensor, function)(*shape, **_checked(function, options))
    return made


def tensor(data: TensorLike | float, **options: Unpack[Options]) -> Tensor:
    """Returns a float32 copy of an array, a list or a number. A flat list becomes one row.

    Like the following functions, it takes the keywords `device`, `requires_grad` and `dtype`.
    """
    source: Any = data.detach() if isinstance(data, Tensor) else data
    values = [source] if isinstance(source, int | float) else source
    return Tensor(values, copy=True, **_checked("tensor", options))


def from_numpy(array: TensorLike) -> Tensor:
    """Returns `Tensor.from_array(array)`, which shares a float32 array and copies any other."""
    return Tensor.from_array(array)


def zeros(*size: int | Sequence[int], **options: Unpack[Options]) -> Tensor:
    """Returns zeros. `size` is the numbers of rows and columns, or a tuple of both."""
    return _made("zeros", size, options)


def ones(*size: int | Sequence[int], **options: Unpack[Options]) -> Tensor:
    """Returns ones, with the arguments of `zeros`."""
    return _made("ones", size, options)


def rand(*size: int | Sequence[int], **options: Unpack[Options]) -> Tensor:
    """Returns uniform random numbers from [0, 1), with the arguments of `zeros`."""
    return _made("rand", size, options)


def randn(*size: int | Sequence[int], **options: Unpack[Options]) -> Tensor:
    """Returns standard normal random numbers, with the arguments of `zeros`."""
    return _made("randn", size, options)


def eye(n: int, m: int | None = None, **options: Unpack[Options]) -> Tensor:
    """Returns the identity matrix of `n` rows and `m` columns, which are `n` by default."""
    return Tensor.eye(n, m, **_checked("eye", options))


def zeros_like(input: Tensor) -> Tensor:
    """Returns zeros with the shape and the device of `input`."""
    return Tensor.zeros(input.rows, input.cols, device=input.device)


def ones_like(input: Tensor) -> Tensor:
    """Returns ones with the shape and the device of `input`."""
    return Tensor.ones(input.rows, input.cols, device=input.device)


def randn_like(input: Tensor) -> Tensor:
    """Returns standard normal random numbers with the shape and the device of `input`."""
    return Tensor.randn(input.rows, input.cols, device=input.device)


def cat(tensors: Sequence[TensorLike], dim: int = 0) -> Tensor:
    """Joins `tensors` below each other, or beside each other if `dim` is 1."""
    if dim not in (0, 1, -1, -2):
        raise OutOfRange(f"[cat] dim: got {dim}, expected 0 or 1, as a tensor has two dimensions")
    return Tensor.cat_cols(tensors) if dim % 2 else Tensor.cat_rows(tensors)


# Methods of Tensor as functions.


def _as_tensor(x: Any) -> Tensor:
    if isinstance(x, Mask | IndexTensor):
        return x.to_tensor()
    return x if isinstance(x, Tensor) else Tensor(x)


def _function(name: str) -> Callable[..., Any]:
    def function(input: TensorLike, *args: Any, **kwargs: Any) -> Any:
        return getattr(_as_tensor(input), name)(*args, **kwargs)

    function.__name__ = function.__qualname__ = name
    function.__doc__ = f"Returns `input.{name}(...)`, with the other arguments of that method."
    return function


if TYPE_CHECKING:
    abs = Tensor.abs
    exp = Tensor.exp
    log = Tensor.log
    sqrt = Tensor.sqrt
    sin = Tensor.sin
    cos = Tensor.cos
    tanh = Tensor.tanh
    relu = Tensor.relu
    leaky_relu = Tensor.leaky_relu
    sigmoid = Tensor.sigmoid
    softmax = Tensor.softmax
    log_softmax = Tensor.log_softmax
    clamp = Tensor.clamp
    sum = Tensor.sum
    mean = Tensor.mean
    argmax = Tensor.argmax
    matmul = Tensor.matmul
    allclose = Tensor.allclose
else:
    abs, exp, log, sqrt = map(_function, ("abs", "exp", "log", "sqrt"))
    sin, cos, tanh = map(_function, ("sin", "cos", "tanh"))
    relu, leaky_relu, sigmoid = map(_function, ("relu", "leaky_relu", "sigmoid"))
    softmax, log_softmax, clamp = map(_function, ("softmax", "log_softmax", "clamp"))
    sum, mean, argmax = map(_function, ("sum", "mean", "argmax"))
    matmul, allclose = map(_function, ("matmul", "allclose"))


def cross_entropy(input: TensorLike, target: TensorLike, **options: Any) -> Tensor:
    """Returns `nn.CrossEntropy(**options)(input, target)`."""
    return CrossEntropy(**options)(input, target)


def mse_loss(input: TensorLike, target: TensorLike, *, reduction: str = "mean") -> Tensor:
    """Returns `nn.MeanSquaredError(reduction=reduction)(input, target)`."""
    return MeanSquaredError(reduction=reduction)(input, target)


# Members of the core's classes. python/stubs.txt declares them for type checkers.


class Size(int):
    """`x.size`: the number of elements, as in NumPy. A call gives the shape, as in PyTorch."""

    sides: tuple[int, int]

    def __call__(self, dim: int | None = None) -> Any:
        return _side(self.sides, dim)

    def __reduce__(self) -> tuple[type[int], tuple[int]]:
        return int, (int(self),)


def _side(shape: tuple[int, int], dim: int | None) -> Any:
    if dim not in (None, 0, 1, -1, -2):
        raise OutOfRange(f"[size] dim: got {dim}, expected 0 or 1, as a tensor has two dimensions")
    return shape if dim is None else shape[dim]


def _size(self: Tensor) -> Any:
    """The number of elements. `size()` is the shape, and `size(dim)` one of its sides."""
    shape = self.shape
    count = shape[0] * shape[1]
    if type(count) is not int:  # a recording follows the sides, and must not see them used here
        return lambda dim=None: _side(shape, dim)
    size = Size(count)
    size.sides = shape
    return size


def _numel(self: Tensor) -> int:
    """Returns the number of elements."""
    return self.rows * self.cols


def _cpu(self: Tensor) -> Tensor:
    """Returns `to("cpu")`."""
    return self.to("cpu")


def _float(self: Tensor) -> Tensor:
    """Returns the elements as a float32 Tensor, which may be this one."""
    return _as_tensor(self)


def _long(self: Tensor) -> IndexTensor:
    """Returns the elements as an IndexTensor. They must be whole numbers."""
    return self if isinstance(self, IndexTensor) else IndexTensor(_as_tensor(self))


def _pow(self: Tensor, exponent: Tensor | float) -> Tensor:
    """Returns `self ** exponent`."""
    return self**exponent


def _eq(self: IndexTensor, other: Any) -> Any:
    """Returns `self == other`."""
    return self == other


def _only_element(x: Any, function: str) -> Any:
    if x.shape != (1, 1):
        raise TypeError(
            f"[{function}] got the shape {x.shape}, expected one element. For several, take the "
            "numbers of `x.tolist()`, or the array `x.numpy()`"
        )
    return bool(x.all()) if isinstance(x, Mask) else x.item()


def _item(self: Mask) -> bool:
    """Returns the element of a (1, 1) mask."""
    return bool(_only_element(self, "item"))


def _format(self: Tensor, specification: str) -> str:
    return format(_only_element(self, "format"), specification) if specification else str(self)


def _round(self: Tensor, digits: int | None = None) -> Any:
    return round(_only_element(self, "round"), digits)


def _ordering(compare: Callable[[Any, Any], Any]) -> Callable[[IndexTensor, Any], Any]:
    def method(self: IndexTensor, other: Any) -> Any:
        is_own = type(other) in (int, float) or isinstance(other, IndexTensor)
        return compare(self.to_tensor(), other) if is_own else NotImplemented

    return method


def install() -> None:
    """Adds the members to the core's classes."""
    shared = {"size": property(_size), "numel": _numel, "float": _float, "long": _long}
    shared |= {"__format__": _format, "__round__": _round}
    orderings = {
        f"__{name}__": _ordering(getattr(operator, name)) for name in ("lt", "le", "gt", "ge")
    }
    members: dict[type, dict[str, Any]] = {
        Tensor: {**shared, "cpu": _cpu, "pow": _pow, "__pos__": _float},
        IndexTensor: {**shared, **orderings, "cpu": _cpu, "eq": _eq},
        Mask: {**shared, "item": _item},
        Linear: {
            "in_features": property(lambda x: x.weight.rows, doc="The width of the inputs."),
            "out_features": property(lambda x: x.weight.cols, doc="The width of the outputs."),
        },
    }
    for owner, own in members.items():
        for name, member in own.items():
            setattr(owner, name, member)
