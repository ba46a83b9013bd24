#!/usr/bin/env python3
"""Opens files with vectors and numbers. `--make` wrote them, and 0.13.0 wrote the rows."""

import pathlib
import pickle
import sys
import warnings

import spiraltorch as st
from spiraltorch import nn

FILES = pathlib.Path(__file__).resolve().with_name("files")


class Vectors(nn.Module):
    """Has a vector as a parameter, as an input and as an output, and the new operations."""

    def __init__(self) -> None:
        super().__init__()
        self.weight = nn.Parameter(st.tensor([0.5, -1.0, 2.0]))
        self.relu = nn.Relu()

    def forward(self, x: st.Tensor, chosen: st.IndexTensor) -> list[st.Tensor | st.Mask]:
        scores = x @ self.weight
        scores += x[st.arange(x.size(0)), chosen]
        rounded = st.stack([scores.floor(), scores.ceil(), scores.round(), scores.trunc()], 1)
        return [self.relu(scores), rounded, scores.sum(), (x > 1).any(1)]


def inputs(rows: int) -> tuple[st.Tensor, st.IndexTensor]:
    return st.linspace(-1, 2, 3 * rows).reshape(rows, 3), st.IndexTensor([i % 3 for i in range(rows)])


def make() -> None:
    Vectors().save(FILES / "vectors.safetensors", example=inputs(4))
    st.tensor([1, 2]).save(FILES / "vector.safetensors")
    small = [st.tensor(3), st.tensor([1, 2]), st.arange(2), st.arange(2) > 0]
    (FILES / "vectors.pickle").write_bytes(pickle.dumps(small))


def unpickled(name: str) -> list[object]:
    return [x.tolist() for x in pickle.loads((FILES / name).read_bytes())]


def check() -> None:
    opened = nn.open(FILES / "vectors.safetensors")
    found, expected = ([x.tolist() for x in model(*inputs(5))] for model in (opened, Vectors()))
    assert found == expected and opened.weight.shape == (3,)
    assert st.Tensor.load(FILES / "vector.safetensors").tolist() == [1, 2]
    assert unpickled("vectors.pickle") == [3, [1, 2], [0, 1], [False, True]]
    assert st.Tensor.load(FILES / "row.safetensors").tolist() == [[1, 2]]
    assert unpickled("rows.pickle") == [[[3]], [[1, 2]], [[0, 1]], [[False, True]]]


if __name__ == "__main__":
    warnings.simplefilter("error")
    if sys.argv[1:] == ["--make"]:
        make()
    check()
    print("5 files with vectors and rows: 0 failures")
