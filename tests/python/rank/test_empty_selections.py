"""A selection that finds nothing is an ordinary value, on every device."""

import copy
import math
import pickle

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import Tensor


@pytest.fixture
def none(device):
    """(1, 0)"""
    return st.compact_range(Tensor(1, 3, [1, 2, 3]).to(device), 10, 20)[0]


def test_reductions(none):
    assert (none.shape(), none.device) == ((1, 0), none.sum().device)
    assert (none.sum().item(), none.norm().item(), none.squared_l2_norm()) == (0, 0, 0)
    assert math.isnan(none.mean().item())
    assert none.sum(1).tolist() == [0] and none.sum(0).shape() == (0,)
    for f in (none.max, none.min):
        with pytest.raises(st.InvalidArgument, match="needs at least one element"):
            f()


def test_copies_and_arithmetic(none):
    one = Tensor(1, 1, [7]).to(none.device)
    assert Tensor.cat_cols([none, one]).tolist() == [[7]]
    for x in (none * 2, none + none, none.exp(), none.clone(), copy.deepcopy(none), none.T.T):
        assert x.shape() == (1, 0)
    assert (none.data(), none.tolist(), len(none), repr(none)[:10]) == ([], [[]], 1, "Tensor([[]")
    assert [row.shape() for row in none] == [(0,)]
    assert none.T.shape() == (0, 1) and list(none.T) == []
    assert pickle.loads(pickle.dumps(none)).shape() == (1, 0)


def test_every_empty_selection_works():
    x = Tensor(3, 4, range(12))
    found = [x[3:], x[:, 2:2], x.index_select([]), st.topk(x, 0).values]
    assert [y.shape() for y in found] == [(0, 4), (3, 0), (0, 4), (3, 0)]
    x[3:] = 5.0
    assert x.data() == list(range(12))


def test_numpy_both_ways(tmp_path):
    none = Tensor(3, 4)[:, 4:]
    array = np.asarray(none)
    assert array.shape == (3, 0) and Tensor.from_array(array).shape() == (3, 0)
    assert Tensor.from_array(np.ones((0, 2), np.float32)).shape() == (0, 2)
    np.save(tmp_path / "none.npy", none)
    assert np.load(tmp_path / "none.npy").shape == (3, 0)


def test_layers_and_gradients():
    layer = st.nn.Linear(4, 2)
    out = layer(Tensor(3, 4)[3:])
    assert out.shape() == (0, 2)
    out.sum().backward()
    assert all(not any(p.grad.data()) for p in layer.parameters())
