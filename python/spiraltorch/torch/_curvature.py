"""Curvatures that are tensors. Kernels take a number, and reading one would wait for the GPU."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import torch

from .. import _bridge
from . import _internals
from ._internals import is_exporting, version_of
from ._modes import is_eager

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

FIXED_CURVATURE = "fixed_curvature"  # the name of a manifold's buffer, and its key in a state


class CurvatureParameter(torch.nn.Parameter):
    """A parameter whose value is cached until it changes, to avoid reads from the GPU. A trained
    parameter is not cached."""

    @property
    def data(self) -> Any:
        # Unlike `data`, `detach` shares the version counter.
        return self.detach() if self.is_cuda and not self.requires_grad else super().data

    @data.setter
    def data(self, values: torch.Tensor) -> None:
        self.__dict__.pop("_cached", None)
        torch.Tensor.data.__set__(self, values)


def filled(like: torch.Tensor, value: float) -> torch.Tensor:
    """Returns a tensor filled with `value`, which `constant` can read without waiting for a GPU."""
    out = torch.full_like(like, value)
    if out.is_cuda and not out.is_inference():
        out.__dict__["_cached"] = (version_of(out), out.data_ptr()), value
    return out


def constant(x: float | torch.Tensor) -> float | None:
    """Returns x as a number, or None if PyTorch must track it or reading it would wait for a
    GPU."""
    if not isinstance(x, torch.Tensor):
        return x
    if not is_eager() or _internals.is_forward_mode() or x.is_meta:
        return None
    if not x.is_cuda:
        return None if x.requires_grad and torch.is_grad_enabled() else float(x.item())
    if x.requires_grad or x.is_inference():
        x.__dict__.pop("_cached", None)  # fused optimisers do not increment the version counter
        return None
    stamp, (cached_at, value) = (
        (version_of(x), x.data_ptr()),
        x.__dict__.get("_cached", (None, None)),
    )
    if cached_at != stamp and isinstance(x, CurvatureParameter):
        cached_at, value = x.__dict__["_cached"] = stamp, x.item()
    return value if cached_at == stamp else None


def unrounded(stored: torch.Tensor, known: float) -> float:
    """Returns the stored curvature, or `known` if the stored value is just `known` rounded."""
    value = float(stored)
    is_float = isinstance(stored, torch.Tensor) and stored.is_floating_point()
    dtype = stored.dtype if is_float else torch.float64
    return known if value == torch.tensor(known, dtype=dtype, device="cpu").item() else value


def _at_export(buffer: torch.Tensor, like: torch.Tensor) -> torch.Tensor:
    """Returns the buffer's present value as a constant for an exported program. The buffer itself
    is not constant there: loading a state into the program changes it."""
    if torch.compiler.is_dynamo_compiling() or type(buffer) is not torch.Tensor or buffer.is_meta:
        return buffer
    with _internals.without_dispatch_modes():
        value = buffer.item()
    return torch.full_like(like, value)


def unrounded_tensor(stored: torch.Tensor, known: float, own: torch.Tensor | None) -> torch.Tensor:
    """Like `unrounded`, for a tensor whose value cannot be read, such as a batch under `vmap`. In
    an export, a value equal to that of `own` (the manifold's buffer) also gives `known`."""
    is_known = stored == torch.full_like(stored, known)
    if own is not None and own.device == stored.device and is_exporting():
        is_known = is_known | (stored == _at_export(own, stored))
    wide = stored.float() if stored.is_mps else stored.double()
    return wide + is_known * (known - wide.detach())


def rescaled(
    at_unit: Callable[..., torch.Tensor],
    name: str,
    curvature: float | torch.Tensor,
    operands: Sequence[torch.Tensor],
) -> torch.Tensor:
    """Computes an operation at any curvature by rescaling lengths and calling it at curvature
    −1."""
    if isinstance(curvature, torch.Tensor):
        curvature = curvature.reshape(()).to(operands[0].dtype)
    elif curvature == -1.0:
        return at_unit(*operands)
    unit, operation = (-curvature) ** 0.5, _bridge.OPERATIONS[name]
    powers = zip(operands, operation.operands, strict=True)
    result = at_unit(*(x * unit if power else x for x, power in powers))
    for _ in range(operation.result):
        result = result / unit
    return result
