"""Top-k selection with the signature of `torch.topk`."""

# mypy: disable-error-code="untyped-decorator"

from __future__ import annotations

import math
from typing import Any

import torch
from torch.autograd import forward_ad

from .. import _core
from .._core import _bridge_select  # type: ignore[attr-defined]
from .._flags import check_flags
from . import _internals
from ._functions import HAS_CUSTOM_OPS, is_compiling
from ._internals import is_exporting
from ._mix_ups import refuse_native
from ._modes import is_eager, is_exporting_to_onnx, is_portable
from ._native import _allocator, call

# The types that float32 holds exactly, with their numbers in the core's NumberType.
_NUMBER_TYPES = {torch.float16: 0, torch.bfloat16: 1, torch.float32: 2}
_HAS_NATIVE_KERNELS = torch.version.cuda is not None
_MOST_AT_ONCE = 2**30  # elements whose int64 indices fill a GPU buffer of 8 GiB
_MOST_FOR_PYTORCH = 32  # elements; a longer search for ties would slow inputs that have ties

Selection = tuple[torch.Tensor, torch.Tensor]


def _select_natively(x: torch.Tensor, k: int, largest: bool, ordered: bool) -> Selection | None:
    """Selects by one or two CUDA kernels that read `x` without a copy and write PyTorch's dtypes.
    Returns None if the kernels do not apply."""
    rows, cols = x.shape
    if not (type(k) is int and 0 < k <= cols) or x.is_neg():
        return None
    if not x.is_contiguous() or x.data_ptr() % 16:
        x = x.clone(memory_format=torch.contiguous_format)
    device, dtype, address = x.device, x.dtype, x.data_ptr()
    values = torch.empty(rows, k, dtype=dtype, device=device)
    indices = torch.empty(rows, k, dtype=torch.int64, device=device)
    is_done = address != 0 and _bridge_select(
        address,
        _NUMBER_TYPES[dtype],
        rows,
        cols,
        k,
        largest,
        ordered,
        values.data_ptr(),
        indices.data_ptr(),
        device.index,
        _internals.current_stream(device.index),
        _allocator(device),
    )
    return (values, indices) if is_done else None


def _select(
    x: torch.Tensor, k: int, largest: bool, ordered: bool
) -> tuple[torch.Tensor, torch.Tensor]:
    """The values and the int64 columns of each row of a matrix."""
    if x.is_cuda and x.numel() > _MOST_AT_ONCE:
        rows = _MOST_AT_ONCE // x.shape[1]
        blocks = x.split(rows - rows % 8 or rows)  # multiples of 8 keep their addresses aligned
        parts = [_select(block, k, largest, ordered) for block in blocks]
        return torch.cat([part[0] for part in parts]), torch.cat([part[1] for part in parts])
    if x.is_cuda and _HAS_NATIVE_KERNELS and (found := _select_natively(x, k, largest, ordered)):
        return found
    select = _core.topk if largest else _core.bottomk

    def run(operands: list[_core.Tensor]) -> Any:
        result = select(operands[0], k, sorted=ordered, nan="largest")
        return result.values, result.indices

    values, columns = call(run, (x,))
    return values.to(x.dtype), (columns.view(torch.int32) if x.is_cuda else columns).long()


if HAS_CUSTOM_OPS:
    _select_op = torch.library.custom_op(
        "spiraltorch::topk",
        _select,
        mutates_args=(),
        schema="(Tensor x, SymInt k, bool largest, bool ordered) -> (Tensor, Tensor)",
    )

    @_select_op.register_fake
    def _empty_selection(x: Any, k: int, largest: bool, ordered: bool) -> Any:
        shape = x.shape[0], k
        return x.new_empty(shape), x.new_empty(shape, dtype=torch.int64)


