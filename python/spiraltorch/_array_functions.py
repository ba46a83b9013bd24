"""Lets NumPy's functions read a tracked tensor if their result has no gradient to lose.

All others refuse it when they convert it. `array_equal` would take that error for an inequality.
"""

from __future__ import annotations

from ._autograd import no_grad

TYPE_CHECKING = False  # importing typing is slow
if TYPE_CHECKING:
    from typing import Any

_WITHOUT_GRADIENT = (
    "all", "any", "allclose", "array_equal", "array_equiv", "isclose", "isin", "count_nonzero",
    "nonzero", "flatnonzero", "argwhere", "argsort", "argpartition", "searchsorted", "digitize",
    "shape", "ndim", "size", "shares_memory", "may_share_memory", "empty_like", "zeros_like",
    "ones_like", "full_like", "round", "around", "array2string", "array_repr", "array_str", "save",
    "savez", "savez_compressed", "savetxt",
)  # fmt: skip


def array_function(self: Any, function: Any, types: Any, arguments: Any, options: Any, /) -> Any:
    """Calls NumPy's own implementation of a function."""
    implementation = getattr(function, "_implementation", function)
    if function.__name__ not in _WITHOUT_GRADIENT:
        return implementation(*arguments, **options)
    with no_grad():
        return implementation(*arguments, **options)
