"""Which operations on the CPU flush numbers below 2⁻¹²⁶ to zero."""

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn

TINY = 2.0**-140


def test_forward_products_and_copies_keep_their_bits(tmp_path):
    x = st.Tensor([[TINY, 3 * TINY], [2 * TINY, 0.0]])
    assert (x @ st.Tensor.eye(2)).tolist() == x.tolist()
    x.save(tmp_path / "x.npy")
    for copy in x.clone(), x.T.T, x[:, :], x[[0, 1]], x * 1.0, st.Tensor.load(tmp_path / "x.npy"):
        assert copy.tolist() == [[TINY, 3 * TINY], [2 * TINY, 0.0]]
    assert st.topk(x, 1).values.tolist() == [[3 * TINY], [2 * TINY]]


def test_a_product_leaves_out_the_subnormal_weights_of_a_softmax():
    weights = st.Tensor([[95.0, 0.0]]).softmax()
    assert weights.data()[1] > 0 and (weights @ st.Tensor.eye(2)).tolist() == [[1, 0]]


@pytest.mark.parametrize(
    "loss_of", [lambda x: nn.CrossEntropy()(x, [[0]]), lambda x: x.softmax()[:, 1:].sum()]
)
def test_a_confident_row_has_no_subnormal_gradient(loss_of):
    x = st.Tensor([[95.0, 0.0]]).requires_grad_()  # e⁻⁹⁵ is 5.5·10⁻⁴²
    loss_of(x).backward()
    assert x.grad.tolist() == [[0, 0]]


@pytest.mark.parametrize(
    ("function", "slope"),
    [
        (st.Tensor.relu, 1.0),
        (st.Tensor.abs, 1.0),
        (st.Tensor.sqrt, 0.5 * TINY**-0.5),
        (lambda x: x.log() * 0.0, 0.0),
        (lambda x: x.log() * 2.0**-20, 2.0**120),
        (lambda x: x.maximum(0.0), 1.0),
    ],
)
def test_a_gradient_does_not_take_a_subnormal_input_for_zero(function, slope):
    x = st.Tensor([[TINY]]).requires_grad_()
    function(x).backward()
    assert x.grad.item() == pytest.approx(slope)


def test_a_custom_backward_function_computes_as_usual():
    seen = []

    class Probe(st.autograd.Function):
        @staticmethod
        def forward(ctx, x):
            return x * 1.0

        @staticmethod
        def backward(ctx, gradient):
            seen.extend([np.float32(2.0**-70) ** 2, (st.Tensor([[2.0**-70]]) * 2.0**-70).item()])
            return gradient

    x = st.Tensor.ones(1, 1, requires_grad=True)
    (Probe.apply(x @ x) @ x).backward()
    assert seen == [TINY, TINY]
