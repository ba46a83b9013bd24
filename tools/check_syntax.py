#!/usr/bin/env python3
"""Checks the sources of build/dev with another compiler, without generating code.

Run it from the repository root, after the build. Warnings do not count.
"""

import argparse
import json
import os
import re
import shlex
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from changed_objects import affected_sources
from check_new_files import DATABASE, GCC_ONLY, branch_base

BUILD = Path("build/dev")


def sources_of(entry: dict[str, Any]) -> list[str]:
    """Returns the project's own sources that a compile command reads."""
    unit = Path(entry["file"])
    is_generated = unit.is_relative_to(BUILD.resolve())
    text = unit.read_text(encoding="utf-8") if is_generated else ""
    files = [unit, *map(Path, re.findall(r'^#include "(.+\.cpp)"$', text, re.MULTILINE))]
    own = [file.relative_to(Path.cwd()) for file in files if file.is_relative_to(Path.cwd())]
    return [str(file) for file in own if file.parts[0] not in ("build", "bench")]


def is_kernel(entry: dict[str, Any]) -> bool:
    return Path(entry["file"]).parent.name == "kernels"


def changed_entries(entries: list[dict[str, Any]], base: str) -> list[dict[str, Any]]:
    """Returns the commands that read a changed source, and one for each changed header."""
    affected = affected_sources([name for entry in entries for name in sources_of(entry)], base)
    return [entry for entry in entries if not affected.isdisjoint(sources_of(entry))]


def command_of(entry: dict[str, Any], compiler: list[str], depth: list[str]) -> list[str]:
    command = [*compiler, "-w", *depth]
    words = iter(shlex.split(entry["command"])[1:])
    for word in words:
        if word in ("-o", "-c"):
            next(words)
        elif word not in GCC_ONLY and not word.startswith("-O"):
            command.append(word)
    return [*command, entry["file"]]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("compiler", help="its command, which may have options")
    parser.add_argument(
        "--changed",
        action="store_true",
        help="only what the branch changes, as for clang-tidy in check_new_files.py",
    )
    parser.add_argument(
        "--cross",
        action="store_true",
        help="only the library, and its kernels as far as their instructions",
    )
    arguments = parser.parse_args()

    entries = json.loads((BUILD / DATABASE).read_text(encoding="utf-8"))
    entries = [entry for entry in entries if sources_of(entry)]
    if arguments.cross:
        entries = [entry for entry in entries if "spiraltorch.dir" in entry["command"]]
    if arguments.changed and (base := branch_base()):
        entries = changed_entries(entries, base)

    def passes(entry: dict[str, Any]) -> bool:
        # Whether a kernel's instructions fit its target shows only when they are generated.
        is_compiled = arguments.cross and is_kernel(entry)
        depth = ["-S", "-O1", "-o", os.devnull] if is_compiled else ["-fsyntax-only"]
        command = command_of(entry, shlex.split(arguments.compiler), depth)
        return subprocess.run(command, cwd=entry["directory"], check=False).returncode == 0

    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        results = list(pool.map(passes, entries))
    print(f"{sum(results)} of {len(results)} translation units pass.")
    return int(not all(results))


if __name__ == "__main__":
    sys.exit(main())
