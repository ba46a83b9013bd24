"""Rules that hold for every column kind, input form, data source, metric and option of tables.

Kinds, formats, sources, metrics and options are taken from the library, so a new one fails here
until it has a case.
"""

import contextlib
import io
import json
import re
import warnings

import numpy as np
import openpyxl
import pandas as pd
import pyarrow as pa
import pytest
from conftest import ROOT
from sklearn import metrics
from table_formats import FILES, FORMS, OBJECTS, in_form

import spiraltorch as st
from spiraltorch import dataset
from spiraltorch.dataset import from_table


def declared_kinds():
    header = (ROOT / "include/spiraltorch/data/table_encoding.hpp").read_text("utf-8")
    body = re.search(r"enum class ColumnKind[^{]*\{(.*?)\};", header, re.DOTALL)[1]
    return re.findall(r"^  (\w+)", body, re.MULTILINE)


def keywords_of(function):
    signature = function.__nb_signature__[0][0]
    return re.findall(r", (\w+): ", signature[signature.index(", *, ") + 3 :])


@contextlib.contextmanager
def heard():
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        messages = []
        yield messages
        messages += [str(warning.message) for warning in caught]


def inputs_of(loader):
    return next(iter(loader.batched(loader.num_samples())))[0].tolist()


def test_every_readable_format_has_a_form():
    source = (ROOT / "src/io/formats.cpp").read_text("utf-8")
    readable = re.findall(r'Format\{"(\w+)",[^}]*open_\w+\}', source)
    assert "csv" in readable
    assert set(readable) <= set(FILES)


# Training and prediction read a row by the same stored rules, whatever else is in its batch.

POINTS = (["pug", "007", "7", "# 1"], st.Tensor(4, 1, [0.1, 0.2, 0.4, 0.8]))
# Cells to train on, and further cells of new rows that other rules would read otherwise.
CELLS = {
    "number": [
        ([1.5, None, 1200.0, 1.143], [2.5, 1000.0]),
        (["1.200", None, "85,5", "3"], ["2.5", "1,200", "4.000"]),
        (["1,200", None, "85.5", "3"], ["2,5", "1.200", "4,000"]),
    ],
    "category": [
        (["# 1", None, "a, b", "two words"], ["#", "x;y"]),
        (["007", None, "1.1", "1.10"], ["7", "1,5"]),
        ([1, None, 100000, 1234567890123456701], [1234567890123456702, 2]),
    ],
    "date": [
        (["03/04/2021", None, "25/12/2021", "01/02/2021"], ["04/03/2021", "2021-05-06"]),
        (["03/04/2021", None, "12/25/2021", "01/02/2021"], ["04/03/2021", "05.06.2021"]),
    ],
    "text": [(["# one hit", None, "red, ripe apple", "a b"], ["c, d", "e f"])],
    "points": [(["007", None, "7", "# 1"], ["pug", "wolf"])],
    "skip": [(["# a", None, "1,5", "c"], ["2.5", "x"])],
}


@pytest.mark.parametrize("form", FORMS)
@pytest.mark.parametrize("kind", declared_kinds())
@pytest.mark.filterwarnings(r"ignore:\[encode\] column")
def test_a_row_is_read_as_in_training_whatever_its_batch(kind, form, tmp_path):
    choice = {"points": {"a": POINTS}} if kind == "points" else {"kinds": {"a": kind}}
    for known, new in CELLS[kind]:
        for beside in [True] if kind == "skip" else [True, False]:
            columns = {"a": known + new} | (
                {"b": [1, None, 3, 4] + [5] * len(new)} if beside else {}
            )

            def rows(numbers, columns=columns, **more):
                part = {name: [cells[i] for i in numbers] for name, cells in columns.items()}
                return in_form(form, part | more, tmp_path)

            loader = from_table(rows(range(4), y=[*"uvuv"]), "y", **choice).loader()
            stored = dataset.TableEncoding.from_json(loader.encoding.to_json())
            everything = range(len(columns["a"]))
            together = stored.encode(rows(everything)).tolist()
            assert len(together) == len(everything)
            assert together[:4] == inputs_of(loader)
            for i in everything:
                batch = [i] if i != 1 else [i, 0]  # a sheet cannot end with an empty row
                assert stored.encode(rows(batch)).tolist()[0] == together[i], (known, i)
            # So many equal rows would decide any guess at the file's delimiter.
            assert stored.encode(rows([len(known)] * 30)).tolist() == [together[len(known)]] * 30


