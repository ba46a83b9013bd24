"""The length of the default step, for every hyperbolic layer and every kind of loop."""

import copy
import functools
import pickle

import numpy as np
import pytest
from native_layers import HYPERBOLIC, SPACES, TABLE, WITH_OWN_SPACE, make_unary, public_layers
from native_layers import parameters_of as arguments_of

import spiraltorch as st
from spiraltorch import nn

DIM, ROWS = 3, 6
X = st.Tensor.randn(ROWS, DIM, seed=1)
CLASSES = st.Tensor(ROWS, 1, [0, 1, 2, 2, 0, 0])
NUMBERS = st.Tensor.randn(ROWS, DIM, seed=2)


def in_ball(layer):
    return nn.Sequential(nn.ManifoldMap(st.PoincareBall(), "expmap0"), layer)


def on_hyperboloid(*layers):
    maps = [nn.ManifoldMap(st.Lorentz(), method) for method in ("lift", "expmap0")]
    return nn.Sequential(nn.Sequential(maps), *layers)


def on_its_space(name):
    """Maps DIM features to the layer's space and applies it. The result has DIM columns."""
    row = HYPERBOLIC[name]
    outputs = DIM - (row.gives == "hyperboloid")
    make = functools.partial(make_unary, name, outputs=outputs, **row.without_points)
    if row.takes == "ball":
        return in_ball(make(DIM))
    if row.gives == "hyperboloid" and "output_dim" not in {p.name for p in arguments_of(name)}:
        return on_hyperboloid(nn.LorentzLinear(DIM, outputs), make(outputs))  # it keeps the width
    return on_hyperboloid(make(DIM))


LAYERS = {
    name: functools.partial(on_its_space, name)
    for name, row in HYPERBOLIC.items()
    if row.takes in SPACES
}
ROWWISE = [name for name in LAYERS if not HYPERBOLIC[name].mixes_rows]


class Affine(nn.Module):
    """Unlike a `Linear`, it steps in its raw coordinates: see test_standard_coordinates.py."""

    def __init__(self, **options):
        super().__init__()
        self.weight, self.bias = nn.Linear(DIM, DIM, **options).parameters()

    def forward(self, x):
        return x @ self.weight + self.bias


def parts_of(make):
    """The large last layer makes the gradient exceed every bound."""
    st.manual_seed(0)
    body, middle, head = Affine(), make(), Affine(gain=30)
    return {"body": body, "middle": middle, "hidden": Affine(), "head": head}


class Attributes(nn.Module):
    def __init__(self, parts, order):
        super().__init__()
        for name in order:
            setattr(self, name, parts[name])

    def forward(self, x):
        return self.head(self.hidden(self.middle(self.body(x))))


def with_unused_layers(parts):
    unused = {"first": nn.PoincareMLR(2, 2), "last": nn.Linear(2, 2)}
    return Attributes(parts | unused, ["first", *parts, "last"])


WAYS = {
    "Sequential": lambda parts: nn.Sequential(*parts.values()),
    "attributes": lambda parts: Attributes(parts, parts),
    "unused layers": with_unused_layers,
}


def as_subclass(loss):
    class Own(nn.Module):
        def forward(self, prediction, target):
            return loss(prediction, target)

    return Own()


def own_loop(trainer, model, loss, batches):
    for x, y in batches:
        loss(model(x), y).backward()
        trainer.apply_step(model)


LOSS_FORMS = [
    lambda loss: loss,
    lambda loss: lambda p, t: loss(p, t),
    as_subclass,
    lambda loss: lambda p, t: loss(p, t) + 100,
]
LOOPS = [
    lambda trainer, model, loss, batches: trainer.train_epoch(model, loss, batches),
    lambda trainer, model, loss, batches: trainer.fit(model, loss, batches, 1, progress=False),
    own_loop,
]
TASKS = {
    "classes": (nn.CrossEntropy(), CLASSES),
    "numbers": (nn.MeanSquaredError(), NUMBERS),
    "large numbers": (nn.MeanSquaredError(), NUMBERS * 20),
}


