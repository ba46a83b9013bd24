"""Runs the command line."""

import os
import shlex
import subprocess
import sys

# SPIRALTORCH_PROGRAM names another one, such as that of a C++ build.
PROGRAM = shlex.split(os.environ.get("SPIRALTORCH_PROGRAM", "")) or [
    sys.executable, "-m", "spiraltorch"
]  # fmt: skip


def command(*args, **options):
    return subprocess.run(
        [*PROGRAM, *map(str, args)],
        capture_output=True,
        text=True,
        check=False,
        timeout=300,
        **options,
    )
