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

from spiraltorch._copies import _copy_table_model as __copy__
import spiraltorch._device_name
from spiraltorch._element import TrackedNumber
from spiraltorch._shape import ShapeAttribute
import spiraltorch.hierarchy
import spiraltorch.semantic
import spiraltorch.torch
import spiraltorch.typing
from spiraltorch.typing import HasForward, Key, P, Selection, T_co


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
    """A device is absent, lost or not the operands' own."""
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
    Within `with`, `report` hears every `every` seconds how far this thread's long call is, as a CallProgress. What it raises ends the call.

        with ProgressScope(lambda p: print(p.call, p.done, p.total)):
            embedding.evaluate(tree)
    """

    def __init__(self, report: Callable[[CallProgress], Any], every: float = 0.1) -> None: ...

    def __enter__(self) -> ProgressScope:
        """Watches the calls of this thread."""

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
    A two-dimensional, row-major float32 matrix; each row is a point.

    >>> Tensor(1, 2, [0.5, 0.25]) + 1
    Tensor([[1.5, 1.25]])
    """

    @overload
    def __init__(self, rows: int, cols: int, data: spiraltorch.typing.Numbers | None = None, *, requires_grad: bool = False, device: str | None = None) -> None:
        """
        Zeros, or rows·cols numbers in row-major order from a sequence or buffer (copied).
        """

    @overload
    def __init__(self, data: spiraltorch.typing.ArrayLike, *, copy: bool | None = None, requires_grad: bool = False, device: str | None = None) -> None:
        """An array or a list of rows, as from_array has it."""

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

    def tolist(self) -> list[list[float]]:
        """List of rows."""

    def item(self) -> float:
        """The element of a (1, 1) tensor."""

    def __float__(self) -> float: ...

    def __int__(self) -> int: ...

    def __bool__(self) -> bool: ...

    def __iter__(self) -> Iterator[Tensor]: ...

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

    def transpose(self) -> Tensor:
        """The transposed tensor."""

    @property
    def T(self) -> Tensor:
        """The transposed tensor."""

    def reshape(self, rows: int, cols: int) -> Tensor:
        """Same elements in another shape; -1 for one side infers it."""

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
        """Matrix product."""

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

    def softmax(self) -> Tensor:
        """Softmax over each row."""

    def log_softmax(self) -> Tensor:
        """Logarithm of the softmax of each row."""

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

    def __matmul__(self, other: Tensor, /) -> Tensor: ...

    def __rmatmul__(self, other: Tensor, /) -> Tensor: ...

    def __lt__(self, other: Tensor | float, /) -> Mask: ...

    def __le__(self, other: Tensor | float, /) -> Mask: ...

    def __gt__(self, other: Tensor | float, /) -> Mask: ...

    def __ge__(self, other: Tensor | float, /) -> Mask: ...

    def __pow__(self, exponent: Tensor | float) -> Tensor: ...

    def add_scaled_inplace(self, other: spiraltorch.typing.TensorLike, scale: float) -> None:
        """self += scale·other."""

    def add_row_inplace(self, bias: spiraltorch.typing.Numbers) -> None:
        """Every row += bias, a (1, cols) tensor or a sequence."""

    def copy_(self, other: spiraltorch.typing.TensorLike) -> None:
        """Copies the elements of another tensor."""

    def fill_(self, value: float) -> None:
        """One value everywhere, in place."""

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
    def sum(self, axis: int | None = None, *, dim: int | None = None) -> Tensor:
        """Sum over all, over rows (axis 0) or columns (axis 1)."""

    @overload
    def sum(self, axis: Any | None = None, *, out: Any | None, **options: Any) -> Any:
        """The overload that NumPy's function of the same name calls."""

    @overload
    def mean(self, axis: int | None = None, *, dim: int | None = None) -> Tensor:
        """Mean over all, over rows (axis 0) or columns (axis 1)."""

    @overload
    def mean(self, axis: Any | None = None, *, out: Any | None, **options: Any) -> Any:
        """The overload that NumPy's function of the same name calls."""

    @overload
    def max(self, axis: int | None = None, *, dim: int | None = None) -> Tensor:
        """Largest element, NaN if there is one."""

    @overload
    def max(self, axis: Any | None = None, *, out: Any | None, **options: Any) -> Any:
        """The overload that NumPy's function of the same name calls."""

    @overload
    def min(self, axis: int | None = None, *, dim: int | None = None) -> Tensor:
        """Smallest element, NaN if there is one."""

    @overload
    def min(self, axis: Any | None = None, *, out: Any | None, **options: Any) -> Any:
        """The overload that NumPy's function of the same name calls."""

    def norm(self, axis: int | None = None, *, dim: int | None = None) -> Tensor:
        """Euclidean norm over all, over rows or columns."""

    @overload
    def var(self, axis: int | None = None, *, ddof: float = 0.0, dim: int | None = None) -> Tensor:
        """
        Variance over all, over rows (axis 0) or columns (axis 1): of n elements the squares' sum is divided by n - ddof. PyTorch's is that with ddof=1.
        """

    @overload
    def var(self, axis: Any | None = None, *, out: Any | None, **options: Any) -> Any:
        """The overload that NumPy's function of the same name calls."""

    @overload
    def std(self, axis: int | None = None, *, ddof: float = 0.0, dim: int | None = None) -> Tensor:
        """The standard deviation: the square root of var."""

    @overload
    def std(self, axis: Any | None = None, *, out: Any | None, **options: Any) -> Any:
        """The overload that NumPy's function of the same name calls."""

    @overload
    def argmax(self, axis: int | None = None, *, dim: int | None = None) -> IndexTensor:
        """
        The position of the largest element: its flattened index, its row in each column (axis 0) or its column in each row (axis 1). Of equal ones the first.
        """

    @overload
    def argmax(self, axis: Any | None = None, *, out: Any | None, **options: Any) -> Any:
        """The overload that NumPy's function of the same name calls."""

    @overload
    def argmin(self, axis: int | None = None, *, dim: int | None = None) -> IndexTensor:
        """The position of the smallest element; see argmax."""

    @overload
    def argmin(self, axis: Any | None = None, *, out: Any | None, **options: Any) -> Any:
        """The overload that NumPy's function of the same name calls."""

    def eq(self, other: spiraltorch.typing.TensorLike | float) -> Mask:
        """Where elements are equal. == checks whether two names are one tensor."""

    def ne(self, other: spiraltorch.typing.TensorLike | float) -> Mask:
        """Where elements differ."""

    @overload
    def __getitem__(self, key: tuple[int, int]) -> TrackedNumber: ...

    @overload
    def __getitem__(self, key: Key | tuple[Key, Selection] | tuple[Selection, int]) -> Tensor: ...

    def __setitem__(self, key: spiraltorch.typing.Key | tuple[spiraltorch.typing.Key, spiraltorch.typing.Key], value: spiraltorch.typing.ArrayLike) -> None: ...

    def index_select(self, rows: spiraltorch.typing.Indices) -> Tensor:
        """
        The rows that an IndexTensor, (1, m) or (m, 1), or an array or list of integers names.
        """

    def index_add(self, rows: spiraltorch.typing.Indices, source: spiraltorch.typing.TensorLike) -> Tensor:
        """
        A copy with row i of source added to row rows[i], for every i ascending.
        """

    def __dlpack__(self, **options: Any) -> Any: ...

    def __dlpack_device__(self) -> tuple[int, int]: ...

    @property
    def __array_interface__(self) -> dict[str, Any]: ...

    @property
    def dtype(self) -> spiraltorch.typing.Float32Type:
        """float32, as NumPy has it."""

    @property
    def rows(self) -> int:
        """Number of rows."""

    @property
    def cols(self) -> int:
        """Number of columns."""

    @ShapeAttribute
    def shape(self) -> tuple[int, int]:
        """(rows, cols), also as shape()."""

    def __len__(self) -> int: ...

    def __repr__(self) -> str: ...

    @property
    def ndim(self) -> int:
        """Two."""

    def numpy(self) -> spiraltorch.typing.Float32Array:
        """
        A NumPy array that shares the memory, read-only if the tensor is tracked; a copy if it is on a GPU.
        """

    def __array__(self, dtype: Any = None, copy: Any = None) -> spiraltorch.typing.Float32Array: ...

    def save(self, path: spiraltorch.typing.AnyPath) -> None:
        """
        Writes a safetensors file that holds the elements as 'tensor', replaced whole or not at all.
        """

    @staticmethod
    def load(path: spiraltorch.typing.AnyPath) -> Tensor:
        """
        The tensor of such a file, or of any that holds one matrix; other number types are rounded to float32.
        """

    def __getstate__(self) -> tuple[int, int, bytes, bool]: ...

    def __setstate__(self, arg: tuple[int, int, bytes, bool], /) -> None: ...

    def __copy__(self) -> Tensor: ...

    def __deepcopy__(self, memo: dict[int, Any]) -> Tensor: ...

class Mask:
    """
    A two-dimensional matrix of truth values: what a comparison of tensors finds.

    >>> x = Tensor(1, 3, [1.0, -2.0, 3.0])
    >>> x[x > 0].tolist()
    [[1.0, 3.0]]
    """

    @property
    def dtype(self) -> spiraltorch.typing.BoolType:
        """The NumPy dtype bool."""

    @overload
    def any(self) -> bool:
        """Whether one is true."""

    @overload
    def any(self, axis: Any | None = None, *, out: Any | None, **options: Any) -> Any:
        """The overload that NumPy's function of the same name calls."""

    @overload
    def all(self) -> bool:
        """Whether all are true."""

    @overload
    def all(self, axis: Any | None = None, *, out: Any | None, **options: Any) -> Any:
        """The overload that NumPy's function of the same name calls."""

    @overload
    def sum(self) -> int:
        """How many are true."""

    @overload
    def sum(self, axis: Any | None = None, *, out: Any | None, **options: Any) -> Any:
        """The overload that NumPy's function of the same name calls."""

    def count(self) -> int:
        """How many are true."""

    def tolist(self) -> list[list[bool]]:
        """List of rows."""

    @property
    def rows(self) -> int:
        """Number of rows."""

    @property
    def cols(self) -> int:
        """Number of columns."""

    @ShapeAttribute
    def shape(self) -> tuple[int, int]:
        """(rows, cols), also as shape()."""

    def __len__(self) -> int: ...

    def __repr__(self) -> str: ...

    @property
    def ndim(self) -> int:
        """Two."""

    def numpy(self) -> spiraltorch.typing.BoolArray:
        """The mask as a read-only NumPy array."""

    def __array__(self, dtype: Any = None, copy: Any = None) -> spiraltorch.typing.BoolArray: ...

    def to_tensor(self) -> Tensor:
        """1 for true and 0 for false."""

    def __getitem__(self, key: tuple[int, int]) -> bool: ...

    def __iter__(self) -> Iterator[list[bool]]: ...

    def __getstate__(self) -> tuple[int, int, bytes]: ...

    def __setstate__(self, arg: tuple[int, int, bytes], /) -> None: ...

    def __copy__(self) -> Mask: ...

    def __deepcopy__(self, memo: dict[int, Any]) -> Mask: ...

    def __bool__(self) -> bool: ...

    def __int__(self) -> int: ...

    def __float__(self) -> float: ...

    def __invert__(self) -> Mask: ...

    def __and__(self, other: Mask, /) -> Mask: ...

    def __or__(self, other: Mask, /) -> Mask: ...

    def __xor__(self, other: Mask, /) -> Mask: ...

def where(mask: Mask | spiraltorch.typing.ListLike[bool], a: spiraltorch.typing.TensorLike | float, b: spiraltorch.typing.TensorLike | float) -> Tensor:
    """
    a where the mask is true, else b, with their gradients. A one-dimensional mask selects rows.
    """

class ComplexTensor:
    """A two-dimensional, row-major complex64 matrix; not differentiable."""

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
        """Number of rows."""

    @property
    def cols(self) -> int:
        """Number of columns."""

    @ShapeAttribute
    def shape(self) -> tuple[int, int]:
        """(rows, cols), also as shape()."""

    def __len__(self) -> int: ...

    def __repr__(self) -> str: ...

    @property
    def ndim(self) -> int:
        """Two."""

    def numpy(self) -> spiraltorch.typing.ComplexArray:
        """
        A NumPy array that shares the memory; a copy if the tensor is on a GPU.
        """

    def __array__(self, dtype: Any = None, copy: Any = None) -> spiraltorch.typing.ComplexArray: ...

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
        """Exponential map at the origin: tanh(√κ‖v‖)/(√κ‖v‖)·v."""

    def logmap0(self, y: spiraltorch.typing.TensorLike) -> Tensor:
        """Its inverse."""

    def expmap(self, x: spiraltorch.typing.TensorLike, v: spiraltorch.typing.TensorLike) -> Tensor:
        """Exponential map at x."""

    def logmap(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike) -> Tensor:
        """The tangent vector at x whose exponential is y."""

    def geodesic(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike, t: spiraltorch.typing.TensorLike | float) -> Tensor:
        """The point at t of the geodesic from x (0) to y (1)."""

    def dist(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike, squared: bool = False) -> Tensor:
        """(r, 1) geodesic distances."""

    def dist_matrix(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike | None = None) -> Tensor:
        """(r, s) distances of all pairs of rows; without y of x to itself."""

    def parallel_transport(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike, v: spiraltorch.typing.TensorLike) -> Tensor:
        """v carried along the geodesic from x to y."""

    def egrad2rgrad(self, x: spiraltorch.typing.TensorLike, g: spiraltorch.typing.TensorLike) -> Tensor:
        """Riemannian gradient of a Euclidean differential."""

    def mobius_scalar(self, t: spiraltorch.typing.TensorLike | float, x: spiraltorch.typing.TensorLike) -> Tensor:
        """t ⊗ x; t a number or an (r, 1) tensor."""

    def gyromidpoint(self, x: spiraltorch.typing.TensorLike, weights: spiraltorch.typing.Numbers | None = None) -> Tensor:
        """(1, c) normalised Lorentz centroid."""

    def frechet_mean(self, x: spiraltorch.typing.TensorLike, weights: spiraltorch.typing.Numbers | None = None, tol: float = 1e-09, max_iter: int = 1000) -> Tensor:
        """(1, c) minimiser of the weighted squared distances."""

    def project(self, x: spiraltorch.typing.TensorLike) -> Tensor:
        """x, or its radial projection to the boundary."""

    def mobius_add(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike) -> Tensor:
        """x ⊕ y."""

    def mobius_matvec(self, m: spiraltorch.typing.TensorLike, x: spiraltorch.typing.TensorLike) -> Tensor:
        """exp_0(log_0(x)·m), m of shape (c, q)."""

    def gyration(self, a: spiraltorch.typing.TensorLike, b: spiraltorch.typing.TensorLike, v: spiraltorch.typing.TensorLike) -> Tensor:
        """The rotation gyr[a, b]v."""

    def product_dist(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike) -> float:
        """Distance in the product of balls, one a row, as a number in double."""

    def conformal_factor(self, x: spiraltorch.typing.TensorLike) -> Tensor:
        """(r, 1): 2/(1 - κ‖x‖²)."""

    def to_lorentz(self, x: spiraltorch.typing.TensorLike) -> Tensor:
        """(r, c + 1) points of the hyperboloid, time first."""

    def group_means(self, x: spiraltorch.typing.TensorLike, groups: IndexTensor | spiraltorch.typing.Numbers, weights: spiraltorch.typing.Numbers | None = None, tol: float = 1e-09, max_iter: int = 1000) -> Tensor:
        """
        (g, c): row k is the Fréchet mean of the rows whose group is k. groups has one number a row, from 0 to g - 1 with none left out.
        """

    def view(self, points: spiraltorch.typing.TensorLike, path: spiraltorch.typing.AnyPath, names: Sequence[str] | None = None, values: spiraltorch.typing.Numbers | None = None, line: bool = False, size: float = 640.0) -> None:
        """
        Draws the first two coordinates of points in the unit disc, as an SVG file. Names and values (colours) are one a row; line joins the rows by geodesics. A name that would cover another one or a point is left out; resting the pointer on a point shows every name.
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
        (r, 1): the logarithm of the density at each row, by the ball's own volume.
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
        """Exponential map at the origin."""

    def logmap0(self, y: spiraltorch.typing.TensorLike) -> Tensor:
        """Its inverse."""

    def expmap(self, x: spiraltorch.typing.TensorLike, v: spiraltorch.typing.TensorLike) -> Tensor:
        """Exponential map at x."""

    def logmap(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike) -> Tensor:
        """The tangent vector at x whose exponential is y."""

    def geodesic(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike, t: spiraltorch.typing.TensorLike | float) -> Tensor:
        """The point at t of the geodesic from x (0) to y (1)."""

    def dist(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike, squared: bool = False) -> Tensor:
        """(r, 1) geodesic distances."""

    def dist_matrix(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike | None = None) -> Tensor:
        """(r, s) distances of all pairs of rows; without y of x to itself."""

    def parallel_transport(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike, v: spiraltorch.typing.TensorLike) -> Tensor:
        """v carried along the geodesic from x to y."""

    def egrad2rgrad(self, x: spiraltorch.typing.TensorLike, g: spiraltorch.typing.TensorLike) -> Tensor:
        """Riemannian gradient of a Euclidean differential."""

    def mobius_scalar(self, t: spiraltorch.typing.TensorLike | float, x: spiraltorch.typing.TensorLike) -> Tensor:
        """t ⊗ x of the ball's points; t a number or an (r, 1) tensor."""

    def gyromidpoint(self, x: spiraltorch.typing.TensorLike, weights: spiraltorch.typing.Numbers | None = None) -> Tensor:
        """(1, c + 1) normalised centroid."""

    def frechet_mean(self, x: spiraltorch.typing.TensorLike, weights: spiraltorch.typing.Numbers | None = None, tol: float = 1e-09, max_iter: int = 1000) -> Tensor:
        """(1, c + 1) minimiser of the weighted squared distances."""

    def project(self, x: spiraltorch.typing.TensorLike) -> Tensor:
        """X with its time recomputed; beyond radius 40/√κ scaled back."""

    def lift(self, t: spiraltorch.typing.TensorLike) -> Tensor:
        """A column of zeros before t."""

    def drop(self, t: spiraltorch.typing.TensorLike) -> Tensor:
        """t without its time column."""

    def from_poincare(self, p: spiraltorch.typing.TensorLike) -> Tensor:
        """Points of the ball, as points of the hyperboloid."""

    def to_poincare(self, x: spiraltorch.typing.TensorLike) -> Tensor:
        """Its inverse."""

    def from_poincare_tangent(self, p: spiraltorch.typing.TensorLike, w: spiraltorch.typing.TensorLike) -> Tensor:
        """Tangent vectors w at points p of the ball, carried to the hyperboloid."""

    def to_poincare_tangent(self, x: spiraltorch.typing.TensorLike, v: spiraltorch.typing.TensorLike) -> Tensor:
        """Tangent vectors v at x, carried to the ball."""

    def mobius_add(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike) -> Tensor:
        """x ⊕ y of the ball's points."""

    def mobius_matvec(self, m: spiraltorch.typing.TensorLike, x: spiraltorch.typing.TensorLike) -> Tensor:
        """exp_0(log_0(x)·m) of the ball's points, m of shape (c, q)."""

    def gyration(self, a: spiraltorch.typing.TensorLike, b: spiraltorch.typing.TensorLike, v: spiraltorch.typing.TensorLike) -> Tensor:
        """The rotation gyr[a, b]v of the ball's points."""

    def conformal_factor(self, x: spiraltorch.typing.TensorLike) -> Tensor:
        """(r, 1): 1 + √κx₀, that of the ball's point."""

