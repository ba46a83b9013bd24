"""Seeded random programs on numbers, vectors and matrices, as lines that several libraries run.

NumPy says what each line gives. `check_program` runs the lines on this library's tensors too.
"""

import random
import warnings

import numpy as np

import spiraltorch as st

SIDES = [1, 2, 3, 3]  # few, so that squares and equal lengths are frequent
LEAVES = 4
LINES = 30


def put(x, key, value):
    x[key] = value
    return x


def change(x, name, other):
    assert getattr(x, f"__i{name}__")(other) is x
    return x


# What the libraries spell differently. `copy` gives a line a tensor of its own to change.
SHARED = {"put": put, "change": change, "s_": np.s_}
NUMPY = SHARED | {
    "lib": np,
    "copy": np.array,
    "cat": np.concatenate,
    "unsqueeze": np.expand_dims,
    "reduce": lambda name, x, axis, keep: getattr(np, name)(x, axis, keepdims=keep),
    "floats": lambda x: np.asarray(x, float),
    "indices": np.array,
}
OURS = SHARED | {
    "lib": st,
    "copy": lambda x: x.clone(),
    "cat": st.cat,
    "unsqueeze": lambda x, dim: x.unsqueeze(dim),
    "reduce": lambda name, x, axis, keep: getattr(x, name)(dim=axis, keepdim=keep),
    "floats": lambda x: x.float() if hasattr(x, "ndim") else st.tensor(x),
    "indices": st.IndexTensor,
}


class Writer:
    """Draws lines on the arrays `v[0]`, `v[1]`, …, with the operands that must broadcast."""

    def __init__(self, seed, steps):
        self.random, self.steps = random.Random(seed), steps
        draw = np.random.default_rng(seed)
        self.arrays = [
            draw.uniform(0.5, 2, self.shape()).astype("f").astype(float) for _ in range(LEAVES)
        ]

    def shape(self):
        return tuple(self.random.choices(SIDES, k=self.random.choice([0, 1, 1, 2, 2, 2])))

    def operand(self):
        i = self.random.randrange(len(self.arrays))
        return f"v[{i}]", self.arrays[i].shape

    def axis_key(self, length):
        pick = self.random.choice
        listed = self.random.sample(
            range(-length, 0) if pick([0, 1]) else range(length), pick([1, length])
        )
        bounds = ["", "", 0, 1, -1, 5]
        return pick(
            [
                str(listed[0]),
                str(listed[0]),
                ":",
                f"{pick(bounds)}:{pick(bounds)}:{pick(self.steps)}",
                str(listed),
                f"indices({listed})",
                str([i == 0 or pick([True, False]) for i in range(length)]),
            ]
        )

    def key(self, name, shape):
        if shape and self.random.random() < 0.15:
            return f"{name} > 1.1"
        parts = [self.axis_key(side) for side in shape[: self.random.randint(1, 2)]]
        for extra in ("None", "..."):
            if self.random.random() < 0.2 or not parts:
                parts.insert(
                    self.random.randint(0, len(parts)) if extra == "None" else len(parts), extra
                )
        return ", ".join(parts)

    def line(self):
        """Returns an expression, and the shapes that it broadcasts."""
        pick, ((a, of_a), (b, of_b), (c, of_c)) = (
            self.random.choice,
            (self.operand() for _ in range(3)),
        )
        axis, key = pick([0, 0, 1, -1]) if of_a else None, self.key(a, of_a)
        reduction = pick(["sum", "mean", "amax", "amin", "argmax"])
        indexed = pick([a, a, f"({a} > 1.1)", f"{a}.argmax(-1)" if len(of_a) == 2 else a])
        elementwise = [
            f"{a} {pick('+-*')} {b}",
            f"{a} / (1 + {b} * {b})",
            f"floats({a} {pick(['<', '>=', '==', '!='])} {b})",
            f"floats(({a} > 1.1) {pick('&|^')} ({b} < 1.1))",
            f"change(copy({a}), '{pick(['add', 'sub', 'mul'])}', {b})",
        ]
        others = [
            f"lib.{pick(['zeros', 'ones'])}({self.shape()}) + 0.5",
            f"floats(lib.arange({pick(SIDES)})) + lib.linspace(0, 1, 1)",
            f"lib.tanh({a})",
            f"{a}[{key}]",
            f"{a}[{key}]",
            f"floats({indexed}[{key if indexed.endswith(']') or indexed[0] == '(' else 0}])",
            f"put(copy({a}), s_[{key}], {pick([b, 0.25]) if '>' not in key else 0.25})",
            f"floats(reduce('{reduction}', {a}, {pick([axis, axis, None])}, "
            f"{pick([False, False, True])}))",
            f"{a} @ {b}",
            f"cat([{a}, {b}], {axis or 0})",
            f"lib.stack([{a}, {b}], {pick([0, 1, -1])})",
            f"{a}.reshape({pick(['-1', '(-1, 1)', '1, -1', '3, -1', '()'])})",
            pick([f"{a}.flatten()", f"{a}.squeeze()", f"unsqueeze({a}, {pick([0, -1])})"]),
        ]
        chosen = pick([*elementwise, *others, "where"])
        if chosen == "where":
            return f"lib.where({a} > 1.1, {b}, {c})", [of_a, of_b, of_c]
        return chosen, [of_a, of_b] if chosen in elementwise else []


