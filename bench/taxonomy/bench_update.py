"""A classifier's update beside a new training.

    python bench/taxonomy/bench_update.py PART [TABLE ...]

`mixed` updates with texts of many classes, and prints accuracies as means over the seeds.
`one-class` updates each kind of model with 20 and with 100 texts of a single new class, and prints
each case. Its score is the accuracy, or micro-F1 for the sigmoids.

A table is a TSV file, possibly compressed, whose last two columns are a label and a text. Several
labels are separated by ";". WordNet's nouns are always measured. `mixed` adds the products of the
examples and generated job titles, and `one-class` the descriptions of Debian's packages.
"""

import argparse
import collections
import copy
import csv
import gzip
import pathlib
import random
import re
import statistics
import subprocess
import time
import warnings
from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

import classify_sets

import spiraltorch as st

Path = tuple[str, ...]
Rows = list[tuple[str, tuple[Path, ...]]]  # each text with its labels
ROOT = pathlib.Path(__file__).parents[2]
MOST_TEXTS = 12_000
SPLIT = ((0, 30), (30, 42), (42, 100))  # percent: the test, further texts, the first training
BATCH_SIZES = (20, 100)


class Kind(NamedTuple):
    """A kind of model, and the most classes, first texts and test texts that it gets."""

    options: dict[str, Any]
    classes: int = 60
    first: int = 3000
    tests: int = 2000


KINDS = {
    "flat": Kind({"head": "flat"}),
    "tree": Kind({"head": "tree"}),
    "sigmoids": Kind({"multilabel": True}),
    "encoder": Kind({"encoder": True}, classes=20, first=500, tests=500),
}


class Scores(NamedTuple):
    """The overall score, and the precision and recall of the new class."""

    score: float
    precision: float
    recall: float


def titles() -> Rows:
    """Three words each. The 400 classes share their words, as job titles do."""
    rng = random.Random(0)
    words = ["".join(rng.choices("abcdefghiklmnoprstu", k=7)) for _ in range(300)]
    own = [rng.sample(words, 6) for _ in range(400)]
    odds = [1 / (1 + i) for i in range(6)]
    labels = rng.choices(range(400), [1 / (20 + i) for i in range(400)], k=MOST_TEXTS)
    return [
        (" ".join([*rng.choices(own[i], odds, k=2), rng.choice(words)]), ((f"c{i}",),))
        for i in labels
    ]


def products() -> Rows:
    with open(ROOT / "examples" / "products.csv", encoding="utf-8", newline="") as file:
        return [(row[0], (tuple(row[1:]),)) for row in list(csv.reader(file))[1:]]


def packages(field: str, label: str) -> Rows:
    """The descriptions in APT's lists, labelled by the matches of a pattern in another field."""
    listing = subprocess.run(["apt-cache", "dumpavail"], capture_output=True, text=True, check=True)
    rows = {}
    for entry in listing.stdout.replace("\n ", " ").split("\n\n"):
        fields = dict(line.partition(": ")[::2] for line in entry.splitlines())
        if labels := re.findall(label, fields.get(field, "")):
            rows[fields["Description"]] = tuple((name,) for name in labels)
    return list(rows.items())


def table_rows(table: pathlib.Path) -> Rows:
    with (gzip.open if table.suffix == ".gz" else open)(table, "rt", encoding="utf-8") as file:
        cells = [line.rstrip("\n").split("\t") for line in file][1:]
    return list(dict.fromkeys((c[-1], tuple((name,) for name in c[-2].split(";"))) for c in cells))


def data_sets(given: argparse.Namespace) -> Iterator[tuple[str, Rows]]:
    if given.part == "mixed":
        yield "titles", titles()
        yield "products", products()
    else:
        yield "sections", packages("Section", r".+")
        yield "tags", packages("Tag", r"(?:use|works-with|field)::[\w-]+")
    yield "nouns", [(text, (path,)) for text, path in classify_sets.nouns(given.wordnet) if path]
    for table in given.tables:
        yield table.name.split(".")[0], table_rows(table)


def fit(model: st.PathClassifier, rows: Rows, update: bool = False) -> st.PathClassifier:
    """Returns a trained copy of the model."""
    model = copy.copy(model)
    is_multilabel = model.options.get("multilabel")
    labels: list[Any] = [paths if is_multilabel else paths[0] for _, paths in rows]
    model.fit([text for text, _ in rows], labels, update=update)
    return model


def predicted(model: st.PathClassifier, rows: Rows) -> list[set[Path]]:
    texts = [text for text, _ in rows]
    if model.options.get("multilabel"):
        return [{answer.path for answer in answers} for answers in model.predict_labels(texts)]
    return [{path} for path in model.predict_many(texts).paths]


def micro_f1(found: Sequence[set[Path]], rows: Rows) -> float:
    """With one label for each text, this is the accuracy."""
    pairs = [(some, set(true)) for some, (_, true) in zip(found, rows, strict=True)]
    return 2 * sum(len(a & b) for a, b in pairs) / sum(len(a) + len(b) for a, b in pairs)


def accuracy(model: st.PathClassifier, rows: Rows) -> float:
    return micro_f1(predicted(model, rows), rows)


