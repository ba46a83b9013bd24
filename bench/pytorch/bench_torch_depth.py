"""Deep transformers with default options: python bench/pytorch/bench_torch_depth.py [digits] [text]

Trains stacks of `LorentzTransformerEncoderLayer` and of PyTorch's block, of width 32 with 4 heads,
for 200 steps of AdamW. "digits" classifies scikit-learn's digits, whose rows are the tokens, and
fails if a run's accuracy is more than 0.03 below that of the Euclidean run. "text" predicts the
next character of Python's reference manual.
"""

# mypy: disable-error-code="import-not-found, import-untyped, misc"

from __future__ import annotations

import argparse
import functools
import itertools
import sys
from pydoc_data.topics import topics
from typing import TYPE_CHECKING, Any

import torch
from torch import Tensor
from torch.nn import functional

from spiraltorch.torch import nn

if TYPE_CHECKING:
    from collections.abc import Callable

WIDTH, HEADS, STEPS, CONTEXT = 32, 4, 200, 32
TOLERANCE = 0.03


class Transformer(torch.nn.Module):
    """Predicts a class for each sequence of feature rows, or for each token of a text."""

    def __init__(
        self, is_text: bool, classes: int, is_hyperbolic: bool, depth: int, norm_first: bool
    ) -> None:
        super().__init__()
        self.is_text, self.is_hyperbolic = is_text, is_hyperbolic
        self.embed = torch.nn.Embedding(classes, WIDTH) if is_text else torch.nn.Linear(8, WIDTH)
        self.positions = torch.nn.Parameter(torch.randn(CONTEXT if is_text else 8, WIDTH) / 2)
        block, norm, head = (
            (nn.LorentzTransformerEncoderLayer, nn.LorentzLayerNorm, nn.LorentzMLR)
            if is_hyperbolic
            else (torch.nn.TransformerEncoderLayer, torch.nn.LayerNorm, torch.nn.Linear)
        )
        self.norm = norm(WIDTH) if norm_first else torch.nn.Identity()
        options: dict[str, Any] = {"logit_scale": 10} if is_hyperbolic else {}
        self.head = head(WIDTH, classes, **options)
        self.blocks = torch.nn.ModuleList(
            block(WIDTH, HEADS, 4 * WIDTH, 0.0, batch_first=True, norm_first=norm_first)
            for _ in range(depth)
        )

    def forward(self, tokens: Tensor) -> Tensor:
        x = self.embed(tokens) + self.positions
        x = nn.add_time(x) if self.is_hyperbolic else x
        future = torch.ones(CONTEXT, CONTEXT, dtype=torch.bool).triu(1) if self.is_text else None
        for block in self.blocks:
            x = block(x, future)
        x = self.norm(x)
        if not self.is_text:
            x = nn.add_time(x[..., 1:].mean(1)) if self.is_hyperbolic else x.mean(1)
        logits: Tensor = self.head(x)
        return logits


@functools.cache
def digits() -> tuple[Tensor, ...]:
    """Images (…, 8, 8) and labels: 1,300 for training, then 497 held out."""
    from sklearn.datasets import load_digits

    data = load_digits()
    order = torch.randperm(len(data.target), generator=torch.Generator().manual_seed(0))
    images = (torch.from_numpy(data.images).float()[order] - 5) / 6
    labels = torch.from_numpy(data.target)[order]
    return images[:1300], labels[:1300], images[1300:], labels[1300:]


@functools.cache
def text() -> tuple[Tensor, ...]:
    """Windows of ASCII characters and their successors: for training, then 500 held out."""
    words = " ".join(topics[name] for name in sorted(topics)).split()
    codes = torch.tensor(list(" ".join(words).encode("ascii", "ignore")))
    windows = codes.unfold(0, CONTEXT + 1, CONTEXT + 1)
    windows = windows[torch.randperm(len(windows), generator=torch.Generator().manual_seed(0))]
    return windows[500:, :-1], windows[500:, 1:], windows[:500, :-1], windows[:500, 1:]


def train(
    model: Any, data: tuple[Tensor, ...], rate: float, steps: int = STEPS, batch: int = 32
) -> tuple[float, float]:
    """The held-out accuracy and loss, after training with warm-up, linear decay and clipping."""
    x, y, held_x, held_y = data
    parameters = [p for p in model.parameters() if p.requires_grad]
    optimizer = torch.optim.AdamW(parameters, rate, fused=True)
    for step, rows in enumerate(torch.randint(len(x), (steps, batch))):
        optimizer.param_groups[0]["lr"] = (
            rate * min(10 * (step + 1), 2 * (steps - step), steps) / steps
        )
        optimizer.zero_grad()
        functional.cross_entropy(model(x[rows]).movedim(-1, 1), y[rows]).backward()
        torch.nn.utils.clip_grad_norm_(parameters, 1.0, foreach=True)
        optimizer.step()

    with torch.no_grad():
        logits = model.eval()(held_x).movedim(-1, 1)
    accuracy = (logits.argmax(1) == held_y).float().mean().item()
    return accuracy, functional.cross_entropy(logits, held_y).item()


def score(task: str, make: Callable[[bool, int], Any], rate: float, seed: int) -> float:
    """Of the model `make(is_text, classes)`: the accuracy on digits, or the loss on text."""
    torch.manual_seed(seed)
    if task == "digits":
        return train(make(False, 10), digits(), rate)[0]
    return train(make(True, 128), text(), rate, batch=8)[1]


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("tasks", nargs="*", metavar="TASK", help="digits (the default), text")
    parser.add_argument("--depths", type=int, nargs="+", default=[6, 12, 24])
    parser.add_argument("--rates", type=float, nargs="+", default=[0.001, 0.003])
    parser.add_argument("--seeds", type=int, nargs="+", default=[0, 1, 2])
    options = parser.parse_args()
    if not set(options.tasks) <= {"digits", "text"}:
        parser.error("expected tasks among digits, text")
    torch.set_num_threads(1)

    print(
        "| task | depth | norm first | rate | hyperbolic | Euclidean |\n|---|--:|---|--:|--:|--:|"
    )
    worst = 0.0
    grid = options.tasks or ["digits"], options.depths, (False, True), options.rates
    for task, depth, norm_first, rate in itertools.product(*grid):
        make = functools.partial(Transformer, depth=depth, norm_first=norm_first)
        ours, theirs = (
            [
                score(task, functools.partial(make, is_hyperbolic=kind), rate, s)
                for s in options.seeds
            ]
            for kind in (True, False)
        )
        cells = (", ".join(f"{value:.3f}" for value in side) for side in (ours, theirs))
        print(f"| {task} | {depth} | {norm_first} | {rate} |", " | ".join(cells), "|", flush=True)
        if task == "digits":
            worst = max(worst, *(b - a for a, b in zip(ours, theirs, strict=True)))
    if worst > TOLERANCE:
        sys.exit(f"a run's accuracy is {worst:.3f} below that of the Euclidean run")


if __name__ == "__main__":
    main()
