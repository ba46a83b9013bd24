"""One model that several threads load, train and predict with."""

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
