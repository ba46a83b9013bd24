"""The default step depends on the model's function and the loss's values, and on nothing else."""

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn

DIM, ROWS = 3, 6
X = st.Tensor.randn(ROWS, DIM, seed=1)
CLASSES = st.Tensor(ROWS, 1, [0, 1, 2, 2, 0, 0])
NUMBERS = st.Tensor.randn(ROWS, DIM, seed=2)


class OnLoops(nn.Module):
    def __init__(self, layer):
        super().__init__()
        self.layer = layer

    def forward(self, x):
        return self.layer(x, st.SparseMatrix.from_edges([(i, i) for i in range(x.rows)], x.rows))


def in_ball(layer):
    return nn.Sequential(nn.LearnableBall(), layer)


def on_hyperboloid(*layers):
    return nn.Sequential(nn.LearnableLorentz(), *layers)


LAYERS = {
    "PoincareMLR": lambda: in_ball(nn.PoincareMLR(DIM, DIM)),
    "PoincareLinear": lambda: in_ball(nn.PoincareLinear(DIM, DIM, bias=False)),
    "PoincareFC": lambda: in_ball(nn.PoincareFC(DIM, DIM)),
    "PoincareBatchNorm": lambda: in_ball(nn.PoincareBatchNorm(DIM)),
    "LorentzMLR": lambda: on_hyperboloid(nn.LorentzMLR(DIM, DIM)),
    "LorentzLinear": lambda: on_hyperboloid(nn.LorentzLinear(DIM, DIM - 1)),
    "HyperbolicGraphConv": lambda: in_ball(OnLoops(nn.HyperbolicGraphConv(DIM, DIM))),
    "HyperbolicGraphAttention": lambda: in_ball(OnLoops(nn.HyperbolicGraphAttention(DIM, DIM))),
}


def parts_of(make):
    """The large last layer makes the gradient exceed every bound."""
    st.manual_seed(0)
    return {"body": nn.Linear(DIM, DIM), "middle": make(), "head": nn.Linear(DIM, DIM, gain=30)}


class Attributes(nn.Module):
    def __init__(self, parts, order):
        super().__init__()
        for name in order:
            setattr(self, name, parts[name])

    def forward(self, x):
        return self.head(self.middle(self.body(x)))


def with_unused_layers(parts):
    unused = {"first": nn.PoincareMLR(2, 2), "last": nn.Linear(2, 2)}
    return Attributes(parts | unused, ["first", *parts, "last"])


WAYS = {
    "Sequential": lambda parts: nn.Sequential(*parts.values()),
    "attributes": lambda parts: Attributes(parts, parts),
    "reversed attributes": lambda parts: Attributes(parts, reversed(parts)),
    "nested": lambda parts: nn.Sequential(Attributes(parts, ["middle", "head", "body"])),
    "unused layers": with_unused_layers,
}


def as_subclass(loss):
    class Own(nn.Module):
        def forward(self, prediction, target):
            return loss(prediction, target)

    return Own()


LOSS_FORMS = [lambda loss: loss, lambda loss: lambda p, t: loss(p, t), as_subclass]
LOOPS = [
    lambda trainer, model, loss, batches: trainer.train_epoch(model, loss, batches),
    lambda trainer, model, loss, batches: trainer.fit(model, loss, batches, 1, progress=False),
]
TASKS = {
    "classes": (nn.CrossEntropy(), CLASSES),
    "numbers": (nn.MeanSquaredError(), NUMBERS),
    "large numbers": (nn.MeanSquaredError(), NUMBERS * 20),
}


def parameters_of(parts):
    return [pair for part in parts.values() for pair in part.named_parameters()]


def expected_values(make, loss, y, rate, bound=None):
    """The values after one step of Riemannian SGD, by the manual's rule unless `bound` is given."""
    parts = parts_of(make)
    value = loss(nn.Sequential(*parts.values())(X), y)
    value.backward()
    named = parameters_of(parts)
    norm = st.optim.clip_grad_norm_([p for _, p in named], 1e30)
    share_of_offsets = 1 / 16 if bound is None else 1
    if bound is None:
        bound = max(1, value.item()) ** 0.5 * max(1, 0.05 / rate)
    assert norm > bound or bound == np.inf
    assert norm < st.SpiralSession().topos().saturation()  # where a tape's guard would act

    step = rate * min(1, bound / norm)
    groups = [
        {"params": [p], "lr": step * (share_of_offsets if name.endswith("offset") else 1)}
        for name, p in named
    ]
    st.optim.SGD(groups, lr=step).step()
    return values_of(parts)


def values_of(parts):
    return np.concatenate([p.data() for _, p in parameters_of(parts)])


def check_step(parts, before, expected):
    change = expected - before
    assert np.abs(change).max() > 1e-3
    np.testing.assert_allclose(values_of(parts) - before, change, rtol=1e-3, atol=2e-5)


@pytest.mark.parametrize("task", TASKS)
@pytest.mark.parametrize("layer", LAYERS)
def test_every_way_of_writing_takes_the_step_of_the_rule(layer, task):
    (loss, y), session = TASKS[task], st.SpiralSession(device="cpu")
    expected = expected_values(LAYERS[layer], loss, y, 0.05)
    for way in WAYS.values():
        for form in LOSS_FORMS:
            for loop in LOOPS:
                parts = parts_of(LAYERS[layer])
                model, before = session.prepare_module(way(parts)), values_of(parts)
                loop(session.trainer(), model, form(loss), [(X, y)])
                check_step(parts, before, expected)