def parameters_of(parts):
    return [pair for part in parts.values() for pair in part.named_parameters()]


def step_factor(parameter, rate, step):
    """The manual's formula."""
    w, g = parameter.detach().numpy().astype(float), parameter.grad.numpy().astype(float)
    w, g = w[g.any(axis=1)], g[g.any(axis=1)]
    if isinstance(parameter.manifold, st.PoincareBall):
        w, g = 0 * w, g * (1 - (w * w).sum(axis=1, keepdims=True)) / 2
    size = max(np.linalg.norm(w), 0.05 * w.size**0.5)
    relative = np.linalg.norm(g) / size if w.size else 0
    gain = 10 * np.clip(0.12 / relative, 1, 100) if step == 1 and relative else 10

    def factor(step):
        q = gain * rate * relative / max(0.02 / (1 + step / 30), 0.001)
        return gain if q <= 1 else gain * (1 + np.log(q)) / q

    return max(factor(step), ROWS / 32 * min(1, factor(1)))  # the floor of a further fit


def expected_values(make, loss, y, rate, bound=None, step=1):
    """The values after one step of Riemannian SGD, by the manual's rule unless `bound` is given."""
    parts = parts_of(make)
    loss(nn.Sequential(*parts.values())(X), y).backward()
    all_parameters = [p for _, p in parameters_of(parts)]
    norm = st.optim.clip_grad_norm_(all_parameters, 1e30)

    if bound is None:
        factors = [step_factor(p, rate, step) for p in all_parameters]
        assert min(factors) < 5
    else:
        assert norm > bound or bound == np.inf
        factors = [min(1, bound / norm)] * len(all_parameters)
    groups = [{"params": [p], "lr": rate * f} for p, f in zip(all_parameters, factors, strict=True)]
    st.optim.SGD(groups, lr=rate).step()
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


@pytest.mark.parametrize("last", [lambda x: x * 3, lambda x: (x / 30).softmax()])
def test_the_last_function_may_belong_to_the_model_or_to_the_loss(last):
    make, loss = LAYERS["PoincareMLR"], nn.MeanAbsoluteError()
    session, found = st.SpiralSession(device="cpu"), []
    for tail, form in ([last], loss), ([], lambda p, t: loss(last(p), t)):
        parts = parts_of(make)
        model = session.prepare_module(nn.Sequential(*parts.values(), *tail))
        session.trainer().train_epoch(model, form, [(X, NUMBERS * 5)])
        found.append(values_of(parts))
    check_step(parts, values_of(parts_of(make)), found[0])


@pytest.mark.parametrize("task", TASKS)
@pytest.mark.parametrize("layer", ROWWISE)
def test_accumulated_parts_take_the_step_of_the_whole_batch(layer, task):
    """A batch norm has other statistics in each part, in any library."""
    (loss, y), parts, session = TASKS[task], parts_of(LAYERS[layer]), st.SpiralSession(device="cpu")
    model, before = session.prepare_module(WAYS["Sequential"](parts)), values_of(parts)
    for start, stop in (0, 1), (1, 3), (3, 4), (4, 6):
        (loss(model(X[start:stop]), y[start:stop]) * ((stop - start) / ROWS)).backward()
    session.trainer().apply_step(model)
    check_step(parts, before, expected_values(LAYERS[layer], loss, y, 0.05))
    assert not any(any(p.tape.gradient()) for p in model.parameters())


@pytest.mark.parametrize("layer", ROWWISE)
def test_a_chain_of_backward_calls_takes_the_same_step(layer):
    loss, parts, session = (
        nn.CrossEntropy(),
        parts_of(LAYERS[layer]),
        st.SpiralSession(device="cpu"),
    )
    model, before = session.prepare_module(WAYS["Sequential"](parts)), values_of(parts)
    inputs = [X]
    for part in model:
        inputs.append(part(inputs[-1]).detach())
    gradient = loss.backward(inputs.pop(), CLASSES)
    for part in reversed(list(model)):
        gradient = part.backward(inputs.pop(), gradient)
    session.trainer().apply_step(model)
    check_step(parts, before, expected_values(LAYERS[layer], loss, CLASSES, 0.05))


