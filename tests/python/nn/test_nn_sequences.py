"""Attention and the sequence layers, against formulas in NumPy's double precision."""

import copy
import math
import os
import pickle

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn, optim

ERF = np.vectorize(math.erf)


@pytest.fixture(params=["cpu", "gpu"])
def device(request):
    """SPIRALTORCH_TEST_CARD names another GPU than WebGPU's."""
    name = "cpu" if request.param == "cpu" else os.environ.get("SPIRALTORCH_TEST_CARD")
    name = name or request.getfixturevalue("wgpu")
    with st.SpiralSession(device=name, strict=True):
        yield name


def normal(rows, cols, seed=0):
    return np.random.default_rng(seed).normal(size=(rows, cols)).astype(np.float32)


def tensor(x):
    x = np.float32(x)
    return st.Tensor(*x.shape, x.ravel().tolist())


def array(x):
    return np.array(x.tolist())


def assert_close(got, want, tolerance=1e-5):
    got = array(got) if isinstance(got, st.Tensor) else got
    assert got.shape == want.shape
    assert np.abs(got - want).max() <= tolerance * np.abs(want).max()


def reference(q, k, v, g, heads, lengths, causal):
    """The output, and the gradients by q, k and v for the output's gradient g."""
    q, k, v, g = (np.float64(x) for x in (q, k, v, g))
    out, dq, dk, dv = (np.zeros_like(q) for _ in range(4))
    width = q.shape[1] // heads
    for end, n in zip(np.cumsum(lengths), lengths, strict=True):
        for head in range(heads):
            at = np.s_[end - n : end, head * width : (head + 1) * width]
            s = q[at] @ k[at].T / width**0.5
            if causal:
                s[np.triu_indices(n, 1)] = -np.inf
            p = np.exp(s - s.max(1, keepdims=True))
            p /= p.sum(1, keepdims=True)
            dp = g[at] @ v[at].T
            ds = p * (dp - (p * dp).sum(1, keepdims=True)) / width**0.5
            out[at], dq[at], dk[at], dv[at] = p @ v[at], ds @ k[at], ds.T @ q[at], p.T @ g[at]
    return out, dq, dk, dv


@pytest.mark.parametrize("causal", [False, True])
@pytest.mark.parametrize(
    ("lengths", "heads", "width"),
    [
        ([1], 2, 5),
        ([1] * 70, 2, 5),
        ([3, 1, 30, 17, 32, 33, 2], 2, 5),
        ([5, 200, 64, 1, 97], 2, 5),
        ([16, 129, 7], 1, 70),
    ],
)
def test_attention_and_its_gradients_follow_the_formula(device, lengths, heads, width, causal):
    q, k, v, g = (normal(sum(lengths), heads * width, seed) for seed in range(4))
    leaves = [tensor(x).requires_grad_() for x in (q, k, v)]
    out = st.attention(*leaves, heads=heads, lengths=lengths, causal=causal)
    out.backward(tensor(g))
    wanted = reference(q, k, v, g, heads, lengths, causal)
    for got, want in zip([out, *(x.grad for x in leaves)], wanted, strict=True):
        assert_close(got, want)


def test_large_scores_do_not_overflow(device):
    q, k, v = 30 * normal(150, 10, 1), 30 * normal(150, 10, 2), normal(150, 10, 3)
    out = st.attention(tensor(q), tensor(k), tensor(v), heads=2, lengths=150)
    assert_close(out, reference(q, k, v, v, 2, [150], False)[0], 1e-3)


def test_a_sequence_does_not_depend_on_its_neighbours(device):
    x = normal(30, 10)
    alone = st.attention(*[tensor(x[7:19])] * 3, heads=2, lengths=12)
    x[:7] = x[19:] = np.nan
    out = array(st.attention(*[tensor(x)] * 3, heads=2, lengths=[7, 12, 11]))
    assert (out[7:19] == array(alone)).all() and np.isnan(out[:7]).all()


