"""The notebook runs, and shows what it computes today."""

import ast
import json
import re

import pytest

NUMBER = re.compile(r"\d+\.\d+")
# Training differs in its last digits between instruction sets, and with it the scores.
TOLERANCE = 0.05


def run_cell(source, scope):
    """Returns what a notebook shows: the value of the last line, if that is an expression."""
    tree = ast.parse(source)
    last = tree.body.pop() if isinstance(tree.body[-1], ast.Expr) else None
    exec(compile(tree, "cell", "exec"), scope)
    return last and eval(compile(ast.Expression(last.value), "cell", "eval"), scope)


@pytest.mark.filterwarnings("error::spiraltorch.SpiralTorchWarning")
def test_each_cell_gives_its_stored_output(root, tmp_path, monkeypatch, capsys):
    pytest.importorskip("sklearn", reason="scikit-learn is not installed")
    pytest.importorskip("IPython", reason="IPython is not installed")
    monkeypatch.chdir(tmp_path)
    notebook = json.loads((root / "examples" / "tour.ipynb").read_text("utf-8"))
    scope, pictures = {}, 0
    for cell in (cell for cell in notebook["cells"] if cell["cell_type"] == "code"):
        shown = run_cell("".join(cell["source"]), scope)
        printed = capsys.readouterr().out
        stored = "".join(line for output in cell["outputs"] for line in output.get("text", []))
        assert [*map(float, NUMBER.findall(printed))] == pytest.approx(
            [*map(float, NUMBER.findall(stored))], abs=TOLERANCE
        )
        if any("image/svg+xml" in output.get("data", {}) for output in cell["outputs"]):
            assert shown._repr_svg_().startswith("<svg")
            pictures += 1
    assert pictures == 4
