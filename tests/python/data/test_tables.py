"""Tables that say themselves what their columns are: values against NumPy and pandas."""

import datetime
import gzip
import json
import pickle

import numpy as np
import pandas as pd
import pytest

import spiraltorch as st
from spiraltorch.dataset import TableEncoding, from_table


def whole(loader):
    """All inputs and targets."""
    batch = next(iter(loader.batched(len(loader))))
    return np.array(batch[0].tolist()), np.ravel(batch[1])


def scaled(*values):
    x = np.array(values, dtype=float)
    return (x - x.mean()) / x.std()


@pytest.fixture
def write(tmp_path):
    def write(text, name="table.csv"):
        path = tmp_path / name
        path.write_text(text, encoding="utf-8")
        return path

    return write


def animals():
    return {
        "weight": [8, 30.5, 4, None, 25, 5],
        "born": [datetime.date(2020, month, 1) for month in range(1, 7)],
        "breed": ["pug", "boxer", "siamese", "pug", "boxer", "siamese"],
        "kind": ["dog", "dog", "cat", "dog", "dog", "cat"],
    }


@pytest.mark.parametrize(
    ("text", "target", "inputs", "targets"),
    [
        ("5.0,1.4,blue\n6.1,4.5,red\n5.9,4.2,red\n", 2, [5.0, 6.1, 5.9], [0, 1, 1]),
        ("a,b,class\n1,2,x\n3,4,y\n5,6,z\n", "class", [1, 3, 5], [0, 1, 2]),
        ("age,hours,rich\n39, 40, 0\n50, ?, 1\n38, , 0\n", "rich", [39, 50, 38], [0, 1, 0]),
        ('price,share,y\n"1,250",45%,0\n$980,7%,1\n', "y", [1250, 980], [0, 1]),
        ("day,sold\n20230114,5\n20230115,7\n20230117,9\n", "sold", [14, 15, 17], [5, 7, 9]),
        ('18.0   8   307.0\t"ford"\n 9.5   6   98.00\t"fiat"\n', 0, [8, 6], [18, 9.5]),
        ("# measured by hand\na,b,y\n1,2,0\n4,2,1\n", "y", [1, 4], [0, 1]),
        (
            '{"size": {"w": 1, "h": 2}, "y": 0}\n{"size": {"w": 5, "h": 2}, "y": 1}',
            "y",
            [1, 5],
            [0, 1],
        ),
        ('[{"a": 1, "y": 0},\n {"a": 3, "y": 1}]', "y", [1, 3], [0, 1]),
        ("+1 1:0.5 3:2\n-1 2:1 3:1\n", "label", [0.5, 0], [1, 0]),
        ("x;y\n1,5;0\n2,5;1\n4;1\n", "y", [1.5, 2.5, 4], [0, 1, 1]),
        ("A title\n\nx\ty\n1\t0\n2\t1\n", "y", [1, 2], [0, 1]),
    ],
)
def test_tables_as_they_are(write, text, target, inputs, targets):
    x, y = whole(from_table(write(text), target).loader())
    np.testing.assert_allclose(x[:, 0], scaled(*inputs), atol=1e-6)
    np.testing.assert_allclose(y, targets)


def test_the_summary_says_what_was_found_and_why(write):
    with pytest.warns(RuntimeWarning, match="1 of 4 rows is left out"):
        table = from_table(write("x,town,id,y\n1,Bonn,7,a\n2,?,7,b\n,Kiel,7,\n3,Bonn,7,b\n"), "y")
    assert [(c.name, c.kind, c.gaps) for c in table.columns] == [
        ("x", "number", 0),
        ("town", "category", 1),
        ("id", "skip", 0),
    ]
    assert (len(table), table.left_out, table.classes) == (3, 1, ["a", "b"])
    text = str(table)
    assert "3 rows, target 'y': 2 classes, a, b; 1 row" in text
    assert "the same in every row" in text


