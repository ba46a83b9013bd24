"""PyTorch's names, its results that are a pair, and the words `axis` and `dim`."""

import pickle

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn

pytestmark = pytest.mark.filterwarnings("error")
ROWS = [[1.0, 5.0, 5.0], [4.0, 2.0, 6.0]]
X = st.Tensor(ROWS)


@pytest.mark.parametrize("name", ["max", "min"])
def test_an_extremum_along_dim_has_values_and_indices(name):
    expected = getattr(np, name)(ROWS, 1).tolist(), getattr(np, f"arg{name}")(ROWS, 1).tolist()
    for pair in (getattr(X, name)(1), getattr(X, name)(dim=-1), getattr(st, name)(X, 1)):
        for values, indices in (pair, (pair[0], pair[1]), (pair.values, pair.indices)):
            assert (values.tolist(), indices.tolist()) == expected
    assert getattr(X, name)(axis=1).tolist() == expected[0]


@pytest.mark.parametrize("x", [X.T, nn.Parameter(X.T), X.T.numpy(), 1.0])
def test_values_and_indices_are_no_operand(x):
    with pytest.raises(TypeError):
        x - X.max(1)


def test_attention_to_other_tokens_returns_a_pair():
    attention = nn.MultiheadAttention(3, 1, batch_first=True)
    out, weights = attention(X[None], X[None], X[None])
    assert weights is None and out.allclose(attention(X[None]), atol=1e-6)


def test_the_first_argument_of_norm_is_its_order():
    for order in (1, 2, np.inf):
        assert X.norm(order, 1).tolist() == pytest.approx(np.linalg.norm(ROWS, order, 1))
    assert (X.norm(p=1).item(), X.norm(2).item()) == pytest.approx((23, np.linalg.norm(ROWS)))
    for order in (1, 0, -1):
        with pytest.raises(st.InvalidArgument, match=r"`norm\(dim="):
            X.norm(order)


def test_methods_that_change_their_object_return_it():
    x, layers = X.clone(), nn.Sequential()
    assert (
        x.fill_(1) is x.copy_(X) is x.add_(X, alpha=2) is x.mul_(2) is x.div_(3) is x.sub_(1) is x
    )
    assert x.tolist() == (2 * np.array(ROWS) - 1).tolist()
    assert x.clamp_(2, 8).tolist() == [[2, 8, 8], [7, 3, 8]] and x.zero_() is x
    assert layers.append(nn.Tanh()) is layers and len(nn.ModuleList().append(nn.Tanh())) == 1


def test_an_axis_is_given_once():
    for call in (
        lambda: X.max(1, axis=1),
        lambda: X.min(axis=1, dim=1),
        lambda: st.topk(X, 1, dim=1, axis=1),
        lambda: X.gather(1, [[0]], axis=1),
    ):
        with pytest.raises(TypeError, match="axis"):
            call()


def test_a_truth_value_as_axis_is_refused():
    with pytest.raises(TypeError, match="axis: got False.*ddof=0"):
        X.std(False)


@pytest.mark.parametrize("axis", [None, 0, 1])
@pytest.mark.parametrize("name", ["amax", "amin"])
def test_equal_extrema_share_the_gradient(name, axis, device):
    values = np.array([[1.0, 5.0, 5.0], [1.0, 1.0, 5.0]], np.float32)
    x = st.Tensor(values, requires_grad=True, device=device)
    expected = getattr(np, name)(values, axis, keepdims=True)
    found = getattr(x, name)(dim=axis, keepdim=True)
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
    assert select(X.T, 1, axis=0).values.tolist() == [values]


def test_a_call_that_does_not_fit_shows_our_parameters():
    usage = r"Call it as Linear\(input_dim, output_dim, name='linear', \*, bias=True"
    with pytest.raises(TypeError, match=f"'name' must be str, not bool. {usage}"):
        nn.Linear(4, 2, False)


def test_in_finds_an_element():
    assert all(number in X for number in (5, 5.0, np.float32(6))) and 0.1 in st.Tensor([[0.1]])
    assert not any(other in X for other in (3, 1e300, float("nan"), None, "5"))


def test_import_star_hides_no_function_of_python_or_numpy():
    scope = {}
    exec("from spiraltorch import *", scope)
    assert not {"sum", "abs", "exp", "zeros", "tensor"} & set(scope)


def test_tensors_are_made_as_in_pytorch(device):
    for make, value in ((st.zeros, 0), (st.ones, 1)):
        for size in ((2, 3), ((2, 3),), (X.shape,), ([2, 3],)):
            made = make(*size, dtype=st.float32, device=device, requires_grad=True)
            assert made.tolist() == [[value] * 3] * 2 and made.requires_grad
    on_device = X.to(device)
    assert st.zeros_like(on_device).device == st.randn_like(on_device).device == on_device.device
    assert st.ones_like(X).tolist() == st.ones(2, 3).tolist() and X.dtype == st.float32
    assert st.eye(2, 3).tolist() == np.eye(2, 3).tolist() and st.tensor(2).tolist() == 2
    assert st.cat((X, X)).tolist() == ROWS + ROWS
    assert st.cat([X, X], dim=-1).tolist() == np.hstack([ROWS, ROWS]).tolist()


