"""Held-out scores of the models of torch_twins.py, with one learning rate for all parameters.

    python bench/pytorch/bench_torch_scores.py images [FOLDER]
    python bench/pytorch/bench_torch_scores.py text FILE

"images" trains on Fashion-MNIST, with 300 steps of 32 and Adam. "text" trains on any English text,
with 200 steps of 8 and AdamW.

Cells are means of three seeds. The runs are short, so they show how fast a model learns.
"""

# mypy: disable-error-code="import-not-found"

import argparse
import collections
import pathlib
import re
import statistics
import sys

import fashion_mnist
import torch
from torch import Tensor
from torch.nn import functional

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
import torch_twins


def words_of(file: pathlib.Path) -> tuple[Tensor, Tensor]:
    """Rows of words and of the following ones. Rare words are left out."""
    model = torch_twins.LanguageModel
    words = re.findall(r"\w+|\S", file.read_text(encoding="utf-8").lower())
    frequent = collections.Counter(words).most_common(model.WORDS)
    numbers = {word: number for number, (word, _) in enumerate(frequent)}
    text = torch.tensor([numbers[word] for word in words if word in numbers])
    rows = text.unfold(0, model.CONTEXT + 1, model.CONTEXT + 1)
    return rows[:, :-1], rows[:, 1:]


def scores(task: str, is_hyperbolic: bool, x: Tensor, y: Tensor, rate: float, seed: int) -> Tensor:
    """The held-out loss and accuracy. The rate falls to 0 in the second half of the steps."""
    steps, batch, held_out = (300, 32, 2000) if task == "images" else (200, 8, 400)
    torch.manual_seed(seed)
    test, train = torch.randperm(len(x)).tensor_split([held_out])
    batches = train[torch.randint(len(train), (steps, batch))]
    make = torch_twins.narrow_network if task == "images" else torch_twins.LanguageModel
    model = make(is_hyperbolic)
    kind = torch.optim.Adam if task == "images" else torch.optim.AdamW
    optimizer = kind(model.parameters(), rate, fused=True)

    for step, rows in enumerate(batches):
        optimizer.param_groups[0]["lr"] = rate * min(1, 2 * (1 - step / steps))
        optimizer.zero_grad()
        functional.cross_entropy(model(x[rows]).flatten(0, -2), y[rows].flatten()).backward()
        optimizer.step()

    with torch.no_grad():
        logits = torch.cat([model.eval()(x[rows]) for rows in test.split(50)]).flatten(0, -2)
    truth = y[test].flatten()
    accuracy = (logits.argmax(1) == truth).float().mean()
    return torch.stack((functional.cross_entropy(logits, truth), accuracy))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("task", choices=("images", "text"))
    parser.add_argument("path", type=pathlib.Path, nargs="?", default=fashion_mnist.FOLDER)
    parser.add_argument("--rate", type=float, help="by default 0.001 for images, 0.003 for text")
    options = parser.parse_args()
    torch.set_num_threads(1)
    has_images = options.task == "images"
    x, y = fashion_mnist.read(options.path, 12_000) if has_images else words_of(options.path)
    rate = options.rate or (0.001 if has_images else 0.003)

    print("| layers | loss | accuracy |\n|---|--:|--:|")
    for name, is_hyperbolic in (("hyperbolic", True), ("Euclidean", False)):
        runs = [scores(options.task, is_hyperbolic, x, y, rate, seed).tolist() for seed in range(3)]
        loss, accuracy = (statistics.mean(column) for column in zip(*runs, strict=True))
        print(f"| {name} | {loss:.3f} | {accuracy:.3f} |", flush=True)


if __name__ == "__main__":
    main()
