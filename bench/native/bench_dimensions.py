"""Both geometries by dimension: bench_dimensions.py [--data FOLDER] [--figure FILE.svg]

Each task, geometry and dimension tries a task's learning rates with three seeds, and takes the rate
with the best mean validation score. Reconstruction holds nothing out, so its own score decides.
Needs SciPy. Cora and Disease are downloaded; unpack umls.tar.gz of the repository
TimDettmers/ConvE into FOLDER/umls. The best baseline that learns nothing, or a truncated SVD, is
scored on the same splits. --hierarchies FILE... prints only the reconstruction of those files.
"""

# mypy: disable-error-code="import-not-found"

import argparse
import contextlib
import functools
import io
import pathlib
import sys
import warnings
from collections.abc import Callable
from typing import NamedTuple

import graph_sets
import numpy as np

import spiraltorch as st

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
import plain_baselines

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "examples"))
import graph_files
import graph_network
import knowledge_graph

DIMENSIONS, SEEDS = (2, 4, 8, 16, 32), (0, 1, 2)
STYLES = {  # colour, dashes
    "hyperbolic": ("#2f6db3", "none"),
    "Euclidean": ("#d9661f", "6 3"),
    "baseline": ("#555555", "2 3"),
}
WIDTH, HEIGHT, LEFT, TOP, INNER_WIDTH, INNER_HEIGHT = 380, 250, 55, 35, 300, 170  # of a panel

Scores = tuple[float, float]  # validation and test
Curves = dict[str, list[list[float]]]  # by model, dimension and seed


class Run(NamedTuple):
    dim: int
    euclidean: bool
    lr: float
    seed: int


class Task(NamedTuple):
    title: str
    rates: tuple[float, ...]
    train: Callable[[Run], Scores]
    baseline: Callable[[int, int], float]  # the test score for a dimension and a seed


def reconstruction(tree: st.Hierarchy, run: Run) -> Scores:
    manifold = "euclidean" if run.euclidean else "poincare"
    embedding = st.HierarchyEmbedding(
        run.dim, manifold, epochs=100, lr=run.lr, seed=run.seed, method="train", mode="pools"
    )
    embedding.fit(tree)
    score = embedding.evaluate().map
    return score, score


def links(graph: graph_files.Graph, run: Run) -> Scores:
    with st.SpiralSession(device="cpu", seed=run.seed):
        return graph_network.predict_links(graph, graph_network.Settings(None, *run))[1:3]


def triples(graph: knowledge_graph.Graph, run: Run) -> Scores:
    model, known = knowledge_graph.fit(graph, knowledge_graph.Settings(30, *run)), graph.known()
    validation, test = (
        knowledge_graph.scores(model, part, known)[0] for part in (graph.validation, graph.test)
    )
    return validation, test


def as_example(graph: graph_sets.Graph) -> graph_files.Graph:
    names, features = list(map(str, range(len(graph.features)))), st.Tensor(graph.features)
    return graph_files.Graph(names, graph.edges.tolist(), graph_files.prepared(features), {})


def reconstruction_task(title: str, tree: st.Hierarchy) -> Task:
    def baseline(dim: int, _: int) -> float:
        return float(plain_baselines.svd_reconstruction(tree, dim).map)

    return Task(title, (0.01, 0.05, 0.25, 1.0), functools.partial(reconstruction, tree), baseline)


def link_task(title: str, rates: tuple[float, ...], graph: graph_sets.Graph) -> Task:
    def baseline(_: int, seed: int) -> float:
        with st.SpiralSession(device="cpu", seed=seed):
            split = st.split_edges(graph.edges, len(graph.features))
        return max(plain_baselines.link_baselines(graph.features, split).values())

    return Task(title, rates, functools.partial(links, as_example(graph)), baseline)


def triple_task(title: str, graph: knowledge_graph.Graph) -> Task:
    counted = plain_baselines.counted_rules(graph.train, graph.test, graph.known())
    return Task(title, (0.01, 0.03, 0.1), functools.partial(triples, graph), lambda *_: counted)


def tasks(folder: pathlib.Path) -> list[Task]:
    mammals = st.Hierarchy.read(graph_network.MAMMALS)
    disease, cora = graph_sets.disease(folder), graph_sets.cora(folder)
    return [
        reconstruction_task("Ancestors in a hierarchy (mammals), MAP", mammals),
        link_task("Links in a tree (Disease), ROC AUC", (0.01, 0.03, 0.1, 0.3), disease),
        link_task("Links in a citation graph (Cora), ROC AUC", (0.01, 0.03, 0.1), cora),
        triple_task("Knowledge graph (UMLS), MRR", knowledge_graph.read_graph(folder / "umls")),
    ]


