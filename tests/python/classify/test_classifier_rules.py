"""Rules that hold for every head, input form, file format and option of PathClassifier."""

import collections
import inspect
import json
import pickle
import random

import pytest

import spiraltorch as st
from spiraltorch.classify import PathClassifier

for _library in ("openpyxl", "pandas", "polars", "pyarrow"):
    pytest.importorskip(_library)

from classifier_cases import (  # noqa: E402
    ARCHIVES,
    NAMED_FORMS,
    PLAIN_FORMS,
    WRITERS,
    delimited,
    heads,
    heard,
    labelled,
    methods_with,
    parameters,
    workbook,
    written,
)

HEADS = pytest.mark.parametrize("head", heads())
FORMATS = pytest.mark.parametrize("suffix", WRITERS)
FORMS = {**NAMED_FORMS, **PLAIN_FORMS}
TEXT, LABEL, FEATURES = ["name", "brand"], ["group", "kind"], ["e0", "e1"]


def catalogue(rows=48, seed=0):
    """Each column matters, and exchanging two of them changes the prediction."""
    draw = random.Random(seed)
    groups, kinds = ([draw.choice("abc") for _ in range(rows)] for _ in range(2))
    return {
        "name": [f"{group * 3} {draw.randrange(1000)}" for group in groups],
        "brand": [kind * 3 for kind in kinds],
        "e0": [ord(group) + draw.randrange(8) / 8 for group in groups],
        "e1": [-1.5 * ord(kind) for kind in kinds],
        "group": groups,
        "kind": kinds,
    }


def only(table, names):
    return {name: table[name] for name in names}


def plain(table, names):
    return PLAIN_FORMS["tuples"](only(table, names))


def trained(table, form=PLAIN_FORMS["tuples"], **options):
    out = PathClassifier(epochs=5, **options)
    out.fit(form(only(table, TEXT)), form(only(table, LABEL)), features=form(only(table, FEATURES)))
    return out


def predictions(classifier, table):
    found = classifier.predict_many(plain(table, TEXT), features=plain(table, FEATURES))
    return list(zip(found.paths, found.confidences, strict=True))


def rounded(found):
    return [(" > ".join(path), f"{confidence:.4f}") for path, confidence in found]


@HEADS
@pytest.mark.parametrize("form", FORMS)
def test_a_row_is_predicted_alike_in_every_batch_and_form(head, form):
    table, new = catalogue(), catalogue(30, seed=1)
    classifier = pickle.loads(pickle.dumps(trained(table, FORMS[form], head=head)))
    reference = trained(table, head=head)
    rows = zip(plain(new, TEXT), plain(new, FEATURES), strict=True)
    alone = [reference.predict(text, features=numbers) for text, numbers in rows]
    for order in (range(30), range(29, -1, -1), [7], [3, 3, 20] * 9):
        batch = {name: [column[i] for i in order] for name, column in new.items()}
        texts, numbers = (FORMS[form](only(batch, names)) for names in (TEXT, FEATURES))
        found = classifier.predict_many(texts, features=numbers)
        assert found.paths == [alone[i].path for i in order]
        assert found.confidences == [alone[i].confidence for i in order]


@HEADS
@FORMATS
def test_files_are_read_alike_in_training_and_prediction(tmp_path, head, suffix):
    table, new = catalogue(), catalogue(9, seed=1)
    new["name"][:4] = ["# aaa", "2 row planters in set", "NA", 'a "b", c; d\ne']
    expected = rounded(predictions(trained(table, head=head), new))
    classifier = PathClassifier(epochs=5, head=head)
    classifier.fit_file(written(tmp_path, suffix, table), TEXT, LABEL, features="e*")
    classifier.save(tmp_path / "model")
    classifier = PathClassifier.load(tmp_path / "model")
    turned = {"extra": [1] * 9, **only(new, reversed(new))}
    for columns, options in ((new, {}), (turned, {}), (turned, {"features": "e*"})):
        rows = labelled(classifier, written(tmp_path, suffix, columns), **options)
        assert [row["name"] for row in rows] == new["name"]
        assert [(row["path"], row["confidence"]) for row in rows] == expected


