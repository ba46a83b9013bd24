"""The peak of a process's memory is near that of its live tensors."""

import subprocess
import sys

import pytest

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="it reads /proc")

PROGRAM = """
import mmap, spiraltorch as st
def megabytes(kind):
    return int(open("/proc/self/status").read().split(kind + ":")[1].split()[0]) / 1024
st.Tensor.full(1024, 1024, 1)
before = megabytes("VmRSS")
{}
print(megabytes("VmHWM") - before)
"""


def peak_of(program):
    return float(subprocess.check_output([sys.executable, "-c", PROGRAM.format(program)]))


def test_large_tensors_reuse_the_memory_of_small_ones():
    peak = peak_of("""
samples = [st.Tensor.full(16, 256, 1) for _ in range(19200)]
survivor = st.Tensor.full(4, 256, 1)
del samples
batches = [st.Tensor.full(1024, 1024, 1) for _ in range(75)]
""")
    assert peak < 1.4 * 300


@pytest.mark.parametrize("rows", [275, 384, 576, 700, 1050])
def test_tensors_between_other_mappings_take_about_their_size(rows):
    peak = peak_of(
        f"x = [(mmap.mmap(-1, 1 << 21), st.Tensor.full({rows}, 1024, 1)) for _ in range(60)]"
    )
    assert peak < 1.3 * 60 * rows / 256