@pytest.mark.parametrize("layer", LAYERS)
def test_each_part_may_take_its_step_alone(layer):
    loss, parts = nn.CrossEntropy(), parts_of(LAYERS[layer])
    session = st.SpiralSession(device="cpu")
    model, before = session.prepare_module(WAYS["Sequential"](parts)), values_of(parts)
    loss(model(X), CLASSES).backward()
    for part in model:
        session.trainer().apply_step(part)
    check_step(parts, before, expected_values(LAYERS[layer], loss, CLASSES, 0.05))


@pytest.mark.parametrize("loop", LOOPS)
@pytest.mark.parametrize("layer", LAYERS)
def test_layers_behind_a_frozen_hyperbolic_one_take_the_same_step(layer, loop):
    loss, parts = nn.CrossEntropy(), parts_of(LAYERS[layer])
    frozen = [*parts["body"].parameters(), *parts["middle"].parameters()]
    for parameter in frozen:
        parameter.requires_grad_(False)
    session, before = st.SpiralSession(device="cpu"), values_of(parts)
    loop(session.trainer(), session.prepare_module(WAYS["attributes"](parts)), loss, [(X, CLASSES)])
    expected = expected_values(LAYERS[layer], loss, CLASSES, 0.05)
    count = sum(p.rows * p.cols for p in frozen)
    check_step(parts, before, np.concatenate([before[:count], expected[count:]]))


@pytest.mark.parametrize("loop", LOOPS)
@pytest.mark.parametrize("layer", LAYERS)
@pytest.mark.parametrize("prepared", [[], ["body", "middle"]])
@pytest.mark.filterwarnings("error")
def test_parameters_without_tapes_take_the_same_step(prepared, layer, loop):
    loss, parts, session = nn.CrossEntropy(), parts_of(LAYERS[layer]), st.SpiralSession("cpu")
    model, before = WAYS["Sequential"](parts), values_of(parts)
    for name in prepared:
        session.prepare_module(parts[name])
    loop(session.trainer(), model, loss, [(X, CLASSES)])
    check_step(parts, before, expected_values(LAYERS[layer], loss, CLASSES, 0.05))
    assert parts["head"].weight.tape is None and parts["head"].weight.grad is None


def test_apply_step_warns_without_a_gradient():
    session = st.SpiralSession(device="cpu")
    for model in nn.Linear(2, 2), session.prepare_module(nn.Linear(2, 2)):
        with pytest.warns(RuntimeWarning, match="no parameter of the module has a gradient"):
            session.trainer().apply_step(model)


def test_apply_projects_the_rows_of_a_table_that_were_not_read():
    table = st.SpiralSession(device="cpu").prepare_module(nn.PoincareEmbedding(2000, 2))
    with st.no_grad():
        table.weight[7] = st.Tensor([[2.0, 2.0]])
    table(st.Tensor([[0.0]])).sum().backward()
    table.weight.tape.apply(table.weight)
    assert np.linalg.norm(table.weight.detach().numpy()[7]) < 1


def test_apply_stays_unbounded():
    make, loss = LAYERS["PoincareMLR"], nn.CrossEntropy()
    parts = parts_of(make)
    model = st.SpiralSession(device="cpu").prepare_module(WAYS["Sequential"](parts))
    before = values_of(parts)
    loss(model(X), CLASSES).backward()
    for parameter in model.parameters():
        parameter.tape.apply(parameter)
    check_step(parts, before, expected_values(make, loss, CLASSES, 0.05, np.inf))


@pytest.mark.parametrize("has_tapes", [False, True])
def test_apply_step_takes_the_optimisers_step(has_tapes):
    found, session = [], st.SpiralSession(device="cpu")
    for loop in LOOPS[0], own_loop:
        parts = parts_of(LAYERS["PoincareMLR"])
        model = WAYS["Sequential"](parts)
        if has_tapes:
            session.prepare_module(model)
        trainer = session.trainer(st.optim.Adam(model.parameters()), clip_norm=0.5)
        loop(trainer, model, nn.CrossEntropy(), [(X, CLASSES)] * 3)
        found.append(values_of(parts))
        assert trainer.step == 3
    np.testing.assert_allclose(*found, atol=1e-6)


