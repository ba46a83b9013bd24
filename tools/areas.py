#!/usr/bin/env python3
"""The areas that ./test.sh can build and test one at a time.

tools/areas.py                 lists them
tools/areas.py folders AREA…   prints the folders of the build that hold their C++ tests
tools/areas.py files AREA…     prints their Python tests
"""

import pathlib
import sys
from typing import NamedTuple

ROOT = pathlib.Path(__file__).resolve().parents[1]


class Area(NamedTuple):
    unit: str  # folders of tests/unit
    python: str  # patterns of tests/python/test_*.py
    others: str = ""  # further folders to build; those below tests/ have tests


AREAS = {
    "base": Area(
        "system base runtime",
        "device errors interruptions special_files processes progress* scopes writers",
    ),
    "tensor": Area(
        "cpu tensor ops",
        "array_arguments everyday_gradients exchange foreign_arrays gather golden masks tensor* "
        "custom_functions embedding_tables sparse special_functions",
    ),
    "rank": Area("rank", "empty_selections rank"),
    "geometry": Area("geometry", "ball_view geometry* group_means lorentz* wrapped_normal"),
    "zspace": Area("zspace sot session", "paths sot text_encoders trace* transport* zspace*"),
    "nn": Area("nn optim", "copies graph_* learnable_ball losses nn* optim schedules state_files"),
    "data": Area("data", "arrow_columns cells dataset* table_cells tables"),
    "train": Area("train", "fit* metrics prediction roundtable table_rules table_training train*"),
    "io": Area("io formats", "formats* reader_values"),
    "hierarchy": Area("hierarchy", "hierarchy*"),
    "embed": Area("embed", "distances embed embed_* growth relatives"),
    "search": Area("search", "search*"),
    "view": Area("view", "view*"),
    "semantic": Area("semantic", "semantic* sentence_encoder"),
    "classify": Area("classify", "classifier* clusters result_tables"),
    "serve": Area("serve", "serve*", "src/command"),
    "command": Area("command", "cli* unused_options"),
    "dist": Area("dist", "dist dist_*"),
    "gpu": Area("gpu rtc wgpu", "gpu_* wgpu*"),
    "bridges": Area("", "encoder_rules jax sklearn* torch*"),
    "random": Area("", "damaged_pickles random_programs round_trips", "tests/fuzz"),
    "docs": Area(
        "",
        "cpp_page docstrings examples guide help kernels_page links site snippets",
        "examples/cpp tests/programs",
    ),
    "package": Area(
        "",
        "compat cpp_traps familiar_names headers namesake package stable_abi tools types",
        "src/command tests/consumer",
    ),
}


def folders_of(area: Area) -> list[str]:
    return [*(f"tests/unit/{name}" for name in area.unit.split()), *area.others.split()]


def files_of(area: Area) -> list[str]:
    folder = ROOT / "tests" / "python"
    found = {path for name in area.python.split() for path in folder.glob(f"test_{name}.py")}
    return sorted(path.relative_to(ROOT).as_posix() for path in found)


def main(what: str = "", *names: str) -> None:
    if not names:
        print(*AREAS)
        return
    if unknown := [name for name in names if name not in AREAS]:
        sys.exit(f"got the area {unknown[0]!r}, expected one of: {' '.join(AREAS)}")
    select = folders_of if what == "folders" else files_of
    print(*(path for name in names for path in select(AREAS[name])))


if __name__ == "__main__":
    main(*sys.argv[1:])
