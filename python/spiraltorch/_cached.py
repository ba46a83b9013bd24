"""The results that native objects compute once, so that indexing them in a loop is cheap."""

from __future__ import annotations

import weakref
from collections.abc import Iterable
from typing import Any, NoReturn

_CACHES: dict[int, dict[str, Any]] = {}


def cache_of(owner: object) -> dict[str, Any]:
    """Returns a dict that lives as long as `owner`, which has no attributes of its own."""
    key = id(owner)
    if key not in _CACHES:
        weakref.finalize(owner, _CACHES.pop, key, None).atexit = False
    return _CACHES.setdefault(key, {})


def forget(owner: object) -> None:
    """Replaces the cache of `owner`, which also drops what another thread is about to store."""
    if id(owner) in _CACHES:
        _CACHES[id(owner)] = {}


class ReadOnlyList(list[Any]):
    """A list that refuses changes. Its copies, slices, sums and pickles are plain lists."""

    __slots__ = ()

    def _refuse(self, *arguments: Any, **options: Any) -> NoReturn:
        raise TypeError("this list is read-only: change a copy, such as list(x) or sorted(x)")

    append = extend = insert = pop = remove = clear = sort = reverse = _refuse
    __setitem__ = __delitem__ = _refuse

    def __iadd__(self, other: Iterable[Any]) -> Any:  # type: ignore[misc]
        return [*self, *other]

    def __imul__(self, count: Any) -> Any:  # type: ignore[misc]
        return self * count

    def __reduce__(self) -> tuple[Any, ...]:
        return list, (list(self),)
