"""Graph networks and hyperbolic layers: bench_graph.py [--data FOLDER] [--device DEVICE] [PART …]

    speed     an epoch of HGCN's link prediction, against graph_in_pytorch.py
    scaling   its time and memory for ten times the edges
    accuracy  ROC AUC of links by HGCN and the Euclidean GCN beside baselines, for five splits
    layers    PoincareFC against Linear

Needs SciPy, and PyTorch for `speed`. Times are medians of runs that take turns, in CPU time on one
thread, or in wall time and with fixed negative edges on a GPU. The networks have two layers of
16 columns.
"""

# mypy: disable-error-code="import-untyped,import-not-found"

import argparse
import functools
import itertools
import multiprocessing
import pathlib
import resource
import statistics
import sys
import time
import warnings
from collections.abc import Callable, Sequence
from concurrent.futures import ProcessPoolExecutor

import graph_sets
import numpy as np
import scipy.sparse
from graph_sets import Graph

import spiraltorch as st
from spiraltorch import nn, optim

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
from plain_baselines import link_baselines, mean_scores
from timing import median_times

# The dropout and weight decay that the authors state for HGCN. The GCN takes its own from there.
# For the other graphs they are 0.
SETTINGS = {"Cora": (0.5, 0.001)}
GCN_SETTINGS = {"Cora": (0.2, 0.0)}

Features = st.Tensor | st.SparseMatrix


class HGCN(nn.Module):
    def __init__(self, features: int, learnable: bool, dropout: float) -> None:
        super().__init__()
        self.ball = nn.LearnableBall() if learnable else st.PoincareBall()
        self.first = nn.HyperbolicGraphConv(
            features, 16, self.ball, euclidean_input=True, dropout=dropout
        )
        self.second = nn.HyperbolicGraphConv(16, 16, self.ball, dropout=dropout)

    def forward(self, x: Features, adjacency: st.SparseMatrix) -> st.Tensor:
        return self.second(self.first(x, adjacency), adjacency)

    def squared_distances(self, a: st.Tensor, b: st.Tensor) -> st.Tensor:
        return self.ball.dist(a, b, squared=True)


class GCN(nn.Module):
    def __init__(self, features: int, dropout: float) -> None:
        super().__init__()
        self.first, self.second = nn.GraphConv(features, 16), nn.GraphConv(16, 16)
        self.dropout = nn.Dropout(dropout)

    def forward(self, x: Features, adjacency: st.SparseMatrix) -> st.Tensor:
        return self.second(self.dropout(self.first(x, adjacency).relu()), adjacency)

    def squared_distances(self, a: st.Tensor, b: st.Tensor) -> st.Tensor:
        return ((a - b) ** 2).sum(axis=1)


def features_of(graph: Graph) -> Features:
    is_dense = isinstance(graph.features, np.ndarray)
    return st.Tensor(graph.features) if is_dense else st.SparseMatrix.from_scipy(graph.features)


def sparse(graph: Graph) -> Graph:
    return graph._replace(features=scipy.sparse.csr_array(graph.features))


def split_of(graph: Graph, seed: int) -> tuple[Graph, st.EdgeSplit]:
    """The graph of the training edges, 85% of all, and the split."""
    with warnings.catch_warnings():
        warnings.filterwarnings("ignore", ".*isolated node")
        split = st.split_edges(graph.edges, graph.features.shape[0], seed=seed)
    return graph._replace(edges=split.train.numpy()), split


