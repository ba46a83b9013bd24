"""Keeps NumPy's functions, such as `numpy.concatenate`, from dropping a tensor's gradient."""

from __future__ import annotations

from typing import Any

from ._core import Tensor, Unsupported, is_grad_enabled

# Their results have no gradient to lose.
_CONSTANT = {"empty_like", "zeros_like", "ones_like", "full_like", "round", "around"}


def _is_tracked(value: object) -> bool:
    if isinstance(value, (list, tuple)):
        return any(map(_is_tracked, value))
    return isinstance(value, Tensor) and value.requires_grad


def _has_plain_floats(value: object) -> bool:
    if isinstance(value, (list, tuple)):
        return any(map(_has_plain_floats, value))
    if isinstance(value, Tensor):
        return not value.requires_grad
    kind = getattr(getattr(value, "dtype", None), "kind", "")
    return isinstance(value, float) or kind in ("f", "c")


def call(function: Any, arguments: tuple[Any, ...], options: dict[str, Any]) -> Any:
    """Calls the function, and refuses numbers that it has computed from a tracked tensor."""
    result = getattr(function, "_implementation", function)(*arguments, **options)
    is_recorded = is_grad_enabled() and _is_tracked([*arguments, *options.values()])
    if is_recorded and function.__name__ not in _CONSTANT and _has_plain_floats(result):
        raise Unsupported(
            f"[numpy.{function.__name__}] operand: got a tracked tensor, expected a constant: its "
            "gradient would be lost (detach() it)"
        )
    return result
