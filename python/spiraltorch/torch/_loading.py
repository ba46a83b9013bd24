"""Support for loaders that place one tensor at a time, in place of `load_state_dict`.

transformers builds a model on the meta device, and its `from_pretrained` replaces each parameter by
a plain one: the stored values, or else uninitialised memory, which it then initialises only in the
classes of modules that it knows. It marks the stored tensors, and afterwards each module, with the
attribute `_is_hf_initialized`.
"""

from __future__ import annotations

from typing import Any

import torch
from torch import Tensor

from ._internals import version_of


def is_stored(x: Tensor | None) -> bool:
    """Whether transformers has read this tensor from a file, or is going to."""
    return getattr(x, "_is_hf_initialized", False)


def is_written(x: Tensor) -> bool:
    """Whether a loader has given this tensor values, or has left it on the meta device."""
    return x.is_meta or is_stored(x) or not (x.is_inference() or version_of(x) == 0)


def real_device() -> torch.device:
    """The default device, or the CPU in place of the meta device."""
    probe = torch.empty(0)
    return torch.device("cpu") if probe.is_meta else probe.device


class Loadable(torch.nn.Module):
    """A module that initialises the tensors missing from a `from_pretrained` checkpoint."""

    _was_meta = False  # stays True until transformers has finished loading the module
    _is_finished = False

    @property
    def _is_hf_initialized(self) -> bool:
        return self._is_finished

    @_is_hf_initialized.setter
    def _is_hf_initialized(self, is_finished: bool) -> None:
        self._is_finished = is_finished
        if is_finished and self._was_meta and not torch.empty(0).is_meta:
            self._reset_unwritten()
            self._was_meta = False

    def _reset_unwritten(self) -> None:
        """Initialises only the tensors not yet written, by `reset_parameters` on a shallow copy."""

        def is_unwritten(x: Tensor | None) -> bool:
            return x is not None and not is_written(x)

        def shared(tensors: dict[str, Any]) -> dict[str, Any]:
            return {
                name: x if x is None or is_unwritten(x) else torch.empty_like(x, device="meta")
                for name, x in tensors.items()
            }

        tensors = *self._parameters.values(), *self._buffers.values()
        if hasattr(self, "reset_parameters") and any(map(is_unwritten, tensors)):
            twin: Any = object.__new__(type(self))
            twin.__dict__.update(self.__dict__)
            twin._parameters, twin._buffers = shared(self._parameters), shared(self._buffers)
            twin.reset_parameters()
