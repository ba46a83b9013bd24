"""Categories of a hierarchy in scikit-learn's pipelines."""

import pickle

import numpy as np
import pytest

import spiraltorch as st

pytest.importorskip("sklearn", reason="scikit-learn is not installed")

from sklearn.base import clone
from sklearn.compose import make_column_transformer
from sklearn.linear_model import LogisticRegression
from sklearn.pipeline import make_pipeline
from sklearn.utils.estimator_checks import parametrize_with_checks

from spiraltorch.sklearn import HierarchyEncoder

PARENTS = {
    "dog": "mammal",
    "cat": "mammal",
    "trout": "fish",
    "eel": "fish",
    "mammal": "animal",
    "fish": "animal",
}
ROWS = np.array([["dog"], ["cat"], ["trout"], ["eel"], ["dog"]], dtype=object)


@parametrize_with_checks(
    [
        HierarchyEncoder(dim=2),
        HierarchyEncoder(dim=2, handle_unknown="origin"),
        HierarchyEncoder(method="ancestors"),
        HierarchyEncoder(method="target", smooth=1.0, cv=2),
    ],
    expected_failed_checks=lambda encoder: dict.fromkeys(
        ["check_transformer_general", "check_transformer_data_not_an_array"]
        if encoder.method == "target"
        else [],
        "fit_transform is cross-fitted",
    ),
)
def test_scikit_learns_estimator_checks_pass(estimator, check):
    check(estimator)


def test_related_categories_get_similar_features():
    features = HierarchyEncoder(PARENTS, dim=2).fit_transform(ROWS)
    assert features.shape == (5, 2)
    assert np.array_equal(features[0], features[4])

    def apart(a, b):
        return np.linalg.norm(features[a] - features[b])

    assert apart(0, 1) < apart(0, 2) and apart(2, 3) < apart(1, 3)


def test_features_are_tangent_vectors_at_the_origin():
    tree = st.Hierarchy.from_edges(PARENTS.items())
    for manifold in ("poincare", "lorentz", "euclidean"):
        embedding = st.HierarchyEmbedding(dim=2, manifold=manifold, epochs=5)
        embedding.fit(tree)
        found = HierarchyEncoder(embedding=embedding).fit_transform([["dog"]])[0]
        point = np.asarray(embedding["dog"])[0].astype(float)
        if manifold == "poincare":  # 2 artanh|x| long, half of which are the ball's coordinates
            point = point * np.arctanh(np.linalg.norm(point)) / np.linalg.norm(point)
        if manifold == "lorentz":  # arcosh of the time
            point = point[1:] * np.arccosh(point[0]) / np.linalg.norm(point[1:])
        assert found == pytest.approx(point, rel=1e-5)


def test_every_form_of_a_hierarchy(tmp_path):
    edges = list(PARENTS.items())
    table = tmp_path / "animals.csv"
    table.write_text("child,parent\n" + "".join(f"{a},{b}\n" for a, b in edges), encoding="utf-8")
    tree = st.Hierarchy.from_edges(edges)
    expected = HierarchyEncoder(tree, dim=2).fit_transform(ROWS)
    for form in (PARENTS, edges, table, str(table)):
        assert np.array_equal(HierarchyEncoder(form, dim=2).fit_transform(ROWS), expected)
    several = [("dog", "animal"), ("dog", "pet"), ("cat", "animal")]
    dogs = HierarchyEncoder({"dog": ["animal", "pet"], "cat": "animal", "pet": []}, dim=2)
    tree = HierarchyEncoder(st.Hierarchy.from_edges(several), dim=2)
    assert np.array_equal(dogs.fit_transform([["dog"]]), tree.fit_transform([["dog"]]))
    rows = HierarchyEncoder([-1, 0, 0, 1], dim=2).fit_transform([[3], [1]])
    gaps = HierarchyEncoder([-1, 0, 0, 1], dim=2, handle_unknown="origin")
    assert np.array_equal(gaps.fit_transform([[3.0], [np.nan]]), [rows[0], [0, 0]])


def test_an_embedding_may_be_given(tmp_path):
    tree = st.Hierarchy.from_edges(PARENTS.items())
    embedding = st.HierarchyEmbedding(dim=3, epochs=5, seed=4)
    settings = HierarchyEncoder(tree, embedding=embedding).fit(ROWS)
    assert not embedding.is_fitted
    embedding.fit(tree)
    embedding.save(tmp_path / "animals.safetensors")
    for given in (embedding, tmp_path / "animals.safetensors"):
        ready = HierarchyEncoder(embedding=given).fit(ROWS)
        assert np.array_equal(ready.transform(ROWS), settings.transform(ROWS))


