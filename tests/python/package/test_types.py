"""Programs of users (tests/typing) under mypy and pyright, as strict as they can be."""

import json
import pathlib
import re
import shutil
import subprocess
import sys

import pytest

PROGRAMS = ("scale.py", "tour.py")
MISTAKES = "mistakes.py"


def mypy(folder, *what):
    """What mypy says, by file and line."""
    options = ("--strict", "--config-file=", "--no-error-summary", f"--cache-dir={folder}/cache")
    done = subprocess.run(
        [sys.executable, "-m", "mypy", *options, *what],
        cwd=folder,
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode in (0, 1), done.stdout + done.stderr
    found = re.findall(r"^([^:\n]+):(\d+): error: (.+)$", done.stdout, re.MULTILINE)
    assert bool(found) == bool(done.returncode), done.stdout
    return {(file, int(line)): message for file, line, message in found}


def pyright(folder, *files):
    """The same of pyright, which editors use."""
    settings = {"include": files, "typeCheckingMode": "strict"}
    (folder / "pyrightconfig.json").write_text(json.dumps(settings), encoding="utf-8")
    done = subprocess.run(
        [sys.executable, "-m", "pyright", "--outputjson", "--pythonpath", sys.executable],
        cwd=folder,
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode in (0, 1), done.stdout + done.stderr
    said = json.loads(done.stdout)
    assert said["summary"]["filesAnalyzed"] == len(files)
    return {
        (pathlib.Path(one["file"]).name, one["range"]["start"]["line"] + 1): one["message"]
        for one in said["generalDiagnostics"]
        if one["severity"] == "error"
    }


@pytest.fixture(scope="module", params=[mypy, pyright], ids=["mypy", "pyright"])
def found(request, tmp_path_factory):
    """What a checker says of all programs."""
    checker = request.param
    pytest.importorskip(checker.__name__)
    folder = tmp_path_factory.mktemp(checker.__name__)
    for name in (*PROGRAMS, MISTAKES):
        shutil.copy(request.config.rootpath / "tests" / "typing" / name, folder)
    return checker(folder, *PROGRAMS, MISTAKES)


@pytest.mark.tier("lint")
@pytest.mark.parametrize("name", PROGRAMS)
def test_example_programs_pass_the_type_checker(found, name):
    assert {line: message for (file, line), message in found.items() if file == name} == {}


@pytest.mark.tier("lint")
def test_mistakes_are_reported(found, root):
    lines = (root / "tests" / "typing" / MISTAKES).read_text(encoding="utf-8").splitlines()
    wrong = {(MISTAKES, i) for i, line in enumerate(lines, 1) if line.endswith("# wrong")}
    reported = {place for place in found if place[0] == MISTAKES}
    assert reported == wrong


@pytest.mark.parametrize("name", PROGRAMS)
def test_programs_run(name, root):
    subprocess.run([sys.executable, str(root / "tests" / "typing" / name)], check=True)


@pytest.mark.tier("lint")
def test_the_package_passes(root, tmp_path):
    """Its stubs and what is written in Python."""
    pytest.importorskip("mypy")
    shutil.copytree(root / "python" / "spiraltorch", tmp_path / "spiraltorch")
    settings = f"--config-file={root / 'pyproject.toml'}"  # for the bridge, without PyTorch
    assert mypy(tmp_path, settings, "--package=spiraltorch") == {}
