"""Copies and pickles of what the package makes."""

import copy
import inspect
import io
import pickle

import emulated_gpu
import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn, optim, search


def pickled(x):
    return pickle.loads(pickle.dumps(x))


def joblib_dumped(x):
    joblib = pytest.importorskip("joblib", reason="joblib is not installed")
    file = io.BytesIO()
    joblib.dump(x, file)
    file.seek(0)
    return joblib.load(file)


@pytest.fixture(params=[pickled, copy.deepcopy, joblib_dumped])
def twin(request):
    return request.param


class Net(nn.Module):
    """Two layers that share a table, and what else a class may have."""

    def __init__(self):
        super().__init__()
        self.encoder = nn.Linear(3, 2, name="it's")
        self.decoder = nn.Linear(2, 3, bias=False)
        self.scale = nn.Parameter(st.Tensor.ones(1, 3))
        self.register_buffer("mean", st.Tensor(1, 3, [1, 2, 3]))
        self.words = ["a", "b"]
        self.again = self.encoder.weight

    def forward(self, x):
        return self.decoder(self.encoder(x - self.mean)) * self.scale


LAYERS = [
    nn.Linear(3, 2, "x', gain=2", bias=False, init="xavier", gain=0.1 + 0.2),
    nn.Embedding(4, 3),
    nn.PoincareEmbedding(4, 3, -0.3, name="points", rim=0.999999),
    nn.PoincareLinear(3, 2, -1 / 3, gain=0.5),
    nn.PoincareMLR(3, 2, rim=0.999999),
    nn.LearnableBall(-0.3),
    nn.PoincareFC(3, 2, -1 / 3, gain=0.5, rim=0.999999),
    nn.PoincareBatchNorm(3, -0.3, eps=1e-3, momentum=0.2, rim=0.999999),
    nn.LayerNorm(3, 1e-3),
    nn.LayerNorm(3, affine=False),
    nn.Dropout(1 / 3),
    nn.Gelu("tanh"),
    nn.Relu(),
    nn.ZSpaceProjector(st.OpenTopos(-0.5, saturation=9), st.LanguageWaveEncoder(-0.5, 0.25)),
    nn.Sequential([nn.Linear(3, 4), nn.Tanh(), nn.Sequential([nn.Linear(4, 1), nn.Sigmoid()])]),
    nn.ModuleList([nn.Linear(3, 4), nn.Softmax(), nn.LogSoftmax()]),
]


def cleared(module):
    tensors = [*module.named_parameters(), *module.named_buffers()]
    module.load_state_dict({name: value.detach() * 0 for name, value in tensors})
    return module


def same_state(a, b):
    one, other = a.state_dict(), b.state_dict()
    return list(one) == list(other) and all(np.array_equal(one[name], other[name]) for name in one)


@pytest.mark.parametrize("layer", LAYERS, ids=repr)
def test_layers_are_copied(layer, twin):
    before = st.rng_state()
    other = twin(layer)
    assert st.rng_state() == before  # a copy draws nothing
    assert repr(other) == repr(layer) and type(other) is type(layer)
    assert same_state(other, layer)
    for mine, theirs in zip(layer.parameters(), other.parameters(), strict=True):
        assert theirs.manifold == mine.manifold
        assert theirs.requires_grad == mine.requires_grad
    before = layer.state_dict()
    cleared(other)
    assert all(np.array_equal(before[name], value) for name, value in layer.state_dict().items())


def test_a_custom_module_is_copied(twin):
    net = Net()
    net.set_metadata("classes", "cat dog")
    net.decoder.eval()
    net.again.requires_grad_(False)
    other = twin(net)
    x = st.Tensor.randn(5, 3)
    assert np.array_equal(other(x).numpy(), net(x).numpy()) and same_state(other, net)
    assert repr(other) == repr(net) and other.words == net.words and other.words is not net.words
    assert other.metadata() == {"classes": "cat dog"}
    assert other.training and not other.decoder.training
    assert not other.encoder.weight.requires_grad and other.scale.requires_grad
    cleared(other.encoder)  # whose table `again` still is
    assert not other.again.numpy().any() and net.again.numpy().any()


def test_a_shallow_copy_shares_the_weights():
    net = Net()
    other = copy.copy(net)
    other.encoder = nn.Linear(3, 2)
    assert net.encoder is not other.encoder and net.decoder is other.decoder
    layer = copy.copy(net.decoder)
    cleared(layer)
    assert not net.decoder.weight.numpy().any()


