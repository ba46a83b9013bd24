"""Whether and how the `forward` of a user's module gets a `KVCache`."""

from __future__ import annotations

import contextlib
import inspect
import weakref
from collections.abc import Callable
from typing import Any, NamedTuple

Forward = Callable[..., object]


class CacheParameter(NamedTuple):
    """Describes a signature's `cache` parameter. It keeps no default value, which may be a
    model."""

    is_accepted: bool = False  # as a keyword, also through **kwargs
    position: int | None = None  # index among the positional arguments
    is_keyword: bool = False  # a parameter of this name can be given by keyword
    has_own_default: bool = False  # the default is not None

    def call(
        self, forward: Forward, cache: object, args: tuple[Any, ...], kwargs: dict[str, Any]
    ) -> Any:
        """Calls `forward`, passing `cache` if that argument is missing or None."""
        if self.position is not None and self.position < len(args):
            if args[self.position] is None:
                args = (*args[: self.position], cache, *args[self.position + 1 :])
        elif self.is_keyword:
            is_given = kwargs["cache"] is not None if "cache" in kwargs else self.has_own_default
            if not is_given:
                kwargs = kwargs | {"cache": cache}
        return forward(*args, **kwargs)


def _inspect(function: Forward, is_method: bool) -> CacheParameter:
    """Finds `cache` in a decorator's own signature, or else in that of the wrapped function."""
    own = inspect.signature(function, follow_wrapped=False).parameters
    parameters = list((own if "cache" in own else inspect.signature(function).parameters).values())
    if is_method and parameters and parameters[0].kind is not inspect.Parameter.VAR_POSITIONAL:
        del parameters[0]

    for position, p in enumerate(parameters):
        if p.name == "cache":
            return CacheParameter(
                is_accepted=True,
                position=position if p.kind <= p.POSITIONAL_OR_KEYWORD else None,
                is_keyword=p.kind in (p.POSITIONAL_OR_KEYWORD, p.KEYWORD_ONLY),
                has_own_default=p.default is not None and p.default is not p.empty,
            )
    return CacheParameter(is_accepted=any(p.kind is p.VAR_KEYWORD for p in parameters))


# The results of `_inspect`, kept while the callable lives. The key is the callable's id, because
# the callable itself may be unhashable or keep a model alive.
_known: dict[tuple[int, bool], tuple[weakref.ref[Forward], CacheParameter]] = {}


def _cache_parameter(forward: Forward) -> CacheParameter:
    """Inspects each callable once. The methods of one class share their function."""
    function = forward.__func__ if inspect.ismethod(forward) else forward
    key = id(function), function is not forward
    if (entry := _known.get(key)) is not None and entry[0]() is function:
        return entry[1]

    found = _inspect(function, is_method=key[1])
    forget = _known.pop
    with contextlib.suppress(TypeError):  # the callable may not support weak references
        _known[key] = weakref.ref(function, lambda _: forget(key, None)), found
    return found


def takes_cache(forward: Forward) -> bool:
    """Returns whether `forward` accepts the keyword argument `cache`."""
    return _cache_parameter(forward).is_accepted


def call_with_cache(
    forward: Forward, cache: object, args: tuple[Any, ...], kwargs: dict[str, Any]
) -> object:
    """Calls `forward`, and passes `cache` to it if it has a parameter of that name."""
    return _cache_parameter(forward).call(forward, cache, args, kwargs)


def cache_parameter_of_function(function: Forward) -> CacheParameter:
    """Inspects the function of a `Lambda`. A compiled function may have no signature."""
    try:
        return _cache_parameter(function)
    except (TypeError, ValueError):
        return CacheParameter()
