"""No Boolean parameter takes a manifold, a fraction or a string silently.

A binding whose parameter is a C++ `bool` needs nothing, unless it requires an argument of a type
that `BY_TYPE` lacks, or is a method of a class that `INSTANCES` lacks. A function in Python calls
`_flags.check_flags`. The bridges to JAX and PyTorch have this test in `tests/python/bridges`.
"""

import inspect
import re

import numpy as np
import pytest
from boolean_parameters import Flag, check, flags_of, public

import spiraltorch as st
import spiraltorch.sklearn
from spiraltorch import _core as core
from spiraltorch import nn
from spiraltorch._flags import check_flags

EDGES = [("a", "root"), ("b", "root"), ("c", "a")]
ROWS = [{"size": i, "kind": "ab"[i % 2]} for i in range(12)]


def points():
    return st.Tensor([[0.1, 0.2], [0.3, 0.1]])


def tree():
    return st.Hierarchy.from_edges(EDGES)


def recorded():
    nn.Lambda(abs).save("recorded.safetensors", example=points())
    return nn.open("recorded.safetensors")


def classifier():
    made = st.PathClassifier(dim=32, epochs=1)
    made.fit(["one", "two"], ["a", "b"])
    return made


# An argument for each annotation, by the first word that fits.
BY_TYPE = {
    "Sequence": lambda: [points()],
    "Mapping": dict,
    "Parameter": lambda: nn.Linear(2, 2).parameters(),
    "Hierarchy": tree,
    "RowNumbers": lambda: [[0, 1], [1, 0]],
    "TensorLike": points,
    "ArrayLike": points,
    "Points": points,
    "Rows": lambda: [[0.5]],
    "TableRows": lambda: ROWS,
    "Edges": lambda: EDGES,
    "AnyPath": lambda: "edges.csv",
    "Columns": lambda: 2,
    "Callable": lambda: abs,
    "Tensor": lambda: points().requires_grad_(),
    "complex": lambda: [1j],
    "str": lambda: "a",
    "int": lambda: 2,
    "float": lambda: 0.5,
    "Any": lambda: np.zeros((1, 2)),
    "Ball": st.PoincareBall,
    "Euclidean": nn.Euclidean,
    "OpenTopos": lambda: st.OpenTopos(-1.0),
    "TextEncoder": lambda: st.LanguageWaveEncoder(-1.0, 0.5),
    "RankPlan": lambda: st.plan_topk(2, 2, 1),
    "Module": lambda: nn.Linear(2, 2),
    "AnyLoss": nn.MeanSquaredError,
    "Batches": lambda: [(points(), points())],
    "Communicator": st.dist.current,
}
BY_NAME = {"path": "edges.csv", "paths": "edges.csv", "target": "kind", "kernel_size": 2}
# What a function needs although its signature does not require it.
FURTHER = {"fit_table": {"target": "kind", "epochs": 1}, "load": {"path": "edges.csv"}}

# The objects whose methods are called. Other classes are constructed from BY_TYPE.
INSTANCES = {
    "Optimizer": lambda: st.optim.SGD([nn.Parameter(st.ones(1, 1))]),
    "Mask": lambda: st.Tensor(1, 2) > 0,
    "Tensor": points,
    "Module": BY_TYPE["Module"],
    "RecordedModule": recorded,
    "RankPlan": BY_TYPE["RankPlan"],
    "SoT3DPlan": lambda: st.sot.generate_plan(4),
    "DataLoader": lambda: st.dataset.from_tensors(points(), points()),
    "Table": lambda: st.dataset.from_table(ROWS, "kind"),
    "SpiralSessionBuilder": lambda: st.SpiralSession().builder(),
    "Hierarchy": tree,
    "HierarchyDiff": lambda: tree().diff(tree()),
    "HierarchyEmbedding": lambda: tree().embed(dim=2),
    "Index": lambda: st.search.Index(tree().embed(dim=2)),
    "ShardedEmbedding": lambda: core.ShardedEmbedding(
        core.ShardedHierarchy.read("edges.csv"), epochs=1
    ),
    "HierarchyMapping": lambda: st.SemanticIndex(tree()).match(tree()),
    "PathClassifier": classifier,
    "TableModel": lambda: st.fit_table(ROWS, "kind", epochs=1).model,
}

# The values of required flags that change nothing.
UNCHANGED = {"set_strict": st.is_strict, "allow_tf32": st.is_tf32_allowed}


