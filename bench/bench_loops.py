"""Times what must not slow down as a training loop grows: bench_loops.py, without arguments.

Prints CPU times of a batch from short and long edge lists, of chains of custom functions, and of
Adam's steps before and after the moments of idle rows have decayed.
"""

from __future__ import annotations

import time
from typing import TYPE_CHECKING, Any

import numpy as np

import spiraltorch as st
from spiraltorch import nn, optim

if TYPE_CHECKING:
    from collections.abc import Callable


class Same(st.autograd.Function):
    @staticmethod
    def forward(ctx: Any, *args: Any, **_: Any) -> Any:  # noqa: ARG004
        return args[0] * 1.0


def microseconds(call: Callable[[int], object], count: int) -> float:
    start = time.process_time()
    for i in range(count):
        call(i)
    return (time.process_time() - start) / count * 1e6


def time_slices(rows: int) -> None:
    edges = st.IndexTensor(np.ones((rows, 2), np.int32))
    starts = np.random.default_rng(0).integers(rows - 512, size=200).tolist()
    best = min(microseconds(lambda i: edges[starts[i] : starts[i] + 512], 200) for _ in range(3))
    print(f"512 of {rows:,} edges: {best:.1f} µs")


def time_chain(length: int) -> None:
    last = [st.Tensor.ones(1, 4, requires_grad=True)]
    each = microseconds(lambda _: last.append(Same.apply(last.pop())), length)
    print(f"a chain of {length:,} functions: {each:.1f} µs each")


def time_idle_rows(manifold: Any) -> None:
    table = nn.Parameter(0.01 * st.Tensor.randn(1000, 32, seed=0), manifold)
    adam = optim.RiemannianAdam([table], betas=(0.9, 0.95))
    table.grad = 1e-3 * st.Tensor.randn(1000, 32, seed=1)
    adam.step()
    table.grad = st.Tensor(1000, 32)
    times = [microseconds(lambda _: adam.step(), 400) for _ in range(6)]
    print(f"Adam on idle rows of {manifold}, by 400 steps:", *(f"{t:.0f}" for t in times), "µs")


def main() -> None:
    for rows in (10**5, 10**7):
        time_slices(rows)
    for length in (10_000, 40_000):
        time_chain(length)
    for manifold in (nn.Euclidean(), st.PoincareBall(), st.Lorentz()):
        time_idle_rows(manifold)


if __name__ == "__main__":
    main()
