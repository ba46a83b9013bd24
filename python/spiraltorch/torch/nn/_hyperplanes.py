"""Layers of signed distances to hyperplanes (Shimizu et al. 2021; Bdeir et al. 2024).

Points of the ball are mapped to the hyperboloid first.
"""

from __future__ import annotations

from typing import Any

import torch
from torch import Tensor

from ..._flags import check_flags
from .._fused.logits.operands import BALL, LINEAR, Settings
from .._fused.logits.operation import HYPERPLANES
from .._fused.logits.precision import with_precision
from .._fused.operation import apply, private
from .._fused.precision import HALF_TYPES, checked_compute_dtype
from .._fused.route import Route
from .._manifolds import Lorentz, Manifold, PoincareBall
from .._operations import rim_for
from ._layer import Layer, checked_positive, checked_size
from ._stored_offsets import ConvertsOffsets
from ._units import distance_unit


def rim_of(ball: Manifold, dtype: torch.dtype) -> float:
    """The norm at curvature −1 to which this ball clips its points."""
    rim: Any = rim_for(ball._step_rim(), dtype is torch.float64)
    return float(rim)


def _copied(settings: Settings, x: Tensor, *parameters: Any) -> tuple[Any, ...]:
    """Copies the operands that the kernels save although the formula does not, so that the caller
    can change them in place before the backward pass."""
    if settings.compute_dtype is torch.float64:
        return tuple(None if y is None else private(y) for y in (x, *parameters))
    return private(x) if settings.map == LINEAR else x, *parameters


def through_hyperplanes(
    x: Tensor, weight: Tensor, offset: Tensor | None, route: Route, settings: Settings
) -> Tensor:
    """Returns the logits of checked points, or with `fully_connected` settings the new points."""
    if weight.dtype in HALF_TYPES:  # the kernels read float32
        weight, offset = weight.float(), offset if offset is None else offset.float()
    operands = x, weight, offset
    if route.reads_on_gpu(*operands):
        operands = _copied(settings, *operands)

    # An eager call on the CPU keeps its settings, because its kernels choose by themselves.
    if x.is_cuda or not route.may_wait:
        route = route.for_new_kernels() if settings.compute_dtype is None else route
        settings = with_precision(x, weight, route, settings)
    result: Tensor = apply(HYPERPLANES, route, *operands, settings)
    return result


def fully_connected(
    ball: Manifold, dtype: torch.dtype, weight: Tensor, compute_dtype: torch.dtype | None
) -> Settings:
    """Returns the settings of a fully connected layer of the ball, for inputs of this dtype."""
    result_type = torch.float64 if weight.dtype is torch.float64 else dtype
    limit, rim = rim_of(ball, dtype), rim_of(ball, result_type)
    return Settings(BALL, 1.0, limit, 2.0, 2.0, 0.0, compute_dtype, rim=rim)


class _Hyperplanes(Layer):
    """A hyperplane for each output: a row of `weight` is its normal, `offset` its position."""

    _position = "offset"  # the name of that parameter
    _kinds: tuple[type[Manifold], ...]
    _half_types: tuple[torch.dtype, ...] = HALF_TYPES  # those that `compute_dtype` may be
    _initial_gain = 1.0
    # The default, also for old pickles. It is private, because subclasses use CLIP's `logit_scale`.
    _logit_scale = 1.0

    def __init__(
        self, in_features: int, outputs: int, manifold: Any, gain: float, **options: Any
    ) -> None:
        super().__init__(manifold, *self._kinds)
        self.in_features = checked_size(self._name, "in_features", in_features)
        self.gain = checked_positive(self._name, "gain", gain)
        scale = options.pop("logit_scale", 1.0)
        self._logit_scale = checked_positive(self._name, "logit_scale", scale)
        dtype, bias = options.pop("compute_dtype"), options.pop("bias", True)
        self.compute_dtype = checked_compute_dtype(self._name, dtype, *self._half_types)
        self.weight = torch.nn.Parameter(torch.empty(outputs, in_features, **options))
        position = torch.nn.Parameter(torch.empty(outputs, **options)) if bias else None
        self.register_parameter(self._position, position)
        self.reset_parameters()

    def reset_parameters(self) -> None:
        """Draws the normals, and puts all hyperplanes through the origin."""
        bound = self._initial_bound()
        torch.nn.init.uniform_(self.weight, -bound, bound)
        if (position := getattr(self, self._position)) is not None:
            torch.nn.init.zeros_(position)

    def _initial_bound(self) -> float:
        return float(self._initial_gain * self.gain * self.in_features**-0.5 / self._logit_scale)

    def _checked_input(self, x: Tensor) -> tuple[Tensor, Route]:
        return self._points_and_route("x", x, self.in_features)

    def _settings(self, manifold: Manifold, dtype: torch.dtype) -> Settings:
        """Returns the settings for inputs of this dtype. At the origin of the ball, a length is
        twice the Euclidean length."""
        scale, precision = self._logit_scale, self.compute_dtype
        if isinstance(manifold, Lorentz):
            return Settings(LINEAR, 1.0, 0.0, 1.0, scale, -0.5, precision, has_time=True)
        return Settings(BALL, 1.0, rim_of(manifold, dtype), 2.0, 2 * scale, -0.5, precision)

    def forward(self, x: Tensor) -> Tensor:
        x, route = self._checked_input(x)
        settings = self._settings(self._manifold(), x.dtype)
        return through_hyperplanes(x, self.weight, self.offset, route, settings)

    def extra_repr(self) -> str:
        return f"{self.in_features}, {len(self.weight)}"