def test_unknown_categories():
    with pytest.raises(ValueError, match="category: got 'fox', expected one of the hierarchy's"):
        HierarchyEncoder(PARENTS).fit([["fox"]])
    with pytest.raises(ValueError, match="handle_unknown: got 'ignore', expected one of 'error'"):
        HierarchyEncoder(PARENTS, handle_unknown="ignore").fit(ROWS)
    origin = HierarchyEncoder(PARENTS, dim=2, handle_unknown="origin").fit(ROWS)
    assert np.array_equal(origin.transform([["fox"], [None]]), np.zeros((2, 2)))
    embedding = st.HierarchyEmbedding(dim=2, epochs=5)
    embedding.fit(st.Hierarchy.from_edges(PARENTS.items()))
    later = PARENTS | {"pug": "dog", "puppy": "pug", "oak": "plant"}
    parent = HierarchyEncoder(later, embedding=embedding, handle_unknown="parent").fit(ROWS)
    dog, puppy, oak, fox = parent.transform([["dog"], ["puppy"], ["oak"], ["fox"]])
    assert np.array_equal(dog, puppy) and not oak.any() and not fox.any() and dog.any()


def test_pipelines_clones_and_pickles():
    y = [1, 1, 0, 0, 1]
    model = make_pipeline(HierarchyEncoder(PARENTS, dim=3), LogisticRegression(C=100))
    assert list(model.fit(ROWS, y).predict(ROWS)) == y
    again = pickle.loads(pickle.dumps(model))
    assert np.array_equal(again.predict_proba(ROWS), model.predict_proba(ROWS))
    assert np.array_equal(clone(model).fit(ROWS, y).predict_proba(ROWS), model.predict_proba(ROWS))


def test_data_frames_and_names():
    pandas = pytest.importorskip("pandas", reason="pandas is not installed")
    frame = pandas.DataFrame({"animal": ROWS[:, 0], "prey": ROWS[::-1, 0], "kilos": range(5)})
    both = HierarchyEncoder(PARENTS, dim=2).set_output(transform="pandas")
    out = both.fit_transform(frame[["animal", "prey"]])
    assert list(out.columns) == ["animal_0", "animal_1", "prey_0", "prey_1"]
    assert np.array_equal(out[["prey_0", "prey_1"]][::-1], out[["animal_0", "animal_1"]])
    columns = make_column_transformer(
        (HierarchyEncoder(PARENTS, dim=2), ["animal"]), remainder="passthrough"
    )
    assert columns.fit_transform(frame[["animal", "kilos"]]).shape == (5, 3)
    assert columns.get_feature_names_out()[0] == "hierarchyencoder__animal_0"
    gap = pandas.DataFrame({"animal": pandas.array(["dog", None], dtype="string")})
    unknown = HierarchyEncoder(PARENTS, dim=2, handle_unknown="origin").fit(gap)
    assert not unknown.transform(gap)[1].any()


def small_embedding():
    embedding = st.HierarchyEmbedding(dim=2, epochs=2)
    embedding.fit(st.Hierarchy.from_edges([("cat", "animal"), ("fish", "animal")]))
    return embedding


@pytest.mark.parametrize("parents", [("animal", "cat"), ("cat", "animal"), ("cat", "stranger")])
def test_the_nearest_ancestor_of_several(parents):
    """Whichever parent comes first: here both are equally near, or one leads nowhere."""
    edges = [("lion", parent) for parent in parents]
    encoder = HierarchyEncoder(edges, embedding=small_embedding(), handle_unknown="parent")
    lion, first = encoder.fit([["lion"]]).transform([["lion"], [parents[0]]])
    assert np.array_equal(lion, first) and first.any()
    far = HierarchyEncoder(
        [("lion", "a"), ("a", "animal"), ("lion", "b"), ("b", "c"), ("c", "cat")],
        embedding=small_embedding(),
        handle_unknown="parent",
    )
    lion, animal = far.fit([["lion"]]).transform([["lion"], ["animal"]])
    assert np.array_equal(lion, animal)


def test_features_do_not_depend_on_the_order_of_samples():
    tree = {"True": "x", "1": "y", "x": "root", "y": "root"}
    rows = np.array([[True], [1], [1.0], [np.float32(1)], ["1"]], dtype=object)
    encoder = HierarchyEncoder(tree, dim=2).fit(rows)
    yes, *ones = encoder.transform(rows)
    assert not np.array_equal(yes, ones[0])
    assert all(np.array_equal(one, ones[0]) for one in ones)
    assert np.array_equal(encoder.transform(rows[::-1])[::-1], encoder.transform(rows))


def test_a_refused_fit_changes_nothing():
    encoder = HierarchyEncoder(PARENTS, dim=2).fit(ROWS)
    before = encoder.transform(ROWS)
    with pytest.raises(ValueError, match="category: got 'fox'"):
        encoder.fit([["fox", "dog"]])
    assert np.array_equal(encoder.transform(ROWS), before)


def test_missing_values():
    pandas = pytest.importorskip("pandas", reason="pandas is not installed")
    gap = pandas.DataFrame({"animal": pandas.array(["dog", None], dtype="string")})
    with pytest.raises(ValueError, match="category: got <NA>, expected one of the hierarchy's"):
        HierarchyEncoder(PARENTS, dim=2).fit(gap)
    for root in (None, float("nan")):
        encoder = HierarchyEncoder({"dog": "animal", "animal": root}, dim=2).fit([["dog"]])
        assert sorted(encoder.embedding_.names) == ["animal", "dog"]
