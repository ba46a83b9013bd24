#!/usr/bin/env python3
"""Prints the objects of a build whose sources may lack an #include after the changes since BASE.

    tools/changed_objects.py BUILD BASE

These are the changed sources, one source that includes each changed header, and all that include a
header which lost an #include. A changed public header adds the benchmarks, which no other check
compiles. A change of only comments or formatting does not count. Run from the repository root.
BUILD is configured without units.
"""

import json
import re
import shlex
import subprocess
import sys
from pathlib import Path

from changed_code import changed_paths


def git(*arguments: str) -> str:
    return subprocess.check_output(["git", *arguments], text=True)


def objects_by_source(build: Path) -> dict[str, list[str]]:
    objects: dict[str, list[str]] = {}
    for entry in json.loads((build / "compile_commands.json").read_text(encoding="utf-8")):
        source = Path(entry["file"])
        if source.is_relative_to(Path.cwd()) and source.exists():
            words = shlex.split(entry["command"])
            name = str(source.relative_to(Path.cwd()))
            objects.setdefault(name, []).append(words[words.index("-o") + 1])
    return objects


def includes_of(source: str) -> list[str]:
    text = Path(source).read_text(encoding="utf-8")
    return re.findall(r'^#include ["<](.+\.hpp)[">]', text, re.MULTILINE)


def affected_sources(sources: list[str], base: str) -> set[str]:
    differences = ("diff", "--no-renames", "--merge-base", base)
    changed = changed_paths(Path.cwd(), base)
    affected = set(changed) & set(sources)

    includes = {source: includes_of(source) for source in sources}
    for header in (name for name in changed if name.endswith(".hpp")):
        users = [s for s in sources if any(f"/{header}".endswith(f"/{i}") for i in includes[s])]
        if "\n-#include" in git(*differences, "--", header):
            affected.update(users)
        elif users and affected.isdisjoint(users):
            affected.add(max(users, key=lambda user: Path(user).stem == Path(header).stem))
        if header.startswith("include/"):
            affected.update(source for source in sources if source.startswith("bench/"))
    return affected


def main(build: str, base: str) -> None:
    objects = objects_by_source(Path(build))
    for source in sorted(affected_sources(list(objects), base)):
        print(*objects[source], sep="\n")


if __name__ == "__main__":
    main(*sys.argv[1:])
