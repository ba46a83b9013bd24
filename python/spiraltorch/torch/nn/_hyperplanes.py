"""Layers of signed distances to hyperplanes (Shimizu et al. 2021; Bdeir et al. 2024).

Points of the ball are mapped to the hyperboloid first.
"""

# mypy: disable-error-code="import-not-found, misc, no-untyped-call"

from __future__ import annotations

from typing import Any, NamedTuple

import torch
from torch import Tensor

from .._elementary import dot, hypot, norm, sinh
from .._formulas import Ball
from .._manifolds import Lorentz, Manifold, PoincareBall
from .._modes import is_portable
from .._operations import rim_for
from ._fused import apply
from ._layer import Layer, checked_positive, checked_size, kappa_of
from ._logits import LOGITS, logits_of, sines
from ._points import squared_norm, times
from ._precision import (
    checked_compute_dtype,
    in_sufficient_precision,
    largest,
    refuse_second_derivative,
    widened,
    widest_type,
)

# Both terms under the asinh are as large as t·cosh a. Up to here float32 leaves their difference
# an error of 3e-5.
FLOAT32_LIMIT = 500.0
FARTHEST = 35.0  # a distance beyond any rim, whose sinh still has a square in float32


class _BallPoint(torch.autograd.Function):
    """The point of the unit ball with these signed distances from the coordinate hyperplanes. Their
    sinh are its spatial coordinates on the hyperboloid."""

    @staticmethod
    def forward(ctx: Any, distances: Tensor, rim: float) -> Tensor:
        # Of a point beyond the rim only the direction counts, which a common shift keeps.
        sizes = distances.abs()
        sizes.sub_((sizes.amax(-1, keepdim=True) - FARTHEST).relu_()).relu_()

        # Twice the sinh, by expm1: several times as fast as torch.sinh on a CPU.
        growth = sizes.expm1_()
        doubled = growth.addcdiv_(growth, growth + 1).copysign_(distances)
        length = norm(doubled) / 2
        time, is_clipped = (length * length + 1).sqrt(), length > 2 * rim / (1 - rim**2)
        factor = torch.where(is_clipped, rim / length, 1 / (1 + time))
        point = doubled.mul_(factor / 2)
        ctx.save_for_backward(point, factor, torch.where(is_clipped, rim**-2, 1 + 1 / time))
        return point.clone()  # the user may write into it

    @staticmethod
    def backward(ctx: Any, arriving: Tensor) -> Any:
        refuse_second_derivative()
        point, factor, bend = ctx.saved_tensors
        along = dot(arriving, point) * bend
        scaled_cosh = torch.addcmul(factor * factor, point, point).sqrt_()
        return torch.addcmul(arriving, point, -along).mul_(scaled_cosh), None


def _ball_point(distances: Tensor, rim: float) -> Tensor:
    """What `_BallPoint` computes."""
    if not is_portable():
        point: Tensor = _BallPoint.apply(distances, rim)
        return point
    excess = (distances.detach().abs().amax(-1, keepdim=True) - FARTHEST).relu()
    shortened = distances - distances.clamp(-excess, excess)  # without a gradient where both are 0
    space = sinh(torch.where(excess > 0, shortened, distances))
    return Ball(rim).project(space / (1 + hypot(space, 1.0)))


def rim_of(ball: Manifold, dtype: torch.dtype) -> float:
    """The norm at curvature −1 to which this ball clips its points."""
    rim: Any = rim_for(ball._step_rim(), dtype is torch.float64)
    return float(rim)


def on_unit_hyperboloid(
    x: Tensor, manifold: Manifold, dtype: torch.dtype
) -> tuple[Tensor, float | Tensor, Tensor]:
    """(coordinates, factor, time) of points of either model, where coordinates · factor are their
    spatial coordinates on the hyperboloid of curvature −1. Factor and time are float64."""
    has_time = isinstance(manifold, Lorentz)
    space = (x[..., 1:] if has_time else x).to(dtype)
    kappa = widened(kappa_of(manifold), space)
    square = times(squared_norm(space), kappa)
    if has_time:
        return space, kappa**0.5, (square + 1).sqrt()
    most = rim_of(manifold, x.dtype) ** 2
    conformal = 2 / (1 - square.clamp_max(most))
    return space, conformal * (kappa * most / square.clamp_min(most)).sqrt(), conformal - 1


class Rows(NamedTuple):
    """Points as `on_unit_hyperboloid` describes them, and a factor for the logits of each."""

    coordinates: Tensor
    factor: float | Tensor
    time: Tensor
    gains: Tensor | None = None


