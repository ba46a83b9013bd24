"""HierarchicalClassifier and the hierarchical metrics."""

import importlib.metadata
import pickle
import random

import numpy as np
import pandas as pd
import pytest
from hiclass import metrics as hiclass
from sklearn.base import clone
from sklearn.exceptions import NotFittedError
from sklearn.feature_extraction.text import TfidfVectorizer
from sklearn.metrics import log_loss
from sklearn.model_selection import GridSearchCV, cross_val_score
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import FunctionTransformer

import spiraltorch as st
from spiraltorch import sklearn as ours
from spiraltorch.sklearn import HierarchicalClassifier

LEVELS = [["tools", "saws"], ["tools", "axes"], ["food", "tea"], ["gifts", ""]] * 12
X = [f"{levels[1] or 'present'} item {i}" for i, levels in enumerate(LEVELS)]
PATHS = [" > ".join(filter(None, levels)) for levels in LEVELS]
FORMS = {
    "paths": PATHS,
    "tight paths": pd.Series([path.replace(" ", "") for path in PATHS]),
    "levels": np.array(LEVELS),
    "frame": pd.DataFrame(LEVELS).replace("", None),
    "numbers": np.array([10, 2, 33, 4] * 12),
}


@pytest.mark.parametrize("form", FORMS)
def test_predictions_have_the_form_of_the_labels(form):
    y = FORMS[form]
    model = HierarchicalClassifier().fit(X, y)
    expected = pd.DataFrame(y).fillna("").to_numpy().reshape(np.shape(y))
    np.testing.assert_array_equal(model.predict(X), expected)
    assert model.score(X, y) == 1
    assert list(model.classes_) == sorted(model.classes_)
    names = PATHS if np.ndim(y) == 2 else list(y)
    assert list(model.classes_[model.predict_proba(X).argmax(1)]) == names
    assert log_loss(names, model.predict_proba(X)) < 0.7


@pytest.mark.parametrize("form", ["paths", "levels"])
def test_the_tools_of_scikit_learn(form):
    y = FORMS[form]
    pipeline = make_pipeline(FunctionTransformer(np.copy), HierarchicalClassifier())
    search = GridSearchCV(
        pipeline,
        {"hierarchicalclassifier__dim": [32, 64]},
        scoring=ours.hierarchical_f1_scorer,
        cv=3,
    ).fit(np.array(X), y)
    assert search.best_score_ == 1
    for scoring, best in ((None, 1), (ours.tree_distance_scorer, 0)):
        assert list(cross_val_score(clone(pipeline[-1]), X, y, cv=3, scoring=scoring)) == [best] * 3
    np.testing.assert_array_equal(pickle.loads(pickle.dumps(search)).predict(np.array(X)), y)


def test_a_hierarchy_and_an_encoder(sentence_encoder):
    edges = [("saws", "tools"), ("axes", "tools"), ("tea", "food"), ("cheese", "food")]
    model = HierarchicalClassifier(
        encoder=sentence_encoder, hierarchy=st.Hierarchy.from_edges(edges)
    )
    model = clone(model).fit(["hacksaw", "hatchet", "earl grey"], ["saws", "axes", "tea"])
    assert list(model.classes_) == ["axes", "cheese", "saws", "tea"]
    assert list(model.predict(["cheddar", "chainsaw"])) == ["cheese", "saws"]


def test_mistakes_are_named():
    with pytest.raises(NotFittedError):
        HierarchicalClassifier().predict(X)
    with pytest.raises(TypeError, match="raw texts"):
        make_pipeline(TfidfVectorizer(), HierarchicalClassifier()).fit(X, PATHS)
    with pytest.raises(ValueError, match="same length"):
        ours.hierarchical_f1(["a"], ["a", "b"])


@pytest.mark.filterwarnings("ignore:F-score is ill-defined")
@pytest.mark.parametrize("average", ["micro", "macro"])
@pytest.mark.parametrize("metric", ["precision", "recall", "f1"])
def test_metrics_equal_those_of_hiclass(metric, average):
    if int(importlib.metadata.version("hiclass").partition(".")[0]) < 5:
        pytest.skip("hiclass 5 is not available for this Python")
    r = random.Random(0)
    true, predicted = (
        np.array([[*r.choices("abcd", k=r.randint(1, 3)), "", ""][:3] for _ in range(200)])
        for _ in range(2)
    )
    expected = getattr(hiclass, metric)(true, predicted, average=average)
    measure = getattr(ours, f"hierarchical_{metric}")
    assert measure(true, predicted, average=average) == pytest.approx(expected)
    assert measure(
        ["/".join(row) for row in true], predicted, average=average, separator="/"
    ) == pytest.approx(expected)


def test_namesakes_and_distances():
    true, predicted = ["Men > Shoes", "Men > Hats"], ["Women > Shoes", "Men"]
    assert ours.hierarchical_recall(true, predicted) == 2 / 4
    assert ours.hierarchical_recall(true, predicted, namesakes="different") == 1 / 4
    assert ours.tree_distance(true, predicted) == (4 + 1) / 2
    h = st.Hierarchy.from_edges([("dog", "mammal"), ("cat", "mammal"), ("mammal", "animal")])
    assert ours.tree_distance(["dog"], ["cat"], hierarchy=h) == h.distance("dog", "cat")
    assert ours.hierarchical_precision(["dog"], ["cat"], hierarchy=h) == 2 / 3


def test_integer_ids_stay_integers_beside_leaves_without_samples(root):
    model = HierarchicalClassifier(hierarchy=root / "examples/shop.csv")
    model.fit(["oak chair", "oak table"], [11, 12])
    assert model.classes_.tolist() == [11, 12, 13, 22, 24]
    assert model.predict(["oak table"]).tolist() == [12]


def test_the_first_row_of_levels_may_be_missing():
    with pytest.warns(RuntimeWarning, match="without a label"):
        model = HierarchicalClassifier().fit(["pin", *X], [None, *LEVELS])
    assert model.predict(X[:4]).tolist() == LEVELS[:4]
