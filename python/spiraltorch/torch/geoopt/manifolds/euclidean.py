"""Euclidean space."""

from __future__ import annotations

from typing import Any

import torch
from torch import Tensor

from ...._flags import check_flags
from ..tensor import ManifoldTensor
from ._scaling import ScalingRules
from .base import Manifold


class Euclidean(Manifold):
    """Euclidean space. A point consists of the last `ndim` axes of a tensor; by default each number
    is a point."""

    name, reversible = "Euclidean", True
    __scaling__ = ScalingRules("Euclidean")

    def __init__(self, ndim: int = 0) -> None:
        super().__init__()
        self.ndim = ndim

    def _sum(self, x: Tensor, keepdim: bool) -> Tensor:
        return x.sum(tuple(range(-self.ndim, 0)), keepdim=keepdim) if self.ndim else x

    def component_inner(self, x: Tensor, u: Tensor, v: Tensor | None = None) -> Tensor:
        """The elementwise product of u and v."""
        return torch.broadcast_tensors(x, u * (u if v is None else v))[1]

    def inner(self, x: Tensor, u: Tensor, v: Any = None, *, keepdim: bool = False) -> Tensor:
        """The dot product."""
        check_flags(Euclidean.inner, keepdim=keepdim)
        return self._sum(self.component_inner(x, u, v), keepdim)

    def norm(self, x: Tensor, u: Tensor, *, keepdim: bool = False) -> Any:  # type: ignore[override]
        """The length of u."""
        check_flags(Euclidean.norm, keepdim=keepdim)
        axes = tuple(range(-self.ndim, 0))
        return torch.linalg.vector_norm(u, dim=axes, keepdim=keepdim) if axes else u.abs()

    def dist(self, x: Tensor, y: Tensor, *, keepdim: bool = False) -> Any:
        """The length of x − y."""
        return self.norm(x, x - y, keepdim=keepdim)

    def expmap(self, x: Tensor, u: Tensor) -> Tensor:
        """x + u."""
        return x + u

    def logmap(self, x: Tensor, y: Tensor) -> Tensor:
        """y − x."""
        return y - x

    def projx(self, x: Tensor) -> Tensor:
        """x itself."""
        return x

    def proju(self, x: Tensor, u: Tensor) -> Tensor:
        """u itself."""
        return torch.broadcast_tensors(x, u)[1]

    def random_normal(
        self, *size: Any, mean: Any = 0.0, std: Any = 1.0, device: Any = None, dtype: Any = None
    ) -> Tensor:
        """Normally distributed points."""
        noise = torch.randn(self._shape(size), device=device, dtype=dtype)
        return self._points(noise * std + mean)

    retr, egrad2rgrad, random = expmap, proju, random_normal

    def extra_repr(self) -> str:
        return f"ndim={self.ndim}"


ManifoldTensor._default_manifold = Euclidean
