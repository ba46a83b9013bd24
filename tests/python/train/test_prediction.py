"""What a trained module says of rows: predictions, confusion matrices, learning curves."""

import json
import math
import threading
import xml.dom.minidom

import numpy as np
import pytest
from sklearn import metrics as sk

import spiraltorch as st
from spiraltorch import nn, optim


@pytest.fixture
def net():
    st.manual_seed(3)
    return nn.Sequential([nn.Linear(4, 8), nn.Dropout(0.5), nn.Linear(8, 3)])


ROWS = np.random.default_rng(2).normal(size=(5000, 4)).astype(np.float32)


def by_hand(net, rows):
    weights = [p.numpy() for p in net.parameters()]
    return (rows @ weights[0] + weights[1]) @ weights[2] + weights[3]


def test_a_prediction_is_made_in_evaluation_mode(net):
    net.train()
    net.children()[1].eval()
    modes = [m.training for m in net.modules()]
    p = st.predict(net, ROWS)
    want = by_hand(net, ROWS.astype(float))
    np.testing.assert_allclose(np.asarray(p.outputs), want, rtol=1e-4, atol=1e-5)
    assert [m.training for m in net.modules()] == modes
    assert not p.outputs.requires_grad
    assert (np.asarray(p.classes) == np.asarray(p.outputs).argmax(axis=1)).all()
    shares = np.exp(want) / np.exp(want).sum(axis=1, keepdims=True)
    np.testing.assert_allclose(np.asarray(p.probabilities), shares, rtol=1e-4, atol=1e-6)
    label, probability = p.top(2)[7][0]
    assert label == p.classes[7]
    assert probability == pytest.approx(shares[7].max(), rel=1e-4)
    assert len(p) == 5000


def test_predict_accepts_many_kinds_of_rows(net):
    rows = st.Tensor.from_array(ROWS[:10].copy())
    want = st.predict(net, rows).outputs.tolist()
    loader = st.dataset.from_tensors(rows, st.Tensor(10, 1)).batched(3)
    trainer = st.ModuleTrainer()
    for given in [
        ROWS[:10],
        ROWS[:10].astype(float),
        ROWS[:10].tolist(),
        loader,
        [rows[:4], rows[4:]],
        [(rows, st.Tensor(10, 1))],
        (batch for batch in loader),
    ]:
        got = trainer.predict(net, given).outputs
        np.testing.assert_allclose(np.asarray(got), want, rtol=1e-5, atol=1e-6)
    assert len(st.predict(net, ROWS[0])) == 1


def test_predict_refuses_bad_input(net):
    for rows, error, words in [
        ("rows.csv", st.Unsupported, "loader of from_table"),
        ({"a": [1]}, st.Unsupported, "loader of from_table"),
        ([], st.InvalidArgument, "rows must not be empty"),
        (iter([]), st.InvalidArgument, "rows must not be empty"),
        (iter(["a"]), TypeError, "batch: got a str"),
    ]:
        with pytest.raises(error, match=words):
            st.predict(net, rows)


def test_names_of_classes():
    p = st.Prediction([[0.0, 2, 1], [3, 0, 0]], names=["cat", "dog", "eel"])
    assert p.labels == ["dog", "cat"]
    assert [label for label, _ in p.top(5)[0]] == ["dog", "eel", "cat"]
    assert "dog" in repr(p)
    with pytest.raises(st.Unsupported, match="labels, classes and probabilities"):
        p.values  # noqa: B018
    with pytest.raises(st.InvalidArgument, match="3 columns for the 2 classes"):
        st.Prediction([[0.0, 2, 1]], names=["cat", "dog"])


def test_one_column_is_two_classes_or_a_number():
    two = st.Prediction([[-1.0], [0.0], [2.0]], names=["no", "yes"])
    assert two.labels == ["no", "yes", "yes"]
    want = [[1 - 1 / (1 + math.exp(-z)), 1 / (1 + math.exp(-z))] for z in (-1, 0, 2)]
    np.testing.assert_allclose(np.asarray(two.probabilities), want, rtol=1e-6)
    number = st.Prediction([[-1.0], [0.5]])
    assert number.values == [-1.0, 0.5]
    for question in ("classes", "probabilities", "labels"):
        with pytest.raises(st.Unsupported, match="set_metadata"):
            getattr(number, question)
    with pytest.raises(st.Unsupported, match="got 3 columns, expected one"):
        st.Prediction([[0.0, 2, 1]]).values  # noqa: B018


