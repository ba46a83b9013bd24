"""Chooses the floating-point type of a computation from its operands."""

from __future__ import annotations

from typing import Any

import torch
from torch import Tensor

from ..._core import InvalidArgument
from .._modes import is_exporting_to_onnx, is_portable

HALF_TYPES = (torch.float16, torch.bfloat16)


def widest_type(x: Tensor) -> torch.dtype:
    """Returns float64, unless the device lacks it. ONNX runtimes lack float64 or are slow in it, so
    an ONNX export uses it only if x is float64 already."""
    is_narrow = x.is_mps or (is_exporting_to_onnx() and x.dtype is not torch.float64)
    return torch.float32 if is_narrow else torch.float64


def cast(x: Tensor, dtype: torch.dtype) -> Tensor:
    """Returns x in this dtype, without calling PyTorch if x has it already."""
    return x if x.dtype is dtype else x.to(dtype)


def widened(x: Tensor) -> Tensor:
    """x in the widest type."""
    return cast(x, widest_type(x))


def at_least_float32(x: Tensor) -> Tensor:
    """Returns x in float32 if it has half precision, and else as it is."""
    return x.float() if x.dtype in HALF_TYPES else x


def checked_compute_dtype(name: str, dtype: Any, *half_types: torch.dtype) -> torch.dtype | None:
    """The value of an option `compute_dtype`, for a layer that also takes these half types."""
    if dtype not in (None, *half_types, torch.float32, torch.float64):
        raise InvalidArgument(
            f"[{name}] compute_dtype: got {dtype!r}, expected None (chosen from the operands), "
            f"{''.join(f'{half}, ' for half in half_types)}torch.float32 or torch.float64"
        )
    checked: torch.dtype | None = dtype
    return checked


def largest(x: Tensor) -> Tensor:
    """Returns the maximum of x, or 0 if x is empty."""
    return x.amax() if x.numel() else x.new_zeros(())


def in_branch(x: Tensor) -> Tensor:
    """Returns x contiguous, and makes its gradient contiguous too, because both branches of
    `torch.cond` must produce the same strides."""
    return x.flatten().view_as(x)


_COND_HAS_GRADIENTS = torch.__version__ >= "2.9"


def can_branch() -> bool:
    """Whether a compiler traces this call, and can differentiate `torch.cond`."""
    return bool(torch.compiler.is_compiling() and _COND_HAS_GRADIENTS and not is_portable())
