"""How a manifold keeps its curvature, and how that is saved, loaded, moved and replaced."""

# mypy: disable-error-code="untyped-decorator"

from __future__ import annotations

import functools
import math
import weakref
from typing import TYPE_CHECKING, Any, NamedTuple

import torch
from torch.utils.weak import WeakIdKeyDictionary

from .. import _bridge
from .._core import InvalidArgument
from . import _internals
from ._curvature import FIXED_CURVATURE, unrounded, unrounded_tensor
from ._loading import Loadable, is_stored, real_device
from ._modes import ScriptModule, jit_export, jit_ignore
from ._operands import can_wait_for
from ._wrappers import without_half_precision, wrap_for_manifolds

if TYPE_CHECKING:
    from collections.abc import Callable


class _Load(NamedTuple):
    """One call of `load_state_dict`, which visits a shared manifold under each of its names."""

    missing: list[str]  # PyTorch's list of missing keys, which identifies the call
    lacking: list[list[str]]  # the keys that are missing under each name
    curvatures: dict[str, Any]  # those seen so far
    callbacks: list[Callable[[], None]]


# Maps each manifold to its latest load.
_loads: Any = weakref.WeakKeyDictionary()
# Maps each copy in a state to the view that PyTorch would have there, and to its first value.
_views: Any = WeakIdKeyDictionary()


