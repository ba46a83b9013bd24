"""Opens a checkpoint and a pickle with their tapes' largest gradients.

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
CHECKPOINT, PICKLE = FILES / "small-gradients.safetensors", FILES / "tapes.pickle"
OUTPUTS = FILES / "tapes-outputs.json"
X = st.Tensor(4, 1, [-1, -0.5, 0.5, 1])


def start() -> tuple[nn.Module, st.ModuleTrainer]:
    session = st.SpiralSession(device="cpu", seed=0)
    model = nn.Sequential(nn.Linear(1, 3), nn.Tanh(), nn.Linear(3, 1))
    return session.prepare_module(model), session.trainer()


def train(model: nn.Module, trainer: st.ModuleTrainer) -> list[float]:
    """Takes steps whose gradients are so small that they are lengthened, and returns the outputs."""
    for _ in range(3):
        (nn.MeanSquaredError()(model(X), X * X) * 1e-3).backward()
        trainer.apply_step(model)
    return model(X).data()


def make() -> None:
    model, trainer = start()
    train(model, trainer)
    trainer.checkpoint(CHECKPOINT)
    PICKLE.write_bytes(pickle.dumps([parameter.tape for parameter in model.parameters()]))
    OUTPUTS.write_text(json.dumps([round(x, 6) for x in train(model, trainer)]))


def check() -> None:
    for tapes in (None, pickle.loads(PICKLE.read_bytes())):
        model, trainer = start()
        trainer.resume(CHECKPOINT, model)
        for parameter, tape in zip(model.parameters(), tapes or [], strict=tapes is not None):
            parameter.attach_tape(tape)
        pairs = zip(train(model, trainer), json.loads(OUTPUTS.read_text()), strict=True)
        assert all(abs(found - expected) < 1e-4 for found, expected in pairs)


if __name__ == "__main__":
    warnings.simplefilter("error")
    if sys.argv[1:] == ["--make"]:
        make()
    check()
    print("2 files of tapes: 0 failures")
