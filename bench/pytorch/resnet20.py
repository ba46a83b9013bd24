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

    relu = staticmethod(torch.relu)

    def pixels(self, images: Tensor) -> Tensor:
        return images.contiguous(memory_format=torch.channels_last)

    def convolution(self, inputs: int, outputs: int, size: int, stride: int) -> torch.nn.Module:
        convolution = torch.nn.Conv2d(inputs, outputs, size, stride, size // 2)
        return torch.nn.Sequential(convolution, torch.nn.BatchNorm2d(outputs))

    def residual(self) -> Any:
        return torch.add

    def head(self, inputs: int) -> torch.nn.Module:
        pool = torch.nn.AdaptiveAvgPool2d(1)
        return torch.nn.Sequential(pool, torch.nn.Flatten(), torch.nn.Linear(inputs, 10))


class Hyperboloid:
    def __init__(self, curvature: float = -1.0) -> None:
        self.space = Lorentz(curvature)
        self.relu = nn.LorentzActivation(manifold=self.space)

    def pixels(self, images: Tensor) -> Tensor:
        return nn.add_time(images.movedim(1, -1), self.space)

    def convolution(self, inputs: int, outputs: int, size: int, stride: int) -> torch.nn.Module:
        return torch.nn.Sequential(
            nn.LorentzConv2d(inputs, outputs, size, stride, size // 2, manifold=self.space),
            nn.LorentzBatchNorm(outputs, manifold=self.space),
        )

    def residual(self) -> Any:
        return nn.LorentzResidual(mode="sum", manifold=self.space)

    def head(self, inputs: int) -> torch.nn.Module:
        return torch.nn.Sequential(
            nn.LorentzGlobalAvgPool2d(manifold=self.space),
            nn.LorentzMLR(inputs, 10, logit_scale=10, manifold=self.space),
        )


class Ball:
    def __init__(self, curvature: float = -1.0, use_midpoint: bool = False) -> None:
        self.ball, self.use_midpoint = PoincareBall(curvature), use_midpoint
        self.relu = nn.PoincareActivation(manifold=self.ball)

    def pixels(self, images: Tensor) -> Tensor:
        return self.ball.expmap0(images.movedim(1, -1))

    def convolution(self, inputs: int, outputs: int, size: int, stride: int) -> torch.nn.Module:
        return torch.nn.Sequential(
            nn.PoincareConv2d(inputs, outputs, size, stride, size // 2, manifold=self.ball),
            nn.PoincareBatchNorm(outputs, use_midpoint=self.use_midpoint, manifold=self.ball),
        )

    def residual(self) -> Any:
        return self.ball.mobius_add

    def head(self, inputs: int) -> torch.nn.Module:
        return torch.nn.Sequential(
            nn.PoincareGlobalAvgPool2d(manifold=self.ball),
            nn.PoincareMLR(inputs, 10, logit_scale=10, manifold=self.ball),
        )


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
    """Maps images (batch, channels, height, width) to the logits of 10 classes."""

    def __init__(self, parts: Any, channels: int, width: int = 16) -> None:
        super().__init__()
        widths = [width] + [width << stage for stage in range(3) for _ in range(3)]
        self.parts, self.stem = parts, parts.convolution(channels, width, 3, 1)
        blocks = (Block(parts, *pair) for pair in itertools.pairwise(widths))
        self.blocks, self.head = torch.nn.Sequential(*blocks), parts.head(widths[-1])

    def forward(self, images: Tensor) -> Any:
        return self.head(self.blocks(self.parts.relu(self.stem(self.parts.pixels(images)))))
