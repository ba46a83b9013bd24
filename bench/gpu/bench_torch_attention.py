"""Hyperbolic attention beside PyTorch's, in the same models: bench_torch_attention.py PART …

The part "losses" trains the language models of bench_torch_modes.py, and gives their held-out
losses. Both kinds have the same initial weights and batches for a seed. The part "steps" times a
training step of language models, and the part "blocks" that of one block on one CPU thread. A GPU
computes under bfloat16 autocast, and the CPU in float32. A size applies to each language model.
"""

# mypy: disable-error-code="import-not-found, misc, no-untyped-call"

import argparse
import functools
import multiprocessing
import pathlib
import statistics
import sys
import time
from collections.abc import Callable

import torch
from bench_torch_cuda import header, row, wait_for_torch
from bench_torch_modes import (
    CONVERTED,
    LARGER_MODELS,
    MODES,
    Training,
    language_model,
    loss_of_frequencies,
    step_of,
    trained,
)

from spiraltorch.torch import nn

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
from timing import least_times

KINDS = "twin", CONVERTED
SIZES = "steps", "batch", "length", "width", "rate"
BLOCKS = (512, 256, 4), (128, 64, 16)  # the width, the tokens and the batch
GPT2 = Training(0, batch=8, length=1024, width=768, depth=12, norm_first=False)
TIMED = (Training(0), 256, 0.0), (LARGER_MODELS[0], 256, 0.0), (GPT2, 32_000, 0.1)  # words, dropout


def resized(training: Training, options: argparse.Namespace) -> Training:
    return training._replace(**{x: getattr(options, x) for x in SIZES if getattr(options, x)})


def title_of(training: Training) -> str:
    order = "pre-norm" if training.norm_first else "post-norm"
    return f"{training.depth} {order} of width {training.width}, {training.length} tokens"


def held_out_loss(options: argparse.Namespace, run: tuple[str, Training]) -> float:
    torch.set_num_threads(1)
    return trained(run[0], "eager", run[1], options)[0]


def losses(options: argparse.Namespace) -> None:
    models = [resized(training, options) for training in LARGER_MODELS]
    runs = [(k, x._replace(seed=seed)) for x in models for seed in options.seeds for k in KINDS]
    header("blocks", *KINDS, "difference for each seed")
    row("the frequencies of bytes", f"{loss_of_frequencies():.3f}", "", "")
    with multiprocessing.get_context("spawn").Pool(options.jobs) as pool:
        results = pool.imap(functools.partial(held_out_loss, options), runs)
        for training in models:
            pairs = [(next(results), next(results)) for _ in options.seeds]
            means = (f"{statistics.mean(side):.3f}" for side in zip(*pairs, strict=True))
            row(title_of(training), *means, ", ".join(f"{own - twin:+.3f}" for twin, own in pairs))


def step_of_model(
    kind: str, mode: str, training: Training, words: int, dropout: float
) -> Callable[[], None]:
    """Returns a call that takes ten steps, and waits for them."""
    shape = training.length, training.width, training.depth, words
    model = language_model(kind, shape, norm_first=training.norm_first, dropout=dropout)
    text = torch.randint(words, (training.batch, training.length + 1))
    step = step_of(model, lambda: model(text), mode, torch.tensor(1e-4))

    def ten_steps() -> None:
        for _ in range(10):
            step()
        wait_for_torch()

    return ten_steps


def steps(options: argparse.Namespace) -> None:
    header("blocks, mode", "twin, ms", f"{CONVERTED} ÷ twin")
    for given, words, dropout in TIMED:
        training = resized(given, options)
        for mode in options.modes:
            with torch.device(options.device):
                calls = [step_of_model(kind, mode, training, words, dropout) for kind in KINDS]
            twin, own = least_times(calls, 6, clock=time.perf_counter)
            row(f"{title_of(training)}, {mode}", f"{twin * 100:.2f}", f"{own / twin:.2f}")


def step_of_block(
    kind: str, width: int, tokens: int, batch: int, dropout: float
) -> Callable[[], None]:
    block = torch.nn.TransformerEncoderLayer(
        width, width // 64, 4 * width, dropout, batch_first=True
    )
    if kind == CONVERTED:
        nn.to_hyperbolic_attention(block, curvature=-1.0)
    optimizer = torch.optim.AdamW(block.parameters(), 1e-4, fused=True)
    x, target = torch.randn(batch, tokens, width, requires_grad=True), torch.randn(width)

    def step() -> None:
        optimizer.zero_grad()
        (block(x) * target).mean().backward()
        optimizer.step()

    return step


def blocks(_: argparse.Namespace) -> None:
    torch.set_num_threads(1)
    header("width, tokens, batch, dropout", "twin, ms", f"{CONVERTED} ÷ twin")
    for sizes in BLOCKS:
        for dropout in 0.0, 0.1:
            calls = [step_of_block(kind, *sizes, dropout) for kind in KINDS]
            twin, own = least_times(calls, 6000 // sizes[0])
            row(", ".join(map(str, (*sizes, dropout))), f"{twin * 1e3:.1f}", f"{own / twin:.2f}")


def main() -> None:
    parts = {"losses": losses, "steps": steps, "blocks": blocks}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("parts", nargs="+", choices=parts)
    parser.add_argument("--device", default="cuda")
    parser.add_argument("--modes", nargs="+", choices=MODES, default=["eager", "captured"])
    parser.add_argument("--seeds", nargs="+", type=int, default=[0, 1, 2])
    parser.add_argument("--jobs", type=int, default=1, help="the trainings that run at once")
    for size in SIZES:
        parser.add_argument(f"--{size}", type=float if size == "rate" else int)
    parser.set_defaults(size=int, rehearse=False, dropout=0.0)  # `trained` reads these
    options = parser.parse_args()
    for name in options.parts:
        parts[name](options)


if __name__ == "__main__":
    main()
