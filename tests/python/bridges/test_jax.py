"""The ball and the hyperboloid under JAX's transformations."""

import numpy as np
import pytest
from boolean_parameters import check, flags_of, public

import spiraltorch as st
from spiraltorch import _bridge
from spiraltorch._bridge import OPERATIONS

jax = pytest.importorskip("jax", reason="JAX is not installed")

import jax.numpy as jnp  # noqa: E402

from spiraltorch.jax import Lorentz, PoincareBall  # noqa: E402

X = jnp.asarray(np.random.default_rng(0).uniform(-0.4, 0.4, (6, 3)), jnp.float32)
Y = X[::-1] * 0.5 + 0.1


def exact_dist(x, y, curvature):
    """The distance by its formula, which JAX differentiates by itself."""
    gaps = (1 + curvature * (x * x).sum(-1)) * (1 + curvature * (y * y).sum(-1))
    root = jnp.sqrt(-curvature)
    return 2 / root * jnp.arcsinh(root * jnp.sqrt(((x - y) ** 2).sum(-1) / gaps))


def test_gradients_of_a_distance_follow_the_formula():
    def loss(dist):
        return lambda x, y, c: (dist(x, y, c) * jnp.arange(6)).sum()

    arguments = (X, Y, jnp.float32(-0.7))
    exact = jax.grad(loss(exact_dist), (0, 1, 2))(*arguments)
    ours = jax.grad(loss(lambda x, y, c: PoincareBall(c).dist(x, y)), (0, 1, 2))
    for found in (ours(*arguments), jax.jit(ours)(*arguments)):
        for own, right in zip(found, exact, strict=True):
            assert np.allclose(own, right, rtol=1e-4, atol=1e-5)


def test_operations_are_those_of_the_core():
    ball, core = PoincareBall(-0.5), st.PoincareBall(-0.5)
    a, b, v = (st.Tensor.from_array(np.asarray(z)) for z in (X, Y, X - Y))
    for name in ("expmap", "logmap", "mobius_add", "egrad2rgrad"):
        assert np.array_equal(getattr(ball, name)(X, X - Y), getattr(core, name)(a, v)), name
    for name in ("expmap0", "logmap0", "project", "to_lorentz"):
        assert np.array_equal(getattr(ball, name)(X), getattr(core, name)(a)), name
    assert np.array_equal(ball.dist_matrix(X, Y), core.dist_matrix(a, b))
    assert np.array_equal(ball.conformal_factor(X), core.conformal_factor(a))
    carried = core.parallel_transport(a, b, v)
    assert np.array_equal(ball.parallel_transport(X, Y, X - Y), carried)


def test_axes_are_broadcast_and_mapped():
    ball = PoincareBall(-1.0)
    assert np.allclose(ball.dist(X[:, None], Y[None]), ball.dist_matrix(X, Y), atol=1e-6)
    assert np.allclose(jax.vmap(ball.dist)(X, Y), ball.dist(X, Y))
    sheet = Lorentz(-1.0)
    x, y = (sheet.from_poincare(z) for z in (X, Y))
    assert np.allclose(sheet.dist(x, y), ball.dist(X, Y), atol=1e-5)
    assert np.allclose(sheet.to_poincare(x), X, atol=1e-6)


def test_bad_arguments_are_refused():
    def slope(x):
        return jax.grad(lambda z: PoincareBall(-1.0).dist(z, Y).sum())(x).sum()

    with pytest.raises(
        st.Unsupported, match="second derivative of dist: got a gradient of a gradie"
    ):
        jax.grad(slope)(X)
    with pytest.raises(st.DTypeError, match=r"\[dist\] operand: got int32, expected float32"):
        PoincareBall(-1.0).dist(X, jnp.zeros(3, jnp.int32))


def test_mistakes_are_named_before_jax_calls():
    ball = PoincareBall(-1.0)
    with pytest.raises(ValueError, match=r"\[dist\] operands: got shapes \(6, 3\), \(6, 2\), exp"):
        ball.dist(X, X[:, :2])
    with pytest.raises(ValueError, match=r"\[dist\] operands: got shapes \(\), \(\), expected poi"):
        ball.dist(0.1, 0.2)
    with pytest.raises(ValueError, match=r"\[dist_matrix\] operands: got shapes \(1, 6, 3\), \(6"):
        ball.dist_matrix(X[None], X)
    with pytest.raises(ValueError, match=r"\[PoincareBall\] curvature: got 1, expected a number"):
        PoincareBall(1.0)
    with pytest.raises(
        ValueError, match=r"\[Lorentz\] curvature: got an array of shape \(2,\), ex"
    ):
        Lorentz(jnp.array([-1.0, -2.0]))


def test_a_custom_ball():
    class Disk(PoincareBall):
        pass

    assert jnp.array_equal(Disk(-1.0).dist(X, Y), PoincareBall(-1.0).dist(X, Y))


def test_every_operation_of_the_bridge_is_here():
    assert set(OPERATIONS) - {*dir(PoincareBall), *dir(Lorentz)} == {"squared_dist"}


def exact_image(image, x, curvature):
    """f ⊗ x of a linear map with f(x) = image (Ganea et al., 2018)."""
    before, after = (jnp.sqrt(-curvature * (z * z).sum(-1, keepdims=True)) for z in (x, image))
    return jnp.tanh(after / before * jnp.arctanh(before)) * image / after


def exact_midpoint(weights, x, curvature):
    factors = 2 / (1 + curvature * (x * x).sum(-1))
    twice = (weights * factors) @ x / (weights @ (factors - 1))
    return exact_image(twice / 2, twice, curvature)


