"""The most frequent functions of `torch.nn.functional`. Each calls methods, a layer or a loss."""

from __future__ import annotations

import math

from .. import _core
from .._advice import advise_in as _advise_in
from .._pytorch_names import (
    cross_entropy,
    leaky_relu,
    log_softmax,
    mse_loss,
    ones,
    pad,
    relu,
    sigmoid,
    softmax,
    tanh,
)

TYPE_CHECKING = False  # importing typing is slow
if TYPE_CHECKING:
    from typing import Any

    from .._core import Mask, Tensor

__all__ = [
    "avg_pool2d",
    "binary_cross_entropy_with_logits",
    "cross_entropy",
    "dropout",
    "gelu",
    "interpolate",
    "leaky_relu",
    "log_softmax",
    "max_pool2d",
    "mse_loss",
    "normalize",
    "pad",
    "relu",
    "scaled_dot_product_attention",
    "sigmoid",
    "silu",
    "softmax",
    "tanh",
]


def gelu(input: Tensor, approximate: str = "none") -> Tensor:
    """Returns `nn.GELU(approximate)(input)`."""
    return _core.Gelu(approximate=approximate)(input)


def silu(input: Tensor) -> Tensor:
    """Returns `nn.SiLU()(input)`."""
    return _core.SiLU()(input)


def dropout(input: Tensor, p: float = 0.5, training: bool = True) -> Tensor:
    """Returns `nn.Dropout(p)(input)` if `training`, and otherwise `input`."""
    return _core.Dropout(p)(input) if training and p != 0 else input


def normalize(input: Tensor, p: float = 2, dim: int = 1, eps: float = 1e-12) -> Tensor:
    """Divides `input` by its `p`-norms along the axis `dim`, or by `eps` if that is larger."""
    return input / input.norm(p, dim=dim, keepdim=True).clamp(min=eps)


def interpolate(input: Tensor, *args: Any, **options: Any) -> Tensor:
    """Returns `nn.Upsample(*args, **options)(input)`."""
    return _core.Upsample(*args, **options)(input)


def max_pool2d(input: Tensor, *args: Any, **options: Any) -> Tensor:
    """Returns `nn.MaxPool2d(*args, **options)(input)`."""
    return _core.MaxPool2d(*args, **options)(input)


def avg_pool2d(input: Tensor, *args: Any, **options: Any) -> Tensor:
    """Returns `nn.AvgPool2d(*args, **options)(input)`."""
    return _core.AvgPool2d(*args, **options)(input)


def binary_cross_entropy_with_logits(input: Tensor, target: Tensor, **options: Any) -> Tensor:
    """Returns `nn.BinaryCrossEntropy(**options)(input, target)`."""
    return _core.BinaryCrossEntropy(**options)(input, target)


def scaled_dot_product_attention(
    query: Tensor,
    key: Tensor,
    value: Tensor,
    attn_mask: Tensor | Mask | None = None,
    dropout_p: float = 0.0,
    is_causal: bool = False,
    scale: float | None = None,
) -> Tensor:
    """Returns softmax(`query` · `key`ᵀ · `scale`) · `value`, for operands of the shape (..., T, D).

    `attn_mask` is a mask of the pairs that attend, or a tensor that is added to the scores. With
    `is_causal`, token i attends to the keys up to i. `dropout_p` is the dropout of the weights, and
    `scale` is 1/√D by default. It stores all scores, which `st.attention` avoids.
    """
    factor = query.shape[-1] ** -0.5 if scale is None else scale
    scores = (query * factor) @ key.transpose(-2, -1)
    if is_causal:
        is_later = ones(scores.shape[-2:], device=scores.device).tril() == 0
        scores = scores.masked_fill(is_later, -math.inf)
    if isinstance(attn_mask, _core.Mask):
        scores = scores.masked_fill(~attn_mask, -math.inf)
    elif attn_mask is not None:
        scores = scores + attn_mask
    return dropout(scores.softmax(-1), dropout_p) @ value


_advise_in(globals())
