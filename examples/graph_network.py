"""Predicts links and classifies nodes with a hyperbolic graph convolutional network (HGCN).

    python examples/graph_network.py [EDGES] [--features FILE] [--labels FILE] [--save MODEL]
    python examples/graph_network.py --model MODEL --query NODE

EDGES is a table with two nodes in each row, or Planetoid's ind.NAME.graph. The other files have a
node and then its features or its class, or are arrays (.npy, or SciPy's .npz). Without EDGES, the
graph is the transitive closure of WordNet's mammals, and the classes are groups such as rodents.
Each score is printed beside baselines that learn nothing, on the same split.
"""

import argparse
import pathlib
import random
import statistics
import sys
from collections.abc import Callable
from typing import Any, NamedTuple

from graph_baselines import area_under_curve, feature_baseline, link_baselines, node_baselines
from graph_files import Features, Graph, Pair, numbered, read_edges, read_planetoid, with_files
from training_runs import (
    BestState,
    add_reading_flags,
    file_options,
    load,
    note,
    number_of,
    run_program,
    save,
)

import spiraltorch as st
from spiraltorch import nn, optim

MAMMALS = pathlib.Path(__file__).resolve().parents[1] / "data" / "wordnet_mammals.tsv"
GROUPS = ["carnivore.n.01", "ungulate.n.01", "primate.n.02", "rodent.n.01", "aquatic_mammal.n.01"]
FEWEST = 20  # edges or labels, so that every part of a split has some
NEAR_TREE = 1.5  # edges per node, below which many held-out edges leave a node isolated
DROPOUT = 0.5  # of words, and of the classifier's hidden layer
FEWEST_EPOCHS, MOST_EPOCHS, PATIENCE = 200, 1000, 100  # without --epochs

Batch = tuple[st.Tensor, st.Tensor]


class Settings(NamedTuple):
    epochs: int | None = None
    dim: int = 16
    euclidean: bool = False
    lr: float = 0.01
    seed: int = 0


class Task(NamedTuple):
    loss: nn.Loss
    batch: Callable[[], Batch]
    metric: str
    validate: Callable[[], float]


class LinkResult(NamedTuple):
    model: "LinkPredictor"
    validation: float  # ROC AUC
    test: float
    baselines: dict[str, float]  # their ROC AUC on the test edges


class Encoder(nn.Module):
    """The first layer of both models. If the graph has no features, each node's are trained."""

    def __init__(
        self, graph: Graph, edges: list[Pair] | st.IndexTensor, settings: Settings
    ) -> None:
        super().__init__()
        nodes, dim = len(graph.names), settings.dim
        self.adjacency = st.SparseMatrix.from_edges(edges, nodes, self_loops=True, normalize="row")
        self.ball = None if settings.euclidean else nn.LearnableBall()
        features: Features | None = graph.features
        if features is None:
            features = nn.Parameter(0.1 * st.Tensor.randn(nodes, dim))
        self.features, self.dropout = features, nn.Dropout(DROPOUT)
        self.layer = (
            nn.GraphConv(features.cols, dim)
            if self.ball is None
            else nn.HyperbolicGraphConv(features.cols, dim, self.ball, euclidean_input=True)
        )

    def forward(self) -> st.Tensor:
        x = self.features
        if isinstance(x, st.SparseMatrix):
            x = x.with_values(self.dropout(x.values()))
        hidden = self.layer(x, self.adjacency)
        return hidden.relu() if self.ball is None else hidden


def squared_distances(
    a: st.Tensor, b: st.Tensor, ball: st.PoincareBall | nn.LearnableBall | None
) -> st.Tensor:
    return ((a - b) ** 2).sum(axis=1) if ball is None else ball.dist(a, b, squared=True)


class LinkPredictor(nn.Module):
    """Maps rows of two node numbers to their squared distance after a second layer."""

    def __init__(self, encoder: Encoder, dim: int) -> None:
        super().__init__()
        self.encoder = encoder
        self.layer = (
            nn.GraphConv(dim, dim)
            if encoder.ball is None
            else nn.HyperbolicGraphConv(dim, dim, encoder.ball, relu=False)
        )

    def points(self) -> st.Tensor:
        return self.layer(self.encoder(), self.encoder.adjacency)

    def forward(self, pairs: st.Tensor) -> st.Tensor:
        points, ends = self.points(), pairs.long()
        return squared_distances(points[ends[:, 0]], points[ends[:, 1]], self.encoder.ball)


class NodeClassifier(nn.Module):
    """Maps a column of node numbers to logits.

    The second layer only averages the neighbours, because another matrix would overfit few labels.
    """

    def __init__(self, encoder: Encoder, dim: int, classes: int) -> None:
        super().__init__()
        self.encoder, self.dropout = encoder, nn.Dropout(DROPOUT)
        self.head = (nn.Linear if encoder.ball is None else nn.PoincareMLR)(dim, classes)

    def forward(self, nodes: st.Tensor) -> st.Tensor:
        hidden, ball = self.encoder(), self.encoder.ball
        vectors = self.dropout(hidden if ball is None else ball.logmap0(hidden))
        means = (self.encoder.adjacency @ vectors).index_select(st.IndexTensor(nodes))
        return self.head(means if ball is None else ball.to_unit(ball.expmap0(means)))


