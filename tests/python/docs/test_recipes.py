"""The recipes of the guides give their results also with other seeds than those on the page."""

# mypy: disable-error-code="import-not-found"

import pathlib
import re
import statistics
from typing import Any

import pytest
from manual_programs import DOCS, add_files, programs

import spiraltorch as st


@pytest.fixture(autouse=True)
def folder(tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch) -> None:
    add_files(tmp_path)
    monkeypatch.chdir(tmp_path)


def recipe(page: str, marker: str) -> str:
    """The page's only program that contains the marker."""
    sources = ("".join(piece.text for piece in p) for p in programs("python", [DOCS / page]))
    (source,) = (source for source in sources if marker in source)
    return source


def run(source: str) -> None:
    scope: dict[str, Any] = {"__name__": "snippet"}
    exec(compile(source, "page", "exec"), scope)  # noqa: S102


def test_the_hyperbolic_classifier_ties_with_its_twin(capsys: pytest.CaptureFixture[str]) -> None:
    source = recipe("session.md", "iris.csv").replace('"auto"', '"cpu"')
    for seed in range(20):
        run(
            source.replace("seed=0", f"seed={seed}")
            .replace("holdout(0.25)", f"holdout(0.25, {seed})")
            .replace("shuffle(0)", f"shuffle({seed})")
        )
    printed = capsys.readouterr().out
    assert printed.count("['setosa']") == 20
    for name in ("Euclidean", "hyperbolic"):
        accuracies = [float(score) for score in re.findall(rf"{name} ([\d.]+)", printed)]
        assert len(set(accuracies)) > 1
        assert statistics.mean(accuracies) == pytest.approx(0.96, abs=0.015)


@pytest.mark.parametrize("seed", range(1, 6))
def test_the_roundtable_finds_the_corrupted_rows(
    seed: int, capsys: pytest.CaptureFixture[str]
) -> None:
    run(re.sub(r"(seed=|shuffle\()(?=\d)", rf"\g<1>{seed}", recipe("training.md", "roundtable(")))
    assert capsys.readouterr().out.split() == ["False", "True", "True"]


def test_a_table_s_trace_takes_the_names_of_its_encoding(tmp_path: pathlib.Path) -> None:
    train, _ = st.dataset.from_table("examples/pets.csv", "kind").holdout(0.2)
    assert train.encoding is not None
    row = {"weight": 4.2, "hours_asleep": 15, "ears": "upright", "arrived": "2024-05-02"}
    model = st.nn.Linear(train.encoding.width, 1)
    x, names = train.encoding.encode([row]), train.encoding.names()
    why = st.SpiralSession(device="cpu").trace(x).via(model).resonate()
    # From a baseline of zero, a linear model's contribution is the input times its weight.
    assert why.contributions().data() == pytest.approx((x * model.weight.T).data(), abs=1e-4)
    why.view("why.svg", names=names)
    assert len(names) == x.cols > len(row)
    assert "upright" in (tmp_path / "why.svg").read_text("utf-8")


def test_two_columns_are_levels_on_request() -> None:
    pathlib.Path("cars.csv").write_text("maker,model\naudi,a4\naudi,a6\nford,ka\n", "utf-8")
    cars = st.Hierarchy.read("cars.csv", columns=("maker", "model"), layout="levels")
    assert cars.children("audi") == ["a4", "a6"]
