"""Multi-label classification: texts without labels, off-topic texts, updates and label formats."""

import pickle
import random
import string
from xml.etree import ElementTree

import numpy as np
import pandas as pd
import pyarrow as pa
import pytest
from scipy.sparse import csr_array
from sklearn.feature_extraction.text import TfidfVectorizer
from sklearn.metrics import f1_score, roc_auc_score
from sklearn.multiclass import OneVsRestClassifier
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import MultiLabelBinarizer
from sklearn.svm import LinearSVC

from spiraltorch.classify import PathClassifier
from spiraltorch.hierarchy import Hierarchy

pytestmark = pytest.mark.filterwarnings("error")
HEADS = pytest.mark.parametrize("head", ["flat", "tree"])
TAGS = ["Sport", "Money", "Health", "Farming"]


def word(seed):
    return "".join(random.Random(seed).choices(string.ascii_lowercase, k=7))


def tagged(count, tags, least, most, seed=0):
    """Texts with two words for each of their tags, and three words of noise."""
    r = random.Random(seed)
    labels = [r.sample(tags, r.randint(least, most)) for _ in range(count)]
    texts = [
        [word(f"{tag}/{i}") for tag in row for i in r.sample(range(6), 2)]
        + [word(i) for i in r.sample(range(100), 3)]
        for row in labels
    ]
    return [" ".join(words) for words in texts], labels


def predicted(classifier, texts):
    return [{answer.path[-1] for answer in row} for row in classifier.predict_labels(texts)]


def fitted(texts, labels, **options):
    classifier = PathClassifier(multilabel=True, **options)
    classifier.fit(texts, labels)
    return classifier


@HEADS
@pytest.mark.parametrize("tags", [TAGS[:1], TAGS[:2], TAGS])
def test_texts_without_labels_are_negative_examples(head, tags):
    classifier = PathClassifier(multilabel=True, head=head)
    report = classifier.fit(*tagged(600, tags, 0, min(len(tags), 2)))
    assert (report.learnt + report.tested, report.skipped, report.classes) == (600, 0, len(tags))
    assert sorted(classifier.classes) == sorted((tag,) for tag in tags)
    texts, labels = tagged(200, tags, 0, min(len(tags), 2), seed=1)
    for model in (classifier, pickle.loads(pickle.dumps(classifier))):
        assert sum(a == set(b) for a, b in zip(predicted(model, texts), labels, strict=True)) > 190
    scores = classifier.predict_proba(texts).numpy()
    truth = MultiLabelBinarizer(classes=[tag for (tag,) in classifier.classes]).fit_transform(
        labels
    )
    assert np.abs(scores - truth).mean() < 0.1
    negative = texts[labels.index([])]
    assert classifier.predict(negative).path[0] in tags and classifier.why(negative)
    assert len(classifier.top(negative, 10)) == len(tags)


def test_many_labels_of_a_text_are_found_as_well_as_by_a_linear_svm():
    tags = [f"t{i}" for i in range(30)]
    (texts, labels), (new, truth) = tagged(1200, tags, 1, 6), tagged(300, tags, 1, 6, seed=1)
    binarizer = MultiLabelBinarizer(classes=tags)
    svm = make_pipeline(TfidfVectorizer(), OneVsRestClassifier(LinearSVC()))
    svm.fit(texts, binarizer.fit_transform(labels))
    expected = f1_score(binarizer.transform(truth), svm.predict(new), average="micro")
    assert fitted(texts, labels).evaluate(new, truth).f1 > expected - 0.01


def test_sigmoids_rank_labels_by_their_weighted_frequency():
    texts = [f"one text {word(i)}" for i in range(1200)]
    rows = [["a"], ["a"], ["a"], ["b"], ["b"], ["c"]] * 200
    for weights, expected in ([1] * 6, [2, 1, 0]), ([1, 1, 1, 3, 3, 12], [0, 1, 2]):
        classifier = PathClassifier(multilabel=True, epochs=2, reject_off_topic=False)
        classifier.fit(texts, rows, weights=weights * 200)
        assert classifier.predict_proba(["one text"]).numpy()[0].argsort().tolist() == expected


def test_a_model_of_few_texts_seldom_gives_no_label():
    tags = [f"t{i}" for i in range(20)]
    classifier = fitted(*tagged(50, tags, 1, 2), reject_off_topic=False)
    answers = predicted(classifier, tagged(200, tags, 1, 2, seed=1)[0])
    assert answers.count(set()) < 10


