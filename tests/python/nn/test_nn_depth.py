"""Twelve new native hyperbolic layers pass their input on, and zero weights move."""

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn

FEATURES = np.random.default_rng(0).standard_normal((8, 32)).astype(np.float32) / 16


def points_for(name):
    x, hyperboloid = st.Tensor.from_array(FEATURES), st.Lorentz()
    return hyperboloid.project(hyperboloid.lift(x)) if name.startswith("Lorentz") else x


@pytest.mark.parametrize(
    "name",
    [
        "LorentzLinear",
        "PoincareFC",
        "PoincareLinear",
        "HyperbolicGraphConv",
        "HyperbolicGraphAttention",
    ],
)
def test_twelve_new_square_layers_pass_their_input_on(name):
    st.manual_seed(0)
    x, layer = points_for(name), getattr(nn, name)
    loops = st.SparseMatrix.from_edges([(i, i) for i in range(8)], 8, normalize="row")
    for _ in range(12):
        x = layer(32, 32, relu=False)(x, loops) if "Graph" in name else layer(32, 32)(x)
    moved = np.array(x.tolist())[:, -32:] - FEATURES
    assert np.linalg.norm(moved) < 0.5 * np.linalg.norm(FEATURES)


def test_a_new_lorentz_layer_maps_the_origin_to_the_origin():
    origin = st.Tensor([[1.0, 0, 0, 0]])
    assert nn.LorentzLinear(3, 2)(origin).tolist() == [[1, 0, 0]]


@pytest.mark.parametrize("name", ["LorentzMLR", "PoincareMLR", "PoincareFC"])
def test_weights_of_zero_are_trained(name):
    layer, x = getattr(nn, name)(32, 4), points_for(name)
    layer.load_state_dict({key: value.detach() * 0 for key, value in layer.named_parameters()})
    labels, loss = st.Tensor([[float(i % 4)] for i in range(8)]), nn.CrossEntropy()
    optimizer = st.optim.SGD(layer.parameters(), lr=0.1)
    loss(layer(x), labels).backward()
    optimizer.step()
    assert loss(layer(x), labels).item() < np.log(4) - 1e-4
