"""Opens a model that says what its outputs are, and whose encoding has numbers of categories.

Exit 0 only if all hold. `--make` wrote the files and their outputs, once.
"""

import json
import pathlib
import sys
import warnings

import spiraltorch as st
from spiraltorch import nn

FILES = pathlib.Path(__file__).resolve().with_name("files")
ROOMS, LABELS = FILES / "rooms.safetensors", FILES / "independent-labels.safetensors"
OUTPUTS = FILES / "tables-outputs.json"
NEW_ROWS = {"rooms": [2, 6], "end": ["2005-01-01", "1900-01-01"]}
X = st.Tensor([[1.0, 2.0], [-1.0, 0.5]])


def outputs() -> list[float]:
    values = st.TableModel.open(ROOMS).predict(NEW_ROWS).values
    return values + st.predict(nn.open(LABELS), X).probabilities.data()


def make() -> None:
    rows = {
        "rooms": [1, 2, 3] * 20,
        "end": [f"{2000 + row // 12}-{row % 12 + 1}-01" for row in range(59)] + ["1900-01-01"],
        "y": [row % 3 + row / 60 for row in range(60)],
    }
    st.fit_table(rows, "y", hidden=None, holdout=0).model.save(ROOMS)
    model = nn.Linear(2, 2)
    st.ModuleTrainer().train_epoch(model, nn.BinaryCrossEntropy(), [(X, st.Tensor.ones(2, 2))])
    model.save(LABELS)
    OUTPUTS.write_text(json.dumps([round(x, 6) for x in outputs()]))


def check() -> None:
    pairs = zip(outputs(), json.loads(OUTPUTS.read_text()), strict=True)
    assert all(abs(found - expected) < 1e-4 for found, expected in pairs)


if __name__ == "__main__":
    warnings.simplefilter("error")
    if sys.argv[1:] == ["--make"]:
        make()
    check()
    print("2 files of tables: 0 failures")
