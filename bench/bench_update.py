"""A classifier's update beside a new training: python bench/bench_update.py [TABLE ...]

A table is a TSV file, possibly compressed, whose last two columns are a label and a text. The
products of the examples, WordNet's nouns and generated job titles are always measured. Cells are
accuracies on held-out texts, as means over the seeds.
"""

import argparse
import copy
import csv
import gzip
import pathlib
import random
import statistics
import warnings
from collections.abc import Iterator

import classify_sets

import spiraltorch as st

Rows = list[tuple[str, tuple[str, ...]]]
ROOT = pathlib.Path(__file__).parent.parent
MOST_TEXTS = 12_000
SPLIT = ((0, 30), (30, 42), (42, 100))  # percent: the test, further texts, the first training


def titles() -> Rows:
    """Three words each. The 400 classes share their words, as job titles do."""
    rng = random.Random(0)
    words = ["".join(rng.choices("abcdefghiklmnoprstu", k=7)) for _ in range(300)]
    own = [rng.sample(words, 6) for _ in range(400)]
    odds = [1 / (1 + i) for i in range(6)]
    labels = rng.choices(range(400), [1 / (20 + i) for i in range(400)], k=MOST_TEXTS)
    return [
        (" ".join([*rng.choices(own[i], odds, k=2), rng.choice(words)]), (f"c{i}",)) for i in labels
    ]


def data_sets(tables: list[pathlib.Path], wordnet: pathlib.Path) -> Iterator[tuple[str, Rows]]:
    yield "titles", titles()
    with open(ROOT / "examples" / "products.csv", encoding="utf-8", newline="") as file:
        yield "products", [(row[0], tuple(row[1:])) for row in list(csv.reader(file))[1:]]
    yield "nouns", [(text, path) for text, path in classify_sets.nouns(wordnet) if path]
    for table in tables:
        with (gzip.open if table.suffix == ".gz" else open)(table, "rt", encoding="utf-8") as file:
            cells = [line.rstrip("\n").split("\t") for line in file][1:]
        yield table.name.split(".")[0], list(dict.fromkeys((c[-1], (c[-2],)) for c in cells))


def trained(rows: Rows, head: str) -> st.PathClassifier:
    model = st.PathClassifier(head=head)
    model.fit([text for text, _ in rows], [path for _, path in rows])
    return model


def updated(model: st.PathClassifier, rows: Rows, parts: int = 1) -> st.PathClassifier:
    model = copy.copy(model)
    for part in (rows[i::parts] for i in range(parts)):
        model.fit([text for text, _ in part], [path for _, path in part], update=True)
    return model


def accuracy(model: st.PathClassifier, rows: Rows) -> float:
    paths = model.predict_many([text for text, _ in rows]).paths
    return statistics.fmean(found == path for found, (_, path) in zip(paths, rows, strict=True))


def measure(rows: Rows, head: str, seed: int) -> dict[str, float]:
    # A tenth of the classes is new in the last update. The others get 1,200 more texts.
    rng = random.Random(seed)
    rows = rng.sample(rows, min(len(rows), MOST_TEXTS))
    test, more, first = (rows[len(rows) * a // 100 : len(rows) * b // 100] for a, b in SPLIT)
    classes = sorted({path for _, path in first})
    late = set(rng.sample(classes, len(classes) // 10))
    known = set(classes) - late
    old, new = ([row for row in first if row[1] in some] for some in (known, late))
    more = [row for row in more if row[1] in known][:1200]
    old_test, new_test = ([row for row in test if row[1] in some] for some in (known, late))

    model, retrained = trained(old, head), trained(old + more + new, head)
    grown = updated(model, more + new)
    return {
        "before": accuracy(model, old_test),
        "1 update": accuracy(updated(model, more), old_test),
        "12 updates": accuracy(updated(model, more, 12), old_test),
        "retrained": accuracy(trained(old + more, head), old_test),
        "with new classes: old": accuracy(grown, old_test),
        "new": accuracy(grown, new_test),
        "retrained: old": accuracy(retrained, old_test),
        "retrained: new": accuracy(retrained, new_test),
    }


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("tables", nargs="*", type=pathlib.Path)
    parser.add_argument("--wordnet", type=pathlib.Path, default=pathlib.Path("/usr/share/wordnet"))
    parser.add_argument("--head", default="flat", choices=["flat", "tree"])
    parser.add_argument("--seeds", type=int, default=3)
    given = parser.parse_args()
    warnings.simplefilter("ignore")
    st.set_num_threads(1)
    for name, rows in data_sets(given.tables, given.wordnet):
        runs = [measure(rows, given.head, seed) for seed in range(given.seeds)]
        cells = [f"{key} {statistics.fmean(run[key] for run in runs):.3f}" for key in runs[0]]
        print(f"{name}: {' | '.join(cells)}", flush=True)


if __name__ == "__main__":
    main()
