"""Updates a classifier whose file counts the texts that were alone in their class.

Exit 0 only if all hold. `--make` wrote the file, once.
"""

import itertools
import pathlib
import sys
import warnings

from spiraltorch.classify import PathClassifier

MODEL = pathlib.Path(__file__).resolve().with_name("files") / "single-texts.safetensors"
ITEMS = ["tea", "jam", "pie", "saw", "axe"]
KINDS = ["big", "old", "new", "red", "dry", "raw", "wet", "hot", "icy", "tan"]
LABELS = {" ".join(words): words[2] for words in itertools.product(KINDS, KINDS, ITEMS)}


def add_single_texts(model: PathClassifier, name: str) -> None:
    texts = [f"{name} {number}" for number in range(30)]
    model.fit(texts, texts, update=True)


def make() -> None:
    model = PathClassifier(dim=32)
    model.fit(list(LABELS), list(LABELS.values()))
    add_single_texts(model, "part")
    model.save(MODEL)


def check() -> None:
    model = PathClassifier.load(MODEL)
    assert model.is_calibrated and model.predict("hot red tea").path == ("tea",)

    # With the stored 30, there are 60 single texts among 560, which is over a tenth.
    add_single_texts(model, "tool")
    assert not model.is_calibrated


if __name__ == "__main__":
    warnings.simplefilter("error")
    if sys.argv[1:] == ["--make"]:
        make()
    check()
    print("1 file of a classifier: 0 failures")
