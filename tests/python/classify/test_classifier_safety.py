"""The classifier refuses input that it would misread, and does not overrate itself."""

import pickle
import random

import numpy as np
import pandas as pd
import pytest

import spiraltorch as st
from spiraltorch import Hierarchy, PathClassifier
from spiraltorch.sklearn import HierarchicalClassifier

TEXTS = ["red saw", "blue saw", "old drill", "new drill", "green tea", "black tea", "rye", "oat"]
NAMES = [name for name in ("Saws", "Drills", "Tea", "Bread") for _ in range(2)]
GROUPS = {"Saws": "Tools", "Drills": "Tools", "Tea": "Food", "Bread": "Food"}


def fitted(texts, labels, hierarchy=None, **options):
    model = PathClassifier(**options)
    model.fit(texts, labels, hierarchy=hierarchy)
    return model


def words(draw, count):
    return ["".join(draw.choices("abcdefghiklmnoprstuvz", k=5)) for _ in range(count)]


def accuracy(model, rows):
    paths = model.predict_many([text for text, _ in rows]).paths
    return np.mean([path == (label,) for path, (_, label) in zip(paths, rows, strict=True)])


def test_several_renamed_columns_are_refused():
    model = fitted(pd.DataFrame({"name": TEXTS, "brand": "Acme"}), NAMES)
    with pytest.raises(st.InvalidArgument, match="without 'name', 'brand'.*Rename"):
        model.predict_many(pd.DataFrame({"maker": ["Acme"], "title": ["red saw"]}))


def test_indicators_need_multilabel():
    with pytest.raises(st.InvalidArgument, match="multilabel=True"):
        fitted(TEXTS, pd.DataFrame({"sharp": [1] * 4 + [0] * 4, "edible": [0] * 4 + [1] * 4}))


def test_labels_with_commas_need_a_separator_or_a_list():
    labels = ["a,b", "a", "b,c", "c", "a,c", "a", "b", "c"]
    with pytest.raises(st.InvalidArgument, match="label_separator=','"):
        fitted(TEXTS, labels, multilabel=True)
    assert len(fitted(TEXTS, labels, multilabel=True, label_separator=",").classes) == 3
    assert len(fitted(TEXTS, labels, multilabel=True, label_separator=";").classes) == 6
    assert len(fitted(TEXTS, [[label] for label in labels], multilabel=True).classes) == 6


def test_a_label_among_the_inputs_is_refused(tmp_path):
    frame = pd.DataFrame({"text": TEXTS, "kind": NAMES})
    frame.to_csv(tmp_path / "texts.csv", index=False)
    with pytest.raises(st.InvalidArgument, match="'kind' is both an input and a label"):
        PathClassifier().fit_file(tmp_path / "texts.csv", ["text", "kind"], "kind")
    with pytest.raises(st.InvalidArgument, match="'kind' is both an input and a label"):
        fitted(frame, frame[["kind"]])


@pytest.mark.parametrize("model", [PathClassifier, HierarchicalClassifier])
def test_a_series_of_labels_among_the_texts_is_refused(model):
    frame = pd.DataFrame({"text": TEXTS, "kind": NAMES})
    with pytest.raises(st.InvalidArgument, match="'kind' is both an input and a label"):
        model().fit(frame, frame["kind"])
    model().fit(frame[["text"]], frame["kind"])


def test_a_series_of_labels_among_the_features_is_refused():
    frame = pd.DataFrame({"mass": range(8), "kind": [1, 2] * 4})
    with pytest.raises(st.InvalidArgument, match="'kind' is both an input and a label"):
        PathClassifier().fit(TEXTS, frame["kind"], features=frame)


@pytest.mark.parametrize("labels", [["Tea", "Saws"], ["Tea", "Tea"], ["Tea", "Garden > Hoses"]])
def test_an_update_without_the_upper_levels_is_refused(labels):
    model = fitted(TEXTS, [(GROUPS[name], name) for name in NAMES])
    with pytest.raises(st.InvalidArgument, match="without their upper levels"):
        model.fit(["mint tea", "hand saw"], labels, update=True)
    assert len(model.classes) == 4


def with_rare_classes(common, singles, batch=0):
    """Returns texts of 15 common classes, then similar ones that are alone in their class."""
    topics = [words(random.Random(topic), 6) for topic in range(15)]
    draw = random.Random(f"batch {batch}")
    labels = [f"c{i % 15}" for i in range(common)] + [f"rare {batch}.{i}" for i in range(singles)]
    texts = [" ".join(draw.sample(topics[i % 15], 3) + words(draw, 1)) for i in range(len(labels))]
    return texts, labels


