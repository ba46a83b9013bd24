"""Chooses the compilations that a long check keeps when it checks the changes since a base.

Each test and each subject (a layer, an operation or a kernel) keeps one in `EVERY` of its cases,
and at least one. A subject whose code has changed keeps one in `EVERY_CHANGED`. A hash of the base
commit and a case's name decides which, so all processes agree and each release gets other cases.
"""

import hashlib
import re
from collections.abc import Collection, Sequence
from pathlib import Path
from typing import NamedTuple

from changed_code import changed_paths

EVERY, EVERY_CHANGED = 12, 5


class Case(NamedTuple):
    name: str
    test: str = ""
    subject: str = ""


def sample(cases: Sequence[Case], commit: str, changed: Collection[str]) -> set[str]:
    """Returns the names of the cases to keep. `changed` has the subjects whose code has changed."""
    subjects: dict[str, list[str]] = {}
    tests: dict[str, list[str]] = {}
    for case in sorted(cases, key=lambda c: hashlib.sha256(f"{commit} {c.name}".encode()).digest()):
        subjects.setdefault(case.subject, []).append(case.name)
        tests.setdefault(case.test, []).append(case.name)

    # The cases that are kept for their subjects also count for their tests.
    kept: set[str] = set()
    for group, names in (*subjects.items(), *tests.items()):
        if group:
            wanted = max(1, len(names) // (EVERY_CHANGED if group in changed else EVERY))
            others = [name for name in names if name not in kept]
            kept.update(others[: max(0, wanted - (len(names) - len(others)))])
    return kept


def summary(kept: int, total: int, base: str) -> str:
    return f"The sample for the changes since {base} leaves out {total - kept} of {total} cases."


def changed_definitions(root: Path, base: str, cases: Sequence[Case]) -> set[str]:
    """Returns the subjects, such as `Lorentz.dist`, that a changed file for PyTorch defines."""
    paths = [root / name for name in changed_paths(root, base, "python/spiraltorch/torch")]
    text = "\n".join(path.read_text(encoding="utf-8") for path in paths if path.exists())
    defined = set(re.findall(r"^ *(?:class|def) (\w+)", text, re.MULTILINE))
    return {case.subject for case in cases if case.subject.split(".")[-1] in defined}


def changed_kernels(root: Path, base: str, cases: Sequence[Case]) -> set[str]:
    """Returns the subjects, such as `ball_grad`, whose first word begins a changed file's name."""
    paths = changed_paths(root, base, "src/backend/gpu", "src/backend/rtc")
    families = {Path(path).stem.split("_")[0] for path in paths}
    if changed_paths(root, base, "python/spiraltorch/torch/kernels"):
        families.add("torch")  # the names of the layers' kernels begin with this word
    return {case.subject for case in cases if case.subject.split("_")[0] in families}
