"""Lets Hugging Face's transformers open the models that `nn.to_hyperbolic_attention` has converted.

Import this module before `from_pretrained`. It needs transformers 5. A model whose configuration
has an `attention_curvature` then has hyperbolic attention, and refuses every other kind.
"""

from __future__ import annotations

import copy
import functools
from typing import Any

import torch
import transformers
from torch import Tensor
from transformers.integrations.sdpa_attention import sdpa_attention_forward
from transformers.masking_utils import sdpa_mask

from .._core import Unsupported
from ._fused.attention.heights import centroids, rows
from .nn._conversion import refusal, uses_registry
from .nn._hyperbolic_attention import checked_curvature

__all__: list[str] = []

# Saved models have this name. Without this module, transformers shows it in its error.
_IMPLEMENTATION = "hyperbolic (import spiraltorch.torch.huggingface)"
_NAME = "spiraltorch.torch.huggingface"
_Model: Any = transformers.PreTrainedModel


def _curvature_of(module: Any) -> float | None:
    return getattr(module.config, "attention_curvature", None)


def _attend(module: Any, *operands: Any, scaling: float | None = None, **options: Any) -> Any:
    """The function of transformers applies masks, biases of positions and groups of heads."""
    for name in "softcap", "s_aux":
        if options.get(name) is not None:
            raise Unsupported(f"[{_NAME}] hyperbolic attention does not support {name}")
    curvature = checked_curvature(_NAME, _curvature_of(module))
    q, k, v = (x.transpose(1, 2) for x in operands[:3])
    scaling = int(q.shape[-1]) ** -0.5 if scaling is None else scaling
    extended = (x.transpose(1, 2) for x in rows(q, k, v, curvature))
    means: Tensor
    means, _ = sdpa_attention_forward(module, *extended, *operands[3:], scaling=scaling, **options)
    return centroids(means, v.shape[-1], curvature).contiguous(), None


def _check(model: torch.nn.Module, layers: list[Any]) -> None:
    """Raises an error unless the converted model would be complete, also when it is reopened."""
    served: set[torch.nn.Module] = set()
    for path, owner in model.named_modules():
        parts = set(owner.modules()) if isinstance(owner, _Model) else set()
        served |= parts
        if any(isinstance(part, torch.nn.MultiheadAttention) for part in parts):
            reason = "would reopen with a flat torch.nn.MultiheadAttention"
            raise refusal(path, owner, f"{reason}: convert that layer in the model's __init__")
        if parts and _curvature_of(owner) is not None:
            raise refusal(path, owner, "has hyperbolic attention already")

    for path, part in model.named_modules():
        if part in layers and part not in served:
            raise refusal(path, part, "is only a part of a PreTrainedModel: convert that model")
        if (
            isinstance(part, _Model)
            and not part._supports_sdpa
            and any(map(uses_registry, part.modules()))
        ):
            raise refusal(path, part, "does not support scaled_dot_product_attention")
        if part in layers and getattr(part.config, "attn_logit_softcapping", None) is not None:
            raise refusal(path, part, "caps its scores, which fused attention cannot do")


def _convert(model: torch.nn.Module, layers: list[Any], curvature: float) -> None:
    """Makes the `layers` of a model, which use the registry, hyperbolic."""
    _check(model, layers)
    if not layers:
        return

    # Other models may share the configurations, so change copies.
    memo: dict[int, Any] = {}
    for module in model.modules():
        for name, value in list(vars(module).items()):
            if isinstance(value, transformers.PretrainedConfig):
                setattr(module, name, copy.deepcopy(value, memo))
    for config in memo.values():
        if isinstance(config, transformers.PretrainedConfig):
            config.attention_curvature = curvature
            config._attn_implementation = _IMPLEMENTATION

    # An adapter of PEFT would name the flat model as its base, and reopen with that.
    for module in model.modules():
        if isinstance(module, _Model):
            module.name_or_path = ""
        for adapter in vars(module).get("peft_config", {}).values():
            adapter.base_model_name_or_path = None


def _keep_models_hyperbolic() -> None:
    """Transformers neither saves the choice of an attention function nor protects it."""
    choose, save = _Model.get_correct_attn_implementation, _Model.save_pretrained

    @functools.wraps(choose)
    def choose_by_curvature(
        self: Any, requested_attention: Any, *others: Any, **options: Any
    ) -> Any:
        if _curvature_of(self) is None:
            return choose(self, requested_attention, *others, **options)
        if requested_attention not in (None, _IMPLEMENTATION):
            raise Unsupported(
                f"[{_NAME}] attn_implementation: got {requested_attention!r}, expected none, "
                "because the model has hyperbolic attention"
            )
        return _IMPLEMENTATION

    @functools.wraps(save)
    def save_with_choice(self: Any, *arguments: Any, **options: Any) -> Any:
        curvature = _curvature_of(self)
        if any(_curvature_of(part) != curvature for part in filter(uses_registry, self.modules())):
            raise Unsupported(
                "[save_pretrained] a part of the model has a curvature that would not be saved: "
                "pass the whole model to to_hyperbolic_attention"
            )
        if curvature is not None:  # a configuration reads this key, but does not keep it
            self.config.attn_implementation = _IMPLEMENTATION
        return save(self, *arguments, **options)

    _Model.get_correct_attn_implementation = choose_by_curvature
    _Model.save_pretrained = save_with_choice


transformers.AttentionInterface.register(_IMPLEMENTATION, _attend)
transformers.AttentionMaskInterface.register(_IMPLEMENTATION, sdpa_mask)
_keep_models_hyperbolic()
