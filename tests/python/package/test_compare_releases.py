"""The comparison with the last release, on stand-ins for the packages and the programs."""

import re
import subprocess
import sys

import pytest
from conftest import ROOT

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="the long checks run on Linux")

# The stand-ins print their figures, so that no test depends on a clock.
BENCHMARK = """
import spiraltorch as st
memory = bytearray(b"x") * (st.MEGABYTES << 20)
print(f"Embedding: 0.009 ms a step, {st.RATIO} times SGD's")
print(f"| 8 rows | {round(100 * st.RATIO)} | 1.0 times |")
print(f"graph_accuracies: no model 0.390, Adam 0.724, tapes {st.ACCURACY}")
print(f"transformer_losses: no model 3.032, Adam 2.377, tapes {st.LOSS}")
"""
OLD = {"MEGABYTES": 40, "RATIO": 1.0, "ACCURACY": 0.9, "LOSS": 2.0}
TOOL = "tools/compare_releases.py"


def write(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text, encoding="utf-8")


def compare(folder, programs=None, only="tapes", upgraded=(), **changes):
    """Runs a copy of the tool in the checkout `here`, with the last release's in `released`."""
    for name, values in (("old", OLD), ("new", OLD | changes)):
        text = "".join(f"{key} = {value}\n" for key, value in values.items())
        write(folder / name / "spiraltorch.py", text)
    for name, text in (programs or {"released/bench/bench_tapes.py": BENCHMARK}).items():
        write(folder / name, text)
    write(folder / "released" / "README.md", "")
    tool = (ROOT / TOOL).read_text(encoding="utf-8")
    write(folder / "here" / TOOL, re.sub(r"UPGRADED = \([^)]*\)", f"UPGRADED = {upgraded}", tool))

    command = [sys.executable, f"here/{TOOL}", "old", "new", "--programs", "released"]
    options = {"cwd": folder, "capture_output": True, "text": True}
    return subprocess.run([*command, "--only", only], check=False, **options)


def listed(report):
    rows = report.partition("## What is worse")[2].partition("##")[0].splitlines()
    return [row.split(" | ")[2] for row in rows if row.startswith("| `")]


@pytest.mark.parametrize(
    ("changes", "kinds"),
    [
        ({"RATIO": 1.25, "ACCURACY": 0.89, "LOSS": 2.04, "MEGABYTES": 45}, []),
        ({"RATIO": 0.5, "ACCURACY": 0.99, "LOSS": 1.0, "MEGABYTES": 1}, []),
        ({"RATIO": 1.4}, ["time"]),
        ({"ACCURACY": 0.85, "LOSS": 2.2, "MEGABYTES": 100}, ["score", "loss", "memory"]),
    ],
)
def test_it_lists_what_is_clearly_worse(tmp_path, changes, kinds):
    done = compare(tmp_path, **changes)
    assert (done.returncode, listed(done.stdout)) == (0, kinds)


def test_a_program_that_fails_is_no_success(tmp_path):
    done = compare(tmp_path, RATIO="1 / 0")
    assert done.returncode == 1 and "ZeroDivisionError" in done.stdout


@pytest.mark.parametrize(
    ("checkouts", "used"),
    [(["released"], "released"), (["here", "released"], "released"), (["here"], "here")],
)
def test_only_a_program_that_the_release_lacks_is_taken_from_here(tmp_path, checkouts, used):
    """The program imports the shared module of its own checkout."""
    programs = {f"{name}/bench/timing.py": f"HOME = {name!r}" for name in ("here", "released")}
    for name in checkouts:
        check = f"import timing\nassert timing.HOME == {name!r} == {used!r}"
        programs[f"{name}/bench/bench_tapes.py"] = check + BENCHMARK
    done = compare(tmp_path, programs, RATIO=1.4)
    assert (done.returncode, listed(done.stdout)) == (0, ["time"])


def test_each_package_runs_its_own_version_of_an_upgraded_program(tmp_path):
    programs = {
        f"{name}/bench/bench_tapes.py": f"{BENCHMARK}\nassert st.RATIO == {ratio}"
        for name, ratio in (("released", 1.0), ("here", 1.4))
    }
    done = compare(tmp_path, programs, upgraded=("bench_tapes.py",), RATIO=1.4)
    assert (done.returncode, listed(done.stdout)) == (0, ["time"])


@pytest.mark.parametrize(
    ("program", "found"),
    [("bench_rank.py", ["numpy"]), ("bench_tapes.py", ["jax", "numpy", "torch"])],
)
def test_hidden_libraries_are_missing_for_their_program_alone(tmp_path, program, found):
    source = f"""
import importlib, site, sys
sys.path.insert(sys.path.index(site.getsitepackages()[0]), {str(tmp_path / "peers")!r})
found = []
for name in "jax", "numpy", "torch":
    try:
        found.append(importlib.import_module(name).__name__)
    except ImportError:
        pass
assert found == {found}, found
print("auto 1.0 ms, 1.0 times")
"""
    # Empty modules stand in for the libraries. They precede those that are installed.
    programs = {f"peers/{name}.py": "" for name in ("jax", "numpy", "torch")}
    done = compare(tmp_path, programs | {f"released/bench/{program}": source}, program)
    assert done.returncode == 0, done.stdout


MANY_TENSORS = """
import sys, spiraltorch as st
if sys.argv[1] == "parameters":
    print(f"Adam: {100 * st.RATIO:.1f} ms a step\\nsave: 90.0 ms\\nload: {200 * st.RATIO:.1f} ms")
else:
    print(f"large tensors after small ones: {300 * st.RATIO:.0f} MB")
"""


def test_it_compares_the_times_and_the_peak_of_many_tensors(tmp_path):
    programs = {"here/bench/bench_many_tensors.py": MANY_TENSORS}
    done = compare(tmp_path, programs, "many_tensors", RATIO=1.4)
    assert (done.returncode, listed(done.stdout)) == (0, ["time", "time", "memory"])


def test_it_compares_each_job_by_its_ratio_to_the_peer(tmp_path):
    source = """
import spiraltorch as st
print(f"lstm: {0.6 * st.RATIO:.3f} times (30.0 against 50.0 ms)")
print(f"gru: 0.600 times ({30 * st.RATIO:.1f} against {50 * st.RATIO:.1f} ms)")
print("table is skipped: it needs pandas")
"""
    done = compare(tmp_path, {"here/bench/bench_jobs.py": source}, "jobs", RATIO=1.4)
    assert (done.returncode, listed(done.stdout)) == (0, ["time"])
    assert "| lstm (1) |" in done.stdout


def test_it_compares_each_loss_of_further_training(tmp_path):
    source = """
import spiraltorch as st
print("| loaded weights | as loaded | with a count of 0 | with Adam |")
print(f"| trained | {st.LOSS}, 0.073 | 0.412, 0.058 | 0.083, 0.053 |")
print(f"| initial | 2.230, 0.249 | 1.520, 0.126 | 2.179, {st.LOSS} |")
"""
    done = compare(tmp_path, {"here/bench/bench_further_training.py": source}, "further", LOSS=2.2)
    assert (done.returncode, listed(done.stdout)) == (0, ["loss", "loss"])
    assert "| trained (1) |" in done.stdout and "| initial (6) |" in done.stdout