def test_rows_may_come_from_anywhere(write):
    frame = pd.DataFrame(animals())
    frame["born"] = pd.to_datetime(frame["born"])
    path = write("")
    frame.to_csv(path, index=False)
    packed = path.with_suffix(".csv.gz")
    packed.write_bytes(gzip.compress(path.read_bytes()))
    x, y = whole(from_table(path, "kind").loader())
    encoding = from_table(path, "kind").loader().encoding
    for rows in (packed, frame, animals(), frame.to_dict("records")):
        other, targets = whole(from_table(rows, "kind").loader())
        np.testing.assert_array_equal(other, x)
        np.testing.assert_array_equal(targets, y)
        np.testing.assert_array_equal(np.array(encoding.encode(rows).tolist()), x)
    shuffled = frame.drop(columns="kind")[["breed", "born", "weight"]]
    np.testing.assert_array_equal(np.array(encoding.encode(shuffled).tolist()), x)
    one = encoding.encode({"weight": 8, "born": "2020-01-01", "breed": "pug"})
    np.testing.assert_array_equal(np.array(one.tolist())[0], x[0])


def test_an_encoding_is_kept_as_json_and_pickled():
    loader = from_table(animals(), "kind").loader()
    encoding = loader.encoding
    for again in (
        TableEncoding.from_json(encoding.to_json()),
        pickle.loads(pickle.dumps(encoding)),
    ):
        assert again.encode(animals()).tolist() == encoding.encode(animals()).tolist()
        assert (again.width, again.classes) == (encoding.width, ["cat", "dog"])
    assert loader.shuffle(1).batched(2).encoding.width == encoding.width
    assert json.loads(encoding.to_json())["target"]["name"] == "kind"
    numbers = st.dataset.from_tensors(st.Tensor.ones(2, 1), st.Tensor.ones(2, 1))
    assert numbers.encoding is None


def test_scales_and_medians_are_those_of_the_training_rows():
    random = np.random.default_rng(0)
    x = random.normal(3, 2, 500)
    x[::7] = np.nan
    income = np.exp(random.normal(10, 1, 500))
    table = from_table({"x": x, "income": income, "y": (x > 3).astype(int)}, "y")
    train, check = table.holdout(0.2, seed=1)
    got = np.concatenate([whole(train)[0], whole(check)[0]])
    assert len(train) == 400
    gap = got[:, 1] == 1
    assert gap.sum() == np.isnan(x).sum()
    # Whatever x became is linear in it, with mean 0 and deviation 1 among the training rows.
    known = whole(train)[0][:, 0][whole(train)[0][:, 1] == 0]
    assert abs(known.mean()) < 1e-6
    assert abs(known.std() - 1) < 1e-6
    filled = got[gap, 0]
    assert (filled == filled[0]).all()
    np.testing.assert_allclose(filled[0], np.median(known), atol=1e-6)


def test_dates_become_time_and_season():
    days = pd.date_range("2019-01-01", periods=800, freq="D")
    loader = from_table({"day": days, "y": range(800)}, "y").loader()
    x, _ = whole(loader)
    assert loader.encoding.names()[1:3] == ["day year sine", "day year cosine"]
    np.testing.assert_allclose(x[:, 0], scaled(*range(800)), atol=1e-5)
    turns = days.to_numpy().astype("datetime64[s]").astype(float) / (365.2425 * 86400)
    np.testing.assert_allclose(x[:, 1], np.sin(2 * np.pi * turns), atol=1e-5)
    week = 2 * np.pi * days.to_numpy().astype("datetime64[D]").astype(float) / 7
    np.testing.assert_allclose(x[:, 4], np.cos(week), atol=1e-5)


