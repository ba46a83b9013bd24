"""Scores, time and memory of exact embeddings.

    python bench/taxonomy/bench_construction.py PART INPUT ...

An input is a hierarchy's file, or a number of nodes for a random recursive tree. The parts:

fit     `Hierarchy.embed()`, each input in a process of its own. Scores come from the evaluator,
        from a million nodes on for a sample of 2,000. Peak memory includes the hierarchy.
grow    a tenth of the nodes added one by one, and by one `extend` with each refinement
search  the time of a query for ten neighbours, on constructed and on trained points
links   link prediction of both methods, with a tenth of the closure held out
"""

import argparse
import multiprocessing
import pathlib
import random
import resource
import sys
import time
import warnings
from functools import partial

import bench_extend
import numpy as np

from spiraltorch.embed import Hierarchy, HierarchyEmbedding
from spiraltorch.search import Index

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
from timing import least_times

LARGE, SAMPLE = 1_000_000, 2000


def load(source: str) -> Hierarchy:
    if not source.isdigit():
        return Hierarchy.read(source)
    nodes = np.arange(int(source))
    parents = (np.random.default_rng(0).random(len(nodes)) * nodes).astype(np.int64)
    parents[0] = -1
    return Hierarchy.from_parents(parents)


def decoded_parents(embedding: HierarchyEmbedding, hierarchy: Hierarchy) -> float:
    """The fraction of nodes whose decoded parent is one of their direct parents."""
    nodes = embedding.names
    if len(nodes) >= LARGE:
        nodes = random.Random(0).sample(nodes, SAMPLE)
    wanted = set(nodes)
    parents: dict[str, set[str]] = {}
    for child, parent in hierarchy.edges_by_name():
        if child in wanted:
            parents.setdefault(child, set()).add(parent)
    right = sum(embedding.closest_parents(n, 1).best in own for n, own in parents.items())
    return right / len(parents)


def fit_one(source: str, dim: int) -> None:
    hierarchy = load(source)
    began, used = time.perf_counter(), time.process_time()
    embedding = hierarchy.embed(dim)
    seconds, used = time.perf_counter() - began, time.process_time() - used
    megabytes = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / 1024
    score = embedding.evaluate(sample=SAMPLE if len(embedding) >= LARGE else None)
    print(
        f"{source}: {embedding.exact_nodes} of {len(embedding)} nodes exact, MAP {score.map:.5f}, "
        f"mean rank {score.mean_rank:.3f}, {seconds:.2f} s, {used:.2f} CPU s, {megabytes:.0f} MB, "
        f"parents decoded {decoded_parents(embedding, hierarchy):.5f}",
        flush=True,
    )


def fit(source: str, dim: int) -> None:
    process = multiprocessing.get_context("spawn").Process(target=fit_one, args=(source, dim))
    process.start()
    process.join()


def grow(source: str, dim: int) -> None:
    whole = load(source)
    for kind, nodes in (("any nodes", whole.nodes), ("leaves", whole.leaves())):
        held = random.Random(0).sample(nodes, round(len(whole.nodes) / 10))
        print(f"{source}: {len(held)} held back, {kind}")
        bench_extend.measure(whole, held, runs=3, refine=True, dim=dim, method="construct")


def search(source: str, dim: int) -> None:
    hierarchy = load(source)
    names = random.Random(0).choices(hierarchy.nodes, k=20_000)
    indexes = {method: Index(hierarchy.embed(dim, method=method)) for method in ("auto", "train")}
    times = least_times([partial(index.nearest, names, 10) for index in indexes.values()], 7)
    cells = (
        f"{method} {seconds / len(names) * 1e6:.1f} CPU µs"
        for method, seconds in zip(indexes, times, strict=True)
    )
    print(f"{source}:", ", ".join(cells))


def links(source: str, dim: int) -> None:
    # SciPy would count in the peak memory of the other parts.
    from plain_baselines import closure_scores, link_scores

    warnings.filterwarnings("ignore", ".*goal 'links'")
    train, test = load(source).split(0.1, seed=0)
    print(f"{source}, without a model: {closure_scores(train, test)}", flush=True)
    for name, embedding in (
        ("constructed", train.embed(dim, method="construct")),
        ("trained for links", train.embed(dim, goal="links")),
        ("Euclidean", train.embed(dim, manifold="euclidean", lr=0.02, epochs=100, closure=False)),
    ):
        found = embedding.evaluate_links(train, test)
        print(f"{source}, {name}: {link_scores(found, found.not_implied)}", flush=True)


def main() -> None:
    parts = {"fit": fit, "grow": grow, "search": search, "links": links}
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("part", choices=parts)
    parser.add_argument("inputs", nargs="+")
    parser.add_argument("--dim", type=int, default=10)
    arguments = parser.parse_args()
    for source in arguments.inputs:
        parts[arguments.part](source, arguments.dim)


if __name__ == "__main__":
    main()
