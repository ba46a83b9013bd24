"""The text classifier with few examples, several labels, and beside HiClass.

    bench_few_shot.py shots clinc150.tsv.gz       prepare_data.py writes this file
    bench_few_shot.py products
    bench_few_shot.py multilabel FOLDER           GoEmotions' {train,test}.tsv, Debian's Packages,
                                                  and the folder nlupp of NLU++
    bench_few_shot.py hiclass clinc150.tsv.gz

Needs scikit-learn, and fasttext-wheel and hiclass for their parts.
Times are CPU seconds on one thread.
"""

# mypy: disable-error-code="import-untyped,import-not-found"

import argparse
import csv
import gzip
import itertools
import json
import random
import re
import tempfile
import time
from collections import Counter, defaultdict
from pathlib import Path

import numpy as np
from sklearn.feature_extraction.text import TfidfVectorizer
from sklearn.linear_model import LogisticRegression
from sklearn.metrics import f1_score
from sklearn.multiclass import OneVsRestClassifier
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import MultiLabelBinarizer
from sklearn.svm import LinearSVC

import spiraltorch as st
from spiraltorch.classify import PathClassifier
from spiraltorch.semantic import SentenceEncoder
from spiraltorch.sklearn import HierarchicalClassifier, hierarchical_f1

Examples = list[tuple[str, tuple[str, ...]]]  # texts with a path, or with several labels
ROOT = Path(__file__).resolve().parents[2]


def clinc(path: str) -> tuple[Examples, Examples]:
    with gzip.open(path, "rt", encoding="utf-8") as file:
        rows = list(csv.DictReader(file, delimiter="\t", quoting=csv.QUOTE_NONE))
    train, test = (
        [(r["text"], (r["domain"], r["intent"])) for r in rows if r["split"] == split]
        for split in ("train", "test")
    )
    return list(train), list(test)


