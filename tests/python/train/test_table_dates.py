"""Dates in `fit_table`: impossible ones, years with two digits, and placeholders."""

import datetime

import numpy as np
import pytest

import spiraltorch as st

MONTHS = [f"01/{month:02d}/{year}" for month in range(1, 13) for year in (2019, 2020)]
BOTH_ORDERS = [f"{day}/03/2020" for day in range(13, 29)] + [
    f"03/{day}/2020" for day in range(13, 29)
]


@pytest.mark.parametrize("days", [MONTHS, BOTH_ORDERS])
def test_an_impossible_date_does_not_make_a_column_without_an_order_a_date(days):
    column = [*days * 5, "00/00/0000"]
    rows = {"day": column, "y": np.arange(len(column)) / 2}
    assert st.fit_table(rows, "y", epochs=1).model.encoding.columns[0].kind == "category"
    with pytest.raises(st.FormatError):
        st.fit_table(rows, "y", epochs=1, kinds={"day": "date"})


def table(years, form, count=300):
    """The target is the number of days since 1970."""
    first, end = (datetime.date(year, 1, 1) for year in years)
    days = np.random.default_rng(0).integers((end - first).days, size=count)
    dates = [first + datetime.timedelta(int(day)) for day in days]
    since = [(date - datetime.date(1970, 1, 1)).days + 0.5 for date in dates]
    return {"day": [date.strftime(form) for date in dates], "y": since}


def encoding_of(rows, **options):
    model = st.fit_table(rows, "y", epochs=1, holdout=0, **options).model
    return st.dataset.TableEncoding.from_json(model.encoding.to_json())


def times(encoding, days):
    return encoding.encode({"day": days}).numpy()[:, 0]


def standardised(values):
    return (np.array(values) - np.mean(values)) / np.std(values)


@pytest.mark.parametrize("years", [(1950, 2000), (1925, 2010), (1975, 2040)])
@pytest.mark.parametrize("form", ["%m/%d/%y", "%d %b %y", "%b-%y"])
def test_two_digit_years_stay_in_their_order(years, form):
    rows = table(years, form)
    encoding = encoding_of(rows, kinds={"day": "date"})
    assert times(encoding, rows["day"]) == pytest.approx(standardised(rows["y"]), abs=0.01)


@pytest.mark.parametrize(
    "days, window",
    [
        (table((1950, 2000), "%m/%d/%y")["day"], (1925, 2024)),
        (table((1950, 2000), "%m/%d/%Y")["day"], (1925, 2024)),
        (["01/13/70", *table((2020, 2025), "%m/%d/%y")["day"]], (1947, 2046)),
    ],
)
def test_later_rows_are_read_in_the_models_window(days, window):
    encoding = encoding_of({"day": days, "y": np.arange(len(days)) / 2})
    short, full = ([f"06/15/{year % end:02d}" for year in window] for end in (100, 10000))
    assert times(encoding, short).tolist() == times(encoding, full).tolist()


@pytest.mark.parametrize("count, full_years", [(2000, 0), (100, 10)])
def test_a_later_loader_is_converted_to_the_models_window(count, full_years):
    encoding = encoding_of(table((1950, 2000), "%m/%d/%y"))
    rows = table((1950, 2000), "%m/%d/%y", count)
    rows["day"][:full_years] = ["06/15/2030"] * full_years
    later = st.dataset.from_table(rows, "y").loader().encoded_as(encoding)
    inputs, _ = next(iter(later.batched(count)))
    assert inputs.tolist() == encoding.encode(rows).tolist()


@pytest.mark.parametrize("placeholder", ["9999-12-31", "0001-01-01", "1900-01-01"])
@pytest.mark.parametrize("count", [2, 200])
def test_a_placeholder_leaves_the_other_dates_apart(placeholder, count):
    rows = table((2015, 2023), "%Y-%m-%d")
    rows["day"][:count] = [placeholder] * count
    days = np.array(rows["day"], "datetime64[D]").astype(float)
    centre = np.median(np.unique(days))
    spread = np.median([abs(day - centre) for day in np.unique(days) if day != centre])
    found = times(encoding_of(rows), rows["day"])
    assert found == pytest.approx(standardised(np.arcsinh((days - centre) / spread)), abs=1e-4)
    assert found[count:].std() > 0.15


def test_a_placeholder_in_the_held_out_rows_alone_is_compressed():
    rows = table((2015, 2023), "%Y-%m-%d")
    rows["day"][0] = "9999-12-31"
    encoding = st.fit_table(rows, "y", epochs=1, test_rows=range(50)).model.encoding
    assert 2 < times(encoding, ["9999-12-31"])[0] < 12


@pytest.mark.parametrize("form", ["%Y%m%dT%H%M%S", "%a, %d %b %Y", "%A %Y-%m-%d"])
def test_rare_forms_are_detected(form):
    rows = table((2000, 2020), form)
    assert times(encoding_of(rows), rows["day"]) == pytest.approx(standardised(rows["y"]), abs=1e-4)


@pytest.mark.parametrize(
    "form, option, options",
    [("%d-%m-%y", "dates=", {"dates": "dmy"}), ("%b-%y", "kinds=", {"kinds": {"day": "date"}})],
)
def test_an_ambiguous_form_is_refused(form, option, options):
    rows = table((2000, 2020), form)
    with pytest.raises(st.FormatError, match=option):
        encoding_of(rows)
    found = times(encoding_of(rows, **options), rows["day"])
    assert found == pytest.approx(standardised(rows["y"]), abs=0.01)


@pytest.mark.parametrize("form", ["%y-%m-%d", "%y/%m/%d", "%y.%m.%d"])
def test_a_short_year_may_come_first(form):
    rows = table((2021, 2024), form)
    with pytest.raises(st.FormatError, match='expected dates="dmy" or .*dates="ymd"'):
        encoding_of(rows)
    found = times(encoding_of(rows, dates="ymd"), rows["day"])
    assert found == pytest.approx(standardised(rows["y"]), abs=1e-4)
