"""Index tensors and sparse matrices, against NumPy and SciPy."""

import copy
import os
import pickle

import numpy as np
import pandas as pd
import pytest
import scipy.sparse

import spiraltorch as st
from spiraltorch import SparseMatrix, nn


def assert_close(found, expected):
    np.testing.assert_allclose(found.numpy(), expected, rtol=1e-6, atol=1e-6)


def random_entries(seed, shape, count):
    """With repeated positions, empty rows and one long row."""
    rng = np.random.default_rng(seed)
    rows = np.where(rng.random(count) < 0.3, 0, rng.integers(0, shape[0], count))
    return rows, rng.integers(0, shape[1], count), rng.standard_normal(count).astype("f4")


@pytest.mark.parametrize("dtype", ["i1", "u1", "i2", "u2", "i4", "u4", "i8", "u8", ">i4"])
def test_integer_arrays_of_every_type_and_layout_select_rows(dtype):
    values = np.arange(20.0).reshape(10, 2)
    x, rows = st.Tensor(values), np.array([[3, 1], [9, 1], [0, 1], [3, 1]], dtype)[::-1, 0]
    for given in (rows, pd.Series(rows.astype(int), index=[7, 5, 3, 1]), st.IndexTensor(rows)):
        assert x.index_select(given).tolist() == values[rows].tolist()
        assert x[given].tolist() == values[rows].tolist()
    table = nn.Embedding(10, 2)
    assert table(rows).data() == table(rows.tolist()).data()


def test_an_index_tensor_is_made_from_arrays_lists_and_tensors():
    rows = [[1, 2], [3, 2**24]]
    for given in (rows, np.array(rows), st.Tensor(rows), st.IndexTensor(rows)):
        made = st.IndexTensor(given)
        assert (made.tolist(), made.dtype) == (rows, "int32")
    assert st.IndexTensor(range(3)).tolist() == [0, 1, 2]
    assert st.IndexTensor([2**40]).dtype == "int64"
    assert st.IndexTensor(rows)[::-1, 0].tolist() == [3, 1]
    assert st.IndexTensor(rows).to_tensor().tolist() == rows


@pytest.mark.parametrize(
    ("call", "error", "message"),
    [
        (lambda: st.IndexTensor(np.array([1.0])), TypeError, "integer"),
        (lambda: st.IndexTensor(np.array([True])), TypeError, "integer"),
        (lambda: st.IndexTensor("12"), TypeError, "integers"),
        (lambda: st.IndexTensor([[1, 2], [3]]), st.InvalidArgument, "row 1: got 1, expected 2"),
        (lambda: st.IndexTensor(st.Tensor([0.5])), st.InvalidArgument, "got 0.5"),
        (lambda: st.IndexTensor(np.array([2**63], "u8")), st.InvalidArgument, "int64"),
        (lambda: st.IndexTensor(np.zeros((1,) * 7, int)), st.InvalidArgument, "axes"),
        (lambda: st.IndexTensor([2**24 + 1]).to_tensor(), st.InvalidArgument, "2\\^24"),
        (lambda: st.Tensor(3, 1).index_select(np.array([0, 3])), IndexError, "position 1: got 3"),
        (lambda: st.Tensor(2, 1).index_select([True, False]), TypeError, "mask"),
        (lambda: st.Tensor(3, 1)[np.array([-4])], IndexError, "got -4"),
    ],
)
def test_bad_indices_raise(call, error, message):
    with pytest.raises(error, match=message):
        call()


@pytest.mark.parametrize("cols", [1, 3, 16, 59])
@pytest.mark.parametrize("count", [0, 1, 40, 30_000])
def test_products_and_their_gradients_equal_dense_ones(count, cols):
    shape, rng = (300, 170), np.random.default_rng(cols)
    rows, columns, values = random_entries(count, shape, count)
    dense = scipy.sparse.coo_array((values.astype(float), (rows, columns)), shape).toarray()
    x, g = (rng.standard_normal((n, cols), "f4") for n in shape[::-1])

    tracked_values = st.Tensor(values[:, None], requires_grad=True)
    tracked_x = st.Tensor(x, requires_grad=True)
    product = SparseMatrix.from_coo(rows, columns, tracked_values, shape) @ tracked_x
    product.backward(g)

    np.testing.assert_allclose(product.numpy(), dense @ x, atol=1e-4)
    np.testing.assert_allclose(tracked_x.grad.numpy(), dense.T @ g, atol=1e-4)
    if count > 0:
        assert_close(tracked_values.grad, (g.astype(float) @ x.T)[rows, columns, None])


