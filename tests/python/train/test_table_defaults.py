"""What the default reading of a table does with copies, few integers and rows without names."""

import pickle

import numpy as np
import pandas as pd
import pytest

import spiraltorch as st
from spiraltorch import nn
from spiraltorch.dataset import TableEncoding, from_table


def inputs_of(loader):
    return np.array(next(iter(loader.batched(loader.num_samples())))[0].tolist())


def distinct_rows(loader):
    return set(map(tuple, inputs_of(loader)))


def test_both_entry_points_read_a_table_alike():
    draw = np.random.default_rng(0)
    words = draw.choice(list("abcdefgh"), (60, 2, 5))
    rows = {
        "name": [" ".join(map("".join, pair)) for pair in words],
        "noise": 0.3 + 1e-17 * draw.integers(9, size=60),
        "end": [f"{2000 + i % 20}-03-01" for i in range(58)] + ["9999-12-31", "0000-00-00"],
        "y": draw.normal(size=60),
    }
    fitted = st.fit_table(rows, "y", holdout=0, epochs=1).model.encoding
    assert from_table(rows, "y").loader().encoding.to_json() == fitted.to_json()
    assert [(column.name, column.kind) for column in fitted.columns] == [
        ("name", "text"),
        ("end", "date"),
    ]


def test_few_integers_get_indicators_and_their_number():
    rooms = np.repeat([1, 2, 4], [60, 40, 20])
    encoding = from_table({"rooms": rooms, "y": 50.5 * rooms}, "y").loader().encoding
    assert encoding.names() == ["rooms=1", "rooms=2", "rooms=4", "rooms"]
    expected = np.c_[np.eye(4)[:, :3], (np.array([1, 2, 4, 6]) - rooms.mean()) / rooms.std()]
    for same in encoding, TableEncoding.from_json(encoding.to_json()):
        found = same.encode({"rooms": [1, 2, 4, 6, None]}).tolist()
        np.testing.assert_allclose(found, [*expected, [0, 0, 0, 0]], atol=1e-6)


def test_declared_categories_get_no_number():
    rooms = np.repeat([1, 2, 4], 30)
    table = from_table({"rooms": rooms, "y": 50.5 * rooms}, "y", kinds={"rooms": "category"})
    assert table.loader().encoding.width == 3


@pytest.mark.parametrize("seed", range(3))
@pytest.mark.parametrize("has_classes", [True, False])
def test_copies_stay_on_one_side_of_the_split(has_classes, seed):
    draw = np.random.default_rng(seed)
    x, copies = draw.normal(size=(100, 3)), np.repeat(np.arange(100), draw.integers(1, 5, 100))
    y = x[:, 0] > 0 if has_classes else draw.normal(size=100)
    rows = {"id": np.arange(len(copies)), "a": x[copies, 1], "b": x[copies, 2], "y": y[copies]}
    train, test = from_table(rows, "y").holdout(0.2, seed)
    assert not distinct_rows(train) & distinct_rows(test)
    assert train.num_samples() + test.num_samples() == len(copies)
    assert test.num_samples() == pytest.approx(0.2 * len(copies), abs=4)


@pytest.mark.parametrize("levels", [(2, 3), (10, 10)])
def test_rows_that_are_equal_by_chance_are_split_one_by_one(levels):
    draw = np.random.default_rng(0)
    a, b = (draw.integers(count, size=2000) for count in levels)
    rows = {"a": [f"a{i}" for i in a], "b": [f"b{i}" for i in b], "y": a + b + 0.5}
    train, test = from_table(rows, "y").holdout(0.2)
    assert test.num_samples() == 400
    assert distinct_rows(test) <= distinct_rows(train)


X = np.random.default_rng(0).uniform(size=(40, 2))
ROWS = {"a": X[:, 0], "b": X[:, 1], "y": X.sum(1)}


@pytest.mark.parametrize(
    "rows", [X, X[0], X.tolist(), X[0].tolist(), list(X), tuple(map(tuple, X))]
)
def test_predict_refuses_an_array_without_names(rows):
    model = st.fit_table(ROWS, "y", epochs=1).model
    for predict in st.TableModel.predict, st.predict, st.ModuleTrainer().predict:
        with pytest.raises(TypeError, match="raw or encoded"):
            predict(model, rows)
    with pytest.raises(TypeError, match="raw or encoded"):
        st.predict(nn.Sequential(model, nn.Tanh()), rows)


def test_predict_takes_named_columns_as_raw_and_a_tensor_as_encoded():
    model = st.fit_table(ROWS, "y", holdout=0, epochs=1).model
    encoded = st.Tensor((X - X.mean(0)) / X.std(0))
    np.testing.assert_allclose(model.predict(encoded).values, model.predict(ROWS).values, 1e-5)
    with pytest.raises(st.OutOfRange, match="got no column 'a'"):
        st.predict(nn.Sequential(model, nn.Tanh()), pd.DataFrame(X))


@pytest.mark.parametrize("copy", [lambda x: x, lambda x: pickle.loads(pickle.dumps(x))])
def test_a_call_refuses_rows_in_another_encoding(copy):
    model, trainer = nn.Linear(2, 1), st.ModuleTrainer()
    first, later = (from_table(ROWS | {"a": k * X[:, 0]}, "y").loader().batched(40) for k in (1, 3))
    for loader in first, later:
        trainer.fit(model, nn.MSELoss(), loader, 1, progress=False)
    (inputs, _), session = next(iter(copy(later))), st.SpiralSession(device="cpu")
    for call in model, nn.Sequential(model), lambda x: session.trace(x).via(model).resonate():
        with pytest.raises(st.InvalidArgument, match="encoded with other scales"):
            call(inputs)
    own, _ = next(iter(copy(later.encoded_as(first.encoding))))
    assert model(own).tolist() == st.predict(model, later).outputs.tolist()
