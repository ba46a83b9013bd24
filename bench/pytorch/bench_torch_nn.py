"""Hyperbolic layers for PyTorch: python bench/pytorch/bench_torch_nn.py [PART ...] [--device cuda]

"accuracy" compares each layer's float32 gradients with float64 on the CPU, and fails beyond 1%.
"block" times a transformer block and "distances" all distances of two sets, forward and backward,
against the same from plain formulas. "centroids" times the centroids by a matrix of weights against
the bare matrix product. Times are medians of runs that take turns: CPU time of one
thread, or the GPU's. Memory is the peak on a GPU, and otherwise what the backward pass keeps.
"""

# mypy: disable-error-code="import-not-found, misc"

from __future__ import annotations

import argparse
import functools
import math
import pathlib
import sys
import time
import warnings
from typing import TYPE_CHECKING, Any

import torch
from torch import Tensor
from torch.nn import functional

import spiraltorch as st
from spiraltorch.torch import Lorentz, nn

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
from timing import median_times

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "tests/python/support/pytorch"))
from torch_nn_cases import KINDS, LAYERS, Case, case_of, gradient_error, outcome, relative_error

if TYPE_CHECKING:
    from collections.abc import Callable

TOLERANCE = 0.01
# Batch size, tokens, width and heads.
BLOCKS = {
    "cpu": [(16, 128, 256, 4), (2, 1024, 256, 4)],
    "cuda": [(64, 128, 512, 8), (8, 1024, 512, 8), (2, 4096, 512, 8)],
}


def in_bfloat16(function: Callable[..., Tensor], *inputs: Tensor) -> Tensor:
    with torch.autocast(inputs[0].device.type, torch.bfloat16):
        return function(*inputs)


def error_of(name: str, kind: str, radius: float, options: Any, is_half: bool = False) -> float:
    """Of the gradients; infinite if a number is not finite."""
    case, reference = (
        case_of(name, kind, radius, (48, 32), learnable=True, device=device)
        for device in (options.device, "cpu")
    )
    function: Case | Callable[..., Tensor] = (
        functools.partial(in_bfloat16, case) if is_half else case
    )
    found = [x.cpu() for x in outcome(case, function)]
    if not all(x.isfinite().all() for x in found):
        return float("inf")
    return float(gradient_error(case, found, outcome(reference.double())))


def accuracy(options: Any) -> bool:
    """Prints the largest error of diffuse, peaked and clustered inputs."""
    titles = [*map(str, options.radii), *(f"{radius}, bfloat16" for radius in options.half_radii)]
    print("| gradient error at radius |", " | ".join(titles), "|\n|---|" + "--:|" * len(titles))
    is_right = True
    for name in LAYERS:
        cells = []
        for radii, is_half in ((options.radii, False), (options.half_radii, True)):
            for radius in radii:
                error = max(error_of(name, kind, radius, options, is_half) for kind in KINDS)
                is_right &= error < (float("inf") if is_half or radius > 7 else TOLERANCE)
                cells.append(f"{error:.0e}")
        print(f"| {name} |", " | ".join(cells), "|", flush=True)
    return is_right


def lifted(space: Tensor) -> Tensor:
    return torch.cat([(1 + space.square().sum(-1, keepdim=True)).sqrt(), space], -1)


def minkowski(x: Tensor, y: Tensor) -> Tensor:
    """The products of all rows of x with all of y."""
    return torch.cat([-x[..., :1], x[..., 1:]], -1) @ y.mT


def normalized(total: Tensor) -> Tensor:
    square = total[..., :1].square() - total[..., 1:].square().sum(-1, keepdim=True)
    return total / square.clamp_min(1e-8).sqrt()


def plain_block(layer: Any, x: Tensor) -> Tensor:
    """The formulas of a `LorentzTransformerEncoderLayer`, with its weights."""
    attention = layer.self_attn
    q, k, v = (
        lifted(project(x).unflatten(-1, (attention.num_heads, -1))).transpose(1, 2)
        for project in (attention.q_proj, attention.k_proj, attention.v_proj)
    )
    weights = ((2 + 2 * minkowski(q, k)) / attention.temperature).softmax(-1)
    attended = lifted(attention.out_proj(normalized(weights @ v).transpose(1, 2).flatten(2)))

    def add_and_normalize(x: Tensor, y: Tensor, residual: Any, norm: Any) -> Tensor:
        space = (x + residual.weight * y)[..., 1:]
        return lifted(functional.layer_norm(space, norm.weight.shape, norm.weight, norm.bias))

    x = add_and_normalize(x, attended, layer.residual1, layer.norm1)
    hidden = lifted(functional.linear(x, layer.linear1.weight, layer.linear1.bias).relu())
    fed = lifted(functional.linear(hidden, layer.linear2.weight, layer.linear2.bias))
    return add_and_normalize(x, fed, layer.residual2, layer.norm2)


def megabytes(step: Callable[[], None], is_cuda: bool) -> float:
    if is_cuda:
        torch.cuda.reset_peak_memory_stats()
        before = torch.cuda.memory_allocated()
        step()
        return float(torch.cuda.max_memory_allocated() - before) / 1e6
    kept: dict[int, int] = {}

    def note(x: Tensor) -> Tensor:
        storage = (x._values() if x.is_sparse else x).untyped_storage()
        kept[storage.data_ptr()] = storage.nbytes()
        return x

    with torch.autograd.graph.saved_tensors_hooks(note, lambda x: x):
        step()
    return sum(kept.values()) / 1e6


