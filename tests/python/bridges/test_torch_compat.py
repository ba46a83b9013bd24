"""What the bridges released stays usable: the checks of tests/compat that need PyTorch and JAX."""

import importlib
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
        ("check_api.py", "--all", "--bridges"),
    ],
    ids=lambda check: check[0],
)
def test_released_bridges_still_work(root, check):
    for library in ("torch", "jax", "sklearn"):
        pytest.importorskip(library)
    script, *arguments = check
    if script == "check_api.py":  # some names of geoopt's interface come from geoopt
        importlib.import_module("torch_versions").real_geoopt()
    done = subprocess.run(
        [sys.executable, root / "tests" / "compat" / script, *arguments],
        cwd=root, capture_output=True, text=True, check=False, timeout=300,
    )  # fmt: skip
    assert done.returncode == 0, done.stdout + done.stderr
