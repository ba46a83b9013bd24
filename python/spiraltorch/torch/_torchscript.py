"""A stand-in for `torch.jit.script`, which geoopt needs and PyTorch 2.16 no longer has."""

from __future__ import annotations

import contextlib
from typing import TYPE_CHECKING, Any, TypeVar

import torch

if TYPE_CHECKING:
    from collections.abc import Iterator

_Scripted = TypeVar("_Scripted")


def _unchanged(obj: _Scripted, *arguments: Any, **options: Any) -> _Scripted:
    """Returns the function or module itself, which then runs as ordinary Python."""
    return obj


def provide_script() -> bool:
    """Defines `torch.jit.script` if PyTorch lacks it, and returns whether it did."""
    is_missing = not hasattr(torch.jit, "script")
    if is_missing:
        vars(torch.jit)["script"] = _unchanged
    return is_missing


@contextlib.contextmanager
def script_provided() -> Iterator[None]:
    """A context in which geoopt can be imported. It leaves PyTorch as it was."""
    is_ours = provide_script()
    try:
        yield
    finally:
        if is_ours:
            del vars(torch.jit)["script"]
