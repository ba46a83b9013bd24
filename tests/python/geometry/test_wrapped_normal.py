"""The wrapped normal distribution: fitted to points, copied, pickled."""

import copy
import pickle

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn, optim
from spiraltorch.geometry import WrappedNormal


def test_the_sampled_distribution_has_the_highest_likelihood():
    ball = st.PoincareBall(-2.0)
    points = WrappedNormal(st.Tensor(1, 2, [0.3, -0.2]), st.Tensor(1, 2, [0.2, 0.5]), ball)
    drawn = points.sample(4000, seed=3)
    mean = nn.Parameter(st.Tensor(1, 2), ball)
    logarithm = nn.Parameter(st.Tensor(1, 2))
    optimizer = optim.RiemannianAdam([mean, logarithm], lr=0.05)
    for _ in range(150):
        optimizer.zero_grad()
        (-WrappedNormal(mean, logarithm.exp(), ball).log_prob(drawn).mean()).backward()
        optimizer.step()
    assert np.allclose(mean, [[0.3, -0.2]], atol=0.02)
    assert np.allclose(logarithm.exp().detach(), [[0.2, 0.5]], rtol=0.04)


@pytest.mark.parametrize("twin", [copy.deepcopy, lambda x: pickle.loads(pickle.dumps(x))])
def test_copies(twin):
    normal = WrappedNormal(st.Tensor(2, 2, [0.3, -0.2, 0, 0]), 0.5, st.PoincareBall(-0.5, 0.9))
    other = twin(normal)
    assert repr(other) == repr(normal) and other.ball == normal.ball
    assert np.array_equal(other.sample(seed=1), normal.sample(seed=1))


def test_sampling_without_a_seed_uses_the_global_generator():
    normal = WrappedNormal(st.Tensor(1, 2), 1)
    st.manual_seed(5)
    one, two = normal.sample(3), normal.sample(3)
    st.manual_seed(5)
    assert np.array_equal(normal.sample(3), one) and not np.array_equal(one, two)
