"""Every warning has a category, points at the user's line, and obeys Python's filters."""

import ast
import pathlib
import pickle
import re
import warnings

import pytest

import spiraltorch as st
from spiraltorch import nn

ROOT = pathlib.Path(__file__).resolve().parents[3]
CATEGORIES = st.UsageWarning, st.DataWarning, st.ModelWarning, st.DeviceWarning
X, CLASSES = st.Tensor.randn(4, 2, seed=0), st.Tensor(4, 1, [0, 1, 1, 0])


def test_cpp_warns_only_with_a_category():
    uncategorised = re.compile(r"\b(warn|PyErr_Warn\w*)\b *[(),]")
    places, found = 0, []
    for path in [*ROOT.glob("src/**/*.[ch]pp"), *ROOT.glob("python/src/*.[ch]pp")]:
        code = re.sub(r'"(\\.|[^"\\\n])*"|//.*', "", path.read_text(encoding="utf-8"))
        if path != ROOT / "src/base/warning.cpp":
            places += len(re.findall(r"\bwarn_(usage|data|model|device)\(", code))
            found += [f"{path.name}: {match[0]}" for match in uncategorised.finditer(code)]
    assert not found, "call warn_usage, warn_data, warn_model or warn_device"
    assert places > 100


def test_python_warns_only_with_a_category():
    allowed = {category.__name__ for category in CATEGORIES} | {"_ChangedStateWarning"}
    calls = [
        (path.name, ast.unparse(node.func), ast.unparse(node.args[-1]))
        for path in ROOT.glob("python/spiraltorch/**/*.py")
        if path.name != "_warnings.py"
        for node in ast.walk(ast.parse(path.read_text(encoding="utf-8")))
        if isinstance(node, ast.Call) and ast.unparse(node.func).rpartition(".")[2] == "warn"
    ]
    wrong = [call for call in calls if call[1] != "warn" or call[2] not in allowed]
    assert not wrong, "call spiraltorch._warnings.warn with one of its categories"
    assert len(calls) > 10


def mistakes(folder):
    """Calls on objects that are made once, so that a flag in an object would show."""
    (folder / "rows.csv").write_text("x,y\n1,2\nbad,3\n")
    rows = st.dataset.from_csv(folder / "rows.csv", ["x"], ["y"], bad_rows="skip")
    with pytest.warns(st.DataWarning):
        len(rows)  # counting is a pass of its own
    loss, session, layer = nn.CrossEntropy(), st.SpiralSession("cpu"), nn.PoincareMLR(2, 2, -2)
    trainer, model = st.ModuleTrainer(), nn.Linear(2, 2).requires_grad_(False)
    table = {"x": [1.5, 2.5, 4.0], "y": [0.5, 1.5, 3.0]}
    return {
        "option": (st.UsageWarning, lambda: st.dataset.from_table(table, "y", skip=["y"])),
        "loader": (st.DataWarning, lambda: list(rows)),
        "session": (st.ModelWarning, lambda: session.prepare_module(layer)),
        "trainer": (st.ModelWarning, lambda: trainer.train_epoch(model, loss, [(X, CLASSES)])),
        "device": (st.DeviceWarning, lambda: st.SpiralSession("mps")),
    }


@pytest.fixture(params=["option", "loader", "session", "trainer", "device"])
def mistake(request, tmp_path):
    return mistakes(tmp_path)[request.param]


@pytest.mark.parametrize(("action", "count"), [("always", 3), ("default", 1), ("ignore", 0)])
def test_the_filters_decide_about_repetitions(mistake, action, count):
    category, call = mistake
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter(action, category)
        for _ in range(3):
            call()
    assert [(one.category, one.filename) for one in caught] == [(category, __file__)] * count


def test_the_filter_error_raises_each_time(mistake):
    category, call = mistake
    for _ in range(2):
        with pytest.raises(category):
            call()


@pytest.mark.parametrize("category", CATEGORIES)
def test_a_category_is_a_public_runtime_warning(category):
    assert category.__mro__[1:3] == (st.SpiralTorchWarning, RuntimeWarning)
    assert category.__module__ == "spiraltorch"
    assert type(pickle.loads(pickle.dumps(category("text")))) is category


@pytest.mark.parametrize(
    ("action", "count"), [("default", 2), ("once", 1), ("module", 1), ("always", 10), ("ignore", 0)]
)
def test_a_library_that_catches_warnings_does_not_make_a_loop_repeat_them(action, count):
    session, layer = st.SpiralSession("cpu"), nn.PoincareMLR(2, 2, -2)
    for _ in range(2):  # each record gets them anew
        with warnings.catch_warnings(record=True) as caught:
            warnings.simplefilter(action)
            for _ in range(5):
                session.prepare_module(layer)
                session.prepare_module(layer)
                with warnings.catch_warnings():
                    warnings.simplefilter("ignore")
        assert len(caught) == count


def test_a_notebooks_cell_warns_once_in_each_run():
    mistake = "st.SpiralSession('cpu').prepare_module(st.nn.PoincareMLR(2, 2, -2))"
    cell, scope = compile(f"for _ in range(3): {mistake}", "<cell>", "exec"), {"st": st}
    with warnings.catch_warnings(record=True) as shown:
        warnings.simplefilter("default")
        for runs in (1, 2, 3):
            scope.pop("__warningregistry__", None)  # as IPython does
            exec(cell, scope)
            assert len(shown) == runs