@pytest.mark.parametrize("new_tags", [["new"], ["new", "newer", "newest"]])
def test_classes_that_an_update_adds_are_seldom_given_to_other_texts(new_tags):
    """All texts begin with the same words, which the update sees only with the new classes."""

    def questions(*arguments):
        texts, labels = tagged(*arguments)
        return [f"please tell me how to {text}" for text in texts], labels

    tags = [f"t{i}" for i in range(30)]
    classifier = fitted(*questions(800, tags, 1, 2))
    classifier.fit(*questions(300, new_tags, 1, 1), update=True)
    of_old = predicted(classifier, questions(200, tags, 1, 2, 1)[0])
    assert sum(not labels.isdisjoint(new_tags) for labels in of_old) < 20
    assert classifier.evaluate(*questions(100, new_tags, 1, 1, 1)).f1 > 0.9


@pytest.mark.parametrize(("count", "least_f1"), [(5, 0.7), (10, 0.9), (30, 0.9)])
def test_an_update_learns_a_class_from_few_texts(count, least_f1):
    tags = [f"t{i}" for i in range(30)]
    classifier = fitted(*tagged(1500, tags, 1, 2))
    before = classifier.evaluate(*tagged(300, tags, 1, 2, 1)).f1
    classifier.fit(*tagged(count, ["new"], 1, 1), update=True)
    assert classifier.evaluate(*tagged(100, ["new"], 1, 1, 1)).f1 > least_f1
    assert classifier.evaluate(*tagged(300, tags, 1, 2, 1)).f1 > before - 0.03


def test_sigmoids_learn_at_a_low_rate():
    """The tree head has a softmax, which needs no higher rate."""
    tags = [f"t{i}" for i in range(100)]
    train, test = tagged(1000, tags, 1, 3), tagged(300, tags, 1, 3, seed=1)
    sigmoids, softmax = (fitted(*train, lr=0.02, epochs=10, head=head) for head in ("flat", "tree"))
    assert sigmoids.evaluate(*test).f1 >= softmax.evaluate(*test).f1 - 0.05


def test_a_stored_classifier_of_long_documents_keeps_its_results():
    texts, labels = tagged(40, TAGS, 1, 2)
    documents = [" ".join([text] * 10 + text.split()[:1] * 20) for text in texts]
    classifier = fitted(documents, labels)
    stored = pickle.loads(pickle.dumps(classifier))
    assert stored.predict_proba(documents).tolist() == classifier.predict_proba(documents).tolist()


def test_evaluation_counts_labels_on_texts_that_have_none():
    classifier = fitted(*tagged(400, TAGS, 1, 2))
    texts, labels = tagged(100, TAGS, 1, 2, seed=1)
    labels[50:] = [[]] * 50
    binarizer = MultiLabelBinarizer(classes=TAGS)
    truth, found = (binarizer.fit_transform(x) for x in (labels, predicted(classifier, texts)))
    report = classifier.evaluate(texts, labels)
    assert report.tested == 100 and report.precision_at[0] == 1  # of labelled texts, as in fastText
    assert report.f1 == pytest.approx(f1_score(truth, found, average="micro")) and report.f1 < 0.8
    assert classifier.evaluate(texts[50:], labels[50:]).f1 == 0
    with pytest.raises(ValueError, match="no text has both a label"):
        fitted(texts[50:], labels[50:])


@HEADS
@pytest.mark.parametrize(("count", "tags"), [(60, TAGS), (600, TAGS), (600, TAGS[:2])])
def test_empty_and_off_topic_texts_get_no_label(head, count, tags):
    classifier = fitted(*tagged(count, tags, 1, 2, seed=2), head=head)
    others = ["", " ", "the violin concerto", "quantum chromodynamics", "東京"]
    assert predicted(classifier, others) == [set()] * len(others)
    assert all(predicted(classifier, tagged(100, tags, 1, 2, seed=1)[0]))


def test_off_topic_texts_with_an_encoder(sentence_encoder):
    texts = ["ripe bananas", "apples and pears", "cheddar cheese", "strawberry yoghurt"]
    labels = [["fruit"], ["fruit"], ["dairy"], ["fruit", "dairy"]]
    classifier = fitted(texts, labels, encoder=sentence_encoder)
    others = ["", "the tax return is due", "fresh mangoes"]
    assert predicted(classifier, others) == [set(), set(), {"fruit"}]


