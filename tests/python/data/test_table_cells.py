"""What a table's cells are taken for, in training and in new rows."""

import datetime
import json
import unicodedata

import numpy as np
import pandas as pd
import pytest

import spiraltorch as st
from spiraltorch.dataset import from_table


def scaled(values):
    x = np.array(values, dtype=float)
    return (x - x.mean()) / x.std()


def inputs_of(table):
    return np.array(next(iter(table.loader().batched(len(table))))[0].tolist())


@pytest.fixture
def write(tmp_path):
    def write(text, encoding="utf-8"):
        (tmp_path / "table.csv").write_text(text, encoding=encoding)
        return tmp_path / "table.csv"

    return write


def test_points_are_thousands_beside_a_column_of_decimal_commas(write):
    path = write("price;area;y\n1.200;85,5;a\n850;40,0;b\n3.000;99,1;a\n")
    table = from_table(path, "y")
    np.testing.assert_allclose(inputs_of(table)[:, 0], scaled([1200, 850, 3000]), atol=1e-6)
    np.testing.assert_array_equal(table.loader().encoding.encode(path).tolist(), inputs_of(table))


def test_a_number_with_two_readings_warns_where_other_cells_suggest_the_other(write):
    encoding = from_table({"x": ["1.5", "4.5", "2"], "y": [*"aba"]}, "y").loader().encoding

    def numbers(*values):
        return encoding.encode({"x": list(values)}).tolist()

    assert numbers("1,200") == numbers(1200)
    with pytest.warns(RuntimeWarning, match="'1,200' is read as 1200, but may be 1.2"):
        assert numbers("1,200", "2,5") == numbers(1200, 2.5)
    assert encoding.encode({"x": ["1,200", "2,5"]}, decimal=",").tolist() == numbers(1.2, 2.5)
    # Semicolons and the size of the training rows' numbers both suggest a decimal comma.
    with pytest.warns(RuntimeWarning, match="'1,200' is read as 1.2, but may be 1200"):
        assert encoding.encode(write("x;z\n1,200;a\n")).tolist() == numbers(1.2)
    assert encoding.encode(write("x;z\n1,200;a\n"), decimal=".").tolist() == numbers(1200)
    with pytest.raises(st.InvalidArgument, match="decimal"):
        encoding.with_decimal(";")


def test_a_number_stays_one_among_texts():
    table = from_table({"x": ["1.200", "85,5", 1.143, "NA"], "y": [*"abab"]}, "y")
    np.testing.assert_allclose(inputs_of(table)[:3, 0], scaled([1200, 85.5, 1.143]), atol=1e-6)
    encoding = table.loader().encoding
    assert encoding.encode({"x": [1.143, "?"]}).tolist()[0] == inputs_of(table)[2].tolist()


def test_new_files_may_have_the_training_files_encoding_or_utf8(write):
    text = "town,y\nKöln,a\nKiel,b\n"
    table = from_table(write(text, "latin-1"), "y", encoding="latin-1")
    model = st.fit_table(table, holdout=0, epochs=2).model
    expected = model.predict({"town": ["Köln", "Kiel"]}).outputs.tolist()
    for name in ("latin-1", "utf-8"):
        assert model.predict(write(text, name)).outputs.tolist() == expected
    assert model.predict(write(text, "cp850"), encoding="cp850").outputs.tolist() == expected


def test_an_empty_line_in_a_single_column_is_a_missing_value(write):
    encoding = from_table({"x": [1, 2, None], "y": [*"aba"]}, "y").loader().encoding
    expected = encoding.encode({"x": [1, None, 2]}).tolist()
    assert encoding.encode(write("x\n1\n\n2\n")).tolist() == expected
    with pytest.warns(RuntimeWarning, match="line 5: .* is left out"):
        assert encoding.encode(write("x\n1\n\n2\n\n")).tolist() == expected


