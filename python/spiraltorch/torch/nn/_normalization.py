"""Layer and batch normalisation."""

from __future__ import annotations

import math
from typing import Any

import torch
from torch import Tensor, distributed

from ..._core import InvalidArgument, Unsupported
from ..._flags import check_flags
from .. import _internals
from .._curvature import FIXED_CURVATURE
from .._fused.ball_batch_norm import ball_batch_norm
from .._fused.batch_norm import BATCH_NORM, Statistics
from .._fused.layer_norm import LAYER_NORM, NormSettings, normalized_space
from .._fused.operation import apply, private
from .._fused.products import Padded
from .._fused.route import Route
from .._manifolds import Lorentz, Manifold, PoincareBall
from .._modes import is_transforming
from ._hyperplanes import rim_of
from ._layer import Layer, checked_fraction, checked_positive, checked_size


class LorentzLayerNorm(Layer):
    """Layer normalisation of the spatial coordinates (Yang et al. 2024). The time coordinate is
    recomputed from them.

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
        return self._lifted(*self._points_and_route("x", x, self.num_features))

    def _lifted(
        self,
        x: Tensor,
        route: Route,
        is_private: bool = False,
        padded_type: torch.dtype | None = None,
    ) -> Tensor | Padded:
        """Returns the normalised points, given checked points or their spatial coordinates.
        `Lifting` describes the options."""
        settings = NormSettings(self.num_features, self.eps, is_private, padded_type)
        points: Tensor = apply(LAYER_NORM, route, x, self.weight, self.bias, settings)
        return points if padded_type is None else Padded(points)

    def _space(self, space: Tensor) -> Tensor:
        """The spatial coordinates of the result."""
        return normalized_space(
            space, self.weight, self.bias, NormSettings(self.num_features, self.eps)
        )

    def extra_repr(self) -> str:
        return f"{self.num_features}, eps={self.eps:g}"


class _AllReduce(torch.autograd.Function):
    @staticmethod
    def forward(ctx: Any, x: Tensor, group: Any) -> Tensor:
        ctx.group, total = group, x.clone(memory_format=torch.contiguous_format)
        distributed.all_reduce(total, group=group)
        return total

    @staticmethod
    def backward(ctx: Any, grad_output: Tensor) -> Any:
        return _AllReduce.apply(grad_output, ctx.group), None


def _settings() -> torch.nn.Module:
    """A batch norm that is never called, and holds only the layer's momentum and mode. PyTorch's
    tools find it by its class: `update_bn` sets its momentum to None, `convert_sync_batchnorm`
    replaces it, and loops that freeze batch norms call its `eval`."""
    batch_norm = _internals.BatchNormBase(1, affine=False, track_running_stats=False)
    return _with_unused_tensors(batch_norm)


def _with_unused_tensors(settings: torch.nn.Module) -> torch.nn.Module:
    """Adds unused tensors that other tools expect of a batch norm: initialisers write to its weight
    and bias, and Lightning's weight averaging resets its statistics. None is saved in a state."""
    for name in ("weight", "bias", "running_mean", "running_var", "num_batches_tracked"):
        settings._parameters.pop(name, None)
        settings._buffers.pop(name, None)
        setattr(settings, name, torch.zeros(1, device="cpu"))
    return settings


def _is_synchronised(settings: Any) -> bool:
    """Whether a batch norm shares its statistics with other processes."""
    if not (isinstance(settings, torch.nn.SyncBatchNorm) and distributed.is_initialized()):
        return False
    return bool(distributed.get_world_size(settings.process_group) > 1)


