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
