"""Published models after `to_hyperbolic_attention`. It needs transformers.

    bench_torch_conversion.py losses clinc150.tsv.gz definitions.tsv.gz
    bench_torch_conversion.py tuning clinc150.tsv.gz definitions.tsv.gz

bench/taxonomy/prepare_data.py writes the tables. Their columns are a split, a group of classes, a
class and a text. The part "losses" scores language models on the test texts, without training. The
part "tuning" fine-tunes an encoder to classify the texts. Its head starts at the classes' mean
vectors, and its embeddings are frozen. A seed fixes the examples and their order.
"""

# mypy: disable-error-code="import-not-found, no-untyped-call, untyped-decorator"

import argparse
import copy
import functools
import gzip
import multiprocessing
import random
import statistics
from collections import defaultdict
from pathlib import Path
from typing import Any, NamedTuple

import torch
import transformers
from torch import Tensor
from torch.nn import functional

from spiraltorch.torch.nn import to_hyperbolic_attention

LANGUAGE_MODELS = "distilbert/distilgpt2", "HuggingFaceTB/SmolLM2-135M-Instruct"
LOGIT_SCALE = 20  # of cosines, as in the training of the encoder
BATCH = 32


class Example(NamedTuple):
    group: str
    label: str
    text: str


def examples_of(table: str, split: str) -> list[Example]:
    with gzip.open(table, "rt", encoding="utf-8") as file:
        rows = [line.rstrip("\n").split("\t") for line in file]
    return [Example(*cells) for own, *cells in rows if own == split]


def row(*cells: str) -> None:
    print(f"| {' | '.join(cells)} |", flush=True)


@torch.no_grad()
def losses(options: argparse.Namespace) -> None:
    curvatures = -0.01, -0.1, -1.0
    row("model, texts", "flat", *map(str, curvatures))
    for name in LANGUAGE_MODELS:
        tokenizer = transformers.AutoTokenizer.from_pretrained(name)
        flat: Any = transformers.AutoModelForCausalLM.from_pretrained(name, dtype=torch.float32)
        models = [flat.to(options.device)]
        for curvature in curvatures:
            weights = {id(x): x for x in flat.parameters()}  # the copies share them
            models.append(to_hyperbolic_attention(copy.deepcopy(flat, weights), curvature))
        for table in options.tables:
            texts = [x.text for x in random.Random(0).sample(examples_of(table, "test"), 60)]
            tokens = tokenizer("\n".join(texts), return_tensors="pt").input_ids[:, :512]
            tokens = tokens.to(options.device)
            found = (model(tokens, labels=tokens).loss.item() for model in models)
            row(f"{name}, {Path(table).name}", *(f"{loss:.3f}" for loss in found))


