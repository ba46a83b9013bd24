"""The long checks of a change or a release do what those changes need, and no more."""

import collections
import importlib
import json
import os
import shutil
import subprocess
import sys

import pytest
from conftest import ROOT

# The scripts that build and test only say how they were called.
STAND_INS = ["build_wheels.py", "check_wheels.sh", "check_sdist.sh", "check_compilers.sh"]
SILENCED = ["say", "prepare", "current_package", "cpp_tests", "cpp_tier", "python_tests"]


class Checkout:
    def __init__(self, folder):
        self.folder = folder
        self.run("git", "init", "-q", "-b", "main")

    def run(self, *command):
        own = {key: value for key, value in os.environ.items() if key not in ("SINCE", "COMPILERS")}
        return subprocess.check_output(command, cwd=self.folder, env=own, text=True)

    def write(self, name, text="changed\n"):
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def commit(self):
        self.run("git", "add", ".")
        self.run("git", "-c", "user.name=a", "-c", "user.email=a@example.org", "commit", "-qm", "a")


@pytest.fixture
def checkout(tmp_path):
    """A repository whose last release is its only commit."""
    checkout = Checkout(tmp_path.resolve())
    checkout.write(".gitignore", "build\n")
    functions = "".join(f"{name}() {{ :; }}\n" for name in SILENCED)
    checkout.write("tools/dev_build.sh", f"last_release=v1\n{functions}")
    checkout.write("build/long_checks.log", "")
    for name in "long_checks.sh", "changed_code.py":
        shutil.copy(ROOT / "tools" / name, tmp_path / "tools")
    for name in STAND_INS:
        checkout.write(f"tools/{name}", f'#!/bin/sh\necho called {name} "$@"\n').chmod(0o755)
    checkout.commit()
    checkout.run("git", "tag", "v1")
    return checkout


def calls(checkout, *arguments):
    lines = checkout.run("tools/long_checks.sh", *arguments).splitlines()
    return [line.removeprefix("called ") for line in lines if line.startswith("called ")]


def test_a_release_needs_four_parts_first_and_those_that_its_changes_touch(checkout):
    def needed(*parts):
        return checkout.run("tools/long_checks.sh", "--list", "--release", *parts).split()

    assert needed() == ["threads", "stack", "fuzz", "newest"]
    checkout.write("src/serve/page.txt")
    checkout.write("tools/check_gpu.sh")
    checkout.commit()
    assert needed() == ["threads", "stack", "fuzz", "newest", "browser", "lengths", "openrefine"]
    assert needed("gpu", "alone") == ["gpu", "alone"]

    checkout.run("git", "tag", "--delete", "v1")
    with pytest.raises(subprocess.CalledProcessError):
        needed("gpu")


def test_a_change_takes_one_compiler_and_a_release_all(checkout):
    checkout.write("tests/programs/new.txt")
    assert calls(checkout, "--changed") == ["check_compilers.sh clang-22"]
    assert calls(checkout, "--release", "compilers") == ["check_compilers.sh"]


ALL_WHEELS = [
    "build_wheels.py --only linux-x86_64 linux-aarch64:3.12 macos-arm64:3.12 windows-x86_64:3.12",
    "check_wheels.sh linux-x86_64 linux-aarch64 macos-arm64 windows-x86_64",
    "check_sdist.sh",
]


@pytest.mark.parametrize(
    ("changed", "expected"),
    [
        ("CMakeLists.txt", ["build_wheels.py --only linux-x86_64", "check_wheels.sh linux-x86_64"]),
        (
            "src/system/windows/files.cpp",
            [
                "build_wheels.py --only linux-x86_64 windows-x86_64:3.12",
                "check_wheels.sh linux-x86_64 windows-x86_64",
            ],
        ),
        ("pyproject.toml", ALL_WHEELS),
    ],
)
def test_a_release_builds_the_wheels_whose_files_changed(checkout, changed, expected):
    checkout.write(changed)
    assert calls(checkout, "--release", "wheels") == expected
    assert calls(checkout, "wheels") == ALL_WHEELS