class Training:
    def __init__(self, graph: Graph, model: HGCN | GCN, decay: float = 0.0) -> None:
        self.model, self.features = model, features_of(graph)
        self.adjacency = st.SparseMatrix.from_edges(
            graph.edges, self.features.rows, self_loops=True, normalize="row"
        )
        self.edges = [st.IndexTensor(ends) for ends in graph.edges.T]
        self.ones, self.zeros = st.Tensor.ones(len(graph.edges), 1), st.Tensor(len(graph.edges), 1)
        self.optimizer = optim.Adam(model.parameters(), lr=0.01, weight_decay=decay)

    def distances(self, points: st.Tensor, ends: Sequence[st.IndexTensor]) -> st.Tensor:
        return self.model.squared_distances(*map(points.index_select, ends))

    def negatives(self) -> list[st.IndexTensor]:
        pairs = self.adjacency.sample_negative_edges(self.ones.rows)
        return [pairs[:, 0], pairs[:, 1]]

    def epoch(self, negatives: Sequence[st.IndexTensor] | None = None) -> float:
        self.optimizer.zero_grad()
        points = self.model(self.features, self.adjacency)
        near = self.distances(points, self.edges)
        far = self.distances(points, negatives or self.negatives())
        loss = nn.FermiDiracLoss()(near, self.ones) + nn.FermiDiracLoss()(far, self.zeros)
        loss.backward()
        self.optimizer.step()
        return loss.item()

    def roc_aucs(self, split: st.EdgeSplit) -> list[float]:
        """Those of the validation edges and of the test edges."""
        with st.no_grad():
            points = self.model.eval()(self.features, self.adjacency)
        self.model.train()

        found = []
        for part in (
            (split.validation, split.validation_negatives),
            (split.test, split.test_negatives),
        ):
            ends = ([pairs[:, 0], pairs[:, 1]] for pairs in part)
            near, far = (np.sort(self.distances(points, both).numpy().ravel()) for both in ends)
            ranks = np.searchsorted(far, near, "left") + np.searchsorted(far, near, "right")
            found.append(float(1 - ranks.mean() / (2 * len(far))))
        return found


def milliseconds(steps: Sequence[Callable[[], object]], rounds: int, device: str) -> list[float]:
    clock = time.process_time if device == "cpu" else time.perf_counter
    return [1e3 * seconds for seconds in median_times(steps, rounds, warm_up=3, clock=clock)]


def compare_epochs(graphs: dict[str, Graph], device: str, torch_device: str) -> None:
    import graph_in_pytorch
    import torch

    torch.set_num_threads(1)
    warnings.filterwarnings("ignore", "Sparse")
    print("| graph | curvature | SpiralTorch, ms | PyTorch, ms | speedup |\n|---|---|--:|--:|--:|")
    for name, graph in graphs.items():
        dropout = SETTINGS.get(name.split(",")[0], (0.0, 0.0))[0]
        for learnable in (False, True):
            ours = Training(graph, HGCN(graph.features.shape[1], learnable, dropout))
            matrix = ours.adjacency.to_scipy()
            theirs = graph_in_pytorch.Training(graph, matrix, learnable, dropout, torch_device)
            epochs: list[Callable[[], float]] = [ours.epoch, theirs.epoch]
            if device != "cpu":  # drawing negative edges on the host would hide the GPU's time
                epochs = [
                    functools.partial(ours.epoch, ours.negatives()),
                    functools.partial(theirs.epoch, theirs.negatives()),
                ]
            own, peer = milliseconds(epochs, 15, device)
            kind = "learnable" if learnable else "fixed"
            print(f"| {name} | {kind} | {own:.1f} | {peer:.1f} | {peer / own:.2f} |", flush=True)


def speed(options: argparse.Namespace) -> None:
    if options.device == "cpu":
        airport, cora = (
            split_of(read(options.data), 0)[0] for read in (graph_sets.airport, graph_sets.cora)
        )
        graphs = {"Airport": airport, "Cora": cora, "Cora, sparse features": sparse(cora)}
        graphs["random"] = graph_sets.random_graph(300_000)
        compare_epochs(graphs, "cpu", "cpu")
    elif options.rehearse:
        compare_epochs({"random": graph_sets.random_graph(300)}, options.device, "cpu")
    else:
        compare_epochs(
            {"a million edges": graph_sets.random_graph(2_143_000)}, options.device, "cuda"
        )


def cost_of(entries: int) -> tuple[float, float]:
    """Milliseconds of an epoch, and the MiB that the graph and its training add to a process."""
    st.set_num_threads(1)
    before = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
    training = Training(graph_sets.random_graph(entries), HGCN(16, False, 0.0))
    (took,) = milliseconds([training.epoch], 5, "cpu")
    return took, (resource.getrusage(resource.RUSAGE_SELF).ru_maxrss - before) / 1024