class Classifier:
    """The cosines between a text's mean token vector and a trained vector for each class."""

    def __init__(self, curvature: float, train: list[Example], options: argparse.Namespace) -> None:
        self.device, self.tokens = options.device, options.tokens
        self.tokenizer = transformers.AutoTokenizer.from_pretrained(options.encoder)
        self.encoder: Any = transformers.AutoModel.from_pretrained(
            options.encoder, dtype=torch.float32
        )
        self.encoder.to(self.device).embeddings.requires_grad_(False)
        if curvature:
            to_hyperbolic_attention(self.encoder, curvature)

        self.classes = sorted({x[:2] for x in train})
        self.targets = torch.tensor([self.classes.index(x[:2]) for x in train], device=self.device)
        sums = functional.one_hot(self.targets).float().T @ self.all_vectors(train)
        self.head = functional.normalize(sums).requires_grad_()

    def vectors(self, examples: list[Example]) -> Tensor:
        options = {"padding": True, "truncation": True, "max_length": self.tokens}
        batch = self.tokenizer([x.text for x in examples], return_tensors="pt", **options)
        tokens = self.encoder(**batch.to(self.device)).last_hidden_state
        return functional.normalize((tokens * batch.attention_mask[..., None]).sum(1))

    @torch.no_grad()
    def all_vectors(self, examples: list[Example]) -> Tensor:
        self.encoder.eval()
        return torch.cat(
            [self.vectors(examples[i : i + 128]) for i in range(0, len(examples), 128)]
        )

    def logits(self, vectors: Tensor) -> Tensor:
        return LOGIT_SCALE * vectors @ functional.normalize(self.head).T

    def fit(self, train: list[Example], epochs: int) -> None:
        """AdamW, with a rate that falls linearly from 0.0001, and from 0.001 for the head."""
        batches = [x for _ in range(epochs) for x in torch.randperm(len(train)).split(BATCH)]
        groups = [{"params": self.encoder.parameters()}, {"params": [self.head], "lr": 1e-3}]
        optimizer = torch.optim.AdamW(groups, 1e-4, fused=True)
        schedule = torch.optim.lr_scheduler.LinearLR(optimizer, 1.0, 0.0, len(batches))
        self.encoder.train()
        for batch in batches:
            optimizer.zero_grad()
            logits = self.logits(self.vectors([train[i] for i in batch.tolist()]))
            functional.cross_entropy(logits, self.targets[batch]).backward()
            optimizer.step()
            schedule.step()

    def accuracies(self, test: list[Example]) -> list[float]:
        """Returns the fractions of texts whose class, and whose group, is predicted."""
        found = [self.classes[i] for i in self.logits(self.all_vectors(test)).argmax(1).tolist()]
        pairs = list(zip(found, test, strict=True))
        return [statistics.fmean(own[:depth] == x[:depth] for own, x in pairs) for depth in (2, 1)]


def tuned(options: argparse.Namespace, run: tuple[str, float, int, int]) -> list[float]:
    table, curvature, epochs, seed = run
    torch.set_num_threads(1)
    transformers.logging.disable_progress_bar()
    by_class, draw, test = defaultdict(list), random.Random(seed), examples_of(table, "test")
    for example in examples_of(table, "train"):
        by_class[example.label].append(example)
    train = [x for members in by_class.values() for x in draw.sample(members, options.shots)]
    test = random.Random(0).sample(test, min(options.tests, len(test)))

    torch.manual_seed(seed)
    classifier = Classifier(curvature, train, options)
    classifier.fit(train, epochs)
    return classifier.accuracies(sorted(test, key=lambda x: len(x.text)))


def tuning(options: argparse.Namespace) -> None:
    kinds = {"flat, without training": (0.0, 0), "flat": (0.0, options.epochs)}
    kinds |= {str(curvature): (curvature, options.epochs) for curvature in options.curvatures}
    runs = [
        (x, *kind, seed)
        for x in options.tables
        for kind in kinds.values()
        for seed in options.seeds
    ]
    row("texts, attention", "accuracy", "of the group", "accuracy for each seed")
    with multiprocessing.get_context("spawn").Pool(options.jobs) as pool:
        results = pool.imap(functools.partial(tuned, options), runs)
        for table in options.tables:
            for kind in kinds:
                scores = list(zip(*[next(results) for _ in options.seeds], strict=True))
                means = (f"{statistics.mean(own):.3f}" for own in scores)
                row(f"{Path(table).name}, {kind}", *means, ", ".join(f"{x:.3f}" for x in scores[0]))


def main() -> None:
    parts = {"losses": losses, "tuning": tuning}
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("part", choices=parts)
    parser.add_argument("tables", nargs="+")
    parser.add_argument("--device", default="cpu")
    parser.add_argument("--encoder", default="sentence-transformers/all-MiniLM-L6-v2")
    parser.add_argument("--curvatures", nargs="+", type=float, default=[-0.1, -1.0])
    parser.add_argument("--seeds", nargs="+", type=int, default=[0, 1, 2])
    parser.add_argument("--shots", type=int, default=100, help="the training texts of a class")
    parser.add_argument("--epochs", type=int, default=2)
    parser.add_argument("--tokens", type=int, default=32, help="longer texts are truncated")
    parser.add_argument("--tests", type=int, default=5000, help="the most test texts")
    parser.add_argument("--jobs", type=int, default=1, help="the trainings that run at once")
    options = parser.parse_args()
    parts[options.part](options)


if __name__ == "__main__":
    main()
