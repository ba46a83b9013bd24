"""From a table to a trained model, in one call."""

import json
import random
import re
import shutil
import subprocess
import sys
import warnings

import pytest

import spiraltorch as st

PETS = "examples/pets.csv"


@pytest.fixture(scope="module")
def fit(root):
    return st.fit_table(root / PETS, "kind")


def test_a_newcomers_program_ends_with_names(root, tmp_path):
    (tmp_path / "examples").mkdir()
    shutil.copy(root / PETS, tmp_path / PETS)
    program = root / "examples" / "table.py"
    lines = [line for line in program.read_text(encoding="utf-8").splitlines()[1:] if line.strip()]
    assert len(lines) <= 12
    out = subprocess.run(
        [sys.executable, program], cwd=tmp_path, capture_output=True, text=True, check=True
    )
    assert out.stdout.splitlines()[-1].startswith("['cat'] [[('cat', 0.")
    assert (tmp_path / "pets.model").exists()


def test_the_page_on_tables_runs(root, tmp_path, monkeypatch, capsys):
    (tmp_path / "examples").mkdir()
    shutil.copy(root / PETS, tmp_path / PETS)
    monkeypatch.chdir(tmp_path)
    page = (root / "docs" / "tabular.md").read_text(encoding="utf-8")
    program = "".join(re.findall(r"```python\n(.*?)```", page, flags=re.DOTALL))
    exec(compile(program, "tabular.md", "exec"), {})  # noqa: S102
    assert capsys.readouterr().out.splitlines()[-1] == "1"  # the sine of π/2
    assert (tmp_path / "pets.model").exists()


def test_report_gives_the_models_scores(fit):
    report = fit.report
    assert (report.trained, report.tested) == (192, 48)
    assert report.metrics["accuracy"] > 0.8 > 0.5 > report.baseline
    assert report.confusion.names == fit.model.classes == ["cat", "dog", "rabbit"]
    assert report.confusion.accuracy == report.metrics["accuracy"]
    assert len(report.history) >= 10
    for part in ("'kind'", "2 rows", "48 rows", "balanced accuracy", "rabbit", "epochs"):
        assert part in str(report)
    assert "accuracy" in repr(fit)


def test_a_model_in_a_file_needs_new_rows_alone(fit, tmp_path):
    fit.model.save(tmp_path / "pets.model")
    model = st.TableModel.open(tmp_path / "pets.model")
    assert not model.training
    rows = [
        {"weight": 30, "hours_asleep": 10, "ears": "hanging", "arrived": "2024-01-01"},
        {"weight": None, "ears": "unheard of", "hours_asleep": 15, "arrived": "2024-01-02"},
    ]
    as_columns = {name: [row[name] for row in rows] for name in rows[0]}
    text = "hours_asleep,arrived,weight,ears\n10,2024-01-01,30,hanging\n15,2024-01-02,,unheard of\n"
    (tmp_path / "new.csv").write_text(text)
    expected = fit.model.predict(rows)
    assert expected.labels[0] == "dog"
    for given in (rows, as_columns, tmp_path / "new.csv", model.encoding.encode(rows)):
        assert model.predict(given).outputs.tolist() == expected.outputs.tolist()
        assert st.predict(model, given).labels == expected.labels
    with pytest.raises(st.Error, match="arrived"):
        model.predict([{"weight": 1}])
    st.nn.Linear(2, 2).save(tmp_path / "plain.model")
    with pytest.raises(st.FormatError, match="TableModel"):
        st.TableModel.open(tmp_path / "plain.model")


def test_a_plain_module_that_a_table_trained_takes_its_rows(root, tmp_path):
    train, check = st.dataset.from_table(root / PETS, "kind").holdout(0.2)
    net = st.nn.Sequential([st.nn.Linear(train.encoding.width, 3)])
    trainer = st.ModuleTrainer(optimizer=st.optim.Adam(net.parameters(), lr=0.05))
    with pytest.raises(st.Unsupported, match="from_table"):
        trainer.predict(net, root / PETS)
    trainer.fit(net, st.nn.CrossEntropy(), train.batched(16), 30, check, progress=False)
    said = trainer.predict(net, root / PETS).labels
    truth = [line.rsplit(",", 1)[1] for line in (root / PETS).read_text().splitlines()[1:]]
    assert sum(a == b for a, b in zip(said, truth, strict=True)) > 0.8 * len(truth)
    net.save(tmp_path / "net.model")
    # What a function made of the samples no encoding knows.
    assert train.shuffle(1).take(9).encoding is not None
    assert train.map(lambda x, y: (x * 2, y)).encoding is None
    again = st.nn.Sequential([st.nn.Linear(train.encoding.width, 3)])
    again.load(tmp_path / "net.model")
    assert st.predict(again, root / PETS).labels == said


