"""Attention whose heads are hyperboloids, and whose flat limit is PyTorch's attention.

A head's n features are the spatial coordinates of a point at the curvature −κ = c/n. The point's
*height* is its time minus the origin's. With the heights as one more column, ordinary attention
computes the scores, and the weighted means from which the values' centroid follows.

All tensors are (batch, tokens, heads, columns). The curvature c is a number, or has one per head.
"""

from __future__ import annotations

from typing import Any, NamedTuple, TypeAlias

import torch
from torch import Tensor
from torch.nn import functional

from ..._launch.gpu import grid_of, launch
from ..._modes import autocast_type, specialized
from ..curvature import UNIT_CURVATURE, Curvature
from ..operation import Fused, Wanted, apply, empty_like
from ..precision import at_least_float32, cast
from ..route import route_of

HeadCurvature: TypeAlias = float | Tensor

_ALIGNMENT = 8  # a GPU's fused attention needs a multiple of so many columns


class _Settings(NamedTuple):
    width: int  # the number of the values' features
    curvature: float  # it serves unless the operands have a tensor of curvatures


def _root(curvatures: Tensor | None, settings: _Settings, x: Tensor) -> Any:
    """Returns √κ for features x in float32 or float64."""
    if curvatures is None:
        return (-settings.curvature / int(x.shape[-1])) ** 0.5
    return (cast(curvatures, x.dtype)[:, None] / -int(x.shape[-1])).sqrt()


def _height(x: Tensor, curvatures: Tensor | None, settings: _Settings) -> Tensor:
    """Returns √(1/κ + ‖x‖²) − 1/√κ, without its cancellation."""
    x = at_least_float32(x)
    root = _root(curvatures, settings, x)
    scaled = root * (x * x).sum(-1, keepdim=True)
    height: Tensor = scaled / (1 + (1 + root * scaled).sqrt())
    return height


def _with_column(x: Tensor, column: Tensor) -> Tensor:
    zeros = -(int(x.shape[-1]) + 1) % _ALIGNMENT
    return torch.cat([x, functional.pad(cast(column, x.dtype), (0, zeros))], -1)


def _rows_formula(
    _: Curvature, q: Tensor, k: Tensor, v: Tensor, curvatures: Any, settings: _Settings
) -> tuple[Tensor, Tensor, Tensor]:
    """The keys' heights are relative to the first one's, which the softmax ignores. What they have
    in common then neither magnifies rounding errors, nor makes all scores very negative."""
    of_q, of_k, of_v = (_height(x, curvatures, settings) for x in (q, k, v))
    of_k = of_k - of_k[:, :1].detach()
    return _with_column(q, -of_q), _with_column(k, of_k), _with_column(v, of_v)


def _centroids_formula(_: Curvature, means: Tensor, curvatures: Any, settings: _Settings) -> Tensor:
    """The mean of points lies inside the hyperboloid, so only dropout and rounding reach the bound
    of 1. The weight that dropout removes goes to the origin."""
    space, height = at_least_float32(means).split([settings.width, 1, _padding(settings)], -1)[:2]
    root = _root(curvatures, settings, space)
    time = 1 + root * height
    square = time * time - root * root * (space * space).sum(-1, keepdim=True)
    return cast(space * square.clamp_min(1).rsqrt(), means.dtype)


def _padding(settings: _Settings) -> int:
    return -(settings.width + 1) % _ALIGNMENT


# A GPU's kernels. Their backward passes write each row's share of the curvatures' gradient.


def _launch(name: str, x: Tensor, curvatures: Any, settings: _Settings, **arguments: Any) -> None:
    grid = grid_of(x.shape[:-1].numel(), settings.width, True, items=8)
    given = {"heads": x.shape[2], "curvatures": curvatures, "curvature": settings.curvature}
    launch(f"attention.{name}", x, grid, **given, **arguments)


