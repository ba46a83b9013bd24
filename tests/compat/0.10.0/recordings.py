"""Opens a recorded program with a signature and with sizes as operands, and a pickle of it.

Exit 0 only if all hold. `--make` wrote the files, once.
"""

import pathlib
import pickle
import sys
import warnings
from typing import Any

import spiraltorch as st
from spiraltorch import nn

FILES = pathlib.Path(__file__).resolve().with_name("files")
RECORDING, PICKLE = FILES / "sizes.safetensors", FILES / "sizes.pickle"


class Sizes(nn.Module):
    """Uses every operation and every kind of operand that the program's version 2 adds."""

    def forward(self, batch: dict[str, st.Tensor], others: list[st.Tensor]) -> dict[str, Any]:
        x, n = batch["x"], batch["x"].rows
        assert n < 100
        made = st.Tensor.zeros(n, 4) + st.Tensor.ones(n, 4)
        made = made + st.Tensor.full(n, 4, (1 / n + 0.5) * 2.0 - 0.1)
        large = x > 0.5
        masks = [large.all(1)[:, None], large.any(1)[:, None], large.sum(1)[:, None], large.T, x == x.relu()]
        scaled = st.Tensor.eye(n) @ (x + made) * n**-0.5
        return {"scaled": [scaled, others[0][: n - 1]], "masks": [*masks, x.argmax(1)[None]]}


def inputs(rows: int) -> tuple[dict[str, st.Tensor], list[st.Tensor]]:
    x = st.Tensor(rows, 4, [(7 * i % 17) / 10 - 0.3 for i in range(4 * rows)])
    return {"x": x}, [2 * x]


def listed(outputs: dict[str, Any]) -> dict[str, Any]:
    return {name: [x.tolist() for x in group] for name, group in outputs.items()}


def make() -> None:
    Sizes().save(RECORDING, example=inputs(3))
    PICKLE.write_bytes(pickle.dumps(nn.open(RECORDING)))


def check() -> None:
    batch, others = inputs(5)
    for opened in nn.open(RECORDING), pickle.loads(PICKLE.read_bytes()):
        assert listed(opened(others=others, batch=batch)) == listed(Sizes()(batch, others))


if __name__ == "__main__":
    warnings.simplefilter("error")
    if sys.argv[1:] == ["--make"]:
        make()
    check()
    print("2 files with a recording of sizes: 0 failures")