def test_texts_become_character_ngrams():
    texts = [f"a note on item {i % 40} of {i % 7}" for i in range(100)]
    texts = [f"{text}, {i}" for i, text in enumerate(texts)]
    x, _ = whole(from_table({"text": texts, "y": [i % 2 for i in range(100)]}, "y").loader())
    expected = np.array([st.NgramEncoder(256).encode(text).tolist()[0] for text in texts])
    np.testing.assert_allclose(x, expected, atol=1e-5)


def test_weights_go_along_with_the_rows():
    table = from_table({"x": [1, 2, 3], "w": [1, 0.5, 2], "y": ["a", "b", "a"]}, "y", weight="w")
    _, _, weight = next(iter(table.loader().batched(3)))
    assert weight.tolist() == [1, 0.5, 2]
    with pytest.raises(st.Error, match="weight: got -1"):
        from_table({"x": [1, 2], "w": [1, -1], "y": ["a", "b"]}, "y", weight="w")


def test_random_tables_read_as_pandas_reads_them(write):
    random = np.random.default_rng(5)
    for _ in range(20):
        rows = int(random.integers(30, 200))
        frame = pd.DataFrame(
            {f"c{i}": random.normal(0, 10.0 ** random.integers(-3, 9), rows) for i in range(4)}
        )
        frame["town"] = random.choice(["Bonn", "Kiel, Nord", 'the "Ruhr"', "Köln"], rows)
        frame["y"] = random.choice([1, 2, 3], rows)
        frame = frame.mask(random.random(frame.shape) < 0.05)
        frame["y"] = frame["y"].fillna(1)
        path = write("")
        frame.to_csv(path, index=False, sep=str(random.choice([",", ";", "\t"])))
        x, y = whole(from_table(path, "y", task="classes").loader())
        np.testing.assert_array_equal(y, frame["y"] - 1)
        at = 0
        for name in frame.columns[:4]:
            column = frame[name]
            gaps = column.isna().any()
            filled = column.fillna(column.median())
            expected = (filled - column.mean()) / column.std(ddof=0)
            np.testing.assert_allclose(x[:, at], expected, atol=2e-5)
            at += 2 if gaps else 1
        towns = pd.get_dummies(frame["town"], dummy_na=True).to_numpy(dtype=float)
        assert sorted(x[:, at:].sum(0)) == sorted(towns.sum(0)[towns.sum(0) > 0])


@pytest.mark.parametrize(
    ("text", "options", "message"),
    [
        ("day,y\n03/04/2021,0\n05/06/2021,1\n", {}, 'dates="dmy"'),
        ("x;y\n1,234;0\n5,678;1\n", {}, "1234 or 1.234"),
        ("x,x,y\n1,2,0\n3,4,1\n", {}, "two columns 'x'"),
        ("x,y\n1,0\n2,0\n", {}, "two classes or more"),
        ("x,y\n1,\n2,\n", {}, "no value"),
        ("x,why\n1,0\n2,1\n", {}, "expected one of 'x', 'why'"),
        ("x,y\n1,0\n2,1\n", {"kinds": {"z": "text"}}, "got column 'z'"),
        ("x,y\n1,0\n2,1\n", {"kinds": {"x": "color"}}, "got 'color'"),
        ("x,y\n1,0\n2,1\n", {"task": "guess"}, "got 'guess'"),
        ("x,y\n1,0\n2,1\n", {"skip": ["x"]}, "all columns beside 'y'"),
        ("x,y\n1,0\n2,1,3\n", {}, "line 3: got 3 columns, expected 2"),
        ("x,y\n1,0\nabc1,1\n", {"kinds": {"x": "number"}}, "line 3, column 'x': got 'abc1'"),
        ("x,y\n" + "1,1\n2,2\n3,3\n" * 2, {}, 'task="classes"'),
        ("", {}, "the table has no rows"),
        ("x,y\n2021-01-05,a\n2021-13,b\n", {"kinds": {"x": "date"}}, 'gaps=["2021-13"]'),
        ("x,y\nnow,a\nsoon,b\n", {"kinds": {"x": "date"}}, "got 'now', expected a date"),
        ("x,y\n1,a\n2,b\n", {"task": "number"}, "column 'y': got 'a', expected a number"),
        ("5,5,u\n6,6,v\n", {}, "target: got column 'y'"),
    ],
)
def test_invalid_tables_and_options_are_refused(write, text, options, message):
    with pytest.raises(st.Error) as error:
        from_table(write(text), "y", **options).loader()
    assert message in str(error.value)


