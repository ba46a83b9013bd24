"""Attention on the hyperboloid (Chen et al. 2022).

The weights are a softmax of −‖q − k‖²/temperature in the Minkowski norm, which is 2⟨q, k⟩ up to a
constant. The result is the values' centroid (Law et al. 2019). So PyTorch's fused attention does
the work, on queries whose time is negated, and its sums are scaled back onto the hyperboloid.
"""

from __future__ import annotations

import math
from typing import Any

import torch
from torch import Tensor

from ..._core import InvalidArgument
from ..._flags import check_flags
from ..._warnings import UsageWarning, warn
from .._fused.attention import cache
from .._fused.attention.choice import attend
from .._fused.attention.masks import additive, future, merged, per_head
from .._fused.attention.options import Options, limits_of_projections
from .._fused.attention.sdpa import weights_of
from .._fused.curvature import curvature_of
from .._fused.lift import lift
from .._fused.linear import for_weight
from .._fused.precision import at_least_float32, cast, checked_compute_dtype
from .._fused.products import Linear, Padded, half_type, padded_type_of, project
from .._fused.route import Route, route_of
from .._internals import has_global_hooks, is_plain
from .._manifolds import Lorentz
from .._modes import is_eager, specialized
from ._layer import (
    Layer,
    checked_fraction,
    checked_manifold,
    checked_points,
    checked_positive,
    checked_size,
    checked_tensor,
)
from ._linear import Projection

_INPUT_PROJECTIONS = "q_proj", "k_proj", "v_proj"


def unfitting_sequences(name: str, sequences: Any, expected: str) -> InvalidArgument:
    shapes = ", ".join(str(tuple(x.shape)) for x in sequences)
    found = f"[{name}] query, key and value: got shapes {shapes}"
    return InvalidArgument(f"{found}, expected as many keys as values, and {expected}")


def leading_axes(name: str, sequences: list[Tensor], has_groups: bool) -> tuple[int, ...]:
    """Returns the broadcast leading axes of query, key and value. With `has_groups`, a group of
    query heads shares a key head."""
    query, key, value = (x[..., :0, :0] for x in sequences)
    if has_groups:
        key, value = (for_each_head(x, query.shape[-3]) for x in (key, value))
    try:
        corners = torch.broadcast_tensors(query, key, value)
    except RuntimeError:
        corners = ()
    if corners and sequences[1].shape[-2] == sequences[2].shape[-2]:
        return tuple(corners[0].shape[:-2])
    expected = "batch axes that can be broadcast, or enable_gqa=True"
    raise unfitting_sequences(name, sequences, expected)


