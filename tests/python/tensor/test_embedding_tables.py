"""Each query against its own rows of a table, and filtered ranking, against NumPy in float64."""

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn, optim
from spiraltorch.geometry import sampled_dist

BALL, LORENTZ = st.PoincareBall(-0.7), st.Lorentz(-0.7)
MANIFOLDS = {"ball": BALL, "hyperboloid": LORENTZ, "euclidean": nn.Euclidean()}


def tracked(values):
    return st.Tensor.from_array(np.array(values, np.float32)).requires_grad_()


def problem(cols, length, queries=37, k=6):
    """Queries and a table with norms below 1, row numbers, and a gradient of the result."""
    draw = np.random.default_rng(cols)
    x, table = (draw.uniform(-1, 1, (n, cols)) / np.sqrt(cols) for n in (queries, length))
    weights = draw.normal(size=(queries, k)).astype(np.float32)
    rows = draw.integers(length, size=(queries, k))
    return x.astype(np.float32), table.astype(np.float32), rows, weights


def on(manifold, x):
    if manifold is not LORENTZ:
        return x
    return np.column_stack([np.sqrt(1 / 0.7 + (9.0 * x * x).sum(1)), 3 * x]).astype(np.float32)


def assert_close(found, expected, tolerance=2e-6):
    np.testing.assert_allclose(found, expected, tolerance, tolerance * np.abs(expected).max())


@pytest.mark.parametrize("length", [9, 5000])  # a dense gradient, and one of few rows
@pytest.mark.parametrize("cols", [1, 2, 5, 32, 43])
def test_products_and_their_gradients(cols, length):
    x, table, rows, weights = problem(cols, length)
    queries, points = tracked(x), tracked(table)
    dots, norms = st.sampled_products(queries, points, rows)
    (st.Tensor.from_array(weights) * (dots + 0.5 * norms)).sum().backward()

    y = table.astype(float)[rows]
    by_table = np.zeros(table.shape)
    np.add.at(by_table, rows, weights[..., None] * (x[:, None] + y))
    assert_close(dots.numpy(), (x[:, None] * y).sum(2))
    assert_close(norms.numpy(), (y * y).sum(2))
    assert_close(queries.grad.numpy(), (weights[..., None] * y).sum(1))
    assert_close(points.grad.numpy(), by_table)


def textbook_dist(name, x, y):
    gap = ((x - y) ** 2).sum(-1)
    if name == "ball":
        room = (1 - 0.7 * (x * x).sum(-1)) * (1 - 0.7 * (y * y).sum(-1))
        return np.arccosh(1 + 2 * 0.7 * gap / room) / np.sqrt(0.7)
    if name == "hyperboloid":
        x, y = x[..., 1:], y[..., 1:]
        times = np.sqrt((1 + 0.7 * (x * x).sum(-1)) * (1 + 0.7 * (y * y).sum(-1)))
        return np.arccosh(times - 0.7 * (x * y).sum(-1)) / np.sqrt(0.7)
    return np.sqrt(gap)


def assert_like_dist(manifold, x, table, rows, weights, squared):
    """Values and gradients equal those of the manifold's distance between gathered rows."""
    results = []
    for gathers in (False, True):
        queries, points = tracked(x), tracked(table)
        a, b = queries[np.repeat(np.arange(len(x)), rows.shape[1])], points[rows.ravel()]
        if not gathers:
            d = sampled_dist(queries, points, rows, manifold, squared)
        elif isinstance(manifold, nn.Euclidean):
            d = (a - b).norm(axis=1) ** (2 if squared else 1)
        else:
            d = manifold.dist(a, b, squared=squared)
        d.reshape(*rows.shape).backward(st.Tensor.from_array(weights))
        results.append([d.numpy().ravel(), queries.grad.numpy(), points.grad.numpy()])
    for found, expected in zip(*results, strict=True):
        assert_close(found, expected)


@pytest.mark.parametrize("squared", [False, True])
@pytest.mark.parametrize("name", MANIFOLDS)
@pytest.mark.parametrize(("cols", "length"), [(1, 9), (2, 9), (10, 5000), (35, 50)])
def test_distances_and_their_gradients(name, squared, cols, length):
    manifold = MANIFOLDS[name]
    x, table, rows, weights = problem(cols, length)
    x, table = on(manifold, x), on(manifold, table)
    expected = textbook_dist(name, x.astype(float)[:, None], table.astype(float)[rows])
    found = sampled_dist(tracked(x), tracked(table), rows, manifold, squared=squared)
    assert_close(found.numpy(), expected ** (2 if squared else 1))
    assert_like_dist(manifold, x, table, rows, weights, squared)


@pytest.mark.parametrize("name", MANIFOLDS)
@pytest.mark.parametrize("gap", [0, 1e-25, 1e-12, 1e-7, 1e-4])
def test_close_points_keep_their_digits(name, gap):
    manifold = MANIFOLDS[name]
    x = on(manifold, np.array([[0.3, 0.7, 0]], np.float32))
    table = on(manifold, np.array([[0.3, 0.7, gap]], np.float32))
    assert_like_dist(manifold, x, table, np.array([[0]]), np.ones((1, 1), np.float32), False)


def test_points_beyond_the_boundary_and_far_points_are_treated_as_by_dist():
    x, table, rows, weights = problem(4, 9)
    assert_like_dist(BALL, x, 4 * table, rows, weights, False)
    assert_like_dist(LORENTZ, on(LORENTZ, 1e6 * x), on(LORENTZ, 1e6 * table), rows, weights, False)
    table[rows[0, 0], 1] = np.nan
    found = sampled_dist(tracked(x), tracked(table), rows, BALL).numpy()
    assert (np.isnan(found) == (rows == rows[0, 0])).all()


