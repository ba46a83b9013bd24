"""Times each operation beside PyTorch's.

    python bench/native/bench_operations.py [--threads N] [NAME ...]

A case is the forward and the backward pass of an operation at one shape, or a step of an optimiser.
The time is the least of alternating rounds: CPU time on one thread, and wall time on several. Each
cell has our microseconds and PyTorch's time divided by ours; "<" marks a ratio below 0.9. The peer
of the geometry is geoopt, and that of the optimisers is PyTorch's fused one.
"""

# mypy: disable-error-code="import-not-found"

import argparse
import pathlib
import sys
import time
from collections.abc import Callable
from typing import Any

import geoopt
import numpy as np
import torch
from torch.nn import functional

import spiraltorch as st
from spiraltorch import nn

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
from timing import least_times

SHAPES = [(256, 32), (100_000, 2), (100_000, 5), (50_000, 10), (100_000, 16), (2048, 512)]
UNARY = "abs acos asin asinh atanh cos cosh exp expm1 log log1p relu sigmoid sin sinh sqrt tanh"
BALL, PEER_BALL = st.PoincareBall(), geoopt.PoincareBall()

Operation = Callable[[Any], Any]  # of the operands
Run = Callable[[], object]


class Operands:
    """The same numbers as tensors of either library. p and q are points of the ball."""

    def __init__(self, shape: tuple[int, int], ours: bool) -> None:
        draw, (rows, cols) = np.random.default_rng(0), shape
        tensor: Any = (lambda x: st.Tensor.from_array(x).clone()) if ours else torch.tensor
        sizes = {"column": (rows, 1), "row": (1, cols), "w": (cols, cols)}
        self.leaves = []
        for name, size in (dict.fromkeys("xypq", shape) | sizes).items():
            values = draw.uniform(0.1, 0.9, size) / (np.sqrt(cols) if name in "pq" else 1)
            self.leaves.append(tensor(values.astype(np.float32)).requires_grad_())
            setattr(self, name, self.leaves[-1])

        index, classes = draw.integers(rows, size=rows), draw.integers(cols, size=rows)
        self.index = st.IndexTensor(index) if ours else torch.tensor(index)
        self.classes = tensor(classes[:, None].astype(np.float32) if ours else classes)
        self.target = tensor(draw.integers(2, size=shape).astype(np.float32))
        self.layer_norm: Any = nn.LayerNorm(cols) if ours else torch.nn.LayerNorm(cols)
        self.leaves += self.layer_norm.parameters()
        self.ball = BALL if ours else PEER_BALL


def same(operation: Operation) -> tuple[Operation, Operation]:
    return operation, operation


def method(name: str) -> tuple[Operation, Operation]:
    return same(lambda a: getattr(a.x, name)())


def reduction(name: str, axis: int) -> tuple[Operation, Operation]:
    peer = "amax" if name == "max" else name
    return (
        lambda a: getattr(a.x, name)(axis=axis),
        lambda a: getattr(a.x, peer)(dim=axis),
    )


def loss(ours: nn.Loss, peer: Any, target: str = "target") -> tuple[Operation, Operation]:
    return lambda a: ours(a.x, getattr(a, target)), lambda a: peer(a.x, getattr(a, target))


