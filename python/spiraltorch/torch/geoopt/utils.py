"""geoopt's helpers for shapes."""

from __future__ import annotations

from typing import Any

import torch

from ._borrowed import fallback


def size2shape(*size: Any) -> tuple[int, ...]:
    """A shape from its sizes, or from one sequence of them."""
    return tuple(size[0]) if len(size) == 1 and isinstance(size[0], tuple | list) else size


def broadcast_shapes(*shapes: tuple[int, ...]) -> tuple[int, ...]:
    """The shape to which all of these are broadcast."""
    return tuple(torch.broadcast_shapes(*shapes))


__getattr__ = fallback(__name__)
