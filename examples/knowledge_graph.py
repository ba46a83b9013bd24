"""Link prediction in a knowledge graph with RotH (Chami et al. 2020).

    python examples/knowledge_graph.py [FILE or FOLDER] [--epochs N] [--save MODEL]
    python examples/knowledge_graph.py --model MODEL --query HEAD RELATION '?'

A file has a head, a relation and a tail in each line, separated by tabs. A folder has a published
split in three such files: train, valid and test. Of a single file, a twentieth is held out for the
test. By default the triples are the parents and ancestors of WordNet's mammals.
"""

import argparse
import bz2
import gzip
import lzma
import pathlib
import sys
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any, NamedTuple

import numpy as np
from numpy.typing import NDArray
from training_runs import BestState, load, note, number_of, run_program, save

import spiraltorch as st
from spiraltorch import IndexTensor, Tensor, nn, optim

MAMMALS = pathlib.Path(__file__).resolve().parents[1] / "data" / "wordnet_mammals.tsv"
BALL, BATCH, NEGATIVES = st.PoincareBall(), 500, 50
VALIDATED = 3000  # the most queries of a validation during training
HEADERS = "head\trelation\ttail", "subject\tpredicate\tobject"
OPENERS: dict[str, Callable[..., Any]] = {".gz": gzip.open, ".bz2": bz2.open, ".xz": lzma.open}
Triples = NDArray[np.int64]
Batch = tuple[Tensor, Tensor]


class Graph(NamedTuple):
    """The triples hold numbers. Relation i has the number 2i, and its inverse 2i + 1."""

    entities: list[str]
    relations: list[str]
    train: Triples
    validation: Triples
    test: Triples

    def known(self) -> Triples:
        return np.concatenate([self.train, self.validation, self.test])


class Settings(NamedTuple):
    epochs: int | None = None
    dim: int = 32
    euclidean: bool = False
    lr: float | None = None  # of the entities; the relations have twice this rate
    seed: int = 0


