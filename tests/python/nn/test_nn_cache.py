"""A cache gives the whole text's outputs for every way of writing a model, and every operation."""

import copy
import functools
import gc
import inspect
import warnings
import weakref

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn

DIM, TOKENS, MOST = 12, 11, 200
MODERN = {"bias": False, "norm": "rms", "gated": True, "kv_heads": 1, "rotary_base": 100.0}


def block(**options):
    return nn.TransformerBlock(DIM, 3, causal=True, **options)


class OwnPositions(nn.Module):
    def __init__(self):
        super().__init__()
        self.places = nn.Embedding(MOST, DIM)

    def forward(self, x):
        return x + self.places(nn.positions(x)[..., 0])


class OwnRotations(nn.Module):
    def __init__(self):
        super().__init__()
        self.q, self.k, self.rotary = nn.Linear(DIM, DIM), nn.Linear(DIM, 4), nn.RotaryPositions(4)

    def forward(self, x):
        q, k = self.rotary(self.q(x)), self.rotary(self.k(x))
        return x + st.attention(q, k, x[..., :4], heads=3, kv_heads=1, causal=True)


class Outer(nn.Module):
    def __init__(self, inner):
        super().__init__()
        self.inner = inner

    def forward(self, x):
        return self.inner(x)


POSITIONS = {
    "learned": lambda: [nn.LearnedPositions(MOST, DIM), block()],
    "sinusoidal": lambda: [nn.SinusoidalPositions(MOST, DIM), block()],
    "rotary": lambda: [block(**MODERN), block(**MODERN, activation="silu", norm_first=True)],
    "written by hand": lambda: [OwnPositions(), block()],
    "rotary, by hand": lambda: [OwnRotations(), OwnRotations()],
}
PLACES = {
    "Sequential": lambda model: model,
    "nested": lambda model: nn.Sequential(nn.Sequential(model)),
    "a module of one's own": lambda model: Outer(Outer(model)),
}


def nothing(cache, texts):
    return cache, texts


def forked(copier):
    def fork(cache, texts):
        other = copier(cache)
        cache.truncate(1)
        return other, texts

    return fork


def truncated(lengths):
    def truncate(cache, texts):
        cache.truncate(lengths)
        kept = lengths if isinstance(lengths, list) else [lengths] * len(texts)
        return cache, [text[:n] for text, n in zip(texts, kept, strict=True)]

    return truncate


def selected(indices):
    def select(cache, texts):
        cache.select(indices)
        return cache, [texts[i] for i in indices]

    return select


OPERATIONS = {
    "nothing": nothing,
    "copy": forked(nn.KVCache.copy),
    "copy.copy": forked(copy.copy),
    "deepcopy": forked(copy.deepcopy),
    "truncate": truncated([2, 0, 1]),
    "truncate to at most": truncated(4),
    "select": selected([2, 0]),
    "fork": selected([1, 1, 0, 1]),
}


def column(sequences):
    return st.Tensor([[token] for sequence in sequences for token in sequence])


def check_step(model, cache, texts, lengths):
    """Adds tokens, compares their outputs with those of the whole texts, and returns these."""
    random = np.random.default_rng(sum(map(len, texts)))
    new = [random.integers(1, TOKENS, n).tolist() for n in lengths]
    if isinstance(model, nn.Packed):
        rows = np.array([tokens + [0] * (max(lengths) - len(tokens)) for tokens in new])
        found = model(rows, cache=cache).numpy()
        assert not found[rows.ravel() == 0].any()
        found, model = found[rows.ravel() > 0], model.module
    else:
        found = model(column(new), lengths, cache=cache).numpy()

    texts = [text + tokens for text, tokens in zip(texts, new, strict=True)]
    assert cache.lengths == [len(text) for text in texts]
    wholes = [model([text])[0, -n:].detach() for text, n in zip(texts, lengths, strict=True) if n]
    np.testing.assert_allclose(found, st.Tensor.cat_rows(wholes), atol=1e-4)
    return texts


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize("outermost", [nn.Sequential, lambda model: nn.Packed(model, padding=0)])
@pytest.mark.parametrize("operation", OPERATIONS)
@pytest.mark.parametrize("positions", POSITIONS)
def test_cached_outputs_are_those_of_the_whole_text(positions, operation, outermost):
    st.manual_seed(0)
    layers = nn.Sequential(nn.Embedding(TOKENS, DIM), *POSITIONS[positions]())
    for place in PLACES.values():
        model, cache = outermost(place(layers)), nn.KVCache()
        texts = check_step(model, cache, [[], [], []], [5, 9, 1])
        cache, texts = OPERATIONS[operation](cache, texts)
        for count in 1, 70, 1:  # the cache grows
            texts = check_step(model, cache, texts, [count] * len(texts))


