"""The geometry at curvature −1 in PyTorch's own operations, for float64 and portable calls.

Sources: Ungar (2005); Ganea, Bécigneul, Hofmann (2018); Nickel, Kiela (2018).
"""

from __future__ import annotations

import math
from typing import TYPE_CHECKING

import torch
from torch import Tensor

from .._core import InvalidArgument, PoincareBall
from ._cancellation import axis_of, centroid, distances_in_ball
from ._curvature import rescaled
from ._elementary import (
    asinh,
    at_least,
    atanh,
    cosh,
    divisor,
    dot,
    hypot,
    least_square,
    norm_of_square,
    sinh,
)
from ._internals import is_exporting
from ._modes import is_eager, is_portable
from ._recomputation import with_second_derivative

if TYPE_CHECKING:
    from collections.abc import Sequence

_FARTHEST = math.sinh(40.0)  # the largest spatial norm on the core's hyperboloid
_LONGEST_STEP = 100.0  # a cap on step lengths that still reaches `_FARTHEST` from any point
_DEFAULT_RIM = PoincareBall().rim()
LEAST_NORM = 1e-15  # below this norm a vector has no direction, and tanh(n)/n etc. are 1
_SERIES_LIMIT = 1e-8  # the n² at which the series and the quotient sinh(n)/n are equally accurate


def is_readable(x: Tensor) -> bool:
    """Returns whether code may branch on x: x is readable without a GPU wait or a recorded
    graph."""
    return not (x.is_cuda or x.is_meta) and is_eager()


def _is_away_from_0(square: Tensor) -> bool:
    """Returns whether all rows are known to suit the shorter formulas, which are not smooth at
    0."""
    return is_readable(square) and bool((square > _SERIES_LIMIT).all())


def _clipped(x: Tensor, most: float) -> Tensor:
    """Clips the norms to `most`. A row that exceeds it only by rounding is left unchanged, and
    keeps its radial gradient."""
    limit = most * (1 + 1e-13)
    if is_readable(x) and (torch.linalg.vector_norm(x.detach(), dim=-1) <= limit).all():
        return x
    norm = divisor(dot(x, x))
    # The ONNX exporter would drop a constant factor that is almost 1, so halve both terms.
    return x * torch.where(norm <= limit, 1.0, (most / 2) / (norm.clamp_min(most) / 2))


def _sinh_ratio(square: Tensor) -> Tensor:
    """sinh(n)/n from n², with its second derivative at 0. It stays finite."""
    norm = square.clamp_min(_SERIES_LIMIT).sqrt()
    return torch.where(square < _SERIES_LIMIT, 1 + square / 6, sinh(norm.clamp_max(300)) / norm)


def _gap(x: Tensor) -> Tensor:
    return 1 - dot(x, x)


def _add(x: Tensor, y: Tensor) -> Tensor:
    """x ⊕ y, without cancellation where y is close to −x."""
    both = x + y
    square, gap = dot(both, both), _gap(x)
    return (gap * both + square * x) / (gap * _gap(y) + square)


def _gyration(a: Tensor, b: Tensor, v: Tensor) -> Tensor:
    """gyr[a, b]v, without cancellation where b is close to −a."""
    both, gap = a + b, _gap(a)
    square, av, both_v = dot(both, both), dot(a, v), dot(both, v)
    of_a = both_v * (gap + 2 * dot(a, both)) - av * square
    of_both = -gap * av - (1 - gap) * both_v
    return v + 2 * (of_a * a + of_both * both) / (gap * _gap(b) + square)


