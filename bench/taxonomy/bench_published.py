"""Published benchmarks of matching, placement and classes: bench_published.py FOLDER [PART …]

Parts: ontologies, languages, versions, expansion, intents, documents, new_classes. Tables are
tab-separated with a header.

    conference/, materials/    NAME.owl.gz, and reference.tsv.gz (left, right, source, target)
    products.tsv.gz            id, parent, and the name in each of LANGUAGES and English
    science.tsv.gz, food.tsv.gz    child, parent, split, definition
    banking77.tsv.gz           split (train5, train10, train, test), label, text
    ohsumed/, 20ng/            train/CLASS/FILE and test/CLASS/FILE

prepare_data.py writes banking77.tsv.gz. No script prepares the others, which come from these
repositories on GitHub:

    conference, materials      qzc438/ontology-llm, in data/conference and data/mse
    products                   paulvollmer/google-product-taxonomy-data: six branches of 2015-02-19
    science, food              sahilmishra0012/QuanTaxo, in data
    ohsumed, 20ng              yao8839836/text_gcn, in data/ohsumed_single_23 and data/20ng

Needs scikit-learn. Times are CPU seconds on one thread.
"""

# mypy: disable-error-code="import-untyped,import-not-found"

import argparse
import copy
import itertools
import json
import random
import re
import tempfile
import time
import warnings
from collections import Counter, defaultdict
from pathlib import Path

import numpy as np
from bench_semantic import Rows, baselines, report, table
from sklearn.feature_extraction.text import TfidfVectorizer
from sklearn.pipeline import make_pipeline
from sklearn.svm import LinearSVC

import spiraltorch as st
from spiraltorch.classify import PathClassifier
from spiraltorch.semantic import HierarchyMapping, SemanticIndex, SentenceEncoder

LANGUAGES = ("de", "fr", "es", "ja", "zh")
Pairs = set[tuple[str, str]]
Examples = tuple[list[str], list[str]]  # texts and labels


def tree_of(rows: Rows) -> st.Hierarchy:
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder) / "rows.json"
        path.write_text(json.dumps(rows))
        return st.Hierarchy.read(path).without_cycles()


def first_pairs(mapping: HierarchyMapping, tier: str | None = None) -> set[tuple[str, str]]:
    return {
        (node, found[0][0])
        for node, found in mapping.items()
        if found and (tier is None or mapping.tier(node) == tier)
    }


def pair_scores(cases: list[tuple[Pairs, Pairs]]) -> str:
    """Micro-averaged precision / recall / F1 of the found pairs against the true ones."""
    right = sum(len(pairs & truth) for pairs, truth in cases)
    found, wanted = (sum(len(case[side]) for case in cases) for side in (0, 1))
    return (
        f"{right / max(found, 1):.3f} / {right / wanted:.3f} / {2 * right / (found + wanted):.3f}"
    )


def f1(cases: list[tuple[HierarchyMapping, Pairs]], tier: str | None = None) -> str:
    return pair_scores([(first_pairs(mapping, tier), truth) for mapping, truth in cases])


def equal_names(first: st.Hierarchy, second: st.Hierarchy) -> Pairs:
    """The baseline: labels, or the ends of IRIs, that are equal but for case and punctuation."""

    def key(label: str) -> str:
        return re.sub(r"^\w+://.*[#/]|[\W_]", "", label).casefold()

    ours, theirs = (
        {key(side.label(node)): node for node in side.nodes} for side in (first, second)
    )
    return {(ours[name], theirs[name]) for name in ours.keys() & theirs.keys()}


def ontologies(folder: Path) -> None:
    for track in ("conference", "materials"):
        truth = defaultdict(set)
        for row in table(folder / track, "reference"):
            truth[row["left"], row["right"]].add((row["source"], row["target"]))
        cells = {}
        for name, encoder in (("n-grams", None), ("encoder", SentenceEncoder())):
            with warnings.catch_warnings(action="ignore"):
                index = {
                    side: SemanticIndex(folder / track / f"{side}.owl.gz", encoder)
                    for side in {side for sides in truth for side in sides}
                }
            for mode, equivalent in (("closest", False), ("equivalent", True)):
                cases = [
                    (index[a].match(index[b], equivalent=equivalent), pairs)
                    for (a, b), pairs in truth.items()
                ]
                cells[f"{name} {mode}"] = f1(cases)
            cells[f"{name} exact"] = f1(cases, "exact")
        trees = {side: one.hierarchy for side, one in index.items()}
        equal = [(equal_names(trees[a], trees[b]), pairs) for (a, b), pairs in truth.items()]
        report(track, cells | {"equal names": pair_scores(equal)})


