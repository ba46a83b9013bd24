"""The real NVRTC, and the cache of the kernels that it compiles."""

import math
import os
import pathlib
import sys
from concurrent.futures import ThreadPoolExecutor

import pytest
from kernel_cache import has_kernel, run_with_cache

pytestmark = pytest.mark.usefixtures("nvidia")

PROGRAM = """
import pathlib, spiraltorch as st
print(st.Tensor.ones(2, 3, device="cuda").exp().sum().item())
maps = pathlib.Path("/proc/self/maps").read_text(encoding="utf-8").split()
print(*{word for word in maps if "libnvrtc" in word})
"""


def check_a_sum(cache, **variables):
    """Computes a sum in a new process, and returns the files of NVRTC that it has loaded."""
    total, files = run_with_cache(cache, PROGRAM, **variables).splitlines()[-2:]
    assert float(total) == pytest.approx(6 * math.e, abs=1e-3)
    return [pathlib.Path(file) for file in files.split()]


def files_in(folders, pattern):
    return [file for folder in folders for file in sorted(pathlib.Path(folder).glob(pattern))]


def test_nvrtc_from_pypi_needs_neither_pytorch_nor_a_toolkit():
    libraries = files_in(sys.path, "nvidia/*/lib/libnvrtc.so.1*")
    if not libraries:
        pytest.skip("NVRTC from PyPI is not installed")

    folders = os.environ.get("LD_LIBRARY_PATH", "").split(":")
    path = ":".join(folder for folder in folders if folder and not files_in([folder], "libnvrtc*"))
    loaded = check_a_sum("", SPIRALTORCH_LIB_NVRTC=str(libraries[0]), LD_LIBRARY_PATH=path)
    assert len({file.parent for file in loaded}) == 1, loaded


def test_four_processes_fill_one_cache_and_a_fifth_compiles_nothing(tmp_path):
    def inodes():
        return {file.name: file.stat().st_ino for file in (tmp_path / "kernels").iterdir()}

    with ThreadPoolExecutor(4) as pool:
        list(pool.map(check_a_sum, [tmp_path] * 4))
    assert has_kernel(tmp_path, "exp")

    before = inodes()
    check_a_sum(tmp_path)
    assert inodes() == before  # a kernel that is compiled again replaces its file