class _Space:
    """Operations that need only the coordinates in the ball and 1 − ‖x‖²."""

    def _in_ball(self, x: Tensor) -> tuple[Tensor, Tensor]:
        raise NotImplementedError

    def expmap(self, x: Tensor, v: Tensor) -> Tensor:
        raise NotImplementedError

    def logmap(self, x: Tensor, y: Tensor) -> Tensor:
        raise NotImplementedError

    def _squared_sine(self, x: Tensor, y: Tensor) -> Tensor:
        """Returns sinh²(d/2) for the distance d. Unlike d, it is smooth at d = 0."""
        (p, of_p), (q, of_q) = self._in_ball(x), self._in_ball(y)
        chord = p - q
        return dot(chord, chord) / (of_p * of_q)

    def dist(self, x: Tensor, y: Tensor) -> Tensor:
        square = self._squared_sine(x, y)
        return 2 * asinh(square.sqrt() if _is_away_from_0(square) else norm_of_square(square))

    def squared_dist(self, x: Tensor, y: Tensor) -> Tensor:
        square = self._squared_sine(x, y)
        if _is_away_from_0(square):
            return 4 * asinh(square.sqrt()) ** 2
        sine = divisor(square)
        return 4 * (asinh(sine) / sine) ** 2 * square

    def dist_matrix(self, x: Tensor, y: Tensor) -> Tensor:
        (p, of_p), (q, of_q) = self._in_ball(x), self._in_ball(y)
        if is_portable():
            return distances_in_ball(p, of_p, q, of_q)
        chords = torch.cdist(p, q, compute_mode="donot_use_mm_for_euclid_dist")
        distances = 2 * asinh(chords / (of_p * of_q.mT).sqrt())
        return with_second_derivative(distances, distances_in_ball, p, of_p, q, of_q)

    def conformal_factor(self, x: Tensor) -> Tensor:
        return 2 / self._in_ball(x)[1]

    def geodesic(self, x: Tensor, y: Tensor, t: Tensor) -> Tensor:
        return self.expmap(x, t * self.logmap(x, y))


class Ball(_Space):
    def __init__(self, rim: float) -> None:
        self.rim = rim

    def project(self, x: Tensor) -> Tensor:
        return _clipped(x, self.rim)

    def _in_ball(self, x: Tensor) -> tuple[Tensor, Tensor]:
        x = self.project(x)
        return x, _gap(x)

    def expmap0(self, v: Tensor) -> Tensor:
        norm = divisor(dot(v, v))
        return self.project(norm.tanh() / norm * v)

    def logmap0(self, y: Tensor) -> Tensor:
        y = self.project(y)
        norm = divisor(dot(y, y))
        return atanh(norm) / norm * y

    def expmap(self, x: Tensor, v: Tensor) -> Tensor:
        x, gap = self._in_ball(x)
        norm = divisor(dot(v, v) / (gap * gap))
        return self.project(_add(x, norm.tanh() / (norm * gap) * v))

    def logmap(self, x: Tensor, y: Tensor) -> Tensor:
        sine = divisor(self._squared_sine(x, y))
        x, y = self.project(x), self.project(y)
        return _gap(x) * asinh(sine) * (1 + sine**2).sqrt() / sine * _add(-x, y)

    def mobius_add(self, x: Tensor, y: Tensor) -> Tensor:
        return self.project(_add(self.project(x), self.project(y)))

    def mobius_scalar(self, t: Tensor, x: Tensor) -> Tensor:
        return self.expmap0(t * self.logmap0(x))

    def mobius_matvec(self, m: Tensor, x: Tensor) -> Tensor:
        return self.expmap0(self.logmap0(x) @ m)

    def gyration(self, a: Tensor, b: Tensor, v: Tensor) -> Tensor:
        return _gyration(self.project(a), self.project(b), v)

    def parallel_transport(self, x: Tensor, y: Tensor, v: Tensor) -> Tensor:
        x, y = self.project(x), self.project(y)
        return _gap(y) / _gap(x) * _gyration(y, -x, v)

    def egrad2rgrad(self, x: Tensor, g: Tensor) -> Tensor:
        return g / self.conformal_factor(x) ** 2

    def gyromidpoint(self, x: Tensor, weights: Tensor) -> Tensor:
        if is_readable(weights) and not (weights.min() >= 0 and 0 < weights.sum() < math.inf):
            raise InvalidArgument(
                "[gyromidpoint] weights must be finite, not negative and not all 0"
            )
        factor = self.conformal_factor(x)
        if is_exporting():  # 1 − ‖twice‖² below would suffer cancellation in float32
            space = centroid(factor * self.project(x), weights.squeeze(-1))
            return self.project(space / (1 + hypot(space, 1.0)))[None]
        twice = (weights * factor * self.project(x)).sum(0) / (weights * (factor - 1)).sum(0)
        return self.project(twice / (1 + _gap(twice).sqrt()))[None]

    def to_lorentz(self, x: Tensor) -> Tensor:
        return _point(self.conformal_factor(x) * self.project(x))


