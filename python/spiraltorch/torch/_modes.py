"""Says what follows the current call, which decides the kind of operations that may run.

Eager calls use the core's kernels and backward passes that are written by hand. `torch.compile`
gets custom operations and branches. Export, tracing and `torch.func` can use none of these, and
share the *portable* path, which consists of plain PyTorch operations and reads no values.
"""

# mypy: disable-error-code="import-not-found, misc"

from __future__ import annotations

import warnings

import torch
from torch._C import _are_functorch_transforms_active, _is_tracing
from torch.compiler import is_compiling

# In older versions, `torch.compile` also answers True to `torch.compiler.is_exporting()`.
_HAS_EXACT_IS_EXPORTING = torch.__version__ >= "2.13"
_COMPILER_KNOWS_TRANSFORMATIONS = torch.__version__ >= "2.9"

# The tracer warns of every check of a shape. No result depends on these, as in `torch.nn`, whose
# warnings PyTorch filters in the same way.
warnings.filterwarnings("ignore", category=torch.jit.TracerWarning, module=r"spiraltorch\.torch\.")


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
    if not _COMPILER_KNOWS_TRANSFORMATIONS and is_compiling():
        return False
    return bool(_are_functorch_transforms_active())


def is_portable() -> bool:
    """Whether this call must take the portable path."""
    if is_compiling():  # which includes exporting
        return is_exporting() or is_transforming()
    return bool(_is_tracing() or _are_functorch_transforms_active())


def is_eager() -> bool:
    """Whether operations run as they are called, on tensors whose values can be read."""
    return not (is_compiling() or _is_tracing() or _are_functorch_transforms_active())