@HEADS
def test_an_update_recalibrates_only_if_it_covers_half_of_the_classes(head):
    tags = [f"t{i}" for i in range(10)]
    classifier = fitted(*tagged(500, tags, 0, 3), head=head)
    threshold = classifier.threshold
    classifier.fit(*tagged(500, tags[:4], 0, 2, seed=1), update=True)
    assert classifier.threshold == threshold
    assert classifier.evaluate(*tagged(200, tags, 0, 3, seed=2)).f1 > 0.85
    classifier.fit(*tagged(500, tags[:5], 0, 2, seed=3), update=True)
    assert classifier.threshold != threshold


def test_the_first_negative_examples_in_a_small_update_cause_a_warning():
    classifier = fitted(*tagged(300, TAGS, 1, 2))
    with pytest.warns(RuntimeWarning, match="mix in old texts"):
        classifier.fit(*tagged(20, TAGS, 0, 1, seed=1), update=True)


def test_the_third_format_opens(root):
    classifier = PathClassifier.load(root / "tests/compat/classify/third-format.safetensors")
    assert predicted(classifier, ["red hat", "no idea", "hat"]) == [{"red", "hat"}, set(), {"hat"}]


TEXTS, LABELS = tagged(60, TAGS, 0, 2)
MATRIX = MultiLabelBinarizer(classes=TAGS).fit_transform(LABELS)
MATRICES = {
    "integers": lambda: MATRIX,
    "floats": lambda: MATRIX.astype(float),
    "booleans": lambda: MATRIX.astype(bool),
    "sparse": lambda: csr_array(MATRIX),
    "lists": MATRIX.tolist,
    "list of arrays": lambda: list(MATRIX),
    "lists of NumPy's booleans": lambda: [list(row) for row in MATRIX == 1],
    "pandas": lambda: pd.DataFrame(MATRIX, columns=TAGS),
    "pandas of booleans": lambda: pd.DataFrame(MATRIX == 1, columns=TAGS),
    "arrow": lambda: pa.table(dict(zip(TAGS, MATRIX.T, strict=True))),
}


@pytest.mark.parametrize("kind", MATRICES)
def test_indicator_matrices(kind):
    classifier = fitted(TEXTS, MATRICES[kind]())
    names = TAGS if kind.startswith(("pandas", "arrow")) else "0123"
    assert classifier.classes == [(name,) for name in names]
    assert ((classifier.predict_proba(TEXTS).numpy() > 0.5) == MATRIX).mean() > 0.98
    assert classifier.evaluate(TEXTS, MATRICES[kind]()).f1 > 0.95


@pytest.mark.parametrize(("no", "yes"), [("0", "1"), ("", "1"), ("FALSE", "TRUE"), ("0.0", "1.0")])
def test_indicator_columns_of_a_file(tmp_path, no, yes):
    frame = pd.DataFrame(np.where(MATRIX, yes, no), columns=TAGS).assign(text=TEXTS)
    frame.to_csv(tmp_path / "t.csv", index=False)
    classifier = PathClassifier(multilabel=True)
    classifier.fit_file(tmp_path / "t.csv", "text", TAGS)
    assert classifier.classes == [(tag,) for tag in TAGS]
    f1 = classifier.evaluate(TEXTS, LABELS).f1
    assert classifier.evaluate_file(tmp_path / "t.csv").f1 == f1 > 0.95
    assert classifier.evaluate(TEXTS, MATRIX).f1 == f1
    assert classifier.evaluate(TEXTS, MATRICES["pandas"]()[TAGS[::-1]]).f1 == f1


def test_what_only_resembles_an_indicator_matrix():
    ids = fitted(["x", "y"], pd.DataFrame({"first": [1, 0], "second": [0, 7]}))
    assert sorted(ids.classes) == [("0",), ("1",), ("7",)]
    ids.fit(["x"], pd.DataFrame({"first": [1], "second": [0]}), update=True)
    assert len(ids.classes) == 3
    with pytest.raises(ValueError, match="row 1000: got '7', expected 0 or 1"):
        fitted(["x"] * 1001, pd.DataFrame({"first": [1] * 1001, "second": [0] * 1000 + [7]}))
    with pytest.raises(TypeError, match="indicator matrix of 0 and 1"):
        fitted(["x"], np.array([[0.5, 1]]))
    with pytest.raises(ValueError, match="need names"):
        fitted(TEXTS, LABELS).evaluate(TEXTS, MATRIX)
    with pytest.raises(ValueError, match="indicator matrix, pass multilabel=True"):
        PathClassifier().fit(TEXTS, MATRIX)


