"""The cost of the ball's layers for PyTorch.

    python bench/pytorch/bench_torch_ball.py [PART ...] [--device cuda]

"networks" divides the time of a training step of ResNet-20 on 32 × 32 pixels, the memory that its
backward pass keeps, and the time of inference by those of its Euclidean twin. On a GPU the memory
is the step's peak. "layers" times both passes of single layers in many shapes. "operations" divides
the time of both passes of an operation by that of `expmap`. Times are medians of calls that take
turns: CPU time of one thread, or else wall time.
"""

# mypy: disable-error-code="import-not-found, misc"

from __future__ import annotations

import argparse
import contextlib
import functools
import pathlib
import sys
import time
from collections.abc import Callable
from typing import Any

import torch
from bench_torch_nn import megabytes
from resnet20 import Ball, Hyperboloid, ResNet20, Twin
from torch import Tensor

from spiraltorch.torch import PoincareBall, nn

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
from timing import median_times  # noqa: E402

NETWORKS = (16, 32), (24, 16), (64, 8)  # the width and the batch; a GPU gets batches of 128
# The batch, the side, the input and output channels, the kernel's size and the stride.
CONVOLUTIONS = (
    (32, 32, 3, 16, 3, 1), (32, 32, 16, 16, 3, 1), (32, 32, 16, 32, 3, 2), (32, 8, 64, 64, 3, 1),
    (8, 8, 256, 256, 3, 1), (8, 4, 512, 512, 3, 1), (128, 4, 512, 512, 3, 1), (1, 8, 4, 4, 3, 1),
    (8, 64, 3, 64, 7, 2), (8, 64, 3, 192, 8, 8), (32, 16, 32, 64, 2, 2), (32, 16, 32, 64, 1, 2),
)  # fmt: skip
BATCHES = (4, 8), (16, 1024), (32_768, 2), (32_768, 16), (2048, 256)  # points and features


def times_of(calls: list[Callable[[], Any]], options: argparse.Namespace) -> list[float]:
    def waiting(call: Callable[[], Any]) -> None:
        call()
        if options.device != "cpu":
            torch.cuda.synchronize()

    is_cpu_time = options.device == "cpu" and options.threads == 1
    clock = time.process_time if is_cpu_time else time.perf_counter
    waited = [functools.partial(waiting, call) for call in calls]
    return median_times(waited, options.rounds, warm_up=2, clock=clock)


def step(model: ResNet20, optimizer: torch.optim.Optimizer, images: Tensor, labels: Tensor) -> None:
    optimizer.zero_grad()
    torch.nn.functional.cross_entropy(model(images), labels).backward()
    optimizer.step()


def predict(model: ResNet20, images: Tensor) -> None:
    with torch.inference_mode():
        model(images)


def networks(options: argparse.Namespace) -> None:
    print("| width, batch | twin | hyperboloid | ball |")
    print("|---|--:|--:|--:|")
    for width, cpu_batch in NETWORKS:
        batch = cpu_batch if options.device == "cpu" else 128
        with torch.device(options.device):
            images, labels = torch.rand(batch, 3, 32, 32), torch.randint(10, (batch,))
            models = [ResNet20(parts(), 3, width) for parts in (Twin, Hyperboloid, Ball)]
        steps: list[Callable[[], Any]] = []
        for model in models:
            optimizer = torch.optim.Adam(model.parameters(), fused=True)
            steps.append(functools.partial(step, model, optimizer, images, labels))

        seconds, memory = times_of(steps, options), [megabytes(s, images.is_cuda) for s in steps]
        inference = times_of(
            [functools.partial(predict, m.eval(), images) for m in models], options
        )
        for title, figures, twin in (
            ("time", seconds, f"{seconds[0] * 1e3:.1f} ms"),
            ("memory", memory, f"{memory[0]:.0f} MB"),
            ("inference", inference, f"{inference[0] * 1e3:.1f} ms"),
        ):
            ratios = " | ".join(f"{figure / figures[0]:.2f}" for figure in figures[1:])
            print(f"| {width}, {batch}: {title} | {twin} | {ratios} |", flush=True)


def points(*shape: int) -> Tensor:
    return PoincareBall().expmap0(torch.randn(shape) / 2 / shape[-1] ** 0.5).requires_grad_()


def both_passes(function: Any, *operands: Tensor) -> Callable[[], Any]:
    leaves = [*operands, *getattr(function, "parameters", list)()]
    grad_output = torch.randn_like(function(*operands))
    return lambda: torch.autograd.grad(function(*operands), leaves, grad_output)


def layers(options: argparse.Namespace) -> None:
    print("| layer | input | ms |\n|---|---|--:|")
    cases: list[tuple[str, torch.nn.Module, Tensor]] = []
    for batch, side, inputs, outputs, size, stride in CONVOLUTIONS:
        layer = nn.PoincareConv2d(inputs, outputs, size, stride, size // 2 * (stride < size))
        title = f"{size} × {size} convolution to {outputs} channels, stride {stride}"
        cases.append((title, layer, points(batch, side, side, inputs)))
    for shape in BATCHES:
        for title, use_midpoint in ("midpoint", True), ("Fréchet mean", False):
            norm = nn.PoincareBatchNorm(shape[1], use_midpoint=use_midpoint)
            cases.append((f"batch norm, {title}", norm, points(*shape)))

    for title, module, x in cases:
        (seconds,) = times_of([both_passes(module, x)], options)
        print(f"| {title} | {' × '.join(map(str, x.shape))} | {seconds * 1e3:.2f} |", flush=True)


def operations(options: argparse.Namespace) -> None:
    print("| points | `expmap` | `parallel_transport` | `gyromidpoint` |\n|---|--:|--:|--:|")
    ball = PoincareBall()
    for shape in (32_768, 2), (32_768, 16), (8192, 64), (2048, 512):
        x, y, v = (points(*shape) for _ in range(3))
        calls = (ball.expmap, x, v), (ball.parallel_transport, x, y, v), (ball.gyromidpoint, x)
        first, *others = times_of([both_passes(*call) for call in calls], options)
        ratios = " | ".join(f"{seconds / first:.2f}" for seconds in others)
        print(f"| {shape[0]:,} × {shape[1]} | {first * 1e3:.2f} ms | {ratios} |", flush=True)


PARTS = {"networks": networks, "layers": layers, "operations": operations}


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("parts", nargs="*", metavar="PART", help=", ".join(PARTS))
    parser.add_argument("--device", default="cpu")
    parser.add_argument("--rounds", type=int, default=7)
    parser.add_argument("--threads", type=int, default=1)
    options = parser.parse_args()
    if not set(options.parts) <= PARTS.keys():
        parser.error(f"expected parts among {', '.join(PARTS)}")
    torch.set_num_threads(options.threads)
    torch.manual_seed(0)

    for name in options.parts or PARTS:
        # A default device slows every call of PyTorch, so the networks are timed without one.
        with contextlib.nullcontext() if name == "networks" else torch.device(options.device):
            PARTS[name](options)
        print()


if __name__ == "__main__":
    main()
