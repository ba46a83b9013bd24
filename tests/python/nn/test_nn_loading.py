"""Modules keep buffers and texts, load parts of files, and refuse what would stay untrained."""

import re

import pytest

import spiraltorch as st
from spiraltorch import nn, optim


class Scaled(nn.Module):
    """A layer behind a scale that is learnt from the data, not by gradients."""

    def __init__(self, scale=(1.0, 1.0)):
        super().__init__()
        self.register_buffer("scale", st.Tensor(1, 2, list(scale)))
        self.layer = nn.Linear(2, 3)
        self.plain = st.Tensor.ones(1, 1)

    def forward(self, x):
        return self.layer(x * self.scale)


def test_buffers_and_texts_are_saved_with_the_module(tmp_path):
    net = nn.Sequential([Scaled((2.0, 0.5)), nn.Relu()])
    net.set_metadata("classes", '["cat", "dög"]')
    net[0].set_metadata("units", "cm")
    net.save(tmp_path / "net")
    other = nn.Sequential([Scaled(), nn.Relu()])
    held = other[0].scale
    report = other.load(tmp_path / "net")
    assert report.missing == report.unexpected == []
    assert held.tolist() == other[0].scale.tolist() == [[2.0, 0.5]]
    assert other.metadata() == {"classes": '["cat", "dög"]'}
    assert other[0].metadata() == {"units": "cm"}
    x = st.Tensor.randn(4, 2, seed=1)
    assert other(x).tolist() == net(x).tolist()
    assert [name for name, _ in net.named_buffers()] == ["0.scale"]
    assert list(net.state_dict()) == ["layer.linear::weight", "layer.linear::bias", "0.scale"]
    assert len(net.parameters()) == 2
    other.set_metadata("classes", "")
    assert other.metadata() == {}


def test_a_buffer_is_an_attribute_that_follows_assignments():
    net = Scaled()
    net.scale = st.Tensor(1, 2, [3.0, 4.0])
    assert net.named_buffers()[0][1].tolist() == [[3.0, 4.0]]
    net.scale = None
    assert net.named_buffers() == [] and net.scale is None
    with pytest.raises(ValueError, match="'layer', a parameter's or module's"):
        net.register_buffer("layer", st.Tensor(1, 1))
    assert isinstance(net.layer, nn.Linear)
    with pytest.raises(NotImplementedError, match="tracked"):
        net.register_buffer("scale", st.Tensor(1, 1).requires_grad_())


def test_states_from_before_a_module_had_buffers_leave_them():
    net = Scaled((2.0, 2.0))
    old = {name: p.detach() for name, p in Scaled().named_parameters()}
    assert net.load_state_dict(old).missing == ["scale"]
    assert net.scale.tolist() == [[2.0, 2.0]]


def two_layers():
    return nn.Sequential([nn.Linear(4, 8), nn.Relu(), nn.Linear(8, 3, name="head")])


def test_loading_without_strict_tells_what_was_left_out(tmp_path):
    path = tmp_path / "net"
    two_layers().save(path)
    net = nn.Sequential([nn.Linear(4, 8), nn.Linear(8, 3, name="tail")])
    report = net.load(path, strict=False)
    assert report.missing == ["tail::weight", "tail::bias"]
    assert report.unexpected == ["head::bias", "head::weight"]
    assert repr(report).startswith("LoadReport(missing=['tail::weight'")


def test_loading_nothing_is_an_error_that_says_why(tmp_path):
    path = tmp_path / "net"
    two_layers().save(path)
    deeper = nn.Sequential([nn.Linear(4, 8, "body"), nn.Linear(8, 3, name="tail")])
    before = deeper[0].weight.tolist()
    with pytest.raises(ValueError, match="none is the module's"):
        deeper.load(path, strict=False)
    with pytest.raises(ValueError, match="none is the module's"):
        nn.Linear(2, 2).load_state_dict({}, strict=False)
    assert deeper[0].weight.tolist() == before


def load_from(saved, model, way, path):
    if way == "state":
        return model.load_state_dict(saved.state_dict(), strict=False)
    saved.save(path)
    return model.load(path, strict=False)


