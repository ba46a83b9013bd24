"""Hyperbolic geometry inside PyTorch models: operations that PyTorch differentiates through.

`nn` has the layers and losses, and `geoopt` has geoopt's interface. The other modules are private.
Stored pickles name them, so they keep their names.

- `_manifolds`, `_parameters`, `_optim`, `_embedding`, `_topk` and `_state` define the public names.
- `_modes` says whether a call is eager, compiled, or portable (exported, traced or transformed).
- `_operations` chooses one of these ways to compute an operation, which `_operands` has checked:
    - `_functions` runs the core's kernels under autograd, through `_native`, which lends them
      PyTorch's memory and streams;
    - `_compiled` wraps those as custom operations for `torch.compile`;
    - `_formulas` has the geometry in PyTorch's own operations, for float64 and portable calls, with
      the functions of `_elementary`;
    - `_pairs` computes `dist_matrix` as a matrix product, on a GPU through `_pair_kernels`.
- `_gpu` launches the GPU kernels of the layers and of `dist_matrix`, which are in `kernels`.
- `_recomputation` gives second derivatives to kernels and to backward passes written by hand.
- `_curvature` handles curvatures that are tensors, and `_curvature_gradient` their gradients.
- `_stored_curvature` saves and loads a manifold's curvature.
- `_torchscript` lets geoopt be imported where PyTorch has no `torch.jit.script`.
- `_loading` initialises the tensors that a file of pretrained weights lacks.
- `_replacements` and `_constants` install hooks for loaders and for `DistributedDataParallel`, and
  `_functional_calls` wraps two methods of PyTorch when the first manifold is made.
"""

try:
    import torch as _torch
except ImportError as error:
    raise ImportError(
        "[spiraltorch.torch] PyTorch: not found, install it: pip install torch"
    ) from error

from .._core import _expect_leaks  # type: ignore[attr-defined]
from . import _constants, _replacements, geoopt, nn  # noqa: F401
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
