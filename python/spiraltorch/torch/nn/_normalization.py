"""Layer and batch normalisation on the hyperboloid."""

# mypy: disable-error-code="import-not-found, misc, no-untyped-call"

from __future__ import annotations

from typing import Any

import torch
from torch import Tensor, distributed

from ..._core import InvalidArgument
from .._formulas import LEAST_NORM
from .._manifolds import Lorentz
from .._operands import can_wait_for
from ._layer import Layer, checked_fraction, checked_positive, checked_size, kappa_of
from ._points import dot, lift, norm, normalize, squared_norm, times
from ._precision import widest_type, without_autocast

_FARTHEST = 30.0  # of a normalised point from the bias, so that its squared norm stays finite
_FLOAT32_LIMIT = 3.6  # sinh of a centroid's radius; centring magnifies rounding by its square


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


def _translated(time: Tensor, space: Tensor, target: Tensor, factor: Any = 1.0) -> Tensor:
    """The spatial coordinates of the rows (time, factor·space) after the translation that takes the
    origin to the spatial coordinates `target`, at curvature −1."""
    with without_autocast(space):
        along = space @ (target / (1 + (1 + dot(target, target)).sqrt()))[:, None]
        return torch.addcmul(times(space, factor), time + times(along, factor), target)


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

    The points are centred in float64, also under autocast; on a CPU only if their centroid is
    beyond radius 2. Accurate up to radius 10.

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

    def _uses_batch_statistics(self) -> bool:
        return bool(self.training and self.settings.training)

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
        rows, wide = x.reshape(-1, x.shape[-1])[:, 1:], widest_type(x)
        if self._uses_batch_statistics() and len(rows) < 2:
            raise InvalidArgument(
                f"[{self._name}] x: got shape {tuple(x.shape)}, expected at least 2 points in "
                "training mode"
            )

        # Centre the points, in units in which the curvature is −1.
        root = kappa.to(wide).sqrt() if isinstance(kappa, Tensor) else kappa**0.5
        is_narrow = rows.is_cpu and can_wait_for(rows)
        time, space, mean = self._with_centroid(rows if is_narrow else rows.to(wide), root)
        if is_narrow and not norm(mean) < _FLOAT32_LIMIT:
            time, space, mean = self._with_centroid(rows.to(wide), root)
        centred = _translated(time, space, -mean.to(space.dtype)).to(x.dtype)

        # Scale their distances from the origin.
        length = squared_norm(centred).clamp_min(LEAST_NORM**2).sqrt().to(x.dtype)
        radius = length.asinh()
        variance = self.running_var
        if self._uses_batch_statistics():
            own = torch.cat((radius.square().sum(0), x.new_full((1,), len(rows))))
            squares, count = self._over_processes(own)
            variance = squares / (count * kappa)
            self._update(mean.detach(), variance.detach(), root)
        stretch = self.weight.to(x.dtype) * (variance.to(x.dtype) + self.eps).rsqrt()
        scaled = (radius * stretch).clamp(-_FARTHEST, _FARTHEST)

        # Move them to the bias.
        bias = times(self.bias.to(x.dtype), root)
        distance = norm(bias).clamp_min(LEAST_NORM)
        target = bias * (distance.sinh() / distance)
        moved = _translated(scaled.cosh(), centred, target, scaled.sinh() / length)
        return lift(times(moved, 1 / root).reshape(*x.shape[:-1], self.num_features), kappa)

    def _with_centroid(self, rows: Tensor, root: float | Tensor) -> tuple[Tensor, Tensor, Tensor]:
        """Times, spatial coordinates and those of the centroid, at curvature −1."""
        space = times(rows, root)
        time = (squared_norm(space) + 1).sqrt()
        if not self._uses_batch_statistics():
            return time.to(space.dtype), space, self._running_mean(root)
        total = self._over_processes(torch.cat((time.sum(0), space.sum(0))))
        return time.to(space.dtype), space, normalize(total, 1.0)[1:]

    def _over_processes(self, total: Tensor) -> Tensor:
        if isinstance(self.settings, torch.nn.SyncBatchNorm) and distributed.is_initialized():
            total = _AllReduce.apply(total, self.settings.process_group)
        return total

    def _running_mean(self, root: float | Tensor) -> Tensor:
        return self.running_mean.to(widest_type(self.running_mean)) * root

    def _update(self, mean: Tensor, variance: Tensor, root: float | Tensor) -> None:
        momentum = self.momentum
        if self.settings.momentum is None or self.settings.momentum < 0:
            # `update_bn` averages its batches. They are counted in the value that it restores.
            self.settings.momentum = (self.settings.momentum or 0) - 1
            momentum = -1 / self.settings.momentum
        with torch.no_grad():
            total = lift(self._running_mean(root), 1.0).lerp(lift(mean, 1.0), momentum)
            self.running_mean.copy_(normalize(total, 1.0)[1:] / root)
            self.running_var.lerp_(variance.to(self.running_var.dtype), momentum)

    def extra_repr(self) -> str:
        return f"{self.num_features}, eps={self.eps:g}, momentum={self.momentum:g}"