class OpenTopos:
    """A numeric guard: bounds on values, sizes and depth."""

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
        """The same on a copy."""

    def __repr__(self) -> str: ...

class TensorBiome:
    """A weighted list of equally shaped tensors."""

    def __init__(self, topos: OpenTopos, points: bool = False) -> None: ...

    def svg(self) -> str:
        """
        An SVG image of the first two columns of each tensor and of the canopy.
        """

    def view(self, path: spiraltorch.typing.AnyPath) -> None:
        """Writes the image of svg() to a file."""

    def absorb(self, label: str, tensor: spiraltorch.typing.TensorLike) -> None:
        """Absorbs with weight 1."""

    def absorb_weighted(self, label: str, tensor: spiraltorch.typing.TensorLike, weight: float) -> None:
        """Stores the guard's rewrite of the tensor under a label."""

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
    Text to a point of Z-space by the Fourier transform of its code points: a spectrum, good at a text's record width and rhythm. NgramEncoder goes by the words.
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
    Text to a point of Z-space by its groups of 2 to 4 letters: texts that share words, or are spelt alike, are close together. With texts, rare groups count more.

    >>> NgramEncoder(256).encode_rows(['Coffee Makers', 'cofee maker']).shape()
    (2, 256)
    """

    def __init__(self, dim: int, curvature: float = -1.0, texts: Sequence[str] | None = None) -> None: ...

    def encode(self, text: str) -> Tensor:
        """The text as a Euclidean row of norm 1: (1, dim)."""

    def __getstate__(self) -> tuple[int, float, int, list[tuple[int, int]]]: ...

    def __setstate__(self, arg: tuple[int, float, int, Sequence[tuple[int, int]]], /) -> None: ...

class BarycenterIntermediate:
    """
    A stage between the weighted mean (interpolation 0) and the barycenter (1).
    """

    @property
    def interpolation(self) -> float: ...

    @property
    def density(self) -> Tensor: ...

    @property
    def kl_energy(self) -> float: ...

    @property
    def entropy(self) -> float: ...

    @property
    def objective(self) -> float: ...

    def as_tuple(self) -> tuple[float, Tensor, float, float, float]:
        """(interpolation, density, kl_energy, entropy, objective)."""

    def __repr__(self) -> str: ...

class ZSpaceBarycenter:
    """The barycenter of densities and its energies."""

    @property
    def density(self) -> Tensor: ...

    @property
    def kl_energy(self) -> float: ...

    @property
    def entropy(self) -> float: ...

    @property
    def coupling_energy(self) -> float: ...

    @property
    def objective(self) -> float: ...

    @property
    def effective_weight(self) -> float: ...

    @property
    def weights(self) -> list[float]:
        """Of the densities, after reweighting."""

    def intermediates(self) -> list[BarycenterIntermediate]:
        """Five stages with objectives that do not increase."""

    def as_dict(self) -> dict[str, Any]:
        """Everything by name."""

    def view(self, path: spiraltorch.typing.AnyPath, colors: spiraltorch.typing.TensorLike | None = None) -> None:
        """
        Draws the stages into an SVG file: curves, heat maps, or with colors bars of them.
        """

    def __repr__(self) -> str: ...

def z_space_barycenter(densities: Sequence[spiraltorch.typing.TensorLike], weights: spiraltorch.typing.Numbers | None = None, entropy_weight: float = 0.0, beta_j: float = 0.0, coupling: spiraltorch.typing.TensorLike | None = None, mode: str = 'geometric', positions: spiraltorch.typing.TensorLike | None = None, reweight: bool = False) -> dict[str, Any]:
    """
    Barycenter of densities, as a dict: mode 'geometric' mixes, 'transport' moves them. With reweight, a density counts less the more it disagrees with those coupled to it.
    """

class Hypergrad:
    """
    Accumulates Euclidean differentials and steps inside the Poincaré ball.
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
    def shape(self) -> tuple[int, int]:
        """(rows, cols), also as shape()."""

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

    def accumulate_wave(self, tensor: spiraltorch.typing.TensorLike) -> None:
        """Adds a Euclidean differential."""

    def accumulate_complex_wave(self, wave: ComplexTensor) -> None:
        """The same with a complex wave (r, c) on a tape (r, 2c)."""

    def accumulate_pair(self, prediction: spiraltorch.typing.TensorLike, target: spiraltorch.typing.TensorLike) -> None:
        """Adds prediction - target, the gradient of half their squared distance."""

    def accumulate_barycenter_path(self, intermediates: Sequence[BarycenterIntermediate]) -> None:
        """
        Makes apply move the weights towards the barycenter, by way of its stages.
        """

    def absorb_text(self, encoder: TextEncoder, text: str) -> None:
        """Adds the text's point: apply then moves away from it."""

    def approach_text(self, encoder: TextEncoder, text: str) -> None:
        """Makes apply move the weights towards the text's point."""

    def apply(self, weights: spiraltorch.typing.TensorLike) -> None:
        """Riemannian gradient step of the weights in place; empties the buffer."""

    def __repr__(self) -> str: ...

class DifferentialResonance:
    """
    The values of a trace, along one path: the flow is the path, the functor the model, then the barycenter's energies and the tower of levels. contributions() attributes the model's output to its inputs.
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
        """(r, c), tower: mean of its levels."""

    def infinity_energy(self) -> Tensor:
        """(1, L), tower: |curvature| times squared norm of each level."""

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
        """(n, L): the same from each level of the tower."""

    def contributions(self) -> Tensor:
        """(r, c): each input's contribution to the change in the output."""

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

    def view(self, path: spiraltorch.typing.AnyPath, shape: tuple[int, int] | None = None, names: Sequence[str] | None = None, title: str | None = None, row: int = 0) -> None:
        """
        Draws the contributions and the output along the path as an SVG file: a heat map if the seed's row is an image of this shape, else bars with the columns' names.
        """

    def as_dict(self) -> dict[str, Tensor]:
        """All that there are, by name."""

    def __repr__(self) -> str: ...

class SpiralDifferentialTrace:
    """
    Evaluates a model along a path, to attribute its output at the seed to the inputs (integrated gradients). Setters return the trace.
    """

    def deform(self, generator: spiraltorch.typing.TensorLike, direction: spiraltorch.typing.TensorLike) -> SpiralDifferentialTrace:
        """Appends a geodesic step along generator∘direction."""

    @overload
    def via(self, kernel: spiraltorch.typing.TensorLike, source: spiraltorch.typing.TensorLike | None = None, output: int | None = None) -> SpiralDifferentialTrace:
        """Appends a linear map; source replaces the seed as its operand."""

    @overload
    def via(self, module: Module | Callable[[Tensor], Tensor], output: int | None = None) -> SpiralDifferentialTrace:
        """
        Appends a module or a function of a tensor. output is the column of the output to explain, by default the largest for the seed. Call eval() first if there is dropout.
        """

    def compared_with(self, reference: spiraltorch.typing.TensorLike) -> SpiralDifferentialTrace:
        """
        Where the path starts: a typical input, of the seed's shape or one row for all.
        """

    def across(self, topos: OpenTopos) -> SpiralDifferentialTrace:
        """The guard of this trace."""

    def with_barycenter(self, barycenter: ZSpaceBarycenter) -> SpiralDifferentialTrace:
        """Installs a solved barycenter."""

    def with_barycenter_from(self, weights: spiraltorch.typing.Numbers, densities: Sequence[spiraltorch.typing.TensorLike]) -> SpiralDifferentialTrace:
        """Solves one with the session's settings."""

    def with_barycenter_with(self, weights: spiraltorch.typing.Numbers, densities: Sequence[spiraltorch.typing.TensorLike], coupling: spiraltorch.typing.TensorLike | None = None) -> SpiralDifferentialTrace:
        """The same with this coupling, or none."""

    def with_infinity(self, levels: Sequence[spiraltorch.typing.TensorLike], curvatures: spiraltorch.typing.Numbers | None = None) -> SpiralDifferentialTrace:
        """The tower: tensors of the seed's shape and a curvature for each."""

    def resonate(self) -> DifferentialResonance:
        """Evaluates the trace along its path."""

    def resonate_with_hypergrad(self, hypergrad: Hypergrad) -> DifferentialResonance:
        """The same, and the barycenter's path onto the tape."""

    @property
    def sot_plan(self) -> SoT3DPlan | None:
        """The attached spiral plan, or None."""

    def __repr__(self) -> str: ...

class Launch:
    """One launch of a plan."""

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

class RankPlan:
    """
    How a selection will run: a read-only mapping with the keys kind, rows, cols, k and choice, and more as attributes.

        >>> plan("topk", 8, 65536, 1024)["choice"]["workgroup"] > 0
        True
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
    Plans a selection: kind topk, midk or bottomk; sizes 0 to 2**32-1. An absent device is planned from its template, simulated.
    """

def plan_topk(rows: int, cols: int, k: int, device: str | None = None) -> RankPlan:
    """plan("topk", ...)."""

class IndexTensor:
    """
    A two-dimensional, row-major matrix of integers: rows to select, edges, or the columns that top-k selection found.
    """

    def __init__(self, data: Tensor | spiraltorch.typing.RowNumbers, *, device: str | None = None) -> None:
        """
        Copies an integer array, a list, a list of rows, or a Tensor of whole numbers. One axis becomes one row.
        """

    def to_tensor(self) -> Tensor:
        """The indices as a Tensor; at most 2^24."""

    @property
    def device(self) -> str:
        """Where the elements live."""

    @property
    def dtype(self) -> str:
        """int32 or int64."""

    def data(self) -> list[int]:
        """Flat row-major list."""

    def tolist(self) -> list[list[int]]:
        """List of rows."""

    def item(self) -> int:
        """The element of a (1, 1) tensor."""

    def __int__(self) -> int: ...

    def __index__(self) -> int: ...

    def __float__(self) -> float: ...

    def __iter__(self) -> Iterator[list[int]]: ...

    @overload
    def __getitem__(self, key: tuple[int, int]) -> int: ...

    @overload
    def __getitem__(self, key: int | slice | tuple[int | slice, slice] | tuple[slice, int]) -> IndexTensor: ...

    def to(self, device: str) -> IndexTensor:
        """The same tensor on a device."""

    def __dlpack__(self, **options: Any) -> Any: ...

    def __dlpack_device__(self) -> tuple[int, int]: ...

    @property
    def __array_interface__(self) -> dict[str, Any]: ...

    @property
    def rows(self) -> int:
        """Number of rows."""

    @property
    def cols(self) -> int:
        """Number of columns."""

    @ShapeAttribute
    def shape(self) -> tuple[int, int]:
        """(rows, cols), also as shape()."""

    def __len__(self) -> int: ...

    def __repr__(self) -> str: ...

    @property
    def ndim(self) -> int:
        """Two."""

    def numpy(self) -> spiraltorch.typing.IntArray:
        """
        A read-only NumPy array that shares the memory; a copy if the tensor is on a GPU.
        """

    def __array__(self, dtype: Any = None, copy: Any = None) -> spiraltorch.typing.IntArray: ...

    def __jax_array__(self) -> Any: ...

    def __getstate__(self) -> tuple[int, int, list[int], bool]: ...

    def __setstate__(self, arg: tuple[int, int, Sequence[int], bool], /) -> None: ...

class RankResult(tuple[Tensor, IndexTensor]):
    """
    Unpacks as (values, indices), each of shape (rows, k). Slots that no element fills hold NaN and index -1.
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

def topk(tensor: spiraltorch.typing.TensorLike, k: int, *, device: str | None = None, sorted: bool = True, nan: str = 'last', plan: RankPlan | None = None) -> RankResult:
    """
    The k largest elements of each row, largest first, equal ones lowest column first.

    >>> values, indices = topk(Tensor(1, 3, [1.0, 3.0, 2.0]), 2)
    >>> indices.tolist()
    [[1, 2]]
    """

def midk(tensor: spiraltorch.typing.TensorLike, k: int, *, device: str | None = None, sorted: bool = True, nan: str = 'last', plan: RankPlan | None = None) -> RankResult:
    """
    The k central elements of each row in ascending order: of m elements, ranks (m - k)//2 and on. k = 1 is the (lower) median.
    """

def bottomk(tensor: spiraltorch.typing.TensorLike, k: int, *, device: str | None = None, sorted: bool = True, nan: str = 'last', plan: RankPlan | None = None) -> RankResult:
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
        The adjacency matrix of an (m, 2) array or list of node numbers. Without nodes, the largest number is the last node. A repeated edge counts once, or with the sum of its weights. A directed edge (i, j) sets only the entry (i, j). normalize is 'row' or 'symmetric', and follows the self-loops.
        """

    @staticmethod
    def from_hierarchy(hierarchy: Hierarchy, *, directed: bool = False, self_loops: bool = False, normalize: str | None = None) -> SparseMatrix:
        """
        The adjacency matrix of the weighted edges (child, parent), in the order of its nodes.
        """

    @staticmethod
    def from_coo(rows: spiraltorch.typing.Indices, cols: spiraltorch.typing.Indices, values: spiraltorch.typing.TensorLike, shape: tuple[int, int]) -> SparseMatrix:
        """
        From the row, column and value of each entry; values at one position are summed.
        """

    @staticmethod
    def from_csr(indptr: spiraltorch.typing.Indices, indices: spiraltorch.typing.Indices, values: spiraltorch.typing.TensorLike, shape: tuple[int, int]) -> SparseMatrix:
        """From the three arrays of the compressed sparse row format."""

    @staticmethod
    def from_scipy(matrix: Any) -> SparseMatrix:
        """A copy of a SciPy sparse matrix or array."""

    def matmul(self, x: spiraltorch.typing.TensorLike) -> Tensor:
        """
        The product with a dense tensor, differentiable by it and by the values.
        """

    def __matmul__(self, x: spiraltorch.typing.TensorLike) -> Tensor: ...

    def __rmatmul__(self, x: spiraltorch.typing.TensorLike) -> Tensor: ...

    def with_values(self, values: spiraltorch.typing.TensorLike) -> SparseMatrix:
        """
        The same positions with other (nnz, 1) values, such as attention scores.
        """

    def with_self_loops(self) -> SparseMatrix:
        """The matrix with a 1 at each place of the diagonal that has no entry."""

    def normalize(self, kind: str = 'symmetric') -> SparseMatrix:
        """
        Divides by the row sums ('row'), or by the roots of the row and column sums ('symmetric').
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
        (count, 2) positions without an entry, drawn uniformly with replacement, and never from the diagonal of a square matrix. Without a seed it uses the process-wide generator.
        """

    @property
    def rows(self) -> int:
        """Number of rows."""

    @property
    def cols(self) -> int:
        """Number of columns."""

    @ShapeAttribute
    def shape(self) -> tuple[int, int]:
        """(rows, cols), also as shape()."""

    @property
    def nnz(self) -> int:
        """Number of stored entries."""

    @property
    def device(self) -> str:
        """Where the matrix lives."""

    def values(self) -> Tensor:
        """The (nnz, 1) values, sorted by row and then by column."""

    def row_indices(self) -> IndexTensor:
        """The (1, nnz) row of each entry."""

    def col_indices(self) -> IndexTensor:
        """The (1, nnz) column of each entry."""

    def __repr__(self) -> str: ...

    def to(self, device: str) -> SparseMatrix:
        """The matrix itself if it is there already, else a copy on the device."""

    def to_dense(self) -> Tensor:
        """The matrix as a Tensor."""

    def to_scipy(self) -> Any:
        """A copy as a scipy.sparse.csr_array."""

    def __getstate__(self) -> tuple[IndexTensor, IndexTensor, Tensor, tuple[int, int]]: ...

    def __setstate__(self, arg: tuple[IndexTensor, IndexTensor, spiraltorch.typing.TensorLike, tuple[int, int]], /) -> None: ...

class Euclidean:
    """Euclidean space, as a parameter's manifold."""

    def __init__(self) -> None: ...

    def __repr__(self) -> str: ...

    def __eq__(self, other: object, /) -> bool: ...

    def __hash__(self) -> int: ...

class Parameter(Tensor):
    """A leaf tensor that knows its manifold and may have a tape."""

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

    def __deepcopy__(self, memo: dict[int, Any]) -> Parameter: ...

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