def test_one_length_stands_for_all():
    x = tensor(normal(12, 4))
    for lengths in (4, np.int64(4), np.array([4, 4, 4]), (4, 4, 4)):
        out = st.attention(x, x, x, lengths=lengths)
        assert_close(out, reference(*[array(x)] * 4, 1, [4, 4, 4], False)[0])


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"heads": 3}, "4 columns among 3 heads"),
        ({"heads": 0}, "among 0 heads"),
        ({"lengths": [2, 3]}, "add up to 5 tokens, but the input has 6 rows"),
        ({"lengths": [6, 0]}, "sequence 1 has length 0"),
        ({"lengths": [2**40, 6]}, "less than 2"),
        ({"lengths": []}, "must not be empty"),
        ({"lengths": 4}, "6 rows into sequences of length 4"),
    ],
)
def test_attention_says_what_does_not_fit(options, message):
    x = st.Tensor(6, 4)
    with pytest.raises(ValueError, match=message):
        st.attention(x, x, x, **options)


def block_formula(x, w, lengths, norm_first, activation):
    def linear(name, x):
        return x @ w[f"{name}.linear::weight"] + w[f"{name}.linear::bias"]

    def norm(name, x):
        x = (x - x.mean(1, keepdims=True)) / np.sqrt(x.var(1, keepdims=True) + 1e-3)
        return x * w[f"{name}.layer_norm::weight"] + w[f"{name}.layer_norm::bias"]

    def attend(x):
        q, k, v = np.split(linear("self_attn.in_proj", x), 3, axis=1)
        return linear("self_attn.out_proj", reference(q, k, v, v, 2, lengths, True)[0])

    def feed(x):
        h = linear("linear1", x)
        return linear("linear2", h * (h > 0 if activation == "relu" else (1 + ERF(h / 2**0.5)) / 2))

    for name, f in (("norm1", attend), ("norm2", feed)):
        x = x + f(norm(name, x)) if norm_first else norm(name, x + f(x))
    return x


@pytest.mark.parametrize(("norm_first", "activation"), [(False, "relu"), (True, "gelu")])
def test_a_block_and_its_gradients_follow_the_formula(device, norm_first, activation):
    options = {"norm_first": norm_first, "activation": activation, "layer_norm_eps": 1e-3}
    block, lengths = nn.TransformerBlock(10, 2, 12, causal=True, **options), [4, 1, 6]
    shapes = {name: value.shape() for name, value in block.named_parameters()}
    w = {name: np.float64(0.4 * normal(*shapes[name], i)) for i, name in enumerate(shapes)}
    block.load_state_dict({name: tensor(value) for name, value in w.items()})
    x, g = np.float64(normal(11, 10, 20)), normal(11, 10, 21)
    out = block(tensor(x), lengths=lengths)
    out.backward(tensor(g))
    assert_close(out, block_formula(x, w, lengths, norm_first, activation))
    for name, parameter in block.named_parameters():
        way, grad = np.float64(normal(*shapes[name], 22)), array(parameter.grad)
        up, down = (
            block_formula(x, w | {name: w[name] + h * way}, lengths, norm_first, activation)
            for h in (1e-6, -1e-6)
        )
        error = (grad * way).sum() - ((up - down) * g).sum() / 2e-6
        assert abs(error) < 1e-5 * np.linalg.norm(grad) * np.linalg.norm(way), name


def test_positions_restart_in_each_sequence(device):
    x, positions = normal(6, 5), np.array([0, 1, 2, 3, 0, 1])
    angles = positions[:, None] / 10000 ** (np.array([0, 0, 2, 2, 4]) / 5)
    waves = np.where(np.arange(5) % 2, np.cos(angles), np.sin(angles))
    assert_close(nn.SinusoidalPositions(4, 5)(tensor(x), [4, 2]), x + waves)
    learned = nn.LearnedPositions(5, 5)
    out = learned(tensor(x), [4, 2])
    assert_close(out, x + array(learned.weight)[positions])
    out.sum().backward()
    assert array(learned.weight.grad)[:, 0].tolist() == [2, 2, 1, 1, 0]
    with pytest.raises(IndexError, match="6 tokens, but max_len is 5"):
        learned(tensor(x)[None])


