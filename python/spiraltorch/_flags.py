"""Warns if a Boolean parameter gets another type, such as a misplaced positional manifold."""

from __future__ import annotations

import numbers
import sys
from collections.abc import Callable
from typing import Any

from ._warnings import UsageWarning, warn


def check_flags(function: Callable[..., Any], /, **flags: object) -> None:
    """Warns of each flag that is not a Boolean. Call it as `check_flags(Layer, bias=bias)`.

    `function` is the class, method or function that was called. `torch.compile` skips the check.
    """
    for name, value in flags.items():
        if value is True or value is False or value is None or _is_compiling():
            continue
        if not _is_truth_value(value):
            is_plain = isinstance(value, numbers.Real | str)
            shown = repr(value) if is_plain else f"a {type(value).__name__}"
            warn(
                f"[{function.__qualname__.removesuffix('.__init__')}] {name}: got {shown}, "
                "expected True or False; only its truth value is used. Pass other options by name",
                UsageWarning,
            )


def _is_compiling() -> bool:
    compiler = sys.modules.get("torch.compiler")
    return compiler is not None and hasattr(compiler, "is_compiling") and compiler.is_compiling()


def _is_truth_value(value: Any) -> bool:
    """Whether the value is 0, 1, or a Boolean of NumPy, PyTorch or JAX."""
    if isinstance(value, numbers.Integral):
        return int(value) in (0, 1)
    return "bool" in str(getattr(value, "dtype", ""))