def test_the_ids_0_and_1_are_no_indicator_matrix():
    classifier = fitted(*tagged(60, [0, 1, 2], 1, 2))
    texts, labels = tagged(10, [0, 1], 2, 2, seed=1)
    as_text = [[str(label) for label in row] for row in labels]
    assert classifier.evaluate(texts, labels).f1 == classifier.evaluate(texts, as_text).f1 > 0


def test_a_matrix_is_matched_to_the_trained_classes():
    classifier = fitted(TEXTS, MATRIX)
    with pytest.raises(ValueError, match=r"3 columns .* need names"):
        classifier.evaluate(TEXTS, MATRIX[:, 1:])
    with pytest.raises(ValueError, match="need names"):
        fitted(*tagged(60, [1, 2, 3, 4], 1, 2)).evaluate(TEXTS, MATRIX)
    classifier.fit(TEXTS, MATRICES["pandas"](), update=True)
    assert classifier.classes[4:] == [(tag,) for tag in TAGS]


def test_lists_that_are_joined_by_commas():
    joined = [", ".join(row) for row in LABELS]
    with pytest.raises(ValueError, match="label_separator=','"):
        fitted(TEXTS, joined)
    assert len(fitted(TEXTS, joined, label_separator=",").classes) == len(TAGS)
    assert len(fitted(["x", "y"], ["Food, Beverages & Tobacco", "Food"]).classes) == 2


def test_an_empty_column_does_not_count_as_off_topic():
    labels = [[TAGS[i % 4]] for i in range(500)]
    r = random.Random(0)

    def text(tag, count):
        own = [word(f"{tag}/{r.randrange(6)}") for _ in range(count)]
        return " ".join(own + [word(r.randrange(50)) for _ in range(count)])

    classifier = fitted([[text(tag, 2), text(tag, 4)] for (tag,) in labels], labels)
    found = predicted(classifier, [[text(tag, 2), ""] for (tag,) in labels])
    assert sum(a == set(b) for a, b in zip(found, labels, strict=True)) > 475


def test_an_empty_column_does_not_vouch_for_an_off_topic_text():
    r = random.Random(0)

    def request(verb, noun):
        """Two words of a topic among four that all requests share."""
        return " ".join([word(r.randrange(12)) for _ in range(4)] + [word(verb), word(noun)])

    def own(topic):
        return request(f"verb {topic} {r.randrange(2)}", f"noun {topic} {r.randrange(2)}")

    topics = [i % 12 for i in range(600)]
    classifier = fitted([[own(t), own(t)] for t in topics], [[f"topic {t}"] for t in topics])
    foreign = [request(f"verb {t} 0", f"other {i}") for i, t in enumerate(topics[:200])]
    assert sum(map(bool, predicted(classifier, [[own(t), ""] for t in topics[:200]]))) >= 190
    assert sum(map(bool, predicted(classifier, [[text, ""] for text in foreign]))) <= 100


def test_two_label_columns_with_two_classes_are_labels(tmp_path):
    r = random.Random(0)
    pairs = [r.choices(["billing", "delivery"], k=2) for _ in range(100)]
    rows = "".join(f"about {a} and {b},{a},{b}\n" for a, b in pairs)
    (tmp_path / "tickets.csv").write_text("text,first,second\n" + rows)
    classifier = PathClassifier(multilabel=True)
    with pytest.warns(RuntimeWarning, match="read as labels"):
        classifier.fit_file(tmp_path / "tickets.csv", "text", ["first", "second"])
    assert sorted(path[-1] for path in classifier.classes) == ["billing", "delivery"]


