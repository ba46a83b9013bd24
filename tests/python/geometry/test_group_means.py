"""Means of groups of points, from all that names a group."""

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import geometry

BALL = st.PoincareBall(-0.5)
X = BALL.expmap0(st.Tensor.randn(6, 3, seed=4))
GROUPS = [1, 0, 1, 2, 0, 1]


def of_group(k, weights=None):
    rows = [i for i, group in enumerate(GROUPS) if group == k]
    return BALL.frechet_mean(X.index_select(rows), weights and [weights[i] for i in rows])


@pytest.mark.parametrize(
    "groups",
    [
        GROUPS,
        np.array(GROUPS),
        np.array(GROUPS, np.uint8)[:, None],
        st.Tensor(6, 1, GROUPS),
        st.bottomk(st.Tensor(6, 3, [float(k != g) for g in GROUPS for k in range(3)]), 1).indices,
    ],
    ids=["list", "numpy", "column", "tensor", "indices"],
)
def test_group_means_by_group(groups):
    got = BALL.group_means(X, groups)
    assert np.allclose(got, [of_group(k).tolist()[0] for k in range(3)], atol=1e-7)
    assert np.array_equal(geometry.group_means(X, groups, BALL), got)


def test_group_means_with_weights():
    weights = [1, 2, 3, 4, 5, 0]
    got = geometry.group_means(X, GROUPS, BALL, weights)
    assert np.allclose(got, [of_group(k, weights).tolist()[0] for k in range(3)], atol=1e-7)


@pytest.mark.parametrize(
    ("groups", "said"),
    [
        ([0, 1], "got 2, expected 6"),
        ([0, 0, 1, 1, 3, 3], "group 2 is empty"),
        ([0, 0, 0, 0, 0, 0.5], "row 5: got 0.5"),
        ([0, 0, 0, 0, 0, float("nan")], "row 5: got nan"),
        ([0, 0, 0, 0, 0, -1], "row 5: got -1"),
    ],
)
def test_group_means_refuses_bad_input(groups, said):
    with pytest.raises(st.InvalidArgument, match=said):
        BALL.group_means(X, groups)