@pytest.mark.parametrize("way", ["file", "state"])
@pytest.mark.parametrize("heads", [(nn.Linear, nn.HyperbolicHead), (nn.HyperbolicHead, nn.Linear)])
def test_a_body_loads_below_another_kind_of_head(way, heads, tmp_path):
    saved, model = (
        nn.Sequential(nn.Embedding(5, 4), nn.Linear(4, 8), nn.ReLU(), head(8, 3)) for head in heads
    )
    saved.set_metadata("classes", '["a", "b", "c"]')
    report = load_from(saved, model, way, tmp_path / "net")
    assert model[:3]([0, 4]).tolist() == saved[:3]([0, 4]).tolist()
    assert len(report.missing) == 2 and model.metadata() == {}


def trained_body():
    body = nn.Sequential(*[x for _ in range(2) for x in (nn.Linear(4, 4), nn.BatchNorm(4))])
    body(st.randn(16, 4) + 3)
    return body.eval()


@pytest.mark.parametrize("way", ["file", "state"])
def test_a_nested_body_gets_its_running_statistics(way, tmp_path):
    saved, x = trained_body(), st.randn(3, 4)
    model = nn.Sequential(trained_body(), nn.HyperbolicHead(4, 2))
    assert load_from(saved, model, way, tmp_path / "net").unexpected == []
    assert model[0](x).tolist() == saved(x).tolist()


def test_a_bodys_weights_do_not_go_to_a_new_heads_layer_of_their_name(tmp_path):
    saved = nn.Sequential(nn.Sequential(nn.Linear(4, 4), nn.ReLU()), nn.Linear(4, 2))
    head = nn.Sequential(nn.Linear(4, 4), nn.ReLU(), nn.Linear(4, 3))
    model, before = nn.Sequential(nn.Sequential(nn.Linear(4, 4)), head), head[0].weight.tolist()
    load_from(saved, model, "file", tmp_path / "net")
    assert model[0][0].weight.tolist() == saved[0][0].weight.tolist()
    assert head[0].weight.tolist() == before


def test_a_file_loads_into_a_model_with_further_dropouts(tmp_path):
    saved, x = trained_body(), st.randn(3, 4)
    saved.save(tmp_path / "net")
    model = nn.Sequential([x for layer in trained_body() for x in (layer, nn.Dropout(0.5))])
    model.load(tmp_path / "net")
    assert model.eval()(x).tolist() == saved(x).tolist()


def test_a_name_that_fits_two_positions_needs_the_files_description(tmp_path):
    saved = nn.Sequential(nn.ReLU(), nn.Linear(4, 4))
    model = nn.Sequential(nn.Linear(4, 4), nn.Linear(4, 4))
    with pytest.raises(st.InvalidArgument, match=r"ambiguous.*'0\.linear', '1\.linear'"):
        load_from(saved, model, "state", None)
    report = load_from(saved, model, "file", tmp_path / "net")
    assert report.missing == ["0.linear::weight", "0.linear::bias"]
    assert model[1].weight.tolist() == saved[1].weight.tolist()


def as_arrays(model):
    return {name: value.numpy().copy() for name, value in model.state_dict().items()}


@pytest.mark.parametrize(
    "make",
    [
        lambda c: nn.PoincareEmbedding(2, 2, curvature=c),
        lambda c: nn.Sequential(nn.HyperbolicHead(2, 2, curvature=c)),
        lambda c: nn.LorentzLinear(2, 2, curvature=c),
        lambda c: nn.HyperbolicGraphConv(2, 2, st.PoincareBall(), output_ball=st.PoincareBall(c)),
    ],
)
def test_a_state_of_another_curvature_is_refused_unless_it_lacks_the_key(make):
    state, model = as_arrays(make(-0.25)), make(-1.0)
    with pytest.raises(st.InvalidArgument, match=r"curvature': got -0.25, expected -1"):
        model.load_state_dict(state)
    model.load_state_dict({name: x for name, x in state.items() if "curvature" not in name})
    assert model.parameters()[0].tolist() == next(iter(state.values())).tolist()


def test_a_state_keeps_that_labels_are_independent():
    x, model, other = st.randn(20, 3), nn.Sequential(nn.Linear(3, 3)), nn.Linear(3, 3)
    batches = st.dataset.from_tensors(x, st.where(x > 0, 1, 0)).batched(10)
    st.ModuleTrainer().fit(model, nn.BinaryCrossEntropy(), batches, 1, progress=False)
    other.load_state_dict(as_arrays(model))
    assert st.predict(other, x).probabilities.allclose(model(x).sigmoid().detach())


