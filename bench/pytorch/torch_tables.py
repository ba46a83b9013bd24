"""Models with the losses and optimisers of spiraltorch.torch, whose result is their loss.

Each takes a manifold, or None for its Euclidean twin. The twin of a cone's energy is that of order
embeddings (Vendrov et al. 2016).
"""

# mypy: disable-error-code="import-not-found, misc"

from typing import Any

import torch
from torch import Tensor
from torch import nn as plain
from torch.nn import functional
from torch_models import BOTH, Model

from spiraltorch.torch import Lorentz, ManifoldParameter, nn

NODES, DIM, NEGATIVES = 4000, 32, 10


def order_energy(parent: Tensor, child: Tensor) -> Tensor:
    return (parent - child).relu().square().sum(-1)


class Table(plain.Module):
    """Points for `RiemannianAdam`, or tangent vectors if the curvature is learnable."""

    def __init__(self, space: Any, *batch: int) -> None:
        super().__init__()
        self.space, self.rows = space, torch.randint(NODES, batch)
        self.has_vectors = space is not None and any(True for _ in space.parameters())
        vectors = functional.pad(torch.randn(NODES, DIM) / 8, (int(isinstance(space, Lorentz)), 0))
        if space is None or self.has_vectors:
            self.weight = plain.Parameter(vectors)
        else:
            self.weight = ManifoldParameter(space.expmap0(vectors), space)

    def points(self, rows: Tensor) -> Any:
        found = functional.embedding(rows, self.weight)
        return self.space.expmap0(found) if self.has_vectors else found


class Cones(Table):
    """A thousand pairs, of which every other one is negative."""

    def __init__(self, space: Any) -> None:
        super().__init__(space, 2, 1000)
        self.target = torch.arange(1000) % 2 == 0
        self.loss = None if space is None else nn.EntailmentConeLoss(manifold=space)

    def forward(self, _: Tensor) -> Any:
        parent, child = map(self.points, self.rows)
        if self.loss is not None:
            return self.loss(parent, child, self.target)
        energy = order_energy(parent, child)
        return torch.where(self.target, energy, (1 - energy).relu()).mean()


class Distances(Table):
    """The softmax over a neighbour and its negatives of Nickel and Kiela (2017)."""

    def __init__(self, space: Any) -> None:
        super().__init__(space, 256, 2 + NEGATIVES)

    def forward(self, _: Tensor) -> Any:
        x, y = self.points(self.rows[:, :1]), self.points(self.rows[:, 1:])
        distances = (x - y).norm(dim=-1) if self.space is None else self.space.dist(x, y)
        return -(-distances).log_softmax(-1)[:, 0].mean()


class Towers(plain.Module):
    """Two projections of features with a contrastive loss and cones, after Desai et al. (2023)."""

    def __init__(self, space: Any) -> None:
        super().__init__()
        self.space, self.towers = space, plain.ModuleList(plain.Linear(384, 128) for _ in range(2))
        if space is not None:
            self.to_points = nn.ClippedExpmap0(2.0, manifold=space)
            self.contrastive = nn.HyperbolicContrastiveLoss(manifold=space)
            self.cones = nn.EntailmentConeLoss(manifold=space)

    def forward(self, features: Tensor) -> Any:
        x, y = (tower(own) for tower, own in zip(self.towers, features, strict=True))
        if self.space is not None:
            x, y = self.to_points(x), self.to_points(y)
            return self.contrastive(x, y) + 0.2 * self.cones(x, y)
        x, y = functional.normalize(x), functional.normalize(y)
        logits, target = x @ y.T / 0.07, torch.arange(len(x))
        both = functional.cross_entropy(logits, target) + functional.cross_entropy(logits.T, target)
        return both / 2 + 0.2 * order_energy(x, y).mean()


GRID = {
    "table with cones": Model(Cones, (1,), BOTH),
    "table with distances": Model(Distances, (1,), BOTH),
    "contrastive loss with cones": Model(Towers, (2, 256, 384), BOTH),
}
