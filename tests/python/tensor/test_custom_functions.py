"""spiraltorch.autograd: operations with a user's backward pass, and gradcheck."""

import gc
import weakref

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch.autograd import Function, gradcheck


def leaf(*values):
    return st.Tensor(list(values), requires_grad=True)


def function_of(forward, backward):
    methods = {"forward": staticmethod(forward), "backward": staticmethod(backward)}
    return type("Mine", (Function,), methods).apply


class ScaledProduct(Function):
    @staticmethod
    def forward(ctx, a, factor, b):
        ctx.save_for_backward(a, None, b)
        ctx.factor = factor
        return st.Tensor(factor * a.numpy() * b.numpy())

    @staticmethod
    def backward(ctx, gradient):
        a, nothing, b = ctx.saved_tensors
        assert nothing is None
        by_b = ctx.factor * a * gradient if ctx.needs_input_grad[2] else None
        return ctx.factor * b * gradient, None, by_b


def test_a_function_takes_part_in_the_graph():
    a, b = leaf(1.0, 2.0), leaf(3.0, 5.0)
    (ScaledProduct.apply(2 * a, 10.0, b) + a).sum().backward()
    assert a.grad.data() == [61, 101]
    assert b.grad.data() == [20, 40]
    with st.no_grad():
        assert not ScaledProduct.apply(a, 1.0, b).requires_grad


def test_a_function_may_return_its_input():
    reverse = function_of(lambda ctx, x: x, lambda ctx, gradient: -gradient)
    x = leaf(1.0, 2.0)
    reverse(x).sum().backward()
    assert x.is_leaf
    assert x.grad.data() == [-1, -1]


def test_a_function_may_return_several_tensors():
    def forward(ctx, x):
        ctx.save_for_backward(x)
        return x.sinh(), x.cosh().sum()

    def backward(ctx, first, second):
        (x,) = ctx.saved_tensors
        return first * x.cosh() + second * x.sinh()

    x = leaf(0.5, -1.0)
    sines, total = function_of(forward, backward)(x)
    (sines.sum() + 2 * total).backward()
    assert x.grad.data() == pytest.approx(np.cosh([0.5, -1]) + 2 * np.sinh([0.5, -1]))
    assert gradcheck(function_of(forward, backward), x)


def test_backward_may_change_its_gradient_in_place():
    def backward(ctx, gradient):
        gradient.fill_(7.0)
        return gradient

    x, y = leaf(1.0), leaf(1.0)
    (function_of(lambda ctx, x: x, backward)(x) + y * 1).backward()
    assert (x.grad.item(), y.grad.item()) == (7, 1)


def test_saved_tensors_cannot_change_before_the_backward_pass():
    a, b = leaf(1.0), st.Tensor([2.0])
    product = function_of(lambda ctx, a, b: ctx.save_for_backward(b) or a * b, None)(a, b)
    with pytest.raises(st.InvalidArgument, match="saved by a live graph"):
        b.fill_(0)
    del product
    b.fill_(0)


def test_the_context_is_freed_with_the_graph():
    class Payload:
        pass

    def forward(ctx, x):
        ctx.payload, ctx.result = payload, x * 2
        return ctx.result

    payload = Payload()
    alive, result = weakref.ref(payload), function_of(forward, None)(leaf(1.0))
    payload = None
    assert alive() is not None
    del result
    gc.collect()
    assert alive() is None


@pytest.mark.parametrize(
    ("backward", "error", "message"),
    [
        (
            lambda ctx, g: g.reshape(2, 1),
            st.InvalidArgument,
            r"\[Mine\].*got \(2, 1\), expected \(1, 2\)",
        ),
        (lambda ctx, g: (g, g), st.InvalidArgument, "returned 2 gradients for 1 arguments"),
        (lambda ctx, g: (), st.InvalidArgument, "returned 0 gradients for 1 arguments"),
        (lambda ctx, g: g.numpy(), TypeError, "backward returned ndarray, expected a Tensor"),
        (lambda ctx, g: 1 / 0, ZeroDivisionError, "division"),
    ],
)
def test_a_wrong_backward_pass_raises_and_changes_no_gradient(backward, error, message):
    x, other = leaf(1.0, 2.0), leaf(1.0, 2.0)
    with pytest.raises(error, match=message):
        (function_of(lambda ctx, x: x * 2, backward)(x) + other).sum().backward()
    assert (x.grad, other.grad) == (None, None)


