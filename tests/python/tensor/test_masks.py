"""Comparisons, masks, lists of rows and statistics, against NumPy's."""

import gc
import operator

import numpy as np
import pytest
from only_dlpack import OnlyDLPack

import spiraltorch as st

SHAPES = [(1, 1), (1, 7), (6, 1), (5, 4), (33, 17)]


def numbers(rows, cols, seed):
    """Few different ones, so that some are equal, and some NaN and infinities."""
    rng = np.random.default_rng(seed)
    out = rng.integers(-3, 4, (rows, cols)).astype(np.float32)
    for odd in (np.nan, np.inf, -np.inf):
        out[rng.random((rows, cols)) < 0.03] = odd
    return out


@pytest.fixture(params=range(8))
def seed(request):
    return request.param


@pytest.mark.parametrize("shape", SHAPES)
def test_comparisons(shape, seed):
    a, b = numbers(*shape, seed), numbers(*shape, seed + 100)
    x, y = st.Tensor(a), st.Tensor(b)
    for compare in (operator.lt, operator.le, operator.gt, operator.ge):
        for mine, other in [(y, b), (1, 1), (y[0], b[:1]), (y[:, 0:1], b[:, :1])]:
            found = compare(x, mine)
            assert isinstance(found, st.Mask)
            assert (found.numpy() == compare(a, other)).all()
            assert found.tolist() == compare(a, other).tolist()
        assert (compare(0, x).numpy() == compare(0, a)).all()
    assert (x.eq(y).numpy() == (a == b)).all()
    assert (x.ne(b).numpy() == (a != b)).all()
    above, even = x > 0, x.eq(y)
    assert ((above & ~even | (above ^ even)).numpy() == ((a > 0) ^ (a == b))).all()
    assert (above.count(), above.any(), above.all()) == (
        (a > 0).sum(),
        (a > 0).any(),
        (a > 0).all(),
    )
    assert (above.to_tensor().numpy() == (a > 0)).all()


@pytest.mark.parametrize("shape", SHAPES)
def test_selections(shape, seed):
    a = numbers(*shape, seed)
    x, rng = st.Tensor(a), np.random.default_rng(seed)
    rows = rng.integers(-shape[0], shape[0], 4)
    cols = rng.integers(-shape[1], shape[1], 4)
    which = rng.random(shape[0]) < 0.5
    elements = rng.random(shape) < 0.5
    for make in (list, np.array, tuple):
        if make is tuple:
            continue  # a tuple names rows and columns
        key = make(rows.tolist())
        np.testing.assert_array_equal(x[key].numpy(), a[rows])
        np.testing.assert_array_equal(x[key, 1:].numpy(), a[rows, 1:])
        np.testing.assert_array_equal(x[:, make(cols.tolist())].numpy(), a[:, cols])
        np.testing.assert_array_equal(x[key, make(cols.tolist())].numpy(), a[rows, cols])
        np.testing.assert_array_equal(x[make(which.tolist())].numpy(), a[which])
        np.testing.assert_array_equal(x[make(which.tolist()), 0].numpy(), a[which, 0])
    np.testing.assert_array_equal(np.ravel(x[elements].numpy()), a[elements])
    np.testing.assert_array_equal(np.ravel(x[x > 0].numpy()), a[a > 0])


@pytest.mark.parametrize("shape", SHAPES)
def test_changes_of_selections(shape, seed):
    rng = np.random.default_rng(seed)
    rows = rng.permutation(shape[0])[:3]
    cols = rng.permutation(shape[1])[:3]
    which = rng.random(shape) < 0.5

    def check(key, value):
        a = numbers(*shape, seed)
        x = st.Tensor(a, copy=True)
        x[key] = value
        a[key] = value
        np.testing.assert_array_equal(x.numpy(), a)

    check(rows.tolist(), 5)
    check(rows, rng.random((len(rows), shape[1]), np.float32))
    check(rows, rng.random((1, shape[1]), np.float32))
    check((slice(None), cols.tolist()), rng.random((shape[0], len(cols)), np.float32))
    check((rows[:1], cols[:1]), 8)
    check(which, -1)
    if shape[1] > 1:
        check(which, rng.random(which.sum(), np.float32))