class _Head(ConvertsOffsets, _Hyperplanes):
    """Hyperplanes whose positions are biases, as in `torch.nn.Linear`. An offset multiplies the
    length of its normal, so that training would diverge at rates that suit a linear layer."""

    _position = "bias"

    def reset_parameters(self) -> None:
        """Draws the normals, and puts all hyperplanes through the origin."""
        self._stored_offset = None
        super().reset_parameters()

    def _offset_unit(self) -> float:
        return self._settings(self._manifold(), torch.float32).offset_unit

    def forward(self, x: Tensor) -> Tensor:
        x, route = self._checked_input(x)
        settings = self._settings(self._manifold(), x.dtype)
        return through_hyperplanes(x, self.weight, self._converted_bias(), route, settings)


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
        layer. Use 10 for a new model, or else `HyperbolicMLR` or `HyperbolicHead`. It is not
        part of the `state_dict`.
    compute_dtype : torch.dtype, default=None
        None computes in float64 where float32 would lose digits, also under autocast, and is
        accurate up to radius 12. On a GPU it also follows autocast while gradients stay within
        1%, up to about radius 4. A given type is used without a look at the points, so the call
        never waits for a GPU. `torch.float32` is accurate while the radius and the largest offset
        sum to at most 10. `torch.bfloat16` and `torch.float16` are the fastest on a GPU, and the
        second needs a `GradScaler` as `Linear` does.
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


class HyperbolicMLR(_Head):
    """A classifier of points, in the place of a network's last `torch.nn.Linear`.

    Maps points x (…, in_features) of the ball, or such points of the hyperboloid with their time
    coordinate, to logits (…, out_features). A logit is the signed distance from a class's
    hyperplane in the units of `HyperbolicBatchNorm`, times the norm of its normal. So it learns as
    `Linear` does after a Euclidean batch norm. For Euclidean features, use `HyperbolicHead`.

    Parameters
    ----------
    in_features, out_features : int
        The numbers of spatial coordinates and of logits.
    bias : bool, default=True
        Whether the hyperplanes have a trained `bias`; otherwise they contain the origin.
    manifold : Lorentz or PoincareBall, default=None
        None means the hyperboloid of curvature −1.
    compute_dtype, device, dtype
        As in `LorentzMLR`, whose accuracy it has.

    Attributes
    ----------
    weight : Parameter of shape (out_features, in_features)
        The normals of the hyperplanes, drawn as the weight of `Linear` is.
    bias : Parameter of shape (out_features,) or None
        Their positions, as in `HyperbolicHead`.
    """

    _kinds = Lorentz, PoincareBall

    def __init__(
        self,
        in_features: int,
        out_features: int,
        bias: bool = True,
        *,
        manifold: Manifold | None = None,
        compute_dtype: torch.dtype | None = None,
        device: Any = None,
        dtype: Any = None,
    ) -> None:
        check_flags(type(self), bias=bias)
        outputs = checked_size(type(self).__name__, "out_features", out_features)
        options = {"compute_dtype": compute_dtype, "device": device, "dtype": dtype}
        super().__init__(in_features, outputs, manifold, 1.0, bias=bias, **options)
        self.out_features = outputs

    def _settings(self, manifold: Manifold, dtype: torch.dtype) -> Settings:
        unit = distance_unit(self.in_features)
        settings = super()._settings(manifold, dtype)
        return settings._replace(offset_unit=unit, gain=1 / unit, is_bias=True)

    def extra_repr(self) -> str:
        return super().extra_repr() + (", bias=False" if self.bias is None else "")


class PoincareFC(_Hyperplanes):
    """The fully connected layer of the Poincaré ball (Shimizu et al. 2021).

    Maps points (…, in_features) to points (…, out_features), whose signed distances from the
    coordinate hyperplanes are the logits of `PoincareMLR`. With equal sizes the layer starts
    near the identity (van Spengler et al. 2023), so that deep stacks pass their input on.

    Parameters
    ----------
    in_features, out_features : int
        The numbers of coordinates.
    bias : bool, default=True
        Whether to train the hyperplanes' `offset`. Without it, they pass through the origin.
    manifold : PoincareBall, default=None
        None means curvature −1. Results are clipped at its `rim`.
    gain, compute_dtype, device, dtype
        As in `LorentzMLR`, whose accuracy it has. It never uses half precision.
    """

    _kinds = (PoincareBall,)
    _half_types = ()
    _initial_gain = 0.5  # near the origin the layer is x ↦ 2·weight·x

    def __init__(
        self,
        in_features: int,
        out_features: int,
        *,
        bias: bool = True,
        manifold: PoincareBall | None = None,
        gain: float = 1.0,
        compute_dtype: torch.dtype | None = None,
        device: Any = None,
        dtype: Any = None,
    ) -> None:
        outputs = checked_size(type(self).__name__, "out_features", out_features)
        options = {"compute_dtype": compute_dtype, "device": device, "dtype": dtype}
        check_flags(type(self), bias=bias)
        super().__init__(in_features, outputs, manifold, gain, bias=bias, **options)
        self.out_features = outputs

    def reset_parameters(self) -> None:
        """Draws the normals. A square weight starts near gain/2 times the identity."""
        super().reset_parameters()
        if len(self.weight) == self.in_features:
            self.weight.detach().mul_(0.1).diagonal().add_(self._initial_gain * self.gain)

    def _settings(self, manifold: Manifold, dtype: torch.dtype) -> Settings:
        return fully_connected(manifold, dtype, self.weight, self.compute_dtype)

    def extra_repr(self) -> str:
        return super().extra_repr() + (", bias=False" if self.offset is None else "")
