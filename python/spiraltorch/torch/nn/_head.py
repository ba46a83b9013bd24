"""A classifier of Euclidean features that takes the place of `torch.nn.Linear`."""

# mypy: disable-error-code="import-not-found, misc"

from __future__ import annotations

from typing import Any

import torch
from torch import Tensor

from ..._core import InvalidArgument
from .._formulas import LEAST_NORM
from .._manifolds import Lorentz, Manifold, PoincareBall
from ._hyperplanes import FARTHEST, Rows, _Hyperplanes
from ._layer import (
    check_curvature_is_loaded,
    checked_positive,
    checked_size,
    checked_tensor,
    kappa_of,
)
from ._points import norm
from ._precision import largest, widest_type


class HyperbolicHead(_Hyperplanes):
    """A hyperbolic classifier in the place of `torch.nn.Linear`.

    Maps Euclidean features x (…, in_features) to logits (…, out_features). It maps x onto the
    manifold as `ClippedExpmap0` does, and classifies the point as `LorentzMLR` or `PoincareMLR`
    does, whose `weight` and accuracy it has. `offset` is theirs times √in_features.

    The logits are multiplied by the root mean square of x, or by 1 if that is more, and divided by
    the distance of a clipped point from a typical hyperplane. That restores the size which
    clipping removes, so the head learns as fast as a `Linear` layer at the same learning rate.
    The factor does not change which logit is largest.

    Parameters
    ----------
    in_features, out_features : int
        The numbers of features and of logits.
    bias : bool, default=True
        Whether the hyperplanes have a trained `offset`; otherwise they contain the origin.
    manifold : Lorentz or PoincareBall, default=None
        None means the hyperboloid of curvature −1.
    max_norm : float, default=1.0
        As in `ClippedExpmap0`.
    compute_dtype, device, dtype
        As in `LorentzMLR`.
    """

    _kinds = Lorentz, PoincareBall

    def __init__(
        self,
        in_features: int,
        out_features: int,
        bias: bool = True,
        *,
        manifold: Manifold | None = None,
        max_norm: float = 1.0,
        compute_dtype: torch.dtype | None = None,
        device: Any = None,
        dtype: Any = None,
    ) -> None:
        outputs = checked_size(type(self).__name__, "out_features", out_features)
        options = {"compute_dtype": compute_dtype, "device": device, "dtype": dtype}
        super().__init__(in_features, outputs, manifold, 1.0, **options)
        self.out_features = outputs
        self.max_norm = checked_positive(self._name, "max_norm", max_norm)
        if not bias:
            self.register_parameter("offset", None)

    def _initial_bound(self) -> float:
        return float(self.in_features**-0.5 / 2)

    def _offset_unit(self) -> float:
        # With the unit 1, a step of the offset would move a logit as far as steps of all weights.
        return float(super()._offset_unit() * self.in_features**-0.5)

    def _checked_input(self, x: Tensor) -> Tensor:
        x = checked_tensor(self._name, "x", x)
        if x.shape[-1] != self.in_features:
            raise InvalidArgument(
                f"[{self._name}] x: got shape {tuple(x.shape)}, expected {self.in_features} "
                "Euclidean features along the last axis"
            )
        check_curvature_is_loaded(self._name, x, self.manifold)
        return x

    def _radii(self, lengths: Tensor) -> Tensor:
        """At curvature −1, of the points of features with these norms."""
        unit = self._metric_at_origin() * kappa_of(self.manifold) ** 0.5
        radii: Tensor = (lengths.clamp_max(self.max_norm) * unit).clamp_max(FARTHEST)
        return radii

    def _largest_time(self, x: Tensor) -> Tensor:
        return self._radii(largest(norm(x))).cosh().detach()

    def _rows(self, x: Tensor, dtype: torch.dtype) -> Rows:
        x = x.to(dtype)
        lengths = norm(x).to(widest_type(x)).clamp_min(LEAST_NORM)
        radii = self._radii(lengths)

        # A random direction has about this cosine with x.
        cosine = self.in_features**-0.5
        typical_distance = (
            self._radii(lengths.new_full((), self.max_norm)).sinh() * cosine
        ).asinh()
        typical_logit = typical_distance * (self._metric_at_origin() * self._unit())
        gains = (lengths * cosine).clamp_min(1) / typical_logit
        return Rows(x, radii.sinh() / lengths, radii.cosh(), gains)

    def extra_repr(self) -> str:
        return f"{super().extra_repr()}, bias={self.offset is not None}, max_norm={self.max_norm:g}"
