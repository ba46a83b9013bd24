"""Dates in `fit_table`: impossible ones, years with two digits, and placeholders."""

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
