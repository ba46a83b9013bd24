"""Type aliases and protocols in this package's signatures. Programs may use them as well."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import TYPE_CHECKING, Any, ParamSpec, Protocol, SupportsFloat, TypeAlias, TypeVar

from ._elements import Extrema as Extrema
from ._elements import Number as Number
from ._elements import Whole as Whole

if TYPE_CHECKING:
    from types import EllipsisType

    import numpy
    import numpy.typing

    from ._core import (
        BandEnergy,
        DataLoader,
        FitState,
        Hierarchy,
        IndexTensor,
        Loss,
        Mask,
        Metric,
        Module,
        Tensor,
    )

P = ParamSpec("P")
T_co = TypeVar("T_co", covariant=True)
AnyModule = TypeVar("AnyModule", bound="Module")


class ListLike(Protocol[T_co]):
    """An object with a length and integer indexing: a list, a tuple, a range, an array."""

    def __len__(self) -> int: ...
    def __getitem__(self, index: int, /) -> T_co: ...


class SupportsDLPack(Protocol):
    """An array that others may read by DLPack."""

    def __dlpack_device__(self) -> Any: ...


class SupportsArray(Protocol):
    """An object that NumPy converts through `__array__`."""

    def __array__(self, *args: Any, **kwargs: Any) -> Any: ...


class SupportsArrowStream(Protocol):
    """A table or a column that others may read by Arrow's C interface."""

    def __arrow_c_stream__(self, requested_schema: Any = None) -> Any: ...


class SupportsColumns(Protocol):
    """A data frame."""

    @property
    def columns(self) -> Any:
        """The names of the columns."""
        ...


class Readable(Protocol):
    """An open file, or an object with the same method `read`."""

    def read(self) -> bytes | str:
        """Returns the rest of the content."""
        ...


class Graph(Protocol):
    """A networkx graph, or an object with the same interface."""

    def is_directed(self) -> bool:
        """Returns whether the edges have a direction."""
        ...


class HasForward(Protocol[P, T_co]):
    """A module whose call has the signature of its `forward`."""

    def forward(self, *args: P.args, **kwargs: P.kwargs) -> T_co:
        """Computes the module's result."""
        ...


class OnFitStart(Protocol):
    """A callback that is called when a fit begins."""

    def on_fit_start(self, state: FitState, /) -> Any:
        """Receives the state before the first epoch."""
        ...


class OnEpochStart(Protocol):
    """A callback that is called before each epoch."""

    def on_epoch_start(self, state: FitState, /) -> Any:
        """Receives the state before an epoch."""
        ...


class OnBatchEnd(Protocol):
    """A callback that is called after each batch."""

    def on_batch_end(self, state: FitState, /) -> Any:
        """Receives the state after a batch."""
        ...


class OnEpochEnd(Protocol):
    """A callback that is called after each epoch."""

    def on_epoch_end(self, state: FitState, /) -> Any:
        """Receives the state after an epoch."""
        ...


class OnFitEnd(Protocol):
    """A callback that is called when a fit ends."""

    def on_fit_end(self, state: FitState, /) -> Any:
        """Receives the state after the last epoch."""
        ...


Callback: TypeAlias = OnFitStart | OnEpochStart | OnBatchEnd | OnEpochEnd | OnFitEnd
"""An object with one of these methods, or several. `state.stop = True` ends the fit."""

Numbers: TypeAlias = ListLike[SupportsFloat] | SupportsDLPack
"""A list of numbers, or any array."""

Rows: TypeAlias = ListLike[Numbers] | SupportsDLPack
"""A list of rows, or any array."""

ArrayLike: TypeAlias = SupportsFloat | Numbers | Rows | SupportsArray
"""A number, a list of numbers, a list of rows, or any array."""

TensorLike: TypeAlias = "Tensor | Numbers | Rows | SupportsArray"
"""A Tensor, or anything that converts to one: an array, or a list of numbers or of rows."""

