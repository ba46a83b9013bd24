"""A call that is written for PyTorch or geoopt has their result, raises with our spelling, warns,
or stands in the table of docs/migrating.md. `spelling_cases.py` finds the shared names."""

import functools
import re

import pytest
from conftest import ROOT

import spiraltorch as st

torch = pytest.importorskip("torch", reason="PyTorch is not installed")

from torch_versions import real_geoopt  # noqa: E402

real_geoopt()

from spelling_cases import outcome, spellings  # noqa: E402

import spiraltorch.torch as bridge  # noqa: E402

SIDES = ["native", "spiraltorch.torch", "spiraltorch.torch.geoopt"]
ABSTRACT = {"optim.Optimizer", "fixed(nn.ModuleList())()"}  # PyTorch cannot run these

# The call of each row of the table, and the spellings that differ for that row's reason.
COVERED = {
    "z = x[:2]; x *= 0": r"z = x\[",
    "tensor([1, 2]).dtype": r"tensor\(\[1",
    "x.max()": r"x\.(max|min)\(\)",
    "x.normal_()": r"x\.(normal|uniform)_\(",
    "x.std()": r"x\.(std|var)\(",
    "layer.weight": r"layer\.parameters\(|(layer|fixed\(nn\.Linear.*)\.weight$",
    "layer.bias": r"(layer|fixed\(nn\..*)\.(bias|weight|\w+_bias|running_\w+)$",
    "nn.MaxPool2d(2).padding": (
        r"fixed\(nn\.((Max|Avg)Pool2d|Conv1d).*\)\.(padding|dilation|kernel_size|stride)$"
    ),
    "nn.Softmax().dim": r"fixed\(nn\.(\w*Softmax|Upsample).*\)\.(dim|align_corners)$",
    "layer.state_dict()": r"layer\.(state_dict|named_parameters)\(",
    "layer.load_state_dict(layer.state_dict())": r"layer\.load_state_dict\(",
    "attention(x[None], y[None], y[None])": r"fixed\(nn\.MultiheadAttention\(4, 2.*\)\)\(",
    "nn.CrossEntropyLoss(y[0], False)": r"nn\.CrossEntropyLoss\(y\[0\], False",
    "optim.SGD([w])": r"optim\.SGD\((params=)?\[w\](?!, (lr=)?0\.1\b)",
    "optim.SGD([w], 0.1, 0.5, 0.25)": r"optim\.SGD\(\[w\], 0\.1, 0\.5, 0\.25",
    "optim.ConstantLR(optimizer=sgd)": r"optim\.ConstantLR\(",
    "sgd.state_dict()": r"(sgd|schedule)\.(state_dict|param_groups)",
    "ball.mobius_matvec(m, a)": r"ball\.mobius_matvec\(",
    "ball.radius": r"ball\.radius",
    "euclidean.dist(a, b)": r"euclidean\.dist\(|geo\.Euclidean\(\)",
    "optim.RiemannianSGD([w], 0.1, 0.5)": r"optim\.RiemannianSGD\(.*0\.5",
    "optim.RiemannianAdam([w], maximize=True)": r"optim\.RiemannianAdam\(.*(maximize|decoupled)",
    "ManifoldParameter(x, ball)": r"geo\.ManifoldParameter\(.*ball",
    "ball.inner(a, u)": r"ball\.inner\((?!.*keepdim)",
    "ball.retr(a, u)": r"ball\.(retr|retr_transp|transp_follow_retr)\(",
    "ball.name": r"ball\.name",
}

# An error shows our spelling by the whole call, or by the name of our parameter. Python's own
# errors of the functions for PyTorch name the argument that is not ours.
OUR_SPELLING = re.compile(
    r"Call it as |^\[\w+\] \w+(, position \d+)?: got |geodesic\(x, y, t\)|norm\(p=1|pass ddof="
)
OF_PYTHON = re.compile(r"unexpected keyword|multiple values|positional argument")


def table():
    """The rows as (sides, call, what to write for the other library's result)."""
    text = (ROOT / "docs" / "migrating.md").read_text("utf-8").partition("## The same call")[2]
    cells = [line.split("|")[1:-1] for line in text.splitlines() if line.startswith("| ")][1:]
    sides = {"native": SIDES[:1], "both": SIDES[:2], "spiraltorch.torch": SIDES[1:]}
    return [(sides[row[0].strip(" `")], row[1].strip(" `"), row[4].strip(" `")) for row in cells]