def for_each_head(x: Tensor, heads: int) -> Tensor:
    return x.repeat_interleave(heads // x.shape[-3], -3) if 1 < x.shape[-3] < heads else x


def _gain(name: str, temperature: Any, scale: float | None, query: Tensor) -> Tensor:
    """Returns 2/temperature, from `temperature` or `scale`."""
    if scale is not None and temperature is not None:
        raise InvalidArgument(f"[{name}] got scale and temperature, expected only one of them")
    if temperature is None:
        scale = int(query.shape[-1] - 1) ** -0.5 if scale is None else scale
        return query.new_full((), checked_positive(name, "scale", scale))
    if not isinstance(temperature, Tensor):
        return query.new_full((), 2 / checked_positive(name, "temperature", temperature))
    if temperature.numel() != 1:
        raise InvalidArgument(
            f"[{name}] temperature: got shape {tuple(temperature.shape)}, expected one number"
        )
    return 2 / temperature.reshape(())


def lorentz_attention(
    query: Tensor,
    key: Tensor,
    value: Tensor,
    attn_mask: Tensor | None = None,
    dropout_p: float = 0.0,
    is_causal: bool = False,
    *,
    scale: float | None = None,
    enable_gqa: bool = False,
    temperature: float | Tensor | None = None,
    manifold: Lorentz | None = None,
    compute_dtype: torch.dtype | None = None,
) -> Tensor:
    """Attention between points, without projections.

    It is accurate up to radius 9, also under autocast, and warns beyond 11.

    Parameters
    ----------
    query, key, value : Tensor of shape (…, tokens, n + 1)
        Points. Leading axes are broadcast, so heads can share keys.
    attn_mask : Tensor, default=None
        A boolean mask is True where a query may attend, and may be a `causal_lower_right`. A
        float mask is added to the scores.
    dropout_p, is_causal, scale, enable_gqa
        As in `torch.nn.functional.scaled_dot_product_attention`.
    temperature : float or Tensor, default=None
        2/`scale`, by default 2√n.
    manifold : Lorentz, default=None
        None means curvature −1.
    compute_dtype : torch.dtype, default=None
        As in `LorentzMultiheadAttention`.

    Returns
    -------
    Tensor
        A point for each query.
    """
    name = "lorentz_attention"
    check_flags(lorentz_attention, is_causal=is_causal, enable_gqa=enable_gqa)
    space = checked_manifold(name, manifold, Lorentz)
    named = (("query", query), ("key", key), ("value", value))
    query, key, value = (checked_tensor(name, argument, x, 2) for argument, x in named)
    route = route_of(query, curvature_of(space))
    is_step = is_eager() and query.shape[-2] <= cache.MOST_QUERIES < key.shape[-2]

    # The check's kernel would copy a cache that is a part of a larger buffer.
    is_sliced = is_step and not (key.is_contiguous() and value.is_contiguous())
    checks = route._replace(has_kernels=False, gpu=None) if is_sliced else route
    query = checked_points(name, "query", query, space, route)
    key = checked_points(name, "key", key, space, checks)
    value = checked_points(name, "value", value, space, checks)
    has_groups = enable_gqa and min(x.ndim for x in (query, key, value)) > 2
    leading = leading_axes(name, [query, key, value], has_groups)
    query = query.expand(*leading, -1, -1)
    if query.shape[-1] != key.shape[-1]:
        raise InvalidArgument(
            f"[{name}] key: got {key.shape[-1]} coordinates, expected the query's {query.shape[-1]}"
        )

    if attn_mask is not None:
        mask = additive(name, "attn_mask", attn_mask, query, hides=False)
        attn_mask = per_head(name, mask, (*query.shape[:-1], key.shape[-2]))
        if is_causal:
            attn_mask = attn_mask + future(query.shape[-2], key.shape[-2], query)
    options = Options(
        gain=_gain(name, temperature, scale, query),
        route=route,
        mask=attn_mask,
        dropout=specialized(checked_fraction(name, "dropout_p", dropout_p)),
        is_causal=is_causal and attn_mask is None,
        compute_dtype=checked_compute_dtype(name, compute_dtype, torch.float16),
    )

    # A step of generation reads the cached keys and values in place.
    if is_step and cache.suits(query, key, value, options):
        points = cache.attend(query, key, value, options)
        if points is not None:
            return points

    if has_groups:
        key, value = (for_each_head(x, leading[-1]) for x in (key, value))
    key, value = (x.expand(*leading, -1, -1) for x in (key, value))
    q, k, v = (x[None, None, ..., 1:].flatten(0, -4).transpose(1, 2) for x in (query, key, value))
    if torch.is_grad_enabled() and route.reads(q, k, v):  # the caller may change its tensors
        q, k, v = (x.clone(memory_format=torch.contiguous_format) for x in (q, k, v))
    heads: Tensor = attend(q, k, v, options)
    result = heads.reshape(*q.shape[:3], value.shape[-1])
    return result.transpose(1, 2).reshape(*query.shape[:-1], value.shape[-1])


class LorentzMultiheadAttention(Layer):
    """Multi-head attention on the hyperboloid (Chen et al. 2022).

    Maps sequences of points (…, tokens, embed_dim + 1) to such sequences. `q_proj`, `k_proj`
    and `v_proj` give the heads' spatial coordinates, and `out_proj` reads all coordinates of
    their results. `temperature` is trained. A query without any key gives the origin in each
    head.

    Under autocast the projections have half precision; in bfloat16 gradients then have an
    error of 1% at radius 2 and of 10% at radius 4. On a GPU, attention itself then uses
    float16 where that adds little to this error, up to about radius 3 of the heads' points,
    or 4 for heads of at least 64 coordinates under bfloat16.

    Parameters
    ----------
    embed_dim : int
        The number of spatial coordinates.
    num_heads : int
        The number of heads, each with a hyperboloid of its own.
    dropout, bias, kdim, vdim
        As in `torch.nn.MultiheadAttention`.
    head_dim : int, default=None
        The dimension of a head; None means embed_dim / num_heads.
    batch_first : bool, default=True
        Whether the tokens' axis follows the batch's. PyTorch's default is False.
    manifold : Lorentz, default=None
        None means curvature −1.
    compute_dtype : torch.dtype, default=None
        None attends in float64 where float32 would lose digits, from about radius 3.5 of the
        heads' points. That is accurate up to radius 7, and warns from about 7.5.
        A given type is used without a look at the points, so the call never waits for a GPU.
        `torch.float32` is accurate up to radius 3.5. `torch.float16` is the fastest on a GPU,
        and is about as accurate as bfloat16 autocast up to radius 3 or 4.
    device, dtype : default=None
        Those of the parameters.
    """

    def __init__(
        self,
        embed_dim: int,
        num_heads: int,
        dropout: float = 0.0,
        bias: bool = True,
        *,
        kdim: int | None = None,
        vdim: int | None = None,
        head_dim: int | None = None,
        batch_first: bool = True,
        manifold: Lorentz | None = None,
        compute_dtype: torch.dtype | None = None,
        device: Any = None,
        dtype: Any = None,
    ) -> None:
        super().__init__(manifold, Lorentz)
        check_flags(type(self), bias=bias, batch_first=batch_first)
        name = self._name
        self.embed_dim = checked_size(name, "embed_dim", embed_dim)
        self.num_heads = checked_size(name, "num_heads", num_heads)
        self.kdim = embed_dim if kdim is None else checked_size(name, "kdim", kdim)
        self.vdim = embed_dim if vdim is None else checked_size(name, "vdim", vdim)
        if head_dim is None and embed_dim % num_heads:
            raise InvalidArgument(
                f"[{name}] embed_dim: got {embed_dim}, expected a multiple of num_heads "
                f"({num_heads}), or pass head_dim"
            )
        head_dim = embed_dim // num_heads if head_dim is None else head_dim
        self.head_dim = checked_size(name, "head_dim", head_dim)
        self.dropout = checked_fraction(name, "dropout", dropout)
        self.batch_first = batch_first
        self.compute_dtype = checked_compute_dtype(name, compute_dtype, torch.float16)

        inner, placement = num_heads * head_dim, {"device": device, "dtype": dtype}
        self.q_proj = Projection(1, embed_dim, inner, bias, **placement)
        self.k_proj = Projection(1, self.kdim, inner, bias, **placement)
        self.v_proj = Projection(1, self.vdim, inner, bias, **placement)
        self.out_proj = Projection(num_heads, head_dim, embed_dim, bias, **placement)
        self.temperature = torch.nn.Parameter(torch.empty((), **placement))
        self.reset_parameters()

    def reset_parameters(self) -> None:
        """Resets the temperature so that, near the origin, the scores equal those of Euclidean
        attention."""
        torch.nn.init.constant_(self.temperature, 2 * self.head_dim**0.5)

    def forward(
        self,
        query: Tensor,
        key: Tensor | None = None,
        value: Tensor | None = None,
        key_padding_mask: Tensor | None = None,
        need_weights: bool = False,
        attn_mask: Tensor | None = None,
        average_attn_weights: bool = True,
        is_causal: bool = False,
    ) -> tuple[Tensor, Tensor | None]:
        """Returns the points and, with `need_weights`, the weights before dropout, or else None.

        `key` is by default the `query`, and `value` the key. `key_padding_mask`, `attn_mask` and
        `average_attn_weights` are as in `torch.nn.MultiheadAttention`: boolean masks are True
        where a key is hidden. `is_causal` also hides the keys after key i from query i, so with
        cached keys pass only `attn_mask`.
        """
        check_flags(
            LorentzMultiheadAttention.forward,
            need_weights=need_weights,
            average_attn_weights=average_attn_weights,
            is_causal=is_causal,
        )
        sequences, route = self._sequences(query, key, value)
        space, weights = self._space(
            sequences, route, key_padding_mask, attn_mask, is_causal, need_weights=need_weights
        )
        if weights is not None and average_attn_weights:
            weights = weights.mean(-3)
        return lift(space, route), weights

    def _space(
        self,
        sequences: tuple[Any, ...],
        route: Route,
        key_padding_mask: Tensor | None,
        attn_mask: Tensor | None,
        is_causal: bool,
        *,
        need_weights: bool = False,
    ) -> tuple[Tensor, Tensor | None]:
        """The spatial coordinates of the result and each head's weights, for checked points or
        for self-attention of `Padded` points of the type `_padded_type`."""
        is_padded = isinstance(sequences[0], Padded)
        sequences = (sequences[0].rows,) * 3 if is_padded else sequences
        query, key, value = sequences if self.batch_first else (x.movedim(0, -2) for x in sequences)
        if query.shape[:-2] != key.shape[:-2] or key.shape[:-1] != value.shape[:-1]:
            raise unfitting_sequences(self._name, sequences, "equal batch axes")
        mask = merged(self._name, self.num_heads, query, key, key_padding_mask, attn_mask)
        if is_causal and (route.has_kernels or is_eager()) and query.shape[-2] < key.shape[-2]:
            warn(
                f"[{self._name}] is_causal=True with {query.shape[-2]} queries and "
                f"{key.shape[-2]} keys hides every key after the first {query.shape[-2]}, whatever "
                "attn_mask allows: with cached keys, pass only attn_mask",
                UsageWarning,
            )
        if is_causal and mask is not None:
            mask = mask + future(query.shape[-2], key.shape[-2], query)

        # Project the points, attend in each head, and project the heads' points.
        has_half_products = route.gpu is not None and half_type(route.autocast, self.temperature)
        is_half = is_padded or bool(has_half_products and route.reads(query, key, value))
        if is_padded:
            q, k, v = self._projected((Padded(query),), route)
        elif is_half:
            is_shared = sequences[0] is sequences[1] is sequences[2]
            q, k, v = self._projected((query,) if is_shared else (query, key, value), route)
        else:
            q, k = self._heads(self.q_proj, query), self._heads(self.k_proj, key)
            v = self._heads(self.v_proj, value)
        dropout = specialized(self.dropout) if self.training else 0.0
        options = Options(
            gain=2 / cast(self.temperature, torch.float32 if is_padded else query.dtype),
            route=route,
            mask=mask,
            dropout=dropout,
            is_causal=is_causal and mask is None,
            compute_dtype=self.compute_dtype,
            limits=limits_of_projections(q, route.autocast, dropout),
        )
        if is_half:
            space = self._attended_on_gpu(q, k, v, options)
        else:
            space = self.out_proj(for_weight(attend(q, k, v, options), self.out_proj.weight))

        space = space if query.ndim == 3 else space.reshape(*query.shape[:-1], self.embed_dim)
        space = space if self.batch_first else space.movedim(-2, 0)
        if not need_weights:
            return space, None
        weights = weights_of(at_least_float32(q), at_least_float32(k), options)
        return space, weights.reshape(*query.shape[:-2], *weights.shape[1:])

    def _plain_projections(self, *names: str) -> list[Linear]:
        """Returns the parameters of these projections if their calls may be skipped, or else an
        empty list."""
        found = []
        for name in names:
            layer: Any = self._modules[name]
            if not is_plain(layer, Projection):
                return []
            found.append((layer.weight, layer.bias))
        return [] if has_global_hooks() else found

    def _padded_type(self, route: Route, x: Tensor) -> torch.dtype | None:
        """The type in which self-attention takes the points x as `Padded`, if any."""
        layers = self._plain_projections(*_INPUT_PROJECTIONS)
        return padded_type_of(route, x, x.shape[-1], *layers) if layers else None

    def _projected(self, inputs: tuple[Tensor | Padded, ...], route: Route) -> list[Tensor]:
        """Returns the projections (batch, tokens, heads, head_dim) on a GPU, of three inputs or of
        one that serves as all three."""
        layers, heads = self._plain_projections(*_INPUT_PROJECTIONS), self.num_heads
        is_one_product = len(inputs) == 1 and len({len(weight) for weight, _ in layers}) == 1
        packed = project(route, inputs[0], *layers) if is_one_product else None
        if packed is not None:
            return list(self._by_heads(packed, 3 * heads).split_with_sizes([heads] * 3, 2))
        pairs = zip(_INPUT_PROJECTIONS, inputs * (3 // len(inputs)), strict=True)
        return [self._by_heads(self._projection(name, x, route), heads) for name, x in pairs]

    def _by_heads(self, space: Tensor, heads: int) -> Tensor:
        return space.reshape(math.prod(space.shape[:-2]), space.shape[-2], heads, self.head_dim)

    def _projection(self, name: str, x: Tensor | Padded, route: Route, points: int = 1) -> Tensor:
        """Applies a projection on a GPU, to rows of `points` points, which may be padded."""
        layers = self._plain_projections(name)
        space = project(route, x, *layers, points=points) if layers else None
        if space is None:
            layer = getattr(self, name)
            space = layer(for_weight(x, layer.weight))
        return space

    def _attended_on_gpu(self, q: Tensor, k: Tensor, v: Tensor, options: Options) -> Tensor:
        """Returns the result's spatial coordinates (batch, queries, embed_dim)."""
        route, count, readers = options.route, self.num_heads, self._plain_projections("out_proj")
        dtype = padded_type_of(route, q, count * (self.head_dim + 1), *readers) if readers else None
        heads = attend(q, k, v, options, dtype)
        if not isinstance(heads, Padded) and options.compute_dtype is None:
            route = route.for_new_kernels()  # in float16, no kernel pads these points
        return self._projection("out_proj", heads, route, count)

    def _sequences(self, query: Any, key: Any, value: Any) -> tuple[tuple[Tensor, ...], Route]:
        """Returns the checked inputs and the route."""
        key = query if key is None else key
        value = key if value is None else value
        q, route = self._points_and_route("query", query, self.embed_dim, 2)
        is_known = key is query and self.kdim == self.embed_dim
        k = q if is_known else self._points("key", key, route, self.kdim, 2)
        is_known = value is key and self.vdim == self.kdim
        v = k if is_known else self._points("value", value, route, self.vdim, 2)
        return (q, k, v), route

    def _heads(self, projection: torch.nn.Linear, x: Tensor) -> Tensor:
        """Spatial coordinates (batch, tokens, heads, head_dim)."""
        space = cast(projection(for_weight(x, projection.weight)), x.dtype)
        return self._by_heads(space, self.num_heads)

    def extra_repr(self) -> str:
        return f"{self.embed_dim}, {self.num_heads}, dropout={self.dropout:g}"