def test_regression_results_are_in_the_targets_unit():
    """As scikit-learn's ridge regression."""
    np = pytest.importorskip("numpy", reason="NumPy is not installed")
    linear = pytest.importorskip("sklearn.linear_model", reason="scikit-learn is not installed")
    draw = np.random.default_rng(0)
    x = draw.normal(size=(200, 2)) * [3, 0.1] + [5, 0]
    y = 40_000 + 500 * x[:, 0] + 20_000 * x[:, 1] + draw.normal(size=200) * 100
    fit = st.fit_table(
        {"a": x[:, 0], "b": x[:, 1], "pay": y}, "pay", holdout=0, hidden=None, epochs=200
    )
    scaled = (x - x.mean(0)) / x.std(0)
    expected = linear.Ridge(alpha=1).fit(scaled, y).predict(scaled)
    said = fit.model.predict({"a": x[:, 0], "b": x[:, 1]}).values
    assert np.abs(np.array(said) - expected).max() < 0.01 * y.std()


def test_hierarchy_points_generalise_to_unseen_categories():
    draw = random.Random(0)
    points = {
        f"{kind} {i}": [x + draw.gauss(0, 0.1), draw.gauss(0, 0.3)]
        for kind, x in (("dog", -0.6), ("cat", 0.6))
        for i in range(40)
    }
    names = list(points) * 3
    table = {"breed": names, "says": ["woof" if "dog" in name else "meow" for name in names]}
    new = {f"{kind} {i}" for kind in ("dog", "cat") for i in range(10)}
    test = [i for i, name in enumerate(names) if name in new]
    where = (list(points), st.Tensor.from_rows(list(points.values())))
    known = st.fit_table(table, "says", test_rows=test, points={"breed": where})
    assert known.report.metrics["accuracy"] == 1
    blind = st.fit_table(table, "says", test_rows=test, kinds={"breed": "category"})
    assert blind.report.metrics["accuracy"] < 0.7


def test_an_embedded_hierarchy_relates_a_category_to_its_parent():
    breeds = {f"{kind}-{i}": kind for kind in ("dog", "cat") for i in range(12)}
    tree = st.embed.Hierarchy.from_edges([*breeds.items(), ("dog", "animal"), ("cat", "animal")])
    embedding = st.embed.HierarchyEmbedding(dim=2, objective="focused")
    embedding.fit(tree)
    names = list(breeds) * 5
    table = {"breed": names, "says": ["woof" if breeds[n] == "dog" else "meow" for n in names]}
    new = [i for i, name in enumerate(names) if name.endswith(("-1", "-5", "-7"))]
    fit = st.fit_table(table, "says", test_rows=new, points={"breed": embedding})
    assert fit.report.metrics["accuracy"] == 1
    assert fit.model.predict({"breed": ["dog-5", "cat-7"]}).labels == ["woof", "meow"]


def test_points_are_found_by_label_as_well(tmp_path):
    rows = ["id,parent_id,name", "100,,Shop", "101,100,Kitchen", "102,100,Office"]
    rows += [f"{i},{101 + i % 2},{('Cup', 'Chair')[i % 2]} {i}" for i in range(24)]
    path = tmp_path / "products.csv"
    path.write_text("\n".join(rows), "utf-8")
    embedding = st.embed.HierarchyEmbedding(dim=2, epochs=20, burn_in=5)
    embedding.fit(st.embed.Hierarchy.read(path))
    sold = [("yes", "no")[i % 2] for i in range(24)] * 2
    numbers = [str(i) for i in range(24)] * 2
    names = [f"{('Cup', 'Chair')[i % 2]} {i}" for i in range(24)] * 2
    by_number, by_name = (
        st.dataset.from_table({"what": what, "sold": sold}, "sold", points={"what": embedding})
        for what in (numbers, names)
    )
    expected = [batch[0].tolist() for batch in by_number.loader().batched(48)]
    assert [batch[0].tolist() for batch in by_name.loader().batched(48)] == expected
    fit = st.fit_table(by_number, epochs=5)
    fit.model.save(tmp_path / "model")
    model = st.TableModel.open(tmp_path / "model")
    said = model.predict({"what": ["7", "12"]}).outputs.tolist()
    assert model.predict({"what": ["Chair 7", "cup 12"]}).outputs.tolist() == said


def test_a_name_that_no_point_has_gives_a_warning():
    points = (["pug", "boxer", "siamese"], st.Tensor(3, 1, [0.1, 0.2, 0.9]))
    table = {
        "breed": ["pug", "boxer", "siamese", "pug"] * 5,
        "kind": ["dog", "dog", "cat", "dog"] * 5,
    }
    model = st.fit_table(table, "kind", points={"breed": points}, epochs=1, holdout=0).model
    with pytest.warns(RuntimeWarning, match="'breed': got 'pugg' and 1 more.*did you mean 'pug'"):
        model.predict({"breed": ["boxer", "pugg", "wolf", None]})
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        model.predict({"breed": ["Boxer", None]})


