"""Link prediction in a knowledge graph with RotH (Chami et al. 2020).

    python examples/knowledge_graph.py [FILE] [--epochs N]

FILE has a head, a relation and a tail in each line, separated by tabs. By default the triples are
the parents and ancestors of WordNet's mammals. A twentieth is held out for the test.
"""

import argparse
import pathlib
from collections.abc import Iterator

import numpy as np
from numpy.typing import NDArray

import spiraltorch as st
from spiraltorch import IndexTensor, Tensor, nn, optim

MAMMALS = pathlib.Path(__file__).resolve().parents[1] / "data" / "wordnet_mammals.tsv"
BALL, DIM, BATCH, NEGATIVES = st.PoincareBall(), 32, 500, 50
Triples = NDArray[np.int64]
Batch = tuple[Tensor, Tensor]


class RotH(nn.Module):
    """Scaling vectors by √c in the unit ball gives each relation its own curvature -c."""

    def __init__(self, entities: int, relations: int) -> None:
        super().__init__()
        self.entity = nn.Parameter(1e-3 * Tensor.randn(entities, DIM))
        self.head_bias, self.tail_bias = (nn.Parameter(Tensor(entities, 1)) for _ in range(2))
        self.before, self.after = (nn.Parameter(Tensor(relations, DIM)) for _ in range(2))
        self.angle = nn.Parameter(2 * np.pi * Tensor.rand(relations, DIM // 2))
        self.curvature = nn.Parameter(Tensor.ones(relations, 1))

    def rotate(self, x: Tensor, relations: IndexTensor) -> Tensor:
        cos, sin = (v.index_select(relations) for v in (self.angle.cos(), self.angle.sin()))
        a, b = x[:, : DIM // 2], x[:, DIM // 2 :]
        return Tensor.cat_cols([cos * a - sin * b, sin * a + cos * b])

    def query(self, heads: IndexTensor, relations: IndexTensor) -> tuple[Tensor, Tensor]:
        """Where the tails should lie, and √c."""
        root = self.curvature.softplus().sqrt()
        before, after = (BALL.expmap0(v * root)[relations] for v in (self.before, self.after))
        x = BALL.mobius_add(BALL.expmap0(self.entity[heads] * root[relations]), before)
        return BALL.mobius_add(self.rotate(x, relations), after), root[relations]

    def squared_dist(self, x: Tensor, root: Tensor, dots: Tensor, norms: Tensor) -> Tensor:
        """From x to expmap0(√c·v), given x·v and ‖v‖²."""
        xx, length = (x * x).sum(axis=1), (norms + 1e-30).sqrt()
        y = (length * root).tanh().clamp(0, 1 - 1e-5)
        gap = (xx + y * (y - 2 * dots / length)).maximum(1e-20)
        return (gap / ((1 - y * y) * (1 - xx))).sqrt().asinh() ** 2 * (4 / root**2)

    def forward(self, batch: Tensor) -> Tensor:
        """Scores the candidates of rows (head, relation, candidate, candidate, ...)."""
        heads, relations, tails = map(IndexTensor, np.hsplit(batch.numpy().astype(int), [1, 2]))
        x, root = self.query(heads, relations)
        squared = self.squared_dist(x, root, *st.sampled_products(x, self.entity, tails))
        return self.tail_bias[tails].reshape(len(x), -1) + self.head_bias[heads] - squared

    def score_all(self, queries: IndexTensor) -> Tensor:
        x, root = self.query(queries[:, :1], queries[:, 1:])
        norms = (self.entity**2).sum(axis=1).T
        return self.tail_bias.T - self.squared_dist(x, root, x @ self.entity.T, norms)


def numbered(*parts: NDArray[np.str_]) -> list[Triples]:
    """Replaces names by numbers, and adds each triple's inverse."""
    names = np.concatenate(parts)
    head, tail = np.unique(names[:, ::2], return_inverse=True)[1].reshape(-1, 2).T
    relation = 2 * np.unique(names[:, 1], return_inverse=True)[1]
    both = np.column_stack([head, relation, tail, tail, relation + 1, head])
    return [x.reshape(-1, 3) for x in np.split(both, np.cumsum([len(x) for x in parts[:-1]]))]


def batches(triples: Triples, entities: int, draw: np.random.Generator) -> Iterator[Batch]:
    """The first candidate is the true tail, and the others are random."""
    labels = Tensor.eye(1, 1 + NEGATIVES) * Tensor.ones(BATCH, 1)
    for some in np.array_split(draw.permutation(triples), 1 + len(triples) // BATCH):
        rows = np.hstack([some, draw.integers(entities, size=(len(some), NEGATIVES))])
        yield Tensor.from_array(rows.astype(np.float32)), labels[: len(some)]


def fit(kind: type[RotH], train: Triples, known: Triples, epochs: int, seed: int = 0) -> RotH:
    session, draw = st.SpiralSession(device="cpu", seed=seed), np.random.default_rng(seed)
    entities, relations = (known.max(axis=0)[:2] + 1).tolist()
    model, loss = kind(entities, relations), nn.BinaryCrossEntropy()
    rates = {"entity": 0.01, "head_bias": 0.003, "tail_bias": 0.003}  # fast biases overfit
    named = model.named_parameters()
    optimizer = optim.Adam([{"params": [x], "lr": rates.get(name, 0.02)} for name, x in named])
    trainer, schedule = session.trainer(optimizer), optim.CosineLR(epochs, optimizer=optimizer)
    for _ in range(epochs):
        session.train_epoch(trainer, model, loss, batches(train, entities, draw))
        schedule.step()
    return model


def report(model: RotH, test: Triples, known: Triples) -> str:
    ranks = st.filtered_ranks(model.score_all, test, known).numpy()
    return f"MRR {np.mean(1 / ranks):.3f}, hits@10 {np.mean(ranks <= 10):.3f}"


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("file", nargs="?", type=pathlib.Path)
    parser.add_argument("--epochs", type=int, default=80)
    options = parser.parse_args()
    if options.file:
        names = np.loadtxt(options.file, str, delimiter="\t", comments=None, usecols=(0, 1, 2))
    else:
        tree = st.Hierarchy.read(MAMMALS)
        kinds = {"parent": tree.parents, "ancestor": tree.ancestors}
        names = np.array([(a, k, b) for a in tree.nodes for k in kinds for b in kinds[k](a)])
    names = np.random.default_rng(0).permutation(np.unique(names, axis=0))
    test, train = numbered(*np.split(names, [1 + len(names) // 20]))
    known = np.concatenate([test, train])
    print(report(fit(RotH, train, known, options.epochs), test, known))
