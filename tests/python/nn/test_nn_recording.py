"""`save` with an example: the opened model computes what the model does, or `save` refuses."""

import copy
import json
import pickle
import threading

import numpy as np
import pytest
from recorded_models import (
    BALL,
    LORENTZ,
    Linear,
    Model,
    bits,
    features,
    flat,
    ids,
    ring,
    shipped,
    weights,
)

import spiraltorch as st
from spiraltorch import nn


class Block(nn.Module):
    def __init__(self):
        super().__init__()
        self.inner, self.dropout = Linear(4, 4), nn.Dropout(0.5)
        self.gain = weights(1, 4)
        self.register_buffer("shift", features(1))

    def forward(self, x):
        return x + self.dropout(self.inner(x - self.shift)).tanh() * self.gain


class Positions(nn.Module):
    def forward(self, x):
        return x + (nn.positions(x) * st.Tensor([[1.0, 0.1, 0.01, 0.001]])).sin()


class Enclosing(nn.Module):
    """Functions in its container use what lies outside that container, and is registered later."""

    def __init__(self):
        super().__init__()
        self.body = nn.Sequential(lambda x: self.norm(BALL.expmap0(x * self.gain)))
        self.norm, self.gain = nn.PoincareBatchNorm(4), weights(1, 4)

    def forward(self, x):
        return self.body(x)


class Scoring(st.PoincareBall):
    def score(self, x):
        return -self.dist(self.expmap0(x), self.expmap0(-x))


def tied_by_a_function():
    table = nn.Embedding(6, 1)
    return nn.Sequential(table, Linear(4, 1), lambda h: h @ table.weight.T)


def shared_block():
    block = Block()
    return nn.Sequential(block, nn.Residual(block), abs, nn.Residual(nn.Sequential(block)))


def with_trained_edges():
    model = Model(lambda m, x: x @ m.graph.softmax(), edges=weights(ring(4).nnz, 1, 0.1))
    model.graph = ring(4).with_values(model.edges)
    return model


def partly_frozen(m, x):
    with st.no_grad():
        h = m.a(x)
    return m.b(h) + m.a(x).detach()


def decoder():
    block = nn.TransformerBlock(4, 2, causal=True)
    return nn.Packed(nn.Sequential(nn.Embedding(6, 4), Positions(), block, Linear(4, 6)))


def one(rows):
    return (features(rows),)


def tokens(rows):
    return (ids(rows),)


