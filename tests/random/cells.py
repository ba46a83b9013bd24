"""Memory of the NumPy program: float64 values with a derivative, and how exact each may be.

`value` is complex: its imaginary part is `STEP` times the derivative by the one number that is
varied (the complex step of Squire & Trapp 1998), which no subtraction cancels. `slack` bounds the
rounding of the operation that wrote it. `sway` sums the sizes of all paths that the derivative
adds up, so float32's rounding may move a gradient by a few units of it.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

import numpy as np

STEP = 1e-30
ULP = 2.0**-23
EDGES: list[int] = []


def steep(slope: np.ndarray) -> np.ndarray:
    """Notes that a function was taken where it has no derivative: a gradient may be NaN then."""
    if not np.isfinite(slope).all():
        EDGES.append(1)
    return np.abs(slope)


@dataclass
class Cells:
    value: np.ndarray
    slack: np.ndarray
    sway: np.ndarray

    @staticmethod
    def of(value: object, ulps: float = 0.5, sway: object = 0.0, scale: object = None) -> Cells:
        """New memory. The slack is `ulps` of `scale`, else of the value itself."""
        array = np.array(value, complex, ndmin=2)
        size = np.abs(array.real) if scale is None else np.broadcast_to(scale, array.shape)
        slack = ulps * ULP * size
        return Cells(array, slack, np.broadcast_to(sway, array.shape).astype(float))

    @property
    def shape(self) -> tuple[int, ...]:
        return self.value.shape

    def view(self, key: object) -> Cells:
        return Cells(self.value[key], self.slack[key], self.sway[key])

    def copy(self) -> Cells:
        return Cells(self.value.copy(), self.slack.copy(), self.sway.copy())

    def fixed(self) -> Cells:
        """The same values as constants, in memory of their own."""
        return Cells(self.value.real.astype(complex), self.slack.copy(), np.zeros(self.shape))

    def put(self, other: Cells) -> None:
        """Writes in place, so that all views see it. `other` never overlaps: it was read before."""
        self.value[...], self.slack[...], self.sway[...] = other.value, other.slack, other.sway


def number(real: np.ndarray, derivative: np.ndarray) -> np.ndarray:
    """Put together by hand where complex arithmetic would make NaN of an infinity."""
    out = np.empty(np.broadcast(real, derivative).shape, complex)
    out.real, out.imag = real, derivative
    return out


def applied(function: Callable[[np.ndarray], np.ndarray], z: np.ndarray) -> np.ndarray:
    """A derivative may be NaN where the value is not, which complex functions would mix."""
    return number(function(z.real.astype(complex)).real, function(z).imag)


def positive(z: np.ndarray) -> np.ndarray:
    """NaN where a real function has no value, and complex numbers would have one."""
    return np.where(z.real < 0, np.nan, z)


def sigmoid(z: np.ndarray) -> np.ndarray:
    real = 1 / (1 + np.exp(-z.real))
    return number(real, real * (1 - real) * z.imag)


def real_function(function: Callable, slope: Callable, ulps: float = 4) -> tuple:
    """An entry of UNARY from a real function and its derivative."""

    def on_complex(z: np.ndarray) -> np.ndarray:
        return number(function(z.real), np.where(z.imag == 0, 0, slope(z.real) * z.imag))

    return on_complex, lambda x, y: slope(x) + 0 * y, ulps


# name: (function of complex numbers, size of its derivative from x and y with what its formula
# in the backward pass may cancel, ulps of the result)
UNARY = {
    "exp": (np.exp, lambda x, y: y, 2),
    "log": (lambda z: np.log(positive(z)), lambda x, y: 1 / np.abs(x), 2),
    "tanh": (np.tanh, lambda x, y: 1 + y * y, 3),
    "sigmoid": (sigmoid, lambda x, y: y * (1 + y), 3),
    "relu": (lambda z: np.where(z.real <= 0, 0, z), lambda x, y: x > 0, 0),
    "sqrt": (lambda z: np.sqrt(positive(z)), lambda x, y: 0.5 / np.sqrt(x), 1),
    "abs": (lambda z: number(np.abs(z.real), np.sign(z.real) * z.imag), lambda x, y: 1.0, 0),
    "neg": (lambda z: -z, lambda x, y: 1.0, 0),
    "sinh": real_function(np.sinh, np.cosh),
    "cosh": real_function(np.cosh, np.sinh),
    "asinh": real_function(np.arcsinh, lambda x: 1 / np.hypot(x, 1)),
    "acosh": real_function(np.arccosh, lambda x: 1 / np.sqrt(x * x - 1)),
    "atanh": real_function(np.arctanh, lambda x: 1 / (1 - x * x)),
    "asin": real_function(np.arcsin, lambda x: 1 / np.sqrt(1 - x * x)),
    "acos": real_function(np.arccos, lambda x: -1 / np.sqrt(1 - x * x)),
    "log1p": real_function(np.log1p, lambda x: 1 / (1 + x)),
    "expm1": real_function(np.expm1, np.exp),
    "softplus": real_function(lambda x: np.logaddexp(x, 0), lambda x: 1 / (1 + np.exp(-x))),
    "leaky_relu": real_function(
        lambda x: np.where(x > 0, x, x / 100), lambda x: np.where(x > 0, 1, 0.01), 2
    ),
}


def unary(name: str, x: Cells) -> Cells:
    function, slope, ulps = UNARY[name]
    value = applied(function, x.value)
    return Cells.of(value, ulps, steep(slope(x.value.real, value.real)) * x.sway)


def power(x: Cells, exponent: float) -> Cells:
    base = x.value.real
    slope = exponent * base ** (exponent - 1)
    # C's pow(-inf, 0.5) is inf, NumPy's NaN, as it takes the square root.
    value = np.where(np.isneginf(base) & (exponent % 1 != 0), np.abs(base), base) ** exponent
    return Cells.of(number(value, slope * x.value.imag), 4, steep(slope) * x.sway)


def binary(sign: str, a: Cells, b: Cells) -> Cells:
    x, y = a.value.real, b.value.real
    if sign == "*":
        value = number(x * y, x * b.value.imag + y * a.value.imag)
        return Cells.of(value, 1, np.abs(x) * b.sway + np.abs(y) * a.sway)
    if sign == "/":
        value = number(x / y, (a.value.imag - x / y * b.value.imag) / y)
        return Cells.of(value, 1, (a.sway + np.abs(x / y) * b.sway) * steep(1 / y))
    return Cells.of(a.value + b.value if sign == "+" else a.value - b.value, 1, a.sway + b.sway)


def pairwise(name: str, a: Cells, b: Cells) -> Cells:
    """atan2, maximum or minimum, from its derivatives by both operands."""
    x, y = a.value.real, b.value.real
    if name == "atan2":
        squares = np.where((x == 0) & (y == 0), 1, x * x + y * y)
        value, by_a, by_b = np.arctan2(x, y), y / squares, -x / squares
    else:
        value = getattr(np, name)(x, y)
        by_a = np.where(x == y, 0.5, value == x) + 0 * value
        by_b = 1 - by_a
    derivative = by_a * a.value.imag + by_b * b.value.imag
    return Cells.of(number(value, derivative), 3, steep(by_a) * a.sway + steep(by_b) * b.sway)


def matmul(a: Cells, b: Cells) -> Cells:
    x, y = a.value.real, b.value.real
    value = number(x @ y, x @ b.value.imag + a.value.imag @ y)
    x, y = np.abs(x), np.abs(y)
    ulps = max(8.0, 2 * x.shape[1] ** 0.5)  # sums of float32 in a few lanes
    return Cells.of(value, ulps, x @ b.sway + a.sway @ y, scale=x @ y)


def softmax(x: Cells, logarithm: bool) -> Cells:
    if x.value.size == 0:
        return x.copy()
    shifted = number(x.value.real - x.value.real.max(1, keepdims=True), x.value.imag)
    total = np.exp(shifted.real).sum(1, keepdims=True)
    share = np.exp(shifted.real) / total
    sway = x.sway + (share * x.sway).sum(1, keepdims=True)
    if logarithm:
        # The logarithm of the sum is added to a difference that may cancel it.
        scale = np.abs(shifted.real) + np.abs(np.log(total)) + 1
        value = applied(lambda z: z - np.log(np.exp(z).sum(1, keepdims=True)), shifted)
        return Cells.of(value, 3, sway, scale=scale)
    value = applied(lambda z: np.exp(z) / np.exp(z).sum(1, keepdims=True), shifted)
    return Cells.of(value, 4 + np.abs(shifted.real), share * sway)


def reduced(name: str, x: Cells, axis: int | None) -> Cells:
    """Sums are accumulated in double by the library, and rounded once."""
    options = {"axis": axis, "keepdims": True}
    if name in ("max", "min"):
        if axis is not None and x.shape[1 - axis] == 0:
            return Cells.of(x.value.sum(**options))  # nothing to look in, nothing to find
        flat = x if axis is not None else x.view(...)
        value, sway = flat.value, flat.sway
        if axis is None:
            value, sway = value.reshape(1, -1), sway.reshape(1, -1)
        along = 1 if axis is None else axis
        find = np.argmax if name == "max" else np.argmin
        at = np.expand_dims(find(value.real, along), along)
        picked = np.take_along_axis(value, at, along)
        return Cells.of(picked, 0, np.take_along_axis(sway, at, along))
    total, sway = x.value.sum(**options), x.sway.sum(**options)
    if name == "mean":
        count = x.value.size if axis is None else x.shape[axis]
        with np.errstate(all="ignore"):
            total = number(total.real / np.float64(count), total.imag / np.float64(count))
            sway = sway / np.float64(count)
    if name == "norm":
        real = x.value.real
        length = np.sqrt((real * real).sum(**options))
        share = real / np.where(length == 0, 1, length)
        total = number(length, (share * x.value.imag).sum(**options))
        sway = (np.abs(share) * x.sway).sum(**options)
    # 2**-40: what double rounding may add to a sum that cancels.
    slack = np.abs(total.real) + 2.0**-20 * np.abs(x.value.real).sum(**options)
    return Cells.of(total, 1, sway, scale=slack)
