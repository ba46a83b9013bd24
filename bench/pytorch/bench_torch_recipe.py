"""The accuracy of ResNet-20 on Fashion-MNIST, with and without the guide's recipe.

    python bench/pytorch/bench_torch_recipe.py [--device cuda] [--jobs N] [OPTION ...]

The recipe clips the gradient's norm, and gives the manifold a smaller curvature. SGD has a peak
learning rate of 0.1 and Nesterov's momentum, AdamW has 0.003, and both follow one cycle. A cell has
the mean accuracy over the seeds, and the lowest in brackets. The networks train on the first 20,000
images of Debian's package dataset-fashion-mnist. The recipe was tuned with
`--tune --seeds 10 11 --side 14 --batch 32`, which scores the next 2,000 instead of test images.
"""

# mypy: disable-error-code="import-not-found, misc"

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

NETWORKS: dict[str, Any] = {
    "twin": lambda curvature: Twin(),
    "Lorentz": Hyperboloid,
    "midpoint": functools.partial(Ball, use_midpoint=True),
    "Frechet": Ball,
}
OPTIMIZERS = "SGD", "AdamW"
TRAINING, HELD_OUT = 20_000, 2000


@functools.cache
def data(folder: pathlib.Path, side: int, is_tuning: bool, device: str) -> list[Tensor]:
    """Returns the images and classes for training, and then those for scoring."""
    x, y = fashion_mnist.read(folder, TRAINING + HELD_OUT)
    held = (x[-HELD_OUT:], y[-HELD_OUT:]) if is_tuning else fashion_mnist.read(folder, part="t10k")
    x, held_x = (functional.adaptive_avg_pool2d(z, side) for z in (x[:-HELD_OUT], held[0]))
    return [z.to(device) for z in (x, y[:-HELD_OUT], held_x, held[1])]


def optimizer_of(name: str, model: ResNet20) -> torch.optim.Optimizer:
    if name == "SGD":
        return torch.optim.SGD(model.parameters(), 0.1, 0.9, weight_decay=5e-4, nesterov=True)
    return torch.optim.AdamW(model.parameters(), 0.003, weight_decay=0.05)


def accuracy(options: argparse.Namespace, run: tuple[str, str, str, int]) -> float:
    """Trains one network. A network that diverges has the accuracy NaN."""
    name, recipe, network, seed = run
    torch.set_num_threads(1)
    x, y, held_x, held_y = data(options.images, options.side, options.tune, options.device)
    torch.manual_seed(seed)
    batches = torch.randint(len(x), (options.steps, options.batch)).to(options.device)
    parts = NETWORKS[network](options.curvature if recipe == "with" else -1.0)
    model = ResNet20(parts, 1).to(options.device)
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
        if recipe == "with":
            torch.nn.utils.clip_grad_norm_(model.parameters(), options.max_norm)
        optimizer.step()
        schedule.step()

    with torch.no_grad():
        predicted = torch.cat([model.eval()(images).argmax(1) for images in held_x.split(100)])
    return float((predicted == held_y).float().mean())


def nearest_class_mean(options: argparse.Namespace) -> float:
    x, y, held_x, held_y = data(options.images, options.side, options.tune, "cpu")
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
    recipes = "without", "with"
    parser.add_argument("--recipe", nargs="+", choices=recipes, default=recipes)
    parser.add_argument("--curvature", type=float, default=-0.1, help="that of the recipe")
    parser.add_argument("--max-norm", type=float, default=1.0, help="that of the recipe")
    parser.add_argument("--seeds", nargs="+", type=int, default=[0, 1, 2])
    parser.add_argument("--steps", type=int, default=400)
    parser.add_argument("--batch", type=int, default=64)
    parser.add_argument("--side", type=int, default=28, help="the images are reduced to this size")
    parser.add_argument("--tune", action="store_true", help="leave the test images alone")
    parser.add_argument("--images", type=pathlib.Path, default=fashion_mnist.FOLDER)
    parser.add_argument("--device", default="cpu")
    parser.add_argument("--jobs", type=int, default=1, help="the runs at a time")
    return parser.parse_args()


def main() -> None:
    options = parse_options()
    print(f"The nearest class mean has an accuracy of {nearest_class_mean(options):.3f}.\n")
    print(f"| optimiser | recipe | {' | '.join(options.networks)} |")
    print("|---|---|" + "--:|" * len(options.networks), flush=True)

    rows = list(itertools.product(options.optimizers, options.recipe))
    runs = [
        (*row, *run) for row in rows for run in itertools.product(options.networks, options.seeds)
    ]
    with multiprocessing.get_context("spawn").Pool(options.jobs) as pool:
        scores = pool.imap(functools.partial(accuracy, options), runs)
        for row in rows:
            cells = [cell([next(scores) for _ in options.seeds]) for _ in options.networks]
            print("|", " | ".join((*row, *cells)), "|", flush=True)


if __name__ == "__main__":
    main()
