"""Calls a kernel of the CPU or of a GPU, with the same named arguments.

An operation of `_fused` declares them. torch_layers.cpp reads them by name for the CPU. For a GPU,
`gpu_calls` chooses a grid, and they become the members of the kernel's struct.
"""

from __future__ import annotations

import ctypes
import os
from collections.abc import Sequence
from typing import Any

import torch
from torch import Tensor, float32
from torch.compiler import is_compiling
from torch.nn import Parameter

from ... import _core
from .. import _internals
from .._internals import is_observed
from . import gpu, gpu_calls

core: Any = _core  # the stubs omit its private functions


def _openmp_of_pytorch() -> int:
    """The address of `GOMP_parallel` in the OpenMP runtime that PyTorch is linked to, or 0."""
    try:
        parallel = ctypes.CDLL(_internals.LIBRARY_FILE).GOMP_parallel
    except (AttributeError, OSError):
        return 0
    return ctypes.cast(parallel, ctypes.c_void_p).value or 0


core._layer_use_openmp(_openmp_of_pytorch())
if hasattr(os, "register_at_fork"):
    # GNU's runtime would wait forever for the threads of the parent process.
    os.register_at_fork(after_in_child=lambda: core._layer_use_openmp(0))


def are_readable(tensors: Sequence[Any], index: int | None, takes_float64: bool = False) -> bool:
    """Whether kernels can read these tensors, among which may be None.

    They must be plain memory of the GPU with this index, in float32 or half precision. For the
    index None, they must be float32 on the CPU.
    """
    try:
        for x in tensors:
            if x is None:
                continue
            kind = type(x)
            is_plain = kind is Tensor or kind is Parameter
            if index is None:
                suits = is_plain and x.dtype is float32 and x.is_cpu
            else:
                suits = (is_plain or gpu.is_plain_parameter(kind)) and x.get_device() == index
                suits = suits and x.dtype in (
                    gpu.TYPE_NAMES if takes_float64 else gpu.OPERAND_TYPES
                )
            if not (suits and x.data_ptr()) or x.is_neg():  # empty tensors and lazy zeros have 0
                return False
    except RuntimeError:  # sparse and batched tensors have no address
        return False
    return index is None or bool(gpu.launchers.get(index) or gpu.new_launcher(tensors[0]))


def has_kernel(*tensors: Any, takes_float64: bool = False) -> bool:
    """Whether kernels on the device of the first tensor can read all of them now. A layer's forward
    pass asks its `Route` instead."""
    index = tensors[0].get_device() if tensors[0].is_cuda else None
    return not (is_compiling() or is_observed()) and are_readable(tensors, index, takes_float64)


def run(name: str, like: Tensor, **arguments: Any) -> Any:
    """Calls a kernel on the device of `like`. The CPU's has as many threads as PyTorch uses."""
    if like.is_cuda:
        return getattr(gpu_calls, name)(arguments)
    return getattr(core, "_layer_" + name)(torch.get_num_threads(), arguments)


def scalar_of(x: Tensor) -> Any:
    """Returns a scalar as a kernel reads it: a number, or on a GPU the tensor itself."""
    return x if x.is_cuda else x.item()
