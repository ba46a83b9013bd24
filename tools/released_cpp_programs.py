"""Tests of the last release's programs in C++, one for each page and each example.

`tools/check_last_release.sh` copies this file beside that release's `test_snippets.py`. That file
compiles all pages together, so one broken program would hide the others.
"""

# mypy: disable-error-code="import-not-found"

import pathlib
import subprocess

import pytest
import test_snippets
from conftest import ROOT
from manual_programs import PAGES, add_files, programs

EXAMPLES = ROOT / "build" / "examples"
ARGUMENTS = {
    "generate": ["tests/compat/0.8.0/files/layers-counter.safetensors", "4", "6", "7"],
    "plugin_host": [str(EXAMPLES / "plugin.so")],
    "table": ["examples/pets.csv", "kind"],
}


@pytest.mark.parametrize(
    "page", [page for page in PAGES if programs("cpp", [page])], ids=lambda page: page.name
)
def test_the_cpp_of_a_page(
    page: pathlib.Path, tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    add_files(tmp_path)
    monkeypatch.chdir(tmp_path)
    archives = [str(path) for path in (ROOT / "build" / "prefix").glob("lib*/spiraltorch/*.a")]
    libraries = ["-Wl,--start-group", *archives, "-Wl,--end-group", *test_snippets.LIBRARIES]
    monkeypatch.setattr(test_snippets, "LIBRARIES", libraries)
    monkeypatch.setattr(test_snippets, "programs", lambda language: programs(language, [page]))
    test_snippets.test_the_programs_in_cpp(ROOT, tmp_path)


@pytest.mark.xdist_group("one build folder")
@pytest.mark.parametrize(
    "name", sorted(path.stem for path in ROOT.glob("examples/cpp/*.cpp") if path.stem != "plugin")
)
def test_an_example_in_cpp(name: str) -> None:
    targets = ["plugin", name] if name == "plugin_host" else [name]
    subprocess.run(["cmake", "--build", EXAMPLES, "--target", *targets], check=True)

    command = [str(EXAMPLES / name), *ARGUMENTS.get(name, [])]
    source = ROOT / "examples" / "cpp" / f"{name}.cpp"
    if "// Expected output" in source.read_text(encoding="utf-8"):
        settings = [f"-DPROGRAM={';'.join(command)}", f"-DSOURCE={source}"]
        command = ["cmake", *settings, "-P", "tests/programs/compare.cmake"]
    subprocess.run(command, cwd=ROOT, check=True)