@pytest.mark.parametrize(("norm", "said"), [(3.0, "outside the ball"), (0.999999, "rim=0.999999")])
def test_points_that_loading_would_move_are_neither_loaded_nor_saved(norm, said, tmp_path):
    table = nn.PoincareEmbedding(1, 2)
    before = table.weight.tolist()
    table.save(tmp_path / "table")
    with pytest.raises(st.InvalidArgument, match=said):
        table.load_state_dict({"poincare_embedding::weight": [[norm, 0]]})

    table.weight.data.copy_(st.Tensor([[norm, 0]]))
    with pytest.raises(st.InvalidArgument, match=said):
        table.save(tmp_path / "table")
    assert nn.open(tmp_path / "table").weight.tolist() == before


@pytest.mark.parametrize("writer", ["save", "checkpoint"])
def test_a_diverged_model_replaces_no_file(writer, tmp_path):
    model, path = nn.Linear(1, 1), tmp_path / "net"
    write = model.save if writer == "save" else lambda to: st.ModuleTrainer().checkpoint(to, model)
    write(path)
    model.bias.data.fill_(float("inf"))
    with pytest.raises(st.InvalidArgument, match="non-finite.*not written"):
        write(path)
    assert nn.open(path).weight.tolist() == model.weight.tolist()


def test_a_table_with_new_rows_keeps_its_curvature():
    old, new = nn.PoincareEmbedding(2, 2, curvature=-0.25).weight.detach(), st.zeros(1, 2)
    for parts in [old, new], [new, new, old], [old, new, old]:
        assert nn.PoincareEmbedding.from_pretrained(st.cat(parts)).curvature() == -0.25
    with pytest.raises(st.InvalidArgument, match="outside the ball"):
        nn.PoincareMLR(2, 2, curvature=-0.25)(st.cat([old, new + 3]))


def test_a_part_of_a_file_is_loaded_by_its_prefix(tmp_path):
    path = tmp_path / "net"

    class Net(nn.Module):
        def __init__(self):
            super().__init__()
            self.encoder = Scaled((5.0, 6.0))
            self.encoder.set_metadata("units", "mm")

    whole = Net()
    whole.save(path)
    part = Scaled()
    with pytest.raises(ValueError, match=re.escape("with prefix='encoder.' they fit")):
        part.load(path, strict=False)
    part.load(path, prefix="encoder.")
    assert part.layer.weight.tolist() == whole.encoder.layer.weight.tolist()
    assert part.scale.tolist() == [[5.0, 6.0]] and part.metadata() == {"units": "mm"}
    with pytest.raises(ValueError, match="they fit the part 'encoder'"):
        Net().load_state_dict(part.state_dict())
    with pytest.raises(ValueError, match="beginning of one of 'encoder"):
        part.load(path, prefix="decoder.")
    part.load_state_dict(whole.state_dict(), prefix="encoder.")


def test_a_checkpoint_gives_its_weights_without_an_optimiser(tmp_path):
    path = tmp_path / "run"
    net = two_layers()
    data = st.dataset.from_tensors(st.Tensor.randn(12, 4, seed=1), st.Tensor(12, 1)).batched(4)
    trainer = st.ModuleTrainer(optimizer=optim.Adam(net.parameters(), lr=0.1))
    trainer.train_epoch(net, nn.CrossEntropy(), data)
    trainer.checkpoint(path)
    other = two_layers()
    assert other.load(path).unexpected == []
    assert other[0].weight.tolist() == net[0].weight.tolist()


def test_a_list_of_modules_trains_them():
    class Net(nn.Module):
        def __init__(self):
            super().__init__()
            self.layers = nn.ModuleList([nn.Linear(2, 2)])
            self.layers.append(nn.Linear(2, 1))

        def forward(self, x):
            for layer in self.layers:
                x = layer(x)
            return x

    net = Net()
    assert [name for name, _ in net.named_parameters()] == [
        f"layers.{i}.linear::{part}" for i in (0, 1) for part in ("weight", "bias")
    ]
    assert net(st.Tensor(3, 2)).shape() == (3, 1)
    assert len(net.layers) == 2 and net.layers[-1] is net.layers[1]
    assert len(net.layers[:1]) == 1 and isinstance(net.layers[:1], nn.ModuleList)
    net.layers[0] = head = nn.Linear(2, 2, name="new")
    assert net.layers[0] is head and len(net.layers) == 2
    with pytest.raises(IndexError):
        net.layers[2]
    with pytest.raises(NotImplementedError, match="Sequential"):
        net.layers(st.Tensor(1, 2))


