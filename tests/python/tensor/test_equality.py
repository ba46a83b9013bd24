"""== and != compare elements as NumPy does, and only one element has a truth value."""

import copy
import itertools
import operator
import pickle

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn

pytestmark = pytest.mark.filterwarnings("error")

KINDS = {
    "Tensor": lambda a: st.Tensor(a, copy=True),
    "IndexTensor": st.IndexTensor,
    "ComplexTensor": lambda a: st.ComplexTensor.from_array(a.tolist()),
    "Mask": lambda a: st.Tensor(a) > 0,
}
SIGNS = (operator.eq, operator.ne)


def bits(shape, seed):
    return np.random.default_rng(seed).integers(0, 2, shape)


@pytest.mark.parametrize(("first", "second"), list(itertools.product(KINDS, repeat=2)))
@pytest.mark.parametrize("shape", [(5, 4), (1, 4), (5, 1), (1, 1)])
def test_all_kinds_compare_their_elements(first, second, shape):
    a, b = bits((5, 4), 0), bits(shape, 1)
    x, y = KINDS[first](a), KINDS[second](b)
    for compare in SIGNS:
        for found in (compare(x, y), compare(y, x)):
            assert isinstance(found, st.Mask) and found.tolist() == compare(a, b).tolist()


@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize("number", [0, 1, True, 1.0, 0.5, 1 + 0j, 1j, 2**70, float("nan")])
def test_all_kinds_compare_with_numbers(kind, number):
    a = bits((3, 4), 2)
    for compare in SIGNS:
        expected = [[compare(element, number) for element in row] for row in a.tolist()]
        assert compare(KINDS[kind](a), number).tolist() == expected
        assert compare(number, KINDS[kind](a)).tolist() == expected


def test_numbers_are_compared_in_the_precision_of_the_tensor():
    assert (st.Tensor([[0.1, 0.2]]) == 0.1).tolist() == [[True, False]]
    large = st.IndexTensor([2**53, 2**53 + 1])
    assert (large == 2**53 + 1).tolist() == [False, True]


def test_a_comparison_selects_and_assigns(device):
    x = st.Tensor([[3, 1], [-1, 4], [5, 9]], device=device)
    labels = st.IndexTensor([0, 1, 1], device=device)
    assert x[labels == 1].tolist() == [[-1, 4], [5, 9]]
    assert (x * (labels != 0)[:, None]).tolist() == [[0, 0], [-1, 4], [5, 9]]
    assert labels[labels == 1].tolist() == [1, 1]
    assert (x.argmax(1) == labels).float().mean().item() == 1
    x[x == -1] = 0
    assert x.tolist() == [[3, 1], [0, 4], [5, 9]]


@pytest.mark.parametrize("kind", ["Tensor", "IndexTensor", "Mask"])
def test_a_column_against_a_row_gives_all_pairs(kind):
    a, b = bits((3, 1), 0), bits((1, 3), 1)
    for compare in SIGNS:
        assert compare(KINDS[kind](a), KINDS[kind](b)).tolist() == compare(a, b).tolist()
        assert compare(KINDS[kind](b), KINDS[kind](a)).tolist() == compare(b, a).tolist()


@pytest.mark.parametrize("kind", KINDS)
def test_several_elements_have_no_truth_value(kind):
    a, twin = (KINDS[kind](bits((2, 3), 0)) for _ in range(2))
    for ask in (lambda: bool(a == twin), lambda: bool(a != 0), lambda: a in [twin]):
        with pytest.raises(st.InvalidArgument, match=r"`\(a == b\)\.all\(\)`.*`any\(a is b"):
            ask()
    assert a in [None, "a", a]
    assert {a: 1, twin: 2}[twin] == 2 and len({a, twin}) == 2


@pytest.mark.parametrize("rows", [[[0, 0]], [[1], [1]], [1, 1], []])
def test_several_indices_have_no_truth_value(rows):
    with pytest.raises(st.InvalidArgument, match="expected one element"):
        bool(st.IndexTensor(rows))


