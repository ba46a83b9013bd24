"""Freezing, modes, step counts, checkpoints and masked classes when a model is trained further."""

import copy
import math
import pickle
import threading

import numpy as np
import pandas as pd
import pytest
from sklearn import metrics

import spiraltorch as st
from spiraltorch import nn, optim

pytestmark = pytest.mark.filterwarnings("error")

MSE = nn.MeanSquaredError()
X = 0.3 * st.Tensor.randn(32, 4, seed=1)
BATCHES = st.dataset.from_tensors(X, X.sum(1)).batched(8)
OPTIMIZERS = [optim.Adam, optim.AdamW, optim.RiemannianAdam]
MANIFOLDS = [nn.Euclidean(), st.PoincareBall(), st.Lorentz()]


def with_batch_norm():
    body = nn.Sequential(nn.Linear(4, 4), nn.Dropout(0.5), st.PoincareBall().expmap0)
    model = nn.Sequential(body, nn.PoincareBatchNorm(4), nn.PoincareMLR(4, 1))
    model(X)  # gives the batch norm its first statistics
    return model


def fit(model, epochs=1, batches=BATCHES, **options):
    trainer = st.ModuleTrainer(optimizer=optim.Adam(model.parameters()))
    return trainer.fit(model, MSE, batches, epochs, progress=False, **options)


def buffers(model):
    return [buffer.data() for _, buffer in model.named_buffers()]


class EachBatch:
    def __init__(self, function):
        self.on_batch_end = function


def test_a_frozen_batch_norm_uses_and_keeps_its_statistics():
    model = with_batch_norm()
    fit(model)
    norm, points = model[1].requires_grad_(False), model[0](X).detach()
    before, expected = buffers(norm), norm.eval()(points).tolist()
    assert norm.train()(points).tolist() == expected
    assert norm(points[:1]).tolist() == expected[:1]
    assert buffers(norm) == before

    norm.weight.requires_grad_(True)
    norm(points)
    assert buffers(norm) != before


def modes_in_fit(model, epochs=1, callbacks=()):
    seen = set()
    note = EachBatch(lambda state: seen.add(tuple(part.training for part in state.module)))
    fit(model, epochs, validation=BATCHES, callbacks=[note, *callbacks])
    return seen


def test_fit_keeps_the_evaluation_mode_of_a_part_only_in_a_training_model():
    model = with_batch_norm()
    model[1].eval()
    assert modes_in_fit(model, 2) == {(True, False, True)}
    assert modes_in_fit(model.eval()) == {(True, True, True)}

    class Evaluates:
        def on_epoch_end(self, state):
            state.module.eval()

    model[0].eval()
    assert modes_in_fit(model, 3, [Evaluates()]) == {(False, True, True)}


@pytest.mark.parametrize(
    "duplicate", [lambda x: x, copy.deepcopy, lambda x: pickle.loads(pickle.dumps(x))]
)
def test_an_opened_part_is_trained_in_training_mode_unless_the_user_says_otherwise(
    duplicate, tmp_path
):
    with_batch_norm().save(tmp_path / "model")
    rows = {"a": np.arange(40.0), "y": np.arange(40.0) / 3}
    for body in nn.open(tmp_path / "model"), st.fit_table(rows, "y", epochs=1).model:
        x = X if isinstance(body, nn.Sequential) else X[:, :1]
        st.predict(body, x)
        for is_set, part in (False, duplicate(body)), (True, duplicate(copy.deepcopy(body).eval())):
            model = nn.Sequential(part, nn.Linear(1, 1, name="new"))
            fit(model, batches=[(x, X[:, :1])])
            assert {module.training for module in part.modules()} == {not is_set}


def test_recording_a_model_does_not_put_its_opened_part_into_evaluation_mode(tmp_path):
    with_batch_norm().save(tmp_path / "body")
    model = nn.Sequential(nn.open(tmp_path / "body"), abs)
    model.save(tmp_path / "model", example=X)
    assert modes_in_fit(model) == {(True, True)}


def test_a_refused_batch_leaves_the_running_statistics():
    model = with_batch_norm()
    before = buffers(model)
    with pytest.raises(st.Error, match="finite"):
        fit(model, batches=[(X, X[:, :1] * math.nan)])
    assert buffers(model) == before


