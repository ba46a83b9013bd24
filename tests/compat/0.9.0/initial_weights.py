"""Opens a model whose file says that its head has taken no step.

Exit 0 only if all hold. `--make` wrote the file, once.
"""

import pathlib
import sys

import spiraltorch as st
from spiraltorch import nn, optim

FILE = pathlib.Path(__file__).resolve().parent / "files" / "untrained-head.safetensors"


def make() -> None:
    body = nn.Linear(1, 1, "body", bias=False)
    body(st.Tensor.ones(1, 1)).backward()
    optim.SGD(body.parameters(), lr=0.1).step()
    nn.Sequential(body, nn.Linear(1, 1, "head", bias=False)).save(FILE)


def check() -> None:
    net = st.SpiralSession(device="cpu").prepare_module(nn.open(FILE))
    assert [p.tape.step_count() for p in net.parameters() if p.tape] == [600, 0]


if __name__ == "__main__":
    if sys.argv[1:] == ["--make"]:
        make()
    check()
    print("1 file with initial weights: 0 failures")
