"""Lets the adapters of PEFT open whose `modules_to_save` have a head with an `offset`.

Both loaders of adapters read only the keys that the head has now, so the head never sees an offset.
"""

from __future__ import annotations

import functools
import inspect
import sys
from typing import Any

import torch


def _saved_heads(model: torch.nn.Module, kind: type) -> list[tuple[str, str, str, Any]]:
    """Returns each copy of a head with its adapter, its path, and its path in a file."""
    found = []
    for path, head in model.named_modules():
        wrapper, _, rest = path.partition(".modules_to_save.")
        if rest and isinstance(head, kind):
            adapter, dot, inner = rest.partition(".")
            found.append((adapter, path, wrapper + dot + inner, head))
    return found


def _for_peft(load: Any, kind: type) -> Any:
    @functools.wraps(load)
    def load_offsets(
        model: Any, peft_model_state_dict: Any, adapter_name: str = "default", *a: Any, **k: Any
    ) -> Any:
        state = dict(peft_model_state_dict)
        for adapter, path, stored, _ in _saved_heads(model, kind):
            if adapter == adapter_name and f"{stored}.offset" in state:
                # PEFT demands a bias, and passes other keys on. The head prefers the offset.
                state[f"{stored}.bias"] = state[f"{path}.offset"] = state.pop(f"{stored}.offset")
        return load(model, state, adapter_name, *a, **k)

    return load_offsets


def _for_transformers(load: Any, read: Any, kind: type) -> Any:
    @functools.wraps(load)
    def load_offsets(model: Any, state_dict: Any, checkpoint_files: Any, *a: Any, **k: Any) -> Any:
        result = load(model, state_dict, checkpoint_files, *a, **k)
        for _, path, stored, head in _saved_heads(model, kind):
            report, key = result[0], f"{stored}.offset"
            is_loaded = f"{path}.{head._weight_key()}" not in report.missing_keys
            if is_loaded and key in report.unexpected_keys:
                for state in [state_dict] if state_dict else map(read, checkpoint_files):
                    for name in {key, f"base_model.model.{key}"} & state.keys():
                        head._convert(state[name])
                        report.missing_keys.discard(f"{path}.bias")
                        report.unexpected_keys.discard(key)
        return result

    return load_offsets


@functools.cache
def wrap_loaders_of_adapters(kind: type) -> None:
    """Wraps both loaders for the heads of this class. PEFT has been imported."""
    for name in "peft", "peft.peft_model":
        module: Any = sys.modules[name]
        module.set_peft_model_state_dict = _for_peft(module.set_peft_model_state_dict, kind)

    if (models := sys.modules.get("transformers.modeling_utils")) is not None:
        load = inspect.getattr_static(models.PreTrainedModel, "_load_pretrained_model", None)
        if isinstance(load, staticmethod):  # as in version 5
            wrapped = _for_transformers(load.__func__, models.load_state_dict, kind)
            models.PreTrainedModel._load_pretrained_model = staticmethod(wrapped)
