"""Attention whose heads are hyperboloids, and whose flat limit is PyTorch's attention.

With the points' heights (see `hyperbolic_attention`) as one more column, ordinary attention gives
the means from which the centroids follow. All tensors are (batch, tokens, heads, columns).
"""

from __future__ import annotations

from typing import Any, NamedTuple

import torch
from torch import Tensor
from torch.nn.functional import pad

from ..._launch.gpu import fits_a_launch, grid_of, launch
from ..._modes import autocast_type, specialized
from ..curvature import UNIT_CURVATURE
from ..operation import Fused, Wanted, apply, empty_like
from ..precision import at_least_float32, cast
from ..route import route_of

_QUERY, _KEY, _VALUE, _MEAN = range(4)  # the roles in attention.cuh


class _Settings(NamedTuple):
    roles: tuple[int, ...]  # of the operands, which are followed by the heads' curvatures or None
    width: int  # the number of a mean's features
    curvature: float  # 0 beside a tensor of curvatures


def _zeros(width: int) -> int:
    """Returns the padding after the height, because a GPU's attention needs a multiple of 8."""
    return -(width + 1) % 8


def _mapped(x: Tensor, role: int, curvatures: Tensor | None, settings: _Settings) -> Tensor:
    """Maps features to their row, and a mean of rows to its centroid (Law et al. 2019)."""
    n = settings.width if role == _MEAN else int(x.shape[-1])
    wide = at_least_float32(x)
    space, *rest = wide.split([n, 1, _zeros(n)], -1) if role == _MEAN else [wide]
    curvature = settings.curvature if curvatures is None else cast(curvatures, space.dtype)[:, None]
    root = (curvature / -n) ** 0.5
    scaled = root * (space * space).sum(-1, keepdim=True)
    if role == _MEAN:  # only dropout and rounding make the squared length less than 1
        length = (1 + root * rest[0]).square() - root * scaled
        return cast(space * torch.where(length < 1, 1, length).rsqrt(), x.dtype)

    # The softmax ignores the first key's height. Without it, what the keys have in common neither
    # magnifies rounding errors, nor makes all scores so negative that cuDNN fails.
    height = scaled / (1 + (1 + root * scaled).sqrt())
    height = height - height[:, :1].detach() if role == _KEY else height
    column = cast(-height if role == _QUERY else height, x.dtype)
    return torch.cat([x, pad(column, (0, _zeros(n)))], -1)


def _result(tensors: list[Tensor]) -> Any:
    return tensors[0] if len(tensors) == 1 else tuple(tensors)


def _formula(_: Any, *operands: Any) -> Any:
    pairs = zip(operands[:-2], operands[-1].roles, strict=True)
    return _result([_mapped(*pair, *operands[-2:]) for pair in pairs])


def _launch(name: str, x: Tensor, role: int, operands: Any, **tensors: Any) -> None:
    curvatures, (_, width, curvature) = operands[-2:]
    grid = grid_of(x.shape[:-1].numel(), width if role == _MEAN else x.shape[-1], True, items=8)
    given = {"x": x.flatten(2), "role": role, "tokens": x.shape[1], "heads": x.shape[2]}
    launch(name, x, grid, curvatures=curvatures, curvature=curvature, **given, **tensors)


def _forward(_: Any, *operands: Any) -> Any:
    results, settings = [], operands[-1]
    for x, role in zip(operands, settings.roles, strict=False):
        columns = settings.width if role == _MEAN else x.shape[-1] + 1 + _zeros(x.shape[-1])
        results.append(x.new_empty((*x.shape[:-1], columns)))
        _launch("attention.heights", x, role, operands, result=results[-1])
    return _result(results), ()


def _backward(grad_outputs: Any, wanted: Wanted, _: Any, *operands: Any) -> Any:
    tensors, roles = operands[:-2], operands[-1].roles
    found, counts = [empty_like(x) for x in tensors], [len(x) * x.shape[1] for x in tensors]
    shares = tensors[0].new_empty((sum(counts), tensors[0].shape[2]), dtype=torch.float32)
    grad_outputs = (grad_outputs,) if isinstance(grad_outputs, Tensor) else grad_outputs
    for i, part in enumerate(shares.split_with_sizes(counts)):
        given = {"grad_output": grad_outputs[i], "grad_x": found[i], "shares": part}
        _launch("attention.heights_gradient", tensors[i], roles[i], operands, **given)
    return 0.0, *found, shares.sum(0) if wanted[len(tensors)] else None


def _fits(*operands: Any) -> bool:
    return all(x.is_cuda and fits_a_launch(x) for x in operands[:-2])


_HEIGHTS = Fused(_formula, _forward, _backward, _fits)


def _apply(tensors: Any, roles: tuple[int, ...], width: int, curvature: float | Tensor) -> Any:
    given = (curvature, 0.0) if isinstance(curvature, Tensor) else (None, specialized(curvature))
    route = route_of(tensors[0], UNIT_CURVATURE)
    return apply(_HEIGHTS, route, *tensors, given[0], _Settings(roles, width, given[1]))


def rows(q: Tensor, k: Tensor, v: Tensor, curvature: float | Tensor) -> Any:
    """Returns the queries, keys and values for ordinary attention, in the type that it uses."""
    dtype = autocast_type(q)
    found = [x if dtype is None or x.dtype is torch.float64 else cast(x, dtype) for x in (q, k, v)]
    return _apply(found, (_QUERY, _KEY, _VALUE), 0, curvature)


def centroids(means: Tensor, width: int, curvature: float | Tensor) -> Any:
    """Maps weighted means of the values' rows to the `width` features of their centroids."""
    return _apply([means], (_MEAN,), int(width), curvature)
