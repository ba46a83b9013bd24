"""Opens and updates multi-label classifiers, and resumes their checkpoints.

Those with a softmax are from 0.10.0, and those with sigmoids from 0.11.0.
Only the stored models' outputs are recorded. Further training is judged by its labels.
Exit 0 only if all hold. `--make softmax`, `--make sigmoids` and `--make update` wrote the files,
once.
"""

import contextlib
import json
import pathlib
import shutil
import signal
import sys
import tempfile
import warnings
from collections.abc import Callable

import numpy as np

from spiraltorch.classify import PathClassifier

FILES = pathlib.Path(__file__).resolve().with_name("files")
TEXTS = ["red hat", "red scarf", "blue hat", "blue scarf", "a hat", "no idea"]
LABELS = [["red", "hat"], ["red"], ["blue", "hat"], ["blue"], ["hat"], []]
QUESTIONS = [*TEXTS, "red", "green scarf"]
NEW_TEXTS, NEW_LABELS = ["green hat", "red hat"], [["green", "hat"], ["red", "hat"]]


def trained(
    head: str, checkpoint: pathlib.Path | None = None, seconds: float = 30
) -> PathClassifier:
    texts, labels, epochs = TEXTS, LABELS, 2000
    if head == "sigmoids":  # they need enough texts to calibrate
        texts = [f"{text} {i // 11} {i % 11}" for i in range(120) for text in TEXTS]
        labels, epochs = LABELS * 120, 100
    classifier = PathClassifier(multilabel=True, dim=32, epochs=epochs, lr=0.02)
    classifier.fit(texts, labels, checkpoint=checkpoint, checkpoint_seconds=seconds)
    return classifier


def stored(head: str) -> PathClassifier:
    return PathClassifier.load(FILES / f"{head}.safetensors")


def updated(
    classifier: PathClassifier, checkpoint: pathlib.Path | None = None, seconds: float = 30
) -> PathClassifier:
    classifier.fit(
        NEW_TEXTS, NEW_LABELS, update=True, checkpoint=checkpoint, checkpoint_seconds=seconds
    )
    return classifier


def interrupt(training: Callable[[], object]) -> None:
    signal.signal(signal.SIGALRM, signal.default_int_handler)
    signal.setitimer(signal.ITIMER_REAL, 0.1)
    with contextlib.suppress(KeyboardInterrupt):
        training()


def make(name: str) -> None:
    checkpoint = FILES / f"{name}-checkpoint.safetensors"
    if name == "update":
        interrupt(lambda: updated(stored("sigmoids"), checkpoint, seconds=0))
        return
    trained(name).save(FILES / f"{name}.safetensors")
    interrupt(lambda: trained(name, checkpoint, seconds=0))
    outputs = stored(name).predict_proba(QUESTIONS).tolist()
    (FILES / f"{name}-outputs.json").write_text(json.dumps(outputs))


def check_labels(classifier: PathClassifier, texts: list[str], labels: list[list[str]]) -> None:
    found = [{answer.path[-1] for answer in row} for row in classifier.predict_labels(texts)]
    assert found == [set(row) for row in labels], found


def check(folder: pathlib.Path) -> None:
    def copy_of(name: str) -> pathlib.Path:
        return pathlib.Path(shutil.copy(FILES / f"{name}-checkpoint.safetensors", folder))

    for head in ("softmax", "sigmoids"):
        expected = json.loads((FILES / f"{head}-outputs.json").read_text())
        found = stored(head).predict_proba(QUESTIONS).tolist()
        np.testing.assert_allclose(found, expected, atol=2e-3)
        check_labels(trained(head, copy_of(head)), TEXTS, LABELS)

    # An update learns its own texts, and keeps the labels of the former ones.
    sigmoids = updated(stored("sigmoids"), copy_of("update"))
    check_labels(sigmoids, NEW_TEXTS + TEXTS, NEW_LABELS + LABELS)

    # The update of a softmax takes an earlier file, since 2,000 epochs would take seconds.
    softmax = updated(PathClassifier.load(FILES.parents[1] / "classify/third-format.safetensors"))
    check_labels(softmax, [*NEW_TEXTS, "hat", "no idea"], [*NEW_LABELS, ["hat"], []])


if __name__ == "__main__":
    warnings.simplefilter("error")
    if sys.argv[1:2] == ["--make"]:
        make(sys.argv[2])
    else:
        with tempfile.TemporaryDirectory() as temporary:
            check(pathlib.Path(temporary))
        print("5 files of multi-label classifiers: 0 failures")
