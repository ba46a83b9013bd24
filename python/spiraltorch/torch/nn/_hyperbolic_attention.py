"""Attention with hyperbolic heads, which takes and returns ordinary features."""

from __future__ import annotations

import math
import numbers
from typing import Any

import torch
from torch import Tensor
from torch.nn import functional, init

from ..._core import DTypeError, InvalidArgument
from ..._flags import check_flags
from .._fused.attention.heights import centroids, rows
from .._fused.attention.masks import additive, future, merged, per_head, softmax
from .._fused.attention.sdpa import fused_sums
from .._fused.precision import at_least_float32, cast
from .._loading import Loadable
from .._modes import specialized
from ._attention import for_each_head, leading_axes, unfitting_sequences
from ._layer import checked_features, checked_fraction, checked_size

_NAME = "HyperbolicMultiheadAttention"


def checked_curvature(name: str, value: Any) -> float:
    """Returns `value`, after checking that it is a negative and finite number."""
    if not isinstance(value, numbers.Real) or not -math.inf < float(value) < 0:
        raise InvalidArgument(f"[{name}] curvature: got {value!r}, expected a negative number")
    return float(value)


def hyperbolic_attention(
    query: Tensor,
    key: Tensor,
    value: Tensor,
    attn_mask: Tensor | None = None,
    dropout_p: float = 0.0,
    is_causal: bool = False,
    *,
    scale: float | None = None,
    enable_gqa: bool = False,
    curvature: float | Tensor = -1.0,
) -> Tensor:
    """`scaled_dot_product_attention` in hyperbolic space. It equals that as the curvature nears 0.

    A head's n features are the spatial coordinates of a point on the hyperboloid of curvature
    −κ = `curvature`/n. So at −1, standardised features lie at the radius 0.88 for every n. A score
    is `scale`·(q·k − h(q)·h(k)), where h(x) = √(1/κ + ‖x‖²) − 1/√κ is the height above the origin.
    The result has the spatial coordinates of the values' Lorentzian centroid (Law et al. 2019).

    It computes in the operands' type, or in autocast's. That type's rounding errors grow by about
    1 + κ‖x‖², which is 2 for standardised features at −1.

    Parameters
    ----------
    query, key, value : Tensor of shape (…, heads, tokens, n)
        Ordinary features. Leading axes are broadcast.
    attn_mask, dropout_p, is_causal, scale, enable_gqa
        As in `torch.nn.functional.scaled_dot_product_attention`. The weight that dropout removes
        goes to the origin, and a query that sees no key gives zeros.
    curvature : float or Tensor of shape (heads,), default=-1.0
        A negative number, or one for each head of the query. A tensor's values are not checked.
    """
    name = "hyperbolic_attention"
    check_flags(hyperbolic_attention, is_causal=is_causal, enable_gqa=enable_gqa)
    named = (("query", query), ("key", key), ("value", value))
    query, key, value = (checked_features(name, argument, x, 2) for argument, x in named)
    has_groups = enable_gqa and min(x.ndim for x in (query, key, value)) > 2
    leading = leading_axes(name, [query, key, value], has_groups)
    if query.shape[-1] != key.shape[-1]:
        raise unfitting_sequences(name, (query, key, value), "keys as wide as the queries")
    dropout = specialized(checked_fraction(name, "dropout_p", dropout_p))
    heads = leading[-1] if leading else 1
    if not isinstance(curvature, Tensor):
        curvature = checked_curvature(name, curvature)
    elif curvature.ndim > 1 or curvature.numel() not in (1, heads):
        found = f"[{name}] curvature: got shape {tuple(curvature.shape)}"
        raise InvalidArgument(f"{found}, expected one number, or one for each of the {heads} heads")
    else:
        curvature = curvature.to(query.device).expand(heads)
    if attn_mask is not None:
        mask = additive(name, "attn_mask", attn_mask, query, hides=False)
        attn_mask = per_head(name, mask, (*leading, query.shape[-2], key.shape[-2]))
        if is_causal:
            attn_mask = attn_mask + future(query.shape[-2], key.shape[-2], query)

    # Give all operands the axes (batch, tokens, heads, n).
    if has_groups:
        key, value = (for_each_head(x, heads) for x in (key, value))
    operands = (x.expand(*leading, -1, -1)[None, None].flatten(0, -4) for x in (query, key, value))
    q, k, v = rows(*(x.transpose(1, 2) for x in operands), curvature=curvature)
    if not q.dtype == k.dtype == v.dtype:
        found = f"{query.dtype}, {key.dtype} and {value.dtype}"
        raise DTypeError(f"[{name}] query, key and value: got {found}, expected one type")

    scale = int(query.shape[-1]) ** -0.5 if scale is None else scale
    means = fused_sums(q, k, v, attn_mask, dropout, bool(is_causal) and attn_mask is None, scale)
    result: Tensor = centroids(means, value.shape[-1], curvature).transpose(1, 2)
    return result.reshape(*leading, query.shape[-2], value.shape[-1])


