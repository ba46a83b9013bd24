"""Whole models as users build them. Each takes a manifold, or None for its Euclidean twin."""

# mypy: disable-error-code="import-not-found, misc"

from collections.abc import Callable
from typing import Any, NamedTuple

import torch
from torch import Tensor
from torch import nn as plain

from spiraltorch.torch import Lorentz, PoincareBall, nn

BOTH = Lorentz, PoincareBall


class Model(NamedTuple):
    make: Callable[[Any], plain.Module]
    shape: tuple[int, ...]  # of a batch
    manifolds: tuple[type, ...] = (Lorentz,)


class Points(plain.Module):
    """Makes a point of each row, or of each pixel of an image."""

    def __init__(self, manifold: Lorentz) -> None:
        super().__init__()
        self.manifold = manifold

    def forward(self, x: Tensor) -> Tensor:
        return nn.add_time(x.movedim(1, -1) if x.ndim == 4 else x, self.manifold)


class Residual(plain.Module):
    def __init__(self, space: Any, body: plain.Module, shortcut: plain.Module, mode: str) -> None:
        super().__init__()
        self.body, self.shortcut = body, shortcut
        self.join = torch.add if space is None else nn.LorentzResidual(mode=mode, manifold=space)

    def forward(self, x: Tensor) -> Any:
        return self.join(self.shortcut(x), self.body(x))


def relu(space: Any) -> plain.Module:
    return plain.ReLU() if space is None else nn.LorentzActivation(manifold=space)


def convolution(space: Any, inputs: int, outputs: int, size: int, stride: int) -> plain.Module:
    """With a batch norm."""
    sizes = inputs, outputs, size, stride, size // 2
    if space is None:
        return plain.Sequential(plain.Conv2d(*sizes), plain.BatchNorm2d(outputs))
    norm = nn.LorentzBatchNorm(outputs, manifold=space)
    return plain.Sequential(nn.LorentzConv2d(*sizes, manifold=space), norm)


def image_classifier(
    space: Any, body: list[plain.Module], width: int, classes: int
) -> plain.Module:
    if space is None:
        pool = plain.AdaptiveAvgPool2d(1), plain.Flatten()
        return plain.Sequential(*body, *pool, plain.Linear(width, classes))
    last = nn.LorentzGlobalAvgPool2d(manifold=space), nn.LorentzMLR(width, classes, manifold=space)
    return plain.Sequential(Points(space), *body, *last)


def head(rows: int, features: int, classes: int) -> Model:
    def make(space: Any) -> plain.Module:
        if space is None:
            return plain.Linear(features, classes)
        return nn.HyperbolicHead(features, classes, manifold=space)

    return Model(make, (rows, features), BOTH)


