"""Optimisers that follow each parameter's manifold."""

# mypy: disable-error-code="import-not-found, misc"

from __future__ import annotations

from typing import Any

import torch

from ._functions import checked
from ._parameters import ManifoldParameter


class _Riemannian(torch.optim.Optimizer):
    """Euclidean parameters take the step of the base optimiser."""

    def step(self, closure: Any = None) -> Any:
        loss = None
        if closure is not None:
            with torch.enable_grad():
                loss = closure()
        held = []
        for group in self.param_groups:
            for parameter in group["params"]:
                if isinstance(parameter, ManifoldParameter) and parameter.grad is not None:
                    checked("step", parameter.grad)
                    held.append((group, parameter, parameter.grad))
        for _, parameter, _ in held:
            parameter.grad = None
        flat = super().step.__func__  # type: ignore[attr-defined,unused-ignore]
        if getattr(flat, "hooked", False):  # PyTorch calls the hooks for this method already
            flat = flat.__wrapped__
        try:
            flat(self)
        finally:
            for _, parameter, gradient in held:
                parameter.grad = gradient
        with torch.no_grad():
            for group, parameter, gradient in held:
                self._move(group, parameter, gradient)
        return loss

    def add_param_group(self, param_group: dict[str, Any]) -> None:
        super().add_param_group(param_group)
        for parameter in self.param_groups[-1]["params"]:
            manifold = getattr(parameter, "manifold", None)
            if isinstance(parameter, ManifoldParameter) or manifold is None:
                continue
            if getattr(manifold, "name", "") != "Euclidean":
                self.param_groups.pop()
                raise TypeError(
                    f"[{type(self).__name__}] a parameter on {manifold} belongs to another "
                    "library: use a spiraltorch.torch.ManifoldParameter"
                )

    def _move(self, group: dict[str, Any], x: ManifoldParameter, gradient: torch.Tensor) -> None:
        raise NotImplementedError


def _rising(group: dict[str, Any], x: ManifoldParameter, gradient: torch.Tensor) -> torch.Tensor:
    """The Riemannian gradient, or its reverse to maximise. Weight decay pulls to the origin."""
    manifold = x.manifold
    rising = manifold.egrad2rgrad(x, -gradient if group["maximize"] else gradient)
    if group["weight_decay"]:
        origin = manifold.expmap0(torch.zeros_like(x))
        rising = rising - group["weight_decay"] * manifold.logmap(x, origin)
    return rising


class RiemannianSGD(_Riemannian, torch.optim.SGD):
    """`torch.optim.SGD`, along geodesics where a parameter is a `ManifoldParameter` (Bonnabel
    2013)."""

    def _move(self, group: dict[str, Any], x: ManifoldParameter, gradient: torch.Tensor) -> None:
        direction = _rising(group, x, gradient)
        momentum, state = group["momentum"], self.state[x]
        if not momentum:
            x.copy_(x.manifold.retr(x, -group["lr"] * direction))
            return
        before = state.get("momentum_buffer")
        moving = (
            direction
            if before is None
            else momentum * before + (1 - group["dampening"]) * direction
        )
        direction = direction + momentum * moving if group["nesterov"] else moving
        point, state["momentum_buffer"] = x.manifold.expmap_transp(
            x, -group["lr"] * direction, moving
        )
        x.copy_(point)


class RiemannianAdam(_Riemannian, torch.optim.Adam):
    """`torch.optim.Adam`, along geodesics where a parameter is a `ManifoldParameter` (Bécigneul &
    Ganea 2019): one second moment for each point."""

    def _move(self, group: dict[str, Any], x: ManifoldParameter, gradient: torch.Tensor) -> None:
        rising, state = _rising(group, x, gradient), self.state[x]
        if not state:
            state["step"] = torch.zeros((), device="cpu")
            state["exp_avg"] = torch.zeros_like(rising)
            state["exp_avg_sq"] = torch.zeros_like(rising[..., :1])
        state["step"] += 1
        first, second = group["betas"]
        count = state["step"].item()
        mean = state["exp_avg"].mul_(first).add_(rising, alpha=1 - first)
        square = x.manifold.inner(x, rising, keepdim=True)
        largest = state["exp_avg_sq"].mul_(second).add_(square, alpha=1 - second)
        if group["amsgrad"]:
            largest = torch.maximum(largest, state.get("max_exp_avg_sq", largest))
            state["max_exp_avg_sq"] = largest.clone()
        scale = (largest / (1 - second**count)).sqrt() + group["eps"]
        step = mean / (scale * (1 - first**count) / -group["lr"])
        point, state["exp_avg"] = x.manifold.expmap_transp(x, step, mean)
        x.copy_(point)
