"""Whole jobs on a GPU as users write them, beside eager PyTorch: bench_gpu_training.py [JOB …]

The jobs use tapes with the default step or an optimiser, dropout, a shuffled loader and metrics.
Each runs on every GPU back end that is available. Times are median wall times after a first run,
which compiles the kernels. PyTorch's loop indexes its batches, which is faster than its DataLoader,
and reads its loss and accuracy only at the end of an epoch. The ratios are to PyTorch in float32.
Its times with TF32 and with bfloat16 autocast, which round the factors of products to 11 and 8
bits, stand beside that.
"""

# mypy: disable-error-code="import-not-found, import-untyped, misc"

import argparse
import itertools
import pathlib
import sys
import time
import warnings
from collections.abc import Callable, Iterable, Sequence
from typing import Any

import numpy as np
import torch

import spiraltorch as st
from spiraltorch import nn, optim

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
from job_parts import Run, integers, normal
from timing import median_times

PEER = "torch"  # stands in place of our device
PRECISIONS = ("float32", "TF32", "bfloat16")
TORCH_DEVICE = "cuda" if torch.cuda.is_available() else "cpu"
cross_entropy = torch.nn.functional.cross_entropy


def perceptron(library: Any, widths: Sequence[int]) -> list[Any]:
    layers = []
    for inputs, outputs in itertools.pairwise(widths[:-1]):
        layers += [library.Linear(inputs, outputs), library.ReLU()]
    return [*layers, library.Linear(*widths[-2:])]


def our_epoch(session: Any, model: Any, loader: Any, optimizer: Any = None) -> Run:
    """Returns a function that trains for an epoch, and returns the training accuracy."""
    trainer = session.trainer(optimizer)

    def run() -> float:
        history = trainer.fit(
            model, nn.CrossEntropy(), loader, 1, metrics="accuracy", progress=False
        )
        return float(history[0][0].metrics["accuracy"])

    return run


def torch_epoch(model: Callable[[Any], Any], x: Any, y: Any, batch: int, optimizer: Any) -> Run:
    x, y = torch.from_numpy(x), torch.from_numpy(y)

    def run() -> float:
        right = torch.zeros((), device=TORCH_DEVICE)
        for rows in torch.randperm(len(x)).split(batch):
            inputs, targets = (part.index_select(0, rows).to(TORCH_DEVICE) for part in (x, y))
            optimizer.zero_grad()
            logits = model(inputs).flatten(0, -2)
            cross_entropy(logits, targets.flatten()).backward()
            optimizer.step()
            right += (logits.argmax(1) == targets.flatten()).sum()
        return float(right / y.numel())

    return run


def classifier(device: str, widths: Sequence[int], rows: int, batch: int) -> Run:
    x = normal(0, rows, widths[0])
    y = x[:, : widths[-1]].argmax(1)
    if device == PEER:
        peer = torch.nn.Sequential(*perceptron(torch.nn, widths)).to(TORCH_DEVICE)
        return torch_epoch(peer, x, y, batch, torch.optim.SGD(peer.parameters(), 0.05))
    session = st.SpiralSession(device)
    model = session.prepare_module(nn.Sequential(perceptron(nn, widths)))
    return our_epoch(session, model, st.dataset.from_tensors(x, y).shuffle(0).batched(batch))


def small(device: str, is_tiny: bool) -> Run:
    """784-256-10, tapes: 60,000 rows by 128"""
    return classifier(device, (784, 256, 10), 256 if is_tiny else 60_000, 128)


def wide(device: str, is_tiny: bool) -> Run:
    """1024-4096-4096-1000, tapes: 16 steps of 1,024 rows"""
    widths, batch = ((16, 32, 32, 10), 8) if is_tiny else ((1024, 4096, 4096, 1000), 1024)
    return classifier(device, widths, 16 * batch, batch)


def to_ball(v: Any) -> Any:
    length = v.norm(dim=-1, keepdim=True).clamp_min(1e-9)
    return v * (length.tanh().clamp_max(1 - 1e-5) / length)


def hyperbolic(device: str, is_tiny: bool) -> Run:
    """784-256-32 and `PoincareMLR`, tapes: 60,000 rows by 128"""
    x, widths = normal(0, 256 if is_tiny else 60_000, 784), (784, 256, 32)
    y = x[:, :10].argmax(1)
    if device != PEER:
        session = st.SpiralSession(device)
        layers = [*perceptron(nn, widths), st.PoincareBall().expmap0, nn.PoincareMLR(32, 10)]
        loader = st.dataset.from_tensors(x, y).shuffle(0).batched(128)
        return our_epoch(session, session.prepare_module(nn.Sequential(layers)), loader)

    body, head = torch.nn.Sequential(*perceptron(torch.nn, widths)), torch.nn.Linear(32, 10)
    parameters = torch.nn.ModuleList([body, head]).to(TORCH_DEVICE).parameters()

    def logits(inputs: Any) -> Any:  # Shimizu et al. 2021
        points, norms = to_ball(body(inputs)), head.weight.norm(dim=1)
        factor = 2 / (1 - points.square().sum(1, keepdim=True))
        along = factor * (points @ (head.weight.T / norms)) * (2 * head.bias).cosh()
        return 2 * norms * (along - (factor - 1) * (2 * head.bias).sinh()).asinh()

    return torch_epoch(logits, x, y, 128, torch.optim.SGD(parameters, 0.05))