def translation(rows: Rows, language: str) -> st.Hierarchy:
    """Sorted by name, so that the order of the nodes gives nothing away."""
    named = [{"id": row["id"], "parent": row["parent"], "name": row[language]} for row in rows]
    return tree_of(sorted(named, key=lambda row: row["name"]))


def languages(folder: Path) -> None:
    rows, encoder = table(folder, "products"), SentenceEncoder("multilingual")
    english = SemanticIndex(translation(rows, "en"), encoder)
    truth = {(row["id"], row["id"]) for row in rows}
    for language in LANGUAGES:
        index = SemanticIndex(translation(rows, language), encoder)
        accuracy = len(first_pairs(index.match(english)) & truth) / len(truth)
        equivalent = f1([(index.match(english, equivalent=True), truth)])
        cosine = baselines(encoder, *([row[key] for row in rows] for key in (language, "en")))
        plain = np.mean(cosine["cosine"].argmax(axis=1) == np.arange(len(rows)))
        cells = {"closest": f"{accuracy:.3f}", "equivalent": equivalent, "cosine": f"{plain:.3f}"}
        report(language, cells)


def reworded(name: str, parent: str, draw: random.Random) -> str:
    """The name with a typo, another number, its parent's first word, or in another order."""
    typo, words = draw.randrange(len(name)), name.split()
    return draw.choice(
        [
            name[:typo] + name[typo + 1 :],
            name.removesuffix("s") if name.endswith("s") else name + "s",
            f"{parent.split()[0]} {name}",
            " and ".join(reversed(name.split(" & ")))
            if "&" in words
            else " for ".join(words[::-1]),
        ]
    )


def replaced_leaves(rows: Rows, draw: random.Random) -> list[tuple[str, str]]:
    """Two leaves below each parent of three or more: the most alike, or any."""
    inner, leaves = {row["parent"] for row in rows}, defaultdict(list)
    for row in rows:
        if row["id"] not in inner:
            leaves[row["parent"]].append(row["id"])
    trigrams = {
        row["id"]: {row["en"].lower()[i : i + 3] for i in range(len(row["en"]))} for row in rows
    }

    def likeness(pair: tuple[str, str]) -> float:
        a, b = trigrams[pair[0]], trigrams[pair[1]]
        return len(a & b) / len(a | b)

    groups = [list(itertools.combinations(ids, 2)) for ids in leaves.values() if len(ids) >= 3]
    return [max(g, key=likeness) if draw.random() < 0.5 else draw.choice(g) for g in groups]


def versions(folder: Path) -> None:
    """Two English versions, each without other leaves. A fifth of the names are reworded."""
    rows, encoder = table(folder, "products"), SentenceEncoder()
    names = {row["id"]: row["en"] for row in rows}
    cases = []
    for seed in (1, 2, 3):
        draw = random.Random(seed)
        old, new = map(set, zip(*replaced_leaves(rows, draw), strict=True))
        ours = [row for row in rows if row["id"] not in new]
        theirs = [dict(row) for row in rows if row["id"] not in old]
        for row in theirs:
            if row["parent"] and draw.random() < 0.2:
                row["en"] = reworded(row["en"], names[row["parent"]], draw)
        index = SemanticIndex(translation(ours, "en"), encoder)
        truth = {(node, node) for node in names.keys() - old - new}
        cases.append((index.match(translation(theirs, "en"), equivalent=True), truth, old, new))
    for tier in (None, "exact"):
        false = sum(
            a in old or b in new
            for found, _, old, new in cases
            for a, b in first_pairs(found, tier)
        )
        share = false / sum(len(old) for _, _, old, _ in cases)
        scores = f1([case[:2] for case in cases], tier)
        report(f"versions, {tier or 'both tiers'}", {"pairs": scores, "replaced": f"{share:.3f}"})


def taxonomy(rows: Rows) -> st.Hierarchy:
    return tree_of([{key: row[key] for key in ("child", "parent", "definition")} for row in rows])


