"""Arrays, frames and objects of others beside tensors: what they hold, and who answers."""

import array
import contextlib
import copy
import functools
import operator
import pickle

import numpy as np
import pytest
from only_dlpack import OnlyDLPack

import spiraltorch as st

A = np.array([[1, 2], [3, 4]], np.float32)


def test_assigning_a_tensors_own_rows_reads_them_before_writing():
    for source in (lambda x, a: x, lambda x, a: a):  # the tensor, and the array in its memory
        a = np.arange(6, dtype=np.float32).reshape(3, 2)
        x = st.Tensor(a)
        assert np.shares_memory(x.numpy(), a)
        x[[1, 0, 2]] = source(x, a)
        assert x.tolist() == [[2, 3], [0, 1], [4, 5]]
        x[:, [1, 0]] = source(x, a)
        assert x.tolist() == [[3, 2], [1, 0], [5, 4]]


def test_functions_of_numpy_keep_gradients_and_options():
    w = st.Tensor(A, copy=True, requires_grad=True)
    for name in ("var", "std"):
        for options in ({}, {"axis": 0}, {"ddof": 1}):
            found = getattr(np, name)(w, **options)
            assert found.requires_grad
            expected = np.ravel(getattr(np, name)(A, **options))
            np.testing.assert_allclose(np.ravel(found.tolist()), expected, rtol=1e-6)
    np.var(w).backward()  # 2 (x - mean) / n
    assert w.grad.tolist() == [[-0.75, -0.25], [0.25, 0.75]]
    assert np.sum(w, axis=0, keepdims=True).tolist() == [[4, 6]]
    for options in (
        {"initial": 100},
        {"where": np.array([[True, False], [False, False]])},
        {"out": np.zeros(2, np.float32), "axis": 0},
        {"dtype": np.float64},
    ):
        with pytest.raises(st.Unsupported, match=r"numpy.sum.*detach"):
            np.sum(w, **options)


class Mine:
    """A user's sequence that knows what to do beside a tensor."""

    def __len__(self):
        return 2

    def __getitem__(self, i):
        return [1.0, 2.0][i]

    def answer(self, other):
        return "mine", other

    __radd__ = __rsub__ = __rmul__ = __rtruediv__ = __rmatmul__ = answer
    __lt__ = __le__ = __gt__ = __ge__ = answer


class Plain(Mine):
    """The same where it does not know."""

    def answer(self, other):
        return NotImplemented

    __radd__ = __rmul__ = __gt__ = answer


def test_operators_defer_to_the_reflected_methods_of_user_classes():
    x = st.Tensor(A)
    for name in ("add", "sub", "mul", "truediv", "matmul", "lt", "le", "gt", "ge"):
        told, other = getattr(operator, name)(x, Mine())
        assert told == "mine"
        assert other is x
    assert (x + Plain()).tolist() == [[2, 4], [4, 6]]
    assert (x < Plain()).tolist() == [[False, False], [False, False]]


def test_frames_beside_tensors_are_not_turned_around():
    pandas = pytest.importorskip("pandas")
    x, frame = st.Tensor(A), pandas.DataFrame({"a": [5, 10], "b": [20, 30]})
    for name in ("add", "sub", "mul", "truediv", "lt", "ge"):
        function = getattr(operator, name)
        found = function(x, frame)
        assert list(found.columns) == ["a", "b"]
        np.testing.assert_array_equal(found.to_numpy(), function(A, frame.to_numpy()))
    for refused in (x > 1, st.topk(x, 2).indices):
        with pytest.raises((ValueError, TypeError)):
            frame + refused
    w = st.Tensor(A, copy=True, requires_grad=True)
    (w * frame + frame * w).sum().backward()
    assert w.grad.tolist() == [[10, 40], [20, 60]]


def test_truth_values_in_lists_and_frames():
    pandas = pytest.importorskip("pandas")
    polars = pytest.importorskip("polars")
    x = st.Tensor(A)
    mask = x > 2
    columns = {"a": [False, True], "b": [False, True]}
    for same in (mask.tolist(), pandas.DataFrame(columns), polars.DataFrame(columns)):
        assert x[same].tolist() == x[mask].tolist() == [3, 4]
        assert st.where(same, x, 0).tolist() == [[0, 0], [3, 4]]
    for rows in ([False, True], pandas.Series([False, True]), polars.Series([False, True])):
        assert x[rows].tolist() == [[3, 4]] and st.where(rows, x, 0).tolist() == [[0, 2], [0, 4]]
    with pytest.raises(st.InvalidArgument, match="row 1"):
        x[[[True, False], [True]]]