@pytest.mark.parametrize("positions", POSITIONS)
def test_a_module_of_ones_own_may_be_the_outermost(positions):
    model = Outer(nn.Sequential(nn.Embedding(TOKENS, DIM), *POSITIONS[positions]()))
    cache, text = nn.KVCache(), [3, 1, 4, 1, 5]
    found = [model([part], cache=cache) for part in (text[:3], text[3:4], text[4:])]
    assert st.cat(found, dim=1).allclose(model([text]).detach(), atol=1e-4)


@pytest.mark.parametrize("positions", POSITIONS)
def test_a_batch_with_axes_continues_token_by_token(positions):
    model = nn.Sequential(nn.Embedding(TOKENS, DIM), *POSITIONS[positions]())
    cache, texts = nn.KVCache(), st.Tensor([[3, 1, 4, 1, 5], [2, 7, 1, 8, 2]])
    found = [model(part, cache=cache) for part in texts.split([3, 1, 1], dim=1)]
    assert st.cat(found, dim=1).allclose(model(texts).detach(), atol=1e-4)


def test_a_column_of_ids_is_refused_unless_the_cache_has_a_sequence_for_each():
    model, cache = nn.Sequential(nn.Embedding(TOKENS, DIM), block()), nn.KVCache()
    for _ in range(2):  # the cache is empty, and then has one sequence
        with pytest.raises(st.InvalidArgument, match=r"as a row, as in \[\[3, 1, 4]].*`lengths`"):
            model([[3], [1], [4]], cache=cache)
        model([[3, 1, 4]], cache=cache)
    assert cache.lengths == [6]


def test_a_copy_does_not_see_the_tokens_of_its_original():
    model, cache = nn.Sequential(nn.Embedding(TOKENS, DIM), block(**MODERN)), nn.KVCache()
    texts = check_step(model, cache, [[]], [4])
    fork = cache.copy()
    longer = check_step(model, fork, texts, [2])
    model([[7, 7]], cache=cache)
    check_step(model, fork, longer, [1])


@pytest.mark.parametrize("positions", POSITIONS)
def test_a_sequence_of_padding_waits_while_the_others_continue(positions):
    layers = nn.Sequential(nn.Embedding(TOKENS, DIM), *POSITIONS[positions]())
    model, cache, texts = nn.Packed(layers, padding=0), nn.KVCache(), [[], [], []]
    for lengths in [3, 0, 2], [1, 1, 0], [0, 70, 1], [0, 0, 1], [1, 1, 1]:
        texts = check_step(model, cache, texts, lengths)
    with pytest.raises(st.InvalidArgument, match="stop once all have ended"):
        model([[0], [0], [0]], cache=cache)


def test_pooled_rows_keep_the_places_of_their_sequences():
    layers = nn.Sequential(nn.Embedding(TOKENS, DIM), block(), nn.LastTokenPooling())
    model, cache = nn.Packed(layers, padding=0), nn.KVCache()
    model([[1, 2], [3, 0], [4, 5]], cache=cache)
    for new, whole in (
        ([[0], [6], [7]], [[3, 6, 0], [4, 5, 7]]),
        ([[0, 0], [8, 9], [1, 0]], [[3, 6, 8, 9], [4, 5, 7, 1]]),
    ):
        found = model(new, cache=cache)
        assert found[0].data() == [0] * DIM and found[1:].allclose(model(whole).detach(), atol=1e-4)


@pytest.mark.parametrize(
    ("call", "error", "message"),
    [
        (lambda cache: cache.truncate([1]), st.InvalidArgument, "one for each of the cache's 2"),
        (lambda cache: cache.truncate([1, 3]), st.InvalidArgument, "length of sequence 1"),
        (lambda cache: cache.truncate(-1), st.InvalidArgument, "length of sequence 0"),
        (lambda cache: cache.select([0, 2]), st.OutOfRange, "one of the cache's 2"),
        (lambda cache: cache.select([True]), st.Error, "one Boolean for each of 2"),
    ],
)
def test_an_operation_that_does_not_fit_changes_nothing(call, error, message):
    model, cache = nn.Sequential(nn.Embedding(TOKENS, DIM), block()), nn.KVCache()
    texts = check_step(model, cache, [[], []], [3, 2])
    with pytest.raises(error, match=message):
        call(cache)
    check_step(model, cache, texts, [1, 1])
    cache.select([])
    assert cache.lengths == []


@pytest.mark.parametrize(
    "operation", [nn.KVCache.copy, lambda cache: cache.select([0]), lambda cache: cache.truncate(0)]
)
def test_operations_are_refused_during_a_call(operation):
    cache = nn.KVCache()
    with pytest.raises(st.InvalidArgument, match="the cache is in use"):
        nn.Sequential(block(), lambda x: operation(cache))(st.Tensor(1, DIM), cache=cache)


