"""SpiralTorch's native core. Import spiraltorch instead."""

from collections.abc import (
    Callable,
    ItemsView,
    Iterable,
    Iterator,
    Mapping,
    Sequence
)
from typing import Annotated, Any, overload

import numpy
from numpy.typing import NDArray
from typing_extensions import Self

from spiraltorch._copies import (
    _copy_parameter as __deepcopy__,
    _copy_table_model as __copy__,
    _reduce_parameter as __reduce_ex__
)
import spiraltorch._device_name
from spiraltorch._pytorch_names import Size
from spiraltorch._shape import ShapeAttribute
from spiraltorch._table_model import Load
import spiraltorch.hierarchy
import spiraltorch.semantic
import spiraltorch.torch
import spiraltorch.typing
from spiraltorch.typing import HasForward, P, T_co


__version__: str

class Error(Exception):
    """What SpiralTorch raises; `code` names the condition."""
    code: str

class InvalidArgument(Error, ValueError):
    """An argument does not fit."""

class OutOfRange(InvalidArgument, IndexError):
    """An index or name that does not exist."""

class DTypeError(Error, TypeError):
    """Elements that are not real numbers."""

class Unsupported(Error, NotImplementedError):
    """Not available here."""

class DeviceError(Error, RuntimeError):
    """
    A device is absent or lost, or operands are on different GPUs.

    In strict mode, an operand on the CPU beside one on a GPU also raises it.

    If a driver's function failed, the attributes describe that call. Unknown values are None.

    Attributes
    ----------
    call : str or None
        The function, such as 'wgpuCommandEncoderFinish'.
    status : int or None
        The code that it returned.
    status_name : str or None
        The name of that code, such as 'WGPUErrorType_Validation'.
    device : str or None
        The device, such as 'wgpu:1'.
    """
    call: str | None
    status: int | None
    status_name: str | None
    device: str | None

class PlanDeviceMismatch(DeviceError):
    """A plan is simulated, or made for another device or other capabilities."""

class OutOfMemory(Error, MemoryError):
    """An allocation was refused."""

class IoError(Error, OSError):
    """A file cannot be read or written, or is malformed."""

class FormatError(IoError, InvalidArgument):
    """Malformed content of a file."""

class FileNotFound(IoError, FileNotFoundError):
    """A file or folder does not exist."""

def backends() -> list[str]:
    """Names of the back ends this build contains."""

def manual_seed(seed: int) -> None:
    """Resets the process-wide random numbers to `seed`, 0 <= seed < 2**64."""

def rng_state() -> tuple[int, int]:
    """(seed, next block) of the process-wide random numbers."""

def set_rng_state(state: tuple[int, int]) -> None:
    """Brings the random numbers where rng_state() was."""

def set_strict(strict: bool) -> None:
    """
    Whether an absent device or kernel is an error instead of the CPU with a warning.

    Strict mode also refuses to copy an operand between the CPU and a GPU, and to copy a
    tensor from a GPU for a NumPy function.
    """

def is_strict() -> bool:
    """Whether an absent device or kernel is an error."""

def allow_tf32(allowed: bool) -> None:
    """
    Whether large matrix products on NVIDIA GPUs may round their factors to TF32.

    They are several times as fast then, and accurate to about three digits. It is off at first.
    """

def is_tf32_allowed() -> bool:
    """What allow_tf32 has set."""

def num_threads() -> int:
    """Host threads that computations use."""

def set_num_threads(count: int) -> None:
    """Sets the number of host threads, 1 to 1024."""

def is_grad_enabled() -> bool:
    """Whether operations on tracked tensors are recorded."""

class CallProgress:
    """The progress of a long call."""

    @property
    def call(self) -> str:
        """The name of the call, such as 'evaluate'."""

    @property
    def done(self) -> int:
        """The number of finished parts."""

    @property
    def total(self) -> int:
        """The number of parts; 0 if it is unknown."""

    @property
    def seconds(self) -> float:
        """Seconds since the call began."""

    @property
    def seconds_left(self) -> float | None:
        """The estimated remaining seconds, or None."""

    def __repr__(self) -> str: ...

class ProgressScope:
    """
    Within `with`, `report` is called every `every` seconds with the CallProgress of this thread's long call. An exception from `report` ends the call.

        with ProgressScope(lambda p: print(p.call, p.done, p.total)):
            embedding.evaluate(tree)
    """

    def __init__(self, report: Callable[[CallProgress], Any], every: float = 0.1) -> None: ...

    def __enter__(self) -> ProgressScope:
        """Starts reporting the progress of this thread's calls."""

    def __exit__(self, *args: Any) -> None:
        """Restores the outer scope, if there is one."""

def describe_device(device: str | None = None) -> dict[str, Any]:
    """
    The properties of a device and of its run-time libraries, as a dict; where it is absent,
    the numbers to plan with and the reason in "error". None means "auto". Never warns.

    >>> describe_device("cpu")["available"]
    True
    """

def free_unused_memory(device: str = 'cpu') -> None:
    """Gives back the memory that a device keeps for its next tensors."""

def host_detours(device: str | None = None) -> int:
    """
    How many operations went over the host so far because the device lacks a kernel for them.
    The first of each kind warns. None means "auto".

    >>> host_detours("cpu")
    0
    """

def devices() -> list[dict[str, Any]]:
    """Descriptions of the devices that are available here."""

def hip_probe() -> dict[str, Any]:
    """
    Whether HIP is here: the devices its runtime reports, else what the environment hints at.
    Hints never make HIP executable.
    """

class Tensor:
    """
    A float32 number, vector or matrix with automatic differentiation.

    `Tensor(data)` converts a number, a list or an array. `Tensor(rows, cols)` is a matrix of zeros, and
    `Tensor(rows, cols, data)` copies a flat sequence. Each row of a matrix is a point or a sample.
    Shapes follow NumPy, except that a vector (n,) beside a column (n, 1) is refused.

    Parameters
    ----------
    rows, cols : int
        The shape. Both must be positive, although a selection may be empty.
    data : sequence or array, optional
        With a shape, rows * cols numbers in row-major order. Without one, a number, a list, or an
        array that supports DLPack, the buffer protocol or NumPy's array interface. The masked elements
        of a masked array become NaN.
    copy : bool, optional
        By default a writable, aligned, C-contiguous float32 array is shared, and any other is copied.
        True always copies, and False raises an error instead of copying.
    requires_grad : bool, default False
        Whether operations on the tensor are recorded, so that `backward()` fills its `grad`.
    device : str, optional
        By default the device of the innermost `with session:` block, or else the CPU.

    Attributes
    ----------
    shape : tuple of int
        (), (n,) or (rows, cols). `shape()` returns the same.
    grad : Tensor or None
        The sum of the gradients of all backward passes since `zero_grad()`.
    T : Tensor
        A transposed copy.

    Notes
    -----
    Slices, `T` and `reshape` behave as copies, so write `x[0, 0] = 7`; `x[0][0] = 7` is refused.
    `clone()` copies a tensor, whereas `copy.copy` shares its memory.

    With `dim`, `max` and `min` return values and indices, and with NumPy's `axis` only values. They
    give the gradient to the first of equal elements, whereas `amax` and `amin` share it. The sum and
    the norm of an empty tensor are 0, and its mean is NaN.

    An element `x[i, j]` is a float, unless it is tracked. Use `x[i, j].item()` for logging.

    Examples
    --------
    >>> import spiraltorch as st
    >>> x = st.Tensor(2, 2, [1.0, 2.0, 3.0, 4.0], requires_grad=True)
    >>> (x * x).sum().backward()
    >>> x.grad.tolist()
    [[2.0, 4.0], [6.0, 8.0]]
    """

    @overload
    def __init__(self, rows: int, cols: int, data: spiraltorch.typing.Numbers | None = None, *, requires_grad: bool = False, device: str | None = None) -> None:
        """
        Zeros, or rows·cols numbers in row-major order from a sequence or buffer (copied).
        """

    @overload
    def __init__(self, data: spiraltorch.typing.ArrayLike, *, copy: bool | None = None, requires_grad: bool = False, device: str | None = None) -> None:
        """An array or nested lists, as from_array has it."""

    @staticmethod
    def zeros(rows: int, cols: int, *, requires_grad: bool = False, device: str | None = None) -> Tensor:
        """Zeros."""

    @staticmethod
    def ones(rows: int, cols: int, *, requires_grad: bool = False, device: str | None = None) -> Tensor:
        """Ones."""

    @staticmethod
    def full(rows: int, cols: int, value: float, *, requires_grad: bool = False, device: str | None = None) -> Tensor:
        """One value everywhere."""

    @staticmethod
    def eye(n: int, cols: int | None = None, *, requires_grad: bool = False, device: str | None = None) -> Tensor:
        """Ones on the diagonal of an (n, cols) tensor; cols defaults to n."""

    @staticmethod
    def rand(rows: int, cols: int, seed: int | None = None, *, requires_grad: bool = False, device: str | None = None) -> Tensor:
        """Uniform on [0, 1); without a seed from the process-wide generator."""

    @staticmethod
    def randn(rows: int, cols: int, seed: int | None = None, *, requires_grad: bool = False, device: str | None = None) -> Tensor:
        """Standard normal; without a seed from the process-wide generator."""

    @staticmethod
    def from_rows(rows: spiraltorch.typing.Rows, *, requires_grad: bool = False, device: str | None = None) -> Tensor:
        """A sequence of equally long sequences of numbers."""

    @staticmethod
    def from_array(obj: spiraltorch.typing.ArrayLike, copy: bool | None = None, *, requires_grad: bool = False, device: str | None = None) -> Tensor:
        """
        An array by DLPack, array interface or buffer protocol, or a sequence. Aligned, C-contiguous, writable float32 is shared; copy=True always copies, copy=False never. An array on a CUDA or HIP device stays there unless `device` is given.
        """

    @staticmethod
    def from_dlpack(obj: spiraltorch.typing.SupportsDLPack) -> Tensor:
        """The same from an object with __dlpack__."""

    @staticmethod
    def cat_rows(tensors: Sequence[spiraltorch.typing.TensorLike]) -> Tensor:
        """Tensors below each other."""

    @staticmethod
    def cat_cols(tensors: Sequence[spiraltorch.typing.TensorLike]) -> Tensor:
        """Tensors beside each other."""

    @property
    def device(self) -> str:
        """Where the tensor lives."""

    def data(self) -> list[float]:
        """Flat row-major list."""

    def tolist(self) -> Any:
        """Nested lists, or a number without axes."""

    def item(self) -> float:
        """The only element."""

    def __float__(self) -> float: ...

    def __int__(self) -> int: ...

    def __bool__(self) -> bool: ...

    def __contains__(self, element: object | None) -> bool:
        """Whether any element equals a number."""

    def sum_axis0(self) -> list[float]:
        """Column sums as a list."""

    def squared_l2_norm(self) -> float:
        """Sum of squares as a number."""

    def allclose(self, other: spiraltorch.typing.TensorLike, rtol: float = 1e-05, atol: float = 1e-08, equal_nan: bool = False) -> bool:
        """Whether all |a - b| <= atol + rtol·|b|."""

    def project_to_poincare(self, curvature: float) -> Tensor:
        """Row-wise exponential map at the origin of the ball."""

    def hyperbolic_distance(self, other: spiraltorch.typing.TensorLike, curvature: float) -> float:
        """Distance in the product of balls, one a row."""

    def clone(self) -> Tensor:
        """A copy with its own storage."""

    def detach(self) -> Tensor:
        """The same storage, not tracked."""

    def to(self, device: str) -> Tensor:
        """The tensor itself if it is there already, else a copy on the device."""

    @overload
    def reshape(self, rows: int, cols: int) -> Tensor:
        """The elements as a matrix of `rows` and `cols`; -1 for one infers it."""

    @overload
    def reshape(self, *shape: int | Sequence[int]) -> Tensor:
        """
        The elements in another `shape`, as in `x.reshape(2, -1, 4)`; -1 infers a length.
        """

    def view(self, *shape: int | Sequence[int]) -> Tensor:
        """
        The elements in another `shape`, as in `x.reshape(2, -1, 4)`; -1 infers a length.
        """

    def flatten(self, start_dim: int = 0, end_dim: int = -1) -> Tensor:
        """Joins the axes from `start_dim` to `end_dim`. The result is read-only."""

    def squeeze(self, dim: int | Sequence[int] | None = None) -> Tensor:
        """Removes the axes `dim`, or by default all, whose length is 1."""

    def unsqueeze(self, dim: int) -> Tensor:
        """Inserts an axis of length 1 at `dim`."""

    def contiguous(self) -> Self:
        """
        The same elements, of which a write reaches no origin. All tensors are contiguous.
        """

    @property
    def T(self) -> Tensor:
        """The transposed matrix."""

    @overload
    def transpose(self, axes: Sequence[int] | None = None) -> Tensor:
        """The transposed matrix. As in NumPy, a tuple of `axes` permutes."""

    @overload
    def transpose(self, dim0: int, dim1: int) -> Tensor:
        """Exchanges the axes `dim0` and `dim1`."""

    def permute(self, *dims: int | Sequence[int]) -> Tensor:
        """Reorders the axes: axis i of the result is axis `dims[i]`."""

    def flip(self, *dims: int | Sequence[int]) -> Tensor:
        """A copy in reverse order along the axes `dims`."""

    def expand(self, *shape: int | Sequence[int]) -> Tensor:
        """
        Broadcasts to a `shape`, in which -1 keeps a length. The result is read-only.
        """

    def repeat(self, *counts: int | Sequence[int]) -> Tensor:
        """
        Tiles the whole `counts` times along each axis, as PyTorch's `repeat` and NumPy's `tile`.
        """

    @overload
    def split(self, split_size: int, dim: int = 0) -> tuple[Tensor, ...]:
        """
        Cuts the axis `dim` into parts of the length `split_size`. The last may be shorter.
        """

    @overload
    def split(self, split_size: Sequence[int], dim: int = 0) -> tuple[Tensor, ...]:
        """Cuts the axis `dim` into parts of the lengths that `split_size` lists."""

    def chunk(self, chunks: int, dim: int = 0) -> tuple[Tensor, ...]:
        """Cuts the axis `dim` into at most `chunks` parts of equal length."""

    def unbind(self, dim: int = 0) -> tuple[Tensor, ...]:
        """The part at each position of the axis `dim`, without that axis."""

    def tril(self, diagonal: int = 0) -> Tensor:
        """
        Keeps what lies on and below a `diagonal` of the last two axes. The rest becomes 0.
        """

    def triu(self, diagonal: int = 0) -> Tensor:
        """
        Keeps what lies on and above a `diagonal` of the last two axes. The rest becomes 0.
        """

    def add(self, other: spiraltorch.typing.TensorLike | float) -> Tensor:
        """Elementwise sum with a tensor or a number."""

    def sub(self, other: spiraltorch.typing.TensorLike | float) -> Tensor:
        """Elementwise difference."""

    def hadamard(self, other: spiraltorch.typing.TensorLike | float) -> Tensor:
        """Elementwise product."""

    def maximum(self, other: spiraltorch.typing.TensorLike | float) -> Tensor:
        """Elementwise maximum; equal elements share the gradient."""

    def minimum(self, other: spiraltorch.typing.TensorLike | float) -> Tensor:
        """Elementwise minimum; equal elements share the gradient."""

    def atan2(self, other: spiraltorch.typing.TensorLike | float) -> Tensor:
        """The angle of each point (other, self), in radians."""

    def scale(self, value: Tensor | float) -> Tensor:
        """Every element times a number."""

    def matmul(self, other: spiraltorch.typing.TensorLike) -> Tensor:
        """The matrix product, with NumPy's rules for vectors and batches."""

    def exp(self) -> Tensor:
        """Elementwise exponential."""

    def log(self) -> Tensor:
        """Elementwise natural logarithm."""

    def tanh(self) -> Tensor:
        """Elementwise hyperbolic tangent."""

    def sin(self) -> Tensor:
        """Elementwise sine."""

    def cos(self) -> Tensor:
        """Elementwise cosine."""

    def sigmoid(self) -> Tensor:
        """Elementwise logistic function."""

    def relu(self) -> Tensor:
        """Elementwise max(x, 0)."""

    def sqrt(self) -> Tensor:
        """Elementwise square root."""

    def abs(self) -> Tensor:
        """Elementwise absolute value."""

    def clamp(self, min: float | None = None, max: float | None = None) -> Tensor:
        """Elements cut to [min, max]."""

    def sinh(self) -> Tensor:
        """Elementwise hyperbolic sine."""

    def cosh(self) -> Tensor:
        """Elementwise hyperbolic cosine."""

    def asinh(self) -> Tensor:
        """Elementwise inverse hyperbolic sine."""

    def acosh(self) -> Tensor:
        """Elementwise inverse hyperbolic cosine; NaN below 1."""

    def atanh(self) -> Tensor:
        """Elementwise inverse hyperbolic tangent; NaN outside [-1, 1]."""

    def asin(self) -> Tensor:
        """Elementwise arcsine; NaN outside [-1, 1]."""

    def acos(self) -> Tensor:
        """Elementwise arccosine; NaN outside [-1, 1]."""

    def log1p(self) -> Tensor:
        """Elementwise log(1 + x), accurate near 0."""

    def expm1(self) -> Tensor:
        """Elementwise exp(x) - 1, accurate near 0."""

    def softplus(self) -> Tensor:
        """Elementwise log(1 + exp(x)), without overflow."""

    def leaky_relu(self, negative_slope: float = 0.01) -> Tensor:
        """x where x > 0, and negative_slope·x elsewhere."""

    def floor(self) -> Tensor:
        """Rounds each element down."""

    def ceil(self) -> Tensor:
        """Rounds each element up."""

    def round(self) -> Tensor:
        """
        Rounds each element to the nearest integer, and a half to the even one.
        """

    def trunc(self) -> Tensor:
        """Rounds each element toward zero."""

    def __array_ufunc__(self, ufunc: Any, method: str, *inputs: Any, **options: Any) -> Any: ...

    def __add__(self, other: Tensor | float, /) -> Tensor: ...

    def __radd__(self, other: Tensor | float, /) -> Tensor: ...

    def __sub__(self, other: Tensor | float, /) -> Tensor: ...

    def __rsub__(self, other: Tensor | float, /) -> Tensor: ...

    def __mul__(self, other: Tensor | float, /) -> Tensor: ...

    def __rmul__(self, other: Tensor | float, /) -> Tensor: ...

    def __truediv__(self, other: Tensor | float, /) -> Tensor: ...

    def __rtruediv__(self, other: Tensor | float, /) -> Tensor: ...

    def __neg__(self) -> Tensor: ...

    def __abs__(self) -> Tensor: ...

    def __matmul__(self, other: Tensor, /) -> Tensor: ...

    def __rmatmul__(self, other: Tensor, /) -> Tensor: ...

    def __lt__(self, other: Tensor | float, /) -> Mask: ...

    def __le__(self, other: Tensor | float, /) -> Mask: ...

    def __gt__(self, other: Tensor | float, /) -> Mask: ...

    def __ge__(self, other: Tensor | float, /) -> Mask: ...

    def __pow__(self, exponent: Tensor | float) -> Tensor: ...

    def __iadd__(self, other: Tensor | float, /) -> Self: ...

    def __isub__(self, other: Tensor | float, /) -> Self: ...

    def __imul__(self, other: Tensor | float, /) -> Self: ...

    def __itruediv__(self, other: Tensor | float, /) -> Self: ...

    def __ipow__(self, other: Tensor | float, /) -> Self: ...

    def __imatmul__(self, other: Tensor | float, /) -> Self: ...

    def add_(self, other: spiraltorch.typing.TensorLike | float, *, alpha: float = 1.0) -> Self:
        """Adds `alpha` times `other` in place, and returns the tensor."""

    def sub_(self, other: spiraltorch.typing.TensorLike | float, *, alpha: float = 1.0) -> Self:
        """Subtracts `alpha` times `other` in place, and returns the tensor."""

    def mul_(self, other: spiraltorch.typing.TensorLike | float) -> Self:
        """Multiplies by `other` in place, and returns the tensor."""

    def div_(self, other: spiraltorch.typing.TensorLike | float) -> Self:
        """Divides by `other` in place, and returns the tensor."""

    def add_scaled_inplace(self, other: spiraltorch.typing.TensorLike, scale: float) -> None:
        """self += scale·other."""

    def add_row_inplace(self, bias: spiraltorch.typing.Numbers) -> None:
        """Every row += bias, a vector, a (1, cols) tensor or a sequence."""

    def copy_(self, other: spiraltorch.typing.TensorLike) -> Self:
        """Copies the elements of `other`, and returns the tensor."""

    def fill_(self, value: float) -> Self:
        """Sets every element to `value`, and returns the tensor."""

    @property
    def requires_grad(self) -> bool:
        """Whether operations on this tensor are recorded."""

    @requires_grad.setter
    def requires_grad(self, flag: bool) -> None: ...

    def requires_grad_(self, flag: bool = True) -> Tensor:
        """Sets requires_grad; returns the tensor."""

    @property
    def is_leaf(self) -> bool:
        """Whether no recorded operation made this tensor."""

    @property
    def grad(self) -> Tensor | None:
        """Gradient accumulated by backward, or None."""

    @grad.setter
    def grad(self, grad: spiraltorch.typing.TensorLike | None) -> None: ...

    def zero_grad(self) -> None:
        """Sets grad to None."""

    def backward(self, gradient: spiraltorch.typing.TensorLike | None = None, retain_graph: bool = False) -> None:
        """
        Adds the gradient of this tensor into grad of every tracked leaf it came from.
        """

    @overload
    def sum(self, axis: int | Sequence[int] | None = None, *, dim: int | Sequence[int] | None = None, keepdim: bool = False, keepdims: bool = False) -> Tensor:
        """
        The sum of the elements.

        Parameters
        ----------
        axis, dim : int or tuple of int, optional
            The axes to reduce, by either name. By default all elements give one number.
        keepdim, keepdims : bool, default False
            Whether the reduced axes stay, with the length 1.
        """

    @overload
    def sum(self, axis: Any | None = None, *, out: Any | None, **options: Any) -> Any:
        """
        The overload that NumPy's function of the same name calls. `axis`, `out` and the
        other `options` are NumPy's.
        """

    @overload
    def mean(self, axis: int | Sequence[int] | None = None, *, dim: int | Sequence[int] | None = None, keepdim: bool = False, keepdims: bool = False) -> Tensor:
        """
        The mean of the elements.

        Parameters
        ----------
        axis, dim : int or tuple of int, optional
            The axes to reduce, by either name. By default all elements give one number.
        keepdim, keepdims : bool, default False
            Whether the reduced axes stay, with the length 1.
        """

    @overload
    def mean(self, axis: Any | None = None, *, out: Any | None, **options: Any) -> Any:
        """
        The overload that NumPy's function of the same name calls. `axis`, `out` and the
        other `options` are NumPy's.
        """

    @overload
    def max(self, dim: int, *, keepdim: bool = False, keepdims: bool = False) -> spiraltorch.typing.Extrema: ...

    @overload
    def max(self, *, axis: int | None = None, keepdim: bool = False, keepdims: bool = False) -> Tensor:
        """
        The largest element, or NaN if there is one.

        `max(1)` and `max(dim=1)` return values and indices, as in PyTorch, and
        `max(axis=1)` the values.

        Parameters
        ----------
        axis, dim : int or tuple of int, optional
            The axes to reduce, by either name. By default all elements give one number.
        keepdim, keepdims : bool, default False
            Whether the reduced axes stay, with the length 1.
        """

    @overload
    def max(self, axis: Any | None = None, *, out: Any | None, **options: Any) -> Any:
        """
        The overload that NumPy's function of the same name calls. `axis`, `out` and the
        other `options` are NumPy's.
        """

    @overload
    def min(self, dim: int, *, keepdim: bool = False, keepdims: bool = False) -> spiraltorch.typing.Extrema: ...

    @overload
    def min(self, *, axis: int | None = None, keepdim: bool = False, keepdims: bool = False) -> Tensor:
        """
        The smallest element, or NaN if there is one. It is called like `max`.

        Parameters
        ----------
        axis, dim : int or tuple of int, optional
            The axes to reduce, by either name. By default all elements give one number.
        keepdim, keepdims : bool, default False
            Whether the reduced axes stay, with the length 1.
        """

    @overload
    def min(self, axis: Any | None = None, *, out: Any | None, **options: Any) -> Any:
        """
        The overload that NumPy's function of the same name calls. `axis`, `out` and the
        other `options` are NumPy's.
        """

    def amax(self, axis: int | Sequence[int] | None = None, *, dim: int | Sequence[int] | None = None, keepdim: bool = False, keepdims: bool = False) -> Tensor:
        """
        The values of `max`; equal elements share the gradient.

        Parameters
        ----------
        axis, dim : int or tuple of int, optional
            The axes to reduce, by either name. By default all elements give one number.
        keepdim, keepdims : bool, default False
            Whether the reduced axes stay, with the length 1.
        """

    def amin(self, axis: int | Sequence[int] | None = None, *, dim: int | Sequence[int] | None = None, keepdim: bool = False, keepdims: bool = False) -> Tensor:
        """
        The values of `min`; equal elements share the gradient.

        Parameters
        ----------
        axis, dim : int or tuple of int, optional
            The axes to reduce, by either name. By default all elements give one number.
        keepdim, keepdims : bool, default False
            Whether the reduced axes stay, with the length 1.
        """

    @overload
    def norm(self, p: float, /, dim: int | None = None, *, axis: int | None = None, keepdim: bool = False, keepdims: bool = False) -> Tensor: ...

    @overload
    def norm(self, *, p: float = 2.0, dim: int | Sequence[int] | None = None, axis: int | Sequence[int] | None = None, keepdim: bool = False, keepdims: bool = False) -> Tensor:
        """
        The norm of the elements.

        Parameters
        ----------
        axis, dim : int or tuple of int, optional
            The axes to reduce, by either name. By default all elements give one number.
        keepdim, keepdims : bool, default False
            Whether the reduced axes stay, with the length 1.
        p : {2, 1, inf}, default 2
            The order. 2 is the Euclidean norm.
        """

    @overload
    def var(self, axis: int | Sequence[int] | None = None, *, ddof: float = 0.0, dim: int | Sequence[int] | None = None, keepdim: bool = False, keepdims: bool = False) -> Tensor:
        """
        The variance of the elements.

        Parameters
        ----------
        axis, dim : int or tuple of int, optional
            The axes to reduce, by either name. By default all elements give one number.
        keepdim, keepdims : bool, default False
            Whether the reduced axes stay, with the length 1.
        ddof : float, default 0
            The sum of n squares is divided by n - ddof. PyTorch's default is 1.
        """

    @overload
    def var(self, axis: Any | None = None, *, out: Any | None, **options: Any) -> Any:
        """
        The overload that NumPy's function of the same name calls. `axis`, `out` and the
        other `options` are NumPy's.
        """

    @overload
    def std(self, axis: int | Sequence[int] | None = None, *, ddof: float = 0.0, dim: int | Sequence[int] | None = None, keepdim: bool = False, keepdims: bool = False) -> Tensor:
        """
        The standard deviation of the elements.

        Parameters
        ----------
        axis, dim : int or tuple of int, optional
            The axes to reduce, by either name. By default all elements give one number.
        keepdim, keepdims : bool, default False
            Whether the reduced axes stay, with the length 1.
        ddof : float, default 0
            The sum of n squares is divided by n - ddof. PyTorch's default is 1.
        """

    @overload
    def std(self, axis: Any | None = None, *, out: Any | None, **options: Any) -> Any:
        """
        The overload that NumPy's function of the same name calls. `axis`, `out` and the
        other `options` are NumPy's.
        """

    @overload
    def argmax(self, axis: int | Sequence[int] | None = None, *, dim: int | Sequence[int] | None = None, keepdim: bool = False, keepdims: bool = False) -> IndexTensor:
        """
        The position of the first largest element, as an IndexTensor.

        Parameters
        ----------
        axis, dim : int or tuple of int, optional
            The axes to reduce, by either name. By default all elements give one number.
        keepdim, keepdims : bool, default False
            Whether the reduced axes stay, with the length 1.
        """

    @overload
    def argmax(self, axis: Any | None = None, *, out: Any | None, **options: Any) -> Any:
        """
        The overload that NumPy's function of the same name calls. `axis`, `out` and the
        other `options` are NumPy's.
        """

    @overload
    def argmin(self, axis: int | Sequence[int] | None = None, *, dim: int | Sequence[int] | None = None, keepdim: bool = False, keepdims: bool = False) -> IndexTensor:
        """
        The position of the first smallest element, as an IndexTensor.

        Parameters
        ----------
        axis, dim : int or tuple of int, optional
            The axes to reduce, by either name. By default all elements give one number.
        keepdim, keepdims : bool, default False
            Whether the reduced axes stay, with the length 1.
        """

    @overload
    def argmin(self, axis: Any | None = None, *, out: Any | None, **options: Any) -> Any:
        """
        The overload that NumPy's function of the same name calls. `axis`, `out` and the
        other `options` are NumPy's.
        """

    def softmax(self, dim: int | None = None, *, axis: int | None = None) -> Tensor:
        """Softmax along `dim` or `axis`, which is the last one by default."""

    def log_softmax(self, dim: int | None = None, *, axis: int | None = None) -> Tensor:
        """
        Logarithm of the softmax along `dim` or `axis`, which is the last one by default.
        """

    @overload
    def cumsum(self, dim: int | None = None, *, axis: int | None = None) -> Tensor:
        """
        Returns the running sums of the input along an axis.

        Parameters
        ----------
        dim, axis : {0, 1}
            Give one of the two. 0 sums down each column, and 1 or -1 along each row.
        """

    @overload
    def cumsum(self, axis: Any | None = None, *, out: Any | None, **options: Any) -> Any:
        """
        The overload that NumPy's function of the same name calls. `axis`, `out` and the
        other `options` are NumPy's.
        """

    @overload
    def gather(self, dim: int, index: Tensor | spiraltorch.typing.RowNumbers) -> Tensor:
        """
        Returns elements of the input along an axis, as in PyTorch.

        Parameters
        ----------
        dim, axis : {0, 1}
            With 1 or -1 the result is x[i, index[i, j]], and with 0 it is x[index[i, j], j].
        index : IndexTensor, or rows of integers
            It has the shape of the result.
        """

    @overload
    def gather(self, index: Tensor | spiraltorch.typing.RowNumbers, *, axis: int) -> Tensor:
        """
        Gathers the elements at `index` along `axis`, which is NumPy's name for `dim`.
        """

    def multinomial(self, num_samples: int = 1, replacement: bool = False, *, seed: int | None = None) -> IndexTensor:
        """
        Draws columns of each row in proportion to its weights.

        The input holds the weights, which must be finite and not negative. They need not add up to 1.

        Parameters
        ----------
        num_samples : int, default 1
            The number of draws from each row.
        replacement : bool, default False
            Whether a column may be drawn again.
        seed : int, optional
            By default the generator of `manual_seed` is used.

        Returns
        -------
        IndexTensor of shape (rows, num_samples), or (num_samples,) for a vector
            The columns, in the order in which they were drawn.
        """

    def eq(self, other: spiraltorch.typing.TensorLike | float) -> Mask:
        """
        The Mask of the elements that equal `other`, which is a tensor, an array or a
        number.
        """

    def ne(self, other: spiraltorch.typing.TensorLike | float) -> Mask:
        """The Mask of the elements that differ from `other`; see `eq`."""

    def masked_fill(self, mask: Mask | spiraltorch.typing.ListLike[bool], value: Tensor | float) -> Tensor:
        """A copy with `value` where `mask` is true. The mask broadcasts."""

    @overload
    def __getitem__(self, key: int | tuple[int, int]) -> Any: ...

    @overload
    def __getitem__(self, key: spiraltorch.typing.Subscript) -> Tensor: ...

    def __iter__(self) -> Iterator[Any]: ...

    def __setitem__(self, key: spiraltorch.typing.Subscript | None, value: spiraltorch.typing.TensorLike | float) -> None: ...

    def index_select(self, rows: spiraltorch.typing.Indices) -> Tensor:
        """The items of the first axis that the integers `rows` list."""

    def index_add(self, rows: spiraltorch.typing.Indices, source: spiraltorch.typing.TensorLike) -> Tensor:
        """A copy with source[i] added to self[rows[i]], for every i ascending."""

    def __dlpack__(self, **options: Any) -> Any: ...

    def __dlpack_device__(self) -> tuple[int, int]: ...

    @property
    def __array_interface__(self) -> dict[str, Any]: ...

    @property
    def dtype(self) -> spiraltorch.typing.Float32Type:
        """float32, as NumPy has it."""

    @property
    def rows(self) -> int:
        """The number of rows of a matrix."""

    @property
    def cols(self) -> int:
        """The number of columns of a matrix."""

    @ShapeAttribute
    def shape(self) -> tuple[int, ...]:
        """The length of each axis, also as shape()."""

    def __len__(self) -> int: ...

    def __repr__(self) -> str: ...

    @property
    def ndim(self) -> int:
        """The number of axes."""

    def numpy(self) -> spiraltorch.typing.Float32Array:
        """
        A NumPy array that shares the memory, read-only if the tensor is tracked or a selection; a copy if it is on a GPU.
        """

    def __array__(self, dtype: Any = None, copy: Any = None) -> spiraltorch.typing.Float32Array: ...

    def save(self, path: spiraltorch.typing.AnyPath) -> None:
        """
        Writes a safetensors file that holds the elements as 'tensor', replaced whole or not at all.
        """

    @staticmethod
    def load(path: spiraltorch.typing.AnyPath) -> Tensor:
        """
        The tensor of such a file, or of any that holds one tensor; other number types are rounded to float32.
        """

    def __getstate__(self) -> tuple[Any, ...]: ...

    @overload
    def __setstate__(self, arg: tuple[int, int, bytes, bool], /) -> None: ...

    @overload
    def __setstate__(self, arg: tuple[tuple[int, int, bytes, bool], int | Sequence[int]], /) -> None: ...

    def __copy__(self) -> Tensor: ...

    def __deepcopy__(self, memo: dict[int, Any]) -> Tensor: ...

    def __eq__(self, other: object, /) -> Mask: ...  # type: ignore[override]

    def __ne__(self, other: object, /) -> Mask: ...  # type: ignore[override]

    def __hash__(self) -> int: ...

    @property
    def size(self) -> Size:
        """The number of elements. `size()` is the shape, and `size(dim)` one of its sides."""

    def numel(self) -> int:
        """Returns the number of elements."""

    def dim(self) -> int:
        """Returns `ndim`."""

    def ravel(self) -> Tensor:
        """Returns `reshape(-1)`."""

    def dot(self, other: spiraltorch.typing.TensorLike) -> Tensor:
        """Returns the inner product of this vector and the vector `other`."""

    def outer(self, other: spiraltorch.typing.TensorLike) -> Tensor:
        """Returns the products of all pairs of this vector's elements and those of `other`."""

    def zero_(self) -> Tensor:
        """Sets every element to 0, and returns the tensor."""

    def normal_(self, mean: float = 0.0, std: float = 1.0) -> Tensor:
        """Fills the tensor with normal random numbers of this `mean` and `std`, and returns it."""

    def uniform_(self, a: float = 0.0, b: float = 1.0) -> Tensor:
        """Fills the tensor with uniform random numbers between `a` and `b`, and returns it."""

    def __array_function__(self, function: Any, types: Any, arguments: Any, options: Any, /) -> Any: ...

    def topk(self, k: int, dim: int = -1, largest: bool = True, sorted: bool = True) -> RankResult:
        """Returns `st.topk(self, k, dim=dim, sorted=sorted)`, or `st.bottomk` unless `largest`."""

    def clamp_(self, min: float | None = None, max: float | None = None) -> Tensor:
        """Cuts the elements to [`min`, `max`] in place, and returns the tensor."""

    def long(self) -> IndexTensor:
        """Returns the elements as an IndexTensor, rounded toward zero."""

    def __round__(self, digits: int | None = None) -> Any: ...

    def cpu(self) -> Tensor:
        """Returns `to("cpu")`."""

    def pow(self, exponent: Tensor | float) -> Tensor:
        """Returns `self ** exponent`."""

    def __pos__(self) -> Tensor: ...

    def float(self) -> Tensor:
        """Returns the elements as a float32 Tensor, which may be this one."""

class Mask:
    """
    Truth values with up to six axes, the result of comparing tensors.

    >>> x = Tensor(1, 3, [1.0, -2.0, 3.0])
    >>> x[x > 0].tolist()
    [1.0, 3.0]
    """

    @property
    def dtype(self) -> spiraltorch.typing.BoolType:
        """The NumPy dtype bool."""

    @overload
    def any(self) -> bool:
        """Whether any element is true."""

    @overload
    def any(self, axis: int | Sequence[int] | None = None, *, dim: int | Sequence[int] | None = None, keepdim: bool = False, keepdims: bool = False) -> Mask:
        """The same along `axis` or `dim`, which `keepdim` or `keepdims` keeps."""

    @overload
    def any(self, axis: Any | None = None, *, out: Any | None, **options: Any) -> Any:
        """
        The overload that NumPy's function of the same name calls. `axis`, `out` and the
        other `options` are NumPy's.
        """

    @overload
    def all(self) -> bool:
        """Whether all elements are true."""

    @overload
    def all(self, axis: int | Sequence[int] | None = None, *, dim: int | Sequence[int] | None = None, keepdim: bool = False, keepdims: bool = False) -> Mask:
        """The same along `axis` or `dim`, which `keepdim` or `keepdims` keeps."""

    @overload
    def all(self, axis: Any | None = None, *, out: Any | None, **options: Any) -> Any:
        """
        The overload that NumPy's function of the same name calls. `axis`, `out` and the
        other `options` are NumPy's.
        """

    @overload
    def sum(self) -> spiraltorch.typing.Whole:
        """The number of true elements."""

    @overload
    def sum(self, axis: int | Sequence[int] | None = None, *, dim: int | Sequence[int] | None = None, keepdim: bool = False, keepdims: bool = False) -> Tensor:
        """
        The counts along `axis` or `dim` as a Tensor. `keepdim` or `keepdims` keeps that axis.
        """

    @overload
    def sum(self, axis: Any | None = None, *, out: Any | None, **options: Any) -> Any:
        """
        The overload that NumPy's function of the same name calls. `axis`, `out` and the
        other `options` are NumPy's.
        """

    @overload
    def mean(self) -> spiraltorch.typing.Number:
        """The fraction of true elements."""

    @overload
    def mean(self, axis: Any | None = None, *, out: Any | None, **options: Any) -> Any:
        """
        The overload that NumPy's function of the same name calls. `axis`, `out` and the
        other `options` are NumPy's.
        """

    @overload
    def reshape(self, rows: int, cols: int) -> Mask:
        """The elements as a matrix of `rows` and `cols`; -1 for one infers it."""

    @overload
    def reshape(self, *shape: int | Sequence[int]) -> Mask:
        """
        The elements in another `shape`, as in `x.reshape(2, -1, 4)`; -1 infers a length.
        """

    def view(self, *shape: int | Sequence[int]) -> Mask:
        """
        The elements in another `shape`, as in `x.reshape(2, -1, 4)`; -1 infers a length.
        """

    def flatten(self, start_dim: int = 0, end_dim: int = -1) -> Mask:
        """Joins the axes from `start_dim` to `end_dim`. The result is read-only."""

    def squeeze(self, dim: int | Sequence[int] | None = None) -> Mask:
        """Removes the axes `dim`, or by default all, whose length is 1."""

    def unsqueeze(self, dim: int) -> Mask:
        """Inserts an axis of length 1 at `dim`."""

    def contiguous(self) -> Self:
        """
        The same elements, of which a write reaches no origin. All tensors are contiguous.
        """

    @property
    def T(self) -> Mask:
        """The transposed matrix."""

    @overload
    def transpose(self, axes: Sequence[int] | None = None) -> Mask:
        """The transposed matrix. As in NumPy, a tuple of `axes` permutes."""

    @overload
    def transpose(self, dim0: int, dim1: int) -> Mask:
        """Exchanges the axes `dim0` and `dim1`."""

    def permute(self, *dims: int | Sequence[int]) -> Mask:
        """Reorders the axes: axis i of the result is axis `dims[i]`."""

    def flip(self, *dims: int | Sequence[int]) -> Mask:
        """A copy in reverse order along the axes `dims`."""

    def expand(self, *shape: int | Sequence[int]) -> Mask:
        """
        Broadcasts to a `shape`, in which -1 keeps a length. The result is read-only.
        """

    def repeat(self, *counts: int | Sequence[int]) -> Mask:
        """
        Tiles the whole `counts` times along each axis, as PyTorch's `repeat` and NumPy's `tile`.
        """

    @overload
    def split(self, split_size: int, dim: int = 0) -> tuple[Mask, ...]:
        """
        Cuts the axis `dim` into parts of the length `split_size`. The last may be shorter.
        """

    @overload
    def split(self, split_size: Sequence[int], dim: int = 0) -> tuple[Mask, ...]:
        """Cuts the axis `dim` into parts of the lengths that `split_size` lists."""

    def chunk(self, chunks: int, dim: int = 0) -> tuple[Mask, ...]:
        """Cuts the axis `dim` into at most `chunks` parts of equal length."""

    def unbind(self, dim: int = 0) -> tuple[Mask, ...]:
        """The part at each position of the axis `dim`, without that axis."""

    def tril(self, diagonal: int = 0) -> Mask:
        """
        Keeps what lies on and below a `diagonal` of the last two axes. The rest becomes 0.
        """

    def triu(self, diagonal: int = 0) -> Mask:
        """
        Keeps what lies on and above a `diagonal` of the last two axes. The rest becomes 0.
        """

    def __array_ufunc__(self, ufunc: Any, method: str, *inputs: Any, **options: Any) -> Any: ...

    def count(self) -> int:
        """The number of true elements."""

    def tolist(self) -> Any:
        """Nested lists, or a bool without axes."""

    @property
    def rows(self) -> int:
        """The number of rows of a matrix."""

    @property
    def cols(self) -> int:
        """The number of columns of a matrix."""

    @ShapeAttribute
    def shape(self) -> tuple[int, ...]:
        """The length of each axis, also as shape()."""

    def __len__(self) -> int: ...

    def __repr__(self) -> str: ...

    @property
    def ndim(self) -> int:
        """The number of axes."""

    def numpy(self) -> spiraltorch.typing.BoolArray:
        """The mask as a read-only NumPy array."""

    def __array__(self, dtype: Any = None, copy: Any = None) -> spiraltorch.typing.BoolArray: ...

    def to_tensor(self) -> Tensor:
        """1 for true and 0 for false."""

    @overload
    def __getitem__(self, key: int | tuple[int, int]) -> Any: ...

    @overload
    def __getitem__(self, key: spiraltorch.typing.Subscript) -> Mask: ...

    def __iter__(self) -> Iterator[Any]: ...

    def __getstate__(self) -> tuple[Any, ...]: ...

    @overload
    def __setstate__(self, arg: tuple[int, int, bytes], /) -> None: ...

    @overload
    def __setstate__(self, arg: tuple[tuple[int, int, bytes], int | Sequence[int]], /) -> None: ...

    def __copy__(self) -> Mask: ...

    def __deepcopy__(self, memo: dict[int, Any]) -> Mask: ...

    def __bool__(self) -> bool: ...

    def __int__(self) -> int: ...

    def __float__(self) -> float: ...

    def __invert__(self) -> Mask: ...

    def __and__(self, other: Mask, /) -> Mask: ...

    def __or__(self, other: Mask, /) -> Mask: ...

    def __xor__(self, other: Mask, /) -> Mask: ...

    def __eq__(self, other: object, /) -> Mask: ...  # type: ignore[override]

    def __ne__(self, other: object, /) -> Mask: ...  # type: ignore[override]

    def __hash__(self) -> int: ...

    @property
    def size(self) -> Size:
        """The number of elements. `size()` is the shape, and `size(dim)` one of its sides."""

    def numel(self) -> int:
        """Returns the number of elements."""

    def dim(self) -> int:
        """Returns `ndim`."""

    def ravel(self) -> Mask:
        """Returns `reshape(-1)`."""

    def __add__(self, other: IndexTensor | float, /) -> Tensor: ...

    def __radd__(self, other: float, /) -> Tensor: ...

    def __sub__(self, other: IndexTensor | float, /) -> Tensor: ...

    def __rsub__(self, other: float, /) -> Tensor: ...

    def __mul__(self, other: IndexTensor | float, /) -> Tensor: ...

    def __rmul__(self, other: float, /) -> Tensor: ...

    def __truediv__(self, other: IndexTensor | float, /) -> Tensor: ...

    def __rtruediv__(self, other: float, /) -> Tensor: ...

    def long(self) -> IndexTensor:
        """Returns the elements as an IndexTensor, rounded toward zero."""

    def __round__(self, digits: int | None = None) -> int: ...

    def item(self) -> bool:
        """Returns the only element."""

    def float(self) -> Tensor:
        """Returns the elements as a float32 Tensor, which may be this one."""

def where(mask: Mask | spiraltorch.typing.ListLike[bool], a: spiraltorch.typing.TensorLike | float, b: spiraltorch.typing.TensorLike | float) -> Tensor:
    """
    Selects each element from one of two operands, with their gradients.

    Parameters
    ----------
    mask : Mask or array of bool
        The condition.
    a, b : Tensor, array or float
        The values where it is true, and where it is false.

    Returns
    -------
    Tensor
        The result, with the broadcast shape of `mask`, `a` and `b`.
    """

class ComplexTensor:
    """
    A complex64 matrix, such as the spectrum of a text.

    It has arithmetic, `matmul`, `sum`, `conj`, `real`, `imag`, `abs` and `angle`, but no gradients.
    `transpose()` and `T` transpose it without conjugation. `to_tensor` and `from_tensor` convert to and
    from a `Tensor` in which real and imaginary parts alternate.

    Parameters
    ----------
    rows, cols : int
        The shape.
    data : sequence, optional
        rows * cols complex numbers or (real, imaginary) pairs, in row-major order. The default is
        zeros.
    device : str, optional
        By default the device of the innermost `with session:` block, or else the CPU.

    Attributes
    ----------
    shape : tuple of int
        (), (n,) or (rows, cols). `shape()` returns the same.

    Examples
    --------
    >>> import spiraltorch as st
    >>> z = st.ComplexTensor(1, 2, [3 + 4j, 1j])
    >>> z.abs().tolist(), z.to_tensor().tolist()
    ([[5.0, 1.0]], [[3.0, 4.0, 0.0, 1.0]])
    """

    def __init__(self, rows: int, cols: int, data: spiraltorch.typing.ComplexNumbers | None = None, *, device: str | None = None) -> None:
        """Zeros, or rows·cols complex numbers or (re, im) pairs."""

    @staticmethod
    def from_tensor(tensor: spiraltorch.typing.TensorLike) -> ComplexTensor:
        """From re, im interleaved: (r, 2c) to (r, c)."""

    @property
    def device(self) -> str:
        """Where the tensor lives."""

    def data(self) -> list[complex]:
        """Flat row-major list of complex numbers."""

    def tolist(self) -> list[list[complex]]:
        """List of rows."""

    def clone(self) -> ComplexTensor:
        """A copy with its own storage."""

    def to(self, device: str) -> ComplexTensor:
        """The tensor itself if it is there already, else a copy on the device."""

    def conj(self) -> ComplexTensor:
        """Complex conjugates."""

    def real(self) -> Tensor:
        """Real parts."""

    def imag(self) -> Tensor:
        """Imaginary parts."""

    def abs(self) -> Tensor:
        """Moduli."""

    def angle(self) -> Tensor:
        """Arguments."""

    def to_tensor(self) -> Tensor:
        """(r, 2c) with re, im interleaved."""

    def __iter__(self) -> Iterator[ComplexTensor]: ...

    @overload
    def __getitem__(self, key: tuple[int, int]) -> complex: ...

    @overload
    def __getitem__(self, key: int | slice | tuple[int | slice, slice] | tuple[slice, int]) -> ComplexTensor: ...

    def __setitem__(self, key: int | slice | tuple[int | slice, int | slice], value: ComplexTensor | Tensor | complex) -> None: ...

    def __add__(self, other: ComplexTensor | Tensor | complex, /) -> ComplexTensor: ...

    def __radd__(self, other: ComplexTensor | Tensor | complex, /) -> ComplexTensor: ...

    def __sub__(self, other: ComplexTensor | Tensor | complex, /) -> ComplexTensor: ...

    def __rsub__(self, other: ComplexTensor | Tensor | complex, /) -> ComplexTensor: ...

    def __mul__(self, other: ComplexTensor | Tensor | complex, /) -> ComplexTensor: ...

    def __rmul__(self, other: ComplexTensor | Tensor | complex, /) -> ComplexTensor: ...

    def __truediv__(self, other: ComplexTensor | Tensor | complex, /) -> ComplexTensor: ...

    def __rtruediv__(self, other: ComplexTensor | Tensor | complex, /) -> ComplexTensor: ...

    def __matmul__(self, other: ComplexTensor | Tensor | complex, /) -> ComplexTensor: ...

    def div(self, other: ComplexTensor | Tensor | complex) -> ComplexTensor:
        """Quotients, computed in double and rounded once."""

    def matmul(self, other: ComplexTensor | Tensor | complex) -> ComplexTensor:
        """Matrix product, without conjugation."""

    def __neg__(self) -> ComplexTensor: ...

    def __abs__(self) -> Tensor: ...

    def neg(self) -> ComplexTensor:
        """The negated elements."""

    def transpose(self) -> ComplexTensor:
        """The transposed tensor, without conjugation."""

    @property
    def T(self) -> ComplexTensor:
        """The transposed tensor, without conjugation."""

    @overload
    def sum(self, axis: int | None = None, *, dim: int | None = None) -> ComplexTensor:
        """
        The sum of all elements, or of each column (`axis` or `dim` 0) or row (1). The result has two axes.
        """

    @overload
    def sum(self, axis: Any | None = None, *, out: Any | None, **options: Any) -> Any:
        """
        The overload that NumPy's function of the same name calls. `axis`, `out` and the
        other `options` are NumPy's.
        """

    @staticmethod
    def from_array(obj: complex | spiraltorch.typing.ComplexNumbers, copy: bool | None = None) -> ComplexTensor:
        """
        A complex array, shared where it is aligned, C-contiguous, writable complex64, or a sequence.
        """

    def __getstate__(self) -> tuple[int, int, bytes]: ...

    def __setstate__(self, arg: tuple[int, int, bytes], /) -> None: ...

    def __copy__(self) -> ComplexTensor: ...

    def __deepcopy__(self, memo: dict[int, Any]) -> ComplexTensor: ...

    def __dlpack__(self, **options: Any) -> Any: ...

    def __dlpack_device__(self) -> tuple[int, int]: ...

    @property
    def __array_interface__(self) -> dict[str, Any]: ...

    @property
    def dtype(self) -> spiraltorch.typing.ComplexType:
        """complex64, as NumPy has it."""

    @property
    def rows(self) -> int:
        """The number of rows of a matrix."""

    @property
    def cols(self) -> int:
        """The number of columns of a matrix."""

    @ShapeAttribute
    def shape(self) -> tuple[int, ...]:
        """The length of each axis, also as shape()."""

    def __len__(self) -> int: ...

    def __repr__(self) -> str: ...

    @property
    def ndim(self) -> int:
        """The number of axes."""

    def numpy(self) -> spiraltorch.typing.ComplexArray:
        """
        A NumPy array that shares the memory; a copy if the tensor is on a GPU.
        """

    def __array__(self, dtype: Any = None, copy: Any = None) -> spiraltorch.typing.ComplexArray: ...

    def __eq__(self, other: object, /) -> Mask: ...  # type: ignore[override]

    def __ne__(self, other: object, /) -> Mask: ...  # type: ignore[override]

    def __hash__(self) -> int: ...

class PoincareBall:
    """
    The Poincaré ball of a negative curvature; operations work row by row.

    Points are clipped near the boundary: a point beyond √κ‖x‖ = 0.99999, 12.2/√κ from the origin, is projected to that norm, in distances and gradients too. rim=0.999999 is where float32 ends, at 14.5/√κ.

    >>> PoincareBall(-1.0).radius()
    1.0
    """

    def __init__(self, curvature: float = -1.0, rim: float = 0.99999) -> None: ...

    def __reduce__(self) -> tuple[Any, ...]: ...

    def curvature(self) -> float:
        """The curvature."""

    def radius(self) -> float:
        """1/√κ."""

    def __repr__(self) -> str: ...

    def __eq__(self, other: object, /) -> bool: ...

    def __hash__(self) -> int: ...

    def rim(self) -> float:
        """The largest √κ‖x‖ of a point."""

    def expmap0(self, v: spiraltorch.typing.TensorLike) -> Tensor:
        """
        The exponential map at the origin, tanh(√κ‖v‖)/(√κ‖v‖)·v.

        Parameters
        ----------
        v : Tensor of shape (r, c)
            Tangent vectors at the origin, such as ordinary features.

        Returns
        -------
        Tensor of shape (r, c)
            Points at the distance 2‖v‖ from the origin, clipped to the rim.
        """

    def logmap0(self, y: spiraltorch.typing.TensorLike) -> Tensor:
        """
        The logarithmic map at the origin, which inverts `expmap0`.

        Parameters
        ----------
        y : Tensor
            Points, one in each row.

        Returns
        -------
        Tensor
            Tangent vectors at the origin, of the shape of `y`.
        """

    def expmap(self, x: spiraltorch.typing.TensorLike, v: spiraltorch.typing.TensorLike) -> Tensor:
        """
        The exponential map: follows each tangent vector along a geodesic.

        Parameters
        ----------
        x : Tensor
            Points, one in each row. A single row is repeated.
        v : Tensor
            Tangent vectors at `x`, with as many columns.

        Returns
        -------
        Tensor
            The points that are reached.
        """

    def logmap(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike) -> Tensor:
        """
        The logarithmic map, which inverts `expmap`.

        Parameters
        ----------
        x, y : Tensor
            Points, one in each row. A single row is repeated.

        Returns
        -------
        Tensor
            The tangent vectors at `x` that lead to `y`.
        """

    def geodesic(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike, t: spiraltorch.typing.TensorLike | float) -> Tensor:
        """
        A point of the geodesic through two points.

        Parameters
        ----------
        x, y : Tensor
            Points, one in each row. A single row is repeated.
        t : float or Tensor of shape (r,)
            The position: 0 gives `x`, 0.5 the midpoint, and 1 gives `y`.

        Returns
        -------
        Tensor
            One point for each row.
        """

    def dist(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike, squared: bool = False, *, keepdim: bool = False) -> Tensor:
        """
        The geodesic distances of corresponding rows.

        Parameters
        ----------
        x, y : Tensor
            Points along the last axis. The other axes broadcast.
        squared : bool, default False
            Whether to return the squares.
        keepdim : bool, default False
            Whether to keep the last axis, with the length 1.

        Returns
        -------
        Tensor
            The distances, without the last axis.
        """

    def dist_matrix(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike | None = None) -> Tensor:
        """
        The geodesic distances of all pairs of rows.

        Parameters
        ----------
        x : Tensor
            Points, one in each of r rows.
        y : Tensor, optional
            Points, one in each of s rows; `x` by default.

        Returns
        -------
        Tensor of shape (r, s)
            The distances.
        """

    def parallel_transport(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike, v: spiraltorch.typing.TensorLike) -> Tensor:
        """
        Moves tangent vectors along geodesics, and keeps their lengths and angles.

        Parameters
        ----------
        x, y : Tensor
            The first and the last point, one in each row.
        v : Tensor
            Tangent vectors at `x`.

        Returns
        -------
        Tensor
            Tangent vectors at `y`.
        """

    def egrad2rgrad(self, x: spiraltorch.typing.TensorLike, g: spiraltorch.typing.TensorLike) -> Tensor:
        """
        Converts Euclidean gradients to Riemannian ones.

        Parameters
        ----------
        x : Tensor
            Points, one in each row.
        g : Tensor
            The gradients with respect to the coordinates of `x`, such as `x.grad`.

        Returns
        -------
        Tensor
            Tangent vectors at `x`.
        """

    def mobius_scalar(self, t: spiraltorch.typing.TensorLike | float, x: spiraltorch.typing.TensorLike) -> Tensor:
        """
        Multiplies the distance of each point from the origin: t ⊗ x.

        Parameters
        ----------
        t : float or Tensor of shape (r,)
            The factor, for all rows or for each.
        x : Tensor
            Points, one in each of r rows.

        Returns
        -------
        Tensor
            Points, of the shape of `x`.
        """

    def gyromidpoint(self, x: spiraltorch.typing.TensorLike, weights: spiraltorch.typing.Numbers | None = None) -> Tensor:
        """
        A weighted midpoint in closed form, which lies near the Fréchet mean.

        Parameters
        ----------
        x : Tensor
            Points, one in each of r rows.
        weights : r numbers, optional
            The non-negative weight of each row; equal by default.

        Returns
        -------
        Tensor
            One row: the normalised centroid on the hyperboloid.
        """

    def frechet_mean(self, x: spiraltorch.typing.TensorLike, weights: spiraltorch.typing.Numbers | None = None, tol: float = 1e-09, max_iter: int = 1000) -> Tensor:
        """
        The point that minimises the weighted sum of squared distances.

        Parameters
        ----------
        x : Tensor
            Points, one in each of r rows.
        weights : r numbers, optional
            The non-negative weight of each row; equal by default.
        tol : float, default 1e-9
            The iteration ends when the scaled gradient is smaller.
        max_iter : int, default 1000
            An error is raised after this many iterations.

        Returns
        -------
        Tensor
            One row.
        """

    def project(self, x: spiraltorch.typing.TensorLike) -> Tensor:
        """
        Returns `x`, with each row that lies beyond `rim` scaled back to that radius.
        """

    def mobius_add(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike) -> Tensor:
        """
        Möbius addition x ⊕ y, which moves y as the origin moves to x.

        Parameters
        ----------
        x, y : Tensor
            Points, one in each row. A single row is repeated.

        Returns
        -------
        Tensor
            Points.
        """

    def mobius_matvec(self, m: spiraltorch.typing.TensorLike, x: spiraltorch.typing.TensorLike) -> Tensor:
        """
        A linear map in the tangent space at the origin: expmap0(logmap0(x) @ m).

        Parameters
        ----------
        m : Tensor of shape (c, q)
            The matrix.
        x : Tensor of shape (r, c)
            Points.

        Returns
        -------
        Tensor of shape (r, q)
            Points.
        """

    def gyration(self, a: spiraltorch.typing.TensorLike, b: spiraltorch.typing.TensorLike, v: spiraltorch.typing.TensorLike) -> Tensor:
        """
        Rotates the rows of `v` by gyr[a, b], for the points in the rows of `a` and `b`.
        """

    def product_dist(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike) -> float:
        """
        The distance in a product of balls, with one ball for each row.

        Parameters
        ----------
        x, y : Tensor of shape (r, c)
            Points.

        Returns
        -------
        float
            The root of the sum of the rows' squared distances. It has no gradient.
        """

    def conformal_factor(self, x: spiraltorch.typing.TensorLike, *, keepdim: bool = False) -> Tensor:
        """
        Returns 2/(1 - κ‖x‖²) for the r points of `x`: a vector, or with `keepdim` a column.
        """

    def to_lorentz(self, x: spiraltorch.typing.TensorLike) -> Tensor:
        """
        Converts the (r, c) points `x` to (r, c + 1) points of the hyperboloid, time
        first.
        """

    def group_means(self, x: spiraltorch.typing.TensorLike, groups: IndexTensor | spiraltorch.typing.Numbers, weights: spiraltorch.typing.Numbers | None = None, tol: float = 1e-09, max_iter: int = 1000) -> Tensor:
        """
        The Fréchet mean of each group of rows.

        Parameters
        ----------
        x : Tensor of shape (r, c)
            Points.
        groups : r integers
            The group of each row, from 0 to g - 1 with none left out.
        weights : r numbers, optional
            The non-negative weight of each row; equal by default.
        tol : float, default 1e-9
            The iteration ends when the scaled gradient is smaller.
        max_iter : int, default 1000
            An error is raised after this many iterations.

        Returns
        -------
        Tensor of shape (g, c)
            The means, in the order of the groups.
        """

    def view(self, points: spiraltorch.typing.TensorLike, path: spiraltorch.typing.AnyPath, names: Sequence[str] | None = None, values: spiraltorch.typing.Numbers | None = None, line: bool = False, size: float = 640.0) -> None:
        """
        Draws points in the unit disk, as an SVG file.

        Parameters
        ----------
        points : Tensor of shape (r, c)
            The first two coordinates are drawn.
        path : str or path
            The file to write.
        names : r strings, optional
            Labels. One that would cover another or a point appears only as a tooltip.
        values : r numbers, optional
            The values that colour the points.
        line : bool, default False
            Whether geodesics join consecutive rows.
        size : float, default 640
            The width and height in pixels.
        """

class WrappedNormal:
    """
    The wrapped normal distribution of the ball (Nagano et al. 2019): a normal vector at the origin, carried to the mean and followed along its geodesic.

    mean is one point or one a row; scale, the deviations along the axes in lengths of the ball, a number or a tensor. Samples and densities have gradients by both.

    >>> WrappedNormal(Tensor(1, 2, [0.3, -0.1]), 0.5).sample(100).shape()
    (100, 2)
    """

    def __init__(self, mean: spiraltorch.typing.TensorLike, scale: spiraltorch.typing.TensorLike | float, ball: PoincareBall | None = None) -> None: ...

    def sample(self, rows: int | None = None, seed: int | None = None) -> Tensor:
        """
        Points, by default one for each mean; without a seed from the process-wide generator.
        """

    def log_prob(self, x: spiraltorch.typing.TensorLike) -> Tensor:
        """
        A vector: the logarithm of the density at each row, by the ball's own volume.
        """

    @property
    def mean(self) -> Tensor:
        """The mean point, or points."""

    @property
    def scale(self) -> Tensor:
        """The deviations, as a tensor."""

    @property
    def ball(self) -> PoincareBall:
        """The manifold of its points."""

    def __repr__(self) -> str: ...

class Lorentz:
    """
    The hyperboloid of a negative curvature, time first; operations work row by row.

    Most are exact to float32 up to radius 40/√κ. In several columns of space float32 itself
    moves points at radius 12/√κ by 0.005/√κ, at 17/√κ by 0.7/√κ. The Möbius operations,
    `gyration` and the means go through the ball, and clip points at radius 12.2/√κ.

    >>> Lorentz(-1.0).expmap0(Tensor(1, 2)).tolist()
    [[1.0, 0.0]]
    """

    def __init__(self, curvature: float = -1.0) -> None: ...

    def __reduce__(self) -> tuple[Any, ...]: ...

    def curvature(self) -> float:
        """The curvature."""

    def radius(self) -> float:
        """1/√κ."""

    def __repr__(self) -> str: ...

    def __eq__(self, other: object, /) -> bool: ...

    def __hash__(self) -> int: ...

    def expmap0(self, v: spiraltorch.typing.TensorLike) -> Tensor:
        """
        The exponential map at the origin.

        Parameters
        ----------
        v : Tensor of shape (r, c + 1)
            Tangent vectors at the origin. `lift` creates them from ordinary features.

        Returns
        -------
        Tensor of shape (r, c + 1)
            Points at the distance ‖v‖ from the origin.
        """

    def logmap0(self, y: spiraltorch.typing.TensorLike) -> Tensor:
        """
        The logarithmic map at the origin, which inverts `expmap0`.

        Parameters
        ----------
        y : Tensor
            Points, one in each row.

        Returns
        -------
        Tensor
            Tangent vectors at the origin, of the shape of `y`.
        """

    def expmap(self, x: spiraltorch.typing.TensorLike, v: spiraltorch.typing.TensorLike) -> Tensor:
        """
        The exponential map: follows each tangent vector along a geodesic.

        Parameters
        ----------
        x : Tensor
            Points, one in each row. A single row is repeated.
        v : Tensor
            Tangent vectors at `x`, with as many columns.

        Returns
        -------
        Tensor
            The points that are reached.
        """

    def logmap(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike) -> Tensor:
        """
        The logarithmic map, which inverts `expmap`.

        Parameters
        ----------
        x, y : Tensor
            Points, one in each row. A single row is repeated.

        Returns
        -------
        Tensor
            The tangent vectors at `x` that lead to `y`.
        """

    def geodesic(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike, t: spiraltorch.typing.TensorLike | float) -> Tensor:
        """
        A point of the geodesic through two points.

        Parameters
        ----------
        x, y : Tensor
            Points, one in each row. A single row is repeated.
        t : float or Tensor of shape (r,)
            The position: 0 gives `x`, 0.5 the midpoint, and 1 gives `y`.

        Returns
        -------
        Tensor
            One point for each row.
        """

    def dist(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike, squared: bool = False, *, keepdim: bool = False) -> Tensor:
        """
        The geodesic distances of corresponding rows.

        Parameters
        ----------
        x, y : Tensor
            Points along the last axis. The other axes broadcast.
        squared : bool, default False
            Whether to return the squares.
        keepdim : bool, default False
            Whether to keep the last axis, with the length 1.

        Returns
        -------
        Tensor
            The distances, without the last axis.
        """

    def dist_matrix(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike | None = None) -> Tensor:
        """
        The geodesic distances of all pairs of rows.

        Parameters
        ----------
        x : Tensor
            Points, one in each of r rows.
        y : Tensor, optional
            Points, one in each of s rows; `x` by default.

        Returns
        -------
        Tensor of shape (r, s)
            The distances.
        """

    def parallel_transport(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike, v: spiraltorch.typing.TensorLike) -> Tensor:
        """
        Moves tangent vectors along geodesics, and keeps their lengths and angles.

        Parameters
        ----------
        x, y : Tensor
            The first and the last point, one in each row.
        v : Tensor
            Tangent vectors at `x`.

        Returns
        -------
        Tensor
            Tangent vectors at `y`.
        """

    def egrad2rgrad(self, x: spiraltorch.typing.TensorLike, g: spiraltorch.typing.TensorLike) -> Tensor:
        """
        Converts Euclidean gradients to Riemannian ones.

        Parameters
        ----------
        x : Tensor
            Points, one in each row.
        g : Tensor
            The gradients with respect to the coordinates of `x`, such as `x.grad`.

        Returns
        -------
        Tensor
            Tangent vectors at `x`.
        """

    def mobius_scalar(self, t: spiraltorch.typing.TensorLike | float, x: spiraltorch.typing.TensorLike) -> Tensor:
        """
        Multiplies the distance of each point from the origin: t ⊗ x.

        Parameters
        ----------
        t : float or Tensor of shape (r,)
            The factor, for all rows or for each.
        x : Tensor
            Points, one in each of r rows.

        Returns
        -------
        Tensor
            Points, of the shape of `x`.
        """

    def gyromidpoint(self, x: spiraltorch.typing.TensorLike, weights: spiraltorch.typing.Numbers | None = None) -> Tensor:
        """
        A weighted midpoint in closed form, which lies near the Fréchet mean.

        Parameters
        ----------
        x : Tensor
            Points, one in each of r rows.
        weights : r numbers, optional
            The non-negative weight of each row; equal by default.

        Returns
        -------
        Tensor
            One row: the normalised centroid on the hyperboloid.
        """

    def frechet_mean(self, x: spiraltorch.typing.TensorLike, weights: spiraltorch.typing.Numbers | None = None, tol: float = 1e-09, max_iter: int = 1000) -> Tensor:
        """
        The point that minimises the weighted sum of squared distances.

        Parameters
        ----------
        x : Tensor
            Points, one in each of r rows.
        weights : r numbers, optional
            The non-negative weight of each row; equal by default.
        tol : float, default 1e-9
            The iteration ends when the scaled gradient is smaller.
        max_iter : int, default 1000
            An error is raised after this many iterations.

        Returns
        -------
        Tensor
            One row.
        """

    def project(self, x: spiraltorch.typing.TensorLike) -> Tensor:
        """
        Returns `x` with its time coordinate recomputed. Points beyond the radius 40/√κ
        are scaled back.
        """

    def lift(self, t: spiraltorch.typing.TensorLike) -> Tensor:
        """
        Returns `t` with a column of zeros in front: tangent vectors at the origin.
        """

    def drop(self, t: spiraltorch.typing.TensorLike) -> Tensor:
        """Returns `t` without its time coordinate, which is column 0."""

    def from_poincare(self, p: spiraltorch.typing.TensorLike) -> Tensor:
        """
        Converts the (r, c) points `p` of the ball to (r, c + 1) points of the
        hyperboloid.
        """

    def to_poincare(self, x: spiraltorch.typing.TensorLike) -> Tensor:
        """
        Converts the (r, c + 1) points `x` of the hyperboloid to (r, c) points of the
        ball.
        """

    def from_poincare_tangent(self, p: spiraltorch.typing.TensorLike, w: spiraltorch.typing.TensorLike) -> Tensor:
        """Tangent vectors w at points p of the ball, carried to the hyperboloid."""

    def to_poincare_tangent(self, x: spiraltorch.typing.TensorLike, v: spiraltorch.typing.TensorLike) -> Tensor:
        """Tangent vectors v at x, carried to the ball."""

    def mobius_add(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike) -> Tensor:
        """
        Möbius addition x ⊕ y, which moves y as the origin moves to x.

        Parameters
        ----------
        x, y : Tensor
            Points, one in each row. A single row is repeated.

        Returns
        -------
        Tensor
            Points.
        """

    def mobius_matvec(self, m: spiraltorch.typing.TensorLike, x: spiraltorch.typing.TensorLike) -> Tensor:
        """
        A linear map in the tangent space at the origin.

        Parameters
        ----------
        m : Tensor of shape (c, q)
            The matrix.
        x : Tensor of shape (r, c + 1)
            Points.

        Returns
        -------
        Tensor of shape (r, q + 1)
            Points.
        """

    def gyration(self, a: spiraltorch.typing.TensorLike, b: spiraltorch.typing.TensorLike, v: spiraltorch.typing.TensorLike) -> Tensor:
        """The rotation gyr[a, b]v of the ball's points."""

    def conformal_factor(self, x: spiraltorch.typing.TensorLike, *, keepdim: bool = False) -> Tensor:
        """
        Returns 1 + √κx₀ for the r points of `x`: the conformal factors in the ball, as a
        vector, or with `keepdim` as a column.
        """

class OpenTopos:
    """
    A numeric guard, which bounds values and sizes.

    Tapes, biomes, traces and projectors check their inputs with one. It rejects tensors that are too
    large or not finite, and clips large values. It does not check that rows lie inside the ball: use
    `PoincareBall.project` for that. The limits cannot change, and each has a method of its name.

    Parameters
    ----------
    curvature : float
        The negative curvature of the ball that the guarded objects use.
    tolerance : float, default 1e-6
        Two curvatures a and b match if |a - b| <= tolerance * max(1, |a|, |b|).
    saturation : float, default 1e6
        Values are clipped to the range from -saturation to saturation.
    max_depth : int, default 4096
        A text that a tape reads must have fewer characters than this.
    max_volume : int, default 1048576
        The largest number of elements in a tensor.

    Examples
    --------
    >>> import spiraltorch as st
    >>> topos = st.OpenTopos(-1.0, saturation=10.0)
    >>> topos.rewrite("readings", st.Tensor([[3.0, -500.0]])).tolist()
    [[3.0, -10.0]]
    """

    def __init__(self, curvature: float, tolerance: float = 1e-06, saturation: float = 1000000.0, max_depth: int = 4096, max_volume: int = 1048576) -> None: ...

    def curvature(self) -> float:
        """The curvature."""

    def tolerance(self) -> float:
        """Tolerance of matching curvatures."""

    def saturation(self) -> float:
        """Bound on absolute values."""

    def max_depth(self) -> int:
        """Bound on depth."""

    def max_volume(self) -> int:
        """Bound on entries."""

    def guard_tensor(self, label: str, tensor: spiraltorch.typing.TensorLike) -> None:
        """Raises for a tensor that is too large or not finite."""

    def guard_depth(self, depth: int) -> None:
        """Raises from max_depth on."""

    def saturate_scalar(self, value: float) -> float:
        """The value cut to the bound."""

    def saturate_tensor(self, tensor: spiraltorch.typing.TensorLike) -> None:
        """Cuts the elements to the bound, in place."""

    def rewrite(self, label: str, tensor: spiraltorch.typing.TensorLike) -> Tensor:
        """
        Returns a copy with the elements clipped to the saturation. Raises as guard_tensor does.
        """

    def __repr__(self) -> str: ...

class TensorBiome:
    """
    A list of labelled, weighted tensors of one shape.

    `absorb` and `absorb_weighted` add a copy of a tensor, which is called a *shoot*. `canopy` returns
    the weighted mean of the shoots, and `stack` concatenates their rows. Neither has a gradient.
    `labels()`, `weights()` and `shoots()` list the contents, and `view(path)` draws them.

    Parameters
    ----------
    topos : OpenTopos
        The guard that checks and clips each tensor.
    points : bool, default False
        Whether the rows are points of the ball of the topos' curvature. If so,
        `ZSpaceProjector.reimport_biome` returns their hyperbolic mean, `canopy("gyro")`. Otherwise it
        maps the ordinary mean into the ball, as a tangent vector.

    Examples
    --------
    >>> import spiraltorch as st
    >>> biome = st.TensorBiome(st.OpenTopos(-1.0))
    >>> biome.absorb("monday", st.Tensor([[0.0, 4.0]]))
    >>> biome.absorb_weighted("tuesday", st.Tensor([[4.0, 0.0]]), weight=3.0)
    >>> biome.canopy().tolist(), biome.stack().shape
    ([[3.0, 1.0]], (2, 2))
    """

    def __init__(self, topos: OpenTopos, points: bool = False) -> None: ...

    def svg(self) -> str:
        """
        An SVG image of the first two columns of each tensor and of the canopy.
        """

    def view(self, path: spiraltorch.typing.AnyPath) -> None:
        """Writes the image of svg() to the file at `path`."""

    def absorb(self, label: str, tensor: spiraltorch.typing.TensorLike) -> None:
        """Absorbs with weight 1."""

    def absorb_weighted(self, label: str, tensor: spiraltorch.typing.TensorLike, weight: float) -> None:
        """
        Stores a copy of the tensor under a label, with its entries clipped to the guard's saturation.
        """

    def canopy(self, mode: str = 'mean') -> Tensor:
        """Weighted mean, or with 'gyro' row by row the gyromidpoint."""

    def stack(self) -> Tensor:
        """All tensors below each other."""

    def topos(self) -> OpenTopos:
        """The guard."""

    def points(self) -> bool:
        """Whether it was made for points of the ball."""

    def labels(self) -> list[str]:
        """Labels in order."""

    def weights(self) -> list[float]:
        """Weights in order."""

    def shoots(self) -> list[Tensor]:
        """Copies of the tensors."""

    def total_weight(self) -> float:
        """Sum of the weights."""

    def len(self) -> int:
        """Number of tensors."""

    def __len__(self) -> int: ...

    def is_empty(self) -> bool:
        """Whether there is none."""

    def clear(self) -> None:
        """Forgets all, and the shape."""

    def __repr__(self) -> str: ...

class TextEncoder:
    """
    What turns a text into a point of Z-space: NgramEncoder by its words, LanguageWaveEncoder by its rhythm.
    """

    def curvature(self) -> float:
        """The curvature."""

    def encode_z_space(self, text: str, dim: int | None = None) -> Tensor:
        """(1, dim) point of the ball."""

    def encode_many(self, texts: Sequence[str], dim: int | None = None) -> list[Tensor]:
        """The individual results, computed in parallel."""

    def dim(self) -> int | None:
        """
        Numbers of a point where a call names none; None where they depend on the text.
        """

    def encode_rows(self, texts: Sequence[str], dim: int | None = None) -> Tensor:
        """The points of many texts as the rows of one tensor."""

    def view(self, path: spiraltorch.typing.AnyPath, texts: Sequence[str]) -> None:
        """
        Draws how close each two of up to 100 texts are, as squares from white (nothing in common) to blue (the same direction from the origin), into an SVG file.
        """

    def __repr__(self) -> str: ...

class LanguageWaveEncoder(TextEncoder):
    """
    Encodes a text by the Fourier transform of its characters.

    It detects periodic structure, such as the width of records. It does not compare meaning, and texts
    of equal length are close whatever they say. Use `NgramEncoder` to compare spelling.

    For a text of n characters, `encode_wave` returns the complex (1, n) spectrum, and `encode_z_space`
    a (1, 2n) point of the ball. With `dim`, the point is cut or padded with zeros to that width.
    `encode_rows` returns a tensor with a row for each of several texts.

    Parameters
    ----------
    curvature : float
        The negative curvature of the ball.
    temperature : float
        A positive factor of the signal. A smaller one gives points nearer to the origin.

    Examples
    --------
    >>> import spiraltorch as st
    >>> encoder = st.LanguageWaveEncoder(-1.0, 0.5)
    >>> encoder.encode_wave("spiral").shape, encoder.encode_z_space("spiral").shape
    ((1, 6), (1, 12))
    >>> encoder.encode_rows(["spiral", "torch"], dim=8).shape
    (2, 8)
    """

    def __init__(self, curvature: float, temperature: float) -> None: ...

    def curvature(self) -> float:
        """The curvature."""

    def encode_z_space(self, text: str, dim: int | None = None) -> Tensor:
        """(1, 2n) point of the ball, or its first dim coordinates."""

    def encode_many(self, texts: Sequence[str], dim: int | None = None) -> list[Tensor]:
        """The individual results, computed in parallel."""

    def temperature(self) -> float:
        """Scale of the samples."""

    def encode_wave(self, text: str) -> ComplexTensor:
        """(1, n) discrete Fourier transform of the text's samples."""

    def encode_stream(self, chunks: Iterable[str], window: int, hop: int, dim: int | None = None) -> Tensor:
        """
        (frames, 2·window) short-time spectra of a text that arrives in pieces.
        """

class NgramEncoder(TextEncoder):
    """
    Encodes a text by hashing its groups of 2 to 4 characters.

    Texts that share words, or are spelt alike, get close points. Synonyms such as "sofa" and "couch"
    do not. `encode_z_space` returns a point of the ball, `encode_rows` a row for each of several
    texts, and `encode` a Euclidean unit vector.

    Case is ignored, and white space is collapsed. Accents matter and Unicode is not normalised, so
    normalise texts first. Encodings are identical across machines and releases.

    Parameters
    ----------
    dim : int
        The number of columns. Use 256 for nearest neighbours, and 4,096 for class centroids and
        linear models.
    curvature : float, default -1.0
        The negative curvature of the ball.
    texts : sequence of str, optional
        Groups that are rare in these texts get more weight, which suits comparing topics. To recreate
        the encoder, pass the same texts again.

    Examples
    --------
    >>> import spiraltorch as st
    >>> encoder, names = st.NgramEncoder(256), ["Tea Kettles", "Coffee Makers"]
    >>> typed = encoder.encode_z_space("cofee maker")
    >>> names[st.PoincareBall().dist_matrix(typed, encoder.encode_rows(names)).argmin().item()]
    'Coffee Makers'
    """

    def __init__(self, dim: int, curvature: float = -1.0, texts: Sequence[str] | None = None) -> None: ...

    def encode(self, text: str) -> Tensor:
        """The text as a Euclidean row of norm 1: (1, dim)."""

    def __getstate__(self) -> tuple[int, float, int, list[tuple[int, int]]]: ...

    def __setstate__(self, arg: tuple[int, float, int, Sequence[tuple[int, int]]], /) -> None: ...

class BarycenterIntermediate:
    """
    One of five stages on the path to a barycenter.

    `ZSpaceBarycenter.intermediates()` returns them, and `Hypergrad.accumulate_barycenter_path` takes
    them. Their objectives do not increase, and the last stage is the barycenter.

    At the interpolation a, a geometric stage is (1 - a) * mean + a * barycenter. The mean is the
    weighted mean of the densities, on the cells where the barycenter is positive. A stage of transport
    is the barycenter for weights that move linearly from (1, 0, ...) to the given ones.

    Attributes
    ----------
    interpolation : float
        The position on the path: 0, 0.25, 0.5, 0.75 or 1.
    density : Tensor
        The density of this stage.
    kl_energy, entropy, objective : float
        As in `ZSpaceBarycenter`, for this density.

    Examples
    --------
    >>> import spiraltorch as st
    >>> densities = [st.Tensor([[0.9, 0.1]]), st.Tensor([[0.3, 0.7]])]
    >>> stages = st.SpiralSession("cpu").barycenter(densities).intermediates()
    >>> [stage.interpolation for stage in stages]
    [0.0, 0.25, 0.5, 0.75, 1.0]
    >>> stages[-1].objective < stages[0].objective
    True
    """

    @property
    def interpolation(self) -> float:
        """The position on the path, from 0 at its start to 1 at the barycenter."""

    @property
    def density(self) -> Tensor:
        """The density of this stage."""

    @property
    def kl_energy(self) -> float:
        """The energy of this density, as in `ZSpaceBarycenter.kl_energy`."""

    @property
    def entropy(self) -> float:
        """The entropy of this density, in nats."""

    @property
    def objective(self) -> float:
        """The barycenter's objective at this density."""

    def as_tuple(self) -> tuple[float, Tensor, float, float, float]:
        """(interpolation, density, kl_energy, entropy, objective)."""

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[Any, ...]: ...

    def __setstate__(self, arg: tuple[tuple[Any, ...], int], /) -> None: ...

class ZSpaceBarycenter:
    """
    The weighted average of densities, such as histograms or images.

    `SpiralSession.barycenter` returns it, and `z_space_barycenter` describes the arguments. To move a
    tensor towards it, pass it to `SpiralSession.align_hypergrad`. `view(path)` draws it.

    Attributes
    ----------
    density : Tensor
        The barycenter. It has the shape of the densities, sums to 1, and has no gradient.
    objective : float
        The minimised value, kl_energy - entropy_weight * entropy + coupling_energy.
    kl_energy, entropy, coupling_energy : float
        The parts of the objective.
    weights : list of float
        The weights of the densities, after any reweighting.
    effective_weight : float
        The sum of the weights and the entropy weight.

    Notes
    -----
    A geometric barycenter combines the densities cell by cell, and is 0 wherever one of positive
    weight is. A transport barycenter moves the mass, by a method that depends on the cells:

    - One row or column is solved exactly, with cells as evenly filled intervals. `kl_energy` is
      measured before the result is binned into cells.
    - An image uses entropic transport and deconvolution, or an exact plan for a few single cells.
      Details of one cell survive, and mass between cells is shared among them.
    - With `positions`, entropic transport is refined until the objective is within 1% of the optimum.

    For images and `positions`, `kl_energy` is within 1% of the returned density's energy, or on a grid
    within 0.001 squared steps per unit of weight. It can be too low for large, noisy images whose
    mass moves by less than a cell. The energies and stages of transport are computed when they are
    first read, which can take longer than the density.

    Examples
    --------
    >>> import spiraltorch as st
    >>> left, right = st.Tensor([[1.0, 0.0, 0.0]]), st.Tensor([[0.0, 0.0, 1.0]])
    >>> result = st.SpiralSession("cpu").barycenter([left, right], mode="transport")
    >>> result.density.tolist(), round(result.kl_energy, 3)
    ([[0.0, 1.0, 0.0]], 2.0)
    """

    @property
    def density(self) -> Tensor:
        """The barycenter, which has the shape of the densities and sums to 1."""

    @property
    def kl_energy(self) -> float:
        """
        The weighted sum of the divergences from the densities. For transport, it is that of the squared Wasserstein distances.
        """

    @property
    def entropy(self) -> float:
        """The entropy of the barycenter, in nats."""

    @property
    def coupling_energy(self) -> float:
        """
        The sum of the coupled differences between densities, times beta_j / 2.
        """

    @property
    def objective(self) -> float:
        """The value kl_energy - entropy_weight * entropy + coupling_energy."""

    @property
    def effective_weight(self) -> float:
        """The sum of the weights and the entropy weight."""

    @property
    def weights(self) -> list[float]:
        """The weights of the densities, after reweighting."""

    def intermediates(self) -> list[BarycenterIntermediate]:
        """
        Five stages with objectives that do not increase. For transport they are computed when one is first read.
        """

    def as_dict(self) -> dict[str, Any]:
        """Returns all fields as a dict."""

    def view(self, path: spiraltorch.typing.AnyPath, colors: spiraltorch.typing.TensorLike | None = None) -> None:
        """
        Draws the stages into the SVG file at `path`, as curves or heat maps. With `colors`, an RGB row for each cell, they are drawn as colour bars.
        """

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[Any, ...]: ...

    def __setstate__(self, arg: tuple[tuple[Any, ...], int], /) -> None: ...

def z_space_barycenter(densities: Sequence[spiraltorch.typing.TensorLike], weights: spiraltorch.typing.Numbers | None = None, entropy_weight: float = 0.0, beta_j: float = 0.0, coupling: spiraltorch.typing.TensorLike | None = None, mode: str = 'geometric', positions: spiraltorch.typing.TensorLike | None = None, reweight: bool = False, *, progress: bool = True) -> dict[str, Any]:
    """
    Computes the weighted average of densities.

    Parameters
    ----------
    densities : sequence of M tensors or arrays of one shape
        Non-negative masses on N cells. Each is divided by its sum, which gives p[u].
    weights : sequence of M floats, default=None
        The weights W[u] >= 0, by default all 1.
    entropy_weight : float, default=0.0
        Smooths the result if positive, and sharpens it if negative. Must be 0 for transport.
    beta_j : float, default=0.0
        The factor of `coupling`. For transport, choose about 1 / (squared distance of an outlier).
    coupling : (M, M) tensor, default=None
        J[u, v] says how much the difference D[u, v] between two densities counts. D is the
        symmetric Kullback-Leibler divergence, or for transport the squared Wasserstein distance.
    mode : {'geometric', 'transport'}, default='geometric'
        'geometric' returns prod(p[u] ** (W[u] / (sum(W) + entropy_weight))), normalised, which is 0
        wherever one density is. Densities with no cell in common are refused. 'transport' moves
        the mass, and minimises the weighted sum of squared Wasserstein distances.
    positions : (N, d) or (N,) tensor, default=None
        For transport, the coordinates of the cells in row-major order; by default their row and
        column. A full, evenly spaced grid, such as the bins of a colour histogram, is much faster.
    reweight : bool, default=False
        Multiplies W[u] by exp(-beta_j * sum(J[u, v] * D[u, v] for v)), and restores the sum of W.
    progress : bool, default=True
        Shows a progress bar if the call takes more than two seconds.

    Returns
    -------
    dict
        'density' is the barycenter, which sums to 1. 'kl_energy' is sum(W[u] * KL(density, p[u])), or
        for transport sum(W[u] * squared Wasserstein distance) within 1%. 'entropy' is the density's,
        in nats. 'coupling_energy' is beta_j / 2 * sum(J * D). 'objective' is kl_energy -
        entropy_weight * entropy + coupling_energy. 'effective_weight' is sum(W) + entropy_weight.
        'intermediates' are five stages that end at the barycenter. With `reweight`, 'weights' are
        those that were used. For transport, the stages, 'kl_energy' and 'objective' are computed when
        first read, which can take much longer than the density. Pass `dict(result)` to Polars or
        pyarrow, which would bypass that.

    Raises
    ------
    InvalidArgument
        For negative masses or weights, or too many cells for transport. A grid may have 2**20 cells,
        8,192 along an axis, and M * N up to 2**24. Otherwise N times the cells with mass may be 2**24.
    """

class Hypergrad:
    """
    A tape, which collects gradients and takes Riemannian SGD steps.

    It moves a tensor whose rows are points of the Poincare ball, and keeps them inside. First give it
    gradients or targets, and then call `apply(weights)`. That changes the weights in place, and
    empties the tape.

    - `accumulate_wave` adds a Euclidean gradient, and `accumulate_pair` adds prediction - target.
    - `approach_text` and `accumulate_barycenter_path` set a target. `apply` then covers a fraction of
      the remaining distance that equals the learning rate. Set the target again before each step.
    - `absorb_text` adds a text's point as a gradient, which moves the weights *away* from the text.

    Parameters
    ----------
    curvature : float
        The negative curvature of the ball. `Hypergrad.euclidean` makes a tape for ordinary weights.
    learning_rate : float
        The positive size of a step, which `set_learning_rate` changes.
    rows, cols : int
        The shape of the tensor that the tape moves.
    topos : OpenTopos, optional
        The guard of values and sizes. The default one clips the gradient at 1e6.

    Attributes
    ----------
    shape : tuple of int
        (rows, cols).
    manifold : PoincareBall, Lorentz or nn.Euclidean
        The space in which the tape steps.

    Notes
    -----
    A row of the weights that lies outside the ball is projected to its boundary. `x[0]` is a copy, so
    `apply(x[0])` leaves `x` unchanged.

    A barycenter can be reached only if it lies inside the ball, which a curvature above -1 ensures.
    A tensor that starts on the path to a barycenter passes through its stages. Any other heads straight
    for the barycenter, so a tape also follows one that changes. The stages are skipped too if the tape
    holds a gradient or another target.

    `apply` first takes the step of the gradient, and then moves towards the targets. These count
    equally, in any order. Each of n targets proposes to cover 1 - (1 - learning_rate) ** n of its
    distance, and the tensor takes the mean of these moves.

    A text, or a one-row target of `accumulate_pair`, is not repeated for each row. It fills the tape
    row after row, and is cut or padded with zeros.

    The buffer is allocated with the first gradient and freed by the step, so the tapes of frozen
    parameters cost no memory. If a batch reads at most a quarter of a table's rows, the tape holds
    only these, and a step costs as much as they do. `gradient()` still returns the whole matrix.
    Reading the parameter's `grad` makes that step a dense one.

    Copies and pickles keep the gradient, the targets and the `step_count()`, and so do checkpoints.
    Training clears a model's tapes, so call `apply` first. While one thread trains, others may read
    and copy the tape. In C++, call `buffer()` and `targets()` on such a copy, because the references
    that they return are not guarded.

    Examples
    --------
    >>> import spiraltorch as st
    >>> point, target = st.Tensor([[0.1, 0.2]]), st.Tensor([[0.5, -0.4]])
    >>> tape = st.Hypergrad(-1.0, 0.5, 1, 2)
    >>> for _ in range(200):
    ...     tape.accumulate_pair(point, target)
    ...     tape.apply(point)
    >>> [round(value, 2) for value in point.data()]
    [0.5, -0.4]
    """

    def __init__(self, curvature: float, learning_rate: float, rows: int, cols: int, topos: OpenTopos | None = None) -> None: ...

    @staticmethod
    def euclidean(learning_rate: float, rows: int, cols: int, topos: OpenTopos | None = None) -> Hypergrad:
        """A Euclidean tape, whose apply is a plain gradient step."""

    def curvature(self) -> float:
        """The curvature; 0 in Euclidean space."""

    @property
    def manifold(self) -> Euclidean | PoincareBall | Lorentz:
        """Euclidean(), a PoincareBall or a Lorentz."""

    def learning_rate(self) -> float:
        """Step size."""

    @ShapeAttribute
    def shape(self) -> tuple[int, ...]:
        """The length of each axis, also as shape()."""

    def gradient(self) -> list[float]:
        """Flat row-major copy of the buffer."""

    def topos(self) -> OpenTopos:
        """The guard."""

    def reset(self) -> None:
        """Empties the buffer."""

    def scale_learning_rate(self, factor: float) -> None:
        """Multiplies the step size."""

    def set_learning_rate(self, rate: float) -> None:
        """Sets the step size, which may be 0."""

    def step_count(self) -> int:
        """
        The number of steps that this tape has taken. The bound of the default step falls with it.
        """

    def set_step_count(self, count: int) -> None:
        """Sets the number of steps taken to count."""

    def accumulate_wave(self, tensor: spiraltorch.typing.TensorLike) -> None:
        """Adds a Euclidean differential."""

    def accumulate_complex_wave(self, wave: ComplexTensor) -> None:
        """The same with a complex wave (r, c) on a tape (r, 2c)."""

    def accumulate_pair(self, prediction: spiraltorch.typing.TensorLike, target: spiraltorch.typing.TensorLike) -> None:
        """Adds prediction - target, the gradient of half their squared distance."""

    def accumulate_barycenter_path(self, intermediates: Sequence[BarycenterIntermediate] | ZSpaceBarycenter | dict[str, Any]) -> None:
        """
        Makes apply move the weights towards a barycenter, by way of its stages. `intermediates` are these stages, or the barycenter itself.
        """

    def absorb_text(self, encoder: TextEncoder, text: str) -> None:
        """Adds the text's point: apply then moves away from it."""

    def approach_text(self, encoder: TextEncoder, text: str) -> None:
        """Makes apply move the weights towards the text's point."""

    def apply(self, weights: spiraltorch.typing.TensorLike) -> None:
        """
        Takes a Riemannian gradient step of the weights in place, then one step towards all targets, whose order does not matter: n targets together cover 1 - (1 - rate)**n of the way to their mean. Empties the buffer and drops the targets. This is the plain step: to train a model in your own loop, call `ModuleTrainer.apply_step`.
        """

    def __getstate__(self) -> tuple[float, float, float, float, OpenTopos, Tensor, tuple[bool, bool, bool], list[list[Tensor]], int, bool, int, float]: ...

    @overload
    def __setstate__(self, arg: tuple[float, float, float, float, OpenTopos, spiraltorch.typing.TensorLike, tuple[bool, bool, bool], Sequence[Sequence[spiraltorch.typing.TensorLike]], int, bool, int, float], /) -> None: ...

    @overload
    def __setstate__(self, arg: tuple[float, float, float, float, OpenTopos, spiraltorch.typing.TensorLike, tuple[bool, bool, bool], Sequence[Sequence[spiraltorch.typing.TensorLike]], int, bool, int], /) -> None: ...

    @overload
    def __setstate__(self, arg: tuple[float, float, float, float, OpenTopos, spiraltorch.typing.TensorLike, tuple[bool, bool, bool], Sequence[Sequence[spiraltorch.typing.TensorLike]], int], /) -> None: ...

    @overload
    def __setstate__(self, arg: tuple[float, float, float, float, OpenTopos, spiraltorch.typing.TensorLike, tuple[bool, bool, bool], Sequence[Sequence[spiraltorch.typing.TensorLike]]], /) -> None: ...

    def __copy__(self) -> Hypergrad: ...

    def __deepcopy__(self, memo: dict[int, Any]) -> Hypergrad: ...

    def __repr__(self) -> str: ...

class DifferentialResonance:
    """
    The result of a `SpiralDifferentialTrace`.

    `contributions()` attributes the change in the model's output to the input's columns, and
    `view(path)` draws them. The other methods describe the four parts of the trace:

    - The *flow* is the path: `path_points`, `path_positions`, `homotopy_flow` and `commutator`.
    - The *functor* is the model: `path_answers`, `functor_value` and `functor_linearisation`.
    - The *barycenter* is a reference density: `path_barycenter_distances` and `recursive_objective`.
    - The *tower* has the reference tensors of `with_infinity`: `path_tower_distances`,
      `infinity_projection` and `infinity_energy`.

    Distances are hyperbolic if the path has deformations, and otherwise Euclidean.

    Notes
    -----
    Contributions are relative to the baseline. They do not predict the effect of changing one column
    alone.

    Each row of contributions sums to the change in the output within 0.001, and `unexplained()` is the
    largest residual. It is larger for discontinuous models, and for outputs in the thousands.

    If a model mixes rows, as attention does, the contributions explain the sum of all rows' outputs.
    To explain one row, make the model return only that row.

    Examples
    --------
    >>> import spiraltorch as st
    >>> trace = st.SpiralSession("cpu").trace(st.Tensor([[3.0, 2.0]]))
    >>> result = trace.compared_with([[1.0, 1.0]]).via(st.Tensor([[10.0], [-1.0]])).resonate()
    >>> result.functor_value().item(), [round(value) for value in result.contributions().data()]
    (28.0, [20, -1])
    """

    def homotopy_flow(self) -> Tensor:
        """(r, c), path: the seed moved along the deformations' geodesics."""

    def commutator(self) -> Tensor:
        """(r, c), path: how far the first two deformations are from commuting."""

    def functor_value(self) -> Tensor:
        """(r, q), model: its output for the source, by default the seed."""

    def functor_linearisation(self) -> Tensor:
        """
        (r, q), model: derivative along the last direction; with modules (r, 1), of the explained outputs.
        """

    def recursive_objective(self) -> Tensor:
        """(1, 5), barycenter energies: objectives of its stages."""

    def infinity_projection(self) -> Tensor:
        """(r, c): the mean of the reference tensors of with_infinity."""

    def infinity_energy(self) -> Tensor:
        """(1, L): |curvature| times the squared norm of each reference tensor."""

    def path_points(self) -> Tensor:
        """
        (n*r, c): the path's n points, one below the other; between two of them it runs straight.
        """

    def path_positions(self) -> Tensor:
        """(n, 1): the positions of the points along the path, from 0 to 1."""

    def path_answers(self) -> Tensor:
        """
        (n, r): the explained output at each point, a column for each row of the model's output.
        """

    def path_barycenter_distances(self) -> Tensor:
        """
        (n, 1): distance of each point from the barycenter's density, if that has the seed's shape.
        """

    def path_tower_distances(self) -> Tensor:
        """
        (n, L): distance of each point from each reference tensor of with_infinity.
        """

    def contributions(self) -> Tensor:
        """
        Each input's contribution to the change in the output, in the seed's shape.
        """

    def unexplained(self) -> float:
        """
        The largest difference between a sum of contributions and the change that it explains.
        """

    def mixes_rows(self) -> bool:
        """
        Whether a row of the output depends on other rows of the input, as with attention, or is random. contributions() and unexplained() then explain the sum of all rows' outputs.
        """

    def outputs(self) -> list[int]:
        """The explained column of the model's output, for each of its rows."""

    def view(self, path: spiraltorch.typing.AnyPath, shape: Sequence[int] | None = None, names: Sequence[str] | None = None, title: str | None = None, row: int = 0) -> None:
        """
        Draws the contributions and the output along the path as an SVG file: a heat map if the seed has images, or rows that are images of this `shape`, and else bars with the columns' `names`. Token ids are also drawn as a coloured text, whose words are the `names`.
        """

    def as_dict(self) -> dict[str, Tensor]:
        """All that there are, by name."""

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[Any, ...]: ...

    def __setstate__(self, arg: tuple[tuple[Any, ...], int], /) -> None: ...

class SpiralDifferentialTrace:
    """
    Explains a model's output by integrated gradients.

    `SpiralSession.trace(seed)` creates a trace for the input `seed`. The trace evaluates a model along
    a path from a baseline to each row of the seed, and attributes the change in the output to the
    columns (Sundararajan, Taly and Yan 2017). `resonate()` returns the `DifferentialResonance`.

    The following methods change the trace and return it. To branch it, call `copy.copy` first.

    - `via(model)` appends a module, a function or a matrix. To explain probabilities, append
      `via(nn.Softmax())` too. `output` is the column to explain, by default the largest in each row.
    - `compared_with(reference)` sets the baseline, such as the mean of the training data. The default
      is zero. A trace through matrices alone computes contributions only after this call.
    - `deform(generator, direction)` extends the path beyond the seed, along a geodesic of the ball.
      The seed, the baseline and the tower must then lie inside the ball.
    - `with_barycenter` and `with_infinity` set a barycenter and reference tensors (the *tower*), from
      which the path's distances are measured. `with_barycenter_from` computes that barycenter with the
      session's settings, and `with_barycenter_with` does so with another coupling.

    Attributes
    ----------
    sot_plan : SoT3DPlan or None
        The spiral whose radii space the path's steps, as from `trace(seed, sot={"steps": 64})`. That
        dict may also have a `spacing`. Without a spiral, the path has 32 equal steps.

    Notes
    -----
    A trace does not change a module's gradients, mode or buffers. Dropout is off, as in `predict`.
    If the model has a `PoincareBatchNorm`, call `model.eval()` first.

    `resonate_with_hypergrad(tape)` resonates, and makes the barycenter the tape's target. The other
    parts do not affect the tape. `objective_gradient` returns the gradient, with respect to the seed,
    of a weighted sum at the end of the path. Its terms are the explained `output`, the distance from
    the `barycenter` and the distances from the `tower`, and each weight is 1 by default.

    Examples
    --------
    >>> import spiraltorch as st
    >>> def price(x):
    ...     return 3 * x[:, :1] + x[:, 1:] ** 2
    >>> trace = st.SpiralSession("cpu").trace(st.Tensor([[1.0, 2.0]])).via(price)
    >>> [round(value, 2) for value in trace.resonate().contributions().data()]
    [3.0, 4.0]
    """

    def __copy__(self) -> SpiralDifferentialTrace: ...

    def deform(self, generator: spiraltorch.typing.TensorLike, direction: spiraltorch.typing.TensorLike) -> SpiralDifferentialTrace:
        """
        Extends the path by a geodesic of the ball, whose initial velocity is the elementwise product generator * direction. The input and the baseline must lie inside the ball.
        """

    @overload
    def via(self, kernel: spiraltorch.typing.TensorLike, source: spiraltorch.typing.TensorLike | None = None, output: int | None = None) -> SpiralDifferentialTrace:
        """Appends a linear map; source replaces the seed as its operand."""

    @overload
    def via(self, module: Module | Callable[[Tensor], Tensor], output: int | None = None) -> SpiralDifferentialTrace:
        """
        Appends a module or a function of a tensor. output is the column of the output to explain, by default the largest for the seed. Dropout is off during a trace.
        """

    def compared_with(self, reference: spiraltorch.typing.TensorLike) -> SpiralDifferentialTrace:
        """
        Where the path starts: a typical input, of the seed's shape or one row for all.
        """

    def across(self, topos: OpenTopos) -> SpiralDifferentialTrace:
        """The guard of this trace."""

    def with_barycenter(self, barycenter: ZSpaceBarycenter | dict[str, Any]) -> SpiralDifferentialTrace:
        """
        Sets a barycenter as a reference: the result has its objectives and the path's distances from it.
        """

    def with_barycenter_from(self, weights: spiraltorch.typing.Numbers, densities: Sequence[spiraltorch.typing.TensorLike]) -> SpiralDifferentialTrace:
        """
        Computes a barycenter with the session's settings, and sets it as with_barycenter does.
        """

    def with_barycenter_with(self, weights: spiraltorch.typing.Numbers, densities: Sequence[spiraltorch.typing.TensorLike], coupling: spiraltorch.typing.TensorLike | None = None) -> SpiralDifferentialTrace:
        """The same with this coupling, or none."""

    def with_infinity(self, levels: Sequence[spiraltorch.typing.TensorLike], curvatures: spiraltorch.typing.Numbers | None = None) -> SpiralDifferentialTrace:
        """
        Sets reference tensors of the seed's shape, the levels. The result has their mean, their squared norms times |curvatures|, and the path's distances from them.
        """

    def resonate(self) -> DifferentialResonance:
        """Evaluates the trace along its path."""

    def resonate_with_hypergrad(self, hypergrad: Hypergrad) -> DifferentialResonance:
        """The same, and the barycenter's path onto the tape."""

    def objective_gradient(self, *, output: float | None = None, barycenter: float | None = None, tower: float | None = None) -> Tensor:
        """
        Returns the gradient, by the seed, of a weighted sum at the end of the flow.

        Pass it to a tape's `accumulate_wave`, and `apply` lowers the sum. By default each part that the
        trace has counts once. Distances are hyperbolic if there are deformations, and else Euclidean.
        One distance covers all rows, while outputs are summed by row, so a row among many is pulled less.

        Parameters
        ----------
        output : float, default=None
            The weight of the sum of the explained outputs. A negative weight raises them.
        barycenter : float, default=None
            The weight of the distance from the barycenter's density, which needs the seed's shape.
        tower : float, default=None
            The weight of the distance from each level of `with_infinity`.
        """

    @property
    def sot_plan(self) -> SoT3DPlan | None:
        """The attached spiral plan, or None."""

    def __repr__(self) -> str: ...

class Launch:
    """
    One kernel launch of a `RankPlan`, as `RankPlan.lower()` lists them.

    Attributes
    ----------
    kernel : str
        The name of the kernel.
    grid, block, shared_bytes
        On a GPU, the numbers of workgroups, and the threads and the shared memory of each.
    tasks, threads : int
        On the CPU, the number of tasks, and of the threads that run them.

    Examples
    --------
    >>> import spiraltorch as st
    >>> plan = st.plan_topk(rows=1, cols=100, k=2, device="cpu")
    >>> [(launch.tasks, launch.threads) for launch in plan.lower()]
    [(1, 1)]
    """

    @property
    def kernel(self) -> str:
        """Its name."""

    @property
    def grid(self) -> tuple[int, int, int]:
        """Blocks."""

    @property
    def block(self) -> int:
        """Threads of a block."""

    @property
    def shared_bytes(self) -> int:
        """Workgroup memory."""

    @property
    def tasks(self) -> int:
        """CPU: tasks."""

    @property
    def threads(self) -> int:
        """CPU: threads."""

    def __eq__(self, other: object, /) -> bool: ...

    def __hash__(self) -> int: ...

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[Any, ...]: ...

    def __setstate__(self, arg: tuple[tuple[Any, ...], int], /) -> None: ...

class RankPlan:
    """
    Describes how a top-k, mid-k or bottom-k selection will run.

    `plan`, `plan_topk` and `SpiralSession.plan` create it, and `rank(plan, x)` runs it. The planner
    measures nothing: it applies the first rule that fits the problem and the device. `explain()` gives
    its reasons, `replace` changes its choice, and `to_dict` and `from_dict` store the plan.

    A plan is valid for one kind, shape and k. It needs a device with the capabilities that it was made
    for, which include the number of threads. A selection without `plan=` uses a cache of the last
    1,024 plans.

    Attributes
    ----------
    kind, rows, cols, k
        The problem. With `choice`, they are also the keys of the plan as a read-only mapping.
    choice : mapping
        The settings of the kernel, such as 'workgroup' and 'tile'.
    algorithm : str
        The chosen algorithm. `rejected` lists the earlier candidates, each with its reason.
    workspace_bytes : int
        The size of the one buffer of scratch memory.
    simulated : bool
        Whether the device is absent, so that the plan was made from a template and cannot run.
    provenance : {'rule', 'tuned', 'override'}
        Whether a rule, `spiraltorch tune` or `replace` chose the algorithm.

    Examples
    --------
    >>> import spiraltorch as st
    >>> plan = st.plan_topk(rows=1, cols=4, k=2, device="cpu")
    >>> plan["kind"], plan.k, plan.simulated
    ('topk', 2, False)
    >>> st.rank(plan, st.Tensor([[1.0, 9.0, 4.0, 7.0]])).values.tolist()
    [[9.0, 7.0]]
    """

    @property
    def kind(self) -> str:
        """topk, midk or bottomk."""

    @property
    def rows(self) -> int:
        """Rows."""

    @property
    def cols(self) -> int:
        """Columns."""

    @property
    def k(self) -> int:
        """Elements wanted of each row."""

    @property
    def choice(self) -> Mapping[str, Any]:
        """What is launched, a read-only mapping."""

    @property
    def use_2ce(self) -> bool:
        """More than one launch."""

    @property
    def workgroup(self) -> int:
        """Threads of the launch that reads the input."""

    @property
    def kl(self) -> int:
        """Items held per lane."""

    @property
    def channel_stride(self) -> int:
        """Columns of a piece of a split row; 0: not split."""

    @property
    def merge_kind(self) -> int:
        """0 sort or none, 1 workgroup or core, 2 warp, 3 radix."""

    @property
    def merge_detail(self) -> int:
        """
        0 none, 1 one queue, 2 lists, 3 tile sort, 4 warp queue, 6 and 7 radix.
        """

    @property
    def tile(self) -> int:
        """Columns read per sweep."""

    @property
    def compaction_tile(self) -> int:
        """Columns per tile of the ordered compaction; 0: none."""

    @property
    def k_effective(self) -> int:
        """min(k, cols)."""

    @property
    def device(self) -> str:
        """The device it is for."""

    @property
    def requested_device(self) -> str:
        """The requested device, as it was spelled."""

    @property
    def backend(self) -> str:
        """cpu, wgpu, cuda or hip."""

    @property
    def simulated(self) -> bool:
        """Made from a template: to read, never to execute."""

    @property
    def algorithm(self) -> str:
        """How it selects."""

    @property
    def sort_stage(self) -> str:
        """How survivors are sorted."""

    @property
    def subgroup(self) -> bool:
        """Whether subgroup operations are used."""

    @property
    def grid(self) -> tuple[int, int, int]:
        """Grid of the launch that reads the input; CPU: tasks first."""

    @property
    def block(self) -> int:
        """Its threads."""

    @property
    def shared_bytes(self) -> int:
        """Its workgroup memory."""

    @property
    def passes(self) -> int:
        """How often the input is read at most."""

    @property
    def workspace_bytes(self) -> int:
        """All scratch, allocated before the first launch."""

    @property
    def provenance(self) -> str:
        """rule, tuned or override."""

    @property
    def rejected(self) -> tuple[tuple[str, str], ...]:
        """(algorithm, reason) of each earlier choice that cannot serve."""

    @property
    def fingerprint(self) -> str:
        """Of the capabilities it was made for."""

    @property
    def planner_version(self) -> int:
        """
        Raised when stored plans and tuning tables no longer mean what they did.
        """

    def __getitem__(self, key: str, /) -> Any: ...

    def __contains__(self, key: object, /) -> bool: ...

    def __len__(self) -> int: ...

    def __iter__(self) -> Iterator[str]: ...

    def keys(self) -> list[str]:
        """kind, rows, cols, k, choice."""

    def values(self) -> list[Any]:
        """The keys' values."""

    def items(self) -> list[tuple[str, Any]]:
        """Pairs of key and value."""

    def get(self, key: str, default: Any | None = None) -> Any:
        """The key's value, or the default."""

    def lower(self, sorted: bool = True, nan: str = 'last') -> tuple[Launch, ...]:
        """The launches of one execution, in order."""

    def explain(self) -> str:
        """The choice and why, what was ruled out, and the launches."""

    def replace(self, **changes: str | int) -> RankPlan:
        """
        The plan with another algorithm, workgroup or channel_stride, validated.
        """

    def to_dict(self) -> dict[str, Any]:
        """All fields as plain values."""

    @staticmethod
    def from_dict(fields: dict[str, Any]) -> RankPlan:
        """
        The plan of such a dict; InvalidArgument where its fields do not agree.
        """

    def __eq__(self, other: object, /) -> bool: ...

    def __hash__(self) -> int: ...

    def __repr__(self) -> str: ...

    def __getstate__(self) -> str: ...

    def __setstate__(self, arg: str, /) -> None: ...

def plan(kind: str, rows: int, cols: int, k: int, device: str | None = None) -> RankPlan:
    """
    Plans a selection: kind topk, midk or bottomk; sizes 0 to 2**32-1. For a device that you lack, it returns a simulated plan, which cannot run.
    """

def plan_topk(rows: int, cols: int, k: int, device: str | None = None) -> RankPlan:
    """plan("topk", ...)."""

class IndexTensor:
    """
    Integers with up to six axes: rows to select, edges, or the columns that top-k selection found.
    """

    def __init__(self, data: Tensor | spiraltorch.typing.RowNumbers | int, *, device: str | None = None) -> None:
        """
        Copies an integer, an integer array, nested lists, or a Tensor of whole numbers.
        """

    def to_tensor(self) -> Tensor:
        """The indices as a Tensor; at most 2^24."""

    @property
    def device(self) -> str:
        """Where the elements live."""

    @property
    def dtype(self) -> Any:
        """int32 or int64, as NumPy has it."""

    def data(self) -> list[int]:
        """Flat row-major list."""

    def tolist(self) -> Any:
        """Nested lists, or a number without axes."""

    def item(self) -> int:
        """The only element."""

    @overload
    def reshape(self, rows: int, cols: int) -> IndexTensor:
        """The elements as a matrix of `rows` and `cols`; -1 for one infers it."""

    @overload
    def reshape(self, *shape: int | Sequence[int]) -> IndexTensor:
        """
        The elements in another `shape`, as in `x.reshape(2, -1, 4)`; -1 infers a length.
        """

    def view(self, *shape: int | Sequence[int]) -> IndexTensor:
        """
        The elements in another `shape`, as in `x.reshape(2, -1, 4)`; -1 infers a length.
        """

    def flatten(self, start_dim: int = 0, end_dim: int = -1) -> IndexTensor:
        """Joins the axes from `start_dim` to `end_dim`. The result is read-only."""

    def squeeze(self, dim: int | Sequence[int] | None = None) -> IndexTensor:
        """Removes the axes `dim`, or by default all, whose length is 1."""

    def unsqueeze(self, dim: int) -> IndexTensor:
        """Inserts an axis of length 1 at `dim`."""

    def contiguous(self) -> Self:
        """
        The same elements, of which a write reaches no origin. All tensors are contiguous.
        """

    @property
    def T(self) -> IndexTensor:
        """The transposed matrix."""

    @overload
    def transpose(self, axes: Sequence[int] | None = None) -> IndexTensor:
        """The transposed matrix. As in NumPy, a tuple of `axes` permutes."""

    @overload
    def transpose(self, dim0: int, dim1: int) -> IndexTensor:
        """Exchanges the axes `dim0` and `dim1`."""

    def permute(self, *dims: int | Sequence[int]) -> IndexTensor:
        """Reorders the axes: axis i of the result is axis `dims[i]`."""

    def flip(self, *dims: int | Sequence[int]) -> IndexTensor:
        """A copy in reverse order along the axes `dims`."""

    def expand(self, *shape: int | Sequence[int]) -> IndexTensor:
        """
        Broadcasts to a `shape`, in which -1 keeps a length. The result is read-only.
        """

    def repeat(self, *counts: int | Sequence[int]) -> IndexTensor:
        """
        Tiles the whole `counts` times along each axis, as PyTorch's `repeat` and NumPy's `tile`.
        """

    @overload
    def split(self, split_size: int, dim: int = 0) -> tuple[IndexTensor, ...]:
        """
        Cuts the axis `dim` into parts of the length `split_size`. The last may be shorter.
        """

    @overload
    def split(self, split_size: Sequence[int], dim: int = 0) -> tuple[IndexTensor, ...]:
        """Cuts the axis `dim` into parts of the lengths that `split_size` lists."""

    def chunk(self, chunks: int, dim: int = 0) -> tuple[IndexTensor, ...]:
        """Cuts the axis `dim` into at most `chunks` parts of equal length."""

    def unbind(self, dim: int = 0) -> tuple[IndexTensor, ...]:
        """The part at each position of the axis `dim`, without that axis."""

    def __array_ufunc__(self, ufunc: Any, method: str, *inputs: Any, **options: Any) -> Any: ...

    def __int__(self) -> int: ...

    def __index__(self) -> int: ...

    def __float__(self) -> float: ...

    def __bool__(self) -> bool: ...

    def __contains__(self, element: object | None) -> bool:
        """Whether any element equals a number."""

    @overload
    def __getitem__(self, key: int | tuple[int, int]) -> Any: ...

    @overload
    def __getitem__(self, key: spiraltorch.typing.Subscript) -> IndexTensor: ...

    def __iter__(self) -> Iterator[Any]: ...

    def to(self, device: str) -> IndexTensor:
        """The same tensor on a device."""

    def __dlpack__(self, **options: Any) -> Any: ...

    def __dlpack_device__(self) -> tuple[int, int]: ...

    @property
    def __array_interface__(self) -> dict[str, Any]: ...

    @property
    def rows(self) -> int:
        """The number of rows of a matrix."""

    @property
    def cols(self) -> int:
        """The number of columns of a matrix."""

    @ShapeAttribute
    def shape(self) -> tuple[int, ...]:
        """The length of each axis, also as shape()."""

    def __len__(self) -> int: ...

    def __repr__(self) -> str: ...

    @property
    def ndim(self) -> int:
        """The number of axes."""

    def numpy(self) -> spiraltorch.typing.IntArray:
        """
        A read-only NumPy array that shares the memory; a copy if the tensor is on a GPU.
        """

    def __array__(self, dtype: Any = None, copy: Any = None) -> spiraltorch.typing.IntArray: ...

    def __jax_array__(self) -> Any: ...

    def __getstate__(self) -> tuple[Any, ...]: ...

    @overload
    def __setstate__(self, arg: tuple[int, int, Sequence[int], bool], /) -> None: ...

    @overload
    def __setstate__(self, arg: tuple[tuple[int, int, Sequence[int], bool], int | Sequence[int]], /) -> None: ...

    def __eq__(self, other: object, /) -> Mask: ...  # type: ignore[override]

    def __ne__(self, other: object, /) -> Mask: ...  # type: ignore[override]

    def __hash__(self) -> int: ...

    @property
    def size(self) -> Size:
        """The number of elements. `size()` is the shape, and `size(dim)` one of its sides."""

    def numel(self) -> int:
        """Returns the number of elements."""

    def dim(self) -> int:
        """Returns `ndim`."""

    def ravel(self) -> IndexTensor:
        """Returns `reshape(-1)`."""

    def __add__(self, other: IndexTensor | float, /) -> Tensor: ...

    def __radd__(self, other: float, /) -> Tensor: ...

    def __sub__(self, other: IndexTensor | float, /) -> Tensor: ...

    def __rsub__(self, other: float, /) -> Tensor: ...

    def __mul__(self, other: IndexTensor | float, /) -> Tensor: ...

    def __rmul__(self, other: float, /) -> Tensor: ...

    def __truediv__(self, other: IndexTensor | float, /) -> Tensor: ...

    def __rtruediv__(self, other: float, /) -> Tensor: ...

    def long(self) -> IndexTensor:
        """Returns the elements as an IndexTensor, rounded toward zero."""

    def __round__(self, digits: int | None = None) -> int: ...

    def cpu(self) -> IndexTensor:
        """Returns `to("cpu")`."""

    def eq(self, other: object) -> Mask:
        """Returns `self == other`."""

    def __lt__(self, other: IndexTensor | float, /) -> Mask: ...

    def __le__(self, other: IndexTensor | float, /) -> Mask: ...

    def __gt__(self, other: IndexTensor | float, /) -> Mask: ...

    def __ge__(self, other: IndexTensor | float, /) -> Mask: ...

    def float(self) -> Tensor:
        """Returns the elements as a float32 Tensor, which may be this one."""

class RankResult(tuple[Tensor, IndexTensor]):
    """
    The elements that `topk`, `midk`, `bottomk` or `rank` has selected.

    It unpacks as (values, indices). If NaN leaves a row fewer than k candidates, the remaining slots
    hold NaN (with the bits 0x7FC00000) and the index -1.

    Attributes
    ----------
    values : Tensor of shape (rows, k)
        The selected elements, which are differentiable.
    indices : IndexTensor of shape (rows, k)
        Their columns, as int32, or as int64 from 2**31 columns on.
    plan : RankPlan
        The plan that ran.
    trace : tuple of Launch
        The kernel launches, which equal `plan.lower(sorted, nan)`.

    Examples
    --------
    >>> import spiraltorch as st
    >>> values, indices = st.bottomk(st.Tensor([[5.0, float("nan"), 2.0]]), 3)
    >>> values.tolist(), indices.tolist()
    ([[2.0, 5.0, nan]], [[2, 0, -1]])
    """

    @property
    def values(self) -> Tensor:
        """The input's elements."""

    @property
    def indices(self) -> IndexTensor:
        """Their columns."""

    @property
    def plan(self) -> RankPlan:
        """What ran."""

    @property
    def trace(self) -> tuple[Launch, ...]:
        """The launches as they were issued; equals plan.lower(sorted, nan)."""

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[Any, ...]: ...

    def __setstate__(self, arg: tuple[tuple[Any, ...], int], /) -> None: ...

def topk(tensor: spiraltorch.typing.TensorLike, k: int, *, device: str | None = None, sorted: bool = True, nan: str = 'last', plan: RankPlan | None = None, dim: int = -1, axis: int | None = None) -> RankResult:
    """
    The k largest elements of each row, largest first, equal ones lowest column first.

    >>> values, indices = topk(Tensor(1, 3, [1.0, 3.0, 2.0]), 2)
    >>> indices.tolist()
    [[1, 2]]
    """

def midk(tensor: spiraltorch.typing.TensorLike, k: int, *, device: str | None = None, sorted: bool = True, nan: str = 'last', plan: RankPlan | None = None, dim: int = -1, axis: int | None = None) -> RankResult:
    """
    The k central elements of each row in ascending order: of m elements, ranks (m - k)//2 and on. k = 1 is the (lower) median.
    """

def bottomk(tensor: spiraltorch.typing.TensorLike, k: int, *, device: str | None = None, sorted: bool = True, nan: str = 'last', plan: RankPlan | None = None, dim: int = -1, axis: int | None = None) -> RankResult:
    """The k smallest elements of each row, smallest first."""

def rank(plan: RankPlan, tensor: spiraltorch.typing.TensorLike, *, sorted: bool = True, nan: str = 'last') -> RankResult:
    """Executes a plan; kind and k are the plan's."""

def compact_range(tensor: spiraltorch.typing.TensorLike, low: float, high: float) -> tuple[Tensor, IndexTensor, IndexTensor]:
    """
    (values, indices, counts) of the elements with low <= x <= high: row 0's, then row 1's, in ascending column order; counts is (rows, 1). NaN is never selected.
    """

def band_split(gradient: spiraltorch.typing.TensorLike, above: int, beneath: int, tolerance: float = 0.0) -> tuple[str, tuple[float, float, float]]:
    """
    Splits a gradient by |g|: a string of A (the first `above`), B (the last `beneath`) and H (the rest, and every |g| <= tolerance), one letter an element, and the sums of |g| of A, H and B.
    """

def cumsum(input: spiraltorch.typing.TensorLike, dim: int | None = None, *, axis: int | None = None) -> Tensor:
    """
    Returns the running sums of the input along an axis.

    Parameters
    ----------
    dim, axis : {0, 1}
        Give one of the two. 0 sums down each column, and 1 or -1 along each row.
    """

def gather(input: spiraltorch.typing.TensorLike, dim: int | Tensor | spiraltorch.typing.RowNumbers = ..., index: Tensor | spiraltorch.typing.RowNumbers = ..., *, axis: int = ...) -> Tensor:
    """
    Returns elements of the input along an axis, as in PyTorch.

    Parameters
    ----------
    dim, axis : {0, 1}
        With 1 or -1 the result is x[i, index[i, j]], and with 0 it is x[index[i, j], j].
    index : IndexTensor, or rows of integers
        It has the shape of the result.
    """

def multinomial(input: spiraltorch.typing.TensorLike, num_samples: int = 1, replacement: bool = False, *, seed: int | None = None) -> IndexTensor:
    """
    Draws columns of each row in proportion to its weights.

    The input holds the weights, which must be finite and not negative. They need not add up to 1.

    Parameters
    ----------
    num_samples : int, default 1
        The number of draws from each row.
    replacement : bool, default False
        Whether a column may be drawn again.
    seed : int, optional
        By default the generator of `manual_seed` is used.

    Returns
    -------
    IndexTensor of shape (rows, num_samples), or (num_samples,) for a vector
        The columns, in the order in which they were drawn.
    """

def sample_logits(logits: spiraltorch.typing.TensorLike, *, temperature: float = 1.0, top_k: int | None = None, top_p: float = 1.0, seed: int | None = None) -> IndexTensor:
    """
    Draws the next token of each row from the softmax of its logits.

    The options apply in the order below. On a GPU, the logits stay there.

    Parameters
    ----------
    logits : Tensor of shape (rows, tokens)
        A logit of -inf is never drawn. NaN, +inf and a row without a finite logit are errors.
    temperature : float, default 1.0
        Divides the logits. 0 takes the largest.
    top_k : int, optional
        Keeps this many of the largest logits.
    top_p : float, default 1.0
        Keeps the fewest tokens whose probabilities add up to this.
    seed : int, optional
        Gives this call its own random numbers, which are the same in every call with that seed. For
        a reproducible text, leave it out and call `manual_seed` once before the loop.

    Returns
    -------
    IndexTensor of shape (rows, 1), or (1,) for a vector
        The tokens.

    Examples
    --------
    >>> sample_logits(Tensor([[0.0, 3.0, 1.0]]), top_p=0.5).tolist()
    [[1]]
    """

def load_safetensors(path: spiraltorch.typing.AnyPath, *, prefix: str = '') -> dict[str, Tensor]:
    """
    Reads a safetensors file as a dictionary of tensors.

    Floating-point numbers of 8 to 64 bits, integers and Booleans become float32, with a warning
    if that changes an integer. Of more than two axes, the last gives the columns, and all others the rows.
    `load_safetensors_header` has the original shapes and types.

    Parameters
    ----------
    path : str or path
        The file.
    prefix : str, default ''
        Only the tensors whose names begin with it are read. Their keys are the rest of the names.

    Returns
    -------
    dict of str to Tensor
        The tensors, sorted by name.
    """

def save_safetensors(tensors: Mapping[str, spiraltorch.typing.TensorLike], path: spiraltorch.typing.AnyPath, metadata: Mapping[str, str] | None = None, *, shapes: Mapping[str, Sequence[int]] | None = None) -> None:
    """
    Writes tensors as a safetensors file, atomically.

    Parameters
    ----------
    tensors : dict of str to Tensor
        Each is stored in float32, with a warning if that changes an integer.
    path : str or path
        The file.
    metadata : dict of str to str, optional
        Texts for the file's header.
    shapes : dict of str to sequence of int, optional
        The axes of some tensors, such as those of `load_safetensors_header`. The others keep their
        shapes. The first axes of a shape must multiply to the tensor's rows, and the others to
        its columns.
    """

class SafetensorsHeader:
    """The shapes, types and metadata in the header of a safetensors file."""

    @property
    def shapes(self) -> dict[str, list[int]]:
        """The shape of each tensor, by name."""

    @property
    def dtypes(self) -> dict[str, str]:
        """The type of each tensor by name, such as 'BF16'."""

    @property
    def metadata(self) -> dict[str, str]:
        """The file's metadata strings, by key."""

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[dict[str, list[int]], dict[str, str], dict[str, str]]: ...

    def __setstate__(self, arg: tuple[Mapping[str, Sequence[int]], Mapping[str, str], Mapping[str, str]], /) -> None: ...

def load_safetensors_header(path: spiraltorch.typing.AnyPath) -> SafetensorsHeader:
    """
    Reads the shapes, types and metadata of a safetensors file.

    Parameters
    ----------
    path : str or path
        The file.

    Returns
    -------
    SafetensorsHeader
        `save_safetensors` takes its `shapes` and `metadata`.
    """

class SparseMatrix:
    """
    A float32 matrix in compressed sparse row format, whose values may require a gradient.

    >>> a = SparseMatrix.from_edges([(0, 1), (1, 2)], normalize='row')
    >>> (a @ Tensor(3, 1, [1, 2, 4])).data()
    [2.0, 2.5, 2.0]
    """

    @staticmethod
    def from_edges(edges: Tensor | spiraltorch.typing.RowNumbers, nodes: int | None = None, *, weights: spiraltorch.typing.TensorLike | None | None = None, directed: bool = False, self_loops: bool = False, normalize: str | None = None) -> SparseMatrix:
        """
        The adjacency matrix of a list of edges.

        Parameters
        ----------
        edges : (m, 2) integers
            The two nodes of each edge.
        nodes : int, optional
            The number of nodes. By default the largest index is the last node.
        weights : m numbers, optional
            The weight of each edge. A repeated edge gets the sum, or without weights 1.
        directed : bool, default False
            Whether the edge (i, j) sets only the entry (i, j), so that i aggregates j.
        self_loops : bool, default False
            Whether to put a 1 where the diagonal has no entry.
        normalize : {'row', 'symmetric'}, optional
            Applies `normalize` after the self-loops.

        Returns
        -------
        SparseMatrix
            With a row and a column for each node.
        """

    @staticmethod
    def from_edge_index(edge_index: Tensor | spiraltorch.typing.RowNumbers, nodes: int | tuple[int, int] | None = None, *, weights: spiraltorch.typing.TensorLike | None | None = None, self_loops: bool = False, normalize: str | None = None) -> SparseMatrix:
        """
        The adjacency matrix of directed edges as PyTorch Geometric reads them.

        A target aggregates its sources, and a repeated edge counts each time.

        Parameters
        ----------
        edge_index : (2, m) integers
            The sources, and then the targets.
        nodes : int or (int, int), optional
            The number of nodes, or those of the sources and the targets of a bipartite graph.
            By default the largest index is the last node.
        weights : m numbers, optional
            The weight of each edge; 1 by default.
        self_loops : bool, default False
            Whether a node without a loop gets one of weight 1.
        normalize : {'row', 'symmetric'}, optional
            Divides by the target's in-degree, or by the square roots of both ends' in-degrees,
            as GCNConv does.

        Returns
        -------
        SparseMatrix
            With a row for each target and a column for each source.
        """

    @staticmethod
    def from_hierarchy(hierarchy: Hierarchy, *, directed: bool = False, self_loops: bool = False, normalize: str | None = None) -> SparseMatrix:
        """
        The adjacency matrix of a hierarchy.

        Parameters
        ----------
        hierarchy : Hierarchy
            It gives the weighted edges (child, parent), and the order of the nodes.
        directed : bool, default False
            Whether the edge (i, j) sets only the entry (i, j), so that i aggregates j.
        self_loops : bool, default False
            Whether to put a 1 where the diagonal has no entry.
        normalize : {'row', 'symmetric'}, optional
            Applies `normalize` after the self-loops.

        Returns
        -------
        SparseMatrix
            With a row and a column for each node.
        """

    @staticmethod
    def from_coo(rows: spiraltorch.typing.Indices, cols: spiraltorch.typing.Indices, values: spiraltorch.typing.TensorLike, shape: tuple[int, int]) -> SparseMatrix:
        """
        A matrix from the position and value of each entry.

        Parameters
        ----------
        rows, cols : nnz integers
            The positions. Values at one position are summed.
        values : nnz numbers or Tensor
            The values. A Tensor keeps its device and its gradient.
        shape : (int, int)
            The numbers of rows and columns.
        """

    @staticmethod
    def from_csr(indptr: spiraltorch.typing.Indices, indices: spiraltorch.typing.Indices, values: spiraltorch.typing.TensorLike, shape: tuple[int, int]) -> SparseMatrix:
        """
        A matrix from the three arrays of the compressed sparse row format.

        Parameters
        ----------
        indptr : rows + 1 integers
            Row i has the entries from indptr[i] up to indptr[i + 1].
        indices : nnz integers
            The column of each entry.
        values : nnz numbers or Tensor
            The value of each entry.
        shape : (int, int)
            The numbers of rows and columns.
        """

    @staticmethod
    def from_scipy(matrix: Any) -> SparseMatrix:
        """A copy of a SciPy sparse matrix or array."""

    def matmul(self, x: spiraltorch.typing.TensorLike) -> Tensor:
        """
        The (rows, k) product with the dense (cols, k) tensor `x`, also written `a @ x`.
        It is differentiable with respect to `x` and the values.
        """

    def __matmul__(self, x: spiraltorch.typing.TensorLike) -> Tensor: ...

    def __rmatmul__(self, x: spiraltorch.typing.TensorLike) -> Tensor: ...

    def with_values(self, values: spiraltorch.typing.TensorLike) -> SparseMatrix:
        """
        A matrix with this sparsity pattern and new (nnz, 1) values, such as attention scores.
        """

    def with_self_loops(self) -> SparseMatrix:
        """The matrix with a 1 at each place of the diagonal that has no entry."""

    def normalize(self, kind: str = 'symmetric') -> SparseMatrix:
        """
        Scales the entries for aggregation. An empty row stays empty.

        Parameters
        ----------
        kind : {'symmetric', 'row'}, default 'symmetric'
            'row' divides by the row's sum, which averages the neighbours. 'symmetric'
            divides by the roots of the row's and the column's sums (Kipf and Welling
            2017).
        """

    def softmax(self) -> SparseMatrix:
        """The softmax of each row's stored entries."""

    def transpose(self) -> SparseMatrix:
        """The transposed matrix."""

    @property
    def T(self) -> SparseMatrix:
        """The transposed matrix."""

    def sample_negative_edges(self, count: int, seed: int | None = None) -> IndexTensor:
        """
        Draws positions without an entry, uniformly and with replacement.

        Parameters
        ----------
        count : int
            The number of positions. None is on the diagonal of a square matrix.
        seed : int, optional
            By default the process-wide generator is used.

        Returns
        -------
        IndexTensor of shape (count, 2)
            The row and column of each. For a matrix of `from_edge_index` that is (target,
            source), the reverse of PyG's order.
        """

    def sample_neighbors(self, targets: spiraltorch.typing.Indices | Mask, fanouts: Sequence[int], seed: int | None = None) -> tuple[IndexTensor, list[SparseMatrix]]:
        """
        Samples the part of the graph that layers need for a batch of nodes.

        A self-loop always stays. The other values are scaled so that each sum is unbiased.

        Parameters
        ----------
        targets : integers or mask
            The nodes of the batch, which may repeat, or a Boolean for each node.
        fanouts : list of int
            For each layer, from the first, the neighbour limit per node; -1 for all.
        seed : int, optional
            By default the process-wide generator is used.

        Returns
        -------
        nodes : IndexTensor of shape (1, n)
            The nodes whose features the first layer needs.
        blocks : list of SparseMatrix
            The matrix of each layer. The last has a row for each target.

        >>> a = SparseMatrix.from_edges([(0, 1), (1, 2), (2, 3)])
        >>> nodes, blocks = a.sample_neighbors([0], [5, 5])
        >>> nodes.data(), [block.shape() for block in blocks]
        ([0, 1, 2], [(2, 3), (1, 2)])
        """

    @property
    def rows(self) -> int:
        """Number of rows."""

    @property
    def cols(self) -> int:
        """Number of columns."""

    @ShapeAttribute
    def shape(self) -> tuple[int, ...]:
        """The length of each axis, also as shape()."""

    @property
    def nnz(self) -> int:
        """Number of stored entries."""

    @property
    def device(self) -> str:
        """The device that holds the matrix."""

    def values(self) -> Tensor:
        """The (nnz, 1) values, sorted by row and then by column."""

    def row_indices(self) -> IndexTensor:
        """A vector with the row of each entry."""

    def col_indices(self) -> IndexTensor:
        """A vector with the column of each entry."""

    def __repr__(self) -> str: ...

    def to(self, device: str) -> SparseMatrix:
        """
        Returns a copy on the device, or the matrix itself if it is already there.
        """

    def index_select(self, rows: spiraltorch.typing.Indices | Mask) -> SparseMatrix:
        """
        The matrix of the `rows` that an IndexTensor, a list or a mask names, such as a batch's features.
        They may repeat. It is differentiable with respect to the values.
        """

    def to_dense(self) -> Tensor:
        """The matrix as a Tensor."""

    def to_scipy(self) -> Any:
        """A copy as a scipy.sparse.csr_array."""

    def __getstate__(self) -> tuple[IndexTensor, IndexTensor, Tensor, tuple[int, int]]: ...

    def __setstate__(self, arg: tuple[IndexTensor, IndexTensor, spiraltorch.typing.TensorLike, tuple[int, int]], /) -> None: ...

class EdgeSplit:
    """The result of `split_edges`, with two nodes in each row."""

    @property
    def train(self) -> IndexTensor:
        """The edges for the adjacency matrix and the loss."""

    @property
    def validation(self) -> IndexTensor:
        """Held-out edges for choosing a model."""

    @property
    def test(self) -> IndexTensor:
        """Held-out edges for the final score."""

    @property
    def validation_negatives(self) -> IndexTensor:
        """Node pairs without an edge, as many as there are validation edges."""

    @property
    def test_negatives(self) -> IndexTensor:
        """Further node pairs without an edge, as many as there are test edges."""

    @property
    def nodes(self) -> int:
        """The number of nodes, on both sides if the graph is bipartite."""

    @property
    def isolated(self) -> int:
        """The held-out edges with an end that has no training edge."""

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[IndexTensor, IndexTensor, IndexTensor, IndexTensor, IndexTensor, int, int]: ...

    def __setstate__(self, arg: tuple[IndexTensor, IndexTensor, IndexTensor, IndexTensor, IndexTensor, int, int], /) -> None: ...

def split_edges(edges: Tensor | spiraltorch.typing.RowNumbers, nodes: int | tuple[int, int] | None = None, *, validation: float = 0.05, test: float = 0.1, directed: bool = False, seed: int | None = None) -> EdgeSplit:
    """
    Splits edges for link prediction, so that no pair of nodes is in two parts.

    Repeated edges count once, and self-loops are left out. A warning counts the held-out edges
    at nodes without a training edge, which only features can predict.

    Parameters
    ----------
    edges : (m, 2) integers
        The two nodes of each edge. Transpose an edge_index.
    nodes : int or (int, int), optional
        By default the largest index is the last node. Two numbers count the sources and the
        targets of a bipartite graph, each numbered from 0. Every negative then has one of each.
    validation, test : float, default 0.05 and 0.1
        The fractions of the linked pairs that are held out.
    directed : bool, default False
        Whether edges keep their direction. Both directions of a pair stay in one part.
    seed : int, optional
        By default the process-wide generator is used.

    Returns
    -------
    EdgeSplit
        The three parts, and negatives for the held-out ones. In an undirected graph with one kind
        of node, all have the smaller node first.

    Raises
    ------
    InvalidArgument
        If a part would be empty, or too few pairs lack an edge.

    >>> ring = [(i, (i + step) % 50) for i in range(50) for step in (1, 2, 3, 4)]
    >>> split_edges(ring, seed=0)
    EdgeSplit(train=170, validation=10, test=20)
    """

class Euclidean:
    """Euclidean space, as a parameter's manifold."""

    def __init__(self) -> None: ...

    @staticmethod
    def dist(x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike, squared: bool = False, *, keepdim: bool = False) -> Tensor:
        """
        The distances of corresponding rows of `x` and `y`, or if `squared` their squares: a vector, or with `keepdim` a column.
        """

    @staticmethod
    def dist_matrix(x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike | None = None) -> Tensor:
        """
        The distances of all pairs of a row of `x` and one of `y`, which is `x` by default.
        """

    @staticmethod
    def expmap0(v: spiraltorch.typing.TensorLike) -> Tensor:
        """A copy of `v`."""

    @staticmethod
    def logmap0(y: spiraltorch.typing.TensorLike) -> Tensor:
        """A copy of `y`."""

    def __repr__(self) -> str: ...

    def __eq__(self, other: object, /) -> bool: ...

    def __hash__(self) -> int: ...

class Parameter(Tensor):
    """
    A trainable tensor that belongs to a manifold.

    Optimisers and tapes keep its rows on that manifold.

    Parameters
    ----------
    tensor : Tensor or array
        The initial values, which are copied. Rows on a ball are projected into it, now and on loading.
    manifold : nn.Euclidean, PoincareBall or Lorentz, optional
        The space of each row. The default is Euclidean.
    requires_grad : bool, default True
        False freezes the parameter.

    Attributes
    ----------
    tape : Hypergrad or None
        If a tape is attached, each backward pass adds the gradient to it, and `grad` reads its buffer.

    Examples
    --------
    >>> import spiraltorch as st
    >>> points = st.nn.Parameter(st.Tensor([[3.0, 4.0]]), st.PoincareBall())
    >>> points.norm().item() < 1
    True
    """

    def __init__(self, tensor: spiraltorch.typing.TensorLike, manifold: Euclidean | PoincareBall | Lorentz = ..., requires_grad: bool = True) -> None: ...

    @property
    def manifold(self) -> Euclidean | PoincareBall | Lorentz:
        """Euclidean(), a PoincareBall or a Lorentz."""

    @property
    def tape(self) -> Hypergrad | None:
        """The tape that takes gradients, or None."""

    def attach_tape(self, tape: Hypergrad) -> None:
        """Gradients go to the tape from now on; drops gradient and former tape."""

    def detach_tape(self) -> None:
        """Gradients go into grad again."""

    def __getstate__(self) -> tuple[Any, ...]: ...

    def __setstate__(self, arg: tuple[Any, ...], /) -> None: ...

    def __copy__(self) -> Parameter: ...

    def __repr__(self) -> str: ...

class LoadReport:
    """What loading left out on either side."""

    @property
    def missing(self) -> list[str]:
        """The module's names that were not given."""

    @property
    def unexpected(self) -> list[str]:
        """Given names that are not the module's."""

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[Any, ...]: ...

    def __setstate__(self, arg: tuple[tuple[Any, ...], int], /) -> None: ...

class Module:
    """
    The base class of layers and models.

    A subclass calls `super().__init__()` first, and defines `forward`. Parameters and modules are
    registered when you assign them to attributes. Those in a plain list, tuple or dict are neither
    trained nor saved, so use a `ModuleList`. Built-in layers cannot be subclassed.

    Calling a module passes its `args` and `kwargs` to `forward`, and activates a `cache=`, if given.

    Attributes
    ----------
    training : bool
        The mode, which `train()` and `eval()` set recursively. A subclass may override `train(mode)`,
        which trainers call too.

    Notes
    -----
    A layer named L has the parameters `L::weight` and `L::bias`. A parent module adds the prefix
    `attribute.`, and the entries of a `ModuleList` are named 0, 1 and so on.

    A layer may occur several times, and its parameters count once. `copy.deepcopy` preserves such
    sharing within a model.

    Initial weights are drawn from the generator of `manual_seed` in the order of construction, so a
    seed gives the same model in Python and C++. Hyperbolic layers between points of equal dimension
    start near the identity, so that deep stacks pass their input on.

    `load` and `load_state_dict` need matching names, but a state without any buffers leaves the buffers
    unchanged. A name may have or lack its position in a `Sequential`, if that is unambiguous. With
    `strict=False` they load what matches, so several files can each fill a part. With `prefix`, they
    load only the names with that prefix, and strip it. `load` rounds other float types to float32 if
    `cast` is true.

    `fit` keeps a part in evaluation mode if you called `eval()` on that part. If you called it on the
    whole model, or the model comes from `nn.open`, `fit` puts all of it into training mode.

    A `PoincareBatchNorm` whose parameters are both frozen uses its running statistics, and leaves them
    unchanged. If it has none yet, it follows its batches until you load some. One optimiser can serve
    before and after unfreezing, because Adam counts the steps of each parameter.

    Examples
    --------
    >>> import spiraltorch as st
    >>> class Block(st.nn.Module):
    ...     def __init__(self):
    ...         super().__init__()
    ...         self.inner = st.nn.Linear(4, 4)
    ...
    ...     def forward(self, x):
    ...         return x + self.inner(x).tanh()
    >>> list(Block().state_dict())
    ['inner.linear::weight', 'inner.linear::bias']
    """

    def __init__(self) -> None: ...

    def forward(self, *args: Any, **kwargs: Any) -> Tensor:
        """The map."""

    @overload
    def __call__(self: HasForward[P, T_co], *args: P.args, **kwargs: P.kwargs) -> T_co: ...
    @overload
    def __call__(self: HasForward[..., T_co], *args: Any, cache: KVCache | None, **kwargs: Any) -> T_co: ...

    def train(self, mode: bool = True) -> Self:
        """Sets the mode here and below; returns the module."""

    def eval(self) -> Self:
        """train(False)."""

    def requires_grad_(self, requires_grad: bool = True) -> Self:
        """
        Sets requires_grad of the parameters here and below; False freezes them. Returns the module.
        """

    def backward(self, input: spiraltorch.typing.TensorLike, grad_output: spiraltorch.typing.TensorLike) -> Tensor:
        """
        Forward, then the vector-Jacobian product: accumulates the parameters' gradients, returns the input's.
        """

    def __repr__(self) -> str: ...

    def parameters(self) -> list[Parameter]:
        """Every parameter once, in definition order."""

    def named_parameters(self) -> list[tuple[str, Parameter]]:
        """(name, parameter) pairs."""

    def children(self) -> list[Module]:
        """Direct parts that are modules."""

    def modules(self) -> list[Module]:
        """This module and all below it."""

    @property
    def training(self) -> bool:
        """Whether in training mode."""

    def zero_grad(self) -> None:
        """Drops all gradients; empties tapes."""

    def state_dict(self) -> dict[str, Tensor]:
        """
        Read-only copies of the parameters and buffers by name, and optional keys for curvatures and the kind of scores.
        """

    def load_state_dict(self, state: Mapping[str, spiraltorch.typing.TensorLike], strict: bool = True, *, prefix: str = '') -> LoadReport:
        """
        Copies values in by name, after all checks; strict wants exactly the own names. Returns the names left out.
        """

    def save(self, path: spiraltorch.typing.AnyPath, *, example: Any | None = None, other_example: Any | None = None) -> None:
        """
        Writes the parameters, buffers, metadata and the layers' settings as safetensors, atomically.

        `nn.open` rebuilds a model of built-in layers from such a file, in Python and in C++. With an
        example, the file also stores what the `forward` of your own classes and functions computes.

        Parameters
        ----------
        path : str or path-like
            The file to write.
        example : Tensor, array or tuple, optional
            An input, on which `forward` is recorded in evaluation mode. A tuple is the arguments of one
            call. A few rows suffice, and the opened model takes any number.
        other_example : Tensor, array or tuple, optional
            An input with other values and another number of rows, by which the recording is checked. By
            default it is derived from `example`.

        Raises
        ------
        Unsupported
            If `forward` cannot be recorded, for example because it branches on a tensor's values. The
            message names the line, and an existing file stays as it is.
        """

    def load(self, path: spiraltorch.typing.AnyPath, strict: bool = True, cast: bool = False, *, prefix: str = '') -> LoadReport:
        """
        Reads safetensors with matching names, or a checkpoint's module, after all checks; cast rounds other float types. Returns the names left out. With strict, refuses layers that would give other outputs than the saved ones.
        """

    def share_parameter(self, name: str, parameter: Parameter) -> None:
        """
        Ties a parameter to another module's, so that both train the same values.
        """

    def register_buffer(self, name: str, buffer: spiraltorch.typing.TensorLike) -> None:
        """A tensor that is saved and loaded with the parameters but not trained."""

    def named_buffers(self) -> list[tuple[str, Tensor]]:
        """(name, tensor) pairs; they share memory."""

    def set_metadata(self, key: str, value: str) -> None:
        """
        A text that is saved and loaded with the module; an empty one takes the key away.
        """

    def metadata(self) -> dict[str, str]:
        """The module's own texts by key, a copy."""

    def apply(self, fn: Callable[[Module], object]) -> Self:
        """Calls `fn` with each module below this one and then with this one, which it returns."""

class skip_init:
    """
    A context manager in which built-in layers skip the initialisation of their parameters.

    Their weights and biases take no memory, and no random numbers are drawn. Buffers are created as
    usual, and so are parameters whose values you give, such as a learnable curvature. It applies to
    the calling thread.

    A parameter gets its values from `load`, `load_state_dict`, a trainer's `resume`, or a write of
    all its elements, such as `copy_`. Until then, whatever needs its values raises `InvalidArgument`.

    Examples
    --------
    >>> from spiraltorch import nn
    >>> state = nn.Linear(4, 2).state_dict()
    >>> with nn.skip_init():
    ...     layer = nn.Linear(4, 2)
    >>> layer.load_state_dict(state)
    LoadReport(all names fit)
    """

    def __init__(self) -> None: ...

    def __enter__(self) -> None: ...

    def __exit__(self, *exc_info: object) -> None: ...

    def __repr__(self) -> str: ...

def open(path: spiraltorch.typing.AnyPath) -> Module:
    """
    Rebuilds a model from its file, and loads its weights.

    It runs no code from the file. Shared layers and tied weights stay shared. A class or function of
    your own that was saved with an example becomes a `RecordedModule`.

    Parameters
    ----------
    path : str or path-like
        A file of `Module.save`, or a trainer's checkpoint, from version 0.8.0 on.

    Returns
    -------
    Module
        The model, on the default device and in evaluation mode.

    Raises
    ------
    Unsupported
        If the model has a module or function of your own, and was saved without an example.
    FormatError
        If the file does not describe its layers, or is damaged.

    Examples
    --------
    >>> import os, tempfile
    >>> from spiraltorch import nn
    >>> with tempfile.TemporaryDirectory() as folder:
    ...     nn.Gelu("tanh").save(path := os.path.join(folder, "model.safetensors"))
    ...     nn.open(path)
    Gelu(approximate='tanh')
    """

class Conv2d(Module):
    """
    A two-dimensional convolution, with the results of PyTorch's.

    Images have their channels last: a batch has the shape (N, H, W, C).

    Parameters
    ----------
    in_channels, out_channels : int
        The channels of the input and of the result.
    kernel_size : int or pair of int
        The height and width of a filter.
    stride : int or pair of int, default 1
        The distance between two windows.
    padding : int, pair of int, 'valid' or 'same', default 0
        The zeros on each side. 'same' keeps the height and width, and needs a stride of 1.
    dilation : int or pair of int, default 1
        The distance between two pixels of a window.
    groups : int, default 1
        The number of groups of channels that are convolved apart.
    bias : bool, default True
        Whether each output channel has a bias.
    name : str
        The prefix of the parameters' names in `state_dict`.
    input_shape : tuple of int, optional
        The images' (height, width, channels), or (height, width) for one channel. With it, the layer
        also takes each image as a row, refuses other sizes, and knows its `output_shape`.
    """

    def __init__(self, in_channels: int, out_channels: int, kernel_size: int | Sequence[int], stride: int | Sequence[int] = 1, padding: int | Sequence[int] | str = 0, dilation: int | Sequence[int] = 1, groups: int = 1, bias: bool = True, *, input_shape: Sequence[int] | None = None, name: str = 'conv') -> None: ...

    @property
    def input_shape(self) -> tuple[int, int, int] | None:
        """
        The (height, width, channels) of the input's images, or None if the layer takes any.
        """

    @property
    def output_shape(self) -> tuple[int, int, int] | None:
        """
        The (height, width, channels) of the result's images, or None if they are unknown.
        """

    @property
    def output_dim(self) -> int:
        """The columns of the result's images, which a following head takes."""

    @property
    def in_channels(self) -> int:
        """The channels of the input."""

    @property
    def out_channels(self) -> int:
        """The channels of the result."""

    @property
    def kernel_size(self) -> tuple[int, int]:
        """The height and width of a filter."""

    @property
    def weight(self) -> Parameter:
        """The filters as columns. A filter has its channels last, like an image."""

    @property
    def bias(self) -> Parameter | None:
        """A row with a number for each output channel, or None."""

    @property
    def stride(self) -> tuple[int, int]:
        """The distance between two windows, down and across."""

    @property
    def dilation(self) -> tuple[int, int]:
        """The distance between two pixels of a window, down and across."""

    @property
    def groups(self) -> int:
        """The number of groups of channels."""

    @property
    def padding(self) -> tuple[int, int] | str:
        """The zeros above and to the left of an image, or 'same'."""

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class MaxPool2d(Module):
    """
    Each channel's maximum in each window, as in PyTorch.

    Parameters
    ----------
    kernel_size : int or pair of int
        The height and width of a window.
    stride : int or pair of int, optional
        The distance between two windows; `kernel_size` by default.
    padding : int or pair of int, default 0
        The pixels that are added on each side, at most half of `kernel_size`.
    ceil_mode : bool, default False
        Whether a last window may reach beyond the padding.
    dilation : int or pair of int, default 1
        The distance between two pixels of a window.
    input_shape : tuple of int, optional
        The images' (height, width, channels), or (height, width) for one channel. With it, the layer
        also takes each image as a row, refuses other sizes, and knows its `output_shape`.
    """

    def __init__(self, kernel_size: int | Sequence[int], stride: int | Sequence[int] | None = None, padding: int | Sequence[int] = 0, dilation: int | Sequence[int] = 1, *, ceil_mode: bool = False, input_shape: Sequence[int] | None = None) -> None: ...

    @property
    def input_shape(self) -> tuple[int, int, int] | None:
        """
        The (height, width, channels) of the input's images, or None if the layer takes any.
        """

    @property
    def output_shape(self) -> tuple[int, int, int] | None:
        """
        The (height, width, channels) of the result's images, or None if they are unknown.
        """

    @property
    def output_dim(self) -> int:
        """The columns of the result's images, which a following head takes."""

    @property
    def kernel_size(self) -> tuple[int, int]:
        """The height and width of a window."""

    @property
    def stride(self) -> tuple[int, int]:
        """The distance between two windows, down and across."""

    @property
    def padding(self) -> tuple[int, int]:
        """The pixels added above and to the left of an image."""

    @property
    def ceil_mode(self) -> bool:
        """Whether a last window may pass the padding."""

    @property
    def dilation(self) -> tuple[int, int]:
        """The distance between two pixels of a window, down and across."""

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class AvgPool2d(Module):
    """
    Each channel's mean in each window, as in PyTorch.

    Parameters
    ----------
    kernel_size : int or pair of int
        The height and width of a window.
    stride : int or pair of int, optional
        The distance between two windows; `kernel_size` by default.
    padding : int or pair of int, default 0
        The pixels that are added on each side, at most half of `kernel_size`.
    ceil_mode : bool, default False
        Whether a last window may reach beyond the padding.
    count_include_pad : bool, default True
        Whether the zeros of the padding count in the mean.
    input_shape : tuple of int, optional
        The images' (height, width, channels), or (height, width) for one channel. With it, the layer
        also takes each image as a row, refuses other sizes, and knows its `output_shape`.
    """

    def __init__(self, kernel_size: int | Sequence[int], stride: int | Sequence[int] | None = None, padding: int | Sequence[int] = 0, ceil_mode: bool = False, count_include_pad: bool = True, *, input_shape: Sequence[int] | None = None) -> None: ...

    @property
    def input_shape(self) -> tuple[int, int, int] | None:
        """
        The (height, width, channels) of the input's images, or None if the layer takes any.
        """

    @property
    def output_shape(self) -> tuple[int, int, int] | None:
        """
        The (height, width, channels) of the result's images, or None if they are unknown.
        """

    @property
    def output_dim(self) -> int:
        """The columns of the result's images, which a following head takes."""

    @property
    def kernel_size(self) -> tuple[int, int]:
        """The height and width of a window."""

    @property
    def stride(self) -> tuple[int, int]:
        """The distance between two windows, down and across."""

    @property
    def padding(self) -> tuple[int, int]:
        """The pixels added above and to the left of an image."""

    @property
    def ceil_mode(self) -> bool:
        """Whether a last window may pass the padding."""

    @property
    def count_include_pad(self) -> bool:
        """Whether the zeros of the padding count in the mean."""

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class GlobalAvgPool2d(Module):
    """
    Each channel's mean over the whole image, of the shape (N, C).

    Parameters
    ----------
    input_shape : tuple of int, optional
        The images' (height, width, channels), or (height, width) for one channel. With it, the layer
        also takes each image as a row, refuses other sizes, and knows its `output_shape`.
    """

    def __init__(self, *, input_shape: Sequence[int] | None = None) -> None: ...

    @property
    def input_shape(self) -> tuple[int, int, int] | None:
        """
        The (height, width, channels) of the input's images, or None if the layer takes any.
        """

    @property
    def output_shape(self) -> tuple[int, int, int] | None:
        """
        The (height, width, channels) of the result's images, or None if they are unknown.
        """

    @property
    def output_dim(self) -> int:
        """The columns of the result's images, which a following head takes."""

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class Flatten(Module):
    """
    Returns each sample as one row.

    It orders an image's features by channel, as PyTorch's weights need, whereas `x.flatten(1)`
    keeps the order of the memory. Without an `input_shape`, images need four axes.

    Parameters
    ----------
    input_shape : tuple of int, optional
        The images' (height, width, channels), or (height, width) for one channel. With it, the layer
        also takes each image as a row, refuses other sizes, and knows its `output_shape`.
    """

    def __init__(self, *, input_shape: Sequence[int] | None = None) -> None: ...

    @property
    def input_shape(self) -> tuple[int, int, int] | None:
        """
        The (height, width, channels) of the input's images, or None if the layer takes any.
        """

    @property
    def output_shape(self) -> tuple[int, int, int] | None:
        """
        The (height, width, channels) of the result's images, or None if they are unknown.
        """

    @property
    def output_dim(self) -> int:
        """The columns of the result's images, which a following head takes."""

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class BatchNorm(Module):
    """
    Standardises each position of the last axis, and applies a weight and a bias.

    It serves as PyTorch's `BatchNorm1d` and `BatchNorm2d`, with the channels last. In training
    it uses the statistics of the batch, which `fit` and `train_epoch` pool over the ranks. It uses its
    running statistics in evaluation mode, in a trace, for a batch of one row, and while its weight and
    bias are both frozen. The t-th batch has the share max(momentum, 1/t) in them.

    Parameters
    ----------
    num_features : int
        The columns of plain rows, or the channels of images.
    eps : float, default 1e-5
        Added to the variance.
    momentum : float, default 0.1
        The share of a batch in the running statistics.
    affine : bool, default True
        Whether there are a weight and a bias.
    name : str
        The prefix of the parameters' names in `state_dict`.
    input_shape : tuple of int, optional
        The images' (height, width, channels), or (height, width) for one channel. With it, the layer
        also takes each image as a row, refuses other sizes, and knows its `output_shape`.
    """

    def __init__(self, num_features: int, eps: float = 1e-05, momentum: float = 0.1, affine: bool = True, *, input_shape: Sequence[int] | None = None, name: str = 'batch_norm') -> None: ...

    @property
    def input_shape(self) -> tuple[int, int, int] | None:
        """
        The (height, width, channels) of the input's images, or None if the layer takes any.
        """

    @property
    def output_shape(self) -> tuple[int, int, int] | None:
        """
        The (height, width, channels) of the result's images, or None if they are unknown.
        """

    @property
    def output_dim(self) -> int:
        """The columns of the result's images, which a following head takes."""

    @property
    def eps(self) -> float:
        """The number that is added to the variance."""

    @property
    def momentum(self) -> float:
        """The share of a batch in the running statistics."""

    @property
    def affine(self) -> bool:
        """Whether there are a weight and a bias."""

    @property
    def num_features(self) -> int:
        """The columns, or the channels."""

    @property
    def weight(self) -> Parameter | None:
        """A row of factors, or None."""

    @property
    def bias(self) -> Parameter | None:
        """A row of shifts, or None."""

    @property
    def running_mean(self) -> Tensor:
        """The row of running means."""

    @property
    def running_var(self) -> Tensor:
        """The row of running variances."""

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class HyperbolicHead(Module):
    """
    A hyperbolic classifier of Euclidean features, in the place of a last `Linear` layer.

    The features x become the point of the hyperboloid with the spatial coordinates x/√input_dim. The
    logits are its distances from hyperplanes, as in `LorentzMLR`, times √input_dim. Near the origin
    that is a linear function, and far from it the logits grow as a logarithm. The results are those
    of `spiraltorch.torch.nn.HyperbolicHead` with its default manifold.

    Parameters
    ----------
    input_dim, classes : int
        The numbers of features and of logits.
    name : str
        The prefix of the parameters' names in `state_dict`.
    bias : bool, default True
        Whether the hyperplanes have a trained `offset`; otherwise they contain the origin.
    max_norm : float, optional
        If given, features are clipped to this norm, so the class of longer ones depends only on
        their direction. Such a head does not load the weights of one without clipping.
    curvature : float, default -1.0
        The curvature of the head's own hyperboloid.
    """

    def __init__(self, input_dim: int, classes: int, name: str = 'hyperbolic_head', *, bias: bool = True, max_norm: float | None = None, curvature: float = -1.0) -> None: ...

    def curvature(self) -> float:
        """The curvature of the hyperboloid."""

    @property
    def weight(self) -> Parameter:
        """The normals of the hyperplanes, as columns."""

    @property
    def offset(self) -> Parameter | None:
        """The hyperplanes' distances from the origin times √input_dim, or None."""

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class Upsample(Module):
    """
    Resizes images (N, H, W, C) or sequences (B, T, C), with the results of PyTorch's layer.

    Parameters
    ----------
    size : int or pair of int, optional
        The height and width of the result.
    scale_factor : float or pair of float, optional
        The factor of the height and width. Give either this or `size`.
    mode : {'nearest', 'nearest-exact', 'linear', 'bilinear'}, default 'nearest'
        How values are found. 'linear' is for sequences, and 'bilinear' for images.
    align_corners : bool, optional
        Whether the linear modes put the centres of the corner pixels onto each other.
    """

    def __init__(self, size: int | Sequence[int] | None = None, scale_factor: float | Sequence[float] | None = None, mode: str = 'nearest', align_corners: bool | None = None) -> None: ...

    @property
    def mode(self) -> str:
        """How values are found."""

    @property
    def align_corners(self) -> bool:
        """Whether the corners coincide."""

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class ConvTranspose2d(Module):
    """
    The transpose of a two-dimensional convolution, with the results of PyTorch's.

    Images have their channels last: a batch has the shape (N, H, W, C).

    Parameters
    ----------
    in_channels, out_channels : int
        The channels of the input and of the result.
    kernel_size : int or pair of int
        The height and width of a filter.
    stride : int or pair of int, default 1
        The distance in the result between the windows of two pixels.
    padding : int or pair of int, default 0
        The pixels that are cut from each side of the result.
    output_padding : int or pair of int, default 0
        The pixels that are added at the end, fewer than the stride or the dilation.
    groups : int, default 1
        The number of groups of channels that are convolved apart.
    bias : bool, default True
        Whether each output channel has a bias.
    dilation : int or pair of int, default 1
        The distance between two pixels of a window.
    name : str
        The prefix of the parameters' names in `state_dict`.
    input_shape : tuple of int, optional
        The images' (height, width, channels), or (height, width) for one channel. With it, the layer
        also takes each image as a row, refuses other sizes, and knows its `output_shape`.
    """

    def __init__(self, in_channels: int, out_channels: int, kernel_size: int | Sequence[int], stride: int | Sequence[int] = 1, padding: int | Sequence[int] = 0, output_padding: int | Sequence[int] = 0, groups: int = 1, bias: bool = True, dilation: int | Sequence[int] = 1, *, input_shape: Sequence[int] | None = None, name: str = 'conv') -> None: ...

    @property
    def input_shape(self) -> tuple[int, int, int] | None:
        """
        The (height, width, channels) of the input's images, or None if the layer takes any.
        """

    @property
    def output_shape(self) -> tuple[int, int, int] | None:
        """
        The (height, width, channels) of the result's images, or None if they are unknown.
        """

    @property
    def output_dim(self) -> int:
        """The columns of the result's images, which a following head takes."""

    @property
    def in_channels(self) -> int:
        """The channels of the input."""

    @property
    def out_channels(self) -> int:
        """The channels of the result."""

    @property
    def kernel_size(self) -> tuple[int, int]:
        """The height and width of a filter."""

    @property
    def weight(self) -> Parameter:
        """The filters as columns. A filter has its channels last, like an image."""

    @property
    def bias(self) -> Parameter | None:
        """A row with a number for each output channel, or None."""

    @property
    def stride(self) -> tuple[int, int]:
        """The distance between two windows, down and across."""

    @property
    def dilation(self) -> tuple[int, int]:
        """The distance between two pixels of a window, down and across."""

    @property
    def groups(self) -> int:
        """The number of groups of channels."""

    @property
    def padding(self) -> tuple[int, int]:
        """The pixels that are cut from each side."""

    @property
    def output_padding(self) -> tuple[int, int]:
        """The pixels added at the end."""

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class GRU(Module):
    """
    Gated recurrent units, with the results of PyTorch's.

    The input is (B, T, D), or packed rows with their `lengths`, which may be unequal. In a
    `Sequential`, the layer returns its output alone. The parameters are attributes with PyTorch's
    names, such as `weight_hh_l0`, and a weight has the shape (inputs, outputs).

    Parameters
    ----------
    input_size, hidden_size : int
        The widths of a token and of the hidden state.
    num_layers : int, default 1
        The number of stacked layers.
    bias : bool, default True
        Whether the gates have biases.
    batch_first : bool, default False
        It must be true for an input of three axes, which PyTorch would otherwise read as (T, B, D).
    dropout : float, default 0
        The dropout of the outputs of all layers but the last.
    bidirectional : bool, default False
        Whether each layer also runs backwards. The outputs of both directions are joined.
    """

    def __init__(self, input_size: int, hidden_size: int, num_layers: int = 1, bias: bool = True, batch_first: bool = False, dropout: float = 0.0, bidirectional: bool = False) -> None: ...

    @property
    def input_size(self) -> int:
        """The width of a token."""

    @property
    def hidden_size(self) -> int:
        """The width of the hidden state."""

    @property
    def num_layers(self) -> int:
        """The number of stacked layers."""

    @property
    def bias(self) -> bool:
        """Whether the gates have biases."""

    @property
    def batch_first(self) -> bool:
        """Whether it takes (B, T, D)."""

    @property
    def dropout(self) -> float:
        """The dropout between the layers."""

    @property
    def bidirectional(self) -> bool:
        """Whether it also runs back."""

    def forward(self, input: spiraltorch.typing.TensorLike, hx: spiraltorch.typing.TensorLike | None = None, *, lengths: Iterable[int] | int | None = None) -> tuple[Tensor, Tensor]:  # type: ignore[override]
        """
        Returns the output and the last hidden state, of the shape (num_layers × directions, B, hidden_size). `hx` is the first such state, and zeros by default.
        """

    def __getattr__(self, name: str) -> Any:
        """Returns a part such as `ih_l0`, or a parameter by PyTorch's name, such as `weight_ih_l0`."""

class LSTM(Module):
    """
    Long short-term memory, with the results of PyTorch's.

    The input is (B, T, D), or packed rows with their `lengths`, which may be unequal. In a
    `Sequential`, the layer returns its output alone. The parameters are attributes with PyTorch's
    names, such as `weight_hh_l0`, and a weight has the shape (inputs, outputs).

    Parameters
    ----------
    input_size, hidden_size : int
        The widths of a token and of the hidden state.
    num_layers : int, default 1
        The number of stacked layers.
    bias : bool, default True
        Whether the gates have biases.
    batch_first : bool, default False
        It must be true for an input of three axes, which PyTorch would otherwise read as (T, B, D).
    dropout : float, default 0
        The dropout of the outputs of all layers but the last.
    bidirectional : bool, default False
        Whether each layer also runs backwards. The outputs of both directions are joined.
    """

    def __init__(self, input_size: int, hidden_size: int, num_layers: int = 1, bias: bool = True, batch_first: bool = False, dropout: float = 0.0, bidirectional: bool = False) -> None: ...

    @property
    def input_size(self) -> int:
        """The width of a token."""

    @property
    def hidden_size(self) -> int:
        """The width of the hidden state."""

    @property
    def num_layers(self) -> int:
        """The number of stacked layers."""

    @property
    def bias(self) -> bool:
        """Whether the gates have biases."""

    @property
    def batch_first(self) -> bool:
        """Whether it takes (B, T, D)."""

    @property
    def dropout(self) -> float:
        """The dropout between the layers."""

    @property
    def bidirectional(self) -> bool:
        """Whether it also runs back."""

    def forward(self, input: spiraltorch.typing.TensorLike, hx: tuple[spiraltorch.typing.TensorLike, spiraltorch.typing.TensorLike] | None = None, *, lengths: Iterable[int] | int | None = None) -> tuple[Tensor, tuple[Tensor, Tensor]]:  # type: ignore[override]
        """
        Returns the output and the pair of the last hidden and cell states, of the shape (num_layers × directions, B, hidden_size). `hx` is the first such pair, and zeros by default.
        """

    def __getattr__(self, name: str) -> Any:
        """Returns a part such as `ih_l0`, or a parameter by PyTorch's name, such as `weight_ih_l0`."""

class Conv1d(Module):
    """
    A one-dimensional convolution, with the results of PyTorch's.

    Sequences have their channels last: a batch has the shape (B, T, C). If the layer keeps the length
    of a sequence, it also takes packed rows with their `lengths`.

    Parameters
    ----------
    in_channels, out_channels : int
        The channels of the input and of the result.
    kernel_size : int
        The tokens of a window.
    stride : int, default 1
        The distance between two windows.
    padding : int, 'valid' or 'same', default 0
        The zeros at each end. 'same' keeps the length, and needs a stride of 1.
    dilation : int, default 1
        The distance between two tokens of a window.
    groups : int, default 1
        The number of groups of channels that are convolved apart.
    bias : bool, default True
        Whether each output channel has a bias.
    """

    def __init__(self, in_channels: int, out_channels: int, kernel_size: int, stride: int = 1, padding: int | str = 0, dilation: int = 1, groups: int = 1, bias: bool = True) -> None: ...

    def forward(self, input: spiraltorch.typing.TensorLike, lengths: Iterable[int] | int | None = None) -> Tensor:
        """
        The output. For sequence layers, the input is (B, T, D), or packed rows. Then lengths lists the sequences' numbers of rows, or is one number for all.
        """

    @property
    def in_channels(self) -> int:
        """The channels of the input."""

    @property
    def out_channels(self) -> int:
        """The channels of the result."""

    @property
    def kernel_size(self) -> int:
        """The tokens of a window."""

    @property
    def stride(self) -> int:
        """The distance between two windows."""

    @property
    def dilation(self) -> int:
        """The distance between a window's tokens."""

    @property
    def groups(self) -> int:
        """The number of groups of channels."""

    @property
    def weight(self) -> Parameter:
        """
        The filters as columns. A filter has its channels last, like a sequence.
        """

    @property
    def bias(self) -> Parameter | None:
        """A row with a number for each output channel, or None."""

class Linear(Module):
    """
    A fully connected layer, which computes input @ weight + bias.

    Parameters
    ----------
    input_dim, output_dim : int
        The columns of the input and of the result.
    name : str, default 'linear'
        The prefix of the parameters' names in `state_dict`.
    bias : bool, default True
        Whether a bias is added.
    init : {'kaiming', 'xavier', 'zeros'}, default 'kaiming'
        'kaiming' draws weights uniformly within gain / sqrt(input_dim), as PyTorch does. 'xavier' draws
        them within gain * sqrt(6 / (input_dim + output_dim)), with a bias of zeros.
    gain : float, default 1.0
        Scales the initial weights. A deep stack with ReLU trains better with 6 ** 0.5.

    Attributes
    ----------
    weight : Parameter of shape (input_dim, output_dim)
        It is the transpose of PyTorch's weight.
    bias : Parameter of shape (1, output_dim), or None

    Examples
    --------
    >>> import spiraltorch as st
    >>> layer = st.nn.Linear(4, 2, name="head")
    >>> layer(st.Tensor(8, 4)).shape, list(layer.state_dict())
    ((8, 2), ['head::weight', 'head::bias'])
    """

    def __init__(self, input_dim: int, output_dim: int, name: str = 'linear', *, bias: bool = True, init: str = 'kaiming', gain: float = 1.0) -> None: ...

    @property
    def weight(self) -> Parameter:
        """The trainable (input_dim, output_dim) matrix."""

    @property
    def bias(self) -> Parameter | None:
        """The trainable (1, output_dim) bias, or None with `bias=False`."""

    @property
    def in_features(self) -> int:
        """The width of the inputs."""

    @property
    def out_features(self) -> int:
        """The width of the outputs."""

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class Sequential(Module):
    """
    Runs layers in order, each on the result of the one before.

    It can be indexed and iterated like a list.

    Parameters
    ----------
    layers, *more : Module or callable
        The layers, as one list or as separate arguments. A layer may be a plain function of a tensor,
        but the parameters that such a function uses are not trained.

    Notes
    -----
    If the layers have distinct names, their parameters keep these names, so adding a uniquely named
    layer renames nothing. Otherwise each name is prefixed with the layer's position.

    Examples
    --------
    >>> import spiraltorch as st
    >>> model = st.nn.Sequential(st.nn.Linear(4, 8), st.nn.ReLU(), st.nn.Linear(8, 2), abs)
    >>> model(st.Tensor(5, 4)).shape, model[0].weight.shape
    ((5, 2), (4, 8))
    """

    def __init__(self, layers: Iterable[spiraltorch.typing.Layer] | spiraltorch.typing.Layer = (), *more: spiraltorch.typing.Layer) -> None: ...

    def forward(self, input: spiraltorch.typing.TensorLike, lengths: Iterable[int] | int | None = None) -> Tensor:
        """
        The output. For sequence layers, the input is (B, T, D), or packed rows. Then lengths lists the sequences' numbers of rows, or is one number for all.
        """

    @property
    def output_shape(self) -> tuple[int, int, int] | None:
        """
        The (height, width, channels) of the result's images, or None if they are unknown.
        """

    @property
    def output_dim(self) -> int:
        """The columns of the result's images, which a following head takes."""

    def append(self, layer: spiraltorch.typing.Layer) -> Self:
        """Adds a layer at the end, and returns the container."""

    def __len__(self) -> int: ...

    def __bool__(self) -> bool: ...

    @overload
    def __getitem__(self, key: int) -> Module: ...

    @overload
    def __getitem__(self, key: slice) -> Sequential: ...

    def __setitem__(self, key: int, layer: spiraltorch.typing.Layer) -> None: ...

    def __iter__(self) -> Iterator[Module]: ...

class ModuleList(Module):
    """
    Modules in a list, so that the module that owns it trains and saves them.
    """

    def __init__(self, modules: Iterable[Module] | Module = (), *more: Module) -> None: ...

    def append(self, module: Module) -> Self:
        """Adds a layer at the end, and returns the container."""

    def __len__(self) -> int: ...

    def __bool__(self) -> bool: ...

    @overload
    def __getitem__(self, key: int) -> Module: ...

    @overload
    def __getitem__(self, key: slice) -> ModuleList: ...

    def __setitem__(self, key: int, layer: Module) -> None: ...

    def __iter__(self) -> Iterator[Module]: ...

class Relu(Module):
    """max(x, 0)."""

    def __init__(self) -> None: ...

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class Identity(Module):
    """Returns its input."""

    def __init__(self) -> None: ...

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class Tanh(Module):
    """Elementwise hyperbolic tangent."""

    def __init__(self) -> None: ...

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class Sigmoid(Module):
    """1/(1 + exp(-x))."""

    def __init__(self) -> None: ...

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class SiLU(Module):
    """x·sigmoid(x)."""

    def __init__(self) -> None: ...

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class Softmax(Module):
    """The softmax along the axis `dim`."""

    def __init__(self, dim: int = -1) -> None: ...

    @property
    def dim(self) -> int:
        """The axis along which it normalises."""

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class LogSoftmax(Module):
    """The logarithm of the softmax along the axis `dim`."""

    def __init__(self, dim: int = -1) -> None: ...

    @property
    def dim(self) -> int:
        """The axis along which it normalises."""

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class Gelu(Module):
    """x·Φ(x); approximate='tanh' for its usual approximation."""

    def __init__(self, approximate: str = 'none') -> None: ...

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class Dropout(Module):
    """Drops elements with probability p in training."""

    def __init__(self, p: float = 0.5) -> None: ...

    @property
    def p(self) -> float:
        """The probability that an element is dropped in training."""

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class LayerNorm(Module):
    """Rows to mean 0 and variance 1, then times weight plus bias."""

    def __init__(self, dim: int, eps: float = 1e-05, name: str = 'layer_norm', *, affine: bool = True, bias: bool = True) -> None: ...

    @property
    def weight(self) -> Parameter | None:
        """The trainable (1, dim) factor, or None if the layer has none."""

    @property
    def bias(self) -> Parameter | None:
        """The trainable (1, dim) bias, or None if the layer has none."""

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class RMSNorm(Module):
    """
    Divides each row of `dim` columns by √(mean(x²) + eps), and if `affine` multiplies it by a weight, which is stored under `name`. `eps` is by default the machine epsilon of float32.
    """

    def __init__(self, dim: int, eps: float | None = None, name: str = 'rms_norm', *, affine: bool = True) -> None: ...

    @property
    def weight(self) -> Parameter | None:
        """The trainable (1, dim) factor, or None with `affine=False`."""

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class Embedding(Module):
    """
    Rows of a table by number.

    The table has `count` rows of `dim` columns, and is stored under `name`. Its values start as normal numbers with the standard deviation `std`; a table that a `TiedLinear` shares needs about 0.02.
    """

    def __init__(self, count: int, dim: int, name: str = 'embedding', *, std: float = 1.0) -> None: ...

    def forward(self, input: Tensor | spiraltorch.typing.RowNumbers | int) -> Tensor:
        """
        Rows by number, from a Tensor of integers, an IndexTensor or a sequence. The result has one more axis, but with `lengths` or in a `Packed` a column of n tokens gives n rows.
        """

    @property
    def weight(self) -> Parameter:
        """The trainable (count, dim) table."""

class TiedLinear(Module):
    """
    An output layer whose weights are those of an `embedding`: x @ table.T.

    It gives a logit for each row of the table, which is neither copied nor stored twice.
    """

    def __init__(self, embedding: Embedding) -> None: ...

    @property
    def embedding(self) -> Embedding:
        """The embedding whose table is this layer's weight."""

class PoincareEmbedding(Module):
    """Points of the ball by number."""

    def __init__(self, count: int, dim: int, curvature: float = -1.0, init_radius: float = 0.001, name: str = 'poincare_embedding', rim: float = 0.99999) -> None: ...

    @staticmethod
    def from_pretrained(points: spiraltorch.typing.TensorLike, curvature: float = -1.0, name: str = 'poincare_embedding', rim: float = 0.99999) -> PoincareEmbedding:
        """
        A table `name` with a copy of these points; `rim` as of PoincareBall.

        The ball of a Parameter replaces the defaults of `curvature` and `rim`. A stated
        curvature that differs from it is an error.
        """

    def forward(self, input: Tensor | spiraltorch.typing.RowNumbers | int) -> Tensor:
        """
        Rows by number, from a Tensor of integers, an IndexTensor or a sequence. The result has one more axis, but with `lengths` or in a `Packed` a column of n tokens gives n rows.
        """

    def distance(self, i: int, j: int) -> float:
        """Between the points i and j."""

    def ball(self) -> PoincareBall:
        """The ball that contains the points."""

    def curvature(self) -> float:
        """That of the ball."""

    @property
    def weight(self) -> Parameter:
        """The trainable (count, dim) table of points."""

class PoincareLinear(Module):
    """(W ⊗ x) ⊕ b in the ball."""

    def __init__(self, input_dim: int, output_dim: int, curvature: float = -1.0, name: str = 'poincare_linear', *, bias: bool = True, gain: float = 1.0, rim: float = 0.99999) -> None: ...

    def curvature(self) -> float:
        """That of the ball."""

    @property
    def weight(self) -> Parameter:
        """The trainable (input_dim, output_dim) matrix."""

    @property
    def bias(self) -> Parameter | None:
        """The trainable (1, output_dim) point, or None with `bias=False`."""

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class PoincareMLR(Module):
    """
    Multinomial logistic regression in the ball (Shimizu et al. 2021).

    It maps (r, dim) points to (r, classes) logits, which grow with the signed distances to
    hyperplanes. They are finite for every finite offset. Train it with `CrossEntropy`.

    Parameters
    ----------
    dim, classes : int
        The columns of a point, and the number of classes.
    curvature : float, default -1.0
        The negative curvature.
    name : str
        The prefix of the parameters' names in `state_dict`.
    gain : float, default 1.0
        Scales the initial weights. For points farther than about 6 from the origin, Adam needs 0.25.
    rim : float, default 0.99999
        Where points are clipped, as in `PoincareBall`.
    logit_scale : float, default 1.0
        Multiplies the logits and divides the initial weights, so that Adam moves the logits that much
        faster. Stored weights need the value that they were trained with.

    Examples
    --------
    >>> import spiraltorch as st
    >>> st.nn.PoincareMLR(4, 3)(st.PoincareBall().expmap0(st.Tensor.ones(5, 4))).shape
    (5, 3)
    """

    def __init__(self, dim: int, classes: int, curvature: float = -1.0, name: str = 'poincare_mlr', *, gain: float = 1.0, rim: float = 0.99999, logit_scale: float = 1.0) -> None: ...

    def curvature(self) -> float:
        """That of the ball."""

    @property
    def weight(self) -> Parameter:
        """
        The trainable (dim, classes) matrix, whose columns are the hyperplanes' normals.
        """

    @property
    def offset(self) -> Parameter:
        """
        Half the signed distance of each hyperplane from the origin, as a trainable row.
        """

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class LearnableBall(Module):
    """
    A Poincaré ball whose curvature is trained.

    It has the operations of `PoincareBall`, with gradients with respect to the
    curvature too. Called as a layer, it is `expmap0`. `from_unit(layer(to_unit(x)))`
    runs a layer of curvature -1 in this ball.

    Parameters
    ----------
    curvature : float, default -1.0
        The initial curvature, which is negative.
    name : str
        The prefix of the parameters' names in `state_dict`.
    rim : float, default 0.99999
        The largest √κ‖x‖ of a point, as in `PoincareBall`.

    Examples
    --------
    >>> ball = LearnableBall()
    >>> ball.dist(ball(Tensor([[1.0, 2.0]])), ball(Tensor([[2.0, 1.0]]))).backward()
    >>> ball.log_curvature.grad.shape()
    (1, 1)
    """

    def __init__(self, curvature: float = -1.0, name: str = 'ball', *, rim: float = 0.99999) -> None: ...

    @property
    def log_curvature(self) -> Parameter:
        """The parameter p of the curvature -exp(p)."""

    def curvature(self) -> Tensor:
        """
        The current curvature, as a tensor without dimensions that has a gradient.
        """

    def radius(self) -> Tensor:
        """1/√κ, as a tensor without dimensions that has a gradient."""

    def frozen(self) -> PoincareBall:
        """The manifold of the current curvature, as a constant."""

    def to_unit(self, x: spiraltorch.typing.TensorLike) -> Tensor:
        """
        Returns √κ·x: the points, tangent vectors or distances `x` for curvature -1.
        """

    def from_unit(self, x: spiraltorch.typing.TensorLike) -> Tensor:
        """
        Returns x/√κ: the points, tangent vectors or distances `x` for this curvature.
        """

    def rim(self) -> float:
        """The largest √κ‖x‖ of a point."""

    def expmap0(self, v: spiraltorch.typing.TensorLike) -> Tensor:
        """
        The exponential map at the origin, tanh(√κ‖v‖)/(√κ‖v‖)·v.

        Parameters
        ----------
        v : Tensor of shape (r, c)
            Tangent vectors at the origin, such as ordinary features.

        Returns
        -------
        Tensor of shape (r, c)
            Points at the distance 2‖v‖ from the origin, clipped to the rim.
        """

    def logmap0(self, y: spiraltorch.typing.TensorLike) -> Tensor:
        """
        The logarithmic map at the origin, which inverts `expmap0`.

        Parameters
        ----------
        y : Tensor
            Points, one in each row.

        Returns
        -------
        Tensor
            Tangent vectors at the origin, of the shape of `y`.
        """

    def expmap(self, x: spiraltorch.typing.TensorLike, v: spiraltorch.typing.TensorLike) -> Tensor:
        """
        The exponential map: follows each tangent vector along a geodesic.

        Parameters
        ----------
        x : Tensor
            Points, one in each row. A single row is repeated.
        v : Tensor
            Tangent vectors at `x`, with as many columns.

        Returns
        -------
        Tensor
            The points that are reached.
        """

    def logmap(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike) -> Tensor:
        """
        The logarithmic map, which inverts `expmap`.

        Parameters
        ----------
        x, y : Tensor
            Points, one in each row. A single row is repeated.

        Returns
        -------
        Tensor
            The tangent vectors at `x` that lead to `y`.
        """

    def geodesic(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike, t: spiraltorch.typing.TensorLike | float) -> Tensor:
        """
        A point of the geodesic through two points.

        Parameters
        ----------
        x, y : Tensor
            Points, one in each row. A single row is repeated.
        t : float or Tensor of shape (r,)
            The position: 0 gives `x`, 0.5 the midpoint, and 1 gives `y`.

        Returns
        -------
        Tensor
            One point for each row.
        """

    def dist(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike, squared: bool = False, *, keepdim: bool = False) -> Tensor:
        """
        The geodesic distances of corresponding rows.

        Parameters
        ----------
        x, y : Tensor
            Points along the last axis. The other axes broadcast.
        squared : bool, default False
            Whether to return the squares.
        keepdim : bool, default False
            Whether to keep the last axis, with the length 1.

        Returns
        -------
        Tensor
            The distances, without the last axis.
        """

    def dist_matrix(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike | None = None) -> Tensor:
        """
        The geodesic distances of all pairs of rows.

        Parameters
        ----------
        x : Tensor
            Points, one in each of r rows.
        y : Tensor, optional
            Points, one in each of s rows; `x` by default.

        Returns
        -------
        Tensor of shape (r, s)
            The distances.
        """

    def parallel_transport(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike, v: spiraltorch.typing.TensorLike) -> Tensor:
        """
        Moves tangent vectors along geodesics, and keeps their lengths and angles.

        Parameters
        ----------
        x, y : Tensor
            The first and the last point, one in each row.
        v : Tensor
            Tangent vectors at `x`.

        Returns
        -------
        Tensor
            Tangent vectors at `y`.
        """

    def egrad2rgrad(self, x: spiraltorch.typing.TensorLike, g: spiraltorch.typing.TensorLike) -> Tensor:
        """
        Converts Euclidean gradients to Riemannian ones.

        Parameters
        ----------
        x : Tensor
            Points, one in each row.
        g : Tensor
            The gradients with respect to the coordinates of `x`, such as `x.grad`.

        Returns
        -------
        Tensor
            Tangent vectors at `x`.
        """

    def mobius_scalar(self, t: spiraltorch.typing.TensorLike | float, x: spiraltorch.typing.TensorLike) -> Tensor:
        """
        Multiplies the distance of each point from the origin: t ⊗ x.

        Parameters
        ----------
        t : float or Tensor of shape (r,)
            The factor, for all rows or for each.
        x : Tensor
            Points, one in each of r rows.

        Returns
        -------
        Tensor
            Points, of the shape of `x`.
        """

    def gyromidpoint(self, x: spiraltorch.typing.TensorLike, weights: spiraltorch.typing.Numbers | None = None) -> Tensor:
        """
        A weighted midpoint in closed form, which lies near the Fréchet mean.

        Parameters
        ----------
        x : Tensor
            Points, one in each of r rows.
        weights : r numbers, optional
            The non-negative weight of each row; equal by default.

        Returns
        -------
        Tensor
            One row: the normalised centroid on the hyperboloid.
        """

    def frechet_mean(self, x: spiraltorch.typing.TensorLike, weights: spiraltorch.typing.Numbers | None = None, tol: float = 1e-09, max_iter: int = 1000) -> Tensor:
        """
        The point that minimises the weighted sum of squared distances.

        Parameters
        ----------
        x : Tensor
            Points, one in each of r rows.
        weights : r numbers, optional
            The non-negative weight of each row; equal by default.
        tol : float, default 1e-9
            The iteration ends when the scaled gradient is smaller.
        max_iter : int, default 1000
            An error is raised after this many iterations.

        Returns
        -------
        Tensor
            One row.
        """

    def project(self, x: spiraltorch.typing.TensorLike) -> Tensor:
        """
        Returns `x`, with each row that lies beyond `rim` scaled back to that radius.
        """

    def mobius_add(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike) -> Tensor:
        """
        Möbius addition x ⊕ y, which moves y as the origin moves to x.

        Parameters
        ----------
        x, y : Tensor
            Points, one in each row. A single row is repeated.

        Returns
        -------
        Tensor
            Points.
        """

    def mobius_matvec(self, m: spiraltorch.typing.TensorLike, x: spiraltorch.typing.TensorLike) -> Tensor:
        """
        A linear map in the tangent space at the origin: expmap0(logmap0(x) @ m).

        Parameters
        ----------
        m : Tensor of shape (c, q)
            The matrix.
        x : Tensor of shape (r, c)
            Points.

        Returns
        -------
        Tensor of shape (r, q)
            Points.
        """

    def gyration(self, a: spiraltorch.typing.TensorLike, b: spiraltorch.typing.TensorLike, v: spiraltorch.typing.TensorLike) -> Tensor:
        """
        Rotates the rows of `v` by gyr[a, b], for the points in the rows of `a` and `b`.
        """

    def product_dist(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike) -> float:
        """
        The distance in a product of balls, with one ball for each row.

        Parameters
        ----------
        x, y : Tensor of shape (r, c)
            Points.

        Returns
        -------
        float
            The root of the sum of the rows' squared distances. It has no gradient.
        """

    def conformal_factor(self, x: spiraltorch.typing.TensorLike, *, keepdim: bool = False) -> Tensor:
        """
        Returns 2/(1 - κ‖x‖²) for the r points of `x`: a vector, or with `keepdim` a column.
        """

    def to_lorentz(self, x: spiraltorch.typing.TensorLike) -> Tensor:
        """
        Converts the (r, c) points `x` to (r, c + 1) points of the hyperboloid, time
        first.
        """

    def group_means(self, x: spiraltorch.typing.TensorLike, groups: IndexTensor | spiraltorch.typing.Numbers, weights: spiraltorch.typing.Numbers | None = None, tol: float = 1e-09, max_iter: int = 1000) -> Tensor:
        """
        The Fréchet mean of each group of rows.

        Parameters
        ----------
        x : Tensor of shape (r, c)
            Points.
        groups : r integers
            The group of each row, from 0 to g - 1 with none left out.
        weights : r numbers, optional
            The non-negative weight of each row; equal by default.
        tol : float, default 1e-9
            The iteration ends when the scaled gradient is smaller.
        max_iter : int, default 1000
            An error is raised after this many iterations.

        Returns
        -------
        Tensor of shape (g, c)
            The means, in the order of the groups.
        """

    def view(self, points: spiraltorch.typing.TensorLike, path: spiraltorch.typing.AnyPath, names: Sequence[str] | None = None, values: spiraltorch.typing.Numbers | None = None, line: bool = False, size: float = 640.0) -> None:
        """
        Draws points in the unit disk, as an SVG file.

        Parameters
        ----------
        points : Tensor of shape (r, c)
            The first two coordinates are drawn.
        path : str or path
            The file to write.
        names : r strings, optional
            Labels. One that would cover another or a point appears only as a tooltip.
        values : r numbers, optional
            The values that colour the points.
        line : bool, default False
            Whether geodesics join consecutive rows.
        size : float, default 640
            The width and height in pixels.
        """

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class PoincareFC(Module):
    """
    The fully connected layer of Hyperbolic Neural Networks++ (Shimizu et al. 2021).

    It maps (r, input_dim) points to (r, output_dim) points, whose distances from the
    coordinate hyperplanes are the logits of `PoincareMLR`.

    Parameters
    ----------
    input_dim, output_dim : int
        The columns of the input and of the result.
    curvature : float, default -1.0
        The negative curvature.
    name : str
        The prefix of the parameters' names in `state_dict`.
    gain : float, default 1.0
        Scales the initial weights.
    rim : float, default 0.99999
        The largest √κ‖x‖ of a point, as in `PoincareBall`.
    """

    def __init__(self, input_dim: int, output_dim: int, curvature: float = -1.0, name: str = 'poincare_fc', *, gain: float = 1.0, rim: float = 0.99999) -> None: ...

    def curvature(self) -> float:
        """The curvature of the ball."""

    @property
    def weight(self) -> Parameter:
        """
        The trainable (input_dim, output_dim) matrix, whose columns are hyperplanes' normals.
        """

    @property
    def offset(self) -> Parameter:
        """
        Half the signed distance of each hyperplane from the origin, as a trainable row.
        """

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class PoincareBatchNorm(Module):
    """
    Batch normalisation in the ball (Lou et al. 2020).

    It moves the batch's Fréchet mean to the bias, and scales its variance to the
    weight's square. Evaluation, and a batch of one row, use running statistics.
    The t-th batch has the share max(momentum, 1/t) in them.

    Parameters
    ----------
    dim : int
        The columns of the points.
    curvature : float, default -1.0
        The negative curvature.
    name : str
        The prefix of the parameters' names in `state_dict`.
    eps : float, default 1e-5
        Added to the variance.
    momentum : float, default 0.1
        The weight of a new batch in the running statistics.
    rim : float, default 0.99999
        The largest √κ‖x‖ of a point, as in `PoincareBall`.
    """

    def __init__(self, dim: int, curvature: float = -1.0, name: str = 'poincare_batch_norm', *, eps: float = 1e-05, momentum: float = 0.1, rim: float = 0.99999) -> None: ...

    def curvature(self) -> float:
        """The curvature of the ball."""

    @property
    def weight(self) -> Parameter:
        """The trainable (1, 1) standard deviation of the result."""

    @property
    def bias(self) -> Parameter:
        """The trainable (1, dim) point to which the batch's mean is moved."""

    @property
    def running_mean(self) -> Tensor:
        """The (1, dim) point that replaces the batch's mean in evaluation."""

    @property
    def running_variance(self) -> Tensor:
        """The (1, 1) value that replaces the batch's variance in evaluation."""

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class KVCache:
    """
    The keys and values of the tokens that a model has seen, so that it needs only the new ones.

    Pass it to any module as `model(tokens, cache=cache)`. Every causal self-attention in the
    model then appends to it and attends to all of it, and position layers continue after its tokens.
    No gradients are recorded. After an exception the cache is as it was before the call.

    A cache serves one module and one number of sequences, until `reset` or `select`. In a module
    of your own, `positions` gives each token's position. A `forward` with a parameter `cache=None`
    gets the cache at any depth, and need not pass it on. Call the module itself: a direct call of
    its `forward` does not use the cache.

    Parameters
    ----------
    capacity : int, default 0
        Reserves room for this many tokens of each sequence. A full cache is reallocated once,
        with twice the room that it needs.

    Examples
    --------
    >>> block, cache = TransformerBlock(16, 4, causal=True), KVCache()
    >>> _ = block(Tensor.randn(8, 16), lengths=[5, 3], cache=cache)
    >>> _ = block(Tensor.randn(2, 16), lengths=1, cache=cache)
    >>> cache.lengths
    [6, 4]
    """

    def __init__(self, capacity: int = 0) -> None: ...

    @property
    def lengths(self) -> list[int]:
        """
        The number of tokens of each sequence, excluding those of a call in progress.
        """

    def reset(self) -> None:
        """Clears all tokens, and detaches the cache from its module."""

    def copy(self) -> KVCache:
        """Returns a cache with the same tokens, for the same module."""

    def __copy__(self) -> KVCache: ...

    def __deepcopy__(self, memo: dict[int, Any]) -> KVCache: ...

    def truncate(self, lengths: Iterable[int] | int) -> None:
        """
        Keeps only the first tokens of each sequence. `lengths` is a number for each sequence, or one limit for all.
        """

    def select(self, indices: spiraltorch.typing.RowNumbers | Mask) -> None:
        """
        Keeps the sequences that `indices` lists, in that order. A repeated index forks its sequence, and a sequence that is left out is dropped. Booleans are read as a mask.
        """

    def __repr__(self) -> str: ...

def attention(q: spiraltorch.typing.TensorLike, k: spiraltorch.typing.TensorLike, v: spiraltorch.typing.TensorLike, *, heads: int = 1, lengths: Iterable[int] | int | None = None, causal: bool = False, key_lengths: Iterable[int] | int | None = None, kv_heads: int | None = None) -> Tensor:
    """
    Scaled dot-product attention, softmax(q·kᵀ/√d)·v, within each sequence and head.

    Parameters
    ----------
    q, k, v : Tensor of shape (B, T, D) or (tokens, D)
        The queries, keys and values of a batch, or of sequences that are packed as
        rows. There may be more or fewer queries than keys.
    heads : int, default 1
        The number of heads, each with d = D/heads columns.
    lengths : int or list of int, optional
        The rows of each packed sequence. By default they are those of the surrounding
        call or `nn.Packed`.
    causal : bool, default False
        Whether a token attends only to itself and to earlier ones. The last query sees
        the last key, as with PyTorch's `causal_lower_right`.
    key_lengths : int or list of int, optional
        The rows of k and v of each sequence, if these are other tokens than the queries.
    kv_heads : int, optional
        The heads of k and v, which then have kv_heads·d columns. Each serves consecutive
        heads of q, as with PyTorch's `enable_gqa`.

    Returns
    -------
    Tensor
        The weighted values, of the shape of `q`.
    """

class MultiheadAttention(Module):
    """
    Attention between an input and an output projection.

    `layer(x)` is self-attention, and `out, _ = layer(query, key, value)` attends to other
    sequences.

    Parameters
    ----------
    dim : int
        The columns of a token.
    heads : int
        The number of heads, which must divide `dim`.
    causal : bool, default False
        Whether a token attends only to itself and to earlier ones.
    bias : bool, default True
        Whether both projections have biases.
    kv_heads : int, optional
        The heads of keys and values, which must divide `heads`; by default `heads`.
    rotary_base : float, optional
        If given, queries and keys get `RotaryPositions` of this base, such as 10000.
    batch_first : bool, default False
        Whether the layer takes (B, T, dim). Otherwise it takes only packed rows, because
        PyTorch's layer would read three axes as (T, B, dim).
    """

    def __init__(self, dim: int, heads: int, *, causal: bool = False, bias: bool = True, kv_heads: int | None = None, rotary_base: float | None = None, batch_first: bool = False) -> None: ...

    @overload
    def forward(self, input: spiraltorch.typing.TensorLike, lengths: Iterable[int] | int | None = None) -> Tensor:
        """
        The output. For sequence layers, the input is (B, T, D), or packed rows. Then lengths lists the sequences' numbers of rows, or is one number for all.
        """

    @overload
    def forward(self, query: spiraltorch.typing.TensorLike, key: spiraltorch.typing.TensorLike, value: spiraltorch.typing.TensorLike, *, lengths: Iterable[int] | int | None = None, key_lengths: Iterable[int] | int | None = None, need_weights: bool = False) -> tuple[Tensor, None]:
        """
        Attends from `query` to `key` and `value`, such as an encoder's output. For several sequences, `lengths` splits the rows of `query`, and `key_lengths` those of `key` and `value`. It returns the output and None, as PyTorch does with `need_weights=False`.
        """

    @property
    def in_proj(self) -> Module:
        """A part of the layer. Any module of its sizes may replace it."""

    @in_proj.setter
    def in_proj(self, arg: Module, /) -> None: ...

    @property
    def out_proj(self) -> Module:
        """A part of the layer. Any module of its sizes may replace it."""

    @out_proj.setter
    def out_proj(self, arg: Module, /) -> None: ...

class GatedFeedForward(Module):
    """
    A gated feed-forward network: down(activation(gate(x)) * up(x)), by default SwiGLU.

    Parameters
    ----------
    dim : int
        The columns of the input and the output.
    dim_feedforward : int
        The hidden units.
    activation : {'silu', 'relu', 'gelu', 'gelu_tanh'}, default 'silu'
        The activation of the gate.
    dropout : float, default 0.0
        Applies to the hidden layer.
    bias : bool, default True
        Whether the three linear layers have biases.
    """

    def __init__(self, dim: int, dim_feedforward: int, *, activation: str = 'silu', dropout: float = 0.0, bias: bool = True) -> None: ...

    @property
    def gate_proj(self) -> Module:
        """A part of the layer. Any module of its sizes may replace it."""

    @gate_proj.setter
    def gate_proj(self, arg: Module, /) -> None: ...

    @property
    def up_proj(self) -> Module:
        """A part of the layer. Any module of its sizes may replace it."""

    @up_proj.setter
    def up_proj(self, arg: Module, /) -> None: ...

    @property
    def down_proj(self) -> Module:
        """A part of the layer. Any module of its sizes may replace it."""

    @down_proj.setter
    def down_proj(self, arg: Module, /) -> None: ...

    @property
    def dropout(self) -> Module:
        """A part of the layer. Any module of its sizes may replace it."""

    @dropout.setter
    def dropout(self, arg: Module, /) -> None: ...

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class TransformerBlock(Module):
    """
    Self-attention and a feed-forward network, as in PyTorch's
    TransformerEncoderLayer.

    Each has a residual connection and a LayerNorm. The input has the shape
    (B, T, dim), or one row for each token with `lengths`.

    Parameters
    ----------
    dim : int
        The columns of a token.
    heads : int
        The number of heads, which must divide `dim`.
    dim_feedforward : int, optional
        The hidden units; 4·dim by default.
    dropout : float, default 0.0
        Applies to both branches and the hidden layer, but not to attention weights.
    activation : {'relu', 'gelu', 'gelu_tanh', 'silu'}, default 'relu'
        The activation of the hidden layer. 'gelu_tanh' is GELU's form in GPT-2.
    layer_norm_eps : float, default 1e-5
        Added to the variance or the mean square in each norm.
    norm_first : bool, default False
        Whether to compute x + f(norm(x)) instead of norm(x + f(x)).
    causal : bool, default False
        Whether a token attends only to itself and to earlier ones.
    bias : bool, default True
        Whether the linear layers and a LayerNorm have biases.
    norm : {'layer', 'rms'}, default 'layer'
        Whether the norms are `LayerNorm` or `RMSNorm`.
    gated : bool, default False
        Whether the feed-forward network is a `GatedFeedForward`.
    kv_heads, rotary_base : optional
        As in `MultiheadAttention`.

    Examples
    --------
    >>> TransformerBlock(16, 4)(Tensor.randn(8, 16), lengths=[5, 3]).shape()
    (8, 16)
    """

    def __init__(self, dim: int, heads: int, dim_feedforward: int | None = None, *, dropout: float = 0.0, activation: str = 'relu', layer_norm_eps: float = 1e-05, norm_first: bool = False, causal: bool = False, bias: bool = True, norm: str = 'layer', gated: bool = False, kv_heads: int | None = None, rotary_base: float | None = None) -> None: ...

    def forward(self, input: spiraltorch.typing.TensorLike, lengths: Iterable[int] | int | None = None) -> Tensor:
        """
        The output. For sequence layers, the input is (B, T, D), or packed rows. Then lengths lists the sequences' numbers of rows, or is one number for all.
        """

    @property
    def self_attn(self) -> Module:
        """A part of the layer. Any module of its sizes may replace it."""

    @self_attn.setter
    def self_attn(self, arg: Module, /) -> None: ...

    @property
    def linear1(self) -> Module:
        """A part of the layer. Any module of its sizes may replace it."""

    @linear1.setter
    def linear1(self, arg: Module, /) -> None: ...

    @property
    def linear2(self) -> Module:
        """A part of the layer. Any module of its sizes may replace it."""

    @linear2.setter
    def linear2(self, arg: Module, /) -> None: ...

    @property
    def feed_forward(self) -> Module:
        """A part of the layer. Any module of its sizes may replace it."""

    @feed_forward.setter
    def feed_forward(self, arg: Module, /) -> None: ...

    @property
    def norm1(self) -> Module:
        """A part of the layer. Any module of its sizes may replace it."""

    @norm1.setter
    def norm1(self, arg: Module, /) -> None: ...

    @property
    def norm2(self) -> Module:
        """A part of the layer. Any module of its sizes may replace it."""

    @norm2.setter
    def norm2(self, arg: Module, /) -> None: ...

    @property
    def dropout(self) -> Module:
        """A part of the layer. Any module of its sizes may replace it."""

    @dropout.setter
    def dropout(self, arg: Module, /) -> None: ...

class Residual(Module):
    """Computes x + module(x), for a `module` that keeps the shape."""

    def __init__(self, module: spiraltorch.typing.Layer) -> None: ...

    def forward(self, input: spiraltorch.typing.TensorLike, lengths: Iterable[int] | int | None = None) -> Tensor:
        """
        The output. For sequence layers, the input is (B, T, D), or packed rows. Then lengths lists the sequences' numbers of rows, or is one number for all.
        """

    @property
    def module(self) -> Module:
        """The module whose result is added to the input."""

class Packed(Module):
    """
    Runs a module on the tokens of a batch, with one row for each token.

    The sequence layers in the module get the sequences' lengths.

    Parameters
    ----------
    module : Module
        The layers to run.
    token_dim : int, default 1
        The columns of a token. Each input row is a sequence of such tokens.
    seq_len : int, optional
        If given, each input row is a token, and this many rows are a sequence.
    padding : float, optional
        Tokens equal to this value are left out. With a `KVCache`, a sequence of only
        padding gets no new token, and rows of zeros.
    """

    def __init__(self, module: Module, *, token_dim: int = 1, seq_len: int | None = None, padding: float | None = None) -> None: ...

    @property
    def module(self) -> Module:
        """The module that runs on the tokens."""

    @property
    def token_dim(self) -> int:
        """The columns of a token."""

    @property
    def seq_len(self) -> int | None:
        """The rows of a sequence, or None if each input row is a whole sequence."""

    @property
    def padding(self) -> float | None:
        """The value of the tokens that are left out, or None."""

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class LearnedPositions(Module):
    """
    Adds a trained vector for each position in a sequence.

    Parameters
    ----------
    max_len : int
        The maximum number of tokens in a sequence.
    dim : int
        The columns of a token.
    name : str
        The prefix of the parameters' names in `state_dict`.
    std : float, default 1.0
        The standard deviation of the initial values. Match it to the tokens' `Embedding`.
    """

    def __init__(self, max_len: int, dim: int, name: str = 'positions', *, std: float = 1.0) -> None: ...

    def forward(self, input: spiraltorch.typing.TensorLike, lengths: Iterable[int] | int | None = None) -> Tensor:
        """
        The output. For sequence layers, the input is (B, T, D), or packed rows. Then lengths lists the sequences' numbers of rows, or is one number for all.
        """

    @property
    def weight(self) -> Parameter:
        """The trainable (max_len, dim) table of positions."""

class SinusoidalPositions(Module):
    """
    Adds sines and cosines of each position in a sequence.

    Parameters
    ----------
    max_len : int
        The maximum number of tokens in a sequence.
    dim : int
        The columns of a token.
    """

    def __init__(self, max_len: int, dim: int) -> None: ...

    def forward(self, input: spiraltorch.typing.TensorLike, lengths: Iterable[int] | int | None = None) -> Tensor:
        """
        The output. For sequence layers, the input is (B, T, D), or packed rows. Then lengths lists the sequences' numbers of rows, or is one number for all.
        """

class RotaryPositions(Module):
    """
    Rotary position embeddings, for queries or keys whose heads lie side by side.

    In each head, the columns i and i + head_dim/2 are rotated by the angle t/base^(2i/head_dim) at
    position t. That is the layout of Llama's weights in transformers.

    Parameters
    ----------
    head_dim : int
        The columns of a head, an even number.
    base : float, default 10000
        The base of the wavelengths, which transformers calls `rope_theta`.
    """

    def __init__(self, head_dim: int, base: float = 10000.0) -> None: ...

    def forward(self, input: spiraltorch.typing.TensorLike, lengths: Iterable[int] | int | None = None) -> Tensor:
        """
        The output. For sequence layers, the input is (B, T, D), or packed rows. Then lengths lists the sequences' numbers of rows, or is one number for all.
        """

def positions(tokens: spiraltorch.typing.TensorLike, lengths: Iterable[int] | int | None = None) -> Tensor:
    """
    Returns the position of each token in its sequence.

    With a `KVCache`, positions continue after its tokens. So a module that takes its positions
    from here gives the same results with a cache and without, at any depth of a model.

    Parameters
    ----------
    tokens : Tensor
        A batch of the shape (B, T, D), or one row for each token.
    lengths : int or list of int, optional
        The rows of each packed sequence. By default they are those of the surrounding call or `Packed`.

    Returns
    -------
    Tensor of shape (B, T, 1) or (tokens, 1)
        The positions from 0, on the device of `tokens`.

    Examples
    --------
    >>> positions(Tensor(5, 1), lengths=[3, 2]).data()
    [0.0, 1.0, 2.0, 0.0, 1.0]
    """

class MeanPooling(Module):
    """The mean of each sequence's tokens."""

    def __init__(self) -> None: ...

    def forward(self, input: spiraltorch.typing.TensorLike, lengths: Iterable[int] | int | None = None) -> Tensor:
        """
        The output. For sequence layers, the input is (B, T, D), or packed rows. Then lengths lists the sequences' numbers of rows, or is one number for all.
        """

class FirstTokenPooling(Module):
    """Each sequence's first token."""

    def __init__(self) -> None: ...

    def forward(self, input: spiraltorch.typing.TensorLike, lengths: Iterable[int] | int | None = None) -> Tensor:
        """
        The output. For sequence layers, the input is (B, T, D), or packed rows. Then lengths lists the sequences' numbers of rows, or is one number for all.
        """

class LastTokenPooling(Module):
    """Each sequence's last token."""

    def __init__(self) -> None: ...

    def forward(self, input: spiraltorch.typing.TensorLike, lengths: Iterable[int] | int | None = None) -> Tensor:
        """
        The output. For sequence layers, the input is (B, T, D), or packed rows. Then lengths lists the sequences' numbers of rows, or is one number for all.
        """

class Loss:
    """A differentiable number that is to be made small."""

    def forward(self, prediction: spiraltorch.typing.TensorLike, target: spiraltorch.typing.TensorLike | float) -> Tensor:
        """
        The loss, a tensor without dimensions. With the reduction 'none', it has the target's shape: a loss for each class number, or for each element.
        """

    def __call__(self, prediction: spiraltorch.typing.TensorLike, target: spiraltorch.typing.TensorLike | float) -> Tensor: ...

    def backward(self, prediction: spiraltorch.typing.TensorLike, target: spiraltorch.typing.TensorLike | float) -> Tensor:
        """The derivative by the prediction."""

    def weighted(self, prediction: spiraltorch.typing.TensorLike, target: spiraltorch.typing.TensorLike | float, weight: spiraltorch.typing.TensorLike) -> tuple[Tensor, Tensor]:
        """
        The loss where row i counts weight i, and its derivative by the prediction.
        """

    def __repr__(self) -> str: ...

def doubtful(module: Module, loss: Loss) -> str:
    """
    A reason why a module and a loss will hardly train together; empty if there is none.
    """

class MeanSquaredError(Loss):
    """
    The mean of (prediction - target) ** 2 over all elements.

    This is the usual loss for regression, and `nn.MSELoss` is another name for it. Call it with a
    prediction and a target of one shape, or pass it to a trainer. The result has no axes. If
    some targets are outliers, use `nn.Huber`.

    Parameters
    ----------
    reduction : {'mean', 'sum', 'none'}, default 'mean'
        'sum' adds the elements' losses, and 'none' returns them all. A trainer needs the mean.

    Examples
    --------
    >>> import spiraltorch as st
    >>> st.nn.MeanSquaredError()(st.Tensor([[1.0, 5.0]]), st.Tensor([[1.0, 2.0]])).item()
    4.5
    """

    def __init__(self, *, reduction: str = 'mean') -> None:
        """
        The `reduction` 'sum' adds the elements' losses, and 'none' returns them all.
        """

class CrossEntropy(Loss):
    """
    The cross entropy of logits (…, C) and class numbers (…), or probabilities (…, C). The class ignore_index is left out.

    `class_weights`, or PyTorch's `weight`, has a weight for each class. A Series such as
    `1 / y.value_counts()`, is read by label if its labels are the class numbers, and
    otherwise by position.

    The `reduction` 'sum' adds the rows' losses, and 'none' returns one for each row.
    """

    def __init__(self, class_weights: Sequence[float] | None = None, label_smoothing: float = 0.0, ignore_index: int | None = None, *, reduction: str = 'mean', weight: Sequence[float] | None = None) -> None: ...

class MeanAbsoluteError(Loss):
    """Mean of |prediction - target|."""

    def __init__(self, *, reduction: str = 'mean') -> None:
        """
        The `reduction` 'sum' adds the elements' losses, and 'none' returns them all.
        """

class Huber(Loss):
    """Half the square up to delta, then a line: outliers pull less."""

    def __init__(self, delta: float = 1.0) -> None: ...

class BinaryCrossEntropy(Loss):
    """
    Of sigmoid(prediction) and labels in [0, 1]: the prediction is a logit.
    """

    def __init__(self, *, reduction: str = 'mean') -> None:
        """
        The `reduction` 'sum' adds the elements' losses, and 'none' returns them all.
        """

class HyperbolicCrossEntropy(Loss):
    """
    Logistic cross-entropy of signed hyperbolic lengths and labels in [0, 1].
    """

    def __init__(self, curvature: float = -1.0, epsilon: float = 1e-05) -> None: ...

class PoincareDistanceLoss(Loss):
    """Mean squared distance of rows in the ball."""

    def __init__(self, curvature: float = -1.0, rim: float = 0.99999) -> None: ...

class FermiDiracLoss(Loss):
    """Cross-entropy of fermi_dirac(distance) and edge labels."""

    def __init__(self, radius: float = 2.0, temperature: float = 1.0) -> None: ...

def fermi_dirac(distance: spiraltorch.typing.TensorLike, radius: float = 2.0, temperature: float = 1.0) -> Tensor:
    """1/(1 + exp((distance - radius)/temperature))."""

class LearnableLorentz(Module):
    """
    A hyperboloid whose curvature is trained.

    It has the operations of `Lorentz`, with gradients with respect to the curvature
    too. Called as a layer, it is `expmap0(lift(x))`. `from_unit(layer(to_unit(x)))`
    runs a layer of curvature -1 on this hyperboloid.

    Parameters
    ----------
    curvature : float, default -1.0
        The initial curvature, which is negative.
    name : str
        The prefix of the parameters' names in `state_dict`.
    """

    def __init__(self, curvature: float = -1.0, name: str = 'lorentz') -> None: ...

    @property
    def log_curvature(self) -> Parameter:
        """The parameter p of the curvature -exp(p)."""

    def curvature(self) -> Tensor:
        """
        The current curvature, as a tensor without dimensions that has a gradient.
        """

    def radius(self) -> Tensor:
        """1/√κ, as a tensor without dimensions that has a gradient."""

    def frozen(self) -> Lorentz:
        """The manifold of the current curvature, as a constant."""

    def to_unit(self, x: spiraltorch.typing.TensorLike) -> Tensor:
        """
        Returns √κ·x: the points, tangent vectors or distances `x` for curvature -1.
        """

    def from_unit(self, x: spiraltorch.typing.TensorLike) -> Tensor:
        """
        Returns x/√κ: the points, tangent vectors or distances `x` for this curvature.
        """

    def expmap0(self, v: spiraltorch.typing.TensorLike) -> Tensor:
        """
        The exponential map at the origin.

        Parameters
        ----------
        v : Tensor of shape (r, c + 1)
            Tangent vectors at the origin. `lift` creates them from ordinary features.

        Returns
        -------
        Tensor of shape (r, c + 1)
            Points at the distance ‖v‖ from the origin.
        """

    def logmap0(self, y: spiraltorch.typing.TensorLike) -> Tensor:
        """
        The logarithmic map at the origin, which inverts `expmap0`.

        Parameters
        ----------
        y : Tensor
            Points, one in each row.

        Returns
        -------
        Tensor
            Tangent vectors at the origin, of the shape of `y`.
        """

    def expmap(self, x: spiraltorch.typing.TensorLike, v: spiraltorch.typing.TensorLike) -> Tensor:
        """
        The exponential map: follows each tangent vector along a geodesic.

        Parameters
        ----------
        x : Tensor
            Points, one in each row. A single row is repeated.
        v : Tensor
            Tangent vectors at `x`, with as many columns.

        Returns
        -------
        Tensor
            The points that are reached.
        """

    def logmap(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike) -> Tensor:
        """
        The logarithmic map, which inverts `expmap`.

        Parameters
        ----------
        x, y : Tensor
            Points, one in each row. A single row is repeated.

        Returns
        -------
        Tensor
            The tangent vectors at `x` that lead to `y`.
        """

    def geodesic(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike, t: spiraltorch.typing.TensorLike | float) -> Tensor:
        """
        A point of the geodesic through two points.

        Parameters
        ----------
        x, y : Tensor
            Points, one in each row. A single row is repeated.
        t : float or Tensor of shape (r,)
            The position: 0 gives `x`, 0.5 the midpoint, and 1 gives `y`.

        Returns
        -------
        Tensor
            One point for each row.
        """

    def dist(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike, squared: bool = False, *, keepdim: bool = False) -> Tensor:
        """
        The geodesic distances of corresponding rows.

        Parameters
        ----------
        x, y : Tensor
            Points along the last axis. The other axes broadcast.
        squared : bool, default False
            Whether to return the squares.
        keepdim : bool, default False
            Whether to keep the last axis, with the length 1.

        Returns
        -------
        Tensor
            The distances, without the last axis.
        """

    def dist_matrix(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike | None = None) -> Tensor:
        """
        The geodesic distances of all pairs of rows.

        Parameters
        ----------
        x : Tensor
            Points, one in each of r rows.
        y : Tensor, optional
            Points, one in each of s rows; `x` by default.

        Returns
        -------
        Tensor of shape (r, s)
            The distances.
        """

    def parallel_transport(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike, v: spiraltorch.typing.TensorLike) -> Tensor:
        """
        Moves tangent vectors along geodesics, and keeps their lengths and angles.

        Parameters
        ----------
        x, y : Tensor
            The first and the last point, one in each row.
        v : Tensor
            Tangent vectors at `x`.

        Returns
        -------
        Tensor
            Tangent vectors at `y`.
        """

    def egrad2rgrad(self, x: spiraltorch.typing.TensorLike, g: spiraltorch.typing.TensorLike) -> Tensor:
        """
        Converts Euclidean gradients to Riemannian ones.

        Parameters
        ----------
        x : Tensor
            Points, one in each row.
        g : Tensor
            The gradients with respect to the coordinates of `x`, such as `x.grad`.

        Returns
        -------
        Tensor
            Tangent vectors at `x`.
        """

    def mobius_scalar(self, t: spiraltorch.typing.TensorLike | float, x: spiraltorch.typing.TensorLike) -> Tensor:
        """
        Multiplies the distance of each point from the origin: t ⊗ x.

        Parameters
        ----------
        t : float or Tensor of shape (r,)
            The factor, for all rows or for each.
        x : Tensor
            Points, one in each of r rows.

        Returns
        -------
        Tensor
            Points, of the shape of `x`.
        """

    def gyromidpoint(self, x: spiraltorch.typing.TensorLike, weights: spiraltorch.typing.Numbers | None = None) -> Tensor:
        """
        A weighted midpoint in closed form, which lies near the Fréchet mean.

        Parameters
        ----------
        x : Tensor
            Points, one in each of r rows.
        weights : r numbers, optional
            The non-negative weight of each row; equal by default.

        Returns
        -------
        Tensor
            One row: the normalised centroid on the hyperboloid.
        """

    def frechet_mean(self, x: spiraltorch.typing.TensorLike, weights: spiraltorch.typing.Numbers | None = None, tol: float = 1e-09, max_iter: int = 1000) -> Tensor:
        """
        The point that minimises the weighted sum of squared distances.

        Parameters
        ----------
        x : Tensor
            Points, one in each of r rows.
        weights : r numbers, optional
            The non-negative weight of each row; equal by default.
        tol : float, default 1e-9
            The iteration ends when the scaled gradient is smaller.
        max_iter : int, default 1000
            An error is raised after this many iterations.

        Returns
        -------
        Tensor
            One row.
        """

    def project(self, x: spiraltorch.typing.TensorLike) -> Tensor:
        """
        Returns `x` with its time coordinate recomputed. Points beyond the radius 40/√κ
        are scaled back.
        """

    def lift(self, t: spiraltorch.typing.TensorLike) -> Tensor:
        """
        Returns `t` with a column of zeros in front: tangent vectors at the origin.
        """

    def drop(self, t: spiraltorch.typing.TensorLike) -> Tensor:
        """Returns `t` without its time coordinate, which is column 0."""

    def from_poincare(self, p: spiraltorch.typing.TensorLike) -> Tensor:
        """
        Converts the (r, c) points `p` of the ball to (r, c + 1) points of the
        hyperboloid.
        """

    def to_poincare(self, x: spiraltorch.typing.TensorLike) -> Tensor:
        """
        Converts the (r, c + 1) points `x` of the hyperboloid to (r, c) points of the
        ball.
        """

    def from_poincare_tangent(self, p: spiraltorch.typing.TensorLike, w: spiraltorch.typing.TensorLike) -> Tensor:
        """Tangent vectors w at points p of the ball, carried to the hyperboloid."""

    def to_poincare_tangent(self, x: spiraltorch.typing.TensorLike, v: spiraltorch.typing.TensorLike) -> Tensor:
        """Tangent vectors v at x, carried to the ball."""

    def mobius_add(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike) -> Tensor:
        """
        Möbius addition x ⊕ y, which moves y as the origin moves to x.

        Parameters
        ----------
        x, y : Tensor
            Points, one in each row. A single row is repeated.

        Returns
        -------
        Tensor
            Points.
        """

    def mobius_matvec(self, m: spiraltorch.typing.TensorLike, x: spiraltorch.typing.TensorLike) -> Tensor:
        """
        A linear map in the tangent space at the origin.

        Parameters
        ----------
        m : Tensor of shape (c, q)
            The matrix.
        x : Tensor of shape (r, c + 1)
            Points.

        Returns
        -------
        Tensor of shape (r, q + 1)
            Points.
        """

    def gyration(self, a: spiraltorch.typing.TensorLike, b: spiraltorch.typing.TensorLike, v: spiraltorch.typing.TensorLike) -> Tensor:
        """The rotation gyr[a, b]v of the ball's points."""

    def conformal_factor(self, x: spiraltorch.typing.TensorLike, *, keepdim: bool = False) -> Tensor:
        """
        Returns 1 + √κx₀ for the r points of `x`: the conformal factors in the ball, as a
        vector, or with `keepdim` as a column.
        """

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class LorentzLinear(Module):
    """
    A linear layer on the hyperboloid (Chen et al. 2022).

    The result is the point whose spatial coordinates are xW + b.

    Parameters
    ----------
    input_dim, output_dim : int
        The numbers of spatial coordinates. A point has one more column.
    curvature : float, default -1.0
        The negative curvature.
    name : str
        The prefix of the parameters' names in `state_dict`.
    bias : bool, default True
        Whether the bias b is added.
    gain : float, default 1.0
        Scales the initial weights.

    Examples
    --------
    >>> space = Lorentz()
    >>> points = space.expmap0(space.lift(Tensor.randn(5, 3)))
    >>> LorentzLinear(3, 2)(points).shape()
    (5, 3)
    """

    def __init__(self, input_dim: int, output_dim: int, curvature: float = -1.0, name: str = 'lorentz_linear', *, bias: bool = True, gain: float = 1.0) -> None: ...

    def curvature(self) -> float:
        """The curvature of the hyperboloid."""

    @property
    def weight(self) -> Parameter:
        """
        The trainable (input_dim + 1, output_dim) matrix. Row 0 is for the time coordinate.
        """

    @property
    def bias(self) -> Parameter | None:
        """The trainable (1, output_dim) bias, or None with `bias=False`."""

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class LorentzMLR(Module):
    """
    Multinomial logistic regression on the hyperboloid (Bdeir et al. 2024).

    It maps (r, dim + 1) points to (r, classes) logits, which grow with the signed
    distances to hyperplanes. Train it with `CrossEntropy`.

    Parameters
    ----------
    dim : int
        The number of spatial coordinates.
    classes : int
        The number of classes.
    curvature : float, default -1.0
        The negative curvature.
    name : str
        The prefix of the parameters' names in `state_dict`.
    gain : float, default 1.0
        Scales the initial weights.
    logit_scale : float, default 1.0
        Multiplies the logits and divides the initial weights, so that Adam moves the
        logits that much faster. Stored weights need the value that they were trained with.
    """

    def __init__(self, dim: int, classes: int, curvature: float = -1.0, name: str = 'lorentz_mlr', *, gain: float = 1.0, logit_scale: float = 1.0) -> None: ...

    def curvature(self) -> float:
        """The curvature of the hyperboloid."""

    @property
    def weight(self) -> Parameter:
        """
        The trainable (dim, classes) matrix, whose columns are the hyperplanes' normals.
        """

    @property
    def offset(self) -> Parameter:
        """
        The signed distance of each hyperplane from the origin, as a trainable row.
        """

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class GraphConv(Module):
    """
    The graph convolution A·X·W + b (Kipf and Welling 2017).

    Parameters
    ----------
    input_dim, output_dim : int
        The columns of the input and of the result.
    name : str
        The prefix of the parameters' names in `state_dict`.
    bias : bool, default True
        Whether a bias is added.

    Examples
    --------
    >>> adjacency = SparseMatrix.from_edges([(0, 1), (1, 2)], self_loops=True)
    >>> GraphConv(4, 2)(Tensor.randn(3, 4), adjacency.normalize()).shape()
    (3, 2)
    """

    def __init__(self, input_dim: int, output_dim: int, name: str = 'graph_conv', *, bias: bool = True) -> None: ...

    def forward(self, input: spiraltorch.typing.TensorLike | SparseMatrix, adjacency: SparseMatrix) -> Tensor:
        """
        Aggregates each node's neighbours.

        Parameters
        ----------
        input : Tensor or SparseMatrix of shape (n, input_dim)
            One row for each node. Hyperbolic layers take sparse rows only with
            `euclidean_input`.
        adjacency : SparseMatrix of shape (m, n)
            Row i lists the input rows that node i aggregates. Add self-loops and
            normalise it when you build it. If m < n, attention takes the first m input
            rows as its nodes.

        Returns
        -------
        Tensor of shape (m, output_dim)
            One row for each row of `adjacency`.
        """

    @property
    def weight(self) -> Parameter:
        """The trainable (input_dim, output_dim) matrix."""

    @property
    def bias(self) -> Parameter | None:
        """The trainable (1, output_dim) bias, or None with `bias=False`."""

class GraphAttention(Module):
    """
    Graph attention (Veličković et al. 2018). It ignores the adjacency matrix's
    values.

    Parameters
    ----------
    input_dim, output_dim : int
        The columns of the input and of the result.
    name : str
        The prefix of the parameters' names in `state_dict`.
    bias : bool, default True
        Whether a bias is added.
    heads : int, default 1
        The number of heads. Each computes output_dim/heads of the columns.
    negative_slope : float, default 0.2
        The slope of the scores' leaky ReLU.
    dropout : float, default 0.0
        The probability of dropping an attention weight in training.
    """

    def __init__(self, input_dim: int, output_dim: int, name: str = 'graph_attention', *, bias: bool = True, heads: int = 1, negative_slope: float = 0.2, dropout: float = 0.0) -> None: ...

    def forward(self, input: spiraltorch.typing.TensorLike | SparseMatrix, adjacency: SparseMatrix) -> Tensor:
        """
        Aggregates each node's neighbours.

        Parameters
        ----------
        input : Tensor or SparseMatrix of shape (n, input_dim)
            One row for each node. Hyperbolic layers take sparse rows only with
            `euclidean_input`.
        adjacency : SparseMatrix of shape (m, n)
            Row i lists the input rows that node i aggregates. Add self-loops and
            normalise it when you build it. If m < n, attention takes the first m input
            rows as its nodes.

        Returns
        -------
        Tensor of shape (m, output_dim)
            One row for each row of `adjacency`.
        """

    @property
    def weight(self) -> Parameter:
        """The trainable (input_dim, output_dim) matrix."""

    @property
    def bias(self) -> Parameter | None:
        """The trainable (1, output_dim) bias, or None with `bias=False`."""

class HyperbolicGraphConv(Module):
    """
    The hyperbolic graph convolution (HGCN, Chami et al. 2019): a linear map in the
    ball, aggregation in the tangent space at the origin, and a ReLU.

    Without a self-loop, an isolated node is mapped to the origin.

    Examples
    --------
    >>> adjacency = SparseMatrix.from_edges([(0, 1), (1, 2)], self_loops=True)
    >>> layer = HyperbolicGraphConv(4, 2, LearnableBall(), euclidean_input=True)
    >>> layer(Tensor.randn(3, 4), adjacency.normalize("row")).shape()
    (3, 2)
    """

    def __init__(self, input_dim: int, output_dim: int, ball: PoincareBall | LearnableBall | None = None, name: str = 'hyperbolic_graph_conv', *, output_ball: PoincareBall | LearnableBall | None = None, bias: bool = True, relu: bool = True, euclidean_input: bool = False, dropout: float = 0.0) -> None:
        """
        Creates the layer.

        Parameters
        ----------
        input_dim, output_dim : int
            The columns of the input and of the result.
        ball : PoincareBall or LearnableBall, optional
            The ball of the input, with curvature -1 by default. A LearnableBall is
            trained and saved with the layer, and several layers may share it.
        name : str
            The prefix of the parameters' names in `state_dict`.
        output_ball : PoincareBall or LearnableBall, optional
            The ball of the result; `ball` by default.
        bias : bool, default True
            Whether a bias is added.
        relu : bool, default True
            Whether a ReLU follows, in the tangent space at the origin.
        euclidean_input : bool, default False
            Whether the input holds features v, which stand for the points expmap0(v).
            Otherwise it holds points, which are clipped to the ball.
        dropout : float, default 0.0
            The probability of dropping a weight in training (DropConnect).
        """

    def forward(self, input: spiraltorch.typing.TensorLike | SparseMatrix, adjacency: SparseMatrix) -> Tensor:
        """
        Aggregates each node's neighbours.

        Parameters
        ----------
        input : Tensor or SparseMatrix of shape (n, input_dim)
            One row for each node. Hyperbolic layers take sparse rows only with
            `euclidean_input`.
        adjacency : SparseMatrix of shape (m, n)
            Row i lists the input rows that node i aggregates. Add self-loops and
            normalise it when you build it. If m < n, attention takes the first m input
            rows as its nodes.

        Returns
        -------
        Tensor of shape (m, output_dim)
            One row for each row of `adjacency`.
        """

    @property
    def weight(self) -> Parameter:
        """The trainable (input_dim, output_dim) matrix."""

    @property
    def bias(self) -> Parameter | None:
        """The trainable (1, output_dim) bias, or None with `bias=False`."""

    @property
    def ball(self) -> PoincareBall | LearnableBall:
        """The ball of the input."""

    @property
    def output_ball(self) -> PoincareBall | LearnableBall:
        """The ball of the result."""

class HyperbolicGraphAttention(Module):
    """
    Hyperbolic graph attention (Chami et al. 2019): a linear map in the ball,
    attention in each node's own tangent space, and a ReLU. The values of the
    adjacency matrix are ignored.

    Without a self-loop, an isolated node keeps its transformed point.
    """

    def __init__(self, input_dim: int, output_dim: int, ball: PoincareBall | LearnableBall | None = None, name: str = 'hyperbolic_graph_attention', *, output_ball: PoincareBall | LearnableBall | None = None, bias: bool = True, relu: bool = True, euclidean_input: bool = False, dropout: float = 0.0) -> None:
        """
        Creates the layer.

        Parameters
        ----------
        input_dim, output_dim : int
            The columns of the input and of the result.
        ball : PoincareBall or LearnableBall, optional
            The ball of the input, with curvature -1 by default. A LearnableBall is
            trained and saved with the layer, and several layers may share it.
        name : str
            The prefix of the parameters' names in `state_dict`.
        output_ball : PoincareBall or LearnableBall, optional
            The ball of the result; `ball` by default.
        bias : bool, default True
            Whether a bias is added.
        relu : bool, default True
            Whether a ReLU follows, in the tangent space at the origin.
        euclidean_input : bool, default False
            Whether the input holds features v, which stand for the points expmap0(v).
            Otherwise it holds points, which are clipped to the ball.
        dropout : float, default 0.0
            The probability of dropping a weight in training (DropConnect).
        """

    def forward(self, input: spiraltorch.typing.TensorLike | SparseMatrix, adjacency: SparseMatrix) -> Tensor:
        """
        Aggregates each node's neighbours.

        Parameters
        ----------
        input : Tensor or SparseMatrix of shape (n, input_dim)
            One row for each node. Hyperbolic layers take sparse rows only with
            `euclidean_input`.
        adjacency : SparseMatrix of shape (m, n)
            Row i lists the input rows that node i aggregates. Add self-loops and
            normalise it when you build it. If m < n, attention takes the first m input
            rows as its nodes.

        Returns
        -------
        Tensor of shape (m, output_dim)
            One row for each row of `adjacency`.
        """

    @property
    def weight(self) -> Parameter:
        """The trainable (input_dim, output_dim) matrix."""

    @property
    def bias(self) -> Parameter | None:
        """The trainable (1, output_dim) bias, or None with `bias=False`."""

    @property
    def ball(self) -> PoincareBall | LearnableBall:
        """The ball of the input."""

    @property
    def output_ball(self) -> PoincareBall | LearnableBall:
        """The ball of the result."""

class EntailmentConeLoss(Loss):
    """
    The margin loss of entailment cones (Ganea et al. 2018).

    The prediction has a parent's point and then its child's for each pair, in the shape
    (pairs, 2, dim) or side by side in a row. The target t is 1 for a true pair and 0 for a
    negative one. The loss is the mean of t·E + (1 - t)·max(0, margin - E), for the
    `entailment_energy` E.

    Parameters
    ----------
    curvature : float, default -1.0
        The negative curvature.
    aperture : float, default 0.1
        The constant K of the half aperture asin(K(1 - κ‖x‖²)/(√κ‖x‖)).
    margin : float, default 1.0
        The angle by which a negative child should lie outside the cone.
    rim : float, default 0.99999
        The largest √κ‖x‖ of a point, as in `PoincareBall`.
    """

    def __init__(self, curvature: float = -1.0, *, aperture: float = 0.1, margin: float = 1.0, rim: float = 0.99999) -> None: ...

def entailment_energy(parent: spiraltorch.typing.TensorLike, child: spiraltorch.typing.TensorLike, ball: PoincareBall | LearnableBall | None = None, aperture: float = 0.1) -> Tensor:
    """
    The angle by which each child lies outside its parent's cone, and 0 inside it.

    Parameters
    ----------
    parent, child : Tensor of shape (r, c)
        Points. A cone opens away from the origin.
    ball : PoincareBall or LearnableBall, optional
        The ball of the points, with curvature -1 by default.
    aperture : float, default 0.1
        The constant K of the half aperture asin(K(1 - κ‖x‖²)/(√κ‖x‖)).

    Returns
    -------
    Tensor of shape (r,)
        The angles, in radians.
    """

class RecordedModule(Module):
    """
    What `nn.open` returns for a class of your own that was saved with an example.

    It has the same layers, parameters and buffers as attributes of the same names, which may be
    replaced, and repeats the operations of that class's `forward`. It can be trained, saved and copied
    like any built-in layer.

    Examples
    --------
    >>> import os, tempfile
    >>> from spiraltorch import nn
    >>> with tempfile.TemporaryDirectory() as folder:
    ...     path = os.path.join(folder, "model.safetensors")
    ...     nn.Lambda(lambda x: x * x + 1).save(path, example=Tensor(2, 1))
    ...     nn.open(path)(Tensor([[3.0]])).tolist()
    [[10.0]]
    """

    def forward(self, *inputs: Any, **named: Any) -> Any:
        """
        Takes the `inputs` by position or `named`, nested as in the example, and returns what the recorded `forward` returns.
        """

    def signature(self) -> dict[str, dict[str, str]]:
        """
        The class of each of the "inputs" and "outputs" by its name. An item of a tuple, a list or a dictionary has a path, such as "graphs.0".
        """

    def __getattr__(self, name: str) -> Any: ...

    def __setattr__(self, name: str, value: Any | None) -> None: ...

    @property
    def class_name(self) -> str:
        """The name of the class that was recorded."""

class ManifoldMap(Module):
    """
    A method of a manifold that takes one tensor and returns one, as a layer.

    A `Sequential` may also hold the method itself, as in `Sequential(ball.expmap0)`. Its file then
    describes this layer, so `nn.open` needs no example.

    Parameters
    ----------
    manifold : PoincareBall, Lorentz, Euclidean, LearnableBall or LearnableLorentz
        A learnable one is a part of the layer, and may be shared with other layers.
    method : str
        The name of the method, such as 'expmap0', 'logmap0', 'lift' or 'to_unit'.

    Examples
    --------
    >>> ManifoldMap(Lorentz(), "lift")(Tensor([[1.0, 2.0]])).tolist()
    [[0.0, 1.0, 2.0]]
    """

    def __init__(self, manifold: Euclidean | PoincareBall | Lorentz | LearnableBall | LearnableLorentz, method: str) -> None: ...

    @property
    def manifold(self) -> Euclidean | PoincareBall | Lorentz | LearnableBall | LearnableLorentz:
        """The manifold whose method it applies."""

    @property
    def method(self) -> str:
        """The name of the manifold's method."""

def sampled_products(queries: spiraltorch.typing.TensorLike, table: spiraltorch.typing.TensorLike, rows: spiraltorch.typing.RowNumbers | Tensor) -> tuple[Tensor, Tensor]:
    """
    Inner products of each query with its own k rows of a table, and those rows' squared norms.

    On the CPU no row is copied, and the gradient goes straight into the table's rows.

    Parameters
    ----------
    queries : Tensor of shape (n, c)
    table : Tensor of shape (N, c)
    rows : integers of shape (n, k)
        The indices of each query's rows. They may repeat.

    Returns
    -------
    dots : Tensor of shape (n, k)
        ``queries[i] · table[rows[i, j]]``.
    squared_norms : Tensor of shape (n, k)
        ``table[rows[i, j]] · table[rows[i, j]]``.

    Raises
    ------
    OutOfRange
        If an index is outside the table.
    InvalidArgument
        If the shapes do not fit.
    """

def sampled_dist(queries: spiraltorch.typing.TensorLike, table: spiraltorch.typing.TensorLike, rows: spiraltorch.typing.RowNumbers | Tensor, manifold: Euclidean | PoincareBall | Lorentz, squared: bool = False) -> Tensor:
    """
    Distances from each query to its own k rows of a table.

    Values and gradients are those of ``manifold.dist``, also for close points. On the CPU no row is
    copied, unless a point is not finite, beyond the ball's rim, beyond radius 9.9/√κ of the
    hyperboloid, or differs from its query by less than 1e-8 of its norm.

    Parameters
    ----------
    queries : Tensor of shape (n, c)
    table : Tensor of shape (N, c)
    rows : integers of shape (n, k)
        The indices of each query's rows. They may repeat.
    manifold : PoincareBall, Lorentz or nn.Euclidean
        The space of the queries and rows. For a learnable curvature, pass ``to_unit`` of both and a
        manifold of curvature -1, and apply ``from_unit`` to the distances.
    squared : bool, default=False
        Whether to return the squares.

    Returns
    -------
    Tensor of shape (n, k)

    Raises
    ------
    OutOfRange
        If an index is outside the table.
    InvalidArgument
        If the shapes do not fit.
    """

def filtered_ranks(score: Callable[[IndexTensor], spiraltorch.typing.TensorLike], examples: spiraltorch.typing.RowNumbers | Tensor, known: spiraltorch.typing.RowNumbers | Tensor | None = None, batch_size: int = 64) -> Tensor:
    """
    The rank of each example's true row among all rows of a table, for MRR and hits at k.

    Only the scores of one batch of queries are held at a time.

    Parameters
    ----------
    score : callable
        Maps an IndexTensor of b queries, (b, m), to the (b, N) scores of all rows. Higher is better.
        If the examples are pairs, the queries are a vector.
        It is called without recording gradients. A Tensor is float32, but the scores of a float64
        array on the CPU are compared in float64.
    examples : integers of shape (n, m + 1)
        Each is a query and then its true row, such as (head, relation, tail).
    known : integers of shape (p, m + 1), default=None
        True examples, whose rows do not compete with the true row of the same query.
    batch_size : int, default=64
        The maximum number of queries in a call of `score`.

    Returns
    -------
    Tensor of shape (n,)
        Ranks from 1. Rows that tie with the true one count half.

    Raises
    ------
    OutOfRange
        If a true row has no score.
    InvalidArgument
        If a score is NaN, or the shapes do not fit.
    """

class ParamGroup:
    """Settings of a group of parameters as a mapping; "lr" may be set."""

    def __getitem__(self, key: str) -> Any: ...

    def __setitem__(self, key: str, value: float) -> None: ...

    def __contains__(self, key: str, /) -> bool: ...

    def __len__(self) -> int: ...

    def __iter__(self) -> Iterator[str]: ...

    def keys(self) -> list[str]:
        """Names of the settings."""

    def values(self) -> list[Any]:
        """The settings."""

    def items(self) -> list[tuple[str, Any]]:
        """Names and settings."""

    def __repr__(self) -> str: ...

class Optimizer:
    """
    Changes parameters by their gradients, in place, each on its own manifold.
    """

    def step(self) -> None:
        """One step; ValueError unless gradients are finite."""

    def zero_grad(self, set_to_none: bool = True) -> None:
        """Drops all gradients. `set_to_none` must be true."""

    @property
    def param_groups(self) -> list[ParamGroup]:
        """A list of mappings; "lr" may be written."""

    def learning_rate(self, group: int = 0) -> float:
        """The learning rate of a group."""

    def set_learning_rate(self, group: int, lr: float) -> None:
        """Finite, at least 0. An attached schedule takes it as its new base."""

    def base_rate(self, group: int = 0) -> float:
        """
        The base learning rate, as it was given or last set, before any schedule.
        """

    def state_dict(self) -> dict[str, Any]:
        """
        Copies: step, learning_rates, slots (a dict a parameter), base_rates. Adam adds parameter_steps if a parameter has missed some steps.
        """

    def load_state_dict(self, state: dict[str, Any]) -> None:
        """Checks everything, then writes."""

    def __repr__(self) -> str: ...

class SGD(Optimizer):
    """
    Stochastic gradient descent, on the manifold of each parameter.

    Points move along geodesics (Bonnabel 2013). `RiemannianSGD` is the same optimiser. Without
    momentum and decay, a step touches only the rows of an embedding table that have a gradient.

    Parameters
    ----------
    params : iterable of Parameter or of dict
        The parameters, or groups such as {"params": ..., "lr": 0.1} with options of their own. A
        parameter may be in only one group.
    lr : float, default 0.01
        The learning rate.
    momentum : float, default 0.0
        The factor of the previous direction.
    weight_decay : float, default 0.0
        Draws the parameters towards the origin.
    nesterov : bool, default False
        Whether to use Nesterov's form of momentum.

    Examples
    --------
    >>> import spiraltorch as st
    >>> w = st.nn.Parameter(st.Tensor([[1.0]]))
    >>> optimizer = st.optim.SGD([w], lr=0.25)
    >>> (w * w).backward()
    >>> optimizer.step()
    >>> w.item()
    0.5
    """

    def __init__(self, params: Iterable[Parameter | dict[str, Any]], lr: float = 0.01, momentum: float = 0.0, weight_decay: float = 0.0, nesterov: bool = False) -> None: ...

class Adam(Optimizer):
    """
    Adam (Kingma and Ba 2015), on the manifold of each parameter.

    Points move along geodesics, with one second moment for each row (Becigneul and Ganea 2019).
    `RiemannianAdam` is the same optimiser. `AdamW` has the same arguments, but applies the decay
    directly to the parameters, with a default of 0.01.

    Parameters
    ----------
    params : iterable of Parameter or of dict
        The parameters, or groups such as {"params": ..., "lr": 0.1} with options of their own. A
        parameter may be in only one group.
    lr : float, default 0.001
        The learning rate.
    betas : (float, float), default (0.9, 0.999)
        The decay rates of the running means of the gradient and of its square.
    eps : float, default 1e-8
        Added to the denominator. GPUs raise it to at least 1e-19.
    weight_decay : float, default 0.0
        Draws the parameters towards the origin.
    amsgrad : bool, default False
        Whether to divide by the largest second moment so far (Reddi et al. 2018).
    lazy : bool, default False
        Whether to update only the rows that have a gradient, as suits an embedding table. The moments
        of the other rows then do not decay, and the count of steps is that of the whole parameter.

    Examples
    --------
    >>> import spiraltorch as st
    >>> w = st.nn.Parameter(st.Tensor([[1.0]]))
    >>> optimizer = st.optim.Adam([w], lr=0.1)
    >>> (w * w).backward()
    >>> optimizer.step()
    >>> round(w.item(), 3)
    0.9
    """

    def __init__(self, params: Iterable[Parameter | dict[str, Any]], lr: float = 0.001, betas: tuple[float, float] = (0.9, 0.999), eps: float = 1e-08, weight_decay: float = 0.0, amsgrad: bool = False, lazy: bool = False) -> None: ...

class AdamW(Optimizer):
    """Adam with decoupled weight decay (Loshchilov & Hutter 2019)."""

    def __init__(self, params: Iterable[Parameter | dict[str, Any]], lr: float = 0.001, betas: tuple[float, float] = (0.9, 0.999), eps: float = 1e-08, weight_decay: float = 0.01, amsgrad: bool = False, lazy: bool = False) -> None: ...

class RiemannianSGD(SGD):
    """SGD under the literature's name."""

    def __init__(self, params: Iterable[Parameter | dict[str, Any]], lr: float = 0.01, momentum: float = 0.0, weight_decay: float = 0.0, nesterov: bool = False) -> None: ...

class RiemannianAdam(Adam):
    """Adam under the literature's name."""

    def __init__(self, params: Iterable[Parameter | dict[str, Any]], lr: float = 0.001, betas: tuple[float, float] = (0.9, 0.999), eps: float = 1e-08, weight_decay: float = 0.0, amsgrad: bool = False, lazy: bool = False) -> None: ...

def gradient_norm(parameters: Sequence[Parameter]) -> float:
    """The norm of all gradients, each on its own manifold."""

def clip_grad_norm_(parameters: Sequence[Parameter], max_norm: float) -> float:
    """
    Scales gradients to a norm of at most max_norm; returns the norm before.
    """

class Scheduler:
    """Sets the learning rate to base·f(t); t counts from 0."""

    @property
    def factor(self) -> float:
        """f(t)."""

    @property
    def interval(self) -> str:
        """How often fit calls step: "epoch" or "step"."""

    @property
    def needs_metric(self) -> bool:
        """Whether step wants a metric."""

    def step(self, metric: float | None = None) -> None:
        """Advances t and sets the learning rates."""

    def attach(self, optimizer: Optimizer) -> None:
        """
        Reads the base learning rates now, and sets them to base·f(t) now and at each step.
        """

    def state_dict(self) -> dict[str, Any]:
        """t, factor, best, bad, cooldown, base_rates."""

    def load_state_dict(self, state: dict[str, Any]) -> None:
        """Checks, writes and sets the learning rates."""

    def __repr__(self) -> str: ...

class ConstantLR(Scheduler):
    """f = 1."""

    def __init__(self, *, interval: str = 'epoch', optimizer: Optimizer | None = None) -> None: ...

class StepLR(Scheduler):
    """
    gamma^floor(t/step_size). With `batches`, a loader or their number an epoch, it counts epochs and steps with each batch, as all schedules do.
    """

    def __init__(self, step_size: int, gamma: float = 0.1, *, interval: str = 'epoch', optimizer: Optimizer | None = None, batches: DataLoader | int | Sequence[Any] | None = None) -> None: ...

class CosineLR(Scheduler):
    """Half a cosine from 1 to floor at t = total, then floor."""

    def __init__(self, total: int, floor: float = 0.0, *, interval: str = 'epoch', optimizer: Optimizer | None = None, batches: DataLoader | int | Sequence[Any] | None = None) -> None: ...

class WarmupLR(Scheduler):
    """From start to 1 in steps, then another schedule, or 1."""

    def __init__(self, steps: int, start: float = 0.0, then: Scheduler | None = None, *, interval: str = 'epoch', optimizer: Optimizer | None = None, batches: DataLoader | int | Sequence[Any] | None = None) -> None: ...

class BurnInLR(Scheduler):
    """Warm-up: multiplies the learning rate by `factor` for t < steps."""

    def __init__(self, steps: int, factor: float = 0.1, *, interval: str = 'epoch', optimizer: Optimizer | None = None, batches: DataLoader | int | Sequence[Any] | None = None) -> None: ...

class PlateauLR(Scheduler):
    """f times factor when a metric no longer falls."""

    def __init__(self, factor: float = 0.1, patience: int = 10, threshold: float = 0.0001, cooldown: int = 0, floor: float = 0.0, *, interval: str = 'epoch', optimizer: Optimizer | None = None) -> None: ...

class SoT3DStep:
    """
    One step of a spiral plan, as `SoT3DPlan.steps()` returns it.

    The steps are grouped into *macro* blocks of Fibonacci lengths. These are divided into *meso*
    blocks of tribonacci lengths, and those into *micro* blocks of tetranacci lengths. The blocks shape
    the height, and do not affect x and y.

    Attributes
    ----------
    index : int
        The number of the step, from 0.
    angle, radius, x, y, height : float
        Its polar and Cartesian coordinates.
    macro_index, macro_length, macro_position, macro_phase, macro_reflection
        Its macro block, and its place in that block. Meso and micro blocks have the same attributes.

    Examples
    --------
    >>> import spiraltorch as st
    >>> steps = st.sot.generate_plan(7, spacing="vogel").steps()
    >>> steps[3].radius, [step.macro_index for step in steps]
    (2.0, [0, 1, 2, 2, 3, 3, 3])
    """

    @property
    def index(self) -> int:
        """The number of the step, from 0."""

    @property
    def angle(self) -> float:
        """The index times the golden angle, in radians."""

    @property
    def radius(self) -> float:
        """The distance from the spiral's axis."""

    @property
    def x(self) -> float:
        """The coordinate radius * cos(angle)."""

    @property
    def y(self) -> float:
        """The coordinate radius * sin(angle)."""

    @property
    def height(self) -> float:
        """The `z_track`, plus the swings within the meso and the micro block."""

    @property
    def z_track(self) -> float:
        """
        The steadily rising part of the height, without the oscillation within blocks.
        """

    @property
    def curvature(self) -> float:
        """The curvature of the planar spiral at this step."""

    @property
    def macro_index(self) -> int:
        """The number of the step's macro block in the plan, from 0."""

    @property
    def macro_length(self) -> int:
        """The number of steps in the step's macro block."""

    @property
    def macro_position(self) -> int:
        """The step's position in its macro block, from 0."""

    @property
    def macro_phase(self) -> float:
        """
        The step's position in its macro block, scaled to the range from 0 to 1.
        """

    @property
    def macro_reflection(self) -> bool:
        """Whether this is the last step of its macro block."""

    @property
    def meso_index(self) -> int:
        """The number of the step's meso block in the plan, from 0."""

    @property
    def meso_length(self) -> int:
        """The number of steps in the step's meso block."""

    @property
    def meso_position(self) -> int:
        """The step's position in its meso block, from 0."""

    @property
    def meso_phase(self) -> float:
        """
        The step's position in its meso block, scaled to the range from 0 to 1.
        """

    @property
    def meso_reflection(self) -> bool:
        """Whether this is the last step of its meso block."""

    @property
    def micro_index(self) -> int:
        """The number of the step's micro block in the plan, from 0."""

    @property
    def micro_length(self) -> int:
        """The number of steps in the step's micro block."""

    @property
    def micro_position(self) -> int:
        """The step's position in its micro block, from 0."""

    @property
    def micro_phase(self) -> float:
        """
        The step's position in its micro block, scaled to the range from 0 to 1.
        """

    @property
    def micro_reflection(self) -> bool:
        """Whether this is the last step of its micro block."""

    @property
    def meso_role(self) -> str:
        """
        A label that cycles with meso_index: explore, structure, verify. It affects nothing.
        """

    @property
    def micro_role(self) -> str:
        """
        A label that cycles with micro_index: diverge, ground, design, test. It affects nothing.
        """

    def position(self) -> tuple[float, float, float]:
        """(x, y, height)."""

    def as_dict(self) -> dict[str, Any]:
        """All values, the blocks' nested."""

    def __getstate__(self) -> tuple[Any, ...]: ...

    def __setstate__(self, arg: tuple[tuple[Any, ...], int], /) -> None: ...

class MacroSummary:
    """
    One macro block of a spiral plan, which `SoT3DStep` explains.

    `SoT3DPlan.macro_summaries()` returns them.

    Attributes
    ----------
    index, start, length, reflection_step : int
        The block's number, its first step, its number of steps, and its last step.
    ideal_length : int
        Its Fibonacci number. Only the last block may be shorter.
    height_gain, mean_curvature : float
        The rise over the block, and the mean curvature of the spiral in it.

    Examples
    --------
    >>> import spiraltorch as st
    >>> [(block.length, block.ideal_length) for block in st.sot.generate_plan(6).macro_summaries()]
    [(1, 1), (1, 1), (2, 2), (2, 3)]
    """

    @property
    def index(self) -> int:
        """The number of the block, from 0."""

    @property
    def start(self) -> int:
        """The index of the block's first step."""

    @property
    def length(self) -> int:
        """The number of steps in the block."""

    @property
    def ideal_length(self) -> int:
        """The block's Fibonacci number, which the last block may not reach."""

    @property
    def reflection_step(self) -> int:
        """The index of the block's last step."""

    @property
    def height_gain(self) -> float:
        """The rise of `z_track` over the block."""

    @property
    def mean_curvature(self) -> float:
        """The mean `curvature` of the block's steps."""

    def as_dict(self) -> dict[str, Any]:
        """All values."""

    def __getstate__(self) -> tuple[Any, ...]: ...

    def __setstate__(self, arg: tuple[tuple[Any, ...], int], /) -> None: ...

class SoT3DPlan:
    """
    A sequence of points on a spiral, each turned by the golden angle.

    `sot.generate_plan` creates it. With `spacing="hyperbolic"` the points cover a hyperbolic disk
    evenly, which suits initial points, anchors, or a search from near to far. `as_points` returns them
    as points of the Poincare disk, `as_tensor` as rows of (x, y, height), and `steps` with all details.
    `view(path)` draws them.

    Attributes
    ----------
    total_steps : int
        The number n of steps.
    spacing : {'log', 'vogel', 'hyperbolic'}
        The rule for the radius of step i, with a = base_radius. 'log' gives a * exp(radial_growth * i).
        'vogel' gives a * sqrt(i + 1), so that steps cover equal areas of the plane. 'hyperbolic' gives
        2 * asinh(sqrt((i + 0.5) / n) * sinh(a / 2)), so that they cover equal areas of the disk.
    base_radius, radial_growth : float
        The numbers of that rule.
    base_height, meso_gain, micro_gain : float
        The rise of the height, and its swings within the blocks that `SoT3DStep` describes.

    Notes
    -----
    `as_points` measures distances in units of the ball's `radius()`, so the coverage is even for any
    curvature. Steps farther than 12.2 from the origin are clipped. To avoid that, pass `radius`, the
    distance of the outermost step.

    To move a point a of the disk to the centre, apply (z - a) / (1 - z * a.conjugate()) to the points
    as a `ComplexTensor`.

    `grow_biome` returns a biome of points for a hyperbolic plan, or with `only_points=True`. Otherwise
    the biome also has angles, phases and gains, which are meant for `stack` rather than for averaging.

    Examples
    --------
    >>> import spiraltorch as st
    >>> plan = st.sot.generate_plan(100, base_radius=3.0, spacing="hyperbolic")
    >>> radii = st.PoincareBall().dist(plan.as_points(), st.Tensor(1, 2))
    >>> radii.shape, round(radii.max().item(), 1)
    ((100,), 3.0)
    """

    @property
    def total_steps(self) -> int:
        """The number of steps."""

    @property
    def base_radius(self) -> float:
        """
        The radius of the first step, or with hyperbolic spacing that of the disk.
        """

    @property
    def radial_growth(self) -> float:
        """With log spacing, the growth of the radius' logarithm in each step."""

    @property
    def base_height(self) -> float:
        """
        The rise of the first macro block. Each next one rises 0.618 times as much.
        """

    @property
    def meso_gain(self) -> float:
        """The swing of the height within a meso block."""

    @property
    def micro_gain(self) -> float:
        """The swing of the height within a micro block."""

    @property
    def spacing(self) -> str:
        """The rule for the radii: 'log', 'vogel' or 'hyperbolic'."""

    def __len__(self) -> int: ...

    def __bool__(self) -> bool: ...

    def __repr__(self) -> str: ...

    def svg(self) -> str:
        """An SVG image of the spiral from above, and of its height by step."""

    def view(self, path: spiraltorch.typing.AnyPath) -> None:
        """Writes the image of svg() to the file at `path`."""

    def steps(self) -> list[SoT3DStep]:
        """All steps."""

    def as_dicts(self) -> list[dict[str, Any]]:
        """All steps as dicts."""

    def macro_summaries(self) -> list[MacroSummary]:
        """The macro blocks."""

    def polyline(self) -> list[tuple[float, float, float]]:
        """(x, y, height) of each step."""

    def reflection_points(self) -> list[tuple[int, str]]:
        """(step, kind) of each block's last step."""

    def as_tensor(self) -> Tensor:
        """(n, 3): x, y, height."""

    def as_points(self, curvature: float = -1.0, radius: float | None = None) -> Tensor:
        """
        (n, 2): the steps as points of the Poincaré disc of this curvature, in the directions of (x, y), at their radius from the origin. With a radius the outermost step is scaled to it.
        """

    def feature_tensor(self) -> Tensor:
        """
        (n, 9): radius, angle, height, curvature, macro, meso and micro phase, meso_gain, micro_gain.
        """

    def reflection_tensor(self) -> Tensor:
        """
        (n, 3): 1 where a step is the last of its macro, meso and micro block, else 0.
        """

    def role_tensor(self) -> Tensor:
        """(n, 2): meso index mod 3, micro index mod 4."""

    def macro_summary_tensor(self) -> Tensor:
        """
        (macros, 6): index, length, ideal_length, height_gain, mean_curvature, reflection_step.
        """

    def grow_biome(self, topos: OpenTopos, label_prefix: str = 'sot', include_reflections: bool = True, only_points: bool | None = None) -> TensorBiome:
        """
        A biome of the plan's (n, 3) views; with only_points, by default for hyperbolic plans, of its steps as points of the ball.
        """

class Canvas(Tensor):
    """The points of a projected spiral: a tensor that can be drawn."""

    def __init__(self, points: spiraltorch.typing.TensorLike, spiral: spiraltorch.typing.TensorLike, curvature: float) -> None: ...

    @property
    def spiral(self) -> Tensor:
        """The same steps before the projection."""

    def curvature(self) -> float:
        """That of the ball."""

    def svg(self) -> str:
        """
        An SVG image of the points in the ball, beside the spiral before the projection.
        """

    def view(self, path: spiraltorch.typing.AnyPath) -> None:  # type: ignore[override]
        """Writes the image of svg() to the file at `path`."""

class ZSpaceProjector(Module):
    """
    A layer that maps features into the Poincare ball, or back.

    It checks its input with the guard, scales it down until no entry exceeds the guard's saturation,
    and applies the exponential map at the origin. `encode_text`, `project_spiral` and `reimport_biome`
    map texts, spiral plans and biomes into the ball.

    Parameters
    ----------
    topos : OpenTopos
        The guard, which also gives the curvature. In a layer, its `max_volume` limits each row and not
        the batch.
    encoder : TextEncoder
        The encoder of `encode_text`. It must have the same curvature.
    scale : float, optional
        Multiplies the rows before the map. The default is 1/sqrt(columns), which suits normalised rows.
        Scaled rows with a norm far above 1 end up near the boundary, where neighbourhoods are lost.
    inverse : bool, default False
        Whether the layer maps points back to features. It undoes a projector of the same scale.

    Notes
    -----
    For a hyperbolic plan, or with `radius`, `project_spiral` returns the plan's `as_points` with a
    third column of zeros. Otherwise it maps (x, y, height) as tangent vectors. Without a `scale`, a
    spiral or a biome shrinks as a whole until no point is further than 4 from the origin, at curvature
    -1.

    Examples
    --------
    >>> import spiraltorch as st
    >>> topos, encoder = st.OpenTopos(-1.0), st.LanguageWaveEncoder(-1.0, 0.5)
    >>> points = st.nn.ZSpaceProjector(topos, encoder, scale=0.1)(st.Tensor([[3.0, 4.0]]))
    >>> back = st.nn.ZSpaceProjector(topos, encoder, scale=0.1, inverse=True)
    >>> round(points.norm().item(), 2), [round(value, 2) for value in back(points).data()]
    (0.46, [3.0, 4.0])
    """

    def __init__(self, topos: OpenTopos, encoder: TextEncoder, scale: float | None = None, inverse: bool = False) -> None: ...

    @property
    def scale(self) -> float | None:
        """
        The factor of the rows before they enter the ball, or None for 1/sqrt(columns).
        """

    @property
    def inverse(self) -> bool:
        """Whether the layer maps points back to features."""

    def curvature(self) -> float:
        """That of the ball."""

    def topos(self) -> OpenTopos:
        """The guard."""

    def text_encoder(self) -> TextEncoder:
        """The encoder, of whatever class."""

    def encode_text(self, text: str, dim: int | None = None) -> Tensor:
        """The encoder's point of Z-space, guarded."""

    def project_spiral(self, plan: SoT3DPlan, radius: float | None = None) -> Canvas:
        """
        (n, 3): the plan's steps as points. Those of a hyperbolic plan are at their own radius; with a radius the outermost step of any plan is at that distance from the origin.
        """

    def reimport_biome(self, biome: TensorBiome) -> Tensor:
        """
        The biome's canopy as points; of a biome of points their hyperbolic means.
        """

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

def golden_angle() -> float:
    """pi * (3 - sqrt(5)), in radians."""

def golden_ratio() -> float:
    """(1 + sqrt(5)) / 2."""

def fibonacci_pacing(n: int) -> list[int]:
    """Lengths 1, 1, 2, 3, 5, ... up to n."""

def pack_tribonacci_chunks(n: int) -> list[int]:
    """n as a sum of 1, 2, 4, 7, 13, ..."""

def pack_tetranacci_chunks(n: int) -> list[int]:
    """n as a sum of 1, 2, 4, 8, 15, ..."""

def generate_plan(total_steps: int, base_radius: float = 1.0, radial_growth: float = 0.05, base_height: float = 1.0, meso_gain: float = 0.2, micro_gain: float = 0.05, spacing: str = 'log') -> SoT3DPlan:
    """
    A spiral plan; spacing is 'log', 'vogel' or 'hyperbolic': points evenly spread over the hyperbolic disc of radius base_radius.

    >>> generate_plan(64, radial_growth=0.08)
    SoT3DPlan(steps=64, base_radius=1.000, growth=0.080)
    """

class DataIterator:
    """
    The batches of one epoch, (input, target) each, or (input, target, weight) where rows are weighted.
    """

    def __iter__(self) -> DataIterator: ...

    def __next__(self) -> tuple[Tensor, ...]: ...

    def close(self) -> None:
        """Ends the epoch; no thread of it is left when this returns."""

class DataLoader:
    """
    Yields batches of (input, target) tensors, one epoch for each loop.

    The functions of `spiraltorch.dataset` create it, such as `from_vec`, `from_tensors` and
    `from_table`. A loader with sample weights yields (input, target, weight).

    Methods such as `shuffle`, `batched` and `prefetch` return a new loader that shares the samples.
    `shuffle`, `take`, `skip`, `split` and `shard` apply in the order of your calls. A shuffled order
    depends only on the seed and the epoch, so each epoch gets another one, and runs repeat.

    Attributes
    ----------
    batch_size : int
        The samples in a batch, as `batched` has set it.
    epoch : int
        The epoch that the next loop yields. `set_epoch` changes it.
    encoding : TableEncoding or None
        How a table's rows became these samples.

    Notes
    -----
    `take` and `skip` select the same samples of a shuffled loader in every epoch.

    The function of `map` runs when a sample is read, and may change it in place without changing the
    data.

    `prefetch` keeps the order. An exception is raised once, at its position, and ends the epoch. The
    thread stops when you drop the iterator or call its `close()`.

    `holdout` stratifies integer targets, unless more than half of the values or a tenth of the rows
    are unique, as in regression. It always stratifies the classes of a table. `stratify` overrides
    this choice.

    Examples
    --------
    >>> import spiraltorch as st
    >>> samples = [(st.Tensor([[i, i]]), st.Tensor([[2 * i]])) for i in range(5)]
    >>> loader = st.dataset.from_vec(samples).shuffle(0).batched(2).prefetch(2)
    >>> [inputs.shape for inputs, targets in loader]
    [(2, 2), (2, 2), (1, 2)]
    """

    def shuffle(self, seed: int, window: int | None = None) -> DataLoader:
        """
        A new order each epoch, from seed and epoch alone; with a window, by a buffer of so many.
        """

    def take(self, n: int) -> DataLoader:
        """The first n samples."""

    def skip(self, n: int) -> DataLoader:
        """All samples but the first n."""

    def split(self, fraction: float, seed: int | None = None) -> tuple[DataLoader, DataLoader]:
        """
        The first fraction·len samples and the others; with a seed, after a permutation.
        """

    def holdout(self, share: float, seed: int = 0, stratify: bool | None = None) -> tuple[DataLoader, DataLoader]:
        """
        The rest, and round(share·len) samples drawn by the seed for validation, the same in every epoch. stratify keeps the class proportions; by default it does so where targets are integers, few of them unique.
        """

    def shard(self, rank: int, world: int, even: bool = False) -> DataLoader:
        """
        Takes the positions rank, rank + world, … With `even`, up to world - 1 samples at the end are left out, so that all ranks have equally many batches, as a loop with `apply_step` needs.
        """

    def map(self, fn: Callable[[Tensor, Tensor], Sequence[Tensor]]) -> DataLoader:
        """
        Applies fn(input, target) -> (input, target) to each sample, as a batch of one. A weight stays, unless fn returns one as third. It must precede `batched`.
        """

    def map_batches(self, fn: Callable[[Tensor, Tensor], Sequence[Tensor]]) -> DataLoader:
        """
        Applies fn(inputs, targets) -> (inputs, targets) when a batch is drawn. The weights stay, unless fn returns others as third.
        """

    def batched(self, n: int, drop_last: bool = False) -> DataLoader:
        """Batches of n samples."""

    def prefetch(self, depth: int) -> DataLoader:
        """A thread makes at most depth + 1 batches ahead; 0: none."""

    def __len__(self) -> int: ...

    def num_samples(self) -> int | None:
        """Number of samples, None for a source without a length."""

    def num_batches(self) -> int | None:
        """
        Number of batches, as `len` gives it, but None for a source without a length.
        """

    def known_num_batches(self) -> int | None:
        """The same, but None where that would read a file: for progress."""

    def is_empty(self) -> bool:
        """Whether there is no sample."""

    @property
    def batch_size(self) -> int:
        """Samples of a batch."""

    @property
    def drop_last(self) -> bool:
        """Whether a last, smaller batch is left out."""

    @property
    def prefetch_depth(self) -> int:
        """Batches of the queue; 0: none."""

    def set_epoch(self, epoch: int) -> None:
        """Sets the epoch counter, for resuming a training."""

    @property
    def epoch(self) -> int:
        """The epoch that the next iter() takes."""

    def __iter__(self) -> DataIterator: ...

    def at_epoch(self, epoch: int) -> DataIterator:
        """The batches of an epoch, the counter untouched."""

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[str, bool, list[Any], list[Any]]: ...

    def __setstate__(self, arg: tuple[str, bool, list[Any], list[Any]], /) -> None: ...

    @property
    def encoding(self) -> TableEncoding | None:
        """
        The encoding that turned a table's rows into these samples; None for other sources.
        """

    def encoded_as(self, encoding: TableEncoding) -> DataLoader:
        """
        Returns a loader of this table's rows in another encoding, such as a trained model's.

        Trainers do this themselves, so it is for custom training loops. It raises InvalidArgument
        for a missing column or an unknown class.
        """

def from_vec(samples: Iterable[Sequence[spiraltorch.typing.TensorLike | float]]) -> DataLoader:
    """
    A loader over pairs (input, target) of tensors, or triples with a weight. An input of several rows is a sequence, and a batch packs these rows. Inputs of three or more axes, such as images, are stacked with their targets.
    """

def from_tensors(inputs: spiraltorch.typing.TensorLike, targets: spiraltorch.typing.TensorLike, *, weights: spiraltorch.typing.TensorLike | None = None) -> DataLoader:
    """
    A loader that cuts `inputs` and `targets` along their first axis, and keeps the others. `weights` are numbers >= 0, which say how much each sample counts in the loss.
    """

def from_csv(path: spiraltorch.typing.AnyPath, inputs: spiraltorch.typing.Columns, targets: spiraltorch.typing.Columns, delimiter: str | None = None, header: bool = True, decimal: str | None = None, encoding: str | None = None, *, weights: str | int | None = None, bad_rows: str = 'raise') -> DataLoader:
    """
    Numbers in the columns of a table, by name or index. Options that are None are detected. weights names a column of sample weights; bad_rows="skip" leaves out rows that are not numbers, and a warning counts them.
    """

def from_jsonl(path: spiraltorch.typing.AnyPath, input: str = 'input', target: str = 'target', *, bad_rows: str = 'raise') -> DataLoader:
    """
    An object a line: a number, a list (one row) or a list of equal rows by either key; "size.w" is the key w under size.
    """

def from_npy(inputs: spiraltorch.typing.AnyPath, targets: spiraltorch.typing.AnyPath) -> DataLoader:
    """Two .npy files, read on demand; axes after the first are flattened."""

def from_tokens(tokens: spiraltorch.typing.TensorLike | spiraltorch.typing.AnyPath, seq_len: int, stride: int | None = None, *, dtype: Any | None = None) -> DataLoader:
    """
    Windows over a long sequence of tokens, for language models.

    Each sample is a row of tokens, and its target has the tokens one position later. An
    incomplete last window is left out.

    Parameters
    ----------
    tokens : Tensor, array, list, or the path of a file
        One row or column. Of a file, only the windows are read. An array is copied, a
        `numpy.memmap` too, so give the path of a large file.
    seq_len : int
        The tokens of a window.
    stride : int, optional
        The distance between the starts of windows; `seq_len` by default. Windows that overlap
        share targets, so validate on other tokens, and not on a `holdout` of the windows.
    dtype : str or NumPy type, optional
        The type of the little-endian integers in a file without a header, such as "uint16".
        Without it, the file must be a .npy file.
    """

def from_text(texts: spiraltorch.typing.AnyPath | Iterable[str], encoder: TextEncoder, targets: spiraltorch.typing.TensorLike | Iterable[Tensor | float] | None = None, width: int | None = None, *, window: int | None = None, hop: int | None = None) -> DataLoader:
    """
    A loader of texts, or of the lines of a file.

    Each text is encoded once, when it is first drawn, and up to 1 GiB of rows is kept. A file without
    targets keeps none. A model that trains on the loader remembers the encoder, and predicts texts.

    Parameters
    ----------
    texts : iterable of str, or a path
        The texts, or a UTF-8 file with one on each line.
    encoder : TextEncoder
        Gives each text its row, as `encode_rows` does.
    targets : array or iterable, optional
        Rows like those of `from_tensors`, or a tensor for each text. By default they are the inputs.
    width : int, optional
        The columns of a row. The default is the encoder's own, or else twice the window or the longest
        text.
    window : int, optional
        If given, each text is a sequence, with a row for each frame of this many characters, as
        `LanguageWaveEncoder.encode_stream` gives it.
    hop : int, optional
        The distance between two frames; half the window by default.
    """

def from_arrow(source: spiraltorch.typing.SupportsArrowStream | spiraltorch.typing.AnyPath | Callable[[], Any] | Any, inputs: spiraltorch.typing.Columns, targets: spiraltorch.typing.Columns) -> DataLoader:
    """
    `inputs` and `targets` are columns, by name or index, of numbers, bool, or lists of equal length. The source is any object with __arrow_c_stream__, the path of a Parquet file or folder, a ParquetFile, Dataset or Scanner of pyarrow, a LazyFrame, or a function that returns one of these or record batches. Each epoch opens a new stream, of unknown length.
    """

class EncodedColumn:
    """The input columns that one column of a table becomes."""

    @property
    def name(self) -> str:
        """The name of the column in the table."""

    @property
    def kind(self) -> str:
        """The type of the column, such as 'number', 'category' or 'date'."""

    @property
    def first(self) -> int:
        """The index of its first input column."""

    @property
    def width(self) -> int:
        """The number of input columns that it becomes."""

    @property
    def categories(self) -> list[str]:
        """The categories of a categorical column, most frequent first."""

    @property
    def indices(self) -> bool:
        """
        Whether the category is encoded as one column of indices, from 1. Any other value gets 0.
        """

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[Any, ...]: ...

    def __setstate__(self, arg: tuple[tuple[Any, ...], int], /) -> None: ...

class EncodedTarget:
    """The target of a table: what is to be predicted."""

    @property
    def name(self) -> str:
        """The name of the target column."""

    @property
    def classes(self) -> list[str]:
        """The names of the classes; empty if the target is a number."""

    @property
    def mean(self) -> float:
        """
        The mean of a numeric target in the training rows, weighted if they have weights.
        """

    @property
    def deviation(self) -> float:
        """The standard deviation of a numeric target; 1 if all values are equal."""

    def __getstate__(self) -> tuple[Any, ...]: ...

    def __setstate__(self, arg: tuple[tuple[Any, ...], int], /) -> None: ...

class TableEncoding:
    """
    How the rows of a table become inputs and targets, with all that was fitted to its values: scales, categories, classes, points.
    """

    @property
    def width(self) -> int:
        """The number of input columns."""

    @property
    def columns(self) -> list[EncodedColumn]:
        """How each column of the table becomes input columns."""

    def names(self) -> list[str]:
        """A name for each column of the input."""

    @property
    def target(self) -> EncodedTarget:
        """How the target column is encoded."""

    @property
    def classes(self) -> list[str]:
        """Names of the classes."""

    def encode(self, rows: spiraltorch.typing.TableRows, *, encoding: str | None = None, decimal: str | None = None) -> Tensor:
        """
        Encodes new rows as a model's input. `rows` is a path, a data frame, a dict of columns or a list of dicts, with the columns in any order, and with or without the target. `encoding` and `decimal` describe the rows if they differ from the training data.
        """

    def with_decimal(self, mark: str) -> TableEncoding:
        """
        A copy that reads all numbers of new rows with this decimal mark, '.' or ','.
        """

    def agrees_with(self, other: TableEncoding) -> bool:
        """
        Whether `other` has the same input columns, scales, categories and classes.
        """

    def to_json(self) -> str:
        """The encoding as JSON."""

    @staticmethod
    def from_json(json: str) -> TableEncoding:
        """Reads the text `json` that `to_json` wrote."""

    def __getstate__(self) -> str: ...

    def __setstate__(self, arg: str, /) -> None: ...

    def __repr__(self) -> str: ...

class TableColumn:
    """The detected type and statistics of a column."""

    @property
    def name(self) -> str:
        """The name of the column."""

    @property
    def kind(self) -> str:
        """The type of the column, such as 'number', 'category' or 'date'."""

    @property
    def gaps(self) -> int:
        """The number of rows with a missing value."""

    @property
    def examples(self) -> list[str]:
        """The column's first distinct values."""

    @property
    def why(self) -> str:
        """The reason for `kind`, such as '3 different texts'."""

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[Any, ...]: ...

    def __setstate__(self, arg: tuple[tuple[Any, ...], int], /) -> None: ...

class Table:
    """
    A table that was read once. print() shows the detected types of its columns.
    """

    def __len__(self) -> int:
        """The number of rows that have a target."""

    @property
    def left_out(self) -> int:
        """
        Rows that were left out, with a warning, because their target is missing.
        """

    @property
    def columns(self) -> list[TableColumn]:
        """All columns but the target."""

    @property
    def target(self) -> str:
        """The name of the target column."""

    @property
    def weight(self) -> str | None:
        """The name of the column with the rows' weights, or None."""

    @property
    def classes(self) -> list[str]:
        """The names of the classes; empty if the target is a number."""

    def loader(self) -> DataLoader:
        """Returns a loader of all rows, with an encoding fitted to all of them."""

    def holdout(self, share: float, seed: int = 0, stratify: bool | None = None) -> tuple[DataLoader, DataLoader]:
        """
        Splits the rows at random, with an encoding that is fitted to the training rows
        alone.

        Parameters
        ----------
        share : float
            The fraction of the rows that is held out.
        seed : int, default 0
            The seed of the split.
        stratify : bool, optional
            Whether to hold out the same fraction of each class. This is the default if
            the target has classes.

        Returns
        -------
        (DataLoader, DataLoader)
            The training rows and the held-out rows.
        """

    def parts(self, train: Sequence[int]) -> tuple[DataLoader, DataLoader]:
        """
        Returns two loaders: the rows whose indices are in `train`, and all other rows.
        The encoding is fitted to the first loader's rows.
        """

    def __repr__(self) -> str: ...

def from_table(rows: spiraltorch.typing.TableRows, target: str | int, *, kinds: Mapping[str, str] | None = None, skip: str | Iterable[str] | None = None, weight: str | None = None, task: str | None = None, categories: str = 'indicators', points: Mapping[str, HierarchyEmbedding | tuple[Sequence[str], Tensor]] | None = None, gaps: str | Iterable[str] | None = None, dates: str | None = None, most_columns: int = 4096, delimiter: str | None = None, header: bool | None = None, decimal: str | None = None, encoding: str | None = None, default_gaps: bool | None = None) -> Table:
    """
    Reads a table, and detects the type of each column from the first 65,536 rows.

    The header is the first row that has the target and all named columns; up to 50
    title rows may precede it. Below it, a line that starts with # is data only if it
    has as many cells as the other rows. Comments, ruler lines, repeated headers,
    further sheets and rows without a target are skipped with a warning. In a target with
    more than 20 distinct numbers, a word such as 'unknown' counts as missing.

    Classes, categories and names are compared as text: 007 is not 7, and long ids
    keep every digit. Only in a column of plain integers do 7.0 and 7e0 equal 7.

    Parameters
    ----------
    rows : path, data frame, dict of columns or list of dicts
        The unnamed index of a frame is not a feature. A dict of Series or of dicts is
        joined by row label.
    target : str or int
        The column to predict, by name or position. An integer is always a position.
    kinds : dict, optional
        The type of a column by its name: 'number', 'category', 'date', 'text' or
        'skip'. By default a categorical column is a category. So are integers in an id
        column such as parent_id, and in a column with three to six distinct values.
    skip : list of str, optional
        Columns to exclude from the inputs.
    weight : str, optional
        The column of sample weights. `fit_table` divides them by their training mean.
    task : {'classes', 'number'}, optional
        How an integer target is read. A categorical target has classes by default.
    categories : {'indicators', 'indices'}, default 'indicators'
        One-hot columns, or one column of indices for an `Embedding`.
    points : dict, optional
        The embedding of a column whose values are nodes of a hierarchy, by its name.
    gaps : list of str, optional
        Further texts that mean a missing value.
    dates : {'dmy', 'mdy', 'ymd'}, optional
        How 03/04/21 is read. A column that contains 25.12.2021 is day-first in
        either of the first two cases.
    most_columns : int, default 4096
        The maximum number of columns of sparse rows.
    delimiter, header, encoding : optional
        How a file is read; detected by default.
    decimal : {',', '.'}, optional
        The decimal mark. By default the column decides, and then the other columns:
        next to 85,5 the cell 1.200 is 1200.
    default_gaps : bool, optional
        Whether 'NA', 'null', '?' and the like are missing among classes, categories
        and texts too. By default they are, unless `gaps` is an empty list.

    Returns
    -------
    Table
        Print it to see each column's type and the reason. If two readings are equally
        plausible, an error shows both.
    """

class Metric:
    """
    A score of predictions, accumulated over any number of batches. A class derived from it defines update(prediction, target), with a third argument for batches that have weights, and value(); if its __init__ takes arguments, fresh() too.
    """

    def __init__(self) -> None: ...

    @property
    def name(self) -> str:
        """The metric's name."""

    @property
    def higher_is_better(self) -> bool:
        """
        Whether larger values are better. A subclass may set it as a class attribute, which early stopping then follows.
        """

    def fresh(self) -> Metric:
        """A new, empty metric of the same kind."""

    def update(self, *args: Any, **kwargs: Any) -> None:
        """
        Accumulates a batch.

        Parameters
        ----------
        prediction : array
            The model's outputs, with one row for each sample.
        target : array
            The true values or class numbers of these rows.
        weight : array, optional
            The weight of each row; 1 by default.
        """

    def merge(self, other: Metric) -> None:
        """Adds what `other`, a metric of the same kind, has accumulated."""

    def value(self) -> float:
        """The score of all batches so far; NaN without any."""

    def __repr__(self) -> str: ...

def metric_named(name: str, *, scores: str | None = None) -> Metric:
    """
    A metric by its name: accuracy, balanced_accuracy, f1, precision, recall, auc, log_loss, mean_absolute_error, root_mean_squared_error or r2. `scores` says what the predictions are, as for `Prediction`. A trainer knows that from the module and the loss.
    """

def metric_names() -> list[str]:
    """All names that metric_named takes."""

def class_weights(targets: spiraltorch.typing.ArrayLike | DataLoader, classes: int | None = None, *, ignore_index: int = -100) -> list[float]:
    """
    The weights n/(k·n_c) with which k classes count equally, for `CrossEntropy`.

    Parameters
    ----------
    targets : array or DataLoader
        Class indices, which may be a (B, T) array of tokens, or rows of probabilities.
    classes : int, optional
        The number of classes. By default it is taken from the targets.
    ignore_index : int, default -100
        A class number that is not counted.
    """

class BandEnergy:
    """
    The sums of a gradient's absolute values in the bands of a roundtable.

    `RoundtableSchedule.band_energy` computes them, and `EpochStats.band_energy` has their means over an
    epoch. The object unpacks as (above, here, beneath).

    Parameters
    ----------
    above, here, beneath : float, default 0.0
        The sums of the largest entries, of the rest, and of the smallest entries. They are also its
        attributes.

    Examples
    --------
    >>> import spiraltorch as st
    >>> schedule = st.RoundtableSchedule(1, 4, top_k=1, bottom_k=1, device="cpu")
    >>> list(schedule.band_energy(st.Tensor([[2.0, -50.0, 1.0, 3.0]])))
    [50.0, 5.0, 1.0]
    """

    def __init__(self, above: float = 0.0, here: float = 0.0, beneath: float = 0.0) -> None: ...

    @property
    def above(self) -> float:
        """Of the largest entries."""

    @above.setter
    def above(self, value: float) -> None: ...

    @property
    def here(self) -> float:
        """Of the rest."""

    @here.setter
    def here(self, value: float) -> None: ...

    @property
    def beneath(self) -> float:
        """Of the smallest entries."""

    @beneath.setter
    def beneath(self, value: float) -> None: ...

    def l1(self) -> float:
        """Their sum."""

    def norm(self) -> BandEnergy:
        """Their fractions of the sum; thirds if it is 0."""

    def __iter__(self) -> Iterator[float]:
        """above, here, beneath."""

    def __eq__(self, other: object, /) -> bool: ...

    def __hash__(self) -> int: ...

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[float, float, float]: ...

    def __setstate__(self, arg: tuple[float, float, float], /) -> None: ...

class RoundtableSchedule:
    """
    A trimmed loss, which limits the effect of corrupted targets.

    It splits the gradient of the loss into three bands by absolute value, and multiplies each band by
    its weight. *Above* has the largest entries, *Beneath* the smallest, and *Here* the rest. Corrupted
    targets give the largest gradients, so the weights (0, 1, 1) drop them.

    `SpiralSession.roundtable` creates one for the session's device. Pass it to `train_epoch` or `fit`,
    and again after resuming, because checkpoints do not store it. The reported loss is not trimmed.

    Parameters
    ----------
    rows, cols : int
        The shape of a batch's output. It only sizes `plans`, and does not change the bands.
    top_k : int, default 8
        The size of Above. Ties go to the lowest index. It must cover the corrupted rows of every batch.
        With 10% corrupted rows, dropping 20% is better than 5% or 40%.
    mid_k : int, default 8
        It only sizes the mid-k plan in `plans`.
    bottom_k : int, default 8
        The size of Beneath, which takes the smallest entries that are not Above.
    here_tolerance : float, default 1e-5
        Entries of at most this size are always Here.
    weights : (float, float, float) or callable, default (1, 1, 1)
        The factors of Above, Here and Beneath, or a function that computes them from each batch's
        `BandEnergy`. The default changes nothing.
    device : str, optional
        The device of `plans`.
    by : {'entry', 'row'}, default 'entry'
        With 'row', the bands hold whole rows of the output, ordered by their sums of absolute values.
        These are samples, or the tokens of a sequence model. Use 'row' for classification, because the
        true class has the largest entry.

    Attributes
    ----------
    plans : tuple of RankPlan
        The top-k, mid-k and bottom-k plans for the shape (rows, cols).

    Examples
    --------
    >>> import spiraltorch as st
    >>> schedule = st.SpiralSession("cpu").roundtable(1, 4, top_k=1, bottom_k=1)
    >>> [band.data() for band in schedule.split(st.Tensor([[2.0, -50.0, 1.0, 3.0]]))]
    [[0.0, -50.0, 0.0, 0.0], [2.0, 0.0, 0.0, 3.0], [0.0, 0.0, 1.0, 0.0]]
    """

    def __init__(self, rows: int, cols: int, top_k: int = 8, mid_k: int = 8, bottom_k: int = 8, here_tolerance: float = 1e-05, weights: spiraltorch.typing.BandWeights = (1.0, 1.0, 1.0), device: str | None = None, by: str = 'entry') -> None: ...

    @property
    def rows(self) -> int:
        """Rows that the plans are for."""

    @property
    def cols(self) -> int:
        """Columns that the plans are for."""

    @property
    def top_k(self) -> int:
        """The largest number of entries or rows in the band Above."""

    @property
    def mid_k(self) -> int:
        """The k of the midk plan in `plans`. It does not change the bands."""

    @property
    def bottom_k(self) -> int:
        """The largest number of entries or rows in the band Beneath."""

    @property
    def here_tolerance(self) -> float:
        """Entries of at most this size are always in the band Here."""

    @property
    def weights(self) -> tuple[float, float, float] | Callable[[BandEnergy], tuple[float, float, float]]:
        """(above, here, beneath), or a callable."""

    @property
    def by(self) -> str:
        """
        What the bands hold: "entry" of the gradient, or "row" for whole samples.
        """

    @property
    def plans(self) -> tuple[RankPlan, RankPlan, RankPlan]:
        """The rank plans of TopK, MidK and BottomK."""

    def with_weights(self, above: float, here: float, beneath: float) -> RoundtableSchedule:
        """The same schedule with other weights."""

    def split(self, gradient: spiraltorch.typing.TensorLike) -> tuple[Tensor, Tensor, Tensor]:
        """
        (above, here, beneath) of the gradient's shape; they add up to it exactly.
        """

    def band_energy(self, gradient: spiraltorch.typing.TensorLike) -> BandEnergy:
        """Sums of |g| over the bands."""

    def __getstate__(self) -> tuple[int, int, int, int, int, float, tuple[float, float, float] | Callable[[BandEnergy], tuple[float, float, float]], str, str]: ...

    def __setstate__(self, arg: tuple[int, int, int, int, int, float, tuple[float, float, float] | Callable[[BandEnergy], tuple[float, float, float]], str, str], /) -> None: ...

    def __repr__(self) -> str: ...

class EpochStats:
    """
    The statistics of one training epoch, as `train_epoch` returns them.

    The losses are measured while the weights change. For those of the final weights, call
    `ModuleTrainer.evaluate`.

    Attributes
    ----------
    batches, samples : int
        The numbers of batches and of input rows.
    average_loss, mean_loss : float
        The mean of the loss over batches, and over samples. They differ if the last batch is short.
    grad_norm : float
        The mean norm of the gradient, before clipping.
    band_energy : BandEnergy or None
        The mean energies of the bands, if the epoch had a roundtable schedule.
    metrics : dict of str to float
        The metrics that `fit` was asked for.

    Notes
    -----
    `average_loss` leaves out batches in which no row counts. `mean_loss` uses the sample and class
    weights. So it does not depend on the batch size, unless label smoothing is combined with a class
    of weight 0.

    Examples
    --------
    >>> import spiraltorch as st
    >>> session = st.SpiralSession("cpu", default_step=False)
    >>> model = session.prepare_module(st.nn.Linear(2, 1, init="zeros"))
    >>> batches = [(st.Tensor(4, 2), st.Tensor.full(4, 1, 3.0))]
    >>> stats = session.train_epoch(session.trainer(), model, st.nn.MeanSquaredError(), batches)
    >>> stats.batches, stats.samples, stats.average_loss
    (1, 4, 9.0)
    """

    @property
    def batches(self) -> int:
        """Number of batches."""

    @property
    def samples(self) -> int:
        """Input rows."""

    @property
    def total_loss(self) -> float:
        """Sum of the batches' losses."""

    @property
    def average_loss(self) -> float:
        """Mean over batches."""

    @property
    def mean_loss(self) -> float:
        """Mean over samples."""

    @property
    def grad_norm(self) -> float:
        """Mean norm of the gradient before clipping."""

    @property
    def band_energy(self) -> BandEnergy | None:
        """Mean BandEnergy, None without schedule."""

    @property
    def learning_rate(self) -> float:
        """The most recent learning rate."""

    @property
    def seconds(self) -> float:
        """Time taken."""

    @property
    def samples_per_second(self) -> float:
        """Speed."""

    @property
    def metrics(self) -> dict[str, float]:
        """Of the predictions that training made, by name."""

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[int, int, float, float, float, float, BandEnergy | None, float, float, float, list[tuple[str, float]]]: ...

    def __setstate__(self, arg: tuple[int, int, float, float, float, float, BandEnergy | None, float, float, float, Sequence[tuple[str, float]]], /) -> None: ...

class EvalStats:
    """
    The statistics of an evaluation, as `ModuleTrainer.evaluate` returns.

    Attributes
    ----------
    batches, samples : int
        The numbers of batches and of input rows.
    average_loss, mean_loss : float
        The mean of the loss over batches, and over samples. They differ if the last batch is short.
    metrics : dict of str to float
        The requested metrics, by name.

    Examples
    --------
    >>> import spiraltorch as st
    >>> model = st.nn.Linear(2, 1, init="zeros")
    >>> loader = st.dataset.from_tensors(st.Tensor(3, 2), [0.0, 0.0, 3.0]).batched(2)
    >>> stats = st.ModuleTrainer().evaluate(model, st.nn.MeanSquaredError(), loader)
    >>> stats.average_loss, stats.mean_loss
    (4.5, 3.0)
    """

    @property
    def batches(self) -> int:
        """Number of batches."""

    @property
    def samples(self) -> int:
        """Input rows."""

    @property
    def average_loss(self) -> float:
        """Mean over batches."""

    @property
    def mean_loss(self) -> float:
        """Mean over samples."""

    @property
    def seconds(self) -> float:
        """Time taken."""

    @property
    def metrics(self) -> dict[str, float]:
        """By name."""

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[int, int, float, float, float, list[tuple[str, float]]]: ...

    def __setstate__(self, arg: tuple[int, int, float, float, float, Sequence[tuple[str, float]]], /) -> None: ...

class EarlyStopping:
    """
    Ends a fit when a loss or a metric no longer improves.

    Pass it to `ModuleTrainer.fit` as `early_stopping`.

    Parameters
    ----------
    patience : int, default 5
        The number of epochs without an improvement after which the fit ends.
    min_delta : float, default 0.0
        The change that an improvement must exceed.
    restore_best : bool, default True
        Whether the best epoch's parameters and buffers are restored at the end.
    monitor : str, optional
        The name of one of the fit's metrics. The default is the mean validation loss, or the training
        loss if there is no validation.
    mode : {'auto', 'min', 'max'}, default 'auto'
        'min' if small values are better, and 'max' if large ones are. With 'auto', a built-in metric
        decides, and so does the attribute `higher_is_better` of your own. Any other metric is called
        once on a perfect prediction. If that gives 0, the value nearest to 0 is the best, and otherwise
        the largest.
    """

    def __init__(self, patience: int = 5, min_delta: float = 0.0, restore_best: bool = True, *, monitor: str | None = '', mode: str = 'auto') -> None: ...

    @property
    def mode(self) -> str:
        """'auto', 'min' or 'max'."""

    @property
    def patience(self) -> int:
        """Epochs without improvement."""

    @property
    def min_delta(self) -> float:
        """What counts as one."""

    @property
    def restore_best(self) -> bool:
        """Whether the best epoch's parameters are restored at the end."""

    @property
    def monitor(self) -> str:
        """One of the fit's metrics; '' is the loss."""

    def __getstate__(self) -> tuple[int, float, bool, str, str]: ...

    @overload
    def __setstate__(self, arg: tuple[int, float, bool, str, str], /) -> None: ...

    @overload
    def __setstate__(self, arg: tuple[int, float, bool, str], /) -> None: ...

class History:
    """(EpochStats, EvalStats or None) of each epoch of a fit."""

    @property
    def epochs(self) -> list[tuple[EpochStats, EvalStats | None]]:
        """The entries."""

    @property
    def best_epoch(self) -> int | None:
        """
        Of the least mean loss, or of the best value that early stopping monitors; None without epochs.
        """

    @property
    def stopped(self) -> str:
        """'completed', 'early' or 'callback'."""

    def __len__(self) -> int: ...

    @overload
    def __getitem__(self, key: int) -> tuple[EpochStats, EvalStats | None]: ...

    @overload
    def __getitem__(self, key: slice) -> list[tuple[EpochStats, EvalStats | None]]: ...

    def __iter__(self) -> Iterator[tuple[EpochStats, EvalStats | None]]: ...

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[list[tuple[EpochStats, EvalStats | None]], int | None, str]: ...

    def __setstate__(self, arg: tuple[Sequence[tuple[EpochStats, EvalStats | None]], int | None, str], /) -> None: ...

    def curve(self) -> LearningCurve:
        """
        The learning curve. str() draws it for a terminal, and view() writes it to a file.
        """

    def to_pandas(self) -> Any:
        """
        A data frame with a row for each epoch: the loss and each metric, those of the
        validation with the prefix val_, and learning_rate, grad_norm and seconds.
        """

    def to_columns(self) -> dict[str, list[Any]]:
        """
        The table of `to_pandas` as a dict of lists, with None for missing values. It
        needs no pandas. For a hierarchy, `layout` is as in `to_pandas`.
        """

class FitState:
    """What callbacks see of a running fit."""

    @property
    def trainer(self) -> ModuleTrainer:
        """The trainer."""

    @property
    def module(self) -> Module:
        """The module."""

    @property
    def epoch(self) -> int:
        """Epoch of this fit, from 0."""

    @property
    def batch(self) -> int:
        """Batches done in it."""

    @property
    def stats(self) -> EpochStats:
        """EpochStats of the epoch so far."""

    @property
    def validation(self) -> EvalStats | None:
        """EvalStats at an epoch's end, or None."""

    @property
    def stop(self) -> bool:
        """Set it to end the fit after this batch or epoch."""

    @stop.setter
    def stop(self, stop: bool | None) -> None: ...

class ProgressEvent:
    """Where a fit is."""

    @property
    def epoch_ended(self) -> bool:
        """Whether an epoch ended, else a batch."""

    @property
    def epoch(self) -> int:
        """From 0."""

    @property
    def epochs(self) -> int:
        """Epochs of the fit."""

    @property
    def batch(self) -> int:
        """Batches done in this epoch."""

    @property
    def batches(self) -> int | None:
        """Batches of an epoch, or None."""

    @property
    def stats(self) -> EpochStats:
        """EpochStats of the epoch so far."""

    @property
    def validation(self) -> EvalStats | None:
        """EvalStats at an epoch's end, or None."""

    @property
    def seconds_left(self) -> float | None:
        """Estimate for the fit, or None."""

    def __getstate__(self) -> tuple[Any, ...]: ...

    def __setstate__(self, arg: tuple[tuple[Any, ...], int], /) -> None: ...

class ModuleTrainer:
    """
    Trains and evaluates modules, and saves checkpoints.

    `SpiralSession.trainer()` creates one with the session's settings. `fit` runs several epochs with
    validation, and `train_epoch` runs one. In a loop of your own, call `apply_step` after `backward`.
    A trainer serves one thread at a time.

    Parameters
    ----------
    device : str, optional
        Where batches go if the module has no parameter. Otherwise they go to its parameters.
    curvature, hyper_learning_rate : float, default -1.0 and 0.05
        Those of the session. The rate applies to parameters without a tape, since a tape has its own.
    fallback_learning_rate : float, optional
        If given, parameters without a tape take plain SGD steps at this rate. Where they take plain
        steps for another reason, it is 0.01.
    optimizer : Optimizer, optional
        Updates the parameters. Without one, their tapes do.
    scheduler : Scheduler, optional
        Changes the learning rates of the optimiser, or else of the tapes.
    clip_norm : float, optional
        The largest norm of all gradients together, with those of the optimiser's other parameters.
    default_step : bool, default True
        Whether parameters take the default step, or else plain SGD steps. The default step adapts its
        length, and treats the inputs and targets of `Linear` layers as if they were standardised.
        Steps are also plain with a `clip_norm`.

    Attributes
    ----------
    epoch, step : int
        The numbers of finished epochs and batches.
    last_stats : EpochStats or None
        The statistics of the last epoch.
    last_history : History
        The epochs of the running or the last `fit`, also after an exception.

    Notes
    -----
    A callback of `fit` may have `on_fit_start`, `on_epoch_start`, `on_batch_end`, `on_epoch_end` and
    `on_fit_end`. Each receives a state with `trainer`, `module`, `epoch`, `batch`, `stats` and
    `validation`. The losses in `stats` are running means. Set the state's `stop` to end the fit.

    With two classes, the metrics 'f1', 'precision' and 'recall' refer to class 1. With more, they are
    macro averages. The metrics of classes read the output as the loss does, so with `FermiDiracLoss` a
    short distance means class 1. A function gets the raw prediction and target of all rows. To
    accumulate a score batch by batch, derive from `Metric`.

    `predict` leaves the module's mode unchanged. A logit of minus infinity masks its class.

    Examples
    --------
    >>> import spiraltorch as st
    >>> x = st.Tensor.randn(64, 1, seed=0)
    >>> loader = st.dataset.from_tensors(x, 3 * x).batched(16)
    >>> model = st.nn.Linear(1, 1)
    >>> trainer = st.ModuleTrainer(optimizer=st.optim.SGD(model.parameters(), lr=0.1))
    >>> history = trainer.fit(model, st.nn.MeanSquaredError(), loader, 20, progress=False)
    >>> trainer.step, round(model.weight.item(), 2)
    (80, 3.0)
    """

    def __init__(self, device: str | None = None, curvature: float = -1.0, hyper_learning_rate: float = 0.05, fallback_learning_rate: float | None = None, *, optimizer: Optimizer | None = None, scheduler: Scheduler | None = None, clip_norm: float | None = None, default_step: bool = True) -> None: ...

    @property
    def device(self) -> str:
        """Where batches go if a module has no parameter."""

    @property
    def curvature(self) -> float:
        """The session's curvature."""

    @property
    def hyper_learning_rate(self) -> float:
        """The learning rate of tapes."""

    @property
    def fallback_learning_rate(self) -> float:
        """The learning rate of plain steps of parameters without a tape."""

    @property
    def optimizer(self) -> Optimizer | None:
        """The optimizer, or None."""

    @property
    def scheduler(self) -> Scheduler | None:
        """The scheduler, or None."""

    @property
    def clip_norm(self) -> float | None:
        """Bound of the gradient's norm, or None."""

    @property
    def default_step(self) -> bool:
        """Whether parameters take the default step, or else plain SGD steps."""

    @property
    def batches_at_once(self) -> int:
        """What set_batches_at_once has set; at first 1."""

    def set_batches_at_once(self, count: int) -> None:
        """
        Lets a GPU train a dense network on up to `count` batches in one launch, 1 to 1024.

        The results are bit-identical. These batches are drawn ahead, and callbacks, progress and
        interruptions come after the last of them. Other trainings run batch by batch.
        """

    @property
    def epoch(self) -> int:
        """Finished epochs."""

    @property
    def step(self) -> int:
        """Finished batches."""

    @property
    def last_stats(self) -> EpochStats | None:
        """Of the last epoch; after an exception of its finished batches."""

    @property
    def last_history(self) -> History:
        """Of the running or last fit; after an exception, its finished epochs."""

    def __repr__(self) -> str: ...

    def fit(self, module: Module, loss: spiraltorch.typing.AnyLoss, loader: spiraltorch.typing.Batches, epochs: int, validation: spiraltorch.typing.Batches | None = None, *, schedule: RoundtableSchedule | None = None, progress: bool | Callable[[ProgressEvent], Any] = True, callbacks: Iterable[spiraltorch.typing.Callback] = (), early_stopping: EarlyStopping | None = None, metrics: spiraltorch.typing.Metrics = (), new_encoding: bool = False) -> History:
        """
        Several epochs, with a validation after each. Returns a History.

        - `loader`: a DataLoader, or an iterable of (input, target) batches; `validation` as well.
        - `schedule`: a RoundtableSchedule that weights the loss' gradient.
        - `progress`: True shows how far the training is; a function gets each ProgressEvent.
        - `callbacks`: objects with on_epoch_end or other hooks, which get the FitState.
        - `early_stopping`: an EarlyStopping; without one all epochs are done.
        - `metrics`: names such as 'accuracy' (`metric_names` has all), or functions of (prediction, target).
        - `new_encoding`: True stores the encoding of a loader of a table or of texts in the module. By default, a
          module that was trained on the same columns and target, or with the same kind of text encoder, gets
          the rows in its own encoding.
        """

    def train_epoch(self, module: Module, loss: spiraltorch.typing.AnyLoss, batches: spiraltorch.typing.Batches, schedule: RoundtableSchedule | None = None) -> EpochStats:
        """
        One pass over a DataLoader's next epoch, or an iterable of (input, target) batches.
        """

    def apply_step(self, module: Module) -> float:
        """
        Updates a module in a loop of your own, after one or more calls of `backward`.

        It clips or bounds the gradients, applies them and clears them, as after a batch of
        `train_epoch`. Call a scheduler's `step` yourself.

        Several ranks apply the mean of their gradients, and then take rank 0's buffers, such as
        running statistics. All must call it equally often, so divide the data by
        `loader.shard(rank, world, even=True)`.

        Parameters
        ----------
        module : Module
            The module whose parameters have the gradients.

        Returns
        -------
        float
            The norm of all gradients, before clipping.

        Examples
        --------
        >>> session = SpiralSession(device="cpu")
        >>> model, trainer = session.prepare_module(PoincareMLR(2, 3)), session.trainer()
        >>> CrossEntropy()(model([[0.1, 0.2]]), [[2]]).backward()
        >>> trainer.apply_step(model) > 0
        True
        """

    def evaluate(self, module: Module, loss: spiraltorch.typing.AnyLoss, loader: spiraltorch.typing.Batches, *, metrics: spiraltorch.typing.Metrics = ()) -> EvalStats:
        """Losses and metrics in evaluation mode, without a graph."""

    def checkpoint(self, path: spiraltorch.typing.AnyPath, module: Module | None = None, loader: DataLoader | None = None) -> None:
        """
        Writes all that training depends on; what is omitted is what was used last.
        """

    def resume(self, path: spiraltorch.typing.AnyPath, module: Module | None = None, loader: DataLoader | None = None) -> None:
        """
        Takes a checkpoint back; the next train_epoch or fit finishes the interrupted epoch.

        It restores the random generators. Ranks that the checkpoint lacks get that of rank 0, so
        in a loop of your own, seed each rank again after resuming with more ranks.
        """

    def predict(self, module: Module, rows: spiraltorch.typing.AnyRows | spiraltorch.typing.ListLike[str]) -> Prediction:
        """
        Runs a module in evaluation mode, without recording gradients.

        Parameters
        ----------
        module : Module
            The model.
        rows : array, list of arrays, DataLoader or iterable of batches
            The inputs, with the samples along the first axis. An array in a list is one
            sequence or image. A loader gives its epoch 0. A module that was trained with a
            table's loader also takes a path, a data frame, a dict of columns or a list of
            dicts. One that was trained with a loader of `from_text` takes a list of texts.
            An empty table is an error, so skip empty partitions.

        Returns
        -------
        Prediction
            The outputs, with classes and probabilities where they apply.
        """

    def distribute(self, comm: Communicator, *, bucket_bytes: int = 16777216, compression: AboveBand | None = None, shard: bool = True) -> None:
        """
        Chooses the ranks that train together, which are otherwise those of `dist.init`.

        Every rank calls `train_epoch`, `fit` and `checkpoint`, which rank 0 writes.

        Parameters
        ----------
        comm : Communicator
            The ranks.
        bucket_bytes : int
            Gradients are sent in buckets of this size, while the backward pass continues.
        compression : AboveBand, optional
            By default all entries are sent.
        shard : bool, default True
            Whether every rank has the same batches and takes its part. Otherwise each has
            its own batches.
        """

    @property
    def traffic(self) -> Traffic:
        """The volume of gradients that this rank has sent."""

class Prediction:
    """
    A module's predictions: classes with names and probabilities, or numbers.

    An attribute that has no meaning for the outputs raises Unsupported. Each is computed
    once, and lists are read-only.

    Parameters
    ----------
    outputs : array
        One row for each sample, and for classes one column for each class.
    names : list of str, optional
        The names of the classes. A data frame gives those of its columns.
    scores : {'logits', 'independent_logits', 'probabilities', 'log_probabilities'}, optional
        What the outputs are. Logits get a softmax, and independent logits a sigmoid.
        By default they are logits, and outputs that could be probabilities are refused.

    Examples
    --------
    >>> Prediction([[0.0, 2.0], [3.0, 1.0]], ["cat", "dog"]).labels
    ['dog', 'cat']
    """

    def __init__(self, outputs: spiraltorch.typing.ArrayLike, names: Sequence[str] = [], scores: str | None = None) -> None: ...

    @property
    def outputs(self) -> Tensor:
        """The module's raw outputs, on the CPU."""

    def top(self, count: int = 3) -> list[list[tuple[str | int, float]]]:
        """
        The `count` most likely classes of each row as (label, probability), the best
        first.
        """

    def __len__(self) -> int: ...

    def __repr__(self) -> str: ...

    @property
    def names(self) -> list[str]:
        """The names of the classes; empty if they are not known."""

    @property
    def classes(self) -> list[int]:
        """The index of each row's most likely class."""

    @property
    def labels(self) -> list[str]:
        """The name of each row's most likely class."""

    @property
    def probabilities(self) -> Tensor:
        """
        A column for each class: the softmax of logits, or the sigmoid of independent ones.
        """

    @property
    def values(self) -> list[float]:
        """
        The predicted value of each row: a number for a regression, and for classes that are
        integers or Booleans, the target's own value.
        """

    def __getstate__(self) -> tuple[Any, ...]: ...

    def __setstate__(self, arg: tuple[tuple[Any, ...], int], /) -> None: ...

def predict(module: Module, rows: spiraltorch.typing.AnyRows | spiraltorch.typing.ListLike[str]) -> Prediction:
    """
    Runs a module in evaluation mode, without recording gradients.

    Parameters
    ----------
    module : Module
        The model.
    rows : array, list of arrays, DataLoader or iterable of batches
        The inputs, with the samples along the first axis. An array in a list is one
        sequence or image. A loader gives its epoch 0. A module that was trained with a
        table's loader also takes a path, a data frame, a dict of columns or a list of
        dicts. One that was trained with a loader of `from_text` takes a list of texts.
        An empty table is an error, so skip empty partitions.

    Returns
    -------
    Prediction
        The outputs, with classes and probabilities where they apply.
    """

class ConfusionMatrix:
    """Counts of rows by true and predicted class."""

    def svg(self) -> str:
        """The plot as SVG."""

    def view(self, path: spiraltorch.typing.AnyPath) -> None:
        """Writes the plot as an SVG file at `path`."""

    @property
    def names(self) -> list[str]:
        """The names of the classes."""

    @property
    def rows(self) -> int:
        """How many rows were compared."""

    @property
    def counts(self) -> list[list[int]]:
        """`counts[true class][predicted class]`."""

    @property
    def weighted(self) -> bool:
        """Whether accuracy, precision and recall count rows by their weights."""

    @property
    def weighted_counts(self) -> list[list[float]]:
        """The sums of the rows' weights, laid out as counts."""

    @property
    def accuracy(self) -> float:
        """The fraction of rows that were classified correctly."""

    @property
    def precision(self) -> list[float]:
        """
        For each class, the fraction of the rows predicted as it that belong to it.
        """

    @property
    def recall(self) -> list[float]:
        """For each class, the fraction of its rows that were predicted as it."""

    def most_confused(self, count: int = 10) -> list[tuple[str, str, int]]:
        """
        The `count` most frequent errors, as (true class, predicted class, rows).
        """

    def __str__(self) -> str: ...

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[Any, ...]: ...

    def __setstate__(self, arg: tuple[tuple[Any, ...], int], /) -> None: ...

def confusion_matrix(prediction: Prediction, targets: spiraltorch.typing.ArrayLike | spiraltorch.typing.ListLike[str] | DataLoader, *, ignore_index: int = -100) -> ConfusionMatrix:
    """
    Counts rows by their true and their predicted class.

    Parameters
    ----------
    prediction : Prediction
        As from `predict`.
    targets : array, list of str or DataLoader
        The true class indices, which may be a (B, T) array of tokens, or the class
        names, or the loader that was predicted.
    ignore_index : int, default -100
        Rows with this class number are left out.

    Returns
    -------
    ConfusionMatrix
        The counts, with accuracy, precision and recall.
    """

class LearningCurve:
    """
    The loss and each metric of a fit by epoch, with the best epoch marked.
    """

    def svg(self) -> str:
        """The plot as SVG."""

    def view(self, path: spiraltorch.typing.AnyPath) -> None:
        """Writes the plot as an SVG file at `path`."""

    @property
    def best_epoch(self) -> int | None:
        """The best epoch, or None."""

    @property
    def series(self) -> dict[str, tuple[list[float], list[float]]]:
        """
        The (training, validation) values of each series by name, one per epoch; NaN where a value is missing.
        """

    def __str__(self) -> str: ...

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[Any, ...]: ...

    def __setstate__(self, arg: tuple[tuple[Any, ...], int], /) -> None: ...

def learning_curve(history: History) -> LearningCurve:
    """Returns the learning curve of the `history` that `fit` returned."""

class TableModel(Module):
    """
    A model for the rows of a table: a linear part and hidden layers whose outputs are
    summed. Its file holds all that a prediction needs.

    Parameters
    ----------
    encoding : TableEncoding
        How rows become inputs, as in `dataset.from_table(...).loader().encoding`.
    hidden : int or list of int or None, default (64,)
        The sizes of the hidden layers. None gives a linear model.
    dropout : float, default 0.5
        The dropout probability of the hidden layers.
    """

    def __init__(self, encoding: TableEncoding, *, hidden: int | spiraltorch.typing.ListLike[int] | None = (64,), dropout: float = 0.5) -> None: ...

    @staticmethod
    def open(path: spiraltorch.typing.AnyPath) -> TableModel:
        """Reads the model that `save` wrote to `path`."""

    def predict(self, rows: Tensor | spiraltorch.typing.TableRows, *, encoding: str | None = None, decimal: str | None = None) -> Prediction:
        """
        Predicts each row, in order and independently of the others.

        Rows with only missing values get a prediction, as do empty lines of a one-column
        file; trailing empty rows are ignored. Types may differ from the training's: True
        is 1, and the number 7 matches the category 007 if that is unambiguous.

        Parameters
        ----------
        rows : path, data frame, dict of columns, list of dicts, or an encoded Tensor
            Columns are matched by name, in any order. The header determines a file's
            delimiter. An empty table is an error, so skip empty partitions.
        encoding : str, optional
            By default that of the training, or UTF-8.
        decimal : {',', '.'}, optional
            By default the training's mark, or the other if only that can parse a cell. An
            ambiguous cell such as 1,143 gets the other only if the delimiter has changed
            to one that goes with it, and the stored mark would give a value more than 30
            times outside the training range. Doubtful cells give a warning.

        Returns
        -------
        Prediction
            Labels and probabilities, or values.
        """

    @property
    def encoding(self) -> TableEncoding:
        """How rows become inputs."""

    @property
    def classes(self) -> list[str]:
        """The names of the classes; empty if the target is a number."""

    load: Load

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class TableReport:
    """
    How a table's model was trained, and its scores on held-out rows.

    Attributes
    ----------
    metrics : dict of str to float
        'accuracy', 'balanced_accuracy', 'f1' and 'log_loss', or for regression 'r2' and errors in the
        target's unit. With two classes, 'f1' refers to the second.
    baseline : float or None
        For classes, the accuracy of always predicting the most frequent one.
    confusion, history
        The confusion matrix of the held-out rows, and the `History` of the training.
    """

    @property
    def table(self) -> str:
        """The table, with the detected types of its columns."""

    @property
    def trained(self) -> int:
        """The number of training rows."""

    @property
    def tested(self) -> int:
        """The number of held-out rows."""

    @property
    def metrics(self) -> dict[str, float]:
        """The metrics of the held-out rows, by name."""

    @property
    def baseline(self) -> float | None:
        """
        The accuracy of always predicting the held-out rows' most frequent class, weighted if the rows have weights.
        """

    @property
    def weight(self) -> str | None:
        """
        The column whose weights count in metrics, baseline and confusion, or None.
        """

    @property
    def positive_class(self) -> str | None:
        """
        With two classes, the positive class of f1. With more, f1 is the macro average.
        """

    @property
    def untested_classes(self) -> list[str]:
        """Classes without a test row of positive weight."""

    @property
    def untrained_classes(self) -> list[str]:
        """Classes without a training row of positive weight."""

    @property
    def confusion(self) -> ConfusionMatrix | None:
        """The ConfusionMatrix of the held-out rows, or None."""

    @property
    def history(self) -> History:
        """The training history."""

    @property
    def seconds(self) -> float:
        """Time taken."""

    def __str__(self) -> str: ...

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[Any, ...]: ...

    def __setstate__(self, arg: tuple[tuple[Any, ...], int], /) -> None: ...

class TableFit:
    """A table's trained model and its report."""

    @property
    def model(self) -> TableModel:
        """The trained model, which predicts from raw rows."""

    @property
    def report(self) -> TableReport:
        """The model's scores, and the history of its training."""

    def __repr__(self) -> str: ...

def fit_table(rows: Table | spiraltorch.typing.TableRows, target: str | int | None = None, *, holdout: float = 0.2, test_rows: Sequence[int] | None = None, hidden: int | spiraltorch.typing.ListLike[int] | None = (64,), dropout: float = 0.5, epochs: int | None = None, batch_size: int | None = None, lr: float = 0.01, penalty: float = 1.0, balanced: bool = False, seed: int = 0, progress: bool | Callable[[ProgressEvent], Any] = False, random_state: int | None = None, **columns: Any) -> TableFit:
    """
    Trains a model on a table, and evaluates it on held-out rows.

    An option that has no effect gives a warning.

    Parameters
    ----------
    rows : Table, or what `dataset.from_table` takes
        The data.
    target : str or int
        The column to predict, by name or number.
    holdout : float, default 0.2
        The fraction of the rows in the stratified test set; 0 trains on all rows.
        Preprocessing is fitted on the training rows only.
    test_rows : list of int, optional
        The test rows instead, numbered from 0 among the rows with a target. An empty
        list holds out no rows.
    hidden : int or list of int or None, default (64,)
        The sizes of the layers beside the linear part. None gives logistic or ridge
        regression.
    dropout : float, default 0.5
        The dropout probability of the hidden layers.
    epochs : int, optional
        By default as many as make 2,000 steps, from 10 to 200.
    batch_size : int, optional
        By default it grows with the table, from 16 to 256 rows.
    lr : float, default 0.01
        The initial learning rate, which decays to 0.
    penalty : float, default 1.0
        The L2 penalty λ of the linear part: scikit-learn's 1/C for classes, and
        Ridge's alpha for numbers. Hidden layers add 5λ/2·Σw² to the summed loss.
    balanced : bool, default False
        Whether every class gets the same total weight.
    seed, random_state : int, default 0
        The random seed, under either name. Results do not depend on the number of
        threads.
    progress : bool or callable, default False
        As in `ModuleTrainer.fit`.
    **columns
        The options of `dataset.from_table`, such as `kinds` and `skip`.

    Returns
    -------
    TableFit
        With `model` and `report`.
    """

class SpiralSession:
    """
    Holds a device, a curvature and learning rates.

    A session creates the objects that use these settings: tapes (`hypergrad`), barycenters
    (`barycenter`), traces (`trace`), trainers (`trainer`), trimmed losses (`roundtable`) and top-k
    plans (`plan`). Inside `with session:`, new tensors and layers are created on its device.

    Parameters
    ----------
    device : str, optional
        'cpu', 'gpu', 'cuda', 'hip', 'wgpu' or 'mps'. The default, 'auto', is the first GPU, or else
        the CPU. A missing device is replaced by the CPU, with a warning.
    curvature : float, default -1.0
        The negative curvature of the Poincare ball, whose radius is 1 / sqrt(-curvature). Layers do
        not take it from the session, so give them the same one.
    hyper_learning_rate : float, default 0.05
        The learning rate of tapes. The default step stays within its bound at any rate.
    fallback_learning_rate : float, optional
        If given, parameters without a tape take plain SGD steps at this rate.
    entropy_weight : float, default 0.1
        Smooths geometric barycenters, and more so if their weights are small. The barycenter of
        (0.9, 0.1) and itself is then (0.89, 0.11). With 0, the default of `z_space_barycenter`, it is
        (0.9, 0.1). Transport barycenters ignore it.
    beta_j : float, default 0.0
        The factor of `coupling`.
    topos : OpenTopos, optional
        The guard of tapes and traces. The default one refuses gradients that are not finite, and
        clips them at 1e6. The tapes of a model that takes the default step are not clipped.
    coupling : Tensor, optional
        Says how much the differences between a barycenter's densities count; see
        `z_space_barycenter`. It changes the density only with `reweight=True`. Differences are then
        capped at the smallest one plus 30 / beta_j, so that a remote outlier does not decide between
        the other densities.
    seed : int, optional
        Calls `manual_seed` once. All sessions share that generator, so the last seed applies. Runs
        without a seed repeat too.
    strict : bool, default False
        Whether a missing device is an error.
    default_step : bool, default True
        Whether its trainers take the default step, which adapts its length, or else plain SGD steps.

    Attributes
    ----------
    device, requested_device : str
        The device that computes, and the one that you asked for.
    hyper_learning_rate, fallback_learning_rate, entropy_weight, beta_j, coupling
        The arguments of these names. `curvature()` and `topos()` are methods.

    Notes
    -----
    `prepare_module` moves a module to the device, and attaches a tape to each parameter. Points get
    tapes of their manifold, and ordinary weights get Euclidean ones. Each call makes new tapes, and
    drops the gradients that no step has used yet. To evaluate on another device without disturbing
    the training, build a second model there and call its `load_state_dict`. A copy of a model has no
    tapes.

    Examples
    --------
    >>> import spiraltorch as st
    >>> session = st.SpiralSession(device="cpu", curvature=-1.0)
    >>> mean = session.barycenter([st.Tensor([[0.7, 0.3]]), st.Tensor([[0.2, 0.8]])])
    >>> tape, point = session.hypergrad(1, 2), st.Tensor(1, 2)
    >>> for _ in range(300):
    ...     session.align_hypergrad(tape, mean)
    ...     tape.apply(point)
    >>> [round(value, 2) for value in point.data()]
    [0.44, 0.56]
    """

    def __init__(self, device: str | None = None, curvature: float = -1.0, hyper_learning_rate: float = 0.05, fallback_learning_rate: float | None = None, entropy_weight: float = 0.1, beta_j: float = 0.0, topos: OpenTopos | None = None, coupling: spiraltorch.typing.TensorLike | None = None, seed: int | None = None, strict: bool = False, *, default_step: bool = True) -> None:
        """
        An absent device becomes the CPU with a warning, or with strict=True an error.

        - `device`: 'cpu', 'gpu', 'cuda', 'hip', 'wgpu', or the first usable of them by default.
        - `curvature`: that of the ball, below 0.
        - `hyper_learning_rate`: the learning rate of tapes.
        - `fallback_learning_rate`: if given, parameters without a tape take plain steps at this rate.
        - `entropy_weight`: how much barycenters are smoothed.
        - `beta_j`: how much the coupling weighs.
        - `topos`: a guard for tapes and traces.
        - `coupling`: the coupling matrix of barycenters.
        - `seed`: calls `manual_seed` once. All sessions share that generator, so the last seed applies.
        - `default_step`: whether its trainers take the default step, or else plain SGD steps.
        """

    @property
    def device(self) -> spiraltorch._device_name.DeviceName:
        """
        The device that computes, as text with attributes effective and requested.
        """

    def __enter__(self) -> SpiralSession:
        """Its device becomes the default of new tensors in this thread."""

    def __exit__(self, *args: Any) -> None:
        """The former default is back."""

    def close(self) -> None:
        """Ends the session: what it made lives on, later use is a ValueError."""

    def device_caps(self) -> dict[str, Any]:
        """The properties of the device in use, as describe_device returns them."""

    def plan(self, kind: str, rows: int, cols: int, k: int) -> RankPlan:
        """plan() for the device that computes."""

    @property
    def requested_device(self) -> str:
        """The requested device."""

    @property
    def hyper_learning_rate(self) -> float:
        """The learning rate of tapes."""

    @property
    def fallback_learning_rate(self) -> float:
        """The learning rate of plain steps of parameters without a tape."""

    @property
    def default_step(self) -> bool:
        """Whether its trainers take the default step, or else plain SGD steps."""

    @property
    def entropy_weight(self) -> float:
        """Entropy weight of barycenters."""

    @property
    def beta_j(self) -> float:
        """Coupling scale of barycenters."""

    @property
    def coupling(self) -> Tensor | None:
        """Coupling matrix, or None."""

    def curvature(self) -> float:
        """The curvature."""

    def topos(self) -> OpenTopos:
        """The configured guard, else one with default limits."""

    def encoder(self, temperature: float = 0.5) -> LanguageWaveEncoder:
        """A text encoder of the session's curvature."""

    def builder(self) -> SpiralSessionBuilder:
        """A builder filled with this session's options."""

    def barycenter(self, densities: Sequence[spiraltorch.typing.TensorLike], weights: spiraltorch.typing.Numbers | None = None, entropy_weight: float | None = None, beta_j: float | None = None, coupling: spiraltorch.typing.TensorLike | None = None, mode: str = 'geometric', positions: spiraltorch.typing.TensorLike | None = None, reweight: bool = False, *, progress: bool = True) -> ZSpaceBarycenter:
        """
        Computes the weighted average of densities, as a ZSpaceBarycenter.

        `z_space_barycenter` describes the arguments and the result. `entropy_weight`, `beta_j` and `coupling` default to the session's; its entropy weight does not apply to transport.
        """

    def hypergrad(self, rows: int, cols: int) -> Hypergrad:
        """A tape of the session's curvature, learning rate and guard."""

    def align_hypergrad(self, hypergrad: Hypergrad, barycenter: ZSpaceBarycenter | dict[str, Any]) -> None:
        """
        Makes the tape's apply move towards a barycenter: along its stages if the weights are on that path, and otherwise straight. It takes the result of `barycenter` or of `z_space_barycenter`.
        """

    def trace(self, seed: spiraltorch.typing.TensorLike, sot: dict[str, Any] | SoT3DPlan | None = None) -> SpiralDifferentialTrace:
        """
        Starts a trace that explains a model's output for the input `seed`. `sot` spaces the path's steps by a spiral: a plan, or a dict of generate_plan's options, with 'steps' (by default the size of `seed`, at most 64) for total_steps.
        """

    def trainer(self, optimizer: Optimizer | None = None, scheduler: Scheduler | None = None, clip_norm: float | None = None) -> ModuleTrainer:
        """A ModuleTrainer with the session's values."""

    def roundtable(self, rows: int, cols: int, top_k: int = 8, mid_k: int = 8, bottom_k: int = 8, here_tolerance: float = 1e-05, weights: spiraltorch.typing.BandWeights = (1.0, 1.0, 1.0), by: str = 'entry') -> RoundtableSchedule:
        """
        A RoundtableSchedule whose plans are for the session's device. `rows`, `cols` and `mid_k` only size its `plans`, and do not change the bands.
        """

    def prepare_module(self, module: spiraltorch.typing.AnyModule) -> spiraltorch.typing.AnyModule:
        """
        Moves the parameters to the session's device and gives each a fresh tape; returns the module. Warns of each layer whose fixed curvature is not the session's.
        """

    def train_epoch(self, trainer: ModuleTrainer, module: Module, loss: spiraltorch.typing.AnyLoss, batches: spiraltorch.typing.Batches, schedule: RoundtableSchedule | None = None) -> EpochStats:
        """The trainer's train_epoch."""

    def __repr__(self) -> str: ...

class SpiralSessionBuilder:
    """
    Collects the settings of a `SpiralSession` one by one.

    Its methods have the names of the arguments of `SpiralSession`, which describes them. Each changes
    the builder and returns it, and `build` checks the settings and creates the session. `topos_guard`
    takes an `OpenTopos`, and `topos` takes the arguments of one.

    `session.builder()` starts from the settings of a session. These include its seed, so `build`
    seeds the random generator again.

    Parameters
    ----------
    device : str, optional
        The session's device. The default is the first GPU, or else the CPU.

    Examples
    --------
    >>> import spiraltorch as st
    >>> session = st.SpiralSessionBuilder("cpu").curvature(-0.5).hyper_learning_rate(0.1).build()
    >>> faster = session.builder().hyper_learning_rate(0.2).build()
    >>> faster.curvature(), faster.hyper_learning_rate
    (-0.5, 0.2)
    """

    def __init__(self, device: str | None = None) -> None: ...

    def curvature(self, value: float) -> SpiralSessionBuilder:
        """Of the ball, below 0."""

    def hyper_learning_rate(self, value: float) -> SpiralSessionBuilder:
        """The learning rate of tapes."""

    def fallback_learning_rate(self, value: float) -> SpiralSessionBuilder:
        """Makes parameters without a tape take plain SGD steps at this rate."""

    def entropy_weight(self, value: float) -> SpiralSessionBuilder:
        """How much barycenters are smoothed."""

    def beta_j(self, value: float) -> SpiralSessionBuilder:
        """How much the coupling weighs."""

    def seed(self, value: int) -> SpiralSessionBuilder:
        """Makes build call manual_seed. All sessions share that generator."""

    def strict(self, value: bool) -> SpiralSessionBuilder:
        """Whether an absent device is an error instead of the CPU."""

    def default_step(self, value: bool) -> SpiralSessionBuilder:
        """Whether trainers take the default step, or else plain SGD steps."""

    def coupling(self, tensor: spiraltorch.typing.TensorLike | None = None) -> SpiralSessionBuilder:
        """The coupling matrix of barycenters, or None."""

    def topos(self, curvature: float, tolerance: float, saturation: float, max_depth: int, max_volume: int) -> SpiralSessionBuilder:
        """The guard of tapes and traces, by its limits."""

    def topos_guard(self, topos: OpenTopos) -> SpiralSessionBuilder:
        """The guard of tapes and traces."""

    def clear_topos(self) -> SpiralSessionBuilder:
        """No guard."""

    def __getstate__(self) -> tuple[str, float, float, float, float, float, OpenTopos | None, Tensor | None, int | None, bool, bool | None, bool]: ...

    @overload
    def __setstate__(self, arg: tuple[str, float, float, float, float, float, OpenTopos | None, spiraltorch.typing.TensorLike | None, int | None, bool, bool | None, bool], /) -> None: ...

    @overload
    def __setstate__(self, arg: tuple[str, float, float, float, float, float, OpenTopos | None, spiraltorch.typing.TensorLike | None, int | None, bool], /) -> None: ...

    def build(self) -> SpiralSession:
        """Checks everything and makes the session."""

class Hierarchy:
    """
    Named nodes and directed, weighted edges child → parent.

    >>> Hierarchy.from_edges([('dog', 'mammal'), ('cat', 'mammal')])
    Hierarchy(nodes=3, edges=2)
    """

    @staticmethod
    def from_edges(edges: spiraltorch.typing.Edges, reverse: bool = False) -> Hierarchy:
        """
        (child, parent) pairs or (child, parent, weight) triples of any iterable; None is a root's parent. Also a dict that gives each node its parent or a list of them, a directed networkx graph, whose edges are taken as drawn, or a data frame, whose columns are found by their names. reverse: the parent comes first.
        """

    @staticmethod
    def from_csv(path: spiraltorch.typing.AnyPath, delimiter: str | None = None, header: bool | str = 'auto', columns: tuple[int, int] = (0, 1), weight: int | None = None, comment: str | None = '#') -> Hierarchy:
        """
        Text with a delimiter, compressed or not, in one streaming pass. With a path alone the columns are found as by read; else these are child and parent.
        """

    @staticmethod
    def from_jsonl(path: spiraltorch.typing.AnyPath, child: str = 'child', parent: str = 'parent', weight: str | None = None) -> Hierarchy:
        """
        JSON lines, or such a .gz: each an object with these keys. Names are strings or integers.
        """

    @staticmethod
    def read(path: spiraltorch.typing.AnyPath | Sequence[spiraltorch.typing.AnyPath] | spiraltorch.typing.Frame | Mapping[Any, Any] | spiraltorch.typing.Readable, columns: Sequence[int | str | tuple[int | str, int | str]] | None = None, header: bool | None = None, delimiter: str | None = None, encoding: str | None = None, reverse: bool = False, relation: str | Sequence[str] | None = None, format: str | None = None, part: str | None = None, lengths: bool = False, layout: str | None = None, *, id: int | str | None = None, label: int | str | Sequence[int | str] | None = None, definition: int | str | None = None, children: str | Sequence[str] | None = None, language: str | None = None, quotechar: str | None = None, parents: int | str | Sequence[int | str] | None = None, guard_formulas: bool = True, synonyms: bool = False) -> Hierarchy:
        """
        Reads a hierarchy in any supported format: a table of children and parents, an outline, paths, a code list, nested JSON, YAML, Parquet, an ontology, a drawn graph, a workbook; compressed or not. The roles of a table's columns are detected from their names and values; columns= names them (child, parent and perhaps weight, by number or name), reverse=True takes the first for the parent. layout: 'edges', 'levels', 'paths', 'parent_paths', 'codes', 'depth', 'indented', 'stairs', 'children', 'triples', 'parent_rows', 'closure' or 'prefixed_paths', whose columns columns= then names; for several files with ids of their own, 'file_levels' or 'file_trees'. parents: the columns of parents, such as ['mum', 'dad']; columns= then omits the parent. A level may be a pair of a code and a label column. id, label, definition: the columns of these roles; several label columns are joined, and label=[] reads none. children: the key or keys of the children in nested JSON and YAML, or the elements of XML that are nodes. language: that of the labels and definitions. Columns such as prefLabel@fr, altLabel and notation are read too. guard_formulas=False keeps the apostrophe that write puts before a formula. synonyms=True: further rows of an id may give it other labels, as its synonyms. report()['options'] repeats a reading. relation: those to read, such as 'part_of'. part: a sheet, or a file of an archive. lengths=True: Newick's branch lengths are weights. Several paths, a folder or an archive are one hierarchy: files with the same titles are one table, edges are joined, and tables of ids and names give labels. In place of a path it takes an object with read(), such as an open file, a data frame, a dict of parents as from_edges does, a tree as a dict of lists of children, or nested dicts as in JSON.
        """

    @staticmethod
    def from_arrow(source: spiraltorch.typing.SupportsArrowStream, child: int | str = 'child', parent: int | str = 'parent', weight: int | str | None = None) -> Hierarchy:
        """
        Columns, by name or number, of any object with __arrow_c_stream__. Names are strings, integers or dictionaries of either.
        """

    @overload
    @staticmethod
    def from_parents(parents: Annotated[NDArray[numpy.int64], dict(shape=(None,), device='cpu', writable=False)]) -> Hierarchy:
        """
        Node i is named by its number, and parents[i] is its parent, or -1 for a root. A pandas Series is read by label if its labels are the nodes' numbers.
        """

    @overload
    @staticmethod
    def from_parents(parents: Annotated[NDArray[numpy.int32], dict(shape=(None,), device='cpu', writable=False)]) -> Hierarchy: ...

    @overload
    @staticmethod
    def from_parents(parents: Sequence[int]) -> Hierarchy: ...

    @staticmethod
    def wordnet_nouns(path: spiraltorch.typing.AnyPath | None = None) -> Hierarchy:
        """WordNet's nouns from Princeton's data.noun."""

    @staticmethod
    def wordnet_mammals(path: spiraltorch.typing.AnyPath | None = None) -> Hierarchy:
        """The subtree below mammal.n.01."""

    def closure(self, cycles: str = 'raise') -> Hierarchy:
        """Every node to all its ancestors."""

    def without_cycles(self, cycles: str = 'drop') -> Hierarchy:
        """
        'drop' leaves out the edge that closes a cycle; 'collapse' merges its nodes, whose names stay known; 'raise' is an error that names one.
        """

    def split(self, test: float = 0.1, seed: int = 0, pairs: str = 'any', *, random_state: int | None = None) -> tuple[Hierarchy, Hierarchy]:
        """
        (train, test) for link prediction: closure edges, some of them held out whose ends keep another one in train. pairs: 'any', 'inferred' (none of the hierarchy's own edges) or 'inner' (no root or leaf at an end, as in Nickel & Kiela 2017). Train on train's edges as they are.
        """

    def subtree(self, root: str | int) -> Hierarchy:
        """A node and all its descendants."""

    def roots(self) -> list[str]:
        """Names of nodes without parents."""

    def leaves(self) -> list[str]:
        """Names of nodes without children."""

    def depth(self) -> int:
        """Edges of the longest path from a root down."""

    def index(self, name: str | int) -> int:
        """Id of a name, or of a label that one node alone has."""

    def write_tsv(self, path: spiraltorch.typing.AnyPath, guard_formulas: bool = True) -> None:
        """
        child, parent and, unless all are 1, weight, separated by tabs. guard_formulas is as in write.
        """

    def report(self) -> dict[str, Any]:
        """What was read and what was left out, with warnings."""

    def summary(self) -> str:
        """The report in one line."""

    def edges_by_name(self) -> list[tuple[str, str]]:
        """(child, parent) pairs of names."""

    def to_networkx(self) -> Any:
        """
        A networkx.DiGraph with an edge from each child to its parent, as from_edges takes it.
        """

    def __contains__(self, name: object | None) -> bool: ...

    def __copy__(self) -> Hierarchy: ...

    def __deepcopy__(self, memo: dict[int, Any]) -> Hierarchy: ...

    def __getstate__(self) -> tuple[Any, ...]: ...

    def __setstate__(self, state: tuple[Any, ...]) -> None: ...

    def __len__(self) -> int: ...

    def __repr__(self) -> str: ...

    @property
    def nodes(self) -> list[str]:
        """Names by id, as a read-only list."""

    @property
    def edges(self) -> list[tuple[int, int, float]]:
        """(child id, parent id, weight) triples, as a read-only list."""

    @property
    def labels(self) -> list[str]:
        """By id, the label beside a name, else the name, as a read-only list."""

    def write(self, path: spiraltorch.typing.AnyPath, format: str | None = None, guard_formulas: bool = True, *, layout: str = 'edges', base_iri: str | None = None, language: str | None = None, iris: str | None = None, byte_order_mark: bool = False) -> None:
        """
        Writes .csv, .tsv, .parquet or .feather in a `layout` of `to_pandas`, or .json, .dot, .graphml, .nwk or .ttl. `format`, such as 'newick' or 'skos', overrides the extension. JSON is nested for one tree ('jsontree'), else lists of nodes and edges ('jsongraph'). SKOS puts `base_iri` before names that are no IRIs, and tags the texts that have no tag with `language`. `iris` names a node without an id by its name ('names', the default with `base_iri`) or by its path ('paths'). One warning counts what the file leaves out. In csv and tsv, texts that spreadsheets would run, such as '=1+1' or '@home', get an apostrophe, which read strips again; guard_formulas=False writes exact cells. byte_order_mark=True, for csv and tsv, lets Excel recognise UTF-8.
        """

    def to_pandas(self, layout: str = 'edges') -> Any:
        """
        A data frame of 'edges'; of 'levels' or 'paths', with a row for each path from a root; of the 'closure': ancestor, descendant and distance, with each node itself at 0; or of 'concepts', with a row for each node and a column for each property and language.
        """

    def to_columns(self, layout: str = 'edges') -> dict[str, list[Any]]:
        """
        The table of `to_pandas` as a dict of lists, with None for missing values. It
        needs no pandas. For a hierarchy, `layout` is as in `to_pandas`.
        """

    def embed(self, dim: int = 10, *, method: str = 'auto', progress: bool | Callable[[EmbeddingProgress], bool | None] | None = None, **options: Any) -> HierarchyEmbedding:
        """
        Embeds the hierarchy in hyperbolic space.

        Parameters
        ----------
        dim : int, default 10
            The number of dimensions.
        method : {'auto', 'construct', 'train'}, default 'auto'
            'auto' constructs exact points. It trains them instead if an option of the
            training is given, or, with a warning, if training scores higher. It also
            warns if over 1% of the constructed nodes are not exact.
        progress : bool or callable, optional
            True shows the progress. A callable gets an `EmbeddingProgress`, as in `fit`.
        **options
            The options of `HierarchyEmbedding`.

        Returns
        -------
        HierarchyEmbedding
            The fitted embedding.
        """

    def parents(self, node: str | int) -> list[str]:
        """The parents of a node, given by id, label or path."""

    def children(self, node: str | int) -> list[str]:
        """The children of a node."""

    def ancestors(self, node: str | int) -> list[str]:
        """All nodes above a node, nearest first."""

    def descendants(self, node: str | int) -> list[str]:
        """All nodes below a node, nearest first."""

    def siblings(self, node: str | int) -> list[str]:
        """The other children of a node's parents, or the other roots."""

    def path(self, node: str | int) -> list[str]:
        """The nodes from a root down to `node`, on the longest path."""

    def is_ancestor(self, ancestor: Iterable[str | int] | str | int, node: Iterable[str | int] | str | int, *, by_index: bool = False) -> Any:
        """
        Whether `ancestor` is above `node`. Also takes arrays of nodes, or with by_index=True of their `indices`.
        """

    def distance(self, a: Iterable[str | int] | str | int, b: Iterable[str | int] | str | int, *, by_index: bool = False) -> Any:
        """
        The number of edges on the shortest path from a to b through a common ancestor.
        Without a common ancestor it is None, or inf in arrays. Also takes arrays of nodes, or with by_index=True of their `indices`.
        """

    def lowest_common_ancestors(self, a: Iterable[str | int] | str | int, b: Iterable[str | int] | str | int, *, by_index: bool = False) -> Any:
        """
        The common ancestors with no other one below them, deepest first; a or b may be one. Also takes arrays of nodes, or with by_index=True of their `indices`.
        """

    def lowest_common_ancestor(self, a: Iterable[str | int] | str | int, b: Iterable[str | int] | str | int, *, by_index: bool = False) -> Any:
        """
        The first of `lowest_common_ancestors(a, b)`, or None (-1 as an index). Also takes arrays of nodes, or with by_index=True of their `indices`.
        """

    def indices(self, nodes: Iterable[str | int] | str | int) -> Any:
        """
        Returns the `index` of each of many nodes, for queries with by_index=True.
        """

    def resolve(self, text: str | int) -> list[tuple[str, str]]:
        """
        Returns all nodes that match a text, each with the kind of its match: 'id', 'label', 'synonym' or 'path'. Queries prefer a match by id, and otherwise need a unique match.
        """

    def label(self, node: str | int) -> str:
        """Returns a node's label, or its name if it has no label."""

    def definition(self, node: str | int) -> str:
        """The node's definition where the file has one, else an empty string."""

    def path_text(self, node: str | int) -> str:
        """The labels along the `path` of `node`, such as 'Electronics > Audio'."""

    def find(self, text: str, k: int = 10) -> list[str]:
        """
        Up to k nodes whose label or synonym resembles the text, best first. Tolerates case and typos.
        """

    def problems(self) -> list[dict[str, Any]]:
        """
        Cycles, redundant edges, siblings with the same label and stray roots, as dicts with the keys kind, nodes and message.
        """

    def concept_of(self, node: str | int) -> spiraltorch.hierarchy.Concept:
        """
        Returns the source's full description of a node: labels and definitions in all languages, notations, schemes and other statements.
        """

    def schemes(self) -> list[spiraltorch.hierarchy.Concept]:
        """
        The concept schemes that the source names, with their titles as labels.
        """

    def languages(self) -> list[str]:
        """The language tags of the preferred labels, in lower case and sorted."""

    def with_language(self, language: str) -> Hierarchy:
        """
        A copy with labels and definitions in this language. A node without that language falls back to English, then to an untagged text, then to any other language.
        """

    def diff(self, new: Hierarchy | spiraltorch.typing.AnyPath | Any) -> HierarchyDiff:
        """
        Compares the hierarchy with a newer version.

        Nodes are matched by id, and those without one by path, then by label, then by
        their children.

        Parameters
        ----------
        new : Hierarchy, path or list of edges
            The newer version.

        Returns
        -------
        HierarchyDiff
            The added, removed, moved, renamed and edited nodes.
        """

    def similarity(self, a: Iterable[str | int] | str | int, b: Iterable[str | int] | str | int, method: str = 'wu_palmer', *, by_index: bool = False) -> Any:
        """
        The similarity of nodes by their common ancestors in the hierarchy.

        Parameters
        ----------
        a, b : node or array of nodes
            Ids, labels or paths.
        method : {'wu_palmer', 'path', 'jaccard', 'lin', 'resnik'}, default 'wu_palmer'
            The measure. All but 'resnik' range from 0 to 1.
        by_index : bool, default False
            Whether the nodes are given by their `indices`.

        Returns
        -------
        float or array
            One value for each pair.
        """

    def most_similar(self, node: str | int, k: int = 10, among: Iterable[str | int] | str | None = None, method: str = 'wu_palmer') -> list[tuple[str, float]]:
        """
        The nodes that are most similar to a given node, by `similarity`.

        Parameters
        ----------
        node : str or int
            An id, a label or a path.
        k : int, default 10
            The maximum number of results.
        among : 'leaves' or list of nodes, optional
            The candidates; by default all other nodes.
        method : {'wu_palmer', 'path', 'jaccard', 'lin', 'resnik'}, default 'wu_palmer'
            The measure. All but 'resnik' range from 0 to 1.

        Returns
        -------
        list of (str, float)
            Names and similarities, the most similar first.
        """

    def view(self, path: spiraltorch.typing.AnyPath, title: str | None = None, *, table: spiraltorch.typing.AnyPath | spiraltorch.typing.SupportsArrowStream | None = None, link: str | None = None, image: str | None = None, text: str | None = None, colour: str | None = None, size: str | None = None, color: str | None = None, marks: Mapping[str, str | tuple[str, str]] | None = None, language: str | None = None) -> None:
        """
        Writes the hierarchy as a disk, one HTML file, without an embedding; see HierarchyEmbedding.view.
        """

    def view_html(self, title: str | None = None, *, table: spiraltorch.typing.AnyPath | spiraltorch.typing.SupportsArrowStream | None = None, link: str | None = None, image: str | None = None, text: str | None = None, colour: str | None = None, size: str | None = None, color: str | None = None, marks: Mapping[str, str | tuple[str, str]] | None = None, language: str | None = None) -> str:
        """The page of `view` as a text."""

class EmbeddingLevel:
    """The scores of a part of the pairs."""

    @property
    def mean_rank(self) -> float:
        """The mean rank of the ancestors, which is 1 at best."""

    @property
    def map(self) -> float:
        """The mean average precision, which is 1 at best."""

    @property
    def nodes(self) -> int:
        """The number of nodes in this part."""

    @property
    def pairs(self) -> int:
        """The number of pairs in this part."""

    def __getstate__(self) -> tuple[float, float, int, int]: ...

    def __setstate__(self, arg: tuple[float, float, int, int], /) -> None: ...

class EmbeddingEvaluation:
    """Scores of reconstruction or link prediction."""

    @property
    def mean_rank(self) -> float:
        """Over ranked pairs."""

    @property
    def map(self) -> float:
        """Over nodes with one."""

    @property
    def nodes(self) -> int:
        """The number of nodes that were evaluated."""

    @property
    def pairs(self) -> int:
        """The number of pairs that were ranked."""

    @property
    def sampled(self) -> bool:
        """Whether the nodes were drawn from more."""

    @property
    def per_depth(self) -> dict[int, EmbeddingLevel]:
        """The same by depth."""

    @property
    def implied_fraction(self) -> float | None:
        """
        After `evaluate_links`: the fraction of the test edges that follow from the training edges by transitivity. The transitive closure predicts these without any model.
        """

    @property
    def not_implied(self) -> EmbeddingLevel | None:
        """
        The scores of the other test edges, or None if there are none. They are ranked among the nodes that are neither ancestors in the training edges nor linked in the test.
        """

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[float, float, int, int, bool, dict[int, EmbeddingLevel], float | None, EmbeddingLevel | None]: ...

    @overload
    def __setstate__(self, arg: tuple[float, float, int, int, bool, Mapping[int, EmbeddingLevel], float | None, EmbeddingLevel | None], /) -> None: ...

    @overload
    def __setstate__(self, arg: tuple[float, float, int, int, bool, Mapping[int, EmbeddingLevel]], /) -> None: ...

class DistanceEvaluation:
    """How well distances d follow the lengths t of paths in a hierarchy."""

    @property
    def average_distortion(self) -> float:
        """The mean of |d / (scale * t) - 1|; 0 is perfect."""

    @property
    def worst_distortion(self) -> float:
        """The largest d / t over the smallest; 1 is perfect."""

    @property
    def scale(self) -> float:
        """Distance for a length of 1, at which the average is least."""

    @property
    def pairs(self) -> int:
        """Of nodes with a length between them."""

    @property
    def sampled(self) -> bool:
        """Whether these are not all."""

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[float, float, float, int, bool]: ...

    def __setstate__(self, arg: tuple[float, float, float, int, bool], /) -> None: ...

class EmbeddingProgress:
    """The progress after one epoch."""

    @property
    def epoch(self) -> int:
        """The epoch that has ended, counted from 1 and with the burn-in."""

    @property
    def epochs(self) -> int:
        """The number of epochs in the whole run."""

    @property
    def loss(self) -> float:
        """The mean loss of the epoch's pairs."""

    @property
    def pairs_per_second(self) -> float:
        """The speed of the training."""

    @property
    def seconds_left(self) -> float:
        """An estimate of the remaining time."""

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[int, int, float, float, float]: ...

    def __setstate__(self, arg: tuple[int, int, float, float, float], /) -> None: ...

class HierarchyEmbedding:
    """
    Points of the Poincaré ball for the nodes of a hierarchy (Nickel & Kiela 2017).
    """

    def __init__(self, dim: int = 10, manifold: str = 'poincare', curvature: float = -1.0, epochs: int | None = None, batch: int | None = None, lr: float | None = None, negatives: int | None = None, burn_in: int | None = None, burn_in_factor: float | None = None, sampling_power: float = 0.0, init: str = 'tree', init_radius: float | None = None, init_scale: float = 0.001, seed: int = 0, device: str = 'cpu', threads: int | None = None, dtype: str = 'float32', grouped: bool = True, closure: bool = True, mode: str = 'auto', objective: str = 'papers', loss_power: float | None = None, local_negatives: int | None = None, local_from: float | None = None, goal: str = 'ancestors', method: str = 'train', *, random_state: int | None = None) -> None:
        """
        What is None follows from the number of nodes and the objective.

        - `dim`: the number of dimensions.
        - `manifold`: poincare: the ball; lorentz: the same training, with vectors on the hyperboloid; euclidean: for comparison.
        - `curvature`: the curvature of the space, below 0.
        - `epochs`: passes over the hierarchy, after burn-in.
        - `batch`: nodes or pairs per step in the mode batch.
        - `lr`: the learning rate: the step of a node with nine ancestors.
        - `negatives`: negative samples for a node or a pair.
        - `burn_in`: initial epochs at a fraction of the learning rate.
        - `burn_in_factor`: that fraction.
        - `sampling_power`: above 0, burn-in draws negatives by degree to this power.
        - `init`: the initial points: a tree, or uniform in a cube.
        - `init_radius`: the norm of that tree's leaves in the unit ball.
        - `init_scale`: half the side of that cube.
        - `seed`: the seed of all random choices.
        - `device`: where to train: cpu, gpu (the first of cuda, hip and wgpu) or auto.
        - `threads`: CPU threads; all cores by default.
        - `dtype`: float32, or float64, whose points reach twice as far out in about twice the time.
        - `grouped`: one step for a node with all its ancestors, instead of one for each pair.
        - `closure`: train on all ancestors, instead of the edges as given.
        - `mode`: auto; tiles, the fastest on the CPU; pools, with more epochs; batch, gradients of a batch against one snapshot.
        - `objective`: papers: the loss of Nickel & Kiela (2017); focused: one that ranks ancestors better.
        - `loss_power`: from 1 to 4; the larger, the more weight badly placed pairs get.
        - `local_negatives`: how many of the negatives come from a random ancestor's subtree.
        - `local_from`: the fraction of the epochs that passes without them.
        - `goal`: chooses the options that are left out. ancestors: a node's ancestors are its nearest; parent: its direct parent is; links: missing edges are predicted; distances: distances follow the tree's.
        - `method`: construct: exact nested caps; train: gradient descent; auto: constructs unless an option of the training is given or training scores higher.
        - `random_state`: scikit-learn's name for `seed`.
        """

    def fit(self, hierarchy: Hierarchy | spiraltorch.typing.AnyPath | Any, progress: bool | Callable[[EmbeddingProgress], bool | None] | None = None) -> bool:
        """
        Trains from the start, or constructs (see `method`); progress(p) returning False stops. Takes whatever `Hierarchy.read` does. Returns whether it finished.
        """

    def resume(self, hierarchy: Hierarchy | None = None, progress: bool | Callable[[EmbeddingProgress], bool | None] | None = None) -> bool:
        """
        Resumes a stopped or loaded training, by default on the embedding's own hierarchy.
        """

    def without_hierarchy(self) -> HierarchyEmbedding:
        """A copy that shares names and points and has no `hierarchy`."""

    @property
    def vectors(self) -> Tensor:
        """
        (nodes, dim) points, a copy; (nodes, dim + 1), time first, of a Lorentz embedding.
        """

    @property
    def names(self) -> list[str]:
        """Names by row, as a read-only list."""

    @property
    def labels(self) -> list[str]:
        """By row, the label beside a name, else the name, as a read-only list."""

    def label(self, name: str | int) -> str:
        """The label beside a node's name, else the name."""

    def __getitem__(self, name: Iterable[str | int] | str | int) -> Tensor:
        """The row of `vectors` of a name, or the rows of a list of names."""

    def __contains__(self, name: object | None) -> bool: ...

    def __iter__(self) -> Iterator[str]: ...

    @property
    def epochs_done(self) -> int:
        """Epochs trained."""

    @property
    def exact_nodes(self) -> int | None:
        """
        The certificate of a constructed embedding: the number of nodes whose ancestors are provably their nearest nodes. None for a trained one.
        """

    @property
    def is_fitted(self) -> bool:
        """Whether there are vectors."""

    @property
    def options(self) -> dict[str, Any]:
        """What it was made with; None follows from the nodes."""

    @property
    def dim(self) -> int:
        """Dimensions."""

    @property
    def curvature(self) -> float:
        """Curvature of the ball."""

    def index(self, name: str | int) -> int:
        """Row of a name, or of a label that one node alone has."""

    def save(self, path: spiraltorch.typing.AnyPath, index: bool = False, *, hierarchy: bool = True) -> None:
        """
        safetensors with names, model, training state and the hierarchy's edges, which hierarchy=False leaves out; with index=True also what search.Index needs.
        """

    @staticmethod
    def load(path: spiraltorch.typing.AnyPath) -> HierarchyEmbedding:
        """Reads what save wrote."""

    def export_csv(self, path: spiraltorch.typing.AnyPath, guard_formulas: bool = True) -> None:
        """
        name, then coordinates, separated by commas. guard_formulas is as in `Hierarchy.write`.
        """

    def __len__(self) -> int: ...

    def __repr__(self) -> str: ...

    def evaluate(self, hierarchy: Hierarchy | None = None, sample: int | None = None, seed: int = 0, relation: str = 'ancestors') -> EmbeddingEvaluation:
        """
        Exact reconstruction: each ancestor of u ranked among all nodes not linked to u; of `sample` nodes drawn by seed, if given. With relation='parents' each direct parent is ranked among all other nodes, ancestors included. The hierarchy defaults to the embedding's own.
        """

    @overload
    def evaluate_links(self, train: Hierarchy, test: Hierarchy) -> EmbeddingEvaluation:
        """
        Link prediction: each edge of test ranked among all nodes linked to u in neither. The result also scores the edges that train does not imply by transitivity (`not_implied`).
        """

    @overload
    def evaluate_links(self, test: Hierarchy) -> EmbeddingEvaluation:
        """The same with the embedding's own hierarchy as train."""

    def evaluate_distances(self, hierarchy: Hierarchy | None = None, sample: int | None = None, seed: int = 0) -> DistanceEvaluation:
        """
        How well distances follow the lengths of the hierarchy's shortest paths, with weights as lengths; of `sample` nodes to all others, if given. The hierarchy defaults to the embedding's own.
        """

    def report(self, hierarchy: Hierarchy | None = None, worst: int = 10, sample: int | None = None, seed: int = 0, compare: bool = True, progress: bool | Callable[[EmbeddingProgress], bool | None] | None = None) -> EmbeddingReport:
        """
        Finds the nodes, depths and branches whose ancestors are ranked worst.

        Parameters
        ----------
        hierarchy : Hierarchy, optional
            By default the embedding's own.
        worst : int
            The number of nodes to list.
        sample : int, optional
            The number of nodes to rank, as in `evaluate`.
        seed : int
            The seed of the samples.
        compare : bool
            Whether to measure more dimensions and the focused objective with the embedding's
            own method. This fits several embeddings, of a sample if the hierarchy is large.
        progress : bool or callable, optional
            True shows the progress. A callable gets an `EmbeddingProgress`, as in `fit`.

        Returns
        -------
        EmbeddingReport
            The report. Print it for a summary.
        """

    @overload
    def nearest(self, point: spiraltorch.typing.TensorLike, k: int = 10) -> list[tuple[str, float]]:
        """
        The k nodes nearest to a point that need not be a node's, given as a row of vectors.
        """

    @overload
    def nearest(self, name: str | int, k: int = 10, *, labels: bool = False) -> list[tuple[str, float]]:
        """
        Up to k nearest other nodes with their distances. These are mostly ancestors: `most_similar` finds siblings. With labels=True, ids print with their labels.
        """

    def nearest_many(self, names: Sequence[str | int], k: int = 10) -> EmbeddingNeighbours:
        """The same for several nodes: row numbers and distances."""

    def distance(self, a: Iterable[str | int] | str | int, b: Iterable[str | int] | str | int) -> Any:
        """The distance of two nodes, or of arrays of them, pair by pair."""

    def ancestors_guess(self, name: str | int, k: int = 10) -> list[tuple[str, float]]:
        """
        The k nearest of the nodes whose norm is smaller, with their distances.
        """

    def score(self, child: str | int, parent: str | int, alpha: float = 1000.0) -> float:
        """
        -(1 + alpha (|parent| - |child|)) d(child, parent): the larger, the more likely that parent is above child.
        """

    def is_ancestor(self, ancestor: str | int, node: str | int) -> bool:
        """
        Whether the vectors put `ancestor` above `node`. For a constructed embedding this is one inner product, and correct for every exact node; for a trained one it is a prediction.
        """

    def closest_parents(self, name: str | int, k: int = 10, hierarchy: Hierarchy | None = None) -> EmbeddingGuess:
        """
        Infers a node's most likely parents from the vectors, the best first.

        Parameters
        ----------
        name : str or int
            The node, by id, label or path.
        k : int, default 10
            The number of parents to return.
        hierarchy : Hierarchy, optional
            The true edges. `in_hierarchy` then flags each correct node, and `missing`
            lists those that were not found.

        Returns
        -------
        EmbeddingGuess
            Pairs of name and distance.
        """

    def ancestors(self, name: str | int, hierarchy: Hierarchy | None = None) -> EmbeddingGuess:
        """
        Infers a node's ancestors from the vectors, from the lowest to the root.

        Parameters
        ----------
        name : str or int
            The node, by id, label or path.
        hierarchy : Hierarchy, optional
            The true edges. `in_hierarchy` then flags each correct node, and `missing`
            lists those that were not found.

        Returns
        -------
        EmbeddingGuess
            Pairs of name and distance.
        """

    def children(self, name: str | int, hierarchy: Hierarchy | None = None) -> EmbeddingGuess:
        """
        Infers the nodes whose most likely parent is this one, nearest first.

        Parameters
        ----------
        name : str or int
            The node, by id, label or path.
        hierarchy : Hierarchy, optional
            The true edges. `in_hierarchy` then flags each correct node, and `missing`
            lists those that were not found.

        Returns
        -------
        EmbeddingGuess
            Pairs of name and distance.
        """

    def descendants(self, name: str | int, hierarchy: Hierarchy | None = None) -> EmbeddingGuess:
        """
        Infers the nodes that have this one among their ancestors, nearest first.

        Parameters
        ----------
        name : str or int
            The node, by id, label or path.
        hierarchy : Hierarchy, optional
            The true edges. `in_hierarchy` then flags each correct node, and `missing`
            lists those that were not found.

        Returns
        -------
        EmbeddingGuess
            Pairs of name and distance.
        """

    def lowest_common_ancestor(self, *names: str | int, hierarchy: Hierarchy | None = None) -> EmbeddingGuess:
        """
        Infers the lowest node above all given ones, which may be one of them.

        Parameters
        ----------
        *names : str or int
            The nodes, by id, label or path.
        hierarchy : Hierarchy, optional
            The true edges. `in_hierarchy` then flags each correct node, and `missing`
            lists those that were not found.

        Returns
        -------
        EmbeddingGuess
            Pairs of name and distance.
        """

    def transform(self, names: Iterable[str | int] | str | int) -> Tensor:
        """The rows of `vectors` of these nodes."""

    def to_pandas(self) -> Any:
        """
        A data frame indexed by id, with the columns label (if there are labels), x0, x1, ...
        """

    def to_poincare(self) -> Tensor:
        """(nodes, dim) points of the ball, a copy."""

    def to_lorentz(self) -> Tensor:
        """(nodes, dim + 1) points of the hyperboloid, time first."""

    def to_module(self, name: str = 'poincare_embedding') -> PoincareEmbedding:
        """A PoincareEmbedding of the points; row i is names[i]."""

    def export_word2vec(self, path: spiraltorch.typing.AnyPath, space: str | None = None) -> None:
        """
        word2vec's text format; `space` replaces white space in names, an error without it.
        """

    def extend(self, hierarchy: Hierarchy | spiraltorch.typing.AnyPath | Any, refine: str | None = None, epochs: int | None = None, *, add: bool = False) -> EmbeddingGrowth:
        """
        Updates the embedding for a changed hierarchy. New nodes get points, and existing
        nodes keep their points.

        Parameters
        ----------
        hierarchy : Hierarchy, path or list of edges
            The new version.
        refine : {'near', 'all'}, optional
            Also moves the new nodes' relatives, or every node, where ranks improve.
        epochs : int, default 3
            The number of refinement passes.
        add : bool, default False
            Whether `hierarchy` holds only new edges, so that no node is removed.

        Returns
        -------
        EmbeddingGrowth
            The added, removed and moved nodes.
        """

    def add(self, name: str | int, parents: Iterable[str | int] | str | int = (), children: Iterable[str | int] | str | int = ()) -> int:
        """
        Adds one node. All others keep their points.

        Parameters
        ----------
        name : str
            The new node.
        parents, children : node or list of nodes, optional
            The existing nodes directly above and below it.

        Returns
        -------
        int
            The row of the new node.
        """

    def place(self, parents: Iterable[str | int] | str | int = (), children: Iterable[str | int] | str | int = ()) -> Tensor:
        """
        The point that a new node would get, as a row of `vectors`.

        Parameters
        ----------
        parents, children : node or list of nodes, optional
            The existing nodes directly above and below it.
        """

    @staticmethod
    def from_points(names: Sequence[str], points: spiraltorch.typing.Points, manifold: str = 'poincare', curvature: float = -1.0) -> HierarchyEmbedding:
        """
        An embedding of points that were trained elsewhere.

        Parameters
        ----------
        names : list of str
            The name of each row.
        points : array of shape (nodes, dim)
            They are stored in float64 if float32 would change them.
        manifold : {'poincare', 'lorentz'}, default 'poincare'
            The model in which the points are given.
        curvature : float, default -1.0
            The curvature, which is negative. The manifold of a Parameter replaces both defaults.
            An explicit value that differs from it causes a warning.
        """

    @staticmethod
    def read_points(path: spiraltorch.typing.AnyPath, names: Sequence[str] | None = None, manifold: str = 'poincare', curvature: float = -1.0, *, guard_formulas: bool = True) -> HierarchyEmbedding:
        """
        Reads points from word2vec's text format, CSV, rows of numbers or safetensors.

        A numeric first column holds names if its values are quoted or are distinct
        integers, and otherwise a coordinate. Codes such as 1.2 are read as names, with a
        warning, if they cannot be coordinates and `names` is not given.

        Parameters
        ----------
        path : str or path
            The file.
        names : list of str, optional
            The name of each row, for a file without names.
        manifold : {'poincare', 'lorentz'}, default 'poincare'
            The model in which the points are given.
        curvature : float, default -1.0
            The curvature, which is negative. A space that the file records replaces both defaults.
            An explicit value that differs from it causes a warning.
        guard_formulas : bool, default True
            As in `Hierarchy.read`.
        """

    @staticmethod
    def from_gensim(model: Any) -> HierarchyEmbedding:
        """An embedding of the points of `model`, a PoincareModel of gensim."""

    def export_table(self, path: spiraltorch.typing.AnyPath, format: str | None = None, guard_formulas: bool = True) -> None:
        """
        Writes a table with the columns id, label if there are labels, and x0, x1, …

        Parameters
        ----------
        path : str or path
            The file. Text has as many digits as the precision of the points needs.
        format : {'csv', 'tsv', 'parquet', 'feather'}, optional
            By default the extension selects it.
        guard_formulas : bool, default True
            As in `Hierarchy.write`.
        """

    def export_vectors(self, path: spiraltorch.typing.AnyPath, for_: str = 'numpy') -> VectorGuide:
        """
        Writes the points for a vector database.

        Parameters
        ----------
        path : str or path
            The file.
        for_ : {'numpy', 'faiss', 'qdrant', 'milvus', 'pgvector'}, default 'numpy'
            The first two get float32 rows as .npy. Qdrant gets JSON Lines with id,
            vector, and the name as payload. Milvus gets a JSON list of rows with id, name
            and vector, and pgvector CSV for COPY with id, name and embedding.

        Returns
        -------
        VectorGuide
            The metric, and the transformation of queries.
        """

    def __array__(self, *args: Any, **kwargs: Any) -> spiraltorch.typing.FloatArray: ...

    def numpy(self) -> spiraltorch.typing.FloatArray:
        """
        A copy of the coordinates that queries use, as a NumPy array of float64.
        """

    def to_torch(self, *, freeze: bool = False) -> spiraltorch.torch.HyperbolicEmbedding:
        """
        A torch.nn.Embedding with a row for each node, its names, and its manifold; with `freeze` it is not trained.
        """

    def __getstate__(self) -> tuple[Any, ...]: ...

    def __setstate__(self, arg: tuple[bytes, dict[str, Any]], /) -> None: ...

    def __copy__(self) -> Self: ...

    def __deepcopy__(self, memo: dict[int, Any]) -> Self: ...

    def view(self, path: spiraltorch.typing.AnyPath, hierarchy: Hierarchy | None = None, title: str | None = None, *, beside: HierarchyEmbedding | None = None, table: spiraltorch.typing.AnyPath | spiraltorch.typing.SupportsArrowStream | None = None, link: str | None = None, image: str | None = None, text: str | None = None, colour: str | None = None, size: str | None = None, color: str | None = None, marks: Mapping[str, str | tuple[str, str]] | None = None, language: str | None = None) -> None:
        """
        Writes the Poincaré disk as one HTML file: drag, zoom, search. The hierarchy, by default the embedding's own, gives edges. table: a file or a data frame with a row for each node, whose columns link, image, text, colour (or color) and size are shown. marks: nodes to highlight, each with a category or (category, text). beside: a second embedding. language: that of the labels.
        """

    def view_html(self, hierarchy: Hierarchy | None = None, title: str | None = None, *, beside: HierarchyEmbedding | None = None, table: spiraltorch.typing.AnyPath | spiraltorch.typing.SupportsArrowStream | None = None, link: str | None = None, image: str | None = None, text: str | None = None, colour: str | None = None, size: str | None = None, color: str | None = None, marks: Mapping[str, str | tuple[str, str]] | None = None, language: str | None = None) -> str:
        """The page of `view` as a text."""

    @property
    def hierarchy(self) -> Hierarchy | None:
        """
        What it was last fitted to or extended by; None before, and if its file contained none.
        """

    def similarity(self, a: Iterable[str | int] | str | int, b: Iterable[str | int] | str | int, method: str = 'wu_palmer', *, by_index: bool = False) -> Any:
        """
        The similarity of nodes by their common ancestors in the hierarchy.

        Parameters
        ----------
        a, b : node or array of nodes
            Ids, labels or paths.
        method : {'wu_palmer', 'path', 'jaccard', 'lin', 'resnik'}, default 'wu_palmer'
            The measure. All but 'resnik' range from 0 to 1.
        by_index : bool, default False
            Whether the nodes are given by their `indices`.

        Returns
        -------
        float or array
            One value for each pair.
        """

    def most_similar(self, node: str | int, k: int = 10, among: Iterable[str | int] | str | None = None, method: str = 'wu_palmer') -> list[tuple[str, float]]:
        """
        The nodes that are most similar to a given node, by `similarity`.

        Parameters
        ----------
        node : str or int
            An id, a label or a path.
        k : int, default 10
            The maximum number of results.
        among : 'leaves' or list of nodes, optional
            The candidates; by default all other nodes.
        method : {'wu_palmer', 'path', 'jaccard', 'lin', 'resnik'}, default 'wu_palmer'
            The measure. All but 'resnik' range from 0 to 1.

        Returns
        -------
        list of (str, float)
            Names and similarities, the most similar first.
        """

class ComparedSetting:
    """A setting that was tried, and its scores."""

    @property
    def dim(self) -> int:
        """The number of dimensions."""

    @property
    def objective(self) -> str:
        """The name of the training objective."""

    @property
    def method(self) -> str:
        """
        'train', or 'auto' for the result of `Hierarchy.embed`, which chooses its own objective.
        """

    @property
    def map(self) -> float:
        """The mean average precision, which is 1 at best."""

    @property
    def mean_rank(self) -> float:
        """The mean rank of the ancestors, which is 1 at best."""

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[int, str, float, float, str]: ...

    @overload
    def __setstate__(self, arg: tuple[int, str, float, float, str], /) -> None: ...

    @overload
    def __setstate__(self, arg: tuple[int, str, float, float], /) -> None: ...

class SettingsComparison:
    """A comparison of settings that were each trained on the same nodes."""

    @property
    def settings(self) -> list[ComparedSetting]:
        """The settings, in the order of their training."""

    @property
    def nodes(self) -> int:
        """The number of nodes that each setting was trained on."""

    @property
    def sampled(self) -> bool:
        """Whether the nodes are a sample."""

    @property
    def finished(self) -> bool:
        """False if a callback stopped the comparison."""

    @property
    def advice(self) -> str:
        """How the other settings compare with the first one."""

    def smallest_dim(self, objective: str = 'papers', within: float = 0.005) -> int:
        """
        The fewest dimensions whose MAP is within `within` of the objective's best.
        """

    def __repr__(self) -> str: ...

    def __str__(self) -> str: ...

    def to_dict(self) -> dict[str, Any]:
        """
        Dicts, lists, strings and numbers, as the command line's --json has them.
        """

    def __getstate__(self) -> tuple[list[ComparedSetting], int, bool, bool]: ...

    def __setstate__(self, arg: tuple[Sequence[ComparedSetting], int, bool, bool], /) -> None: ...

def compare_settings(hierarchy: Hierarchy, dims: Sequence[int] = [2, 3, 5, 10, 20], objectives: Sequence[str] = ['papers', 'focused'], sample: int = 2000, seed: int = 0, like: HierarchyEmbedding | None = None, progress: bool | Callable[[EmbeddingProgress], bool | None] | None = None) -> SettingsComparison:
    """
    Trains and evaluates an embedding for each combination of settings.

    Parameters
    ----------
    hierarchy : Hierarchy
        The hierarchy to embed.
    dims : list of int
        The dimensions to try.
    objectives : list of str
        The objectives to try.
    sample : int
        The maximum number of nodes. Nodes are sampled with their ancestors.
    seed : int
        The seed of the sample.
    like : HierarchyEmbedding, optional
        An embedding from which the other options are taken.
    progress : bool or callable, optional
        True shows the progress. A callable gets an `EmbeddingProgress`, as in `fit`.

    Returns
    -------
    SettingsComparison
        The scores, with `advice`.
    """

class ReportedNode:
    """How well a node's ancestors are found."""

    @property
    def name(self) -> str:
        """The name of the node."""

    @property
    def label(self) -> str:
        """The label of the node, or else its name."""

    @property
    def depth(self) -> int:
        """The depth of the node in the hierarchy."""

    @property
    def ancestors(self) -> int:
        """The number of the node's ancestors."""

    @property
    def mean_rank(self) -> float:
        """The mean rank of the ancestors, which is 1 at best."""

    @property
    def average_precision(self) -> float:
        """The average precision of the ancestors, which is 1 at best."""

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[str, str, int, int, float, float]: ...

    def __setstate__(self, arg: tuple[str, str, int, int, float, float], /) -> None: ...

class ReportedBranch:
    """The scores of a node together with its descendants."""

    @property
    def name(self) -> str:
        """The name of the branch's top node."""

    @property
    def label(self) -> str:
        """The label of that node."""

    @property
    def size(self) -> int:
        """The number of nodes in the branch."""

    @property
    def nodes(self) -> int:
        """The number of the branch's nodes that were ranked."""

    @property
    def pairs(self) -> int:
        """The number of pairs that were ranked for the branch's nodes."""

    @property
    def mean_rank(self) -> float:
        """The mean rank of the ancestors, which is 1 at best."""

    @property
    def map(self) -> float:
        """The mean average precision, which is 1 at best."""

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[str, str, int, int, int, float, float]: ...

    def __setstate__(self, arg: tuple[str, str, int, int, int, float, float], /) -> None: ...

class EmbeddingReport:
    """A report on an embedding's weak spots. Print it for a summary."""

    @property
    def evaluation(self) -> EmbeddingEvaluation:
        """The result of `evaluate`."""

    @property
    def ancestors_f1(self) -> float | None:
        """The micro-averaged F1 of `ancestors`; None for a Euclidean embedding."""

    @property
    def worst_nodes(self) -> list[ReportedNode]:
        """The nodes with the worst mean ranks."""

    @property
    def branches(self) -> list[ReportedBranch]:
        """The branches that lower the MAP most."""

    @property
    def comparison(self) -> SettingsComparison | None:
        """A comparison of this setting with others."""

    @property
    def advice(self) -> str:
        """Whether more dimensions or another objective would help, as measured."""

    def __repr__(self) -> str: ...

    def __str__(self) -> str: ...

    def to_dict(self) -> dict[str, Any]:
        """
        Dicts, lists, strings and numbers, as the command line's --json has them.
        """

    def __getstate__(self) -> tuple[EmbeddingEvaluation, list[ReportedNode], list[ReportedBranch], SettingsComparison | None, float | None]: ...

    @overload
    def __setstate__(self, arg: tuple[EmbeddingEvaluation, Sequence[ReportedNode], Sequence[ReportedBranch], SettingsComparison | None, float | None], /) -> None: ...

    @overload
    def __setstate__(self, arg: tuple[EmbeddingEvaluation, Sequence[ReportedNode], Sequence[ReportedBranch], SettingsComparison | None], /) -> None: ...

class EmbeddingNeighbours:
    """The nearest nodes of several, nearest first."""

    @property
    def indices(self) -> IndexTensor:
        """(queries, k): rows of the embedding."""

    @property
    def distances(self) -> Tensor:
        """(queries, k)."""

    def __getstate__(self) -> tuple[IndexTensor, Tensor]: ...

    def __setstate__(self, arg: tuple[IndexTensor, spiraltorch.typing.TensorLike], /) -> None: ...

class EmbeddingGuess:
    """
    The result of a query that is inferred from the vectors, as pairs of name and distance. It is exact for the exact nodes of a constructed embedding, and otherwise a prediction.
    """

    @property
    def question(self) -> str:
        """The kind of query, such as "ancestors" or "closest parents"."""

    @property
    def of(self) -> list[str]:
        """The queried nodes."""

    @property
    def nodes(self) -> list[tuple[str, float]]:
        """Names, and their distances from the first queried node."""

    @property
    def labels(self) -> list[str]:
        """The labels of the nodes; a node without one has its name."""

    @property
    def in_hierarchy(self) -> list[bool] | None:
        """
        For each node, whether the hierarchy confirms it; None without a hierarchy.
        """

    @property
    def missing(self) -> list[str] | None:
        """
        The nodes that the hierarchy has and the result lacks; None without a hierarchy.
        """

    @property
    def of_labels(self) -> list[str]:
        """The labels of the queried nodes."""

    @property
    def missing_labels(self) -> list[str]:
        """The labels of `missing`."""

    @property
    def names(self) -> list[str]:
        """The names, without the distances."""

    @property
    def best(self) -> str | None:
        """The first name; None if nothing was found."""

    def __len__(self) -> int: ...

    def __contains__(self, item: object | None) -> bool:
        """Whether `item` is one of the names, or one of the pairs."""

    def __iter__(self) -> Iterator[tuple[str, float]]: ...

    @overload
    def __getitem__(self, index: int) -> tuple[str, float]: ...

    @overload
    def __getitem__(self, range: slice) -> list[tuple[str, float]]: ...

    def __repr__(self) -> str: ...

    def __str__(self) -> str: ...

    def to_dict(self) -> dict[str, Any]:
        """
        Dicts, lists, strings and numbers, as the command line's --json has them.
        """

    def __getstate__(self) -> tuple[str, list[str], list[tuple[str, float]], list[str], list[bool] | None, list[str] | None, list[str], list[str]]: ...

    @overload
    def __setstate__(self, arg: tuple[str, Sequence[str], Sequence[tuple[str, float]], Sequence[str], Sequence[bool] | None, Sequence[str] | None, Sequence[str], Sequence[str]], /) -> None: ...

    @overload
    def __setstate__(self, arg: tuple[str, Sequence[str], Sequence[tuple[str, float]], Sequence[str], Sequence[bool] | None, Sequence[str] | None], /) -> None: ...

def smallest_exact_dim(hierarchy: Hierarchy, *, dtype: str = 'float32', seed: int = 0) -> int | None:
    """
    The fewest dimensions in which the construction makes every node exact.

    Parameters
    ----------
    hierarchy : Hierarchy
        The hierarchy to embed.
    dtype : str
        The precision of the points, as in `HierarchyEmbedding`.
    seed : int
        The seed of the construction.

    Returns
    -------
    int or None
        None if 20 dimensions do not suffice.
    """

class EmbeddingGrowth:
    """The names of the nodes that `extend` changed."""

    @property
    def added(self) -> list[str]:
        """The names of the new nodes."""

    @property
    def removed(self) -> list[str]:
        """The names of the nodes that were removed."""

    @property
    def moved(self) -> list[str]:
        """Existing nodes whose points changed."""

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[list[str], list[str], list[str]]: ...

    def __setstate__(self, arg: tuple[Sequence[str], Sequence[str], Sequence[str]], /) -> None: ...

class VectorGuide:
    """
    Describes how to search exported points in a vector database. Print it for instructions.
    """

    @property
    def engine(self) -> str:
        """The name of the vector database."""

    @property
    def metric(self) -> str:
        """'l2' or 'ip'."""

    @property
    def shrink(self) -> float:
        """With the metric 'l2', queries are divided by 1 + shrink."""

    @property
    def vectors(self) -> int:
        """The number of exported vectors."""

    @property
    def width(self) -> int:
        """The length of an exported vector."""

    @property
    def candidates(self) -> int:
        """How many candidates to fetch and re-rank by distance."""

    @property
    def recall(self) -> float:
        """
        The recall of the true ten neighbours among the candidates, with an exhaustive search.
        """

    def queries(self, points: spiraltorch.typing.Points) -> Tensor:
        """The query vectors for these points."""

    def __str__(self) -> str: ...

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[Any, ...]: ...

    def __setstate__(self, arg: tuple[tuple[Any, ...], int], /) -> None: ...

class HierarchyDiff:
    """The changes between two versions of a hierarchy."""

    @property
    def added(self) -> list[str]:
        """Nodes that only the new version has."""

    @property
    def removed(self) -> list[str]:
        """Nodes that only the old version has."""

    @property
    def moved(self) -> list[str]:
        """Reparented nodes, without their descendants."""

    @property
    def renamed(self) -> list[str]:
        """Nodes whose label changed."""

    @property
    def edited(self) -> list[str]:
        """
        Nodes whose other statements changed, such as synonyms, translations, notes or mappings.
        """

    @property
    def edited_schemes(self) -> dict[str, list[str]]:
        """
        For two SKOS files, each scheme or collection whose own statements differ, with the properties of those statements.
        """

    @property
    def replaced_by(self) -> dict[str, list[str]]:
        """
        For each removed node that was obsoleted or merged, the nodes that replace it.
        """

    def __str__(self) -> str: ...

    def to_dict(self) -> dict[str, Any]:
        """
        Dicts, lists, strings and numbers, as the command line's --json has them.
        """

    def to_json(self) -> str:
        """`to_dict` as JSON."""

    def to_pandas(self) -> Any:
        """A data frame with the rows and columns of `to_csv`."""

    def to_columns(self) -> dict[str, list[Any]]:
        """
        The table of `to_pandas` as a dict of lists, with None for missing values. It
        needs no pandas. For a hierarchy, `layout` is as in `to_pandas`.
        """

    def to_csv(self, guard_formulas: bool = True) -> str:
        """
        CSV text with a row for each change. guard_formulas is as for `Hierarchy.write`.
        """

    def view(self, path: spiraltorch.typing.AnyPath) -> None:
        """Writes an HTML page to `path` that shows the changes on the map."""

    def __len__(self) -> int: ...

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[Any, ...]: ...

    def __setstate__(self, arg: tuple[Hierarchy, Hierarchy], /) -> None: ...

def file_info(path: spiraltorch.typing.AnyPath) -> dict[str, Any]:
    """
    Describes the file at `path`, which may be any that SpiralTorch reads or writes,
    as `spiraltorch info --json` does.
    """

class Index:
    """
    Exact nearest neighbours in hyperbolic space.

    It indexes the nodes of an `embedding`, or any points.

    Examples
    --------
    >>> Index([[0, 0], [0.5, 0], [0.7, 0.1]], ["animal", "dog", "pug"]).nearest("pug", 1)[0][0]
    'dog'
    """

    @overload
    def __init__(self, embedding: HierarchyEmbedding) -> None: ...

    @overload
    def __init__(self, points: spiraltorch.typing.Points, names: Iterable[str | int] | str | int | None = None, manifold: str = 'poincare', curvature: float = -1.0) -> None:
        """
        Indexes any points.

        Parameters
        ----------
        points : array of shape (n, dim)
            One point in each row.
        names : list of str or int, optional
            By default points are named by their rows.
        manifold : {'poincare', 'lorentz'}, default 'poincare'
            The model in which the points are given.
        curvature : float, default -1.0
            The curvature, which is negative. The manifold of a Parameter replaces both defaults.
            An explicit value that differs from it causes a warning.
        """

    @overload
    def nearest(self, name: str, k: int = 10, ancestors: bool = False, rows: Sequence[int] | IndexTensor | Mask | spiraltorch.typing.SupportsArray | None = None) -> list[tuple[str, float]]:
        """
        Finds the nearest neighbours of a named point, excluding the point itself.

        Parameters
        ----------
        name : str
            The query.
        k : int, default 10
            The maximum number of results.
        ancestors : bool, default False
            Whether to search only points that are nearer to the origin than the query.
        rows : list of int or Boolean mask, optional
            Restricts the search to these rows. -1 is ignored.

        Returns
        -------
        list of (str, float)
            Names and distances, the nearest first.
        """

    @overload
    def nearest(self, row: int, k: int = 10, ancestors: bool = False, rows: Sequence[int] | IndexTensor | Mask | spiraltorch.typing.SupportsArray | None = None) -> list[tuple[str, float]]:
        """
        Finds the neighbours of the point whose name is this integer. In an index without
        names, that is its row. With names, pass `index.name(row)` for a row.
        """

    @overload
    def nearest(self, points: spiraltorch.typing.Points | Sequence[str], k: int = 10, ancestors: bool = False, rows: Sequence[int] | IndexTensor | Mask | spiraltorch.typing.SupportsArray | None = None) -> tuple[IndexTensor, Tensor]:
        """
        Returns (rows, distances), each of shape (queries, k), of the k nearest neighbours, nearest first. Queries are points or names; a named point is not its own neighbour.
        """

    def within(self, point: str | int | spiraltorch.typing.Points, radius: float, ancestors: bool = False, rows: Sequence[int] | IndexTensor | Mask | spiraltorch.typing.SupportsArray | None = None) -> list[tuple[str, float]]:
        """
        All points within a distance.

        Parameters
        ----------
        point : str or array
            A name, or coordinates.
        radius : float
            The largest hyperbolic distance.
        ancestors : bool, default False
            Whether to search only points that are nearer to the origin than the query.
        rows : list of int or Boolean mask, optional
            Restricts the search to these rows. -1 is ignored.

        Returns
        -------
        list of (str, float)
            Names and distances, the nearest first.
        """

    def add(self, points: spiraltorch.typing.Points, names: Iterable[str | int] | str | int | None = None) -> int:
        """
        Inserts (n, dim) `points` with their optional `names`, and returns the row of the
        first. Other threads may query meanwhile.
        """

    def row(self, name: str | int) -> int:
        """The row of a name."""

    def name(self, row: int) -> str:
        """The name of a row."""

    @property
    def curvature(self) -> float:
        """The curvature of the indexed points' space."""

    @property
    def width(self) -> int:
        """The number of coordinates of a point."""

    @property
    def nbytes(self) -> int:
        """Memory of the coordinates and the tree, in bytes."""

    def __len__(self) -> int: ...

    def __repr__(self) -> str: ...

    def save(self, path: spiraltorch.typing.AnyPath) -> None:
        """Writes the points, their names and the tree to `path`, as safetensors."""

    @staticmethod
    def load(path: spiraltorch.typing.AnyPath) -> Index:
        """
        Opens the file at `path`, from `save` or from an embedding's `save(index=True)`.

        It is memory-mapped, so processes share it. It may be replaced, but must not be
        truncated.
        """

    def __getstate__(self) -> bytes: ...

    def __setstate__(self, arg: bytes, /) -> None: ...

    def __copy__(self) -> Index: ...

    def __deepcopy__(self, memo: dict[int, Any]) -> Index: ...

class Communicator:
    """
    A group of processes, called ranks. Every rank makes the same calls in the same order.

    A rank that dies, a timeout, or calls that differ abort the group: every rank gets a
    DeviceError, and tensors keep their contents.
    """

    def __init__(self) -> None:
        """
        Creates a group of only this process, in which every collective is the identity.
        """

    @property
    def rank(self) -> int:
        """The rank of this process, counted from 0."""

    @property
    def world_size(self) -> int:
        """The number of ranks."""

    @property
    def local_rank(self) -> int:
        """The rank of this process among the processes on its host."""

    @property
    def backend(self) -> str:
        """'mpi', 'nccl' or 'rccl'; 'none' for a single rank without a library."""

    @property
    def device(self) -> str:
        """The device on which this rank should keep its model."""

    @property
    def bytes_sent(self) -> int:
        """
        The bytes that this rank has sent so far. Collectives are counted as ring algorithms.
        """

    def all_reduce(self, tensor: spiraltorch.typing.TensorLike, op: str = 'sum') -> None:
        """
        Combines the tensors of all ranks in place, with an identical result on each.

        Parameters
        ----------
        tensor : Tensor
            Must have the same shape on every rank.
        op : {'sum', 'mean', 'max', 'min'}, default 'sum'
            How the ranks' elements are combined.
        """

    def broadcast(self, tensor: spiraltorch.typing.TensorLike, root: int = 0) -> None:
        """
        Overwrites `tensor` with the tensor of rank `root`, which must have the same shape.
        """

    def all_gather(self, tensor: spiraltorch.typing.TensorLike) -> Tensor:
        """Returns the `tensor` of every rank, stacked vertically in rank order."""

    def reduce_scatter(self, tensor: spiraltorch.typing.TensorLike, op: str = 'sum') -> Tensor:
        """
        Returns this rank's block of the rows that `all_reduce(tensor, op)` would give.
        """

    def barrier(self) -> None:
        """Returns once every rank has called it."""

    def split(self, color: int) -> Communicator:
        """
        Returns a new group of the ranks that pass the same color >= 0, in their current order.
        """

    def abort(self, reason: str = 'by the program') -> None:
        """
        Makes every rank's current or next call raise a DeviceError. `reason` explains it.
        """

    def close(self) -> None:
        """
        Closes the communicator, so that this rank makes no further calls. It is also closed at process exit.
        """

    def __enter__(self) -> Self:
        """The communicator itself."""

    def __exit__(self, *args: Any) -> None:
        """Closes the communicator. An exception aborts the group first."""

    def __repr__(self) -> str: ...

def init(backend: str = 'auto', *, rank: int | None = None, world_size: int | None = None, local_rank: int | None = None, device: str | None = None, timeout: float = 300.0) -> Communicator:
    """
    Joins the processes that mpirun, srun or torchrun has started.

    Until `close`, trainers and `fit` of embeddings use all ranks. Without a launcher
    there is a single rank.

    Parameters
    ----------
    backend : {'auto', 'mpi', 'nccl', 'rccl'}, default 'auto'
        'nccl' is for CUDA, 'rccl' for HIP, and 'mpi' for any device. 'auto' chooses
        by the device.
    rank, world_size, local_rank : int, optional
        By default those of the launcher.
    device : str, optional
        The device of this rank. A GPU without an index gets the index `local_rank`.
    timeout : float
        The seconds that a rank waits for another.

    Returns
    -------
    Communicator
        The group of all ranks.
    """

def is_initialized() -> bool:
    """Whether the communicator of `init` is open."""

def current() -> Communicator:
    """
    The communicator of this thread's Scope, else that of `init`, else this process alone.
    """

class Scope:
    """
    Within `with`, this thread trains with `comm`. By default the process works alone.
    """

    def __init__(self, comm: Communicator | None = None) -> None: ...

    def __enter__(self) -> Communicator:
        """Makes the communicator the current one, and returns it."""

    def __exit__(self, *args: Any) -> None:
        """Restores the previous communicator."""

class AboveBand:
    """
    Compression of gradients: a rank sends the largest entries, and adds the rest to
    its next gradient.

    Parameters
    ----------
    density : float
        The fraction of the entries that is sent, in (0, 1].
    warmup_steps : int, default 0
        The number of first steps that send all entries.
    """

    def __init__(self, density: float = 0.01, warmup_steps: int = 0) -> None: ...

    @property
    def density(self) -> float:
        """The fraction of a bucket's entries that is sent, in (0, 1]."""

    @property
    def warmup_steps(self) -> int:
        """The number of a trainer's first steps that send all entries."""

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[float, int]: ...

    def __setstate__(self, arg: tuple[float, int], /) -> None: ...

class Traffic:
    """
    The volume of gradients that a trainer's rank has sent, counted as for a ring all-reduce.
    """

    @property
    def bytes_sent(self) -> int:
        """Bytes of gradient entries and their indices."""

    @property
    def bytes_saved(self) -> int:
        """Bytes saved by compression."""

    @property
    def buckets(self) -> int:
        """The number of buckets sent."""

    @property
    def overlapped_buckets(self) -> int:
        """The number of buckets sent during the backward pass."""

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[int, int, int, int]: ...

    def __setstate__(self, arg: tuple[int, int, int, int], /) -> None: ...

class Cluster:
    """
    The performance of one rank and its network link. The defaults are one core with AVX2 and 10 Gbit/s.
    """

    def __init__(self, *, latency: float = 3e-05, message_seconds: float = 2e-06, bandwidth: float = 1250000000.0, flops: float = 90000000000.0, memory_bandwidth: float = 16000000000.0, host_bandwidth: float = 16000000000.0, tile_pairs: float = 180000000.0, ranked_pairs: float = 1300000000.0, ranks_per_core: float = 1.0) -> None:
        """
        - `latency`: Seconds for a short message to arrive.
        - `message_seconds`: The time that a rank spends on each further message.
        - `bandwidth`: Bytes per second that a rank sends while it receives at the same rate.
        - `flops`: Floating-point operations per second in a network's training.
        - `memory_bandwidth`: Bytes per second in a pass over a tensor.
        - `host_bandwidth`: The bandwidth of host memory, where embeddings are stored.
        - `tile_pairs`: Pairs per second in training with mode='tiles', at 10 dimensions.
        - `ranked_pairs`: Pairs per second in an evaluation, at 10 dimensions.
        - `ranks_per_core`: The oversubscription factor: above 1 if there are more ranks than cores.
        """

    @property
    def latency(self) -> float:
        """Seconds for a short message to arrive."""

    @property
    def message_seconds(self) -> float:
        """The time that a rank spends on each further message."""

    @property
    def bandwidth(self) -> float:
        """Bytes per second that a rank sends while it receives at the same rate."""

    @property
    def flops(self) -> float:
        """Floating-point operations per second in a network's training."""

    @property
    def memory_bandwidth(self) -> float:
        """Bytes per second in a pass over a tensor."""

    @property
    def host_bandwidth(self) -> float:
        """The bandwidth of host memory, where embeddings are stored."""

    @property
    def tile_pairs(self) -> float:
        """Pairs per second in training with mode='tiles', at 10 dimensions."""

    @property
    def ranked_pairs(self) -> float:
        """Pairs per second in an evaluation, at 10 dimensions."""

    @property
    def ranks_per_core(self) -> float:
        """
        The oversubscription factor: above 1 if there are more ranks than cores.
        """

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[float, float, float, float, float, float, float, float, float]: ...

    def __setstate__(self, arg: tuple[float, float, float, float, float, float, float, float, float], /) -> None: ...

class Workload:
    """The sizes of a job, for all ranks together."""

    def __init__(self, *, nodes: int = 10000000, ancestors: float = 15.0, dim: int = 10, negatives: int = 200, dtype: str = 'float32', sample: int = 10000, parameters: int = 25000000, batch: int = 65536, density: float = 0.001, rows: int = 1024, cols: int = 10000000, k: int = 100) -> None:
        """
        - `nodes`: Nodes of the hierarchy.
        - `ancestors`: The mean number of ancestors per node.
        - `dim`: Dimensions of the points.
        - `negatives`: Negative samples per tile.
        - `dtype`: 'float32' or 'float64'.
        - `sample`: Nodes that an evaluation ranks.
        - `parameters`: Parameters of the network.
        - `batch`: The number of rows in a training step.
        - `density`: Density of compressed gradients.
        - `rows`: Rows of the matrix to select from.
        - `cols`: Columns of the matrix to select from, which are divided among the ranks.
        - `k`: Elements to select in each row.
        """

    @property
    def nodes(self) -> int:
        """Nodes of the hierarchy."""

    @property
    def ancestors(self) -> float:
        """The mean number of ancestors per node."""

    @property
    def dim(self) -> int:
        """Dimensions of the points."""

    @property
    def negatives(self) -> int:
        """Negative samples per tile."""

    @property
    def dtype(self) -> str:
        """'float32' or 'float64'."""

    @property
    def sample(self) -> int:
        """Nodes that an evaluation ranks."""

    @property
    def parameters(self) -> int:
        """Parameters of the network."""

    @property
    def batch(self) -> int:
        """The number of rows in a training step."""

    @property
    def density(self) -> float:
        """Density of compressed gradients."""

    @property
    def rows(self) -> int:
        """Rows of the matrix to select from."""

    @property
    def cols(self) -> int:
        """
        Columns of the matrix to select from, which are divided among the ranks.
        """

    @property
    def k(self) -> int:
        """Elements to select in each row."""

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[int, float, int, int, str, int, int, int, float, int, int, int]: ...

    def __setstate__(self, arg: tuple[int, float, int, int, str, int, int, int, float, int, int, int], /) -> None: ...

class Cost:
    """What one epoch, step or call costs each rank."""

    @property
    def divided_seconds(self) -> float:
        """Time of the work that is divided among the ranks."""

    @property
    def repeated_seconds(self) -> float:
        """Time of the work that every rank repeats."""

    @property
    def transfer_seconds(self) -> float:
        """Bytes divided by bandwidth."""

    @property
    def latency_seconds(self) -> float:
        """Time spent on the latency of messages."""

    @property
    def bytes_sent(self) -> float:
        """Bytes that one rank sends."""

    @property
    def memory_bytes(self) -> float:
        """Peak memory of one rank, without the program's own."""

    @property
    def seconds(self) -> float:
        """The sum of the four times."""

    def text(self, times: int = 1) -> str:
        """A description of the cost of `times` epochs, steps or calls."""

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[float, float, float, float, float, float]: ...

    def __setstate__(self, arg: tuple[float, float, float, float, float, float], /) -> None: ...

def cost(part: str, ranks: int, work: Workload | None = None, cluster: Cluster | None = None) -> Cost:
    """
    Estimates what one epoch, step or call costs each rank.

    Parameters
    ----------
    part : str
        'embedding', 'sharded embedding', 'evaluation', 'training', 'compressed
        training' or 'selection'.
    ranks : int
        The number of ranks.
    work : Workload, optional
        The sizes of the job; `Workload()` by default.
    cluster : Cluster, optional
        The speed of a rank and its link; `Cluster()` by default.

    Returns
    -------
    Cost
        Times, bytes and memory.
    """

def simulate(work: Workload | None = None, cluster: Cluster | None = None, most_ranks: int = 1024) -> str:
    """
    Estimates each part's time on 1, 2, 4, ... ranks, and where and why it stops
    scaling.

    Parameters
    ----------
    work : Workload, optional
        The sizes of the job; `Workload()` by default.
    cluster : Cluster, optional
        The speed of a rank and its link; `Cluster()` by default.
    most_ranks : int, default 1024
        The largest number of ranks.

    Returns
    -------
    str
        A table.
    """

def sharded_topk(local: spiraltorch.typing.TensorLike | None, k: int, *, comm: Communicator | None = None, shard: str = 'cols', sorted: bool = True, nan: str = 'last') -> RankResult:
    """
    The k largest elements of each row of a sharded matrix.

    The result is that of one process on the whole matrix.

    Parameters
    ----------
    local : Tensor or None
        This rank's part of the matrix.
    k : int
        The number of elements to select in each row.
    comm : Communicator, optional
        The ranks; by default the current ones.
    shard : {'cols', 'rows'}, default 'cols'
        With 'cols' the ranks hold consecutive columns, and each gets the whole
        result. With 'rows' each gets the result for its own rows.
    sorted, nan
        As in `spiraltorch.topk`.
    """

def sharded_midk(local: spiraltorch.typing.TensorLike | None, k: int, *, comm: Communicator | None = None, shard: str = 'cols', sorted: bool = True, nan: str = 'last') -> RankResult:
    """
    The k central elements of each row of a sharded matrix.

    The result is that of one process on the whole matrix.

    Parameters
    ----------
    local : Tensor or None
        This rank's part of the matrix.
    k : int
        The number of elements to select in each row.
    comm : Communicator, optional
        The ranks; by default the current ones.
    shard : {'cols', 'rows'}, default 'cols'
        With 'cols' the ranks hold consecutive columns, and each gets the whole
        result. With 'rows' each gets the result for its own rows.
    sorted, nan
        As in `spiraltorch.topk`.
    """

def sharded_bottomk(local: spiraltorch.typing.TensorLike | None, k: int, *, comm: Communicator | None = None, shard: str = 'cols', sorted: bool = True, nan: str = 'last') -> RankResult:
    """
    The k smallest elements of each row of a sharded matrix.

    The result is that of one process on the whole matrix.

    Parameters
    ----------
    local : Tensor or None
        This rank's part of the matrix.
    k : int
        The number of elements to select in each row.
    comm : Communicator, optional
        The ranks; by default the current ones.
    shard : {'cols', 'rows'}, default 'cols'
        With 'cols' the ranks hold consecutive columns, and each gets the whole
        result. With 'rows' each gets the result for its own rows.
    sorted, nan
        As in `spiraltorch.topk`.
    """

def sharded_nearest(local: Index | None, points: spiraltorch.typing.Points, k: int = 10, *, comm: Communicator | None = None) -> tuple[IndexTensor, Tensor]:
    """
    Searches the indexes of all ranks, with the result that one index would give.

    Parameters
    ----------
    local : Index or None
        This rank's part. Ranks hold consecutive rows.
    points : array of shape (queries, dim)
        The queries, equal on all ranks.
    k : int, default 10
        The number of neighbours.
    comm : Communicator, optional
        The ranks; by default the current ones.

    Returns
    -------
    (rows, distances)
        Each of shape (queries, k).
    """

def sharded_evaluate(embedding: HierarchyEmbedding, hierarchy: Hierarchy, sample: int | None = None, seed: int = 0, *, relation: str = 'ancestors', comm: Communicator | None = None) -> EmbeddingEvaluation:
    """
    Evaluates an embedding, with each rank ranking a part of the nodes.

    Parameters
    ----------
    embedding : HierarchyEmbedding
        The whole embedding, on every rank.
    hierarchy, sample, seed, relation
        As in `HierarchyEmbedding.evaluate`.
    comm : Communicator, optional
        The ranks; by default the current ones.
    """

class ShardedHierarchy:
    """A hierarchy of which each rank holds a part of the names."""

    @staticmethod
    def read(paths: spiraltorch.typing.AnyPath | Sequence[spiraltorch.typing.AnyPath], columns: Sequence[int | str] | None = None, header: bool | None = None, delimiter: str | None = None, encoding: str | None = None, *, comm: Communicator | None = None) -> ShardedHierarchy:
        """
        Reads a hierarchy, of which each rank keeps a part.

        A single file may have any format of `Hierarchy.read`. Several must be tables of
        child and parent in CSV, TSV or JSON Lines, optionally compressed. Levels, and
        parents given by label, are refused. A root marker such as NULL or 0 is a node if
        any file has a record for it. Whether 2.0 means 2, and whether a|b is a list, is
        decided for each file. A prefixed parent, such as t1_x2 for the record x2, is a
        separate name.

        Labels are stored and synonyms dropped. Training ignores weights, but each weight
        other than 1 takes 16 bytes on one rank.

        Parameters
        ----------
        paths : path or list of paths
            Files or folders. Every rank names all of them, and reads whole files. Folders
            are read recursively in name order, following links. READMEs, licences,
            checksums, names that start with . or _, and the output of `save` are ignored;
            any other skipped file gives a warning.
        columns : tuple, optional
            Child, parent and perhaps weight, by number or name. By default they are
            detected in the first file, which may have only a header.
        header : bool, optional
            Whether the first file has a header. Others may repeat it in any column order,
            also as the last comment before the first record. A first record of known
            column names that no edge connects to an unambiguous name is an error if it is
            the header in another spelling, and otherwise an edge, with a warning. With
            False every record is an edge.
        delimiter : str, optional
            The character between cells.
        encoding : str, optional
            By default UTF-8.
        comm : Communicator, optional
            The ranks; by default the current ones.
        """

    def __len__(self) -> int: ...

    @property
    def pairs(self) -> int:
        """The number of (node, ancestor) pairs on all ranks together."""

    def local_names(self) -> list[str]:
        """This rank's nodes."""

    def gather(self) -> Hierarchy:
        """
        The whole hierarchy with labels and weights, on every rank. Edges are sorted by child.
        """

    def __repr__(self) -> str: ...

class ShardedEmbedding:
    """
    An embedding of which each rank holds and trains a part of the points.

    Its results are bit-identical to those of a HierarchyEmbedding with mode='tiles'. Every rank makes
    each call but `plan`, with the same arguments.
    """

    def __init__(self, hierarchy: ShardedHierarchy, **options: Any) -> None:
        """
        Embeds the sharded `hierarchy`. The `options` are those of HierarchyEmbedding.
        """

    def plan(self, cluster: Cluster | None = None) -> str:
        """
        Describes what `fit` will do, and its cost on `cluster`, which is `Cluster()` by
        default.
        """

    def fit(self, progress: bool | Callable[[EmbeddingProgress], bool | None] | None = None) -> bool:
        """
        Trains from the start, and returns whether it ran to the end. The `progress` callback of any rank can stop all ranks.
        """

    def resume(self, progress: bool | Callable[[EmbeddingProgress], bool | None] | None = None) -> bool:
        """
        Resumes a stopped or loaded training, with the result of an uninterrupted one.
        `progress` is as in `fit`.
        """

    def evaluate(self, sample: int | None = None, seed: int = 0) -> EmbeddingEvaluation:
        """
        Computes the exact ancestor ranks of all nodes, or of `sample` nodes that `seed`
        selects.
        """

    def nearest(self, name: str, k: int = 10) -> list[tuple[str, float]]:
        """
        The `k` nearest other nodes of `name` among those of all ranks, with their
        distances.
        """

    def nearest_many(self, names: Sequence[str], k: int = 10) -> list[list[tuple[str, float]]]:
        """
        The results of `nearest(name, k)` for each of `names`, in one exchange.
        """

    def gather(self, names: Sequence[str] | None = None) -> HierarchyEmbedding:
        """
        The embedding of the nodes `names`, or of all, in the hierarchy's order and on
        every rank.
        """

    def save(self, folder: spiraltorch.typing.AnyPath) -> None:
        """
        Writes files that HierarchyEmbedding.load reads, and their list, into a folder that all ranks see.
        """

    @staticmethod
    def load(folder: spiraltorch.typing.AnyPath, hierarchy: ShardedHierarchy) -> ShardedEmbedding:
        """
        Reads the embedding of the sharded `hierarchy` that `save` wrote to `folder`, with
        any number of ranks.
        """

    @property
    def options(self) -> dict[str, Any]:
        """The options of the embedding, as in `HierarchyEmbedding.options`."""

    @property
    def epochs_done(self) -> int:
        """The finished epochs, burn-in included."""

    @property
    def exact_nodes(self) -> int | None:
        """As HierarchyEmbedding.exact_nodes."""

    def __repr__(self) -> str: ...

class SentenceEncoder(TextEncoder):
    """
    A pretrained sentence-transformers model, which runs on the library's own layers.

    It supports BERT and DistilBERT with a WordPiece or Unigram tokenizer,
    model.safetensors, and mean or first-token pooling. A folder's default prompt,
    max_seq_length, truncation_side, truncate_dim and is_decoder apply; other settings
    that would change the vectors are refused. With a vocabulary of over 100,000
    tokens the file stays memory-mapped, so do not overwrite it in place.

    Parameters
    ----------
    name_or_folder : str or path
        A folder, 'multilingual', or a name such as 'owner/model', which
        huggingface_hub downloads once.
    device : str, optional
        Where the model runs; the default device otherwise.
    revision : str, optional
        The model's commit. The default and the multilingual model have a fixed one.
    curvature : float, default -1.0
        The curvature of the ball of `encode_z_space`.
    """

    def __init__(self, name_or_folder: spiraltorch.typing.AnyPath = 'sentence-transformers/all-MiniLM-L6-v2', *, device: str | None = None, revision: str | None = None, curvature: float = -1.0) -> None: ...

    def encode(self, texts: Iterable[str] | str) -> Tensor:
        """
        Returns one row for each of `texts`, on the CPU. Texts are truncated to
        `max_length` tokens, with a warning the first time.
        """

    def encode_query(self, texts: Iterable[str] | str) -> Tensor:
        """
        Encodes `texts` with the model's prompt for queries, if it has one.

        E5's 'query: ' is used if the model's name, config.json or README.md names E5.
        With include_prompt false, prompts are left out.
        """

    def encode_document(self, texts: Iterable[str] | str) -> Tensor:
        """Encodes `texts` with the model's prompt for documents, if it has one."""

    def without_prompts(self) -> SentenceEncoder:
        """A copy that ignores the query and document prompts, as 0.2.0 did."""

    def with_prompts(self, query: str, document: str) -> SentenceEncoder:
        """
        A copy that puts `query` before queries and `document` before documents. Indexes
        and classifiers store the prompts.
        """

    @property
    def query_prompt(self) -> str:
        """The prompt of `encode_query`."""

    @property
    def document_prompt(self) -> str:
        """The prompt of `encode_document`."""

    def tokenize(self, text: str) -> list[int]:
        """
        The ids of a text's tokens, including the first and last special token.
        """

    @property
    def name(self) -> str:
        """The model's name, or the path of its folder."""

    @property
    def revision(self) -> str:
        """The commit; empty for a folder."""

    @property
    def max_length(self) -> int:
        """The maximum number of tokens in a text."""

    @property
    def fingerprint(self) -> str:
        """A checksum of weights, vocabulary and settings."""

    def __deepcopy__(self, memo: dict[int, Any]) -> SentenceEncoder: ...

    def __getstate__(self) -> tuple[tuple[str, str, str, float, str], str, str]: ...

    @overload
    def __setstate__(self, arg: tuple[tuple[str, str, str, float, str], str, str], /) -> None: ...

    @overload
    def __setstate__(self, arg: tuple[str, str, str, float, str], /) -> None: ...

class HierarchyMapping:
    """
    For each node, ranked pairs of counterpart and score. `dict(mapping)` converts it to a dict.
    """

    def to_pandas(self) -> Any:
        """
        A data frame with the rows and columns of the CSV file that `write` writes.
        """

    def to_columns(self) -> dict[str, list[Any]]:
        """
        The table of `to_pandas` as a dict of lists, with None for missing values. It
        needs no pandas. For a hierarchy, `layout` is as in `to_pandas`.
        """

    def tier(self, node: str | int) -> str | None:
        """
        'exact', 'close' or 'broad' for a node's first counterpart, and None if it has none. Only equal names and confirmed pairs are exact.
        """

    def reason(self, node: str | int) -> str | None:
        """
        Why `node` has its tier, such as 'same label', 'similar names' or 'reviewed'.
        """

    def __getstate__(self) -> tuple[tuple[Hierarchy, Hierarchy, list[list[tuple[str, float]]], list[bool], bool], list[tuple[str, str]], list[tuple[str, str, str, bool]]]: ...

    @overload
    def __setstate__(self, arg: tuple[tuple[Hierarchy, Hierarchy, Sequence[Sequence[tuple[str, float]]], Sequence[bool], bool], Sequence[tuple[str, str]], Sequence[tuple[str, str, str, bool]]], /) -> None: ...

    @overload
    def __setstate__(self, arg: tuple[Hierarchy, Hierarchy, Sequence[Sequence[tuple[str, float]]], Sequence[bool], bool], /) -> None: ...

    def __getitem__(self, node: str | int) -> list[tuple[str, float]]: ...

    def __contains__(self, node: str | int) -> bool: ...

    def __len__(self) -> int: ...

    def __iter__(self) -> Iterator[str]: ...

    def keys(self) -> list[str]:
        """The nodes of the source hierarchy."""

    def items(self) -> ItemsView[str, list[tuple[str, float]]]:
        """Each node with its ranked counterparts."""

    def write(self, path: spiraltorch.typing.AnyPath, format: str | None = None, guard_formulas: bool = True) -> None:
        """
        Writes one row for each pair, with labels, rank and score.

        A table of equivalences also has tier, reason, and a row for each unmatched node
        of either side, which decides nothing. SSSOM has the reason in comment. OBO ids
        and IRIs keep their meaning there, and other names get the prefixes source and
        target. A warning names the columns, comments and metadata of a reviewed file that
        are not carried over.

        Parameters
        ----------
        path : str or path
            The file.
        format : {'csv', 'tsv', 'sssom', 'sssom-names'}, optional
            By default it follows from the extension, which for SSSOM is .sssom.tsv.
            'sssom' identifies a node without an id by its path, and 'sssom-names' by its
            name.
        guard_formulas : bool, default True
            As in `Hierarchy.write`. SSSOM always has exact cells.
        """

    def __repr__(self) -> str: ...

class SemanticIndex:
    """
    Search, placement, auditing and matching by the meaning of a hierarchy's texts.

    Parameters
    ----------
    hierarchy : Hierarchy, path or list of edges
        Its labels, synonyms and definitions are indexed.
    encoder : SentenceEncoder, str or True, optional
        Also a model's name or folder, or True for the default model. Without one only
        spelling is compared: 'couch' does not find 'sofa'.

    Examples
    --------
    >>> index = SemanticIndex([("Chairs", "Furniture"), ("Tables", "Furniture")])
    >>> index.search("chair", k=1)[0][0]
    'Chairs'
    """

    def __init__(self, hierarchy: Hierarchy | spiraltorch.typing.AnyPath | Any, encoder: SentenceEncoder | spiraltorch.typing.AnyPath | bool | None | None = None) -> None: ...

    def search(self, texts: Iterable[str] | str, k: int = 10) -> Any:
        """
        Finds the nodes that fit a text.

        A node is scored by its best-matching text, plus a little if its parent matches too.

        Parameters
        ----------
        texts : str or list of str
            One query or several.
        k : int, default 10
            The maximum number of results per query.

        Returns
        -------
        list
            Pairs of node and similarity, the best first; for several texts a list of such
            lists.
        """

    def suggest_parents(self, names: Iterable[str] | str, k: int = 5, *, definitions: Iterable[str | None] | str | None | None = None) -> Any:
        """
        Suggests parents for new nodes.

        Parameters
        ----------
        names : str or list of str
            One name or several. One that is much longer than the nodes' names is read as
            name and definition if it has a colon, a dash, a parenthesis or "is".
        k : int, default 5
            The maximum number of suggestions per name.
        definitions : list of str or None, optional
            One for each name. They help most if the nodes have definitions too.

        Returns
        -------
        list
            Pairs of parent and score, the best first; for several names a list of such
            lists. The parent None is the top level.
        """

    def audit(self, k: int = 20, *, view: spiraltorch.typing.AnyPath | None = None) -> spiraltorch.semantic.Audit:
        """
        Lists nodes that look misplaced, each with a better parent, and likely duplicates.

        Parameters
        ----------
        k : int, default 20
            The maximum length of each list.
        view : str or path, optional
            An HTML page to write, which marks them on the map.

        Returns
        -------
        HierarchyAudit
            With `suspects` and `duplicates`.
        """

    def match(self, other: Hierarchy | spiraltorch.typing.AnyPath | Any, k: int = 1, confirmed: Mapping[Any, Any] | Iterable[Any] | spiraltorch.typing.AnyPath | None | None = None, *, equivalent: bool = False, threshold: float | None = None, rejected: Mapping[Any, Any] | Iterable[Any] | None | None = None) -> HierarchyMapping:
        """
        Finds each node's counterparts in another hierarchy. Scores are not probabilities.

        Parameters
        ----------
        other : SemanticIndex, Hierarchy, path or list of edges
            The other hierarchy.
        k : int, default 1
            The maximum number of counterparts per node.
        confirmed : dict, pairs, path or DataFrame, optional
            Reviewed pairs, which are taken as given and guide their relatives. A table
            needs the columns source and target; a column tier without any known word is
            ignored, with a warning. Of a node's confirming rows, one without a rank counts
            first, then an exact one, then one with a tier, and then the best rank. In
            SSSOM, ties go to an exact match, then to the highest similarity score, the
            closest predicate and the highest confidence; prefixes come from the curie_map
            in the file or in the .sssom.yml beside it.
        equivalent : bool, default False
            Whether to return only exact and close matches, one to one. Other nodes get an
            empty list. Otherwise a node that shares its parent's counterpart under
            another name is a broad match, and others are close.
        threshold : float, default 0.75
            The minimum score of an equivalence. It trades recall for precision.
        rejected : pairs, optional
            Pairs that must not match. (node, None) gives a node no counterpart.

        Returns
        -------
        HierarchyMapping
            For each node, ranked pairs of counterpart and score.
        """

    def evaluate_search(self, seed: int = 0) -> dict[str, Any]:
        """
        Estimates the accuracy of `search`, with up to 1,000 synonyms and definitions as
        queries against the names alone.

        Parameters
        ----------
        seed : int, default 0
            Selects what is held out.

        Returns
        -------
        dict
            The scores top1, top5 and mrr.
        """

    def evaluate_suggestions(self, seed: int = 0, *, definitions: bool = False) -> dict[str, Any]:
        """
        Estimates the accuracy of `suggest_parents` on a fifth of the leaves, at most
        1,000.

        Parameters
        ----------
        seed : int, default 0
            Selects what is held out.
        definitions : bool, default False
            Whether the leaves keep their definitions and synonyms.

        Returns
        -------
        dict
            The scores top1, top5 and mrr.
        """

    def evaluate_audit(self, seed: int = 0) -> dict[str, Any]:
        """
        Estimates the recall of `audit`, by moving as many leaves as 1% of the nodes.

        Parameters
        ----------
        seed : int, default 0
            Selects the moves.

        Returns
        -------
        dict
            far_recall and near_recall: of the leaves moved to any parent, or to a sibling
            of their parent, the fraction among the 2% most suspect nodes.
        """

    def evaluate_match(self, other: Hierarchy | spiraltorch.typing.AnyPath | Any, confirmed: Mapping[Any, Any] | Iterable[Any] | spiraltorch.typing.AnyPath | None, seed: int = 0) -> dict[str, Any]:
        """
        Estimates the accuracy of `match`, by two-fold cross-validation of confirmed
        pairs.

        Parameters
        ----------
        other, confirmed
            As in `match`.
        seed : int, default 0
            Selects what is held out.

        Returns
        -------
        dict
            The scores top1, top5 and mrr.
        """

    @property
    def hierarchy(self) -> Hierarchy:
        """The hierarchy."""

    @property
    def encoder(self) -> SentenceEncoder | None:
        """The encoder, or None."""

    def save(self, path: spiraltorch.typing.AnyPath) -> None:
        """
        Writes the hierarchy, the encoded texts, the refined ranker and the encoder's name
        to `path`, as safetensors.
        """

    @staticmethod
    def load(path: spiraltorch.typing.AnyPath, encoder: SentenceEncoder | spiraltorch.typing.AnyPath | bool | None | None = None) -> SemanticIndex:
        """
        Reads what `save` wrote to `path`, and opens its `encoder` unless that is given. A
        different model is refused.
        """

    def __repr__(self) -> str: ...

class PathAnswer:
    """The predicted path of a text."""

    @property
    def path(self) -> tuple[str, ...]:
        """
        The predicted nodes, from the top level down; empty if no level reaches the threshold.
        """

    @property
    def labels(self) -> tuple[str, ...]:
        """The labels of the path's nodes; a node without one has its id."""

    @property
    def confidences(self) -> tuple[float, ...]:
        """For each level, the probability that the text belongs there or below."""

    @property
    def confidence(self) -> float:
        """
        The confidence of the class if `complete`, otherwise that of the last level; 0 for an empty path.
        """

    @property
    def complete(self) -> bool:
        """Whether the path names a class, and the threshold did not shorten it."""

    @property
    def calibrated(self) -> bool:
        """
        False if too few texts were held out; confidences then only rank the classes.
        """

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[tuple[list[str], list[float], float, bool], list[str], bool]: ...

    @overload
    def __setstate__(self, arg: tuple[tuple[Sequence[str], Sequence[float], float, bool], Sequence[str], bool], /) -> None: ...

    @overload
    def __setstate__(self, arg: tuple[Sequence[str], Sequence[float], float, bool], /) -> None: ...

class PathAnswers:
    """The predictions for many texts. Their lists are read-only."""

    @property
    def paths(self) -> list[tuple[str, ...]]:
        """The predicted path of each text."""

    @property
    def confidences(self) -> list[float]:
        """The `confidence` of each text's prediction."""

    @property
    def nodes(self) -> list[int]:
        """An integer id of each text's path; the empty path has id 0."""

    def __getitem__(self, row: int) -> PathAnswer: ...

    def __iter__(self) -> Iterator[PathAnswer]: ...

    def to_pandas(self) -> Any:
        """
        A data frame with the columns that `label_file` adds, and the index of the texts.
        """

    def to_columns(self) -> dict[str, list[Any]]:
        """
        The table of `to_pandas` as a dict of lists, with None for missing values. It
        needs no pandas. For a hierarchy, `layout` is as in `to_pandas`.
        """

    def __getstate__(self) -> tuple[Any, ...]: ...

    def __setstate__(self, arg: tuple[str, object], /) -> None: ...

    def __len__(self) -> int: ...

    def __repr__(self) -> str: ...

class PathReport:
    """How well a PathClassifier classifies texts whose labels are known."""

    @property
    def learnt(self) -> int:
        """The number of training texts; 0 in a report of `evaluate`."""

    @property
    def tested(self) -> int:
        """The number of evaluated texts."""

    @property
    def skipped(self) -> int:
        """Rows without a label, or of weight 0."""

    @property
    def classes(self) -> int:
        """The number of the classifier's classes."""

    @property
    def added_classes(self) -> int:
        """The classes that an update has added."""

    @property
    def untested_classes(self) -> int:
        """Classes without a tested text."""

    @property
    def single_text_classes(self) -> int:
        """
        Classes with one distinct text in this training. An update counts only new classes.
        """

    @property
    def single_text_share(self) -> float:
        """The fraction of all texts so far that is in those classes."""

    @property
    def from_names(self) -> int:
        """Leaves trained on their names; not counted in `learnt`."""

    @property
    def unknown_labels(self) -> int:
        """
        Evaluated texts whose label is not a known class. They count as errors.
        """

    @property
    def weighted_training(self) -> bool:
        """Whether texts had unequal weights; the metrics are unweighted."""

    @property
    def accuracy(self) -> float | None:
        """The fraction of the texts whose whole path is correct."""

    @property
    def distance(self) -> float | None:
        """The mean number of edges between prediction and label."""

    @property
    def calibration_error(self) -> float | None:
        """
        The mean gap between confidence and accuracy, over ten confidence bins.
        """

    @property
    def levels(self) -> list[float]:
        """
        The accuracy down to each level, among the labels that reach that level.
        """

    @property
    def precision_at(self) -> list[float]:
        """For a multi-label classifier, the precision at k = 1 to 10."""

    @property
    def recall_at(self) -> list[float]:
        """For a multi-label classifier, the recall at k = 1 to 10."""

    @property
    def f1(self) -> float | None:
        """For a multi-label classifier, the micro-averaged F1 at the threshold."""

    @property
    def labels(self) -> dict[str, str]:
        """The labels of the hierarchy's nodes, keyed by id."""

    @property
    def sure(self) -> list[dict[str, Any]]:
        """
        For several confidence thresholds (key `sure`): the fractions `answered` and `complete`, and the accuracy `right`.
        """

    @property
    def confusions(self) -> list[dict[str, Any]]:
        """
        The most often confused pairs of classes, with the keys `first`, `second`, `texts`.
        """

    @property
    def suspects(self) -> list[dict[str, Any]]:
        """
        Suspected label errors: `row`, `text`, `label`, `answer`, `label_confidence`, `confidence`.
        """

    @property
    def nodes(self) -> list[dict[str, Any]]:
        """
        Each node's `path`, its `texts`, and the number that are correct down to it (`right`).
        """

    def text(self) -> str:
        """The report as text."""

    def json(self) -> str:
        """The report as JSON."""

    def svg(self) -> str:
        """The tree, coloured by accuracy."""

    def save(self, path: spiraltorch.typing.AnyPath) -> None:
        """
        Writes `json()` or `svg()` if `path` has that extension, and else `text()`.
        """

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[Any, ...]: ...

    def __setstate__(self, arg: tuple[tuple[Any, ...], int], /) -> None: ...

class PathClassifier:
    """
    A hierarchical text classifier: trains on labelled texts, and predicts a path in a taxonomy with a confidence for each level.
    """

    def __init__(self, *, dim: int = 64, epochs: int | None = None, lr: float = 0.2, dropout: float = 0.5, soft: float = 0.1, head: str = 'auto', hold: float | None = None, ngrams: int = 1000000, column_weights: Sequence[float] | None = None, feature_weight: float = 1.0, separator: str = ' > ', seed: int = 0, random_state: int | None = None, encoder: SentenceEncoder | spiraltorch.typing.AnyPath | bool | None | None = None, multilabel: bool = False, label_separator: str = '', reject_off_topic: bool = True) -> None:
        """
        Creates an untrained classifier.

        Parameters
        ----------
        dim : int
            The dimension of the text vectors: 32, 64, … 1024.
        epochs : int, optional
            By default 5, with the tree head 15, and more for few texts. For documents,
            which average over 40 words, it rises to 20 at 200 words.
        lr : float
            Adagrad's initial learning rate, which decays to 0. Try 0.05 if the model
            memorises noisy labels through rare words.
        dropout : float, default 0.5
            The n-gram dropout probability. For documents the default rises to 0.9, unless
            `epochs` is given.
        soft : float, default 0.1
            The fraction of each target that the flat head spreads over its siblings, and
            less over more distant classes.
        head : {'auto', 'flat', 'tree'}, default 'auto'
            'flat' is one softmax, 'tree' one for each parent, and 'auto' is flat up to
            5,000 classes. With `multilabel` and no encoder, 'flat' has a sigmoid for each label.
        hold : float, optional
            The fraction of the texts held out for calibration and the report. By default
            it is 5%, but at least 1,000 texts or 15%, whichever is less, at most 10,000
            texts, and none below 200. With 0 the confidences are not calibrated.
        ngrams : int
            The largest vocabulary, which bounds the model's size. The most frequent
            n-grams are used.
        column_weights : list of float, optional
            One for each column of text. By default they count equally, whatever their
            length.
        feature_weight : float
            The weight of all features, relative to the texts.
        separator : str
            Separates the levels of a label given as one string. The spacing around '>' is
            free, but '->', '>=', 'age >50' and 'C>T' are not split.
        seed, random_state : int
            The random seed, under either name.
        encoder : SentenceEncoder, str or True, optional
            Also a model's name or folder, or True for the default model. It replaces the
            n-grams, and needs few examples or none. `dim`, `ngrams`, `dropout`, `soft`
            and `column_weights` then have no effect, and there are no features.
        multilabel : bool, default False
            Whether a text may have several labels.
        label_separator : str, optional
            Separates the labels in one string; by default ';' or '|'. Labels that look like
            lists with commas are refused unless it is given.
        reject_off_topic : bool, default True
            With `multilabel`, whether to give no label to a text that is empty, or of
            which much less is recognised than of the labelled texts. Empty columns do not
            count against a text, nor do unknown words beside a known name.

        Examples
        --------
        >>> classifier = PathClassifier()
        >>> report = classifier.fit(["claw hammer", "green tea"], ["Tools > Hand", "Food"])
        >>> classifier.predict("hammer").path
        ('Tools', 'Hand')
        """

    @property
    def options(self) -> dict[str, Any]:
        """The options that were passed to the constructor."""

    @property
    def classes(self) -> list[tuple[str, ...]]:
        """The paths of all classes, as a read-only list."""

    @property
    def column_names(self) -> dict[str, list[str]]:
        """
        The columns of `text`, `label` and `features` that it was trained on, if they had names.
        """

    @property
    def hierarchy(self) -> Hierarchy | None:
        """The hierarchy that it was last trained with, or None."""

    @property
    def is_fitted(self) -> bool:
        """Whether the classifier is trained."""

    @property
    def temperature(self) -> float:
        """
        The divisor of the scores that calibrates confidences on held-out texts.
        """

    @property
    def is_calibrated(self) -> bool:
        """
        Whether the confidences are calibrated. That needs enough held-out texts, and at most a tenth of the texts alone in their class.
        """

    @property
    def threshold(self) -> float | None:
        """
        The lowest confidence at which a multi-label classifier predicts a label.
        """

    @property
    def reject_off_topic(self) -> bool:
        """
        The constructor's option `reject_off_topic`. It can be changed without retraining.
        """

    @reject_off_topic.setter
    def reject_off_topic(self, arg: bool, /) -> None: ...

    def __repr__(self) -> str: ...

    def fit(self, texts: Iterable[str | int | None | Sequence[str | int | None]] | None = None, labels: Iterable[Any] | None = None, *, weights: spiraltorch.typing.Numbers | None = None, features: spiraltorch.typing.TensorLike | None = None, hierarchy: Hierarchy | None = None, update: bool = False, checkpoint: spiraltorch.typing.AnyPath | None = None, checkpoint_seconds: float = 30.0, suspects: int = 20, unlabelled: Iterable[str | int | None | Sequence[str | int | None]] | None = None, inner_nodes: bool | None = None) -> PathReport:
        """
        Trains the classifier. A failure leaves it unchanged.

        Parameters
        ----------
        texts : iterable
            Strings, or rows with one for each column. The first 65,536 bytes are used.
            Column names are stored, and later input is matched by them: extra columns are
            ignored, and a single renamed one replaces the missing one with a warning.
        labels : iterable
            For each text, the names of its path's levels, or one string with separators.
            Empty levels are dropped. Codes remain text, so 007 and 7 differ, and floats
            from 2⁵³ on are refused. With `multilabel`, a list of such labels for each
            text, or an indicator matrix, whose columns give the order of `classes`.
            With `hierarchy`, the hierarchy gives that order instead.
        weights : numbers, optional
            The sample weights. In an update they have the scale of the first training, and
            default to its mean. Reported metrics are unweighted.
        features : array, optional
            A row of numbers for each text. The columns are standardised.
        hierarchy : Hierarchy, optional
            The taxonomy, which is stored in the model. A label then names a node by id,
            label or path, and '/' separates levels too. A leaf without texts is trained
            on its name, and is predicted less readily. An update removes the classes that
            it lacks.
        update : bool, default False
            Whether to continue the training, with new words and classes. It reports only
            on its own texts, and never holds out one that was trained on. It recalibrates
            if it covers half of the classes and has half as many validation texts as the
            last calibration. In a full vocabulary, frequent new n-grams replace the
            rarest ones, with a warning.
        checkpoint : str or path, optional
            A file for the state of the training, also on Ctrl-C. Repeating the call
            resumes from it with an identical result, and removes it at the end.
        checkpoint_seconds : float, default 30
            The time between two checkpoints.
        suspects : int, default 20
            The maximum number of suspected label errors in the report.
        unlabelled : iterable, optional
            Texts without labels, to which a classifier with an encoder adapts.
        inner_nodes : bool, optional
            Whether the inner nodes of `hierarchy` are classes too. By default they are
            with an encoder and no examples.

        Returns
        -------
        PathReport
            The scores on held-out texts.
        """

    def evaluate_file(self, path: spiraltorch.typing.AnyPath, text: str | int | Sequence[str | int] | None = None, label: str | int | Sequence[str | int] | None = None, *, suspects: int = 20, header: bool = True, guard_formulas: bool = True) -> PathReport:
        """
        Compares predictions with the labels of a table, as `evaluate` does.

        Parameters
        ----------
        path : str or path
            The table.
        text, label : str or list of str, optional
            The table's columns; by default those used in training.
        header : bool, default True
            Whether the table has a header. If not, give columns by position, from 0.
        guard_formulas : bool, default True
            As in `Hierarchy.read`.
        suspects : int, default 20
            The maximum number of suspected label errors in the report.
        """

    def fit_file(self, path: spiraltorch.typing.AnyPath, text: str | int | Sequence[str | int] | None = None, label: str | int | Sequence[str | int] | None = None, *, features: str | int | Sequence[str | int] | None = None, weight: str | None = None, delimiter: str | None = None, encoding: str | None = None, part: str | None = None, hierarchy: Hierarchy | None = None, update: bool = False, checkpoint: spiraltorch.typing.AnyPath | None = None, checkpoint_seconds: float = 30.0, suspects: int = 20, unlabelled: Iterable[str | int | None | Sequence[str | int | None]] | None = None, inner_nodes: bool | None = None, header: bool = True, guard_formulas: bool = True) -> PathReport:
        """
        Trains on a table, which may be sorted and larger than memory.

        Beyond 64 MiB, the texts are shuffled through a temporary file in TMPDIR.

        Parameters
        ----------
        path : str or path
            A table, or a file in fastText's format, which needs no column names.
        text : str or list of str
            The columns of text.
        label : str or list of str
            The column of paths, or one column for each level. With `multilabel`, each
            column holds labels, or two or more columns of 0 and 1 (true and false, yes
            and no) are an indicator matrix. With any other value in the first 1,000 rows
            their cells are labels, with a warning; in a later row it is an error.
        features : str or list of str, optional
            Columns of numbers or of lists of numbers. 'e*' selects columns by prefix.
        weight : str, optional
            The column of sample weights. An update takes the former one, if the table has it.
        delimiter, encoding, part : str, optional
            As in `Hierarchy.read`; detected by default.
        header : bool, default True
            Whether the table has a header. If not, give columns by position, from 0.
        guard_formulas : bool, default True
            As in `Hierarchy.read`.
        hierarchy, update, checkpoint, checkpoint_seconds, suspects, unlabelled, inner_nodes
            As in `fit`.

        Returns
        -------
        PathReport
            The scores on held-out texts.
        """

    def predict(self, text: str | Sequence[str | None] | Mapping[str, Any], *, threshold: float | None = None, features: spiraltorch.typing.TensorLike | None = None) -> PathAnswer:
        """
        Predicts the path of the most likely class.

        Parameters
        ----------
        text : str, sequence or dict
            One text, or a row with one for each column.
        threshold : float, optional
            The path stops before the first level with a lower confidence.
        features : array, optional
            The text's row of numbers, if the training had them.

        Returns
        -------
        PathAnswer
            `path`, `confidences` for each level, `confidence`, and `complete`, which is
            false if the threshold shortened the path.
        """

    def predict_many(self, texts: Iterable[str | int | None | Sequence[str | int | None]], *, threshold: float | None = None, features: spiraltorch.typing.TensorLike | None = None) -> PathAnswers:
        """
        Predicts the path of each text, on all threads.

        Parameters
        ----------
        texts : iterable
            Strings, or rows with one for each column of text. The columns of a data frame
            are matched by name.
        threshold : float, optional
            The path stops before the first level with a lower confidence.
        features : array, optional
            A row of numbers for each text, if the training had them.

        Returns
        -------
        PathAnswers
            A sequence of the results of `predict`, with `to_pandas()`.
        """

    def top(self, text: str | Sequence[str | None] | Mapping[str, Any], k: int = 5, *, features: spiraltorch.typing.TensorLike | None = None) -> list[PathAnswer]:
        """
        The `k` most likely classes of `text`, the best first. `features` is as in
        `predict`.
        """

    def predict_labels(self, texts: Iterable[str | int | None | Sequence[str | int | None]], *, threshold: float | None = None, features: spiraltorch.typing.TensorLike | None = None) -> list[list[PathAnswer]]:
        """
        Predicts the labels of each text, with a multi-label classifier.

        Parameters
        ----------
        texts : iterable
            Strings, or rows with one for each column of text. The columns of a data frame
            are matched by name.
        threshold : float, optional
            The minimum confidence of a label; by default the model's.
        features : array, optional
            A row of numbers for each text, if the training had them.

        Returns
        -------
        list of list of PathAnswer
            At most 32 classes for each text. None is an ancestor of another.
        """

    def predict_proba(self, texts: Iterable[str | int | None | Sequence[str | int | None]], *, features: spiraltorch.typing.TensorLike | None = None) -> Tensor:
        """
        The confidence of each of `classes`, with a row for each of `texts`. `features` is
        as in `predict_many`.
        """

    def why(self, text: str | Sequence[str | None] | Mapping[str, Any], *, features: spiraltorch.typing.TensorLike | None = None) -> list[tuple[str, float]]:
        """
        The most influential words of `text`, the strongest first, each with the
        confidence that the predicted class loses without it. `features` is as in
        `predict`.
        """

    def evaluate(self, texts: Iterable[str | int | None | Sequence[str | int | None]], labels: Iterable[Any], *, features: spiraltorch.typing.TensorLike | None = None, suspects: int = 20) -> PathReport:
        """
        Compares predictions with labels.

        Parameters
        ----------
        texts : iterable
            Strings, or rows with one for each column of text. The columns of a data frame
            are matched by name.
        labels : iterable
            As in `fit`. A label that is not a known class counts as an error.
        features : array, optional
            A row of numbers for each text, if the training had them.
        suspects : int, default 20
            The maximum number of suspected label errors in the report.

        Returns
        -------
        PathReport
            The scores.
        """

    def label_file(self, path: spiraltorch.typing.AnyPath, out: spiraltorch.typing.AnyPath, *, threshold: float | None = None, top: int = 0, why: int = 0, guard_formulas: bool = True, text: str | int | Sequence[str | int] | None = None, features: str | int | Sequence[str | int] | None = None, delimiter: str | None = None, encoding: str | None = None, part: str | None = None, lines: bool = False, header: bool = True) -> int:
        """
        Copies a table row by row, and appends the predictions.

        The new columns are path and confidence, and level_1, level_1_confidence and so
        on. If one of the names exists, they get the prefix 'new_'.

        Parameters
        ----------
        path : str or path
            The table.
        out : str or path
            The CSV, TSV, Parquet or Feather file to write. The last two are built in
            memory, and keep the column types of such an input.
        threshold : float, optional
            The path stops before the first level with a lower confidence.
        top : int, default 0
            The number of most likely classes, in choice_1, choice_1_confidence and so on.
        why : int, default 0
            The number of most influential words, in the column why.
        guard_formulas : bool, default True
            As in `Hierarchy.read` and `Hierarchy.write`.
        text, features : str or list of str, optional
            The columns to read; by default those of the training.
        delimiter, encoding, part : str, optional
            As in `Hierarchy.read`; detected by default.
        header : bool, default True
            Whether the table has a header. If not, give columns by position, from 0.
        lines : bool, default False
            Whether the file has one text on each line, and no header.

        Returns
        -------
        int
            The number of rows.
        """

    def save(self, path: spiraltorch.typing.AnyPath) -> None:
        """
        Writes the model to `path` as safetensors. Predictions are identical after
        loading.
        """

    @staticmethod
    def load(path: spiraltorch.typing.AnyPath, *, mmap: bool = False, encoder: SentenceEncoder | spiraltorch.typing.AnyPath | bool | None | None = None) -> PathClassifier:
        """
        Reads what `save` wrote.

        Parameters
        ----------
        path : str or path
            The file.
        mmap : bool, default False
            Whether to memory-map it, so that processes share the vectors. It may then be
            replaced (`save`, `mv`), but overwriting it in place (`cp`) can crash the
            process.
        encoder : SentenceEncoder, optional
            Replaces the recorded encoder, for example on another device. A different
            model is refused.
        """

    def __getstate__(self) -> bytes: ...

    def __setstate__(self, arg: bytes, /) -> None: ...

    def __copy__(self) -> PathClassifier: ...

    def __deepcopy__(self, memo: dict[int, Any]) -> PathClassifier: ...

class Server:
    """
    Serves a hierarchy over HTTP from background threads, as `spiraltorch serve` does.

    It runs inside a `with` block, or between `start` and `stop`.

    Parameters
    ----------
    *files : str or path
        A hierarchy or a saved index, an embedding and a classifier, or some of them,
        in any order.
    host : str, default '127.0.0.1'
        The address. One that is not loopback needs `token` or `no_auth`.
    port : int, default 8000
        0 selects any free port.
    token : str, optional
        What clients must send as a bearer token or as their password.
    no_auth : bool, default False
        Whether to serve other machines without a token.
    allow_origins, allow_hosts : list of str
        Further values of the headers Origin and Host that are accepted.
    encoder : SentenceEncoder, optional
        Makes search and suggestions use the meaning of names.
    max_body : int, default 1048576
        The maximum size of a request's body, in bytes.
    max_batch : int, default 1000
        The maximum number of texts or queries in a batch.
    max_connections : int, default 256
        The maximum number of concurrent connections.
    timeout : float, default 10
        The seconds in which a client must send its request.
    reload_interval : float, default 1
        The seconds between two checks for changed files.
    access_log : bool, default False
        Whether to log each request, without its query and body.
    """

    def __init__(self, *files: spiraltorch.typing.AnyPath, host: str = '127.0.0.1', port: int = 8000, token: str | None = None, no_auth: bool = False, allow_origins: Sequence[str] = (), allow_hosts: Sequence[str] = (), encoder: SentenceEncoder | None = None, max_body: int = 1048576, max_batch: int = 1000, max_connections: int = 256, timeout: float = 10.0, reload_interval: float = 1.0, access_log: bool = False) -> None: ...

    def start(self) -> None:
        """Starts listening in the background, and returns."""

    def stop(self) -> None:
        """Stops listening, and returns when the requests in flight are answered."""

    def reload(self) -> None:
        """
        Loads the files again now. If that raises, the former model is still served.
        """

    def summary(self) -> str:
        """A one-line summary of the served hierarchy."""

    @property
    def port(self) -> int:
        """The port that it listens on."""

    @property
    def url(self) -> str:
        """The server's URL, such as 'http://127.0.0.1:8000'."""

    def __enter__(self) -> Server: ...

    def __exit__(self, *args: object) -> None: ...

    def __repr__(self) -> str: ...

def run_command(arguments: list[spiraltorch.typing.AnyPath], own_process: bool = False) -> int:
    """
    Runs a command line of the program spiraltorch, and returns its exit code.

    Parameters
    ----------
    arguments : list of str
        The words after the program's name.
    own_process : bool, default False
        Whether Ctrl-C may end the process.
    """
