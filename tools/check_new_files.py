#!/usr/bin/env python3
"""Runs ruff, mypy and clang-tidy on the files that are new since the first release.

    build/venv/bin/python tools/check_new_files.py [--build build/dev] [--all]

Run from the repository root, with the Python that has ruff and mypy. Files that stood at that
commit are left alone, moved ones too. clang-tidy reads the compile commands of the build folder.
Unless --all is given, it reads only the files that the branch changes: those that differ from its
merge base with the environment's SPIRALTORCH_BASE, or else with main. Without any difference it
reads the last commit's.
"""

import argparse
import functools
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
from collections.abc import Callable, Iterable, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any

RELEASED = "997f6e4"
CPP = ("src/", "include/", "python/src/", "bench/")
# Tests, and programs whose exact text is specified.
UNTYPED = ("tests/", "examples/session/")
# Implementations for other operating systems, whose headers Linux lacks.
ELSEWHERE = ("src/system/macos/", "src/system/windows/", "src/backend/wgpu/windows")
# Files of the first release that were moved and changed too much for git to see a rename.
MOVED = {
    "include/spiraltorch/hierarchy/hierarchy.hpp",
    "include/spiraltorch/view/view.hpp",
    "src/embed/evaluate/evaluation.cpp",
    "src/embed/files/embedding_file.cpp",
    "src/embed/query/queries.cpp",
    "src/embed/train/forest.cpp",
    "src/embed/train/schedule.cpp",
    "src/embed/train/schedule.hpp",
    "src/embed/train/training.cpp",
    "src/embed/train/training.hpp",
    "src/hierarchy/ancestors.cpp",
    "src/hierarchy/closure.cpp",
    "src/hierarchy/hierarchy.cpp",
    "src/hierarchy/hierarchy_builder.hpp",
    "src/hierarchy/readers.hpp",
    "src/hierarchy/split.cpp",
    "src/hierarchy/wordnet.cpp",
    "src/view/view.cpp",
}
# These options serve GCC's precompiled headers.
GCC_ONLY = ("-Winvalid-pch", "-munroll-only-small-loops", "-mvzeroupper")
CLANG_TIDY = "clang-tidy-22"
DATABASE = "compile_commands.json"


def git(*arguments: str) -> list[str]:
    """Runs git, and returns the NUL-terminated names that it prints."""
    done = subprocess.run(["git", *arguments], check=True, capture_output=True, text=True)
    return done.stdout.split("\0")[:-1]


def is_known(commit: str) -> bool:
    command = ["git", "cat-file", "-e", commit + "^{commit}"]
    return subprocess.run(command, capture_output=True, check=False).returncode == 0


def untracked_files() -> list[str]:
    return git("ls-files", "-z", "--others", "--exclude-standard")


def new_files(released: str = RELEASED) -> list[str]:
    """Returns the files of the current checkout that are untracked or were added since
    `released`."""
    if not is_known(released):
        sys.exit(
            f"commit {released}: this clone lacks it, and new is what it lacks: fetch the whole "
            "history (git fetch --unshallow)"
        )
    added = git("diff", "-z", "--name-only", "--diff-filter=A", "-M", "-l0", released)
    return sorted({*added, *untracked_files()} - MOVED)


def differences(base: str) -> set[str]:
    """Returns the files that are untracked, or differ from the merge base with `base`."""
    tracked = git("diff", "-z", "--name-only", "--no-renames", "--merge-base", base)
    return {*tracked, *untracked_files()}


def branch_base() -> str | None:
    """Returns the commit that the branch's changes are counted from, or None if there is none."""
    bases = filter(is_known, (os.environ.get("SPIRALTORCH_BASE", ""), "origin/main", "main"))
    base = next(bases, "HEAD")
    if is_known(base) and differences(base):
        return base
    return "HEAD~" if is_known("HEAD~") else None


def changed_files(names: list[str]) -> list[str]:
    """Returns the changed files among `names`. Returns all of them if there is no base commit or
    `.clang-tidy` has changed."""
    base = branch_base()
    if base is None:
        return names
    changed = differences(base)
    return names if ".clang-tidy" in changed else [name for name in names if name in changed]


def python_files(names: Iterable[str]) -> list[str]:
    return [name for name in names if name.endswith(".py")]


def typed_files(names: Iterable[str]) -> list[str]:
    return [name for name in python_files(names) if not name.startswith(UNTYPED)]


def cpp_files(names: Iterable[str]) -> list[str]:
    here = [name for name in names if name.startswith(CPP) and not name.startswith(ELSEWHERE)]
    return [name for name in here if name.endswith((".cpp", ".hpp"))]


def for_clang(command: Sequence[str], alone: Callable[[str], str]) -> list[str]:
    """Rewrites a GCC command to use a plain header, because clang would try to load GCC's
    precompiled one. `alone` returns the path of a copy with no precompiled file beside it."""
    words = [word for word in command if word not in GCC_ONLY]
    return [alone(word) if word.endswith("cmake_pch.hxx") else word for word in words]


def with_sources(entry: dict[str, Any]) -> list[dict[str, Any]]:
    """Returns a compile command entry and, for a unity file, an entry for each source that it
    includes. Otherwise clang would guess a command from a file with a similar name."""
    unit = pathlib.Path(entry["file"])
    text = unit.read_text(encoding="utf-8") if unit.parent.name in ("units", "Unity") else ""
    return [entry] + [
        {**entry, "file": source, "command": entry["command"].replace(str(unit), source)}
        for source in re.findall(r'^#include "(.+\.cpp)"$', text, re.MULTILINE)
    ]