RULES = [
    lambda p: optim.SGD(p, 0.1, momentum=0.9, nesterov=True),
    lambda p: optim.RiemannianAdam([{"params": p[:1], "lr": 0.3}, {"params": p[1:]}], amsgrad=True),
]


@pytest.mark.parametrize("rule", RULES)
def test_a_copied_model_and_optimiser_continue_training(rule, twin):
    model = nn.Sequential([nn.PoincareLinear(2, 3), nn.Relu(), nn.Linear(3, 1)])
    optimizer = rule(model.parameters())
    x = st.Tensor.randn(9, 2, seed=1) * 0.1

    def step(net, rule):
        rule.zero_grad()
        (net(x) ** 2).mean().backward()
        rule.step()

    step(model, optimizer)
    optimizer.set_learning_rate(0, 0.05)
    other = twin({"optimizer": optimizer, "model": model})
    assert repr(other["optimizer"]) == repr(optimizer)
    for _ in range(3):
        step(model, optimizer)
        step(other["model"], other["optimizer"])
    assert same_state(other["model"], model)


class Halving(optim.SGD):
    def __init__(self, module):
        super().__init__(module.parameters(), lr=0.5)
        self.steps = 0

    def step(self):
        super().step()
        self.steps += 1


def test_a_custom_optimiser_is_copied(twin):
    optimizer = Halving(nn.Linear(1, 1))
    optimizer.param_groups[0]["params"][0].sum().backward()
    optimizer.step()
    other = twin(optimizer)
    assert type(other) is Halving and other.steps == 1 and other.learning_rate() == 0.5


SCHEDULES = [
    optim.ConstantLR(),
    optim.StepLR(2, batches=3),
    optim.CosineLR(10, 0.1),
    optim.WarmupLR(3, 0.1, optim.CosineLR(10)),
    optim.BurnInLR(2, interval="step"),
    optim.PlateauLR(patience=1),
]


@pytest.mark.parametrize("schedule", SCHEDULES, ids=repr)
def test_schedulers_are_copied(schedule, twin):
    for _ in range(3):
        schedule.step(1.0)
    other, schedule = twin(schedule), copy.copy(schedule)
    assert repr(other) == repr(schedule) and other.state_dict() == schedule.state_dict()
    for one in (schedule, other):
        one.attach(optim.SGD([nn.Parameter(st.Tensor(1, 1))]))
        one.step(1.0)
    assert other.factor == schedule.factor


LOSSES = [
    nn.CrossEntropy([0.1, 1 / 3], 0.05),
    nn.Huber(1 / 3),
    nn.HyperbolicCrossEntropy(-0.5, 1e-4),
    nn.PoincareDistanceLoss(-2, rim=0.999999),
    nn.FermiDiracLoss(1, 0.5),
    nn.MeanSquaredError(),
]


@pytest.mark.parametrize("loss", LOSSES, ids=repr)
def test_losses_are_copied(loss, twin):
    assert repr(twin(loss)) == repr(loss)


def test_an_index_is_copied(twin):
    points = st.Tensor.randn(300, 3, seed=1) * 0.1
    names = [f"node {i}" for i in range(300)]
    index = search.Index(points, names)
    index.add(st.Tensor(1, 3, [0.5, 0, 0]), ["late"])
    other = twin(index)
    assert other.nearest("late", 5) == index.nearest("late", 5)
    other.add(st.Tensor(1, 3, [0.6, 0, 0]), ["later"])
    assert len(other) == len(index) + 1
    assert len(copy.copy(index)) == len(index)


def test_a_mask_is_copied(twin):
    mask = st.Tensor([[1.0, -2.0, 3.0], [0.0, 4.0, -1.0]]) > 0
    assert twin(mask).tolist() == [[True, False, True], [False, True, False]]


def test_a_loader_counts_its_own_epochs():
    loader = st.dataset.from_tensors(st.Tensor.eye(9), st.Tensor.eye(9)).shuffle(1).batched(4)
    next(iter(loader))
    other = copy.deepcopy(loader)
    batches = [[x.tolist() for x, _ in one] for one in (loader, other)]
    assert batches[0] == batches[1] and copy.copy(loader).epoch == 2


def doubled(x, y):
    return x * 2, y