def measure_mixed(rows: Rows, head: str, seed: int) -> dict[str, float]:
    # A tenth of the classes is new in the last update. The others get 1,200 more texts.
    rng = random.Random(seed)
    rows = rng.sample(rows, min(len(rows), MOST_TEXTS))
    test, more, first = (rows[len(rows) * a // 100 : len(rows) * b // 100] for a, b in SPLIT)
    classes = sorted({labels for _, labels in first})
    late = set(rng.sample(classes, len(classes) // 10))
    known = set(classes) - late
    old, new = ([row for row in first if row[1] in some] for some in (known, late))
    more = [row for row in more if row[1] in known][:1200]
    old_test, new_test = ([row for row in test if row[1] in some] for some in (known, late))

    untrained = st.PathClassifier(head=head)
    model, retrained = fit(untrained, old), fit(untrained, old + more + new)
    grown, stepwise = fit(model, more + new, update=True), model
    for part in range(12):
        stepwise = fit(stepwise, more[part::12], update=True)
    return {
        "before": accuracy(model, old_test),
        "1 update": accuracy(fit(model, more, update=True), old_test),
        "12 updates": accuracy(stepwise, old_test),
        "retrained": accuracy(fit(untrained, old + more), old_test),
        "with new classes: old": accuracy(grown, old_test),
        "new": accuracy(grown, new_test),
        "retrained: old": accuracy(retrained, old_test),
        "retrained: new": accuracy(retrained, new_test),
    }


def mixed(given: argparse.Namespace) -> None:
    for name, rows in data_sets(given):
        runs = [measure_mixed(rows, given.head, seed) for seed in range(given.seeds)]
        cells = [f"{key} {statistics.fmean(run[key] for run in runs):.3f}" for key in runs[0]]
        print(f"{name}: {' | '.join(cells)}", flush=True)


def label_counts(rows: Rows) -> collections.Counter[Path]:
    return collections.Counter(label for _, labels in rows for label in labels)


def scores(model: st.PathClassifier, rows: Rows, new: Path) -> Scores:
    found = predicted(model, rows)
    hits = [new in true for some, (_, true) in zip(found, rows, strict=True) if new in some]
    precision = sum(hits) / max(len(hits), 1)
    return Scores(micro_f1(found, rows), precision, sum(hits) / max(label_counts(rows)[new], 1))


def one_class_cases(name: str, rows: Rows, kind: Kind, count: int) -> Iterator[list[Scores]]:
    """Yields the scores of the update and of the new training, for `count` new classes."""

    # Keep the most frequent classes, and draw the new ones among those with enough texts.
    rng = random.Random(0)
    kept = {label for label, _ in label_counts(rows).most_common(kind.classes)}
    rows = [row for row in rng.sample(rows, len(rows)) if kept.issuperset(row[1])]
    tests = min(kind.tests, len(rows) // 5)
    test, rest = rows[:tests], rows[tests:]
    frequent = sorted(label for label, n in label_counts(rest).items() if n >= max(BATCH_SIZES))
    late = set(rng.sample(frequent, count))
    old = [row for row in rest if late.isdisjoint(row[1])][: kind.first]
    untrained = st.PathClassifier(**kind.options)
    model = fit(untrained, old)

    for new in sorted(late):
        # The texts of the other late classes take no part. The baseline learns nothing.
        others = late - {new}
        own_test = [row for row in test if others.isdisjoint(row[1])]
        texts = [row for row in rest if new in row[1] and others.isdisjoint(row[1])]
        constant = micro_f1([{label_counts(old).most_common(1)[0][0]}] * len(own_test), own_test)
        before = accuracy(model, own_test)
        for batch in (texts[:size] for size in BATCH_SIZES):
            start = time.process_time()
            updated = fit(model, batch, update=True)
            seconds = time.process_time() - start
            pair = [scores(one, own_test, new) for one in (updated, fit(untrained, old + batch))]
            cells = [
                f"{field} {a:.3f} / {b:.3f}"
                for field, a, b in zip(Scores._fields, *pair, strict=True)
            ]
            print(
                f"{name}, {len(batch)} texts of {new[-1]}: most frequent label {constant:.3f}",
                f"before {before:.3f} | {' | '.join(cells)} | {seconds:.2f} s",
                sep=" | ",
                flush=True,
            )
            yield pair


def one_class(given: argparse.Namespace) -> None:
    print("Pairs are update / new training.")
    sets = dict(data_sets(given))
    for title in given.kinds:
        cases: list[list[Scores]] = []
        for name, rows in sets.items():
            if any(len(labels) > 1 for _, labels in rows) == (title == "sigmoids"):
                cases += one_class_cases(f"{title}, {name}", rows, KINDS[title], given.classes)
        close = sum(update.score >= new.score - 0.03 for update, new in cases)
        precise = sum(update.precision >= new.precision - 0.2 for update, new in cases)
        means = [
            f"{field} "
            + " / ".join(f"{statistics.fmean(case[i][k] for case in cases):.3f}" for i in (0, 1))
            for k, field in enumerate(Scores._fields)
        ]
        print(
            f"{title}, {len(cases)} cases: score at most 0.03 lower in {close}",
            f"precision at most 0.2 lower in {precise} | mean {' | '.join(means)}",
            sep=" | ",
        )


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("part", choices=["mixed", "one-class"])
    parser.add_argument("tables", nargs="*", type=pathlib.Path)
    parser.add_argument("--wordnet", type=pathlib.Path, default=pathlib.Path("/usr/share/wordnet"))
    parser.add_argument("--head", default="flat", choices=["flat", "tree"], help="of mixed")
    parser.add_argument("--seeds", type=int, default=3, help="of mixed")
    parser.add_argument("--kinds", nargs="+", default=KINDS, choices=KINDS, help="of one-class")
    parser.add_argument("--classes", type=int, default=3, help="the new classes of one-class")
    given = parser.parse_args()
    warnings.simplefilter("ignore")
    st.set_num_threads(1)
    (mixed if given.part == "mixed" else one_class)(given)


if __name__ == "__main__":
    main()
