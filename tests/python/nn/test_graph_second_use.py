"""Graphs whose ids have gaps, and copies of models with trained edge weights."""

import copy
import pickle

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn

EDGES = np.random.default_rng(0).integers(100, size=(900, 2))


def test_negatives_join_only_numbers_that_are_nodes():
    dense, gapped = (st.split_edges(factor * EDGES, seed=0) for factor in (1, 2))
    np.testing.assert_array_equal(gapped.test_negatives, 2 * dense.test_negatives.numpy())
    counted = st.split_edges(2 * EDGES, nodes=199, seed=0)
    assert (counted.test_negatives.numpy() % 2).any()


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
