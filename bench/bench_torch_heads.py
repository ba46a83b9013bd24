"""`HyperbolicHead` beside `torch.nn.Linear` on frozen features of three pretrained encoders.

    pip install torch transformers
    python bench/bench_torch_heads.py [--images FOLDER] [--cache FOLDER]

MiniLM and DistilGPT-2 encode the names of examples/products.csv, and ResNet-50 encodes 2,400 images
of Fashion-MNIST (Debian's dataset-fashion-mnist). Each head takes 300 steps of 64 rows with AdamW.
A cell is the accuracy on a held-out quarter, as the mean of three seeds.
"""

# mypy: disable-error-code="import-not-found, import-untyped"

import argparse
import csv
import functools
import itertools
import pathlib
import statistics
from collections.abc import Callable, Iterator

import fashion_mnist
import torch
from torch import Tensor
from torch.nn import functional

from spiraltorch.torch import PoincareBall, nn

PRODUCTS = pathlib.Path(__file__).resolve().parents[1] / "examples" / "products.csv"
STEPS, RATES, SEEDS = 300, (0.001, 0.01), range(3)
Head = Callable[[int, int], torch.nn.Module]


def encoded_names(model_name: str, column: str) -> tuple[Tensor, Tensor]:
    """The mean of each name's token vectors, and its class in this column."""
    from transformers import AutoModel, AutoTokenizer

    with PRODUCTS.open(encoding="utf-8") as file:
        rows = list(csv.DictReader(file))
    tokenizer = AutoTokenizer.from_pretrained(model_name)
    tokenizer.pad_token = tokenizer.pad_token or tokenizer.eos_token
    model, vectors = AutoModel.from_pretrained(model_name), []
    for start in range(0, len(rows), 32):
        names = [row["name"] for row in rows[start : start + 32]]
        batch = tokenizer(names, padding=True, return_tensors="pt")
        mask = batch["attention_mask"][..., None]
        vectors.append((model(**batch).last_hidden_state * mask).sum(1) / mask.sum(1))
    classes = sorted({row[column] for row in rows})
    return torch.cat(vectors), torch.tensor([classes.index(row[column]) for row in rows])


def encoded_images(folder: pathlib.Path) -> tuple[Tensor, Tensor]:
    from transformers import AutoModel

    images, labels = fashion_mnist.read(folder, 2400)
    images = functional.interpolate(images, 64, mode="bilinear").expand(-1, 3, -1, -1)
    model = AutoModel.from_pretrained("microsoft/resnet-50")
    return torch.cat([model(batch).pooler_output.flatten(1) for batch in images.split(50)]), labels


def tasks(options: argparse.Namespace) -> Iterator[tuple[str, Tensor, Tensor]]:
    encoders: dict[str, Callable[[], tuple[Tensor, Tensor]]] = {
        "MiniLM": lambda: encoded_names("sentence-transformers/all-MiniLM-L6-v2", "class"),
        "DistilGPT-2": lambda: encoded_names("distilbert/distilgpt2", "family"),
        "ResNet-50": lambda: encoded_images(options.images),
    }
    for name, encode in encoders.items():
        if not (file := options.cache / f"{name}.pt").exists():
            with torch.no_grad():
                torch.save(encode(), file)
        x, labels = torch.load(file)
        yield f"{name}, raw", x, labels
        yield f"{name}, standardised", (x - x.mean(0)) / (x.std(0) + x.std(0).mean() / 10), labels


def accuracy(head: Head, x: Tensor, labels: Tensor, rate: float, seed: int) -> float:
    torch.manual_seed(seed)
    train, test = torch.randperm(len(x)).split(len(x) * 3 // 4 + 1)
    batches = train[torch.randint(len(train), (STEPS, 64))]
    model = head(x.shape[1], int(labels.max()) + 1)
    optimizer = torch.optim.AdamW(model.parameters(), rate, fused=True)
    for step, rows in enumerate(batches):
        optimizer.param_groups[0]["lr"] = rate * min(1, 2 * (1 - step / STEPS))
        optimizer.zero_grad()
        functional.cross_entropy(model(x[rows]), labels[rows]).backward()
        optimizer.step()
    return float((model(x[test]).argmax(1) == labels[test]).float().mean())


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--images", type=pathlib.Path, default=fashion_mnist.FOLDER)
    parser.add_argument("--cache", type=pathlib.Path, default="build/features")
    options = parser.parse_args()
    options.cache.mkdir(parents=True, exist_ok=True)
    torch.set_num_threads(1)

    heads: dict[str, Head] = {"`Linear`": torch.nn.Linear, "hyperboloid": nn.HyperbolicHead}
    heads["ball"] = functools.partial(nn.HyperbolicHead, manifold=PoincareBall())
    print(f"| features | learning rate | {' | '.join(heads)} |\n|---|--:|--:|--:|--:|")
    table = []
    for (name, x, labels), rate in itertools.product(tasks(options), RATES):
        runs = (
            [accuracy(head, x, labels, rate, seed) for seed in SEEDS] for head in heads.values()
        )
        table.append([statistics.mean(scores) for scores in runs])
        print(f"| {name} | {rate} | {' | '.join(f'{a:.3f}' for a in table[-1])} |", flush=True)
    means = (statistics.mean(column) for column in zip(*table, strict=True))
    print(f"| mean | | {' | '.join(f'{mean:.3f}' for mean in means)} |")


if __name__ == "__main__":
    main()