class _BatchNorm(Layer):
    """The parameters, the running statistics and the modes of a batch norm."""

    _kind: type[Manifold]
    running_mean: Tensor
    running_var: Tensor

    def __init__(
        self,
        num_features: int,
        eps: float = 1e-5,
        momentum: float = 0.1,
        *,
        manifold: Manifold | None = None,
        device: Any = None,
        dtype: Any = None,
    ) -> None:
        super().__init__(manifold, self._kind)
        self.num_features = checked_size(self._name, "num_features", num_features)
        self.eps = checked_positive(self._name, "eps", eps)
        self.weight = torch.nn.Parameter(torch.ones(1, device=device, dtype=dtype))
        self.bias = torch.nn.Parameter(torch.zeros(num_features, device=device, dtype=dtype))
        self.register_buffer("running_mean", torch.zeros_like(self.bias))
        self.register_buffer("running_var", torch.ones_like(self.weight))
        self.settings: Any = _settings()
        self.momentum = checked_fraction(self._name, "momentum", momentum)

    @property
    def momentum(self) -> float | None:
        """The weight of a new batch in the running statistics, or None for their plain average."""
        stored: float | None = self.settings.momentum
        return None if stored is None or stored < 0 else stored

    @momentum.setter
    def momentum(self, value: float | None) -> None:
        if value is not None and value < 0:
            checked_fraction(self._name, "momentum", value)
        self.settings.momentum = value

    def __setstate__(self, state: dict[str, Any]) -> None:
        super().__setstate__(state)
        settings = self._modules.get("settings")  # old pickles lack it, or its statistics
        if settings is None:
            self.settings = _settings().train(self.training)
        elif settings.running_mean is None:
            _with_unused_tensors(settings)

        # Old pickles have the momentum in the layer itself, and used it unless they averaged.
        own = self.__dict__.pop("momentum", self.momentum)
        if self.momentum is not None:
            self.momentum = own

    def __setattr__(self, name: str, value: Any) -> None:
        super().__setattr__(name, value)
        if name == "training" and "settings" in self._modules:
            self.settings.training = value

    def add_module(self, name: str, module: torch.nn.Module | None) -> None:
        """Adds a child `module` under `name`, as `convert_sync_batchnorm` does."""
        if name == "settings" and module is not None:
            module = _with_unused_tensors(module).train(self.settings.training)
        super().add_module(name, module)

    def reset_parameters(self) -> None:
        """Restores the initial parameters and running statistics."""
        for ones, zeros in ((self.weight, self.bias), (self.running_var, self.running_mean)):
            torch.nn.init.ones_(ones)
            torch.nn.init.zeros_(zeros)

    def forward(self, x: Tensor) -> Tensor:
        x, route = self._points_and_route("x", x, self.num_features)
        settings = self.settings
        is_training = self.training and settings.training
        if is_training and is_transforming():
            raise Unsupported(
                f"[{self._name}] torch.func cannot update the running statistics: call eval() on "
                f"this layer{', or use LorentzLayerNorm' if self._kind is Lorentz else ''}"
            )
        is_shared = is_training and _is_synchronised(settings)
        if is_training and not is_shared and x.numel() < 2 * x.shape[-1]:
            raise InvalidArgument(
                f"[{self._name}] x: got shape {tuple(x.shape)}, expected at least 2 points in "
                "training mode"
            )

        # The backward pass reads copies, because a later call may change the buffers.
        running = self.running_mean, self.running_var
        copies = [y.clone() if is_training else private(y) for y in running]
        over_processes = self._over_processes if is_shared else None
        momentum = self._next_momentum() if is_training else None
        statistics = Statistics(self.eps, copies[0], copies[1], momentum, over_processes)

        result = self._normalized(x, route, statistics)
        if is_training:
            # An overflow would spoil all later averages. It always shows in the variance.
            with torch.no_grad():
                is_finite = statistics.variance < math.inf
                running[0].copy_(torch.where(is_finite, statistics.mean, running[0]))
                running[1].copy_(torch.where(is_finite, statistics.variance, running[1]))
        return result

    def _normalized(self, x: Tensor, route: Route, statistics: Statistics) -> Tensor:
        """Returns the result for checked points. In training it updates `statistics` in place."""
        raise NotImplementedError

    def _over_processes(self, total: Tensor) -> Tensor:
        summed: Tensor = _AllReduce.apply(total, self.settings.process_group)
        return summed

    def _next_momentum(self) -> float:
        settings = self.settings
        if (momentum := self.momentum) is not None:
            return momentum
        # Store −count in place of None, so that `update_bn` starts a new average by setting None.
        settings.momentum = (settings.momentum or 0) - 1
        return float(-1 / settings.momentum)

    def extra_repr(self) -> str:
        momentum = "None" if self.momentum is None else f"{self.momentum:g}"
        return f"{self.num_features}, eps={self.eps:g}, momentum={momentum}"