@pytest.mark.parametrize("has_tapes", [False, True])
def test_a_callback_may_unfreeze_a_part_within_an_epoch(has_tapes):
    def train(parts):
        session = st.SpiralSession(device="cpu", seed=0)
        model = nn.Sequential(nn.Linear(4, 4).requires_grad_(False), nn.Linear(4, 1))
        if has_tapes:
            session.prepare_module(model)
        trainer = session.trainer(
            None if has_tapes else optim.Adam(model.parameters()), clip_norm=0.1
        )
        unfreeze = EachBatch(lambda state: model.requires_grad_(True))
        for part in parts:
            trainer.fit(model, MSE, part, 1, callbacks=[unfreeze], progress=False)
        return [parameter.data() for parameter in model.parameters()]

    batches = list(BATCHES)
    assert train([batches]) == train([[batch] for batch in batches])


def point_on(manifold):
    return nn.Parameter(
        st.Tensor([[1.0 if isinstance(manifold, st.Lorentz) else 0.0, 0.0, 0.0]]), manifold
    )


@pytest.mark.parametrize("manifold", MANIFOLDS, ids=repr)
@pytest.mark.parametrize("kind", OPTIMIZERS)
def test_a_late_parameter_steps_as_in_a_new_optimizer(kind, manifold):
    early, late, fresh = (point_on(manifold) for _ in range(3))
    optimizer = kind([early, late], lr=0.01)
    for _ in range(200):
        optimizer.zero_grad()
        early[:, 1:].sum().backward()
        optimizer.step()
    early, late, optimizer = pickle.loads(pickle.dumps((early, late, optimizer)))
    new = kind([fresh], lr=0.01)
    for parameter, its in [(late, optimizer), (fresh, new)] * 5:
        its.zero_grad()
        parameter[:, 1:].sum().backward()
        its.step()
    assert late.data() == fresh.data()
    assert optimizer.state_dict()["parameter_steps"] == [200, 5]


def test_a_state_without_counts_takes_the_optimizers_and_bad_counts_are_refused():
    first, second = point_on(nn.Euclidean()), point_on(nn.Euclidean())
    optimizer = optim.Adam([first, second])
    for loss in first.sum, first.sum, (first + second).sum:
        optimizer.zero_grad()
        loss().backward()
        optimizer.step()
    state = optimizer.state_dict()
    for counts in [3], [3, -1], [3, 4]:
        with pytest.raises(st.InvalidArgument, match="parameter_steps"):
            optimizer.load_state_dict({**state, "parameter_steps": counts})
    assert state.pop("parameter_steps") == [3, 1]

    optimizer.load_state_dict(state)
    second.zero_grad()
    optimizer.step()
    assert optimizer.state_dict()["parameter_steps"] == [4, 3]


@pytest.mark.parametrize(
    "way", ["load", "load_state_dict", "open", "copy", "pickle", "prepare again"]
)
def test_a_trained_model_continues_at_the_least_bound(way, tmp_path):
    def make():
        return nn.Sequential(nn.Linear(4, 4), st.PoincareBall().expmap0, nn.PoincareMLR(4, 1))

    session = st.SpiralSession(device="cpu", seed=0)
    trained = session.prepare_module(make())
    session.trainer().fit(trained, MSE, BATCHES, 150, progress=False)
    trained.save(tmp_path / "model")
    expected = session.prepare_module(copy.deepcopy(trained))
    for parameter in expected.parameters():
        parameter.tape.set_step_count(10**6)

    loaded = make()
    model = {
        "load": lambda: loaded.load(tmp_path / "model") and loaded,
        "load_state_dict": lambda: loaded.load_state_dict(trained.state_dict()) and loaded,
        "open": lambda: nn.open(tmp_path / "model"),
        "copy": lambda: copy.deepcopy(trained),
        "pickle": lambda: pickle.loads(pickle.dumps(trained)),
        "prepare again": lambda: trained,
    }[way]()
    for one in session.prepare_module(model), expected:
        session.trainer().train_epoch(one, MSE, [(X, X[:, :1])])
    for found, wanted in zip(model.parameters(), expected.parameters(), strict=True):
        np.testing.assert_allclose(found.data(), wanted.data(), atol=1e-6)