@HEADS
@pytest.mark.parametrize("unknown", [10, 100])
def test_unknown_words_do_not_hide_a_known_name(head, unknown):
    classifier = fitted(*tagged(600, TAGS, 1, 1), head=head)
    texts, labels = tagged(100, TAGS, 1, 1, seed=1)
    tails = [" ".join(word(f"new {i} {k}") for k in range(unknown)) for i in range(100)]
    found = predicted(classifier, [f"{a} {b}" for a, b in zip(texts, tails, strict=True)])
    assert sum(a == set(b) for a, b in zip(found, labels, strict=True)) >= 95
    assert not any(predicted(classifier, tails))


def test_the_off_topic_guard_can_be_turned_off():
    data, other = tagged(300, TAGS, 1, 2), ["the violin concerto"]
    guarded, open_ = fitted(*data), fitted(*data, reject_off_topic=False)
    assert guarded.predict_proba(other).max().item() < 0.1 < open_.predict_proba(other).max().item()
    guarded.reject_off_topic = False
    for model in (guarded, pickle.loads(pickle.dumps(guarded))):
        assert model.options["reject_off_topic"] is False
        assert model.predict_proba(other).tolist() == open_.predict_proba(other).tolist()
    with pytest.warns(RuntimeWarning, match="reject_off_topic has no effect"):
        PathClassifier(reject_off_topic=False).fit(["a", "b"], ["x", "y"])


def test_a_stored_classifier_without_the_guard_loads(root):
    classifier = PathClassifier.load(root / "tests/compat/review/unguarded.safetensors")
    assert classifier.options["reject_off_topic"] is False
    assert predicted(classifier, ["red saw"]) == [{"red", "saw"}]


@pytest.mark.parametrize("ids", [[10, 20, 30, 40], [2, 0, 3, 1], [7, "b", 9.0, "d"]])
def test_indicator_columns_may_be_named_by_ids(ids):
    frame = pd.DataFrame(MATRIX, columns=ids)
    classifier = fitted(TEXTS, frame)
    assert classifier.classes == [(str(name).removesuffix(".0"),) for name in ids]
    assert classifier.evaluate(TEXTS, frame[sorted(ids, key=str)]).f1 > 0.95


def test_what_only_resembles_an_indicator_matrix_trains_as_labels():
    def classes(labels):
        return sorted(path[-1] for path in fitted(TEXTS, labels).classes)

    assert classes([[0, 1] if i % 10 else [1, 2] for i in range(len(TEXTS))]) == ["0", "1", "2"]
    broken = MATRIX.copy()
    broken[7, 1] = 2
    for labels, expected in [
        (pd.DataFrame(broken, columns=TAGS), ["0", "1", "2"]),
        (broken.tolist(), ["0", "1", "2"]),
        (pd.DataFrame(np.where(MATRIX, "ja", "nein"), columns=TAGS), ["ja", "nein"]),
    ]:
        with pytest.warns(RuntimeWarning, match="resemble an indicator matrix"):
            assert classes(labels) == expected


def test_broken_indicator_matrices_are_refused():
    times = 1000 // len(MATRIX) + 2
    broken = np.tile(MATRIX, (times, 1))
    broken[1007, 1] = 2
    with pytest.raises(ValueError, match="row 1007: got '2', expected 0 or 1"):
        fitted(list(TEXTS) * times, pd.DataFrame(broken, columns=TAGS))
    broken = broken[-len(MATRIX) :] * 2
    with pytest.raises(TypeError, match="indicator matrix of 0 and 1"):
        fitted(TEXTS, csr_array(broken))
    with pytest.raises(ValueError, match="different names"):
        fitted(TEXTS, pd.DataFrame(MATRIX, columns=["a", "b", "a", "c"]))
    with pytest.raises(ValueError, match="different names"):
        fitted(TEXTS, pd.DataFrame(MATRIX, columns=["a", "b", "", "c"]))
    with pytest.warns(RuntimeWarning, match="only zeros"):
        fitted(TEXTS, MATRIX * 0)
    answers = pd.DataFrame(np.where(MATRIX, "Yes", "no"), columns=TAGS)
    assert fitted(TEXTS, answers).classes == [(tag,) for tag in TAGS]