class Module:
    """
    A differentiable map with parameters. A class derived from it calls super().__init__() first and defines forward; attributes that are parameters or modules register themselves.
    """

    def __init__(self) -> None: ...

    def forward(self, *args: Any, **kwargs: Any) -> Tensor:
        """The map."""

    def __call__(self: HasForward[P, T_co], *args: P.args, **kwargs: P.kwargs) -> T_co: ...

    def train(self, mode: bool = True) -> Self:
        """Sets the mode here and below; returns the module."""

    def eval(self) -> Self:
        """train(False)."""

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
        """Copies of the parameters and buffers by name."""

    def load_state_dict(self, state: Mapping[str, spiraltorch.typing.TensorLike], strict: bool = True, *, prefix: str = '') -> LoadReport:
        """
        Copies values in by name, after all checks; strict wants exactly the own names. Returns the names left out.
        """

    def save(self, path: spiraltorch.typing.AnyPath) -> None:
        """Writes parameters, buffers and metadata as safetensors, atomically."""

    def load(self, path: spiraltorch.typing.AnyPath, strict: bool = True, cast: bool = False, *, prefix: str = '') -> LoadReport:
        """
        Reads safetensors with matching names, or a checkpoint's module, after all checks; cast rounds other float types. Returns the names left out.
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

class Linear(Module):
    """Y = XW + b; W is input_dim × output_dim."""

    def __init__(self, input_dim: int, output_dim: int, name: str = 'linear', *, bias: bool = True, init: str = 'kaiming', gain: float = 1.0) -> None: ...

    @property
    def weight(self) -> Parameter: ...

    @property
    def bias(self) -> Parameter | None: ...

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class Sequential(Module):
    """Layers one after the other."""

    def __init__(self, layers: Iterable[Module] | Module = (), *more: Module) -> None: ...

    def forward(self, input: spiraltorch.typing.TensorLike, lengths: Iterable[int] | int | None = None) -> Tensor:
        """
        The output. For sequence layers, lengths lists the sequences' numbers of rows, or is one number for all.
        """

    def append(self, layer: Module) -> None:
        """Adds a layer at the end."""

    def __len__(self) -> int: ...

    def __bool__(self) -> bool: ...

    @overload
    def __getitem__(self, key: int) -> Module: ...

    @overload
    def __getitem__(self, key: slice) -> Sequential: ...

    def __setitem__(self, key: int, layer: Module) -> None: ...

    def __iter__(self) -> Iterator[Module]: ...

class ModuleList(Module):
    """
    Modules in a list, so that the module that owns it trains and saves them.
    """

    def __init__(self, modules: Iterable[Module] | Module = (), *more: Module) -> None: ...

    def append(self, module: Module) -> None:
        """Adds a layer at the end."""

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

class Tanh(Module):
    """Elementwise hyperbolic tangent."""

    def __init__(self) -> None: ...

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class Sigmoid(Module):
    """1/(1 + exp(-x))."""

    def __init__(self) -> None: ...

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class Softmax(Module):
    """Softmax over each row."""

    def __init__(self) -> None: ...

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class Gelu(Module):
    """x·Φ(x); approximate='tanh' for its usual approximation."""

    def __init__(self, approximate: str = 'none') -> None: ...

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class Dropout(Module):
    """Drops elements with probability p in training."""

    def __init__(self, p: float = 0.5) -> None: ...

    @property
    def p(self) -> float: ...

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class LayerNorm(Module):
    """Rows to mean 0 and variance 1, then times weight plus bias."""

    def __init__(self, dim: int, eps: float = 1e-05, name: str = 'layer_norm', *, affine: bool = True) -> None: ...

    @property
    def weight(self) -> Parameter | None: ...

    @property
    def bias(self) -> Parameter | None: ...

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class Embedding(Module):
    """Rows of a table by number."""

    def __init__(self, count: int, dim: int, name: str = 'embedding') -> None: ...

    def forward(self, input: Tensor | spiraltorch.typing.RowNumbers) -> Tensor:
        """
        Rows by number, from a Tensor of integers, an IndexTensor or a sequence; the vectors of a row's L indices are concatenated.
        """

    @property
    def weight(self) -> Parameter: ...

class PoincareEmbedding(Module):
    """Points of the ball by number."""

    def __init__(self, count: int, dim: int, curvature: float = -1.0, init_radius: float = 0.001, name: str = 'poincare_embedding', rim: float = 0.99999) -> None: ...

    @staticmethod
    def from_pretrained(points: spiraltorch.typing.TensorLike, curvature: float = -1.0, name: str = 'poincare_embedding', rim: float = 0.99999) -> PoincareEmbedding:
        """A table of these points, a copy; `rim` as of PoincareBall."""

    def forward(self, input: Tensor | spiraltorch.typing.RowNumbers) -> Tensor:
        """
        Rows by number, from a Tensor of integers, an IndexTensor or a sequence; the vectors of a row's L indices are concatenated.
        """

    def distance(self, i: int, j: int) -> float:
        """Between the points i and j."""

    def ball(self) -> PoincareBall:
        """The ball that contains the points."""

    def curvature(self) -> float:
        """That of the ball."""

    @property
    def weight(self) -> Parameter: ...

class PoincareLinear(Module):
    """(W ⊗ x) ⊕ b in the ball."""

    def __init__(self, input_dim: int, output_dim: int, curvature: float = -1.0, name: str = 'poincare_linear', *, bias: bool = True, gain: float = 1.0, rim: float = 0.99999) -> None: ...

    def curvature(self) -> float:
        """That of the ball."""

    @property
    def weight(self) -> Parameter: ...

    @property
    def bias(self) -> Parameter | None: ...

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class PoincareMLR(Module):
    """Logits from signed distances to hyperplanes of the ball."""

    def __init__(self, dim: int, classes: int, curvature: float = -1.0, name: str = 'poincare_mlr', *, gain: float = 1.0, rim: float = 0.99999) -> None: ...

    def curvature(self) -> float:
        """That of the ball."""

    @property
    def weight(self) -> Parameter: ...

    @property
    def offset(self) -> Parameter: ...

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class LearnableBall(Module):
    """
    A Poincaré ball whose curvature is trained. Its operations are PoincareBall's, with gradients by the curvature too; called as a layer it is expmap0.

    from_unit(layer(to_unit(x))) runs a layer of curvature -1 in this ball.
    """

    def __init__(self, curvature: float = -1.0, name: str = 'ball', *, rim: float = 0.99999) -> None: ...

    @property
    def log_curvature(self) -> Parameter:
        """The parameter p of the curvature -exp(p)."""

    def curvature(self) -> Tensor:
        """The current curvature, as a (1, 1) tensor with a gradient."""

    def radius(self) -> Tensor:
        """1/√κ, as a (1, 1) tensor with a gradient."""

    def frozen(self) -> PoincareBall:
        """The manifold of the current curvature, as a constant."""

    def to_unit(self, x: spiraltorch.typing.TensorLike) -> Tensor:
        """Points, tangent vectors or distances in the manifold of curvature -1."""

    def from_unit(self, x: spiraltorch.typing.TensorLike) -> Tensor:
        """The inverse of to_unit."""

    def rim(self) -> float:
        """The largest √κ‖x‖ of a point."""

    def expmap0(self, v: spiraltorch.typing.TensorLike) -> Tensor:
        """Exponential map at the origin: tanh(√κ‖v‖)/(√κ‖v‖)·v."""

    def logmap0(self, y: spiraltorch.typing.TensorLike) -> Tensor:
        """Its inverse."""

    def expmap(self, x: spiraltorch.typing.TensorLike, v: spiraltorch.typing.TensorLike) -> Tensor:
        """Exponential map at x."""

    def logmap(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike) -> Tensor:
        """The tangent vector at x whose exponential is y."""

    def geodesic(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike, t: spiraltorch.typing.TensorLike | float) -> Tensor:
        """The point at t of the geodesic from x (0) to y (1)."""

    def dist(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike, squared: bool = False) -> Tensor:
        """(r, 1) geodesic distances."""

    def dist_matrix(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike | None = None) -> Tensor:
        """(r, s) distances of all pairs of rows; without y of x to itself."""

    def parallel_transport(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike, v: spiraltorch.typing.TensorLike) -> Tensor:
        """v carried along the geodesic from x to y."""

    def egrad2rgrad(self, x: spiraltorch.typing.TensorLike, g: spiraltorch.typing.TensorLike) -> Tensor:
        """Riemannian gradient of a Euclidean differential."""

    def mobius_scalar(self, t: spiraltorch.typing.TensorLike | float, x: spiraltorch.typing.TensorLike) -> Tensor:
        """t ⊗ x; t a number or an (r, 1) tensor."""

    def gyromidpoint(self, x: spiraltorch.typing.TensorLike, weights: spiraltorch.typing.Numbers | None = None) -> Tensor:
        """(1, c) normalised Lorentz centroid."""

    def frechet_mean(self, x: spiraltorch.typing.TensorLike, weights: spiraltorch.typing.Numbers | None = None, tol: float = 1e-09, max_iter: int = 1000) -> Tensor:
        """(1, c) minimiser of the weighted squared distances."""

    def project(self, x: spiraltorch.typing.TensorLike) -> Tensor:
        """x, or its radial projection to the boundary."""

    def mobius_add(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike) -> Tensor:
        """x ⊕ y."""

    def mobius_matvec(self, m: spiraltorch.typing.TensorLike, x: spiraltorch.typing.TensorLike) -> Tensor:
        """exp_0(log_0(x)·m), m of shape (c, q)."""

    def gyration(self, a: spiraltorch.typing.TensorLike, b: spiraltorch.typing.TensorLike, v: spiraltorch.typing.TensorLike) -> Tensor:
        """The rotation gyr[a, b]v."""

    def product_dist(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike) -> float:
        """Distance in the product of balls, one a row, as a number in double."""

    def conformal_factor(self, x: spiraltorch.typing.TensorLike) -> Tensor:
        """(r, 1): 2/(1 - κ‖x‖²)."""

    def to_lorentz(self, x: spiraltorch.typing.TensorLike) -> Tensor:
        """(r, c + 1) points of the hyperboloid, time first."""

    def group_means(self, x: spiraltorch.typing.TensorLike, groups: IndexTensor | spiraltorch.typing.Numbers, weights: spiraltorch.typing.Numbers | None = None, tol: float = 1e-09, max_iter: int = 1000) -> Tensor:
        """
        (g, c): row k is the Fréchet mean of the rows whose group is k. groups has one number a row, from 0 to g - 1 with none left out.
        """

    def view(self, points: spiraltorch.typing.TensorLike, path: spiraltorch.typing.AnyPath, names: Sequence[str] | None = None, values: spiraltorch.typing.Numbers | None = None, line: bool = False, size: float = 640.0) -> None:
        """
        Draws the first two coordinates of points in the unit disc, as an SVG file. Names and values (colours) are one a row; line joins the rows by geodesics. A name that would cover another one or a point is left out; resting the pointer on a point shows every name.
        """

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class PoincareFC(Module):
    """
    The fully connected layer of Hyperbolic Neural Networks++: a point by its distances from hyperplanes, which are PoincareMLR's logits.
    """

    def __init__(self, input_dim: int, output_dim: int, curvature: float = -1.0, name: str = 'poincare_fc', *, gain: float = 1.0, rim: float = 0.99999) -> None: ...

    def curvature(self) -> float:
        """That of the ball."""

    @property
    def weight(self) -> Parameter: ...

    @property
    def offset(self) -> Parameter: ...

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class PoincareBatchNorm(Module):
    """
    Batch normalisation in the ball: the batch's Fréchet mean goes to the bias, its variance to the weight's square. In evaluation the running statistics are used.
    """

    def __init__(self, dim: int, curvature: float = -1.0, name: str = 'poincare_batch_norm', *, eps: float = 1e-05, momentum: float = 0.1, rim: float = 0.99999) -> None: ...

    def curvature(self) -> float:
        """That of the ball."""

    @property
    def weight(self) -> Parameter: ...

    @property
    def bias(self) -> Parameter: ...

    @property
    def running_mean(self) -> Tensor: ...

    @property
    def running_variance(self) -> Tensor: ...

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

def attention(q: spiraltorch.typing.TensorLike, k: spiraltorch.typing.TensorLike, v: spiraltorch.typing.TensorLike, *, heads: int = 1, lengths: Iterable[int] | int | None = None, causal: bool = False) -> Tensor:
    """
    softmax(q·kᵀ/√d)·v within each sequence and head, of (tokens, D) tensors. lengths lists the sequences' numbers of rows, or is one number for all. By default they are those of a surrounding nn.Packed, or else all rows are one sequence.
    """

class MultiheadAttention(Module):
    """Self-attention between an input and an output projection."""

    def __init__(self, dim: int, heads: int, *, causal: bool = False) -> None: ...

    def forward(self, input: spiraltorch.typing.TensorLike, lengths: Iterable[int] | int | None = None) -> Tensor:
        """
        The output. For sequence layers, lengths lists the sequences' numbers of rows, or is one number for all.
        """

class TransformerBlock(Module):
    """
    Self-attention and a feed-forward network of 4·dim units by default, each with a residual connection and a LayerNorm, as in PyTorch's TransformerEncoderLayer.
    """

    def __init__(self, dim: int, heads: int, dim_feedforward: int | None = None, *, dropout: float = 0.0, activation: str = 'relu', layer_norm_eps: float = 1e-05, norm_first: bool = False, causal: bool = False) -> None: ...

    def forward(self, input: spiraltorch.typing.TensorLike, lengths: Iterable[int] | int | None = None) -> Tensor:
        """
        The output. For sequence layers, lengths lists the sequences' numbers of rows, or is one number for all.
        """

class Residual(Module):
    """x + module(x)."""

    def __init__(self, module: Module) -> None: ...

    def forward(self, input: spiraltorch.typing.TensorLike, lengths: Iterable[int] | int | None = None) -> Tensor:
        """
        The output. For sequence layers, lengths lists the sequences' numbers of rows, or is one number for all.
        """

    @property
    def module(self) -> Module: ...

class Packed(Module):
    """
    Runs a module on the tokens of a batch, one row per token, and gives the lengths to the sequence layers in it. Each input row is a sequence of tokens of token_dim columns, or with seq_len a token. Tokens equal to padding are left out.
    """

    def __init__(self, module: Module, *, token_dim: int = 1, seq_len: int | None = None, padding: float | None = None) -> None: ...

    @property
    def module(self) -> Module: ...

    @property
    def token_dim(self) -> int: ...

    @property
    def seq_len(self) -> int | None: ...

    @property
    def padding(self) -> float | None: ...

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class LearnedPositions(Module):
    """Adds a trained vector for each position in a sequence."""

    def __init__(self, max_len: int, dim: int, name: str = 'positions') -> None: ...

    def forward(self, input: spiraltorch.typing.TensorLike, lengths: Iterable[int] | int | None = None) -> Tensor:
        """
        The output. For sequence layers, lengths lists the sequences' numbers of rows, or is one number for all.
        """

    @property
    def weight(self) -> Parameter: ...

class SinusoidalPositions(Module):
    """Adds sines and cosines of each position in a sequence."""

    def __init__(self, max_len: int, dim: int) -> None: ...

    def forward(self, input: spiraltorch.typing.TensorLike, lengths: Iterable[int] | int | None = None) -> Tensor:
        """
        The output. For sequence layers, lengths lists the sequences' numbers of rows, or is one number for all.
        """

class MeanPooling(Module):
    """The mean of each sequence's tokens."""

    def __init__(self) -> None: ...

    def forward(self, input: spiraltorch.typing.TensorLike, lengths: Iterable[int] | int | None = None) -> Tensor:
        """
        The output. For sequence layers, lengths lists the sequences' numbers of rows, or is one number for all.
        """

class FirstTokenPooling(Module):
    """Each sequence's first token."""

    def __init__(self) -> None: ...

    def forward(self, input: spiraltorch.typing.TensorLike, lengths: Iterable[int] | int | None = None) -> Tensor:
        """
        The output. For sequence layers, lengths lists the sequences' numbers of rows, or is one number for all.
        """

class Loss:
    """A differentiable number that is to be made small."""

    def forward(self, prediction: spiraltorch.typing.TensorLike, target: spiraltorch.typing.TensorLike) -> Tensor:
        """The (1, 1) loss."""

    def __call__(self, prediction: spiraltorch.typing.TensorLike, target: spiraltorch.typing.TensorLike) -> Tensor: ...

    def backward(self, prediction: spiraltorch.typing.TensorLike, target: spiraltorch.typing.TensorLike) -> Tensor:
        """The derivative by the prediction."""

    def weighted(self, prediction: spiraltorch.typing.TensorLike, target: spiraltorch.typing.TensorLike, weight: spiraltorch.typing.TensorLike) -> tuple[Tensor, Tensor]:
        """
        The loss where row i counts weight i, a column, and its derivative by the prediction.
        """

    def __repr__(self) -> str: ...

def doubtful(module: Module, loss: Loss) -> str:
    """
    A reason why a module and a loss will hardly train together; empty if there is none.
    """

class MeanSquaredError(Loss):
    """Mean of (prediction - target)²."""

    def __init__(self) -> None: ...

class CrossEntropy(Loss):
    """
    Of softmax(prediction) and a column of class numbers, or rows of probabilities. Rows of the class ignore_index are left out.
    """

    def __init__(self, class_weights: Sequence[float] | None = None, label_smoothing: float = 0.0, ignore_index: int | None = None) -> None: ...

class MeanAbsoluteError(Loss):
    """Mean of |prediction - target|."""

    def __init__(self) -> None: ...

class Huber(Loss):
    """Half the square up to delta, then a line: outliers pull less."""

    def __init__(self, delta: float = 1.0) -> None: ...