# Each way of writing a model, with its inputs for a number of rows.
MODELS = {
    "class": (Block, one),
    "function": (lambda: nn.Lambda(lambda x: x * x), one),
    "built-in": (lambda: nn.Sequential(Linear(4, 2), nn.Relu()), one),
    "shared block": (shared_block, one),
    "reshape by len": (
        lambda: nn.Lambda(lambda x: x.reshape(2 * len(x), 2).softmax().reshape(len(x), 4)),
        one,
    ),
    "nested classes": (lambda: Model(lambda m, x: m.b.inner(m.b.forward(x)), b=Block()), one),
    "list": (
        lambda: Model(
            lambda m, x: sum(b(x) for b in m.all[1:]), all=nn.ModuleList(Block() for _ in range(3))
        ),
        one,
    ),
    "enclosing members": (Enclosing, one),
    "tied by a function": (tied_by_a_function, tokens),
    "packed": (decoder, tokens),
    "trained edges": (with_trained_edges, one),
    "no_grad": (lambda: Model(partly_frozen, a=Linear(4, 4), b=Linear(4, 4)), one),
    "part with and without gradients": (
        lambda: Model(partly_frozen, a=nn.Sequential(Block(), abs), b=Linear(4, 4)),
        one,
    ),
    "subclass of a manifold": (lambda: Model(lambda m, x: Scoring(-0.5).score(x)), one),
    "points": (
        lambda: Model(
            lambda m, x: BALL.dist_matrix(BALL.expmap0(x), m.p),
            p=nn.Parameter(0.1 * features(3), BALL),
        ),
        one,
    ),
    "unused part": (
        lambda: Model(lambda m, x: m.a(x), a=Linear(4, 2), spare=nn.Sequential(abs, Block())),
        one,
    ),
    "returns a weight": (
        lambda: Model(lambda m, x: (m.w, x, st.Tensor([[2.0]])), w=weights(2, 2)),
        one,
    ),
    "no input": (lambda: Model(lambda m: m.w.exp(), w=weights(2, 2)), lambda rows: ()),
    "two inputs": (
        lambda: Model(
            lambda m, x, i: {"y": m.a(x) + m.e(i), "more": [x.argmax(1), (x > 0,)]},
            a=Linear(4, 3),
            e=nn.Embedding(6, 3),
        ),
        lambda rows: (features(rows), st.IndexTensor(ids(rows, 1)[:, 0])),
    ),
    "mask": (
        lambda: Model(lambda m, x, keep: st.where(keep, m.a(x), 0), a=Linear(4, 4)),
        lambda rows: (features(rows), features(rows) > 0),
    ),
    "graphs in a list": (
        lambda: Model(
            lambda m, x, g: m.b(m.a(x, g[0]), adjacency=g[1]),
            a=nn.GraphConv(4, 3),
            b=nn.HyperbolicGraphConv(3, 2, nn.LearnableBall(), euclidean_input=True),
        ),
        lambda rows: (features(rows), [ring(rows), ring(rows).T]),
    ),
    "dense graph": (
        lambda: Model(lambda m, x, g: (g + st.Tensor.eye(g.rows)) @ m.a(x), a=Linear(4, 2)),
        lambda rows: (features(rows), ring(rows).to_dense()),
    ),
    "attention": (
        lambda: Model(
            lambda m, x, y: m.a(x, y, y, lengths=x.rows)[0] + m.a(x, lengths=1) + m.a(x, 1),
            a=nn.MultiheadAttention(4, 2),
        ),
        lambda rows: (features(rows), features(rows + 2)),
    ),
    "attention with axes": (
        lambda: Model(
            lambda m, x, y: m.a(x, y, y)[0] + m.a(x),
            a=nn.MultiheadAttention(4, 2, batch_first=True),
        ),
        lambda rows: (st.randn(rows, rows + 1, 4, seed=0), st.randn(rows, rows + 2, 4, seed=1)),
    ),
    "members with axes": (
        lambda: Model(
            lambda m, x: st.cat([m.first.expand(x.shape[0], -1, -1), x], 1) * m.w,
            first=nn.Parameter(st.randn(1, 1, 4)),
            w=nn.Parameter(st.randn(4)),
        ),
        lambda rows: (st.randn(rows, rows + 1, 4, seed=0),),
    ),
    "recurrent": (
        lambda: Model(
            lambda m, x: m.lstm(m.gru(m.conv(x))[0]),
            conv=nn.Conv1d(4, 3, 2),
            gru=nn.GRU(3, 2, batch_first=True, bidirectional=True),
            lstm=nn.LSTM(4, 3, 2, batch_first=True),
        ),
        lambda rows: (st.randn(rows, rows + 1, 4, seed=0),),
    ),
    "U-Net": (
        lambda: Model(
            lambda m, x: m.head(st.cat([x, m.up(m.down(x)), m.resize(m.down(x))], -1)),
            down=nn.Sequential(nn.Conv2d(2, 3, 3, padding=1), nn.BatchNorm(3), nn.MaxPool2d(2)),
            up=nn.ConvTranspose2d(3, 2, 2, 2),
            resize=nn.Upsample(scale_factor=2, mode="bilinear"),
            head=nn.Conv2d(7, 2, 1),
        ),
        lambda rows: (st.randn(rows, 2 * rows, 2 * rows + 2, 2, seed=0),),
    ),
}


@pytest.fixture(params=MODELS)
def case(request, tmp_path):
    """A model, the model that its file opens as, and other inputs than the example."""
    st.manual_seed(0)
    make, inputs = MODELS[request.param]
    model = make()
    return model, shipped(model, tmp_path / "model", inputs(3)), inputs


def structure(result):
    if isinstance(result, dict):
        return {key: structure(item) for key, item in result.items()}
    return type(result)(map(structure, result)) if isinstance(result, list | tuple) else None


def values(result):
    """A Parameter comes back as a Tensor."""
    return [x[1:] for x in bits(result)]


def test_the_opened_model_has_the_same_outputs_and_names(case, tmp_path):
    model, opened, inputs = case
    assert all(module.training for module in model.modules())
    assert not any(module.training for module in opened.modules())
    for rows in 1, 3, 11:
        expected, found = model.eval()(*inputs(rows)), opened(*inputs(rows))
        assert values(found) == values(expected) and structure(found) == structure(expected)

    assert list(opened.state_dict()) == list(model.state_dict())
    assert set(st.load_safetensors(tmp_path / "model")) == {
        key for key in model.state_dict() if not key.endswith("::curvature")
    }
    assert [p.manifold for p in opened.parameters()] == [p.manifold for p in model.parameters()]
    del expected, found  # their graphs hold the weights
    model.load(tmp_path / "model")
    opened.load(tmp_path / "model")


