"""Opens a model, a state and a pickle with frozen parameters and the optional keys of a state.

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
MODEL, PICKLE = FILES / "frozen-model.safetensors", FILES / "frozen-model.pickle"
STATE, OUTPUTS = FILES / "frozen-state.safetensors", FILES / "frozen-outputs.json"
X = st.Tensor(4, 2, [1, 2, -1, 0, 3, -2, 0, 1])


def network() -> nn.Module:
    body = nn.Linear(2, 3).requires_grad_(False)
    return nn.Sequential(body, nn.BatchNorm(3), nn.HyperbolicHead(3, 2, curvature=-0.5))


def after_a_batch(model: nn.Module) -> list[float]:
    """These depend on the count of batches, and on the kind of scores."""
    model.train()(2 * X)
    return st.predict(model, X).probabilities.data()


def make() -> None:
    st.manual_seed(0)
    model = network()
    st.ModuleTrainer().train_epoch(model, nn.BinaryCrossEntropy(), [(X, st.where(X > 0, 1, 0))] * 2)
    model.save(MODEL)
    st.save_safetensors(model.state_dict(), STATE)
    PICKLE.write_bytes(pickle.dumps(model))
    OUTPUTS.write_text(json.dumps(after_a_batch(model)))


def check() -> None:
    loaded = network()
    loaded.load(STATE)
    expected = json.loads(OUTPUTS.read_text())
    for model in nn.open(MODEL), pickle.loads(PICKLE.read_bytes()), loaded:
        assert [p.requires_grad for p in model.parameters()] == [False] * 2 + [True] * 4
        assert all(abs(a - b) < 1e-5 for a, b in zip(after_a_batch(model), expected, strict=True))


if __name__ == "__main__":
    warnings.simplefilter("error")
    if sys.argv[1:] == ["--make"]:
        make()
    check()
    print("3 files of a frozen model: 0 failures")
