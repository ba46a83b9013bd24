"""The residual connection of the hyperboloid."""

from __future__ import annotations

import functools
from typing import TYPE_CHECKING, Any

import torch
from torch import Tensor
from torch.optim.swa_utils import AveragedModel

from ..._core import InvalidArgument
from ..._warnings import ModelWarning, warn
from .._elementary import dot, hypot, norm
from .._gpu import has_gpu_kernel
from .._manifolds import Lorentz
from .._modes import function_output, is_eager, is_exporting
from .._recomputation import gradients_by_formula, needs_formula
from . import _exported
from ._fused import (
    Fused,
    Wanted,
    apply,
    empty_like,
    has_any_kernel,
    is_by_hand,
    private,
    run,
    scalar_of,
)
from ._layer import Layer, check_broadcast, checked_positive
from ._lift import lift, lift_formula, time_of
from ._powers import scalar_like, times
from ._precision import cast, widened

if TYPE_CHECKING:
    from ._powers import Curvature

_WEIGHT_NAMES = {"centroid": "weight", "sum": "sum_weight"}


class _ChangedStateWarning(ModelWarning, UserWarning):
    """Filters that were written for `UserWarning` match this warning too."""


def _midpoint(x: Tensor, y: Tensor, w: Tensor, radius: Any, scale: float) -> Tensor:
    """scale·(x + wy)/√(1 + w² + 2w cosh d) of spatial coordinates, with d at curvature −1.

    The Minkowski product would cancel for close points. But with the ratio ρ of the times,
    2 cosh d = ρ + (1 + κ‖y − ρx‖²)/ρ, whose terms are positive.
    """
    ratio = hypot(y, radius) / hypot(x, radius)
    apart = (y - ratio * x) / radius
    twice_cosh = ratio + (1 + dot(apart, apart)) / ratio
    return (x + w * y) * (scale * ((twice_cosh + w) * w + 1).rsqrt())


class _Midpoint(torch.autograd.Function):
    @staticmethod
    def forward(ctx: Any, x: Tensor, y: Tensor, w: Tensor, radius: Tensor, scale: float) -> Tensor:
        ratio = time_of(norm(y), radius) / time_of(norm(x), radius)
        angular = (norm(torch.addcmul(y, x, ratio, value=-1)) / radius).square()
        slope = torch.addcdiv(ratio, angular + 1, ratio) + w  # (the radicand's derivative in w) − w
        factor = times((slope * w + 1).rsqrt(), scale)
        ctx.scale = scale
        ctx.save_for_backward(x, y, w, radius, ratio, angular, slope, factor)
        return function_output(torch.addcmul(x, y, w).mul_(factor))

    @staticmethod
    def backward(ctx: Any, grad_output: Tensor) -> Any:
        x, y, w, radius, ratio, angular, slope, factor = ctx.saved_tensors
        if needs_formula(grad_output):
            inputs = x, y, w, radius, ctx.scale
            return gradients_by_formula(_midpoint, inputs, ctx.needs_input_grad, grad_output)

        # `against` is −2 times the gradient with respect to the radicand.
        direct = grad_output * factor
        with_y = dot(direct, y)
        against = torch.addcmul(dot(direct, x), with_y, w) * times(factor.square(), ctx.scale**-2)
        grad_w = torch.addcmul(with_y, against, slope + w, value=-0.5).sum()
        pull = against * (w / radius)
        grad_radius = (pull * angular / ratio).sum() if ctx.needs_input_grad[3] else None

        pull, apart = pull / radius, torch.addcmul(y, x, ratio, value=-1)
        grad_y = (direct * w).addcmul_(apart, pull / ratio, value=-1)
        return direct.addcmul_(apart, pull), grad_y, grad_w, grad_radius, None


def weighted_sum(x: Tensor, y: Tensor, weight: Tensor, scale: float) -> Tensor:
    """Returns scale·(x + weight·y) for spatial coordinates x and y."""
    return times(torch.addcmul(x, y, cast(weight, x.dtype)), scale)


