"""`HierarchyEncoder`'s methods "ancestors" and "target"."""

import numpy as np
import pytest

pytest.importorskip("sklearn")

from sklearn.model_selection import KFold  # noqa: E402
from sklearn.preprocessing import TargetEncoder  # noqa: E402

from spiraltorch.sklearn import HierarchyEncoder  # noqa: E402

PARENTS = {"dog": ["mammal", "pet"], "cow": "mammal", "eel": "fish", "carp": "fish"}


def test_ancestors_are_sparse_indicators():
    encoder = HierarchyEncoder(PARENTS, method="ancestors", handle_unknown="origin")
    features = encoder.fit_transform([["dog", "fish > eel"], ["yeti", None]])
    names = encoder.get_feature_names_out(["a", "b"])
    assert set(names[features[0].indices]) == {"a_dog", "a_mammal", "a_pet", "b_eel", "b_fish"}
    assert features[1].nnz == 0
    frame = encoder.set_params(sparse_output=False).set_output(transform="pandas")
    assert frame.transform([["cow", "cow"]]).to_numpy().sum() == 4


def test_target_is_the_ridge_estimate_of_nested_effects():
    rng = np.random.default_rng(0)
    x, y = rng.choice(["dog", "cow", "eel"], (60, 1)), rng.normal(size=60)
    indicators = HierarchyEncoder(PARENTS, method="ancestors", sparse_output=False).fit(x)

    def expected(train, rows):
        a, prior = indicators.transform(x[train]), y[train].mean()
        effects = np.linalg.solve(a.T @ a + 3 * np.eye(a.shape[1]), a.T @ (y[train] - prior))
        return pytest.approx(prior + indicators.transform(rows) @ effects, abs=1e-4)

    encoder = HierarchyEncoder(PARENTS, method="target", smooth=3.0)
    crossed = encoder.fit_transform(x, y)[:, 0]
    for train, test in KFold(5, shuffle=True, random_state=0).split(x):
        assert crossed[test] == expected(train, x[test])
    rows = [["carp"], ["dog"]]  # no row had a carp
    assert encoder.transform(rows)[:, 0] == expected(slice(None), rows)


@pytest.mark.parametrize("classes", [["no", "yes"], ["a", "b", "c"]])
def test_without_edges_target_is_scikit_learns_encoding(classes):
    rng = np.random.default_rng(1)
    x, y = rng.choice(["p", "q", "r"], (80, 2)), rng.choice(classes, 80)
    ours = HierarchyEncoder(dict.fromkeys("pqr"), method="target", smooth=4.0).fit(x, y)
    theirs = TargetEncoder(smooth=4.0).fit(x, y)
    assert ours.transform(x) == pytest.approx(theirs.transform(x), abs=1e-4)
    assert list(ours.get_feature_names_out()) == list(theirs.get_feature_names_out())


def test_cross_fitting_hides_a_rows_own_target():
    x, y = np.arange(300)[:, None], np.random.default_rng(2).normal(size=300)
    encoder = HierarchyEncoder(method="target")
    assert abs(np.corrcoef(encoder.fit_transform(x, y)[:, 0], y)[0, 1]) < 0.25
    assert np.corrcoef(encoder.transform(x)[:, 0], y)[0, 1] > 0.99


@pytest.mark.parametrize(
    "options, y, message",
    [
        ({}, None, "requires y"),
        ({"smooth": -1}, [0.5] * 6, "smooth must be"),
        ({}, [0.5] * 5, "inconsistent"),
        ({}, [np.nan] * 6, "NaN"),
        ({"method": "onehot"}, None, "'ancestors', 'target'"),
    ],
)
def test_bad_input_is_refused(options, y, message):
    with pytest.raises(ValueError, match=message):
        HierarchyEncoder(PARENTS, **{"method": "target"} | options).fit([["dog"]] * 6, y)
