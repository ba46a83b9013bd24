"""The NumPy program: what a program of tensors means, in float64 and with shared memory.

A program runs twice: with the library, and with `namespace()` in its place.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable
from dataclasses import dataclass, field

import cells as c
import numpy as np
import rows
from cells import STEP, Cells

import spiraltorch as st


@dataclass
class Run:
    """One run. `varied` is (leaf, row, column) of the number that derivatives are taken by."""

    varied: tuple[int, int, int] | None = None
    shares: bool = True  # whether from_array of the present step shared memory with the library
    recording: bool = True
    leaves: list[Tensor] = field(default_factory=list)
    gradient: float = 0.0
    sway: float = 0.0


RUN = Run()


def begin(varied: tuple[int, int, int] | None = None) -> Run:
    global RUN
    RUN = Run(varied)
    return RUN


def is_tracked(x: object) -> bool:
    """An empty selection has nothing to differentiate."""
    return isinstance(x, Tensor) and x.tracked and x.memory.value.size > 0


class Array:
    """What NumPy has: it sees the values of the memory, and never a derivative."""

    __array_ufunc__ = None

    def __init__(self, memory: Cells) -> None:
        self.memory = memory

    def read(self) -> Cells:
        return self.memory.fixed()

    def __getitem__(self, key: object) -> Array:
        return Array(self.memory.view(key))

    def __setitem__(self, key: object, value: object) -> None:
        part = self.memory.view(key)
        new = operand(value).fixed()
        shape = part.shape
        flat = [
            np.broadcast_to(x, shape if x.ndim <= len(shape) else (1, *shape))
            for x in vars(new).values()
        ]
        self._write(part, Cells(*(x.reshape(shape) for x in flat)))

    @staticmethod
    def _write(part: Cells, new: Cells) -> None:
        """Numbers that stay the same are no change that anyone could see."""
        same = part.value.real == new.value.real
        part.put(
            Cells(
                *(
                    np.where(same, x, y)
                    for x, y in zip(vars(part).values(), vars(new).values(), strict=True)
                )
            )
        )

    def _change(self, sign: str, value: object) -> Array:
        whole = Cells(*(np.atleast_2d(x) for x in vars(self.memory).values()))
        self._write(whole, c.binary(sign, whole.fixed(), operand(value).fixed()))
        return self

    def __iadd__(self, value: object) -> Array:
        return self._change("+", value)

    def __imul__(self, value: object) -> Array:
        return self._change("*", value)

    @property
    def T(self) -> Array:  # noqa: N802
        return Array(Cells(*(x.T for x in vars(self.memory).values())))


def operand(value: object) -> Cells:
    """What an operation reads."""
    if isinstance(value, (Tensor, Array)):
        return value.read()
    return Cells.of(np.float32(value))


def _part(key: object, shape: tuple[int, ...]) -> tuple[slice, slice]:
    """Rows and columns as slices, which keep both axes."""
    keys = key if isinstance(key, tuple) else (key, slice(None))
    made = [
        k if isinstance(k, slice) else slice(k % size, k % size + 1)
        for k, size in zip(keys, shape, strict=True)
    ]
    return made[0], made[1]


class Tensor:
    """A leaf is read with the varied number moved; what is not tracked is read as constants."""

    __array_ufunc__ = None

    def __init__(
        self, rows: object, cols: int = 0, data: object = 0.0, requires_grad: bool = False
    ) -> None:
        self.memory = rows if isinstance(rows, Cells) else Cells.of(np.float32(data))
        if not isinstance(rows, Cells):
            self.memory = Cells(*(np.resize(x, (rows, cols)) for x in vars(self.memory).values()))
        self.tracked, self.leaf = False, None
        if requires_grad:
            self.requires_grad_()

    def read(self) -> Cells:
        if not self.tracked:
            return self.memory.fixed()
        if self.leaf is None:
            return self.memory.copy()
        found = self.memory.fixed()
        if RUN.varied is not None and RUN.varied[0] == self.leaf:
            at = RUN.varied[1:]
            found.value[at] += 1j * STEP
            found.sway[at] = 1.0
        return found

    @property
    def rows(self) -> int:
        return self.memory.shape[0]

    @property
    def cols(self) -> int:
        return self.memory.shape[1]

    @staticmethod
    def made(memory: Cells, *inputs: object) -> Tensor:
        """The result of an operation, recorded if an input is tracked."""
        out = Tensor(memory)
        out.tracked = RUN.recording and any(map(is_tracked, inputs))
        if not out.tracked:
            out.memory = memory.fixed()
        return out

    def requires_grad_(self, flag: bool = True) -> Tensor:
        if flag and not self.tracked:
            self.tracked, self.leaf = True, len(RUN.leaves)
            RUN.leaves.append(self)
        elif not flag and self.leaf is not None:
            self.tracked = False
        return self

    def overwrite(self, key: object, new: Cells, *inputs: object) -> None:
        """A change that does not depend on what was there: of all elements it leaves no past."""
        whole = self.memory.view(key).shape == self.memory.shape
        if whole and self.leaf is None and not (RUN.recording and any(map(is_tracked, inputs))):
            self.tracked = False
        self.change(key, new, *inputs)

    def change(self, key: object, new: Cells, *inputs: object) -> None:
        """An in-place change; `new` was read before. The tensor is then the result of it."""
        was_tracked = self.tracked
        if RUN.recording and not self.tracked and any(map(is_tracked, inputs)):
            self.memory.put(self.memory.fixed())
            self.tracked = True
        if not self.tracked or self.leaf is not None or not RUN.recording:
            new = new.fixed()
        part = self.memory.view(key)
        if part.value.size == 0:
            self.tracked = self.tracked and was_tracked
            return
        part.put(Cells(*(np.broadcast_to(x, part.shape) for x in vars(new).values())))

    def __getitem__(self, key: object) -> Tensor:
        part = self.read().view(_part(key, self.memory.shape))
        part.slack[...] = 0
        return Tensor.made(part, self)

    def __setitem__(self, key: object, value: object) -> None:
        self.overwrite(_part(key, self.memory.shape), operand(value), value)

    def copy_(self, other: Tensor) -> None:
        self.overwrite(..., other.read(), other)

    def fill_(self, value: object) -> None:
        self.overwrite(..., operand(value), value)

    def add_scaled_inplace(self, other: Tensor, scale: object) -> None:
        added = c.binary("*", other.read(), operand(scale))
        new = c.binary("+", self.read(), added)
        new.slack += 2 * c.ULP * np.abs(added.value.real)
        self.change(..., new, other, scale)

    def add_row_inplace(self, bias: object) -> None:
        row = bias if isinstance(bias, (Tensor, Array)) else Tensor(1, len(bias), bias)  # type: ignore[arg-type]
        self.change(..., c.binary("+", self.read(), operand(row)), row)

    def detach(self) -> Tensor:
        return Tensor(self.memory)

    def clone(self) -> Tensor:
        return Tensor.made(Cells.of(self.read().value, 0, self.read().sway), self)

    def contiguous(self) -> Tensor:
        return self

    def reshape(self, rows: int, cols: int) -> Tensor:
        x = self.read()
        return Tensor.made(
            Cells.of(x.value.reshape(rows, cols), 0, x.sway.reshape(rows, cols)), self
        )

    @property
    def T(self) -> Tensor:  # noqa: N802
        return Tensor.made(Cells.of(self.read().value.T, 0, self.read().sway.T), self)

    def clamp(self, min: float, max: float) -> Tensor:
        x = self.read()
        low, high = np.float32(min), np.float32(max)
        inside = (x.value.real >= low) & (x.value.real <= high)
        value = np.where(inside, x.value, np.clip(x.value.real, low, high))
        return Tensor.made(Cells.of(value, 0, x.sway * inside), self)

    def softmax(self) -> Tensor:
        return Tensor.made(c.softmax(self.read(), False), self)

    def log_softmax(self) -> Tensor:
        return Tensor.made(c.softmax(self.read(), True), self)

    def scale(self, value: float) -> Tensor:
        return self * value

    def index_select(self, rows: list[int]) -> Tensor:
        x = self.read()
        return Tensor.made(Cells.of(x.value[rows], 0, x.sway[rows]), self)

    def index_add(self, rows: list[int], source: Tensor) -> Tensor:
        x, y = self.read(), source.read()
        size = np.abs(x.value.real)
        for i, row in enumerate(rows):
            x.value[row] += y.value[i]
            x.sway[row] += y.sway[i]
            size[row] += np.abs(y.value.real[i])
        return Tensor.made(Cells.of(x.value, 1, x.sway, scale=size), self, source)

    def backward(self, gradient: Tensor | None = None, retain_graph: bool = False) -> None:
        seed = 1.0 if gradient is None else gradient.read().value.real
        found = self.read()
        RUN.gradient += float((found.value.imag / STEP * seed).sum())
        RUN.sway += float((found.sway * np.abs(seed)).sum())

    def zero_grad(self) -> None:
        if RUN.varied is not None and RUN.varied[0] == self.leaf:
            RUN.gradient = RUN.sway = 0.0

    def __pow__(self, exponent: float) -> Tensor:
        return Tensor.made(c.power(self.read(), exponent), self)

    def __matmul__(self, other: object) -> Tensor:
        return Tensor.made(c.matmul(self.read(), operand(other)), self, other)

    def __rmatmul__(self, other: object) -> Tensor:
        return Tensor.made(c.matmul(operand(other), self.read()), self, other)

    @staticmethod
    def randn(rows: int, cols: int, seed: int) -> Tensor:
        """The library's numbers: what is drawn is no matter here."""
        return Tensor(Cells.of(np.array(st.Tensor.randn(rows, cols, seed)), 0))

    @staticmethod
    def from_array(array: Array, copy: object = None) -> Tensor:
        memory = Cells(*(np.atleast_2d(x) for x in vars(array.memory).values()))
        return Tensor(memory if RUN.shares else memory.fixed())

    @staticmethod
    def cat_rows(parts: list[Tensor], axis: int = 0) -> Tensor:
        read = [x.read() for x in parts]
        value, sway = (
            np.concatenate([getattr(x, n) for x in read], axis) for n in ("value", "sway")
        )
        return Tensor.made(Cells.of(value, 0, sway), *parts)

    @staticmethod
    def cat_cols(parts: list[Tensor]) -> Tensor:
        return Tensor.cat_rows(parts, 1)


