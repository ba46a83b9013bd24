"""The text classifier with a sentence encoder, with several labels, and on the command line."""

import csv
import gzip
import json
import pickle
import random
import warnings

import numpy as np
import pytest
from cli_walk import run
from scipy.special import softmax
from sklearn.metrics import f1_score
from sklearn.preprocessing import MultiLabelBinarizer
from tiny_encoder import tiny_model

import spiraltorch as st
from spiraltorch.classify import PathClassifier
from spiraltorch.semantic import SentenceEncoder

TAXONOMY = (
    "id,parent_id,name,description\n1,,Food,\n2,1,Fruit,\n3,1,Dairy,\n4,,Tools,\n5,4,Saws,\n"
    "6,4,Class 6,Things that drive nails into wood\n"
)
TEXTS = {
    "ripe bananas": "Fruit",
    "cheddar cheese": "Dairy",
    "hacksaw": "Saws",
    "claw hammer": "Class 6",
}


@pytest.fixture
def taxonomy(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "taxonomy.csv").write_text(TAXONOMY)
    return st.Hierarchy.read("taxonomy.csv")


def leaves(classifier, texts):
    return [answer.labels[-1] for answer in classifier.predict_many(list(texts))]


@pytest.mark.parametrize("head", ["flat", "tree"])
def test_names_and_definitions_suffice(taxonomy, sentence_encoder, head):
    classifier = PathClassifier(encoder=sentence_encoder, head=head)
    report = classifier.fit(hierarchy=taxonomy, inner_nodes=False)
    assert (report.learnt, report.from_names, report.classes) == (0, 4, 4)
    assert leaves(classifier, TEXTS) == list(TEXTS.values())
    assert not classifier.is_calibrated and not classifier.predict("pears").calibrated
    assert classifier.why("a bag of bananas")[0][0] == "bananas"
    assert (
        classifier.predict(["Acme", "saw"]).confidence == classifier.predict("Acme. saw").confidence
    )


@pytest.mark.parametrize("unlabelled", [None, ["beagle", "kitten", "", "terrier", "tax law"]])
def test_without_examples_classes_are_prototypes(sentence_encoder, unlabelled):
    def unit(x, least=0):
        return x / np.maximum(np.linalg.norm(x, axis=1, keepdims=True), least)

    classifier = PathClassifier(encoder=sentence_encoder)
    pets = st.Hierarchy.from_edges([("dogs", "pets"), ("cats", "pets")])
    classifier.fit(hierarchy=pets, unlabelled=unlabelled)
    names = sentence_encoder.encode(["dogs", "dogs (pets)", "cats", "cats (pets)"]).numpy()
    sums = names.reshape(2, 2, -1).sum(1)
    prototypes = unit(sums)
    for _ in range(3 if unlabelled else 0):
        texts = sentence_encoder.encode([text for text in unlabelled if text]).numpy()
        prototypes = unit(sums + 4 * unit(softmax(30 * texts @ prototypes.T, 1).T @ texts, 1))
    cosines = sentence_encoder.encode("a poodle").numpy() @ prototypes.T
    expected = softmax(cosines * 3.5**2 / classifier.temperature, 1)
    np.testing.assert_allclose(classifier.predict_proba(["a poodle"]).numpy(), expected, atol=1e-3)


@pytest.fixture(scope="module")
def products(root):
    """The products of the ten largest families."""
    with open(root / "examples" / "products.csv", encoding="utf-8") as file:
        rows = [(row["name"], row["family"]) for row in csv.DictReader(file)]
    families = [family for _, family in rows]
    largest = sorted(set(families), key=lambda f: (-families.count(f), f))[:10]
    return random.Random(0).sample([row for row in rows if row[1] in largest], 600)


def test_examples_help_and_calibrate(products, sentence_encoder):
    (texts, labels), test = (
        zip(*products[:400], strict=True),
        list(zip(*products[400:], strict=True)),
    )
    hierarchy = st.Hierarchy.from_edges([(label, "all") for label in sorted(set(labels))])
    zero, trained = (PathClassifier(encoder=sentence_encoder) for _ in range(2))
    zero.fit(hierarchy=hierarchy)
    report = trained.fit(texts, labels, hierarchy=hierarchy)
    assert trained.evaluate(*test).accuracy > zero.evaluate(*test).accuracy + 0.2
    assert trained.is_calibrated and report.learnt + report.tested == 400


