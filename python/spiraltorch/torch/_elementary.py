"""Norms that have second derivatives at 0 and do not overflow, and hyperbolic functions that can be
exported in float64, where ONNX Runtime has only tanh."""

# mypy: disable-error-code="import-not-found, misc"

from __future__ import annotations

import torch
from torch import Tensor

from ._modes import is_exporting, is_transforming

_ASINH_SERIES_LIMIT = 0.03  # here the series has 13 digits, and the logarithm 5 in float32


def dot(x: Tensor, y: Tensor) -> Tensor:
    """The Euclidean inner products along the last axis, which is kept."""
    return (x * y).sum(-1, keepdim=True)


def norm_of_square(square: Tensor) -> Tensor:
    """The root, whose derivatives at 0 are 0 and not NaN."""
    is_zero = square == 0
    return square.masked_fill(is_zero, 1).sqrt().masked_fill(is_zero, 0)


def norm(x: Tensor) -> Tensor:
    """The Euclidean norms along the last axis, which is kept."""
    if is_transforming():  # the second derivative of PyTorch's norm is NaN at 0
        return norm_of_square(dot(x, x))
    result: Tensor = torch.linalg.vector_norm(x, dim=-1, keepdim=True)
    return result


def hypot(x: Tensor, y: float | Tensor) -> Tensor:
    """√(‖x‖² + y²) for a positive y. An export has no squares, which overflow float16 from 256 on,
    but norms, which runtimes accumulate in at least float32."""
    if not is_exporting():
        return (dot(x, x) + y * y).sqrt()
    length = x if x.shape[-1] == 1 else norm(x)
    return norm(torch.cat((length, torch.ones_like(length) * y), -1))


def least_square(x: Tensor) -> float:
    """In the type of x, sinh(n)/n and its like round to 1 where n² is less. That of float32 is also
    the least positive float16, so a converted graph keeps it."""
    return float(torch.finfo(x.dtype).eps / 2)


def divisor(square: Tensor) -> Tensor:
    """The norm n for sinh(n)/n and its like, from n². Near 0 it is a constant. The product of such
    a ratio and the vector is then right to the second derivative, but the ratio alone is not."""
    return square.clamp_min(least_square(square)).sqrt()


def _is_composed(x: Tensor) -> bool:
    return x.dtype is torch.float64 and is_exporting()


def cosh(x: Tensor) -> Tensor:
    return (x.exp() + (-x).exp()) / 2 if _is_composed(x) else x.cosh()


def sinh(x: Tensor) -> Tensor:
    return x.tanh() * cosh(x) if _is_composed(x) else x.sinh()


def asinh(x: Tensor) -> Tensor:
    if not _is_composed(x):
        return x.asinh()
    size, square = x.abs(), x * x
    by_logarithm = (size + (square + 1).sqrt()).log() * x.sign()
    by_series = x - x * square * (280 - square * (126 - square * 75)) / 1680
    return torch.where(size < _ASINH_SERIES_LIMIT, by_series, by_logarithm)


def atanh(x: Tensor) -> Tensor:
    return asinh(x / ((1 - x) * (1 + x)).sqrt()) if _is_composed(x) else x.atanh()
