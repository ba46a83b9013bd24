"""An element of a tracked tensor."""

from __future__ import annotations

from collections.abc import Callable
from math import floor, inf, log, nan
from typing import TYPE_CHECKING, Any

from ._core import _has_live_graph, _tracked_value, is_grad_enabled  # type: ignore[attr-defined]
from ._warnings import UsageWarning, warn

if TYPE_CHECKING:
    from ._core import Tensor

Slope = Callable[[float, float, float], float]  # a function of x, y and the result


class TrackedNumber(float):
    """The result of `w[i, j]` on a tracked tensor: a float that carries its derivatives.

    Sums, products, quotients, powers and remainders carry the gradient. It has a Tensor's methods.

    >>> import spiraltorch as st
    >>> w = st.Tensor(1, 2, [1, 2], requires_grad=True)
    >>> (3 * w[0, 1] ** 2).backward()
    >>> w.grad
    Tensor([[0, 12]])
    """

    __slots__ = ("_parts",)
    # The source tensors, each with the derivative with respect to it.
    _parts: dict[Any, tuple[Tensor, float]]

    def __new__(cls, value: float = 0.0, parts: Any = None) -> Any:
        if not parts:
            return float(value)
        self = super().__new__(cls, value)
        self._parts = parts
        return self

    @property
    def tensor(self) -> Tensor:
        """Returns this number as a (1, 1) tensor that tracks its gradient."""
        tensors, slopes = zip(*self._parts.values(), strict=True)
        made: Tensor = _tracked_value(float(self), list(tensors), list(slopes))
        return made

    if TYPE_CHECKING:  # declares the methods that _operator generates

        def __add__(self, other: float, /) -> TrackedNumber: ...
        def __radd__(self, other: float, /) -> TrackedNumber: ...
        def __sub__(self, other: float, /) -> TrackedNumber: ...
        def __rsub__(self, other: float, /) -> TrackedNumber: ...
        def __mul__(self, other: float, /) -> TrackedNumber: ...
        def __rmul__(self, other: float, /) -> TrackedNumber: ...
        def __truediv__(self, other: float, /) -> TrackedNumber: ...
        def __rtruediv__(self, other: float, /) -> TrackedNumber: ...
        def __pow__(self, other: float, mod: None = None, /) -> TrackedNumber: ...

    def __neg__(self) -> TrackedNumber:
        negative: TrackedNumber = _carried(-float(self), (self, -1.0))
        return negative

    def __pos__(self) -> TrackedNumber:
        return self

    def __abs__(self) -> TrackedNumber:
        return -self if self < 0 else self

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_"):
            raise AttributeError(name)
        return getattr(self.tensor, name)

    def __reduce__(self) -> tuple[type[float], tuple[float]]:
        return float, (float(self),)

    def __array_ufunc__(self, ufunc: Any, method: str, *inputs: Any, **options: Any) -> Any:
        from ._ufuncs import STEPS

        if ufunc.__name__ not in STEPS:
            warn(
                "NumPy takes an element of a tracked tensor for a plain number: its gradient stays "
                "behind (float() it if that is meant)",
                UsageWarning,
            )
        plain = (float(x) if isinstance(x, TrackedNumber) else x for x in inputs)
        return getattr(ufunc, method)(*plain, **options)


def _carried(value: float, *terms: tuple[Any, float]) -> Any:
    """Attaches derivatives to `value` by the chain rule, from (operand, slope) pairs. Operands
    whose graph was freed count as constants."""
    if not is_grad_enabled():
        return value
    parts: dict[Any, tuple[Tensor, float]] = {}
    for term, slope in terms:
        if not isinstance(term, TrackedNumber):
            continue
        for key, (tensor, inner) in term._parts.items():
            if _has_live_graph(tensor):
                parts[key] = (tensor, slope * inner + (parts[key][1] if key in parts else 0.0))
    return TrackedNumber(value, parts)


def _operator(name: str, by_x: Slope, by_y: Slope) -> None:
    def slope(f: Slope, x: float, y: float, value: float) -> float:
        try:
            return f(x, y, value)
        except (ZeroDivisionError, OverflowError):
            return inf

    def combined(value: Any, x: Any, y: Any) -> Any:
        if not isinstance(value, float):  # NotImplemented, or a root of a negative number
            return value
        a, b = float(x), float(y)
        return _carried(
            value,
            (x, slope(by_x, a, b, value) if isinstance(x, TrackedNumber) else 0.0),
            (y, slope(by_y, a, b, value) if isinstance(y, TrackedNumber) else 0.0),
        )

    plain, reflected = getattr(float, f"__{name}__"), getattr(float, f"__r{name}__")

    def forward(x: Any, y: Any) -> Any:
        if hasattr(y, "dtype") and getattr(y, "shape", None) == ():  # a NumPy scalar
            y = float(y)
        return combined(plain(x, y), x, y)

    setattr(TrackedNumber, f"__{name}__", forward)
    setattr(TrackedNumber, f"__r{name}__", lambda y, x: combined(reflected(y, x), x, y))


_operator("add", lambda x, y, v: 1.0, lambda x, y, v: 1.0)
_operator("sub", lambda x, y, v: 1.0, lambda x, y, v: -1.0)
_operator("mul", lambda x, y, v: y, lambda x, y, v: x)
_operator("truediv", lambda x, y, v: 1.0 / y, lambda x, y, v: -v / y)
_operator("mod", lambda x, y, v: 1.0, lambda x, y, v: -float(floor(x / y)))
_operator(
    "pow",
    lambda x, y, v: y * x ** (y - 1.0) if y != 0.0 else 0.0,
    lambda x, y, v: v * log(x) if x > 0.0 else (0.0 if x == 0.0 < y else nan),
)
