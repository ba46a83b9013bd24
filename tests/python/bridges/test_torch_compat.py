"""What the bridges stored still opens: the checks of tests/compat that need PyTorch and JAX."""

import subprocess
import sys

import pytest


@pytest.mark.parametrize(
    "check",
    [
        ("fa39b4c3/files.py",),
        ("0.4.0/files.py",),
        ("0.4.0/pickles.py",),
        ("0.5.0/files.py",),
        ("0.6.0/files.py",),
        ("0.7.0/inference_head.py",),
        ("0.10.0/pickles.py",),
        ("0.11.0/batch_norm.py",),
        ("0.12.0/ball_layers.py",),
        ("0.13.0/ball_layers.py",),
        ("0.14.0/units.py",),
        ("0.15.0/torch_keys.py",),
    ],
    ids=lambda check: check[0],
)
def test_stored_files_of_the_bridges_still_open(root, check):
    for library in ("torch", "jax", "sklearn"):
        pytest.importorskip(library)
    script, *arguments = check
    done = subprocess.run(
        [sys.executable, root / "tests" / "compat" / script, *arguments],
        cwd=root, capture_output=True, text=True, check=False, timeout=300,
    )  # fmt: skip
    assert done.returncode == 0, done.stdout + done.stderr
