"""Runs programs on an emulated GPU."""

import json
import os

import pytest
from conftest import build_fake_gpu, run_program

VARIABLES = {"cuda": ("CUDA", "NVRTC", "CUBLASLT"), "hip": ("AMDHIP64", "HIPRTC", "ROCBLAS")}
ABSENT = {
    f"SPIRALTORCH_LIB_{name}": "/nonexistent/library.so"
    for names in VARIABLES.values()
    for name in names
}


@pytest.fixture(scope="module", params=["cuda", "hip"])
def gpu(request, root, tmp_path_factory):
    """(device, environment): the vendor's libraries are the fake's, and the cache is empty."""
    folder = tmp_path_factory.mktemp("gpu")
    library = folder / f"lib{request.param}.so"
    flags = ["-DFAKE_HIP"] if request.param == "hip" else []
    build_fake_gpu(root, library, *flags)
    (folder / "rocblas" / "library").mkdir(parents=True)
    (folder / "rocblas" / "library" / "TensileLibrary_lazy_gfx90a.dat").touch()
    own = {f"SPIRALTORCH_LIB_{name}": str(library) for name in VARIABLES[request.param]}
    return request.param, ABSENT | own | {"SPIRALTORCH_CACHE_DIR": str(folder / "cache")}


def run(gpu, program, **env):
    """What a program prints as JSON; `device` is the GPU's."""
    device, own = gpu
    source = f"import json, spiraltorch as st\ndevice = {device!r}\n{program}"
    return json.loads(run_program(source, os.environ | own | env).stdout)