@pytest.mark.parametrize("last", [lambda x: x * 3, st.Tensor.softmax])
def test_the_last_function_may_belong_to_the_model_or_to_the_loss(last):
    make, loss = LAYERS["PoincareMLR"], nn.MeanAbsoluteError()
    session, found = st.SpiralSession(device="cpu"), []
    for tail, form in ([last], loss), ([], lambda p, t: loss(last(p), t)):
        parts = parts_of(make)
        model = session.prepare_module(nn.Sequential(*parts.values(), *tail))
        session.trainer().train_epoch(model, form, [(X, NUMBERS * 5)])
        found.append(values_of(parts))
    check_step(parts, values_of(parts_of(make)), found[0])


def test_every_hyperbolic_layer_has_a_row():
    names = {name for name in nn.__all__ if name.startswith(("Poincare", "Lorentz", "Hyperbolic"))}
    layers = {name for name in names if issubclass(getattr(nn, name), nn.Module)}
    assert layers - set(LAYERS) == {"PoincareEmbedding"}  # a table of points, with no input to map


@pytest.mark.parametrize("rate", [0.005, 0.5])
def test_lower_rates_may_take_steps_of_the_default_length(rate):
    make, loss = LAYERS["PoincareMLR"], nn.CrossEntropy()
    session, parts = st.SpiralSession(device="cpu", hyper_learning_rate=rate), parts_of(make)
    model, before = session.prepare_module(WAYS["Sequential"](parts)), values_of(parts)
    session.trainer().train_epoch(model, loss, [(X, CLASSES)])
    check_step(parts, before, expected_values(make, loss, CLASSES, rate))


def test_a_schedule_shortens_bounded_steps():
    make, loss, scheduler = LAYERS["PoincareMLR"], nn.CrossEntropy(), st.optim.StepLR(1, 0.25)
    parts, trainer = parts_of(make), st.ModuleTrainer(scheduler=scheduler)
    model = st.SpiralSession(device="cpu").prepare_module(WAYS["Sequential"](parts))
    start, before = {k: v.clone() for k, v in model.state_dict().items()}, values_of(parts)
    trainer.train_epoch(model, loss, [(X, CLASSES)])
    model.load_state_dict(start)
    scheduler.step()
    trainer.train_epoch(model, loss, [(X, CLASSES)])
    whole = expected_values(make, loss, CLASSES, 0.05) - before
    check_step(parts, before, before + whole / 4)


@pytest.mark.parametrize(
    ("make", "has_tapes", "clip_norm"),
    [
        (nn.Tanh, True, None),
        (LAYERS["PoincareMLR"], False, None),
        (LAYERS["PoincareMLR"], True, 1e30),
        (LAYERS["PoincareMLR"], True, 2.0),
    ],
)
def test_other_steps_are_those_of_sgd(make, has_tapes, clip_norm):
    parts, loss = parts_of(make), nn.CrossEntropy()
    model, before = with_unused_layers(parts), values_of(parts)
    if has_tapes:
        st.SpiralSession(device="cpu").prepare_module(model)
    trainer = st.ModuleTrainer(fallback_learning_rate=0.05, clip_norm=clip_norm)
    trainer.train_epoch(model, loss, [(X, CLASSES)])
    bound = clip_norm if clip_norm == 2 else np.inf
    check_step(parts, before, expected_values(make, loss, CLASSES, 0.05, bound))


def test_ignored_rows_do_not_change_the_step():
    """The built-in loss drops them before the step, and a function gives them the gradient 0."""
    make, loss = LAYERS["PoincareMLR"], nn.CrossEntropy(ignore_index=-100)
    x = st.Tensor.cat_rows([X] * 10)
    y = st.Tensor.cat_rows([CLASSES, st.Tensor.ones(9 * ROWS, 1) * -100])
    for form in LOSS_FORMS:
        session, parts = st.SpiralSession(device="cpu"), parts_of(make)
        model, before = session.prepare_module(WAYS["Sequential"](parts)), values_of(parts)
        session.trainer().train_epoch(model, form(loss), [(x, y)])
        check_step(parts, before, expected_values(make, loss, CLASSES, 0.05))


@pytest.mark.parametrize("seed", range(3))
@pytest.mark.parametrize(
    ("scale", "has_linear_head", "loss"),
    [
        (1, False, nn.MeanSquaredError()),
        (1000, True, nn.MeanSquaredError()),
        (10, True, nn.MeanAbsoluteError()),
        (10, True, nn.Huber()),
    ],
)
def test_tapes_fit_a_regression_on_skewed_features(scale, has_linear_head, loss, seed):
    x = np.exp(0.7 * np.random.default_rng(seed).normal(size=(1000, 16))).astype("f4")
    x = (x - x.mean(0)) / x.std(0) / 4
    y, session = scale * x.sum(1), st.SpiralSession(device="cpu", seed=seed)
    linear_head = [nn.PoincareLinear(16, 16), nn.Linear(16, 1)]
    model = nn.Sequential(
        nn.LearnableBall(), *(linear_head if has_linear_head else [nn.PoincareMLR(16, 1)])
    )
    batches = st.dataset.from_tensors(x[:750], y[:750]).shuffle(seed).batched(32)
    session.prepare_module(model)
    session.trainer().fit(model, loss, batches, 20, progress=False)
    errors = np.asarray(st.predict(model, x[750:]).outputs)[:, 0] - y[750:]
    assert np.mean(errors**2) < 0.5 * y[750:].var()
