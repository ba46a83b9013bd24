"""The curvature of a manifold for one call of a layer, with the powers that formulas use."""

from __future__ import annotations

import math
from typing import Any

import torch
from torch import Tensor

from .. import _internals
from .._curvature import constant
from .._internals import is_exporting
from .._launch.gpu import kappa_from
from .._manifolds import Lorentz, Manifold, PoincareBall
from .._modes import is_eager, specialized
from .precision import HALF_TYPES

_LARGEST_LOGARITHM = 700.0  # its exponential is still finite


class Curvature:
    """κ, the negated curvature. Each power of κ is a number, unless PyTorch must track it. In that
    case it is a tensor, which is computed on first use and cached.

    Attributes
    ----------
    value : float, Tensor or None
        κ as kernels read it. None if it is not on the CPU, or if the call is not eager. Only the
        result of `on_gpu` may have a tensor.
    source : Tensor or None
        What PyTorch follows: κ, or its logarithm if `is_logarithm` is set.
    """

    def __init__(
        self, value: Any, source: Tensor | None = None, is_logarithm: bool = False
    ) -> None:
        self.value, self.source, self.is_logarithm = value, source, is_logarithm
        self._derived: dict[Any, Any] = {}

    @property
    def kappa(self) -> Any:
        return self.power(1)

    @property
    def root(self) -> Any:
        """√κ, which converts lengths to those at curvature −1."""
        return self.power(0.5)

    @property
    def radius(self) -> Any:
        """1/√κ, the time of the origin."""
        return self.power(-0.5)

    def power(self, exponent: float) -> Any:
        """κ to this power: a number, or a tensor without axes."""
        source: Any = self.value if self.source is None else self.source
        if self.source is None or exponent == 0:
            return source**exponent if exponent else 1.0
        if exponent in self._derived:
            return self._derived[exponent]
        if self.is_logarithm:
            return self._remember(exponent, (source if exponent == 1 else source * exponent).exp())
        return self._remember(exponent, source if exponent == 1 else source**exponent)

    def like(self, x: Tensor) -> Curvature:
        """Returns this curvature with powers in the dtype of x, so that they agree to its
        precision.

        A float64 export gets a tensor, because the ONNX exporter rounds Python numbers to float32.
        """
        if self.source is None:
            is_rounded = x.dtype is torch.float64 and self.value != 1 and is_exporting()
            return Curvature(None, x.new_full((), self.kappa)) if is_rounded else self
        if self.source.dtype is x.dtype:
            return self
        if x.dtype in self._derived:
            known: Curvature = self._derived[x.dtype]
            return known
        converted = Curvature(self.value, self.source.to(x.dtype), self.is_logarithm)
        self._remember(x.dtype, converted)
        return converted

    def on_gpu(self) -> Curvature:
        """Returns this curvature with a `value` for the kernels of the GPU that has its source."""
        if self.source is None:
            return self
        if "gpu" not in self._derived:
            kappa = kappa_from(self.source, is_logarithm=self.is_logarithm)
            self._derived["gpu"] = Curvature(kappa, self.source, self.is_logarithm)
        known: Curvature = self._derived["gpu"]
        return known

    def _remember(self, key: Any, derived: Any) -> Any:
        if is_eager():  # compiled code needs no cache, and cannot update one in a branch
            self._derived[key] = derived
        return derived

    def with_source(self, source: Tensor | None) -> Curvature:
        """Returns this curvature, derived from an alias of the source. It keeps the old value if an
        optimiser step has changed the source since."""
        value = self.value
        if source is not None and isinstance(value, Tensor):
            old = value.log() if self.is_logarithm else value
            return Curvature(
                None, source - source.detach() + old.to(source.dtype), self.is_logarithm
            )
        if source is not None and self.is_logarithm and _exponential(source) != value:
            source = source - source.detach() + math.log(value)
        return Curvature(self.value, source, self.is_logarithm)

    def gradient(self, grad_log_kappa: Any) -> Tensor:
        """Converts a kernel's gradient with respect to log κ to one with respect to the source."""
        source: Any = self.source
        return scalar_like(
            source, grad_log_kappa if self.is_logarithm else grad_log_kappa / self.value
        )


UNIT_CURVATURE = Curvature(1.0)


def scalar_like(x: Tensor, value: float | Tensor) -> Tensor:
    """Returns a kernel's scalar result as the gradient of x. On a GPU it is a tensor already."""
    if isinstance(value, float):
        return torch.full_like(x, value)
    return value.view(x.shape) if x.ndim else value


def curvature_of(manifold: Manifold) -> Curvature:
    """The manifold's curvature as it is now."""
    # A learnable curvature starts from its parameter, which saves recording the exponential.
    logarithm = manifold._parameters.get("log_curvature")
    is_stock = type(manifold) is Lorentz or type(manifold) is PoincareBall
    if (
        is_stock
        and logarithm is not None
        and not logarithm.ndim
        and logarithm.dtype not in HALF_TYPES
    ):
        if not _is_readable(logarithm):
            return Curvature(None, logarithm, True)
        is_followed = logarithm.requires_grad and torch.is_grad_enabled()
        return Curvature(_exponential(logarithm), logarithm if is_followed else None, True)

    curvature = manifold._curvature()
    known = curvature if type(curvature) is float else constant(curvature)
    if known is not None:
        if torch.compiler.is_compiling():  # `UNIT_CURVATURE` could become symbolic too
            return Curvature(-specialized(known))
        return UNIT_CURVATURE if known == -1 else Curvature(-float(known))
    kappa = -torch.as_tensor(curvature).reshape(())
    kappa = kappa.float() if kappa.dtype in HALF_TYPES else kappa
    return Curvature(kappa.item() if _is_readable(kappa) else None, kappa)


def _exponential(logarithm: Tensor) -> float:
    return math.exp(min(logarithm.item(), _LARGEST_LOGARITHM))


def _is_readable(x: Tensor) -> bool:
    is_plain = type(x) is torch.nn.Parameter or type(x) is Tensor
    return bool(is_plain and x.is_cpu and is_eager() and not _internals.is_forward_mode())


def times(x: Tensor, factor: float | Tensor) -> Tensor:
    """x · factor, without an operation for the number 1."""
    return x * factor if isinstance(factor, Tensor) or factor != 1 else x