Points: TypeAlias = Numbers | Rows | SupportsArray
"""A point as a list of numbers, several as a list of rows, or any array."""

ComplexNumbers: TypeAlias = ListLike[complex] | ListLike[ListLike[complex]]
"""A list of complex numbers, of pairs (re, im) or of rows, or an array."""

FloatArray: TypeAlias = "numpy.typing.NDArray[numpy.float64]"
"""An array of NumPy."""

Float32Type: TypeAlias = "numpy.dtype[numpy.float32]"
"""The type of a tensor's numbers."""

BoolType: TypeAlias = "numpy.dtype[numpy.bool_]"
"""The type of truth values."""

Float32Array: TypeAlias = "numpy.typing.NDArray[numpy.float32]"
"""An array of NumPy with a tensor's numbers."""

BoolArray: TypeAlias = "numpy.typing.NDArray[numpy.bool_]"
"""An array of truth values."""

IntArray: TypeAlias = "numpy.typing.NDArray[numpy.signedinteger[Any]]"
"""An array of indices or counts."""

ComplexType: TypeAlias = "numpy.dtype[numpy.complex64]"
"""The type of a complex tensor's numbers."""

ComplexArray: TypeAlias = "numpy.typing.NDArray[numpy.complex64]"
"""An array of these."""

Selection: TypeAlias = "slice | Mask | IndexTensor | list[int] | list[bool] | SupportsDLPack"
"""What selects several rows or columns: a slice, numbers in a list or an array, or a mask."""

Key: TypeAlias = "int | Selection"
"""The same, or one number."""

Subscript: TypeAlias = "Key | EllipsisType | None | tuple[Key | EllipsisType | None, ...]"
"""What stands in a tensor's square brackets."""

Indices: TypeAlias = "IndexTensor | ListLike[int]"
"""Numbers of rows."""

RowNumbers: TypeAlias = "Indices | ListLike[ListLike[int]]"
"""Numbers of rows, also several for each row of the result."""

AnyPath: TypeAlias = str | bytes | os.PathLike[str] | os.PathLike[bytes]
"""The name of a file."""

Frame: TypeAlias = SupportsArrowStream | SupportsColumns
"""A table of pandas, Polars, Arrow and others."""

TableRows: TypeAlias = AnyPath | Frame | Mapping[Any, Any] | ListLike[Mapping[Any, Any]]
"""Rows with named columns: a file, a data frame, a dict of columns or a list of dicts."""

Columns: TypeAlias = str | int | ListLike[str | int]
"""One column of a table or several, by name or number."""

Edges: TypeAlias = "Iterable[Sequence[Any]] | Mapping[Any, Any] | Graph | Frame | Hierarchy"
"""Pairs (child, parent), triples with a weight, a dict of parents, a graph or a data frame."""

Batches: TypeAlias = "Iterable[Sequence[Tensor | None]]"
"""A DataLoader, or any other source of (input, target) or (input, target, weight)."""

AnyRows: TypeAlias = "ArrayLike | TableRows | DataLoader | Iterable[Tensor | Sequence[Tensor]]"
"""What a module can return."""

LossFunction: TypeAlias = (
    "Callable[[Tensor, Tensor], Tensor] | Callable[[Tensor, Tensor, Tensor], Tensor]"
)
"""Of (prediction, target), and of the weights of batches that have some."""

Layer: TypeAlias = "Module | Callable[[Tensor], Tensor]"
"""A module, or a function of a tensor."""

AnyLoss: TypeAlias = "Loss | LossFunction"
"""A loss as an object, or as a function."""

AnyMetric: TypeAlias = "str | Metric | Callable[[Tensor, Tensor], SupportsFloat]"
"""A metric's name, a Metric or a function of (prediction, target)."""

Metrics: TypeAlias = "AnyMetric | Iterable[AnyMetric]"
"""One or several."""

BandWeights: TypeAlias = "Numbers | Callable[[BandEnergy], Numbers]"
"""Weights of a gradient's large, middle and small entries, or a function that gives them."""
