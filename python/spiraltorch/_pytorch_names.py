"""PyTorch's names for what means the same here. `_advice.py` has those whose meaning would differ.

Each is a thin layer over the core, so a model that uses it can be recorded like any other.
"""

from __future__ import annotations

import builtins
import math

from . import _core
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
    from typing import Any, TypedDict, TypeVar

    from typing_extensions import Unpack

    from .typing import TensorLike

    Dense = TypeVar("Dense", Tensor, IndexTensor, Mask)

    class Options(TypedDict, total=False):
        """The keywords of the functions that make a tensor."""

        dtype: Any
        device: str | None
        requires_grad: bool


_native: Any = _core

float32 = "float32"  # equal to the `dtype` of every Tensor, with or without NumPy
int64 = long = "int64"  # as a `dtype`, it asks for an IndexTensor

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
            "`st.IndexTensor(data)` and `x.long()` hold integers"
        )
    return options


def _asks_for_integers(options: Options) -> bool:
    dtype = options.get("dtype")
    return getattr(dtype, "__name__", dtype) == int64 and not options.get("requires_grad")


def _shape_in(function: str, size: Sequence[Any]) -> Sequence[Any]:
    shape = size[0] if len(size) == 1 and isinstance(size[0], tuple | list) else size
    if len(shape) > 2:
        raise InvalidArgument(
            f"[{function}] size: got {tuple(shape)}, expected at most two axes. Store each image, "
            "or each token of a sequence, as a row"
        )
    return shape


def _made(function: str, size: Sequence[Any], options: Options, *values: float) -> Tensor:
    shape, make = _shape_in(function, size), getattr(Tensor, function)
    if options:
        options = _checked(function, options)
    if len(shape) == 2:
        made: Tensor = make(*shape, *values, **options)
    else:
        made = _native._set_ndim(make(1, *shape or [1], *values, **options), len(shape))
    return made


def tensor(data: TensorLike | float, **options: Unpack[Options]) -> Any:
    """Returns a float32 copy of an array, a list or a number, with the same dimensions.

    Like the following functions, it takes the keywords `device`, `requires_grad` and `dtype`.
    With `dtype=st.long` it returns an IndexTensor of whole numbers.
    """
    source: Any = data.detach() if isinstance(data, Tensor) else data
    if options and _asks_for_integers(options):
        return IndexTensor(source, device=options.get("device"))
    values: Any = float(source) if isinstance(source, int) else source
    return Tensor(values, copy=True, **_checked("tensor", options))


def from_numpy(array: TensorLike) -> Tensor:
    """Returns `Tensor.from_array(array)`, which shares a float32 array and copies any other."""
    return Tensor.from_array(array)


def zeros(*size: int | Sequence[int], **options: Unpack[Options]) -> Tensor:
    """Returns zeros. `size` is the length of each axis, or a tuple of them."""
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


def full(size: Sequence[int], fill_value: float, **options: Unpack[Options]) -> Tensor:
    """Returns `fill_value` in every element of the shape `size`."""
    return _made("full", [size], options, fill_value)


def arange(
    start: float, end: float | None = None, step: float = 1, **options: Unpack[Options]
) -> Any:
    """Returns the vector `start`, `start + step`, … before `end`. `arange(n)` counts from 0.

    Integers give an IndexTensor, unless `dtype` is `st.float32`. Other numbers give a Tensor.
    """
    start, end = (0, start) if end is None else (start, end)
    are_whole = all(isinstance(x, int) or hasattr(x, "__index__") for x in (start, end, step))
    asks_for_floats = options.get("dtype") is not None or options.get("requires_grad")
    if _asks_for_integers(options) or (are_whole and not asks_for_floats):
        return _native._arange(start, end, step, device=options.get("device"))
    if step == 0 or not math.isfinite((end - start) / step):
        raise InvalidArgument(
            f"[arange] step: got {step}, expected one that leads from {start} to {end}"
        )
    count = builtins.max(math.ceil((end - start) / step), 0)
    return linspace(start, start + (count - 1) * step, count, **options)