@pytest.mark.parametrize("head", ["flat", "tree"])
@pytest.mark.parametrize("singles", [0, 450])
def test_texts_that_are_alone_in_their_class_count_in_the_report(head, singles):
    texts, labels = with_rare_classes(450, singles)
    model = PathClassifier(head=head)
    report = model.fit(texts, labels)

    # No held-out text of a rare class can be right. The bound has three standard errors of room.
    assert report.single_text_share == singles / len(labels)
    assert report.accuracy <= 1 - report.single_text_share + 1.5 / report.tested**0.5
    assert model.is_calibrated == model.predict("a").calibrated == (singles == 0)
    assert len(model.classes) == 15 + singles


def test_many_single_texts_leave_several_labels_uncalibrated_too():
    assert fitted(*with_rare_classes(450, 0), multilabel=True).is_calibrated
    assert not fitted(*with_rare_classes(450, 150), multilabel=True).is_calibrated


def test_the_single_texts_of_all_updates_add_up():
    model = fitted(*with_rare_classes(450, 0), epochs=2)

    # They are 30 of 480 texts after one update, and 60 of 510 after two.
    for batch, is_calibrated in (1, True), (2, False):
        model = pickle.loads(pickle.dumps(model))
        model.fit(*with_rare_classes(0, 30, batch), update=True)
        assert model.is_calibrated == is_calibrated


def test_a_broad_update_does_not_forget_the_single_texts():
    model = fitted(*with_rare_classes(450, 450), epochs=2)
    texts, labels = with_rare_classes(450, 240)  # enough texts and classes to calibrate
    model.fit(texts, labels, update=True)
    assert not model.is_calibrated


@pytest.mark.parametrize("options", [{"head": "flat"}, {"head": "tree"}, {"multilabel": True}])
@pytest.mark.parametrize("gone", [{"Saws"}, {"Saws", "Drills"}])
def test_an_update_removes_the_classes_that_left_the_hierarchy(options, gone, tmp_path):
    model = fitted(TEXTS, NAMES, Hierarchy.from_edges(GROUPS), **options)
    later = Hierarchy.from_edges([edge for edge in GROUPS.items() if edge[0] not in gone])
    with pytest.warns(st.DataWarning, match=f"removes {len(gone)} .*'Saws'"):
        model.fit(update=True, hierarchy=later)
    model.save(tmp_path / "model.safetensors")
    model = PathClassifier.load(tmp_path / "model.safetensors")

    assert {path[-1] for path in model.classes} == set(GROUPS) - gone
    assert model.hierarchy.nodes == later.nodes
    for text, name in zip(TEXTS, NAMES, strict=True):
        assert (model.top(text, 1)[0].path[-1] == name) == (name not in gone)
    with pytest.raises(st.InvalidArgument, match="none of the classifier's classes"):
        model.fit(update=True, hierarchy=Hierarchy.from_edges([("Jam", "Food")]))


@pytest.mark.parametrize("seed", range(2))
def test_a_new_class_of_documents_does_not_lower_the_accuracy(seed):
    """The subjects of one field share most of their words."""
    draw = random.Random(seed)
    common, fields = words(draw, 200), [words(draw, 80) for _ in range(4)]
    own = [draw.sample(fields[subject % 4], 8) + words(draw, 8) for subject in range(20)]

    def article(subject):
        pools = draw.choices([common, fields[subject % 4], own[subject]], [45, 42, 13], k=60)
        return " ".join(map(draw.choice, pools)), f"subject {subject}"

    model = fitted(*zip(*[article(i % 19) for i in range(19 * 40)], strict=True))
    test = [article(i % 20) for i in range(600)]
    before = accuracy(model, test)
    model.fit(*zip(*[article(19) for _ in range(100)], strict=True), update=True)
    assert accuracy(model, test) > before
    assert accuracy(model, test[19::20]) > 0.5


def test_a_new_class_of_documents_without_words_of_its_own_is_learnt():
    """Each subject only prefers some of the common words, as the pages of one site do."""
    draw = random.Random(0)
    common = words(draw, 200)

    def page(subject):
        odds = [4 if i % 4 == subject else 1 for i in range(len(common))]
        return " ".join(draw.choices(common, odds, k=80)), f"subject {subject}"

    model = fitted(*zip(*[page(i % 3) for i in range(300)], strict=True))
    model.fit(*zip(*[page(3) for _ in range(100)], strict=True), update=True)
    for subject in range(4):
        assert accuracy(model, [page(subject) for _ in range(50)]) > 0.75