def with_attribute(value, name="parts"):
    module = Scaled()
    setattr(module, name, value)
    return module


COLLECTIONS = {
    "a_list": [nn.Linear(1, 1)],
    "a_tuple": (nn.Linear(1, 1),),
    "a_dict": {"a": nn.Linear(1, 1)},
    "lists": [[nn.Linear(1, 1)]],
    "parameters_alone": [nn.Parameter(st.Tensor(1, 1))],
    "a_dropout": [nn.Dropout()],
}


@pytest.mark.parametrize("name", COLLECTIONS)
def test_a_plain_collection_of_modules_warns_and_is_not_trained(name, tmp_path):
    net = nn.Sequential([with_attribute(COLLECTIONS[name], name)])
    message = rf"'{name}': got a \w+ with a .* expected nn.ModuleList"
    with pytest.warns(RuntimeWarning, match=message):
        known = net.parameters()
    with pytest.raises(ValueError, match=message):
        net.save(tmp_path / "net")
    assert not (tmp_path / "net").exists()
    assert len(known) == 2
    with pytest.raises(ValueError, match=message):
        st.ModuleTrainer().train_epoch(net, nn.MeanSquaredError(), [])


def test_collections_that_lose_nothing_stay():
    layer = nn.Linear(2, 2)
    net = with_attribute([layer])
    net.first = layer  # registered as well
    assert len(net.parameters()) == 4
    frozen = nn.Linear(1, 1)
    for parameter in frozen.parameters():
        parameter.requires_grad_(False)
    assert len(with_attribute([frozen]).parameters()) == 2
    assert len(with_attribute([1.0, nn.Relu()]).parameters()) == 2
    inner = with_attribute([])
    outer = Scaled()
    outer.inner = inner
    inner.parts.append(outer)  # the way back to the owner
    assert len(inner.parameters()) == 2 and len(outer.parameters()) == 4


def test_an_attribute_that_cannot_be_set_leaves_the_layers():
    net = two_layers()
    with pytest.raises(AttributeError):
        setattr(net, "0", nn.Linear(4, 8))
    assert len(net) == 3
    net[0] = layer = nn.Linear(4, 8)
    assert net[0] is layer and len(net) == 3
    outer = Scaled()
    outer.layer = layer
    with pytest.raises(ValueError, match="cannot contain itself"):
        outer.layer = outer
    assert outer.layer is layer and len(outer.parameters()) == 2


def test_an_overridden_train_method_is_called():
    class Frozen(nn.Module):
        def __init__(self):
            super().__init__()
            self.drop = nn.Dropout(0.5)
            self.layer = nn.Linear(2, 2)

        def forward(self, x):
            return self.layer(self.drop(x))

        def train(self, mode=True):
            super().train(mode)
            self.drop.eval()
            return self

    net = nn.Sequential([Frozen()])
    net.train()
    assert net[0].training and not net[0].drop.training
    data = st.dataset.from_tensors(st.Tensor(4, 2), st.Tensor(4, 2)).batched(2)
    st.ModuleTrainer().train_epoch(net, nn.MeanSquaredError(), data)
    assert net[0].training and not net[0].drop.training
    net.eval()
    assert not net[0].training


def test_an_unrelated_train_method_is_not_called():
    class Model(nn.Module):
        def __init__(self):
            super().__init__()
            self.layer = nn.Linear(2, 2)

        def forward(self, x):
            return self.layer(x)

        def train(self, data, epochs=1):
            return st.ModuleTrainer().fit(self, nn.MeanSquaredError(), data, epochs, progress=False)

    data = st.dataset.from_tensors(st.Tensor(4, 2), st.Tensor(4, 2)).batched(2)
    assert len(Model().train(data, 2)) == 2


def test_a_checkpoint_keeps_buffers_and_texts(tmp_path):
    path = tmp_path / "run"
    data = st.dataset.from_tensors(st.Tensor.randn(6, 2, seed=1), st.Tensor(6, 3)).batched(3)
    net = Scaled((2.0, 3.0))
    net.set_metadata("units", "cm")
    trainer = st.ModuleTrainer()
    trainer.fit(net, nn.MeanSquaredError(), data, 2, data, early_stopping=st.EarlyStopping())
    trainer.checkpoint(path)
    for take in (lambda net: st.ModuleTrainer().resume(path, net), lambda net: net.load(path)):
        other = Scaled()
        take(other)
        assert other.scale.tolist() == [[2.0, 3.0]] and other.metadata() == {"units": "cm"}
        assert other.layer.weight.tolist() == net.layer.weight.tolist()


