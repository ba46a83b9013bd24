"""The defaults of examples/graph_network.py: bench_graph_example.py GRAPH… [--seeds N]

A GRAPH is Planetoid's ind.NAME.graph, with the other files beside it, as in the repository
tkipf/gcn. The baseline for nodes is the GCN of Kipf & Welling (2017), on the same splits.
The last column has the baselines that learn nothing, which need SciPy.
"""

# mypy: disable-error-code="import-not-found"

import argparse
import contextlib
import io
import pathlib
import statistics
import sys
import warnings

import spiraltorch as st
from spiraltorch import nn, optim

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
from plain_baselines import link_baselines, mean_scores, node_baselines

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "examples"))
import graph_network as example
from graph_files import Graph, prepared, read_planetoid


class GCN(nn.Module):
    """Two layers with 16 hidden columns, each after a dropout of 0.5."""

    def __init__(self, graph: Graph) -> None:
        super().__init__()
        assert isinstance(graph.features, st.SparseMatrix)
        self.words, self.dropout = graph.features, nn.Dropout(0.5)
        self.adjacency = st.SparseMatrix.from_edges(
            graph.edges, len(graph.names), self_loops=True, normalize="symmetric"
        )
        self.first = nn.GraphConv(self.words.cols, 16)
        self.second = nn.GraphConv(16, len(set(graph.labels.values())))

    def forward(self, nodes: st.Tensor) -> st.Tensor:
        words = self.words.with_values(self.dropout(self.words.values()))
        hidden = self.dropout(self.first(words, self.adjacency).relu())
        return self.second(hidden, self.adjacency).index_select(st.IndexTensor(nodes))


def accuracy_of_gcn(graph: Graph, seed: int) -> float:
    train, validation, test = example.split_labels(graph, seed)
    model = GCN(graph)
    optimizer = optim.Adam(model.parameters(), lr=0.01, weight_decay=5e-4)
    example.fit(model, optimizer, example.node_task(model, train, validation), None)
    return example.accuracy(model, test)


def scores(graph: Graph, seed: int) -> tuple[float, float, float]:
    settings = example.Settings(seed=seed)
    with st.SpiralSession(device="cpu", seed=seed):
        links = example.predict_links(graph, settings)[2]
        return links, example.classify_nodes(graph, settings)[1], accuracy_of_gcn(graph, seed)


def baselines(graph: Graph, seed: int) -> dict[str, float]:
    """On the splits of `scores`."""
    assert isinstance(graph.features, st.SparseMatrix)
    nodes = len(graph.names)
    with st.SpiralSession(device="cpu", seed=seed):
        links = link_baselines(graph.features.to_scipy(), st.split_edges(graph.edges, nodes))
    train, _, test = example.split_labels(graph, seed)
    adjacency = st.SparseMatrix.from_edges(graph.edges, nodes, self_loops=True, normalize="row")
    return links | node_baselines(adjacency, train.tolist(), test.tolist())


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("graphs", nargs="+", type=pathlib.Path)
    parser.add_argument("--seeds", type=int, default=5)
    options = parser.parse_args()

    warnings.filterwarnings("ignore", ".*isolated node")
    print("| graph | links, ROC AUC | nodes, accuracy | GCN's accuracy | without a model |")
    print("|---|--:|--:|--:|---|")
    for path in options.graphs:
        with contextlib.redirect_stdout(io.StringIO()), contextlib.redirect_stderr(io.StringIO()):
            graph = read_planetoid(path)
            assert graph.features is not None
            graph = graph._replace(features=prepared(graph.features))
            found = zip(*(scores(graph, seed) for seed in range(options.seeds)), strict=True)
        cells = (f"{statistics.mean(x):.3f} ± {statistics.stdev(x):.3f}" for x in found)
        plain = mean_scores([baselines(graph, seed) for seed in range(options.seeds)])
        print(f"| {path.name} | {' | '.join(cells)} | {plain} |", flush=True)


if __name__ == "__main__":
    main()
