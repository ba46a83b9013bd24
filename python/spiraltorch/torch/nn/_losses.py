"""Losses on points of the hyperboloid or the ball."""

from __future__ import annotations

import math
from typing import Any

import torch
from torch import Tensor
from torch.nn import functional

from ..._core import InvalidArgument
from ..._flags import check_flags
from .._functions import is_compiling
from .._fused.cones import Cones, energies
from .._fused.route import Route
from .._manifolds import Lorentz, Manifold, PoincareBall
from .._mix_ups import refuse_native
from .._modes import is_portable
from .._operations import dist_matrices
from ._hyperplanes import rim_of
from ._layer import Layer, check_broadcast, checked_positive

_LOWEST_TEMPERATURE = 0.01  # the bound for a trained temperature, as in CLIP (Radford et al. 2021)


class _Loss(Layer):
    def __init__(self, manifold: Manifold | None, reduction: str) -> None:
        super().__init__(manifold, Lorentz, PoincareBall)
        if reduction not in ("mean", "sum", "none"):
            raise InvalidArgument(
                f"[{self._name}] reduction: got {reduction!r}, expected 'mean', 'sum' or 'none'"
            )
        self.reduction = reduction

    def _pair(
        self, names: tuple[str, str], x: Any, y: Any, axes: int
    ) -> tuple[Tensor, Tensor, Route]:
        first, route = self._points_and_route(names[0], x, axes=axes)
        dim = first.shape[-1] - int(isinstance(self.manifold, Lorentz))
        return first, self._points(names[1], y, route, dim, axes), route

    def _reduced(self, losses: Tensor) -> Tensor:
        if self.reduction == "none":
            return losses
        return losses.mean() if self.reduction == "mean" else losses.sum()


class HyperbolicContrastiveLoss(_Loss):
    """The InfoNCE loss whose logits are −distance/temperature (Desai et al. 2023).

    `forward(x, y)` takes points (…, pairs, coordinates). Row i of x matches row i of y, and
    the loss is the mean of both directions. With a `target` of indices (…, rows of x), x is
    matched to these rows of y, in that direction only; y may then have more rows, such as
    those gathered from other processes. It is accurate at any radius in float32, also under
    autocast.

    Parameters
    ----------
    temperature : float, default=0.07
        The divisor of the distances.
    learn_temperature : bool, default=False
        Whether to train it, as the parameter `logit_scale` = log(1/temperature). Each call
        clamps it to a temperature of at least 0.01.
    ignore_index : int, default=-100
        Rows with this target have the loss 0, and do not count in the mean.
    reduction : {'mean', 'sum', 'none'}, default='mean'
        How the losses are combined.
    manifold : Lorentz or PoincareBall, default=None
        None means the hyperboloid of curvature −1.
    device, dtype : default=None
        Those of the parameters.
    """

    ignore_index = -100  # the default for old pickles

    def __init__(
        self,
        temperature: float = 0.07,
        *,
        learn_temperature: bool = False,
        ignore_index: int = -100,
        reduction: str = "mean",
        manifold: Manifold | None = None,
        device: Any = None,
        dtype: Any = None,
    ) -> None:
        super().__init__(manifold, reduction)
        check_flags(type(self), learn_temperature=learn_temperature)
        self.temperature = checked_positive(self._name, "temperature", temperature)
        if learn_temperature and temperature <= _LOWEST_TEMPERATURE:
            raise InvalidArgument(
                f"[{self._name}] temperature: got {temperature}, expected more than "
                f"{_LOWEST_TEMPERATURE} for one that is trained"
            )
        start = torch.full((), -math.log(temperature), device=device, dtype=dtype)
        self.logit_scale = torch.nn.Parameter(start) if learn_temperature else None
        self.ignore_index = ignore_index

    def reset_parameters(self) -> None:
        """Sets a trained temperature to its initial value."""
        if self.logit_scale is not None:
            torch.nn.init.constant_(self.logit_scale, -math.log(self.temperature))

    def forward(self, x: Tensor, y: Tensor, target: Tensor | None = None) -> Tensor:
        x, y, _ = self._pair(("x", "y"), x, y, 2)
        refuse_native(self._name, target)
        if target is not None and getattr(target, "dtype", None) is not torch.int64:
            raise InvalidArgument(f"[{self._name}] target: expected a tensor of int64 indices")
        fits = x.shape == y.shape if target is None else target.shape == x.shape[:-1]
        if not fits or x.shape[:-2] != y.shape[:-2] or 0 in (*x.shape, *y.shape):
            shapes = ", ".join(str(tuple(t.shape)) for t in (x, y, target) if t is not None)
            raise InvalidArgument(
                f"[{self._name}] inputs: got shapes {shapes}, expected one or more rows of x, each "
                "with its row of y or with an index in target"
            )

        scale = self._scale(x.dtype)
        logits = self._distances(x, y) * -scale
        if target is not None:
            options: dict[str, Any] = {
                "ignore_index": self.ignore_index,
                "reduction": self.reduction,
            }
            losses = functional.cross_entropy(logits.flatten(0, -2), target.flatten(), **options)
            return losses.reshape(target.shape) if self.reduction == "none" else losses
        of_x, of_y = (logits.log_softmax(axis).diagonal(0, -2, -1) for axis in (-1, -2))
        return self._reduced((of_x + of_y) * -0.5)

    def _scale(self, dtype: torch.dtype) -> float | Tensor:
        """Returns 1/temperature. A trained temperature is clamped in a way that keeps its
        gradient."""
        logarithm, most = self.logit_scale, -math.log(_LOWEST_TEMPERATURE)
        if logarithm is None:
            return 1 / self.temperature
        if is_portable():  # a portable call must not change the parameter
            return (logarithm - (logarithm.detach() - most).relu()).to(dtype).exp()
        with torch.no_grad():
            logarithm.clamp_(max=most)
        return logarithm.to(dtype).exp()

    def _distances(self, x: Tensor, y: Tensor) -> Tensor:
        if x.ndim > 2 and (is_portable() or (is_compiling() and not x.is_mps)):
            return dist_matrices(self.manifold._rim, self.manifold._curvature(), x, y)
        if x.ndim > 2:
            return torch.stack([self._distances(a, b) for a, b in zip(x, y, strict=True)])
        if x.is_cpu or x.is_cuda:
            return self.manifold.dist_matrix(x, y)
        return self.manifold.dist_matrix(x.cpu(), y.cpu()).to(x.device)