def test_the_opened_model_trains_like_the_model(case):
    model, opened, inputs = case
    for each in (model, opened) if model.parameters() else ():
        st.manual_seed(1)
        optimizer = st.optim.SGD(each.train().parameters(), lr=0.01)
        for _ in range(3):
            optimizer.zero_grad()
            (flat(each(*inputs(5)))[0] ** 2).mean().backward()
            optimizer.step()
    assert bits(opened.state_dict()) == bits(model.state_dict())


@pytest.mark.parametrize("twin", [copy.deepcopy, lambda x: pickle.loads(pickle.dumps(x)), None])
def test_the_opened_model_is_saved_and_copied(case, twin, tmp_path):
    _, opened, inputs = case
    opened.save(tmp_path / "again")
    assert (tmp_path / "again").read_bytes() == (tmp_path / "model").read_bytes()

    other = twin(opened) if twin else nn.open(tmp_path / "again")
    before = values(opened(*inputs(4)))
    assert values(other(*inputs(4))) == before and repr(other) == repr(opened)
    other.load_state_dict(
        {k: 0.5 * x for k, x in other.state_dict().items() if "::curvature" not in k}
    )
    assert values(opened(*inputs(4))) == before
    opened.load_state_dict(other.state_dict())
    assert values(opened(*inputs(4))) == values(other(*inputs(4)))


def test_a_recorded_model_is_fitted_and_wrapped_again(tmp_path):
    x = features(64)
    opened = shipped(Block(), tmp_path / "model", x.numpy()[:2])
    trainer = st.ModuleTrainer(optimizer=st.optim.Adam(opened.parameters(), lr=0.05))
    batches, loss = [(x, 1.5 * x)], nn.MeanSquaredError()
    before = loss(opened(x), 1.5 * x).item()
    trainer.fit(opened, loss, batches, 30, progress=False)
    assert loss(opened.eval()(x), 1.5 * x).item() < 0.8 * before

    trainer.checkpoint(tmp_path / "run")
    assert bits(nn.open(tmp_path / "run")(x)) == bits(opened(x))
    outer = Model(lambda m, x: 2 * m.inner(x), inner=opened)
    assert bits(shipped(outer, tmp_path / "outer", x)(x)) == bits(2 * opened(x))


def test_the_cache_of_a_recorded_decoder_gives_the_outputs_of_the_whole_text(tmp_path):
    model, text = Model(lambda m, x: 2 * m.decoder(x), decoder=decoder()), ids(1, 6)
    opened, cache = shipped(model, tmp_path / "model", ids(2, 3)), nn.KVCache()
    steps = [opened(text[:, :4], cache=cache), opened(text[:, 4:], cache=cache)]
    assert st.Tensor.cat_rows(steps).allclose(model.eval()(text), atol=1e-5)


def test_a_forward_that_takes_the_cache_is_not_replayed_with_one(tmp_path):
    class Counting(nn.Module):
        def forward(self, x, cache=None):
            return x + (sum(cache.lengths) if cache else 0)

    opened = shipped(Counting(), tmp_path / "model", features(2))
    assert bits(opened(features(3))) == bits(features(3))
    with pytest.raises(st.Unsupported, match="parameter `cache`"):
        opened(features(3), cache=nn.KVCache())


def test_a_function_in_a_container_follows_a_buffer_of_the_enclosing_module(tmp_path):
    model = Model(lambda m, x: m.body(x), body=nn.Sequential(lambda x: x - model.shift))
    model.register_buffer("shift", features(1))
    opened = shipped(model, tmp_path / "model", features(2))
    opened.load_state_dict({"shift": [[1, 2, 3, 4]]})
    assert opened([[1, 1, 1, 1]]).tolist() == [[0, -1, -2, -3]]


def test_the_program_follows_a_replaced_layer(tmp_path):
    model = Model(lambda m, x: m.all[0](x), all=nn.ModuleList([nn.Relu()]))
    opened = shipped(model, tmp_path / "model", features(2))
    opened.children()[0][0] = nn.Tanh()
    assert bits(opened(features(3))) == bits(features(3).tanh())


def write_in_place(m, x):
    h = m.a(x)
    h[:, :1] = 0.0
    return h


