"""`HyperbolicBatchNorm` and the heads after a short training, beside their Euclidean twins.

    pip install torch scikit-learn
    python bench/pytorch/bench_torch_short_training.py [norms] [heads] [steps] [--seeds 5]

`norms` trains two blocks of a 1 × 1 convolution and a batch norm with AdamW, and evaluates them
after some batches of 32 standardised rows. `heads` trains a head on raw features with SGD and
momentum. A cell is the mean accuracy on a held-out third. `steps` times a head's training step
beside that of the same hyperplanes with offsets, as the papers have them.
"""

# mypy: disable-error-code="import-not-found, import-untyped"

import argparse
import itertools
import pathlib
import statistics
import sys
from functools import partial
from typing import Any

import torch
from sklearn import datasets
from torch import Tensor
from torch.nn import functional

from spiraltorch.torch import Lorentz, PoincareBall, nn

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
from timing import least_times

DATA = {"digits": datasets.load_digits, "wine": datasets.load_wine}
BATCHES = 5, 30, 100
WIDTH = 64


def split(name: str, seed: int, is_standardised: bool) -> tuple[Tensor, Tensor, int]:
    """Returns shuffled features and classes, and the number of training rows."""
    torch.manual_seed(seed)
    x, y = map(torch.from_numpy, DATA[name](return_X_y=True))
    order, count = torch.randperm(len(y)), 2 * len(y) // 3
    x, y = x[order].float(), y[order]
    if is_standardised:
        x = (x - x[:count].mean(0)) / x[:count].std(0).clamp_min(1e-3 * x[:count].std(0).mean())
    return x, y, count


def step(model: Any, optimizer: torch.optim.Optimizer, x: Tensor, y: Tensor) -> None:
    optimizer.zero_grad()
    functional.cross_entropy(model(x).flatten(1), y).backward()
    optimizer.step()


def accuracy_after(model: Any, optimizer: Any, x: Tensor, y: Tensor, count: int, steps: int) -> Any:
    model.train()
    for rows in torch.randint(count, (steps, 32)):
        step(model, optimizer, x[rows], y[rows])
    return (model.eval()(x[count:]).flatten(1).argmax(1) == y[count:]).float().mean().item()


def network(kind: Any, x: Tensor, classes: int) -> tuple[torch.nn.Sequential, Tensor]:
    """Returns a network on this class of manifolds, or the twin for None, and its input."""
    layers: list[torch.nn.Module] = []
    if kind is None:
        for width in x.shape[1], WIDTH:
            layers += torch.nn.Linear(width, WIDTH), torch.nn.BatchNorm1d(WIDTH), torch.nn.ReLU()
        return torch.nn.Sequential(*layers, torch.nn.Linear(WIDTH, classes)), x

    space = kind()
    activation = nn.LorentzActivation if kind is Lorentz else nn.PoincareActivation
    for width in x.shape[1], WIDTH:
        layers += [nn.HyperbolicConv2d(width, WIDTH, 1, manifold=space)]
        layers += nn.HyperbolicBatchNorm(WIDTH, manifold=space), activation("relu", manifold=space)
    vectors = x[:, None, None] * 0.25 * x.shape[1] ** -0.5  # in the layers' units
    points = nn.add_time(vectors, space) if kind is Lorentz else space.expmap0(vectors / 2)
    return torch.nn.Sequential(*layers, nn.HyperbolicMLR(WIDTH, classes, manifold=space)), points


def norms(seeds: range) -> None:
    print(f"| data | network | after {' | '.join(map(str, BATCHES))} batches |")
    for name, kind in itertools.product(DATA, (None, Lorentz, PoincareBall)):
        runs = []
        for seed in seeds:
            x, y, count = split(name, seed, is_standardised=True)
            model, x = network(kind, x, int(y.max()) + 1)
            train = partial(accuracy_after, model, torch.optim.AdamW(model.parameters()), x, y)
            runs.append([train(count, b - a) for a, b in itertools.pairwise((0, *BATCHES))])
        cells = " | ".join(f"{statistics.mean(each):.3f}" for each in zip(*runs, strict=True))
        print(f"| {name} | {kind.__name__ if kind else 'twin'} | {cells} |")


def heads(seeds: range) -> None:
    print("| largest pixel | rate | weights | Linear | HyperbolicHead |")
    for size, rate, is_zero in (1, 0.1, False), (1, 1, False), (255, 0.1, False), (1, 0.1, True):
        cells = []
        for kind in torch.nn.Linear, nn.HyperbolicHead:
            runs = []
            for seed in seeds:
                x, y, count = split("digits", seed, is_standardised=False)
                head: Any = kind(64, 10)
                head.weight.detach().mul_(not is_zero)
                optimizer = torch.optim.SGD(head.parameters(), rate, momentum=0.9)
                runs.append(accuracy_after(head, optimizer, x * size / 16, y, count, 300))
            cells.append(f"{statistics.mean(runs):.3f}")
        print(f"| {size} | {rate} | {'zero' if is_zero else 'random'} | {' | '.join(cells)} |")


def steps(_: range) -> None:
    print("| rows, features, classes | LorentzMLR, µs | HyperbolicMLR ÷ it |")
    for rows, width, classes in (32, 64, 10), (64, 384, 1000):
        x, y = nn.add_time(torch.randn(rows, width) / 20), torch.randint(classes, (rows,))
        layers = nn.LorentzMLR(width, classes), nn.HyperbolicMLR(width, classes)
        calls = [partial(step, f, torch.optim.SGD(f.parameters(), 1e-4), x, y) for f in layers]
        offsets, biases = least_times(calls, 40, repeats=10)
        print(f"| {rows}, {width}, {classes} | {1e6 * offsets:.0f} | {biases / offsets:.2f} |")


def main() -> None:
    parts = {part.__name__: part for part in (norms, heads, steps)}
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("parts", nargs="*", default=list(parts))
    parser.add_argument("--seeds", type=int, default=5)
    options = parser.parse_args()
    torch.set_num_threads(1)
    for name in options.parts:
        parts[name](range(options.seeds))


if __name__ == "__main__":
    main()