def _is_small_without_ties(x: Any) -> bool:
    """Returns whether x is small and has no ties. `torch.topk` then gives the core's result in much
    less time."""
    if not (type(x) is torch.Tensor and x.is_cpu and x.layout is torch.strided and is_eager()):
        return False
    if not (0 < x.numel() <= _MOST_FOR_PYTORCH and x.dtype in _NUMBER_TYPES and x.ndim):
        return False
    values = (x if x.ndim == 1 else x.flatten()).tolist()
    return len(set(values)) == len(values) and not math.isnan(sum(values))


def _is_left_to_pytorch(x: torch.Tensor) -> bool:
    """Returns whether to call `torch.topk`. An exported program keeps the custom operation, so that
    ties are broken as in the core. ONNX breaks ties that way already."""
    if is_eager():
        return forward_ad.unpack_dual(x).tangent is not None
    return is_exporting_to_onnx() if is_exporting() else is_portable()


def _copied_to(out: Selection, found: Selection) -> torch.return_types.topk:
    if found[0].requires_grad:
        raise RuntimeError("[topk] out= does not support gradients, but the input requires them")
    wanted, given = ([(part.dtype, part.device) for part in parts] for parts in (found, out))
    if given != wanted:
        raise RuntimeError(f"[topk] out: got tensors of {given}, expected {wanted}")
    return torch.return_types.topk(
        [to.resize_(part.shape).copy_(part) for to, part in zip(out, found, strict=True)]
    )


def topk(
    input: torch.Tensor,
    k: int,
    dim: int = -1,
    largest: bool = True,
    sorted: bool = True,
    *,
    out: Selection | None = None,
) -> torch.return_types.topk:
    """The k largest or smallest elements along an axis, as `torch.topk` returns them.

    NaN counts as the largest value, and equal elements come in the order of their indices.
    In a trace and under `torch.func` their order is that of `torch.topk`.

    Parameters
    ----------
    input : Tensor
        Types that float32 cannot hold exactly, devices other than the CPU and CUDA, and on
        CUDA an axis of more than 2³⁰ elements, are passed on to `torch.topk`.
    k : int
        The number of elements.
    dim : int, default -1
        The axis.
    largest : bool, default True
        Whether to select the largest elements, or the smallest.
    sorted : bool, default True
        Whether the result must be in order.
    out : (Tensor, Tensor), optional
        Tensors that receive the result.

    Returns
    -------
    (values, indices)
        The values are differentiable, and have the input's type.
    """
    x = input
    if out is not None:
        return _copied_to(out, topk(x, k, dim, largest, sorted))
    if largest is not True or sorted is not True:  # skipping the call speeds up tiny inputs
        check_flags(topk, largest=largest, sorted=sorted)
    if sorted is True and _is_small_without_ties(x):
        try:
            return torch.topk(x, k, dim, largest)
        except (RuntimeError, TypeError):
            pass  # the core has its own rules and errors for the arguments

    is_served = isinstance(x, torch.Tensor) and x.dtype in _NUMBER_TYPES
    is_served = is_served and (x.is_cuda or x.is_cpu) and x.layout is torch.strided
    if not is_served or _is_left_to_pytorch(x) or x.ndim == 0 or x.numel() == 0:
        refuse_native("topk", x)
        return torch.topk(x, k, dim, largest, sorted)
    if x.is_cuda and x.shape[dim] > _MOST_AT_ONCE:
        return torch.topk(x, k, dim, largest, sorted)
    is_last = dim in (-1, x.ndim - 1)
    is_matrix = is_last and x.ndim == 2
    turned = x if is_last else x.movedim(dim, -1)
    rows = x if is_matrix else turned.reshape(-1, turned.shape[-1])
    if is_compiling():
        values, indices = _select_op(rows.detach(), k, largest, sorted)
    else:
        values, indices = _select(rows, k, largest, sorted)
    if x.requires_grad:
        values = rows.gather(1, indices)
    if not is_matrix:
        values, indices = (part.reshape(*turned.shape[:-1], k) for part in (values, indices))
    if not is_last:
        values, indices = (part.movedim(-1, dim).contiguous() for part in (values, indices))
    return torch.return_types.topk((values, indices))
