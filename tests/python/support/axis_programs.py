"""Random programs on tensors of 0 to 6 axes, each of which is also a program of NumPy.

A step is a pair of functions of the library and a tensor: ours, which PyTorch runs too, and
NumPy's. Gradients are compared with central differences of NumPy's program in float64.
"""

import math

import numpy as np

import spiraltorch as st

STEPS = []


def step(make):
    STEPS.append(make)
    return make


def random_shape(rng):
    """Lengths of 0 and 1, and equal lengths, are frequent."""
    lengths = [0, 1, 2, 3, 5] if rng.random() < 0.15 else [1, 2, 2, 3, 3, 4]
    return tuple(int(n) for n in rng.choice(lengths, rng.integers(7)))


def some_axis(rng, ndim):
    return int(rng.integers(-ndim, ndim))


def some_axes(rng, ndim):
    return tuple(int(i) for i in rng.permutation(ndim)[: rng.integers(1, ndim + 1)])


def both(function):
    return (lambda lib, x: function(x)), function


def constant(lib, array):
    if lib is not st:
        return lib.tensor(array)
    if array.dtype == bool:
        return st.tensor(array) > 0
    return st.tensor(array, dtype=st.long if array.dtype.kind == "i" else None)


def broadcasting_shape(rng, shape):
    """A shape that broadcasts to this one, and is not ambiguous beside it."""
    own = tuple(n if rng.random() < 0.6 else 1 for n in shape[rng.integers(len(shape) + 1) :])
    is_ambiguous = len(shape) > 1 and shape[1] == 1 and own == shape[:1] + shape[2:]
    return shape if is_ambiguous else own


def random_key(rng, shape, has_lists, steps=(1, 1, 2, -1, -2)):
    key, count, axis = [], int(rng.integers(1, 4)), 0
    while axis < len(shape) and rng.random() < 0.85:
        n, kind = shape[axis], rng.integers(7 if has_lists else 4)
        if kind == 0 and n > 0:
            key.append(int(rng.integers(-n, n)))
        elif kind == 1 and len(shape) + sum(part is None for part in key) < 6:
            key.append(None)
            continue
        elif kind in (4, 5) and n > 0 and not any(is_mask(part) for part in key):
            key.append(rng.integers(-n * (kind == 5), n, size=rng.choice([count, 1])))
        elif kind == 6 and not any(isinstance(part, np.ndarray) for part in key):
            key.append(rng.random(shape[axis : axis + rng.integers(1, 4)]) < 0.6)
            axis += key[-1].ndim - 1
        else:
            ends = [None if rng.random() < 0.6 else int(rng.integers(-4, 5)) for _ in range(2)]
            key.append(slice(*ends, int(rng.choice(steps))))
        axis += 1
    if axis == len(shape) and rng.random() < 0.3:
        key.insert(rng.integers(len(key) + 1), ...)
    return tuple(key)


def is_mask(part):
    return isinstance(part, np.ndarray) and part.dtype == bool


def own_key(lib, key):
    return tuple(constant(lib, p) if isinstance(p, np.ndarray) else p for p in key)


@step
def indexing(rng, shape, steps):
    key = random_key(rng, shape, True, steps)
    return (lambda lib, x: x[own_key(lib, key)]), lambda x: x[key]


@step
def assignment(rng, shape, steps):
    key = random_key(rng, shape, True, steps)
    places = np.arange(math.prod(shape)).reshape(shape)[key]
    factors = rng.normal(size=broadcasting_shape(rng, np.shape(places)))
    if -1 not in steps and np.unique(places).size < np.size(places):
        return None  # PyTorch does not say which value a repeated position gets

    def write(out, key, value):
        out[key] = value
        return out

    return (
        lambda lib, x: write(x.clone(), own_key(lib, key), constant(lib, factors) * x.sum()),
        lambda x: write(np.array(x), key, factors * x.sum()),
    )