def linspace(start: float, end: float, steps: int, **options: Unpack[Options]) -> Tensor:
    """Returns a vector of `steps` evenly spaced numbers, from `start` to `end` inclusive."""
    made: Tensor = _native._linspace(start, end, steps, **_checked("linspace", options))
    return made


def randint(
    low: int = 0,
    high: int | Sequence[int] | None = None,
    size: Sequence[int] | None = None,
    *,
    seed: int | None = None,
    device: str | None = None,
) -> IndexTensor:
    """Returns uniform random integers from [`low`, `high`) in the shape `size`, on `device`.

    `randint(high, size)` starts at 0. Without `seed` it uses the generator of `manual_seed`.
    """
    given: list[Any] = [0, *(x for x in (low, high, size) if x is not None)][-3:]
    if len(given) < 3 or not isinstance(given[2], tuple | list):
        raise TypeError("[randint] size: expected a tuple, as in `st.randint(0, 10, (5,))`")
    shape = _shape_in("randint", given[2])
    made: IndexTensor = _native._randint(*given[:2], *(1, 1, *shape)[-2:], seed=seed, device=device)
    return made.reshape(shape)


def randperm(n: int, *, seed: int | None = None, device: str | None = None) -> IndexTensor:
    """Returns the integers below `n` in a random order. `seed` and `device` are as in `randint`."""
    made: IndexTensor = _native._randperm(n, seed=seed, device=device)
    return made


def eye(n: int, m: int | None = None, **options: Unpack[Options]) -> Tensor:
    """Returns the identity matrix of `n` rows and `m` columns, which are `n` by default."""
    return Tensor.eye(n, m, **_checked("eye", options))


def _like(make: Callable[..., Tensor], x: Tensor) -> Tensor:
    shape = x.shape
    if len(shape) == 2:
        return make(*shape, device=x.device)
    made: Tensor = _native._set_ndim(make(1, *shape or [1], device=x.device), len(shape))
    return made


def zeros_like(input: Tensor) -> Tensor:
    """Returns zeros with the shape and the device of `input`."""
    return _like(Tensor.zeros, input)


def ones_like(input: Tensor) -> Tensor:
    """Returns ones with the shape and the device of `input`."""
    return _like(Tensor.ones, input)


def randn_like(input: Tensor) -> Tensor:
    """Returns standard normal random numbers with the shape and the device of `input`."""
    return _like(Tensor.randn, input)


def _joined(join: Callable[..., Tensor], parts: Any, dim: int) -> Any:
    """Joins tensors. Indices stay indices, and masks stay masks, if all parts are of that kind."""
    for x in parts if isinstance(parts, (list, tuple)) else ():
        if type(x) is not Tensor:
            break
    else:
        return join(parts, dim)
    joined = join([_as_tensor(x) for x in parts], dim)
    if all(isinstance(x, Mask | bool) for x in parts):
        return joined > 0
    return IndexTensor(joined) if all(isinstance(x, IndexTensor | int) for x in parts) else joined


def cat(tensors: Sequence[TensorLike], dim: int = 0) -> Any:
    """Joins `tensors` along their axis `dim`: vectors end to end, matrices by rows or columns."""
    return _joined(_native._cat, tensors, dim)


def stack(tensors: Sequence[TensorLike | float], dim: int = 0) -> Any:
    """Joins `tensors` along a new axis `dim`: numbers to a vector, and vectors to a matrix."""
    return _joined(_native._stack, tensors, dim)


# Methods of Tensor as functions.


def _as_tensor(x: Any) -> Tensor:
    if isinstance(x, Tensor):
        return x
    if isinstance(x, Mask | IndexTensor):
        return x.to_tensor()
    return Tensor(float(x) if isinstance(x, int) else x)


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
    floor = Tensor.floor
    ceil = Tensor.ceil
    round = Tensor.round
    max = Tensor.max
    min = Tensor.min
    argmin = Tensor.argmin
    norm = Tensor.norm
    dot = Tensor.dot
    outer = Tensor.outer
