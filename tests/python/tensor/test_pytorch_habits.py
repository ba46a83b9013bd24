"""Results that are a pair in PyTorch, and the words `axis` and `dim`."""

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn

pytestmark = pytest.mark.filterwarnings("error")
ROWS = [[1.0, 5.0, 5.0], [4.0, 2.0, 6.0]]
X = st.Tensor(ROWS)
PAIRS = {
    "amax": lambda: X.max(dim=-1, keepdim=True),
    "amin": lambda: X.min(1),
    "output alone": lambda: nn.MultiheadAttention(3, 1)(X, X, X),
}


@pytest.mark.parametrize("advice", PAIRS)
def test_taking_such_a_result_apart_warns_and_selects_rows_as_before(advice):
    result = PAIRS[advice]()
    for index in (0, 1):
        with pytest.warns(RuntimeWarning, match=rf"^\[{index}\] selects a row, .*{advice}"):
            assert result[index].tolist() == [result.tolist()[index]]
    with pytest.warns(RuntimeWarning, match=f"^unpacking gives rows, .*{advice}"):
        first, second = result
    assert first.tolist() + second.tolist() == result.tolist()


@pytest.mark.parametrize("advice", PAIRS)
def test_other_uses_of_it_are_quiet(advice):
    result = PAIRS[advice]()
    rows = result.tolist()
    assert type(result) is st.Tensor
    assert [row.tolist()[0] for row in result] == rows
    assert result[0, 0] == rows[0][0] and result[:1].tolist() == rows[:1]
    assert result.detach()[0].tolist() == (result + 0)[0].tolist() == rows[:1]


def test_what_means_a_row_in_every_library_is_quiet():
    assert X.max(axis=1)[0].item() == X.amax(dim=1)[0].item() == 5
    assert X.max(dim=0)[0].tolist() == [[4, 5, 6]]  # as in PyTorch
    assert nn.MultiheadAttention(3, 1)(X)[0].shape == (1, 3)


def test_a_new_tensor_does_not_inherit_the_warning_of_a_deleted_one():
    for _ in range(20):
        X.max(dim=1)
        assert X.sum(dim=1)[0].item() == 11


def test_an_axis_is_given_once():
    for call in (
        lambda: X.max(1, axis=1),
        lambda: X.min(axis=1, dim=1),
        lambda: st.topk(X, 1, dim=1, axis=1),
        lambda: X.gather(1, [[0]], axis=1),
    ):
        with pytest.raises(TypeError, match="axis"):
            call()


def test_a_truth_value_as_axis_warns():
    with pytest.warns(RuntimeWarning, match="axis: got False, which is read as the axis 0.*ddof=0"):
        assert X.std(False).tolist() == X.std(axis=0).tolist()


@pytest.mark.parametrize("axis", [None, 0, 1])
@pytest.mark.parametrize("name", ["amax", "amin"])
def test_equal_extrema_share_the_gradient(name, axis, device):
    values = np.array([[1.0, 5.0, 5.0], [1.0, 1.0, 5.0]], np.float32)
    x = st.Tensor(values, requires_grad=True, device=device)
    expected = getattr(np, name)(values, axis, keepdims=True)
    found = getattr(x, name)(dim=axis)
    assert found.tolist() == expected.tolist()
    (found * found).sum().backward()
    ties = values == expected
    assert x.grad.numpy() == pytest.approx(2 * expected * ties / ties.sum(axis, keepdims=True))


@pytest.mark.parametrize("axis", [0, 1, -1])
def test_gather_takes_axis(axis):
    index = np.array([[1, 0, 1], [0, 0, 1]])
    expected = np.take_along_axis(np.array(ROWS), index, axis).tolist()
    assert X.gather(index, axis=axis).tolist() == expected
    assert st.gather(X, axis=axis, index=index).tolist() == expected


@pytest.mark.parametrize(
    ("select", "values"), [(st.topk, [5, 6]), (st.midk, [5, 4]), (st.bottomk, [1, 2])]
)
def test_selections_take_axis(select, values):
    assert select(X, 1, axis=1).values.data() == select(X, 1, axis=-1).values.data() == values
    with pytest.raises(TypeError, match="axis: got 0, expected 1 or -1: transpose"):
        select(X, 1, axis=0)


def test_a_call_that_does_not_fit_shows_our_parameters():
    usage = r"Call it as Linear\(input_dim, output_dim, name='linear', \*, bias=True"
    with pytest.raises(TypeError, match=f"'name' must be str, not bool. {usage}"):
        nn.Linear(4, 2, False)


def test_in_finds_an_element():
    assert all(number in X for number in (5, 5.0, np.float32(6))) and 0.1 in st.Tensor([[0.1]])
    assert not any(other in X for other in (3, 1e300, float("nan"), None, "5"))


def test_shuffle_warns_of_false():
    with pytest.warns(RuntimeWarning, match="got False, which is the seed 0"):
        st.dataset.from_tensors(X, X).shuffle(False)