class BinaryCrossEntropy(Loss):
    """
    Of sigmoid(prediction) and labels in [0, 1]: the prediction is a logit.
    """

    def __init__(self) -> None: ...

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
    A hyperboloid whose curvature is trained. Its operations are Lorentz's, with gradients by the curvature too; called as a layer it is expmap0(lift(x)).

    from_unit(layer(to_unit(x))) runs a layer of curvature -1 on this hyperboloid.
    """

    def __init__(self, curvature: float = -1.0, name: str = 'lorentz') -> None: ...

    @property
    def log_curvature(self) -> Parameter:
        """The parameter p of the curvature -exp(p)."""

    def curvature(self) -> Tensor:
        """The current curvature, as a (1, 1) tensor with a gradient."""

    def radius(self) -> Tensor:
        """1/√κ, as a (1, 1) tensor with a gradient."""

    def frozen(self) -> Lorentz:
        """The manifold of the current curvature, as a constant."""

    def to_unit(self, x: spiraltorch.typing.TensorLike) -> Tensor:
        """Points, tangent vectors or distances in the manifold of curvature -1."""

    def from_unit(self, x: spiraltorch.typing.TensorLike) -> Tensor:
        """The inverse of to_unit."""

    def expmap0(self, v: spiraltorch.typing.TensorLike) -> Tensor:
        """Exponential map at the origin."""

    def logmap0(self, y: spiraltorch.typing.TensorLike) -> Tensor:
        """Its inverse."""

    def expmap(self, x: spiraltorch.typing.TensorLike, v: spiraltorch.typing.TensorLike) -> Tensor:
        """Exponential map at x."""

    def logmap(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike) -> Tensor:
        """The tangent vector at x whose exponential is y."""

    def geodesic(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike, t: spiraltorch.typing.TensorLike | float) -> Tensor:
        """The point at t of the geodesic from x (0) to y (1)."""

    def dist(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike, squared: bool = False) -> Tensor:
        """(r, 1) geodesic distances."""

    def dist_matrix(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike | None = None) -> Tensor:
        """(r, s) distances of all pairs of rows; without y of x to itself."""

    def parallel_transport(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike, v: spiraltorch.typing.TensorLike) -> Tensor:
        """v carried along the geodesic from x to y."""

    def egrad2rgrad(self, x: spiraltorch.typing.TensorLike, g: spiraltorch.typing.TensorLike) -> Tensor:
        """Riemannian gradient of a Euclidean differential."""

    def mobius_scalar(self, t: spiraltorch.typing.TensorLike | float, x: spiraltorch.typing.TensorLike) -> Tensor:
        """t ⊗ x of the ball's points; t a number or an (r, 1) tensor."""

    def gyromidpoint(self, x: spiraltorch.typing.TensorLike, weights: spiraltorch.typing.Numbers | None = None) -> Tensor:
        """(1, c + 1) normalised centroid."""

    def frechet_mean(self, x: spiraltorch.typing.TensorLike, weights: spiraltorch.typing.Numbers | None = None, tol: float = 1e-09, max_iter: int = 1000) -> Tensor:
        """(1, c + 1) minimiser of the weighted squared distances."""

    def project(self, x: spiraltorch.typing.TensorLike) -> Tensor:
        """X with its time recomputed; beyond radius 40/√κ scaled back."""

    def lift(self, t: spiraltorch.typing.TensorLike) -> Tensor:
        """A column of zeros before t."""

    def drop(self, t: spiraltorch.typing.TensorLike) -> Tensor:
        """t without its time column."""

    def from_poincare(self, p: spiraltorch.typing.TensorLike) -> Tensor:
        """Points of the ball, as points of the hyperboloid."""

    def to_poincare(self, x: spiraltorch.typing.TensorLike) -> Tensor:
        """Its inverse."""

    def from_poincare_tangent(self, p: spiraltorch.typing.TensorLike, w: spiraltorch.typing.TensorLike) -> Tensor:
        """Tangent vectors w at points p of the ball, carried to the hyperboloid."""

    def to_poincare_tangent(self, x: spiraltorch.typing.TensorLike, v: spiraltorch.typing.TensorLike) -> Tensor:
        """Tangent vectors v at x, carried to the ball."""

    def mobius_add(self, x: spiraltorch.typing.TensorLike, y: spiraltorch.typing.TensorLike) -> Tensor:
        """x ⊕ y of the ball's points."""

    def mobius_matvec(self, m: spiraltorch.typing.TensorLike, x: spiraltorch.typing.TensorLike) -> Tensor:
        """exp_0(log_0(x)·m) of the ball's points, m of shape (c, q)."""

    def gyration(self, a: spiraltorch.typing.TensorLike, b: spiraltorch.typing.TensorLike, v: spiraltorch.typing.TensorLike) -> Tensor:
        """The rotation gyr[a, b]v of the ball's points."""

    def conformal_factor(self, x: spiraltorch.typing.TensorLike) -> Tensor:
        """(r, 1): 1 + √κx₀, that of the ball's point."""

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class LorentzLinear(Module):
    """
    The point of the hyperboloid whose spatial coordinates are xW + b. Sizes count spatial coordinates, so points have one more column.
    """

    def __init__(self, input_dim: int, output_dim: int, curvature: float = -1.0, name: str = 'lorentz_linear', *, bias: bool = True, gain: float = 1.0) -> None: ...

    def curvature(self) -> float:
        """The curvature of the hyperboloid."""

    @property
    def weight(self) -> Parameter: ...

    @property
    def bias(self) -> Parameter | None: ...

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class LorentzMLR(Module):
    """
    Logits from signed distances to hyperplanes of the hyperboloid. dim counts spatial coordinates.
    """

    def __init__(self, dim: int, classes: int, curvature: float = -1.0, name: str = 'lorentz_mlr', *, gain: float = 1.0) -> None: ...

    def curvature(self) -> float:
        """The curvature of the hyperboloid."""

    @property
    def weight(self) -> Parameter: ...

    @property
    def offset(self) -> Parameter: ...

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class GraphConv(Module):
    """The graph convolution A·X·W + b (Kipf and Welling 2017)."""

    def __init__(self, input_dim: int, output_dim: int, name: str = 'graph_conv', *, bias: bool = True) -> None: ...

    def forward(self, input: spiraltorch.typing.TensorLike, adjacency: SparseMatrix) -> Tensor:
        """
        One row per node. Row i of the adjacency matrix lists the nodes that node i aggregates; add self-loops and normalise it when you build it.
        """

    @property
    def weight(self) -> Parameter: ...

    @property
    def bias(self) -> Parameter | None: ...

class GraphAttention(Module):
    """
    Graph attention (Veličković et al. 2018). Each head computes output_dim/heads of the columns, and dropout drops attention weights. The values of the adjacency matrix are ignored.
    """

    def __init__(self, input_dim: int, output_dim: int, name: str = 'graph_attention', *, bias: bool = True, heads: int = 1, negative_slope: float = 0.2, dropout: float = 0.0) -> None: ...

    def forward(self, input: spiraltorch.typing.TensorLike, adjacency: SparseMatrix) -> Tensor:
        """
        One row per node. Row i of the adjacency matrix lists the nodes that node i aggregates; add self-loops and normalise it when you build it.
        """

    @property
    def weight(self) -> Parameter: ...

    @property
    def bias(self) -> Parameter | None: ...

class HyperbolicGraphConv(Module):
    """
    The hyperbolic graph convolution (HGCN, Chami et al. 2019): a linear map in the ball, aggregation in the tangent space at the origin, and a ReLU.
    """

    def __init__(self, input_dim: int, output_dim: int, ball: PoincareBall | LearnableBall | None = None, name: str = 'hyperbolic_graph_conv', *, output_ball: PoincareBall | LearnableBall | None = None, bias: bool = True, relu: bool = True, euclidean_input: bool = False, dropout: float = 0.0) -> None:
        """
        ball and output_ball are a PoincareBall or a LearnableBall. With euclidean_input, the input holds features and not points. dropout drops weights (DropConnect).
        """

    def forward(self, input: spiraltorch.typing.TensorLike, adjacency: SparseMatrix) -> Tensor:
        """
        One row per node. Row i of the adjacency matrix lists the nodes that node i aggregates; add self-loops and normalise it when you build it.
        """

    @property
    def weight(self) -> Parameter: ...

    @property
    def bias(self) -> Parameter | None: ...

    @property
    def ball(self) -> PoincareBall | LearnableBall:
        """The ball of the input."""

    @property
    def output_ball(self) -> PoincareBall | LearnableBall:
        """The ball of the result."""

class HyperbolicGraphAttention(Module):
    """
    Hyperbolic graph attention (Chami et al. 2019): a linear map in the ball, attention in each node's own tangent space, and a ReLU. The values of the adjacency matrix are ignored.
    """

    def __init__(self, input_dim: int, output_dim: int, ball: PoincareBall | LearnableBall | None = None, name: str = 'hyperbolic_graph_attention', *, output_ball: PoincareBall | LearnableBall | None = None, bias: bool = True, relu: bool = True, euclidean_input: bool = False, dropout: float = 0.0) -> None:
        """
        ball and output_ball are a PoincareBall or a LearnableBall. With euclidean_input, the input holds features and not points. dropout drops weights (DropConnect).
        """

    def forward(self, input: spiraltorch.typing.TensorLike, adjacency: SparseMatrix) -> Tensor:
        """
        One row per node. Row i of the adjacency matrix lists the nodes that node i aggregates; add self-loops and normalise it when you build it.
        """

    @property
    def weight(self) -> Parameter: ...

    @property
    def bias(self) -> Parameter | None: ...

    @property
    def ball(self) -> PoincareBall | LearnableBall:
        """The ball of the input."""

    @property
    def output_ball(self) -> PoincareBall | LearnableBall:
        """The ball of the result."""

class EntailmentConeLoss(Loss):
    """
    The margin loss of entailment cones (Ganea et al. 2018). Each row holds a parent's point and then its child's; the target is 1 for a true pair and 0 for a negative one.
    """

    def __init__(self, curvature: float = -1.0, *, aperture: float = 0.1, margin: float = 1.0, rim: float = 0.99999) -> None: ...

def entailment_energy(parent: spiraltorch.typing.TensorLike, child: spiraltorch.typing.TensorLike, ball: PoincareBall | None = None, aperture: float = 0.1) -> Tensor:
    """
    (r, 1): the angle by which each child lies outside its parent's cone, and 0 inside it.
    """

def sampled_products(queries: spiraltorch.typing.TensorLike, table: spiraltorch.typing.TensorLike, rows: spiraltorch.typing.RowNumbers | Tensor) -> tuple[Tensor, Tensor]:
    """
    Inner products of each query with its own k rows of a table, and those rows' squared norms.

    On the CPU no row is copied, and the gradient goes straight into the table's rows.

    Parameters
    ----------
    queries : Tensor of shape (n, c)
    table : Tensor of shape (N, c)
    rows : integers of shape (n, k)
        The numbers of each query's rows. They may repeat.

    Returns
    -------
    dots : Tensor of shape (n, k)
        ``queries[i] · table[rows[i, j]]``.
    squared_norms : Tensor of shape (n, k)
        ``table[rows[i, j]] · table[rows[i, j]]``.

    Raises
    ------
    OutOfRange
        If a number is no row of the table.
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
        The numbers of each query's rows. They may repeat.
    manifold : PoincareBall, Lorentz or nn.Euclidean
        Where the queries and the rows lie.
    squared : bool, default=False
        Whether to return the squares.

    Returns
    -------
    Tensor of shape (n, k)

    Raises
    ------
    OutOfRange
        If a number is no row of the table.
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
        It is called without recording gradients.
    examples : integers of shape (n, m + 1)
        Each is a query and then its true row, such as (head, relation, tail).
    known : integers of shape (p, m + 1), default=None
        True examples, whose rows do not compete with the true row of the same query.
    batch_size : int, default=64
        The most queries in a call of `score`.

    Returns
    -------
    Tensor of shape (n, 1)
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

    def zero_grad(self) -> None:
        """Drops all gradients."""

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
        """Copies: step, learning_rates, slots (a dict a parameter), base_rates."""

    def load_state_dict(self, state: dict[str, Any]) -> None:
        """Checks everything, then writes."""

    def __repr__(self) -> str: ...

class SGD(Optimizer):
    """
    w <- w - lr·d with momentum; on the ball along geodesics (Bonnabel 2013).
    """

    def __init__(self, params: Iterable[Parameter | dict[str, Any]], lr: float = 0.01, momentum: float = 0.0, weight_decay: float = 0.0, nesterov: bool = False) -> None: ...

class Adam(Optimizer):
    """
    Steps by running means of each gradient and its square (Kingma & Ba 2015); on the ball Bécigneul & Ganea 2019.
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
    """One step of a spiral plan."""

    @property
    def index(self) -> int: ...

    @property
    def angle(self) -> float: ...

    @property
    def radius(self) -> float: ...

    @property
    def x(self) -> float: ...

    @property
    def y(self) -> float: ...

    @property
    def height(self) -> float: ...

    @property
    def z_track(self) -> float: ...

    @property
    def curvature(self) -> float: ...

    @property
    def macro_index(self) -> int: ...

    @property
    def macro_length(self) -> int: ...

    @property
    def macro_position(self) -> int: ...

    @property
    def macro_phase(self) -> float: ...

    @property
    def macro_reflection(self) -> bool: ...

    @property
    def meso_index(self) -> int: ...

    @property
    def meso_length(self) -> int: ...

    @property
    def meso_position(self) -> int: ...

    @property
    def meso_phase(self) -> float: ...

    @property
    def meso_reflection(self) -> bool: ...

    @property
    def micro_index(self) -> int: ...

    @property
    def micro_length(self) -> int: ...

    @property
    def micro_position(self) -> int: ...

    @property
    def micro_phase(self) -> float: ...

    @property
    def micro_reflection(self) -> bool: ...

    @property
    def meso_role(self) -> str: ...

    @property
    def micro_role(self) -> str: ...

    def position(self) -> tuple[float, float, float]:
        """(x, y, height)."""

    def as_dict(self) -> dict[str, Any]:
        """All values, the blocks' nested."""

class MacroSummary:
    """One macro block of a spiral plan."""

    @property
    def index(self) -> int: ...

    @property
    def start(self) -> int: ...

    @property
    def length(self) -> int: ...

    @property
    def ideal_length(self) -> int: ...

    @property
    def reflection_step(self) -> int: ...

    @property
    def height_gain(self) -> float: ...

    @property
    def mean_curvature(self) -> float: ...

    def as_dict(self) -> dict[str, Any]:
        """All values."""

class SoT3DPlan:
    """
    A spiral of golden-angle steps in nested blocks of Fibonacci, tribonacci and tetranacci lengths.
    """

    @property
    def total_steps(self) -> int: ...

    @property
    def base_radius(self) -> float: ...

    @property
    def radial_growth(self) -> float: ...

    @property
    def base_height(self) -> float: ...

    @property
    def meso_gain(self) -> float: ...

    @property
    def micro_gain(self) -> float: ...

    @property
    def spacing(self) -> str: ...

    def __len__(self) -> int: ...

    def __bool__(self) -> bool: ...

    def __repr__(self) -> str: ...

    def svg(self) -> str:
        """An SVG image of the spiral from above, and of its height by step."""

    def view(self, path: spiraltorch.typing.AnyPath) -> None:
        """Writes the image of svg() to a file."""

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
        """(n, 3): macro, meso and micro reflections as 0 and 1."""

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

    def view(self, path: spiraltorch.typing.AnyPath) -> None:
        """Writes the image of svg() to a file."""

class ZSpaceProjector(Module):
    """
    Rows of numbers, texts, spirals and biomes as points of the ball: guarded, clipped to the topos' saturation, mapped by the exponential map at the origin. Rows are multiplied by scale before the map; with inverse, forward maps points back.
    """

    def __init__(self, topos: OpenTopos, encoder: TextEncoder, scale: float = 1.0, inverse: bool = False) -> None: ...

    @property
    def scale(self) -> float: ...

    @property
    def inverse(self) -> bool: ...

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
    Samples in an order, in batches. Immutable: an adapter returns a new loader that shares the source.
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
        """Positions rank, rank + world, …; even: equally many for every rank."""

    def map(self, fn: Callable[[Tensor, Tensor], Sequence[Tensor]]) -> DataLoader:
        """
        Applies fn(input, target) -> (input, target) when a sample is drawn. A weight stays, unless fn returns one as third.
        """

    def batched(self, n: int, drop_last: bool = False) -> DataLoader:
        """Batches of n samples."""

    def prefetch(self, depth: int) -> DataLoader:
        """A thread makes at most depth + 1 batches ahead; 0: none."""

    def len(self) -> int:
        """Number of samples; TypeError for a source without a length."""

    def __len__(self) -> int: ...

    def num_batches(self) -> int | None:
        """Number of batches, None for a source without a length."""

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
        """How the rows of a table became these samples; None for other sources."""

def from_vec(samples: Iterable[Sequence[Tensor]]) -> DataLoader:
    """
    A loader over pairs (input, target) of tensors, or triples with a weight.
    """

def from_tensors(inputs: spiraltorch.typing.TensorLike, targets: spiraltorch.typing.TensorLike, *, weights: spiraltorch.typing.TensorLike | None = None) -> DataLoader:
    """
    A loader whose sample i is row i of each. weights, a column of numbers >= 0: how much each row counts in the loss.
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
    """Two memory-mapped .npy files; axes after the first are flattened."""

def from_text(texts: spiraltorch.typing.AnyPath | Iterable[str], encoder: TextEncoder, targets: Iterable[Tensor | float] | None = None, width: int | None = None) -> DataLoader:
    """
    Texts, or the lines of a file, encoded by encode_z_space; the target is the input unless given. The width is the encoder's own, else twice the longest text's.
    """

def from_arrow(source: spiraltorch.typing.SupportsArrowStream, inputs: spiraltorch.typing.Columns, targets: spiraltorch.typing.Columns) -> DataLoader:
    """
    Columns of any object with __arrow_c_stream__, by name or index: numbers, bool, fixed-size lists. A new stream each epoch, of unknown length.
    """

class EncodedColumn:
    """The input columns that one column of a table becomes."""

    @property
    def name(self) -> str: ...

    @property
    def kind(self) -> str: ...

    @property
    def first(self) -> int:
        """The index of its first input column."""

    @property
    def width(self) -> int: ...

    @property
    def categories(self) -> list[str]:
        """The categories of a categorical column, most frequent first."""

    @property
    def indices(self) -> bool:
        """
        One input column with the number of the category, from 1; 0: any other value.
        """

    def __repr__(self) -> str: ...

class EncodedTarget:
    """The target of a table: what is to be predicted."""

    @property
    def name(self) -> str: ...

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

class TableEncoding:
    """
    How the rows of a table become inputs and targets, with all that was fitted to its values: scales, categories, classes, points.
    """

    @property
    def width(self) -> int:
        """The number of input columns."""

    @property
    def columns(self) -> list[EncodedColumn]: ...

    def names(self) -> list[str]:
        """A name for each column of the input."""

    @property
    def target(self) -> EncodedTarget: ...

    @property
    def classes(self) -> list[str]:
        """Names of the classes."""

    def encode(self, rows: spiraltorch.typing.TableRows, *, encoding: str | None = None, decimal: str | None = None) -> Tensor:
        """
        New rows as an input: a path, a data frame, a dict of columns or a list of dicts, in any order of columns, the target left out or not. `encoding` and `decimal` describe the rows if they differ from the training data.
        """

    def with_decimal(self, mark: str) -> TableEncoding:
        """
        A copy that reads all numbers of new rows with this decimal mark, '.' or ','.
        """

    def agrees_with(self, other: TableEncoding) -> bool:
        """
        Whether both have the same input columns, scales, categories and classes.
        """

    def to_json(self) -> str:
        """The encoding as JSON."""

    @staticmethod
    def from_json(json: str) -> TableEncoding:
        """Reads what to_json wrote."""

    def __getstate__(self) -> str: ...

    def __setstate__(self, arg: str, /) -> None: ...

    def __repr__(self) -> str: ...

class TableColumn:
    """The detected type and statistics of a column."""

    @property
    def name(self) -> str: ...

    @property
    def kind(self) -> str: ...

    @property
    def gaps(self) -> int:
        """The number of rows with a missing value."""

    @property
    def examples(self) -> list[str]:
        """Its first distinct values."""

    @property
    def why(self) -> str: ...

    def __repr__(self) -> str: ...

class Table:
    """
    A table that was read once. print() shows what its columns were found to be.
    """

    def __len__(self) -> int:
        """Rows with a target."""

    @property
    def left_out(self) -> int:
        """
        Rows that were left out, with a warning, because their target is missing.
        """

    @property
    def columns(self) -> list[TableColumn]:
        """All columns but the target."""

    @property
    def target(self) -> str: ...

    @property
    def weight(self) -> str | None:
        """The name of the column with the rows' weights, or None."""

    @property
    def classes(self) -> list[str]:
        """Names of the classes; none where the target is a number."""

    def loader(self) -> DataLoader:
        """All rows, with an encoding fitted to all of them."""

    def holdout(self, share: float, seed: int = 0, stratify: bool | None = None) -> tuple[DataLoader, DataLoader]:
        """
        The rest, and round(share·rows) drawn by the seed for validation. The encoding is fitted to the first part alone.
        """

    def parts(self, train: Sequence[int]) -> tuple[DataLoader, DataLoader]:
        """
        The rows of these numbers, and all others, with an encoding fitted to the first.
        """

    def __repr__(self) -> str: ...