def test_rows_of_another_kind_are_a_type_error():
    for rows in (3, [1, 2], [[1, 2]]):
        with pytest.raises(TypeError, match="from_table"):
            from_table(rows, "y")
    encoding = from_table(animals(), "kind").loader().encoding
    with pytest.raises(st.IoError, match="row 1, column 'weight': got 'heavy'"):
        encoding.encode({**animals(), "weight": [1, "heavy", 3, 4, 5, 6]})
    with pytest.raises(st.Error, match="no column 'breed'"):
        encoding.encode([{"weight": 1, "born": "2020-01-01"}])


def encoded(encoding, rows):
    return np.array(encoding.encode(rows).tolist())


def test_numbers_mean_the_same_whoever_writes_them(write):
    # Read as someone's text, the number 1.143 would be 1143 to who writes 1,143.
    values = [round(1 + i / 7, 3) for i in range(30)]
    frame = pd.DataFrame({"x": values, "code": [1.0, None, 3.0] * 10, "y": ["a", "b"] * 15})
    german, english = write("", "german.csv"), write("", "english.csv")
    frame.to_csv(german, index=False, sep=";", decimal=",")
    frame.to_csv(english, index=False)
    lines = write(frame.to_json(orient="records", lines=True), "rows.jsonl")
    for path in (german, english):
        encoding = from_table(path, "y", kinds={"code": "category"}).loader().encoding
        expected = encoded(encoding, path)
        np.testing.assert_allclose(expected[:, 0], scaled(*values), atol=1e-6)
        assert encoding.names()[1:] == ["code=1", "code=3", "code is a gap"]
        as_lists = {name: frame[name].tolist() for name in frame}
        for rows in (german, english, lines, frame, frame.to_dict("records"), as_lists):
            np.testing.assert_array_equal(encoded(encoding, rows), expected)
        np.testing.assert_array_equal(encoded(encoding, frame.iloc[1]), expected[1:2])
        np.testing.assert_array_equal(encoded(encoding, {"x": 1.143, "code": None}), expected[1:2])


def test_commas_between_cells_leave_those_within_to_thousands(write):
    text = "x,y\n" + "".join(f'"{i * 1371 + 10000:,}",{i % 2}\n' for i in range(30))
    x, _ = whole(from_table(write(text), "y").loader())
    np.testing.assert_allclose(x[:, 0], scaled(*range(30)), atol=1e-6)


def test_the_index_of_a_frame_is_no_input(write):
    frame = pd.DataFrame({"x": range(40), "y": ["a", "b"] * 20})
    part = frame[frame["x"] % 3 != 0]
    path = write("")
    part.to_csv(path)
    twice = pd.concat([part, part])
    again = write("", "again.csv")
    twice.to_csv(again)
    few = write("", "few.csv")
    part.head(4).to_csv(few)
    for rows in (part, path, twice, again, few):
        encoding = from_table(rows, "y").loader().encoding
        assert encoding.names() == ["x"]
        assert encoding.encode(part).rows == len(part)


def test_a_delimiter_at_the_end_of_rows_moves_no_column(write):
    table = from_table(write("a,b,y\n1,5,u,\n2,6,v,\n3,5,u,\n"), "y")
    assert table.classes == ["u", "v"]
    np.testing.assert_allclose(whole(table.loader())[0][:, 0], scaled(1, 2, 3), atol=1e-6)
    # R's row names have no name, and a value in each row.
    named = from_table(write("a,y\n1,5,u\n2,6,v\n3,5,u\n"), "y")
    assert [column.name for column in named.columns] == ["column 1", "a"]


