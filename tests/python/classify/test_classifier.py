"""PathClassifier, and the commands train and predict."""

import collections
import copy
import csv
import gzip
import json
import os
import pickle
import random
import subprocess
import sys
import time
import unicodedata
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch.classify import PathClassifier

PROGRAM = (sys.executable, "-m", "spiraltorch")
HEADS = pytest.mark.parametrize("head", ["flat", "tree"])


def shop(rows: int, seed: int = 0, wrong: float = 0.0) -> tuple[list[str], list[tuple[str, ...]]]:
    """Four groups of three kinds; a share of the kinds is labelled at random."""
    draw = random.Random(seed)
    texts: list[str] = []
    labels: list[tuple[str, ...]] = []
    for _ in range(rows):
        group, kind = draw.choice("abcd"), draw.choice("xyz")
        texts.append(f"{group * 3} {kind * 3} {draw.randrange(10**4)}")
        labels.append((group, draw.choice("xyz") if draw.random() < wrong else kind))
    return texts, labels


@pytest.fixture(scope="module")
def model() -> PathClassifier:
    out = PathClassifier()
    out.fit(*shop(1000))
    return out


@pytest.fixture
def table(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> str:
    monkeypatch.chdir(tmp_path)
    lines = (f"{text},{a},{b}\n" for text, (a, b) in zip(*shop(1000), strict=True))
    Path("shop.csv").write_text("name,group,kind\n" + "".join(lines))
    return "shop.csv --text name --label group,kind"


def note(file: Path, key: str) -> str:
    content = file.read_bytes()
    header = content[8 : 8 + int.from_bytes(content[:8], "little")]
    return str(json.loads(header)["__metadata__"][key])


def run(command: str, given: str = "") -> subprocess.CompletedProcess[str]:
    words = [*PROGRAM, *command.split()]
    return subprocess.run(words, input=given, capture_output=True, text=True, check=False)


@HEADS
def test_confidences_are_calibrated_on_noisy_labels(head: str) -> None:
    noisy = PathClassifier(head=head, hold=0.3)
    noisy.fit(*shop(6000, wrong=0.45))
    texts, labels = shop(4000, seed=1, wrong=0.45)
    answers = noisy.predict_many(texts)
    right = np.mean([a == b for a, b in zip(answers.paths, labels, strict=True)])
    assert 0.55 < right < 0.72  # at best 0.55 + 0.45 / 3
    assert np.mean(answers.confidences) == pytest.approx(right, abs=0.04)


@HEADS
def test_only_the_flat_head_damps_scores(root: Path, tmp_path: Path, head: str) -> None:
    filed = PathClassifier(head=head, hold=0.4, epochs=5)
    filed.fit_file(root / "examples" / "products.csv", "name", ["segment", "class"])
    filed.save(tmp_path / "m")
    assert (json.loads(note(tmp_path / "m", "model"))["damping"] > 0) == (head == "flat")


def test_predict_stops_at_the_last_confident_level(model: PathClassifier) -> None:
    texts = ["aaa xxx", "aaa", ""]
    answers = model.predict_many(texts, threshold=0.9)
    assert answers.paths == [("a", "x"), ("a",), ()]
    assert [a.complete for a in answers] == [True, False, False]
    assert answers.confidences == [model.predict(text, threshold=0.9).confidence for text in texts]
    assert answers[-2].confidence == pytest.approx(sum(a.confidence for a in model.top("aaa", 3)))


def test_a_report_has_the_figures_of_the_answers(model: PathClassifier) -> None:
    texts, labels = shop(300, seed=2, wrong=0.3)
    labels[0] = ("<b>&\x1b",)
    report, answers = model.evaluate(texts, labels), model.predict_many(texts)
    pairs = list(zip(answers.paths, labels, strict=True))
    right, claimed = np.array([a == b for a, b in pairs]), np.array(answers.confidences)
    assert report.accuracy == pytest.approx(right.mean())
    assert report.levels == pytest.approx([299 / 300, right.sum() / 299])
    edges = [len(a) + len(b) - 2 * len(os.path.commonprefix([a, b])) for a, b in pairs]
    assert report.distance == pytest.approx(np.mean(edges))
    gaps = np.bincount(np.minimum(claimed * 10, 9).astype(int), claimed - right)
    assert report.calibration_error == pytest.approx(np.abs(gaps).sum() / 300)
    mixed = collections.Counter(frozenset(pair) for pair in pairs if pair[0] != pair[1])
    assert [c["texts"] for c in report.confusions] == [n for _, n in mixed.most_common(10)]
    cut = zip(model.predict_many(texts, threshold=0.9).paths, labels, strict=True)
    assert report.sure[2]["right"] == pytest.approx(
        np.mean([a == b[: len(a)] for a, b in cut if a])
    )
    titles = [t.text for t in ElementTree.fromstring(report.svg()).findall(".//{*}title")]
    assert len(titles) == 4 + 12 + 1
    assert "\x1b" not in str(model.evaluate(texts[:1], labels[:1]))


def test_wrong_labels_are_found() -> None:
    texts, labels = shop(6000)
    for row in (5, 500, 5000):
        labels[row] = ("b" if labels[row][0] == "a" else "a", "x")
    assert {s["row"] for s in PathClassifier().fit(texts, labels).suspects} == {5, 500, 5000}


def test_why_gives_the_confidence_lost_without_each_word(model: PathClassifier) -> None:
    why = model.why("The AAA xxx")
    assert why[-1][0] == "the"
    without = {a.path: a.confidence for a in model.top("the aaa", 12)}["a", "x"]
    assert dict(why)["xxx"] == pytest.approx(model.predict("the aaa xxx").confidence - without)


def test_weights_of_texts_and_of_columns() -> None:
    weighed = PathClassifier()
    assert weighed.fit(["same"] * 3, ["a", "b", "c"], weights=[1, 3, 0]).skipped == 1
    assert [a.confidence for a in weighed.top("same")] == pytest.approx([0.75, 0.25], abs=0.1)
    for weights, winner in (([3.0, 1.0], "a"), ([1.0, 3.0], "b")):
        columns = PathClassifier(column_weights=weights)
        columns.fit([("red", "blue"), ("blue", "red")], ["a", "b"])
        assert columns.predict(("red", "red")).path == (winner,)


def test_numeric_features_decide_between_uninformative_texts(tmp_path: Path) -> None:
    numbers = np.random.default_rng(0).normal(1000, 5, (600, 3)).astype(np.float32)
    labels = numbers.argmax(1).tolist()
    given, read = PathClassifier(), PathClassifier()
    assert (given.fit([""] * 600, labels, features=numbers).accuracy or 0) > 0.9
    rows = zip(numbers.tolist(), labels, strict=True)
    lines = (json.dumps({"t": None, "e0": x[0], "e1": x[1:], "y": y}) for x, y in rows)
    (tmp_path / "t.jsonl").write_text("\n".join(lines))
    read.fit_file(tmp_path / "t.jsonl", "t", "y", features="e*")
    read.label_file(tmp_path / "t.jsonl", tmp_path / "t.csv")
    out = csv.DictReader((tmp_path / "t.csv").read_text().splitlines())
    expected = given.predict_many([""] * 600, features=numbers).confidences
    assert [float(row["confidence"]) for row in out] == pytest.approx(expected, abs=1e-4)


@HEADS
def test_an_update_adds_classes_and_keeps_what_was_learnt(head: str) -> None:
    grown = PathClassifier(head=head)
    grown.fit(*shop(1000))
    before = copy.copy(grown)
    grown = pickle.loads(pickle.dumps(grown))
    grown.fit(["green tea", "aaa xxx small"], ["e > tea", "a > x > small"], update=True)
    assert grown.predict("green tea").path == ("e", "tea")
    assert grown.evaluate(*shop(300, seed=3)).levels[1] > 0.95
    assert (len(before.classes), len(grown.classes)) == (12, 14)


def test_update_holds_out_no_text_that_was_trained_on() -> None:
    texts, labels = shop(450)
    grown = PathClassifier()
    for first in (0, 150, 300):  # too few to hold any out
        grown.fit(texts[first : first + 150], labels[first : first + 150], update=first > 0)
    grown = pickle.loads(pickle.dumps(grown))
    assert grown.fit(texts, labels, update=True).tested == 0
    assert grown.fit(*shop(1000, seed=1), update=True).tested > 100


def test_only_a_broad_update_recalibrates(model: PathClassifier) -> None:
    narrow = ([f"tea {i}" for i in range(1000)], [("tea",)] * 1000)
    few, broad = shop(250, seed=1, wrong=0.5), shop(1000, seed=1, wrong=0.5)
    for rows in (narrow, few, broad):
        grown = pickle.loads(pickle.dumps(model))
        assert grown.fit(*rows, update=True).tested >= 20
        assert (grown.temperature != model.temperature) == (rows is broad)


def test_spellings_of_one_text_are_one_text() -> None:
    pairs = [
        *((t, unicodedata.normalize("NFD", t)) for t in ("Säge\0café", "녹차", "ガス", "İyi")),
        *((t, t.upper()) for t in ("Maßband", "καφές", "5 µm")),
        ("usb3", "\uff35\uff33\uff22\uff13"),
        ("men's t-shirt", "\u200emen\u2019s t\u2011sh\u00adirt"),
        ("شاي ، أخضر", "شاي، أخضر"),
    ]
    ones, others = zip(*pairs, strict=True)
    filed = PathClassifier()
    filed.fit(ones, range(len(ones)))
    assert filed.predict_many(others).confidences == filed.predict_many(ones).confidences
    for tree in (None, st.embed.Hierarchy.from_edges([("é", "all")])):
        filed.fit(["a", "b"], ["all > é", "all > e\u0301"], hierarchy=tree)
        assert filed.classes == [("all", "é")]


def test_columns_are_found_below_titles_and_in_any_order(tmp_path: Path) -> None:
    first, turned, out = (tmp_path / f"{name}.csv" for name in ("first", "turned", "out"))
    first.write_text("Stock,,,,\n\na,b,e0,e1,y\nred,blue,0,1,p\nblue,red,1,0,q\n")
    turned.write_text("b,a,e1,e0,y\nblue,red,1,0,p\n")
    filed = PathClassifier()
    with pytest.warns(Warning, match="header is in line 3"):
        filed.fit_file(first, ["a", "b"], "y", features="e*")
    filed.fit_file(turned, [], "y", update=True)
    filed.label_file(turned, out, text=["b", "a"], features="e*")
    (row,) = csv.DictReader(out.read_text().splitlines())
    expected = filed.predict(("red", "blue"), features=[0, 1]).confidence
    assert (row["path"], row["confidence"]) == ("p", f"{expected:.4f}")


def test_confusion_svg_borders_hide_no_class_of_a_large_tree(model: PathClassifier) -> None:
    picture = ElementTree.fromstring(model.evaluate(["a"] * 2000, range(2000)).svg())
    for box in picture.findall(".//{*}rect[@stroke-width]"):
        assert float(box.attrib["height"]) > 2 * float(box.attrib["stroke-width"])


def test_a_hierarchy_gives_paths_and_classes_without_texts() -> None:
    edges = [("saws", "tools"), ("hammers", "tools"), ("tools", "all"), ("tea", "all")]
    filed = PathClassifier()
    tree = st.embed.Hierarchy.from_edges(edges).closure()
    filed.fit(["jigsaw", "oolong"], ["tools > saws", "tea"], hierarchy=tree)
    assert filed.predict("claw hammer").path == ("all", "tools", "hammers")
    assert filed.evaluate(["jigsaw"], ["saws"]).accuracy == 1
    with pytest.raises(st.InvalidArgument, match="did you mean 'saws'"):
        filed.evaluate(["jigsaw"], ["Saws"])


def test_a_hierarchy_whose_names_repeat(tmp_path: Path) -> None:
    paths = ["Tools > Other", "Food > Other", "Food > Tea"]
    (tmp_path / "paths.txt").write_text("\n".join(["Tools", "Food", *paths]))
    filed, texts = PathClassifier(), ["rope", "bread", "oolong"]
    filed.fit(texts, paths, hierarchy=st.embed.Hierarchy.read(tmp_path / "paths.txt"))
    assert [a.path[-1] for a in filed.predict_many(texts)] == ["Tools/Other", "Food/Other", "Tea"]


@HEADS
def test_hostile_texts_are_treated_as_plain_text(head: str) -> None:
    odd = ["x" * 10**6, "la " * 10**6, "nul\0byte", "緑茶", "شاي أخضر", "🍵", "\ud800", ""]
    texts, labels = shop(150)
    hardy = PathClassifier(head=head, epochs=30)
    hardy.fit(texts + odd, [*labels, *range(len(odd))])
    assert hardy.predict_many(odd[:-1]).paths == [(str(i),) for i in range(7)]
    assert (hardy.evaluate(texts, labels).accuracy or 0) > 0.95
    assert all(np.isfinite(loss) for text in odd for _, loss in hardy.why(text))


@pytest.mark.parametrize("library", ["pandas", "polars"])
def test_fit_accepts_frames_with_missing_values(library: str) -> None:
    columns = {"name": ["saw", "tea"], "brand": [None, "acme"], "a": [1, 2], "b": [11, None]}
    frame = pytest.importorskip(library).DataFrame(columns)
    filed = PathClassifier()
    filed.fit(frame[["name", "brand"]], frame[["a", "b"]])
    assert filed.predict_many(frame[["name", "brand"]]).paths == [("1", "11"), ("2",)]


@pytest.mark.parametrize(
    "wrong",
    [
        {"texts": "ab"},
        {"texts": [b"a", b"b"]},
        {"labels": {"x", "y"}},
        {"weights": [1, -1]},
        {"weights": [1, np.nan]},
        {"features": [[1.0], [np.inf]]},
        {"features": [[1.0]]},
        {"texts": [("a", "b")] * 2, "update": True},
    ],
)
def test_a_refused_training_changes_nothing(model: PathClassifier, wrong: dict[str, Any]) -> None:
    before = pickle.dumps(model)
    given: dict[str, Any] = {"texts": ["a", "b"], "labels": ["x", "y"], **wrong}
    with pytest.raises(st.Error, match=r"got .*expected"):
        model.fit(**given)
    assert pickle.dumps(model) == before


@pytest.mark.skipif(sys.version_info < (3, 11), reason="the csv module of 3.10 refuses NUL")
def test_a_long_table_keeps_its_cells(model: PathClassifier, tmp_path: Path) -> None:
    texts = ['aaa, "xxx"\nmore', "#2 bbb", "=1+1", "", "nul\0", *shop(17000)[0]]
    with open(tmp_path / "in.csv", "w", newline="") as file:
        csv.writer(file).writerows([("name", "path"), *((text, "old") for text in texts)])
    model.label_file(tmp_path / "in.csv", tmp_path / "out.tsv", text="name", threshold=0.9)
    with open(tmp_path / "out.tsv", newline="") as file:
        rows = [(r["name"], r["path"], r["new_path"]) for r in csv.DictReader(file, delimiter="\t")]
    paths = model.predict_many(texts, threshold=0.9).paths
    texts[2] = "'=1+1"
    assert rows == [(t, "old", " > ".join(p)) for t, p in zip(texts, paths, strict=True)]


def test_workbooks_and_encodings(tmp_path: Path) -> None:
    rows = [("name", "path"), ("Säge", "Geräte"), ("Tee", "Getränke")]
    book = pytest.importorskip("openpyxl").Workbook()
    for row in rows:
        book.active.append(row)
    book.save(tmp_path / "t.xlsx")
    (tmp_path / "t.csv").write_text("\n".join(";".join(row) for row in rows), "cp1252")
    (tmp_path / "t.csv.gz").write_bytes(gzip.compress((tmp_path / "t.csv").read_bytes()))
    filed = PathClassifier()
    with pytest.raises(st.FormatError, match="line 2"):
        filed.fit_file(tmp_path / "t.csv", "name", "path")
    for name, encoding in (("t.xlsx", None), ("t.csv.gz", "windows-1252")):
        filed.fit_file(tmp_path / name, "name", "path", encoding=encoding)
        assert filed.predict("SÄGE").path == ("Geräte",)


def test_a_list_under_its_title_is_one_column(model: PathClassifier, tmp_path: Path) -> None:
    lines = "name\n" + "big saw, red\n" * 99
    for content in (lines.encode("utf-16"), gzip.compress(lines.encode())):
        (tmp_path / "list").write_bytes(content)
        assert model.label_file(tmp_path / "list", tmp_path / "out.csv", text="name") == 99


def test_commands_give_the_results_of_the_class(model: PathClassifier, table: str) -> None:
    learnt = run(f"train {table} --out m --json --report r.json,r.svg")
    assert json.loads(learnt.stdout) == json.loads(Path("r.json").read_text())
    out = run("predict m - --top 2 --why 1 --guard-formulas", "id,name\n=1,the aaa\n").stdout
    (row,) = csv.DictReader(out.splitlines())
    assert (row["id"], row["level_1"], row["why"]) == ("'=1", "a", "aaa")
    assert row["choice_2_confidence"] == f"{model.top('the aaa')[1].confidence:.4f}"
    out = run("predict m -", "name\n" + "bbb yyy\n" * 99).stdout  # blanks are no delimiters
    assert [row["path"] for row in csv.DictReader(out.splitlines())] == ["b > y"] * 99
    for command, code, says in (
        (f"train {table} --out shop.csv", 1, "for two files"),
        (f"train {table} --out n --update m --dim 32", 2, "cannot be used with --update"),
        ("predict m shop.csv --text names --out n", 1, "did you mean 'name'"),
        ("predict m shop.csv --out shop.csv", 1, "another file"),
    ):
        done = run(command)
        assert (done.returncode, says in done.stderr) == (code, True), done.stderr
    assert not Path("n").exists()


def test_a_killed_training_resumes(table: str) -> None:
    def looks() -> int:
        return int(note(Path("kept"), "looks"))

    command = f"train {table} --epochs 200 --threads 1 --checkpoint kept"
    with subprocess.Popen(
        [*PROGRAM, *f"{command} --checkpoint-seconds 0 --out a".split()]
    ) as child:
        while child.poll() is None and not (Path("kept").exists() and looks() > 1000):
            time.sleep(0.01)
        child.kill()
    assert not Path("a").exists()
    assert [run(f"{command} --out {name}").returncode for name in "ab"] == [0, 0]
    assert Path("a").read_bytes() == Path("b").read_bytes()


@HEADS
def test_a_stored_model_keeps_its_predictions(root: Path, head: str) -> None:
    folder = root / "tests" / "compat" / "classify"
    stored = PathClassifier.load(folder / f"{head}.safetensors")
    for case in json.loads((folder / "answers.json").read_text())[head]:
        answer = stored.predict(case["text"], features=case["features"])
        assert list(answer.path) == case["path"]
        assert answer.confidences == pytest.approx(case["confidences"], abs=1e-4)


def test_guarded_output_has_no_formula_behind_a_semicolon(tmp_path):
    classifier = PathClassifier()
    classifier.fit(["saw", "tea"], ["tool", "food"])
    (tmp_path / "in.csv").write_text('id,name\n1,"saw;=1+1;"\n', encoding="utf-8")
    classifier.label_file(
        tmp_path / "in.csv", tmp_path / "out.csv", text="name", guard_formulas=True
    )
    cells = (tmp_path / "out.csv").read_text(encoding="utf-8").split(";")
    assert "'=1+1" in cells