def from_table(rows: spiraltorch.typing.TableRows, target: str | int, *, kinds: Mapping[str, str] | None = None, skip: str | Iterable[str] | None = None, weight: str | None = None, task: str | None = None, categories: str = 'indicators', points: Mapping[str, HierarchyEmbedding | tuple[Sequence[str], Tensor]] | None = None, gaps: str | Iterable[str] | None = None, dates: str | None = None, most_columns: int = 4096, delimiter: str | None = None, header: bool | None = None, decimal: str | None = None, encoding: str | None = None, default_gaps: bool | None = None) -> Table:
    """
    A table whose column types are detected: numbers, categories, dates and texts, with missing values.
    Rows are a path, a data frame, a dict of columns or a list of dicts.

    - `target`: the column that is to be predicted, by name or number.
    - `kinds`: by name, columns that are something else than they seem: 'number', 'category', 'date',
      'text' or 'skip'.
    - `skip`: columns that are no inputs.
    - `weight`: the column of sample weights.
    - `task`: 'classes' or 'number': what the target is.
    - `categories`: 'indicators', or 'indices' for an `Embedding`.
    - `points`: by name, columns whose values are nodes of a hierarchy, with its embedding.
    - `gaps`: further texts that mean a missing value.
    - `default_gaps`: whether 'NA', 'null', '?' and the like are missing values among classes,
      categories and texts too. By default they are, unless `gaps` is an empty list.
    - `dates`: 'dmy' or 'mdy': how 03/04/2021 is meant.
    - `most_columns`: the most columns that sparse rows may have.
    - `delimiter`, `header`, `decimal`, `encoding`: how a file is read; detected by default.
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
        """Whether early stopping waits for larger values."""

    def fresh(self) -> Metric:
        """A new, empty metric of the same kind."""

    def update(self, *args: Any, **kwargs: Any) -> None:
        """Accumulates a batch of predictions and targets."""

    def merge(self, other: Metric) -> None:
        """Adds what another metric of the same kind has accumulated."""

    def value(self) -> float:
        """The score of all batches so far; NaN without any."""

    def __repr__(self) -> str: ...

def metric_named(name: str) -> Metric:
    """
    A metric by its name: accuracy, balanced_accuracy, f1, precision, recall, auc, log_loss, mean_absolute_error, root_mean_squared_error or r2.
    """

def metric_names() -> list[str]:
    """All names that metric_named takes."""

def class_weights(targets: spiraltorch.typing.ArrayLike | DataLoader, classes: int | None = None, *, ignore_index: int = -100) -> list[float]:
    """
    n/(k*n_c) for each class c: weights with which k classes count equally, for CrossEntropy. targets are class numbers, also (B, T) of tokens, rows of probabilities, or a loader. The class number ignore_index is not counted.
    """

class BandEnergy:
    """Sums of |g| over a gradient's bands."""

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

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[float, float, float]: ...

    def __setstate__(self, arg: tuple[float, float, float], /) -> None: ...

class RoundtableSchedule:
    """
    Splits a loss' gradient by size into Above, Here and Beneath and weights the bands.
    """

    def __init__(self, rows: int, cols: int, top_k: int = 8, mid_k: int = 8, bottom_k: int = 8, here_tolerance: float = 1e-05, weights: spiraltorch.typing.BandWeights = (1.0, 1.0, 1.0), device: str | None = None, by: str = 'entry') -> None: ...

    @property
    def rows(self) -> int:
        """Rows that the plans are for."""

    @property
    def cols(self) -> int:
        """Columns that the plans are for."""

    @property
    def top_k(self) -> int: ...

    @property
    def mid_k(self) -> int: ...

    @property
    def bottom_k(self) -> int: ...

    @property
    def here_tolerance(self) -> float: ...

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

    def __repr__(self) -> str: ...

class EpochStats:
    """What one pass over the training batches gave."""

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
    """What one evaluation gave."""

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
    Ends a fit after `patience` epochs without a loss below best - min_delta, or without a better value of the metric that it monitors.
    """

    def __init__(self, patience: int = 5, min_delta: float = 0.0, restore_best: bool = True, *, monitor: str = '') -> None: ...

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

    def __getstate__(self) -> tuple[int, float, bool, str]: ...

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
        """The learning curve: str() for a terminal, view() a file."""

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

class ModuleTrainer:
    """Trains modules: epochs, fits, evaluation, checkpoints."""

    def __init__(self, device: str | None = None, curvature: float = -1.0, hyper_learning_rate: float = 0.05, fallback_learning_rate: float = 0.01, *, optimizer: Optimizer | None = None, scheduler: Scheduler | None = None, clip_norm: float | None = None) -> None: ...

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
        """The learning rate of parameters without a tape or an optimizer."""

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

    def fit(self, module: Module, loss: spiraltorch.typing.AnyLoss, loader: spiraltorch.typing.Batches, epochs: int, validation: spiraltorch.typing.Batches | None = None, *, schedule: RoundtableSchedule | None = None, progress: bool | Callable[[ProgressEvent], Any] = True, callbacks: Iterable[spiraltorch.typing.Callback] = (), early_stopping: EarlyStopping | None = None, metrics: spiraltorch.typing.Metrics = ()) -> History:
        """
        Several epochs, with a validation after each. Returns a History.

        - `loader`: a DataLoader, or an iterable of (input, target) batches; `validation` as well.
        - `schedule`: a RoundtableSchedule that weights the loss' gradient.
        - `progress`: True shows how far the training is; a function gets each ProgressEvent.
        - `callbacks`: objects with on_epoch_end or other hooks, which get the FitState.
        - `early_stopping`: an EarlyStopping; without one all epochs are done.
        - `metrics`: names such as 'accuracy' (`metric_names` has all), or functions of (prediction, target).
        """

    def train_epoch(self, module: Module, loss: spiraltorch.typing.AnyLoss, batches: spiraltorch.typing.Batches, schedule: RoundtableSchedule | None = None) -> EpochStats:
        """
        One pass over a DataLoader's next epoch, or an iterable of (input, target) batches.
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
        """

    def predict(self, module: Module, rows: spiraltorch.typing.AnyRows) -> Prediction:
        """
        A module's prediction for each row, as a Prediction: in evaluation mode, without a graph. rows are a Tensor or anything that Tensor.from_array takes, a DataLoader (its epoch 0, without the targets), or an iterable of batches. A module that was trained with a table's loader takes new rows of it as well: a path, a data frame, a dict of columns or a list of dicts.
        """

    def distribute(self, comm: Communicator, *, bucket_bytes: int = 16777216, compression: AboveBand | None = None, shard: bool = True) -> None:
        """
        Chooses the ranks that train together; without this call they are those of `dist.init`.

        Every rank calls `train_epoch`, `fit` and `checkpoint`, which rank 0 writes.

        - `bucket_bytes`: gradients travel in buckets of this size, while the backward pass continues.
        - `compression`: by default all entries are sent.
        - `shard`: every rank has the same batches and takes its part; False: each brings its own.
        """

    @property
    def traffic(self) -> Traffic:
        """The gradients that this rank has sent."""

class Prediction:
    """
    A module's predictions: classes with names and probabilities, or numbers. What has no meaning for its outputs raises Unsupported.
    """

    def __init__(self, outputs: spiraltorch.typing.ArrayLike, names: Sequence[str] = [], scores: str = 'logits') -> None: ...

    @property
    def outputs(self) -> Tensor:
        """The module's raw outputs, on the CPU."""

    @property
    def names(self) -> list[str]:
        """The names of the classes; empty if they are not known."""

    @property
    def classes(self) -> list[int]:
        """The number of each row's most likely class."""

    @property
    def labels(self) -> list[str]:
        """The name of each row's most likely class."""

    @property
    def probabilities(self) -> Tensor:
        """
        A column for each class: the softmax of logits, else the outputs themselves.
        """

    @property
    def values(self) -> list[float]:
        """The number that a regression gives each row."""

    def top(self, count: int = 3) -> list[list[tuple[str | int, float]]]:
        """
        The most likely classes of each row as (label, probability), the most likely first.
        """

    def __len__(self) -> int: ...

    def __repr__(self) -> str: ...

def predict(module: Module, rows: spiraltorch.typing.AnyRows) -> Prediction:
    """
    A module's prediction for each row, as a Prediction: in evaluation mode, without a graph. rows are a Tensor or anything that Tensor.from_array takes, a DataLoader (its epoch 0, without the targets), or an iterable of batches. A module that was trained with a table's loader takes new rows of it as well: a path, a data frame, a dict of columns or a list of dicts.
    """

class ConfusionMatrix:
    """Counts of rows by true and predicted class."""

    def svg(self) -> str:
        """The plot as SVG."""

    def view(self, path: spiraltorch.typing.AnyPath) -> None:
        """Writes it as an SVG file."""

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
        """(true class, predicted class, rows) of the errors, most rows first."""

    def __str__(self) -> str: ...

    def __repr__(self) -> str: ...

def confusion_matrix(prediction: Prediction, targets: spiraltorch.typing.ArrayLike | spiraltorch.typing.ListLike[str] | DataLoader, *, ignore_index: int = -100) -> ConfusionMatrix:
    """
    Compares a Prediction with what is true: class numbers, names, or the loader that was predicted. Class numbers may be (B, T) of tokens; those equal to ignore_index are left out.
    """

class LearningCurve:
    """
    The loss and each metric of a fit by epoch, with the best epoch marked.
    """

    def svg(self) -> str:
        """The plot as SVG."""

    def view(self, path: spiraltorch.typing.AnyPath) -> None:
        """Writes it as an SVG file."""

    @property
    def best_epoch(self) -> int | None:
        """The best epoch, or None."""

    @property
    def series(self) -> dict[str, tuple[list[float], list[float]]]:
        """
        (training, validation) by name, a number an epoch; NaN where there is none.
        """

    def __str__(self) -> str: ...

    def __repr__(self) -> str: ...

def learning_curve(history: History) -> LearningCurve:
    """The learning curve of a fit."""

class TableModel(Module):
    """
    A model for the rows of a table: a linear part and hidden layers whose outputs are summed. Its file holds all that a prediction needs.
    """

    def __init__(self, encoding: TableEncoding, *, hidden: int | spiraltorch.typing.ListLike[int] | None = (64,), dropout: float = 0.5) -> None: ...

    @staticmethod
    def open(path: spiraltorch.typing.AnyPath) -> TableModel:
        """Reads what save wrote."""

    def predict(self, rows: spiraltorch.typing.TensorLike | spiraltorch.typing.TableRows, *, encoding: str | None = None, decimal: str | None = None) -> Prediction:
        """
        The model's predictions, as a Prediction: of a path, a data frame, a dict of columns or a list of dicts, with columns found by name; or of encoded rows. `encoding` and `decimal` describe the rows if they differ from the training data.
        """

    @property
    def encoding(self) -> TableEncoding:
        """How rows become inputs."""

    @property
    def classes(self) -> list[str]:
        """Names of the classes; none where the target is a number."""

    def forward(self, input: spiraltorch.typing.TensorLike) -> Tensor: ...

class TableReport:
    """How a table's model was trained, and its scores on held-out rows."""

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
        The accuracy of always predicting their most frequent class, by weight if any.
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

class TableFit:
    """A table's trained model and its report."""

    @property
    def model(self) -> TableModel: ...

    @property
    def report(self) -> TableReport: ...

    def __repr__(self) -> str: ...

def fit_table(rows: Table | spiraltorch.typing.TableRows, target: str | int | None = None, *, holdout: float = 0.2, test_rows: Sequence[int] | None = [], hidden: int | spiraltorch.typing.ListLike[int] | None = (64,), dropout: float = 0.5, epochs: int | None = None, batch_size: int | None = None, lr: float = 0.01, penalty: float = 1.0, balanced: bool = False, seed: int = 0, progress: bool | Callable[[ProgressEvent], Any] = False, random_state: int | None = None, **columns: Any) -> TableFit:
    """
    Trains a model on a table and evaluates it on held-out rows. Returns a
    TableFit. `rows` are anything that `dataset.from_table` takes, or its Table.

    - `target`: the column that is to be predicted, by name or number.
    - `holdout`: the fraction of the rows that is held out for testing.
    - `test_rows`: the numbers of these rows instead. An empty list leaves them to `holdout`, and warns.
    - `hidden`: sizes of the layers beside the linear part; None: a linear model.
    - `dropout`: their dropout probability.
    - `epochs`: passes over the rows; by default as many as make 2,000 steps, from 10 to 200.
    - `batch_size`: rows a step; by default it grows with the rows.
    - `lr`: the learning rate.
    - `penalty`: the L2 penalty, as scikit-learn's 1/C for classes and Ridge's alpha for numbers.
    - `balanced`: whether classes count equally, whatever their rows.
    - `random_state`, or `seed`: the random seed.
    - `progress`: True shows the progress.

    Further keywords are those of `dataset.from_table`: `points`, `kinds`, `skip` and so on.
    """

class SpiralSession:
    """
    Holds a device, a curvature and learning rates, and creates barycenters, tapes and traces with them.
    """

    def __init__(self, device: str | None = None, curvature: float = -1.0, hyper_learning_rate: float = 0.05, fallback_learning_rate: float = 0.01, entropy_weight: float = 0.1, beta_j: float = 0.0, topos: OpenTopos | None = None, coupling: spiraltorch.typing.TensorLike | None = None, seed: int | None = None, strict: bool = False) -> None:
        """
        An absent device becomes the CPU with one warning, or with strict=True an error.

        - `device`: 'cpu', 'gpu', 'cuda', 'hip', 'wgpu', or the first usable of them by default.
        - `curvature`: that of the ball, below 0.
        - `hyper_learning_rate`: the learning rate of tapes.
        - `fallback_learning_rate`: the learning rate of parameters without a tape.
        - `entropy_weight`: how much barycenters are smoothed.
        - `beta_j`: how much the coupling weighs.
        - `topos`: a guard for tapes and traces.
        - `coupling`: the coupling matrix of barycenters.
        - `seed`: resets the process-wide random numbers.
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
        """The learning rate of parameters without a tape."""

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

    def barycenter(self, densities: Sequence[spiraltorch.typing.TensorLike], weights: spiraltorch.typing.Numbers | None = None, entropy_weight: float | None = None, beta_j: float | None = None, coupling: spiraltorch.typing.TensorLike | None = None, mode: str = 'geometric', positions: spiraltorch.typing.TensorLike | None = None, reweight: bool = False) -> ZSpaceBarycenter:
        """Barycenter of densities; None means the session's value."""

    def hypergrad(self, rows: int, cols: int) -> Hypergrad:
        """A tape of the session's curvature, learning rate and guard."""

    def align_hypergrad(self, hypergrad: Hypergrad, barycenter: ZSpaceBarycenter) -> None:
        """Adds the barycenter's path to the tape."""

    def trace(self, seed: spiraltorch.typing.TensorLike, sot: dict[str, Any] | None = None) -> SpiralDifferentialTrace:
        """A differential trace over a seed."""

    def trainer(self, optimizer: Optimizer | None = None, scheduler: Scheduler | None = None, clip_norm: float | None = None) -> ModuleTrainer:
        """A ModuleTrainer with the session's values."""

    def roundtable(self, rows: int, cols: int, top_k: int = 8, mid_k: int = 8, bottom_k: int = 8, here_tolerance: float = 1e-05, weights: spiraltorch.typing.BandWeights = (1.0, 1.0, 1.0), by: str = 'entry') -> RoundtableSchedule:
        """A RoundtableSchedule whose plans are for the session's device."""

    def prepare_module(self, module: spiraltorch.typing.AnyModule) -> spiraltorch.typing.AnyModule:
        """
        Moves the parameters to the session's device and gives each a fresh tape; returns the module.
        """

    def train_epoch(self, trainer: ModuleTrainer, module: Module, loss: spiraltorch.typing.AnyLoss, batches: spiraltorch.typing.Batches, schedule: RoundtableSchedule | None = None) -> EpochStats:
        """The trainer's train_epoch."""

    def __repr__(self) -> str: ...

