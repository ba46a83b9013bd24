"""The Poincaré ball."""

from ..._borrowed import fallback
from . import manifold, math
from .manifold import PoincareBall, PoincareBallExact

__all__ = ["PoincareBall", "PoincareBallExact", "manifold", "math"]
__getattr__ = fallback(__name__)
