"""The residual connection of the hyperboloid."""

from __future__ import annotations

from typing import Any

import torch
from torch import Tensor

from ..._core import InvalidArgument
from ..._warnings import ModelWarning, warn
from .._fused.lift import lift
from .._fused.operation import apply, private
from .._fused.residual import RESIDUAL, weighted_sum
from .._fused.route import Route
from .._internals import is_exporting
from .._manifolds import Lorentz
from .._modes import is_eager
from ._layer import Layer, check_broadcast, checked_positive

_WEIGHT_NAMES = {"centroid": "weight", "sum": "sum_weight"}


class _ChangedStateWarning(ModelWarning, UserWarning):
    """Filters that were written for `UserWarning` match this warning too."""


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
        x, route = self._points_and_route("x", x)
        y = self._points("y", y, route, x.shape[-1] - 1)
        if x.dtype is not y.dtype:
            x, y = x.double(), y.double()
        if not (is_eager() and x.shape == y.shape):
            check_broadcast(self._name, x, y)
            if not (is_exporting() and x.ndim == y.ndim):  # the exported form broadcasts by itself
                x, y = torch.broadcast_tensors(x, y)
        if self.mode == "sum" and route.reads(x):  # the formula does not save x
            x = private(x)
        weight = self.weight
        if route.reads_on_gpu(x):  # the formula does not save these either
            weight = weight if self.mode == "sum" else private(weight)
            y = y if weight.requires_grad or self.mode != "sum" else private(y)
        operands = x, y, weight, (self.scale, self.mode != "sum")
        points: Tensor = apply(RESIDUAL, route, *operands)
        return points

    def _sum(self, x: Tensor, y: Tensor) -> Tensor:
        """The result's spatial coordinates in the mode "sum", from those of the operands."""
        return weighted_sum(x, y, self.weight, self.scale)

    def _added_on_gpu(self, x: Tensor, y: Tensor, route: Route) -> Tensor:
        """The result in the mode "sum", from checked points x and spatial coordinates y."""
        if y.shape != (*x.shape[:-1], x.shape[-1] - 1):
            return lift(self._sum(x[..., 1:], y), route)
        points: Tensor = apply(RESIDUAL, route, x, y, self.weight, (self.scale, False))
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

    def reset_parameters(self) -> None:
        torch.nn.init.constant_(self.weight, self._initial_weight)

    def _set_mode(self, mode: str) -> None:
        self.mode = mode
        self._parameters[_WEIGHT_NAMES[mode]] = self._parameters.popitem()[1]

    def _follow(self, source: Any) -> None:
        """Takes the mode of the module that an `AveragedModel` averages."""
        if isinstance(source, BlockResidual) and self.mode != source.mode:
            self._set_mode(source.mode)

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