def test_a_last_softmax_gives_probabilities():
    net = nn.Sequential([nn.Softmax()])
    p = st.predict(net, [[1.0, 2, 3]])
    np.testing.assert_allclose(np.asarray(p.probabilities), np.asarray(p.outputs))


def test_non_finite_outputs_give_no_prediction():
    p = st.Prediction([[0.0, 1], [math.nan, 1]])
    with pytest.raises(st.InvalidArgument, match="row 1, column 0: got nan"):
        p.classes  # noqa: B018
    assert "nan" in repr(p)


def confusions(classes, rows, seed=4):
    rng = np.random.default_rng(seed)
    truth = rng.integers(0, classes, rows)
    scores = rng.normal(size=(rows, classes)).astype(np.float32)
    scores[np.arange(rows), truth] += 2
    names = [f"class {c}" for c in range(classes)]
    return truth, st.Prediction(scores, names=names)


def test_a_confusion_matrix_counts_as_scikit_learn():
    truth, p = confusions(5, 400)
    m = st.confusion_matrix(p, truth)
    assert m.counts == sk.confusion_matrix(truth, p.classes).tolist()
    assert m.accuracy == pytest.approx(sk.accuracy_score(truth, p.classes))
    assert m.precision == pytest.approx(sk.precision_score(truth, p.classes, average=None))
    assert m.recall == pytest.approx(sk.recall_score(truth, p.classes, average=None))
    assert st.confusion_matrix(p, [f"class {c}" for c in truth]).counts == m.counts
    loader = st.dataset.from_tensors(st.Tensor(400, 1), st.Tensor(400, 1, truth.tolist()))
    assert st.confusion_matrix(p, loader.batched(64)).counts == m.counts
    with pytest.raises(st.InvalidArgument, match="got 3 rows, expected 400"):
        st.confusion_matrix(p, [0, 1, 2])
    with pytest.raises(st.InvalidArgument, match="got 'clas 1'.*did you mean 'class 1'"):
        st.confusion_matrix(p, ["clas 1"] * 400)


def test_a_confusion_matrix_fits_a_terminal():
    for classes in (2, 9, 20, 200):
        truth, p = confusions(classes, 600)
        m = st.confusion_matrix(p, truth)
        assert max(map(len, str(m).splitlines())) <= 80
        xml.dom.minidom.parseString(m._repr_svg_())
    worst = m.most_confused(1)[0]
    assert worst[2] == max(
        count for i, row in enumerate(m.counts) for j, count in enumerate(row) if i != j
    )
    assert worst[0] in str(m)


def test_names_stay_text():
    names = ["<b>&", "犬\x1b[31m"]
    m = st.confusion_matrix(st.Prediction([[1.0, 0], [0, 1]], names=names), [0, 1])
    assert "\x1b" not in str(m)
    assert "<b>" not in m._repr_svg_()
    lines = str(m).splitlines()
    assert lines[1].startswith("<b>&") and lines[2].startswith("犬\\x1B")


def test_a_learning_curve(net, tmp_path):
    x = st.Tensor.from_array(ROWS[:60].copy())
    t = st.Tensor(60, 1, [float(i % 3) for i in range(60)])
    loader = st.dataset.from_tensors(x, t).batched(20)
    trainer = st.ModuleTrainer(optimizer=optim.Adam(net.parameters()))
    for epochs in (0, 1, 5, 130):
        history = trainer.fit(net, nn.CrossEntropy(), loader, epochs, loader, progress=False)
        curve = history.curve()
        text = str(curve)
        assert max(map(len, text.splitlines())) <= 80
        xml.dom.minidom.parseString(history._repr_svg_())
        if epochs == 0:
            assert text == "no epochs"
            continue
        training, validation = curve.series["loss"]
        assert training == [e.average_loss for e, _ in history]
        assert validation == [v.average_loss for _, v in history]
        assert f"best epoch {history.best_epoch}" in text
    curve.view(tmp_path / "curve.svg")
    xml.dom.minidom.parse(str(tmp_path / "curve.svg"))
    assert str(st.learning_curve(history)) == str(curve)


