"""Calls of the core on PyTorch's memory. On a GPU they run on PyTorch's current stream and take
memory from its allocator."""

# mypy: disable-error-code="import-not-found, misc"

from __future__ import annotations

import functools
from typing import TYPE_CHECKING, Any

import torch

from .._core import _bridge_call  # type: ignore[attr-defined]

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Sequence

    from .._core import Tensor


def _capsule(x: torch.Tensor) -> Any:
    """A bare DLPack capsule, which avoids the protocol's device and stream queries."""
    if x.is_neg() or x._is_zerotensor():  # flags in place of values, which a capsule loses
        x = x.clone()
    return torch.to_dlpack(x.detach() if x.requires_grad else x)


@functools.cache
def _allocator(device: torch.device) -> Callable[[int], torch.Tensor]:
    return functools.partial(torch.empty, dtype=torch.float32, device=device)


def call(
    function: Callable[[list[Tensor]], Iterable[Any]], matrices: Sequence[torch.Tensor]
) -> list[Any]:
    """The results of `function` on the matrices, as PyTorch's tensors; None stays None. On a GPU
    indices arrive as the bits of float32."""
    capsules = [_capsule(x) for x in matrices]
    if not matrices[0].is_cuda:
        return [
            None if x is None else torch.from_dlpack(x) for x in _bridge_call(function, capsules)
        ]
    device = matrices[0].device
    stream = torch._C._cuda_getCurrentRawStream(device.index)
    results: list[Any] = _bridge_call(function, capsules, stream, _allocator(device))
    return results


@functools.cache
def _dlpack_device(device: torch.device) -> tuple[int, int]:
    kind, index = torch.empty(0, device=device).__dlpack_device__()
    return int(kind), index


def gpu_of(x: torch.Tensor) -> tuple[int, int, int, Any] | None:
    """Where the core's `_torch_*` functions run for x; None on the CPU."""
    if not x.is_cuda:
        return None
    device = x.device
    stream = torch._C._cuda_getCurrentRawStream(device.index)
    return *_dlpack_device(device), stream, _allocator(device)


def dense(x: torch.Tensor) -> torch.Tensor:
    """x as these functions read it: contiguous, with values in place of flags."""
    return (x.clone() if x.is_neg() or x._is_zerotensor() else x).contiguous()
