"""A GPU by WebGPU or CUDA, beside PyTorch on the same one, in one run.

    python bench/gpu/bench_gpu.py

Runs the program bench_gpu of a release build (--program) and times the same work by PyTorch on
CUDA, eager. Both enqueue calls and wait once; medians of rounds, in milliseconds. "x" is PyTorch's
time divided by ours. Needs PyTorch, and for WebGPU a Vulkan driver for the GPU
(SPIRALTORCH_LIB_WGPU_NATIVE names wgpu-native where the program stands alone).
"""

# mypy: disable-error-code="import-not-found"
import argparse
import itertools
import math
import pathlib
import re
import statistics
import subprocess
import time
from collections.abc import Callable
from functools import partial

import torch

ROOT = pathlib.Path(__file__).resolve().parents[2]
LINE = re.compile(r"^(?P<name>.+?) +(?P<ms>[\d.]+) ms +(?P<rate>[\d.]+) (?P<unit>\S+)")


def milliseconds(call: Callable[[], object], repeats: int = 10) -> float:
    """As long as cpp/timing.hpp takes for ours: a GPU slows down under a lasting load."""
    times: list[float] = []
    while len(times) < 7 or (len(times) < 202 and sum(times[2:]) * repeats < 500):
        torch.cuda.synchronize()
        start = time.perf_counter()
        for _ in range(repeats):
            call()
        torch.cuda.synchronize()
        times.append((time.perf_counter() - start) / repeats * 1e3)
    return statistics.median(times[2:])


def random(*shape: int) -> torch.Tensor:
    return torch.randn(*shape, device="cuda")


def selection(x: torch.Tensor, k: int) -> Callable[[], object]:
    """Copies of x take turns, 256 MiB at least, so that no call finds its input in a cache."""
    inputs = itertools.cycle([x.clone() for _ in range(math.ceil(2**26 / x.numel()))])
    return lambda: next(inputs).topk(k)


def layer_contenders() -> dict[str, Callable[[], object]]:
    functional = torch.nn.functional

    def entropy(x: torch.Tensor, classes: torch.Tensor) -> object:
        return torch.autograd.grad(functional.cross_entropy(x, classes), x)

    batch, weights, bias = random(65536, 64), random(64, 512), random(512)
    out: dict[str, Callable[[], object]] = {
        "layer weights 65536x64x32": partial(torch.mm, batch.t(), random(65536, 32)),
        "layer product 65536x512x10": partial(torch.mm, random(65536, 512), random(512, 10)),
        "layer relu 65536x64x512": lambda: torch.addmm(bias, batch, weights).relu_(),
        "layer mse 4096x4096": partial(functional.mse_loss, random(4096, 4096), random(4096, 4096)),
    }
    for rows, cols in ((1000000, 10), (16384, 1000), (512, 32000)):
        x = random(rows, cols).requires_grad_()
        out[f"layer entropy {rows}x{cols}"] = partial(entropy, x, x.new_zeros(rows).long())
    for rows, cols in ((1000000, 16), (16384, 1024), (1, 1000000)):
        x, g, w, b = random(rows, cols), random(rows, cols), random(cols), random(cols)
        out[f"layer norm {rows}x{cols}"] = partial(functional.layer_norm, x, [cols], w, b)
        _, mean, inverse = torch.native_layer_norm(x, [cols], w, b, 1e-5)
        by_x = (g, x, [cols], mean, inverse, w, b, [True, False, False])
        backward = torch.ops.aten.native_layer_norm_backward
        out[f"layer norm gradient {rows}x{cols}"] = partial(backward, *by_x)
    return out


def host_contenders() -> dict[str, Callable[[], object]]:
    square, small, on_host = random(2048, 2048), random(16, 16), torch.randn(16, 16)

    def pause() -> None:
        for _ in range(10):
            torch.mm(square, square)
        time.sleep(0.005)
        torch.cuda.synchronize()

    return {
        "host pause beside products": pause,
        "host upload and add": lambda: on_host.cuda() + small,
        "host download 256 MiB": partial(torch.zeros(8192, 8192).copy_, random(8192, 8192)),
    }


def contenders() -> dict[str, Callable[[], object]]:
    def binary(shape: tuple[int, int], call: Callable[..., object]) -> Callable[[], object]:
        x, y = random(*shape), random(*shape)
        return lambda: call(x, y)

    big = (1 << 13, 1 << 13)
    out = {
        "copy 1 GiB": binary((1 << 14, 1 << 14), lambda x, y: y.copy_(x)),
        "add 64M": binary(big, torch.add),
        "exp 64M": binary(big, lambda x, _: x.exp()),
        "tanh 64M": binary(big, lambda x, _: x.tanh()),
        "softmax 8192x8192": binary(big, lambda x, _: x.softmax(1)),
        "sum 64M": binary(big, lambda x, _: x.sum()),
        "sum rows 8192x8192": binary(big, lambda x, _: x.sum(1)),
        "transpose 8192x8192": binary(big, lambda x, _: x.t().contiguous()),
        "small add": binary((16, 16), torch.add),
    }
    matrix, vector = random(1 << 14, 1 << 14), random(1 << 14, 1)
    out["matvec 16384"] = lambda: matrix @ vector
    for n in (512, 1024, 4096):
        out[f"matmul {n}"] = out[f"matmul {n} TF32"] = binary((n, n), torch.matmul)
    for rows, cols, k in (
        (64, 65536, 128),
        (1024, 65536, 32),
        (1, 10000000, 100),
        (4096, 4096, 64),
        (1000, 100000, 256),
        (16, 1000000, 2048),
        (100000, 128, 8),
    ):
        name = f"topk {rows}x{cols} {k}"
        zeros = torch.zeros(rows, cols, device="cuda")
        out[name] = out[f"{name} translated"] = selection(random(rows, cols), k)
        out[f"{name} ascending"] = selection(zeros + torch.arange(cols, device="cuda"), k)
        out[f"{name} equal"] = selection(zeros, k)
    return out


def main() -> None:
    p = argparse.ArgumentParser(description=__doc__)
    p.add_argument("--program", default=ROOT / "build/release/bench/bench_gpu")
    p.add_argument("--device", default="wgpu", help="wgpu or cuda")
    p.add_argument("names", nargs="*", help="beginnings of figures' names; default all")
    args = p.parse_args()
    torch.backends.cuda.matmul.allow_tf32 = False
    print(f"PyTorch {torch.__version__} on {torch.cuda.get_device_name()}")
    done = subprocess.run(
        [str(args.program), "--device", args.device, *args.names],
        capture_output=True,
        text=True,
        check=True,
    )
    lines = done.stdout.splitlines()
    print(lines[0])
    print("| work | ms | rate | PyTorch ms | x |\n|---|---|---|---|---|")
    calls = contenders() | layer_contenders() | host_contenders()
    for line in lines[1:]:
        match = LINE.match(line)
        if match is None:
            print(line)
            continue
        torch.backends.cuda.matmul.allow_tf32 = match["name"].endswith("TF32")
        peer = milliseconds(calls[match["name"]])
        ours = float(match["ms"])
        rate = f"{match['rate']} {match['unit']}"
        print(f"| {match['name']} | {ours:.4f} | {rate} | {peer:.4f} | {peer / ours:.2f} |")
        torch.cuda.empty_cache()


if __name__ == "__main__":
    main()