def test_a_new_head_beside_loaded_weights_starts_at_the_first_bound():
    model = nn.Sequential(nn.Linear(4, 4, name="body"), nn.Linear(4, 1, name="head"))
    st.SpiralSession(device="cpu").prepare_module(model)
    body = {name: st.Tensor(value.tolist()) for name, value in model[0].state_dict().items()}
    model.load_state_dict(body, strict=False)
    assert [parameter.tape.step_count() for parameter in model.parameters()] == [600, 600, 0, 0]


@pytest.mark.parametrize("way", ["load", "open", "state", "copied state", "parameters", "reset"])
def test_loaded_initial_weights_train_as_if_they_had_not_been_loaded(way, tmp_path):
    def make():
        return nn.Sequential(nn.Linear(4, 4), st.PoincareBall().expmap0, nn.PoincareMLR(4, 1))

    def train(model):
        session = st.SpiralSession(device="cpu", seed=0)
        session.trainer().fit(session.prepare_module(model), MSE, BATCHES, 3, progress=False)
        return [parameter.data() for parameter in model.parameters()]

    first, model = make(), make()
    first.save(tmp_path / "model")
    if way == "load":
        model.load(tmp_path / "model")
    elif way == "open":
        model = nn.open(tmp_path / "model")
    else:
        if way == "reset":
            train(model)
        state = dict(first.named_parameters()) if way == "parameters" else first.state_dict()
        model.load_state_dict(copy.deepcopy(state) if way == "copied state" else state)
    np.testing.assert_array_equal(np.concatenate(train(model)), np.concatenate(train(first)))


def prepared():
    layers = nn.Linear(4, 4), st.PoincareBall().expmap0, nn.PoincareMLR(4, 1)
    return st.SpiralSession(device="cpu", seed=0).prepare_module(nn.Sequential(layers))


def counts(model):
    return {parameter.tape.step_count() for parameter in model.parameters()}


def as_arrays(model):
    return {name: np.array(value.tolist(), "f4") for name, value in model.state_dict().items()}


def loader_of_state(way, model, path):
    """Returns a function that loads the present state of `model` into a model."""
    if way in ("file", "checkpoint"):
        model.save(path) if way == "file" else st.ModuleTrainer().checkpoint(path, model)
        return lambda other: other.load(path)
    state = as_arrays(model) if way == "arrays" else copy.deepcopy(model.state_dict())
    return lambda other: other.load_state_dict(state)


@pytest.mark.parametrize("way", ["state", "file", "checkpoint"])
def test_loading_a_models_own_state_changes_nothing_that_follows(way, tmp_path):
    def train(reloads):
        st.manual_seed(0)
        model = prepared()
        for _ in range(3):
            if reloads:
                loader_of_state(way, model, tmp_path / "model")(model)
            st.ModuleTrainer().train_epoch(model, MSE, BATCHES)
        return [parameter.data() for parameter in model.parameters()]

    assert train(True) == train(False)


@pytest.mark.parametrize("has_tapes", [False, True])
@pytest.mark.parametrize(
    ("way", "count"), [("state", 4), ("file", 4), ("checkpoint", 4), ("arrays", 600)]
)
def test_a_state_carries_its_counts_of_steps(way, count, has_tapes, tmp_path):
    model, new = prepared(), prepared()
    for parameter in model.parameters() if not has_tapes else ():
        parameter.detach_tape()
    trainer = st.ModuleTrainer(optimizer=None if has_tapes else optim.AdamW(model.parameters()))
    trainer.train_epoch(model, MSE, BATCHES)
    load = loader_of_state(way, model, tmp_path / "model")
    trainer.train_epoch(model, MSE, BATCHES)
    load(model), load(new)
    assert counts(st.SpiralSession(device="cpu").prepare_module(model)) == {count}
    assert counts(new) == {600}


@pytest.mark.parametrize("has_trained_body", [False, True])
def test_arrays_count_as_trained_whatever_their_values(has_trained_body):
    source, model = prepared(), prepared()
    if has_trained_body:
        fit(source)
        source[2] = nn.PoincareMLR(4, 1)
    model.load_state_dict(as_arrays(source))
    assert counts(model) == {600}


