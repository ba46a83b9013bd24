"""One model that several threads load, train and predict with."""

import copy
import pickle
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn

X = st.Tensor.randn(8, 2, seed=0)


def table_model(seed):
    """Returns a model whose weights, scales and names of classes all depend on the seed."""
    a = np.random.default_rng(seed).normal(seed, 1, (40, 2))
    labels = [f"{'ab'[int(x > seed)]}{seed}" for x in a[:, 0]]
    rows = (
        st.dataset.from_table({"u": a[:, 0], "v": a[:, 1], "y": labels}, "y").loader().batched(20)
    )
    session = st.SpiralSession("cpu", seed=seed)
    model = session.prepare_module(nn.Sequential(nn.Linear(2, 64), nn.ReLU(), nn.Linear(64, 2)))
    session.trainer().fit(model, nn.CrossEntropy(), rows, 2, progress=False)
    return model


def answers_during(change, answer):
    """Returns the distinct answers of three threads while this thread calls `change`."""
    done = threading.Event()

    def ask():
        found = {answer()}
        while not done.is_set():
            found.add(answer())
        return found

    with ThreadPoolExecutor(3) as pool:
        askers = [pool.submit(ask) for _ in range(3)]
        try:
            change()
        finally:
            done.set()
        return set().union(*(asker.result() for asker in askers))


@pytest.mark.parametrize("from_file", [True, False])
def test_each_prediction_during_loads_is_one_models(from_file, tmp_path):
    models, live, rows = [table_model(1), table_model(2)], table_model(1), {"u": [1.0], "v": [2.0]}
    for i, model in enumerate(models):
        model.save(tmp_path / f"{i}.safetensors")

    def answer(model=live):
        prediction = st.predict(model, rows)
        return *prediction.names, *prediction.outputs.data()

    def reload():
        for i in range(100):
            if from_file:
                live.load(tmp_path / f"{i % 2}.safetensors")
            else:
                live.load_state_dict(models[i % 2].state_dict())

    assert answers_during(reload, answer) <= {answer(model) for model in models}
    assert answer() == answer(models[1])


@pytest.fixture(scope="module")
def saved_tables(tmp_path_factory):
    """A folder with rows, and two models of `fit_table` whose scales differ."""
    folder = tmp_path_factory.mktemp("tables")
    (folder / "rows.csv").write_text("u,v\n" + "1.5,2.5\n" * 200, encoding="utf-8")
    for i in range(2):
        a = np.random.default_rng(i).normal(4 * i, 1, (40, 2))
        fit = st.fit_table({"u": a[:, 0], "v": a[:, 1], "y": a[:, 0] > 4 * i}, "y", epochs=3)
        fit.model.save(folder / f"{i}.safetensors")
    return folder


COLUMNS = {"u": [1.5] * 200, "v": [2.5] * 200}
ROWS_IN = {
    "path": lambda folder: folder / "rows.csv",
    "dict": lambda _: COLUMNS,
    "records": lambda _: [{"u": 1.5, "v": 2.5}] * 200,
    "arrow": lambda _: pytest.importorskip("pyarrow").table(COLUMNS),
    "tensor": lambda _: X,
}
PREDICTORS = {
    "method": st.TableModel.predict,
    "function": st.predict,
    "trainer": lambda model, rows: st.ModuleTrainer("cpu").predict(model, rows),
}


@pytest.mark.parametrize("predictor", PREDICTORS)
@pytest.mark.parametrize("form", ROWS_IN)
def test_every_predict_of_a_table_model_waits_for_a_load(saved_tables, form, predictor):
    paths = [saved_tables / f"{i}.safetensors" for i in range(2)]
    live, rows = st.TableModel.open(paths[0]), ROWS_IN[form](saved_tables)

    def answer(model=live):
        return tuple(PREDICTORS[predictor](model, rows).outputs.data())

    def reload():
        for i in range(1, 21):
            live.load(paths[i % 2])

    assert answers_during(reload, answer) <= {answer(st.TableModel.open(path)) for path in paths}


def test_threads_whose_forward_loads_a_state_do_not_wait_forever():
    class Lazy(nn.Module):
        def __init__(self):
            super().__init__()
            self.layer = nn.Linear(2, 2)

        def forward(self, x):
            all_inside.wait(60)
            self.layer.load_state_dict(state)
            return self.layer(x)

    source, model, all_inside = nn.Linear(2, 2), Lazy(), threading.Barrier(2)
    state = source.state_dict()
    with ThreadPoolExecutor(2) as pool:
        outputs = list(pool.map(lambda _: st.predict(model, X).outputs.tolist(), range(2)))
    assert outputs == [source(X).tolist()] * 2


def test_a_load_does_not_wait_for_another_models_prediction():
    class Waiting(nn.Module):
        def forward(self, x):
            with ThreadPoolExecutor(1) as pool:
                pool.submit(other.load_state_dict, source.state_dict()).result(60)
            return other(x)

    source, other = nn.Linear(2, 2), nn.Linear(2, 2)
    assert st.predict(Waiting(), X).outputs.tolist() == source(X).tolist()


