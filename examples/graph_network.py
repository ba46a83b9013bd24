"""Predicts links and classifies nodes with a hyperbolic graph convolutional network (HGCN).

    python examples/graph_network.py [EDGES] [--columns A,B] [--features FILE] [--labels FILE]

EDGES is a table with two nodes in each row. The other files have a node and then its features or
its class; features may also be an array (.npy, or SciPy's .npz). Without EDGES, the graph is the
transitive closure of WordNet's mammals, and the classes are groups such as carnivores and rodents.
"""

import argparse
import bisect
import pathlib
import random
import statistics
import sys

from graph_files import read_edges, read_features, read_rows

import spiraltorch as st
from spiraltorch import nn, optim

MAMMALS = pathlib.Path(__file__).resolve().parents[1] / "data" / "wordnet_mammals.tsv"
GROUPS = ["carnivore.n.01", "ungulate.n.01", "primate.n.02", "rodent.n.01", "aquatic_mammal.n.01"]
DIM = 16
FEWEST = 20  # edges or labels, so that every part of a split has some

Pair = tuple[int, int]


class Encoder(nn.Module):
    """Maps all nodes to points. If the graph has no features, each node's are trained."""

    def __init__(self, adjacency: st.SparseMatrix, features: st.Tensor | None) -> None:
        super().__init__()
        self.adjacency = adjacency
        self.ball = nn.LearnableBall()
        if features is None:
            features = nn.Parameter(0.1 * st.Tensor.randn(adjacency.rows, DIM))
        self.features = features
        self.first = nn.HyperbolicGraphConv(features.cols, DIM, self.ball, euclidean_input=True)
        self.second = nn.HyperbolicGraphConv(DIM, DIM, self.ball, relu=False)

    def forward(self) -> st.Tensor:
        return self.second(self.first(self.features, self.adjacency), self.adjacency)


class LinkPredictor(nn.Module):
    """Maps rows of two node numbers to their squared distance."""

    def __init__(self, encoder: Encoder) -> None:
        super().__init__()
        self.encoder = encoder

    def forward(self, pairs: st.Tensor) -> st.Tensor:
        points, ends = self.encoder(), st.IndexTensor(pairs)
        first, second = points.index_select(ends[:, 0]), points.index_select(ends[:, 1])
        return self.encoder.ball.dist(first, second, squared=True)


class NodeClassifier(nn.Module):
    """Maps a column of node numbers to logits."""

    def __init__(self, encoder: Encoder, classes: int) -> None:
        super().__init__()
        self.encoder = encoder
        self.head = nn.PoincareMLR(DIM, classes)

    def forward(self, nodes: st.Tensor) -> st.Tensor:
        points = self.encoder().index_select(st.IndexTensor(nodes))
        return self.head(self.encoder.ball.to_unit(points))


def adjacency_of(edges: list[Pair] | st.IndexTensor, nodes: int) -> st.SparseMatrix:
    return st.SparseMatrix.from_edges(edges, nodes, self_loops=True, normalize="row")


def roc_auc(model: LinkPredictor, edges: st.IndexTensor, negatives: st.IndexTensor) -> float:
    """The probability that a true edge is shorter than a negative one."""
    with st.no_grad():
        near, far = (sorted(model(pairs.to_tensor()).data()) for pairs in (edges, negatives))
    ranks = sum(bisect.bisect_left(far, d) + bisect.bisect_right(far, d) for d in near)
    return 1 - ranks / (2 * len(near) * len(far))


def predict_links(
    session: st.SpiralSession, split: st.EdgeSplit, features: st.Tensor | None, epochs: int
) -> float:
    # The model sees neither the held-out edges nor their place in the matrix.
    adjacency = adjacency_of(split.train, split.nodes)
    model = LinkPredictor(Encoder(adjacency, features))

    # Each epoch is one batch: all training edges, and as many new negative ones.
    trainer = session.trainer(optim.Adam(model.parameters(), lr=0.01))
    positive, count = split.train.to_tensor(), split.train.rows
    labels = st.Tensor(2 * count, 1, [1] * count + [0] * count)
    best, score = -1.0, 0.0
    for epoch in range(1, epochs + 1):
        negative = adjacency.sample_negative_edges(count).to_tensor()
        batch = st.Tensor.cat_rows([positive, negative]), labels
        session.train_epoch(trainer, model, nn.FermiDiracLoss(), [batch])

        # The test score is that of the epoch with the best validation score.
        if epoch % 5 == 0 or epoch == epochs:
            validation = roc_auc(model, split.validation, split.validation_negatives)
            if validation >= best:
                best, score = validation, roc_auc(model, split.test, split.test_negatives)
    return score