class _Hyperplanes(Layer):
    """A hyperplane for each output: a row of `weight` is its normal, `offset` its position."""

    _kinds: tuple[type[Manifold], ...]
    _initial_gain = 1.0
    _gives_logits = True
    # Also of pickles that have none. It is private, because subclasses use CLIP's `logit_scale`.
    _logit_scale = 1.0

    def __init__(
        self, in_features: int, outputs: int, manifold: Any, gain: float, **options: Any
    ) -> None:
        super().__init__(manifold, *self._kinds)
        self.in_features = checked_size(self._name, "in_features", in_features)
        self.gain = checked_positive(self._name, "gain", gain)
        scale = options.pop("logit_scale", 1.0)
        self._logit_scale = checked_positive(self._name, "logit_scale", scale)
        self.compute_dtype = checked_compute_dtype(self._name, options.pop("compute_dtype"))
        self.weight = torch.nn.Parameter(torch.empty(outputs, in_features, **options))
        self.offset = torch.nn.Parameter(torch.empty(outputs, **options))
        self.reset_parameters()

    def reset_parameters(self) -> None:
        """Draws the normals, and puts all hyperplanes through the origin."""
        bound = self._initial_bound()
        torch.nn.init.uniform_(self.weight, -bound, bound)
        if self.offset is not None:
            torch.nn.init.zeros_(self.offset)

    def _initial_bound(self) -> float:
        return float(self._initial_gain * self.gain * self.in_features**-0.5 / self._logit_scale)

    def _metric_at_origin(self) -> int:
        return 2 if isinstance(self.manifold, PoincareBall) else 1

    def _offset_unit(self) -> float:
        """The distance from the origin of a hyperplane whose `offset` is 1."""
        return self._metric_at_origin()

    def _checked_input(self, x: Tensor) -> Tensor:
        return self._points("x", x, self.in_features)

    def _largest_time(self, x: Tensor) -> Tensor:
        """An estimate of the cosh of the largest radius, at curvature −1."""
        kappa = kappa_of(self.manifold)
        if isinstance(self.manifold, Lorentz):
            return (largest(norm(x[..., 1:])).square() * kappa + 1).sqrt().detach()
        gap = 1 - largest(norm(x)).square() * kappa
        return 2 / gap.detach().clamp_min(1e-7) - 1

    def _rows(self, x: Tensor, dtype: torch.dtype) -> Rows:
        return Rows(*on_unit_hyperboloid(x, self.manifold, dtype))

    def _from_logits(self, logits: Tensor, dtype: torch.dtype) -> Tensor:
        """The layer's result from logits in the unit `_unit`."""
        return logits

    def _unit(self) -> float | Tensor:
        return kappa_of(self.manifold) ** -0.5

    def _offsets_and_gain(self, dtype: torch.dtype) -> tuple[Tensor, Tensor]:
        """The hyperplanes' distances from the origin at curvature −1, and the factor of logits."""
        offset = self.weight.new_zeros(len(self.weight)) if self.offset is None else self.offset
        if offset.shape != self.weight.shape[:1]:
            offset = offset.expand(len(self.weight))  # one for all classes, or an error
        offset = offset.to(dtype)
        unit = self._offset_unit() * kappa_of(self.manifold) ** 0.5
        # The ONNX exporter of PyTorch 2.9 cannot promote the type of a parameter's product.
        offset = offset * (unit.to(dtype) if isinstance(unit, Tensor) else unit)
        gain = offset.new_ones(()) * (self._metric_at_origin() * self._logit_scale * self._unit())
        return offset, gain

    def forward(self, x: Tensor) -> Tensor:
        x = self._checked_input(x)
        result_type = torch.promote_types(x.dtype, self.weight.dtype)
        points = x.reshape(-1, x.shape[-1])
        offset, gain = self._offsets_and_gain(widest_type(x))

        def operands(dtype: torch.dtype) -> list[Any]:
            rows, factor, time, gains = self._rows(points, dtype)
            space = times(rows, factor.to(dtype) if isinstance(factor, Tensor) else factor)
            if is_portable():  # this form is smooth at the origin, and squares no features
                time = hypot(space, 1.0)
            others = time, self.weight, offset, gain, gains
            return [space, *(x if x is None else x.to(dtype) for x in others)]

        def compute(dtype: torch.dtype) -> Tensor:
            logits = apply(LOGITS, *operands(dtype), result_type if self._gives_logits else dtype)
            return self._from_logits(logits, result_type).to(result_type)

        if self.compute_dtype is not None or result_type is torch.float64:
            result = compute(self.compute_dtype or result_type)
        elif is_portable():
            result = compute(widest_type(x))
        else:
            size = self._largest_time(points.detach()) * largest(offset.abs()).cosh()
            if torch.compiler.is_compiling() and self._gives_logits:
                # A branch's backward pass repeats what it reads, and a product's reads no result.
                u = in_sufficient_precision(
                    lambda dtype: sines(*operands(dtype)[:4]).float(), size > FLOAT32_LIMIT
                )
                narrow = operands(torch.float32)
                result = logits_of(u, narrow[2], *narrow[4:])
            else:
                result = in_sufficient_precision(compute, size > FLOAT32_LIMIT)
        return result.reshape(*x.shape[:-1], result.shape[-1])

    def extra_repr(self) -> str:
        return f"{self.in_features}, {len(self.weight)}"