@functools.cache
def outcomes(side):
    return {
        name: {expression: outcome(side, expression) for expression in written}
        for name, written in spellings(side).items()
    }


def with_outcome(side, wanted):
    found = (item for of_name in outcomes(side).values() for item in of_name.items())
    return {expression: detail for expression, (kind, detail) in found if kind == wanted}


@pytest.mark.xdist_group("spellings")
@pytest.mark.parametrize("side", SIDES)
class TestSharedNames:
    def test_each_has_a_call_that_the_other_library_accepts(self, side):
        kinds = {name: {k for k, _ in found.values()} for name, found in outcomes(side).items()}
        untried = {name for name in kinds if kinds[name] == {"invalid"}} - ABSTRACT
        assert not untried, "give them fitting VALUES or PARAMETERS in spelling_cases.py"
        assert len(kinds) > 40

    def test_each_silent_difference_is_in_the_table(self, side):
        known = re.compile("|".join(COVERED[call] for sides, call, _ in table() if side in sides))
        unknown = {k: v for k, v in with_outcome(side, "differs").items() if not known.match(k)}
        assert not unknown, (
            "make them equal, or warn, or add a row to docs/migrating.md and COVERED"
        )

    def test_each_error_shows_our_spelling(self, side):
        assert not {
            expression: message
            for expression, message in with_outcome(side, "raises").items()
            if not OUR_SPELLING.search(message)
            and not (side != "native" and OF_PYTHON.search(message))
        }


def test_the_table_has_these_rows():
    assert [call for _, call, _ in table()] == list(COVERED)


@pytest.mark.parametrize(("sides", "call", "instead"), table(), ids=list(COVERED))
def test_each_row_is_true(sides, call, instead):
    call = call.replace("Manifold", "geo.Manifold")
    assert outcome(sides[0], call)[0] == "differs"
    if instead:
        assert outcome(sides[0], call, instead) == ("same", "")


@pytest.mark.parametrize(
    "call",
    [
        *("x.max(1)[1]", "x.min(dim=1, keepdim=True).values", "attention(texts, texts, texts)[0]"),
        *(
            "len(vector)",
            "vector[1:]",
            "z = x; z += 1",
            "z = x; z **= 2",
            "table(columns)",
            "table(rows)",
            "x.fill_(0.5)",
        ),
        *("bool(one.requires_grad_() == one.clone())", 'f"{one.sum()}"'),
    ],
)
def test_habits_have_the_same_result(call):
    assert outcome("native", call) == ("same", "")


BALL = bridge.PoincareBall()
TRACKED = torch.zeros(1, 2, requires_grad=True)


@pytest.mark.parametrize(
    ("call", "named"),
    [
        (lambda: st.nn.Parameter(st.Tensor(1, 2), BALL), "'manifold'"),
        (lambda: st.nn.Parameter(st.Tensor(1, 2), bridge.geoopt.Lorentz()), "'manifold'"),
        (lambda: st.nn.LorentzLinear(4, 8, bridge.Lorentz()), "'curvature'"),
        (lambda: st.nn.PoincareMLR(4, 8, curvature=BALL), "'curvature'"),
        (lambda: st.nn.HyperbolicGraphConv(4, 8, BALL), "ball"),
        (lambda: st.geometry.WrappedNormal(st.Tensor(1, 2), 0.5, BALL), "PoincareBall"),
        (lambda: st.nn.Linear(2, 2)(TRACKED), "detach"),
        (lambda: st.PoincareBall().expmap0(TRACKED), "detach"),
        (lambda: st.optim.SGD(torch.nn.Linear(2, 2).parameters()), "params"),
    ],
)
def test_an_object_of_pytorch_in_a_native_call_is_named(call, named):
    with pytest.raises((TypeError, ValueError), match=f"{named}.*native API.*spiraltorch.torch"):
        call()


def test_a_constant_of_pytorch_is_an_array_to_a_native_layer():
    assert st.nn.Relu()(torch.tensor([[-1.0, 2.0]])).tolist() == [[0, 2]]


def test_a_layer_of_pytorch_in_a_native_model_is_named():
    model = st.nn.Sequential(torch.nn.Linear(2, 2))
    with pytest.raises(TypeError, match=r"got PyTorch's Linear, .* use a layer of spiraltorch.nn"):
        model(st.Tensor(1, 2))