@pytest.mark.parametrize("task", ["classes", "number"])
def test_every_way_to_predict_gives_one_prediction_a_row_in_order(task, tmp_path):
    train = {"a": [i / 2 for i in range(40)], "b": [*"pq"] * 20, "y": [0, 0, 1, 2] * 10}
    model = st.fit_table(train, "y", task=task, epochs=3).model
    new = {"b": ["q", None, None, "p", "p"], "a": [3.0, None, None, None, 9.5]}
    singly = [model.predict([row]).outputs.tolist()[0] for row in OBJECTS["records"](new)]
    ways = (st.TableModel.predict, st.predict, st.ModuleTrainer().predict)
    for form in FORMS:
        for predict in ways:
            outputs = predict(model, in_form(form, new, tmp_path)).outputs.tolist()
            np.testing.assert_allclose(outputs, singly, atol=1e-6, err_msg=form)


# Identifiers stay text, and what has names is joined by name.

IDENTIFIERS = [
    ["007", "07", "7"],
    ["1.0", "1.1", "1.10"],
    ["1000", "1e3", "1E3"],
    ["+49", "49", "0049"],
    ["1234567890123456701", "1234567890123456702", "1234567890123456703"],
    [100000, 1234567890123456701, 1234567890123456702],
]


@pytest.mark.parametrize("form", FORMS)
@pytest.mark.parametrize("ids", IDENTIFIERS, ids=str)
def test_identifiers_stay_text(ids, form, tmp_path):
    if form == "xlsx" and not isinstance(ids[0], str):
        ids = [100000, 123456789012301, 123456789012302]  # a sheet's numbers have 15 digits
    names = [str(one) for one in ids]
    columns = {"shop": ids * 4, "place": ids * 4, "y": ids * 4}
    choices = {"kinds": {"shop": "category"}, "points": {"place": (names, st.Tensor.eye(3))}}
    table = from_table(in_form(form, columns, tmp_path), "y", task="classes", **choices)
    assert sorted(table.classes) == sorted(names)
    encoding = table.loader().encoding
    shops = encoding.columns[0].categories
    assert sorted(shops) == sorted(names)
    new = in_form(form, {"place": [None, *ids], "shop": [None, *ids]}, tmp_path)
    expected = np.hstack([np.eye(3)[[shops.index(name) for name in names]], np.eye(3)])
    np.testing.assert_array_equal(encoding.encode(new).tolist()[1:], expected)


def test_rows_and_classes_with_names_are_joined_by_name():
    x = pd.Series([float(i) for i in range(12)], index=[*"abcdefghijkl"])
    y = pd.Series(["high" if v > 7 else "low" if v < 4 else "middle" for v in x], index=x.index)
    for shuffled in (y[::-1], y[::-1].to_dict()):
        table = from_table({"x": x, "y": shuffled}, "y")
        targets = next(iter(table.loader().batched(12)))[1].data()
        assert [table.classes[int(k)] for k in targets] == y.tolist()
    with pytest.warns(RuntimeWarning, match="'y' has other row labels"):
        from_table({"x": x, "y": y.reset_index(drop=True)}, "y")

    model = st.fit_table(table, holdout=0, epochs=2).model
    part = {"x": x[:8], "y": y[:8]}  # without the first class
    other = from_table(part, "y").loader()
    prediction = model.predict(part)
    expected = metrics.confusion_matrix(y[:8], prediction.labels, labels=model.classes)
    assert st.confusion_matrix(prediction, other).counts == expected.tolist()
    assert st.predict(model, other.batched(8)).outputs.tolist() == prediction.outputs.tolist()
    found = st.ModuleTrainer().evaluate(model, st.nn.CrossEntropy(), other, metrics=["accuracy"])
    assert found.metrics["accuracy"] == metrics.accuracy_score(y[:8], prediction.labels)


