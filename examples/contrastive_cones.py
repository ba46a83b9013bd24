"""Contrastive training with entailment cones in PyTorch: product names and their categories.

A text encoder maps names to the hyperboloid, and each category of a three-level taxonomy has a
point. The contrastive loss matches a name to its class. The cones make each category entail what
is below it. Prints, for held-out names, the accuracy of the nearest class and how many lie in the
cone of their segment, beside the accuracy of the same model with cosine similarity.

    pip install torch
    python examples/contrastive_cones.py [steps] [seed]
"""

# mypy: disable-error-code="import-not-found, misc"

import csv
import pathlib
import sys
import zlib

import torch
from torch import Tensor
from torch.nn import functional

from spiraltorch.torch import nn

with (pathlib.Path(__file__).parent / "products.csv").open(encoding="utf-8") as file:
    ROWS = list(csv.DictReader(file))
LEVELS, DIM, BUCKETS, TEMPERATURE = ("segment", "family", "class"), 16, 4096, 0.2
CATEGORIES = [sorted({row[level] for row in ROWS}) for level in LEVELS]


def trigrams(name: str) -> Tensor:
    """The counts of a name's hashed character trigrams, with unit length."""
    text = f" {name.lower()} ".encode()
    buckets = torch.tensor([zlib.crc32(text[i : i + 3]) % BUCKETS for i in range(len(text) - 2)])
    return functional.normalize(buckets.bincount(minlength=BUCKETS).float(), dim=0)


class Model(torch.nn.Module):
    """Gives vectors of names, and those of all categories of each level."""

    def __init__(self) -> None:
        super().__init__()
        self.encoder = torch.nn.Linear(BUCKETS, DIM)
        self.categories = torch.nn.ParameterList(torch.randn(len(c), DIM) / 10 for c in CATEGORIES)

    def forward(self, features: Tensor) -> tuple[Tensor, list[Tensor]]:
        return self.encoder(functional.dropout(features, 0.5, self.training)), [*self.categories]


def hyperbolic_loss(names: Tensor, categories: list[Tensor], labels: Tensor) -> Tensor:
    points, levels = nn.add_time(names), [nn.add_time(level) for level in categories]
    loss: Tensor = nn.HyperbolicContrastiveLoss(TEMPERATURE)(points, levels[-1], labels[:, -1])
    chain = [level[labels[:, i]] for i, level in enumerate(levels)] + [points]
    return loss + 0.2 * nn.EntailmentConeLoss()(torch.stack(chain[:-1]), torch.stack(chain[1:]))


def cosines(names: Tensor, classes: Tensor) -> Tensor:
    return functional.normalize(names) @ functional.normalize(classes).T


def cosine_loss(names: Tensor, categories: list[Tensor], labels: Tensor) -> Tensor:
    return functional.cross_entropy(cosines(names, categories[-1]) / TEMPERATURE, labels[:, -1])


def main(steps: int = 300, seed: int = 0) -> None:
    features = torch.stack([trigrams(row["name"]) for row in ROWS])
    columns = zip(LEVELS, CATEGORIES, strict=True)
    labels = torch.tensor([[c.index(row[level]) for row in ROWS] for level, c in columns]).T
    for loss_of in (hyperbolic_loss, cosine_loss):
        torch.manual_seed(seed)
        train, test = torch.randperm(len(ROWS)).split(len(ROWS) * 4 // 5)
        model = Model()
        optimizer = torch.optim.Adam(model.parameters(), lr=0.02)
        for _ in range(steps):
            batch = train[torch.randperm(len(train))[:128]]
            optimizer.zero_grad()
            names, categories = model(features[batch])
            loss_of(names, categories, labels[batch]).backward()
            optimizer.step()

        names, (segments, _, classes) = model.eval()(features[test])
        if loss_of is cosine_loss:
            is_right = cosines(names, classes).argmax(1) == labels[test, -1]
            print(f"cosine: accuracy {is_right.float().mean():.3f}")
            continue
        cones, points = nn.EntailmentConeLoss(), nn.add_time(names)
        nearest = cones.manifold.dist_matrix(points, nn.add_time(classes)).argmin(1)
        energies = cones.energy(nn.add_time(segments), points[:, None])
        is_right, is_inside = nearest == labels[test, -1], energies == 0
        is_own = functional.one_hot(labels[test, 0], len(segments)).bool()
        own, other = (is_inside[pairs].float().mean() for pairs in (is_own, ~is_own))
        print(f"hyperbolic: accuracy {is_right.float().mean():.3f}", end="; ")
        print(f"in their segment's cone {own:.3f}, in another's {other:.3f}")


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
