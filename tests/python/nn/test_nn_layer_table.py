"""The table of native layers is complete, and each layer computes the formula in its row."""

import numpy as np
import pytest
from native_layers import LAYERS, TABLE, WITHOUT_ROW, input_of, make_unary, public_layers

import spiraltorch as st
from spiraltorch import _core, nn


def test_every_layer_is_exported():
    kinds = (kind for kind in vars(_core).values() if isinstance(kind, type))
    bound = {kind.__name__ for kind in kinds if issubclass(kind, nn.Module)} - {"TableModel"}
    missing = sorted(bound - set(nn.__all__))
    assert not missing, f"import {missing} in python/spiraltorch/nn.py, and add them to `__all__`"


def test_every_layer_has_a_row():
    differing = sorted(public_layers() ^ {*LAYERS, *WITHOUT_ROW})
    assert not differing, f"add or remove the rows of {differing} in {TABLE}"


@pytest.mark.parametrize(("rows", "inputs", "outputs"), [(3, 4, 6), (7, 10, 2)])
@pytest.mark.parametrize("name", [name for name, row in LAYERS.items() if row.formula])
def test_a_layer_computes_its_formula(name, rows, inputs, outputs):
    """Random weights replace the initial ones, whose zeros and ones would hide a wrong term."""
    layer = make_unary(name, inputs, outputs)
    with st.no_grad():
        for seed, parameter in enumerate(layer.parameters(), 1):
            parameter.copy_(st.Tensor.rand(*parameter.shape, seed=seed) * 0.4 - 0.2)
    x = input_of(name, st.Tensor.rand(rows, inputs, seed=0) * 0.6 - 0.3)

    arrays = (np.array(tensor.tolist()) for tensor in (x, *layer.parameters()))
    expected = LAYERS[name].formula(*arrays)
    np.testing.assert_allclose(layer(x).tolist(), expected, rtol=1e-4, atol=1e-6)
