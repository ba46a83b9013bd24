"""The wrapped normal distribution, on both manifolds."""

from __future__ import annotations

import math
import numbers
from typing import Any, ClassVar

import torch
from torch import Tensor
from torch.distributions import Distribution, constraints
from torch.nn import functional

from .._core import InvalidArgument
from .._flags import check_flags
from ._fused.ball import rims_of
from ._fused.curvature import curvature_of
from ._manifolds import Lorentz, Manifold, PoincareBall
from ._operands import can_wait_for, check_devices, last_sizes
from ._operations import rim_for
from .nn._layer import (
    check_broadcast,
    checked_manifold,
    checked_positive,
    checked_tensor,
    on_manifold,
)

_NAME = "WrappedNormal"
_SERIES_LIMIT = 1e-2  # the r² below which the series of log(sinh r/r) has an error under 3e-13


def _log_sinh_ratio(square: Tensor) -> Tensor:
    """Returns log(sinh r/r) from r². It is smooth at 0, and does not overflow."""
    small, r = square.clamp_max(_SERIES_LIMIT), square.clamp_min(_SERIES_LIMIT / 2).sqrt()
    series = small * (1 / 6 - small * (1 / 180 - small / 2835))
    return torch.where(square < _SERIES_LIMIT, series, r + ((1 - (-2 * r).exp()) / (2 * r)).log())


class _Points(constraints.Constraint):
    """The points of a manifold, up to the rounding of half precision."""

    event_dim = 1

    def __init__(self, manifold: Manifold) -> None:
        super().__init__()
        self.manifold = manifold

    def check(self, value: Tensor) -> Tensor:
        errors = (self.manifold.project(value) - value).norm(dim=-1)
        is_point: Tensor = errors <= 0.02 * value.norm(dim=-1)
        return is_point


