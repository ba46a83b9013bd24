"""Optimisers for points of any manifold. Weight decay and the initial momentum behave as in
geoopt."""

from __future__ import annotations

import sys
from typing import Any

import torch

from .. import _optim
from .._functions import HAS_CUSTOM_OPS
from ._borrowed import fallback
from .manifolds import Euclidean


class _Geoopt(_optim._Riemannian):
    _default_manifold = Euclidean()  # subclasses with their own step use it for plain parameters

    def __init__(self, *args: Any, stabilize: int | None = None, **options: Any) -> None:
        super().__init__(*args, **options)
        for settings in (self.defaults, *self.param_groups):
            settings.setdefault("stabilize", stabilize)

    def stabilize(self) -> None:
        """Projects all points onto their manifolds, and their momenta onto the tangent spaces."""
        for group in self.param_groups:
            self.stabilize_group(group)

    def stabilize_group(self, group: _optim.Group) -> None:
        """Does the same as `stabilize` for one `group` of parameters."""
        for x in filter(self._is_curved, group["params"]):
            self._project(x)

    def _is_curved(self, parameter: torch.Tensor) -> bool:
        """Also treats a subclass of `Euclidean` that overrides the step's methods as curved."""
        kind: type = getattr(parameter, "manifold", None).__class__
        is_inherited = _optim.inherits_step(kind, "spiraltorch", "geoopt")
        return not is_inherited or super()._is_curved(parameter)

    def _takes(self, parameter: torch.Tensor) -> bool:
        return True

    def _move(self, group: _optim.Group, x: Any, gradient: torch.Tensor) -> None:
        if group["weight_decay"] and not group.get("decoupled_weight_decay"):
            gradient = gradient.add(x, alpha=group["weight_decay"])
            group = group | {"weight_decay": 0.0}
        super()._move(group, x, gradient)

    def _finish(self) -> None:
        """Projects a group's points every `stabilize` steps, also those without a gradient."""
        for group in (group for group in self.param_groups if group.get("stabilize")):
            group["unstabilized"] = (group.get("unstabilized", 0) + 1) % group["stabilize"]
            if group["unstabilized"]:
                continue
            if type(self).stabilize_group is not _Geoopt.stabilize_group:
                self.stabilize_group(group)
                continue
            for x in filter(self._is_curved, group["params"]):  # kernel steps already project
                if x.grad is None or not _optim.steps_by_kernels(x.manifold.__class__):
                    self._project(x)

    def _project(self, x: Any) -> None:
        state = self.state.get(x, {})
        with torch.no_grad():
            x.copy_(x.manifold.projx(x))
            for name in state.keys() & {"exp_avg", "momentum_buffer"}:
                state[name] = x.manifold.proju(x, state[name])


class RiemannianSGD(_Geoopt, _optim.RiemannianSGD):
    """Riemannian SGD. Every `stabilize` steps, all points are projected onto their manifolds."""

    def _prepare(self, parameters: list[tuple[_optim.Group, Any]]) -> None:
        for group, x in parameters:
            if group["momentum"] and self.state[x].get("momentum_buffer") is None:
                first = -x.grad if group["maximize"] else x.grad
                self.state[x]["momentum_buffer"] = first.detach().clone()


class RiemannianAdam(_Geoopt, _optim.RiemannianAdam):
    """Riemannian Adam. Every `stabilize` steps, all points are projected onto their manifolds.
    Euclidean parameters take PyTorch's fused step, unless an option selects another."""

    def add_param_group(self, param_group: _optim.Group) -> None:
        super().add_param_group(param_group)
        group = self.param_groups[-1]
        is_open = group["fused"] is None and group["foreach"] is None
        if is_open and HAS_CUSTOM_OPS and not group["differentiable"]:  # fused on the CPU since 2.4
            group["fused"] = all(map(_is_fusable, group["params"])) or None

    def _prepare(self, parameters: list[tuple[_optim.Group, Any]]) -> None:
        """Turns off the fused step, which ignores strides, for groups with a non-contiguous
        tensor."""
        for group, x in parameters:
            is_chosen_here = group["fused"] and self.defaults["fused"] is None
            if is_chosen_here and not (_is_fusable(x) and _is_fusable(x.grad)):
                group["fused"] = None


def _is_fusable(x: torch.Tensor) -> bool:
    is_dense = x.layout is torch.strided and x.is_contiguous()
    return bool(is_dense and x.is_floating_point() and (x.is_cpu or x.is_cuda))


# geoopt has a module for each optimiser.
radam = sys.modules[f"{__name__}.radam"] = sys.modules[__name__]
rsgd = sys.modules[f"{__name__}.rsgd"] = sys.modules[__name__]
__getattr__ = fallback(__name__)