def test_arrays_with_a_new_hyperbolic_head_leave_a_trained_model_its_encoding():
    def loader(offset):
        x = np.linspace(0, 1, 20)
        return st.dataset.from_table({"x": x + offset, "y": x}, "y").loader().batched(10)

    session = st.SpiralSession(device="cpu", seed=0)
    model = nn.Sequential(nn.Linear(1, 4), st.PoincareBall().expmap0, nn.PoincareMLR(4, 1))
    session.trainer().fit(session.prepare_module(model), MSE, loader(0), 1, progress=False)
    encoding = model.metadata()["table"]

    model[2] = nn.PoincareMLR(4, 1)
    session.prepare_module(model).load_state_dict(as_arrays(model))
    session.trainer().fit(model, MSE, loader(0.2), 1, progress=False)
    assert model.metadata()["table"] == encoding


def test_a_model_that_is_reset_to_its_initial_weights_takes_the_new_encoding():
    model = nn.Linear(1, 1)
    initial = {name: value.detach().clone() for name, value in model.state_dict().items()}
    for offset in 0, 1000:
        x = np.linspace(0, 1, 20)
        loader = st.dataset.from_table({"x": x + offset, "y": x}, "y").loader()
        model.load_state_dict(initial)
        trainer = st.ModuleTrainer(optimizer=optim.Adam(model.parameters()))
        trainer.fit(model, MSE, loader.batched(10), 1, progress=False)
        assert model.metadata()["table"] == loader.encoding.to_json()


def test_fit_trains_a_batch_norm_in_evaluation_mode_until_it_has_statistics():
    model = nn.Sequential(st.PoincareBall().expmap0, nn.PoincareBatchNorm(4), nn.PoincareMLR(4, 1))
    for is_trained in True, False:
        model[1].eval()
        assert modes_in_fit(model, 2) == {(True, is_trained, True)}


def test_fit_trains_a_slice_of_a_model_in_evaluation_mode_in_training_mode():
    model = nn.Sequential(nn.Dropout(0.5), nn.Linear(4, 1), nn.Sigmoid())
    assert modes_in_fit(model.eval()[:-1]) == {(True, True)}


def test_a_batch_norm_that_is_frozen_without_statistics_follows_its_batches(tmp_path):
    points = st.PoincareBall().expmap0(X)
    norm, unfrozen = nn.PoincareBatchNorm(4).requires_grad_(False), nn.PoincareBatchNorm(4)

    def resumed(norm):
        st.ModuleTrainer().checkpoint(tmp_path / "run", norm)
        st.ModuleTrainer().resume(tmp_path / "run", out := nn.PoincareBatchNorm(4))
        return out.requires_grad_(False)

    def after_a_refused_batch(norm):
        model = nn.Sequential(norm, nn.PoincareMLR(4, 1))
        with pytest.raises(st.Error, match="finite"):
            fit(model, batches=[(points, X[:, :1] * math.nan)])
        return norm

    for interrupt in (
        copy.deepcopy,
        resumed,
        after_a_refused_batch,
        lambda norm: norm.load_state_dict(norm.state_dict()) and norm,
        lambda norm: norm.save(tmp_path / "norm") or (norm.load(tmp_path / "norm") and norm),
    ):
        norm(points[:1])
        for _ in range(2):
            assert norm(points).tolist() == unfrozen(points).tolist()
            assert buffers(norm) == buffers(unfrozen)
            norm = interrupt(norm)

    # Loaded statistics stay.
    opened = nn.open(tmp_path / "norm").train().requires_grad_(False)
    unfrozen(0.5 * points)
    norm.load_state_dict(unfrozen.state_dict())
    for one in norm, opened:
        before = buffers(one)
        one(points)
        assert buffers(one) == before


def test_a_batch_norm_that_the_optimizer_lacks_trains_only_its_statistics():
    model = with_batch_norm()
    before, weight = buffers(model), model[1].weight.tolist()
    optimizer = optim.Adam([*model[0].parameters(), *model[2].parameters()])
    st.ModuleTrainer(optimizer=optimizer).fit(model, MSE, BATCHES, 1, progress=False)
    assert buffers(model) != before
    assert model[1].weight.tolist() == weight


