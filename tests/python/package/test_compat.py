"""What is released stays usable: the checks of tests/compat."""

import subprocess
import sys

import pytest
from conftest import skip_without


@pytest.mark.parametrize(
    "check",
    [
        ("check_files.py",),
        ("check_api.py", "--include", "include"),
        ("program.py",),
        ("071f44b1/files.py",),
        ("check_api.py", "--include", "include", "--api", "tests/compat/071f44b1/api.json"),
        ("92e4bbac/files.py",),
        ("check_api.py", "--include", "include", "--api", "tests/compat/92e4bbac/api.json"),
        ("88310570/files.py",),
        ("check_api.py", "--include", "include", "--api", "tests/compat/88310570/api.json"),
        ("fa39b4c3/files.py",),
        ("check_api.py", "--include", "include", "--api", "tests/compat/fa39b4c3/api.json"),
        ("0.4.0/files.py",),
        ("0.4.0/pickles.py",),
        ("check_api.py", "--include", "include", "--api", "tests/compat/0.4.0/api.json"),
        ("0.5.0/files.py",),
        ("check_api.py", "--include", "include", "--api", "tests/compat/0.5.0/api.json"),
        ("0.6.0/files.py",),
        ("check_api.py", "--include", "include", "--api", "tests/compat/0.6.0/api.json"),
        ("0.7.0/files.py",),
        ("check_api.py", "--include", "include", "--api", "tests/compat/0.7.0/api.json"),
        ("check_signatures.py", "--include", "include"),
        ("0.8.0/layers.py",),
        ("0.9.0/recordings.py",),
        ("0.9.0/inexact_constructions.py",),
        ("0.8.0/tapes.py",),
        ("0.8.0/own_loops.py",),
        ("0.8.0/ancestor_counts.py",),
        ("check_api.py", "--include", "include", "--api", "tests/compat/0.8.0/api.json"),
        ("0.9.0/further_training.py",),
        ("0.9.0/time_zones.py",),
        ("0.9.0/initial_weights.py",),
        ("check_api.py", "--include", "include", "--api", "tests/compat/0.9.0/api.json"),
    ],
    ids=[
        *("997f6e4-files", "997f6e4-api", "997f6e4-program"),
        *("071f44b1-files", "071f44b1-api", "92e4bbac-files", "92e4bbac-api"),
        *("88310570-files", "88310570-api", "fa39b4c3-files", "fa39b4c3-api"),
        *("0.4.0-files", "0.4.0-pickles", "0.4.0-api", "0.5.0-files", "0.5.0-api"),
        *("0.6.0-files", "0.6.0-api", "0.7.0-files", "0.7.0-api", "signatures"),
        "0.8.0-layers",
        "0.9.0-recordings",
        "0.9.0-inexact-constructions",
        "0.8.0-tapes",
        "0.8.0-own-loops",
        "0.8.0-ancestor-counts",
        "0.8.0-api",
        "0.9.0-further-training",
        "0.9.0-time-zones",
        "0.9.0-initial-weights",
        "0.9.0-api",
    ],
)
def test_released_api_still_works(root, check):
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