def catch_the_error(m, x):
    try:
        return x * x.max().item()
    except Exception:
        return x


def count_calls(m, x):
    m.calls = getattr(m, "calls", 0) + 1
    return x * m.calls


def replace_a_buffer(m, x):
    m.mean = x.mean(axis=0)
    return x - m.mean


def in_a_thread(m, x):
    found = []
    thread = threading.Thread(target=lambda: found.append(x.exp()))
    thread.start()
    thread.join()
    return x + found[0]


class Cube(st.autograd.Function):
    @staticmethod
    def forward(ctx, x):
        return x**3


# A function, the source of the line that is named, and what the error says.
REFUSED = [
    (lambda m, x: m.a(x) if x.sum().item() > 0 else x, "x.sum().item()", "values.*st.where"),
    (lambda m, x: m.a(x) if x.max() > 1e9 else x, "x.max() > 1e9", "values.*st.where"),
    (lambda m, x: x * x.argmax(1)[0], "x.argmax(1)[0]", "values.*Take a slice"),
    (lambda m, x: x * float(m.a.bias.sum()), "float(m.a.bias", "values"),
    (lambda m, x: x[:, : x.argmax()], "x.argmax()", "values"),
    (lambda m, x: x.clamp(x.mean()), "x.clamp", "only a constant"),
    (lambda m, x: x / x[x > -9].size(0), "x[x > -9]", "what a mask has selected"),
    (lambda m, x: st.Tensor.cat_rows([m.a(row) for row in x]), "for row in x", "loops over"),
    (lambda m, x: sum(x[i] for i in range(x.rows)), "range(x.rows)", "number of rows.*loop"),
    (lambda m, x: sum(x[i] for i in range(len(x))), "range(len(x))", "loop over the rows"),
    (
        lambda m, x: sum(x[i : i + 99] for i in range(0, x.shape[0], 99)),
        "range(0, ",
        "number of rows",
    ),
    (lambda m, x: sum(x[i : i + 99] for i in range(0, len(x), 99)), "len(x), 99", "number of rows"),
    (lambda m, x: st.Tensor(np.tanh(x)), "np.tanh(x)", "NumPy"),
    (lambda m, x: st.Tensor(x.numpy() + 1), "x.numpy()", "NumPy"),
    (lambda m, x: x if np.asarray(x).max() < 1e9 else -x, "np.asarray(x)", "NumPy"),
    (lambda m, x: x * np.sum(x), "np.sum(x)", "NumPy"),
    (lambda m, x: x if memoryview(x.argmax())[0, 0] < 99 else -x, "memoryview", "NumPy"),
    (lambda m, x: x / np.sqrt(x.rows), "sqrt(x.rows)", r"number of rows.*x.shape\[0] \*\* 0.5"),
    (lambda m, x: x / len(x), "x / len(x)", r"Write x.shape\[0]"),
    (lambda m, x: x if x.rows < 5 else -x, "x.rows < 5", "another outcome.*other_example"),
    (lambda m, x: x if len(x) < 1000 else -x, "len(x) < 1000", "number of rows"),
    (lambda m, x: x + st.Tensor.randn(1, 4), "randn(1, 4)", "random"),
    (lambda m, x: Linear(4, 4)(x), "Linear(4, 4)(x)", "no part of the model"),
    (lambda m, x: Cube.apply(x), "Cube.apply", "autograd.Function"),
    (lambda m, x: m.ball.frozen().expmap0(x), "frozen()", "values"),
    (lambda m, x: nn.MeanSquaredError()(x, x), "MeanSquaredError", "calls Loss.__call__"),
    (lambda m, x: nn.Sequential(m.a)(x), "nn.Sequential(m.a)", "no part of the model"),
    (lambda m, x: None, "end of Model", "returns a NoneType"),
    (write_in_place, "h[:, :1] = 0.0", "in place"),
    (lambda m, x: x.mul_(2), "x.mul_(2)", "in place"),
    (lambda m, x: ((h := x * 1)[5:].mul_(0), h)[1], "[5:].mul_(0)", "in place"),
    (catch_the_error, "x.max().item()", "values"),
    (count_calls, "x * m.calls", "state"),
    (replace_a_buffer, "m.mean = ", "replaces a parameter or a buffer"),
    (in_a_thread, "x + found[0]", "constant that differs"),
]


