"""Gives an existing model hyperbolic attention."""

import re
import sys
from typing import Any, TypeVar

import torch

from ..._core import InvalidArgument
from .._inspection import names_in_forward, refusal, uses_registry
from ._hyperbolic_attention import HyperbolicMultiheadAttention, checked_curvature

_Model = TypeVar("_Model", bound=torch.nn.Module)

_NAME = "to_hyperbolic_attention"
_ATTENTION_FUNCTIONS = {"scaled_dot_product_attention", "multi_head_attention_forward"}


def _attention_in(module: torch.nn.Module, path: str) -> list[Any]:
    """Returns the modules to convert, or raises an error if other attention would stay flat."""
    if isinstance(module, HyperbolicMultiheadAttention):
        raise refusal(path, module, "has hyperbolic attention already")
    is_stock = type(module) is torch.nn.MultiheadAttention and "forward" not in vars(module)
    if is_stock or uses_registry(module):
        return [module]

    children = ((child, f"{path}.{name}".lstrip(".")) for name, child in module.named_children())
    found = [part for child in children for part in _attention_in(*child)]
    kind = getattr(module, "original_name", type(module).__name__)  # TorchScript keeps the name so
    is_named_so = re.search("Attention|Attn", kind) is not None and not found
    is_own = not _ATTENTION_FUNCTIONS.isdisjoint(names_in_forward(module))
    if is_named_so or is_own or isinstance(module, torch.nn.MultiheadAttention):
        advice = "call hyperbolic_attention in its code, or convert only other parts of the model"
        raise refusal(path, module, f"computes attention in its own way: {advice}")
    return found


def to_hyperbolic_attention(model: _Model, curvature: float = -0.01) -> _Model:
    """Gives a model `hyperbolic_attention` in place, with the same weights, and returns it.

    Each `torch.nn.MultiheadAttention` becomes a `HyperbolicMultiheadAttention`, whose curvatures
    are new parameters unless the layer is frozen. So convert before you create the optimiser.

    A model of Hugging Face's transformers gets the fixed `attention_curvature` in a copy of its
    configuration. To open it after `save_pretrained`, import `spiraltorch.torch.huggingface` first.

    Parameters
    ----------
    model : torch.nn.Module
        If it has other attention, it is refused and left unchanged. Such a module is recognised by
        the name of its class, or by a call of PyTorch's attention functions in its `forward`.
    curvature : float, default=-0.01
        The default hardly changes a trained model's results. For a new model, choose −1.
    """
    if not isinstance(model, torch.nn.Module):
        raise TypeError(f"[{_NAME}] model: got {type(model).__name__}, expected a torch.nn.Module")
    curvature, found = checked_curvature(_NAME, curvature), dict.fromkeys(_attention_in(model, ""))
    if not found:
        expected = "one with torch.nn.MultiheadAttention, or a transformer of Hugging Face"
        raise InvalidArgument(f"[{_NAME}] model: got one without attention, expected {expected}")

    is_pretrained = any(hasattr(x, "save_pretrained") or uses_registry(x) for x in model.modules())
    if is_pretrained and "transformers.modeling_utils" in sys.modules:
        from ..huggingface import _convert

        _convert(model, curvature)
    for layer in found:
        if not uses_registry(layer):
            layer.__class__ = HyperbolicMultiheadAttention
            # LoRA's parameters in `out_proj` do not count, since an adapter stores no curvature.
            own = layer.named_parameters(recurse=False)
            layer._curve(curvature, any(x.requires_grad for name, x in own if "weight" in name))
    return model
