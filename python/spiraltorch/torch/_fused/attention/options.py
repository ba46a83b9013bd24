"""The options of one call of attention, and the limits up to which each type is accurate."""

from __future__ import annotations

import math
from typing import Any, NamedTuple

import torch
from torch import Tensor

from ..route import Route

LONGEST_FLOAT16_ROW = 2.0**10  # `kLongestRow` in attention.cuh
_SHORTEST_FLOAT16_ROW = 2.0**-7  # a smaller largest norm would lose digits


class Limits(NamedTuple):
    """The largest amplification for each type (see `Sizes.amplification`).

    By default, gradients have an error of less than about 0.1%. Beyond the limit of float64, a call
    warns. `has_bfloat16_error` says that the operands were rounded to bfloat16, whose error hides
    that of float32. A call that cannot wait for the amplification then does without float64.
    """

    float16: float = 0.0
    float32: float = 2e3
    float64: float = 2e13
    has_bfloat16_error: bool = False


def limits_of_projections(q: Tensor, autocast: torch.dtype | None, dropout: float) -> Limits:
    """Returns the limits for heads (…, n) that a linear layer has computed.

    Each narrower type serves while it adds little to the error of these projections. Rounding
    errors average out over a head's coordinates, so wide heads can use float16 for longer.
    """
    if q.dtype is torch.float64:
        return Limits()
    is_bfloat16 = autocast is torch.bfloat16
    if autocast is None or not q.is_cuda:  # only a GPU is faster in float16
        float16 = 0.0
    elif is_bfloat16 and q.shape[-1] >= 64:
        float16 = 2e3
    else:
        float16 = 200.0 if dropout else 400.0
    return Limits(float16, 1e5 if is_bfloat16 else 2e3, 3e8, is_bfloat16)


class Options(NamedTuple):
    """Everything but the queries, keys and values."""

    gain: Tensor  # 2/temperature
    route: Route
    mask: Tensor | None  # added to the scores (batch, heads, queries, keys)
    dropout: float
    is_causal: bool  # never set together with a mask
    compute_dtype: torch.dtype | None
    limits: Limits = Limits()


class Sizes(NamedTuple):
    """The largest norms of the operands' spatial coordinates, the gain and κ. They are numbers if
    the host may wait for them, and else tensors."""

    query: Any
    key: Any
    value: Any
    gain: Any
    kappa: Any

    @classmethod
    def of_kernel(cls, measured: Tensor) -> Sizes:
        """Waits for the result of the GPU's kernel, which has the squares of the norms."""
        query, key, value, gain, kappa = measured.tolist()
        return cls(math.sqrt(query), math.sqrt(key), math.sqrt(value), gain, kappa)

    @classmethod
    def of_tensors(cls, norms: list[Tensor], options: Options) -> Sizes:
        """Waits for the three largest norms. One transfer from a GPU brings all numbers."""
        kappa, device = options.route.curvature.kappa, norms[0].device
        tensors = [*norms, options.gain, *([kappa] if isinstance(kappa, Tensor) else [])]
        with torch.no_grad():
            stacked = torch.stack([x if x.device == device else x.to(device) for x in tensors])
        return cls(*[*stacked.tolist(), kappa][:5])

    def amplification(self) -> Any:
        """Returns the factor by which the gradients can magnify rounding errors, or NaN if an
        operand has one.

        A score is a difference of terms as large as a product of two time coordinates. In the
        gradient with respect to a weight, the terms are products of three.
        """
        of_q, of_k, of_v = [(x * x * self.kappa + 1) ** 0.5 for x in self[:3]]
        gain = abs(self.gain) / self.kappa
        scores, weights = gain * of_q * of_k, of_v * of_v * (1 + gain * of_v)
        return (scores + weights + abs(scores - weights)) / 2  # their maximum

    def suit_float16(self, limit: float) -> Any:
        """Returns whether the amplification is within the limit, and the rows within the range."""
        suits = self.amplification() <= limit
        for length in self.query * abs(self.gain), self.key, self.value:
            suits = suits & (length >= _SHORTEST_FLOAT16_ROW) & (length <= LONGEST_FLOAT16_ROW)
        return suits
