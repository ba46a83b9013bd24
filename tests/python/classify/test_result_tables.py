"""Predictions, mappings, audits and diffs as data frames and as pickles."""

import copy
import io
import pickle

import pandas as pd
import polars as pl
import pytest
from conftest import ROOT, skip_without

import spiraltorch as st
from spiraltorch import Hierarchy, PathClassifier, SemanticIndex

SHOP, NEWER = (Hierarchy.read(ROOT / "examples" / name) for name in ("shop.csv", "shop_v2.csv"))
TEXTS = ["office chair", "oak table", "phone case", "zoom camera"]
QUERIES = ["chair", 'a "table", round', "camera phone", "qqq"]
MODELS = {
    "paths": ({}, {"labels": ["a > b > c", "a > d", "e", "e > f"]}),
    "ids": ({}, {"labels": ["13", "12", "22", "23"], "hierarchy": SHOP}),
    "multilabel": ({"multilabel": True}, {"labels": ["a > b; c", "a > d", "c", "e; c"]}),
}


def fitted(kind):
    options, inputs = MODELS[kind]
    model = PathClassifier(**options)
    model.fit(TEXTS, **inputs)
    return model


def assert_table(result, file, **tolerances):
    """Both forms of a result against its CSV file."""
    frame = result.to_pandas()
    texts = {name: "str" for name in frame if frame[name].dtype.kind == "O"}
    expected = pd.read_csv(file, dtype=texts).drop(columns="text", errors="ignore")
    pd.testing.assert_frame_equal(frame, expected, **tolerances)
    pd.testing.assert_frame_equal(pd.DataFrame(result.to_columns()).astype(frame.dtypes), frame)
    assert pl.DataFrame(result.to_columns()).shape == frame.shape
    pd.testing.assert_frame_equal(pickle.loads(pickle.dumps(result)).to_pandas(), frame)


@pytest.mark.parametrize("threshold", [None, 0.6, 1.0])
@pytest.mark.parametrize("kind", MODELS)
def test_predictions_have_the_columns_of_label_file(kind, threshold, tmp_path):
    model = fitted(kind)
    pd.DataFrame({"text": QUERIES}).to_csv(tmp_path / "in.csv", index=False)
    model.label_file(tmp_path / "in.csv", tmp_path / "out.csv", text="text", threshold=threshold)
    found = model.predict_many(QUERIES, threshold=threshold)
    assert_table(found, tmp_path / "out.csv", atol=5e-5)
    assert found.to_columns()["path"] == [" > ".join(path) or None for path in found.paths]
    again = pickle.loads(pickle.dumps(found))
    assert [p.__getstate__() for p in again] == [p.__getstate__() for p in found]
    assert again.nodes == found.nodes


def test_predictions_keep_the_index():
    model = fitted("paths")
    texts = pd.Series(QUERIES, index=pd.Index([7, 7, 3, 1], name="row"))
    for given in (texts, texts.to_frame("text"), texts[:0]):
        for found in (model.predict_many(given), copy.deepcopy(model.predict_many(given))):
            pd.testing.assert_index_equal(found.to_pandas().index, given.index)
            assert found.to_pandas().dtypes.equals(model.predict_many(QUERIES).to_pandas().dtypes)
    assert list(model.predict_many(pl.Series(QUERIES)).to_pandas().index) == [0, 1, 2, 3]


def test_pickled_predictions_hold_no_model_and_are_checked():
    found = fitted("paths").predict_many(QUERIES)
    assert len(pickle.dumps(found)) < 1000
    for state in ("[]", "text", found.__getstate__()[0].replace("[3,", "[0,", 1)):
        with pytest.raises(st.InvalidArgument, match="stored predictions"):
            type(found).__new__(type(found)).__setstate__((state, None))


@pytest.mark.parametrize(
    "options", [{}, {"k": 3}, {"equivalent": True}, {"confirmed": {"11": "12"}}]
)
def test_mappings(options, tmp_path):
    mapping = SemanticIndex(SHOP).match(NEWER, **options)
    mapping.write(tmp_path / "m.csv")
    assert_table(mapping, tmp_path / "m.csv")
    again = pickle.loads(pickle.dumps(mapping))
    assert dict(again) == dict(mapping)
    for name, one in (("a", mapping), ("b", again)):
        one.write(tmp_path / name, "sssom")
    assert (tmp_path / "a").read_bytes() == (tmp_path / "b").read_bytes()


def test_diffs():
    diff = SHOP.diff(NEWER)
    assert_table(diff, io.StringIO(diff.to_csv()))
    assert len(diff.to_pandas()) == len(diff) > 0
    assert SHOP.diff(SHOP).to_pandas().shape == (0, 9)


def test_audits():
    audit = SemanticIndex(SHOP).audit()
    assert audit.suspects and audit.duplicates
    frame = pickle.loads(pickle.dumps(audit)).to_pandas()
    suspects, duplicates = (frame[frame["kind"] == kind] for kind in ("suspect", "duplicate"))
    assert list(suspects["node"]) == [s.node for s in audit.suspects]
    assert list(suspects["parent_label"]) == [SHOP.label(s.parent) for s in audit.suspects]
    assert list(duplicates["duplicate"]) == [d.second for d in audit.duplicates]
    assert list(frame["score"]) == [row.score for row in audit.suspects + audit.duplicates]
    assert pl.DataFrame(audit.to_columns()).shape == frame.shape


@pytest.mark.parametrize("encoder", [False, True])
def test_a_pickled_index_is_its_file(encoder, tmp_path):
    if encoder:
        skip_without("encoder")
    index = SemanticIndex(SHOP, encoder)
    index.save(tmp_path / "index")
    content = pickle.dumps(index)
    assert (tmp_path / "index").read_bytes() in content and len(content) < 100_000
    again = pickle.loads(content)
    assert again.search(QUERIES) == index.search(QUERIES)
    assert again.suggest_parents(QUERIES) == index.suggest_parents(QUERIES)


def test_stored_pickles_load():
    """The pickle also holds the results as plain values, from when it was written."""
    stored = pickle.loads((ROOT / "tests" / "compat" / "results" / "results.pickle").read_bytes())
    for result, columns in (stored["predictions"], stored["mapping"]):
        assert result.to_columns() == columns
    assert stored["index"].search("office chair", 1)[0][0] == "13"


@pytest.mark.parametrize("is_validated", [False, True])
def test_a_history_has_a_row_for_each_epoch(is_validated):
    data = st.dataset.from_tensors(st.Tensor.eye(4), st.Tensor.eye(4)).batched(2)
    history = st.ModuleTrainer().fit(
        st.nn.Linear(4, 4),
        st.nn.MeanSquaredError(),
        data,
        3,
        data if is_validated else None,
        metrics="r2",
        progress=False,
    )
    columns = history.to_columns()
    assert history.to_pandas().to_dict("list") == columns
    assert columns["epoch"] == [0, 1, 2]
    assert columns["loss"] == [train.mean_loss for train, _ in history]
    assert columns["learning_rate"] == [train.learning_rate for train, _ in history]
    expected = [valid.metrics["r2"] for _, valid in history] if is_validated else None
    assert columns.get("val_r2") == expected
