"""Chooses what computes an operation: a kernel, a custom operation or PyTorch's own operations."""

from __future__ import annotations

import functools
from typing import Any

import torch

from . import _internals
from ._curvature import constant, rescaled
from ._elementary import unrounded_linear, unrounded_product
from ._formulas import by_formula
from ._functions import HAS_CUSTOM_OPS, apply, is_compiling
from ._fused.midpoints import midpoint_on_gpu
from ._modes import is_eager, is_portable, is_tracing
from ._operands import (
    OF_MATRICES,
    Layout,
    check_devices,
    check_widths,
    checked,
    last_sizes,
    layout_of,
    leading_axes,
    misfit,
    rows_of,
)
from ._pairs import distances_by_product

if HAS_CUSTOM_OPS:
    from ._compiled import geometry

# The norm to which a ball's points are clipped, or a pair of norms for float32 and float64. It is
# None for the hyperboloid.
Rim = float | tuple[float, float] | None

_kernel_calls: dict[tuple[Any, ...], tuple[float | None, Layout]] = {}
_MOST_KERNEL_CALLS = 4096
_SMALL_MATRIX = 2**14  # pairs × coordinates; up to this, copying the pairs beats a call per matrix
_FEW_PAIRS = 256  # the same for any number of coordinates, if a backward pass follows
_WIDEST_FOR_KERNEL = 128  # columns; above this, a matrix product is faster


def operate(name: str, rim: Rim, curvature: float | torch.Tensor, *given: Any) -> torch.Tensor:
    """Applies an operation of `_bridge.OPERATIONS`. Per-row scalar results keep a last axis."""
    if isinstance(curvature, torch.Tensor) and curvature.is_meta:  # weights not loaded yet
        given = tuple(checked(name, x).to("meta") for x in given)
    if not is_eager():
        return _check_and_operate(name, rim, curvature, given)

    # Skip the checks if an earlier call with the same kinds of operands went straight to a kernel.
    try:
        key = name, rim, *[(x.shape, x.dtype, x.device, x.layout, type(x)) for x in given]
    except (AttributeError, RuntimeError):
        return _check_and_operate(name, rim, curvature, given)
    known = _kernel_calls.get(key)
    if known is None:
        result = _check_and_operate(name, rim, curvature, given)
        _remember(key, given)
        return result
    if isinstance(curvature, torch.Tensor):
        curvature = constant(curvature) or curvature
        if isinstance(curvature, torch.Tensor) and given[0].is_cuda:
            return _check_and_operate(name, rim, curvature, given)
    return apply(name, known[0], curvature, known[1], given)


def _remember(key: tuple[Any, ...], given: tuple[Any, ...]) -> None:
    """Caches the rim and the layout of a checked call, if it is a single float32 kernel."""
    name, rim = key[:2]
    is_float32 = all(x.dtype is torch.float32 and x.ndim for x in given)
    if name in OF_MATRICES or not is_float32 or given[0].is_meta:
        return
    if layout := layout_of(name, rim is None, *(x.shape for x in given)):
        if len(_kernel_calls) >= _MOST_KERNEL_CALLS:
            _kernel_calls.clear()
        _kernel_calls[key] = rim_for(rim, is_double=False), layout


def rim_for(rim: Rim, is_double: bool) -> float | None:
    """Returns the rim for float32 or float64, if it depends on the dtype."""
    # PyTorch 2.9 cannot compile a bool as an index.
    return rim[int(is_double)] if isinstance(rim, tuple) else rim


def _check_and_operate(
    name: str, rim: Rim, curvature: float | torch.Tensor, given: tuple[Any, ...]
) -> torch.Tensor:
    operands, shapes, is_double = [], [], False
    for x in given:
        x = checked(name, x)
        operands.append(x if x.ndim else x[None])
        shapes.append(operands[-1].shape)
        is_double = is_double or x.dtype is torch.float64
        check_devices(name, given[0], x)
    rim, is_cuda = rim_for(rim, is_double), operands[0].is_cuda
    dtype = torch.float64 if is_double else torch.float32
    if is_portable():
        if not is_tracing():
            check_widths(name, rim is None, shapes)
        return by_formula(name, rim, curvature, operands).to(dtype)
    compiling = is_compiling()
    layout = None if compiling else layout_of(name, rim is None, *shapes)
    leading = () if layout else leading_axes(name, rim is None, shapes)
    if isinstance(curvature, torch.Tensor):
        curvature = constant(curvature) or curvature
    if operands[0].is_meta:
        return by_formula(name, rim, curvature, operands).to(dtype)
    is_matrix = name == "dist_matrix" and not compiling
    if is_matrix and (is_double or (is_cuda and _prefers_product(rim, curvature, operands))):
        distances = distances_by_product(rim, curvature, operands, dtype)
        if distances is not None:
            return distances
    if is_double and layout and rim and not is_cuda and _has_float64_kernel(name):
        return apply(name, rim, curvature, layout, [x.double() for x in operands])
    if is_cuda and name == "gyromidpoint":  # the core would read the weights
        midpoint = midpoint_on_gpu(rim, curvature, *operands)
        return (
            by_formula(name, rim, curvature, operands).to(dtype) if midpoint is None else midpoint
        )
    if is_double:
        return by_formula(name, rim, curvature, operands).to(dtype)
    if (is_cuda or compiling) and isinstance(curvature, torch.Tensor):
        return rescaled(functools.partial(operate, name, rim, -1.0), name, curvature, operands)
    if layout:
        return apply(name, rim, curvature, layout, operands)
    rows = operands if name in OF_MATRICES else rows_of(operands, leading)
    if compiling:
        result: torch.Tensor = geometry(name, rim, curvature, rows)
    else:
        result = apply(name, rim, curvature, None, rows)
    has_one_axis = name in OF_MATRICES or len(leading) == 1
    return result if has_one_axis else result.reshape(*leading, result.shape[-1])


