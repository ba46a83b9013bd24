"""What help() and notebooks say of calls: the names, types and defaults of arguments, a text."""

import importlib
import inspect
import pathlib
import pydoc
import re

import pytest

import spiraltorch as st
from spiraltorch._advice import Missing

PARTS = (
    "dataset",
    "dist",
    "embed",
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


# The only public members without a description of their own. Each is a plain value of a class,
# which cannot have a docstring, so the text of the class or of a base class must name it.
PLAIN_VALUES = """
    code call status status_name device
    name ndim reversible curvature arg_constraints has_rsample
    cv method smooth sparse_output target_type ignore_index mode aperture_factor
"""
# The classes that a program written with a session meets.
MAIN_CLASSES = """
    Tensor ComplexTensor OpenTopos LanguageWaveEncoder Hypergrad TensorBiome ZSpaceBarycenter
    BarycenterIntermediate SpiralSession SpiralSessionBuilder SpiralDifferentialTrace
    DifferentialResonance DataLoader SoT3DPlan SoT3DStep MacroSummary ZSpaceProjector Linear
    Sequential MeanSquaredError ModuleTrainer RoundtableSchedule BandEnergy EpochStats EvalStats
    RankPlan RankResult Launch
"""


def public_modules():
    package = pathlib.Path(st.__file__).parent
    paths = (p.parent if p.stem == "__init__" else p.with_suffix("") for p in package.rglob("*.py"))
    names = (".".join(path.relative_to(package.parent).parts) for path in paths)
    return sorted(name for name in names if "._" not in name and name != "spiraltorch.utils")


def is_described(thing):
    """Whether help() shows more than a signature."""
    function = getattr(thing, "fget", thing)
    if not isinstance(thing, type) and hasattr(function, "__nb_signature__"):
        is_replaced = thing.__doc__ != function.__doc__
        return is_replaced or any(text for _, text, *_ in function.__nb_signature__)
    return bool(thing.__doc__) and thing.__doc__ != type(thing).__doc__


def undescribed(name, thing):
    """Yields the name, or the names of its members, that lack a description."""
    if not is_described(thing):
        yield name
    members = vars(thing) if isinstance(thing, type) else {}
    for member, value in members.items():
        if member.startswith("_") or isinstance(value, Missing):
            continue
        if member in PLAIN_VALUES.split() and not hasattr(value, "__get__"):
            texts = " ".join(base.__doc__ or "" for base in thing.__mro__)
            if re.search(rf"\b{member}\b", texts):
                continue
        # help() shows the text of a base class for a Python method that overrides it.
        owners = thing.__mro__ if inspect.isfunction(value) else [thing]
        if not any(is_described(getattr(o, member)) for o in owners if member in vars(o)):
            yield f"{name}.{member}"


@pytest.mark.parametrize("name", public_modules())
def test_every_public_name_has_a_description(name):
    for library in {"torch", "jax", "sklearn"} & {*name.split(".")}:
        pytest.importorskip(library)
    if name.endswith("huggingface"):
        pytest.importorskip("transformers")
    module = importlib.import_module(name)
    missing = []
    for public in (public for public in dir(module) if not public.startswith("_")):
        thing = getattr(module, public)
        home = str(getattr(thing, "__module__", ""))
        is_exported = home in (name, "spiraltorch._core") or public in vars(module).get(
            "__all__", ()
        )
        if is_exported and home.startswith("spiraltorch") and callable(thing):
            missing += undescribed(public, thing)
    assert missing == [], "add a docstring, or a text in python/spiraltorch/_help"


def test_a_missing_description_is_found():
    class Example:
        """Has a text."""

        size = property(st.nn.Linear.weight.fget)  # a native getter without a docstring
        described = st.nn.Linear.weight

        def method(self):
            pass

    assert list(undescribed("Example", Example)) == ["Example.size", "Example.method"]


@pytest.mark.parametrize("name", MAIN_CLASSES.split())
def test_a_main_class_explains_its_arguments_and_has_an_example(name):
    """test_package.py runs the examples."""
    kind = getattr(importlib.import_module("spiraltorch._core"), name)
    shown = pydoc.render_doc(kind, renderer=pydoc.plaintext)
    assert kind.__doc__.splitlines()[0] in shown
    assert "\nExamples\n--------\n>>> " in kind.__doc__

    signatures = "".join(text for text, *_ in getattr(kind.__init__, "__nb_signature__", ()))
    arguments = set(re.findall(r"[(,] ?\*?(\w+): ", signatures))
    entries = re.findall(r"^(\w[\w, *]*) : ", kind.__doc__, flags=re.MULTILINE)
    assert arguments <= set(re.findall(r"\w+", " ".join(entries)))