def test_values_of_new_rows_may_have_other_types():
    flags = ["True", "False"] * 10
    table = {"x": range(20), "bit": [0, 1] * 10, "flag": flags, " z": [1, 2.5] * 10, "y": flags}
    encoding = from_table(table, "y", gaps=["-999"]).loader().encoding
    one = {"x": [3], "bit": [1], "flag": [True], "z": [1]}
    expected = encoded(encoding, one)
    assert expected[0, 1] == 1
    assert expected[0, 2:4].tolist() == [0, 1]
    for changed in ({"bit": [True]}, {"flag": [1]}, {"flag": [1.0]}, {"flag": ["true"]}):
        np.testing.assert_array_equal(encoded(encoding, one | changed), expected)
        frame = pd.DataFrame(one | changed)
        np.testing.assert_array_equal(encoded(encoding, frame), expected)
    gap = encoded(encoding, one | {"x": [None]})
    for value in (float("inf"), float("-inf"), -999, -999.0, "-999"):
        np.testing.assert_array_equal(encoded(encoding, one | {"x": [value]}), gap)
        np.testing.assert_array_equal(encoded(encoding, pd.DataFrame(one | {"x": [value]})), gap)
    days = {"day": [f"202301{day}" for day in range(10, 30)], "y": flags}
    encoding = from_table(days, "y").loader().encoding
    np.testing.assert_array_equal(
        encoded(encoding, {"day": [20230112.0, None]})[0], encoded(encoding, days)[2]
    )


def test_numbers_of_any_size_are_scaled():
    for size in (1e-300, 1e-160, 1e160, 1e300):
        x, _ = whole(from_table({"x": [size, 2 * size, 4 * size], "y": [*"aba"]}, "y").loader())
        assert np.isfinite(x).all()
        assert 0.5 < np.ptp(x) < 4


def test_decimals_times_and_spans_of_frames_are_read():
    arrow = pytest.importorskip("pyarrow")
    hours = [datetime.timedelta(hours=i) for i in range(24)]
    columns = {
        "price": arrow.array([i - 5 for i in range(24)]).cast(arrow.decimal128(21, 2)),
        "span": arrow.array(hours),
        "time": arrow.array([datetime.time(i, 30) for i in range(24)]),
        "y": [0, 1] * 12,
    }
    x, _ = whole(from_table(arrow.table(columns), "y").loader())
    for column in range(3):
        np.testing.assert_allclose(x[:, column], scaled(*range(24)), atol=1e-6)
    spans = from_table({"span": hours, "y": [0, 1] * 12}, "y").loader().encoding
    expected = encoded(spans, {"span": hours})
    np.testing.assert_array_equal(encoded(spans, pd.DataFrame({"span": hours})), expected)


def test_a_target_sorted_by_size_is_not_taken_for_classes(write):
    numbers = [0] * 70000 + list(range(100))
    path = write("x,y\n" + "".join(f"{i % 9},{y}\n" for i, y in enumerate(numbers)))
    with pytest.raises(st.Error, match="100 different numbers in 'y'.*task="):
        from_table(path, "y")
    assert from_table(path, "y", task="number").classes == []


