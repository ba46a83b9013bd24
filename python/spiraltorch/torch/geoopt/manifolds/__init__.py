"""The manifolds."""

from .._borrowed import fallback
from . import base, euclidean, lorentz, stereographic
from .base import Manifold
from .euclidean import Euclidean
from .lorentz import Lorentz
from .stereographic import PoincareBall, PoincareBallExact

__all__ = ["Euclidean", "Lorentz", "Manifold", "PoincareBall", "PoincareBallExact"]
__all__ += ["base", "euclidean", "lorentz", "stereographic"]
__getattr__ = fallback(__name__)
