"""An integer is a name, in the constructor as in queries."""

import numpy as np
import pytest

import spiraltorch as st


@pytest.mark.parametrize("holder", [list, tuple, np.array])
def test_integers_name_the_points(holder):
    index = st.search.Index([[0, 0], [0.1, 0], [0.8, 0]], holder([2, 30, 0]))
    index.add([[0.85, 0]], holder([1]))
    assert [index.name(row) for row in range(4)] == ["2", "30", "0", "1"]
    assert index.nearest(0, 1)[0][0] == "1"
    assert index.nearest(index.name(0), 1)[0][0] == "30"


def test_one_text_is_no_list_of_names():
    with pytest.raises(TypeError, match="names"):
        st.search.Index([[0, 0], [0.1, 0]], "ab")
