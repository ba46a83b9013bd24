"""Opens models, checkpoints and pickles with counts of steps, two encodings and the step's rule.

Exit 0 only if all hold. `--make` wrote the files and their outputs, once.
"""

import json
import pathlib
import pickle
import sys
import warnings

import spiraltorch as st
from spiraltorch import nn
from spiraltorch.dataset import DataLoader, from_table

FILES = pathlib.Path(__file__).resolve().with_name("files")
OUTPUTS = FILES / "training-outputs.json"
RULES = {"unset": None, "plain": False}
NOTES = {"note": [f"the parcel {i} came late" for i in range(20)], "y": list(range(20))}


def table(shift: int) -> DataLoader:
    rows = {"x": [shift + i / 2 for i in range(20)], "y": ["a", "b"] * 10}
    return from_table(rows, "y").loader().batched(20)


def network() -> nn.Sequential:
    return nn.Sequential(nn.Linear(1, 3), nn.Tanh(), nn.Linear(3, 2))


def fit(trainer: st.ModuleTrainer, model: nn.Module, shift: int = 0) -> list[float]:
    """Trains for an epoch, and returns the outputs for that table's own rows."""
    trainer.fit(model, nn.CrossEntropy(), table(shift), 1, progress=False)
    return st.predict(model.eval(), table(shift)).outputs.data()


def make() -> None:
    st.manual_seed(0)
    outputs = {}

    # The model has the encoding of its second table too, and its frozen batch norm follows batches.
    norm = nn.PoincareBatchNorm(2).requires_grad_(False)
    model = nn.Sequential(nn.Linear(1, 2), st.PoincareBall().expmap0, norm, nn.PoincareMLR(2, 2))
    trainer = st.ModuleTrainer(optimizer=st.optim.Adam(model.parameters()))
    fit(trainer, model)
    outputs["fitted twice"] = fit(trainer, model.train(), 5)
    model.save(FILES / "fitted-twice.safetensors")

    # A second fit makes the count of recent steps differ from that of all steps.
    for name, rule in RULES.items():
        session = st.SpiralSession(device="cpu", default_step=rule)
        net, trainer = session.prepare_module(network()), session.trainer()
        for _ in range(2):
            fit(trainer, net)
        trainer.checkpoint(FILES / f"step-{name}.safetensors")
        outputs[name] = fit(trainer, net)

    encoding = from_table(NOTES, "y").loader().encoding
    outputs["texts"] = encoding.encode({"note": ["a late parcel"]}).data()
    tape = st.Hypergrad(-1.0, 0.05, 1, 2)
    tape.set_step_count(7)
    objects = st.EarlyStopping(monitor="error", mode="max"), tape, encoding.to_json()
    (FILES / "training.pickle").write_bytes(pickle.dumps(objects))
    OUTPUTS.write_text(json.dumps({k: [round(x, 6) for x in v] for k, v in outputs.items()}))


def check_outputs(found: list[float], name: str) -> None:
    expected = json.loads(OUTPUTS.read_text())[name]
    assert all(abs(a - b) < 1e-4 for a, b in zip(found, expected, strict=True)), name


def check() -> None:
    model = nn.open(FILES / "fitted-twice.safetensors")
    check_outputs(st.predict(model, table(5)).outputs.data(), "fitted twice")

    for name, rule in RULES.items():
        session = st.SpiralSession(device="cpu")
        net, trainer = session.prepare_module(network()), session.trainer()
        trainer.resume(FILES / f"step-{name}.safetensors", net)
        assert trainer.default_step is (rule is None)
        before = trainer.evaluate(net, nn.CrossEntropy(), table(0)).mean_loss
        outputs = fit(trainer, net)
        assert trainer.evaluate(net, nn.CrossEntropy(), table(0)).mean_loss <= before
        if rule is False:  # the default step has changed since
            check_outputs(outputs, name)

    stopping, tape, encoding = pickle.loads((FILES / "training.pickle").read_bytes())
    assert (stopping.mode, tape.step_count()) == ("max", 7)
    rows = st.dataset.TableEncoding.from_json(encoding).encode({"note": ["a late parcel"]})
    check_outputs(rows.data(), "texts")


if __name__ == "__main__":
    warnings.simplefilter("error")
    if sys.argv[1:] == ["--make"]:
        make()
    check()
    print("4 files of training: 0 failures")