@pytest.mark.parametrize(("function", "line", "said"), REFUSED, ids=[c[1] for c in REFUSED])
@pytest.mark.parametrize("wrap", [lambda model: model, lambda model: nn.Sequential([model])])
def test_what_cannot_be_recorded_is_refused_at_its_line(function, line, said, wrap, tmp_path):
    model = Model(function, a=Linear(4, 4), ball=nn.LearnableBall())
    model.register_buffer("mean", st.Tensor(1, 4))
    before = bits(model.state_dict())
    (path := tmp_path / "model").write_text("the former file")
    # The message quotes the row of the table, so `said` must come after that.
    with pytest.raises(st.Unsupported, match=rf"^\[save\] forward cannot be .*: it .*{said}") as e:
        wrap(model).save(path, example=features(3))
    assert line in str(e.value)
    assert path.read_text() == "the former file" and list(tmp_path.iterdir()) == [path]
    assert model.training and bits(model.state_dict()) == before


def test_a_tensor_cannot_pass_by_a_container(tmp_path):
    def forward(m, x):
        m.kept = x
        return m.body(x)

    model = Model(forward)
    model.body = nn.Sequential(lambda h: h + model.kept)
    with pytest.raises(st.Unsupported, match=r"h \+ model.kept.*shares a tensor"):
        model.save(tmp_path / "model", example=features(2))


def test_a_recording_is_compared_with_the_model(tmp_path):
    model = Model(lambda m, x: x if st.is_grad_enabled() else -x)
    with pytest.raises(st.Unsupported, match="other outputs than the model"):
        model.save(tmp_path / "model", example=features(2))
    assert not list(tmp_path.iterdir())


@pytest.mark.parametrize(
    ("function", "said"),
    [
        (lambda m, x: m.a(x / 255 if isinstance(x, np.ndarray) else x), "example's arrays"),
    ],
)
def test_a_forward_that_treats_arrays_otherwise_is_refused(function, said, tmp_path):
    with pytest.raises(st.Unsupported, match=said):
        Model(function, a=Linear(4, 4)).save(tmp_path / "model", example=features(4).numpy())
    assert not list(tmp_path.iterdir())


def test_a_comparison_is_recorded_but_a_branch_on_it_is_refused(tmp_path):
    model, x = Model(lambda m, x: m.a(x) * (x != 0), a=Linear(4, 4)), features(9).relu()
    opened = shipped(model, tmp_path / "model", features(4).relu().numpy())
    assert bits(opened(x)) == bits(model(x))
    with pytest.raises(st.Unsupported, match=r"x.sum\(\) == 0.*reads a tensor's values"):
        Model(lambda m, x: -x if x.sum() == 0 else x).save(tmp_path / "model", example=x)


def scale_in_place(m, x):
    x = x + 1
    x /= 3
    return m.a(x), x.sum(axis=1)


@pytest.mark.parametrize("function", [scale_in_place, lambda m, x: (m.a(x.relu()),)])
def test_arrays_may_be_more_precise_or_unfit_for_forward(function, tmp_path):
    model, x = Model(function, a=Linear(4, 4)), np.random.default_rng(0).normal(size=(5, 4))
    before = x.copy()
    opened = shipped(model, tmp_path / "model", x)
    assert np.array_equal(x, before) and bits(opened(x)) == bits(model(st.Tensor(x)))


class Noisy(nn.Module):
    noise = 0.5

    def train(self, mode=True):
        self.noise = 0.5 if mode else 0.0
        return super().train(mode)

    def forward(self, x):
        return x + self.noise


@pytest.mark.parametrize("mode", [True, False])
@pytest.mark.parametrize("is_root", [True, False])
def test_an_overridden_train_is_undone(mode, is_root, tmp_path):
    noisy = Noisy()
    model = noisy if is_root else nn.Sequential([noisy])
    noisy.train(mode)
    with pytest.warns(st.ModelWarning, match="Noisy overrides `train`.*evaluation mode"):
        assert shipped(model, tmp_path / "model", features(2))([[1.0]]).item() == 1
    assert (noisy.training, noisy.noise) == (mode, 0.5 * mode)


def test_an_overridden_eval_is_called(tmp_path):
    class Doubling(Noisy):
        def eval(self):
            super().eval()
            self.noise = 2.0
            return self

    model = Doubling()
    with pytest.warns(st.ModelWarning, match="Doubling overrides"):
        assert shipped(model, tmp_path / "model", features(2))([[1.0]]).item() == 3
    assert (model.training, model.noise) == (True, 0.5)


