"""The Python half of `RecordedModule` and `ManifoldMap`. Pickles refer to `make_recorded`."""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Any

from . import _core
from ._copies import _one_handle
from ._core import ManifoldMap, Module, Parameter, RecordedModule, Tensor

_native: Any = _core

OUTER_MEMBER = "^"  # The member that holds what a recorded `forward` uses from enclosing modules.


def arranged(layout: str, outputs: list[Any]) -> Any:
    """Puts the outputs into the tuples, lists and dictionaries that `forward` returned."""

    def filled(part: dict[str, Any], remaining: Iterator[Any]) -> Any:
        ((kind, content),) = part.items()
        if kind == "value":
            return next(remaining)
        if kind == "dict":
            return {key: filled(item, remaining) for key, item in content.items()}
        items = [filled(item, remaining) for item in content]
        return tuple(items) if kind == "tuple" else items

    return filled(json.loads(layout), iter(outputs))


def make_recorded(name: str, members: dict[str, Any], program: str) -> RecordedModule:
    """Rebuilds a pickled module. Buffers are given by shape, as the state has their values."""
    given = {key: Tensor(*x) if isinstance(x, tuple) else x for key, x in members.items()}
    module: RecordedModule = _native._recorded_module(name, given, program)
    return module


def reduced(module: RecordedModule | ManifoldMap) -> tuple[Any, ...]:
    """Implements `__reduce__`. The parameters are passed to the constructor, not in the state."""
    state = _native.Module.__getstate__(module) | {"parameters": {}}
    if isinstance(module, ManifoldMap):
        return ManifoldMap, (module.manifold, module.method), state

    members: dict[str, Any] = {}
    for name, member in _native._members(module):
        if isinstance(member, Parameter):
            members[name] = _one_handle(member)
        else:
            members[name] = member if isinstance(member, Module) else member.shape()
    program = json.dumps(json.loads(_native._layer_settings(module))["program"])
    return make_recorded, (module.class_name, members, program), state
