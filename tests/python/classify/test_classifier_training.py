"""What PathClassifier selects as features, keeps in its vocabulary, and holds after loading."""

import random
import shutil

import pytest

import spiraltorch as st
from spiraltorch.classify import PathClassifier


def words(count, seed=0):
    draw = random.Random(seed)
    return ["".join(draw.choices("abcdefghijklmnopqrstuvwxyz", k=8)) for _ in range(count)]


def test_a_pattern_of_features_skips_text_label_and_weight(tmp_path):
    draw, path = random.Random(0), tmp_path / "t.csv"
    lines = [f"{i},{draw.random()},{draw.randrange(3)},{1 + i % 2}" for i in range(600)]
    path.write_text("\n".join(["entry,e0,expense,emphasis", *lines]))
    classifier = PathClassifier(epochs=5)
    report = classifier.fit_file(path, "entry", "expense", features="e*", weight="emphasis")
    assert classifier.column_names["features"] == ["e0"]
    assert report.accuracy < 0.55  # three random classes
    assert classifier.label_file(path, tmp_path / "out.csv", features="e*") == 600
    with pytest.raises(ValueError, match="'expense' is both an input and a label"):
        classifier.fit_file(path, "entry", "expense", features="expense")


def test_a_loaded_classifier_does_not_depend_on_its_file(tmp_path):
    large, small = PathClassifier(epochs=2), PathClassifier()
    texts = [f"tool{i % 10} {word}" for i, word in enumerate(words(500))]
    large.fit(texts, [i % 10 for i in range(500)])
    small.fit(["a", "b"], ["x", "y"])
    large.save(tmp_path / "live")
    small.save(tmp_path / "next")
    expected = large.predict_many(texts).confidences
    assert (
        PathClassifier.load(tmp_path / "live", mmap=True).predict_many(texts).confidences
        == expected
    )
    live = PathClassifier.load(tmp_path / "live")
    shutil.copyfile(tmp_path / "next", tmp_path / "live")
    assert live.predict_many(texts).confidences == expected


@pytest.mark.parametrize("seed", range(5))
@pytest.mark.parametrize("hold", [None, 0])
def test_an_update_of_the_tree_head_keeps_the_old_classes(hold, seed):
    texts = [f"tool{i % 10} {word}" for i, word in enumerate(words(500))]
    labels = [f"class{i % 10}" for i in range(500)]
    classifier = PathClassifier(head="tree", hold=hold, random_state=seed)
    classifier.fit(texts, labels)
    more = ["чай", "кофе"] * 20 + texts[:50], ["tea", "coffee"] * 20 + labels[:50]
    classifier.fit(*more, update=True)
    assert classifier.predict_many(["чай", "кофе"]).paths == [("tea",), ("coffee",)]
    assert classifier.evaluate(texts, labels).accuracy > 0.95


@pytest.mark.parametrize("seed", range(5))
@pytest.mark.parametrize("head", ["flat", "tree"])
def test_an_update_of_a_full_vocabulary_replaces_rare_ngrams(head, seed):
    texts = [f"tool{i % 10} {word}" for i, word in enumerate(words(500))]
    labels = [f"class{i % 10}" for i in range(500)]
    classifier = PathClassifier(ngrams=3000, head=head, epochs=10, random_state=seed)
    classifier.fit(texts, labels)
    with pytest.warns(RuntimeWarning, match=r"vocabulary is full \(ngrams=3000\)"):
        classifier.fit(
            ["чай", "кофе"] * 20 + texts[:50], ["tea", "coffee"] * 20 + labels[:50], update=True
        )
    assert "ngrams=3000," in repr(classifier)
    assert classifier.predict_many(["чай", "кофе"]).paths == [("tea",), ("coffee",)]
    assert classifier.evaluate(texts, labels).accuracy > 0.95


