"""Layer and batch normalisation on the hyperboloid."""

# mypy: disable-error-code="import-not-found, misc, no-untyped-call"

from __future__ import annotations

from typing import Any

import torch
from torch import Tensor, distributed

from ..._core import InvalidArgument, Unsupported
from ..._flags import check_flags
from .._manifolds import Lorentz
from .._modes import is_transforming
from ._batch_norm import BATCH_NORM, Statistics
from ._fused import apply, private
from ._layer import Layer, checked_fraction, checked_positive, checked_size, kappa_of
from ._points import lift, normalize, times


class LorentzLayerNorm(Layer):
    """Layer normalisation of the spatial coordinates (Yang et al. 2024); the time follows.

    Maps points x (…, num_features + 1) to such points, at first at the radius asinh
    √num_features for curvature −1. It is accurate at any radius in float32, in which it also
    computes under autocast.

    Parameters
    ----------
    num_features : int
        The number of spatial coordinates.
    eps, elementwise_affine, bias
        As in `torch.nn.LayerNorm`.
    manifold : Lorentz, default=None
        None means curvature −1.
    device, dtype : default=None
        Those of the parameters.
    """

    def __init__(
        self,
        num_features: int,
        eps: float = 1e-5,
        elementwise_affine: bool = True,
        bias: bool = True,
        *,
        manifold: Lorentz | None = None,
        device: Any = None,
        dtype: Any = None,
    ) -> None:
        super().__init__(manifold, Lorentz)
        self.num_features = checked_size(self._name, "num_features", num_features)
        self.eps = checked_positive(self._name, "eps", eps)
        check_flags(type(self), elementwise_affine=elementwise_affine, bias=bias)
        ones = torch.ones(num_features, device=device, dtype=dtype)
        self.weight = torch.nn.Parameter(ones) if elementwise_affine else None
        self.bias = torch.nn.Parameter(ones * 0) if elementwise_affine and bias else None

    def reset_parameters(self) -> None:
        """Sets the weight to 1 and the bias to 0."""
        for parameter, value in ((self.weight, 1), (self.bias, 0)):
            if parameter is not None:
                torch.nn.init.constant_(parameter, value)

    def forward(self, x: Tensor) -> Tensor:
        x = self._points("x", x, self.num_features)
        return lift(self._space(x[..., 1:]), kappa_of(self.manifold))

    def _space(self, space: Tensor) -> Tensor:
        """The same for spatial coordinates."""
        weight, bias = (p if p is None else p.to(space.dtype) for p in (self.weight, self.bias))
        return torch.nn.functional.layer_norm(space, (self.num_features,), weight, bias, self.eps)

    def extra_repr(self) -> str:
        return f"{self.num_features}, eps={self.eps:g}"


class _AllReduce(torch.autograd.Function):
    @staticmethod
    def forward(ctx: Any, x: Tensor, group: Any) -> Tensor:
        ctx.group, total = group, x.clone(memory_format=torch.contiguous_format)
        distributed.all_reduce(total, group=group)
        return total

    @staticmethod
    def backward(ctx: Any, arriving: Tensor) -> Any:
        return _AllReduce.apply(arriving, ctx.group), None


def _settings() -> torch.nn.Module:
    """A batch norm without state that is never called. PyTorch's tools find it by its class:
    `update_bn` sets its momentum to None, `convert_sync_batchnorm` replaces it, and loops that
    freeze batch norms call its `eval`."""
    batch_norm = torch.nn.modules.batchnorm._BatchNorm(1, affine=False, track_running_stats=False)
    return _with_unused_weights(batch_norm)


def _with_unused_weights(settings: torch.nn.Module) -> torch.nn.Module:
    """Initialisers write to the weight and the bias of every batch norm that they find."""
    for name in ("weight", "bias"):
        settings._parameters.pop(name, None)
        setattr(settings, name, torch.zeros(1, device="cpu"))
    return settings


