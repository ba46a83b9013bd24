"""A data frame means what it shows: its index, its labels and the types of its columns."""

import datetime
import io
import warnings

import numpy as np
import pandas as pd
import polars as pl
import pyarrow as pa
import pyarrow.feather
import pytest

import spiraltorch as st
from spiraltorch import nn
from spiraltorch.dataset import from_table
from spiraltorch.sklearn import HierarchicalClassifier, HierarchyEncoder, hierarchical_f1

# A complete ternary tree whose root 0 has no row.
TREE = [(i + 1, i // 3) for i in range(120)]
CHANGES = {
    "shuffled": lambda f: f.sample(frac=1, random_state=0),
    "sorted": lambda f: f.sort_values(f.columns[1], ascending=False, kind="stable"),
    "filtered": lambda f: f.drop(index=[len(f) - 3, len(f) - 7]),
    "concatenated": lambda f: pd.concat([f[:9], f[9:].reset_index(drop=True)]),
    "named": lambda f: f.sample(frac=1, random_state=0).rename_axis("row"),
    "labelled": lambda f: f.set_axis([f"r{i}" for i in range(len(f))]),
    "Arrow": lambda f: pa.table(f.sample(frac=1, random_state=0)),
}


def edges_of(table):
    frame = table.to_pandas() if isinstance(table, pa.Table) else table
    return {(str(a), str(b)) for a, b in zip(frame.iloc[:, 0], frame.iloc[:, 1], strict=True)}


@pytest.mark.parametrize("change", CHANGES)
@pytest.mark.parametrize("titles", [["child", "parent"], ["node", "parent"], ["source", "target"]])
def test_an_index_does_not_delete_the_root_0(titles, change):
    frame = CHANGES[change](pd.DataFrame(TREE, columns=titles))
    assert set(st.Hierarchy.from_edges(frame).edges_by_name()) == edges_of(frame)


@pytest.mark.parametrize("change", ["shuffled", "sorted", "filtered", "concatenated", "Arrow"])
@pytest.mark.parametrize(
    "frame",
    [
        pd.DataFrame(TREE),
        pd.DataFrame([(f"n{a}", f"n{b}") for a, b in TREE]),
        pd.DataFrame([(1000 + i, i * i % 7 + 1) for i in range(40)], columns=["item", "parent"]),
    ],
    ids=["numbers", "names", "groups"],
)
@pytest.mark.filterwarnings("ignore:.*(roots|levels|flat|parts)")
def test_row_numbers_are_no_nodes(frame, change):
    frame = CHANGES[change](frame)
    assert set(st.Hierarchy.read(frame).edges_by_name()) == edges_of(frame)


@pytest.mark.parametrize("root", [None, -1])
@pytest.mark.parametrize("others", [{}, {"name": list("abcde")}, {"salary": [90, 70, 75, 50, 55]}])
def test_an_unnamed_index_may_hold_the_ids(others, root):
    frame = pd.DataFrame({"parent": [root, 4, 4, 9, 9], **others}, index=[4, 9, 2, 7, 5])
    expected = {("9", "4"), ("2", "4"), ("7", "9"), ("5", "9")}
    assert set(st.Hierarchy.read(frame).edges_by_name()) == expected


def test_the_column_that_reset_index_adds_does_not_delete_the_root_0():
    frame = CHANGES["sorted"](pd.DataFrame(TREE, columns=["child", "parent"]))
    assert set(st.Hierarchy.read(frame.reset_index()).edges_by_name()) == edges_of(frame)


def test_a_column_of_distinct_amounts_does_not_replace_the_ids_of_the_index():
    columns = {"name": list("abcd"), "parent_id": [10, 10, 10, 11], "salary": [90, 70, 71, 50]}
    tree = st.Hierarchy.read(pd.DataFrame(columns, index=[10, 11, 25, 31]))
    assert set(tree.edges_by_name()) == {("11", "10"), ("25", "10"), ("31", "11")}


@pytest.mark.parametrize("has_index", [False, True])
def test_a_weight_does_not_delete_the_root_0(tmp_path, has_index):
    frame = pd.DataFrame(TREE, columns=["child", "parent"]).assign(weight=1.5)
    frame.to_csv(tmp_path / "edges.csv", index=has_index)
    pa.feather.write_feather(frame[::-1].drop(index=118), tmp_path / "edges.feather")
    assert set(st.Hierarchy.read(tmp_path / "edges.csv").edges_by_name()) == edges_of(frame)
    assert len(st.Hierarchy.read(tmp_path / "edges.feather").edges) == 119


@pytest.mark.parametrize(
    "text",
    [
        "id,parent_id\n1,0\n2,1\n3,1\n",
        "id,parent_id,weight\n1,0,1\n2,1,1\n3,1,1\n",
        "child,parent,weight\n1,0,\n2,1,1\n3,1,1\n",
        pytest.param(
            "child,parent,weight\n1,0,0\n2,1,1\n3,1,1\n",
            marks=pytest.mark.filterwarnings("ignore:1 cells of the column of weights"),
        ),
        "child,parent,name\n1,0,all\n2,1,dog\n3,1,cat\n",
        "child,parent,weight\nall,0,1\ndog,all,1\ncat,all,1\n",
    ],
)
def test_0_still_marks_the_roots_of_records_and_is_listed(tmp_path, text):
    (tmp_path / "tree.csv").write_text(text)
    shuffled = pd.read_csv(io.StringIO(text)).iloc[[2, 0, 1]]
    for tree in st.Hierarchy.read(tmp_path / "tree.csv"), st.Hierarchy.read(shuffled):
        assert len(tree) == 3 and "0" not in tree.nodes
        assert tree.report()["skipped"] == {"parent '0' (marks roots)": 1}


def test_class_weights_are_read_by_label():
    logits, classes = [[0.0, 1.0], [2.0, 0.0], [0.0, 3.0], [1.0, 1.0]], [1, 1, 1, 0]
    losses = np.log(np.exp(logits).sum(axis=1)) - np.array(logits)[range(4), classes]
    balanced = (losses[:3].mean() + losses[3]) / 2
    names = pd.Series(["yes", "yes", "yes", "no"]).value_counts()
    by_number = [pd.Series(classes, dtype=t).value_counts() for t in (int, bool, "category")]
    for counts in *by_number, names.sort_index():
        assert nn.CrossEntropy(1 / counts)(logits, classes).item() == pytest.approx(balanced)
    with pytest.warns(st.DataWarning, match=r"by position.*labels 'yes', 'no'.*sort_index"):
        by_position = nn.CrossEntropy(1 / names)(logits, classes).item()
    assert by_position == pytest.approx((losses[:3].sum() + losses[3] / 3) / (3 + 1 / 3))
    with pytest.warns(st.DataWarning, match="labels '1', '10', '2'"):
        nn.CrossEntropy(pd.Series({"1": 1.0, "2": 2.0, "10": 3.0}).sort_index())


@pytest.mark.parametrize(
    "read",
    [
        st.Hierarchy.from_parents,
        lambda parents: HierarchyEncoder(parents, method="ancestors").fit([[3]]).hierarchy_,
    ],
)
def test_parents_are_read_by_label(read):
    parents = {0: -1, 1: 0, 2: 0, 5: 2, 3: 1, 6: 2, 4: 1}
    expected = {(str(node), str(parent)) for node, parent in parents.items() if node}
    assert set(read(pd.Series(parents).rename_axis("id")).edges_by_name()) == expected
    with pytest.warns(RuntimeWarning, match="read by its labels"):
        assert set(read(pd.Series(parents)).edges_by_name()) == expected

    # Other labels are read by position, unless a parent is among them.
    rows, edges = [-1, 0, 0, 1], {("1", "0"), ("2", "0"), ("3", "1")}
    for index in list("dcba"), range(100, 104):
        assert set(read(pd.Series(rows, index=index)).edges_by_name()) == edges
    with pytest.raises(st.InvalidArgument, match="labels 1, 2, 3 … are not the numbers 0 to 3"):
        read(pd.Series(rows, index=[1, 2, 3, 4]))


MASK = [False, False, True, False, True, True]


@pytest.mark.parametrize("mask", [pd.Series(MASK, dtype=object), np.array(MASK, dtype=object)])
def test_a_mask_of_objects_is_a_mask(mask):
    index = st.search.Index([[i / 10, 0.0] for i in range(6)], names=list("abcdef"))
    assert [name for name, _ in index.nearest("a", 3, rows=mask)] == ["c", "e", "f"]
    assert [name for name, _ in index.within("a", 9.0, rows=mask)] == ["c", "e", "f"]
    assert st.where(mask, 1, 0).data() == MASK


@pytest.mark.parametrize("hold", [lambda n: pd.Series(n, index=[1, 0]), np.array, pl.Series])
def test_an_index_takes_a_column_of_names(hold):
    index = st.search.Index([[i / 10, 0.0] for i in range(6)], names=list("abcdef"))
    assert index.nearest(hold(["f", "a"]), 1)[0].tolist() == [[4], [1]]


@pytest.mark.parametrize("count", [1, 3])
@pytest.mark.parametrize("hold", [pd.Series, pl.Series, pa.array])
def test_a_column_of_vectors_is_a_matrix(hold, count):
    vectors = [[1.0, 2.0], [3.0, 4.0], [5.0, 6.0]][:count]
    loader = st.dataset.from_tensors(hold(vectors), hold([0.5] * count)).batched(count)
    assert [part.tolist() for part in next(iter(loader))] == [vectors, [0.5] * count]


def test_an_array_of_objects_is_read_like_its_list():
    assert st.Tensor(np.array([[1, 2.5]], dtype=object)).tolist() == [[1, 2.5]]
    with pytest.raises(st.DTypeError, match="got str"):
        st.Tensor(np.array([[1, "a"]], dtype=object))


CODES = [i * 7 % 30 * 3 for i in range(90)]
MIXED = [1, "XL"] * 45  # Arrow has no type for it
CATEGORICAL = {
    "pandas": lambda rest: pd.DataFrame({"code": pd.Categorical(CODES), **rest}),
    "pandas, texts": lambda rest: pd.DataFrame({"code": pd.Categorical(map(str, CODES)), **rest}),
    "pandas, mixed": lambda rest: pd.DataFrame({"code": pd.Categorical(CODES), **rest, "m": MIXED}),
    "Polars": lambda rest: pl.DataFrame(
        {"code": pl.Series(map(str, CODES), dtype=pl.Categorical), **rest}
    ),
    "Arrow": lambda rest: pa.table({"code": pa.array(CODES).dictionary_encode(), **rest}),
    "dict of pandas": lambda rest: {"code": pd.Series(CODES, dtype="category"), **rest},
    "dict of Arrow": lambda rest: {"code": pa.array(CODES).dictionary_encode(), **rest},
}


@pytest.mark.parametrize("holder", CATEGORICAL)
def test_a_categorical_column_is_a_category_and_such_a_target_has_classes(holder):
    rows = CATEGORICAL[holder]({"y": [i / 7 for i in range(90)]})
    names = [str(code) for code in sorted(set(CODES))]
    column = from_table(rows, "y").loader().encoding.columns[0]
    assert (column.kind, sorted(column.categories, key=int)) == ("category", names)
    assert from_table(rows, "code").classes == from_table(rows, 0).classes == names

    # The caller's choices come first.
    assert from_table(rows, "y", kinds={"code": "number"}).columns[0].kind == "number"
    assert from_table(rows, "y", skip=["code"]).columns[0].kind == "skip"
    assert from_table(rows, "code", task="number").classes == []
    assert from_table(rows, 0, task="number").classes == []


@pytest.mark.parametrize(
    ("values", "is_ordered"),
    [(CODES, True), ([f"the parcel number {i} came late again" for i in range(90)], False)],
)
def test_ordered_categories_and_distinct_texts_are_read_by_their_values(values, is_ordered):
    plain = pd.DataFrame({"x": values, "y": [i / 7 for i in range(90)]})
    typed = plain.assign(x=pd.Categorical(values, ordered=is_ordered))
    assert from_table(typed, "y").columns[0].kind == from_table(plain, "y").columns[0].kind
    assert from_table(typed, "y").columns[0].kind != "category"


@pytest.mark.parametrize("dtype", [pl.Categorical, pl.Enum([str(i) for i in range(90)])])
def test_a_frame_and_a_dict_of_its_columns_have_the_same_categories(dtype):
    columns = {
        "x": pl.Series(map(str, range(10, 90)), dtype=dtype),
        "y": [i / 7 for i in range(80)],
    }
    kinds = {from_table(rows, "y").columns[0].kind for rows in (columns, pl.DataFrame(columns))}
    assert len(kinds) == 1


def test_a_frame_names_the_columns_to_skip():
    frame = pd.DataFrame({"id_a": CODES, "x": CODES, "y": [i / 7 for i in range(90)]})
    table = from_table(frame, "y", skip=frame.filter(like="id_"))
    assert [column.kind == "skip" for column in table.columns[:2]] == [True, False]


def test_the_bins_of_cut_are_categories():
    x = np.arange(30.0)
    frame = pd.DataFrame({"bin": pd.cut(x, [-1, 9, 19, 29]), "y": x})
    encoding = from_table(frame, "y").loader().encoding
    assert encoding.columns[0].categories == ["(-1, 9]", "(19, 29]", "(9, 19]"]
    expected = [[1, 0, 0], [0, 0, 1], [0, 1, 0]]
    for rows in frame[::10], {"bin": frame["bin"][::10]}, frame[::10].astype({"bin": "interval"}):
        assert encoding.encode(rows).tolist() == expected
    assert isinstance(frame["bin"][0], pd.Interval)
    beside_missing = pd.cut([0, 10, 20, 99], [-1, 9, 19, 29])
    for column in beside_missing, pd.Series(beside_missing):
        assert encoding.encode({"bin": column}).tolist()[:3] == expected


CLOCK = pd.Series(pd.date_range("2023-01-01 01:00", periods=40, freq="7h"))
TIMES = {
    "pandas": lambda t: pd.DataFrame({"t": t, "y": np.arange(40) / 3}),
    "Polars": lambda t: pl.from_pandas(TIMES["pandas"](t)),
    "objects": lambda t: {"t": [x.to_pydatetime() for x in t], "y": np.arange(40) / 3},
    "texts": lambda t: {"t": [x.isoformat() for x in t], "y": np.arange(40) / 3},
}


@pytest.mark.parametrize("later", TIMES)
@pytest.mark.parametrize("first", TIMES)
def test_times_with_and_without_a_zone_are_not_mixed_silently(first, later):
    aware = CLOCK.dt.tz_localize("Etc/GMT-10")
    for trained, same, other, words in [
        (CLOCK, CLOCK, aware, "40 times with a zone"),
        (aware, aware.dt.tz_convert("UTC"), CLOCK, "40 times without a zone"),
    ]:
        encoding = from_table(TIMES[first](trained), "y").loader().encoding
        encoding = st.dataset.TableEncoding.from_json(encoding.to_json())
        expected = encoding.encode(TIMES[first](trained)).tolist()
        assert encoding.encode(TIMES[later](same)).tolist() == expected
        with pytest.raises(st.InvalidArgument, match=f"column 't': got {words}"):
            encoding.encode(TIMES[later](other))


def test_a_column_that_mixes_zones_is_refused():
    rows = {
        "t": ["2023-01-01 10:00+02:00", "2023-01-02 11:00", "2023-01-03 09:00"],
        "y": [1.5, 2, 4],
    }
    with pytest.raises(st.InvalidArgument, match="column 't': got a zone for 1 of 3 times"):
        from_table(rows, "y")


def holders_of(frame, folder):
    frame.to_parquet(folder / "rows.parquet")
    return frame, dict(frame), frame.to_dict("records"), folder / "rows.parquet"


def rows_of(table, **options):
    return next(iter(from_table(table, "y", **options).loader().batched(10**4)))[0].tolist()


@pytest.mark.parametrize("unit", ["Y", "Q", "Q-NOV", "M", "2M", "W", "W-WED", "D", "h", "min", "s"])
def test_periods_mean_the_same_in_every_holder(unit, tmp_path):
    periods = pd.Series([*pd.period_range("1969-12-30", periods=39, freq=unit), pd.NaT])
    frame = pd.DataFrame({"t": periods, "x": np.arange(40) / 7, "y": np.arange(40) / 3})
    if unit == "Y":
        plain = periods.dt.year.where(periods.notna())
    else:
        plain = (
            (periods.dt.start_time + pd.DateOffset(months=1))
            if "NOV" in unit
            else periods.dt.start_time
        )
    expected = rows_of(frame.assign(t=plain))
    holders = holders_of(frame, tmp_path)
    for first in holders:
        np.testing.assert_allclose(rows_of(first), expected, atol=1e-5)
        encoding = st.fit_table(first, "y", epochs=1, holdout=0).model.encoding
        for later in holders:
            np.testing.assert_allclose(encoding.encode(later).tolist(), expected, atol=1e-5)
            [(x, _)] = from_table(later, "y").loader().encoded_as(encoding).batched(40)
            np.testing.assert_allclose(x.tolist(), expected, atol=1e-5)


@pytest.mark.parametrize("unit", ["Q", "W"])
def test_periods_that_are_categories_stay_so_unless_their_kind_is_given(unit):
    ordinals = 45 + np.arange(200) % 4
    frame = pd.DataFrame(
        {"t": pd.PeriodIndex.from_ordinals(ordinals, freq=unit), "y": np.arange(200) / 3}
    )
    expected = rows_of(frame.assign(t=frame.t.dt.start_time))
    for rows in frame, dict(frame):
        assert from_table(rows, "y").columns[0].kind == "category"
        np.testing.assert_allclose(rows_of(rows, kinds={"t": "date"}), expected, atol=1e-5)


@pytest.mark.parametrize("distinct", [4, 1100])
@pytest.mark.parametrize("unit", ["Y", "Q", "M", "D"])
def test_a_model_that_was_trained_on_the_ordinals_of_periods_still_gets_them(unit, distinct):
    ordinals = 45 + np.arange(1100) % (min(distinct, 200) if unit == "Y" else distinct)
    frame = pd.DataFrame(
        {"t": pd.PeriodIndex.from_ordinals(ordinals, freq=unit), "y": np.arange(1100) / 3}
    )
    encoding = from_table(frame.assign(t=ordinals), "y").loader().encoding
    table = from_table(frame, "y")
    [(x, _)] = table.loader().encoded_as(encoding).batched(1100)
    assert x.tolist() == encoding.encode(frame).tolist() == rows_of(frame.assign(t=ordinals))


@pytest.mark.parametrize("unit", ["Y", "Q", "M"])
def test_a_model_that_was_trained_on_printed_periods_takes_a_frame(unit):
    periods = pd.Series([*pd.period_range("2015-01-01", periods=8, freq=unit)] * 5)
    frame = pd.DataFrame({"t": periods, "y": np.arange(40) / 3})
    printed = frame.astype({"t": str})
    assert from_table(printed, "y").loader().encoding.encode(frame).tolist() == rows_of(printed)


@pytest.mark.parametrize("is_categorical", [False, True])
@pytest.mark.parametrize(
    ("unit", "distinct"), [("Y", 30), *((unit, 6) for unit in ["Y", "Q", "M", "W", "D", "h", "s"])]
)
def test_years_and_few_periods_mean_the_same_in_every_holder(
    unit, distinct, is_categorical, tmp_path
):
    periods = pd.period_range("1969-12-30", periods=distinct, freq=unit)[np.arange(120) % distinct]
    frame = pd.DataFrame({"t": periods, "y": np.arange(120) / 3})
    frame = frame.astype({"t": "category"}) if is_categorical else frame
    frame.to_csv(tmp_path / "rows.csv", index=False)
    holders = frame, dict(frame), frame.to_dict("records"), tmp_path / "rows.csv"
    for first in holders[:2]:
        encoding = from_table(first, "y").loader().encoding
        assert set(encoding.columns[0].categories) <= set(periods.astype(str))
        expected = rows_of(first)
        for later in holders:
            np.testing.assert_allclose(encoding.encode(later).tolist(), expected, atol=1e-5)
            [(x, _)] = from_table(later, "y").loader().encoded_as(encoding).batched(120)
            np.testing.assert_allclose(x.tolist(), expected, atol=1e-5)


def test_a_column_without_a_title_is_found_in_a_file_and_in_its_frame(tmp_path):
    path = tmp_path / "rows.csv"
    path.write_text(",x,y\n" + "".join(f"old oak {i},{i % 7}.5,{i}.5\n" for i in range(30)))
    holders = path, pd.read_csv(path)
    for first, later in holders, holders[::-1]:
        encoding = from_table(first, "y").loader().encoding
        [(x, _)] = from_table(later, "y").loader().encoded_as(encoding).batched(30)
        assert encoding.width == 257
        assert encoding.encode(later).tolist() == x.tolist() == rows_of(first)


def test_durations_keep_their_nanoseconds(tmp_path):
    ticks = np.arange(50, 950, 9)
    frame = pd.DataFrame({"t": ticks.astype("m8[ns]"), "y": np.arange(100) / 3})
    arrays = {name: column.to_numpy() for name, column in frame.items()}
    series = pl.DataFrame(arrays).to_dict()
    scalars = {name: list(column) for name, column in arrays.items()}
    expected = ((ticks - ticks.mean()) / ticks.std())[:, None]
    for rows in *holders_of(frame, tmp_path), arrays, series, scalars:
        np.testing.assert_allclose(rows_of(rows), expected, atol=1e-5)


def test_a_column_of_durations_stores_its_unit():
    seconds = np.arange(100) * 25_000
    frame = pd.DataFrame({"t": pd.to_timedelta(seconds, unit="s"), "y": np.arange(100) / 3})
    later = np.array([0.001, 0.02, 90])
    for rows in frame, dict(frame):
        stored = from_table(rows, "y").loader().encoding.to_json()
        encoding = st.dataset.TableEncoding.from_json(stored)
        found = encoding.encode({"t": pd.Series(pd.to_timedelta(later, unit="s"))}).data()
        np.testing.assert_allclose(found, (later - seconds.mean()) / seconds.std(), atol=1e-6)


def test_a_frame_names_the_columns_of_from_arrow():
    frame = pd.DataFrame({"a": [1.0, 2.0], "y": [0.0, 1.0], "b": [3.0, 4.0]})
    [(x, _)] = st.dataset.from_arrow(frame, frame.drop(columns="y"), "y").batched(2)
    assert x.tolist() == [[1, 3], [2, 4]]


NUMBERED = pd.DataFrame([(9, a, b, a + 500) for a, b in TREE]).drop(columns=0)


@pytest.mark.parametrize(
    "call",
    [
        lambda frame, one: from_table(frame, one),
        lambda frame, one: from_table(frame.to_dict("list"), one),
        lambda frame, one: from_table(frame.to_dict("records"), one),
        lambda frame, one: st.dataset.from_arrow(frame, [one], ["3"]),
        lambda frame, one: st.dataset.from_arrow(frame, ["3"], one),
        lambda frame, one: st.Hierarchy.read(frame, columns=[one, "3"]),
        lambda frame, one: st.Hierarchy.from_arrow(frame, "3", one),
    ],
)
def test_an_integer_that_names_another_column_warns(call):
    def said(frame, column):
        with warnings.catch_warnings(record=True) as caught:
            warnings.simplefilter("always")
            call(frame, column)
        return [str(one.message) for one in caught if "position" in str(one.message)]

    (message,) = said(NUMBERED, 1)
    assert message.endswith('column named 2. For the column named 1, pass the text "1"')
    assert said(NUMBERED, "1") == said(NUMBERED.set_axis([0, 1, 3], axis=1), 1) == []


def test_the_last_column_is_not_the_index():
    frame = pd.DataFrame({"x": [1.5, 2, 4], "y": [3.5, 1, 2]}).rename_axis("row").iloc[[2, 0, 1]]
    assert (from_table(frame, -1).target, from_table(frame, -2).target) == ("y", "x")


def test_a_mixed_column_does_not_hide_the_named_index():
    frame = pd.DataFrame({"group": ["u", "v", "u"] * 30, "size": MIXED, "y": np.arange(90) / 7})
    assert [c.name for c in from_table(frame.set_index("group"), "y").columns] == ["size", "group"]


@pytest.mark.parametrize("unit", ["ns", "us", "s"])
def test_a_dict_of_arrays_is_read_as_its_table(unit):
    spans = np.array([90, 3600, 5, 700], "timedelta64[s]").astype(f"timedelta64[{unit}]")
    columns = {
        "span": spans,
        "time": np.datetime64("2024-03-01T08:00:00") + 1000 * spans,
        "colour": pa.chunked_array([["u", None], ["v", "u"]]),
        "size": pa.chunked_array([[1.5, None], [2.0, 7.0]]),
    }
    lists = {
        "span": [90, 3600, 5, 700],
        "time": [
            datetime.datetime.fromisoformat("2024-03-01 08:00") + datetime.timedelta(0, 1000 * s)
            for s in (90, 3600, 5, 700)
        ],
        "colour": ["u", None, "v", "u"],
        "size": [1.5, None, 2.0, 7.0],
    }
    encoding = from_table(lists | {"y": [0.5, 1, 2, 4]}, "y").loader().encoding
    scalars = {name: list(column) for name, column in columns.items()}
    for rows in pa.table(columns), columns, scalars:
        assert encoding.encode(rows).tolist() == encoding.encode(lists).tolist()


@pytest.mark.parametrize(
    "hold",
    [
        lambda ids: pd.Series(ids, dtype="Int64"),
        lambda ids: pd.Series(ids, dtype="Int64").astype("category"),
        pl.Series,
        lambda ids: pl.DataFrame({"id": ids}),
    ],
)
def test_long_ids_beside_a_missing_value_keep_their_digits(hold):
    a, b, c = 2**53 + 3, 2**53 + 4, 2**53 + 5
    assert hierarchical_f1(hold([a, b, None]), hold([b, a, None])) == 0
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")  # of the row without a label
        model = HierarchicalClassifier(ngrams=1000).fit(list("wxyz"), hold([a, b, c, None]))
    assert [int(label) for label in model.classes_] == [a, b, c]


@pytest.mark.parametrize("options", [{}, {"gaps": ["0.5"]}, {"kinds": {"halves": "category"}}])
@pytest.mark.parametrize("holder", ["pandas", "polars", "arrays", "lists"])
def test_numbers_in_memory_are_read_as_their_digits_in_a_file(holder, options, tmp_path):
    rng = np.random.default_rng(0)
    columns = {
        "normal": rng.normal(size=200),
        "halves": rng.integers(30, size=200) / 2,
        "late": np.r_[rng.integers(4, size=199), 0.25],
        "gaps": np.where(rng.random(200) < 0.2, np.nan, rng.lognormal(0, 9, 200)),
        "codes": rng.integers(4, size=200),
        "strided": rng.normal(size=(200, 2))[:, 0],
        "y": rng.normal(size=200),
    }
    path = tmp_path / "numbers.csv"
    pd.DataFrame(columns).to_csv(path, index=False)
    rows = {
        "pandas": pd.DataFrame(columns),
        "polars": pl.DataFrame(columns),
        "arrays": columns,
        "lists": {name: column.tolist() for name, column in columns.items()},
    }[holder]

    own, of_file = (from_table(source, "y", **options) for source in (rows, path))
    assert [(c.kind, c.why) for c in own.columns] == [(c.kind, c.why) for c in of_file.columns]
    assert own.columns[0].examples == [repr(x) for x in columns["normal"][:3].tolist()]
    ((inputs, targets),), ((expected, _),) = (t.loader().batched(200) for t in (own, of_file))
    assert np.array_equal(inputs.numpy(), expected.numpy())
    assert np.array_equal(targets.numpy().ravel(), np.float32(columns["y"]))
    assert np.array_equal(of_file.loader().encoding.encode(rows).numpy(), expected.numpy())


@pytest.mark.parametrize("holder", [pd.DataFrame, pl.DataFrame, pa.table, dict])
def test_many_new_rows_of_numbers_are_encoded_as_those_of_a_file(holder, tmp_path):
    rng = np.random.default_rng(0)
    columns = {
        "measured": rng.choice([np.nan, np.inf, 3.0, *rng.normal(size=20)], 3000),
        "counted": rng.integers(2**40, size=3000),
        "coded": rng.integers(3, size=3000),
        "y": rng.normal(size=3000),
    }
    path = tmp_path / "numbers.csv"
    pd.DataFrame(columns).replace(np.inf, np.nan).to_csv(path, index=False)
    encoding = from_table(path, "y", kinds={"coded": "category"}).loader().encoding
    rows = holder(dict(reversed(columns.items())))
    assert np.array_equal(encoding.encode(rows).numpy(), encoding.encode(path).numpy())


def test_a_negative_zero_is_zero_in_a_frame_and_in_its_file(tmp_path):
    frame = pd.DataFrame({"x": np.tile([-0.2, 0.2, 1.1, 2.3], 50).round(), "y": range(200)})
    frame.to_csv(tmp_path / "rounded.csv", index=False)
    assert "-0.0" in (tmp_path / "rounded.csv").read_text()

    for source in frame, tmp_path / "rounded.csv":
        table = st.dataset.from_table(source, "y", kinds={"x": "category"})
        encoding = table.holdout(0.2)[0].encoding
        assert sorted(encoding.names()) == ["x=0", "x=1", "x=2"]
        rows = encoding.encode(tmp_path / "rounded.csv").numpy()
        assert rows[:, encoding.names().index("x=0")].tolist() == [1, 1, 0, 0] * 50
