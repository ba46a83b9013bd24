"""A docstring names every argument. The files of the first release are exempt."""

import importlib
import importlib.util
import inspect
import pathlib
import re
import subprocess

import pytest

from spiraltorch import _core

CALLED = ("__init__", "__call__")
MODULES = ["autograd", "classify", "dist", "hierarchy", "search", "semantic", "serve"]
BRIDGES = {"sklearn": "sklearn", "jax": "jax", "torch": "torch", "torch.nn": "torch"}


@pytest.fixture(scope="module")
def first_release(root):
    """The paths of its files in python/."""
    command = ["git", "ls-tree", "-r", "--name-only", "997f6e4", "python"]
    listed = subprocess.run(command, cwd=root, capture_output=True, text=True, check=False)
    if listed.returncode != 0:
        pytest.skip("the clone lacks the history")
    return [root / name for name in listed.stdout.split()]


def public_functions(name, thing):
    """Yields the name and the function, with the class's docstring for a constructor."""
    if not isinstance(thing, type):
        yield name, thing, ""
        return
    for member in vars(thing):
        if (not member.startswith("_") or member in CALLED) and hasattr(thing, member):
            inherited = inspect.getdoc(thing) or "" if member in (*CALLED, "forward") else ""
            yield f"{name}.{member}", getattr(thing, member), inherited


def unnamed(arguments, doc):
    return sorted({a for a in arguments if a != "self" and not re.search(rf"\b{a}\b", doc)})


def test_native_functions_name_their_arguments(first_release):
    sources = [p for p in first_release if p.suffix in (".cpp", ".hpp") and p.exists()]
    exempt = "".join(p.read_text(encoding="utf-8") for p in sources)
    exempt = re.sub(r'"\s+"|(?<=,)\s+(?=\[)', "", exempt)
    checked, missing = 0, {}
    for name, thing in vars(_core).items():
        for title, function, inherited in public_functions(name, thing):
            overloads = getattr(function, "__nb_signature__", ())
            own = "\n".join(text for _, text, *_ in overloads if text)
            doc = f"{own}\n{inherited}".strip()
            marks = [doc.split("\n")[0][:40]] if doc else [f'"{name}"']
            if title == name:
                marks.append(f'"{name}",[')  # a function whose docstring is composed
            if name.startswith("_") or not overloads or any(mark in exempt for mark in marks):
                continue
            signatures = "".join(signature for signature, *_ in overloads)
            checked += 1
            if names := unnamed(re.findall(r"[(,] ?\*{0,2}(\w+): ", signatures), doc):
                missing[title] = names
    assert not missing, str(missing)
    assert checked > 300


@pytest.mark.parametrize("name", [*MODULES, *BRIDGES])
def test_python_functions_name_their_arguments(name, first_release):
    if name in BRIDGES:
        pytest.importorskip(BRIDGES[name])
    module = importlib.import_module(f"spiraltorch.{name}")
    package = pathlib.Path(_core.__file__).parent
    exempt = {package / p.name for p in first_release if p.parent.name == "spiraltorch"}
    missing = {}
    for exported in module.__all__:
        for title, function, inherited in public_functions(exported, getattr(module, exported)):
            if not inspect.isfunction(function):
                continue
            source = pathlib.Path(inspect.unwrap(function).__code__.co_filename)
            if source in exempt or package not in source.parents:
                continue
            doc = f"{function.__doc__ or ''} {inherited}"
            if names := unnamed(inspect.signature(function).parameters, doc):
                missing[title] = names
    assert not missing
