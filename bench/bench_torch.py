"""Steps inside a PyTorch model, beside geoopt's, in one run: python bench/bench_torch.py

A step is an operation of the ball, forward and backward, of float32 points with a gradient for each
operand. Both sides take turns; medians of processor time, in microseconds. "x" is geoopt's time
divided by ours.
"""

# mypy: disable-error-code="import-not-found, misc"

import argparse
import statistics
import time
from collections.abc import Callable, Iterator
from functools import partial
from typing import Any

import geoopt
import torch

import spiraltorch as st
import spiraltorch.torch as hyperbolic

SHAPES = ((32, 10), (1_000, 10), (10_000, 10), (100_000, 10), (10_000, 100))
OPERATIONS = ("dist", "expmap", "logmap", "mobius_add")
HYPERBOLOID_OPERATIONS = ("dist", "expmap", "logmap", "expmap0", "logmap0", "transp")


def step(operation: Callable[..., Any], operands: list[Any]) -> None:
    for operand in operands:
        operand.grad = None
    operation(*operands).sum().backward()


def medians(*runs: Callable[[], None], repeats: int, rounds: int) -> list[float]:
    """Of runs that take turns, so that what else the machine does meets all of them."""
    times: list[list[float]] = [[] for _ in runs]
    for _ in range(rounds):
        for run, own in zip(runs, times, strict=True):
            run()  # warm
            start = time.process_time()
            for _ in range(repeats):
                run()
            own.append((time.process_time() - start) / repeats)
    return [statistics.median(own) * 1e6 for own in times]


def operands_of(name: str, shape: tuple[int, int], sheet: Any) -> list[Any]:
    """Two points, or one and a vector there; of the ball, or of the hyperboloid `sheet`."""
    torch.manual_seed(0)
    x, y = (torch.randn(shape) * 0.3 / shape[1] ** 0.5 for _ in range(2))
    if sheet is not None:
        x, y = sheet.from_poincare(x), sheet.from_poincare(y)
        v = sheet.logmap(x, y)
        special = {"expmap": [x, v], "expmap0": [sheet.logmap0(x)], "logmap0": [x]}
        chosen = [x, y, v] if name == "transp" else special.get(name, [x, y])
        return [operand.requires_grad_() for operand in chosen]
    return [x.requires_grad_(), y.requires_grad_()]


def rows(hyperboloid: bool, rounds: int) -> Iterator[str]:
    peer, ours = geoopt.PoincareBall(c=1.0), hyperbolic.PoincareBall(-1.0)
    if hyperboloid:
        peer, ours = geoopt.Lorentz(k=1.0), hyperbolic.Lorentz(-1.0)
    for name in HYPERBOLOID_OPERATIONS if hyperboloid else OPERATIONS:
        for shape in SHAPES:
            operands = operands_of(name, shape, ours if hyperboloid else None)
            runs = [partial(step, getattr(space, name), operands) for space in (peer, ours)]
            repeats = max(1, min(200, 100_000 // shape[0]))
            theirs, mine = medians(*runs, repeats=repeats, rounds=rounds)
            times = f"{theirs:.0f} | {mine:.0f} | {theirs / mine:.1f}"
            yield f"| {name} | {shape[0]} × {shape[1]} | {times} |"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--threads", type=int, default=1)
    parser.add_argument("--rounds", type=int, default=9)
    parser.add_argument("--hyperboloid", action="store_true", help="instead of the ball")
    options = parser.parse_args()
    torch.set_num_threads(options.threads)
    st.set_num_threads(options.threads)
    print(f"PyTorch {torch.__version__}, geoopt {geoopt.__version__}, {options.threads} thread(s)")
    print("| step | points | geoopt, µs | ours, µs | x |\n|---|---|---|---|---|")
    for row in rows(options.hyperboloid, options.rounds):
        print(row, flush=True)


if __name__ == "__main__":
    main()