X = st.Tensor(20, 1, range(20))
LOADERS = {
    "tensors": lambda: st.dataset.from_tensors(X, X * 2, weights=X),
    "order": lambda: st.dataset.from_tensors(X, X).shuffle(2**63).batched(6, drop_last=True),
    "window": lambda: st.dataset.from_tensors(X, X).shuffle(1, window=5).skip(2).shard(1, 2),
    "parts": lambda: st.dataset.from_tensors(X, X).holdout(0.3, seed=4)[1].prefetch(2),
    "split": lambda: st.dataset.from_tensors(X, X).split(0.5, seed=3)[1].take(4),
    "samples": lambda: st.dataset.from_vec([(X[:3], X[:3]), (X[3:9], X[3:9])]),
    "map": lambda: st.dataset.from_tensors(X, X).map(doubled).shuffle(1).batched(3),
    "none": lambda: st.dataset.from_vec([]),
}


@pytest.mark.parametrize("make", LOADERS.values(), ids=LOADERS)
def test_copied_loaders_keep_their_position(make):
    loader = make()
    list(loader)
    for twin in (pickled, joblib_dumped, copy.deepcopy):
        other = twin(loader)
        assert repr(other) == repr(loader) and other.epoch == loader.epoch == 1
        for epoch in (1, 2):
            batches = [[tensor.tolist() for tensor in batch] for batch in loader.at_epoch(epoch)]
            assert [[tensor.tolist() for tensor in batch] for batch in other] == batches


def test_training_statistics_are_copied(twin):
    model, data = nn.Linear(1, 1), st.dataset.from_tensors(X, X * 0.1).batched(5)
    trainer = st.ModuleTrainer(optimizer=optim.SGD(model.parameters(), 1e-3))
    stop = st.EarlyStopping(2, monitor="r2")
    history = trainer.fit(
        model,
        nn.MeanSquaredError(),
        data,
        3,
        data,
        schedule=st.RoundtableSchedule(5, 1),
        progress=False,
        early_stopping=stop,
        metrics=["r2"],
    )
    other = twin(history)
    assert repr(other) == repr(history) and len(other) == len(history) == 3
    assert (other.best_epoch, other.stopped) == (history.best_epoch, history.stopped)
    for mine, theirs in zip(history, other, strict=True):
        assert repr(theirs) == repr(mine) and theirs[1].metrics == mine[1].metrics
        assert theirs[0].band_energy == mine[0].band_energy is not None
    assert (twin(stop).patience, twin(stop).monitor) == (2, "r2")


def heavier_above(energy):
    return 2.0, 1.0, 0.5


@pytest.mark.parametrize("weights", [(0.0, 1.0, 2.0), heavier_above])
def test_a_roundtable_schedule_is_copied(twin, weights):
    schedule = st.RoundtableSchedule(4, 3, 2, 1, 3, 0.25, weights, "cpu", "row")
    other, names = (
        twin(schedule),
        ["rows", "cols", "top_k", "mid_k", "bottom_k", "here_tolerance", "by"],
    )
    assert [getattr(other, name) for name in names] == [4, 3, 2, 1, 3, 0.25, "row"]
    found = other.weights(st.BandEnergy()) if callable(weights) else other.weights
    assert found == (weights(None) if callable(weights) else weights)


def test_a_builder_is_copied(twin):
    builder = st.SpiralSessionBuilder("cpu").curvature(-0.5).hyper_learning_rate(0.2).seed(3)
    builder.fallback_learning_rate(0.3).entropy_weight(0.4).beta_j(0.6).coupling(st.Tensor.eye(2))
    other = twin(builder.topos(-0.5, 1e-3, 9.0, 10, 11))
    builder.beta_j(0.0)
    session, drawn = other.build(), st.Tensor.randn(1, 2).data()
    assert repr(session) == repr(builder.build()) and st.Tensor.randn(1, 2).data() == drawn
    assert (session.entropy_weight, session.beta_j, session.coupling.data()) == (
        0.4,
        0.6,
        [1, 0, 0, 1],
    )
    assert session.topos().saturation() == 9


