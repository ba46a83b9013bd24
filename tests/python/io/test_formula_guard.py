"""Texts stay texts in the spreadsheets and terminals that show the toolkit's tables."""

import csv
import os
import random
import re
import subprocess
import sys

import pandas as pd
import pytest

from spiraltorch import Hierarchy, HierarchyEmbedding, PathClassifier
from spiraltorch.semantic import SemanticIndex

PROGRAM = [sys.executable, "-m", "spiraltorch"]
GUARDED = {
    "=1+1": "'=1+1", "-x": "'-x", "@cmd|x": "'@cmd|x", "\uff1d1": "'\uff1d1", "'=1": "''=1",
    "'a": "'a", "a=1": "a=1", '=a"b': "'=a\"b", "a;=b": "a;'=b", "-E5": "'-E5", "-2+3": "'-2+3",
    "-5": "-5", "+1,200.5 %": "+1,200.5 %", "-1e-3": "-1e-3", "'-5": "'-5",
}  # fmt: skip
TREE = Hierarchy.from_edges([(name, "top") for name in GUARDED])


def rule(cell):
    """The documented rule, as a regular expression."""

    def is_formula(text):
        is_number = re.fullmatch(r"'*[-+][0-9.,% ]*((?<=[0-9])[eE][-+]?[0-9]+)?", text)
        return re.match("'*[-=+@\t\r\n\uff1d\uff0b\uff0d\uff20]", text) and not is_number

    parts = enumerate(cell.split(";"))
    return ";".join("'" + part if is_formula(part if i else cell) else part for i, part in parts)


def cells(path):
    with open(path, encoding="utf-8", newline="") as file:
        rows = csv.reader(file, delimiter="\t" if path.suffix == ".tsv" else ",")
        return {cell for row in rows for cell in row}


def classifier():
    model = PathClassifier()
    model.fit(["red saw", "green tea"], ["Tools", "Food"])
    return model


def label(path, **options):
    source = path.with_name("texts.json")
    pd.DataFrame({"text": list(GUARDED)}).to_json(source, orient="records")
    classifier().label_file(source, path, text="text", **options)


def diff(path, **options):
    old = Hierarchy.from_edges([("stays", "top")])
    path.write_text(old.diff(TREE).to_csv(**options), encoding="utf-8")


WRITERS = {
    "write.csv": TREE.write,
    "write.tsv": TREE.write,
    "levels.csv": lambda path, **options: TREE.write(path, layout="levels", **options),
    "write_tsv.tsv": TREE.write_tsv,
    "export_csv.csv": lambda path, **options: TREE.embed().export_csv(path, **options),
    "export_table.csv": lambda path, **options: TREE.embed().export_table(path, **options),
    "mapping.csv": lambda path, **options: SemanticIndex(TREE).match(TREE).write(path, **options),
    "diff.csv": diff,
    "labelled.csv": label,
}


@pytest.mark.parametrize("name", WRITERS)
def test_every_table_is_guarded_unless_asked_otherwise(name, tmp_path):
    WRITERS[name](tmp_path / name)
    assert cells(tmp_path / name) >= set(GUARDED.values())
    assert "=1+1" not in cells(tmp_path / name)
    WRITERS[name](tmp_path / name, guard_formulas=False)
    assert cells(tmp_path / name) >= set(GUARDED)


def test_random_texts_follow_the_rule_and_read_back(tmp_path):
    draw = random.Random(0)
    texts = {"".join(draw.choices("'';;=+-@1e.,% a\n", k=draw.randint(1, 6))) for _ in range(5000)}
    names = sorted(texts)
    embedding = HierarchyEmbedding.from_points(names, [[0.0, 0.5]] * len(names))
    embedding.export_table(tmp_path / "points.csv")
    with open(tmp_path / "points.csv", encoding="utf-8", newline="") as file:
        assert [row[0] for row in csv.reader(file)][1:] == [rule(name) for name in names]
    assert HierarchyEmbedding.read_points(tmp_path / "points.csv").names == names
    exact = HierarchyEmbedding.read_points(tmp_path / "points.csv", guard_formulas=False)
    assert exact.names == [rule(name) for name in names]