@pytest.mark.parametrize(
    ("text", "target"),
    [
        ("name,x,y\n# 1 hit,1,a\nb,2,b\n# 2 hit,4,a\n", "y"),
        ("# of: name, x, y\n,,\nname,x,y\n# 1 hit,1,a\nb,2,b\nc,4,a\n", "y"),
        ("# of: name, x, y\n,,\nname,x,y\n# 1 hit,1,a\nb,2,b\nc,4,a\n", -1),
        ("# of rooms,x,y\np,1,a\nq,2,b\nq,4,a\n", "y"),
        ("# 1 hit,1,a\nb,2,b\n# 2 hit,4,a\n", -1),
        ("# sparse\n\n1 1:1 2:1\n# a b\n0 1:2 2:2\n1 1:2 2:4\n", "label"),
    ],
)
def test_rows_may_begin_as_comments_do(write, text, target):
    table = from_table(write(text), target)
    np.testing.assert_allclose(inputs_of(table)[:, -1], scaled([1, 2, 4]), atol=1e-6)
    assert table.loader().encoding.encode(write(text)).tolist() == inputs_of(table).tolist()


def test_rows_without_names_keep_the_training_files_delimiter(write):
    table = from_table(write("1,5;a\n2,5;b\n4,5;a\n"), 1)
    assert table.loader().encoding.encode(write("1,5\n2,5\n4,5\n")).tolist() == [
        pytest.approx([x], abs=1e-6) for x in scaled([1.5, 2.5, 4.5])
    ]


def test_codes_are_found_in_frames_that_made_numbers_of_them(write):
    path = write("code,y\n007,a\n1.10,b\n2.0,a\n")
    table = from_table(path, "y", kinds={"code": "category"})
    encoded = table.loader().encoding.encode(pd.read_csv(path))
    assert encoded.tolist() == inputs_of(table).tolist()


def test_ids_beyond_double_precision_are_categories_by_default():
    ids = [str(1234567890123456700 + i % 30) for i in range(90)]
    table = from_table({"shop": ids, "y": ids}, "y")
    assert table.classes == sorted(set(ids))
    assert sorted(table.loader().encoding.columns[0].categories) == table.classes
    with pytest.warns(RuntimeWarning, match="3 of 90 rows"):
        assert len(from_table({"x": range(90), "y": ids}, "y", gaps=[ids[1]]).classes) == 29


def test_a_numeric_category_that_training_did_not_have_gives_a_warning():
    rows = {"rooms": [1 + i % 6 for i in range(120)], "y": [*"ab"] * 60}
    encoding = from_table(rows, "y", kinds={"rooms": "category"}).loader().encoding
    assert encoding.encode({"rooms": [6, 1.0, None]}).rows == 3
    with pytest.warns(RuntimeWarning, match="""'rooms': got '7'.*"rooms": "number"""):
        encoding.encode({"rooms": [6, 7]})