def test_metadata_names_the_classes(net, tmp_path):
    net.set_metadata("classes", json.dumps(["a", "b", "c"]))
    p = st.predict(net, ROWS[:50])
    assert p.labels == ["abc"[c] for c in p.classes]
    net.save(tmp_path / "net.safetensors")
    again = nn.Sequential([nn.Linear(4, 8), nn.Dropout(0.5), nn.Linear(8, 3)])
    again.load(tmp_path / "net.safetensors")
    assert st.predict(again, ROWS[:50]).labels == p.labels
    net.set_metadata("classes", "[1, 2]")
    with pytest.raises(st.InvalidArgument, match="metadata 'classes'"):
        st.predict(net, ROWS[:50])


def test_a_module_class_instead_of_an_instance_is_refused(net):
    with pytest.raises(st.InvalidArgument, match="'cat' alone, expected two classes"):
        st.Prediction([[1.0], [2.0]], ["cat"])
    one = nn.Linear(4, 1)
    one.set_metadata("classes", '["cat"]')
    with pytest.raises(st.InvalidArgument, match="'cat' alone"):
        st.predict(one, ROWS)


def test_threads_that_ask_one_module_get_the_same_answers(net):
    net.train()
    rows = st.Tensor.from_array(ROWS)
    want = st.predict(net, rows).outputs.tolist()
    wrong = []

    def ask():
        for _ in range(40):
            if st.predict(net, rows).outputs.tolist() != want:
                wrong.append(1)

    threads = [threading.Thread(target=ask) for _ in range(4)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert not wrong
    assert all(module.training for module in net.modules())


class Gate(nn.Module):
    """Passes its input on. It holds each thread once, so that their calls overlap."""

    def __init__(self):
        super().__init__()
        self.events = {}

    def forward(self, x):
        if events := self.events.pop(threading.current_thread().name, None):
            events[0].set()
            assert events[1].wait(60)
        return x


EVALUATIONS = {
    "model": lambda model, x, _: st.predict(model, x),
    "slice": lambda model, x, _: st.predict(model[:-1], x),
    "wrapper": lambda model, x, _: st.predict(nn.Sequential(model, nn.Softmax()), x),
    "save": lambda model, x, path: model.save(path, example=x),
}


@pytest.mark.parametrize("second", ["model", "slice"])
@pytest.mark.parametrize("first", EVALUATIONS)
def test_a_call_that_ends_leaves_shared_layers_to_another_thread(first, second, tmp_path):
    gate, x = Gate(), st.Tensor.randn(16, 4)
    model = nn.Sequential(gate, nn.Dropout(0.5), nn.Linear(4, 4).eval(), nn.Tanh())
    expected = EVALUATIONS[second](model, x, None).outputs.tolist()
    has_begun, overlaps, has_ended = (threading.Event() for _ in range(3))
    gate.events = {"first": (has_begun, overlaps), "MainThread": (overlaps, has_ended)}

    def call_first():
        EVALUATIONS[first](model, x, tmp_path / "model")
        has_ended.set()

    thread = threading.Thread(target=call_first, name="first")
    thread.start()
    assert has_begun.wait(60)
    assert EVALUATIONS[second](model, x, None).outputs.tolist() == expected
    thread.join()
    assert [module.training for module in model.modules()] == [True, True, True, False, True]


def test_numbers_for_classes_with_numbers_as_names():
    prediction = st.Prediction(np.eye(3, dtype=np.float32), ["1", "2", "3"])
    assert st.confusion_matrix(prediction, ["1", "2", "3"]).accuracy == 1.0
    assert st.confusion_matrix(prediction, st.Tensor(3, 1, [0.0, 1.0, 2.0])).accuracy == 1.0
    for targets in ([1, 2, 2], np.array([1, 2, 2])):
        with pytest.raises(st.InvalidArgument, match="numbers as names, '1'"):
            st.confusion_matrix(prediction, targets)
    places = st.Prediction(np.eye(2, dtype=np.float32), ["0", "1"])
    assert st.confusion_matrix(places, [0, 1]).accuracy == 1.0


def test_a_frame_names_the_classes_by_its_columns():
    frame = pytest.importorskip("pandas").DataFrame({"cat": [0.0, 3.0], "dog": [2.0, 1.0]})
    assert st.Prediction(frame.to_numpy(), frame).labels == ["dog", "cat"]