@FORMATS
def test_an_empty_text_keeps_its_row(tmp_path, suffix):
    classifier = PathClassifier()
    classifier.fit(["saw", "tea"], ["tool", "food"])
    names = ["saw", None, None, "tea"]
    rows = labelled(classifier, written(tmp_path, suffix, {"name": names}), text="name")
    assert [(row["path"],) for row in rows] == classifier.predict_many(names).paths
    with heard() as warned:
        path = written(tmp_path, suffix, {"name": names, "note": names})
        rows = labelled(classifier, path, text="name")
    assert [(row["path"],) for row in rows] == classifier.predict_many(names).paths
    assert not warned


@pytest.mark.parametrize(
    ("name", "content", "texts"),
    [
        ("a.csv", "\n\nname\nsaw\n\ntea\n\n", ["saw", "", "tea"]),
        ("a.csv", ",\nname,note\n,\nsaw,a\n,\n", ["", "saw", ""]),
        ("a.jsonl", '{}\n{"name": "saw"}\n{"name": "tea"}\n', ["", "saw", "tea"]),
    ],
)
def test_empty_rows_at_the_ends_of_a_file(tmp_path, name, content, texts):
    classifier = PathClassifier()
    classifier.fit(["saw", "tea"], ["tool", "food"])
    (tmp_path / name).write_text(content)
    with heard() as warned:
        rows = labelled(classifier, tmp_path / name, text="name")
    assert ([row["name"] for row in rows], warned) == (texts, [])


def one_row(rows):
    return rows[0] if isinstance(rows, list) else rows[:1]


def fitted(classifier, *arguments, **options):
    classifier.fit(*arguments, **options, update=True)
    return pickle.dumps(classifier)


CALLS = {
    "predict": lambda c, x, y, f: c.predict(one_row(x), features=one_row(f)).confidences,
    "top": lambda c, x, y, f: [a.confidence for a in c.top(one_row(x), features=one_row(f))],
    "why": lambda c, x, y, f: c.why(one_row(x), features=one_row(f)),
    "predict_many": lambda c, x, y, f: c.predict_many(x, features=f).confidences,
    "predict_proba": lambda c, x, y, f: c.predict_proba(x, features=f).tolist(),
    "predict_labels": lambda c, x, y, f: [
        [a.confidence for a in row] for row in c.predict_labels(x, features=f)
    ],
    "evaluate": lambda c, x, y, f: c.evaluate(x, y, features=f).json(),
    "fit": lambda c, x, y, f: fitted(c, x, y, features=f),
}


@pytest.mark.parametrize(
    "method", sorted({*methods_with("text", "texts")} - {*methods_with("path")})
)
@pytest.mark.parametrize("form", NAMED_FORMS)
def test_columns_with_names_are_matched_by_name(method, form):
    table, make = catalogue(), NAMED_FORMS[form]

    def result(convert, text, label, features):
        given = (convert(only(table, names)) for names in (text, label, features))
        return CALLS[method](trained(table, make, multilabel=method == "predict_labels"), *given)

    expected = result(PLAIN_FORMS["tuples"], TEXT, LABEL, FEATURES)
    assert result(make, TEXT[::-1], LABEL[::-1], FEATURES[::-1]) == expected
    assert result(make, list(table)[::-1], LABEL, list(table)[::-1]) == expected
    with pytest.raises(st.InvalidArgument, match="got columns without 'name'"):
        result(make, ["brand"], LABEL, FEATURES)
    table["title"] = table["name"]
    with pytest.raises(st.InvalidArgument, match="got columns without 'name'"):
        result(make, ["brand", "title"], LABEL, FEATURES)