@step
def write_to_a_selection(rng, shape, steps):
    order = [int(i) for i in rng.permutation(len(shape))]
    first = (*random_key(rng, [shape[i] for i in order], False, steps),)
    selected = np.empty(shape).transpose(order)[first]
    if np.ndim(selected) == 0 or not shape:
        return None
    second, kind = random_key(rng, selected.shape, False, steps), rng.integers(4)

    def write(out, permute):
        part = permute(out, order)[first]
        if kind == 0:
            part[second] = out.sum()
        elif kind == 1:
            part *= 3
        elif kind == 2:
            part[second] += 1
        else:
            flat = out.reshape(-1)[1::2]
            flat **= 2
        return out

    return (
        lambda lib, x: write(x.contiguous().clone(), lambda a, order: a.permute(order)),
        lambda x: write(np.array(x, order="C"), np.transpose),
    )


@step
def rearrangement(rng, shape, _):
    ndim, kind = len(shape), rng.integers(7)
    if ndim == 0:
        return (lambda lib, x: x.unsqueeze(0)), lambda x: x[None]
    order, axes = [int(i) for i in rng.permutation(ndim)], some_axes(rng, ndim)
    a, b = some_axis(rng, ndim), some_axis(rng, ndim)
    first, last = sorted((a % ndim, b % ndim))
    joined = (*shape[:first], math.prod(shape[first : last + 1]), *shape[last + 1 :])
    counts = [int(n) for n in rng.choice([1, 1, 2], ndim)]
    wider = [3 if n == 1 else n for n in shape]
    return [
        (lambda lib, x: x.permute(order), lambda x: x.transpose(order)),
        (lambda lib, x: x.transpose(a, b), lambda x: x.swapaxes(a, b)),
        (lambda lib, x: x.flatten(first, last), lambda x: x.reshape(joined)),
        (lambda lib, x: x.flip(axes), lambda x: np.flip(x, axes)),
        (lambda lib, x: x.repeat(counts), lambda x: np.tile(x, counts)),
        (lambda lib, x: x.expand(wider), lambda x: np.broadcast_to(x, wider)),
        both(lambda x: x.reshape(shape[::-1]).squeeze()),
    ][kind]


@step
def parts(rng, shape, _):
    if not shape or len(shape) == 6:
        return None
    axis, new, size = some_axis(rng, len(shape)), some_axis(rng, len(shape) + 1), 2
    cuts = range(size, shape[axis], size)
    return [
        (
            lambda lib, x: lib.cat([*x.split(size, axis)[::-1], x], axis),
            lambda x: np.concatenate([*np.split(x, cuts, axis)[::-1], x], axis),
        ),
        (lambda lib, x: lib.stack([x, 2 * x], new), lambda x: np.stack([x, 2 * x], new)),
        (
            lambda lib, x: lib.nn.functional.pad(x, (1, 2), value=0.5),
            lambda x: np.pad(x, [(0, 0)] * (len(shape) - 1) + [(1, 2)], constant_values=0.5),
        ),
    ][rng.integers(3)]


@step
def broadcasting(rng, shape, _):
    other = rng.normal(size=broadcasting_shape(rng, shape))
    kept = np.asarray(rng.random(broadcasting_shape(rng, shape)) < 0.5)
    axes = some_axes(rng, len(shape)) if shape else None
    if not shape or 0 in shape:
        return (lambda lib, x: constant(lib, other) * x), lambda x: other * x
    return [
        (lambda lib, x: constant(lib, other) / (2 + x * x), lambda x: other / (2 + x * x)),
        (
            lambda lib, x: x * x.mean(axes, keepdim=True).tanh() - x.sum(axes, keepdim=True),
            lambda x: x * np.tanh(x.mean(axes, keepdims=True)) - x.sum(axes, keepdims=True),
        ),
        (lambda lib, x: x.masked_fill(constant(lib, kept), 2.0), lambda x: np.where(kept, 2.0, x)),
        (
            lambda lib, x: lib.where(x > constant(lib, other), x, x.mean(axes, keepdim=True)),
            lambda x: np.where(x > other, x, x.mean(axes, keepdims=True)),
        ),
    ][rng.integers(4)]


def softmax(x, axis):
    weights = np.exp(x - x.max(axis, keepdims=True))
    return weights / weights.sum(axis, keepdims=True)