class EntailmentConeLoss(_Loss):
    """The loss of entailment cones (Ganea et al. 2018; Desai et al. 2023).

    `forward(parent, child)` takes points, and broadcasts their leading axes. The loss of a
    pair is its `energy`. Where a boolean `target` is False the child should be outside the
    cone, and the loss is max(0, margin − energy). It is computed in float64, also under
    autocast, and is accurate up to radius 12.

    Parameters
    ----------
    aperture : float, default=0.1
        The constant K of both papers. A parent of norm r in the ball of curvature −1 has a
        cone of half-angle asin(min(1, K(1 − r²)/r)).
    margin : float, default=1.0
        The angle by which a negative child should lie outside the cone.
    aperture_factor : float, default=1.0
        Multiplies that half-angle, as η does in HyCoCLIP (Pal et al. 2025). Other values than 1
        are slower on the CPU.
    reduction : {'mean', 'sum', 'none'}, default='mean'
        How the losses are combined.
    manifold : Lorentz or PoincareBall, default=None
        None means the hyperboloid of curvature −1. Both give the same loss for the same
        points.
    """

    aperture_factor = 1.0  # the default for old pickles

    def __init__(
        self,
        aperture: float = 0.1,
        margin: float = 1.0,
        *,
        aperture_factor: float = 1.0,
        reduction: str = "mean",
        manifold: Manifold | None = None,
    ) -> None:
        super().__init__(manifold, reduction)
        self.aperture = checked_positive(self._name, "aperture", aperture)
        self.margin = checked_positive(self._name, "margin", margin)
        self.aperture_factor = checked_positive(self._name, "aperture_factor", aperture_factor)

    def energy(self, parent: Tensor, child: Tensor) -> Tensor:
        """The angle by which each child lies outside its parent's cone; 0 inside.

        For all pairs of two sets, call `energy(parents[:, None], children)`. Large sets then use a
        matrix product, and wait for a GPU once. Compiled, exported and captured calls do not.
        """
        parent, child, route = self._pair(("parent", "child"), parent, child, 1)
        check_broadcast(self._name, parent, child)
        manifold, rims = self._manifold(), None
        if isinstance(manifold, PoincareBall):
            rims = rim_of(manifold, parent.dtype), rim_of(manifold, child.dtype)
        cones = Cones(self.aperture, rims, self.aperture_factor)
        return energies(parent, child, route, cones)

    def forward(self, parent: Tensor, child: Tensor, target: Tensor | None = None) -> Tensor:
        energy = self.energy(parent, child)
        if target is None:
            return self._reduced(energy)
        refuse_native(self._name, target)
        if target.dtype is not torch.bool or target.shape != energy.shape:
            raise InvalidArgument(
                f"[{self._name}] target: got {target.dtype} of shape {tuple(target.shape)}, "
                f"expected booleans of shape {tuple(energy.shape)}"
            )
        return self._reduced(torch.where(target, energy, (self.margin - energy).relu()))