def test_kinds_are_checked_against_all_rows():
    first = [i // 20000 for i in range(66000)]
    level = first + [10 + i / 100 for i in range(100)]
    columns = {
        "level": level,
        "grade": first + [4] * 100,
        "mixed": first + [*"abcde"] * 20,
        "late": [None] * 66000 + [*range(100)],
        "y": [0, 1] * 33050,
    }
    with pytest.warns(RuntimeWarning) as caught:
        table = from_table(columns, "y")
    mixed, late = (str(warning.message) for warning in caught)
    assert "'mixed' is a category by its first rows" in mixed
    assert "'late' is left out" in late
    assert [column.kind for column in table.columns] == ["number", "category", "category", "skip"]
    assert table.columns[1].why == "5 different integers"
    last = next(iter(table.loader().skip(66099)))[0].tolist()[0]
    assert last[0] == pytest.approx(scaled(level)[-1], rel=1e-5)


def test_a_word_among_target_prices_is_a_missing_value():
    prices = [f"{1000 + i / 4:.2f}" for i in range(100)]
    with pytest.warns(RuntimeWarning, match="1 of 100 rows is left out.*'unknown'"):
        table = from_table({"x": range(100), "y": ["unknown", *prices[1:]]}, "y")
    assert (table.classes, len(table)) == ([], 99)
    with pytest.raises(st.InvalidArgument, match="95 numbers and 5 texts.*task="):
        from_table({"x": range(100), "y": [*"abcde", *prices[5:]]}, "y")
    grades = from_table({"x": range(100), "y": [*"123456789", "none"] * 10}, "y")
    assert grades.classes == [*"123456789", "none"]


@pytest.mark.parametrize("option", [{"gaps": []}, {"default_gaps": False, "gaps": ["none"]}])
def test_na_can_be_a_class_and_a_category(option):
    regions = ["AS", "EU", "NA"] * 10
    columns = {"x": ["NA", *range(29)], "from": [pd.NA, *regions[1:]], "y": regions}
    with pytest.warns(RuntimeWarning, match="10 of 30 rows.*'NA' is a class, pass default_gaps"):
        from_table(columns, "y")
    table = from_table(columns, "y", **option)
    assert (table.classes, table.left_out) == (["AS", "EU", "NA"], 0)
    assert [(c.kind, c.gaps) for c in table.columns] == [("number", 1), ("category", 1)]
    encoding = st.dataset.TableEncoding.from_json(table.loader().encoding.to_json())
    row = encoding.encode({"x": 1, "from": "NA"}).tolist()[0]
    assert row[encoding.names().index("from=NA")] == 1


@pytest.mark.parametrize("letters", ["的一是在不了有和人这", "あいうえおかきくけこ", "กขคงจฉชซญด"])
def test_sentences_without_spaces_are_texts(letters):
    def kind(length):
        cells = ["".join(letters[int(d)] for d in f"{i:0{length}}") for i in range(40)]
        return from_table({"a": cells, "y": [0, 1] * 20}, "y").columns[0].kind

    assert (kind(14), kind(3)) == ("text", "skip")


@pytest.mark.parametrize(
    ("last", "dates", "meant"),
    [
        ("05.06.2021", "mdy", "2021-03-04"),
        ("12.25.2021", "mdy", "2021-03-04"),
        ("25.12.2021", "mdy", "2021-04-03"),
        ("05.06.2021", "dmy", "2021-04-03"),
        ("05.06.2021", None, "2021-04-03"),
    ],
)
def test_the_order_of_dates_holds_for_points_too(last, dates, meant):
    rows = {"day": ["03.04.2021", "04.03.2021", last], "y": [*"aba"]}
    stored = from_table(rows, "y", dates=dates).loader().encoding.to_json()
    encoding = st.dataset.TableEncoding.from_json(stored)
    written, expected = encoding.encode({"day": ["03.04.2021", meant]}).tolist()
    assert encoding.columns[0].kind == "date"
    assert written == expected


@pytest.mark.parametrize("version", [1, 2])
@pytest.mark.filterwarnings(r"ignore:\[encode\] column")
def test_stored_models_predict_what_they_did(root, tmp_path, version):
    folder = root / "tests" / "compat" / "tables"
    model = st.TableModel.open(folder / f"version-{version}.model")
    assert json.loads(model.encoding.to_json())["version"] == version
    model.save(tmp_path / "again")
    for name, values in json.loads((folder / f"version-{version}.json").read_text()).items():
        for opened in (model, st.TableModel.open(tmp_path / "again")):
            assert opened.predict(folder / name).values == pytest.approx(values, rel=1e-5)


@pytest.mark.parametrize("style", ["%.1f", "%.2f", "%.3f", "%f", "%.18e"])
def test_whole_numbers_printed_as_floats_are_named_as_integers(write, style):
    rows = "".join(f"{style % (i % 3 * 6)},{style % (i % 2 * 11 - 1)}\n" for i in range(60))
    encoding = from_table(write("k,y\n" + rows), "y").loader().encoding
    assert encoding.classes == ["-1", "10"]
    assert sorted(encoding.names()) == ["k", "k=0", "k=12", "k=6"]
    new = encoding.encode({"k": [12, "12", "12.00", style % 12]})[:, :3].tolist()
    assert new == [[name == "k=12" for name in encoding.names()[:3]]] * 4


def test_codes_that_differ_in_their_last_zeros_stay_apart():
    codes = ["250.0", "250.00", "401.0"]
    assert from_table({"x": range(30), "y": codes * 10}, "y").classes == codes


def test_repeated_times_in_nanoseconds_are_numbers():
    times = [(1_700_000_000 + 86_400 * (i // 4)) * 10**9 for i in range(200)]
    table = from_table({"t": times, "y": [*"ab"] * 100}, "y")
    np.testing.assert_allclose(inputs_of(table)[:, 0], scaled(times), atol=1e-5)


@pytest.fixture
def hours_in_a_sheet(tmp_path):
    def write(hours):
        book = pytest.importorskip("openpyxl").Workbook()
        book.active.append(["d", "y"])
        for i, value in enumerate(hours):
            book.active.append([datetime.timedelta(hours=value), "ab"[i % 2]])
        book.create_sheet("empty")  # which needs no warning
        book.save(tmp_path / "hours.xlsx")
        return tmp_path / "hours.xlsx"

    return write


def test_elapsed_times_in_a_sheet_are_measurements(hours_in_a_sheet):
    hours = range(-5, 295, 5)
    table = from_table(hours_in_a_sheet(hours), "y")
    np.testing.assert_allclose(inputs_of(table)[:, 0], scaled(hours), atol=1e-5)


def test_an_encoding_of_version_1_reads_elapsed_times_as_dates_of_1900(hours_in_a_sheet):
    dates = {"d": ["1900-01-01T12:00:00", "1900-01-20T03:00:00", "1900-03-01T06:00:00"]}
    stored = json.loads(from_table(dates | {"y": [*"aba"]}, "y").loader().encoding.to_json())
    encoding = st.dataset.TableEncoding.from_json(json.dumps(stored | {"version": 1}))
    sheet = hours_in_a_sheet([36, 20 * 24 + 3, 61 * 24 + 6])  # serial 61 is 1 March
    assert encoding.encode(sheet).tolist() == encoding.encode(dates).tolist()


@pytest.mark.parametrize(
    ("cell", "value"),
    [("-1.25e+02", -125), ("+7", 7), ("(3.5)", -3.5), ("$3", 3), (".5", 0.5), ("45%", 0.45)],
)
def test_the_last_cell_of_a_column_of_plain_numbers_counts_too(cell, value):
    plain = [i + 0.5 for i in range(29)]
    table = from_table({"x": [*map(str, plain), cell], "y": [*"ab" * 15]}, "y")
    np.testing.assert_allclose(inputs_of(table)[:, 0], scaled([*plain, value]), atol=1e-5)


@pytest.mark.parametrize("cell", ["3o", "1.5.2", "1e999", "2e"])
def test_a_typo_after_plain_numbers_is_refused(cell):
    with pytest.raises(ValueError, match="expected a number"):
        from_table({"x": [*(f"{i}.5" for i in range(29)), cell], "y": [*"ab" * 15]}, "y")


DAYS = pd.date_range("1999-01-05 08:30", periods=60, freq="53D")


def stored_again(encoding):
    return st.dataset.TableEncoding.from_json(encoding.to_json())


@pytest.mark.parametrize(
    ("form", "dates"),
    [
        ("%b-%y", None),
        ("%m/%Y", None),
        ("%Y%m%dT%H%M%S", None),
        ("%Y%m%dT%H%MZ", None),
        ("%A, %B %d, %Y %H:%M:%S UTC", None),
        ("%a %m/%d/%Y", None),
        ("%d-%m-%y", "dmy"),
        ("%m-%d-%y %H:%M", "mdy"),
    ],
)
def test_rare_forms_of_dates_are_read_if_they_are_declared(form, dates):
    rows = {"day": list(DAYS.strftime(form)), "y": [*"ab"] * 30}
    times = pd.to_datetime(rows["day"], format=form)
    expected = scaled((times - times[0]).total_seconds())
    table = from_table(rows, "y", kinds={"day": "date"}, dates=dates)
    for x in inputs_of(table), stored_again(table.loader().encoding).encode(rows).numpy():
        np.testing.assert_allclose(x[:, 0], expected, atol=1e-5)


def test_three_short_numbers_with_hyphens_need_their_order():
    rows = {"day": list(DAYS.strftime("%y-%m-%d")), "y": [*"ab"] * 30}
    with pytest.raises(st.FormatError):
        from_table(rows, "y", kinds={"day": "date"})
    with pytest.raises(st.FormatError, match='dates="dmy"'):
        from_table({"day": ["23-01-15", "24-02-16"], "y": [*"ab"]}, "y", kinds={"day": "date"})


def fitted_encoding(cells, name="x"):
    rows = {name: cells, "z": np.arange(len(cells)) / 7, "y": [*"ab"] * (len(cells) // 2)}
    return stored_again(st.fit_table(rows, "y", epochs=1, holdout=0).model.encoding)


@pytest.mark.parametrize(
    ("form", "cell"),
    [("%Y-%m-%d", "0000-00-00"), ("%d-%m-%Y", "31-06-2005"), ("%F %T", "0000-00-00 00:00:00")],
)
def test_fit_table_takes_an_impossible_date_as_missing(form, cell):
    days = list(DAYS.strftime(form))[1:]
    found, expected = fitted_encoding([*days, cell]), fitted_encoding([*days, None])
    assert found.columns[0].kind == "date"
    later = found.encode({"x": [days[0], cell, "2019-02-30"], "z": [1] * 3})
    assert later.tolist() == expected.encode({"x": [days[0], None, None], "z": [1] * 3}).tolist()


def test_codes_that_resemble_dates_stay_categories():
    seasons = ["2009-10", "2010-11", "2011-12"] * 33 + ["2012-13"]
    assert fitted_encoding(seasons).columns[0].kind == "category"


@pytest.mark.parametrize("name", ["row.names", "row_names"])
def test_fit_table_skips_the_numbers_of_rows(name):
    assert fitted_encoding(list(range(60)), name).names() == ["z"]


@pytest.mark.parametrize(
    ("cells", "remark"),
    [
        ([f"{i}.5" for i in range(50)] + ["<1.2"] * 10, "'<1.2' is no number"),
        ([*DAYS.strftime("%F")[1:], "Q3 2019"], "'Q3 2019' is no date"),
    ],
)
def test_the_reason_for_a_text_names_the_first_cell_that_does_not_fit(cells, remark):
    assert remark in from_table({"x": cells, "y": [*"ab"] * 30}, "y").columns[0].why


def test_cells_are_read_in_one_unicode_form():
    composed, decomposed = "M\u00e1laga", "Ma\u0301laga"
    table = from_table({"x": [composed, decomposed, "Oslo"], "y": [*"aab"]}, "y")
    encoding = stored_again(table.loader().encoding)
    assert encoding.columns[0].categories == [composed, "Oslo"]
    assert encoding.encode({"x": [composed, decomposed]}).tolist() == [[1, 0], [1, 0]]


def test_only_csv_files_lose_their_guard_against_formulas(write):
    encoding = from_table(write("x,y\n'+3 days,a\n+3 days,a\nnow,b\n"), "y").loader().encoding
    assert encoding.columns[0].categories == ["+3 days", "now"]
    assert encoding.encode(write("x\n'+3 days\n")).tolist() == [[1, 0]]
    assert encoding.encode({"x": ["'+3 days"]}).tolist() == [[0, 0]]


def test_a_key_behind_the_inspected_records_is_refused_in_training(tmp_path):
    path = tmp_path / "rows.jsonl"
    rows = '{"x": 1, "y": "a"}\n{"x": 2, "y": "b"}\n' * 2**15
    path.write_text(rows + '{"x": 1, "y": "a", "z": 3}\n')
    with pytest.raises(st.FormatError, match="the column 'z' begins behind"):
        from_table(path, "y")
    encoding = from_table({"x": [1.5, 2.5], "y": [*"ab"]}, "y").loader().encoding
    assert len(encoding.encode(path)) == 2**16 + 1


@pytest.mark.parametrize("marks", ["\u0301\u0316", "\u0316\u0301\u0300", "\u0344\u0f73\u0323"])
def test_long_runs_of_marks_are_read_in_form_nfc(marks):
    names = [f"{letter}{marks * 3000}\u1112\u1161\u11ab{marks}" for letter in "ao"]
    table = from_table({"x": [0.5, 1.5], "y": names}, "y")
    assert table.classes == sorted(unicodedata.normalize("NFC", name) for name in names)


def test_a_wide_table_leaves_out_the_skipped_columns():
    values = np.random.default_rng(0).normal(size=(12, 3000))
    frame = pd.DataFrame(values).add_prefix("c").assign(y=np.arange(12) / 7)
    table = from_table(frame, "y", skip=list(frame.columns[:-1:2]))
    ((inputs, _),) = table.loader().batched(12)
    kept = values[:, 1::2]
    assert inputs.numpy() == pytest.approx((kept - kept.mean(0)) / kept.std(0), abs=1e-5)