# No row is left out without a warning.

ODD_LINES = ["# 5,6", "#5,6", "# note", ",", '"",""', "---,---", "5,", "5,NA", "5,?", "x,6", "5"]


def sources(folder):
    """For each source of samples, functions that make a loader of three rows, one of them odd."""

    def file(text, name="rows.csv"):
        (folder / name).write_text(text, "utf-8")
        return folder / name

    def array(name, rows):
        np.save(folder / name, np.array(rows))
        return folder / name

    def lines(odd):
        return file(f"a,y\n1,2\n{odd}\n3,4\n")

    def objects(odd):
        return file(f'{{"input":1,"target":2}}\n{odd}\n{{"input":3,"target":4}}\n', "rows.jsonl")

    one, nan, encoder = st.Tensor.ones(1, 1), float("nan"), st.NgramEncoder(8)
    with_gap = st.Tensor(3, 1, [1, nan, 3])
    missing = [{"a": [1, a, 3], "y": ["u", y, "v"]} for a in (2, None) for y in (None, "NA")]
    return {
        "from_table": [
            *(lambda odd=odd: from_table(lines(odd), "y", task="number") for odd in ODD_LINES),
            *(
                lambda form=form, rows=rows: from_table(in_form(form, rows, folder), "y")
                for form in FORMS
                for rows in missing
            ),
            lambda: from_table(file("5,6\na,y\n1,2\n3,4\n"), "y"),
            lambda: from_table(file("# a,u\n1,v\n3,w\n"), 1, header=False),
        ],
        "from_csv": [
            lambda odd=odd, bad=bad: dataset.from_csv(lines(odd), ["a"], "y", bad_rows=bad)
            for odd in ODD_LINES
            for bad in ("raise", "skip")
        ],
        "from_jsonl": [
            lambda odd=odd, bad=bad: dataset.from_jsonl(objects(odd), bad_rows=bad)
            for odd in ("{}", "null", '{"input":5}', "# note")
            for bad in ("raise", "skip")
        ],
        "from_arrow": [
            lambda: dataset.from_arrow(pa.table({"a": [1, None, 3], "y": [2, None, 4]}), ["a"], "y")
        ],
        "from_npy": [
            lambda y=y: dataset.from_npy(array("a.npy", [[1], [nan], [3]]), array("y.npy", y))
            for y in ([1, 2, 3], [1, 2])
        ],
        "from_tensors": [lambda n=n: dataset.from_tensors(with_gap, with_gap[:n]) for n in (2, 3)],
        "from_text": [
            lambda text=text: dataset.from_text(file(text, "t.txt"), encoder, [one] * 3)
            for text in ("a\n# b\nc\n", "a\n\nc\n", "a\nc\n")
        ],
        "from_tokens": [lambda t=t: dataset.from_tokens([1, t, 3, 4], 1) for t in (2, nan)],
        "from_vec": [lambda: dataset.from_vec([(one, one), (one * nan, one), (one, one)])],
    }


@pytest.mark.parametrize("source", [name for name in dataset.__all__ if name.startswith("from_")])
def test_no_row_is_left_out_without_a_warning(source, tmp_path):
    for case, make in enumerate(sources(tmp_path)[source]):
        with heard() as messages:
            try:
                made = make()
                rows = len(made) if source == "from_table" else sum(1 for _ in made)
            except st.Error:
                continue
        assert (rows == 3) != bool(messages), (case, rows, messages)


