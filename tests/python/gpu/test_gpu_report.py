"""tools/gpu_report.py runs each test of a real GPU once, and keeps the evidence of a failure."""

import importlib.util
import time
import types

import pytest

FIRST = "import os, pytest, time\ndef test_first(): assert 0, 'the ' + 'cause'\n"


@pytest.fixture
def tool(root):
    spec = importlib.util.spec_from_file_location("gpu_report", root / "tools" / "gpu_report.py")
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


def part_after(tool, tests, file, seconds=120):
    """A part of the report that has run these tests."""
    file.write_text(FIRST + tests)
    part = tool.Part("tests", [*tool.PYTEST, str(file)])
    part.run(time.monotonic() + seconds)
    return part


def test_the_first_of_many_failures_is_shown_and_all_are_logged(tool, tmp_path):
    later = "@pytest.mark.parametrize('i', range(200))\ndef test_later(i): assert 0, f'lost {i}.'"
    part = part_after(tool, later, tmp_path / "test_many.py")
    shown = tool.details(part)
    assert "the cause" in shown
    assert len(shown.splitlines()) <= 151
    assert all(f"lost {i}." in tool.log([part]) for i in range(200))


def test_a_failure_before_a_crash_is_named(tool, tmp_path):
    part = part_after(tool, "def test_crash(): os._exit(9)", tmp_path / "test_crash.py")
    assert part.result == "failed with status 9"
    assert "test_first FAILED" in tool.details(part)


def test_a_failure_before_a_timeout_is_shown(tool, tmp_path):
    part = part_after(tool, "def test_slow(): time.sleep(600)", tmp_path / "test_slow.py", 15)
    assert part.result == "timed out"
    assert "the cause" in tool.details(part)


def test_a_benchmark_is_shown_whole(tool):
    lines = [f"case {i}: 1.0 ms" for i in range(20)]
    part = tool.Part("benchmark: layers", [], result="passed", output="\n".join(lines))
    assert [line.strip() for line in tool.details(part).splitlines()] == lines


SHARED = """
import pytest
@pytest.mark.parametrize("i", range(5))
def test_case(i):
    with open(__file__ + ".runs", "a", encoding="utf-8") as runs:
        runs.write(f"{i} ")
    assert i != FAILING, "the " + "cause"
def test_skipped(): pytest.skip("no such GPU")
"""


def stage_of_two_shards(tool, root, file, failing):
    """Returns the parts of a stage that has run the tests of SHARED."""
    file.write_text(SHARED.replace("FAILING", str(failing)))
    parts = list(tool.shards_of("shared", [str(file)], 2, []))
    for part in parts:  # the file lies outside the folder of conftest.py
        part.command += ["-c", str(root / "pyproject.toml"), "-p", "conftest"]
        part.command += ["-o", "pythonpath=tests/python tests/python/support"]
    return tool.run_stage(types.SimpleNamespace(tests=lambda: parts, present=()), "tests", 120)


def test_shards_run_each_test_once_and_are_reported_as_one_part(tool, root, tmp_path):
    (part,) = stage_of_two_shards(tool, root, tmp_path / "test_shared.py", failing=None)
    assert sorted((tmp_path / "test_shared.py.runs").read_text().split()) == list("01234")
    assert (part.name, part.result) == ("shared", "passed")
    reason, counts = tool.details(part).splitlines()
    assert "no such GPU" in reason
    assert counts.strip() == "5 passed, 1 skipped"


def test_one_failed_shard_fails_its_part(tool, root, tmp_path):
    (part,) = stage_of_two_shards(tool, root, tmp_path / "test_shared.py", failing=3)
    assert part.has_failed
    assert part.result == "failed with status 1 in 1 of 2 shards"
    for text in tool.details(part), tool.log([part]):
        assert "Shard 2/2" in text and "the cause" in text
        assert "4 passed, 1 failed, 1 skipped" in text


def test_shards_that_are_skipped_or_late_say_so(tool):
    def part_of(*results):
        return tool.joined([tool.Part("shared", [], result=result) for result in results])

    skipped = part_of("skipped: needs cuda", "skipped: needs cuda")
    assert (skipped.result, tool.details(skipped)) == ("skipped: needs cuda", "")
    assert part_of("passed", "timed out", "timed out").result == "timed out in 2 of 3 shards"


def test_the_report_has_every_file_that_needs_a_real_gpu(tool, root):
    in_report = [file for files, _ in tool.TORCH_TESTS.values() for file in files]
    in_report += tool.NVIDIA_TESTS
    patterns = "bridges/test_torch_cuda*.py", "gpu/test_gpu_nvidia*.py"
    in_tree = [file.name for each in patterns for file in (root / "tests/python").glob(each)]
    assert sorted(in_report) == sorted(in_tree)
