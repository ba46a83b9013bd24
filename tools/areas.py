#!/usr/bin/env python3
"""The areas that ./test.sh can build and test one at a time.

The Python tests of an area are in tests/python/AREA.

tools/areas.py                 lists them
tools/areas.py folders AREA…   prints the folders of the build that hold their C++ tests
tools/areas.py files AREA…     prints their Python tests
tools/areas.py needs AREA…     prints the packages of Debian and PyPI that their tests need
"""

import sys
from typing import NamedTuple


class Area(NamedTuple):
    unit: str  # folders of tests/unit
    modules: str = ""  # tests of the first release, which are directly in tests/python
    others: str = ""  # further folders to build; those below tests/ have tests
    needs: str = ""  # packages beyond ALWAYS, from the lists of tools/dev_build.sh


ALWAYS = "doctest-dev pytest pytest-xdist numpy"
VULKAN = "mesa-vulkan-drivers libvulkan1"  # a software adapter for WebGPU
BROWSER = "chromium chromium-driver"
MPI = "libopenmpi-dev openmpi-bin pkg-config"
PANDAS = "pandas pyarrow"  # pandas frames are passed as Arrow streams
TABLES = f"{PANDAS} polars openpyxl pyyaml"
ENCODER = "huggingface_hub tokenizers safetensors"

AREAS = {
    "base": Area("system base runtime", modules="device errors", needs=f"{VULKAN} safetensors"),
    "tensor": Area(
        "cpu tensor ops",
        modules="exchange gather golden tensor",
        needs=f"{VULKAN} {TABLES} safetensors scikit-learn",
    ),
    "rank": Area("rank", modules="rank", needs=VULKAN),
    "geometry": Area("geometry", modules="geometry_gradient lorentz", needs=VULKAN),
    "zspace": Area("zspace sot session", modules="sot zspace", needs=f"{VULKAN} scikit-learn"),
    "nn": Area(
        "nn optim",
        modules="nn optim state_files",
        needs=f"{ENCODER} {VULKAN} {PANDAS} cloudpickle networkx scikit-learn",
    ),
    "data": Area(
        "data",
        modules="dataset dataset_arrow dataset_files",
        needs=f"{TABLES} safetensors scikit-learn",
    ),
    "train": Area("train", modules="train", needs=f"{VULKAN} {TABLES} scikit-learn"),
    "io": Area("io formats", needs=f"{TABLES} biopython networkx pydot rdflib"),
    "hierarchy": Area(
        "hierarchy",
        modules="hierarchy_arrow hierarchy_files",
        needs=f"{TABLES} networkx rdflib wordnet-base",
    ),
    "embed": Area(
        "embed",
        modules="embed embed_queries embed_training",
        needs=f"{VULKAN} {PANDAS} networkx nodejs safetensors scikit-learn wordnet-base",
    ),
    "search": Area("search"),
    "view": Area("view", modules="view", needs=f"{BROWSER} {PANDAS}"),
    "semantic": Area("semantic", needs=f"{ENCODER} {VULKAN} {PANDAS} pyyaml scikit-learn"),
    "classify": Area("classify", needs=f"{ENCODER} {TABLES} scikit-learn"),
    "serve": Area(
        "serve",
        others="src/command",
        needs=f"{BROWSER} {PANDAS} jsonschema networkx prometheus-client reconciler schemathesis",
    ),
    "command": Area("command", modules="cli", needs=f"{VULKAN} pyarrow"),
    "dist": Area("dist", needs=f"{MPI} pyarrow"),
    "gpu": Area("gpu rtc wgpu", modules="wgpu wgpu_errors", needs=f"{VULKAN} scikit-learn"),
    "bridges": Area("", needs=f"{VULKAN} {TABLES} hiclass safetensors scikit-learn"),
    "random": Area("", others="tests/fuzz", needs=f"{TABLES} networkx"),
    "docs": Area(
        "",
        modules="examples snippets",
        others="examples/cpp tests/programs",
        needs=f"{ENCODER} {TABLES} {VULKAN} git ipython networkx scikit-learn",
    ),
    "package": Area(
        "",
        modules="package tools",
        others="src/command tests/consumer",
        needs=f"{VULKAN} git pkg-config pyyaml scikit-learn wordnet-base",
    ),
}


def folders_of(name: str) -> list[str]:
    area = AREAS[name]
    return [*(f"tests/unit/{unit}" for unit in area.unit.split()), *area.others.split()]


def files_of(name: str) -> list[str]:
    modules = [f"tests/python/test_{module}.py" for module in AREAS[name].modules.split()]
    return [f"tests/python/{name}", *modules]


def needs_of(name: str) -> list[str]:
    return f"{ALWAYS} {AREAS[name].needs}".split()


def main(what: str = "", *names: str) -> None:
    if not names:
        print(*AREAS)
        return
    if unknown := [name for name in names if name not in AREAS]:
        sys.exit(f"got the area {unknown[0]!r}, expected one of: {' '.join(AREAS)}")
    select = {"folders": folders_of, "files": files_of, "needs": needs_of}[what]
    print(*(word for name in names for word in select(name)))


if __name__ == "__main__":
    main(*sys.argv[1:])