class SpiralSessionBuilder:
    """A session's options one by one; every setter returns the builder."""

    def __init__(self, device: str | None = None) -> None: ...

    def curvature(self, value: float) -> SpiralSessionBuilder:
        """Of the ball, below 0."""

    def hyper_learning_rate(self, value: float) -> SpiralSessionBuilder:
        """The learning rate of tapes."""

    def fallback_learning_rate(self, value: float) -> SpiralSessionBuilder:
        """The learning rate of parameters without a tape."""

    def entropy_weight(self, value: float) -> SpiralSessionBuilder:
        """How much barycenters are smoothed."""

    def beta_j(self, value: float) -> SpiralSessionBuilder:
        """How much the coupling weighs."""

    def seed(self, value: int) -> SpiralSessionBuilder:
        """Resets the process-wide random numbers."""

    def strict(self, value: bool) -> SpiralSessionBuilder:
        """Whether an absent device is an error instead of the CPU."""

    def coupling(self, tensor: spiraltorch.typing.TensorLike | None = None) -> SpiralSessionBuilder:
        """The coupling matrix of barycenters, or None."""

    def topos(self, curvature: float, tolerance: float, saturation: float, max_depth: int, max_volume: int) -> SpiralSessionBuilder:
        """The guard of tapes and traces, by its limits."""

    def topos_guard(self, topos: OpenTopos) -> SpiralSessionBuilder:
        """The guard of tapes and traces."""

    def clear_topos(self) -> SpiralSessionBuilder:
        """No guard."""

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
    def read(path: spiraltorch.typing.AnyPath | Sequence[spiraltorch.typing.AnyPath] | spiraltorch.typing.Frame | Mapping[Any, Any], columns: Sequence[int | str | tuple[int | str, int | str]] | None = None, header: bool | None = None, delimiter: str | None = None, encoding: str | None = None, reverse: bool = False, relation: str | Sequence[str] | None = None, format: str | None = None, part: str | None = None, lengths: bool = False, layout: str | None = None, *, id: int | str | None = None, label: int | str | Sequence[int | str] | None = None, definition: int | str | None = None, children: str | Sequence[str] | None = None, language: str | None = None, quotechar: str | None = None) -> Hierarchy:
        """
        Reads a hierarchy in any supported format: a table of children and parents, an outline, paths, a code list, nested JSON, YAML, Parquet, an ontology, a drawn graph, a workbook; compressed or not. The roles of a table's columns are detected from their names and values; columns= names them (child, parent and perhaps weight, by number or name), reverse=True takes the first for the parent. layout: 'edges', 'levels', 'paths', 'parent_paths', 'codes', 'depth', 'indented', 'stairs', 'children', 'triples', 'parent_rows', 'closure' or 'prefixed_paths', whose columns columns= then names. A level may be a pair of a code and a label column. id, label, definition: the columns of these roles; several label columns are joined, and label=[] reads none. children: the key or keys of the children in nested JSON and YAML. language: that of the labels and definitions. Columns such as prefLabel@fr, altLabel and notation are read too. report()['options'] repeats a reading. relation: those to read, such as 'part_of'. part: a sheet, or a file of an archive. lengths=True: Newick's branch lengths are weights. Several paths, a folder or an archive are one hierarchy: edges are joined, and tables of ids and names give labels. In place of a path it takes a data frame, a dict of parents as from_edges does, a tree as a dict of lists of children, or nested dicts as in JSON.
        """

    @staticmethod
    def from_arrow(source: spiraltorch.typing.SupportsArrowStream, child: int | str = 'child', parent: int | str = 'parent', weight: int | str | None = None) -> Hierarchy:
        """
        Columns, by name or number, of any object with __arrow_c_stream__. Names are strings, integers or dictionaries of either.
        """

    @overload
    @staticmethod
    def from_parents(parents: Annotated[NDArray[numpy.int64], dict(shape=(None,), device='cpu', writable=False)]) -> Hierarchy:
        """Node i named by its number, parents[i] = -1 for a root."""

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

    def write_tsv(self, path: spiraltorch.typing.AnyPath) -> None:
        """child, parent and, unless all are 1, weight, separated by tabs."""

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

    @property
    def nodes(self) -> list[str]:
        """Names by id."""

    @property
    def edges(self) -> list[tuple[int, int, float]]:
        """(child id, parent id, weight) triples."""

    @property
    def labels(self) -> list[str]:
        """By id, the label beside a name, else the name."""

    def __contains__(self, name: object | None) -> bool: ...

    def __copy__(self) -> Hierarchy: ...

    def __deepcopy__(self, memo: dict[int, Any]) -> Hierarchy: ...

    def __getstate__(self) -> tuple[Any, ...]: ...

    def __setstate__(self, state: tuple[Any, ...]) -> None: ...

    def __len__(self) -> int: ...

    def __repr__(self) -> str: ...

    def write(self, path: spiraltorch.typing.AnyPath, format: str | None = None, guard_formulas: bool = False, *, layout: str = 'edges', base_iri: str | None = None, language: str | None = None) -> None:
        """
        Writes .csv, .tsv, .parquet or .feather in a `layout` of `to_pandas`, or .json, .dot, .graphml, .nwk or .ttl. `format`, such as 'newick' or 'skos', overrides the extension. JSON is nested for one tree ('jsontree'), else lists of nodes and edges ('jsongraph'). SKOS puts `base_iri` before names that are no IRIs, and tags the texts that have no tag with `language`. One warning counts what the file leaves out. guard_formulas=True, for csv and tsv, puts a single quote before names and labels that spreadsheets would run, such as '=1+1'; read takes it for a part of the name.
        """

    def to_pandas(self, layout: str = 'edges') -> Any:
        """
        A data frame of 'edges'; of 'levels' or 'paths', with a row for each path from a root; or of the 'closure': ancestor, descendant and distance, with each node itself at 0.
        """

    def to_columns(self, layout: str = 'edges') -> dict[str, list[Any]]:
        """
        The table of `to_pandas` as a dict of lists, with None for missing values. Needs no pandas.
        """

    def embed(self, dim: int = 10, *, method: str = 'auto', progress: bool | Callable[[EmbeddingProgress], bool | None] | None = None, **options: Any) -> HierarchyEmbedding:
        """
        Returns a fitted HierarchyEmbedding; `options` are those of its constructor. With method='auto' the points are exact by construction. They are trained instead if an option of the training is given, or, with a warning, if training scores higher.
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
        """The nodes from a root down to this one, on the longest path."""

    def is_ancestor(self, ancestor: Iterable[str | int] | str | int, node: Iterable[str | int] | str | int, *, by_index: bool = False) -> Any:
        """
        Whether `ancestor` is above `node`. Also takes arrays of nodes, or with by_index=True of their `indices`.
        """

    def distance(self, a: Iterable[str | int] | str | int, b: Iterable[str | int] | str | int, *, by_index: bool = False) -> Any:
        """
        Edges on the shortest way through a common ancestor; None without one, inf in arrays. Also takes arrays of nodes, or with by_index=True of their `indices`.
        """

    def lowest_common_ancestors(self, a: Iterable[str | int] | str | int, b: Iterable[str | int] | str | int, *, by_index: bool = False) -> Any:
        """
        The common ancestors with no other one below them, deepest first; a or b may be one. Also takes arrays of nodes, or with by_index=True of their `indices`.
        """

    def lowest_common_ancestor(self, a: Iterable[str | int] | str | int, b: Iterable[str | int] | str | int, *, by_index: bool = False) -> Any:
        """
        The first of `lowest_common_ancestors`, or None (-1 as an index). Also takes arrays of nodes, or with by_index=True of their `indices`.
        """

    def indices(self, nodes: Iterable[str | int] | str | int) -> Any:
        """`index` of many nodes, for the queries' by_index=True."""

    def resolve(self, text: str | int) -> list[tuple[str, str]]:
        """
        All nodes that a text names, each with the kind of its match: 'id', 'label', 'synonym' or 'path'. Queries take the node with that id, and else need a single match.
        """

    def label(self, node: str | int) -> str:
        """The label beside a node's name, else the name."""

    def definition(self, node: str | int) -> str:
        """The node's definition where the file has one, else an empty string."""

    def path_text(self, node: str | int) -> str:
        """The labels along `path`: 'Electronics > Audio'."""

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
        All that the source says about a node: labels and definitions in all languages, notations, schemes and other statements.
        """

    def schemes(self) -> list[spiraltorch.hierarchy.Concept]:
        """
        The concept schemes that the source names, with their titles as labels.
        """

    def languages(self) -> list[str]:
        """The language tags of the preferred labels, in lower case and sorted."""

    def with_language(self, language: str) -> Hierarchy:
        """
        A copy with labels and definitions in this language. A node without it gets English, else an untagged text, else another.
        """

    def diff(self, new: Hierarchy | spiraltorch.typing.AnyPath | Any) -> HierarchyDiff:
        """
        The added, removed, moved, renamed and edited nodes of a newer version. Nodes are matched by id; those without one by path, then by label, then by their children.
        """

    def similarity(self, a: Iterable[str | int] | str | int, b: Iterable[str | int] | str | int, method: str = 'wu_palmer', *, by_index: bool = False) -> Any:
        """
        The similarity of two nodes in the hierarchy, or of arrays of them: 'wu_palmer', 'path', 'jaccard', 'lin' (all from 0 to 1) or 'resnik'.
        """

    def most_similar(self, node: str | int, k: int = 10, among: Iterable[str | int] | str | None = None, method: str = 'wu_palmer') -> list[tuple[str, float]]:
        """
        Up to k other nodes as (name, similarity), most similar first. among: 'leaves', or a list of candidates.
        """

    def view(self, path: spiraltorch.typing.AnyPath, title: str | None = None, *, table: spiraltorch.typing.AnyPath | spiraltorch.typing.SupportsArrowStream | None = None, link: str | None = None, image: str | None = None, text: str | None = None, colour: str | None = None, size: str | None = None, color: str | None = None, marks: Mapping[str, str | tuple[str, str]] | None = None, language: str | None = None) -> None:
        """
        Writes the hierarchy as a disk, one HTML file, without an embedding; see HierarchyEmbedding.view.
        """

    def view_html(self, title: str | None = None, *, table: spiraltorch.typing.AnyPath | spiraltorch.typing.SupportsArrowStream | None = None, link: str | None = None, image: str | None = None, text: str | None = None, colour: str | None = None, size: str | None = None, color: str | None = None, marks: Mapping[str, str | tuple[str, str]] | None = None, language: str | None = None) -> str:
        """The page of `view` as a text."""

class EmbeddingLevel:
    """The scores of the nodes at one depth."""

    @property
    def mean_rank(self) -> float: ...

    @property
    def map(self) -> float: ...

    @property
    def nodes(self) -> int: ...

    @property
    def pairs(self) -> int: ...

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
    def nodes(self) -> int: ...

    @property
    def pairs(self) -> int: ...

    @property
    def sampled(self) -> bool:
        """Whether the nodes were drawn from more."""

    @property
    def per_depth(self) -> dict[int, EmbeddingLevel]:
        """The same by depth."""

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[float, float, int, int, bool, dict[int, EmbeddingLevel]]: ...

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
    def epoch(self) -> int: ...

    @property
    def epochs(self) -> int: ...

    @property
    def loss(self) -> float: ...

    @property
    def pairs_per_second(self) -> float: ...

    @property
    def seconds_left(self) -> float: ...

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
        - `mode`: auto; tiles, the fastest on the CPU; pools or hogwild, with more epochs; batch, gradients of a batch against one snapshot.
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
        """Names by row."""

    @property
    def labels(self) -> list[str]:
        """By row, the label beside a name, else the name."""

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

    def export_csv(self, path: spiraltorch.typing.AnyPath, guard_formulas: bool = False) -> None:
        """
        name, then coordinates, separated by commas. Spreadsheets run a name such as '=1+1' as a formula: guard_formulas=True puts a single quote before it, which other programs take for a part of the name.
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
        Link prediction: each edge of test ranked among all nodes linked to u in neither.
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
        The nodes, depths and branches whose ancestors are found worst, and whether more dimensions or the focused objective would help: `compare` trains these on a sample. The hierarchy defaults to the embedding's own.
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
        Inferred from the vectors: the k most likely parents, best first. With a hierarchy the result is compared with it.
        """

    def ancestors(self, name: str | int, hierarchy: Hierarchy | None = None) -> EmbeddingGuess:
        """
        Inferred from the vectors: the path to the root, the lowest ancestor first. With a hierarchy the result is compared with it.
        """

    def children(self, name: str | int, hierarchy: Hierarchy | None = None) -> EmbeddingGuess:
        """
        Inferred from the vectors: the nodes whose most likely parent is this one, nearest first. With a hierarchy the result is compared with it.
        """

    def descendants(self, name: str | int, hierarchy: Hierarchy | None = None) -> EmbeddingGuess:
        """
        Inferred from the vectors: the nodes that have this one among their ancestors, nearest first. With a hierarchy the result is compared with it.
        """

    def lowest_common_ancestor(self, *names: str | int, hierarchy: Hierarchy | None = None) -> EmbeddingGuess:
        """
        Inferred from the vectors: the lowest node that is an ancestor of all, or one of them itself. With a hierarchy the result is compared with it.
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
        Follows a hierarchy that has changed: new nodes get points, all others keep theirs. refine='near' may also move the new nodes' relatives, 'all' every node, where ranks get better: `epochs` passes over these, 3 by default. With add=True the hierarchy holds new edges only, and no node is removed.
        """

    def add(self, name: str | int, parents: Iterable[str | int] | str | int = (), children: Iterable[str | int] | str | int = ()) -> int:
        """Adds one node and returns its row; all others keep their points."""

    def place(self, parents: Iterable[str | int] | str | int = (), children: Iterable[str | int] | str | int = ()) -> Tensor:
        """The point that such a node would get, as a row of vectors."""

    @staticmethod
    def from_points(names: Sequence[str], points: spiraltorch.typing.Points, manifold: str = 'poincare', curvature: float = -1.0) -> HierarchyEmbedding:
        """An embedding of points that were trained elsewhere."""

    @staticmethod
    def read_points(path: spiraltorch.typing.AnyPath, names: Sequence[str] | None = None, manifold: str = 'poincare', curvature: float = -1.0) -> HierarchyEmbedding:
        """
        Reads points from word2vec's text format, CSV, rows of numbers or safetensors.
        """

    @staticmethod
    def from_gensim(model: Any) -> HierarchyEmbedding:
        """An embedding of the points of a gensim PoincareModel."""

    def export_table(self, path: spiraltorch.typing.AnyPath, format: str | None = None, guard_formulas: bool = False) -> None:
        """
        A table with a header: id, label if the nodes have labels, and the coordinates x0, x1, ... format: 'csv', 'tsv', 'parquet' or 'feather'; by default the extension selects it.
        """

    def export_vectors(self, path: spiraltorch.typing.AnyPath, for_: str = 'numpy') -> VectorGuide:
        """
        Writes the points for 'faiss', 'qdrant', 'milvus', 'pgvector' or 'numpy', and returns a guide to querying them.
        """

    def __array__(self, *args: Any, **kwargs: Any) -> spiraltorch.typing.FloatArray: ...

    def numpy(self) -> spiraltorch.typing.FloatArray:
        """
        The coordinates as a NumPy array of float64, a copy. Queries are computed from these.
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
        The similarity of two nodes in the hierarchy, or of arrays of them: 'wu_palmer', 'path', 'jaccard', 'lin' (all from 0 to 1) or 'resnik'.
        """

    def most_similar(self, node: str | int, k: int = 10, among: Iterable[str | int] | str | None = None, method: str = 'wu_palmer') -> list[tuple[str, float]]:
        """
        Up to k other nodes as (name, similarity), most similar first. among: 'leaves', or a list of candidates.
        """

class ComparedSetting:
    """A setting that was tried, and its scores."""

    @property
    def dim(self) -> int: ...

    @property
    def objective(self) -> str: ...

    @property
    def map(self) -> float: ...

    @property
    def mean_rank(self) -> float: ...

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[int, str, float, float]: ...

    def __setstate__(self, arg: tuple[int, str, float, float], /) -> None: ...

class SettingsComparison:
    """Settings, each trained on the same nodes."""

    @property
    def settings(self) -> list[ComparedSetting]:
        """The settings, in the order of their training."""

    @property
    def nodes(self) -> int:
        """The number of nodes that they were trained on."""

    @property
    def sampled(self) -> bool:
        """Whether the nodes are a sample."""

    @property
    def finished(self) -> bool:
        """False where a callback stopped it."""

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
    Trains in every objective and all dimensions on at most `sample` nodes, drawn by seed with their ancestors, and evaluates each. The embedding `like` has the other options.
    """

class ReportedNode:
    """How well a node's ancestors are found."""

    @property
    def name(self) -> str: ...

    @property
    def label(self) -> str: ...

    @property
    def depth(self) -> int: ...

    @property
    def ancestors(self) -> int: ...

    @property
    def mean_rank(self) -> float: ...

    @property
    def average_precision(self) -> float: ...

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[str, str, int, int, float, float]: ...

    def __setstate__(self, arg: tuple[str, str, int, int, float, float], /) -> None: ...

class ReportedBranch:
    """The scores of a node together with its descendants."""

    @property
    def name(self) -> str: ...

    @property
    def label(self) -> str: ...

    @property
    def size(self) -> int:
        """The number of its nodes."""

    @property
    def nodes(self) -> int:
        """The number of its nodes that were ranked."""

    @property
    def pairs(self) -> int: ...

    @property
    def mean_rank(self) -> float: ...

    @property
    def map(self) -> float: ...

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[str, str, int, int, int, float, float]: ...

    def __setstate__(self, arg: tuple[str, str, int, int, int, float, float], /) -> None: ...

