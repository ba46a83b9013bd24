"""Whether and how the `forward` of a user's module gets a `KVCache`."""

from __future__ import annotations

import functools
import inspect
from collections.abc import Callable
from typing import Any

Forward = Callable[..., object]


@functools.lru_cache(maxsize=256)
def _parameters_of(function: Forward) -> dict[str, inspect.Parameter]:
    """Those of a decorator that names `cache` itself, and else those of what it wraps."""
    own = inspect.signature(function, follow_wrapped=False).parameters
    return dict(own if "cache" in own else inspect.signature(function).parameters)


def _parameters(forward: Forward) -> list[inspect.Parameter]:
    """Only the functions of methods are cached, since other callables may hold a model."""
    if inspect.ismethod(forward) and inspect.isfunction(forward.__func__):
        found = list(_parameters_of(forward.__func__).values())
        return found[1:] if found and found[0].kind is not found[0].VAR_POSITIONAL else found
    return list(_parameters_of.__wrapped__(forward).values())


def takes_cache(forward: Forward) -> bool:
    """Whether a call may have the keyword `cache`."""
    return any(p.name == "cache" or p.kind is p.VAR_KEYWORD for p in _parameters(forward))


def _with_cache(
    parameters: list[inspect.Parameter],
    cache: object,
    args: tuple[Any, ...],
    kwargs: dict[str, Any],
) -> tuple[tuple[Any, ...], dict[str, Any]]:
    """The arguments, with `cache` for a parameter of that name that is missing or None."""
    for position, parameter in enumerate(parameters):
        if parameter.name != "cache":
            continue
        is_positional = parameter.kind <= parameter.POSITIONAL_OR_KEYWORD
        if is_positional and position < len(args):
            if args[position] is None:
                args = (*args[:position], cache, *args[position + 1 :])
        elif parameter.kind in (parameter.POSITIONAL_OR_KEYWORD, parameter.KEYWORD_ONLY):
            given = kwargs.get("cache", parameter.default)
            if given is None or given is parameter.empty:
                kwargs = kwargs | {"cache": cache}
    return args, kwargs


def call_with_cache(
    forward: Forward, cache: object, args: tuple[Any, ...], kwargs: dict[str, Any]
) -> object:
    """Calls `forward`, and gives it `cache` if it names that parameter."""
    args, kwargs = _with_cache(_parameters(forward), cache, args, kwargs)
    return forward(*args, **kwargs)


def call_function_with_cache(function: Callable[..., Any], x: object, cache: object) -> Any:
    """The same for the function of a `Lambda`. A compiled function may have no signature."""
    try:
        parameters = _parameters(function)
    except (TypeError, ValueError):
        return function(x)
    args, kwargs = _with_cache(parameters, cache, (x,), {})
    return function(*args, **kwargs)
