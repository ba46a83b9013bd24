"""`cumsum`, `gather`, the draws from weights and logits, and PyTorch's spellings of axes."""

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn

DRAWS = 40_000


def normal(rows, cols, seed=0):
    return np.random.default_rng(seed).normal(size=(rows, cols)).astype("f4")


def check_frequencies(drawn, probabilities):
    """Pearson's test. Its limit, which chance exceeds once in 30,000 times, is that of Wilson and
    Hilferty (1931)."""
    counts = np.bincount(np.ravel(drawn), minlength=len(probabilities))
    assert counts[probabilities == 0].sum() == 0
    expected = counts.sum() * probabilities[probabilities > 0]
    statistic = ((counts[probabilities > 0] - expected) ** 2 / expected).sum()
    freedom = max(1, len(expected) - 1)
    assert statistic < freedom * (1 - 2 / (9 * freedom) + 4 * (2 / (9 * freedom)) ** 0.5) ** 3


@pytest.mark.parametrize("shape", [(1, 1), (3, 700), (300, 5), (2, 0), (0, 2)])
@pytest.mark.parametrize("dim", [0, 1, -1])
def test_cumsum_and_its_gradient(shape, dim):
    values, weights = normal(*shape), normal(*shape, seed=1)
    x = st.Tensor(values).requires_grad_()
    sums = x.cumsum(dim)
    (sums * st.Tensor(weights)).sum().backward()
    np.testing.assert_allclose(sums.detach().numpy(), values.cumsum(dim, float), atol=1e-5)
    reverse = np.flip(np.flip(weights, dim).cumsum(dim, float), dim)
    np.testing.assert_allclose(x.grad.numpy(), reverse, atol=1e-5)
    assert st.cumsum(values, axis=dim).tolist() == sums.tolist()


def test_cumsum_needs_an_axis_but_numpy_flattens():
    x = st.Tensor([[1, 2], [3, 4]])
    assert np.cumsum(x).tolist() == [1, 3, 6, 10] and x[:0].cumsum(1).shape == (0, 2)
    with pytest.raises(st.InvalidArgument, match="dim: got none"):
        x.cumsum()


@pytest.mark.parametrize(("dim", "shape"), [(1, (4, 9)), (-1, (2, 1)), (0, (7, 5)), (0, (1, 2))])
def test_gather_and_its_gradient(dim, shape):
    values, weights = normal(4, 5), normal(*shape, seed=1)
    index = np.random.default_rng(2).integers(values.shape[dim], size=shape)
    places = list(np.indices(shape))
    places[dim] = index
    x, expected = st.Tensor(values).requires_grad_(), np.zeros((4, 5))
    found = st.gather(x, dim, index)
    (found * st.Tensor(weights)).sum().backward()
    np.add.at(expected, tuple(places), weights)
    assert found.tolist() == values[tuple(places)].tolist()
    np.testing.assert_allclose(x.grad.numpy(), expected, atol=1e-6)


@pytest.mark.parametrize(
    ("index", "error"),
    [([[3]], st.OutOfRange), ([[-1]], st.OutOfRange), ([[0]] * 3, st.InvalidArgument)],
)
def test_gather_refuses_an_index_beyond_the_tensor(index, error):
    with pytest.raises(error, match="index"):
        st.Tensor(2, 3).gather(1, index)


WEIGHTS = np.array([0, 5, 1, 0, 2, 0.5, 0])


@pytest.mark.parametrize("scale", [1, 1e-30, 6e37])
def test_multinomial_draws_in_proportion(scale):
    st.manual_seed(0)
    shares = WEIGHTS / WEIGHTS.sum()
    check_frequencies(st.multinomial([scale * WEIGHTS], DRAWS, replacement=True).numpy(), shares)
    check_frequencies(st.Tensor(np.tile(scale * WEIGHTS, (DRAWS, 1))).multinomial().numpy(), shares)


def test_multinomial_without_replacement_draws_one_after_the_other():
    pairs = st.multinomial(np.tile(WEIGHTS, (DRAWS, 1)), 2, seed=0).numpy()
    p = WEIGHTS / WEIGHTS.sum()
    expected = np.outer(p / (1 - p), p) * (1 - np.eye(len(p)))
    check_frequencies(pairs[:, 0] * len(p) + pairs[:, 1], expected.ravel())


@pytest.mark.parametrize(
    ("row", "count", "message"),
    [
        ([1, -1], 1, "got -1"),
        ([1, np.nan], 1, "got nan"),
        ([1, np.inf], 2, "got inf"),
        ([0, 0], 1, "row 1 has no positive weight"),
        ([1, 0], 2, "fewer than 2 positive"),
        ([1, 1], 3, "num_samples"),
        ([1, 1], 0, "num_samples"),
    ],
)
def test_multinomial_refuses_bad_weights(row, count, message):
    with pytest.raises(st.InvalidArgument, match=message):
        st.multinomial([[1, 1], row], count)


