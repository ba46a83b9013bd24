"""Decides, once for each call of a layer, how that call runs."""

from __future__ import annotations

from typing import Any, NamedTuple

import torch
from torch import Tensor

from .._internals import is_observed
from .._launch.calls import are_readable
from .._launch.gpu import is_beside, loads_during_capture
from .._modes import autocast_type, is_capturing, is_eager
from .curvature import Curvature


class Route(NamedTuple):
    """How one call of a layer runs. The parts of a block receive the block's route.

    Attributes
    ----------
    curvature : Curvature
        The curvature as it is during this call.
    has_kernels : bool
        Whether operations use kernels for the operands that they can read, and else their formulas.
    gpu : int or None
        The index of the GPU whose kernels these are, or None for the CPU's and for none.
    may_wait : bool
        Whether a branch may depend on values, if need be by waiting for a GPU.
    autocast : torch.dtype or None
        The half-precision type of autocast on the input's device.
    """

    curvature: Curvature
    has_kernels: bool = False
    gpu: int | None = None
    may_wait: bool = False
    autocast: torch.dtype | None = None

    def reads(self, *tensors: Any) -> bool:
        """Whether this call's kernels can read the tensors. All but the first may be None."""
        return self.has_kernels and are_readable(tensors, self.gpu)

    def reads_on_gpu(self, *tensors: Any) -> bool:
        return self.gpu is not None and are_readable(tensors, self.gpu)

    def for_new_kernels(self) -> Route:
        """Returns the route for a step whose kernels an earlier call may not have launched, since
        that one could choose a type. Old drivers cannot load a kernel during a capture."""
        if self.may_wait or self.gpu is None or loads_during_capture():
            return self
        return self._replace(has_kernels=False, gpu=None)


def route_of(x: Any, curvature: Curvature) -> Route:
    """Returns the route of a call whose first input is x, which need not be checked yet."""
    if not isinstance(x, Tensor) or x.is_meta:
        return Route(curvature)
    if not is_eager():
        return Route(curvature, autocast=autocast_type(x))
    if not x.is_cuda:
        has_kernels = x.is_cpu and curvature.value is not None and not is_observed()
        return Route(curvature, has_kernels, None, True, autocast_type(x))

    source = curvature.source
    has_kernels = (source is None or is_beside(source, x)) and not is_observed()
    gpu = x.get_device() if has_kernels else None
    return Route(curvature, has_kernels, gpu, not is_capturing(), autocast_type(x))