def tuned(task: Task, dim: int, euclidean: bool) -> tuple[float, list[float]]:
    """The best rate, and its test score for each seed."""
    with contextlib.redirect_stderr(io.StringIO()):
        found = np.array(
            [[task.train(Run(dim, euclidean, lr, seed)) for seed in SEEDS] for lr in task.rates]
        )
    best = found[:, :, 0].mean(axis=1).argmax()
    return task.rates[best], found[best, :, 1].tolist()


def measure(task: Task) -> Curves:
    curves: Curves = {name: [] for name in STYLES}
    for name, curve in curves.items():
        cells = []
        for dim in DIMENSIONS:
            if name == "baseline":
                rate, scores = 0.0, [task.baseline(dim, seed) for seed in SEEDS]
            else:
                rate, scores = tuned(task, dim, name == "Euclidean")
            curve.append(scores)
            cells.append(f"{np.mean(scores):.3f} ± {np.std(scores, ddof=1):.3f} ({rate})")
        print(f"| {task.title} | {name} | {' | '.join(cells)} |", flush=True)
    return curves


def panel(title: str, curves: Curves, has_legend: bool) -> list[str]:
    """A line joins the means, and its band spans the seeds."""
    low = 0.5 if "AUC" in title else 0.0  # chance
    xs = LEFT + np.linspace(0, INNER_WIDTH, len(DIMENSIONS))

    def y(score: float) -> float:
        return TOP + INNER_HEIGHT * (1 - score) / (1 - low)

    def points(scores: list[float]) -> list[str]:
        return [f"{x:.0f},{y(score):.0f}" for x, score in zip(xs, scores, strict=True)]

    # The title and the axes.
    out = [f'<text x="{LEFT + INNER_WIDTH // 2}" y="20" font-weight="bold">{title}</text>']
    for tick in np.linspace(low, 1, 6):
        out.append(f'<path d="M{LEFT} {y(tick):.0f}h{INNER_WIDTH}" stroke="#ddd"/>')
        out.append(f'<text x="{LEFT - 20}" y="{y(tick) + 4:.0f}">{tick:.1f}</text>')
    for x, dim in zip(xs, DIMENSIONS, strict=True):
        out.append(f'<text x="{x:.0f}" y="{y(low) + 17:.0f}">{dim}</text>')
    out.append(f'<text x="{xs.mean():.0f}" y="{y(low) + 33:.0f}">dimensions</text>')

    # The curves and their legend.
    for row, (name, (colour, dashes)) in enumerate(STYLES.items()):
        scores, height = np.array(curves[name]), y(low) - 45 + 17 * row
        band = " ".join(points(scores.min(1).tolist()) + points(scores.max(1).tolist())[::-1])
        line = f"M{' '.join(points(scores.mean(1).tolist()))}"
        stroke = f'stroke="{colour}" stroke-width="2" stroke-dasharray="{dashes}"'
        out.append(f'<path d="M{band}z" fill="{colour}" opacity="0.2"/>')
        out.append(f'<path d="{line}" fill="none" {stroke}/>')
        if has_legend:
            out.append(f'<path d="M{xs[-1] - 105:.0f} {height:.0f}h27" {stroke}/>')
            out.append(f'<text x="{xs[-1] - 38:.0f}" y="{height + 4:.0f}">{name}</text>')
    return out


def figure(results: dict[str, Curves]) -> str:
    out = [
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {2 * WIDTH} {2 * HEIGHT}" '
        'font-family="system-ui, sans-serif" font-size="13" text-anchor="middle">',
        '<rect width="100%" height="100%" fill="#fff"/>',
    ]
    for i, (title, curves) in enumerate(results.items()):
        out.append(f'<g transform="translate({i % 2 * WIDTH} {i // 2 * HEIGHT})">')
        out += [*panel(title, curves, has_legend=i == 0), "</g>"]
    return "\n".join([*out, "</svg>\n"])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--data", type=pathlib.Path, default="build/graphs")
    parser.add_argument("--figure", type=pathlib.Path, default="docs/images/dimensions.svg")
    parser.add_argument("--hierarchies", nargs="+", metavar="FILE")
    options = parser.parse_args()

    st.set_num_threads(1)
    warnings.filterwarnings("ignore", ".*isolated node")
    print(f"| task | geometry | {' | '.join(map(str, DIMENSIONS))} |")
    print("|---|---|" + "--:|" * len(DIMENSIONS))
    if options.hierarchies:
        for path in options.hierarchies:
            measure(reconstruction_task(path, st.Hierarchy.read(path)))
        return
    options.figure.write_text(figure({task.title: measure(task) for task in tasks(options.data)}))


if __name__ == "__main__":
    main()
