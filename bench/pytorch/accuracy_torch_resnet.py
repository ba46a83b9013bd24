"""The accuracy of deep residual networks on both manifolds, with the training of their twin.

    python bench/pytorch/accuracy_torch_resnet.py [--device cuda] [--jobs N] [OPTION ...]

SGD has a peak learning rate of 0.1 and Nesterov's momentum, AdamW has 0.003, and both follow one
cycle. No gradient is clipped. A cell has the mean accuracy over the seeds, and the lowest in
brackets. The networks train on the first 20,000 images of Debian's package dataset-fashion-mnist,
or with `--digits` on 1,300 of scikit-learn's digits.
"""

# mypy: disable-error-code="import-not-found, import-untyped, misc"

from __future__ import annotations

import argparse
import functools
import itertools
import multiprocessing
import pathlib
import statistics
from typing import Any

import fashion_mnist
import torch
from resnet20 import Ball, Hyperboloid, ResNet20, Twin
from torch import Tensor
from torch.nn import functional

NETWORKS: dict[str, Any] = {"twin": lambda *_: Twin(), "hyperboloid": Hyperboloid, "ball": Ball}
OPTIMIZERS = "SGD", "AdamW"


def digits() -> list[Tensor]:
    from sklearn.datasets import load_digits

    table = load_digits()
    x, y = torch.from_numpy(table.images).float()[:, None] / 16, torch.from_numpy(table.target)
    train, test = torch.randperm(len(x), generator=torch.Generator().manual_seed(0)).split(1300)
    return [x[train], y[train], x[test], y[test]]


def data(options: argparse.Namespace) -> list[Tensor]:
    """Returns the images and classes for training, and then those for scoring."""
    if options.digits:
        return digits()
    x, y = fashion_mnist.read(options.images, 20_000)
    held_x, held_y = fashion_mnist.read(options.images, part="t10k")
    x, held_x = (functional.adaptive_avg_pool2d(z, options.side) for z in (x, held_x))
    return [x, y, held_x, held_y]


def optimizer_of(name: str, model: ResNet20) -> torch.optim.Optimizer:
    if name == "SGD":
        return torch.optim.SGD(model.parameters(), 0.1, 0.9, weight_decay=5e-4, nesterov=True)
    return torch.optim.AdamW(model.parameters(), 0.003, weight_decay=0.05)


def accuracy(options: argparse.Namespace, run: tuple[str, str, int]) -> float:
    """Trains one network. A network that diverges has the accuracy NaN."""
    name, network, seed = run
    torch.set_num_threads(1)
    x, y, held_x, held_y = (z.to(options.device) for z in data(options))
    torch.manual_seed(seed)
    batches = torch.randint(len(x), (options.steps, options.batch)).to(options.device)
    parts = NETWORKS[network](options.curvature, options.learnable)
    parts.has_biases = not options.no_biases
    model = ResNet20(parts, 1, options.width, options.layers).to(options.device)
    optimizer = optimizer_of(name, model)
    schedule = torch.optim.lr_scheduler.OneCycleLR(
        optimizer, optimizer.defaults["lr"], options.steps, cycle_momentum=False
    )

    for rows in batches:
        optimizer.zero_grad()
        loss = functional.cross_entropy(model(x[rows]), y[rows])
        if not loss.isfinite():
            return float("nan")
        loss.backward()
        optimizer.step()
        schedule.step()

    with torch.no_grad():
        predicted = torch.cat([model.eval()(images).argmax(1) for images in held_x.split(100)])
    return float((predicted == held_y).float().mean())


def nearest_class_mean(options: argparse.Namespace) -> float:
    x, y, held_x, held_y = data(options)
    means = torch.stack([x[y == label].mean(0).flatten() for label in range(10)])
    return float((torch.cdist(held_x.flatten(1), means).argmin(1) == held_y).float().mean())


def cell(scores: list[float]) -> str:
    diverged = sum(score != score for score in scores)
    if diverged:
        return f"NaN in {diverged} of {len(scores)}"
    return f"{statistics.mean(scores):.3f} ({min(scores):.3f})"


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("--networks", nargs="+", choices=NETWORKS, default=list(NETWORKS))
    parser.add_argument("--optimizers", nargs="+", choices=OPTIMIZERS, default=OPTIMIZERS)
    parser.add_argument("--layers", type=int, default=20, help="6n + 2")
    parser.add_argument("--width", type=int, default=16)
    parser.add_argument("--no-biases", action="store_true", help="the convolutions have none")
    parser.add_argument("--curvature", type=float, default=-1.0)
    parser.add_argument("--learnable", action="store_true", help="the curvature is trained")
    parser.add_argument("--seeds", nargs="+", type=int, default=[21, 22, 23])
    parser.add_argument("--steps", type=int, default=400)
    parser.add_argument("--batch", type=int, default=64)
    parser.add_argument("--side", type=int, default=28, help="the images are reduced to this size")
    parser.add_argument("--digits", action="store_true", help="use the second set of images")
    parser.add_argument("--images", type=pathlib.Path, default=fashion_mnist.FOLDER)
    parser.add_argument("--device", default="cpu")
    parser.add_argument("--jobs", type=int, default=1, help="the runs at a time")
    return parser.parse_args()


def main() -> None:
    options = parse_options()
    print(f"The nearest class mean has an accuracy of {nearest_class_mean(options):.3f}.\n")
    print(f"| optimiser | {' | '.join(options.networks)} |")
    print("|---|" + "--:|" * len(options.networks), flush=True)

    runs = list(itertools.product(options.optimizers, options.networks, options.seeds))
    with multiprocessing.get_context("spawn").Pool(options.jobs) as pool:
        scores = pool.imap(functools.partial(accuracy, options), runs)
        for name in options.optimizers:
            cells = [cell([next(scores) for _ in options.seeds]) for _ in options.networks]
            print("|", " | ".join((name, *cells)), "|", flush=True)


if __name__ == "__main__":
    main()