def test_a_model_records_its_encoder(taxonomy, sentence_encoder, tmp_path):
    classifier = PathClassifier(encoder=sentence_encoder)
    classifier.fit(["ripe bananas"], ["Fruit"], hierarchy=taxonomy)
    classifier.save("m.safetensors")
    expected = classifier.predict_proba(list(TEXTS)).tolist()
    for same in (PathClassifier.load("m.safetensors"), pickle.loads(pickle.dumps(classifier))):
        assert same.predict_proba(list(TEXTS)).tolist() == expected
        assert same.options["encoder"].fingerprint == sentence_encoder.fingerprint
    (tmp_path / "vocab.txt").write_text("[UNK]\n[CLS]\n[SEP]\n")
    tiny_model(tmp_path / "other", tmp_path / "vocab.txt")
    with pytest.raises(ValueError, match="another encoder"):
        PathClassifier.load("m.safetensors", encoder=SentenceEncoder(tmp_path / "other"))


def test_an_update_adds_a_class(sentence_encoder):
    classifier = PathClassifier(encoder=sentence_encoder)
    classifier.fit(["apple", "hammer"], ["Fruit", "Tools"])
    classifier.fit(["violin"], ["Instruments"], update=True)
    assert leaves(classifier, ["pear", "wrench", "trumpet"]) == ["Fruit", "Tools", "Instruments"]


def test_incompatible_options_are_refused(sentence_encoder):
    with pytest.raises(ValueError, match="need an encoder"):
        PathClassifier().fit(["a"], ["b"], unlabelled=["c"])
    with pytest.raises(ValueError, match="features cannot be combined"):
        PathClassifier(encoder=sentence_encoder).fit(["a"], ["b"], features=[[1.0]])
    single = PathClassifier()
    with pytest.raises(ValueError, match="multilabel=True"):
        single.fit(["a"], ["['b', 'c']"])
    single.fit(["a"], ["b"])
    with pytest.raises(ValueError, match="predicts one label"):
        single.predict_labels(["a"])


TOPICS = {f"{group} > {group}{i}": f"word{group}x{i}" for group in "abc" for i in range(4)}


def tagged(count, seed):
    """A text names one to three topics, each of which is a label with probability 0.9."""
    r, rows = random.Random(seed), []
    for i in range(count):
        topics = r.sample(sorted(TOPICS), r.randint(1, 3))
        labels = [topic for topic in topics if r.random() < 0.9] or topics
        rows.append((" ".join(TOPICS[topic] for topic in topics) + f" n{seed}n{i}", labels))
    return map(list, zip(*rows, strict=True))


@pytest.mark.parametrize("head", ["flat", "tree"])
def test_several_labels_and_their_scores(head):
    classifier = PathClassifier(multilabel=True, head=head)
    report = classifier.fit(*tagged(4000, 0))
    assert report.learnt + report.tested == 4000 and classifier.is_calibrated
    texts, labels = tagged(500, 1)
    report, answers = classifier.evaluate(texts, labels), classifier.predict_labels(texts)
    predicted = [[" > ".join(answer.path) for answer in own] for own in answers]
    binarizer = MultiLabelBinarizer(classes=[" > ".join(path) for path in classifier.classes])
    truth = binarizer.fit_transform(labels)
    assert report.f1 == pytest.approx(
        f1_score(truth, binarizer.transform(predicted), average="micro")
    )
    assert report.f1 > 0.9
    scores = classifier.predict_proba(texts).numpy()
    hits = (
        np.take_along_axis(truth, np.argsort(-scores, axis=1, kind="stable"), 1)
        .sum(0)
        .cumsum()[:10]
    )
    np.testing.assert_allclose(report.precision_at, hits / np.arange(1, 11) / 500, atol=0.005)
    np.testing.assert_allclose(report.recall_at, hits / truth.sum(), atol=0.005)
    assert scores.sum() == pytest.approx(truth.sum(), rel=0.1)  # they are probabilities
    for answer in (answer for own in answers for answer in own):
        assert answer.confidences[0] >= answer.confidences[1] >= classifier.threshold
    same = pickle.loads(pickle.dumps(classifier))
    assert (same.threshold, same.predict_proba(texts).tolist()) == (
        classifier.threshold,
        scores.tolist(),
    )


def test_an_ancestor_is_implied_by_its_descendant():
    classifier = PathClassifier(multilabel=True)
    classifier.fit(["x y", "x", "z"], [["a", "a > b"], ["a"], {"c", "d"}])
    assert sorted(classifier.classes) == [("a",), ("a", "b"), ("c",), ("d",)]
    paths = {answer.path for answer in classifier.predict_labels(["x y"], threshold=0)[0]}
    assert paths == {("a", "b"), ("c",), ("d",)}