def test_the_page_s_programs_run(root, tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    page = (root / "docs" / "nn.md").read_text(encoding="utf-8")
    scope = {}  # a piece may continue the one before it
    for source in re.findall(r"```python\n(.*?)```", page, flags=re.DOTALL):
        exec(compile(source, "nn.md", "exec"), scope)  # noqa: S102
    assert "cat" in capsys.readouterr().out


class Moments(nn.Module):
    def __init__(self):
        super().__init__()
        zeros = st.Tensor.zeros(1, 2)
        self.register_buffer("mean", zeros)
        self.register_buffer("spread", zeros)
        self.layer = nn.Linear(2, 1)

    def forward(self, x):
        return self.layer((x - self.mean) * self.spread)


def test_buffers_that_begin_as_one_tensor_are_two(tmp_path):
    net = Moments()
    net.spread = st.Tensor.ones(1, 2)
    net.mean = st.Tensor(1, 2, [3.0, 4.0])
    net.save(tmp_path / "net")
    other = Moments()
    other.load(tmp_path / "net")
    assert other.mean.tolist() == [[3.0, 4.0]]
    assert other.spread.tolist() == [[1.0, 1.0]]
    other.spread = other.mean  # a copy: what one is told the other does not hear
    other.mean.copy_(st.Tensor(1, 2))
    assert dict(other.named_buffers())["spread"].tolist() == [[3.0, 4.0]]
    assert other.spread.tolist() == [[3.0, 4.0]]


class Counting(nn.Module):
    """Moves its inputs by what it has counted in training."""

    def __init__(self):
        super().__init__()
        self.register_buffer("count", st.Tensor.zeros(1, 1))
        self.layer = nn.Linear(2, 1)

    def forward(self, x):
        if self.training:
            self.count = self.count + 1.0
        return self.layer(x - self.count * 0.05)


@pytest.mark.parametrize("resumed", [False, True])
def test_restoring_the_best_epoch_restores_buffers(resumed, tmp_path):
    st.manual_seed(0)
    x = st.Tensor.randn(64, 2, seed=1)
    data = st.dataset.from_tensors(x, x @ st.Tensor(2, 1, [1.0, 2.0])).batched(16)

    def fit(epochs, path=None):
        net = Counting()
        trainer = st.ModuleTrainer(optimizer=optim.SGD(net.parameters(), lr=0.02))
        if path:
            trainer.resume(path, net)
        saver = type(
            "Saver", (), {"on_epoch_end": lambda _, s: s.trainer.checkpoint(tmp_path / "c")}
        )
        history = trainer.fit(
            net,
            nn.MeanSquaredError(),
            data,
            epochs,
            data,
            progress=False,
            callbacks=[saver()],
            early_stopping=st.EarlyStopping(patience=4),
        )
        return net, trainer, history

    net, trainer, history = fit(5 if resumed else 30)
    if resumed:
        net, trainer, history = fit(30, tmp_path / "c")
    assert history.stopped == "early"
    best = history[history.best_epoch][1].mean_loss
    assert trainer.evaluate(net, nn.MeanSquaredError(), data).mean_loss == best
    assert net.count.item() == 4 * (history.best_epoch + 1)


def fit_on_table(model, scale):
    table = {"x": [scale * (i - 9.5) + scale**2 for i in range(20)], "y": ["a"] * 10 + ["b"] * 10}
    trainer = st.ModuleTrainer(optimizer=optim.Adam(model.parameters(), lr=0.1))
    loader = st.dataset.from_table(table, "y").loader().batched(20)
    trainer.fit(model, nn.CrossEntropy(), loader, 20, new_encoding=True, progress=False)
    return table


ROLLBACKS = [
    lambda path, net: net.load(path),
    lambda path, net: st.ModuleTrainer().resume(path, net),
]


@pytest.mark.parametrize("roll_back", ROLLBACKS)
def test_a_later_encoding_does_not_hide_that_of_the_file(tmp_path, roll_back):
    net = nn.Sequential(nn.Linear(1, 2, init="zeros"))
    table = fit_on_table(net[0], 1.0)
    st.ModuleTrainer().checkpoint(tmp_path / "old", net)
    fit_on_table(net, 30.0)
    roll_back(tmp_path / "old", net)
    assert st.predict(net, table).labels == table["y"]