def test_apply_step_returns_the_norm_and_refuses_one_that_is_not_finite():
    model, trainer = nn.Linear(1, 2, bias=False), st.ModuleTrainer(clip_norm=1)
    model.weight.grad = st.Tensor([[3.0, 4.0]])
    assert trainer.apply_step(model) == pytest.approx(5)
    before, model.weight.grad = model.weight.data(), st.Tensor([[float("inf"), 0.0]])
    with pytest.raises(st.InvalidArgument, match="apply_step.*the gradient of 'linear::weight'"):
        trainer.apply_step(model)
    assert model.weight.data() == before and model.weight.grad is None and trainer.step == 1


def test_a_checkpoint_between_backward_and_the_step_keeps_the_bound(tmp_path):
    make, loss, session = LAYERS["PoincareMLR"], nn.CrossEntropy(), st.SpiralSession(device="cpu")
    first, parts = (parts_of(make) for _ in range(2))
    model, again = (session.prepare_module(WAYS["Sequential"](p)) for p in (first, parts))
    loss(model(X), CLASSES).backward()
    session.trainer().checkpoint(tmp_path / "checkpoint", model)
    trainer = session.trainer()
    trainer.resume(tmp_path / "checkpoint", again)
    trainer.apply_step(again)
    check_step(parts, values_of(first), expected_values(make, loss, CLASSES, 0.05))


def test_the_advice_on_a_diverging_default_step_names_only_the_data():
    session = st.SpiralSession(device="cpu", seed=0)
    model = session.prepare_module(in_ball(nn.PoincareMLR(DIM, DIM)))
    with pytest.warns(RuntimeWarning, match="diverges. Scale inputs and targets to a .* 1$"):
        session.trainer().train_epoch(model, nn.MeanSquaredError(), [(X, X), (X, X * 1e4)])


def test_every_hyperbolic_layer_has_a_row():
    names = {n for n in public_layers() if n.startswith(("Poincare", "Lorentz", "Hyperbolic"))}
    tables = {name for name, row in HYPERBOLIC.items() if row.takes == "indices"}  # no input to map
    missing = sorted(names - set(LAYERS) - tables - WITH_OWN_SPACE)
    assert not missing, f"{missing} need rows with the spaces `takes` and `gives` in {TABLE}"


@pytest.mark.parametrize("rate", [0.005, 0.5])
def test_other_rates_follow_the_same_rule(rate):
    make, loss = LAYERS["PoincareMLR"], nn.CrossEntropy()
    session, parts = st.SpiralSession(device="cpu", hyper_learning_rate=rate), parts_of(make)
    model, before = session.prepare_module(WAYS["Sequential"](parts)), values_of(parts)
    session.trainer().train_epoch(model, loss, [(X, CLASSES)])
    check_step(parts, before, expected_values(make, loss, CLASSES, rate))


@pytest.mark.parametrize("loop", [LOOPS[0], own_loop])
def test_a_schedule_shortens_bounded_steps(loop):
    make, loss, scheduler = LAYERS["PoincareMLR"], nn.CrossEntropy(), st.optim.StepLR(1, 0.25)
    parts, trainer = parts_of(make), st.ModuleTrainer(scheduler=scheduler)
    model = st.SpiralSession(device="cpu").prepare_module(WAYS["Sequential"](parts))
    start, before = {k: v.clone() for k, v in model.state_dict().items()}, values_of(parts)
    loop(trainer, model, loss, [(X, CLASSES)])
    model.load_state_dict(start)
    scheduler.step()
    loop(trainer, model, loss, [(X, CLASSES)])
    whole = expected_values(make, loss, CLASSES, 0.05, step=1) - before  # the weights are initial
    check_step(parts, before, before + whole / 4)


