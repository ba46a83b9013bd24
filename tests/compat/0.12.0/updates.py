"""Updates a classifier with weights, resumes an update, and extends an embedding with its options.

Only the stored classifier's outputs are recorded. Further training is judged by its labels.
Exit 0 only if all hold. `--make` wrote the files, once.
"""

import contextlib
import json
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import warnings

import numpy as np

from spiraltorch.classify import PathClassifier
from spiraltorch.embed import HierarchyEmbedding

FILES = pathlib.Path(__file__).resolve().with_name("files")
MODEL, OUTPUTS = FILES / "weighted.safetensors", FILES / "weighted-outputs.json"
CHECKPOINT, EMBEDDING = FILES / "update-checkpoint.safetensors", FILES / "mentors.safetensors"
SIZES = "small", "large", "huge"
KINDS = {"green tea": "tea", "black tea": "tea", "claw hammer": "tool", "hand saw": "tool"}
LABELS = {f"{size} {kind}": label for kind, label in KINDS.items() for size in SIZES}
NEW_LABELS = {f"{size} {wood} desk": "desk" for wood in ("oak", "pine") for size in SIZES}
STAFF = "name,manager,mentor\nAnn,,\nBob,Ann,Ann\nCy,Ann,Bob\nDi,Ann,Bob\n"


def command(*words: object) -> None:
    arguments = [sys.executable, "-m", "spiraltorch", *map(str, words)]
    subprocess.run(arguments, check=True, capture_output=True)


def write_table(path: pathlib.Path, labels: dict[str, str], weight: int) -> pathlib.Path:
    rows = "".join(f"{text},{label},{weight}\n" for text, label in labels.items())
    path.write_text(f"text,label,trust\n{rows}")
    return path


def updated(checkpoint: pathlib.Path, seconds: float = 30) -> PathClassifier:
    model = PathClassifier.load(MODEL)
    texts, labels = list(NEW_LABELS), list(NEW_LABELS.values())
    model.fit(texts, labels, update=True, checkpoint=checkpoint, checkpoint_seconds=seconds)
    return model


def make(folder: pathlib.Path) -> None:
    model = PathClassifier(dim=32)
    model.fit_file(write_table(folder / "first.csv", LABELS, 1024), "text", "label", weight="trust")
    model.save(MODEL)
    OUTPUTS.write_text(json.dumps(model.predict_proba(list(LABELS)).tolist()))

    signal.signal(signal.SIGALRM, signal.default_int_handler)
    signal.setitimer(signal.ITIMER_REAL, 0.02)
    with contextlib.suppress(KeyboardInterrupt):
        updated(CHECKPOINT, seconds=0)

    (folder / "staff.csv").write_text(STAFF)
    command("embed", folder / "staff.csv", "-o", EMBEDDING, "--columns", "name,mentor")


def check_labels(model: PathClassifier, labels: dict[str, str]) -> None:
    found = [answer.path[-1] for answer in model.predict_many(list(labels))]
    assert found == list(labels.values()), found


def check(folder: pathlib.Path) -> None:
    found = PathClassifier.load(MODEL).predict_proba(list(LABELS)).tolist()
    np.testing.assert_allclose(found, json.loads(OUTPUTS.read_text()), atol=2e-3)
    check_labels(updated(pathlib.Path(shutil.copy(CHECKPOINT, folder))), LABELS | NEW_LABELS)

    # The file names the column of weights, and beside their stored mean a weight of 1 is tiny.
    for weight, label in (1, "tea"), (1_000_000, "tool"):
        model = PathClassifier.load(MODEL)
        table = write_table(folder / "later.csv", {"small green tea": "tool"}, weight)
        model.fit_file(table, update=True)
        check_labels(model, {"small green tea": label})

    # Without the stored options, the second column would be the parent.
    staff, extended = folder / "staff.csv", folder / "extended.safetensors"
    staff.write_text(f"{STAFF}Flo,Ann,Di\n")
    command("extend", EMBEDDING, staff, "-o", extended)
    hierarchy = HierarchyEmbedding.load(extended).hierarchy
    assert hierarchy is not None and hierarchy.parents("Flo") == ["Di"]


if __name__ == "__main__":
    warnings.simplefilter("error")
    with tempfile.TemporaryDirectory() as temporary:
        if sys.argv[1:] == ["--make"]:
            make(pathlib.Path(temporary))
        check(pathlib.Path(temporary))
    print("3 files of updates: 0 failures")
