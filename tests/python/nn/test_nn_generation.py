"""Cross-attention, the key and value cache, and the layers of a language model."""

import copy
import pickle
import threading

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn

DIM, TOKENS, MOST = 12, 11, 200


def normal(rows, cols, seed):
    return np.random.default_rng(seed).normal(size=(rows, cols))


def attention_formula(q, k, v, heads, lengths, key_lengths, causal):
    out = []
    cuts, key_cuts = np.cumsum(lengths)[:-1], np.cumsum(key_lengths)[:-1]
    for parts in zip(np.split(q, cuts), np.split(k, key_cuts), np.split(v, key_cuts), strict=True):
        a, b, c = (x.reshape(len(x), heads, -1).transpose(1, 0, 2) for x in parts)
        scores = a @ b.transpose(0, 2, 1) / np.sqrt(a.shape[2])
        m, n = scores.shape[1:]
        weights = np.exp(scores) * (np.tri(m, n, n - m) if causal else 1)
        out.append(np.hstack(list(weights / weights.sum(2, keepdims=True) @ c)))
    return np.vstack(out)


@pytest.mark.parametrize(
    ("lengths", "key_lengths", "causal"),
    [
        *(([1], [130], causal) for causal in (False, True)),
        *(([1, 1, 1], [7, 1, 40], causal) for causal in (False, True)),
        *(([3, 70, 1], [100, 71, 5], causal) for causal in (False, True)),
        ([9, 2], [2, 9], False),
    ],
)
@pytest.mark.parametrize("width", [3, 20])
def test_attention_with_other_keys_and_its_gradients(lengths, key_lengths, causal, width):
    rows = sum(lengths), sum(key_lengths), sum(key_lengths)
    arrays = [normal(n, 2 * width, seed) for seed, n in enumerate(rows)]
    tensors, weights = (
        [st.Tensor(x).requires_grad_() for x in arrays],
        normal(rows[0], 2 * width, 3),
    )
    found = st.attention(*tensors, heads=2, lengths=lengths, key_lengths=key_lengths, causal=causal)
    (found * st.Tensor(weights)).sum().backward()

    def formula(parts):
        return attention_formula(*parts, 2, lengths, key_lengths, causal)

    np.testing.assert_allclose(found.detach().numpy(), formula(arrays), atol=1e-5)
    for i, tensor in enumerate(tensors):
        direction = normal(*tensor.shape, 4)
        up, down = (
            [x + h * direction if j == i else x for j, x in enumerate(arrays)]
            for h in (1e-6, -1e-6)
        )
        slope = ((formula(up) - formula(down)) * weights).sum() / 2e-6
        assert (tensor.grad.numpy() * direction).sum() == pytest.approx(slope, rel=1e-4, abs=1e-4)


@pytest.mark.parametrize(
    ("keys", "options", "message"),
    [
        (6, {"lengths": 2}, "or key_lengths"),
        (6, {"lengths": 2, "key_lengths": [6]}, "expected 2 that add up"),
        (6, {"lengths": 4, "key_lengths": [5]}, "the 6 rows of k"),
        (3, {"lengths": 4, "causal": True}, "more queries than keys"),
    ],
)
def test_keys_that_do_not_fit_are_refused(keys, options, message):
    with pytest.raises(st.InvalidArgument, match=message):
        st.attention(st.Tensor(4, 2), st.Tensor(keys, 2), st.Tensor(keys, 2), **options)


def test_multihead_attention_attends_to_another_sequence():
    layer = nn.MultiheadAttention(DIM, 3)
    x, keys, values = normal(5, DIM, 0), normal(9, DIM, 1), normal(9, DIM, 2)
    state = {name: normal(*p.shape, 3) / 3 for name, p in layer.named_parameters()}
    layer.load_state_dict(state)
    w, b, out, out_bias = state.values()
    parts = zip((x, keys, values), np.split(w, 3, 1), np.split(b, 3, 1), strict=True)
    mixed = attention_formula(*(a @ m + c for a, m, c in parts), 3, [2, 3], [8, 1], False)
    found, _ = layer(x, keys, values, lengths=[2, 3], key_lengths=[8, 1])
    np.testing.assert_allclose(found.detach().numpy(), mixed @ out + out_bias, atol=1e-4)
    found.sum().backward()
    assert all(p.grad.abs().sum().item() > 0 for p in layer.parameters())
    with pytest.raises(st.InvalidArgument, match="give key_lengths"):
        layer(x, x, x, lengths=[2, 3])