def test_a_sparse_matrix_trains_like_the_dense_one_without_being_expanded():
    class NeverDense(csr_array):
        toarray = todense = None

    dense = np.hstack([MATRIX * 0, MATRIX])
    ours, theirs = fitted(TEXTS, NeverDense(dense)), fitted(TEXTS, dense)
    assert ours.classes == theirs.classes
    assert ours.predict_proba(TEXTS).tolist() == theirs.predict_proba(TEXTS).tolist()
    assert fitted(TEXTS, MATRICES["pandas"]()).evaluate(TEXTS, NeverDense(MATRIX)).f1 > 0.95
    with pytest.raises(ValueError, match="need names"):
        fitted(TEXTS, LABELS).evaluate(TEXTS, NeverDense(MATRIX))


@HEADS
def test_uncalibrated_confidences_rank_clear_texts_above_ambiguous_ones(head):
    classifier = fitted(*tagged(80, TAGS, 1, 1), head=head)
    assert not classifier.is_calibrated
    clear, ambiguous = tagged(50, TAGS, 1, 1, seed=1)[0], tagged(50, TAGS, 4, 4, seed=2)[0]
    confidences = [answer.confidence for answer in classifier.predict_many(clear + ambiguous)]
    assert roc_auc_score([1] * 50 + [0] * 50, confidences) > 0.9


@HEADS
def test_the_probability_of_an_inner_class_includes_its_descendants(head):
    leaves = ["Money > Tax", "Money > Loans", "Sport", "Health"]

    def with_parent(count, seed):
        texts, labels = tagged(count, leaves, 1, 2, seed)
        frame = pd.DataFrame({leaf: [leaf in row for row in labels] for leaf in leaves})
        return texts, frame.assign(Money=frame[leaves[:2]].any(axis=1))

    classifier = fitted(*with_parent(600, 0), head=head)
    texts, truth = with_parent(200, 1)
    names = [" > ".join(path) for path in classifier.classes]
    scores = pd.DataFrame(classifier.predict_proba(texts).numpy(), columns=names)
    assert (scores["Money"] >= scores[leaves[:2]].max(axis=1)).all()
    assert ((scores["Money"] > 0.5) == truth["Money"]).mean() > 0.95


@pytest.mark.parametrize(("separator", "between"), [("|", ";"), (" | ", "; "), (";", "|")])
def test_the_separator_of_levels_does_not_separate_labels(separator, between):
    paths = [("Colour", "Red"), ("Kind", "Hat"), ("Colour", "Blue")]
    red, hat, blue = map(separator.join, paths)
    texts = ["red hat", "blue"]
    classifier = fitted(texts, [red + between + hat, blue], separator=separator)
    assert classifier.classes == paths
    written = classifier.predict_many(texts).to_pandas()["labels"]
    assert sorted(fitted(texts, written, separator=separator).classes) == sorted(paths)


@pytest.mark.parametrize("collection", [tuple, set])
def test_tuples_and_sets_that_pandas_wrote_are_lists_of_labels(tmp_path, collection):
    cells = [collection(row) for row in LABELS]
    pd.DataFrame({"text": TEXTS, "label": cells}).to_csv(tmp_path / "t.csv", index=False)
    classifier = PathClassifier(multilabel=True)
    classifier.fit_file(tmp_path / "t.csv", "text", "label")
    assert sorted(classifier.classes) == sorted((tag,) for tag in TAGS)
    assert classifier.evaluate(TEXTS, LABELS).f1 > 0.95
    assert fitted(["x", "y"], ["(other)", "(1)"]).classes == [("(other)",), ("(1)",)]


def test_the_report_counts_the_classes_without_a_tested_text():
    classifier = fitted(TEXTS, LABELS)
    assert classifier.evaluate(TEXTS, LABELS).untested_classes == 0
    report = classifier.evaluate(TEXTS[:3], [["Sport"], ["Sport", "Unknown"], []])
    assert report.untested_classes == 3 and "3 classes not tested" in report.text()


def test_precision_beyond_the_number_of_classes_counts_only_real_predictions():
    texts, labels = tagged(50, TAGS, 2, 2, seed=1)
    report = fitted(TEXTS, LABELS).evaluate(texts, labels)
    assert report.precision_at[3:] == pytest.approx([2 / 4] * 7)