else:
    abs, exp, log, sqrt = map(_function, ("abs", "exp", "log", "sqrt"))
    sin, cos, tanh = map(_function, ("sin", "cos", "tanh"))
    relu, leaky_relu, sigmoid = map(_function, ("relu", "leaky_relu", "sigmoid"))
    softmax, log_softmax, clamp = map(_function, ("softmax", "log_softmax", "clamp"))
    sum, mean, argmax = map(_function, ("sum", "mean", "argmax"))
    matmul, allclose = map(_function, ("matmul", "allclose"))
    floor, ceil, round = map(_function, ("floor", "ceil", "round"))
    max, min, argmin, norm = map(_function, ("max", "min", "argmin", "norm"))
    dot, outer = map(_function, ("dot", "outer"))


def flatten(input: Dense, start_dim: int = 0) -> Dense:
    """Returns `input.flatten(start_dim)`."""
    return input.flatten(start_dim)


def cross_entropy(input: TensorLike, target: TensorLike, **options: Any) -> Tensor:
    """Returns `nn.CrossEntropy(**options)(input, target)`."""
    return CrossEntropy(**options)(input, target)


def mse_loss(input: TensorLike, target: TensorLike, *, reduction: str = "mean") -> Tensor:
    """Returns `nn.MeanSquaredError(reduction=reduction)(input, target)`."""
    return MeanSquaredError(reduction=reduction)(input, target)


# Members of the core's classes. python/stubs.txt declares them for type checkers.


class Size(int):
    """`x.size`: the number of elements, as in NumPy. A call gives the shape, as in PyTorch."""

    sides: tuple[int, ...]

    def __call__(self, dim: int | None = None) -> Any:
        return _side(self.sides, dim)

    def __reduce__(self) -> tuple[type[int], tuple[int]]:
        return int, (int(self),)


def _side(shape: tuple[int, ...], dim: int | None) -> Any:
    if dim is None:
        return shape
    if not -len(shape) <= dim < len(shape):
        raise OutOfRange(f"[size] dim: got {dim}, expected an axis of the shape {shape}")
    return shape[dim]


def _size(self: Tensor) -> Any:
    """The number of elements. `size()` is the shape, and `size(dim)` one of its sides."""
    shape = self.shape
    count = math.prod(shape)
    if type(count) is not int:  # a recording follows the sides, and must not see them used here
        return lambda dim=None: _side(shape, dim)
    size = Size(count)
    size.sides = shape
    return size


def _numel(self: Tensor) -> int:
    """Returns the number of elements."""
    return math.prod(type(self).shape(self))


def _dim(self: Tensor) -> int:
    """Returns `ndim`."""
    return self.ndim


def _ravel(self: Tensor) -> Tensor:
    """Returns `flatten()`."""
    return self.flatten()


def _check_vectors(function: str, *vectors: Tensor) -> None:
    if any(x.ndim != 1 for x in vectors):
        shapes = " and ".join(str(x.shape) for x in vectors)
        raise InvalidArgument(
            f"[{function}] got the shapes {shapes}, expected vectors. For matrices, write `a @ b`"
        )


def _dot(self: Tensor, other: TensorLike) -> Tensor:
    """Returns the inner product of this vector and the vector `other`."""
    _check_vectors("dot", self, vector := _as_tensor(other))
    return self.matmul(vector)


def _outer(self: Tensor, other: TensorLike) -> Tensor:
    """Returns the products of all pairs of this vector's elements and those of `other`."""
    _check_vectors("outer", self, vector := _as_tensor(other))
    return self.unsqueeze(1) * vector.unsqueeze(0)


def _zero_(self: Tensor) -> Tensor:
    """Sets every element to 0, and returns the tensor."""
    return self.fill_(0)


def _clamp_(self: Tensor, min: float | None = None, max: float | None = None) -> Tensor:
    """Cuts the elements to [`min`, `max`] in place, and returns the tensor."""
    return self.copy_((self.clone() if self.requires_grad else self).clamp(min, max))


def _cpu(self: Tensor) -> Tensor:
    """Returns `to("cpu")`."""
    return self.to("cpu")


def _float(self: Tensor) -> Tensor:
    """Returns the elements as a float32 Tensor, which may be this one."""
    return _as_tensor(self)


