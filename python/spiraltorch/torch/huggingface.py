"""Lets transformers 5 open the models of `nn.to_hyperbolic_attention`: import this module first.

A model whose configuration has an `attention_curvature` then refuses every other kind of attention.
"""

from __future__ import annotations

import copy
import functools
from typing import Any

import torch
import transformers
from transformers.integrations.sdpa_attention import sdpa_attention_forward
from transformers.masking_utils import sdpa_mask

from .._core import Unsupported
from ._fused.attention.heights import centroids, rows
from ._inspection import refusal, uses_registry
from .nn._hyperbolic_attention import checked_curvature

# Saved models have this name. Without this module, transformers shows it in its error.
_IMPLEMENTATION = "hyperbolic (import spiraltorch.torch.huggingface)"
_Model: Any = transformers.PreTrainedModel
_choose = _Model.get_correct_attn_implementation
_Config: Any = transformers.PretrainedConfig
_implementation = _Config._attn_implementation


def _curvature_of(module: Any) -> float | None:
    return getattr(module.config, "attention_curvature", None)


def _attend(module: Any, query: Any, key: Any, value: Any, *others: Any, **options: Any) -> Any:
    """The function of transformers applies masks, biases of positions and groups of heads."""
    curvature = checked_curvature(__name__, _curvature_of(module))
    q, k, v = (x.transpose(1, 2) for x in (query, key, value))
    if options.get("scaling") is None:
        options["scaling"] = int(q.shape[-1]) ** -0.5
    extended = (x.transpose(1, 2) for x in rows(q, k, v, curvature))
    means, _ = sdpa_attention_forward(module, *extended, *others, **options)
    return centroids(means, v.shape[-1], curvature).contiguous(), None


def _convert(model: torch.nn.Module, curvature: float) -> None:
    """Converts the attention of all models of transformers within `model`, or raises an error."""
    owners = {part: x for x in model.modules() if isinstance(x, _Model) for part in x.modules()}
    for path, part in model.named_modules():
        if isinstance(part, torch.nn.MultiheadAttention) and part in owners:
            raise refusal(path, part, "would reopen flat: convert it in its model's __init__")
        if not uses_registry(part):
            continue
        if part not in owners:
            raise refusal(path, part, "is only a part of a PreTrainedModel: convert that model")
        if _curvature_of(part) is not None:
            raise refusal(path, part, "has hyperbolic attention already")
        if not owners[part]._supports_sdpa or getattr(part, "attn_logit_softcapping", None):
            raise refusal(path, part, "needs more than scaled_dot_product_attention computes")

    # Other models may share the configurations, so change copies. And an adapter of PEFT would name
    # the flat model as its base, and reopen with that.
    copies: dict[int, Any] = {}
    for module in model.modules() if any(map(uses_registry, owners)) else ():
        for name, value in list(vars(module).items()):
            if isinstance(value, transformers.PretrainedConfig):
                setattr(module, name, config := copy.deepcopy(value, copies))
                config.attention_curvature, config._attn_implementation = curvature, _IMPLEMENTATION
                config.attn_implementation = _IMPLEMENTATION  # a part may be opened on its own
        if isinstance(module, _Model):
            module.name_or_path = ""
            module.register_state_dict_pre_hook(_name_as_base)
        for adapter in vars(module).get("peft_config", {}).values():
            adapter.base_model_name_or_path = None


def _name_as_base(model: Any, *_: Any) -> None:
    """Runs before a save. An adapter that was loaded into the model still names its former base."""
    for adapter in vars(model).get("peft_config", {}).values():
        adapter.base_model_name_or_path = model.name_or_path or None


def _check_request(requested: Any) -> None:
    if requested not in (None, _IMPLEMENTATION):
        found = f"attn_implementation: got {requested!r}"
        raise Unsupported(f"[{__name__}] {found}, but the model has hyperbolic attention: omit it")


def _set_implementation(config: Any, value: Any) -> None:
    """Whisper's `generate` and many programs assign "eager" to a configuration directly."""
    if getattr(config, "attention_curvature", None) is not None:
        _check_request(value.get("") if isinstance(value, dict) else value)
        value = _IMPLEMENTATION if value is None else value
    _implementation.fset(config, value)


@functools.wraps(_choose)
def _choose_by_curvature(self: Any, requested_attention: Any, *others: Any, **options: Any) -> Any:
    if _curvature_of(self) is None:
        return _choose(self, requested_attention, *others, **options)
    _check_request(requested_attention)
    return _IMPLEMENTATION


def _with_one_curvature(method: Any) -> Any:
    """Wraps a method so that it refuses a model whose configuration does not describe its parts."""

    @functools.wraps(method)
    def checked(self: Any, *arguments: Any, **options: Any) -> Any:
        curvature = _curvature_of(self)
        if any(_curvature_of(part) != curvature for part in filter(uses_registry, self.modules())):
            advice = "build all parts from its configuration, and convert the whole model"
            raise Unsupported(f"[{__name__}] a model's parts differ from it in curvature: {advice}")
        if curvature is not None:  # a configuration reads this key, but does not keep it
            self.config.attn_implementation = _IMPLEMENTATION
            if _name_as_base not in self._state_dict_pre_hooks.values():
                self.register_state_dict_pre_hook(_name_as_base)
        return method(self, *arguments, **options)

    return checked


transformers.AttentionInterface.register(_IMPLEMENTATION, _attend)
transformers.AttentionMaskInterface.register(_IMPLEMENTATION, sdpa_mask)
_Model.get_correct_attn_implementation = _choose_by_curvature
_Config._attn_implementation = _implementation.setter(_set_implementation)
_Model.post_init = _with_one_curvature(_Model.post_init)
_Model.save_pretrained = _with_one_curvature(_Model.save_pretrained)
