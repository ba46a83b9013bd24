"""A date that is a category stays that category in every kind of table."""

import datetime as dt

import numpy as np
import polars as pl
import pytest

import spiraltorch as st


@pytest.mark.parametrize("dtype", [pl.Date, pl.Datetime("us"), pl.Datetime("us", "UTC")])
def test_a_date_is_the_same_category_in_each_table(dtype, tmp_path):
    waves = pl.Series([dt.date(year, 3, 1) for year in (2019, 2020, 2021)] * 10).cast(dtype)
    frame = pl.DataFrame({"wave": waves, "income": [1.5, 9.5, 4.5] * 10})
    model = st.fit_table(frame, "income", kinds={"wave": "category"}, hidden=None).model
    expected = np.asarray(model.predict(frame).values)
    assert np.ptp(expected) > 5
    frame.write_csv(tmp_path / "waves.csv")
    for rows in (frame.to_pandas(), frame.to_dicts(), tmp_path / "waves.csv"):
        np.testing.assert_allclose(np.asarray(model.predict(rows).values), expected, rtol=1e-6)