class EmbeddingReport:
    """Where an embedding is weak; print it."""

    @property
    def evaluation(self) -> EmbeddingEvaluation:
        """The result of `evaluate`."""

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

    def __getstate__(self) -> tuple[EmbeddingEvaluation, list[ReportedNode], list[ReportedBranch], SettingsComparison | None]: ...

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
        """"ancestors", "closest parents", …"""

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
        """The names alone."""

    @property
    def best(self) -> str | None:
        """The first name; None if nothing was found."""

    def __len__(self) -> int: ...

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
    The fewest dimensions, up to 20, in which the construction makes every node exact; None if 20 do not.
    """

class EmbeddingGrowth:
    """What `extend` changed, by name."""

    @property
    def added(self) -> list[str]: ...

    @property
    def removed(self) -> list[str]: ...

    @property
    def moved(self) -> list[str]:
        """Existing nodes whose points changed."""

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[list[str], list[str], list[str]]: ...

    def __setstate__(self, arg: tuple[Sequence[str], Sequence[str], Sequence[str]], /) -> None: ...

class VectorGuide:
    """How a vector database ranks exported points; print it."""

    @property
    def engine(self) -> str: ...

    @property
    def metric(self) -> str:
        """'l2' or 'ip'."""

    @property
    def shrink(self) -> float:
        """Queries of 'l2' are divided by 1 + shrink."""

    @property
    def vectors(self) -> int: ...

    @property
    def width(self) -> int:
        """The length of an exported vector."""

    @property
    def candidates(self) -> int:
        """How many candidates to fetch and re-rank by distance."""

    @property
    def recall(self) -> float:
        """
        The recall of the true ten neighbours among them, with an exhaustive search.
        """

    def queries(self, points: spiraltorch.typing.Points) -> Tensor:
        """The query vectors for these points."""

    def __str__(self) -> str: ...

    def __repr__(self) -> str: ...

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
        """Nodes with other parents, without their descendants."""

    @property
    def renamed(self) -> list[str]:
        """Nodes with another label."""

    @property
    def edited(self) -> list[str]:
        """Nodes with another definition or other synonyms."""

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
        The table of `to_pandas` as a dict of lists, with None for missing values. Needs no pandas.
        """

    def to_csv(self, guard_formulas: bool = False) -> str:
        """
        CSV text with a row for each change. guard_formulas is as for `Hierarchy.write`.
        """

    def view(self, path: spiraltorch.typing.AnyPath) -> None:
        """Writes an HTML page that shows the changes on the map."""

    def __len__(self) -> int: ...

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[Any, ...]: ...

    def __setstate__(self, arg: tuple[Hierarchy, Hierarchy], /) -> None: ...

def file_info(path: spiraltorch.typing.AnyPath) -> dict[str, Any]:
    """
    Describes any file that SpiralTorch reads or writes, as `spiraltorch info --json` does.
    """

class Index:
    """
    Exact nearest neighbours in hyperbolic space, over an embedding's nodes or any points.
    """

    @overload
    def __init__(self, embedding: HierarchyEmbedding) -> None: ...

    @overload
    def __init__(self, points: spiraltorch.typing.Points, names: Sequence[str] | None = None, manifold: str = 'poincare', curvature: float = -1.0) -> None:
        """
        Points of the ball, or of the hyperboloid with manifold='lorentz'. Points without names are called by their rows.
        """

    @overload
    def nearest(self, name: str, k: int = 10, ancestors: bool = False, rows: Sequence[int] | IndexTensor | Mask | spiraltorch.typing.SupportsArray | None = None) -> list[tuple[str, float]]:
        """
        The k nearest other points with their distances. `ancestors`: only points nearer the origin; `rows`: only these, as numbers (-1 is ignored) or as a Boolean mask.
        """

    @overload
    def nearest(self, row: int, k: int = 10, ancestors: bool = False, rows: Sequence[int] | IndexTensor | Mask | spiraltorch.typing.SupportsArray | None = None) -> list[tuple[str, float]]:
        """The k nearest other points of the point in this row."""

    @overload
    def nearest(self, points: spiraltorch.typing.Points | Sequence[str], k: int = 10, ancestors: bool = False, rows: Sequence[int] | IndexTensor | Mask | spiraltorch.typing.SupportsArray | None = None) -> tuple[IndexTensor, Tensor]:
        """
        (rows, distances), each (queries, k), of the k nearest of each point, nearest first; or of each of several names, without these.
        """

    def within(self, point: str | int | spiraltorch.typing.Points, radius: float, ancestors: bool = False, rows: Sequence[int] | IndexTensor | Mask | spiraltorch.typing.SupportsArray | None = None) -> list[tuple[str, float]]:
        """
        All points up to this distance from a name or a point: pairs of name and distance.
        """

    def add(self, points: spiraltorch.typing.Points, names: Sequence[str] | None = None) -> int:
        """Adds points and returns the row of the first."""

    def row(self, name: str | int) -> int:
        """The row of a name."""

    def name(self, row: int) -> str:
        """The name of a row."""

    @property
    def curvature(self) -> float: ...

    @property
    def width(self) -> int:
        """The number of coordinates of a point."""

    @property
    def nbytes(self) -> int:
        """Memory of coordinates and tree."""

    def __len__(self) -> int: ...

    def __repr__(self) -> str: ...

    def save(self, path: spiraltorch.typing.AnyPath) -> None:
        """safetensors with the points, their names and the tree."""

    @staticmethod
    def load(path: spiraltorch.typing.AnyPath) -> Index:
        """
        Maps what save wrote, or an embedding that was saved with index=True: processes share the memory.
        """

    def __getstate__(self) -> bytes: ...

    def __setstate__(self, arg: bytes, /) -> None: ...

    def __copy__(self) -> Index: ...

    def __deepcopy__(self, memo: dict[int, Any]) -> Index: ...

class Communicator:
    """
    The processes of a group, its ranks. Every rank makes the same calls in the same order.

    A rank that dies, a timeout, or calls that differ abort the group: every rank gets a
    DeviceError, and tensors keep their contents.
    """

    def __init__(self) -> None:
        """This process alone: every collective is the identity."""

    @property
    def rank(self) -> int:
        """This process' number, from 0."""

    @property
    def world_size(self) -> int:
        """The number of ranks."""

    @property
    def local_rank(self) -> int:
        """This process' number among those of its host."""

    @property
    def backend(self) -> str:
        """'mpi', 'nccl' or 'rccl'; 'none' for a single rank without a library."""

    @property
    def device(self) -> str:
        """Where this rank should keep its model."""

    @property
    def bytes_sent(self) -> int:
        """
        What this rank has sent so far; collectives are counted as rings send them.
        """

    def all_reduce(self, tensor: spiraltorch.typing.TensorLike, op: str = 'sum') -> None:
        """
        In place: the 'sum', 'mean', 'max' or 'min' over all ranks, the same bytes on each.
        """

    def broadcast(self, tensor: spiraltorch.typing.TensorLike, root: int = 0) -> None:
        """In place: the tensor of rank `root`."""

    def all_gather(self, tensor: spiraltorch.typing.TensorLike) -> Tensor:
        """All ranks' tensors below each other, in the order of the ranks."""

    def reduce_scatter(self, tensor: spiraltorch.typing.TensorLike, op: str = 'sum') -> Tensor:
        """This rank's block of the rows that `all_reduce` would give."""

    def barrier(self) -> None:
        """Returns once every rank has called it."""

    def split(self, color: int) -> Communicator:
        """
        A new group of the ranks that give the same color >= 0, in their order here.
        """

    def abort(self, reason: str = 'by the program') -> None:
        """Makes every rank's present or next call raise."""

    def close(self) -> None:
        """This rank makes no further call. The end of the process closes, too."""

    def __enter__(self) -> Self:
        """The communicator itself."""

    def __exit__(self, *args: Any) -> None:
        """Closes it. An exception aborts the group first."""

    def __repr__(self) -> str: ...

def init(backend: str = 'auto', *, rank: int | None = None, world_size: int | None = None, local_rank: int | None = None, device: str | None = None, timeout: float = 300.0) -> Communicator:
    """
    Joins the processes that mpirun, srun or torchrun has started.

    Until `close`, trainers and `fit` of embeddings use all ranks. Without a launcher there is one.

    - `backend`: 'nccl' for cuda, 'rccl' for hip, 'mpi' for any device; 'auto' goes by the device.
    - `rank`, `world_size`, `local_rank`: by default those of the launcher.
    - `device`: a GPU without a number is that of `local_rank`.
    - `timeout`: seconds that a rank waits for another.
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
        """Makes the communicator the current one, and gives it."""

    def __exit__(self, *args: Any) -> None:
        """The former communicator is the current one again."""

class AboveBand:
    """
    Compression of gradients: a rank sends the largest entries, and adds the rest to its next gradient.
    """

    def __init__(self, density: float = 0.01, warmup_steps: int = 0) -> None: ...

    @property
    def density(self) -> float:
        """The fraction of a bucket's entries that is sent, in (0, 1]."""

    @property
    def warmup_steps(self) -> int:
        """A trainer's first steps send all entries."""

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
    What one rank and its link can do. The defaults are one core with AVX2 and 10 Gbit/s.
    """

    def __init__(self, *, latency: float = 3e-05, message_seconds: float = 2e-06, bandwidth: float = 1250000000.0, flops: float = 90000000000.0, memory_bandwidth: float = 16000000000.0, host_bandwidth: float = 16000000000.0, tile_pairs: float = 180000000.0, ranked_pairs: float = 1300000000.0, ranks_per_core: float = 1.0) -> None:
        """
        - `latency`: Seconds for a short message to arrive.
        - `message_seconds`: What a rank spends on each further message.
        - `bandwidth`: Bytes a second that a rank sends while it receives as many.
        - `flops`: Floating-point operations a second in a network's training.
        - `memory_bandwidth`: Bytes a second of a pass over a tensor.
        - `host_bandwidth`: The bandwidth of host memory, where embeddings are stored.
        - `tile_pairs`: Pairs a second that tiles train, at 10 dimensions.
        - `ranked_pairs`: Pairs a second of an evaluation, at 10 dimensions.
        - `ranks_per_core`: Above 1 where ranks take turns on fewer cores.
        """

    @property
    def latency(self) -> float:
        """Seconds for a short message to arrive."""

    @property
    def message_seconds(self) -> float:
        """What a rank spends on each further message."""

    @property
    def bandwidth(self) -> float:
        """Bytes a second that a rank sends while it receives as many."""

    @property
    def flops(self) -> float:
        """Floating-point operations a second in a network's training."""

    @property
    def memory_bandwidth(self) -> float:
        """Bytes a second of a pass over a tensor."""

    @property
    def host_bandwidth(self) -> float:
        """The bandwidth of host memory, where embeddings are stored."""

    @property
    def tile_pairs(self) -> float:
        """Pairs a second that tiles train, at 10 dimensions."""

    @property
    def ranked_pairs(self) -> float:
        """Pairs a second of an evaluation, at 10 dimensions."""

    @property
    def ranks_per_core(self) -> float:
        """Above 1 where ranks take turns on fewer cores."""

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[float, float, float, float, float, float, float, float, float]: ...

    def __setstate__(self, arg: tuple[float, float, float, float, float, float, float, float, float], /) -> None: ...

class Workload:
    """The sizes of a job, for all ranks together."""

    def __init__(self, *, nodes: int = 10000000, ancestors: float = 15.0, dim: int = 10, negatives: int = 200, dtype: str = 'float32', sample: int = 10000, parameters: int = 25000000, batch: int = 65536, density: float = 0.001, rows: int = 1024, cols: int = 10000000, k: int = 100) -> None:
        """
        - `nodes`: Nodes of the hierarchy.
        - `ancestors`: Mean ancestors of a node.
        - `dim`: Dimensions of the points.
        - `negatives`: Negative samples per tile.
        - `dtype`: 'float32' or 'float64'.
        - `sample`: Nodes that an evaluation ranks.
        - `parameters`: Parameters of the network.
        - `batch`: Rows of a step.
        - `density`: Density of compressed gradients.
        - `rows`: Rows of the matrix to select from.
        - `cols`: Its columns, divided among the ranks.
        - `k`: Elements to select in each row.
        """

    @property
    def nodes(self) -> int:
        """Nodes of the hierarchy."""

    @property
    def ancestors(self) -> float:
        """Mean ancestors of a node."""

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
        """Rows of a step."""

    @property
    def density(self) -> float:
        """Density of compressed gradients."""

    @property
    def rows(self) -> int:
        """Rows of the matrix to select from."""

    @property
    def cols(self) -> int:
        """Its columns, divided among the ranks."""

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
        """A description of the cost of that many epochs, steps or calls."""

    def __repr__(self) -> str: ...

    def __getstate__(self) -> tuple[float, float, float, float, float, float]: ...

    def __setstate__(self, arg: tuple[float, float, float, float, float, float], /) -> None: ...

def cost(part: str, ranks: int, work: Workload | None = None, cluster: Cluster | None = None) -> Cost:
    """
    What a part costs on so many ranks, by a model.

    The parts are 'embedding', 'sharded embedding', 'evaluation', 'training',
    'compressed training' and 'selection'.
    """

def simulate(work: Workload | None = None, cluster: Cluster | None = None, most_ranks: int = 1024) -> str:
    """
    A table of each part's time on 1, 2, 4, ... ranks, and where and why the part stops scaling.
    """

def sharded_topk(local: spiraltorch.typing.TensorLike | None, k: int, *, comm: Communicator | None = None, shard: str = 'cols', sorted: bool = True, nan: str = 'last') -> RankResult:
    """
    The k largest elements of each row of a matrix in shards.

    The bytes are those of one tensor. With shard='cols' ranks hold consecutive columns, or None,
    and each gets the whole result. With 'rows' each gets that of its own rows.
    """

def sharded_midk(local: spiraltorch.typing.TensorLike | None, k: int, *, comm: Communicator | None = None, shard: str = 'cols', sorted: bool = True, nan: str = 'last') -> RankResult:
    """
    The k central elements of each row of a matrix in shards.

    The bytes are those of one tensor. With shard='cols' ranks hold consecutive columns, or None,
    and each gets the whole result. With 'rows' each gets that of its own rows.
    """

def sharded_bottomk(local: spiraltorch.typing.TensorLike | None, k: int, *, comm: Communicator | None = None, shard: str = 'cols', sorted: bool = True, nan: str = 'last') -> RankResult:
    """
    The k smallest elements of each row of a matrix in shards.

    The bytes are those of one tensor. With shard='cols' ranks hold consecutive columns, or None,
    and each gets the whole result. With 'rows' each gets that of its own rows.
    """

def sharded_nearest(local: Index | None, points: spiraltorch.typing.Points, k: int = 10, *, comm: Communicator | None = None) -> tuple[IndexTensor, Tensor]:
    """
    Rows and distances of the k nearest of each point among the indexes of all ranks.

    Ranks hold consecutive rows, or None. All give the same points, and get the bytes of one index.
    """

def sharded_evaluate(embedding: HierarchyEmbedding, hierarchy: Hierarchy, sample: int | None = None, seed: int = 0, *, relation: str = 'ancestors', comm: Communicator | None = None) -> EmbeddingEvaluation:
    """
    `embedding.evaluate` where every rank holds the whole embedding, and ranks a part of the nodes.
    """

class ShardedHierarchy:
    """A hierarchy of which each rank holds a part of the names."""

    @staticmethod
    def read(paths: spiraltorch.typing.AnyPath | Sequence[spiraltorch.typing.AnyPath], columns: Sequence[int | str] | None = None, header: bool | None = None, delimiter: str | None = None, encoding: str | None = None, *, comm: Communicator | None = None) -> ShardedHierarchy:
        """
        Tables of child and parent, or folders of them, read as by `Hierarchy.read`.

        Every rank names all files, and opens its part of them.

        - `columns`: child, parent and perhaps weight, by number or name. By default they are detected in the first file.
        - `header`: whether the first file has one; the others may repeat it.
        - `delimiter`: between the cells of a text.
        - `encoding`: by default UTF-8.
        - `comm`: whose ranks hold the shards.
        """

    def __len__(self) -> int: ...

    @property
    def pairs(self) -> int:
        """Pairs of a node and an ancestor, of all ranks."""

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
        """The options are those of HierarchyEmbedding."""

    def plan(self, cluster: Cluster | None = None) -> str:
        """What `fit` will do and cost, in words."""

    def fit(self, progress: bool | Callable[[EmbeddingProgress], bool | None] | None = None) -> bool:
        """
        Trains from the start, and returns whether it ran to the end. Any rank's `progress` stops all.
        """

    def resume(self, progress: bool | Callable[[EmbeddingProgress], bool | None] | None = None) -> bool:
        """
        Resumes a stopped or loaded training. The result is bit-identical to an uninterrupted run.
        """

    def evaluate(self, sample: int | None = None, seed: int = 0) -> EmbeddingEvaluation:
        """Ranks the ancestors of all nodes, or of a sample, exactly."""

    def nearest(self, name: str, k: int = 10) -> list[tuple[str, float]]:
        """
        The k nearest other nodes among those of all ranks, with their distances.
        """

    def nearest_many(self, names: Sequence[str], k: int = 10) -> list[list[tuple[str, float]]]:
        """The results of `nearest` for several nodes, in one exchange."""

    def gather(self, names: Sequence[str] | None = None) -> HierarchyEmbedding:
        """
        The embedding of these nodes, in the hierarchy's order, on every rank. By default of all nodes.
        """

    def save(self, folder: spiraltorch.typing.AnyPath) -> None:
        """
        Writes files that HierarchyEmbedding.load reads, and their list, into a folder that all ranks see.
        """

    @staticmethod
    def load(folder: spiraltorch.typing.AnyPath, hierarchy: ShardedHierarchy) -> ShardedEmbedding:
        """Reads what `save` wrote, with any number of ranks."""

    @property
    def options(self) -> dict[str, Any]:
        """As HierarchyEmbedding has them."""

    @property
    def epochs_done(self) -> int:
        """The finished epochs, burn-in included."""

    @property
    def exact_nodes(self) -> int | None:
        """As HierarchyEmbedding.exact_nodes."""

    def __repr__(self) -> str: ...