def transformer(device: str, is_tiny: bool) -> Run:
    """a transformer of 4 × 256 with dropout, AdamW: 8 steps of 32 × 256 tokens"""
    words, width, depth, length, batch = (20, 16, 1, 8, 2) if is_tiny else (8000, 256, 4, 256, 32)
    tokens = integers(0, words, 8 * batch * length + 1)
    options: Any = {"dropout": 0.1, "activation": "gelu", "norm_first": True}
    if device != PEER:
        with st.SpiralSession(device):
            blocks = [nn.TransformerBlock(width, 4, causal=True, **options) for _ in range(depth)]
            start = [nn.Embedding(words, width, std=0.02), nn.LearnedPositions(length, width)]
            layers = [*start, *blocks, nn.LayerNorm(width), nn.Linear(width, words)]
            model = nn.Packed(nn.Sequential(layers))
        loader = st.dataset.from_tokens(tokens, length).shuffle(0).batched(batch)
        return our_epoch(st.SpiralSession(device), model, loader, optim.AdamW(model.parameters()))

    t = torch.nn
    parts = [t.Embedding(words, width), t.Embedding(length, width)]
    parts += [t.Sequential(t.LayerNorm(width), t.Linear(width, words))]
    parts += [
        t.TransformerEncoderLayer(width, 4, 4 * width, batch_first=True, **options)
        for _ in range(depth)
    ]
    parameters = t.ModuleList(parts).to(TORCH_DEVICE).parameters()
    mask = t.Transformer.generate_square_subsequent_mask(length, device=TORCH_DEVICE)

    def logits(inputs: Any) -> Any:
        hidden = parts[0](inputs) + parts[1].weight
        for block in parts[3:]:
            hidden = block(hidden, mask, is_causal=True)
        return parts[2](hidden)

    x, y = tokens[:-1].reshape(-1, length), tokens[1:].reshape(-1, length)
    return torch_epoch(logits, x, y, batch, torch.optim.AdamW(parameters))


def own_loop(optimizer: Any, loss_of: Callable[[Any], Any], batches: Iterable[Any]) -> Run:
    def run() -> float:
        for batch in batches:
            optimizer.zero_grad()
            loss = loss_of(batch)
            loss.backward()
            optimizer.step()
        return float(loss.item())

    return run


def plain_distance(squares: Any, a: Any, b: Any) -> Any:
    """The ball's distance from the squares of a difference and of both points."""
    return (1 + 2 * squares / ((1 - a) * (1 - b))).clamp_min(1 + 1e-7).acosh()


def towers(device: str, is_tiny: bool) -> Run:
    """two towers of 512-1024-128 with `dist_matrix`, Adam: 5 steps of 4,096 pairs"""
    rows, widths = (16, (8, 16, 4)) if is_tiny else (4096, (512, 1024, 128))
    arrays, ball = [normal(seed, rows, widths[0]) for seed in (0, 1)], st.PoincareBall()
    if device != PEER:
        with st.SpiralSession(device):
            models = [nn.Sequential(perceptron(nn, widths)) for _ in arrays]
            inputs, labels = [st.Tensor(x) for x in arrays], st.Tensor(np.arange(rows)[:, None])

        def our_loss(_: None) -> Any:
            points = (ball.expmap0(0.2 * f(x)) for f, x in zip(models, inputs, strict=True))
            return nn.CrossEntropy()(-10 * ball.dist_matrix(*points), labels)

        adam = optim.Adam([p for model in models for p in model.parameters()])
        return own_loop(adam, our_loss, [None] * 5)

    peers = torch.nn.ModuleList(torch.nn.Sequential(*perceptron(torch.nn, widths)) for _ in arrays)
    tensors = [torch.from_numpy(x).to(TORCH_DEVICE) for x in arrays]
    pairs = torch.arange(rows, device=TORCH_DEVICE)

    def loss(_: None) -> Any:
        u, v = (to_ball(0.2 * f(x)) for f, x in zip(peers, tensors, strict=True))
        a, b = u.square().sum(1, keepdim=True), v.square().sum(1)
        return cross_entropy(-10 * plain_distance(a + b - 2 * u @ v.T, a, b), pairs)

    return own_loop(torch.optim.Adam(peers.to(TORCH_DEVICE).parameters()), loss, [None] * 5)


