"""A column of animals as points of their hierarchy, or as a category each: where it helps.

WordNet's mammals are embedded in the Poincaré ball. Two made-up tables hold 240 species of them:
"eats" follows the tree (what is below carnivore.n.01 eats meat, below ungulate.n.01 plants, others
both), "name" does not: each species has one of three names by chance. One row in twenty is wrong.
Accuracy on held-out rows, with the column as points (points={"animal": embedding}) and as
indicators; in the last line all rows of a fifth of the species are held out, with five rows each.
Measured:

                                      eats                  name
                       points  indicators   points  indicators
     2 rows each          0.969      0.385      0.396      0.365
     5 rows each          0.967      0.863      0.463      0.875
    20 rows each          0.967      0.967      0.678      0.971
    new species           0.983      0.408      0.346      0.454

Points win where rows are few or species new, and lose where the answer has nothing to do with the
tree.

    python examples/breeds.py [ROWS …]
"""

import random
import statistics
import sys
from collections.abc import Sequence
from typing import Any

import spiraltorch as st
from spiraltorch.embed import HierarchyEmbedding
from spiraltorch.hierarchy import Hierarchy

DIETS = {"carnivore.n.01": "meat", "ungulate.n.01": "plants"}
TARGETS = ("eats", "name")
Species = dict[str, dict[str, str]]
Table = dict[str, list[Any]]


def species_of(tree: Hierarchy) -> Species:
    """Some leaves with their answers; of more than 256 indicators are not made."""
    below = {root: set(tree.subtree(root).nodes) for root in DIETS}
    draw = random.Random(1)
    return {
        leaf: {
            "eats": next((DIETS[root] for root in DIETS if leaf in below[root]), "both"),
            "name": draw.choice(["Ada", "Bo", "Cy"]),
        }
        for leaf in draw.sample(tree.leaves(), 240)
    }


def table_of(species: Species, rows_each: int, target: str) -> Table:
    draw = random.Random(rows_each)
    rows = [name for name in species for _ in range(rows_each)]
    draw.shuffle(rows)
    answers = sorted({answers[target] for answers in species.values()})
    said = [
        draw.choice(answers) if draw.random() < 0.05 else species[name][target] for name in rows
    ]
    return {"animal": rows, "kilos": [draw.lognormvariate(2, 1) for _ in rows], target: said}


def accuracy(
    table: Table,
    target: str,
    embedding: HierarchyEmbedding | None,
    test_rows: Sequence[int] | None = None,
) -> float:
    choices: Any = (
        {"points": {"animal": embedding}} if embedding else {"kinds": {"animal": "category"}}
    )
    fit = st.fit_table(table, target, test_rows=test_rows, **choices)
    return float(fit.report.metrics["accuracy"])


def by_relatives(tree: Hierarchy, table: Table, target: str, test_rows: Sequence[int]) -> float:
    """A baseline without a model: the most frequent answer below the lowest ancestor that has
    training rows."""
    answers: dict[str, list[str]] = {}
    for row in sorted(set(range(len(table[target]))) - set(test_rows)):
        for ancestor in tree.ancestors(table["animal"][row]):
            answers.setdefault(ancestor, []).append(table[target][row])

    def predict(name: str) -> str:
        return statistics.mode(next(answers[a] for a in tree.ancestors(name) if a in answers))

    return statistics.fmean(predict(table["animal"][i]) == table[target][i] for i in test_rows)


def main() -> None:
    tree = Hierarchy.wordnet_mammals()
    embedding = HierarchyEmbedding(dim=10, objective="focused")
    embedding.fit(tree)
    species = species_of(tree)
    print(f"{len(species)} species   " + "".join(f"{target:>22}" for target in TARGETS))
    print("                " + "   points  indicators" * len(TARGETS))
    for rows_each in [int(n) for n in sys.argv[1:]] or (2, 5, 20):
        found = []
        for target in TARGETS:
            table = table_of(species, rows_each, target)
            found += [accuracy(table, target, embedding), accuracy(table, target, None)]
        print(f"{rows_each:2} rows each    " + "".join(f"{x:11.3f}" for x in found))
    new = set(random.Random(2).sample(list(species), len(species) // 5))
    found, baselines = [], []
    for target in TARGETS:
        table = table_of(species, 5, target)
        test = [i for i, name in enumerate(table["animal"]) if name in new]
        found += [accuracy(table, target, embedding, test), accuracy(table, target, None, test)]
        baselines.append(by_relatives(tree, table, target, test))
    print("new species     " + "".join(f"{x:11.3f}" for x in found))
    print("by their relatives, without a model:", *(f"{x:.3f}" for x in baselines))


if __name__ == "__main__":
    main()