def expansion(folder: Path) -> None:
    encoder = SentenceEncoder()
    for name, draws in (("science", 10), ("food", 4)):
        rows = table(folder, name)
        train, test = ([row for row in rows if row["split"] == s] for s in ("train", "test"))
        names, definitions = ([row[key] for row in test] for key in ("child", "definition"))
        index = SemanticIndex(taxonomy(train), encoder)
        joined = [f"{row['child']}: {row['definition']}" for row in test]
        cells = {}
        for key, found in {
            "names": index.suggest_parents(names),
            "definitions": index.suggest_parents(names, definitions=definitions),
            "'name: definition'": index.suggest_parents(joined),
        }.items():
            right = [f[0][0] == row["parent"] for f, row in zip(found, test, strict=True)]
            cells[key] = f"{np.mean(right):.3f}"
        inner = sorted({row["parent"] for row in train})
        for key, similar in baselines(encoder, names, inner).items():
            closest = zip(similar.argmax(axis=1), test, strict=True)
            cells[key] = f"{np.mean([inner[i] == row['parent'] for i, row in closest]):.3f}"
        whole = SemanticIndex(taxonomy(rows), encoder)
        for key, defined in (("redrawn, names", False), ("redrawn, definitions", True)):
            scores = [
                whole.evaluate_suggestions(seed, definitions=defined) for seed in range(draws)
            ]
            cells[key] = f"{np.mean([score['top1'] for score in scores]):.3f}"
        report(name, cells)


def compare(title: str, train: Examples, test: Examples) -> None:
    ours, svm = PathClassifier(), make_pipeline(TfidfVectorizer(sublinear_tf=True), LinearSVC())
    majority = Counter(train[1]).most_common(1)[0][0]
    cells = {"majority class": f"{test[1].count(majority) / len(test[1]):.3f}"}
    for name, model in (("n-grams", ours), ("linear SVM", svm)):
        start = time.process_time()
        model.fit(*train)
        seconds = time.process_time() - start
        accuracy = ours.evaluate(*test).accuracy if model is ours else svm.score(*test)
        cells[name] = f"{accuracy:.3f} in {seconds:.1f} s"
    report(title, cells)


def intents(folder: Path) -> None:
    splits: dict[str, Examples] = defaultdict(lambda: ([], []))
    for row in table(folder, "banking77"):
        splits[row["split"]][0].append(row["text"])
        splits[row["split"]][1].append(row["label"])
    for split in ("train5", "train10", "train"):
        compare(f"Banking77 {split}", splits[split], splits["test"])


def read(path: Path, classes: str = "*", most: int | None = None) -> Examples:
    files = [file for own in sorted(path.glob(classes)) for file in sorted(own.iterdir())[:most]]
    return [file.read_text("latin1") for file in files], [file.parent.name for file in files]


def joined(parts: list[Examples]) -> Examples:
    texts = [text for part in parts for text in part[0]]
    return texts, [name for part in parts for name in part[1]]


def new_classes(folder: Path) -> None:
    """Adds one class to a model with 100 documents of each other class, except two."""
    for name in ("ohsumed", "20ng"):
        train, test = folder / name / "train", folder / name / "test"
        examples = {own.name: read(train, own.name, 100) for own in sorted(train.iterdir())}
        late = random.Random(2).sample([c for c in examples if len(examples[c][0]) == 100], 3)
        known = [c for c in examples if c not in late]
        model = PathClassifier()
        model.fit(*joined([examples[c] for c in known]))
        for new, size in itertools.product(late, (20, 100)):
            parts = [read(test, c, 50) for c in (*known, new)]
            tests = joined(parts)
            updated = copy.copy(model)
            updated.fit(examples[new][0][:size], [new] * size, update=True)
            cells = {
                "before": model.evaluate(*tests),
                "update": updated.evaluate(*tests),
                "recall": updated.evaluate(*parts[-1]),
            }
            report(f"{name} + {size} of {new}", {k: f"{r.accuracy:.3f}" for k, r in cells.items()})


def documents(folder: Path) -> None:
    for name in ("ohsumed", "20ng"):
        compare(name, read(folder / name / "train"), read(folder / name / "test"))


def main() -> None:
    parts = {
        part.__name__: part
        for part in (ontologies, languages, versions, expansion, intents, documents, new_classes)
    }
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("folder", type=Path)
    parser.add_argument("parts", nargs="*", default=list(parts))
    options = parser.parse_args()
    st.set_num_threads(1)
    for name in options.parts:
        parts[name](options.folder)


if __name__ == "__main__":
    main()