def test_train_and_eval_that_are_overridden_for_another_purpose_are_not_called(tmp_path):
    class Fitting(Block):
        def train(self, batches):
            pytest.fail("it trains")

        def eval(self, batches):
            pytest.fail("it scores")

    model = Fitting()
    assert not shipped(model, tmp_path / "model", features(2)).training
    assert all(module.training for module in model.modules())


@pytest.mark.parametrize(
    "function",
    [
        lambda m, x: x if st.is_grad_enabled() else x.clamp(-50, 50),
        lambda m, x: x.clamp(-50, 60 if st.is_grad_enabled() else 50),
        lambda m, x: h if (h := m.a(x)).requires_grad else h.clamp(-50, 50),
        lambda m, x: x if x.requires_grad else x.clamp(-50, 50),
        lambda m, x: (x.clamp(-50, 50), x)[st.is_grad_enabled()],
    ],
)
@pytest.mark.parametrize("wrap", [lambda model: model, lambda model: nn.Sequential([model])])
def test_a_branch_on_gradients_is_refused(function, wrap, tmp_path):
    x, y = features(3), features(5)
    x.requires_grad_()
    y.requires_grad_()
    with pytest.raises(st.Unsupported, match="other calls without gradients"):
        wrap(Model(function, a=Linear(4, 4))).save(tmp_path / "model", example=x, other_example=y)
    assert not list(tmp_path.iterdir())


def test_a_branch_on_the_mode_gets_a_warning(tmp_path):
    model = Model(lambda m, x: x + st.Tensor.randn(1, 4) if m.training else x)
    with pytest.warns(RuntimeWarning, match="m.training else x.*reads `training`") as caught:
        opened = shipped(model, tmp_path / "model", features(2))
    assert len(caught) == 1 and bits(opened(features(3))) == bits(features(3))


def test_a_second_example_is_asked_for_if_none_can_be_derived(tmp_path):
    model = Model(lambda m, x, w: (x @ w).reshape(len(x), -1))
    example, path = (features(3), features(4, 2)), tmp_path / "model"
    with pytest.raises(st.InvalidArgument, match="Pass other_example"):
        model.save(path, example=example)
    opened = shipped(model, path, example, other_example=(features(5), features(4, 2)))
    assert bits(opened(features(9), example[1])) == bits(features(9) @ example[1])

    # The program holds for the sizes that `len` may have read.
    with pytest.raises(st.InvalidArgument, match=r"input 1: got shape \(4, 6\), expected \(4, 2\)"):
        opened(features(9), features(4, 6))


@pytest.mark.parametrize("count", [len, lambda x: x.rows, lambda x: x.shape[0]])
def test_a_reshape_follows_the_input_whose_rows_it_names(count, tmp_path):
    """The example has two candidates for each query, and the later call has five."""
    model = Model(lambda m, queries, scores: scores.reshape(count(queries), -1).softmax())
    opened = shipped(model, tmp_path / "model", (features(3), features(6, 1)))
    inputs = features(2), features(10, 1)
    assert bits(opened(*inputs)) == bits(model(*inputs))


