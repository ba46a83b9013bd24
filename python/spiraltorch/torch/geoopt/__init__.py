"""geoopt's names and signatures for the ball, the hyperboloid and the optimisers.

Call `install()` before anything imports geoopt, or import this package in its place. Other names
come from geoopt, if it is installed.
"""

import sys

from .._torchscript import provide_script
from . import manifolds, optim, tensor, utils
from ._borrowed import fallback
from .manifolds import Euclidean, Lorentz, Manifold, PoincareBall, PoincareBallExact
from .optim import RiemannianAdam, RiemannianSGD  # pickles of 0.2.0 name them here
from .tensor import ManifoldParameter, ManifoldTensor

__all__ = [
    "Euclidean",
    "Lorentz",
    "Manifold",
    "ManifoldParameter",
    "ManifoldTensor",
    "PoincareBall",
    "PoincareBallExact",
    "RiemannianAdam",
    "RiemannianSGD",
    "install",
    "manifolds",
    "optim",
    "tensor",
    "utils",
]


def install() -> None:
    """Makes `import geoopt` and the imports of its modules give this package from now on.

    Where PyTorch has no `torch.jit.script`, it also defines that as a decorator which changes
    nothing. geoopt's matrix functions and many programs that were written for geoopt call it.
    """
    provide_script()
    for name, module in list(sys.modules.items()):
        if name == __name__ or name.startswith(f"{__name__}."):
            sys.modules["geoopt" + name.removeprefix(__name__)] = module


__getattr__ = fallback(__name__)
