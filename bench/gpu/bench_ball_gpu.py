"""Geometry by CUDA beside torch.compile on the same GPU: python bench/gpu/bench_ball_gpu.py

Runs the program bench_ball_gpu of a release build (--program) with native kernels and with
translated ones. PyTorch computes the textbook's formulas in float32, without projections. It is
timed as it is called, and replayed as a CUDA graph, which leaves its time on the host out. "x" is
its time divided by ours.
"""

# mypy: disable-error-code="import-not-found"
import argparse
import multiprocessing
import os
import subprocess
from concurrent.futures import ProcessPoolExecutor
from functools import partial
from pathlib import Path
from threading import Barrier, Lock

import torch
from bench_gpu import milliseconds

ROOT = Path(__file__).resolve().parents[2]
ROWS = 1_000_000
CALLS = 20


def dist(x: torch.Tensor, y: torch.Tensor) -> torch.Tensor:
    """Poincaré distance as the textbook's acosh form."""
    difference = (x - y).square().sum(1)
    scale = (1 - x.square().sum(1)) * (1 - y.square().sum(1))
    return torch.acosh(1 + 2 * difference / scale)


def expmap(x: torch.Tensor, v: torch.Tensor) -> torch.Tensor:
    """exp_x(v) by Möbius addition."""
    norm = v.norm(dim=1, keepdim=True).clamp_min(1e-15)
    xx = x.square().sum(1, keepdim=True)
    y = torch.tanh(norm / (1 - xx)) * v / norm
    yy, xy = y.square().sum(1, keepdim=True), (x * y).sum(1, keepdim=True)
    return ((1 + 2 * xy + yy) * x + (1 - xx) * y) / (1 + 2 * xy + xx * yy)


FORMULAS = {"dist": dist, "expmap": expmap}
CASES = {
    f"{name} {ROWS}x{cols}{' and backward' * backward}": (name, cols, backward)
    for name in FORMULAS
    for cols in (10, 64)
    for backward in (False, True)
}


def peer(compiled_all: Barrier, gpu: Lock, case: str) -> tuple[float, float]:
    """Milliseconds as called and as a graph. Cases compile side by side and are timed in turn."""
    name, cols, backward = CASES[case]
    try:
        stream = torch.cuda.Stream()
        torch.cuda.set_stream(stream)
        x, y = (0.05 * torch.randn(ROWS, cols, device="cuda") for _ in range(2))
        compiled = torch.compile(FORMULAS[name], dynamic=False)
        g = torch.randn_like(compiled(x.requires_grad_(backward), y.requires_grad_(backward)))

        def call() -> None:
            result = compiled(x, y)
            if backward:
                torch.autograd.grad(result, (x, y), g)

        call()
        graph = torch.cuda.CUDAGraph()
        with torch.cuda.graph(graph, stream=stream):
            call()
    finally:
        compiled_all.wait()
    with gpu:
        return milliseconds(call, CALLS), milliseconds(graph.replay, CALLS)


def peers() -> dict[str, tuple[float, float]]:
    """Each case in a process of its own."""
    os.environ["TORCHINDUCTOR_COMPILE_THREADS"] = "1"
    context = multiprocessing.get_context("fork")  # this process has not used the GPU yet
    with context.Manager() as manager, ProcessPoolExecutor(len(CASES), context) as pool:
        times = pool.map(partial(peer, manager.Barrier(len(CASES)), manager.Lock()), CASES)
        return dict(zip(CASES, times, strict=True))


def figures(program: Path, *, native: bool) -> dict[str, list[float]]:
    """Milliseconds, GB/s and error by name."""
    environment = os.environ | {"SPIRALTORCH_NATIVE_KERNELS": str(int(native))}
    printed = subprocess.check_output([str(program), "cuda"], env=environment, text=True)
    lines = (line.split("\t") for line in printed.splitlines())
    return {name: [float(number) for number in numbers] for name, *numbers in lines}


def main() -> None:
    """Prints the table of docs/benchmarks/gpu.md."""
    parser = argparse.ArgumentParser(description=__doc__)
    default = ROOT / "build/release/bench/bench_ball_gpu"
    parser.add_argument("--program", type=Path, default=default)
    program = parser.parse_args().program.resolve()
    theirs = peers()
    ours, translated = figures(program, native=True), figures(program, native=False)
    _, copy_rate, _ = ours.pop("copy")
    print(f"PyTorch {torch.__version__} on {torch.cuda.get_device_name()}, copy {copy_rate} GB/s")
    print("| work | ms | of the copy | error | translated, ms | x compiled | x as a graph |")
    print("|---|--:|--:|--:|--:|--:|--:|")
    for name, (time, rate, error) in ours.items():
        cells = [
            name,
            f"{time:.4f}",
            f"{100 * rate / copy_rate:.0f} %" if rate else "",
            f"{error:.1e}" if error >= 0 else "",
            f"{translated[name][0]:.4f}",
            *(f"{other / time:.2f}" if other else "" for other in theirs.get(name, (0.0, 0.0))),
        ]
        print(f"| {' | '.join(cells)} |")


if __name__ == "__main__":
    main()
