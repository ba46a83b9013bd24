"""C++ statements that would silently do the wrong thing get a diagnostic, and correct ones none."""

import os
import re
import shutil
import subprocess

import pytest
from conftest import CXX

MARK = re.compile(r"; +// (clang )?(error|warning): (.+)")
DIAGNOSTIC = re.compile(r"^(.+?):(\d+):\d+: (?:fatal )?(error|warning): (.+)", re.MULTILINE)


@pytest.mark.parametrize(
    "compiler", [CXX, pytest.param("clang++-22", marks=pytest.mark.tier("compilers"))]
)
def test_exactly_the_marked_statements_get_a_diagnostic(root, compiler):
    if shutil.which(compiler) is None:
        pytest.skip(f"{compiler} is missing")
    is_clang = b"clang" in subprocess.check_output([compiler, "--version"])
    source = root / "tests" / "programs" / "traps.cpp"
    expected = {
        (str(source), number, mark[2]): mark[3]
        for number, line in enumerate(source.read_text("utf-8").splitlines(), 1)
        if (mark := MARK.search(line)) and (is_clang or not mark[1])
    }

    flags = ["-std=c++23", "-fsyntax-only", "-Wall", "-Wextra", f"-I{root}/include"]
    flags += ["-Wno-missing-field-initializers", "-Wno-pessimizing-move"]
    flags += ["-ferror-limit=0", "-stdlib=libc++"] if is_clang else []
    output = subprocess.run(
        [compiler, *flags, source],
        capture_output=True,
        text=True,
        check=False,
        env=os.environ | {"LC_ALL": "C"},
    ).stderr
    found = {(m[1], int(m[2]), m[3]): m[4] for m in DIAGNOSTIC.finditer(output)}

    assert expected
    assert found.keys() == expected.keys(), output
    for place, word in expected.items():
        assert re.search(word, found[place]), place
