"""Finds the public functions that have Boolean parameters, and tries other values there."""

import ast
import inspect
import re
import warnings
from typing import NamedTuple

import numpy as np

import spiraltorch as st

MISTAKES = [st.PoincareBall(-0.25), 0.25, "text"]
TRUTH_VALUES = [0, 1, None, np.True_, np.False_]


class Flag(NamedTuple):
    owner: type | None
    function: str
    name: str
    annotation: str
    required: tuple  # the names and annotations of the parameters without a default

    def __str__(self):
        owner = f"{self.owner.__name__}." if self.owner else ""
        return f"{owner}{self.function}-{self.name}"


def overloads(function):
    """For each one, the parameters as (name, annotation, whether it is required)."""
    for text, *_ in getattr(function, "__nb_signature__", ()):
        plain = re.sub(r"\\=?\d+", "...", re.sub(r"ndarray\[[^]]*\]", "ndarray", text))
        spec = ast.parse(f"{plain}: ...").body[0].args
        ordered = [*spec.posonlyargs, *spec.args]
        required = ordered[: len(ordered) - len(spec.defaults)]
        required += [a for a, d in zip(spec.kwonlyargs, spec.kw_defaults, strict=True) if not d]
        named = [a for a in (*ordered, *spec.kwonlyargs) if a.annotation]
        yield [(a.arg, ast.unparse(a.annotation), a in required) for a in named]
    if inspect.isfunction(function):
        found = inspect.signature(function).parameters.values()
        yield [
            (
                p.name,
                "bool" if isinstance(p.default, bool) else str(p.annotation),
                p.default is p.empty,
            )
            for p in found
            if p.name not in ("self", "cls") and p.kind not in (p.VAR_KEYWORD, p.VAR_POSITIONAL)
        ]


def flags_of(things):
    """The flags of these functions, and of the methods that these classes have from us."""
    for name, thing in things.items():
        members = {name: thing}
        if inspect.isclass(thing):
            own = [kind for kind in thing.__mro__ if kind.__module__.startswith("spiraltorch")]
            names = vars(thing) if hasattr(thing.__init__, "__nb_signature__") else dir(thing)
            members = {n: getattr(thing, n, None) for n in names if any(n in vars(k) for k in own)}
        owner = thing if inspect.isclass(thing) else None
        for function, member in members.items():
            if function.startswith("_") and function not in ("__init__", "__call__"):
                continue
            if inspect.isfunction(member) and member.__module__.startswith("sklearn."):
                continue  # scikit-learn adds methods such as set_fit_request to its subclasses
            for parameters in overloads(member):
                for flag, annotation, _ in parameters:
                    if "bool" in re.sub(r"\[.*\]", "", annotation).split(" | "):
                        required = tuple((n, a) for n, a, must in parameters if must and n != flag)
                        yield Flag(owner, function, flag, annotation, required)


def public(module):
    return {name: getattr(module, name) for name in module.__all__}


def complaint(call):
    """The error or the warnings of a call, as one text."""
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        try:
            call()
        except (TypeError, ValueError, ImportError, st.Error) as error:
            return f"{type(error).__name__}: {error}"
    return "\n".join(f"warning: {one.message}" for one in caught)


def check(flag, call):
    """`call(**flag)` complains of each mistake, and warns of no truth value."""
    usual = complaint(call)
    assert not usual.startswith("TypeError"), f"the example of {flag} does not reach the function"
    takes_text = re.search(r"\bstr\b|AnyPath", flag.annotation) and "encoder" in flag.name
    for value in MISTAKES[:2] if takes_text else MISTAKES:
        found = complaint(lambda value=value: call(**{flag.name: value}))
        assert found not in ("", usual), f"{flag} takes {value!r}: call _flags.check_flags"
    for value in TRUTH_VALUES:
        found = complaint(lambda value=value: call(**{flag.name: value}))
        assert "truth value is used" not in found
