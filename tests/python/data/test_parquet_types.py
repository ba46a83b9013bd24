"""The type of a folder's first Parquet file does not change the values of the others."""

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import dataset

pa = pytest.importorskip("pyarrow", reason="pyarrow is not installed")
ds, pq = pytest.importorskip("pyarrow.dataset"), pytest.importorskip("pyarrow.parquet")

NESTINGS = {
    "scalar": lambda a: a,
    "list": lambda a: pa.ListArray.from_arrays([0, 1], a),
    "large": lambda a: pa.LargeListArray.from_arrays([0, 1], a),
    "fixed": lambda a: pa.FixedSizeListArray.from_arrays(a, 1),
    "nested": lambda a: NESTINGS["list"](NESTINGS["fixed"](a)),
}


def write(folder, nesting, values):
    for i, value in enumerate(values):
        column = NESTINGS[nesting](pa.array(np.array([value])))
        pq.write_table(pa.table({"a": column}), folder / f"{i}.parquet")


def read(source):
    return [x.item() for x, _ in dataset.from_arrow(source, "a", "a")]


@pytest.mark.parametrize("source", [str, ds.dataset])
@pytest.mark.parametrize("nesting", NESTINGS)
def test_float16_does_not_round_later_files(tmp_path, nesting, source):
    write(tmp_path, nesting, [np.float16(1.5), 2049.0, 1e5, 4097])
    assert read(source(tmp_path)) == [1.5, 2049, 1e5, 4097]


@pytest.mark.parametrize("nesting", NESTINGS)
def test_a_filtered_dataset_of_float16_is_read(tmp_path, nesting):
    write(tmp_path, nesting, np.float16([1.5, 3]))
    assert read(ds.dataset(tmp_path).filter(ds.scalar(True))) == [1.5, 3]


@pytest.mark.parametrize("nesting", NESTINGS)
def test_bool_does_not_turn_later_numbers_into_ones(tmp_path, nesting):
    write(tmp_path, nesting, [True, 0])
    assert read(tmp_path) == [1, 0]
    write(tmp_path, nesting, [True, 2])
    with pytest.raises(st.FormatError, match="other than 0 and 1"):
        read(tmp_path)