@pytest.mark.parametrize("queries", [1, 3])
def test_a_batch_with_axes_attends_to_keys_of_another_length(queries):
    q, k, v = normal(2 * queries, 4, 0), normal(10, 4, 1), normal(10, 4, 2)
    found = st.attention(*(st.Tensor(x.reshape(2, -1, 4)) for x in (q, k, v)), heads=2)
    expected = attention_formula(q, k, v, 2, [queries] * 2, [5, 5], False)
    np.testing.assert_allclose(found.numpy(), expected.reshape(2, queries, 4), atol=1e-5)


def block(**options):
    return nn.TransformerBlock(DIM, 3, causal=True, **options)


def start():
    return [nn.Embedding(TOKENS, DIM), nn.LearnedPositions(MOST, DIM)]


class OwnAttention(nn.Module):
    def __init__(self):
        super().__init__()
        self.q, self.k = nn.Linear(DIM, DIM), nn.Linear(DIM, DIM)

    def forward(self, x):
        return x + st.attention(self.q(x), self.k(x), x, heads=2, causal=True)


class PassesCacheOn(nn.Module):
    def __init__(self):
        super().__init__()
        self.layers = nn.ModuleList([*start(), block(), OwnAttention()])

    def forward(self, x, cache=None):
        for layer in self.layers:
            x = layer(x, cache=cache)
        return x


class ThreeTimes(nn.Module):
    """Self-attention as PyTorch's programs write it."""

    def __init__(self):
        super().__init__()
        self.attention = nn.MultiheadAttention(DIM, 2, causal=True)

    def forward(self, x):
        return x + self.attention(x, x, x)[0]


class WithMemory(nn.Module):
    """A decoder's layer, whose sequences all attend to one text."""

    def __init__(self, sequences):
        super().__init__()
        self.cross, self.memory = nn.MultiheadAttention(DIM, 2), st.Tensor.randn(3, DIM)
        self.sequences = sequences

    def forward(self, x):
        memory = st.Tensor.cat_rows([self.memory] * self.sequences)
        return x + self.cross(x, memory, memory, key_lengths=3)[0]


def with_hyperbolic_head(_):
    ball = st.OpenTopos(-1.0), st.LanguageWaveEncoder(-1.0, 0.5)
    into, out = (nn.ZSpaceProjector(*ball, 0.3, inverse=flag) for flag in (False, True))
    middle = [into, nn.PoincareLinear(DIM, DIM), out]
    return nn.Sequential(*start(), block(), *middle, block(), into, nn.PoincareMLR(DIM, TOKENS))


def tied(_):
    tokens, shared = nn.Embedding(TOKENS, DIM), block(activation="gelu_tanh", norm_first=True)
    positions = nn.SinusoidalPositions(MOST, DIM)
    return nn.Sequential(tokens, positions, shared, shared, lambda x: x / 9, nn.TiedLinear(tokens))


MODELS = {
    "blocks": lambda _: nn.Sequential(*start(), block(), block()),
    "parts": lambda _: nn.Sequential(
        *start(), nn.Residual(nn.MultiheadAttention(DIM, 1, causal=True))
    ),
    "a shared block and a tied head": tied,
    "a projector and a hyperbolic head": with_hyperbolic_head,
    "own attention": lambda _: nn.Sequential(*start(), OwnAttention(), OwnAttention()),
    "one tensor three times": lambda _: nn.Sequential(*start(), ThreeTimes(), ThreeTimes()),
    "a forward that takes the cache": lambda _: PassesCacheOn(),
    "cross-attention": lambda count: nn.Sequential(*start(), block(), WithMemory(count), block()),
}


def column(sequences):
    return st.Tensor([[token] for sequence in sequences for token in sequence])


@pytest.mark.parametrize("is_packed", [False, True])
@pytest.mark.parametrize(
    "steps", [[[5], [1], [1], [70], [1]], [[2, 9, 1], [1, 1, 1], [60, 1, 3], [1, 1, 1], [3, 3, 3]]]
)
@pytest.mark.parametrize("name", MODELS)
def test_a_cache_gives_the_outputs_of_the_whole_text(name, steps, is_packed):
    st.manual_seed(0)
    model, random = nn.Sequential(MODELS[name](len(steps[0]))), np.random.default_rng(0)
    cache, packed, texts = nn.KVCache(), nn.Packed(model, padding=0), [[] for _ in steps[0]]
    for lengths in steps:
        new = [random.integers(1, TOKENS, n).tolist() for n in lengths]
        if is_packed:
            rows = np.array([tokens + [0] * (max(lengths) - len(tokens)) for tokens in new])
            found = packed(rows, cache=cache).numpy()[rows.ravel() > 0]
        else:
            found = model(column(new), lengths, cache=cache).numpy()

        texts = [text + tokens for text, tokens in zip(texts, new, strict=True)]
        assert cache.lengths == [len(text) for text in texts]
        whole = model(column(texts), cache.lengths).detach().numpy()
        ends = np.cumsum(cache.lengths)
        expected = np.vstack([whole[end - n : end] for end, n in zip(ends, lengths, strict=True)])
        np.testing.assert_allclose(found, expected, atol=1e-4)


