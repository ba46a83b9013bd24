"""Classification of nodes, whole and sampled: bench_graph_nodes.py [--data FOLDER] [PART …]

    accuracy  HGCN and the Euclidean GCN on Cora and Disease, for five splits
    scaling   the time of a sampled batch, and the memory, for one and ten million edges

Needs SciPy. The networks have two layers of 16 columns. A batch has 128 nodes, or 1,024 for
`scaling`, and each layer samples 10 neighbours.
"""

# mypy: disable-error-code="import-untyped,import-not-found"

import argparse
import multiprocessing
import pathlib
import resource
import sys
from collections.abc import Sequence
from concurrent.futures import ProcessPoolExecutor
from typing import Any

import graph_sets
import numpy as np
from bench_graph import mean_and_deviation, milliseconds
from graph_sets import Graph

import spiraltorch as st
from spiraltorch import nn, optim

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
from plain_baselines import mean_scores, node_baselines

FANOUTS = [10, 10]


class Classifier(nn.Module):
    def __init__(self, features: int, classes: int, is_hyperbolic: bool) -> None:
        super().__init__()
        if is_hyperbolic:
            first = nn.HyperbolicGraphConv(features, 16, euclidean_input=True)
            self.layers = nn.ModuleList([first, nn.HyperbolicGraphConv(16, 16, relu=False)])
            self.between: nn.Module = nn.Sequential([])
            self.head: nn.Module = nn.PoincareMLR(16, classes)
        else:
            self.layers = nn.ModuleList([nn.GraphConv(features, 16), nn.GraphConv(16, 16)])
            self.between, self.head = nn.Relu(), nn.Linear(16, classes)

    def forward(self, x: st.Tensor, blocks: Sequence[st.SparseMatrix]) -> st.Tensor:
        hidden = self.between(self.layers[0](x, blocks[0]))
        return self.head(self.layers[1](hidden, blocks[1]))


class Training:
    def __init__(self, graph: Graph, labels: Any, is_hyperbolic: bool) -> None:
        self.features, self.labels = st.Tensor(graph.features), labels
        self.adjacency = st.SparseMatrix.from_edges(
            graph.edges, self.features.rows, self_loops=True, normalize="row"
        )
        self.model = Classifier(self.features.cols, int(labels.max()) + 1, is_hyperbolic)
        self.optimizer = optim.Adam(self.model.parameters(), lr=0.01, weight_decay=5e-4)

    def step(self, targets: Any, fanouts: list[int]) -> None:
        nodes, blocks = self.adjacency.sample_neighbors(targets, fanouts)
        self.optimizer.zero_grad()
        logits = self.model(self.features.index_select(nodes), blocks)
        nn.CrossEntropy()(logits, st.Tensor(self.labels[targets, None])).backward()
        self.optimizer.step()

    def is_right(self) -> Any:
        with st.no_grad():
            logits = self.model(self.features, [self.adjacency] * 2)
        return logits.numpy().argmax(1) == self.labels


def split_nodes(graph: Graph, rng: np.random.Generator) -> list[Any]:
    """30, 10 and 60% of the nodes, for training, validation and the test."""
    count = len(graph.features)
    return np.split(rng.permutation(count), [3 * count // 10, 4 * count // 10])


def baselines(graph: Graph, seed: int) -> dict[str, float]:
    train, _, test = split_nodes(graph, np.random.default_rng(seed))
    nodes = len(graph.features)
    rows = np.c_[np.arange(nodes), np.asarray(graph.labels)]
    adjacency = st.SparseMatrix.from_edges(graph.edges, nodes, self_loops=True, normalize="row")
    return node_baselines(adjacency, rows[train], rows[test])


def test_accuracy(graph: Graph, is_hyperbolic: bool, is_sampled: bool, seed: int) -> float:
    """That of the best of 300 steps on validation nodes."""
    rng = np.random.default_rng(seed)
    train, validation, test = split_nodes(graph, rng)
    st.manual_seed(seed)
    training, best = Training(graph, graph.labels, is_hyperbolic), (0.0, 0.0)
    for step in range(1, 301):
        if is_sampled:
            training.step(rng.choice(train, 128, replace=False), FANOUTS)
        else:
            training.step(train, [-1, -1])
        if step % 10 == 0 and (right := training.is_right())[validation].mean() > best[0]:
            best = right[validation].mean(), right[test].mean()
    return float(best[1])


def accuracy(options: argparse.Namespace) -> None:
    print("| graph | HGCN | sampled | Euclidean GCN | sampled | without a model |")
    print("|---|--:|--:|--:|--:|---|")
    for name, read in {"Cora": graph_sets.cora, "Disease": graph_sets.disease}.items():
        graph = read(options.data)
        cells = [
            mean_and_deviation([test_accuracy(graph, kind, sampled, seed) for seed in range(5)])
            for kind in (True, False)
            for sampled in (False, True)
        ]
        cells.append(mean_scores([baselines(graph, seed) for seed in range(5)]))
        print(f"| {name} | {' | '.join(cells)} |", flush=True)


def cost_of(edges: int) -> tuple[float, float]:
    """Milliseconds of a batch, and the peak of the whole process in MB."""
    st.set_num_threads(1)
    graph, rng = graph_sets.random_graph(edges * 15 // 7), np.random.default_rng(0)
    count = len(graph.features)
    training = Training(graph, rng.integers(0, 8, count), is_hyperbolic=True)
    steps = [lambda: training.step(rng.integers(0, count, 1024), FANOUTS)]
    (took,) = milliseconds(steps, 30, "cpu")
    return took, resource.getrusage(resource.RUSAGE_SELF).ru_maxrss * 1024 / 1e6


def scaling(_: argparse.Namespace) -> None:
    print("| edges | ms a batch | peak MB |\n|--:|--:|--:|")
    for edges in (1_000_000, 10_000_000):
        with ProcessPoolExecutor(1, multiprocessing.get_context("forkserver")) as process:
            took, memory = process.submit(cost_of, edges).result()
        print(f"| {edges:,} | {took:.1f} | {memory:.0f} |", flush=True)


def main() -> None:
    parts = {part.__name__: part for part in (accuracy, scaling)}
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("parts", nargs="*", default=list(parts), help=", ".join(parts))
    parser.add_argument("--data", type=pathlib.Path, default="build/graphs")
    options = parser.parse_args()

    st.set_num_threads(1)
    for name in options.parts:
        parts[name](options)


if __name__ == "__main__":
    main()
