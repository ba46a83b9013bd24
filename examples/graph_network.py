"""Predicts links and classifies nodes with a hyperbolic graph convolutional network (HGCN).

    python examples/graph_network.py [EDGES] [--labels FILE] [--header] [--epochs N]

EDGES has two node names per line, and FILE a node and its class. Tabs, commas or spaces separate
them; further columns and lines that begin with # or % are ignored. Without EDGES, the graph is the
transitive closure of WordNet's mammals, and the classes are groups such as carnivores and rodents.
"""

import argparse
import bisect
import csv
import pathlib
import random
import statistics
import sys

import spiraltorch as st
from spiraltorch import nn, optim

MAMMALS = pathlib.Path(__file__).resolve().parents[1] / "data" / "wordnet_mammals.tsv"
GROUPS = ["carnivore.n.01", "ungulate.n.01", "primate.n.02", "rodent.n.01", "aquatic_mammal.n.01"]
DIM = 16

Pair = tuple[int, int]


class Encoder(nn.Module):
    """Maps all nodes to points. The graph has no features, so each node's are trained."""

    def __init__(self, adjacency: st.SparseMatrix) -> None:
        super().__init__()
        self.adjacency = adjacency
        self.ball = nn.LearnableBall()
        self.features = nn.Parameter(0.1 * st.Tensor.randn(adjacency.rows, DIM))
        self.first = nn.HyperbolicGraphConv(DIM, DIM, self.ball, euclidean_input=True)
        self.second = nn.HyperbolicGraphConv(DIM, DIM, self.ball, relu=False)

    def forward(self) -> st.Tensor:
        return self.second(self.first(self.features, self.adjacency), self.adjacency)


class LinkPredictor(nn.Module):
    """Maps rows of two node numbers to their squared distance."""

    def __init__(self, adjacency: st.SparseMatrix) -> None:
        super().__init__()
        self.encoder = Encoder(adjacency)

    def forward(self, pairs: st.Tensor) -> st.Tensor:
        points, ends = self.encoder(), st.IndexTensor(pairs)
        first, second = points.index_select(ends[:, 0]), points.index_select(ends[:, 1])
        return self.encoder.ball.dist(first, second, squared=True)


class NodeClassifier(nn.Module):
    """Maps a column of node numbers to logits."""

    def __init__(self, adjacency: st.SparseMatrix, classes: int) -> None:
        super().__init__()
        self.encoder = Encoder(adjacency)
        self.head = nn.PoincareMLR(DIM, classes)

    def forward(self, nodes: st.Tensor) -> st.Tensor:
        points = self.encoder().index_select(st.IndexTensor(nodes))
        return self.head(self.encoder.ball.to_unit(points))


def adjacency_of(edges: list[Pair], nodes: int) -> st.SparseMatrix:
    return st.SparseMatrix.from_edges(edges, nodes, self_loops=True, normalize="row")


def roc_auc(near: list[float], far: list[float]) -> float:
    """The probability that a true edge is shorter than a negative one."""
    far = sorted(far)
    ranks = sum(bisect.bisect_left(far, d) + bisect.bisect_right(far, d) for d in near)
    return 1 - ranks / (2 * len(near) * len(far))


def predict_links(session: st.SpiralSession, edges: list[Pair], nodes: int, epochs: int) -> float:
    # Hold out a tenth of the edges. The model sees neither them nor their place in the matrix.
    edges = random.Random(0).sample(edges, len(edges))
    test, train = edges[: len(edges) // 10], edges[len(edges) // 10 :]
    adjacency = adjacency_of(train, nodes)
    model = LinkPredictor(adjacency)

    # Each epoch is one batch: all training edges, and as many new negative ones.
    trainer = session.trainer(optim.Adam(model.parameters(), lr=0.01))
    positive = st.Tensor.from_rows(train)
    labels = st.Tensor(2 * len(train), 1, [1] * len(train) + [0] * len(train))
    for _ in range(epochs):
        negative = adjacency.sample_negative_edges(len(train)).to_tensor()
        batch = st.Tensor.cat_rows([positive, negative]), labels
        session.train_epoch(trainer, model, nn.FermiDiracLoss(), [batch])

    absent = adjacency_of(edges, nodes).sample_negative_edges(len(test)).to_tensor()
    with st.no_grad():
        return roc_auc(model(st.Tensor.from_rows(test)).data(), model(absent).data())


def classify_nodes(
    session: st.SpiralSession, adjacency: st.SparseMatrix, labelled: list[Pair], epochs: int
) -> float:
    # Train on the labels of a fifth of the nodes, and test on the others.
    rows = st.Tensor.from_rows(random.Random(0).sample(labelled, len(labelled)))
    train, test = rows[: rows.rows // 5], rows[rows.rows // 5 :]
    model = NodeClassifier(adjacency, classes=1 + max(label for _, label in labelled))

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


def read_pairs(path: pathlib.Path, has_header: bool) -> list[tuple[str, str]]:
    lines = path.read_text(encoding="utf-8-sig").splitlines()
    lines = [line.strip() for line in lines if line.strip() and line[0] not in "#%"][has_header:]
    delimiter = next((mark for mark in "\t," if lines and mark in lines[0]), " ")
    rows = list(csv.reader(lines, delimiter=delimiter, skipinitialspace=True))
    if len(rows) < 10 or any(len(row) < 2 for row in rows):
        sys.exit(f"{path}: expected at least 10 lines, each with two columns")
    return [(row[0], row[1]) for row in rows]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("edges", type=pathlib.Path, nargs="?")
    parser.add_argument("--labels", type=pathlib.Path)
    parser.add_argument("--header", action="store_true", help="the files begin with column titles")
    parser.add_argument("--epochs", type=int, default=200)
    options = parser.parse_args()

    # Number the nodes, and list each undirected edge once.
    pairs = read_pairs(options.edges, options.header) if options.edges else closure_of_mammals()
    number = {name: i for i, name in enumerate(sorted({name for pair in pairs for name in pair}))}
    edges = sorted({(number[min(a, b)], number[max(a, b)]) for a, b in pairs if a != b})
    print(f"{len(number)} nodes, {len(edges)} edges")

    labels = [pair for pair in pairs if pair[1] in GROUPS]
    labels = read_pairs(options.labels, options.header) if options.labels else labels
    classes = {name: i for i, name in enumerate(sorted({name for _, name in labels}))}
    labelled = list(
        {number[node]: classes[name] for node, name in labels if node in number}.items()
    )

    with st.SpiralSession(device="auto", seed=0) as session:
        print(f"links: ROC AUC {predict_links(session, edges, len(number), options.epochs):.3f}")
        if labelled:
            adjacency = adjacency_of(edges, len(number))
            accuracy = classify_nodes(session, adjacency, labelled, options.epochs)
            print(f"nodes: accuracy {accuracy:.3f} in {len(classes)} classes")


if __name__ == "__main__":
    main()