def test_the_picture_shows_the_recall_of_each_node():
    leaves = ["Money > Tax", "Money > Loans", "Sport"]
    classifier = fitted(*tagged(100, leaves, 1, 2))
    texts, labels = tagged(40, leaves, 0, 3, seed=1)
    labels[:10] = [["Money > Tax", "Money > Unknown"]] * 10
    expected = {}
    for row, answers in zip(labels, classifier.predict_labels(texts), strict=True):
        for path in (tuple(label.split(" > ")) for label in row):
            for depth in range(1, len(path) + 1):
                counts = expected.setdefault(path[:depth], [0, 0])
                counts[0] += any(answer.path[:depth] == path[:depth] for answer in answers)
                counts[1] += 1
    report = classifier.evaluate(texts, labels)
    assert {
        tuple(node["path"]): [node["right"], node["texts"]] for node in report.nodes
    } == expected
    picture = report.svg()
    assert f"Of {sum(map(len, labels))} labels" in picture
    assert all(f"{path[-1]}: {a} of {b}" in picture for path, (a, b) in expected.items())
    root = ElementTree.fromstring(picture)
    bottoms = [
        float(box.get("y", 0)) + float(box.get("height")) for box in root.findall(".//{*}rect[@y]")
    ]
    assert max(bottoms) <= float(root.get("height"))


def test_the_report_counts_the_classes_with_a_single_text():
    texts, labels = tagged(300, TAGS, 1, 2)
    texts += ["chess and go", "no label"]
    labels += [["Sport", "Chess", "Go"], []]
    report = PathClassifier(multilabel=True).fit(texts, labels)
    assert report.single_text_classes == 2 and "2 classes with a single text" in report.text()
    assert report.single_text_share == pytest.approx(2 / sum(map(len, labels)))


THESAURUS = [
    ("Science", "All"),
    ("Physics", "Science"),
    ("Acoustics", "Physics"),
    ("Optics", "Physics"),
    ("Music", "All"),
    ("Acoustics", "Music"),
]


@pytest.mark.parametrize("multilabel", [False, True])
def test_inner_nodes_include_those_whose_children_have_deeper_parents(multilabel):
    classifier = PathClassifier(multilabel=multilabel)
    classifier.fit(
        ["lenses"], ["Optics"], hierarchy=Hierarchy.from_edges(THESAURUS), inner_nodes=True
    )
    assert {path[-1] for path in classifier.classes} == {child for child, _ in THESAURUS}
    assert classifier.predict("music").path == ("All", "Music")


@HEADS
def test_the_probability_of_a_second_parent_includes_its_child(head):
    tags, thesaurus = ["Acoustics", "Optics", "Music"], Hierarchy.from_edges(THESAURUS)
    classifier = PathClassifier(multilabel=True, head=head)
    classifier.fit(*tagged(300, tags, 1, 1), hierarchy=thesaurus)
    texts, labels = tagged(100, tags, 1, 1, seed=1)
    names = [path[-1] for path in classifier.classes]
    scores = pd.DataFrame(classifier.predict_proba(texts).numpy(), columns=names)
    assert (scores["Music"] >= scores["Acoustics"]).all()
    assert ((scores["Music"] > 0.5) == [row != ["Optics"] for row in labels]).mean() > 0.95


def test_fit_file_reads_the_text_columns_of_unlabelled_rows(tmp_path, sentence_encoder):
    (tmp_path / "t.csv").write_text("title,label\nchair,furniture\ncoffee,drinks\n")
    frame = pd.DataFrame({"shelf": ["wine cellar", "sofa hall"], "title": ["oak table", "tea"]})

    def scores(unlabelled):
        classifier = PathClassifier(multilabel=True, encoder=sentence_encoder)
        classifier.fit_file(tmp_path / "t.csv", "title", "label", unlabelled=unlabelled)
        return classifier.predict_proba(frame["title"]).tolist()

    expected = scores(list(frame["title"]))
    assert scores(frame[["title"]].rename(columns={"title": "name"})) == expected
    assert scores(frame) == scores(frame.to_dict("records")) == expected


@pytest.mark.parametrize("label", ["Art\xa0déco", "zero\u200cwidth", "a\\b", 'The "Ring"\xadcycle'])
def test_escapes_in_lists_that_pandas_wrote_are_decoded(tmp_path, label):
    frame = pd.DataFrame({"text": ["x", "y"], "label": [[label, "other"], ["other"]]})
    frame.to_csv(tmp_path / "t.csv", index=False)
    classifier = PathClassifier(multilabel=True)
    classifier.fit_file(tmp_path / "t.csv", "text", "label")
    assert classifier.classes == [(label,), ("other",)]
