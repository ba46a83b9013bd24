#!/usr/bin/env python3
"""Runs a sample of the cases of the CTest label `long-gpu`, for the changes since BASE.

    tools/sample_gpu_tests.py BUILD BASE

Run from the repository root. A case's subject is its file in tests/unit/gpu. CTest cannot pass a
filter to a test, so this program starts the tests itself, in the environments that CTest names.
"""

import json
import os
import re
import subprocess
import sys
from pathlib import Path

from changed_code import merge_base
from sampling import Case, changed_kernels, sample, summary


def cases_of(root: Path) -> list[Case]:
    return [
        Case(name, subject=source.stem)
        for source in (root / "tests" / "unit" / "gpu").glob("*.cpp")
        for name in re.findall(r'TEST_CASE\(\s*"(.+?)"', source.read_text(encoding="utf-8"))
    ]


def main(build: str, base: str) -> int:
    root = Path.cwd()
    cases = cases_of(root)
    commit, changed = merge_base(root, base), changed_kernels(root, base, cases)
    listing = ["ctest", "--test-dir", build, "-L", "^long-gpu$", "--show-only=json-v1"]

    # CTest has two halves for each device. The sample replaces both, and differs between devices.
    runs = []
    for test in json.loads(subprocess.check_output([*listing, "-E", r"\.points$"]))["tests"]:
        kept = sample(cases, f"{commit} {test['name']}", changed)
        print(f"{test['name']}: {summary(len(kept), len(cases), base)}", flush=True)
        properties = {entry["name"]: entry["value"] for entry in test["properties"]}
        environment = os.environ | dict(pair.split("=", 1) for pair in properties["ENVIRONMENT"])
        names = ",".join(name.replace(",", "?") for name in sorted(kept))  # commas separate filters
        command = ["timeout", str(properties["TIMEOUT"]), test["command"][0], f"-tc={names}"]
        runs.append(subprocess.Popen(command, env=environment, cwd=properties["WORKING_DIRECTORY"]))

    if not runs:
        sys.exit(f"{build} has no test with the label long-gpu: configure it with PyPI's wgpu")
    statuses = [run.wait() for run in runs]
    return int(any(statuses))


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