class LorentzBatchNorm(_BatchNorm):
    """Batch normalisation on the hyperboloid (Bdeir et al. 2024).

    Maps points (…, num_features + 1) to such points, with statistics over all leading axes.
    The batch's centroid is translated to the point `expmap0(bias)`, and the distances from it
    are scaled so that their root mean square is `weight`. In evaluation mode it uses
    `running_mean`, the spatial coordinates of a centroid, and `running_var`, a mean squared
    distance.

    `torch.optim.swa_utils.update_bn` recomputes the statistics, and after
    `torch.nn.SyncBatchNorm.convert_sync_batchnorm` they are those of all processes.

    It computes in float64, also under autocast, and is accurate up to radius 10. For a deep
    network, use `HyperbolicBatchNorm`, or follow the advice of `PoincareConv2d`.

    Parameters
    ----------
    num_features : int
        The number of spatial coordinates of the input x.
    eps : float, default=1e-5
        Added to the mean squared distance.
    momentum : float, default=0.1
        The weight of a new batch in the running statistics. After `layer.momentum = None`, they are
        the average of the batches that follow.
    manifold : Lorentz, default=None
        None means curvature −1.
    device, dtype : default=None
        Those of the parameters.
    """

    _kind = Lorentz

    def _normalized(self, x: Tensor, route: Route, statistics: Statistics) -> Tensor:
        is_tracked = statistics.mean.requires_grad or statistics.variance.requires_grad
        if is_tracked and torch.is_grad_enabled():
            raise Unsupported(
                f"[{self._name}] the running statistics have no gradient: detach them, or "
                "differentiate in training mode, where the batch's statistics have one"
            )
        weight, bias = self.weight, self.bias
        if route.reads_on_gpu(x):  # like the formula, allow a step before backward
            weight, bias = private(weight), private(bias)
        result: Tensor = apply(BATCH_NORM, route, private(x), weight, bias, statistics)
        return result


class PoincareBatchNorm(_BatchNorm):
    """Batch normalisation in the Poincaré ball (Lou et al. 2020).

    Maps points (…, num_features) to such points, with statistics over all leading axes. The tangent
    vectors from the batch's Fréchet mean to its points are scaled so that their root mean square
    length is `weight`. They are then parallel-transported to the point `expmap0(bias)`, and mapped
    from there. In evaluation mode it uses the mean `expmap0(running_mean)` and `running_var`, a
    mean squared distance.

    It loads `state_to_torch` of the native layer, and then has that layer's results. `update_bn`
    and `convert_sync_batchnorm` work as for `LorentzBatchNorm`.

    Parameters
    ----------
    num_features : int
        The number of coordinates.
    eps, momentum
        As in `LorentzBatchNorm`. The running mean moves along a geodesic.
    use_midpoint : bool, default=False
        Whether the gyromidpoint takes the place of the Fréchet mean (van Spengler et al. 2023). It
        has a closed form, so it is faster, and never waits for a GPU.
    manifold : PoincareBall, default=None
        None means curvature −1.
    device, dtype : default=None
        Those of the parameters.
    """

    _kind = PoincareBall

    def __init__(
        self,
        num_features: int,
        eps: float = 1e-5,
        momentum: float = 0.1,
        *,
        use_midpoint: bool = False,
        manifold: PoincareBall | None = None,
        device: Any = None,
        dtype: Any = None,
    ) -> None:
        super().__init__(num_features, eps, momentum, manifold=manifold, device=device, dtype=dtype)
        check_flags(type(self), use_midpoint=use_midpoint)
        self.use_midpoint = use_midpoint

    def _normalized(self, x: Tensor, route: Route, statistics: Statistics) -> Tensor:
        return ball_batch_norm(self, x, route, statistics)

    def _load_from_state_dict(self, state: Any, prefix: str, metadata: Any, *others: Any) -> None:
        """Also takes the native layer's state, which has `running_variance`, and points in place of
        tangent vectors. The manifold is loaded later, so the curvature comes from the state."""
        if f"{prefix}running_variance" in state and f"{prefix}running_var" not in state:
            own = self._manifold()
            # Up to 0.14.0, `state_to_torch` put it into the metadata.
            stored = state.get(f"{prefix}manifold.{FIXED_CURVATURE}", metadata.get(FIXED_CURVATURE))
            with torch.no_grad():
                is_adopted = stored is not None and own._is_fixed()
                curvature = float(stored if is_adopted else own._curvature())
            ball = PoincareBall(curvature, rim=rim_of(own, torch.float32))
            state[f"{prefix}running_var"] = state.pop(f"{prefix}running_variance")
            for key in state.keys() & {f"{prefix}weight", f"{prefix}running_var"}:
                state[key] = state[key].flatten()
            for key in state.keys() & {f"{prefix}bias", f"{prefix}running_mean"}:
                state[key] = ball.logmap0(state[key].flatten())
        super()._load_from_state_dict(state, prefix, metadata, *others)

    def extra_repr(self) -> str:
        return super().extra_repr() + ", use_midpoint=True" * self.use_midpoint
