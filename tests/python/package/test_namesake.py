"""Imports beside files of a distribution called `spiraltorch`."""

import pathlib
import subprocess
import sys

import pytest

import spiraltorch as st

PACKAGE = pathlib.Path(st.__file__).parent


@pytest.fixture
def site(tmp_path):
    """A folder with the package, its files linked; and what an import from there says."""
    (tmp_path / "spiraltorch").mkdir()
    for path in PACKAGE.iterdir():
        if path.name != "__pycache__":
            (tmp_path / "spiraltorch" / path.name).symlink_to(path)
    return tmp_path


def imported(site):
    source = f"import sys; sys.path.insert(0, {str(site)!r})\nimport spiraltorch; print('fine')"
    return subprocess.run(
        [sys.executable, "-S", "-E", "-s", "-c", source],
        capture_output=True, text=True, check=False,
    )  # fmt: skip


def without_core(site):
    for path in (site / "spiraltorch").glob("_core.*"):
        path.unlink()


def test_a_package_alone_is_silent(site):
    (site / "spiraltorch_cpp-0.1.0.dist-info").mkdir()
    done = imported(site)
    assert (done.stdout, done.stderr) == ("fine\n", "")


@pytest.mark.parametrize("name", ["spiraltorch-0.1.0.dist-info", "SpiralTorch-9.dist-info"])
def test_an_import_that_works_warns_once(site, name):
    (site / "spiraltorch_cpp-0.1.0.dist-info").mkdir()
    (site / name).mkdir()
    done = imported(site)
    assert done.stdout == "fine\n" and done.stderr.count("UsageWarning") == 1
    assert done.stderr.startswith("<string>:2: ")  # the line that imports
    assert name in done.stderr and "pip uninstall spiraltorch spiraltorch-cpp" in done.stderr


@pytest.mark.parametrize("core, reason", [(None, "_core"), ("Tensor = 1", "cannot import name")])
@pytest.mark.parametrize("shared", [True, False])
def test_an_import_that_fails_says_what_to_do(site, core, reason, shared):
    without_core(site)
    if core is not None:
        (site / "spiraltorch" / "_core.py").write_text(core)
    if shared:
        (site / "spiraltorch-0.4.0.dist-info").mkdir()
    done = imported(site)
    last = done.stderr[done.stderr.rindex("ImportError: ") :]
    assert done.returncode == 1 and reason in last
    assert ("pip uninstall spiraltorch spiraltorch-cpp" in last) == shared
