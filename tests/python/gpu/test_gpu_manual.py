"""The programs of the manual print the same if the device "auto" is a GPU as if it is the CPU."""

import re
import warnings

import numpy as np
import pytest
from conftest import ROOT
from manual_programs import OTHERS, add_files, makers, programs

import spiraltorch as st

NUMBER = r"-?\d+\.?\d*(?:e[-+]?\d+)?"
# Names of devices, addresses and times.
VARYING = (
    r",? ?device=\S+['\"]|\b(?:wgpu|cpu)\b|0x[0-9a-f]+|[\d.,e+]+ ?(?:s|ms|seconds|samples/s)\b"
)
# These libraries choose their own devices.
FOREIGN = r"^(?:import|from) (?:spiraltorch\.)?(?:torch|jax|duckdb|dask|pyspark)\b"
# The pages that CI runs. The long checks run all.
SAMPLE = ("README.md", "session.md", "tensors.md", "training.md", "fine-tuning.md")


def source_of(program):
    return "".join(piece.text for piece in program)


def cases():
    """Each is a list of sources, of which the earlier ones save files for the last."""
    for path in sorted((ROOT / "examples" / "session").glob("*.py")):
        source = path.read_text(encoding="utf-8").replace('"wgpu"', '"auto"')
        yield pytest.param([source], id=path.name)
    for program in programs("python"):
        sources = [source_of(one) for one in (*makers(program), program)]
        if re.search(FOREIGN, "".join(sources), flags=re.MULTILINE):
            continue
        marks = [] if program[0].page in SAMPLE else pytest.mark.tier("gpu")
        yield pytest.param(sources, id=f"{program[0].page}:{program[0].line}", marks=marks)


def half_unit(number):
    """The error of rounding to the printed digits."""
    digits = re.search(r"\.(\d+)$", number)
    return 0.5 * 10.0 ** -len(digits[1]) if digits else 0.0


@pytest.mark.parametrize("sources", list(cases()))
def test_a_program_prints_the_same_on_a_gpu(sources, wgpu, tmp_path_factory, monkeypatch, capsys):
    for library in re.findall(OTHERS, "".join(sources), flags=re.MULTILINE):
        pytest.importorskip(library, reason=f"{library} is not installed")

    def printed(device):
        folder = tmp_path_factory.mktemp(device)
        add_files(folder)
        monkeypatch.chdir(folder)
        monkeypatch.setenv("SPIRALTORCH_DEVICE", device)
        assert st.SpiralSession(seed=0).device == device
        np.random.seed(0)  # noqa: NPY002
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")  # test_snippets.py checks the warnings
            for source in sources:
                exec(compile(source, "page", "exec"), {"__name__": "snippet"})  # noqa: S102
        return re.sub(VARYING, "", capsys.readouterr().out)

    expected, got = printed("cpu"), printed(wgpu)
    assert re.sub(NUMBER, "#", got).split() == re.sub(NUMBER, "#", expected).split()

    # Training amplifies the differences of rounding.
    for ours, theirs in zip(re.findall(NUMBER, got), re.findall(NUMBER, expected), strict=True):
        tolerance = 0.01 * abs(float(theirs)) + 2 * half_unit(theirs) + 1e-5
        assert float(ours) == pytest.approx(float(theirs), abs=tolerance), got