class _MLR(_Hyperplanes):
    def __init__(
        self,
        in_features: int,
        num_classes: int,
        *,
        manifold: Manifold | None = None,
        gain: float = 1.0,
        logit_scale: float = 1.0,
        compute_dtype: torch.dtype | None = None,
        device: Any = None,
        dtype: Any = None,
    ) -> None:
        outputs = checked_size(type(self).__name__, "num_classes", num_classes)
        options = {"compute_dtype": compute_dtype, "device": device, "dtype": dtype}
        super().__init__(in_features, outputs, manifold, gain, logit_scale=logit_scale, **options)
        self.num_classes = outputs

    def extra_repr(self) -> str:
        scale = f", logit_scale={self._logit_scale:g}" if self._logit_scale != 1 else ""
        return super().extra_repr() + scale


class LorentzMLR(_MLR):
    """Multinomial logistic regression on the hyperboloid (Bdeir et al. 2024).

    Maps points (…, in_features + 1) to logits (…, num_classes) for
    `torch.nn.CrossEntropyLoss`. A logit is the signed distance from a class's hyperplane,
    times the norm of its normal. `weight` (num_classes, in_features) has the normals, and
    `offset` the distances from the origin.

    Parameters
    ----------
    in_features : int
        The number of spatial coordinates.
    num_classes : int
        The number of logits.
    manifold : Lorentz, default=None
        None means curvature −1.
    gain : float, default=1.0
        Scales the initial normals.
    logit_scale : float, default=1.0
        Multiplies the logits and divides the initial normals. Distances are much smaller than
        Euclidean features, so with 1 the layer learns several times more slowly than a `Linear`
        layer. Use 10 for a new model, or `HyperbolicHead` for Euclidean features. It is not
        part of the `state_dict`.
    compute_dtype : torch.dtype, default=None
        None computes in float64 where float32 would lose digits, also under autocast, and is
        accurate up to radius 12. `torch.float32` is accurate while the radius and the largest
        offset sum to at most 10.
    device, dtype : default=None
        Those of the parameters.
    """

    _kinds = (Lorentz,)
    _initial_gain = 3.0  # distances are logarithms of features, so short normals give flat logits


class PoincareMLR(_MLR):
    """Multinomial logistic regression in the Poincaré ball (Shimizu et al. 2021).

    Maps points (…, in_features) to logits (…, num_classes). Parameters, options and accuracy are
    those of `LorentzMLR`, except that logits are twice as large and `offset` is half the distance.
    """

    _kinds = (PoincareBall,)


class PoincareFC(_Hyperplanes):
    """The fully connected layer of the Poincaré ball (Shimizu et al. 2021).

    Maps points (…, in_features) to points (…, out_features), whose signed distances from the
    coordinate hyperplanes are the logits of `PoincareMLR`. With equal sizes the layer starts
    near the identity (van Spengler et al. 2023), so that deep stacks pass their input on.

    Parameters
    ----------
    in_features, out_features : int
        The numbers of coordinates.
    manifold : PoincareBall, default=None
        None means curvature −1. Results are clipped at its `rim`.
    gain, compute_dtype, device, dtype
        As in `LorentzMLR`, whose accuracy it has.
    """

    _kinds = (PoincareBall,)
    _initial_gain = 0.5  # near the origin the layer is x ↦ 2·weight·x
    _gives_logits = False

    def __init__(
        self,
        in_features: int,
        out_features: int,
        *,
        manifold: PoincareBall | None = None,
        gain: float = 1.0,
        compute_dtype: torch.dtype | None = None,
        device: Any = None,
        dtype: Any = None,
    ) -> None:
        outputs = checked_size(type(self).__name__, "out_features", out_features)
        options = {"compute_dtype": compute_dtype, "device": device, "dtype": dtype}
        super().__init__(in_features, outputs, manifold, gain, **options)
        self.out_features = outputs

    def reset_parameters(self) -> None:
        """Draws the normals, those of a square weight near gain/2 times the identity."""
        super().reset_parameters()
        if len(self.weight) == self.in_features:
            self.weight.detach().mul_(0.1).diagonal().add_(self._initial_gain * self.gain)

    def _unit(self) -> float:
        return 1.0

    def _from_logits(self, logits: Tensor, dtype: torch.dtype) -> Tensor:
        point = _ball_point(logits, rim_of(self.manifold, dtype))
        return times(point, kappa_of(self.manifold) ** -0.5)