@pytest.mark.parametrize("space", [nn.Euclidean(), st.PoincareBall(-0.5, 0.9), st.Lorentz(-0.5)])
def test_a_copied_tape_takes_the_same_step_alone(twin, space):
    is_flat, first = isinstance(space, nn.Euclidean), nn.Parameter(st.Tensor([[0.1, 0.2]]), space)
    first.attach_tape(
        st.Hypergrad.euclidean(0.1, 1, 2) if is_flat else st.Hypergrad(-0.5, 0.1, 1, 2)
    )
    first.tape.accumulate_wave([[-90.0 if isinstance(space, st.PoincareBall) else 1.0, 2.0]])
    if not isinstance(space, st.Lorentz):
        first.tape.approach_text(st.LanguageWaveEncoder(-0.5, 0.5), "spiral")
    start, other = first.detach().clone(), twin(first.tape)
    second = start.clone()
    first.tape.apply(first)
    other.apply(second)
    assert other.manifold == space and first.data() == second.data() != start.data()


def test_a_table_model_is_copied(tmp_path, root, twin):
    model = st.fit_table(root / "examples" / "pets.csv", "kind").model
    rows = [{"weight": 4.2, "hours_asleep": 15, "ears": "upright", "arrived": "2024-05-02"}]
    assert twin(model).predict(rows).labels == model.predict(rows).labels


def test_uncopyable_objects_explain_the_refusal():
    for thing, words in (
        (iter(st.dataset.from_tensors(X, X)), "DataIterator: an epoch that is under way can't"),
        (st.ModuleTrainer(), r"ModuleTrainer: trainer.checkpoint\(path\) saves a training run"),
        (st.SpiralSession(device="cpu"), "SpiralSession: a session holds a device of this process"),
    ):
        with pytest.raises(TypeError, match=rf"^\[pickle\] {words}"):
            pickle.dumps(thing)


def test_every_class_is_copied_or_says_why():
    core = inspect.getmodule(st.Tensor)
    for name, thing in vars(core).items():
        if isinstance(thing, type) and not issubclass(thing, Exception):
            methods = {m for base in thing.__mro__[:-1] for m in vars(base)}
            assert methods & {"__getstate__", "__reduce__"}, name


def test_a_shared_parameter_trains_for_both():
    encoder, decoder = nn.Linear(2, 2, "a"), nn.Linear(2, 2, "b")
    decoder.share_parameter("b::weight", encoder.weight)
    net = nn.Sequential([encoder, decoder])
    assert len(net.parameters()) == 3
    optim.SGD(net.parameters(), 0.1).zero_grad()
    net(st.Tensor.eye(2)).sum().backward()
    assert np.array_equal(encoder.weight.grad, decoder.weight.grad)
    with pytest.raises(st.OutOfRange, match="name: got 'weight', expected that of a parameter"):
        decoder.share_parameter("weight", encoder.weight)
    with pytest.raises(ValueError, match=r"b::weight: got \(3, 2\), expected \(2, 2\)"):
        decoder.share_parameter("b::weight", nn.Linear(3, 2).weight)
    with pytest.raises(ValueError, match="got a parameter on PoincareBall"):
        decoder.share_parameter("b::weight", nn.PoincareEmbedding(2, 2).weight)


def test_stored_pickles_open(root):
    """`pickle.dumps(stored(), 4)` made the file. A later format adds one, and keeps this."""
    found = pickle.loads((root / "tests" / "files" / "copies.pickle").read_bytes())
    for name, thing in stored().items():
        assert repr(found[name]) == repr(thing), name
    assert same_state(found["model"], stored()["model"])
    assert found["model"].parameters()[0].manifold == st.PoincareBall(-0.5)
    assert found["index"].nearest("b", 1) == stored()["index"].nearest("b", 1)
    (found["model"](st.Tensor(2, 1, [0, 1])) ** 2).sum().backward()
    before = found["model"].state_dict()
    found["optimizer"].step()
    assert not same_state(found["model"], stored()["model"]) and len(before) == 5


def stored():
    layers = [nn.PoincareEmbedding(2, 2, -0.5), nn.LayerNorm(2), nn.Linear(2, 1, bias=False)]
    model = nn.Sequential(layers)
    values = {"poincare_embedding::weight": [0.1, 0.2, 0.3, 0.4], "linear::weight": [1, 2]}
    for name, numbers in values.items():
        shape = dict(model.named_parameters())[name].shape()
        model.load_state_dict({name: st.Tensor(*shape, numbers)}, strict=False)
    points = st.Tensor.from_rows([[0.1, 0], [0.2, 0], [0.5, 0]])
    return {
        "model": model,
        "optimizer": optim.Adam(model.parameters(), lr=0.1),
        "schedule": optim.CosineLR(10),
        "loss": nn.Huber(0.5),
        "index": search.Index(points, ["a", "b", "c"]),
    }


