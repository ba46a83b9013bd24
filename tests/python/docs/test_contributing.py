"""The commands of CONTRIBUTING.md test something, and they test the sources as they are."""

import pathlib
import re
import subprocess

import pytest
from conftest import ROOT

import spiraltorch as st

# They need the build of ./test.sh, and one of them is that script.
pytestmark = pytest.mark.tier("lint")
PAGE = (ROOT / "CONTRIBUTING.md").read_text(encoding="utf-8")
EXPECTED = {
    "./test.sh --help": r"Areas: .*\brank\b",
    "./test.sh": r"100% tests passed(?s:.*)\b[1-9]\d* passed",
    "build/venv/bin/pytest": r"\b[1-9]\d* passed",
    "cmake": r"no work to do|Linking",
    "build/dev/tests": r"test cases: +[1-9]",
}


def test_each_command_runs_tests():
    commands = "".join(re.findall(r"```sh\n(.*?) *```", PAGE, re.DOTALL)).splitlines()
    assert len(commands) >= len(EXPECTED)
    for command in map(str.strip, commands):
        done = subprocess.run(["bash", "-c", command], cwd=ROOT, capture_output=True, text=True)
        assert done.returncode == 0, done.stdout + done.stderr
        expected = next(text for start, text in EXPECTED.items() if command.startswith(start))
        assert re.search(expected, done.stdout), command


def test_the_installed_package_is_the_sources():
    installed, sources = pathlib.Path(st.__file__).parent, ROOT / "python" / "spiraltorch"
    files = [path.relative_to(sources) for path in sources.rglob("*.py")]
    assert files and [f for f in files if not (installed / f).samefile(sources / f)] == []
