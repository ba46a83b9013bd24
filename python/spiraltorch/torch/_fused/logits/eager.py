"""The logits with a backward pass written by hand, for eager calls that the kernels do not serve.

The operands have the same names as in `formula`.
"""

from __future__ import annotations

import math
from typing import Any

import torch
from torch import Tensor
from torch.nn import functional

from ..._elementary import dot, norm
from ..._modes import without_autocast
from ..._recomputation import gradients_by_formula, needs_formula
from ..curvature import times
from ..lift import time_and_space, time_of
from ..precision import cast
from .formula import fast_asinh, plain_logits


class EagerLogits(torch.autograd.Function):
    """Computes `plain_logits` with fewer passes over the logits.

    Terms that depend only on a point or only on a hyperplane are applied to the factors of the
    matrix products, which are much smaller than the logits.
    """

    @staticmethod
    def forward(ctx: Any, *operands: Any) -> Tensor:
        s, z, a, gain, gains, dtype = operands
        length, column = norm(z), a[:, None]
        cosine, sine = column.cosh(), column.sinh()
        inverse = length.reciprocal().nan_to_num_(nan=math.nan, posinf=0)
        time = time_of(norm(s))
        with without_autocast(s):
            planes = torch.cat((-sine, z * (cosine * inverse)), -1)
            distances = fast_asinh(functional.linear(torch.cat((time, s), -1), planes))

        scale = times(length, gain)
        ctx.gain = None if isinstance(gain, Tensor) else gain
        inputs = s, z, a, gain if ctx.gain is None else None, gains
        ctx.save_for_backward(*inputs, time, distances, length, inverse, cosine, sine, scale)
        out = None if dtype is s.dtype else distances.new_empty(distances.shape, dtype=dtype)
        logits = torch.mul(distances, scale.T, out=out)
        return logits if gains is None else logits.mul_(gains)

    @staticmethod
    def backward(ctx: Any, grad_output: Tensor) -> Any:
        s, z, a, gain, gains, time, distances, *of_planes = ctx.saved_tensors
        length, inverse, cosine, sine, scale = of_planes
        gain = ctx.gain or gain
        if needs_formula(grad_output):
            inputs = s, z, a, gain, gains, grad_output.dtype
            return gradients_by_formula(plain_logits, inputs, ctx.needs_input_grad, grad_output)

        # Sum over the hyperplanes for each point, and over the points for each hyperplane.
        grad_s = grad_gains = None
        slope, points = times(cosine, gain), torch.cat((time, s), -1)
        grad_output = (
            cast(grad_output, s.dtype) if grad_output.dtype is torch.float64 else grad_output
        )
        with without_autocast(s):
            with_distances, grad_u = grad_output * distances, grad_output / distances.cosh()
            if ctx.needs_input_grad[4]:
                grad_gains = with_distances @ scale
            if ctx.needs_input_grad[0]:
                grad_points = grad_u @ torch.cat((sine * scale, z * slope), -1)
                against_time, grad_space = time_and_space(_scaled(grad_points, gains))
                grad_s = torch.addcmul(grad_space, s, against_time / time, value=-1)
            grad_scale = (
                with_distances.sum(0)[:, None] if gains is None else with_distances.T @ gains
            )
            with_time, with_space = time_and_space(grad_u.T @ _scaled(points, gains))

        # Turn the sums into the gradients with respect to the normals, the offsets and the gain.
        along = dot(with_space, z)
        radial = torch.addcmul(times(grad_scale, gain), along * inverse, slope, value=-1) * inverse
        grad_z = (with_space * slope).addcmul_(z, radial)
        grad_a = torch.addcmul(times(along, gain) * sine, with_time * cosine, scale, value=-1)
        grad_gain = (grad_scale * length).sum() if ctx.needs_input_grad[3] else None
        return grad_s, grad_z, grad_a[:, 0], grad_gain, grad_gains, None


def _scaled(x: Tensor, gains: Tensor | None) -> Tensor:
    return x if gains is None else x * gains
