"""A Poincaré ResNet beside the same in HypLL: python bench/pytorch/bench_torch_hypll.py

It needs `pip install hypll`. The network is like examples/poincare_resnet.py, with either mean
in its batch norms. Both libraries get the same weights, and the program fails if the logits differ.
A step is both passes and Adam's update. Times are medians of steps that take turns: CPU time of one
thread, or with `--device cuda` the wall time.
"""

# mypy: disable-error-code="import-not-found, import-untyped, misc"

from __future__ import annotations

import argparse
import functools
import pathlib
import sys
import time
from typing import Any

import torch
from hypll import nn as hnn
from hypll.manifolds.poincare_ball import Curvature, PoincareBall
from hypll.tensors import TangentTensor
from torch import Tensor

import spiraltorch.torch
from spiraltorch.torch import nn

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "bench" / "common"), str(ROOT / "examples")]
from poincare_resnet import Euclidean, Poincare, ResNet  # noqa: E402
from timing import median_times  # noqa: E402

SHAPES = [(50, 1, 8, 8), (32, 3, 32, 32)]  # the example's batches, and such as CIFAR's
TOLERANCE = 0.01


class InTurn(torch.nn.Module):
    """A convolution and a batch norm, with the residual connection and the ReLU of `parts`."""

    def __init__(self, parts: Any, relu: bool, *layers: torch.nn.Module) -> None:
        super().__init__()
        self.parts, self.relu, self.layers = parts, relu, torch.nn.Sequential(*layers)

    def forward(self, x: Any, residual: Any = None) -> Any:
        y = self.layers(x)
        y = y if residual is None else self.parts.ball.mobius_add(residual, y)
        return self.parts.relu(y) if self.relu else y


class Papers(Poincare):
    """The example's parts with the layers of van Spengler et al. (2023), which HypLL has too."""

    def __init__(self, use_midpoint: bool) -> None:
        self.ball, self.use_midpoint = spiraltorch.torch.PoincareBall(-0.1), use_midpoint
        self.relu = nn.PoincareActivation("relu", manifold=self.ball)
        self.pool = nn.PoincareGlobalAvgPool2d(manifold=self.ball)

    def convolution(
        self, inputs: int, outputs: int, size: int, stride: int, relu: bool = True
    ) -> torch.nn.Module:
        return InTurn(
            self,
            relu,
            nn.PoincareConv2d(inputs, outputs, size, stride, size // 2, manifold=self.ball),
            nn.PoincareBatchNorm(outputs, use_midpoint=self.use_midpoint, manifold=self.ball),
        )

    def head(self, inputs: int) -> torch.nn.Module:
        return nn.PoincareMLR(inputs, 10, logit_scale=10, manifold=self.ball)


class Head(torch.nn.Module):
    """HypLL's hyperplanes, with the same `logit_scale`."""

    def __init__(self, inputs: int, ball: Any) -> None:
        super().__init__()
        self.planes = hnn.HLinear(inputs, 10, ball)

    def forward(self, x: Any) -> Any:
        return 10 * self.planes.manifold.hyperplane_dists(x, self.planes.z, self.planes.bias)


class Hypll:
    """The example's parts in HypLL, whose images have their channels first."""

    def __init__(self, use_midpoint: bool) -> None:
        self.ball = PoincareBall(Curvature(0.1, constraining_strategy=lambda value: value))
        self.use_midpoint, self.relu = use_midpoint, hnn.HReLU(self.ball)

    def pixels(self, images: Tensor) -> Any:
        return self.ball.expmap(TangentTensor(images, manifold=self.ball, man_dim=1))

    def convolution(
        self, inputs: int, outputs: int, size: int, stride: int, relu: bool = True
    ) -> torch.nn.Module:
        return InTurn(
            self,
            relu,
            hnn.HConvolution2d(inputs, outputs, size, self.ball, stride=stride, padding=size // 2),
            hnn.HBatchNorm2d(outputs, self.ball, self.use_midpoint),
        )

    def pool(self, x: Any) -> Any:
        return self.ball.midpoint(x, batch_dim=[2, 3])

    def head(self, inputs: int) -> torch.nn.Module:
        return Head(inputs, self.ball)


def copy_weights(ours: ResNet, theirs: ResNet) -> None:
    """Copies the normals, and takes HypLL's constant `eps`. The other initial values are equal."""
    for name, layer in ours.named_modules():
        if isinstance(layer, nn.PoincareConv2d):
            theirs.get_submodule(name).weights.tensor.detach().copy_(layer.weight.flatten(1).T)
        elif isinstance(layer, nn.PoincareBatchNorm):
            layer.eps = 1e-6
    theirs.head.planes.z.tensor.detach().copy_(ours.head.weight.T)


def step(model: ResNet, optimizer: torch.optim.Optimizer, images: Tensor, labels: Tensor) -> None:
    optimizer.zero_grad()
    torch.nn.functional.cross_entropy(model(images), labels).backward()
    optimizer.step()
    if images.is_cuda:
        torch.cuda.synchronize()


def compare(shape: tuple[int, ...], use_midpoint: bool, rounds: int) -> bool:
    """Prints a row of the table, and returns whether the logits agree."""
    torch.manual_seed(0)
    images, labels = torch.rand(shape), torch.randint(10, shape[:1])
    kinds = Papers(use_midpoint), Hypll(use_midpoint), Euclidean()
    ours, theirs, twin = (ResNet(parts, shape[1]) for parts in kinds)
    with torch.no_grad():
        copy_weights(ours, theirs)
        expected = theirs(images)
        difference = float((ours(images) - expected).abs().max() / expected.abs().max())

    # HypLL's parameters are wrappers of tensors, and all of these are Euclidean.
    steps = []
    for model in ours, theirs, twin:
        tensors = [getattr(p, "tensor", p) for p in model.parameters()]
        optimizer = torch.optim.Adam([x for x in tensors if x.requires_grad])
        steps.append(functools.partial(step, model, optimizer, images, labels))
    clock = time.perf_counter if images.is_cuda else time.process_time
    times = median_times(steps, rounds, warm_up=1, clock=clock)

    cells = [" × ".join(map(str, shape)), "midpoint" if use_midpoint else "Fréchet"]
    cells += [f"{seconds * 1e3:.1f}" for seconds in times]
    print("|", " | ".join(cells), f"| {times[0] / times[1]:.2f} | {difference:.0e} |", flush=True)
    return difference < TOLERANCE


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("--device", default="cpu")
    parser.add_argument("--rounds", type=int, default=5)
    options = parser.parse_args()
    torch.set_num_threads(1)
    torch.set_default_device(options.device)

    print("| images | mean | SpiralTorch, ms | HypLL, ms | twin, ms | ÷ HypLL | difference |")
    print("|---|---|--:|--:|--:|--:|--:|")
    agreements = [
        compare(shape, flag, options.rounds) for shape in SHAPES for flag in (True, False)
    ]
    return 0 if all(agreements) else 1


if __name__ == "__main__":
    sys.exit(main())