@pytest.mark.parametrize(("changes", "count"), [(1, 0), (5, 600)])
def test_an_initialiser_leaves_weights_untrained_and_updates_in_place_do_not(changes, count):
    source, model = nn.Linear(4, 1, bias=False), nn.Linear(4, 1, bias=False)
    with st.no_grad():
        for _ in range(changes):
            source.weight.copy_(0.9 * source.weight)
    st.SpiralSession(device="cpu").prepare_module(model).load_state_dict(source.state_dict())
    assert model.weight.tape.step_count() == count


def test_a_pickle_without_a_count_does_not_pass_for_initial_weights():
    model = st.SpiralSession(device="cpu").prepare_module(nn.Linear(4, 1, bias=False))
    released = nn.Parameter.__new__(nn.Parameter)
    released.__setstate__(model.weight.__getstate__()[:6])  # as 0.8.0 pickled it
    model.load_state_dict({name: released for name, _ in model.named_parameters()})
    assert model.weight.tape.step_count() == 600


def test_a_state_that_was_overwritten_counts_as_trained():
    model = st.SpiralSession(device="cpu").prepare_module(nn.Linear(4, 1))
    state = model.state_dict()
    state["linear::weight"] = state["linear::weight"].clone().fill_(1)
    model.load_state_dict(state)
    assert [parameter.tape.step_count() for parameter in model.parameters()] == [600, 0]


@pytest.mark.parametrize("has_tapes", [False, True])
@pytest.mark.parametrize(
    "last", ["backward", "step", "refused step", "step, backward", "step, read"]
)
def test_a_checkpoint_has_the_gradients_that_no_step_has_used(last, has_tapes, tmp_path):
    def make():
        model = nn.Sequential(nn.Embedding(100, 2), nn.Linear(2, 1))
        return st.SpiralSession(device="cpu").prepare_module(model) if has_tapes else model

    model = make()
    optimizer = optim.SGD(model.parameters())
    for action in ["backward", *last.split(", ")]:
        if action == "backward":
            model(st.Tensor([[3.0]])).backward()
        elif action == "step":
            optimizer.step()
        elif action == "read":
            assert all(parameter.grad is not None for parameter in model.parameters())
        elif not has_tapes:  # a tape refuses such a gradient at once
            model[1].bias.grad = st.Tensor([[math.nan]])
            with pytest.raises(st.Error, match="finite"):
                optimizer.step()
        else:
            optimizer.step()
    st.ModuleTrainer().checkpoint(tmp_path / "run", model)

    resumed = make()
    st.ModuleTrainer().resume(tmp_path / "run", resumed)
    for own, other in zip(resumed.parameters(), model.parameters(), strict=True):
        found = [0.0] * len(own.data()) if own.grad is None else own.grad.data()
        assert found == (other.grad.data() if last.endswith("backward") else [0.0] * len(found))


@pytest.mark.parametrize(
    ("first", "second"),
    [
        ({"monitor": "r2"}, {}),
        ({}, {"monitor": "mean_absolute_error"}),
        ({"monitor": "r2"}, {"monitor": "mean_absolute_error"}),
    ],
)
def test_a_resumed_fit_with_another_monitor_restores_its_own_best_epoch(first, second, tmp_path):
    def start():
        st.manual_seed(0)
        model = nn.Linear(4, 1)
        return model, st.ModuleTrainer(optimizer=optim.Adam(model.parameters(), lr=0.05))

    def run(model, trainer, epochs, early, callbacks=()):
        stopping, names = st.EarlyStopping(100, **early), ["mean_absolute_error", "r2"]
        return trainer.fit(
            model,
            MSE,
            BATCHES,
            epochs,
            BATCHES,
            early_stopping=stopping,
            metrics=names,
            callbacks=callbacks,
            progress=False,
        )

    class Stores:
        def on_epoch_end(self, state):
            state.trainer.checkpoint(tmp_path / "run")

    run(*start(), 3, first, [Stores()])
    model, trainer = start()
    trainer.resume(tmp_path / "run", model)
    history = run(model, trainer, 8, second)
    costs = [
        stats.metrics["mean_absolute_error"] if second else stats.mean_loss for _, stats in history
    ]
    assert history.best_epoch == np.argmin(costs) >= 3
    assert (
        trainer.evaluate(model, MSE, BATCHES).mean_loss == history[history.best_epoch][1].mean_loss
    )


