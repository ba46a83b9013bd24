"""Chooses the next step of a program of tensors, by what there is. All of them are matrices."""

import random
import re

import numpy as np
from twin import Twin

import spiraltorch as st

NUMBERS = ["2.0", "0.5", "-1.5", "3", "np.float32(0.5)", "np.float64(-2.0)", "np.int64(2)"]
# {x}: any tensor, {g}: a tracked one, {h}: one whose memory an array shares, {y}: one that repeats
# to the shape of {x} or the other way round, {s}: of the same shape, {m}: that {x} may be
# multiplied with, {e}: a tracked (1, 1) tensor, {a}: an array that is to be written, {A}: any
# array, {n}: a number, {o}: an operator, {f}: a reduction, {k}: a key of {x}, {K}: of the array,
# {r}: rows of {x}. `contiguous` keeps a write to a selection from reaching its origin.
MAKE = [
    *(["st.Tensor({shape}, {values})"] * 4),
    *(["st.Tensor({shape}, {values}, requires_grad=True)"] * 6),
    "np.array({matrix}, 'f4')",
    "st.Tensor.randn({large}, seed={seed})",
    "st.Tensor.randn({large}, seed={seed}).requires_grad_()",
]
USE = [
    *(
        "{x}.exp()",
        "{x}.log()",
        "{x}.tanh()",
        "{x}.sigmoid()",
        "{x}.relu()",
        "{x}.sqrt()",
        "{x}.abs()",
    ),
    *(f"{{x}}.{f}()" for f in ("sinh", "cosh", "asinh", "acosh", "atanh", "asin", "acos")),
    *(f"{{x}}.{f}()" for f in ("log1p", "expm1", "softplus", "leaky_relu")),
    *(f"{{x}}.{f}({{y}})" for f in ("atan2", "maximum", "minimum")),
    "(lambda x, r: st.SparseMatrix.from_coo(list(range(len(r))), r, x.index_select(r)[:, :1], "
    "(len(r), x.rows)) @ x)({x}, {r})",
    *(
        "-{x}",
        "{x}.T.contiguous()",
        "{x}.softmax()",
        "{x}.log_softmax()",
        "{x}.clone()",
        "{x}.detach()",
    ),
    *("{x}.clamp(-0.5, 0.75)", "{x} ** 2.0", "{x} ** -1.0", "{x} ** 0.5", "{x}.scale({n})"),
    *(["{x}.{f}"] * 4),
    *(["{x} {o} {y}"] * 6),
    *(
        "{x} {o} {n}",
        "{n} {o} {x}",
        "{x} {o} {A}",
        "{A} {o} {x}",
        "{x} @ {m}",
        "{x} @ {m}",
        "{x} @ {x}.T",
    ),
    *(["{x}[{k}].contiguous()"] * 5),
    *(
        "{x}.index_select({r})",
        "{x}.index_add({r}, {x}.index_select({r}))",
        "{x}.reshape({reshape}).contiguous()",
    ),
    *("st.Tensor.cat_rows([{x}, {s}])", "st.Tensor.cat_cols([{x}, {s}, {x}])"),
    *("st.topk({x}, {count}).values", "st.bottomk({x}, {count}).values"),
    *(["np.asarray({x})"] * 4),
    *("np.asarray({x})[{K}]", "np.asarray({x}).T"),
    *("st.Tensor.from_array({A})", "st.Tensor.from_array({A})", "st.Tensor.from_array({A}[{K}])"),
    *(
        "{e} {o} {x}",
        "{x} {o} {e}",
        "{e} {o} {n}",
        "{n} {o} {e}",
        "{e} {o} {e}",
        "-{e}",
        "{e} ** 2.0",
    ),
    *("abs({e})", "{x}.scale({e})", "{e}.exp()", "{e} {o} {A}", "{A} {o} {e}"),
    *(f"st.PoincareBall().{f}({{x}})" for f in ("project", "expmap0", "logmap0")),
    "st.PoincareBall().conformal_factor({x}, keepdim=True)",
    "st.PoincareBall().mobius_add({x}, {s})",
    "st.PoincareBall().dist({x}, {s}, keepdim=True)",
    *("st.nn.Gelu('tanh')({x})", "(lambda x: st.nn.LayerNorm(x.cols, affine=False)(x))({x})"),
    "st.nn.MeanSquaredError()({x}, {s}).reshape(1, 1)",
    *("copy.deepcopy({x})", "copy.copy({x})", "pickle.loads(pickle.dumps({x}))"),
]
CHANGE = [
    *(["{x}[{k}] = {y}"] * 4),
    *("{h}[{k}] = {y}", "{h}[{k}] = {y}", "{h}.copy_({s})", "{h}.add_scaled_inplace({s}, {n})"),
    *("{x}[{k}] = {n}", "{x}[{k}] = {x}[{k}]", "{x}[{k}] = {A}", "{x}[{k}] = np.asarray({x})[{K}]"),
    *("{x}[{k}] = {e}", "{x}.fill_({e})", "{x}.add_scaled_inplace({s}, {e})", "{e}.backward()"),
    *("{x}.fill_({n})", "{x}.copy_({s})", "{x}.copy_({s})", "{x}.add_scaled_inplace({s}, {n})"),
    *("{x}.add_row_inplace({y})", "{x}.add_row_inplace({x}[0])", "{x}.requires_grad_()"),
    *(["{a}[{K}] = {n}"] * 4),
    *("{a}[{K}] = {a}[{K}]", "{a} *= 2", "{a} += {A}", "{x}.zero_grad()"),
    *(["{g}.sum().backward()"] * 2),
    *("{g}.sum().backward(retain_graph=True)", "({g} * {g}).sum().backward()", "{g}.backward({s})"),
]
# A third of the programs is about memory that several hands write.
SHARE = [
    *("np.asarray({x})", "np.asarray({x})[{K}]", "st.Tensor.from_array({A})", "{x}.detach()"),
    *("{x} * {n}", "{x} * {s}", "{x}.tanh()", "{x}[{k}].contiguous()"),
]


