"""Times top-k in each floating-point type beside torch.topk.

    python bench/native/bench_rank_types.py

"Native" converts the array with Tensor.from_array and calls spiraltorch.topk. Times are process
time on one thread, the best of rounds that take turns. The last table compares ascending rows with
random ones, each repeated so that it stays in the cache.
"""

# mypy: disable-error-code="import-not-found"

from __future__ import annotations

import pathlib
import sys
from functools import partial
from typing import Any

import torch

import spiraltorch as st
from spiraltorch.torch import topk

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
from timing import least_times

SHAPES = [(32, 50_257, 50), (1, 50_257, 50), (4096, 256, 8), (16, 1_000_000, 2048)]
ROUNDS = 9


def native(x: Any, k: int) -> object:
    return st.topk(st.Tensor.from_array(x), k)


def main() -> None:
    torch.set_num_threads(1)
    st.set_num_threads(1)
    torch.manual_seed(0)
    for rows, cols, k in SHAPES:
        for dtype in (torch.float32, torch.float16, torch.bfloat16):
            x = torch.randn(rows, cols).to(dtype)
            calls = [partial(f, x, k) for f in (torch.topk, native, topk)]
            peer, own, bridged = least_times(calls, ROUNDS)
            print(
                f"{rows:>5} x {cols:<8} k={k:<5} {dtype!s:15} torch.topk {1e3 * peer:8.3f} ms, "
                f"native {peer / own:4.1f}x, through PyTorch {peer / bridged:4.1f}x"
            )

    for rows, cols, k in [(1, 1_000_000, 10), (32, 50_257, 10), *SHAPES]:
        random = torch.randn(rows, cols)
        both = (st.Tensor.from_array(x) for x in (random, random.sort().values))
        usual, ascending = (least_times([partial(st.topk, x, k)], ROUNDS)[0] for x in both)
        print(f"{rows:>5} x {cols:<8} k={k:<5} ascending / random {ascending / usual:4.1f}")


if __name__ == "__main__":
    main()
