"""Hyperbolic and inverse functions of tensors, against NumPy in float64."""

import numpy as np
import pytest

import spiraltorch as st

ULP = 2.0**-23
SMALL = 2.0 ** -np.arange(1, 100, 0.37)
BELOW_ONE = 1 - 2.0 ** -np.arange(1, 24.1, 0.25)
LARGE = 2.0 ** np.arange(0, 127.9, 0.37)
UNIT = np.concatenate([SMALL, BELOW_ONE, np.linspace(0, 0.99, 200)])
GROWING = np.concatenate([SMALL, np.linspace(0, 88.7, 500)])


def both_signs(x):
    return np.concatenate([x, -x])


# The function, its derivative, and arguments up to the ends of its domain.
FUNCTIONS = {
    "sinh": (np.sinh, np.cosh, both_signs(np.append(GROWING, 89.4))),
    "cosh": (np.cosh, np.sinh, both_signs(np.append(GROWING, 89.4))),
    "asinh": (np.arcsinh, lambda x: 1 / np.hypot(x, 1), both_signs(np.append(UNIT, LARGE))),
    "acosh": (
        np.arccosh,
        lambda x: 1 / np.sqrt((x - 1) * (x + 1)),
        np.append(1 + SMALL[SMALL > ULP], LARGE[1:]),
    ),
    "atanh": (np.arctanh, lambda x: 1 / ((1 - x) * (1 + x)), both_signs(UNIT)),
    "asin": (np.arcsin, lambda x: 1 / np.sqrt((1 - x) * (1 + x)), both_signs(UNIT)),
    "acos": (np.arccos, lambda x: -1 / np.sqrt((1 - x) * (1 + x)), both_signs(UNIT)),
    "log1p": (np.log1p, lambda x: 1 / (1 + x), np.append(both_signs(UNIT), LARGE)),
    "expm1": (np.expm1, np.exp, both_signs(GROWING)),
    "softplus": (
        lambda x: np.logaddexp(x, 0),
        lambda x: np.exp(-np.logaddexp(-x, 0)),
        np.append(both_signs(GROWING), LARGE),
    ),
    "leaky_relu": (
        lambda x: np.where(x > 0, x, x / 100),
        lambda x: np.where(x > 0, 1, 0.01),
        both_signs(UNIT),
    ),
}


def assert_rounded(found, expected, ulps=4):
    np.testing.assert_allclose(found.numpy().ravel(), expected, rtol=ulps * ULP, atol=2e-38)


@pytest.mark.parametrize("name", FUNCTIONS)
def test_values_and_gradients_are_right_to_the_ends_of_the_domain(name):
    function, slope, arguments = FUNCTIONS[name]
    exact = arguments.astype(np.float32).astype(float)
    x = st.Tensor(exact, requires_grad=True)
    y = getattr(x, name)()
    y.backward(st.ones(y.shape))
    assert_rounded(y, function(exact))
    assert_rounded(x.grad, slope(exact))


@pytest.mark.parametrize("name", FUNCTIONS)
def test_special_values_equal_numpys(name):
    special = np.array([0.0, 1.0, -1.0, 2.0, -2.0, -1e30, np.inf, -np.inf, np.nan, 100, -100], "f4")
    with np.errstate(all="ignore"):
        expected = FUNCTIONS[name][0](special.astype(float)).astype("f4")
    assert_rounded(getattr(st.Tensor(special), name)(), expected)


def test_atan2_is_right_in_all_quadrants_and_at_all_scales():
    sizes = both_signs(np.array([1e-30, 1e-3, 0.7, 1.0, 3.0, 1e30], "f4")).astype(float)
    ys, xs = np.meshgrid(sizes, sizes)
    assert_rounded(st.Tensor(ys).atan2(st.Tensor(xs)), np.arctan2(ys, xs).ravel())

    for y, x in [(3.0, 4.0), (-1e30, 2e30), (1e-30, -1e-30), (0.0, 0.0)]:
        a, b = (st.Tensor(1, 1, [value], requires_grad=True) for value in (y, x))
        a.atan2(b).backward()
        squares = x * x + y * y or 1
        assert_rounded(st.Tensor.cat_cols([a.grad, b.grad]), [x / squares, -y / squares])

    edges = np.array([0.0, -0.0, 1.0, np.inf, -np.inf, np.nan], "f4")
    ys, xs = np.meshgrid(edges, edges)
    assert_rounded(st.Tensor(ys).atan2(xs), np.arctan2(ys, xs).ravel())


def test_maximum_and_minimum_share_the_gradient_of_a_tie():
    a = st.Tensor(2, 3, [1, 2, 3, 0, 5, 1], requires_grad=True)
    b = st.Tensor(1, 3, [2, 2, 2], requires_grad=True)
    (a.maximum(b) + 10 * a.minimum(b)).sum().backward()
    assert a.grad.tolist() == [[10, 5.5, 1], [10, 1, 10]]
    assert b.grad.tolist() == [[2, 15.5, 11]]
    assert np.isnan(st.Tensor([np.nan, 1.0]).maximum([0.0, np.nan]).numpy()).all()


def test_maximum_passes_no_infinite_gradient_to_the_smaller_operand():
    x = st.Tensor([-1.0, 4.0], requires_grad=True)
    x.maximum(0).sqrt().sum().backward()
    assert x.grad.data() == [0, 0.25]


@pytest.mark.parametrize("exponent", [-3, -1, 1, 2, 3, 6, 7])
def test_integer_powers_have_exact_values_and_gradients(exponent):
    exact = both_signs(np.array([1e-3, 0.3, 1.0, 2.5, 1e3], "f4")).astype(float)
    x = st.Tensor(exact, requires_grad=True)
    (x**exponent).sum().backward()
    assert_rounded(x**exponent, exact**exponent, 1)
    assert_rounded(x.grad, exponent * exact ** (exponent - 1), 1)


def test_numpys_functions_keep_the_gradient():
    x = st.Tensor([0.5, 2.0], requires_grad=True)
    np.maximum(np.arcsinh(x), 1.0).sum().backward()
    assert_rounded(x.grad, [0, 5**-0.5])
