"""Lets the heads that have a `bias` open the states and pickles that have an `offset`."""

from __future__ import annotations

import re
import weakref
from typing import Any

import torch
from torch import Tensor
from torch.nn.modules.module import register_module_module_registration_hook

from .._loading import is_stored, is_written
from .._offsets import convert_into, forget_conversion
from ._adapter_offsets import wrap_loaders_of_adapters
from ._layer import Layer


class ConvertsOffsets(Layer):
    """A head that converts a stored `offset`, which takes its weight and its curvature.

    It does so when these have been loaded. If the weight comes later, as a tied or a pruned one
    does, it does so in its first call.
    """

    weight: Any
    bias: Any
    _stored_offset: Tensor | None = None  # until it is converted
    _awaits_offset = True  # False once `from_pretrained` can no longer assign one
    _is_in_pretrained_model = False  # whether transformers 5 is building the head to load it

    def _offset_unit(self) -> float:
        """Converts an offset to a distance at the manifold's curvature."""
        raise NotImplementedError

    def _weight_key(self) -> str:
        return "weight"

    def _convert(self, offset: Tensor) -> None:
        if not (self.weight.is_meta or self.bias.is_meta):
            with torch.no_grad():
                root = float(-self._manifold().curvature) ** 0.5
            convert_into(self.bias, self.weight, offset, root * self._offset_unit())
            self._stored_offset = None

    def _converted_bias(self) -> Tensor | None:
        if self._stored_offset is not None:
            self._convert(self._stored_offset)
        bias: Tensor | None = self.bias
        return bias

    def __setstate__(self, state: dict[str, Any]) -> None:
        super().__setstate__(state)
        if "offset" in self._parameters or "offset" in vars(self):
            self.__dict__.pop("bias", None)  # an assigned one had no effect
            self.__dict__.pop("offset", None)
            offset = self._parameters["bias"] = self._parameters.pop("offset", None)
            self._stored_offset = None if offset is None else offset.detach().clone()
            self._convert_if_weight_is_ready()

    def _convert_if_weight_is_ready(self) -> None:
        if self._weight_key() in self._parameters:
            self._converted_bias()

    def _load_from_state_dict(self, state: Any, prefix: str, metadata: Any, *others: Any) -> None:
        offset = None if self.bias is None else state.pop(prefix + "offset", None)
        if offset is not None and not offset.is_meta:
            state[prefix + "bias"] = offset.detach().clone()  # PyTorch checks its shape
            fits = offset.shape == self.bias.shape
            self._stored_offset = offset.detach().clone() if fits else None
        elif prefix + "bias" in state and self.bias is not None:
            self._stored_offset = None
            forget_conversion(self.bias)
        waiting = self._stored_offset
        super()._load_from_state_dict(state, prefix, metadata, *others)
        self._stored_offset = waiting  # `assign=True` sets the bias, which forgets it

        if self._stored_offset is not None and prefix + self._weight_key() in state:
            missing, offset = others[1], self._stored_offset
            head: Any = weakref.proxy(self)  # the record of the load outlives it
            self._manifold()._call_when_loaded(missing, lambda: head._convert(offset))

    # `from_pretrained` calls no hook, and reads only the keys that the model's own state has. So on
    # the meta device the state also has the keys of other versions, which it then assigns.

    def _extra_keys(self) -> dict[str, Tensor]:
        """Maps each of these keys to a tensor of its shape."""
        return {} if self.bias is None else {"offset": self.bias}

    def _has_meta_weight(self) -> bool:
        weight = self._parameters.get(self._weight_key())
        return weight is not None and weight.is_meta

    def _save_to_state_dict(self, destination: Any, prefix: str, keep_vars: bool) -> None:
        super()._save_to_state_dict(destination, prefix, keep_vars)
        if self._has_meta_weight():
            for name, like in self._extra_keys().items():
                if self._awaits_offset and not keep_vars:
                    destination[prefix + name] = torch.empty_like(like, device="meta")
        elif self._stored_offset is not None:
            destination.pop(prefix + "bias", None)
            destination[prefix + "offset"] = self._stored_offset.detach()

    @property
    def offset(self) -> Tensor:
        """A placeholder that exists only while a loader fills the head."""
        is_loading = self._awaits_offset and (self._was_meta or self._has_meta_weight())
        if not is_loading or self.bias is None:
            raise AttributeError("offset")
        return torch.nn.Parameter(torch.empty_like(self.bias, device="meta"))

    def __setattr__(self, name: str, value: Any) -> None:
        if name != "offset":
            if name == "bias" and not self._was_meta:
                self._stored_offset = None
            super().__setattr__(name, value)
        elif self._was_meta and is_stored(value):
            self.__dict__["_stored_offset"] = value
        elif not self._was_meta or isinstance(value, torch.nn.Parameter):  # not a loader's filler
            raise AttributeError(
                f"[{self._name}] this layer has no offset: assign its bias, which raises a logit"
            )

    def _reset_unwritten(self) -> None:
        """transformers 5 calls this after it has read its file, and version 4 before."""
        weight = self._parameters.get(self._weight_key())
        if not is_stored(self._stored_offset) or (weight is not None and not is_written(weight)):
            self._stored_offset = None
        lacks_position = self.bias is not None and not is_written(self.bias)
        is_unread = self._has_meta_weight() and self._stored_offset is None
        self._awaits_offset, self._is_in_pretrained_model = lacks_position and is_unread, False

        super()._reset_unwritten()
        self._convert_if_weight_is_ready()


def _excuse_extra_keys(parent: torch.nn.Module, name: str, child: torch.nn.Module | None) -> None:
    """Keeps `from_pretrained` from reporting the keys of other versions as missing."""
    if child is None or not hasattr(type(parent), "_keys_to_ignore_on_load_missing"):
        return
    for path, head in child.named_modules(prefix=name, remove_duplicate=False):
        if isinstance(head, ConvertsOffsets):
            head._is_in_pretrained_model = torch.empty(0).is_meta
            patterns = [rf"(^|\.){re.escape(path)}\.{key}$" for key in head._extra_keys()]
            known: Any = parent._keys_to_ignore_on_load_missing or []
            vars(parent)["_keys_to_ignore_on_load_missing"] = type(known)([*known, *patterns])


def _notice_peft(parent: torch.nn.Module, _: str, child: torch.nn.Module | None) -> None:
    """PEFT wraps a module of `modules_to_save` before it loads an adapter."""
    if child is None or not hasattr(type(parent), "adapter_state_dict_load_map"):
        return
    if any(isinstance(x, ConvertsOffsets) for x in child.modules()):
        wrap_loaders_of_adapters(ConvertsOffsets)


register_module_module_registration_hook(_excuse_extra_keys)
register_module_module_registration_hook(_notice_peft)
