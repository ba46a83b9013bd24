"""Lists with an item for each node or row are built once, and cannot be changed."""

import copy
import gc
import json
import pickle
import weakref

import numpy as np
import pandas as pd
import pytest

import spiraltorch as st
from spiraltorch.semantic import SemanticIndex

EDGES = [("dog", "mammal"), ("cat", "mammal")]


def classifier():
    model = st.PathClassifier()
    model.fit(["red saw", "green tea"], ["Tools", "Food"])
    return model


OWNERS = {
    "nodes labels edges": lambda: st.Hierarchy.from_edges(EDGES),
    "names labels": lambda: st.Hierarchy.from_edges(EDGES).embed(),
    "names labels classes values": lambda: st.Prediction([[0.0, 2.0], [3.0, 1.0]], ["4", "7"]),
    "paths confidences nodes": lambda: classifier().predict_many(["saw", "tea"]),
    "classes": classifier,
}
CHANGES = "x.append(1); x.extend([1]); x.insert(0, 1); x.pop(); x.remove(x[0]); x.clear(); x.sort()"


@pytest.mark.parametrize("names", OWNERS)
def test_a_list_is_built_once_and_read_only(names):
    owner = OWNERS[names]()
    for name in names.split():
        x = getattr(owner, name)
        plain = list(x)
        assert getattr(owner, name) is x and isinstance(x, list)
        for change in [*CHANGES.split("; "), "x.reverse()", "x[0] = 1", "del x[0]"]:
            with pytest.raises(TypeError, match="read-only"):
                exec(change, {"x": x})
        copies = [x.copy(), x[:], copy.copy(x), copy.deepcopy(x), pickle.loads(pickle.dumps(x))]
        assert all(type(one) is list and one == plain for one in copies)
        assert (repr(x), json.dumps(x)) == (repr(plain), json.dumps(plain))
        assert pd.DataFrame(x).equals(pd.DataFrame(plain))
        assert pd.Series(plain, index=x).equals(pd.Series(plain, index=plain))
        assert np.array(x, dtype=object).tolist() == np.array(plain, dtype=object).tolist()
        x += [1]
        assert x == [*plain, 1] and getattr(owner, name) == plain


@pytest.mark.parametrize("rows", [1, 50_000])
def test_a_change_of_the_probabilities_does_not_reach_the_prediction(rows):
    prediction = st.Prediction(np.zeros((rows, 2)), ["cat", "dog"], scores="logits")
    percent = prediction.probabilities
    percent *= 100
    np.asarray(prediction.probabilities)[0] = 7
    assert percent.tolist() == [[50.0, 50.0]] * rows
    assert prediction.probabilities.tolist() == [[0.5, 0.5]] * rows


def test_the_hierarchy_of_an_index_keeps_its_lists():
    index = SemanticIndex(EDGES)
    labels = index.hierarchy.labels
    assert index.hierarchy.labels is labels


def test_the_lists_follow_a_classifier_that_changes():
    model = st.PathClassifier()
    assert model.classes == [] and model.hierarchy is None
    model.fit(["bark"], ["dog"], hierarchy=st.Hierarchy.from_edges(EDGES))
    nodes = model.hierarchy.nodes
    assert model.hierarchy.nodes is nodes
    assert model.classes == [("mammal", "dog"), ("mammal", "cat")]

    model.fit(update=True, hierarchy=st.Hierarchy.from_edges([*EDGES, ("cow", "mammal")]))
    assert model.hierarchy.nodes == [*nodes, "cow"] and model.classes[-1] == ("mammal", "cow")


def test_cached_values_are_freed_with_their_owner():
    embedding = st.Hierarchy.from_edges(EDGES).embed()
    hierarchy = weakref.ref(embedding.hierarchy)
    assert embedding.hierarchy is hierarchy()
    del embedding
    gc.collect()
    assert hierarchy() is None


def test_the_lists_follow_an_embedding_that_changes():
    embedding = st.HierarchyEmbedding()
    assert embedding.names == embedding.labels == [] and embedding.hierarchy is None
    embedding.fit(EDGES)
    before = embedding.names
    embedding.add("cow", ["mammal"])
    assert embedding.names == embedding.labels == embedding.hierarchy.nodes == [*before, "cow"]
    embedding.fit([("a", "b")])
    assert embedding.names == ["a", "b"] and before == ["dog", "mammal", "cat"]
