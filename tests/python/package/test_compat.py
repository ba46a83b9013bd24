"""What any release stored still opens: the checks of tests/compat."""

import subprocess
import sys

import pytest
from conftest import skip_without


@pytest.mark.parametrize(
    "check",
    [
        ("check_files.py",),
        ("071f44b1/files.py",),
        ("92e4bbac/files.py",),
        ("88310570/files.py",),
        ("fa39b4c3/files.py",),
        ("0.4.0/files.py",),
        ("0.4.0/pickles.py",),
        ("0.5.0/files.py",),
        ("0.6.0/files.py",),
        ("0.7.0/files.py",),
        ("0.8.0/ancestor_counts.py",),
        ("0.8.0/layers.py",),
        ("0.8.0/own_loops.py",),
        ("0.8.0/tapes.py",),
        ("0.9.0/further_training.py",),
        ("0.9.0/inexact_constructions.py",),
        ("0.9.0/initial_weights.py",),
        ("0.9.0/recordings.py",),
        ("0.9.0/time_zones.py",),
        ("0.10.0/pickles.py",),
        ("0.10.0/recordings.py",),
        ("0.10.0/training.py",),
        ("0.11.0/tables.py",),
        ("0.11.0/taggers.py",),
        ("0.11.0/tapes.py",),
        ("0.12.0/regressions.py",),
        ("0.12.0/updates.py",),
        ("0.13.0/updates.py",),
        ("0.14.0/classifiers.py",),
        ("0.14.0/images.py",),
        ("0.14.0/raw_columns.py",),
        ("0.14.0/tables.py",),
        ("0.14.0/vectors.py",),
        ("0.15.0/axes.py",),
        ("0.15.0/cells.py",),
        ("0.15.0/default_step.py",),
        ("0.15.0/frozen_models.py",),
    ],
    ids=lambda check: check[0],
)
def test_stored_files_still_open(root, check):
    script, *arguments = check
    if script == "92e4bbac/files.py":
        skip_without("server")
    if script in ("92e4bbac/files.py", "88310570/files.py", "0.5.0/files.py"):
        skip_without("encoder")
    done = subprocess.run(
        [sys.executable, root / "tests" / "compat" / script, *arguments],
        cwd=root, capture_output=True, text=True, check=False, timeout=300,
    )  # fmt: skip
    assert done.returncode == 0, done.stdout + done.stderr