class SentenceEncoder(TextEncoder):
    """
    A pretrained sentence-transformers model: BERT or DistilBERT with a WordPiece or Unigram tokenizer. It takes a folder, or a name such as 'multilingual' that is downloaded once through huggingface_hub.
    """

    def __init__(self, name_or_folder: spiraltorch.typing.AnyPath = 'sentence-transformers/all-MiniLM-L6-v2', *, device: str | None = None, revision: str | None = None, curvature: float = -1.0) -> None: ...

    def encode(self, texts: Iterable[str] | str) -> Tensor:
        """
        One row per text, on the CPU. Texts are truncated to `max_length` tokens.
        """

    def encode_query(self, texts: Iterable[str] | str) -> Tensor:
        """
        `encode` with the model's prompt for queries, such as E5's 'query: ', if it has one.
        """

    def encode_document(self, texts: Iterable[str] | str) -> Tensor:
        """`encode` with the model's prompt for documents, if it has one."""

    def without_prompts(self) -> SentenceEncoder:
        """A copy that ignores these two prompts, as 0.2.0 did."""

    def with_prompts(self, query: str, document: str) -> SentenceEncoder:
        """A copy with other prompts. Indexes and classifiers store them."""

    @property
    def query_prompt(self) -> str:
        """The prompt of `encode_query`."""

    @property
    def document_prompt(self) -> str:
        """That of `encode_document`."""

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
        """The most tokens of a text."""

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
    For each node, ranked pairs of counterpart and score. `dict(mapping)` has all.
    """

    def to_pandas(self) -> Any:
        """
        A data frame with the rows and columns of the CSV file that `write` writes.
        """

    def to_columns(self) -> dict[str, list[Any]]:
        """
        The table of `to_pandas` as a dict of lists, with None for missing values. Needs no pandas.
        """

    def tier(self, node: str | int) -> str | None:
        """
        'exact', 'close' or 'broad' for a node's first counterpart, and None if it has none. Only equal names and confirmed pairs are exact.
        """

    def reason(self, node: str | int) -> str | None:
        """
        Why it has that tier, such as 'same label', 'similar names' or 'reviewed'.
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

    def write(self, path: spiraltorch.typing.AnyPath, format: str | None = None, guard_formulas: bool = False) -> None:
        """
        Writes one row per pair as 'csv', 'tsv' or 'sssom'. By default the format follows from the extension, which for SSSOM is .sssom.tsv.
        """

    def __repr__(self) -> str: ...

class SemanticIndex:
    """
    Search, placement, auditing and matching by the meaning of a hierarchy's names, synonyms and definitions. `encoder` is a SentenceEncoder, a model's name or folder, or True for the default model. Without one only spelling is compared: 'couch' does not find 'sofa'.
    """

    def __init__(self, hierarchy: Hierarchy | spiraltorch.typing.AnyPath | Any, encoder: SentenceEncoder | spiraltorch.typing.AnyPath | bool | None | None = None) -> None: ...

    def search(self, texts: Iterable[str] | str, k: int = 10) -> Any:
        """
        Up to k pairs of node and similarity for a text, or a list of those for several texts.
        """

    def suggest_parents(self, names: Iterable[str] | str, k: int = 5, *, definitions: Iterable[str | None] | str | None | None = None) -> Any:
        """
        Up to k pairs of parent and score for a new name, or a list of those for several names. The parent None is the top level. `definitions` has a text or None for each name.
        """

    def audit(self, k: int = 20, *, view: spiraltorch.typing.AnyPath | None = None) -> spiraltorch.semantic.Audit:
        """
        Up to k suspect nodes, each with a better parent, and up to k likely duplicates. `view` is the path of an HTML page that marks them.
        """

    def match(self, other: Hierarchy | spiraltorch.typing.AnyPath | Any, k: int = 1, confirmed: Mapping[Any, Any] | Iterable[Any] | spiraltorch.typing.AnyPath | None | None = None, *, equivalent: bool = False, threshold: float | None = None, rejected: Mapping[Any, Any] | Iterable[Any] | None | None = None) -> HierarchyMapping:
        """
        For each node, up to k counterparts in another hierarchy or index. Scores are not probabilities.

        - `confirmed`: a dict, pairs, or a reviewed file or DataFrame. Its pairs are taken as given and guide their relatives, and its rejections stand.
        - `equivalent`: only exact and close matches, one to one; other nodes get an empty list.
        - `threshold`: the least score of these, by default 0.75.
        - `rejected`: pairs that must not match; `(node, None)` gives a node no counterpart.
        """

    def evaluate_search(self, seed: int = 0) -> dict[str, Any]:
        """
        The accuracy of searching the names alone for synonyms and definitions.
        """

    def evaluate_suggestions(self, seed: int = 0, *, definitions: bool = False) -> dict[str, Any]:
        """
        The accuracy of `suggest_parents` on held-out leaves, with or without their definitions.
        """

    def evaluate_audit(self, seed: int = 0) -> dict[str, Any]:
        """
        Of leaves that are moved far or near, the fraction among the 2% most suspect nodes.
        """

    def evaluate_match(self, other: Hierarchy | spiraltorch.typing.AnyPath | Any, confirmed: Mapping[Any, Any] | Iterable[Any] | spiraltorch.typing.AnyPath | None, seed: int = 0) -> dict[str, Any]:
        """
        The accuracy of `match`, by two-fold cross-validation of the confirmed pairs.
        """

    @property
    def hierarchy(self) -> Hierarchy:
        """The hierarchy."""

    @property
    def encoder(self) -> SentenceEncoder | None:
        """The encoder, or None."""

    def save(self, path: spiraltorch.typing.AnyPath) -> None:
        """
        Stores the hierarchy, the encoded texts and the encoder's name, as safetensors.
        """

    @staticmethod
    def load(path: spiraltorch.typing.AnyPath, encoder: SentenceEncoder | spiraltorch.typing.AnyPath | bool | None | None = None) -> SemanticIndex:
        """
        Reads what `save` wrote, and opens its encoder unless that is given. Another one is refused.
        """

    def __repr__(self) -> str: ...

class PathAnswer:
    """The predicted path of a text."""

    @property
    def path(self) -> tuple[str, ...]:
        """The nodes from the top; empty if no level reaches the threshold."""

    @property
    def labels(self) -> tuple[str, ...]:
        """The labels of the path's nodes; a node without one has its id."""

    @property
    def confidences(self) -> tuple[float, ...]:
        """For each level, the probability that the text belongs there or below."""

    @property
    def confidence(self) -> float:
        """
        The confidence of the class if `complete`, else of the last level; 0 without one.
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
    """The predictions for many texts."""

    @property
    def paths(self) -> list[tuple[str, ...]]:
        """For each text its path."""

    @property
    def confidences(self) -> list[float]:
        """For each text its prediction's `confidence`."""

    @property
    def nodes(self) -> list[int]:
        """For each text a number of its path; the empty path has 0."""

    def __getitem__(self, row: int) -> PathAnswer: ...

    def __iter__(self) -> Iterator[PathAnswer]: ...

    def to_pandas(self) -> Any:
        """
        A data frame with the columns that `label_file` adds, and the index of the texts.
        """

    def to_columns(self) -> dict[str, list[Any]]:
        """
        The table of `to_pandas` as a dict of lists, with None for missing values. Needs no pandas.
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
    def untested_classes(self) -> int:
        """Classes without a tested text."""

    @property
    def single_text_classes(self) -> int:
        """
        Classes with one distinct text in this training, which is never held out.
        """

    @property
    def single_text_share(self) -> float:
        """Fraction of the training's texts in those classes."""

    @property
    def from_names(self) -> int:
        """Leaves trained on their names; not counted in `learnt`."""

    @property
    def unknown_labels(self) -> int:
        """Tested texts whose label is no class; they count as errors."""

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
        How far confidence and accuracy are apart, on average over ten ranges of confidence.
        """

    @property
    def levels(self) -> list[float]:
        """Accuracy down to each level, of labels that reach it."""

    @property
    def precision_at(self) -> list[float]:
        """With several labels: precision at k = 1 to 10."""

    @property
    def recall_at(self) -> list[float]:
        """With several labels: recall at k = 1 to 10."""

    @property
    def f1(self) -> float | None:
        """With several labels: the micro-averaged F1 at the threshold."""

    @property
    def labels(self) -> dict[str, str]:
        """By id, the labels of the hierarchy's nodes."""

    @property
    def sure(self) -> list[dict[str, Any]]:
        """
        For several confidence thresholds (key `sure`): the fractions `answered` and `complete`, and the accuracy `right`.
        """

    @property
    def confusions(self) -> list[dict[str, Any]]:
        """Classes most mixed up: `first`, `second`, `texts`."""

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
        """Writes `json()` or `svg()` to a name that ends so, else `text()`."""

    def __repr__(self) -> str: ...

class PathClassifier:
    """
    A hierarchical text classifier: trains on labelled texts, and predicts a path in a taxonomy with a confidence for each level.
    """

    def __init__(self, *, dim: int = 64, epochs: int | None = None, lr: float = 0.2, dropout: float = 0.5, soft: float = 0.1, head: str = 'auto', hold: float | None = None, ngrams: int = 1000000, column_weights: Sequence[float] | None = None, feature_weight: float = 1.0, separator: str = ' > ', seed: int = 0, random_state: int | None = None, encoder: SentenceEncoder | spiraltorch.typing.AnyPath | bool | None | None = None, multilabel: bool = False, label_separator: str = '', reject_off_topic: bool = True) -> None:
        """
        Creates an untrained classifier.

        - `dim`: the dimension of the text vectors: 32, 64, … 1024.
        - `epochs`: by default 5, with the tree head 15, and more for few texts.
        - `lr`: Adagrad's initial learning rate, which decays to 0.
        - `dropout`: the n-gram dropout probability. For documents the default rises, unless `epochs` is given.
        - `soft`: label smoothing towards sibling classes, with the flat head.
        - `head`: 'flat' is one softmax, 'tree' one for each parent, 'auto' flat up to 5,000 classes.
        - `hold`: the fraction of the texts held out for calibration and the report; by default about 5 %.
        - `ngrams`: the maximum vocabulary size; the most frequent n-grams are used.
        - `column_weights`: one for each column of text; by default equal.
        - `feature_weight`: the weight of all features, relative to the texts.
        - `separator`: between the levels of a label that is one string.
        - `random_state`, or `seed`: the random seed.
        - `encoder`: a SentenceEncoder, a model's name or folder, or True for the default model. It replaces the n-grams, and needs few examples or none.
        - `multilabel`: a text may have several labels.
        - `label_separator`: between the labels of one string; by default ';' or '|'.
        - `reject_off_topic`: with `multilabel`, a text of which little is recognised gets no label.
        """

    @property
    def options(self) -> dict[str, Any]:
        """The options of its constructor."""

    @property
    def classes(self) -> list[tuple[str, ...]]:
        """The paths of all classes."""

    @property
    def column_names(self) -> dict[str, list[str]]:
        """
        The columns of `text`, `label` and `features` that it was trained on, if they had names.
        """

    @property
    def is_fitted(self) -> bool:
        """Whether it is trained."""

    @property
    def temperature(self) -> float:
        """
        The divisor of the scores that calibrates confidences on held-out texts.
        """

    @property
    def is_calibrated(self) -> bool:
        """Whether enough texts were held out to calibrate the confidences."""

    @property
    def threshold(self) -> float | None:
        """
        Of a multi-label classifier: the confidence from which a label is predicted.
        """

    @property
    def reject_off_topic(self) -> bool:
        """That option, which can be changed without a new training."""

    @reject_off_topic.setter
    def reject_off_topic(self, arg: bool, /) -> None: ...

    def __repr__(self) -> str: ...

    def fit(self, texts: Iterable[str | int | None | Sequence[str | int | None]] | None = None, labels: Iterable[Any] | None = None, *, weights: spiraltorch.typing.Numbers | None = None, features: spiraltorch.typing.TensorLike | None = None, hierarchy: Hierarchy | None = None, update: bool = False, checkpoint: spiraltorch.typing.AnyPath | None = None, checkpoint_seconds: float = 30.0, suspects: int = 20, unlabelled: Iterable[str | int | None | Sequence[str | int | None]] | None = None, inner_nodes: bool | None = None) -> PathReport:
        """
        Trains the classifier, and returns a report on held-out texts. A failure leaves it unchanged.

        - `texts`: strings, or rows with one for each column; a data frame too, whose columns are later matched by name.
        - `labels`: the names of each path's levels, or one string with separators. With `multilabel`, a list of such labels for each text.
        - `weights`, `features`: a number, and a row of numbers, for each text.
        - `hierarchy`: labels name its nodes by id, label or path; a leaf without texts is trained on its name.
        - `update`: continues the training, with new words and classes.
        - `checkpoint`: a checkpoint file; if it exists, the training resumes from it.
        - `suspects`: the maximum number of suspected label errors in the report.
        - `unlabelled`: texts without labels, to which a classifier with an encoder adapts.
        - `inner_nodes`: whether the inner nodes of `hierarchy` are classes too; by default with an encoder and no examples.
        """

    def evaluate_file(self, path: spiraltorch.typing.AnyPath, text: str | Sequence[str] | None = None, label: str | Sequence[str] | None = None, *, suspects: int = 20) -> PathReport:
        """
        `evaluate` on a table, whose columns are by default those of the training.
        """

    def fit_file(self, path: spiraltorch.typing.AnyPath, text: str | Sequence[str] | None = None, label: str | Sequence[str] | None = None, *, features: str | Sequence[str] | None = None, weight: str | None = None, delimiter: str | None = None, encoding: str | None = None, part: str | None = None, hierarchy: Hierarchy | None = None, update: bool = False, checkpoint: spiraltorch.typing.AnyPath | None = None, checkpoint_seconds: float = 30.0, suspects: int = 20, unlabelled: Iterable[str | int | None | Sequence[str | int | None]] | None = None, inner_nodes: bool | None = None) -> PathReport:
        """
        `fit` from a table with a header, which may be larger than memory. `text`, `label`, `features` and `weight` name its columns. A file in fastText's format needs none.
        """

    def predict(self, text: str | Sequence[str | None] | Mapping[str, Any], *, threshold: float | None = None, sure: float = 0.0, features: spiraltorch.typing.TensorLike | None = None) -> PathAnswer:
        """
        The path of the most likely class. It stops before the first level whose confidence is below `threshold` (formerly `sure`).
        """

    def predict_many(self, texts: Iterable[str | int | None | Sequence[str | int | None]], *, threshold: float | None = None, sure: float = 0.0, features: spiraltorch.typing.TensorLike | None = None) -> PathAnswers:
        """`predict` for many texts, on all threads."""

    def top(self, text: str | Sequence[str | None] | Mapping[str, Any], k: int = 5, *, features: spiraltorch.typing.TensorLike | None = None) -> list[PathAnswer]:
        """The k most likely classes, the best first."""

    def predict_labels(self, texts: Iterable[str | int | None | Sequence[str | int | None]], *, threshold: float | None = None, features: spiraltorch.typing.TensorLike | None = None) -> list[list[PathAnswer]]:
        """
        Of a multi-label classifier: for each text the classes whose confidence reaches the threshold, by default the model's. None of them is an ancestor of another.
        """

    def predict_proba(self, texts: Iterable[str | int | None | Sequence[str | int | None]], *, features: spiraltorch.typing.TensorLike | None = None) -> Tensor:
        """A row for each text with the confidence of each of `classes`."""

    def why(self, text: str | Sequence[str | None] | Mapping[str, Any], *, features: spiraltorch.typing.TensorLike | None = None) -> list[tuple[str, float]]:
        """
        The most influential words, the strongest first: each with what the predicted class loses in confidence without it.
        """

    def evaluate(self, texts: Iterable[str | int | None | Sequence[str | int | None]], labels: Iterable[Any], *, features: spiraltorch.typing.TensorLike | None = None, suspects: int = 20) -> PathReport:
        """Compares predictions with labels, and returns a report."""

    def label_file(self, path: spiraltorch.typing.AnyPath, out: spiraltorch.typing.AnyPath, *, threshold: float | None = None, sure: float = 0.0, top: int = 0, why: int = 0, guard_formulas: bool = False, text: str | Sequence[str] | None = None, features: str | Sequence[str] | None = None, delimiter: str | None = None, encoding: str | None = None, part: str | None = None, lines: bool = False) -> int:
        """
        Copies a table as CSV, TSV, Parquet or Feather, with columns for the predictions, for the `top` best classes and for `why` words. `text` and `features` are by default the columns of `fit_file`. With `lines` the file has one text on each line. Returns the number of rows.
        """

    def save(self, path: spiraltorch.typing.AnyPath) -> None:
        """Writes safetensors, with vectors in half precision."""

    @staticmethod
    def load(path: spiraltorch.typing.AnyPath, *, mmap: bool = False, encoder: SentenceEncoder | spiraltorch.typing.AnyPath | bool | None | None = None) -> PathClassifier:
        """
        Reads what `save` wrote. With `mmap` the file is memory-mapped, so that processes share the vectors. It may then be replaced (`save`, `mv`), but overwriting it in place (`cp`) can crash the process. The recorded `encoder` is opened unless it is given.
        """

    def __getstate__(self) -> bytes: ...

    def __setstate__(self, arg: bytes, /) -> None: ...

    def __copy__(self) -> PathClassifier: ...

    def __deepcopy__(self, memo: dict[int, Any]) -> PathClassifier: ...

class Server:
    """
    Serves a hierarchy over HTTP from background threads. It takes the files and options of `spiraltorch serve`, and runs inside a `with` block or between `start` and `stop`.
    """

    def __init__(self, *files: spiraltorch.typing.AnyPath, host: str = '127.0.0.1', port: int = 8000, token: str | None = None, no_auth: bool = False, allow_origins: Sequence[str] = (), allow_hosts: Sequence[str] = (), encoder: SentenceEncoder | None = None, max_body: int = 1048576, max_batch: int = 1000, max_connections: int = 256, timeout: float = 10.0, reload_interval: float = 1.0, access_log: bool = False) -> None: ...

    def start(self) -> None:
        """Listens and returns."""

    def stop(self) -> None:
        """Stops listening, and returns when the requests in flight are answered."""

    def reload(self) -> None:
        """
        Loads the files again now. If that raises, the former model is still served.
        """

    def summary(self) -> str:
        """One line on the served hierarchy."""

    @property
    def port(self) -> int:
        """The port that it listens on."""

    @property
    def url(self) -> str:
        """Such as 'http://127.0.0.1:8000'."""

    def __enter__(self) -> Server: ...

    def __exit__(self, *args: object) -> None: ...

    def __repr__(self) -> str: ...

def run_command(arguments: list[spiraltorch.typing.AnyPath], own_process: bool = False) -> int:
    """
    Runs a command line of the program spiraltorch and returns its exit code.
    """