def perceptron(rows: int, width: int) -> Model:
    """Two hidden layers. In the ball they need no activation."""

    def make(space: Any) -> plain.Module:
        sizes = (width // 2, width), (width, width)
        layers: list[plain.Module]
        if isinstance(space, PoincareBall):
            layers = [nn.PoincareFC(*pair, manifold=space) for pair in sizes]
            last = nn.PoincareMLR(width, 10, manifold=space)
            return plain.Sequential(nn.ClippedExpmap0(manifold=space), *layers, last)
        layers = [] if space is None else [Points(space)]
        for pair in sizes:
            linear = nn.LorentzLinear(*pair, manifold=space) if space else plain.Linear(*pair)
            layers += [linear, relu(space)]
        layers.append(
            nn.LorentzMLR(width, 10, manifold=space) if space else plain.Linear(width, 10)
        )
        return plain.Sequential(*layers)

    return Model(make, (rows, width // 2), BOTH)


def residual_network(width: int) -> Model:
    """Four convolutions, two centroids as residual connections, and overlapping pooling."""

    def make(space: Any) -> plain.Module:
        def block(inputs: int, outputs: int, size: int = 3, stride: int = 1) -> plain.Module:
            return plain.Sequential(convolution(space, inputs, outputs, size, stride), relu(space))

        def skip(channels: int) -> plain.Module:
            return Residual(space, block(channels, channels), plain.Identity(), "centroid")

        pool = nn.LorentzAvgPool2d(3, 2, 1, manifold=space) if space else plain.AvgPool2d(3, 2, 1)
        body = [block(1, width, 5, 2), skip(width), pool, block(width, 2 * width), skip(2 * width)]
        return image_classifier(space, body, 2 * width, 10)

    return Model(make, (32, 1, 28, 28))


def convolutional_blocks(width: int) -> Model:
    """Four blocks of convolution, batch norm and ReLU, and nothing else."""

    def make(space: Any) -> plain.Module:
        layers: list[plain.Module] = [] if space is None else [Points(space)]
        for _ in range(4):
            layers += [convolution(space, width, width, 3, 1), relu(space)]
        return plain.Sequential(*layers)

    return Model(make, (8, width, 16, 16))


def transformer(shape: tuple[int, int, int], depth: int = 2, dropout: float = 0.0) -> Model:
    def make(space: Any) -> plain.Module:
        sizes = shape[2], 4, 4 * shape[2], dropout
        if space is None:
            layers = [plain.TransformerEncoderLayer(*sizes, batch_first=True) for _ in range(depth)]
            return plain.Sequential(*layers)
        ours = [nn.LorentzTransformerEncoderLayer(*sizes, manifold=space) for _ in range(depth)]
        return plain.Sequential(Points(space), *ours)

    return Model(make, shape)


GRID = {
    "head, small": head(32, 768, 10),
    "head, medium": head(256, 384, 100),
    "head, large": head(1024, 512, 1000),
    "perceptron, small": perceptron(64, 128),
    "perceptron, medium": perceptron(256, 256),
    "perceptron, large": perceptron(1024, 1024),
    "convolutional blocks": convolutional_blocks(64),
    "residual network, small": residual_network(16),
    "residual network, medium": residual_network(32),
    "residual network, large": residual_network(64),
    "transformer, small": transformer((8, 16, 64)),
    "transformer, medium": transformer((8, 32, 128)),
    "transformer, large": transformer((4, 256, 256)),
}


def clipped_classifier(space: Any) -> plain.Module:
    """LeNet with a clipped map into the ball, after Guo et al. (2022)."""
    layers: list[plain.Module] = []
    for inputs, outputs in (1, 20), (20, 50):
        layers += [plain.Conv2d(inputs, outputs, 5), plain.ReLU(), plain.MaxPool2d(2)]
    layers += [plain.Flatten(), plain.Linear(800, 500), plain.ReLU(), plain.Linear(500, 64)]
    if space is None:
        return plain.Sequential(*layers, plain.Linear(64, 10))
    last = nn.ClippedExpmap0(manifold=space), nn.PoincareMLR(64, 10, manifold=space)
    return plain.Sequential(*layers, *last)


def resnet_20(space: Any) -> plain.Module:
    """The ResNet for CIFAR-10 of He et al. (2016), with the layers of Bdeir et al. (2024)."""
    body, inputs = [convolution(space, 3, 16, 3, 1), relu(space)], 16
    for width in (16, 16, 16, 32, 32, 32, 64, 64, 64):
        stride = width // inputs
        first, second = (
            convolution(space, inputs, width, 3, stride),
            convolution(space, width, width, 3, 1),
        )
        shortcut = plain.Identity() if stride == 1 else convolution(space, inputs, width, 1, stride)
        body += [
            Residual(space, plain.Sequential(first, relu(space), second), shortcut, "sum"),
            relu(space),
        ]
        inputs = width
    return image_classifier(space, body, 64, 10)


# No kernel was tuned on these. The encoder has the width 64 of Chen et al. (2022).
PUBLISHED = {
    "clipped LeNet": Model(clipped_classifier, (64, 1, 28, 28), (PoincareBall,)),
    "ResNet-20": Model(resnet_20, (32, 3, 32, 32)),
    "translation encoder": transformer((32, 24, 64), depth=6, dropout=0.1),
}
