"""Opens a model, a pickle and a checkpoint with a head's scaling and a table's sums.

Exit 0 only if all hold. `--make` wrote the files and their outputs, once. `--make-earlier` wrote
the checkpoint of 0.14.0, which has neither.
"""

import json
import pathlib
import pickle
import sys
import warnings

import spiraltorch as st
from spiraltorch import nn

FILES = pathlib.Path(__file__).resolve().with_name("files")
MODEL, PICKLE = FILES / "step-model.safetensors", FILES / "step-model.pickle"
CHECKPOINT, OUTPUTS = FILES / "step-checkpoint.safetensors", FILES / "step-outputs.json"
EARLIER, EARLIER_OUTPUTS = FILES / "step-earlier.safetensors", FILES / "step-earlier.json"
X = st.tensor([0.0, 1.0, 2.0, 3.0])
Y = st.Tensor(4, 1, [1990, 2000, 2010, 2020])
SMALL = (Y - 2005) / 10


def network() -> nn.Module:
    return nn.Sequential(nn.Embedding(4, 3), nn.Linear(3, 3), nn.Tanh(), nn.HyperbolicHead(3, 1))


def trained(targets: st.Tensor, checkpoint: pathlib.Path) -> nn.Module:
    st.manual_seed(0)
    model, trainer = network(), st.ModuleTrainer()
    trainer.train_epoch(model, nn.Huber(), [(X, targets)] * 5)
    trainer.checkpoint(checkpoint)
    return model


def resumed(targets: st.Tensor, checkpoint: pathlib.Path, steps: int) -> list[float]:
    model, trainer = network(), st.ModuleTrainer()
    trainer.resume(checkpoint, model)
    for _ in range(steps):
        trainer.train_epoch(model, nn.Huber(), [(X, targets)])
    return model(X).data()


def make() -> None:
    model = trained(Y, CHECKPOINT)
    model.save(MODEL)
    PICKLE.write_bytes(pickle.dumps(model))
    OUTPUTS.write_text(json.dumps([model(X).data(), resumed(Y, CHECKPOINT, 2)]))


def is_close(found: list[float], expected: list[float], tolerance: float) -> bool:
    return all(abs(a - b) < tolerance for a, b in zip(found, expected, strict=True))


def check() -> None:
    stored, later = json.loads(OUTPUTS.read_text())
    for model in nn.open(MODEL), pickle.loads(PICKLE.read_bytes()):
        assert is_close(model(X).data(), stored, 0.01)
    assert is_close(resumed(Y, CHECKPOINT, 2), later, 0.01)

    assert is_close(resumed(SMALL, EARLIER, 0), json.loads(EARLIER_OUTPUTS.read_text()), 1e-5)
    assert is_close(resumed(SMALL, EARLIER, 100), SMALL.data(), 0.1)


if __name__ == "__main__":
    warnings.simplefilter("error")
    if sys.argv[1:] == ["--make-earlier"]:
        EARLIER_OUTPUTS.write_text(json.dumps(trained(SMALL, EARLIER)(X).data()))
        sys.exit()
    if sys.argv[1:] == ["--make"]:
        make()
    check()
    print("4 files of the default step: 0 failures")
