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

EDGES = [("dog", "mammal"), ("cat", "mammal")]


def answers():
    model = st.PathClassifier()
    model.fit(["red saw", "green tea"], ["Tools", "Food"])
    return model.predict_many(["saw", "tea"])


OWNERS = {
    "nodes labels edges": lambda: st.Hierarchy.from_edges(EDGES),
    "names labels": lambda: st.Hierarchy.from_edges(EDGES).embed(),
    "names labels classes values": lambda: st.Prediction([[0.0, 2.0], [3.0, 1.0]], ["4", "7"]),
    "paths confidences nodes": answers,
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


def test_probabilities_are_computed_once_and_freed_with_their_owner():
    prediction = st.Prediction([[0.0, 2.0]], ["cat", "dog"])
    assert prediction.probabilities is prediction.probabilities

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