def classify_nodes(
    session: st.SpiralSession, encoder: Encoder, labelled: list[Pair], epochs: int
) -> float:
    # Train on the labels of a fifth of the nodes, and test on the others.
    rows = st.Tensor.from_rows(random.Random(0).sample(labelled, len(labelled)))
    train, test = rows[: rows.rows // 5], rows[rows.rows // 5 :]
    model = NodeClassifier(encoder, classes=1 + max(label for _, label in labelled))

    trainer = session.trainer(optim.Adam(model.parameters(), lr=0.01, weight_decay=5e-4))
    for _ in range(epochs):
        session.train_epoch(trainer, model, nn.CrossEntropy(), [(train[:, :1], train[:, 1:])])

    with st.no_grad():
        predicted = model(test[:, :1]).argmax(axis=1).data()
    return statistics.fmean(a == b for a, b in zip(predicted, test[:, 1:].data(), strict=True))


def closure_of_mammals() -> list[tuple[str, str]]:
    """Each node with each ancestor. In the tree itself, nothing would tell of a held-out edge."""
    mammals = st.Hierarchy.read(MAMMALS)
    return [(node, above) for node in mammals.nodes for above in mammals.ancestors(node)]


def main(options: argparse.Namespace, session: st.SpiralSession) -> None:
    # Number the nodes, and list each undirected edge once.
    path = options.edges
    pairs = read_edges(path, options.columns, options.header) if path else closure_of_mammals()
    number = {name: i for i, name in enumerate(sorted({name for pair in pairs for name in pair}))}
    edges = sorted({(number[min(a, b)], number[max(a, b)]) for a, b in pairs if a != b})
    print(f"{len(number)} nodes, {len(edges)} edges")
    if len(edges) < FEWEST:
        sys.exit(f"expected at least {FEWEST} edges")

    features = read_features(options.features, number) if options.features else None
    labels = {number[node]: above for node, above in pairs if above in GROUPS}
    if options.labels:
        labels = {i: cells[0] for i, cells in read_rows(options.labels, number, "labels").items()}
    classes = {name: i for i, name in enumerate(sorted(set(labels.values())))}
    if options.labels and (len(labels) < FEWEST or len(classes) < 2):
        sys.exit(f"{options.labels}: expected labels of {FEWEST} nodes, in two classes or more")

    if features is None and len(edges) < len(number):
        print("The graph is a tree or nearly one, so only --features can predict its links.")
    split = st.split_edges(edges, len(number))
    print(f"links: ROC AUC {predict_links(session, split, features, options.epochs):.3f}")
    if labels:
        encoder = Encoder(adjacency_of(edges, len(number)), features)
        labelled = [(node, classes[name]) for node, name in labels.items()]
        accuracy = classify_nodes(session, encoder, labelled, options.epochs)
        print(f"nodes: accuracy {accuracy:.3f} in {len(classes)} classes")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("edges", type=pathlib.Path, nargs="?")
    parser.add_argument("--columns", help="the two of the nodes, by name or from 0, as in 0,2")
    parser.add_argument("--header", action=argparse.BooleanOptionalAction, help="of the edges")
    parser.add_argument("--features", type=pathlib.Path)
    parser.add_argument("--labels", type=pathlib.Path)
    parser.add_argument("--epochs", type=int, default=200)
    try:
        with st.SpiralSession(device="auto", seed=0) as own:
            main(parser.parse_args(), own)
    except (st.Error, OSError, ValueError) as error:
        sys.exit(str(error))