LISTS = {
    "t.csv": "text,label\nred car,red; car\nred bus,red|bus\n",
    "json.csv": 'text,label\nred car,"[""red"", ""car""]"\nred bus,"[""red"", [""bus""]]"\n',
    "printed.csv": "text,label\nred car,\"['red', 'car']\"\nred bus,\"['red', 'bus']\"\n",
    "t.jsonl": '{"text": "red car", "label": ["red", "car"]}\n'
    '{"text": "red bus", "label": ["red", "bus"]}\n',
    "t.txt": "__label__red __label__car red car\r\n\nred bus __label__red\t__label__bus\n",
}


@pytest.mark.parametrize("name", LISTS)
@pytest.mark.filterwarnings("ignore:.*rows without a label")
def test_lists_of_labels_in_files(tmp_path, name):
    (tmp_path / name).write_text(LISTS[name])
    from_file, expected = PathClassifier(multilabel=True), PathClassifier(multilabel=True)
    from_file.fit_file(tmp_path / name, *([] if name == "t.txt" else ["text", "label"]))
    expected.fit(["red car", "red bus"], [["red", "car"], ["red", "bus"]])
    assert from_file.classes == expected.classes
    assert from_file.predict_proba(["car"]).tolist() == expected.predict_proba(["car"]).tolist()
    assert from_file.evaluate_file(tmp_path / name).precision_at[1] == 1


def test_the_second_format_opens(root, sentence_encoder):
    classifier = PathClassifier.load(root / "tests/compat/classify/second-format.safetensors")
    (answers,) = classifier.predict_labels(["banana milkshake"], threshold=0.1)
    assert {answer.path for answer in answers} == {("fruit",), ("dairy",)}


def test_from_a_taxonomy_to_an_ngram_model(taxonomy, tmp_path, sentence_encoder):
    (tmp_path / "raw.txt").write_text("ripe bananas\n\ncheddar cheese, aged\nhacksaw\n")
    assert (
        run("train", "--hierarchy", "taxonomy.csv", "--encoder", "--unlabelled", "raw.txt").code
        == 0
    )
    model = "taxonomy.classifier.safetensors"
    done = run("predict", model, "a bunch of grapes")
    assert done.out.endswith("  Food > Fruit\n") and "not calibrated" in done.err
    done = json.loads(run("predict", model, "claw hammer", "--top", 2, "--json").out)
    assert [one["calibrated"] for one in done["predictions"]] == [False, False]
    assert run("predict", model, "raw.txt", "--lines", "-o", "labelled.csv").code == 0
    with open("labelled.csv", encoding="utf-8") as file:
        rows = list(csv.DictReader(file))
    assert [row["text"] for row in rows] == ["ripe bananas", "", "cheddar cheese, aged", "hacksaw"]
    assert (rows[2]["path_labels"], rows[2]["calibrated"]) == ("Food > Dairy", "false")
    train = [
        "train",
        "labelled.csv",
        "--text",
        "text",
        "--label",
        "path",
        "--hierarchy",
        "taxonomy.csv",
    ]
    assert run(*train, "-o", "fast.safetensors").code == 0
    (tmp_path / "test.csv").write_text("title,kind\nhacksaw,Saws\nripe bananas,Dairy\n")
    done = run(
        "eval", "fast.safetensors", "test.csv", "--text", "title", "--label", "kind", "--json"
    )
    assert json.loads(done.out)["accuracy"] == 0.5
    assert "no such file" in run("predict", model, "absent.csv").err
    assert run("eval", "fast.safetensors", "test.csv", "--per-depth").code == 2


@pytest.mark.parametrize("sign", ",;")
def test_a_fasttext_label_that_is_joined_to_its_text_warns(tmp_path, sign):
    rows = ("sport", "goal match"), ("sport", "late win"), ("food", "ripe pear")
    joined = "".join(f"__label__{label}{sign}{text}\n" for label, text in rows)
    (tmp_path / "joined.txt").write_text(joined)
    with pytest.warns(RuntimeWarning, match=f"line 1 is one label. If '{sign}' ends") as said:
        PathClassifier(multilabel=True).fit_file(tmp_path / "joined.txt")
    assert len(said) == 1

    (tmp_path / "apart.txt").write_text(joined.replace(sign, " ").replace("food", "food,_drink"))
    classifier = PathClassifier()
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        classifier.fit_file(tmp_path / "apart.txt")
    assert sorted(classifier.classes) == [("food,_drink",), ("sport",)]


