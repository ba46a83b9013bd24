"""Excludes buffers that hold constants from the broadcasts of `DistributedDataParallel`.

Otherwise they would be broadcast in every forward pass, and a model without other buffers would
hang when one process evaluates it alone.
"""

from __future__ import annotations

import torch
from torch.nn.modules.module import register_module_module_registration_hook

from ._curvature import FIXED_CURVATURE
from ._embedding import NAMES_CHECKSUM, HyperbolicEmbedding
from ._manifolds import Manifold
from .nn import HyperbolicMultiheadAttention


def _exclude_constants(parent: torch.nn.Module, name: str, child: torch.nn.Module | None) -> None:
    """Adds fixed curvatures and checksums of names to the buffers that `DistributedDataParallel`
    ignores."""
    if child is not None and isinstance(parent, torch.nn.parallel.DistributedDataParallel):
        ignored: set[str] = getattr(parent, "parameters_to_ignore", set())
        for path, module in child.named_modules(remove_duplicate=False):
            if isinstance(module, Manifold):
                ignored.add(f"{path}.{FIXED_CURVATURE}".lstrip("."))
            elif isinstance(module, HyperbolicEmbedding):
                ignored.add(f"{path}.{NAMES_CHECKSUM}".lstrip("."))
            elif isinstance(module, HyperbolicMultiheadAttention):
                ignored.update(name for name, _ in module.named_buffers(path, recurse=False))


register_module_module_registration_hook(_exclude_constants)
