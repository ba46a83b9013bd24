"""Layers that make or change one point at a time, without mixing its coordinates."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import torch
from torch import Tensor
from torch.nn import functional

from ..._flags import check_flags
from .._fused import exported
from .._fused.curvature import curvature_of
from .._fused.expmap import CLIPPED_EXPMAP
from .._fused.lift import lift, rectify
from .._fused.operation import apply
from .._fused.route import route_of
from .._internals import is_exporting, is_plain
from .._loading import Loadable
from .._manifolds import Lorentz, Manifold, PoincareBall
from .._mix_ups import refuse_native
from ._layer import (
    Layer,
    checked_activation,
    checked_fraction,
    checked_manifold,
    checked_positive,
    checked_size,
    checked_tensor,
)
from ._linear import for_activation, is_relu

if TYPE_CHECKING:
    from collections.abc import Callable


def _keeps_its_input(function: Any) -> bool:
    """Whether this is one of the built-in functions, which change nothing in place."""
    is_dropout = is_plain(function, torch.nn.Dropout) and not function.inplace
    return is_dropout or function is functional.gelu


class LorentzActivation(Layer):
    """Apply a function to the spatial coordinates (Bdeir et al. 2024). The time coordinate is
    recomputed from them.

    Maps points x (…, n + 1) to such points.

    Parameters
    ----------
    activation : {"relu", "gelu"}, callable or Module, default="relu"
        A function of tensors (…, n), such as `torch.nn.SiLU()`.
    manifold : Lorentz, default=None
        None means curvature −1.

    Raises
    ------
    InvalidArgument
        For an unknown activation, or a point off the manifold.
    """

    def __init__(
        self,
        activation: str | Callable[[Tensor], Tensor] = "relu",
        *,
        manifold: Lorentz | None = None,
    ) -> None:
        super().__init__(manifold, Lorentz)
        self.activation = checked_activation(self._name, activation)

    def forward(self, x: Tensor) -> Tensor:
        x, route = self._points_and_route("x", x)
        function = self.activation
        rectifies = is_relu(function)
        if rectifies and not is_exporting():
            return rectify(x, route)
        if is_exporting() and (rectifies or function is functional.gelu):
            space, axis = exported.space_of(x)  # these functions work in any axis order
            return exported.points_of(
                space.relu() if rectifies else function(space), axis, route.curvature
            )
        space = for_activation(x[..., 1:], function)
        if not _keeps_its_input(function):  # in place, x would get a wrong time coordinate
            space = space.clone()
        return lift(function(space), route)


class PoincareActivation(Layer):
    """Apply a function to the tangent vectors at the origin (Ganea et al. 2018).

    Maps points x (…, n) of the ball to `expmap0(activation(logmap0(x)))`.

    Parameters
    ----------
    activation : {"relu", "gelu"}, callable or Module, default="relu"
        A function of tensors (…, n), such as `torch.nn.SiLU()` or `torch.nn.Dropout()`.
    manifold : PoincareBall, default=None
        None means curvature −1.

    Raises
    ------
    InvalidArgument
        For an unknown activation, or a point outside the ball.
    """

    def __init__(
        self,
        activation: str | Callable[[Tensor], Tensor] = "relu",
        *,
        manifold: PoincareBall | None = None,
    ) -> None:
        super().__init__(manifold, PoincareBall)
        self.activation = checked_activation(self._name, activation)

    def forward(self, x: Tensor) -> Tensor:
        ball, function = self._manifold(), self.activation
        vectors = ball.logmap0(self._points_and_route("x", x)[0])
        return ball.expmap0(function(for_activation(vectors, function)))


class LorentzDropout(LorentzActivation):
    """Apply `torch.nn.Dropout` to the spatial coordinates, and recompute the time coordinate.

    Maps points (…, n + 1) to such points.

    Parameters
    ----------
    p : float, default=0.5
        The probability that a coordinate becomes 0 in training mode.
    manifold : Lorentz, default=None
        None means curvature −1.

    Raises
    ------
    InvalidArgument
        For a `p` outside [0, 1], or a point off the manifold.
    """

    def __init__(self, p: float = 0.5, *, manifold: Lorentz | None = None) -> None:
        dropout = torch.nn.Dropout(checked_fraction("LorentzDropout", "p", p))
        super().__init__(dropout, manifold=manifold)

    @property
    def p(self) -> float:
        """The probability that a coordinate becomes 0. This property is writable."""
        dropout: Any = self.activation
        return float(dropout.p)

    @p.setter
    def p(self, p: float) -> None:
        dropout: Any = self.activation
        dropout.p = checked_fraction("LorentzDropout", "p", p)


class LorentzEmbedding(torch.nn.Embedding, Loadable):
    """A table of trainable points of the hyperboloid.

    Maps indices (…) to points (…, embedding_dim + 1). `weight` holds their spatial coordinates, so
    any optimiser trains it, and the points follow a learnable curvature. They start standard
    normal, at the radius of `LorentzLayerNorm`'s results. To embed a graph or a hierarchy, prefer
    a `ManifoldParameter` with `RiemannianAdam`.

    Parameters
    ----------
    num_embeddings : int
        The number of points.
    embedding_dim : int
        The number of spatial coordinates.
    padding_idx : int, default=None
        An index whose point is the origin and is not trained.
    manifold : Lorentz, default=None
        None means curvature −1.
    *args, **options
        Those of `torch.nn.Embedding`, such as `sparse`, `max_norm`, `device` and `dtype`.

    Raises
    ------
    InvalidArgument
        If `embedding_dim` is 0.
    """

    def __init__(self, *args: Any, manifold: Lorentz | None = None, **options: Any) -> None:
        super().__init__(*args, **options)
        check_flags(type(self), scale_grad_by_freq=self.scale_grad_by_freq, sparse=self.sparse)
        checked_size("LorentzEmbedding", "embedding_dim", self.embedding_dim)
        self.manifold = checked_manifold("LorentzEmbedding", manifold, Lorentz)

    @classmethod
    def from_pretrained(cls, *args: Any, manifold: Lorentz | None = None, **options: Any) -> Any:
        """A table of given spatial coordinates on this `manifold`. The other arguments are those of
        `torch.nn.Embedding.from_pretrained`."""
        check_flags(cls.from_pretrained, freeze=args[1] if len(args) > 1 else options.get("freeze"))
        table = super().from_pretrained(*args, **options)
        if manifold is not None:
            table.manifold = checked_manifold("LorentzEmbedding", manifold, Lorentz)
        return table

    def forward(self, indices: Tensor) -> Tensor:
        refuse_native("LorentzEmbedding", indices)
        space = super().forward(indices)
        return lift(space, route_of(space, curvature_of(self.manifold)))


class ClippedExpmap0(Layer):
    """Clip the norm of Euclidean features, then map them by `expmap0` (Guo et al. 2022).

    Maps features (…, n) to points (…, n + 1) of the hyperboloid, or (…, n) of the ball. Without
    clipping, the features of a Euclidean backbone land so far out that their gradients vanish.

    Parameters
    ----------
    max_norm : float, default=1.0
        Longer features are scaled to this norm. It is the largest distance from the origin on the
        hyperboloid, and half of that distance in the ball.
    manifold : Lorentz or PoincareBall, default=None
        None means the hyperboloid of curvature −1.

    Raises
    ------
    InvalidArgument
        If `max_norm` is not a positive number.
    """

    def __init__(self, max_norm: float = 1.0, *, manifold: Manifold | None = None) -> None:
        super().__init__(manifold, Lorentz, PoincareBall)
        self.max_norm = checked_positive(self._name, "max_norm", max_norm)

    def forward(self, features: Tensor) -> Tensor:
        x, manifold = checked_tensor(self._name, "features", features), self._manifold()
        settings = manifold, self.max_norm
        points: Tensor = apply(CLIPPED_EXPMAP, route_of(x, curvature_of(manifold)), x, settings)
        return points


class ChangeCurvature(Layer):
    """Scale points onto a manifold of another curvature (Yang et al. 2024).

    Maps points x of `source` to points of `target` of the same shape. Angles stay, and all
    distances are multiplied by √(source's curvature / target's). Both curvatures may be
    learnable.

    Parameters
    ----------
    source, target : Lorentz or PoincareBall
        Two manifolds of the same model. `source` becomes the attribute `manifold`.

    Raises
    ------
    TypeError
        If the models differ.
    InvalidArgument
        For a point off `source`.
    """

    def __init__(self, source: Manifold, target: Manifold) -> None:
        super().__init__(source, Lorentz, PoincareBall)
        kind = Lorentz if isinstance(self.manifold, Lorentz) else PoincareBall
        self.target = checked_manifold(self._name, target, kind)

    def forward(self, x: Tensor) -> Tensor:
        (x, route), target = self._points_and_route("x", x), curvature_of(self.target)
        factor = route.curvature.root * target.radius
        if isinstance(self.target, Lorentz):
            return lift(x[..., 1:] * factor, route_of(x, target))
        scaled: Tensor = x * factor
        return scaled
