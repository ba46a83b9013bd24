"""The README's scripts explain themselves before they install anything."""

import pathlib
import shutil
import subprocess

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[3]


@pytest.fixture
def run_without_dpkg(tmp_path):
    """Runs a copy of a script with only the basic programs on the path."""
    (tmp_path / "bin").mkdir()
    for program in "dirname", "mkdir", "chmod", "sed":
        (tmp_path / "bin" / program).symlink_to(shutil.which(program))
    (tmp_path / "tools").mkdir()
    for name in "run.sh", "test.sh", "tools/setup.sh", "tools/dev_build.sh":
        shutil.copy(ROOT / name, tmp_path / name)

    def run(script, *arguments):
        command = [shutil.which("bash"), tmp_path / script, *arguments]
        path = {"PATH": str(tmp_path / "bin")}
        return subprocess.run(command, env=path, capture_output=True, text=True, check=False)

    return run


@pytest.mark.parametrize("script", ["run.sh", "test.sh"])
def test_another_system_is_sent_to_pip(run_without_dpkg, script):
    done = run_without_dpkg(script)
    assert done.returncode == 1
    assert "pip install ." in done.stderr
    assert "apt-get" not in done.stdout + done.stderr


@pytest.mark.parametrize(("argument", "status"), [("--help", 0), ("--fast", 2)])
def test_an_argument_of_run_sh_gives_its_help(run_without_dpkg, argument, status):
    done = run_without_dpkg("run.sh", argument)
    assert done.returncode == status
    assert done.stdout.startswith("Sets everything up")
    assert "installs" not in done.stdout