def compare(title: str, functions: dict[str, Callable[[], Tensor]], leaves: list[Tensor]) -> None:
    """Prints the time and the memory of each function with its gradients."""
    is_cuda = leaves[0].is_cuda
    grad_output = torch.randn_like(next(iter(functions.values()))())

    def step(name: str) -> None:
        result = functions[name]()
        torch.autograd.grad(result, leaves, grad_output.to(result.dtype), allow_unused=True)
        if is_cuda:
            torch.cuda.synchronize()

    clock = time.perf_counter if is_cuda else time.process_time
    steps = [functools.partial(step, name) for name in functions]
    times = median_times(steps, 11 if is_cuda else 5, warm_up=1, clock=clock)

    print(title)
    for name, seconds in zip(functions, times, strict=True):
        memory = megabytes(functools.partial(step, name), is_cuda)
        print(f"  {name:32}{seconds * 1e3:9.2f} ms{memory:9.0f} MB", flush=True)


def block(options: Any) -> bool:
    is_right = True
    for batch, tokens, width, heads in options.blocks:
        layer = nn.LorentzTransformerEncoderLayer(width, heads, 4 * width, 0.0).to(options.device)
        x = nn.add_time(torch.randn(batch, tokens, width, device=options.device)).requires_grad_()
        functions: dict[str, Callable[[], Tensor]] = {
            "spiraltorch.torch.nn": functools.partial(layer, x),
            "plain formulas": functools.partial(plain_block, layer, x),
        }
        with torch.no_grad():
            difference = relative_error(*([function()] for function in functions.values()))
        is_right &= difference < TOLERANCE

        if x.is_cuda:
            for name, function in (
                ("the same", layer),
                ("plain", functools.partial(plain_block, layer)),
            ):
                functions[f"{name}, bfloat16 autocast"] = functools.partial(
                    in_bfloat16, function, x
                )
        title = f"block: {batch} × {tokens} tokens × {width}; results differ by {difference:.0e}"
        compare(title, functions, [x, *layer.parameters()])
    return is_right


def distances(options: Any) -> bool:
    rows, dim = (64, 32) if options.rehearse else (2048, 512)
    spaces = [torch.randn(rows, dim, device=options.device) * 3 / dim**0.5 for _ in range(2)]
    x, y = (nn.add_time(space).requires_grad_() for space in spaces)
    for space in spaces:
        space.requires_grad_()

    def plain() -> Tensor:
        a, b = ((1 + space.square().sum(-1, keepdim=True)).sqrt() for space in spaces)
        products: Tensor = a @ b.T - spaces[0] @ spaces[1].T
        return products.clamp_min(1).acosh()

    ours = functools.partial(Lorentz().dist_matrix, x, y)
    difference = relative_error([ours().detach()], [plain().detach()])
    title = f"distances: {rows} × {dim}; results differ by {difference:.0e}"
    compare(title, {"dist_matrix": ours, "plain formula": plain}, [x, y, *spaces])
    return bool(difference < TOLERANCE)


def centroids(options: Any) -> bool:
    rows, dim = (64, 32) if options.rehearse else (1000, 128)
    dense = torch.rand(rows, rows, device=options.device)
    is_right = True
    for radius in 3, 6:
        space = functional.normalize(torch.randn(rows, dim, device=options.device), dim=-1)
        x = nn.add_time(space * math.sinh(radius)).requires_grad_()
        for weights in dense, (dense * (dense < 0.01) + torch.eye(rows).to(dense)).to_sparse():
            ours = functools.partial(nn.lorentz_centroid, x, weights)
            product = functools.partial(torch.mm, weights, x)
            difference = relative_error([ours().detach()], [normalized(product().detach())])
            is_right &= difference < TOLERANCE
            title = f"centroids: {rows} × {dim} at radius {radius}, {weights.layout}"
            compare(title, {"lorentz_centroid": ours, "matrix product": product}, [x])
    return is_right


def main() -> None:
    parts = {"block": block, "distances": distances, "centroids": centroids, "accuracy": accuracy}
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("parts", nargs="*", metavar="PART", help=", ".join(parts))
    parser.add_argument("--device", choices=list(BLOCKS), default="cpu")
    parser.add_argument("--radii", type=int, nargs="*", default=[1, 3, 5, 7])
    parser.add_argument("--half-radii", type=int, nargs="*", default=[3], help="under bfloat16")
    parser.add_argument("--rehearse", action="store_true", help="tiny inputs, on the CPU")
    options = parser.parse_args()
    if not set(options.parts) <= set(parts):
        parser.error(f"expected parts among {', '.join(parts)}")
    options.device = "cpu" if options.rehearse else options.device
    options.blocks = [(2, 8, 16, 2)] if options.rehearse else BLOCKS[options.device]

    torch.set_num_threads(1)
    st.set_num_threads(1)
    torch.manual_seed(0)
    warnings.filterwarnings("ignore", ".*far from the origin")
    failed = [name for name in options.parts or parts if not parts[name](options)]
    if failed:
        sys.exit(f"errors of more than {TOLERANCE:.0%} in: {', '.join(failed)}")


if __name__ == "__main__":
    main()