@pytest.mark.parametrize(
    "name", ["parent_id", "parentId", "Parent ID", "id_parent", "SHOP.ID", "parent", "parentid"]
)
def test_ids_that_rows_share_are_names_and_no_sizes(name):
    """3 is no more than 2 there."""
    ids = [float("nan"), *[i // 3 + 1 for i in range(59)]]
    (column,) = from_table(pd.DataFrame({name: ids, "y": [0, 1] * 30}), "y").columns
    assert (column.kind, column.gaps, column.why) == ("category", 1, "20 different ids")


@pytest.mark.parametrize("name", ["Personalnr.", "Rechnungsnummer", "order_no", "Invoice No."])
def test_order_numbers_are_skipped_as_identifiers(name):
    """1007 is no more than 1003 there."""
    numbers = [1000 + 7 * i % 60 for i in range(60)]
    table = from_table({name: numbers, "x": [i // 3 for i in range(60)], "y": [0, 1] * 30}, "y")
    assert [column.kind for column in table.columns] == ["skip", "number"]


@pytest.mark.parametrize("name", ["AMOUNTPAID", "covid", "idle", "age_of_parent", "paid"])
def test_sizes_whose_names_look_like_ids_are_numbers(name):
    (column,) = from_table({name: [i // 3 for i in range(60)], "y": [0, 1] * 30}, "y").columns
    assert column.kind == "number"


def test_columns_called_by_their_number_have_names(write):
    rows = "".join(f"{i},{i % 7},{i % 5},{'ab'[i % 2]}\n" for i in range(30))
    assert from_table(write("0,1,2,label\n" + rows), -1).classes == ["a", "b"]
    table = from_table(write(rows), -1)
    assert (len(table), table.classes) == (30, ["a", "b"])


def test_words_among_dates_are_missing_values(write):
    days = ["unknown" if i % 9 == 5 else f"2021-02-{i % 28 + 1:02}" for i in range(60)]
    (column,) = from_table({"day": days, "y": [0, 1] * 30}, "y").columns
    assert (column.kind, column.gaps) == ("date", days.count("unknown"))
    assert column.why == "dates, 'unknown' as a gap"


def test_error_cells_of_sheets_are_missing_values(write):
    cells = ["#DIV/0!", "#N/A", "#REF!", "#VALUE!"] + [str(i) for i in range(20)]
    table = from_table(write("x,y\n" + "".join(f"{x},{i % 2}\n" for i, x in enumerate(cells))), "y")
    assert [(c.kind, c.gaps) for c in table.columns] == [("number", 4)]


def test_points_with_numbers_as_names_are_found_in_frames_with_gaps():
    points = (["9606", "9615"], st.Tensor(2, 1, [0.25, 0.5]))
    frame = pd.DataFrame({"species": [9606, None, 9615], "y": ["a", "b", "a"]})
    x, _ = whole(from_table(frame, "y", points={"species": points}).loader())
    assert x.tolist() == [[0.25], [0], [0.5]]


@pytest.mark.parametrize("count", [60, 66000])
@pytest.mark.parametrize("mark", ["", "\ufeff"])
def test_a_repeated_header_is_left_out(count, mark, tmp_path):
    part = mark + "code,paid\n" + "".join(f"{i % 3},{i % 2}\n" for i in range(count))
    (tmp_path / "t.csv").write_text(part * 2, encoding="utf-8")
    with pytest.warns(st.DataWarning, match="left out repeated headers: 1"):
        table = st.dataset.from_table(tmp_path / "t.csv", "paid")
    assert (len(table), table.classes, table.columns[0].kind) == (2 * count, ["0", "1"], "category")


def test_a_row_may_equal_a_header_of_numbers(tmp_path):
    (tmp_path / "t.csv").write_text("0,1\n" + "0,1\n1,0\n" * 10)
    assert len(st.dataset.from_table(tmp_path / "t.csv", "1")) == 20


@pytest.mark.parametrize("line", [1, 41])
def test_without_a_header_the_error_names_the_long_row(line, tmp_path):
    rows = ["4,5,6,1" if i == line else f"{i},{i * i % 7},{i % 2}" for i in range(1, 61)]
    (tmp_path / "t.csv").write_text("\n".join(rows))
    with pytest.raises(st.FormatError, match=f"line {line}: got 4 columns, expected 3"):
        st.dataset.from_table(tmp_path / "t.csv", 2, header=False)
