"""PyTorch's names for what means the same here. `_advice.py` has those whose meaning would differ.

Each is a thin layer over the core, so a model that uses it can be recorded like any other.
"""

from __future__ import annotations

import builtins
import functools
import math

from . import _core
from ._array_functions import array_function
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
    Module,
    OutOfRange,
    Tensor,
)
from ._flags import check_flags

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


def _shape_in(size: Sequence[Any]) -> Sequence[Any]:
    return size[0] if len(size) == 1 and isinstance(size[0], tuple | list) else size


def _filled(function: str, size: Sequence[Any], value: float, options: Options) -> Any:
    if not options:
        return _native._filled(_shape_in(size), value)
    dtype = options.get("dtype")
    if getattr(dtype, "__name__", dtype) == "bool":
        return _native._filled(_shape_in(size), value, device=options.get("device")) != 0
    if _asks_for_integers(options):
        return IndexTensor(_native._filled(_shape_in(size), value, device=options.get("device")))
    return _native._filled(_shape_in(size), value, **_checked(function, options))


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


def FloatTensor(data: TensorLike) -> Tensor:
    """Returns `tensor(data)` for a list or an array `data`."""
    made: Tensor = tensor(_values_not_size("FloatTensor", data))
    return made


def LongTensor(data: TensorLike) -> IndexTensor:
    """Returns `tensor(data, dtype=st.long)` for a list or an array `data`."""
    return IndexTensor(_values_not_size("LongTensor", data))


def _values_not_size(function: str, data: Any) -> Any:
    if isinstance(data, int):  # PyTorch would return that many undefined elements
        raise InvalidArgument(f"[{function}] data: got {data}, expected values. Use `st.zeros`")
    return data


def from_numpy(array: TensorLike) -> Tensor:
    """Returns `Tensor.from_array(array)`, which shares a float32 array and copies any other."""
    return Tensor.from_array(array)


def zeros(*size: int | Sequence[int], **options: Unpack[Options]) -> Tensor:
    """Returns zeros. `size` is the length of each axis, or a tuple of them."""
    made: Tensor = _filled("zeros", size, 0.0, options)
    return made


def ones(*size: int | Sequence[int], **options: Unpack[Options]) -> Tensor:
    """Returns ones, with the arguments of `zeros`."""
    made: Tensor = _filled("ones", size, 1.0, options)
    return made


def rand(*size: int | Sequence[int], **options: Unpack[Options]) -> Tensor:
    """Returns uniform random numbers from [0, 1), with the arguments of `zeros`."""
    made: Tensor = _native._rand(_shape_in(size), **_checked("rand", options))
    return made


def randn(*size: int | Sequence[int], **options: Unpack[Options]) -> Tensor:
    """Returns standard normal random numbers, with the arguments of `zeros`."""
    made: Tensor = _native._randn(_shape_in(size), **_checked("randn", options))
    return made


def full(size: Sequence[int], fill_value: float, **options: Unpack[Options]) -> Tensor:
    """Returns `fill_value` in every element of the shape `size`."""
    made: Tensor = _filled("full", [size], fill_value, options)
    return made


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
    made: IndexTensor = _native._randint(*given, seed=seed, device=device)
    return made


def randperm(n: int, *, seed: int | None = None, device: str | None = None) -> IndexTensor:
    """Returns the integers below `n` in a random order. `seed` and `device` are as in `randint`."""
    made: IndexTensor = _native._randperm(n, seed=seed, device=device)
    return made


def eye(n: int, m: int | None = None, **options: Unpack[Options]) -> Tensor:
    """Returns the identity matrix of `n` rows and `m` columns, which are `n` by default."""
    return Tensor.eye(n, m, **_checked("eye", options))


def zeros_like(input: Tensor) -> Tensor:
    """Returns zeros with the shape and the device of `input`."""
    return zeros(input.shape, device=input.device)


def ones_like(input: Tensor) -> Tensor:
    """Returns ones with the shape and the device of `input`."""
    return ones(input.shape, device=input.device)


def randn_like(input: Tensor) -> Tensor:
    """Returns standard normal random numbers with the shape and the device of `input`."""
    return randn(input.shape, device=input.device)


def _of_one_kind(name: str, parts: Sequence[Any]) -> tuple[str, list[Any]]:
    """Converts parts, and names the function that joins them. Indices stay indices, and masks stay
    masks, if all parts are of that kind."""
    if all(isinstance(x, Mask | bool) for x in parts):
        return f"_masks{name}", [x if isinstance(x, Mask) else _as_tensor(x) > 0 for x in parts]
    if all(isinstance(x, IndexTensor | int) for x in parts):
        indices = [x if isinstance(x, IndexTensor) else IndexTensor(int(x)) for x in parts]
        return f"_indices{name}", indices
    return name, [_as_tensor(x) for x in parts]


