"""ResNet-20 (He et al. 2016) with PyTorch's layers, and with those of either manifold."""

# mypy: disable-error-code="import-not-found, misc"

from __future__ import annotations

import itertools
from typing import Any

import torch
from torch import Tensor

from spiraltorch.torch import Lorentz, PoincareBall, nn


class ConvNorm2d(torch.nn.Module):
    """The twin of `HyperbolicConvNorm2d`. It adds and rectifies in place, which is fastest."""

    def __init__(self, *sizes: int, bias: bool, relu: bool) -> None:
        super().__init__()
        self.conv, self.norm = torch.nn.Conv2d(*sizes, bias=bias), torch.nn.BatchNorm2d(sizes[1])
        self.relu = relu

    def forward(self, x: Tensor, residual: Tensor | None = None) -> Any:
        y = self.norm(self.conv(x))
        y = y if residual is None else y.add_(residual)
        return y.relu_() if self.relu else y


class Twin:
    """PyTorch's layers, with channels last in memory, which is their fastest layout."""

    has_biases = True

    def pixels(self, images: Tensor) -> Tensor:
        return images.contiguous(memory_format=torch.channels_last)

    def convolution(
        self, inputs: int, outputs: int, size: int, stride: int, relu: bool = True
    ) -> torch.nn.Module:
        return ConvNorm2d(inputs, outputs, size, stride, size // 2, bias=self.has_biases, relu=relu)

    def head(self, inputs: int) -> torch.nn.Module:
        pool = torch.nn.AdaptiveAvgPool2d(1)
        return torch.nn.Sequential(pool, torch.nn.Flatten(), torch.nn.Linear(inputs, 10))


class Hyperbolic:
    """The layers that serve both manifolds."""

    has_biases = True
    space: Any
    pool: torch.nn.Module

    def convolution(
        self, inputs: int, outputs: int, size: int, stride: int, relu: bool = True
    ) -> torch.nn.Module:
        options = {"bias": self.has_biases, "relu": relu, "manifold": self.space}
        return nn.HyperbolicConvNorm2d(inputs, outputs, size, stride, size // 2, **options)

    def head(self, inputs: int) -> torch.nn.Module:
        return torch.nn.Sequential(self.pool, nn.HyperbolicMLR(inputs, 10, manifold=self.space))


class Hyperboloid(Hyperbolic):
    def __init__(self, curvature: float = -1.0, learnable: bool = False) -> None:
        self.space = Lorentz(curvature, learnable=learnable)
        self.pool = nn.LorentzGlobalAvgPool2d(manifold=self.space)

    def pixels(self, images: Tensor) -> Tensor:
        return nn.add_time(images.movedim(1, -1), self.space)


class Ball(Hyperbolic):
    def __init__(self, curvature: float = -1.0, learnable: bool = False) -> None:
        self.space = PoincareBall(curvature, learnable=learnable)
        self.pool = nn.PoincareGlobalAvgPool2d(manifold=self.space)

    def pixels(self, images: Tensor) -> Any:
        return self.space.expmap0(images.movedim(1, -1))


class Block(torch.nn.Module):
    """The basic block. One that doubles the channels halves the image."""

    def __init__(self, parts: Any, inputs: int, outputs: int) -> None:
        super().__init__()
        self.first = parts.convolution(inputs, outputs, 3, outputs // inputs)
        self.second = parts.convolution(outputs, outputs, 3, 1)
        self.shortcut = torch.nn.Identity()
        if inputs != outputs:
            self.shortcut = parts.convolution(inputs, outputs, 1, 2, relu=False)

    def forward(self, x: Tensor) -> Any:
        return self.second(self.first(x), self.shortcut(x))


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
        self.to(memory_format=torch.channels_last)  # the layout in which weights are convolved

    def forward(self, images: Tensor) -> Any:
        return self.head(self.blocks(self.stem(self.parts.pixels(images))))