@pytest.mark.parametrize(
    ("points", "said"),
    [
        (st.embed.HierarchyEmbedding(), "got a .*HierarchyEmbedding, expected a dict of columns"),
        ({"breed": ["pug"]}, "got a list, expected an embedding or a pair"),
    ],
)
def test_points_without_a_column_say_what_is_missing(points, said):
    with pytest.raises(TypeError, match=said):
        st.fit_table({"breed": ["pug", "boxer"], "y": [0, 1]}, "y", points=points)


def test_missing_columns_error_lists_all_required_columns():
    table = {
        "animal": [*"abcd"] * 5,
        "kilos": range(20),
        "tall": [*range(10)] * 2,
        "y": [0, 1] * 10,
    }
    model = st.fit_table(table, "y", epochs=1, holdout=0).model
    with pytest.raises(st.Error) as error:
        model.predict({"animal": ["a"], "kilo": [3]})
    assert "got no column 'kilos', 'tall' among 'animal', 'kilo'" in str(error.value)
    assert "expected all of 'animal', 'kilos', 'tall'" in str(error.value)
    assert "did you mean 'kilo'?" in str(error.value)


def test_rare_classes_are_found_where_classes_count_equally():
    draw = random.Random(3)
    kinds = [draw.random() < 0.08 for _ in range(1500)]
    table = {
        "x": [draw.gauss(1.5 * kind, 1) for kind in kinds],
        "ill": ["yes" if kind else "no" for kind in kinds],
    }
    plain = st.fit_table(table, "ill").report.confusion.recall[1]
    balanced = st.fit_table(table, "ill", balanced=True).report.confusion.recall[1]
    # Equal classes are parted at x = .75, which three in four of the ill exceed.
    assert plain < 0.4 < 0.6 < balanced


def test_invalid_options_are_named_in_the_error(root):
    table = st.dataset.from_table(root / PETS, "kind")
    assert st.fit_table(table, epochs=1, hidden=(8, 4)).report.tested == 48
    for wrong, error in (
        ({"holdout": 1.5}, st.InvalidArgument),
        ({"epochs": 0}, st.InvalidArgument),
        ({"hidden": [0]}, st.InvalidArgument),
        ({"test_rows": [240]}, st.OutOfRange),
    ):
        with pytest.raises(error, match=next(iter(wrong))):
            st.fit_table(table, **wrong)
    with pytest.raises(TypeError, match="target"):
        st.fit_table(root / PETS)
    with pytest.raises(TypeError, match="Table"):
        st.fit_table(table, "kind")


def test_a_saved_model_keeps_its_metadata(fit, tmp_path):
    names = ["a", "b", "c"][: len(fit.model.classes)]
    model = st.TableModel(fit.model.encoding)
    model.set_metadata("author", "Ada")
    model.set_metadata("classes", json.dumps(names))
    model.save(tmp_path / "model")
    again = st.TableModel.open(tmp_path / "model")
    assert again.metadata() == model.metadata()
    rows = st.Tensor.randn(20, fit.model.encoding.width, seed=1)
    assert set(again.predict(rows).labels) <= set(names)


def test_numbers_cannot_be_balanced():
    with pytest.raises(st.InvalidArgument, match="balanced: got true for 'y', which is a number"):
        st.fit_table({"x": list(range(40)), "y": [i / 3 for i in range(40)]}, "y", balanced=True)


def test_a_model_of_numbers_is_on_the_sessions_device(device, tmp_path):
    fit = st.fit_table({"x": list(range(40)), "y": [i / 3 for i in range(40)]}, "y", epochs=2)
    fit.model.save(tmp_path / "model")
    with st.SpiralSession(device=device, strict=True):
        models = [st.TableModel(fit.model.encoding), st.TableModel.open(tmp_path / "model")]
    for model in models:
        assert {str(b.device) for _, b in model.named_buffers()} == {device}
        assert len(model.predict({"x": [1, 2]}).values) == 2
    want = fit.model.predict({"x": [1, 2]}).values
    assert models[1].predict({"x": [1, 2]}).values == pytest.approx(want, rel=1e-5)


def test_the_class_loads_a_model_and_an_instance_its_weights(fit, root, tmp_path):
    fit.model.save(path := tmp_path / "pets.model")
    expected = fit.model.predict(root / PETS).probabilities.tolist()
    loaded = [st.TableModel.load(path), st.TableModel.load(path=str(path))]
    for load in (lambda model: model.load(path), lambda model: st.TableModel.load(model, path)):
        loaded.append(st.TableModel(fit.model.encoding))
        assert load(loaded[-1]).missing == []
    for model in loaded:
        assert model.predict(root / PETS).probabilities.tolist() == expected
    with pytest.raises(TypeError, match="takes a path alone"):
        st.TableModel.load(path, strict=False)
