"""The linear layer of the hyperboloid."""

# mypy: disable-error-code="import-not-found, misc"

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import torch
from torch import Tensor

from .._manifolds import Lorentz
from ._layer import HALF_TYPES, Layer, checked_size, kappa_of
from ._points import lift

if TYPE_CHECKING:
    from collections.abc import Callable


def for_weight(x: Tensor, weight: Tensor) -> Tensor:
    """Points are at least float32, also between layers whose weights are in half precision."""
    return x.to(weight.dtype) if weight.dtype in HALF_TYPES else x


class LorentzLinear(Layer):
    """A linear layer on the hyperboloid (Chen et al. 2022, in the form of Bdeir et al. 2024).

    Maps points (…, in_features + 1) to points (…, out_features + 1). The spatial coordinates of
    the result are `activation(x @ weight.T + bias)`, and its time follows from them. `weight` is
    (out_features, in_features + 1), the transpose of the one in `spiraltorch.nn`.

    Accurate at any radius in float32. Under autocast the product has half precision, which moves
    a result by 0.1 at radius 4 in bfloat16.
    """

    def __init__(
        self,
        in_features: int,
        out_features: int,
        bias: bool = True,
        *,
        manifold: Lorentz | None = None,
        activation: Callable[[Tensor], Tensor] | None = None,
        device: Any = None,
        dtype: Any = None,
    ) -> None:
        super().__init__(manifold, Lorentz)
        self.in_features = checked_size(self._name, "in_features", in_features)
        self.out_features = checked_size(self._name, "out_features", out_features)
        self.activation = activation
        weight = torch.empty(out_features, in_features + 1, device=device, dtype=dtype)
        self.weight = torch.nn.Parameter(weight)
        self.bias = torch.nn.Parameter(weight.new_empty(out_features)) if bias else None
        self.reset_parameters()

    def reset_parameters(self) -> None:
        """Draws the weight as `torch.nn.Linear` does, and sets the bias to 0."""
        bound = (self.in_features + 1) ** -0.5
        torch.nn.init.uniform_(self.weight, -bound, bound)
        if self.bias is not None:
            torch.nn.init.zeros_(self.bias)

    def forward(self, x: Tensor) -> Tensor:
        x = for_weight(self._points("x", x, self.in_features), self.weight)
        space = torch.nn.functional.linear(x, self.weight, self.bias)
        if self.activation is not None:
            space = self.activation(space)
        return lift(space, kappa_of(self.manifold))

    def extra_repr(self) -> str:
        return f"{self.in_features}, {self.out_features}, bias={self.bias is not None}"