def test_a_forward_that_names_the_cache_gets_it():
    class Reads(nn.Module):
        def forward(self, x, cache="none given"):
            seen.append(cache if isinstance(cache, str) else cache.lengths)
            return inner(x)

    seen, inner, model, cache = [], block(), Reads(), nn.KVCache()
    for given in (cache, cache, "a string"):
        assert model(st.zeros(1, 2, DIM), cache=given).requires_grad == (given is not cache)
    model(st.Tensor(1, DIM), cache)
    assert seen == [[], [2], "a string", [4]] and cache.lengths == [5]


def test_a_failed_call_leaves_the_cache_usable():
    def fails_for_large_inputs(x):
        if x.numel() == 3 * DIM:
            raise KeyboardInterrupt
        return x

    layers = nn.Embedding(TOKENS, DIM), block(), nn.LearnedPositions(70, DIM), block()
    model, cache = nn.Sequential(*layers, fails_for_large_inputs), nn.KVCache()
    with pytest.raises(KeyboardInterrupt):
        model(column([[1, 2, 3]]), lengths=1, cache=cache)
    model([[1, 2]], cache=cache)
    with pytest.raises(st.OutOfRange, match="71 tokens with the cache's, but max_len is 70"):
        model([[7] * 69], cache=cache)
    with pytest.raises(KeyboardInterrupt):
        model([[7, 8, 9]], cache=cache)
    with pytest.raises(st.InvalidArgument, match="sequences: got 2, expected the cache's 1"):
        model(column([[7, 8]]), lengths=1, cache=cache)
    with pytest.raises(st.InvalidArgument, match="another module"):
        model[:2]([[7]], cache=cache)

    assert cache.lengths == [2] and st.is_grad_enabled()
    found = model([[4, 5]], cache=cache)
    assert found.allclose(model([[1, 2, 4, 5]])[:, 2:], atol=1e-5)
    cache.reset()
    assert model[:2]([[7]], cache=cache).allclose(model[:2]([[7]]), atol=1e-5)


@pytest.mark.parametrize(
    ("layer", "message"),
    [
        (nn.TransformerBlock(DIM, 2), "needs causal self-attention"),
        (nn.Lambda(lambda x: st.attention(x, x, x, causal=True, key_lengths=2)), "either causal"),
        (nn.Lambda(lambda x: st.attention(x[1:], x, x, causal=True)), "either causal"),
        (nn.Lambda(lambda x: st.attention(x[1:], x, x)), "cross-attention with key_lengths"),
        (nn.MeanPooling(), "use LastTokenPooling"),
        (nn.FirstTokenPooling(), "use LastTokenPooling"),
        (nn.Conv1d(DIM, 2, 3, padding=1), "needs the neighbouring tokens"),
        (nn.Sequential(nn.GRU(DIM, 2)), "pass the state of the last call"),
    ],
)
def test_layers_that_need_the_earlier_tokens_refuse_a_cache(layer, message):
    with pytest.raises(st.InvalidArgument, match=message):
        layer(st.Tensor(2, DIM), cache=nn.KVCache())


@pytest.mark.parametrize("change", [lambda m: m.append(block()), lambda m: m.__setitem__(0, abs)])
def test_a_changed_model_is_refused(change):
    model, cache = nn.Sequential(block()), nn.KVCache()
    model(st.Tensor(2, DIM), cache=cache)
    change(model)
    with pytest.raises(st.InvalidArgument, match="attention layers differ"):
        model(st.Tensor(1, DIM), cache=cache)


def test_a_cache_belongs_to_the_thread_of_its_call():
    def from_another_thread(x):
        def work():
            results.append(encoder(x, lengths=2).shape)
            with pytest.raises(st.InvalidArgument, match="thread"):
                model(x, cache=cache)
            results.append("refused")

        thread = threading.Thread(target=work)
        thread.start()
        thread.join()
        return x

    results, encoder, cache = [], nn.TransformerBlock(DIM, 2), nn.KVCache()
    model = nn.Sequential(block(), from_another_thread)
    model(st.Tensor(2, DIM), cache=cache)
    assert results == [(2, DIM), "refused"]


