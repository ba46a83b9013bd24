"""== and != compare elements as NumPy does, and keep the truth values that containers rely on."""

import copy
import itertools
import json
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
    assert (large == 2**53 + 1).tolist() == [[False, True]]


def test_a_comparison_selects_and_assigns(device):
    x = st.Tensor([[3, 1], [-1, 4], [5, 9]], device=device)
    labels = st.IndexTensor([[0], [1], [1]], device=device)
    assert x[labels == 1].tolist() == [[-1, 4], [5, 9]]
    assert (x * (labels != 0)).tolist() == [[0, 0], [-1, 4], [5, 9]]
    assert labels[labels == 1].tolist() == [[1], [1]]
    assert labels.T[labels.T != 0].tolist() == [[1, 1]]
    assert (x.argmax(1) == labels).float().mean().item() == 1
    x[x == -1] = 0
    assert x.tolist() == [[3, 1], [0, 4], [5, 9]]


@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize(
    "read",
    [
        lambda m: m.sum(),
        lambda m: m.T,
        lambda m: m.to_tensor(),
        lambda m: m.tolist(),
        lambda m: st.Tensor(3, 2)[m],
        lambda m: st.Tensor(3, 2) * m,
        lambda m: st.where(m, 1, 0),
        lambda m: m & (st.Tensor(3, 2) > 0),
        lambda m: m == (st.Tensor(3, 1) > 0) or (m == (st.Tensor(3, 1) > 0)).any(),
        np.asarray,
        repr,
    ],
)
def test_a_column_against_a_row_is_refused_when_it_is_read(kind, read):
    column, row = KINDS[kind](bits((3, 1), 0)), KINDS[kind](bits((1, 3), 0))
    found = column == row
    assert not found and column != row
    with pytest.raises((st.InvalidArgument, BufferError), match=r"write `a == b\.T`"):
        read(found)


@pytest.mark.parametrize("kind", KINDS)
def test_containers_find_the_object_and_not_its_values(kind):
    a, twin, other = (KINDS[kind](bits(shape, 0)) for shape in ((2, 3), (2, 3), (4, 5)))
    items = [other, twin, None, "a", 0, a]
    assert a in items and items.index(a) == 5 and items.count(a) == 1
    assert {a: 1, twin: 2}[twin] == 2 and len({a, twin, other}) == 3
    assert a == a and a != twin and not a == other and not a == 0  # noqa: PLR0124, SIM201
    assert {True: "same", False: "other"}[a == twin] == "other"
    assert ((a == twin) | (a == a)) and not ((a == other) & (a == a))  # noqa: PLR0124
    assert not True & (a == twin) and (a == other) == False  # noqa: E712


def test_only_a_single_element_has_its_own_truth_value():
    zero, token = st.Tensor(1, 1), st.Tensor([[0.0, 5.0]]).argmax()
    assert zero == 0 and not zero != 0 and token == 1 and token != 0  # noqa: SIM202
    assert token == st.IndexTensor([1]) and (zero < 1) == (zero < 2)
    first, second = nn.Parameter(zero), nn.Parameter(zero)
    assert first != second and [first, second].index(second) == 1
    assert st.Tensor([[1], [2]])[True].tolist() == [[2]]


def test_a_search_among_parameters_reads_none_of_them():
    with nn.skip_init():  # these parameters have no values to read
        parameters = nn.Sequential(nn.Linear(4, 4), nn.Linear(4, 4)).parameters()
    assert [parameters.index(p) for p in parameters] == [0, 1, 2, 3]


def test_a_mask_never_shows_values_that_were_written_after_its_comparison():
    array, zeros = np.zeros((2, 2), np.float32), st.Tensor(2, 2)
    x, w, shared = zeros.clone(), nn.Parameter(zeros), st.Tensor(array)
    unread, read = w == zeros, w == zeros
    at_once = [x == zeros, w == 0, w == shared, read]
    assert read.all()
    w.data.fill_(1)
    array[:] = x.numpy()[:] = 1
    assert all(mask.all() for mask in at_once)
    with pytest.raises(st.InvalidArgument, match=r"changed in place.*`a\.eq\(b\)`"):
        unread.all()


def test_a_long_chain_of_comparisons_is_combined():
    x = st.Tensor([[1, 2, 0.5]])
    found, every = x == 0, True
    for i in range(50_000):
        found |= x == i
    every &= x == 2
    assert (found.tolist(), every.tolist()) == ([[True, True, False]], [[False, True, False]])