def test_only_a_single_element_has_its_own_truth_value():
    zero, token = st.Tensor(1, 1), st.Tensor([[0.0, 5.0]]).argmax()
    assert zero == 0 and not zero != 0 and token == 1 and token != 0  # noqa: SIM202
    assert token == st.IndexTensor([1]) and (zero < 1) == (zero < 2)
    assert nn.Parameter(zero) == nn.Parameter(zero)


def test_a_mask_never_shows_values_that_were_written_after_its_comparison():
    array, zeros = np.zeros((2, 2), np.float32), st.Tensor(2, 2)
    x, w, shared = zeros.clone(), nn.Parameter(zeros), st.Tensor(array)
    at_once = [x == zeros, w == 0, w == shared, w == zeros]
    w.data.fill_(1)
    array[:] = x.numpy()[:] = 1
    assert all(mask.all() for mask in at_once)


def test_a_sum_of_comparisons_counts():
    v = st.Tensor([1, 2, 3])
    assert sum(a == b for a, b in zip(v, v.clamp(max=2), strict=True)) == 2
    assert sum(v.argmax() == label for label in (2, 0, 2)) == 2


def test_a_list_is_compared_as_an_array():
    indices = st.IndexTensor([0, 1, 2])
    assert (indices == [0, 1, 1]).tolist() == [True, True, False]
    assert indices not in ([], ["a"], [[1], [2, 3]], [None])


def test_a_count_is_an_int_with_pytorchs_methods():
    count = (st.IndexTensor([[1, 2], [3, 4]]) > 1).sum()
    assert isinstance(count, int) and type(pickle.loads(pickle.dumps(count))) is int
    assert (count.item(), (count.float() / 4).item(), (count / 4).item()) == (3, 0.75, 0.75)


@pytest.mark.parametrize("kind", ["Tensor", "IndexTensor", "Mask"])
def test_a_column_against_a_numpy_vector_is_refused(kind):
    labels = np.array([0, 1, 1])
    column = KINDS[kind](labels[:, None])
    for compare, operands in itertools.product(SIGNS, [(column, labels), (labels, column)]):
        with pytest.raises(st.InvalidArgument, match=r"vector \(3,\) beside a column"):
            compare(*operands)
    assert (column == np.arange(2)).tolist() == np.eye(2, dtype=bool)[labels].tolist()
    assert (labels == column.T).all() and (column == labels[:, None]).all()


def test_numpys_functions_still_take_masks_and_indices():
    mask, indices = st.Tensor([[1, -1]]) > 0, st.IndexTensor([3, 4])
    assert np.add(indices, 1, where=mask, out=np.zeros((1, 2), int)).tolist() == [[4, 0]]
    assert (np.ones(2) * mask + indices).tolist() == [[4, 4]]
    assert np.mean(mask) == mask.mean() == 0.5 and np.size(indices) == 2
    assert type(st.Tensor.ones(1, 2) * mask) is type(indices + st.Tensor(1, 2)) is st.Tensor


def test_built_in_functions_see_the_elements_of_a_column():
    x = st.Tensor([[3, 1], [-1, 4], [5, 9]])
    for limit in (-5, 0, 100):
        above = [value > limit for value in (3, -1, 5)]
        mask = x[:, 0] > limit
        assert (any(mask), all(mask), sum(mask)) == (any(above), all(above), sum(above))
    best = x.argmax(1)
    assert [p == 1 for p in best] == [bool(p) for p in best] == [False, True, True]
    assert [{0: "a", 1: "b"}[p] for p in best] == ["a", "b", "b"]
    assert [f"{p:02d}" for p in best] == ["00", "01", "01"] and max(best).item() == 1
    assert sum(p == t for p, t in zip(best, np.array([0, 1, 0]), strict=True)) == 2