@pytest.mark.parametrize(
    "mask",
    [
        [True, False, True],
        np.array([True, False, True]),
        st.Tensor(3, 1, [4, 0, 5]).ne(0),
        [(True,), (False,), (True,)],
        list(np.array([True, False, True])),
    ],
    ids=["list", "array", "Mask", "tuples", "scalars"],
)
def test_booleans_select_as_a_mask(mask):
    model, cache = nn.Sequential(nn.Embedding(TOKENS, DIM), block()), nn.KVCache()
    texts = check_step(model, cache, [[], [], []], [3, 2, 4])
    cache.select(mask)
    assert cache.lengths == [3, 4]
    check_step(model, cache, texts[::2], [1, 1])


def test_a_function_that_names_the_cache_gets_the_active_one():
    def noting(x, cache=None):
        seen.append(cache)
        return x

    seen, cache = [], nn.KVCache()
    model = nn.Sequential(block(), noting, abs)
    model(st.Tensor(1, DIM), cache=cache)
    model(st.Tensor(1, DIM))
    assert seen[0] is cache and seen[1:] == [None]


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize("positions", [nn.LearnedPositions, nn.SinusoidalPositions])
def test_each_part_of_a_model_may_have_its_own_cache(positions):
    parts, caches = [positions(MOST, DIM), block()], [nn.KVCache(), nn.KVCache()]
    x = st.Tensor.randn(4, DIM, seed=1)
    whole = nn.Sequential(*parts)(x, lengths=4).detach()
    for row in range(4):
        found = parts[1](parts[0](x[row : row + 1], cache=caches[0]), cache=caches[1])
        assert found.allclose(whole[row : row + 1], atol=1e-5)


def passes_everything_on(forward):
    return functools.wraps(forward)(lambda *args, **kwargs: forward(*args, **kwargs))


def test_a_nested_forward_that_names_the_cache_gets_the_active_one():
    class Plain(nn.Module):
        def forward(self, x, cache=None):
            seen.append(cache)
            return x

    class ByKeyword(nn.Module):
        @passes_everything_on
        def forward(self, x, *, cache):
            seen.append(cache)
            return x

    class OtherMeanings(nn.Module):
        def forward(self, x, cache=False, **others):
            seen.append((cache, others))
            return x

    seen, plain, cache = [], Plain(), nn.KVCache()
    calls = (
        plain,
        Outer(plain),
        ByKeyword(),
        lambda x: plain(x, None),
        lambda x: plain(x, cache=None),
    )
    model = nn.Sequential(block(), *calls, lambda x: plain(x, "own"), OtherMeanings())
    model(st.Tensor(1, DIM), cache=cache)
    assert [one is cache for one in seen[:5]] == [True] * 5 and seen[5:] == ["own", (False, {})]
    assert plain(st.Tensor(1, 1)) is not None and seen[-1] is None


def test_a_decorator_that_names_the_cache_gets_that_keyword():
    def memoised(forward):
        @functools.wraps(forward)
        def wrapper(self, x, cache="default"):
            return forward(self, x if cache is None else -x)

        return wrapper

    class Model(nn.Module):
        @memoised
        def forward(self, x):
            return x

    assert Model()(st.Tensor([[1.0]]), cache=None).item() == 1


@pytest.mark.parametrize("has_positions", [False, True])
def test_a_call_without_attention_warns_once(has_positions):
    positions = [nn.LearnedPositions(8, DIM)] * has_positions
    model, cache = nn.Sequential(*positions, lambda x: (x @ x.T).softmax() @ x), nn.KVCache()
    with warnings.catch_warnings(record=True) as seen:
        warnings.simplefilter("default")
        for _ in range(2):
            model(st.Tensor(2, DIM), cache=cache)
    assert ["no self-attention took part" in str(one.message) for one in seen] == [True]


@pytest.mark.parametrize("make", [block, OwnRotations, lambda: nn.Sequential(block())])
def test_a_cache_refuses_the_successor_of_its_module(make):
    for _ in range(10):
        model, cache = make(), nn.KVCache()
        model(st.Tensor(2, DIM), cache=cache)
        del model
        with pytest.raises(st.InvalidArgument, match="another module"):
            make()(st.Tensor(1, DIM), cache=cache)


def test_a_cache_refuses_a_replaced_layer():
    model, cache = nn.Sequential(block()), nn.KVCache()
    model(st.Tensor(2, DIM), cache=cache)
    model[0] = block()
    with pytest.raises(st.InvalidArgument, match="attention layers differ"):
        model(st.Tensor(1, DIM), cache=cache)


