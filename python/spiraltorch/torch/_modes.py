"""Detects whether the current call is traced, exported, compiled or transformed, which decides the
operations that may run.

Eager calls use the core's kernels and backward passes that are written by hand. `torch.compile`
gets custom operations and branches. Export, tracing and `torch.func` can use none of these, and
share the *portable* path, which consists of plain PyTorch operations and reads no values.
"""

from __future__ import annotations

import contextlib
import warnings
from typing import TYPE_CHECKING, Any

import torch
from torch._C import _are_functorch_transforms_active
from torch.compiler import is_compiling

if TYPE_CHECKING:
    from collections.abc import Callable

# In older versions, `torch.compiler.is_exporting()` is also True under `torch.compile`.
_HAS_EXACT_IS_EXPORTING = torch.__version__ >= "2.13"
_HAS_SUPPORTED_COMPILER = torch.__version__ >= "2.9"

# PyTorch is removing TorchScript, so each of its names may be missing.
_JIT = getattr(torch, "jit", None)
_is_tracing: Callable[[], bool] = getattr(torch._C, "_is_tracing", lambda: False)
ScriptModule: Any = getattr(_JIT, "ScriptModule", ())
jit_export: Any = getattr(_JIT, "export", lambda method: method)
jit_ignore: Any = getattr(_JIT, "ignore", lambda method: method)

# The tracer warns about every shape check, but no result depends on these checks. PyTorch filters
# the same warnings for `torch.nn`.
if _tracer_warning := getattr(_JIT, "TracerWarning", None):
    warnings.filterwarnings("ignore", category=_tracer_warning, module=r"spiraltorch\.torch\.")


def is_tracing() -> bool:
    """Whether `torch.jit.trace` records this call, in which sizes are tensors."""
    return not is_compiling() and _is_tracing()


def is_exporting() -> bool:
    """Whether `torch.export` records this call, on its own or for the ONNX exporter."""
    if _HAS_EXACT_IS_EXPORTING:
        return bool(torch.compiler.is_exporting())
    return bool(getattr(torch.compiler, "_is_exporting_flag", False))


def is_exporting_to_onnx() -> bool:
    """Whether `torch.onnx.export` records this call."""
    return is_exporting() and bool(torch.onnx.is_in_onnx_export())


def is_transforming() -> bool:
    """Whether this call is inside a transformation of `torch.func`."""
    if not _HAS_SUPPORTED_COMPILER and is_compiling():
        return False
    return bool(_are_functorch_transforms_active())


def is_portable() -> bool:
    """Whether this call is exported, traced or transformed, and so may use only PyTorch's own
    operations."""
    if is_compiling():  # also True during an export
        return is_exporting() or is_transforming()
    return bool(_is_tracing() or _are_functorch_transforms_active())


def is_eager() -> bool:
    """Whether operations run as they are called, on tensors whose values can be read."""
    return not (is_compiling() or _is_tracing() or _are_functorch_transforms_active())


def specialized(number: float) -> float:
    """Makes the number a constant of the compiled graph, so that another value recompiles it.

    `torch.compile` makes a float symbolic with `dynamic=True`, or once it has seen two values. A
    branch of `torch.cond` cannot capture such a number.
    """
    if not torch.compiler.is_dynamo_compiling() or not _HAS_SUPPORTED_COMPILER:
        return number
    return float(torch.fx.experimental.symbolic_shapes.guard_scalar(number))


def function_output(x: torch.Tensor) -> torch.Tensor:
    """Returns a tensor that was changed in place, as the output of an autograd function.

    The compiler of PyTorch 2.11 would silently give such an output a gradient of 0.
    """
    return x.clone() if is_compiling() else x


def without_autocast(x: torch.Tensor) -> Any:
    """A context in which products keep the type of their operands."""
    is_off = not (is_compiling() or x.is_mps or torch._C._is_any_autocast_enabled())
    if x.is_meta or is_off:
        return contextlib.nullcontext()
    return torch.autocast(x.device.type, enabled=False)
