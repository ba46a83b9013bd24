"""Runs programs on an emulated GPU."""

import json
import os

from conftest import build_fake_gpu, run_program

HELPERS = [os.path.dirname(__file__), os.path.join(os.path.dirname(__file__), "pytorch")]
VARIABLES = {"cuda": ("CUDA", "NVRTC", "CUBLASLT"), "hip": ("AMDHIP64", "HIPRTC", "ROCBLAS")}
ABSENT = {
    f"SPIRALTORCH_LIB_{name}": "/nonexistent/library.so"
    for names in VARIABLES.values()
    for name in names
}


def environment(root, device, folder):
    """The vendor's libraries are the fake's, and the cache is empty."""
    library = folder / f"lib{device}.so"
    flags = ["-DFAKE_HIP"] if device == "hip" else []
    build_fake_gpu(root, library, *flags)
    (folder / "rocblas" / "library").mkdir(parents=True)
    (folder / "rocblas" / "library" / "TensileLibrary_lazy_gfx90a.dat").touch()
    own = {f"SPIRALTORCH_LIB_{name}": str(library) for name in VARIABLES[device]}
    return ABSENT | own | {"SPIRALTORCH_CACHE_DIR": str(folder / "cache")}


def run(gpu, program, **env):
    """What a program prints as JSON. `device` is the GPU's, and `counted` is that of gpu_counts."""
    device, own = gpu
    source = (
        f"import json, sys, spiraltorch as st\nsys.path += {HELPERS!r}\n"
        f"from gpu_counts import counted\ndevice = {device!r}\n{program}"
    )
    return json.loads(run_program(source, os.environ | own | env).stdout)