def exact_multiple(t, x, curvature):
    return exact_image(t[:, None] * x, x, curvature)


FACTORS = np.linspace(0.2, 1.5, 6, dtype=np.float32)


@pytest.mark.parametrize(
    ("call", "exact", "factor"),
    [
        (lambda space, t, x: space.mobius_scalar(t, x), exact_multiple, FACTORS),
        (lambda space, t, x: space.geodesic(space.project(0 * x), x, t), exact_multiple, FACTORS),
        (lambda space, w, x: space.gyromidpoint(x, w), exact_midpoint, FACTORS),
        (
            lambda space, m, x: space.mobius_matvec(m, x),
            lambda m, x, c: exact_image(x @ m.T, x, c),
            Y[:2],
        ),
    ],
)
def test_operations_with_factors_follow_their_formulas(call, exact, factor):
    def on_the_sheet(f, x, c):
        sheet = Lorentz(c)
        return sheet.to_poincare(call(sheet, f, sheet.from_poincare(x)))

    def with_gradients(function):
        def both(*arguments):
            value, back = jax.vjp(function, *arguments)
            return value, *back(value + 1)

        return jax.jit(both)(factor, X, -0.7)

    wanted = with_gradients(exact)
    for function in (lambda f, x, c: call(PoincareBall(c), f, x), on_the_sheet):
        for own, right in zip(with_gradients(function), wanted, strict=True):
            np.testing.assert_allclose(own, right, rtol=1e-4, atol=1e-5)


def test_a_gyration_turns_a_sum_around():
    ball = PoincareBall(-1.0)
    assert np.allclose(ball.gyration(X, Y, ball.mobius_add(Y, X)), ball.mobius_add(X, Y), atol=1e-6)


def test_factors_that_do_not_fit():
    ball = PoincareBall(-1.0)
    assert np.allclose(ball.mobius_scalar(2, X), ball.mobius_add(X, X), atol=1e-6)
    with pytest.raises(ValueError, match=r"\[geodesic\] t: got shape \(6, 3\), expected a number"):
        ball.geodesic(X, Y, X)
    with pytest.raises(ValueError, match=r"m: got shape \(3, 6\), expected \(outputs, 3\)"):
        ball.mobius_matvec(X.T, X)
    with pytest.raises(ValueError, match="weights: got 3, expected 6"):
        ball.gyromidpoint(X, X[0])


ROW_WISE = {
    "dist": lambda space, x, y: space.dist(x, y),
    "logmap": lambda space, x, y: space.logmap(x, y),
    "geodesic": lambda space, x, y: space.geodesic(x, y, 0.3),
    "mobius_scalar": lambda space, x, y: space.mobius_scalar(y[0], x),
    "mobius_matvec": lambda space, x, y: space.mobius_matvec(Y[:2] * y[0], x),
}
ACROSS_ROWS = {
    "dist_matrix": lambda space, x, y: space.dist_matrix(jnp.stack([x, y]), y[None] / 2),
    "gyromidpoint": lambda space, x, y: space.gyromidpoint(jnp.stack([x, y])),
}


@pytest.mark.parametrize("name", [*ROW_WISE, *ACROSS_ROWS])
def test_vmap_equals_a_loop_and_calls_the_core_once(name, monkeypatch):
    def loss(x, y, curvature):
        return jnp.sin({**ROW_WISE, **ACROSS_ROWS}[name](PoincareBall(curvature), x, y)).sum()

    one = jax.value_and_grad(loss, (0, 1, 2))
    xs, ys, curvatures = X[:3], Y[:2], jnp.float32([-0.7, -1.2])
    calls, run = [], _bridge.run
    monkeypatch.setattr(_bridge, "run", lambda *given: calls.append(1) or run(*given))
    for curvature_axis in (None, 0):
        calls.clear()
        nested = jax.vmap(jax.vmap(one, (None, 0, curvature_axis)), (0, None, None))
        given = curvatures[0] if curvature_axis is None else curvatures
        found = jax.block_until_ready(jax.jit(nested)(xs, ys, given))
        mapped_calls = len(calls)
        for i, j in np.ndindex(3, 2):
            calls.clear()
            expected = jax.block_until_ready(one(xs[i], ys[j], given[j] if given.ndim else given))
            for own, right in zip(*map(jax.tree.leaves, (found, expected)), strict=True):
                assert np.allclose(own[i, j], right, rtol=1e-4, atol=1e-5)
        if curvature_axis is None and name in ROW_WISE:
            assert mapped_calls == len(calls)


def test_grad_of_vmap_equals_that_of_a_batch():
    def mapped(x, y, curvature):
        return jax.vmap(PoincareBall(curvature).dist, (0, None))(x, y).sum()

    arguments = (X, Y[0], jnp.float32(-0.7))
    exact = jax.grad(lambda *given: exact_dist(*given).sum(), (0, 1, 2))(*arguments)
    for own, right in zip(jax.grad(mapped, (0, 1, 2))(*arguments), exact, strict=True):
        assert np.allclose(own, right, rtol=1e-4, atol=1e-5)


@pytest.mark.parametrize("flag", list(flags_of(public(st.jax))), ids=str)
def test_a_flag_takes_nothing_else_silently(flag):
    method = getattr(
        (PoincareBall if flag.owner is st.jax.Manifold else flag.owner)(), flag.function
    )
    check(flag, lambda **given: method(*[X] * len(flag.required), **given))
