"""A column of tensors is flattened in row-major order, or refused."""

import itertools

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import dataset

pa = pytest.importorskip("pyarrow", reason="pyarrow is not installed")
pq = pytest.importorskip("pyarrow.parquet")


@pytest.mark.parametrize("in_file", [False, True])
@pytest.mark.parametrize("permutation", [None, *itertools.permutations(range(3))], ids=str)
@pytest.mark.parametrize("shape", [(2, 3, 2), (4, 1, 3)], ids=str)
def test_tensors_are_refused_if_stored_in_another_order(tmp_path, shape, permutation, in_file):
    stored = np.arange(12.0)
    column = pa.ExtensionArray.from_storage(
        pa.fixed_shape_tensor(pa.float64(), shape, permutation=permutation),
        pa.FixedSizeListArray.from_arrays(pa.array(stored), 12),
    )
    source = pa.table({"a": column, "y": [1]})
    if in_file:
        pq.write_table(source, tmp_path / "a.parquet")
        source = tmp_path / "a.parquet"

    expected = stored.reshape(shape).transpose(permutation or (0, 1, 2)).ravel().tolist()
    if expected == stored.tolist():
        assert [x.data() for x, _ in dataset.from_arrow(source, "a", "y")] == [expected]
    else:
        with pytest.raises(st.FormatError, match="permuted axes"):
            dataset.from_arrow(source, "a", "y")
