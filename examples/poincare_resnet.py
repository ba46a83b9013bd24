"""A small residual network in the Poincaré ball in PyTorch, beside its Euclidean twin.

Both classify scikit-learn's digits. Prints the accuracy on 497 held-out images, also that of the
nearest training image.

    pip install torch scikit-learn
    python examples/poincare_resnet.py [epochs] [seed] [width]
"""

# mypy: disable-error-code="import-not-found, import-untyped, misc"

import sys
from typing import Any

import torch
from sklearn.datasets import load_digits
from torch import Tensor

from spiraltorch.torch import PoincareBall, nn


class Poincare:
    """The parts of a network whose pixels are points of the ball, with channels last."""

    def __init__(self) -> None:
        self.ball = PoincareBall()
        self.pool = nn.PoincareGlobalAvgPool2d(manifold=self.ball)

    def pixels(self, images: Tensor) -> Tensor:
        return self.ball.expmap0(images.movedim(1, -1))

    def convolution(
        self, inputs: int, outputs: int, size: int, stride: int, relu: bool = True
    ) -> torch.nn.Module:
        sizes = inputs, outputs, size, stride, size // 2
        return nn.HyperbolicConvNorm2d(*sizes, relu=relu, manifold=self.ball)

    def head(self, inputs: int) -> torch.nn.Module:
        return nn.HyperbolicMLR(inputs, 10, manifold=self.ball)


class ConvNorm2d(torch.nn.Module):
    """The Euclidean twin of `HyperbolicConvNorm2d`."""

    def __init__(self, *sizes: int, relu: bool) -> None:
        super().__init__()
        self.conv, self.norm = torch.nn.Conv2d(*sizes, bias=False), torch.nn.BatchNorm2d(sizes[1])
        self.relu = relu

    def forward(self, x: Tensor, residual: Tensor | None = None) -> Any:
        y = self.norm(self.conv(x))
        y = y if residual is None else residual + y
        return y.relu() if self.relu else y


class Euclidean:
    """The same parts with PyTorch's own layers."""

    def pixels(self, images: Tensor) -> Tensor:
        return images

    def convolution(
        self, inputs: int, outputs: int, size: int, stride: int, relu: bool = True
    ) -> torch.nn.Module:
        return ConvNorm2d(inputs, outputs, size, stride, size // 2, relu=relu)

    def pool(self, x: Tensor) -> Tensor:
        return x.mean((2, 3))

    def head(self, inputs: int) -> torch.nn.Module:
        return torch.nn.Linear(inputs, 10)


class Block(torch.nn.Module):
    """The basic block of He et al. (2016). One that doubles the channels halves the image."""

    def __init__(self, parts: Any, inputs: int, outputs: int) -> None:
        super().__init__()
        self.first = parts.convolution(inputs, outputs, 3, outputs // inputs)
        self.second = parts.convolution(outputs, outputs, 3, 1)
        self.shortcut = torch.nn.Identity()
        if inputs != outputs:
            self.shortcut = parts.convolution(inputs, outputs, 1, 2, relu=False)

    def forward(self, x: Tensor) -> Any:
        return self.second(self.first(x), residual=self.shortcut(x))


class ResNet(torch.nn.Module):
    """Maps images (batch, channels, height, width) to the logits of 10 classes."""

    def __init__(self, parts: Any, channels: int = 1, width: int = 16) -> None:
        super().__init__()
        self.parts, self.stem = parts, parts.convolution(channels, width, 3, 1)
        self.blocks = torch.nn.Sequential(
            Block(parts, width, width), Block(parts, width, 2 * width)
        )
        self.head = parts.head(2 * width)

    def forward(self, images: Tensor) -> Any:
        x = self.stem(self.parts.pixels(images))
        return self.head(self.parts.pool(self.blocks(x)))


def trained(model: torch.nn.Module, images: Tensor, labels: Tensor, epochs: int) -> torch.nn.Module:
    optimizer = torch.optim.AdamW(model.parameters(), lr=0.01)
    schedule = torch.optim.lr_scheduler.CosineAnnealingLR(optimizer, epochs)
    for _ in range(epochs):
        for batch in torch.randperm(len(images)).split(50):
            optimizer.zero_grad()
            torch.nn.functional.cross_entropy(model(images[batch]), labels[batch]).backward()
            optimizer.step()
        schedule.step()
    return model.eval()


def main(epochs: int = 10, seed: int = 0, width: int = 16) -> None:
    digits = load_digits()
    images = torch.from_numpy(digits.images).float()[:, None] / 16
    labels = torch.from_numpy(digits.target)
    train, test = torch.randperm(len(images), generator=torch.Generator().manual_seed(0)).split(
        1300
    )

    def report(title: str, predicted: Tensor) -> None:
        print(f"{title}: accuracy {(predicted == labels[test]).float().mean():.3f}")

    for title, parts in ("Poincaré", Poincare()), ("Euclidean", Euclidean()):
        torch.manual_seed(seed)
        model = trained(ResNet(parts, width=width), images[train], labels[train], epochs)
        with torch.no_grad():
            report(title, model(images[test]).argmax(1))
    nearest = torch.cdist(images[test].flatten(1), images[train].flatten(1)).argmin(1)
    report("nearest image", labels[train][nearest])


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
