"""Turns the bindings' list of signatures into one line that names the wrong argument.

The bindings report a call that fits no signature as text: the signatures, then the types of the
arguments that were given. Only these texts are known here.
"""

from __future__ import annotations

import ast
import copy
import difflib
import re

from ._advice import LOADERS
from ._core import DTypeError

Parameters = list[tuple[str, str]]  # names and types

# Maps a type name in an annotation to the other types that it also accepts.
_ALSO = {"float": {"int", "bool"}, "int": {"bool"}, "Sequence": {"list", "tuple", "range"}}
_PLAIN = {"str", "bytes", "int", "float", "bool", "list", "tuple", "dict", "set", "NoneType"}
_OPEN = re.compile(r"\btyping\.|\babc\.(?!Sequence)|\bobject\b|^$")
_ARRAY = re.compile(r"(ndarray|Tensor|Series|DataFrame|list)$")

# Advice for keywords that functions of the same name accept in other libraries.
_INSTEAD = {
    ("topk", "largest"): "For the smallest values, call bottomk",
}

_TENSOR_AS_NUMBER = (
    ". A tensor counts as a number only if it has one element, and no gradient to lose: pass "
    "`float(x)`, or use a method that takes tensors, such as `minimum` or `copy_`"
)

_OF_PYTORCH = ("torch.", "geoopt.", "spiraltorch.torch.")


def mix_up(given: str) -> str:
    """Returns a hint to append to an error if the type `given` is one of PyTorch's."""
    for package in _OF_PYTORCH:
        if given.startswith(package):
            return (
                f". This {_short(given)} is from {package[:-1]}, but the native API has its own "
                "tensors and manifolds. The layers and optimisers for PyTorch are in "
                "spiraltorch.torch"
            )
    return ""


def _short(name: str) -> str:
    return re.sub(r"\b(?:\w+\.)+(?=\w)", "", name).replace("NoneType", "None")


def _accepts(annotation: str, given: str) -> bool | None:
    """Returns whether the annotation accepts the type `given`, or None if its names do not tell."""
    outer = re.sub(r"\[.*\]", "", annotation)
    names = set(re.findall(r"\w+", outer))
    # PyTorch's classes share our class names, so never match them by name. Its tensors are arrays.
    if given.startswith(_OF_PYTORCH):
        is_array = given.endswith(("Tensor", "Parameter"))
        return None if is_array and (_OPEN.search(outer) or names & {"int", "float"}) else False
    if _short(given) in names or any(given in _ALSO.get(name, ()) for name in names):
        return True
    return False if given in _PLAIN and not _OPEN.search(outer) else None


def _type_problem(name: str, annotation: str, given: str) -> str:
    is_number = annotation.startswith("float") and re.search(r"_core\.(Tensor|Parameter)$", given)
    hint = _TENSOR_AS_NUMBER if is_number else mix_up(given)
    return f"argument '{name}' must be {_short(annotation)}, not {_short(given)}{hint}"


def _parse(signature: str) -> ast.arguments:
    without_reprs = re.sub(r"(?<== )<[^<>]*>", "...", signature)
    plain = re.sub(r"ndarray\[[^]]*\]", "ndarray", without_reprs)
    function = ast.parse(f"def {plain}: ...").body[0]
    assert isinstance(function, ast.FunctionDef)
    return function.args


def _problem(spec: ast.arguments, positional: list[str], keywords: Parameters) -> str:
    ordered = [*spec.posonlyargs, *spec.args]
    types = {
        a.arg: ast.unparse(a.annotation) if a.annotation else ""
        for a in (*ordered, *spec.kwonlyargs)
    }
    own = 1 if "self" in types else 0
    if len(positional) > len(ordered) and not spec.vararg:
        most, count = len(ordered) - own, len(positional) - own
        return f"takes at most {most} positional argument{'' if most == 1 else 's'}, not {count}"
    bound = {a.arg: given for a, given in zip(ordered, positional, strict=False)}
    for name, given in keywords:
        if name in bound:
            return f"got multiple values for argument '{name}'"
        if name in types:
            bound[name] = given
        elif not spec.kwarg:
            near = difflib.get_close_matches(name, list(types), 1)
            hint = f". Did you mean '{near[0]}'?" if near else ""
            return f"got an unexpected keyword argument '{name}'{hint}"
    for required in ordered[: len(ordered) - len(spec.defaults)]:
        if required.arg not in bound:
            return f"missing required argument '{required.arg}'"
    bound.pop("self", None)
    verdicts = {name: _accepts(types[name], given) for name, given in bound.items()}
    wrong = [name for name in bound if verdicts[name] is False]
    if wrong or list(verdicts.values()) == [None]:
        name = (wrong or list(bound))[0]
        return _type_problem(name, types[name], bound[name])
    if not bound:
        return "cannot be called on this object"
    listed = ", ".join(f"{name}: {_short(given)}" for name, given in bound.items())
    return f"got a value that is out of range or has the wrong type, among ({listed})"


def _is_familiar(name: str) -> bool:
    """Whether PyTorch or geoopt may have a function of this name, whose arguments users may pass
    out of habit."""
    from . import Tensor, geometry, nn, optim

    words = {"Tensor", "topk", "where", *dir(Tensor), *dir(nn.Module)}
    words.update(geometry.__all__, nn.__all__, optim.__all__)
    return not words.isdisjoint(name.split("."))


def _usage(name: str, spec: ast.arguments) -> str:
    """Formats a call with its parameters and their defaults, but without their types."""
    plain = copy.deepcopy(spec)
    for node in ast.walk(plain):
        if isinstance(node, ast.arg):
            node.annotation = None
    return f"{name}({re.sub(r'^self(, /)?(, )?', '', ast.unparse(plain))})"


def explain(message: str) -> str | TypeError:
    """Returns the text of the TypeError, or an error of the package to raise in its place."""
    listing, _, invoked = message.partition("\n\nInvoked with types: ")
    name = listing.partition("(")[0]
    given, _, named = invoked.partition("kwargs = { ")
    positional = [word for word in given.split(", ") if word]
    keywords = re.findall(r"(\w+): ([\w.]+)", named)
    signatures = re.findall(r"^    \d+\. (.*)$", listing, flags=re.MULTILINE)
    specs = [_parse(signature) for signature in signatures]
    if positional and signatures[0].startswith(f"{name}(self"):
        owner = _short(positional[0])
        name = owner if name == "__init__" else f"{owner}.{name}"
    problems = dict.fromkeys(_problem(spec, positional, keywords) for spec in specs)
    hints = [_INSTEAD[name, word] for word, _ in keywords if (name, word) in _INSTEAD]
    if name == "ModuleTrainer.fit" and len(positional) > 4 and _ARRAY.search(positional[4]):
        hints.append(f"It takes batches, and not X and y: {LOADERS}")
    if _is_familiar(name) and (usages := [_usage(name, spec) for spec in specs if not spec.kwarg]):
        hints.append(f"Call it as {' or '.join(usages)}")
    line = ". ".join([f"{name}() " + ", or ".join(problems), *hints]).replace("?.", "?")
    if _TENSOR_AS_NUMBER not in line:
        return line
    error = DTypeError(line)
    error.code = "dtype"
    return error
