"""The sliding windows of convolution and pooling."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from torch import Tensor


class Windows(NamedTuple):
    """The windows of grids with one batch axis, as in a convolution."""

    size: tuple[int, ...]
    stride: tuple[int, ...]
    padding: tuple[int, ...]
    dilation: tuple[int, ...]

    def axes(self, grids: Tensor) -> tuple[tuple[int, ...], ...]:
        """Returns the length, size, stride, padding and dilation of each of the kernels' two
        axes."""
        found = tuple(zip(grids.shape[1:-1], *self, strict=True))
        return found if len(found) == 2 else ((1, 1, 1, 0, 1), *found)

    def counts(self, grids: Tensor) -> list[int]:
        """The number of windows along each axis."""
        axes = zip(grids.shape[1:-1], *self, strict=True)
        return [(n + 2 * p - d * (k - 1) - 1) // s + 1 for n, k, s, p, d in axes]