def test_pooling_and_residuals(device):
    x = normal(6, 3)
    leaf = tensor(x).requires_grad_()
    mean = nn.MeanPooling()(leaf, [4, 2])
    assert_close(mean, np.stack([x[:4].mean(0), x[4:].mean(0)]))
    mean.sum().backward()
    assert array(leaf.grad)[:, 0].tolist() == [0.25] * 4 + [0.5] * 2
    assert_close(nn.FirstTokenPooling()(leaf, [4, 2]), x[[0, 4]])
    assert_close(nn.Residual(nn.Tanh())(leaf), x + np.tanh(x))
    with pytest.raises(ValueError, match="Residual"):
        nn.Residual(nn.Linear(3, 1))(leaf)  # would broadcast


def test_sine_and_cosine_of_any_size(device):
    x = np.float32(normal(40, 50) * np.logspace(-3, 36, 40)[:, None])
    leaf = tensor(x).requires_grad_()
    (leaf.sin() + 2 * leaf.cos()).sum().backward()
    sin, cos = np.sin(np.float64(x)), np.cos(np.float64(x))
    assert_close(leaf.sin(), sin, 2e-7)
    assert_close(leaf.cos(), cos, 2e-7)
    assert_close(leaf.grad, cos - 2 * sin, 3e-7)
    assert np.isnan(array(tensor([[np.inf, np.nan]]).sin())).all()


@pytest.mark.parametrize("weights", [None, [1.0, 2.0, 0.5]])
def test_ignored_targets_leave_the_mean(device, weights):
    p, t = normal(6, 3), np.array([[2, -100, 0], [1, 1, -100]])
    keep = np.flatnonzero(t.ravel() >= 0)
    hot = np.eye(3)[t.ravel()[keep]]
    share = hot @ np.array(weights or [1, 1, 1])
    soft = np.exp(p[keep]) / np.exp(p[keep]).sum(1, keepdims=True)
    gradient = np.zeros((6, 3))
    gradient[keep] = (soft - hot) * share[:, None] / share.sum()
    p[1] = np.nan  # ignored
    loss = pickle.loads(pickle.dumps(nn.CrossEntropy(weights, ignore_index=-100)))
    for target in (t, t.reshape(-1, 1)):
        leaf = tensor(p).requires_grad_()
        value = loss(leaf, tensor(target))
        value.backward()
        assert value.item() == pytest.approx(-share @ np.log(soft[hot > 0]) / share.sum(), 1e-5)
        assert_close(leaf.grad, gradient)
    nothing = tensor(np.full((6, 1), -100))
    assert loss(tensor(p), nothing).item() == 0 and not array(loss.backward(leaf, nothing)).any()
    with pytest.raises(ValueError, match="row 5: got 3"):
        loss(tensor(p), tensor([[0, -100, 0], [1, 1, 3]]))


def encoder(*head, causal=False, dropout=0.0, **options):
    st.manual_seed(0)
    block = nn.TransformerBlock(16, 2, causal=causal, dropout=dropout, norm_first=True)
    layers = [nn.Embedding(6, 16), nn.LearnedPositions(8, 16), nn.SinusoidalPositions(8, 16), block]
    return nn.Packed(nn.Sequential([*layers, *head]), **options)


def padded(count, seed=0):
    """Sequences of 1 to 7 tokens from 1 to 5, filled up with 0."""
    rng = np.random.default_rng(seed)
    return rng.integers(1, 6, (count, 7)) * (np.arange(7) < rng.integers(1, 8, (count, 1)))


@pytest.mark.parametrize("pooled", [False, True])
@pytest.mark.parametrize("ids", [padded(5), np.array([[0, 3], [2, 0]])])
def test_padding_changes_nothing(pooled, ids):
    model = encoder(*[nn.MeanPooling()] * pooled, padding=0)
    out = array(model(tensor(ids))).reshape(len(ids), -1, 16)
    for row, got in zip(ids, out, strict=True):
        alone = array(model.module(tensor(row[None, row > 0]))).reshape(-1, 16)
        assert_close(got if pooled else got[row > 0], alone)
        assert pooled or not got[row == 0].any()
    with pytest.raises(ValueError, match="sequence 1 has only padding"):
        model(tensor([[1, 2], [0, 0]]))