@pytest.mark.parametrize("layout", ["edges", "levels", "paths", "concepts"])
def test_read_strips_the_guard(layout, tmp_path):
    tree = Hierarchy.from_edges([("=1+1", "@top"), ("'=1", "@top"), ("'a", "=1+1"), ("-x", "@top")])
    tree.write(tmp_path / "tree.csv", layout=layout)
    assert sorted(Hierarchy.read(tmp_path / "tree.csv").labels) == sorted(tree.nodes)
    exact = Hierarchy.read(tmp_path / "tree.csv", guard_formulas=False)
    assert "'@top" in exact.labels and exact.report()["options"]["guard_formulas"] is False


@pytest.mark.parametrize("other", ["5", 5])  # a column of mixed types has no Arrow form
def test_a_data_frame_keeps_its_apostrophes(other):
    frame = pd.DataFrame({"child": ["'=a", other], "parent": "top"})
    assert sorted(Hierarchy.read(frame).nodes) == ["'=a", "5", "top"]


def test_the_classifier_and_the_review_of_a_mapping_strip_it(tmp_path):
    (tmp_path / "texts.csv").write_text("text,label\nsofa,'@home\ndesk,'@work\n")
    model = PathClassifier()
    model.fit_file(tmp_path / "texts.csv", "text", "label")
    assert model.classes == [("@home",), ("@work",)]
    model.label_file(tmp_path / "texts.csv", tmp_path / "out.csv")
    assert "'@home" in cells(tmp_path / "out.csv") and "''@home" not in cells(tmp_path / "out.csv")
    model.fit_file(tmp_path / "texts.csv", "text", "label", guard_formulas=False)
    assert model.classes == [("'@home",), ("'@work",)]

    index = SemanticIndex([("=a", "top"), ("'=a", "top"), ("b", "top")])
    (tmp_path / "review.csv").write_text("source,target\n'=a,b\n")
    assert index.match(index, confirmed=tmp_path / "review.csv")["=a"][0][0] == "b"


def test_formats_with_a_specification_have_exact_cells(tmp_path):
    SemanticIndex(TREE).match(TREE).write(tmp_path / "m.sssom.tsv")
    assert "\t=1+1\t" in (tmp_path / "m.sssom.tsv").read_text(encoding="utf-8")
    for write in (TREE.write, TREE.embed().export_table, label):
        write(tmp_path / "out.parquet")
        assert set(pd.read_parquet(tmp_path / "out.parquet").iloc[:, 0]) >= set(GUARDED)


@pytest.fixture
def commands(tmp_path):
    """The arguments of each command that writes a table, for a hierarchy with these names."""

    def prepare(*names):
        tree = Hierarchy.from_edges([(name, "top") for name in names])
        tree.write(tmp_path / "tree.json")
        Hierarchy.from_edges([("stays", "top")]).write(tmp_path / "old.json")
        tree.embed().save(tmp_path / "points.safetensors")
        classifier().save(tmp_path / "model.safetensors")
        (tmp_path / "texts.csv").write_text("\n".join(["text", *names]))
        return {
            "convert": "convert tree.json - --to csv",
            "diff": "diff old.json tree.json --csv",
            "match": "match tree.json tree.json --to csv",
            "predict": "predict model.safetensors texts.csv --text text",
            "export": "export points.safetensors /dev/stdout --for csv",
        }

    return prepare


@pytest.mark.parametrize("name", ["convert", "diff", "match", "predict", "export"])
def test_the_commands_guard_by_default(name, commands, tmp_path):
    arguments = [*PROGRAM, *commands("=1+1", "saw")[name].split()]
    for flags, expected in ([], "'=1+1"), (["--no-guard-formulas"], "=1+1"):
        done = subprocess.run([*arguments, *flags], cwd=tmp_path, capture_output=True, check=True)
        assert expected in re.split('[,\n"]', done.stdout.decode())


@pytest.mark.parametrize("name", ["convert", "diff", "match", "predict"])
def test_no_escape_sequence_reaches_a_terminal(name, commands, tmp_path):
    arguments = [*PROGRAM, *commands("c\x1b[2Jd", "saw")[name].split()]
    ours, theirs = os.openpty()
    subprocess.run(arguments, cwd=tmp_path, stdout=theirs, stderr=subprocess.DEVNULL, check=True)
    os.write(theirs, b"\nend\n")
    with open(ours, "rb") as screen:
        shown = b"".join(iter(screen.readline, b"end\r\n"))
    os.close(theirs)
    assert b"\\x1B[2J" in shown and b"\x1b" not in shown
