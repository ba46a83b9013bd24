"""The linear layer of the hyperboloid."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import torch
from torch import Tensor
from torch.nn import functional

from ..._flags import check_flags
from .._fused.lift import Lifting, lift, lift_with
from .._fused.linear import LINEAR, for_weight
from .._fused.operation import apply
from .._fused.products import Padded, padded_type_of, project
from .._fused.route import Route
from .._internals import has_global_hooks, is_plain
from .._loading import Loadable
from .._manifolds import Lorentz
from ._layer import Layer, checked_activation, checked_size

if TYPE_CHECKING:
    from collections.abc import Callable


def for_activation(x: Tensor, activation: Any) -> Tensor:
    """Like `for_weight`, for an activation that may be a module with weights."""
    if not isinstance(activation, torch.nn.Module):
        return x
    has_weights = activation._parameters or activation._modules  # faster than `parameters()`
    weight = next(activation.parameters(), None) if has_weights else None
    return x if weight is None else for_weight(x, weight)


def is_relu(activation: Any) -> bool:
    """Returns whether the kernels' ReLU may replace this activation."""
    is_function = activation is functional.relu or activation is torch.relu
    return is_function or (is_plain(activation, torch.nn.ReLU) and not has_global_hooks())


def _initialize(weight: Tensor, bias: Tensor | None, width: int) -> None:
    """Initialises a layer whose input consists of points of `width` coordinates. Time coordinates
    get weight 0, because each is as large as the spatial norm and would make all results alike."""
    bound = weight.shape[1] ** -0.5
    torch.nn.init.uniform_(weight, -bound, bound)
    weight.detach()[:, ::width] = 0
    if bias is not None:
        torch.nn.init.zeros_(bias)


class Projection(torch.nn.Linear, Loadable):
    """A `Linear` over concatenated points, whose time coordinates start with weight 0."""

    def __init__(self, points: int, dim: int, outputs: int, bias: bool, **placement: Any) -> None:
        self._width = dim + 1
        super().__init__(points * self._width, outputs, bias, **placement)

    def reset_parameters(self) -> None:
        _initialize(self.weight, self.bias, self._width)


class LorentzLinear(Layer):
    """A linear layer on the hyperboloid (Chen et al. 2022, in the form of Bdeir et al. 2024).

    Maps points (…, in_features + 1) to points (…, out_features + 1). The spatial coordinates
    of the result are `activation(x @ weight.T + bias)`, and its time follows from them.
    `weight` is (out_features, in_features + 1), the transpose of the one in `spiraltorch.nn`.
    With equal sizes the layer starts near the identity, so that deep stacks pass their input
    on.

    Accurate at any radius in float32. Under autocast the product has half precision, which
    moves a result by 0.1 at radius 4 in bfloat16.

    Parameters
    ----------
    in_features, out_features : int
        The numbers of spatial coordinates.
    bias : bool, default=True
        Whether to add a trained bias.
    manifold : Lorentz, default=None
        None means curvature −1.
    activation : {"relu", "gelu"} or callable, default=None
        A function of the spatial coordinates.
    device, dtype : default=None
        Those of the parameters.
    """

    def __init__(
        self,
        in_features: int,
        out_features: int,
        bias: bool = True,
        *,
        manifold: Lorentz | None = None,
        activation: str | Callable[[Tensor], Tensor] | None = None,
        device: Any = None,
        dtype: Any = None,
    ) -> None:
        super().__init__(manifold, Lorentz)
        check_flags(type(self), bias=bias)
        self.in_features = checked_size(self._name, "in_features", in_features)
        self.out_features = checked_size(self._name, "out_features", out_features)
        self.activation = None if activation is None else checked_activation(self._name, activation)
        weight = torch.empty(out_features, in_features + 1, device=device, dtype=dtype)
        self.weight = torch.nn.Parameter(weight)
        self.bias = torch.nn.Parameter(weight.new_empty(out_features)) if bias else None
        self.reset_parameters()

    def reset_parameters(self) -> None:
        """Draws the weight as `torch.nn.Linear` does, or near the identity for equal sizes. The
        weights of the time coordinate and the bias start at 0."""
        _initialize(self.weight, self.bias, self.in_features + 1)
        if self.in_features == self.out_features:
            self.weight.detach().mul_(0.1).diagonal(1).add_(1)

    def forward(self, x: Tensor) -> Tensor:
        x, route = self._points_and_route("x", x, self.in_features)
        activation = self.activation
        if activation is not None and not is_relu(activation):
            return lift(self._space(x, route), route)
        if x.is_cuda:
            return self._lifted(x, route, activation is not None)
        options = activation is not None, False
        points: Tensor = apply(LINEAR, route, x, self.weight, self.bias, options)
        return points

    def _lifted(
        self, x: Tensor | Padded, route: Route, rectifies: bool, reader: Any = None
    ) -> Tensor | Padded:
        """The result with a ReLU or without an activation, for checked or padded points. If only
        the linear layer `reader` gets it, it is private (see `lift`) and may be padded."""
        is_private, own = reader is not None, (self.weight, self.bias)
        space = None if route.gpu is None else project(route, x, own)
        if space is None:
            points: Tensor = apply(LINEAR, route, x, *own, (rectifies, is_private))
            return points
        dtype = reader._padded_type(route, space, space.shape[-1] + 1) if is_private else None
        return lift_with(space, route, Lifting(is_private, rectifies, dtype))

    def _space(self, x: Tensor | Padded, route: Route) -> Tensor:
        """The spatial coordinates of the result, for checked or padded points."""
        weight, bias = own = self.weight, self.bias
        space = None if route.gpu is None else project(route, x, own)
        if space is None:
            space = functional.linear(for_weight(x, weight), weight, bias)
        return space if self.activation is None else self.activation(space)

    def _padded_type(self, route: Route, like: Tensor, coordinates: int) -> torch.dtype | None:
        """The type in which this layer takes `Padded` points of this many coordinates, if any."""
        if route.gpu is None:
            return None
        return padded_type_of(route, like, coordinates, (self.weight, self.bias))

    def extra_repr(self) -> str:
        return f"{self.in_features}, {self.out_features}, bias={self.bias is not None}"
