"""The elements of tensors as Python's numbers, and the pair that `max` and `min` return."""

from __future__ import annotations

from ._core import Tensor

TYPE_CHECKING = False  # importing typing is slow
if TYPE_CHECKING:
    from collections.abc import Iterator
    from typing import Any, NoReturn

    from ._core import IndexTensor


class Number(float):
    """An element of a tensor that is not tracked: a float that also has `item()`."""

    __slots__ = ()

    def item(self) -> float:
        """Returns the plain float."""
        return float(self)

    def __reduce__(self) -> tuple[type[float], tuple[float]]:
        return float, (float(self),)


class Whole(int):
    """An element of an index tensor, or a count: an int with the methods that PyTorch's have."""

    __slots__ = ()

    def item(self) -> int:
        """Returns the plain int."""
        return int(self)

    def __truediv__(self, other: Any) -> Any:
        quotient = int.__truediv__(self, other)
        return Number(quotient) if type(other) is int else quotient  # as in `(hits / n).item()`

    def float(self) -> Tensor:
        """Returns the number as a tensor without dimensions."""
        return Tensor(self + 0.0)

    def __reduce__(self) -> tuple[type[int], tuple[int]]:
        return int, (int(self),)


class Extrema:
    """The result of `x.max(dim)` or `x.min(dim)`, which unpacks as `values, indices`.

    It is no tuple, so that arithmetic does not read it as two rows.
    """

    __slots__ = ("indices", "values")
    __array_ufunc__ = None

    def __init__(self, values: Tensor, indices: IndexTensor) -> None:
        self.values = values
        """The largest or smallest elements."""
        self.indices = indices
        """Their positions along the axis."""

    def __iter__(self) -> Iterator[Any]:
        return iter((self.values, self.indices))

    def __getitem__(self, index: int) -> Any:
        return (self.values, self.indices)[index]

    def __len__(self) -> NoReturn:
        raise TypeError(
            "got values and indices, expected a tensor: write `.values`, or call amax or amin"
        )

    def __repr__(self) -> str:
        return f"Extrema(values={self.values!r}, indices={self.indices!r})"