OPERATIONS: dict[str, tuple[Operation, Operation]] = {
    **{name: method(name) for name in UNARY.split()},
    "acosh": same(lambda a: (a.x + 1).acosh()),
    "softplus": (lambda a: a.x.softplus(), lambda a: functional.softplus(a.x)),
    "leaky_relu": (lambda a: a.x.leaky_relu(), lambda a: functional.leaky_relu(a.x)),
    "clamp": same(lambda a: a.x.clamp(0.3, 0.6)),
    "x**1.5": same(lambda a: a.x**1.5),
    "x**3": same(lambda a: a.x**3),
    "atan2": same(lambda a: a.x.atan2(a.y)),
    "maximum": same(lambda a: a.x.maximum(a.y)),
    "x*y": same(lambda a: a.x * a.y),
    "x/y": same(lambda a: a.x / a.y),
    "x*column": same(lambda a: a.x * a.column),
    "x/column": same(lambda a: a.x / a.column),
    "x+row": same(lambda a: a.x + a.row),
    "column*row": same(lambda a: a.column * a.row),
    "where": (lambda a: st.where(a.x > 0.5, a.x, a.y), lambda a: torch.where(a.x > 0.5, a.x, a.y)),
    "softmax": (lambda a: a.x.softmax(), lambda a: a.x.softmax(1)),
    "log_softmax": (lambda a: a.x.log_softmax(), lambda a: a.x.log_softmax(1)),
    **{
        f"{name}({axis})": reduction(name, axis)
        for name in ("sum", "mean", "max", "norm", "var")
        for axis in (0, 1)
    },
    "transpose": (lambda a: a.x.T, lambda a: a.x.T.contiguous()),
    "reshape": same(lambda a: a.x.reshape(-1, 2)),
    "reshape(2x)": same(lambda a: (a.x * 2).reshape(-1, 2) * 2),
    "x[:,1:]": same(lambda a: a.x[:, 1:] * 2),
    "x[:,:1]": same(lambda a: a.x[:, :1] * 2),
    "x[:,::2]": same(lambda a: a.x[:, ::2] * 2),
    "cat_cols": (
        lambda a: st.Tensor.cat_cols([a.column, a.x]),
        lambda a: torch.cat([a.column, a.x], 1),
    ),
    "index_select": (lambda a: a.x.index_select(a.index), lambda a: a.x.index_select(0, a.index)),
    "index_add": (lambda a: a.x.index_add(a.index, a.y), lambda a: a.x.index_add(0, a.index, a.y)),
    "x@w": same(lambda a: a.x @ a.w),
    "x@w.T": same(lambda a: a.x @ a.w.T),
    "x.T@y": same(lambda a: a.x.T @ a.y),
    "expmap0": same(lambda a: a.ball.expmap0(a.p)),
    "logmap0": same(lambda a: a.ball.logmap0(a.p)),
    "mobius_add": same(lambda a: a.ball.mobius_add(a.p, a.q)),
    "dist": same(lambda a: a.ball.dist(a.p, a.q)),
    "squared_error": loss(nn.MeanSquaredError(), functional.mse_loss),
    "absolute_error": loss(nn.MeanAbsoluteError(), functional.l1_loss),
    "huber": loss(nn.Huber(), functional.huber_loss),
    "binary_entropy": loss(nn.BinaryCrossEntropy(), functional.binary_cross_entropy_with_logits),
    "cross_entropy": loss(nn.CrossEntropy(), functional.cross_entropy, "classes"),
    "layer_norm": same(lambda a: a.layer_norm(a.x)),
}
OPTIMISERS: dict[str, dict[str, float]] = {"SGD": {"momentum": 0.9}, "Adam": {}, "AdamW": {}}


def both_passes(operation: Operation, operands: Operands) -> Run:
    result = operation(operands)
    is_peer = isinstance(result, torch.Tensor)
    gradient = torch.rand(result.shape) if is_peer else st.rand(result.shape)

    def run() -> None:
        operation(operands).backward(gradient)
        for leaf in operands.leaves:
            leaf.grad = None

    return run


def steps(name: str, shape: tuple[int, int]) -> list[Run]:
    ours, theirs = nn.Parameter(st.Tensor.rand(*shape)), torch.rand(shape, requires_grad=True)
    ours.grad, theirs.grad = st.Tensor.randn(*shape), torch.randn(shape)
    return [
        getattr(st.optim, name)([ours], lr=1e-3, **OPTIMISERS[name]).step,
        getattr(torch.optim, name)([theirs], lr=1e-3, fused=True, **OPTIMISERS[name]).step,
    ]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("names", nargs="*", default=[*OPERATIONS, *OPTIMISERS])
    parser.add_argument("--threads", type=int, default=1)
    parser.add_argument("--rounds", type=int, default=5)
    options = parser.parse_args()
    st.set_num_threads(options.threads)
    torch.set_num_threads(options.threads)
    clock = time.thread_time if options.threads == 1 else time.perf_counter

    operands = {shape: (Operands(shape, True), Operands(shape, False)) for shape in SHAPES}
    print(" " * 14, *(f"{f'{rows} x {cols}':>15}  " for rows, cols in SHAPES))
    ratios = []
    for name in options.names:
        cells = []
        for shape in SHAPES:
            if name in OPTIMISERS:
                runs = steps(name, shape)
            else:
                runs = list(map(both_passes, OPERATIONS[name], operands[shape]))
            repeats = 20 if shape[0] < 1000 else 1
            ours, theirs = least_times(runs, options.rounds, repeats=repeats, clock=clock)
            ratios.append(theirs / ours)
            cells.append(f"{ours * 1e6:8.0f} {ratios[-1]:6.2f}{' <' if ratios[-1] < 0.9 else '  '}")
        print(f"{name:14}", *cells, flush=True)
    below = sum(ratio < 0.9 for ratio in ratios)
    print(f"{below} of {len(ratios)} cases below 0.9; median {np.median(ratios):.2f}")


if __name__ == "__main__":
    main()
