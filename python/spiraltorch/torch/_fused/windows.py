"""The sliding windows of convolution and pooling."""

from __future__ import annotations

import functools
import operator
from typing import TYPE_CHECKING, NamedTuple

from ..._core import InvalidArgument

if TYPE_CHECKING:
    from torch import Tensor


_ONE_ROW = 1, 1, 1, 0, 1


@functools.lru_cache(maxsize=1024)
def _arguments_of(down: tuple[int, ...], across: tuple[int, ...]) -> dict[str, int]:
    """Names the sizes of both axes, as `Grids` in windows.cuh does. It checks them again, because a
    user may have assigned them after construction."""
    found: dict[str, int] = {}
    for name, (length, size, stride, padding, dilation) in (("y", down), ("x", across)):
        if min(size, stride, dilation) < 1 or padding < 0:
            raise InvalidArgument(
                "[spiraltorch.torch] windows need a positive kernel_size, stride and dilation, and "
                "a padding of at least 0"
            )
        count = (length + 2 * padding - dilation * (size - 1) - 1) // stride + 1
        sizes = length, size, stride, padding, dilation, count
        keys = "length", "size", "stride", "padding", "dilation", "count"
        found |= {f"{name}_{key}": operator.index(n) for key, n in zip(keys, sizes, strict=True)}
    return found


def runs_of(length: int, size: int) -> dict[str, int]:
    """Returns the kernels' arguments for all windows of this size in a sequence."""
    return _arguments_of(_ONE_ROW, (length, size, 1, 0, 1))


class Windows(NamedTuple):
    """The windows of grids with one batch axis, as in a convolution."""

    size: tuple[int, ...]
    stride: tuple[int, ...]
    padding: tuple[int, ...]
    dilation: tuple[int, ...]

    def arguments(self, grids: Tensor) -> dict[str, int]:
        """Returns the sizes along the kernels' two axes. A sequence is a grid of one row."""
        axes = tuple(zip(grids.shape[1:-1], *self, strict=True))
        return _arguments_of(*axes) if len(axes) == 2 else _arguments_of(_ONE_ROW, *axes)

    def counts(self, grids: Tensor) -> list[int]:
        """The number of windows along each axis."""
        axes = zip(grids.shape[1:-1], *self, strict=True)
        return [(n + 2 * p - d * (k - 1) - 1) // s + 1 for n, k, s, p, d in axes]
