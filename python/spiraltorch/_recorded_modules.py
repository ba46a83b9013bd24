"""The Python half of `RecordedModule` and `ManifoldMap`. Pickles refer to `make_recorded`."""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Any

from . import _core
from ._copies import _one_handle
from ._core import (
    IndexTensor,
    InvalidArgument,
    ManifoldMap,
    Mask,
    Module,
    Parameter,
    RecordedModule,
    SparseMatrix,
    Tensor,
    Unsupported,
)

_native: Any = _core

OUTER_MEMBER = "^"  # The member that holds what a recorded `forward` uses from enclosing modules.


def key_of(part: Any) -> tuple[bool, int]:
    """Returns a key that identifies a module, or that all handles of one tensor share."""
    is_module = isinstance(part, Module)
    return is_module, id(part) if is_module else _native._handle_identity(part)


# Inputs and outputs. A layout says how they are nested in tuples, lists and dictionaries.


def holds_inputs(x: Any) -> bool:
    """Whether it is a dictionary, a list or a tuple of inputs, and not the rows of one."""
    if not isinstance(x, list | tuple):
        return isinstance(x, dict)
    kinds = Tensor | IndexTensor | Mask | SparseMatrix
    return len(x) > 0 and (isinstance(x[0], kinds) or holds_inputs(x[0]))


def flattened(module: RecordedModule, args: tuple[Any, ...], kwargs: dict[str, Any]) -> list[Any]:
    """Lists the inputs of a call in the program's order, after checking their names and nesting."""
    layouts = json.loads(_native._recorded_arguments(module))

    # Inputs cannot be confused if the call or the example has no nesting, so then they are counted.
    is_flat = all("value" in layout for layout in layouts.values())
    if not kwargs and (is_flat or not any(isinstance(x, list | tuple | dict) for x in args)):
        is_list = [holds_inputs(x) and not isinstance(x, dict) for x in args]
        return [x for arg, has in zip(args, is_list, strict=True) for x in (arg if has else [arg])]

    def inputs(path: str, layout: dict[str, Any], x: Any) -> list[Any]:
        ((kind, content),) = layout.items()
        if kind == "value":
            return [x]
        keys = list(content if kind == "dict" else range(len(content)))
        is_sequence = isinstance(x, list | tuple)
        given = x.keys() if isinstance(x, dict) else range(len(x)) if is_sequence else None
        if given is None or set(given) != set(keys):
            items = "" if given is None else f" with the items {list(given)}"
            raise InvalidArgument(
                f"[{module.class_name}] {path}: got a {type(x).__name__}{items}, expected a {kind} "
                f"with the items {keys}, as in the example"
            )
        return [item for key in keys for item in inputs(f"{path}.{key}", content[key], x[key])]

    named = dict(zip(layouts, args, strict=False)) | kwargs
    if len(args) + len(kwargs) != len(layouts) or named.keys() != layouts.keys():
        raise TypeError(
            f"[{module.class_name}] arguments: got {len(args)} by position and {list(kwargs)} by "
            f"name, expected {list(layouts)}, as in the example"
        )
    return [x for name, layout in layouts.items() for x in inputs(name, layout, named[name])]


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


# Members as attributes.


def member(module: RecordedModule, name: str) -> Any:
    """Implements `__getattr__`."""
    members = dict(_native._members(module))
    members.pop(OUTER_MEMBER, None)
    if name not in members:
        raise AttributeError(
            f"the opened {module.class_name} has no attribute {name!r}. A file keeps only layers, "
            f"parameters and buffers, here {list(members)}"
        )
    return members[name]


def _is_inlined(part: Module) -> bool:
    """Whether a caller's program has the operations of this module, or of one of its items."""
    if not isinstance(part, RecordedModule):
        return any(map(_is_inlined, part.children()))
    try:
        part.signature()
    except Unsupported:
        return True
    return False


def _count_places(module: Module, wanted: Any) -> int:
    """Counts the names of a member, here and below. A program uses only one of them."""
    holders = [*module.modules()]
    holders += [x for m in holders for name, x in _native._members(m) if name == OUTER_MEMBER]
    return sum(key_of(x) == key_of(wanted) for m in holders for _, x in _native._members(m))


def replace(module: RecordedModule, name: str, new: Any) -> None:
    """Implements `__setattr__`. It refuses a replacement that the program would not use."""
    old, said = member(module, name), f"[{module.class_name}] {name}"
    kind = next(kind for kind in (Module, Parameter, Tensor) if isinstance(old, kind))
    if not isinstance(new, kind):
        raise TypeError(f"{said}: got a {type(new).__name__}, expected a {kind.__name__}")
    if isinstance(old, ManifoldMap) or (kind is Module and _is_inlined(old)):
        raise Unsupported(
            f"{said} cannot be replaced, because its operations were recorded as a part of its "
            "caller's. Replace a layer within it, or wrap it in an nn.Sequential before saving"
        )
    if _count_places(module, old) > 1:
        raise Unsupported(
            f"{said} cannot be replaced, because another part of the model shares it. Load other "
            "weights into it instead"
        )
    _native._replace_member(module, name, new)


# Pickles.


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
    for name, part in _native._members(module):
        if isinstance(part, Parameter):
            members[name] = _one_handle(part)
        else:
            members[name] = part if isinstance(part, Module) else tuple(part.shape)
    program = json.dumps(json.loads(_native._layer_settings(module))["program"])
    return make_recorded, (module.class_name, members, program), state
