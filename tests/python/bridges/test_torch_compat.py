"""What the bridges released stays usable: the checks of tests/compat that need PyTorch and JAX."""

import importlib
import subprocess
import sys

import pytest


@pytest.mark.parametrize(
    "check",
    [
        ("fa39b4c3/files.py",),
        ("check_api.py", "--bridges", "--api", "tests/compat/fa39b4c3/bridges.json"),
        ("0.4.0/files.py",),
        ("0.4.0/pickles.py",),
        ("check_api.py", "--bridges", "--api", "tests/compat/0.4.0/bridges.json"),
        ("0.5.0/files.py",),
        ("check_api.py", "--bridges", "--api", "tests/compat/0.5.0/bridges.json"),
        ("0.6.0/files.py",),
        ("check_api.py", "--bridges", "--api", "tests/compat/0.6.0/bridges.json"),
        ("0.7.0/inference_head.py",),
        ("check_api.py", "--bridges", "--api", "tests/compat/0.7.0/bridges.json"),
        ("check_api.py", "--bridges", "--api", "tests/compat/0.8.0/bridges.json"),
        ("check_api.py", "--bridges", "--api", "tests/compat/0.9.0/bridges.json"),
    ],
    ids=[
        *("fa39b4c3-files", "fa39b4c3-api", "0.4.0-files", "0.4.0-pickles", "0.4.0-api"),
        *("0.5.0-files", "0.5.0-api", "0.6.0-files", "0.6.0-api"),
        *("0.7.0-inference-head", "0.7.0-api", "0.8.0-api", "0.9.0-api"),
    ],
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