@pytest.mark.parametrize("top_p", [1, 0.8, 1e-3])
@pytest.mark.parametrize("top_k", [None, 6, 1000])
@pytest.mark.parametrize("temperature", [1, 0.6, 3])
def test_tokens_have_the_frequencies_of_their_probabilities(temperature, top_k, top_p):
    logits = normal(1, 20)[0]
    logits[[0, 7, 19]] = -np.inf
    order = np.argsort(-logits)[:top_k]
    p = np.exp(logits[order].astype(float) / temperature)
    p *= (p.cumsum() - p) < top_p * p.sum()
    expected = np.bincount(order, p / p.sum(), len(logits))

    options = {"temperature": temperature, "top_k": top_k, "top_p": top_p}
    st.manual_seed(0)
    drawn = st.sample_logits(np.tile(logits, (DRAWS, 1)), **options)
    assert drawn.shape == (DRAWS, 1)
    check_frequencies(drawn.numpy(), expected)


def test_sampling_follows_the_seed_and_the_temperature_0_takes_the_largest():
    logits, runs = st.Tensor(normal(50, 300)), []
    for seed in (1, 1, 2):
        st.manual_seed(seed)
        runs.append(st.sample_logits(logits).tolist())
    assert runs[0] == runs[1] != runs[2] != st.sample_logits(logits).tolist()
    for temperature in (0, 1e-300):
        found = st.sample_logits(logits, temperature=temperature)
        assert found.tolist() == logits.numpy().argmax(1)[:, None].tolist()


@pytest.mark.parametrize("options", [{}, {"top_k": 2}, {"top_p": 0.5}, {"temperature": 0}])
@pytest.mark.parametrize("row", [[1, 2, np.nan], [1, np.inf, 0], [-np.inf] * 3])
def test_logits_without_a_distribution_are_refused(row, options):
    with pytest.raises(st.InvalidArgument, match="row 1 of the logits"):
        st.sample_logits([[0, 1, 2], row], **options)


@pytest.mark.parametrize(
    ("name", "value"),
    [("temperature", -1), ("temperature", np.inf), ("top_k", 0), ("top_p", 0), ("top_p", np.nan)],
)
def test_bad_sampling_options_are_refused(name, value):
    with pytest.raises(st.InvalidArgument, match=f"{name}: got"):
        st.sample_logits([[0, 1]], **{name: value})


@pytest.mark.parametrize("dim", [0, 1, -1])
def test_dim_and_keepdim(dim):
    values = normal(3, 4)
    x = st.Tensor(values)
    for name in ["sum", "mean", "amax", "amin", "var", "std", "argmax", "argmin"]:
        expected = getattr(np, name)(values, dim, keepdims=True)
        np.testing.assert_allclose(getattr(x, name)(dim=dim, keepdim=True), expected, rtol=1e-5)
    shares = np.exp(values) / np.exp(values).sum(dim, keepdims=True)
    np.testing.assert_allclose(x.softmax(dim=dim), shares, rtol=1e-5)
    np.testing.assert_allclose(x.log_softmax(dim), np.log(shares), rtol=1e-5)


def test_functions_of_rows_take_a_dim():
    x = st.Tensor([[-3.0, 1.0]])
    assert st.topk(abs(x), 1, dim=-1).values.item() == 3
    assert nn.Softmax(dim=1)(x).tolist() == x.softmax().tolist()
    assert nn.Softmax(dim=0)(x).tolist() == [[1, 1]]


@pytest.mark.parametrize("compare", [lambda x: x == 1, lambda x: x != 1, lambda x: x in [1, 2]])
def test_a_drawn_token_compares_as_its_number(compare):
    token = st.sample_logits(st.Tensor([[0.0, 9.0]]), temperature=0)
    assert bool(compare(token)) == compare(1)
    assert token in [None, "end", token] and token in {token}


@pytest.mark.parametrize("number", [0, 1, -1])
def test_one_index_has_the_truth_value_of_its_number(number):
    assert bool(st.IndexTensor([[number]])) == bool(number)


@pytest.mark.parametrize("rows", [[[2]], [[0], [2]], [[0, 1], [3, 2]]])
def test_in_finds_a_token_as_numpy_does(rows):
    tokens = st.IndexTensor(rows)
    for number in (0, 1, 2, 2.0, 2.5, np.int64(2), 7):
        assert (number in tokens) == (number in np.array(rows))
    assert st.IndexTensor([[2]]) in tokens
    assert rows[0] in tokens and [9] not in tokens and None not in tokens
