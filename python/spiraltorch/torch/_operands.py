"""Types and shapes of operands. Points are along the last axis, and the others are broadcast."""

from __future__ import annotations

import functools
import math
from types import SimpleNamespace
from typing import TYPE_CHECKING, Any, NamedTuple

import torch

from .. import _bridge
from .._core import DeviceError, DTypeError, InvalidArgument
from ._mix_ups import not_a_tensor
from ._modes import is_capturing, is_eager

if TYPE_CHECKING:
    from collections.abc import Sequence

OF_MATRICES = ("dist_matrix", "gyromidpoint", "mobius_matvec")  # the others work row by row
_NUMBER_OPERAND = {"geodesic": 2, "gyromidpoint": 1, "mobius_scalar": 0}


def checked(name: str, x: Any) -> torch.Tensor:
    """Returns x in float32 or float64, or raises an error if the core cannot use it."""
    if not isinstance(x, torch.Tensor):
        raise not_a_tensor(name, "operand", x)
    if x.layout is not torch.strided:
        raise InvalidArgument(
            f"[{name}] the layout {x.layout} is not supported: pass a dense tensor (x.to_dense())"
        )
    if not (x.is_cpu or x.is_cuda or x.is_meta):
        raise DeviceError(
            f"[{name}] the tensor is on {x.device}: move it to the CPU (x.cpu()) or to CUDA"
        )
    if x.dtype is torch.float32 or x.dtype is torch.float64:
        return x
    if x.dtype in (torch.float16, torch.bfloat16):
        return x.float()
    raise DTypeError(
        f"[{name}] operand: got {x.dtype}, expected a floating-point tensor (x.float())"
    )


def check_devices(name: str, x: torch.Tensor, y: torch.Tensor) -> None:
    """Raises an error unless both operands are on one device."""
    if x is not y and x.device != y.device:
        raise DeviceError(
            f"[{name}] operands: got tensors on {x.device} and {y.device}, expected one device"
        )


def can_wait_for(x: torch.Tensor) -> bool:
    """Whether a branch may depend on the values of x, if need be by waiting for a GPU."""
    return is_eager() and not x.is_meta and not is_capturing()


def misfit(name: str, shapes: Sequence[Sequence[int]]) -> InvalidArgument:
    """Returns the error for operands whose shapes do not match."""
    found = ", ".join(str(tuple(shape)) for shape in shapes)
    return InvalidArgument(f"[{name}] operands: got shapes {found}, which do not fit")


def check_widths(name: str, has_time: bool, shapes: Sequence[Sequence[int]]) -> None:
    """Raises an error for operands that the core would refuse. Broadcast axes are not compared."""
    first, last, number = shapes[0], shapes[-1], _NUMBER_OPERAND.get(name)
    fits = name not in OF_MATRICES or all(len(shape) == 2 for shape in shapes)
    if fits and name == "mobius_matvec":
        fits = first[0] + has_time == last[1]
    elif fits:
        width = (last if number == 0 else first)[-1]
        fits = all(shape[-1] == (1 if i == number else width) for i, shape in enumerate(shapes))
        fits = fits and width >= 1 + (has_time and name != "from_poincare")
    if not fits or (name == "gyromidpoint" and not 0 < first[0] == last[0]):
        raise misfit(name, shapes)


def leading_axes(name: str, has_time: bool, shapes: Sequence[Sequence[int]]) -> Sequence[int]:
    """Checks the operands of a row-wise operation, and returns their broadcast leading shape."""
    check_widths(name, has_time, shapes)
    axes = [shape[:-1] for shape in shapes if len(shape) > 1 and name not in OF_MATRICES] or [()]
    if all(other == axes[0] for other in axes):  # `broadcast_shapes` is slow, and imports SymPy
        return axes[0]
    try:
        return tuple(torch.broadcast_shapes(*axes))
    except RuntimeError as error:
        raise misfit(name, shapes) from error


class Layout(NamedTuple):
    """The shapes for one kernel launch."""

    result: tuple[int, ...]
    gradients: tuple[tuple[int, ...], ...]  # PyTorch sums them over broadcast axes
    is_expanded: tuple[bool, ...]  # per operand; the kernels broadcast a single row themselves


@functools.lru_cache(maxsize=4096)
def layout_of(name: str, has_time: bool, *shapes: tuple[int, ...]) -> Layout | None:
    """Returns the layout, or None if the operation needs several kernels or has no rows."""
    leading = leading_axes(name, has_time, shapes)
    if any(0 in shape for shape in shapes):
        return None
    if name == "dist_matrix":
        return Layout((shapes[0][0], shapes[1][0]), shapes, (False, False))
    if name in OF_MATRICES or (has_time and name.startswith(("mobius", "from"))):
        return None
    width = _bridge.result_shape(name, [SimpleNamespace(shape=(1, s[-1])) for s in shapes])[1]
    return Layout(
        (*leading, width),
        tuple((*leading, shape[-1]) for shape in shapes),
        tuple(math.prod(shape[:-1]) not in (1, math.prod(leading)) for shape in shapes),
    )


def rows_of(operands: Sequence[torch.Tensor], leading: Sequence[int]) -> list[torch.Tensor]:
    """The operands as matrices with a row for each element of the leading axes."""
    count = math.prod(leading)
    return [x.expand(*leading, x.shape[-1]).reshape(count, x.shape[-1]) for x in operands]


def last_sizes(a: tuple[int, ...], b: tuple[int, ...]) -> list[tuple[int, int]]:
    """Pairs the trailing sizes as broadcasting does. PyTorch 2.9 compiles every `zip` as strict."""
    return [(a[-i], b[-i]) for i in range(1, min(len(a), len(b)) + 1)]
