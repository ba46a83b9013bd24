"""Opens a checkpoint with a limit of its rate, and an encoding with its own rules for dates.

Exit 0 only if all hold. `--make` wrote the files and their outputs, once.
"""

import json
import math
import pathlib
import sys
import warnings

import spiraltorch as st
from spiraltorch import nn

FILES = pathlib.Path(__file__).resolve().with_name("files")
CHECKPOINT, ENCODING = FILES / "limited-rate.safetensors", FILES / "dates-encoding.json"
OUTPUTS = FILES / "regressions-outputs.json"
X = st.Tensor(4, 1, [10, 20, 30, 40])
DATES = {"born": ["06/15/55", "06/15/05"], "end": ["2020-03-01", "9999-12-31"]}


def start() -> tuple[nn.Module, st.ModuleTrainer]:
    session = st.SpiralSession(device="cpu", seed=0)
    return session.prepare_module(nn.Linear(1, 1)), session.trainer()


def train(model: nn.Module, trainer: st.ModuleTrainer) -> list[float]:
    """Takes steps that halve the rate, and returns the last rate's logarithm and the outputs."""
    stats = trainer.train_epoch(model, nn.MeanSquaredError(), [(X, X / 10 + 1)] * 3)
    return [math.log2(stats.learning_rate), *model(X).data()]


def outputs() -> list[float]:
    model, trainer = start()
    trainer.resume(CHECKPOINT, model)
    encoding = st.dataset.TableEncoding.from_json(ENCODING.read_text())
    return train(model, trainer) + encoding.encode(DATES).data()


def make() -> None:
    model, trainer = start()
    train(model, trainer)
    trainer.checkpoint(CHECKPOINT)
    rows = {
        "born": [f"03/20/{year}" for year in range(50, 90)],
        "end": [f"{year}-01-01" for year in range(1990, 2029)] + ["9999-12-31"],
        "y": [row / 2 for row in range(40)],
    }
    ENCODING.write_text(st.fit_table(rows, "y", epochs=1, holdout=0).model.encoding.to_json())
    OUTPUTS.write_text(json.dumps([round(x, 6) for x in outputs()]))


def check() -> None:
    """The run continues with the default step, which has replaced the limit."""
    model, trainer = start()
    trainer.resume(CHECKPOINT, model)
    before = nn.MeanSquaredError()(model(X), X / 10 + 1).item()
    for _ in range(100):
        loss = trainer.train_epoch(model, nn.MeanSquaredError(), [(X, X / 10 + 1)]).mean_loss
        assert loss <= before * 1.001
    assert loss < before / 2

    dates = len(train(model, trainer))  # their place among the outputs
    pairs = zip(outputs()[dates:], json.loads(OUTPUTS.read_text())[dates:], strict=True)
    assert all(abs(found - expected) < 1e-3 for found, expected in pairs)


if __name__ == "__main__":
    warnings.simplefilter("error")
    if sys.argv[1:] == ["--make"]:
        make()
    check()
    print("2 files of regressions: 0 failures")