def _launch_on_operands(name: str, operands: Any, **arguments: Any) -> None:
    """A row of each operand is a token, so that the parts of one projection are read in place."""
    q, k, v, curvatures, settings = operands
    sizes = {"sequences": q.shape[0], "query_tokens": q.shape[1], "key_tokens": k.shape[1]}
    tensors = {"q": q.flatten(2), "k": k.flatten(2), "v": v.flatten(2)}
    longest = q if q.shape[1] > k.shape[1] else k
    _launch(name, longest, curvatures, settings, **sizes, **tensors, **arguments)


def _rows_fit(q: Tensor, k: Tensor, v: Tensor, *_: Any) -> bool:
    has_equal_heads = k.shape == v.shape and q.shape[0] == k.shape[0] and q.shape[2:] == k.shape[2:]
    return q.is_cuda and has_equal_heads and q.dtype is k.dtype is v.dtype and k.numel() < 2**31


def _rows_forward(_: Any, *operands: Any) -> Any:
    columns = operands[-1].width + 1 + _padding(operands[-1])
    queries, keys, values = (x.new_empty((*x.shape[:-1], columns)) for x in operands[:3])
    _launch_on_operands("height_rows", operands, queries=queries, keys=keys, values=values)
    return (queries, keys, values), ()


def _rows_backward(grad_rows: Any, wanted: Wanted, _: Any, *operands: Any) -> Any:
    q, k, shares = *operands[:2], None
    if wanted[3]:
        tokens = q.shape[0] * (q.shape[1] + 2 * k.shape[1])
        shares = q.new_empty((tokens, q.shape[2]), dtype=torch.float32)
    found = [empty_like(x) for x in operands[:3]]
    names = "grad_queries", "grad_keys", "grad_values", "grad_q", "grad_k", "grad_v"
    gradients = dict(zip(names, (*grad_rows, *found), strict=True))
    _launch_on_operands("height_rows_gradient", operands, shares=shares, **gradients)
    return 0.0, *found, None if shares is None else shares.sum(0)


def _centroids_forward(_: Any, means: Tensor, curvatures: Any, settings: _Settings) -> Any:
    result = means.new_empty((*means.shape[:-1], settings.width))
    _launch("height_centroids", means, curvatures, settings, means=means, result=result)
    return result, ()


def _centroids_backward(grad_output: Tensor, wanted: Wanted, _: Any, *operands: Any) -> Any:
    means, grad_means = operands[0], empty_like(operands[0])
    shares = means.new_empty(means.shape[:-1], dtype=torch.float32) if wanted[1] else None
    tensors = {"means": means, "grad_output": grad_output, "grad_means": grad_means}
    _launch("height_centroids_gradient", *operands, shares=shares, **tensors)
    return 0.0, grad_means, None if shares is None else shares.sum((0, 1))


_ROWS = Fused(_rows_formula, _rows_forward, _rows_backward, _rows_fit)
_CENTROIDS = Fused(
    _centroids_formula, _centroids_forward, _centroids_backward, lambda means, *_: means.is_cuda
)


def _apply(operation: Fused, width: int, curvature: HeadCurvature, *tensors: Tensor) -> Any:
    route = route_of(tensors[0], UNIT_CURVATURE)
    if isinstance(curvature, Tensor):
        return apply(operation, route, *tensors, curvature, _Settings(int(width), 0.0))
    return apply(operation, route, *tensors, None, _Settings(int(width), specialized(curvature)))


def rows(q: Tensor, k: Tensor, v: Tensor, curvature: HeadCurvature) -> tuple[Tensor, ...]:
    """Returns the queries, keys and values for ordinary attention, in the type that it uses."""
    dtype = autocast_type(q)
    if dtype is not None:
        q, k, v = (x if x.dtype is torch.float64 else cast(x, dtype) for x in (q, k, v))
    found: tuple[Tensor, ...] = _apply(_ROWS, v.shape[-1], curvature, q, k, v)
    return found


def centroids(means: Tensor, width: int, curvature: HeadCurvature) -> Tensor:
    """Maps weighted means of the values' rows to the `width` features of their Lorentzian centroids
    (Law et al. 2019)."""
    found: Tensor = _apply(_CENTROIDS, width, curvature, means)
    return found
