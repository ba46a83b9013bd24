"""tools/gpu_report.py keeps the evidence of a failure."""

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
    """The report's first part of tests, run on these tests."""
    machine = types.SimpleNamespace(is_rehearsal=False, torch=(), gpus={}, unit_gpu="")
    part = next(tool.Machine.tests(machine))
    file.write_text(FIRST + tests)
    part.command[-1] = str(file)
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