@pytest.mark.parametrize("odd", ODD_LINES)
def test_no_new_row_is_left_out_without_a_warning(odd, tmp_path):
    columns = {"a": [*"pqrs"], "b": [*"stuv"], "y": [0, 1] * 2}
    encoding = from_table(columns, "y").loader().encoding
    for lines in ([odd, "p,s", "q,t"], ["p,s", odd, "q,t"], ["p,s", "q,t", odd]):
        (tmp_path / "new.csv").write_text("\n".join(["a,b", *lines]))
        with heard() as messages:
            try:
                rows = encoding.encode(tmp_path / "new.csv").rows
            except st.FormatError:
                assert odd == "5"
                continue
        assert (rows == 3) != bool(messages), (lines, messages)


def test_no_sheet_is_left_out_without_a_warning(tmp_path):
    book = openpyxl.load_workbook(io.BytesIO(FILES["xlsx"]({"a": [1, 2], "y": ["u", "v"]})))
    book.copy_worksheet(book.active)
    book.save(tmp_path / "two.xlsx")
    with pytest.warns(RuntimeWarning, match=r"other sheets \(1\)"):
        from_table(tmp_path / "two.xlsx", "y")


# A report states what it measured.


def reference_metric(name, truth, prediction, weights, classes):
    if classes is None:
        function = {"r2": metrics.r2_score}.get(name) or getattr(metrics, name)
        return function(truth, prediction.values, sample_weight=weights)
    if name == "log_loss":
        own = np.array(prediction.probabilities.tolist())[
            range(len(truth)), [classes.index(label) for label in truth]
        ]
        return np.average(-np.log(own), weights=weights)
    options = {}
    if name == "f1":
        options = {"pos_label": classes[1]} if len(classes) == 2 else {"average": "macro"}
    function = getattr(metrics, f"{name}_score")
    return function(truth, prediction.labels, sample_weight=weights, **options)


@pytest.mark.parametrize("weighted", [False, True])
@pytest.mark.parametrize(
    "classes", [None, ["fraud", "ok"], ["a", "b", "c"], ["a", "b", "c", "early", "late"]], ids=str
)
@pytest.mark.filterwarnings("ignore::UserWarning:sklearn")
def test_a_report_states_what_it_measured(classes, weighted):
    draw = np.random.default_rng(0)
    x = draw.normal(size=200)
    y = x + draw.normal(size=200)
    weights = np.where(y < -0.5, 9.0, 0.5) if weighted else np.ones(200)
    if classes:
        y = [classes[k] for k in np.digitize(y, [-0.5, 1][: len(classes) - 1])]
    rare = classes is not None and len(classes) > 3
    if rare:
        y[0], y[-1] = "early", "late"
    columns = {"x": x, "y": y} | ({"w": weights} if weighted else {})
    fit = st.fit_table(
        columns, "y", test_rows=range(120, 200), epochs=10, weight="w" if weighted else None
    )
    report, text = fit.report, str(fit.report)
    truth, weights, prediction = y[120:], weights[120:], fit.model.predict({"x": x[120:]})

    assert set(report.metrics) <= set(st.metric_names())
    for name, value in report.metrics.items():
        expected = reference_metric(name, truth, prediction, weights, classes)
        assert value == pytest.approx(expected, rel=1e-4), name
    assert report.weight == ("w" if weighted else None)
    assert ("weighted by 'w'" in text) == ("weighted by 'w'" in repr(fit)) == weighted
    assert report.untested_classes == (["early"] if rare else [])
    assert report.untrained_classes == (["late"] if rare else [])
    assert ("not tested: 1 class, 'early'" in text) == ("not tested" in repr(fit)) == rare
    assert ("not trained: 1 class, 'late'" in text) == rare
    if not classes:
        assert (report.baseline, report.confusion, report.positive_class) == (None, None, None)
        return
    matrix = metrics.confusion_matrix(
        truth, prediction.labels, labels=classes, sample_weight=weights
    )
    np.testing.assert_allclose(report.confusion.weighted_counts, matrix)
    assert np.sum(report.confusion.counts) == report.tested == 80
    assert report.confusion.accuracy == pytest.approx(report.metrics["accuracy"])
    assert ("weighted accuracy" in str(report.confusion)) == weighted
    assert ("weighted accuracy" in report.confusion.svg()) == weighted
    assert report.baseline == pytest.approx(matrix.sum(1).max() / matrix.sum())
    assert report.positive_class == ("ok" if len(classes) == 2 else None)
    if len(classes) > 2:
        assert "(macro average" in text
        return
    other = metrics.f1_score(truth, prediction.labels, pos_label="fraud", sample_weight=weights)
    assert f"(positive class 'ok'; {other:.4g} for 'fraud')" in text


