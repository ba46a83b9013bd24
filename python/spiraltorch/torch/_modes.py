"""Detects whether the current call is traced, exported, compiled or transformed, which decides the
operations that may run.

Eager calls use the core's kernels and backward passes that are written by hand. `torch.compile`
gets custom operations and branches. Export, tracing and `torch.func` can use none of these, and
share the *portable* path, which consists of plain PyTorch operations and reads no values.
"""

from __future__ import annotations

import contextlib
import warnings
from typing import Any

import torch
from torch.compiler import is_compiling

from . import _internals
from ._internals import is_exporting

_HAS_SUPPORTED_COMPILER = torch.__version__ >= "2.9"

# PyTorch is removing TorchScript, so each of its names may be missing.
_JIT = getattr(torch, "jit", None)
ScriptModule: Any = getattr(_JIT, "ScriptModule", ())
jit_export: Any = getattr(_JIT, "export", lambda method: method)
jit_ignore: Any = getattr(_JIT, "ignore", lambda method: method)

# The tracer warns about every shape check, but no result depends on these checks. PyTorch filters
# the same warnings for `torch.nn`.
if _tracer_warning := getattr(_JIT, "TracerWarning", None):
    warnings.filterwarnings("ignore", category=_tracer_warning, module=r"spiraltorch\.torch\.")


def is_tracing() -> bool:
    """Whether `torch.jit.trace` records this call, in which sizes are tensors."""
    return not is_compiling() and _internals.is_tracing()


def is_exporting_to_onnx() -> bool:
    """Whether `torch.onnx.export` records this call."""
    return is_exporting() and bool(torch.onnx.is_in_onnx_export())


def is_transforming() -> bool:
    """Whether this call is inside a transformation of `torch.func`."""
    if not _HAS_SUPPORTED_COMPILER and is_compiling():
        return False
    return bool(_internals.are_transforms_active())


def is_portable() -> bool:
    """Whether this call is exported, traced or transformed, and so may use only PyTorch's own
    operations."""
    if is_compiling():  # also True during an export
        return is_exporting() or is_transforming()
    return bool(_internals.is_tracing() or _internals.are_transforms_active())


def is_eager() -> bool:
    """Whether operations run as they are called, on tensors whose values can be read."""
    return not (is_compiling() or _internals.is_tracing() or _internals.are_transforms_active())


def specialized(number: float) -> float:
    """Makes the number a constant of the compiled graph, so that another value recompiles it.

    `torch.compile` makes a float symbolic with `dynamic=True`, or once it has seen two values. A
    branch of `torch.cond` cannot capture such a number.
    """
    if not torch.compiler.is_dynamo_compiling() or not _HAS_SUPPORTED_COMPILER:
        return number
    return float(torch.fx.experimental.symbolic_shapes.guard_scalar(number))


def is_by_hand() -> bool:
    """Whether a formula may use steps with hand-written backward passes. They save calls and passes
    over memory where no kernel applies, as in float64."""
    return not is_portable() and not _internals.is_forward_mode()


def is_capturing() -> bool:
    """Whether a CUDA graph records the current stream."""
    return bool(torch.cuda.is_initialized() and torch.cuda.is_current_stream_capturing())


def autocast_type(x: torch.Tensor) -> torch.dtype | None:
    """Returns the half-precision type of autocast on the device of x, or None if that is off."""
    if not (is_compiling() or _internals.is_any_autocast_enabled()) or x.is_meta:
        return None
    kind = x.device.type
    dtype = torch.get_autocast_dtype(kind) if torch.is_autocast_enabled(kind) else None
    return dtype if dtype in (torch.float16, torch.bfloat16) else None


def function_output(x: torch.Tensor) -> torch.Tensor:
    """Returns a tensor that was changed in place, as the output of an autograd function.

    The compiler of PyTorch 2.11 would silently give such an output a gradient of 0.
    """
    return x.clone() if is_compiling() else x


def without_autocast(x: torch.Tensor) -> Any:
    """A context in which products keep the type of their operands."""
    is_off = not (is_compiling() or x.is_mps or _internals.is_any_autocast_enabled())
    if x.is_meta or is_off:
        return contextlib.nullcontext()
    return torch.autocast(x.device.type, enabled=False)
