"""The list of a result whose items have names."""

from __future__ import annotations

from numbers import Integral
from typing import Any


def _name_of(item: Any) -> Any:
    """The list's owner may have appended other things, which stand for themselves."""
    return item[0] if isinstance(item, tuple) and item else getattr(item, "name", item)


class _EqualToList(type):
    """Makes a class equal to `list`, so that tables of types, as in PyYAML, find it as a list."""

    def __eq__(cls, other: object) -> bool:
        return other is cls or other is list

    def __hash__(cls) -> int:
        return hash(list)


class NamedList(list[Any], metaclass=_EqualToList):
    """Pairs of a name and a value, or records with a `name`. `in` finds the items and their names.

    Its copies and pickles are plain lists, which open without this package.
    """

    __slots__ = ()

    def __contains__(self, item: object) -> bool:
        if not isinstance(item, str | Integral):
            return super().__contains__(item)
        spellings = (item, str(item))  # queries take the node "7" as the number 7 too
        return any(_name_of(x) in spellings for x in self)

    def __getitem__(self, key: Any) -> Any:
        found = super().__getitem__(key)
        return NamedList(found) if isinstance(key, slice) else found

    def __reduce__(self) -> tuple[Any, ...]:
        return list, (), None, iter(self)
