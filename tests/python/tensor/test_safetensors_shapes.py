"""Shapes, types and metadata of safetensors files, beside the format's own package."""

import json
import math
import struct

import numpy as np
import pytest

import spiraltorch as st

safetensors = pytest.importorskip("safetensors.numpy")

ARRAYS = {
    "scalar": np.array(1.5, np.float32),
    "bias": np.arange(3, dtype=np.float16),
    "matrix": np.arange(6).reshape(2, 3),
    "kernel": np.arange(24.0).reshape(2, 3, 2, 2),
    "none": np.zeros((0, 3), np.float32),
}


@pytest.mark.filterwarnings("error")
def test_a_file_returns_with_its_shapes(tmp_path):
    first, second = tmp_path / "first", tmp_path / "second"
    safetensors.save_file(ARRAYS, first, {"format": "pt"})
    header = st.load_safetensors_header(first)
    assert header.shapes == {name: list(x.shape) for name, x in ARRAYS.items()}
    assert header.dtypes == dict(zip(ARRAYS, ["F32", "F16", "I64", "F64", "F32"], strict=True))

    st.save_safetensors(st.load_safetensors(first), second, header.metadata, shapes=header.shapes)
    found = safetensors.load_file(second)
    assert all(np.array_equal(found[name], x) for name, x in ARRAYS.items())
    assert st.load_safetensors_header(second).metadata == {"format": "pt"}


@pytest.mark.parametrize("shape", [(3, 2), (6,), (), (-2, -3), (2, 3, 0)])
def test_a_shape_that_would_mix_rows_and_columns_is_refused(tmp_path, shape):
    with pytest.raises(st.InvalidArgument, match=r"shape of 'x'.*Transpose or reshape"):
        st.save_safetensors({"x": st.Tensor(2, 3)}, tmp_path / "file", shapes={"x": shape})
    assert not (tmp_path / "file").exists()


def test_a_shape_without_a_tensor_gets_a_warning(tmp_path):
    with pytest.warns(RuntimeWarning, match="shapes names .*y"):
        st.save_safetensors({"x": st.Tensor(1, 3)}, tmp_path / "file", shapes={"y": [3]})


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize("dtype", ["i4", "u4", "i8", "u8"])
def test_only_an_integer_that_changes_gets_a_warning(tmp_path, dtype):
    path, sign = tmp_path / "file", -1 if dtype[0] == "i" else 1
    exact, odd = (np.array([0, 2**24 - 1, sign * x], dtype) for x in (2**30 + 128, 2**24 + 1))
    for source in exact, exact.tolist(), odd.astype(float):
        st.save_safetensors({"x": source}, path)
    for source in odd, [odd.tolist()]:
        with pytest.warns(RuntimeWarning, match=f"'x': the integer {odd[2]} is rounded"):
            st.save_safetensors({"x": source}, path)

    safetensors.save_file({"x": exact}, path)
    assert st.load_safetensors(path)["x"].data() == exact.tolist()
    safetensors.save_file({"x": odd}, path)
    with pytest.warns(RuntimeWarning, match=f"'x': the integer {odd[2]} is rounded"):
        st.load_safetensors(path)


def load_bytes(path, dtype, data):
    entry = {"dtype": dtype, "shape": [len(data)], "data_offsets": [0, len(data)]}
    header = json.dumps({"x": entry}).encode()
    path.write_bytes(struct.pack("<Q", len(header)) + header + data)
    return st.load_safetensors(path)["x"].data()


def test_floats_of_eight_bits(tmp_path):
    """E5M2 is the upper byte of float16. E4M3's values are those of Micikevicius et al.'s table."""
    halves = (np.arange(256, dtype=np.uint16) << 8).view(np.float16)
    np.testing.assert_array_equal(load_bytes(tmp_path / "f", "F8_E5M2", bytes(range(256))), halves)
    found = load_bytes(tmp_path / "f", "F8_E4M3", bytes([0, 1, 7, 8, 0x38, 0x7E, 0xFE, 0x7F]))
    np.testing.assert_array_equal(found, [0, 2**-9, 0.875 * 2**-6, 2**-6, 1, 448, -448, math.nan])
