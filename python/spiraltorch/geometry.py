"""The Poincaré ball and the hyperboloid: their operations also as functions, the manifold last."""

from __future__ import annotations

from ._core import Lorentz, PoincareBall, WrappedNormal, sampled_dist

TYPE_CHECKING = False  # as typing has it, which takes a while to import
if TYPE_CHECKING:
    from typing import TypeAlias

    from ._core import IndexTensor, Tensor
    from .typing import Numbers, TensorLike

    Ball: TypeAlias = PoincareBall | Lorentz


def project(x: TensorLike, ball: Ball) -> Tensor:
    """x, or its radial projection into the ball's margin."""
    return ball.project(x)


def expmap0(v: TensorLike, ball: Ball) -> Tensor:
    """Exponential map at the origin."""
    return ball.expmap0(v)


def logmap0(y: TensorLike, ball: Ball) -> Tensor:
    """Logarithmic map at the origin."""
    return ball.logmap0(y)


def mobius_add(x: TensorLike, y: TensorLike, ball: Ball) -> Tensor:
    """x ⊕ y, row by row."""
    return ball.mobius_add(x, y)


def mobius_scalar(t: TensorLike | float, x: TensorLike, ball: Ball) -> Tensor:
    """t ⊗ x; t a number or an (r, 1) tensor."""
    return ball.mobius_scalar(t, x)


def mobius_matvec(m: TensorLike, x: TensorLike, ball: Ball) -> Tensor:
    """exp_0(log_0(x)·m)."""
    return ball.mobius_matvec(m, x)


def expmap(x: TensorLike, v: TensorLike, ball: Ball) -> Tensor:
    """Exponential map at x."""
    return ball.expmap(x, v)


def logmap(x: TensorLike, y: TensorLike, ball: Ball) -> Tensor:
    """The tangent vector at x whose exponential is y."""
    return ball.logmap(x, y)


def gyration(a: TensorLike, b: TensorLike, v: TensorLike, ball: Ball) -> Tensor:
    """The rotation gyr[a, b]v."""
    return ball.gyration(a, b, v)


def parallel_transport(x: TensorLike, y: TensorLike, v: TensorLike, ball: Ball) -> Tensor:
    """v carried along the geodesic from x to y."""
    return ball.parallel_transport(x, y, v)


def dist(x: TensorLike, y: TensorLike, ball: Ball, squared: bool = False) -> Tensor:
    """(r, 1) geodesic distances."""
    return ball.dist(x, y, squared)


def dist_matrix(x: TensorLike, y: TensorLike | None, ball: Ball) -> Tensor:
    """(r, s) distances of all pairs of rows; y=None means x."""
    return ball.dist_matrix(x, y)


def conformal_factor(x: TensorLike, ball: Ball) -> Tensor:
    """(r, 1): 2/(1 - κ‖x‖²) of the ball's point."""
    return ball.conformal_factor(x)


def egrad2rgrad(x: TensorLike, g: TensorLike, ball: Ball) -> Tensor:
    """Riemannian gradient of a Euclidean differential."""
    return ball.egrad2rgrad(x, g)


def geodesic(x: TensorLike, y: TensorLike, t: TensorLike | float, ball: Ball) -> Tensor:
    """The point at t of the geodesic from x (0) to y (1)."""
    return ball.geodesic(x, y, t)


def gyromidpoint(x: TensorLike, weights: Numbers | None, ball: Ball) -> Tensor:
    """(1, c) normalised Lorentz centroid; of the hyperboloid (1, c + 1)."""
    return ball.gyromidpoint(x, weights)


def frechet_mean(x: TensorLike, weights: Numbers | None, ball: Ball) -> Tensor:
    """(1, c) minimiser of the weighted squared distances."""
    return ball.frechet_mean(x, weights)


def group_means(
    x: TensorLike,
    groups: IndexTensor | Numbers,
    ball: PoincareBall,
    weights: Numbers | None = None,
) -> Tensor:
    """(g, c): the Fréchet mean of each group of rows; groups has a number a row, from 0."""
    return ball.group_means(x, groups, weights)


def to_lorentz(x: TensorLike, ball: PoincareBall) -> Tensor:
    """(r, c + 1) points of the hyperboloid, time first."""
    return ball.to_lorentz(x)


def lift(t: TensorLike, manifold: Lorentz) -> Tensor:
    """(r, c + 1): a column of zeros before t."""
    return manifold.lift(t)


def drop(t: TensorLike, manifold: Lorentz) -> Tensor:
    """(r, c): t without its time column."""
    return manifold.drop(t)


def from_poincare(p: TensorLike, manifold: Lorentz) -> Tensor:
    """Points of the ball, as points of the hyperboloid."""
    return manifold.from_poincare(p)


def to_poincare(x: TensorLike, manifold: Lorentz) -> Tensor:
    """Its inverse."""
    return manifold.to_poincare(x)


def from_poincare_tangent(p: TensorLike, w: TensorLike, manifold: Lorentz) -> Tensor:
    """Tangent vectors w at p, carried to the hyperboloid."""
    return manifold.from_poincare_tangent(p, w)


def to_poincare_tangent(x: TensorLike, v: TensorLike, manifold: Lorentz) -> Tensor:
    """Tangent vectors v at x, carried to the ball."""
    return manifold.to_poincare_tangent(x, v)


__all__ = [
    "Lorentz",
    "PoincareBall",
    "WrappedNormal",
    "conformal_factor",
    "dist",
    "dist_matrix",
    "drop",
    "egrad2rgrad",
    "expmap",
    "expmap0",
    "frechet_mean",
    "from_poincare",
    "from_poincare_tangent",
    "geodesic",
    "group_means",
    "gyration",
    "gyromidpoint",
    "lift",
    "logmap",
    "logmap0",
    "mobius_add",
    "mobius_matvec",
    "mobius_scalar",
    "parallel_transport",
    "project",
    "sampled_dist",
    "to_lorentz",
    "to_poincare",
    "to_poincare_tangent",
]

del TYPE_CHECKING, annotations  # so that editors complete `geometry.` with the names above alone