def test_built_in_functions_refuse_a_row_of_several_truth_values():
    for function, rows in itertools.product(
        (any, all), (st.zeros(1, 2) > 1, st.IndexTensor([[0, 0]]))
    ):
        with pytest.raises(st.InvalidArgument, match=r"any\(\) or all\(\)"):
            function(rows)


@pytest.mark.parametrize("axis", [0, 1])
@pytest.mark.parametrize("name", ["any", "all", "sum"])
def test_a_mask_is_reduced_along_an_axis(name, axis):
    a = bits((5, 2), 3) > 0
    reduce, expected = getattr(st.Tensor(a) > 0, name), getattr(a, name)
    assert reduce(axis).tolist() == expected(axis).tolist()
    assert reduce(dim=axis, keepdim=True).tolist() == expected(axis, keepdims=True).tolist()


def test_equal_band_energies_have_equal_hashes():
    assert len({st.BandEnergy(1, 2, 3), st.BandEnergy(1, 2, 3), st.BandEnergy(3, 2, 1)}) == 2


@pytest.mark.parametrize("a", [1.0, -2.0, float("nan")])
@pytest.mark.parametrize("b", [1.0, float("nan")])
def test_two_single_elements_compare_as_numbers_do(a, b, device):
    x = st.Tensor([[a]], device=device)
    result = st.Tensor([[b]], device=device, requires_grad=True) * 1
    assert (bool(x == result), bool(result != x)) == (a == b, b != a)
    assert bool(x != x) == (a != a)


def test_a_parameter_is_one_object_however_it_is_reached():
    class Own(st.nn.Module):
        def __init__(self):
            super().__init__()
            self.layer, self.scale = st.nn.Linear(1, 1), st.nn.Parameter(st.ones(1, 1))

    own = Own()
    for model in own, pickle.loads(pickle.dumps(own.layer)), copy.deepcopy(own):
        weight = getattr(model, "layer", model).weight
        optimizer = st.optim.SGD(model.parameters())
        named = [value for _, value in model.named_parameters()]
        for found in model.parameters(), named, optimizer.param_groups[0]["params"]:
            assert weight in set(found)
            assert sum(weight is other for other in found) == 1
        assert weight not in set(Own().parameters())
    assert any(own.scale is other for other in own.parameters())


@pytest.mark.parametrize("export", [st.Tensor.numpy, np.asarray, np.from_dlpack, memoryview])
def test_a_mask_does_not_show_a_later_write_through_an_array(export):
    weight = st.nn.Parameter(st.ones(2, 2))
    same, differs = weight == st.ones(2, 2), weight != st.ones(2, 2)
    array = np.asarray(export(weight.data))
    if not array.flags.writeable:
        pytest.skip("this NumPy imports DLPack as read-only")
    array[0, 0] = 5
    assert weight[0, 0] == 5 and same.all() and not differs.any()


@pytest.mark.parametrize("name", ["lt", "le", "gt", "ge", "eq", "ne"])
@pytest.mark.parametrize("shape", [(701, 199), (1, 199), (701, 1), (1, 1)])
def test_large_matrices_are_compared_and_counted(name, shape):
    rng, compare = np.random.default_rng(0), getattr(operator, name)
    a, b = (rng.choice([-1, 0, 1, np.nan], size) for size in ((701, 199), shape))
    for left, right in (a, b), (b, a):
        mask, expected = compare(st.tensor(left), st.tensor(right)), compare(left, right)
        assert np.array_equal(mask.float().numpy(), expected) and mask.sum() == expected.sum()


@pytest.mark.parametrize("name", ["lt", "le", "gt", "ge"])
@pytest.mark.parametrize("number", [2**24, 2**24 + 1, -(2**24) - 1, 10**400])
def test_indices_are_ordered_beside_integers_that_float32_rounds(name, number):
    values, compare = [2**24, -(2**24), 0], getattr(operator, name)
    assert compare(st.IndexTensor(values), number).tolist() == [compare(x, number) for x in values]
