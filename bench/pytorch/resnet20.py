"""ResNet-20 (He et al. 2016) with PyTorch's layers, and with those of either manifold."""

# mypy: disable-error-code="import-not-found, misc"

from __future__ import annotations

import itertools
from typing import Any

import torch
from torch import Tensor

from spiraltorch.torch import Lorentz, PoincareBall, nn


class Twin:
    """PyTorch's layers, with channels last in memory, which is their fastest layout."""

    has_biases = True
    relu = staticmethod(torch.relu)

    def pixels(self, images: Tensor) -> Tensor:
        return images.contiguous(memory_format=torch.channels_last)

    def convolution(self, inputs: int, outputs: int, size: int, stride: int) -> torch.nn.Module:
        convolution = torch.nn.Conv2d(
            inputs, outputs, size, stride, size // 2, bias=self.has_biases
        )
        return torch.nn.Sequential(convolution, torch.nn.BatchNorm2d(outputs))

    def residual(self) -> Any:
        return torch.add

    def head(self, inputs: int) -> torch.nn.Module:
        pool = torch.nn.AdaptiveAvgPool2d(1)
        return torch.nn.Sequential(pool, torch.nn.Flatten(), torch.nn.Linear(inputs, 10))


class Hyperbolic:
    """The layers that serve both manifolds."""

    has_biases = True
    space: Any
    pool: torch.nn.Module

    def convolution(self, inputs: int, outputs: int, size: int, stride: int) -> torch.nn.Module:
        options = {"bias": self.has_biases, "manifold": self.space}
        return torch.nn.Sequential(
            nn.HyperbolicConv2d(inputs, outputs, size, stride, size // 2, **options),
            nn.HyperbolicBatchNorm(outputs, manifold=self.space),
        )

    def head(self, inputs: int) -> torch.nn.Module:
        return torch.nn.Sequential(self.pool, nn.HyperbolicMLR(inputs, 10, manifold=self.space))


class Hyperboloid(Hyperbolic):
    def __init__(self, curvature: float = -1.0, learnable: bool = False) -> None:
        self.space = Lorentz(curvature, learnable=learnable)
        self.relu = nn.LorentzActivation(manifold=self.space)
        self.pool = nn.LorentzGlobalAvgPool2d(manifold=self.space)

    def pixels(self, images: Tensor) -> Tensor:
        return nn.add_time(images.movedim(1, -1), self.space)

    def residual(self) -> Any:
        return nn.LorentzResidual(mode="sum", manifold=self.space)


class Ball(Hyperbolic):
    def __init__(self, curvature: float = -1.0, learnable: bool = False) -> None:
        self.space = PoincareBall(curvature, learnable=learnable)
        self.relu = nn.PoincareActivation(manifold=self.space)
        self.pool = nn.PoincareGlobalAvgPool2d(manifold=self.space)

    def pixels(self, images: Tensor) -> Any:
        return self.space.expmap0(images.movedim(1, -1))

    def residual(self) -> Any:
        return self.space.mobius_add


class Block(torch.nn.Module):
    """The basic block. One that doubles the channels halves the image."""

    def __init__(self, parts: Any, inputs: int, outputs: int) -> None:
        super().__init__()
        self.relu, self.add = parts.relu, parts.residual()
        self.first = parts.convolution(inputs, outputs, 3, outputs // inputs)
        self.second = parts.convolution(outputs, outputs, 3, 1)
        is_same = inputs == outputs
        self.shortcut = torch.nn.Identity() if is_same else parts.convolution(inputs, outputs, 1, 2)

    def forward(self, x: Tensor) -> Any:
        return self.relu(self.add(self.shortcut(x), self.second(self.relu(self.first(x)))))


class ResNet20(torch.nn.Module):
    """Maps images (batch, channels, height, width) to the logits of 10 classes.

    Another number of `layers`, such as 56, gives each of the three stages more blocks.
    """

    def __init__(self, parts: Any, channels: int, width: int = 16, layers: int = 20) -> None:
        super().__init__()
        widths = [width] + [width << stage for stage in range(3) for _ in range(layers // 6)]
        self.parts, self.stem = parts, parts.convolution(channels, width, 3, 1)
        blocks = (Block(parts, *pair) for pair in itertools.pairwise(widths))
        self.blocks, self.head = torch.nn.Sequential(*blocks), parts.head(widths[-1])

    def forward(self, images: Tensor) -> Any:
        return self.head(self.blocks(self.parts.relu(self.stem(self.parts.pixels(images)))))
