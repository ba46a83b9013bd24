"""Resumes an update in two passes from a checkpoint of each pass.

Further training is judged by its labels. Exit 0 only if all hold. `--make` wrote the files, once.
"""

import contextlib
import itertools
import pathlib
import shutil
import signal
import sys
import tempfile
import warnings

from spiraltorch.classify import PathClassifier

FILES = pathlib.Path(__file__).resolve().with_name("files")
MODEL = FILES / "tree.safetensors"
FIRST_PASS, SECOND_PASS = FILES / "first-pass.safetensors", FILES / "second-pass.safetensors"
LEVELS = [
    ["tea", "jam", "pie", "saw", "axe", "awl", "hat", "cap", "mug", "pan"],
    ["big", "old", "new", "red", "dry", "raw", "wet", "hot", "icy", "tan"],
    ["oak", "elm", "ash", "fir", "tin", "wax", "fur", "clay", "silk", "wool"],
]
LABELS = {" ".join(path): " > ".join(path) for path in itertools.product(*LEVELS)}
# A text gets two labels. That with the small weight stays wrong, which leads to a second pass.
TEXT, CORRECTED = "jam old oak", "jam > old > elm"


def updated(checkpoint: pathlib.Path, seconds: float = 30) -> PathClassifier:
    model = PathClassifier.load(MODEL)
    model.fit(
        [TEXT, TEXT],
        [CORRECTED, LABELS[TEXT]],
        weights=[4, 0.25],
        update=True,
        checkpoint=checkpoint,
        checkpoint_seconds=seconds,
    )
    return model


def make_checkpoint(path: pathlib.Path) -> None:
    from safetensors import safe_open

    def interrupt_in_its_pass(*_: object) -> None:
        if path.exists():
            with safe_open(path, "numpy") as file:
                is_second = file.get_tensor("missed_rows").size > 0
                if file.metadata()["looks"] != "0" and is_second == (path == SECOND_PASS):
                    raise KeyboardInterrupt
        signal.setitimer(signal.ITIMER_REAL, 0.02)

    signal.signal(signal.SIGALRM, interrupt_in_its_pass)
    signal.setitimer(signal.ITIMER_REAL, 0.02)
    with contextlib.suppress(KeyboardInterrupt):
        updated(path, seconds=0)


def make() -> None:
    model = PathClassifier(dim=32, head="tree")
    model.fit(list(LABELS), list(LABELS.values()))
    model.save(MODEL)
    make_checkpoint(FIRST_PASS)
    make_checkpoint(SECOND_PASS)


def check(folder: pathlib.Path) -> None:
    labels = LABELS | {TEXT: CORRECTED}
    for checkpoint in FIRST_PASS, SECOND_PASS:
        model = updated(pathlib.Path(shutil.copy(checkpoint, folder)))
        found = [" > ".join(answer.path) for answer in model.predict_many(list(labels))]
        assert found == list(labels.values()), found


if __name__ == "__main__":
    warnings.simplefilter("error")
    with tempfile.TemporaryDirectory() as temporary:
        if sys.argv[1:] == ["--make"]:
            make()
        check(pathlib.Path(temporary))
    print("3 files of updates: 0 failures")
