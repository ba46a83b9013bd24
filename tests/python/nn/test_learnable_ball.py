"""A ball whose curvature is trained."""

import numpy as np

import spiraltorch as st
from spiraltorch import nn, optim


def test_training_on_distances_recovers_their_curvature():
    # In the ball of curvature -1, and so in every one on the way.
    points = st.PoincareBall(-1.0).expmap0(st.Tensor.randn(20, 2, seed=1) * 0.5)
    wanted = st.PoincareBall(-0.25).dist_matrix(points)
    ball = nn.LearnableBall()
    optimizer = optim.Adam(ball.parameters(), lr=0.05)
    for _ in range(500):
        optimizer.zero_grad()
        ((ball.dist_matrix(points) - wanted) ** 2).mean().backward()
        optimizer.step()
    assert np.isclose(ball.curvature().item(), -0.25, rtol=1e-3)


def test_a_network_in_a_learnable_ball_trains_and_is_saved(tmp_path):
    class Net(nn.Module):
        def __init__(self):
            super().__init__()
            self.ball = nn.LearnableBall(-0.5)
            self.layers = nn.Sequential([nn.PoincareFC(2, 8), nn.PoincareMLR(8, 2)])

        def forward(self, x):
            return self.ball.from_unit(self.layers(self.ball.to_unit(self.ball(x))))

    x = st.Tensor.randn(200, 2, seed=2)
    inside = st.Tensor(200, 1, [float(a * a + b * b < 1.4) for a, b in x.tolist()])
    st.manual_seed(0)
    net = Net()
    loss, optimizer = nn.CrossEntropy(), optim.RiemannianAdam(net.parameters(), lr=0.02)
    first = loss(net(x), inside).item()
    for _ in range(500):
        optimizer.zero_grad()
        loss(net(x), inside).backward()
        optimizer.step()
    assert loss(net(x), inside).item() < first / 3
    assert abs(net.ball.curvature().item() + 0.5) > 0.01
    net.save(tmp_path / "net.safetensors")
    other = Net()
    other.load(tmp_path / "net.safetensors")
    assert np.array_equal(other(x).detach(), net(x).detach())
