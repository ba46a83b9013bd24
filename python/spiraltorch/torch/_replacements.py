"""A hook that keeps a parameter's class and manifold when a loader replaces the parameter.

`_loading` describes how such loaders work.
"""

from __future__ import annotations

from typing import Any

import torch
from torch.nn.modules.module import register_module_parameter_registration_hook

from .._warnings import ModelWarning, warn
from . import _internals
from ._curvature import CurvatureParameter
from ._loading import Loadable, is_stored
from ._parameters import ManifoldParameter
from ._wrappers import KEPT_MODULES


def _replacement(module: torch.nn.Module, name: str, new: torch.nn.Parameter) -> Any:
    """Returns the parameter to register instead of `new`, or None to register `new`."""
    old = module._parameters.get(name)
    is_loading = old is not None and old.is_meta
    if isinstance(module, Loadable):
        is_loading = is_loading or module._was_meta or torch.empty(0).is_meta
        module._was_meta = is_loading
        if is_loading and is_stored(old) and not (old.is_meta or is_stored(new)):
            return old  # the manifold is shared by loaded layers and new ones
    is_loading = is_loading or is_stored(new)  # `to_torch()` makes no meta tensors

    if isinstance(old, ManifoldParameter) and type(new) is torch.nn.Parameter:
        if id(module) in KEPT_MODULES:
            return None
        if not is_loading and getattr(old.manifold, "name", "") != "Euclidean":
            warn(
                f"[{type(module).__name__}] a plain Parameter replaces {name!r}, which held points "
                f"of {old.manifold}, so optimisers will take Euclidean steps. To keep the "
                "manifold, assign a ManifoldParameter",
                ModelWarning,
            )

    # Points stay on their manifold, and a fixed curvature stays fixed.
    is_special = isinstance(old, ManifoldParameter | CurvatureParameter)
    if is_loading and is_special and type(new) is torch.nn.Parameter:
        kept = _internals.make_subclass(type(old), new.detach(), old.requires_grad)
        kept.__dict__.update(old.__dict__ | new.__dict__)
        kept.__dict__.pop("_cached", None)
        return kept
    return None


register_module_parameter_registration_hook(_replacement)
