"""Signatures of the core's classes for `inspect`, which notebooks use."""

from __future__ import annotations

TYPE_CHECKING = False  # importing typing is slow
if TYPE_CHECKING:
    from inspect import Signature
    from types import ModuleType
    from typing import Any


class ConstructorSignature:
    """Reads a constructor's signature from the bindings. A subclass may define its own."""

    def __get__(self, instance: Any, owner: type) -> Signature:
        import inspect
        import re

        stated = getattr(getattr(owner, "__init__", None), "__nb_signature__", None)
        if stated is None:
            raise AttributeError("__signature__")
        text, _, defaults = stated[0]

        def default(place: re.Match[str]) -> str:
            number = int(place[2])
            return defaults[number] if place[1] else f"defaults[{number}]"

        # Parses "def __init__(self, dim: int = \0) -> None", where \=0 is a default in source form.
        source = re.sub(r"\\(=?)(\d+)", default, text)
        scope = {"defaults": defaults}
        exec(f"from __future__ import annotations\n{source}: ...", scope)
        whole = inspect.signature(scope["__init__"])
        return whole.replace(parameters=list(whole.parameters.values())[1:])


def install(core: ModuleType) -> None:
    for thing in list(vars(core).values()):
        if isinstance(thing, type) and "__init__" in vars(thing):
            thing.__signature__ = ConstructorSignature()  # type: ignore[attr-defined]
