"""The table of native layers is complete, and each layer computes the formula in its row."""

import numpy as np
import pytest
from native_layers import (
    LAYERS,
    TABLE,
    WITHOUT_ROW,
    first_result,
    input_of,
    make_layer,
    parameters_of,
    public_layers,
)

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
    layer = make_layer(name, inputs, outputs)
    with st.no_grad():
        for seed, parameter in enumerate(layer.parameters(), 1):
            parameter.copy_(st.Tensor.rand(*parameter.shape, seed=seed) * 0.4 - 0.2)
    x = input_of(name, st.Tensor.rand(rows, inputs, seed=0) * 0.6 - 0.3)

    arrays = (np.array(tensor.tolist()) for tensor in (x, *layer.parameters()))
    expected = LAYERS[name].formula(*arrays)
    np.testing.assert_allclose(first_result(layer(x)).tolist(), expected, rtol=1e-4, atol=1e-6)


def takes_images(name):
    return name != "BatchNorm" and "input_shape" in {p.name for p in parameters_of(name)}


def assert_same(found, expected):
    assert found.shape == expected.shape
    np.testing.assert_allclose(found.tolist(), expected.tolist(), rtol=1e-4, atol=1e-6)


OF_SEQUENCES = [name for name, row in LAYERS.items() if row.on_sequences]
POINTWISE = [
    name
    for name, row in LAYERS.items()
    if not (row.on_sequences or row.on_graph or row.is_container or takes_images(name))
]


@pytest.mark.parametrize("leading", [(6, 1), (2, 3), (1, 2, 3)])
@pytest.mark.parametrize("name", POINTWISE)
def test_a_layer_acts_on_the_last_axis(name, leading):
    layer, rows = make_layer(name, 4, 6), input_of(name, st.randn(6, 4, seed=0) * 0.1)
    layer.train(LAYERS[name].mixes_rows)  # a batch norm pools the other axes
    found, expected = layer(rows.reshape(*leading, *rows.shape[1:])), layer(rows)
    assert_same(found, expected.reshape(*leading, -1))


@pytest.mark.parametrize("name", OF_SEQUENCES)
def test_a_sequence_has_one_result_alone_in_a_batch_and_as_packed_rows(name):
    layer, x = nn.Sequential(make_layer(name, 4, 6)), st.randn(3, 5, 4, seed=0)
    assert_same(layer(x), st.cat([layer(one[None]) for one in x]))
    with pytest.raises(st.InvalidArgument, match=r"\(B, T, |\(N, height"):
        layer(x[0])
    if name == "Upsample":
        return

    parts = x[0, :2], x[1], x[2, :1]
    alone = [layer(part[None]).flatten(0, -2) for part in parts]
    assert_same(layer(st.cat(parts), lengths=[2, 5, 1]), st.cat(alone))


@pytest.mark.parametrize("name", [name for name in OF_SEQUENCES if name != "Upsample"])
def test_the_lengths_of_a_padded_batch_are_refused(name):
    with pytest.raises(st.InvalidArgument, match="For padded sequences, use Packed"):
        make_layer(name, 4, 6)(st.ones(3, 5, 4), lengths=[5, 3, 2])


def test_a_map_of_several_points_refuses_three_axes():
    with pytest.raises(st.InvalidArgument, match="at most two axes"):
        nn.ManifoldMap(st.PoincareBall(), "gyromidpoint")(st.zeros(2, 3, 4))


@pytest.mark.parametrize("name", ["MultiheadAttention", "GRU", "LSTM"])
def test_three_axes_need_batch_first(name):
    with pytest.raises(st.InvalidArgument, match="batch_first=True"):
        make_layer(name, 4, 6, batch_first=False)(st.ones(3, 5, 4))


@pytest.mark.parametrize("name", [name for name, row in LAYERS.items() if row.on_graph])
def test_a_graph_layer_refuses_three_axes(name):
    edges = st.SparseMatrix.from_edges([(0, 1)], 6, self_loops=True)
    with pytest.raises(st.InvalidArgument, match="at most two axes"):
        make_layer(name, 4, 6)(st.zeros(2, 3, 4), edges)
