"""A trained head for inference, in which all terms that depend only on the weights are
precomputed."""

from __future__ import annotations

from typing import Any

import torch
from torch import Tensor
from torch.nn import functional

from ..._core import InvalidArgument
from .._elementary import asinh, at_least, hypot, least_square, norm, sinh, unrounded_linear
from .._launch.calls import has_kernel, run, scalar_of
from .._modes import without_autocast
from ._layer import checked_tensor


def checked_features(name: str, x: Tensor, width: int) -> Tensor:
    """Euclidean features in float32 or float64."""
    x = checked_tensor(name, "x", x)
    if x.shape[-1] != width:
        raise InvalidArgument(
            f"[{name}] x: got shape {tuple(x.shape)}, expected {width} Euclidean features along "
            "the last axis"
        )
    return x


class InferenceHead(torch.nn.Module):
    """The result of `HyperbolicHead.for_inference`. Pickles name this class.

    Features become a point (t, s) at curvature −1, whose logits are
    `scales` · asinh(`normals` s + `shifts` t). No buffer is derived from another one, so there is
    nothing to keep consistent when a state is loaded or converted.
    """

    normals: Tensor  # (out_features, in_features)
    shifts: Tensor
    scales: Tensor  # their type is that of the logits
    unit: Tensor  # converts the norm of unclipped features to a distance from the origin
    largest_radius: Tensor | None  # None for a head that does not clip

    def __init__(self, normals: Tensor, **others: Tensor | None) -> None:
        super().__init__()
        self.out_features, self.in_features = normals.shape
        for name, buffer in {"normals": normals, **others}.items():
            self.register_buffer(name, buffer)
        self.eval()

    def _load_from_state_dict(
        self,
        state: Any,
        prefix: str,
        metadata: Any,
        strict: bool,
        missing: list[str],
        unexpected: list[str],
        errors: list[str],
    ) -> None:
        """Refuses a clipped head's state for an unclipped head and vice versa, even with
        `strict=False`. Nothing is copied then."""
        is_clipped = prefix + "largest_radius" in state
        if prefix + "normals" not in state or is_clipped == (self.largest_radius is not None):
            super()._load_from_state_dict(
                state, prefix, metadata, strict, missing, unexpected, errors
            )
            return
        stored = "max_norm=1, or another number" if is_clipped else "max_norm=None"
        errors.append(
            f"[InferenceHead] {prefix + 'normals'!r} belongs to a head with {stored}, but this one "
            "is of the other kind: call for_inference on a head that is made as the saved one"
        )

    def forward(self, x: Tensor) -> Tensor:
        """Maps features x (…, in_features) to logits (…, out_features)."""
        x = checked_features("InferenceHead", x, self.in_features)
        normals, shifts, scales = self.normals, self.shifts, self.scales
        with without_autocast(x):
            if _has_kernel(x, normals, shifts, scales):
                return self._by_kernel(functional.linear(x, normals), x, shifts, scales)
            logits = self._by_formula(x.to(torch.promote_types(x.dtype, normals.dtype)))
        return logits.to(torch.promote_types(x.dtype, scales.dtype))

    def _by_kernel(self, products: Tensor, x: Tensor, shifts: Tensor, scales: Tensor) -> Tensor:
        """Replaces the products by the logits."""
        radius, products = self.largest_radius, products.contiguous()
        run(
            "head", x, features=x, shift=shifts, scale=scales, unit=scalar_of(self.unit),
            largest_radius=None if radius is None else scalar_of(radius), products=products,
        )  # fmt: skip
        return products

    def _by_formula(self, x: Tensor) -> Tensor:
        factor, gains = self.unit.to(x.dtype), None
        if self.largest_radius is not None:
            lengths = norm(x).clamp_min(least_square(x) ** 0.5)
            radii = torch.minimum(lengths * factor, self.largest_radius.to(x.dtype))
            factor, gains = sinh(radii) / lengths, at_least(lengths * self.in_features**-0.5, 1)

        space = x * factor
        time = hypot(space, 1.0)
        sines = unrounded_linear(space, self.normals.to(x.dtype)) + time * self.shifts.to(x.dtype)
        logits = asinh(sines) * self.scales.to(x.dtype)
        return logits if gains is None else logits * gains

    def extra_repr(self) -> str:
        return f"{self.in_features}, {self.out_features}"


def _has_kernel(x: Tensor, normals: Tensor, shifts: Tensor, scales: Tensor) -> bool:
    """Returns whether the kernel applies. It has no gradient, and needs a shift and a scale for
    each normal."""
    operands = x, normals, shifts, scales
    if x.is_cuda and (normals.dtype is not torch.float32 or scales.dtype is not torch.float32):
        return False
    if not has_kernel(*operands) or not shifts.shape == scales.shape == normals.shape[:-1]:
        return False
    return not (torch.is_grad_enabled() and any(y.requires_grad for y in operands))
