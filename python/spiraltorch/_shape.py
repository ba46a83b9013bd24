"""Makes `x.shape` a tuple, as in NumPy, while `x.shape()` keeps working."""

from __future__ import annotations

TYPE_CHECKING = False  # importing typing is slow
if TYPE_CHECKING:
    from collections.abc import Callable
    from types import ModuleType
    from typing import Any, overload


class Shape(tuple[int, ...]):
    """The length of each axis. Calling it returns the plain tuple."""

    __slots__ = ()

    def __call__(self) -> tuple[int, ...]:
        return self[:]

    def __reduce__(self) -> tuple[Any, ...]:
        return tuple, (self(),)


class ShapeAttribute:
    """A `Shape` on instances, and the method that it wraps on the class."""

    def __init__(self, method: Callable[[Any], tuple[int, ...]]) -> None:
        self.method = method
        self.__doc__ = method.__doc__

    if TYPE_CHECKING:

        @overload
        def __get__(self, instance: None, owner: type) -> Callable[[Any], tuple[int, ...]]: ...
        @overload
        def __get__(self, instance: object, owner: type) -> Shape: ...
        def __get__(self, instance: Any, owner: type) -> Any: ...

    else:

        def __get__(self, instance: Any, owner: type | None = None) -> Any:
            return self.method if instance is None else Shape(self.method(instance))


def install(core: ModuleType) -> None:
    for thing in vars(core).values():
        if isinstance(thing, type) and "shape" in vars(thing):
            thing.shape = ShapeAttribute(vars(thing)["shape"])  # type: ignore[attr-defined]
