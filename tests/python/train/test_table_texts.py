"""Texts and rounding noise in tables, and the values of their classes."""

import json
import pathlib

import numpy as np
import pandas as pd
import pytest

import spiraltorch as st
from spiraltorch import nn
from spiraltorch.dataset import TableEncoding, from_table

ROOT = pathlib.Path(__file__).resolve().parents[3]


def guests(count=400):
    """The size decides, with noise, and the name tells nothing."""
    draw = np.random.default_rng(0)
    words = ["".join(draw.choice(list("abcdefghiklmnoprstu"), 6)) for _ in range(2 * count)]
    size = draw.normal(size=count)
    names = [f"{a} {b}" for a, b in zip(words[::2], words[1::2], strict=True)]
    return {"name": names, "size": size, "y": (size + draw.normal(0, 0.7, count) > 0).astype(int)}


def text_norms(encoding, rows):
    return np.linalg.norm(encoding.encode(rows).numpy()[:, :256], axis=1)


def test_names_do_not_spoil_a_table():
    found = st.fit_table(guests(), "y").report.metrics
    best = st.fit_table(guests(), "y", skip="name").report.metrics
    assert (
        found["accuracy"] > best["accuracy"] - 0.05 and found["log_loss"] < 1.3 * best["log_loss"]
    )


@pytest.mark.parametrize(("classes", "norm"), [(2, 1), (5, 2.5), (40, 16), (None, 1)])
def test_the_norm_of_texts_is_half_the_number_of_classes(classes, norm):
    rows = guests(64)
    rows["y"] = [f"class {i % classes}" for i in range(64)] if classes else rows.pop("size")
    encoding = from_table(rows, "y").loader().encoding
    stored = TableEncoding.from_json(encoding.to_json())
    np.testing.assert_allclose(text_norms(stored, rows), norm, rtol=1e-5)


@pytest.mark.parametrize("norm", [-1, 0.5, 1e300])
def test_a_stored_norm_out_of_range_is_refused(norm):
    stored = json.loads(from_table(guests(40), "y").loader().encoding.to_json())
    stored["columns"][0]["text norm"] = norm
    with pytest.raises(st.Error, match="norm of texts"):
        TableEncoding.from_json(json.dumps(stored))


def test_short_texts_of_many_classes_are_learnt():
    frame = pd.read_csv(ROOT / "examples/products.csv")[["name", "segment"]]
    report = st.fit_table(frame, "segment").report
    assert report.metrics["accuracy"] > 2 * report.baseline


def test_a_model_gets_a_later_tables_texts_with_its_own_norm():
    rows = guests(40)
    later = from_table(rows, "y").loader().batched(40)
    stored = json.loads(later.encoding.to_json())
    del stored["columns"][0]["text norm"]  # as in the earliest files, whose norm is 16
    model = st.TableModel(TableEncoding.from_json(json.dumps(stored)))
    own = later.encoded_as(model.encoding)
    st.ModuleTrainer().fit(model, nn.CrossEntropy(), own, 1, progress=False)
    st.ModuleTrainer().fit(model, nn.CrossEntropy(), later, 1, progress=False)
    expected = model.predict(rows).outputs.numpy()
    np.testing.assert_allclose(st.predict(model, later).outputs, expected, atol=1e-5)
    np.testing.assert_allclose(text_norms(model.encoding, rows), 16, rtol=1e-5)


@pytest.mark.parametrize(
    ("wording", "different", "is_text"),
    [
        ("please look at case {}", 20, True),
        ("请尽快查看这个工单的内容{}", 20, True),
        ("please look at case {}", 19, False),
        ("the old mill {}", 40, False),
    ],
)
def test_long_texts_that_repeat_are_texts(wording, different, is_text):
    rows = {"note": [wording.format(i % different) for i in range(200)], "y": [0, 1] * 100}
    kind = "text" if is_text else "category"
    assert st.fit_table(rows, "y", epochs=1).model.encoding.columns[0].kind == kind


def test_long_names_of_categories_are_learnt_as_well_as_categories():
    draw = np.random.default_rng(0)
    effects, clinics = draw.normal(size=60), draw.integers(60, size=600)
    rows = {
        "clinic": [f"Clinic of the northern district number {i}" for i in clinics],
        "y": effects[clinics] + draw.normal(0, 0.2, 600),
    }
    as_categories = st.fit_table(rows, "y", kinds={"clinic": "category"}).report.metrics["r2"]
    assert st.fit_table(rows, "y").report.metrics["r2"] > as_categories - 0.05