MATRICES = {
    "real": (st.Tensor, A),
    "complex": (st.ComplexTensor.from_array, A + np.complex64(1j)),
    "indices": (lambda _: st.topk([[1, 2, 3], [3, 1, 2]], 2).indices, np.int32([[2, 1], [0, 2]])),
    "mask": (lambda _: st.Tensor(A) > 2, A > 2),
}


@pytest.mark.parametrize("kind", MATRICES)
def test_beside_a_frame_every_matrix_is_its_array_or_refused(kind):
    """Operators of real and complex tensors must work. Other calls may raise, but never differ."""
    pandas = pytest.importorskip("pandas")
    make, elements = MATRICES[kind]
    x, frame = make(elements), pandas.DataFrame([[1, 2], [3, 5]])
    for name in ("add", "sub", "mul", "truediv", "matmul", "eq"):
        function = getattr(operator, name)
        method = getattr(frame, name, frame.dot)
        errors = (ValueError, TypeError)
        of_operators = () if kind in ("real", "complex") else errors
        for call, refusals in (
            (lambda y, f=function: f(y, frame), of_operators),
            (functools.partial(function, frame), of_operators),
            (method, errors),
        ):
            with contextlib.suppress(*refusals):
                assert call(x).equals(call(elements)), name
    assert pandas.DataFrame(x).equals(pandas.DataFrame(elements))


@pytest.mark.parametrize("kind", MATRICES)
def test_every_matrix_has_the_attributes_of_an_array(kind):
    make, elements = MATRICES[kind]
    x = make(elements)
    assert (x.ndim, x.dtype) == (2, elements.dtype)
    np.testing.assert_array_equal(x.numpy(), elements, strict=True)
    assert np.shares_memory(x.numpy(), x.__array__())
    assert not np.shares_memory(x.numpy(), x.__array__(copy=True))


def test_one_element_beside_a_frame_is_a_number():
    frame = pytest.importorskip("pandas").DataFrame(A)
    for x, number in ((st.Tensor(A).max(), 4), (st.ComplexTensor(1, 1, [2j]), 2j)):
        np.testing.assert_array_equal(frame / x, A / number)
        np.testing.assert_array_equal(x - frame[0], number - A[:, 0])
        assert {x: 1}[x] == 1
        assert [bool(operator.eq(x, y)) for y in (x, x.clone(), x * 2, None)] == [1, 1, 0, 0]


READERS = {
    "Tensor": (lambda x: st.Tensor(2, 2, x), A),
    "from_rows": (st.Tensor.from_rows, A),
    "ComplexTensor": (lambda x: st.ComplexTensor(1, 2, x), A[:1].T + 1j),
    "from_array": (st.ComplexTensor.from_array, A),
    "from_points": (lambda x: st.HierarchyEmbedding.from_points(["a", "b"], x), A / 8),
    "weights": (lambda x: st.PoincareBall().gyromidpoint(A / 8, x), A[:, :1]),
    "Embedding": (st.nn.Embedding(5, 2).requires_grad_(False), A.astype(int)),
}


@pytest.mark.parametrize("library", ["pandas", "polars"])
@pytest.mark.parametrize("name", READERS)
def test_a_frame_gives_its_rows_and_not_its_labels_or_columns(name, library):
    read, elements = READERS[name]
    if library == "polars" and np.iscomplexobj(elements):
        return  # it has no such numbers
    frame = pytest.importorskip(library).DataFrame(elements)
    np.testing.assert_array_equal(read(frame), read(frame.to_numpy()), strict=True)


def test_labels_of_a_frame_select_no_rows():
    x, frame = st.Tensor(A), pytest.importorskip("pandas").DataFrame([[1, 1], [1, 1]])
    np.testing.assert_array_equal(x[frame], A[frame.to_numpy()])
    with pytest.raises((TypeError, st.InvalidArgument)):
        x.index_select(frame)