def roc_auc(model: LinkPredictor, edges: st.Tensor, negatives: st.Tensor) -> float:
    """The probability that a true edge is shorter than a negative one."""
    with st.no_grad():
        distances = model.eval()(st.Tensor.cat_rows([edges, negatives])).data()
    return area_under_curve(distances[edges.rows :], distances[: edges.rows])


def accuracy(model: nn.Module, rows: st.Tensor) -> float:
    """Of rows (node, class)."""
    with st.no_grad():
        predicted = model.eval()(rows[:, :1]).argmax(axis=1).data()
    return statistics.fmean(a == b for a, b in zip(predicted, rows[:, 1:].data(), strict=True))


def fit(model: nn.Module, optimizer: optim.Adam, task: Task, epochs: int | None) -> float:
    """Each epoch is one batch. Leaves the model at its best validation score, and returns that."""
    last = MOST_EPOCHS if epochs is None else epochs
    trainer, best = st.ModuleTrainer(optimizer=optimizer), BestState(model, task.metric, last)
    for epoch in range(1, last + 1):
        trainer.train_epoch(model.train(), task.loss, [task.batch()])
        if epoch % 5 == 0 or epoch == last:
            best.offer(epoch, task.validate())
        if epochs is None and epoch >= max(FEWEST_EPOCHS, best.last_gain + PATIENCE):
            break
    best.restore()
    return best.score


def predict_links(graph: Graph, settings: Settings) -> LinkResult:
    # The split of a bipartite graph numbers each kind of node from 0.
    nodes, offset = len(graph.names), graph.sources
    edges = [(a, b - offset) for a, b in graph.edges]
    split = st.split_edges(edges, (offset, nodes - offset) if offset else nodes)

    def joined(pairs: st.IndexTensor) -> st.Tensor:
        return pairs.to_tensor() + st.Tensor([[0, offset]])

    # The model sees neither the held-out edges nor their place in the matrix.
    positive, count = joined(split.train), split.train.rows
    model = LinkPredictor(Encoder(graph, st.IndexTensor(positive), settings), settings.dim)
    taken = model.encoder.adjacency
    if offset:
        ends = split.train[:, :1], split.train[:, 1:]
        taken = st.SparseMatrix.from_coo(*ends, [1] * count, (offset, nodes - offset))

    # A batch has all training edges, and as many new negative ones.
    labels = st.Tensor(2 * count, 1, [1] * count + [0] * count)

    def batch() -> Batch:
        return st.Tensor.cat_rows([positive, joined(taken.sample_negative_edges(count))]), labels

    validation = joined(split.validation), joined(split.validation_negatives)
    optimizer = optim.Adam(model.parameters(), lr=settings.lr)
    task = Task(nn.FermiDiracLoss(), batch, "ROC AUC", lambda: roc_auc(model, *validation))
    score = fit(model, optimizer, task, settings.epochs)

    # Nodes of two kinds have no common neighbours.
    test = joined(split.test), joined(split.test_negatives)
    baselines = link_baselines(*(pairs.tolist() for pairs in (positive, *test)))
    if offset:
        del baselines["common neighbours"]
    if graph.features is not None:
        true, false = map(st.IndexTensor, test)
        adjacency = model.encoder.adjacency
        baselines["averaged features"] = feature_baseline(adjacency, graph.features, true, false)
    return LinkResult(model, score, roc_auc(model, *test), baselines)


def split_labels(graph: Graph, seed: int) -> tuple[st.Tensor, st.Tensor, st.Tensor]:
    """Rows (node, class): a fifth for training, a tenth for validation, and the others."""
    classes = {name: i for i, name in enumerate(sorted(set(graph.labels.values())))}
    labelled: list[Pair] = [(node, classes[name]) for node, name in graph.labels.items()]
    rows = st.Tensor.from_rows(random.Random(seed).sample(labelled, len(labelled)))
    trained, validated = rows.rows // 5, 3 * rows.rows // 10
    return rows[:trained], rows[trained:validated], rows[validated:]


def node_task(model: nn.Module, train: st.Tensor, validation: st.Tensor) -> Task:
    batch = train[:, :1], train[:, 1:]
    return Task(nn.CrossEntropy(), lambda: batch, "accuracy", lambda: accuracy(model, validation))


def classify_nodes(
    graph: Graph, settings: Settings
) -> tuple[NodeClassifier, float, dict[str, float]]:
    """Returns the model, its test accuracy, and those of the baselines."""
    train, validation, test = split_labels(graph, settings.seed)
    encoder = Encoder(graph, graph.edges, settings)
    model = NodeClassifier(encoder, settings.dim, len(set(graph.labels.values())))

    optimizer = optim.Adam(model.parameters(), lr=settings.lr, weight_decay=2e-3)
    fit(model, optimizer, node_task(model, train, validation), settings.epochs)
    baselines = node_baselines(encoder.adjacency, train.tolist(), test.tolist())
    return model, accuracy(model, test), baselines