def _joined(name: str, parts: Any, dim: int) -> Any:
    parts = parts if isinstance(parts, (list, tuple)) else [*parts]
    for part in parts:
        if type(part) is not Tensor:
            name, parts = _of_one_kind(name, parts)
            break
    return getattr(_native, name)(parts, dim)


def cat(tensors: Sequence[TensorLike], dim: int = 0) -> Any:
    """Joins `tensors` along their axis `dim`. Their other axes must agree."""
    return _joined("_cat", tensors, dim)


def stack(tensors: Sequence[TensorLike | float], dim: int = 0) -> Any:
    """Joins `tensors` of one shape along a new axis `dim`."""
    return _joined("_stack", tensors, dim)


# Methods of Tensor as functions.


def _as_tensor(x: Any) -> Tensor:
    if isinstance(x, Tensor):
        return x
    if isinstance(x, Mask | IndexTensor):
        return x.to_tensor()
    return Tensor(float(x) if isinstance(x, int) else x)


def _function(name: str, keeps_type: bool = False) -> Callable[..., Any]:
    def function(input: TensorLike, *args: Any, **kwargs: Any) -> Any:
        is_own = keeps_type and isinstance(input, IndexTensor | Mask) and hasattr(input, name)
        return getattr(input if is_own else _as_tensor(input), name)(*args, **kwargs)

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
    reshape = Tensor.reshape
    squeeze = Tensor.squeeze
    unsqueeze = Tensor.unsqueeze
    transpose = Tensor.transpose
    permute = Tensor.permute
    flip = Tensor.flip
    split = Tensor.split
    chunk = Tensor.chunk
    unbind = Tensor.unbind
    tril = Tensor.tril
    triu = Tensor.triu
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
    _of_any = functools.partial(_function, keeps_type=True)
    reshape, squeeze, unsqueeze = map(_of_any, ("reshape", "squeeze", "unsqueeze"))
    transpose, permute, flip = map(_of_any, ("transpose", "permute", "flip"))
    split, chunk, unbind = map(_of_any, ("split", "chunk", "unbind"))
    tril, triu = map(_of_any, ("tril", "triu"))


def flatten(input: Dense, start_dim: int = 0, end_dim: int = -1) -> Dense:
    """Returns `input.flatten(start_dim, end_dim)`."""
    return input.flatten(start_dim, end_dim)


def bmm(input: TensorLike, mat2: TensorLike) -> Tensor:
    """Returns `input @ mat2` for two batches of equally many matrices."""
    a, b = _as_tensor(input), _as_tensor(mat2)
    if a.ndim != 3 or b.ndim != 3 or a.shape[0] != b.shape[0]:
        raise InvalidArgument(
            f"[bmm] got the shapes {a.shape} and {b.shape}, expected (B, n, k) and (B, k, m). "
            "`a @ b` broadcasts other shapes"
        )
    return a.matmul(b)


def pad(
    input: TensorLike, pad: Sequence[int], mode: str = "constant", value: float | None = None
) -> Tensor:
    """Surrounds `input` with `value`, which is 0 by default. The only `mode` is "constant".

    `pad` has the widths before and after the last axis, then those of the axis before it, and so
    on. A negative width removes elements.
    """
    if mode != "constant":
        raise InvalidArgument(
            f"[pad] mode: got {mode!r}, expected 'constant'. To reflect or repeat the border, join "
            "slices with `st.cat`"
        )
    padded: Tensor = _native._pad(_as_tensor(input), pad, 0.0 if value is None else value)
    return padded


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
    """Returns `reshape(-1)`."""
    return self.reshape(-1)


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


def _topk(self: Tensor, k: int, dim: int = -1, largest: bool = True, sorted: bool = True) -> Any:
    """Returns `st.topk(self, k, dim=dim, sorted=sorted)`, or `st.bottomk` unless `largest`."""
    check_flags(_topk, largest=largest)
    return (_core.topk if largest else _core.bottomk)(self, k, dim=dim, sorted=sorted)


def _zero_(self: Tensor) -> Tensor:
    """Sets every element to 0, and returns the tensor."""
    return self.fill_(0)


def _clamp_(self: Tensor, min: float | None = None, max: float | None = None) -> Tensor:
    """Cuts the elements to [`min`, `max`] in place, and returns the tensor."""
    return self.copy_(_native._present(self).clamp(min, max))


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
        is_number = isinstance(other, (int, float)) and type(other).__module__ != "numpy"
        if not is_number and not isinstance(other, IndexTensor):
            return NotImplemented  # an array or a Tensor computes the result itself
        return getattr(self.to_tensor(), name)(other)

    return method