@pytest.mark.parametrize("twin", [copy.deepcopy, lambda thing: pickle.loads(pickle.dumps(thing))])
def test_a_copied_optimiser_trains_the_copied_table_model(twin):
    rows = {"x": [i / 7 for i in range(400)], "c": [f"c{i % 80}" for i in range(400)]}
    first = st.fit_table({**rows, "y": rows["x"]}, "y", epochs=1, hidden=[4]).model
    pairs = [(first, optim.SGD(first.parameters(), lr=1e-4))]
    pairs.append(twin(pairs[0]))
    x = first.encoding.encode(rows)
    before = first(x).tolist()
    for model, optimizer in reversed(pairs):
        assert first(x).tolist() == before
        model(x).mean().backward()
        optimizer.step()
    assert pairs[1][0](x).tolist() == first(x).tolist() != before
    first.train()
    assert all(module.training for module in twin(first).modules())


def test_a_shallow_copy_of_a_table_model_has_weights_of_its_own():
    rows = {"x": [i / 7 for i in range(20)]}
    model = st.fit_table({**rows, "y": rows["x"]}, "y", epochs=1).model
    best, before = copy.copy(model), model.predict(rows).values
    model(model.encoding.encode(rows)).mean().backward()
    optim.SGD(model.parameters(), lr=0.1).step()
    assert best.predict(rows).values == before != model.predict(rows).values


@pytest.mark.parametrize("texts", [None, ["green tea", "black tea", "coffee"]])
def test_a_projector_with_an_ngram_encoder_is_copied(texts):
    encoder = st.NgramEncoder(16, -0.5, texts)
    model = nn.Sequential([nn.Linear(2, 2), nn.ZSpaceProjector(st.OpenTopos(-0.5), encoder)])
    for twin in (copy.deepcopy(model), pickle.loads(pickle.dumps(model))):
        assert repr(twin[1].text_encoder()) == repr(encoder)
        assert twin[1].encode_text("iced tea").data() == encoder.encode_z_space("iced tea").data()


class LateHead(nn.Module):
    def __init__(self):
        super().__init__()
        self.head = None
        self.body = nn.Linear(2, 2)
        self.head = nn.Linear(2, 2)


def test_a_copy_has_its_parts_in_the_same_order(twin):
    model = LateHead()
    expected = [(name, p.tolist()) for name, p in model.named_parameters()]
    assert [(name, p.tolist()) for name, p in twin(model).named_parameters()] == expected


class ListedBuffer(nn.Module):
    def __init__(self, scale):
        super().__init__()
        self.register_buffer("scale", st.Tensor.full(1, 2, scale))
        self.scales = [self.scale]

    def forward(self, x):
        return x * self.scales[0]


def test_other_references_to_a_buffer_follow_it_in_a_copy(twin):
    model = twin(ListedBuffer(1.0))
    model.load_state_dict(ListedBuffer(3.0).state_dict())
    assert model(st.Tensor([[1, 2]])).tolist() == [[3, 6]]


def test_unpickled_buffers_are_on_the_device_of_the_parameters(root, tmp_path):
    program = """
import copy, pickle
model = st.nn.PoincareBatchNorm(2)
with st.SpiralSession(device=device):
    copies = pickle.loads(pickle.dumps(model)), copy.deepcopy(model), copy.copy(model)
tensors = [[*m.parameters(), *dict(m.named_buffers()).values()] for m in copies]
print(json.dumps([sorted({x.device.partition(":")[0] for x in each}) for each in tensors]))
"""
    gpu = "cuda", emulated_gpu.environment(root, "cuda", tmp_path)
    assert emulated_gpu.run(gpu, program) == [["cuda"], ["cpu"], ["cpu"]]


class WithLambdas(nn.Module):
    def __init__(self):
        super().__init__()
        self.layer = layer = nn.Linear(2, 2)
        self.chain = nn.Sequential(lambda x: self.layer(x), lambda x: layer(x), st.Tensor.tanh)

    def forward(self, x):
        return self.chain(x)


def test_the_lambdas_of_a_deep_copy_use_its_own_weights():
    model, x = WithLambdas(), st.Tensor([[0.1, 0.2]])
    best, expected = copy.deepcopy(model), model(x).tolist()
    model.load_state_dict(WithLambdas().state_dict())
    assert best(x).tolist() == expected != model(x).tolist()