HEADER = "include/spiraltorch/ops/sum.hpp"
SOURCES = {
    "src/nn/user.cpp": '#include "spiraltorch/ops/sum.hpp"\n#include "nn/own.hpp"\n',
    "src/ops/sum.cpp": '#include "spiraltorch/ops/sum.hpp"\n',
    "src/ops/other.cpp": "#include <vector>\n",
    "bench/bench.cpp": "",
}


@pytest.mark.parametrize(
    ("changed", "text", "expected"),
    [
        ("docs/page.md", "", ""),
        ("src/ops/other.cpp", "", "src/ops/other.cpp"),
        ("src/ops/other.cpp", "#include <vector>  // A comment.\n", ""),
        (HEADER, "// A comment.\n#include <span>\n", ""),
        ("src/nn/own.hpp", "int own();", "src/nn/user.cpp"),
        (HEADER, "#include <span>\nint sum();\n", "bench/bench.cpp src/ops/sum.cpp"),
        (HEADER, "int sum();\n", "bench/bench.cpp src/nn/user.cpp src/ops/sum.cpp"),
    ],
)
def test_alone_compiles_the_sources_that_may_lack_an_include(checkout, changed, text, expected):
    checkout.write(HEADER, "#include <span>\n")
    entries = [
        {"file": str(checkout.write(name, content)), "command": f"c++ -o {name}.o -c {name}"}
        for name, content in SOURCES.items()
    ]
    checkout.write("build/compile_commands.json", json.dumps(entries))
    checkout.commit()

    checkout.write(changed, text)
    printed = checkout.run(sys.executable, ROOT / "tools" / "changed_objects.py", "build", "HEAD")
    assert printed.split() == [f"{source}.o" for source in expected.split()]


@pytest.mark.parametrize(
    ("name", "before", "after", "counts"),
    [
        (
            "a.cpp",
            "int f(int a){return a;} // old",
            "/* new */ int f(int a) {\n return a;\n}",
            False,
        ),
        ("a.cuh", "int a = 1'000; // it's old", "int a = 1'000; // it's new", False),
        ("a.hpp", "#define A 1 + \\\n  2", "#define A 1 + 2  // three\n", False),
        ("a.wgsl", "let a = 1u; // old", "// new\nlet a=1u;", False),
        ("a.wgsl", "let a = 1u;", "let a = 2u;", True),
        ("a.cpp", 'f("http://old");', 'f("http://new");', True),
        ("a.cpp", 'f(R"x(")\n// old\n)x");', 'f(R"x(")\n// new\n)x");', True),
        ("a.cpp", """f('"', "// old");""", """f('"', "// new");""", True),
        ("a.cpp", "a = b - -c;", "a = b--c;", True),
        ("a.hpp", "#define A(x) x", "#define A (x) x", True),
        ("a.hpp", "#define A\nint a;", "#define A int a;", True),
        ("a.py", "def f():\n  'Old.'\n  return 'a'", '"""New."""\ndef f(): return "a"  # b', False),
        ("a.py", "def f():\n  return 'old'", "def f():\n  return 'new'", True),
        ("a.py", "if a:\n  b()\n  c()", "if a:\n  b()\nc()", True),
        ("a.py", "a = 1", "a = (", True),
        ("a.sh", "# old", "# new", True),
    ],
)
def test_comments_docstrings_and_formatting_are_no_change(checkout, name, before, after, counts):
    checkout.write(name, before)
    checkout.commit()
    checkout.write(name, after)
    assert checkout.run(sys.executable, "tools/changed_code.py", "HEAD").split() == [name] * counts


def test_a_comment_picks_no_part_but_a_removed_file_does(checkout):
    source = checkout.write("src/backend/gpu/wgsl/sum.wgsl", "// old\n")
    checkout.commit()
    source.write_text("// new\n")
    assert checkout.run("tools/long_checks.sh", "--list", "--changed").split() == []
    source.unlink()
    assert checkout.run("tools/long_checks.sh", "--list", "--changed").split() == ["gpu"]