def _formula(
    curvature: Curvature, x: Tensor, y: Tensor, weight: Tensor, settings: tuple[float, bool]
) -> Tensor:
    scale, is_centroid = settings
    if is_centroid:  # |weight|, with a gradient at 0
        weight = (cast(weight, x.dtype) + torch.finfo(x.dtype).tiny).abs()
    if is_exporting():
        if is_centroid:
            return _exported.midpoints(x, y, weight, scale, curvature)
        first, axis = _exported.space_of(x)
        space = weighted_sum(first, _exported.space_of(y, axis)[0], weight, scale)
        return _exported.points_of(space, axis, curvature)

    x, y = x[..., 1:], y[..., 1:] if y.shape[-1] == x.shape[-1] else y
    if not is_centroid:
        space = weighted_sum(x, y, weight, scale)
    elif is_by_hand():
        radius = curvature.like(x).radius
        radius = radius if isinstance(radius, Tensor) else x.new_full((), radius)
        space = _Midpoint.apply(x, y, weight, radius, scale)
    else:
        wide = widened(x), widened(y), widened(weight)
        space = cast(_midpoint(*wide, curvature.like(wide[0]).radius, scale), x.dtype)
    return lift_formula(curvature, space)


def _call(kappa: float, x: Tensor, y: Tensor, weight: Any, settings: tuple[float, bool]) -> Any:
    """On a GPU the weight is a tensor, whose sign the kernels handle."""
    return x, y, kappa, abs(weight) if settings[1] and type(weight) is float else weight, *settings


def _forward(kappa: float, x: Tensor, y: Tensor, weight: Tensor, settings: Any) -> Any:
    points = empty_like(x)
    run("residual", _call(kappa, x, y, scalar_of(weight), settings), points, on=x)
    return points, ()


def _backward(
    grad_output: Tensor,
    wanted: Wanted,
    kappa: float,
    x: Tensor,
    y: Tensor,
    weight: Tensor,
    settings: Any,
) -> Any:
    grad_x, grad_y, value = empty_like(x), empty_like(y), scalar_of(weight)
    call = _call(kappa, x, y, value, settings)
    grad_log_kappa, grad_weight = run("residual_gradient", call, grad_output, grad_x, grad_y, on=x)
    grad_weight = (
        -grad_weight if settings[1] and type(value) is float and value < 0 else grad_weight
    )
    return grad_log_kappa, grad_x, grad_y, scalar_like(weight, grad_weight)


_RESIDUAL = Fused(_formula, _forward, _backward, lambda x, y, weight, _: weight.ndim == 0)
"""The operands are two tensors of points of one shape, the weight, and (scale, is_centroid). On a
GPU, the second tensor of a sum may lack its time."""


class LorentzResidual(Layer):
    """A residual connection on the hyperboloid (He et al. 2025).

    `forward(x, y)` combines x and y with the weights 1 and `weight`, which is trained. Their
    leading axes are broadcast. It is accurate up to radius 10 in float32, in which it also
    computes under autocast.

    Parameters
    ----------
    scale : float, default=1.0
        Multiplies the result's spatial coordinates.
    mode : {'centroid', 'sum'}, default='centroid'
        'centroid' takes the centroid, with |`weight`|; that of distant points is close to the
        origin. 'sum' adds the spatial coordinates (Bdeir et al. 2024), which keeps x's size
        and suits deep networks.
    manifold : Lorentz, default=None
        None means curvature −1.
    device, dtype : default=None
        Those of the parameters.
    """

    mode = "centroid"  # the default for old pickles

    def __init__(
        self,
        *,
        scale: float = 1.0,
        mode: str = "centroid",
        manifold: Lorentz | None = None,
        device: Any = None,
        dtype: Any = None,
    ) -> None:
        super().__init__(manifold, Lorentz)
        if mode not in ("centroid", "sum"):
            raise InvalidArgument(
                f"[{self._name}] mode: got {mode!r}, expected 'centroid' or 'sum'"
            )
        self.mode = mode
        self.scale = checked_positive(self._name, "scale", scale)
        self.weight = torch.nn.Parameter(torch.ones((), device=device, dtype=dtype))

    def reset_parameters(self) -> None:
        """Gives both points the same weight."""
        torch.nn.init.ones_(self.weight)

    def forward(self, x: Tensor, y: Tensor) -> Tensor:
        x, curvature = self._points_and_curvature("x", x)
        y = self._points_and_curvature("y", y, x.shape[-1] - 1)[0]
        if x.dtype is not y.dtype:
            x, y = x.double(), y.double()
        if not (is_eager() and x.shape == y.shape):
            check_broadcast(self._name, x, y)
            if not (is_exporting() and x.ndim == y.ndim):  # the exported form broadcasts by itself
                x, y = torch.broadcast_tensors(x, y)
        if self.mode == "sum" and has_any_kernel(x):  # the formula does not save x
            x = private(x)
        weight = self.weight
        if x.is_cuda and has_gpu_kernel(x):  # the formula does not save these either
            weight = weight if self.mode == "sum" else private(weight)
            y = y if weight.requires_grad or self.mode != "sum" else private(y)
        operands = x, y, weight, (self.scale, self.mode != "sum")
        points: Tensor = apply(_RESIDUAL, curvature, *operands)
        return points

    def _sum(self, x: Tensor, y: Tensor) -> Tensor:
        """The result's spatial coordinates in the mode "sum", from those of the operands."""
        return weighted_sum(x, y, self.weight, self.scale)

    def _added_on_gpu(self, x: Tensor, y: Tensor, curvature: Curvature) -> Tensor:
        """The result in the mode "sum", from checked points x and spatial coordinates y."""
        if y.shape != (*x.shape[:-1], x.shape[-1] - 1):
            return lift(self._sum(x[..., 1:], y), curvature)
        points: Tensor = apply(_RESIDUAL, curvature, x, y, self.weight, (self.scale, False))
        return points

    def extra_repr(self) -> str:
        return f"scale={self.scale:g}, mode={self.mode!r}"