@step
def along_axes(rng, shape, _):
    if not shape:
        return None
    axes, axis, keep = some_axes(rng, len(shape)), some_axis(rng, len(shape)), rng.random() < 0.5
    total = (lambda lib, x: x.sum(axes, keepdim=keep)), lambda x: x.sum(axes, keepdims=keep)
    if 0 in shape:
        return total
    lengths = [2 if i == axis % len(shape) else n for i, n in enumerate(shape)]
    index = rng.integers(shape[axis], size=lengths)
    return [
        total,
        (lambda lib, x: x.amax(axes, keepdim=keep), lambda x: x.max(axes, keepdims=keep)),
        (
            lambda lib, x: (x * x + 1).norm(dim=axes, keepdim=keep),
            lambda x: np.sqrt(((x * x + 1) ** 2).sum(axes, keepdims=keep)),
        ),
        (lambda lib, x: x.softmax(axis), lambda x: softmax(x, axis)),
        both(lambda x: x.cumsum(axis)),
        (
            lambda lib, x: x.gather(axis, constant(lib, index)),
            lambda x: np.take_along_axis(x, index, axis),
        ),
        (lambda lib, x: x.topk(1, axis).values, lambda x: x.max(axis, keepdims=True)),
        (
            lambda lib, x: x.gather(axis, x.argmin(axis, keepdim=True)),
            lambda x: x.min(axis, keepdims=True),
        ),
    ][rng.integers(8)]


@step
def product(rng, shape, _):
    if not shape:
        return None
    batch = tuple(n if rng.random() < 0.6 else 1 for n in shape[rng.integers(len(shape)) : -2])
    other = rng.normal(size=(shape[-1],) if rng.random() < 0.2 else (*batch, shape[-1], 3))
    if len(shape) > 1 and rng.random() < 0.4:
        return (
            lambda lib, x: (x @ x.transpose(-2, -1)).tril() / 4,
            lambda x: np.tril(x @ x.swapaxes(-2, -1)) / 4,
        )
    return (lambda lib, x: x @ constant(lib, other)), lambda x: x @ other


def random_program(seed, steps=(1, 1, 2, -1, -2)):
    """Returns an input and four steps. `steps` are those that a slice may have."""
    rng = np.random.default_rng(seed)
    start = np.asarray(rng.normal(size=random_shape(rng))).astype("f").astype(float)
    x, program = start, []
    while len(program) < 4:
        made = STEPS[rng.integers(len(STEPS))](rng, np.shape(x), steps)
        if made is not None and (y := np.asarray(made[1](x))).ndim <= 6 and y.size < 20_000:
            x = y
            program.append(made)
    return start, program


def run(lib, program, x):
    for own, _ in program:
        x = own(lib, x)
    return x


def run_numpy(program, x):
    for _, oracle in program:
        x = np.asarray(oracle(np.asarray(x)))
    return x


def assert_near(found, expected, seed, scale=None):
    assert np.shape(found) == np.shape(expected), seed
    scale = scale or 1 + np.abs(expected).max(initial=0)
    np.testing.assert_allclose(found, expected, rtol=0, atol=1e-3 * scale, err_msg=f"seed {seed}")


def value_and_gradient(lib, program, start, weights):
    x = lib.tensor(start, requires_grad=True)
    y = run(lib, program, x)
    (y * lib.tensor(weights)).sum().backward()
    return y.detach().numpy(), x.grad.numpy()


def check_beside_numpy(seed):
    start, program = random_program(seed)
    expected, rng = run_numpy(program, start), np.random.default_rng(seed)
    weights, direction = (np.asarray(rng.normal(size=a.shape)) for a in (expected, start))
    found, gradient = value_and_gradient(st, program, start, weights)
    assert_near(found, expected, seed)
    assert gradient.shape == start.shape, seed

    above, below = (run_numpy(program, start + h * direction) for h in (1e-7, -1e-7))
    terms = (above - below) * weights / 2e-7
    assert_near((gradient * direction).sum(), terms.sum(), seed, 1 + np.linalg.norm(terms))
