"""Random programs, the same in every run; `python tests/random/NAME.py --seconds 600` goes on."""

import os
import subprocess
import sys

import pytest

# Faults that the library doesn't have, to see that the generators find them.
CALLS = """
import os, calls, spiraltorch as st
from catalogue import Parameter, Target

def changes(tensor):
    tensor.fill_(7)
    raise TypeError("got a tensor")

def fails(tensor):
    raise RuntimeError("std::bad_cast")

parameters = (Parameter("tensor", "Tensor", True, False),)
for st.planted in (lambda tensor: os.abort(), changes, fails):
    target = Target("st.planted", None, (parameters,), "", "call", "st.planted")
    calls.search(0, 2, 60, (target,))
"""
TENSORS = """
import tensors, spiraltorch as st

tanh = st.Tensor.tanh
for st.Tensor.tanh in (lambda x: tanh(x) * 1.00001, lambda x: tanh(x.detach()) + x - x.detach()):
    tensors.search(0, 30, 60)
"""
FITS = """
import fits, spiraltorch as st

resume = st.ModuleTrainer.resume
fit = st.ModuleTrainer.fit

def forgets(trainer, path, module):
    resume(trainer, path, module)
    st.manual_seed(0)

def drifts(trainer, module, *rest, **more):
    history = fit(trainer, module, *rest, **more)
    with st.no_grad():
        weight = module.parameters()[0]
        weight.copy_(weight * 1.001)
    return history

st.ModuleTrainer.resume = forgets
fits.search(0, 40, 60)
st.ModuleTrainer.resume, st.ModuleTrainer.fit = resume, drifts
fits.search(0, 3, 60)
"""


def run(root, *arguments):
    path = os.pathsep.join([str(root / "tests" / "random"), *sys.path])
    return subprocess.run(
        [sys.executable, *arguments],
        env={**os.environ, "PYTHONPATH": path},
        capture_output=True,
        text=True,
        timeout=600,
    )


@pytest.mark.parametrize("name, count", [("calls", 150), ("tensors", 300), ("fits", 100)])
def test_no_random_program_finds_a_fault(root, name, count):
    file = root / "tests" / "random" / f"{name}.py"
    if os.environ.get("SPIRALTORCH_LONG_TESTS") != "1":
        count //= 3
    done = run(root, str(file), "--seconds", "500", "--count", str(count))
    assert done.returncode == 0, done.stdout + done.stderr


def test_planted_faults_of_calls_are_found(root):
    done = run(root, "-c", CALLS)
    for fault in ("SIGABRT", "changed by a call that raised", "an error of C++"):
        assert f"{fault}: st.planted" in done.stdout, done.stdout + done.stderr


def test_planted_faults_of_tensors_are_found(root):
    done = run(root, "-c", TENSORS)
    assert "done: x" in done.stdout and "the gradient of" in done.stdout, done.stdout


def test_planted_faults_of_fits_are_found(root):
    done = run(root, "-c", FITS)
    for fault in ("after resumes", "epoch's parameters"):
        assert fault in done.stdout, done.stdout + done.stderr