def everything():
    """Each public thing once, with the classes of results, which only the core names."""
    found = {name: thing for name, thing in vars(core).items() if inspect.isclass(thing)}
    modules = [thing for thing in public(st).values() if inspect.ismodule(thing)]
    for module in (st, *modules, spiraltorch.sklearn):
        prefix = f"{module.__name__}.".removeprefix("spiraltorch.")
        found |= {prefix + name: thing for name, thing in public(module).items() if callable(thing)}
    names = {thing: name for name, thing in reversed(found.items()) if not name.startswith("_")}
    return {name: thing for thing, name in names.items()}


THINGS = everything()
FLAGS = sorted(flags_of(THINGS), key=str)


def arguments(required):
    for name, annotation in required:
        words = [word for word in BY_TYPE if word in re.findall(r"\w+", annotation)]
        assert words, f"add an example of {annotation} to BY_TYPE"
        yield name, BY_NAME[name] if name in BY_NAME else BY_TYPE[words[0]]()


def callable_of(flag):
    if flag.owner is None:
        return THINGS[flag.function]
    if flag.function == "__init__":
        is_estimator = hasattr(flag.owner, "get_params")  # which checks its parameters in `fit`
        return (lambda **given: flag.owner(**given).fit([["a"]])) if is_estimator else flag.owner
    if type(getattr(flag.owner, flag.function)).__name__ == "nb_func":  # a static method
        return getattr(flag.owner, flag.function)
    name = flag.owner.__name__
    instance = INSTANCES[name]() if name in INSTANCES else constructed(flag.owner)
    return getattr(instance, flag.function)


def constructed(kind):
    parameters = inspect.signature(kind).parameters.values()
    required = [p for p in parameters if p.default is p.empty and p.kind == p.POSITIONAL_OR_KEYWORD]
    return kind(**dict(arguments((p.name, p.annotation) for p in required)))


@pytest.fixture(autouse=True)
def in_a_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def with_file(call):
    """Some calls write the file that others read."""

    def run(**given):
        with open("edges.csv", "w", encoding="utf-8") as file:
            file.write("child,parent,weight\na,root,1\nb,root,1\n")
        return call(**given)

    return run


def test_the_search_finds_functions_methods_and_classes():
    expected = {"topk-sorted", "Linear.__init__-bias", "Module.train-mode", "geometry.dist-squared"}
    assert expected | {"HierarchyEncoder.__init__-sparse_output"} <= set(map(str, FLAGS))
    assert len(FLAGS) > 150


@pytest.mark.parametrize("flag", FLAGS, ids=str)
def test_a_flag_takes_nothing_else_silently(flag):
    def call(**given):
        if flag.name in ("strict", "allowed", "value", "mode") and not given:
            given = {flag.name: UNCHANGED.get(flag.function, st.is_grad_enabled)()}
        required = dict(arguments(flag.required)) | FURTHER.get(flag.function, {})
        return callable_of(flag)(**required, **given)

    check(flag, with_file(call))


@pytest.mark.parametrize(
    ("name", "call"),
    [
        ("closure", lambda **given: tree().embed(epochs=1, **given)),
        (
            "grouped",
            lambda **given: core.ShardedEmbedding(core.ShardedHierarchy.read("edges.csv"), **given),
        ),
        ("default_gaps", lambda **given: st.fit_table(ROWS, "kind", epochs=1, **given)),
        ("amsgrad", lambda **given: st.optim.Adam([{"params": BY_TYPE["Parameter"](), **given}])),
    ],
)
def test_a_flag_that_is_passed_on_takes_nothing_else_silently(name, call):
    check(Flag(None, "options", name, "bool", ()), with_file(call))


def layer(size: int, bias: bool = True, *, manifold=None, scale: float = 1.0, name: str = ""):
    check_flags(layer, bias=bias)


@pytest.mark.parametrize(
    ("value", "shown"),
    [
        (st.Lorentz(), "a Lorentz"),
        (-0.25, "-0.25"),
        (0.5, "0.5"),
        (np.float32(1), ".*"),
        ("first", "'first'"),
    ],
)
def test_the_warning_shows_the_value(value, shown):
    with pytest.warns(st.UsageWarning, match=rf"^\[layer\] bias: got {shown}, expected True"):
        layer(2, value)


def test_the_warning_points_to_the_users_line():
    with pytest.warns(RuntimeWarning, match="sparse_output: got 'no'") as caught:
        st.sklearn.HierarchyEncoder(method="ancestors", sparse_output="no").fit([["a"]])
    assert caught[0].filename == __file__
