#!/usr/bin/env python3
"""Lists the test sources that took longest to compile and the slowest tests of the last ./test.sh.

    tools/slowest_tests.py [COUNT]

Times are wall-clock seconds, of jobs that ran beside others.
"""

import collections
import pathlib
import re
import sys
from xml.etree import ElementTree

BUILD = pathlib.Path(__file__).resolve().parents[1] / "build" / "dev"


def sources_of(target: str) -> str:
    """Names the sources of a target. For a unity build's object, these are the included sources."""
    unit = BUILD / target.removesuffix(".o")
    if not unit.exists():
        return re.sub(r"CMakeFiles/[^/]+/", "", target.removesuffix(".o"))
    paths = re.findall(r'#include "(.+)"', unit.read_text(encoding="utf-8"))
    names = " ".join(pathlib.Path(path).name for path in paths)
    return f"{target.partition('CMakeFiles')[0]}{names}"


def compile_times() -> dict[str, float]:
    lines = (BUILD / ".ninja_log").read_text(encoding="utf-8").splitlines()[1:]
    return {
        sources_of(target): (int(end) - int(start)) / 1000
        for start, end, _, target, _ in (line.split("\t") for line in lines)
        if target.startswith("tests/") and target.endswith(".o")
    }


def run_times() -> dict[str, float]:
    """Returns each test's run time, summed over the cases of a parametrised test."""
    seconds: dict[str, float] = collections.defaultdict(float)
    for report in ("ctest.xml", "pytest.xml", "bridges.xml"):
        if not (BUILD / report).exists():  # ./test.sh alone does not test the bridges
            continue
        for case in ElementTree.parse(BUILD / report).iter("testcase"):
            name = re.split(r"[\[@]", case.attrib["name"])[0]
            module = case.attrib["classname"].removeprefix("tests.python.").replace(".", "/")
            label = name if report == "ctest.xml" else f"{module}.py::{name}"
            seconds[label] += float(case.attrib["time"])
    return seconds


def main(count: str = "30") -> None:
    if not (BUILD / "pytest.xml").exists():
        sys.exit("got no report of the tests in build/dev: run ./test.sh first")
    for title, seconds in (("compiling", compile_times()), ("running", run_times())):
        print(f"{sum(seconds.values()):6.0f} s  {title}, in all")
        for name in sorted(seconds, key=seconds.__getitem__, reverse=True)[: int(count)]:
            print(f"{seconds[name]:6.1f} s  {name}")
        print()


if __name__ == "__main__":
    main(*sys.argv[1:])
