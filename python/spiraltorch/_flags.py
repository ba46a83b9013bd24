"""Warns of a Boolean parameter that got something else, such as a manifold one place too early."""

from __future__ import annotations

import numbers
import re
import sys
from collections.abc import Callable
from typing import Any

from ._warnings import UsageWarning, warn

_MANIFOLD_CLASSES = {"Manifold", "PoincareBall", "Lorentz", "Euclidean", "LearnableBall"}
_MANIFOLD_PARAMETERS = ("manifold", "ball", "space", "curvature")


def check_flags(function: Callable[..., Any], /, **flags: object) -> None:
    """Warns of each flag that is no truth value, as in `check_flags(Layer, bias=bias)`.

    `function` is the class, method or function that was called. Its signature is read only for a
    warning, to name the parameter that was probably meant. `torch.compile` skips the check.
    """
    for name, value in flags.items():
        if value is True or value is False or value is None or _is_compiling():
            continue
        if not _is_truth_value(value):
            warn(_message(function, name, value), UsageWarning)


def _is_compiling() -> bool:
    compiler = sys.modules.get("torch.compiler")
    return compiler is not None and hasattr(compiler, "is_compiling") and compiler.is_compiling()


def _is_truth_value(value: Any) -> bool:
    """0, 1, and the Booleans of NumPy, PyTorch and JAX."""
    if isinstance(value, numbers.Integral):
        return int(value) in (0, 1)
    return "bool" in str(getattr(value, "dtype", ""))


def _is_manifold(value: object) -> bool:
    return any(kind.__name__ in _MANIFOLD_CLASSES for kind in type(value).__mro__)


def _message(function: Callable[..., Any], name: str, value: object) -> str:
    shown = repr(value) if isinstance(value, numbers.Real | str) else f"a {type(value).__name__}"
    owner = function.__qualname__.removesuffix(".__init__")
    meant = _probably_meant(function, name, value)
    hint = f". Did you mean {meant}=?" if meant else ""
    problem = f"got {shown}, expected True or False; only its truth value is used"
    return f"[{owner}] {name}: {problem}{hint}"


def _probably_meant(function: Callable[..., Any], flag: str, value: object) -> str | None:
    """The first optional parameter that takes such a value, from the flag's place on."""
    import inspect  # which takes a while

    parameters = list(inspect.signature(function).parameters.values())
    names = [parameter.name for parameter in parameters]
    place = names.index(flag) if flag in names else 0
    optional = [p for p in parameters[place:] + parameters[:place] if p.default is not p.empty]

    # A negative number is a curvature, where the function has one.
    if _is_manifold(value) or (isinstance(value, numbers.Real) and value < 0):
        for parameter in optional:
            if parameter.name in _MANIFOLD_PARAMETERS:
                return parameter.name

    kinds = {kind.__name__ for kind in type(value).__mro__} - {"object"}
    if isinstance(value, numbers.Real):  # NumPy's too
        kinds.add("int" if isinstance(value, numbers.Integral) else "float")
    for parameter in optional:
        if kinds.intersection(re.findall(r"\w+", str(parameter.annotation))):
            return parameter.name
    return None