class StoredCurvature(Loadable):
    """A curvature that is a number with a buffer, a tensor of the user's, or a parameter."""

    _own_buffer: torch.Tensor | None = None  # the buffer that mirrors `_value`

    def _keep_curvature(self, given: float | torch.Tensor, value: float, learnable: bool) -> None:
        self._value = value
        self.given_curvature: torch.Tensor | None = None
        if learnable:
            self.log_curvature = torch.nn.Parameter(torch.tensor(math.log(-value)))
        elif isinstance(given, torch.Tensor):
            self.given_curvature = given
        self._was_meta = torch.empty(0).is_meta
        self._add_buffer()

    def _add_buffer(self) -> None:
        """Adds a buffer for the fixed curvature, for loaders that place one tensor at a time. The
        buffer is read only after it was replaced, because `half()` rounds it and a read waits for a
        GPU."""
        if self._is_fixed() and FIXED_CURVATURE not in self._buffers:
            self._buffers[FIXED_CURVATURE] = torch.full((), self._value, device=real_device())
        if self._own_buffer is None:
            self._own_buffer = self._buffers.get(FIXED_CURVATURE)

    def __setstate__(self, state: dict[str, Any]) -> None:
        wrap_for_manifolds()
        super().__setstate__(state)
        self._add_buffer()  # old pickles have no buffer

    def __setattr__(self, name: str, value: Any) -> None:
        if self._was_meta and is_stored(value):  # `from_pretrained` assigns it under each name
            seen = self.__dict__.setdefault("_pretrained_curvatures", {})
            if conflict := _conflict(seen, name, name, value):
                raise InvalidArgument(f"[from_pretrained] {conflict}")
        if name != FIXED_CURVATURE or name not in self._buffers:
            super().__setattr__(name, value)
        elif is_stored(value) or (value.is_cpu and not self._was_meta):  # value is initialised
            self._set_fixed(value)

    def _has_pretrained_curvature(self) -> bool:
        """Whether `from_pretrained` has read the curvature from its file, or is going to."""
        tensors = *self._parameters.values(), *self._buffers.values()
        return "_pretrained_curvatures" in vars(self) or any(map(is_stored, tensors))

    def _call_when_loaded(self, missing: list[str], callback: Callable[[], None]) -> None:
        """Calls back after each visit of the load that has this list of missing keys. Any one of a
        shared manifold's names may have the curvature."""
        _load_of(self, missing).callbacks.append(callback)

    def _set_fixed(self, stored: torch.Tensor) -> None:
        value = unrounded(stored, self._value)
        _bridge.space_of(None, value)  # validates the curvature
        self._value = value
        if self.given_curvature is not None:
            self.given_curvature.detach().fill_(value)
        buffer = self._buffers.get(FIXED_CURVATURE)
        if buffer is not None:
            self._renew_buffer(buffer, stored.device if buffer.is_meta else buffer.device)

    def _follow(self, source: Any) -> None:
        """Takes the fixed curvature of the manifold that an `AveragedModel` averages."""
        are_fixed = isinstance(source, StoredCurvature) and self._is_fixed() and source._is_fixed()
        if are_fixed and float(self.curvature) != float(source.curvature):
            self._set_fixed(source.fixed_curvature)

    def _renew_buffer(self, like: torch.Tensor, device: torch.device) -> None:
        self._own_buffer = torch.full_like(like, self._value, device=device)
        self._buffers[FIXED_CURVATURE] = self._own_buffer

    def _apply(self, fn: Any, *arguments: Any, **options: Any) -> Any:
        """`to`, `half` and `to_empty` replace the buffer, but do not change the curvature. A
        learnable one stays in float32, since rounding it would move the rim past points."""
        if not self._is_fixed():
            fn = functools.partial(without_half_precision, fn)
        before = self._buffers.get(FIXED_CURVATURE)
        if before is not None and before is not self._own_buffer and not before.is_meta:
            self._set_fixed(before)
        super()._apply(fn, *arguments, **options)
        after = self._buffers.get(FIXED_CURVATURE)
        if after is not None and after is not self._own_buffer:
            self._renew_buffer(after, after.device)
        return self

    def _replaced_curvature(self, buffer: torch.Tensor) -> float | torch.Tensor | None:
        """Returns the curvature in a buffer that `functional_call`, an exporter or a loader has
        substituted, or None if the manifold's own curvature applies."""
        if buffer.is_meta:
            return None
        if buffer.requires_grad or not can_wait_for(buffer):
            return unrounded_tensor(buffer, self._value, self._own_buffer)
        value = unrounded(buffer, self._value)
        if value != self._value:
            _bridge.space_of(None, value)  # validates the curvature
            return value
        if not buffer.is_cpu:  # wait for a GPU only once
            self._own_buffer = buffer
        return None

    @property
    def curvature(self) -> float | torch.Tensor:
        """The curvature: a negative number, or a tensor if it has a gradient."""
        if "log_curvature" in self._parameters or self._is_substituted():
            return -self.log_curvature.exp()
        buffer = self._buffers.get(FIXED_CURVATURE)
        if buffer is not None and buffer is not self._own_buffer:
            replaced = self._replaced_curvature(buffer)
            if replaced is not None:
                return replaced
        return self._value if self.given_curvature is None else self.given_curvature

    @property
    def fixed_curvature(self) -> torch.Tensor | None:
        """The curvature as stored in the `state_dict`, or None if it is trained."""
        if not self._is_fixed():
            return None
        return torch.tensor(float(self.curvature), dtype=torch.float64, device="cpu")

    def reset_parameters(self) -> None:
        """Sets a learnable curvature to its initial value."""
        if "log_curvature" in self._parameters:
            torch.nn.init.constant_(self.log_curvature, math.log(-self._value))

    def _curvature(self) -> float | torch.Tensor:
        return self.curvature

    def _is_fixed(self) -> bool:
        given, is_learnable = self.given_curvature, self._parameters or self._is_substituted()
        return not is_learnable and (given is None or not given.requires_grad)

    def _is_substituted(self) -> bool:
        """Whether the parameter has become another kind of attribute: a plain tensor in a replica
        of `DataParallel`, or a property by `torch.nn.utils.parametrize`."""
        if "log_curvature" in self.__dict__:
            return True
        return "parametrizations" in self._modules and hasattr(type(self), "log_curvature")

    def _save_to_state_dict(self, destination: Any, prefix: str, keep_vars: bool) -> None:
        super()._save_to_state_dict(destination, prefix, keep_vars)
        destination.pop(prefix + FIXED_CURVATURE, None)
        if self._is_fixed():
            destination[prefix + FIXED_CURVATURE] = self.fixed_curvature
        for name in () if keep_vars else self._parameters:
            _unshare(destination, prefix, name)

    # A traced module keeps the methods marked `jit.ignore` only if it also exports a method. That
    # makes TorchScript compile the properties too. Other subclasses may have arbitrary properties,
    # so only the classes of `_manifolds` export a method.
    __jit_unused_properties__ = ("curvature", "fixed_curvature", "_is_hf_initialized")

    @jit_export
    def _exported(self) -> None:
        pass

    def __init_subclass__(cls, **options: Any) -> None:
        super().__init_subclass__(**options)
        if cls.__module__ != f"{__package__}._manifolds":
            cls._exported = None  # type: ignore[assignment, unused-ignore]

    @jit_ignore
    def _load_from_state_dict(
        self,
        state: Any,
        prefix: str,
        metadata: Any,
        strict: bool,
        missing: list[str],
        unexpected: list[str],
        errors: list[str],
    ) -> None:
        others = prefix, metadata, strict, missing, unexpected, errors
        key = prefix + FIXED_CURVATURE
        if FIXED_CURVATURE in metadata and key not in state:  # by `state_to_torch` up to 0.14.0
            is_traced = isinstance(self, ScriptModule)
            if hasattr(self, FIXED_CURVATURE) if is_traced else self._is_fixed():
                value = torch.tensor(metadata[FIXED_CURVATURE], dtype=torch.float64, device="cpu")
                state = {**state, key: value}
        if isinstance(self, ScriptModule):
            state = _state_for_trace(self, state, key, errors)
            _internals.load_as_plain_module(self, state, *others)
            return
        _, lacking, curvatures, callbacks = _load_of(self, missing)
        for name in (*self._parameters, FIXED_CURVATURE):
            if prefix + name not in state:
                continue
            stored = state[prefix + name] = _as_shared(state[prefix + name])
            if _is_view(stored, self._parameters.get(name)):
                continue
            if conflict := _conflict(curvatures, name, prefix + name, stored):
                errors.append(f"[load_state_dict] {conflict}")
                return

        if self._is_fixed() and key in state:
            self._set_fixed(state.pop(key))
        elif key in state and _is_curvature_of(self, state[key]):
            del state[key]  # any other value is an unexpected key
        start = len(missing)
        super()._load_from_state_dict(state, *others)
        if key in missing[start:]:  # it was read above, or 0.2.0 did not store it
            missing.remove(key)

        # A shared manifold needs only one key, since `safetensors.torch.save_model` keeps only one.
        lacking.append(missing[start:])
        if not all(lacking):
            excused = {key for keys in lacking for key in keys}
            missing[:] = [key for key in missing if key not in excused]
        for callback in callbacks:
            callback()


