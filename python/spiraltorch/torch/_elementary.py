"""Hyperbolic functions that can be exported in float64, where ONNX Runtime has only tanh."""

# mypy: disable-error-code="import-not-found, misc"

from __future__ import annotations

import torch
from torch import Tensor

from ._modes import is_exporting

_SERIES_LIMIT = 1e-3  # here two terms of asinh's series and its logarithm both have 13 digits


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
    return torch.where(size < _SERIES_LIMIT, x - x * square / 6, by_logarithm)


def atanh(x: Tensor) -> Tensor:
    return asinh(x / ((1 - x) * (1 + x)).sqrt()) if _is_composed(x) else x.atanh()