def units_of(build: pathlib.Path) -> dict[str, str]:
    """Maps each source of a unity build to the unity file that includes it."""
    compiled = json.loads((build / DATABASE).read_text(encoding="utf-8"))
    return {one["file"]: entry["file"] for entry in compiled for one in with_sources(entry)[1:]}


def write_header_units(names: Sequence[str], build: pathlib.Path) -> dict[str, str]:
    """Writes a unity file per layer for the headers with no source in `names`, and maps each header
    to it. Most of a check's time goes to the standard library. Highway's kernel headers are left
    out."""
    layers: dict[str, list[str]] = {}
    for name in names:
        if name.endswith(".hpp") and name[:-3] + "cpp" not in names and "-inl." not in name:
            layer = "-".join(name.split("/")[:-1][:2])
            layers.setdefault(layer, []).append(str(pathlib.Path(name).resolve()))
    folder = build.resolve() / "clang-tidy"
    folder.mkdir(exist_ok=True)
    units: dict[str, str] = {}
    for layer, headers in layers.items():
        unit = folder / f"{layer}.cpp"
        unit.write_text("".join(f'#include "{header}"\n' for header in headers), encoding="utf-8")
        units |= dict.fromkeys(headers, str(unit))
    return units


def entry_beside(header: str, unit: str, entries: Sequence[dict[str, Any]]) -> dict[str, Any]:
    """Returns a compile command for a header's unity file, copied from the nearest source."""
    near = max(entries, key=lambda entry: len(os.path.commonpath([entry["file"], header])))
    return {**near, "file": unit, "command": near["command"].replace(near["file"], unit)}


def write_database(build: pathlib.Path, header_units: dict[str, str]) -> pathlib.Path:
    """Writes compile commands that clang understands, and returns their folder."""
    folder = build.resolve() / "clang-tidy"

    @functools.cache
    def copied(header: str) -> str:
        return shutil.copyfile(header, str(folder / header.strip("/").replace("/", "-")))

    compiled = json.loads((build / DATABASE).read_text(encoding="utf-8"))
    entries = [one for entry in compiled for one in with_sources(entry)]
    sources = [entry for entry in entries if "cmake_pch" not in entry["file"]]
    one_header = {unit: header for header, unit in header_units.items()}
    entries += [entry_beside(header, unit, sources) for unit, header in one_header.items()]
    for entry in entries:
        entry["arguments"] = for_clang(shlex.split(entry.pop("command")), copied)
    (folder / DATABASE).write_text(json.dumps(entries), encoding="utf-8")
    return folder


def run(*command: str) -> tuple[bool, str]:
    """Runs a command, and returns whether it succeeded and its output."""
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    return done.returncode == 0, done.stdout + done.stderr


def ruff(names: list[str], _: pathlib.Path) -> list[tuple[bool, str]]:
    tool = (sys.executable, "-m", "ruff")
    return [
        run(*tool, "check", "--force-exclude", *names),
        run(*tool, "format", "--check", "--force-exclude", *names),
    ]


def mypy(names: list[str], build: pathlib.Path) -> list[tuple[bool, str]]:
    os.environ["MYPYPATH"] = "python"  # the package's stubs
    options = ("--strict", "--follow-imports=silent", f"--cache-dir={build / 'mypy'}")
    return [run(sys.executable, "-m", "mypy", *options, *names)]


def clang_tidy(names: list[str], build: pathlib.Path) -> list[tuple[bool, str]]:
    if shutil.which(CLANG_TIDY) is None:
        return [(False, f"it is not installed (Debian's package {CLANG_TIDY})\n")]
    if not (build / DATABASE).exists():
        return [(False, f"{build / DATABASE}: not there: cmake --preset dev makes it\n")]
    header_units = write_header_units(names, build)
    database = write_database(build, header_units)
    units = units_of(build) | header_units
    # Group the files by translation unit, so that a unity file is parsed once.
    places: dict[str, list[str]] = {}
    for name in names:
        if name.endswith(".hpp") and name[:-3] + "cpp" in names:
            continue
        places.setdefault(units.get(str(pathlib.Path(name).resolve()), name), []).append(name)

    def check(place: str) -> tuple[bool, str]:
        # Report only on these files and their same-named headers, not on other includes.
        wanted = [{"name": name[:-3] + end} for name in places[place] for end in ("cpp", "hpp")]
        options = (f"-p={database}", "--header-filter=.*", f"--line-filter={json.dumps(wanted)}")
        # Turn off these compiler warnings: GCC checks them, and they would pass the line filter.
        extra = ("--extra-arg=-Wno-shadow", "--extra-arg=-Wno-unknown-warning-option")
        # Clang would take the system's libstdc++, which may be too old. The wheels have libc++.
        return run(CLANG_TIDY, "--quiet", *options, *extra, "--extra-arg=-stdlib=libc++", place)

    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        return list(pool.map(check, places))


def main() -> int:
    p = argparse.ArgumentParser(description="Checks files that are new since the first release.")
    p.add_argument("--build", type=pathlib.Path, default=pathlib.Path("build/dev"))
    p.add_argument("--all", action="store_true", help="clang-tidy reads unchanged files too")
    arguments = p.parse_args()
    build = arguments.build
    names = new_files()
    failed = False
    for tool, select in ((ruff, python_files), (mypy, typed_files), (clang_tidy, cpp_files)):
        chosen = select(names)
        if tool is clang_tidy and not arguments.all:
            chosen = changed_files(chosen)
        findings = [text for content, text in tool(chosen, build) if not content] if chosen else []
        print(*findings, sep="", end="")
        verdict = "see above" if findings else "nothing found"
        print(f"{tool.__name__.replace('_', '-')}: {len(chosen)} files, {verdict}", flush=True)
        failed = failed or bool(findings)
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
