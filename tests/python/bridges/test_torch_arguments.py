"""Arguments in the wrong place, and native objects in the place of PyTorch's.

The callables are discovered, so a new one fails here until it checks its arguments.
"""

import inspect
import warnings

import numpy as np
import pytest

import spiraltorch as st

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

from torch_deployment_rows import ROWS, Model  # noqa: E402

import spiraltorch.torch as hyperbolic  # noqa: E402
from spiraltorch.torch import Lorentz, ManifoldParameter, PoincareBall, geoopt, nn  # noqa: E402

MATH = geoopt.manifolds.stereographic.math, geoopt.manifolds.lorentz.math
ABSTRACT = hyperbolic.Manifold, geoopt.Manifold  # their subclasses have all their methods


def embedding():
    return st.Hierarchy.from_edges([("dog", "mammal"), ("cat", "mammal")]).embed(dim=2)


def required_arguments(function, title):
    """Valid ones, by their names. Points are on the hyperboloid where the title names it."""
    x = torch.tensor([[0.1, 0.2, 0.0], [0.0, -0.3, 0.1]])
    x = nn.add_time(x[:, 1:]) if "lorentz" in title.lower() else x
    x = x[:, 1:] if "HyperbolicMultiheadAttention" in title else x  # features have no time
    known = {
        "embedding": embedding,
        "params": lambda: [torch.nn.Parameter(x)],
        "manifold": PoincareBall,
        "m": lambda: torch.eye(3),
        **dict.fromkeys(("k", "t", "r", "nhead", "num_heads"), lambda: 1),
    }
    is_layer = inspect.isclass(function) and issubclass(function, torch.nn.Module)
    return {
        name: known.get(name, lambda: 2 if is_layer else x)()
        for name, parameter in signature_of(function).parameters.items()
        if parameter.default is parameter.empty and "VAR" not in parameter.kind.name
    }


def signature_of(function):
    """That of the callable which gets the arguments that this one passes on."""
    owner = getattr(function, "__self__", None)
    if function in (nn.LorentzEmbedding, geoopt.RiemannianAdam, geoopt.RiemannianSGD):
        function = next(x for x in function.__mro__ if x.__module__.startswith("torch."))
    elif owner is nn.LorentzEmbedding:
        function = torch.nn.Embedding.from_pretrained
    elif getattr(function, "__module__", None) in [module.__name__ for module in MATH]:
        method = inspect.getclosurevars(function).nonlocals.get("method")
        function = function if method is None else method.__get__(object())
    return inspect.signature(function)


def call(function, title, **options):
    """The functions of `math` take their operands by position, and a curvature."""
    arguments = required_arguments(function, title)
    if "math" in title and "k" in inspect.signature(function).parameters:
        options["k"] = 1.0 if "lorentz" in title else -1.0
    return function(*arguments.values(), **options)


def flags_of(function):
    parameters = signature_of(function).parameters.values()
    flags = (p for p in parameters if isinstance(p.default, bool) or "bool" in str(p.annotation))
    return [p.name for p in flags if not p.name.startswith("_")]


def public_callables():
    """Yields titles and functions, classes, and the methods of an instance of each class."""
    for module in hyperbolic, nn, geoopt, *MATH:
        names = getattr(module, "__all__", [name for name in vars(module) if name[0] != "_"])
        for name in names:
            thing = getattr(module, name)
            title = f"{module.__name__.removeprefix('spiraltorch.')}.{name}"
            home = getattr(thing, "__module__", "")
            is_imported = module in MATH and home != module.__name__ and name != "norm"
            if not callable(thing) or is_imported or thing in ABSTRACT:
                continue
            yield title, thing
            members = inspect.getmembers(thing, callable) if inspect.isclass(thing) else ()
            for member, method in members:
                is_ours = str(getattr(method, "__module__", "")).startswith("spiraltorch")
                if member[0] != "_" and is_ours and flags_of(method):
                    yield f"{title}.{member}", getattr(call(thing, title), member)


FLAGS = {
    f"{title}({flag})": (title, function, flag)
    for title, function in public_callables()
    for flag in flags_of(function)
}


def outcome(name, value):
    """The error, or None, and our warnings."""
    title, function, flag = FLAGS[name]
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        try:
            call(function, title, **{flag: value})
            error = None
        except (TypeError, ValueError, RuntimeError) as raised:
            error = raised
    return error, [str(w.message) for w in caught if "expected True or False" in str(w.message)]


