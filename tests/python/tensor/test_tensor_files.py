"""Safetensors files of several tensors, beside the format's own library."""

import json
import struct

import numpy as np
import pytest
import safetensors
from safetensors.numpy import load_file, save_file

import spiraltorch as st
from spiraltorch import nn


@pytest.mark.parametrize("dtype", ["f2", "f4", "f8", "i8", "u1", "?"])
def test_every_type_and_number_of_axes_is_read(tmp_path, dtype):
    shapes = {"scalar": (), "row": (3,), "a.matrix": (1100, 1000), "a.é": (2, 3, 4), "none": (0, 2)}
    random = np.random.default_rng(0)
    arrays = {
        name: np.asarray(random.random(shape) * 9).astype(dtype) for name, shape in shapes.items()
    }
    save_file(arrays, tmp_path / "a.safetensors")
    found = st.load_safetensors(tmp_path / "a.safetensors")
    assert [x.shape for x in found.values()] == [(1100, 1000), (2, 3, 4), (0, 2), (3,), ()]
    for name, array in arrays.items():
        assert (found[name].numpy().ravel() == array.ravel().astype("f4")).all()
    assert list(st.load_safetensors(tmp_path / "a.safetensors", prefix="a.")) == ["matrix", "é"]


def raw_file(path, dtype, shape, data):
    header = json.dumps({"x": {"dtype": dtype, "shape": shape, "data_offsets": [0, len(data)]}})
    path.write_bytes(struct.pack("<Q", len(header)) + header.encode() + data)
    return path


def test_bfloat16_is_the_upper_half_of_float32(tmp_path):
    path = raw_file(tmp_path / "a", "BF16", [3], struct.pack("<3H", 0x3F80, 0xC049, 0x7F80))
    assert st.load_safetensors(path)["x"].tolist() == [1.0, -3.140625, np.inf]


def test_written_files_are_read_by_both_libraries(tmp_path):
    points = nn.Parameter(st.Tensor([[0.1, 0.2], [0.3, 0.0]]), st.PoincareBall(-4.0))
    tensors, path = {"points": points, 'a "name"': [[1, 2, 3]]}, tmp_path / "a.safetensors"
    st.save_safetensors(tensors, path, {"format": "pt"})
    for read in (load_file, st.load_safetensors):
        found = {name: x.tolist() for name, x in read(path).items()}
        assert found == {"points": points.tolist(), 'a "name"': [[1, 2, 3]]}
    with safetensors.safe_open(path, "np") as file:
        assert file.metadata()["format"] == "pt"
    assert st.search.Index(st.load_safetensors(path)["points"]).curvature == -4


def test_bad_files_and_arguments_are_refused(tmp_path):
    path = tmp_path / "a.safetensors"
    st.save_safetensors({"weight": [[1.0]]}, path)
    whole = path.read_bytes()
    with pytest.raises(st.InvalidArgument, match="prefix: got 'h.', expected .* 'weight'"):
        st.load_safetensors(path, prefix="h.")
    for bad in ([[[1.0]]], {1: [[1.0]]}, {"a": "text"}):
        with pytest.raises(TypeError, match="dict of str to Tensor"):
            st.save_safetensors(bad, path)
    with pytest.raises(st.InvalidArgument, match="__metadata__"):
        st.save_safetensors({"__metadata__": [[1.0]]}, path)
    assert path.read_bytes() == whole

    for damaged in (whole[:-1], whole[:-1] + b"\0"):
        path.write_bytes(damaged)
        with pytest.raises(st.FormatError):
            st.load_safetensors(path)
    with pytest.raises(st.FormatError, match="C64"):
        st.load_safetensors(raw_file(path, "C64", [1], bytes(8)))
    with pytest.raises(st.IoError):
        st.load_safetensors(tmp_path / "missing")
