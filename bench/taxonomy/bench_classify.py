"""PathClassifier beside fastText and scikit-learn.

    python bench/taxonomy/bench_classify.py --onet FOLDER

FOLDER has the text files of the O*NET Database. All run on one thread; times are CPU seconds.
pip install fasttext-wheel scikit-learn simple-icd-10-cm. `--who embeddings` adds all-MiniLM-L6-v2
as features (pip install onnxruntime 'tokenizers<0.23' huggingface_hub).
"""

import argparse
import collections
import importlib
import os
import pathlib
import random
import subprocess
import tempfile
import time
from typing import Any, NamedTuple

import classify_sets
import numpy as np
from classify_sets import Row, Split

Paths = list[tuple[str, ...]]


class Outcome(NamedTuple):
    paths: Paths
    learning: float  # seconds
    labelling: float
    confidences: list[float] | None = None
    sure: Paths | None = None  # cut at a confidence of 0.9
    size: int = 0


def texts_of(rows: list[Row]) -> list[str]:
    return [row.text for row in rows]


def ours(data: Split, folder: pathlib.Path, train: Any = None, test: Any = None) -> Outcome:
    importlib.import_module("spiraltorch").set_num_threads(1)
    model = importlib.import_module("spiraltorch.classify").PathClassifier()
    texts = texts_of(data.test)
    began = time.process_time()
    model.fit(texts_of(data.train), [row.path for row in data.train], features=train)
    learnt = time.process_time()
    answers = model.predict_many(texts, features=test)
    done = time.process_time()
    model.save(folder / "model")
    return Outcome(
        answers.paths,
        learnt - began,
        done - learnt,
        answers.confidences,
        model.predict_many(texts, threshold=0.9, features=test).paths,
        (folder / "model").stat().st_size,
    )


