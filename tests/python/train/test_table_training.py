"""Weights, penalties, test rows and seeds of `fit_table`, against formulas and scikit-learn."""

from concurrent.futures import ThreadPoolExecutor

import numpy as np
import pytest
from sklearn.linear_model import LogisticRegression, Ridge

import spiraltorch as st

LINEAR = {"hidden": None, "holdout": 0}


def scaled(x):
    return ((x - x.mean()) / x.std())[:, None]


def test_rare_heavy_rows_count_by_their_weight():
    draw = np.random.default_rng(0)
    x = draw.normal(size=300)
    w = np.where(np.arange(300) % 25 == 0, 100.0, 1.0)
    y = np.where(w > 1, 10 + 2 * x, 0)
    model = st.fit_table({"x": x, "y": y, "w": w}, "y", weight="w", **LINEAR).model
    expected = Ridge().fit(scaled(x), y, sample_weight=w / w.mean()).predict(scaled(x))
    np.testing.assert_allclose(model.predict({"x": x}).values, expected, atol=0.1)


@pytest.mark.parametrize(("weighted", "balanced"), [(True, False), (False, True), (True, True)])
def test_rare_classes_count_by_their_weight(weighted, balanced):
    """The inputs say nothing, so the best probability is the class's fraction of the weight."""
    y = ["rare" if i < 8 else "usual" for i in range(400)]
    columns = {"x": [-1.0, 1.0] * 200, "y": y}
    if weighted:
        columns["w"] = [147.0] * 8 + [1.0] * 392
    fit = st.fit_table(columns, "y", weight="w" if weighted else None, balanced=balanced, **LINEAR)
    probability = fit.model.predict({"x": [0.0]}).probabilities.tolist()[0][0]
    assert probability == pytest.approx(0.5 if balanced else 0.75, abs=0.03)


@pytest.mark.parametrize("classes", [0, 2, 3])
def test_the_penalty_is_scikit_learns(classes):
    draw = np.random.default_rng(1)
    x = draw.normal(size=200)
    y = 3 * x + draw.normal(size=200)
    if classes:
        y = np.digitize(y, [0, 2][: classes - 1])
    model = st.fit_table({"x": x, "y": y}, "y", penalty=50, **LINEAR).model
    prediction = model.predict({"x": x})
    if classes:
        expected = LogisticRegression(C=1 / 50).fit(scaled(x), y).predict_proba(scaled(x))
        np.testing.assert_allclose(prediction.probabilities.tolist(), expected, atol=0.01)
    else:
        expected = Ridge(alpha=50).fit(scaled(x), y).predict(scaled(x))
        np.testing.assert_allclose(prediction.values, expected, atol=0.05)


@pytest.mark.filterwarnings("error")
def test_an_empty_list_of_test_rows_holds_out_nothing():
    columns = {"x": range(40), "y": [*"ab"] * 20}

    def tested(**options):
        return st.fit_table(columns, "y", epochs=1, **options).report.tested

    assert (tested(), tested(test_rows=None), tested(test_rows=[])) == (8, 8, 0)
    assert tested(test_rows=np.array([3, 4])) == 2
    with pytest.raises(TypeError, match="test_rows"):
        tested(test_rows="12")


def test_a_class_of_one_row_leaves_the_others_stratified():
    y = [0] * 190 + [1] * 10 + [2]
    table = st.dataset.from_table({"x": range(201), "y": y}, "y")
    loader = st.dataset.from_tensors(st.Tensor(201, 1, range(201)), st.Tensor(201, 1, y))
    for source in (table, table.loader(), loader):
        for seed in range(10):
            targets = next(iter(source.holdout(0.2, seed)[1].batched(40)))[1].data()
            assert [targets.count(k) for k in range(3)] == [38, 2, 0]


@pytest.mark.parametrize("categories", ["indicators", "indices"])
def test_equal_seeds_give_equal_models_in_threads(root, categories):
    table = st.dataset.from_table(root / "examples" / "pets.csv", "kind", categories=categories)

    def weights(_=None):
        # The callback draws from the process-wide generator in the middle of the fit.
        model = st.fit_table(table, epochs=20, progress=lambda _: st.Tensor.rand(1, 9)).model
        return [tensor.tolist() for tensor in model.state_dict().values()]

    before = st.rng_state()
    quiet = st.fit_table(table, epochs=20).model
    assert st.rng_state() == before
    expected = [tensor.tolist() for tensor in quiet.state_dict().values()]
    with ThreadPoolExecutor(2) as pool:
        assert list(pool.map(weights, range(4))) == [expected] * 4


def test_a_fitted_model_draws_its_dropout_from_the_process_wide_generator(root):
    model = st.fit_table(root / "examples" / "pets.csv", "kind", epochs=2).model.train()
    x = st.Tensor.ones(4, model.encoding.width)

    def output(seed):
        st.manual_seed(seed)
        return model(x).tolist()

    assert output(1) == output(1) != output(2)
