"""Entailment cones (Ganea et al. 2018) predict which nodes of a hierarchy are ancestors of others.

    python examples/entailment_cones.py [HIERARCHY] [--epochs N] [--save MODEL]
    python examples/entailment_cones.py --model MODEL --query NODE

HIERARCHY is any file that `Hierarchy.read` takes, by default WordNet's mammals. As in the paper,
training sees the direct edges and half of the other ancestor pairs. A twentieth of those is for
validation and another for the test, with ten corrupted pairs for each true one. The table with the
best validation F1 is kept, which may be the start. A query lists a node's predicted ancestors.

The direct edges imply every test pair, so the transitive closure of the training pairs is a perfect
baseline. What the cones offer is a test of ancestry from two vectors, without the graph.
"""

import argparse
import pathlib
from collections.abc import Iterator
from typing import Any

import numpy as np
from numpy.typing import NDArray
from training_runs import (
    BestState,
    add_reading_flags,
    file_options,
    load,
    number_of,
    run_program,
    save,
)

import spiraltorch as st
from spiraltorch import Tensor, nn, optim

MAMMALS = pathlib.Path(__file__).resolve().parents[1] / "data" / "wordnet_mammals.tsv"
DIM, BATCH, NEGATIVES, RATE, MARGIN, SHRINK = 10, 1000, 10, 0.003, 0.1, 0.7
QUERIES, CANDIDATES = 200, 1000  # for the threshold that is saved
Pairs = NDArray[np.int64]  # rows (ancestor, descendant)
Keys = NDArray[np.int64]  # one number for each pair
Labelled = tuple[Pairs, NDArray[np.bool_]]


def sole_root(tree: st.Hierarchy) -> int:
    """Its index, or -1 if there are several roots."""
    return tree.index(tree.roots()[0]) if len(tree.roots()) == 1 else -1


def energies_above(points: Tensor, node: int) -> NDArray[np.float32]:
    """The energy of each node as an ancestor of this one."""
    return nn.entailment_energy(points, points.index_select([node] * len(points))).numpy()