class WrappedNormal(Distribution):
    """The wrapped normal distribution (Nagano et al. 2019; Mathieu et al. 2019).

    A normal tangent vector at the origin is parallel-transported to `loc`, and mapped by the
    exponential map. Samples and densities are differentiable with respect to `loc`, `scale` and the
    curvature. `arg_constraints` and `has_rsample` are as in `Normal`.

    The ball clips samples at its rim, where `log_prob` would be wrong. So `rsample` refuses if, for
    most of the batch, the radius of `loc` plus the norm of `scale` passes the rim, which is at 12.2
    for curvature −1. Then keep the distributions on `Lorentz`, and pass `to_poincare(samples)` to
    the ball's layers.

    Parameters
    ----------
    loc : Tensor of shape (…, n) or (…, n + 1)
        The means, which are points of the ball or of the hyperboloid.
    scale : float or Tensor
        The standard deviations in hyperbolic length, which is twice the Euclidean length at the
        origin of the ball. They broadcast against the spatial coordinates (…, n).
    manifold : PoincareBall or Lorentz
        The manifold of the points.
    validate_args : bool, default=None
        Whether to check the values of points and scales, which waits for a GPU. None means
        PyTorch's default. Compiled, exported and captured calls check only shapes and types.
        Only False turns off the check of the rim in `rsample`.

    Raises
    ------
    InvalidArgument
        For shapes that do not fit, a scale that is not positive, or a point off the manifold.
    """

    arg_constraints: ClassVar[Any] = {"loc": constraints.real_vector, "scale": constraints.positive}
    has_rsample = True
    _validate_args: bool
    _checks_reach = True

    def __init__(
        self,
        loc: Tensor,
        scale: float | Tensor,
        manifold: Manifold,
        validate_args: bool | None = None,
    ) -> None:
        if manifold is None:
            raise TypeError(f"[{_NAME}] manifold: got None, expected the manifold of loc")
        check_flags(type(self), validate_args=validate_args)
        self.manifold = checked_manifold(_NAME, manifold, PoincareBall, Lorentz)
        self._has_time = isinstance(manifold, Lorentz)
        is_validated = self._validate_args if validate_args is None else validate_args
        self._validate_args = is_validated
        self._checks_reach = validate_args is not False  # torch.compile turns the default off

        # Give both parameters the whole batch shape.
        loc = self._points("loc", loc)
        space = loc[..., int(self._has_time) :]
        self.scale = torch.broadcast_tensors(self._scales(scale, space), space)[0]
        self.loc = loc.expand(*self.scale.shape[:-1], -1)
        super().__init__(self.loc.shape[:-1], self.loc.shape[-1:], validate_args=False)
        self._validate_args = is_validated  # the base class's checks would read values in any mode

    def _points(self, argument: str, x: Any, width: int | None = None) -> Tensor:
        x = checked_tensor(_NAME, argument, x)
        if x.shape[-1] < 1 + self._has_time or (width is not None and x.shape[-1] != width):
            expected = f"{width} coordinates" if width else "at least one spatial coordinate"
            raise InvalidArgument(
                f"[{_NAME}] {argument}: got shape {tuple(x.shape)}, expected {expected} along the "
                "last axis"
            )
        if self._validate_args and can_wait_for(x):
            if not x.isfinite().all():
                raise InvalidArgument(f"[{_NAME}] {argument}: got NaN or infinity, expected points")
            on_manifold(_NAME, argument, x, self.manifold)
        return x

    def _scales(self, scale: Any, space: Tensor) -> Tensor:
        if isinstance(scale, numbers.Real):
            return space.new_full((), checked_positive(_NAME, "scale", scale))
        scales = checked_tensor(_NAME, "scale", scale, axes=0)
        sizes = last_sizes(scales.shape, space.shape)
        if not all(m == n or m == 1 or (n == 1 and i > 0) for i, (m, n) in enumerate(sizes)):
            raise InvalidArgument(
                f"[{_NAME}] scale: got shape {tuple(scales.shape)}, expected one that broadcasts "
                f"against the spatial coordinates of loc, {tuple(space.shape)}"
            )
        check_devices(_NAME, space, scales)
        if self._validate_args and can_wait_for(scales):
            wrong = scales[~((scales > 0) & (scales < math.inf))]
            if wrong.numel():
                checked_positive(_NAME, "scale", wrong[0].item())
        return scales

    @property
    def support(self) -> constraints.Constraint:
        """The points of the manifold."""
        return _Points(self.manifold)

    @property
    def mean(self) -> Tensor:
        """The Fréchet mean, which is `loc`."""
        return self.loc

    def expand(self, batch_shape: Any, _instance: Any = None) -> WrappedNormal:
        """Returns this distribution with its parameters expanded to `batch_shape`. A subclass
        passes its new object as `_instance`, as in PyTorch."""
        new: WrappedNormal = self._get_checked_instance(WrappedNormal, _instance)
        loc, scale = (x.expand(*batch_shape, -1) for x in (self.loc, self.scale))
        WrappedNormal.__init__(new, loc, scale, self.manifold, validate_args=False)
        new._validate_args, new._checks_reach = self._validate_args, self._checks_reach
        return new

    def rsample(self, sample_shape: Any = ()) -> Tensor:
        """Draws differentiable points of shape (*sample_shape, *batch_shape, coordinates)."""
        scale, manifold = self.scale, self.manifold
        if self._checks_reach and isinstance(manifold, PoincareBall) and can_wait_for(scale):
            self._check_reach()
        shape = *sample_shape, *scale.shape
        normal = torch.randn(shape, dtype=scale.dtype, device=scale.device) * scale
        vectors = functional.pad(normal, (1, 0)) if self._has_time else normal / 2
        origin = self.loc.new_zeros(self.loc.shape[-1])  # the time of a point is not read
        moved = manifold.parallel_transport(origin, self.loc, vectors)
        if isinstance(manifold, PoincareBall) and rims_of(manifold) is not None:
            return Manifold.expmap(manifold, self.loc, moved)  # geoopt's would clip at radius 6.2
        return manifold.expmap(self.loc, moved)

    def _check_reach(self) -> None:
        """Refuses distributions whose typical samples the ball would clip."""
        with torch.no_grad():
            root = curvature_of(self.manifold).like(self.scale).root
            rim: Any = rim_for(self.manifold._rim, self.loc.dtype is torch.float64)
            radii = 2 * (self.loc.norm(dim=-1) * root).clamp_max(rim).atanh()
            is_beyond = radii + self.scale.norm(dim=-1) * root > 2 * math.atanh(rim)
            if 2 * is_beyond.sum() > is_beyond.numel():
                raise InvalidArgument(
                    f"[{_NAME}] the radius of loc plus the norm of scale passes the ball's rim at "
                    f"{float(2 * math.atanh(rim) / root):.3g}, where samples are clipped: keep the "
                    "distributions on Lorentz, and pass to_poincare(samples) to the ball's layers"
                )

    def log_prob(self, value: Tensor) -> Tensor:
        """Returns the log-density at the points `value`, with respect to the hyperbolic volume."""
        loc, scale, manifold = self.loc, self.scale, self.manifold
        value = self._points("value", value, loc.shape[-1])
        check_broadcast(_NAME, value, loc)
        origin = loc.new_zeros(loc.shape[-1])
        vectors = manifold.parallel_transport(loc, origin, manifold.logmap(loc, value))
        normal = vectors[..., 1:] if self._has_time else 2 * vectors

        # The exponential map stretches each direction across the vector by sinh r/r.
        dim, kappa = scale.shape[-1], curvature_of(manifold).like(normal).kappa
        stretch = _log_sinh_ratio(normal.square().sum(-1) * kappa) * (dim - 1)
        terms = (normal / scale).square() / 2 + scale.log() + math.log(2 * math.pi) / 2
        return -terms.sum(-1) - stretch
