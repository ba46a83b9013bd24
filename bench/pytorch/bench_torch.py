"""Steps inside a PyTorch model, beside geoopt's, in one run: python bench/pytorch/bench_torch.py

A step is an operation of the ball or the hyperboloid, forward and backward, of float32 points with
a gradient for each operand. Both sides take turns; medians of processor time, in microseconds. "x"
is geoopt's time divided by ours.
"""

# mypy: disable-error-code="import-not-found, misc"

import argparse
import math
import pathlib
import statistics
import sys
from collections.abc import Callable, Iterator
from functools import partial
from typing import Any

import geoopt
import torch
from geoopt.manifolds.lorentz.math import lorentz_to_poincare, poincare_to_lorentz

import spiraltorch as st
import spiraltorch.torch as hyperbolic

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
from timing import mean_time

SHAPES = ((32, 10), (1_000, 10), (10_000, 10), (100_000, 10), (10_000, 100))
# A name, geoopt's function, ours, and the operands.
Step = tuple[str, Callable[..., Any], Callable[..., Any], list[Any]]


def step(operation: Callable[..., Any], operands: list[Any]) -> None:
    for operand in operands:
        operand.grad = None
    result = operation(*operands)
    if result.requires_grad:
        result.sum().backward()


def medians(*runs: Callable[[], None], repeats: int, rounds: int) -> list[float]:
    """Of runs that take turns, so that what else the machine does meets all of them."""
    times: list[list[float]] = [[] for _ in runs]
    for _ in range(rounds):
        for run, own in zip(runs, times, strict=True):
            run()  # warm
            own.append(mean_time(run, repeats))
    return [statistics.median(own) * 1e6 for own in times]


def ball_steps(shape: tuple[int, int]) -> Iterator[Step]:
    peer, ours = geoopt.PoincareBall(c=1.0), hyperbolic.PoincareBall(-1.0)
    x, y = (torch.randn(shape) * 0.3 / shape[1] ** 0.5 for _ in range(2))
    for name in ("dist", "expmap", "logmap", "mobius_add"):
        yield name, getattr(peer, name), getattr(ours, name), [x, y]


def hyperboloid_steps(shape: tuple[int, int], radius: float) -> Iterator[Step]:
    """Points lie at `radius` from the origin, in random directions."""
    peer, ours = geoopt.Lorentz(k=1.0), hyperbolic.Lorentz(-1.0)
    directions = torch.nn.functional.normalize(torch.randn(2, *shape), dim=-1)
    u, w = torch.nn.functional.pad(radius * directions, (1, 0))
    x, y = ours.expmap0(u), ours.expmap0(w)
    v = ours.logmap(x, y) / (2 * radius)
    for name, operands in {
        "dist": [x, y],
        "expmap": [x, v],
        "logmap": [x, y],
        "expmap0": [u],
        "logmap0": [x],
        "transp": [x, y, v],
        "projx": [x],
    }.items():
        yield name, getattr(peer, name), getattr(ours, name), operands
    # geoopt's egrad2rgrad changes its operand in place, which autograd forbids for a leaf.
    yield "egrad2rgrad", lambda a, g: peer.egrad2rgrad(a, g.clone()), ours.egrad2rgrad, [x, w]
    yield "to_poincare", partial(lorentz_to_poincare, k=peer.k), ours.to_poincare, [x]
    p = ours.to_poincare(x)
    yield "from_poincare", partial(poincare_to_lorentz, k=peer.k), ours.from_poincare, [p]
    side = math.isqrt(shape[0])  # as many pairs as the other steps have rows
    yield (
        "dist_matrix",
        lambda a, b: peer.dist(a[:, None], b),
        ours.dist_matrix,
        [x[:side], y[:side]],
    )


def rows(options: argparse.Namespace) -> Iterator[str]:
    for shape in SHAPES:
        torch.manual_seed(0)
        steps = (
            hyperboloid_steps(shape, options.radius) if options.hyperboloid else ball_steps(shape)
        )
        for name, peer, ours, tensors in steps:
            operands = [x.clone().requires_grad_(not options.forward) for x in tensors]
            runs = [partial(step, operation, operands) for operation in (peer, ours)]
            repeats = max(1, min(200, 100_000 // shape[0]))
            theirs, mine = medians(*runs, repeats=repeats, rounds=options.rounds)
            times = f"{theirs:.0f} | {mine:.0f} | {theirs / mine:.1f}"
            yield f"| {name} | {shape[0]} × {shape[1]} | {times} |"


def pair_rows(options: argparse.Namespace) -> Iterator[str]:
    """All distances of a set in float64: by broadcasting, as geoopt's programs find them, and by
    `dist_matrix`."""
    peer = geoopt.Lorentz() if options.hyperboloid else geoopt.PoincareBall()
    ours = hyperbolic.Lorentz() if options.hyperboloid else hyperbolic.PoincareBall()
    steps = [lambda x, space=space: space.dist(x[:, None], x) for space in (peer.double(), ours)]
    for count, dim in (300, 2), (200, 16):
        vectors = torch.randn(count, dim + options.hyperboloid, dtype=torch.float64) * 0.3
        vectors[:, : options.hyperboloid] = 0
        operands = [ours.expmap0(vectors).requires_grad_(not options.forward)]
        runs = [partial(step, operation, operands) for operation in (*steps, ours.dist_matrix)]
        theirs, *own = medians(*runs, repeats=1, rounds=options.rounds)
        for name, mine in zip(("dist", "dist_matrix"), own, strict=True):
            yield f"| {name} | {count} × {dim} | {theirs:.0f} | {mine:.0f} | {theirs / mine:.2f} |"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--threads", type=int, default=1)
    parser.add_argument("--rounds", type=int, default=9)
    parser.add_argument("--hyperboloid", action="store_true", help="instead of the ball")
    parser.add_argument("--radius", type=float, default=1.0, help="of the hyperboloid's points")
    parser.add_argument("--forward", action="store_true", help="without the backward pass")
    parser.add_argument("--pairs", action="store_true", help="all distances, in float64")
    options = parser.parse_args()
    torch.set_num_threads(options.threads)
    st.set_num_threads(options.threads)
    print(f"PyTorch {torch.__version__}, geoopt {geoopt.__version__}, {options.threads} thread(s)")
    print("| step | points | geoopt, µs | ours, µs | x |\n|---|---|---|---|---|")
    for row in pair_rows(options) if options.pairs else rows(options):
        print(row, flush=True)


if __name__ == "__main__":
    main()
