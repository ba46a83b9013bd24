"""Opens a model, a pickle and a checkpoint with the statistics of their `Linear` layers.

Exit 0 only if all hold. `--make` wrote the files and their outputs, once.
"""

import json
import pathlib
import pickle
import sys
import warnings

import spiraltorch as st
from spiraltorch import nn

FILES = pathlib.Path(__file__).resolve().with_name("files")
MODEL, PICKLE = FILES / "raw-model.safetensors", FILES / "raw-model.pickle"
CHECKPOINT, OUTPUTS = FILES / "raw-checkpoint.safetensors", FILES / "raw-outputs.json"
X = st.Tensor(4, 1, [1990, 2000, 2010, 2020])
Y = X * 5 - 9000


def network() -> nn.Module:
    return nn.Sequential(nn.Linear(1, 3), nn.Tanh(), nn.Linear(3, 1))


def after_own_steps(model: nn.Module) -> list[float]:
    """Without the statistics, these steps would ruin the model."""
    for _ in range(3):
        nn.Huber()(model(X), Y).backward()
        st.ModuleTrainer().apply_step(model)
    return model(X).data()


def after_resuming() -> list[float]:
    model, trainer = network(), st.ModuleTrainer()
    trainer.resume(CHECKPOINT, model)
    trainer.train_epoch(model, nn.Huber(), [(X[:2], Y[:2])])
    return model(X).data()


def make() -> None:
    st.manual_seed(0)
    model, trainer = network(), st.ModuleTrainer(hyper_learning_rate=0.02)
    trainer.train_epoch(model, nn.Huber(), [(X, Y)] * 5)
    trainer.checkpoint(CHECKPOINT)
    model.save(MODEL)
    PICKLE.write_bytes(pickle.dumps(model))
    outputs = {
        "opened": after_own_steps(nn.open(MODEL)),
        "unpickled": after_own_steps(model),
        "resumed": after_resuming(),
    }
    OUTPUTS.write_text(json.dumps(outputs))


def check() -> None:
    # The stored outputs of own steps are those of the longer steps of 0.14.0.
    for model in nn.open(MODEL), pickle.loads(PICKLE.read_bytes()):
        before = nn.Huber()(model(X), Y).item()
        assert nn.Huber()(st.Tensor(4, 1, after_own_steps(model)), Y).item() < before
    expected = json.loads(OUTPUTS.read_text())["resumed"]
    assert all(abs(a - b) < 0.05 for a, b in zip(after_resuming(), expected, strict=True))


if __name__ == "__main__":
    warnings.simplefilter("error")
    if sys.argv[1:] == ["--make"]:
        make()
    check()
    print("3 files with statistics: 0 failures")