class RotH(nn.Module):
    """Scaling vectors by √c in the unit ball gives each relation its own curvature -c."""

    def __init__(self, entities: int, relations: int, dim: int = 32) -> None:
        super().__init__()
        self.entity = nn.Parameter(1e-3 * Tensor.randn(entities, dim))
        self.head_bias, self.tail_bias = (nn.Parameter(Tensor(entities, 1)) for _ in range(2))
        self.before, self.after = (nn.Parameter(Tensor(relations, dim)) for _ in range(2))
        self.angle = nn.Parameter(2 * np.pi * Tensor.rand(relations, dim // 2))
        self.curvature = nn.Parameter(Tensor.ones(relations, 1))

    def rotate(self, x: Tensor, relations: IndexTensor) -> Tensor:
        cos, sin = (v.index_select(relations) for v in (self.angle.cos(), self.angle.sin()))
        a, b = x[:, : cos.cols], x[:, cos.cols :]
        return Tensor.cat_cols([cos * a - sin * b, sin * a + cos * b])

    def query(self, heads: IndexTensor, relations: IndexTensor) -> tuple[Tensor, Tensor]:
        """Where the tails should lie, and √c."""
        root = self.curvature.softplus().sqrt()
        before, after = (BALL.expmap0(v * root)[relations] for v in (self.before, self.after))
        x = BALL.mobius_add(BALL.expmap0(self.entity[heads] * root[relations]), before)
        return BALL.mobius_add(self.rotate(x, relations), after), root[relations]

    def squared_dist(self, x: Tensor, root: Tensor, dots: Tensor, norms: Tensor) -> Tensor:
        """From x to expmap0(√c·v), given x·v and ‖v‖²."""
        xx, length = (x * x).sum(1, keepdim=True), (norms + 1e-30).sqrt()
        y = (length * root).tanh().clamp(0, 1 - 1e-5)
        gap = (xx + y * (y - 2 * dots / length)).maximum(1e-20)
        return (gap / ((1 - y * y) * (1 - xx))).sqrt().asinh() ** 2 * (4 / root**2)

    def forward(self, batch: Tensor) -> Tensor:
        """Scores the candidates of rows (head, relation, candidate, candidate, ...)."""
        ids = batch.long()
        heads, relations, tails = ids[:, 0], ids[:, 1], ids[:, 2:]
        x, root = self.query(heads, relations)
        squared = self.squared_dist(x, root, *st.sampled_products(x, self.entity, tails))
        return self.tail_bias[:, 0][tails] + self.head_bias[heads] - squared

    def score_all(self, queries: IndexTensor) -> Tensor:
        x, root = self.query(queries[:, 0], queries[:, 1])
        norms = (self.entity**2).sum(1)[None, :]
        return self.tail_bias.T - self.squared_dist(x, root, x @ self.entity.T, norms)


class RotE(RotH):
    """The Euclidean twin: a rotation and a translation."""

    def query(self, heads: IndexTensor, relations: IndexTensor) -> tuple[Tensor, Tensor]:
        return self.rotate(self.entity[heads], relations) + self.after[relations], Tensor(1, 1)

    def squared_dist(self, x: Tensor, root: Tensor, dots: Tensor, norms: Tensor) -> Tensor:
        return (x * x).sum(1, keepdim=True) - 2 * dots + norms


def read_triples(path: pathlib.Path) -> Iterator[Sequence[str]]:
    """Leaves out a header, and triples whose fourth column is -1, as the false ones of FB13."""
    with OPENERS.get(path.suffix, open)(path, "rt", encoding="utf-8-sig") as lines:
        for number, line in enumerate(lines, 1):
            cells = line.rstrip("\n").split("\t")
            is_header = number == 1 and "\t".join(cells[:3]).lower() in HEADERS
            if is_header or cells[3:] == ["-1"]:
                continue
            if len(cells) >= 3:
                yield cells[:3]
            elif line.strip():
                sys.exit(
                    f"{path}, line {number}: expected a head, a relation and a tail, with tabs"
                )


def file_of(folder: pathlib.Path, *stems: str) -> pathlib.Path:
    """Such as train, train.txt or train.tsv.gz."""
    names = [stem + suffix for stem in stems for suffix in (".txt", ".tsv", "")]
    for name in (name + compression for name in names for compression in ("", *OPENERS)):
        if (folder / name).is_file():
            return folder / name
    sys.exit(f"{folder}: expected the three files of a split, but {names[0]} is missing")


def numbered(*parts: Iterable[Sequence[str]]) -> tuple[list[str], list[str], list[Triples]]:
    """The sorted names of the entities and relations, and each part's triples as numbers."""
    entities: dict[str, int] = {}
    relations: dict[str, int] = {}
    columns, found = (entities, relations, entities), []
    for part in parts:
        cells = (cell for triple in part for cell in zip(columns, triple, strict=True))
        numbers = np.fromiter((seen.setdefault(name, len(seen)) for seen, name in cells), np.int64)
        found.append(numbers.reshape(-1, 3))

    # Number the names alphabetically, and not in the order of the lines.
    for column, seen in enumerate(columns):
        places = np.argsort([seen[name] for name in sorted(seen)])
        for triples in found:
            triples[:, column] = places[triples[:, column]]
    return sorted(entities), sorted(relations), found


def with_inverses(triples: Triples) -> Triples:
    head, relation, tail = triples.T
    return np.column_stack([head, 2 * relation, tail, tail, 2 * relation + 1, head]).reshape(-1, 3)


def triples_of_mammals() -> list[tuple[str, str, str]]:
    tree = st.Hierarchy.read(MAMMALS)
    kinds = {"parent": tree.parents, "ancestor": tree.ancestors}
    return [(a, kind, b) for a in tree.nodes for kind in kinds for b in kinds[kind](a)]


def read_graph(path: pathlib.Path | None) -> Graph:
    if path and path.is_dir():
        files = file_of(path, "train"), file_of(path, "valid", "dev"), file_of(path, "test")
        entities, relations, parts = numbered(*map(read_triples, files))
    else:
        entities, relations, (given,) = numbered(
            read_triples(path) if path else triples_of_mammals()
        )
        given = np.random.default_rng(0).permutation(np.unique(given, axis=0))
        tested, validated = 1 + len(given) // 20, min(1 + len(given) // 50, VALIDATED // 2)
        parts = np.split(given, [tested, tested + validated])[::-1]
        if path and path.name.startswith("train"):
            note(
                f"This tests on a twentieth of {path.name}. For a published split, pass its folder"
            )
    if not all(map(len, parts)):
        sys.exit(f"{path}: too few triples for training, validation and a test")

    train, validation, test = parts
    note(f"{len(entities)} entities, {len(relations)} relations")
    note(f"triples: {len(train)} for training, {len(validation)} validation, {len(test)} test")
    unseen = np.setdiff1d(test[:, ::2], train[:, ::2])
    affected = np.isin(test[:, ::2], unseen).any(axis=1).sum()
    note(
        f"{len(unseen)} test entities have no training triple; they are in {affected} test triples"
    )
    shape = len(entities), len(relations), len(entities)
    keys = [np.ravel_multi_index(tuple(part.T), shape) for part in (test, train)]
    if seen := np.isin(keys[0], keys[1]).sum():
        note(f"{seen} test triples are also training triples, which inflates the score")
    return Graph(entities, relations, *map(with_inverses, parts))


def batches(triples: Triples, entities: int, draw: np.random.Generator) -> Iterator[Batch]:
    """The first candidate is the true tail, and the others are random."""
    labels = Tensor.eye(1, 1 + NEGATIVES) * Tensor.ones(BATCH, 1)
    for some in np.array_split(draw.permutation(triples), 1 + len(triples) // BATCH):
        rows = np.hstack([some, draw.integers(entities, size=(len(some), NEGATIVES))])
        yield Tensor.from_array(rows.astype(np.float32)), labels[: len(some)]


def new_model(entities: int, relations: int, settings: Settings) -> RotH:
    if settings.dim < 2 or settings.dim % 2:
        sys.exit(f"--dim: got {settings.dim}, expected a positive even number, for the rotations")
    return (RotE if settings.euclidean else RotH)(entities, 2 * relations, settings.dim)


def epochs_and_rate(graph: Graph, settings: Settings) -> tuple[int, float]:
    """A large graph with many triples for each entity overfits in a long or fast training."""
    triples = len(graph.train) // 2
    is_dense = triples > max(100_000, 10 * len(graph.entities))
    epochs = (24 if is_dense else 80) if settings.epochs is None else settings.epochs
    rate = 0.004 if is_dense and epochs >= 24 else 0.01
    return epochs, rate if settings.lr is None else settings.lr


def fit(graph: Graph, settings: Settings) -> RotH:
    """Returns the model in the state with the best validation MRR."""
    (epochs, rate), entities = epochs_and_rate(graph, settings), len(graph.entities)
    session = st.SpiralSession(device="cpu", seed=settings.seed)
    model, loss = new_model(entities, len(graph.relations), settings), nn.BinaryCrossEntropy()
    rates = {"entity": rate, "head_bias": 0.003, "tail_bias": 0.003}  # fast biases overfit
    named = model.named_parameters()
    optimizer = optim.Adam([{"params": [x], "lr": rates.get(name, 2 * rate)} for name, x in named])
    trainer, schedule = session.trainer(optimizer), optim.CosineLR(epochs, optimizer=optimizer)

    draw, known = np.random.default_rng(settings.seed), graph.known()
    validation = np.random.default_rng(0).permutation(graph.validation)[:VALIDATED]
    best = BestState(model, "MRR", epochs)
    for epoch in range(1, epochs + 1):
        session.train_epoch(trainer, model, loss, batches(graph.train, entities, draw))
        schedule.step()
        if epoch == 1 or (epochs - epoch) % max(1, epochs // 10) == 0:
            best.offer(epoch, scores(model, validation, known)[0])
    best.restore()
    return model


def scores(model: RotH, triples: Triples, known: Triples) -> tuple[float, float]:
    """The filtered MRR and hits@10."""
    ranks = st.filtered_ranks(model.score_all, triples, known).numpy()
    return float(np.mean(1 / ranks)), float(np.mean(ranks <= 10))


def main(options: argparse.Namespace) -> None:
    graph = read_graph(options.file)
    settings = Settings(*(getattr(options, name) for name in Settings._fields))
    model, known = fit(graph, settings), graph.known()
    if options.save:
        tensors = model.state_dict() | {"known": Tensor(known[::2].astype(np.float32))}
        facts = {
            "entities": graph.entities,
            "relations": graph.relations,
            "settings": settings._asdict(),
        }
        save(options.save, "knowledge_graph.py", tensors, facts)
    print("MRR {:.3f}, hits@10 {:.3f}".format(*scores(model, graph.test, known)))


def answer(options: argparse.Namespace) -> None:
    """Prints the ten best entities for the question mark with their scores, and then more until
    ten of them are new."""
    head, relation, tail = options.query
    if (head == "?") == (tail == "?"):
        sys.exit("--query: expected '?' for either the head or the tail")
    tensors, facts = load(options.model, "knowledge_graph.py")
    entities, known = facts["entities"], tensors.pop("known").numpy()
    model = new_model(len(entities), len(facts["relations"]), Settings(**facts["settings"]))
    model.load_state_dict(tensors)

    # A head is the tail of the inverse relation.
    is_inverse = head == "?"
    given = number_of(tail if is_inverse else head, entities, "entity")
    kind = 2 * number_of(relation, facts["relations"], "relation")
    found = model.score_all(IndexTensor([[given, kind + is_inverse]])).detach().numpy()[0]
    known = known[:, ::-1] if is_inverse else known
    true = known[(known[:, :2] == (given, kind)).all(axis=1), 2]
    order = np.argsort(-found)
    is_new = ~np.isin(order, true)
    is_shown = (np.arange(len(order)) < 10) | (is_new & (is_new.cumsum() <= 10))
    for i, new in zip(order[is_shown], is_new[is_shown], strict=True):
        print(entities[i], f"{found[i]:.2f}", "new" if new else "known", sep="\t")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("file", nargs="?", type=pathlib.Path, help="or the folder of a split")
    parser.add_argument("--epochs", type=int, help="80, or 24 for a large and dense graph")
    parser.add_argument("--dim", type=int, default=Settings().dim)
    parser.add_argument("--lr", type=float, help="0.01, or 0.004 for such a graph")
    parser.add_argument("--euclidean", action="store_true", help="train the twin, RotE")
    parser.add_argument("--query", nargs=3, metavar=("HEAD", "RELATION", "TAIL"), help="one is '?'")
    run_program(parser, main, answer)
