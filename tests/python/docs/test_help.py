"""What help() and notebooks say of calls: the names, types and defaults of arguments, a text."""

import importlib
import inspect
import re

import pytest

import spiraltorch as st

PARTS = (
    "dataset",
    "dist",
    "embed",
    "filing",
    "geometry",
    "hierarchy",
    "nn",
    "optim",
    "search",
    "sot",
)
MODULES = ("spiraltorch", *(f"spiraltorch.{part}" for part in PARTS))
# What takes and gives anything says so by `typing.Any`, in equality and `in` by `object`.
VAGUE = re.compile(
    r"\barg\d*: |\bobject\b|\b(?:dict|list|tuple|Iterable|Iterator|Sequence)\b(?!\[)"
)
ANYTHING = {"__eq__", "__ne__", "__contains__", "__exit__"}
ANYTHING |= {"__iadd__", "__isub__", "__imul__", "__itruediv__"}  # they only warn, and then decline
OWN = {"__getstate__", "__setstate__"}  # of pickle


def functions():
    """By name, each public function and method of the core with its signatures and texts."""
    core = vars(importlib.import_module("spiraltorch._core"))
    found = {}
    for name, thing in core.items():
        if name.startswith("_"):
            continue
        members = vars(thing).items() if isinstance(thing, type) else [("", thing)]
        for member, value in members:
            private = member.startswith("_") and not member.startswith("__")
            if hasattr(value, "__nb_signature__") and not private and member not in OWN:
                found[f"{name}.{member}".rstrip(".")] = value.__nb_signature__
    return found


def test_arguments_and_results_have_types():
    vague = {
        f"{name}: {signature}"
        for name, overloads in functions().items()
        for signature, *_ in overloads
        if name.rpartition(".")[2] not in ANYTHING
        and (VAGUE.search(signature) or re.search(r"\*\*?\w+[,)]", signature))
    }
    assert vague == set()


def test_functions_have_docstrings():
    untold = {
        name
        for name, overloads in functions().items()
        if "__" not in name and not any(text for _, text, *_ in overloads)
    }
    assert untold == set()


@pytest.mark.parametrize("module", MODULES)
def test_python_functions_have_types_and_docstrings(module):
    loaded = importlib.import_module(module)
    for name in loaded.__all__:
        function = getattr(loaded, name)
        if inspect.isfunction(function):
            signature = inspect.signature(function)
            stated = [p.annotation for p in signature.parameters.values()]
            assert inspect.Parameter.empty not in [*stated, signature.return_annotation], name
            assert function.__doc__, name


def test_each_option_of_an_embedding_is_explained():
    options = inspect.signature(st.embed.HierarchyEmbedding).parameters
    text = st.embed.HierarchyEmbedding.__init__.__doc__
    assert len(options) == 27
    assert set(re.findall(r"^- `(\w+)`: ", text, re.MULTILINE)) == set(options)
    # random_state is another name for seed.
    assert set(options) - {"random_state"} == set(st.embed.HierarchyEmbedding().options)


def test_inspect_knows_what_constructors_take():
    assert str(inspect.signature(st.Tensor)) == (
        "(rows: 'int', cols: 'int', data: 'spiraltorch.typing.Numbers | None' = None, *, "
        "requires_grad: 'bool' = False, device: 'str | None' = None) -> 'None'"
    )

    class Wide(st.nn.Module):
        def __init__(self, width):
            super().__init__()

    assert list(inspect.signature(Wide).parameters) == ["width"]