@pytest.mark.parametrize(
    ("make", "has_tapes", "clip_norm"),
    [
        (LAYERS["PoincareMLR"], False, None),
        (LAYERS["PoincareMLR"], True, 1e30),
        (LAYERS["PoincareMLR"], True, 2.0),
    ],
)
@pytest.mark.parametrize("loop", LOOPS)
def test_other_steps_are_those_of_sgd(make, has_tapes, clip_norm, loop):
    parts, loss = parts_of(make), nn.CrossEntropy()
    model, before = with_unused_layers(parts), values_of(parts)
    if has_tapes:
        st.SpiralSession(device="cpu").prepare_module(model)
    trainer = st.ModuleTrainer(fallback_learning_rate=0.05, clip_norm=clip_norm)
    loop(trainer, model, loss, [(X, CLASSES)])
    bound = clip_norm if clip_norm == 2 else np.inf
    check_step(parts, before, expected_values(make, loss, CLASSES, 0.05, bound))


@pytest.mark.parametrize("count", [29, 300, 569, 10**9])
def test_the_bound_falls_with_the_count_of_steps(count):
    make, loss, session = LAYERS["PoincareFC"], nn.CrossEntropy(), st.SpiralSession(device="cpu")
    parts = parts_of(make)
    model, before = session.prepare_module(WAYS["Sequential"](parts)), values_of(parts)
    for parameter in model.parameters():
        parameter.tape.set_step_count(count)
    session.trainer().train_epoch(model, loss, [(X, CLASSES)])
    check_step(parts, before, expected_values(make, loss, CLASSES, 0.05, step=count + 1))
    assert {parameter.tape.step_count() for parameter in model.parameters()} == {count + 1}


def counts_of(model):
    return [parameter.tape.step_count() for parameter in model.parameters()]


def test_the_count_belongs_to_the_tape(tmp_path):
    session, loss = st.SpiralSession(device="cpu"), nn.CrossEntropy()
    whole, first, second = (
        session.prepare_module(WAYS["Sequential"](parts_of(LAYERS["PoincareMLR"]))) for _ in "123"
    )
    session.trainer().train_epoch(whole, loss, [(X, CLASSES)] * 5)

    # Neither a new trainer nor a checkpoint starts it again.
    session.trainer().train_epoch(first, loss, [(X, CLASSES)] * 2)
    own_loop(trainer := session.trainer(), first, loss, [(X, CLASSES)])
    trainer.checkpoint(tmp_path / "checkpoint")
    (trainer := session.trainer()).resume(tmp_path / "checkpoint", second)
    assert trainer.step == 1 and set(counts_of(second)) == {3}
    trainer.train_epoch(second, loss, [(X, CLASSES)] * 2)
    assert counts_of(second) == counts_of(whole)

    for copier in copy.copy, copy.deepcopy, lambda tape: pickle.loads(pickle.dumps(tape)):
        assert copier(whole[0].weight.tape).step_count() == 5


def test_a_tape_counts_the_steps_that_it_takes():
    session = st.SpiralSession(device="cpu")
    model = session.prepare_module(nn.Sequential(nn.Linear(DIM, DIM), nn.Linear(DIM, DIM)))
    model[0].bias.requires_grad_(False)
    session.trainer().train_epoch(model, nn.CrossEntropy(), [(X, CLASSES)] * 2)
    model[1].bias.tape.apply(model[1].bias)
    model.zero_grad()
    with pytest.raises(st.InvalidArgument, match="finite"):
        session.trainer().train_epoch(model, nn.MeanSquaredError(), [(X, X * float("inf"))])
    assert counts_of(model) == [2, 0, 2, 3]
    for bad in -1, 2**63 - 1:
        with pytest.raises(st.InvalidArgument, match="count: got"):
            model[0].bias.tape.set_step_count(bad)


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
        st.PoincareBall().expmap0, *(linear_head if has_linear_head else [nn.PoincareMLR(16, 1)])
    )
    batches = st.dataset.from_tensors(x[:750], y[:750]).shuffle(seed).batched(32)
    session.prepare_module(model)
    session.trainer().fit(model, loss, batches, 20, progress=False)
    errors = np.asarray(st.predict(model, x[750:]).outputs)[:, 0] - y[750:]
    assert np.mean(errors**2) < 0.5 * y[750:].var()