def split(tree: st.Hierarchy, draw: np.random.Generator) -> tuple[Pairs, Pairs, Pairs, Keys]:
    """The pairs for training, validation and test, and the keys of all. A sole root has none."""
    pairs = np.array([(above, below) for below, above, _ in tree.closure().edges])
    edges = np.array([(above, below) for below, above, _ in tree.edges])
    root = sole_root(tree)
    is_edge, is_kept = np.isin(keys(pairs), keys(edges)), pairs[:, 0] != root
    others = draw.permutation(pairs[is_kept & ~is_edge])
    held = len(others) // 20
    if held == 0:
        raise SystemExit("too few indirect ancestors to hold some out: use a deeper hierarchy")
    train = np.concatenate([pairs[is_kept & is_edge], others[2 * held :][: len(others) // 2]])
    return train, others[:held], others[held : 2 * held], np.sort(keys(pairs))


def keys(pairs: Pairs) -> Keys:
    return pairs[:, 0] << 32 | pairs[:, 1]


def with_negatives(true: Pairs, known: Keys, nodes: int, draw: np.random.Generator) -> Labelled:
    """Adds pairs with one end replaced, unless their keys are among the sorted `known` ones."""
    false = np.repeat(true, NEGATIVES, axis=0)
    false[0::2, 0], false[1::2, 1] = draw.integers(nodes, size=(2, len(false) // 2))
    wanted = np.sort(keys(false[false[:, 0] != false[:, 1]]))
    wanted = wanted[known.take(known.searchsorted(wanted), mode="clip") != wanted]
    pairs = np.concatenate([true, np.column_stack([wanted >> 32, wanted & 0xFFFFFFFF])])
    return pairs, np.arange(len(pairs)) < len(true)


def batches(train: Pairs, nodes: int, draw: np.random.Generator) -> Iterator[tuple[Tensor, Tensor]]:
    known = np.sort(keys(train))
    for true in np.array_split(train[draw.permutation(len(train))], 1 + len(train) // BATCH):
        pairs, is_true = with_negatives(true, known, nodes, draw)
        yield Tensor(pairs.astype(np.float32)), Tensor(is_true)


def hierarchy_of(pairs: Pairs) -> st.Hierarchy:
    return st.Hierarchy.from_edges([(str(below), str(above)) for above, below in pairs.tolist()])


def closure_f1(train: Pairs, test: Labelled) -> float:
    """The F1 of predicting exactly the pairs that follow from the training pairs."""
    closure, (pairs, is_true) = hierarchy_of(train).closure(), test
    implied = np.array([(int(edge[1]), int(edge[0])) for edge in closure.edges_by_name()])
    is_predicted = np.isin(keys(pairs), keys(implied))
    return float(2 * (is_predicted & is_true).sum() / (is_predicted.sum() + is_true.sum()))


def trained_start(train: Pairs, nodes: int, seed: int) -> nn.PoincareEmbedding:
    """A Poincaré embedding of the training pairs, shrunk. Cones do not train from random points."""
    first = st.HierarchyEmbedding(dim=DIM, closure=False, epochs=30, seed=seed)
    first.fit(hierarchy_of(train))
    points = np.full((nodes, DIM), 0.05, np.float32)
    points[[int(name) for name in first.names]] = SHRINK * first.numpy()
    return nn.PoincareEmbedding.from_pretrained(points)


def f1_scores(table: nn.PoincareEmbedding, labelled: Labelled, thresholds: Any = None) -> Any:
    """Rows (F1, threshold of the energy). By default the thresholds are 301 quantiles."""
    (pairs, is_true), at = labelled, table.weight.detach().index_select
    energy = nn.entailment_energy(at(pairs[:, 0]), at(pairs[:, 1])).numpy()
    if thresholds is None:
        thresholds = np.quantile(energy, np.linspace(0, 0.3, 301))
    hits, predicted = (
        np.sort(x).searchsorted(thresholds, "right") for x in (energy[is_true], energy)
    )
    return np.column_stack([2 * hits / (is_true.sum() + predicted), thresholds])


def report(name: str, table: nn.PoincareEmbedding, validation: Labelled, test: Labelled) -> float:
    """Prints both scores at the threshold that is best for validation, and returns that."""
    score, threshold = max(f1_scores(table, validation), key=lambda row: row[0])
    tested = f1_scores(table, test, [threshold])[0, 0]
    print(f"{name}: validation F1 {score:.3f}, test F1 {tested:.3f}", flush=True)
    return float(threshold)


def run(tree: st.Hierarchy, epochs: int, seed: int = 0) -> tuple[Tensor, float]:
    """Returns the best points, and the largest energy of a predicted ancestor."""
    draw, nodes = np.random.default_rng(seed), len(tree)
    train, *held_out, known = split(tree, draw)
    validation, test = (with_negatives(true, known, nodes, draw) for true in held_out)
    print(f"without a model: the transitive closure has the test F1 {closure_f1(train, test):.3f}")
    table = trained_start(train, nodes, seed)
    report("start", table, validation, test)

    session, loss = st.SpiralSession(device="cpu", seed=seed), nn.EntailmentConeLoss(margin=MARGIN)
    optimizer = optim.RiemannianAdam(table.parameters(), lr=RATE, lazy=True)
    trainer, schedule = session.trainer(optimizer), optim.CosineLR(epochs, optimizer=optimizer)
    best = BestState(table, "F1", epochs)
    best.offer(0, f1_scores(table, validation)[:, 0].max())
    for epoch in range(1, epochs + 1):
        session.train_epoch(trainer, table, loss, batches(train, nodes, draw))
        schedule.step()
        best.offer(epoch, f1_scores(table, validation)[:, 0].max())
    best.restore()
    return table.weight.detach(), report("cones", table, validation, test)


def query_threshold(tree: st.Hierarchy, points: Tensor) -> float:
    """The energy with the best F1 on a sample of queries. A query meets all nodes, so it has far
    more than ten false candidates for each ancestor."""
    root = sole_root(tree)
    energies, are_true = [], []
    for node in np.random.default_rng(0).permutation(len(tree))[:QUERIES].tolist():
        energy = energies_above(points, node)
        nearest = np.argsort(energy, kind="stable")[:CANDIDATES]
        nearest = nearest[(nearest != node) & (nearest != root)]
        energies.append(energy[nearest])
        are_true.append(np.isin(nearest, [tree.index(x) for x in tree.ancestors(tree.nodes[node])]))
    energy, is_true = np.concatenate(energies), np.concatenate(are_true)
    thresholds = np.unique(energy)
    hits, listed = (np.sort(x).searchsorted(thresholds, "right") for x in (energy[is_true], energy))
    best = np.argmax(hits / (is_true.sum() + listed))
    print(f"queries against all nodes: precision {hits[best] / listed[best]:.3f}")
    return float(thresholds[best])


def main(options: argparse.Namespace) -> None:
    names = options.columns.split(",") if options.columns else []
    columns = [int(name) if name.isdigit() else name for name in names] or None
    given = {"reverse": options.reverse, "layout": options.layout, **file_options(options)}
    tree = st.Hierarchy.read(options.hierarchy, columns=columns, **given)
    points, _ = run(tree, options.epochs, options.seed)
    if options.save:
        threshold = query_threshold(tree, points)
        facts = {"names": list(tree.nodes), "roots": tree.roots(), "threshold": threshold}
        save(options.save, "entailment_cones.py", {"points": points}, facts)


def answer(options: argparse.Namespace) -> None:
    """Prints the predicted ancestors and their energies. A sole root is left out."""
    tensors, facts = load(options.model, "entailment_cones.py")
    points, names = tensors["points"], facts["names"]
    node = number_of(options.query, names, "node")
    energy = energies_above(points, node)
    for i in np.argsort(energy, kind="stable")[: (energy <= facts["threshold"]).sum()]:
        if i != node and [names[i]] != facts["roots"]:
            print(f"{names[i]}\t{energy[i]:.3f}")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("hierarchy", nargs="?", default=MAMMALS)
    add_reading_flags(parser)
    parser.add_argument("--layout", help="how the table holds the hierarchy, such as levels")
    parser.add_argument("--reverse", action="store_true", help="the first column is the parent")
    parser.add_argument("--epochs", type=int, default=40)
    parser.add_argument("--query", metavar="NODE", help="whose ancestors to predict")
    run_program(parser, main, answer)
