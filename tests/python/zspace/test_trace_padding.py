"""A trace of a padded sequence keeps the input's length along its path."""

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn


@pytest.mark.parametrize("as_function", [False, True])
@pytest.mark.parametrize("baseline", ["zeros", "longer", "shorter"])
def test_the_contributions_of_a_padded_sequence_add_up(baseline, as_function):
    st.manual_seed(0)
    layers = [nn.Linear(3, 8), nn.SinusoidalPositions(4, 8), nn.Tanh(), nn.MeanPooling()]
    inner = nn.Sequential(*layers, nn.Linear(8, 1))
    model = nn.Packed(inner, token_dim=3, padding=0)
    x, start = np.random.default_rng(0).normal(size=(2, 1, 12))
    x[:, 6:] = 0
    start[:, {"zeros": 0, "shorter": 3, "longer": 12}[baseline] :] = 0

    trace = st.SpiralSession(device="cpu").trace(st.Tensor(x))
    if baseline != "zeros":
        trace.compared_with(st.Tensor(start))
    shares = np.array(trace.via(model.forward if as_function else model).resonate().contributions())
    end, begin = (inner(st.Tensor(row[:, :6].reshape(1, 2, 3))).item() for row in (x, start))
    assert shares.sum() == pytest.approx(end - begin, abs=1e-3)
    assert not shares[:, 6:].any()
    assert model(st.Tensor(x)).item() == pytest.approx(end)
