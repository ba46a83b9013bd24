"""Hyperbolic layers refuse rows that are no points of their space."""

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn

BALL, HYPERBOLOID = st.PoincareBall(), st.Lorentz()
FEATURES = st.Tensor([[0.3, 0.4], [30.0, 40.0]])
OF_THE_BALL = {
    "PoincareLinear": lambda: nn.PoincareLinear(2, 2),
    "PoincareFC": lambda: nn.PoincareFC(2, 2),
    "PoincareMLR": lambda: nn.PoincareMLR(2, 2),
    "PoincareBatchNorm": lambda: nn.PoincareBatchNorm(2),
}
OF_THE_HYPERBOLOID = {
    "LorentzLinear": lambda: nn.LorentzLinear(2, 2),
    "LorentzMLR": lambda: nn.LorentzMLR(2, 2),
}


def unmarked(x):
    return st.Tensor(x.tolist())


@pytest.mark.parametrize("name", OF_THE_BALL)
def test_a_layer_of_the_ball_takes_the_rim_and_nothing_beyond(name):
    layer, points = OF_THE_BALL[name](), BALL.expmap0(FEATURES)
    assert layer(unmarked(points)).tolist() == layer(points).tolist()
    with pytest.raises(st.InvalidArgument, match=r"row 1: got a row outside the ball.*expmap0"):
        layer(FEATURES)


@pytest.mark.parametrize("name", OF_THE_HYPERBOLOID)
def test_the_time_coordinate_is_compared_relatively(name):
    layer, space = OF_THE_HYPERBOLOID[name](), np.array([[0.3, 0.4], [3e4, 4e4]])
    points = np.c_[np.sqrt(1 + (space**2).sum(1)), space]
    assert layer(st.Tensor(points * [1.001, 1, 1])).rows == 2
    for factor in 0, 1.1, -1:
        with pytest.raises(st.InvalidArgument, match="row 0: got a row whose time coordinate"):
            layer(st.Tensor(points * [factor, 1, 1]))


@pytest.mark.parametrize("name", OF_THE_BALL)
def test_points_of_another_curvature_are_refused(name):
    layer, learnable, x = OF_THE_BALL[name](), nn.LearnableBall(-2.0), FEATURES / 100
    with pytest.raises(st.InvalidArgument, match="curvature -2"):
        layer(st.PoincareBall(-2.0).expmap0(x))
    with pytest.raises(st.InvalidArgument, match="to_unit"):
        layer(learnable(x))
    expected = layer(BALL.expmap0(x * 2**0.5)).tolist()
    np.testing.assert_allclose(layer(learnable.to_unit(learnable(x))).tolist(), expected, atol=1e-4)


def test_dropout_and_traces_may_leave_the_space():
    points = HYPERBOLOID.expmap0(HYPERBOLOID.lift(st.Tensor.randn(20, 2, seed=0)))
    model = nn.Sequential(nn.Dropout(0.5), nn.LorentzMLR(2, 1))
    assert model(points).shape == (20, 1)
    trace = st.SpiralSession(device="cpu").trace(points[:1]).via(model)
    change = model.eval()(points[:1]) - model(st.Tensor([[1.0, 0.0, 0.0]]))
    assert trace.resonate().contributions().sum().item() == pytest.approx(change.item(), abs=2e-3)


def test_a_refused_batch_takes_no_step():
    model = nn.PoincareMLR(2, 2)
    before = model.weight.tolist()
    with pytest.raises(st.InvalidArgument, match="outside the ball"):
        st.ModuleTrainer().train_epoch(model, nn.CrossEntropy(), [(FEATURES, st.Tensor(2, 1))])
    assert model.weight.tolist() == before


def test_the_hyperboloids_expmap0_takes_only_tangent_vectors():
    x = st.Tensor([[3.0, 4.0]])
    for space in HYPERBOLOID, nn.LearnableLorentz():
        assert space.expmap0(HYPERBOLOID.lift(x)).tolist()[0][0] == pytest.approx(
            np.cosh(5), rel=1e-5
        )
        with pytest.raises(st.InvalidArgument, match=r"expmap0\(lift\(x\)\)"):
            space.expmap0(x)


def test_from_pretrained_moves_no_point():
    points = st.PoincareBall(-0.1).expmap0(FEATURES / 20)
    with pytest.raises(st.InvalidArgument, match="outside the ball"):
        nn.PoincareEmbedding.from_pretrained(unmarked(points))
    kept = nn.PoincareEmbedding.from_pretrained(unmarked(points), curvature=-0.1)
    assert kept.weight.tolist() == points.tolist()


@pytest.mark.parametrize("name", OF_THE_HYPERBOLOID)
def test_the_padding_of_packed_sequences_counts_as_the_origin(name):
    packed = nn.Packed(nn.Sequential(nn.Embedding(3, 2), HYPERBOLOID.lift), padding=0)
    layer, padding = OF_THE_HYPERBOLOID[name](), packed(st.Tensor([[2, 0]]))[1:]
    assert padding.tolist() == [[0, 0, 0]]
    assert layer(padding).tolist() == layer(st.Tensor([[1.0, 0.0, 0.0]])).tolist()
    with pytest.raises(st.InvalidArgument, match="row 1: got a row whose time coordinate"):
        layer(st.Tensor([[0.0, 0.0, 0.0], [0.0, 0.0, 1.0]]))
