"""Reading a part of a safetensors file costs that part, and accepts what other programs write."""

import array
import os
import pathlib
import struct
import sys
import time
import tracemalloc

import numpy as np
import pytest
import safetensors

import spiraltorch as st
from spiraltorch import nn

FIELDS = '"dtype":"F32","shape":[1],"data_offsets":[0,4]'
on_linux = pytest.mark.skipif(sys.platform != "linux", reason="reads /proc")


def read_with_prefix(path):
    return st.load_safetensors(path, prefix="small.")["linear::weight"].item()


def read_into_a_module(path):
    layer = nn.Linear(1, 1, bias=False)
    layer.load(path, prefix="small.")
    return layer.weight.item()


def settled_file(path, rows):
    """A file is verified each time for as long as a change might not alter its time."""
    st.save_safetensors({"large": st.Tensor(rows, 1024), "small.linear::weight": [[2.0]]}, path)
    time.sleep(0.05 if path.stat().st_ctime_ns % 10**9 else 2.1)
    return path


def megabytes_read(call):
    def total():
        return int(pathlib.Path("/proc/self/io").read_text().split("rchar:")[1].split()[0])

    before = total()
    call()
    return (total() - before) / 2**20


@on_linux
@pytest.mark.parametrize("read", [read_with_prefix, read_into_a_module])
def test_an_unchanged_file_is_verified_once(tmp_path, read):
    path = settled_file(tmp_path / "file", 8192)
    assert megabytes_read(lambda: read(path)) > 24
    assert megabytes_read(lambda: read(path)) < 8


@on_linux
def test_a_header_is_read_without_the_tensors(tmp_path):
    path = settled_file(tmp_path / "file", 8192)
    assert megabytes_read(lambda: st.load_safetensors_header(path)) < 8


@pytest.mark.parametrize("read", [read_with_prefix, read_into_a_module])
@pytest.mark.parametrize("is_replaced", [False, True])
def test_damage_after_a_verification_is_found(tmp_path, read, is_replaced):
    path = settled_file(tmp_path / "file", 1)
    assert read(path) == 2
    before, damaged = path.stat(), path.read_bytes()[:-4] + struct.pack("<f", 3)
    if is_replaced:
        path.unlink()
    path.write_bytes(damaged)
    os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))
    for pause in 0, 0.05, 0:
        time.sleep(pause)
        with pytest.raises(st.FormatError, match="damaged"):
            read(path)


@pytest.mark.parametrize(
    ("header", "is_valid"),
    [
        ('{"__metadata__":null,"x":{%s}}', True),
        ('{"x":{%s,"note":{"a":[1e30,null]}}}', True),
        (' \n\t{"x":{%s}}\n ', True),
        ('{"__metadata__":[],"x":{%s}}', False),
        ('{"__metadata__":{"a":null},"x":{%s}}', False),
        ('\ufeff{"x":{%s}}', False),
    ],
)
def test_headers_are_judged_as_by_the_formats_package(tmp_path, header, is_valid):
    text, path = (header % FIELDS).encode(), tmp_path / "file"
    path.write_bytes(struct.pack("<Q", len(text)) + text + struct.pack("<f", 2))
    if is_valid:
        assert len(safetensors.deserialize(path.read_bytes())) == 1
        assert st.load_safetensors(path)["x"].item() == st.Tensor.load(path).item() == 2
        assert st.load_safetensors_header(path).metadata == {}
        return
    with pytest.raises(safetensors.SafetensorError):
        safetensors.deserialize(path.read_bytes())
    with pytest.raises(st.FormatError):
        st.load_safetensors(path)


@pytest.mark.parametrize(
    "make",
    [
        lambda n: array.array("f", [-np.inf] * n),
        lambda n: np.full(n, 2.0**40),
        lambda n: np.full(n, 2**40),
    ],
)
def test_saving_an_array_makes_no_python_numbers(tmp_path, make):
    source = make(100_000)
    tracemalloc.start()
    st.save_safetensors({"x": source}, tmp_path / "file")
    _, peak = tracemalloc.get_traced_memory()
    tracemalloc.stop()
    assert peak < len(source)


def test_a_rounded_integer_is_found_through_strides(tmp_path):
    numbers = np.zeros((4, 6), np.int64)
    numbers[3, 4] = 2**24 + 1
    st.save_safetensors({"x": numbers[:, 1::2].T}, tmp_path / "file")
    with pytest.warns(RuntimeWarning, match="16777217 is rounded"):
        st.save_safetensors({"x": numbers[::-1, ::2].T}, tmp_path / "file")