@pytest.mark.parametrize("classes", [2, 4])
@pytest.mark.parametrize(
    "ending", [lambda x: x, st.Tensor.log_softmax], ids=["logits", "log_softmax"]
)
def test_metrics_and_predictions_take_masked_classes(ending, classes):
    draw = np.random.default_rng(0)
    logits, truth = draw.normal(size=(40, classes)).astype("f4"), np.arange(40) % classes
    logits[np.arange(0, 40, 3), (truth[::3] + 1) % classes] = -np.inf
    shares = np.exp(logits, dtype="f8") / np.exp(logits, dtype="f8").sum(axis=1, keepdims=True)
    expected = {
        "accuracy": metrics.accuracy_score(truth, shares.argmax(axis=1)),
        "log_loss": metrics.log_loss(truth, shares),
        "auc": metrics.roc_auc_score(
            truth, shares[:, 1] if classes == 2 else shares, multi_class="ovr"
        ),
    }
    outputs = ending(st.Tensor(logits))
    for name, value in expected.items():
        for target in truth[:, None], np.eye(classes)[truth]:
            metric = st.metric_named(name)
            metric.update(outputs, st.Tensor(target.astype("f4")))
            assert metric.value() == pytest.approx(value, rel=1e-5), name

    prediction = st.Prediction(outputs)
    assert prediction.classes == shares.argmax(axis=1).tolist()
    np.testing.assert_allclose(prediction.probabilities, shares, atol=1e-6)
    assert "probability" in repr(prediction)


@pytest.mark.parametrize("row", [[-math.inf, -math.inf], [0, math.inf], [0, math.nan], [-math.inf]])
def test_rows_without_a_possible_class_are_refused(row):
    with pytest.raises(st.Error, match="finite"):
        _ = st.Prediction(st.Tensor([row]), ["no", "yes"]).classes
    with pytest.raises(st.Error, match="finite"):
        st.metric_named("accuracy").update(st.Tensor([row]), st.Tensor([[0.0]]))


@pytest.mark.parametrize(
    "targets",
    [
        np.array([0, 1.0, 2], dtype=object),
        pd.Series([0, 1, 2], index=[2, 1, 0], dtype=object),
        pd.Series([st.Tensor.full(1, 2, i) for i in range(3)], index=[5, 6, 7]),
    ],
)
def test_from_text_takes_a_column_of_objects(targets):
    loader = st.dataset.from_text(["a b", "c d", "e f"], st.NgramEncoder(8), targets)
    assert [y.data()[0] for _, y in loader] == [0, 1, 2]


def test_copies_do_not_rewind_the_generator_of_another_thread():
    rows = {"town": [f"town {i % 300}" for i in range(1200)], "y": np.arange(1200) / 7}
    models = [
        nn.Embedding(20000, 64),
        st.fit_table(rows, "y", epochs=1, categories="indices").model,
    ]
    drawn, is_done = [], threading.Event()

    def draw():
        while not is_done.is_set():
            drawn.append(st.Tensor.rand(1, 4).data())

    st.manual_seed(0)
    thread = threading.Thread(target=draw)
    thread.start()
    for _ in range(5):
        copy.deepcopy(models)
    is_done.set()
    thread.join()
    st.manual_seed(0)
    assert drawn == [st.Tensor.rand(1, 4).data() for _ in drawn]


@pytest.mark.parametrize("duplicate", [copy.deepcopy, lambda x: pickle.loads(pickle.dumps(x))])
@pytest.mark.parametrize("order", [1, -1])
def test_a_parameter_that_is_copied_with_its_model_and_optimizer_stays_theirs(order, duplicate):
    model = nn.Linear(2, 1)
    things = [model.weight, model, optim.SGD(model.parameters(), lr=1)]
    weight, twin, optimizer = duplicate(things[::order])[::order]
    weight.sum().backward()
    optimizer.step()
    assert twin.weight.data() == weight.data() == (model.weight - 1).data()