@FORMATS
def test_frames_and_files_share_their_names(tmp_path, suffix):
    table, frame = catalogue(), NAMED_FORMS["pandas"]
    path = written(tmp_path, suffix, {**table, "title": table["name"]})
    of_frame, of_file = trained(table, frame), PathClassifier(epochs=5)
    of_file.fit_file(path, TEXT, LABEL, features=FEATURES)
    assert of_frame.column_names == {"text": TEXT, "label": LABEL, "features": FEATURES}
    assert pickle.dumps(of_file) == pickle.dumps(of_frame)
    assert labelled(of_frame, path, text=["brand", "title"]) == labelled(of_file, path)
    before = of_file.classes
    of_file.fit_file(path, TEXT[::-1], LABEL[::-1], update=True)
    assert of_file.classes == before


CODES = ["007", "7", "1.1", "1.10", "1e3", "1000", "NA", "-0", "0"]
LONG_IDS = [1234567890123456700 + i for i in range(3)]


@HEADS
def test_identifiers_stay_text(tmp_path, head):
    for codes in (CODES, LONG_IDS):
        table = {"name": [f"item{i} " * 2 for i in range(len(codes))], "code": codes}
        expected = [(str(code),) for code in codes]
        classifier = PathClassifier(head=head, epochs=1)
        for make in FORMS.values():
            classifier.fit(table["name"], make({"code": codes}))
            assert classifier.classes == expected
        for suffix in WRITERS:
            # Excel's own numbers have 15 digits
            stored = {**table, "code": [*map(str, codes)]} if suffix == "xlsx" else table
            path = written(tmp_path, suffix, stored)
            classifier.fit_file(path, "name", "code")
            assert classifier.classes == expected, suffix
            assert [(row["code"],) for row in labelled(classifier, path)] == expected, suffix


def test_numbers_of_json_keep_their_spelling(tmp_path):
    codes = ["1.1", "1.10", "1e3", "-2.50E-1", *(str(10**24 + i) for i in range(2))]
    lines = (
        f'{{"n": -3, "name": "\\"4.5\\\\", "list": [7, 0.10], "ok": true, "code": {code}}}'
        for code in codes
    )
    path = tmp_path / "codes.jsonl"
    path.write_text("\n".join(lines))
    classifier = PathClassifier(epochs=1)
    classifier.fit_file(path, "name", "code")
    assert classifier.classes == [(code,) for code in codes]
    assert {row["list"] for row in labelled(classifier, path)} == {"[7,0.10]"}


def test_an_id_that_was_rounded_to_a_float_is_refused():
    labels = NAMED_FORMS["pandas"]({"code": [*LONG_IDS, None]}).astype(float)
    with pytest.raises(st.InvalidArgument, match="too large to be exact"):
        PathClassifier().fit(list("abcd"), labels)


# For each option a value other than its default. `column_weights` gets one for each column.
OTHER_VALUES = {
    "dim": 32,
    "epochs": 3,
    "lr": 0.1,
    "dropout": 0.1,
    "soft": 0.3,
    "hold": 0.4,
    "ngrams": 20,
    "column_weights": [3.0, 1.0],
    "feature_weight": 3.0,
    "separator": "/",
    "seed": 5,
    "random_state": 5,
    "multilabel": True,
    "label_separator": ",",
    "reject_off_topic": False,
}
MODES = {
    "everything": (TEXT, LABEL, FEATURES),
    "one column, one level": (["name"], ["group"], []),
    "features alone": ([], LABEL, FEATURES),
}


