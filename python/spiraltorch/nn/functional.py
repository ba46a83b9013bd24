"""The most frequent functions of `torch.nn.functional`. Each calls methods, a layer or a loss."""

from __future__ import annotations

import math

from .. import _core
from .._advice import advise_in as _advise_in
from .._pytorch_names import (
    arange,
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

    from .._core import IndexTensor, Tensor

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
    "one_hot",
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
    attn_mask: Any = None,
    dropout_p: float = 0.0,
    is_causal: bool = False,
    scale: float | None = None,
) -> Tensor:
    """Returns softmax(`query` · `key`ᵀ · `scale`) · `value`, for operands of the shape (..., T, D).

    `attn_mask` is a Mask or a boolean array of the pairs that attend. With `is_causal`, token i
    attends to the keys up to i. A query without keys gives zeros. `dropout_p` is the dropout of the
    weights, and `scale` is 1/√D by default. It stores all scores, which `st.attention` avoids.
    """
    factor = query.shape[-1] ** -0.5 if scale is None else scale
    scores = (query * factor) @ key.transpose(-2, -1)
    if is_causal:
        is_later = ones(scores.shape[-2:], device=scores.device).tril() == 0
        scores = scores.masked_fill(is_later, -math.inf)
    if attn_mask is None:
        return dropout(scores.softmax(-1), dropout_p) @ value

    # A tensor of ones and zeros could mean truth values or numbers to add, so it is refused.
    if getattr(getattr(attn_mask, "dtype", None), "kind", None) == "b":
        attn_mask = _core.Tensor(attn_mask) > 0
    if not isinstance(attn_mask, _core.Mask):
        raise _core.DTypeError(
            "[scaled_dot_product_attention] attn_mask: got numbers, expected a mask such as "
            "`allowed != 0`. To add numbers to the scores, write `(q @ k.transpose(-2, -1) * scale "
            "+ bias).softmax(-1) @ v`"
        )
    scores = scores.masked_fill(~attn_mask, -math.inf)
    is_alone = scores.detach().amax(-1, keepdim=True) == -math.inf
    weights = scores.masked_fill(is_alone, 0.0).softmax(-1).masked_fill(is_alone, 0.0)
    return dropout(weights, dropout_p) @ value


def one_hot(tensor: IndexTensor, num_classes: int = -1) -> Tensor:
    """Appends an axis of `num_classes` to the ids in `tensor`, with a float one at each id.

    By default, there is one class more than the largest id.
    """
    ids = tensor.float()
    lowest, highest = (int(ids.min().item()), int(ids.max().item())) if ids.numel() else (0, -1)
    count = highest + 1 if num_classes == -1 else num_classes
    if lowest < 0 or highest >= count:
        raise _core.OutOfRange(
            f"[one_hot] tensor: got ids from {lowest} to {highest}, expected 0 to {count - 1}"
        )
    is_class: _core.Mask = ids[..., None] == arange(count, device=ids.device).float()
    return is_class.float().to(ids.device)


_advise_in(globals())
