"""A small convolutional network on the hyperboloid in PyTorch, beside its Euclidean twin.

Both classify scikit-learn's digits. Prints the accuracy on 497 held-out images.

    pip install torch scikit-learn
    python examples/lorentz_convnet.py [epochs] [seed]
"""

# mypy: disable-error-code="import-not-found, import-untyped, misc"

import sys

import torch
from sklearn.datasets import load_digits
from torch import Tensor

from spiraltorch.torch import nn


def lorentz_network() -> torch.nn.Module:
    """Takes points (batch, height, width, 2)."""
    return torch.nn.Sequential(
        nn.HyperbolicConv2d(1, 16, 3, padding=1),
        nn.HyperbolicBatchNorm(16),
        nn.LorentzActivation("relu"),
        nn.LorentzAvgPool2d(2),
        nn.HyperbolicConv2d(16, 32, 3, padding=1),
        nn.HyperbolicBatchNorm(32),
        nn.LorentzActivation("relu"),
        nn.LorentzGlobalAvgPool2d(),
        nn.HyperbolicMLR(32, 10),
    )


def euclidean_network() -> torch.nn.Module:
    """Takes images (batch, 1, height, width)."""
    return torch.nn.Sequential(
        torch.nn.Conv2d(1, 16, 3, padding=1),
        torch.nn.BatchNorm2d(16),
        torch.nn.ReLU(),
        torch.nn.AvgPool2d(2),
        torch.nn.Conv2d(16, 32, 3, padding=1),
        torch.nn.BatchNorm2d(32),
        torch.nn.ReLU(),
        torch.nn.AdaptiveAvgPool2d(1),
        torch.nn.Flatten(),
        torch.nn.Linear(32, 10),
    )


def accuracy_of(model: torch.nn.Module, x: Tensor, labels: Tensor, epochs: int) -> float:
    """Trains on 1,300 rows, and classifies the others."""
    train, test = torch.randperm(len(x), generator=torch.Generator().manual_seed(0)).split(1300)
    optimizer = torch.optim.AdamW(model.parameters(), lr=0.02)
    schedule = torch.optim.lr_scheduler.CosineAnnealingLR(optimizer, epochs)
    for _ in range(epochs):
        for batch in train[torch.randperm(len(train))].split(50):
            optimizer.zero_grad()
            torch.nn.functional.cross_entropy(model(x[batch]), labels[batch]).backward()
            optimizer.step()
        schedule.step()
    return float((model.eval()(x[test]).argmax(1) == labels[test]).float().mean())


def main(epochs: int = 20, seed: int = 0) -> None:
    digits = load_digits()
    images = torch.from_numpy(digits.images).float()[:, None] / 8
    points = nn.add_time(images.movedim(1, -1))  # each pixel is a point
    for title, network, x in (
        ("Lorentz", lorentz_network, points),
        ("Euclidean", euclidean_network, images),
    ):
        torch.manual_seed(seed)
        accuracy = accuracy_of(network(), x, torch.from_numpy(digits.target), epochs)
        print(f"{title}: accuracy {accuracy:.3f}")


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
