"""Baselines without training for the small PyTorch models of the examples and benchmarks.

    python bench/pytorch/bench_torch_baselines.py [--images FOLDER] [--text FILE]

The options are the data of bench_torch_scores.py. Each baseline has the splits of its model, and is
a mean of three seeds.
"""

# mypy: disable-error-code="import-not-found, import-untyped"

import argparse
import pathlib
import statistics
import sys
from collections.abc import Callable

import bench_torch_scores
import fashion_mnist
import torch
from sklearn.datasets import load_digits
from torch import Tensor

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "examples"))

import contrastive_cones
import lorentz_transformer

Baseline = Callable[[Tensor, Tensor, Tensor, Tensor], float]
PRIOR_COUNT = 20  # the weight of a token's frequency beside the counts of its pairs


def nearest_neighbour(x: Tensor, y: Tensor, train: Tensor, test: Tensor) -> float:
    """The accuracy of the nearest training row's class."""
    nearest = torch.cdist(x[test].flatten(1), x[train].flatten(1)).argmin(1)
    return float((y[train][nearest] == y[test]).float().mean())


def bigrams(x: Tensor, y: Tensor, train: Tensor, test: Tensor) -> float:
    """The cross entropy of smoothed counts of pairs of tokens. Negative targets are padding."""

    def pairs(rows: Tensor) -> tuple[Tensor, Tensor]:
        return x[rows][y[rows] >= 0], y[rows][y[rows] >= 0]

    size = int(max(x.max(), y.max())) + 1
    counts = torch.zeros(size, size).index_put_(pairs(train), torch.tensor(1.0), accumulate=True)
    frequencies = (counts.sum(0) + 1) / (counts.sum() + size)
    smoothed = (counts + PRIOR_COUNT * frequencies) / (counts.sum(1, keepdim=True) + PRIOR_COUNT)
    return float(-smoothed[pairs(test)].log().mean())


def report(title: str, baseline: Baseline, x: Tensor, y: Tensor, cut: int, seeds: int = 3) -> None:
    """The first `cut` shuffled rows train; if it is negative, that many are held out."""
    scores = []
    for seed in range(seeds):
        order = torch.randperm(len(x), generator=torch.Generator().manual_seed(seed))
        first, rest = order[: abs(cut)], order[abs(cut) :]
        scores.append(baseline(x, y, *((first, rest) if cut > 0 else (rest, first))))
    print(f"| {title} | {baseline.__name__} | {statistics.mean(scores):.3f} |", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--images", type=pathlib.Path)
    parser.add_argument("--text", type=pathlib.Path)
    options = parser.parse_args()

    # The three examples.
    letters, length = lorentz_transformer.LETTERS, lorentz_transformer.LENGTH
    rows = [[letters.index(c) for c in f"\n{name}\n"] for name in lorentz_transformer.NAMES]
    names = torch.tensor([row + [-1] * (length + 1 - len(row)) for row in rows])
    report("letters of mammals", bigrams, names[:, :-1], names[:, 1:], len(names) * 4 // 5)
    pixels, digits = map(torch.from_numpy, load_digits(return_X_y=True))
    report("digits", nearest_neighbour, pixels, digits, 1300, seeds=1)
    products, classes = contrastive_cones.ROWS, contrastive_cones.CATEGORIES[-1]
    x = torch.stack([contrastive_cones.trigrams(row["name"]) for row in products])
    y = torch.tensor([classes.index(row["class"]) for row in products])
    report("product names", nearest_neighbour, x, y, len(x) * 4 // 5)

    # The two models of bench_torch_scores.py.
    if options.images:
        x, y = fashion_mnist.read(options.images, 12_000)
        report("Fashion-MNIST", nearest_neighbour, x, y, -2000)
    if options.text:
        report("words", bigrams, *bench_torch_scores.words_of(options.text), -400)


if __name__ == "__main__":
    main()