def test_lengths_reach_modules_written_in_python():
    class Mix(nn.Module):
        def forward(self, x):
            return st.attention(x, x, x)

    x = normal(12, 2)
    want = reference(x, x, x, x, 1, [3] * 4, False)[0]
    assert_close(nn.Packed(Mix(), token_dim=2)(tensor(x.reshape(4, 6))), want)
    assert_close(nn.Packed(Mix(), seq_len=3)(tensor(x)), want)
    assert_close(nn.Sequential(nn.Residual(Mix()))(tensor(x), lengths=3), x + want)
    with pytest.raises(ValueError):
        nn.Sequential(Mix(), nn.Linear(5, 1))(tensor(x), lengths=3)
    assert_close(Mix()(tensor(x), lengths=3), want)
    assert_close(Mix()(tensor(x).reshape(4, 3, 2)), want.reshape(4, 3, 2))


def test_predict_does_not_cut_a_sequence():
    x, layer = tensor(normal(4200, 2)), nn.MultiheadAttention(2, 1, batch_first=True)
    for batch in x[None], x.reshape(-1, 7, 2):
        assert_close(st.predict(layer, batch).outputs, array(layer(batch)))
    for model in (nn.Packed(layer, seq_len=7), nn.Sequential(nn.Packed(layer, seq_len=7))):
        assert st.predict(model, x).outputs.tolist() == model(x).tolist()
    model, ids = encoder(nn.FirstTokenPooling(), padding=0), tensor(padded(700))
    assert_close(st.predict(model, ids).outputs, array(model(ids)))


def test_a_batch_taken_for_one_sequence_is_refused():
    model = nn.Sequential(nn.Linear(2, 2), nn.Residual(nn.MultiheadAttention(2, 1)))
    with pytest.raises(st.InvalidArgument, match="Packed"):
        st.ModuleTrainer().train_epoch(model, nn.MeanSquaredError(), [(st.Tensor(4, 2),) * 2])
    with pytest.raises(ValueError, match=r"the shape \(B, T, 2\)"):
        model[1](st.Tensor(4, 6))


def tagger(**options):
    """Learns to label each token with the first of its sequence."""
    model = encoder(nn.Linear(16, 6), causal=True, padding=0, **options)
    ids = padded(192)
    data = st.dataset.from_tensors(tensor(ids), tensor(np.where(ids > 0, ids[:, :1], -100)))
    trainer = st.ModuleTrainer(optimizer=optim.Adam(model.parameters(), lr=0.02))
    return model, trainer, nn.CrossEntropy(ignore_index=-100), data, ids


def test_the_trainer_counts_tokens_and_not_padding(device):
    model, trainer, loss, data, ids = tagger()
    scores = array(model(tensor(ids)))[ids.ravel() > 0]
    truth = np.repeat(ids[:, 0], (ids > 0).sum(1))
    entropy = np.log(np.exp(scores).sum(1)) - scores[np.arange(len(truth)), truth]
    stats = trainer.evaluate(model, loss, data.batched(5), metrics=["accuracy"])
    assert stats.mean_loss == pytest.approx(entropy.mean(), 1e-5)
    assert stats.metrics["accuracy"] == pytest.approx((scores.argmax(1) == truth).mean())
    weights = np.arange(192) % 3
    weighted = st.dataset.from_tensors(*next(iter(data.batched(192))), weights=np.float32(weights))
    mean = np.average(entropy, weights=np.repeat(weights, (ids > 0).sum(1)))
    assert trainer.evaluate(model, loss, weighted.batched(50)).mean_loss == pytest.approx(
        mean, 1e-5
    )


def test_a_batch_of_ignored_targets_adds_nothing():
    model, loss = nn.Linear(3, 3), nn.CrossEntropy(ignore_index=-1)
    model.load_state_dict({"linear::weight": st.Tensor.eye(3), "linear::bias": st.Tensor(1, 3)})
    data = st.dataset.from_tensors(st.Tensor.eye(3), st.Tensor(3, 1, [-1, 1, 2])).batched(1)
    stats = st.ModuleTrainer().evaluate(model, loss, data, metrics=["f1"])
    assert stats.metrics["f1"] == 1 and stats.mean_loss == pytest.approx(math.log(2 + math.e) - 1)