def test_a_vector_of_truth_values_selects_along_its_axis():
    a = np.arange(9, dtype=np.float32).reshape(3, 3)
    x = st.Tensor(a, copy=True)
    assert x[:, x.max(axis=0) > 6].tolist() == a[:, 1:].tolist()
    assert x[x.max(axis=1) > 4].tolist() == a[1:].tolist()
    x[:, x.max(axis=0) > 6] = 0
    assert x.tolist() == [[0, 0, 0], [3, 0, 0], [6, 0, 0]]
    with pytest.raises(st.InvalidArgument, match=r"mask of shape \(1, 2\)"):
        x[x[:1, :2] > 0]


def test_invalid_index_keys_are_refused():
    x = st.Tensor(3, 2, range(6))
    for key, error in [
        ([3], st.OutOfRange),
        ([-4], st.OutOfRange),
        ([0.5], TypeError),
        (["a"], TypeError),
        ([True, False], st.InvalidArgument),
        (([0, 1], [0, 1, 1]), st.InvalidArgument),
        (np.ones((2, 2), bool), st.InvalidArgument),
        (x, TypeError),
        ("a", TypeError),
    ]:
        with pytest.raises(error):
            x[key]
        with pytest.raises(error):
            x[key] = 1
    with pytest.raises(st.InvalidArgument, match=r"broadcasts to \(2, 2\)"):
        x[[0, 1]] = np.ones((3, 2))
    assert x.tolist() == [[0, 1], [2, 3], [4, 5]]
    assert x[[]].shape() == (0, 2)
    with pytest.raises(st.InvalidArgument, match="any"):
        bool(x > 1)


def test_gradients_of_selections():
    w = st.Tensor(3, 2, [1, -2, 3, -4, 5, -6], requires_grad=True)
    (w[w > 0] * [10, 20, 30]).sum().backward()
    assert w.grad.tolist() == [[10, 0], [20, 0], [30, 0]]
    w.zero_grad()
    (w[[2, 0, 2]] * [1, 10]).sum().backward()
    assert w.grad.tolist() == [[1, 10], [0, 0], [2, 20]]
    w.zero_grad()
    st.where(w > 0, w * w, 3 * w).sum().backward()
    assert w.grad.tolist() == [[2, 3], [6, 3], [10, 3]]
    w.zero_grad()
    y = w * 2
    y[y < 0] = 0
    y[[0]] = w[[1]]
    (y * y).sum().backward()
    assert w.grad.tolist() == [[0, 0], [6 + 24, -8], [40, 0]]


@pytest.mark.parametrize("shape", SHAPES)
def test_statistics(shape, seed):
    a = numbers(*shape, seed)
    x = st.Tensor(a)
    for axis in (None, 0, 1):
        for name in ("argmax", "argmin"):
            found, expected = getattr(x, name)(axis), getattr(np, name)(a, axis)
            assert np.ravel(found.tolist()).tolist() == np.ravel(expected).tolist()
            assert getattr(np, name)(x, axis=axis).tolist() == expected.tolist()
    a = np.random.default_rng(seed).normal(100, 0.5, shape).astype(np.float32)
    x = st.Tensor(a)
    for axis in (None, 0, 1):
        for ddof in (0, 1):
            count = a.size if axis is None else a.shape[axis]
            if count <= ddof:
                assert np.isnan(x.var(axis, ddof=ddof).numpy()).all()
                continue
            for name in ("var", "std"):
                expected = getattr(np, name)(a.astype(float), axis, ddof=ddof, keepdims=True)
                found = getattr(x, name)(dim=axis, ddof=ddof).numpy()
                np.testing.assert_allclose(found, np.reshape(expected, found.shape), rtol=1e-5)


def test_functions_of_numpy():
    a = np.arange(6, dtype=np.float32).reshape(2, 3)
    x = st.Tensor(a)
    for function in (np.sum, np.mean, np.max, np.min, np.var, np.std, np.argmax, np.argmin):
        assert function(x) == function(a)
        assert (function(x, axis=0) == function(a, axis=0)).all()
    assert np.sum(x > 2) == 3
    assert np.any(x > 2, axis=1).tolist() == [False, True]
    assert a[x > 2].tolist() == [3, 4, 5]
    w = st.Tensor(1, 2, [1, 2], requires_grad=True)
    np.mean(w).backward()
    assert w.grad.tolist() == [[0.5, 0.5]]
    with pytest.raises(TypeError, match="unexpected keyword argument 'over'"):
        x.sum(over=1)
    with pytest.raises(TypeError, match="got dim as well"):
        x.sum(0, dim=1)