@pytest.fixture
def sampling(monkeypatch):
    monkeypatch.syspath_prepend(ROOT / "tools")
    return importlib.import_module("sampling")


def test_a_sample_has_each_test_and_subject_and_more_of_a_changed_one(sampling):
    cases = [sampling.Case(f"{s} {i}", "table", s) for s in "ab" for i in range(60)]
    cases += [sampling.Case("c 0", "table", "c"), sampling.Case("d 0", "single")]
    kept = sampling.sample(cases, "commit", changed={"a"})
    counts = collections.Counter(name[0] for name in kept)
    assert counts == {"a": 60 // 5, "b": 60 // 12, "c": 1, "d": 1}
    assert sampling.sample(cases[::-1], "commit", changed={"a"}) == kept

    in_any_release = set().union(*(sampling.sample(cases, str(n), ()) for n in range(300)))
    assert len(in_any_release) == len(cases)


def test_a_changed_kernel_keeps_more_of_its_sources(checkout, sampling, monkeypatch):
    checkout.write("src/backend/gpu/wgsl/ball_rows.wgsl")
    monkeypatch.chdir(checkout.folder)
    texts = [checkout.folder / f"{name}-{i}.cu" for name in ("ball_sum", "fill") for i in range(10)]
    kept = importlib.import_module("check_kernels").sampled(texts, "v1")
    assert [text.name.split("-")[0] for text in kept] == ["ball_sum", "ball_sum", "fill"]


def test_the_sample_of_the_gpu_tests_knows_every_case(sampling):
    sources = (ROOT / "tests" / "unit" / "gpu").glob("*.cpp")
    count = sum(source.read_text(encoding="utf-8").count("TEST_CASE") for source in sources)
    assert len(importlib.import_module("sample_gpu_tests").cases_of(ROOT)) == count


LAYER_TESTS = """
import pytest

@pytest.mark.parametrize("size", range(3))
def test_quick(size): pass

@pytest.mark.tier("deployment")
@pytest.mark.parametrize("mode", [*range(10), "unwanted"])
@pytest.mark.parametrize("layer", [pytest.param(x, marks=pytest.mark.subject(x)) for x in "AB"])
def test_compiles(layer, mode): pass
"""


def test_pytest_samples_the_long_cases_only_with_a_base(checkout):
    for name in "tools/sampling.py", "tests/python/conftest.py":
        checkout.write(name, (ROOT / name).read_text(encoding="utf-8"))
    checkout.write("tests/python/reading_invariants.py", "check_invariants = None\n")
    checkout.write("tests/python/test_layers.py", LAYER_TESTS)
    checkout.write("python/spiraltorch/torch/layer.py", "class A: pass\n")

    command = sys.executable, "-m", "pytest", "-q", "-k", "not unwanted", "tests/python"
    assert "23 passed" in checkout.run(*command)
    printed = checkout.run("env", "SINCE=v1", *command)
    assert "leaves out 17 of 20 cases" in printed  # A keeps two, and B one
    assert "6 passed" in printed


BRIDGE_TESTS = """
import pytest

@pytest.mark.parametrize("row", range(11))
def test_small(row): pass

@pytest.mark.parametrize("row", range(36))
def test_large(row): pass
"""


def test_only_large_tables_of_the_bridges_are_sampled(checkout):
    for name in "tools/sampling.py", "tests/python/conftest.py":
        checkout.write(name, (ROOT / name).read_text(encoding="utf-8"))
    checkout.write("tests/python/reading_invariants.py", "check_invariants = None\n")
    checkout.write("tests/python/bridges/test_bridge.py", BRIDGE_TESTS)
    checkout.write("tests/python/test_other.py", BRIDGE_TESTS)

    command = sys.executable, "-m", "pytest", "-q", "tests/python", "--sample-bridges=v1"
    assert f"{11 + 36 // 12 + 11 + 36} passed" in checkout.run(*command)
