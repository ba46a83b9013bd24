"""Recurrent layers, convolutions, `Upsample` and `nn.init` give PyTorch's results."""

import numpy as np
import pytest
from layer_cases import KINDS, loss_of, random_case, tensors_of

import spiraltorch as st
from spiraltorch import nn

torch = pytest.importorskip("torch")
bridge = pytest.importorskip("spiraltorch.torch")
pytestmark = pytest.mark.filterwarnings("ignore:Using padding='same'")


def twins(name, options):
    ours, theirs = getattr(nn, name)(**options), getattr(torch.nn, name)(**options)
    if ours.parameters():
        bridge.state_from_torch(ours, theirs.state_dict())
    return ours, theirs.double()


def assert_close(found, expected, seed):
    for own, peer in zip(found, expected, strict=True):
        assert tuple(own.shape) == tuple(peer.shape), seed
        np.testing.assert_allclose(own.numpy(), peer.detach(), 1e-3, 1e-4, err_msg=f"seed {seed}")


def assert_same_gradients(ours, theirs, seed):
    with st.no_grad():
        for parameter in ours.parameters():
            parameter.copy_(parameter.grad)
    found = bridge.state_to_torch(ours)
    expected = dict(theirs.named_parameters())
    assert found.keys() == expected.keys()
    assert_close(found.values(), [expected[name].grad for name in found], seed)


@pytest.mark.parametrize("name", KINDS)
def test_random_settings_give_the_same_results_and_gradients(name):
    for seed in range(60):
        options, array = random_case(name, seed)
        ours, theirs = twins(name, options)
        x = st.tensor(array, requires_grad=True)
        y = torch.tensor(array, dtype=torch.float64, requires_grad=True)
        found = ours(x)
        expected = (
            theirs(y) if "batch_first" in options else theirs(y.movedim(-1, 1)).movedim(1, -1)
        )
        loss_of(found).backward()
        loss_of(expected).backward()

        assert_close([*tensors_of(found), x.grad], [*tensors_of(expected), y.grad], seed)
        assert_same_gradients(ours, theirs, seed)


@pytest.mark.parametrize("name", ["GRU", "LSTM"])
def test_unequal_lengths_continue_from_a_state(name):
    for seed in range(30):
        (options, _), rng = random_case(name, seed), np.random.default_rng(seed)
        ours, theirs = twins(name, options)
        lengths = rng.integers(1, 7, rng.integers(1, 6)).tolist()
        depth = options["num_layers"] * (1 + options["bidirectional"])
        shapes = [(sum(lengths), ours.input_size)]
        shapes += [(depth, len(lengths), ours.hidden_size)] * (2 if name == "LSTM" else 1)
        arrays = [rng.normal(size=shape) for shape in shapes]
        own, peer = ([lib.tensor(a, requires_grad=True) for a in arrays] for lib in (st, torch))

        found = ours(own[0], tuple(own[1:]) if name == "LSTM" else own[1], lengths=lengths)
        packed = torch.nn.utils.rnn.pack_sequence(peer[0].split(lengths), enforce_sorted=False)
        output, last = theirs(packed, tuple(peer[1:]) if name == "LSTM" else peer[1])
        expected = torch.cat(torch.nn.utils.rnn.unpack_sequence(output)), last
        loss_of(found).backward()
        loss_of(expected).backward()

        assert_close(tensors_of(found), tensors_of(expected), seed)
        assert_close([x.grad for x in own], [x.grad for x in peer], seed)
        assert_same_gradients(ours, theirs, seed)


@pytest.mark.parametrize("kernel_size", [1, 2, 3, 4])
def test_a_convolution_of_packed_rows_keeps_the_sequences_apart(kernel_size):
    options = {"in_channels": 2, "out_channels": 3, "kernel_size": kernel_size}
    ours, theirs = twins("Conv1d", options | {"padding": "same", "dilation": 3})
    rows, lengths = torch.randn(12, 2, dtype=torch.float64), [5, 1, 6]
    expected = torch.cat([theirs(x.T).T for x in rows.split(lengths)])
    assert_close([ours(st.tensor(rows.numpy()), lengths=lengths)], [expected], kernel_size)


def test_a_head_that_flattens_a_sequence_needs_its_order():
    theirs = torch.nn.Sequential(
        torch.nn.Conv1d(2, 3, 3), torch.nn.Flatten(), torch.nn.Linear(12, 2)
    )
    with pytest.raises(st.InvalidArgument, match=r"Flatten\(input_shape=\(1, length, channels\)\)"):
        bridge.state_to_torch(nn.Sequential(nn.Conv1d(2, 3, 3), nn.Flatten(), nn.Linear(12, 2)))

    ours = nn.Sequential(nn.Conv1d(2, 3, 3), nn.Flatten(input_shape=(1, 4, 3)), nn.Linear(12, 2))
    bridge.state_from_torch(ours, theirs.state_dict())
    x = torch.randn(5, 6, 2)
    assert_close([ours(st.tensor(x.numpy()))], [theirs(x.mT)], 0)


INITIALISERS = {
    "uniform_": {"a": -0.1, "b": 0.3},
    "normal_": {"mean": 0.2, "std": 0.02},
    "trunc_normal_": {"std": 0.5, "a": -0.2, "b": 1},
    "xavier_uniform_": {"gain": 2},
    "xavier_normal_": {},
    "kaiming_uniform_": {"a": 1},
    "kaiming_normal_": {"mode": "fan_out", "nonlinearity": "relu"},
    "orthogonal_": {"gain": 3},
}


@pytest.mark.parametrize("function", INITIALISERS)
@pytest.mark.parametrize(
    ("name", "arguments"),
    [("Linear", (400, 40)), ("Conv1d", (100, 20, 7)), ("Embedding", (40, 400))],
)
@pytest.mark.parametrize("is_data", [False, True])
def test_an_initialiser_draws_from_the_same_distribution(function, name, arguments, is_data):
    st.manual_seed(0)
    torch.manual_seed(0)
    ours, theirs = (getattr(lib, name)(*arguments).weight for lib in (nn, torch.nn))
    found = getattr(nn.init, function)(
        ours.data if is_data else ours, **INITIALISERS[function]
    ).numpy()
    expected = getattr(torch.nn.init, function)(theirs, **INITIALISERS[function]).detach().numpy()
    quantiles = [np.quantile(x, [0.05, 0.25, 0.5, 0.75, 0.95]) for x in (found, expected)]
    np.testing.assert_allclose(*quantiles, rtol=0, atol=0.1 * expected.std())


@pytest.mark.parametrize("mask", [None, "causal", "mask", "a query without keys"])
def test_attention_of_heads_along_an_axis(mask):
    if mask == "a query without keys" and torch.__version__ < "2.5":
        pytest.skip("this PyTorch gives NaN for such a query")
    rng = np.random.default_rng(0)
    arrays = [rng.normal(size=(2, 3, length, 4)).astype("f") for length in (5, 6, 6)]
    scores = np.float32(rng.normal(size=(5, 6)) + 9 * np.eye(5, 6))
    sparse = np.tri(5, 6, -1, dtype="f")

    def attended(lib):
        given = {"mask": lib.tensor(scores) > 0, "a query without keys": lib.tensor(sparse) > 0}
        given = given.get(mask)
        attend = lib.nn.functional.scaled_dot_product_attention
        return attend(*map(lib.tensor, arrays), attn_mask=given, is_causal=mask == "causal")

    assert_close([attended(st)], [attended(torch)], mask)