def test_products_are_deterministic_for_any_number_of_threads():
    a = SparseMatrix.from_coo(*random_entries(0, (5000, 5000), 100_000), (5000, 5000))
    x, before, results = st.Tensor.randn(5000, 16, seed=1), st.num_threads(), []
    for threads in (1, 3):
        st.set_num_threads(threads)
        results.append([(a.softmax() @ x).data(), a.sample_negative_edges(20_000, 1).data()])
    st.set_num_threads(before)
    assert results[0] == results[1]


@pytest.mark.parametrize("form", ["csr", "csc", "coo", "lil", "dok", "bsr"])
def test_scipys_matrices_convert_both_ways(form):
    rows, columns, values = random_entries(1, (7, 5), 20)
    theirs = scipy.sparse.coo_matrix((values, (rows, columns)), (7, 5)).asformat(form)
    ours = SparseMatrix.from_scipy(theirs)
    assert ours.shape == (7, 5)
    assert_close(ours.to_dense(), theirs.toarray())
    assert_close(ours.T.to_dense(), theirs.toarray().T)
    assert_close(np.eye(7) @ ours, theirs.toarray())
    assert_close(st.Tensor.eye(7) @ ours, ours.to_scipy().toarray())
    for twin in (copy.deepcopy(ours), pickle.loads(pickle.dumps(ours))):
        assert twin.to_dense().data() == ours.to_dense().data()


def test_from_edges_handles_repeated_edges_self_loops_and_isolated_nodes():
    edges = [(0, 1), (1, 0), (0, 1), (1, 2), (2, 2)]
    plain = np.array([[0, 1, 0, 0], [1, 0, 1, 0], [0, 1, 1, 0], [0, 0, 0, 0]])
    assert SparseMatrix.from_edges(edges).shape == (3, 3)
    assert_close(SparseMatrix.from_edges(edges, 4).to_dense(), plain)
    assert_close(SparseMatrix.from_edges([], 2, self_loops=True).to_dense(), np.eye(2))
    weighted = SparseMatrix.from_edges(edges, weights=[1, 2, 4, 8, 16], directed=True)
    assert_close(weighted.to_dense(), [[0, 5, 0], [2, 0, 8], [0, 0, 16]])

    looped = np.maximum(plain, np.eye(4))
    for dense, self_loops in ((plain, False), (looped, True)):
        degrees = dense.sum(1, keepdims=True).clip(min=1)
        for kind, divisor in (("row", degrees), ("symmetric", np.sqrt(degrees * degrees.T))):
            found = SparseMatrix.from_edges(edges, 4, self_loops=self_loops, normalize=kind)
            assert_close(found.to_dense(), dense / divisor)


def test_from_hierarchy_has_the_order_of_its_nodes():
    tree = st.Hierarchy.from_edges([("dog", "mammal"), ("cat", "mammal"), ("mammal", "animal")])
    dense = SparseMatrix.from_hierarchy(tree, directed=True).to_dense().numpy()
    names = tree.nodes
    found = {(names[i], names[j]) for i, j in zip(*dense.nonzero(), strict=True)}
    assert found == {("dog", "mammal"), ("cat", "mammal"), ("mammal", "animal")}


def test_softmax_covers_the_stored_entries_of_each_row():
    a = SparseMatrix.from_coo(
        [0, 0, 2, 2, 2], [0, 2, 0, 1, 2], [1e4, 1e4 + 1, -1e4, -1e4, -2e4], (3, 3)
    )
    share = 1 / (1 + np.e)
    assert_close(a.softmax().to_dense(), [[share, 0, 1 - share], [0, 0, 0], [0.5, 0.5, 0]])


@pytest.mark.parametrize(
    "function",
    [
        SparseMatrix.softmax,
        SparseMatrix.normalize,
        lambda a: a.normalize("row"),
        lambda a: a.with_self_loops().T,
    ],
)
def test_operations_are_differentiable_by_the_values(function):
    a = SparseMatrix.from_coo(*random_entries(2, (5, 5), 12), (5, 5))
    values = (st.Tensor.rand(a.nnz, 1, seed=0) + 0.5).requires_grad_()
    assert st.autograd.gradcheck(lambda v: function(a.with_values(v)).to_dense(), values)


@pytest.mark.parametrize("free", [3, 100])
def test_negative_edges_are_uniform_over_the_free_positions(free):
    off_diagonal = np.random.default_rng(0).permutation(np.argwhere(np.eye(12) == 0))
    a = SparseMatrix.from_edges(off_diagonal[free:], 12, directed=True)
    pairs, counts = np.unique(
        a.sample_negative_edges(400 * free, 1).numpy(), axis=0, return_counts=True
    )
    assert sorted(pairs.tolist()) == sorted(off_diagonal[:free].tolist())
    assert abs(counts - 400).max() < 5 * 20  # five standard deviations