@pytest.mark.parametrize("rows", [3, 6])
def test_lengths_that_cannot_be_told_apart_are_refused(rows, tmp_path):
    model = Model(lambda m, a, b: b.reshape(len(a), len(b) // len(a)))
    with pytest.raises(st.Unsupported, match=r"len\(b\) // len\(a\)"):
        model.save(tmp_path / "model", example=(features(3), features(rows, 1)))


def test_wrong_examples_and_inputs_are_named(tmp_path):
    model, path, x = Model(lambda m, a, b: (a - b, b)), tmp_path / "model", features(2)
    with pytest.raises(TypeError, match=r"^\[save\] example: .*got bool.*a default"):
        model.save(path, example=(x, True))
    with pytest.raises(st.InvalidArgument, match="other_example: got"):
        model.save(path, example=(x, x), other_example=x)
    with pytest.raises(st.InvalidArgument, match="give example too"):
        model.save(path, other_example=x)
    with pytest.raises(st.InvalidArgument, match="shape"):
        model.save(path, example=(x, features(2, 3)))
    model.save(path)
    with pytest.raises(st.Unsupported, match=r"save\(path, example=x\)"):
        nn.open(path)

    opened = shipped(model, path, (x, x))
    assert opened([[3.0]], np.ones((1, 1)))[0].item() == 2
    with pytest.raises(st.InvalidArgument, match="inputs: got 1, expected 2"):
        opened(x)
    with pytest.raises(st.InvalidArgument, match="input 1: got a SparseMatrix, expected a Tensor"):
        opened(x, ring(2))
    with pytest.raises(st.Unsupported, match="2 inputs and 2 outputs"):
        st.predict(opened, x)

    outer = shipped(Model(lambda m, x: m.b(x), b=Block()), path, x)
    with pytest.raises(st.Unsupported, match="only as a part of the enclosing"):
        outer.children()[0](x)


def test_other_threads_work_during_a_recording(tmp_path):
    """Another thread reads the model's own tensors, and records a model itself."""
    found, classes = [], dict(vars(st.Tensor))

    def work():
        found.append(model.a.weight.sum().item())
        found.append(shipped(nn.Lambda(abs), tmp_path / "other", features(2))([[-2.0]]).item())

    def forward(m, x):
        assert dict(vars(st.Tensor)) == classes
        thread = threading.Thread(target=work)
        thread.start()
        thread.join()
        return m.a(x)

    model = Model(forward, a=Linear(4, 2))
    opened = shipped(model, tmp_path / "model", features(2))
    assert set(found) == {model.a.weight.sum().item(), 2.0}
    assert bits(opened(features(3))) == bits(model.a(features(3)))


def test_a_recorded_model_runs_on_the_default_device(wgpu, tmp_path):
    model = Model(lambda m, x: m.a(x * m.fixed + 1), a=Linear(4, 2), fixed=features(1))
    model.save(tmp_path / "model", example=features(2))
    with st.SpiralSession(device=wgpu):
        opened, x = nn.open(tmp_path / "model"), features(3)
    assert opened(x).device == x.device != "cpu"
    assert opened(x).to("cpu").allclose(model(x.to("cpu")), atol=1e-5)


def test_load_compares_recordings_and_the_layers_in_them(tmp_path):
    def model(factor, activation):
        return Model(lambda m, x: m.f(x * m.w) * factor, w=weights(1, 4), f=activation())

    opened = shipped(model(2, nn.Relu), path := tmp_path / "model", features(2))
    with pytest.raises(st.InvalidArgument, match="Tanh 'f' was saved as Relu"):
        model(2, nn.Tanh).load(path)
    model(3, nn.Relu).save(path, example=features(2))
    with pytest.raises(st.InvalidArgument, match="saved with another forward"):
        opened.load(path)


def rewritten(path, change):
    metadata = st.load_safetensors_header(path).metadata
    description = json.loads(metadata["layers"])
    change(description["layers"])
    st.save_safetensors(
        st.load_safetensors(path), path, metadata | {"layers": json.dumps(description)}
    )
    return path


def in_program(*keys, value):
    def change(layers):
        part = layers[-1]["settings"]["program"]
        for key in keys[:-1]:
            part = part[key]
        part[keys[-1]] = value

    return change


@pytest.mark.parametrize(
    ("damage", "said"),
    [
        (in_program("version", value=4), "needs a later release"),
        (in_program("hook", value="os.system"), "unexpected 'hook'"),
        (in_program("steps", 0, 0, value="eval"), "operation 'eval'"),
        (in_program("steps", 1, value=["mul", {"value": 0}]), "'mul' with 1 arguments"),
        (in_program("steps", 1, 1, value={"value": 2}), "no earlier step"),
        (in_program("steps", 1, 1, value={"value": -1}), "-1"),
        (in_program("steps", 1, 1, value="text"), "another type of 'input'"),
        (in_program("steps", 1, 2, value={"constant": 9}), "not stored"),
        (in_program("steps", 0, 1, value={"member": ["b"]}), "does not have"),
        (in_program("steps", 0, 1, value={"member": []}), "does not have"),
        (in_program("steps", 0, 1, value={"member": ["w"]}), "another type of 'layer'"),
        (
            in_program(
                "steps",
                0,
                1,
                value={
                    "layer": {
                        "class": "SinusoidalPositions",
                        "settings": {"max_len": 2**38, "dim": 2},
                    }
                },
            ),
            "layer with weights",
        ),
        (in_program("constants", 0, "shape", value=[2**30, 2**30]), "1073741824"),
        (in_program("constants", 0, "shape", value=[2**15, 2**15]), "do not fit its shape"),
        (in_program("constants", 0, "shape", value=[1] * 7), "too many axes"),
        (in_program("inputs", 0, "sizes", value=[None] * 7), "too many axes"),
        (
            in_program(
                "constants",
                0,
                value={
                    "type": "sparse",
                    "shape": [2**30, 1],
                    "offsets": "",
                    "columns": "",
                    "data": "",
                },
            ),
            "do not fit",
        ),
        (in_program("output", value={"value": 9}), "no earlier step"),
        (in_program("output", value={"constant": 0}), "no value"),
        (in_program("arguments", value={}), "in no argument"),
        (in_program("arguments", "y", value={"value": 0}), "another order"),
        (in_program("steps", 1, 1, value={"size": {"value": 0}}), "no step computes"),
        (in_program("steps", 1, 1, value={"slice": [0.5, None, None]}), "malformed slice"),
        (in_program("inputs", 0, "type", value="file"), "unknown type"),
        (
            lambda layers: layers[-1]["settings"]["members"][1].update(shape=[2**20, 2**19]),
            "1048576",
        ),
        (lambda layers: layers[-1]["settings"]["members"].append("a"), "other parts"),
    ],
)
def test_a_damaged_or_absurd_program_is_refused(damage, said, tmp_path):
    model = Model(lambda m, x: m.a(x) * 2 * m.w, a=Linear(4, 4), w=weights(1, 4))
    model.save(path := tmp_path / "model", example=features(2))
    with pytest.raises(st.FormatError, match=rf"^\[open\] .*{said}"):
        nn.open(rewritten(path, damage))


def test_a_program_whose_work_doubles_at_each_level_is_refused(tmp_path):
    def doubling(layers):
        call = ["call", {"member": ["a"]}, [{"value": 0}], None, None]
        program = layers[-1]["settings"]["program"] | {
            "steps": [call, call],
            "output": {"value": 1},
        }
        settings = {"name": "Twice", "members": ["a"], "program": program}
        for below in range(60):
            layers.append(
                {"custom": "RecordedModule", "settings": settings, "parts": [["a", below]]}
            )

    nn.Lambda(abs).save(path := tmp_path / "model", example=features(2))
    with pytest.raises(st.FormatError, match="more than 1000000 operations"):
        nn.open(rewritten(path, doubling))


ONE_ARGUMENT = "expmap0 logmap0 project conformal_factor dist_matrix gyromidpoint frechet_mean"
MAPS = {
    lambda: nn.Euclidean(): "expmap0 logmap0",
    lambda: st.PoincareBall(-0.3, 0.9): f"{ONE_ARGUMENT} to_lorentz",
    lambda: st.Lorentz(-0.3): f"{ONE_ARGUMENT} lift drop from_poincare to_poincare",
    lambda: nn.LearnableBall(-0.3): f"{ONE_ARGUMENT} to_lorentz to_unit from_unit",
    lambda: nn.LearnableLorentz(-0.3): f"{ONE_ARGUMENT} lift drop to_poincare to_unit from_unit",
}


@pytest.mark.parametrize(("make", "method"), [(m, n) for m in MAPS for n in MAPS[m].split()])
def test_a_method_of_a_manifold_is_a_layer_that_needs_no_example(make, method, tmp_path):
    manifold, path = make(), tmp_path / "model"
    x = 0.2 * features(5)
    if "Lorentz" in type(manifold).__name__ and method not in ("lift", "from_poincare"):
        x = manifold.lift(x) if method == "expmap0" else manifold.expmap0(manifold.lift(x))
    function = getattr(manifold, method)
    expected = function(x, keepdim=True) if method == "conformal_factor" else function(x)
    for model in nn.Sequential(function), nn.Sequential(nn.ManifoldMap(manifold, method)):
        model.save(path)
        for other in nn.open(path), copy.deepcopy(nn.open(path)):
            assert other[0].method == method and repr(other[0].manifold) == repr(manifold)
            assert bits(other(x)) == bits(expected)
            assert list(other.state_dict()) == list(model.state_dict())
        model.load(path)


def test_a_learnable_manifold_stays_shared_and_other_methods_are_refused(tmp_path):
    ball = nn.LearnableBall(-0.5)
    nn.Sequential(Linear(2, 4), ball, ball.to_unit, nn.PoincareMLR(4, 2)).save(tmp_path / "model")
    opened = nn.open(tmp_path / "model")
    assert opened[2].manifold is opened[1]
    for manifold, method in (BALL, "lift"), (BALL, "to_unit"), (LORENTZ, "dist"), (ball, "radius"):
        with pytest.raises(st.InvalidArgument, match=f"method: got '{method}'"):
            nn.ManifoldMap(manifold, method)
