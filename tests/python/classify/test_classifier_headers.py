"""Tables without a header, and with a header that repeats."""

import csv

import pytest
from cli_runner import command

import spiraltorch as st
from spiraltorch.classify import PathClassifier

ROWS = [
    f"{word} number {i}\t{label}" for i in range(30) for word, label in (("tea", 0), ("saw", 1))
]


@pytest.fixture
def table(tmp_path):
    (tmp_path / "texts.tsv").write_text("\n".join(ROWS))
    return tmp_path / "texts.tsv"


def predicted(path):
    with open(path, newline="") as file:
        return [(row["column_1"], row["path"]) for row in csv.DictReader(file)]


def test_columns_are_positions_without_a_header(table, tmp_path):
    classifier = PathClassifier()
    classifier.fit_file(table, 0, 1, header=False)
    classifier.evaluate_file(table, header=False)
    assert classifier.label_file(table, tmp_path / "out.csv", header=False) == len(ROWS)
    assert predicted(tmp_path / "out.csv") == [("0", "0"), ("1", "1")] * 30
    with pytest.raises(ValueError, match="header=False"):
        classifier.label_file(table, tmp_path / "out.csv")
    with pytest.raises(ValueError, match="header=False"):
        PathClassifier().fit_file(table, "0", "1")


def test_the_commands_take_no_header(table, tmp_path):
    model, out = tmp_path / "m.safetensors", tmp_path / "out.csv"
    for words in (
        ("train", table, "--text", 0, "--label", 1, "-o", model),
        ("eval", model, table),
        ("predict", model, table, "-o", out),
    ):
        run = command(*words, "--no-header")
        assert run.returncode == 0, run.stderr
    assert predicted(out) == [("0", "0"), ("1", "1")] * 30


def test_a_repeated_header_is_no_example_but_gets_a_prediction(table, tmp_path):
    table.write_text("\n".join(["note\tkind", *ROWS] * 2))
    classifier = PathClassifier()
    with pytest.warns(st.DataWarning, match="left out repeated headers: 1"):
        classifier.fit_file(table, "note", "kind")
    assert sorted(names[-1] for names in classifier.classes) == ["0", "1"]
    assert classifier.label_file(table, tmp_path / "out.csv") == 2 * len(ROWS) + 1
