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


FORMS = {
    "label": lambda code, group, job: job,
    "path": lambda code, group, job: f"{group} > {job}",
    "column": lambda code, group, job: [f"{group} > {job}"],
    "levels": lambda code, group, job: [group, job],
    "levels with the root": lambda code, group, job: ["All", group, job],
    "id": lambda code, group, job: str(code),
    "float": lambda code, group, job: float(code),
    "levels of codes": lambda code, group, job: [code // 10, code],
}


@pytest.mark.parametrize("form", FORMS)
def test_a_class_without_samples_is_written_like_the_others(form):
    jobs = [(11, "Health", "Nurse"), (12, "Health", "Doctor"), (21, "Trade", "Plumber")]
    jobs += [(22, "Trade", "Welder"), (13, "Health", "Dentist")]
    nodes = [(9, None, "All"), (1, 9, "Health"), (2, 9, "Trade")]
    nodes += [(code, code // 10, job) for code, _, job in jobs]
    tree = st.Hierarchy.read(pl.DataFrame(nodes, ["id", "parent", "label"], orient="row"))
    *y, dentist = (FORMS[form](*job) for job in jobs)
    model = HierarchicalClassifier(hierarchy=tree).fit(X, np.array(y * 5))
    assert model.predict(["dentist", X[0]]).tolist() == [dentist, y[0]]