def _point(space: Tensor) -> Tensor:
    """The point of the hyperboloid with these spatial coordinates."""
    space = _clipped(space, _FARTHEST)
    return torch.cat(((1 + dot(space, space)).sqrt(), space), -1)


def _tangent(x: Tensor, space: Tensor) -> Tensor:
    """The tangent vector at the point x with these spatial coordinates."""
    position, space = torch.broadcast_tensors(x[..., 1:], space)
    return torch.cat((dot(position, space) / x[..., :1], space), -1)


def _split(axis: Tensor, x: Tensor) -> tuple[Tensor, Tensor]:
    """Returns x₀ + ⟨x, axis⟩ and the spatial component of x orthogonal to the axis. x is a point or
    a tangent vector."""
    along = dot(x[..., 1:], axis)
    return x[..., :1] + along, x[..., 1:] - along * axis


def _in_half_space(axis: Tensor, x: Tensor) -> tuple[Tensor, Tensor]:
    """Returns 1/height and position/height of x in the half-space model with `axis` as its
    vertical. In that model, points far out along the axis suffer no cancellation."""
    total, across = _split(axis, x)
    mirrored = (2 * x[..., :1] - total).clamp_min(0.5)
    return torch.where(total >= x[..., :1], total, (1 + dot(across, across)) / mirrored), across