def test_negative_edges_follow_the_global_generator():
    a = SparseMatrix.from_edges([(0, 1)], 50)
    st.manual_seed(3)
    first, second = (a.sample_negative_edges(20).tolist() for _ in range(2))
    st.manual_seed(3)
    assert a.sample_negative_edges(20).tolist() == first != second


LINE = SparseMatrix.from_edges([(0, 1)])


@pytest.mark.parametrize(
    ("call", "message"),
    [
        (lambda: SparseMatrix.from_edges([(0, 1), (1, 5)], 3), r"edge 1: got 5.*\[0, 3\)"),
        (lambda: SparseMatrix.from_edges([(0, -1)]), "edge 0: got -1"),
        (lambda: SparseMatrix.from_edges([[0, 1, 2], [1, 2, 0]]), "from_edge_index takes"),
        (lambda: SparseMatrix.from_edges([]), "number of nodes"),
        (lambda: SparseMatrix.from_edges([(0, 1)], weights=[1, 2]), "weights: got shape"),
        (lambda: SparseMatrix.from_edges([(0, 1)], weights=[np.nan]), "finite"),
        (lambda: SparseMatrix.from_edges([(0, 1)], weights=[-1], normalize="row"), ">= 0"),
        (lambda: SparseMatrix.from_edges([(0, 1)], normalize="rows"), "'row' or 'symmetric'"),
        (lambda: SparseMatrix.from_coo([0], [2], [1], (2, 2)), "column of entry 0: got 2"),
        (lambda: SparseMatrix.from_coo([0], [0, 1], [1], (2, 2)), "cols: got shape"),
        (lambda: SparseMatrix.from_coo([], [], [], (0, 2)), "shape"),
        (lambda: SparseMatrix.from_csr([0, 2, 1], [0], [1], (2, 2)), "indptr must"),
        (lambda: SparseMatrix.from_csr([0, 1], [0], [1], (2, 2)), "indptr: got shape"),
        (lambda: SparseMatrix.from_coo([0], [0], [1], (1, 2)).with_self_loops(), "square"),
        (lambda: LINE @ st.Tensor(3, 1), "expected 2 rows"),
        (lambda: LINE.with_values(st.Tensor(1, 2)), r"expected \(2, 1\)"),
        (lambda: LINE.sample_negative_edges(1), "complete"),
    ],
)
def test_malformed_matrices_raise(call, message):
    with pytest.raises(st.InvalidArgument, match=message):
        call()


def test_node_ids_whose_offsets_would_fill_the_memory_are_refused():
    if os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") >= 4 * 8 * 2_000_000_000:
        pytest.skip("this machine has the memory")
    with pytest.raises(MemoryError, match="number the nodes from 0"):
        SparseMatrix.from_edges([(0, 2_000_000_000)])


def test_a_sparse_matrix_where_a_dense_one_is_expected_raises():
    x, theirs = st.Tensor.eye(2).requires_grad_(), scipy.sparse.eye(2, format="csr")
    calls = (st.Tensor, x.__matmul__, x.__add__, x.matmul, nn.Linear(2, 1), st.IndexTensor)
    for call in calls:
        with pytest.raises(st.DTypeError, match=r"toarray\(\), or .*from_scipy"):
            call(theirs)
    with pytest.raises(st.DTypeError, match=r"to_dense\(\)"):
        st.Tensor(LINE)


def test_shape_is_a_tuple_and_a_method():
    for x in (
        st.Tensor(2, 1),
        st.Tensor(2, 1) > 0,
        st.IndexTensor([[0], [1]]),
        st.ComplexTensor(2, 1),
    ):
        assert x.shape == x.shape() == type(x).shape(x) == np.shape(x) == (2, 1)
        assert (x.shape[0], repr(x.shape)) == (2, "(2, 1)")


@pytest.mark.parametrize(
    "rows", [[2, 0], [1], [-1, 0, 0], np.array([2, 0]), st.IndexTensor([2, 0])]
)
def test_a_list_selects_rows_of_index_tensors_and_masks(rows):
    array = np.array([[10, -11], [20, 21], [-30, 31]])
    expected = array[np.asarray(rows).ravel()]
    assert st.IndexTensor(array)[rows].tolist() == expected.tolist()
    assert (st.Tensor(array) > 0)[rows].tolist() == (expected > 0).tolist()
    assert st.IndexTensor(array)[2, 0] == -30
    with pytest.raises(IndexError):
        st.IndexTensor(array)[[0, 3]]
