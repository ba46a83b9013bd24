"""Hyperbolic geometry inside PyTorch models: operations that PyTorch differentiates through.

`nn` has the layers and losses, `geoopt` has geoopt's interface, and `huggingface` lets transformers
open models with hyperbolic attention. The other modules are private. Those with public classes keep
their names, because stored pickles name them.

- `_manifolds`, `_parameters`, `_optim`, `_embedding`, `_distributions`, `_topk` and `_state` define
  the public names.
- `_fused` has the operations of the layers, and `_launch` calls their kernels. The GPU's kernels
  are in `kernels`.
- `_modes` says whether a call is eager, compiled, or portable (exported, traced or transformed).
- `_operations` chooses how to compute an operation of a manifold, which `_operands` has checked:
    - `_functions` runs the core's kernels under autograd, through `_native`, which lends them
      PyTorch's memory and streams;
    - `_compiled` wraps those as custom operations for `torch.compile`;
    - `_formulas` has the geometry in PyTorch's own operations, for float64 and portable calls, with
      the functions of `_elementary`;
    - `_pairs` computes `dist_matrix` as a matrix product, on a GPU through `_fused.pairs`.
- `_means` computes means of sets, for the manifolds and for the formula of the ball's batch norm.
- `_recomputation` gives second derivatives to kernels and to backward passes written by hand.
- `_curvature` handles curvatures that are tensors, and `_curvature_gradient` their gradients.
- `_stored_curvature` saves and loads a manifold's curvature.
- `_offsets` converts the stored offsets of heads to biases.
- `_torchscript` lets geoopt be imported where PyTorch has no `torch.jit.script`.
- `_inspection` recognises the attention of models that are to be converted.
- `_loading` initialises the tensors that a file of pretrained weights lacks.
- `_internals` has most private names of PyTorch, and `_wrappers` all wrappers of its methods.
- `_replacements` and `_constants` install hooks for loaders and for `DistributedDataParallel`.
"""

try:
    import torch as _torch
except ImportError as error:
    raise ImportError(
        "[spiraltorch.torch] PyTorch: not found, install it: pip install torch"
    ) from error

from .._core import _expect_leaks  # type: ignore[attr-defined]
from . import _constants, _replacements, geoopt, nn  # noqa: F401
from ._distributions import WrappedNormal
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
    "WrappedNormal",
    "embedding_module",
    "geoopt",
    "nn",
    "state_from_torch",
    "state_to_torch",
    "topk",
]

_expect_leaks()  # PyTorch keeps graphs that live when the interpreter ends, and what they hold
del _expect_leaks, _torch