def test_fasttext_files_on_the_command_line(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "t.txt").write_text("__label__red __label__car red car\n__label__bus a bus\n")
    assert "--multilabel" in run("train", "t.txt").err
    assert run("train", "t.txt", "--multilabel", "-o", "m.safetensors").code == 0
    assert "micro-F1 1.000" in run("eval", "m.safetensors", "t.txt").out
    assert {
        line.split()[1] for line in run("predict", "m.safetensors", "red car").out.splitlines()
    } == {"red", "car"}
    rows = list(csv.DictReader(run("predict", "m.safetensors", "t.txt").out.splitlines()))
    assert [set(row["labels"].split("; ")) for row in rows] == [{"red", "car"}, {"bus"}]


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize(
    ("labels", "classes"),
    [
        ([1.0, 2.5, None], [("1",), ("2.5",)]),
        ([["a", "b"], ["c", None]], [("a", "b"), ("c",)]),
        (["a", float("nan")], [("a",)]),
        ("""['a' "b's", None]""", [("a",), ("b's",)]),
        ({"colour": "red", "fibre": "wool; silk"}, [("red",), ("wool",), ("silk",)]),
    ],
)
def test_label_lists_with_numbers_and_missing_values(labels, classes):
    classifier = PathClassifier(multilabel=True)
    classifier.fit(["x"], [labels])
    assert classifier.classes == classes


@pytest.mark.parametrize("cell", ["['a', 3]", "['a', ['b', 'c']]", '["a", {"b": 1}]', "['a]"])
def test_no_list_is_read_in_part(cell):
    classifier = PathClassifier(multilabel=True)
    with pytest.raises(ValueError, match="is a list"):
        classifier.fit(["x"], [cell])


def test_a_threshold_of_zero_gives_all_labels(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    classifier = PathClassifier(multilabel=True)
    classifier.fit(["red", "blue"], [["a"], ["b"]])
    classifier.save("m")
    (tmp_path / "t.jsonl").write_text('{"text": "red __label__x"}\n')
    classifier.label_file("t.jsonl", "out.csv", threshold=0, text="text")
    (tmp_path / "t.csv").write_text("text,label\nred,a\nblue,b\n")
    assert (
        run("train", "t.csv", "--text", "text", "--label", "label", "--multilabel", "-o", "m").code
        == 0
    )
    printed = run("predict", "m", "t.jsonl", "--threshold", 0).out
    assert printed == (tmp_path / "out.csv").read_text()  # and JSON is not fastText's format
    assert next(csv.DictReader(printed.splitlines()))["labels"] == "a; b"
    assert run("predict", "m", "red", "--threshold", 0).out.split()[1::2] == ["a", "b"]


def test_compressed_unlabelled_texts(taxonomy, tmp_path, sentence_encoder):
    (tmp_path / "raw.txt.gz").write_bytes(gzip.compress(b"pears\n"))
    (tmp_path / "raw.csv.gz").write_bytes(gzip.compress(b"name,id\npears,1\n"))
    train = ["train", "--hierarchy", "taxonomy.csv", "--encoder", "--unlabelled"]
    assert "--text" in run(*train, "raw.csv.gz").err
    for kind in ("txt", "csv"):
        assert run(*train, f"raw.{kind}.gz", "--text", "name", "-o", kind).code == 0
    assert (tmp_path / "txt").read_bytes() == (tmp_path / "csv").read_bytes()


def test_updates_with_an_encoder_hold_out_no_earlier_text(sentence_encoder):
    classifier = PathClassifier(encoder=sentence_encoder, hold=0.3, epochs=1)
    first, second = ([f"{word} {i}" for i in range(20)] for word in ("saw", "tea"))
    assert classifier.fit(first, ["a", "b"] * 10).tested > 0
    assert classifier.fit(second, ["a", "b"] * 10, update=True).tested > 0
    assert classifier.fit(first, ["a", "b"] * 10, update=True).tested == 0


def test_a_flat_list_of_classes(sentence_encoder):
    classifier, names = PathClassifier(encoder=sentence_encoder), ["sports", "politics", "cooking"]
    classifier.fit(names, names)
    assert leaves(classifier, ["football", "election", "pasta"]) == names


@pytest.mark.parametrize("head", ["flat", "tree"])
def test_a_zero_shot_prediction_may_be_an_inner_node(sentence_encoder, root, head):
    shop = st.Hierarchy.read(root / "examples" / "shop.csv")
    classifier = PathClassifier(encoder=sentence_encoder, head=head)
    classifier.fit(hierarchy=shop)
    phone = classifier.predict("android smartphone")
    assert phone.labels == ("Shop", "Electronics", "Phones") and phone.complete
    assert classifier.predict("oak dining table").labels[-1] == "Tables"
    assert len(classifier.classes) == len(shop) - 1  # all but the root
    classifier.fit(hierarchy=shop, inner_nodes=False)
    assert len(classifier.classes) == len(shop.leaves())
    for inner_nodes, classes in ((None, len(shop.leaves())), (True, len(shop) - 1)):
        classifier.fit(["oak table"], ["Tables"], hierarchy=shop, inner_nodes=inner_nodes)
        assert len(classifier.classes) == classes