@pytest.mark.parametrize(("rows", "ngrams"), [(4000, 1000000), (8000, 1000000), (400, 300)])
def test_a_leaf_without_texts_keeps_the_ngrams_of_its_name(rows, ngrams):
    leaves, noise = ["緑茶", "чай", "καφές"], iter(words(3 * rows))
    tree = st.Hierarchy.from_edges([(name, "all") for name in [*"abcdefghij", *leaves]])
    texts = [f"kind{i % 10} {next(noise)} {next(noise)} {next(noise)}" for i in range(rows)]
    classifier = PathClassifier(ngrams=ngrams)
    classifier.fit(texts, list("abcdefghij") * (rows // 10), hierarchy=tree)
    assert [path[-1] for path in classifier.predict_many(leaves).paths] == leaves


def test_names_that_do_not_fit_into_the_vocabulary_are_reported():
    tree = st.Hierarchy.from_edges([(name, "all") for name in ["a", *words(20)]])
    with pytest.warns(RuntimeWarning, match="ngrams=50 has no room for"):
        PathClassifier(ngrams=50).fit(["text"], ["a"], hierarchy=tree)


def test_a_frame_of_several_rows_is_not_one_text():
    frame = pytest.importorskip("pandas").DataFrame({"name": ["saw", "tea"]})
    classifier = PathClassifier()
    classifier.fit(frame, ["tool", "food"])
    assert classifier.predict(frame[1:]).path == ("food",)
    with pytest.raises(st.InvalidArgument, match="got a data frame of 2 rows, expected one row"):
        classifier.predict(frame)
    with pytest.raises(TypeError, match="features: got a mapping of sequences"):
        classifier.fit(frame, ["tool", "food"], features={"a": [1, 2], "b": [3, 4]})


def test_held_out_texts_of_a_small_table_are_trained_on():
    """Random words can only be classified if they were memorised."""
    texts, labels = words(400), ["a", "b", "c", "d"] * 100
    classifier = PathClassifier()
    report = classifier.fit(texts, labels)
    assert report.tested > 40 and report.accuracy < 0.5 and classifier.is_calibrated
    assert classifier.evaluate(texts, labels).accuracy == 1


def documents():
    draw, vocabulary = random.Random(0), words(300)
    topics = {"a": vocabulary[:200], "b": vocabulary[100:]}
    labels = ["a", "b"] * 10
    return [" ".join(draw.choices(topics[label], k=200)) for label in labels], labels


def test_documents_get_more_dropout_unless_it_is_set():
    texts, labels = documents()

    def confidences(**options):
        classifier = PathClassifier(**options)
        classifier.fit(texts, labels)
        return classifier.predict_many([text[:30] for text in texts]).confidences

    assert confidences() == confidences(dropout=0.9, epochs=50) != confidences(epochs=50)


def test_repeated_words_of_documents_count_less(tmp_path, root):
    trained = PathClassifier(dim=32, ngrams=200)
    trained.fit(*documents())
    trained.save(tmp_path / "model")
    for path in (tmp_path / "model", root / "tests/compat/classify/fourth-format.safetensors"):
        classifier = PathClassifier.load(path)
        assert classifier.evaluate(*documents()).accuracy == 1
        # 5 to 8 occurrences of a word make 4 to 7 of its bigram.
        five, seven, eight = (
            classifier.predict_many([f"{word} " * n + "?" for word in words(150)[130:]]).confidences
            for n in (5, 7, 8)
        )
        assert five == seven != eight


def test_calibration_does_not_hand_all_texts_to_a_shallow_class():
    """At a high temperature, the tree head prefers the root's own class to all deep ones."""
    draw = random.Random(0)
    paths = [["root", *f"{i:06b}"] for i in range(64)]
    own = [words(3, seed=i) for i in range(64)]

    def rows(count):
        classes = draw.choices(range(64), k=count)
        texts = [
            draw.choice(own[i if draw.random() < 0.3 else draw.randrange(64)]) for i in classes
        ]
        return texts, [paths[i] for i in classes]

    (texts, labels), test = rows(3000), rows(2000)
    calibrated, plain = (PathClassifier(head="tree", hold=hold) for hold in (None, 0))
    for classifier in calibrated, plain:
        classifier.fit([*texts, "anything"], [*labels, ["root"]])
    assert calibrated.evaluate(*test).accuracy >= plain.evaluate(*test).accuracy - 0.03