def test_fit_never_switches_a_served_body_to_training():
    body = nn.Sequential(nn.Linear(2, 8), nn.Dropout(0.5)).requires_grad_(False).eval()
    modes = []

    class Head(nn.Module):
        def __init__(self):
            super().__init__()
            self.layer = nn.Linear(8, 2)

        def forward(self, x):
            return self.layer(x)

        def train(self, mode=True):
            modes.append(body[1].training)  # the body precedes this module
            return super().train(mode)

    st.ModuleTrainer().fit(nn.Sequential(body, Head()), nn.MSELoss(), [(X, X)], 3, progress=False)
    assert modes and not any(modes)


@pytest.mark.parametrize("use", ["predict", "evaluate"])
def test_an_evaluation_on_another_thread_leaves_a_fits_dropout_on(use):
    inside, done, kept = threading.Event(), threading.Event(), []

    class Watched(nn.Module):
        def __init__(self):
            super().__init__()
            self.dropout, self.layer = nn.Dropout(0.5), nn.Linear(2, 2)

        def forward(self, x):
            kept.append((self.dropout(st.Tensor.ones(1, 64)) == 1).all())
            if threading.current_thread() is not threading.main_thread():
                inside.set()
                done.wait(60)
            return self.layer(x)

    def before_the_forward_pass():
        if use == "predict":
            calls.append(pool.submit(st.predict, model, X))
        else:
            calls.append(pool.submit(st.ModuleTrainer().evaluate, model, nn.MSELoss(), [(X, X)]))
        inside.wait(60)
        yield X, X

    def loss(prediction, target):
        done.set()
        return nn.MSELoss()(prediction, target)

    model, calls = Watched(), []
    with ThreadPoolExecutor(1) as pool:
        st.ModuleTrainer().train_epoch(model, loss, before_the_forward_pass())
        calls[0].result()
    assert kept == [True, False]
    assert model.training


def test_a_loader_and_a_loss_may_predict_with_the_trained_parts():
    body = nn.Linear(2, 2).requires_grad_(False)
    student, teacher = (nn.Sequential(body, nn.Linear(2, 2)) for _ in range(2))

    def with_own_targets(inputs, _):
        return inputs, st.predict(student, inputs).outputs + 1

    def loss(prediction, target):
        taught = pool.submit(st.predict, teacher, X[: prediction.rows]).result(60).outputs
        return nn.MSELoss()(prediction, target + taught)

    loader = st.dataset.from_tensors(X, X).map(with_own_targets).batched(2).prefetch(2)
    with ThreadPoolExecutor(1) as pool:
        assert len(st.ModuleTrainer().fit(student, loss, loader, 3, progress=False)) == 3


@pytest.mark.parametrize("uses_optimizer", [False, True])
def test_a_save_beside_a_fit_holds_the_weights_of_one_step(uses_optimizer, tmp_path):
    class Twins(nn.Module):
        """Equal layers get equal gradients, so they are equal after each step."""

        def __init__(self):
            super().__init__()
            self.first, self.second = (nn.Linear(128, 128, init="zeros") for _ in range(2))

        def forward(self, x):
            return self.first(x) + self.second(x)

    model, batches = Twins(), [(st.randn(4, 128), st.randn(4, 128)) for _ in range(20)]
    optimizer = st.optim.Adam(model.parameters()) if uses_optimizer else None
    trainer, opened = st.ModuleTrainer(optimizer=optimizer), Twins()

    def autosave():
        for _ in range(40):
            model.save(tmp_path / "model")
            opened.load(tmp_path / "model")
            assert np.array_equal(opened.first.weight.detach(), opened.second.weight.detach())

    trainer.train_epoch(model, nn.MSELoss(), batches)
    with ThreadPoolExecutor(1) as pool:
        saves = pool.submit(autosave)
        while not saves.done():
            trainer.train_epoch(model, nn.MSELoss(), batches)
    saves.result()


@pytest.mark.parametrize("duplicate", [copy.deepcopy, lambda m: pickle.loads(pickle.dumps(m))])
def test_a_copy_beside_a_fit_holds_the_weights_of_one_step(duplicate):
    # Each step lowers every bias by the same amount.
    model = nn.Sequential([nn.Residual(nn.Linear(2, 2, init="zeros")) for _ in range(12)])
    for layer in model:
        layer.module.weight.requires_grad_(False)
    trainer = st.ModuleTrainer(optimizer=st.optim.SGD(model.parameters(), lr=1e-4))
    batches = [(st.randn(4, 2), st.randn(4, 2)) for _ in range(20)]

    def biases_of_copies():
        return [{x.module.bias[0, 0].item() for x in duplicate(model)} for _ in range(40)]

    interval = sys.getswitchinterval()
    sys.setswitchinterval(1e-5)
    try:
        with ThreadPoolExecutor(1) as pool:
            copies = pool.submit(biases_of_copies)
            while not copies.done():
                trainer.train_epoch(model, nn.MSELoss(), batches)
    finally:
        sys.setswitchinterval(interval)
    assert {len(biases) for biases in copies.result()} == {1}


def test_a_failed_pickle_keeps_no_trainer_waiting():
    model = nn.Sequential(nn.Linear(2, 2), lambda x: x)
    with pytest.raises((AttributeError, pickle.PicklingError)):
        pickle.dumps(model)
    with ThreadPoolExecutor(1) as pool:
        assert pool.submit(model.load_state_dict, model.state_dict()).result(20).missing == []