def sentence_vectors(texts: list[str]) -> np.ndarray:
    download = importlib.import_module("huggingface_hub").hf_hub_download
    runtime = importlib.import_module("onnxruntime")
    name = "Xenova/all-MiniLM-L6-v2"
    words = importlib.import_module("tokenizers").Tokenizer.from_file(
        download(name, "tokenizer.json")
    )
    words.enable_padding()
    options = runtime.SessionOptions()
    options.intra_op_num_threads = 1
    model = runtime.InferenceSession(download(name, "onnx/model.onnx"), options)
    out = np.empty((len(texts), 384), np.float32)
    order = np.argsort([len(words.encode(text)) for text in texts])
    for rows in np.array_split(order, len(texts) // 32 + 1):
        ids = np.array([one.ids for one in words.encode_batch([texts[i] for i in rows])])
        mask = (ids != 0).astype(np.int64)
        given = {"input_ids": ids, "attention_mask": mask, "token_type_ids": 0 * ids}
        sums = (model.run(None, given)[0] * mask[..., None]).sum(1)
        out[rows] = sums / np.linalg.norm(sums, axis=1, keepdims=True)
    return out


def embeddings(data: Split, folder: pathlib.Path) -> Outcome:
    began = time.process_time()
    train = sentence_vectors(texts_of(data.train))
    between = time.process_time()
    test = sentence_vectors(texts_of(data.test))
    done = time.process_time()
    out = ours(data, folder, train, test)
    return out._replace(
        learning=out.learning + between - began, labelling=out.labelling + done - between
    )


def fasttext(data: Split, folder: pathlib.Path) -> Outcome:
    classes = sorted({row.path for row in data.train})
    number = {path: i for i, path in enumerate(classes)}
    lines = (f"__label__{number[path]} {text}\n" for text, path in data.train)
    (folder / "train").write_text("".join(lines), "utf-8")
    learn = importlib.import_module("fasttext").train_supervised
    loss = "hs" if len(classes) > 5000 else "softmax"
    settings = {"epoch": 25, "lr": 0.5, "wordNgrams": 2, "dim": 100, "bucket": 500_000}
    began = time.process_time()
    model = learn(str(folder / "train"), loss=loss, thread=1, verbose=0, **settings)
    learnt = time.process_time()
    best = [model.f.predict(f"{row.text}\n", 1, 0.0, "strict")[0] for row in data.test]
    done = time.process_time()
    model.save_model(str(folder / "model"))
    return Outcome(
        [classes[int(label.removeprefix("__label__"))] for _, label in best],
        learnt - began,
        done - learnt,
        [confidence for confidence, _ in best],
        size=(folder / "model").stat().st_size,
    )


def sklearn(data: Split, _: pathlib.Path) -> Outcome:
    pipes = importlib.import_module("sklearn.pipeline")
    grams = importlib.import_module("sklearn.feature_extraction.text").TfidfVectorizer
    model = pipes.make_pipeline(
        pipes.make_union(
            grams(ngram_range=(1, 2), sublinear_tf=True),
            grams(analyzer="char_wb", ngram_range=(2, 5), sublinear_tf=True, min_df=2),
        ),
        importlib.import_module("sklearn.svm").LinearSVC(C=0.3, tol=0.01),
    )
    began = time.process_time()
    model.fit(texts_of(data.train), ["\t".join(row.path) for row in data.train])
    learnt = time.process_time()
    paths = [tuple(path.split("\t")) for path in model.predict(texts_of(data.test))]
    return Outcome(paths, learnt - began, time.process_time() - learnt)


def majority(data: Split, _: pathlib.Path) -> Outcome:
    path = collections.Counter(row.path for row in data.train).most_common(1)[0][0]
    return Outcome([path] * len(data.test), 0.0, 0.0)


def nearest(data: Split, _: pathlib.Path) -> Outcome:
    """The class of the most similar training text, by TF-IDF of 3 to 5 characters."""
    grams = importlib.import_module("sklearn.feature_extraction.text").TfidfVectorizer
    vectorizer = grams(analyzer="char_wb", ngram_range=(3, 5), sublinear_tf=True, dtype=np.float32)
    began = time.process_time()
    known = vectorizer.fit_transform(texts_of(data.train)).T.tocsr()
    learnt = time.process_time()
    asked = vectorizer.transform(texts_of(data.test))
    blocks = ((asked[i : i + 256] @ known).toarray() for i in range(0, len(data.test), 256))
    paths = [data.train[i].path for block in blocks for i in block.argmax(axis=1)]
    return Outcome(paths, learnt - began, time.process_time() - learnt)


def calibration_error(confidences: np.ndarray, right: np.ndarray) -> float:
    bins = np.minimum(confidences * 10, 9).astype(int)
    return float(np.abs(np.bincount(bins, confidences - right)).sum() / len(right))


def figures(data: Split, out: Outcome) -> str:
    truths = [row.path for row in data.test]
    pairs = list(zip(out.paths, truths, strict=True))
    right = np.array([a == b for a, b in pairs])
    edges = [len(a) + len(b) - 2 * len(os.path.commonprefix([a, b])) for a, b in pairs]
    line = f"right {right.mean():.3f}  distance {np.mean(edges):.2f}  learn {out.learning:.2f} s"
    if out.labelling > 0:
        line += f"  {len(truths) / out.labelling:,.0f} texts/s"
    if out.confidences:
        confidences = np.array(out.confidences)
        sizes = collections.Counter(row.path for row in data.train)
        large = np.array([sizes[path] >= 10 for path in out.paths])
        line += f"  {out.size / 1e6:.0f} MB  ECE {calibration_error(confidences, right):.3f}"
        if large.any():
            error = calibration_error(confidences[large], right[large])
            line += f" ({error:.3f} of {large.sum()} answers whose class has ten texts)"
    if out.sure:
        given = [a == b[: len(a)] for a, b in zip(out.sure, truths, strict=True) if a]
        line += f"  at 0.9: {len(given) / len(truths):.3f} answered, "
        line += f"{sum(given) / max(len(given), 1):.3f} right"
    return line


def large(rows: list[Row], program: str, folder: pathlib.Path) -> None:
    """The commands on a million texts of 600 classes, sorted by class. Each joins two of its class,
    a word from anywhere and a number: good for time and memory, not for accuracy."""
    by_class = collections.defaultdict(list)
    for text, path in rows:
        by_class[" > ".join(path)].append(text.replace('"', ""))
    labels = sorted(by_class, key=lambda label: -len(by_class[label]))[:600]
    words = [word for label in labels for text in by_class[label] for word in text.split()]
    pick = random.Random(0).choice
    with open(folder / "large.tsv", "w", encoding="utf-8") as file:
        file.write("name\tlabel\n")
        for i in range(1_000_000):
            label = labels[i * 600 // 1_000_000]
            own = by_class[label]
            file.write(f"{pick(own)} {pick(words)} {pick(own)} {pick(range(100_000))}\t{label}\n")
    for command in (
        "learn large.tsv --text name --label label --out model",
        "label model large.tsv --out labelled.csv",
    ):
        with subprocess.Popen([program, *command.split(), "--threads=1"], cwd=folder) as child:
            _, status, use = os.wait4(child.pid, 0)
        if status != 0:
            raise SystemExit(f"{command} failed")
        print(f"{command}: {use.ru_utime + use.ru_stime:.1f} s, {use.ru_maxrss / 1024:.0f} MiB")


def main() -> None:
    contenders = ours, embeddings, fasttext, sklearn, majority, nearest
    runners: dict[str, Any] = {f.__name__: f for f in contenders}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--onet", type=pathlib.Path, required=True)
    parser.add_argument("--wordnet", type=pathlib.Path, default="/usr/share/wordnet")
    parser.add_argument(
        "--sets", nargs="*", choices=classify_sets.NAMES, default=classify_sets.NAMES
    )
    parser.add_argument(
        "--who", nargs="+", choices=runners, default=["ours", "fasttext", "nearest"]
    )
    parser.add_argument("--most", type=int, help="learn and test so many texts only")
    parser.add_argument("--large", metavar="PROGRAM", help="times its commands on a million texts")
    given = parser.parse_args()
    if given.large:
        with tempfile.TemporaryDirectory() as folder:
            rows = classify_sets.load("products", given.onet, given.wordnet).train
            large(rows, given.large, pathlib.Path(folder))
    for name in given.sets:
        train, test = classify_sets.load(name, given.onet, given.wordnet)
        data = Split(train[: given.most], test[: given.most])
        classes = len({row.path for row in data.train})
        print(f"{name}: {len(data.train)} texts of {classes} classes, {len(data.test)} tested")
        for who in given.who:
            with tempfile.TemporaryDirectory() as folder:
                out = runners[who](data, pathlib.Path(folder))
            print(f"  {who:10} {figures(data, out)}", flush=True)


if __name__ == "__main__":
    main()
