"""Top-k selection with the signature of `torch.topk`."""

# mypy: disable-error-code="import-not-found, misc, untyped-decorator"

from __future__ import annotations

from typing import Any

import torch

from .. import _core
from ._functions import HAS_CUSTOM_OPS, is_compiling, is_transformed
from ._native import call

_EXACT_IN_FLOAT32 = (torch.float32, torch.float16, torch.bfloat16)


def _select(
    x: torch.Tensor, k: int, largest: bool, ordered: bool
) -> tuple[torch.Tensor, torch.Tensor]:
    """The values in float32 and the columns in int64, of each row of a matrix."""
    select = _core.topk if largest else _core.bottomk

    def run(operands: list[_core.Tensor]) -> Any:
        result = select(operands[0], k, sorted=ordered, nan="largest")
        return result.values, result.indices

    values, columns = call(run, (x,))
    return values, (columns.view(torch.int32) if x.is_cuda else columns).long()


if HAS_CUSTOM_OPS:
    _select_op = torch.library.custom_op("spiraltorch::topk", _select, mutates_args=())

    @_select_op.register_fake
    def _empty_selection(x: Any, k: int, largest: bool, ordered: bool) -> Any:
        shape = x.shape[0], k
        return x.new_empty(shape, dtype=torch.float32), x.new_empty(shape, dtype=torch.int64)


def topk(
    input: torch.Tensor, k: int, dim: int = -1, largest: bool = True, sorted: bool = True
) -> torch.return_types.topk:
    """The k largest or smallest elements along an axis and their indices, as `torch.topk` returns
    them. NaN counts as the largest value, and the values are differentiable.

    Equal elements come in the order of their indices. Types that float32 cannot hold exactly, and
    devices other than the CPU and CUDA, are passed on to `torch.topk`.
    """
    x = input
    is_served = isinstance(x, torch.Tensor) and x.dtype in _EXACT_IN_FLOAT32
    is_served = is_served and (x.is_cuda or x.is_cpu) and x.layout is torch.strided
    if not is_served or x.ndim == 0 or x.numel() == 0 or (not is_compiling() and is_transformed(x)):
        return torch.topk(x, k, dim, largest, sorted)
    is_matrix = x.ndim == 2 and dim in (-1, 1)
    turned = x if is_matrix else x.movedim(dim, -1)
    rows = x if is_matrix else turned.reshape(-1, turned.shape[-1])
    if is_compiling():
        values, indices = _select_op(rows.detach(), k, largest, sorted)
    else:
        values, indices = _select(rows, k, largest, sorted)
    if x.requires_grad or x.dtype is not torch.float32:
        values = rows.gather(1, indices)
    if not is_matrix:
        shape = *turned.shape[:-1], k
        values, indices = (part.reshape(shape).movedim(-1, dim) for part in (values, indices))
    return torch.return_types.topk((values, indices))
