"""The residual connection of the hyperboloid."""

# mypy: disable-error-code="import-not-found, misc, no-untyped-call"

from __future__ import annotations

import functools
import warnings
from typing import Any

import torch
from torch import Tensor
from torch.optim.swa_utils import AveragedModel

from ..._core import InvalidArgument
from .._elementary import dot, norm
from .._formulas import LEAST_NORM
from .._manifolds import Lorentz
from .._modes import is_portable
from ._layer import Layer, check_broadcast, checked_positive, kappa_of
from ._points import lift, portable_centroids, times
from ._precision import refuse_second_derivative

_WEIGHT_NAMES = {"centroid": "weight", "sum": "sum_weight"}


def _midpoint(
    x: Tensor, y: Tensor, w: Tensor, kappa: Tensor, scale: float
) -> tuple[Tensor, tuple[Tensor, ...]]:
    """scale·(x + wy)/√((1 + w)² + w·c) of spatial coordinates, where c = 2 cosh(√κ d) − 2, and the
    terms that `_Midpoint` saves.

    The Minkowski product would cancel for close points. Here c is a sum of two terms that are not
    negative, one from the difference of the radii and one from the angle at the origin.
    """
    a, b = (kappa.sqrt() * norm(space).clamp_min(LEAST_NORM) for space in (x, y))
    cosh_x, cosh_y = (a * a + 1).sqrt(), (b * b + 1).sqrt()
    ratio = (cosh_x + a) / (cosh_y + b)  # e to the difference of the radii
    angular = kappa * norm(torch.addcmul(y, x, -b / a)).square() * (a / b)
    chord = (ratio - 1) * (1 - 1 / ratio) + angular
    square = (1 + w) ** 2 + w * chord
    factor = scale * square.rsqrt()

    by_log_kappa = angular + (ratio - 1 / ratio) / 2 * (a / cosh_x - b / cosh_y)  # of c
    terms = factor, square, chord, cosh_y / cosh_x, by_log_kappa
    return (x * factor).addcmul_(y, w * factor), terms


class _Midpoint(torch.autograd.Function):
    @staticmethod
    def forward(ctx: Any, x: Tensor, y: Tensor, w: Tensor, kappa: Tensor, scale: float) -> Tensor:
        space, terms = _midpoint(x, y, w, kappa, scale)
        ctx.save_for_backward(x, y, w, kappa, *terms)
        return space

    @staticmethod
    def backward(ctx: Any, arriving: Tensor) -> Any:
        refuse_second_derivative()
        x, y, w, kappa, factor, square, chord, time_ratio, by_log_kappa = ctx.saved_tensors
        with_y = dot(arriving, y) * factor
        by_square = (dot(arriving, x) * factor + w * with_y) / (-2 * square)
        by_w = (with_y + by_square * (2 + 2 * w + chord)).sum()
        by_kappa = (by_square * by_log_kappa).sum() * w / kappa

        apart = torch.addcmul(y, x, -time_ratio)  # c has the gradient −2κ·apart by x
        pull = by_square * (2 * kappa * w)
        by_x = (arriving * factor).addcmul_(apart, -pull)
        by_y = (arriving * (w * factor)).addcmul_(apart, pull / time_ratio)
        return by_x, by_y, by_w, by_kappa, None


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

    mode = "centroid"  # of pickles that have none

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
        x = self._points("x", x)
        y = self._points("y", y, x.shape[-1] - 1)
        check_broadcast(self._name, x, y)
        dtype, kappa = torch.promote_types(x.dtype, y.dtype), kappa_of(self.manifold)
        x, y = torch.broadcast_tensors(x[..., 1:].to(dtype), y[..., 1:].to(dtype))
        return lift(self._space(x, y, kappa), kappa)

    def _space(self, x: Tensor, y: Tensor, kappa: float | Tensor) -> Tensor:
        """The same for spatial coordinates."""
        return self._sum(x, y) if self.mode == "sum" else self._centroid(x, y, kappa)

    def _centroid(self, x: Tensor, y: Tensor, kappa: float | Tensor) -> Tensor:
        weight = (self.weight.to(x.dtype) + torch.finfo(x.dtype).tiny).abs()  # has a gradient at 0
        if is_portable():
            weights = torch.stack((torch.ones_like(weight), weight), -1)
            points = portable_centroids(torch.stack((x, y), -2), weights, kappa)
            return times(points[..., 1:], self.scale)
        space: Tensor = _Midpoint.apply(x, y, weight, x.new_ones(()) * kappa, self.scale)
        return space

    def _sum(self, x: Tensor, y: Tensor) -> Tensor:
        return times(torch.addcmul(x, y, self.weight.to(x.dtype)), self.scale)

    def extra_repr(self) -> str:
        return f"scale={self.scale:g}, mode={self.mode!r}"


class BlockResidual(LorentzResidual):
    """A sum, unless it has loaded the weight of a centroid, as earlier blocks stored it.

    The name of the parameter tells the two apart, because every format of a state keeps names.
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
        return super().__getattr__(_WEIGHT_NAMES[self.mode] if name == "weight" else name)

    def __setattr__(self, name: str, value: Any) -> None:
        super().__setattr__(_WEIGHT_NAMES[self.mode] if name == "weight" else name, value)

    def _load_from_state_dict(self, state: Any, prefix: str, *rest: Any) -> None:
        if prefix + "weight" in state:  # also if it was merged into this block's own state
            state.pop(prefix + "sum_weight", None)
        for mode, name in _WEIGHT_NAMES.items():
            if prefix + name in state and mode != self.mode:
                self._set_mode(mode)
                warnings.warn(
                    f"this state changes a transformer block's residual connections to a {mode}. "
                    "Load it also into existing copies of the model, such as those of other "
                    "processes: only an AveragedModel follows by itself",
                    stacklevel=2,
                )
        super()._load_from_state_dict(state, prefix, *rest)


def _residuals(model: torch.nn.Module) -> list[BlockResidual]:
    return [module for module in model.modules() if isinstance(module, BlockResidual)]


@functools.cache
def _let_averages_follow() -> None:
    """Makes `AveragedModel.update_parameters` copy the modes too, from the first block on.

    It copies only tensors, and a buffer for the mode would have no key in stored states.
    """
    update = AveragedModel.update_parameters

    @functools.wraps(update)
    def update_parameters(self: AveragedModel, model: torch.nn.Module) -> None:
        for own, source in zip(_residuals(self), _residuals(model), strict=False):
            if own.mode != source.mode:
                own._set_mode(source.mode)
        update(self, model)

    AveragedModel.update_parameters = update_parameters  # type: ignore[method-assign, unused-ignore]