def _are_small_sets(x: torch.Tensor, y: torch.Tensor) -> bool:
    pairs = x.shape[-2] * y.shape[-2]
    has_gradient = torch.is_grad_enabled() and (x.requires_grad or y.requires_grad)
    return bool(pairs * x.shape[-1] <= _SMALL_MATRIX or (has_gradient and pairs <= _FEW_PAIRS))


def all_distances(rim: Rim, curvature: float | torch.Tensor, x: Any, y: Any) -> torch.Tensor:
    """Computes `dist_matrix` of two matrices, or of batches of them that can be broadcast."""
    name = "dist_matrix"
    if not any(isinstance(z, torch.Tensor) and z.ndim > 2 for z in (x, y)):
        return operate(name, rim, curvature, x, y)
    x, y = checked(name, x), checked(name, y)
    check_devices(name, x, y)
    batches = last_sizes(x.shape[:-2], y.shape[:-2])
    fits = min(x.ndim, y.ndim) >= 2 and x.shape[-1] == y.shape[-1] >= 1 + (rim is None)
    if not (fits and all(m == n or m == 1 or n == 1 for m, n in batches)):
        raise misfit(name, (x.shape, y.shape))

    if is_eager() and (_are_small_sets(x, y) or 0 in (*x.shape, *y.shape)):
        return operate("dist", rim, curvature, x.unsqueeze(-2), y.unsqueeze(-3)).squeeze(-1)
    leading = torch.broadcast_tensors(x[..., :0, :0], y[..., :0, :0])[0].shape[:-2]
    x, y = x.expand(*leading, -1, -1), y.expand(*leading, -1, -1)
    if not is_eager():
        return dist_matrices(rim, curvature, x, y)
    pairs = zip(x.flatten(0, -3), y.flatten(0, -3), strict=True)
    matrices = torch.stack([operate(name, rim, curvature, *pair) for pair in pairs])
    return matrices.reshape(*leading, *matrices.shape[1:])


def dist_matrices(
    rim: Rim, curvature: float | torch.Tensor, x: torch.Tensor, y: torch.Tensor
) -> torch.Tensor:
    """Computes `dist_matrix` for checked batches of matrices. It has no loop, which would fix the
    batch size in a compiled or exported graph."""
    dtype = torch.promote_types(x.dtype, y.dtype)
    limit = rim_for(rim, dtype is torch.float64)
    if is_portable() or dtype is torch.float64 or x.is_meta:
        return by_formula("dist_matrix", limit, curvature, (x, y)).to(dtype)

    def at(value: float, *batches: torch.Tensor) -> torch.Tensor:
        found: torch.Tensor = geometry("dist_matrix", limit, value, list(batches))
        return found

    batches = x.flatten(0, -3), y.flatten(0, -3)
    if isinstance(curvature, torch.Tensor):
        distances = rescaled(functools.partial(at, -1.0), "dist_matrix", curvature, batches)
    else:
        distances = at(curvature, *batches)
    return distances.reshape(*x.shape[:-1], y.shape[-2])


def _prefers_product(rim: Rim, curvature: Any, operands: list[torch.Tensor]) -> bool:
    """Returns whether a matrix product is better than the kernel for distances on a GPU. Without
    gradients, the ball's kernel needs one launch and no synchronisation."""
    is_tracked = any(getattr(x, "requires_grad", False) for x in (curvature, *operands))
    is_wide = operands[0].shape[-1] > _WIDEST_FOR_KERNEL
    return rim is None or is_wide or (is_tracked and torch.is_grad_enabled())


def _has_float64_kernel(name: str) -> bool:
    """Returns whether the ball has a float64 CPU kernel for this call. Forward mode has none."""
    return name not in ("dist_matrix", "to_lorentz") and not _internals.is_forward_mode()


def matvec(rim: Rim, curvature: float | torch.Tensor, m: Any, x: Any) -> torch.Tensor:
    """m ⊗ x in the ball, for a matrix (outputs, inputs) or a batch of them."""
    m, x = checked("mobius_matvec", m), checked("mobius_matvec", x)
    if not is_tracing() and (m.ndim < 2 or m.shape[-1:] != x.shape[-1:]):
        raise misfit("mobius_matvec", (m.shape, x.shape))
    if m.dtype is not x.dtype:
        m, x = m.double(), x.double()
    v = operate("logmap0", rim, curvature, x)
    if _internals.is_any_autocast_enabled():  # half precision cannot resolve the boundary
        with torch.autocast(x.device.type, enabled=False):
            return operate("expmap0", rim, curvature, _product(m, v))
    return operate("expmap0", rim, curvature, _product(m, v))


def _product(m: torch.Tensor, v: torch.Tensor) -> torch.Tensor:
    return unrounded_linear(v, m) if m.ndim == 2 else unrounded_product(m, v[..., None]).squeeze(-1)