class LorentzBatchNorm(Layer):
    """Batch normalisation on the hyperboloid (Bdeir et al. 2024).

    Maps points (…, num_features + 1) to such points, with statistics over all leading axes.
    The batch's centroid is translated to the point `expmap0(bias)`, and the distances from it
    are scaled so that their root mean square is `weight`. In evaluation mode it uses
    `running_mean`, the spatial coordinates of a centroid, and `running_var`, a mean squared
    distance.

    `torch.optim.swa_utils.update_bn` recomputes the statistics, and after
    `torch.nn.SyncBatchNorm.convert_sync_batchnorm` they are those of all processes.

    It computes in float64, also under autocast, and is accurate up to radius 10.

    Parameters
    ----------
    num_features : int
        The number of spatial coordinates of the input x.
    eps : float, default=1e-5
        Added to the mean squared distance.
    momentum : float, default=0.1
        The weight of a new batch in the running statistics.
    manifold : Lorentz, default=None
        None means curvature −1.
    device, dtype : default=None
        Those of the parameters.
    """

    running_mean: Tensor
    running_var: Tensor

    def __init__(
        self,
        num_features: int,
        eps: float = 1e-5,
        momentum: float = 0.1,
        *,
        manifold: Lorentz | None = None,
        device: Any = None,
        dtype: Any = None,
    ) -> None:
        super().__init__(manifold, Lorentz)
        self.num_features = checked_size(self._name, "num_features", num_features)
        self.eps = checked_positive(self._name, "eps", eps)
        self.momentum = checked_fraction(self._name, "momentum", momentum)
        self.weight = torch.nn.Parameter(torch.ones(1, device=device, dtype=dtype))
        self.bias = torch.nn.Parameter(torch.zeros(num_features, device=device, dtype=dtype))
        self.register_buffer("running_mean", torch.zeros_like(self.bias))
        self.register_buffer("running_var", torch.ones_like(self.weight))
        self.settings: Any = _settings()

    def __setstate__(self, state: dict[str, Any]) -> None:
        super().__setstate__(state)
        self._modules.setdefault("settings", _settings().train(self.training))  # of old pickles

    def __setattr__(self, name: str, value: Any) -> None:
        super().__setattr__(name, value)
        if name == "training" and "settings" in self._modules:
            self.settings.training = value

    def add_module(self, name: str, module: torch.nn.Module | None) -> None:
        """Adds a child `module` under `name`, as `convert_sync_batchnorm` does."""
        if name == "settings" and module is not None:
            module = _with_unused_weights(module).train(self.settings.training)
        super().add_module(name, module)

    def reset_parameters(self) -> None:
        """Restores the initial parameters and running statistics."""
        for ones, zeros in ((self.weight, self.bias), (self.running_var, self.running_mean)):
            torch.nn.init.ones_(ones)
            torch.nn.init.zeros_(zeros)

    def forward(self, x: Tensor) -> Tensor:
        x, kappa = self._points("x", x, self.num_features), kappa_of(self.manifold)
        is_training = self.training and self.settings.training
        if is_training and is_transforming():
            raise Unsupported(
                f"[{self._name}] torch.func cannot update the running statistics: call eval() on "
                "this layer, or use LorentzLayerNorm"
            )
        if is_training and x.numel() < 2 * x.shape[-1]:
            raise InvalidArgument(
                f"[{self._name}] x: got shape {tuple(x.shape)}, expected at least 2 points in "
                "training mode"
            )

        given = None if is_training else (self.running_mean, self.running_var)
        statistics = Statistics(self.eps, given, self._over_processes, [])
        operands = private(x), kappa, self.weight, self.bias, statistics
        is_shared = is_training and self._is_synchronized()
        result: Tensor = (
            BATCH_NORM.formula(*operands) if is_shared else apply(BATCH_NORM, *operands)
        )
        if is_training:
            self._update(statistics.found[0], statistics.found[1], kappa)
        return result

    def _is_synchronized(self) -> bool:
        return isinstance(self.settings, torch.nn.SyncBatchNorm) and distributed.is_initialized()

    def _over_processes(self, total: Tensor) -> Tensor:
        if self._is_synchronized():
            total = _AllReduce.apply(total, self.settings.process_group)
        return total

    def _update(self, mean: Tensor, variance: Tensor, kappa: float | Tensor) -> None:
        momentum = self.momentum
        if self.settings.momentum is None or self.settings.momentum < 0:
            # `update_bn` averages its batches. They are counted in the value that it restores.
            self.settings.momentum = (self.settings.momentum or 0) - 1
            momentum = -1 / self.settings.momentum
        with torch.no_grad():
            root = kappa.detach().to(mean.dtype).sqrt() if isinstance(kappa, Tensor) else kappa**0.5
            both = lift(torch.stack((times(self.running_mean.to(mean.dtype), root), mean)), 1.0)
            total = both[0].lerp(both[1], momentum)
            self.running_mean.copy_(times(normalize(total, 1.0)[1:], 1 / root))
            self.running_var.lerp_(variance.to(self.running_var.dtype), momentum)

    def extra_repr(self) -> str:
        return f"{self.num_features}, eps={self.eps:g}, momentum={self.momentum:g}"