def product_names() -> tuple[Examples, Examples]:
    with open(ROOT / "examples" / "products.csv", encoding="utf-8") as file:
        rows: Examples = [(row[0], tuple(row[1:])) for row in list(csv.reader(file))[1:]]
    random.Random(0).shuffle(rows)
    return rows[len(rows) // 4 :], rows[: len(rows) // 4]


def nearest_paths(train: Examples, test: Examples) -> list[tuple[str, ...]]:
    """The baseline: the path of the most similar training text, by TF-IDF of characters."""
    vectorizer = TfidfVectorizer(sublinear_tf=True, analyzer="char_wb", ngram_range=(3, 5))
    known = vectorizer.fit_transform([text for text, _ in train])
    similarities = (vectorizer.transform([text for text, _ in test]) @ known.T).toarray()
    return [train[i][1] for i in similarities.argmax(axis=1)]


def nearest_accuracy(examples: Examples, paths: list[tuple[str, ...]], test: Examples) -> float:
    """The names of the classes count as further examples."""
    names = [(path[-1].replace("_", " "), path) for path in paths]
    found = nearest_paths(examples + names, test)
    return float(np.mean([a == b for a, (_, b) in zip(found, test, strict=True)]))


def frequent_labels(train: Examples, test: Examples) -> str:
    """The baseline for several labels: the most frequent ones. F1 is that of their best number."""
    counts = Counter(label for _, labels in train for label in labels)
    truth = Counter(label for _, labels in test for label in labels)
    found = np.cumsum([truth[label] for label, _ in counts.most_common()])
    f1 = 2 * found / (np.arange(1, len(found) + 1) * len(test) + truth.total())
    precision = found[0] / sum(bool(labels) for _, labels in test)
    return f"P@1 {precision:.3f}, R@5 {found[4] / truth.total():.3f}, micro-F1 {f1.max():.3f}"


def linear_svm(train: Examples, test: Examples) -> str:
    """A default linear SVM for each label, on TF-IDF of words."""
    start = time.process_time()
    binarizer = MultiLabelBinarizer().fit(labels for _, labels in train + test)
    known, truth = (binarizer.transform(labels for _, labels in side) for side in (train, test))
    model = make_pipeline(TfidfVectorizer(), OneVsRestClassifier(LinearSVC(random_state=0)))
    model.fit([text for text, _ in train], known)
    seconds, texts = time.process_time() - start, [text for text, _ in test]

    ranks = np.argsort(-model.decision_function(texts), axis=1)
    hits = np.take_along_axis(truth, ranks[:, :5], axis=1)
    precision, recall = hits[:, 0].sum() / truth.any(axis=1).sum(), hits.sum() / truth.sum()
    f1 = f1_score(truth, model.predict(texts), average="micro")
    return f"P@1 {precision:.3f}, R@5 {recall:.3f}, micro-F1 {f1:.3f}, {seconds:.1f} s"


def few_shot(train: Examples, test: Examples, foreign: list[str]) -> None:
    """The unbalanced texts follow Zipf's law over the classes, and a quarter are `foreign` ones."""
    by_class, generator = defaultdict(list), random.Random(0)
    for text, path in generator.sample(train, len(train)):
        by_class[path].append((text, path))
    paths = sorted({path for _, path in train + test})
    edges = {(" > ".join(p[: i + 1]), " > ".join(p[:i])) for p in paths for i in range(1, len(p))}
    hierarchy = st.Hierarchy.from_edges(sorted(edges))
    unbalanced = [
        text
        for rank, own in enumerate(by_class.values(), 1)
        for text, _ in own[: max(1, round(len(own) * min(1, 10 / rank)))]
    ]
    unbalanced += generator.sample(foreign, len(unbalanced) // 3)
    draws = [
        [one for own in by_class.values() for one in generator.sample(own, min(5, len(own)))]
        for _ in range(5)
    ]
    settings: dict[str, tuple[list[Examples], list[str] | None]] = {
        "0 examples a class": ([[]], None),
        "5, mean of five draws": (draws, None),
        "all": ([train], None),
        "0, unlabelled texts": ([[]], [text for text, _ in train]),
        "0, unbalanced unlabelled texts": ([[]], unbalanced),
    }
    encoder = SentenceEncoder()
    for name, (samples, unlabelled) in settings.items():
        scores = defaultdict(list)
        for model, examples in itertools.product(
            [encoder] if unlabelled else [None, encoder], samples
        ):
            classifier = PathClassifier(encoder=model, hold=None if model else 0)
            texts, labels = [text for text, _ in examples], [path for _, path in examples]
            classifier.fit(texts, labels, hierarchy=hierarchy, unlabelled=unlabelled)
            report = classifier.evaluate([t for t, _ in test], [p for _, p in test], suspects=0)
            scores["encoder" if model else "n-grams"].append(report.accuracy or 0.0)
        if not unlabelled:
            scores["nearest text"] = [nearest_accuracy(one, paths, test) for one in samples]
        cells = (f"{key} {np.mean(values):.3f}" for key, values in scores.items())
        print(f"{name}: {', '.join(cells)}", flush=True)


def shots(path: str) -> None:
    few_shot(*clinc(path), [text for text, _ in product_names()[0]])


def products() -> None:
    names = [
        node.split(".")[0] for node in st.Hierarchy.read(ROOT / "data/wordnet_mammals.tsv").nodes
    ]
    few_shot(*product_names(), names)


def emotions(path: Path) -> Examples:
    rows = (line.split("\t") for line in path.read_text(encoding="utf-8").splitlines())
    return [(text, tuple(labels.split(","))) for text, labels, _ in rows]


def debtags(path: Path) -> tuple[Examples, Examples]:
    """A package's name and summary, and its tags. Packages of one source are on one side."""
    sides: tuple[Examples, Examples] = ([], [])
    for stanza in path.read_text(encoding="utf-8").replace("\n ", " ").split("\n\n"):
        fields = dict(re.findall(r"^([\w-]+): (.*)$", stanza, flags=re.MULTILINE))
        if "Tag" in fields:
            source = fields.get("Source", fields["Package"]).split()[0]
            text = f"{fields['Package']} {fields['Description']}"
            tags = tuple(tag.strip() for tag in fields["Tag"].split(","))
            sides[random.Random(source).random() < 0.2].append((text, tags))
    return sides


def intents(folder: Path) -> tuple[Examples, Examples]:
    """One domain of NLU++. The last four of its 20 folds are the test texts."""
    sides: tuple[Examples, Examples] = ([], [])
    for fold in range(20):
        for row in json.loads((folder / f"fold{fold}.json").read_text(encoding="utf-8")):
            sides[fold >= 16].append((row["text"], tuple(row.get("intents", ()))))
    return sides


def multilabel(folder: str) -> None:
    """Beside a linear SVM, and fastText's one-vs-all in three settings, first its tutorial's."""
    import fasttext

    sets = {
        "GoEmotions": (emotions(Path(folder, "train.tsv")), emotions(Path(folder, "test.tsv"))),
        "Debian tags": debtags(Path(folder, "Packages")),
        "NLU++, banking": intents(Path(folder, "nlupp/data/banking")),
        "NLU++, hotels": intents(Path(folder, "nlupp/data/hotels")),
    }
    for name, sides in sets.items():
        with tempfile.TemporaryDirectory() as temporary:
            train, test = (str(Path(temporary, side)) for side in ("train.txt", "test.txt"))
            for file, examples in zip((train, test), sides, strict=True):
                # The format is recognised by its first line, so texts without labels come last.
                lines = (
                    "".join(f"__label__{label} " for label in labels)
                    + " ".join(re.findall(r"\w+|[^\w\s]", text.lower()))
                    for text, labels in sorted(examples, key=lambda one: not one[1])
                )
                Path(file).write_text("\n".join(lines) + "\n", encoding="utf-8")
            print(f"{name}: {len(sides[0])} training and {len(sides[1])} test texts")
            print(f"  the most frequent labels: {frequent_labels(*sides)}")
            print(f"  linear SVM: {linear_svm(*sides)}")
            for epochs, rate in ((25, 0.5), (5, 0.5), (10, 0.1)):
                start = time.process_time()
                model = fasttext.train_supervised(
                    train, lr=rate, epoch=epochs, wordNgrams=2, bucket=200_000, dim=50, loss="ova",
                    thread=1, verbose=0,
                )  # fmt: skip
                seconds = time.process_time() - start
                scores = f"P@1 {model.test(test, 1)[1]:.3f}, R@5 {model.test(test, 5)[2]:.3f}"
                print(f"  fastText, {epochs} epochs at {rate}: {scores}, {seconds:.1f} s")
            start, ours = time.process_time(), PathClassifier(multilabel=True)
            ours.fit_file(train)
            seconds, report = time.process_time() - start, ours.evaluate_file(test)
            scores = f"P@1 {report.precision_at[0]:.3f}, R@5 {report.recall_at[4]:.3f}"
            print(f"  ours: {scores}, micro-F1 {report.f1:.3f}, {seconds:.1f} s", flush=True)


def hiclass(path: str) -> None:
    """Fitting and predicting. HiClass has one logistic regression for each parent."""
    from hiclass import LocalClassifierPerParentNode
    from hiclass.metrics import f1

    for name, sides in {"CLINC150": clinc(path), "products": product_names()}.items():
        (x, y), (test, truth) = (([t for t, _ in s], np.array([p for _, p in s])) for s in sides)
        baseline = hierarchical_f1(truth, np.array(nearest_paths(*sides)))
        print(f"{name}, nearest text: hierarchical F1 {baseline:.3f}")
        vectorizers = {
            "words": TfidfVectorizer(sublinear_tf=True, ngram_range=(1, 2)),
            "characters": TfidfVectorizer(
                sublinear_tf=True, analyzer="char_wb", ngram_range=(3, 5)
            ),
        }
        models = {
            f"HiClass, {what}": make_pipeline(
                vectorizer, LocalClassifierPerParentNode(LogisticRegression(C=30, max_iter=1000))
            )
            for what, vectorizer in vectorizers.items()
        }
        for label, model in (models | {"ours": HierarchicalClassifier()}).items():
            start = time.process_time()
            predicted = model.fit(x, y).predict(test)
            seconds, score = time.process_time() - start, hierarchical_f1(truth, predicted)
            assert abs(score - f1(truth, predicted.astype(str))) < 1e-12
            print(f"{name}, {label}: hierarchical F1 {score:.3f}, {seconds:.2f} s", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    commands = parser.add_subparsers(dest="part", required=True)
    commands.add_parser("products")
    parts_with_data = {"shots": shots, "multilabel": multilabel, "hiclass": hiclass}
    for name in parts_with_data:
        commands.add_parser(name).add_argument("path")
    options = parser.parse_args()

    st.set_num_threads(1)
    if options.part == "products":
        products()
    else:
        parts_with_data[options.part](options.path)


if __name__ == "__main__":
    main()