def test_gradients_are_bit_identical_for_any_number_of_threads():
    x, table, rows, weights = problem(8, 700, queries=600, k=40)
    results, before = [], st.num_threads()
    for threads in (1, 3):
        st.set_num_threads(threads)
        queries, points = tracked(x), tracked(table)
        both = (
            sampled_dist(queries, points, rows, BALL)
            + st.sampled_products(queries, points, rows)[0]
        )
        both.backward(st.Tensor.from_array(weights))
        results.append(queries.grad.numpy().tobytes() + points.grad.numpy().tobytes())
    st.set_num_threads(before)
    assert results[0] == results[1]


def test_a_lazy_step_moves_the_sampled_rows_alone():
    _, start, rows, _ = problem(5, 5000)
    table = nn.Parameter(start.copy(), BALL)
    optimizer = optim.RiemannianAdam([table], lr=0.01, lazy=True)
    sampled_dist(table[np.arange(37)], table, rows, BALL).sum().backward()
    optimizer.step()
    moved = np.flatnonzero((table.detach().numpy() != start).any(1))
    assert set(moved) == {*range(37), *rows.ravel()}


@pytest.mark.parametrize("function", [st.sampled_products, lambda *x: sampled_dist(*x, BALL)])
def test_bad_rows_and_shapes_are_refused(function):
    x, table = st.Tensor(2, 3), st.Tensor(4, 3)
    for bad in (4, -1, 2**40):
        with pytest.raises(st.OutOfRange, match=rf"position \(1, 0\): got {bad}, .*\[0, 4\)"):
            function(x, table, [[0, 1], [bad, 2]])
    with pytest.raises(st.InvalidArgument, match="k row numbers for each query"):
        function(x, table, [0, 1])
    with pytest.raises(st.InvalidArgument, match="queries"):
        function(x, st.Tensor(4, 2), [[0], [1]])


def test_no_queries_give_empty_results():
    none, rows = st.Tensor(2, 3)[:0], np.zeros((0, 5), int)
    assert st.sampled_products(none, st.Tensor(4, 3), rows)[1].shape() == (0, 5)
    assert sampled_dist(none, st.Tensor(4, 3), rows, BALL).shape() == (0, 5)


@pytest.mark.parametrize("batch_size", [1, 7, 1000])
def test_filtered_ranks_equal_a_count_over_all_scores(batch_size):
    draw = np.random.default_rng(0)
    scores = draw.integers(12, size=(5, 3, 30)).astype(np.float32)  # with many ties
    known = draw.integers((5, 3, 30), size=(200, 3))
    examples, sizes = np.concatenate([known[:20], draw.integers((5, 3, 30), size=(20, 3))]), []

    def score(queries):
        sizes.append(len(queries))
        return scores[tuple(queries.numpy().T)]

    expected = []
    for head, relation, tail in examples:
        true = known[(known[:, :2] == (head, relation)).all(1), 2]
        others, own = np.delete(scores[head, relation], [*true, tail]), scores[head, relation, tail]
        expected.append(1 + (others > own).sum() + (others == own).sum() / 2)
    assert st.filtered_ranks(score, examples, known, batch_size).tolist() == expected
    assert max(sizes) == min(batch_size, 40)


@pytest.mark.parametrize("convert", [np.asarray, np.asfortranarray, np.ndarray.tolist])
@pytest.mark.parametrize("batch_size", [1, 3])
def test_filtered_ranks_keep_apart_what_float32_would_tie(convert, batch_size):
    falling = 1 / (1 + np.exp(-np.array([30.0, 29, 28, 28, 27])))  # all are 1 in float32

    def score(queries):
        return convert(np.tile(falling, (len(queries), 1)))

    ranks = st.filtered_ranks(score, [[0, 0], [0, 4], [0, 2], [1, 4]], [[1, 0]], batch_size)
    assert ranks.data() == [1, 5, 3.5, 4]
    with pytest.raises(st.OutOfRange, match="got 5"):
        st.filtered_ranks(score, [[0, 5]])


def test_filtered_ranks_record_nothing_and_need_no_filter():
    table = tracked([[3], [1], [2], [-np.inf]])

    def score(queries):
        scores = table.T + queries.float()[:, None]
        assert not scores.requires_grad
        return scores

    assert st.filtered_ranks(score, [[0, 0], [0, 1], [5, 3]]).data() == [1, 3, 4]


def test_filtered_ranks_refuse_what_would_be_misread():
    def score(queries):
        return st.Tensor(len(queries), 3)

    with pytest.raises(st.OutOfRange, match="examples, last column: got 3"):
        st.filtered_ranks(score, [[0, 3]])
    with pytest.raises(st.OutOfRange, match="known, last column: got -1"):
        st.filtered_ranks(score, [[0, 1]], [[0, -1]])
    with pytest.raises(st.InvalidArgument, match="examples and known"):
        st.filtered_ranks(score, [[0, 1]], [[0, 1, 2]])
    with pytest.raises(st.InvalidArgument, match="the result of score"):
        st.filtered_ranks(lambda queries: score(queries).T, [[0, 0]])
    with pytest.raises(st.InvalidArgument, match="example 0 and row 1: got nan"):
        st.filtered_ranks(lambda _: [[0, np.nan]], [[0, 0]])
    with pytest.raises(ZeroDivisionError):
        st.filtered_ranks(lambda _: 1 / 0, [[0, 0]])