def scaling(_: argparse.Namespace) -> None:
    print("| entries | ms | MiB |\n|--:|--:|--:|")
    for entries in (30_000, 300_000, 3_000_000):
        with ProcessPoolExecutor(1, multiprocessing.get_context("forkserver")) as process:
            took, memory = process.submit(cost_of, entries).result()
        print(f"| {entries:,} | {took:.1f} | {memory:.0f} |", flush=True)


def best_test_score(training: Training, split: st.EdgeSplit) -> float:
    """The test score at the best validation score, which may pause for 100 of 5,000 epochs."""
    best, best_epoch = [0.0, 0.0], 0
    for epoch in range(1, 5001):
        training.epoch()
        if epoch % 5 == 0 and (scores := training.roc_aucs(split))[0] > best[0]:
            best, best_epoch = scores, epoch
        if epoch - best_epoch >= 100:
            break
    return best[1]


def mean_and_deviation(scores: list[float]) -> str:
    return f"{statistics.mean(scores):.3f} ± {statistics.stdev(scores):.3f}"


def accuracy(options: argparse.Namespace) -> None:
    airport = graph_sets.airport(options.data)
    graphs = {
        "Cora": sparse(graph_sets.cora(options.data)),
        "Disease": graph_sets.disease(options.data),
    }
    print("| graph | HGCN | Euclidean GCN | without a model |\n|---|--:|--:|---|")
    for name, graph in (graphs | {"Airport": airport, "Airport with degrees": airport}).items():
        scores: dict[bool, list[float]] = {True: [], False: []}
        for seed, is_hyperbolic in itertools.product(range(5), scores):
            known, split = split_of(graph, seed)
            if name.endswith("degrees"):
                known = known._replace(
                    features=graph_sets.with_degrees(known.features, known.edges)
                )
            dropout, decay = (SETTINGS if is_hyperbolic else GCN_SETTINGS).get(name, (0.0, 0.0))
            st.manual_seed(seed)
            columns = known.features.shape[1]
            model = HGCN(columns, True, dropout) if is_hyperbolic else GCN(columns, dropout)
            scores[is_hyperbolic].append(best_test_score(Training(known, model, decay), split))
        plain = [link_baselines(graph.features, split_of(graph, seed)[1]) for seed in range(5)]
        cells = [*map(mean_and_deviation, scores.values()), mean_scores(plain)]
        print(f"| {name} | {' | '.join(cells)} |", flush=True)


def layers(options: argparse.Namespace) -> None:
    """A training step of three layers of 512 columns, on a batch of 256."""
    x, target = (st.PoincareBall().expmap0(st.Tensor.randn(256, 512) / 32) for _ in range(2))

    def step_of(layer: Callable[[int, int], nn.Module]) -> Callable[[], float]:
        model = nn.Sequential([layer(512, 512) for _ in range(3)])
        optimizer = optim.Adam(model.parameters())

        def step() -> float:
            optimizer.zero_grad()
            loss = nn.MeanSquaredError()(model(x), target)
            loss.backward()
            optimizer.step()
            return loss.item()

        return step

    kinds = (nn.Linear, nn.PoincareLinear, nn.PoincareFC)
    times = milliseconds([step_of(kind) for kind in kinds], 15, options.device)
    print("| layer | ms | times `Linear` |\n|---|--:|--:|")
    for kind, took in zip(kinds, times, strict=True):
        print(f"| `{kind.__name__}` | {took:.1f} | {took / times[0]:.2f} |")


def main() -> None:
    parts = {part.__name__: part for part in (speed, scaling, accuracy, layers)}
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("parts", nargs="*", default=list(parts), help=", ".join(parts))
    parser.add_argument("--data", type=pathlib.Path, default="build/graphs")
    parser.add_argument("--device", default="cpu")
    parser.add_argument("--rehearse", action="store_true", help="a tiny graph, for an emulated GPU")
    options = parser.parse_args()

    st.set_num_threads(1 if options.device == "cpu" else st.num_threads())
    with st.SpiralSession(device=options.device, strict=True, seed=0):
        for name in options.parts:
            parts[name](options)


if __name__ == "__main__":
    main()