def test_missing_elements_are_nan():
    data = np.array([[1, -999], [3, 4]], np.float32)
    gaps = np.ma.masked_array(data, [[False, True], [False, False]])
    expected = [[1, np.nan], [3, 4]]
    for x in (st.Tensor(gaps), st.Tensor(gaps.astype(int)), st.Tensor(2, 2, gaps)):
        np.testing.assert_array_equal(x.numpy(), expected)
    np.testing.assert_array_equal(st.nn.Relu()(gaps).numpy(), expected)
    with pytest.raises(st.InvalidArgument, match="missing values"):
        st.Tensor(gaps, copy=False)
    assert np.shares_memory(st.Tensor(np.ma.masked_array(data)).numpy(), data)


def test_masks_and_indices_go_everywhere():
    mask = st.Tensor(A) > 2
    for same in (pickle.loads(pickle.dumps(mask)), copy.copy(mask), copy.deepcopy(mask)):
        assert same.tolist() == [list(row) for row in mask] == [[False, False], [True, True]]
    assert [list(row) for row in st.topk(st.Tensor(A), 2).indices] == [[1, 0], [1, 0]]
    numpy = pytest.importorskip("jax.numpy")
    indices = st.topk(st.Tensor(A), 2).indices
    assert numpy.asarray(indices).tolist() == [[1, 0], [1, 0]]
    assert numpy.asarray(indices).dtype == np.int32


def test_samples_of_arrays_without_ndim():
    polars = pytest.importorskip("polars")
    loss = st.nn.MeanSquaredError()
    for same in (OnlyDLPack(A), polars.DataFrame({"a": A[:, 0], "b": A[:, 1]})):
        assert loss(A * 0, same).item() == loss(A * 0, A).item()
    column = np.array([[1], [2]], np.float32)
    for flat in ([1, 2], array.array("f", [1, 2]), OnlyDLPack(column[:, 0]), range(1, 3)):
        assert loss(column, flat).item() == 0


def test_points_of_arrays_without_a_shape_or_a_buffer():
    pa = pytest.importorskip("pyarrow")
    index = st.search.Index(OnlyDLPack(np.array([[0.0, 0.0], [0.5, 0.0], [0.0, 0.9]])))
    assert (len(index), index.width) == (3, 2)
    for origin in OnlyDLPack(np.zeros(2)), pa.array([0.0, 0.0]):
        names, distances = zip(*index.within(origin, 2.0), strict=True)
        assert names == ("0", "1")
        assert distances == pytest.approx((0, 2 * np.arctanh(0.5)))


def test_a_sequence_that_is_too_long_for_memory_is_refused_without_being_read():
    read = []

    class Huge:
        def __len__(self):
            return 2**62

        def __getitem__(self, position):
            read.append(position)
            if len(read) > 1000:
                raise IndexError(position)
            return 0

    index = st.search.Index([[0.0, 0.0]])
    for call in st.Tensor.from_array, lambda rows: index.nearest([0.0, 0.0], 1, rows=rows):
        with pytest.raises((st.Error, TypeError)):
            call(Huge())
    assert len(read) < 10


def test_dates_are_named():
    with pytest.raises(st.DTypeError, match="datetime64"):
        st.Tensor(np.array(["2020-01-01"], "M8[D]"))


def test_complex_numbers_of_numpy_arrive_whole():
    values = np.array([1 + 2j, 3 - 4j], np.complex64)
    for read in (st.ComplexTensor.from_array, lambda z: st.ComplexTensor(1, 2, z)):
        assert read(list(values)).data() == [1 + 2j, 3 - 4j]
        shown, hidden = read(np.ma.array(values, mask=[False, True])).data()
        assert shown == 1 + 2j
        assert np.isnan(hidden)


def test_a_column_is_not_taken_for_a_method():
    frame = pytest.importorskip("pandas").DataFrame(A, columns=["filled", "resolve_neg"])
    assert st.Tensor(frame).tolist() == A.tolist()


def test_a_complex_tensor_is_negated_transposed_and_summed_as_an_array_is():
    array = np.array([[1 + 2j, 3 - 1j, 0.5j], [-2, 4j, 1 + 1j]], "c8")
    z = st.ComplexTensor.from_array(array)
    for function in lambda x: -x, abs, lambda x: x.T, lambda x: x.transpose(), np.transpose, np.sum:
        np.testing.assert_allclose(function(z), function(array), rtol=1e-6)
    for axis in None, 0, 1:
        np.testing.assert_array_equal(z.sum(axis), array.sum(axis, keepdims=True))
