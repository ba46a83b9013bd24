"""A dict whose expensive values are computed when they are first read."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from functools import partial
from typing import Any


class _Deferred(partial[Any]):
    """A placeholder for a value that has not been read yet."""


class LazyDict(dict[str, Any]):
    """Behaves as a plain dict. Its copies and pickles are plain dicts."""

    @classmethod
    def deferring(cls, values: dict[str, Any], source: object, keys: Iterable[str]) -> LazyDict:
        """Returns `values`, with those of `keys` replaced by the attributes of `source`."""
        return cls(values | {key: _Deferred(getattr, source, key) for key in keys})

    def __getitem__(self, key: str) -> Any:
        if isinstance(value := super().__getitem__(key), _Deferred):
            self[key] = value = value()
        return value

    def __iter__(self) -> Iterator[str]:
        # Without this method, dict(self) and {**self} would bypass __getitem__.
        return super().__iter__()

    def __reduce__(self) -> tuple[Any, ...]:
        return dict, (dict(self),)


def _after_reading(method: Callable[..., Any], takes_key: bool) -> Callable[..., Any]:
    """Wraps a dict method so that the deferred values it reads are computed first."""

    def call(self: LazyDict, *arguments: Any) -> Any:
        if takes_key:
            _ = [self[key] for key in arguments[:1] if key in self]
        else:
            _ = [dict(each) for each in (self, *arguments) if isinstance(each, LazyDict)]
        return method(self, *arguments)

    return call


_BY_KEY = ("get", "pop", "setdefault")
for _name in (*_BY_KEY, "values", "items", "popitem", "__eq__", "__ne__", "__repr__"):
    setattr(LazyDict, _name, _after_reading(getattr(dict, _name), _name in _BY_KEY))