def table(device: str, is_tiny: bool) -> Run:
    """a million points of 64 dimensions, lazy Adam: 10 steps of 8,192 × 11 pairs"""
    rows, dim, size = (2000, 8, 16) if is_tiny else (1_000_000, 64, 8192)
    batches = [(integers(i, rows, size), integers(99 + i, rows, size, 11)) for i in range(10)]
    if device != PEER:
        session, ball = st.SpiralSession(device), st.PoincareBall()
        with session:
            points, first = nn.PoincareEmbedding(rows, dim).weight, st.Tensor(size, 1)

        def our_loss(batch: Any) -> Any:
            with session:
                distances = st.geometry.sampled_dist(points[batch[0]], points, batch[1], ball)
            return nn.CrossEntropy()(-distances, first)

        return own_loop(optim.RiemannianAdam([points], lr=0.01, lazy=True), our_loss, batches)

    weight = (torch.randn(rows, dim, device=TORCH_DEVICE) * 1e-3).requires_grad_()
    labels = torch.zeros(size, dtype=torch.long, device=TORCH_DEVICE)

    def loss(batch: Any) -> Any:
        ids = (torch.from_numpy(i).to(TORCH_DEVICE) for i in (batch[0][:, None], batch[1]))
        u, v = (torch.nn.functional.embedding(i, weight, sparse=True) for i in ids)
        return cross_entropy(-plain_distance(*(w.square().sum(2) for w in (u - v, u, v))), labels)

    return own_loop(torch.optim.SparseAdam([weight], 1e-4), loss, batches)


def trace(device: str, is_tiny: bool) -> Run:
    """a trace of 64 rows through 784-512-10; PyTorch takes 1,024 fixed steps"""
    rows, widths = (2, (8, 8, 3)) if is_tiny else (64, (784, 512, 10))
    arrays = normal(0, rows, widths[0]), normal(1, 1, widths[0], 0.3)
    if device != PEER:
        session = st.SpiralSession(device)
        model = session.prepare_module(nn.Sequential(perceptron(nn, widths))).eval()
        ours, start = (st.Tensor(array).to(device) for array in arrays)

        def explain() -> float:
            resonance = session.trace(ours).compared_with(start).via(model).resonate()
            return float(resonance.contributions().abs().mean().item())

        return explain

    peer = torch.nn.Sequential(*perceptron(torch.nn, widths)).to(TORCH_DEVICE).requires_grad_(False)
    x, base = (torch.from_numpy(array).to(TORCH_DEVICE) for array in arrays)
    shares = ((torch.arange(1024, device=TORCH_DEVICE) + 0.5) / 1024)[:, None, None]

    def integrate() -> float:
        points = (base + shares * (x - base)).requires_grad_()
        chosen = peer(points).gather(2, peer(x).argmax(1, keepdim=True).expand(1024, -1, -1))
        slopes = torch.autograd.grad(chosen.sum(), points)[0]
        return float((slopes.mean(0) * (x - base)).abs().mean())

    return integrate


def barycenter(device: str, is_tiny: bool) -> Run:
    """a geometric barycenter of 64 images of 512 × 512"""
    count, side = (3, 8) if is_tiny else (64, 512)
    images = np.abs(normal(0, count * side, side)).reshape(count, side, side) + np.float32(0.1)
    if device == PEER:
        p = torch.from_numpy(images).to(TORCH_DEVICE).flatten(1)
        return lambda: float((p / p.sum(1, keepdim=True)).log().mean(0).softmax(0)[0])
    densities = [st.Tensor(image).to(device) for image in images]
    return lambda: float(st.z_space_barycenter(densities, progress=False)["density"][0, 0])


JOBS = {
    job.__name__: job
    for job in (small, hyperbolic, wide, transformer, towers, table, trace, barycenter)
}


def with_precision(run: Run, precision: str) -> Run:
    """Returns one of PyTorch's jobs in "float32", in "TF32" or in "bfloat16"."""

    def run_so() -> float:
        torch.set_float32_matmul_precision("high" if precision == "TF32" else "highest")
        # Without the cache, autocast sees the weights of each step.
        is_half = precision == "bfloat16"
        with torch.autocast(TORCH_DEVICE, torch.bfloat16, enabled=is_half, cache_enabled=False):
            return run()

    return run_so


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("jobs", nargs="*", metavar="JOB", help=", ".join(JOBS))
    parser.add_argument("--rehearse", action="store_true", help="with tiny inputs")
    options = parser.parse_args()
    warnings.simplefilter("ignore", st.ModelWarning)  # the data are random
    devices = [d for d in ("cuda", "hip", "wgpu") if st.describe_device(d)["available"]]

    heads = [f"PyTorch in {precision}, ms |" for precision in PRECISIONS]
    print("| job |", *heads, *(f"{device}, ms | ratio |" for device in devices))
    print("|---|" + "--:|" * (len(PRECISIONS) + 2 * len(devices)))
    for name in options.jobs or JOBS:
        job = JOBS[name]
        runs = [with_precision(job(PEER, options.rehearse), one) for one in PRECISIONS]
        runs += [job(device, options.rehearse) for device in devices]
        rounds = 1 if options.rehearse else 5
        times = median_times(runs, rounds, warm_up=1, clock=time.perf_counter)
        cells = [f"{1e3 * seconds:.3g} |" for seconds in times[: len(PRECISIONS)]]
        cells += [
            f"{1e3 * ours:.3g} | {ours / times[0]:.2f} |" for ours in times[len(PRECISIONS) :]
        ]
        print(f"| {job.__doc__} |", *cells, flush=True)


if __name__ == "__main__":
    main()
