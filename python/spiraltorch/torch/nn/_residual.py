"""The residual connection of the hyperboloid."""

# mypy: disable-error-code="import-not-found, misc, no-untyped-call"

from __future__ import annotations

from typing import Any

import torch
from torch import Tensor

from .._formulas import LEAST_NORM
from .._manifolds import Lorentz
from ._layer import Layer, check_broadcast, checked_positive, kappa_of
from ._points import dot, lift, norm
from ._precision import refuse_second_derivative


class _Midpoint(torch.autograd.Function):
    """scale·(x + wy)/√((1 + w)² + w·c) of spatial coordinates, where c = 2 cosh(√κ d) − 2.

    The Minkowski product would cancel for close points. Here c is a sum of two terms that are not
    negative, one from the difference of the radii and one from the angle at the origin.
    """

    @staticmethod
    def forward(ctx: Any, x: Tensor, y: Tensor, w: Tensor, kappa: Tensor, scale: float) -> Tensor:
        a, b = (kappa.sqrt() * norm(space).clamp_min(LEAST_NORM) for space in (x, y))
        cosh_x, cosh_y = (a * a + 1).sqrt(), (b * b + 1).sqrt()
        ratio = (cosh_x + a) / (cosh_y + b)  # e to the difference of the radii
        angular = kappa * norm(torch.addcmul(y, x, -b / a)).square() * (a / b)
        chord = (ratio - 1) * (1 - 1 / ratio) + angular
        square = (1 + w) ** 2 + w * chord
        factor = scale * square.rsqrt()

        by_log_kappa = angular + (ratio - 1 / ratio) / 2 * (a / cosh_x - b / cosh_y)  # of c
        ctx.save_for_backward(x, y, w, kappa, factor, square, chord, cosh_y / cosh_x, by_log_kappa)
        return (x * factor).addcmul_(y, w * factor)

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

    `forward(x, y)` is the centroid of x and y with the weights 1 and |`weight`|, which is trained.
    The centroid of distant points is close to the origin, so its spatial coordinates can be
    multiplied by a fixed `scale`. The leading axes of x and y are broadcast.

    Accurate up to radius 10 in float32, in which it also computes under autocast.
    """

    def __init__(
        self,
        *,
        scale: float = 1.0,
        manifold: Lorentz | None = None,
        device: Any = None,
        dtype: Any = None,
    ) -> None:
        super().__init__(manifold, Lorentz)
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
        weight = self.weight.abs().to(dtype)
        return lift(_Midpoint.apply(x, y, weight, x.new_ones(()) * kappa, self.scale), kappa)

    def extra_repr(self) -> str:
        return f"scale={self.scale:g}"
