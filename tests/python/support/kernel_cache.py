"""Runs programs with a cache of GPU kernels of their own, which shows what they have compiled."""

import os

from conftest import run_program
from emulated_gpu import HELPERS


def run_with_cache(cache, program, **variables):
    """Returns what a program prints. It can import the tests' helpers. The cache "" is none."""
    source = f"import sys\nsys.path += {HELPERS!r}\n{program}"
    environment = os.environ | variables | {"SPIRALTORCH_CACHE_DIR": str(cache)}
    return run_program(source, environment).stdout


def has_kernel(cache, name):
    symbol = f"spiraltorch_kernel_{name}".encode()
    return any(symbol in file.read_bytes() for file in (cache / "kernels").iterdir())
