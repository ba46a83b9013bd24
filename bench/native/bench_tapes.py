"""Tapes beside optimisers: on large tables, in a recommender, a graph network and a transformer.

    python bench/native/bench_tapes.py [tables] [recommender] [models] [--device cuda]

It needs NumPy. Times are the least of five turns on one thread, and the sides take turns. The
models are those of the examples, on WordNet's mammals; their scores are means of three seeds.
"""

import argparse
import functools
import pathlib
import statistics
import sys
import time

import numpy as np

import spiraltorch as st
from spiraltorch import nn, optim

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
from timing import least_times

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "examples"))
from language_model import NAMES, language_model, samples  # noqa: E402

Batches = list[tuple[st.Tensor, st.Tensor]]
SEEDS = range(3)


def step_times(batches: Batches, *sides: tuple[nn.Module, st.ModuleTrainer]) -> list[float]:
    """Returns each side's seconds for a batch, in the fastest of five epochs."""
    loss = nn.MeanSquaredError()
    epochs = [functools.partial(trainer.train_epoch, net, loss, batches) for net, trainer in sides]
    return [each / len(batches) for each in least_times(epochs, 5, clock=time.perf_counter)]


def compare_tables(session: st.SpiralSession, rows: int) -> None:
    """Batches of 32 rows of a table with 32 columns. Without a tape, the trainer's SGD steps."""
    ids = np.random.default_rng(0).integers(rows, size=(200, 32, 1))
    batches = [(st.Tensor(batch), st.Tensor(32, 32) + 0.1) for batch in ids]
    for kind in nn.Embedding, nn.PoincareEmbedding:
        models = session.prepare_module(kind(rows, 32)), kind(rows, 32)
        trainers = session.trainer(), st.ModuleTrainer(fallback_learning_rate=0.01)
        tape, plain = step_times(batches, *zip(models, trainers, strict=True))
        print(f"{kind.__name__}: {1e3 * tape:.3f} ms a step, {tape / plain:.2f} times SGD's")


class Recommender(nn.Module):
    def __init__(self, users: int, items: int) -> None:
        super().__init__()
        self.users, self.items = nn.PoincareEmbedding(users, 32), nn.PoincareEmbedding(items, 32)

    def forward(self, pairs: st.Tensor) -> st.Tensor:
        return st.PoincareBall().dist(self.users(pairs[:, 0]), self.items(pairs[:, 1]))


def compare_recommenders(session: st.SpiralSession, count: int) -> None:
    """Random ratings in the shapes of MovieLens 100K and of its latest small edition."""
    random = np.random.default_rng(0)
    for users, items, size in (943, 1682, 64), (943, 1682, 256), (610, 9724, 256):
        pairs = random.integers((users, items), size=(count // size, size, 2))
        batches = [(st.Tensor(batch), st.Tensor(random.random((size, 1)))) for batch in pairs]
        first, second = session.prepare_module(Recommender(users, items)), Recommender(users, items)
        adam = session.trainer(optim.Adam(second.parameters(), lazy=True))
        tape, lazy = step_times(batches, (first, session.trainer()), (second, adam))
        print(
            f"{users} users, {items} items, batches of {size}: {tape / lazy:.2f} times lazy Adam's"
        )


class GraphNetwork(nn.Module):
    def __init__(self, graph: st.SparseMatrix, classes: int) -> None:
        super().__init__()
        self.graph, self.features = graph, st.Tensor.randn(graph.rows, 64, seed=0) / 8
        self.first = nn.HyperbolicGraphConv(64, 16, euclidean_input=True)
        self.second, self.head = nn.HyperbolicGraphConv(16, 16), nn.PoincareMLR(16, classes)

    def forward(self, nodes: st.Tensor) -> st.Tensor:
        points = self.second(self.first(self.features, self.graph), self.graph)
        return self.head(points.index_select(st.IndexTensor(nodes)))


def trainer_for(session: st.SpiralSession, model: nn.Module, has_tapes: bool) -> st.ModuleTrainer:
    if not has_tapes:
        return session.trainer(optim.Adam(model.parameters()))
    session.prepare_module(model)
    return session.trainer()


def graph_accuracies(session: st.SpiralSession, seed: int) -> list[float]:
    """Classifies mammals into five groups. Returns the majority's accuracy, Adam's and tapes'."""
    mammals = st.Hierarchy.read(ROOT / "data" / "wordnet_mammals.tsv")
    number = {name: i for i, name in enumerate(mammals.nodes)}
    groups = ["carnivore.n.01", "ungulate.n.01", "primate.n.02", "rodent.n.01", "marsupial.n.01"]
    labelled = [(number[n], k) for k, g in enumerate(groups) for n in mammals.descendants(g)]
    train, test = np.array_split(np.random.default_rng(seed).permutation(labelled), 2)
    edges = [(number[n], number[parent]) for n in number for parent in mammals.parents(n)]

    found = [float(np.mean(test[:, 1] == np.bincount(train[:, 1]).argmax()))]
    for has_tapes in False, True:
        st.manual_seed(seed)
        model = GraphNetwork(st.SparseMatrix.from_edges(edges, len(number)), len(groups))
        batches = st.dataset.from_tensors(train[:, :1], train[:, 1:]).shuffle(seed).batched(32)
        trainer_for(session, model, has_tapes).fit(
            model, nn.CrossEntropy(), batches, 20, progress=False
        )
        predicted = model(st.Tensor(test[:, :1])).argmax(1).data()
        found.append(float(np.mean(predicted == test[:, 1])))
    return found


def transformer_losses(session: st.SpiralSession, seed: int) -> list[float]:
    """The loss per character of held-out names: by the letters' frequencies, Adam and tapes."""
    names = np.random.default_rng(seed).permutation(NAMES).tolist()
    letters, held_out = (
        "".join(f"{name}\n" for name in part) for part in (names[100:], names[:100])
    )
    found = [-statistics.mean(np.log(max(letters.count(c), 1) / len(letters)) for c in held_out)]
    for has_tapes in False, True:
        model, loss = language_model(with_projector=True), nn.CrossEntropy(ignore_index=0)
        trainer = trainer_for(session, model, has_tapes)
        trainer.fit(model, loss, samples(names[100:]).shuffle(seed).batched(32), 10, progress=False)
        found.append(trainer.evaluate(model, loss, samples(names[:100]).batched(100)).mean_loss)
    return found


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("parts", nargs="*", default=["tables", "recommender", "models"])
    parser.add_argument("--device", default="cpu")
    parser.add_argument("--rehearse", action="store_true", help="small sizes on the CPU")
    options = parser.parse_args()

    st.set_num_threads(1)
    with st.SpiralSession(device="cpu" if options.rehearse else options.device) as session:
        if "tables" in options.parts:
            compare_tables(session, 1000 if options.rehearse else 1_000_000)
        if "recommender" in options.parts:
            compare_recommenders(session, 1000 if options.rehearse else 100_000)
        for scores in (graph_accuracies, transformer_losses) if "models" in options.parts else ():
            plain, adam, tapes = np.mean([scores(session, seed) for seed in SEEDS], axis=0)
            print(f"{scores.__name__}: no model {plain:.3f}, Adam {adam:.3f}, tapes {tapes:.3f}")


if __name__ == "__main__":
    main()
