"""Graphs whose ids have gaps, and copies of models with trained edge weights."""

import copy
import pickle

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn

EDGES = np.random.default_rng(0).integers(100, size=(900, 2))


@pytest.mark.parametrize("is_bipartite", [False, True])
def test_gaps_in_the_node_numbers_are_reported(is_bipartite):
    st.split_edges(EDGES, nodes=(100, 100) if is_bipartite else None, seed=0)
    with pytest.warns(st.DataWarning, match="in no edge") as caught:
        split = st.split_edges(2 * EDGES, nodes=(199, 199) if is_bipartite else None, seed=0)
    negatives = np.vstack([split.validation_negatives.numpy(), split.test_negatives.numpy()])
    odd = (negatives % 2).any(axis=1).sum()
    assert f"{odd} of {len(negatives)} negatives" in str(caught[0].message)


class Weighted(nn.Module):
    def __init__(self):
        super().__init__()
        self.weights = nn.Parameter(st.Tensor.ones(4, 1))
        self.matrix = st.SparseMatrix.from_edges([(0, 1), (1, 2)]).with_values(self.weights)

    def forward(self, x):
        return self.matrix @ x


@pytest.mark.parametrize("duplicate", [copy.deepcopy, lambda x: pickle.loads(pickle.dumps(x))])
def test_a_copy_trains_its_own_edge_weights(duplicate):
    model = Weighted()
    other = duplicate(model)
    other(st.Tensor(3, 1, [1, 2, 3])).sum().backward()
    assert other.weights.grad.data() == [2, 1, 3, 2]  # the input in each entry's column
    assert model.weights.grad is None
