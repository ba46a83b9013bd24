"""Hyperbolic geometry inside PyTorch models: operations that PyTorch differentiates through."""

# mypy: disable-error-code="import-not-found, misc"

try:
    import torch as _torch
except ImportError as error:
    raise ImportError(
        "[spiraltorch.torch] PyTorch: not found, install it: pip install torch"
    ) from error

from .._core import _expect_leaks  # type: ignore[attr-defined]
from . import _constants, geoopt, nn  # noqa: F401
from ._embedding import HyperbolicEmbedding, embedding_module
from ._manifolds import Lorentz, Manifold, PoincareBall
from ._optim import RiemannianAdam, RiemannianSGD
from ._parameters import ManifoldParameter
from ._state import state_from_torch, state_to_torch
from ._topk import topk

__all__ = [
    "HyperbolicEmbedding",
    "Lorentz",
    "Manifold",
    "ManifoldParameter",
    "PoincareBall",
    "RiemannianAdam",
    "RiemannianSGD",
    "embedding_module",
    "geoopt",
    "nn",
    "state_from_torch",
    "state_to_torch",
    "topk",
]

_expect_leaks()  # PyTorch keeps graphs that live when the interpreter ends, and what they hold
del _expect_leaks, _torch
