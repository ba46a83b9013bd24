"""Calls of the core on PyTorch's memory. On a GPU they run on PyTorch's current stream and take
memory from its allocator."""

from __future__ import annotations

import functools
from typing import TYPE_CHECKING, Any

import torch

from .._core import _bridge_call  # type: ignore[attr-defined]
from . import _internals

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Sequence

    from .._core import Tensor


def _capsule(x: torch.Tensor) -> Any:
    """A bare DLPack capsule, which avoids the protocol's device and stream queries."""
    if x.is_neg() or _internals.is_zero_tensor(x):  # a capsule would lose these lazy flags
        x = x.clone()
    return torch.to_dlpack(x.detach() if x.requires_grad else x)


@functools.cache
def _allocator(device: torch.device) -> Callable[[int], torch.Tensor]:
    return functools.partial(torch.empty, dtype=torch.float32, device=device)


def call(
    function: Callable[[list[Tensor]], Iterable[Any]], matrices: Sequence[torch.Tensor]
) -> list[Any]:
    """Calls `function` on the matrices and returns its results as PyTorch tensors or None. On a
    GPU, indices are returned as bit patterns in float32 tensors."""
    capsules = [_capsule(x) for x in matrices]
    if not matrices[0].is_cuda:
        return [
            None if x is None else torch.from_dlpack(x) for x in _bridge_call(function, capsules)
        ]
    device = matrices[0].device
    stream = _internals.current_stream(device.index)
    results: list[Any] = _bridge_call(function, capsules, stream, _allocator(device))
    return results


@functools.cache
def _dlpack_device(device: torch.device) -> tuple[int, int]:
    kind, index = torch.empty(0, device=device).__dlpack_device__()
    return int(kind), index


def gpu_of(x: torch.Tensor) -> tuple[int, int, int, Any] | None:
    """Returns the device, stream and allocator for the core's `_torch_*` calls; None on the CPU."""
    if not x.is_cuda:
        return None
    device = x.device
    stream = _internals.current_stream(device.index)
    return *_dlpack_device(device), stream, _allocator(device)


def dense(x: torch.Tensor) -> torch.Tensor:
    """Returns x as the core reads it: contiguous, with lazy negation and zeros materialised."""
    return (x.clone() if x.is_neg() or _internals.is_zero_tensor(x) else x).contiguous()