def test_tensor_copies_and_from_numpy_shares():
    array = np.zeros((1, 2), np.float32)
    copied, shared = st.tensor(array), st.from_numpy(array)
    array += 1
    assert (copied.tolist(), shared.tolist()) == ([[0, 0]], [[1, 1]])
    assert not st.tensor(nn.Parameter(X) * 2).requires_grad


@pytest.mark.parametrize("name", ["abs", "exp", "log", "sqrt", "sin", "cos", "tanh", "sum", "mean"])
def test_methods_are_also_functions(name):
    for given in (X, ROWS, np.array(ROWS), X.long()):
        assert getattr(st, name)(given).numpy() == pytest.approx(getattr(np, name)(ROWS), rel=1e-5)


@pytest.mark.parametrize("x", [X, X.long(), X > 2], ids=["Tensor", "IndexTensor", "Mask"])
def test_size_is_numpys_number_and_pytorchs_method(x):
    assert x.size == np.size(x) == x.numel() == 6
    assert (x.size(), x.size(0), x.size(-1)) == ((2, 3), 2, 3)
    assert x.T.tolist() == x.numpy().T.tolist()
    assert x.float().tolist() == x.long().tolist() == x.tolist()
    with pytest.raises(IndexError, match=r"shape \(2, 3\)"):
        x.size(2)


def test_transpose_takes_two_axes():
    assert X.transpose(0, 1).tolist() == X.transpose(-1, -2).tolist() == X.T.tolist()
    assert np.transpose(X, (1, 0)).tolist() == X.T.tolist()
    assert X.transpose(1, -1).tolist() == X.tolist()
    with pytest.raises(IndexError, match="axis"):
        X.transpose(1, 2)


def test_a_single_element_is_formatted_and_rounded():
    loss, index = st.Tensor([[2.625]]), X.argmax()
    assert (f"{loss:.1e} {index:02d}", round(loss), round(loss, 1)) == ("2.6e+00 05", 3, 2.6)
    assert f"{X} {loss}" == f"{X!s} {loss!s}"


def test_data_is_a_detached_tensor_and_still_a_method():
    w, labels = nn.Parameter(X), st.IndexTensor([1, 2])
    method = w.data
    assert w.data() == method() == st.Tensor.data(w) == [1, 5, 5, 4, 2, 6]
    assert labels.data() == [1, 2] and (labels.data == labels).all()
    assert not w.data.requires_grad and type(pickle.loads(pickle.dumps(w.data))) is st.Tensor

    (w * w).sum().backward()
    w.data -= 0.25 * w.grad
    w.data *= 4
    w.data[0] = 0
    assert w.tolist() == [[0, 0, 0], [8, 4, 12]] and w.is_leaf


def test_an_update_changes_a_parameter_in_place():
    frozen, layer = nn.Parameter(X, requires_grad=False), nn.Linear(1, 1, init="zeros")
    for p in [frozen]:
        p *= 2
    with st.no_grad():
        layer.weight -= 3
    assert frozen.tolist() == (2 * X).tolist() and layer.weight.item() == -3
    with pytest.raises(st.InvalidArgument, match="tracked leaf outside no_grad"):
        layer.weight += 1


def test_a_shape_may_stand_before_a_list_of_rows():
    assert st.Tensor(2, 3, ROWS).tolist() == ROWS
    with pytest.raises(st.InvalidArgument, match=r"got \(2, 3\), expected \(3, 2\)"):
        st.Tensor(3, 2, ROWS)


@pytest.mark.parametrize("targets", [[2, 3], [2.0, 3.0], np.array([2, 3]), np.float32([2, 3])])
def test_a_samples_target_may_be_a_number(targets):
    loader = st.dataset.from_vec(zip(ROWS, targets, strict=True)).batched(2)
    assert [part.tolist() for part in next(iter(loader))] == [ROWS, [2, 3]]


def test_a_trace_takes_a_plan_in_the_place_of_its_options():
    session, seed = st.SpiralSession("cpu"), st.Tensor([0.4, 0.6])
    spirals = st.sot.generate_plan(16, radial_growth=0.08), {"steps": 16, "radial_growth": 0.08}
    traces = [session.trace(seed, sot=sot).via(st.Tensor.tanh).resonate() for sot in spirals]
    assert traces[0].path_positions().tolist() == traces[1].path_positions().tolist()
    assert traces[0].path_positions().size == 1 + 16  # the start, and each step
