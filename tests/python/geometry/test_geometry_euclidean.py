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
    np.testing.assert_allclose(FLAT.dist(a, b[:1]).numpy(), expected[:, 0], rtol=1e-5)
    np.testing.assert_allclose(FLAT.dist(a, b[:1], True).numpy(), expected[:, 0] ** 2, rtol=1e-5)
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
    assert space.dist(points[:1], points).allclose(wanted[:, 0], atol=0.02)
    assert space.expmap0(space.logmap0(points)).allclose(points, atol=1e-6)


def test_bad_points_are_refused():
    for operation in (FLAT.dist, FLAT.dist_matrix):
        with pytest.raises(st.InvalidArgument, match="y"):
            operation(st.Tensor(2, 3), st.Tensor(2, 1))
    with pytest.raises(st.InvalidArgument, match="finite"):
        FLAT.dist_matrix([[0.0], [np.nan]])


@pytest.mark.parametrize("weight", [1e-6, 1, 1e6])
@pytest.mark.parametrize("outlier", [1e8, 1e16, 1e30])
def test_the_gradient_beside_a_large_outlier(outlier, weight, device):
    a = np.array([[0, 1], [3, 5], [-2, 0.5], [outlier, 0]], "f4")
    x = st.Tensor(a, requires_grad=True, device=device)
    (FLAT.dist_matrix(x) * weight).sum().backward()

    differences = a.astype(float)[:, None] - a
    lengths = np.linalg.norm(differences, axis=2, keepdims=True)
    expected = 2 * (differences / np.where(lengths > 0, lengths, 1)).sum(1)
    np.testing.assert_allclose(x.grad.numpy() / weight, expected, atol=1e-4)


def test_the_balls_gradient_of_very_close_points(device):
    x = st.Tensor([[0, 0], [3e-30, 4e-30]], requires_grad=True, device=device)
    (st.PoincareBall().dist_matrix(x) * 1e12).sum().backward()
    np.testing.assert_allclose(x.grad.numpy() / 4e12, [[-0.6, -0.8], [0.6, 0.8]], rtol=1e-5)