def _define_operations() -> None:
    """The operators on both sides, the functions of one element and the reductions."""
    signs = {"add": "+", "sub": "-", "mul": "*", "truediv": "/"}
    for name, sign in signs.items():

        def forward(a: Tensor, b: object, sign: str = sign) -> Tensor:
            return Tensor.made(c.binary(sign, a.read(), operand(b)), a, b)

        def reflected(a: Tensor, b: object, sign: str = sign) -> Tensor:
            return Tensor.made(c.binary(sign, operand(b), a.read()), a, b)

        setattr(Tensor, f"__{name}__", forward)
        setattr(Tensor, f"__r{name}__", reflected)
    for name in c.UNARY:

        def function(a: Tensor, name: str = name) -> Tensor:
            return Tensor.made(c.unary(name, a.read()), a)

        setattr(Tensor, "__neg__" if name == "neg" else name, function)
    for name in ("atan2", "maximum", "minimum"):

        def of_pairs(a: Tensor, b: object, name: str = name) -> Tensor:
            return Tensor.made(c.pairwise(name, a.read(), operand(b)), a, b)

        setattr(Tensor, name, of_pairs)
    for name in ("sum", "mean", "max", "min", "norm"):

        def reduction(
            a: Tensor, axis: int | None = None, keepdim: bool = True, name: str = name
        ) -> Tensor:
            return Tensor.made(c.reduced(name, a.read(), axis), a)

        setattr(Tensor, name, reduction)


