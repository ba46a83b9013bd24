"""A module class that a worker cannot import reaches it by value, as Dask and Spark send it."""

import pickle
import subprocess
import sys

import cloudpickle
import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn

WORKER = """import pickle, sys
sent = pickle.load(sys.stdin.buffer)
pickle.dump(sent().tolist(), sys.stdout.buffer)
"""
X = [[1.0, 2.0], [-3.0, 0.5]]


def in_worker(job):
    sent = cloudpickle.dumps(job)
    done = subprocess.run(
        [sys.executable, "-c", WORKER], input=sent, capture_output=True, check=False
    )
    assert done.returncode == 0, done.stderr.decode()
    return pickle.loads(done.stdout)


def own_classes():
    class Scaled(nn.Module):
        def __init__(self, scale):
            super().__init__()
            self.inner, self.scale = nn.Linear(2, 1, bias=False), scale
            self.inner.load_state_dict({"linear::weight": [[2.0], [1.0]]})

        def forward(self, x):
            return self.inner(x) * self.scale

    class Shifted(Scaled):
        def forward(self, x):
            return super().forward(x) + 1

    return Scaled, Shifted


@pytest.mark.parametrize("how", ["instance", "subclass", "inside", "class"])
def test_a_worker_runs_a_class_that_it_cannot_import(how):
    scaled, shifted = own_classes()
    x = X
    model = {"subclass": shifted(3), "inside": nn.Sequential(scaled(3))}.get(how, scaled(3))
    job = (lambda: scaled(3)(st.Tensor(x))) if how == "class" else (lambda: model(st.Tensor(x)))
    expected = 3 * np.array(X) @ [[2], [1]] + (how == "subclass")
    np.testing.assert_array_equal(in_worker(job), expected)