class Decoder(nn.Module):
    def __init__(self, rows, **options):
        super().__init__()
        self.cross = nn.MultiheadAttention(DIM, 3, **options)
        self.key = self.value = st.Tensor.randn(rows, DIM, seed=1)
        self.key_lengths = None

    def forward(self, x):
        return self.cross(x, self.key, self.value, key_lengths=self.key_lengths)[0]


CHANGES = {
    "the key in place": lambda model: model.key.add_scaled_inplace(model.key.clone(), 1.0),
    "through an array": lambda model: np.asarray(model.key).__imul__(2),
    "another value": lambda model: setattr(model, "value", model.key * 2),
    "the weights": lambda model: model.cross.load_state_dict(
        {name: value * 2 for name, value in model.cross.state_dict().items()}
    ),
    "fewer rows": lambda model: [setattr(model, name, model.key[:3]) for name in ("key", "value")],
}


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize("change", CHANGES)
@pytest.mark.parametrize("rows", [5, 400])
def test_cross_attention_projects_again_only_if_its_keys_or_weights_change(rows, change):
    model, cache, x = Decoder(rows, kv_heads=1), nn.KVCache(), st.Tensor.randn(1, DIM, seed=2)
    first = model(x, cache=cache)
    assert first.allclose(model(x).detach(), atol=1e-6)

    # The library does not see this change of the weights, so it shows any further projection.
    np.asarray(model.cross.parameters()[0].detach())[:, DIM:] *= 3
    assert model(x, cache=cache).tolist() == model(x, cache=cache.copy()).tolist() == first.tolist()
    CHANGES[change](model)
    assert model(x, cache=cache).allclose(model(x).detach(), atol=1e-6)


def test_cross_attention_keeps_the_keys_of_a_sequence_that_waits():
    decoder, cache = Decoder(9), nn.KVCache()
    decoder.key_lengths = [2, 3, 4]
    model = nn.Packed(nn.Sequential(nn.Embedding(TOKENS, DIM), block(), decoder), padding=0)
    model([[1], [2], [3]], cache=cache)
    found, whole = model([[4], [0], [6]], cache=cache), model([[1, 4], [2, 5], [3, 6]]).detach()
    assert found[::2].allclose(whole[1::4], atol=1e-5)


def test_a_signature_is_inspected_once_and_keeps_nothing_alive(monkeypatch):
    class Scaling:
        __hash__ = None

        def __call__(self, x, cache=None):
            assert cache is not None
            return 2 * x

    class Own(nn.Module):
        def forward(self, x, cache=None):
            assert cache is not None
            return x

    replaced = Own()
    replaced.forward = functools.partial(Own.forward, replaced)
    functions = [lambda x: x.relu(), abs, st.Tensor.tanh, Scaling()]
    model = nn.Sequential(nn.TransformerBlock(4, 2, causal=True), *functions, Own(), replaced)
    cache, token, calls = nn.KVCache(), st.Tensor.ones(1, 4), []
    model(token, cache=cache)
    monkeypatch.setattr(inspect, "signature", lambda *arguments, **_: calls.append(arguments))
    model(token, cache=cache)
    monkeypatch.undo()
    assert calls == []

    alive = [weakref.ref(functions[-1]), weakref.ref(replaced.forward)]
    del model, functions, replaced
    gc.collect()
    assert [each() for each in alive] == [None, None]


@pytest.mark.parametrize("has_cache", [False, True])
@pytest.mark.parametrize(
    "call",
    [
        lambda m, x, **cache: nn.Packed(m)(x, **cache),
        lambda m, x, **cache: nn.Packed(m, padding=-1)(x, **cache),
        lambda m, x, **cache: nn.Packed(nn.Sequential(m, nn.LastTokenPooling()))(x, **cache),
        lambda m, x, **cache: nn.Sequential(m)(column(x), lengths=len(x[0]), **cache),
    ],
    ids=["Packed", "padding", "pooling", "lengths"],
)
def test_a_packed_model_warns_if_it_cuts_the_surrounding_sequences(call, has_cache):
    def run(model, texts):
        return call(model, texts, **({"cache": nn.KVCache()} if has_cache else {}))

    packed, texts = nn.Packed(nn.Sequential(nn.Embedding(TOKENS, DIM), block())), [[1, 2], [3, 4]]
    with pytest.warns(RuntimeWarning, match="no token sees another"):
        run(packed, texts)

    # Neither the advice nor sequences of one token give a warning.
    np.testing.assert_allclose(
        run(packed.module, texts)[-1:].tolist(), packed(texts)[-1:].tolist(), atol=1e-5
    )
    np.testing.assert_allclose(
        run(packed, [[1], [3]]).tolist(), packed([[1], [3]]).tolist(), atol=1e-5
    )
