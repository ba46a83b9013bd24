"""A character-level transformer with hyperbolic attention in PyTorch, beside a Euclidean one.

The first model is the second after `to_hyperbolic_attention`. A third has the Lorentz layers of the
papers. All train on the names of WordNet's mammals. Prints the held-out loss per character.

    pip install torch
    python examples/lorentz_transformer.py [epochs] [seed]
"""

# mypy: disable-error-code="import-not-found, misc"

import pathlib
import sys

import torch
from torch import Tensor

from spiraltorch.torch import Lorentz, nn

DATA = pathlib.Path(__file__).resolve().parents[1] / "data" / "wordnet_mammals.tsv"
NAMES = sorted({node.split(".")[0] for node in DATA.read_text(encoding="utf-8").split()})
LETTERS = ["", "\n", *sorted(set("".join(NAMES)))]  # padding, the start and end of a name, letters
LENGTH, DIM, HEADS = max(map(len, NAMES)) + 1, 32, 4


class LanguageModel(torch.nn.Module):
    """Maps letters (batch, tokens) to logits of the next letters."""

    def __init__(self, is_lorentz: bool) -> None:
        super().__init__()
        self.letters = torch.nn.Embedding(len(LETTERS), DIM)
        self.positions = torch.nn.Parameter(torch.zeros(LENGTH, DIM))
        self.space = Lorentz(learnable=True) if is_lorentz else None
        if is_lorentz:
            block = nn.LorentzTransformerEncoderLayer
            blocks = [block(DIM, HEADS, 4 * DIM, manifold=self.space) for _ in range(2)]
            self.head = nn.LorentzMLR(DIM, len(LETTERS), logit_scale=10, manifold=self.space)
        else:
            euclidean = torch.nn.TransformerEncoderLayer
            blocks = [euclidean(DIM, HEADS, 4 * DIM, batch_first=True) for _ in range(2)]
            self.head = torch.nn.Linear(DIM, len(LETTERS))
        self.blocks = torch.nn.ModuleList(blocks)

    def forward(self, letters: Tensor) -> Tensor:
        tokens = letters.shape[1]
        x = self.letters(letters) + self.positions[:tokens]
        if self.space is not None:
            x = nn.add_time(x, self.space)
        future = torch.ones(tokens, tokens, dtype=torch.bool).triu(1)
        for block in self.blocks:
            x = block(x, future)
        logits: Tensor = self.head(x)
        return logits


def loss_of(model: LanguageModel, names: Tensor) -> Tensor:
    """The cross-entropy of each next letter, without the padding."""
    names = names[:, names.any(0)]
    logits = model(names[:, :-1])
    return torch.nn.functional.cross_entropy(logits.mT, names[:, 1:], ignore_index=0)


def main(epochs: int = 10, seed: int = 0) -> None:
    rows = [[LETTERS.index(c) for c in f"\n{name}\n"] + [0] * LENGTH for name in NAMES]
    names = torch.tensor([row[: LENGTH + 1] for row in rows])
    for title in "Hyperbolic attention", "Euclidean", "Lorentz":
        torch.manual_seed(seed)
        train, test = names[torch.randperm(len(names))].split(len(names) * 4 // 5)
        model = LanguageModel(is_lorentz=title == "Lorentz")
        if title == "Hyperbolic attention":
            nn.to_hyperbolic_attention(model, curvature=-1.0)
        optimizer = torch.optim.AdamW(model.parameters(), lr=5e-3)  # no parameter is a point
        for _ in range(epochs):
            for batch in train[torch.randperm(len(train))].split(32):
                optimizer.zero_grad()
                loss_of(model, batch).backward()
                optimizer.step()
        print(f"{title}: held-out loss {loss_of(model.eval(), test).item():.3f}")


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