class Hyperboloid(_Space):
    ball = Ball(_DEFAULT_RIM)

    def project(self, x: Tensor) -> Tensor:
        return _point(x[..., 1:])

    def _in_ball(self, x: Tensor) -> tuple[Tensor, Tensor]:
        x = self.project(x)
        return x[..., 1:] / (1 + x[..., :1]), 2 / (1 + x[..., :1])

    def to_poincare(self, x: Tensor) -> Tensor:
        return self._in_ball(x)[0]

    def from_poincare(self, p: Tensor) -> Tensor:
        return self.ball.to_lorentz(p)

    def expmap0(self, v: Tensor) -> Tensor:
        space = v[..., 1:]
        norm = divisor(dot(space, space))
        return _point(sinh(norm.clamp_max(_LONGEST_STEP)) / norm * space)

    def logmap0(self, y: Tensor) -> Tensor:
        return self.logmap(y.new_zeros(y.shape[-1:]), y)

    def expmap(self, x: Tensor, v: Tensor) -> Tensor:
        x = self.project(x)
        axis = axis_of(x[..., 1:])
        (total, across), (rate, drift) = _split(axis, x), _split(axis, _tangent(x, v[..., 1:]))
        up = -rate / total
        sideways = drift + up * across
        square = dot(sideways, sideways)
        squared_norm = square + up * up
        norm = divisor(squared_norm)
        reach = norm.clamp_max(_LONGEST_STEP)
        ratio = sinh(reach) / norm
        # Near 0 the norm is clamped, so add the next Taylor term for the second derivative.
        cosine = cosh(reach) + squared_norm.clamp_max(least_square(norm)) / 2
        upward = (-reach).exp() + ratio * square / (norm + at_least(up, 0))  # without cancellation
        total = total * torch.where(up > 1, upward, cosine - ratio * up)
        across = cosine * across + ratio * drift
        return _point(across + (total - (1 + dot(across, across)) / total) / 2 * axis)

    def _squared_sine(self, x: Tensor, y: Tensor) -> Tensor:
        x, y = self.project(x), self.project(y)
        axis = axis_of(x[..., 1:])
        (s, p), (t, q) = _split(axis, x), _in_half_space(axis, y)
        chord = torch.cat((p / s - q / t, 1 / s - 1 / t), -1)
        return dot(chord, chord) * (s * t) / 4

    def dist_matrix(self, x: Tensor, y: Tensor) -> Tensor:
        if is_readable(x) and (x.abs() > 1e8).any():  # too far out for the ball's coordinates
            return self.dist(x[:, None], y).squeeze(-1)
        return super().dist_matrix(x, y)

    def logmap(self, x: Tensor, y: Tensor) -> Tensor:
        square = self._squared_sine(x, y)
        x, y, sine = self.project(x), self.project(y), divisor(square)
        toward = (y - x - 2 * square * x)[..., 1:]
        return _tangent(x, asinh(sine) / (sine * (1 + square).sqrt()) * toward)

    def parallel_transport(self, x: Tensor, y: Tensor, v: Tensor) -> Tensor:
        """Transports v in the half-space model by two reflections: one of the vertical axis, and
        one along y − (mirror image of x)."""
        x, y = self.project(x), self.project(y)
        axis = axis_of(x[..., 1:])
        (s, p), (t, q) = _split(axis, x), _in_half_space(axis, y)
        rate, drift = _split(axis, _tangent(x, v[..., 1:]))
        down = rate / s
        sideways, shift, height = drift - down * p, q / t - p / s, 1 / s + 1 / t
        share = 2 * (dot(sideways, shift) + down * height) / (dot(shift, shift) + height**2)
        up = down - share * height
        across = sideways - share * shift - up * q
        along = -(up * t + (2 * dot(q, across) + up * (1 + dot(q, q))) / t) / 2
        return _tangent(y, across + along * axis)

    def geodesic(self, x: Tensor, y: Tensor, t: Tensor) -> Tensor:
        """Combines x and y linearly, because a tangent vector at x would cancel against x."""
        square, shares = self.squared_dist(x, y), (1 - t, t)
        if _is_away_from_0(square):
            d = square.sqrt()
            whole, parts = sinh(d), (sinh((share * d).clamp(-300, 300)) for share in shares)
        else:
            whole = _sinh_ratio(square)
            parts = (share * _sinh_ratio(share * share * square) for share in shares)
        of_x, of_y = (part / whole for part in parts)
        return _point((of_x * self.project(x) + of_y * self.project(y))[..., 1:])

    def egrad2rgrad(self, x: Tensor, g: Tensor) -> Tensor:
        x = self.project(x)
        return _tangent(x, (g + dot(x, g) * x)[..., 1:])

    def mobius_add(self, x: Tensor, y: Tensor) -> Tensor:
        return self.from_poincare(self.ball.mobius_add(self.to_poincare(x), self.to_poincare(y)))

    def mobius_scalar(self, t: Tensor, x: Tensor) -> Tensor:
        return self.from_poincare(self.ball.mobius_scalar(t, self.to_poincare(x)))

    def mobius_matvec(self, m: Tensor, x: Tensor) -> Tensor:
        return self.from_poincare(self.ball.mobius_matvec(m, self.to_poincare(x)))

    def gyromidpoint(self, x: Tensor, weights: Tensor) -> Tensor:
        return self.from_poincare(self.ball.gyromidpoint(self.to_poincare(x), weights))


def by_formula(
    name: str, rim: float | None, curvature: float | Tensor, operands: Sequence[Tensor]
) -> Tensor:
    """Computes an operation in float64: in the ball, or on the hyperboloid if `rim` is None."""
    if not isinstance(curvature, Tensor) and not curvature < 0:
        PoincareBall(curvature)  # raises the core's error
    formula = getattr(Hyperboloid() if rim is None else Ball(rim), name)
    return rescaled(formula, name, curvature, [x.double() for x in operands])
