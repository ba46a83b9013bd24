"""The hyperboloid."""

from ..._borrowed import fallback
from . import math
from ._manifold import Lorentz

__all__ = ["Lorentz", "math"]
__getattr__ = fallback(__name__)