def test_a_sum_of_comparisons_counts_single_elements_and_refuses_several():
    column = st.Tensor([[1], [2], [3]])
    assert sum(a == b for a, b in zip(column, column.clamp(max=2), strict=True)) == 2
    for shape in (1, 1), (2, 2):
        biases = [nn.Parameter(st.Tensor(*shape)) for _ in range(3)]
        assert sum(biases[0] == bias for bias in biases) == 1
    with pytest.raises(st.InvalidArgument, match=r"any\(\) or all\(\)"):
        1 + (column.long() == column)


def test_a_list_is_compared_as_an_array():
    indices = st.IndexTensor([0, 1, 2])
    assert (indices == [0, 1, 1]).tolist() == [[True, True, False]]
    assert indices not in ([0, 1, 2], [], ["a"], [[1], [2, 3]], [None])


def test_what_released_programs_store_has_plain_types():
    indices = st.IndexTensor([[1, 2], [3, 4]])
    assert type((indices > 1).sum()) is int and {*map(type, indices)} == {list}
    assert (indices == 1).sum().item() == (indices == 1).sum().float().item() == 1


def test_an_optimisers_step_counts_as_a_change():
    w = nn.Parameter(st.Tensor.ones(1, 2))
    unchanged = w == st.Tensor.ones(1, 2)
    w.grad = st.Tensor.ones(1, 2)
    st.optim.Adam([w]).step()
    with pytest.raises(st.InvalidArgument, match="changed in place"):
        unchanged.all()


def test_a_comparison_is_stored_as_a_mask():
    found = st.Tensor([[1, 2]]) == 1
    for twin in (pickle.loads(pickle.dumps(found)), copy.deepcopy(found)):
        assert type(twin) is st.Mask and twin.tolist() == [[True, False]]
    assert b"_Comparison" not in pickle.dumps(found)


@pytest.mark.parametrize("kind", ["Tensor", "IndexTensor", "Mask"])
def test_a_column_against_a_numpy_vector_warns(kind):
    labels = np.array([0, 1, 1])
    column = KINDS[kind](labels[:, None])
    for compare, operands in itertools.product(SIGNS, [(column, labels), (labels, column)]):
        with pytest.warns(st.UsageWarning, match="all pairs"):
            assert (compare(*operands) == compare(labels[:, None], labels)).all()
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
    for function in (any, all, sum):
        with pytest.raises(st.InvalidArgument, match=r"`mask\.any\(\)`"):
            function(st.Tensor([[3, 1]]) > 100)
    with pytest.raises(st.InvalidArgument, match="loop over the column"):
        [label == 2 for label in st.IndexTensor([0, 2])]
    with pytest.warns(st.UsageWarning, match="with several elements"):
        any(st.IndexTensor([0, 0]))


def test_rows_are_still_lists():
    indices, names = st.IndexTensor([[2], [0]]), np.array(["aa", "bb", "cc"])
    assert list(indices) == [[2], [0]] and json.dumps(list(indices)) == "[[2], [0]]"
    assert [names[row].tolist() for row in indices] == [["cc"], ["aa"]]
    assert np.array(list(indices)).shape == (2, 1)
    assert type(pickle.loads(pickle.dumps(next(iter(indices))))) is list
    with pytest.raises(TypeError, match=r"`names\[row\.item\(\)\]`"):
        "abc"[next(iter(indices))]


@pytest.mark.parametrize("axis", [0, 1])
@pytest.mark.parametrize("name", ["any", "all", "sum"])
def test_a_mask_is_reduced_along_an_axis(name, axis):
    a = bits((5, 2), 3) > 0
    expected = getattr(a, name)(axis, keepdims=True).tolist()
    reduce = getattr(st.Tensor(a) > 0, name)
    assert reduce(axis).tolist() == reduce(dim=axis, keepdim=True).tolist() == expected


def test_equal_band_energies_have_equal_hashes():
    assert len({st.BandEnergy(1, 2, 3), st.BandEnergy(1, 2, 3), st.BandEnergy(3, 2, 1)}) == 2


@pytest.mark.parametrize("a", [1.0, -2.0, float("nan")])
@pytest.mark.parametrize("b", [1.0, float("nan")])
def test_two_single_elements_compare_as_numbers_do(a, b, device):
    x = st.Tensor([[a]], device=device)
    result = st.Tensor([[b]], device=device, requires_grad=True) * 1
    assert (bool(x == result), bool(result != x)) == (a == b, b != a)
    assert bool(x != x) == (a != a)


def test_equal_trainable_elements_are_told_apart():
    one = st.Tensor([[1.0]])
    leaves = [st.nn.Parameter(one), st.nn.Parameter(one, requires_grad=False)]
    leaves += [one.clone().requires_grad_(), one]
    assert [leaves.index(x) for x in leaves] == [0, 1, 2, 3]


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
            assert weight in found and weight in set(found)
            assert sum(weight is other for other in found) == 1
        assert weight not in Own().parameters()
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