def test_a_model_learns_from_padded_batches():
    model, trainer, loss, data, _ = tagger()
    batches = data.shuffle(1).batched(32)
    history = trainer.fit(model, loss, batches, 25, batches, metrics=["accuracy"], progress=False)
    assert history[-1][1].metrics["accuracy"] > 0.97


def test_a_checkpoint_resumes_exactly(tmp_path):
    model, trainer, loss, data, _ = tagger(dropout=0.1)
    batches = data.batched(64)
    trainer.train_epoch(model, loss, batches)
    trainer.checkpoint(tmp_path / "state")
    want = trainer.train_epoch(model, loss, batches).mean_loss
    model, trainer, *_ = tagger(dropout=0.1)
    trainer.resume(tmp_path / "state", model)
    assert trainer.train_epoch(model, loss, batches).mean_loss == want


@pytest.mark.parametrize("duplicate", [copy.deepcopy, lambda x: pickle.loads(pickle.dumps(x))])
def test_a_copied_model_keeps_weights_mode_and_optimiser(duplicate):
    head = nn.Residual(nn.MultiheadAttention(16, 4, causal=True)), nn.MeanPooling()
    model, ids = encoder(*head, dropout=0.5, padding=0).eval(), tensor(padded(4))
    other, optimizer = duplicate((model, optim.SGD(model.parameters(), lr=0.1)))
    before = model(ids).tolist()
    assert repr(other) == repr(model) and other(ids).tolist() == before
    other(ids).sum().backward()
    optimizer.step()
    assert model(ids).tolist() == before
    for ours, theirs in zip(model.parameters(), other.parameters(), strict=True):
        assert_close(theirs, array(ours) - 0.1 * array(theirs.grad))


@pytest.mark.parametrize("lengths", [[3, 2], [2, 4], [6], [2, 2]])
@pytest.mark.parametrize(
    "wrap", [nn.Sequential, lambda m: nn.Sequential(nn.Sequential(m), nn.Relu())]
)
def test_lengths_that_a_packed_does_not_use_are_refused(wrap, lengths):
    model = wrap(nn.Packed(nn.Sequential(nn.Embedding(7, 4), nn.TransformerBlock(4, 2))))
    ids = st.Tensor([[1, 2, 3], [4, 5, 6]])
    with pytest.raises(st.InvalidArgument, match="does not use them"):
        model(ids, lengths=lengths)


def test_a_packed_takes_three_axes_with_their_token_dim():
    x = normal(6, 4).reshape(2, 3, 4)
    x[1, 1:] = 0
    pooled = nn.Packed(nn.MeanPooling(), token_dim=4, padding=0)(x)
    assert_close(pooled, np.stack([x[0].mean(0), x[1, 0]]))
    with pytest.raises(st.InvalidArgument, match="Pass token_dim=4"):
        nn.Packed(nn.MeanPooling())(x)


def test_endless_lengths_are_refused():
    with pytest.raises(st.InvalidArgument, match=r"more than \d+ sequences for 5 rows"):
        nn.MeanPooling()(st.ones(5, 4), lengths=range(1, 2**62))


def test_lengths_for_the_layers_behind_a_packed_are_accepted():
    embedding, ids = nn.Embedding(7, 4), st.Tensor([[1, 2, 3], [4, 5, 6]])
    vectors = array(embedding(ids.flatten()))
    tokens = nn.Sequential(nn.Packed(embedding), nn.MeanPooling())
    assert_close(tokens(ids, lengths=[3, 3]), vectors.reshape(2, 3, 4).mean(1))

    words = nn.Sequential(nn.Packed(nn.Sequential(embedding, nn.MeanPooling())), nn.MeanPooling())
    assert_close(words(ids, lengths=[2]), vectors.mean(0, keepdims=True))
