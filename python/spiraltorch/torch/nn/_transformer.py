"""A transformer's encoder layer on the hyperboloid."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import torch
from torch import Tensor

from ..._flags import check_flags
from .._fused.curvature import curvature_of
from .._fused.lift import Lifting, lift, lift_with
from .._fused.operation import private
from .._fused.products import Padded
from .._fused.route import Route, route_of
from .._internals import has_global_hooks, is_plain
from .._manifolds import Lorentz
from ._attention import LorentzMultiheadAttention
from ._layer import Layer, checked_activation
from ._linear import LorentzLinear, is_relu
from ._normalization import LorentzLayerNorm
from ._residual import BlockResidual, LorentzResidual

if TYPE_CHECKING:
    from collections.abc import Callable


# The initial weight of the feed-forward branch. With 1, deep post-norm stacks lose their input.
# This is about the value of DeepNorm (Wang et al. 2022) for 32 blocks. Attention's branch starts at
# 1, because the centroid already shrinks its result.
_POST_NORM_WEIGHT = 0.35

_KINDS = {"norm": LorentzLayerNorm, "linear": LorentzLinear, "residual": BlockResidual}
_PARTS = {stem + number: kind for stem, kind in _KINDS.items() for number in "12"}
_PARTS["self_attn"] = LorentzMultiheadAttention


class _Activation(torch.nn.Module):
    """A function, then dropout."""

    def __init__(self, function: Callable[[Tensor], Tensor], dropout: float) -> None:
        super().__init__()
        self.function = function
        self.dropout = torch.nn.Dropout(dropout)

    def __setstate__(self, state: dict[str, Any]) -> None:
        super().__setstate__(state)
        if "p" in state:  # pickled when this class was a `Dropout` itself
            self.dropout = torch.nn.Dropout(self.__dict__.pop("p")).train(self.training)

    def forward(self, space: Tensor) -> Tensor:
        result: Tensor = self.dropout(self.function(space))
        return result


class LorentzTransformerEncoderLayer(Layer):
    """Self-attention and a feed-forward network on the hyperboloid.

    Maps sequences of points (…, tokens, d_model + 1) to such sequences. Activation and
    dropout act on spatial coordinates. The block has no attributes `activation`, `dropout1` and
    `dropout2`, and assigning them has no effect.

    It learns more slowly than PyTorch's block after `to_hyperbolic_attention`. `norm_first=True`
    narrows that gap. With up to 12 post-norm blocks, so does a stronger attention branch:
    `torch.nn.init.constant_(block.residual1.weight, 3.0)`. With 32 blocks, that ruins the training.
    Pool tokens by the mean of their spatial coordinates, because their centroid is near the origin.

    The residual connections add spatial coordinates, and their weights are stored as
    `sum_weight`. A layer norm of that sum is the layer norm of the centroid (He et al. 2025),
    apart from `layer_norm_eps`. They are centroids after the block has loaded a state that
    was trained with centroids, whose key is `weight`.

    Parameters
    ----------
    d_model : int
        The number of spatial coordinates.
    nhead, dim_feedforward, dropout, activation, layer_norm_eps, norm_first, bias
        As in `torch.nn.TransformerEncoderLayer`.
    batch_first : bool, default=True
        Whether the tokens' axis follows the batch's. PyTorch's default is False.
    head_dim, compute_dtype
        As in `LorentzMultiheadAttention`, whose accuracy it has.
    residual_scale : float, default=1.0
        With another value, the connections are centroids of `LorentzResidual` with this
        scale.
    manifold : Lorentz, default=None
        None means curvature −1.
    device, dtype : default=None
        Those of the parameters.
    """

    def __init__(
        self,
        d_model: int,
        nhead: int,
        dim_feedforward: int = 2048,
        dropout: float = 0.1,
        activation: str | Callable[[Tensor], Tensor] = "relu",
        layer_norm_eps: float = 1e-5,
        batch_first: bool = True,
        norm_first: bool = False,
        bias: bool = True,
        *,
        head_dim: int | None = None,
        residual_scale: float = 1.0,
        manifold: Lorentz | None = None,
        compute_dtype: torch.dtype | None = None,
        device: Any = None,
        dtype: Any = None,
    ) -> None:
        super().__init__(manifold, Lorentz)
        check_flags(type(self), batch_first=batch_first, norm_first=norm_first, bias=bias)
        batch_first, bias = bool(batch_first), bool(bias)  # so that the parts do not warn again
        function = checked_activation(self._name, activation)
        shared: dict[str, Any] = {"manifold": self.manifold, "device": device, "dtype": dtype}
        attention: dict[str, Any] = {"head_dim": head_dim, "compute_dtype": compute_dtype}
        self.self_attn = LorentzMultiheadAttention(
            d_model, nhead, dropout, bias, batch_first=batch_first, **attention, **shared
        )
        hidden = _Activation(function, dropout)
        self.linear1 = LorentzLinear(d_model, dim_feedforward, bias, activation=hidden, **shared)
        self.linear2 = LorentzLinear(dim_feedforward, d_model, bias, **shared)
        self.norm1 = LorentzLayerNorm(d_model, layer_norm_eps, bias=bias, **shared)
        self.norm2 = LorentzLayerNorm(d_model, layer_norm_eps, bias=bias, **shared)
        self.residual1, self.residual2 = (
            BlockResidual(weight, **shared)
            if residual_scale == 1
            else LorentzResidual(scale=residual_scale, **shared)
            for weight in (1.0, 1.0 if norm_first else _POST_NORM_WEIGHT)
        )
        self.dropout = torch.nn.Dropout(dropout)
        self.norm_first = norm_first

    def forward(
        self,
        src: Tensor,
        src_mask: Tensor | None = None,
        src_key_padding_mask: Tensor | None = None,
        is_causal: bool = False,
    ) -> Tensor:
        """Maps the points `src`.

        `src_mask`, `src_key_padding_mask` and `is_causal` are as in
        `torch.nn.TransformerEncoderLayer`.
        """
        check_flags(LorentzTransformerEncoderLayer.forward, is_causal=is_causal)
        x, route = self._points_and_route("src", src, self.self_attn.embed_dim, 2)
        masks: dict[str, Any] = {"attn_mask": src_mask, "key_padding_mask": src_key_padding_mask}
        if self._has_plain_parts():
            compute = self._on_gpu if route.reads_on_gpu(x) else self._in_spatial_coordinates
            return compute(x, route, is_causal=is_causal, **masks)

        attended, _ = self.self_attn(
            self.norm1(x) if self.norm_first else x, is_causal=is_causal, **masks
        )
        if self.dropout.training and not getattr(self.self_attn, "batch_first", True):
            # Dropout masks follow memory order, so match the layout of the path without hooks.
            attended = attended.movedim(0, -2).contiguous().movedim(-2, 0)
        x = self.residual1(x, self._dropped(attended))
        x = x if self.norm_first else self.norm1(x)

        fed = self.linear2(self.linear1(self.norm2(x) if self.norm_first else x))
        x = self.residual2(x, self._dropped(fed))
        result: Tensor = x if self.norm_first else self.norm2(x)
        return result

    def _dropped(self, x: Tensor) -> Tensor:
        return lift(self.dropout(x[..., 1:]), route_of(x, curvature_of(self._manifold())))

    def _has_plain_parts(self) -> bool:
        """Whether the block may skip the calls of its parts: none is replaced or has a hook."""
        if has_global_hooks():
            return False
        parts: Any = self._modules
        for name, kind in _PARTS.items():
            part = parts[name]
            if not is_plain(part, kind) or part._modules["manifold"] is not parts["manifold"]:
                return False
        width = parts["self_attn"].embed_dim
        if parts["norm1"].num_features != width or parts["norm2"].num_features != width:
            return False
        return bool(parts["residual1"].mode == parts["residual2"].mode == "sum")

    def _in_spatial_coordinates(self, x: Tensor, route: Route, **masks: Any) -> Tensor:
        """Like `forward`, but skips the checks between parts and the unused time coordinates."""
        space = x[..., 1:]
        if self.norm_first:
            x = self.norm1._lifted(space, route, is_private=True)
        attended, _ = self.self_attn._space((x, x, x), route, **masks)
        space = self.residual1._sum(space, self.dropout(attended))

        if self.norm_first:
            x = self.norm2._lifted(space, route, is_private=True)
        else:
            space = self.norm1._space(space)
            x = lift(space, route, is_private=True)
        fed = self.linear2._space(self._hidden(x, route), route)
        space = self.residual2._sum(space, self.dropout(fed))
        return lift(space, route) if self.norm_first else self.norm2._lifted(space, route)

    def _on_gpu(self, x: Tensor, route: Route, **masks: Any) -> Tensor:
        """Like `_in_spatial_coordinates`, but with one kernel for each residual connection. Points
        that only a product in half precision reads are written as `Padded`."""
        attention, linear1, dropout = self.self_attn, self.linear1, self.dropout
        if self.norm_first:
            normed = self.norm1._lifted(x, route, True, attention._padded_type(route, x))
        else:  # the residual connection saves x, which the caller may change in place
            normed = x = private(x)
        attended, _ = attention._space((normed, normed, normed), route, **masks)
        x = self.residual1._added_on_gpu(x, dropout(attended), route)

        if self.norm_first:
            dtype = linear1._padded_type(route, x, x.shape[-1])
            normed = self.norm2._lifted(x, route, True, dtype)
        else:
            normed = x = self.norm1._lifted(x, route, True)
        fed = self.linear2._space(self._hidden(normed, route), route)
        x = self.residual2._added_on_gpu(x, dropout(fed), route)
        return x if self.norm_first else self.norm2._lifted(x, route)

    def _hidden(self, x: Tensor | Padded, route: Route) -> Tensor | Padded:
        """Returns `linear1(x)` as private points (see `lift`), which may be padded. Without
        dropout, the kernel also applies the ReLU."""
        layer, reader = self.linear1, self.linear2
        activation: Any = layer.activation
        if is_plain(activation, _Activation) and is_relu(activation.function):
            dropout = activation.dropout
            if is_plain(dropout, torch.nn.Dropout) and not (dropout.training and dropout.p > 0):
                return layer._lifted(x, route, True, reader)
        space = layer._space(x, route)
        dtype = reader._padded_type(route, space, space.shape[-1] + 1)
        if dtype is None:
            return lift(space, route, is_private=True)
        return lift_with(space, route, Lifting(True, padded_type=dtype))