def _ordering(name: str) -> Callable[[Any, Any], Any]:
    """Returns a comparison of indices. They are at most 2^24, to which a larger int might round."""
    by_floats = _by_floats(name)

    def method(self: IndexTensor, other: Any) -> Any:
        is_beyond = type(other) is int and builtins.abs(other) > 2**24
        return by_floats(self, (2**25 if other > 0 else -(2**25)) if is_beyond else other)

    return method


def _exactly(name: str) -> Callable[[Any, Any], Any]:
    """Returns a sum, difference or product of indices that refuses to round integers."""
    by_floats = _by_floats(name)

    def method(self: IndexTensor, other: Any) -> Any:
        result = by_floats(self, other)
        if result is NotImplemented or isinstance(other, float):
            return result
        own = _native._magnitude(self)
        theirs = builtins.abs(other) if isinstance(other, int) else _native._magnitude(other)
        if ((own + 1) * theirs if "mul" in name else own + theirs) < 2**24 - 2:
            return result

        # The conversion checks the range, and unlike a comparison it can be recorded.
        try:
            IndexTensor(result.abs() + 2)
            if isinstance(other, int) and builtins.abs(other) > 2**24:
                IndexTensor([int(other)]).to_tensor()
        except InvalidArgument:
            raise InvalidArgument(
                "[IndexTensor] its arithmetic is in float32, which rounds integers from 2^24 on: "
                "use NumPy for such numbers, or call float() first to accept the rounding"
            ) from None
        return result

    return method


def _normal_(self: Tensor, mean: float = 0.0, std: float = 1.0) -> Tensor:
    """Fills the tensor with normal random numbers of this `mean` and `std`, and returns it."""
    return self.copy_(mean + std * randn_like(self))


def _uniform_(self: Tensor, a: float = 0.0, b: float = 1.0) -> Tensor:
    """Fills the tensor with uniform random numbers between `a` and `b`, and returns it."""
    return self.copy_(a + (b - a) * rand(self.shape, device=self.device))


def _apply(self: Module, fn: Callable[[Module], object]) -> Module:
    """Calls `fn` with each module below this one and then with this one, which it returns."""
    for child in self.children():
        _apply(child, fn)
    fn(self)
    return self


def _recurrent_part(self: Module, name: str) -> Any:
    """Returns a part such as `ih_l0`, or a parameter by PyTorch's name, such as `weight_ih_l0`."""
    parts = dict(_native._members(self))
    kind, _, part = name.partition("_")
    if kind in ("weight", "bias") and part in parts:
        return getattr(parts[part], kind)
    if name not in parts:
        raise AttributeError(f"'{type(self).__name__}' object has no attribute '{name}'")
    return parts[name]


def install() -> None:
    """Adds the members to the core's classes."""
    shared = {"size": property(_size), "numel": _numel, "float": _float, "long": _long}
    shared |= {"dim": _dim, "ravel": _ravel}
    shared |= {"__format__": _format, "__round__": _round, "__str__": _str}
    signs = ["add", "radd", "sub", "rsub", "mul", "rmul", "truediv", "rtruediv"]
    arithmetic = {f"__{name}__": _by_floats(f"__{name}__") for name in signs}
    exact = {f"__{name}__": _exactly(f"__{name}__") for name in signs if "div" not in name}
    orderings = {f"__{name}__": _ordering(f"__{name}__") for name in ("lt", "le", "gt", "ge")}
    of_floats: dict[str, Any] = {
        "pow": _pow,
        "dot": _dot,
        "outer": _outer,
        "zero_": _zero_,
        "clamp_": _clamp_,
    }
    of_floats |= {"normal_": _normal_, "uniform_": _uniform_, "__array_function__": array_function}
    members: dict[type, dict[str, Any]] = {
        Tensor: {**shared, **of_floats, "cpu": _cpu, "topk": _topk, "__pos__": _float},
        IndexTensor: {**shared, **arithmetic, **exact, **orderings, "cpu": _cpu, "eq": _eq},
        Mask: {**shared, **arithmetic, "item": _item},
        Module: {"apply": _apply},
        _core.GRU: {"__getattr__": _recurrent_part},
        _core.LSTM: {"__getattr__": _recurrent_part},
        Linear: {
            "in_features": property(lambda x: x.weight.rows, doc="The width of the inputs."),
            "out_features": property(lambda x: x.weight.cols, doc="The width of the outputs."),
        },
    }
    for owner, own in members.items():
        for name, member in own.items():
            setattr(owner, name, member)
