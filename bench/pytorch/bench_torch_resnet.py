"""A ResNet-18 on the hyperboloid beside PyTorch's.

    python bench/pytorch/bench_torch_resnet.py [PART ...]

"step" times both passes for 8 and 32 images of 32 × 32 at width 64, and measures the memory that
the backward pass keeps. "digits" trains networks of width 16 on scikit-learn's digits.
"""

# mypy: disable-error-code="import-not-found, misc"

from __future__ import annotations

import argparse
import functools
from typing import Any

import torch
from bench_torch_depth import digits, train
from bench_torch_nn import compare
from torch import Tensor

from spiraltorch.torch import nn


def normalized_convolution(is_hyperbolic: bool, *sizes: int) -> Any:
    """`sizes` are the input and output channels, the kernel's size and the stride."""
    inputs, outputs, kernel, stride = sizes
    convolution = nn.LorentzConv2d if is_hyperbolic else torch.nn.Conv2d
    norm = nn.LorentzBatchNorm if is_hyperbolic else torch.nn.BatchNorm2d
    return torch.nn.Sequential(
        convolution(inputs, outputs, kernel, stride, kernel // 2), norm(outputs)
    )


class Block(torch.nn.Module):
    """The basic block of He et al. (2016); on the hyperboloid that of Bdeir et al. (2024)."""

    def __init__(self, is_hyperbolic: bool, inputs: int, outputs: int) -> None:
        super().__init__()
        layer, stride = functools.partial(normalized_convolution, is_hyperbolic), outputs // inputs
        self.relu = nn.LorentzActivation() if is_hyperbolic else torch.nn.ReLU()
        self.first, self.second = layer(inputs, outputs, 3, stride), layer(outputs, outputs, 3, 1)
        self.shortcut = layer(inputs, outputs, 1, stride) if stride > 1 else torch.nn.Identity()
        self.add = nn.LorentzResidual(mode="sum") if is_hyperbolic else torch.add

    def forward(self, x: Tensor) -> Any:
        return self.relu(self.add(self.shortcut(x), self.second(self.relu(self.first(x)))))


class ResNet18(torch.nn.Module):
    """Maps images (batch, channels, height, width) to logits of 10 classes."""

    def __init__(self, is_hyperbolic: bool, channels: int, width: int) -> None:
        super().__init__()
        self.is_hyperbolic = is_hyperbolic
        widths = [width * factor for factor in (1, 1, 1, 2, 2, 4, 4, 8, 8)]
        head = (
            (nn.LorentzGlobalAvgPool2d(), nn.LorentzMLR(8 * width, 10, logit_scale=10))
            if is_hyperbolic
            else (torch.nn.AdaptiveAvgPool2d(1), torch.nn.Flatten(), torch.nn.Linear(8 * width, 10))
        )
        self.layers = torch.nn.Sequential(
            normalized_convolution(is_hyperbolic, channels, width, 3, 1),
            nn.LorentzActivation() if is_hyperbolic else torch.nn.ReLU(),
            *(Block(is_hyperbolic, *widths[i : i + 2]) for i in range(8)),
            *head,
        )

    def forward(self, images: Tensor) -> Any:
        return self.layers(nn.add_time(images.movedim(1, -1)) if self.is_hyperbolic else images)


def accuracy_on_digits(model: torch.nn.Module) -> float:
    x, y, held_x, held_y = digits()
    return train(model, (x[:, None], y, held_x[:, None], held_y), 0.003)[0]


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("parts", nargs="*", metavar="PART", help="step, digits")
    parts = parser.parse_args().parts or ["step", "digits"]
    if not set(parts) <= {"step", "digits"}:
        parser.error("expected parts among step, digits")
    torch.set_num_threads(1)
    kinds = {"hyperbolic": True, "Euclidean": False}

    for batch in (8, 32) if "step" in parts else ():
        images = torch.randn(batch, 3, 32, 32)
        models = {name: ResNet18(kind, 3, 64) for name, kind in kinds.items()}
        leaves: list[Tensor] = [p for model in models.values() for p in model.parameters()]
        steps: dict[str, Any] = {name: functools.partial(m, images) for name, m in models.items()}
        compare(f"step of {batch} images", steps, leaves)
    for name, kind in kinds.items() if "digits" in parts else ():
        for seed in range(3):
            torch.manual_seed(seed)
            accuracy = accuracy_on_digits(ResNet18(kind, 1, 16))
            print(f"{name}, seed {seed}: accuracy {accuracy:.3f}", flush=True)


if __name__ == "__main__":
    main()