@HEADS
@pytest.mark.parametrize("mode", MODES)
def test_a_constructor_option_has_an_effect_or_warns(tmp_path, head, mode):
    table = catalogue()
    table["group"] = [f"x/{group}" for group in table["group"][:30] + table["kind"][30:]]  # noisy
    path, (text, label, features) = written(tmp_path, "csv", table), MODES[mode]

    def result(**options):
        classifier = PathClassifier(head=head, **{"epochs": 2, **options})
        with heard() as warned:
            classifier.fit_file(path, text, label, features=features)
        return labelled(classifier, path), warned

    usual, warned = result()
    assert all("pass separator='/'" in one for one in warned)
    for name in set(inspect.signature(PathClassifier).parameters) - {"head", "encoder"}:
        value = OTHER_VALUES[name][: len(text)] if name == "column_weights" else OTHER_VALUES[name]
        if value == []:
            continue
        found, warned = result(**{name: value})
        assert (found == usual) == any(f"{name} has no effect" in one for one in warned), name


@FORMATS
def test_an_option_for_files_has_an_effect_or_warns(tmp_path, suffix):
    table = catalogue()
    table["name"] = [f"é {name}" for name in table["name"]]
    table.update(
        {"formula": ["-1+a"] * 48, "w": list(range(1, 49)), "é": [i % 2 for i in range(48)]}
    )
    table["group"][0] = "a" if table["group"][0] != "a" else "b"
    path = written(tmp_path, suffix, table)
    classifier = trained(table, NAMED_FORMS["pandas"])
    values = {
        "features": "e0",
        "weight": "w",
        "delimiter": "|",
        "encoding": "utf-16",
        "part": "other",
        "hierarchy": st.Hierarchy.from_edges([(name, "all") for name in "abc"]),
        "update": True,
        "checkpoint": tmp_path / "missing" / "folder",
        "checkpoint_seconds": 1.0,
        "suspects": 0,
        "sure": 0.99,
        "threshold": 0.99,
        "top": 2,
        "why": 1,
        "guard_formulas": False,
        "text": ["formula", "brand"],
        "unlabelled": ["aaa"],
        "inner_nodes": True,
        "lines": True,
        "header": False,
    }

    def fit_file(**options):
        model = PathClassifier(epochs=20, dropout=0.9, ngrams=40)
        return model.fit_file(path, "name", "group", **options).json(), pickle.dumps(model)

    def label_file(**options):
        return labelled(classifier, path, **options)

    assert methods_with("delimiter") == ["fit_file", "label_file"]
    for call, required in ((fit_file, 3), (label_file, 2)):
        usual = call()
        for name in parameters(getattr(PathClassifier, call.__name__))[required:]:
            with heard() as warned:
                try:
                    found = call(**{name: values[name]})
                except st.Error:
                    continue  # the option was heeded
            if (call, name) == (fit_file, "guard_formulas"):
                continue  # the table has no guarded cell
            assert (found == usual) == any(f"{name} has no effect" in one for one in warned), name


@HEADS
def test_rows_without_a_label_are_left_out_with_a_warning(tmp_path, head):
    table = catalogue()
    for row in (5, 9):
        table["group"][row] = table["kind"][row] = None
    classifier = PathClassifier(head=head, epochs=1)
    calls = [
        lambda call=call, make=make: call(table["name"], make(only(table, LABEL)))
        for call in (classifier.fit, classifier.evaluate)
        for make in FORMS.values()
    ]
    calls += [
        lambda suffix=suffix: classifier.fit_file(written(tmp_path, suffix, table), "name", LABEL)
        for suffix in WRITERS
    ]
    calls += [lambda: classifier.evaluate_file(written(tmp_path, "csv", table))]
    assert methods_with("label", "labels") == ["evaluate", "evaluate_file", "fit", "fit_file"]
    for call in calls:
        with pytest.warns(RuntimeWarning, match=r"without a label: 2 \(the first is row 5"):
            report = call()
        assert (report.learnt + report.tested, report.skipped) == (46, 2)


def file_calls(path):
    classifier = trained(catalogue(), NAMED_FORMS["pandas"])
    yield lambda **options: PathClassifier(epochs=1).fit_file(path, TEXT, LABEL, **options)
    yield lambda **options: labelled(classifier, path, **options)