def _long(self: Tensor) -> IndexTensor:
    """Returns the elements as an IndexTensor, rounded toward zero."""
    return self if isinstance(self, IndexTensor) else IndexTensor(_as_tensor(self).trunc())


def _pow(self: Tensor, exponent: Tensor | float) -> Tensor:
    """Returns `self ** exponent`."""
    return self**exponent


def _eq(self: IndexTensor, other: Any) -> Any:
    """Returns `self == other`."""
    return self == other


def _only_element(x: Any, function: str) -> Any:
    if any(side != 1 for side in x.shape):
        raise TypeError(
            f"[{function}] got the shape {x.shape}, expected one element. For several, take the "
            "numbers of `x.tolist()`"
        )
    return bool(x.all()) if isinstance(x, Mask) else x.item()


def _item(self: Mask) -> bool:
    """Returns the only element."""
    return bool(_only_element(self, "item"))


def _format(self: Tensor, specification: str) -> str:
    return format(_only_element(self, "format"), specification) if specification else str(self)


def _str(self: Tensor) -> str:
    """A tensor without dimensions prints as its number."""
    if self.ndim > 0:
        return repr(self)
    if not isinstance(self, Tensor):
        return str(self.item())
    return str(float(Tensor.__repr__(self)[len("Tensor(") : -1].partition(",")[0]))


def _round(self: Tensor, digits: int | None = None) -> Any:
    return builtins.round(_only_element(self, "round"), digits)


def _by_floats(name: str) -> Callable[[Any, Any], Any]:
    """Returns an operator of indices or masks that converts them to a Tensor first."""

    def method(self: IndexTensor | Mask, other: Any) -> Any:
        is_number = isinstance(other, int | float) and type(other).__module__ != "numpy"
        if not is_number and not isinstance(other, IndexTensor):
            return NotImplemented  # an array or a Tensor computes the result itself
        return getattr(self.to_tensor(), name)(other)

    return method


def _exactly(name: str) -> Callable[[Any, Any], Any]:
    """Returns a sum, difference or product of indices that refuses to round integers."""
    by_floats = _by_floats(name)

    def method(self: IndexTensor, other: Any) -> Any:
        result = by_floats(self, other)
        if result is NotImplemented or isinstance(other, float):
            return result

        # The conversion checks the range, and unlike a comparison it can be recorded.
        try:
            IndexTensor(result.abs() + 2)
            if isinstance(other, int):
                IndexTensor([int(other)]).to_tensor()
        except InvalidArgument:
            raise InvalidArgument(
                "[IndexTensor] its arithmetic is in float32, which rounds integers from 2^24 on: "
                "use NumPy for such numbers, or call float() first to accept the rounding"
            ) from None
        return result

    return method


def install() -> None:
    """Adds the members to the core's classes."""
    shared = {"size": property(_size), "numel": _numel, "float": _float, "long": _long}
    shared |= {"dim": _dim, "ravel": _ravel}
    shared |= {"__format__": _format, "__round__": _round, "__str__": _str}
    signs = ["add", "radd", "sub", "rsub", "mul", "rmul", "truediv", "rtruediv"]
    arithmetic = {f"__{name}__": _by_floats(f"__{name}__") for name in signs}
    exact = {f"__{name}__": _exactly(f"__{name}__") for name in signs if "div" not in name}
    orderings = {f"__{name}__": _by_floats(f"__{name}__") for name in ("lt", "le", "gt", "ge")}
    of_floats = {"pow": _pow, "dot": _dot, "outer": _outer, "zero_": _zero_, "clamp_": _clamp_}
    members: dict[type, dict[str, Any]] = {
        Tensor: {**shared, **of_floats, "cpu": _cpu, "__pos__": _float},
        IndexTensor: {**shared, **arithmetic, **exact, **orderings, "cpu": _cpu, "eq": _eq},
        Mask: {**shared, **arithmetic, "item": _item},
        Linear: {
            "in_features": property(lambda x: x.weight.rows, doc="The width of the inputs."),
            "out_features": property(lambda x: x.weight.cols, doc="The width of the outputs."),
        },
    }
    for owner, own in members.items():
        for name, member in own.items():
            setattr(owner, name, member)