# An option changes the result, or it warns.

TABLE = {
    "x": ["1,250", "980", "2,500", "12"] * 6,
    "day": ["03/04/2021", "05/06/2021", "2021-01-01", "2020-07-08"] * 6,
    "town": ["Köln", "NA", "Kiel"] * 8,
    "w": [1 + i % 5 / 2 for i in range(24)],
    "y": [0, 0, 0, 1] * 6,
}
NUMBERS = {"x": [980 + i / 7 for i in range(24)], "w": TABLE["w"], "y": [*TABLE["y"][:-1], "NA"]}
TOWNS = (["Köln", "Kiel"], st.Tensor(2, 1, [0.5, -0.5]))
OTHER_VALUES = {
    "kinds": [{"w": "category"}, {"y": "date"}, {"y": "skip"}],
    "skip": [["w"], ["y"]],
    "weight": ["w"],
    "task": ["number"],
    "categories": ["indices"],
    "points": [{"town": TOWNS}, {"y": (["0", "1"], TOWNS[1])}],
    "gaps": [["980"], []],
    "default_gaps": [False],
    "dates": ["mdy"],
    "most_columns": [2],
    "delimiter": ["|"],
    "header": [False],
    "decimal": [","],
    "encoding": ["utf-16"],
    "holdout": [0.5, 0],
    "test_rows": [[0, 3, 4]],
    "hidden": [3],
    "dropout": [0.1],
    "epochs": [3],
    "batch_size": [3],
    "lr": [0.1],
    "penalty": [30],
    "balanced": [True],
    "seed": [1],
    "random_state": [1],
    "progress": [lambda event: int("an error that shows the call")],
}
MODES = [
    {},
    {"hidden": None},
    {"test_rows": [1, 2, 7]},
    {"task": "number"},
    {"weight": "w"},
    {"skip": ["w"]},
]


def outcome(rows, options):
    """All that a fit gives, or its error."""
    try:
        fit = st.fit_table(rows, "y", **{"epochs": 2} | options)
    except (st.Error, ValueError) as error:
        return str(error)
    tensors = [tensor.tolist() for tensor in fit.model.state_dict().values()]
    encoding = json.loads(fit.model.encoding.to_json())
    return tensors, fit.report.trained, fit.model.encoding.names(), encoding["target"]


OPTIONS = keywords_of(from_table) + keywords_of(st.fit_table)


@pytest.mark.parametrize("option", OPTIONS)
@pytest.mark.filterwarnings("ignore:.*1 of 24 rows is left out")
def test_an_option_without_effect_warns(option, tmp_path):
    cases = [(NUMBERS, mode) for mode in MODES if option not in mode]
    if option in keywords_of(from_table):
        for form in FORMS:
            (tmp_path / form).mkdir()
            cases.append((in_form(form, TABLE, tmp_path / form), {"dates": "dmy"}))
    said = rf"{option}( for '\w+')? has no effect"
    for rows, mode in cases:
        usual = outcome(rows, mode)
        assert not isinstance(usual, str), usual
        for value in OTHER_VALUES[option]:
            with heard() as messages:
                changed = outcome(rows, mode | {option: value}) != usual
            told = [message for message in messages if re.search(said, message)]
            assert changed or told, (rows, mode, value)
            assert not changed or not told, (rows, mode, value, told)
