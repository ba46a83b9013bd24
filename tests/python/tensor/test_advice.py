"""A name of PyTorch that does not exist here gets an error with code that works."""

import importlib.resources
import math
import operator
import re

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import _advice, nn

pytestmark = pytest.mark.filterwarnings("error")

NAMES = [
    (owner, name, advice)
    for owner, table in _advice.ADVICE.items()
    for names, advice in table.items()
    for name in names.split()
]


def variables(folder):
    """What the advice speaks of."""
    x = st.Tensor(np.arange(1.0, 13.0).reshape(4, 3))
    y, layer = np.array([0, 2, 1, 2]), nn.Linear(3, 3)
    model, w = nn.Sequential(layer), nn.Parameter(x)
    batches = st.dataset.from_tensors(x, y).batched(4)
    history = st.ModuleTrainer().fit(model, nn.CrossEntropy(), batches, 2, progress=False)
    own = {"indices": x.argmax(1), "mask": x > 5, "array": np.ones((4, 2, 2))[:, 0]}
    own |= {"weight": st.Tensor(np.arange(9.0).reshape(3, 3)), "bias": st.Tensor([1.0, 2, 3])}
    own |= {"optimizer": st.optim.SGD([w]), "path": folder / "file", "loss": (w * w).sum()}
    return {**locals(), **own, "st": st, "nn": nn, "np": np, "math": math}


def subject(owner, scope):
    if isinstance(owner, str):
        return importlib.import_module(owner)
    return next(value for value in scope.values() if isinstance(value, owner))


@pytest.fixture(scope="module")
def scope(tmp_path_factory):
    return variables(tmp_path_factory.mktemp("advice"))


def test_each_name_raises_its_advice_and_stays_hidden(scope):
    for owner, name, advice in NAMES:
        thing = subject(owner, scope)
        if name.startswith("__"):
            with pytest.raises(TypeError, match=re.escape(advice)):
                getattr(thing, name)(2)
            continue
        with pytest.raises(AttributeError, match=re.escape(f"no attribute '{name}': {advice}")):
            getattr(thing, name)
        assert not hasattr(type(thing), name) and name not in {*dir(thing), *dir(type(thing))}


@pytest.mark.parametrize("advice", sorted({advice for _, _, advice in NAMES}))
def test_each_piece_of_advice_runs(advice, tmp_path):
    pieces = [code for code in re.findall("`(.+?)`", advice) if code != "with"]
    assert pieces or "PyTorch" in advice
    if "pandas" in advice:
        pytest.importorskip("pandas")
    scope = variables(tmp_path)
    for code in pieces:
        exec(code, scope)


@pytest.mark.parametrize(
    ("owner", "name", "piece", "formula"),
    [
        ("spiraltorch.nn.functional", "linear", 0, "np.einsum('ni,oi->no', x, weight) + bias"),
        ("spiraltorch", "logsumexp", 0, "np.log(np.exp(x).sum(1))"),
        ("spiraltorch", "bincount", 0, "np.bincount(indices)"),
        (st.Tensor, "diag", 0, "np.diag(layer.weight.detach().numpy())"),
        (st.Tensor, "__mod__", 1, "x % 2"),
        (st.IndexTensor, "__floordiv__", 0, "indices.numpy() // 2"),
        (st.IndexTensor, "__mod__", 0, "indices.numpy() % 2"),
        (st.Tensor, "median", 0, "np.quantile(x, [0.5], method='lower')"),
        (st.Tensor, "median", 1, "np.median(x, axis=1, keepdims=True)"),
    ],
)
def test_the_advised_line_has_the_result_of_the_missing_name(owner, name, piece, formula, scope):
    (advice,) = (text for *key, text in NAMES if key == [owner, name])
    found = eval(re.findall("`(.+?)`", advice)[piece], dict(scope))
    arrays = {key: scope[key].numpy().astype(float) for key in ("x", "weight", "bias")}
    expected = np.array(eval(formula, scope | arrays))
    assert found.shape == expected.shape
    np.testing.assert_allclose(found.tolist(), expected, rtol=1e-6)


def test_no_advice_hides_a_member_of_the_core():
    stub = (importlib.resources.files("spiraltorch") / "_core.pyi").read_text("utf-8")
    for owner, name, _ in NAMES:
        if not isinstance(owner, str) and not name.startswith("__"):
            body = re.search(rf"^class {owner.__name__}\b.*?(?=^\S)", stub, re.S | re.M)[0]
            assert f"def {name}(" not in body


def test_a_users_module_may_have_these_names():
    class Movable:
        def to(self, device):
            return device

    class Model(nn.Module, Movable):
        def __init__(self):
            super().__init__()
            self.apply = nn.Tanh()

        def cuda(self):
            return "own"

    model = Model()
    assert (model.to("x"), model.cuda(), model.children()) == ("x", "own", [model.apply])
    assert {"to", "cuda", "apply"} <= set(dir(model)) and "cpu" not in dir(model)


def test_other_names_get_pythons_own_message():
    for module in (st, nn, st.optim, nn.functional):
        with pytest.raises(AttributeError, match=f"^module '{module.__name__}' has no .* 'zzz'$"):
            module.zzz  # noqa: B018


@pytest.mark.parametrize("sign", [operator.add, operator.sub, operator.mul])
def test_arithmetic_with_an_array_or_a_tensor_needs_no_advice(sign, scope):
    for own in (scope["indices"], scope["mask"]):
        for other in (2, 0.5, np.float64(2), np.ones(own.shape), st.ones(own.shape)):
            expected = sign(own.numpy().astype(float), np.asarray(other))
            assert np.array_equal(sign(own, other), expected)


@pytest.mark.parametrize(
    ("code", "way_out"),
    [
        ("st.ModuleTrainer().fit(model, nn.MSELoss(), x.numpy(), y)", "from_tensors"),
        ("st.ModuleTrainer().fit(model, nn.MSELoss(), x, y, epochs=3)", "from_tensors"),
        ("st.ModuleTrainer().fit(model, nn.MSELoss(), x.tolist(), y.tolist())", "from_tensors"),
        ("st.ModuleTrainer().fit(model, nn.MSELoss(), (x.numpy(), y), 3)", "from_tensors"),
        ("history['loss']", 'to_columns()["loss"]'),
        ("st.optim.SGD([x])", "nn.Parameter(x)"),
        ("st.zeros(2, 3, dtype=np.float64)", "float32"),
        ("x[0][0, 1]", "v[j]"),
        ("x[0].T", "v[:, None]"),
        ("x / x.sum(1)", "keepdim=True"),
        ("x[:, :1] - x[:, 0]", "column.squeeze(1)"),
        ("st.Tensor.cat_rows([x[0], x[1]])", "st.stack"),
        ("x.gather(1, indices)", "labels[:, None]"),
        ("x[x[:, :1] > 0]", "mask.flatten()"),
        ("x ** x", "x.log()"),
        ("x[st.tensor([0, 1])]", "rows.long()"),
        ("layer.weight = nn.Parameter(x)", "layer.weight.data.copy_(values)"),
        ("w.data = x", "x.data.copy_(values)"),
        ("f'{x:.2f}'", "x.tolist()"),
    ],
)
def test_the_errors_of_a_first_program_name_the_way_out(code, way_out, scope):
    errors = (TypeError, ImportError, AttributeError, st.Error)
    with pytest.raises(errors, match=re.escape(way_out)):
        exec(code, dict(scope))