_define_operations()
Tensor.__abs__ = Tensor.abs  # type: ignore[attr-defined]


class Selected:
    def __init__(self, values: Tensor) -> None:
        self.values = values


class Ball:
    """In the place of PoincareBall()."""

    def __getattr__(self, name: str) -> Callable[..., Tensor]:
        return lambda *x, **_: Tensor.made(rows.rowwise(getattr(rows, name), *map(operand, x)), *x)


class Layers:
    """In the place of `st.nn`."""

    @staticmethod
    def Gelu(_: str) -> Callable[..., Tensor]:  # noqa: N802
        return Ball().gelu

    @staticmethod
    def LayerNorm(_: int, affine: bool) -> Callable[..., Tensor]:  # noqa: N802
        return Ball().layer_norm

    @staticmethod
    def MeanSquaredError() -> Callable[..., Tensor]:  # noqa: N802
        def loss(x: Tensor, y: Tensor) -> Tensor:
            difference = c.binary("-", x.read(), y.read())
            return Tensor.made(c.reduced("mean", c.power(difference, 2.0), None), x, y)

        return loss


class Sparse:
    """In the place of SparseMatrix: row i of a product sums the rows that entry i lists."""

    def __init__(self, rows: list[int], cols: list[int], values: Tensor, shape: tuple) -> None:
        self.rows, self.cols, self.values, self.shape = rows, cols, values, shape

    from_coo = classmethod(lambda cls, *given: cls(*given))

    def __matmul__(self, x: Tensor) -> Tensor:
        terms = x.index_select(self.cols) * self.values
        return Tensor(self.shape[0], x.cols).index_add(self.rows, terms)


class Library:
    """In the place of `st`."""

    Tensor, PoincareBall, nn, SparseMatrix = Tensor, Ball, Layers, Sparse

    @staticmethod
    def topk(x: Tensor, k: int, sign: int = -1) -> Selected:
        read = x.read()
        at = np.argsort(sign * read.value.real, 1, kind="stable")[:, :k]
        value, sway = np.take_along_axis(read.value, at, 1), np.take_along_axis(read.sway, at, 1)
        return Selected(Tensor.made(Cells.of(value, 0, sway), x))

    @staticmethod
    def bottomk(x: Tensor, k: int) -> Selected:
        return Library.topk(x, k, 1)

    @staticmethod
    @contextlib.contextmanager
    def no_grad():
        before, RUN.recording = RUN.recording, False
        try:
            yield
        finally:
            RUN.recording = before


class Numbers:
    """In the place of `np`."""

    float32, float64, int64 = np.float32, np.float64, np.int64

    @staticmethod
    def asarray(x: Tensor) -> Array:
        return Array(x.memory)

    @staticmethod
    def array(values: object, kind: str) -> Array:
        return Array(Cells.of(np.array(values, kind)))


def namespace() -> dict[str, object]:
    return {"st": Library, "np": Numbers}