def _load_of(manifold: StoredCurvature, missing: list[str]) -> _Load:
    if manifold not in _loads or _loads[manifold].missing is not missing:
        _loads[manifold] = _Load(missing, [], {}, [])
    load: _Load = _loads[manifold]
    return load


def _is_curvature_of(manifold: StoredCurvature, stored: Any) -> bool:
    own = torch.as_tensor(manifold.curvature).detach()
    return not own.is_meta and math.isclose(float(stored), own.item(), rel_tol=1e-6)


def _conflict(seen: dict[str, Any], name: str, key: str, stored: Any) -> str | None:
    """Returns a message if a state has different values for one tensor of a shared manifold."""
    is_plain = type(stored) in (torch.Tensor, torch.nn.Parameter)
    if not (is_plain and stored.numel() == 1 and can_wait_for(stored)):
        return None
    value = stored.item()
    other_key, other = seen.setdefault(name, (key, value))
    if not abs(value - other) > 1e-6 * (1 + abs(other)):
        return None
    return (
        f"{other_key!r} is {other:g} and {key!r} is {value:g}, but both curvatures load into one "
        "manifold: give these layers separate manifolds"
    )


def _state_for_trace(traced: Any, state: Any, key: str, errors: list[str]) -> Any:
    """A fixed curvature is a constant of the trace, so a state may omit it, but not change it."""
    buffer = getattr(traced, FIXED_CURVATURE, None)
    if buffer is None:
        return state
    if key in state and unrounded(state[key], traced._value) != traced._value:
        errors.append(
            f"[load_state_dict] {key}: got {float(state[key]):g}, expected {traced._value:g}, "
            "which is a constant of the trace: load the state first, and trace again"
        )
    return {**state, key: buffer}


def _unshare(state: Any, prefix: str, name: str) -> None:
    """Replaces the entry of a shared parameter by a copy, because safetensors refuses keys that
    share memory. The first entry, whose name `named_parameters` has too, stays a view."""
    entry = state.get(prefix + name)
    for key, other in state.items():
        if key.endswith(name) and key != prefix + name and _is_view(entry, other):
            state[prefix + name] = copy = entry.clone()
            _views[copy] = entry, entry.clone()
            return


def _is_view(entry: Any, other: Any) -> bool:
    """Whether an entry of a state has the memory of another tensor."""
    if type(entry) is not torch.Tensor or type(other) not in (torch.Tensor, torch.nn.Parameter):
        return False
    return not entry.is_meta and other.device == entry.device and bool(entry.is_set_to(other))


def _as_shared(entry: Any) -> Any:
    """Returns the view that a copy by `_unshare` stands for, unless the copy was changed."""
    view, original = (
        _views.get(entry, (None, None)) if type(entry) is torch.Tensor else (None, None)
    )
    return view if view is not None and torch.equal(entry, original) else entry