def survey(count=600):
    """The questions share all their words, and each has an effect of its own."""
    draw = np.random.default_rng(0)
    questions = [
        f"On {day} I {how} feel {mood} at work"
        for day in ("Mondays", "Fridays", "most days")
        for how in ("often", "never", "do not")
        for mood in ("tired", "happy", "calm", "tense")
    ]
    effects, chosen = draw.normal(size=36), draw.integers(36, size=count)
    y = effects[chosen] + draw.normal(0, 0.2, count)
    return {"item": [questions[i] for i in chosen], "y": y}, 1 - 0.2**2 / y.var()


def test_long_names_that_share_their_words_are_told_apart():
    rows, best = survey()
    assert st.fit_table(rows, "y", epochs=60).report.metrics["r2"] > best - 0.1


def test_repeated_texts_have_ngrams_and_indicators():
    rows, _ = survey()
    rows["item"][0] = None
    model = st.fit_table(rows, "y", epochs=1, holdout=0).model
    encoding = TableEncoding.from_json(model.encoding.to_json())
    kinds = [{"item": kind} for kind in ("text", "category")]
    parts = [from_table(rows, "y", kinds=one).loader().encoding for one in kinds]
    assert parts[0].width == 256 and encoding.names() == parts[0].names() + parts[1].names()

    later = {"item": [*rows["item"][:200], "On Sundays I feel calm at home"], "y": rows["y"][:201]}
    expected = np.hstack([16 * parts[0].encode(later).numpy(), parts[1].encode(later).numpy()])
    np.testing.assert_array_equal(encoding.encode(later).numpy(), expected)
    for one in None, kinds[1]:
        loader = from_table(later, "y", kinds=one).loader()
        [(x, _)] = loader.encoded_as(encoding).batched(201)
        np.testing.assert_array_equal(x.numpy(), expected)


def test_rounding_noise_is_no_feature_but_tiny_units_and_timestamps_are():
    parts = np.random.default_rng(0).random((100, 3))
    a, b, c = (parts / parts.sum(1, keepdims=True)).T
    rows = {"total": a + b + c, "tiny": a * 1e-30, "time": 1.7e9 + b * 1e-3, "y": a}
    assert np.ptp(rows["total"]) > 0
    assert st.fit_table(rows, "y", epochs=1).model.encoding.names() == ["tiny", "time"]
    assert from_table(rows, "y").columns[0].kind == "skip"


def test_the_path_of_a_table_gets_the_same_readings(tmp_path):
    rows = guests(40)
    lines = ["name,y", *(f"{name},{y}" for name, y in zip(rows["name"], rows["y"], strict=True))]
    (tmp_path / "t.csv").write_text("\n".join(lines))
    encoding = st.fit_table(tmp_path / "t.csv", "y", epochs=1).model.encoding
    np.testing.assert_allclose(text_norms(encoding, rows), 1, rtol=1e-5)


@pytest.mark.parametrize("classes", [(2, 4), (-1, 10), (False, True)])
def test_values_are_the_targets_own(classes):
    rows = {"x": np.linspace(0, 1, 40), "y": [classes[0]] * 20 + [classes[1]] * 20}
    values = st.fit_table(rows, "y", holdout=0).model.predict({"x": [0.0, 1.0]}).values
    assert values == list(classes) and type(values[0]) is type(classes[0])


@pytest.mark.parametrize("names", [["007", "8"], ["true", "1"], ["a", "b"], ["1", str(2**53 + 1)]])
def test_other_classes_have_no_values(names):
    with pytest.raises(st.Error, match="classes that are integers or Booleans"):
        _ = st.Prediction(st.Tensor(1, 2), names).values


@pytest.mark.parametrize("count", [25, 200])  # the first rows hardly repeat
def test_later_rows_may_declare_the_models_repeated_texts(count):
    def table(rows, seed):
        random = np.random.default_rng(seed)
        numbers = random.integers(30, size=rows)
        questions = [f"How do you rate part {number} of the course" for number in numbers]
        return {"q": questions, "y": ["yes" if number % 2 else "no" for number in numbers]}

    model, rows = st.fit_table(table(300, 0), "y", epochs=2).model, table(count, 1)
    later = st.dataset.from_table(rows, "y", kinds={"q": "text"}).loader().batched(count)
    inputs, _ = next(iter(later.encoded_as(model.encoding)))
    assert inputs.tolist() == model.encoding.encode(rows).tolist()
    assert st.predict(model, later).labels == model.predict(rows).labels
