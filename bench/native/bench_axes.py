"""Times operations on tensors with three or four axes beside PyTorch, on one thread.

PyTorch's result is made contiguous, as ours always is. Each figure is our least time divided by
PyTorch's, from interleaved runs.
"""

# mypy: disable-error-code="import-not-found"

import statistics
import time
from collections.abc import Callable
from typing import Any

import numpy as np
import torch

import spiraltorch as st

SHAPES = (4, 4, 8, 8), (16, 4, 48, 32), (32, 8, 128, 64)

# x has one of the shapes, `middle` lacks its second axis, and `row` has only its last.
CASES: dict[str, Callable[..., Any]] = {
    "permute(0, 2, 1, 3)": lambda x, middle, row: x.permute(0, 2, 1, 3).contiguous(),
    "permute(0, 2, 3, 1)": lambda x, middle, row: x.permute(0, 2, 3, 1).contiguous(),
    "transpose(-2, -1)": lambda x, middle, row: x.transpose(-2, -1).contiguous(),
    "x @ x.transpose(-2, -1)": lambda x, middle, row: x @ x.transpose(-2, -1),
    "x.transpose(-2, -1) @ x": lambda x, middle, row: x.transpose(-2, -1) @ x,
    "x + row": lambda x, middle, row: x + row,
    "x * middle": lambda x, middle, row: x * middle,
    "sum(2)": lambda x, middle, row: x.sum(2),
    "mean((1, 2))": lambda x, middle, row: x.mean((1, 2)),
    "amax(1)": lambda x, middle, row: x.amax(1),
    "sum((0, 2))": lambda x, middle, row: x.sum((0, 2)),
    "softmax(1)": lambda x, middle, row: x.softmax(1),
    "softmax(2)": lambda x, middle, row: x.softmax(2),
}


def seconds(case: Callable[..., Any], operands: list[Any], calls: int) -> float:
    start = time.thread_time()
    for _ in range(calls):
        case(*operands)
    return time.thread_time() - start


def ratio(case: Callable[..., Any], shape: tuple[int, ...]) -> float:
    rng = np.random.default_rng(0)
    shapes = shape, (shape[0], 1, *shape[2:]), shape[-1:]
    arrays = [rng.normal(size=own).astype(np.float32) for own in shapes]
    ours, theirs = [st.tensor(a) for a in arrays], [torch.tensor(a) for a in arrays]
    np.testing.assert_allclose(case(*ours).numpy(), case(*theirs).numpy(), atol=1e-3)

    calls = max(2, 300_000 // arrays[0].size)
    runs = [(seconds(case, ours, calls), seconds(case, theirs, calls)) for _ in range(7)]
    return min(own for own, _ in runs) / min(peer for _, peer in runs)


def main() -> None:
    torch.set_num_threads(1)
    st.set_num_threads(1)
    print(f"{'':28}" + "".join(f"{shape!s:>18}" for shape in SHAPES))
    ratios = []
    for name, case in CASES.items():
        ratios += [ratio(case, shape) for shape in SHAPES]
        print(f"{name:28}" + "".join(f"{r:18.2f}" for r in ratios[-len(SHAPES) :]))
    print(f"median {statistics.median(ratios):.2f}, worst {max(ratios):.2f}")


if __name__ == "__main__":
    main()
