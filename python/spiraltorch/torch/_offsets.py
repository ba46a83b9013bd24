"""Converts between the two ways to store the position of a hyperplane with the normal z.

An offset is its distance from the origin, and the bias is −‖z‖·sinh(u·offset)/u, where the unit u
converts an offset to a distance at curvature −1. The native head stores offsets, and so did the
heads for PyTorch up to version 0.14.0.
"""

from __future__ import annotations

import functools
from typing import Any

import torch
from torch import Tensor
from torch.optim.optimizer import register_optimizer_step_pre_hook

from .._core import Unsupported
from ._fused.logits.operands import distances_of_biases

# The entries of the states of PyTorch's optimisers that average or sum a power of the gradient.
_POWERS = dict.fromkeys(("exp_avg", "momentum_buffer", "grad_avg"), 1)
_POWERS |= dict.fromkeys(("exp_avg_sq", "max_exp_avg_sq", "square_avg", "sum"), 2)

# A converted bias has this attribute until its next step. Its value is ∂offset/∂bias.
_SLOPE = "_offset_slope"


def bias_of(weight: Tensor, offset: Tensor, unit: float) -> Tensor:
    """Returns the biases in float64, for a weight of shape (outputs, inputs)."""
    bias: Tensor = weight.double().norm(dim=-1) * (offset.double() * unit).sinh() / -unit
    return bias


def offset_of(weight: Tensor, bias: Tensor, unit: float) -> Tensor:
    """The inverse of `bias_of`."""
    return distances_of_biases(weight.double(), bias.double() * unit) / unit


def convert_into(bias: Tensor, weight: Tensor, offset: Tensor, unit: float) -> None:
    """Writes the biases. Whatever state an optimiser has for them before their next step belongs to
    the offsets, so that step converts it first."""
    with torch.no_grad():
        offset = offset.to(weight.device, torch.float64)
        bias.copy_(bias_of(weight, offset, unit))
        slope = -weight.double().norm(dim=-1) * (offset * unit).cosh()
        vars(bias)[_SLOPE] = slope.reciprocal().masked_fill(slope == 0, 0)
    _watch_optimizers()


def forget_conversion(bias: Tensor) -> None:
    """Notes that a stored bias has replaced a converted one."""
    vars(bias).pop(_SLOPE, None)


@functools.cache
def _watch_optimizers() -> None:
    register_optimizer_step_pre_hook(_convert_states)


def _convert_states(optimizer: torch.optim.Optimizer, *_: Any) -> None:
    parameters = (x for group in optimizer.param_groups for x in group["params"])
    for bias in (x for x in parameters if hasattr(x, _SLOPE)):
        state = optimizer.state.get(bias, {})
        per_class = [name for name, x in state.items() if getattr(x, "shape", ()) != ()]
        if unknown := [name for name in per_class if name not in _POWERS]:
            raise Unsupported(
                f"[{type(optimizer).__name__}] a head's stored offset has become its bias, but the "
                f"optimiser's state {unknown[0]!r} for it cannot be converted: create a new "
                "optimiser, or call optimizer.state.pop(head.bias)"
            )
        slope = vars(bias).pop(_SLOPE)
        for name in per_class:
            state[name] = state[name] * (slope ** _POWERS[name]).to(state[name])