@pytest.mark.parametrize("archive", ARCHIVES)
@pytest.mark.parametrize("other", ["part-00001", "more.parquet", "t.csv.1", "notices.txt", "b.csv"])
def test_no_member_of_an_archive_is_left_out_silently(tmp_path, archive, other):
    content = delimited(catalogue())
    members = {"t.csv": content, other: content, "README.txt": b"x", ".DS_Store": b"x"}
    if (archive, other) == ("tar", "b.csv"):
        members[other] = "t.csv"
    path = tmp_path / f"all.{archive}"
    path.write_bytes(ARCHIVES[archive](members))
    for call in file_calls(path):
        with heard() as said:
            try:
                call()
            except st.FormatError as error:
                said.append(str(error))
        assert len(said) == 1 and f"'{other}'" in said[0] and "README" not in said[0]
        call(part="t.csv")


def test_no_sheet_cell_or_line_is_left_out_silently(tmp_path):
    table, path = catalogue(), tmp_path / "table"
    lines = delimited(table).splitlines()
    for content, message in (
        (workbook(table, second=table), "left out other sheets"),
        (workbook({**table, "name": ["#N/A", *table["name"][1:]]}), "cells with an error: 1"),
        (b"\n".join([*lines[:9], b"---,---", *lines[9:]]), "such as '---': 1"),
        (b"\n".join([b"Stock,,,,,", *lines]), "above it is left out"),
    ):
        path.write_bytes(content)
        for call in file_calls(path):
            with pytest.warns(RuntimeWarning, match=message):
                call()
    path.write_bytes(b"\n".join(line + b"," + line.split(b",")[0] for line in lines))
    for call in file_calls(path):
        with pytest.raises(st.FormatError, match="several columns"):
            call()
    path.write_text('{"t": "a", "y": 1, "e0": 1}\n{"t": "b", "y": 2, "e0": 2, "e1": 3}')
    with pytest.warns(RuntimeWarning, match="'e1' is not among the features"):
        PathClassifier().fit_file(path, "t", "y", features="e*")


@HEADS
def test_a_report_states_what_it_measured(head):
    labels = [f"c{i % 4}" for i in range(300)] + [f"rare{i}" for i in range(20)] + ["twin"] * 5
    texts = [f"{label} {i}" for i, label in enumerate(labels[:320])] + ["same words"] * 5
    tree = st.Hierarchy.from_edges([(name, "all") for name in [*dict.fromkeys(labels), "unseen"]])
    classifier = PathClassifier(head=head, epochs=2)
    report = classifier.fit(texts, labels, weights=[1] * 324 + [2], hierarchy=tree)
    tested = [node for node in report.nodes if len(node["path"]) == 2]
    assert report.learnt + report.tested == 325
    assert (report.classes, report.untested_classes) == (26, 26 - len(tested))
    assert (report.single_text_classes, report.single_text_share) == (21, 25 / 325)
    assert (report.from_names, report.weighted_training, report.unknown_labels) == (1, True, 0)
    for words in (
        f"{26 - len(tested)} classes not tested",
        "21 classes with a single text",
        "7.7 % of the texts",
        "1 classes trained on their names",
        "training was weighted; these metrics count each text once",
    ):
        assert words in report.text()

    other = ["c0", "c0", "c1", "all"]
    later = classifier.evaluate(texts[:4], other)
    assert later.untested_classes == 26 - len(collections.Counter(other).keys() - {"all"})
    assert (later.unknown_labels, later.single_text_classes) == (1, 0)
    assert "1 text with a label that is no class" in later.text()
    assert "weighted" not in later.text() + classifier.fit(texts, labels, weights=[2] * 325).text()
    for one in (report, later):
        members = {name for name in dir(one) if name[0] != "_" and not callable(getattr(one, name))}
        members -= {"f1", "precision_at", "recall_at"}  # of several labels
        assert json.loads(one.json()) == {name: getattr(one, name) for name in members}
