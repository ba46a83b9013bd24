"""The lists and numbers that masks and index tensors give to Python's built-in functions."""

from __future__ import annotations

import numbers
import operator
from collections.abc import Callable, Iterator
from typing import Any, NoReturn

from ._core import IndexTensor, InvalidArgument, Mask, Tensor


class Count(int):
    """The result of `(a == b).sum()`: an int with the methods that PyTorch's users call."""

    __slots__ = ()

    def item(self) -> int:
        """Returns the plain int."""
        return int(self)

    def float(self) -> Tensor:
        """Returns the count as a (1, 1) tensor."""
        return Tensor.full(1, 1, self)

    def __reduce__(self) -> tuple[type[int], tuple[int]]:
        return int, (int(self),)


class Row(list[Any]):
    """A row of a Mask or an IndexTensor. It is a list, and stands for its element if it has one.

    So `any(x[:, 0] > 0)` and `p == 2 for p in x.argmax(1)` mean what they do in PyTorch.
    """

    __slots__ = ()

    def item(self) -> Any:
        """Returns the only element."""
        if len(self) != 1:
            raise InvalidArgument(
                f"[row] got a row of {len(self)} elements, expected one. Python's loops, any, all "
                "and sum see the rows of a matrix, and a vector is one row. Write `mask.any()`, "
                "`mask.all()` or `mask.sum()`, or loop over the column `x.T`"
            )
        return self[0]

    def __bool__(self) -> bool:
        if len(self) > 1 and not isinstance(self[0], bool):
            return bool(IndexTensor(self, device="cpu"))  # true, with a warning
        return len(self) > 0 and bool(self.item())

    def __int__(self) -> int:
        return int(self.item())

    def __float__(self) -> float:
        return float(self.item())

    def __index__(self) -> NoReturn:
        # NumPy would prefer a number to the list, and so drop an axis of `array[row]`. It ignores
        # this error, whereas a Python sequence shows it.
        raise TypeError("[row] a row of indices is a list, so write `names[row.item()]`")

    def __hash__(self) -> int:  # type: ignore[override]
        return hash(self[0] if len(self) == 1 else list(self))

    def __radd__(self, other: Any) -> Any:
        return other + self.item() if isinstance(other, int | float) else NotImplemented

    def __format__(self, specification: str) -> str:
        return format(self.item(), specification) if specification else str(self)

    def __reduce_ex__(self, protocol: Any) -> tuple[type[list[Any]], tuple[list[Any]]]:
        return list, (list(self),)


def _comparison(name: str) -> Callable[[Row, Any], Any]:
    of_lists, of_elements = getattr(list, name), getattr(operator, name)

    def compare(row: Row, other: Any) -> Any:
        is_element = len(row) == 1 and not isinstance(other, list | tuple)
        if is_element or isinstance(other, numbers.Number):
            return of_elements(row.item(), other)
        return of_lists(row, other)

    return compare


for _name in ("__eq__", "__ne__", "__lt__", "__le__", "__gt__", "__ge__"):
    setattr(Row, _name, _comparison(_name))


def rows_of(matrix: IndexTensor | Mask) -> Iterator[list[Any]]:
    """Returns an iterator over the rows. A matrix of indices that is no vector has plain lists."""
    is_plain = isinstance(matrix, IndexTensor) and min(matrix.shape) > 1
    return iter(matrix.tolist()) if is_plain else map(Row, matrix.tolist())