def test_the_table_has_each_kind_of_callable():
    assert {
        "torch.nn.HyperbolicHead(bias)",
        "torch.nn.LorentzEmbedding.from_pretrained(freeze)",
        "torch.Lorentz.dist(squared)",
        "torch.geoopt.RiemannianAdam(amsgrad)",
        "torch.geoopt.manifolds.stereographic.math.mobius_add(project)",
    } <= FLAGS.keys()


@pytest.mark.parametrize("name", FLAGS)
def test_a_flag_takes_truth_values_and_reports_anything_else(name):
    assert outcome(name, False) == (None, []), "add valid arguments to required_arguments above"
    for value in 0, 1, None, np.True_, np.False_:
        assert outcome(name, value)[1] == []
    for value in PoincareBall(), 0.25, "mean":
        error, messages = outcome(name, value)
        is_reported = any(f" {FLAGS[name][2]}: got" in text for text in messages)
        assert error is not None or is_reported, f"{name}: pass the flag to check_flags (_flags.py)"


@pytest.mark.parametrize(
    "make",
    [
        lambda: nn.HyperbolicHead(8, 3, PoincareBall(-0.25)),
        lambda: nn.HyperbolicHead(8, 3, 2.5),
        lambda: nn.LorentzLinear(4, 8, -0.25),
        lambda: nn.LorentzLayerNorm(4, 1e-5, Lorentz()),
        lambda: nn.LorentzMultiheadAttention(4, 2, 0.0, Lorentz()),
        lambda: nn.LorentzTransformerEncoderLayer(4, 2, bias=Lorentz()),
        lambda: nn.LorentzEmbedding.from_pretrained(torch.ones(2, 2), Lorentz()),
    ],
)
def test_one_warning_reports_an_argument_in_the_place_of_a_flag(make):
    with pytest.warns(RuntimeWarning, match="expected True or False") as caught:
        layer = make()
    assert [warning.filename for warning in caught] == [__file__]
    assert isinstance(layer.manifold, Lorentz) and layer.manifold.curvature == -1


# Native manifolds and tensors


TAKING_A_MANIFOLD = {
    title: function
    for title, function in public_callables()
    if "manifold" in inspect.signature(function).parameters and "geoopt" not in title
}
NATIVE_MANIFOLDS = [st.PoincareBall(), st.Lorentz(), st.nn.LearnableBall(), st.nn.Euclidean()]


@pytest.mark.parametrize("title", TAKING_A_MANIFOLD)
def test_a_native_manifold_is_named(title):
    function = TAKING_A_MANIFOLD[title]
    arguments = required_arguments(function, title)
    for native in NATIVE_MANIFOLDS:
        with pytest.raises(TypeError, match=r"got the native .* from spiraltorch\.torch"):
            function(**arguments | {"manifold": native})


@pytest.mark.parametrize("native", NATIVE_MANIFOLDS)
def test_a_native_manifold_is_named_in_other_places(native):
    with pytest.raises(TypeError, match="got the native"):
        nn.ChangeCurvature(Lorentz(), native)
    with pytest.raises(TypeError, match="curvature: got the native"):
        PoincareBall(native)
    with pytest.warns(RuntimeWarning, match="got the native"):
        geoopt.ManifoldParameter(torch.zeros(2), native)


NATIVE_TENSOR = "got a native spiraltorch.Tensor, expected a torch.Tensor"
IGNORING_AN_OPERAND = {"Lorentz.inner": [0], "PoincareBall.proju": [0, 1]}
IGNORING_AN_OPERAND["lorentz_attention trained mask"] = [1]  # the row itself transposes it
IGNORING_AN_OPERAND["to_hyperbolic_attention"] = [0]  # the block is PyTorch's
IGNORING_AN_OPERAND["Lorentz.expmap0"] = [0]  # the row itself pads it


@pytest.mark.parametrize("name", [name for name in ROWS if "geoopt" not in name])
def test_a_native_tensor_is_named_in_the_place_of_each_operand(name):
    model, row = Model(ROWS[name], learnable=False), ROWS[name]
    operands = model.operands_of(row.inputs_of(2, 3))
    for i in set(range(len(operands))) - set(IGNORING_AN_OPERAND.get(name, ())):
        with pytest.raises(TypeError, match=NATIVE_TENSOR):
            model.part(*operands[:i], st.Tensor(3, 4), *operands[i + 1 :])


def test_a_parameter_names_a_native_tensor():
    with pytest.raises(TypeError, match=NATIVE_TENSOR):
        ManifoldParameter(st.Tensor(1, 2), PoincareBall())