def closure_of_mammals() -> list[tuple[str, str]]:
    """Each node with each ancestor. In the tree itself, nothing would tell of a held-out edge."""
    mammals = st.Hierarchy.read(MAMMALS)
    return [(node, above) for node in mammals.nodes for above in mammals.ancestors(node)]


def read_graph(options: argparse.Namespace) -> Graph:
    path = options.edges
    if path is None:
        pairs = closure_of_mammals()
        graph = numbered(pairs)
        graph.labels.update({graph.names.index(a): b for a, b in pairs if b in GROUPS})
    elif path.match("ind.*.graph"):
        graph = read_planetoid(path)
    else:
        pairs = read_edges(
            path, options.columns, bipartite=bool(options.bipartite), **file_options(options)
        )
        graph = numbered(pairs, options.bipartite)
    graph = with_files(graph, options)

    if len(graph.edges) < FEWEST:
        sys.exit(f"expected at least {FEWEST} edges")
    if options.labels and (len(graph.labels) < FEWEST or len(set(graph.labels.values())) < 2):
        sys.exit(f"{options.labels}: expected labels of {FEWEST} nodes, in two classes or more")
    if graph.features is None and len(graph.edges) < NEAR_TREE * len(graph.names):
        print("The graph is a tree or nearly one, so many of its links need --features.")
    return graph


def save_models(path: pathlib.Path, graph: Graph, models: dict[str, Any]) -> None:
    """Saves the weights, and the results for each node, so that a query needs no features."""
    tensors = {
        f"{task}/{name}": x for task in models for name, x in models[task].state_dict().items()
    }
    ball = models["links"].encoder.ball
    with st.no_grad():
        tensors |= {"points": models["links"].points(), "edges": st.Tensor.from_rows(graph.edges)}
        if "nodes" in models:
            tensors["logits"] = models["nodes"](st.Tensor([[i] for i in range(len(graph.names))]))
    facts = {
        "names": graph.names,
        "sources": graph.sources,
        "classes": sorted(set(graph.labels.values())),
        "curvature": None if ball is None else ball.curvature().item(),
    }
    save(path, "graph_network.py", tensors, facts)


def listed(baselines: dict[str, float]) -> str:
    return ", ".join(f"{name} {score:.3f}" for name, score in baselines.items())


def main(options: argparse.Namespace) -> None:
    settings = Settings(*(getattr(options, name) for name in Settings._fields))
    with st.SpiralSession(device="auto", seed=settings.seed):
        graph = read_graph(options)
        models: dict[str, Any] = {}
        models["links"], _, score, baselines = predict_links(graph, settings)
        print(f"links: ROC AUC {score:.3f} (without a model: {listed(baselines)})", flush=True)
        if graph.sources:
            note("This AUC does not measure the ten items of a query: see recommender.py.")
        if graph.labels:
            models["nodes"], score, baselines = classify_nodes(graph, settings)
            classes = f"{len(set(graph.labels.values()))} classes"
            print(
                f"nodes: accuracy {score:.3f} in {classes} (without a model: {listed(baselines)})"
            )
        if options.save:
            save_models(options.save, graph, models)


def answer(options: argparse.Namespace) -> None:
    """Prints the node's class, and its ten likeliest new links with their scores."""
    tensors, facts = load(options.model, "graph_network.py")
    names, sources, points = facts["names"], facts["sources"], tensors["points"]
    node = number_of(options.query, names, "node")
    if "logits" in tensors:
        print("class:", facts["classes"][tensors["logits"][node].argmax().item()])

    ball = None if facts["curvature"] is None else st.PoincareBall(facts["curvature"])
    scores = nn.fermi_dirac(squared_distances(points, points[node], ball)).data()
    linked = {int(end) for edge in tensors["edges"].tolist() if node in edge for end in edge}
    others = range(sources, len(names)) if node < sources else range(sources or len(names))
    for i in sorted(set(others) - linked - {node}, key=lambda i: -scores[i])[:10]:
        print(f"{names[i]}\t{scores[i]:.3f}")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("edges", type=pathlib.Path, nargs="?")
    add_reading_flags(parser)
    parser.add_argument(
        "--bipartite", action=argparse.BooleanOptionalAction, help="two kinds of node"
    )
    parser.add_argument("--features", type=pathlib.Path)
    parser.add_argument("--no-normalize", action="store_true", help="features that look like words")
    parser.add_argument("--labels", type=pathlib.Path)
    parser.add_argument("--epochs", type=int, help="by default 200, and more while they help")
    parser.add_argument("--dim", type=int, default=Settings().dim)
    parser.add_argument("--lr", type=float, default=Settings().lr)
    parser.add_argument("--euclidean", action="store_true", help="train the twin, a GCN")
    parser.add_argument("--query", metavar="NODE", help="whose class and links to predict")
    run_program(parser, main, answer)
