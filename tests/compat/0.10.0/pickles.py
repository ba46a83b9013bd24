"""Opens pickles of a report with `added_classes` and, with PyTorch, of a loss with a factor.

Exit 0 only if all hold. `--make` wrote the files, once.
"""

import importlib.util
import pathlib
import pickle
import sys

from spiraltorch.classify import PathClassifier

FILES = pathlib.Path(__file__).resolve().with_name("files")
REPORT, LOSS = FILES / "update-report.pickle", FILES / "cone-loss.pickle"


def make() -> None:
    from spiraltorch.torch import nn

    model = PathClassifier()
    model.fit(["green tea", "black tea", "claw hammer", "big hammer"], 2 * ["tea"] + 2 * ["tool"])
    report = model.fit(["oak desk", "pine desk"], ["desk", "desk"], update=True)
    REPORT.write_bytes(pickle.dumps(report))
    LOSS.write_bytes(pickle.dumps(nn.EntailmentConeLoss(aperture_factor=0.7)))


if __name__ == "__main__":
    if sys.argv[1:] == ["--make"]:
        make()
    assert pickle.loads(REPORT.read_bytes()).added_classes == 1
    if importlib.util.find_spec("torch"):
        assert pickle.loads(LOSS.read_bytes()).aperture_factor == 0.7
    print("pickles with new fields: 0 failures")