def test_missing_methods_and_wrong_results_raise():
    with pytest.raises(st.Unsupported, match="must define forward"):
        Function.apply(leaf(1.0))
    with pytest.raises(TypeError, match="forward returned float"):
        function_of(lambda ctx, x: x.item(), None)(leaf(1.0))


def test_gradcheck_accepts_right_gradients_and_changes_none():
    a, b = leaf(0.3, -200.0), leaf(1.5, 1e-3)
    assert gradcheck(ScaledProduct.apply, (a, 3.0, b))
    assert gradcheck(st.PoincareBall().dist, (leaf(0.1, 0.5), leaf(-0.3, 0.2)))
    assert (a.grad, b.grad) == (None, None)


def test_gradcheck_names_a_wrong_entry():
    slightly_off = function_of(lambda ctx, x: x * 2, lambda ctx, g: g * st.Tensor([2.0, 2.1]))
    with pytest.raises(st.InvalidArgument, match=r"output \(0, 1\) by element \(0, 1\).*got 2\.09"):
        gradcheck(slightly_off, leaf(1.0, 2.0))
    assert not gradcheck(slightly_off, leaf(1.0, 2.0), raise_exception=False)
    assert not gradcheck(lambda x: x.detach() * 2, leaf(1.0), raise_exception=False)
    with pytest.raises(st.InvalidArgument, match="no input requires a gradient"):
        gradcheck(slightly_off, st.Tensor(1, 2))


class ClippedFork(st.autograd.Function):
    @staticmethod
    def forward(ctx, x):
        ctx.save_for_backward(x)
        return x, x

    @staticmethod
    def backward(ctx, a, b):
        return (a + b).clamp(-1, 1)


def test_backward_gets_the_gradients_of_all_results_in_one_call():
    x = st.Tensor([[1.0]], requires_grad=True)
    first, second = ClippedFork.apply(x)
    (first + 3 * second.exp()).sum().backward()
    assert x.grad.item() == 1.0
    with st.no_grad():
        x.fill_(2)  # the graph has released it


def test_results_can_be_differentiated_one_after_the_other():
    x = st.Tensor([[1.0]], requires_grad=True)
    first, second = ClippedFork.apply(x)
    (0.25 * first).backward()
    (0.5 * second).backward()
    assert x.grad.item() == 0.75
    with pytest.raises(st.InvalidArgument, match="freed graph"):
        first.backward()


class Scale(st.autograd.Function):
    @staticmethod
    def forward(ctx, x, owner):
        ctx.owner = owner
        return x * owner.factor

    @staticmethod
    def backward(ctx, gradient):
        return gradient * ctx.owner.factor, None


def test_a_cycle_through_a_function_is_collected_once_it_is_unreachable():
    class Owner:
        factor = 2.0

    x, owner = st.Tensor([[1.0]], requires_grad=True), Owner()
    scaled = Scale.apply(x, owner)
    owner.last = scaled * scaled
    alive, later = weakref.ref(owner), owner.last + 1
    del owner, scaled
    gc.collect()
    later.backward(retain_graph=True)
    assert x.grad.item() == 8.0  # of 4·x²
    del later
    gc.collect()
    assert alive() is None


def test_gradcheck_holds_an_earlier_result_of_its_input_constant():
    ball, x = st.PoincareBall(), st.Tensor([[0.1, 0.2]], requires_grad=True)
    earlier = ball.expmap0(2 * x)
    assert st.autograd.gradcheck(lambda copy: ball.dist(copy, earlier), [x])


@pytest.mark.parametrize("gradient", [2.0, 100.0, None])
def test_gradcheck_checks_the_parameters_that_a_function_reads_itself(gradient):
    class Square(st.autograd.Function):
        @staticmethod
        def forward(ctx, x):
            ctx.save_for_backward(x)
            return x * x

        @staticmethod
        def backward(ctx, given):
            return gradient and gradient * ctx.saved_tensors[0] * given

    weight = st.nn.Parameter(st.Tensor([[1.0, 2.0]]))
    living = weight * weight  # its graph forbids changes in place
    functions = [lambda _: Square.apply(weight)]
    if gradient:  # beside its copy, a parameter without a gradient is a constant, as if detached
        functions.append(lambda copy: copy + Square.apply(weight))
    for function in functions:
        is_right = st.autograd.gradcheck(function, [weight], raise_exception=False)
        assert is_right == (gradient == 2.0)
    living.sum().backward()
    assert (weight.tolist(), weight.grad.tolist()) == ([[1.0, 2.0]], [[2.0, 4.0]])