class Chooser:
    def __init__(self, rng: random.Random, twin: Twin) -> None:
        self.rng, self.twin, self.count = rng, twin, 0
        self.use = SHARE if rng.random() < 1 / 3 else USE
        self.shared: list[tuple[str, str]] = []  # a tensor and an array, in either order
        self.common = rng.choice((1, 2, 3)), rng.choice((1, 2, 3, 4))

    def tensors(self) -> dict[str, st.Tensor]:
        real = self.twin.real
        return {n: x for n in self.twin.names() if isinstance(x := real[n], st.Tensor)}

    def arrays(self) -> list[str]:
        return [n for n in self.twin.names() if isinstance(self.twin.real[n], np.ndarray)]

    def step(self) -> str | None:
        """A statement, or None where the program lacks what it needs."""
        self.count += 1
        known = len(self.tensors())
        weights = (1 if known > 1 else 9, 6, 4 if known else 0)
        kind = self.rng.choices((MAKE, self.use, CHANGE), weights)[0]
        template = self.rng.choice(kind)
        text = self.fill(template)
        if text is None or kind is CHANGE:
            if text and "backward" not in text and self.rng.random() < 0.25:
                return f"with st.no_grad(): {text}"
            return text
        name = f"{'a' if text.startswith('np.a') else 'x'}{self.count}"
        if shared := re.match(r"(?:np.asarray|st.Tensor.from_array)\((\w+)", text):
            self.shared.append((name, shared[1]))
        return f"{name} = {text}"

    def fill(self, template: str) -> str | None:
        """Slots are filled one after the other; the first tensor decides what fits."""
        self.first: st.Tensor | None = None
        self.array: np.ndarray | None = None
        while "{" in template:
            before, _, rest = template.partition("{")
            slot, _, after = rest.partition("}")
            value = self.slot(slot)
            if value is None:
                return None
            template = before + value + after
        return template

    def size(self) -> tuple[int, int]:
        """Mostly the same, so that tensors can be written into each other."""
        if self.rng.random() < 0.6:
            return self.common
        return self.rng.choice((1, 1, 2, 3)), self.rng.choice((1, 2, 2, 3, 4))

    def numbers(self, count: int) -> str:
        return str([round(self.rng.gauss(0.3, 0.8), 2) for _ in range(count)])

    def slot(self, name: str) -> str | None:
        rng, tensors = self.rng, self.tensors()
        if name == "shape":
            self.rows, self.cols = self.size()
            return f"{self.rows}, {self.cols}"
        if name == "large":  # beyond a vector register, and now and then more than one task
            sizes = (1, 5, 17, 33) if rng.random() < 0.95 else (150, 400)
            return f"{rng.choice(sizes)}, {rng.choice(sizes)}"
        if name == "seed":
            return str(rng.randrange(100))
        if name == "values":
            return self.numbers(self.rows * self.cols)
        if name == "matrix":
            rows, cols = self.size()
            return str([eval(self.numbers(cols)) for _ in range(rows)])
        if name == "e":
            names = [n for n, x in tensors.items() if x.requires_grad and x.numel() == 1]
            return rng.choice(names) if names else None
        if name == "n":
            return rng.choice(NUMBERS)
        if name == "o":
            return rng.choice("+-*/")
        if name == "f":
            function = rng.choice(("sum", "mean", "max", "min", "norm"))
            axis = rng.choice((None, 0, 1))
            return f"{function}(axis={axis}, keepdim=True)"
        if name in "aA":
            names = self.arrays()
            results = {n for n, x in tensors.items() if x.requires_grad}
            under = [n for pair in self.shared if results & {*pair} for n in pair if n in names]
            names = under if name == "a" and under and rng.random() < 0.5 else names
            chosen = rng.choice(names) if names else None
            self.array = self.twin.real[chosen] if chosen else None  # type: ignore[assignment]
            return chosen
        return self.of_tensors(name, tensors)

    def of_tensors(self, name: str, tensors: dict[str, st.Tensor]) -> str | None:
        rng = self.rng
        if name in ("x", "g", "h"):
            names = [n for n, x in tensors.items() if name != "g" or x.requires_grad]
            if name == "h":
                names = [n for pair in self.shared for n in pair if n in names]
            if not names:
                return None
            chosen = rng.choice(names[-6:] if rng.random() < 0.7 else names)
            self.last = tensors[chosen]
            self.first = self.last if self.first is None else self.first
            return chosen
        if name == "K":
            shape = self.array.shape if self.array is not None else self.last.shape()
            return ", ".join(self.part(size) for size in shape)
        assert self.first is not None
        rows, cols = self.first.shape()
        if name == "k":
            row, col = self.part(rows), self.part(cols)
            return rng.choice((f"{row}, {col}", f"{row}, {col}", row, self.part(rows)))
        if name == "r":
            if rows == 0:
                return "[]"
            return str([rng.randrange(rows) for _ in range(rng.choice((1, 2, 2, 3)))])
        if name == "count":
            return str(rng.choice((0, 1, 1, 2, max(cols, 1))))
        if name == "reshape":
            return rng.choice((f"{cols}, {rows}", f"1, {rows * cols}", f"{rows * cols}, 1"))
        fits = {
            "y": lambda r, c: (r in (1, rows) or rows == 1) and (c in (1, cols) or cols == 1),
            "s": lambda r, c: (r, c) == (rows, cols),
            "m": lambda r, c: r == cols,
        }[name]
        names = [n for n, x in tensors.items() if fits(*x.shape())]
        return rng.choice(names) if names else None

    def part(self, size: int) -> str:
        """A slice of an axis, forwards or backwards."""
        if size == 0:
            return ":"
        i = self.rng.randrange(size)
        slices = (":", ":", f"{i}:", f":{i + 1}", "::-1", "::2", f"{i}:{i}")
        return self.rng.choice((*slices, f"{i}:{i + 1}", f"{i - size}:{i + 1}"))