def _prevent_fast_path(*_: Any) -> None:
    """In evaluation mode, `TransformerEncoderLayer` reads the weights of its attention and never
    calls it, unless that has a hook."""


class HyperbolicMultiheadAttention(torch.nn.MultiheadAttention, Loadable):
    """`torch.nn.MultiheadAttention` with `hyperbolic_attention`, and a curvature for each head.

    It takes and returns ordinary features, and has the call and the parameters of PyTorch's layer.
    Keep that layer's optimiser and learning rate. Its weights load with `strict=False`.

    Parameters
    ----------
    embed_dim, num_heads, dropout, bias, add_bias_kv, add_zero_attn, kdim, vdim, batch_first
        As in `torch.nn.MultiheadAttention`.
    device, dtype : default=None
        Those of the parameters.
    curvature : float, default=-1.0
        The initial curvature of each head. For trained weights, choose about −0.01.
    learnable : bool, default=True
        Whether the curvatures are trained. They stay negative, and weight decay pulls them towards
        their initial value, because the parameter is `log_curvature_ratio`.
    """

    initial_curvature: Tensor

    def __init__(
        self,
        embed_dim: int,
        num_heads: int,
        dropout: float = 0.0,
        bias: bool = True,
        add_bias_kv: bool = False,
        add_zero_attn: bool = False,
        kdim: int | None = None,
        vdim: int | None = None,
        batch_first: bool = False,
        device: Any = None,
        dtype: Any = None,
        *,
        curvature: float = -1.0,
        learnable: bool = True,
    ) -> None:
        flags = {"add_bias_kv": add_bias_kv, "add_zero_attn": add_zero_attn, "bias": bias}
        check_flags(type(self), batch_first=batch_first, learnable=learnable, **flags)
        checked_size(_NAME, "embed_dim", embed_dim)
        if embed_dim % checked_size(_NAME, "num_heads", num_heads):
            expected = f"a multiple of num_heads ({num_heads})"
            raise InvalidArgument(f"[{_NAME}] embed_dim: got {embed_dim}, expected {expected}")
        dropout = checked_fraction(_NAME, "dropout", dropout)
        options = bias, add_bias_kv, add_zero_attn, kdim, vdim, batch_first, device, dtype
        super().__init__(embed_dim, num_heads, dropout, *options)
        self._curve(checked_curvature(_NAME, curvature), learnable)

    def _curve(self, curvature: float, learnable: bool) -> None:
        """Adds all that PyTorch's layer lacks."""
        like = next(self.out_proj.parameters())
        zeros = torch.zeros(self.num_heads, device=like.device, dtype=like.dtype)
        self._start, self._was_meta = curvature, like.is_meta
        self.register_buffer("initial_curvature", zeros + curvature)
        if learnable:
            self.log_curvature_ratio = torch.nn.Parameter(zeros)
        else:
            self.register_buffer("log_curvature_ratio", zeros)
        self.register_forward_pre_hook(_prevent_fast_path)
        if torch.__version__ < "2.5":  # its fast path ignores hooks, but reads this flag
            self._qkv_same_embed_dim = False

    def reset_parameters(self) -> None:
        """Resets the input projections as PyTorch's layer does, and the curvatures."""
        for name, parameter in self.named_parameters(recurse=False):
            if name.endswith("proj_weight"):
                init.xavier_uniform_(parameter)
            elif name in ("bias_k", "bias_v"):
                init.xavier_normal_(parameter)
            else:
                init.zeros_(parameter)
        init.zeros_(self.log_curvature_ratio)
        init.constant_(self.initial_curvature, self._start)

    @property
    def curvature(self) -> Tensor:
        """The curvature of each head, in the units of `hyperbolic_attention`."""
        return self.initial_curvature * at_least_float32(self.log_curvature_ratio).exp()

    def forward(
        self,
        query: Tensor,
        key: Tensor,
        value: Tensor,
        key_padding_mask: Tensor | None = None,
        need_weights: bool = True,
        attn_mask: Tensor | None = None,
        average_attn_weights: bool = True,
        is_causal: bool = False,
    ) -> tuple[Tensor, Tensor | None]:
        """Returns the features and, with `need_weights`, the attention weights, or else None.

        `query`, `key`, `value`, `key_padding_mask`, `attn_mask` and `average_attn_weights` are as
        in `torch.nn.MultiheadAttention`. `is_causal` declares that `attn_mask` is the causal mask,
        which may then be left out.
        """
        flags = {"need_weights": need_weights, "average_attn_weights": average_attn_weights}
        check_flags(HyperbolicMultiheadAttention.forward, is_causal=is_causal, **flags)
        is_self_attention = query is key is value
        is_nested = is_self_attention and isinstance(query, Tensor) and query.is_nested
        if is_nested and self.batch_first and key_padding_mask is None and attn_mask is None:
            return self._of_nested(query, is_causal=is_causal, **flags)
        query, key, value = self._sequences(query, key, value)
        q, k, v = self._heads(query, key, value, is_self_attention)

        # The fused kernels are fastest without a mask. Every query sees the keys that were added.
        added = (self.bias_k is not None) + bool(self.add_zero_attn)
        if is_causal and key_padding_mask is None and not (need_weights or added):
            attn_mask = None
        elif is_causal and attn_mask is None:
            attn_mask = future(query.shape[-2], key.shape[-2], q)
        mask = merged(_NAME, self.num_heads, query, key, key_padding_mask, attn_mask)
        if mask is not None and added:
            mask = functional.pad(mask.expand(-1, -1, -1, key.shape[-2]), (0, added))

        # Attend in each head.
        curvature, scale, weights = self.curvature, self.head_dim**-0.5, None
        dropout = specialized(self.dropout) if self.training else 0.0
        q, k, v = rows(q, k, v, curvature)
        if need_weights:
            scores = (q * scale).transpose(1, 2) @ k.permute(0, 2, 3, 1)
            weights = softmax(scores if mask is None else scores + cast(mask, scores.dtype))
            weights = functional.dropout(weights, dropout)
            means = (weights @ v.transpose(1, 2)).transpose(1, 2)
            weights = weights.mean(1) if average_attn_weights else weights
        else:
            means = fused_sums(q, k, v, mask, dropout, bool(is_causal) and mask is None, scale)
        heads = centroids(means, self.head_dim, curvature).flatten(2)

        # Return to the caller's axes.
        if query.ndim == 2:
            heads, weights = heads[0], None if weights is None else weights[0]
        elif not self.batch_first:
            heads = heads.transpose(0, 1)
        return functional.linear(heads, self.out_proj.weight, self.out_proj.bias), weights

    def _sequences(self, *inputs: Any) -> list[Tensor]:
        """Returns the checked inputs, with the batch's axis first."""
        named = zip(("query", "key", "value"), inputs, strict=True)
        found = [checked_features(_NAME, argument, x, 2) for argument, x in named]
        query, key, value = found if self.batch_first else (x.movedim(0, -2) for x in found)
        widths = self.embed_dim, self.kdim, self.vdim
        has_one_batch = query.shape[:-2] == key.shape[:-2] and key.shape[:-1] == value.shape[:-1]
        if query.ndim > 3 or not has_one_batch or tuple(x.shape[-1] for x in found) != widths:
            raise unfitting_sequences(_NAME, found, f"at most one batch axis and widths {widths}")
        return [query, key, value]

    def _heads(self, query: Tensor, key: Tensor, value: Tensor, is_one: bool) -> list[Tensor]:
        """Returns the projections (batch, tokens, heads, head_dim), and any added keys."""
        weight, bias = self.in_proj_weight, self.in_proj_bias
        if is_one:
            found = functional.linear(query, weight, bias).chunk(3, -1)
        else:
            apart = self.q_proj_weight, self.k_proj_weight, self.v_proj_weight
            weights = apart if weight is None else weight.chunk(3)
            biases = (None,) * 3 if bias is None else bias.chunk(3)
            parts = zip((query, key, value), weights, biases, strict=True)
            found = tuple(functional.linear(*part) for part in parts)
        q, k, v = found if query.ndim == 3 else (x[None] for x in found)
        if self.bias_k is not None and self.bias_v is not None:
            k = torch.cat([k, cast(self.bias_k, k.dtype).expand(k.shape[0], 1, -1)], 1)
            v = torch.cat([v, cast(self.bias_v, v.dtype).expand(v.shape[0], 1, -1)], 1)
        if self.add_zero_attn:
            k, v = (functional.pad(x, (0, 0, 0, 1)) for x in (k, v))
        return [x.unflatten(-1, (self.num_heads, self.head_dim)) for x in (q, k, v)]

    def _of_nested(self, x: Tensor, **options: bool) -> tuple[Tensor, Tensor | None]:
        """Self-attention of the nested tensors that `TransformerEncoder` makes of padded ones."""
        lengths, padded = [len(row) for row in x.unbind()], torch.nested.to_padded_tensor(x, 0.0)
        padding = torch.arange(padded.shape[1]) >= torch.tensor(lengths)[:, None]
        result, weights = self.forward(padded, padded, padded, padding.to(x.device), **options)
        parts = [row[:length] for row, length in zip(result, lengths, strict=True)]
        return torch.nested.as_nested_tensor(parts, layout=x.layout), weights
