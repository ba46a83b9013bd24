#!/usr/bin/env python3
"""The areas that ./test.sh can build and test one at a time.

The Python tests of an area are in tests/python/AREA.

tools/areas.py                 lists them
tools/areas.py folders AREA…   prints the folders of the build that hold their C++ tests
tools/areas.py files AREA…     prints their Python tests
"""

import sys
from typing import NamedTuple


class Area(NamedTuple):
    unit: str  # folders of tests/unit
    modules: str = ""  # tests of the first release, which lie in tests/python itself
    others: str = ""  # further folders to build; those below tests/ have tests


AREAS = {
    "base": Area("system base runtime", modules="device errors"),
    "tensor": Area("cpu tensor ops", modules="exchange gather golden tensor"),
    "rank": Area("rank", modules="rank"),
    "geometry": Area("geometry", modules="geometry_gradient lorentz"),
    "zspace": Area("zspace sot session", modules="sot zspace"),
    "nn": Area("nn optim", modules="nn optim state_files"),
    "data": Area("data", modules="dataset dataset_arrow dataset_files"),
    "train": Area("train", modules="train"),
    "io": Area("io formats"),
    "hierarchy": Area("hierarchy", modules="hierarchy_arrow hierarchy_files"),
    "embed": Area("embed", modules="embed embed_queries embed_training"),
    "search": Area("search"),
    "view": Area("view", modules="view"),
    "semantic": Area("semantic"),
    "classify": Area("classify"),
    "serve": Area("serve", others="src/command"),
    "command": Area("command", modules="cli"),
    "dist": Area("dist"),
    "gpu": Area("gpu rtc wgpu", modules="wgpu wgpu_errors"),
    "bridges": Area(""),
    "random": Area("", others="tests/fuzz"),
    "docs": Area("", modules="examples snippets", others="examples/cpp tests/programs"),
    "package": Area("", modules="package tools", others="src/command tests/consumer"),
}


def folders_of(name: str) -> list[str]:
    area = AREAS[name]
    return [*(f"tests/unit/{unit}" for unit in area.unit.split()), *area.others.split()]


def files_of(name: str) -> list[str]:
    modules = [f"tests/python/test_{module}.py" for module in AREAS[name].modules.split()]
    return [f"tests/python/{name}", *modules]


def main(what: str = "", *names: str) -> None:
    if not names:
        print(*AREAS)
        return
    if unknown := [name for name in names if name not in AREAS]:
        sys.exit(f"got the area {unknown[0]!r}, expected one of: {' '.join(AREAS)}")
    select = folders_of if what == "folders" else files_of
    print(*(path for name in names for path in select(name)))


if __name__ == "__main__":
    main(*sys.argv[1:])
