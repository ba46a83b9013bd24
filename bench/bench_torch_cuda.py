"""SpiralTorch on PyTorch's CUDA tensors, beside its peers: bench_torch_cuda.py [PART …]

Parts: topk (beside torch.topk), geoopt (one model with either library's imports) and encoder
(beside sentence-transformers in float32). Times are wall times and include the calls' overhead.
"""

# mypy: disable-error-code="import-not-found, import-untyped, misc"

import argparse
import csv
import itertools
import math
import pathlib
import time
from collections.abc import Callable
from typing import Any

import torch
from bench_card import milliseconds

import spiraltorch as st
import spiraltorch.torch as hyperbolic

ROOT = pathlib.Path(__file__).resolve().parents[1]
SELECTIONS = (  # rows, columns, k; the last two are a language model's logits
    (64, 65_536, 128),
    (1_024, 65_536, 32),
    (1, 10_000_000, 100),
    (4_096, 4_096, 64),
    (1_000, 100_000, 256),
    (16, 1_000_000, 2_048),
    (100_000, 128, 8),
    (32, 151_936, 50),
    (256, 50_257, 5_000),
)


def selection_time(select: Callable[..., Any], x: torch.Tensor, k: int) -> float:
    """Copies of x take turns, 256 MiB at least, so that no call finds its input in a cache."""
    inputs = itertools.cycle([x.clone() for _ in range(math.ceil(2**26 / x.numel()))])
    return milliseconds(lambda: select(next(inputs), k), repeats=50)


def topk(_: argparse.Namespace) -> None:
    print("| rows × columns, k | `torch.topk`, ms | `spiraltorch.torch.topk` | `st.topk` |")
    for rows, cols, k in SELECTIONS:
        x = torch.randn(rows, cols, device="cuda")
        expected = torch.topk(x, k).values
        assert torch.equal(hyperbolic.topk(x, k).values, expected)
        assert torch.equal(torch.from_dlpack(st.topk(x, k).values), expected)
        peer, *ours = (selection_time(f, x, k) for f in (torch.topk, hyperbolic.topk, st.topk))
        cells = " | ".join(f"{ms:.4f} ({peer / ms:.1f})" for ms in ours)
        print(f"| {rows:,} × {cols:,}, {k:,} | {peer:.4f} | {cells} |", flush=True)


def classifier(geoopt: Any, rows: int, learnable: bool) -> Callable[[], torch.Tensor]:
    """A training step of two Möbius layers and prototypes, written for geoopt."""
    torch.manual_seed(0)
    ball = geoopt.PoincareBall(c=1.0, learnable=learnable)
    model = torch.nn.Module()
    model.ball = ball
    model.weights = torch.nn.ParameterList(torch.randn(32, n) / n**0.5 for n in (64, 32))
    model.biases = torch.nn.ParameterList(
        geoopt.ManifoldParameter(torch.zeros(32), manifold=ball) for _ in range(2)
    )
    model.prototypes = geoopt.ManifoldParameter(torch.randn(10, 32) * 0.02, manifold=ball)
    model.cuda()
    classes = torch.randint(10, (rows,))
    inputs = ((torch.randn(10, 64)[classes] + 4 * torch.randn(rows, 64)) * 0.02).cuda()
    classes = classes.cuda()
    optimizer = geoopt.optim.RiemannianAdam(model.parameters(), lr=3e-3, stabilize=10)

    def step() -> torch.Tensor:
        optimizer.zero_grad()
        x = ball.expmap0(inputs)
        for weight, bias in zip(model.weights, model.biases, strict=True):
            x = ball.mobius_add(ball.mobius_matvec(weight, x), bias)
            x = ball.expmap0(torch.tanh(ball.logmap0(x)))
        loss = torch.nn.functional.cross_entropy(-ball.dist(x[:, None], model.prototypes), classes)
        loss.backward()
        optimizer.step()
        return loss.detach()

    return step


def geoopt(_: argparse.Namespace) -> None:
    import geoopt as peer

    print("| batch | curvature | geoopt, ms | loss | ours, ms | loss | × |")
    for rows, learnable in ((256, False), (65_536, False), (256, True)):
        cells, times = [], []
        for library in (peer, hyperbolic.geoopt):
            step = classifier(library, rows, learnable)
            losses = [step() for _ in range(200)]
            times.append(milliseconds(step))
            cells.append(f"{times[-1]:.2f} | {losses[0].item():.4f} → {losses[-1].item():.4f}")
        kind = "learned" if learnable else "fixed"
        print(
            f"| {rows:,} | {kind} | {' | '.join(cells)} | {times[0] / times[1]:.1f} |", flush=True
        )


def texts_per_second(encode: Callable[[list[str]], Any], texts: list[str]) -> float:
    seconds = []
    for _ in range(3):
        start = time.perf_counter()
        encode(texts)
        seconds.append(time.perf_counter() - start)
    return len(texts) / min(seconds)


def encoder(options: argparse.Namespace) -> None:
    from sentence_transformers import SentenceTransformer

    ours = st.semantic.SentenceEncoder(options.model, device="cuda")
    peer = SentenceTransformer(options.model, device="cuda")
    with open(ROOT / "examples" / "products.csv", encoding="utf-8") as file:
        names = itertools.cycle([row["name"] for row in csv.DictReader(file)])
    print("| tokens | sentence-transformers, texts/s | ours | × | largest difference |")
    for count, parts in ((20_000, 1), (4_000, 20)):
        texts = [", ".join(itertools.islice(names, parts)) for _ in range(count)]
        tokens = sum(len(ours.tokenize(text)) for text in texts[:200]) / 200
        error = abs(ours.encode(texts[:200]).numpy() - peer.encode(texts[:200])).max()
        theirs = max(
            texts_per_second(lambda some, n=n: peer.encode(some, batch_size=n), texts)
            for n in (256, 2_048)
        )
        mine = texts_per_second(ours.encode, texts)
        print(f"| {tokens:.0f} | {theirs:,.0f} | {mine:,.0f} | {mine / theirs:.1f} | {error:.1e} |")


def main() -> None:
    parts = {part.__name__: part for part in (topk, geoopt, encoder)}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("parts", nargs="*", default=list(parts))
    parser.add_argument("--model", default="sentence-transformers/all-MiniLM-L6-v2")
    options = parser.parse_args()
    print(f"PyTorch {torch.__version__}, {torch.cuda.get_device_name()}")
    for name in options.parts:
        parts[name](options)


if __name__ == "__main__":
    main()
