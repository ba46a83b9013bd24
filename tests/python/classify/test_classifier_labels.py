"""Labels as people write them: ids, labels and paths."""

import ast
import csv
import json
import pickle
import re

import pytest

import spiraltorch as st
from spiraltorch.classify import PathClassifier
from spiraltorch.hierarchy import Hierarchy

pytestmark = pytest.mark.filterwarnings("error")
TEXTS = ["hand saw", "loud rock"] * 4
NODES = {"id": [1, 2, 3, 4, 5, 6], "parent": [None, 1, 1, None, 4, 4]}
TREE = NODES | {"name": ["Tools", "Saws", "Other", "Music", "AC/DC", "Other"]}


def fitted(labels, **options):
    classifier = PathClassifier()
    classifier.fit(TEXTS, labels * 4, **options)
    return classifier


@pytest.mark.parametrize(
    "labels",
    [
        [2, 5],
        ["Saws", "AC/DC"],
        ["Tools > Saws", "Music>AC/DC"],
        ["Tools/Saws", "Music/AC/DC"],
        [("Tools", "Saws"), ("Music", "AC/DC")],
    ],
)
def test_labels_name_the_nodes_of_a_hierarchy(tmp_path, labels):
    fitted(labels, hierarchy=Hierarchy.read(TREE)).save(tmp_path / "m.safetensors")
    classifier = PathClassifier.load(tmp_path / "m.safetensors")
    answer = pickle.loads(pickle.dumps(classifier.predict("loud rock")))
    assert (answer.path, answer.labels) == (("4", "5"), ("Music", "AC/DC"))
    assert "AC/DC [5]" in repr(answer)
    assert classifier.evaluate(TEXTS, labels * 4).accuracy == 1.0


def test_an_ambiguous_label_lists_its_nodes():
    with pytest.raises(st.InvalidArgument, match=r"row 1.*Tools > Other \(3\) or Music > Other"):
        fitted(["Saws", "Other"], hierarchy=Hierarchy.read(TREE))


def test_reports_and_files_show_labels_beside_ids(tmp_path):
    classifier = fitted([2, 5], hierarchy=Hierarchy.read(TREE))
    report = classifier.evaluate(TEXTS, [5, 2] * 4)
    assert "Saws (2)" in report.text() and "Saws (2)" in report.svg()
    assert json.loads(report.json())["labels"]["5"] == report.labels["5"] == "AC/DC"
    (tmp_path / "in.csv").write_text("text\nhand saw\n")
    classifier.label_file(tmp_path / "in.csv", tmp_path / "out.csv", text="text")
    (row,) = csv.DictReader((tmp_path / "out.csv").read_text().splitlines())
    assert (row["path"], row["path_labels"]) == ("1 > 2", "Tools > Saws")


def test_the_default_separator_has_any_spacing():
    classifier = fitted(["Food >Fruit", "Food>Fruit> Figs"])
    assert classifier.classes == [("Food", "Fruit"), ("Food", "Fruit", "Figs")]


@pytest.mark.parametrize(
    "name", [">50K", "age >50", "a->b", "x>=y", "<b>old</b>", "AC/DC", "c.76A>T"]
)
def test_a_sign_within_a_name_is_no_separator(name):
    assert fitted([name, "other"]).classes == [(name,), ("other",)]


def test_suspicious_labels_warn():
    with pytest.warns(RuntimeWarning, match="separator='/'"):
        fitted(["Tools/Saws", "Tools/Drills"])
    with pytest.warns(RuntimeWarning, match="separator='>'"):
        assert fitted(["C>A", "C>T"]).classes == [("C>A",), ("C>T",)]
    with pytest.warns(RuntimeWarning, match="'Food' and 'FOOD'"):
        fitted(["Food > Figs", "FOOD > Nuts"])
    with pytest.warns(RuntimeWarning, match="column 'y'.*'Food' and 'FOOD'"):
        st.dataset.from_table({"x": [0.5, 1.5] * 4, "y": ["Food", "FOOD"] * 4}, "y")


DEEP = [("Tools", "Saws", "Bow saws"), ("Tools", "Saws", "Jigsaws"), ("Garden", "Hoses")]


@pytest.mark.parametrize(
    "separator", ["|", ";", "::", " » ", "»", " › ", "›", "\\", "/", " / ", " -> ", " => ", " → "]
)
def test_labels_that_look_like_paths_warn_and_the_advice_splits_them(separator):
    texts, labels = [path[-1] for path in DEEP], [separator.join(path) for path in DEEP]
    flat = st.PathClassifier()
    with pytest.warns(RuntimeWarning, match="read as single names") as caught:
        flat.fit(texts, labels)
    assert flat.predict("Jigsaws").path == (labels[1],)
    message = str(caught[0].message)
    assert ("multilabel=True" in message) == (separator in ("|", ";"))
    split = st.PathClassifier(separator=ast.literal_eval(re.search("='.*?'", message)[0][1:]))
    split.fit(texts, labels)
    assert split.predict("Jigsaws").path == DEEP[1]


def test_one_warning_about_labels_hides_no_other():
    labels = ["Home >> Rugs", "Home >> rugs", "Home >> Lamps"]
    with pytest.warns(RuntimeWarning) as caught:
        st.PathClassifier().fit(["rug", "mat", "lamp"], labels)
    spellings, paths = (str(one.message) for one in caught)
    assert "Rugs" in spellings and "separator=" in paths
    with pytest.raises(ValueError, match="is a list.*join its levels by ' > '"):
        st.PathClassifier().fit(["rug", "lamp"], ['["Home", "Rugs"]', '["Home", "Lamps"]'])
