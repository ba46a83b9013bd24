"""Masks select edges and nodes as they do in NumPy, and are not read as the numbers 0 and 1."""

import numpy as np
import pytest

import spiraltorch as st

EDGES = np.array([(i, (i + 1) % 6) for i in range(6)])
CHOSEN = np.array([False, False, True, False, True, True])
HOLDERS = {
    "array": np.asarray,
    "list": lambda x: x.tolist(),
    "objects": lambda x: x.astype(object),
    "mask": lambda x: st.Tensor(x.astype("f4")) > 0,
}


@pytest.fixture(params=HOLDERS)
def hold(request):
    return HOLDERS[request.param]


def test_a_mask_selects_edges(hold):
    assert st.IndexTensor(EDGES)[hold(CHOSEN)].tolist() == EDGES[CHOSEN].tolist()
    assert st.IndexTensor(EDGES)[hold(np.zeros(6, bool))].rows == 0


def test_a_mask_selects_rows_of_a_mask(hold):
    is_late = st.Tensor(EDGES.astype("f4")) > 2
    assert is_late[hold(CHOSEN)].tolist() == (EDGES > 2)[CHOSEN].tolist()


@pytest.mark.parametrize("holder", [*HOLDERS.values(), lambda x: tuple(x.tolist())])
def test_a_mask_selects_nodes(holder):
    adjacency, features = st.SparseMatrix.from_edges(EDGES), st.Tensor(np.eye(6, dtype="f4"))
    expected = (np.roll(np.eye(6), 1, 0) + np.roll(np.eye(6), -1, 0))[CHOSEN].tolist()
    assert adjacency.index_select(holder(CHOSEN)).to_dense().tolist() == expected
    nodes, (block,) = adjacency.sample_neighbors(holder(CHOSEN), [-1])
    assert (block @ features.index_select(nodes)).tolist() == expected


def test_a_mask_of_another_length_is_refused(hold):
    with pytest.raises(st.InvalidArgument, match="got a mask of shape"):
        st.SparseMatrix.from_edges(EDGES).sample_neighbors(hold(CHOSEN[:5]), [2])
