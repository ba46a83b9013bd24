"""Opens two encodings of one table: of 0.14.0 with raw cells, and of 0.15.0 with normalised ones.

Exit 0 only if all hold. `--make NAME` wrote an encoding and its outputs, once with each release.
"""

import json
import pathlib
import sys
import warnings

import spiraltorch as st
from spiraltorch.dataset import TableEncoding, from_table

FILES = pathlib.Path(__file__).resolve().with_name("files")
TRAINING, NEW = FILES / "cells-training.csv", FILES / "cells-new.csv"
OPTIONS = {"raw": {"skip": ["sold"]}, "normalised": {"dates": "ymd"}}


def make(name: str) -> None:
    encoding = from_table(TRAINING, "y", **OPTIONS[name]).loader().encoding
    outputs = [encoding.encode(path).data() for path in (TRAINING, NEW)]
    stored = {"encoding": encoding.to_json(), "outputs": outputs}
    (FILES / f"cells-{name}.json").write_text(json.dumps(stored) + "\n")


def is_close(found: st.Tensor, expected: list[float]) -> bool:
    return all(abs(a - b) < 1e-5 for a, b in zip(found.data(), expected, strict=True))


def check(name: str) -> None:
    stored = json.loads((FILES / f"cells-{name}.json").read_text())
    encoding = TableEncoding.from_json(stored["encoding"])
    for again in encoding, TableEncoding.from_json(encoding.to_json()):
        for path, expected in zip((TRAINING, NEW), stored["outputs"], strict=True):
            assert is_close(again.encode(path), expected)

    # A table that is read today is converted to the stored rules.
    loader = from_table(TRAINING, "y", **OPTIONS[name]).loader().encoded_as(encoding)
    inputs, _ = next(iter(loader.batched(4)))
    assert is_close(inputs, stored["outputs"][0])


if __name__ == "__main__":
    warnings.simplefilter("error")
    if sys.argv[1:2] == ["--make"]:
        make(sys.argv[2])
    else:
        for name in OPTIONS:
            check(name)
        print("2 encodings of cells: 0 failures")