class BlockResidual(LorentzResidual):
    """A residual connection in the mode "sum". It switches to the mode "centroid" when it loads a
    state with the `weight` of older versions.

    The parameter's name distinguishes the two modes, because every checkpoint format keeps names.
    """

    def __init__(self, initial_weight: float, **options: Any) -> None:
        super().__init__(**options)
        self._initial_weight = initial_weight
        self._set_mode("sum")
        self.reset_parameters()
        _let_averages_follow()

    def __setstate__(self, state: dict[str, Any]) -> None:
        _let_averages_follow()
        super().__setstate__(state)

    def reset_parameters(self) -> None:
        torch.nn.init.constant_(self.weight, self._initial_weight)

    def _set_mode(self, mode: str) -> None:
        self.mode = mode
        self._parameters[_WEIGHT_NAMES[mode]] = self._parameters.popitem()[1]

    def __getattr__(self, name: str) -> Any:
        # Pruning and parametrisations turn a parameter into another kind of attribute.
        key = _WEIGHT_NAMES[self.mode] if name == "weight" else name
        found = self.__dict__.get("_parameters", {}).get(key)
        if found is not None:
            return found
        return super().__getattr__(key) if key == name else getattr(self, key)

    def __setattr__(self, name: str, value: Any) -> None:
        super().__setattr__(_WEIGHT_NAMES[self.mode] if name == "weight" else name, value)

    def _load_from_state_dict(self, state: Any, prefix: str, *rest: Any) -> None:
        if prefix + "weight" in state:  # also if it was merged into this block's own state
            state.pop(prefix + "sum_weight", None)
        for mode, name in _WEIGHT_NAMES.items():
            if prefix + name in state and mode != self.mode:
                self._set_mode(mode)
                warn(
                    f"this state changes a transformer block's residual connections to a {mode}. "
                    "Load it also into existing copies of the model, such as those of other "
                    "processes: only an AveragedModel follows by itself",
                    _ChangedStateWarning,
                )
        super()._load_from_state_dict(state, prefix, *rest)


def _residuals(model: torch.nn.Module) -> list[BlockResidual]:
    return [module for module in model.modules() if isinstance(module, BlockResidual)]


@functools.cache
def _let_averages_follow() -> None:
    """Makes `AveragedModel.update_parameters` also copy the modes of residual connections.

    That method copies only tensors, and a buffer for the mode would have no key in stored states.
    """
    update = AveragedModel.update_parameters

    @functools.wraps(update)
    def update_parameters(self: AveragedModel, model: torch.nn.Module) -> None:
        for own, source in zip(_residuals(self), _residuals(model), strict=False):
            if own.mode != source.mode:
                own._set_mode(source.mode)
        update(self, model)

    AveragedModel.update_parameters = update_parameters  # type: ignore[method-assign, unused-ignore]
