"""`nn.Euclidean` has the operations that make a Euclidean twin the same program."""

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn

FLAT = nn.Euclidean()


@pytest.mark.parametrize("scale", [1e-12, 1, 1e12])
@pytest.mark.parametrize("dim", [1, 3, 200])
def test_distances_and_their_gradients(scale, dim):
    random = np.random.default_rng(0)
    a = (scale * (random.normal(size=(40, dim)) + 50)).astype("f4")
    b = np.vstack([a[:2], a[2:30] * (1 + 1e-5 * random.normal(size=(28, dim)))]).astype("f4")
    weights = random.normal(size=(40, 30))
    x, y = st.Tensor(a).requires_grad_(), st.Tensor(b).requires_grad_()
    found = FLAT.dist_matrix(x, y)
    (found * st.Tensor(weights)).sum().backward()

    differences = a.astype(float)[:, None] - b
    expected = np.linalg.norm(differences, axis=2)
    pulls = differences * (weights / np.where(expected > 0, expected, 1))[..., None]
    np.testing.assert_allclose(found.detach().numpy(), expected, rtol=2e-5)
    np.testing.assert_allclose(x.grad.numpy(), pulls.sum(1), atol=1e-3)
    np.testing.assert_allclose(y.grad.numpy(), -pulls.sum(0), atol=1e-3)
    np.testing.assert_allclose(FLAT.dist(a, b[:1]).numpy(), expected[:, :1], rtol=1e-5)
    np.testing.assert_allclose(FLAT.dist(a, b[:1], True).numpy(), expected[:, :1] ** 2, rtol=1e-5)
    assert not FLAT.dist_matrix(a).numpy().diagonal().any()


@pytest.mark.parametrize("space", [FLAT, st.PoincareBall()])
def test_one_program_trains_in_both_spaces(space):
    points = nn.Parameter(space.expmap0(st.Tensor.randn(3, 2, seed=1) * 0.1), space)
    wanted = st.Tensor([[0, 1, 2], [1, 0, 1.5], [2, 1.5, 0]])
    optimizer = st.optim.RiemannianAdam([points], lr=0.02)
    for _ in range(500):
        optimizer.zero_grad()
        ((space.dist_matrix(points) - wanted) ** 2).mean().backward()
        optimizer.step()
    assert space.dist(points[:1], points).allclose(wanted[:, :1], atol=0.02)
    assert space.expmap0(space.logmap0(points)).allclose(points, atol=1e-6)


def test_bad_points_are_refused():
    for operation in (FLAT.dist, FLAT.dist_matrix):
        with pytest.raises(st.InvalidArgument, match="y"):
            operation(st.Tensor(2, 3), st.Tensor(2, 1))
    with pytest.raises(st.InvalidArgument, match="finite"):
        FLAT.dist_matrix([[0.0], [np.nan]])