def by_numpy(line, arrays):
    """Returns the line's result, or None if NumPy refuses it."""
    try:
        with warnings.catch_warnings():
            warnings.simplefilter("error")
            return np.array(eval(line, NUMPY | {"v": arrays}), float)
    except (ValueError, IndexError, TypeError, DeprecationWarning):
        return None


def has_vector_beside_column(shapes):
    return any(len(a) == 1 and a[0] > 1 and (a[0], 1) in shapes for a in shapes)


def check_refused(line, tensors, message=""):
    try:
        found = eval(line, OURS | {"v": tensors})
    except (st.Error, TypeError) as error:
        assert message in str(error), f"{line}: {error}"
    else:
        # One element may be written wherever one is selected, which NumPy has deprecated.
        assert line.startswith("put("), f"{line} gives the shape {found.shape}"


def check_program(seed, device="cpu", steps=(1, 1, 2, -1)):
    """Compares a program line by line. Returns its leaves, its valid lines and their results."""
    writer = Writer(seed, steps)
    tensors = [st.tensor(x, requires_grad=True, device=device) for x in writer.arrays]
    lines = []
    while len(lines) < LINES:
        line, broadcast = writer.line()
        expected = by_numpy(line, writer.arrays)
        if expected is None:
            check_refused(line, tensors)
        elif has_vector_beside_column(broadcast):
            check_refused(line, tensors, "beside a column")
        else:
            found = OURS["floats"](eval(line, OURS | {"v": tensors}))
            assert found.shape == expected.shape, f"seed {seed}: {line} gives {found.shape}"
            np.testing.assert_allclose(
                found.numpy(), expected, 1e-4, 1e-4, err_msg=f"seed {seed}: {line}"
            )
            if expected.ndim <= 2 and is_clear(expected, writer.arrays):
                lines.append(line)
                tensors.append(found)
                writer.arrays.append(expected)
    return writer.arrays[:LEAVES], lines, tensors


def is_clear(result, arrays):
    """Whether a result is a small operand whose comparisons no rounding decides."""
    if not 0 < result.size <= 12 or abs(result).max() > 20:
        return False
    known = np.concatenate([x.ravel() for x in [*arrays, result]] + [[1.1]])
    gaps = abs(result.reshape(-1, 1) - known)
    return not ((gaps > 0) & (gaps < 1e-3)).any()


def total(values):
    """The sum of all elements, each with a weight of its own tensor's."""
    return sum((x * (1 + i / 10)).sum() for i, x in enumerate(values))


def gradients_of(tensors):
    total(tensors).backward()
    assert [x.grad.shape for x in tensors[:LEAVES]] == [x.shape for x in tensors[:LEAVES]]
    return [x.grad.numpy() for x in tensors[:LEAVES]]


def check_gradients(seed, device="cpu"):
    """Compares a program's gradients with NumPy's central differences in a random direction."""
    leaves, lines, tensors = check_program(seed, device)
    draw = np.random.default_rng(seed)
    directions = [draw.normal(size=x.shape) for x in leaves]

    def at(step):
        arrays = [np.array(x + step * d) for x, d in zip(leaves, directions, strict=True)]
        for line in lines:
            arrays.append(by_numpy(line, arrays))
        return total(arrays)

    slope = sum((g * d).sum() for g, d in zip(gradients_of(tensors), directions, strict=True))
    np.testing.assert_allclose(
        slope, (at(1e-7) - at(-1e-7)) / 2e-7, 1e-3, 1e-2, err_msg=f"seed {seed}"
    )
