"""Opens and updates multi-label classifiers, and resumes their checkpoints.

Those with a softmax are from 0.10.0, and those with sigmoids from 0.11.0.
Exit 0 only if all hold. `--make softmax` and `--make sigmoids` wrote the files, once.
"""

import contextlib
import json
import pathlib
import shutil
import signal
import sys
import tempfile
import warnings

import numpy as np

from spiraltorch.classify import PathClassifier

FILES = pathlib.Path(__file__).resolve().with_name("files")
TEXTS = ["red hat", "red scarf", "blue hat", "blue scarf", "a hat", "no idea"]
LABELS = [["red", "hat"], ["red"], ["blue", "hat"], ["blue"], ["hat"], []]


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


def outputs(head: str) -> list[list[list[float]]]:
    """The probabilities of the stored model, of its update, and of the resumed training."""
    stored, updated = (PathClassifier.load(FILES / f"{head}.safetensors") for _ in range(2))
    updated.fit(["green hat", "red hat"], [["green", "hat"], ["red", "hat"]], update=True)
    with tempfile.TemporaryDirectory() as folder:
        copy = shutil.copy(FILES / f"{head}-checkpoint.safetensors", folder)
        resumed = trained(head, pathlib.Path(copy))
    questions = [*TEXTS, "red", "green scarf"]
    return [model.predict_proba(questions).tolist() for model in (stored, updated, resumed)]


def make(head: str) -> None:
    trained(head).save(FILES / f"{head}.safetensors")
    signal.signal(signal.SIGALRM, signal.default_int_handler)
    signal.setitimer(signal.ITIMER_REAL, 0.1)
    with contextlib.suppress(KeyboardInterrupt):
        trained(head, FILES / f"{head}-checkpoint.safetensors", seconds=0)
    (FILES / f"{head}-outputs.json").write_text(json.dumps(outputs(head)))


def check() -> None:
    for head in ("softmax", "sigmoids"):
        expected = json.loads((FILES / f"{head}-outputs.json").read_text())
        for found, stored in zip(outputs(head), expected, strict=True):
            np.testing.assert_allclose(found, stored, atol=2e-3)


if __name__ == "__main__":
    warnings.simplefilter("error")
    if sys.argv[1:2] == ["--make"]:
        make(sys.argv[2])
    else:
        check()
        print("4 files of multi-label classifiers: 0 failures")
