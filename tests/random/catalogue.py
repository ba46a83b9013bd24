"""All public functions, constructors, methods and properties, found by introspection.

The signatures are those that the stubs are made of (`__nb_signature__`), so whatever is added to
the module is called from then on.
"""

import ast
import functools
import inspect
import re
import types
from dataclasses import dataclass, field

import spiraltorch as st

MODULES = (st, st.dataset, st.embed, st.classify, st.geometry, st.nn, st.optim, st.sot)


@dataclass(frozen=True)
class Parameter:
    name: str
    kind: str  # its annotation without module names; "" if there is none
    required: bool
    by_name: bool


@dataclass(frozen=True)
class Target:
    """Something to call. `owner` is the class of a method, `text` how the rest is written."""

    text: str
    owner: type | None
    overloads: tuple[tuple[Parameter, ...], ...]
    returns: str = ""
    flavour: str = "call"  # or "get", "set"
    name: str = field(default="", compare=False)


def _parameters(arguments: ast.arguments) -> tuple[Parameter, ...]:
    """Without self. *args and **kwargs take what is given by chance alone, so they are left out."""

    def made(node: ast.arg, required: bool, by_name: bool) -> Parameter:
        kind = ast.unparse(node.annotation) if node.annotation else ""
        return Parameter(node.arg, re.sub(r"\b(\w+\.)+", "", kind), required, by_name)

    plain = arguments.posonlyargs + arguments.args
    first_default = len(plain) - len(arguments.defaults)
    found = [made(node, i < first_default, False) for i, node in enumerate(plain)]
    found += [
        made(node, default is None, True)
        for node, default in zip(arguments.kwonlyargs, arguments.kw_defaults, strict=True)
    ]
    return tuple(p for p in found if p.name != "self")


def signatures(function: object) -> tuple[tuple[tuple[Parameter, ...], ...], str]:
    """The overloads of a function of the extension or of Python, and what the first returns."""
    texts = [entry[0] for entry in getattr(function, "__nb_signature__", ())]
    if not texts:
        try:
            texts = [f"def f{inspect.signature(function)}"]  # type: ignore[arg-type]
        except (TypeError, ValueError):
            return ((),), ""
    overloads, returns = [], ""
    for text in texts:
        # Defaults that are objects stand there as numbers behind a backslash.
        source = re.sub(r"\\\d+", "None", text)
        source = re.sub(r"= <[^>]*>", "= None", source)
        try:
            node = ast.parse(source + ": ...").body[0]
        except SyntaxError:
            overloads.append(())
            continue
        assert isinstance(node, ast.FunctionDef)
        overloads.append(_parameters(node.args))
        if node.returns is not None and not returns:
            returns = re.sub(r"\b(\w+\.)+", "", ast.unparse(node.returns))
    return tuple(overloads), returns


def _exported(module: types.ModuleType) -> list[str]:
    names = getattr(module, "__all__", None) or [n for n in dir(module) if not n.startswith("_")]
    return sorted(names)


def _path(module: types.ModuleType, name: str) -> str:
    return f"{module.__name__.replace('spiraltorch', 'st', 1)}.{name}"


@functools.cache
def classes() -> dict[str, type]:
    """Every public class of the package by the text that names it, each once."""
    found: dict[type, str] = {}
    for module in MODULES:
        for name in _exported(module):
            thing = getattr(module, name)
            if isinstance(thing, type) and not issubclass(thing, BaseException):
                found.setdefault(thing, _path(module, name))
    return {path: thing for thing, path in found.items()}


def _members(path: str, owner: type) -> list[Target]:
    found = []
    # An inherited member is called by way of the class that has it, on instances of all.
    known = set(classes().values())
    bases = [base for base in owner.__mro__[1:] if base not in known and base is not object]
    names = {name for base in (owner, *bases) for name in vars(base)}
    for name in sorted(names - {"__new__", "__doc__", "__module__", "__dict__", "__weakref__"}):
        member = inspect.getattr_static(owner, name)
        label = f"{path}.{name}"
        if isinstance(member, property):
            returns = signatures(member.fget)[1]
            found.append(Target(name, owner, ((),), returns, "get", label))
            value = Parameter("value", "object", True, False)
            found.append(Target(name, owner, ((value,),), "", "set", label + "="))
        elif callable(getattr(owner, name, None)) and not isinstance(member, type):
            overloads, returns = signatures(getattr(owner, name))
            is_static = isinstance(member, staticmethod) or type(member).__name__ == "nb_func"
            if is_static:
                found.append(Target(label, None, overloads, returns, "call", label))
            else:
                found.append(Target(name, owner, overloads, returns, "call", label))
    return found


@functools.cache
def targets() -> tuple[Target, ...]:
    """All there is to call, in an order that is the same everywhere."""
    found: dict[str, Target] = {}
    for path, owner in classes().items():
        overloads = signatures(owner.__init__)[0]
        found[path] = Target(path, None, overloads, owner.__name__, "call", path)
        for target in _members(path, owner):
            found[target.name] = target
    for module in MODULES:
        for name in _exported(module):
            thing = getattr(module, name)
            if callable(thing) and not isinstance(thing, type):
                path = _path(module, name)
                overloads, returns = signatures(thing)
                found[path] = Target(path, None, overloads, returns, "call", path)
    return tuple(found[name] for name in sorted(found))
