"""The batch normalisation of coordinates, for either manifold."""

from __future__ import annotations

from typing import Any

import torch
from torch import Tensor
from torch.nn import functional

from ..._core import Unsupported
from ..._flags import check_flags
from .._fused.lift import dense_space, lift
from .._fused.precision import cast
from .._fused.route import Route
from .._internals import has_global_hooks, is_plain
from .._loading import is_stored, real_device
from .._manifolds import Lorentz, Manifold, PoincareBall
from .._modes import is_transforming
from ._layer import Layer, checked_fraction, checked_positive, checked_size
from ._units import coordinate_unit

_MARK = "eps_in_units"  # the name of a buffer, and its key in a state


class HyperbolicBatchNorm(Layer):
    """Batch normalisation of points, in the place of `torch.nn.BatchNorm1d` or `BatchNorm2d`.

    Maps points x (…, num_features) of the ball, or such points of the hyperboloid with their time
    coordinate, to points. Statistics are taken over all leading axes. PyTorch's batch norm acts on
    each coordinate: on `logmap0(x)` in the ball, and on the spatial ones on the hyperboloid. Its
    result counts in units of the distance 0.25/√num_features, so the points start at a radius of
    about 0.25. The network is then almost flat, and a stronger curvature makes it more hyperbolic.

    Parameters
    ----------
    num_features : int
        The number of spatial coordinates.
    eps, momentum, affine, track_running_stats
        As in `torch.nn.BatchNorm1d`. `eps` and the initial running variance count in squared units.
    manifold : Lorentz or PoincareBall, default=None
        None means the hyperboloid of curvature −1.
    device, dtype : default=None
        Those of the parameters.

    Attributes
    ----------
    norm : torch.nn.BatchNorm1d
        Holds the parameters and the statistics. `update_bn` and `convert_sync_batchnorm` find it.
    eps_in_units : Tensor
        A buffer that is 0 after loading a state of version 0.14.0, whose `eps` was absolute.
    """

    eps_in_units: Tensor
    _has_eps_in_units = False  # the value of the mark, and the default for old pickles

    def __init__(
        self,
        num_features: int,
        eps: float = 1e-5,
        momentum: float | None = 0.1,
        affine: bool = True,
        track_running_stats: bool = True,
        *,
        manifold: Manifold | None = None,
        device: Any = None,
        dtype: Any = None,
    ) -> None:
        super().__init__(manifold, Lorentz, PoincareBall)
        check_flags(type(self), affine=affine, track_running_stats=track_running_stats)
        self.num_features = checked_size(self._name, "num_features", num_features)
        self._unit = coordinate_unit(self.num_features, self.manifold)
        eps = checked_positive(self._name, "eps", eps)
        if momentum is not None:
            momentum = checked_fraction(self._name, "momentum", momentum)
        self.norm: Any = torch.nn.BatchNorm1d(
            self.num_features, eps, momentum, affine, track_running_stats, device, dtype
        )
        self._was_meta = torch.empty(0).is_meta
        self.register_buffer(_MARK, torch.tensor(1, device=device or real_device()))
        self.reset_parameters()

    def reset_parameters(self) -> None:
        """Restores the initial parameters and running statistics."""
        self.norm.reset_parameters()
        self._reset_variance()
        self._count_eps_in_units(True)

    def _reset_variance(self) -> None:
        if self.norm.running_var is not None:
            self.norm.running_var.fill_(self._unit**2)

    def _count_eps_in_units(self, is_in_units: bool) -> None:
        self.norm.eps *= self._unit ** (2 * (is_in_units - self._has_eps_in_units))
        self._has_eps_in_units = is_in_units
        self._buffers[_MARK] = torch.full_like(self.eps_in_units, is_in_units)

    def __setstate__(self, state: dict[str, Any]) -> None:
        super().__setstate__(state)
        self._buffers.setdefault(_MARK, torch.tensor(0, device="cpu"))

    def _save_to_state_dict(self, destination: Any, prefix: str, keep_vars: bool) -> None:
        super()._save_to_state_dict(destination, prefix, keep_vars)
        if not keep_vars:  # an average of models may have rounded the buffer down
            destination[prefix + _MARK] = torch.tensor(int(self._has_eps_in_units), device="cpu")

    def _load_from_state_dict(self, state: Any, prefix: str, *others: Any) -> None:
        """A whole state without the mark has an absolute `eps`, and keeps it."""
        keys = [f"{prefix}norm.{name}" for name in self._norm_tensors()]
        if any(key.startswith(prefix) for key in state) and all(key in state for key in keys):
            state.setdefault(prefix + _MARK, torch.zeros_like(self.eps_in_units, device="cpu"))
        super()._load_from_state_dict(state, prefix, *others)
        if prefix + _MARK in state:
            self._count_eps_in_units(bool(state[prefix + _MARK]))

    def _norm_tensors(self) -> dict[str, Tensor]:
        names = "weight", "bias", "running_mean", "running_var"
        return {name: x for name in names if (x := getattr(self.norm, name)) is not None}

    def _reset_unwritten(self) -> None:
        """`from_pretrained` has initialised what its file lacks as for any batch norm."""
        if not is_stored(self.norm.running_var):
            self._reset_variance()
        is_new = not any(map(is_stored, self._norm_tensors().values()))
        mark = self.eps_in_units
        self._count_eps_in_units(bool(mark) if is_stored(mark) and not mark.is_meta else is_new)

    def _follow(self, source: Any) -> None:
        """Takes the `eps` of the module that an `AveragedModel` averages."""
        if getattr(source, "_has_eps_in_units", None) is (not self._has_eps_in_units):
            self._count_eps_in_units(source._has_eps_in_units)

    def forward(self, x: Tensor) -> Tensor:
        x, route = self._points_and_route("x", x, self.num_features)
        if self.norm.training and self.norm.track_running_stats and is_transforming():
            raise Unsupported(
                f"[{self._name}] torch.func cannot update the running statistics: call eval() on "
                "this layer, or make it with track_running_stats=False"
            )
        manifold = self._manifold()
        if isinstance(manifold, Lorentz):
            return lift(self._normalized(dense_space(x, route), route), route)
        return manifold.expmap0(self._normalized(manifold.logmap0(x), route))

    def _normalized(self, coordinates: Tensor, route: Route) -> Tensor:
        norm, rows, unit = self.norm, coordinates.reshape(-1, self.num_features), self._unit

        # Scaling the parameters in place of the result saves two passes over the batch.
        if route.has_kernels and has_usual_call(norm) and norm.weight.dtype is rows.dtype:
            scaled = functional.batch_norm(
                rows, norm.running_mean, norm.running_var, norm.weight * unit, norm.bias * unit,
                norm.training, norm.momentum, norm.eps,
            )  # fmt: skip
            if norm.training:
                norm.num_batches_tracked.add_(1)
            return scaled.view(coordinates.shape)

        # The child takes only the type of its own tensors.
        stored = norm.running_mean if norm.weight is None else norm.weight
        result = norm(rows if stored is None else cast(rows, stored.dtype))
        return (cast(result, rows.dtype) * unit).view(coordinates.shape)


def has_usual_call(norm: Any) -> bool:
    """Whether a call of this module is just `batch_norm` with its own tensors and momentum."""
    is_observed = not is_plain(norm, torch.nn.BatchNorm1d) or has_global_hooks()
    return not is_observed and norm.affine and norm.track_running_stats and bool(norm.momentum)
