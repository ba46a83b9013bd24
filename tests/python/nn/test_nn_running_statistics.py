"""The running statistics of native batch norms are right from the first batch on, and finite."""

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn

NORMS = [nn.BatchNorm, nn.PoincareBatchNorm]


def statistics(layer):
    return [buffer.tolist() for _, buffer in layer.named_buffers()]


def test_the_first_batches_are_averaged_and_later_ones_have_the_momentum():
    random, layer = np.random.default_rng(0), nn.BatchNorm(2, momentum=0.25)
    batches = np.float32(random.normal([2000, 0], [10, 1e-5], (5, 8, 2)))
    for batch in batches:
        layer(st.Tensor(batch))

    shares = np.array([0.75 / 4] * 4 + [0.25])
    np.testing.assert_allclose(layer.running_mean.numpy()[0], shares @ batches.mean(1), 1e-4)
    np.testing.assert_allclose(layer.running_var.numpy()[0], shares @ batches.var(1, ddof=1), 1e-4)


def test_a_batch_norm_of_the_ball_predicts_its_first_batch_as_in_training():
    layer, x = nn.PoincareBatchNorm(3), st.PoincareBall().expmap0(0.05 * st.randn(16, 3) + 0.5)
    trained = layer(x).detach()
    np.testing.assert_allclose(layer.eval()(x).detach().numpy(), trained.numpy(), atol=1e-4)


@pytest.mark.parametrize(
    ("norm", "value"),
    [(nn.BatchNorm, np.nan), (nn.BatchNorm, 1e20), (nn.PoincareBatchNorm, np.nan)],
)
@pytest.mark.parametrize("good_batches", [0, 2])
def test_a_batch_that_is_not_finite_changes_no_statistics(norm, value, good_batches):
    layer, x = norm(2), 0.1 * st.randn(8, 2, seed=0)
    for _ in range(good_batches):
        layer(x)
    before = statistics(layer)
    x[3, 1] = value
    layer(x)
    assert statistics(layer) == before


@pytest.mark.parametrize("norm", NORMS)
def test_a_batch_of_one_row_uses_the_running_statistics(norm):
    layer, x = norm(2), 0.1 * st.randn(8, 2, seed=0)
    layer(x)
    before, one = statistics(layer), layer(x[:1])
    assert statistics(layer) == before
    assert one.tolist() == st.predict(layer, x[:1]).outputs.tolist()

    # Its graph outlives the next batch.
    layer(x)
    one.sum().backward()
    assert layer.bias.grad.abs().sum().item() > 0


def test_statistics_that_were_stored_without_a_count_move_at_the_momentum():
    layer = nn.BatchNorm(1, affine=False)
    layer.load_state_dict({"running_mean": [[10.0]], "running_var": [[4.0]]})
    layer(st.Tensor([[-1.0], [1.0]]))
    assert layer.running_mean.item() == pytest.approx(0.9 * 10)
    assert layer.running_var.item() == pytest.approx(0.9 * 4 + 0.1 * 2)


def test_a_momentum_of_zero_keeps_the_statistics():
    layer = nn.BatchNorm(1, momentum=0)
    layer(st.Tensor([[3.0], [7.0]]))
    assert (layer.running_mean.item(), layer.running_var.item()) == (0, 1)