def test_sampled_tokens_are_the_next_input():
    model, cache = nn.Sequential(tied(1), nn.LastTokenPooling()), nn.KVCache(8)
    token = st.sample_logits(model([[1], [2], [3]], [2, 1], cache=cache))
    assert model(token, 1, cache=cache).shape == (2, TOKENS)
    assert cache.lengths == [3, 2]


@pytest.mark.parametrize("again", [copy.deepcopy, lambda m: pickle.loads(pickle.dumps(m))])
def test_a_tied_layer_shares_the_table_and_its_gradient(again):
    tokens = nn.Embedding(TOKENS, DIM)
    model = again(nn.Sequential(tokens, nn.TiedLinear(tokens)))
    (table,), weights = model.parameters(), normal(2, TOKENS, 0)
    assert model[1].embedding is model[0] and len(model.state_dict()) == 1
    logits, w = model([3, 5]), table.detach().numpy()
    np.testing.assert_allclose(logits.detach().numpy(), w[[3, 5]] @ w.T, atol=1e-5)

    (logits * st.Tensor(weights)).sum().backward()
    expected = weights.T @ w[[3, 5]]
    expected[[3, 5]] += weights @ w
    np.testing.assert_allclose(table.grad.numpy(), expected, atol=1e-5)


def test_the_tanh_form_of_gelu_in_a_block():
    layer, x = block(activation="gelu_tanh", norm_first=True), st.randn(1, 4, DIM, seed=1) * 3
    attention, first, second, norm1, norm2, _ = pickle.loads(pickle.dumps(layer)).children()
    y = x + attention(norm1(x))
    h = first(norm2(y)).detach().numpy().astype(float)
    hidden = h / 2 * (1 + np.tanh(np.sqrt(2 / np.pi) * (h + 0.044715 * h**3)))
    assert layer(x).allclose(y + second(hidden), rtol=0, atol=2e-6)


def test_functions_are_layers():
    linear, x = nn.Linear(2, 2), st.Tensor([[-4.0, 9.0]])
    model = nn.Sequential(abs, nn.Residual(lambda t: t.sqrt()))
    model.append(linear.forward)
    assert model(x).allclose(linear([[6.0, 12.0]])) and len(model.parameters()) == 2
    assert nn.Sequential(abs)(x).tolist() == pickle.loads(pickle.dumps(model[:1]))(x).tolist()
    for make in (nn.Sequential, nn.Residual, nn.Lambda):
        with pytest.raises(TypeError, match="expected"):
            make(nn.ReLU)  # the class, without its call
    with pytest.raises(TypeError, match="modules"):
        nn.ModuleList([abs])


@pytest.mark.parametrize("again", [copy.deepcopy, lambda m: pickle.loads(pickle.dumps(m))])
def test_compiled_functions_as_layers_are_copied(again):
    learnable, x = nn.LearnableBall(-0.5), st.Tensor([[-0.4, 0.9]])
    functions = st.Tensor.tanh, st.PoincareBall(-2).expmap0, nn.Euclidean.expmap0, learnable.logmap0
    model = nn.Sequential(*functions)
    other = again(model)
    assert other(x).tolist() == model(x).tolist()
    assert other[3].function.__self__ is other[3].module is not learnable


@pytest.mark.parametrize("rows", [1, 2, 5, 8, 16, 17])
@pytest.mark.parametrize(("inner", "outer"), [(130, 2051), (1001, 263)])
def test_products_of_a_few_rows_by_a_large_matrix(rows, inner, outer):
    x = st.Tensor.randn(40, inner, seed=1)
    table, linear = nn.Embedding(outer, inner), nn.Sequential(nn.Linear(inner, outer), nn.ReLU())
    expected = x[:rows].numpy().astype(float) @ table.weight.detach().numpy().T
    threads, results = st.num_threads(), []
    try:
        for count in (1, 3):
            st.set_num_threads(count)
            results.append(nn.TiedLinear(table)(x[:rows]).detach().numpy())
            assert linear(x[:rows]).tolist() == linear(x)[:rows].tolist()
    finally:
        st.set_num_threads(threads)
    np.testing.assert_allclose(results[0], expected, atol=1e-4)
    assert (results[0] == results[1]).all()