def test_tensors_of_arrays_and_lists():
    a = np.arange(6, dtype=np.float32).reshape(2, 3)
    assert st.Tensor(a).tolist() == st.Tensor(a.tolist()).tolist() == a.tolist()
    assert st.Tensor([1, 2]).shape() == (2,)
    assert st.Tensor(data=a.astype(np.int8)).numpy().tolist() == a.tolist()
    assert np.shares_memory(st.Tensor(a).numpy(), a)
    assert not np.shares_memory(st.Tensor(a, copy=True).numpy(), a)
    assert st.Tensor(a, copy=True, requires_grad=True).requires_grad
    with pytest.raises(TypeError, match="rows and columns"):
        st.Tensor(3)
    x = st.Tensor(a)
    assert (x.ndim, x.dtype, x.numpy().dtype) == (2, "float32", np.float32)
    assert ["a", "b", "c", "d", "e", "f"][x.argmax()] == "f"
    assert (x + [1, 2, 3]).tolist() == (a + [1, 2, 3]).tolist()
    assert ([[1, 1]] @ x).tolist() == ([[1, 1]] @ a).tolist()


def test_arrays_of_other_libraries():
    a = np.arange(1, 5, dtype=np.float32).reshape(2, 2)
    x, other = st.Tensor(a), OnlyDLPack(a)
    assert (x + other).tolist() == (other + x).tolist() == (a + a).tolist()
    assert (x @ other).tolist() == (other @ x).tolist() == (a @ a).tolist()
    assert (x >= other).all()
    assert not (x < other).any()
    assert st.topk(other, 1).indices.tolist() == [[1], [1]]
    assert x[OnlyDLPack(np.array([1]))].tolist() == [[3, 4]]


def test_columns_of_frames_select_rows():
    pandas = pytest.importorskip("pandas")
    polars = pytest.importorskip("polars")
    x = st.Tensor(3, 1, [1, 2, 3])
    for series in (pandas.Series, polars.Series):
        assert x[series([True, False, True])].tolist() == [[1], [3]]
        assert x[series([2, 0])].tolist() == [[3], [1]]


def test_nearest_accepts_coordinates():
    tree = st.Hierarchy.from_edges([("b", "a"), ("c", "a")])
    embedding = st.HierarchyEmbedding(dim=2, epochs=1, seed=0)
    embedding.fit(tree)
    place = embedding.vectors.numpy()[embedding.index("b")]
    for point in (place, place.tolist(), embedding["b"]):
        assert embedding.nearest(point, 1)[0][0] == "b"
    with pytest.raises(TypeError, match="expected a string or an integer"):
        embedding.nearest(["b"])


def test_memory_of_arguments():
    a = np.full((2, 2), 0.25, np.float32)
    held = st.nn.Parameter(a)
    del a
    gc.collect()
    np.zeros((2, 2), np.float32)
    assert held.tolist() == [[0.25, 0.25]] * 2

    fixed = np.full((2, 2), 0.25, np.float32)
    fixed.flags.writeable = False
    held = st.nn.Parameter(fixed)
    with st.no_grad():
        held.fill_(1)
    assert (fixed == 0.25).all()

    # A constant of the graph is what it was, whatever becomes of the array.
    w, b = st.Tensor(1, 2, [1, 2], requires_grad=True), np.array([[3, 4]], np.float32)
    out = w.hadamard(b).sum()
    b[:] = 100
    out.backward()
    assert w.grad.tolist() == [[3, 4]]


def test_losses_and_loaders_take_one_number_a_row():
    logits, labels = np.array([[1.0, 2], [3, 1], [0, 0]], np.float32), np.array([1, 0, 1])
    loss = st.nn.CrossEntropy()
    column = st.Tensor(3, 1, labels)
    assert loss(logits, labels).item() == loss(st.Tensor(logits), column).item()
    loader = st.dataset.from_tensors(logits, labels).batched(3)
    assert [[part.tolist() for part in batch] for batch in loader] == [
        [logits.tolist(), labels.tolist()]
    ]
    model = st.nn.Linear(2, 2)
    trainer = st.ModuleTrainer(optimizer=st.optim.SGD(model.parameters(), lr=0.1))
    before = trainer.evaluate(model, loss, [(logits, labels)]).average_loss
    trainer.train_epoch(model, loss, [(logits, labels)])
    assert trainer.evaluate(model, loss, [(logits, labels)]).average_loss < before


def test_a_mask_of_one_element_is_a_number():
    one = st.Tensor.ones(1, 1)
    assert (int(one > 0), float(one < 0)) == (1, 0.0)
    with pytest.raises(st.InvalidArgument):
        int(st.Tensor.ones(2, 2) > 0)
