"""Labels mean the same to the estimator and to the metrics, however they are written."""

import numpy as np
import polars as pl
import pytest

import spiraltorch as st
from spiraltorch.sklearn import HierarchicalClassifier, hierarchical_f1, tree_distance

X = ["nurse ward", "doctor clinic", "plumber pipes", "welder steel"] * 5


@pytest.mark.parametrize("dtype", [pl.Int8, pl.UInt16, pl.Int64, pl.Float32])
def test_a_missing_level_does_not_rename_the_other_codes(dtype):
    y = pl.DataFrame({"major": [1, 1, 2, 2] * 5, "minor": [11, None, 21, 22] * 5}).cast(dtype)
    assert hierarchical_f1(y[:2], [[1, 11], [1]]) == 1
    model = HierarchicalClassifier().fit(X, y)
    assert model.score(X[:1], y[:1]) == 1
    assert hierarchical_f1(y[:1], model.predict(X[:1])) == 1


@pytest.mark.parametrize("convert", [pl.DataFrame.clone, pl.DataFrame.to_arrow, np.array])
def test_a_table_of_one_column_holds_paths(convert):
    true = convert(pl.DataFrame({"job": ["Health > Nurse"]}))
    predicted = convert(pl.DataFrame({"job": ["Health > Doctor"]}))
    assert hierarchical_f1(true, predicted) == 1 / 2
    assert hierarchical_f1(true, ["Health > Nurse"]) == 1

    y = convert(pl.DataFrame({"job": ["a > b", "a > c", "d > e", "d > f"] * 5}))
    model = HierarchicalClassifier().fit(X, y)
    assert ("a", "b") in model.classifier_.classes
    assert model.score(X, y) == 1
    assert tree_distance(y, model.predict(X)) == 0
