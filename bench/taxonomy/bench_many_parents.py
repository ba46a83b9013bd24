"""How well graphs whose nodes have many parents are embedded, by default and by training.

python bench/taxonomy/bench_many_parents.py [--dims 10,50] [--methods auto,train] [--seed 0] FILE...

Each file is a graph that `Hierarchy.read` takes. MAP and the F1 of `ancestors` are those of all
nodes. The baseline learns nothing: it gives each node as many ancestors as it has, and takes the
nodes that have the most descendants.
"""

import argparse
import collections
import pathlib
import time
import warnings
from collections.abc import Callable, Iterable

from spiraltorch.embed import Hierarchy, HierarchyEmbedding

Ancestors = dict[str, set[str]]


def f1_of(predict: Callable[[str], Iterable[str]], truth: Ancestors) -> float:
    """Over all pairs of a node and an ancestor."""
    right = total = 0
    for node, true in truth.items():
        predicted = set(predict(node))
        right += len(predicted & true)
        total += len(predicted) + len(true)
    return 2 * right / total


def baseline(truth: Ancestors) -> float:
    counts = collections.Counter(above for true in truth.values() for above in true)
    common = [name for name, _ in counts.most_common()]
    return f1_of(lambda node: common[: len(truth[node])], truth)


def cells_of(embedding: HierarchyEmbedding, truth: Ancestors) -> list[str]:
    scores = embedding.evaluate()
    return [
        "trained" if embedding.exact_nodes is None else f"{embedding.exact_nodes:,} exact",
        f"{scores.map:.3f}",
        f"{scores.mean_rank:.1f}",
        f"{f1_of(lambda node: embedding.ancestors(node).names, truth):.3f}",
    ]


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("files", nargs="+", type=pathlib.Path)
    parser.add_argument("--dims", default="10,50")
    parser.add_argument("--methods", default="auto,train")
    parser.add_argument("--seed", type=int, default=0)
    arguments = parser.parse_args()
    warnings.filterwarnings("ignore", r"\[fit\]")  # the table has what they say

    print("| graph | method | dim | result | MAP | mean rank | F1 | baseline's F1 | CPU s |")
    print("|---" * 9 + "|")
    for path in arguments.files:
        graph = Hierarchy.read(path)
        truth = {node: set(graph.ancestors(node)) for node in graph.nodes}
        simple = f"{baseline(truth):.3f}"
        for method in arguments.methods.split(","):
            for dim in arguments.dims.split(","):
                began = time.process_time()
                embedding = graph.embed(dim=int(dim), method=method, seed=arguments.seed)
                seconds = f"{time.process_time() - began:.1f}"
                cells = [path.name.split(".")[0], method, dim, *cells_of(embedding, truth)]
                print("|", " | ".join([*cells, simple, seconds]), "|", flush=True)


if __name__ == "__main__":
    main()
